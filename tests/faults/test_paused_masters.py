"""A paused master decides nothing: the timers of its term stop with its process."""

from __future__ import annotations

from pathlib import Path

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import Platform

# The session outlasts the pause, so the same master leads throughout.
_SCENARIO = """
name: paused-master
question: Does a paused master notice a crashed machine?
duration: 5s
cluster:
  racks: 3
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
nuwa: {servers: 3}
pangu:
  election: {session: 10s}
  lease: 500ms
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
fuxi:
  session: 10s
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
faults:
  - {kind: process-pause, at: 1s, duration: 2s, target: {leader: ROLE}}
  - {kind: machine-crash, at: 1s, target: {machine: r2/m2}}
"""


@pytest.mark.parametrize(("role", "kind"), [("fuxi.master", "fuxi.machine_lost"), ("pangu.master", "pangu.server_dead")])
def test_a_paused_master_declares_a_machine_dead_only_after_it_resumes(role: str, kind: str, tmp_path: Path):
    path = tmp_path / "paused.yaml"
    path.write_text(_SCENARIO.replace("ROLE", role))
    platform = Platform(load(path), 0, tables=False)
    times_ns: list[int] = []
    platform.sim.facts.subscribe(kind, lambda now_ns, _: times_ns.append(now_ns))
    platform.simulate()
    assert 3 * SECOND <= min(times_ns) <= 4 * SECOND
