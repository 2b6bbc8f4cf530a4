"""Manages the replicas on one machine's disks: their space, damage and loss.

Replicas survive process restarts. The running chunk-server process accesses them through this object, and is notified
when a disk fails. A replica that was found damaged is quarantined: it is no longer served or reported, and
its space is freed when the master requests its removal.
"""

from collections.abc import Callable, Collection, Iterable, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware import Disk, DiskFull, Machine
from feitian_sim.kernel import noop
from feitian_sim.pangu.chunkserver.page_cache import PageCaches
from feitian_sim.pangu.chunkserver.replica_reads import Stored
from feitian_sim.pangu.chunkserver.replica_store import Replica, ReplicaStore
from feitian_sim.pangu.columns import create_constant, sum_by_group
from feitian_sim.pangu.config.cell import FullAtConfig
from feitian_sim.pangu.content.blocks import BlockTable
from feitian_sim.pangu.content.extents import Extent, compute_checksum, lose_write, misdirect_write, sum_extent_bytes
from feitian_sim.pangu.dataset import round_up
from feitian_sim.pangu.placement.disks import BALANCED_RATIO, assign_disks_by_rank
from feitian_sim.pangu.placement.room import measure_room

Ints = npt.NDArray[np.int64]


class LocalReplicas:
    """All replicas of one machine, with their disks.

    Writers reserve the bytes that they write. The rest of the last ``unit_bytes`` is taken when a replica is stored.
    """

    def __init__(self, machine: Machine, unit_bytes: int = 1, full_at: FullAtConfig | None = None) -> None:
        self.full_at = full_at or FullAtConfig()
        self.machine = machine
        self.unit_bytes = unit_bytes
        self.store = ReplicaStore()
        self.page_caches: PageCaches | None = None
        self._quarantined: dict[int, None] = {}
        # Every replica that was ever damaged; the damage that no server has found yet is among them.
        self._damaged: dict[int, None] = {}
        #: Called after each change that the master may miss when a message is lost, so that a report must follow. Changes
        #: that the master requested, and those that are retried until it answers, are not among them.
        self.on_change: Callable[[], object] = noop
        #: Called with a disk and the chunks that were on it, when it has failed.
        self.on_disk_lost: Callable[[Disk, Ints], object] = noop
        #: Called with the chunks whose replicas are about to be removed; for observers.
        self.on_drop: Callable[[Ints], object] = noop
        #: Called with a chunk whose replica was just stored as a whole; for observers.
        self.on_copy: Callable[[int], object] = noop
        #: Called with the chunks whose replicas were on a disk that has failed, before the process learns; for observers.
        self.on_loss: Callable[[Ints], object] = noop
        #: Called with a chunk whose replica was damaged, before any server has noticed; for the scrubber.
        self.on_damage: Callable[[int], object] = noop
        #: Whether a chunk-server process serves these replicas now.
        self.served = False
        # By piece: the chunks of its stripe, which are stored with it.
        self._stripes: dict[int, tuple[int, ...]] = {}
        #: The same for a piece of the preloaded dataset; empty for other chunks.
        self.preloaded_stripe: Callable[[int], tuple[int, ...]] = lambda _: ()
        #: Each lists chunks that the running process is writing as a whole, with their disks.
        self.incoming: list[Callable[[], Iterable[tuple[int, Disk]]]] = []
        # The disk that is next in turn for a written replica, modulo the number of disks.
        self._turn = machine.index
        for disk in machine.disks:
            disk.contents = ContentsOfDisk(self, disk)

    def serve(self, served: bool) -> None:
        """Set whether a chunk-server process is serving these replicas."""
        self.served = served
        self.store.on_change()

    def forget_process(self) -> None:
        """Clear the callbacks of the dead chunk-server process and mark the replicas as not served."""
        self.on_change = self.on_disk_lost = self.on_damage = noop
        self.incoming = []
        self.serve(False)

    # Reading

    @property
    def capacity_bytes(self) -> int:
        """Bytes that the working disks can hold."""
        return sum(disk.capacity_bytes for disk in self.machine.disks if not disk.failed)

    @property
    def working_disks(self) -> int:
        """The number of disks that have not failed."""
        return sum(not disk.failed for disk in self.machine.disks)

    @property
    def failed_disks(self) -> tuple[int, ...]:
        """The numbers of the disks that have failed."""
        return tuple(disk.index for disk in self.machine.disks if disk.failed)

    @property
    def used_bytes(self) -> int:
        """Bytes taken on the working disks."""
        return self.machine.used_bytes

    def list_holdings(self) -> tuple[Ints, Ints, Ints]:
        """Return the chunks, versions and lengths of all replicas that are not quarantined."""
        chunks, versions, lengths = self.store.list_holdings()
        if self._quarantined:
            good = ~np.isin(chunks, np.array(list(self._quarantined), dtype=np.int64), assume_unique=True)
            return chunks[good], versions[good], lengths[good]
        return chunks, versions, lengths

    def list_changed_since(self, changes: int) -> tuple[Ints, Ints, Ints, Ints]:
        """Return the replicas that have changed since the store's change number ``changes``.

        The result holds the chunks, versions and lengths of the present replicas, and the chunks whose replicas were
        removed or quarantined.
        """
        chunks = sorted(dict.fromkeys(self.store.changes[changes:]))
        found = {chunk: None if chunk in self._quarantined else self.store.get(chunk) for chunk in chunks}
        here = [(chunk, replica.version, replica.length_bytes) for chunk, replica in found.items() if replica is not None]
        columns = np.array(here, dtype=np.int64).reshape(-1, 3).T
        return (
            columns[0],
            columns[1],
            columns[2],
            np.array([number for number in chunks if found[number] is None], dtype=np.int64),
        )

    def get_stored(self, chunk: int) -> Stored | None:
        """Return a replica with its integrity status; None if it is absent or belongs to a random access file."""
        replica = self.store.get(chunk)
        if replica is None or replica.blocks is not None:
            return None
        disk = self.machine.disks[replica.disk]
        served = chunk not in self._quarantined
        sound, readable = replica.sound and served, replica.readable and served
        return Stored(disk, replica.version, replica.length_bytes, replica.extents, replica.crc, sound, readable)

    def get_crc(self, chunk: int) -> int:
        """Return the stored checksum of the replica of ``chunk``, which must exist."""
        replica = self.store.get(chunk)
        assert replica is not None, f"there is no replica of chunk {chunk} here"
        return replica.crc

    def is_intact(self, chunk: int, version: int) -> bool:
        """Return whether the replica of ``chunk`` has at least this version, is undamaged and is not quarantined."""
        replica = self.store.get(chunk)
        if replica is None or replica.version < version:
            return False
        return replica.sound and chunk not in self._quarantined

    def are_newer(self, chunks: Ints, versions: Ints) -> npt.NDArray[np.bool_]:
        """Return a mask of the ``chunks`` whose replica is here, is not quarantined, and is above the given version."""
        is_row, row_versions, _ = self.store.find_untouched(chunks)
        held_versions = np.where(is_row, row_versions, 0).astype(np.int64)
        for place, chunk in enumerate(chunks.tolist()):
            if chunk in self._quarantined:
                held_versions[place] = 0
            elif self.store.is_own(chunk) and (replica := self.store.get(chunk)) is not None:
                held_versions[place] = replica.version
        return held_versions > versions

    def quarantine(self, chunk: int) -> bool:
        """Quarantine a damaged replica. Return False if it is already quarantined or does not exist."""
        if chunk in self._quarantined or self.store.get(chunk) is None:
            return False
        self._quarantined[chunk] = None
        self.store.note(chunk)
        return True

    def is_quarantined(self, chunk: int) -> bool:
        """Whether the replica is here, and known to be damaged."""
        return chunk in self._quarantined

    def list_quarantined(self) -> tuple[int, ...]:
        """Return the chunks whose local replicas are quarantined."""
        return tuple(self._quarantined)

    # Writing

    def find_write_offset(self, chunk: int, version: int) -> int | None:
        """Return the replica's length: 0 for a new replica, None if it has another version or is damaged."""
        replica = self.store.get(chunk)
        if replica is None:
            return 0 if version == 1 else None
        if replica.version != version or chunk in self._quarantined or not replica.sound:
            return None
        return replica.length_bytes

    def choose_write_disk(self, chunk: int, length_bytes: int) -> Disk:
        """Return the replica's disk, or the emptiest disk for a new or empty replica. Raises :class:`DiskFull`."""
        replica = self.store.get(chunk)
        if replica is not None and replica.length_bytes:
            return self.machine.disks[replica.disk]
        return self.find_emptiest_disk(length_bytes, limit=self.full_at.writes)

    def allocate(self, disk: Disk, length_bytes: int, *, is_copy: bool) -> None:
        """Reserve space on a disk for a copy or a write, within its limit. Raises :class:`DiskRejected`."""
        limit = self.full_at.copies if is_copy else self.full_at.writes
        if measure_room(disk, limit) < length_bytes <= disk.free_bytes:
            raise DiskFull(f"{disk.name} has reached pangu.full_at.{'copies' if is_copy else 'writes'}")
        disk.allocate(length_bytes)

    def choose_disk_in_turn(self, length_bytes: int, taken: Collection[Disk] = ()) -> Disk:
        """Choose the next disk with room among those that are about as empty as the emptiest. Raises :class:`DiskFull`.

        The emptiest alone would take all small files until it had caught up with the others, while those stay idle. The
        disks in ``taken`` are not used.
        """
        limit = self.full_at.writes
        emptiest = self.find_emptiest_disk(length_bytes, taken, limit=limit)
        disks = self.machine.disks
        min_ratio = emptiest.free_bytes / emptiest.capacity_bytes - BALANCED_RATIO
        while True:
            disk = disks[self._turn % len(disks)]
            self._turn += 1
            has_room = measure_room(disk, limit) >= max(1, length_bytes)
            if disk is emptiest or (
                has_room and disk.free_bytes >= min_ratio * disk.capacity_bytes and disk not in taken
            ):
                return disk

    def note_pieces(self, chunks: Iterable[int], members: tuple[int, ...]) -> None:
        """Record that the local copies of ``chunks`` are pieces of the stripe with these ``members``."""
        self._stripes.update(dict.fromkeys(chunks, members))

    def list_stripe_disks(self, chunk: int) -> list[Disk]:
        """Return the disks that hold, or are receiving, another piece of the chunk's stripe."""
        if not (members := self._get_stripe(chunk)):
            return []
        others = [other for other in members if other != chunk and self._get_stripe(other) == members]
        coming = {other: disk for listed in self.incoming for other, disk in listed() if other in others}
        stored = [self.store.get(other) for other in others if other not in coming and other not in self._quarantined]
        return [*coming.values(), *(self.machine.disks[replica.disk] for replica in stored if replica is not None)]

    def _get_stripe(self, chunk: int) -> tuple[int, ...]:
        return self._stripes.get(chunk) or self.preloaded_stripe(chunk)

    def find_emptiest_disk(self, length_bytes: int, taken: Collection[Disk] = (), *, limit: float = 1.0) -> Disk:
        """Return the working disk outside ``taken`` with room and the highest free ratio; ties go to the first.

        Raises :class:`DiskFull` if no disk has room up to the fill ``limit``.
        """
        emptiest, maximum, length_bytes = None, -1.0, length_bytes + -length_bytes % self.unit_bytes
        for disk in self.machine.disks:
            whole_bytes = disk.capacity_bytes
            # Faults only take space away, so they matter only for a disk that is the emptiest without them.
            if (whole_bytes - disk.used_bytes) / whole_bytes > maximum and disk not in taken:
                free_bytes = disk.free_bytes
                if measure_room(disk, limit) >= length_bytes and free_bytes / whole_bytes > maximum and not disk.failed:
                    emptiest, maximum = disk, free_bytes / whole_bytes
        if emptiest is None:
            which = " without a piece of the stripe" if taken else ""
            raise DiskFull(f"no disk of {self.machine.name}{which} has {length_bytes} bytes left")
        return emptiest

    def choose_disk(self, length_bytes: int, taken: Collection[Disk], preferred: int) -> Disk:
        """Return the disk for a copy: that numbered ``preferred`` if it is writable, even if full; else the emptiest."""
        if preferred >= 0:
            disk = self.machine.disks[preferred]
            if not (disk.failed or disk.trouble.read_only or disk in taken):
                return disk
        return self.find_emptiest_disk(length_bytes, taken, limit=self.full_at.copies)

    def assign_disks(
        self, lengths: Ints, taken_bytes: Ints | None = None, barred: Sequence[list[int]] = ()
    ) -> Ints | None:
        """Assign each replica in turn to the emptiest disk, and return the disks; None if they do not all fit.

        ``taken_bytes``: the space on each disk that other replicas are about to use. ``barred``: for each piece, the
        disks of its stripe, to which its own is added; the pieces of a stripe share one list.
        """
        free = {disk.index: disk.free_bytes for disk in self.machine.disks if not disk.failed}
        if taken_bytes is not None:
            free = {disk: free_bytes - int(taken_bytes[disk]) for disk, free_bytes in free.items()}
        whole = [disk.capacity_bytes for disk in self.machine.disks]
        chosen = np.empty(len(lengths), dtype=np.int64)
        for row, length_bytes in enumerate(lengths.tolist()):
            used = barred[row] if barred else []
            room = [disk for disk, free_bytes in free.items() if free_bytes >= length_bytes and disk not in used]
            if not room:
                return None
            disk = max(room, key=lambda index: free[index] / whole[index])
            free[disk] -= length_bytes
            chosen[row] = disk
            used.append(disk)
        return chosen

    def extend(
        self, chunk: int, version: int, disk: Disk, extents: Sequence[Extent], checksums: Sequence[int] = ()
    ) -> int:
        """Append synced extents, for which space was reserved, and return the new length.

        ``checksums``: the extents' checksums, if known.
        """
        length_bytes = self.store.extend(chunk, version, disk.index, extents, checksums)
        if self.unit_bytes > 1:
            disk.adjust_use(
                -length_bytes % self.unit_bytes - (sum_extent_bytes(extents) - length_bytes) % self.unit_bytes
            )
        if self.page_caches is not None:
            self.page_caches.add(self.machine, chunk, length_bytes - sum_extent_bytes(extents), sum_extent_bytes(extents))
        self.on_change()
        return length_bytes

    def take_version(self, chunk: int, version: int, floor: int) -> int | None:
        """Raise a replica's version and return its length, or None on failure. Version 1 creates an empty replica.

        Fails for a replica older than ``floor``, because it is stale: it missed an earlier version change.
        """
        if chunk in self._quarantined:
            return None
        if version == 1 and self.store.get(chunk) is None:
            self.store.put(chunk, Replica(1, self.find_emptiest_disk(0).index, (), compute_checksum(())))
        length_bytes = self.store.raise_version(chunk, version, floor)
        self.on_change()
        return length_bytes

    def put_clone(self, chunk: int, version: int, disk: Disk, extents: Sequence[Extent], crc: int) -> None:
        """Store a replica that was copied from elsewhere, for which space was reserved."""
        old = self.store.get(chunk)
        if old is not None:
            self.machine.disks[old.disk].release(old.length_bytes + -old.length_bytes % self.unit_bytes)
        disk.adjust_use(-sum_extent_bytes(extents) % self.unit_bytes)
        self._quarantined.pop(chunk, None)
        self.store.put(chunk, Replica(version, disk.index, extents, crc))
        self.on_copy(chunk)
        self.on_change()

    def put_blocks(self, chunk: int, version: int, disk: Disk, length_bytes: int, blocks: BlockTable) -> None:
        """Store a replica of a random access file, for which space was reserved."""
        space = (Extent("blocks", chunk, 0, length_bytes),)
        if self.store.get(chunk) is None:
            disk.adjust_use(-length_bytes % self.unit_bytes)
        self.store.put(chunk, Replica(version, disk.index, space, compute_checksum(space), blocks=blocks))
        self.on_copy(chunk)
        self.on_change()

    def change_disk(self, chunk: int, disk: Disk) -> None:
        """Move a replica to another disk of this machine, where space was reserved for it."""
        freed_bytes, old = self.store.change_disk(chunk, disk.index)
        self.machine.disks[old].release(freed_bytes + -freed_bytes % self.unit_bytes)
        disk.adjust_use(-freed_bytes % self.unit_bytes)

    def drop(self, chunks: Ints) -> None:
        """Remove replicas and free their space."""
        self.on_drop(chunks)
        for disk, freed_bytes in self.store.drop_many(chunks, self.unit_bytes).items():
            self.machine.disks[disk].release(freed_bytes)
        if self._quarantined:
            for chunk in chunks.tolist():
                self._quarantined.pop(chunk, None)

    def fill(self, chunks: Ints, lengths: Ints, given_disks: Ints | None = None, stripes: Ints | None = None) -> None:
        """Add a dataset's replicas by the rule of :mod:`..placement.disks`. Raises :class:`DiskFull`.

        ``given_disks``: the disk of each replica, or -1 to choose one here. Replicas for which their disk has no room go
        to the emptiest one. ``stripes``: the stripe of each piece, if pieces may share this machine.
        """
        data_lengths, lengths = lengths, round_up(lengths, self.unit_bytes)
        ranks = np.arange(len(chunks))
        disks = assign_disks_by_rank(
            self.machine.index, ranks, [disk.capacity_bytes for disk in self.machine.disks], stripes
        )
        if given_disks is not None:
            disks = np.where(given_disks < 0, disks, given_disks)
        by_disk = sum_by_group(lengths, disks, len(self.machine.disks))
        overfull = [disk for disk, taken in zip(self.machine.disks, by_disk, strict=False) if taken > disk.free_bytes]
        if overfull:
            fits = np.ones(len(chunks), dtype=np.bool_)
            for disk in overfull:
                fits[disks == disk.index] = np.cumsum(lengths[disks == disk.index]) <= disk.free_bytes
            taken_bytes = np.bincount(disks[fits], weights=lengths[fits], minlength=len(by_disk)).astype(np.int64)
            if (
                others := self.assign_disks(lengths[~fits], taken_bytes, _list_barred_disks(stripes, disks, fits))
            ) is not None:
                disks[~fits] = others
            elif (
                repacked := self.assign_disks(lengths, None, _list_barred_disks(stripes, disks, np.zeros_like(fits)))
            ) is not None:
                disks = repacked
            else:
                raise DiskFull(f"the disks are full on {self.machine.name}: {int(lengths.sum())} bytes do not fit")
            by_disk = sum_by_group(lengths, disks)
        self.store.add_rows(chunks, create_constant(1, len(chunks), np.int8), data_lengths, disks)
        for index, taken in enumerate(by_disk):
            if taken:
                self.machine.disks[index].allocate(taken)

    # Disks

    def lose_disk(self, disk: Disk) -> int:
        """Remove the replicas of a permanently failed disk and return their number."""
        chunks = self.store.lose_disk(disk.index)
        for chunk in chunks.tolist() if self._quarantined else ():
            self._quarantined.pop(chunk, None)
        self.on_loss(chunks)
        self.on_disk_lost(disk, chunks)
        return len(chunks)

    def damage(self, chunk: int) -> None:
        """Record that a replica is corrupt or unreadable, before any server has detected the damage."""
        self._damaged[chunk] = None
        self.on_damage(chunk)

    def list_damaged(self) -> list[int]:
        """Return the chunks whose local replicas have undetected damage."""
        return [chunk for chunk in self._damaged if chunk not in self._quarantined and not self._sound(chunk)]

    def _sound(self, chunk: int) -> bool:
        replica = self.store.get(chunk)
        return replica is None or replica.sound


def _list_barred_disks(stripes: Ints | None, disks: Ints, placed: npt.NDArray[np.bool_]) -> list[list[int]]:
    """For each piece that is not ``placed``, return the disks of its stripe's placed pieces, in one list per stripe."""
    if stripes is None:
        return []
    used: dict[int, list[int]] = {stripe: [] for stripe in stripes.tolist()}
    for stripe, disk in zip(stripes[placed].tolist(), disks[placed].tolist(), strict=True):
        used[stripe].append(disk)
    return [used[stripe] for stripe in stripes[~placed].tolist()]


class ContentsOfDisk:
    """Applies disk faults to the replicas stored on one disk; implements ``DiskContents``."""

    def __init__(self, replicas: LocalReplicas, disk: Disk) -> None:
        self._replicas = replicas
        self._disk = disk

    def rot(self, uniform: float) -> str | None:
        """Silently corrupt one replica on the disk, selected by the random number ``uniform`` in [0, 1)."""
        chunk, extents = self._pick_replica(uniform)
        if not extents:
            return None
        self._replicas.store.rot(chunk, uniform)
        self._replicas.damage(chunk)
        return f"chunk {chunk}"

    def sector_error(self, uniform: float) -> str | None:
        """Make a sector unreadable in one replica, selected by the random number ``uniform`` in [0, 1)."""
        chunk = self._replicas.store.find_at_quantile(uniform, self._disk.index)
        if chunk is None:
            return None
        self._replicas.store.make_unreadable(chunk)
        self._replicas.damage(chunk)
        return f"chunk {chunk}"

    def lose_write(self, uniform: float) -> str | None:
        """Simulate a lost write in one replica, selected by the random number ``uniform`` in [0, 1)."""
        chunk, extents = self._pick_replica(uniform)
        if not extents:
            return None
        hit = int(uniform * len(extents))
        self._alter(chunk, lose_write(extents, hit, hit + 1))
        return f"chunk {chunk}"

    def misdirect(self, meant: float, hit: float) -> str | None:
        """Simulate a misdirected write: one replica's last extent overwrites an extent of another replica.

        Returns None if the disk has no two such replicas.
        """
        chunk, extents = self._pick_replica(meant)
        chunks = self._replicas.store.on_disk(self._disk.index).tolist()
        first = int(hit * len(chunks))
        # The first replica after the draw that is another one, and not empty.
        others = (other for other in (*chunks[first:], *chunks[:first]) if other != chunk and self._get_extents(other))
        victim = next(others, None) if extents else None
        if victim is None:
            return None
        affected = self._get_extents(victim)
        self._alter(victim, misdirect_write(affected, int(hit * len(affected)), extents[-1]))
        self._alter(chunk, lose_write(extents, len(extents) - 1, len(extents)))
        return f"chunks {chunk} and {victim}"

    def go_stale(self, uniform: float, depth: float) -> tuple[str | None, Callable[[], None]]:
        """Make one replica, selected by the random number ``uniform``, return data without its most recent writes.

        ``depth``: the fraction of its extents that stay intact. Returns the replica's name and a function that ends the
        fault.
        """
        chunk, extents = self._pick_replica(uniform)
        if not extents:
            return None, noop
        stale = lose_write(extents, int(depth * len(extents)), len(extents))
        self._alter(chunk, stale)

        def end() -> None:
            replica = self._replicas.store.get(chunk)
            # A replica that was restored meanwhile has right bytes already.
            if replica is not None and replica.disk == self._disk.index and replica.content == stale:
                self._replicas.store.alter(chunk, extents)

        return f"chunk {chunk}", end

    def _pick_replica(self, uniform: float) -> tuple[int, Sequence[Extent]]:
        chunk = self._replicas.store.find_at_quantile(uniform, self._disk.index)
        return (-1, ()) if chunk is None else (chunk, self._get_extents(chunk))

    def _get_extents(self, chunk: int) -> Sequence[Extent]:
        replica = self._replicas.store.get(chunk)
        return () if replica is None else replica.content

    def _alter(self, chunk: int, extents: Sequence[Extent]) -> None:
        self._replicas.store.alter(chunk, extents)
        self._replicas.damage(chunk)

    def discard_all(self) -> int:
        """Remove all replicas of a disk that failed or was wiped, and return their number."""
        return self._replicas.lose_disk(self._disk)
