"""Errors that name the place in a user's class."""

import dis
import linecache
from functools import lru_cache
from inspect import isgenerator, unwrap
from types import CodeType, FrameType, TracebackType
from typing import Any

from feitian_sim.kernel.errors import PluginError


def find_code(function: Any) -> CodeType | None:
    """Return the code of a function as it was written, without its wrappers; None for anything else."""
    return getattr(unwrap(function), "__code__", None)


def place_of(program: object, method: str) -> str:
    """``file:line`` of a method, for error messages."""
    code = find_code(getattr(type(program), method, None))
    return f"{code.co_filename}:{_find_def_line(code)}" if code is not None else type(program).__qualname__


def _find_def_line(code: CodeType) -> int:
    """Return the number of the line with a function's ``def``. Its code starts earlier if it has decorators."""
    lines = linecache.getlines(code.co_filename)[code.co_firstlineno - 1 :]
    if lines and lines[0].lstrip().startswith("@"):
        for number, line in enumerate(lines, code.co_firstlineno):
            if line.lstrip().startswith("def "):
                return number
    return code.co_firstlineno


def build_result_error(policy: object, method: str, result: object, expected: str) -> PluginError:
    """Build the error for a method that returned ``result`` instead of what is ``expected``."""
    name = f"{type(policy).__name__}.{method}"
    return PluginError(f"{place_of(policy, method)}: {name} returned {result!r}; expected {expected}")


def build_yield_error(generator: Any, value: object) -> TypeError:
    """Build the error for a process that yielded something other than an event, with the traceback of that ``yield``."""
    if isgenerator(value):
        error = TypeError(f"a generator was yielded: write `yield from {value.__name__}(...)`")
    else:
        error = TypeError(f'{value!r} was yielded, which is no event: to wait, yield one such as self.sleep("5s")')
    frames = []
    while isgenerator(generator) and generator.gi_frame is not None:
        frames.append(generator.gi_frame)
        generator = generator.gi_yieldfrom
    traceback = None
    for frame in reversed(frames):
        traceback = TracebackType(traceback, frame, frame.f_lasti, frame.f_lineno)
    return error.with_traceback(traceback)


def require_yield(caller: FrameType, method: str) -> None:
    """Raise PluginError if the call that ``caller`` is making is a statement of its own, which discards its event.

    Watching the event would not do: a loop without ``yield`` never returns to the simulation.
    """
    if _discards_result(caller.f_code, caller.f_lasti):
        raise PluginError(f"{method} does not wait by itself: write `yield self.{method}(...)`")


def require_with(caller: FrameType, method: str) -> None:
    """Raise PluginError if the call that ``caller`` is making discards its context manager."""
    if _discards_result(caller.f_code, caller.f_lasti):
        raise PluginError(f"{method} records nothing by itself: write `with self.{method}(...):`")


@lru_cache(maxsize=256)
def _discards_result(code: CodeType, call_offset: int) -> bool:
    return next(step.opname for step in dis.get_instructions(code) if step.offset > call_offset) == "POP_TOP"
