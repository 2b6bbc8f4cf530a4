"""Single messages lost, late, doubled, overtaken, damaged: by chance, by name, and the one turned into the other."""

from typing import Any

import pytest
from pydantic import ValidationError

from feitian_sim.faults.facts import Deviation
from feitian_sim.faults.targets import check_target
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.scenario import build, load_text
from tests.support.faults.message_harness import FAULT, NIC, Ask, MessageHarness, Note, as_scenario, deviations

THERE = {"kind": "network-message", "source": "r0/m0", "target": "r1/m0"}
#: Message 0 from r0/m0 to r1/m0 opens the connection.
FIRST = 1


def inject(kind: str, **fields: Any) -> dict[str, Any]:
    return {"kind": f"network-{kind}", "at": "0s", "target": NIC, **fields}


def effects(harness: MessageHarness) -> dict[str, int]:
    found: dict[str, int] = {}
    for deviation in harness.deviations:
        found[deviation.effect] = found.get(deviation.effect, 0) + 1
    return found


# --- one by name ----------------------------------------------------------------------------------


def test_a_lost_request_is_sent_again_and_the_stream_waits_for_it() -> None:
    harness = MessageHarness({**THERE, "number": FIRST, "effect": "lose"})
    for number in range(3):
        harness.call(number)
    harness.run(1)
    assert harness.results == [0, 1, 2]
    assert [target for _, target in harness.affected] == ["r0/m0>r1/m0#1"]


@pytest.mark.parametrize(
    ("effect", "notes", "log", "datagrams"),
    [
        ("lose", [0, 1, 2], [0, 1, 2], [1, 2]),
        ("corrupt", [0, 1, 2], [0, 1, 2], [1, 2]),
        ("delay", [0, 1, 2], [0, 1, 2], [1, 2, 0]),
        ("reorder", [0, 1, 2], [1, 2, 0], [1, 2, 0]),
        ("duplicate", [0, 1, 2], [0, 1, 2, 0], [0, 1, 2, 0]),
    ],
)
def test_what_a_fault_does_to_the_first_of_three_one_way_messages(effect, notes, log, datagrams) -> None:
    def receive(way: str) -> list[int]:
        fault = {**THERE, "number": 0 if way == "datagram" else FIRST, "effect": effect}
        harness = MessageHarness(fault if effect in ("lose", "corrupt") else {**fault, "delay": "50ms"})
        if way == "log":
            harness.kuafu.disorder_tolerant_classes.add(Note)
        send = harness.caller.send_datagram if way == "datagram" else harness.caller.notify
        for number in range(3):
            harness.sim.call_later(number * MILLISECOND, send, harness.servers[0].address, Note(number))
        harness.run(1)
        return harness.record_contact(Note)

    assert [receive("note"), receive("log"), receive("datagram")] == [notes, log, datagrams]


def test_a_log_is_reordered_in_a_run_that_keeps_accounts() -> None:
    harness = MessageHarness({**THERE, "number": FIRST, "effect": "reorder", "delay": "50ms"}, measured=True)
    harness.kuafu.disorder_tolerant_classes.add(Note)
    for number in range(2):
        harness.notify(number)
    harness.run(1)
    assert harness.record_contact(Note) == [1, 0]


def test_a_late_request_holds_up_those_behind_it() -> None:
    harness = MessageHarness({**THERE, "number": FIRST, "effect": "delay", "delay": "50ms"})
    for number in range(3):
        harness.call(number)
    harness.run(1)
    assert harness.results == [0, 1, 2]
    assert harness.ends[0][0] > 50 * MILLISECOND


def test_a_doubled_request_is_dropped_by_its_sequence() -> None:
    harness = MessageHarness({**THERE, "number": FIRST, "effect": "duplicate", "delay": "5ms"})
    harness.call(0)
    harness.run(1)
    assert (harness.record_contact(Ask), harness.dropped) == ([0], ["sequence"])


def test_a_damaged_message_is_caught_by_its_checksum_and_sent_again() -> None:
    harness = MessageHarness({**THERE, "number": FIRST, "effect": "corrupt"})
    harness.call(0)
    harness.run(1)
    assert (harness.results, harness.dropped) == ([0], ["checksum"])
    assert harness.ends[0][0] > 200 * MILLISECOND


def test_a_message_that_is_never_sent_is_not_affected() -> None:
    harness = MessageHarness({**THERE, "number": 1000, "effect": "lose"})
    harness.call(0)
    harness.run(1)
    assert harness.results == [0]
    assert not harness.affected


# --- by chance ------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "effect"),
    [
        (inject("loss", loss="10%", named=True), "lose"),
        (inject("loss", loss="10%", burst=3), "lose"),
        (inject("delay", delay="1ms", share="10%"), "delay"),
        (inject("duplicate", share="10%"), "duplicate"),
        (inject("reorder", share="10%"), "reorder"),
        (inject("corrupt", share="10%"), "corrupt"),
    ],
)
def test_about_its_share_of_messages_is_affected_and_every_call_ends_well(fault: dict[str, Any], effect: str) -> None:
    harness = MessageHarness(fault)
    harness.talk(1000, MILLISECOND)
    harness.run(60)
    assert sorted(harness.results) == list(range(1000))
    # Two requests or notes and a reply and some more for what is sent again: 3000 messages pass the NIC.
    assert effects(harness).keys() == {effect}
    assert 200 < effects(harness)[effect] < 450


def test_jitter_is_added_up_to_its_bound() -> None:
    harness = MessageHarness(inject("delay", delay="1ms", delay_jitter="4ms"))
    harness.talk(300)
    harness.run(10)
    delays = sorted(deviation.delay_ns for deviation in harness.deviations)
    assert MILLISECOND <= delays[0] < 2 * MILLISECOND
    assert 4 * MILLISECOND < delays[-1] <= 5 * MILLISECOND


@pytest.mark.slow
@pytest.mark.parametrize("burst", [1, 4])
def test_losses_come_in_bursts_of_the_mean_length(burst: int) -> None:
    harness = MessageHarness(inject("loss", loss="20%", burst=burst, named=True))
    network, (one, other) = harness.network, (harness.datacenter.machine("r0/m0"), harness.datacenter.machine("r1/m0"))
    got: list[int] = []
    for number in range(20_000):
        harness.sim.call_later(number * MILLISECOND, network.send, one, other, 100, None, got.append, number)
    harness.run(30)
    arrived = dict.fromkeys(got)
    lost = dict.fromkeys(number for number in range(20_000) if number not in arrived)
    bursts = sum(number - 1 not in lost for number in lost)
    expected = burst if burst > 1 else 1 / 0.8
    assert len(lost) / 20_000 == pytest.approx(0.2, rel=0.1)
    assert len(lost) / bursts == pytest.approx(expected, rel=0.1)


def test_a_fault_that_fires_twice_at_once_affects_a_message_once() -> None:
    once = MessageHarness(inject("duplicate", share="30%", duration="10s"))
    twice = MessageHarness(
        {**inject("duplicate", share="30%", duration="10s"), "at": None, "every": "1ns", "until": "2ns"}
    )
    for harness in (once, twice):
        harness.talk(50)
        harness.run(20)
    assert effects(once) == effects(twice)


def test_other_faults_move_no_draw() -> None:
    alone = MessageHarness(inject("duplicate", share="10%"))
    crowded = MessageHarness(inject("delay", delay="1us", share="10%"), inject("duplicate", share="10%"))
    for harness in (alone, crowded):
        harness.talk(100)
        harness.run(10)

    def doubled(harness: MessageHarness) -> list[tuple[str, str, int]]:
        found = harness.deviations
        return [(fault.source, fault.target, fault.number) for fault in found if fault.effect == "duplicate"]

    assert doubled(alone)
    assert sorted(doubled(alone)) == sorted(doubled(crowded))


def test_what_ends_fires_no_more() -> None:
    harness = MessageHarness(inject("corrupt", share="50%", duration="1s"))
    harness.talk(300)
    harness.run(1)
    before = len(harness.deviations)
    harness.run(10)
    assert before == len(harness.deviations) > 0


def test_without_names_a_plain_loss_leaves_the_run_as_it_was() -> None:
    harness = MessageHarness(inject("loss", loss="10%"), inject("delay", delay="1ms"))
    harness.talk()
    harness.run(30)
    assert sorted(harness.results) == list(range(200))
    assert harness.network.messenger.injector is None
    assert not harness.deviations


# --- from chance to names -------------------------------------------------------------------------

MIXED = (
    inject("loss", loss="5%", burst=2, named=True),
    inject("loss", loss="5%", duration="1s", target={"rack": "r1"}),
    inject("delay", delay="1ms", delay_jitter={"kind": "exponential", "mean": "3ms"}, share="20%"),
    inject("delay", delay="100us", target={"machine": "r1/m0"}),
    inject("duplicate", share="10%", target={"machine": "r*/m0", "mode": "all"}),
    inject("reorder", share="10%"),
    inject("corrupt", share="5%"),
)


def test_the_deviations_of_a_run_named_one_by_one_give_the_run_again() -> None:
    drawn = MessageHarness(*MIXED)
    named = None
    for harness_of in (lambda: drawn, lambda: MessageHarness(*map(as_scenario, drawn.deviations))):
        named = harness_of()
        named.talk()
        named.run(60)
    assert named is not None
    assert set(effects(drawn)) == {"lose", "delay", "reorder", "duplicate", "corrupt"}
    assert named.seen == drawn.seen
    assert [d.fault for d in named.deviations] != [d.fault for d in drawn.deviations]
    assert list(map(as_scenario, named.deviations)) == list(map(as_scenario, drawn.deviations))
    assert sorted(drawn.results) == list(range(200))


NUWA = """\
name: elect
seed: 5
duration: 20s
sample_every: 10s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, disks: 2}, clients: {machines: 3}}
nuwa: {servers: 3, session: 6s}
load:
  - {kind: lock, name: workers, clients: 4, locks: 2, hold: 500ms, think: 300ms, touch_every: 200ms}
faults:
"""
RANDOM = """\
  - {kind: network-loss, at: 1s, duration: 15s, loss: 5%, named: true, target: {machine: "r0/m0"}}
  - {kind: network-delay, at: 1s, duration: 15s, delay: 1ms, delay_jitter: 20ms, share: 20%, target: {machine: "r1/m0"}}
  - {kind: network-duplicate, at: 1s, duration: 15s, share: 20%, target: {machine: "r*/m0", mode: all}}
"""
CUT = "  - {kind: network-partition, at: 8s, duration: 3s, groups: [[r0]]}\n"


@pytest.mark.slow
def test_a_coordination_service_runs_the_same_under_named_deviations() -> None:
    def run(faults: str) -> tuple[list[Any], list[Deviation]]:
        platform = build(load_text(NUWA + faults + CUT))
        affected, seen = deviations(platform.sim), []
        platform.sim.facts.subscribe(
            "*",
            lambda at, what: (
                seen.append((at, what.kind, type(what).values(what)))
                if what.canonical and not what.kind.startswith("faults.")
                else None
            ),
        )
        platform.run()
        return seen, affected

    drawn, injected = run(RANDOM)
    assert injected
    messages = [str(as_scenario(fault)).replace("'", "") for fault in injected]
    named, _ = run("".join(f"  - {message}\n" for message in messages))
    assert named == drawn
    assert max(at for at, *_ in drawn) > 16 * SECOND


# --- what is rejected ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("fields", "says"),
    [
        ({**THERE, "number": 1, "effect": "delay"}, "needs a delay above 0"),
        ({**THERE, "number": 1, "effect": "lose", "delay": "1ms"}, "delay goes with effect"),
        ({**THERE, "number": 1, "effect": "lose", "at": "1s"}, "leave at out"),
        ({**THERE, "target": "r0/m0", "number": 1, "effect": "lose"}, "must be two machines"),
        (inject("loss", loss="80%", burst=2), "at most 0.667"),
        (inject("swizzle"), "duration"),
    ],
)
def test_what_makes_no_sense_is_rejected(fields: dict[str, Any], says: str) -> None:
    with pytest.raises(ValidationError) as caught:
        FAULT.validate_python(fields)
    assert says in str(caught.value)


def test_a_machine_that_is_not_there_is_rejected_with_the_nearest() -> None:
    fault = FAULT.validate_python({**THERE, "target": "r1/m9", "number": 1, "effect": "lose"})
    (problem,) = check_target(fault, ClusterConfig(racks=2, machines_per_rack=3), {})
    assert "no machine 'r1/m9'" in problem


def test_a_jitter_of_a_time_is_written_out_and_read_again() -> None:
    fault = FAULT.validate_python(inject("delay", delay="1ms", delay_jitter="4ms"))
    assert FAULT.validate_python(fault.model_dump(mode="json", exclude_none=True)) == fault


def test_a_named_message_that_leaves_after_until_is_spared() -> None:
    for until, affected in (("1ms", 0), ("1s", 1)):
        harness = MessageHarness({"kind": "network-message", "source": "r0/m0", "target": "r1/m0", "number": 9,
                              "effect": "lose", "until": until})  # fmt: skip
        harness.talk(50)
        harness.run(2)
        assert len(harness.deviations) == affected


@pytest.mark.parametrize("nic", ["r0/m0", "r1/m0"])
def test_the_queue_of_a_slow_nic_empties_at_full_speed_when_the_fault_ends(nic: str) -> None:
    """Ten messages of 1000 bytes take a second each at 8 kbit/s, and together 8 us at 10 Gbit/s."""
    harness = MessageHarness()
    source, target = (harness.datacenter.machine(name) for name in ("r0/m0", "r1/m0"))
    nominal = harness.network.links.get_nominal_bytes_per_s(harness.network.topology.route(source.index, target.index)[0])
    harness.network.set_link(f"{nic}/nic", capacity_factor=1000 / nominal)
    got: list[tuple[int, int]] = []

    def send(number: int) -> None:
        harness.network.messenger.send(source, target, 1000, None, lambda: got.append((number, harness.sim.now)), ())

    for number in range(10):
        harness.sim.call_at(number * MILLISECOND, send, number)
    harness.sim.call_at(2500 * MILLISECOND, harness.network.set_link, f"{nic}/nic")
    harness.sim.call_at(2600 * MILLISECOND, send, 10)
    harness.run(20)
    assert sorted((number, at_ns // MILLISECOND) for number, at_ns in got) == list(
        enumerate([1000, 2000, *[2500] * 8, 2600])
    )
