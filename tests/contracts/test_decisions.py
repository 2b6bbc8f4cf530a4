"""The sentences about catch-ups and evictions have the values that follow from their scenarios."""

import re

import numpy as np
import pytest

from feitian_sim.fuxi import decisions as fuxi_decisions
from feitian_sim.runtime.decisions import Action, CatchUp, describe_catch_ups
from feitian_sim.services.ecs import decisions as ecs_decisions
from feitian_sim.services.rds import catch_up as rds_catch_up
from tests.support.decisions import run_and_describe
from tests.support.report.incidents import tables

NUWA = """
name: follower
duration: 20s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {servers: 3}
load: [{kind: nuwa, ratios: {put: 1}, arrival: {kind: constant, rate: 20/s}}]
faults: [{kind: process-kill, at: 5s, restart_after: 10s, target: {role: nuwa.server, machine: r2/m0}}]
"""
RDS = """
name: standby
duration: 70s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - {name: orders, standby: false, replicas: 1,
       dataset: {kind: tpcc, warehouses: 1}, replication: {appliers: 1, apply_cpu: 41.67ms}}
load: [{kind: rds-oltp, database: orders, weights: {payment: 1}, arrival: {kind: constant, rate: 2/s}}]
faults: [{kind: process-pause, at: 30s, duration: 20s, target: {role: rds.replica}}]
"""
FUXI = """
name: urgent
duration: 70s
cluster: {racks: 4, machines_per_rack: 1, machine: {cores: 12, disks: 1}}
fuxi: {}
load:
  - kind: fuxi-jobs
    name: batch
    clients: 1
    limit: 1
    jobs: [{name: long, tasks: {a: {instances: 4, time: 1h, resources: {cpu: 7, memory: 1GiB}}}}]
  - kind: fuxi-jobs
    name: urgent
    start: 30s
    clients: 1
    limit: 1
    jobs: [{name: short, priority: 1, tasks: {a: {instances: 3, time: 1h, resources: {cpu: 7, memory: 1GiB}}}}]
"""


def _read_numbers(pattern: str, sentence: str) -> list[float]:
    """Match a whole sentence, and return the numbers that stand for each ``#``."""
    match = re.fullmatch(pattern.replace("#", r"([\d.]+)"), sentence)
    assert match, sentence
    return [float(number) for number in match.groups()]


@pytest.mark.slow
@pytest.mark.parametrize(("every", "method", "rest"), [(10_000, "log", ""), (50, "snapshot", r", \S+ MB in 1 snapshot")])
def test_a_follower_fetches_the_writes_of_its_outage(every, method, rest):
    _, (sentence,) = run_and_describe("nuwa", NUWA, f"nuwa.log.snapshot_every={every}")
    pattern = rf"follower r2/m0 caught up by {method} in \S+ .s from # s: # slots{rest}"
    assert _read_numbers(pattern, sentence) == pytest.approx([15, 10 * 20], rel=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(("subsystem", "text"), [("nuwa", NUWA), ("rds", RDS)], ids=["nuwa", "rds"])
def test_no_follower_catches_up_without_a_fault(subsystem, text):
    assert run_and_describe(subsystem, text, "faults=[]", "duration=30s")[1] == []


@pytest.mark.slow
def test_a_replica_catches_up_at_its_spare_rate():
    """A payment writes 4 rows, so the replica applies 6 a second while 2 arrive."""
    _, (sentence,) = run_and_describe("rds", RDS)
    took_s, start_s, records = _read_numbers(r"orders\S+ caught up by log in # s from # s: # records", sentence)
    # After the pause, it subscribes again within three heartbeats.
    assert 50 <= start_s <= 53.5
    assert took_s == pytest.approx(2 * (start_s - 30) / (6 - 2), rel=0.05)
    assert records == pytest.approx(6 * took_s, abs=2)


def test_a_catch_up_with_a_copy_counts_its_pages():
    member = {"database": np.array(["db"]), "member": np.array(["db-1"])}
    caught_up = member | {"time_s": np.array([9.0]), "start_s": np.array([5.0]), "records": np.array([7])}
    copied = member | {"time_s": np.array([8.0]), "pages": np.array([512])}
    sentences = rds_catch_up.describe_decisions(tables(rds_caught_up=caught_up, rds_copied=copied))
    assert list(sentences) == ["db-1 caught up by copy in 4 s from 5 s: 512 pages"]


def test_instances_that_were_placed_again_are_listed_with_their_hosts():
    placed = {
        "time_s": np.arange(5.0),
        "instance": np.array(list("aabcd")),
        "host": np.array(list("vwxyz")),
        "reason": np.array(["created", "host-lost", "host-lost", "ended", "moved"]),
    }
    assert list(ecs_decisions.describe_decisions(tables(ecs_instance_placed=placed))) == [
        Action("reschedules 2 VMs of lost hosts: a to w, b to x", 1, 2),
        Action("reschedules 1 VM that had gone down: c to y", 3, 3),
        Action("moves 1 VM: d to z", 4, 4),
    ]


def test_many_catch_ups_take_a_sentence_for_each_method_and_one_for_the_unfinished():
    finished = [CatchUp("a", 1, 2, "by log", "5 slots"), CatchUp("b", 3, 7, "by log", "9 slots")]
    assert list(describe_catch_ups(finished, {"a": 8, "b": 3, "c": 9})) == [
        "catch-up did not finish for a (started at 8 s), c (started at 9 s)",
        "b caught up by log in 4 s from 3 s: 9 slots (the longest of 2)",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_each_urgent_worker_preempts_one(model):
    _, (sentence,) = run_and_describe("fuxi", FUXI, f"fuxi.model={model}")
    assert sentence == "preempts 3 workers for a higher priority: 3 of batch.long-0"


def test_revocations_are_summed_by_reason_and_application():
    revoked = {
        "time_s": np.arange(1.0, 8),
        "app": np.array(list("abcdaef")),
        "count": np.array([1, 2, 3, 4, 5, 6, 1]),
        "reason": np.array([*["quota"] * 5, "gang", "drained"]),
    }
    disabled = {"time_s": np.array([1.0, 2.0]), "machine": np.array(["x", "y"]), "reason": np.array(["drained", "slow"])}
    assert list(
        fuxi_decisions.describe_decisions(tables(fuxi_units_revoked=revoked, fuxi_machine_disabled=disabled))
    ) == [
        Action("preempts 15 workers for another group's quota: 6 of a, 4 of d, 3 of c and 1 more", 1, 5),
        Action("stops 6 workers with their preempted gang: 6 of e", 6, 6),
        Action("evicts 1 worker from drained machines: 1 of f", 7, 7),
        Action("disables 1 machine: y (slow)", 2, 2),
    ]
