"""Records: frozen and slotted data classes that are cheap to create, for the many facts and messages.

Python's own frozen data classes set each field through ``object.__setattr__``, which costs several times a plain
assignment. Here the fields are assigned to an object of a mutable class of the same layout, whose class is then changed
to the frozen one.

Python also compiles six methods for each data class, which took a quarter of the time of all imports. Here one is
compiled, when the first record of its class is made.
"""

from collections.abc import Callable, Sequence
from dataclasses import MISSING, FrozenInstanceError, dataclass, fields
from operator import attrgetter
from typing import Any, NoReturn, dataclass_transform


@dataclass_transform(frozen_default=True)
def record[C](cls: type[C]) -> type[C]:
    """Turn a class of annotated fields into a frozen, slotted data class. Defaults are values, never factories."""
    built: Any = dataclass(init=False, repr=False, eq=False, slots=True)(cls)
    assert not hasattr(built, "__post_init__"), f"{cls.__name__} is made in one step"
    for field in fields(built):
        assert field.default_factory is MISSING, f"{cls.__name__}.{field.name} has a default factory"
    for name, method in _build_methods(built).items():
        if name not in vars(built):
            setattr(built, name, method)
    made: type[C] = built
    return made


def build_values_reader(names: Sequence[str]) -> Callable[[Any], tuple[Any, ...]]:
    """Return a function that reads the named attributes of an object into a tuple."""
    if not names:
        return lambda _: ()
    if len(names) == 1:
        single = attrgetter(names[0])
        return lambda item: (single(item),)
    return attrgetter(*names)


def _build_methods(built: Any) -> dict[str, Any]:
    """The methods of a frozen data class, by name."""
    own = fields(built)
    values = build_values_reader([field.name for field in own])
    compared = build_values_reader([field.name for field in own if field.compare])

    def construct_first(cls: type, /, *given: Any, **named: Any) -> Any:
        built.__new__ = _build_constructor(built)
        return built.__new__(cls, *given, **named)

    def is_equal(self: Any, other: Any) -> Any:
        return compared(self) == compared(other) if other.__class__ is self.__class__ else NotImplemented

    return {
        **({"__new__": staticmethod(construct_first)} if own else {}),
        "__eq__": is_equal,
        "__hash__": lambda self: hash(compared(self)),
        "__reduce__": lambda self: (built, values(self)),
        "__repr__": _format_record,
        "__setattr__": _reject,
        "__delattr__": _reject,
    }


def _build_constructor(built: Any) -> Any:
    """Generate a ``__new__`` that takes the fields as parameters, like a data class's ``__init__``."""
    mutable = type(built.__name__, built.__bases__, {"__slots__": built.__slots__})
    names: dict[str, Any] = {"_mutable": mutable, "_new": object.__new__}
    parameters, body = ["_cls"], ["    _self = _new(_mutable)"]
    for field in fields(built):
        has_default = field.default is not MISSING
        if has_default:
            names[f"_default_{field.name}"] = field.default
        parameters.append(f"{field.name}=_default_{field.name}" if has_default else field.name)
        body.append(f"    _self.{field.name} = {field.name}")
    lines = [f"def __new__({', '.join(parameters)}):", *body, "    _self.__class__ = _cls", "    return _self"]
    exec("\n".join(lines), names)
    return names["__new__"]


def _format_record(self: Any) -> str:
    shown = ", ".join(f"{field.name}={getattr(self, field.name)!r}" for field in fields(self) if field.repr)
    return f"{type(self).__qualname__}({shown})"


def _reject(self: Any, name: str, *_: Any) -> NoReturn:
    raise FrozenInstanceError(f"cannot change {name!r}: {type(self).__name__} is frozen")
