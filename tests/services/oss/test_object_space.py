"""OS3: files of OSS that are left when all buckets are deleted."""

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.facts.trace import RecordChosen
from feitian_sim.services.oss.facts import Operation
from feitian_sim.services.oss.invariants import DeletedSpaceComesBack


class _Oracle:
    """OS3 in a run that was healed after 2 s, with a bound of 4 s. Facts come a second apart."""

    def __init__(self) -> None:
        config = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": ["r0/m0"]}})
        self.invariant = DeletedSpaceComesBack(config)
        self.records = 0
        self.now_s = 0

    def bucket(self, op: str, error: str = "") -> None:
        self.now_s += 1
        fact = Operation("client", "", f"{op}-bucket", "photos", 0, 0, error)
        self.invariant.build_subscriptions()["oss.operation"](self.now_s * SECOND, fact)

    def file(self, op: str, path: str, other: str = "") -> None:
        self.records += 1
        for master in ("r0/m0", "r1/m0"):
            fact = RecordChosen(master, self.records, op, path, other, -1, -1)
            self.invariant.build_subscriptions()["pangu.record_chosen"](self.now_s * SECOND, fact)

    def end(self, at_s: int) -> int:
        self.invariant.at_end(at_s * SECOND)
        return self.invariant.evaluated


@pytest.fixture
def oracle() -> _Oracle:
    evaluate = _Oracle()
    evaluate.bucket("create")
    evaluate.file("create", "/elsewhere")
    evaluate.file("create", "/oss/objects/1")
    evaluate.file("snapshot", "/oss/objects/1", "/oss/objects/2")
    evaluate.file("delete", "/oss/objects/1")
    return evaluate


def test_all_is_gone(oracle: _Oracle):
    oracle.file("delete", "/oss/objects/2")
    oracle.bucket("delete")
    assert oracle.invariant.settled(0)
    assert oracle.end(20) == 1


def test_a_copy_is_left(oracle: _Oracle):
    oracle.bucket("delete")
    assert not oracle.invariant.settled(0)
    assert oracle.end(5) == 0, "the bound is not over"
    with pytest.raises(InvariantViolated, match="/oss/objects/2 is still there"):
        oracle.end(20)


def test_a_bucket_that_stays_may_have_files(oracle: _Oracle):
    oracle.bucket("delete", error="BucketNotEmpty")
    assert oracle.invariant.settled(0)
    assert oracle.end(20) == 0


def test_a_bucket_is_deleted_though_the_answer_was_lost(oracle: _Oracle):
    oracle.bucket("delete", error="RequestTimeout")
    oracle.bucket("delete", error="NoSuchBucket")
    with pytest.raises(InvariantViolated, match="/oss/objects/2 is still there"):
        oracle.end(20)
