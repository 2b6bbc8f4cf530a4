"""Probes ("sometimes" assertions): whether a check has reached the states in which bugs are likely.

A check that finds nothing proves little if no seed ever had two leaders at once. Each probe counts how often its event
happened in a run. Probes that no seed has hit are reported.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from feitian_sim.kernel import FactBus
from feitian_sim.kernel.names import split_names

Predicate = Callable[[Any], bool]


#: The part of a scenario that emits a kind of facts, where it is not the first word of the kind.
_PART_OF = {
    "replog": "nuwa",
    "nuwa.resource_touched": "lock",
    "nuwa.elected": "lock",
    "nuwa.change_started": "members",
    "nuwa.resolved": "rpc",
    "nuwa.watch_set": "nuwa-history",
    "nuwa.notice": "nuwa-history",
    "history": "nuwa-history",
    **dict.fromkeys(
        ("pangu.stripe_coded", "pangu.coding_failed", "pangu.piece_rebuilt", "pangu.degraded_read"), "pangu.code"
    ),
    "pangu.log_appended": "log-history",
    "pangu.blocks_opened": "block-history",
    "kuafu.rpc_ended": "rpc",
    "kuafu.window_exhausted": "rpc",
    "kuafu.answered_again": "rpc",
    "zhongkui.key_rotated": "key-rotation",
    "zhongkui.capability_inspected": "key-rotation",
}
_WRITES = ("put", "cas", "create", "delete")


def _always(_: Any) -> bool:
    return True


class _Seen:
    """Whether a fact with the same key was seen before."""

    def __init__(self, key: Callable[[Any], Any]) -> None:
        self._key = key
        self._known: dict[Any, None] = {}

    def __call__(self, fact: Any) -> bool:
        key = self._key(fact)
        if key in self._known:
            return True
        self._known[key] = None
        return False


class _Duel:
    """Detects two members of a Paxos group that consider themselves leader at the same time."""

    def __init__(self) -> None:
        self._leading: dict[tuple[str, int], int] = {}

    def elected(self, fact: Any) -> bool:
        """Record a new leader; return whether another member of its Paxos group still acts as leader."""
        others = [leader for leader in self._leading if leader[0] == fact.group and leader[1] != fact.member]
        self._leading[fact.group, fact.member] = fact.ballot
        return bool(others)

    def deposed(self, fact: Any) -> bool:
        """Record that a member is no longer the leader."""
        self._leading.pop((fact.group, fact.member), None)
        return False


class _Changes:
    """Tracks leader elections, to detect watches and operations that span a leader change."""

    def __init__(self) -> None:
        self._elections = 0
        self._watches: dict[tuple[str, int], int] = {}
        self._reads: dict[tuple[str, int], int] = {}
        self._writes: dict[tuple[str, int], None] = {}

    def elected(self, _: Any) -> bool:
        """Count a leader election."""
        self._elections += 1
        return False

    def set_watch(self, fact: Any) -> bool:
        """Record the election count at which a client set a watch."""
        self._watches[fact.owner, fact.number] = self._elections
        return False

    def watch_fired(self, fact: Any) -> bool:
        """Whether the watch was set under an earlier leader."""
        return self._watches.pop((fact.owner, fact.number), self._elections) < self._elections

    def invoked(self, fact: Any) -> bool:
        """Record the start of a linearizable read or of a write."""
        if fact.op == "linearizable_read":
            self._reads[fact.client, fact.number] = self._elections
        elif fact.op in _WRITES:
            self._writes[fact.client, fact.number] = None
        return False

    def returned(self, fact: Any) -> bool:
        """Whether the operation is a successful linearizable read that was invoked under an earlier leader."""
        key = (fact.client, fact.number)
        self._writes.pop(key, None)
        return self._reads.pop(key, self._elections) < self._elections and fact.outcome == "ok"

    def installed(self, fact: Any) -> bool:
        """Whether a member installed a peer's snapshot while client writes were in flight."""
        return bool(fact.installed and self._writes)


class _Keys:
    """Tracks the authority's newest signing key."""

    def __init__(self) -> None:
        self._newest = ""

    def rotated(self, fact: Any) -> bool:
        """Record the new signing key after a rotation."""
        self._newest = fact.key
        return False

    def shown(self, fact: Any) -> bool:
        """Whether a capability signed with an earlier key was accepted."""
        return bool(self._newest) and fact.key != self._newest and not fact.reason


class _Writers:
    """Tracks the first chunk to which each write's data was sent, to detect retries on another chunk."""

    def __init__(self) -> None:
        self._chunks: dict[str, int] = {}

    def moved(self, fact: Any) -> bool:
        """Whether a failed write was retried on a different chunk."""
        first = self._chunks.setdefault(fact.content, fact.chunk)
        return bool(fact.chunk != first)


class _Owners:
    """The last owner of each single-writer file; ``owner_of`` extracts it from a fact."""

    def __init__(self, owner_of: Callable[[Any], str]) -> None:
        self._owner_of = owner_of
        self._owners: dict[str, str] = {}

    def has_changed(self, fact: Any) -> bool:
        """Record the file's owner; return whether it differs from the previous owner."""
        owner = self._owner_of(fact)
        before = self._owners.get(fact.path, owner)
        self._owners[fact.path] = owner
        return before != owner


class _Orders:
    """Tracks the first command that a Tubo (machine agent) accepted for each worker."""

    def __init__(self) -> None:
        self._started_with_stop: dict[tuple[str, str, int], bool] = {}

    def is_overtaken(self, fact: Any) -> bool:
        """Whether this is a start command for a worker whose first command was a stop."""
        return (
            self._started_with_stop.setdefault((fact.machine, fact.app, fact.worker), fact.to_stop) and not fact.to_stop
        )


def create_probes() -> list[tuple[str, str, Predicate]]:
    """Return (name, fact kind, predicate) for each coverage probe. The predicates keep state for one run."""
    duel, changes, keys = _Duel(), _Changes(), _Keys()
    leaders = _Seen(lambda fact: fact.group)
    writers, logs = _Writers(), _Owners(lambda fact: str(fact.writer))
    blocks = _Owners(lambda fact: str(fact.holder).partition("~")[0])
    ready = _Seen(lambda fact: (fact.machine, fact.app, fact.worker))
    commands = _Seen(lambda fact: (fact.server, fact.session, fact.sequence))
    return [
        ("a leader was elected after the first", "replog.leader_elected", leaders),
        ("two members led at one time", "replog.leader_elected", duel.elected),
        ("", "replog.leader_deposed", duel.deposed),
        ("a leader was deposed", "replog.leader_deposed", _always),
        ("a member read its log again", "replog.member_recovered", lambda fact: fact.commands > 0),
        ("a member came back with a snapshot", "replog.member_recovered", lambda fact: fact.index > 0),
        ("a snapshot was saved", "replog.snapshot_saved", lambda fact: not fact.installed),
        ("a snapshot of another was installed", "replog.snapshot_saved", lambda fact: fact.installed),
        ("a member lost its disk", "replog.member_blank", _always),
        ("a command arrived twice", "nuwa.applied", lambda fact: fact.sequence > 0 and commands(fact)),
        ("a write was rejected for its version", "nuwa.applied", lambda fact: fact.error == "bad-version"),
        ("a session expired", "nuwa.session_expired", _always),
        ("a client gave its session up", "nuwa.session_lost", lambda fact: fact.reason == "out of touch"),
        ("an ephemeral file was made", "nuwa.applied", lambda fact: fact.ephemeral and not fact.error),
        ("a watch fired", "nuwa.notice", _always),
        ("a token was rejected as outdated", "nuwa.resource_touched", lambda fact: not fact.accepted),
        ("a leader was elected through Nuwa", "nuwa.elected", _always),
        ("an operation's outcome stayed unknown", "history.returned", lambda fact: fact.outcome == "unknown"),
        ("a master took over", "pangu.master_ready", _always),
        ("a chunk server was declared dead", "pangu.server_dead", _always),
        ("a chunk server came back", "pangu.server_returned", _always),
        ("a stale replica was dropped", "pangu.server_returned", lambda fact: fact.stale > 0),
        ("a chunk was repaired", "pangu.repair", _always),
        ("replicas became a stripe", "pangu.stripe_coded", _always),
        ("an attempt to code was given up", "pangu.coding_failed", _always),
        ("a piece was rebuilt", "pangu.piece_rebuilt", _always),
        ("a read was decoded", "pangu.degraded_read", _always),
        ("a clone failed", "pangu.repair_failed", _always),
        ("a chunk had one copy left", "pangu.repair", lambda fact: fact.copies_left == 1),
        ("a chunk had no copy that was known", "pangu.chunk_unavailable", _always),
        ("a replica too many was dropped", "pangu.server_returned", lambda fact: fact.surplus > 0),
        ("a good replica was dropped", "pangu.replica_dropped", lambda fact: fact.needed and fact.good),
        ("a chunk went on under a higher version", "pangu.lease_granted", lambda fact: fact.version > 1),
        ("a chunk was closed with fewer replicas", "pangu.chunk_closed", lambda fact: len(split_names(fact.servers)) < 3),
        ("a write went on in another chunk", "pangu.bytes_sent", writers.moved),
        ("a log went on under another writer", "pangu.log_appended", logs.has_changed),
        ("a random access file was taken over", "pangu.blocks_opened", blocks.has_changed),
        ("a lease expired during a write", "pangu.write_committed", lambda fact: not fact.leading),
        ("a file was renamed", "pangu.record_chosen", lambda fact: fact.op == "rename"),
        ("corruption was found", "pangu.corruption_found", _always),
        ("a file operation was tried again", "pangu.operation", lambda fact: fact.retries > 0),
        ("a server joined Nuwa", "nuwa.change_started", lambda fact: bool(fact.joining)),
        ("a server left Nuwa", "nuwa.change_started", lambda fact: bool(fact.leaving)),
        ("the stop of a worker overtook its start", "fuxi.worker_command", _Orders().is_overtaken),
        ("", "fuxi.worker_ready", ready),
        (
            "a worker was killed while it started",
            "fuxi.process_ended",
            lambda fact: fact.unit > 0 and fact.reason in ("stopped", "revoked", "ended") and not ready(fact),
        ),
        ("a process ended while its Tubo was down", "fuxi.exit_unreported", lambda fact: fact.by == "tubo"),
        ("a worker ended while its master did not answer", "fuxi.exit_unreported", lambda fact: fact.by == "application"),
        ("a call was denied", "zhongkui.denied", _always),
        ("", "replog.leader_elected", changes.elected),
        ("", "nuwa.watch_set", changes.set_watch),
        ("a watch fired that was set under another leader", "nuwa.notice", changes.watch_fired),
        ("", "history.invoked", changes.invoked),
        ("a fresh read was called under another leader", "history.returned", changes.returned),
        ("a snapshot was installed while clients wrote", "replog.snapshot_saved", changes.installed),
        ("a request waited for credit", "kuafu.window_exhausted", _always),
        ("a repeated request was not run again", "kuafu.answered_again", _always),
        ("a call ended, and may have run or not", "kuafu.rpc_ended", lambda fact: fact.error == "uncertain"),
        ("a call reached a machine without its server", "kuafu.rpc_ended", lambda fact: fact.error == "refused"),
        ("a call ended with its connection", "kuafu.rpc_ended", lambda fact: fact.error == "reset"),
        ("a list of servers changed", "nuwa.resolved", _always),
        ("", "zhongkui.key_rotated", keys.rotated),
        ("a signature of a replaced key was verified", "zhongkui.capability_inspected", keys.shown),
        (
            "a key was used before its announcement arrived",
            "zhongkui.capability_inspected",
            lambda fact: fact.reason == "key-unknown",
        ),
    ]


class Probes:
    """Counts how often each coverage probe is hit in a run."""

    def __init__(self, facts: FactBus, parts: Collection[str]) -> None:
        self._counts: dict[str, int] = {}
        of_kinds: dict[str, list[tuple[str, Predicate]]] = {}
        for name, kind, predicate in create_probes():
            if _PART_OF.get(kind, _PART_OF.get(part := kind.partition(".")[0], part)) not in parts:
                continue
            self._counts.setdefault(name, 0)
            of_kinds.setdefault(kind, []).append((name, predicate))
        self._counts.pop("", None)
        for kind, probes in of_kinds.items():
            facts.subscribe(kind, self._make_counter(probes))

    def _make_counter(self, probes: Sequence[tuple[str, Predicate]]) -> Callable[[int, Any], None]:
        counts = self._counts

        def count(_: int, fact: Any) -> None:
            for name, predicate in probes:
                if predicate(fact) and name:
                    counts[name] += 1

        return count

    @property
    def counts(self) -> Mapping[str, int]:
        """How often each coverage probe was hit."""
        return self._counts
