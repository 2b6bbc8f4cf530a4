"""Recomputes the table of workloads from ``results.requests`` with pandas, by the rules in incidents.md."""

import math

import numpy as np
import pandas as pd


def recompute_row(requests: pd.DataFrame, *, from_s: float, duration_s: float, is_complete: bool) -> dict[str, float]:
    """Return the cells of one workload in one run.

    ``from_s``: the end of the warm-up, or 0 if a trigger starts during it. ``is_complete``: whether the workload reached
    its ``limit`` or ``stop``.
    """
    has_ended = is_complete and requests["end_s"].notna().all()
    active_s = (requests["end_s"].max() if has_ended else duration_s) - max(from_s, requests["start_s"].min())
    counted = requests[~(requests["end_s"] < from_s)]
    counted = counted.loc[counted.index.repeat(counted["weight"])]
    succeeded_s = counted.loc[counted["outcome"] == "succeeded", "latency_s"]
    failed_s = counted.loc[counted["outcome"].isin(["failed", "dropped"]), "latency_s"]
    open_s = counted.loc[counted["outcome"] == "open", "latency_s"]
    slowest_s = succeeded_s.max() if len(succeeded_s) else 0.0
    unanswered = int((open_s > max(1.0, slowest_s)).sum())
    cells = {
        "requests_count": len(counted),
        "failed_count": len(failed_s),
        "failed_ratio": len(failed_s) / max(1, len(succeeded_s) + len(failed_s) + unanswered),
        "unanswered_count": unanswered,
        "requests_per_s": len(succeeded_s) / active_s,
    }
    if len(succeeded_s):
        sample = pd.concat(
            [
                pd.DataFrame({"latency_s": succeeded_s, "is_censored": False}),
                pd.DataFrame({"latency_s": failed_s.clip(lower=slowest_s), "is_censored": False}),
                pd.DataFrame({"latency_s": open_s, "is_censored": not is_complete}),
            ]
        ).sort_values(["latency_s", "is_censored"], ignore_index=True)
        cells["latency_s.p50"] = _estimate_quantile(sample, 0.5)
        cells["latency_s.p99"] = _estimate_quantile(sample, 0.99)
        cells["latency_s.max"] = sample["latency_s"].max()
    return cells


def _estimate_quantile(sample: pd.DataFrame, share: float) -> float:
    """A censored request passes its weight on to all longer ones, unless none of them is uncensored."""
    if not sample["is_censored"].any():
        return float(sample["latency_s"].quantile(share))
    passes_on = sample["is_censored"] & (sample.index < sample.index[~sample["is_censored"]].max())
    longer_count = pd.Series(len(sample) - 1 - sample.index).clip(lower=1)
    weights = (1 + passes_on / longer_count).cumprod()[~passes_on]
    places = (weights.cumsum() - weights) / (math.fsum(weights) - weights)
    return float(np.interp(share, places, sample.loc[~passes_on, "latency_s"]))
