"""Liveness of Nuwa: operations end, leaders are stable, sessions expire and watches fire."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Protocol

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import on
from feitian_sim.checking.liveness import AnsweredAgain, BoundedLiveness, Recoverable
from feitian_sim.kernel import Fact
from feitian_sim.nuwa.invariants.coordination import READ_KINDS, TreeIsAsCommanded

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.nuwa import facts
    from feitian_sim.replog import facts as replog_facts

#: Maximum number of elections per group accepted after the bound.
_ELECTIONS = 2


class NodesAreServedAgain(AnsweredAgain):
    """NW15: once enough machines stay healthy, every client operation ends with a known outcome."""

    id = "NW15"
    name = "nuwa.available"
    needs = ("nuwa-history",)
    claim = "with a healthy core, every open or new operation ends, and its effect is known"
    service = "nuwa"


class OneLeaderStays(BoundedLiveness):
    """NW15a: leaders are stable; a member that can send but not receive must not keep deposing them."""

    id = "NW15a"
    name = "replog.stable-leader"
    needs = ("nuwa",)
    claim = "in a core that has been healthy for the bound, leaders are not elected again and again"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        self._quiet_ns = config.end_early.quiet if config.end_early is not None else config.converge
        #: The last election, or when the core was healed.
        self._last_ns = self._healed_ns
        self._elections: dict[str, int] = {}

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: Fact) -> None:
        if now_ns >= self._from_ns:
            self.evaluated += 1

    def settled(self, now_ns: int) -> bool:
        """Whether no election has occurred for long enough that a disruptive member would have caused one."""
        return now_ns - self._last_ns >= self._quiet_ns

    def at_end(self, now_ns: int) -> None:
        """Count the invariant as checked once if leadership is stable at the end of the run."""
        self.evaluated += self.settled(now_ns)

    @on("dayu.process_stopped")
    def _on_process_stopped(self, now_ns: int, fact: Fact) -> None:
        """Reset the election counts, because a rollout restarts leaders on purpose."""
        self._elections.clear()

    @on("replog.leader_elected")
    def _on_leader_elected(self, now_ns: int, fact: replog_facts.LeaderElected) -> None:
        self._last_ns = max(self._last_ns, now_ns)
        if now_ns < self._from_ns:
            return
        # One election may still follow from earlier faults, and a second one from the first.
        elections = self._elections[fact.group] = self._elections.get(fact.group, 0) + 1
        if elections > _ELECTIONS and not self._recoverable.explain_rejection():
            late_s = (now_ns - self._from_ns) / 1e9
            self.violate(now_ns, f"member {fact.member} of {fact.group} was elected {late_s:.2f} s after the bound")


class SilentSessionsEnd(BoundedLiveness):
    """NW9, liveness: abandoned sessions expire."""

    id = "NW9L"
    name = "nuwa.dead-sessions-expire"
    needs = ("nuwa",)
    claim = "with a healthy core, the session of a dead client ends, and its ephemeral files are deleted"
    remedy = "a client must lose its session: add a load of kind lock with a session shorter than the faults"

    def __init__(self, config: CheckConfig, tree: TreeIsAsCommanded, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        self._tree = tree
        self._timeouts: dict[int, int] = {}
        self._lost: dict[int, int] = {}

    @on("nuwa.session_founded")
    def _on_session_bootstrapped(self, now_ns: int, fact: facts.SessionBootstrapped) -> None:
        self._timeouts[fact.session] = fact.timeout_ns

    @on("nuwa.session_lost", "nuwa.session_abandoned")
    def _on_client_gone(self, now_ns: int, fact: facts.SessionLost | facts.SessionAbandoned) -> None:
        self._lost[fact.session] = now_ns

    def settled(self, now_ns: int) -> bool:
        """Return whether all sessions whose clients gave up or died have also ended on the servers."""
        return not any(session in self._tree.model.sessions for session in self._lost)

    @on("run.inspected")
    def _on_inspected(self, now_ns: int, fact: Fact) -> None:
        self._check_sessions(now_ns)

    def at_end(self, now_ns: int) -> None:
        """Check the sessions that were left since the last inspection."""
        self._check_sessions(now_ns)

    def _check_sessions(self, now_ns: int) -> None:
        """Check that each session whose client gave up or died has also ended on the servers in time."""
        model = self._tree.model
        for session, lost_ns in list(self._lost.items()):
            if session not in self._timeouts:
                continue
            due_ns = max(lost_ns, self._healed_ns) + self._timeouts[session] + self._bound_ns
            if session not in model.sessions:
                self.evaluated += 1
                del self._lost[session]
                continue
            if due_ns > now_ns:
                continue
            self.evaluated += 1
            if not self._recoverable.explain_rejection():
                self.violate(
                    now_ns, f"session {session} is still open {(now_ns - lost_ns) / 1e9:.1f} s after its client was gone"
                )


class NoticesArrive(BoundedLiveness):
    """NW10, liveness: watches fire."""

    id = "NW10L"
    name = "nuwa.watches-fire"
    needs = ("nuwa-history",)
    claim = "with a healthy core, a watch fires when its file has changed"
    remedy = "give the nuwa-history load more operations on fewer files, so that a watched file changes"

    def __init__(self, config: CheckConfig, tree: TreeIsAsCommanded, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        self._tree = tree
        self._waiting: dict[tuple[str, int], facts.WatchSet] = {}
        # By watch: the slot shown by the read that set it. By client: watches whose read has no answer yet, by path and
        # time of the read, since the later of two reads may be answered first.
        self._since: dict[tuple[str, int], int] = {}
        self._requested: dict[str, dict[tuple[str, int], int]] = {}
        self._over: dict[str, None] = {}
        self._times: dict[int, int] = {}

    @on("nuwa.watch_set")
    def _on_watch_set(self, now_ns: int, fact: facts.WatchSet) -> None:
        # A server outside the core may never receive anything again.
        _, is_server, machine = fact.owner.partition("@")
        if fact.what != "below" and (not is_server or machine in self._core):
            self._waiting[fact.owner, fact.number] = fact
            # Each session numbers its watches from 1.
            self._since.pop((fact.owner, fact.number), None)
            self._requested.setdefault(fact.owner, {})[fact.path, now_ns] = fact.number

    @on("nuwa.operation")
    def _on_operation(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.op not in READ_KINDS:
            return
        number = self._requested.get(fact.owner, {}).pop((fact.path, fact.start_ns), None)
        if number is None:
            return
        if fact.error in ("", "no-node"):
            self._since[fact.owner, number] = fact.zxid
        else:
            self._waiting.pop((fact.owner, number), None)

    @on("nuwa.notice")
    def _on_notice_delivered(self, now_ns: int, fact: facts.NoticeDelivered) -> None:
        if self._waiting.pop((fact.owner, fact.number), None) is not None:
            self.evaluated += 1

    @on("nuwa.session_lost")
    def _on_session_lost(self, now_ns: int, fact: facts.SessionLost) -> None:
        self._over[fact.owner] = None

    @on("nuwa.session_opened")
    def _on_session_opened(self, now_ns: int, fact: facts.SessionOpened) -> None:
        """Drop a client's old watches: a restarted client keeps its name and reuses watch numbers."""
        self._forget(fact.owner, fact.session)
        self._over.pop(fact.owner, None)

    @on("hardware.process_ended")
    def _on_process_ended(self, now_ns: int, fact: hardware_facts.ProcessEnded) -> None:
        self._forget(f"{fact.role}@{fact.machine}")

    @on("hardware.machine_switched_off")
    def _on_machine_switched_off(self, now_ns: int, fact: hardware_facts.MachineSwitchedOff) -> None:
        for owner in {owner for owner, _ in self._waiting if owner.endswith(f"@{fact.machine}")}:
            self._forget(owner)

    def _forget(self, owner: str, but_session: int | None = None) -> None:
        """Drop a client's watches, except those of session ``but_session``: their process is gone."""
        gone = [key for key, watch in self._waiting.items() if key[0] == owner and watch.session != but_session]
        for key in gone:
            del self._waiting[key]
            self._since.pop(key, None)
        if gone:
            self._requested.pop(owner, None)

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        self._times.setdefault(fact.slot, now_ns)

    def settled(self, now_ns: int) -> bool:
        """Return whether no watch notification is outstanding."""
        return next(self._find_outstanding(), None) is None

    def _find_outstanding(self) -> Iterator[tuple[Any, int, int]]:
        """Yield (watch, last slot seen, slot of the change) for each unfired watch whose path has changed."""
        for (owner, number), watch in self._waiting.items():
            since = self._since.get((owner, number))
            if owner in self._over or since is None or self._is_over(watch.session):
                continue
            changed = (
                slot for slot in self._tree.model.find_watched_changes(watch.path, watch.what)[watch.path] if slot > since
            )
            first = next(changed, None)
            if first is not None:
                yield watch, since, first

    def _is_over(self, session: int) -> bool:
        """Return whether a replicated session has ended. Sessions local to one server never count as ended."""
        return session > 0 and session not in self._tree.model.sessions

    def at_end(self, now_ns: int) -> None:
        """Check that no watch notification is overdue."""
        for watch, since, changed in self._find_outstanding():
            due_ns = max(self._times.get(changed, 0), self._healed_ns) + self._bound_ns
            if due_ns <= now_ns and not self._recoverable.explain_rejection():
                text = f"watch {watch.number} of {watch.owner} never reported that {watch.path} changed in slot {changed}"
                self.violate(now_ns, f"{text}, after slot {since}")


class _LockRequested(Protocol):
    """The fields of the fact ``nuwa.lock_requested``."""

    lock: str
    may_pause: bool


class LocksAreGranted(BoundedLiveness):
    """NW21: no lock stays blocked by a candidate that has given up, or that was never woken."""

    id = "NW21"
    name = "nuwa.locks-granted"
    needs = ("lock",)
    claim = "with a healthy core, the first candidate for a lock acquires it or leaves the queue"
    remedy = "add a load of kind lock whose clients are not paused"

    def __init__(self, config: CheckConfig, tree: TreeIsAsCommanded, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        self._model = tree.model
        # By lock: its first candidate, and since when that one could have held it.
        self._first: dict[str, tuple[str, int]] = {}
        self._held: dict[str, int] = {}
        self._lost: dict[int, None] = {}

    @on("nuwa.lock_requested")
    def _on_lock_requested(self, now_ns: int, fact: _LockRequested) -> None:
        self.evaluated += 1
        if not fact.may_pause:
            self._first.setdefault(fact.lock, ("", now_ns))

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        for lock, (before, _) in self._first.items():
            if before not in self._model.nodes:
                self._first[lock] = self._model.find_first_candidate(lock), now_ns

    @on("nuwa.elected")
    def _on_elected(self, now_ns: int, fact: facts.Elected) -> None:
        self._held[fact.path] = fact.token

    @on("nuwa.deposed")
    def _on_deposed(self, now_ns: int, fact: facts.Deposed) -> None:
        if fact.path in self._first and self._held.get(fact.path) == fact.token:
            del self._held[fact.path]
            self._first[fact.path] = self._first[fact.path][0], now_ns

    @on("nuwa.session_lost")
    def _on_session_lost(self, now_ns: int, fact: facts.SessionLost) -> None:
        self._lost[fact.session] = None

    def _find_blocked(self) -> Iterator[tuple[str, int]]:
        """Yield the first candidate of each free lock, and since when. NW9L checks those of lost sessions."""
        for lock, (path, since_ns) in self._first.items():
            node = self._model.nodes.get(path)
            if node is not None and lock not in self._held and node.session not in self._lost:
                yield path, since_ns

    def settled(self, now_ns: int) -> bool:
        """Return whether every lock is held or has no candidates."""
        return next(self._find_blocked(), None) is None

    def at_end(self, now_ns: int) -> None:
        """Check that no lock has been blocked for longer than the bound."""
        for path, since_ns in self._find_blocked():
            if max(since_ns, self._healed_ns) + self._bound_ns <= now_ns and not self._recoverable.explain_rejection():
                self.violate(
                    now_ns, f"{path} has blocked its lock for {(now_ns - since_ns) / 1e9:.1f} s without holding it"
                )
