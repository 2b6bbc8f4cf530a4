"""The flow rate solver in two bit-identical forms: plain Python, or compiled by numba.

The source is the same. Compiling it takes ten seconds, and loading a cached compilation takes one, which a process with
few flows never earns back. So a process starts with the plain form, which reads the same arrays through memory views, and
compiles or loads once it has spent about as long with it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any, cast

import numpy as np

from feitian_sim.hardware import flow_arrays, incremental_rates, max_min
from feitian_sim.hardware.flow_arrays import Ints, Net
from feitian_sim.hardware.incremental_rates import needs_order

#: The flows in all plain solves of a process before it compiles, or loads what was compiled, at about 20 microseconds
#: each.
_BEFORE_COMPILING, _BEFORE_LOADING = 250_000, 30_000
#: The parts of the solver that make arrays. The others are compiled without counting references, which would take a
#: sixth of the time of a large solve.
_ALLOCATING = ("solve", "_used_links", "_cap_levels")
#: The parts that a large solve calls thousands of times. A call would copy the descriptors of all arrays.
_INLINED = ("_push", "_pop", "_list_bound", "_growing_on", "_freeze", "_wait")

Update = Callable[[Net, int, Ints, int, int, bool, bool, int], tuple[int, int]]
_spent = 0
# The network that was solved last in the plain form, and its memory views.
_viewed: tuple[Net, Net] | None = None


def update(
    net: Net, order: Collection[int], started: Collection[int], ended: list[int], whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """Update rates and finish times, as :func:`feitian_sim.hardware.incremental_rates.update` says."""
    global _spent  # What was compiled serves the whole process, too.
    if _spent < _BEFORE_LOADING or (_spent < _BEFORE_COMPILING and not _is_compiled()):
        found = plain(net, order, started, ended, whole, relist, now_ns)
        _spent += found[1]
        return found
    return fast(net, order, started, ended, whole, relist, now_ns)


def compile_now() -> None:
    """Use the numba-compiled rate solver from the first rate computation on."""
    global _spent
    _spent = _BEFORE_COMPILING


@cache
def _is_compiled() -> bool:
    """Whether numba's cache beside the source holds an up-to-date compiled solver.

    Deletes cache files older than any of the solver's modules, because numba itself checks only one of those modules.
    """
    sources = [Path(str(module.__file__)) for module in (incremental_rates, max_min, flow_arrays)]
    changed = max(source.stat().st_mtime for source in sources)
    kept = list(sources[0].parent.glob(f"__pycache__/{sources[0].stem}.update-*.nbi"))
    stale = [cache_file for cache_file in kept if cache_file.stat().st_mtime <= changed]
    for stale_file in stale:
        with suppress(OSError):  # Another process may have deleted it, or the directory is read-only.
            stale_file.unlink()
    return len(stale) < len(kept)


def plain(
    net: Net, order: Collection[int], started: Collection[int], ended: list[int], whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """The pure-Python version of :func:`update`.

    It reads the arrays through memory views, which yield native Python numbers; these are faster than numpy's.
    """
    global _viewed
    view: Any = memoryview
    if _viewed is None or _viewed[0] is not net:
        _viewed = net, Net(*map(view, net))
    flows = len(order)
    slots: Any = [*started, *ended, *order] if needs_order(flows, whole, relist) else [*started, *ended]
    return incremental_rates.update(_viewed[1], flows, slots, len(started), len(ended), whole, relist, now_ns)


def fast(
    net: Net, order: Collection[int], started: Collection[int], ended: list[int], whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """The numba-compiled version of :func:`update`."""
    flows = len(order)
    slots = [*started, *ended, *order] if needs_order(flows, whole, relist) else [*started, *ended]
    return compiled()(net, flows, np.array(slots, np.int64), len(started), len(ended), whole, relist, now_ns)


@cache
def compiled() -> Update:
    """Return the solver compiled by numba, without fast-math, so that the results stay bit-identical."""
    _is_compiled()  # It deletes what is stale, also when :func:`compile_now` requests the compiled form.
    from numba import config, njit, types
    from numba.extending import overload, register_jitable

    overload(flow_arrays.ints)(lambda count: lambda count: np.zeros(count, np.int64))
    overload(flow_arrays.floats)(lambda count: lambda count: np.zeros(count, np.float64))
    for module in (max_min, incremental_rates):
        for part in vars(module).values():
            if getattr(part, "__module__", "") == module.__name__ and part is not incremental_rates.update:
                name = part.__name__
                register_jitable(_nrt=name in _ALLOCATING, forceinline=name in _INLINED)(part)
    if config.DISABLE_JIT:
        return incremental_rates.update
    whole, flag = types.int64, types.boolean
    ints, floats, indices = whole[::1], types.float64[::1], types.uint32[::1]
    int_rows, float_rows = whole[::1, :], types.float64[::1, :]
    arrays = int_rows, float_rows, ints, indices, indices, int_rows, floats, floats, float_rows, floats, ints
    signature = types.NamedTuple(arrays, Net), whole, ints, whole, whole, flag, flag, whole
    # The function for these types, not numba's dispatcher: finding the type of a Net takes longer than a small solve.
    return cast(Update, njit(cache=True)(incremental_rates.update).compile(signature))
