"""Loads that users write, named in a scenario as ``kind: file.py:Class``."""

import sys
from abc import abstractmethod
from numbers import Real
from typing import TYPE_CHECKING, Any, ClassVar

from pydantic import ConfigDict, Field
from simpy import Event

from feitian_sim.checking.models import Register
from feitian_sim.kernel import SimulatedError, Steps
from feitian_sim.kernel.components import ACTIVE_SIMULATION
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import require_with, require_yield
from feitian_sim.kernel.units import parse_computed_duration
from feitian_sim.workloads.facts import CustomLoadStarted, RequestEnded
from feitian_sim.workloads.paced_config import PacedLoad
lazy from feitian_sim.checking.user_models import UserModel
lazy from feitian_sim.workloads.history_verdict import judge_histories
lazy from feitian_sim.workloads.load_driver import Ended, LoadDriver

if TYPE_CHECKING:
    from feitian_sim.workloads.context import LoadContext
    from feitian_sim.workloads.named_operations import NamedOperation, OperationRecorder

__all__ = ["CustomLoad", "CustomRequests", "LoadReference", "Register", "is_controller"]


class CustomLoad(PacedLoad):
    """Base class of a user's load: add fields for its keys, and define :meth:`setup` and :meth:`request`.

    It is paced like the built-in loads, by ``arrival`` or ``clients`` and their related keys. In a run, ``name`` is
    by default that of the class. Each run has a new object; its attributes for state must start with ``_``.
    If the class sets ``model``, such as ``model = Register``, its operations on each key must be linearizable.
    """

    model: ClassVar[Any]
    _operation_recorder: ClassVar[OperationRecorder | None] = None

    kind: str = Field(description="The class, as file.py:Class.")

    @abstractmethod
    def setup(self, context: LoadContext) -> None:
        """Create clients, random streams and initial data, before time 0."""

    @abstractmethod
    def request(self, number: int) -> Steps:
        """Execute one request, as a generator that yields the events for which it waits.

        ``number`` is that of the client in a closed load, and of the arrival in an open one. The request fails if it
        returns a non-empty string, which is its error, or does not catch the error of a simulated operation.
        """

    def operation(self, client: object, name: str, key: object = None, *arguments: object) -> NamedOperation:
        """Return a context manager that records its block as one operation of ``client``, usually ``number``.

        ``name`` labels its latencies and failures. The ``model`` judges the operations on each ``key``, with their
        ``arguments`` and results. If an exception leaves the block, the outcome is unknown.
        """
        caller = sys._getframe(1)
        require_with(caller, "operation")
        if self._operation_recorder is None:
            raise PluginError("only a running CustomLoad records operations, and no Controller: use them in request")
        return self._operation_recorder.create(client, name, key, arguments, (caller.f_code.co_filename, caller.f_lineno))

    def sleep(self, duration: str) -> Event:
        """Yield this to wait for a time with a unit, such as ``"1h30m"``. Raises ScenarioError for anything else."""
        require_yield(sys._getframe(1), "sleep")
        if not isinstance(duration, str):
            raise PluginError(
                f'sleep takes a time with a unit, such as "30s" or "1h", not {duration!r}; '
                "for nanoseconds, as in a Duration field, use sleep_ns"
            )
        try:
            return self.sleep_ns(parse_computed_duration(duration))
        except ValueError as error:
            raise PluginError(f"sleep: {error}") from None

    def sleep_ns(self, duration_ns: int) -> Event:
        """Yield this to wait for whole nanoseconds, as in a ``Duration`` field. Raises ScenarioError for other values."""
        require_yield(sys._getframe(1), "sleep_ns")
        if not isinstance(duration_ns, int | Real) or duration_ns < 0 or duration_ns % 1:
            raise PluginError(
                f'sleep_ns takes whole nanoseconds, at least 0, not {duration_ns!r}: use round(), or sleep("30s")'
            )
        return ACTIVE_SIMULATION.get().timeout(int(duration_ns))


class LoadReference(PacedLoad):
    """Stands for a user's load in a scenario, which must be readable without executing code. It keeps unknown keys."""

    model_config = ConfigDict(extra="allow")
    needs_pacing: ClassVar[bool] = False

    kind: str = Field(description="The class, as file.py:Class.")


def is_controller(load: object) -> bool:
    """Return whether an entry of a scenario's ``load`` names a controller, which has no pacing and makes no requests."""
    return isinstance(load, LoadReference) and load.arrival is None and not load.is_closed


class CustomRequests:
    """Paces and records the requests of a user's load. See :class:`.context.RunningLoad`."""

    def __init__(self, load: CustomLoad, name: str) -> None:
        self._load = load.model_copy(update={"name": name})
        self._name = name

    def setup(self, context: LoadContext) -> None:
        """Create the driver, and set up the user's load."""
        # Not a lazy import: pydantic would load it for the annotation in CustomLoad, whenever a scenario is read.
        from feitian_sim.workloads.named_operations import OperationRecorder

        self._sim = context.sim
        self._owner = self._sim.owner(f"load.{self._name}")
        self._driver = LoadDriver.of(context, self._name, self._start, self._load)
        self._sim.final_probes.append(self._driver.emit_account)
        declared = getattr(self._load, "model", None)
        # A key of the scenario may be called model, too.
        is_key = "model" in type(self._load).model_fields and not hasattr(declared, "step")
        self._model = None if declared is None or is_key else UserModel(declared, type(self._load).__name__)
        self._recorder = OperationRecorder(self._sim, self._name, self._model)
        vars(self._load)["_operation_recorder"] = self._recorder
        self._sim.final_probes.append(self._recorder.finish)
        self._load.setup(context)

    def start(self) -> None:
        """Schedule the first requests."""
        self._sim.emit(CustomLoadStarted(self._name))
        self._sim.call_at(self._load.start, self._driver.start)

    def check(self) -> list[str]:
        """Return the inconsistencies in the count of requests."""
        return self._driver.check()

    @property
    def name(self) -> str:
        """The name of the load."""
        return self._name

    def count_judged_operations(self) -> int | None:
        """Return the number of successful operations, which the model must explain; None without a model."""
        if self._model is None:
            return None
        return sum(record.outcome == "ok" for records in self._recorder.by_key.values() for record in records)

    def judge_history(self) -> None:
        """After the run, raise InvariantViolated unless the model, if there is one, explains all operations."""
        if self._model is not None:
            judge_histories(self._sim, self._name, self._model, self._recorder.by_key.values())

    def _start(self, number: int, ended: Ended) -> None:
        self._owner.process(self._request(number, self._driver.track_unfinished(RequestEnded.kind, "custom", ended)))

    def _request(self, number: int, ended: Ended) -> Steps:
        start_ns = self._sim.now
        try:
            result = yield from self._load.request(number)
            if result and isinstance(result, str):
                self._recorder.note_request_error(result)
        except SimulatedError as failure:
            result = str(failure) or type(failure).__name__
        error = result if isinstance(result, str) else ""
        self._sim.emit(RequestEnded(self._name, start_ns, not error, error))
        ended(not error)
