"""Reads the JSON output of fio: one measurement for each group of jobs that ran together."""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_json, read_text
from feitian_sim.experiments.importers.fio_jobs import TRIMS, Job, Span, explain_uneven, group_by_time
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_rounded_size

_COMMAND = "fio --output-format=json"
_DUMP_START = re.compile(r'(?:^|(?<=\}))[ \t]*(\{)\s*"', re.MULTILINE)
#: Options with which a job does not keep the disk busy with reads and writes alone.
_PAUSES = ("rate", "rate_iops", "thinktime", "fsync", "fdatasync", "sync", "sync_file_range", "latency_target")
_ENGINES_WITHOUT_DISK = ("null", "cpuio", "net", "netsplice", "rdma", "exec", "filecreate", "filestat", "filedelete")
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
    """Return the measurements in a file, and sentences on what is left out. Raises ScenarioError."""
    text = read_text(path)
    *earlier, start = _find_dumps(text) or [0]
    # The line numbers of errors stay those of the file.
    document = read_json(path, _COMMAND, "\n" * text.count("\n", 0, start) + text[start:])
    if not document["jobs"].value:
        document["jobs"].raise_expected(f"a list of jobs, as in the output of {_COMMAND}")
    jobs = [Job(entry, document["global options"]) for entry in document["jobs"].list_items()]
    for job in jobs:
        if job.entry["error"].read_integer(0):
            job.entry["error"].fail(f"the job failed with error {job.entry['error'].value}: repeat the measurement")
    found, ignored = [], []
    for spans in group_by_time(jobs):
        source = f"{path.name}, job {spans[0].job.name}"
        if reason := _explain_unusable([span.job for span in spans]) or explain_uneven(spans):
            ignored.append(f"{source}: {reason}")
        else:
            found.append(_build_measurement(source, spans))
    if earlier:
        ignored.append(
            f"{path.name}: {pluralize(len(earlier), 'dump')} before the last one, which has the totals of a run with "
            "--status-interval; give each run a file of its own"
        )
    if found and (unread := dict.fromkeys(name for job in jobs for name in job.list_unread())):
        ignored.append(f"{path.name}: options that the fit takes to have no effect: {', '.join(unread):.1000}")
    return found, ignored


def _find_dumps(text: str) -> list[int]:
    """Return the position of each result of fio in a text. The last one may be damaged."""
    starts: list[int] = []
    position = 0
    while match := _DUMP_START.search(text, position):
        try:
            value, position = json.JSONDecoder().raw_decode(text, match.start(1))
        except RecursionError, ValueError:
            return [*starts, match.start(1)]
        if "jobs" in value:
            starts.append(match.start(1))
    return starts


def _explain_unusable(jobs: Sequence[Job]) -> str:
    if any(job.pattern in TRIMS for job in jobs):
        return "the disk model has no trim"
    for name in _PAUSES:
        if any(job.has(name) for job in jobs):
            return f"with {name}, its rate is not that of the disk's reads and writes"
    if reason := next(filter(None, map(_explain_other_load, jobs)), ""):
        return reason
    if len({job.pattern.startswith("rand") for job in jobs}) > 1:
        return "random and sequential jobs ran at the same time; separate them with stonewall"
    devices = {
        name for job in jobs for name in job.get_option("filename").read_string("").split(":") if name.startswith("/dev/")
    }
    return "it ran on several devices at the same time; measure one disk" if len(devices) > 1 else ""


def _explain_other_load(job: Job) -> str:
    """Return why the requests of a job are not those that its pattern names; empty if they are."""
    if (engine := job.get_option("ioengine").read_string("")) in _ENGINES_WITHOUT_DISK:
        return f"with ioengine={engine}, it reads and writes no disk"
    if job.has("verify") and job.get_option("do_verify").value not in ("0", 0) and not job.pattern.endswith("read"):
        return "with verify, it reads after it has written, so its rates are not those of one load"
    if job.get_option("unified_rw_reporting").value in ("1", 1, "mixed"):
        return "with unified_rw_reporting, its reads and writes are not told apart"
    if (pattern := job.get_option("rw", "readwrite").read_string("")).partition(":")[2] not in ("", "0", "1"):
        return f"with rw={pattern:.30}, it is neither random nor sequential"
    shares = str(job.get_option("percentage_random").value or 100).split(",")
    distribution = job.get_option("random_distribution").read_string("random")
    if job.pattern.startswith("rand") and set(shares) - {"", "100"}:
        return "with percentage_random, it is neither random nor sequential"
    if job.pattern.startswith("rand") and distribution != "random":
        return "with random_distribution, it repeats some blocks, which caches then serve"
    return ""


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


def _build_measurement(source: str, spans: Sequence[Span]) -> Measurement:
    jobs = [span.job for span in spans]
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
    depth = sum(span.copies * span.job.get_option("iodepth").read_integer(1, least=1) for span in spans)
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
        jobs=sum(span.copies for span in spans),
        depth=depth,
        rates=(rates[0], rates[1]),
        sizes=(read_bytes, write_bytes),
        latency_s=outstanding / sum(rates),
        percentiles=() if rates[1] else _read_percentiles(first.entry["read"]),
    )
