"""A fault that has finished has an end, and only a fault that says so lasts for ever."""

import re
from annotationlib import Format, get_annotations
from typing import Any, get_args

import pytest

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.fault import Fault
from tests.faults.kinds.test_process_faults import Writing, crash_at
from tests.support.faults.process_harness import ROLE, Harness

KINDS = get_args(get_args(FaultConfig)[0])
ROLLING = {"kind": "operator-rolling-restart", "target": {"role": ROLE, "machine": "r0/*", "mode": "all"}}
#: Faults that finish by themselves, each with its end in seconds. The writer syncs once a second.
FINISHING = [
    # Three processes are down for 200 ms each, with two pauses of 1 s.
    ({**ROLLING, "at": "10s"}, 12.6),
    ({**ROLLING, "at": "10s", "duration": "20s"}, 12.6),
    ({**ROLLING, "at": "10s", "duration": "2s"}, 12),
    ({**ROLLING, "at": "10s", "pause_after": 1, "pause_for": "5s", "rollback": True}, 16.4),
    ({**crash_at("after-sync", machine=False), "restart_after": "3s"}, 4),
    ({**crash_at("before-sync", machine=True, count=2), "restart_after": "3s", "duration": "20s"}, 5),
]


@pytest.mark.parametrize(("line", "end_s"), FINISHING)
def test_a_fault_ends_once_when_it_has_finished(line: dict[str, Any], end_s: float) -> None:
    harness = Harness(line, boot=Writing()).until(40)
    assert harness.column("faults.ended", "time_s") == [pytest.approx(end_s, abs=0.05)]
    assert all(daemon.alive for daemon in harness.daemons)


def test_a_rolling_restart_at_a_rate_recurs() -> None:
    harness = Harness({**ROLLING, "rate": "1/s"}).until(40)
    assert len(harness.column("faults.ended", "time_s")) > 5


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.__name__)
def test_a_fault_without_a_duration_is_instantaneous_finishes_or_says_that_it_never_ends(kind: type[Fault]) -> None:
    keys = [
        kind.model_fields[name] for name in ("duration", "replace_after", "restart_after") if name in kind.model_fields
    ]
    if kind.finishes:
        (name,) = get_args(kind.model_fields["kind"].annotation)
        assert any(line["kind"] == name for line, _ in FINISHING), "add a case to FINISHING"
    elif not keys:
        assert get_annotations(kind.inject, format=Format.STRING)["return"] == "None", (
            "it has no duration, so it must end at once"
        )
    elif keys[0].default is None:
        is_permanent = re.search("never|not before its machine restarts", keys[0].description or "")
        assert is_permanent, "say that it never ends by default, or set `finishes`"
