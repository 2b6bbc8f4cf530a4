"""Checks of Fuxi's quota groups against the applications of loads and services.

They also read ``odps.projects``, which Fuxi's own lint rules cannot import.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from feitian_sim.fuxi.lint import (
    has_valid_fuxi,
    list_job_worker_vectors,
    list_offers,
    list_service_workers,
    resolve_fuxi_config,
    sum_resources,
)
from feitian_sim.fuxi.resources import Vector, fits
from feitian_sim.fuxi.scheduler.quota import DEFAULT, QuotaGroupConfig, apply_share
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import KeyPath, format_names
from feitian_sim.scenario.partial_scenario import PartialScenario


def check_group_admission(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that every application is admitted by a quota group.

    A rejected application never fails, so an expectation that none fails would hold vacuously.
    """
    fuxi = partial_scenario.scenario.fuxi
    if fuxi is None or not has_valid_fuxi(partial_scenario):
        return
    groups = {group.name: group for group in fuxi.schedule.groups or (QuotaGroupConfig(name=DEFAULT),)}
    for where, application, _ in _list_applications(partial_scenario):
        name = _group_of(application, groups)
        if not name:
            message = f"no quota group admits user {application.user!r}: see fuxi.schedule.groups"
        elif name not in groups:
            message = f"there is no quota group {name!r} (fuxi.schedule.groups: {format_names(list(groups))})"
        elif not _admits(groups[name], application.user):
            message = f"user {application.user!r} is not among the users of quota group {name!r}"
        else:
            continue
        yield partial_scenario.create_problem(where, f"would be rejected: {message}")


def check_group_maximums(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a quota group's maximum is too small for one of its application masters or workers."""
    fuxi, cluster = resolve_fuxi_config(partial_scenario), partial_scenario.scenario.cluster
    if fuxi is None or not fuxi.schedule.groups or not has_valid_fuxi(partial_scenario):
        return
    groups = {group.name: group for group in fuxi.schedule.groups}
    total = sum_resources(list_offers(fuxi, cluster))
    for where, application, workers in _list_applications(partial_scenario):
        name = _group_of(application, groups)
        maximum = tuple(apply_share(amount, groups[name].maximum) for amount in total)
        if not all(fits(vector, maximum) for vector in (fuxi.master_unit, *workers)):
            share = f"{groups[name].maximum:.3g} of the cluster"
            yield partial_scenario.create_problem(
                where, f"waits for ever: quota group {name!r} may have {share}, less than it needs"
            )


def _group_of(application: Any, groups: Mapping[str, QuotaGroupConfig]) -> str:
    """The quota group of an application: its own, or the first that admits its user; empty if none does."""
    return application.group or next((name for name, group in groups.items() if _admits(group, application.user)), "")


def _admits(group: QuotaGroupConfig, user: str) -> bool:
    return not group.users or user in group.users


class _Submitter(NamedTuple):
    """The user and quota group under which a platform service submits its Fuxi application."""

    user: str
    group: str = ""


def _list_applications(partial_scenario: PartialScenario) -> Iterator[tuple[KeyPath, Any, list[Vector]]]:
    """Yield (key path, submitter, worker resources) for each Fuxi application of workloads and services."""
    for path, load in partial_scenario.list_items("load"):
        yield from _list_load_applications(partial_scenario, path, load)
    fuxi, odps = resolve_fuxi_config(partial_scenario), partial_scenario.scenario.odps
    assert fuxi is not None, "applications are checked where there is Fuxi"
    dimensions, groups = fuxi.resources.dimensions, [group.name for group in fuxi.schedule.groups]
    for path, service, amounts in list_service_workers(partial_scenario):
        workers = [dimensions.build_vector(amounts)] if all(name in dimensions.names for name in amounts) else []
        if service != "odps" or odps is None:
            yield path[:1], _Submitter(service), workers
            continue
        used = [load.project for _, load in partial_scenario.list_items("load") if load.kind == "odps-queries"]
        for name, project in odps.projects.items():
            # projects_have_groups reports a group that does not exist.
            if name in used and (not project.group or project.group in groups):
                yield ("odps", "projects", name, "group"), _Submitter(service, project.group or ""), workers


def _list_load_applications(
    partial_scenario: PartialScenario, path: KeyPath, load: Any
) -> Iterator[tuple[KeyPath, Any, list[Vector]]]:
    """Yield (key path, submitter, worker resources) for each Fuxi application of one workload."""
    if load.kind == "fuxi-trace":
        yield path, load, []
    elif load.kind == "fuxi-service":
        yield (*path, "service"), load.service, []
    elif load.kind == "fuxi-jobs":
        for number, choice in enumerate(load.jobs):
            if hasattr(choice.job, "group"):
                yield (*path, "jobs", number), choice.job, list_job_worker_vectors(partial_scenario, choice.job)


ERRORS = (check_group_admission,)
WARNINGS = (check_group_maximums,)
