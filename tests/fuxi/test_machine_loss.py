"""The FuxiMaster detects every loss of a machine."""

from __future__ import annotations

from feitian_sim.scenario import build, load_text

LOST_TWICE = """
name: machine-lost-twice-on-a-slow-link
duration: 40s
cluster: {racks: 4, machines_per_rack: 1, machine: {cores: 4, disks: 1, disk: ssd-1tb}}
fuxi: {heartbeat: {every: 500ms, timeout: 2s}}
faults:
  - {kind: network-delay, at: 1s, duration: 39s, delay: 1ms, target: {machine: r3/m0}}
  - {kind: machine-crash, at: 2s, duration: 5s, target: {machine: r3/m0}}
  - {kind: machine-crash, at: 20s, duration: 1h, target: {machine: r3/m0}}
"""


def test_a_machine_that_came_back_over_a_degraded_link_is_lost_again():
    """Its heartbeats are never elided, while those of all others are, and so need no timer."""
    lost_s = build(load_text(LOST_TWICE)).run().tables.column("fuxi.machine_lost", "time_s")
    assert lost_s.tolist() == [4, 22]
