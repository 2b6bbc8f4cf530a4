"""Builds and wires all components of a runnable platform from a loaded scenario.

The order is fixed, since simultaneous events run in the order in which they were scheduled: simulation, hardware, Kuafu,
the subsystems (each after its dependencies), workloads, faults, operations. Checkers and fact tables subscribe before the
first fact.
"""

import gc
import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import Any, NamedTuple

from feitian_sim.authority import Authorizer, CredentialIssuer
from feitian_sim.authority.renewal import Renewals
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.checking.checker import Checker
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.liveness import AnsweredAgain
from feitian_sim.dayu.subsystem import DAYU
from feitian_sim.faults import triggers
from feitian_sim.faults import wiring as faults
from feitian_sim.faults.metrics import warn_of_ineffective_faults
from feitian_sim.faults.targets import describe_unknown, list_target_problems
from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.hardware.daemon import emit_roles
from feitian_sim.hardware.machine_use import emit_installed
from feitian_sim.hardware.utilization import Utilization
from feitian_sim.kernel import (
    SECOND,
    EventRecorder,
    FactTables,
    InvariantError,
    LoadClosed,
    ScenarioError,
    Simulation,
    disable_gc,
    reduce_gc,
)
from feitian_sim.kernel.components import PLUGIN
from feitian_sim.kernel.facts import FactBus
from feitian_sim.kernel.huge_pages import EVENTS_BETWEEN, use_huge_pages
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning, format_warnings, sort_diagnostics
from feitian_sim.kernel.measures.metric import Tables, list_idle_totals, measure, measure_kinds
from feitian_sim.kernel.measures.plugin_metrics import list_plugin_metrics
from feitian_sim.kernel.measures.shortfall import Refined, Shortfall, drop_withheld, read_shortfalls
from feitian_sim.kernel.measures.unfinished import Violated
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kernel.tracing.causes import CausalSimulation, Causes
from feitian_sim.kuafu import NameResolver
from feitian_sim.kuafu.method_stats import format_method_name
from feitian_sim.kuafu.rpc import Kuafu
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.operations import wiring as operations
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.health import diagnose_conditions
from feitian_sim.runtime.limitations import GENERAL, diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import resolve_reference, sort_by_dependencies
from feitian_sim.runtime.workload_metrics import WORKLOAD_METRICS
from feitian_sim.scenario.invariants import select_invariants
from feitian_sim.scenario.lint.batched_limits import (
    check_memory,
    count_run_tables,
    describe_differences,
    list_driven_loads,
    list_simulated,
)
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.lint.model_support import check_support, list_batched, list_controller_limits
from feitian_sim.scenario.load import Loaded
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.metrics import MetricTable, build_metric_table
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.nuwa_log_device import choose_log_device
from feitian_sim.scenario.platform import loads as workloads
from feitian_sim.scenario.platform.diagnostics import diagnose_recovery, diagnose_sample
from feitian_sim.scenario.platform.early_stop import create_early_stop
from feitian_sim.scenario.platform.inspection import Inspections
from feitian_sim.scenario.platform.load_warnings import load_warnings
from feitian_sim.scenario.platform.preload import preload_options
from feitian_sim.scenario.platform.trigger import list_crowds, trigger_facts
from feitian_sim.scenario.platform.warmup import (
    detect_warmup_s,
    find_busy_start_ns,
    find_start_ns,
    list_warmup_ends_ns,
    sample_times_ns,
)
from feitian_sim.scenario.plugins.components import DEFAULT, create_replacements, list_components, list_replaced
from feitian_sim.scenario.plugins.custom_items import instantiate
from feitian_sim.scenario.plugins.custom_load_code import LoadCode
from feitian_sim.scenario.plugins.custom_parts import with_bound_policies
from feitian_sim.scenario.plugins.loader import find_failed_assertion, report_user_errors
from feitian_sim.scenario.plugins.servers import (
    list_plugin_messages,
    list_plugin_roles,
    may_start_servers,
    names_plugin_role,
)
from feitian_sim.scenario.roles import (
    assign_roles,
    find_fault_places,
    list_bare_machines,
    list_machines_added_later,
    list_spares,
)
from feitian_sim.workloads.custom import is_controller
lazy from feitian_sim.scenario.platform.batched import BatchedRuns
lazy from feitian_sim.scenario.platform.refinement import refine

#: Time counts as stalled after the first number of events in one instant, plus the second for each machine, disk and
#: client, which may all act at once. Source: own assumption; five times the limit of the invariant G8, and some seconds
#: of wall time.
_EVENTS_PER_INSTANT, _EVENTS_PER_ACTOR = 1_000_000, 100


@dataclass(frozen=True)
class RunResult:
    """The results of a run in memory."""

    facts: FactTables
    tables: Tables
    digest: str
    event_digest: str
    loaded: Loaded
    #: Why it ended before its time; empty if it did not.
    ended_because: str = ""
    #: The parts of the scenario that had no effect.
    left_out: tuple[Diagnostic, ...] = ()
    #: The conditions of health that were not met at the end.
    health: tuple[Diagnostic, ...] = ()
    #: The violation that stopped the run, if any.
    violation: InvariantError | None = None

    @cached_property
    def diagnostics(self) -> tuple[Diagnostic, ...]:
        """What the reader of this run's results must know, the most important first."""
        if self.violation is not None:
            # Work that the violation cut short is no reason for a warning.
            return self.left_out
        return sort_diagnostics(self._diagnose())

    def _diagnose(self) -> Iterator[Diagnostic]:
        scenario = self.loaded.scenario
        tables = self.tables
        run = MeasuredRun(
            scenario=scenario,
            values=self.metrics,
            tables=tables,
            create_policy=self.loaded.create_policy,
            list_machines=lambda role: assign_roles(scenario).get(role, ()),
        )
        yield from diagnose_sample(tables)
        yield from self.left_out
        if self.ended_because:
            yield create_warning("ended-early", f"the run ended after {tables.duration_s:.0f} s: {self.ended_because}")
        yield from self.health
        yield from diagnose_recovery(scenario, self.facts, tables)
        for subsystem in scenario.measured:
            yield from resolve_reference(subsystem.diagnose)(run)
        yield from load_warnings(scenario.load, load_kinds(scenario.used), self.facts, tables)
        yield from warn_of_ineffective_faults(tables)
        yield from diagnose_limitations(run, GENERAL)

    @property
    def warnings(self) -> tuple[str, ...]:
        """The text of the warnings among :attr:`diagnostics`."""
        return format_warnings(self.diagnostics)

    @property
    def shortfalls(self) -> tuple[Shortfall, ...]:
        """Where the run's sample fell short, also after its refinement. They name the metrics that are withheld."""
        return read_shortfalls(self.tables)

    @property
    def library(self) -> MetricTable:
        """The built-in metrics that apply to the run."""
        return build_metric_table(self.loaded.scenario.measured, load_kinds(self.loaded.scenario.used))

    @cached_property
    def metrics(self) -> dict[str, float]:
        """The value of every measurable metric that is not withheld, both overall and per kind of machine or fault."""
        metrics = [*self.library, *list_plugin_metrics(self.tables)]
        return drop_withheld(measure(metrics, self.tables) | measure_kinds(metrics, self.tables), self.shortfalls)

    @cached_property
    def idle_totals(self) -> tuple[str, ...]:
        """The totals of the scenario's systems and loads that :attr:`metrics` lacks because nothing happened.

        A run that a violation has stopped has none, since it may lack the facts that report its totals.
        """
        if self.violation:
            return ()
        scenario = self.loaded.scenario
        kinds = load_kinds(scenario.used)
        of_any_load = {metric.id for kind in kinds for metric in kind.metrics}
        # These exist only for single workloads, and are added with the table of workloads.
        of_any_load |= {metric.id for metric in WORKLOAD_METRICS}
        of_own_loads = {metric.id for kind in kinds if kind.name in scenario.load_kinds for metric in kind.metrics}
        metrics = [metric for metric in self.library if metric.id in of_own_loads or metric.id not in of_any_load]
        zeros = dict.fromkeys(list_idle_totals(metrics, self.tables, self.metrics), 0.0)
        return tuple(drop_withheld(zeros, self.shortfalls))


def _create_simulation(
    scenario: Scenario, run: int, event_hash: bool, recorder: EventRecorder | None, causes: Causes | None
) -> Simulation:
    ties = scenario.check is not None and bool(scenario.check.ties)
    simulation = Simulation if causes is None else partial(CausalSimulation, causes)
    sim = simulation(
        scenario.seed,
        run,
        event_hash=event_hash,
        recorder=recorder,
        drawn_ties=ties,
        # A checked scenario runs under many seeds. With the same keys in each, signatures are computed only once.
        common_secrets=scenario.check is not None,
    )
    cluster = scenario.cluster
    clients = sum(getattr(load, "clients", None) or 0 for load in scenario.load)
    actors = cluster.server_count + cluster.disk_count + clients
    sim.max_events_per_instant = _EVENTS_PER_INSTANT + _EVENTS_PER_ACTOR * actors
    if scenario.check is not None:
        sim.event_budget = scenario.check.limits.get("events", math.inf)
    return sim


class _Observers(NamedTuple):
    """What follows a run from outside; see :func:`build`."""

    recorder: EventRecorder | None = None
    causes: Causes | None = None
    subscribe: Callable[[FactBus], None] | None = None


class _Arguments(NamedTuple):
    """What all attempts of a run have in common."""

    run: int
    event_hash: bool
    has_tables: bool
    observers: _Observers


class Platform:
    """All components of one simulation run, wired together and ready to run.

    With batched Pangu, a run with a shortfall is simulated once more, with a larger sample. ``recorder``, ``causes`` and
    ``subscribe`` must see only the attempt that counts, so :meth:`run` then simulates without them first.
    """

    #: The layout, the clients and the checks of batched Pangu; None in the explicit model.
    batched: BatchedRuns | None = None
    #: The parts of the scenario that have no effect.
    left_out: tuple[Diagnostic, ...] = ()
    # The number of events after which the heap is next moved into huge pages.
    _huge_pages_at = EVENTS_BETWEEN
    _has_reported_unfinished = False
    # In the second phase of a check.
    _inspections: Inspections | None = None
    # None in a batched run without loads.
    _utilization: Utilization | None = None

    def __init__(
        self,
        loaded: Loaded,
        run: int,
        *,
        event_hash: bool = False,
        tables: bool = True,
        recorder: EventRecorder | None = None,
        causes: Causes | None = None,
        subscribe: Callable[[FactBus], None] | None = None,
    ) -> None:
        observers = _Observers(recorder, causes, subscribe)
        self._arguments = _Arguments(run, event_hash, tables, observers)
        if loaded.scenario.is_batched and loaded.scenario.check is not None:
            raise ScenarioError("check: the batched model has no messages to check; set pangu.model: explicit")
        check_support(loaded.scenario)
        self._build(loaded, _Observers() if loaded.scenario.is_batched else observers)

    @property
    def pangu(self) -> Any:
        """Pangu's cell in either model; None without Pangu."""
        return self.context.find_named(PANGU.name)

    def _build(self, loaded: Loaded, observers: _Observers, refinements: Sequence[Refined] = ()) -> None:
        run, event_hash, has_tables, _ = self._arguments
        recorder, causes, subscribe = observers
        loaded = loaded.reload_plugins()
        scenario: Scenario = with_bound_policies(loaded.scenario, loaded.policies)
        self._loaded = loaded if scenario is loaded.scenario else replace(loaded, scenario=scenario)
        self.sim = _create_simulation(scenario, run, event_hash, recorder, causes)
        #: The oracles, which listen from before the first fact; None where the scenario has no ``check``.
        self.checker = create_checker(scenario, self.sim.facts)
        self.facts = FactTables(self.sim.facts, keep_rows=causes is not None) if has_tables else None
        if subscribe is not None:
            subscribe(self.sim.facts)
        for refinement in refinements:
            self.sim.emit(refinement)
        self.sim.plugins.replacements = create_replacements(scenario, loaded.policies)
        with self.sim.activate():
            self._build_parts(scenario)

    def _build_parts(self, scenario: Scenario) -> None:
        triggers.prepare(self.sim.facts, scenario.faults)
        configs = list_simulated(scenario)
        measured = any(subsystem.reads_accounts for subsystem in scenario.subsystems if subsystem.name in configs)
        self.datacenter = DataCenter(self.sim, scenario.cluster, measured=measured)
        self._utilization = Utilization(self.datacenter)
        self.sim.final_probes.append(self._utilization.emit)
        self._build_context(configs)
        planned = self._prepare_machines(configs)
        operator = self._build_cells(configs, operated=bool(planned.orders))
        self._start_loads()
        self._install_faults()
        #: Decides when a checked run may end early; None if it runs to its end.
        self._early_stop = (
            create_early_stop(self.sim, scenario, self.checker, self.loads) if self.checker is not None else None
        )
        if operator is not None:
            operations.schedule(self.sim, self.datacenter, operator, planned)

    def _build_context(self, configs: Mapping[str, Any]) -> None:
        """Build security, Kuafu, and the context of the subsystems."""
        loaded = self._loaded
        scenario = loaded.scenario
        administered = [subsystem.name for subsystem in scenario.subsystems if subsystem.administered]
        systems = (*configs, PLUGIN) if may_start_servers(scenario) else configs
        self.identities = CredentialIssuer(self.sim, scenario.zhongkui, systems, administered)
        self.authorizer = Authorizer(
            self.sim, scenario.zhongkui, self.identities, lambda name: self.datacenter.machine(name).clock
        )
        renews = scenario.zhongkui.lifetime - scenario.zhongkui.renew_before < 2 * scenario.duration
        if renews and scenario.check is not None and scenario.check.liveness is not None:
            # After the faults that end at that instant.
            self.sim.call_at(scenario.check.liveness.after + 1, self._set_clocks, scenario.check.liveness.core)
        renewals = Renewals(
            self.sim, scenario.zhongkui, self._get_resolver, self._list_authorities, self.authorizer, scenario.duration
        )
        if "nuwa" in configs:
            # Without Nuwa there is no authority, and capabilities cannot be renewed.
            self.authorizer.on_hold.append(renewals.hold)
        is_silent = scenario.is_batched and "nuwa" not in configs
        kuafu = scenario.kuafu.model_copy(update={"proxies": False}) if is_silent else scenario.kuafu
        self.kuafu = Kuafu(self.sim, self.datacenter, self.authorizer, kuafu)
        # After Kuafu: its proxies belong to the base system of a machine, by which the others are installed.
        for name in () if scenario.is_batched else list_bare_machines(scenario):
            self.datacenter.machine(name).is_bare = True
        #: The cells of the subsystems.
        self.context = CellContext(
            self.datacenter,
            self.kuafu,
            self.identities,
            policies=self._create_plugin,
            programs=LoadCode(loaded.policies, loaded.base_dir),
            added_later=list_machines_added_later(scenario),
            data_file=lambda name: find_data_file(name, loaded.base_dir, loaded.data_dirs),
        )
        self.cell = self.context.cell
        self.context.at_inspection.append(renewals.emit_due)
        if scenario.check is not None and scenario.check.liveness is not None:
            self._inspections = Inspections(self.context, scenario.check, scenario.duration)

    def _prepare_machines(self, configs: Mapping[str, Any]) -> operations.Installed:
        """Plan the operations before anything is placed: machines that are added later hold nothing of the dataset."""
        scenario = self._loaded.scenario
        if scenario.is_batched:
            # The hardware and Kuafu do not see the batched work, so their samples and totals would be wrong.
            self.sim.probes.clear()
            self.sim.final_probes.clear()
            self.batched = BatchedRuns(self._loaded, datacenter=self.datacenter, tables=count_run_tables(scenario))
            self.left_out = self.batched.left_out + describe_differences(scenario)
            return self.batched.planned
        planned = operations.prepare(
            self.sim, self.datacenter, scenario.operations, assign_roles(scenario), list_spares(scenario)
        )
        if DAYU.name in configs:
            # Dayu brings the software of machines that join.
            for name in planned.absent:
                self.datacenter.machine(name).is_bare = True
        return planned

    def _start_loads(self) -> None:
        loaded = self._loaded
        scenario = loaded.scenario
        self.loads = workloads.set_up(
            self.context,
            instantiate(scenario.load, loaded.policies),
            loaded.data_dirs,
            loaded.base_dir,
            scenario.duration,
            scenario.known_load_kinds,
            only=list_driven_loads(scenario),
            unsupported=list_controller_limits(scenario),
        )
        if self.batched is not None:
            self._utilization = self.batched.utilization
        named = zip(load_names(scenario.load), scenario.load, strict=True)
        loads = {name: load for name, load in named if not is_controller(load)}
        self._follow_loads(loads, self.context.at_load_stop, self.context.driven_loads)
        if self._utilization is not None:
            self.context.at_setup_end.append(self._utilization.end_setup)
        for start in (*self.context.at_start, *(load.start for load in self.loads)):
            start()

    def _install_faults(self) -> None:
        loaded = self._loaded
        scenario = loaded.scenario
        daemons = [*(self.batched.daemons if self.batched else ()), *self.context.daemons, *self.kuafu.daemons]
        self.context.on_installed.append(daemons.append)
        #: Every process that a fault can reach.
        self.daemons: Sequence[Daemon] = daemons
        liveness = scenario.check.liveness if scenario.check is not None else None
        faults.install(
            self.sim,
            self.datacenter,
            self.daemons,
            instantiate(scenario.faults, loaded.policies),
            loaded.data_dirs,
            loaded.base_dir,
            duration_ns=scenario.duration,
            leaders={**self.context.leaders, **self.batched.leaders} if self.batched else self.context.leaders,
            applications=self.context.applications,
            standbys=self.context.standbys,
            guest_finders=self.context.guest_finders,
            kuafu=self.kuafu,
            explicit_until_ns=liveness.after if liveness is not None and liveness.elide else math.inf,
            margin_ns=liveness.margin if liveness is not None and liveness.elide else None,
            is_checked=liveness is not None,
        )

    def _follow_loads(
        self, loads: Mapping[str, object], at_stop: Sequence[Callable[[], object]] = (), preparing: Sequence[str] = ()
    ) -> None:
        """Measure utilisation while these loads are active, and call ``at_stop`` at the ``stop`` of each."""
        self._steps: list[tuple[int, Callable[[], object]]] = []
        if (utilization := self._utilization) is None:
            return
        end_ns = self._loaded.scenario.duration
        starts_ns = {name: start_ns for name, load in loads.items() if (start_ns := find_start_ns(load)) < end_ns}
        stops_ns = {stop_ns for load in loads.values() if (stop_ns := getattr(load, "stop", None)) is not None}
        utilization.follow(starts_ns, preparing)
        self.sim.final_probes.append(utilization.emit_periods)
        self._steps += [(stop_ns, call) for stop_ns in stops_ns for call in at_stop]
        self._steps += [(start_ns, utilization.resume) for start_ns in starts_ns.values() if start_ns]
        if busy_start_ns := find_busy_start_ns(self._loaded.scenario):
            self._steps.append((busy_start_ns, utilization.reset))
        self._steps.sort(key=lambda step: step[0])

    def _build_cells(self, configs: Mapping[str, Any], *, operated: bool) -> operations.Operator | None:
        """Build the subsystems. Returns the executor of operations: Dayu if present, else Pangu's operator."""
        if self.batched is None:
            options = preload_options(self._loaded.scenario, self.context)
        else:
            options = {PANGU.name: {"start_batched": self.batched.start_observed}}
        if "nuwa" in configs:
            configs = {**configs, "nuwa": choose_log_device(configs["nuwa"], self._loaded.scenario)}
        operator: operations.Operator | None = None
        for subsystem in sort_by_dependencies(self._loaded.scenario.subsystems):
            if subsystem.name in configs:
                cell = self.context.build(subsystem, configs[subsystem.name], **options.get(subsystem.name, {}))
                if operated and isinstance(cell, PanguCell):
                    # Created now, since it must know the master from before time 0.
                    operator = cell.operator
                elif operated and subsystem.name in (PANGU.name, DAYU.name):
                    operator = cell
        return operator

    def _set_clocks(self, core: tuple[str, ...]) -> None:
        """Correct wall clocks that are off by more than ``zhongkui.skew`` on the healthy machines ``core``.

        Such a machine would reject capabilities that are renewed during the run, so it would not be healthy.
        """
        for name in core:
            clock = self.datacenter.machine(name).clock
            if abs(self.sim.now - clock.wall_ns) > self.authorizer.skew_ns:
                clock.step_wall(self.sim.now - clock.wall_ns)

    def _list_authorities(self) -> list[str]:
        return self.context.cell(AuthorityCell).addresses

    def _get_resolver(self, machine: Machine) -> NameResolver:
        return self.context.cell(NuwaCell).agent(machine).resolver

    def _create_plugin(self, key: str) -> Any:
        """A new object of the user's own class at ``key``; None where the scenario names none."""
        return next((part.create() for part in self._loaded.policies if part.key == key), None)

    def run(
        self,
        *,
        keep_violated: bool = False,
        prepare: Callable[[], object] | None = None,
        may_refine: bool = True,
        needed_values: Sequence[str] = (),
    ) -> RunResult:
        """Run to the end of the scenario, sampling on the way.

        Raises ScenarioError for an error in the user's own class, InvariantError if an invariant does not hold. With
        ``keep_violated``, a violation ends the run instead, and is part of its result. ``prepare`` is called before each
        attempt: with ``may_refine``, a batched run may start again, with a new ``sim`` and new ``facts``. If there are
        ``needed_values``, it does so only for the sake of these metric values.
        """
        arguments = self._arguments
        is_observed = arguments.observers != _Observers()
        if self.batched is None or not (may_refine or is_observed):
            return self._attempt(keep_violated, prepare)
        loaded = self._loaded
        refinements: Sequence[Refined] = ()
        if may_refine:
            result = self._attempt(keep_violated, prepare)
            loaded, refinements = refine(self._loaded, result.shortfalls, needed_values)
            if not refinements and not is_observed:
                return result
            # Free the memory before the next table is placed.
            del result
        self.dissolve()
        gc.collect()
        self._arguments = arguments
        with report_user_errors(tuple(part.own for part in loaded.policies)), disable_gc():
            self._build(loaded, arguments.observers, refinements)
        return self._attempt(keep_violated, prepare)

    def _attempt(self, keep_violated: bool, prepare: Callable[[], object] | None) -> RunResult:
        if prepare is not None:
            prepare()
        violation = None
        try:
            with report_user_errors(tuple(part.own for part in self._loaded.policies)), reduce_gc():
                # Keep the garbage collector from rescanning the platform while it runs.
                gc.freeze()
                self.simulate()
                # Also keep it from scanning the objects of the run, as it would right afterwards.
                gc.freeze()
        except InvariantError as error:
            if not keep_violated:
                raise
            violation = error
            self._report_violation(error)
        finally:
            gc.unfreeze()
        scenario = self._loaded.scenario
        assert self.facts is not None, "a platform without tables can only be simulated"
        for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
            if getattr(load, "is_closed", False):
                self.sim.emit(LoadClosed(name))
        for crowd in list_crowds(scenario.load, self.sim.now):
            self.sim.emit(crowd)
        tables = Tables(self.facts.view_columns, duration_s=self.sim.now / SECOND, warmup_s=scenario.warmup / SECOND)
        if violation is not None:
            # Rates need a window of positive length, however early the run was stopped.
            warmup_s = tables.warmup_s if scenario.warmup < self.sim.now else 0.0
            tables = Tables(self.facts.view_columns, duration_s=max(self.sim.now, 1) / SECOND, warmup_s=warmup_s)
        elif scenario.warmup_rule == "mser-5":
            tables.warmup_s = detect_warmup_s(tables, scenario.warmup / SECOND)
            if self._utilization is not None and tables.warmup_s > scenario.warmup / SECOND:
                self._utilization.emit_since(round(tables.warmup_s * SECOND))
        health = tuple(diagnose_conditions(self.context.inspect_health())) if violation is None else ()
        for shortfall in self.batched.find_shortfalls(tables) if self.batched and violation is None else ():
            self.sim.emit(shortfall)
        for trigger in trigger_facts(scenario.load, tables):
            self.sim.emit(trigger)
        return RunResult(
            facts=self.facts,
            tables=tables,
            digest=self.sim.facts.digest(),
            event_digest=self.sim.compute_event_digest(),
            loaded=self._loaded,
            ended_because=self.sim.ended_because,
            left_out=self.left_out,
            health=health,
            violation=violation,
        )

    def _report_violation(self, error: InvariantError) -> None:
        """Emit the violation and the operations that it cut short. No probe runs: a model may be half updated."""
        for invariant in self.checker.invariants if self.checker is not None else ():
            invariant.is_evaluating = False
        self.sim.emit(Violated(str(error)))
        self._report_unfinished()

    def _report_unfinished(self) -> None:
        if not self._has_reported_unfinished:
            self._has_reported_unfinished = True
            for reported in self.sim.unfinished.list_facts():
                self.sim.emit(reported)

    def simulate(self) -> None:
        """Run to the end of the scenario. Raises InvariantError when an invariant or a user's assertion fails."""
        with (
            self.sim.activate(),
            nullcontext() if self.checker is None else self.checker.guard_determinism(lambda: self.sim.now),
        ):
            try:
                self._simulate()
            except AssertionError as error:
                classes = tuple(part.own for part in self._loaded.policies)
                if (violation := find_failed_assertion(error, classes, self.sim.now)) is None:
                    raise
                raise InvariantViolated(violation) from error

    def dissolve(self) -> None:
        """Free the memory of a run that is over and no longer needed.

        The platform's objects form reference cycles, and garbage-collecting them takes as long as building a short run.
        So this method breaks the cycles by clearing the central objects.
        """
        if self.batched is not None:
            self.pangu.dissolve()
        parts = (self.sim.facts, self.kuafu, self.datacenter.network, self.datacenter, self.authorizer, self.identities)
        cells = [cell for cell in self.context.cells.values() if hasattr(cell, "__dict__")]
        sim, unfinished = self.sim, self.sim.unfinished
        for part in (*parts, *cells, self.context, sim, self):
            vars(part).clear()
        # In-flight work is closed now, and may trigger events and end operations as it does.
        vars(sim).update(schedule=_schedule_nothing, unfinished=unfinished)

    def _simulate(self) -> None:
        scenario, sim = self._loaded.scenario, self.sim
        emit_installed(self.datacenter)
        self.datacenter.emit_failure_domains()
        emit_roles(sim, self.daemons)
        self.datacenter.emit_disk_use()
        marks_ns = list_warmup_ends_ns(scenario) if scenario.warmup_rule == "mser-5" else []
        for time_ns in sample_times_ns(scenario):
            if not self._runs_on_to(time_ns):
                break
            self._sample()
            if self._utilization is not None and time_ns in marks_ns:
                self._utilization.mark()
        else:
            self._runs_on_to(scenario.duration)
        self._sample()
        if self._inspections is not None:
            self._inspections.finish()
        for probe in sim.final_probes:
            probe()
        self._report_unfinished()
        self.datacenter.emit_disk_use()
        self.left_out += tuple(workloads.judge_histories(self.loads))
        if self.checker is not None:
            for notify in (self.kuafu.check, *self.context.at_end):
                notify()
            self.checker.finish(sim.now)
        if self.batched is not None:
            self.left_out += tuple(self.batched.list_warnings())
        if list_batched(scenario):
            self.left_out += tuple(workloads.warn_of_missing_facts(self.loads))
        for kind, part in list_replaced(scenario, self._loaded.policies):
            if not sim.plugins.created[kind.base]:
                message = f"{part.reference} had no effect: nothing in this run needed a {kind.name}"
                self.left_out += (create_warning("component-unused", message, subject=kind.name),)
        wrong = [message for load in self.loads for message in load.check()]
        if wrong:
            raise InvariantError("; ".join(wrong))

    def _runs_on_to(self, time_ns: int) -> bool:
        """Run until ``time_ns``. Return False if the run ended earlier."""
        while (
            self._early_stop is not None and (check_ns := self._early_stop.compute_next_check_ns(self.sim.now)) < time_ns
        ):
            self._run_until(check_ns)
            if self._early_stop.may_stop(check_ns):
                return False
        self._run_until(time_ns)
        if self.sim.event_count >= self._huge_pages_at:
            self._huge_pages_at = self.sim.event_count + EVENTS_BETWEEN
            use_huge_pages()
        return not self.sim.ended_because

    def _run_until(self, time_ns: int) -> None:
        # The steps are not events, so that measuring cannot change the order of events.
        while self._steps and self._steps[0][0] <= time_ns:
            step_ns, call = self._steps.pop(0)
            self._run_inspected(step_ns)
            if not self.sim.ended_because:
                call()
        self._run_inspected(time_ns)

    def _run_inspected(self, time_ns: int) -> None:
        while self._inspections is not None and self._inspections.next_ns <= time_ns and not self.sim.ended_because:
            self.sim.run_until(self._inspections.next_ns)
            self._inspections.inspect()
        self.sim.run_until(time_ns)

    def _sample(self) -> None:
        for probe in self.sim.probes:
            probe()


def _schedule_nothing(*_: object) -> None:
    """Schedule nothing: the run is over."""


def list_checked_parts(scenario: Scenario) -> tuple[str, ...]:
    """Return the names of the subsystems, features and kinds of load, which decide which invariants apply."""
    configs = scenario.collect_configs()
    there = [subsystem for subsystem in scenario.subsystems if subsystem.name in configs]
    features = [feature for subsystem in there for feature in subsystem.features(configs[subsystem.name], configs)]
    features += [feature for load in scenario.load for feature in getattr(load, "features", ())]
    for name, kind in list_components(there).items():
        if scenario.components.get(name, DEFAULT) != DEFAULT:
            features = [feature for feature in features if feature not in kind.waives]
    parts = ("kuafu", *configs, *features, *scenario.load_kinds)
    if scenario.operations:
        parts += ("operations",)
    if scenario.has_renewals:
        parts += ("renewals",)
    return parts


def create_checker(scenario: Scenario, facts: FactBus) -> Checker | None:
    """Return the invariant checker for a run, subscribed to ``facts``; None if the scenario has no ``check``."""
    if scenario.check is None:
        return None
    parts = list_checked_parts(scenario)
    check = scenario.check
    if check.limits:
        parts += ("limits",)
    if scenario.pangu is not None and check.budget.replicas > scenario.pangu.replicas:
        check = check.model_copy(update={"budget": check.budget.model_copy(update={"replicas": scenario.pangu.replicas})})
    invariants = select_invariants(check, parts, scenario.subsystems)
    for invariant in invariants:
        if isinstance(invariant, AnsweredAgain) and (section := getattr(scenario, invariant.section, None)) is not None:
            invariant.clients_give_up = section.client.gives_up_early
    return Checker(check, facts, parts, invariants)


def build(
    loaded: Loaded,
    run: int = 0,
    *,
    event_hash: bool = False,
    recorder: EventRecorder | None = None,
    causes: Causes | None = None,
    subscribe: Callable[[FactBus], None] | None = None,
) -> Platform:
    """Build the platform for run number ``run``. Raises ScenarioError for unusable inputs.

    If ``causes`` is given, the run records the causes of its events there. ``subscribe`` is called before the first fact.
    """
    scenario = loaded.scenario
    check_memory(scenario)
    # The user's placement policy runs already when the dataset is placed.
    with report_user_errors(tuple(part.own for part in loaded.policies)), disable_gc():
        platform = Platform(loaded, run, event_hash=event_hash, recorder=recorder, causes=causes, subscribe=subscribe)
    if may_start_servers(scenario):
        _check_plugin_targets(loaded, platform)
    return platform


def _check_plugin_targets(loaded: Loaded, platform: Platform) -> None:
    """Raise ScenarioError if a fault names a role or a message that none of the users' servers has."""
    where = find_fault_places(loaded.scenario, list_plugin_roles(platform.daemons))
    served = tuple(map(format_method_name, platform.context.plugin_messages))
    for index, fault in enumerate(instantiate(loaded.scenario.faults, loaded.policies)):
        problems = list_target_problems(fault, where) if names_plugin_role(fault) else []
        problems += [
            describe_unknown("message", name, served) for name in list_plugin_messages(fault) if name not in served
        ]
        if problems:
            line = loaded.fault_lines[index] if index < len(loaded.fault_lines) else ""
            raise ScenarioError(f"{line or loaded.path}: faults[{index}]: {problems[0]}")
