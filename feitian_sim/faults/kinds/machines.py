"""Faults of machines."""

from functools import partial
from typing import Annotated, ClassVar, Literal

from annotated_types import Gt
from pydantic import Field

from feitian_sim.faults.fault import FOREVER, Fault, Target, Traced, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.severity import DRAWN
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware import Machine
from feitian_sim.kernel import DurationDistribution
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class MachineCrash(Traced):
    """The machine stops at once: processes die, disk caches are lost; it restarts after ``duration``."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        is_local=True,
        is_reported_by_hardware=True,
        includes=("process-kill",),
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["machine-crash"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Crash the machine. It restarts when the last overlapping fault that keeps it down ends."""
        machine = context.datacenter.machine(target)
        return context.hold("machine", target, partial(machine.crash, self.kind), machine.restart)


class MachineLoss(Traced):
    """A machine and its disks are lost permanently; an empty machine replaces it after ``replace_after``, if set."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(
        data_effect=DataEffect.LOSS,
        loses_replicas=True,
        is_local=True,
        is_reported_by_hardware=True,
        includes=("disk-fail", "machine-crash", "process-kill"),
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["machine-loss"]
    replace_after: DurationDistribution | None = Field(
        default=None, description="Until a new machine with empty disks is in. Default: never."
    )

    @property
    def lasting(self) -> DurationDistribution | None:
        """See :attr:`Fault.lasting`."""
        return self.replace_after

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the machine is already lost, otherwise ""."""
        return "the machine was lost already" if is_lost(context.datacenter.machine(target)) else ""

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Crash the machine and fail its disks; replace it with an empty machine when the fault ends."""
        return lose(context, context.datacenter.machine(target), self.kind)


def is_lost(machine: Machine) -> bool:
    """Return whether the machine is lost, meaning that all its disks have failed."""
    return bool(machine.disks) and all(disk.failed for disk in machine.disks)


def lose(context: FaultContext, machine: Machine, cause: str) -> Undo:
    """Crash a machine and fail its disks; it stays down until the returned function is called to replace it."""
    restart = context.hold("machine", machine.name, partial(machine.crash, cause), machine.restart)
    for disk in machine.disks:
        disk.fail(cause)

    def replace() -> None:
        for disk in machine.disks:
            disk.replace()
            disk.slow_factor = context.slow_factor(disk.name)
        restart()

    return replace


class MachineSlow(Traced):
    """A gray failure: all computation on the machine takes ``factor`` times as long."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(
        data_effect=DataEffect.NONE,
        is_local=True,
        includes=("process-slow",),
        batched=Batched.FUXI,
    )
    kind: Literal["machine-slow"]
    factor: Annotated[float, Gt(1), DRAWN] = Field(description="How many times slower.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Slow down the machine's CPU. If the machine is down, the slowdown applies once it restarts."""
        return context.slow_down(context.datacenter.machine(target), target, self.factor)


class ProcessLaunchFail(Fault):
    """No worker or application master can be launched on the machine: the disk with their files is corrupted.

    Running processes continue. The Tubo learns that a launch failed after ``fuxi.tubo.launch_timeout``. Source: the fault
    "PartialWorkerFailure" of Fuxi, VLDB 2014, sec. 5.4.
    """

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["process-launch-fail"]
    target: Target = Field(description="Which machines.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Make every process launch on the machine fail. If the machine is down, this applies once it restarts."""
        machine = context.datacenter.machine(target)
        context.expect_increase(target, "no process was launched there while it lasted", lambda: machine.launches_failed)
        set_failure = partial(setattr, machine, "launch_fails")
        return context.hold("launch", target, partial(set_failure, "corrupted disk"), partial(set_failure, ""))
