"""Unknown writes that overwrite each other unseen do not multiply the search, and leaving them out changes no verdict."""

import random
from collections import Counter
from typing import Any

import pytest

from feitian_sim.checking.history import UNKNOWN
from feitian_sim.checking.linearizability import check
from feitian_sim.checking.models import Deterministic, Rejection
from feitian_sim.nuwa.invariants.histories import TreeNode
from feitian_sim.services.ots.invariants import RowGroup
from tests.support.checking.brute import explains
from tests.support.checking.rows import Row, evaluated, seen
from tests.support.checking.sample_models import TokenFile
from tests.tools.benchmarks import histories


@pytest.mark.parametrize(("last", "expected"), [("old", "legal"), ("never written", "illegal")])
def test_a_long_outage_is_decided(last: str, expected: str) -> None:
    """The shape of seed 2000056 of the check ``tables``: of all unknown writes, only one delete took effect."""
    writes: list[tuple[str, object]] = [("put", (f"r{number % 2}", f"v{number}")) for number in range(20)]
    writes += [("delete", "r1"), ("delete", "r0")]
    history = seen(
        ("a", "pair", ("r0", "r1", "old"), None, 0, 1),
        *((f"c{number}", op, argument, UNKNOWN, 2 + number, None) for number, (op, argument) in enumerate(writes)),
        ("a", "insert", ("r0", "new"), None, 50, 51),
        ("a", "get", "r0", "new", 60, 61),
        ("a", "get", "r1", last, 70, 71),
    )
    # At most 12 values of r1 at the insert, 12 * 12 states after each, 22 candidates in each, 3 steps for a candidate.
    assert check(history.operations, RowGroup(), budget_steps=150_000).verdict == expected


@pytest.mark.slow
@pytest.mark.parametrize(("model", "choice"), [(TreeNode(), histories.tree_node), (TokenFile(), histories.token_file)])
def test_a_wrong_choice_is_undone_before_unknown_writes_are_combined(model: Deterministic, choice: histories.Choice):
    """About 100 of 10,000 operations are unknown writes. A depth-first search needs millions of steps."""
    history = histories.legal(model, choice, unknown=0.02)
    assert check(history.operations, model, budget_steps=200_000).verdict == "legal"


def _on_rows(world: dict[str, Any], op: str, argument: Any) -> object:
    """The rules of a group of rows, written apart from the model."""
    if op == "get":
        return world.get(argument)
    if op == "delete":
        world.pop(argument, None)
        return None
    if op == "insert" and argument[0] in world:
        return Rejection.EXISTS
    if op == "swap" and world.get(argument[0]) != argument[1]:
        return Rejection.BAD_VERSION
    world.update(dict.fromkeys(argument[:2] if op == "pair" else argument[:1], argument[-1]))
    return None


def _mostly_unknown(chance: random.Random) -> list[Row]:
    """Five unknown writes and three overlapping reads, on two rows with three values."""
    rows: list[Row] = []
    for number in range(5):
        row, old, new = chance.choice(("r0", "r1")), chance.choice("xyz"), chance.choice("xyz")
        arguments: dict[str, object] = {
            "put": (row, new),
            "insert": (row, new),
            "swap": (row, old, new),
            "delete": row,
            "pair": ("r0", "r1", new),
        }
        op = chance.choice(list(arguments))
        rows.append((f"w{number}", op, arguments[op], UNKNOWN, chance.randrange(5), None))
    for number in range(3):
        row, value, called = chance.choice(("r0", "r1")), chance.choice(("x", "y", "z", None)), chance.randrange(2, 9)
        rows.append((f"g{number}", "get", row, value, called, called + 1))
    return rows


@pytest.mark.slow
def test_agrees_with_all_orders_where_most_outcomes_are_unknown() -> None:
    found: Counter[str] = Counter()
    for seed in range(500):
        rows = _mostly_unknown(random.Random(seed))
        expected = "legal" if explains(seen(*rows).operations, _on_rows) else "illegal"
        assert evaluated(RowGroup(), *rows).verdict == expected, seed
        found[expected] += 1
    assert min(found["legal"], found["illegal"]) >= 50, found
