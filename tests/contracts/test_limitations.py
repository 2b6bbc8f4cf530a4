"""A known limitation is noted on the results that it affects, and only if its condition holds."""

import re
from fnmatch import fnmatchcase
from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.notes import list_load_values
from feitian_sim.kernel.measures.diagnostic import sort_diagnostics
from feitian_sim.kernel.measures.metric import STATISTICS, Tables
from feitian_sim.runtime.limitations import GENERAL, diagnose_limitations, select_names
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.metrics import list_declared_metrics
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import REPOSITORY

DECLARING = (
    "runtime.coordination",
    "pangu.limitations",
    "fuxi.limitations",
    "services.ots.storage_metrics",
    "services.rds.metrics",
)
LIMITATIONS = (
    *GENERAL,
    *(each for module in DECLARING for each in resolve_reference(f"feitian_sim.{module}:LIMITATIONS")),
)
BASE = "name: notes\nduration: 100s\ncluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1}}\npangu: {}\n"
SSD, BATCHED, ZONES = "cluster.machine.disk.seek=50us", "pangu.model=batched", "cluster.zones=2"
DATASET, FUXI = "pangu.dataset={bytes: 1GB}", "fuxi={}"
REPAIRED = {"pangu.time_at_risk_s": 100, "pangu.replicas_repaired_count": 9}
READS, WRITES = {"pangu.read_latency_s.p99": 0.01}, {"pangu.write_latency_s.mean": 0.001}
BLOCK_WRITES = {"pangu.block_write_latency_s.count": 1000, "pangu.block_write_latency_s.p50": 0.01}
FILES, BUSY_DISK = "load=[{kind: write, clients: 4, file_size: %s}]", {"hardware.busiest_disk_ratio": 0.95}
PUTS = "load=[{kind: nuwa, ratios: {put: 1}, clients: %s}]"
JOBS, CRASH = {"fuxi.job_completion_s.max": 9}, {"hardware.machine_crashes_count": 1}
GANG = (
    "load=[{kind: fuxi-jobs, clients: 1, jobs: [{kind: dag, name: j, tasks: {a: {instances: 2, time: 1s, gang: %s}}}]}]"
)
DATABASE = "rds={databases: [{name: db, storage: {buffer: %s}, dataset: {kind: bank}}]}"
#: For each limitation: settings and values with which it applies, and a setting or a value that removes its condition.
CASES: list[tuple[str, list[str], dict[str, float], str | dict[str, float]]] = [
    ("rpc-threads", [], READS | {"hardware.busiest_cpu_ratio": 0.7, "hardware.busiest_proxy_ratio": 0.4},
     {"hardware.busiest_cpu_ratio": 0.2}),
    ("congestion", [], READS | {"hardware.busiest_uplink_ratio": 0.9}, {"hardware.busiest_uplink_ratio": 0.6}),
    ("congestion", [SSD], READS | {"hardware.busiest_disk_ratio": 0.9}, "cluster.machine.disk.seek=8ms"),
    ("congestion", [], READS | {"hardware.busiest_uplink_ratio": 0.9}, {"pangu.read_latency_s.p99": 5}),
    ("client-zone", [ZONES, PUTS % 1], WRITES, {"pangu.write_latency_s.mean": 0.1}),
    ("cpu-costs", [], {"pangu.goodput_per_s": 1e5, "hardware.busiest_proxy_ratio": 1},
     {"hardware.busiest_proxy_ratio": 0.5}),
    ("coded-later", ["pangu.redundancy=rs-2-1"], WRITES, "pangu.coding.on_write=true"),
    ("direct-path", [FILES % "1GB"], {"pangu.write_bytes_per_s": 1e8, "hardware.busiest_nic_ratio": 1},
     "pangu.client.via_primary=true"),
    ("client-zone", [ZONES, PUTS % 1], WRITES, PUTS % 2),
    ("client-zone", [ZONES, PUTS % 8, "cluster.clients.machines=1"], WRITES, "cluster.clients.machines=2"),
    ("heartbeat-load", ["cluster.racks=1000"], {"hardware.busiest_cpu_ratio": 0.1}, "cluster.racks=4"),
    ("gpu-energy", ["cluster.machine.gpus=2"], {"hardware.energy_kwh": 1}, "cluster.machine.gpus=0"),
    ("low-fill", [], REPAIRED | {"pangu.fill_ratio": 0.01}, {"pangu.fill_ratio": 0.6}),
    ("page-cache", [DATASET], {"pangu.read_bytes_per_s": 1e8}, {"pangu.read_bytes_per_s": 1e6}),
    ("page-cache", [DATASET], {"pangu.read_bytes_per_s": 1e8}, "pangu.page_cache=0B"),
    ("direct-path", ["load=[{kind: write, clients: 1, file_size: 1GB}]"],
     {"pangu.write_bytes_per_s": 1e8, "hardware.busiest_client_nic_ratio": 1},
     {"hardware.busiest_client_nic_ratio": 0.4}),
    ("file-metadata", [FILES % "500kB"], WRITES | BUSY_DISK, FILES % "64MB"),
    ("file-metadata", [FILES % "500kB"], WRITES | BUSY_DISK, SSD),
    ("file-metadata", [FILES % "500kB"], WRITES | BUSY_DISK, {"hardware.busiest_disk_ratio": 0.1}),
    ("file-metadata", [FILES % "10MB", "pangu.redundancy=rs-4-2", "pangu.coding.on_write=true"], WRITES | BUSY_DISK,
     "pangu.coding.on_write=false"),
    ("no-spare-server", ["pangu.min_pieces=2", "cluster.racks=3", "cluster.machines_per_rack=1"],
     CRASH | {"pangu.append_latency_s.mean": 1}, "cluster.racks=4"),
    ("no-spare-server", ["pangu.min_pieces=1", "cluster.racks=3", "cluster.machines_per_rack=1"],
     {"hardware.machine_crashes_count": 2, "pangu.block_write_latency_s.mean": 1}, CRASH),
    ("journaled-writes", [], BLOCK_WRITES, SSD),
    ("journaled-writes", [], BLOCK_WRITES, "pangu.block_file.write_through=true"),
    # Eight disks of 8 / 50 us = 160,000 IOPS take 427,000 writes of three replicas a second.
    ("journaled-writes", [SSD, "cluster.machine.disk.queue_gain=8"], BLOCK_WRITES | {"pangu.goodput_per_s": 450_000},
     {"pangu.goodput_per_s": 400_000}),
    ("remote-reads", [SSD], {"pangu.read_latency_s.p50": 0.0002}, {"pangu.read_latency_s.p50": 0.01}),
    ("batched-master", [BATCHED], CRASH | {"pangu.requests_simulated_count": 9, "pangu.read_latency_s.max": 1},
     "pangu.model=explicit"),
    ("piecewise-repair", ["pangu.redundancy=rs-4-3"],
     REPAIRED | {"pangu.groups_degraded_max_count": 10, "pangu.replicas_repaired_count": 20},
     {"pangu.replicas_repaired_count": 10}),
    # Lazy repair waits until a stripe lacks two shards. At a threshold of 4, it repairs the first one at once.
    ("piecewise-repair", ["pangu.redundancy=rs-4-3", "pangu.repair.lazy_below=3"],
     REPAIRED | {"pangu.groups_degraded_max_count": 10, "pangu.replicas_repaired_count": 10},
     "pangu.repair.lazy_below=4"),
    ("zone-placement", [FUXI, "cluster.zones={count: 2, latency: 50ms}"], JOBS | {"hardware.cross_zone_bytes": 1e9},
     ZONES),
    ("job-masters", ["fuxi={application_master: {cores: 20}, schedule: {master_share: 0.5}}", GANG % "false"],
     {"fuxi.job_completion_s.mean": 50, "fuxi.makespan_s": 50, "fuxi.jobs_submitted_count": 3}, GANG % "true"),
    ("retry-delay", [FUXI], JOBS | {"fuxi.attempts_failed_count": 6, "fuxi.attempts_count": 7},
     {"fuxi.attempts_count": 700}),
    ("interference", [FUXI], JOBS | {"fuxi.backups_count": 2, "fuxi.cpu_used_ratio": 0.9}, {"fuxi.backups_count": 0}),
    ("grant-order", [FUXI], JOBS | CRASH | {"fuxi.job_wait_s.max": 5, "fuxi.job_completion_s.p50": 4}, "runs=5"),
    ("known-run-times", ["fuxi={schedule: {fairness: shortest-work}}"], JOBS, FUXI),
    ("colocation", [FUXI], READS | {"fuxi.jobs_submitted_count": 3, "fuxi.cpu_used_ratio": 0.9},
     {"fuxi.cpu_used_ratio": 0.1}),
    ("warm-start", [FUXI, "ots={storage: {cache: 8GiB}, tables: [{name: t, partitions: 4}]}"],
     {"ots.cache_hits_ratio": 0.7}, "ots.storage.cache=64MiB"),
    ("warm-start", [FUXI, "ecs={}", DATABASE % "6GiB"], {"rds.cache_hits_ratio": 0.7}, DATABASE % "128MiB"),
    ("lease-outage", [PUTS % 1],
     {"nuwa.sessions_expired_count": 1, "nuwa.elections_count": 1, "nuwa.write_pause_s": 9}, {"nuwa.write_pause_s": 1}),
]  # fmt: skip


def list_notes(settings: list[str], values: dict[str, float]) -> list[str]:
    # A later setting of the same key replaces the earlier one.
    loaded = load_text(BASE, overrides=list({setting.partition("=")[0]: setting for setting in settings}.values()))
    for name in values:
        loaded.metrics.split(name)
    facts = (
        {"hardware.machine_crashed": {"machine": np.array(["r0/m0"], dtype=object)}}
        if CRASH.keys() <= values.keys()
        else {}
    )
    tables = Tables(lambda kind: facts.get(kind, {}), duration_s=100)
    run = MeasuredRun(loaded.scenario, values, tables, loaded.create_policy, list_machines=lambda role: ["r0/m0"])
    own = [each for subsystem in loaded.scenario.measured for each in resolve_reference(subsystem.diagnose)(run)]
    return [note.code for note in sort_diagnostics((*own, *diagnose_limitations(run, GENERAL)))]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "settings", "values", "remedy"), CASES, ids=[case[0] for case in CASES])
def test_a_limitation_is_noted_only_under_its_condition(
    name: str, settings: list[str], values: dict[str, float], remedy: str | dict[str, float]
):
    assert name in list_notes(settings, values)
    changed = ([*settings, remedy], values) if isinstance(remedy, str) else (settings, values | remedy)
    assert name not in list_notes(*changed)


def test_the_documentation_and_the_cases_have_exactly_the_declared_limitations():
    page = (REPOSITORY / "docs" / "explanation" / "limitations.md").read_text(encoding="utf-8")
    documented = set(re.findall(r"(?m)[|,] `([a-z-]+)`(?=[^|\n]*\|$)", page))
    assert documented == {case[0] for case in CASES} == {limitation.name for limitation in LIMITATIONS}


def test_every_pattern_matches_a_value_and_every_note_fits_two_lines():
    suffixes = {True: [f".{statistic}" for statistic in STATISTICS], False: [""]}
    names = [metric.id + suffix for metric in list_declared_metrics(SUBSYSTEMS) for suffix in suffixes[metric.statistics]]
    patterns = [pattern for limitation in LIMITATIONS for pattern in limitation.patterns.split()]
    assert [pattern for pattern in patterns if not any(fnmatchcase(name, pattern) for name in names)] == []
    assert [each.name for each in LIMITATIONS if len(each.note) > 140] == []
    ids = [metric.id for metric in list_declared_metrics(SUBSYSTEMS)]
    for subsystem in SUBSYSTEMS:
        for pattern in subsystem.load_metrics.split():
            assert select_names(ids, pattern), pattern


@pytest.mark.slow
def test_no_note_or_warning_states_an_error_as_if_it_were_bounded():
    size = re.compile(r"\d|fold|twice|up to|at most|within")
    assert [limitation.note for limitation in LIMITATIONS if size.search(limitation.note)] == []
    bound = re.compile(r'(?m)^ *(?:\w+ = |yield |return )?f?"[^"\n]*(?:off by|up to|can be) \d+ ?(?:%|times).*')
    sources = (REPOSITORY / "feitian_sim").rglob("*.py")
    files = [path for path in sources if "config" not in path.name and path.parent.name != "config"]
    assert [line for path in files for line in bound.findall(path.read_text(encoding="utf-8"))] == []


@pytest.mark.parametrize(("fill", "first"), [(0.001, "low-fill"), (0.2, "journaled-writes")])
def test_the_largest_error_comes_first(fill: float, first: str):
    assert list_notes([], REPAIRED | BLOCK_WRITES | {"pangu.fill_ratio": fill})[0] == first


def test_the_table_of_loads_stands_only_for_the_systems_that_have_a_load():
    names = list_load_values(load_text(BASE, overrides=[PUTS % 1]).scenario, ["p50"])
    assert "nuwa.write_latency_s.p50" in names
    assert not select_names(names, "pangu.* nuwa.session*")


#: For each note that names a key: a setting that follows it.
ADVICE = {
    "client-zone": "load[0].clients_on={zone: z1}",
    "coded-later": "pangu.coding.on_write=true",
    "interference": "cluster.variation=shared",
    "job-masters": "fuxi.application_master={cores: 0, memory: 0B}",
    "journaled-writes": "pangu.block_file.write_through=true",
    "low-fill": "pangu.dataset.bytes=3TB",
    "page-cache": "pangu.page_cache=48GiB",
    "retry-delay": "fuxi.jobs.backoff=10s",
}


def test_following_a_note_brings_no_warning():
    advising = {each.name for each in LIMITATIONS if re.search(r"\w[._]\w+\)?$", each.note)}
    assert advising == set(ADVICE)
    loads = {
        "journaled-writes": ["load=[{kind: online, clients: 1, mix: {write: 1}}]"],
        "page-cache": ["load=[{kind: read, clients: 1}]"],
    }
    for name, advice in ADVICE.items():
        settings = next(case[1] for case in CASES if case[0] == name)
        assert load_text(BASE, overrides=[*settings, *loads.get(name, ()), advice]).warnings == (), name


STATEMENTS = REPOSITORY / "tests" / "data" / "statements"
FAST_SSD = [str(STATEMENTS / "note-hidden-although-latency-is-on-screen.yaml"), "--set=load[0].limit=20"]
COMPARED = ["compare", *FAST_SSD, "--runs=1", "--vary=pangu.replicas=2,3"]
LOSS = [BATCHED, DATASET, "load=[]", "duration=1h", "faults=[{kind: machine-loss, at: 1s, target: {machine: r0/m3}}]"]
LEASES = [str(STATEMENTS / "lease-note-misses-its-metric.yaml"), "--runs=4"]
LEASES += ["--set=nuwa.log.election_timeout=1s", "--set=nuwa.log.election_spread=1s"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "note"),
    [
        (["run", *FAST_SSD, "--set=show=[pangu.fill_ratio]"], "a local SSD"),
        (
            ["run", *FAST_SSD, "--set=show=[pangu.fill_ratio]", *(f"--set={key}" for key in LOSS)],
            "the disks are mostly empty",
        ),
        ([*COMPARED, "--metric=pangu.block_read_latency_s.p50"], "a local SSD"),
        ([*COMPARED, "--metric=pangu.fill_ratio"], None),
        (["run", *LEASES], "sessions expire sooner than in etcd: Nuwa's clients"),
    ],
    ids=["loads", "timeline", "compared", "not-compared", "expired-sessions"],
)
def test_a_note_is_printed_with_the_number_that_it_concerns(
    arguments: list[str], note: str | None, tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    assert invoke([*arguments, "-o", str(tmp_path), "-j", "1", "--no-figures"]) == 0
    screen = capsys.readouterr().out
    assert note in " ".join(screen.split()) if note else "\nNote " not in screen, screen


@pytest.mark.slow
def test_a_study_keeps_the_notes_of_its_variants(tmp_path: Path):
    path = tmp_path / "notes.yaml"
    fault = "faults: [{kind: machine-loss, at: 1s, target: {machine: r3/m1}}]\n"
    path.write_text(BASE + fault, encoding="utf-8")
    settings = [BATCHED, DATASET, "pangu.heartbeat.timeout=10s"]
    results = feitian_sim.compare(path, vary={"pangu.replicas": [2, 3]}, overrides=settings, output=tmp_path)
    assert any("mostly empty" in text and "pangu.time_at_risk_s" in names for text, names in results.notes.items())


@pytest.mark.slow
@pytest.mark.parametrize(("machine", "is_master"), [("r0/m0", True), ("r3/m1", False)])
def test_the_missing_election_is_noted_only_if_the_machine_of_a_master_went_down(machine: str, is_master: bool):
    fault = f"faults=[{{kind: machine-crash, at: 1s, target: {{machine: {machine}}}}}]"
    reads = "load=[{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 1/s}}]"
    result = build(load_text(BASE, overrides=[BATCHED, DATASET, fault, reads])).run()
    assert ("batched-master" in [diagnostic.code for diagnostic in result.diagnostics]) == is_master


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize("lost", [1, 2])
def test_both_models_note_several_missing_pieces_only_after_several_losses(model: str, lost: int):
    faults = [f"{{kind: machine-loss, at: 1s, target: {{machine: r{rack}/m1}}}}" for rack in range(lost)]
    pangu = (
        f"model: {model}, redundancy: rs-3-2, chunk_size: 1MiB, dataset: {{bytes: 120MiB}}, heartbeat: {{timeout: 9s}}"
    )
    loaded = load_text(BASE, overrides=[f"pangu={{{pangu}}}", "cluster.racks=5", f"faults=[{', '.join(faults)}]"])
    names = [diagnostic.code for diagnostic in build(loaded).run().diagnostics]
    assert ("piecewise-repair" in names) == (lost > 1)
