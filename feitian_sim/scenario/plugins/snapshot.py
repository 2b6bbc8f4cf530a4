"""Resets the state of users' classes that cannot be loaded again: those of a notebook, or of a layout that is kept."""

import copy
import dis
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cached_property
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple

from feitian_sim.scenario.plugins.user_code import is_user_module, is_written_function, list_user_bases

_UNSET = sentinel("_UNSET")


class _Variable(NamedTuple):
    #: A dict of global variables, or an object with the attribute ``name``.
    holder: Any
    name: str
    value: Any

    def read(self) -> Any:
        if isinstance(self.holder, dict):
            return self.holder.get(self.name, _UNSET)
        if isinstance(self.holder, type):
            return vars(self.holder).get(self.name, _UNSET)
        return getattr(self.holder, self.name, _UNSET)

    def assign(self, value: Any) -> None:
        if not isinstance(self.holder, dict):
            setattr(self.holder, self.name, value)
        elif value is _UNSET:
            self.holder.pop(self.name, None)
        else:
            self.holder[self.name] = value


class Values(NamedTuple):
    """The value of each variable of a snapshot, and all attributes of each of its classes, modules and functions."""

    variables: list[Any]
    attributes: list[dict[str, Any]]


class PluginSnapshot:
    """The class attributes, global variables, closures and default arguments that some user code can reach."""

    def __init__(self, roots: Iterable[object] = ()) -> None:
        self._variables: dict[tuple[int, str], _Variable] = {}
        self._visited: dict[int, object] = {}
        self._attribute_names: dict[Any, set[str]] = {}
        self._caches: list[Any] = []
        for root in roots:
            self.add(root)

    def add(self, value: Any) -> None:
        """Save the variables of a user's class, function or module, and of the user code that it names."""
        if id(value) in self._visited:
            return
        self._visited[id(value)] = value
        if isinstance(value, type):
            for base in list_user_bases(value):
                self._add_attributes(base)
        elif isinstance(value, ModuleType):
            if is_user_module(value.__name__):
                self._add_attributes(value)
        elif isinstance(value, FunctionType):
            self._add_function(value)
        elif isinstance(value, staticmethod | classmethod):
            self.add(value.__func__)
        elif isinstance(value, property):
            self.add(value.fget)
        elif isinstance(value, cached_property):
            self.add(value.func)
        elif hasattr(type(value), "cache_clear") and is_user_module(value.__module__):
            self._caches.append(value)
            self.add(getattr(value, "__wrapped__", None))
        else:
            self.add(type(value))

    def reset(self) -> None:
        """Set each variable to a deep copy of its saved value. A value that cannot be copied, such as a file, stays."""
        self.restore()
        copies: dict[int, Any] = {}
        for variable in self._variables.values():
            # A bare object has no state, and is compared by identity.
            if type(variable.value) is not object:
                with suppress(Exception):
                    variable.assign(copy.deepcopy(variable.value, copies))

    def restore(self) -> None:
        """Set each variable to the object that it held when it was saved, and delete the attributes added since."""
        for holder, names in self._attribute_names.items():
            for name in _list_attributes(holder).keys() - names:
                delattr(holder, name)
        for variable in self._variables.values():
            # Some are read-only, such as the members of an enumeration.
            with suppress(AttributeError):
                variable.assign(variable.value)
        for cache in self._caches:
            cache.cache_clear()

    def list_code(self) -> list[object]:
        """Return the modules, classes, functions and other descriptors, in an order that each load of the code has."""
        return [
            value
            for value in self._visited.values()
            if isinstance(value, type | ModuleType) or hasattr(type(value), "__get__")
        ]

    def count_cached_calls(self) -> int:
        """Return the number of calls of the cached functions."""
        return sum(cache.cache_info().hits + cache.cache_info().misses for cache in self._caches)

    def read_values(self) -> Values:
        """Return the present values, in an order that each load of the code has."""
        return Values(
            variables=[variable.read() for variable in self._variables.values()],
            attributes=[_list_attributes(holder) for holder in self._attribute_names],
        )

    def assign_values(self, values: Values) -> None:
        """Assign what :meth:`read_values` has returned for this or another load of the code."""
        assignments = list(zip(self._variables.values(), values.variables, strict=True))
        for holder, attributes in zip(self._attribute_names, values.attributes, strict=True):
            for name in _list_attributes(holder).keys() - attributes.keys():
                delattr(holder, name)
            assignments += [(_Variable(holder, name, value), value) for name, value in attributes.items()]
        for variable, value in assignments:
            if variable.read() is not value:
                variable.assign(value)

    def _save(self, holder: object, name: str, value: object) -> None:
        if (id(holder), name) not in self._variables:
            self._variables[id(holder), name] = _Variable(holder, name, value)
            self.add(value)

    def _add_attributes(self, holder: object) -> None:
        if holder not in self._attribute_names:
            attributes = _list_attributes(holder)
            self._attribute_names[holder] = set(attributes)
            for name, value in attributes.items():
                self._save(vars(holder) if isinstance(holder, ModuleType) else holder, name, value)

    def _add_function(self, function: FunctionType) -> None:
        self.add(getattr(function, "__wrapped__", None))
        if not is_user_module(function.__globals__.get("__name__", "")):
            return
        self._add_attributes(function)
        self._save(function, "__defaults__", function.__defaults__)
        self._save(function, "__kwdefaults__", function.__kwdefaults__)
        for name in _list_globals(function.__code__):
            self._save(function.__globals__, name, function.__globals__.get(name, _UNSET))
        for cell in function.__closure__ or ():
            # An empty cell raises ValueError.
            with suppress(ValueError):
                self._save(cell, "cell_contents", cell.cell_contents)


def _list_attributes(holder: object) -> dict[str, Any]:
    """Return the attributes of a class, module or function, without the data that Python and pydantic keep there."""
    return {
        name: value
        for name, value in vars(holder).items()
        if is_written_function(value) or not name.startswith(("__", "_abc_"))
    }


def _list_globals(code: CodeType) -> Iterator[str]:
    yield from (step.argval for step in dis.get_instructions(code) if step.opname.endswith("_GLOBAL"))
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _list_globals(constant)
