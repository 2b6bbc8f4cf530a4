"""Reads the stretch mode of ``ceph report``, or the rule of peering of a single stretch pool, and the tiebreaker.

Sources: "Stretch Clusters" and "Individual Stretch Pools" in the Ceph documentation.
"""

import re
from collections.abc import Mapping, Set
from dataclasses import dataclass

from feitian_sim.experiments.importers.crush_rule import Location
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import format_first_names
from feitian_sim.pangu.crush.flags import Falsified
from feitian_sim.pangu.crush.map_file import Peering, SiteLevel

#: Source: Ceph, ``mon_stretch_pool_min_size``. Degraded stretch mode halves it.
_HEALTHY_MIN_SIZE = 2
#: Stretch mode has exactly two sites with OSDs.
_SITE_COUNT = 2


@dataclass(frozen=True, kw_only=True)
class Stretch:
    """What a report says about the sites across which the groups of a pool must peer."""

    #: Whether the whole cluster is in stretch mode. A single stretch pool gets no degraded mode.
    is_mode: bool
    #: ``degraded`` or ``recovering``; empty if it is healthy.
    state: str
    #: The field with the id of the sites' type of bucket.
    barrier: Field
    #: The sites that a group needs when the cluster is healthy.
    min_sites: int

    def heal_min_size(self, min_size: int | None) -> int | None:
        """Return the ``min_size`` that Ceph restores when the lost site has recovered."""
        return max(min_size or 0, _HEALTHY_MIN_SIZE) if self.state else min_size


def read_stretch(report: Field, pool: Field) -> Stretch | None:
    """Return None unless the ``pool`` is stretched. Raises ScenarioError."""
    mode = report["osdmap"]["stretch_mode"]
    count = pool["peering_crush_bucket_count"].read_integer(0)
    is_mode = any([mode["stretch_mode_enabled"].value, report["monmap"]["stretch_mode"].value])
    if not is_mode and not count:
        return None
    states = [state for state in ("recovering", "degraded") if mode[f"{state}_stretch_mode"].read_integer(0)]
    barriers = [field for field in (pool["peering_crush_bucket_barrier"], mode["stretch_mode_bucket"]) if field.value]
    return Stretch(
        is_mode=is_mode,
        state=states[0] if is_mode and states else "",
        barrier=barriers[0] if barriers else pool["peering_crush_bucket_barrier"],
        min_sites=max(count, mode["stretch_bucket_count"].read_integer(0), _SITE_COUNT) if is_mode else count,
    )


def import_peering(
    report: Field, stretch: Stretch, levels: Mapping[str, SiteLevel], located: Mapping[int, Location], result: Imported
) -> Peering:
    """Return the rule of peering, and account for it. ``levels``: what the types of buckets are in the scenario.

    Raises ScenarioError if the sites are no failure domains there.
    """
    type_id = stretch.barrier.read_integer()
    types = report["crushmap"]["types"].index_by("type_id")
    buckets = report["crushmap"]["buckets"].index_by("type_id")
    if type_id not in types and type_id not in buckets:
        stretch.barrier.raise_expected("the type of the stretched sites, as an id in crushmap.types")
    kind = (types[type_id]["name"] if type_id in types else buckets[type_id]["type_name"]).read_string()
    sites = {location[kind] for location in located.values() if kind in location}
    if kind not in levels or len(sites) < stretch.min_sites:
        stretch.barrier.fail(
            f"the pool is stretched over {stretch.min_sites} buckets of type {kind:.60}, but its rule does not spread it "
            "over as many. Such a stretch pool cannot be simulated: choose another pool with --pool"
        )
    peering = Peering(
        level=levels[kind],
        min_sites=stretch.min_sites,
        excuses_lost_site=stretch.is_mode and _account_for_monitors(report, kind, sites, result),
    )
    result.warnings.append(
        f"With the sites {format_first_names(sorted(sites))}, {peering.describe()}. `feitian assess` counts that among "
        f"the failures without an outage, and withholds {Falsified.REQUESTS} and the quorums of Pangu's masters. A run "
        "does not simulate it, nor a tiebreaker."
    )
    if stretch.state:
        result.opening += (
            f"The cluster is in {stretch.state} stretch mode: one site serves requests alone, with a lower min_size. The "
            f"scenario has both sites, and the min_size of at least {_HEALTHY_MIN_SIZE} that Ceph then restores.",
        )
    return peering


def _account_for_monitors(report: Field, kind: str, sites: Set[str], result: Imported) -> bool:
    """Return whether a majority of the monitors survives the loss of any one of the ``sites``, and account for that."""
    monmap = report["monmap"]
    tiebreaker = monmap["tiebreaker_mon"].read_string("")
    monitors = monmap["mons"].list_items(optional=True)
    monitor_sites = [_read_site(monitor, kind) for monitor in monitors]
    named = f"The tiebreaker {tiebreaker:.60}" if tiebreaker else "A tiebreaker"
    if not any(monitor_sites):
        result.assumed.append(f"{named} is at a third site, so the monitors keep their quorum if a site is lost.")
        return True
    fatal = [site for site in sorted(sites) if 2 * monitor_sites.count(site) >= len(monitors)]
    if fatal:
        result.warnings.append(
            f"{named} does not save the quorum: without {format_first_names(fatal)}, no majority of the {len(monitors)} "
            "monitors is left, and the cluster stops."
        )
        return False
    result.read.append(f"{named} lets the {len(monitors)} monitors keep their quorum if a site is lost.")
    ranks = [rank.value for rank in report["quorum"].list_items(optional=True)]
    if absent := [monitor["name"].read_string() for monitor in monitors if ranks and monitor["rank"].value not in ranks]:
        result.warnings.append(
            f"Monitors that are out of the quorum: {format_first_names(absent)}. The results hold once they are back. "
            "Until then, the loss of a site can stop the cluster."
        )
    return True


def _read_site(monitor: Field, kind: str) -> str:
    """Return the monitor's bucket of this type, from a location such as ``{datacenter=east,rack=a}``; "" if none."""
    location: dict[str, str] = dict(re.findall(r"([^\s{},=]+)=([^\s{},]+)", monitor["crush_location"].read_string("")))
    return location.get(kind, "")
