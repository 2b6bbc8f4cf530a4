"""A new master finishes work whose window is too short for the random times of ``make failovers``."""

from contextlib import suppress
from typing import Any

import pytest

from feitian_sim.dayu.operators import PlatformOperators
from feitian_sim.kernel import SECOND, Steps
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ecs.errors import EcsError
from feitian_sim.services.ecs.master.controller import Controller
from feitian_sim.services.ecs.paths import format_disk_path
from feitian_sim.services.ecs.wiring import EcsCell
from tests.support.services.instance_harness import InstanceHarness
from tests.support.services.odps_harness import OdpsHarness

_UPGRADE = """
name: upgrade
duration: 3m
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
dayu:
  releases: [{module: ecs, version: '1.1', size: 1MiB}]
  strategy: {canary_duration: 1s, soak: 1s}
  commands: [{kind: upgrade, at: 10s, versions: {ecs: '1.1'}}]
faults: [{kind: process-kill, at: 150s, target: {leader: dayu.master}}]
"""


def _kill_leader(cell: Any) -> None:
    next(master for master in cell.masters if master.term is not None).daemon.kill()


@pytest.mark.slow
def test_an_instance_moves_without_a_reboot_if_the_answer_to_its_switch_is_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = InstanceHarness()
    name = harness.run()
    source = harness.host_of(name)
    first = harness.controller
    switch = Controller.switch

    def lose_answers(controller: Controller, call: Any) -> None:
        if controller is first:
            controller._complete_move(controller.instances[name], call.message.target, call.message.boot)
            controller.log.write((), lambda: harness.sim.call_later(0, _kill_leader, harness.cell))
        elif not controller.registry.hosts[call.message.target].is_alive:
            call.fail("the target registers first")
        else:
            switch(controller, call)

    def migrate() -> Steps:
        with suppress(EcsError):
            yield from harness.client.migrate(name)

    monkeypatch.setattr(Controller, "switch", lose_answers)
    harness.sim.process(migrate())
    harness.wait(8)
    assert harness.controller is not first
    assert harness.host_of(name) not in ("", source)
    assert harness.controller.booted[name] == 1


@pytest.mark.slow
def test_the_file_that_a_snapshot_has_copied_is_deleted() -> None:
    harness = InstanceHarness()
    name = harness.run()
    disk = f"d-{name[2:]}"
    harness.wait(1)
    truth = harness.platform.pangu.truth
    assert truth.read_state().namespace.list_names_in_order(format_disk_path(disk, 0))
    harness.sim.facts.subscribe("ecs.snapshot_ready", lambda *_: harness.sim.call_later(0, _kill_leader, harness.cell))
    harness.do(harness.client.snapshot(disk))
    harness.wait(6)
    assert not truth.read_state().namespace.list_names_in_order(format_disk_path(disk, 0))
    assert harness.controller.booted[name] == 1


def test_the_files_of_a_dropped_table_are_deleted() -> None:
    harness = OdpsHarness(tables=[{"name": "sales", "rows": 1000, "columns": "id BIGINT", "files": 4}])
    harness.run("SHOW TABLES")
    assert harness.pangu.truth.read_state().namespace.list_names_in_order("/odps/default/sales/")
    harness.sim.facts.subscribe("odps.table_changed", lambda *_: harness.sim.call_later(0, _kill_leader, harness.odps))
    harness.start("DROP TABLE sales")
    harness.sim.run_until(harness.sim.now + 30 * SECOND)
    assert not harness.pangu.truth.read_state().namespace.list_names_in_order("/odps/default/sales/")


@pytest.mark.slow
def test_upgraded_hosts_return_to_service_if_the_commands_of_the_last_master_are_lost(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    platform = build(load_text(_UPGRADE))
    vacate = PlatformOperators.vacate

    def lose_returns(*arguments: Any, returns_to_service: bool = False) -> None:
        if not returns_to_service or platform.sim.now > 150 * SECOND:
            vacate(*arguments, returns_to_service=returns_to_service)

    monkeypatch.setattr(PlatformOperators, "vacate", lose_returns)
    assert platform.run().metrics["dayu.completed_count"] == 1
    term = platform.context.cell(EcsCell).active_master.term
    assert term is not None
    assert not any(host.is_vacated for host in term.controller.registry.hosts.values())
