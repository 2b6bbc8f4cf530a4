"""Linearizability of the histories of clients, judged at the end of the run."""

from __future__ import annotations

from typing import Any, ClassVar

from feitian_sim.checking.history import History, Operation
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.linearizability import check_all
from feitian_sim.checking.models import Deterministic, Refusal, RowGroup, TreeNode
from feitian_sim.pangu.invariants.file_system_model import FileSystem, parent

#: Operations on files, whose names are the same in the model.
_FILES = ("create", "write", "delete", "undelete", "rename", "exists", "snapshot", "truncate", "size", "open", "close")
_DIRECTORIES = ("make_directory", "remove_directory")
#: The linearizable operations of each service, by their names in the model; other operations promise less.
_LINEARIZABLE = {
    "pangu": {op: op for op in _FILES + _DIRECTORIES} | {"list": "names", "read": "size"},
    "ots.rows": {
        "update": "put",
        **{op: op for op in ("get", "put", "insert", "swap", "delete", "pair", "scan")},
        "batch": "put",
    },
    "oss.objects": {
        **dict.fromkeys(("get", "part", "head"), "get"),
        **dict.fromkeys(("put", "upload", "contested", "copy"), "put"),
        "insert": "insert",
        "delete": "delete",
    },
    "nuwa": {"put": "put", "cas": "cas", "create": "create", "delete": "delete", "fresh": "get", "stat": "stat"},
}


class Linearizable(Invariant):
    """Collects the history of a service and checks it against a model."""

    when: ClassVar[When] = "end"
    service: str
    model: type[Deterministic]

    def __init__(self) -> None:
        super().__init__()
        self.history = History()
        self._open: dict[tuple[str, int], Operation] = {}

    @on("history.invoked")
    def _invoked(self, now_ns: int, fact: Any) -> None:
        if fact.service != self.service:
            return
        op = _LINEARIZABLE[self.service].get(fact.op)
        if op is not None:
            key, argument = self.asked(fact, op)
            self._open[fact.client, fact.number] = self.history.invoke(fact.client, key, op, argument, now_ns)

    @on("history.returned")
    def _returned(self, now_ns: int, fact: Any) -> None:
        operation = self._open.pop((fact.client, fact.number), None)
        if operation is None:
            return
        if fact.outcome == "ok":
            self.history.ok(operation, self.answered(operation.op, fact.result), now_ns)
        elif fact.outcome == "fail":
            self.history.fail(operation, now_ns)
        else:
            self.history.unknown(operation)

    def asked(self, fact: Any, op: str) -> tuple[str, Any]:
        """The object of the operation, and its argument."""
        return f"{fact.load}/{fact.key}", _argument(op, fact.argument)

    def answered(self, op: str, text: str) -> Any:
        """The operation's result."""
        return _result(op, text)

    def at_end(self, now_ns: int) -> None:
        """Judge each key."""
        for verdict in check_all(self.history, lambda _: self.model()):
            self.evaluated += 1
            if verdict.legal:
                continue
            failed = verdict.failed
            what = "" if failed is None else f": {failed.op} {failed.argument or ''} of {failed.client} = {failed.result}"
            if verdict.verdict == "unknown":
                self.broken(
                    now_ns, f"the history of {verdict.name} could not be decided within the budget of steps{what}"
                )
            self.broken(now_ns, f"no order explains the history of {verdict.name}{what}")


class LinearizableNodes(Linearizable):
    """NW6: linearizability of Nuwa."""

    id = "NW6"
    needs = ("nuwa-history",)
    claim = "writes and fresh reads of Nuwa's files are linearizable"
    service = "nuwa"
    model = TreeNode


class LinearizableTree(Linearizable):
    """PG8: linearizability of Pangu's directory tree."""

    id = "PG8"
    needs = ("file-history",)
    claim = "the operations of clients on Pangu's files and directories are linearizable"
    service = "pangu"
    model = FileSystem

    def asked(self, fact: Any, op: str) -> tuple[str, Any]:
        """All files of a load are one object, since a rename touches two names and a list touches all."""
        return fact.load, _file_argument(fact, op)

    def answered(self, op: str, text: str) -> Any:
        """The operation's result."""
        if text.startswith("!"):
            return Refusal(text[1:])
        match op:
            case "names":
                return tuple(text.split(",")) if text else ()
            case "exists":
                return text == "yes"
            case "size":
                return int(text)
        return None


class LinearizableRows(Linearizable):
    """OT1: linearizability of OTS's rows, and of scans of a partition."""

    id = "OT1"
    needs = ("table-history",)
    claim = "the operations of clients on the rows of a partition are linearizable, scans and writes together included"
    service = "ots.rows"
    model = RowGroup

    def asked(self, fact: Any, op: str) -> tuple[str, Any]:
        """The rows of a group are one object, since a scan reads all of them."""
        group, _, row = fact.key.partition("/")
        match op:
            case "scan":
                argument: Any = None
            case "get" | "delete":
                argument = row
            case _:
                argument = (row, *fact.argument.split(">"))
        return f"{fact.load}/{group}", argument

    def answered(self, op: str, text: str) -> Any:
        """The operation's result."""
        if text.startswith("!"):
            return Refusal(text[1:])
        if op == "scan":
            return tuple(tuple(row.split("=")) for row in text.split())
        return text or None


class LinearizableObjects(Linearizable):
    """OS1: linearizability of each object of OSS, also as lists show it."""

    id = "OS1"
    needs = ("object-history",)
    claim = "each object is linearizable: a write is read and listed at once, whole, or never"
    service = "oss.objects"
    model = RowGroup

    def __init__(self) -> None:
        super().__init__()
        # Lists under way: for each object that there may be, what the list will say of it.
        self._lists: dict[tuple[str, int], dict[str, Operation]] = {}

    def _invoked(self, now_ns: int, fact: Any) -> None:
        if fact.service == self.service and fact.op == "list":
            self._lists[fact.client, fact.number] = {
                name: self.history.invoke(fact.client, f"{fact.load}/{name}", "get", name, now_ns)
                for name in fact.argument.split()
            }
        else:
            super()._invoked(now_ns, fact)

    def _returned(self, now_ns: int, fact: Any) -> None:
        listed = self._lists.pop((fact.client, fact.number), None)
        if listed is None:
            super()._returned(now_ns, fact)
            return
        there = dict(one.split("=") for one in fact.result.split()) if fact.outcome == "ok" else {}
        for name, operation in listed.items():
            if fact.outcome == "ok":
                self.history.ok(operation, there.get(name), now_ns)
            else:
                self.history.fail(operation, now_ns)

    def asked(self, fact: Any, op: str) -> tuple[str, Any]:
        """Each object is judged for itself."""
        argument: Any = fact.key if op in ("get", "delete") else (fact.key, fact.argument)
        return f"{fact.load}/{fact.key}", argument

    def answered(self, op: str, text: str) -> Any:
        """The operation's result."""
        return Refusal(text[1:]) if text.startswith("!") else text or None


def _file_argument(fact: Any, op: str) -> Any:
    match op:
        case "names" | "make_directory" | "remove_directory":
            return parent(fact.key)
        case "rename" | "snapshot":
            return fact.key, fact.argument
        case "write":
            return fact.key, int(fact.argument)
        case "truncate":
            return fact.key, int(fact.argument), fact.client
        case "open" | "close":
            return fact.key, fact.client
    return fact.key


def _argument(op: str, text: str) -> Any:
    if op == "cas":
        version, _, value = text.partition(":")
        return value, int(version)
    if op == "delete":
        return None
    return text


def _result(op: str, text: str) -> Any:
    if text.startswith("!"):
        return Refusal(text[1:])
    match op:
        case "put" | "cas" | "stat":
            return int(text)
        case "get":
            return text
    return None
