"""An elected server: one of the processes of a service, of which at most one leads and serves.

Every process is a candidate (:mod:`.leader_election`). The elected one recovers the service's state, sets :attr:`term`,
and announces itself; from then on it serves. The others reject each request, and the caller looks up the leader again.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable

from feitian_sim.kuafu import IncomingCall, Need
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.leader_election import Candidacy, LeaderElection
from feitian_sim.runtime.server_process import ServerProcess

#: Upper bound on the number of terms of one candidate.
_TERMS = 1 << 16


class ElectedServer[Term](ABC):
    """One process of a service that elects a leader, across all its restarts.

    ``rejection`` is the error code with which it rejects requests while it is not the leader.
    """

    def __init__(self, process: ServerProcess, election: LeaderElection, rejection: str) -> None:
        self.process = process
        self.machine = process.machine
        self.daemon = process.daemon
        self._election = election
        self._rejection_reason = rejection
        #: The server's state for its term as leader; None while it does not lead.
        self.term: Term | None = None
        #: When it was elected; -1 while it is not.
        self._elected_ns = -1
        # How often this process has been elected.
        self._terms = 0
        process.on_death.append(self.end_term)
        process.on_start.append(self._join_election)

    def serve(
        self, message_class: type, handler: Callable[[Term, IncomingCall], object], need: Need, *, once: bool = False
    ) -> None:
        """Register ``handler(term, call)`` for permitted ``message_class`` requests that reach the leader."""

        def handle(call: IncomingCall) -> None:
            if self.term is None:
                call.fail(self._rejection_reason)
            else:
                handler(self.term, call)

        self.process.serve(message_class, handle, need, once=once)

    # The election

    def _join_election(self) -> None:
        self._elected_ns = -1
        self._candidacy: Candidacy = self._election.join_election(
            self.process.owner, self.process.endpoint, self._take_leadership, self._drop_leadership
        )
        if self._candidacy.is_leader:
            self._take_leadership()

    def _take_leadership(self) -> None:
        self._elected_ns = self.machine.sim.now
        self._terms = (self._terms + 1) % _TERMS
        self.on_elected()

    def _drop_leadership(self) -> None:
        self._elected_ns = -1
        self.end_term()
        self.on_deposed()

    @property
    def is_elected(self) -> bool:
        """Whether this server is currently the only elected leader."""
        return self._candidacy.is_leader

    def has_lease(self) -> bool:
        """Return whether its session is certainly valid. After a pause, this is known before :attr:`is_elected` is."""
        return self.client.lease_until_ns > self.machine.clock.monotonic_ns

    @property
    def epoch(self) -> int:
        """The number of this server's current term, or 0 while it is not elected.

        The epoch increases with every new leader, and also when a leader resumes after its session was temporarily in
        doubt.
        """
        token = self._candidacy.candidate.token
        return token * _TERMS + self._terms if token else 0

    @property
    def recovering_since_ns(self) -> int | None:
        """The time of this server's election if it is still recovering and not yet serving; otherwise None."""
        return self._elected_ns if self._elected_ns >= 0 and self.term is None and self.process.alive else None

    @property
    def client(self) -> NuwaClient:
        """The Nuwa session that won the election. Its writes fail once another process has been elected."""
        return self._candidacy.client

    def read_state(self, file: VersionedFile, then: Callable[[bytes], object]) -> None:
        """Pass the content of ``file`` to ``then``, unless this term has ended. Step down if it cannot be read."""
        epoch = self.epoch

        def on_answer(answer: Answer) -> None:
            if not self.is_elected or self.epoch != epoch:
                return
            if answer.ok:
                then(answer.value)
            else:
                self.step_down()

        file.read(on_answer)

    def announce(self) -> None:
        """Register this server as the leader, so that every machine can find it and send it requests."""
        self._candidacy.announce()

    def step_down(self) -> None:
        """Give up the leadership and rejoin the election at the back of the queue."""
        self._drop_leadership()
        self._candidacy.step_down()

    def end_term(self) -> None:
        """Stop serving."""
        term, self.term = self.term, None
        if term is not None:
            self.on_term_ended(term)

    # What each service does

    @abstractmethod
    def on_elected(self) -> None:
        """Handle winning the election: recover the state, set :attr:`term`, then call :meth:`announce`."""

    def on_deposed(self) -> None:  # noqa: B027 (optional hook)
        """Handle losing the leadership: stop any remaining leader-only work, as another server may be elected."""

    def on_term_ended(self, term: Term) -> None:  # noqa: B027 (optional hook)
        """End the in-flight work of ``term`` after the server was deposed or died."""
