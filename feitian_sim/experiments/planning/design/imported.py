"""What the flags and the stretch mode of an imported Ceph cluster change in its assessment, or withhold from it."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from feitian_sim.experiments.planning.model import Missing, Survival, UnitLoss
from feitian_sim.pangu.crush.flags import FLAGS, Falsified
from feitian_sim.pangu.crush.map_file import MapFile
from feitian_sim.pangu.risk.hierarchy import number_domains
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.peering import count_peering_safe_losses
from feitian_sim.scenario import Loaded


def find_withheld(loaded: Loaded, kind: Falsified) -> Missing | None:
    """Return why the scenario has no results of this kind; None if it has."""
    map_file = _find_map(loaded)
    if map_file is None:
        return None
    if names := _list_flags(map_file, kind):
        return Missing(_explain(names[0]))
    return Missing(map_file.peering.describe()) if kind is Falsified.REQUESTS and map_file.peering else None


def withhold_times(
    loaded: Loaded, incidents: Mapping[str, Sequence[UnitLoss]]
) -> Iterator[tuple[str, tuple[UnitLoss, ...]]]:
    """Yield the incidents, without the times of repairs that a flag prevents.

    A named disk or machine keeps its times if the flags are only on other OSDs. The fills after a repair stay: they are
    those once the flags are unset.
    """
    map_file = _find_map(loaded)
    for incident, losses in incidents.items():
        names = [] if map_file is None else _list_flags(map_file, Falsified.REPAIRS)
        if map_file is not None and "=" in incident:
            names = [name for name in names if not all(_is_spared(map_file, name, loss) for loss in losses)]
        yield incident, tuple(replace(loss, withheld_reason=_explain(names[0])) if names else loss for loss in losses)


def limit_availability(loaded: Loaded, levels: Sequence[Survival], layout: Layout) -> Iterator[Survival]:
    """Yield the levels, with the failures without an outage that the flags and the rule of peering leave."""
    map_file = _find_map(loaded)
    if map_file is None:
        yield from levels
        return
    blocked = {what for name in map_file.flags for what in FLAGS[name].blocked}
    peering = map_file.peering
    domains = {} if peering is None else number_domains(layout.view, layout.server_of)
    for survival in levels:
        bounds = [(survival.tolerated_available, what) for what in survival.limited_by] + [(0, what) for what in blocked]
        if peering is not None:
            tolerated = count_peering_safe_losses(
                layout.rows,
                domains[peering.level],
                domains[survival.level],
                min_sites=peering.min_sites,
                excuses_lost_site=peering.excuses_lost_site,
            )
            bounds += [(tolerated, "reads"), (tolerated, "writes")]
        available = min(bound for bound, _ in bounds)
        yield replace(
            survival,
            tolerated_available=available,
            limited_by=tuple(sorted({what for bound, what in bounds if bound == available})),
            # The monitors of a stretched cluster also have a site without disks, which Pangu's masters lack.
            quorums=survival.quorums if peering is None else (),
        )


def _find_map(loaded: Loaded) -> MapFile | None:
    pangu = loaded.scenario.pangu
    return None if pangu is None or pangu.imported_pools is None else pangu.imported_pools.file


def _list_flags(map_file: MapFile, kind: Falsified) -> list[str]:
    return [name for name in map_file.flags if kind in FLAGS[name].falsified]


def _explain(name: str) -> str:
    return f"the cluster has {name} set: {FLAGS[name].consequence}"


def _is_spared(map_file: MapFile, name: str, loss: UnitLoss) -> bool:
    """Return whether the lost unit is known to have no OSD with the flag."""
    flagged_ids = set(map_file.flags[name])
    if not flagged_ids or loss.level not in ("disk", "machine"):
        return False
    unit = loss.unit.rpartition("/")[2]
    lost_ids = {number for number, device in map_file.devices.items() if unit in (f"osd.{number}", device.machine)}
    return bool(lost_ids) and lost_ids.isdisjoint(flagged_ids)
