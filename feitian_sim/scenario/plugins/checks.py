"""Compares a user's class with its base class when it is loaded: names, signatures, and calls that lack a ``yield``."""

import ast
import dis
import inspect
import re
from annotationlib import Format, get_annotations
from collections.abc import Iterator
from functools import cache, cached_property, partialmethod
from itertools import pairwise
from textwrap import dedent
from types import CodeType, FunctionType, ModuleType
from typing import Any

from pydantic import BaseModel

from feitian_sim.faults.custom import CustomFault
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.runtime.lint import find_nearest
from feitian_sim.scenario.plugins.loader import OwnClass, PluginFailure, list_fields
from feitian_sim.scenario.plugins.user_code import list_methods, list_user_bases
from feitian_sim.workloads.custom import CustomLoad
lazy from feitian_sim.workloads.servers.server import Server

#: Their fields and state belong to the simulator. A policy, in contrast, may redefine those of the policy it extends.
_CLOSED_BASES = (Component, CustomLoad, CustomFault)


def check_class(own: OwnClass) -> None:
    """Raise PluginFailure with the mistakes in an imported class, each at its line in the user's code."""
    if mistakes := list(_find_mistakes(own)):
        raise PluginFailure(mistakes)


def list_likely_mistakes(own: OwnClass) -> Iterator[str]:
    """Yield a warning for each misspelt override, and for random numbers that do not follow the scenario's seed."""
    if not own.is_imported:
        return
    methods = {method.__name__: method for method in list_methods(own.made)}
    inherited = [
        name
        for name, member in inspect.getmembers_static(own.contract, inspect.isfunction)
        if name not in methods and not name.startswith("_") and member.__module__.startswith("feitian_sim")
    ]
    used_names = {
        name
        for base in list_user_bases(own.made)
        for method in list_methods(base)
        for name in _list_names(method.__code__)
    }
    for server_class in _list_server_classes(own.made):
        for method in filter(_uses_global_generator, list_methods(server_class)):
            yield f"{method.__qualname__} draws from a global generator, so its runs cannot be repeated: use self.random"
    for name, method in methods.items():
        is_called = name in used_names or any(hasattr(base, name) for base in (own.contract, *own.made.__bases__))
        if not is_called and (intended := find_nearest(name, inherited)):
            yield f"{own.reference}.{name} overrides nothing; did you mean {intended}?"
        if _uses_global_generator(method):
            yield (
                f"{own.reference}.{name} draws from a global generator, so its runs cannot be repeated: use the stream "
                "that it is given, or self.random"
            )


def _list_names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _list_names(constant)


def _uses_global_generator(method: FunctionType) -> bool:
    """Return whether a method names a function of ``random`` or ``numpy.random`` that draws from the module's state."""
    value = None
    for step in dis.get_instructions(method):
        if step.opname == "LOAD_GLOBAL":
            value = method.__globals__.get(step.argval)
        elif step.opname in ("LOAD_ATTR", "LOAD_METHOD") and isinstance(value, ModuleType):
            value = getattr(value, step.argval, None)
        else:
            value = None
        if type(getattr(value, "__self__", None)).__module__ in ("random", "numpy.random.mtrand"):
            return True
    return False


def _find_mistakes(own: OwnClass) -> Iterator[Problem]:
    plugin = own.made
    user_bases = list_user_bases(plugin)
    built_in = (base for base in plugin.__mro__ if base not in user_bases and issubclass(base, own.contract))
    base = next(built_in, own.contract)
    for owner in user_bases:
        annotated = get_annotations(owner, format=Format.FORWARDREF)
        declared = [*vars(owner), *annotated, *vars(owner).get("__private_attributes__", ())]
        for name in dict.fromkeys(declared):
            if mistake := _check_member(plugin, owner, base, name):
                yield Problem(_locate(own, owner, name), f"{owner.__name__}.{name} {mistake}")
        for method in list_methods(owner):
            for line, mistake in (*_find_overwrites(method, base), *_find_missing_yields(method, plugin)):
                position = Position(method.__code__.co_filename, line, 1)
                yield Problem(position, f"{owner.__name__}.{method.__name__} {mistake}")
    for server_class in _list_server_classes(plugin):
        for method in (method for owner in list_user_bases(server_class) for method in list_methods(owner)):
            for line, mistake in _find_missing_yields(method, server_class):
                yield Problem(Position(method.__code__.co_filename, line, 1), f"{method.__qualname__} {mistake}")


def _list_server_classes(plugin: type[Any]) -> list[type[Any]]:
    """Return the subclasses of ``Server`` that the methods of a load name."""
    if not issubclass(plugin, CustomLoad):
        return []
    methods = (method for owner in list_user_bases(plugin) for method in list_methods(owner))
    named = (method.__globals__.get(name) for method in methods for name in _list_names(method.__code__))
    return list(dict.fromkeys(value for value in named if isinstance(value, type) and issubclass(value, Server)))


def _check_member(plugin: type[Any], owner: type[Any], base: type[Any], name: str) -> str:
    """Return what is wrong with a member of ``owner``, which is ``plugin`` or one of its bases; "" if nothing is."""
    member = vars(owner).get(name)
    if name == "__init__":
        return _check_constructor(owner, base) if issubclass(owner, base) else ""
    if name.startswith(("__", "_abc_", "model_")) or name == "kind":
        return ""
    inherited = inspect.getattr_static(base, name, None)
    is_method = isinstance(member, FunctionType | staticmethod | classmethod)
    is_option = name in list_fields(plugin)
    is_closed = issubclass(base, _CLOSED_BASES)
    if name in list_fields(base) and not issubclass(base, Component):
        if is_closed or is_method:
            return f"clashes with the key {name} of {base.__name__}: choose another name, or set that key in the scenario"
        return ""
    if isinstance(inherited, FunctionType | staticmethod | classmethod):
        if is_method:
            return _check_override(owner, base, name)
        clashes = is_option or not (callable(member) or isinstance(member, partialmethod))
    elif isinstance(inherited, property | cached_property):
        if is_method:
            return f"is a property of {base.__name__}: choose another name, or override it with @property"
        is_value = not isinstance(member, property | cached_property)
        clashes = is_value and (is_closed or (is_option and issubclass(plugin, BaseModel)))
    elif name in _list_state(base) and issubclass(plugin, base):
        clashes = is_closed or is_option or is_method
    else:
        clashes = inherited is not None and (is_method or (is_option and issubclass(base, Component)))
    return f"clashes with a member of {base.__name__}: choose another name" if clashes else ""


def _check_constructor(owner: type[Any], base: type[Any]) -> str:
    constructor = inspect.unwrap(owner.__init__)
    calls_base = "__init__" in constructor.__code__.co_names
    if issubclass(base, Component):
        if (not calls_base and base.__init__ is not object.__init__) or not _accepts_calls(owner, base, "__init__"):
            return "replaces the constructor of a component: create state in setup(self), and annotate options"
    elif not calls_base and constructor in list_methods(owner):
        if issubclass(base, BaseModel):
            return "replaces the constructor: declare options as `size: int = 1`, and state as `_seen: list = []`"
        if any(base.__init__ in list_methods(ancestor) for ancestor in base.__mro__):
            return "must call super().__init__"
    return ""


def _check_override(owner: type[Any], base: type[Any], name: str) -> str:
    method = inspect.unwrap(getattr(owner, name))
    is_internal = name.startswith("_") and issubclass(base, _CLOSED_BASES)
    if issubclass(base, Component):
        is_internal = name not in (*base.overridable, *base.readable, "setup")
    if is_internal and isinstance(method, FunctionType) and "super" not in method.__code__.co_names:
        return f"clashes with an internal method of {base.__name__}: choose another name"
    if not _accepts_calls(owner, base, name):
        parameters = _read_signature(base, name).parameters.values()
        expected = inspect.Signature([parameter.replace(annotation=parameter.empty) for parameter in parameters])
        return f"does not take the arguments of {base.__name__}.{name}: write `def {name}{expected}`"
    if inspect.iscoroutinefunction(method) or inspect.isasyncgenfunction(method):
        return "is async: write a plain def; simulated processes wait with yield"
    result = get_annotations(getattr(base, name), format=Format.STRING).get("return", "Any")
    may_yield = result.startswith(("Steps", "Generator", "Iterator", "Iterable", "Any"))
    if inspect.isgeneratorfunction(getattr(owner, name)) and not may_yield:
        return f"cannot yield: it is called once, takes no simulated time, and returns {result}"
    return ""


def _read_signature(owner: type[Any], name: str) -> inspect.Signature:
    """Return the signature of a method with the object as its first parameter, also for a static or class method."""
    method = getattr(owner, name)
    signature = inspect.signature(method, follow_wrapped=hasattr(method, "is_guarded"), annotation_format=Format.STRING)
    if not isinstance(inspect.getattr_static(owner, name), staticmethod | classmethod):
        return signature
    receiver = inspect.Parameter("_", inspect.Parameter.POSITIONAL_ONLY)
    return signature.replace(parameters=[receiver, *signature.parameters.values()])


def _accepts_calls(owner: type[Any], base: type[Any], name: str) -> bool:
    """Return whether a method of ``owner`` takes all arguments of that of ``base``, and needs no others."""
    parameters = _read_signature(base, name).parameters.values()
    positional = [parameter for parameter in parameters if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD]
    keywords = {parameter.name: None for parameter in parameters if parameter.kind is parameter.KEYWORD_ONLY}
    try:
        _read_signature(owner, name).bind(*positional, **keywords)
    except TypeError:
        return False
    return True


def _list_state(base: type[Any]) -> frozenset[str]:
    """Return the instance attributes of a built-in class."""
    # A component's replacement is also combined with its built-in subclasses.
    relatives = [*base.__mro__, *(base.__subclasses__() if issubclass(base, Component) else ())]
    owners = [owner for owner in relatives if owner.__module__.startswith("feitian_sim.")]
    return frozenset(name for owner in owners for method in list_methods(owner) for name in _list_assigned_names(method))


@cache
def _list_assigned_names(method: FunctionType) -> list[str]:
    return [name for _, name in _list_assignments(method)]


def _list_assignments(method: FunctionType) -> Iterator[tuple[int, str]]:
    """Yield the line and the name of each ``self.name = ...``. It reads bytecode: a session may keep no source."""
    steps = (step for step in dis.get_instructions(method) if step.opname != "EXTENDED_ARG")
    for load, store in pairwise(steps):
        if store.opname == "STORE_ATTR" and store.positions is not None:
            # One instruction can load two variables.
            target = load.argval[-1] if isinstance(load.argval, tuple) else load.argval
            if target == "self":
                yield store.positions.lineno or 1, store.argval


def _find_overwrites(method: FunctionType, base: type[Any]) -> Iterator[tuple[int, str]]:
    if issubclass(base, _CLOSED_BASES):
        for line, name in _list_assignments(method):
            if name in _list_state(base) or hasattr(base, name):
                yield line, f"sets self.{name}, which clashes with a member of {base.__name__}: choose another name"


def _find_missing_yields(method: FunctionType, plugin: type[Any]) -> Iterator[tuple[int, str]]:
    """Yield the statements that create a generator of the class or a timeout, and discard it."""
    try:
        lines, first_line = inspect.getsourcelines(method)
        tree = ast.parse(dedent("".join(lines)))
    except OSError, SyntaxError:
        return
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            called = ast.unparse(node.value.func)
            receiver, _, name = called.partition(".")
            line = first_line + node.lineno - 1
            if receiver == "self" and inspect.isgeneratorfunction(getattr(plugin, name, None)):
                yield line, f"calls a generator, which alone does nothing: write `yield from {called}(...)`"
            elif called.endswith("sim.timeout"):
                yield line, f"does not wait: write `yield {called}(...)`"


def _locate(own: OwnClass, owner: type[Any], name: str) -> Position:
    """Return the position of a method or an attribute; that of the plug-in's class if its source is unknown."""
    for method in list_methods(owner):
        if method.__name__ == name:
            return Position(method.__code__.co_filename, method.__code__.co_firstlineno, 1)
    for node in () if own.is_in_session else ast.walk(ast.parse(own.file.read_bytes())):
        if isinstance(node, ast.ClassDef) and node.name == owner.__name__:
            for statement in node.body:
                if re.match(rf"(def )?{name}\b", ast.unparse(statement)):
                    return Position(str(own.file), statement.lineno, 1)
    return Position(*own.place, 1)
