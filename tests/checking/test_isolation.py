"""The dependency graph against the histories of Adya's thesis (MIT, 1999, chapter 3), and against brute force."""

import random
from itertools import permutations

import pytest

from feitian_sim.checking.isolation import Step, Transaction, find_anomaly


def transaction(name: str, text: str, outcome="ok", start_ns=0, end_ns=9) -> Transaction:
    """``x+1`` appends 1 to x; ``x=12`` reads [1, 2]. Adya's version x_i is the list that ends with i."""
    steps = [Step(word[0], word[2:] if word[1] == "+" else tuple(word[2:])) for word in text.split()]
    return Transaction(name, outcome, tuple(steps), start_ns, end_ns)


def name_of(*history: Transaction | str) -> str | None:
    found = find_anomaly(
        [transaction(f"T{n}", item) if isinstance(item, str) else item for n, item in enumerate(history, 1)]
    )
    return found and found.name


@pytest.mark.parametrize(
    ("history", "expected"),
    [
        pytest.param(("z+1 x+1 y+1", "x=1 y+2", "y=12 x+3 z+3", "x=13 y=12 z=13"), None, id="H_serial"),
        pytest.param(("x+1 y+1", "x+2 y+2", "x=12 y=21"), "G0", id="H_wcycle"),
        pytest.param((transaction("T1", "x+1", "fail"), "x=1"), "G1a", id="aborted read"),
        pytest.param(("x+1 x+2", "x=1"), "G1b", id="intermediate read"),
        pytest.param(("x+1 y=2", "y+2 x=1"), "G1c", id="circular information flow"),
        pytest.param(("x= x+1", "x= x+2", "x=21"), "G-single", id="H_lost"),
        pytest.param(("x= y=2", "x= y= x+2 y+2"), "G-single", id="H_broken"),
        pytest.param(("x= x=2", "x+2"), "G-single", id="non-repeatable read"),
        pytest.param(("x= y= x+1", "x= y= y+2"), "G2-item", id="H_skew"),
        pytest.param(("x+1", "y+2", "x=1 y=", "x= y=2"), "G2-item", id="long fork"),
        pytest.param(("x=7",), "garbage", id="garbage"),
        pytest.param(("x+1", "x=11"), "duplicate", id="duplicate"),
        pytest.param(("x+1 x=",), "internal", id="own write is missing"),
        pytest.param(("x+1", "x+2", "x=1", "x=2"), "incompatible-order", id="two orders"),
    ],
)
def test_the_anomaly_is_named(history, expected):
    assert name_of(*history) == expected


def test_the_cycle_is_shown():
    found = find_anomaly([transaction("T1", "y= x+1"), transaction("T2", "x= y+2")])
    assert found == ("G2-item", "T1 -rw y-> T2 -rw x-> T1")


@pytest.mark.parametrize(
    ("outcome", "start_ns", "expected"), [("ok", 9, None), ("ok", 10, "G-single-realtime"), ("unknown", 10, None)]
)
def test_an_acknowledged_append_is_read_by_whoever_starts_later(outcome, start_ns, expected):
    assert name_of(transaction("T1", "x+1", outcome), transaction("T2", "x=", "ok", start_ns, 20)) == expected


def test_a_transaction_of_unknown_outcome_is_atomic():
    assert name_of(transaction("T1", "x+1 y+1", "unknown"), "x=1 y=1") is None
    assert name_of(transaction("T1", "x+1 y+1", "unknown"), "x=1 y=") == "G-single"


def _is_serial(order: tuple[Transaction, ...]) -> bool:
    lists: dict[str, tuple[str, ...]] = {"x": (), "y": ()}
    for place, transaction in enumerate(order):
        if any(later.end_ns < transaction.start_ns for later in order[place:]):
            return False
        for key, value in transaction.steps:
            if isinstance(value, str):
                lists[key] += (value,)
            elif value != lists[key]:
                return False
    return True


def test_the_verdict_is_that_of_trying_every_order():
    draw, verdicts = random.Random(1), []
    for _ in range(400):
        lists: dict[str, tuple[str, ...]] = {"x": (), "y": ()}
        history = []
        for number in range(4):
            steps = []
            for place in range(2):
                key = draw.choice("xy")
                if draw.random() < 0.5:
                    lists[key] += (f"{number}.{place}",)
                    steps.append(Step(key, lists[key][-1]))
                else:
                    steps.append(Step(key, lists[key][: -1 if draw.random() < 0.3 else None]))
            history.append(Transaction(f"T{number}", "ok", tuple(steps), number - draw.randrange(4), number))
        verdicts.append(any(map(_is_serial, permutations(history))))
        assert (find_anomaly(history) is None) == verdicts[-1], history
    assert 100 < sum(verdicts) < 300
