"""The FuxiMaster detects every loss of a machine."""

import pytest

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
    lost_s = build(load_text(LOST_TWICE)).run().tables.read_column("fuxi.machine_lost", "time_s")
    assert lost_s.tolist() == [4, 22]


LOST_IN_A_FAILOVER = """
name: machine-lost-in-a-failover
duration: 150s
cluster: {racks: 4, machines_per_rack: 3}
fuxi: {heartbeat: {every: 2s, timeout: 30s}}
faults:
  - {kind: machine-loss, at: 10s, target: {machine: r3/m2}}
  - {kind: process-kill, at: 20s, restart_after: 1s, target: {leader: fuxi.master}}
  - {kind: process-kill, at: 80s, restart_after: 1s, target: {leader: fuxi.master}}
"""


def test_a_loss_that_only_the_next_master_detects_is_reported_once():
    """The second master is elected within a session of 6 s, and waits for 30 s. The third finds nothing new."""
    tables = build(load_text(LOST_IN_A_FAILOVER)).run().tables
    (lost_s,) = tables.read_column("fuxi.machine_lost", "time_s")
    assert 50 < lost_s < 60
    assert tables.read_column("fuxi.machine_lost", "silent_s")[0] < 35


def test_a_machine_that_returns_under_the_next_master_is_reported():
    """The first master declares it lost at about 40 s. It is back before the second one has waited for 30 s."""
    faults = (
        "faults=[{kind: machine-crash, at: 10s, duration: 60s, target: {machine: r3/m2}},"
        " {kind: process-kill, at: 50s, restart_after: 1s, target: {leader: fuxi.master}}]"
    )
    tables = build(load_text(LOST_IN_A_FAILOVER, overrides=[faults])).run().tables
    (back_s,) = tables.read_column("fuxi.machine_back", "time_s")
    assert 70 <= back_s < 75


BACK_AFTER_TWO_FAILOVERS = """
name: machine-back-after-two-failovers
duration: 60s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {}
fuxi: {heartbeat: {every: 2s, timeout: 60s}}
ecs: {}
faults:
  - {kind: link-loss, at: 10s, duration: 35s, target: {machine: r3/m1}}
  - {kind: process-kill, at: 10s, restart_after: 1s, target: {leader: fuxi.master}}
  - {kind: process-kill, at: 10s, target: {role: fuxi.jobmaster, mode: all}}
"""


@pytest.mark.slow
def test_a_worker_that_a_restarted_application_master_never_saw_does_not_block_its_replacement():
    """Its machine reports to the new FuxiMaster only after the application's new master has registered."""
    tables = build(load_text(BACK_AFTER_TWO_FAILOVERS)).run().tables
    assert tables.read_column("fuxi.service_started", "adopted").tolist() == [0, 7]
    assert not tables.count("fuxi.units_wanted")
    (restored_s,) = [time_s for time_s in tables.read_column("fuxi.quota_restored", "time_s") if time_s > 10]
    assert 45 < restored_s < 55
