"""The shuffle's page cache and read-ahead, against hand calculations, in each form of the shuffle."""

from random import Random

import pytest

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import Simulation
from feitian_sim.scenario import build, load_text

GB = 10**9
BATCHED = ("fuxi.model=batched", "pangu.model=batched")
EACH_FORM = pytest.mark.parametrize(
    "form", [(), ("fuxi.jobs.shuffle.bundle_above=0",), BATCHED], ids=["transfers", "bundles", "batched"]
)
#: Each machine has one disk, and writes 12 outputs of 48 parts of 10 kB: 5.76 MB. Its four workers take 4 GB.
GROUP_BY = """
extends: spark
name: group-by
duration: 15s
cluster: {racks: 1, machines_per_rack: 3, machine: {cores: 4, disks: 1, disk: hdd-constant}}
fuxi: {resources: {reserved_memory: 2GB}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: group-by
        tasks:
          map: {instances: 36, time: 1s, resources: {cpu: 1, memory: 1GB}, output: {bytes: 480kB}}
          reduce: {instances: 48, after: map, resources: {cpu: 1, memory: 1GB}}
"""
#: The time for which a disk seeks if no part is cached or read ahead.
SEEKS_S = 12 * 48 * 0.0127
HALF_FREE = "cluster.machine.memory=6002880kB"


def measure_shuffle_s(*settings: str) -> float:
    run = build(load_text(GROUP_BY, overrides=settings)).run()
    assert run.metrics["fuxi.jobs_finished_count"] == 1
    map_end_s, reduce_end_s = run.tables.columns("fuxi.task_phases")["time_s"]
    return float(reduce_end_s - map_end_s)


@pytest.mark.slow
@EACH_FORM
def test_output_that_fits_into_free_memory_costs_no_seeks(form: tuple[str, ...]) -> None:
    """Each NIC of 12.5 MB/s still sends two thirds of its machine's output."""
    assert measure_shuffle_s(*form, "cluster.machine.nic=100Mbit/s") == pytest.approx(5.76 * 2 / 3 / 12.5, rel=0.25)


@pytest.mark.slow
@EACH_FORM
@pytest.mark.parametrize(
    ("settings", "seek_ratio"),
    [
        pytest.param(["fuxi.jobs.shuffle.page_cache=false"], 1, id="off"),
        pytest.param(
            ["cluster.machine.memory=10GB", "load[0].jobs[0].tasks.reduce.resources.memory=2GB"], 1, id="evicted"
        ),
        pytest.param([HALF_FREE, "fuxi.jobs.shuffle.read_ahead=0B"], 1 / 2, id="half cached"),
        # A wave reads a quarter of the uncached half ahead, which displaces an eighth. Three parts share a seek.
        pytest.param([HALF_FREE, "fuxi.jobs.shuffle.read_ahead=30kB"], 5 / 8 / 3, id="read ahead"),
    ],
)
def test_output_beyond_memory_costs_seeks(form: tuple[str, ...], settings: list[str], seek_ratio: float) -> None:
    """The seeks alone are a lower bound, but for shorter seeks in a queue. The cases differ by a factor of 2 or more."""
    assert 0.9 < measure_shuffle_s(*form, *settings) / (SEEKS_S * seek_ratio) < 1.4


def create_outputs() -> tuple[DataCenter, LocalOutputs]:
    config = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"memory": "10GB"}})
    datacenter = DataCenter(Simulation(1), config)
    datacenter.machines[0].occupied.append(lambda: (0, 2 * GB, 0))
    return datacenter, LocalOutputs(datacenter, ShuffleConfig(read_ahead="100kB"))


def test_outputs_evict_older_ones_and_release_their_memory() -> None:
    datacenter, outputs = create_outputs()
    (machine,) = datacenter.machines
    for app in ("old", "new"):
        outputs.put(app, 0, 0, machine.disks[0], 5 * GB)
    assert outputs.cache.estimate_misses("new", 0, 0, part_bytes=GB, wave_ratio=1).bytes_ratio == 0
    assert machine.free_memory.limit_storage_cache(10 * GB) == 0
    outputs.end("new")
    assert outputs.cache.estimate_misses("old", 0, 0, part_bytes=GB, wave_ratio=1).bytes_ratio == 0.4
    assert machine.free_memory.limit_storage_cache(10 * GB) == 5 * GB
    machine.crash("test")
    machine.restart()
    assert machine.free_memory.limit_storage_cache(10 * GB) == 8 * GB


@pytest.mark.parametrize(("wave_ratio", "reads_ratio"), [(0.01, 0.1), (0.1, 0.1), (1, 0.91)])
def test_read_ahead_needs_memory_for_a_wave(wave_ratio: float, reads_ratio: float) -> None:
    datacenter, outputs = create_outputs()
    outputs.put("job", 0, 0, datacenter.machines[0].disks[0], 80 * GB)
    misses = outputs.cache.estimate_misses("job", 0, 0, part_bytes=10_000, wave_ratio=wave_ratio)
    assert misses.reads_ratio == pytest.approx(reads_ratio)
    assert misses.bytes_ratio == pytest.approx(min(1, 0.9 + 0.9 * wave_ratio))


@pytest.mark.slow
@pytest.mark.parametrize("form", [(), BATCHED], ids=["explicit", "batched"])
def test_workers_shrink_the_cache_of_the_chunk_servers(form: tuple[str, ...]) -> None:
    """Each server stores all 20 GB, which its cache would hold. A worker leaves it 10 GB."""
    scenario = """
extends: spark
name: shared-memory
duration: 8s
sample_every: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {memory: 30GB}}
pangu: {page_cache: 20GB, dataset: {bytes: 20GB, file_size: 100MB}}
load:
  - {kind: read, start: 4s, read_size: 4KiB, arrival: {kind: poisson, rate: 100/s}}
  - kind: fuxi-jobs
    clients: 1
    jobs: [{name: large, tasks: {hold: {instances: 3, time: 1m, resources: {memory: 20GB}}}}]
"""
    metrics = build(load_text(scenario, overrides=form)).run().metrics
    assert metrics["pangu.cache_hits_ratio"] == pytest.approx(0.5, abs=0.08)


def test_free_memory_agrees_with_a_list_of_pages() -> None:
    datacenter, _ = create_outputs()
    memory = datacenter.machines[0].free_memory
    random = Random(1)
    pages: list[str] = []
    for _ in range(500):
        file = random.choice(["a", "b", "other", "deletion"])
        count = random.randint(0, 4)
        if file == "deletion":
            memory.truncate("a", 0)
            pages = [page for page in pages if page != "a"]
            continue
        if file == "other":
            memory.pass_through(count * GB)
        else:
            memory.write(file, count * GB)
        pages = [*pages, *[file] * count][-8:]
        assert [memory.get_cached_bytes(name) for name in "ab"] == [pages.count(name) * GB for name in "ab"]


@pytest.mark.slow
@pytest.mark.parametrize("form", [(), BATCHED], ids=["explicit", "batched"])
def test_the_input_of_later_maps_evicts_output(form: tuple[str, ...]) -> None:
    """10 MB are free, enough for all output. But each wave of maps reads 16 MB, so only the last of three is cached."""
    settings = (
        "pangu.dataset={bytes: 144MB, file_size: 4MB}",
        "load[0].jobs[0].tasks.map.input={files: /dataset/*}",
        "cluster.machine.memory=6010MB",
        "fuxi.jobs.shuffle.read_ahead=0B",
    )
    assert measure_shuffle_s(*form, *settings) == pytest.approx(SEEKS_S * 2 / 3, rel=0.3)


@pytest.mark.slow
@EACH_FORM
def test_read_ahead_without_free_memory_only_costs_time(form: tuple[str, ...]) -> None:
    """Each read takes 12.7 ms to position, and 470 kB / 150 MB/s = 3.1 ms for the parts of others."""
    times_s = [
        measure_shuffle_s(*form, "cluster.machine.memory=6GB", f"fuxi.jobs.shuffle.read_ahead={size}", "duration=20s")
        for size in ("0B", "480kB")
    ]
    assert times_s[1] / times_s[0] == pytest.approx(1 + 3.1 / 12.7, rel=0.1)
