"""Bare machines: the platform comes up on them module by module, by the messages that a restart after a crash sends."""

from collections.abc import Sequence

import pytest
from pydantic import Field

from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.hardware import Machine
from feitian_sim.hardware.release import Release
from feitian_sim.kernel import SECOND, ScenarioError, StrictModel
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.shennong.wiring import ShennongCell


class InstallerConfig(StrictModel):
    """Machines that start without software."""

    bare: tuple[str, ...] = Field(description="Their names; empty for all with servers.")


INSTALLER = Subsystem(
    name="installer",
    config=InstallerConfig,
    description="Whoever installs the platform: here the test.",
    build=lambda context, config: config,
    bare=lambda config, layout: config.bare or [name for rack in layout.racks for name in rack],
)
MODULES = ("nuwa", "zhongkui", "pangu", "fuxi", "shennong", "oss")
SCENARIO = """\
name: bare
duration: 100s
cluster:
  racks: 3
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 2}
installer: {bare: []}
nuwa: {}
pangu: {}
fuxi: {}
shennong:
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 20s}
    - {name: process-down, kind: threshold, metric: process.up, below: 0.5}
ots: {}
oss: {}
load:
  - {kind: write, name: files, file_size: 64MiB, clients: 1, think: 1s}
  - {kind: read, name: reads, over: files, read_size: 4MiB, clients: 1, think: 1s}
  - {kind: objects, name: objects, clients: 1, think: 1s}
  - {kind: nuwa-history, name: ops, clients: 2, operations: 50, files: 3, think: 1s}
  - {kind: fuxi-jobs, name: jobs, clients: 1, limit: 1, jobs: [{kind: wordcount, maps: 10, reduces: 2, time: 1s}]}
faults:
  - {kind: process-kill, at: 60s, restart_after: 30s, target: {role: pangu.chunkserver, machine: r1/m3}}
check: {}
"""
DATASET = "{dataset: {bytes: 10GiB}}"


def platform_of(text: str) -> Platform:
    """The platform of a scenario with an installer."""
    return build(load_text(text, subsystems=(*SUBSYSTEMS, INSTALLER)))


def install(platform: Platform, machines: Sequence[Machine], at_s: int, apart_s: int) -> None:
    """Install one module after the other, each machine 100 ms after the one before."""
    for place, module in enumerate(MODULES):
        for number, machine in enumerate(machines):
            at_ns = (at_s + apart_s * place) * SECOND + number * SECOND // 10
            platform.sim.call_at(at_ns, start, module, machine)


def start(module: str, machine: Machine) -> None:
    """Start the processes of a module on a machine."""
    for daemon in machine.daemons:
        if daemon.role.startswith(f"{module}."):
            daemon.release = Release(module, "1")
            daemon.start()


def alarms(platform: Platform) -> list[tuple[str, str]]:
    """Rule and subject of each alarm."""
    assert platform.facts is not None
    fired = platform.facts.view_columns("shennong.alarm_fired")
    return list(zip(fired["rule"], fired["subject"], strict=True)) if fired else []


@pytest.mark.release
def test_a_platform_comes_up_on_bare_machines() -> None:
    """Clients look for it from the start. Then files and objects are written and read, a job runs, and monitoring
    reports what fails, but not what is yet to be installed."""
    platform = platform_of(SCENARIO)
    machines = platform.datacenter.machines
    assert {daemon.role for machine in machines for daemon in machine.daemons if daemon.alive} == {
        "kuafu.proxy",
        "fuxi.processes",
    }
    install(platform, machines[::-1], at_s=3, apart_s=4)
    metrics = platform.run().metrics
    assert all(leader() is not None for leader in platform.context.leaders.values())
    assert metrics["pangu.write_latency_s.count"] > 10
    assert metrics["pangu.read_latency_s.count"] > 10
    assert metrics["oss.operations_per_s"] > 0.1
    assert metrics["oss.available_ratio"] == 1
    assert metrics["fuxi.jobs_finished_count"] == 1
    assert alarms(platform) == [("process-down", "pangu.chunkserver@r1/m3")]


@pytest.mark.slow
def test_bare_machines_join_a_platform_that_runs() -> None:
    """Also those of a server of Nuwa and of a master of Pangu: these take part in their groups from their first start."""
    names = ("r0/m1", "r1/m0", "r2/m3")
    text = SCENARIO.replace("bare: []", f"bare: [{', '.join(names)}]").replace("pangu: {}", f"pangu: {DATASET}")
    platform = platform_of(text)
    machines = [platform.datacenter.machine(name) for name in names]
    install(platform, machines, at_s=20, apart_s=0)
    ran = platform.run()
    assert len(ran.facts.view_columns("replog.member_blank")) == 0
    assert all(daemon.alive for machine in machines for daemon in machine.daemons)
    assert all(machine.used_bytes for machine in machines)
    assert platform.cell(PanguCell).masters.core.context.view.alive.all()
    fuxi, shennong = platform.cell(FuxiCell).active_master.term, platform.cell(ShennongCell).active_master.term
    assert {machine.standing for machine in fuxi.core.context.machines} == {"up"}
    assert len(shennong.agents) == len(platform.datacenter.machines)
    assert alarms(platform) == [("process-down", "pangu.chunkserver@r1/m3")]


def test_a_pangu_that_is_yet_to_be_installed_has_no_dataset() -> None:
    text = SCENARIO.replace("pangu: {}", f"pangu: {DATASET}")
    with pytest.raises(ScenarioError, match=r"scenario:10:\d+: Pangu is yet to be installed"):
        load_text(text, subsystems=(*SUBSYSTEMS, INSTALLER))
