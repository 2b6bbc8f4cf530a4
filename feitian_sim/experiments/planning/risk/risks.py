"""The chance and the size of a loss of data: in a year of failures, and in one power outage."""

import math
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import numpy as np
from pydantic import TypeAdapter

from feitian_sim.experiments.planning.capacity.survival import list_pieces
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import (
    RACK_LOSS_RATIO,
    UNKNOWN_RACKS,
    Assumptions,
    Missing,
    RepairOutcome,
    Risk,
)
from feitian_sim.experiments.planning.risk.default_faults import CHUNK_SERVERS, DEFAULT_FAULTS
from feitian_sim.experiments.planning.risk.estimator import LossEstimator, require_horizon_ns
from feitian_sim.experiments.planning.risk.figures import YEAR_S, apply_decreasing, compute_loss_probability
from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.fault import Fault
from feitian_sim.faults.kinds.power import RackPowerLoss
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import SECOND, YEAR, ScenarioError, Simulation
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.pangu.risk.bursts import estimate_outage
from feitian_sim.pangu.risk.config import DurabilityConfig
from feitian_sim.pangu.risk.estimates import Floats
from feitian_sim.pangu.risk.sources import EVEN, Source, compute_midpoints
from feitian_sim.pangu.risk.verdict import Finding
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.failure_sources import failure_sources, with_lasting_as_lost

#: The share of the machines that do not return after a power outage. Source: 0.5 to 1 % at Yahoo (Shvachko et al., MSST
#: 2010), once or twice a year (Cidon et al., ATC 2013).
OUTAGE_LOSS_RATIO = 0.01
#: The fault of a scenario that states no rate for the loss of racks, without its target.
_DEFAULT_RACK_LOSS = {
    "kind": "rack-power-loss",
    "rate": f"{100 * RACK_LOSS_RATIO:g}%/year",
    "duration": "1h",
    "machine_loss_probability": "100%",
    "replace_after": "1d",
}
#: The most names of a target that the assumptions list.
_MAX_NAMES = 3
#: The relative standard error at which sampling ends. Failure rates are far less certain.
_PRECISION = 0.1
#: A yearly chance from fewer effective samples may be off by more than a factor of 2.
_MIN_SAMPLES = 10


@dataclass(frozen=True, slots=True, kw_only=True)
class YearlyFaults:
    """The faults behind the annual probability of loss."""

    #: The scenario's faults that recur for a year or longer.
    stated: tuple[Fault, ...]
    #: The default loss of disks and machines, and that of racks. Each is empty if it does not apply.
    device_defaults: tuple[Fault, ...]
    rack_defaults: tuple[Fault, ...]
    has_stated_rack_loss: bool
    #: Of disks, machines and zones, the levels that none of the faults destroys by itself.
    never_lost: tuple[str, ...]

    @property
    def defaults(self) -> tuple[Fault, ...]:
        """The faults that the scenario does not state."""
        return (*self.device_defaults, *self.rack_defaults)

    def describe(self) -> tuple[str, ...]:
        """Return a phrase with the rate of each fault but the default loss of racks."""
        return tuple(map(_describe_fault, (*self.stated, *self.device_defaults)))


@dataclass(frozen=True, slots=True, kw_only=True)
class YearlyRisks:
    """The risk of a year under all its faults, and that if no rack or larger unit is lost."""

    total: Risk | Missing
    without_racks: Risk | Missing


def select_yearly_faults(loaded: Loaded) -> YearlyFaults:
    """Return the recurring faults of a scenario, and the defaults for the rates that it does not state."""
    stated = tuple(
        fault
        for fault in loaded.scenario.faults
        if fault.trigger not in ("at", "when") and (fault.until is None or fault.until >= YEAR)
    )
    scenario = with_lasting_as_lost(loaded.scenario.model_copy(update={"faults": stated}))[0]
    horizon_ns = max(YEAR, require_horizon_ns(loaded))
    stream = Simulation(scenario.seed).stream("durability")
    lost_levels = {
        fault.by for fault in scenario.faults if isinstance(fault, RackPowerLoss) and fault.machine_loss_probability == 1
    }
    try:
        found = failure_sources(replace(loaded, scenario=scenario), horizon_ns, stream)
    except ScenarioError:
        # The yearly row gives it as its reason.
        has_device_rates = True
        stated_units = {"disk", "machine"}
    else:
        sources = [source for source in found.sources if source.unit != "rack"]
        has_device_rates = bool(found.unfollowed) or any(source.effect != "outage" for source in sources)
        stated_units = {source.unit for source in sources if source.effect == "loss"}
    never_lost = [unit for unit in ("disk", "machine") if has_device_rates and unit not in stated_units]
    if scenario.cluster.zone_names and "zone" not in lost_levels:
        never_lost.append("zone")
    return YearlyFaults(
        stated=stated,
        device_defaults=() if has_device_rates else tuple(map(_create_fault, DEFAULT_FAULTS)),
        rack_defaults=() if "rack" in lost_levels else _create_rack_losses(scenario.cluster),
        has_stated_rack_loss="rack" in lost_levels,
        never_lost=tuple(never_lost),
    )


def add_default_faults(loaded: Loaded) -> Loaded:
    """Return the scenario with all its faults, and with the defaults of :func:`select_yearly_faults`."""
    faults = (*loaded.scenario.faults, *select_yearly_faults(loaded).defaults)
    return replace(loaded, scenario=loaded.scenario.model_copy(update={"faults": faults}))


def is_usual_year(loaded: Loaded) -> bool:
    """Return whether :func:`add_default_faults` gives just the faults and the horizon behind the yearly loss."""
    if loaded.scenario.operations or require_horizon_ns(loaded) < YEAR:
        return False
    return len(select_yearly_faults(loaded).stated) == len(loaded.scenario.faults)


def _create_rack_losses(cluster: ClusterConfig) -> tuple[Fault, ...]:
    """Return the default loss of racks; nothing if the cluster has one rack, or only unknown ones."""
    unknown_racks = cluster.unknown_racks
    racks = [rack for rack in cluster.rack_names if rack not in unknown_racks]
    if len(cluster.rack_names) == 1 or not racks:
        return ()
    return (_create_fault(_DEFAULT_RACK_LOSS | {"target": {"rack": racks if unknown_racks else "*", "mode": "all"}}),)


def _describe_target(fault: Fault) -> str:
    """Return the conditions of a fault's target, such as `` with machine_kind old``; empty for all chunkservers."""
    target = getattr(fault, "target", None)
    conditions = []
    for key, value in ({} if target is None else target.model_dump(exclude_defaults=True)).items():
        if key in ("mode", "value") or value == CHUNK_SERVERS.get(key):
            continue
        names = [str(name) for name in value] if isinstance(value, tuple | list) else [str(value)]
        if len(names) > _MAX_NAMES:
            names = [*names[: _MAX_NAMES - 1], f"{len(names) - _MAX_NAMES + 1} more"]
        conditions.append(key if value is True else f"{key} {' or '.join(names)}")
    return f" with {' and '.join(conditions)}" if conditions else ""


def _describe_fault(fault: Fault) -> str:
    if fault.trigger == "trace":
        rate = "as in its trace"
    elif fault.every is not None:
        rate = f"every {format_seconds(fault.every / SECOND)}"
    else:
        per_year = YEAR / fault.distribution.compute_mean() if fault.distribution else float(fault.rate or 0) * YEAR_S
        rate = f"{100 * per_year:.3g} % a year" if per_year < 1 else f"{per_year:,.3g} a year"
        if not fault.correlated:
            rate += f" per {'process' if fault.unit == 'role' else fault.unit}"
    phrase = f"{fault.name or getattr(fault, 'kind', type(fault).__name__)} {rate}{_describe_target(fault)}"
    if not hasattr(fault, "replace_after") or getattr(fault, "machine_loss_probability", None) == 0:
        return phrase
    if fault.replace_after is None:
        return f"{phrase} (not replaced)"
    return f"{phrase} (replaced after {format_seconds(fault.replace_after.compute_mean() / SECOND)})"


def _create_usual_year(loaded: Loaded) -> Loaded:
    """Return the scenario of a usual year: it has no operations, and the faults of :func:`select_yearly_faults`."""
    horizon_ns = max(YEAR, require_horizon_ns(loaded))
    config = loaded.scenario.durability or DurabilityConfig()
    faults = select_yearly_faults(loaded)
    scenario = loaded.scenario.model_copy(
        update={
            "faults": (*faults.stated, *faults.defaults),
            "operations": (),
            "durability": config.model_copy(update={"horizon": horizon_ns, "precision": _PRECISION}),
        }
    )
    return replace(loaded, scenario=scenario)


def _create_fault(keys: dict[str, Any]) -> Fault:
    fault: Fault = TypeAdapter(FaultConfig).validate_python(keys)
    return fault


def estimate_yearly_risks(design: Design, total: Risk | Missing | None = None) -> YearlyRisks:
    """Return the risks of a year with :func:`select_yearly_faults`, by failure biasing with the table's own repairs.

    They are for the layout as placed. Over a horizon of several years, each is the constant risk that gives the same
    sum. A ``total`` that the caller already has is not estimated again.
    """
    if reason := design.unbatched_reason:
        return YearlyRisks(total=total or Missing(reason), without_racks=Missing(reason))
    refined = design.refine()
    runs = refined.runs
    try:
        year = _create_usual_year(refined.loaded)
        estimator = LossEstimator(year, design.notify, runs, list_repairs=partial(_list_repairs, design))
        total = total or _estimate_risk(estimator)
        without_racks = _estimate_without_racks(estimator, total)
    except PluginError:
        raise
    except ScenarioError as error:
        return YearlyRisks(total=total or Missing(str(error)), without_racks=Missing(str(error)))
    return YearlyRisks(total=total, without_racks=without_racks)


def _list_repairs(design: Design, source: Source) -> list[tuple[float, Floats]]:
    """Return the table's repairs after a failure of ``source``; see :data:`.waits.ListRepairs`.

    There are none unless the source takes any one unit, and each repair ends by itself and has one piece to a group.
    """
    units = design.losses.units[source.unit]
    is_any_unit = source.is_single and np.array_equal(source.member >= 0, units.of_disks >= 0)
    if not is_any_unit or len(source.domain) != len(units.names):
        return []
    losses = design.losses.list_losses(source.unit).values()
    if any(loss.outcome is not RepairOutcome.REPAIRED for loss in losses) or units.shares_groups(design.runs.layout):
        return []
    repairs = []
    for loss in losses:
        if loss.weight and loss.rebuilt_bytes:
            times_s, missing_bytes = np.array(loss.curve).T
            waits_s = np.interp(compute_midpoints(EVEN), 1 - missing_bytes / missing_bytes[0], times_s)
            repairs.append((loss.weight * loss.rebuilt_bytes, waits_s))
    return repairs


def _estimate_risk(estimator: LossEstimator) -> Risk | Missing:
    """Return the risk by failure biasing. Where repairs overlap, that is a lower bound, which simulated years replace."""
    finding = estimator.reach_verdict(["biasing"]).findings["biasing"]
    if (years := estimator.simulate_busy_years(finding)) and isinstance(
        risk := compute_yearly_risk(years, estimator), Risk
    ):
        return risk
    if finding.losses is None:
        return Missing(f"failure biasing does not apply: {finding.refused}")
    return compute_yearly_risk(finding, estimator)


def _estimate_without_racks(estimator: LossEstimator, total: Risk | Missing) -> Risk | Missing:
    """Return the risk of a year in which no rack or larger unit is lost.

    It has its own samples: those of the ``total`` may all be losses of racks.
    """
    risk = _estimate_risk(estimator.exclude_rack_losses()) if estimator.rack_losses else total
    if isinstance(risk, Missing):
        return risk
    chance = risk.chance
    if isinstance(total, Risk) and (risk.left_out or not total.left_out) and chance.value > total.chance.value:
        # Fewer failures cannot lose data more often, so the excess is sampling error.
        chance = replace(chance, value=total.chance.value, low=min(chance.low, total.chance.low))
    return replace(risk, chance=chance, rack_caveat="")


def compute_yearly_risk(finding: Finding, estimator: LossEstimator) -> Risk | Missing:
    """Return the risk of a year by a finding that has losses. Its chance times its size is the expected loss."""
    losses = finding.losses
    assert losses is not None
    if losses.effective < _MIN_SAMPLES or not losses.incidents.value:
        return Missing("too few of the sampled failures lost data; more durability.cycles may help")
    per_year = YEAR_S / estimator.horizon_s
    # That every run of several years lost data says little of one year.
    is_saturated = per_year < 1 and losses.hazard.high == math.inf
    chance = compute_loss_probability((losses.incidents if is_saturated else losses.hazard) * per_year)
    size_bytes = losses.size_bytes * per_year * apply_decreasing(chance, lambda ratio: 1 / ratio)
    return Risk(
        chance=chance,
        size_bytes=size_bytes.cap_at(estimator.runs.layout.data_bytes),
        left_out=finding.left_out,
        rack_caveat=_describe_uncounted_racks(estimator),
    )


def _describe_uncounted_racks(estimator: LossEstimator) -> str:
    if estimator.rack_losses:
        return ""
    return "one rack, never lost" if len(estimator.scenario.cluster.rack_names) == 1 else UNKNOWN_RACKS


def estimate_outage_risk(design: Design, assumptions: Assumptions) -> Risk | Missing:
    """Return the risk of one power outage, after which each machine is lost independently."""
    design.notify("sampling power outages")
    layout = list_pieces(design)[0]
    assert design.config.dataset is not None
    data_bytes = design.config.dataset.bytes
    stream = Simulation(design.loaded.scenario.seed, design.run).stream("durability").child("outage placed")
    chance, lost_ratio = estimate_outage(layout, assumptions.outage_loss_ratio, _PRECISION, stream)
    size_bytes = lost_ratio * data_bytes * apply_decreasing(chance, lambda ratio: 1 / ratio)
    return Risk(chance=chance, size_bytes=size_bytes.cap_at(data_bytes))
