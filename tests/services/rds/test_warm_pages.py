"""A standby has in its buffer pool only pages that it has used to apply changes."""

from functools import cache

import numpy as np
import pytest

from feitian_sim.scenario import build, load_text

FAILOVER = """
name: failover
duration: 20s
sample_every: 1s
cluster: {racks: 4, machines_per_rack: 1, machine: {cores: 32, memory: 128GiB, disk: ssd-1tb}, clients: {machines: 1}}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases: [{name: orders, dataset: {kind: tpcc, warehouses: 1}, storage: {buffer: 1GiB}, replication: {session: 3s}}]
load:
  - {kind: rds-oltp, database: orders, arrival: {kind: poisson, rate: 10/s}}
faults:
  - {kind: machine-crash, at: 10s, duration: 1h, target: {leader: rds.agent}}
"""


@cache
def count_misses(weights: str) -> tuple[int, int, int]:
    """Return the pages read before and after the crash, and the transactions that committed after it."""
    tables = build(load_text(FAILOVER, overrides=[f"load[0].weights={weights}"])).run().tables
    use, transactions = tables.columns("rds.cache_use"), tables.columns("rds.transaction")
    is_before = use["time_s"] <= 10
    later = np.count_nonzero((transactions["time_s"] > 10) & (transactions["error"] == ""))
    assert later > 50
    return use["misses"][is_before].sum(), use["misses"][~is_before].sum(), later


@pytest.mark.slow
def test_a_standby_that_has_applied_nothing_reads_from_disk_after_a_failover():
    """A query of an order's status reads a customer, an order and its lines, each among hundreds of pages."""
    before, after, transactions = count_misses("{order_status: 1}")
    assert before == 0
    assert after > 2.4 * transactions


@pytest.mark.slow
@pytest.mark.parametrize(("update", "low", "high"), [("payment", 0.5, 0.8), ("delivery", 0, 0.02)])
def test_a_standby_has_only_the_tables_that_the_load_updates(update: str, low: float, high: float):
    """Of the three tables that a query reads, payments update one, and deliveries all."""
    _, after, _ = count_misses(f"{{order_status: 1, {update}: 0.01}}")
    _, without_updates, _ = count_misses("{order_status: 1}")
    assert low <= after / without_updates < high
