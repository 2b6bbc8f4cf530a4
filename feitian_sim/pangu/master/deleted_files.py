"""Delayed reclamation: a deleted file keeps its chunks for a while, under a hidden name (GFS, section 4.4).

The hidden name encodes the deletion time and the original name. So the tree of files is all that a new master needs after
a failover: there is no extra log record or table.
"""

from urllib.parse import quote, unquote

from feitian_sim.pangu.master.namespace import Namespace

#: The directory of the hidden names. It is in no listing.
DELETED_DIRECTORY = "/.deleted/"
_TIME_DIGITS = 20


def choose_hidden_path(tree: Namespace, path: str, now_ns: int) -> str:
    """Return an unused hidden path under which to keep a file that is deleted at ``now_ns``."""
    while True:
        hidden = f"{DELETED_DIRECTORY}{now_ns:0{_TIME_DIGITS}d}{quote(path, safe='')}"
        if not tree.is_file(hidden):
            return hidden
        now_ns += 1


def find_latest(tree: Namespace, path: str) -> str | None:
    """Return the hidden path of the most recently deleted file at ``path``, or None if none is retained."""
    names = [name for name in tree.list_names_in_order(DELETED_DIRECTORY) if unquote(name[_TIME_DIGITS:]) == path]
    return DELETED_DIRECTORY + max(names) if names else None


def find_oldest(tree: Namespace) -> tuple[str, int] | None:
    """Return the hidden path and deletion time of the oldest deleted file, or None if there is none."""
    # Files come into the directory in the order of their deletion.
    name = next(iter(tree.list_names_in_order(DELETED_DIRECTORY)), None)
    return None if name is None else (DELETED_DIRECTORY + name, int(name[:_TIME_DIGITS]))
