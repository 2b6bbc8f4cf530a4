"""The rebalancing after a rack is added. A run without load finds how long it takes, and so sizes the run under load."""

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import (
    list_run_settings,
    observe,
    observe_to_end,
    reload,
    reload_steady,
    share_layout,
)
from feitian_sim.experiments.planning.model import Growth, Missing, RepairOutcome
from feitian_sim.experiments.studies.incidents import (
    BALANCING,
    PROBE_S,
    START_S,
    is_unfinished,
    list_rebalancer_settings,
    list_time_settings,
)
from feitian_sim.hardware.config import AddedMachines
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.shortfall import find_shortfall, format_remedy
from feitian_sim.pangu.config.throttle import ThrottleConfig
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.source.overrides import format_replacement

_MOVED = "pangu.moved_bytes"
_IMBALANCE = "pangu.used_spread_ratio"
_VALUES = (_MOVED, BALANCING, _IMBALANCE)


def measure_growth(design: Design) -> Growth | Missing:
    """Return what is moved, under the scenario's loads, after a rack joins; see :func:`derive_growth`."""
    design.notify("simulating the addition of a rack")
    try:
        growing = derive_growth(design)
        with share_layout(design):
            probe_settings = ("load=[]", "pangu.scrub=null", *list_time_settings(PROBE_S, samples=2))
            record = observe(growing, design.run, probe_settings, () if growing.scenario.load else _VALUES).record
            if is_unfinished(record.metrics, "pangu.balance_moved_bytes"):
                return Missing("the rebalancing never ends")
            if growing.scenario.load and (idle_s := record.metrics.get(BALANCING)):
                record = observe_to_end(growing, design.run, idle_s, BALANCING, _VALUES).record
    except PluginError:
        raise
    except ScenarioError as error:
        return Missing(f"no rack can be added: {error}")
    if shortfall := find_shortfall(record.shortfalls, *_VALUES):
        return Missing(f"{shortfall.reason}: {format_remedy(shortfall)}")
    if is_unfinished(record.metrics, BALANCING):
        return Missing("the loads keep the rebalancing from ending", RepairOutcome.UNFINISHED)
    return Growth(
        moved_bytes=round(record.metrics.get(_MOVED, 0)),
        balancing_s=record.metrics.get(BALANCING, 0.0),
        imbalance_ratio=record.metrics[_IMBALANCE],
    )


def derive_growth(design: Design) -> Loaded:
    """Return the scenario in which a rack of the largest machines joins, or of those that ``cluster.added`` adds.

    A design that would leave the rack empty gets a rebalancer. Raises ScenarioProblems.
    """
    loaded = design.loaded
    return reload_steady(
        loaded,
        *list_run_settings(design, _VALUES),
        *list_time_settings(PROBE_S, samples=2),
        *_list_rack_settings(loaded),
        *_list_rebalance_settings(loaded),
    )


def _list_rack_settings(loaded: Loaded) -> list[str]:
    cluster = loaded.scenario.cluster
    added = cluster.added or AddedMachines()
    settings = [f"cluster.added.racks={added.racks + 1}"]
    largest = max((kind for _, kind in cluster.inventory.list_servers()), key=lambda kind: kind.machine.capacity_bytes)
    if largest.name and not (added.kind or added.racks or added.machines):
        settings.append(format_replacement("cluster.added.kind", largest.name))
    grown = reload(loaded, *settings, lint=False).scenario.cluster
    (rack,) = set(grown.rack_names) - set(cluster.rack_names)
    operation = {"kind": "machine-add", "at": f"{START_S}s", "target": {"rack": rack}}
    return [*settings, format_replacement("operations", [operation])]


def _list_rebalance_settings(loaded: Loaded) -> list[str]:
    """Return the overrides with which every policy fills a new rack, within the limits of rebalancing."""
    assert loaded.scenario.pangu is not None
    placement = loaded.create_policy("pangu.placement")
    rebalancer = loaded.create_policy("pangu.rebalance")
    if placement is not None and placement.backfills:
        # Backfills have the limits of repair, of which there is none in this incident.
        limits = loaded.scenario.pangu.compute_rebalance_limits(rebalancer or ThrottleConfig())
        if limits.bandwidth and limits.per_server:
            # Each of these gets only its slot's part of the bandwidth, and a server fills about one slot for each disk.
            cluster = loaded.scenario.cluster
            disks = max(1, cluster.disk_count // cluster.inventory.with_disks[0])
            limits = limits.model_copy(update={"per_server": min(limits.per_server, disks)})
        return [format_replacement(f"pangu.repair.{key}", value) for key, value in limits.model_dump(mode="json").items()]
    return list_rebalancer_settings(loaded)
