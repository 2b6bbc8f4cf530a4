"""The contract test for quorum systems."""

from collections.abc import Sequence

from feitian_sim.paxos.quorums import MAX_MEMBERS, Quorums, QuorumSystem
from feitian_sim.process_lock import hold_process_lock


@hold_process_lock()
def check_quorum_system(system: QuorumSystem, zones: Sequence[int] = (0, 1, 2, 0, 1)) -> None:
    """Check a quorum system on every subset of a group. ``zones`` has the zone of each member, for at most 16.

    All members together are a quorum of both phases, a superset of a quorum is a quorum, each quorum of phase 1
    intersects each quorum of phase 2, and the answers do not depend on earlier calls. If the membership changes in your
    scenario, check each membership.
    """
    assert 0 < len(zones) <= MAX_MEMBERS, f"give the zones of 1 to {MAX_MEMBERS} members"
    members, first, second = tuple(range(len(zones))), Quorums(system, zones), Quorums(system, zones)
    defect = first.find_defect(members)
    assert not defect, defect
    for phase, again in zip(first.get_phases(members), second.get_phases(members), strict=True):
        assert all(again[voters] == phase[voters] for voters in reversed(phase)), (
            "the same voters get different answers: keep no state, and use no random numbers"
        )
