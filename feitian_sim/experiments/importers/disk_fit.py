"""Fits the disk model to measurements, and repeats a measurement on the simulated disk."""

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
import numpy.typing as npt
from scipy.linalg import qr
from scipy.optimize import least_squares

from feitian_sim.experiments.importers.fio_results import Measurement
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.hardware.disk.timing import compute_reordered_share
from feitian_sim.kernel import SECOND, ScenarioError, Simulation

Floats = npt.NDArray[np.float64]

BANDWIDTHS = ("read_bandwidth", "write_bandwidth")
#: From this size on, a request says more about the bandwidth than about the overhead of a command.
LARGE_BYTES = 64 << 10
#: The parameters that can be fitted, with their ranges in the units of DiskConfig.
_RANGES = {"seek": (100.0, 1e9), "queue_gain": (1.0, 1024.0)} | dict.fromkeys(BANDWIDTHS, (1e5, 1e13))
#: A parameter is determined if 1 % of it changes the results by this many percent that no other parameter explains.
_MIN_SENSITIVITY = 0.05
#: From this depth on, the tail of latency comes from reordering.
_DEEP = 16


def fit(preset: DiskConfig, runs: Sequence[Measurement]) -> tuple[DiskConfig, list[str]]:
    """Return the disk that reproduces ``runs`` best, and the names of the parameters that they determine.

    Other parameters are those of ``preset``, but a bandwidth that leaves no room for the measured throughput is raised.
    Reads are fitted first: the model has one positioning time, and a drive's cache hides part of it from writes.
    """
    values = {"queue_gain": preset.max_queue_gain}
    for side, name in enumerate(BANDWIDTHS):
        highest_bps = max(8 * run.rates[side] * run.sizes[side] for run in runs)
        values[name] = 2 * highest_bps if highest_bps > 0.8 * getattr(preset, name) else getattr(preset, name)
    disk, fitted = preset.model_copy(update=values), list[str]()
    for stage in ([run for run in runs if not run.rates[1]], [run for run in runs if run.rates[1]]):
        names = ["seek", "queue_gain"] if any(run.is_random for run in stage) else []
        for side, name in enumerate(BANDWIDTHS):
            if any(run.sizes[side] >= (LARGE_BYTES if run.is_random else 1) for run in stage):
                names.append(name)
        # Reads that fixed the positioning time at their depth would no longer fit if writes changed the gain.
        is_deep = (
            stage and stage[0].rates[1] and any(run.is_random and run.depth > 1 and not run.rates[1] for run in runs)
        )
        names = [name for name in names if name not in fitted and not (is_deep and name == "queue_gain")]
        if names and (names := _list_determined_parameters(disk, names, stage)):
            disk = _solve(disk, names, stage)
            fitted += names
    reads = [run for run in runs if run.is_random and not run.rates[1] and run.sizes[0] < LARGE_BYTES]
    by_depth = {run.depth: run for run in sorted(reads, key=lambda run: (run.depth, -run.sizes[0]))}
    for fit_part in (_fit_depths, _fit_percentiles, _fit_reordering):
        changes = fit_part(disk, by_depth)
        disk = disk.model_copy(update=changes)
        fitted += changes
    return disk, fitted


def _fit_depths(disk: DiskConfig, reads: Mapping[int, Measurement]) -> dict[str, Any]:
    """Return a gain for each measured depth, if a single gain misses one of them."""
    if 1 not in reads or len(reads) < 3 or abs(_compute_errors(disk, list(reads.values()))[::2]).max() < 0.03:
        return {}
    seeks_s = {depth: max(1e-9, 1 / run.iops - 8 * run.sizes[0] / disk.read_bandwidth) for depth, run in reads.items()}
    gains = [(depth, round(min(1024.0, max(1.0, seeks_s[1] / seek_s)), 3)) for depth, seek_s in seeks_s.items()]
    return {"seek": seeks_s[1] * SECOND, "queue_gain": tuple(gains[1:])}


def _fit_percentiles(disk: DiskConfig, reads: Mapping[int, Measurement]) -> dict[str, Any]:
    """Return the distribution of positioning times at depth 1, as multiples of their mean."""
    run = reads.get(1)
    if run is None or not {50, 99} <= dict(run.percentiles).keys():
        return {}
    transfer_s = 8 * run.sizes[0] / disk.read_bandwidth
    factors = [(rank, (latency_s - transfer_s) * SECOND / disk.seek) for rank, latency_s in run.percentiles]
    return {"seek_percentiles": tuple((rank, max(0.001, round(factor, 3))) for rank, factor in factors)}


def _fit_reordering(disk: DiskConfig, reads: Mapping[int, Measurement]) -> dict[str, Any]:
    """Return the reordering that gives the p99 nearest to a full queue. A short queue's tail is that of positioning."""
    deep = [run for run in reads.values() if run.depth >= _DEEP and 99 in dict(run.percentiles)]
    if not deep:
        return {}
    run = min(deep, key=lambda run: abs(np.log(run.depth / disk.max_depth)))
    excess = dict(run.percentiles)[99] / run.latency_s - 1
    max_excess = (np.log(100) - 1) * compute_reordered_share(run.depth, disk.max_depth, disk.half_duplex)
    return {"reordering": round(float(np.clip(excess / max_excess, 0, 1)), 2)}


def _compute_errors(disk: DiskConfig, runs: Sequence[Measurement]) -> Floats:
    """Return the logarithmic errors in the rate and the latency of each run, by the cost model of the disk queue."""
    errors = []
    for run in runs:
        busy = sum(8 * run.rates[side] * run.sizes[side] / getattr(disk, name) for side, name in enumerate(BANDWIDTHS))
        if run.is_random:
            busy += run.iops * disk.compute_positioning_ns(run.depth) / SECOND
        errors += [busy, busy * run.depth / (run.iops * run.latency_s)]
    return np.asarray(np.log(errors), dtype=np.float64)


def _with(disk: DiskConfig, names: Sequence[str], logarithms: Floats) -> DiskConfig:
    return disk.model_copy(update=dict(zip(names, np.exp(logarithms).tolist(), strict=True)))


def _compute_jacobian(disk: DiskConfig, names: Sequence[str], runs: Sequence[Measurement]) -> Floats:
    """Return the derivatives of the errors by the logarithms of the parameters; shape (errors, parameters).

    The step is wide, because positioning times are whole nanoseconds and have a kink where the depth equals the gain.
    """
    at, step = np.log([getattr(disk, name) for name in names]), 0.02
    pairs = (
        [_compute_errors(_with(disk, names, at + sign * row), runs) for sign in (1, -1)] for row in step * np.eye(len(at))
    )
    return np.array([(above - below) / (2 * step) for above, below in pairs]).T


def _solve(disk: DiskConfig, names: Sequence[str], runs: Sequence[Measurement]) -> DiskConfig:
    """Minimize the errors over ``names``. A weak pull towards ``disk`` chooses among equally good solutions."""
    low, high = np.log([_RANGES[name] for name in names]).T
    prior, pull = np.clip(np.log([getattr(disk, name) for name in names]), low, high), 0.003
    # A gain above every measured depth has no slope, so a second search starts below them.
    starts = prior, np.where([name == "queue_gain" for name in names], 0.1, prior)

    def compute_residuals(x: Floats) -> Floats:
        return np.concatenate([_compute_errors(_with(disk, names, x), runs), pull * (x - prior)])

    def compute_jacobian(x: Floats) -> Floats:
        return np.concatenate([_compute_jacobian(_with(disk, names, x), names, runs), pull * np.eye(len(x))])

    solutions = [
        least_squares(compute_residuals, start, compute_jacobian, bounds=(low, high), loss="soft_l1", f_scale=0.1)
        for start in starts
    ]
    return _with(disk, names, min(solutions, key=lambda solution: solution.cost).x)


def _list_determined_parameters(disk: DiskConfig, names: Sequence[str], runs: Sequence[Measurement]) -> list[str]:
    """Return the parameters that the runs tell apart, by QR with pivoting. Where only one depth is known, seek wins."""
    best = _solve(disk, names, runs)
    slopes = _compute_jacobian(best, names, runs) * [0.5 if name == "queue_gain" else 1 for name in names]
    triangle, order = qr(slopes, mode="r", pivoting=True)
    chosen = [names[index] for index in sorted(order[: np.count_nonzero(abs(np.diag(triangle)) > _MIN_SENSITIVITY)])]
    # A gain that reaches the deepest queue has no slope either, although the runs may refute the preset's.
    reduced = _solve(disk, chosen, runs) if chosen else disk
    return (
        list(names) if (abs(_compute_errors(reduced, runs)) - abs(_compute_errors(best, runs))).max() > 0.03 else chosen
    )


def simulate(config: DiskConfig, run: Measurement) -> tuple[float, Floats]:
    """Repeat a measurement on a simulated disk, and return its requests per second and their latencies in seconds.

    Sequential writes and several sequential streams run as bulk transfers, as they do in Pangu; their latency follows
    from Little's law. Raises ScenarioError if the disk is so slow that a transfer times out.
    """
    sim = Simulation()
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"disks": 1, "disk": config}})
    disk, owner = DataCenter(sim, cluster).machines[0].disks[0], sim.owner("fio")
    is_bulk = not run.is_random and (run.rates[1] > 0 or run.jobs > 1)
    depth, blocks = (1, max(1, (1 << 30) // max(run.sizes))) if is_bulk else (run.depth, 1)
    warm_up, count, write_share = 2 * depth, max(4000 if run.is_random else 500, 4 * depth), run.rates[1] / run.iops
    # The start and end of each request, in order of completion.
    spans: list[tuple[int, int]] = []

    def on_failed(_: object, reason: str) -> None:
        raise ScenarioError(f"{run.source}: {run.label} cannot be simulated: {reason}")

    def submit(number: int) -> None:
        start_ns, is_write = sim.now, int((number + 1) * write_share) > int(number * write_share)
        size_bytes = blocks * run.sizes[is_write]

        def on_done(*_: object) -> None:
            spans.append((start_ns, sim.now))
            if len(spans) < warm_up + count:
                submit(len(spans) + depth - 1)

        if is_write or is_bulk:
            links: dict[str, Any] = {"disks_write": disk.write_links} if is_write else {"disks_read": disk.read_links}
            disk.network.transfer(disk.machine, disk.machine, size_bytes, on_done=on_done, on_fail=on_failed, **links)
        else:
            disk.read(size_bytes, owner, on_done, place=None if run.is_random else (0, number * size_bytes))

    for number in range(depth):
        submit(number)
    sim.run()
    starts_ns, ends_ns = np.array(spans[warm_up : warm_up + count], dtype=np.float64).T
    iops = blocks * count * SECOND / max(1.0, float(ends_ns[-1]) - spans[warm_up - 1][1])
    return iops, np.array([run.depth / iops]) if is_bulk else (ends_ns - starts_ns) / SECOND
