"""Data corruption on a disk: unreadable, changed, torn, lost, misdirected, stale or wiped data.

The damage of an instantaneous fault remains until it is repaired.
"""

from __future__ import annotations

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.faults.disks import DiskFault
from feitian_sim.faults.fault import FOREVER
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware import Disk
from feitian_sim.kernel import DurationDistribution


class ChunkFault(DiskFault):
    """A fault of the chunk replicas on a disk."""

    def absorbs(self, context: FaultContext, target: str) -> str:
        """An empty disk has nothing to damage."""
        return super().absorbs(context, target) or (
            "" if _has_chunks(context.datacenter.disk(target)) else "nothing is stored on the disk"
        )


def _has_chunks(disk: Disk) -> bool:
    return disk.contents is not None and disk.used_bytes > 0


class DiskSectorError(ChunkFault):
    """A latent sector error: one stored piece of data can no longer be read; it is noticed when it is read."""

    kind: Literal["disk-sector-error"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Damage the data at a drawn quantile of what is stored."""
        context.datacenter.disk(target).sector_error(streams(target, "what is damaged").uniform())


class DiskBitrot(ChunkFault):
    """Silent corruption: one stored piece of data changes; it is noticed when its checksum is verified."""

    kind: Literal["disk-bitrot"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Change the data at a drawn quantile of what is stored."""
        context.datacenter.disk(target).rot(streams(target, "what is damaged").uniform())


class DiskTorn(DiskFault):
    """While it lasts, a crash of the machine leaves a drawn part of what was not synced: torn, lost or whole records."""

    kind: Literal["disk-torn"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Make crashes tear writes. Each journal has its own random stream, which continues from crash to crash."""
        trouble = context.datacenter.disk(target).trouble
        return trouble.tear_with(lambda journal: streams(target, f"what a crash leaves of {journal}"))


class DiskLostWrite(DiskFault):
    """A write that was acknowledged and synced has never reached the medium; noticed when it is read again.

    In a journal it is a gap in the sequence numbers; in a chunk replica the extents do not match their checksum.
    """

    kind: Literal["disk-lost-write"]
    of: Literal["journal", "chunk"] | None = Field(
        default=None, description="Which kind of write is lost. Default: drawn among those that are on the disk."
    )

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Nothing can be lost that was not written."""
        return super().absorbs(context, target) or (
            "" if self._stored(context.datacenter.disk(target)) else "nothing of the kind is stored on the disk"
        )

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Lose a write to a journal or to a chunk replica; both are equally likely where the disk has both."""
        disk = context.datacenter.disk(target)
        draws = streams(target, "what is lost")
        kind = draws.choice(self._stored(disk))
        uniform = draws.uniform()
        if kind == "journal":
            disk.lose_record(uniform)
        elif disk.contents is not None:
            disk.damaged("lost-write", disk.contents.lose_write(uniform))

    def _stored(self, disk: Disk) -> list[str]:
        """Kinds of data on the disk of which a write can be lost."""
        found = ["journal"] if disk.durable_records() else []
        if _has_chunks(disk):
            found.append("chunk")
        return [kind for kind in found if self.of in (None, kind)]


class DiskMisdirect(ChunkFault):
    """A well-formed write to one chunk replica landed on another of the same disk: neither matches its checksum."""

    kind: Literal["disk-misdirect"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Write into another replica. The intended location keeps its old data."""
        disk = context.datacenter.disk(target)
        draws = streams(target, "what is misdirected")
        meant, hit = draws.uniform(), draws.uniform()
        assert disk.contents is not None, f"nothing is stored on {target}"
        disk.damaged("misdirect", disk.contents.misdirect(meant, hit))


class DiskStaleRead(ChunkFault):
    """While it lasts, reads of one chunk replica serve its bytes as they were before its latest writes.

    Version and checksum are kept apart from the bytes, with the server's metadata, and are not stale: the version
    agrees, and the checksum finds it.
    """

    kind: Literal["disk-stale-read"]
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Serve the earlier bytes; the right ones again at the end, unless a repair came before."""
        disk = context.datacenter.disk(target)
        draws = streams(target, "what is stale")
        assert disk.contents is not None, f"nothing is stored on {target}"
        what, undo = disk.contents.go_stale(draws.uniform(), draws.uniform())
        disk.damaged("stale-read", what)
        return undo


class DiskWiped(DiskFault):
    """All that a disk held is gone, at once if its machine is down, else at its next crash; the disk works."""

    loses_replicas: ClassVar[bool] = True
    kind: Literal["disk-wiped"]

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Empty it at once if its machine is down, else at its next crash."""
        context.datacenter.disk(target).wipe()
