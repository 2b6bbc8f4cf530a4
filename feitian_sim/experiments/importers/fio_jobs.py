"""The jobs in the JSON output of fio: their options, and which of them ran at the same time."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby

from feitian_sim.experiments.importers.dump import Field

_PATTERNS = ("read", "write", "rw", "readwrite", "randread", "randwrite", "randrw")
TRIMS = ("trim", "randtrim", "trimwrite", "randtrimwrite")
#: The values of an option that is off. One without a value is on.
_OFF = (None, "0", 0, "none")
_UNITS_S = {"": 1, "s": 1, "sec": 1, "m": 60, "h": 3600, "d": 86400, "ms": 1e-3, "msec": 1e-3, "us": 1e-6, "usec": 1e-6}
#: The duration of a job whose results and options give none.
_MOMENT_S = 1e-3
#: The share of their time by which jobs may overlap and still count as separate, or not overlap and count as parallel.
_SLACK_RATIO = 0.1


def _is_on(option: Field) -> bool:
    return option.value not in _OFF


@dataclass(frozen=True)
class Job:
    """An entry of the list ``jobs``: one copy of a job, or with ``group_reporting``, a whole group."""

    entry: Field
    global_options: Field

    def get_option(self, *names: str) -> Field:
        """Return the job's or else the global option with one of these synonymous names."""
        fields = [options[name] for options in (self.entry["job options"], self.global_options) for name in names]
        return next(filter(None, fields), fields[0])

    @property
    def pattern(self) -> str:
        """The option ``rw`` without its modifier."""
        option = self.get_option("rw", "readwrite")
        pattern = option.read_string("read" if self.entry["job options"] or self.global_options else None).partition(":")[
            0
        ]
        return pattern if pattern in _PATTERNS + TRIMS else option.raise_expected(f"one of {', '.join(_PATTERNS)}")

    @property
    def is_direct(self) -> bool:
        """Whether the job bypasses the page cache."""
        option = self.get_option("direct", "buffered")
        return _is_on(option) != (bool(option) and option.name.endswith("buffered"))

    @property
    def name(self) -> str:
        """The name, which the copies of a job share."""
        return self.entry["jobname"].read_string("0")

    @property
    def copies(self) -> int:
        """The option ``numjobs``."""
        return self.get_option("numjobs").read_integer(1, least=1)

    @property
    def runtime_s(self) -> float:
        """The time for which the job was measured."""
        measured_s = max(self.entry[side]["runtime"].read_number(0) for side in ("read", "write", "trim")) / 1000
        return measured_s or self.read_times_s("runtime", "timeout")[0] or _MOMENT_S

    def has(self, *names: str) -> bool:
        """Return whether the option with one of these synonymous names is on."""
        return _is_on(self.get_option(*names))

    def read_times_s(self, *names: str) -> list[float]:
        """Return the time that an option states, or both ends of its range; 0 without the option."""
        option = self.get_option(*names)
        times_s = []
        for part in re.split("[-:]", str(option.value or 0).lower()):
            match = re.fullmatch(r"(\d{1,12}) ?([a-z]*)", part.strip())
            if not match or match[2] not in _UNITS_S:
                option.raise_expected("a time such as 60, 2m or 500ms")
            times_s.append(int(match[1]) * _UNITS_S[match[2]])
        return times_s

    def list_unread(self) -> list[str]:
        """Return the names of the options that are on, and were never asked for."""
        return [
            name
            for options in (self.global_options, self.entry["job options"])
            if isinstance(options.value, dict)
            for name, value in options.value.items()
            if name not in options.read_keys and value not in _OFF
        ]

    def compute_request_bytes(self, result: Field, iops: float) -> int:
        """Return ``bs``; if it varies or disagrees with the throughput, the mean size of the requests."""
        option = self.get_option("bs", "blocksize")
        match = re.fullmatch(r"([1-9]\d{0,9})(?:([kmg])i?)?b?", str(option.value or "4k").lower())
        stated = int(match[1]) << 10 * " kmg".index(match[2] or " ") if match else 0
        if stated and not result["bw"]:
            return stated
        mean = result["bw"].read_number(least=1) * 1024 / iops
        return stated if abs(mean - stated) < 0.1 * stated else max(1, round(mean))


@dataclass(frozen=True)
class Span:
    """When a job was measured, in seconds from an origin that all jobs of its file share."""

    job: Job
    start_s: float
    #: The number of copies that the entry stands for.
    copies: int = 1
    #: Why the rate of the entry, or its time, is not that of jobs which ran together; empty if it is.
    obstacle: str = ""

    @property
    def end_s(self) -> float:
        """The end of the job."""
        return self.start_s + self.job.runtime_s


def group_by_time(jobs: Sequence[Job]) -> list[list[Span]]:
    """Return the sets of jobs whose times overlap, in the order in which they ran."""
    groups: list[list[Span]] = []
    end_s = 0.0
    for span in sorted(_schedule(jobs), key=lambda span: span.start_s):
        if not groups or end_s - span.start_s <= _SLACK_RATIO * min(span.job.runtime_s, groups[-1][0].job.runtime_s):
            groups.append([])
        groups[-1].append(span)
        end_s = max(end_s, span.end_s)
    return groups


def explain_uneven(spans: Sequence[Span]) -> str:
    """Return why the rates of these overlapping jobs do not add up to one of the disk; empty if they do."""
    if obstacle := next((span.obstacle for span in spans if span.obstacle), ""):
        return obstacle
    whole_s = max(span.end_s for span in spans) - min(span.start_s for span in spans)
    if sum(span.job.runtime_s for span in spans) >= (1 - _SLACK_RATIO) * len(spans) * whole_s:
        return ""
    return (
        "its jobs ran together for only a part of their time, so their rates do not add up; give them one runtime with "
        "time_based and no startdelay, or separate them with stonewall"
    )


def _schedule(jobs: Sequence[Job]) -> list[Span]:
    """Return the time of each job: from ``job_start`` if fio has recorded that, and otherwise from the options."""
    is_recorded = all(job.entry["job_start"].read_number(0) for job in jobs)
    spans: list[Span] = []
    ends_s: dict[str, float] = {}
    barrier_s = last_end_s = 0.0
    for _, grouped in groupby(
        jobs, key=lambda job: job.entry["groupid"].read_integer() if job.entry["groupid"] else job.entry.name
    ):
        group = list(grouped)
        for number, (_, named) in enumerate(groupby(group, key=lambda job: job.name)):
            entries = list(named)
            for index, job in enumerate(entries):
                is_first_copy = index % job.copies == 0
                # Only new_group begins a group that does not wait. The copies of a job do not wait for each other.
                has_stonewall, has_new_group = job.has("stonewall", "wait_for_previous"), job.has("new_group")
                if (has_stonewall and is_first_copy) or (number == index == 0 and not has_new_group):
                    barrier_s = last_end_s
                waitee = job.get_option("wait_for").read_string("")
                # fio counts the delay from its own start.
                delays_s = job.read_times_s("startdelay")
                start_s = max(barrier_s, ends_s.get(waitee, last_end_s) if waitee else 0, delays_s[0])
                start_s += job.read_times_s("ramp_time")[0]
                copies = job.copies if len(entries) == 1 else 1
                is_merged = job.has("group_reporting") and len(group) == 1
                obstacle = _explain_merged(job, is_waitee_listed=waitee in ends_s) if is_merged else ""
                is_random = max(delays_s) - min(delays_s) > _SLACK_RATIO * job.runtime_s
                if is_random and (copies > 1 or (len(group) > 1 and not is_recorded)):
                    obstacle = "with a range in startdelay, it is unknown which of its jobs ran together"
                span = Span(
                    job, job.entry["job_start"].read_number() / 1000 if is_recorded else start_s, copies, obstacle
                )
                spans.append(span)
                ends_s[job.name] = max(ends_s.get(job.name, 0), span.end_s)
                last_end_s = max(last_end_s, span.end_s)
    return spans


def _explain_merged(job: Job, *, is_waitee_listed: bool) -> str:
    """Return why an entry of ``group_reporting`` adds up jobs that ran at different times; empty if nothing shows that.

    Such an entry has the name of its first job, the options of its last one, and the run times of all in ``job_runtime``.
    """
    has_other_jobs = (
        job.get_option("name").read_string(job.name) != job.name
        or job.entry["job_runtime"].read_number(0) / 1000 > (job.copies + 0.5) * job.runtime_s
    )
    if job.has("wait_for") and (has_other_jobs or not is_waitee_listed):
        option = "wait_for"
    elif (
        has_other_jobs
        and job.entry["job options"]["startdelay"]
        and job.read_times_s("startdelay")[0] > _SLACK_RATIO * job.runtime_s
    ):
        option = "startdelay"
    else:
        return ""
    return f"group_reporting adds up jobs that {option} ran at different times; separate them with stonewall"
