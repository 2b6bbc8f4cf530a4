"""S2: batches of samples give what single notes give."""

import pytest

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

TEXT = """
name: batches
duration: 4m
cluster: {racks: 3, machines_per_rack: 4, machine: {disks: 2}}
pangu: {dataset: {bytes: 10GB}}
shennong:
  inspect: 5s
  period: 10s
  batched: BATCHED
  rules:
    - {name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 15s}
    - {name: down, kind: threshold, metric: process.up, below: 0.5}
    - {name: off, kind: threshold, metric: machine.clock_offset_s, above: 1s, aggregate: max}
    - {name: leak, kind: rate, metric: process.memory_bytes, above: 1MB/s}
load:
  - {kind: write, name: files, file_size: 64MiB, arrival: {kind: poisson, rate: 0.2/s}}
faults:
  - {kind: machine-crash, at: 30s, duration: 1m, target: {machine: r1/m3}}
  - {kind: process-pause, at: 1m, duration: 30s, target: {machine: r2/m1, role: shennong.agent}}
  - {kind: clock-skew, at: 2m, offset: 3s, duration: 1m, target: {machine: r0/m2}}
  - {kind: process-kill, at: 150s, restart_after: 30s, target: {machine: r2/m2, role: pangu.chunkserver}}
"""


def _run(batched: bool) -> tuple[list[tuple[float, str, str]], int]:
    platform = build(load_text(TEXT.replace("BATCHED", str(batched).lower())))
    alarms: list[tuple[float, str, str]] = []
    for kind in ("shennong.alarm_fired", "shennong.alarm_resolved"):
        platform.sim.facts.subscribe(
            kind, lambda now, fact: alarms.append((round(now / 1e9, 2), fact.rule, fact.subject))
        )
    platform.run()
    return alarms, platform.sim.event_count


@pytest.mark.slow
def test_s2_batched_samples_raise_the_same_alarms_as_single_ones() -> None:
    single, events = _run(batched=False)
    batched, fewer = _run(batched=True)
    assert {"silent", "down", "off"} <= {rule for _, rule, _ in single}
    assert batched == single
    assert fewer < events
