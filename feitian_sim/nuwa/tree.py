"""The tree: directories and files with values, versions and creators (N2, N3, N4). Pure; changed only by commands."""

from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from feitian_sim.nuwa.commands import Create, Delete, Put
from feitian_sim.nuwa.paths import ROOT, explain_invalid_path, get_parent, is_directory, toggle_slash
from feitian_sim.nuwa.results import Answer, Stat, make_error

_SEQUENCE_DIGITS = 10

Kind = Literal["created", "changed", "deleted", "children"]


class Change(NamedTuple):
    """A change at a path, for watches."""

    path: str
    kind: Kind
    zxid: int


@dataclass(slots=True)
class Node:
    """A file or directory."""

    creator: str
    session: int
    created_zxid: int
    created_ns: int
    modified_zxid: int
    modified_ns: int
    value: bytes = b""
    version: int = 0
    #: Names in a directory: a subdirectory's name ends in a slash. They are sorted when read.
    children: dict[str, None] = field(default_factory=dict)
    #: Slot in which the list of names last changed.
    children_zxid: int = 0
    #: Number of the next sequential name.
    sequence: int = 0

    def copy(self) -> Node:
        """An independent copy."""
        return Node(
            self.creator,
            self.session,
            self.created_zxid,
            self.created_ns,
            self.modified_zxid,
            self.modified_ns,
            self.value,
            self.version,
            dict(self.children),
            self.children_zxid,
            self.sequence,
        )


class Tree:
    """All nodes, keyed by path. ``changes`` buffers the changes that watches have yet to process."""

    def __init__(self, value_limit: int) -> None:
        self._limit = value_limit
        self.nodes: dict[str, Node] = {ROOT: Node("", 0, 0, 0, 0, 0)}
        self.changes: list[Change] = []
        #: Total bytes of all values and paths.
        self.size_bytes = 0

    # Reading

    def get(self, path: str, zxid: int) -> Answer:
        """A file's value."""
        node = self.nodes.get(path)
        if node is None:
            return make_error(
                zxid, "bad-path" if explain_invalid_path(path) else "no-node", explain_invalid_path(path) or path
            )
        if is_directory(path):
            return make_error(zxid, "is-directory", path)
        return Answer(zxid, node.value)

    def stat(self, path: str, zxid: int) -> Answer:
        """A node's properties."""
        node = self.nodes.get(path)
        if node is None:
            return make_error(
                zxid, "bad-path" if explain_invalid_path(path) else "no-node", explain_invalid_path(path) or path
            )
        return Answer(zxid, self._stat(node))

    @staticmethod
    def _stat(node: Node) -> Stat:
        return Stat(
            node.created_zxid,
            node.modified_zxid,
            node.version,
            node.creator,
            node.created_ns,
            node.modified_ns,
            node.session,
            len(node.children),
        )

    def list_names(self, path: str, zxid: int) -> Answer:
        """The names in a directory, sorted."""
        node = self.nodes.get(path)
        if node is None:
            return make_error(
                zxid, "bad-path" if explain_invalid_path(path) else "no-node", explain_invalid_path(path) or path
            )
        if not is_directory(path):
            return make_error(zxid, "bad-request", f"{path} is a file: it has no names in it")
        return Answer(zxid, tuple(sorted(node.children)))

    # Changing

    def create_rejection_reason(self, change: Create) -> tuple[str, str]:
        """Kind and text of the error that prevents a create; both empty if there is none."""
        path = change.path
        bad = explain_invalid_path(path) or ("the root is there" if path == ROOT else "")
        if bad:
            return "bad-path", bad
        if len(change.value) > self._limit:
            return "too-large", f"{len(change.value)} bytes, {self._limit} is the most"
        if is_directory(path) and (change.value or change.ephemeral):
            return "is-directory", f"{path} is a directory: it has no value and belongs to no session"
        parent = self.nodes.get(get_parent(path))
        if parent is None:
            above = toggle_slash(get_parent(path))
            if above in self.nodes:
                return "ephemeral-parent" if self.nodes[above].session else "no-parent", f"{above} is a file"
            return "no-parent", f"{get_parent(path)} is not there"
        if not change.sequential and (path in self.nodes or toggle_slash(path) in self.nodes):
            return "exists", path
        return "", ""

    def create(self, change: Create, creator: str, session: int, zxid: int, at_ns: int) -> Answer:
        """Create a node. The answer's value is its path."""
        error, text = self.create_rejection_reason(change)
        if error:
            return make_error(zxid, error, text)
        parent = self.nodes[get_parent(change.path)]
        path = change.path
        if change.sequential:
            path = self._allocate_name(parent, path)
        owner = session if change.ephemeral else 0
        self.nodes[path] = Node(creator, owner, zxid, at_ns, zxid, at_ns, change.value, children_zxid=zxid)
        self.size_bytes += len(path) + len(change.value)
        self._record_children_change(path, zxid)
        parent.children[path[len(get_parent(path)) :]] = None
        self.changes.append(Change(path, "created", zxid))
        return Answer(zxid, path)

    def _allocate_name(self, parent: Node, path: str) -> str:
        """Return ``path`` with the directory's next sequence number appended, skipping names that already exist."""
        while True:
            number = f"{parent.sequence:0{_SEQUENCE_DIGITS}d}"
            parent.sequence += 1
            named = f"{path[:-1]}{number}/" if is_directory(path) else path + number
            if named not in self.nodes and toggle_slash(named) not in self.nodes:
                return named

    def put(self, change: Put, zxid: int, at_ns: int) -> Answer:
        """Change a file's value. The answer's value is the new version."""
        node = self.nodes.get(change.path)
        if node is None:
            bad = explain_invalid_path(change.path)
            return make_error(zxid, "bad-path" if bad else "no-node", bad or change.path)
        if is_directory(change.path):
            return make_error(zxid, "is-directory", change.path)
        if len(change.value) > self._limit:
            return make_error(zxid, "too-large", f"{len(change.value)} bytes, {self._limit} is the most")
        if change.version >= 0 and change.version != node.version:
            return make_error(zxid, "bad-version", f"{change.path} has version {node.version}, not {change.version}")
        self.size_bytes += len(change.value) - len(node.value)
        node.value = change.value
        node.version += 1
        node.modified_zxid, node.modified_ns = zxid, at_ns
        self.changes.append(Change(change.path, "changed", zxid))
        return Answer(zxid, node.version)

    def delete(self, change: Delete, zxid: int) -> Answer:
        """Delete a node."""
        path = change.path
        node = self.nodes.get(path)
        if node is None or path == ROOT:
            bad = explain_invalid_path(path) or ("the root stays" if path == ROOT else "")
            return make_error(zxid, "bad-path" if bad else "no-node", bad or path)
        if node.children:
            return make_error(zxid, "not-empty", path)
        if change.version >= 0 and change.version != node.version:
            return make_error(zxid, "bad-version", f"{path} has version {node.version}, not {change.version}")
        self.remove(path, zxid)
        return Answer(zxid)

    def remove(self, path: str, zxid: int) -> None:
        """Remove a node without children."""
        node = self.nodes.pop(path)
        self.size_bytes -= len(path) + len(node.value)
        parent = get_parent(path)
        del self.nodes[parent].children[path[len(parent) :]]
        self._record_children_change(path, zxid)
        self.changes.append(Change(path, "deleted", zxid))

    def _record_children_change(self, path: str, zxid: int) -> None:
        parent = get_parent(path)
        self.nodes[parent].children_zxid = zxid
        self.changes.append(Change(parent, "children", zxid))
