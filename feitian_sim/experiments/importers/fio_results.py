"""Reads the JSON output of fio: one measurement for each group of jobs that ran together."""

from __future__ import annotations

import re
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_json
from feitian_sim.kernel.units import format_rounded_size

_COMMAND = "fio --output-format=json"
_PATTERNS = ("read", "write", "rw", "readwrite", "randread", "randwrite", "randrw")
_TRIMS = ("trim", "randtrim", "trimwrite", "randtrimwrite")
#: Options with which a job does not keep the disk busy with reads and writes alone.
_PAUSES = ("rate", "rate_iops", "thinktime", "fsync", "fdatasync", "sync")
_MAX_DEPTH = 4096


@dataclass(frozen=True)
class Measurement:
    """The result of jobs that kept ``depth`` requests outstanding on one disk."""

    source: str
    is_random: bool
    is_direct: bool
    jobs: int
    depth: int
    #: Reads and writes per second, and the mean size of each in bytes.
    rates: tuple[float, float]
    sizes: tuple[int, int]
    #: Mean time from submission to completion.
    latency_s: float
    #: Pairs of a percentile and the latency of reads in seconds; empty if there are writes, or fio gives none.
    percentiles: tuple[tuple[float, float], ...] = ()

    @property
    def iops(self) -> float:
        """Requests per second."""
        return sum(self.rates)

    @property
    def label(self) -> str:
        """The pattern, block size and depth, in fio's terms."""
        pattern = "rand" * self.is_random + ("rw" if all(self.rates) else "read" if self.rates[0] else "write")
        sizes = dict.fromkeys(format_rounded_size(size) for size in self.sizes if size)
        return f"{pattern} {','.join(sizes)} depth {self.depth}"


def read_results(path: Path) -> tuple[list[Measurement], list[str]]:
    """Return the measurements in a file, and the reasons why other jobs are left out. Raises ScenarioError."""
    document = read_json(path, _COMMAND)
    if not document["jobs"].value:
        document["jobs"].raise_expected(f"a list of jobs, as in the output of {_COMMAND}")
    groups: dict[int, list[_Job]] = {}
    for number, entry in enumerate(document["jobs"].list_items()):
        if entry["error"].read_integer(0):
            entry["error"].fail(f"the job failed with error {entry['error'].value}: repeat the measurement")
        groups.setdefault(entry["groupid"].read_integer(number), []).append(_Job(entry, document["global options"]))
    found, ignored = [], []
    for jobs in groups.values():
        source = f"{path.name}, job {jobs[0].entry['jobname'].read_string('0')}"
        if reason := _explain_unusable(jobs):
            ignored.append(f"{source}: {reason}")
        else:
            found.append(_build_measurement(source, jobs))
    return found, ignored


@dataclass(frozen=True)
class _Job:
    entry: Field
    global_options: Field

    def get_option(self, *names: str) -> Field:
        """Return the job's or else the global option with one of these synonymous names."""
        fields = [options[name] for options in (self.entry["job options"], self.global_options) for name in names]
        return next(filter(None, fields), fields[0])

    @property
    def pattern(self) -> str:
        option = self.get_option("rw", "readwrite")
        pattern = option.read_string("read" if self.entry["job options"] or self.global_options else None).partition(":")[
            0
        ]
        return pattern if pattern in _PATTERNS + _TRIMS else option.raise_expected(f"one of {', '.join(_PATTERNS)}")

    @property
    def is_direct(self) -> bool:
        # An option without a value is true.
        return self.get_option("direct").value in ("1", "", 1) or self.get_option("buffered").value in ("0", 0)

    def compute_request_bytes(self, result: Field, iops: float) -> int:
        """Return ``bs``; if it varies or disagrees with the throughput, the mean size of the requests."""
        option = self.get_option("bs", "blocksize")
        match = re.fullmatch(r"([1-9]\d{0,9})(?:([kmg])i?)?b?", str(option.value or "4k").lower())
        stated = int(match[1]) << 10 * " kmg".index(match[2] or " ") if match else 0
        if stated and not result["bw"]:
            return stated
        mean = result["bw"].read_number(least=1) * 1024 / iops
        return stated if abs(mean - stated) < 0.1 * stated else max(1, round(mean))


def _explain_unusable(jobs: list[_Job]) -> str | None:
    if any(job.pattern in _TRIMS for job in jobs):
        return "the disk model has no trim"
    for name in _PAUSES:
        if any(job.get_option(name).value not in (None, "0", 0, "none") for job in jobs):
            return f"with {name}, its rate is not that of the disk's reads and writes"
    if len({job.pattern.startswith("rand") for job in jobs}) > 1:
        return "random and sequential jobs ran at the same time; separate them with stonewall"
    devices = {
        name for job in jobs for name in job.get_option("filename").read_string("").split(":") if name.startswith("/dev/")
    }
    return "it ran on several devices at the same time; measure one disk" if len(devices) > 1 else None


def _read_latency_s(result: Field) -> float:
    """Return the mean latency. fio 3 reports nanoseconds, and earlier versions microseconds."""
    for name, per_s in (("lat_ns", 1e9), ("lat", 1e6), ("clat_ns", 1e9), ("clat", 1e6)):
        if result[name] and result[name]["mean"].read_number():
            return result[name]["mean"].read_number(least=1e-3) / per_s
    return result["lat_ns"]["mean"].raise_expected("a latency above 0")


def _read_percentiles(result: Field) -> tuple[tuple[float, float], ...]:
    """Return a job's percentiles of latency in seconds. Those of ``clat`` get the mean time of submission added."""
    for name, per_s in (("lat_ns", 1e9), ("clat_ns", 1e9), ("clat", 1e6)):
        table = result[name]["percentile"]
        if isinstance(table.value, dict) and result[name]["mean"]:
            submission_s = max(0.0, _read_latency_s(result) - result[name]["mean"].read_number() / per_s)
            ranks = [rank for rank in table.value if re.fullmatch(r"\d\d?(\.\d*)?", rank) and table[rank].read_number()]
            points = sorted({float(rank): table[rank].read_number() / per_s + submission_s for rank in ranks}.items())
            if any(low[1] > high[1] for low, high in pairwise(points)):
                table.raise_expected("latencies that rise with the percentile")
            return tuple(points)
    return ()


def _build_measurement(source: str, jobs: list[_Job]) -> Measurement:
    rates, throughputs, outstanding = [0.0, 0.0], [0.0, 0.0], 0.0
    for job in jobs:
        for side, name in enumerate(("read", "write")):
            result = job.entry[name]
            if (result or job.pattern.endswith(name)) and result["iops"].read_number():
                iops = result["iops"].read_number(least=0.01)
                rates[side] += iops
                throughputs[side] += iops * job.compute_request_bytes(result, iops)
                outstanding += iops * _read_latency_s(result)
    first = jobs[0]
    if not any(rates):
        first.entry["write" if first.pattern.endswith("write") else "read"]["iops"].raise_expected("a number above 0")
    # With group_reporting one entry stands for all copies of a job; without it, each copy has its own.
    copies = first.get_option("numjobs").read_integer(1, least=1) if len(jobs) == 1 else 1
    depth = copies * sum(job.get_option("iodepth").read_integer(1, least=1) for job in jobs)
    # Little's law gives the depth that was reached: a synchronous engine, such as psync, ignores iodepth.
    if not 0.75 * depth <= outstanding <= 1.25 * depth:
        depth = max(1, round(outstanding))
    if depth > _MAX_DEPTH:
        first.get_option("iodepth").fail(f"{depth} requests were outstanding; measure with at most {_MAX_DEPTH}")
    read_bytes, write_bytes = (round(total / rate) if rate else 0 for total, rate in zip(throughputs, rates, strict=True))
    return Measurement(
        source,
        is_random=first.pattern.startswith("rand"),
        is_direct=all(job.is_direct for job in jobs),
        jobs=copies * len(jobs),
        depth=depth,
        rates=(rates[0], rates[1]),
        sizes=(read_bytes, write_bytes),
        latency_s=outstanding / sum(rates),
        percentiles=() if rates[1] else _read_percentiles(first.entry["read"]),
    )
