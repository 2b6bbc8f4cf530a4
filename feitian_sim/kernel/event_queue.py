"""Event queue (future event list) in two levels: buckets of time, of which only the nearest is sorted.

Entries come out by (time, priority, insertion). Time and priority are one integer key (:func:`encode_key`).

1. :meth:`EventQueue.push` appends an entry to the bucket of its time, unsorted. An entry for the nearest bucket,
   ``ready``, is inserted by bisection.
2. The simulation pops entries from the end of ``ready``.
3. When ``ready`` is empty, :meth:`EventQueue.refill` sorts the next bucket into it. The sort is stable, so the order of
   insertion needs no sequence number.
4. :meth:`EventQueue.relax` drops cancelled timers, and adapts the width of the buckets to the number of their entries.
   That changes the speed and never the order.

After R. Brown, Calendar queues, CACM 31(10), 1988, with Python's list sort in the place of linked lists.
"""

from bisect import bisect_left
from heapq import heapify, heappop, heappush
from operator import itemgetter
from typing import Any

from feitian_sim.kernel.timer import Timer

#: (key, callback, args) of a callback; (key, event or timer, None) of everything else.
Entry = tuple[int, Any, tuple[Any, ...] | None]

_KEY_SHIFT = 3
_NORMAL = 1
#: A horizon above every key.
_NOTHING_READY = 3
_FIRST_SHIFT = 16  # Buckets of 2**16 keys, 8 microseconds.
_WIDEST_SHIFT = 58
#: Refills between two checks of the bucket width.
_CHECK_EVERY = 64
#: Entries dequeued between two counts of the queue: at least _COUNT_AFTER, and 2**-_COUNTED_SHARE of the queue.
_COUNT_AFTER, _COUNTED_SHARE = 4096, 3
#: Buckets with fewer entries than _FEW on average are made wider; up to _ENOUGH, as long as few entries come late.
_FEW, _ENOUGH = 16, 256
_FEW_LATE, _MANY_LATE = 32, 8
#: A list of ready entries longer than _MANY_READY, into which many entries come late, is cut back to about _FIT_READY;
#: one longer than _TOO_MANY in any case.
_TOO_MANY, _MANY_READY, _FIT_READY = 4096, 256, 96
_MIN_TO_COMPACT = 4096
#: An entry that comes late into a list of 2**_LATE_COST costs as much as one that is moved to another bucket (measured).
_LATE_COST = 12
#: Thresholds for filtering cancelled timers: a count between two checks, and a share 2**-_FEW_STALE of a bucket.
_MANY_STALE, _FEW_STALE = 64, 3

_key = itemgetter(0)


class EventQueue:
    """A calendar queue of events; ``ready`` is the earliest time bucket, sorted with the next event last."""

    __slots__ = (
        "_compact_at", "_open_horizon", "_order", "_refills", "_seen", "_sift", "_uncounted", "_unpaid", "buckets",
        "horizon", "late", "ready", "shift",
    )  # fmt: skip

    def __init__(self) -> None:
        self.ready: list[Entry] = []
        #: An entry whose key is not below this belongs into ``ready``.
        self.horizon: float = _NOTHING_READY
        self._open_horizon: float = self.horizon
        #: Entries beyond the horizon, by key >> shift, each list in the order of insertion.
        self.buckets: dict[int, list[Entry]] = {}
        self.shift = _FIRST_SHIFT
        # Numbers of the buckets that are not empty, negated: a heap.
        self._order: list[int] = []
        self._refills = 0
        self._seen = 0
        #: Entries inserted into ``ready`` since the last check of the bucket width.
        self.late = 0
        # Entries to be taken out before all waiting entries may be moved again, and before they are counted again.
        self._unpaid = 0
        self._uncounted = 0
        # Whether enough entries are cancelled to make removing them before sorting worthwhile.
        self._sift = False
        self._compact_at = _MIN_TO_COMPACT

    def push(self, entry: Entry) -> None:
        """Add an entry."""
        key = entry[0]
        if key >= self.horizon:
            ready = self.ready
            self.late += 1
            # After the entries of the same key, which are before them in the list: a tuple of the key alone is below
            # each of them.
            if not ready or key > ready[-1][0]:
                ready.append(entry)
            elif len(ready) < 2 or key > ready[-2][0]:
                ready.insert(-1, entry)
            else:
                ready.insert(bisect_left(ready, (key,)), entry)
            return
        bucket = self.buckets.get(key >> self.shift)
        if bucket is None:
            self.open(entry)
        else:
            bucket.append(entry)

    def open(self, entry: Entry) -> None:
        """Create a new time bucket for an entry that is due after the current bucket."""
        number = entry[0] >> self.shift
        self.buckets[number] = [entry]
        heappush(self._order, -number)

    def refill(self) -> bool:
        """Sort the next bucket into ``ready``, which must be empty; False when nothing is left."""
        ready = self.ready
        while self._order:
            number = -heappop(self._order)
            bucket = self.buckets.pop(number)
            self.horizon = number << self.shift
            self._refills += 1
            self._seen += len(bucket)
            if self._sift:
                whole = len(bucket)
                bucket = _drop_cancelled(bucket)
                self._sift = whole - len(bucket) > (whole >> _FEW_STALE)
            # The newest first, so that of equal keys the oldest is the last and comes out first.
            bucket.reverse()
            bucket.sort(key=_key)
            ready.extend(bucket)
            if ready:
                return True
        return False

    # Inspecting and closing the queue

    def peek_next_ns(self) -> int | None:
        """When the next entry is due; None when there is none."""
        ready = self.ready
        while ready or self.refill():
            key, what, _ = ready[-1]
            if what.__class__ is not Timer or what.active:
                return decode_time_ns(key)
            ready.pop()
        return None

    def __len__(self) -> int:
        return len(self.ready) + sum(map(len, self.buckets.values()))

    def list_live(self) -> list[Entry]:
        """Return the entries that are not cancelled, in no particular order."""
        return [entry for entries in (self.ready, *self.buckets.values()) for entry in _drop_cancelled(entries)]

    def suppress_scheduling(self, is_suppressed: bool) -> None:
        """Turn scheduling suppression on or off.

        While it is on, ``horizon`` is minus infinity. This sends every new entry down the code path on which the
        simulation checks for suppression.
        """
        if is_suppressed:
            self._open_horizon, self.horizon = self.horizon, float("-inf")
        else:
            self.horizon = self._open_horizon

    # Tuning, which never changes the order

    def relax(self, taken: int, stale: int) -> None:
        """Purge cancelled entries and retune the bucket width when needed.

        ``taken``: the number of entries dequeued since the last call. ``stale``: how many of them were cancelled.
        """
        if stale > _MANY_STALE:
            self._sift = True
        # A late entry into a long list costs as much as moving entries, so it also counts towards their next move.
        self._unpaid -= taken + ((taken * len(self.ready)) >> _LATE_COST)
        self._uncounted -= taken
        if self._uncounted <= 0:
            count = len(self)
            self._uncounted = max(_COUNT_AFTER, count >> _COUNTED_SHARE)
            if count >= self._compact_at:
                self._compact()
        ready = self.ready
        if len(ready) > _TOO_MANY or (len(ready) > _MANY_READY and self.late * _MANY_LATE > self._seen):
            self._narrow()
        elif self._refills >= _CHECK_EVERY:
            wider = (_FEW * self._refills // max(1, self._seen)).bit_length()
            if not wider and self._seen < _ENOUGH * self._refills and self.late * _FEW_LATE < self._seen:
                wider = 1
            if wider and self.shift < _WIDEST_SHIFT and self._unpaid <= 0:
                self._rebuild(self.shift + wider, self.horizon)
            self._refills = self._seen = self.late = 0

    def _narrow(self) -> None:
        """Move all but the earliest entries of ``ready`` back into buckets, to keep insertions into it cheap."""
        ready = self.ready
        horizon = ready[-_FIT_READY][0]
        if horizon > ready[0][0] and self._unpaid <= 0:
            span = ready[-1][0] - horizon
            self._rebuild(min(self.shift, span.bit_length()) if span else self.shift, horizon)
        self._refills = self._seen = self.late = 0

    def _compact(self) -> None:
        """Remove the cancelled entries; called when the queue has doubled in size since the last compaction."""
        self.ready[:] = _drop_cancelled(self.ready)
        for number, bucket in list(self.buckets.items()):
            bucket[:] = _drop_cancelled(bucket)
            if not bucket:
                del self.buckets[number]
        self._reorder()
        self._compact_at = max(_MIN_TO_COMPACT, 2 * len(self))

    def _rebuild(self, shift: int, horizon: float) -> None:
        """Redistribute all entries beyond ``horizon`` into buckets of 2**``shift`` keys.

        The new horizon may be earlier than the current one.
        """
        entries = [entry for bucket in self.buckets.values() for entry in bucket]
        if horizon > self.horizon:
            cut = bisect_left(self.ready, (horizon,))
            entries += reversed(self.ready[:cut])
            del self.ready[:cut]
            self.horizon = horizon
        self.shift = shift
        # A bursty load needs narrow and wide buckets by turns. With many waiting entries, each would be moved more
        # often than it is run.
        self._unpaid = len(entries)
        buckets = self.buckets
        buckets.clear()
        for entry in entries:
            buckets.setdefault(entry[0] >> shift, []).append(entry)
        self._reorder()

    def _reorder(self) -> None:
        self._order = [-number for number in self.buckets]
        heapify(self._order)


def encode_key(time_ns: int, priority: int) -> int:
    """Return the queue key for a time and priority; later times and higher priority numbers give smaller keys.

    Priorities range from -1 (left over by a stopped run) to 6. The key of the normal priority is the cheapest to compute.
    """
    return _NORMAL - priority - (time_ns << _KEY_SHIFT)


def decode_time_ns(key: int) -> int:
    """Return the time in nanoseconds that a queue key encodes."""
    # A priority adds between -5 and 2 to a key; this makes it 0 to 7, which the shift drops.
    return (2 - key) >> _KEY_SHIFT


def _drop_cancelled(entries: list[Entry]) -> list[Entry]:
    return [entry for entry in entries if entry[1].__class__ is not Timer or entry[1].active]
