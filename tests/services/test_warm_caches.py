"""The caches of OTS and RDS start in their steady state, and are cold after a crash."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.warm_cache import WarmItems
from feitian_sim.scenario import build, load_text

ITEMS = st.integers(0, 19)
CELL = """
name: caches
sample_every: 1s
cluster: {racks: 4, machines_per_rack: 1, machine: {disk: ssd-1tb}}
pangu: {dataset: {bytes: 4GiB, file_size: 256MiB}}
fuxi: {}
"""


@given(st.integers(0, 25), st.lists(ITEMS), st.lists(st.none() | ITEMS))
def test_warm_items_equal_a_list_in_the_order_of_use(capacity, recent, steps):
    expected = list(dict.fromkeys([*(recent if capacity < 20 else ()), *reversed(range(20))]))[:capacity]
    warm = WarmItems(20, capacity, recent)
    for item in [*steps, *range(21)]:
        if item is not None:
            assert warm.take(item) == (item in expected)
            expected = [other for other in expected if other != item]
        elif expected:
            warm.evict()
            expected.pop()
        assert len(warm) == len(expected)


def run_table(storage: str, distribution: str, seconds: int, faults: str = "", rate: int = 500):
    """Read a table of about 3,500 blocks in two partitions, ``rate`` times a second from 10 s on."""
    text = f"""
duration: {10 + seconds}s
ots: {{workers: 2, storage: {{{storage}}}, tables: [{{name: usertable, records: 200000, partitions: 2}}]}}
load:
  - {{kind: ycsb, workload: c, requestdistribution: {distribution}, start: 10s,
     arrival: {{kind: poisson, rate: {rate}/s}}}}
faults: [{faults}]
"""
    return build(load_text(CELL + text)).run()


def run_database(storage: str, seconds: int, faults: str = "", rate: int = 40):
    """Run TPC-C on about 5,000 pages, ``rate`` times a second from 40 s on."""
    text = f"""
duration: {40 + seconds}s
ecs: {{}}
rds: {{databases: [{{name: db, standby: false, storage: {{{storage}}}, dataset: {{kind: tpcc, warehouses: 1}}}}]}}
load: [{{kind: rds-oltp, database: db, start: 40s, arrival: {{kind: constant, rate: {rate}/s}}}}]
faults: [{faults}]
"""
    return build(load_text(CELL + text)).run()


def measure_misses(result, service: str, from_s: float = 0, until_s: float = np.inf) -> float:
    use = result.tables.columns(f"{service}.cache_use")
    within = (use["time_s"] > from_s) & (use["time_s"] <= until_s)
    return use["misses"][within].sum() / (use["hits"] + use["misses"])[within].sum()


def is_rising(result) -> bool:
    return any("is still rising" in warning for warning in result.warnings)


@pytest.mark.release
def test_a_table_that_fits_never_misses_and_a_cold_start_warns():
    warm, cold = (run_table(f"cache: 1GiB, cold_start: {value}", "uniform", 6) for value in ("false", "true"))
    assert (measure_misses(warm, "ots"), is_rising(warm)) == (0, False)
    # 3,000 draws find 3,500 x (1 - exp(-3,000 / 3,500)) distinct blocks.
    assert (measure_misses(cold, "ots"), is_rising(cold)) == (pytest.approx(0.67, abs=0.03), True)


@pytest.mark.release
@pytest.mark.parametrize("distribution", ["zipfian", "latest"])
def test_the_first_reads_of_a_table_miss_as_often_as_those_after_a_long_run(distribution):
    warm, cold = run_table("cache: 32MiB", distribution, 3), run_table("cache: 32MiB, cold_start: true", distribution, 12)
    assert measure_misses(warm, "ots", 10, 12) == pytest.approx(measure_misses(cold, "ots", 18), abs=0.04)
    assert not is_rising(warm)


@pytest.mark.slow
def test_a_block_cache_is_cold_after_a_crash(monkeypatch):
    read_file = PanguClient.read_file
    lengths = []

    def record_read(self, path, offset=0, length=None, **options):
        if "initial-" in path and not offset:
            lengths.append(length)
        return read_file(self, path, offset, length, **options)

    monkeypatch.setattr(PanguClient, "read_file", record_read)
    result = run_table(
        "cache: 1GiB",
        "uniform",
        60,
        "{kind: process-kill, at: 11s, restart_after: 1s, target: {role: fuxi.worker, mode: all}}",
        10,
    )
    assert measure_misses(result, "ots", until_s=11) == 0
    assert measure_misses(result, "ots", 12) > 0.8
    # Each partition reads its index again, once: 10 bits of Bloom filter for each of 100,000 rows, and the keys.
    assert sum(length > 125_000 for length in lengths) == 2


@pytest.mark.release
def test_the_first_transactions_miss_as_often_as_those_after_a_long_run():
    warm, cold = run_database("buffer: 24MiB", 5), run_database("buffer: 24MiB, cold_start: true", 20)
    assert is_rising(run_database("buffer: 1GiB, cold_start: true", 8))
    steady = measure_misses(cold, "rds", 50)
    assert measure_misses(cold, "rds", 40, 45) > 1.5 * steady
    assert measure_misses(warm, "rds") == pytest.approx(steady, rel=0.25)


@pytest.mark.slow
def test_a_buffer_pool_is_cold_after_a_crash():
    crash = "{kind: process-kill, at: 42s, restart_after: 1s, target: {role: ecs.host, leader: rds.agent}}"
    result = run_database("buffer: 1GiB", 30, crash, rate=5)
    assert measure_misses(result, "rds", until_s=42) == 0
    assert measure_misses(result, "rds", 43) > 0.001
