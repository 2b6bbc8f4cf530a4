"""Delayed reclamation: a deleted file keeps its chunks for a while, under a hidden name (GFS, section 4.4).

The hidden name encodes the deletion time and the original name. So the tree of files is all that a new master needs after
a failover: there is no extra log record or table.
"""

from __future__ import annotations

from urllib.parse import quote, unquote

from feitian_sim.pangu.master.namespace import Namespace

#: The directory of the hidden names. It is in no listing.
DELETED_DIRECTORY = "/.deleted/"
_TIME_DIGITS = 20


def hidden_path(tree: Namespace, path: str, now_ns: int) -> str:
    """A free hidden name for a file that is deleted now."""
    while True:
        hidden = f"{DELETED_DIRECTORY}{now_ns:0{_TIME_DIGITS}d}{quote(path, safe='')}"
        if not tree.is_file(hidden):
            return hidden
        now_ns += 1


def latest(tree: Namespace, path: str) -> str | None:
    """The hidden name of the file of this path that was deleted last; None when none is left."""
    names = [name for name in tree.names_in_order(DELETED_DIRECTORY) if unquote(name[_TIME_DIGITS:]) == path]
    return DELETED_DIRECTORY + max(names) if names else None


def oldest(tree: Namespace) -> tuple[str, int] | None:
    """The hidden name of the file that was deleted first, and when; None when there is no deleted file."""
    # Files come into the directory in the order of their deletion.
    name = next(iter(tree.names_in_order(DELETED_DIRECTORY)), None)
    return None if name is None else (DELETED_DIRECTORY + name, int(name[:_TIME_DIGITS]))
