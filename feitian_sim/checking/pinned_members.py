"""Which databases no protocol can serve, because the local disk of a member is lost or its host stays faulty."""

from collections.abc import Collection

from feitian_sim.checking import protocols


class PinnedMembers:
    """The members of databases that cannot leave their hosts. ``core``: the machines that are healed."""

    def __init__(self, core: Collection[str]) -> None:
        self._core = core
        #: By name: the members with a local disk.
        self.members: dict[str, protocols.MemberPinned] = {}
        #: The machines on which a fault has destroyed the contents of a disk.
        self.lost_disks: set[str] = set()
        #: By database: the members that were found not to be in sync since it last got a primary.
        self.not_in_sync: dict[str, set[str]] = {}

    def _list_members(self, database: str) -> list[protocols.MemberPinned]:
        return [member for member in self.members.values() if member.database == database]

    def _is_lost(self, member: protocols.MemberPinned) -> bool:
        return member.machine not in self._core or member.machine in self.lost_disks

    def prevent_election(self, database: str) -> bool:
        """Whether a candidate for primary is lost, and no other has all commits."""
        candidates = [member for member in self._list_members(database) if not member.is_replica]
        survivors = {member.member for member in candidates if not self._is_lost(member)}
        return len(survivors) < len(candidates) and survivors <= self.not_in_sync.get(database, set())

    def prevent_all_elections(self) -> bool:
        """Whether there are databases with local disks, and none of them can get a primary."""
        return bool(self.members) and all(self.prevent_election(member.database) for member in self.members.values())

    def prevent_request(self, database: str, *, reads_replica: bool) -> bool:
        """Whether a request to ``database`` needs a member that is lost."""
        lost = [member for member in self._list_members(database) if self._is_lost(member)]
        is_needed = any(reads_replica if member.is_replica else member.is_required for member in lost)
        return is_needed or self.prevent_election(database)
