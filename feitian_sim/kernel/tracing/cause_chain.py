"""Follows the causal chain of a step (one handled event) back to its root cause.

Nearly every step has one cause. Three cases need a decision:

* *What unblocked it?* Queued work is normally attributed to the step that enqueued it. It is attributed to the step that
  unblocked it if that step belongs to the same operation, or if the wait took more than half of the interval being
  explained. Work that waited for a state is treated in the same way.
* *Was the reply part of the same operation?* A server may queue requests, or answer many at once. So the same rule
  applies where a call arrives and where its reply does.
* *Why is a reply missing?* The server and the path to it were healthy. So the server was still busy: it replied later, or
  was itself waiting for a reply, to which the same rule applies.
"""

from bisect import bisect_left
from collections.abc import Iterator
from itertools import takewhile
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.tracing.causes import (
    ANSWER,
    MESSAGE,
    NEEDS,
    NO_ANSWER,
    OPERATION,
    QUEUED,
    ROOT,
    START,
    STATE,
    Causes,
    Label,
    Step,
)

_Column = npt.NDArray[np.int32]


class CauseChains:
    """Traces causal chains in one run. Operations of the workloads named in ``loads`` count as root causes."""

    def __init__(self, causes: Causes, loads: tuple[str, ...]) -> None:
        self._causes = causes
        self._loads = loads
        #: Whether a chain has met a call without an answer. It may then change if the run continues.
        self.has_met_open_call = False
        calls = causes.calls
        self._callers, self._sent, self._ended = (
            _view_as_column(steps) for steps in (calls.callers, calls.sent, calls.ended)
        )
        # The calls by the step of their answer and by that of their arrival, for bisection.
        self._by_answer, self._by_arrival = _sort_steps(self._ended), _sort_steps(_view_as_column(calls.arrived))

    def trace_back(self, step: int, start_ns: int | None = None) -> Iterator[Step]:
        """Yield the events from ``step`` back to its root cause. ``start_ns``: start of the period to explain."""
        now_ns = self._causes.times[step]
        # Without a start time, no wait counts as long.
        span = _Span(0, now_ns + 1) if start_ns is None else _Span(start_ns, max(1, (now_ns - start_ns) // 2))
        seen: dict[int, None] = {}
        while step not in seen:
            seen[step] = None
            current = self._causes[step]
            yield current
            if self.is_root(current):
                return
            step = self._find_previous(current, span)

    def find_last_call(self, label: Label, started_ns: int) -> int:
        """Return the trace step at which an unfinished operation's last RPC ended, or was sent if still pending.

        The operation is identified by its label and its start time. Returns 0 if it made no RPC.
        """
        causes, calls = self._causes, self._causes.calls
        first = bisect_left(causes.times, started_ns)
        while first < len(causes) and causes.times[first] == started_ns and causes[first].label != label:
            first += 1
        # Mark the steps of the operation: a step is marked if its predecessor in the same work is.
        is_own = bytearray(len(causes) - first)
        is_own[:1] = b"\1"
        for step in range(first + 1, len(causes)):
            before = self._find_previous_in_work(step)
            if before >= first:
                is_own[step - first] = is_own[before - first]
        sent = self._sent[self._sent >= first]
        own_sends = [step for step in sent.tolist() if is_own[step - first]]
        if not own_sends:
            return START
        call = int(np.flatnonzero(self._sent == own_sends[-1])[-1])
        return calls.ended[call] or calls.sent[call]

    def is_root(self, step: Step) -> bool:
        """Whether a trace step is a root cause: a fault, a workload's operation, or the start of the run."""
        sort = step.label[0]
        return sort == ROOT or step.number == START or (sort == OPERATION and step.label[3] in self._loads)

    def _find_previous(self, step: Step, span: _Span) -> int:
        calls, sort = self._causes.calls, step.label[0]
        if sort == NO_ANSWER:
            return self._explain_missing_reply(-step.cause, step.other, [])
        if sort == NEEDS and self._is_late(step.number, span):
            return step.other
        if sort == QUEUED:
            return self._choose_cause(step, step.cause, step.other, span)
        if sort == ANSWER and (call := _find(self._by_answer, step.number)):
            return self._choose_cause(step, calls.arrived[call], step.cause, span)
        if sort == MESSAGE and (call := _find(self._by_arrival, step.number)):
            return self._choose_cause(step, calls.sent[call], step.cause, span)
        return step.cause

    def _choose_cause(self, step: Step, requested: int, unblocked: int, span: _Span) -> int:
        """Choose the cause of a step: the step that ``requested`` it, or the step that ``unblocked`` it."""
        if not requested or step.time_ns - self._causes.times[requested] > span.long_ns:
            return unblocked
        for earlier in self._walk_work_back(unblocked):
            if earlier <= requested:
                return unblocked if earlier == requested else requested
            if self._causes.sort(earlier) == NEEDS and self._is_late(earlier, span):
                return unblocked
        return requested

    def _is_late(self, step: int, span: _Span) -> bool:
        """Whether the precondition that ``step`` waited for became true more than ``span.long_ns`` into the span."""
        return self._causes.times[self._causes.others[step]] - span.start_ns > span.long_ns

    def _walk_work_back(self, step: int) -> Iterator[int]:
        """Yield a trace step and the earlier steps of the same operation, continuing past failures."""
        while step != START:
            yield step
            step = self._find_previous_in_work(step)

    def _find_previous_in_work(self, step: int) -> int:
        cause = self._causes.causes[step]
        return self._causes.others[step] if cause < 0 or self._causes.sort(step) == STATE else cause

    def _explain_missing_reply(self, call: int, gave_up: int, requested: list[int]) -> int:
        """Return the trace step that explains why an RPC was unanswered when its caller gave up at ``gave_up``."""
        calls = self._causes.calls
        if calls.answered[call] > gave_up:
            return calls.answered[call]
        self.has_met_open_call |= not calls.answered[call]
        arrived = calls.arrived[call]
        if not arrived:
            return calls.sent[call]
        in_flight = (self._callers == calls.servers[call]) & (self._sent >= arrived) & (self._sent < gave_up)
        in_flight &= (self._ended == 0) | (self._ended > gave_up)
        for nested in np.flatnonzero(in_flight).tolist():
            if nested not in requested and arrived in takewhile(arrived.__le__, self._walk_work_back(calls.sent[nested])):
                self.has_met_open_call |= not calls.ended[nested]
                return calls.ended[nested] or self._explain_missing_reply(nested, gave_up, [*requested, call])
        return arrived


class _Span(NamedTuple):
    """The interval to be explained: its start, and the threshold above which a wait counts as long."""

    start_ns: int
    long_ns: int


def _view_as_column(values: object) -> _Column:
    return np.frombuffer(values, dtype=np.int32)  # type: ignore[call-overload, no-any-return]


def _sort_steps(steps: _Column) -> tuple[_Column, npt.NDArray[np.int64]]:
    order = np.argsort(steps, kind="stable")
    return steps[order], order


def _find(table: tuple[_Column, npt.NDArray[np.int64]], step: int) -> int:
    """Return the number of the RPC recorded for trace step ``step``; 0 if there is none."""
    steps, calls = table
    place = int(np.searchsorted(steps, step))
    return int(calls[place]) if place < len(steps) and steps[place] == step else 0
