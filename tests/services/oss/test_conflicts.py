"""Concurrent writes of one object."""

from unittest.mock import patch

import pytest

from feitian_sim.kernel import SECOND, SimulatedError, Simulation, Steps
from feitian_sim.services.oss.conflicts import Conflict, ConflictQueues
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.oss.errors import PRECONDITION_FAILED, OssError
from feitian_sim.services.oss.index import Index
from feitian_sim.services.ots.errors import OtsError
from tests.support.services.oss_harness import OssHarness


def test_a_put_takes_one_attempt_and_at_most_one_more_for_each_server() -> None:
    harness = OssHarness()
    client = harness.objects()
    harness.do(client.create_bucket("photos"))
    with patch.object(Index, "_write", autospec=True, side_effect=Index._write) as write:
        harness.do(*[client.put("photos", "hot", create_content(str(number), 100)) for number in range(40)])
    assert 40 < write.call_count <= 40 * (1 + 2)


@pytest.mark.parametrize(
    ("error", "expected_s"),
    [(OssError(PRECONDITION_FAILED, "rejected"), [2, 3, 4]), (OtsError("Timeout", "no answer"), [2, 2, 2])],
)
def test_waiting_writes_share_a_failure_of_the_index_but_no_rejection(error: Exception, expected_s: list[int]) -> None:
    sim = Simulation(seed=1)
    queues = ConflictQueues(sim)
    ends_s = []

    def attempt() -> Steps:
        yield sim.timeout(SECOND)
        raise Conflict if sim.now == SECOND else error

    def write() -> Steps:
        with pytest.raises(SimulatedError):
            yield from queues.run((b"hot", b""), attempt)
        ends_s.append(sim.now // SECOND)

    for _ in range(3):
        sim.process(write())
    sim.run_until(10 * SECOND)
    assert ends_s == expected_s
    assert not queues._queues
