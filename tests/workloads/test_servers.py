"""Servers that users write in SimPy: ``feitian_sim.Server``."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

import feitian_sim
from feitian_sim.cli.check import check_command
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.hardware.disk.journal import Journal
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from tests.support.own_servers import FIRST, SCENARIO, assert_reported, run_ring, write_ring
from tests.support.paths import REPOSITORY

CHAIN = REPOSITORY / "scenarios/plugins/chain.yaml"


def test_a_client_needs_no_permission_and_servers_call_each_other_in_a_ring(tmp_path):
    server = """
        def ping(self, ping):
            self.note(self.machine.name)
            if ping.value:
                return (yield self.call(self.successor, Ping(ping.value - 1)))
            return Ping("end")
    """
    client = 'self.shared["notes"].append((yield self._client.call(self._ring[0], Ping(3))).value)'
    notes = run_ring(tmp_path, server, setup='self.shared["notes"] = []', client=client)
    assert notes == [(0, "r0/m0"), (0, "r1/m0"), (0, "r2/m0"), (0, "r0/m0"), "end"]


def test_messages_replies_and_records_are_copies(tmp_path):
    server = """
        def ping(self, ping):
            ping.value.append("receiver")
            self.shared["kept"] = ping
            return ping

        def run(self):
            sent = Ping([])
            reply = yield self.call(self.successor, sent)
            yield self.append(reply)
            reply.value.append("sender")
            (yield self.read_log())[0].value.append("reader")
            self.note([sent.value, self.shared["kept"].value, (yield self.read_log())[0].value])
    """
    assert run_ring(tmp_path, server) == [(0, [[], ["receiver"], ["receiver"]])]


def test_operations_take_the_time_of_the_hardware(tmp_path):
    """Three jobs of 100 ms on two cores take 200 ms. 12.5 MB take 10 ms on each of the 10 Gbit/s links."""
    server = """
        def ping(self, ping):
            self.note("received")

        def run(self):
            yield self.all_of([self.compute("100ms") for _ in range(3)])
            self.note("computed")
            yield self.call(self.successor, Ping(wire_bytes=12_500_000))
            yield self.read_disk(100_000_000)
            self.note("read")
    """
    computed_s, received_s, read_s = (time_s for time_s, _ in run_ring(tmp_path, server))
    assert computed_s == 0.2
    assert 0.21 <= received_s <= 0.25
    assert read_s - received_s >= 0.02


LOGGING = """
    def start(self):
        records = yield self.read_log()
        if self.first:
            self.note((records, hasattr(self, "memory")))
            self.memory = True
        if self.first and not records:
            yield self.append("synced")
            yield self.sync()
            yield self.append("unsynced")
"""


@pytest.mark.parametrize(
    ("fault", "records"),
    [
        ("kind: machine-crash, duration: 100ms", ["synced"]),
        ("kind: process-kill, restart_after: 100ms", ["synced", "unsynced"]),
    ],
)
def test_a_crash_loses_the_object_and_that_of_a_machine_the_unsynced_records(tmp_path, fault, records):
    notes = run_ring(tmp_path, LOGGING, f"{{{fault}, at: 100ms, {FIRST}}}")
    assert [value for _, value in notes] == [([], False), (records, False)]


def test_the_log_ends_before_a_torn_record_and_can_be_continued(tmp_path, monkeypatch):
    # The disk reorders its writes, and of the three unsynced records it tears only the second.
    draws = iter([0, 1, 0])
    tear = SimpleNamespace(uniform=lambda: 0.9, integer=lambda _: next(draws))
    tear_tail = Journal._tear
    monkeypatch.setattr(Journal, "_tear", lambda journal, _: tear_tail(journal, tear))
    server = """
        def run(self):
            records = yield self.read_log()
            self.note(records)
            yield self.append("after" if records else "synced")
            yield self.sync()
            for record in [] if records else ["intact", "torn", "behind"]:
                yield self.append(record)
            self.note((yield self.read_log()))
    """
    torn = "{kind: disk-torn, at: 50ms, target: {disk: r0/m0/d0}}"
    notes = run_ring(tmp_path, server, torn, "{kind: rack-power-loss, at: 100ms, duration: 100ms, target: {rack: r0}}")
    assert [records for _, records in notes[2:]] == [["synced", "intact"], ["synced", "intact", "after"]]


@pytest.mark.parametrize(
    ("fault", "calls", "datagrams"),
    [("kind: network-duplicate, share: 100%", 1, 2), ("kind: network-delay, delay: 150ms", 2, 1)],
)
def test_the_network_duplicates_datagrams_and_only_a_retry_a_call(tmp_path, fault, calls, datagrams):
    server = """
        def ping(self, ping):
            self.note(ping.value)

        def run(self):
            yield self.call(self.successor, Ping("connect"))
            yield self.timeout("100ms")
            self.send_datagram(self.successor, Ping("one-way"))
            for _ in range(2):
                try:
                    return (yield self.call(self.successor, Ping("call"), timeout="200ms"))
                except CallFailed:
                    yield self.timeout("50ms")
    """
    handled = [value for _, value in run_ring(tmp_path, server, f"{{{fault}, at: 50ms, target: {{machine: r1/m0}}}}")]
    assert handled.count("call") == calls
    assert handled.count("one-way") == datagrams


def test_a_rejected_write_restarts_the_server(tmp_path):
    server = """
        def run(self):
            self.note("started")
            yield self.timeout("200ms")
            yield self.append("record")
            self.note("appended")
    """
    notes = run_ring(tmp_path, server, "{kind: disk-readonly, at: 100ms, duration: 200ms, target: {machine: r0/m0}}")
    assert notes == [(0, "started"), (0.3, "started"), (0.5, "appended")]


def test_messages_wait_for_the_recovery(tmp_path):
    server = """
        def start(self):
            yield self.compute("300ms")

        def ping(self, ping):
            self.note("served")
    """
    assert run_ring(tmp_path, server, client="yield self._client.notify(self._ring[1], Ping())") == [(0.3, "served")]


def test_a_pause_stops_timers_and_handlers_until_its_end(tmp_path):
    server = """
        def run(self):
            for _ in range(3):
                yield self.timeout("100ms")
                self.note("tick")

        def ping(self, ping):
            self.note("served")
    """
    client = 'yield self.sleep("300ms"); yield self._client.call(self._ring[0], Ping())'
    notes = run_ring(tmp_path, server, f"{{kind: process-pause, at: 150ms, duration: 350ms, {FIRST}}}", client=client)
    assert sorted(notes) == [(0.1, "tick"), (0.5, "served"), (0.5, "tick"), (0.6, "tick")]


def test_a_partition_fails_calls_but_not_a_majority_and_abandoned_calls_do_no_harm(tmp_path):
    server = """
        def run(self):
            def call_all():
                return [self.call(address, Ping(), timeout="200ms") for address in self.ring]

            yield self.timeout("100ms")
            self.note(len((yield self.gather(call_all(), until=lambda replies: len(replies) == 2))))
            yield self.any_of(call_all())
            abandoned = self.all_of(call_all())
            self.note(len((yield self.gather(call_all()))))
            try:
                yield self.all_of(call_all())
            except CallFailed as failure:
                self.note(failure.kind)
            yield self.timeout("400ms")
            self.note(len((yield self.gather(call_all()))))
    """
    notes = run_ring(tmp_path, server, "{kind: network-partition, at: 50ms, duration: 500ms, groups: [[r1/m0]]}")
    assert notes[:3] == [(0.1, 2), (0.3, 2), (0.5, "deadline")]
    assert notes[3][1] == 3


def test_a_resource_and_a_store_end_with_their_incarnation(tmp_path):
    server = """
        def run(self):
            self.lock = simpy.Resource(self.env)
            self.queue = simpy.Store(self.env)
            self.env.process(self.hold("holder"))
            self.process(self.hold("waiter"))
            yield self.queue.get() | self.timeout("250ms")
            self.note("no item")

        def hold(self, name):
            with self.lock.request() as turn:
                yield turn
                self.note(name)
                yield self.env.timeout("200ms")
    """
    notes = run_ring(tmp_path, server, f"{{kind: process-kill, at: 100ms, restart_after: 200ms, {FIRST}}}")
    assert notes == [(0, "holder"), (0.3, "holder"), (0.5, "waiter"), (0.55, "no item")]


def test_a_fault_can_target_the_leader_and_one_of_two_servers_on_a_machine(tmp_path):
    server = """
        def start(self):
            self.is_leader = self.machine.name == "r1/m0"
            if self.now_s:
                self.note((self.machine.name, self.address in self.ring))
    """
    setup = 'context.start_server(Node, machines[1], "plugin.other", ring=self._ring)'
    fault = "{kind: process-kill, at: 100ms, restart_after: 100ms, target: {leader: plugin.node}}"
    assert run_ring(tmp_path, server, fault, setup=setup) == [(0.2, ("r1/m0", True))]


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("self.sync()", "yield self.sync"),
        ('self.timeout("1s")', "yield self.timeout"),
        ("self.call(self.successor, Ping())", "yield self.call"),
        ("self.call(self.successor, Ping()).value", "yield self.call"),
        ("reply = self.call(self.successor, Ping()); reply.term", "yield self.call"),
        ("records = list(self.read_log())", "yield self.read_log"),
        ("self.run()", "yield from"),
        ("yield self.run()", "yield from"),
        ("yield self.timeout(5)", "with a unit"),
        ("yield self.call(self.successor, Ping(), timeout=1)", "with a unit"),
        ('yield self.compute("5")', "compute: "),
        ("yield self.call(self.successor, Other())", "Node does not serve Other"),
        ("self.notify(self.successor, Other())", "Node does not serve Other"),
        ('self.notify("r1/m0", Ping())', "no server was started"),
        ('self.notify(self.successor, {"key": 1})', "@dataclass"),
        ('self.notify(self.successor, Ping(wire_bytes="4KiB"))', "whole number of bytes"),
        ("self.process(self.run)", "takes a generator"),
        ("self.timeout = 5", "clashes"),
        ("self.ring.append(1)", "tuple"),
        ("1 / 0", "ZeroDivisionError"),
        ('assert False, "two leaders"', "two leaders"),
    ],
)
def test_a_mistake_in_a_handler_is_reported_with_its_line(tmp_path, statement, message):
    server = f"def ping(self, ping):\n    {statement}  # here\n    yield self.timeout('1ms')"
    assert_reported(tmp_path, server, message)


@pytest.mark.parametrize(
    ("server", "message"),
    [
        ("def ping(self, ping):  # here\n    return True", "returned True"),
        ("@handles(Ping)\ndef ping(self, ping):  # here\n    return True", "returned True"),
        ("def start(self):\n    yield self.timeout('1s')  # here", "self.process"),
        ("def append(self, message):  # here\n    pass", "clashes"),
        ("def __init__(self):  # here\n    pass", "constructor"),
        ("@handles(Other)  # here\ndef other(self):\n    pass", "one message"),
        ("@handles(Ping)  # here\ndef second(self, ping):\n    pass", "handles Ping"),
        ("@handles(int)  # here\ndef other(self, message):\n    pass", "@dataclass"),
        ("def run(self):\n    yield self.call(self.successor, Ping(), timeout='1ns')  # here", "deadline"),
    ],
)
def test_a_mistake_in_a_class_is_reported_with_its_line(tmp_path, server, message):
    assert_reported(tmp_path, server, message)


@pytest.mark.parametrize(
    ("setup", "message"),
    [
        ('context.start_server(Node, machines[0], "node")', "plugin.node"),
        ('context.start_server(Node, machines[0], "plugin.node")', "another role"),
        ('context.start_server(Node, "r0/m0", "plugin.other")', "needs a machine"),
        ('context.start_server(Node, machines[0], "plugin.other", timeout="1s")', "setting timeout"),
    ],
)
def test_a_mistake_in_setup_is_reported_with_its_line(tmp_path, setup, message):
    assert_reported(tmp_path, "pass", message, setup=f"{setup}  # here")


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("at: 1ms, target: {role: plugin.nod}", "did you mean plugin.node"),
        ("at: 1ms, target: {role: plugin.node}", "add mode"),
        ("when: {message: plugin.Pong}, target: {party: emitter}", "did you mean plugin.Ping"),
    ],
)
def test_a_fault_must_name_a_role_and_a_message_that_a_server_has(tmp_path, keys, message):
    with pytest.raises(ScenarioError, match=rf"own\.yaml:6.*{message}"):
        run_ring(tmp_path, "pass", f"{{kind: process-kill, {keys}}}")


@pytest.mark.slow
def test_the_batched_model_rejects_servers(tmp_path):
    with pytest.raises(ScenarioError, match=r"start_server.*pangu.model: explicit"):
        build(load(write_ring(tmp_path, "pass"), ["pangu.model=batched"]))


@pytest.mark.slow
def test_a_check_aims_at_the_servers_and_finds_the_missing_sync():
    generator = TrialGenerator(load(CHAIN, ["load[0].syncs=false", "load[0].arrival.rate=40/s"]))
    trials = [generator.draw_trial(seed) for seed in range(100)]
    faults = [fault for trial in trials for fault in trial.faults]
    aimed = {fault["kind"] for fault in faults if "plugin.node" in str(fault.get("target"))}
    assert aimed >= {"machine-crash", "process-kill", "process-pause", "network-partition"}
    assert any(fault["kind"] == "rack-power-loss" for fault in faults)
    trial, finding = next((trial, found) for trial in trials if (found := evaluate_trial(generator, trial)).failed)
    assert "was acknowledged" in finding.text
    synced = TrialGenerator(load(CHAIN, ["load[0].arrival.rate=40/s"]))
    assert not evaluate_trial(synced, synced.draw_trial(trial.seed)).failed


def _check(scenario: Path, profile: str) -> str:
    """Return the output of a short check."""
    options = ["--set", "duration=9s", "--set", "check={}", "--seeds", "2", "--double", "0", "-j", "1", "--no-shrink"]
    return (
        CliRunner().invoke(check_command, [str(scenario), "--profile", profile, *options], catch_exceptions=False).output
    )


@pytest.mark.slow
def test_the_profile_amnesia_restarts_the_servers(tmp_path):
    server = """
        def start(self):
            self.note("started")
            assert len(self.shared["notes"]) < 10, "restarted often"
    """
    assert "restarted often" in _check(write_ring(tmp_path, server), "amnesia")


@pytest.mark.slow
@pytest.mark.parametrize(("profile", "warns"), [("amnesia", True), ("network", False), ("none", False)])
def test_a_check_warns_of_a_profile_without_targets(tmp_path, profile, warns):
    scenario = tmp_path / "idle.yaml"
    scenario.write_text(SCENARIO.partition("load:")[0])
    assert ("injects NO fault" in _check(scenario, profile)) == warns


@pytest.mark.slow
def test_the_summary_of_a_check_says_what_it_does_not_count(tmp_path):
    output = _check(write_ring(tmp_path, "pass"), "network")
    assert "your assertions" in output
    assert "not of your servers" in output


@pytest.mark.slow
def test_the_digests_do_not_depend_on_the_number_of_jobs(tmp_path):
    overrides = {"load[0].arrival.rate": "10/s", "expect": []}
    digests = [
        feitian_sim.run(CHAIN, overrides=overrides, runs=2, jobs=jobs, output=tmp_path / str(jobs), figures=False).digest
        for jobs in (1, 2)
    ]
    assert digests[0] == digests[1]


def test_the_tutorial_shows_the_shipped_example():
    tutorial = (REPOSITORY / "docs/tutorials/own-protocol.md").read_text(encoding="utf-8")
    assert CHAIN.with_suffix(".py").read_text(encoding="utf-8") in tutorial
