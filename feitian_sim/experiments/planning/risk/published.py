"""Computes individual durability metrics for ``feitian validate``, each by the method requested for it."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import YEAR_S, apply_decreasing, compute_loss_probability
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.risk.domain_losses import compute_rack_risks
from feitian_sim.pangu.risk.estimates import Estimate, Floats, Losses
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.measures import measure_apart_ratio
from feitian_sim.pangu.risk.verdict import NAMES
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.batched import Outcome
from feitian_sim.scenario.validation_config import OF_LOSSES, DurabilityEstimate


@dataclass(frozen=True, slots=True)
class Estimated:
    """An estimate and the name of its method.

    If the result was rejected, ``amount`` is None and ``method`` includes the reason.
    """

    amount: Estimate | None
    method: str


def _list_servers(estimator: LossEstimator) -> Layout:
    return replace(estimator.layout, rows=estimator.runs.layout.build_server_table(), unit_bytes=1, is_by_disk=False)


def _count_colliding_pairs(layout: Layout) -> float:
    counts = layout.copysets[1]
    return float((counts * (counts - 1) // 2).sum())


def _estimate_pieces_per_server(layout: Layout) -> Floats:
    return layout.used_bytes[layout.servers] / layout.mean_piece_bytes


_OF_LAYOUT: Mapping[str, Callable[[Layout], float]] = {
    "copysets": lambda layout: len(layout.copysets[0]),
    "colliding-pairs": _count_colliding_pairs,
    "scatter-width": lambda layout: layout.scatter_widths.mean(),
    "racks-apart-share": lambda layout: measure_apart_ratio(layout, layout.view.rack),
    "one-rack-share": lambda layout: compute_rack_risks(layout)[0].expected_chunks / layout.chunks,
    "two-racks-any-loss": lambda layout: compute_rack_risks(layout)[1].any_loss_ratio,
    "two-racks-share": lambda layout: compute_rack_risks(layout)[1].expected_chunks / layout.chunks,
    "pieces-mean": lambda layout: _estimate_pieces_per_server(layout).mean(),
    "pieces-sd": lambda layout: _estimate_pieces_per_server(layout).std(),
    "pieces-relative-sd": lambda layout: (
        _estimate_pieces_per_server(layout).std() / _estimate_pieces_per_server(layout).mean()
    ),
    "pieces-max-over-mean": lambda layout: (
        _estimate_pieces_per_server(layout).max() / _estimate_pieces_per_server(layout).mean()
    ),
    "pieces-max-minus-mean": lambda layout: (
        _estimate_pieces_per_server(layout).max() - _estimate_pieces_per_server(layout).mean()
    ),
}
_OF_RUNS: Mapping[str, Callable[[Outcome], float]] = {
    "repair-time": lambda outcome: outcome.recovery_max_s,
    "repaired-bytes": lambda outcome: outcome.repaired_bytes,
    "cross-rack-share": lambda outcome: outcome.cross_rack_bytes / max(outcome.read_bytes, 1),
}


class Estimator:
    """Computes durability estimates for successive variants, reusing the data placement if it is unchanged."""

    def __init__(self) -> None:
        self._last: LossEstimator | None = None

    def compute_estimates(self, loaded: Loaded, wanted: Sequence[DurabilityEstimate]) -> list[Estimated]:
        """Compute the ``wanted`` durability estimates for a scenario, in the given order.

        Raises ScenarioError if a count of the layout is wanted and the table has weighted rows.
        """
        last, self._last = self._last, None
        runs = None
        if last is not None and all(
            getattr(last.scenario, key) == getattr(loaded.scenario, key)
            for key in ("seed", "cluster", "pangu", "operations")
        ):
            runs = last.runs
        del last
        estimator = self._last = LossEstimator(loaded, runs=runs)
        if estimator.layout.weight > 1 and any(estimate.method == "layout" for estimate in wanted):
            raise ScenarioError(
                f"{loaded.path}: method layout counts every chunk, but each row of the table stands for "
                f"{estimator.layout.weight}: set pangu.max_pieces to "
                f"{estimator.layout.groups * estimator.layout.scheme.width}"
            )
        methods = [
            method
            for method in NAMES
            if any(estimate.method == method and estimate.metric in OF_LOSSES for estimate in wanted)
        ]
        findings = estimator.reach_verdict(methods).findings if methods else {}
        by_server = None
        found = []
        for estimate in wanted:
            if estimate.method == "layout":
                by_server = by_server or _list_servers(estimator)
                found.append(
                    Estimated(Estimate.exact(float(_OF_LAYOUT[estimate.metric](by_server))), "count of the layout")
                )
            elif estimate.metric in _OF_RUNS:
                values = np.array(
                    [_OF_RUNS[estimate.metric](outcome) for outcome in estimator.outcomes], dtype=np.float64
                )
                found.append(
                    Estimated(Estimate.from_samples(values, len(values)) if len(values) else None, NAMES["plain"])
                )
            elif (finding := findings[estimate.method]).refused or finding.losses is None:
                found.append(Estimated(None, f"{NAMES[estimate.method]}, rejected: {finding.refused}"))
            else:
                found.append(
                    Estimated(_compute_loss_figure(estimate.metric, finding.losses, estimator), NAMES[estimate.method])
                )
        return found


def _compute_loss_figure(figure: str, losses: Losses, estimator: LossEstimator) -> Estimate:
    per_year, per_group = YEAR_S / estimator.horizon_s, 1 / estimator.layout.groups
    inverse = apply_decreasing(losses.incidents, lambda count: 1 / count)
    return {
        "mttdl": inverse * estimator.horizon_s,
        "any-loss": compute_loss_probability(losses.hazard),
        "any-loss-in-a-year": compute_loss_probability(losses.hazard * per_year),
        "lost-groups": losses.groups,
        "lost-share": losses.groups * per_group,
        "lost-share-in-a-year": losses.groups * (per_group * per_year),
        "groups-per-incident": losses.groups * inverse,
    }[figure]
