"""Which alarms close a gate, and what the reason says."""

import re

import pytest

from feitian_sim.dayu.facts import RolloutEnded
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

pytestmark = pytest.mark.slow

TEXT = """
name: gates
duration: 150s
cluster: {racks: 4, machines_per_rack: 4, machine: {disks: 1}}
pangu: {}
shennong:
  inspect: 5s
  period: 5s
  rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 12s}]
dayu:
  releases: [{module: pangu, version: '1.1', size: 1MB, start: 1s}]
  strategy: {canary_duration: 2s, soak: 5s, batch: 25%}
  node_timeout: 10s
  commands: [{kind: upgrade, at: 5s, versions: {pangu: '1.1'}}]
"""


def run_rollout(*overrides: str) -> RolloutEnded:
    """Run until the rollout ends."""
    platform = build(load_text(TEXT, overrides=overrides))
    ended: list[RolloutEnded] = []

    def stop(_: int, fact: RolloutEnded) -> None:
        ended.append(fact)
        platform.sim.end("the rollout has ended")

    platform.sim.facts.subscribe(RolloutEnded, stop)
    platform.simulate()
    return ended[0]


def test_the_crash_of_a_machine_that_has_only_downloaded_the_package_does_not_stop_a_rollout() -> None:
    """The alarm still fires when the rollout reaches the machine, and skips it."""
    ended = run_rollout("faults=[{kind: machine-crash, at: 10s, target: {machine: r2/m3}}]")
    assert ended.outcome == "done"


def test_alarms_on_upgraded_machines_close_a_gate_and_the_reason_names_three() -> None:
    ended = run_rollout(
        "dayu.strategy={canary: 16, canary_duration: 25s, soak: 0s, max_unavailable: {pangu.chunkserver: 16}}",
        "shennong.rules[0]={name: stopped, kind: threshold, metric: process.up, where: pangu.chunkserver, below: 1, "
        "aggregate: last}",
        "faults=[{kind: process-kill, at: 50s, target: {role: pangu.chunkserver, mode: all}}]",
    )
    assert ended.outcome == "rolled-back"
    assert len(re.findall(r"stopped at ", ended.reason)) == 3
    assert "13 more" in ended.reason
