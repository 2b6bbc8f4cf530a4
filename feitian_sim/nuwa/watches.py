"""Watches: notify a client when a watched path changes (N5). The client's server stores its watches.

A one-time watch fires once; for further notifications the client registers again with its next read. A client that
switches servers reports the last log slot it has seen for each watch. Later changes fire at once, so no change is missed
or reported twice. Persistent watches (publish and subscribe) stay registered and report every change below a directory,
in order.
"""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from feitian_sim.nuwa.tree import Change, Tree

#: A node's value or existence; the names in a directory; everything below a directory.
What = Literal["node", "names", "below"]


class Watch(NamedTuple):
    """A client's ``number``-th watch, on a path."""

    client: str
    number: int
    path: str
    what: What


class WatchProgress:
    """Tracks the notifications received from a watch: all up to log slot ``since_zxid``, and some of a later slot.

    One log slot can change several paths (a ``multi``, the end of a session). A client that switches servers in the
    middle of a slot therefore requests the whole slot again, and skips the changes that it already knows.
    """

    __slots__ = ("_again", "_last_paths", "_last_zxid", "since_zxid")

    def __init__(self, since_zxid: int) -> None:
        self.since_zxid = since_zxid
        self._last_zxid = 0
        self._last_paths: dict[str, None] = {}
        # Paths of the last slot that an earlier server has reported.
        self._again: dict[str, None] = {}

    def advance_to(self, zxid: int) -> None:
        """Record that the client has seen all changes up to slot ``zxid``."""
        self.since_zxid = max(self.since_zxid, zxid)

    def attach_again(self) -> None:
        """Prepare to skip duplicates after a server switch, since the new server resends the last slot."""
        self._again = dict(self._last_paths)

    def is_new(self, path: str, zxid: int) -> bool:
        """Record a notification and return whether the client had not received it before."""
        if zxid <= self.since_zxid or zxid < self._last_zxid:
            return False
        if zxid > self._last_zxid:
            self.advance_to(self._last_zxid)
            self._last_zxid, self._last_paths, self._again = zxid, {}, {}
        elif path in self._again:
            return False
        self._last_paths[path] = None
        return True


class WatchTable:
    """The watches of one server's clients, by watched path and kind."""

    def __init__(self) -> None:
        self._watches: dict[tuple[str, What], dict[Watch, None]] = {}
        self._by_client: dict[str, dict[Watch, None]] = {}

    def __len__(self) -> int:
        return sum(len(watches) for watches in self._by_client.values())

    def add(self, watch: Watch) -> None:
        """Register a watch. Registering it twice has no further effect."""
        self._watches.setdefault((watch.path, watch.what), {})[watch] = None
        self._by_client.setdefault(watch.client, {})[watch] = None

    def remove(self, watch: Watch) -> None:
        """Remove a watch."""
        key = (watch.path, watch.what)
        same = self._watches.get(key)
        if same is None or watch not in same:
            return
        del same[watch]
        if not same:
            del self._watches[key]
        mine = self._by_client[watch.client]
        del mine[watch]
        if not mine:
            del self._by_client[watch.client]

    def forget(self, client: str) -> None:
        """Remove all watches of a client that is gone or connected to another server."""
        for watch in list(self._by_client.get(client, ())):
            self.remove(watch)

    def fire(self, change: Change) -> list[Watch]:
        """The watches fired by a change, in order of registration. One-time watches are removed."""
        what: What = "names" if change.kind == "children" else "node"
        fired = list(self._watches.get((change.path, what), ()))
        for watch in fired:
            self.remove(watch)
        if change.kind != "children":
            for directory in _list_ancestors(change.path):
                fired += self._watches.get((directory, "below"), ())
        return fired


def _list_ancestors(path: str) -> Iterator[str]:
    """The directories above a path, the root first."""
    position = path.find("/")
    while 0 <= position < len(path) - 1:
        yield path[: position + 1]
        position = path.find("/", position + 1)


def has_changed(tree: Tree, deleted: dict[str, int], watch: Watch, since_zxid: int) -> bool:
    """Whether the target of a one-time watch has changed after ``since_zxid``.

    ``deleted``: the slot in which each deleted path was deleted.
    """
    node = tree.nodes.get(watch.path)
    if node is None:
        return deleted.get(watch.path, 0) > since_zxid
    if watch.what == "names":
        return node.children_zxid > since_zxid
    return max(node.created_zxid, node.modified_zxid) > since_zxid


def list_changes_below(
    tree: Tree, deleted: dict[str, int], directory: str, since_zxid: int
) -> list[tuple[int, str, Literal["changed", "deleted"]]]:
    """The last change after ``since_zxid`` of each path below a directory, in order."""
    changes: list[tuple[int, str, Literal["changed", "deleted"]]] = [
        (zxid, path, "deleted")
        for path, zxid in deleted.items()
        if zxid > since_zxid and _is_below(path, directory) and path not in tree.nodes
    ]
    for path, node in tree.nodes.items():
        zxid = max(node.created_zxid, node.modified_zxid)
        if zxid > since_zxid and _is_below(path, directory):
            changes.append((zxid, path, "changed"))
    return sorted(changes)


def _is_below(path: str, directory: str) -> bool:
    return path.startswith(directory) and path != directory
