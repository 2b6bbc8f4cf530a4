"""Checks of loads that would never do anything."""

from collections.abc import Iterator

from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration
from feitian_sim.operations.rules import count_before_additions
from feitian_sim.pangu.lint.spread import resolve_spread_rule, wants_racks
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import assign_roles


def check_warm_delays(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a service's ``warm`` delay lasts to the end of the run, so that it gets no requests."""
    duration = partial_scenario.scenario.duration
    for path, load in partial_scenario.list_items("load"):
        warm = getattr(load, "warm", 0)
        if partial_scenario.is_valid(("duration",)) and load.start < duration <= load.start + warm:
            message = f"requests start this long after start, when the run of {format_duration(duration)} is over"
            yield partial_scenario.create_problem((*path, "warm"), message)


def check_reader_timing(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if a workload reads another workload's files, but ends before those are written."""
    duration, loads = partial_scenario.scenario.duration, partial_scenario.list_items("load")
    if not partial_scenario.is_valid(("duration",), ("load",)):
        return
    writers = dict(zip(load_names([load for _, load in loads]), (load for _, load in loads), strict=True))
    for path, load in loads:
        writer = writers.get(str(getattr(load, "over", "")))
        ends = min(duration, getattr(load, "stop", None) or duration)
        if writer is not None and writer is not load and load.start < ends <= writer.start:
            starts, over = format_duration(writer.start), format_duration(ends)
            message = (
                f"there will be nothing to read: {load.over} starts to write at {starts}, and this load ends at {over}"
            )
            yield partial_scenario.create_problem((*path, "over"), message)


def check_initial_machine_count(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if the cluster starts with too few machines or racks for a chunk's replicas, so writes fail."""
    scenario, pangu = partial_scenario.scenario, partial_scenario.scenario.pangu
    if pangu is None or not partial_scenario.is_valid(("cluster",), ("pangu",), ("operations",)):
        return
    machines, racks = count_before_additions(scenario.operations, scenario.cluster, assign_roles(scenario))
    if not scenario.operations or scenario.cluster.server_count < pangu.replicas or pangu.codes_on_write:
        return
    # Under a spread rule, new replicas take the most even places while racks are missing.
    apart = (
        wants_racks(partial_scenario)
        and resolve_spread_rule(partial_scenario, pangu, Replication(pangu.replicas)) is None
    )
    if machines < (needed := pangu.min_replicas) or (apart and racks < needed):
        available, what = (machines, "machine") if machines < needed else (racks, "rack")
        message = f"until some are added the cluster has {pluralize(available, what)} for {pluralize(needed, 'replica')}"
        yield partial_scenario.create_problem(("operations",), f"{message}: nothing can be written")
