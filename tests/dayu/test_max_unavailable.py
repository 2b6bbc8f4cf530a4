"""``max_unavailable`` counts the servers that are already down, and the summary says what a rollout did about them."""

import re

import pytest

from feitian_sim.runtime.decisions import iterate_facts
from tests.support.decisions import run_and_describe

pytestmark = pytest.mark.slow

FOUR_DEAD = """
name: budget
duration: 15m
cluster: {racks: 4, machines_per_rack: 5, machine: {disks: 1}}
pangu: {dataset: {bytes: 20GB, file_size: 64MiB}}
dayu:
  releases: [{module: pangu, version: '1.1', start: 30s, size: 10MB}]
  strategy: {canary: 0, soak: 0s, max_unavailable: {pangu.chunkserver: 2}}
  commands: [{kind: upgrade, at: 2m, versions: {pangu: '1.1'}}]
load:
  - {kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 2/s}}
faults:
  - {kind: machine-crash, at: 1m, duration: 1h, target: {machine: [r2/m3, r2/m4, r3/m3, r3/m4], mode: all}}
show: [dayu.installed_count, dayu.completed_count, pangu.longest_pause_s]
"""
SMALL = """
name: small
duration: 3m
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {servers: 3}
pangu: {masters: 3}
dayu:
  node_timeout: 10s
  releases: [{module: pangu, version: '1.1', start: 2s, size: 1MB}]
  strategy: {canary: 0, soak: 0s, max_unavailable: {pangu.chunkserver: 3}}
  commands: [{kind: upgrade, at: 10s, versions: {pangu: '1.1'}}]
"""
ROLE = "pangu.chunkserver"


def _crash(machines: str, duration: str = "1h") -> str:
    return f"faults=[{{kind: machine-crash, at: 5s, duration: {duration}, target: {{machine: [{machines}], mode: all}}}}]"


def _list_restarts(result) -> list[tuple[float, float]]:
    return [(fact.started_s, fact.time_s) for fact in iterate_facts(result.tables, "dayu.installed", role=ROLE)]


def test_a_rollout_waits_and_says_why():
    result, (sentence,) = run_and_describe("dayu", FOUR_DEAD)
    reason = "max_unavailable is 2, with 4 already down (r2/m3, r2/m4, r3/m3 and 1 more)"
    assert not _list_restarts(result)
    assert result.metrics["dayu.completed_count"] == 0
    assert re.fullmatch(f"waits to restart {ROLE}: {re.escape(reason)}", sentence)
    assert any(reason in warning for warning in result.warnings)


@pytest.mark.parametrize(
    ("dead", "at_once", "skipped"), [("r3/m2", 2, "1 offline machine"), ("r3/m1, r3/m2", 1, "2 offline machines")]
)
def test_dead_machines_leave_fewer_restarts_and_are_skipped(dead, at_once, skipped):
    result, sentences = run_and_describe("dayu", SMALL, _crash(dead))
    restarts = _list_restarts(result)
    assert max(sum(start_s <= time_s < end_s for start_s, end_s in restarts) for time_s, _ in restarts) == at_once
    assert result.metrics["dayu.completed_count"] == 1
    assert sentences[1:] == [f"skips {skipped} ({dead}), and updates none later"]


def test_the_rollout_continues_when_the_machines_return():
    result, (sentence,) = run_and_describe("dayu", SMALL, _crash("r3/*", "85s"))
    restarts = _list_restarts(result)
    assert len(restarts) == 12
    assert 90 < min(restarts)[0] < 105
    reason = re.escape("max_unavailable is 3, with 3 already down (r3/m0, r3/m1, r3/m2)")
    assert re.fullmatch(f"defers restarts of {ROLE}: {reason}", sentence)


@pytest.mark.parametrize(("rack", "restarts"), [("r3", 0), ("r0", 12)])
def test_dead_processes_count_but_may_be_restarted_themselves(rack, restarts):
    fault = f"faults=[{{kind: process-kill, at: 5s, target: {{role: {ROLE}, rack: {rack}, mode: all}}}}]"
    assert len(_list_restarts(run_and_describe("dayu", SMALL, fault)[0])) == restarts


def test_without_the_key_offline_machines_are_skipped_and_catch_up():
    text = SMALL.replace(", max_unavailable: {pangu.chunkserver: 3}", "")
    _, sentences = run_and_describe("dayu", text, _crash("r3/*", "2m"))
    assert sentences == ["skips 3 offline machines (r3/m0, r3/m1, r3/m2), and updates 3 later"]


def test_a_wait_for_a_quorum_says_why():
    _, sentences = run_and_describe("dayu", SMALL, _crash("r2/m0"))
    reason = "2 must serve, and a restart would leave 1"
    assert re.fullmatch(f"waits to restart pangu.master: {reason}", sentences[0])


def test_a_waiting_rollout_can_be_rolled_back():
    text = SMALL.replace("'1.1'}}]", "'1.1'}}, {kind: rollback, at: 80s}]")
    _, sentences = run_and_describe("dayu", text, _crash("r3/*"))
    assert re.fullmatch(r"has rolled back rollout 1\. Reason: .*operator.*", sentences[1])
