"""The checks of the yearly and the outage rows, for the campaign in :mod:`.assessments`."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from itertools import product

import numpy as np

from feitian_sim.experiments.assessment.assess import assess
from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assessment, Assumptions, Risk, Section
from feitian_sim.experiments.assessment.survival import list_pieces
from feitian_sim.pangu.durability.table import pack_masks
from feitian_sim.pangu.survey.domain_losses import group_by_domain
from feitian_sim.pangu.survey.layout import Layout, count_distinct_rows

SECTIONS = (Section.YEARLY, Section.OUTAGE)
#: An estimate may exceed a bound that it nearly reaches by its sampling error.
_SAMPLING = 1.05


def measure_risks(
    design: Design, assumptions: Assumptions, assessment: Assessment
) -> Iterator[tuple[str, str, float, float, float]]:
    """Yield the name, the subject, the value and the allowed range of each check."""
    scenario = design.loaded.scenario
    seeds = (scenario.model_copy(update={"seed": scenario.seed + 100 * step}) for step in (1, 2))
    others = [assess(Design(replace(design.loaded, scenario=other)), assumptions, SECTIONS) for other in seeds]
    for section in SECTIONS:
        risks = [getattr(each, section) for each in (assessment, *others)]
        chances = [risk.chance.value for risk in risks if isinstance(risk, Risk)]
        if len(chances) == len(risks):
            yield (
                f"{section} over seeds",
                ", ".join(f"{chance:.2g}" for chance in chances),
                max(chances) / min(chances),
                1,
                2.5,
            )
        else:
            reason = next(risk.reason for risk in risks if not isinstance(risk, Risk))
            yield f"seeds with {section}", reason, len(chances), 0, 0
    layout = list_pieces(design)[0]
    loss_ratio = assumptions.outage_loss_ratio
    lost_bytes = compute_lost_ratio(layout, loss_ratio) * design.runs.layout.data_bytes
    assert isinstance(assessment.outage, Risk)
    chance = assessment.outage.chance.value
    yield "outage over its union bound", "placed", chance / _compute_union_bound(layout, loss_ratio), 0, _SAMPLING
    yield "outage times size", "placed", chance * assessment.outage.size_bytes.value / lost_bytes, 0.9, 1.1


def compute_lost_ratio(layout: Layout, failure_ratio: float) -> float:
    """Return the expected share of the data that is lost if each server fails with this probability, all at once.

    Exact for replicas and Reed-Solomon codes. Otherwise, which pieces share a server is taken to be random.
    """
    scheme = layout.scheme
    counts = range(scheme.width + 1)
    lost_by_missing = [scheme.count_destroying_sets(count) / math.comb(scheme.width, count) for count in counts]
    _, masks, _ = group_by_domain(layout.rows, scheme)
    lost_ratio = 0.0
    for pieces_by_server, rows in zip(*count_distinct_rows(np.bitwise_count(masks)), strict=True):
        missing = np.eye(1, scheme.width + 1)[0]
        for pieces in pieces_by_server:
            missing = (1 - failure_ratio) * missing + failure_ratio * np.roll(missing, pieces)
        lost_ratio += rows * math.fsum(missing * lost_by_missing)
    return float(lost_ratio / len(layout.rows))


def _compute_union_bound(layout: Layout, loss_ratio: float) -> float:
    """Return the sum of the chances of the distinct sets. A set with one row may stand for as many as its weight."""
    sets, row_counts = layout.counted_sets
    patterns, numbers = np.unique(np.cumsum(np.diff(sets, prepend=-1) != 0, axis=1) - 1, axis=0, return_inverse=True)
    chances = []
    for pattern in patterns:
        is_lost = np.array(list(product((False, True), repeat=int(pattern[-1]) + 1)))
        is_fatal = layout.scheme.mask_fatal(pack_masks(is_lost[:, pattern]))
        chances.append(np.where(is_lost, loss_ratio, 1 - loss_ratio).prod(axis=1)[is_fatal].sum())
    bound = float((np.array(chances)[numbers.ravel()] * np.where(row_counts == 1, layout.weight, 1)).sum())
    return min(bound, _bound_all_sets(layout, loss_ratio))


def _bound_all_sets(layout: Layout, loss_ratio: float) -> float:
    """Return the chance that enough machines are lost to destroy a group, if each holds one piece of it."""
    if layout.shares_servers:
        return 1.0
    count = len(layout.servers)
    fatal_counts = range(layout.scheme.fewest_fatal, count + 1)
    return math.fsum(
        math.comb(count, lost) * loss_ratio**lost * (1 - loss_ratio) ** (count - lost) for lost in fatal_counts
    )
