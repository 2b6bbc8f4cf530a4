"""PG8L: no file operation stalls in a healthy cell, even if it started earlier or never ends."""

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.unfinished import Unfinished
from feitian_sim.pangu.facts.core import ClientPaused, Operation
from feitian_sim.pangu.invariants.files import FilesAreServedAgain


@pytest.fixture
def handlers():
    """Recovery is due at 6 s, and a stall counts from 9 s on."""
    config = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": ["r0/m0"]}})
    return FilesAreServedAgain(config).build_subscriptions()


def test_an_operation_that_started_during_the_faults_must_not_fail_long_after_them(handlers):
    failed = Operation("client", "load", "open", "/log", 0, SECOND, False, "no answer", 9)
    handlers["pangu.operation"](8 * SECOND, failed)
    with pytest.raises(InvariantViolated, match="open /log of client"):
        handlers["pangu.operation"](9 * SECOND, failed)


def test_an_unfinished_operation_counts_only_with_a_long_stall_of_its_load(handlers):
    def left(kind, load, start_s):
        handlers["run.unfinished"](11 * SECOND, Unfinished(kind, "append", load, start_s * SECOND, 1))

    left(Operation.kind, "load", 1)
    left(ClientPaused.kind, "other", 1)
    left(ClientPaused.kind, "load", 9)
    with pytest.raises(InvariantViolated, match="append of load load has stalled for 3 s"):
        left(ClientPaused.kind, "load", 7)
