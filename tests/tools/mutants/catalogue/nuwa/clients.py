"""Bugs in Nuwa's client library: how its operations end."""

from typing import Any

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.server import NuwaServer
from feitian_sim.nuwa.watches import WatchTable
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Hit, Mutant, Patch

_m = Mutant
_THREE = "scenarios/check/three.yaml"
_LOCKS = "scenarios/check/locks.yaml"
_WATCHES = "scenarios/check/watches.yaml"
_SESSIONS = "scenarios/check/sessions.yaml"


def _ended_by_each_answer(patch: Patch, hit: Hit) -> None:
    ended = NuwaClient._on_operation_answer

    def again(self: NuwaClient, requested: Any, server: int, answer: Any) -> None:
        sequence = getattr(requested.message, "sequence", 0)
        if sequence and sequence not in self._unanswered and answer.ok and not self.is_over:
            hit()
            self._unanswered[sequence] = requested
        ended(self, requested, server, answer)

    patch.setattr(NuwaClient, "_on_operation_answer", again)


def _never_requested_again(patch: Patch, hit: Hit) -> None:
    def again(self: NuwaClient, requested: Any) -> None:
        hit()

    patch.setattr(NuwaClient, "_send_again", again)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "OWN-27",
        "a write that two servers answer ends twice",
        "generic",
        ("G6",),
        _ended_by_each_answer,
        _SESSIONS,
        "network",
    ),
    _m(
        "OWN-36",
        "what found no leader is never asked again",
        "generic",
        ("NW15",),
        _never_requested_again,
        _THREE,
    ),
    _m(
        "NW-40",
        "a client confirms the answers to writes that it has not sent yet",
        "this simulator had it",
        ("NW20",),
        edit(NuwaClient._finish, "min(parked, default=self._sequence + 1)", "self._sequence + 1"),
        _LOCKS,
    ),
    _m(
        "NW-41",
        "a listing with values omits the last file",
        "generic",
        ("NW20",),
        edit(NuwaServer._read_tree, "for name in files)", "for name in files[:-1])"),
        _WATCHES,
    ),
    _m(
        "NW-42",
        "a candidate that resigns before it is elected keeps its file",
        "generic",
        ("NW21",),
        edit(
            Candidate.resign, "self._wants = False", "self._wants, self._path = False, self._path if self.holds else ''"
        ),
        _LOCKS,
    ),
    _m(
        "NW-43",
        "a candidate whose predecessor has left takes the lock without looking for earlier ones",
        "ZooKeeper's lock recipe: list the candidates again after each notification",
        ("NW11",),
        edit(
            Candidate._on_candidates_read,
            "watch=self._bind_to_check(self.check)",
            "watch=self._bind_to_check(lambda _: self._client.read('stat', self._path or '/', self._bind_to_check(self._on_first_confirmed)))",
        ),
        _LOCKS,
    ),
    _m(
        "NW-44",
        "a subscription misses deletions",
        "generic",
        ("NW10a",),
        edit(WatchTable.fire, 'change.kind != "children"', 'change.kind in ("created", "changed")'),
        _WATCHES,
    ),
    _m(
        "NW-45",
        "each reconnection of a waiting candidate starts one more read and watch",
        "this simulator had it",
        ("RG5", "G9"),
        edit(
            Candidate._on_connected,
            "if self._check is None and not self.holds:\n        self.check()",
            "if self._path and not self.holds:\n"
            "        self._client.read('names', self._directory, self._bind_to_check(self._on_candidates_read))",
        ),
        "scenarios/check/failover.yaml",
        "crash-heavy",
    ),
)
