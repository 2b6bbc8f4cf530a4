"""Nuwa's replicated state: the tree and the sessions, a deterministic state machine fed by the log.

Every server applies the same commands in the same slots, so all give the same answers and numbers, and fire the same
watches.

The leader alone decides whether a session has expired (:mod:`.session_expiry`). The end of a session is a command of
the log, so every server deletes the session's files in the same slot. Answers are kept until the client confirms them:
a repeated command gets the same answer and is executed once.
"""

from dataclasses import dataclass, field
from typing import Any

from feitian_sim.nuwa.commands import Command, Create, Delete, EndSession, Multi, OpenSession, Put
from feitian_sim.nuwa.overlay_dict import OverlayDict
from feitian_sim.nuwa.results import Answer, make_error
from feitian_sim.nuwa.tree import Change, Tree

#: Error for a command whose answer the client has already confirmed.
_FORGOTTEN = "this was answered, and the answer was received"


@dataclass(slots=True)
class Session:
    """Replicated state of one client session: its ephemeral files and cached answers."""

    number: int
    owner: str
    timeout_ns: int
    #: Ephemeral files, which are deleted with the session, in order of creation.
    ephemerals: dict[str, None] = field(default_factory=dict)
    #: Answers that the client has not confirmed, by sequence number.
    answers: dict[int, Answer] = field(default_factory=dict)
    #: The client has confirmed the answers up to this sequence number.
    answered: int = 0
    #: The only subject that may use it; empty: any subject may.
    subject: str = ""
    #: Nonce of the attempt that opened it.
    nonce: str = ""

    def copy(self) -> Session:
        """An independent copy."""
        copy = Session(
            self.number, self.owner, self.timeout_ns, answered=self.answered, subject=self.subject, nonce=self.nonce
        )
        copy.ephemerals.update(self.ephemerals)
        copy.answers.update(self.answers)
        return copy

    def find_answer(self, sequence: int) -> Answer | None:
        """The answer already given to the command with this number."""
        return self.answers.get(sequence)

    def remember(self, sequence: int, answered: int, answer: Answer) -> None:
        """Cache a command's answer, and drop the answers that the client has acknowledged."""
        self.answers[sequence] = answer
        if answered > self.answered:
            for old in range(self.answered + 1, answered + 1):
                self.answers.pop(old, None)
            self.answered = answered


class NuwaState:
    """Nuwa's replicated state: the file tree and the sessions as of log slot ``zxid``."""

    def __init__(self, value_limit: int) -> None:
        self._limit = value_limit
        self.tree = Tree(value_limit)
        self.sessions: dict[int, Session] = {}
        # Sessions by the nonce of the attempt that opened them.
        self._opened: dict[str, int] = {}
        self.zxid = 0

    def apply(self, index: int, command: Any) -> Answer:
        """Apply the command in slot ``index``."""
        self.zxid = index
        match command:
            case Command():
                return self._apply_once(command)
            case OpenSession():
                return self._open(command)
            case EndSession():
                return self._end(command)
        raise TypeError(f"{type(command).__name__} is no command")

    def take_changes(self) -> list[Change]:
        """Return and clear the changes since the last call."""
        changes, self.tree.changes = self.tree.changes, []
        return changes

    # Sessions

    def open_as(self, number: int, command: OpenSession) -> None:
        """Open a session with the given id. Sessions that already exist at time 0 have negative ids."""
        self._opened[command.nonce] = number
        self.sessions[number] = self._make_session(number, command)

    def forget_answers(self) -> None:
        """Drop the cached answers to the commands that built the initial state."""
        for session in self.sessions.values():
            session.answers.clear()

    def _open(self, command: OpenSession) -> Answer:
        number = self._opened.get(command.nonce)
        if number is None:
            number = self._opened[command.nonce] = self.zxid
            self.sessions[number] = self._make_session(number, command)
        return Answer(self.zxid, number)

    @staticmethod
    def _make_session(number: int, command: OpenSession) -> Session:
        return Session(number, command.owner, command.timeout_ns, subject=command.subject, nonce=command.nonce)

    def _end(self, command: EndSession) -> Answer:
        session = self.sessions.pop(command.session, None)
        if session is None:
            return make_error(self.zxid, "session-expired")
        for path in session.ephemerals:
            self.tree.remove(path, self.zxid)
        self._opened.pop(session.nonce, None)
        return Answer(self.zxid)

    # Changes

    def _apply_once(self, command: Command) -> Answer:
        session = self.sessions.get(command.session)
        if session is None:
            return make_error(self.zxid, "session-expired")
        known = session.find_answer(command.sequence)
        if known is not None:
            return known
        if command.sequence <= session.answered:
            return make_error(self.zxid, "bad-request", _FORGOTTEN)
        answer = self._change(command, session)
        session.remember(command.sequence, command.answered, answer)
        return answer

    def _change(self, command: Command, session: Session) -> Answer:
        change = command.change
        if not isinstance(change, Multi):
            return self._apply_change(change, session, command.at_ns)
        # All or nothing: try the changes first, on copies of the nodes that they touch.
        trial = NuwaState(self._limit)
        trial.zxid = self.zxid
        trial.tree.nodes, trial.sessions = OverlayDict(self.tree.nodes), OverlayDict(self.sessions)
        answers = [trial._apply_change(part, trial.sessions[session.number], command.at_ns) for part in change.changes]
        wrong = next((answer for answer in answers if not answer.ok), None)
        if wrong is not None:
            return wrong
        for part in change.changes:
            self._apply_change(part, session, command.at_ns)
        return Answer(self.zxid, tuple(answer.value for answer in answers))

    def _apply_change(self, change: Create | Put | Delete, session: Session, at_ns: int) -> Answer:
        match change:
            case Create():
                answer = self.tree.create(change, session.owner, session.number, self.zxid, at_ns)
                if answer.ok and change.ephemeral:
                    session.ephemerals[answer.value] = None
                return answer
            case Put():
                return self.tree.put(change, self.zxid, at_ns)
            case Delete():
                node = self.tree.nodes.get(change.path)
                answer = self.tree.delete(change, self.zxid)
                if answer.ok and node is not None and node.session:
                    del self.sessions[node.session].ephemerals[change.path]
                return answer

    # Snapshots

    def take_snapshot(self) -> tuple[Any, int]:
        """A copy of the whole state, and its size in bytes."""
        nodes = {path: node.copy() for path, node in self.tree.nodes.items()}
        sessions = {number: session.copy() for number, session in self.sessions.items()}
        size_bytes = self.tree.size_bytes + 96 * len(nodes) + 64 * len(sessions)
        return (self.zxid, nodes, sessions, dict(self._opened), self.tree.size_bytes), size_bytes

    def restore(self, image: Any) -> None:
        """Replace the state with a snapshot made by :meth:`take_snapshot`."""
        self.zxid, nodes, sessions, opened, size_bytes = image
        self.tree = Tree(self._limit)
        self.tree.nodes = {path: node.copy() for path, node in nodes.items()}
        self.tree.size_bytes = size_bytes
        self.sessions = {number: session.copy() for number, session in sessions.items()}
        self._opened = dict(opened)
