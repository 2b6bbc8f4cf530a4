"""Bugs in reads: what lets a member answer from its own state, and which state it shows."""

from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.nuwa.server import NuwaServer
from feitian_sim.paxos.effects import Ready
from feitian_sim.paxos.leadership import Leadership
from feitian_sim.paxos.lease import FollowerLease, LeaderLease
from feitian_sim.paxos.linearizable_reads import Reads
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_LEASES = "scenarios/check/leases.yaml"
_SESSIONS = "scenarios/check/sessions.yaml"
_answer_read = NuwaServer._answer_read


def _reads_from_memory(patch: Patch, hit: Hit) -> None:
    def add(self: Reads, ticket: Any, now_ns: int, *, established: bool) -> bool:
        hit()
        self._context.out.append(Ready(ticket))
        return False

    patch.setattr(Reads, "add", add)


def _lease_too_long(patch: Patch, hit: Hit) -> None:
    def until_ns(self: LeaderLease, members: tuple[int, ...], now_ns: int) -> int:
        hit()
        return self.find_quorum_sent_ns(members, now_ns) + 3 * self._length_ns

    patch.setattr(LeaderLease, "compute_expiry_ns", until_ns)


def _forgets_its_leader(patch: Patch, hit: Hit) -> None:
    def init(self: FollowerLease, lease_ns: int, now_ns: int) -> None:
        hit()
        self._lease_ns = lease_ns
        self.bound_until_ns = self._forgotten_until_ns = now_ns

    patch.setattr(FollowerLease, "__init__", init)


def _reads_from_the_past(patch: Patch, hit: Hit) -> None:
    def answer_read(self: NuwaServer, call: Any) -> None:
        requested = call.message
        if requested.fresh:
            _answer_read(self, call)
            return
        if requested.seen_zxid > self.state.zxid:
            hit()
        self._reply(call, self._read_tree(requested.kind, requested.path))

    patch.setattr(NuwaServer, "_answer_read", answer_read)


def _fresh_reads_anywhere(patch: Patch, hit: Hit) -> None:
    def answer_read(self: NuwaServer, call: Any) -> None:
        requested = call.message
        if requested.fresh and not self.leads and self.state.zxid >= requested.seen_zxid:
            hit()
            self._reply(call, self._read_tree(requested.kind, requested.path))
        else:
            _answer_read(self, call)

    patch.setattr(NuwaServer, "_answer_read", answer_read)


def _reads_before_the_first_commit(patch: Patch, hit: Hit) -> None:
    answer_read, fresh_read = NuwaServer._answer_read, NuwaServer._on_fresh_read

    def is_read_early(server: NuwaServer, call: Any, reply: Callable[[Any], object]) -> bool:
        log, request = server.log, call.message
        if log is None or not log.ready or log.is_leader or log.replica._role.leadership is None:
            return False
        hit()
        log.read(lambda: reply(server._read_tree(request.kind, request.path)), lambda _: None)
        return True

    def of_a_client(self: NuwaServer, call: Any) -> None:
        if not (call.message.fresh and is_read_early(self, call, partial(self._reply, call))):
            answer_read(self, call)

    def of_a_server(self: NuwaServer, call: Any) -> None:
        if not is_read_early(self, call, call.reply):
            fresh_read(self, call)

    def release(self: Leadership, now_ns: int) -> None:
        if self.reads.release(now_ns):
            self.beat(now_ns)

    patch.setattr(NuwaServer, "_answer_read", of_a_client)
    patch.setattr(NuwaServer, "_on_fresh_read", of_a_server)
    patch.setattr(Leadership, "release_reads", release)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "NW-11",
        "the leader answers reads from memory, without lease or round",
        "etcd #20418",
        ("NW6b", "NW6a", "NW6", "NW9"),
        _reads_from_memory,
        _LEASES,
        "amnesia",
    ),
    _m(
        "OWN-03",
        "the leader's lease outlasts the others' patience",
        "LogCabin; leases under drift",
        ("NW6b", "NW6a", "NW6", "NW9"),
        _lease_too_long,
        _LEASES,
        "amnesia",
    ),
    _m(
        "OWN-05",
        "a restarted member forgets whom it was bound to",
        "Chubby: lease after a restart",
        ("NW6b", "NW6a", "NW6"),
        _forgets_its_leader,
        _LEASES,
        "amnesia",
    ),
    _m(
        "OWN-17",
        "a server shows a client a state older than it has seen",
        "ZOOKEEPER-22",
        ("NW7",),
        _reads_from_the_past,
        _SESSIONS,
        "network",
    ),
    _m(
        "OWN-25",
        "who asks for the state of now is answered by whichever server knows as much as itself",
        "Jepsen, etcd 0.4 and Consul: reads of any server",
        ("NW6a", "NW6"),
        _fresh_reads_anywhere,
    ),
    Mutant(
        "PB-01",
        "a new leader answers reads before an entry of its own is chosen",
        "etcd #7331",
        ("NW7", "NW6b", "NW6a", "NW6"),
        _reads_before_the_first_commit,
        "scenarios/check/leases.yaml",
        "leader-conflicts",
        origin="published",
        first_result=FirstResult("never ran", 200, "nuwa"),
    ),
)
