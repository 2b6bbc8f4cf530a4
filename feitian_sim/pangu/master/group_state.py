"""What a new master must know about placement groups to continue their backfills. Part of the replicated state.

It is like the OSD map that Ceph's monitors replicate. Chunk reports cannot replace it: they name neither groups nor
disks, and do not distinguish a replica that awaits its backfill from one that the rebalancer has moved.
"""

from typing import assert_never

from feitian_sim.pangu.master.log_records import BackfillsEnded, DiskChanged, GroupRecord, GroupsAssigned, GroupsMapped


class GroupState:
    """The inputs of the group map, and the rows (replicated chunks, or stripes) that have yet to follow it."""

    def __init__(self) -> None:
        #: The disks that groups may not use now; None until the map first changes.
        self.unusable_disks: tuple[int, ...] | None = None
        #: Those that have not been usable in any changed map.
        self.unused_disks: tuple[int, ...] = ()
        #: By written row: its group, and the disks that this had then. Rows below the count have been examined.
        self.written: dict[int, tuple[int, tuple[int, ...]]] = {}
        self.examined_count = 0
        #: Rows that may have a piece on a disk that their group has left.
        self.misplaced: dict[int, None] = {}
        #: By chunk and server: the disk of the last :class:`.DiskChanged`.
        self.changed_disks: dict[tuple[int, int], int] = {}

    def apply(self, record: GroupRecord) -> None:
        """Apply one record."""
        match record:
            case GroupsMapped():
                unused = record.unusable_disks if self.unusable_disks is None else self.unused_disks
                self.unused_disks = tuple(sorted(set(unused).intersection(record.unusable_disks)))
                self.unusable_disks = record.unusable_disks
                self.examined_count = record.row_count
                self.misplaced.update(dict.fromkeys(record.misplaced_rows))
            case GroupsAssigned():
                self.written.update({row: (group, disks) for row, group, disks in record.rows})
                if record.are_misplaced:
                    self.misplaced.update({row: None for row, _, _ in record.rows})
            case BackfillsEnded():
                for row in record.rows:
                    del self.misplaced[row]
            case DiskChanged():
                self.changed_disks[record.chunk, record.server] = record.disk
            case _:
                assert_never(record)
