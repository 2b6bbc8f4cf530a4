"""Ten thousand operations of ten clients on one key, checked for linearizability."""

import random
from collections.abc import Callable, Iterator
from heapq import heappop, heappush
from time import process_time
from typing import Any

from feitian_sim.checking.history import History
from feitian_sim.checking.linearizability import check, check_all
from feitian_sim.checking.models import Deterministic, VersionedRegister
from feitian_sim.nuwa.invariants.histories import TreeNode
from tests.support.checking.sample_models import TokenFile
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

OPERATIONS = 10_000
CLIENTS = 10
#: Stock SimPy timeouts for each operation; and where no version reveals the order of writes, so that it is searched for.
AIM, _SEARCH_AIM, _ILLEGAL_AIM = 62, 1900, 400

Choice = Callable[[random.Random, int], tuple[str, object]]


def lines() -> Iterator[Line]:
    """Processor time for each model; then with unknown outcomes, with many keys, and with a stale read near the end."""
    yard = "10,000 operations, 10 clients on a key"
    for what, model, choice in (
        ("register", VersionedRegister(), register),
        ("register, versions known", VersionedRegister(), conditional),
        ("tree node", TreeNode(), tree_node),
        ("file", TokenFile(), token_file),
    ):
        aim = _SEARCH_AIM if choice is register else AIM
        yield checking_line(f"check a {what}", yard, legal(model, choice), model, "legal", aim)
    history = legal(TreeNode(), tree_node, unknown=0.02)
    yield checking_line("the same with unknowns", "a node, 2 % unknown", history, TreeNode(), "legal")
    yield checking_line(
        "the same, illegal",
        "register, a stale read",
        stale(legal(VersionedRegister(), register)),
        VersionedRegister(),
        "illegal",
        _ILLEGAL_AIM,
    )
    history = legal(VersionedRegister(), register, keys=100)

    def all_keys_s() -> float:
        started = process_time()
        assert all(verdict.legal for verdict in check_all(history, lambda key: VersionedRegister()))
        return process_time() - started

    yield _line("check 100 registers", "10,000 operations, 10 clients in all", all_keys_s)


def checking_line(what: str, note: str, history: History, model: Deterministic, expected: str, aim: int = AIM) -> Line:
    """The line for checking one key."""

    def spent_s() -> float:
        started = process_time()
        verdict = check(history.operations, model)
        assert verdict.verdict == expected, verdict.verdict
        return process_time() - started

    return _line(what, note, spent_s, aim)


def _line(what: str, note: str, spent_s: Callable[[], float], aim: int = AIM) -> Line:
    return Line(f"{what}, each operation", in_timeouts(spent_s) / OPERATIONS, "x", f"{TIMEOUT}; {note}", at_most=aim)


def legal(model: Deterministic, choice: Choice, unknown: float = 0.0, keys: int = 1) -> History:
    """Clients that call again at once; each operation takes effect at a random instant between call and return."""
    chance, history = random.Random(7), History()
    states = {f"k{number}": model.create_initial_state() for number in range(keys)}
    events: list[tuple[int, int, str, str, Any]] = []
    serial = 0

    def later(now: int, what: str, client: str, operation: object) -> None:
        nonlocal serial
        serial += 1
        heappush(events, (now + chance.randrange(1, 10_000_000), serial, what, client, operation))

    for number in range(CLIENTS):
        later(0, "call", f"c{number}", None)
    results: dict[int, object] = {}
    while events:
        now, _, what, client, operation = heappop(events)
        if what == "call" and len(history.operations) < OPERATIONS:
            op, argument = choice(chance, len(history.operations))
            later(now, "act", client, history.invoke(client, f"k{chance.randrange(keys)}", op, argument, now))
        elif what == "act":
            result, states[operation.key] = model.apply(states[operation.key], operation.op, operation.argument)
            results[id(operation)] = result
            later(now, "return", client, operation)
        elif what == "return":
            if chance.random() >= unknown:
                history.record_ok(operation, results[id(operation)], now)
            heappush(events, (now, 0, "call", client, None))
    return history


def stale(history: History) -> History:
    """One of the last reads gives what the first read gave."""
    reads = [operation for operation in history.operations if operation.op == "get"]
    reads[-20].result = reads[5].result
    return history


def register(chance: random.Random, number: int) -> tuple[str, object]:
    """Half reads, half writes whose versions reveal nothing."""
    return ("get", None) if chance.random() < 0.5 else ("write", number)


def conditional(chance: random.Random, number: int) -> tuple[str, object]:
    """Reads, writes and conditional writes."""
    op = chance.choice(("get", "stat", "put", "cas"))
    return op, (number, chance.randrange(number + 1)) if op == "cas" else number if op == "put" else None


def tree_node(chance: random.Random, number: int) -> tuple[str, object]:
    """All that can be done to a path, without deleting it too often."""
    op = chance.choice(("create", "get", "get", "put", "cas", "stat", "exists", "delete"))
    return op, (number, chance.randrange(5)) if op == "cas" else number if op in ("put", "create") else None


def token_file(chance: random.Random, number: int) -> tuple[str, object]:
    """A file that grows and is deleted sometimes."""
    op = "delete" if chance.random() < 0.01 else chance.choice(("create", "append", "append", "read"))
    return op, number if op == "append" else None
