"""The chance and the size of a loss of data: in a year of failures, and in one power outage."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assumptions, Missing, Risk
from feitian_sim.experiments.assessment.survival import list_pieces
from feitian_sim.experiments.losses.estimator import LossEstimator, checked_horizon_ns
from feitian_sim.experiments.losses.figures import YEAR_S, any_loss, falling
from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.fault import Fault
from feitian_sim.kernel import SECOND, YEAR, ScenarioError, Simulation
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.pangu.durability.config import DurabilityConfig
from feitian_sim.pangu.durability.outage import estimate_loss_chance, estimate_lost_ratio
from feitian_sim.pangu.durability.table import PieceTable
from feitian_sim.pangu.durability.verdict import Finding
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.failure_sources import failure_sources, with_lasting_as_lost

#: The share of the machines that do not return after a power outage. Source: 0.5 to 1 % at Yahoo (Shvachko et al., MSST
#: 2010), once or twice a year (Cidon et al., ATC 2013).
OUTAGE_LOSS_RATIO = 0.01
_SERVERS = {"role": "pangu.chunkserver", "mode": "all"}
#: The faults of a scenario that states none, as they are written in a file. Disks: 1.57 % (Backblaze, 2024), and 2 to 4 %
#: (Schroeder and Gibson, FAST 2007). Machines: an assumption; SimEDC has 10 %.
DEFAULT_FAULTS: tuple[dict[str, Any], ...] = (
    {"kind": "machine-loss", "rate": "1%/year", "replace_after": "1d", "target": _SERVERS},
    {"kind": "disk-fail", "rate": "2%/year", "replace_after": "1d", "target": _SERVERS},
)
#: The most names of a target that the assumptions list.
_MAX_NAMES = 3
#: The relative standard error at which sampling ends. Failure rates are far less certain.
_PRECISION = 0.1
#: A yearly chance from fewer effective samples may be off by more than a factor of 2.
_MIN_SAMPLES = 10


def describe_faults(loaded: Loaded) -> tuple[tuple[str, ...], bool]:
    """Return a phrase for each fault behind the yearly loss, and whether the scenario states those that destroy data."""
    yearly, has_stated = _select_yearly_faults(loaded)
    return tuple(map(_describe_fault, yearly.scenario.faults)), has_stated


def is_usual_year(loaded: Loaded) -> bool:
    """Return whether the scenario as it is written has just the faults and the horizon behind the yearly loss."""
    if loaded.scenario.operations or checked_horizon_ns(loaded) < YEAR:
        return False
    yearly, has_stated = _select_yearly_faults(loaded)
    return has_stated and len(yearly.scenario.faults) == len(loaded.scenario.faults)


def _describe_target(fault: Fault) -> str:
    """Return the conditions of a fault's target, such as `` with machine_kind old``; empty for all chunkservers."""
    target = getattr(fault, "target", None)
    conditions = []
    for key, value in ({} if target is None else target.model_dump(exclude_defaults=True)).items():
        if key in ("mode", "value") or value == _SERVERS.get(key):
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
        per_year = YEAR / fault.distribution.expected() if fault.distribution else float(fault.rate or 0) * YEAR_S
        rate = f"{100 * per_year:.3g} % a year" if per_year < 1 else f"{per_year:,.3g} a year"
        if not fault.correlated:
            rate += f" per {'process' if fault.unit == 'role' else fault.unit}"
    phrase = f"{fault.name or getattr(fault, 'kind', type(fault).__name__)} {rate}{_describe_target(fault)}"
    if not hasattr(fault, "replace_after") or getattr(fault, "machine_loss_probability", None) == 0:
        return phrase
    if fault.replace_after is None:
        return f"{phrase} (not replaced)"
    return f"{phrase} (replaced after {format_seconds(fault.replace_after.expected() / SECOND)})"


def _select_yearly_faults(loaded: Loaded) -> tuple[Loaded, bool]:
    """Return the scenario of a usual year, and whether it needs no default faults.

    It has no operations, and only the faults that recur for a year or longer.
    """
    horizon_ns = max(YEAR, checked_horizon_ns(loaded))
    config = loaded.scenario.durability or DurabilityConfig()
    recurring = tuple(
        fault
        for fault in loaded.scenario.faults
        if fault.trigger not in ("at", "when") and (fault.until is None or fault.until >= YEAR)
    )
    scenario = loaded.scenario.model_copy(
        update={
            "faults": recurring,
            "operations": (),
            "durability": config.model_copy(update={"horizon": horizon_ns, "precision": _PRECISION}),
        }
    )
    stream = Simulation(scenario.seed).stream("durability")
    try:
        found = failure_sources(replace(loaded, scenario=with_lasting_as_lost(scenario)[0]), horizon_ns, stream)
        has_stated = bool(found.unfollowed) or any(source.effect != "outage" for source in found.sources)
    except ScenarioError:
        # The yearly row gives it as its reason.
        has_stated = True
    if not has_stated:
        scenario = scenario.model_copy(update={"faults": (*recurring, *map(_create_fault, DEFAULT_FAULTS))})
    return replace(loaded, scenario=scenario), has_stated


def _create_fault(keys: dict[str, Any]) -> Fault:
    fault: Fault = TypeAdapter(FaultConfig).validate_python(keys)
    return fault


def estimate_yearly_risk(design: Design) -> Risk | Missing:
    """Return the risk of a year with the faults of :func:`describe_faults`, by failure biasing with simulated repairs.

    It is for the layout as placed. Over a horizon of several years, it is the constant risk that gives the same total.
    """
    if reason := design.unbatched_reason:
        return Missing(reason)
    runs = design.runs
    try:
        estimator = LossEstimator(_select_yearly_faults(design.loaded)[0], design.notify, runs, simulates_years=False)
        finding = estimator.verdict(["biasing"]).findings["biasing"]
    except PluginError:
        raise
    except ScenarioError as error:
        return Missing(str(error))
    if finding.losses is None:
        return Missing(f"failure biasing does not apply: {finding.refused}")
    return compute_yearly_risk(finding, estimator)


def compute_yearly_risk(finding: Finding, estimator: LossEstimator) -> Risk | Missing:
    """Return the risk of a year by a finding that has losses. Its chance times its size is the expected loss."""
    losses = finding.losses
    assert losses is not None
    if losses.effective < _MIN_SAMPLES or not losses.incidents.value:
        return Missing("too few of the sampled failures lost data; more durability.cycles may help")
    per_year = YEAR_S / estimator.horizon_s
    # That every run of several years lost data says little of one year.
    is_saturated = per_year < 1 and losses.hazard.high == math.inf
    chance = any_loss((losses.incidents if is_saturated else losses.hazard) * per_year)
    size_bytes = losses.size_bytes * per_year * falling(chance, lambda ratio: 1 / ratio)
    return Risk(chance=chance, size_bytes=size_bytes.capped(estimator.runs.layout.data_bytes), left_out=finding.left_out)


def estimate_outage_risk(design: Design, assumptions: Assumptions) -> Risk | Missing:
    """Return the risk of one power outage, after which each machine is lost independently."""
    design.notify("sampling power outages")
    layout = list_pieces(design)[0]
    assert design.config.dataset is not None
    data_bytes = design.config.dataset.bytes
    table = PieceTable(layout.scheme, layout.rows, layout.lengths, layout.view.count, layout.weight)
    stream = Simulation(design.loaded.scenario.seed, design.run).stream("durability").child("outage placed")
    chance = estimate_loss_chance(table, assumptions.outage_loss_ratio, _PRECISION, stream.child("chance"))
    lost_bytes = estimate_lost_ratio(table, assumptions.outage_loss_ratio, stream.child("size")) * data_bytes
    size_bytes = lost_bytes * falling(chance, lambda ratio: 1 / ratio)
    return Risk(chance=chance, size_bytes=size_bytes.capped(data_bytes))
