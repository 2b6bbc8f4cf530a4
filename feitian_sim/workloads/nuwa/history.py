"""History load of Nuwa clients: each writes values that no other client writes, and its answers are recorded.

``put``, ``cas``, ``create``, ``delete``, ``linearizable_read`` and ``stat`` are linearizable. ``get`` is answered by the
client's own server and never returns an older state than before. ``ephemeral`` creates a file of the client's own that is
deleted with its session. ``take`` deletes a shared ephemeral file, and creates it again in the client's own session.
``watch`` reads and sets a one-time watch. ``nested`` and ``browse`` change and watch a small tree that all clients share;
the reference model of the tree checks their answers.
"""

from functools import partial
from typing import Any, cast

from feitian_sim.kernel import Simulation, noop
from feitian_sim.nuwa.client import Done, NuwaClient
from feitian_sim.nuwa.commands import Create, Delete, Put
from feitian_sim.nuwa.facts import STATE_ERRORS
from feitian_sim.nuwa.messages import ReadKind
from feitian_sim.nuwa.pubsub import Subscription
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RegularAnswer
from feitian_sim.workloads.history_recorder import Ended, HistoryRecorder, PlannedOperation
from feitian_sim.workloads.nuwa.config import NuwaHistoryLoad

#: The shared tree: the changes of each path, and the reads. ``-v0``: only if the version is 0.
_OF_A_FILE = ("create", "create", "ephemeral", "put", "put-v0", "delete", "delete", "delete-v0")
_CHANGES = {"d/": ("create", "create", "delete"), "d/a": _OF_A_FILE, "d/b": _OF_A_FILE, "n": _OF_A_FILE}
_READS = ("names:", "names:", "values:", "names:d/", "values:d/", "stat:d/", "stat:n", "get:d/a")
#: Errors that count as results, because they reveal the state of the tree.
_ANSWERS = (*STATE_ERRORS, "no-parent")


class NuwaHistory:
    """One load of Nuwa clients that record a history."""

    service = "nuwa"

    def __init__(self, config: NuwaHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._cell = context.cell(NuwaCell)
        self._machines = context.client_machines
        self._directory = f"/{self.name}/"
        self._cell.make(self._directory)
        if self.config.ratios.nested:
            self._cell.make(f"{self._directory}d/")
        self._draws = [context.stream(self.name, f"client-{number}", "tree") for number in range(self.config.clients)]
        self._owner = self._sim.owner(f"load.{self.name}")
        self._clients: list[NuwaClient] = []
        self._made = [0] * self.config.clients
        # The version of each file that each client saw last.
        self._seen: list[dict[str, int]] = [{} for _ in range(self.config.clients)]
        self._recorder = HistoryRecorder(context, self.name, self.config, self.config.ratios, self)
        for number in range(self.config.clients):
            self._clients.append(self._make_client(number))
        if not self.config.opens_late:
            for client in self._clients:
                self._cell.preload_session(client)

    def _make_client(self, number: int) -> NuwaClient:
        machine = self._machines[number % len(self._machines)]
        # Each session has a name of its own: what one session saw says nothing about the next.
        self._made[number] += 1
        name = f"{self.name}-{number}" + (f".{self._made[number]}" if self._made[number] > 1 else "")
        # The load sets random watches, and chance decides how many of them never fire.
        client = self._cell.client(
            self._owner,
            machine,
            name,
            timeout_ns=self.config.session,
            first=number,
            is_of_workload=True,
            is_metered=False,
        )
        client.on_session_end.append(partial(self._replace_client, number))
        return client

    def _replace_client(self, number: int) -> None:
        client = self._clients[number] = self._make_client(number)
        client.open(noop)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self.config.opens_late:
            for client in self._clients:
                self._sim.call_at(self.config.start, client.open, noop)
        for error in _ANSWERS:
            self._sim.trace(RegularAnswer, self.name, error)
        self._recorder.start()

    def check(self) -> list[str]:
        """Return no errors: the invariants check for unfinished operations. See :class:`RunningLoad`."""
        return []

    @property
    def finished(self) -> bool:
        """See :class:`Finite`."""
        return self._recorder.finished

    # Operations

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """See :class:`HistoryClient`."""
        token = f"{client}.{number}"
        if op == "cas":
            return f"{self._seen[client].get(key, 0)}:{token}"
        draws = self._draws[client]
        if op == "nested":
            paths = dict.fromkeys(draws.choice(tuple(_CHANGES)) for _ in range(draws.choice((1, 1, 2, 3))))
            return " ".join(f"{draws.choice(_CHANGES[path])}:{path}:{token}" for path in paths)
        if op == "browse":
            return draws.choice(_READS)
        return token if op in ("put", "create", "ephemeral", "take") else ""

    def do(self, client: int, wish: PlannedOperation, ended: Ended) -> None:
        """See :class:`HistoryClient`."""
        nuwa = self._clients[client]
        if not nuwa.session:
            # The session is being opened: try again later, as the client library queues requests meanwhile.
            self._owner.call_later(nuwa.ping_ns, self.do, client, wish, ended)
            return
        path = self._directory + wish.key
        answered = partial(self._on_answer, client, wish, ended)
        match wish.op:
            case "put":
                nuwa.put(path, wish.argument.encode(), answered)
            case "cas":
                version, _, value = wish.argument.partition(":")
                nuwa.put(path, value.encode(), answered, version=int(version))
            case "create":
                nuwa.create(path, wish.argument.encode(), answered)
            case "ephemeral":
                nuwa.create(f"{self._directory}e{client}", wish.argument.encode(), answered, ephemeral=True)
            case "take":
                shared, data = f"{self._directory}e-{wish.key}", wish.argument.encode()
                nuwa.delete(shared, lambda _: nuwa.create(shared, data, answered, ephemeral=True))
            case "nested":
                self._change(nuwa, wish.argument, answered)
            case "browse":
                kind, _, name = wish.argument.partition(":")
                nuwa.read(cast(ReadKind, kind), self._directory + name, answered, watch=_ignore_notice)
            case "subscribe":
                Subscription(nuwa, self._directory, lambda *_: None)
                # This read ends the operation, and shows that the session is served.
                nuwa.read("stat", self._directory, answered)
            case "close":
                nuwa.close()
                ended("ok", "")
            case "delete":
                nuwa.delete(path, answered)
            case "stat":
                nuwa.read("stat", path, answered, fresh=True)
            case _:
                reported = _ignore_notice if wish.op == "watch" else None
                nuwa.read("get", path, answered, fresh=wish.op == "linearizable_read", watch=reported)

    def _change(self, nuwa: NuwaClient, argument: str, answered: Done) -> None:
        """Send the changes of a ``nested`` operation, each written as ``verb:path:value``."""
        changes: list[Create | Put | Delete] = []
        for verb, name, token in (part.split(":") for part in argument.split()):
            path, value = self._directory + name, b"" if name.endswith("/") else token.encode()
            version = 0 if verb.endswith("-v0") else -1
            if verb in ("create", "ephemeral"):
                changes.append(Create(path, value, verb == "ephemeral"))
            else:
                changes.append(Put(path, value, version) if verb.startswith("put") else Delete(path, version))
        nuwa.multi(tuple(changes), answered)

    def _on_answer(self, client: int, wish: PlannedOperation, ended: Ended, answer: Answer) -> None:
        if answer.ok:
            ended("ok", self._record_result(client, wish, answer.value))
        elif answer.error in _ANSWERS:
            ended("ok", f"!{answer.error}")
        elif wish.op in ("linearizable_read", "get", "stat", "watch", "browse", "subscribe"):
            ended("fail", answer.error)
        else:
            ended("unknown", answer.error)

    def _record_result(self, client: int, wish: PlannedOperation, value: Any) -> str:
        match wish.op:
            case "put" | "cas":
                self._seen[client][wish.key] = value
                return str(value)
            case "stat":
                self._seen[client][wish.key] = value.version
                return str(value.version)
            case "linearizable_read" | "get" | "watch":
                return str(bytes(value).decode())
        return ""


def _ignore_notice(_: object) -> None:
    """Ignore a watch notification; the client library has already recorded it."""
