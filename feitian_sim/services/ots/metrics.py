"""Metrics of OTS: client errors and storage metrics. Operation latency is measured by the loads."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

import numpy as np

from feitian_sim.kernel.incident import Effect, Incident, Span, first_time
from feitian_sim.kernel.metric import Column, Measured, Metric, Tables, total
from feitian_sim.kernel.number_format import counted
from feitian_sim.runtime.overload_metrics import overload_metrics
from feitian_sim.services.ots import storage_metrics
from feitian_sim.services.ots.errors import ALREADY_EXIST
from feitian_sim.services.ots.messages import CONDITION_FAILED

_ERROR = "ots.error"


def _errors(tables: Tables) -> Measured:
    errors = tables.settled(_ERROR, internal=False)
    expected = (CONDITION_FAILED, ALREADY_EXIST)
    return float(np.sum(errors["rows"][~np.isin(errors["code"].astype(str), expected)])) if errors else 0.0


METRICS: tuple[Metric, ...] = (
    Metric(
        "ots.rows_failed_count",
        "",
        "Rows for which a user's client got an error after the warm-up (rows of ots.error). Set-up, the index of OSS, "
        "conditions that did not hold and tables that existed already are not counted.",
        _errors,
        label="OTS row errors",
        category="failure",
        better="lower",
    ),
    Metric(
        "ots.rows_deleted_count",
        "",
        "Rows removed with deleted tables (ots.table_deleted: rows).",
        total("ots.table_deleted", "rows"),
        label="OTS rows of deleted tables",
        category="total",
    ),
    *storage_metrics.METRICS,
    *overload_metrics("ots", "OTS", "ots.operation"),
)


def _back_s(gone: Mapping[str, Column], back: Mapping[str, Column], key: str) -> float | None:
    """Return the time by which every item in ``gone`` reappeared in ``back``, or None if some item never did.

    ``key`` is the column that identifies an item.
    """
    latest_s = 0.0
    for name, gone_s in zip(gone[key].tolist(), gone["time_s"].tolist(), strict=True):
        later_s = back["time_s"][(back[key] == name) & (back["time_s"] >= gone_s)] if back else ()
        if not len(later_s):
            return None
        latest_s = max(latest_s, float(np.min(later_s)))
    return latest_s


def incident_spans(incident: Incident) -> Iterator[Span]:
    """Yield an incident's OTS outage span: from when partitions lose their worker until they reload."""
    lost = incident.after("fuxi.partition_unloaded", reason=("died", "lease"))
    if lost:
        yield Span(
            what="partitions down",
            start_s=first_time(lost),
            end_s=_back_s(lost, incident.after("fuxi.partition_loaded"), "partition"),
            event=f"cannot serve {counted(len(np.unique(lost['partition'])), 'partition')} until reloaded",
            effect=Effect.OUTAGE,
        )
