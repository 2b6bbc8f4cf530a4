"""The FuxiMaster learns a machine's health score although routine heartbeats are elided."""

from tests.support.fuxi.cell_with_apps import Cell, Sweep


def test_a_disk_that_fails_during_a_registration_is_reported():
    cell = Cell()
    cell.run(1)
    tubo = cell.host("r1/m2").tubo
    # The registration has left with a score of 100, and no heartbeat can be sent before its reply.
    tubo._registration.register()
    tubo.machine.disks[0].fail("test")
    cell.run(2)
    assert cell.core.context.machines[tubo.machine.index].health == 0


def test_failed_launches_are_forgotten_although_a_disk_has_failed_before_them():
    cell = Cell(
        fuxi="{disable: {reenable_after: 20s}}",
        extra="faults:\n- {kind: process-launch-fail, at: 0s, duration: 10s, target: {machine: r1/m2}}\n",
    )
    cell.run(1)
    tubo = cell.host("r1/m2").tubo
    tubo.machine.disks[0].fail("test")
    cell.submit("a", Sweep(pieces=90, workers=90), 1.1)
    cell.run(15)
    assert tubo.core.compute_health(1, 1) == 0
    tubo.machine.disks[0].replace()
    cell.run(40)
    assert cell.core.context.machines[tubo.machine.index].health == 100
