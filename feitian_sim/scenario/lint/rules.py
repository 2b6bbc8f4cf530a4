"""Lint checks that span several scenario sections; each is a small function over a partial scenario.

A check yields problems, and reads only sections without errors. A warning flags a setting that is valid but probably
unintended.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain

from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.fault import Fault, When
from feitian_sim.faults.kinds.rpc_failures import RpcFailure
from feitian_sim.faults.targets import list_target_problems
from feitian_sim.faults.traces.replay import check_trace
from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.hardware.inventory import matches
from feitian_sim.kernel.measures.metric import Metric, parse_metric_kind, without_kind
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration, format_rounded_size
from feitian_sim.operations.rules import check_operation, count_left_after_drains, find_excess_removal
from feitian_sim.pangu.lint.spread import compute_widest_group, resolve_spread_rule, wants_racks
from feitian_sim.runtime.lint import KeyPath, LintRule, format_names
from feitian_sim.runtime.workload_metrics import BY_WORKLOAD, explain_wrong_workload
from feitian_sim.scenario import design_rows
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.lint.amounts import check_amounts
from feitian_sim.scenario.lint.batched_limits import list_simulated, simulates_role
from feitian_sim.scenario.lint.check_section import check_is_possible
from feitian_sim.scenario.lint.ineffective_options import check_ineffective_options
from feitian_sim.scenario.lint.loads import check_load, describe_missing_files, list_workload_names
from feitian_sim.scenario.lint.locations import check_client_machines, check_first_leader_machines
from feitian_sim.scenario.lint.members import check_membership_changes
from feitian_sim.scenario.lint.model_support import check_model_support
from feitian_sim.scenario.lint.run_time import check_run_time
from feitian_sim.scenario.lint.sizes import (
    check_drawn_size_limits,
    check_requests_fit_files,
    check_size_limits,
)
from feitian_sim.scenario.lint.stalls import (
    check_initial_machine_count,
    check_reader_timing,
    check_warm_delays,
)
from feitian_sim.scenario.lint.times import check_periods_and_timeouts
from feitian_sim.scenario.lint.zones import check_quorum_zone_tolerance
from feitian_sim.scenario.metrics import MetricTable, build_metric_table
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.custom_items import check_generator_methods, check_spares, instantiate_for_lint
from feitian_sim.scenario.plugins.quorums import check_quorum_intersection, count_tolerated_members
from feitian_sim.scenario.plugins.servers import list_plugin_messages, may_start_servers, names_plugin_role
from feitian_sim.scenario.policy_choice import check_policies
from feitian_sim.scenario.roles import MASTER_ROLE, NUWA_ROLE, assign_roles, find_fault_places, list_bare_machines
lazy from feitian_sim.scenario.lint import alarms, quota_groups, rollouts
lazy from feitian_sim.scenario.lint.trigger_names import find_name_problem

_MACHINES: tuple[KeyPath, ...] = (("cluster", "racks"), ("cluster", "machines_per_rack"))
#: The keys that describe the parts and the kinds of machines.
_MADE_OF: tuple[KeyPath, ...] = (("cluster", "machine"), ("cluster", "machines"), ("cluster", "machine_list"))

_LOAD_KEYS = (
    ("name", "another load is called"),
    ("machine", "there is no machine"),
    ("over", "there is no dataset"),
    ("over", "over:"),
    ("over", "no load called"),
)

Check = Callable[[PartialScenario], Iterator[Problem]]


def check_dependencies(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the dependencies of each configured subsystem are also configured."""
    configs = partial_scenario.scenario.collect_configs()
    for subsystem in partial_scenario.scenario.subsystems:
        if subsystem.name in configs and not getattr(configs[subsystem.name], "has_no_messages", False):
            for name in subsystem.needs:
                if name not in configs and partial_scenario.is_valid((name,)):
                    message = f"{subsystem.name} needs {name}: add the {name} section to the scenario"
                    yield partial_scenario.create_problem((subsystem.name,), message)


def check_warmup(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the warm-up ends before the run does."""
    scenario = partial_scenario.scenario
    if partial_scenario.is_valid(("duration",), ("warmup",)) and scenario.warmup >= scenario.duration:
        warmup, duration = format_duration(scenario.warmup), format_duration(scenario.duration)
        yield partial_scenario.create_problem(
            ("warmup",), f"the warm-up of {warmup} leaves nothing of the duration, {duration}"
        )


def check_sampling_period(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that ``sample_every`` is no longer than the run."""
    scenario = partial_scenario.scenario
    if partial_scenario.is_valid(("duration",), ("sample_every",)) and (scenario.sample_every or 0) > scenario.duration:
        yield partial_scenario.create_problem(
            ("sample_every",), f"longer than the duration, {format_duration(scenario.duration)}"
        )


def check_sampled_machines(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that every pattern in ``cluster.sample_machines`` matches a server."""
    cluster = partial_scenario.scenario.cluster
    if not partial_scenario.is_valid(("cluster",)) or not cluster.sample_machines:
        return
    servers = [(name, kind.name) for name, kind in cluster.inventory.list_servers()]
    for place, pattern in enumerate(cluster.sample_machines):
        if not any(matches(pattern, *server) for server in servers):
            kinds = [kind.name for kind in cluster.kinds if kind.name]
            known = f"{servers[0][0]} to {servers[-1][0]}" + (f"; kinds: {format_names(kinds)}" if kinds else "")
            yield partial_scenario.create_problem(
                ("cluster", "sample_machines", place), f"no server is called {pattern!r} ({known})"
            )


def check_dataset_needs_pangu(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Reject a preloaded dataset if Pangu is not installed at the start of the run."""
    pangu = partial_scenario.scenario.pangu
    if pangu is None or pangu.dataset is None or not partial_scenario.is_valid(("pangu",), ("cluster",)):
        return
    bare = dict.fromkeys(list_bare_machines(partial_scenario.scenario))
    if all(name in bare for name in assign_roles(partial_scenario.scenario)[MASTER_ROLE]):
        message = "Pangu is yet to be installed, so it has no files: leave `dataset` out, and write them by a load"
        yield partial_scenario.create_problem(("pangu", "dataset", "bytes"), message)


def check_loads(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that every load has a unique name, and that the subsystems and files that it uses exist."""
    if not partial_scenario.is_valid(*_MACHINES, ("pangu",), ("load",)):
        return
    scenario = partial_scenario.scenario
    for position, (path, _) in enumerate(partial_scenario.list_items("load")):
        for message in check_load(
            position,
            scenario.load,
            scenario.cluster,
            scenario.collect_configs(),
            scenario.known_load_kinds,
        ):
            about = next((key for key, start in _LOAD_KEYS if message.startswith(start)), None)
            yield partial_scenario.create_problem((*path, about) if about else path, message)


def check_fault_names(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that fault names are unique, since they identify faults in facts and random draws."""
    seen: dict[str, KeyPath] = {}
    for path, fault in partial_scenario.list_items("faults"):
        if fault.name is not None and fault.name in seen:
            first = partial_scenario.source.locate_value(seen[fault.name])
            yield partial_scenario.create_problem((*path, "name"), f"another fault is called {fault.name!r}, at {first}")
        elif fault.name is not None:
            seen[fault.name] = (*path, "name")


def check_initial_data_size(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that Pangu's dataset, the loads' objects and the VM images fit on the disks together.

    Other checks consider each of them alone.
    """
    pangu = partial_scenario.scenario.pangu
    if pangu is None or not partial_scenario.is_valid(("pangu",), ("cluster",), ("ecs",)):
        return
    capacity_bytes = partial_scenario.cluster.capacity_bytes
    sizes: list[tuple[KeyPath, int]] = [
        ((*path, "size"), int(load.buckets * load.objects * load.size.compute_mean()) * pangu.replicas)
        for path, load in partial_scenario.list_items("load")
        if load.kind == "objects" and load.file is None
    ]
    stored_bytes = pangu.dataset.bytes * pangu.scheme.width // pangu.scheme.data_count if pangu.dataset else 0
    if max((stored_bytes, *(size for _, size in sizes))) > capacity_bytes:
        return
    ecs = partial_scenario.scenario.ecs
    images = ecs.images if ecs is not None else {}
    sizes += [(("ecs", "images", name, "size"), image.size * pangu.replicas) for name, image in images.items()]
    for path, size_bytes in sizes:
        stored_bytes += size_bytes
        if stored_bytes > capacity_bytes:
            yield partial_scenario.create_problem(
                path,
                f"pangu.dataset, the objects of loads and ecs.images need at least {format_rounded_size(stored_bytes)} "
                f"with their replicas, and the disks hold {format_rounded_size(capacity_bytes)}: add disks, or store "
                "less",
            )
            return


def check_fault_targets(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the target of every fault exists."""
    if not partial_scenario.is_valid(*_MACHINES):
        return
    where = find_fault_places(partial_scenario.scenario)
    known = where.roles
    elected = [
        role
        for system in partial_scenario.scenario.subsystems
        for role in (*system.quorums, *system.elected)
        if role in known
    ]
    for path, fault in instantiate_for_lint(partial_scenario, "faults"):
        if names_plugin_role(fault) and may_start_servers(partial_scenario.scenario):
            # These roles are checked when the run is built.
            continue
        leader = getattr(getattr(fault, "target", None), "leader", None)
        if leader in known and leader not in elected:
            others = f". Roles with a leader: {', '.join(dict.fromkeys(elected))}" if elected else ""
            message = f"{leader} elects no leader: say role: {leader}{others}"
            yield partial_scenario.create_problem((*path, "target", "leader"), message)
            continue
        follower = getattr(getattr(fault, "target", None), "follower", None)
        if follower in known and follower not in elected:
            others = f". Roles with followers: {', '.join(dict.fromkeys(elected))}" if elected else ""
            message = f"{follower} elects no leader, so it has no followers: say role: {follower}{others}"
            yield partial_scenario.create_problem((*path, "target", "follower"), message)
            continue
        for message in (
            list_target_problems(fault, where) if partial_scenario.is_valid(*_list_target_dependencies(fault)) else ()
        ):
            yield partial_scenario.create_problem(_locate_target_key(partial_scenario, path, message), message)


def check_fault_triggers(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that every fact or message that a fault names exists."""
    subsystems = partial_scenario.scenario.subsystems
    for path, fault in partial_scenario.list_items("faults"):
        if list_plugin_messages(fault) and may_start_servers(partial_scenario.scenario):
            # These messages are checked when the run is built.
            continue
        failing = When(message=fault.message) if isinstance(fault, RpcFailure) else None
        if fault.when is not None and (message := find_name_problem(fault.when, subsystems)):
            yield partial_scenario.create_problem((*path, "when", fault.when.key), message)
        elif failing is not None and (message := find_name_problem(failing, subsystems)):
            yield partial_scenario.create_problem((*path, "message"), message)


def check_worker_fault_targets(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a fault picks among all machines by the role ``fuxi.worker``, since most may run no worker."""
    for path, fault in partial_scenario.list_items("faults"):
        target = getattr(fault, "target", None)
        is_drawn = getattr(target, "mode", None) in ("one", "fixed") and getattr(target, "application", None) is None
        is_drawn = is_drawn and not getattr(target, "busy", False)
        if is_drawn and getattr(target, "role", None) == "fuxi.worker" and partial_scenario.scenario.ots is not None:
            message = "every machine has this role, so the fault may hit no worker of OTS: add application: ots"
            yield partial_scenario.create_problem((*path, "target", "role"), message)


def _list_target_dependencies(fault: Fault) -> tuple[KeyPath, ...]:
    """Return the sections, besides rack and machine counts, that determine whether a fault's target exists."""
    target = getattr(fault, "target", None)
    if getattr(fault, "among", None) or getattr(target, "named_role", None):
        return *_MADE_OF, ("pangu",)
    return _MADE_OF if fault.unit == "disk" or getattr(target, "machine_kind", None) else ()


def check_operations(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that every operation targets storage machines that can be removed or added."""
    scenario = partial_scenario.scenario
    if not partial_scenario.is_valid(*_MACHINES, *_MADE_OF, ("pangu",)):
        return
    valid = []
    # A server that the run does not simulate keeps no machine from being retired.
    master = "" if scenario.is_batched else MASTER_ROLE
    for path, operation in partial_scenario.list_items("operations"):
        if scenario.pangu is None:
            yield partial_scenario.create_problem(
                path, "there is no file system whose machines could be added or drained: add pangu:"
            )
            continue
        messages = check_operation(operation, scenario.cluster, assign_roles(scenario), master)
        for message in messages:
            yield partial_scenario.create_problem(_locate_target_key(partial_scenario, path, message), message)
        if not messages:
            valid.append((path, operation))
    if valid and partial_scenario.is_valid(("operations",), *((system.name,) for system in scenario.subsystems)):
        where, operations = build_places(scenario.cluster, assign_roles(scenario)), [operation for _, operation in valid]
        for role, needed in _count_needed_servers(partial_scenario).items():
            if scenario.is_batched and not simulates_role(role, list_simulated(scenario)):
                continue
            for position, message in find_excess_removal(operations, where, role, needed):
                yield partial_scenario.create_problem((*valid[position][0], "target"), message)


def _count_needed_servers(partial_scenario: PartialScenario) -> dict[str, int]:
    """Return how many machines must stay for each role that cannot move: any quorum of a replicated log, or one."""
    scenario = partial_scenario.scenario
    quorums = {role for system in scenario.subsystems for role in system.quorums}
    needed = {role: len(hosts) // 2 + 1 if role in quorums else 1 for role, hosts in assign_roles(scenario).items()}
    for role, tolerated in count_tolerated_members(scenario, partial_scenario.policies).items():
        needed[role] = len(assign_roles(scenario)[role]) - tolerated
    if scenario.dayu is not None or (scenario.nuwa is not None and scenario.nuwa.changes_members):
        needed.pop(NUWA_ROLE, None)
    return needed


def check_drains(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if drains leave too few machines or racks, so that they can never finish."""
    scenario, pangu = partial_scenario.scenario, partial_scenario.scenario.pangu
    if pangu is None or not partial_scenario.is_valid(*_MACHINES, ("pangu",), ("operations",)):
        return
    operations = [operation for _, operation in partial_scenario.list_items("operations")]
    machines, racks = count_left_after_drains(operations, scenario.cluster, assign_roles(scenario))
    needs_racks = wants_racks(partial_scenario)
    width, pieces = compute_widest_group(pangu)
    rule = (
        resolve_spread_rule(partial_scenario, pangu, pangu.scheme)
        if operations and partial_scenario.is_valid(("cluster",))
        else None
    )
    on_machine, on_rack = (rule.machine, rule.rack or width) if rule else (1, 1 if needs_racks else width)
    few_machines = machines * on_machine < width or (machines < pangu.replicas and not pangu.codes_on_write)
    if operations and (few_machines or racks * on_rack < width):
        remaining, what = (machines, "machine") if few_machines else (racks, "rack")
        message = f"drains leave {pluralize(remaining, what)}, too few for {width} {pieces}: they cannot end"
        yield partial_scenario.create_problem(("operations",), message)


def check_metric_names(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that ``expect`` and ``show`` name existing metrics, and that each limit has the unit of its metric.

    Unlike the other rules, this also holds for a scenario from which a study only derives those that it runs.
    """
    for key, parse in (("expect", parse_expectation), ("show", _parse_shown)):
        for path, text in partial_scenario.list_items(key):
            try:
                parse(text, build_metric_table(partial_scenario.scenario.subsystems))
            except ValueError as error:
                yield partial_scenario.create_problem(path, str(error))


def _parse_shown(name: str, metrics: MetricTable) -> None:
    """Raise ValueError unless ``name`` is a row of the table of designs, a metric, or a statistic of one."""
    if name.startswith(design_rows.PREFIX):
        design_rows.find_row(name)
        return
    metric, statistic = metrics.split(name)
    if statistic is not None and not metric.statistics:
        raise ValueError(f"{metric.id} is a single value; leave .{statistic} out")


def check_expectations_measurable(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the scenario can measure the metric of every expectation that :func:`check_metric_names` accepts."""
    for path, text in partial_scenario.list_items("expect"):
        try:
            line = parse_expectation(text, build_metric_table(partial_scenario.scenario.subsystems))
        except ValueError:
            continue
        if not line.is_of_design:
            yield from (
                partial_scenario.create_problem(path, message)
                for message in _explain_unmeasurable(partial_scenario, line.metric)
            )
        elif partial_scenario.scenario.pangu is None and partial_scenario.is_valid(("pangu",)):
            yield partial_scenario.create_problem(
                path, f"{line.metric} is about stored data: add the section pangu with a dataset"
            )


def check_shown_metrics_measurable(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the scenario can measure every metric of ``show`` that :func:`check_metric_names` accepts."""
    for path, name in partial_scenario.list_items("show"):
        try:
            _parse_shown(name, build_metric_table(partial_scenario.scenario.subsystems))
        except ValueError:
            continue
        if not name.startswith(design_rows.PREFIX):
            yield from (
                partial_scenario.create_problem(path, message)
                for message in _explain_unmeasurable(partial_scenario, name)
            )


def _explain_unmeasurable(partial_scenario: PartialScenario, name: str) -> Iterator[str]:
    """Yield the reasons why this scenario can never produce a value for the metric ``name``."""
    scenario = partial_scenario.scenario
    metric = build_metric_table(scenario.subsystems).split(name)[0]
    # The metrics of absent subsystems are imported only to explain a mistake.
    for absent in (
        scenario.subsystems if build_metric_table(scenario.measured).find(without_kind(metric.id)) is None else ()
    ):
        if absent not in scenario.measured and any(metric.id == declared.id for declared in absent.metrics):
            yield f"nothing can be measured: the scenario has no {absent.name}; write `{absent.name}: {{}}`"
    if missing := _list_missing_keys(partial_scenario, metric):
        message = f"nothing can be measured: the scenario has no {' and no '.join(missing)}"
        yield f"{message}; `feitian explain {missing[0]}` says what to write"
    if RACK_UNKNOWN in metric.unknown_with and scenario.cluster.unknown_racks:
        yield f"nothing can be measured, since {scenario.cluster.explain_unknown_racks()}"
    if metric.kinds is BY_WORKLOAD:
        if partial_scenario.is_valid(("load",)) and (
            problem := explain_wrong_workload(metric, list_workload_names(scenario.load))
        ):
            yield problem
    elif problem := _describe_unknown_kind(partial_scenario, name):
        yield problem


def _describe_unknown_kind(partial_scenario: PartialScenario, metric: str) -> str:
    """Return an error message if ``metric`` filters by a machine kind, module or fault kind that is absent."""
    kind, scenario = parse_metric_kind(metric), partial_scenario.scenario
    kinds = build_metric_table(scenario.subsystems).split(metric)[0].kinds
    # The names of operations are in the user's code, and known only after a run.
    if not kind or kinds is None or kinds.what == "operation":
        return ""
    if kinds.what == "machine":
        section, key, names = (
            "cluster",
            "cluster.machines",
            [machine_kind.name for machine_kind in scenario.cluster.kinds if machine_kind.name],
        )
    elif kinds.what == "module":
        section, key, names = "dayu", "the scenario", [*scenario.collect_configs(), "kuafu"]
    else:
        fault_kinds = [str(getattr(fault, "kind", type(fault).__name__)) for fault in scenario.faults]
        # A scenario may expect no false alarms of a rule even if the rule's kind of fault does not occur.
        watch = scenario.collect_configs().get("shennong") if partial_scenario.is_valid(("shennong",)) else None
        fault_kinds += [kind for rule in watch.rules for kind in rule.detects] if watch is not None else []
        section, key, names = "faults", "faults", list(dict.fromkeys(fault_kinds))
    if kind in names or not partial_scenario.is_valid((section,)):
        return ""
    named = f"allowed: {format_names(names)}" if names else f"{key} names none"
    return f"there is no kind of {kinds.what} {kind!r} ({named})"


def _list_missing_keys(partial_scenario: PartialScenario, metric: Metric) -> list[str]:
    """Return the keys that the metric needs but that are unset in a configured subsystem, and in the sweep."""
    configs = partial_scenario.scenario.collect_configs()
    found = []
    for needed in metric.needs:
        if any(f"{axis}.".startswith(f"{needed}.") for axis in partial_scenario.scenario.sweep):
            continue
        part, key = needed.split(".")
        if part in configs and getattr(configs[part], key) is None and partial_scenario.is_valid((part, key)):
            found.append(needed)
    return found


def check_published_metrics(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the metric of every published number in ``validation`` exists."""
    validation = partial_scenario.scenario.validation
    if validation is None or not partial_scenario.is_valid(("validation",)):
        return
    for index, published in enumerate(validation.quantities):
        try:
            if published.metric is not None:
                build_metric_table(partial_scenario.scenario.subsystems).split(published.metric)
        except ValueError as error:
            yield partial_scenario.create_problem(("validation", "quantities", index, "metric"), str(error))


def check_fault_start_times(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a fault or an operation is scheduled after the end of the run."""
    duration = partial_scenario.scenario.duration
    if not partial_scenario.is_valid(("duration",)):
        return
    for path, fault in (*partial_scenario.list_items("faults"), *partial_scenario.list_items("operations")):
        for key in ("at", "start"):
            start_ns = getattr(fault, key, None)
            if start_ns is not None and start_ns >= duration:
                message = f"at {format_duration(start_ns)} the simulation is over: it lasts {format_duration(duration)}"
                yield partial_scenario.create_problem((*path, key), message)


def check_traffic_classes(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Reject traffic classes on loads unless ``cluster.sharing`` is set, since they would have no effect."""
    for path, load in partial_scenario.list_items("load"):
        if getattr(load, "traffic_class", "normal") != "normal" and partial_scenario.scenario.cluster.sharing is None:
            message = "a class has no effect when cluster.sharing is null: leave `sharing` out"
            yield partial_scenario.create_problem((*path, "class"), message)


def check_load_start_times(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a workload starts after the end of the run, and so sends no requests."""
    duration = partial_scenario.scenario.duration
    for path, load in partial_scenario.list_items("load"):
        if partial_scenario.is_valid(("duration",)) and load.start >= duration:
            message = f"the simulation is over by then: it lasts {format_duration(duration)}"
            yield partial_scenario.create_problem((*path, "start"), message)


def check_ramp_durations(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a load ends before its ramp-up has started all clients."""
    duration = partial_scenario.scenario.duration
    for path, load in partial_scenario.list_items("load"):
        ramp = getattr(load, "ramp", 0)
        ends = min(duration, getattr(load, "stop", None) or duration)
        if ramp and partial_scenario.is_valid(("duration",)) and load.start + ramp > ends > load.start:
            share = (ends - load.start) / ramp
            message = f"the load ends at {format_duration(ends)}, when {share:.0%} of its clients have started"
            yield partial_scenario.create_problem((*path, "ramp"), message)


def check_shadowed_machine_keys(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn of a key of ``cluster.machine`` that no machine has, because every row of the list states another value."""
    cluster = partial_scenario.scenario.cluster
    if cluster.machine_list is None or cluster.catalogue:
        return
    default = type(cluster.machine)()
    for key in sorted(
        cluster.complete_columns & type(default).model_fields.keys() - {*(cluster.machine_list.override or ())}
    ):
        value = getattr(cluster.machine, key)
        if value != getattr(default, key) and any(getattr(kind.machine, key) != value for kind in cluster.kinds):
            yield partial_scenario.create_problem(
                ("cluster", "machine", key),
                f"has no effect, since every row of the machine list states {key}: to change all machines, move it to "
                "cluster.machine_list.override",
            )


def check_ignored_columns(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Name the columns of the machine list that are not read."""
    cluster = partial_scenario.scenario.cluster
    if cluster.machine_list is not None and (names := cluster.ignored_columns):
        message = f"{cluster.machine_list.file}: these columns are ignored: {', '.join(map(repr, names))}"
        yield partial_scenario.create_problem(("cluster", "machine_list"), message)


def fill_has_a_dataset(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if the machine list states a fill, but there is no Pangu to store it."""
    cluster, pangu = partial_scenario.scenario.cluster, partial_scenario.scenario.pangu
    is_filled = cluster.initial_fill is not None and any(cluster.initial_used_bytes or ())
    if is_filled and (pangu is None or pangu.dataset is None):
        yield partial_scenario.create_problem(
            ("cluster", "machine_list"), "the column fill has no effect without the section pangu"
        )


def check_trace_files(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a trace file is missing. It may still exist on the machine that runs the scenario."""
    base_dir, data_dirs = partial_scenario.base_dir, partial_scenario.data_dirs
    for path, load in partial_scenario.list_items("load"):
        for message in describe_missing_files(load, base_dir, data_dirs):
            yield partial_scenario.create_problem((*path, "file") if hasattr(load, "file") else path, message)
    for path, fault in partial_scenario.list_items("faults"):
        trace = getattr(fault, "trace", None)
        key = (*path, "trace", "file") if (*path, "trace", "file") in partial_scenario.source.values else (*path, "trace")
        for message in check_trace(trace, base_dir, data_dirs) if trace is not None else ():
            yield partial_scenario.create_problem(key, message)


def _create_section_check(section: str, import_rules: Callable[[], Sequence[Check]]) -> Check:
    """Return a check that imports and applies rules only if the scenario has ``section``."""

    def check(partial_scenario: PartialScenario) -> Iterator[Problem]:
        for rule in import_rules() if getattr(partial_scenario.scenario, section) is not None else ():
            yield from rule(partial_scenario)

    return check


CHECKS: tuple[Check, ...] = (
    check_dependencies,
    check_warmup,
    check_sampling_period,
    check_sampled_machines,
    check_policies,
    check_dataset_needs_pangu,
    check_loads,
    check_client_machines,
    check_first_leader_machines,
    check_generator_methods,
    check_spares,
    check_traffic_classes,
    check_size_limits,
    check_periods_and_timeouts,
    check_fault_names,
    check_initial_data_size,
    check_fault_targets,
    check_fault_triggers,
    check_model_support,
    check_operations,
    check_membership_changes,
    _create_section_check("fuxi", lambda: quota_groups.ERRORS),
    _create_section_check("shennong", lambda: alarms.ERRORS),
    _create_section_check("dayu", lambda: rollouts.ERRORS),
    check_is_possible,
    check_metric_names,
    check_expectations_measurable,
    check_shown_metrics_measurable,
    check_published_metrics,
)
WARNINGS: tuple[Check, ...] = (
    check_fault_start_times,
    check_load_start_times,
    check_ramp_durations,
    check_drains,
    check_worker_fault_targets,
    check_quorum_intersection,
    check_quorum_zone_tolerance,
    check_ignored_columns,
    fill_has_a_dataset,
    check_shadowed_machine_keys,
    _create_section_check("fuxi", lambda: quota_groups.WARNINGS),
    check_drawn_size_limits,
    check_requests_fit_files,
    check_warm_delays,
    check_reader_timing,
    check_initial_machine_count,
    _create_section_check("dayu", lambda: rollouts.WARNINGS),
    check_ineffective_options,
    check_trace_files,
    check_run_time,
)


def list_errors(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """The errors that the general rules and those of the subsystems find."""
    return _find_errors(partial_scenario, CHECKS)


def list_settings_errors(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """As :func:`list_errors`, without two costly rules that no combination of individually valid settings violates."""
    checks = [check for check in CHECKS if check not in (check_is_possible, check_periods_and_timeouts)]
    return _find_errors(partial_scenario, checks)


def _find_errors(partial_scenario: PartialScenario, checks: Sequence[Check]) -> Iterator[Problem]:
    # Other rules enumerate machines and chunks, so they run only if these fit into memory.
    too_large = list(check_amounts(partial_scenario))
    yield from too_large or _apply(
        partial_scenario, checks, [subsystem.lint for subsystem in partial_scenario.scenario.used]
    )


def list_warnings(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """The warnings for a scenario without errors."""
    return _apply(partial_scenario, WARNINGS, [subsystem.warnings for subsystem in partial_scenario.scenario.used])


def _apply(
    partial_scenario: PartialScenario, general: Sequence[Check], declared: Sequence[Sequence[LintRule]]
) -> Iterator[Problem]:
    rules: Iterable[Callable[[PartialScenario], Iterable[Problem]]] = chain(general, *declared)
    for rule in rules:
        yield from rule(partial_scenario)


def _locate_target_key(partial_scenario: PartialScenario, path: KeyPath, message: str) -> KeyPath:
    """Return the path of the key under ``target`` that an error ``message`` refers to."""
    target = (*path, "target")
    for key in ("role", "leader", "follower", "rack", "power_domain", "machine", "disk", "switch", "link", "value"):
        is_about_key = message.startswith((f"there is no {key.replace('_', ' ')} ", f"target.{key} "))
        if is_about_key and (*target, key) in partial_scenario.source.values:
            return (*target, key)
    return target
