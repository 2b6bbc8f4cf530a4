"""A version that fails only under load is noticed through Shennong, and taken back."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

TEXT = """
name: bad-version
duration: 3m
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
pangu: {dataset: {bytes: 256MiB, file_size: 64MiB}}
shennong:
  inspect: 5s
  period: 5s
  rules:
    - {name: errors, kind: threshold, metric: process.failed_answers_ratio, where: pangu.chunkserver, above: 5%}
dayu:
  releases: [{module: pangu, version: '1.1', role: pangu.chunkserver, errors: 50%}]
  strategy: {canary_duration: 30s, soak: 1s}
  commands: [{kind: upgrade, at: 5s, versions: {pangu: '1.1'}}]
load:
  - {kind: read, name: users, read_size: 64KiB, arrival: {kind: poisson, rate: 20/s}}
"""


@pytest.mark.slow
def test_an_alarm_turns_a_rollout_back_before_the_time_of_the_canary_is_over() -> None:
    """Clients soon use the server less, and then the alarm may be over before that."""
    platform = build(load_text(TEXT))
    reported: list[tuple[float, Any]] = []
    for kind in ("dayu.rollout_ended", "dayu.batch_started", "shennong.alarm_fired"):
        platform.sim.facts.subscribe(kind, lambda now, fact: reported.append((now / SECOND, fact)))
    platform.run()
    ended_s, ended = next((time_s, fact) for time_s, fact in reported if fact.kind == "dayu.rollout_ended")
    fired_s = next(time_s for time_s, fact in reported if fact.kind == "shennong.alarm_fired")
    assert ended.outcome == "rolled-back"
    canary = ended.reason.removeprefix("errors at pangu.chunkserver@")
    assert ended_s < fired_s + 15
    servers = [fact for _, fact in reported if fact.kind == "dayu.batch_started" and fact.role == "pangu.chunkserver"]
    assert [(batch.machines, batch.version) for batch in servers] == [(canary, "1.1"), (canary, "1.0")]
