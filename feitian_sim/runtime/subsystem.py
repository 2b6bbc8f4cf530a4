"""The types with which a subsystem declares itself to the rest of the platform.

A subsystem declares itself in its package's ``subsystem.py``. The scenario's keys, the roles that faults can name, the
metrics, the invariants and the kinds of load are read from that declaration, and runs are built from it. Every command
that reads a scenario imports the declarations, so they import the rest of their package with ``lazy from``. A lazy name
is imported at its first use, so they give it as ``lambda: name``: its module is imported only when a scenario needs it.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from importlib import import_module
from inspect import CO_VARARGS, CO_VARKEYWORDS
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, get_args

from pydantic import BaseModel

from feitian_sim.hardware.resources import RESOURCE_TYPES, ResourceType
from feitian_sim.hardware.server_placement import place_leader_first, spread_over_racks
from feitian_sim.kernel.measures.metric import Metric
from feitian_sim.runtime.summary import SummaryRow
lazy from feitian_sim.paxos.quorums import QUORUM_SYSTEMS, QuorumSystem

if TYPE_CHECKING:
    from feitian_sim.hardware.config import ClusterConfig
    from feitian_sim.runtime.lint import LintRule
    from feitian_sim.runtime.load_limits import RelatedKeys, Wait

#: A function or class that takes arguments, or a way to import it when it is first needed: ``lambda: name`` of a lazy
#: import, or ``"module:name"``.
Reference = str | Callable[..., Any]


def resolve_reference(reference: Reference) -> Any:
    """Import and return the object that ``lambda: name`` or ``"module:name"`` names. Return other values unchanged."""
    if isinstance(reference, str):
        module, _, name = reference.partition(":")
        return getattr(import_module(module), name)
    if isinstance(reference, FunctionType) and not _has_parameters(reference):
        return reference()
    return reference


def _has_parameters(function: FunctionType) -> bool:
    code = function.__code__
    return bool(code.co_argcount or code.co_kwonlyargcount or code.co_flags & (CO_VARARGS | CO_VARKEYWORDS))


class Lazy[Value]:
    """A dataclass field that takes a value, ``lambda: name`` or ``"module:name"``, and imports the value when it is read.

    ``Lazy()`` is a required field. mypy takes it for a default, so the required fields after it need a ``type: ignore``.
    """

    def __init__(self, *default: Value) -> None:
        self._default = default

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __set__(self, instance: object, value: Value | Callable[[], Value] | str) -> None:
        vars(instance)[self._name] = value

    def __get__(self, instance: object, owner: type) -> Value:
        # ``dataclass`` reads the attribute of the class to find the field's default.
        if instance is None and not self._default:
            raise AttributeError(self._name)
        value: Value = self._default[0] if instance is None else resolve_reference(vars(instance)[self._name])
        return value


@dataclass(frozen=True, slots=True)
class Layout:
    """The names of a scenario's machines, used to place servers."""

    cluster: ClusterConfig
    #: The machines with servers, rack by rack.
    racks: Sequence[Sequence[str]]
    #: The machines without servers, where clients run.
    clients: Sequence[str]
    #: Machines with servers that have no disks.
    diskless: Collection[str] = ()
    #: Machines that may be absent at the start, since an operation adds them later.
    added_later: Collection[str] = ()

    @property
    def for_masters(self) -> Sequence[Sequence[str]]:
        """The machines with disks that are present from the start, rack by rack; all machines if there are none.

        A rack without such machines is empty.
        """
        unfit = dict.fromkeys((*self.diskless, *self.added_later))
        found = [[name for name in rack if name not in unfit] for rack in self.racks]
        return found if any(found) else self.racks


#: The machines of one role, from the subsystem's configuration and the layout.
Placement = Callable[[Any, Layout], Sequence[str]]


def one_per_rack(count: str, place: int, *, has_first_leader: bool = False) -> Placement:
    """Return a placement over the zones, one server per rack, on machines that have disks and exist from the start.

    ``count`` names the configuration key that holds the number of servers. ``place`` is the index of the first machine to
    use in each rack. Subsystems use different indices, so that one machine does not run the masters of several
    subsystems. The first server leads at the start; ``has_first_leader``: whether the configuration has the key
    ``first_leader``, which says where that one runs.
    """

    def place_servers(config: Any, layout: Layout) -> Sequence[str]:
        racks = layout.for_masters
        zones = layout.cluster.rack_zones
        servers = spread_over_racks(racks, getattr(config, count), place, zones)
        if not has_first_leader or config.first_leader is None:
            return servers
        allowed = dict.fromkeys(config.first_leader.select(layout.cluster))
        return place_leader_first(servers, allowed, racks=racks, place=place, zones=zones)

    return place_servers


def every_server(_: Any, layout: Layout) -> Sequence[str]:
    """Place one process on each server machine."""
    return tuple(name for rack in layout.racks for name in rack)


def every_machine(_: Any, layout: Layout) -> Sequence[str]:
    """Place one process on each machine, including client machines."""
    return (*every_server(_, layout), *layout.clients)


@dataclass(frozen=True, eq=False)
class LoadKind:
    """A workload kind: its configuration model, the class that runs it, and the subsystems that it needs."""

    config: Lazy[type[BaseModel]] = Lazy()
    run: Reference  # type: ignore[misc]
    needs: tuple[str, ...] = ()
    #: Metrics of the load itself. They are measured even if the scenario has no section for the subsystem.
    metrics: Lazy[tuple[Metric, ...]] = Lazy(())
    #: Whether it causes failures on purpose: its requests are meant to be rejected, or it disturbs other loads.
    disruptive: bool = False
    #: Yields a :class:`~feitian_sim.runtime.custom_classes.Named` for each user's class that a load names. Called with
    #: the load's key path and configuration, the scenario as written, and a function that finds a data file by name.
    classes: Reference | None = None
    #: The value of ``kind`` in its configuration. State it if ``config`` is a reference, which is otherwise imported.
    kind: str = ""
    #: What a report calls one of its requests.
    noun: str = "request"
    #: Whether its requests are jobs, which faults hit while they run, however late they end.
    runs_jobs: bool = False

    @property
    def name(self) -> str:
        """The value of ``kind``."""
        return self.kind or str(get_args(self.config.model_fields["kind"].annotation)[0])


@dataclass(frozen=True, slots=True)
class Number:
    """A gauge that each process of a role exports to monitoring (:meth:`feitian_sim.hardware.Daemon.export`)."""

    name: str
    unit: str
    role: str
    definition: str


@dataclass(frozen=True, eq=False)
class Choice:
    """A scenario key that selects one or more policies, each by id or as a user's ``file.py:Class``."""

    key: str
    #: What is chosen, as error messages call it.
    what: str
    #: The policies by id. Their fields are the options. Empty if the key's own model parses the built-in values.
    table: Lazy[Mapping[str, type[BaseModel]]] = Lazy()
    #: The base class of a user's own policy, and the methods that it must have.
    extends: Lazy[type[Any]] = Lazy()
    methods: tuple[str, ...]  # type: ignore[misc]


@dataclass(frozen=True, eq=False)
class ComponentKind:
    """A decision class that a scenario can replace (:mod:`feitian_sim.kernel.components`)."""

    #: Its key under ``components``.
    name: str
    base: Lazy[type[Any]] = Lazy()
    #: Why batched Pangu cannot run a replacement; empty if it can.
    explicit_only: str = ""
    #: The features whose invariants describe the built-in decision, and so do not apply to a replacement.
    waives: tuple[str, ...] = ()

    @property
    def class_path(self) -> str:
        """The full name of the class to extend."""
        return f"{self.base.__module__}.{self.base.__name__}"


def create_quorum_choice(subsystem: str) -> Choice:
    """Return the choice of the quorum system of a subsystem's replicated log."""
    methods = ("is_phase1_quorum", "is_phase2_quorum")
    return Choice(f"{subsystem}.log.quorums", "quorum system", lambda: QUORUM_SYSTEMS, lambda: QuorumSystem, methods)


@dataclass(frozen=True, eq=False)
class Subsystem:
    """One subsystem of the platform."""

    #: The key in the scenario, and the prefix of its roles, facts and metrics.
    name: str
    #: The model of its section in the scenario.
    config: Lazy[type[BaseModel]] = Lazy()
    #: What it is, in one sentence: shown by ``explain`` and by editors.
    description: str  # type: ignore[misc]
    #: Builds its cell: called with a :class:`~feitian_sim.runtime.cell_context.CellContext` and the configuration.
    build: Reference  # type: ignore[misc]
    #: Its name and purpose for a reader who does not know it, such as ``Nuwa (coordination)``; ``name`` if empty.
    title: str = ""
    #: Its lint rules. The problems that they find reject the scenario.
    lint: Lazy[Sequence[LintRule]] = Lazy(())
    #: As ``lint``, for rules that only warn. They run when the scenario has no errors.
    warnings: Lazy[Sequence[LintRule]] = Lazy(())
    #: Subsystems that must be in the scenario too. They are built before this one. An optional dependency must precede it
    #: in the table instead.
    needs: tuple[str, ...] = ()
    #: Where the processes of each role run.
    roles: dict[str, Placement] = field(default_factory=dict)
    #: Roles of the subsystems that it needs whose processes run its code, such as the workers of Fuxi.
    runs_in: tuple[str, ...] = ()
    #: Roles of its processes in VMs, which only faults can name. Each returns the database of each such process, from
    #: the configuration. The cell registers them in ``CellContext.guest_finders``.
    guest_roles: dict[str, Callable[[Any], Sequence[str]]] = field(default_factory=dict)
    #: Roles whose servers elect a leader: one of them must run.
    elected: tuple[str, ...] = ()
    #: Roles whose servers keep a replicated log: quorums of them must run. See :func:`create_quorum_choice`.
    quorums: tuple[str, ...] = ()
    metrics: Lazy[tuple[Metric, ...]] = Lazy(())
    #: Its rows of the summary, in the order in which they are printed.
    summary: tuple[SummaryRow, ...] = ()
    #: The types of its pools and caps (:func:`feitian_sim.hardware.resources.open_meter`), the innermost first. Each
    #: gets a metric of utilisation, ``hardware.busiest_NAME_ratio``, and can be named as the limit of a load.
    resources: tuple[ResourceType, ...] = ()
    #: The costs and waits that can be named as well.
    load_limits: Lazy[tuple[Wait | RelatedKeys, ...]] = Lazy(())
    #: Gauges that its processes export to monitoring.
    numbers: tuple[Number, ...] = ()
    #: Whether it reads the accounts of machines (:mod:`feitian_sim.hardware.accounts`): they are kept only then.
    reads_accounts: bool = False
    choices: tuple[Choice, ...] = ()
    components: tuple[ComponentKind, ...] = ()
    #: Keys of its section that processes read when they start, so that a release can change them.
    parameters: tuple[str, ...] = ()
    #: Creates its invariants for one run: called with an :class:`~feitian_sim.checking.context.InvariantContext`.
    invariants: Reference = lambda context: ()
    #: The error codes with which its servers reject requests, for ``feitian check --coverage``.
    error_codes: Lazy[tuple[str, ...]] = Lazy(())
    #: Finds such codes in an answer; an answer of another subsystem has none.
    error_codes_in: Reference = lambda answer: ()
    #: The kinds of load in its ``loads/``.
    loads: tuple[LoadKind, ...] = ()
    #: Its :class:`~feitian_sim.workloads.invalid_requests.tenant.Tenant`, so that the load ``invalid-requests``
    #: can name it.
    invalid_requests: Reference | None = None
    #: Roles that the load ``maintenance`` can name. The cell registers each in ``CellContext.vacating``.
    drainable: tuple[str, ...] = ()
    #: Computes data that exists before the run, before any cell is built. Called with the ``CellContext``, and the
    #: configurations of the subsystems and of the loads by name; returns keyword arguments for builders, by subsystem.
    preload: Reference | None = None
    #: Names of its features that are configured, for invariants that apply only to those.
    features: Callable[[Any, Collection[str]], Iterable[str]] = lambda config, names: ()
    #: Called with its cell; yields its :class:`~feitian_sim.runtime.health.Condition` objects beyond those of its roles.
    health: Reference = lambda cell: ()
    #: Called with its cell; returns the counts of what its clients hold, by a name that ``check.limits`` can have.
    cost: Reference = lambda cell: {}
    #: Called with a :class:`~feitian_sim.runtime.measured_run.MeasuredRun`; yields a
    #: :class:`~feitian_sim.kernel.measures.diagnostic.Diagnostic` for lost data, stalled work, limitations and the like.
    diagnose: Reference = lambda run: ()
    #: The metrics that measure what the summary's table of loads shows for its loads, as shell patterns separated by
    #: spaces. A limitation of one of them is noted below that table.
    load_metrics: str = ""
    #: Yields each :class:`~feitian_sim.kernel.measures.incident.Period` of the system, from the tables of a finished run.
    periods: Reference = lambda tables: ()
    #: Yields what it decided, from the tables of a finished run: an :class:`~feitian_sim.runtime.decisions.Action` for
    #: the timeline, or a sentence without a final period for the details. Many events of one kind share one.
    decisions: Reference = lambda tables: ()
    #: Collects the :class:`~feitian_sim.runtime.load_requests.LoadRequests` of a run, for its metrics and the summary.
    requests: Reference | None = None
    #: Whether it runs wherever the subsystems that it needs run, also when the scenario does not name it.
    automatic: bool = False
    #: Whether the cell's operator has the permission ``admin`` on all its resources.
    administered: bool = False
    #: Machines that start without software (:attr:`feitian_sim.hardware.Machine.is_bare`), because this subsystem
    #: installs it.
    bare: Placement = lambda config, layout: ()
    #: The modules that define its facts, and those that define its messages. Lint checks the names in the triggers of
    #: faults against them, and ``feitian check`` draws triggers from the facts. Without them, any name is accepted.
    facts: Lazy[tuple[ModuleType, ...]] = Lazy(())
    messages: Lazy[tuple[ModuleType, ...]] = Lazy(())

    @property
    def is_tenant_service(self) -> bool:
        """Whether this is a service built on the platform, meaning that it needs a subsystem other than Nuwa."""
        return any(name != "nuwa" for name in self.needs)


def log_window(subsystem: str, label: str) -> ResourceType:
    """Return the type of the pipeline of a subsystem's replicated log, which its section ``log`` configures."""
    keys = [f"{subsystem}.log.{name}" for name in ("batch_commands", "batch_bytes", "window")]
    return ResourceType(
        f"{subsystem}_log", label, keys[0], meter="queue", find_keys=lambda _: keys, plural=f"{label} replication window"
    )


def list_resource_types(subsystems: Iterable[Subsystem]) -> tuple[ResourceType, ...]:
    """Return the types of resources whose utilisation is measured: the hardware's, then those of the subsystems."""
    return (*RESOURCE_TYPES, *(pool for subsystem in subsystems for pool in subsystem.resources))


def sort_by_dependencies(subsystems: Iterable[Subsystem]) -> tuple[Subsystem, ...]:
    """Sort subsystems so that each follows its dependencies, otherwise keeping the given order."""
    by_name = {subsystem.name: subsystem for subsystem in subsystems}
    found: dict[str, Subsystem] = {}

    def add(subsystem: Subsystem) -> None:
        for name in subsystem.needs:
            if name in by_name and name not in found:
                add(by_name[name])
        found[subsystem.name] = subsystem

    for subsystem in by_name.values():
        if subsystem.name not in found:
            add(subsystem)
    return tuple(found.values())
