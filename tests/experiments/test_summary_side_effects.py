"""Lost sessions, unreplicated commits and backup instances are in the summary if any variant has them."""

import pytest

from feitian_sim.experiments.answer.summary_rows import select_summary
from feitian_sim.scenario import build, load_text

SESSIONS = """
name: sessions
extends: zookeeper
duration: 70s
cluster: {racks: 3, machines_per_rack: 1, machine: {disk: ssd-1tb}}
load:
  - {kind: lock, name: holders, clients: 6, locks: 6, hold: 5s}
faults:
  - {kind: process-kill, at: 10s, restart_after: 25s, target: {role: nuwa.server, mode: all}}
"""
COMMITS = """
name: commits
duration: 15s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 32, memory: 128GiB, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: shop, dataset: {kind: tpcc, warehouses: 1}}]}
load:
  - {kind: rds-oltp, database: shop, clients: 1, think: 500ms, terminal_waits: false}
"""
BACKUPS = """
name: backups
duration: 100s
cluster: {racks: 1, machines_per_rack: 30, machine: {cores: 1}}
fuxi: {masters: 1}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs: [{name: j, tasks: {a: {instances: 29, time: 10s, resources: {cpu: 1}}}}]
"""


def measure_variants(text: str, metric: str, *, without: str, with_some: str) -> float:
    """Check that only the second override gives the row, also beside the first. Return its value."""
    scenarios = [load_text(text, overrides=(override,)) for override in (without, with_some)]
    quiet, affected = ((loaded, build(loaded).run().metrics) for loaded in scenarios)
    assert quiet[1][metric] == 0
    assert metric not in [value.name for value in select_summary([quiet])]
    assert metric in [value.name for value in select_summary([affected])]
    assert metric in [value.name for value in select_summary([quiet, affected])]
    return affected[1][metric]


@pytest.mark.slow
def test_the_sessions_of_clients_count_and_those_of_the_platform_do_not() -> None:
    metric = "nuwa.client_sessions_lost_count"
    assert measure_variants(SESSIONS, metric, without="nuwa.session=60s", with_some="nuwa.session=10s") == 6


@pytest.mark.slow
def test_commits_without_a_standby_are_shown() -> None:
    key = "rds.databases[0].standby"
    measure_variants(COMMITS, "rds.unreplicated_commits_count", without=f"{key}=true", with_some=f"{key}=false")


@pytest.mark.slow
def test_backup_instances_are_shown() -> None:
    slow = "faults=[{kind: machine-slow, at: 0s, factor: 20, target: {machine: r0/m13}}]"
    measure_variants(BACKUPS, "fuxi.backups_count", without="faults=[]", with_some=slow)
