"""Trials of ``feitian check``: the random settings and faults that one seed adds to a scenario.

A trial also determines which machines stay faulty at the end. It consists of plain scenario entries, so it can be written
to a file and shrunk entry by entry. The typed scenario that runs is built from the same entries without writing a file.
All random choices are made here, before the run.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from pydantic import TypeAdapter, ValidationError

from feitian_sim.checking.config import BudgetConfig, LivenessConfig
from feitian_sim.dayu.ports import NODE_ROLE
from feitian_sim.experiments.check.aim import aim, focus
from feitian_sim.experiments.check.census import take_census
from feitian_sim.experiments.check.knobs import Knobs, Setting
from feitian_sim.experiments.check.timeouts import find_failover_ns, fit_check
from feitian_sim.faults.cluster_names import Places, build_places
from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.custom import FaultReference
from feitian_sim.faults.kinds.random_delays import draw_delays
from feitian_sim.faults.swarm.fault_sampler import FaultSampler, FaultTargets
from feitian_sim.faults.swarm.long_delays import draw_long_delays
from feitian_sim.faults.swarm.swarm import (
    PROFILES,
    draw_core,
    draw_faults,
    draw_losses,
    list_budget_fault_kinds,
    list_fault_kinds,
)
from feitian_sim.faults.swarm.trigger_sampler import (
    TRIGGERED_KINDS,
    TRIGGERED_PROFILES,
    WINDOW_KINDS,
    TriggerKinds,
    draw_chains,
    draw_failing_calls,
    draw_leadership_stalls,
    draw_reconnections,
    draw_step_failures,
    draw_triggers,
)
from feitian_sim.faults.targets import list_target_problems
from feitian_sim.fuxi.ports import APPLICATION_ROLE, TUBO_ROLE, WORKER_ROLE
from feitian_sim.hardware.location import select_client_machines
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.random_streams import Stream, derive_stream_key
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.runtime.subsystem import every_server, sort_by_dependencies
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.lint.check_section import limit_disk_losses
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.load import merge_settings
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.plugins.quorums import build_custom_logs
from feitian_sim.scenario.plugins.servers import list_plugin_roles, may_start_servers
from feitian_sim.scenario.roles import PROXY_ROLE, assign_roles, find_fault_places, log_sizes

_FAULTS: TypeAdapter[tuple[Any, ...]] = TypeAdapter(tuple[FaultConfig, ...])
#: Name of the streams that trials are drawn from, which no draw of the run uses.
_STREAM = "check"
#: Share of the seeds with faults of single messages that send every heartbeat to the end, to find late bugs.
_EXPLICIT_TO_THE_END = 0.1
#: Share of them that do so at least in the whole first phase. The others do so only around these faults, within a margin
#: of this many election timeouts.
_EXPLICIT_IN_TROUBLE, _MARGIN = 0.25, 3
#: Shares of a swarm's seeds that have a few faults in the systems under check, instead of many anywhere: chains of
#: outages, and failures of single steps.
_CHAINED, _STEPWISE = 0.3, 0.3
#: Share of the seeds that cut off a user-defined phase 2 quorum.
_QUORUM_SPLIT = 0.3
#: Of the seeds of ``swarm`` with long delays, the share without other random faults, which often mask a late request.
_LONG_DELAYS_ALONE = 0.35


@dataclass(frozen=True, slots=True)
class Trial:
    """The changes that one seed makes to the scenario, as plain scenario entries."""

    seed: int
    faults: tuple[Mapping[str, Any], ...]
    #: Loads as written in the scenario.
    loads: tuple[Mapping[str, Any], ...]
    #: Changed settings: dotted keys and their values.
    knobs: tuple[tuple[str, Any], ...] = ()
    after: str | None = None
    core: tuple[str, ...] = ()
    #: Ids of the invariants to evaluate; None: all.
    invariants: tuple[str, ...] | None = None
    duration: str | None = None
    #: Whether a random draw decides the order of events of one instant.
    ties: bool = False
    #: Whether heartbeats are elided in the second phase, also after faults of single messages.
    elide: bool = False
    #: They are elided in the first phase too, except within this time of such a fault; None: they are not.
    margin_ns: int | None = None
    #: How many of the budget's servers lose their disks instead of being down.
    lost_instead: int = 0
    #: ``check.limits``; None: as the scenario has them, or as :func:`.run_trial.evaluate_trial` derives them.
    limits: Mapping[str, int] | None = None


class TrialGenerator:
    """Generates random trials for a scenario, and builds a runnable scenario from each trial."""

    def __init__(self, loaded: Loaded, profile: str | None = None) -> None:
        check = loaded.scenario.check
        if check is None:
            raise ScenarioError(f"{loaded.path}: there is no check section: add at least check: {{}}")
        self.loaded = loaded
        #: The note says how the check was fitted to the scenario's timeouts.
        self.check, self.note = fit_check(loaded, check)
        self._failover_ns = find_failover_ns(loaded, self.check)
        self._custom_logs = build_custom_logs(loaded.scenario, loaded.policies)
        tolerated = [log.tolerated for log in self._custom_logs.values()]
        budget = check.budget.limit_to_tolerated(tolerated, log_sizes(loaded.scenario).values())
        self.check = self.check.model_copy(update={"budget": budget})
        #: What the faults do not test; known after the run without faults.
        self.warnings: tuple[str, ...] = ()
        #: The remaining invariants, where the timeouts rule out some.
        self._only = self.check.invariants if check.invariants is None else None
        #: The limits of cost that the scenario gives without faults; None until they are measured.
        self.limits: Mapping[str, int] | None = None
        #: Trials run so far in this process.
        self.evaluated = 0
        self.profile = profile or check.profile
        if self.profile not in PROFILES:
            raise ScenarioError(f"there is no profile {self.profile!r}{format_suggestion(self.profile, PROFILES)}")
        self._plugin_roles = _find_plugin_roles(loaded)
        hosted = {**assign_roles(loaded.scenario), **self._plugin_roles}
        groups = tuple(role for role in _list_elected_roles(loaded.scenario) if role in hosted)
        crowds = tuple(role for role in (TUBO_ROLE, WORKER_ROLE, APPLICATION_ROLE, NODE_ROLE) if role in hosted)
        where = build_places(loaded.scenario.cluster, hosted)
        hosted[PROXY_ROLE] = tuple(machine for machine in hosted.get(PROXY_ROLE, ()) if machine in where.servers)
        if not hosted[PROXY_ROLE]:
            del hosted[PROXY_ROLE]
        self._clients = tuple(machine for machine in where.machines if machine not in where.servers)
        self.targets = FaultTargets(
            servers=where.servers,
            roles=hosted,
            groups=groups,
            has_disks=bool(where.disks),
            clients=self._clients,
            client_hosts=frozenset(_list_placed_clients(loaded.scenario)).intersection(where.servers),
            crowds=crowds,
            drift_ppm=_compute_safe_drift_ppm(loaded.scenario),
            timeout_ms=_compute_election_timeout_ms(loaded.scenario),
            switches=where.switches,
            memory_bytes=max(kind.machine.memory for _, kind in loaded.scenario.cluster.inventory.list_servers()),
            has_known_racks=not where.unknown_racks,
            racks_needed=_count_needed_racks(loaded.scenario),
            needs_wall_clocks=loaded.scenario.has_renewals,
            zones=_group_machines_by_zone(loaded.scenario, where),
            survives_a_zone=_survives_a_zone(loaded.scenario, check.budget),
            plugin_roles=tuple(self._plugin_roles),
        )
        self.targets = replace(self.targets, aim=aim(loaded.scenario, self.targets))
        #: Members that may be down in every replicated log.
        self._down = min(map(budget.compute_max_down, log_sizes(loaded.scenario).values()), default=0)
        self.knobs = Knobs(loaded, focus(loaded.scenario), round(self.targets.timeout_ms * 1_000_000))
        loads: Any = type(loaded.scenario).model_fields["load"].annotation
        self._load_type: TypeAdapter[Any] = TypeAdapter(loads)
        #: All loads, as written in the scenario.
        self.loads = tuple(_convert_to_plain(line) for line in loaded.data.get("load", ()))
        self._read = {id(line): load for line, load in zip(self.loads, loaded.scenario.load, strict=True)}

    # Drawing

    @cached_property
    def fault_kinds(self) -> tuple[str, ...]:
        """The sorted fault kinds that the fault profile and fault budget can generate on this cluster."""
        if self.profile == "none":
            return ()
        kinds = list_fault_kinds(self.profile, self.targets, self.check.faults_until)
        kinds |= {"random-delay", "rpc-failure"} if self.profile == "swarm" else set()
        for budget in map(self._build_budget, self._trades):
            kinds |= list_budget_fault_kinds(self.targets, budget.compute_max_down, budget.disks_lost)
        if self.profile in TRIGGERED_PROFILES:
            kinds.update(TRIGGERED_KINDS, WINDOW_KINDS if self.targets.groups else ())
        return tuple(sorted(kinds))

    @cached_property
    def trigger_kinds(self) -> TriggerKinds:
        """What triggered faults are drawn from. The first use runs the first phase twice (:mod:`.census`)."""
        fault_free = Trial(0, (), self.loads, after=f"{self.check.faults_until // 1000}us", invariants=(), elide=True)
        found = take_census(lambda faults: self.build_scenario(replace(fault_free, faults=tuple(faults))), self.targets)
        at_servers, calls = (seen for seen in found if seen.processes), (seen for seen in found if seen.key == "reply")
        return TriggerKinds(tuple(at_servers), self.targets, self.check.faults_until, tuple(calls))

    @property
    def _trades(self) -> range:
        """The possible numbers of servers that lose their disks in a trial, instead of just being down."""
        share = (
            self.check.budget.disk_loss_probability
            if self.targets.has_disks and self._down and self.profile != "none"
            else 0
        )
        return range(1 if share == 1 else 0, self._down + 1 if share else 1)

    def _build_budget(self, lost_instead: int) -> BudgetConfig:
        """Return the fault budget with ``lost_instead`` servers losing their disks instead of being down."""
        budget = self.check.budget
        nuwa = self.loaded.scenario.nuwa
        if budget.servers_down is None and nuwa is not None and nuwa.commands:
            # The default depends on the number of members, which may shrink.
            budget = budget.model_copy(update={"servers_down": self._down})
        traded = {"servers_down": self._down - lost_instead, "disks_lost": budget.disks_lost + lost_instead}
        return budget.model_copy(update=traded) if lost_instead else budget

    def draw_trial(self, seed: int, *, triggers: bool = True, settings: tuple[Setting, ...] | None = None) -> Trial:
        """Generate the random faults and settings for this seed.

        A fault that would be invalid in a scenario file is dropped, such as a three-way partition of two servers or a
        disk fault on a machine without disks. This does not affect the other random choices. Without ``triggers``,
        no fault waits for a fact or a message, no seed has chains of faults, and nothing is run to draw the trial.
        ``settings`` replace the drawn ones.
        """

        def create_stream(purpose: str) -> Stream:
            return Stream(derive_stream_key(seed, 0, _STREAM, PROFILES[self.profile].stream or self.profile, purpose))

        until_ns, lost_instead = self.check.faults_until, 0
        if self._trades[-1] and (trade := create_stream("budget")).uniform() < self.check.budget.disk_loss_probability:
            lost_instead = 1 + trade.integer(self._down)
        budget = self._build_budget(lost_instead)
        chains = create_stream("chains")
        style = chains.uniform() if triggers and self.profile == "swarm" and self.targets.aim.targets else 1.0
        is_aimed = style < _CHAINED + _STEPWISE
        faults = [] if is_aimed else draw_faults(self.profile, self.targets, create_stream, until_ns)
        if self.profile == "swarm":
            faults += draw_delays(FaultSampler(create_stream("delays"), self.targets, until_ns))
        alone: list[dict[str, Any]] = []
        splits = list(self._draw_quorum_splits(create_stream("quorums"))) if self.profile != "none" else []
        # A split needs both of its sides to work.
        if "delay" in PROFILES[self.profile].on and not splits:
            occurrences = self.trigger_kinds.occurrences if triggers and self.profile in TRIGGERED_PROFILES else ()
            sampler = FaultSampler(create_stream("long delays"), self.targets, until_ns)
            faults += (long_delays := draw_long_delays(sampler, until_ns, occurrences))
            alone = long_delays if self.profile == "swarm" and sampler.chance(_LONG_DELAYS_ALONE) else []
        faults = alone or faults + splits
        if self.check.keep_faults:
            faults += map(_convert_to_plain, self.loaded.data.get("faults", ()))
        if alone:
            triggered = []
        elif is_aimed:
            triggered = (draw_chains if style < _CHAINED else draw_step_failures)(chains, self.trigger_kinds)
        elif triggers and self.profile in TRIGGERED_PROFILES:
            triggered = draw_triggers(create_stream("triggers"), self.trigger_kinds)
            if self.profile == "swarm":
                triggered += draw_failing_calls(create_stream("calls"), self.trigger_kinds)
        else:
            triggered = []
        if triggers and self.profile in TRIGGERED_PROFILES and not alone:
            triggered += draw_leadership_stalls(create_stream("leadership"), self.trigger_kinds)
            triggered += draw_reconnections(create_stream("reconnections"), self.trigger_kinds)
        if settings is None:
            settings = self.knobs.draw(
                create_stream("knobs"), create_stream("declared knobs") if self.profile != "none" else None
            )
        knobs, scenario = self.knobs.apply_valid(settings)
        # What may be lost or stay faulty depends on the drawn redundancy.
        lost = limit_disk_losses(scenario, budget.disks_lost) if self.profile != "none" else 0
        if lost and self.targets.has_disks:
            faults += draw_losses(self.targets, create_stream("losses"), until_ns, lost)
        survives_a_zone = _survives_a_zone(scenario, self.check.budget)
        outside, core = draw_core(
            replace(self.targets, racks_needed=_count_needed_racks(scenario), survives_a_zone=survives_a_zone),
            create_stream("core"),
            until_ns,
            budget.compute_max_down,
            self._clients,
            self.check.converge,
            max_outside=_compute_max_outside(scenario),
            failover_ns=self._failover_ns,
        )
        if self.profile == "none":
            outside, core = [], (*self.targets.servers, *self._clients)
        loads = self.loads
        if any(key.startswith("load[") for key, _ in knobs):
            loads = tuple(map(_convert_to_plain, merge_settings(self.loaded, knobs)["load"]))
        where = find_fault_places(scenario, self._plugin_roles)
        if self.check.load_probability:
            names = load_names(self.loaded.scenario.load)
            dice = {name: create_stream(f"load {name}") for name in self.check.load_probability}
            loads = tuple(
                line
                for name, line in zip(names, loads, strict=True)
                if name not in dice or dice[name].uniform() < self.check.load_probability[name]
            )
        elision, margin_ns = create_stream("elide").uniform(), round(_MARGIN * self.targets.timeout_ms) * 1_000_000
        return Trial(
            seed,
            tuple(line for line in faults + outside + triggered if _is_valid(line, where)),
            loads,
            knobs,
            f"{until_ns // 1000}us",
            core,
            invariants=self._only,
            ties=self.check.ties is not False,
            elide=elision >= _EXPLICIT_TO_THE_END,
            margin_ns=margin_ns if elision >= _EXPLICIT_IN_TROUBLE and margin_ns < until_ns else None,
            lost_instead=lost_instead,
        )

    def _draw_quorum_splits(self, stream: Stream) -> Iterator[dict[str, Any]]:
        """Cut off a minimal phase 2 quorum of each log with user-defined quorums, with some clients, in some seeds.

        Its leader continues to commit, so the rest must not elect another. Random partitions rarely have this shape.
        """
        for role, log in self._custom_logs.items():
            machines, half_us = self.targets.roles[role], self.check.faults_until // 2000
            quorums = log.quorums.get_phases(tuple(range(len(machines))))[1].list_minimal()
            if quorums and stream.uniform() < _QUORUM_SPLIT:
                # Member 0 is the first leader, so the quorums with it are preferred.
                quorum = stream.choice(quorums + [quorum for quorum in quorums if 0 in quorum] * 3)
                side = [machines[member] for member in quorum] + [name for name in self._clients if stream.integer(2)]
                timing = {"at": f"{stream.integer(half_us)}us", "duration": f"{half_us}us"}
                yield {"kind": "network-partition", **timing, "groups": [side]}

    # Making

    def build_scenario(self, trial: Trial) -> Loaded:
        """The scenario of a trial, ready to run."""
        scenario = self.knobs.apply_valid(trial.knobs)[1]
        check = self.check.model_copy(update={"ties": trial.ties, "budget": self._build_budget(trial.lost_instead)})
        if trial.after is not None:
            after_ns = int(trial.after.removesuffix("us")) * 1000
            liveness = LivenessConfig.model_construct(
                after=after_ns, core=trial.core, elide=trial.elide, margin=trial.margin_ns
            )
            check = check.model_copy(update={"liveness": liveness})
        if trial.invariants is not None:
            check = check.model_copy(update={"invariants": trial.invariants})
        if trial.limits is not None:
            check = check.model_copy(update={"limits": trial.limits})
        # Most trials use the scenario's own lines, which are parsed already.
        read = [self._read.get(id(line)) for line in trial.loads]
        loads = tuple(read) if None not in read else self._load_type.validate_python(trial.loads)
        update = {
            "seed": trial.seed,
            "faults": _FAULTS.validate_python(trial.faults),
            "load": loads,
            "check": check,
        }
        if trial.duration is not None:
            update["duration"] = _parse_duration_ns(trial.duration)
        return replace(self.loaded, scenario=scenario.model_copy(update=update))

    def dump_scenario(self, trial: Trial, name: str, question: str) -> dict[str, Any]:
        """Return the contents of a scenario file that reproduces the trial."""
        data = _convert_to_plain(merge_settings(self.loaded, self.knobs.apply_valid(trial.knobs)[0]))
        for key in ("sweep", "variants", "conditions", "expect", "runs", "question", "description"):
            data.pop(key, None)
        check = data.get("check") or {}
        for key in ("knobs", "load_probability", "keep_faults", "seeds"):
            check.pop(key, None)
        # All faults are written down: a replay draws none and needs no time for more.
        check["profile"] = "none"
        check["ties"] = trial.ties
        if self.note:
            check["converge"] = f"{self.check.converge // 1000}us"
        if trial.lost_instead:
            check["budget"] = self._build_budget(trial.lost_instead).model_dump(exclude={"disk_loss_probability"})
        if trial.after is not None:
            check["liveness"] = {"after": trial.after, "core": list(trial.core), "elide": trial.elide}
            if trial.margin_ns is not None:
                check["liveness"]["margin"] = format_duration(trial.margin_ns)
        if trial.invariants is not None:
            check["invariants"] = list(trial.invariants)
        if trial.limits:
            check["limits"] = dict(trial.limits)
        head = {"name": name, "question": question, "seed": trial.seed}
        body = {key: value for key, value in data.items() if key not in head}
        body["load"] = [_convert_to_plain(line) for line in trial.loads]
        body["faults"] = [_convert_to_plain(line) for line in trial.faults]
        body["check"] = check
        if trial.duration is not None:
            body["duration"] = trial.duration
            every_ns = self.loaded.scenario.sample_every
            body.pop("sample_every", None)
            if trial.ties and every_ns is not None:
                # Each stop for a sample is an event, and so it changes the drawn order of later events.
                body["sample_every"] = format_duration(min(every_ns, _parse_duration_ns(trial.duration)))
        return head | body


def _find_plugin_roles(loaded: Loaded) -> dict[str, tuple[str, ...]]:
    """Return the machines of each role of users' servers. It builds the platform, since loads start these servers."""
    if not may_start_servers(loaded.scenario):
        return {}
    platform = build(loaded)
    plugin_roles = list_plugin_roles(platform.daemons)
    platform.dissolve()
    return plugin_roles


def _list_elected_roles(scenario: Scenario) -> Iterator[str]:
    """Yield the roles whose leaders can be fault targets.

    Platform roles come before service roles. The order matters, because the random choices depend on it.
    """
    for subsystem in sorted(sort_by_dependencies(scenario.subsystems), key=lambda subsystem: subsystem.is_tenant_service):
        # The security service runs in every scenario, but has work only where capabilities are renewed.
        if not subsystem.automatic or scenario.has_renewals:
            # A role on every server has a leader only for the order of an upgrade; it holds no election.
            yield from (
                role for role in (*subsystem.quorums, *subsystem.elected) if subsystem.roles[role] is not every_server
            )


def _is_valid(line: Mapping[str, Any], where: Places) -> bool:
    """Whether a generated fault would pass validation in a scenario file."""
    try:
        (fault,) = _FAULTS.validate_python((line,))
    except ValidationError:
        return False
    # A custom fault comes from the scenario file, where its target was checked.
    return isinstance(fault, FaultReference) or not list_target_problems(fault, where)


def _parse_duration_ns(duration: str) -> int:
    return int(duration.removesuffix("ms")) * 1_000_000


def _compute_safe_drift_ppm(scenario: Scenario) -> int:
    """Return the largest clock drift that cannot break a replicated log's lease, in parts per million."""
    parts = (scenario.nuwa, scenario.pangu)
    return min((part.log.drift_ppm for part in parts if part is not None), default=0)


def _compute_max_outside(scenario: Scenario) -> int | None:
    """Return how many servers may stay faulty, for data with less redundancy than the default fault budget assumes.

    For all other data, return None (no extra limit).
    """
    tolerated = scenario.pangu.tolerated_losses if scenario.pangu is not None else None
    return tolerated if tolerated is not None and tolerated < BudgetConfig().replicas - 1 else None


def _group_machines_by_zone(scenario: Scenario, where: Places) -> dict[str, tuple[str, ...]]:
    """Return the machines of each zone; nothing unless there are several zones."""
    names = scenario.cluster.zone_names
    if len(names) < 2:
        return {}
    return {zone: tuple(machine for machine in where.machines if where.zone_of[machine] == zone) for zone in names}


def _survives_a_zone(scenario: Scenario, budget: BudgetConfig) -> bool:
    """Return whether the stated spread rule keeps all data readable without a zone and the budget's lost disks."""
    pangu = scenario.pangu
    if pangu is None:
        return True
    in_zone = pangu.spread.zone if pangu.spread is not None else None
    return in_zone is not None and in_zone + budget.disks_lost <= pangu.tolerated_losses


def _count_needed_racks(scenario: Scenario) -> int:
    """Return how many racks must be healthy: one per chunk replica, capped at the cluster's rack count."""
    if scenario.pangu is None:
        return 0
    return min(
        scenario.pangu.replicas, len({server.partition("/")[0] for server in build_places(scenario.cluster, {}).servers})
    )


def _list_placed_clients(scenario: Scenario) -> Iterator[str]:
    """Yield the machines that the loads name in ``clients_on``."""
    for load in scenario.load:
        if load.clients_on is not None:
            yield from select_client_machines(load.clients_on, scenario.cluster, absent=())


def _compute_election_timeout_ms(scenario: Scenario) -> float:
    """The longest election timeout of the replicated logs, in milliseconds."""
    parts = (scenario.nuwa, scenario.pangu)
    return max(
        ((part.log.election_timeout + part.log.election_delay) / 1_000_000 for part in parts if part is not None),
        default=150.0,
    )


def _convert_to_plain(value: Any) -> Any:
    """Convert parsed YAML data to plain dicts, lists and scalars."""
    if isinstance(value, Mapping):
        return {str(key): _convert_to_plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_convert_to_plain(item) for item in value]
    return value
