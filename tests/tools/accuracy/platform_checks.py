"""Two checks of the batched platform that random scenarios are too small for: rankings, and full-size weights.

Run ``python -m tests.tools.accuracy.platform_checks``; it takes about ten CPU minutes. Both shrink the shipped study.
"""

import sys
from collections.abc import Iterator
from itertools import combinations
from statistics import fmean

from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.scenario import build, load
from tests.support.paths import REPOSITORY
from tests.tools.accuracy.trial import MIN_SEEDS, TOLERANCES

_STUDY = REPOSITORY / "scenarios" / "platform" / "placement-under-jobs.yaml"
_METRICS = ("fuxi.job_completion_s.mean", "pangu.time_at_risk_s")
_TASKS = "load[1].jobs[0].tasks"
#: Narrow uplinks, so that jobs and repair hold each other up.
_SMALL = (
    "cluster.racks=6", "cluster.machines_per_rack=5", "cluster.machine.disks=2", "cluster.network.oversubscription=25",
    "cluster.clients.machines=1", "pangu.heartbeat.timeout=10s", "faults[0].target.rack=r5", "faults[0].at=20s",
    "load[0].arrival.rate=1/s", f"{_TASKS}.scan.input.bytes=4GiB", f"{_TASKS}.join.instances=8",
    f"{_TASKS}.store.instances=4", "shennong=null", "show=[]", "duration=6h",
    "load[0].stop=15m", "load[1].stop=15m", "load[1].arrival.rate=0.5/s", "pangu.request_budget=1000000",
)  # fmt: skip


def _measure(*settings: str) -> dict[str, list[float]]:
    runs = [
        build(load(_STUDY, (*_SMALL, *settings), seed=seed)).run(may_refine=False).metrics for seed in range(MIN_SEEDS)
    ]
    return {name: [metrics[name] for metrics in runs] for name in _METRICS}


def check_ranking() -> Iterator[tuple[str, bool]]:
    """Yield whether the batched models have the order of each pair of placements that differ in every explicit run."""
    placements = ("pangu", "hdfs", "rack-spread")
    writing = "pangu.dataset.bytes=80GiB", "load[1].limit=8", f"{_TASKS}.join.output.ratio=2", "duration=20m"
    explicit, batched = (
        {
            name: _measure(*writing, f"pangu.placement={name}", f"pangu.model={model}", f"fuxi.model={model}")
            for name in placements
        }
        for model in ("explicit", "batched")
    )
    separated = 0
    for metric in _METRICS:
        for better, worse in combinations(sorted(placements, key=lambda name: fmean(explicit[name][metric])), 2):
            if max(explicit[better][metric]) < min(explicit[worse][metric]):
                separated += 1
                means = [round(fmean(runs[name][metric]), 1) for runs in (explicit, batched) for name in (better, worse)]
                yield f"{metric}, {better} before {worse}: explicit {means[:2]}, batched {means[2:]}", means[2] < means[3]
    yield f"{separated} pairs are separated", separated > 0


def check_weights() -> Iterator[tuple[str, bool]]:
    """Yield whether the weights of 1,000 and of 5,000 machines agree with single chunks, with jobs beside the repair."""
    settings = "pangu.dataset.bytes=4TiB", "pangu.repair.per_cluster=48", "load[1].arrival.rate=4/min", "load[1].stop=1h"
    pangu = load(_STUDY, (*_SMALL, *settings)).scenario.pangu
    assert pangu is not None
    single = _measure(*settings)
    for weight in (14, 70):
        weighted = _measure(*settings, f"pangu.max_pieces={pangu.replicas * estimate_chunk_count(pangu) // weight + 1}")
        for metric in _METRICS:
            difference = fmean(weighted[metric]) / fmean(single[metric]) - 1
            text = f"{metric}, weight {weight}: {difference:+.1%} of {fmean(single[metric]):.1f}"
            yield text, abs(difference) <= TOLERANCES["duration"]


def main() -> int:
    """Print both checks, and return the exit code."""
    has_failed = False
    for check in (check_ranking, check_weights):
        for text, holds in check():
            print("passed" if holds else "FAILED", text, flush=True)
            has_failed |= not holds
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
