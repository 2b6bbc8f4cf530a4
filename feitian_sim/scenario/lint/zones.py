"""Warnings for a cluster with zones whose software does not survive the loss of one."""

from collections import Counter
from collections.abc import Iterator

from feitian_sim.faults.cluster_names import parse_rack
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.quorums import build_custom_logs
from feitian_sim.scenario.roles import assign_roles


def check_quorum_zone_tolerance(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if the servers of a replicated log that are outside some zone form no quorums, and faults can take a zone."""
    scenario = partial_scenario.scenario
    cluster, names = scenario.cluster, scenario.cluster.zone_names
    if len(names) < 2 or (scenario.pangu is not None and scenario.pangu.model == "batched"):
        return
    zone_of, hosted = dict(zip(cluster.rack_names, cluster.rack_zones, strict=True)), assign_roles(scenario)
    custom = build_custom_logs(scenario, partial_scenario.policies)
    for subsystem in scenario.subsystems:
        for role in filter(hosted.__contains__, subsystem.quorums):
            if not partial_scenario.can_lose("zone", role):
                continue
            size = len(hosted[role])
            if role in custom:
                members, quorums = tuple(range(size)), custom[role].quorums
                left = {name: [m for m in members if quorums.zones[m] != zone] for zone, name in enumerate(names)}
                if fatal := [name for name in names if not quorums.can_recover(left[name], members)]:
                    message = (
                        f"with these quorums, {role} cannot elect a leader and commit without zone {' or '.join(fatal)}"
                    )
                    yield partial_scenario.create_problem(custom[role].key, message)
                continue
            zone, count = Counter(zone_of[parse_rack(machine)] for machine in hosted[role]).most_common(1)[0]
            if size - count > size // 2:
                continue
            if len(names) == 2:
                remedy = "no placement in two zones avoids this; add a third zone, which may be small"
            else:
                remedy = "run 3 or 5 servers, with enough machines with disks in each of three zones"
            yield partial_scenario.create_problem(
                ("cluster", "zones"),
                f"{role} has {count} of its {pluralize(size, 'server')} in zone {names[zone]}, and stops without "
                f"a majority if that "
                f"zone is lost: {remedy}",
            )
