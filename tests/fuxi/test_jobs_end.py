"""FX11 bounds the recovery of each job, and not the time that a queue of jobs takes."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.fuxi.invariants.jobs import JobsEnd
from feitian_sim.fuxi.loads.facts import LoadAccount
from feitian_sim.kernel import SECOND

#: Recovery is due at 6 s.
_CONFIG = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": ["r0/m0"]}})


@pytest.mark.parametrize(
    ("admitted_s", "end_s", "holds"),
    [
        pytest.param({"b": 5}, 8, True, id="b has taken the place of a, and c waits behind it"),
        pytest.param({"b": 5}, 10, False, id="b has had its own bound"),
        pytest.param({"b": 5.5}, 8, False, id="b was admitted late for another reason"),
        pytest.param({"c": 1, "b": 5}, 8, False, id="c is stuck while the queue moves"),
        pytest.param({}, 8, False, id="no job follows a"),
    ],
)
def test_only_a_job_that_takes_the_place_of_another_gets_a_later_bound(admitted_s, end_s, holds):
    invariant = JobsEnd(_CONFIG, Recoverable())
    invariant.is_evaluating = True
    jobs = {name: SimpleNamespace(app=name, app_kind="job") for name in "abc"}
    events = [(0, invariant._on_app_submitted, name) for name in jobs]
    events += [(0, invariant._on_master_requested, "a"), (5, invariant._on_app_ended, "a")]
    events += [(time_s, invariant._on_master_requested, name) for name, time_s in admitted_s.items()]
    for time_s, handle, name in sorted(events, key=lambda event: event[0]):
        handle(round(time_s * SECOND), jobs[name])
    account = LoadAccount(load="jobs", started=3, submitting=0, rejected=0, finished=1, failed=0, running=2, lost=0)
    with nullcontext() if holds else pytest.raises(InvariantViolated, match="2 are still running"):
        invariant._on_load_account(end_s * SECOND, account)
