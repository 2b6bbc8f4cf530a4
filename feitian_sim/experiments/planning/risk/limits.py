"""Finds why data stays under-replicated in a durability study: the waits of repair, or failure detection."""

import math
from collections.abc import Sequence

import numpy as np

from feitian_sim.experiments.bottleneck import Bottleneck, repair_bottleneck
from feitian_sim.pangu.metrics.bottleneck import format_metric_id
from feitian_sim.pangu.recovery.repair_limits import LIMITS, compute_shares
from feitian_sim.pangu.risk.sources import Source


def find_binding_limit(durations_s: Sequence[Sequence[float]]) -> Bottleneck | None:
    """Return the longest wait of repair, averaged over simulations; None if copies ran for longer.

    ``durations_s`` has one row per simulation, with the time of repair that counted for each of ``LIMITS``.
    """
    shares = [compute_shares(row) for row in durations_s if any(row)]
    if not shares:
        return None
    means = [round(float(share), 4) for share in np.array(shares).mean(axis=0)]
    return repair_bottleneck({format_metric_id(limit): share for limit, share in zip(LIMITS, means, strict=True)})


def compute_detection_ratio(sources: Sequence[Source], waits_s: Sequence[float], timeout_s: float) -> float:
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
