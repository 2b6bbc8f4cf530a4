"""Invariants of fresh (linearizable) reads, checked on the log slot of each answer and the leader that allowed it.

A history of values reveals a stale read only if the file that was read had changed. The answer's log slot reveals it
after a write to any file. The leader's Paxos ballot reveals it even without writes, if another leader had already been
elected.
"""

from bisect import bisect_left
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.nuwa import facts
    from feitian_sim.replog import facts as replog_facts

#: Results of a read that show a state.
_REPORTING = ("", "no-node")
_WRITES = ("create", "put", "delete", "multi")


class FreshReadsAreFresh(Invariant):
    """NW6a: a fresh (linearizable) read sees every write that was acknowledged before it started."""

    id = "NW6a"
    name = "nuwa.no-stale-reads"
    needs = ("nuwa-history",)
    claim = "a fresh read shows no state older than the last write acknowledged to any client when it started"
    remedy = "give the nuwa-history load more operations, so that it reads afresh"

    def __init__(self) -> None:
        super().__init__()
        # Times at which the newest acknowledged slot grew, and these slots; both ascending.
        self._times_ns: list[int] = []
        self._slots: list[int] = []

    @on("nuwa.operation")
    def _on_operation(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.op in _WRITES:
            if not fact.error and (not self._slots or fact.zxid > self._slots[-1]):
                self._times_ns.append(now_ns)
                self._slots.append(fact.zxid)
        elif fact.op.startswith("fresh ") and fact.error in _REPORTING:
            self.evaluated += 1
            known = bisect_left(self._times_ns, fact.start_ns)
            if known and self._slots[known - 1] > fact.zxid:
                self.violate(
                    now_ns,
                    f"{fact.op} {fact.path} of {fact.owner} shows slot {fact.zxid}, and slot {self._slots[known - 1]} "
                    f"had been acknowledged before it started",
                )


class ReadsQueryTheNewestLeader(Invariant):
    """NW6b: read leases are safe: a deposed leader serves no fresh read (Gray and Cheriton, SOSP 1989)."""

    id = "NW6b"
    name = "nuwa.no-reads-from-deposed-leader"
    needs = ("nuwa",)
    claim = "a member allows no fresh read that was called after another member had been elected under a higher ballot"
    remedy = "add a load of kind nuwa-history, which reads afresh"

    def __init__(self) -> None:
        super().__init__()
        # By group: times at which the highest elected ballot grew, and these ballots; both ascending.
        self._times_ns: dict[str, list[int]] = {}
        self._ballots: dict[str, list[int]] = {}
        # By member: the ballot of its last election.
        self._of: dict[tuple[str, int], int] = {}

    @on("replog.leader_elected")
    def _on_leader_elected(self, now_ns: int, fact: replog_facts.LeaderElected) -> None:
        ballots = self._ballots.setdefault(fact.group, [])
        if not ballots or fact.ballot > ballots[-1]:
            self._times_ns.setdefault(fact.group, []).append(now_ns)
            ballots.append(fact.ballot)
        self._of[fact.group, fact.member] = fact.ballot

    @on("replog.read_allowed")
    def _on_read_allowed(self, now_ns: int, fact: replog_facts.ReadAllowed) -> None:
        self.evaluated += 1
        known = bisect_left(self._times_ns.get(fact.group, []), fact.requested_ns)
        if not known:
            return
        newest, own = self._ballots[fact.group][known - 1], self._of.get((fact.group, fact.member), -1)
        if own < newest:
            self.violate(
                now_ns,
                f"member {fact.member} of {fact.group}, elected under ballot {own}, allows a read that was requested "
                "after "
                f"another was elected under ballot {newest}",
            )
