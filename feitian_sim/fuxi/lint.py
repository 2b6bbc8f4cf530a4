"""Checks of the section ``fuxi``: machines offer resources, masters and workers fit on them, packages exist."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.batched import lint as batched
from feitian_sim.fuxi.batched.limits import ADD_PANGU, REMEDY
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.config.jobs import BlacklistConfig, JobConfig, ShuffleConfig
from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.job.description import InputConfig, JobDescription, OutputConfig, TaskConfig
from feitian_sim.fuxi.loads.config import FuxiJobsLoad, FuxiTraceLoad
from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
from feitian_sim.fuxi.progress import TRACK_INSTANCES
from feitian_sim.fuxi.resources import (
    CPU,
    GPU,
    MEMORY,
    MILLICORES,
    ONE_GPU,
    PHYSICAL,
    Dimensions,
    Vector,
    count_slots,
    fits,
    format_gpu_resource,
    format_gpus,
)
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.service.description import HotspotConfig
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule, find_nearest
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys
lazy from feitian_sim.workloads.traces import FORMATS


@runtime_checkable
class RunsWorkers(Protocol):
    """The scenario section of a service that gets its workers from Fuxi."""

    def get_worker_resources(self, cluster: ClusterConfig) -> tuple[KeyPath, Mapping[str, int]]:
        """Return the key path of a worker's resources within this section, and the amounts by name."""


def check_fuxi_feasible(scenario: LintContext) -> Iterator[Problem]:
    """Check that machines offer resources, and that the FuxiMasters and an application master fit."""
    fuxi, cluster = scenario.find_config(FuxiConfig), scenario.cluster
    if fuxi is None or not scenario.is_valid(("fuxi",), ("cluster",), ("cluster", "machine"), ("pangu",)):
        return
    fuxi = fuxi.adapt_to_cluster(cluster)
    if fuxi.masters > cluster.server_count and not fuxi.is_batched:
        message = f"{fuxi.masters} FuxiMasters need as many machines; the cluster has {cluster.server_count}"
        yield scenario.create_problem(("fuxi", "masters"), f"{message}: lower fuxi.masters")
    reserved, offered = fuxi.resources, list_offers(fuxi, cluster)
    cores, memory = (max(getattr(kind.machine, key) for kind in cluster.kinds) for key in ("cores", "memory"))
    if reserved.reserved_cores >= cores:
        message = f"nothing is left to hand out: machines have {cores} cores"
        yield scenario.create_problem(("fuxi", "resources", "reserved_cores"), message)
    elif reserved.reserved_memory >= memory:
        message = f"nothing is left to hand out: machines have {format_rounded_size(memory)} of memory"
        yield scenario.create_problem(("fuxi", "resources", "reserved_memory"), message)
    elif not any(fits(fuxi.master_unit, there) for there, _ in offered):
        maximum = max(there for there, _ in offered)
        text = f"{maximum[0] / MILLICORES:g} cores and {format_rounded_size(maximum[1])}"
        message = f"no machine could run an application's master: each offers {text} beside what fuxi.resources reserves"
        yield scenario.create_problem(("fuxi", "application_master"), message)
    if fuxi.packages and scenario.find_config(PanguConfig) is None:
        yield scenario.create_problem(("fuxi", "packages"), "packages are kept in the file system: add pangu:")


def check_jobs_fit_a_machine(scenario: LintContext) -> Iterator[Problem]:
    """Check that a worker of each task and role in the scenario fits on some machine."""
    fuxi, cluster = scenario.find_config(FuxiConfig), scenario.cluster
    if fuxi is None or not scenario.is_valid(("fuxi",), ("cluster",), ("cluster", "machine")):
        return
    fuxi = fuxi.adapt_to_cluster(cluster)
    dimensions = fuxi.resources.dimensions
    capacities = [capacity for capacity, _ in list_offers(fuxi, cluster)]
    for path, load in scenario.list_items("load"):
        for number, choice in enumerate(getattr(load, "jobs", ())):
            for resource, message in _find_oversized(compute_benchmark_amounts(choice.job), capacities, dimensions):
                yield scenario.create_problem((*_place_of_job(scenario, (*path, "jobs", number)), resource), message)
            for name, task in getattr(choice.job, "tasks", {}).items():
                for resource, message in _find_oversized(task.resources.compute_amounts(), capacities, dimensions):
                    where = _locate_task_resources(
                        scenario, (*path, "jobs", number), ("tasks", name, "resources", resource)
                    )
                    yield scenario.create_problem(where, message)
        for name, role in getattr(getattr(load, "service", None), "roles", {}).items():
            for resource, message in _find_oversized(role.resources.compute_amounts(), capacities, dimensions):
                yield scenario.create_problem(
                    (*path, "service", "roles", name, "resources", *_locate_resource_key(resource)), message
                )


def check_gangs_fit(scenario: LintContext) -> Iterator[Problem]:
    """Check that all instances of each gang fit into the cluster at once."""
    fuxi = resolve_fuxi_config(scenario)
    if fuxi is None or not has_valid_fuxi(scenario):
        return
    dimensions, offered = fuxi.resources.dimensions, list_offers(fuxi, scenario.cluster)
    for path, load in scenario.list_items("load"):
        for number, choice in enumerate(getattr(load, "jobs", ())):
            for name, task in getattr(choice.job, "tasks", {}).items():
                amounts, count = (
                    dimensions.with_known_models(task.resources.compute_amounts()),
                    task.instances or len(task.times),
                )
                if not task.gang or any(resource not in dimensions.names for resource in amounts):
                    continue
                if 0 < (room := count_slots(dimensions.build_vector(amounts), offered)) < count:
                    message = f"a gang runs all its {count:,} instances at once, and the machines have room for {room:,}"
                    yield scenario.create_problem(
                        (*_place_of_job(scenario, (*path, "jobs", number)), "tasks", name), message
                    )


def list_service_workers(scenario: LintContext) -> Iterator[tuple[KeyPath, str, Mapping[str, int]]]:
    """The workers that services get from Fuxi: resource key path, service name, and resources per worker."""
    for service, section in scenario.get_sections().items():
        if isinstance(section, RunsWorkers):
            path, amounts = section.get_worker_resources(scenario.cluster)
            yield (service, *path), service, amounts


def check_service_workers_fit(scenario: LintContext) -> Iterator[Problem]:
    """Check that a worker of each service fits on some machine."""
    fuxi, cluster = scenario.find_config(FuxiConfig), scenario.cluster
    if fuxi is None or not scenario.is_valid(("fuxi",), ("cluster",)):
        return
    fuxi = fuxi.adapt_to_cluster(cluster)
    capacities = [capacity for capacity, _ in list_offers(fuxi, cluster)]
    for path, service, amounts in list_service_workers(scenario):
        for resource, message in _find_oversized(amounts, capacities, fuxi.resources.dimensions):
            # The checks of OTS and ECS count the workers that have room, which covers the physical resources.
            if service == "odps" or resource not in fuxi.resources.dimensions.names:
                yield scenario.create_problem((*path, *_locate_resource_key(resource)), message)


def compute_benchmark_amounts(job: Any) -> dict[str, int]:
    """Return the per-worker resources of a benchmark job (wordcount, terasort, sort); empty for other jobs."""
    return {CPU: max(1, round(job.cpu * MILLICORES)), MEMORY: job.memory} if hasattr(job, "cpu") else {}


def list_offers(fuxi: FuxiConfig, cluster: ClusterConfig) -> list[tuple[Vector, int]]:
    """Return (capacity, machine count) for each machine kind. ``fuxi`` must come from ``resolve_fuxi_config``."""
    return [(fuxi.resources.compute_capacity(kind.machine), kind.count) for kind in cluster.kinds]


def _find_oversized(
    requested: Mapping[str, int], there: Sequence[Vector], dimensions: Dimensions
) -> Iterator[tuple[str, str]]:
    """Yield (resource, error message) for each requested resource that no machine can supply."""
    is_rejected = False
    requested = dimensions.with_known_models(requested)
    for resource, amount in requested.items():
        if is_rejected and resource.startswith(format_gpu_resource("")):
            # The shortage has already been reported for GPUs of any model.
            continue
        place = dimensions.names.index(resource) if resource in dimensions.names else -1
        maximum = max(capacity[place] for capacity in there) if place >= 0 else 0
        if amount > maximum:
            is_rejected = True
            yield resource, _describe_excess(resource, amount, maximum)
        elif place < 0:
            is_rejected = True
            yield resource, f"there is no resource {resource!r}: see fuxi.resources.virtual"
    if not is_rejected and not any(fits(dimensions.build_vector(requested), capacity) for capacity in there):
        yield next(iter(requested)), "no kind of machine offers all that a worker needs, though each resource is on some"


def check_sized_inputs(scenario: LintContext) -> Iterator[Problem]:
    """Check that there is a dataset for each input that is stated by size alone."""
    pangu = scenario.find_config(PanguConfig)
    if scenario.is_valid(("pangu",)) and (pangu is None or pangu.dataset is None):
        for path, model in scenario.list_models():
            if isinstance(model, InputConfig) and not model.files:
                yield scenario.create_problem(
                    path, "an input without files reads the dataset, but there is none: add pangu.dataset"
                )


def check_packages_exist(scenario: LintContext) -> Iterator[Problem]:
    """Check that each package that workers need is declared in the cell or is a Pangu file path."""
    fuxi = scenario.find_config(FuxiConfig)
    if fuxi is None or not scenario.is_valid(("fuxi",), ("pangu",)):
        return
    known = f"packages of the cell: {', '.join(fuxi.packages)}" if fuxi.packages else "fuxi.packages has none"
    for path, load in scenario.list_items("load"):
        for where, name in _list_packages(scenario, path, load):
            if isinstance(name, str) and name and name not in fuxi.packages and not name.startswith("/"):
                near = find_nearest(name, fuxi.packages)
                hint = f"; did you mean {near}?" if near else ""
                message = f"there is no package {name!r}{hint} ({known}; a file of Pangu has a path: /apps/{name})"
                yield scenario.create_problem(where, message)


def _list_packages(scenario: LintContext, path: KeyPath, load: Any) -> Iterator[tuple[KeyPath, Any]]:
    """Each package that a load's workers need, with its key path."""
    yield (*path, "package"), getattr(load, "package", "")
    for number, choice in enumerate(getattr(load, "jobs", ())):
        job = _place_of_job(scenario, (*path, "jobs", number))
        yield (*job, "package"), getattr(choice.job, "package", "")
        for name, task in getattr(choice.job, "tasks", {}).items():
            yield (*job, "tasks", name, "package"), task.package
    for name, role in getattr(getattr(load, "service", None), "roles", {}).items():
        yield (*path, "service", "roles", name, "package"), role.package


def _locate_task_resources(scenario: LintContext, number: KeyPath, below: KeyPath) -> KeyPath:
    """Return the scenario key path of a task's resource request, for error messages."""
    return (*_place_of_job(scenario, number), *below[:-1], *_locate_resource_key(str(below[-1])))


def _locate_resource_key(resource: str) -> KeyPath:
    """Return the scenario key path under which a worker requests ``resource``."""
    if resource.startswith(format_gpu_resource("")):
        return ("gpu_model",)
    return (resource,) if resource in (*PHYSICAL, GPU) else ("virtual", resource)


def _place_of_job(scenario: LintContext, number: KeyPath) -> KeyPath:
    """Return a job's scenario key path: its list entry, or the entry's ``job`` key if it has one."""
    reported: Any = scenario.source.data
    for part in number:
        reported = reported[part]
    # A class of the user's own is a text, and may well have "job" in its name.
    return (*number, "job") if isinstance(reported, Mapping) and "job" in reported else number


def _describe_excess(resource: str, amount: int, maximum: int) -> str:
    if resource == CPU:
        return f"a worker needs {amount / MILLICORES:g} cores, and a machine offers {maximum / MILLICORES:g}"
    if resource == GPU:
        gpus = maximum / ONE_GPU
        return f"a worker needs {format_gpus(amount)}, and a machine has {gpus:g} at most: see cluster.machine.gpus"
    if resource.startswith(format_gpu_resource("")):
        model = resource.removeprefix(format_gpu_resource(""))
        return (
            f"a worker needs {format_gpus(amount)} of the model {model}, and a machine has {maximum / ONE_GPU:g} at most"
        )
    if resource in PHYSICAL:
        text = (
            f"a worker needs {format_rounded_size(amount)} of {resource}, and a machine offers "
            f"{format_rounded_size(maximum)}"
        )
        return f"{text} beside fuxi.resources.reserved_memory" if resource == MEMORY else text
    return f"a worker needs {amount} of {resource}, and a machine offers {maximum}: see fuxi.resources.virtual"


def resolve_fuxi_config(scenario: LintContext) -> FuxiConfig | None:
    """Fuxi's configuration with the resources of this cluster."""
    fuxi = scenario.find_config(FuxiConfig)
    return fuxi.adapt_to_cluster(scenario.cluster) if fuxi is not None and scenario.is_valid(("cluster",)) else fuxi


def list_job_worker_vectors(scenario: LintContext, job: Any) -> list[Vector]:
    """Return the resource vectors of a job's workers, as far as the scenario specifies them."""
    amounts = [task.resources.compute_amounts() for task in job.tasks.values()] if isinstance(job, JobDescription) else []
    if shape := compute_benchmark_amounts(job):
        amounts = [shape]
    fuxi = resolve_fuxi_config(scenario)
    assert fuxi is not None, "jobs are checked only in scenarios with Fuxi"
    known = fuxi.resources.dimensions.names
    return [fuxi.resources.dimensions.build_vector(demand) for demand in amounts if all(name in known for name in demand)]


def has_valid_fuxi(scenario: LintContext) -> bool:
    """Whether the scenario has Fuxi, and no errors in it, in the cluster or in the list of loads."""
    return scenario.find_config(FuxiConfig) is not None and scenario.is_valid(("fuxi",), ("cluster",), ("load",))


def sum_resources(offered: Sequence[tuple[Vector, int]]) -> list[int]:
    """The resources of all machines together."""
    return [
        sum(column)
        for column in zip(*([amount * count for amount in capacity] for capacity, count in offered), strict=True)
    ]


def check_masters_leave_room(scenario: LintContext) -> Iterator[Problem]:
    """Warn if the application masters of concurrent jobs can fill all machines, leaving no room for workers."""
    fuxi, cluster = resolve_fuxi_config(scenario), scenario.cluster
    if fuxi is None or not has_valid_fuxi(scenario):
        return
    offered, master = list_offers(fuxi, cluster), fuxi.master_unit
    jobs = 0
    for path, load in scenario.list_items("load"):
        if load.kind != "fuxi-jobs" or (clients := load.count_clients(cluster.server_count)) is None:
            continue
        if all(getattr(choice.job, "is_rigid", False) for choice in load.jobs):
            continue
        jobs += min(clients, load.limit or clients)
        workers = [list_job_worker_vectors(scenario, choice.job) for choice in load.jobs]
        if not all(workers):
            continue
        enough = max(_count_blocking_masters(offered, master, worker) for found in workers for worker in found)
        admitted = int(fuxi.schedule.master_share * count_slots(master, [(tuple(sum_resources(offered)), 1)]))
        if enough and min(jobs, max(1, admitted)) >= enough:
            message = (
                f"{jobs} jobs at once have as many masters, and {enough} can fill all machines so "
                "that no worker ever starts: fewer clients, a smaller fuxi.schedule.master_share or "
                "fuxi.application_master, or more machines"
            )
            if enough == 1:
                message = (
                    "a job's master leaves no room for its worker on any machine: make fuxi.application_master smaller, "
                    "add a machine, or set gang: true on all tasks, whose master then takes no resources"
                )
            yield scenario.create_problem((*path, "clients"), message)


def check_bundles_keep_disks_busy(scenario: LintContext) -> Iterator[Problem]:
    """Warn of a bundled shuffle with too few concurrent fetches to keep its disks busy.

    N fetches keep M equal disks busy for N / (N + M - 1) of the time (Zahorjan et al., "Balanced job bound analysis of
    queueing networks", CACM 1982). Bundles follow this mean. Below 85 %, the order of single transfers matters enough to
    exceed the tolerance of 15 %.
    The size in the message was measured by ``tests.tools.accuracy``.
    """
    fuxi, cluster = resolve_fuxi_config(scenario), scenario.cluster
    if fuxi is None or not has_valid_fuxi(scenario):
        return
    shuffle = fuxi.jobs.shuffle
    for path, load in scenario.list_items("load"):
        jobs = [choice.job for choice in load.jobs] if load.kind == "fuxi-jobs" else []
        for producers, consumers in _list_shuffles(jobs):
            fetches, disks = consumers * shuffle.fetches, min(producers, cluster.disk_count)
            is_bundled = min(producers, cluster.server_count) * consumers > shuffle.bundle_above
            if is_bundled and fetches / (fetches + disks - 1) < 0.85:
                message = (
                    f"a bundled shuffle has only {fetches} fetches for {pluralize(disks, 'disk')}; if disks limit "
                    f"it, the job can end "
                    "earlier than with single transfers: raise fuxi.jobs.shuffle.bundle_above to compare"
                )
                yield scenario.create_problem((*path, "jobs"), message)
                break


def _list_shuffles(jobs: Sequence[Any]) -> Iterator[tuple[int, int]]:
    """Yield the numbers of producers and consumers of each shuffle for which the jobs state both."""
    for job in jobs:
        for task in job.tasks.values() if isinstance(job, JobDescription) else ():
            for name, edge in task.after.items():
                source = job.tasks[name]
                if edge.pattern == "shuffle" and source.output.to == "local" and source.instances and task.instances:
                    yield source.instances, task.instances


def _count_blocking_masters(offered: Sequence[tuple[Vector, int]], master: Vector, worker: Vector) -> int:
    """Return how many job masters it takes to leave no room for a worker on any machine; 0 if impossible."""
    total = 0
    for there, count in offered:
        if fits(worker, there):
            each = _count_masters_to_fill(there, master, worker)
            if not each:
                return 0
            total += each * count
    return total


def _count_masters_to_fill(there: Vector, master: Vector, worker: Vector) -> int:
    """Return how many job masters it takes to leave no room for a worker on one machine; 0 if impossible."""
    amounts = zip(there, master, worker, strict=True)
    count = min(((free - of_worker) // taken + 1 for free, taken, of_worker in amounts if taken), default=0)
    return count if count <= count_slots(master, [(there, 1)]) else 0


def check_services_fit(scenario: LintContext) -> Iterator[Problem]:
    """Warning: a service's workers do not all fit on the machines, even when nothing else runs."""
    fuxi, cluster = resolve_fuxi_config(scenario), scenario.cluster
    if fuxi is None or not has_valid_fuxi(scenario):
        return
    offered, dimensions = list_offers(fuxi, cluster), fuxi.resources.dimensions
    total = sum_resources(offered)
    for path, load in scenario.list_items("load"):
        wanted = list(fuxi.master_unit)
        for name, role in getattr(getattr(load, "service", None), "roles", {}).items():
            amounts: Mapping[str, int] = role.resources.compute_amounts()
            if any(resource not in dimensions.names for resource in amounts):
                continue
            vector = dimensions.build_vector(amounts)
            if not any(fits(vector, there) for there, _ in offered):
                # Such a role is rejected.
                continue
            wanted = [sum_ + needed * role.instances for sum_, needed in zip(wanted, vector, strict=True)]
            room = count_slots(vector, offered)
            short = [name for name, sum_, maximum in zip(dimensions.names, wanted, total, strict=True) if sum_ > maximum]
            if room < role.instances or short:
                reason = f"there is room for {room} of them on {pluralize(cluster.server_count, 'machine')}"
                if room >= role.instances:
                    reason = f"with the service's master and the roles before it there is not enough {short[0]}"
                message = f"not all {role.instances} workers can ever run: {reason}"
                yield scenario.create_problem((*path, "service", "roles", name, "instances"), message)


def _get_duration_basis(trace_format: str) -> str:
    return FORMATS[trace_format].duration_of


def check_instance_tracking(scenario: LintContext) -> Iterator[Problem]:
    """Reject an overridden method that needs ``track_instances``. Turning that on for one variant would bias a study."""
    fuxi = scenario.find_config(FuxiConfig)
    if fuxi is None or fuxi.jobs.track_instances or not scenario.is_valid(("fuxi",)):
        return
    methods = [("dispatcher", "keeps_worker"), ("dispatcher", "choose_instance"), ("speculator", "choose")]
    if fuxi.is_batched:
        methods.append(("speculator", "record_result"))
    for component, method in methods:
        if scenario.is_overridden(component, method):
            message = f"{method} needs JobMasters that track every instance, which changes the timing of jobs"
            yield scenario.create_problem(("components", component), f"{message}: {TRACK_INSTANCES}")


def _reclaims_nothing(schedule: ScheduleConfig, scenario: LintContext) -> bool:
    fairness = scenario.create_policy("fuxi.schedule.fairness")
    return not schedule.reclaims or (fairness is not None and fairness.parties == "nothing")


def _reads_nothing(task: TaskConfig, scenario: LintContext) -> bool:
    if task.program is not None or task.input is not None or task.after or not (task.rate or task.output.ratio):
        return False
    # A template, such as mapreduce, adds the edges between its tasks later.
    jobs = (model for _, model in scenario.list_models() if isinstance(model, JobDescription))
    return any(task is own for job in jobs for own in job.tasks.values())


def _ends_before_checkpoint(task: TaskConfig, _: LintContext) -> bool:
    if task.checkpoint_every is None or task.rate is not None or task.program is not None:
        return False
    if task.times:
        return max(task.times) <= task.checkpoint_every
    return isinstance(task.time, Constant) and task.time.value <= task.checkpoint_every


# fmt: off
OPTION_RULES: tuple[Rule[LintContext], ...] = (
    Rule(ServiceConfig, "client",
         lambda _, scenario: not any(isinstance(load, FuxiServiceLoad) for _, load in scenario.list_items("load")),
         "without a load of kind fuxi-service: the clients of tables are configured in ots.client"),
    Rule(FuxiJobsLoad, "jobs.*.weight", lambda load, _: load.order == "round-robin",
         "with order: round-robin; use random"),
    Rule(FuxiTraceLoad, "rate", lambda load, _: _get_duration_basis(load.format) != "bytes",
         "on this format, which has durations: use duration_scale"),
    Rule(FuxiTraceLoad, "default_duration", lambda load, _: _get_duration_basis(load.format) == "bytes",
         "on this format, which has no durations: use rate"),
    Rule(FuxiTraceLoad, "instances_per_worker", lambda load, _: _get_duration_basis(load.format) != "task",
         "on this format, which does not have the durations of whole tasks"),
    Rule(FuxiServiceLoad, "popularity", lambda load, _: load.service.partitions.count == 1,
         "with one initial partition, because it ranks partitions and not keys: raise service.partitions.count"),
    Rule(ShuffleConfig, "read_ahead", lambda shuffle, _: not shuffle.page_cache, "while page_cache is false"),
    Rule(ScheduleConfig, "preemption", lambda schedule, _: not schedule.preempts, "while preempts is false"),
    Rule(ScheduleConfig, "reclaim_every", _reclaims_nothing,
         "while reclaims is false or fairness is fifo: no workers are reclaimed"),
    Rule(ScheduleConfig, "reserve_after", lambda schedule, _: schedule.backfill == "greedy", "with backfill: greedy"),
    Rule(ScheduleConfig, "backfill_every", lambda schedule, _: schedule.backfill == "none", "with backfill: none"),
    Rule(FuxiConfig, batched.IGNORED_KEYS, lambda fuxi, _: fuxi.is_batched, f"in the batched model: {REMEDY}"),
    Rule(FuxiConfig, batched.DATA_KEYS,
         lambda fuxi, scenario: fuxi.is_batched and scenario.find_config(PanguConfig) is None,
         f"in the batched model without Pangu: {ADD_PANGU}"),
    Rule(FuxiConfig, "schedule.machine_wait schedule.rack_wait", lambda fuxi, _: not fuxi.jobs.locality,
         "while jobs.locality is false"),
    Rule(BlacklistConfig, "task_after job_after max_share", lambda blacklist, _: not blacklist.enabled,
         "while enabled is false"),
    Rule(TaskConfig, "time", lambda task, _: task.times, "when times is set: set only one of them"),
    Rule(TaskConfig, "time times rate output.bytes output.ratio", lambda task, _: task.program is not None,
         "when program is set, which gives the times and the output"),
    Rule(TaskConfig, "rate output.ratio", _reads_nothing,
         "on a task that reads nothing: add input or after, or use time and output.bytes"),
    Rule(TaskConfig, "normal_runtime", lambda task, _: task.backup is False, "while backup is false"),
    Rule(TaskConfig, "checkpoint_cost restore_cost", lambda task, _: task.checkpoint_every is None,
         "without checkpoint_every"),
    Rule(TaskConfig, "checkpoint_every", _ends_before_checkpoint, "on instances that end within this time: lower it"),
    Rule(JobConfig, "backoff_max", lambda jobs, _: not jobs.backoff, "while backoff is 0s"),
    Rule(JobConfig, "batch", lambda jobs, _: jobs.track_instances, "while track_instances is true"),
    Rule(OutputConfig, "path", lambda output, _: output.to != "pangu", "on local output: set to: pangu"),
    Rule(HotspotConfig, "split_above move_above imbalance merge_below", lambda hot, _: hot.kind == "leave-alone",
         "with kind: leave-alone"),
)
# fmt: on

ERRORS: tuple[LintRule, ...] = (
    check_fuxi_feasible,
    check_jobs_fit_a_machine,
    check_service_workers_fit,
    check_packages_exist,
    check_sized_inputs,
    check_gangs_fit,
    check_instance_tracking,
    batched.check_batched_support,
)
WARNINGS: tuple[LintRule, ...] = (
    check_masters_leave_room,
    check_bundles_keep_disks_busy,
    check_services_fit,
    batched.check_batched_would_be_faster,
    lambda scenario: check_ineffective_keys(scenario, OPTION_RULES, scenario),
)
