"""Storage of flow state in arrays, one slot per flow, so that the compiled solver can run over them."""

from collections.abc import Collection, Mapping
from math import ceil
from typing import Any

import numpy as np

from feitian_sim.hardware.flows.arrays import (
    BEFORE,
    BOUND,
    CAP,
    FIRST,
    GROWING,
    HEAD,
    IS_FREE,
    LENGTH,
    NEVER,
    NONE,
    RATE,
    REMAINING,
    ROOM,
    SINCE_NS,
    TAIL,
    WAITS_AT,
    WEIGHT,
    Floats,
    Indices,
    Ints,
    Net,
)
from feitian_sim.kernel import SECOND

_FIRST_SLOTS = 64
#: Room for the links of a path; all paths get more when one is longer.
_FIRST_STRIDE = 8
#: Up to this many flows, a plain loop finds the due ones faster than numpy.
_FEW = 24


class Slots:
    """Allocates the rate solver's arrays: one column per flow, and ``stride`` columns for its path's links.

    ``must_relist``: the solver must rebuild its per-link flow lists, because paths or links have changed.
    """

    def __init__(self) -> None:
        self._ints: Ints = np.zeros((SINCE_NS + 1, 0), dtype=np.int64)
        self._floats: Floats = np.zeros((BEFORE + 1, 0))
        self._links: Ints = np.zeros((GROWING + 1, 0), dtype=np.int64)
        self._maximum: Floats = np.zeros(0)
        self._finish_row: Ints = np.zeros(0, dtype=np.int64)
        self._paths: Indices = np.zeros(0, dtype=np.uint32)
        self._lists: Indices = np.zeros(0, dtype=np.uint32)
        #: Rate limit of each flow when nothing blocks it, bytes per second.
        self.own_cap: list[float] = []
        self._stride = _FIRST_STRIDE
        self._free: list[int] = []
        self.must_relist = False
        self._net: Net | None = None
        self._grow()

    def prepare_net(self, capacity: Floats, max_capacity: Floats | None = None) -> Net:
        """Return the arrays as a :class:`Net` for the solver, with the given link capacities.

        If ``must_relist`` is set, the per-link flow lists are cleared.
        """
        if self._net is None or self._net.capacity is not capacity:
            added_links = len(capacity) - self._links.shape[1]
            self._links = _add_columns(self._links, added_links, NONE)
            self._maximum = np.concatenate([self._maximum, np.zeros(added_links)])
            # Three times all paths suffice to move any list after a compaction; the rest makes compactions rare.
            self._lists = np.pad(self._lists, (0, 4 * (len(self._paths) + len(capacity)) - len(self._lists)))
            crossings = 2 * len(self._paths) + len(self.own_cap)
            self._net = Net(
                *(self._ints, self._floats, self._finish_row, self._paths, self._lists),
                *(self._links, capacity, capacity if max_capacity is None else max_capacity, self._maximum),
                link_floats=np.zeros((WAITS_AT + 1, len(capacity)), order="F"),
                heap_share=np.zeros(crossings),
                heap_entry=np.zeros(crossings, dtype=np.int64),
            )
            self.must_relist |= added_links > 0
        if self.must_relist:
            self._links[HEAD] = self._links[TAIL] = self._links[ROOM] = self._links[IS_FREE] = self._lists[0] = 0
            self._maximum.fill(0.0)
        return self._net

    def take(self, path: tuple[int, ...], size_bytes: float, weight: float, cap: float, now_ns: int) -> int:
        """Allocate and initialise an array slot for a new flow, which has no rate yet; return its index."""
        if not self._free:
            self._grow()
        slot = self._free.pop()
        self._write_path(slot, path)
        ints, floats = self._int_rows, self._float_rows
        ints[BOUND][slot] = NONE
        ints[SINCE_NS][slot] = now_ns
        self.finish_ns[slot] = NEVER
        floats[RATE][slot], floats[REMAINING][slot], floats[WEIGHT][slot] = 0.0, size_bytes, weight
        floats[CAP][slot] = self.own_cap[slot] = cap
        return slot

    def reroute(self, slot: int, path: tuple[int, ...]) -> None:
        """Change the flow's path."""
        self._write_path(slot, path)
        self.must_relist = True

    def limit(self, slot: int, cap: float) -> None:
        """Set the flow's present rate limit: 0 while it is blocked."""
        self._float_rows[CAP][slot] = cap

    def set_own_cap(self, slot: int, cap: float) -> None:
        """Change the flow's own rate limit; a blocked flow stays blocked."""
        self.own_cap[slot] = cap
        if self._float_rows[CAP][slot]:
            self.limit(slot, cap)

    def release(self, slot: int) -> None:
        """Free the slot of an ended flow, once the solver no longer refers to it."""
        self._free.append(slot)

    def get_rate(self, slot: int) -> float:
        """Return the current rate of the flow in ``slot``, in bytes per second."""
        return float(self.rates[slot])

    def stop(self, slot: int) -> None:
        """Clear the finish time of an ended flow, so that it never becomes due."""
        self.finish_ns[slot] = NEVER

    def list_stalled(self, moving: Mapping[int, int]) -> list[int]:
        """Return the slots of the stalled flows in start order; ``moving`` is as for :meth:`list_due`."""
        slots = (self._floats[RATE] <= 0.0).nonzero()[0].tolist()
        return sorted(moving.keys() & slots, key=moving.__getitem__)

    def list_due(self, moving: Mapping[int, int], now_ns: int) -> list[int]:
        """Return the slots of the flows that have finished by ``now_ns``, in start order.

        ``moving`` maps the slot of each flow that has a rate to its position in that order.
        """
        if len(moving) <= _FEW:
            finish_ns = self.finish_ns
            return [slot for slot in moving if finish_ns[slot] <= now_ns]
        slots: list[int] = (self._finish_row <= now_ns).nonzero()[0].tolist()
        return sorted(slots, key=moving.__getitem__) if len(slots) > 1 else slots

    def find_next_finish_ns(self, moving: Collection[int]) -> int:
        """The earliest finish time of all flows that have a rate."""
        if len(moving) <= _FEW:
            return int(min(map(self.finish_ns.__getitem__, moving), default=NEVER))
        return int(self.finish_ns[self._finish_row.argmin()])

    def compute_remaining_bytes(self, slot: int, now_ns: int) -> float:
        """Return the bytes that a flow has yet to deliver; after :meth:`set_back` they may exceed its size."""
        left = float(self._float_rows[REMAINING][slot])
        elapsed_ns = now_ns - self._int_rows[SINCE_NS][slot]
        if elapsed_ns:
            left -= self.rates[slot] * (elapsed_ns / SECOND)
        return left

    def finish_exactly(self, slot: int) -> None:
        """Mark a flow as fully delivered, discarding any remainder left by rounding."""
        self._float_rows[REMAINING][slot] = self.rates[slot] = 0.0

    def set_back(self, slot: int, duration_ns: int) -> None:
        """Pause a moving flow for ``duration_ns``, which delays its end by that time."""
        finish_ns = self.finish_ns
        if finish_ns[slot] != NEVER:
            self._float_rows[REMAINING][slot] += self.rates[slot] * (duration_ns / SECOND)
            finish_ns[slot] += duration_ns

    def scale_remaining(self, slot: int, factor: float, now_ns: int) -> None:
        """Multiply the bytes that a flow has yet to deliver, and so its time at the present rate, by ``factor``."""
        self._float_rows[REMAINING][slot] = self.compute_remaining_bytes(slot, now_ns) * factor
        self._int_rows[SINCE_NS][slot] = now_ns
        if self.finish_ns[slot] != NEVER:
            self.finish_ns[slot] = min(NEVER, now_ns + ceil((self.finish_ns[slot] - now_ns) * factor))

    def _write_path(self, slot: int, path: tuple[int, ...]) -> None:
        if len(path) > self._stride:
            self._lay_out(2 * len(path))
            self.must_relist = True
        self._int_rows[LENGTH][slot] = len(path)
        links = self._path_links
        for step, link in enumerate(path, slot * self._stride):
            links[step] = link

    def _grow(self) -> None:
        old = self._ints.shape[1]
        new = max(_FIRST_SLOTS, 2 * old)
        self._ints = _add_columns(self._ints, new - old, 0)
        self._finish_row = np.concatenate([self._finish_row, np.full(new - old, NEVER, dtype=np.int64)])
        self._floats = _add_columns(self._floats, new - old, 0)
        # Single numbers are read and written through memory views, at a third of numpy's cost.
        self._int_rows: list[Any] = [row.data for row in self._ints]
        self._float_rows: list[Any] = [row.data for row in self._floats]
        #: Present rate of each flow, bytes per second.
        self.rates = self._float_rows[RATE]
        #: Finish time of each flow at that rate.
        self.finish_ns: Any = self._finish_row.data
        self.own_cap += [0.0] * (new - old)
        self._free.extend(range(new - 1, old - 1, -1))
        self._lay_out(self._stride)

    def _lay_out(self, stride: int) -> None:
        """Give every slot room for a path of ``stride`` links."""
        flows, old = self._ints.shape[1], self._paths.reshape(-1, self._stride)
        self._paths = np.pad(old, ((0, flows - len(old)), (0, stride - self._stride))).ravel()
        self._path_links: Any = self._paths.data
        self._stride = stride
        self._ints[FIRST] = np.arange(flows) * stride
        self._net = None


def _add_columns(table: Any, columns: int, value: int) -> Any:
    """A copy of a table with ``columns`` more columns, filled with ``value``."""
    longer = np.full((table.shape[0], table.shape[1] + columns), value, dtype=table.dtype, order="F")
    longer[:, : table.shape[1]] = table
    return longer
