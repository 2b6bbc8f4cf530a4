"""Linearizability of a register whose written values are all different, checked in n log n by zones.

If each value is written once, each read identifies its write, and the operations of a value must be adjacent in any order
that explains them. Gibbons and Korach ("Testing shared memories", SIAM Journal on Computing 1997) derived the condition.
The zone of a value lies between the first return and the last call among its operations. It is *forward* if that return
comes before that call: then the register held the value throughout. Otherwise it is *backward*, and the register may have
held the value for a moment anywhere in it. The history is linearizable if and only if no value is read before its write
is called, no two forward zones overlap and no forward zone contains a backward one.

A search of all orders may need millions of steps for this, if writes return no versions and no order fits.
"""

from collections.abc import Hashable, Iterable, Sequence
from itertools import groupby, pairwise
from typing import NamedTuple

from feitian_sim.checking.history import Operation

_NEVER = 1 << 62
_Event = tuple[int, int, Operation]


class Span(NamedTuple):
    """A register operation, with the positions of its call and its return in time order."""

    operation: Operation
    called: int
    returned: int
    value: Hashable

    @property
    def writes(self) -> bool:
        """True for a write, False for a read."""
        return self.operation.op == "write"


def compute_spans(operations: Iterable[Operation], initial: Hashable) -> list[Span] | None:
    """Return the call-to-return spans of a register's operations, or None if the zone algorithm does not apply.

    The algorithm requires that all operations are "get" or "write", and that written values are unique and differ from
    the initial value. It also does not apply if a client's return, its next call and another client's event all have the
    same timestamp.
    """
    effective = [operation for operation in operations if operation.outcome != "fail"]
    if any(operation.op not in ("get", "write") for operation in effective):
        return None
    written = [operation.argument for operation in effective if operation.op == "write"]
    if len({*written, initial}) <= len(written):
        return None
    ranks = _rank_events(effective)
    if ranks is None:
        return None
    called, returned = ranks
    return [
        Span(
            operation,
            called[operation],
            returned.get(operation, _NEVER),
            operation.argument if operation.op == "write" else operation.result,
        )
        for operation in effective
        if operation.op == "write" or operation.outcome == "ok"
    ]


def _rank_events(operations: Iterable[Operation]) -> tuple[dict[Operation, int], dict[Operation, int]] | None:
    events: list[_Event] = [(operation.called_ns, 0, operation) for operation in operations]
    events += [(operation.returned_ns, 1, operation) for operation in operations if operation.returned_ns is not None]
    events.sort(key=lambda event: (event[0], event[1], event[2].number))
    ranks: tuple[dict[Operation, int], dict[Operation, int]] = ({}, {})
    for _, instant in groupby(events, key=lambda event: event[0]):
        meeting = list(instant)
        clients = dict.fromkeys(operation.client for _, _, operation in meeting)
        if len(clients) == 1:
            # A client's own operations are in order, whatever the instant.
            meeting.sort(key=lambda event: (event[2].number, event[1]))
        elif any(_follow(event, other) for event in meeting for other in meeting):
            return None
        for _, kind, operation in meeting:
            ranks[kind][operation] = len(ranks[0]) + len(ranks[1])
    return ranks


def _follow(event: _Event, other: _Event) -> bool:
    """Whether ``event`` is a return and ``other`` is a later call by the same client."""
    ends, starts = event[1] == 1, other[1] == 0
    return ends and starts and event[2].client == other[2].client and event[2].number < other[2].number


def find_first_failure(spans: Sequence[Span], initial: Hashable) -> Operation | None:
    """The operation after whose return the history is no longer linearizable; None if it always is."""
    if is_linearizable(spans, initial):
        return None
    # Every prefix of a linearizable history is linearizable, so the first bad one is found by binary search.
    ends = sorted((span for span in spans if span.returned < _NEVER), key=lambda span: span.returned)
    good, bad = -1, len(ends) - 1
    while bad - good > 1:
        middle = (good + bad) // 2
        if is_linearizable(spans, initial, ends[middle].returned):
            good = middle
        else:
            bad = middle
    return ends[bad].operation


def is_linearizable(spans: Sequence[Span], initial: Hashable, until: int = _NEVER) -> bool:
    """Whether the history up to event index ``until`` is linearizable; pending calls count as unknown."""
    #: By value: the call of its write and its return. The initial value was written before all.
    written: dict[Hashable, tuple[int, int]] = {initial: (-2, -1)}
    for span in spans:
        if span.writes and span.called <= until:
            written[span.value] = (span.called, span.returned if span.returned <= until else _NEVER)
    zones = {value: (returned, called) for value, (called, returned) in written.items()}
    for span in spans:
        if not span.writes and span.returned <= until:
            zone = zones.get(span.value)
            if zone is None or span.returned < written[span.value][0]:
                return False
            zones[span.value] = min(zone[0], span.returned), max(zone[1], span.called)
    # A write of unknown outcome that was never read need not have happened. Its zone never ends, so no other contains it.
    forward = sorted(zone for zone in zones.values() if zone[0] < zone[1])
    if any(later[0] < earlier[1] for earlier, later in pairwise(forward)):
        return False
    return not _contained(forward, sorted((call, end) for end, call in zones.values() if call < end))


def _contained(forward: list[tuple[int, int]], backward: list[tuple[int, int]]) -> bool:
    """Whether any ``forward`` interval contains a ``backward`` one. Both are sorted; ``forward`` is disjoint."""
    place = 0
    for start, end in backward:
        while place < len(forward) and forward[place][1] < start:
            place += 1
        if place < len(forward) and forward[place][0] < start and end < forward[place][1]:
            return True
    return False
