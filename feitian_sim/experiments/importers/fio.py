"""Imports results of fio: a scenario whose disk is fitted to them, and a comparison of measured with simulated."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.experiments.importers.disk_fit import BANDWIDTHS, LARGE_BYTES, fit, simulate
from feitian_sim.experiments.importers.fio_results import Measurement, read_results
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.hardware.disk.models import DISKS, DiskConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.units import format_duration, format_size

_TOLERANCE = 0.1
#: No single hard disk exceeds these: random requests per second, and bytes per second.
_HDD_MAX_IOPS, _HDD_MAX_BYTES_PER_S = 1000, 320e6
#: What to measure to determine each parameter.
_NEEDS = {
    "seek": "rw=randread bs=4k iodepth=1",
    "queue_gain": "rw=randread bs=4k at both iodepth=1 and iodepth=32",
    "reordering": "rw=randread bs=4k iodepth=32",
    "read_bandwidth": "rw=read bs=1m",
    "write_bandwidth": "rw=write bs=1m",
}


@dataclass(frozen=True)
class FittedDisk:
    """The scenario with the fitted disk, the lines that compare it with the measurements, and warnings."""

    imported: Imported
    comparison: list[str]
    warnings: list[str]


def import_fio(paths: Sequence[Path], preset: str | None = None) -> FittedDisk:
    """Fit a disk to the fio results in ``paths``. Raises ScenarioError.

    ``preset`` names the disk model that supplies what the results do not determine; by default their speed decides.
    """
    if preset is not None and preset not in DISKS:
        raise ScenarioError(f"--preset: there is no disk model {preset!r} (models: {', '.join(DISKS)})")
    imported, runs = Imported("A cluster with a disk that is fitted to results of fio."), list[Measurement]()
    for path in paths:
        found, ignored = read_results(path)
        runs += found
        imported.ignored += ignored
    if not runs:
        raise ScenarioError("no job can be used: " + "; ".join(imported.ignored))
    left_out = {run: reason for run in runs if (reason := _explain_exclusion(run, runs))}
    used = [run for run in runs if run not in left_out]
    imported.read += [f"{run.source}: {run.label}: {run.iops:,.1f} IOPS, {run.latency_s * 1e3:.4g} ms" for run in used]
    imported.ignored += [f"{run.source}, in the fit: {reason}" for run, reason in left_out.items()]
    if preset is None:
        preset = "ssd-1tb" if any(map(_is_solid_state, used)) else "hdd-2tb"
        kind = "a hard" if DISKS[preset].half_duplex else "a solid-state"
        imported.assumed.append(f"{kind} disk, judging by its speed; --preset chooses another model")
    if DISKS[preset].half_duplex and any(run.is_random for run in used):
        imported.assumed.append("the random jobs covered much of the disk; with a small size, seek is too short")
    disk = _describe(imported, *fit(DISKS[preset], used), preset)
    imported.scenario = _build_scenario(disk)
    imported.assumed.append("everything but the disk: the cluster, its data, the load and the fault are an example")
    comparison, warnings = _compare(DiskConfig.model_validate(disk), runs, used)
    return FittedDisk(imported, comparison, warnings)


def _explain_exclusion(run: Measurement, runs: Sequence[Measurement]) -> str | None:
    """Return why better measurements replace this one in the fit, if they do."""
    if not run.is_direct and any(other.is_direct for other in runs):
        return "it is buffered"
    peers = [other for other in runs if other.is_direct == run.is_direct]
    has_large = all(any(other.sizes[side] >= LARGE_BYTES for other in peers) for side in (0, 1) if run.rates[side])
    if not run.is_random and max(run.sizes) < LARGE_BYTES and has_large:
        return "small sequential requests are limited by the overhead of a command, which the model does not have"
    return None


def _is_solid_state(run: Measurement) -> bool:
    throughput = sum(rate * size for rate, size in zip(run.rates, run.sizes, strict=True))
    return throughput > _HDD_MAX_BYTES_PER_S or (run.is_random and run.iops > _HDD_MAX_IOPS)


def _describe(imported: Imported, disk: DiskConfig, fitted: Sequence[str], preset: str) -> dict[str, Any]:
    """Return the disk as scenario data, and record the origin of each parameter in ``imported``."""

    def format_rounded(value: float) -> str:
        return f"{float(f'{value:.4g}'):f}".rstrip("0").rstrip(".")

    seek_ns, gain = round(disk.seek), disk.queue_gain
    values: dict[str, Any] = {
        "seek": f"{format_rounded(seek_ns / 1e6)}ms" if seek_ns >= 1e6 else f"{format_rounded(seek_ns / 1e3)}us",
        "queue_gain": list(map(list, gain)) if isinstance(gain, tuple) else float(format_rounded(disk.max_queue_gain)),
        "reordering": disk.max_reordering,
        **{name: f"{format_rounded(getattr(disk, name) / 8e6)}MB/s" for name in BANDWIDTHS},
    }
    for name, value in values.items():
        if name in fitted:
            origin = "Fitted."
            imported.read.append(f"fitted: {name} {value}")
        else:
            is_raised = name in BANDWIDTHS and getattr(disk, name) != getattr(DISKS[preset], name)
            source = "twice the highest measured throughput" if is_raised else f"from {preset}"
            origin = f"Assumed, {source}."
            imported.assumed.append(f"{name} {value}, {source}; to fit it, add a run with {_NEEDS[name]}")
        imported.comments[f"cluster.machine.disk.{name}"] = origin
    if disk.seek_percentiles is None:
        imported.assumed.append(f"seek_percentiles, from {preset}; to fit them, add a run with {_NEEDS['seek']}")
    else:
        values["seek_percentiles"] = list(map(list, disk.seek_percentiles))
        imported.read.append(f"fitted: seek_percentiles, {len(disk.seek_percentiles)} points")
        imported.comments["cluster.machine.disk.seek_percentiles"] = "Fitted: percentile, and multiple of seek."
    if disk.constant_time:
        values["constant_time"] = True
    others = {
        "capacity": format_size(disk.capacity),
        "half_duplex": disk.half_duplex,
        "cache": format_size(disk.cache),
        "sync_latency": format_duration(disk.sync_latency),
        "watts": list(disk.watts),
    }
    imported.comments["cluster.machine.disk.capacity"] = f"This and the rest are assumed, from {preset}."
    imported.assumed.append(f"capacity {others['capacity']}, cache, sync_latency and watts, from {preset}")
    return values | others


def _compare(disk: DiskConfig, runs: Sequence[Measurement], used: Sequence[Measurement]) -> tuple[list[str], list[str]]:
    """Simulate each run, and return the verdict with its table, and the warnings."""
    width = max(len(run.label) for run in runs)
    lines = [
        f"  {'':{width}}  {'IOPS measured':>13}  simulated  {'error':>8}  latency measured   simulated  {'error':>8}"
    ]
    warnings, close = [], 0
    for run in runs:
        iops, latencies_s = simulate(disk, run)
        latency_s = float(latencies_s.mean())
        errors = iops / run.iops - 1, latency_s / run.latency_s - 1
        lines.append(
            f"  {run.label:{width}}  {run.iops:13,.1f}  {iops:9,.1f}  {100 * errors[0]:+6.1f} %  "
            f"{run.latency_s * 1e3:13.4g} ms  {latency_s * 1e3:7.4g} ms  {100 * errors[1]:+6.1f} %"
            + "  not fitted"
            * (run not in used)
        )
        for rank, measured_s in run.percentiles:
            if run.is_random and rank in (50, 99):
                simulated_s = np.percentile(latencies_s, rank)
                lines.append(
                    f"    {f'p{rank:g}':{width + 34}}  {measured_s * 1e3:13.4g} ms  {simulated_s * 1e3:7.4g} ms  "
                    f"{100 * (simulated_s / measured_s - 1):+6.1f} %"
                )
        is_close = max(map(abs, errors)) <= _TOLERANCE
        close += is_close
        if not run.is_direct:
            warnings.append(f"{run.source} is buffered, so it measures the page cache too: repeat it with direct=1")
        elif not is_close and run in used:
            warnings.append(
                f"{run.source}: the disk model does not reproduce {run.label} within 10 %. It has one positioning time "
                "for reads and writes; check also that all files are of the same disk"
            )
    return [f"The simulated disk reproduces {close} of {len(runs)} measurements within 10 %.", *lines], warnings


def _build_scenario(disk: dict[str, Any]) -> dict[str, Any]:
    return {
        "name": "fitted-disk",
        "question": "With these disks, how long do small reads take while a lost machine is repaired?",
        "seed": 1,
        "duration": "5m",
        "cluster": {"racks": 4, "machines_per_rack": 3, "machine": {"disks": 4, "nic": "10Gbit/s", "disk": disk}},
        "pangu": {"heartbeat": {"timeout": "1m"}, "dataset": {"bytes": "20GB"}},
        "load": [
            {"kind": "read", "name": "readers", "read_size": "4KiB", "arrival": {"kind": "poisson", "rate": "10/s"}}
        ],
        "faults": [{"kind": "machine-loss", "at": "1m", "target": {"role": "pangu.chunkserver", "mode": "one"}}],
        "expect": ["pangu.chunks_lost == 0"],
    }
