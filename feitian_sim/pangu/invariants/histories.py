"""Checks that the recorded operation histories of Pangu clients are linearizable."""

from collections.abc import Mapping
from typing import Any, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.client_histories import Linearizable
from feitian_sim.checking.models import Rejection
from feitian_sim.pangu.invariants.file_system_model import FileSystem, get_parent

#: Operations on files, whose names are the same in the model.
_FILES = ("create", "write", "delete", "undelete", "rename", "exists", "snapshot", "truncate", "size", "open", "close")
_DIRECTORIES = ("make_directory", "remove_directory")


class LinearizableTree(Linearizable):
    """PG8: linearizability of Pangu's directory tree."""

    id = "PG8"
    name = "pangu.linearizable-namespace"
    needs = ("file-history",)
    claim = "the operations of clients on Pangu's files and directories are linearizable"
    service = "pangu"
    model = FileSystem
    operations: ClassVar[Mapping[str, str]] = {op: op for op in _FILES + _DIRECTORIES} | {"list": "names", "read": "size"}

    def parse_request(self, fact: protocols.Invoked, op: str) -> tuple[str, Any]:
        """Return the key of the object operated on, and the operation's argument for the model.

        All files of a load count as one object, since a rename touches two names and a listing touches all.
        """
        return fact.load, _build_file_argument(fact, op)

    def parse_result(self, op: str, text: str) -> Any:
        """Parse the recorded result ``text`` of ``op`` into the value that the model returns."""
        if text.startswith("!"):
            return Rejection(text[1:])
        match op:
            case "names":
                return tuple(text.split(",")) if text else ()
            case "exists":
                return text == "yes"
            case "size":
                return int(text)
        return None


def _build_file_argument(fact: protocols.Invoked, op: str) -> Any:
    match op:
        case "names" | "make_directory" | "remove_directory":
            return get_parent(fact.key)
        case "rename" | "snapshot":
            return fact.key, fact.argument
        case "write":
            return fact.key, int(fact.argument)
        case "truncate":
            return fact.key, int(fact.argument), fact.client
        case "open" | "close":
            return fact.key, fact.client
    return fact.key
