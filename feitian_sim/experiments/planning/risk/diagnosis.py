"""Explains an estimate of losses: what repairs waited for, notes on the causes, and the traffic of repairs.

Each function takes an estimator that has reached its verdict.
"""

import math
from collections.abc import Iterator, Sequence

import numpy as np

from feitian_sim.experiments.bottleneck import Bottleneck, repair_bottleneck
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import LOSS_METRICS, YEAR_S
from feitian_sim.experiments.planning.risk.rare_repairs import measure_repairs
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.pangu.metrics.bottleneck import format_metric_id
from feitian_sim.pangu.recovery.repair_limits import DISK_SPACE, LIMITS, NO_TARGET, compute_shares
from feitian_sim.pangu.risk.config import Method
from feitian_sim.pangu.risk.estimates import ZERO, Estimate
from feitian_sim.pangu.risk.low_fill import LOW_FILL
from feitian_sim.pangu.risk.sources import Source
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads

#: A note reports blocked repair from this share of the incidents on.
_NOTABLE = 0.01
#: With fewer spare servers than this, a note says that operations may change their number.
_FEW_SPARES = 8
_REPLACE_AFTER = "faults.replace_after"


def find_bottleneck(estimator: LossEstimator, method: Method | None) -> Bottleneck | None:
    """Return what the repairs behind a method's estimate waited for; None if they mostly ran, or there were none.

    For plain simulation of frequent failures it comes from the simulated runs.
    Otherwise it comes from the probes, and from the model of repairs that wait for a replacement server.
    """
    replacement_ratio = estimator.blocked.replacement_ratio if estimator.blocked_share and estimator.blocked else 0.0
    share = estimator.blocked_share * replacement_ratio + (1 - estimator.blocked_share) * estimator.displaced_share
    if method != "plain" and share > 0.5:
        return Bottleneck("replacement", round(share, 4), _REPLACE_AFTER)
    if estimator.config.repair is not None:
        return None
    of_runs_s = [outcome.limit_durations_s for outcome in estimator.outcomes if any(outcome.limit_durations_s)]
    of_probes_s = [durations_s for durations_s in estimator.prober.limits_s if any(durations_s)]
    bottleneck = _find_binding_limit((of_runs_s or of_probes_s) if method == "plain" else (of_probes_s or of_runs_s))
    if (repairs := estimator.estimate_rare_repairs()) is not None:
        bottleneck = _find_binding_limit([repairs.limit_shares])
    is_replaced = any(source.effect == "loss" and source.mean_replace_s < math.inf for source in estimator.faults.sources)
    if bottleneck is not None and bottleneck.key in (LIMITS[NO_TARGET].key, LIMITS[DISK_SPACE].key) and is_replaced:
        return Bottleneck("replacement", bottleneck.share, _REPLACE_AFTER)
    return bottleneck


def diagnose(estimator: LossEstimator, bottleneck: Bottleneck | None) -> Iterator[Diagnostic]:
    """Yield how the scenario was interpreted, and what causes the losses."""
    scenario = estimator.scenario
    spares = estimator.cluster.spares
    yield from estimator.warnings
    if select_simulated_loads(scenario):
        message = "the nines assume steady client traffic: peaks, which slow repairs more, are left out"
        yield _create_note("mean-load", message)
    if estimator.fill_ratio < LOW_FILL:
        message = f"the disks are less than {100 * LOW_FILL:g} % full, and fuller ones lose more data: see pangu.dataset"
        yield _create_note("low-fill", message)
    if scenario.operations and spares.count < _FEW_SPARES:
        yield _create_note(
            "constant-spares",
            f"counting and failure biasing take the {spares.count} spare servers of the start for the whole "
            "horizon, whatever the operations add or remove",
        )
    if estimator.blocked_share >= _NOTABLE:
        assert estimator.blocked is not None
        yield _create_note(
            "blocked-repair",
            f"{estimator.blocked_share:.0%} of the losses occur while repairs wait for a replacement (replace_after) or "
            f"refill it, which is {format_quantity(estimator.blocked.blocked_ratio, 'ratio')} of the time: the data "
            f"needs {spares.needed} of the {pluralize(len(spares.servers), 'server')}",
        )
    if estimator.displaced_share >= _NOTABLE:
        yield _create_note(
            "displaced-data",
            f"{estimator.displaced_share:.0%} of the losses occur while a zone, rack or host is out and the others "
            "cannot keep the data apart, or while repairs have left the data crowded",
        )
    if (ratio := _measure_detection(estimator, bottleneck)) > 0.5:
        message = f"detecting lost servers takes {100 * ratio:.0f} % of the time degraded (pangu.heartbeat.timeout)"
        yield _create_note("slow-detection", message)


def _measure_detection(estimator: LossEstimator, bottleneck: Bottleneck | None) -> float:
    """Return the share of the time degraded that passes before a loss is detected; 0 if it is unknown."""
    if bottleneck is not None and bottleneck.key == _REPLACE_AFTER:
        # The waits below exclude the wait for a replacement.
        return 0.0
    repaired = [outcome.recovery_mean_s for outcome in estimator.outcomes if outcome.repaired_pieces]
    timeout_s, sources = estimator.cluster.pangu.heartbeat.timeout / SECOND, estimator.faults.sources
    if estimator.prober.limits_s:
        waits_s = [float(np.median(quantiles[0])) for quantiles in estimator.waits.quantiles_s]
    elif repaired:
        waits_s = [float(np.mean(repaired)) + timeout_s * (source.unit != "disk") for source in sources]
    else:
        return 0.0
    return _compute_detection_ratio(sources, waits_s, timeout_s)


def _create_note(code: str, message: str) -> Diagnostic:
    return Diagnostic(code=code, severity=Severity.NOTE, message=message, metrics=LOSS_METRICS)


def compute_run_figures(estimator: LossEstimator) -> dict[str, Estimate]:
    """Return the :data:`.figures.OF_RUNS` metrics by name; only the fill if nothing was simulated."""
    found = {}
    if estimator.outcomes:
        per_year = YEAR_S / estimator.horizon_s
        repairs = estimator.estimate_rare_repairs() or measure_repairs(estimator.outcomes)
        found["durability.repair_read_bytes"] = repairs.read_bytes * per_year
        if not estimator.scenario.cluster.unknown_racks:
            found["durability.cross_rack_bytes"] = repairs.cross_rack_bytes * per_year
        if repairs.wait_s is not None:
            found["durability.repair_after_detection_s"] = repairs.wait_s
        if (zones := estimator.scenario.cluster.zones) is not None:
            crossed = repairs.cross_zone_bytes * per_year
            found["durability.cross_zone_bytes"] = crossed
            found["durability.cross_zone_usd"] = (
                crossed * (zones.transfer_gb_usd / 1e9) if zones.transfer_gb_usd else ZERO
            )
    return {**found, "durability.fill_ratio": Estimate.exact(estimator.fill_ratio)}


def _find_binding_limit(durations_s: Sequence[Sequence[float]]) -> Bottleneck | None:
    """Return the longest wait of repair, averaged over simulations; None if copies ran for longer.

    ``durations_s`` has one row per simulation, with the time of repair that counted for each of ``LIMITS``.
    """
    shares = [compute_shares(row) for row in durations_s if any(row)]
    if not shares:
        return None
    means = [round(float(share), 4) for share in np.array(shares).mean(axis=0)]
    return repair_bottleneck({format_metric_id(limit): share for limit, share in zip(LIMITS, means, strict=True)})


def _compute_detection_ratio(sources: Sequence[Source], waits_s: Sequence[float], timeout_s: float) -> float:
    """Return the share that failure detection takes of the time for which replicas or fragments are missing.

    ``waits_s`` is the time from a failure to its repair, for each failure source. A failed disk is detected immediately.
    """
    detection_s = at_risk_s = 0.0
    for source, wait_s in zip(sources, waits_s, strict=True):
        if source.effect != "loss" or not math.isfinite(wait_s):
            continue
        # The expected number of times that a piece is lost to this source.
        losses = source.expected_failures * float(np.mean(source.member >= 0))
        at_risk_s += losses * wait_s
        detection_s += losses * min(wait_s, timeout_s) * (source.unit != "disk")
    return detection_s / at_risk_s if at_risk_s else 0.0
