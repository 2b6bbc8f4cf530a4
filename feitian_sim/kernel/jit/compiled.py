"""Numeric loops that start interpreted, and are compiled by numba once the work warrants it.

Compiling a large loop takes some seconds, and loading cached code most of a second. A loop is compiled when the rest of
its work would take longer interpreted (:mod:`.forecast`). Both forms give the same bits (there is no fast-math), so
the moment of the switch changes no result. ``FEITIAN_COMPILE=always`` or ``never`` forces one form;
``NUMBA_DISABLE_JIT=1`` means ``never``.

Mark a function that Python calls with :func:`compiled`. The functions and constants that it uses, in any module, are
found automatically, and the cache is keyed by their hash. So that both forms agree, a loop must:

- take numbers, arrays, structured arrays (``table[row].field``) and tuples of these;
- use a named tuple that it is given only to read its fields by name, or to pass it on;
- index an integer array in all its dimensions at once (only one dimension can be sliced), and store only integers in it;
- keep integers within 64 bits, and never divide by an integer that is zero.
"""

import hashlib
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import cache, partial, wraps
from pathlib import Path
from time import thread_time  # noqa: TID251 (it only chooses between forms with equal results)
from types import CodeType, FunctionType, ModuleType
from typing import Any, Literal, cast

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.jit.array_views import release_views, view_arguments
from feitian_sim.kernel.jit.cache import use_cache
from feitian_sim.kernel.jit.forecast import WorkForecast

#: The least work of a loop between two lookups in the cache.
_LOOKUP_EVERY_S = 0.05
#: A process that has compiled a large loop also compiles those that cost at most this share of that, if this many
#: repetitions of its work would repay them. Otherwise every later run would interpret them.
_SMALL_LOOP_SHARE = 0.2
_REPETITIONS = 5
#: CPU seconds to start numba, to compile any loop, and for each byte of its bytecode. Measured on the loops of Pangu.
_START_NUMBA_S = 1.0
_COMPILE_LOOP_S = 0.05
_COMPILE_BYTE_S = 1.5e-4

#: The functions that are marked with :func:`inlined` and :func:`allocating`. The others have no reference counting,
#: which would cost more than the work of most.
INLINED: set[Callable[..., Any]] = set()
ALLOCATING: set[Callable[..., Any]] = set()
#: The loops that are marked with :func:`vectorized`.
VECTORIZED: set[Callable[..., Any]] = set()


@dataclass
class _Process:
    mode: str
    interpreted_s: float = 0.0
    is_interpreting: bool = False
    has_started_numba: bool = False
    #: The estimated CPU time of the loops that were not in the cache.
    invested_s: float = 0.0
    #: Whether it is compiling a loop, or waiting for another process that does.
    is_compiling: bool = False
    listener: Callable[[bool], None] | None = None


_process = _Process("never" if os.environ.get("NUMBA_DISABLE_JIT") == "1" else os.environ.get("FEITIAN_COMPILE", "auto"))


def compiled[F: Callable[..., Any]](
    cost_us: Callable[..., float], *, frequent: bool = False, steady: bool = False
) -> Callable[[F], F]:
    """Return a decorator for a loop that Python calls, with positional arguments only.

    ``cost_us`` takes the loop's arguments and estimates the microseconds of an interpreted call, within a factor of about
    three, so that a long call is never interpreted. ``frequent`` makes calls cheaper, for a loop whose arguments always
    have the same types and memory layout (this is not checked) and that never divides by zero. ``steady`` says
    that the loop's work is usually spread evenly over a run, so that a long run compiles it early.
    """

    def decorate(function: F) -> F:
        loop = _Loop(cast(FunctionType, function), cost_us, frequent, steady)
        return cast(F, wraps(function)(lambda *arguments: loop.call(arguments)))

    return decorate


def inlined[F: Callable[..., Any]](function: F) -> F:
    """Mark a function to be inlined into compiled callers, since a call would copy the descriptors of all its arrays."""
    INLINED.add(function)
    return function


def allocating[F: Callable[..., Any]](function: F) -> F:
    """Mark a function that creates arrays in compiled code. Apply it before :func:`compiled`."""
    ALLOCATING.add(function)
    return function


def vectorized[F: Callable[..., Any]](function: F) -> F:
    """Mark a loop whose inner loops are long and straight enough for SIMD. Apply it before :func:`compiled`."""
    VECTORIZED.add(function)
    return function


def prefetch(array: Any, row: int, column: int = 0, lines: int = 1) -> None:
    """Prefetch ``lines`` cache lines from an element on. The indices need not be valid. Does nothing when interpreted."""


def unsigned(index: int) -> int:
    """Return an index that is known not to be negative, so that compiled code does not check its sign."""
    return index


def mix_word(a: Any, b: Any, c: Any, left: int, right: int) -> Any:
    """Return ``(a - b - c) ^ (c << left >> right)`` in 32 bits, a step of Jenkins's hash. One of the shifts is 0.

    numba computes in 64 bits, of which a vector holds half as many.
    """
    return ((a - b - c) ^ (c << left >> right)) & 0xFFFFFFFF


def ints(count: int) -> npt.NDArray[np.int64]:
    """Allocate ``count`` integer zeros in a loop: a list when interpreted, an array when compiled."""
    return [0] * count  # type: ignore[return-value]


def floats(count: int) -> npt.NDArray[np.float64]:
    """Allocate ``count`` float zeros, like :func:`ints`."""
    return [0.0] * count  # type: ignore[return-value]


@contextmanager
def set_compile_mode(mode: Literal["always", "never", "auto"]) -> Iterator[None]:
    """Set when loops are compiled, within the context; for ``feitian doctor``, tests and benchmarks."""
    previous, _process.mode = _process.mode, mode
    try:
        yield
    finally:
        _process.mode = previous


def set_compilation_listener(listener: Callable[[bool], None] | None) -> None:
    """Set the function that is called with True before a loop is compiled or waited for, and then with False."""
    _process.listener = listener


def report_compilation(is_active: bool) -> None:
    """Tell the listener whether this process, or one of its workers, is compiling a loop."""
    if _process.listener is not None:
        _process.listener(is_active)


def note_compilation() -> None:
    """Report, once for each loop, that this process starts to compile it or to wait for another process that does."""
    if not _process.is_compiling:
        _process.is_compiling = True
        report_compilation(True)


def _end_compilation() -> None:
    if _process.is_compiling:
        _process.is_compiling = False
        report_compilation(False)


def find_cache_folder() -> Path | None:
    """Return the first writable of ``NUMBA_CACHE_DIR``, a folder in the package and one of the user; None if none is."""
    user_cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    for base in filter(None, (os.environ.get("NUMBA_CACHE_DIR"), str(Path(__file__).parent / "__pycache__"), user_cache)):
        folder = Path(base).absolute() / "feitian-loops"
        if os.access(next(path for path in (folder, *folder.parents) if os.access(path, os.F_OK)), os.W_OK):
            return folder
    return None


class _Loop:
    """Chooses the form for each call of a function."""

    def __init__(self, function: FunctionType, cost_us: Callable[..., float], frequent: bool, steady: bool) -> None:
        self._function = function
        self._cost_us = cost_us
        self._frequent = frequent
        self._work = WorkForecast(steady)
        self._next_lookup_s = 0.0
        self._dispatcher: Any = None
        self._entry: Any = None

    def call(self, arguments: tuple[Any, ...]) -> Any:
        if _process.is_interpreting:
            return self._function(*arguments)
        if _process.mode == "never" or (self._entry is None and not self._should_switch(arguments)):
            return self._interpret(arguments)
        if self._entry is None:
            self._switch(arguments)
        return self._entry(*arguments)

    def _interpret(self, arguments: tuple[Any, ...]) -> Any:
        started_s, _process.is_interpreting = thread_time(), True
        try:
            if self._frequent:
                return self._function(*view_arguments(arguments, "biuf"))
            # Floats remain numpy's, which divide by zero as compiled code does.
            with np.errstate(all="ignore"):
                return self._function(*view_arguments(arguments, "biu"))
        finally:
            spent_s, _process.is_interpreting = thread_time() - started_s, False
            self._work.spent_s += spent_s
            _process.interpreted_s += spent_s

    def _should_switch(self, arguments: tuple[Any, ...]) -> bool:
        if _process.mode == "always":
            return True
        call_s = self._cost_us(*arguments) / 1e6
        total_s = _process.interpreted_s + call_s
        # Even cached code needs numba, so the work of all loops, or the rest of this one's, must repay its start.
        if not _process.has_started_numba and max(total_s, self._work.predict_remaining_s(call_s)) < _START_NUMBA_S:
            return False
        return self._is_worth_compiling(call_s) or self._is_cached(arguments, self._work.spent_s + call_s)

    def _is_worth_compiling(self, call_s: float) -> bool:
        remaining_s = self._work.predict_remaining_s(call_s)
        repeated_s = min(_REPETITIONS * (self._work.spent_s + call_s), _SMALL_LOOP_SHARE * _process.invested_s)
        saved_s = max(remaining_s, repeated_s) - (0.0 if _process.has_started_numba else _START_NUMBA_S)
        # The first test spares most loops the search for their helpers.
        return saved_s > _COMPILE_LOOP_S and saved_s > _estimate_compile_s(self._function)

    def _is_cached(self, arguments: tuple[Any, ...], own_s: float) -> bool:
        """Look for cached code, at growing intervals of the loop's work: another process may compile it meanwhile."""
        if own_s < self._next_lookup_s:
            return False
        self._next_lookup_s = 2 * own_s + _LOOKUP_EVERY_S
        marker = self._locate_marker(arguments)
        return marker is not None and marker.exists()

    def _locate_marker(self, arguments: tuple[Any, ...]) -> Path | None:
        """Return the file that shows, without importing numba, that code for these argument types is cached beside it."""
        from importlib.metadata import version

        if (root := find_cache_folder()) is None:
            return None
        source = Path(self._function.__code__.co_filename)
        installation = hash_values(str(source), sys.version, version("numba"))
        # numba identifies a named tuple by its name and types, so it would not notice reordered fields.
        fields = [getattr(argument, "_fields", ()) for argument in arguments]
        code = hash_values(_OWN_HASH, _trace(self._function)[1], fields)
        # numba also discards its cache when the defining file is touched.
        variant = hash_values(_describe_type(arguments), source.stat().st_mtime)
        return root / f"{source.stem}.{self._function.__name__}-{installation}" / code / variant

    def _switch(self, arguments: tuple[Any, ...]) -> None:
        backend = _import_backend()
        release_views()
        marker = self._locate_marker(arguments)
        folder = None if marker is None else str(marker.parent)
        self._dispatcher = backend.create_dispatcher(self._function, _trace(self._function)[0][1:], folder)
        # The dispatcher calls this method for each new combination of argument types.
        compile_variant = partial(self._compile, self._dispatcher._compile_for_args)
        self._dispatcher._compile_for_args = compile_variant
        if self._frequent and _has_definite_layout(arguments):
            # The dispatcher takes longer to find the type of a tuple of arrays than a short call takes.
            self._entry = compile_variant(*arguments)
        else:
            self._entry = self._dispatcher

    def _compile(self, compile_for: Callable[..., Any], *arguments: Any) -> Any:
        """Load or compile the code for the types of ``arguments``, and return its entry point."""
        marker = self._locate_marker(arguments)
        with ExitStack() as stack:
            stack.callback(_end_compilation)
            if marker is None or not marker.exists():
                _process.invested_s += _estimate_compile_s(self._function)
            if marker is not None:
                stack.enter_context(use_cache(marker, on_wait=note_compilation))
            with _import_backend().handle_signals_between_steps():
                return compile_for(*arguments)


def _has_definite_layout(value: Any) -> bool:
    """Whether no matrix is in both row and column order, as one with a single column is."""
    if isinstance(value, tuple):
        return all(map(_has_definite_layout, value))
    return np.ndim(value) < 2 or not (value.flags.c_contiguous and value.flags.f_contiguous)


@cache
def _estimate_compile_s(loop: FunctionType) -> float:
    """Return the CPU time that compiling a loop takes. It is about proportional to the size of all its code."""
    functions = [getattr(function, "__wrapped__", function) for function in _trace(loop)[0]]
    return _COMPILE_LOOP_S + _COMPILE_BYTE_S * sum(len(function.__code__.co_code) for function in functions)


def hash_values(*values: object) -> str:
    """Return a short hash of the representation of ``values``."""
    return hashlib.sha256(repr(values).encode()).hexdigest()[:16]


_OWN_HASH = hash_values(Path(__file__).read_bytes(), Path(__file__).with_name("backend.py").read_bytes())


def _describe_type(value: Any) -> object:
    if isinstance(value, tuple):
        return [_describe_type(item) for item in value]
    array = np.asarray(value)
    return str(array.dtype), array.ndim, array.flags.c_contiguous


@cache
def _trace(root: FunctionType) -> tuple[list[FunctionType], str]:
    """Return ``root`` and all functions that it can call, and a hash of their code and of the constants that they read.

    It hashes what is loaded, not the files, so an edit during a run cannot store old code under the new key.
    """
    functions = [root]

    def describe(value: Any, names: tuple[str, ...], scope: dict[str, Any]) -> object:
        if isinstance(value, CodeType):
            used = [*value.co_consts, *(scope[name] for name in value.co_names if name in scope)]
            return value.co_code, value.co_names, value.co_varnames, [describe(x, value.co_names, scope) for x in used]
        if isinstance(value, ModuleType):
            members = {} if value is np else vars(value)
            return value.__name__, [describe(members[name], names, scope) for name in names if name in members]
        if isinstance(value, FunctionType):
            if value not in functions and value not in (prefetch, unsigned, mix_word, ints, floats):
                functions.append(value)
            return value.__module__, value.__qualname__
        if isinstance(value, np.ndarray):
            return value.dtype, value.shape, value.tobytes()
        return value, getattr(value, "_fields", None), getattr(value, "__members__", None)

    parts = []
    for reached in functions:
        function = getattr(reached, "__wrapped__", reached)
        marks = function in INLINED, function in ALLOCATING, function in VECTORIZED
        parts.append((describe(function.__code__, (), function.__globals__), function.__defaults__, marks))
    return functions, hash_values(parts)


def _import_backend() -> Any:
    _process.has_started_numba = True
    # Imported only where it is used, because numba takes long to load.
    from feitian_sim.kernel.jit import backend as compiled_backend

    return compiled_backend
