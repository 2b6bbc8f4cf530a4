"""PG3: a chunk short of replicas is a violation, unless nobody within reach has any of it and nobody was promised any."""

from types import SimpleNamespace

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.pangu.facts.core import ChunkStatus
from feitian_sim.pangu.invariants.files import ReplicasComeBack

_CORE = ["r0/m0", "r1/m0", "r2/m0"]


class _Oracle:
    """PG3 at the end of a run whose core was healed, given the facts of one chunk."""

    def __init__(self) -> None:
        config = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": _CORE}})
        self.invariant = ReplicasComeBack(config)

    def notify(self, holders: str, *, promised: bool = True) -> None:
        fact = ChunkStatus(7, 1, holders, holders, 4, promised)
        self.invariant.build_subscriptions()["pangu.chunk_status"](9_000_000_000, fact)


@pytest.fixture
def oracle() -> _Oracle:
    return _Oracle()


@pytest.mark.parametrize("promised", [True, False])
def test_all_that_there_should_be(oracle: _Oracle, promised: bool):
    oracle.notify("r0/m0 r1/m0 r2/m0", promised=promised)
    oracle.notify("r0/m0 r1/m0 r3/m0", promised=promised)
    assert oracle.invariant.evaluated == 2


@pytest.mark.parametrize("promised", [True, False])
@pytest.mark.parametrize("holders", ["r0/m0 r3/m0", "r1/m0", ""])
def test_too_few_though_somebody_in_the_core_could_be_copied_or_nobody_has_it(
    oracle: _Oracle, holders: str, promised: bool
):
    with pytest.raises(InvariantViolated, match="chunk 7 is held by"):
        oracle.notify(holders, promised=promised)


def test_what_is_outside_the_core_alone_was_not_to_be_lost_if_it_was_promised(oracle: _Oracle):
    oracle.notify("r3/m0", promised=False)
    with pytest.raises(InvariantViolated, match="chunk 7 is held by r3/m0 alone"):
        oracle.notify("r3/m0")


def test_a_new_chunk_of_a_random_access_file_has_time_to_get_its_replicas(oracle: _Oracle):
    created = SimpleNamespace(op="blocks", chunk=7)
    oracle.invariant.build_subscriptions()["pangu.record_chosen"](8_900_000_000, created)
    oracle.notify("r0/m0 r1/m0")
    assert not oracle.invariant.evaluated
