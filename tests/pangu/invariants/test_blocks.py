"""What a read of a random access file may return: short histories, legal and illegal ones."""

from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.pangu.invariants.blocks import BlocksAreAsWritten

#: The events of a history happen at 10, 20, 30, ... ns.
_STEP_NS = 10


def evaluate(*events: str) -> int:
    """Judge a history of one block, each event as ``client action value``; returns the number of checked events."""
    invariant = BlocksAreAsWritten()
    handlers = invariant.build_subscriptions()
    numbers: dict[str, int] = {}
    for place, event in enumerate(events, 1):
        holder, action, value = f"{event} - -".split()[:3]
        now_ns = place * _STEP_NS
        numbers[holder] = numbers.get(holder, 0) + (action == "sends")
        fact: Any = SimpleNamespace(
            holder=holder, path="/v", number=numbers[holder], first=0, contents=value, is_new=action == "creates",
            started_ns=now_ns - 1, machine=holder, addresses="tcp://r0/m0:1",
        )  # fmt: skip
        kind = {
            "creates": "opened", "opens": "opened", "sends": "sent", "has": "written", "flushes": "flushed",
            "reads": "read",
        }.get(action)  # fmt: skip
        handlers["pangu.replicas_addressed"](now_ns, fact)
        handlers[f"pangu.blocks_{kind}" if kind else "hardware.machine_crashed"](now_ns, fact)
    return invariant.evaluated


WRITTEN = ("a creates", "a reads (zeros)", "a sends 1", "a has 1", "a sends 2", "a has 2")


@pytest.mark.parametrize(
    "events",
    [
        (*WRITTEN, "a reads 2"),
        # It may have been written before the client failed, or not.
        (*WRITTEN, "a sends 3", "b opens", "b reads 3"),
        (*WRITTEN, "a sends 3", "b opens", "b reads 2"),
        # What was not flushed may be lost in a crash.
        (*WRITTEN, "r0/m0 crashes", "b opens", "b reads 1"),
        (*WRITTEN, "a flushes", "r0/m0 crashes", "b opens", "b reads 2"),
        # It was acknowledged when the other client had it already: then all replicas had it before.
        (*WRITTEN, "a sends 3", "b opens", "a has 3", "b reads 3"),
    ],
)
def test_what_may_be_read(events: tuple[str, ...]):
    evaluated = [event for event in events if event.split()[1] in ("has", "reads")]
    assert evaluate(*events) == len(evaluated)


@pytest.mark.parametrize(
    ("events", "phrase"),
    [
        ((*WRITTEN, "a reads 1"), "read 1 in block 0 of /v, not 2"),
        # The client itself remembers what its replicas forget.
        ((*WRITTEN, "r0/m0 crashes", "a reads 1"), "read 1 in block 0 of /v, not 2"),
        ((*WRITTEN, "b opens", "b reads 1"), "read 1 in block 0 of /v, not 2"),
        ((*WRITTEN, "a flushes", "r0/m0 crashes", "b opens", "b reads 1"), "read 1 in block 0 of /v, not 2"),
        ((*WRITTEN, "a sends 3", "b opens", "b reads 2", "b reads 3"), "read 3 in block 0 of /v, not 2"),
        ((*WRITTEN, "b opens", "a reads 2"), "a read /v after b had opened it"),
        ((*WRITTEN, "b opens", "a sends 3", "a has 3"), "a wrote to /v after b had opened it"),
    ],
)
def test_what_may_not_be_read(events: tuple[str, ...], phrase: str):
    with pytest.raises(InvariantViolated, match=phrase):
        evaluate(*events)
