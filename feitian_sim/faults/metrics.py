"""Metrics of the faults themselves: how many took effect, and what became of the rows of failure traces."""

import numpy as np

from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, count, total

_READ = "faults.trace_read"


def _count_trace_facts(kind: str, tables: Tables) -> float:
    """Count the facts of ``kind`` that come from trace-driven faults."""
    traced = sorted({str(name) for name in tables.read_column(_READ, "fault")})
    return float(np.sum(np.isin(tables.read_column(kind, "fault").astype(str), traced)))


def warn_of_ineffective_faults(tables: Tables) -> list[Diagnostic]:
    """Return a warning for each fault that was injected and never had an effect, with its first reason."""
    started = dict.fromkeys(tables.read_column("faults.started", "fault").tolist())
    columns = (tables.read_column("faults.absorbed", name).tolist()[::-1] for name in ("fault", "target", "reason"))
    first = {fault: (target, reason) for fault, target, reason in zip(*columns, strict=True) if fault not in started}
    missed = (tables.read_column("faults.missed", name).tolist() for name in ("fault", "target", "reason"))
    first |= {fault: (target, reason) for fault, target, reason in zip(*missed, strict=True)}
    return [
        create_warning(
            "fault-without-effect",
            f"fault {fault} had no effect on {target}: {reason}{_advise_on_trigger(tables, target, reason)}",
            subject=str(fault),
        )
        for fault, (target, reason) in sorted(first.items())
    ]


def _advise_on_trigger(tables: Tables, target: str, reason: str) -> str:
    """Return advice on a trigger without effect. It is kept out of the reason, which is part of the run's digest."""
    if target == "the emitter":
        return ". Clients are never a party: for a message that a client sends, `party: peer` is the server that gets it"
    if target == "the peer":
        return ". Clients are never a party: for a reply to a client, `party: emitter` is the server that sends it"
    if reason.startswith("it never fired") and np.any(tables.read_column(target, "time_s") == 0):
        return ". Start-up facts at time 0 do not count: they are emitted before the faults are installed"
    return ""


def _count_absorbed_rows(tables: Tables) -> Measured:
    return _count_trace_facts("faults.absorbed", tables) if tables.count(_READ) else None


def _count_unaccounted_rows(tables: Tables) -> Measured:
    if not tables.count(_READ):
        return None
    affected = sum(_count_trace_facts(kind, tables) for kind in ("faults.started", "faults.absorbed"))
    return tables.total(_READ, "rows") - tables.total(_READ, "dropped") - affected


METRICS: tuple[Metric, ...] = (
    Metric(
        "faults.injected_count",
        "",
        "Number of faults.started facts: faults that took effect, one for each target.",
        count("faults.started"),
        label="faults injected",
        category="total",
    ),
    Metric(
        "faults.ended_count",
        "",
        "Number of faults.ended facts: faults that are over.",
        count("faults.ended"),
        label="faults ended",
        category="total",
    ),
    Metric(
        "faults.active_at_end_count",
        "",
        "Faults that had not ended when the run did, permanent ones included (faults.started without faults.ended).",
        lambda tables: float(tables.count("faults.started") - tables.count("faults.ended")),
        label="faults active at the end",
        category="level",
    ),
    Metric(
        "faults.no_effect_count",
        "",
        "Number of faults.absorbed facts: faults without effect, for example on a disk that had failed already.",
        count("faults.absorbed"),
        label="faults without effect",
        category="total",
    ),
    Metric(
        "faults.trace_rows_count",
        "",
        "Rows of the failure traces that were read (faults.trace_read): kept and dropped together.",
        total(_READ, "rows"),
        label="failure trace rows",
        category="total",
    ),
    Metric(
        "faults.trace_kept_count",
        "",
        "Rows of the failure traces that fall into this run, with an effect or absorbed (faults.trace_read).",
        total(_READ, "kept"),
        label="failure trace rows replayed",
        category="total",
    ),
    Metric(
        "faults.trace_dropped_count",
        "",
        "Rows of the failure traces that do not fall into this run, for the reasons in faults.trace_dropped.",
        total(_READ, "dropped"),
        label="failure trace rows skipped",
        category="total",
    ),
    Metric(
        "faults.trace_no_effect_count",
        "",
        "Failures of traces without effect: faults.absorbed facts of faults that read a trace.",
        _count_absorbed_rows,
        label="trace failures without effect",
        category="total",
    ),
    Metric(
        "faults.trace_unaccounted_count",
        "",
        "Rows of the failure traces that were neither dropped nor injected: faults.trace_rows_count less "
        "faults.trace_dropped_count, less the faults.started and faults.absorbed facts of faults that read a trace. 0 "
        "when every failure of the trace is accounted for.",
        _count_unaccounted_rows,
        label="unaccounted failure trace rows",
        category="balance",
    ),
)
