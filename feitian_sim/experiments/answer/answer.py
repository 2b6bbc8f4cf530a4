"""Computes what the report of a run shows (``Answer``). The timeline and the workloads are those of the first run."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.experiments.answer.decisions import Decision, collect_decisions
from feitian_sim.experiments.answer.goals import expand_metric_names
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import LoadResult, list_called_systems, measure_loads, withhold_copy_times
from feitian_sim.experiments.answer.notes import list_load_values
from feitian_sim.experiments.answer.requests import create_request_finder
from feitian_sim.experiments.answer.simulated_share import list_sampled_loads
from feitian_sim.experiments.answer.stalls import Stall, list_stalls
from feitian_sim.experiments.answer.summary_rows import SummaryValue, select_summary
from feitian_sim.experiments.answer.text import describe_cluster, describe_storage
from feitian_sim.experiments.results.confinement import join_child
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.incident import Timeline, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.measures.shortfall import Shortfall, find_shortfall
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.model_support import list_batched
lazy from feitian_sim.fuxi.job.metrics import list_failure_reasons

#: With more segments, a report has no table of phases.
MAX_SEGMENTS = 16
#: A timeline with more triggers and periods is stored in a file of its own, so that summary.json stays small.
_MAX_INLINE_ENTRIES = 100
TIMELINE_FILE = "timeline.json"
#: A run states it among its conditions, not among its results.
_FILL = "pangu.fill_ratio"


@dataclass(frozen=True, slots=True)
class Answer:
    """The key findings of an experiment, shown at the top of its summary and report."""

    question: str = ""
    timeline: Timeline = field(default_factory=Timeline)
    #: With more than ``MAX_SEGMENTS`` segments, only their totals. ``segments.csv`` has the rest.
    loads: tuple[LoadResult, ...] = ()
    #: The rows of the Summary, in order. The metrics of the results have their values.
    summary: tuple[SummaryValue, ...] = ()
    #: The rows that end the Summary.
    stalls: tuple[Stall, ...] = ()
    #: The names of the systems that the workloads call, in the order of the workloads.
    called_systems: tuple[str, ...] = ()
    #: The size of the cluster, such as ``5 racks x 4 machines``.
    cluster: str = ""
    #: The disks, the redundancy and the placement policy, as phrases; none without Pangu.
    storage: tuple[str, ...] = ()
    is_batched: bool = False
    #: The names of the workloads whose counts are estimated from a sample of their requests.
    sampled_loads: tuple[str, ...] = ()
    #: The share of the raw disk capacity that Pangu uses; None without Pangu.
    fill_ratio: float | None = None
    #: Whether several runs have started from one layout of the dataset.
    shares_layout: bool = False
    #: The names of the values for which the statistics of the loads stand.
    load_metrics: tuple[str, ...] = ()
    #: The jobs that failed in the first run, and their commonest reasons as a phrase.
    failed_job_count: int = 0
    job_failure_reasons: str = ""
    #: The number of the run that violated an invariant; None if none did, or only the baseline.
    violated_run: int | None = None
    #: What the subsystems decided in the first run.
    decisions: tuple[Decision, ...] = ()
    warmup_s: float = 0.0
    duration_s: float = 0.0

    @property
    def has_many_segments(self) -> bool:
        """Whether the segments are too many to be listed."""
        return len(self.timeline.segments) > MAX_SEGMENTS

    @property
    def has_only_jobs(self) -> bool:
        """Whether there are workloads, and all of them submit jobs."""
        return bool(self.loads) and all(load.noun == "job" for load in self.loads)

    def dump(self) -> dict[str, Any]:
        """Serialize the findings as the ``answer`` entry of summary.json, without the segments, which follow from it."""
        document: dict[str, Any] = TypeAdapter(Answer).dump_python(self, mode="json", exclude={"timeline": {"segments"}})
        return document

    @staticmethod
    def from_document(document: Mapping[str, Any]) -> Answer:
        """The inverse of :meth:`document`. Raises ValueError for a document of another shape."""
        answer = TypeAdapter(Answer).validate_python(document)
        timeline = answer.timeline
        segments = divide(timeline.triggers, timeline.periods, answer.warmup_s, answer.duration_s)
        lengths = {len(load.segments) for load in answer.loads if load.count}
        if len(segments) <= MAX_SEGMENTS and lengths - {len(segments)}:
            raise ValueError("the statistics of a load do not match the segments")
        return replace(answer, timeline=replace(timeline, segments=segments))


def store_answer(answer: Answer, folder: Path) -> dict[str, Any]:
    """Return the ``answer`` entry of summary.json. A long timeline is written into ``folder``, and only named there."""
    document = answer.dump()
    if len(answer.timeline.triggers) + len(answer.timeline.periods) > _MAX_INLINE_ENTRIES:
        write_json(folder / TIMELINE_FILE, document["timeline"])
        document["timeline"] = TIMELINE_FILE
    return document


def read_answer(summary: Mapping[str, Any], folder: Path) -> Answer:
    """Return the findings of the summary.json of ``folder``. Raises EnvironmentFailure if they are damaged."""
    try:
        document = dict(summary.get("answer", {}))
        if document.get("timeline") == TIMELINE_FILE:
            document["timeline"] = read_document(join_child(folder, TIMELINE_FILE))
        return Answer.from_document(document)
    except ValueError, TypeError:
        raise EnvironmentFailure(f"{folder}/summary.json is damaged: run the scenario again") from None


def answer_of(
    loaded: Loaded, run_folder: Path, tables: Tables, values: Mapping[str, float], shortfalls: Sequence[Shortfall] = ()
) -> Answer:
    """Compute the key findings from the first run's folder and facts, and the metrics and shortfalls of all runs."""
    scenario = loaded.scenario
    timeline = build_timeline(tables, scenario.used, scenario.cluster.disk_descriptions, scenario.faults)
    timeline = withhold_copy_times(timeline, tables, shortfalls)
    find_requests = create_request_finder(run_folder, tables, scenario.used, timeline.cuts_s)
    loads = measure_loads(scenario, tables, timeline, find_requests, shortfalls)
    if len(timeline.segments) > MAX_SEGMENTS:
        loads = tuple(replace(load, segments=()) for load in loads)
    summary = select_summary([(loaded, values)], expand_metric_names(scenario.shown_metrics, loaded.metrics))
    job_failures = _count_job_failures(tables)
    return Answer(
        question=" ".join((scenario.question or "").split()),
        timeline=timeline,
        loads=loads,
        summary=tuple(entry for entry in summary if not find_shortfall(shortfalls, entry.name)),
        stalls=list_stalls(loads, tables, find_requests, has_triggers=bool(timeline.triggers)),
        called_systems=list_called_systems(scenario, tables),
        cluster=describe_cluster(scenario.cluster),
        storage=describe_storage(scenario),
        is_batched=bool(list_batched(scenario)),
        sampled_loads=list_sampled_loads(tables, values),
        fill_ratio=values.get(_FILL),
        shares_layout=scenario.shares_layout and scenario.runs > 1,
        load_metrics=tuple(name for name in list_load_values(scenario, ("p50", "p99", "max")) if name in values),
        failed_job_count=job_failures.total(),
        job_failure_reasons=format_list(reason for reason, _ in job_failures.most_common()),
        decisions=collect_decisions(tables, scenario.used),
        warmup_s=tables.warmup_s,
        duration_s=tables.duration_s,
    )


def _count_job_failures(tables: Tables) -> Counter[str]:
    """Return the number of failed jobs by reason. Fuxi is imported only if a job has ended."""
    if not tables.count("fuxi.app_ended"):
        return Counter()
    return Counter(list_failure_reasons(tables))
