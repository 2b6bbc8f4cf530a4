"""Replica selection plug-ins: the shipped example, what a selector sees, and the contract test."""

import random
from collections import Counter

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.messages.blocks import ReadBlocks
from feitian_sim.pangu.messages.chunks import PullChunk
from feitian_sim.pangu.reads.replica_selection import NearestReplica, ReplicaSelector
from feitian_sim.scenario import build, load
from feitian_sim.testing import check_replica_selector
from tests.support.paths import REPOSITORY

EXAMPLE = REPOSITORY / "scenarios/plugins/replica-selection.yaml"
KEY = "pangu.client.replica_selection"
_RECORDER = """
from collections import Counter
from feitian_sim.pangu.reads.replica_selection import NearestReplica

SEEN = Counter()

class Recorder(NearestReplica):
    def sent(self, server, now_ns):
        SEEN["sent"] += 1

    def ended(self, result, now_ns):
        SEEN[result.outcome] += 1
"""


@pytest.mark.slow
def test_least_outstanding_sends_one_read_to_a_stuck_server() -> None:
    """All chunks are on all three servers, and a read ends long before the next arrives, except on the stuck server.

    So after its first read that server always has the most outstanding. The built-in policy sends it a third of the 150
    reads: 50, with a standard deviation of 5.8.
    """
    settings = [
        "cluster.racks=3",
        "cluster.machine.disk=ssd-1tb",
        "pangu.dataset.bytes=1GB",
        "duration=8s",
        "warmup=0s",
        "load=[{kind: read, read_size: 4KiB, start: 3s, limit: 150, arrival: {kind: constant, rate: 50/s}}]",
        "faults=[{kind: disk-slow, at: 1s, factor: 1000000, target: {machine: r2/m0}}]",
    ]
    own, nearest = (build(load(EXAMPLE, settings + more)).run().metrics for more in ([], [f"{KEY}=nearest"]))
    assert own["pangu.operations_open_count"] == 1
    assert nearest["pangu.operations_open_count"] == pytest.approx(50, abs=18)
    assert own["pangu.read_latency_s.p99"] < 0.01 < 1 < nearest["pangu.read_latency_s.p99"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "outcome"),
    [
        (["pangu.client.tie=true", "pangu.client.hedge=50%"], "cancelled"),
        (["pangu.admission={threads: 1, max_queue: 1}", "load[0].arrival.rate=150/s", "load[0].limit=100"], "rejected"),
        (["pangu.redundancy=rs-4-2", "KILL"], "failed"),
        (["pangu.redundancy=rs-4-2", "pangu.coding.on_write=true", "load[0].read_size=8MiB", "KILL"], "failed"),
        (["load=[{kind: online, mix: {read: 1}, clients: 2, file_size: 1MiB, limit: 20}]"], "served"),
    ],
)
def test_a_selector_sees_every_read_and_changes_nothing_by_that(settings: list[str], outcome: str, tmp_path) -> None:
    (tmp_path / "recorder.py").write_text(_RECORDER)
    kill = "faults=[{kind: process-kill, at: 1s, target: {role: pangu.chunkserver, machine: r5/m0}}]"
    base = ["cluster.racks=7", "pangu.dataset.bytes=1GB", "duration=15s", "warmup=0s", "faults[0].target.machine=r5/m0"]
    base += ["load[0].start=2s", "load[0].limit=40", *(setting.replace("KILL", kill) for setting in settings)]
    loaded = load(EXAMPLE, [*base, f"{KEY}={tmp_path}/recorder.py:Recorder"])
    platform = build(loaded)
    digest, seen = platform.run().digest, Counter(platform._loaded.policies[0].own.module.SEEN)
    calls = sum(platform.kuafu.get_method(kind).calls for kind in (PullChunk, ReadBlocks))
    assert seen.pop("sent") == seen.total() == calls
    assert seen[outcome] > 0
    assert digest == build(load(EXAMPLE, [*base, f"{KEY}=nearest"])).run().digest


def test_the_batched_model_rejects_a_selector_when_it_is_loaded() -> None:
    with pytest.raises(ScenarioError, match=r"yaml:\d+:\d+: the batched model cannot run least_outstanding.py"):
        load(EXAMPLE, ["pangu.model=batched"])


class OnlyTheBest(ReplicaSelector):
    def order(self, replicas, now_ns, stream):
        return replicas[:1]


class Unseeded(ReplicaSelector):
    def order(self, replicas, now_ns, stream):
        return random.sample(replicas, len(replicas))


def test_the_contract() -> None:
    check_replica_selector(NearestReplica())
    check_replica_selector(load(EXAMPLE).policies[0].create())
    with pytest.raises(AssertionError, match=r"test_replica_selection.py:\d+: OnlyTheBest.order .* each replica once"):
        check_replica_selector(OnlyTheBest())
    with pytest.raises(AssertionError, match="two copies"):
        check_replica_selector(Unseeded())
