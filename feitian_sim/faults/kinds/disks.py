"""Faults of disks themselves: permanently failed, slow, full, hanging, rejecting or failing IO."""

from functools import partial
from typing import Annotated, ClassVar, Literal

from annotated_types import Gt
from pydantic import Field

from feitian_sim.faults.fault import FOREVER, Traced, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.severity import DRAWN
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import DurationDistribution, Ratio, Size, mark_as_text
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class DiskFault(Traced):
    """Base class for faults that affect only disks that have not already failed."""

    unit: ClassVar[Unit] = "disk"

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the disk has already failed, otherwise ""."""
        return "the disk had failed already" if context.datacenter.disk(target).failed else ""


class DiskFail(DiskFault):
    """A disk fails permanently and loses its data; an empty disk replaces it after ``replace_after``."""

    traits = FaultTraits(
        data_effect=DataEffect.LOSS,
        loses_replicas=True,
        is_local=True,
        is_momentary=True,
        is_reported_by_hardware=True,
        batched=Batched.PANGU | Batched.FUXI_ON_PANGU,
    )
    kind: Literal["disk-fail"]
    replace_after: DurationDistribution | None = Field(
        default=mark_as_text("7d"),
        description="Until a new, empty disk is in. null: never. Default 7d (hardware replacement time of the clyso "
        "durability calculator V2).",
    )

    @property
    def lasting(self) -> DurationDistribution | None:
        """See :attr:`Fault.lasting`."""
        return self.replace_after

    @property
    def ends(self) -> bool:
        """Always true: the fault ends when the disk is replaced."""
        return True

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Fail the disk permanently; replace it with an empty disk when the fault ends."""
        disk = context.datacenter.disk(target)
        disk.fail(self.kind)

        def end() -> None:
            disk.replace()
            # A slow slot (cable, controller) is still slow with a new disk in it.
            disk.slow_factor = context.slow_factor(target)

        return end


class DiskSlow(Traced):
    """A disk reads and writes ``factor`` times slower."""

    unit: ClassVar[Unit] = "disk"
    traits = FaultTraits(data_effect=DataEffect.DELAY, is_local=True, batched=Batched.PANGU | Batched.FUXI_ON_PANGU)
    kind: Literal["disk-slow"]
    factor: Annotated[float, Gt(1), DRAWN] = Field(description="How many times slower.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Slow the disk down by ``factor``."""
        return context.slow_down(context.datacenter.disk(target), target, self.factor)


class DiskFull(DiskFault):
    """Unrelated data fills the disk, so writes that do not fit are rejected; stored data is not harmed."""

    traits = FaultTraits(data_effect=DataEffect.UNMODELLED_DELAY, is_local=True)
    kind: Literal["disk-full"]
    free: Annotated[Size, DRAWN] = Field(
        default=mark_as_text("0B"),
        description="Bytes left. Default 0B. Source: ENOSPC means none; own choice of the worst.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the disk has failed or has at most ``free`` bytes left."""
        is_full = context.datacenter.disk(target).free_bytes <= self.free
        return super().absorbs(context, target) or ("the disk had less left already" if is_full else "")

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Fill the disk until the fault ends. If such faults overlap, the smallest ``free`` applies."""
        disk = context.datacenter.disk(target)
        taken_bytes = disk.free_bytes - self.free
        disk.trouble.occupied_bytes += taken_bytes

        def end() -> None:
            disk.trouble.occupied_bytes -= taken_bytes

        return end


class DiskHang(DiskFault):
    """While the fault lasts, disk IO hangs: it neither completes nor fails."""

    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        isolates=True,
        is_local=True,
        batched=Batched.PANGU | Batched.FUXI_ON_PANGU,
    )
    kind: Literal["disk-hang"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Stop all IO. It resumes when the last such fault ends."""
        set_hung = partial(setattr, context.datacenter.disk(target).trouble, "hung")
        return context.hold("hung disk", target, partial(set_hung, True), partial(set_hung, False))


class DiskReadonly(DiskFault):
    """While the fault lasts, the disk rejects writes but still serves reads."""

    traits = FaultTraits(data_effect=DataEffect.UNMODELLED_DELAY, is_local=True)
    kind: Literal["disk-readonly"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Reject writes, until the last such fault ends."""
        set_read_only = partial(setattr, context.datacenter.disk(target).trouble, "read_only")
        return context.hold("read-only disk", target, partial(set_read_only, True), partial(set_read_only, False))


class DiskIoError(DiskFault):
    """While it lasts, a share of small IOs and of chunk reads fails with an error."""

    traits = FaultTraits(data_effect=DataEffect.UNMODELLED_DELAY, is_local=True)
    kind: Literal["disk-io-error"]
    share: Annotated[Ratio, Gt(0), DRAWN] = Field(description="Share of IOs that fail.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Make a fraction ``share`` of the disk's IOs fail, chosen at random and independently of other faults."""
        return context.datacenter.disk(target).trouble.fail_share(self.share, streams(target, "which IO fails"))


class DiskFsyncFail(DiskFault):
    """The next sync fails with an error; the unsynced data is marked clean and is lost."""

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["disk-fsync-fail"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Make the next sync on the disk fail, whichever process issues it."""
        trouble = context.datacenter.disk(target).trouble
        trouble.failing_syncs += 1
        context.expect_increase(target, "nothing was synced on the disk afterwards", lambda: trouble.failed_syncs)
