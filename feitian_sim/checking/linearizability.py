"""Linearizability checker: searches for an order of the operations that explains all results.

A history is linearizable when its operations can be put into one order in which each takes effect between its call and
its return and each result is the one that a sequential model gives (Herlihy and Wing, TOPLAS 1990). The search is that of
Wing and Gong ("Testing and verifying concurrent objects", JPDC 1993): among the operations called before the first return
that is still ahead, one that the model allows comes next; if there is none, the search backtracks to the last choice.
Lowe's cache ("Testing for linearizability", Concurrency and Computation 2017) makes it fast enough: the same set of
ordered operations with the same state is searched only once. As in Porcupine (Athalye, 2017), calls and returns are a
doubly linked list by time. Ordered operations are unlinked, and relinked on backtracking.

Five optimisations do not change any verdict:

* An operation that does not change the state (a read, a rejected request) is ordered as soon as it is legal, and is no
  backtracking point: if it could come later, it can come now.
* An operation of unknown outcome has no return, so it never has to come next. It is tried only when no other is legal,
  and only if it changes the state: otherwise the history is explained as well without it.
* A run of consecutive unknown operations is not tried if it ends in the same state with one of them left out (a write
  that the next overwrites unseen). A legal order with the fewest unknown operations has no such run, and no part of it
  can be replaced by one that has, so this also holds together with the cache.
* Of two equal unknown operations (two deletes of a path), the one called first comes first. A search that failed with
  some unknown operations used also fails with more of them used.
* The set of ordered operations is a bit mask above the first one in order of call that is not in it, so its size is that
  of the concurrency and not of the history.

At the same instant calls come before returns, so operations of two clients that meet in one nanosecond are concurrent. A
client's own call after its return at that instant comes after it.

If all values of a register are different, its :mod:`zones <feitian_sim.checking.register_zones>` give the verdict at
once, and the search only finds the longest order. The general problem is NP-complete, so the search has a budget of
steps. When that is used up, the verdict is ``unknown``, which must count as a failure.

The cost depends on the number of choices, not on the length of the history. Keep the concurrent clients of a key to 10,
and its operations of unknown outcome, each of which stays possible for ever, to some dozens; use many keys.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Literal, NamedTuple

from feitian_sim.checking.history import MULTI, UNKNOWN, Group, History, Operation
from feitian_sim.checking.models import Deterministic, Model, Register, Rejection, State, Together
from feitian_sim.checking.register_zones import first_failure, spans_of

#: Default budget of a search, in steps of the model: some seconds of CPU time.
BUDGET_STEPS = 2_000_000


@dataclass(frozen=True, slots=True)
class Verdict:
    """The linearizability verdict for a key or a group of keys; ``steps`` counts the model steps taken.

    ``order`` is the longest valid operation order found. It is complete for a legal history, unless the zone algorithm
    gave the verdict and the search ran out of steps. ``failed`` is the operation that the search could not linearize,
    either in any order (verdict ``illegal``) or within the step budget (verdict ``unknown``).
    """

    verdict: Literal["legal", "illegal", "unknown"]
    order: tuple[Operation, ...]
    failed: Operation | None
    steps: int
    #: The keys, as in :attr:`Group.name`; empty where operations were given without a history.
    name: str = ""

    @property
    def legal(self) -> bool:
        """Whether the history is linearizable for certain."""
        return self.verdict == "legal"


def check(operations: Sequence[Operation], model: Model, budget_steps: int = BUDGET_STEPS) -> Verdict:
    """Check the operations on one object against its model."""
    if isinstance(model, Register):
        found = _by_zones(operations, model, budget_steps)
        if found is not None:
            return found
    return _evaluate([_entry(operation, model) for operation in operations], model, budget_steps)


def _by_zones(operations: Sequence[Operation], model: Register, budget_steps: int) -> Verdict | None:
    """Check a register's history with the Gibbons-Korach zone algorithm; return None if it does not apply.

    The backtracking search is used only to find the longest valid order.
    """
    initial, _ = model.initial()
    spans = spans_of(operations, initial)
    if spans is None:
        return None
    failed = first_failure(spans, initial)
    if failed is None:
        found = _evaluate([_entry(operation, model) for operation in operations], model, budget_steps)
        return replace(found, verdict="legal", failed=None)
    assert failed.returned_ns is not None
    originals: dict[Operation, Operation] = {}
    for operation in operations:
        if operation.called_ns <= failed.returned_ns:
            seen = operation
            if operation.returned_ns is not None and operation.returned_ns >= failed.returned_ns:
                seen = replace(operation, result=UNKNOWN, returned_ns=None, outcome="unknown")
            originals[seen] = operation
    longest = _evaluate([_entry(operation, model) for operation in originals], model, budget_steps)
    return Verdict("illegal", tuple(originals[operation] for operation in longest.order), failed, longest.steps)


def _entry(operation: Operation, model: Model) -> _Entry:
    observes = model.observes(operation.op, operation.result)
    return _Entry(operation, operation.op, operation.argument, operation.result, observes)


def check_all(
    history: History, model_of_key: Callable[[str], Deterministic], budget_steps: int = BUDGET_STEPS
) -> list[Verdict]:
    """Check a history; return a verdict per key or key group, in first-use order. Each gets ``budget_steps``."""
    return [_check_group(group, model_of_key, budget_steps) for group in history.groups()]


def _check_group(group: Group, model_of_key: Callable[[str], Deterministic], budget_steps: int) -> Verdict:
    models = {key: model_of_key(key) for key in group.keys}
    if all(operation.op != MULTI for operation in group.operations):
        found = check(group.operations, models[group.keys[0]], budget_steps)
    else:
        entries = [_shared_entry(operation, models) for operation in group.operations if operation.outcome != "fail"]
        found = _evaluate(entries, Together(group.keys, models.__getitem__), budget_steps)
    return replace(found, name=group.name)


def _shared_entry(operation: Operation, models: dict[str, Deterministic]) -> _Entry:
    """Convert an operation to a search entry in multi-key form."""
    parts, result = operation.parts, operation.result
    observes = all(models[part.key].observes(part.op, result) for part in parts)
    if operation.op != MULTI and result is not UNKNOWN and not isinstance(result, Rejection):
        result = (result,)
    return _Entry(operation, MULTI, parts, result, observes)


class _Entry(NamedTuple):
    """An operation in the form that the model takes."""

    operation: Operation
    op: str
    argument: object
    result: object
    observes: bool


def _evaluate(entries: list[_Entry], model: Model, budget_steps: int) -> Verdict:
    """Search for a linearization, omitting failed operations and reads whose outcome is unknown."""
    known = [entry for entry in entries if entry.operation.outcome == "ok"]
    maybe = [entry for entry in entries if entry.operation.outcome == "unknown" and not entry.observes]
    known.sort(key=lambda entry: (entry.operation.called_ns, entry.operation.number))
    maybe.sort(key=lambda entry: (entry.operation.called_ns, entry.operation.number))
    return _Search(known, maybe, model, budget_steps).run()


class _Move(NamedTuple):
    """One search step: the operation that was linearized, and the state to restore on backtracking."""

    #: A place in the list for a known operation, a number from ``_Search.maybes`` on for an unknown one.
    place: int
    forced: bool
    state: State
    first: int
    mask: int
    #: If this move ends a run of unknown operations: the states in which the run ends with one of them left out.
    shorter: frozenset[State] = frozenset()


class _Search:
    """Iterative depth-first search for a linearization.

    With n successful ("known") operations, event i in the linked list is the call of operation i, and n + i its return.
    """

    def __init__(self, known: list[_Entry], maybe: list[_Entry], model: Model, budget_steps: int) -> None:
        self.known, self.maybe, self.step = known, maybe, model.step
        self.count = len(known)
        self.head = 2 * self.count
        self.maybes = self.head + 1
        self.rank, self.next, self.previous = self._linked()
        self.maybe_called_ns = [entry.operation.called_ns for entry in maybe]
        self.returns_ns = [entry.operation.returned_ns or 0 for entry in known]
        #: For each known, then each unknown operation: own earlier operations that must precede it.
        self.before = _own_before(known, maybe)
        self.same = _same_before(maybe, self.before[self.count :])
        #: Ordered are all known operations below ``first``, in order of call, and those above it whose bit is set.
        self.first, self.mask = 0, 0
        #: The unknown operations that are ordered.
        self.happened = 0
        self.state = model.initial()
        self.moves: list[_Move] = []
        #: By the ordered known operations and the state: the sets of unknown operations with which it was tried.
        self.seen: dict[tuple[int, int, State], list[int]] = {}
        self.steps, self.budget_steps = 0, budget_steps
        #: The furthest point reached: the rank in time of the first return not passed, and the number of moves.
        self.furthest = (-1, -1)
        self.failed = 0
        self.longest: list[_Move] = []

    def _linked(self) -> tuple[list[int], list[int], list[int]]:
        """Build a doubly linked list of call and return events in time order; calls sort first on ties.

        Returns the rank, next and previous arrays, indexed by event.
        """
        count, known = self.count, self.known
        times: list[tuple[int, int, int]] = []
        for number, entry in enumerate(known):
            assert entry.operation.returned_ns is not None, f"{entry.operation} is ok and has not returned"
            times.append((entry.operation.called_ns, 0, number))
            times.append((entry.operation.returned_ns, 1, count + number))
        places = [self.head, *(place for _, _, place in sorted(times)), self.head]
        following, preceding = [0] * (self.head + 1), [0] * (self.head + 1)
        for place, after in pairwise(places):
            following[place], preceding[after] = after, place
        rank = [0] * (self.head + 1)
        for order, place in enumerate(places[:-1]):
            rank[place] = order
        return rank, following, preceding

    def run(self) -> Verdict:
        """Search until all successful operations are linearized, no choice is left, or the step budget runs out."""
        resume = self.head
        while True:
            fresh = True
            if resume == self.head:
                self._observe()
                if self.next[self.head] == self.head:
                    return Verdict("legal", self._ordered(self.moves), None, self.steps)
                fresh = self._is_fresh()
            if self.steps >= self.budget_steps:
                self._note()
                return self._failure("unknown")
            if fresh and self._advance(resume):
                resume = self.head
                continue
            if resume == self.head:
                self._note()
            resume = self._back()
            if resume < 0:
                return self._failure("illegal")

    def _is_fresh(self) -> bool:
        """Whether this search state is new: not yet tried with these unknown-outcome operations or a subset."""
        happened = self.happened
        tried = self.seen.setdefault((self.first, self.mask, self.state), [])
        if any(less & happened == less for less in tried):
            return False
        tried.append(happened)
        return True

    def _failure(self, verdict: Literal["illegal", "unknown"]) -> Verdict:
        return Verdict(verdict, self._ordered(self.longest), self.known[self.failed].operation, self.steps)

    def _ordered(self, moves: list[_Move]) -> tuple[Operation, ...]:
        known, maybe, maybes = self.known, self.maybe, self.maybes
        return tuple(
            (known[move.place] if move.place < maybes else maybe[move.place - maybes]).operation for move in moves
        )

    def _note(self) -> None:
        """Record the current search position if it is the furthest reached so far."""
        place = self.next[self.head]
        while place < self.count:
            place = self.next[place]
        reached = (self.rank[place], len(self.moves))
        if reached > self.furthest:
            self.furthest, self.failed, self.longest = reached, place - self.count, self.moves[:]

    def _observe(self) -> None:
        """Linearize all read-only operations that are legal now and were called before the next return event."""
        following, known, count, state = self.next, self.known, self.count, self.state
        place = following[self.head]
        while place < count:
            entry = known[place]
            after = following[place]
            if entry.observes and self._is_free(self.before[place]):
                self.steps += 1
                if self.step(state, entry.op, entry.argument, entry.result)[0]:
                    self._lift(place, state)
                    # Its return, now out of the list, may have been the next entry.
                    after = following[self.previous[place]]
            place = after

    def _advance(self, resume: int) -> bool:
        """Linearize the next legal state-changing operation after index ``resume``; False if there is none."""
        following, known, count, state = self.next, self.known, self.count, self.state
        certain = resume < self.maybes
        place = following[resume if certain else self.head]
        while place < count:
            entry = known[place]
            if certain and not entry.observes and self._is_free(self.before[place]):
                self.steps += 1
                legal, after = self.step(state, entry.op, entry.argument, entry.result)
                if legal:
                    self._lift(place, after)
                    return True
            place = following[place]
        return self._assume(0 if certain else resume - self.maybes + 1, self.returns_ns[place - count])

    def _assume(self, number: int, until_ns: int) -> bool:
        """Linearize the first legal unknown-outcome operation; return False if there is none.

        Candidates start at index ``number`` and must have been called by ``until_ns``.
        """
        state, happened = self.state, self.happened
        others = self.moves[-1].shorter if self.moves else frozenset()
        for candidate in range(number, bisect_right(self.maybe_called_ns, until_ns)):
            entry = self.maybe[candidate]
            same = self.same[candidate]
            if happened >> candidate & 1 or not (same < 0 or happened >> same & 1):
                continue
            if not self._is_free(self.before[self.count + candidate]):
                continue
            self.steps += 1
            legal, after = self.step(state, entry.op, entry.argument, entry.result)
            if not legal or after == state:
                continue
            self.steps += len(others)
            stepped = (self.step(other, entry.op, entry.argument, entry.result) for other in others)
            shorter = frozenset([state, *(end for allowed, end in stepped if allowed)])
            if after not in shorter:
                self.moves.append(_Move(self.maybes + candidate, False, state, self.first, self.mask, shorter))
                self.happened, self.state = happened | 1 << candidate, after
                return True
        return False

    def _is_free(self, before: tuple[int, ...]) -> bool:
        """Whether all the predecessor operations listed in ``before`` are already linearized."""
        return not before or all(place < self.first or self.mask >> place - self.first & 1 for place in before)

    def _lift(self, place: int, after: State) -> None:
        """Linearize a successful operation, and unlink its call and return events from the event list."""
        following, previous = self.next, self.previous
        self.moves.append(_Move(place, self.known[place].observes, self.state, self.first, self.mask))
        for entry in (place, place + self.count):
            following[previous[entry]] = following[entry]
            previous[following[entry]] = previous[entry]
        self.state = after
        self.mask |= 1 << place - self.first
        # Shift the trailing ones out of the mask.
        ones = (~self.mask & self.mask + 1).bit_length() - 1
        self.first += ones
        self.mask >>= ones

    def _back(self) -> int:
        """Backtrack to the last choice point; return its list index, or -1 if no choice is left."""
        following, previous = self.next, self.previous
        while self.moves:
            move = self.moves.pop()
            place = move.place
            self.state, self.first, self.mask = move.state, move.first, move.mask
            if place >= self.maybes:
                self.happened &= ~(1 << place - self.maybes)
                return place
            for entry in (place + self.count, place):
                following[previous[entry]] = entry
                previous[following[entry]] = entry
            if not move.forced:
                return place
        return -1


def _own_before(known: list[_Entry], maybe: list[_Entry]) -> list[tuple[int, ...]]:
    """For each operation, list the same client's earlier operations that returned just as it was called."""
    returned: dict[tuple[str, int | None], list[int]] = {}
    for place, entry in enumerate(known):
        returned.setdefault((entry.operation.client, entry.operation.returned_ns), []).append(place)
    before = []
    for entry in (*known, *maybe):
        operation = entry.operation
        own = returned.get((operation.client, operation.called_ns), ())
        before.append(tuple(place for place in own if known[place].operation.number < operation.number))
    return before


def _same_before(maybe: list[_Entry], before: list[tuple[int, ...]]) -> list[int]:
    """For each unknown-outcome operation, return the index of the previous equal operation, or -1."""
    same: list[int] = []
    for number, entry in enumerate(maybe):
        found = -1
        for earlier in range(number - 1, -1, -1):
            other = maybe[earlier]
            # An operation that must follow an own one at the same instant cannot take the place of this one.
            bound = before[earlier] and other.operation.called_ns == entry.operation.called_ns
            if (other.op, other.argument) == (entry.op, entry.argument) and not bound:
                found = earlier
                break
        same.append(found)
    return same
