"""Controllers: users' processes that watch the platform and give operators' commands. They are listed under ``load``."""

from abc import abstractmethod
from annotationlib import Format
from collections.abc import Callable
from functools import partial
from inspect import isgenerator, isgeneratorfunction, signature
from typing import Any, ClassVar, Literal

from pydantic import Field, model_validator
from simpy import Event

from feitian_sim.kernel import SECOND, Fact, ScenarioError, Steps, Stream
from feitian_sim.kernel.errors import PluginError
from feitian_sim.operations.facts import OperationRequested
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.shennong.messages import ListAlarms, QueryMetric
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.custom import CustomLoad

#: The timeout of a query, and the pause before it is repeated. Source: own assumption.
_TIMEOUT_NS = 5 * SECOND
_RETRY_NS = SECOND


class Controller(CustomLoad):
    """Base class of a user's controller: add fields for its keys, and define :meth:`run`.

    It runs from ``start`` to ``stop`` on a client machine. Its queries and commands are messages, which are repeated
    until a leader answers. Each run has a new object; its attributes for state must start with ``_``.
    A command or gauge that a batched model does not have raises ScenarioError.
    """

    needs_pacing: ClassVar[bool] = False

    spares: tuple[str, ...] = Field(
        default=(), description="Machines that are switched off and empty until it adds them."
    )

    @model_validator(mode="after")
    def _reject_pacing(self) -> Controller:
        if self.arrival or self.clients or self.clients_per_server or self.limit:
            raise ValueError("a controller runs once: remove arrival, clients and limit, and wait with self.sleep")
        return self

    @abstractmethod
    def run(self) -> Steps:
        """Control the platform, as a generator that yields what it waits for."""

    def setup(self, context: LoadContext) -> None:
        """Create clients or initial data before time 0, as a custom load does. By default there are none."""

    def request(self, number: int) -> Steps:
        """Run the controller."""
        yield from self.run()

    def attach(self, context: LoadContext) -> None:
        """Connect to the platform before time 0, and schedule the start and the stop."""
        name = str(self.name)
        self._context = context
        self._owner = context.sim.owner(f"load.{name}")
        self._missing_facts: set[str] = set()
        self._pangu = context.cells.find_named("pangu")
        self._pangu_operator = None if self._pangu is None else self._pangu.operator
        self._shennong = context.cells.find_named("shennong")
        if self._shennong is not None:
            # A finder ends all calls of its endpoint to a leader that has moved, so each has an endpoint of its own.
            for_metrics, for_alarms = context.endpoints(name, 2, name)
            self._analysis = LeaderFinder(for_metrics, self._shennong.analysis_on(for_metrics.machine))
            self._monitor = LeaderFinder(for_alarms, self._shennong.monitor_on(for_alarms.machine))
        self.setup(context)
        context.sim.call_at(self.start, self.spawn, self.request(0))
        if self.stop is not None:
            context.sim.call_at(self.stop, self._owner.kill)

    # Time

    @property
    def now_s(self) -> float:
        """The simulated time in seconds."""
        return self._context.sim.now / SECOND

    def spawn(self, steps: Steps) -> None:
        """Run another generator beside :meth:`run`, such as a timer."""
        if not isgenerator(steps):
            raise PluginError(f"spawn takes a generator, as in self.spawn(self.watch()), not a {type(steps).__name__}")
        self._owner.process(steps)

    @property
    def random(self) -> Stream:
        """Its random stream."""
        return self._context.stream(str(self.name), "", "controller")

    @property
    def shared(self) -> dict[str, Any]:
        """The dict that all components and controllers of the run share."""
        return self._context.sim.plugins.shared

    # Observing

    @property
    def machines(self) -> list[str]:
        """The names of all servers, spares included. A position in this list is the number that components see."""
        return [machine.name for machine in self._context.datacenter.machines]

    def read_alarms(self) -> Event:
        """Yield this to get the firing alarms of Shennong, as a tuple of ``Alarm``."""
        _require(self._shennong, "shennong")
        return self._ask(self._monitor, ListAlarms(), lambda reply: reply.alarms)

    def read_metric(self, metric: str, window_ns: int = 60 * SECOND) -> Event:
        """Yield this to get a dict: the mean of a gauge over the last ``window_ns``, by machine, disk or process.

        The highest comes first; those without samples are absent. The gauge must be in ``shennong.analysis.metrics``.
        """
        self._check_support(metric)
        kept = _require(self._shennong, "shennong").config.analysis.metrics
        if metric not in kept:
            raise ScenarioError(f"add {metric} to shennong.analysis.metrics, which has {', '.join(kept)}")
        query = QueryMetric(metric, since_ns=max(0, self._context.sim.now - window_ns), top=1 << 30)
        return self._ask(self._analysis, query, lambda reply: dict(reply.top))

    def _ask(self, finder: LeaderFinder, message: object, convert: Callable[[Any], object]) -> Event:
        answered = self._context.sim.event()
        call = partial(finder.call, message, _TIMEOUT_NS)
        send_until_answered(self._owner, call, _RETRY_NS, lambda reply: answered.succeed(convert(reply)))
        return answered

    def on_fact(self, kind: str, callback: Callable[[Any], object]) -> None:
        """Call ``callback(fact)`` after each fact of a kind, such as ``pangu.operation``: a log without delay or cost.

        ``feitian explain KIND`` lists the fields. Times that its table has in ``_s`` are here in ``_ns``.
        """
        self._check_support(kind)
        if kind not in (kinds := sorted({getattr(each, "kind", "") for each in Fact.__subclasses__()} - {""})):
            raise ScenarioError(f"this scenario has no facts of the kind {kind!r}{format_suggestion(kind, kinds)}")
        self._missing_facts.add(kind)
        self._context.sim.facts.subscribe(kind, lambda *_: self._missing_facts.discard(kind))
        _check_callback(callback)
        self._context.sim.facts.subscribe(kind, lambda _, fact: self._owner.call_later(0, callback, fact))

    # Commands. They return at once.

    def drain(self, *machines: str) -> None:
        """Move all data off these machines, as the operation ``drain`` does."""
        self._order("drain", machines)

    def decommission(self, *machines: str) -> None:
        """Drain these machines, and then switch them off."""
        self._order("decommission", machines)

    def add(self, *machines: str) -> None:
        """Put spare, drained or decommissioned machines into service."""
        self._order("add", machines)

    def _order(self, action: Literal["add", "drain", "decommission"], names: tuple[str, ...]) -> None:
        self._check_support(action)
        operator = self._context.cells.find_named("dayu") or _require(self._pangu_operator, "pangu")
        machines = [self._context.datacenter.machine(name) for name in names]
        for name in names:
            self._context.sim.emit(OperationRequested(str(self.name), action, name))
        if machines:
            operator.order(machines, action)

    def take_out(self, disk: str) -> None:
        """Stop using a disk at once, such as ``r0/m1/d2``. It counts as failed, and repair restores its data."""
        self._check_support("take_out")
        self._context.datacenter.disk(disk).fail(f"taken out by {self.name}")

    def set_replicas(self, path: str, count: int) -> Event:
        """Give each sealed chunk of a file ``count`` - ``pangu.replicas`` further copies, at most ``pangu.hot.copies``.

        They are that section's temporary copies: they take space and serve reads, but repair ignores them. With
        ``hot: {above: 1000000}`` there are no others. Yield the result to get the master's error, or ""; if you do not,
        an error ends the run.
        """
        self._check_support("set_replicas")
        answered = self._context.sim.event()

        def report(error: str) -> None:
            if error and not answered.callbacks:
                raise ScenarioError(f"{self.name}: set_replicas({path!r}): {error}; yield its result to handle that")
            answered.succeed(error)

        _require(self._pangu_operator, "pangu").set_replicas(path, count, report)
        return answered

    @property
    def nuwa_servers(self) -> dict[str, bool]:
        """The machines of Nuwa's members, in the order of their numbers, and whether each leads."""
        self._check_support("nuwa_servers")
        nuwa = _require(self._context.cells.find_named("nuwa"), "nuwa")
        return {server.machine.name: server.leads for server in nuwa.servers}

    def resign_leader(self) -> None:
        """Make Nuwa's leader step down. The member whose ``election_timer`` has the shortest timeout succeeds it."""
        self._check_support("resign_leader")
        if (leader := _require(self._context.cells.find_named("nuwa"), "nuwa").leader) is not None:
            leader.log.resign()

    def _check_support(self, name: str) -> None:
        if message := self._context.unsupported.get(name):
            raise ScenarioError(message)


def _check_callback(callback: Callable[[Any], object]) -> None:
    if isgeneratorfunction(callback):
        raise PluginError("a callback cannot yield: pass `lambda fact: self.spawn(self.react(fact))`")
    try:
        signature(callback, annotation_format=Format.STRING).bind(None)
    except TypeError:
        raise PluginError("the callback must be a function that takes one argument, the fact") from None
    except ValueError:
        # Some built-in functions have no signature.
        return


def _require(part: Any, section: str) -> Any:
    if part is None:
        raise ScenarioError(f"this needs {section}, which the scenario does not have: add `{section}: {{}}`")
    return part


class RunningController:
    """A controller among the loads of a run. See :class:`~feitian_sim.workloads.context.RunningLoad`."""

    def __init__(self, controller: Controller, name: str) -> None:
        self._controller = controller.model_copy(update={"name": name})

    def setup(self, context: LoadContext) -> None:
        """Attach the controller."""
        self._controller.attach(context)

    @property
    def missing_facts(self) -> list[str]:
        """The kinds of facts that the controller follows and has not received."""
        return sorted(self._controller._missing_facts)

    def start(self) -> None:
        """Do nothing: its start is scheduled."""

    def check(self) -> list[str]:
        """Return no inconsistency: it counts no requests."""
        return []
