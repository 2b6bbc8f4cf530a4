"""The standard incidents of an assessment: what they hit, and how long their runs last.

A run without requests, the probe, finds how long the repair or the rebalancing takes. The runs under load are longer,
so that their samples and their requests are spent on the incident. If that is too short, their length is doubled.
"""

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import Any

from feitian_sim.faults.cluster_names import build_places, parse_rack
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import SECOND, YEAR, ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.units import format_duration
from feitian_sim.pangu.loads.config import WriteLoad
from feitian_sim.pangu.rebalance.none import NoRebalance
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.design_rows import RACK_LEVELS
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.source.overrides import format_replacement

#: When a standard incident happens.
START_S = 60
_START = format_duration(START_S * SECOND)
#: How long a probe waits for the end.
PROBE_S = 10 * YEAR // SECOND
MAX_DOUBLINGS = 4
AT_RISK = "pangu.time_at_risk_s"
BALANCING = "pangu.balancing_s"
#: The run under load is this much longer than the probe's repair, and has at least this length.
_SLACK = 1.75
_MIN_WINDOW_S = 600
#: What fills new machines under a policy that would leave them empty.
_GROWTH_REBALANCER = {"kind": "threshold", "threshold": "2%"}
#: The share of the data that a write load overwrites in turn. It comes on top of the dataset, so it is small.
_OVERWRITTEN = 0.01
#: The most files of such a load if no other reads them. They are all stored again between two windows of a run.
_MAX_UNREAD_FILES = 256
#: Among the incidents: the loss of a unit of every level that the cluster has.
ALL_LEVELS = "all"


class Incident(StrEnum):
    """A standard incident: the loss of a unit of a level, the smallest level first, or one more rack."""

    DISK = "disk"
    MACHINE = "machine"
    RACK = "rack"
    POWER_DOMAIN = "power_domain"
    ZONE = "zone"
    GROWTH = "growth"


def split_incident(text: str) -> tuple[Incident, str]:
    """Return the kind of ``machine`` or ``machine=ada``, and the name of the unit, if any. Raises ValueError."""
    kind, _, unit = text.partition("=")
    return Incident(kind), unit


def parse_incidents(names: str | Sequence[str]) -> tuple[str, ...]:
    """Return incidents such as ``all``, ``rack`` and ``disk=osd.3``, in the order of their kinds, each once.

    ``names`` may be one text with commas. Raises ScenarioError.
    """
    kinds = [ALL_LEVELS, *Incident]
    incidents = []
    for name in names.split(",") if isinstance(names, str) else names:
        kind, equals, unit = (part.strip() for part in str(name).partition("="))
        if kind not in kinds or (equals and (not unit or kind in (ALL_LEVELS, Incident.GROWTH))):
            raise ScenarioError(
                f"incidents: there is no standard incident {name!r}: choose from {', '.join(kinds)}, or name what is "
                "lost, as in machine=r0/m1 or disk=osd.3"
            )
        incidents.append(kind + equals + unit)
    return tuple(sorted(dict.fromkeys(incidents), key=lambda text: (kinds.index(text.partition("=")[0]), "=" in text)))


def create_loss(cluster: ClusterConfig, text: str) -> dict[str, Any]:
    """Return, as plain data, the fault of a standard incident such as ``machine`` or ``machine=ada``.

    It destroys the named unit, or else the first of its kind with the most raw capacity. Nothing replaces it.
    """
    incident, unit = split_incident(text)
    if not unit:
        capacities = _sum_capacities(cluster, incident)
        unit = max(capacities, key=capacities.__getitem__)
    if incident is Incident.DISK:
        return {"kind": "disk-fail", "at": _START, "target": {"disk": unit}, "replace_after": None}
    target = {incident.value: unit}
    if incident is not Incident.MACHINE:
        target["mode"] = "all"
    if incident in (Incident.POWER_DOMAIN, Incident.ZONE):
        # The clients there continue, so that the load is the same before and after.
        target["role"] = "pangu.chunkserver"
    return {"kind": "machine-loss", "at": _START, "target": target}


def explain_missing_unit(cluster: ClusterConfig, text: str) -> str:
    """Explain why a cluster has no unit that a standard incident could hit; empty if it has one."""
    incident, unit = split_incident(text)
    if incident is Incident.ZONE and not cluster.zone_names:
        return "the cluster has no zones: set cluster.zones.count, or add the column zone to cluster.machine_list"
    if incident in (*RACK_LEVELS, Incident.GROWTH) and cluster.unknown_racks:
        return cluster.explain_unknown_racks()
    if not unit:
        return ""
    where = build_places(cluster, {})
    names = tuple(_sum_capacities(cluster, incident))
    count = sum(where.is_called(name, unit) for name in names)
    if count > 1:
        return f"{unit!r} matches {count} {incident}s: name one, or state a fault under conditions"
    return "" if count else describe_unknown(incident, unit, where.shorten(names))


def _sum_capacities(cluster: ClusterConfig, incident: Incident) -> Counter[str]:
    """Return the raw bytes of each disk, machine, rack, power domain or zone, by name."""
    zones = dict(zip(cluster.rack_names, cluster.rack_zones, strict=True))
    zone_names = cluster.zone_names
    power_domains = build_places(cluster, {}).power_domain_of
    capacities: Counter[str] = Counter()
    for name, kind in cluster.inventory.list_servers():
        if incident is Incident.DISK:
            for index, disk in enumerate(kind.machine.disk_configs):
                capacities[f"{name}/d{index}"] = disk.capacity
        elif incident is Incident.POWER_DOMAIN:
            capacities[power_domains[parse_rack(name)]] += kind.machine.capacity_bytes
        elif incident is Incident.ZONE:
            capacities[zone_names[zones[parse_rack(name)]]] += kind.machine.capacity_bytes
        else:
            capacities[parse_rack(name) if incident is Incident.RACK else name] += kind.machine.capacity_bytes
    return capacities


def list_rebalancer_settings(loaded: Loaded) -> list[str]:
    """Return the override that adds a rebalancer, if neither the placement nor a stated one fills new machines."""
    placement = loaded.create_policy("pangu.placement")
    if (placement is not None and placement.computes) or not isinstance(
        loaded.create_policy("pangu.rebalance"), NoRebalance
    ):
        return []
    return [format_replacement("pangu.rebalance", _GROWTH_REBALANCER)]


def choose_window_s(probed_s: float) -> float:
    """Return the seconds to simulate under load after an incident whose copies are expected to take ``probed_s``."""
    return max(_MIN_WINDOW_S, _SLACK * probed_s)


def list_time_settings(window_s: float, *, samples: int, start_s: int = START_S) -> tuple[str, ...]:
    """Return the overrides for a run that measures the ``window_s`` seconds from ``start_s``."""
    end_s = start_s + math.ceil(window_s)
    return f"warmup={start_s}s", f"duration={end_s}s", f"sample_every={end_s // samples}s"


def is_unfinished(metrics: Mapping[str, float], duration_metric: str = AT_RISK) -> bool:
    """Return whether a run ended before the work that ``duration_metric`` times."""
    return isinstance(metrics.get(duration_metric), AtLeast)


def count_overwritten_files(scenario: Scenario, writer: WriteLoad, data_bytes: int) -> int:
    """Return the ``overwrite_after`` with which a write load does not fill the disks, however long the run is."""
    files = math.ceil(_OVERWRITTEN * data_bytes / writer.file_size.compute_mean())
    is_unread = all(getattr(other, "over", "dataset") == "dataset" for other in scenario.load)
    return min(files, _MAX_UNREAD_FILES) if is_unread else files
