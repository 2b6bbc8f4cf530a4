"""A machine is drained while a service runs on it: every request is answered, and the pauses are short."""

import pytest

from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.kernel import MILLISECOND
from tests.support.fuxi.drains import Drainer
from tests.support.fuxi.service_harness import KEYS, ServiceHarness, described


class Requester:
    """Asks for a key of each partition every 20 ms, and notes the longest time until an answer."""

    def __init__(self, harness: ServiceHarness, seconds: float) -> None:
        self._harness = harness
        self.unanswered = 0
        self.longest_ns = 0
        for number in range(int(seconds * 50)):
            harness.sim.call_later(number * 20 * MILLISECOND, self._request)

    def _request(self) -> None:
        for key in range(0, KEYS, KEYS // 6):
            requested_ns = self._harness.sim.now
            self.unanswered += 1
            self._harness.client.query(
                encode_integer_key(key), lambda answered, _, since=requested_ns: self._ended(answered, since)
            )

    def _ended(self, answered: object, since_ns: int) -> None:
        assert answered is not None
        self.unanswered -= 1
        self.longest_ns = max(self.longest_ns, self._harness.sim.now - since_ns)


@pytest.mark.slow
@pytest.mark.parametrize("instances", [4, 1])
@pytest.mark.parametrize("of_master", [False, True])
def test_a_service_answers_while_its_machine_is_drained(instances: int, of_master: bool) -> None:
    """Also where its master runs, and where its only worker is, whose successor must come up first."""
    harness = ServiceHarness(service=described(server={"instances": instances}))
    harness.up()
    drainer = Drainer(harness)
    machine = harness.server._host.machine.name if of_master else harness.worker_of(1).machine
    requester = Requester(harness, 8)
    harness.run(2)
    drainer.drain(machine)
    harness.run(20)
    assert drainer.ended == {machine: ""}
    assert not drainer.left(machine)
    assert harness.owners.whole()
    assert not requester.unanswered
    # The first try after a partition has moved finds nobody; the second follows after 40 ms.
    assert requester.longest_ns < 60 * MILLISECOND
    (drained,) = harness.table("fuxi.machine_drained")
    assert drained["time_s"] - drained["start_s"] < 1


@pytest.mark.slow
@pytest.mark.parametrize("after_ms", [0.5, 10, 90])
def test_the_next_fuxi_master_continues_with_a_drain(after_ms: float) -> None:
    harness = ServiceHarness()
    harness.up()
    drainer = Drainer(harness)
    machine = harness.worker_of(1).machine
    requester = Requester(harness, 20)
    harness.run(2)
    drainer.drain(machine)
    harness.run(after_ms / 1000)
    serving = harness.fuxi.active_master.serving
    assert serving is not None
    serving.daemon.kill()
    harness.run(17)
    # The requests outlast both the failover and the drain.
    assert harness.fuxi.active_master.serving not in (None, serving)
    assert drainer.ended == {machine: ""}
    harness.run(3)
    assert not drainer.left(machine)
    assert not requester.unanswered
    assert requester.longest_ns < 60 * MILLISECOND
    # It was written down: the machine stays empty, and may be switched off.
    harness.run(20)
    assert not drainer.left(machine)
    harness.datacenter.machine(machine).switch_off("retired")
    harness.run(60)
    assert not harness.table("fuxi.machine_lost")
    assert harness.owners.whole()


def test_a_drain_without_another_place_says_what_it_waits_for_until_the_machine_is_returned() -> None:
    """Its only worker fits on no other machine, so it stays, and serves."""
    harness = ServiceHarness(service=described(server={"instances": 1}), fuxi={"watch": "5s"})
    harness.up()
    drainer = Drainer(harness)
    machine = harness.worker_of(1).machine
    others = [peer.name for peer in harness.datacenter.machines if peer.name != machine]
    harness.run(2)
    drainer.drain(*others)
    harness.run(10)
    assert drainer.ended == dict.fromkeys(others, "")
    drainer.drain(machine)
    harness.run(10)
    assert machine not in drainer.ended
    (waiting,) = harness.sim.unfinished.list_facts()
    assert (waiting.ends_as, waiting.what) == ("fuxi.machine_drained", "service kv")
    assert harness.owners.whole()
    # Another operator returns it.
    other = Drainer(harness)
    other.operator.return_to_service([machine, "r9/m9"], other.ended.__setitem__)
    harness.run(10)
    assert other.ended == {"r9/m9": "there is no such machine", machine: ""}
    assert drainer.ended[machine] == "the machine was returned to service"
    assert not list(harness.sim.unfinished.list_facts())
    assert harness.owners.whole()
