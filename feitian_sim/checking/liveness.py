"""Liveness invariants: once the core is healed, everything works again within a bound.

Everything outside of the core stays as it is. Where the disks of too many members are lost, no protocol could recover.
That is judged here by what happened to the disks, independently of the protocol, and nothing is demanded then.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.memberships import KnowsMembers
from feitian_sim.nuwa.invariants.coordination import TreeIsAsCommanded

#: The most elections of a group that are accepted after the bound.
_ELECTIONS = 2


class Recoverable(KnowsMembers):
    """Whether the core can recover, by the members that lost their disks; used by other invariants."""

    id = "recoverable"
    needs = ("nuwa",)
    is_built_on = True
    claim = "a group can recover while a majority of its members has its disks"
    when: ClassVar[When] = "liveness"

    def __init__(self) -> None:
        super().__init__()
        self._blank: dict[str, dict[int, None]] = {}
        self._outside: dict[str, str] = {}

    def note_core(self, role: str, members: int, in_core: int) -> None:
        """Note how many members of a group are in the core: a member that is replaced may move out of it."""
        self._outside[role] = "" if 2 * in_core > members else f"{in_core} of {members} of {role} are in the core"

    @on("replog.members")
    def _founded(self, now_ns: int, fact: Any) -> None:
        self.evaluated += 1
        super()._founded(now_ns, fact)

    @on("replog.member_blank")
    def _lost(self, now_ns: int, fact: Any) -> None:
        self._blank.setdefault(fact.group, {})[fact.member] = None

    def why_not(self) -> str:
        """Why some group cannot recover; empty when all can."""
        for group, blank in self._blank.items():
            members, lost = len(self.members_for(group)), self.members_for(group).intersection(blank)
            if 2 * (members - len(lost)) <= members:
                return f"{len(lost)} of {members} members of {group} lost their disks"
        return next(filter(None, self._outside.values()), "")

    def settled(self, now_ns: int) -> bool:
        """It never needs the run to go on."""
        return True


class AnsweredAgain(Invariant):
    """NW15, judged by the histories of clients."""

    id = "NW15"
    needs = ("nuwa-history",)
    claim = "with a healthy core, every open or new operation ends, and its effect is known"
    when: ClassVar[When] = "liveness"
    #: The service whose histories it judges.
    service: ClassVar[str] = "nuwa"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._recoverable = recoverable
        self._healed_ns = config.liveness.after
        self._from_ns = config.liveness.after + config.converge
        self._bound_ns = config.converge
        self._open: dict[tuple[str, int], tuple[int, Any]] = {}
        self._is_served = False

    @on("history.invoked")
    def _invoked(self, now_ns: int, fact: Any) -> None:
        if fact.service == self.service:
            self._open[fact.client, fact.number] = (now_ns, fact)

    @on("history.returned")
    def _returned(self, now_ns: int, fact: Any) -> None:
        opened = self._open.pop((fact.client, fact.number), None)
        if opened is None:
            return
        begun_ns, asked = opened
        if fact.outcome == "ok":
            # Within the bound an operation may fail; one that succeeds shows that the core works again.
            self.evaluated += begun_ns >= self._healed_ns
            self._is_served |= begun_ns >= self._healed_ns
            return
        if begun_ns < self._from_ns:
            return
        self.evaluated += 1
        if not self._recoverable.why_not():
            text = f"{asked.op} {asked.key} of {fact.client}, begun in a healthy core, ended as {fact.outcome}"
            self.broken(now_ns, f"{text}: {fact.result}")

    def settled(self, now_ns: int) -> bool:
        """An operation begun in the healthy core has succeeded, and none is open."""
        return self._is_served and not self._open

    def at_end(self, now_ns: int) -> None:
        """Judge the open operations: those open for longer than the bound are stuck."""
        for (client, _), (begun_ns, asked) in self._open.items():
            since_ns = max(begun_ns, self._from_ns - self._bound_ns)
            if now_ns - since_ns < self._bound_ns:
                continue
            self.evaluated += 1
            if not self._recoverable.why_not():
                waited_s = (now_ns - since_ns) / 1e9
                self.broken(now_ns, f"{asked.op} {asked.key} of {client} has waited {waited_s:.1f} s in a healthy core")


class RowsAreServedAgain(AnsweredAgain):
    """OT2: NW15 for the rows of OTS."""

    id = "OT2"
    needs = ("table-history",)
    claim = "with a healthy core, every partition is served: each operation on rows ends, and its effect is known"
    service = "ots.rows"


class ObjectsAreServedAgain(AnsweredAgain):
    """OS2: NW15 for the objects of OSS."""

    id = "OS2"
    needs = ("object-history",)
    claim = "with a healthy core, each operation on objects ends, and its effect is known"
    service = "oss.objects"


class DashboardsAreFresh(AnsweredAgain):
    """SN5: NW15 for questions to Shennong, whose figures must be recent, too."""

    id = "SN5"
    needs = ("dashboard-history",)
    claim = "with a healthy core, each question for a figure or for alarms is answered, and figures have new samples"
    service = "shennong"

    def _returned(self, now_ns: int, fact: Any) -> None:
        begun_ns, asked = self._open.get((fact.client, fact.number), (0, None))
        super()._returned(now_ns, fact)
        if begun_ns < self._from_ns or asked.op != "figure" or fact.outcome != "ok" or self._recoverable.why_not():
            return
        if not fact.result or now_ns - int(fact.result) > self._bound_ns:
            since = f"since {int(fact.result) / 1e9:.1f} s" if fact.result else "at all"
            self.broken(now_ns, f"the figure {asked.argument} has had no sample {since}")

    def settled(self, now_ns: int) -> bool:
        """Figures are judged only after the bound."""
        return now_ns >= self._from_ns and super().settled(now_ns)


class OneLeaderStays(Invariant):
    """NW15a: a member that can send but not receive must not depose one leader after the other."""

    id = "NW15a"
    needs = ("nuwa",)
    claim = "in a core that has been healthy for the bound, leaders are not elected again and again"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        self._recoverable = recoverable
        assert config.liveness is not None
        self._from_ns = config.liveness.after + config.converge
        self._quiet_ns = config.end_early.quiet if config.end_early is not None else config.converge
        #: The last election, or when the core was healed.
        self._last_ns = config.liveness.after
        self._elections: dict[str, int] = {}

    @on("history.invoked")
    def _seen(self, now_ns: int, fact: Any) -> None:
        if now_ns >= self._from_ns:
            self.evaluated += 1

    def settled(self, now_ns: int) -> bool:
        """The leaders have been stable for a while: a member that deposes others would have stood for election by now."""
        return now_ns - self._last_ns >= self._quiet_ns

    def at_end(self, now_ns: int) -> None:
        """A leader that stayed counts as judged."""
        self.evaluated += self.settled(now_ns)

    @on("dayu.process_stopped")
    def _upgraded(self, now_ns: int, fact: Any) -> None:
        """A rollout restarts leaders on purpose."""
        self._elections.clear()

    @on("replog.leader_elected")
    def _elected(self, now_ns: int, fact: Any) -> None:
        self._last_ns = max(self._last_ns, now_ns)
        if now_ns < self._from_ns:
            return
        # One election may still follow from earlier faults, and a second one from the first.
        elections = self._elections[fact.group] = self._elections.get(fact.group, 0) + 1
        if elections > _ELECTIONS and not self._recoverable.why_not():
            late_s = (now_ns - self._from_ns) / 1e9
            self.broken(now_ns, f"member {fact.member} of {fact.group} was elected {late_s:.2f} s after the bound")


class SilentSessionsEnd(Invariant):
    """NW9, liveness: abandoned sessions expire."""

    id = "NW9L"
    needs = ("nuwa",)
    claim = "with a healthy core, the session of a dead client ends, and its ephemeral files are deleted"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, tree: TreeIsAsCommanded, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._tree = tree
        self._recoverable = recoverable
        self._healed_ns = config.liveness.after
        self._bound_ns = config.converge
        self._timeouts: dict[int, int] = {}
        self._lost: dict[int, int] = {}

    @on("nuwa.session_founded")
    def _began(self, now_ns: int, fact: Any) -> None:
        self._timeouts[fact.session] = fact.timeout_ns

    @on("nuwa.session_lost")
    def _ended(self, now_ns: int, fact: Any) -> None:
        self._lost[fact.session] = now_ns

    def settled(self, now_ns: int) -> bool:
        """All lost sessions have ended."""
        return not any(session in self._tree.model.sessions for session in self._lost)

    def at_end(self, now_ns: int) -> None:
        """Judge the lost sessions."""
        model = self._tree.model
        for session, lost_ns in self._lost.items():
            if session not in self._timeouts:
                continue
            due_ns = max(lost_ns, self._healed_ns) + self._timeouts[session] + self._bound_ns
            if session not in model.sessions:
                self.evaluated += 1
                continue
            if due_ns > now_ns:
                continue
            self.evaluated += 1
            if not self._recoverable.why_not():
                self.broken(
                    now_ns, f"session {session} is still open {(now_ns - lost_ns) / 1e9:.1f} s after its client was gone"
                )


class NoticesArrive(Invariant):
    """NW10, liveness: watches fire."""

    id = "NW10L"
    needs = ("nuwa-history",)
    claim = "with a healthy core, a watch fires when its file has changed"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, tree: TreeIsAsCommanded, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._tree = tree
        self._recoverable = recoverable
        self._healed_ns = config.liveness.after
        self._bound_ns = config.converge
        self._core = config.liveness.core
        self._waiting: dict[tuple[str, int], Any] = {}
        # By watch: the slot shown by the read that set it. By client: watches whose read has no answer yet, by path and
        # time of the read, since the later of two reads may be answered first.
        self._since: dict[tuple[str, int], int] = {}
        self._asked: dict[str, dict[tuple[str, int], int]] = {}
        self._over: dict[str, None] = {}
        self._times: dict[int, int] = {}

    @on("nuwa.watch_set")
    def _set(self, now_ns: int, fact: Any) -> None:
        # A server outside the core may never hear anything again.
        _, is_server, machine = fact.owner.partition("@")
        if fact.what == "node" and (not is_server or machine in self._core):
            self._waiting[fact.owner, fact.number] = fact
            self._asked.setdefault(fact.owner, {})[fact.path, now_ns] = fact.number

    @on("nuwa.operation")
    def _read(self, now_ns: int, fact: Any) -> None:
        if fact.op not in ("get", "stat"):
            return
        number = self._asked.get(fact.owner, {}).pop((fact.path, fact.start_ns), None)
        if number is None:
            return
        if fact.error in ("", "no-node"):
            self._since[fact.owner, number] = fact.zxid
        else:
            self._waiting.pop((fact.owner, number), None)

    @on("nuwa.notice")
    def _told(self, now_ns: int, fact: Any) -> None:
        if self._waiting.pop((fact.owner, fact.number), None) is not None:
            self.evaluated += 1

    @on("nuwa.session_lost")
    def _lost(self, now_ns: int, fact: Any) -> None:
        self._over[fact.owner] = None

    @on("nuwa.session_opened")
    def _opened(self, now_ns: int, fact: Any) -> None:
        """A restarted client has the same name and numbers its watches anew."""
        self._forget(fact.owner, fact.session)

    @on("hardware.process_ended")
    def _ended(self, now_ns: int, fact: Any) -> None:
        self._forget(f"{fact.role}@{fact.machine}")

    def _forget(self, owner: str, but_session: int | None = None) -> None:
        """Drop the watches of the owner's other sessions: their client is gone."""
        gone = [key for key, watch in self._waiting.items() if key[0] == owner and watch.session != but_session]
        for key in gone:
            del self._waiting[key]
            self._since.pop(key, None)
        if gone:
            self._asked.pop(owner, None)

    @on("nuwa.applied")
    def _applied(self, now_ns: int, fact: Any) -> None:
        self._times.setdefault(fact.slot, now_ns)

    def settled(self, now_ns: int) -> bool:
        """No notification is due."""
        return next(self._owed(), None) is None

    def _owed(self) -> Iterator[tuple[Any, int, int]]:
        """Watches whose change has happened: each with the slot that its client has seen, and that of the change."""
        for (owner, number), watch in self._waiting.items():
            since = self._since.get((owner, number))
            if owner in self._over or since is None or self._is_over(watch.session):
                continue
            changed = (slot for slot in self._tree.model.changes.get(watch.path, ()) if slot > since)
            first = next(changed, None)
            if first is not None:
                yield watch, since, first

    def _is_over(self, session: int) -> bool:
        """Whether a session of the tree has ended. Sessions that only one server knows are not in the tree."""
        return session > 0 and session not in self._tree.model.sessions

    def at_end(self, now_ns: int) -> None:
        """Judge the notifications that are due."""
        for watch, since, changed in self._owed():
            due_ns = max(self._times.get(changed, 0), self._healed_ns) + self._bound_ns
            if due_ns <= now_ns and not self._recoverable.why_not():
                text = f"watch {watch.number} of {watch.owner} never told that {watch.path} changed in slot {changed}"
                self.broken(now_ns, f"{text}, after slot {since}")
