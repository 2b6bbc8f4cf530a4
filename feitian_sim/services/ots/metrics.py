"""Metrics of OTS: errors of its clients, and those of its storage. What operations took is measured by the loads."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Measured, Metric, Tables, total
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
        "ots.errors_count",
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
        "Rows that went with deleted tables (ots.table_deleted: rows).",
        total("ots.table_deleted", "rows"),
        label="OTS rows of deleted tables",
        category="total",
    ),
    *storage_metrics.METRICS,
)
