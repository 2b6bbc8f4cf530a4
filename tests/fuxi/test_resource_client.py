"""The application's link by hand: a FuxiMaster that is a script, over a real network."""

from typing import Any

import pytest

from feitian_sim.fuxi.appmaster.resource_client import ResourceClient
from feitian_sim.fuxi.master.outbox import GrantBox
from feitian_sim.fuxi.messages import Ack, Demand, Ended, Granted, Holding, Preference, Register, Registered
from feitian_sim.fuxi.permissions import NOTIFY_MASTER
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError, Kuafu
from tests.support.fake_guard import PlainGuard

CORE = (1000, 1 << 30, 0)


class Directory:
    """Where the master is, as the test says."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.notifications: list[Any] = []

    def follow(self, endpoint: Any, on_address: Any) -> None:
        self.notifications.append(on_address)
        on_address(self.address)

    def report_silent(self, address: str) -> None:
        pass

    def move(self, address: str) -> None:
        for reported in self.notifications:
            reported(address)


class Harness:
    """A link, what its application received, and what its FuxiMaster was sent."""

    def __init__(self, registered: Registered | None = None) -> None:
        self.sim = Simulation(seed=1)
        self.registered = registered
        machines = ClusterConfig.model_validate({"racks": 2, "machines_per_rack": 2, "machine": {"cores": 4, "disks": 1}})
        self.hardware = DataCenter(self.sim, machines)
        self.kuafu = Kuafu(self.sim, self.hardware, PlainGuard())
        self.received: list[Any] = []
        self.sent: list[Any] = []
        self.epoch = 1
        self.answers = True
        self.master = self.listen("r0/m0")
        self.directory = Directory(self.master.address)
        self.endpoint = self.kuafu.open_endpoint(
            self.sim.owner("app"), self.hardware.machine("r1/m1"), 100, self._name("app")
        )
        self.link = ResourceClient(
            self.sim, self.endpoint, self.directory, "a", 1, self, call_ns=5 * SECOND, retry_ns=SECOND
        )
        self.run()

    def _name(self, name: str) -> Any:
        return PlainGuard().issue_for_user(name)

    def listen(self, machine: str) -> Any:
        owner = self.sim.owner(f"master@{machine}")
        endpoint = self.kuafu.open_endpoint(owner, self.hardware.machine(machine), 7100, self._name("master"))
        for kind in (Register, Demand, Ended):
            endpoint.serve(kind, self._serve, NOTIFY_MASTER)
        return endpoint

    def _serve(self, call: Any) -> None:
        if not self.answers:
            return
        self.sent.append(call.message)
        if isinstance(call.message, Register):
            call.reply(self.registered or Registered(self.epoch, ()))
        else:
            call.reply(Ack(self.epoch))

    def run(self, seconds: float = 0.1) -> None:
        self.sim.run_until(self.sim.now + int(seconds * SECOND))

    def grant(self, seq: int, *grants: tuple[int, str, int], epoch: int = 1, **more: Any) -> Ack:
        return self.notify(Granted("a", epoch, seq, tuple(Holding(*grant) for grant in grants), **more))

    def notify(self, message: Granted) -> Ack:
        answers: list[Any] = []
        self.master.call(self.endpoint.address, message, SECOND, answers.append, answers.append)
        self.run()
        (answer,) = answers
        return answer

    # What the application receives

    def on_units_granted(self, *what: Any) -> None:
        self.received.append(("granted", *what))

    def on_units_revoked(self, *what: Any) -> None:
        self.received.append(("taken_back", *what))

    def on_machine_lost(self, *what: Any) -> None:
        self.received.append(("lost", *what))

    def on_machine_disabled(self, *what: Any) -> None:
        self.received.append(("disabled", *what))

    def on_machine_enabled(self, *what: Any) -> None:
        self.received.append(("enabled", *what))

    def on_holdings_restored(self, *what: Any) -> None:
        self.received.append(("restored", *what))


@pytest.fixture
def harness() -> Harness:
    return Harness()


def test_all_wishes_of_an_instant_go_in_one_message(harness: Harness):
    harness.link.want(1, 5, vector=CORE, priority=2, preferences=[Preference("machine", "r0/m1", 2)])
    harness.link.want(2, 1, vector=CORE)
    harness.link.want(1, -1)
    harness.run()
    register, demand = harness.sent
    assert register == Register("a", 1, harness.endpoint.address, (), ())
    one, two = demand.changes
    assert (one.unit, one.wanted, one.priority, one.preferences) == (1, 4, 2, (Preference("machine", "r0/m1", 2),))
    assert (two.unit, two.wanted) == (2, 1)


def test_a_demand_that_is_not_answered_is_sent_again_under_its_number(harness: Harness):
    harness.answers = False
    harness.link.want(1, 5, vector=CORE)
    harness.run(5.5)
    harness.answers = True
    harness.link.want(1, 1)
    harness.run(2)
    first, second = harness.sent[1:]
    assert (first.seq, first.changes[0].wanted) == (1, 5)
    assert (second.seq, second.changes[0].wanted) == (2, 1)


def test_grants_count_once_and_in_order(harness: Harness):
    harness.link.want(1, 5, vector=CORE)
    harness.run()
    assert harness.grant(1, (1, "r0/m1", 2)) == Ack(1)
    assert harness.grant(1, (1, "r0/m1", 2)) == Ack(1)
    assert harness.received[1:] == [("granted", 1, "r0/m1", 2)]
    assert harness.link.count_wanted(1) == 3
    # One that skips a number makes it send everything.
    assert harness.grant(3, (1, "r0/m0", 1)) == Ack(1, resync=True)
    register = harness.sent[-1]
    assert isinstance(register, Register)
    assert (register.epoch, register.received, register.seq) == (1, 1, 1)
    assert register.demands[0].wanted == 3
    assert register.holdings == (Holding(1, "r0/m1", 2),)


@pytest.mark.parametrize("late", ["before the next", "after the next"])
def test_a_grant_of_before_a_master_registered_is_void_and_does_not_swallow_the_next(late: str):
    """It was on its way to the master's former attempt, or the answer was lost that reported the same units."""
    box = GrantBox()
    box.add(1, "r0/m1", 2)
    old = box.take_next_granted("a", 1)
    box.reset()
    harness = Harness(Registered(1, (Holding(1, "r0/m1", 2),), settled=box.settled))
    box.add(1, "r0/m0", 1)
    new = box.take_next_granted("a", 1)
    assert old is not None
    assert new is not None
    for message in (old, new) if late == "before the next" else (new, old):
        assert harness.notify(message) == Ack(1)
    assert box.acknowledge(new)
    assert harness.link.holdings == {(1, "r0/m1"): 2, (1, "r0/m0"): 1}


def test_a_wish_taken_back_that_crossed_its_grant_is_levelled_at_both_ends(harness: Harness):
    harness.link.want(1, 3, vector=CORE)
    harness.run()
    harness.link.want(1, -3)
    harness.run()
    harness.grant(1, (1, "r0/m1", 3))
    assert harness.link.count_wanted(1) == 0
    # The FuxiMaster's count stood at -3: it learns of 3.
    assert [message.changes[0].wanted for message in harness.sent if isinstance(message, Demand)] == [3, -3, 3]


def test_what_is_taken_back_and_lost_is_reported(harness: Harness):
    harness.link.want(1, 4, vector=CORE)
    harness.run()
    harness.grant(1, (1, "r0/m1", 2), (1, "r0/m0", 2))
    harness.grant(2, (1, "r0/m1", -1), lost=("r0/m0",), disabled=("r1/m0",))
    assert harness.received[3:] == [("lost", "r0/m0"), ("disabled", "r1/m0"), ("taken_back", 1, "r0/m1", 1)]
    assert harness.link.holdings == {(1, "r0/m1"): 1}


def test_a_machine_that_may_be_used_again_is_reported_once(harness: Harness):
    harness.link.want(1, 4, vector=CORE)
    harness.run()
    harness.grant(1, disabled=("r1/m0",))
    harness.grant(2, (1, "r1/m0", 1), enabled=("r1/m0", "r0/m0"))
    harness.grant(3, enabled=("r1/m0",))
    reported = [entry for entry in harness.received if entry[0] in ("disabled", "enabled", "granted")]
    # Before what is granted there; and nothing of one that it was never notified of.
    assert reported == [("disabled", "r1/m0"), ("enabled", "r1/m0"), ("granted", 1, "r1/m0", 1)]


def test_a_new_fuxi_master_is_reported_everything_and_an_old_one_is_rejected(harness: Harness):
    harness.link.want(1, 4, vector=CORE)
    harness.run()
    harness.grant(1, (1, "r0/m1", 3))
    harness.epoch = 2
    old, harness.master = harness.master, harness.listen("r0/m1")
    harness.directory.move(harness.master.address)
    harness.run()
    register = harness.sent[-1]
    assert (register.epoch, register.received, register.demands[0].wanted) == (1, 1, 1)
    assert harness.link.epoch == 2
    answers: list[Any] = []
    old.call(
        harness.endpoint.address, Granted("a", 1, 2, (Holding(1, "r0/m0", 1),)), SECOND, answers.append, answers.append
    )
    harness.run()
    assert answers == [Ack(2)]
    # Numbers start again.
    assert harness.grant(1, (1, "r0/m0", 1), epoch=2) == Ack(2)
    assert harness.link.holdings == {(1, "r0/m1"): 3, (1, "r0/m0"): 1}


def test_a_new_fuxi_master_where_the_old_one_was_is_reported_everything_when_it_greets(harness: Harness):
    harness.link.want(1, 4, vector=CORE)
    harness.run()
    harness.grant(1, (1, "r0/m1", 3))
    # Nobody has moved, and the application has nothing to say.
    harness.epoch = 2
    harness.run(60)
    assert harness.link.epoch == 1
    assert harness.grant(0, epoch=2).resync
    register = harness.sent[-1]
    assert isinstance(register, Register)
    assert register.holdings == (Holding(1, "r0/m1", 3),)
    assert harness.link.epoch == 2
    reported = len(harness.sent)
    assert harness.grant(0, epoch=2) == Ack(2)
    assert len(harness.sent) == reported


def test_the_end_is_said_until_it_is_answered(harness: Harness):
    harness.answers = False
    harness.link.end(True, "")
    harness.link.end(False, "twice is once")
    harness.run(6)
    harness.answers = True
    harness.run(6)
    assert [message for message in harness.sent if isinstance(message, Ended)] == [Ended("a", 1, True, "")]
    assert not isinstance(harness.sent[-1], CallError)


def test_failovers_during_an_outage_leave_one_registration_loop() -> None:
    harness = Harness()
    attempts: list[Any] = []
    for port in range(7101, 7105):
        endpoint = harness.kuafu.open_endpoint(
            harness.master.owner, harness.master.machine, port, harness.master.credential
        )
        endpoint.serve(Register, lambda call: attempts.append(call.fail("not the leader")), NOTIFY_MASTER)
        harness.directory.move(endpoint.address)
        harness.run()
    attempts.clear()
    harness.run(10)
    assert len(attempts) == 10
