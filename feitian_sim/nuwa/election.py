"""Leader election: at most one of several candidates leads, and a fencing token identifies stale leaders (N6).

Each candidate creates an ephemeral file with the next number in the election's directory. The lowest number leads. Every
other candidate watches only the file just before its own, so that a death wakes one candidate and not all (Hunt et al.,
ATC 2010, sec. 2.4). The fencing token is the slot in which the file was created, with the file's number: it is larger
than that of every leader before. A leader whose session is no longer certain is deposed before another can be elected.
"""

from bisect import bisect_left
from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.kernel import Owner, Simulation, Timer, noop
from feitian_sim.kuafu.facts import ProcessChanged
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.facts import Deposed, Elected
from feitian_sim.nuwa.messages import Fired
from feitian_sim.nuwa.results import Answer, Stat

_PREFIX = "candidate-"
_SEQUENCE_BITS = 34


class Candidate:
    """One candidate in the election at ``directory``, a path that ends in ``/`` and exists.

    ``value``: the content of the candidate's file, by which other processes can identify the candidate.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        client: NuwaClient,
        directory: str,
        on_elected: Callable[[int], object],
        on_deposed: Callable[[], object],
        *,
        value: bytes = b"",
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._client = client
        self._directory = directory
        self._on_elected = on_elected
        self._on_deposed = on_deposed
        self._value = value
        self._path = ""
        # Whether it is a candidate, and the number of its attempts: answers to earlier attempts are ignored.
        self._attempt = 0
        self._wants = False
        # Identifies the one check in progress: a read, its retry, or a watch. The client carries it across reconnections.
        self._check: object | None = None
        #: The fencing token while it leads, else 0.
        self.token = 0
        self._lease_timer: Timer | None = None
        # The session's lease is measured by the machine's clock.
        self._clock = client.machine.clock
        self._clock.on_change(owner, self._on_clock_changed)
        client.on_session_end.append(self._on_session_ended)
        client.on_suspended.append(self._on_suspended)
        client.on_connected.append(self._on_connected)

    @property
    def holds(self) -> bool:
        """Whether this candidate is the leader, which excludes all other candidates."""
        return self.token > 0

    def join_election(self) -> None:
        """Join the election behind the present candidates. A candidate that has joined already does not join twice."""
        if self._wants:
            return
        self._wants = True
        self._attempt += 1
        stands = partial(self._on_file_created, self._attempt)
        self._client.create(self._directory + _PREFIX, self._value, stands, ephemeral=True, sequential=True)

    def preload_campaign(self, path: str, before: str) -> None:
        """Start the run as an existing candidate: watch the predecessor file ``before``; if empty, be leader."""
        self._path = path
        self._wants = True
        if before:
            self._check = object()
            self._client.preload_watch(before, "node", self._bind_to_check(self.check))
        else:
            self.token = compute_fencing_token(1, path)

    @property
    def path(self) -> str:
        """Path of this candidate's ephemeral file; empty if it has none."""
        return self._path

    def resign(self) -> None:
        """Give up the leadership or the candidacy."""
        self._wants = False
        self._check = None
        self._depose()
        path, self._path = self._path, ""
        if path:
            self._client.delete(path, noop)

    def leave(self) -> None:
        """Resign permanently and unregister the session callbacks."""
        self.resign()
        self._client.on_session_end.remove(self._on_session_ended)
        self._client.on_suspended.remove(self._on_suspended)
        self._client.on_connected.remove(self._on_connected)
        if self._lease_timer is not None:
            self._lease_timer.cancel()
            self._lease_timer = None

    def _on_file_created(self, attempt: int, answer: Answer) -> None:
        current = self._wants and attempt == self._attempt
        if answer.ok and current:
            self._path = answer.value
            self.check()
        elif answer.ok:
            # It has resigned meanwhile: its file would block the other candidates.
            self._client.delete(answer.value, noop)
        elif current:
            self._wants = False

    def check(self, _: Fired | None = None) -> None:
        """Read the candidate list, then watch this candidate's predecessor, or take the lead if there is none.

        This replaces the check in progress.
        """
        if self._path:
            self._check = object()
            self._client.read("names", self._directory, self._bind_to_check(self._on_candidates_read), fresh=False)

    def _bind_to_check(self, callback: Callable[..., object]) -> Callable[..., object]:
        """Wrap ``callback`` so that it runs only while the present check is in progress."""
        check = self._check

        def step(*args: Any) -> None:
            if check is self._check:
                callback(*args)

        return step

    def _on_candidates_read(self, answer: Answer) -> None:
        if not answer.ok or not self._path or self.holds:
            self._check = None
            return
        mine = self._path[len(self._directory) :]
        names = answer.value
        position = bisect_left(names, mine)
        if position == len(names) or names[position] != mine:
            # The server's state is older than the file, or the session is over, which the client will report.
            self._owner.call_later(self._client.ping_ns, self._bind_to_check(self.check))
            return
        if position and names[position - 1].startswith(_PREFIX):
            # A predecessor that has left never returns, so a watch on its missing file would stay for ever.
            before, on_answer = self._directory + names[position - 1], self._bind_to_check(self._watch_set)
            self._client.read("stat", before, on_answer, watch=self._bind_to_check(self.check), watch_missing=False)
        else:
            self._client.read("stat", self._path, self._bind_to_check(self._on_first_confirmed), fresh=True)

    def _watch_set(self, answer: Answer) -> None:
        if not answer.ok:
            self.check()

    def _on_first_confirmed(self, answer: Answer) -> None:
        self._check = None
        if not answer.ok or self.holds or not self._path or not isinstance(answer.value, Stat):
            return
        if self._client.lease_until_ns <= self._clock.monotonic_ns:
            # The answer is late: the session may have expired since, and another candidate may lead.
            self._check = object()
            self._owner.call_later(self._client.ping_ns // 2, self._bind_to_check(self.check))
            return
        self.token = compute_fencing_token(answer.value.created_zxid, self._path)
        self._sim.emit(Elected(self._directory, self._client.name, self.token))
        self._sim.trace(ProcessChanged, self._client.address, "becomes the leader")
        self._on_elected(self.token)

    # Suspended sessions

    def _on_suspended(self) -> None:
        if self.holds:
            self._lease_timer = self._clock.start_timer(self._owner, self._client.lease_until_ns, self._depose)

    def _on_clock_changed(self) -> None:
        """Reschedule the lease timer after the machine's clock has changed."""
        if self._lease_timer is not None:
            self._lease_timer.cancel()
            self._on_suspended()

    def _on_connected(self) -> None:
        if self._lease_timer is not None:
            self._lease_timer.cancel()
            self._lease_timer = None
        if self._check is None and not self.holds:
            self.check()

    def _on_session_ended(self) -> None:
        self._path = ""
        self._wants = False
        self._depose()

    def _depose(self) -> None:
        if self.holds:
            self._sim.emit(Deposed(self._directory, self._client.name, self.token))
            self.token = 0
            self._on_deposed()


def compute_fencing_token(created_zxid: int, path: str) -> int:
    """Return a candidate's fencing token, ordered by its file's creation log slot, then sequence number."""
    return (created_zxid << _SEQUENCE_BITS) + int(path.rpartition("-")[2])
