"""The times of elections, snapshots and restarts, against closed forms and the disk's bandwidth."""

from itertools import pairwise
from statistics import fmean

import pytest

from feitian_sim.paxos import Snapshot
from feitian_sim.replog import ReplogConfig
from feitian_sim.replog.facts import MemberRecovered, SnapshotSaved
from feitian_sim.replog.stable_store import StableStore
from feitian_sim.scenario import build, load_text
from tests.support.replog.replog_harness import SECOND, Harness, Recorder

#: Two seconds of the harness's disk.
IMAGE_BYTES = 300_000_000


def collect(sim, kind) -> list:
    facts = []
    sim.facts.subscribe(kind, lambda _, fact: facts.append(fact))
    return facts


@pytest.fixture
def large_image(monkeypatch):
    monkeypatch.setattr(Recorder, "take_snapshot", lambda self: (tuple(self.commands), IMAGE_BYTES))


def measure_elections_s(size: int, count: int, *, elide: bool = True) -> list[float]:
    config = ReplogConfig(heartbeat="100ms", election_timeout="1s", election_spread="1s", nvram=True, elide=elide)
    harness = Harness(size, config=config)
    times_s = []
    for _ in range(count):
        harness.run(1.55)
        leader = harness.daemons[harness.leader]
        killed_ns = harness.sim.now
        leader.kill()
        harness.run(4)
        times_s.append((harness.facts[-1][0] - killed_ns) / SECOND)
        leader.start()
    return times_s


@pytest.mark.slow
@pytest.mark.parametrize("size", [3, 5])
def test_an_election_takes_the_least_of_fresh_timeouts(size):
    # The least of n uniform draws has the mean 1 / (n + 1). The last heartbeat is half an interval old.
    assert fmean(measure_elections_s(size, 150)) == pytest.approx(1 + 1 / size - 0.05, abs=0.06)


def test_elision_does_not_change_later_elections():
    assert measure_elections_s(3, 5) == pytest.approx(measure_elections_s(3, 5, elide=False), abs=0.005)


@pytest.mark.usefixtures("large_image")
@pytest.mark.parametrize(("size", "command_bytes"), [(1, 100), (3, 100), (1, 1_000_000)])
def test_commits_continue_during_and_after_a_snapshot(size, command_bytes):
    harness = Harness(size, config=ReplogConfig(snapshot_every=60))
    saved = collect(harness.sim, SnapshotSaved)
    commits_ns = []
    for command in range(170):
        harness.logs[0].propose(command, command_bytes, lambda _: commits_ns.append(harness.sim.now), pytest.fail)
        harness.run(0.06)
    assert {fact.member for fact in saved} == set(range(size))
    assert len(commits_ns) >= 168
    assert max(later - earlier for earlier, later in pairwise(commits_ns)) < 0.2 * SECOND


def test_members_take_snapshots_in_turn():
    harness = Harness(3, config=ReplogConfig(snapshot_every=12))
    saved = collect(harness.sim, SnapshotSaved)
    for command in range(25):
        harness.propose(0, command)
        harness.run(0.1)
    assert [(fact.index, fact.member) for fact in saved] == [(4, 2), (8, 1), (12, 0), (16, 2), (20, 1), (24, 0)]


def test_a_large_snapshot_outlasts_a_stall_and_does_not_replace_a_newer_one():
    harness = Harness(1)
    disk = harness.logs[0].machine.disks[0]
    store = StableStore(harness.sim, harness.sim.owner("store"), disk, "other", pytest.fail, pytest.fail)
    snapshots = [Snapshot(1, (0,), None, IMAGE_BYTES), Snapshot(2, (0,), None, 100)]
    saved = []
    for snapshot in snapshots:
        store.save(snapshot, saved.append)
    harness.run(1.5)
    bytes_per_s = disk.bytes_per_s(disk.write_link)
    disk.network.set_capacity(disk.write_link, 0)
    harness.run(600)
    assert not saved
    disk.network.set_capacity(disk.write_link, bytes_per_s)
    harness.run(1)
    assert saved == snapshots
    assert store.read_durable_state()[1] == snapshots[1]


def test_installing_a_snapshot_takes_cpu_time_for_each_object():
    harness = Harness(3, config=ReplogConfig(snapshot_every=21, load_cpu="100ms"))
    harness.daemons[2].kill()
    for command in range(20):
        harness.propose(0, command)
    harness.run(1)
    harness.daemons[2].start()
    harness.run(2)
    assert not harness.states[2].commands
    harness.run(1)
    assert len(harness.states[2].commands) == 20


RESTART = """
name: restart
duration: 30s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2, disk: hdd-2tb}}
faults: [{kind: process-kill, at: 15s, restart_after: 1s, target: {role: %s}}]
"""
PANGU = """
pangu:
  masters: 1
  snapshot_bytes_per_chunk: 3MB
  dataset: {bytes: 100MB, file_size: 1MB}
  log: {snapshot_every: %d, load_cpu: 5ms}
load: [{kind: write, file_size: 1MB, clients: 1, limit: 3}]
"""
NUWA = """
nuwa: {servers: 1, log: {snapshot_every: %d, load_cpu: 1ms}}
load: [{kind: nuwa, files: 1000, value_size: 300kB, ratios: {put: 1}, clients: 1, limit: 5}]
"""


@pytest.mark.slow
@pytest.mark.parametrize("snapshot_every", [5, 10_000])
@pytest.mark.parametrize(("role", "system"), [("pangu.master", PANGU), ("nuwa.server", NUWA)], ids=["pangu", "nuwa"])
def test_a_restart_loads_preloaded_state_like_a_snapshot(role, system, snapshot_every):
    platform = build(load_text(RESTART % role + system % snapshot_every))
    recovered = collect(platform.sim, MemberRecovered)
    platform.run()
    (fact,) = recovered
    assert (fact.index > 0) == (snapshot_every == 5)
    # 2 s of reading, and 1 s of CPU time for 1,000 files of Nuwa, or 100 files and 100 chunks of Pangu.
    assert 3 <= fact.recovery_ns / SECOND < 3.3


def test_snapshots_count_commands_also_when_they_are_batched():
    harness = Harness(3, config=ReplogConfig(snapshot_every=30))
    saved = collect(harness.sim, SnapshotSaved)
    harness.run(1)
    for command in range(40):
        harness.logs[0].propose(command, 100, lambda _: None, pytest.fail)
    harness.run(2)
    assert len(harness.states[0].commands) == 40
    assert [fact.index for fact in saved if fact.member == 0] == [30]
