"""Records the named operations of a user's load: ``with self.operation(number, "read", key) as operation``."""

import re
from collections.abc import Hashable
from inspect import isgenerator
from types import TracebackType
from typing import Any, Self

from simpy import Event

from feitian_sim.checking.history import UNKNOWN, Operation, Outcome
from feitian_sim.checking.plain_values import format_value
from feitian_sim.checking.user_models import Held, UserModel
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.errors import PluginError
from feitian_sim.workloads.facts import OperationEnded

_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_-]*")
#: Each name gets its own metrics, a row of a table, and a panel in figures.
_MAX_NAMES = 20
#: The operations of ``Register``, each with its arguments.
_REGISTER_ARGUMENTS = {"read": (), "write": ("value",), "cas": ("expected", "new")}
_NONE, _TRUE = Held.of(None), Held.of(True)


class Record:
    """What is known of one operation. ``called`` and ``ended`` count the calls and ends of the load, in their order."""

    __slots__ = (
        "arguments",
        "called",
        "called_ns",
        "client",
        "ended",
        "ended_ns",
        "error",
        "key",
        "name",
        "outcome",
        "place",
        "result",
    )

    def __init__(self, client: str, name: str, key: Held, arguments: Held, place: tuple[str, int]) -> None:
        self.client, self.name, self.key, self.arguments = client, name, key, arguments
        #: The file and the line of the user's ``with``.
        self.place = place
        self.result: Held | None = None
        #: None until it is final.
        self.outcome: Outcome | None = None
        self.error = ""
        self.called = self.called_ns = self.ended = self.ended_ns = 0

    def to_operation(self) -> Operation:
        """Return it for the checker. Its times are its places in the order of events, which has no ties."""
        is_ok = self.outcome == "ok"
        return Operation(
            client=self.client,
            number=self.called,
            key="",
            op=self.name,
            argument=self.arguments,
            result=(self.result or _NONE) if is_ok else UNKNOWN,
            called_ns=self.called,
            returned_ns=self.ended if is_ok else None,
            outcome=self.outcome or "unknown",
        )

    def format_arguments(self) -> str:
        """Return its arguments as they would stand in a call."""
        return ", ".join(map(format_value, self.arguments.value))


class NamedOperation:
    """An operation of a client, which lasts as long as its ``with`` block."""

    __slots__ = ("_record", "_recorder")

    def __init__(self, recorder: OperationRecorder, record: Record) -> None:
        self._recorder = recorder
        self._record = record

    @property
    def result(self) -> Any:
        """What the operation has returned. Set it in the block; the model must give an equal result."""
        return None if self._record.result is None else self._record.result.copy_value()

    @result.setter
    def result(self, value: object) -> None:
        self._require_open("result is set")
        if isinstance(value, Event) or isgenerator(value):
            keyword = "yield from" if isgenerator(value) else "yield"
            raise PluginError(
                f"operation.result is set to something to wait for: write `operation.result = {keyword} ...`"
            )
        self._record.result = Held.of(value)

    def fail(self) -> None:
        """State that the operation has had no effect, and never will. A timeout does not show that."""
        self._require_open("fail() is called")
        self._record.outcome = "fail"

    def __enter__(self) -> Self:
        if self._record.called:
            raise PluginError("this operation has been used: call self.operation(...) again for each `with`")
        self._recorder.begin(self._record)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        # The generator of a process that has died, or of a run that is over, is closed. Its operation stays open.
        if not isinstance(error, GeneratorExit):
            self._recorder.end(self._record, error)

    def _require_open(self, what: str) -> None:
        if not self._recorder.is_open(self._record):
            raise PluginError(f"operation.{what} outside the block `with self.operation(...) as operation:`")


class OperationRecorder:
    """Records the operations of one load.

    An outcome becomes final when the process that has left the block next waits. Until then, an ``except`` clause around
    the block can call ``fail``, and the request can turn out to have left the block by returning an error.
    """

    def __init__(self, sim: Simulation, load: str, model: UserModel | None) -> None:
        self._sim = sim
        self._load = load
        self._model = model
        self._names: set[str] = set()
        self._event_count = 0
        self._open: dict[Record, None] = {}
        #: The operations whose blocks were left at this instant, each with its SimPy process.
        self._left: list[tuple[Record, object]] = []
        #: If there is a model: the operations on each key, in order of call.
        self.by_key: dict[Hashable, list[Record]] = {}

    def create(
        self, client: object, name: object, key: object, arguments: tuple[object, ...], place: tuple[str, int]
    ) -> NamedOperation:
        """Return an operation that has not begun. Raises PluginError for bad arguments."""
        if not isinstance(name, str) or name not in self._names:
            name = self._add_name(name)
        if self._model is not None and self._model.extends_register:
            arguments = _read_register_arguments(name, arguments, may_be_other=not self._model.is_register)
        shown_client = client if isinstance(client, str) else format_value(client)
        return NamedOperation(self, Record(shown_client, name, Held.of(key), Held.of(arguments), place))

    def _add_name(self, name: object) -> str:
        if not isinstance(name, str) or not _NAME.fullmatch(name):
            raise PluginError(
                f"{name!r} cannot name an operation: use letters, digits, _ and -, as in "
                'self.operation(number, "write", key, value)'
            )
        if len(self._names) == _MAX_NAMES:
            raise PluginError(
                f"a load can have {_MAX_NAMES} names of operations, and {name!r} is one more: pass keys and values as "
                'arguments, as in self.operation(number, "write", key, value)'
            )
        self._names.add(name)
        return name

    def is_open(self, record: Record) -> bool:
        """Whether the operation has begun, and its outcome can still change."""
        return record in self._open

    def begin(self, record: Record) -> None:
        """Record the call."""
        self._event_count += 1
        record.called, record.called_ns = self._event_count, self._sim.now
        self._open[record] = None
        if self._model is not None:
            self.by_key.setdefault(record.key.content, []).append(record)

    def end(self, record: Record, error: BaseException | None) -> None:
        """Record that the block was left, with ``error`` if by an exception."""
        self._event_count += 1
        record.ended, record.ended_ns = self._event_count, self._sim.now
        if error is not None:
            record.error = str(error) or type(error).__name__
        if not self._left:
            self._sim.call_later(0, self._settle)
        self._left.append((record, self._sim.active_process))

    def note_request_error(self, error: str) -> None:
        """The active request has returned ``error``. If it has just left a block without a result, it gave up."""
        for record, process in reversed(self._left):
            if process is self._sim.active_process:
                if record.result is None and record.ended == self._event_count:
                    record.error = record.error or error
                return

    def finish(self) -> None:
        """Report the operations that are open at the end of the run."""
        self._settle()
        for record in self._open:
            self._emit(record, "open")

    def _settle(self) -> None:
        left, self._left = self._left, []
        for record, _ in left:
            del self._open[record]
            record.outcome = record.outcome or ("unknown" if record.error else "ok")
            if record.outcome == "ok" and self._model is not None and self._model.extends_register:
                record.result = _read_register_result(record)
            self._emit(record, record.outcome)

    def _emit(self, record: Record, outcome: str) -> None:
        if self._sim.facts.wants(OperationEnded):
            self._sim.emit(
                OperationEnded(
                    self._load,
                    record.client,
                    record.name,
                    format_value(record.key.value),
                    record.format_arguments(),
                    "" if record.result is None else format_value(record.result.value),
                    record.called_ns,
                    outcome,
                    record.error,
                )
            )


def _read_register_arguments(name: str, arguments: tuple[object, ...], *, may_be_other: bool) -> tuple[object, ...]:
    """Return the arguments of an operation on a register. Those of ``cas`` may be given as one pair."""
    if (names := _REGISTER_ARGUMENTS.get(name)) is None:
        if may_be_other:
            return arguments
        raise PluginError(f'Register has no operation {name!r}: use "read", "write" or "cas", or write your own model')
    if name == "cas" and len(arguments) == 1 and isinstance(arguments[0], tuple | list):
        arguments = tuple(arguments[0])
    if name == "read" and arguments == (None,):
        return ()
    if len(arguments) != len(names):
        raise PluginError(f'the {name} of a Register is self.operation(number, "{name}", {", ".join(("key", *names))})')
    return arguments


def _read_register_result(record: Record) -> Held | None:
    """Return the result of a successful operation on a register, in the form in which ``Register.step`` returns it."""
    file, line = record.place
    if record.name == "read" and record.result is None:
        raise PluginError(
            f"{file}:{line}: the read has ended without a result: set operation.result, or if there is none, call "
            "operation.fail() or let the exception leave the block"
        )
    if record.name == "cas" and record.result is not None and record.result.content not in (True, False):
        raise PluginError(
            f"{file}:{line}: the result of the cas is {format_value(record.result.value)}: set operation.result to True "
            "if it has set the value, and to False if it has found another one"
        )
    if record.name == "cas":
        return record.result or _TRUE
    return None if record.name == "write" else record.result
