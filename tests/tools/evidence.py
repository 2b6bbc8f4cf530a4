"""Computes the tables of ``docs/explanation/evidence.md`` from the validations and the pairs. Nothing is simulated.

A recording counts only with the prediction that was stored before it was made, never with a later simulation.
"""

import itertools
import json
import math
import re
import statistics
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, NamedTuple

from ruamel.yaml import YAML

from feitian_sim.experiments.validation.evidence import Evidence, QuestionKind, classify, locate_evidence
from feitian_sim.scenario.validation_config import OF_LAYOUT
from tests.support.paths import REPOSITORY
from tests.tools.testbed.pairs import Pair, read_pairs
from tests.tools.testbed.results import BLIND_PREDICTIONS
from tests.tools.testbed.storage_results import MODELS, StorageResults, read_prediction

PAGE = REPOSITORY / "docs" / "explanation" / "evidence.md"
VALIDATIONS = REPOSITORY / "scenarios" / "validation"
_THROUGHPUT = "pangu.read_bytes_per_s pangu.write_bytes_per_s pangu.goodput_per_s"
_JOB_TIME = "fuxi.job_completion_s.* fuxi.makespan_s"
#: Rates that stand for a time. Their ratios are inverted, so that all ratios of a row have one direction.
_COPY_RATES = ("pangu.repair_bytes_per_s", "pangu.balance_bytes_per_s")
#: The metric of the copies after each planned event of the testbed.
_PLANNED_TIMES = {"join": "pangu.balancing_s", "drain": "pangu.drain_s"}
#: A metric belongs to the first kind that matches it.
KINDS = (
    QuestionKind("Time until repair starts", "pangu.detection_s*"),
    QuestionKind("Repair time", "pangu.time_at_risk_s pangu.*_after_detection_s* pangu.repair_bytes_per_s"),
    QuestionKind("Rebalancing time", "pangu.balancing_s* pangu.balance_bytes_per_s"),
    QuestionKind("Time to drain a server", "pangu.drain_*"),
    QuestionKind("Storage throughput in an incident", _THROUGHPUT, needs_incident=True),
    QuestionKind("Storage throughput", _THROUGHPUT),
    QuestionKind("Storage latency in an incident", "pangu.*_latency_s.*", needs_incident=True),
    QuestionKind("Tail latency of storage reads", "pangu.*read_latency_s.p9* pangu.*read_latency_s.max"),
    QuestionKind("Typical latency of storage reads", "pangu.*read_latency_s.*"),
    QuestionKind("Latency of storage writes", "pangu.*_latency_s.*"),
    QuestionKind(
        "Durability and data loss",
        "pangu.chunks_lost pangu.data_lost_bytes pangu.losses_count pangu.burst_* pangu.*_loss_ratio "
        "faults.injected_count",
    ),
    QuestionKind(
        "Layout and capacity",
        "pangu.layout_* pangu.used_* pangu.*fill_ratio pangu.growth_moved_ratio pangu.copysets_count "
        "pangu.scatter_width_count pangu.replicas_affected_count",
    ),
    QuestionKind("Failover of coordination", "nuwa.write_pause_s nuwa.read_pause_s nuwa.leaderless_s*"),
    QuestionKind("Failover of a master", "pangu.failover_s* pangu.master_recovery_s* fuxi.failover_s*"),
    QuestionKind("Session expiry", "nuwa.session_expiry_s.*"),
    QuestionKind("Coordination throughput", "nuwa.reads_per_s nuwa.writes_per_s"),
    QuestionKind("Typical latency of coordination", "nuwa.*_latency_s.mean nuwa.*_latency_s.p50"),
    QuestionKind("Waiting time of jobs", "fuxi.job_wait_s.*"),
    QuestionKind("Job time in an incident", _JOB_TIME, needs_incident=True),
    QuestionKind("Job time", _JOB_TIME),
    QuestionKind("Download and start of programs", "fuxi.package_fetch_s* fuxi.worker_start_s"),
    QuestionKind(
        "Utilisation and overhead of a scheduler",
        "fuxi.cpu_*_ratio fuxi.memory_*_ratio fuxi.utilization_ratio fuxi.overhead_ratio fuxi.*decision_s*",
    ),
    QuestionKind("Time to an alarm", "shennong.detect_s.*"),
    QuestionKind("False and missed alarms", "shennong.precision_ratio shennong.recall_ratio shennong.false_alarms_*"),
    QuestionKind("Rollout time", "dayu.*_s.*"),
    QuestionKind("Live migration", "ecs.migration_*"),
    QuestionKind("Packing of virtual machines", "ecs.packing_* ecs.stranded_* ecs.used_hosts_ratio ecs.rejected_*"),
    QuestionKind("Table throughput", "ots.operations_per_s ots.goodput_per_s"),
    QuestionKind("Latency of tables, objects and databases", "ots.*latency_s.* oss.*latency_s.* rds.*_latency_s.*"),
    QuestionKind("Replication lag of a database", "rds.replica_*"),
    QuestionKind("Database throughput", "rds.transactions_per_s rds.new_orders_per_minute"),
    QuestionKind("Failover of a database", "rds.failover_* rds.longest_commit_pause_s"),
    QuestionKind("Query time", "odps.statement_s.* odps.statements_per_hour"),
    QuestionKind("Latency and errors of web pages", "ace.page_latency_s.* ace.errors_ratio ace.requests_failed_count"),
    QuestionKind("Queues and retries", "workloads.request_* kuafu.rpc_*"),
    QuestionKind("Anything else", "*"),
)
#: What a kind's best evidence is called, by the class of a validation, the strongest first.
_BEST = {
    "recorded": "Blind prediction",
    "prediction": "Prediction",
    "calibrated": "Calibration only",
    "program": "No measurement: another program",
    "analytic": "No measurement: formulas",
}


class Observation(NamedTuple):
    """One row of a validation. ``ratio`` is simulated / measured; None if the reference value is zero."""

    validation: str
    kind: QuestionKind
    class_: str
    ratio: float | None
    #: The preset that the validation extends.
    preset: str = ""
    #: Whether its scenario has a load.
    is_loaded: bool = False


def list_observations(rows: Iterable[Mapping[str, str]]) -> Iterator[Observation]:
    """Yield what counts as evidence among the ``rows`` of the validation table."""
    by_name = {(row["scenario"], row["quantity"]): row for row in rows}
    for name in dict.fromkeys(name for name, _ in by_name):
        path = VALIDATIONS / f"{name}.yaml"
        scenario = YAML(typ="safe").load(path)
        for quantity in scenario["validation"]["quantities"]:
            row = by_name[name, quantity["quantity"]]
            variant = scenario | quantity.get("given", {})
            recorded = quantity.get("recording", {}).get("quantity")
            if recorded:
                simulated = _read_blind_value(BLIND_PREDICTIONS / name, recorded)
            else:
                simulated = float(row["simulated"]) if row["simulated"] else None
            operations = variant.get("operations")
            metric = _find_metric(quantity, operations[0]["kind"] if operations else None)
            if simulated is None or metric is None:
                continue
            has_incident = bool(variant.get("faults") or variant.get("operations")) and recorded != "clients-before"
            measured = float(row["published"])
            ratio = simulated / measured if measured else None
            yield Observation(
                validation=name,
                kind=classify(KINDS, metric, has_incident=has_incident),
                class_=row["class"],
                ratio=1 / ratio if ratio and metric in _COPY_RATES else ratio,
                preset=scenario.get("extends", ""),
                is_loaded=bool(variant.get("load")),
            )


def read_published_pairs() -> list[Pair]:
    return read_pairs(BLIND_PREDICTIONS.iterdir())


def list_pair_observations(pairs: Iterable[Pair]) -> Iterator[Observation]:
    """Yield the blind predictions of the explicit model for each experiment of ``pairs``."""
    for pair in pairs:
        yield from _observe_experiment(pair.name, pair.first)
        yield from _observe_experiment(pair.name, pair.second)


def _observe_experiment(name: str, files: StorageResults) -> Iterator[Observation]:
    experiment = files.experiment
    metrics = {
        "repair-time": _PLANNED_TIMES.get(experiment.event, "pangu.restore_after_detection_s"),
        "clients-before": "pangu.goodput_per_s",
        "clients-during": "pangu.goodput_per_s",
        "p50-before": f"pangu.{experiment.load}_latency_s.p50",
        "p50-during": f"pangu.{experiment.load}_latency_s.p50",
        "p99-during": f"pangu.{experiment.load}_latency_s.p99",
    }
    if experiment.event not in _PLANNED_TIMES:
        metrics["repair-start"] = "pangu.detection_s"
    for quantity, comparison in files.compare_model("explicit").items():
        if quantity in metrics:
            yield Observation(
                validation=f"pairs-{name}",
                kind=classify(KINDS, metrics[quantity], has_incident=not quantity.endswith("-before")),
                class_="recorded",
                ratio=(comparison.predicted or 0.0) / comparison.measured if comparison.measured else None,
                preset=experiment.preset,
                is_loaded=experiment.load != "none",
            )


def _read_blind_value(stem: Path, quantity: str) -> float | None:
    """Return the mean of the stored prediction; None if none is kept."""
    if (samples := stem.with_suffix(".json")).is_file():
        return statistics.fmean(json.loads(samples.read_text(encoding="utf-8"))[quantity])
    if (timelines := stem.with_suffix(".npy")).is_file():
        return statistics.fmean(timeline.measure(quantity) or 0.0 for timeline in read_prediction(timelines))
    return None


def _find_metric(quantity: Mapping[str, Any], operation: str | None) -> str | None:
    """Return the metric that a quantity measures or stands for; None if a run reports nothing like it."""
    if "metric" in quantity:
        return str(quantity["metric"])
    if "series" in quantity:
        return "shennong.precision_ratio"
    if "estimate" in quantity:
        estimated = quantity["estimate"]["metric"]
        if estimated == "repair-time":
            return "pangu.restore_after_detection_s"
        return "pangu.layout_sd_ratio" if estimated in OF_LAYOUT else "pangu.chunks_lost"
    match quantity.get("recording", {}).get("quantity"):
        case "repair-start":
            return None if operation else "pangu.detection_s"
        case "repair-time" if operation:
            return _PLANNED_TIMES["join" if operation == "machine-add" else "drain"]
        case "repair-time":
            return "pangu.restore_after_detection_s"
        case "repair-rate":
            return "pangu.balance_bytes_per_s" if operation else "pangu.repair_bytes_per_s"
        case "clients-before" | "clients-during":
            return "pangu.goodput_per_s"
    return None


def summarize(observations: Sequence[Observation]) -> dict[QuestionKind, Evidence]:
    """Return the evidence of each kind. A formula for one metric of the last kind says nothing about the others."""
    table = {}
    for kind in KINDS:
        own = [each for each in observations if each.kind == kind != KINDS[-1]]
        best = next((name for name in _BEST if any(each.class_ == name for each in own)), None)
        sources = [each.validation for each in own if each.class_ in (best, "prediction")]
        presets = sorted({each.preset for each in own if each.class_ == "recorded" and each.ratio is not None})
        table[kind] = Evidence(
            best=best or "",
            testbed=_format_recorded(own),
            by_preset={preset: _format_recorded([each for each in own if each.preset == preset]) for preset in presets},
            published=_format_range(own, "prediction"),
            validations=", ".join(dict.fromkeys(re.sub(r"-\d+-\d+$", "", name) for name in sources)),
        )
    return table


def _format_recorded(observations: Sequence[Observation]) -> str:
    """Format the range of the blind predictions: for idle and loaded clusters apart, if there are both."""
    idle = _format_range([each for each in observations if not each.is_loaded], "recorded")
    loaded = _format_range([each for each in observations if each.is_loaded], "recorded")
    return f"{idle} when idle, and {loaded} under load" if idle and loaded else idle or loaded


def _format_range(observations: Sequence[Observation], class_: str) -> str:
    return _format_ratios([each.ratio for each in observations if each.class_ == class_ and each.ratio is not None])


def _format_ratios(ratios: Sequence[float]) -> str:
    if unknown := sum(map(math.isnan, ratios)):
        return f"{_format_ratios([ratio for ratio in ratios if not math.isnan(ratio)])} and {unknown} without an end"
    if not ratios:
        return ""
    if len(ratios) == 1:
        return f"{ratios[0]:.2f} (one value)"
    return f"{min(ratios):.2f} to {max(ratios):.2f} (median of {len(ratios)}: {statistics.median(ratios):.2f})"


def format_table(table: Mapping[QuestionKind, Evidence]) -> str:
    """Return the table in Markdown."""
    lines = ["| Question | Best evidence | Testbed | Published | Validations |", "|---|---|---|---|---|"]
    for kind, row in table.items():
        best = _BEST.get(row.best, "No measurement")
        if row.by_preset:
            best += ", only with " + " or ".join(f"`{preset}`" for preset in row.by_preset)
        elif not row.published:
            best = f"**{best}**"
        lines.append(f"| {kind.title} | {best} | {row.testbed} | {row.published} | {row.validations} |")
    return "\n".join(lines) + "\n"


def format_comparisons(pairs: Sequence[Pair]) -> str:
    """Return a table in Markdown with the errors of single repair times, and of their ratios within a pair."""
    lines = [
        "| Cluster | Model | Repair time | Ratio within a pair | Ratios within 25 % | Wrong orders |",
        "|---|---|---|---|---|---|",
    ]
    idle = [pair for pair in pairs if pair.first.experiment.load == "none"]
    loaded = [pair for pair in pairs if pair not in idle]
    for (title, own), model in itertools.product((("Idle", idle), ("Under load", loaded)), MODELS):
        compared = [pair.compare(model) for pair in own]
        times = _format_ratios([time.predicted_s / time.measured_s for pair in compared for time in pair])
        ratios = _format_ratios([pair.predicted_ratio / pair.measured_ratio for pair in compared])
        held = sum(pair.holds for pair in compared)
        wrong = sum(pair.has_wrong_order for pair in compared)
        lines.append(f"| {title} | {model} | {times} | {ratios} | {held} of {len(own)} | {wrong} |")
    return "\n".join(lines) + "\n"


def publish(table: Mapping[QuestionKind, Evidence], pairs: Sequence[Pair]) -> None:
    """Write both tables into their page, and the first into the file from which reports read it."""
    rows = [{"kind": asdict(kind), "evidence": asdict(evidence)} for kind, evidence in table.items()]
    locate_evidence().write_text(json.dumps(rows, indent=2) + "\n", encoding="utf-8")
    text = re.sub(r"(?m)^\| Question \|.*\n(\|.*\n)*", format_table(table), PAGE.read_text(encoding="utf-8"))
    text = re.sub(r"(?m)^\| Cluster \|.*\n(\|.*\n)*", format_comparisons(pairs), text)
    PAGE.write_text(text, encoding="utf-8")
