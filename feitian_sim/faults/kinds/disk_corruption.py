"""Data corruption on a disk: unreadable, changed, torn, lost, misdirected, stale or wiped data.

The damage of an instantaneous fault remains until it is repaired.
"""

from typing import Literal

from pydantic import Field

from feitian_sim.faults.fault import FOREVER
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.kinds.disks import DiskFault
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware import Disk
from feitian_sim.kernel import DurationDistribution
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class ChunkFault(DiskFault):
    """Base class for faults that damage the chunk replicas on a disk."""

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the disk is empty or has failed, otherwise ""."""
        return super().absorbs(context, target) or (
            "" if _has_chunks(context.datacenter.disk(target)) else "nothing is stored on the disk"
        )


def _has_chunks(disk: Disk) -> bool:
    return disk.contents is not None and disk.used_bytes > 0


def _expect_damage(
    context: FaultContext, target: str, damage: str, reason: str = "the disk held no data that it could damage"
) -> None:
    """Warn at the end of the run unless the disk suffers this kind of damage from now on."""
    counts = context.datacenter.disk(target).trouble.damage_counts
    context.expect_increase(target, reason, lambda: counts.get(damage, 0))


class DiskSectorError(ChunkFault):
    """A latent sector error: some stored data becomes unreadable, which is noticed only when it is read."""

    traits = FaultTraits(data_effect=DataEffect.DAMAGE, is_local=True, batched=Batched.PANGU | Batched.FUXI_ON_PANGU)
    kind: Literal["disk-sector-error"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Make a randomly chosen piece of stored data unreadable."""
        _expect_damage(context, target, "sector-error")
        context.datacenter.disk(target).sector_error(streams(target, "what is damaged").uniform())


class DiskBitrot(ChunkFault):
    """Silent corruption: one stored piece of data changes; it is noticed when its checksum is verified."""

    traits = FaultTraits(data_effect=DataEffect.DAMAGE, is_local=True, batched=Batched.PANGU | Batched.FUXI_ON_PANGU)
    kind: Literal["disk-bitrot"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Silently corrupt a randomly chosen piece of stored data."""
        _expect_damage(context, target, "rot")
        context.datacenter.disk(target).rot(streams(target, "what is damaged").uniform())


class DiskTorn(DiskFault):
    """While this fault is active, a machine crash may tear or lose any of the disk's unsynced records."""

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["disk-torn"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Make crashes tear writes. Each journal has its own random stream, which continues from crash to crash."""
        trouble = context.datacenter.disk(target).trouble
        reason = "no crash found unsynced records on the disk while it lasted: add a process-crash-at with machine: true"
        context.expect_increase(target, reason, lambda: trouble.torn_tails)
        return trouble.tear_with(lambda journal: streams(target, f"what a crash leaves of {journal}"))


class DiskLostWrite(DiskFault):
    """An acknowledged, synced write never reaches the medium; the loss is noticed when the data is read.

    In a journal it shows as a gap in the sequence numbers; in a chunk replica, as a checksum mismatch.
    """

    traits = FaultTraits(data_effect=DataEffect.DAMAGE, is_local=True, batched=Batched.PANGU)
    kind: Literal["disk-lost-write"]
    of: Literal["journal", "chunk"] | None = Field(
        default=None, description="Which kind of write is lost. Default: drawn among those that are on the disk."
    )

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the disk has failed or holds no matching data, otherwise ""."""
        return super().absorbs(context, target) or (
            ""
            if self._list_stored_kinds(context.datacenter.disk(target))
            else "nothing of the kind is stored on the disk"
        )

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Lose a write to a journal or to a chunk replica; both are equally likely where the disk has both."""
        disk = context.datacenter.disk(target)
        _expect_damage(context, target, "lost-write")
        draws = streams(target, "what is lost")
        kind = draws.choice(self._list_stored_kinds(disk))
        uniform = draws.uniform()
        if kind == "journal":
            disk.lose_record(uniform)
        elif disk.contents is not None:
            disk.damaged("lost-write", disk.contents.lose_write(uniform))

    def _list_stored_kinds(self, disk: Disk) -> list[str]:
        """Return the kinds of data on the disk ("journal", "chunk") from which this fault can lose a write."""
        found = ["journal"] if disk.durable_records() else []
        if _has_chunks(disk):
            found.append("chunk")
        return [kind for kind in found if self.of in (None, kind)]


class DiskMisdirect(ChunkFault):
    """A write meant for one chunk replica lands on another on the same disk; both fail their checksums."""

    traits = FaultTraits(
        data_effect=DataEffect.DAMAGE,
        damaged_pieces=2,
        is_local=True,
        batched=Batched.PANGU,
    )
    kind: Literal["disk-misdirect"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Redirect a write to the wrong replica. The intended location keeps its old data."""
        disk = context.datacenter.disk(target)
        _expect_damage(context, target, "misdirect")
        draws = streams(target, "what is misdirected")
        meant, hit = draws.uniform(), draws.uniform()
        assert disk.contents is not None, f"nothing is stored on {target}"
        disk.damaged("misdirect", disk.contents.misdirect(meant, hit))


class DiskStaleRead(ChunkFault):
    """While the fault lasts, reads of one chunk replica return the data from before its latest writes.

    The version and checksum are stored separately, in the server's metadata, and stay current. So the version check
    passes, and the checksum detects the stale data.
    """

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["disk-stale-read"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Serve stale data from one replica until the fault ends or the replica is repaired."""
        disk = context.datacenter.disk(target)
        _expect_damage(context, target, "stale-read")
        draws = streams(target, "what is stale")
        assert disk.contents is not None, f"nothing is stored on {target}"
        what, undo = disk.contents.go_stale(draws.uniform(), draws.uniform())
        disk.damaged("stale-read", what)
        return undo


class DiskWiped(DiskFault):
    """A disk loses all its data but keeps working: now if its machine is down, otherwise at the next crash."""

    traits = FaultTraits(
        data_effect=DataEffect.LOSS,
        loses_replicas=True,
        is_local=True,
        batched=Batched.PANGU | Batched.FUXI_ON_PANGU,
    )
    kind: Literal["disk-wiped"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Wipe the disk now if its machine is down, otherwise at the machine's next crash."""
        reason = "the disk is wiped at the next crash of its machine, and none followed: add a machine-crash"
        _expect_damage(context, target, "wiped", reason)
        context.datacenter.disk(target).wipe()
