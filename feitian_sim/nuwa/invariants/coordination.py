"""Invariants of Nuwa's servers: their tree, sessions, watches and locks.

The tree is compared with a small reference model, command by command and at each recovery.
"""

from bisect import bisect_right
from typing import TYPE_CHECKING, Any, Protocol

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.nuwa.invariants.tree_model import TreeModel

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.nuwa import facts

#: Results that show the state of the tree.
_REPORTING = ("", "no-node", "exists", "bad-version", "not-empty")
_TRUE_RATE_PPB = 1_000_000_000
READ_KINDS = ("get", "stat", "names", "values")


class _ResourceTouched(Protocol):
    """The fields of the fact ``nuwa.resource_touched``."""

    lock: str
    owner: str
    token: int
    accepted: bool


class TreeIsAsCommanded(Invariant):
    """NW8: every answer matches the reference model of the tree.

    Also covers ephemeral files (NW9) and repeated commands (NW12).
    """

    id = "NW8"
    name = "nuwa.tree-matches-model"
    needs = ("nuwa",)
    is_built_on = True
    claim = "every server answers each command by the rules of the tree, and like every other server"

    def __init__(self) -> None:
        super().__init__()
        self.model = TreeModel()

    @on("nuwa.founded")
    def _on_node_bootstrapped(self, now_ns: int, fact: facts.NodeBootstrapped) -> None:
        self.model.add_initial_node(fact.path, fact.value, fact.version, fact.session)
        self.model.sums[1] = self.model.sum

    @on("nuwa.session_founded")
    def _on_session_bootstrapped(self, now_ns: int, fact: facts.SessionBootstrapped) -> None:
        if fact.session < 0:
            self.model.sessions[fact.session] = None

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        self.evaluated += 1
        model = self.model
        if fact.slot > model.slot:
            expected = model.predict(fact)
        else:
            expected = model.answers.get(fact.slot, ("nothing", ""))
        # The text that explains an error is not compared.
        if expected[0] != fact.error or (not fact.error and expected[1] != fact.result):
            found = f"{fact.error or 'ok'} {fact.result}".strip()
            must = f"{expected[0] or 'ok'} {expected[1]}".strip()
            text = f"server {fact.server} answered {fact.op} {fact.path} (slot {fact.slot}) with {found}, not with {must}"
            self.violate(now_ns, text)


class CommandsAreAsSent(Invariant):
    """NW19: each logged command matches what its client sent. Other log invariants rely on this."""

    id = "NW19"
    name = "nuwa.log-matches-requests"
    needs = ("nuwa",)
    exercised_by = ("nuwa-history",)
    claim = "each change in the log is what its client sent under that number"
    remedy = "give the nuwa-history load operations that write"

    def __init__(self) -> None:
        super().__init__()
        self._sent: dict[tuple[int, int], tuple[Any, ...]] = {}

    @on("nuwa.command_sent")
    def _on_command_sent(self, now_ns: int, fact: facts.CommandSent) -> None:
        self._sent[fact.session, fact.sequence] = _change_of(fact)

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        # An attacker's write has no client and no session.
        if not fact.sequence or fact.error == "session-expired":
            return
        self.evaluated += 1
        found, sent = _change_of(fact), self._sent.get((fact.session, fact.sequence), "nothing")
        if found != sent:
            text = f"server {fact.server} applied {found} as number {fact.sequence} of session {fact.session}"
            self.violate(now_ns, f"{text}, whose client sent {sent}")


def _change_of(fact: facts.CommandSent | facts.CommandApplied) -> tuple[Any, ...]:
    return fact.op, fact.path, fact.value, fact.version, fact.ephemeral, fact.sequential


class AnswersAreTrue(Invariant):
    """NW20: every reply to a client matches the reference model of the tree."""

    id = "NW20"
    name = "nuwa.answers-match-model"
    needs = ("nuwa",)
    exercised_by = ("nuwa-history",)
    claim = "a read shows the tree as of its slot, and a write ends once, with the answer of its first execution"
    remedy = "add a load of kind nuwa-history"

    def __init__(self, tree: TreeIsAsCommanded) -> None:
        super().__init__()
        self._model = tree.model
        self._ended: dict[tuple[int, int], None] = {}

    @on("nuwa.answered")
    def _on_answer_delivered(self, now_ns: int, fact: facts.AnswerDelivered) -> None:
        model, kind, key = self._model, fact.op.removeprefix("fresh "), (fact.session, fact.number)
        what = f"{fact.op} {fact.path} of session {fact.session}"
        if kind in READ_KINDS:
            if fact.error not in _REPORTING:
                return
            expected = model.read(kind, fact.path, fact.zxid)
        else:
            if fact.session and key in self._ended:
                self.violate(now_ns, f"{what} ended twice")
            self._ended[key] = None
            # These errors do not come from an execution of the write.
            if fact.error in ("session-expired", "no-leader", "detached", "denied", "uncertain", "too-large"):
                return
            if fact.error == "bad-request":
                self.violate(now_ns, f"{what} was rejected as answered already, while its client waited for the answer")
            expected = model.answers.get(model.given.get(key, 0), ("no answer: it is not in the log", ""))
        self.evaluated += 1
        if expected[0] != fact.error or (not fact.error and expected[1] != fact.result):
            found, must = fact.error or fact.result, expected[0] or expected[1]
            self.violate(now_ns, f"{what} returned {found!r:.200} as of slot {fact.zxid}, not {must!r:.200}")


class StateIsTheLog(Invariant):
    """NW13: a server that recovers from a snapshot has the same state as a replay of the whole log."""

    id = "NW13"
    name = "nuwa.snapshot-matches-log"
    needs = ("nuwa",)
    claim = "a server that recovers from a snapshot and the rest of the log has the state of the whole log"
    remedy = "a server must restart from a snapshot: make nuwa.log.snapshot_every smaller than the number of writes"

    def __init__(self, tree: TreeIsAsCommanded) -> None:
        super().__init__()
        self._tree = tree

    @on("nuwa.state")
    def _on_state_reported(self, now_ns: int, fact: facts.StateReported) -> None:
        expected = self._tree.model.sums.get(fact.slot)
        if expected is None:
            return
        self.evaluated += 1
        if fact.sum != expected:
            self.violate(
                now_ns, f"server {fact.server} has another tree at slot {fact.slot} ({fact.reason}) than the log makes"
            )


class ReadsNeverGoBack(Invariant):
    """NW7: reads of a session are monotonic."""

    id = "NW7"
    name = "nuwa.monotonic-reads"
    needs = ("nuwa",)
    claim = "a session's reads never show a state older than one that it has seen"
    remedy = "add a load of kind nuwa-history"

    def __init__(self) -> None:
        super().__init__()
        # The newest slots that each session has seen, and when.
        self._reported: dict[str, list[tuple[int, int]]] = {}

    @on("nuwa.session_opened")
    def _on_session_opened(self, now_ns: int, fact: facts.SessionOpened) -> None:
        # A new session has seen nothing yet.
        self._reported.pop(fact.owner, None)

    @on("nuwa.operation")
    def _on_operation(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.error not in _REPORTING:
            return
        reported = self._reported.setdefault(fact.owner, [])
        if fact.op.removeprefix("fresh ") in READ_KINDS:
            self.evaluated += 1
            # An answer at the same instant as the call may have come after the call.
            known = next((zxid for since_ns, zxid in reversed(reported) if since_ns < fact.start_ns), 0)
            if fact.zxid < known:
                text = f"{fact.owner} was shown {fact.path} as of slot {fact.zxid}, having already seen slot {known}"
                self.violate(now_ns, text)
        self._note(reported, now_ns, fact.zxid)

    @on("nuwa.notice")
    def _on_notice_delivered(self, now_ns: int, fact: facts.NoticeDelivered) -> None:
        self._note(self._reported.setdefault(fact.owner, []), now_ns, fact.zxid)

    @staticmethod
    def _note(reported: list[tuple[int, int]], now_ns: int, zxid: int) -> None:
        if not reported or zxid > reported[-1][1]:
            reported.append((now_ns, zxid))


class NoticesInOrder(Invariant):
    """NW10: a one-shot watch fires at most once, and notifications arrive in log order."""

    id = "NW10"
    name = "nuwa.watch-order"
    needs = ("nuwa-history", "lock")
    claim = "a watch fires once, for a change after the state that its client had read, and notifications come in order"
    remedy = "give the nuwa-history load more operations on fewer files, so that a watched file changes"

    def __init__(self) -> None:
        super().__init__()
        self._last: dict[tuple[int, int], int] = {}
        self._set: dict[tuple[int, int], facts.WatchSet] = {}
        self._fired: dict[tuple[int, int], None] = {}

    @on("nuwa.watch_set")
    def _on_watch_set(self, now_ns: int, fact: facts.WatchSet) -> None:
        self._set[fact.session, fact.number] = fact

    @on("nuwa.notice")
    def _on_notice_delivered(self, now_ns: int, fact: facts.NoticeDelivered) -> None:
        self.evaluated += 1
        watch = self._set.get((fact.session, fact.number))
        if watch is None:
            # The watch was registered before time 0.
            return
        if watch.what != "below":
            if (fact.session, fact.number) in self._fired:
                self.violate(now_ns, f"watch {fact.number} of {fact.owner} fired twice for {fact.path}")
            self._fired[fact.session, fact.number] = None
        # After a change of server, each subscription catches up in an order of its own.
        stream = fact.session, fact.number if watch.what == "below" else 0
        if fact.zxid < self._last.get(stream, 0):
            self.violate(now_ns, f"{fact.owner} was notified of slot {fact.zxid} after slot {self._last[stream]}")
        self._last[stream] = fact.zxid


class NoticeBeforeEffect(Invariant):
    """NW10a: a client is notified of a change before it can read the new state, as ZooKeeper guarantees."""

    id = "NW10a"
    name = "nuwa.notify-before-read"
    needs = ("nuwa-history",)
    claim = "a watcher is notified of a change before its server shows it that or a later state, and only of real changes"
    remedy = "give the nuwa-history load more operations on fewer files, so that a watched file changes"

    def __init__(self, tree: TreeIsAsCommanded) -> None:
        super().__init__()
        self._model = tree.model
        # By session and number: watches that can still fire, and the slot shown by the read that set each.
        self._open: dict[int, dict[int, facts.WatchSet]] = {}
        self._since: dict[tuple[int, int], int] = {}
        # By session, number and path: the slot of a subscription's last notification.
        self._notified: dict[tuple[int, int, str], int] = {}
        self._over: dict[int, None] = {}

    @on("nuwa.watch_set")
    def _on_watch_set(self, now_ns: int, fact: facts.WatchSet) -> None:
        self._open.setdefault(fact.session, {})[fact.number] = fact

    @on("nuwa.notice")
    def _on_notice_delivered(self, now_ns: int, fact: facts.NoticeDelivered) -> None:
        watch = self._open.get(fact.session, {}).get(fact.number)
        if watch is None:
            return
        self.evaluated += 1
        key = fact.session, fact.number
        since = max(self._since.get(key, 0), self._notified.get((*key, fact.path), 0))
        slots = self._model.changes.get(fact.path, [])
        if watch.what == "below":
            self._notified[*key, fact.path] = fact.zxid
        else:
            del self._open[fact.session][fact.number]
            # The creation or deletion of a directory may fire a watch on its names.
            slots = slots + self._model.find_watched_changes(watch.path, watch.what)[watch.path]
        if not any(since < slot <= fact.zxid for slot in slots):
            text = f"{fact.owner} was notified that {fact.path} changed by slot {fact.zxid}"
            self.violate(now_ns, f"{text}, and nothing has since slot {since}")

    @on("nuwa.session_lost")
    def _on_session_lost(self, now_ns: int, fact: facts.SessionLost) -> None:
        self._over[fact.session] = None

    @on("nuwa.answered")
    def _on_answer_delivered(self, now_ns: int, fact: facts.AnswerDelivered) -> None:
        # A fresh read is answered by the leader, which may be ahead of the server that sends the notifications.
        if fact.op not in READ_KINDS or fact.error not in _REPORTING or fact.session in self._over:
            return
        self._since[fact.session, fact.number] = fact.zxid
        for number, watch in self._open.get(fact.session, {}).items():
            since = self._since.get((fact.session, number))
            if since is None:
                continue
            self.evaluated += 1
            for path, slots in self._model.find_watched_changes(watch.path, watch.what).items():
                shown = bisect_right(slots, fact.zxid)
                # A subscription that catches up reports only the last change of each path.
                if watch.what == "below" and shown < len(slots):
                    continue
                if shown and slots[shown - 1] > max(since, self._notified.get((fact.session, number, path), 0)):
                    text = f"{watch.owner} was shown slot {fact.zxid} and never notified that {path} changed in slot"
                    self.violate(now_ns, f"{text} {slots[shown - 1]}")


class FencedExclusion(Invariant):
    """NW11: fenced mutual exclusion, checked at the resource that the lock guards."""

    id = "NW11"
    name = "nuwa.lock-fencing"
    needs = ("lock", "pangu")
    claim = "a resource guarded by a lock accepts work in the order of fencing tokens, and each token has one holder"
    remedy = "add a load of kind lock"

    def __init__(self, tree: TreeIsAsCommanded) -> None:
        super().__init__()
        self._model = tree.model
        self._newest: dict[str, int] = {}
        self._holders: dict[tuple[str, int], str] = {}
        self._offices: dict[str, tuple[int, str]] = {}

    @on("nuwa.resource_touched")
    def _on_resource_touched(self, now_ns: int, fact: _ResourceTouched) -> None:
        self.evaluated += 1
        if not fact.accepted:
            return
        newest = self._newest.get(fact.lock, -1)
        if fact.token < newest:
            self.violate(now_ns, f"{fact.lock} took work of {fact.owner} under token {fact.token} after {newest}")
        self._newest[fact.lock] = fact.token
        holder = self._holders.setdefault((fact.lock, fact.token), fact.owner)
        if holder != fact.owner:
            self.violate(now_ns, f"{holder} and {fact.owner} hold {fact.lock} under token {fact.token}")

    @on("nuwa.elected")
    def _on_elected(self, now_ns: int, fact: facts.Elected) -> None:
        self.evaluated += 1
        before, holder = self._offices.get(fact.path, (-1, ""))
        # A leader that stepped down while it was cut off may be elected again with the same candidacy.
        if fact.token < before or (fact.token == before and fact.owner != holder):
            self.violate(
                now_ns, f"{fact.owner} holds {fact.path} under token {fact.token}, not above {before} of {holder}"
            )
        self._offices[fact.path] = (fact.token, fact.owner)
        first = self._model.find_first_candidate(fact.path)
        if not first:
            return
        # A token holds the log slot that created the candidate's file, above 34 bits of its sequence number.
        if (max(1, self._model.changes[first][-1]), int(first.rpartition("-")[2])) < divmod(fact.token, 2**34):
            self.violate(now_ns, f"{fact.owner} holds {fact.path} although the earlier candidate {first} exists")


class SessionsEndLate(Invariant):
    """NW9: a session expires only after its timeout."""

    id = "NW9"
    name = "nuwa.no-early-session-expiry"
    needs = ("nuwa",)
    claim = "a session ends when its client closes it, or after the client was silent for the timeout, never earlier"
    remedy = "a session must end: add a load of kind lock with a short session"

    def __init__(self) -> None:
        super().__init__()
        self._timeouts: dict[int, int] = {}
        self._contact_ns: dict[int, int] = {}
        self._over: dict[int, None] = {}
        # Sessions that are over for their clients: only these may be closed.
        self._lost: set[int] = set()
        # The fastest rate of any clock, and how far clocks have jumped: the leader may have used that clock.
        self._rate_ppb = _TRUE_RATE_PPB
        self._jumped_ns = 0

    @on("hardware.clock_changed")
    def _on_clock_changed(self, now_ns: int, fact: hardware_facts.ClockChanged) -> None:
        self._rate_ppb = max(self._rate_ppb, fact.rate_ppb)
        # Each change of a clock rounds its time to whole nanoseconds.
        self._jumped_ns += fact.jump_ns + 1

    @on("nuwa.contact")
    def _on_contact_made(self, now_ns: int, fact: facts.ContactMade) -> None:
        self._contact_ns[fact.session] = max(fact.sent_ns, self._contact_ns.get(fact.session, 0))

    @on("nuwa.session_founded")
    def _on_session_bootstrapped(self, now_ns: int, fact: facts.SessionBootstrapped) -> None:
        self._timeouts[fact.session] = fact.timeout_ns

    @on("nuwa.session_lost")
    def _on_session_lost(self, now_ns: int, fact: facts.SessionLost) -> None:
        self._lost.add(fact.session)

    @on("nuwa.session_expired")
    def _on_session_expired(self, now_ns: int, fact: facts.SessionExpired) -> None:
        timeout_ns = self._timeouts.get(fact.session)
        if timeout_ns is not None:
            self.evaluated += 1
            if fact.silent_ns < timeout_ns:
                text = f"session {fact.session} was declared over after {fact.silent_ns} ns of {timeout_ns} ns"
                self.violate(now_ns, text)
            else:
                self._check_contact(now_ns, fact.session, "was declared over")

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        # Only the first server that applies the command counts.
        if fact.op != "end" or fact.error or fact.session in self._over:
            return
        self._over[fact.session] = None
        if fact.value == "expired":
            self._check_contact(now_ns, fact.session, "ended")
        elif fact.session not in self._lost:
            self.violate(now_ns, f"session {fact.session} was closed although its client had not given it up")

    def _check_contact(self, now_ns: int, session: int, event: str) -> None:
        """Check that no leader has confirmed the session to its client within the timeout."""
        timeout_ns = self._timeouts.get(session, 0)
        silent_ns = now_ns - self._contact_ns.get(session, 0)
        if silent_ns * self._rate_ppb // _TRUE_RATE_PPB + self._jumped_ns < timeout_ns:
            text = f"session {session} {event} {silent_ns} ns after it was confirmed for {timeout_ns} ns"
            self.violate(now_ns, text)


#: Answers that may replace the first one: the client already has that, or its session is over.
_OF_NO_EFFECT = ("bad-request", "session-expired")


class CommandsOnce(Invariant):
    """NW12: a client's command, identified by session and number, takes effect at most once.

    The check compares answers: a second execution would return a different version, a different name or "exists". NW8 and
    NW13 check that the command has no other effects.
    """

    id = "NW12"
    name = "nuwa.commands-apply-once"
    needs = ("nuwa",)
    exercised_by = ("nuwa-history",)
    claim = "a repeated command gets the answer of the first time, at every server and after every restart"
    remedy = "a command must be sent twice: add a load of kind nuwa-history, with a profile that loses messages"

    def __init__(self) -> None:
        super().__init__()
        # By session and number: the first slot, and its answer.
        self._given: dict[tuple[int, int], tuple[int, str, str]] = {}

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: facts.CommandApplied) -> None:
        if not fact.sequence or fact.error in _OF_NO_EFFECT:
            return
        key = (fact.session, fact.sequence)
        slot, error, result = self._given.setdefault(key, (fact.slot, fact.error, fact.result))
        if slot == fact.slot:
            return
        self.evaluated += 1
        if (error, result) != (fact.error, fact.result):
            before, now = f"{error or 'ok'} {result}".strip(), f"{fact.error or 'ok'} {fact.result}".strip()
            text = f"{fact.op} {fact.path}, number {fact.sequence} of session {fact.session}, was answered with {before} "
            self.violate(now_ns, f"{text}in slot {slot}, with {now} in slot {fact.slot} at server {fact.server}")
