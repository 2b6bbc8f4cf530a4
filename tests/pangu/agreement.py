"""Compares client latency and repair time between the batched and explicit models: ``python -m tests.pangu.agreement``.

The cluster has 24 one-disk machines in 12 racks and serves 1 MiB reads. One machine is lost for good, except at 85 %
busy. The explicit runs take about 10 CPU minutes. Each is cached under a hash of its scenario, so an interrupted study
resumes; delete the cache after a change to the explicit model.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import sys
import tempfile
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

#: Positioning and transfer of a 1 MiB read on an idle hdd-2tb.
SERVICE_S = 0.0127 + (1 << 20) / 150e6
SEEDS = (1, 2, 3)
WARMUP_S = 5
#: By scheme: a dataset whose repair takes about half a minute on an idle cluster.
DATASETS = {"replicas-3": "48GiB", "rs-6-3": "24GiB"}
#: By the share of time for which disks are busy at queue depth 1: the time of the loss and the duration, in seconds.
TIMES_S = {0.3: (45, 125), 0.6: (35, 135), 0.85: (None, 50)}


def scenario(model: str, scheme: str, busy: float, seed: int) -> dict[str, Any]:
    """Return the scenario of one run."""
    loss_s, duration_s = TIMES_S[busy]
    # A copy between two busy disks stalls on both, so this repair is the longest.
    duration_s += 30 * (scheme == "replicas-3" and busy == 0.6)
    arrival = {"kind": "poisson", "rate": f"{busy * 24 / SERVICE_S:.1f}/s"}
    return {
        "name": "agreement",
        "seed": seed,
        "duration": f"{duration_s}s",
        "cluster": {"racks": 12, "machines_per_rack": 2, "machine": {"disks": 1}},
        "pangu": {
            "model": model,
            "redundancy": scheme,
            "heartbeat": {"timeout": "10s"},
            "dataset": {"bytes": DATASETS[scheme]},
        },
        "load": [{"kind": "read", "read_size": "1MiB", "arrival": arrival}],
        "faults": [{"kind": "machine-loss", "at": f"{loss_s}s", "target": {"machine": "r7/m1"}}] if loss_s else [],
    }


def measure(given: dict[str, Any]) -> dict[str, Any]:
    """Run a scenario. Return its successful reads as rows of (end, latency, count), and the span of its repair."""
    platform = build(load_text(json.dumps(given), Path()))
    reads: list[tuple[float, float, int]] = []
    repairs: list[tuple[float, float]] = []
    subscribe = platform.sim.facts.subscribe
    subscribe(
        "pangu.operation", lambda now, f: f.ok and f.load and reads.append((now / 1e9, (now - f.start_ns) / 1e9, 1))
    )
    subscribe(
        "pangu.operation_bin",
        lambda now, f: f.ok and reads.append(((now + f.from_ns) / 2e9, f.latency_ns / 1e9, f.count)),
    )
    subscribe("pangu.repair", lambda now, f: repairs.append((f.queued_ns / 1e9, now / 1e9)))
    is_whole = platform.run().metrics["pangu.under_replicated_chunks_count"] == 0
    span = (min(queued for queued, _ in repairs), max(end for _, end in repairs)) if repairs else (0.0, 0.0)
    return {"reads": np.array(reads), "span": np.array(span), "is_whole": is_whole}


def cached(given: dict[str, Any], folder: Path) -> dict[str, Any]:
    """As :func:`measure`, but from ``folder`` if this scenario has been run before."""
    path = folder / f"{hashlib.sha256(json.dumps(given).encode()).hexdigest()[:16]}.npz"
    if not path.exists():
        folder.mkdir(parents=True, exist_ok=True)
        np.savez(path.with_suffix(".part.npz"), **measure(given))
        path.with_suffix(".part.npz").rename(path)
    return dict(np.load(path))


def figures(runs: list[dict[str, Any]], loss_s: float | None) -> dict[str, float]:
    """Pool runs: percentiles of latency in milliseconds before the loss and during the repair, and the repair time."""
    phases = {"before": [(WARMUP_S, loss_s or np.inf)] * len(runs)}
    if loss_s:
        phases["during"] = [run["span"] for run in runs]
    found = {}
    for phase, spans in phases.items():
        reads = [run["reads"] for run in runs]
        rows = np.concatenate([r[(r[:, 0] >= a) & (r[:, 0] < b)] for r, (a, b) in zip(reads, spans, strict=True)])
        for percent in (50, 99):
            value = np.percentile(rows[:, 1], percent, weights=rows[:, 2], method="inverted_cdf")
            found[f"p{percent} {phase} (ms)"] = 1e3 * float(value)
    if loss_s:
        found["repair (s)"] = float(np.mean([run["span"][1] - run["span"][0] for run in runs]))
    return found


def main() -> int:
    """Print the table. Return 1 if a figure is out of tolerance and the ranges over the seeds do not overlap."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cache", type=Path, default=Path(tempfile.gettempdir()) / "feitian-agreement")
    parser.add_argument("--explicit-only", action="store_true", help="only fill the cache")
    options, failures = parser.parse_args(), 0
    print("| scheme | busy | figure | explicit | batched | difference |\n|---|---|---|---|---|---|")
    for busy, (loss_s, _) in TIMES_S.items():
        for scheme in DATASETS:
            explicit = [cached(scenario("explicit", scheme, busy, seed), options.cache) for seed in SEEDS]
            if options.explicit_only:
                continue
            batched = [measure(scenario("batched", scheme, busy, seed)) for seed in SEEDS]
            ours = figures(batched, loss_s)
            for name, value in figures(explicit, loss_s).items():
                one, other = ([figures([run], loss_s)[name] for run in runs] for runs in (explicit, batched))
                difference, verdict = ours[name] / value - 1, ""
                if abs(difference) > (0.15 if loss_s else 0.25):
                    overlaps = min(one) <= max(other) and min(other) <= max(one)
                    verdict = " (ranges overlap)" if overlaps else " FAILS"
                    failures += not overlaps
                if name.startswith("repair") and not all(run["is_whole"] for run in (*explicit, *batched)):
                    failures += verdict != " FAILS"
                    verdict = " FAILS: a repair has not ended, so its time is a lower bound"
                row = f"| {scheme} | {busy:.0%} | {name} | {value:.1f} | {ours[name]:.1f} | {difference:+.0%}{verdict} |"
                print(row, flush=True)
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
