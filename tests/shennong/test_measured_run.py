"""A run in which machines keep accounts: it goes as without them, and they hold what happened."""

import math
from dataclasses import replace

import pytest

from feitian_sim.hardware.memory import BASE_BYTES
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.subsystems import SUBSYSTEMS

pytestmark = pytest.mark.slow


SCENARIO = """\
name: measured
duration: 40s
cluster: {racks: 3, machines_per_rack: 3, machine: {cores: 4, disks: 2, memory: 32GiB, power: {watts: [0, 4]}}}
pangu: {dataset: {bytes: 2GB, file_size: 200MB}}
fuxi: {}
load:
  - {kind: write, file_size: 64MiB, clients: 2, think: 1s}
  - {kind: read, read_size: 4MiB, clients: 2, think: 100ms}
  - kind: fuxi-jobs
    arrival: {kind: constant, rate: 0.1/s}
    jobs:
      - job:
          kind: dag
          name: sums
          tasks: {map: {instances: 30, time: 2s, resources: {cpu: 1, memory: 4GB}, output: {bytes: 2MiB}}}
faults:
  - {kind: network-loss, at: 5s, duration: 5s, loss: 0.2, target: {machine: r0/m1}}
  - {kind: process-kill, at: 10s, restart_after: 1s, target: {leader: pangu.master}}
  - {kind: machine-crash, at: 15s, duration: 5s, target: {machine: r2/m2}}
"""


def platform(*, measured: bool, more: str = "") -> Platform:
    table = [replace(subsystem, reads_accounts=measured and subsystem.name == "pangu") for subsystem in SUBSYSTEMS]
    return build(load_text(SCENARIO + more, subsystems=tuple(table)))


@pytest.mark.parametrize("more", ["", "check: {profile: none}\n"])
def test_accounts_change_nothing(more: str) -> None:
    """Nor do they where endpoints are traced for checkers."""
    plain, measured = (platform(measured=measured, more=more).run() for measured in (False, True))
    assert plain.digest == measured.digest


def test_what_machines_count_is_what_happened() -> None:
    """Machines draw 1 W for each busy core, and bulk transfers are counted by the class of their links."""
    built = platform(measured=True)
    built.run()
    center = built.datacenter
    carried = center.network.sum_carried()
    accounts = [machine.account for machine in center.machines if machine.account is not None]
    for account in accounts:
        account.settle()
    core_seconds = sum(account.cpu for account in accounts) / 1000 / SECOND
    # A machine draws no more when its own processes compute beside workers that have all cores.
    assert 0 <= core_seconds - center.energy.sum_joules(carried)["machines"] < 0.01
    disks = [disk.account for machine in center.machines for disk in machine.disks if disk.account is not None]
    # The classes of links also count what journals write.
    journal_bytes = carried["disk-read"][0] + carried["disk-write"][0] - sum(disk.bulk_bytes for disk in disks)
    assert 0 < journal_bytes < 200_000
    of_workers = sum(account.process("fuxi.worker").cpu.total for account in accounts) / 1000 / SECOND
    # Three jobs of 30 instances of 2 s each.
    assert of_workers == pytest.approx(180, abs=0.01)


def test_processes_give_the_numbers_that_their_subsystem_declares() -> None:
    built = platform(measured=True)
    built.sim.run_until(30 * SECOND)
    declared = {number.name: number.role for of in SUBSYSTEMS for number in of.numbers}
    given = {name: daemon.role for daemon in built.daemons for name in daemon.numbers}
    assert given == {name: role for name, role in declared.items() if role.partition(".")[0] in SCENARIO + "nuwa"}
    for name, role in given.items():
        values = [daemon.numbers[name]() for daemon in built.daemons if daemon.role == role and daemon.alive]
        assert sum(not math.isnan(value) for value in values) >= 1, name


def test_memory_is_what_servers_hold_and_workers_were_granted() -> None:
    built = platform(measured=False)
    granted_bytes = [0]
    for second in range(8, 30):
        built.sim.run_until(second * SECOND)
        for machine in built.datacenter.machines:
            held = {daemon.role: daemon.memory_bytes - BASE_BYTES for daemon in machine.daemons if daemon.alive}
            granted_bytes.append(sum(occupied()[1] for occupied in machine.occupied))
            assert held.get("fuxi.worker", 0) + held.get("fuxi.jobmaster", 0) == granted_bytes[-1]
            if machine.up:
                assert held["pangu.chunkserver"] == pytest.approx(machine.used_bytes / 2**14, abs=4)
    assert max(granted_bytes) >= 4e9
