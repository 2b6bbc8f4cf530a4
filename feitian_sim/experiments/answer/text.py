"""Words the verdict on an expectation, and names the cluster, its systems and the phases of a run."""

from pathlib import PurePath

from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel.measures.incident import Effect, Timeline
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.subsystems import SUBSYSTEMS

_UNAVAILABLE = (Effect.LEADERLESS, Effect.OUTAGE)
#: In the label of a phase, it precedes the systems that are without a leader or in an outage.
AFFECTED = "affected:"


def format_measured_value(verdict: Verdict) -> str:
    """Format an expectation's measured value; with several runs, add how many runs missed the expectation."""
    if verdict.found is None and verdict.withheld:
        return f"withheld, because {verdict.withheld}"
    if verdict.found is None:
        return "nothing to measure"
    text = format_quantity(verdict.found, verdict.unit)
    if not verdict.held and not verdict.runs_failed:
        text += ", not finished or failed" if "_latency_s" in verdict.metric else ", not finished"
    missed = verdict.runs_failed or verdict.runs - verdict.runs_held
    return f"{text} at worst (missed in {missed} of {verdict.runs} runs)" if missed and verdict.runs > 1 else text


def get_system_title(name: str) -> str:
    """Return the name of a subsystem with what it does, such as ``Nuwa (coordination)``."""
    return next((system.title for system in SUBSYSTEMS if system.name == name and system.title), name.capitalize())


def get_system_name(name: str) -> str:
    """Return the name of a subsystem as it is written, such as ``RDS``."""
    return get_system_title(name).partition(" (")[0]


def explain_system(name: str) -> str:
    """Return the legend of a subsystem's name, such as ``OTS: table store.``; empty if its title does not say more."""
    written_name, _, purpose = get_system_title(name).partition(" (")
    return f"{written_name}: {purpose.removesuffix(')')}." if purpose else ""


def list_led_roles() -> list[str]:
    """Return the roles with one leader. RDS has a primary for each database instead."""
    roles = (role for system in SUBSYSTEMS if system.name != "rds" for role in (*system.quorums, *system.elected))
    return list(dict.fromkeys(roles))


def describe_cluster(cluster: ClusterConfig) -> str:
    """Return the size of a cluster without its clients, such as ``5 racks x 4 machines``."""
    rack_count = len(cluster.rack_names)
    if cluster.machine_list is None and cluster.server_count == rack_count * cluster.max_rack_size:
        size = f"{pluralize(rack_count, 'rack')} x {pluralize(cluster.max_rack_size, 'machine')}"
    else:
        size = _describe_machines(cluster)
    return f"{size} in {pluralize(len(cluster.zone_names), 'zone')}" if len(cluster.zone_names) > 1 else size


def _describe_machines(cluster: ClusterConfig) -> str:
    """Return the number of machines and of their known racks."""
    machines = pluralize(cluster.server_count, "machine")
    rackless_count = len(cluster.unknown_racks)
    racks = pluralize(len(cluster.rack_names) - rackless_count, "rack")
    if not rackless_count:
        return f"{machines} in {racks}"
    if rackless_count == cluster.server_count:
        return f"{machines} (racks unknown)"
    return f"{machines} ({cluster.server_count - rackless_count:,} in {racks}, the others in unknown racks)"


def describe_storage(scenario: Scenario) -> tuple[str, ...]:
    """Return phrases for the disks, the redundancy and the placement policy; none if the scenario has no Pangu."""
    pangu = scenario.pangu
    if pangu is None:
        return ()
    cluster = scenario.cluster
    disks = f"{pluralize(cluster.disk_count, 'disk')} ({format_quantity(cluster.capacity_bytes, 'B')} in total)"
    return disks, describe_redundancy(pangu), f"placement policy {name_placement(pangu)}"


def describe_redundancy(pangu: PanguConfig) -> str:
    """Return ``3 replicas`` or ``erasure code rs-4-2``."""
    return pluralize(pangu.replicas, "replica") if pangu.code is None else f"erasure code {pangu.scheme.name}"


def name_placement(pangu: PanguConfig) -> str:
    """Return the name of the placement policy; for a user's class, without the folder of its file."""
    policy = pangu.placement if isinstance(pangu.placement, str) else pangu.placement.get("kind", "pangu")
    return PurePath(policy).name


def label_phases(timeline: Timeline) -> list[str]:
    """Return a label for each segment, such as ``r3 power loss, repair; affected: Nuwa``.

    It names the active faults and operations, the background work, and the systems without a leader or in an outage.
    """
    labels = []
    for segment in timeline.segments:
        names = [trigger.name for trigger in segment.triggers]
        names += [period.state for period in segment.periods if period.effect not in _UNAVAILABLE]
        affected = [get_system_name(period.system) for period in segment.periods if period.effect in _UNAVAILABLE]
        label = ", ".join(dict.fromkeys(names)) or "no active fault"
        labels.append(f"{label}; {AFFECTED} {', '.join(dict.fromkeys(affected))}" if affected else label)
    return labels
