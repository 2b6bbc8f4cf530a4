"""Plugins: loads user-defined classes, named as ``file.py:Class`` relative to the scenario.

The file is compiled and run as a separate module. It leaves no trace in ``sys.modules`` or ``sys.path``, and no bytecode
is written next to it, so two scenarios with files of the same name do not conflict. An error in the file, during loading
or later in the simulation, is reported as a ScenarioError with file, line and remedy.

:func:`load_class` is the only place where a scenario's code is read for execution, and it enforces
:mod:`feitian_sim.trust`. :func:`reload_classes` executes that code again for each run.
"""

import ast
import copy
import re
import sys
import traceback
from annotationlib import Format, get_annotations
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field, fields, is_dataclass, replace
from hashlib import sha256
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import module_from_spec
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, get_type_hints

from pydantic import BaseModel, ConfigDict, TypeAdapter, ValidationError, create_model

from feitian_sim.checking.invariant import ASSERTION, Violation
from feitian_sim.kernel import InvariantError, ScenarioError
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.errors import FeitianError, PluginError
from feitian_sim.kernel.plugin_errors import find_code
from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.kernel.settings.data_files import INPUTS, copy_name, is_plain_name
from feitian_sim.runtime.lint import ScenarioProblems, find_nearest, format_suggestion
from feitian_sim.scenario.plugins.results import LAST_CALLED, guard_results
from feitian_sim.scenario.plugins.session_classes import PREFIX, get_active_classes
from feitian_sim.scenario.plugins.user_code import is_user_module, is_user_source, list_methods, list_user_bases
from feitian_sim.trust import NEEDS_TRUST, Trust, announce, get_trust_level

_REFERENCE = re.compile(r"^(?P<file>[^:\n]+\.py):(?P<name>[A-Za-z_]\w*)$")
_STANDARD_LIBRARY = Path(ast.__file__).parent
_PACKAGE = Path(__file__).parents[2]
#: The plug-in files that were executed inside :func:`unload_user_modules_after`.
_executed_files: ContextVar[list[Path]] = ContextVar("executed_plugin_files")


def is_reference(value: Any) -> bool:
    """Whether ``value`` names a class of the user's own."""
    return isinstance(value, str) and _REFERENCE.match(value) is not None


@dataclass(frozen=True, slots=True)
class OwnClass:
    """A class that was loaded from the user's file."""

    reference: str
    file: Path
    made: type[Any]
    module: ModuleType
    #: SHA-256 of the file, so that a changed policy gives another configuration hash.
    source_hash: str
    #: False at ``Trust.READ``: the file was only parsed, and ``made`` and ``module`` are placeholders.
    is_imported: bool = True
    #: The object that the caller passed in place of a class; each run gets a copy.
    prototype: Any = None
    #: The base class that declares the methods which the simulator calls.
    contract: type[Any] = object
    #: The compiled file, and the contents of the modules beside it that it imports, as they were first loaded.
    code: CodeType | None = None
    helpers: Mapping[Path, bytes] = field(default_factory=dict)

    @property
    def is_in_session(self) -> bool:
        """Whether the class was passed from Python. Its ``file`` is then only a name in tracebacks."""
        return self.reference.startswith(PREFIX)

    @property
    def place(self) -> tuple[str, int]:
        """The file and the line at which the class starts."""
        return str(self.file), getattr(self.made, "__firstlineno__", 0) or self._find_first_line()

    def _find_first_line(self) -> int:
        if self.is_in_session:
            return next((method.__code__.co_firstlineno for method in list_methods(self.made)), 1)
        tree = ast.parse(self.file.read_text(encoding="utf-8"))
        name = self.made.__name__
        return next((node.lineno for node in ast.walk(tree) if isinstance(node, ast.ClassDef) and node.name == name), 1)


def load_class(reference: str, base_dir: Path, position: Position, contract: type[Any] = object) -> OwnClass:
    """Load the class that ``reference`` names, relative to ``base_dir``; a placeholder at ``Trust.READ``.

    Raises ScenarioProblems for a mistake in the file, and for any reference at ``Trust.NONE``.
    """
    match = _REFERENCE.match(reference)
    if match is None:
        raise _create_error(position, f"{reference!r} is not file.py:Class")
    file = base_dir / match["file"]
    if get_trust_level() is Trust.NONE:
        raise _create_error(position, f"{reference} is Python code, which this command would execute: {NEEDS_TRUST}")
    if reference.startswith(PREFIX):
        return replace(_from_session(reference, position), contract=contract)
    if not is_plain_name(match["file"]) and (stored := base_dir / INPUTS / copy_name(match["file"])).is_file():
        # A results folder has a copy of a file that was outside the folder of its scenario.
        file = stored
    text = _read_source(file, match["file"], position)
    code, source_hash = _compile(file, text), sha256(text.encode()).hexdigest()
    if get_trust_level() is Trust.READ:
        return OwnClass(reference, file, object, ModuleType(file.stem), source_hash, is_imported=False)
    helpers = {helper: helper.read_bytes() for helper in find_local_imports(file)}
    announce([file, *helpers])
    module = _run(file, code, position)
    made = vars(module).get(match["name"])
    if not isinstance(made, type):
        classes = sorted(
            name
            for name, value in vars(module).items()
            if isinstance(value, type) and value.__module__ == module.__name__
        )
        near = find_nearest(match["name"], classes)
        hint = f"; did you mean {match['file']}:{near}?" if near else ""
        found = f" (classes in it: {', '.join(classes)})" if classes else " (there is no class in it)"
        raise _create_error(position, f"{match['file']} has no class {match['name']!r}{hint}{found}")
    return OwnClass(reference, file, made, module, source_hash, contract=contract, code=code, helpers=helpers)


def reload_classes(classes: Sequence[OwnClass]) -> list[OwnClass]:
    """Return the classes for a new run, without any state of earlier runs. Raises ScenarioProblems.

    Each file is executed once more, and so are the user's modules that it imports. Classes of a session are reset.
    """
    LAST_CALLED.set(None)
    if (session := get_active_classes()) is not None:
        session.reset()
    files = {own.file: own for own in classes if own.code is not None}
    for own in files.values():
        for helper, content in own.helpers.items():
            if not helper.is_file() or helper.read_bytes() != content:
                raise _create_error(
                    Position(str(helper)), "the file has changed since the scenario was loaded: start again"
                )
        _unload_imports([own.file, *own.helpers])
    modules = {file: _run(file, own.code, Position(str(file))) for file, own in files.items() if own.code is not None}
    reloaded = []
    for own in classes:
        if own.code is not None:
            module = modules[own.file]
            own = replace(own, module=module, made=getattr(module, own.reference.rpartition(":")[2]))
        guard_results(own.made, own.contract)
        reloaded.append(own)
    return reloaded


def _unload_imports(files: Sequence[Path]) -> None:
    """Remove the user's packages that ``files`` import, directly or indirectly, from ``sys.modules``."""
    for package in sorted({name for file in files for name in _list_imports(file)} - {"__main__"}):
        if package in sys.modules and is_user_module(package):
            names = [name for name in list(sys.modules) if name.partition(".")[0] == package]
            sources = [Path(file) for name in names if (file := getattr(sys.modules[name], "__file__", None))]
            if sources and all(map(is_user_source, sources)):
                for name in names:
                    del sys.modules[name]
                _unload_imports(sources)


def _from_session(reference: str, position: Position) -> OwnClass:
    classes = get_active_classes()
    if classes is None or reference not in classes.given:
        message = (
            f"{reference.removeprefix(PREFIX)} was passed from a Python session and is not stored: pass it again, or "
            "save the class in a file and name it as file.py:Class"
        )
        raise _create_error(position, message)
    classes.reset()
    given = classes.given[reference]
    made, prototype = (given, None) if isinstance(given, type) else (type(given), given)
    file = Path(next((method.__code__.co_filename for method in list_methods(made)), "<python>"))
    return OwnClass(
        reference, file, made, ModuleType("session"), classes.token, get_trust_level() > Trust.READ, prototype
    )


def create_instance(own: OwnClass, options: dict[str, Any], position: Position) -> Any:
    """An object of the user's class made with ``options`` as its fields. Raises ScenarioProblems.

    A run creates the objects of a component itself, so for that the result is a subclass in which the options are set.
    """
    if not own.is_imported:
        raise _create_error(position, f"{own.reference} was not imported: {NEEDS_TRUST}")
    if own.prototype is not None and options:
        raise _create_error(position, f"{own.reference} is an object and takes no options: pass its class as the kind")
    unknown = sorted(set(options) - set(list_fields(own.made) or options))
    if unknown:
        hint = format_suggestion(unknown[0], list_fields(own.made))
        raise _create_error(position, f"{own.reference} has no field {unknown[0]!r}{hint}")
    options = copy.deepcopy(options)
    try:
        if own.prototype is not None:
            return copy.deepcopy(own.prototype)
        is_component = issubclass(own.made, Component)
        if not is_component and not list_fields(own.made):
            return own.made(**options)
        with nullcontext() if own.is_in_session else _make_importable(own.module, own.file.parent):
            return _configure(own.made, options) if is_component else TypeAdapter(own.made).validate_python(options)
    except ValidationError as error:
        raise ScenarioProblems(
            Problem(position, f"{own.reference}: {_format_option_error(found)}") for found in error.errors()
        ) from None
    except Exception as error:
        constructors = (method.__code__ for method in list_methods(own.made) if method.__name__ == "__init__")
        file, line = next(((code.co_filename, code.co_firstlineno) for code in constructors), own.place)
        message = f"{own.reference}: {_format(error)} (see {file}:{line})"
        raise blame_user_code(error, (own,)) or _create_error(position, message) from None


def _configure(component: type[Component], options: dict[str, Any]) -> type[Component]:
    hints = get_type_hints(component, include_extras=True, format=Format.FORWARDREF)
    declared: dict[str, Any] = {name: (hints[name], getattr(component, name, ...)) for name in list_fields(component)}
    model = create_model(component.__name__, __config__=ConfigDict(extra="forbid", validate_default=True), **declared)
    return type(component.__name__, (component,), dict(model.model_validate(options)))


def list_fields(made: type[Any]) -> tuple[str, ...]:
    """The fields of a dataclass or model, or the options of a component; empty for any other class."""
    if issubclass(made, Component):
        hints: dict[str, str] = {}
        for base in reversed(made.__mro__):
            hints |= get_annotations(base, format=Format.STRING)
        return tuple(name for name, hint in hints.items() if not name.startswith("_") and "ClassVar" not in hint)
    if issubclass(made, BaseModel):
        return tuple(info.alias or name for name, info in made.model_fields.items())
    return tuple(info.name for info in fields(made) if info.init) if is_dataclass(made) else ()


class PluginFailure(ScenarioProblems, PluginError):
    """The error of a plug-in, with its position in the user's code."""


def blame_user_code(error: BaseException, classes: tuple[OwnClass, ...]) -> ScenarioProblems | None:
    """Convert ``error`` to a scenario problem if its traceback includes a user's file; else return None.

    The files of a class's base classes count too. A ScenarioError is converted only if it was raised within the class.
    """
    if isinstance(error, ScenarioError) and type(error) not in (ScenarioError, PluginError):
        return None
    files = {file for own in classes for file in _list_source_files(own)}
    for frame in _iterate_frames(error, ScenarioError if isinstance(error, ScenarioError) else BaseException):
        if frame.filename in files:
            position = Position(frame.filename, frame.lineno or 1, 1)
            problem = Problem(position, f"{_format(error)} (in {frame.name})")
            # A plug-in raises an error of the simulator on purpose, for example when a cluster is too small for it.
            is_deliberate = isinstance(error, FeitianError) and not isinstance(error, PluginError)
            return ScenarioProblems([problem]) if is_deliberate else PluginFailure([problem])
    return None


def find_failed_assertion(error: AssertionError, classes: tuple[OwnClass, ...], time_ns: int) -> Violation | None:
    """Return the violation that a failed ``assert`` of the user stands for; None if the assertion is the simulator's."""
    # The error of a SimPy process is raised again, as a copy, by whatever waits for the process.
    while isinstance(error.__cause__, AssertionError):
        error = error.__cause__
    frame = traceback.extract_tb(error.__traceback__)[-1]
    file = Path(frame.filename)
    # A session's classes can use code of any cell of the notebook.
    is_outside = is_user_source(file) and not file.is_relative_to(_PACKAGE) and not file.is_relative_to(_STANDARD_LIBRARY)
    is_in_session = is_outside and any(own.is_in_session for own in classes)
    if not is_in_session and not any(frame.filename in _list_source_files(own) for own in classes):
        return None
    # The text becomes part of the digest, so it must depend neither on the current folder nor on memory addresses.
    text = re.sub(r" at 0x[0-9a-f]+", "", str(error))
    statement = frame.line or "assert"
    with suppress(SyntaxError):
        if isinstance(node := ast.parse(statement).body[0], ast.Assert):
            statement = f"assert {ast.unparse(node.test)}"
    return Violation(ASSERTION, f"{file.name}:{frame.lineno}", statement, time_ns, text or statement)


def _list_source_files(own: OwnClass) -> Iterator[str]:
    yield str(own.file)
    yield from (str(helper.absolute()) for helper in own.helpers)
    for base in list_user_bases(own.made):
        yield from (method.__code__.co_filename for method in list_methods(base))


def blame_result(error: BaseException, classes: tuple[OwnClass, ...]) -> ScenarioProblems | None:
    """Attribute an unexpected error in the simulator's code to the user's method that ran last; None without plug-ins."""
    classes = tuple(own for own in classes if own.is_imported)
    if not classes or isinstance(error, FeitianError | MemoryError | OSError | SystemExit | Warning):
        return None
    code = find_code(LAST_CALLED.get())
    if code is not None and any(code.co_filename in _list_source_files(own) for own in classes):
        position = Position(code.co_filename, code.co_firstlineno, 1)
        suspect = code.co_qualname
    else:
        position = Position(*classes[0].place, 1)
        suspect = " or ".join(dict.fromkeys(own.reference for own in classes))
    frame = next(_iterate_frames(error))
    message = (
        f"{_format(error)} (in {Path(frame.filename).name}:{frame.lineno} of the simulator): check what {suspect} takes, "
        "returns and changes. --debug shows the traceback; please report it if the run also fails without plug-ins"
    )
    return PluginFailure([Problem(position, message)])


@contextmanager
def report_user_errors(classes: tuple[OwnClass, ...]) -> Iterator[None]:
    """Re-raise any error whose traceback passes through a user's file as a problem of that file.

    Other unexpected errors go to :func:`blame_result`.
    """
    try:
        yield
    except InvariantError:
        raise
    except (Exception, SystemExit) as error:
        theirs = blame_user_code(error, classes) or blame_result(error, classes)
        if theirs is None:
            raise
        raise theirs from error


def find_local_imports(file: Path) -> list[Path]:
    """Return the files in or below the folder of ``file`` that it imports, directly or indirectly."""
    folder, found, todo = file.parent, {file}, [file]
    while todo:
        for name in _list_imports(todo.pop()):
            module = folder / f"{name}.py"
            files = {*([module] if module.is_file() else []), *(folder / name).rglob("*.py")}
            todo += sorted(files - found)
            found |= files
    return sorted(found - {file})


def _list_imports(file: Path) -> Iterator[str]:
    """The top-level names of the modules that a file imports; none for a file that is not Python."""
    try:
        tree = ast.parse(file.read_bytes())
    except SyntaxError, ValueError, OSError:
        return
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield node.module.partition(".")[0]


def _read_source(file: Path, name: str, position: Position) -> str:
    try:
        return file.read_text(encoding="utf-8")
    except FileNotFoundError:
        others = sorted(other.name for other in file.parent.glob("*.py")) if file.parent.is_dir() else []
        near = find_nearest(file.name, others)
        hint = f"; did you mean {near}?" if near else ""
        raise _create_error(position, f"there is no file {name} in {file.parent}{hint}") from None
    except UnicodeDecodeError:
        raise _create_error(position, f"{name} is not UTF-8") from None
    except (OSError, ValueError) as error:
        raise _create_error(position, f"{name} cannot be read: {getattr(error, 'strerror', error)}") from None


def _compile(file: Path, text: str) -> CodeType:
    try:
        return compile(text, str(file), "exec", dont_inherit=True)
    except SyntaxError as error:
        raise _convert_syntax_error(file, error) from None
    except (ValueError, RecursionError, MemoryError) as error:
        raise _create_error(Position(str(file)), f"not Python: {_format(error)}") from None


def _convert_syntax_error(file: Path, error: SyntaxError) -> ScenarioProblems:
    place = Position(error.filename or str(file), error.lineno or 1, error.offset or 1)
    return _create_error(place, f"not Python: {error.msg}")


def _run(file: Path, code: CodeType, position: Position) -> ModuleType:
    _executed_files.get([]).append(file)
    name = f"feitian_user_{file.stem}"
    # Python warns about a module without a specification whenever it formats a traceback.
    module = module_from_spec(ModuleSpec(name, SourceFileLoader(name, str(file)), origin=str(file)))
    module.__file__ = str(file)
    loading = sys.modules.get(module.__name__)
    if loading is not None and loading.__file__ == module.__file__:
        remedy = 'put what it runs below `if __name__ == "__main__":`'
        raise _create_error(position, f"{file.name} runs a scenario that names {file.name} itself: {remedy}")
    try:
        with _make_importable(module, file.parent):
            exec(code, module.__dict__)
    except SyntaxError as error:
        raise _convert_syntax_error(file, error) from None
    except KeyboardInterrupt:
        raise
    except BaseException as error:
        line = next((frame.lineno or 1 for frame in _iterate_frames(error) if frame.filename == str(file)), 1)
        message = f"{_format(error)} while the file is loaded"
        raise _create_error(Position(str(file), line, 1), message) from None
    return module


def _iterate_frames(error: BaseException, kind: type[BaseException] = BaseException) -> Iterator[traceback.FrameSummary]:
    """Yield the traceback frames of an error and its causes of type ``kind``, innermost first. SimPy chains errors."""
    seen: list[BaseException] = []
    cause: BaseException | None = error
    while isinstance(cause, kind) and all(cause is not known for known in seen):
        seen.append(cause)
        yield from reversed(traceback.extract_tb(cause.__traceback__))
        cause = cause.__cause__ or cause.__context__


@contextmanager
def _make_importable(module: ModuleType, folder: Path) -> Iterator[None]:
    # Dataclasses and pydantic look their module up while a class is made, and the file may import a neighbour;
    # afterwards everything is as before.
    before = set(sys.modules)
    writes = sys.dont_write_bytecode
    path = list(sys.path)
    sys.modules[module.__name__] = module
    folder = folder.absolute()
    sys.path.insert(0, str(folder))
    sys.dont_write_bytecode = True
    try:
        yield
    finally:
        sys.path[:] = path
        sys.dont_write_bytecode = writes
        sys.modules.pop(module.__name__, None)
        _unload_packages(before, lambda file: file.is_relative_to(folder) and is_user_source(file.relative_to(folder)))


@contextmanager
def unload_user_modules_after() -> Iterator[list[Path]]:
    """Yield the plug-in files that the block executes. If there are any, unload the user's packages that it imported.

    So a notebook or a Dask worker reads an edited library again for the next study. Installed packages stay loaded, and
    so do packages with native code, which cannot be loaded twice.
    """
    loaded_before = dict(sys.modules)
    executed: list[Path] = []
    token = _executed_files.set(executed)
    try:
        yield executed
    finally:
        _executed_files.reset(token)
        if executed:
            kept = {name for name, module in loaded_before.items() if sys.modules.get(name) is module}
            _unload_packages(kept, is_user_source)
            # The session gets back its own copies of the modules that runs have loaded again.
            sys.modules.update({name: module for name, module in loaded_before.items() if name not in sys.modules})


def _unload_packages(loaded_before: set[str], is_unloadable: Callable[[Path], bool]) -> None:
    """Remove the new top-level packages from ``sys.modules`` whose loaded files are all unloadable."""
    packages: dict[str, list[str]] = {}
    for name in sorted(set(sys.modules) - loaded_before):
        packages.setdefault(name.partition(".")[0], []).append(name)
    for package, names in packages.items():
        files = [Path(file) for name in names if (file := getattr(sys.modules[name], "__file__", None))]
        is_standard = any(file.is_relative_to(_STANDARD_LIBRARY) for file in files) and package in sys.stdlib_module_names
        if files and package not in loaded_before and not is_standard and all(map(is_unloadable, files)):
            for name in names:
                del sys.modules[name]


def _format_option_error(found: Any) -> str:
    place = ".".join(str(part) for part in found["loc"])
    return f"{place}: {found['msg']}" if place else str(found["msg"])


def _format(error: BaseException) -> str:
    text = str(error)
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def _create_error(position: Position, message: str) -> ScenarioProblems:
    return ScenarioProblems([Problem(position, message)])
