"""The table of designs agrees with runs that take none of its shortcuts."""

import json
import statistics
from operator import attrgetter
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import observe, reload, reload_steady
from feitian_sim.experiments.planning.model import Section
from feitian_sim.experiments.planning.risk.assumptions import describe_assumptions
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.planning.table.rows import list_cells
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.pangu.batched.table.weights import choose_row_multiple
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.layouts import find_room

pytestmark = pytest.mark.slow

_WRITERS = {"kind": "write", "name": "w", "file_size": "8MB", "clients": 24}
_MINUTE = ("warmup=30s", "duration=90s")


def load_scenario(
    folder: Path, cluster: dict[str, Any], pangu: dict[str, Any], *loads: dict[str, Any], **keys: str
) -> Loaded:
    path = folder / "scenario.yaml"
    scenario = {"name": "test", "duration": "2m", "cluster": cluster, "pangu": {"model": "batched"} | pangu}
    path.write_text(json.dumps(scenario | {"load": loads} | keys))
    return load(path, lint=False)


def load_writers(folder: Path, **keys: Any) -> Loaded:
    cluster = {"racks": 6, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"capacity": "4TB"}}}
    return load_scenario(
        folder, cluster, {"dataset": {"bytes": "16TB"}, "heartbeat": {"timeout": "10s"}}, _WRITERS | keys
    )


def measure_write_rate(loaded: Loaded, *settings: str) -> float:
    return observe(loaded, 0, [*_MINUTE, *settings]).record.metrics["pangu.write_bytes_per_s"]


@pytest.mark.release
def test_writers_get_the_throughput_and_the_repair_time_of_a_run(tmp_path: Path) -> None:
    """The explicit model serves 72.8 requests a second. An unsampled run repairs a fiftieth of the data in 11.2 min."""
    loaded = load_writers(tmp_path)
    sections = [Section.INCIDENTS, Section.CLIENTS]
    assessment = assess(Design(loaded), describe_assumptions(loaded, "rack"), sections, ["rack"])
    assert assessment.clients.throughput_before_per_s == pytest.approx(72.8, rel=0.05)
    assert assessment.clients.p99_before_s["write"] == pytest.approx(0.7, rel=0.2)
    assert max(loss.at_risk_s for loss in assessment.incidents["rack"]) == pytest.approx(50 * 11.2 * 60, rel=0.25)


def time_last_machines(loaded: Loaded, max_pieces: int | None) -> list[float]:
    design = Design(reload(loaded, f"pangu.max_pieces={max_pieces or 'null'}", lint=False))
    losses = [design.losses.lose("machine", name).loss for name in design.losses.units["machine"].names[-4:]]
    return [loss.at_risk_s for loss in losses]


@pytest.mark.parametrize("placement", ["pangu", "node-group"])
def test_a_heavy_row_of_a_code_waits_for_clients_when_it_writes(tmp_path: Path, placement: str) -> None:
    """The reads keep the disks about 45 % busy, which more than doubles the time of each rebuilt piece's write."""
    cluster = {"racks": 10, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "500GB"}}}
    pangu = {"redundancy": "rs-4-2", "placement": placement, "dataset": {"fill": "50%"}}
    reads = {"kind": "read", "read_size": "4MB", "arrival": {"kind": "poisson", "rate": "240/s"}}
    loaded = load_scenario(tmp_path, cluster, pangu, reads)
    assert sum(time_last_machines(loaded, 14_000)) == pytest.approx(sum(time_last_machines(loaded, 10**9)), rel=0.08)


@pytest.mark.parametrize(
    ("keys", "reads"),
    [
        ({}, {"read_size": "4MB", "arrival": {"kind": "poisson", "rate": "150/s"}}),
        ({}, {"read_size": "64kB", "arrival": {"kind": "poisson", "rate": "250/s"}}),
        ({"extends": "ceph"}, None),
    ],
    ids=["large reads", "small reads", "ceph"],
)
def test_heavy_rows_of_a_code_share_saturated_disks_as_single_rebuilds_do(
    tmp_path: Path, keys: dict[str, str], reads: dict[str, Any] | None
) -> None:
    """Each disk both reads and writes for the repair. Rows that did both at once took 25 to 48 % too long."""
    cluster = {"racks": 9, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "240GB"}}}
    pangu = {"redundancy": "rs-4-2", "chunk_size": "16MB", "dataset": {"fill": "10%"}, "repair": {"delay": "0s"}}
    loads = [] if reads is None else [{"kind": "read"} | reads]
    loaded = load_scenario(tmp_path, cluster, pangu | {"heartbeat": {"timeout": "10s"}}, *loads, **keys)
    assert sum(time_last_machines(loaded, 6_750)) == pytest.approx(sum(time_last_machines(loaded, 10**9)), rel=0.06)


def load_small_coded_writes(folder: Path) -> Loaded:
    cluster = {"racks": 11, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "120GB"}}}
    pangu = {"redundancy": "rs-4-2", "coding": {"on_write": True}, "chunk_size": "16MB", "dataset": {"fill": "10%"}}
    writes = {"kind": "write", "file_size": "250kB", "arrival": {"kind": "poisson", "rate": "63/s"}}
    return load_scenario(folder, cluster, pangu | {"heartbeat": {"timeout": "10s"}}, writes)


def test_the_mean_of_small_writes_slows_a_repair_as_their_requests_do(tmp_path: Path) -> None:
    """With all requests, the repair takes 293 to 308 s."""
    assert time_last_machines(load_small_coded_writes(tmp_path), None) == pytest.approx([300] * 4, rel=0.06)


def test_reads_that_hit_the_cache_do_not_slow_the_repair_of_the_table(tmp_path: Path) -> None:
    """The cache holds all data. Without it, these reads would keep the disks 60 % busy."""
    cluster = {"racks": 6, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "100GB"}}}
    pangu = {"dataset": {"fill": "30%"}, "page_cache": "64GB", "heartbeat": {"timeout": "10s"}}
    reads = {"kind": "read", "read_size": "64kB", "arrival": {"kind": "poisson", "rate": "300/s"}}

    def time_worst_repair(*loads: dict[str, Any]) -> float:
        loaded = load_scenario(tmp_path, cluster, pangu, *loads)
        assessment = assess(Design(loaded), describe_assumptions(loaded, "rack"), [Section.INCIDENTS], ["rack"])
        return max(loss.at_risk_s for loss in assessment.incidents["rack"])

    idle_s = time_worst_repair()
    assert time_worst_repair(reads) == pytest.approx(idle_s, rel=0.1)
    assert time_worst_repair({"kind": "read", "read_size": "64kB", "clients": 12}) == pytest.approx(idle_s, rel=0.1)


@pytest.mark.release
@pytest.mark.parametrize(("placement", "racks", "disks"), [("node-group", 30, 1), ("hdfs", 60, 4)])
def test_the_only_sources_of_two_replicas_are_not_crowded_by_chance(
    tmp_path: Path, placement: str, racks: int, disks: int
) -> None:
    cluster = {"racks": racks, "machines_per_rack": 2, "machine": {"disks": disks, "disk": {"capacity": "4TB"}}}
    loaded = load_scenario(tmp_path, cluster, {"replicas": 2, "placement": placement, "dataset": {"fill": "60%"}})
    assert max(time_last_machines(loaded, None)) == pytest.approx(max(time_last_machines(loaded, 10**9)), rel=0.05)


def test_the_few_partners_of_a_node_group_are_not_crowded_by_chance(tmp_path: Path) -> None:
    """Each of the 11 sources has about 110 rows. Drawn at random, they would crowd one source, which ends last."""
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "480GB"}}}
    pangu = {"replicas": 2, "placement": "node-group", "chunk_size": "16MB", "dataset": {"fill": "10%"}}
    loaded = load_scenario(tmp_path, cluster, pangu | {"heartbeat": {"timeout": "10s"}})
    seeded = [load(loaded.origin, seed=seed, lint=False) for seed in range(5)]
    weighted_s, single_s = (sum(sum(time_last_machines(each, pieces)) for each in seeded) for pieces in (14_400, 10**9))
    assert weighted_s == pytest.approx(single_s, rel=0.04)


@pytest.mark.release
def test_the_only_target_in_a_rack_of_two_machines_is_not_crowded_by_chance(tmp_path: Path) -> None:
    cluster = {"racks": 60, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "8TB"}}}
    pangu = {"placement": "hdfs", "dataset": {"fill": "60%"}, "heartbeat": {"timeout": "10s"}}
    loaded = load_scenario(tmp_path, cluster, pangu)
    assert sum(time_last_machines(loaded, None)) == pytest.approx(sum(time_last_machines(loaded, 10**9)), rel=0.06)


@pytest.mark.parametrize(("rack_sizes", "multiple"), [((2, 2, 2, 2, 12), 4), ((1, 1, 3, 3, 3), 1), ((3, 3, 3), 1)])
def test_each_rack_decides_whether_its_copies_have_a_spare_target(
    tmp_path: Path, rack_sizes: tuple[int, ...], multiple: int
) -> None:
    rows = [f"m{rack}-{number},rack{rack}" for rack, size in enumerate(rack_sizes) for number in range(size)]
    (tmp_path / "machines.csv").write_text("\n".join(["name,rack", *rows]))
    cluster = {"machine_list": {"file": "machines.csv"}}
    loaded = load_scenario(tmp_path, cluster, {"placement": "hdfs", "dataset": {"fill": "10%"}})
    scenario = loaded.scenario
    assert choose_row_multiple(scenario.pangu, scenario.cluster, loaded.create_policy("pangu.placement")) == multiple


@pytest.mark.parametrize(("max_pieces", "is_warned"), [("3000", True), ("null", False), ("100000", False)])
def test_a_stated_table_that_is_too_small_for_times_gets_a_warning(
    tmp_path: Path, max_pieces: str, is_warned: bool
) -> None:
    cluster = {"racks": 6, "machines_per_rack": 1, "machine": {"disks": 1}}
    loaded = load_scenario(tmp_path, cluster, {"dataset": {"fill": "60%"}})
    design = Design(reload(loaded, f"pangu.max_pieces={max_pieces}", lint=False))
    assess(design, describe_assumptions(loaded, "rack"), [Section.INCIDENTS], ["rack"])
    assert any("pangu.max_pieces" in each.message for each in design.diagnostics) == is_warned


def test_heavy_rows_do_not_send_writes_to_a_few_servers(tmp_path: Path) -> None:
    loaded = load_writers(tmp_path, overwrite_after=256)
    unweighted = measure_write_rate(loaded, "pangu.dataset.bytes=1TB")
    assert measure_write_rate(loaded, "pangu.max_pieces=12000") == pytest.approx(unweighted, rel=0.1)


def test_heavy_rows_do_not_send_writes_to_a_few_disks_of_a_server(tmp_path: Path) -> None:
    """The last chunk of each file is short, so equally many rows leave the disks of a server unequally full."""
    cluster = {"racks": 4, "machines_per_rack": 1, "machine": {"disks": 6, "disk": {"capacity": "16TB"}}}
    pangu = {"placement": "rack-spread", "dataset": {"fill": "70%", "file_size": "70MB"}}
    loaded = load_scenario(tmp_path, cluster, pangu, _WRITERS | {"overwrite_after": 256})
    unweighted = measure_write_rate(loaded, "pangu.dataset.fill=1%")
    assert measure_write_rate(loaded, "pangu.max_pieces=6144") == pytest.approx(unweighted, rel=0.1)


@pytest.mark.parametrize("budget", [5_000, 1_000_000])
def test_the_few_small_files_of_a_steady_load_spread_as_all_its_files_would(tmp_path: Path, budget: int) -> None:
    """Servers differ by a few chunks, which 256 files of 256 kB cannot level."""
    cluster = {"racks": 6, "machines_per_rack": 2, "machine": {"disks": 1}}
    loaded = load_scenario(tmp_path, cluster, {"dataset": {"bytes": "100GB"}}, _WRITERS | {"file_size": "256kB"})
    steady_rate = measure_write_rate(reload_steady(loaded, lint=False), f"pangu.request_budget={budget}")
    assert steady_rate == pytest.approx(measure_write_rate(loaded), rel=0.1)


@pytest.mark.release
def test_windows_keep_the_crowding_of_writes_during_a_repair(tmp_path: Path) -> None:
    """Writes go to the servers whose next copy has not arrived. With all requests, the repair takes 820 to 880 s."""
    kinds = [{"name": "old", "racks": 10}, {"name": "new", "racks": 2, "machine": {"disks": 2}}]
    machine = {"disks": 1, "disk": {"preset": "hdd-2tb", "capacity": "384GB"}}
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": machine, "machines": kinds}
    pangu = {"replicas": 2, "chunk_size": "64MB", "dataset": {"fill": "25%"}, "heartbeat": {"timeout": "10s"}}
    reads = {"kind": "read", "read_size": "2MB", "arrival": {"kind": "poisson", "rate": "89/s"}}
    loaded = load_scenario(tmp_path, cluster, pangu, reads, _WRITERS | {"file_size": "2MB", "clients": 4})
    loss = "faults=[{kind: machine-loss, at: 60s, target: {rack: r10, mode: all}}]"
    done = observe(loaded, 0, [loss, "duration=30min", "baseline=false", "pangu.request_budget=10000"])
    assert done.record.metrics["pangu.time_at_risk_s"] == pytest.approx(850, rel=0.15)


@pytest.mark.release
def test_the_copies_of_heavy_rows_arrive_in_steps_even_if_all_writes_are_simulated(tmp_path: Path) -> None:
    """Writes crowd the servers whose next chunk has not arrived. Evenly spread writes slowed the repair by 30 %."""
    cluster = {"racks": 8, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "480GB"}}}
    pangu = {"replicas": 2, "chunk_size": "16MB", "dataset": {"fill": "10%"}, "heartbeat": {"timeout": "10s"}}
    loaded = load_scenario(tmp_path, cluster, pangu, _WRITERS | {"file_size": "2MB", "clients": 4})
    settings = ["faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m1}}]", "duration=3min", "baseline=false"]
    weighted_s, single_s = (
        observe(loaded, 0, [*settings, f"pangu.max_pieces={pieces}"]).record.metrics["pangu.time_at_risk_s"]
        for pieces in (9_600, 10**9)
    )
    assert weighted_s == pytest.approx(single_s, rel=0.1)


def observe_repair_beside_writers(folder: Path, *, clients: int, placement: str = "pangu") -> RunRecord:
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "960GB"}}}
    pangu = {"placement": placement, "chunk_size": "64MB", "dataset": {"fill": "2%"}, "heartbeat": {"timeout": "10s"}}
    loaded = load_scenario(folder, cluster, pangu, _WRITERS | {"clients": clients, "start": "57s"})
    loss = "faults=[{kind: machine-loss, at: 60s, target: {machine: r8/m0}}]"
    return observe(loaded, 0, [loss, "duration=5min", "baseline=false"]).record


@pytest.mark.release
@pytest.mark.parametrize(("clients", "explicit_s"), [(3, 65), (6, 88), (8, 109)])
def test_single_copies_do_not_fill_all_servers_in_lockstep(tmp_path: Path, clients: int, explicit_s: float) -> None:
    """In lockstep no server lags, so the writes spread evenly and slowed the repair by 28 to 44 %."""
    record = observe_repair_beside_writers(tmp_path, clients=clients)
    assert record.metrics["pangu.time_at_risk_s"] == pytest.approx(explicit_s, rel=0.12)


@pytest.mark.release
@pytest.mark.parametrize(
    ("clients", "placement", "is_warned"), [(12, "pangu", True), (6, "pangu", False), (12, "random", False)]
)
def test_a_run_warns_about_a_repair_beside_saturating_writes(
    tmp_path: Path, clients: int, placement: str, is_warned: bool
) -> None:
    """Only in the first case does the explicit model disagree: it takes 185 s instead of 120 s."""
    diagnostics = observe_repair_beside_writers(tmp_path, clients=clients, placement=placement).diagnostics
    assert any(each.code == "saturating-writes" for each in diagnostics) == is_warned


@pytest.mark.release
def test_the_copies_of_heavy_rows_arrive_as_irregularly_as_single_ones(tmp_path: Path) -> None:
    """With single chunks and all requests, the repair takes 204 to 216 s. Regular arrivals gave a median of 232 s."""
    cluster = {"racks": 10, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "480GB"}}}
    pangu = {"chunk_size": "64MB", "dataset": {"fill": "10%"}, "heartbeat": {"timeout": "10s"}}
    pangu |= {"max_pieces": 3000, "request_budget": 10_000}
    loaded = load_scenario(tmp_path, cluster, pangu, _WRITERS | {"file_size": "2MB", "clients": 17})
    settings = ["faults=[{kind: machine-loss, at: 5s, target: {machine: r6/m0}}]", "duration=6min", "baseline=false"]
    times_s = [observe(loaded, run, settings).record.metrics["pangu.time_at_risk_s"] for run in range(6)]
    assert statistics.median(times_s) == pytest.approx(210, rel=0.05)


def test_closed_loads_slow_each_other_in_the_mean_load(tmp_path: Path) -> None:
    """Two loads of equal clients are one load of all of them. Each by itself would take 55 % of the disks' time."""
    cluster = {"racks": 8, "machines_per_rack": 1, "machine": {"disks": 4, "disk": {"capacity": "1TB"}}}
    reads = {"kind": "read", "read_size": "64MB"}
    halves = [reads | {"name": name, "clients": 32} for name in ("first", "second")]
    together_s, apart_s = (
        time_last_machines(load_scenario(tmp_path, cluster, {"dataset": {"fill": "20%"}}, *loads), None)
        for loads in ([reads | {"clients": 64}], halves)
    )
    assert apart_s == pytest.approx(together_s, rel=0.03)


@pytest.mark.release
@pytest.mark.parametrize(
    ("placement", "read_size", "rate"),
    [
        # The other racks take over the reads: their disks go from 40 to 53 % busy.
        ("copyset", "64KiB", "490/s"),
        # Likewise from 55 to 74 %, if queues did not shorten the seeks.
        ("pangu", "1MiB", "450/s"),
    ],
)
def test_a_repair_of_the_durability_analysis_takes_as_long_as_beside_all_requests(
    tmp_path: Path, placement: str, read_size: str, rate: str
) -> None:
    cluster = {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"capacity": "1TB"}}}
    pangu = {"placement": placement, "dataset": {"bytes": "40GB"}, "heartbeat": {"timeout": "5s"}}
    reads = {"kind": "read", "read_size": read_size, "arrival": {"kind": "poisson", "rate": rate}}
    loss = "faults=[{kind: machine-loss, at: 10s, target: {rack: r3, mode: all}}]"
    loaded = reload(load_scenario(tmp_path, cluster, pangu, reads, duration="10m"), loss, lint=False)
    metrics = observe(loaded, 0, ["baseline=false", "pangu.request_budget=1000000"]).record.metrics
    after_detection_s = metrics["pangu.time_at_risk_s"] - 5
    assert BatchedRuns(loaded).simulate(0).recovery_max_s == pytest.approx(after_detection_s, rel=0.15)


@pytest.mark.parametrize("placement", ["random", "rack-spread"])
def test_the_unit_with_the_most_heavy_rows_has_no_longer_repair_than_its_chunks(tmp_path: Path, placement: str) -> None:
    cluster = {"racks": 10, "machines_per_rack": 3, "machine": {"disks": 1, "disk": {"capacity": "2TB"}}}
    loaded = load_scenario(tmp_path, cluster, {"placement": placement, "dataset": {"fill": "40%"}})
    designs = (Design(reload(loaded, f"pangu.max_pieces={pieces}", lint=False)) for pieces in (9_000, 10**9))
    weighted, single = (design.losses.list_losses("machine").values() for design in designs)
    for measure in (attrgetter("at_risk_s"), attrgetter("rebuilt_bytes")):
        assert max(map(measure, weighted)) == pytest.approx(max(map(measure, single)), rel=0.025)


@pytest.mark.parametrize(
    ("placement", "racks", "machines_per_rack", "redundancy", "level"),
    [
        ("copyset", 8, 2, "replicas-3", "disk"),
        ("copyset", 14, 1, "rs-4-2", "machine"),
        ("tiered", 8, 2, "rs-4-2", "machine"),
    ],
)
def test_the_few_units_that_are_lost_under_copysets_include_the_one_that_needs_most_room(
    tmp_path: Path, placement: str, racks: int, machines_per_rack: int, redundancy: str, level: str
) -> None:
    machine = {"disks": 2, "disk": {"capacity": "500GB"}}
    cluster = {"racks": racks, "machines_per_rack": machines_per_rack, "machine": machine}
    pangu = {"placement": placement, "redundancy": redundancy, "dataset": {"fill": "20%"}}
    for run in range(3):
        losses = Design(load_scenario(tmp_path, cluster, pangu), run).losses
        names = losses.units[level].names
        fills = list(losses.lose_level(level))
        assert len(fills) < len(names) / 2
        worst_ratio = max(losses.lose(level, name).ratio for name in names)
        assert max(fill.ratio for fill in fills) == pytest.approx(worst_ratio, rel=0.015)


@pytest.mark.release
@pytest.mark.parametrize(
    ("placement", "writes", "is_withheld"),
    [
        ("pangu", {"file_size": "250kB"}, True),
        ("two-choices", {"file_size": "250kB"}, True),
        ("rack-spread", {"file_size": "250kB"}, False),
        ("pangu", {"file_size": "8MB"}, False),
        ("pangu", {"file_size": "250kB", "think": "5s"}, False),
    ],
)
def test_the_table_withholds_what_the_crowding_of_small_writes_decides(
    tmp_path: Path, placement: str, writes: dict[str, str], is_withheld: bool
) -> None:
    """Only a heavy load of small writes, under a policy that prefers emptier servers, crowds those that lag."""
    cluster = {"racks": 9, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "4TB"}}}
    pangu = {"placement": placement, "dataset": {"fill": "50%"}, "request_budget": 10_000}
    loaded = load_scenario(tmp_path, cluster, pangu, _WRITERS | writes)
    assumptions = describe_assumptions(loaded, "rack")
    cells = list_cells([assess(Design(loaded), assumptions, [Section.INCIDENTS, Section.CLIENTS], ["rack"])], assumptions)
    assert cells["design.throughput_before_per_s"].value is not None
    assert cells["design.rack_at_risk_s"].value is not None
    during = cells["design.throughput_repair_per_s"]
    assert (during.value is None, "small writes crowd" in during.reason) == (is_withheld, is_withheld)


@pytest.mark.parametrize(("request_budget", "is_warned"), [(5_000, True), (10**9, False)])
def test_a_run_warns_if_its_windows_miss_the_crowding_of_small_writes(
    tmp_path: Path, request_budget: int, is_warned: bool
) -> None:
    cluster = {"racks": 9, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "200GB"}}}
    pangu = {"dataset": {"fill": "10%"}, "heartbeat": {"timeout": "10s"}, "request_budget": request_budget}
    loaded = load_scenario(tmp_path, cluster, pangu, _WRITERS | {"file_size": "250kB"})
    loss = "faults=[{kind: machine-loss, at: 5s, target: {rack: r4, mode: all}}]"
    diagnostics = observe(loaded, 0, [loss, "baseline=false"]).record.diagnostics
    assert any("small writes crowd" in each.message for each in diagnostics) == is_warned


def test_a_machine_that_has_lost_a_disk_is_no_peer_of_those_that_had_one_less(tmp_path: Path) -> None:
    """It holds no other replica of the lost chunks, so it gains more than they do. That is no noise of the rows."""
    kinds = [{"name": "old", "racks": 10}, {"name": "new", "racks": 2, "machine": {"disks": 2}}]
    machine = {"disks": 1, "disk": {"preset": "ssd-1tb", "capacity": "400GB"}}
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": machine, "machines": kinds}
    loaded = load_scenario(
        tmp_path, cluster, {"placement": "two-choices", "chunk_size": "16MB", "dataset": {"fill": "70%"}}
    )
    designs = (Design(reload(loaded, f"pangu.max_pieces={pieces}", lint=False)) for pieces in (54_000, 10**9))
    weighted, single = (design.losses.lose("disk", "r11/m0/d0").ratio for design in designs)
    assert weighted == pytest.approx(single, rel=0.01)


def load_overloading_writes(folder: Path, request_budget: int) -> Loaded:
    """The disks serve these writes, but not beside a repair. With all requests, the repair takes 730 to 990 s."""
    cluster = {"racks": 10, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "960GB"}}}
    pangu = {"placement": "two-choices", "chunk_size": "64MB", "dataset": {"fill": "10%"}}
    pangu |= {"heartbeat": {"timeout": "10s"}, "request_budget": request_budget}
    reads = {"kind": "read", "read_size": "250kB", "think": "50ms", "clients": 5}
    writes = {"kind": "write", "file_size": "8MB", "arrival": {"kind": "poisson", "rate": "7.72/s"}}
    return load_scenario(folder, cluster, pangu, reads, writes)


@pytest.mark.release
def test_a_run_withholds_the_time_of_a_repair_beside_a_shortened_backlog(tmp_path: Path) -> None:
    loss = "faults=[{kind: machine-loss, at: 60s, target: {rack: r0, mode: all}}]"
    done = observe(load_overloading_writes(tmp_path, 20_000), 0, [loss, "duration=20min", "baseline=false"])
    assert "pangu.time_at_risk_s" not in done.record.metrics
    assert "pangu.repair_write_latency_s.p99" not in done.record.metrics


@pytest.mark.release
@pytest.mark.parametrize(("max_pieces", "is_withheld"), [(1_200, True), (10**9, False)])
def test_heavy_rows_do_not_give_the_p99_of_writes_that_pile_up_beside_a_repair(
    tmp_path: Path, max_pieces: int, is_withheld: bool
) -> None:
    """With single chunks, the p99 is 2.7 to 3.6 s. Weighted rows gave 1.5 to 12.8 s, although no request was skipped."""
    cluster = {"racks": 8, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "480GB"}}}
    pangu = {"chunk_size": "64MB", "dataset": {"fill": "10%"}, "heartbeat": {"timeout": "10s"}, "max_pieces": max_pieces}
    writes = {"kind": "write", "file_size": "2MB", "arrival": {"kind": "poisson", "rate": "50/s"}}
    loss = "faults=[{kind: disk-fail, at: 5s, target: {disk: r0/m0/d0}}]"
    done = observe(load_scenario(tmp_path, cluster, pangu, writes), 0, [loss, "duration=5min", "baseline=false"])
    assert "pangu.time_at_risk_s" in done.record.metrics
    assert ("pangu.repair_write_latency_s.p99" not in done.record.metrics) == is_withheld


@pytest.mark.parametrize("placement", ["rendezvous", "crush"])
def test_the_mean_of_a_load_does_not_decide_which_disk_a_repair_fills(tmp_path: Path, placement: str) -> None:
    """A run with all these requests fills the fullest disk within 1 % of a run without them."""
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 2, "disk": {"capacity": "480GB"}}}
    pangu = {"placement": placement, "dataset": {"fill": "50%"}}
    writes = {"kind": "write", "file_size": "250kB", "arrival": {"kind": "poisson", "rate": "70/s"}}
    idle, busy = (find_room(load_scenario(tmp_path, cluster, pangu, *loads), "disk") for loads in ([], [writes]))
    assert busy.usable_bytes == pytest.approx(idle.usable_bytes, rel=0.005)


def test_the_reserve_for_one_of_100_racks_is_one_percent(tmp_path: Path) -> None:
    """A machine adds only half as much to each other disk, although its rack mate is then a server without peers."""
    cluster = {"racks": 100, "machines_per_rack": 2, "machine": {"disks": 3, "disk": {"capacity": "16TB"}}}
    room = find_room(load_scenario(tmp_path, cluster, {"placement": "rack-spread", "dataset": {"fill": "70%"}}), "rack")
    assert room.usable_bytes / room.capacity_bytes == pytest.approx(0.99, abs=0.003)
    assert room.limited_by.level == "rack"


@pytest.mark.parametrize("placement", [{"placement": "tiered"}, {"placement": "copyset", "spread": {"rack": 1}}])
def test_the_rows_of_copysets_give_the_reserve_of_single_chunks(tmp_path: Path, placement: dict[str, Any]) -> None:
    """The few substitutes of a lost server have no peers, by which their noise could be judged."""
    cluster = {"racks": 11, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "4TB"}}}
    pangu = {"dataset": {"fill": "40%"}} | placement
    coarse, fine = (
        find_room(load_scenario(tmp_path, cluster, pangu | {"max_pieces": pieces}), "rack") for pieces in (5_000, 10**7)
    )
    assert coarse.usable_bytes == pytest.approx(fine.usable_bytes, rel=0.015)


def test_the_chance_by_which_a_cell_gets_more_rows_costs_no_capacity(tmp_path: Path) -> None:
    """Equal cells of equal servers fill evenly. In this run, one has 3 % more rows."""
    cluster = {"racks": 12, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "16TB"}}}
    pangu = {"placement": "cell", "redundancy": "rs-4-2", "dataset": {"fill": "80%"}, "max_pieces": 60_000}
    design = Design(load_scenario(tmp_path, cluster, pangu), 96)
    layout = design.runs.layout
    cell_bytes = np.bincount(layout.policy.pools(layout.view), layout.used_bytes)
    assert cell_bytes.max() / cell_bytes.mean() > 1.025
    assert design.losses.fills.estimate_bytes().max() == pytest.approx(layout.used_bytes.mean(), rel=0.01)


def test_the_worst_repair_includes_the_election_of_a_master(tmp_path: Path) -> None:
    """The election takes about 3 s, which is more than chance adds to any of these short repairs."""
    cluster = {"racks": 11, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"preset": "ssd-1tb"}}}
    design = Design(load_scenario(tmp_path, cluster, {"placement": "hdfs", "dataset": {"fill": "2%"}}))
    names = design.losses.units["disk"].names
    chosen = design.losses.list_losses("disk").values()
    every = design.losses.list_losses("disk", dict.fromkeys(names, 1.0)).values()
    assert len(chosen) < len(names) / 4
    assert max(loss.at_risk_s for loss in chosen) == max(loss.at_risk_s for loss in every)


@pytest.mark.parametrize("placement", ["node-group", "cell"])
def test_a_repair_of_heavy_rows_in_fixed_groups_rebuilds_the_real_bytes(tmp_path: Path, placement: str) -> None:
    """Each machine has 40 % of 2 TB. Chance scatters its 300 rows by 6 %."""
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"capacity": "2TB"}}}
    pangu = {"placement": placement, "dataset": {"fill": "40%"}, "max_pieces": 3_600}
    design = Design(load_scenario(tmp_path, cluster, pangu))
    losses = design.losses.list_losses("machine").values()
    assert [loss.rebuilt_bytes for loss in losses] == pytest.approx([0.8e12] * 12, rel=0.03)
