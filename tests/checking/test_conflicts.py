"""Users' models: the verdict on the history of a key, and the operations that show a violation."""

from dataclasses import dataclass
from random import Random

import numpy as np
import pytest

from feitian_sim import Register
from feitian_sim.checking.conflicts import find_conflict
from feitian_sim.checking.history import UNKNOWN, Operation
from feitian_sim.checking.plain_values import format_value, freeze
from feitian_sim.checking.user_models import Held, UserModel
from feitian_sim.kernel.errors import PluginError


def _build_history(*rows):
    """Each row is (name, arguments, result, call, return); the return is None if the outcome is unknown."""
    return [
        Operation(str(call), call, "", name, Held.of(arguments), Held.of(result) if end else UNKNOWN, call, end,
                  "ok" if end else "unknown")
        for name, arguments, result, call, end in sorted(rows, key=lambda row: row[3])
    ]  # fmt: skip


def _find_calls(model, *rows):
    conflict = find_conflict(_build_history(*rows), UserModel(model, "Load"))
    return conflict and [operation.called_ns for operation in conflict.operations]


class SlowRegister(Register):
    """Gets neither the zone algorithm nor the merging of values."""

    def step(self, state, name, *arguments):
        return super().step(state, name, *arguments)


@pytest.mark.parametrize("model", [Register, SlowRegister])
def test_a_stale_read_among_thousands_is_shown_by_four_operations(model):
    before = [("write", (value,), None, 2 * value + 1, 2 * value + 2) for value in range(2000)]
    rows = [("write", ("new",), None, 5000, None), ("read", (), "new", 5001, 5002), ("read", (), 1999, 5003, 5004)]
    assert _find_calls(model, *before, *rows[:2]) is None
    assert _find_calls(model, *before, *rows, ("read", (), "new", 5005, 5006)) == [3999, 5000, 5001, 5003]


def test_reads_of_the_initial_value_of_no_value_and_of_a_later_value():
    class FromZero(Register):
        initial = 0

    assert _find_calls(FromZero, ("read", (), 0, 1, 2)) is None
    assert _find_calls(Register, ("read", (), 0, 1, 2)) == [1]
    assert _find_calls(Register, ("read", (), None, 1, 2), ("write", (1,), None, 3, 4), ("read", (), None, 5, 6)) == [
        3,
        5,
    ]
    assert _find_calls(Register, ("read", (), 1, 1, 2), ("write", (1,), None, 3, 4)) == [1, 3]


def test_only_one_of_two_swaps_of_a_value_succeeds():
    first = ("cas", (None, [1]), True, 1, 3)
    assert _find_calls(Register, first, ("cas", (None, [2]), False, 2, 4), ("read", (), [1], 5, 6)) is None
    assert _find_calls(Register, first, ("cas", (None, [2]), True, 2, 4)) == [1, 2]
    assert _find_calls(Register, ("cas", (None, 1), False, 1, 2)) == [1]


def test_many_unknown_writes_leave_a_register_with_swaps_decidable():
    lost = [("write", (value,), None, value, None) for value in range(1, 200)]
    rows = [("cas", (None, "a"), True, 300, 301), ("read", (), None, 302, 303)]
    conflict = find_conflict(_build_history(*lost, *rows), UserModel(Register, "Load"))
    assert (conflict.is_decided, conflict.failed.called_ns) == (True, 302)


@pytest.mark.parametrize("names", [("read", "write"), ("read", "write", "cas")])
def test_the_shortcuts_for_registers_change_no_verdict_and_a_shown_core_is_a_violation(names):
    verdicts = set()
    for seed in range(400):
        random = Random(seed)
        times = random.sample(range(1, 13), 12)
        rows = []
        for number in range(6):
            call, end = sorted(times[2 * number : 2 * number + 2])
            old = random.choice([None, *range(4)])
            arguments, result = {"read": ((), old), "write": ((number,), None), "cas": ((old, number), seed % 2 == 0)}[
                name := random.choice(names)
            ]
            rows.append((name, arguments, result, call, end if random.random() < 0.7 else None))
        calls = _find_calls(Register, *rows)
        assert (calls is None) == (_find_calls(SlowRegister, *rows) is None), seed
        if calls and "cas" not in names:
            assert _find_calls(SlowRegister, *(row for row in rows if row[3] in calls)), seed
        verdicts.add(calls is None)
    assert verdicts == {True, False}


class Queue:
    initial = []  # noqa: RUF012

    def step(self, items, name, item=None):
        if name == "put":
            items.append(item)
            return items, None
        return items, items.pop(0) if items else None


def test_a_model_may_change_an_unhashable_state_in_place():
    puts = [("put", ({"id": 1},), None, 1, 3), ("put", ({"id": 2},), None, 2, 4), ("take", (), {"id": 2}, 5, 6)]
    assert _find_calls(Queue, *puts, ("take", (), {"id": 1}, 7, 8)) is None
    conflict = find_conflict(_build_history(*puts, ("take", (), {"id": 2}, 7, 8)), UserModel(Queue, "Load"))
    assert [held.value for held in conflict.expected] == [[{"id": 1}], {"id": 1}]


def _keep_in_self(self, state, name):
    self.count = getattr(self, "count", 0) + 1
    return state, None


@pytest.mark.parametrize(
    ("members", "message"),
    [
        ({"initial": 0}, "has no method step"),
        ({"step": _keep_in_self}, "has no initial state"),
        ({"__init__": lambda self, size: None}, "cannot be created without arguments"),
        ({"initial": 0, "step": lambda self, state, name: None}, r"step\(0, 'pop'\) returned None; expected \(next"),
        (
            {"initial": (), "step": lambda self, state, name: state[0]},
            r"py:\d+: Own.step\(\(\), 'pop'\) raised IndexError",
        ),
        ({"initial": 0, "step": _keep_in_self}, "changes an attribute of self"),
    ],
)
def test_a_mistake_in_a_model_is_named(members, message):
    with pytest.raises(PluginError, match=message):
        _find_calls(type("Own", (), members), ("pop", (), None, 1, 2))


def test_values_are_compared_by_content_and_formatted_repeatably():
    @dataclass
    class Box:
        items: object

    class Plain:
        def __init__(self, item):
            self.item = item

    assert freeze([Box({"a": {1}}), Plain(1), np.arange(2)]) == freeze((Box({"a": {1}}), Plain(1), [0, 1]))
    assert len({freeze(value) for value in (Plain(1), Plain(2), Box(1), {}, set(), [], None)}) == 7
    assert format_value(Box([set("cab"), Plain(np.int64(1))])) == "Box(items=[{'a', 'b', 'c'}, Plain(item=1)])"
    with pytest.raises(PluginError, match="cannot be compared by its content"):
        freeze(object())
