"""Readable names of events: the owner, the handler, its arguments and the handler's line in the source.

An entry of the queue seldom names its subject directly: a message's entry calls the network, a job's the disk, and an
owner's call goes through :class:`Owner`. Each such wrapper is opened. A class that wraps other handlers has a method
``get_carried_event``, which returns the owner's name, the handler and its arguments. A SimPy event is named after the
process that waits for it, also through conditions; its line is the one where the innermost generator waits. Names hold
nothing of the machine: no address, no folder.
"""

from collections.abc import Callable, Iterable
from functools import partial
from pathlib import PurePath
from types import MethodType
from typing import Any, NamedTuple

import simpy
from simpy.events import Condition, Event

from feitian_sim.kernel.owner import Owner
from feitian_sim.kernel.timer import Timer

_MAX_TEXT = 48
_MAX_CONTENT = 96
_MAX_CONDITIONS = 8
#: Attributes in which an object has its owner or its name, by the conventions of this package; the first found is used.
_OWNERS = ("owner", "_owner", "daemon", "machine", "_machine", "client", "_client", "_endpoint", "endpoint")
_NAMES = ("name", "_name", "address")


class EventName(NamedTuple):
    """The textual description of an event; ``source`` is ``package/file.py:line``, or empty for built-ins."""

    owner: str
    handler: str
    detail: str
    source: str


def build_event_name(what: Any, args: tuple[Any, ...] | None) -> EventName:
    """The name of an entry of the queue: a callback with arguments, a timer or a SimPy event."""
    if args is not None:
        return _call_name("", what, args)
    if what.__class__ is Timer:
        return _call_name("" if what.owner is None else what.owner.name, what.callback, what.args)
    return _build_simpy_name(what)


def _call_name(owner: str, handler: Any, args: tuple[Any, ...]) -> EventName:
    via = ""
    while True:
        if isinstance(handler, partial):
            handler, args = handler.func, (*handler.args, *args)
        elif getattr(handler, "__func__", None) is Owner.run:
            owner, (handler, *rest) = handler.__self__.name, args
            args = tuple(rest)
        elif args and hasattr(args[0], "get_carried_event"):
            via = via or f" via {handler.__qualname__}"
            owner, handler, args = args[0].get_carried_event()
        else:
            break
    name, source = _identify_function(handler)
    if not owner and isinstance(handler, MethodType):
        owner = name_of_owner(handler.__self__)
    return EventName(owner, name + via, _format_arguments(args), source)


def _build_simpy_name(event: Event) -> EventName:
    kind = type(event).__name__
    waiting = find_waiter(event.callbacks)
    if isinstance(waiting, simpy.Process):
        owner, name, detail, source = _process_name(waiting)
        return EventName(owner, f"{name} on {kind}", detail, source)
    if waiting is not None:
        owner, name, _, source = _call_name("", waiting, ())
        return EventName(owner, f"{name} on {kind}", "", source)
    if isinstance(event, simpy.Process):
        owner, name, detail, source = _process_name(event)
        return EventName(owner, f"end of {name}", detail, source)
    return EventName("", f"{type(event).__module__}.{kind}", "", "")


def find_waiter(callbacks: Iterable[Any] | None) -> Any:
    """Return the process that an event's callbacks resume, possibly through a condition; else a callback or None."""
    first: Any = None
    for _ in range(_MAX_CONDITIONS):
        within: Condition | None = None
        for callback in callbacks or ():
            target = getattr(callback, "__self__", None)
            if isinstance(target, simpy.Process):
                return target
            if isinstance(target, Condition) and within is None:
                within = target
            elif first is None:
                first = callback
        if within is None:
            break
        callbacks = within.callbacks
    return first


def _process_name(process: simpy.Process) -> EventName:
    generator: Any = process._generator
    owner = ""
    # A process of an owner is driven by the owner's own generator.
    frame = getattr(generator, "gi_frame", None)
    if frame is not None and generator.gi_code is Owner._drive.__code__:
        owner = frame.f_locals["self"].name
        generator = frame.f_locals["generator"]
        frame = getattr(generator, "gi_frame", None)
    code = getattr(generator, "gi_code", None)
    if code is None or frame is None:
        return EventName(owner, getattr(generator, "__qualname__", type(generator).__name__), "", "")
    known = frame.f_locals
    given = [name for name in code.co_varnames[: code.co_argcount] if name in known and name != "self"]
    owner = owner or ("self" in known and name_of_owner(known["self"])) or ""
    module = frame.f_globals.get("__name__", "")
    detail = _format_arguments(known[name] for name in given)
    innermost = generator
    while getattr(innermost.gi_yieldfrom, "gi_frame", None) is not None:
        innermost = innermost.gi_yieldfrom
    frame = innermost.gi_frame
    at = _place(frame.f_globals.get("__name__", ""), frame.f_code.co_filename, frame.f_lineno)
    return EventName(owner, f"{module}.{generator.__qualname__}", detail, at)


_functions: dict[Any, tuple[str, str]] = {}


def format_function_name(handler: Any) -> str:
    """Qualified name of a function with its module."""
    return _identify_function(handler)[0]


def _identify_function(handler: Any) -> tuple[str, str]:
    """Qualified name of a function with its module, and its source line."""
    method: Any = getattr(handler, "__func__", None)
    # Do not cache functions that are created for each call: they would fill the table.
    if method is None or "<locals>" in getattr(method, "__qualname__", "<locals>"):
        return _lookup_result(handler if method is None else method)
    identity = _functions.get(method)
    if identity is None:
        identity = _functions[method] = _lookup_result(method)
    return identity


def _lookup_result(function: Any) -> tuple[str, str]:
    function = getattr(function, "__wrapped__", function)
    code = getattr(function, "__code__", None)
    name = getattr(function, "__qualname__", None)
    if name is None:
        # A callable object.
        call: Callable[..., object] = type(function).__call__
        return _lookup_result(call) if hasattr(call, "__code__") else (type(function).__qualname__, "")
    module = getattr(function, "__module__", None)
    source = "" if code is None else _place(module or "", code.co_filename, code.co_firstlineno)
    return f"{module}.{name}" if module else name, source


def _place(module: str, file: str, line: int) -> str:
    *packages, last = module.split(".")
    name = PurePath(file).name
    if name == "__init__.py":
        packages.append(last)
    return f"{'/'.join([*packages, name])}:{line}"


def name_of_owner(thing: Any) -> str:
    """Return the name of an object's owner, else the object's own name, else an empty string."""
    if isinstance(thing, type):
        return ""
    for attribute in _OWNERS:
        owner = _read_attribute(thing, attribute)
        name = _read_attribute(owner, "name")
        if type(name) is str:
            return name
    return _find_own_name(thing)


def _find_own_name(thing: Any) -> str:
    for attribute in _NAMES:
        name = _read_attribute(thing, attribute)
        if type(name) is str:
            return name
    return ""


def _format_arguments(values: Iterable[Any]) -> str:
    # On one line, without line separators.
    text = ", ".join(map(_format_argument, values))
    return text if text.isprintable() else "".join(each if each.isprintable() else " " for each in text)


def _format_argument(value: Any) -> str:
    """An argument as short text: plain values as they are, objects by class and name."""
    if isinstance(value, str):
        return value[:_MAX_TEXT]
    if value is None or isinstance(value, (int, float)):
        return str(value)
    if type(value) is tuple:
        return f"({', '.join('...' if type(each) is tuple else _format_argument(each) for each in value[:4])})"
    kind = type(value).__name__
    if hasattr(value, "__qualname__"):
        return str(value.__qualname__)
    message = _read_attribute(value, "message")
    if message is not None and not isinstance(message, str):
        kind = f"{kind} of {_format_message(message)}"
    name = _find_own_name(value)
    return f"{kind} {name[:_MAX_TEXT]}" if name else kind


#: Names of the fields of each message class; empty for a class that is no dataclass.
_fields: dict[type, tuple[str, ...]] = {}


def _format_message(message: Any) -> str:
    """Format a message as its class name and its scalar field values."""
    kind = type(message)
    names = _fields.get(kind)
    if names is None:
        names = _fields[kind] = tuple(getattr(kind, "__dataclass_fields__", ()))
    values = [str(value) for name in names if isinstance(value := getattr(message, name), (str, int, float))]
    return f"{kind.__name__}({', '.join(values)[:_MAX_CONTENT]})" if values else kind.__name__


def _read_attribute(thing: Any, attribute: str) -> Any:
    try:
        return getattr(thing, attribute, None)
    except Exception:
        # A property may raise in some states of its object; then there is no name.
        return None
