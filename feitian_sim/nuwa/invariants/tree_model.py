"""Reference model of Nuwa's tree: applies a list of commands one by one.

Written from the rules of the catalogue (N2 to N4, NW8, NW9, NW12) and not from the servers' code. It predicts the answer
of each command where the rules define it. After each log slot it stores a hash of the tree, for comparison with the
servers.
"""

from ast import literal_eval
from bisect import bisect_right
from dataclasses import replace
from hashlib import blake2b
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from feitian_sim.nuwa import facts

#: Errors by the rules of names and sizes: the model accepts them from the server and checks that nothing changed.
_TAKEN_AT_THEIR_WORD = ("bad-path", "too-large", "is-directory", "ephemeral-parent", "bad-request", "denied", "no-parent")


class Node(NamedTuple):
    """A file or directory."""

    value: str
    version: int
    session: int


class TreeModel:
    """Reference model of the tree. Records the expected answer and the tree's hash for each log slot."""

    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}
        self.sessions: dict[int, None] = {}
        self.slot = 0
        self.sum = 0
        #: Hashes of the tree, by slot.
        self.sums: dict[int, int] = {}
        #: Answers by slot.
        self.answers: dict[int, tuple[str, str]] = {}
        #: By session and number: the slot in which a command was first applied.
        self.given: dict[tuple[int, int], int] = {}
        self._nonces: dict[str, int] = {}
        self._named: dict[str, None] = {}
        #: By path: the slots at which it changed.
        self.changes: dict[str, list[int]] = {}
        # By path: what it was after each of these changes.
        self._states: dict[str, list[Node | None]] = {}
        #: By directory: the slots at which a name appeared in it or disappeared.
        self.renames: dict[str, list[int]] = {}
        #: By directory: the paths that have ever been in it.
        self.children: dict[str, dict[str, None]] = {}

    def find_node_at(self, path: str, slot: int) -> Node | None:
        """Return the node at ``path`` as of a slot."""
        change_count = bisect_right(self.changes.get(path, ()), slot)
        return self._states[path][change_count - 1] if change_count else None

    def read(self, kind: str, path: str, slot: int) -> tuple[str, str]:
        """Return the expected error and result of a read of the tree as of a slot."""
        node = self.find_node_at(path, slot)
        if node is None or kind == "get":
            return ("no-node", "") if node is None else ("", node.value)
        found = ((child[len(path) :], self.find_node_at(child, slot)) for child in sorted(self.children.get(path, ())))
        values = {name: child.value for name, child in found if child is not None}
        if kind == "stat":
            return "", str((node.version, node.session, len(values)))
        files = tuple(entry for entry in values.items() if not entry[0].endswith("/"))
        return "", str(tuple(values) if kind == "names" else files)

    def find_watched_changes(self, path: str, what: str) -> dict[str, list[int]]:
        """Return the slots of the changes that a watch covers, by the path that a notification names."""
        if what == "below":
            return {other: slots for other, slots in self.changes.items() if other.startswith(path) and other != path}
        return {path: (self.renames if what == "names" else self.changes).get(path, [])}

    def add_initial_node(self, path: str, value: str, version: int, session: int) -> None:
        """Add a node that exists at the start of the run."""
        self._set(path, Node(value, version, session))

    def predict(self, fact: facts.CommandApplied) -> tuple[str, str]:
        """Apply the command of the next slot and return the expected answer."""
        self.slot = fact.slot
        answer = self._answer(fact)
        self.answers[fact.slot] = answer
        self.sums[fact.slot] = self.sum
        return answer

    def _answer(self, fact: facts.CommandApplied) -> tuple[str, str]:
        if fact.op == "open":
            number = self._nonces.setdefault(fact.path, fact.slot)
            if number == fact.slot:
                self.sessions[number] = None
            return "", str(number)
        if fact.op == "end":
            return self._end(fact.session)
        if fact.session not in self.sessions:
            return "session-expired", ""
        if (fact.session, fact.sequence) in self.given:
            # A repeated command changes nothing. NW12 checks its answer.
            return fact.error, fact.result
        answer = self._change(fact)
        self.given[fact.session, fact.sequence] = fact.slot
        return answer

    def _end(self, session: int) -> tuple[str, str]:
        if session not in self.sessions:
            return "session-expired", ""
        del self.sessions[session]
        for path in [path for path, node in self.nodes.items() if node.session == session]:
            self._set(path, None)
        self._nonces = {nonce: number for nonce, number in self._nonces.items() if number != session}
        return "", ""

    def _change(self, fact: facts.CommandApplied) -> tuple[str, str]:
        if fact.error in _TAKEN_AT_THEIR_WORD:
            return fact.error, fact.result
        if fact.op == "multi":
            return self._apply_multi(fact)
        if fact.op == "create":
            return self._create(fact)
        node = self.nodes.get(fact.path)
        if node is None:
            return "no-node", ""
        if fact.op == "delete" and fact.path.endswith("/") and self._has_children(fact.path):
            return "not-empty", ""
        if fact.version >= 0 and fact.version != node.version:
            return "bad-version", ""
        if fact.op == "delete":
            self._set(fact.path, None)
            return "", ""
        self._set(fact.path, Node(fact.value, node.version + 1, node.session))
        return "", str(node.version + 1)

    def _create(self, fact: facts.CommandApplied) -> tuple[str, str]:
        path = fact.path
        if fact.sequential:
            # The directory chooses the number, but never the same twice.
            path = fact.result
            if path in self._named or not path.startswith(fact.path.rstrip("/")):
                return "exists", ""
            self._named[path] = None
        other = path[:-1] if path.endswith("/") else f"{path}/"
        if path in self.nodes or other in self.nodes:
            return "exists", ""
        self._set(path, Node(fact.value, 0, fact.session if fact.ephemeral else 0))
        return "", path

    def _apply_multi(self, fact: facts.CommandApplied) -> tuple[str, str]:
        """Apply all changes of a ``multi``, or none if one of them fails on a copy of the tree."""
        parts = []
        for index, change in enumerate(filter(None, fact.value.split(";"))):
            op, path, value, version, ephemeral, sequential = change.split(" ")
            result = f"{path}?{index}" if fact.error else literal_eval(fact.result)[index]
            part = replace(fact, op=op, path=path, value=value, version=int(version), error="", result=result)
            parts.append(replace(part, ephemeral=ephemeral == "True", sequential=sequential == "True"))
        trial = TreeModel()
        trial.nodes = dict(self.nodes)
        error = next(filter(None, (trial._change(part)[0] for part in parts)), "")
        for part in () if error else parts:
            self._change(part)
        return error, fact.result

    def _has_children(self, path: str) -> bool:
        return any(other.startswith(path) and other != path for other in self.nodes)

    def _set(self, path: str, node: Node | None) -> None:
        """Create or change a node; None removes it."""
        before = self.nodes.pop(path, None)
        if before is not None:
            self.sum ^= _hash(path, before)
        if node is not None:
            self.nodes[path] = node
            self.sum ^= _hash(path, node)
        self.changes.setdefault(path, []).append(self.slot)
        self._states.setdefault(path, []).append(node)
        if (before is None or node is None) and path != "/":
            directory = path[: path.rindex("/", 0, -1) + 1]
            self.renames.setdefault(directory, []).append(self.slot)
            self.children.setdefault(directory, {})[path] = None

    def find_first_candidate(self, directory: str) -> str:
        """Return the path of the oldest file in the directory of an election or lock; empty if there is none."""
        paths = self.children.get(directory, ())
        return next((path for path in paths if path in self.nodes and path.startswith(f"{directory}candidate-")), "")


def _hash(path: str, node: Node) -> int:
    line = f"{path} {node.value} {node.version} {node.session}"
    return int.from_bytes(blake2b(line.encode(), digest_size=8).digest(), "big")
