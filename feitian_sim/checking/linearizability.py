"""Linearizability checker: searches for an order of the operations that explains all results.

A history is linearizable when its operations can be put into one order in which each takes effect between its call and
its return and each result is the one that a sequential model gives (Herlihy and Wing, TOPLAS 1990). The search is that of
Wing and Gong ("Testing and verifying concurrent objects", JPDC 1993): among the operations called before the first return
that is still ahead, one that the model allows comes next; if there is none, the search returns to an earlier choice.
Lowe's cache ("Testing for linearizability", Concurrency and Computation 2017) makes it fast enough: the same set of
ordered operations with the same state is searched only once.

An operation of unknown outcome has no return, so it may come at any later point or never. A depth-first search would
try all combinations of them at every dead end, although the cause is usually a wrong choice a few operations earlier.
This search is therefore best-first: it continues from the order with the most successful operations, less a penalty for
each unknown one. Short runs of unknown operations thus come before long ones, and the cache drops a run with a write
that the next overwrites unseen. Without unknown operations the search is depth-first.

Four optimisations do not change any verdict:

* An operation that does not change the state (a read, a rejected request) is ordered as soon as it is legal, and is no
  backtracking point: if it could come later, it can come now.
* An unknown operation is tried only if it changes the state: otherwise the history is explained as well without it.
* Of two equal unknown operations (two deletes of a path), the one called first comes first. A state that was reached
  with some unknown operations used is not searched again with more of them used.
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

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from heapq import heappop, heappush
from itertools import count
from math import inf
from typing import Literal, NamedTuple

from feitian_sim.checking.history import MULTI, UNKNOWN, Group, History, Operation
from feitian_sim.checking.models import Deterministic, Model, Rejection, State, Together, VersionedRegister
from feitian_sim.checking.register_zones import compute_spans, find_first_failure

#: Default budget of a search, in steps of the model: some seconds of CPU time.
BUDGET_STEPS = 2_000_000
#: Before it assumes an unknown operation, the search tries the other choices among this many of the latest known ones.
#: It is the advised limit on concurrent clients, and affects only the number of steps.
_PENALTY = 10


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
    if isinstance(model, VersionedRegister):
        found = _check_by_zones(operations, model, budget_steps)
        if found is not None:
            return found
    return _evaluate([_make_entry(operation, model) for operation in operations], model, budget_steps)


def _check_by_zones(operations: Sequence[Operation], model: VersionedRegister, budget_steps: int) -> Verdict | None:
    """Check a register's history with the Gibbons-Korach zone algorithm; return None if it does not apply.

    The search is used only to find the longest valid order.
    """
    initial, _ = model.create_initial_state()
    spans = compute_spans(operations, initial)
    if spans is None:
        return None
    failed = find_first_failure(spans, initial)
    if failed is None:
        found = _evaluate([_make_entry(operation, model) for operation in operations], model, budget_steps)
        return replace(found, verdict="legal", failed=None)
    assert failed.returned_ns is not None
    originals: dict[Operation, Operation] = {}
    for operation in operations:
        if operation.called_ns <= failed.returned_ns:
            seen = operation
            if operation.returned_ns is not None and operation.returned_ns >= failed.returned_ns:
                seen = replace(operation, result=UNKNOWN, returned_ns=None, outcome="unknown")
            originals[seen] = operation
    longest = _evaluate([_make_entry(operation, model) for operation in originals], model, budget_steps)
    return Verdict("illegal", tuple(originals[operation] for operation in longest.order), failed, longest.steps)


def _make_entry(operation: Operation, model: Model) -> _Entry:
    observes = model.observes(operation.op, operation.result)
    return _Entry(operation, operation.op, operation.argument, operation.result, observes)


def check_all(
    history: History, model_of_key: Callable[[str], Deterministic], budget_steps: int = BUDGET_STEPS
) -> list[Verdict]:
    """Check a history; return a verdict per key or key group, in first-use order. Each gets ``budget_steps``."""
    return [_check_group(group, model_of_key, budget_steps) for group in history.split_into_groups()]


def _check_group(group: Group, model_of_key: Callable[[str], Deterministic], budget_steps: int) -> Verdict:
    models = {key: model_of_key(key) for key in group.keys}
    if all(operation.op != MULTI for operation in group.operations):
        found = check(group.operations, models[group.keys[0]], budget_steps)
    else:
        entries = [
            _make_multi_key_entry(operation, models) for operation in group.operations if operation.outcome != "fail"
        ]
        found = _evaluate(entries, Together(group.keys, models.__getitem__), budget_steps)
    return replace(found, name=group.name)


def _make_multi_key_entry(operation: Operation, models: dict[str, Deterministic]) -> _Entry:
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


class _Order(NamedTuple):
    """A legal order of some operations, as a linked list from its end; None stands for the empty order."""

    last: Operation
    rest: _Order | None


class _Node(NamedTuple):
    """A point of the search."""

    #: Ordered are all known operations below ``first``, in order of call, and those from it on whose bit is set.
    first: int
    mask: int
    #: The unknown operations that are ordered, as a bit mask.
    happened: int
    state: State
    order: _Order | None


class _Search:
    """Best-first search for a linearization of the successful ("known") operations and any of the unknown ones."""

    def __init__(self, known: list[_Entry], maybe: list[_Entry], model: Model, budget_steps: int) -> None:
        self.known, self.maybe, self.model = known, maybe, model
        self.called_ns = [entry.operation.called_ns for entry in known]
        self.returned_ns = [entry.operation.returned_ns or 0 for entry in known]
        self.maybe_called_ns = [entry.operation.called_ns for entry in maybe]
        #: For each known, then each unknown operation: own earlier operations that must precede it.
        self.before = _find_own_predecessors(known, maybe)
        self.same = _find_equal_predecessors(maybe, self.before[len(known) :])
        #: By the ordered known operations and the state: the sets of unknown operations with which it was reached.
        self.seen: dict[tuple[int, int, State], list[int]] = {}
        self.steps, self.budget_steps = 0, budget_steps

    def run(self) -> Verdict:
        """Search until all known operations are ordered, no choice is left, or the step budget runs out."""
        # A heap of the successors that are still to try: the lowest cost first, and among equals the latest.
        pending: list[tuple[int, int, Iterator[_Node]]] = [
            (0, 0, iter([_Node(0, 0, 0, self.model.create_initial_state(), None)]))
        ]
        serial = count(-1, -1)
        # The furthest point reached: the time and index of the first return not passed, and the length of the order.
        furthest, longest = (-inf, 0, 0), None
        while pending:
            if (node := next(pending[0][2], None)) is None:
                heappop(pending)
                continue
            node, writes, due = self._observe(node)
            if due is None:
                return Verdict("legal", _list_operations(node.order), None, self.steps)
            ordered, assumed = node.first + node.mask.bit_count(), node.happened.bit_count()
            if (reached := (self.returned_ns[due], due, ordered + assumed)) > furthest:
                furthest, longest = reached, node.order
            if self.steps >= self.budget_steps:
                break
            if self._is_fresh(node):
                cost = _PENALTY * assumed - ordered
                heappush(pending, (cost, next(serial), self._expand_known(node, writes)))
                if self.maybe:
                    heappush(pending, (cost + _PENALTY, next(serial), self._expand_unknown(node, self.returned_ns[due])))
        failed = self.known[furthest[1]].operation
        return Verdict("unknown" if pending else "illegal", _list_operations(longest), failed, self.steps)

    def _is_fresh(self, node: _Node) -> bool:
        """Whether this search state is new: not yet reached with these unknown-outcome operations or a subset."""
        happened = node.happened
        tried = self.seen.setdefault((node.first, node.mask, node.state), [])
        for fewer in tried:
            if fewer & happened == fewer:
                return False
        tried.append(happened)
        return True

    def _observe(self, node: _Node) -> tuple[_Node, list[int], int | None]:
        """Order all read-only operations that are legal after ``node``.

        Returns the new node, the known writes that may come next, and the unordered operation that returns first (None
        if all are ordered).
        """
        first, mask, happened, state, order = node
        known, called_ns, returned_ns, before = self.known, self.called_ns, self.returned_ns, self.before
        writes: list[int] = []
        due, until_ns, unordered = None, inf, ~mask
        while True:
            bit = unordered & -unordered
            place = first + bit.bit_length() - 1
            if place >= len(known) or called_ns[place] > until_ns:
                break
            unordered ^= bit
            entry = known[place]
            if not before[place] or _all_ordered(before[place], first, mask):
                if not entry.observes:
                    writes.append(place)
                else:
                    self.steps += 1
                    if self.model.step(state, entry.op, entry.argument, entry.result)[0]:
                        mask, order = mask | bit, _Order(entry.operation, order)
                        continue
            if returned_ns[place] < until_ns:
                due, until_ns = place, returned_ns[place]
        # Shift the trailing ones out of the mask.
        ones = (~mask & mask + 1).bit_length() - 1
        return _Node(first + ones, mask >> ones, happened, state, order), writes, due

    def _expand_known(self, node: _Node, writes: list[int]) -> Iterator[_Node]:
        """The successors of ``node`` by each legal one of the known operations ``writes``."""
        first, mask, happened, state, order = node
        for place in writes:
            entry = self.known[place]
            self.steps += 1
            legal, after = self.model.step(state, entry.op, entry.argument, entry.result)
            if legal:
                yield _Node(first, mask | 1 << place - first, happened, after, _Order(entry.operation, order))

    def _expand_unknown(self, node: _Node, until_ns: int) -> Iterator[_Node]:
        """The successors of ``node`` by each unknown operation that was called by ``until_ns`` and changes the state."""
        first, mask, happened, state, order = node
        for number in range(bisect_right(self.maybe_called_ns, until_ns)):
            entry, same = self.maybe[number], self.same[number]
            if happened >> number & 1 or not (same < 0 or happened >> same & 1):
                continue
            if not _all_ordered(self.before[len(self.known) + number], first, mask):
                continue
            self.steps += 1
            legal, after = self.model.step(state, entry.op, entry.argument, entry.result)
            if legal and after != state:
                yield _Node(first, mask, happened | 1 << number, after, _Order(entry.operation, order))


def _all_ordered(places: tuple[int, ...], first: int, mask: int) -> bool:
    """Whether the known operations ``places`` are all ordered at a node with ``first`` and ``mask``."""
    return not places or all(place < first or mask >> place - first & 1 for place in places)


def _list_operations(order: _Order | None) -> tuple[Operation, ...]:
    operations = []
    while order is not None:
        operations.append(order.last)
        order = order.rest
    return tuple(reversed(operations))


def _find_own_predecessors(known: list[_Entry], maybe: list[_Entry]) -> list[tuple[int, ...]]:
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


def _find_equal_predecessors(maybe: list[_Entry], before: list[tuple[int, ...]]) -> list[int]:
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
