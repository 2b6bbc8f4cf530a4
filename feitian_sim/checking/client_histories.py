"""Linearizability of client histories, checked at the end of the run."""

from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import Any, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.history import History, Operation
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.linearizability import check_all
from feitian_sim.checking.models import Deterministic


class Linearizable(Invariant, ABC):
    """Collects the history of a service and checks it against a model."""

    when: ClassVar[When] = "end"
    service: str
    model: type[Deterministic]
    #: The linearizable operations, each with its name in the model; other operations promise less.
    operations: ClassVar[Mapping[str, str]]
    #: Operations that read many keys, each at an instant of its own. The argument names the keys, and the result has
    #: ``key=value`` for those that exist, both joined by spaces.
    listings: ClassVar[tuple[str, ...]] = ()

    def __init__(self) -> None:
        super().__init__()
        self.history = History()
        self._open: dict[tuple[str, int], Operation] = {}
        self._listings: dict[tuple[str, int], dict[str, Operation]] = {}

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: protocols.Invoked) -> None:
        if fact.service != self.service:
            return
        if fact.op in self.listings:
            reads = self._listings[fact.client, fact.number] = {}
            for name in fact.argument.split():
                key, argument = self.locate(fact.load, name)
                reads[name] = self.history.invoke(fact.client, key, "get", argument, now_ns)
        op = self.operations.get(fact.op)
        if op is not None:
            key, argument = self.parse_request(fact, op)
            self._open[fact.client, fact.number] = self.history.invoke(fact.client, key, op, argument, now_ns)

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: protocols.Returned) -> None:
        for name, read in self._listings.pop((fact.client, fact.number), {}).items():
            if fact.outcome == "ok":
                # A key that is listed twice gets a value that no client wrote.
                values = [entry.partition("=")[2] for entry in fact.result.split() if entry.startswith(f"{name}=")]
                self.history.record_ok(read, "&".join(values) or None, now_ns)
            else:
                self.history.fail(read, now_ns)
        operation = self._open.pop((fact.client, fact.number), None)
        if operation is None:
            return
        if fact.outcome == "ok":
            self.history.record_ok(operation, self.parse_result(operation.op, fact.result), now_ns)
        elif fact.outcome == "fail":
            self.history.fail(operation, now_ns)
        else:
            self.history.record_unknown(operation)

    def locate(self, load: str, name: str) -> tuple[str, Any]:
        """Return the history key of a load's key ``name``, and the argument of a ``get`` of it."""
        return f"{load}/{name}", name

    @abstractmethod
    def parse_request(self, fact: protocols.Invoked, op: str) -> tuple[str, Any]:
        """Return the key that the operation acts on, and the operation's argument."""

    @abstractmethod
    def parse_result(self, op: str, text: str) -> Any:
        """Parse the result of an operation from its text form."""

    def at_end(self, now_ns: int) -> None:
        """Check that the history of each key is linearizable."""
        for verdict in check_all(self.history, lambda _: self.model()):
            self.evaluated += 1
            if verdict.legal:
                continue
            failed = verdict.failed
            what = "" if failed is None else f": {failed.op} {failed.argument or ''} of {failed.client} = {failed.result}"
            if verdict.verdict == "unknown":
                self.violate(
                    now_ns, f"the history of {verdict.name} could not be decided within the budget of steps{what}"
                )
            self.violate(now_ns, f"no order explains the history of {verdict.name}{what}")
