"""The roster: a process's cached view of each role's machines, read from Dayu's configuration database.

Each read returns the cached list and starts a refresh. The request carries the latest revision seen, so reads are
monotonic, whichever master answers.
"""

from collections.abc import Sequence
from functools import partial

from feitian_sim.dayu.messages import ReadRole, RoleMachines
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Endpoint

_CALL_NS = 5 * SECOND


class DatabaseRoster:
    """See :class:`~feitian_sim.runtime.roster.Roster`."""

    def __init__(self, endpoint: Endpoint, masters: Sequence[str]) -> None:
        self._endpoint = endpoint
        self._masters = masters
        self._turn = 0
        self._revision = 0
        self._idle: dict[str, Sequence[str]] = {}

    def list_idle_machines(self, role: str) -> Sequence[str]:
        """See :class:`~feitian_sim.runtime.roster.Roster`."""
        master = self._masters[self._turn % len(self._masters)]
        self._endpoint.call(
            master, ReadRole(role, self._revision), _CALL_NS, partial(self._on_answer, role), self._try_next
        )
        return self._idle.get(role, ())

    def _on_answer(self, role: str, answer: RoleMachines) -> None:
        if answer.revision >= self._revision:
            self._revision = answer.revision
            self._idle[role] = [machine for machine, version in answer.machines if not version]

    def _try_next(self, _: CallError) -> None:
        self._turn += 1
