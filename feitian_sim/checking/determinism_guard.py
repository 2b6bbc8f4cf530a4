"""Determinism guard: simulated code must not read the time or the randomness of the host.

During a run, each function of the host that reads its clock, sleeps, or draws unseeded random numbers is replaced by one
that raises. So the first seed that runs such a line finds it, with its file and number, without comparing the digests
of two runs. Names bound by ``from time import time`` are replaced in the platform's modules too. The functions of
``datetime`` cannot be replaced; the linter bans them.
"""

import os
import sys
from _thread import get_ident
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache
from importlib import import_module
from typing import Any

from feitian_sim.checking.invariant import Invariant

_CLOCKS = ("time", "monotonic", "perf_counter", "process_time", "thread_time")
#: By module: the guarded functions.
_DOORS: Mapping[str, tuple[str, ...]] = {
    "time": (*_CLOCKS, *(f"{name}_ns" for name in _CLOCKS), "sleep", "localtime", "gmtime", "strftime", "ctime"),
    "random": (
        "random", "randint", "randrange", "uniform", "choice", "choices", "sample", "shuffle", "seed", "getrandbits",
        "gauss", "expovariate", "betavariate", "normalvariate", "triangular", "paretovariate", "weibullvariate",
    ),
    "numpy.random": (
        "random", "rand", "randn", "randint", "random_sample", "choice", "shuffle", "permutation", "seed", "uniform",
        "normal", "exponential", "poisson", "default_rng",
    ),
    "os": ("urandom", "getrandom"),
    "uuid": ("uuid1", "uuid4"),
    "secrets": ("token_bytes", "token_hex", "randbelow", "randbits", "choice"),
}  # fmt: skip
#: Packages that may read the host, since they are no part of a simulation. ``kernel.jit`` reads the CPU time only to
#: choose between two forms of a loop that give the same bits.
_OUTSIDE = (
    "feitian_sim.kernel.jit.compiled",
    "feitian_sim.cli",
    "feitian_sim.experiments",
    "feitian_sim.report",
    __name__,
)
_STANDARD_LIBRARY = os.path.dirname(os.__file__)


class DeterminismGuard(Invariant):
    """G7: simulated code never reads the host's clock or unseeded randomness."""

    id = "G7"
    name = "sim.determinism"
    claim = "simulated code reads time and random numbers only through the simulation"

    @contextmanager
    def watch(self, now: Callable[[], int]) -> Iterator[None]:
        """Make host clock and random functions fail inside the block; ``now()`` returns the simulated time."""
        if not self.is_evaluating:
            yield
            return
        self.evaluated += 1
        places = _find_bindings()
        guards = {door: self._guard(door, itself, now) for _, _, door, itself in places}
        for holder, name, door, _ in places:
            setattr(holder, name, guards[door])
        try:
            yield
        finally:
            for holder, name, _, itself in places:
                setattr(holder, name, itself)

    def _guard(self, door: str, itself: Callable[..., Any], now: Callable[[], int]) -> Callable[..., Any]:
        watched = get_ident()

        def check_and_call(*args: Any, **named: Any) -> Any:
            if get_ident() != watched:
                # Another thread of the host, such as one that draws the status line.
                return itself(*args, **named)
            caller = sys._getframe(1)
            if _is_library(caller.f_globals.get("__name__", ""), caller.f_code.co_filename):
                return itself(*args, **named)
            where = f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno} in {caller.f_code.co_name}"
            return self.violate(now(), f"{door} was called at {where}")

        return check_and_call


def _is_library(module: str, file: str) -> bool:
    """Whether the caller is library code, such as a compiler timing itself or a lazily imported module."""
    if module.startswith("feitian_sim"):
        return False
    return "site-packages" in file or file.startswith(_STANDARD_LIBRARY)


@lru_cache(maxsize=1)
def _find_bindings() -> tuple[tuple[Any, str, str, Any], ...]:
    """Find every name bound to a host clock or random function, in its own module or in simulator modules."""
    found: list[tuple[Any, str, str, Any]] = []
    # Compared by identity, not by hash: no two of them are the same object.
    doors: list[tuple[str, Any]] = []
    for module_name, names in _DOORS.items():
        module = import_module(module_name)
        for name in names:
            door = getattr(module, name, None)
            if door is not None:
                found.append((module, name, f"{module_name}.{name}", door))
                doors.append((f"{module_name}.{name}", door))
    for module_name, module in sorted(sys.modules.items()):
        if not module_name.startswith("feitian_sim.") or module_name.startswith(_OUTSIDE):
            continue
        for name, value in vars(module).items():
            if callable(value):
                found.extend((module, name, door, value) for door, itself in doors if value is itself)
    return tuple(found)
