"""Histories of clients: operations, each with the time of its call and of its return.

An operation ends in one of three ways (Jepsen's ``ok``, ``fail`` and ``info``). ``ok``: it took effect once, between its
call and its return, and returned its result; an error code of the service ("no-node") is such a result. ``fail``: it
certainly had no effect. ``unknown``: a timeout or a broken connection; it may have taken effect at any time after its
call, even after the client gave up, or never. An operation without an end is unknown.

A history is split into parts that are checked separately, since linearizability is local (Herlihy and Wing,
"Linearizability: a correctness condition for concurrent objects", TOPLAS 1990). Each key is a part. Keys that an
operation ``multi`` touches together are in one part.
"""

from dataclasses import dataclass
from typing import Literal, NamedTuple

Outcome = Literal["ok", "fail", "unknown"]

#: The name of the operation on several keys; its argument is a tuple of :class:`Part`.
MULTI = "multi"


#: An unknown result: any result is possible. ``None`` cannot stand for it, since that is a valid result.
UNKNOWN = sentinel("UNKNOWN", repr="?")


class Part(NamedTuple):
    """The single-key part of a multi-key operation."""

    key: str
    op: str
    argument: object


@dataclass(slots=True, eq=False)
class Operation:
    """An operation of one client on one key. ``number`` counts the client's operations from 0; times are nanoseconds.

    ``returned_ns`` is None and ``result`` is :data:`UNKNOWN` as long as the outcome is unknown.
    Two operations are equal only when they are the same one.
    """

    client: str
    number: int
    key: str
    op: str
    argument: object
    result: object
    called_ns: int
    returned_ns: int | None
    outcome: Outcome

    @property
    def parts(self) -> tuple[Part, ...]:
        """The operation split by key: one part, or several parts for a ``multi`` operation."""
        if self.op != MULTI:
            return (Part(self.key, self.op, self.argument),)
        assert isinstance(self.argument, tuple), f"the argument of a multi is a tuple of parts, not {self.argument!r}"
        return tuple(Part(*part) for part in self.argument)


class Group(NamedTuple):
    """Keys that must be checked together (in first-use order), and their operations (in call order)."""

    keys: tuple[str, ...]
    operations: tuple[Operation, ...]

    @property
    def name(self) -> str:
        """The keys, formatted for display."""
        return " + ".join(self.keys)


class History:
    """Records the calls and returns of client operations, without affecting the simulation."""

    __slots__ = ("_numbers", "operations")

    def __init__(self) -> None:
        #: In order of call.
        self.operations: list[Operation] = []
        self._numbers: dict[str, int] = {}

    def invoke(self, client: str, key: str, op: str, argument: object, now: int) -> Operation:
        """Record a client's call at ``now`` (ns). The outcome is unknown until the operation ends."""
        assert not self.operations or now >= self.operations[-1].called_ns, f"called at {now} ns, before the last call"
        number = self._numbers.get(client, 0)
        self._numbers[client] = number + 1
        operation = Operation(
            client=client,
            number=number,
            key=key,
            op=op,
            argument=argument,
            result=UNKNOWN,
            called_ns=now,
            returned_ns=None,
            outcome="unknown",
        )
        self.operations.append(operation)
        return operation

    def record_ok(self, operation: Operation, result: object, now: int) -> None:
        """Record that the operation took effect and returned ``result``, even if the client had given up."""
        self._return(operation, now)
        operation.outcome, operation.result = "ok", result

    def fail(self, operation: Operation, now: int) -> None:
        """Record that the operation certainly had no effect and never will."""
        self._return(operation, now)
        operation.outcome = "fail"

    def record_unknown(self, operation: Operation) -> None:
        """Record that the client gave up: the operation has no return time and may still take effect."""
        assert operation.returned_ns is None, f"{operation} has returned"
        operation.outcome = "unknown"

    @staticmethod
    def _return(operation: Operation, now: int) -> None:
        assert operation.returned_ns is None, f"{operation} has returned"
        assert now >= operation.called_ns, f"{operation} returns at {now} ns, before its call"
        operation.returned_ns = now

    def split_into_groups(self) -> list[Group]:
        """Split the history into groups of keys that can be checked separately, in order of first use."""
        joined = _Joined()
        for operation in self.operations:
            # An operation without effect joins no keys: smaller groups are checked faster.
            parts = operation.parts[:1] if operation.outcome == "fail" else operation.parts
            for part in parts:
                joined.join(parts[0].key, part.key)
        keys: dict[str, list[str]] = {}
        for key in joined.above:
            keys.setdefault(joined.find_root(key), []).append(key)
        operations: dict[str, list[Operation]] = {root: [] for root in keys}
        for operation in self.operations:
            if operation.parts:  # a multi without parts is left out
                operations[joined.find_root(operation.parts[0].key)].append(operation)
        return [Group(tuple(keys[root]), tuple(operations[root])) for root in keys]


class _Joined:
    """Union-find with halved paths (Tarjan and van Leeuwen, JACM 1984); keys in order of first use."""

    __slots__ = ("above",)

    def __init__(self) -> None:
        self.above: dict[str, str] = {}

    def find_root(self, key: str) -> str:
        above = self.above
        above.setdefault(key, key)
        while above[key] != key:
            above[key] = key = above[above[key]]
        return key

    def join(self, key: str, other: str) -> None:
        root, joining = self.find_root(key), self.find_root(other)
        self.above[joining] = root
