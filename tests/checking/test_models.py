"""The reference models, one claim at a time; and over random runs against the second writing of the same rules."""

import random
from typing import Any

import pytest

from feitian_sim.checking.history import UNKNOWN, Part
from feitian_sim.checking.models import Deterministic, Rejection, Together, VersionedRegister
from feitian_sim.nuwa.invariants.histories import TreeNode
from feitian_sim.services.ots.invariants import RowGroup
from tests.support.checking.brute import EFFECTS, OPS
from tests.support.checking.sample_models import Directory, TokenFile

NO_NODE, EXISTS, BAD_VERSION = Rejection.NO_NODE, Rejection.EXISTS, Rejection.BAD_VERSION


def reported(model: Deterministic, *calls: tuple[Any, ...]) -> list[object]:
    """The results of operations one after the other."""
    state, results = model.create_initial_state(), []
    for op, *argument in calls:
        result, state = model.apply(state, op, argument[0] if argument else None)
        results.append(result)
    return results


def test_a_register_counts_its_writes() -> None:
    calls = (("get",), ("put", "a"), ("stat",), ("cas", ("b", 0)), ("cas", ("b", 1)), ("get",), ("write", "c"), ("get",))
    assert reported(VersionedRegister(), *calls) == [None, 1, 1, BAD_VERSION, 2, "b", None, "c"]


def test_a_register_may_start_with_a_value() -> None:
    assert reported(VersionedRegister("first"), ("get",), ("stat",)) == ["first", 0]


def test_a_path_without_a_node_rejects_all_but_create_and_exists() -> None:
    calls = (("get",), ("stat",), ("put", "v"), ("cas", ("v", 0)), ("delete",), ("exists",))
    assert reported(TreeNode(), *calls) == [NO_NODE, NO_NODE, NO_NODE, NO_NODE, NO_NODE, False]


def test_a_nodes_version_counts_each_write_once_and_restarts() -> None:
    calls = (("create", "a"), ("create", "b"), ("put", "c"), ("cas", ("d", 1)), ("cas", ("e", 1)), ("stat",), ("get",))
    assert reported(TreeNode(), *calls) == [None, EXISTS, 1, 2, BAD_VERSION, 2, "d"]
    calls = (("create", "a"), ("put", "b"), ("delete", 0), ("delete", 1), ("exists",), ("create", "c"), ("stat",))
    assert reported(TreeNode(), *calls) == [None, 1, BAD_VERSION, None, False, None, 0]


def test_a_directory_lists_its_names_sorted() -> None:
    calls = (("create", "b"), ("create", "a"), ("create", "b"), ("names",), ("delete", "c"), ("delete", "b"), ("names",))
    assert reported(Directory(), *calls) == [None, None, EXISTS, ("a", "b"), NO_NODE, None, ("a",)]


def test_a_directory_believes_not_empty_of_what_is_there() -> None:
    assert Directory().step(("a/",), "delete", "a/", Rejection.NOT_EMPTY) == (True, ("a/",))
    assert not Directory().step((), "delete", "a/", Rejection.NOT_EMPTY)[0]


def test_a_file_reports_positions() -> None:
    calls = (("append", 1), ("create",), ("create",), ("append", 1), ("append", 2), ("read",), ("delete",), ("read",))
    assert reported(TokenFile(), *calls) == [NO_NODE, None, EXISTS, 0, 1, (1, 2), None, NO_NODE]


def test_a_group_of_rows_is_scanned_as_it_is() -> None:
    calls = (
        ("get", "a"),
        ("insert", ("a", 1)),
        ("insert", ("a", 2)),
        ("swap", ("a", 2, 3)),
        ("swap", ("a", 1, 3)),
        ("pair", ("b", "c", 4)),
        ("delete", "c"),
        ("delete", "c"),
        ("scan",),
    )
    rows = (("a", 3), ("b", 4))
    assert reported(RowGroup(), *calls) == [None, None, EXISTS, BAD_VERSION, None, None, None, None, rows]


def test_several_keys_change_together_or_not_at_all() -> None:
    model = Together(("x", "y"), lambda key: TreeNode())
    create = (Part("x", "create", 1), Part("y", "create", 2))
    clash = (Part("x", "put", 9), Part("y", "create", 3))
    both = (Part("x", "get", None), Part("y", "get", None))
    assert reported(model, ("multi", create), ("multi", clash), ("multi", both)) == [(None, None), EXISTS, (1, 2)]


def test_a_part_sees_what_the_parts_before_it_did() -> None:
    model = Together(("x",), lambda key: TreeNode())
    parts = (Part("x", "create", 1), Part("x", "put", 2), Part("x", "get", None))
    assert reported(model, ("multi", parts)) == [(None, 1, 2)]


@pytest.mark.parametrize("model", [VersionedRegister(), TreeNode(), TokenFile()])
def test_an_operation_that_there_is_not_is_a_mistake(model: Deterministic) -> None:
    with pytest.raises(ValueError, match="has no operation fly"):
        model.apply(model.create_initial_state(), "fly", None)


@pytest.mark.parametrize(
    ("kind", "model"), [("register", VersionedRegister()), ("tree", TreeNode()), ("file", TokenFile())]
)
def test_results_are_those_of_the_rules_written_a_second_time(kind: str, model: Deterministic) -> None:
    for seed in range(300):
        chance, world, state = random.Random(seed), {}, model.create_initial_state()
        for number in range(20):
            op = chance.choice(OPS[kind])
            argument: Any = (number, chance.randrange(4)) if op == "cas" else None if op == "delete" else number
            before = state
            right, state = model.apply(before, op, argument)
            assert right == EFFECTS[kind](world, op, argument), (seed, number, op)
            assert model.step(before, op, argument, right) == (True, state)
            assert model.step(before, op, argument, UNKNOWN) == (True, state)
            assert not model.step(before, op, argument, "wrong")[0]
            assert not model.observes(op, right) or state == before
            assert hash(state) == hash(state)
