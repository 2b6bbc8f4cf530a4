"""Loads and systems that run together do not disturb each other: without a fault and at low rates, no request fails."""

from random import Random

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.requests import find_requests
from tests.support.paths import REPOSITORY

CLUSTER = """
name: combination
duration: 40s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {}
pangu: {dataset: {bytes: 64MiB, file_size: 8MiB}}
"""
SECTIONS = {
    "fuxi": "{}",
    "ots": "{tables: [{name: usertable, records: 1000, partitions: 4}]}",
    "oss": "{}",
    "ecs": "{}",
    "rds": "{databases: [{name: orders, cores: 1, memory: 2GiB, dataset: {kind: records}}]}",
    "ace": "{applications: [{name: shop, instances: 1, pages: {home: {steps: [{kind: compute, time: 20ms}]}}}]}",
    "odps": "{tables: [{name: shops, file: scenarios/services/shops.csv}]}",
}
RATE = "arrival: {kind: poisson, rate: 1/s}"
#: By kind of load: the sections that the load needs, and its keys.
LOADS = {
    "read": ("", f"read_size: 1MiB, {RATE}"),
    "write": ("", f"file_size: 1MiB, lifetime: 5s, {RATE}"),
    "append": ("", f"record_size: 4KiB, {RATE}"),
    "mix": ("", f"ratios: {{read: 4, write: 2, rename: 1, delete: 1}}, file_size: 1MiB, read_size: 64KiB, {RATE}"),
    "online": ("", f"processes: 1, mix: {{write: 1, write_size: 4KiB}}, {RATE}"),
    "nuwa": ("", f"sessions: 2, ratios: {{get: 1, put: 1}}, {RATE}"),
    "lock": ("", "clients: 2, locks: 1, hold: 100ms, think: 2s"),
    "fuxi-jobs": (
        "fuxi",
        "clients: 1, think: 5s, jobs: [{name: scan, tasks: {scan: {input: {bytes: 64MiB}, time: 100ms, workers: 2}}}]",
    ),
    "ycsb": ("fuxi ots", f"workload: a, {RATE}"),
    "objects": ("fuxi ots oss", f"objects: 20, size: 50kB, {RATE}"),
    "odps-queries": ("fuxi ots odps", "clients: 1, think: 5s, queries: {count: SELECT count(*) AS shops FROM shops}"),
    "ecs-instances": ("fuxi ecs", "program: idle, lifetime: 10s, arrival: {kind: constant, rate: 6/min}"),
    "rds-oltp": ("fuxi ecs rds", f"database: orders, weights: {{insert_record: 1}}, {RATE}"),
    "web": ("fuxi ecs ace", f"application: shop, {RATE}"),
}


def list_failed_loads(kinds: list[str], seed: int = 1) -> list[str]:
    """Run one load of each kind, and return those that had a failed request or completed none."""
    needed = {section for kind in kinds for section in LOADS[kind][0].split()}
    lines = [f"{section}: {keys}" for section, keys in SECTIONS.items() if section in needed]
    lines += ["load:", *(f"  - {{kind: {kind}, {LOADS[kind][1]}}}" for kind in kinds)]
    loaded = load_text(CLUSTER + "\n".join(lines), REPOSITORY, seed=seed)
    result = build(loaded).run()
    failed = []
    for kind in kinds:
        requests = find_requests(result.facts, result.tables, kind, loaded.scenario.used)
        if requests is None or requests.failed.any() or requests.in_flight.all():
            failed.append(kind)
    return failed


@pytest.mark.slow
def test_the_dataset_can_be_read_beside_a_table_whose_rows_it_holds() -> None:
    assert list_failed_loads(["read", "fuxi-jobs", "ycsb", "mix"]) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 4])
def test_no_request_fails_in_a_random_combination(seed: int) -> None:
    random = Random(seed)
    kinds = random.sample(sorted(LOADS), random.randint(4, 6))
    assert list_failed_loads(kinds, seed) == []


@pytest.mark.parametrize(
    ("kind", "name"), [("write", "dataset"), ("append", "fuxi"), ("nuwa", "service"), ("lock", "pangu")]
)
def test_a_load_cannot_keep_its_files_in_a_directory_of_the_platform(kind: str, name: str) -> None:
    text = f"{CLUSTER}fuxi: {{}}\nload: [{{kind: {kind}, name: {name}, {LOADS[kind][1]}}}]"
    with pytest.raises(ScenarioProblems, match=f"/{name}/"):
        load_text(text)
    load_text(text, overrides=[f"load[0].name=load-{name}"])
