"""A transfer's own seeks take the same time whatever else the disk does. All expected values are worked out by hand."""

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.flows.streams import Leg
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.units import MB
from feitian_sim.pangu.batched.copies import shares, state
from feitian_sim.scenario import build, load_text
from tests.hardware.flows.test_streams import Harness

#: Of the default disk.
SEEK_S = 0.0127
BYTES_PER_S = 150 * MB
#: Between 19 or more streams, a seek follows each turn of 16 ms.
MAX_SLOWDOWN = 1 + 12.7 / 16
BOTH_MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
#: The turns of 3 streams last 100 ms.
STREAM_COUNTS = pytest.mark.parametrize(("streams", "slowdown"), [(1, 1.0), (3, 1 + 12.7 / 100), (20, MAX_SLOWDOWN)])


class OneDisk:
    """Starts work on a disk of the explicit model, and records when each piece of it ends."""

    def __init__(self) -> None:
        self.sim = Simulation(1)
        cluster = ClusterConfig(racks=1, machines_per_rack=1, machine={"disks": 1})
        self.disk = DataCenter(self.sim, cluster).disk("r0/m0/d0")
        self.owner = self.sim.owner("test")
        self.ends_s: list[float] = []

    def record_end(self, *_: object) -> None:
        self.ends_s.append(self.sim.now / SECOND)

    def seek(self, times: int) -> None:
        self.disk.position(times, self.owner, self.record_end, pytest.fail)

    def read(self, size_bytes: int) -> None:
        machine = self.disk.machine
        self.disk.network.transfer(
            machine, machine, size_bytes, disks_read=self.disk.read_links, on_done=self.record_end, on_fail=pytest.fail
        )


@STREAM_COUNTS
def test_seeks_get_an_equal_share_of_a_head_beside_streams(streams, slowdown):
    one = OneDisk()
    one.seek(200)
    for _ in range(streams):
        one.read(10 * BYTES_PER_S)
    one.sim.run()
    assert one.ends_s[0] == pytest.approx((streams + 1) * 200 * SEEK_S, rel=0.03)
    assert one.ends_s[-1] == pytest.approx(200 * SEEK_S + streams * 10 * slowdown, rel=0.01)


def test_streams_that_come_and_go_do_not_change_the_time_of_seeks():
    one = OneDisk()
    one.seek(4000)
    for _ in range(24):
        one.sim.call_later(SECOND, one.read, 2 * BYTES_PER_S)
    one.sim.run()
    assert one.ends_s[-1] == pytest.approx(4000 * SEEK_S + 24 * 2 * MAX_SLOWDOWN, rel=0.005)


def test_the_head_does_not_return_to_seeks_that_small_reads_interrupt():
    one = OneDisk()
    one.seek(1000)
    for number in range(200):
        one.sim.call_later(number * SECOND // 20, one.disk.read, 4096, one.owner, one.record_end)
    one.sim.run()
    assert one.ends_s[-1] == pytest.approx((1000 + 200) * SEEK_S, rel=0.02)


def test_seeks_do_not_overlap_a_request_that_is_in_service():
    one = OneDisk()
    one.disk.read(1 * MB, one.owner, one.record_end)
    one.sim.call_later(1, one.seek, 1)
    one.sim.run()
    assert one.ends_s[1] == pytest.approx(one.ends_s[0] + SEEK_S, rel=0.001)


@pytest.mark.slow
@STREAM_COUNTS
def test_a_batched_stream_of_small_parts_gets_an_equal_share_of_a_head(streams, slowdown):
    harness = Harness()
    links = harness.datacenter.disk("r0/m0/d0").read_links
    harness.start(Leg(links, size_bytes=200 * 1000, part_bytes=1000))
    for _ in range(streams):
        harness.start(Leg(links, size_bytes=10 * BYTES_PER_S, part_bytes=10 * BYTES_PER_S))
    ends_s = harness.finish()
    work_s = 200 * SEEK_S + streams * 10 * slowdown
    assert ends_s[0] == pytest.approx((streams + 1) * 200 * SEEK_S, rel=0.01)
    assert ends_s[-1] == pytest.approx(work_s, rel=0.02)
    assert harness.streams.busy_ns[links[-1]] / SECOND == pytest.approx(work_s, rel=0.01)


@STREAM_COUNTS
def test_the_commits_of_batched_copies_take_no_longer_beside_other_copies(streams, slowdown):
    """Each copy transfers for 1 s, and seeks for 3 s."""
    link = state.Link.allocate(1, capacity=1.0, available_ratio=1.0, members=1, stream_seek_ns=12_700_000)[0]
    legs = state.Leg.allocate(streams, work_bytes=4 * SECOND, seek_ratio=0.75, streams=1.0, seek_streams=1.0, stretch=1.0)
    for number in range(streams):
        shares.add_leg(link, legs, number, 0)
    estimate_ns = shares.estimate_end_ns(link, legs, 0, 0)
    shares.serve_link(link, legs, 1000 * SECOND)
    assert [estimate_ns, legs["end_ns"].max()] == pytest.approx([streams * (slowdown + 3) * SECOND] * 2)


def build_sort(
    model: str, *, machines: int, disks: str, maps: int, reduces: int, workers: int, part_bytes: int, ratio: int
):
    """Return a platform with a job whose reducers write ``ratio`` times what they read, on up to three machines."""
    resources = "resources: {cpu: 1, memory: 1GB}"
    output = f", output: {{to: pangu, ratio: {ratio}}}" if ratio else ""
    text = f"""
name: sort
duration: 2h
cluster: {{racks: 1, machines_per_rack: {machines}, machine: {{cores: 64, {disks}}}}}
pangu: {{model: {model}, replicas: {min(3, machines)}}}
fuxi: {{model: {model}, masters: 1, jobs: {{backup: {{enabled: false}}, shuffle: {{page_cache: false}}}}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: sort
        tasks:
          map: {{instances: {maps}, workers: {workers}, {resources}, output: {{bytes: {reduces * part_bytes}B}}}}
          reduce: {{instances: {reduces}, after: map, workers: {workers}, {resources}{output}}}
"""
    return build(load_text(text))


@pytest.mark.slow
@BOTH_MODELS
@pytest.mark.parametrize(
    ("maps", "reduces", "workers", "part_bytes", "ratio"),
    [(2, 400, 4, 125_000, 0), (40, 48, 24, 125_000, 8), (40, 48, 24, 500_000, 2), (10, 40, 20, 2_000_000, 1)],
)
def test_a_shuffle_on_one_disk_takes_the_time_of_its_seeks_and_bytes(model, maps, reduces, workers, part_bytes, ratio):
    # A deep queue would shorten the first seek of each fetch.
    disks = "disks: 1, disk: {queue_gain: 1}"
    platform = build_sort(
        model, machines=1, disks=disks, maps=maps, reduces=reduces, workers=workers, part_bytes=part_bytes, ratio=ratio
    )
    metrics = platform.run().metrics
    seeks_s = maps * reduces * SEEK_S
    bytes_s = (2 + ratio) * maps * reduces * part_bytes / BYTES_PER_S
    # Each of the two tasks first starts its workers, which takes about a second.
    busy_s = metrics["fuxi.job_completion_s.mean"] - metrics["fuxi.job_wait_s.mean"]
    assert seeks_s + bytes_s <= busy_s <= seeks_s + bytes_s * MAX_SLOWDOWN + 2


@pytest.mark.parametrize(
    "model", [pytest.param("explicit", marks=pytest.mark.release), pytest.param("batched", marks=pytest.mark.slow)]
)
def test_no_disk_traps_a_shuffle(model):
    """768,000 seeks and 480 GB on 24 disks take 540 s, or 645 s if all bytes have the largest slowdown."""
    platform = build_sort(
        model, machines=4, disks="disks: 6", maps=480, reduces=1600, workers=160, part_bytes=125_000, ratio=1
    )
    assert 9 * 60 <= platform.run().metrics["fuxi.job_completion_s.mean"] <= 11 * 60
    if model == "batched":
        busy_ns = platform.pangu.jobs.streams.busy_ns[[disk.read_links[-1] for disk in platform.pangu.disks]]
        assert busy_ns.max() < 1.2 * busy_ns.mean()
