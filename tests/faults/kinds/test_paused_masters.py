"""A paused master decides nothing: the timers of its term stop with its process, and the pause is not silence."""

from pathlib import Path

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import Platform

# The session outlasts the pause, so the same master leads throughout.
_SCENARIO = """
name: paused-master
question: Does a paused master notice a crashed machine?
duration: 9s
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
  - {kind: process-pause, at: 3s, duration: PAUSE, target: {leader: ROLE}}
  - {kind: machine-crash, at: 3s, target: {machine: r2/m2}}
"""


_ECS = """
ecs:
  session: 10s
  hosts: {heartbeat: 200ms, lease: 600ms, timeout: 1500ms}
"""


@pytest.mark.slow
@pytest.mark.parametrize("pause_ms", [700, 2000])
@pytest.mark.parametrize(
    ("role", "kind", "field"),
    [
        ("fuxi.master", "fuxi.machine_lost", "machine"),
        ("pangu.master", "pangu.server_dead", "server"),
        ("ecs.master", "ecs.host_lost", "host"),
    ],
)
def test_a_paused_master_declares_only_the_crashed_machine_dead_after_it_resumes(
    role: str, kind: str, field: str, pause_ms: int, tmp_path: Path
):
    path = tmp_path / "paused.yaml"
    is_ecs = role == "ecs.master"
    path.write_text(_SCENARIO.replace("ROLE", role).replace("PAUSE", f"{pause_ms}ms") + (_ECS if is_ecs else ""))
    platform = Platform(load(path), 0, tables=False)
    dead: list[tuple[int, str]] = []
    platform.sim.facts.subscribe(kind, lambda now_ns, fact: dead.append((now_ns, getattr(fact, field))))
    platform.simulate()
    assert [name for _, name in dead] == ["r2/m2"]
    # At most one timeout and one scan after the pause.
    resumed_ns = 3 * SECOND + pause_ms * MILLISECOND
    assert resumed_ns <= dead[0][0] <= resumed_ns + (2500 if is_ecs else 900) * MILLISECOND
