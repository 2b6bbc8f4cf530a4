"""Checks of Fuxi's jobs and services that would be rejected or wait for ever."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.lint import amounts_of_shape, offers, service_workers
from feitian_sim.fuxi.resources import Vector, fits
from feitian_sim.fuxi.scheduler.quota import DEFAULT, QuotaGroupConfig
from feitian_sim.runtime.lint import KeyPath, Problem, shortened
from feitian_sim.scenario.partial_scenario import PartialScenario


def _fuxi(draft: PartialScenario) -> FuxiConfig | None:
    """Fuxi's configuration with the resources of this cluster."""
    fuxi = draft.scenario.fuxi
    return fuxi.in_cluster(draft.scenario.cluster) if fuxi is not None and draft.is_valid(("cluster",)) else fuxi


def _workers(draft: PartialScenario, job: Any) -> list[Vector]:
    """Return the resource vectors of a job's workers, as far as the scenario specifies them."""
    amounts = [task.resources.amounts() for task in job.tasks.values()] if isinstance(job, JobDescription) else []
    if shape := amounts_of_shape(job):
        amounts = [shape]
    fuxi = _fuxi(draft)
    assert fuxi is not None, "jobs are checked only in scenarios with Fuxi"
    known = fuxi.resources.dimensions.names
    return [fuxi.resources.dimensions.vector(demand) for demand in amounts if all(name in known for name in demand)]


def _is_sound(draft: PartialScenario) -> bool:
    return draft.scenario.fuxi is not None and draft.is_valid(("fuxi",), ("cluster",), ("cluster", "machine"), ("load",))


def masters_leave_room(draft: PartialScenario) -> Iterator[Problem]:
    """Warn if the application masters of concurrent jobs can fill all machines, leaving no room for workers."""
    fuxi, cluster = _fuxi(draft), draft.scenario.cluster
    if fuxi is None or not _is_sound(draft):
        return
    offered, master = offers(fuxi, cluster), fuxi.master_unit
    jobs = 0
    for path, load in draft.items("load"):
        if load.kind != "fuxi-jobs" or (clients := load.client_count(cluster.server_count)) is None:
            continue
        jobs += min(clients, load.limit or clients)
        workers = [_workers(draft, choice.job) for choice in load.jobs]
        if not all(workers):
            continue
        enough = max(_masters_that_block(offered, master, worker) for found in workers for worker in found)
        if enough and jobs >= enough:
            message = (
                f"{jobs} jobs at once have as many masters, and {enough} can fill all machines so "
                "that no worker ever starts: fewer clients, a smaller fuxi.application_master, or more machines"
            )
            yield draft.problem((*path, "clients"), message)


def _masters_that_block(offered: Sequence[tuple[Vector, int]], master: Vector, worker: Vector) -> int:
    """Return how many job masters it takes to leave no room for a worker on any machine; 0 if impossible."""
    total = 0
    for there, count in offered:
        if fits(worker, there):
            each = _masters_on_one(there, master, worker)
            if not each:
                return 0
            total += each * count
    return total


def _masters_on_one(there: Vector, master: Vector, worker: Vector) -> int:
    """Return how many job masters it takes to leave no room for a worker on one machine; 0 if impossible."""
    free, count = there, 0
    while fits(master, free):
        free = tuple(left - needed for left, needed in zip(free, master, strict=True))
        count += 1
        if not fits(worker, free):
            return count
    return 0


def groups_admit(draft: PartialScenario) -> Iterator[Problem]:
    """Check that every application is admitted by a quota group.

    A rejected application never fails, so an expectation that none fails would hold vacuously.
    """
    fuxi = draft.scenario.fuxi
    if fuxi is None or not _is_sound(draft):
        return
    groups = {group.name: group for group in fuxi.schedule.groups or (QuotaGroupConfig(name=DEFAULT),)}
    for where, application, _ in _applications(draft):
        name = _group_of(application, groups)
        if not name:
            message = f"no quota group admits user {application.user!r}: see fuxi.schedule.groups"
        elif name not in groups:
            message = f"there is no quota group {name!r} (fuxi.schedule.groups: {shortened(list(groups))})"
        elif not _admits(groups[name], application.user):
            message = f"user {application.user!r} is not among the users of quota group {name!r}"
        else:
            continue
        yield draft.problem(where, f"would be rejected: {message}")


def groups_have_room(draft: PartialScenario) -> Iterator[Problem]:
    """Warn if a quota group's maximum is too small for one of its application masters or workers."""
    fuxi, cluster = _fuxi(draft), draft.scenario.cluster
    if fuxi is None or not fuxi.schedule.groups or not _is_sound(draft):
        return
    groups = {group.name: group for group in fuxi.schedule.groups}
    total = _together(offers(fuxi, cluster))
    for where, application, workers in _applications(draft):
        name = _group_of(application, groups)
        maximum = tuple(int(amount * groups[name].maximum) for amount in total)
        if not all(fits(vector, maximum) for vector in (fuxi.master_unit, *workers)):
            share = f"{groups[name].maximum:.3g} of the cluster"
            yield draft.problem(where, f"waits for ever: quota group {name!r} may have {share}, less than it needs")


def _group_of(application: Any, groups: Mapping[str, QuotaGroupConfig]) -> str:
    """The quota group of an application: its own, or the first that admits its user; empty if none does."""
    return application.group or next((name for name, group in groups.items() if _admits(group, application.user)), "")


def _together(offered: Sequence[tuple[Vector, int]]) -> list[int]:
    """The resources of all machines together."""
    return [
        sum(column) for column in zip(*([amount * count for amount in there] for there, count in offered), strict=True)
    ]


def _admits(group: QuotaGroupConfig, user: str) -> bool:
    return not group.users or user in group.users


class _Submitter(NamedTuple):
    """The user and quota group under which a platform service submits its Fuxi application."""

    user: str
    group: str = ""


def _applications(draft: PartialScenario) -> Iterator[tuple[KeyPath, Any, list[Vector]]]:
    """Yield (key path, submitter, worker resources) for each Fuxi application of workloads and services."""
    for path, load in draft.items("load"):
        yield from _requesting(draft, path, load)
    fuxi, odps = _fuxi(draft), draft.scenario.odps
    assert fuxi is not None, "applications are checked where there is Fuxi"
    dimensions, groups = fuxi.resources.dimensions, [group.name for group in fuxi.schedule.groups]
    for path, service, amounts in service_workers(draft):
        workers = [dimensions.vector(amounts)] if all(name in dimensions.names for name in amounts) else []
        if service != "odps" or odps is None:
            yield path[:1], _Submitter(service), workers
            continue
        used = [load.project for _, load in draft.items("load") if load.kind == "odps-queries"]
        for name, project in odps.projects.items():
            # projects_have_groups reports a group that does not exist.
            if name in used and (not project.group or project.group in groups):
                yield ("odps", "projects", name, "group"), _Submitter(service, project.group or ""), workers


def _requesting(draft: PartialScenario, path: KeyPath, load: Any) -> Iterator[tuple[KeyPath, Any, list[Vector]]]:
    """Yield (key path, submitter, worker resources) for each Fuxi application of one workload."""
    if load.kind == "fuxi-trace":
        yield path, load, []
    elif load.kind == "fuxi-service":
        yield (*path, "service"), load.service, []
    elif load.kind == "fuxi-jobs":
        for number, choice in enumerate(load.jobs):
            if hasattr(choice.job, "group"):
                yield (*path, "jobs", number), choice.job, _workers(draft, choice.job)


def services_fit(draft: PartialScenario) -> Iterator[Problem]:
    """Warning: a service's workers do not all fit on the machines, even when nothing else runs."""
    fuxi, cluster = _fuxi(draft), draft.scenario.cluster
    if fuxi is None or not _is_sound(draft):
        return
    offered, dimensions = offers(fuxi, cluster), fuxi.resources.dimensions
    total = _together(offered)
    for path, load in draft.items("load"):
        wanted = list(fuxi.master_unit)
        for name, role in getattr(getattr(load, "service", None), "roles", {}).items():
            amounts: Mapping[str, int] = role.resources.amounts()
            if any(resource not in dimensions.names for resource in amounts):
                continue
            vector = dimensions.vector(amounts)
            if not any(fits(vector, there) for there, _ in offered):
                # Such a role is rejected.
                continue
            wanted = [sum_ + needed * role.instances for sum_, needed in zip(wanted, vector, strict=True)]
            room = sum(
                count * min(maximum // needed for maximum, needed in zip(there, vector, strict=True) if needed)
                for there, count in offered
            )
            short = [name for name, sum_, maximum in zip(dimensions.names, wanted, total, strict=True) if sum_ > maximum]
            if room < role.instances or short:
                reason = f"{cluster.server_count} machines have room for {room} of them"
                if room >= role.instances:
                    reason = f"with the service's master and the roles before it there is not enough {short[0]}"
                message = f"not all {role.instances} workers can ever run: {reason}"
                yield draft.problem((*path, "service", "roles", name, "instances"), message)


ERRORS = (groups_admit,)
WARNINGS = (masters_leave_room, groups_have_room, services_fit)
