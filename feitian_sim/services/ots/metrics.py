"""Metrics of OTS: client errors and storage metrics. Operation latency is measured by the loads."""

import numpy as np

from feitian_sim.fuxi.service.metrics import list_partition_periods
from feitian_sim.kernel.measures.incident import Period
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, select_rows, total
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.services.ots import storage_metrics
from feitian_sim.services.ots.errors import ALREADY_EXIST
from feitian_sim.services.ots.messages import CONDITION_FAILED

#: The user as whom OTS submits its service to Fuxi.
USER = "ots"
_ERROR = "ots.error"


def _measure_errors(tables: Tables) -> Measured:
    errors = tables.select_after_warmup(_ERROR, internal=False)
    expected = (CONDITION_FAILED, ALREADY_EXIST)
    return float(np.sum(errors["rows"][~np.isin(errors["code"].astype(str), expected)])) if errors else 0.0


METRICS: tuple[Metric, ...] = (
    Metric(
        "ots.rows_failed_count",
        "",
        "Rows for which a user's client got an error after the warm-up (rows of ots.error). Set-up, the index of OSS, "
        "conditions that did not hold and tables that existed already are not counted.",
        _measure_errors,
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
    *create_overload_metrics("ots", "OTS", "ots.operation"),
)


def list_periods(tables: Tables) -> list[Period]:
    """Return the periods in which no worker served some keys, as ``fuxi.partition_pause_s`` measures them."""
    services = list(select_rows(tables.columns("fuxi.app_submitted"), user=USER).get("app", ()))
    return list_partition_periods(tables, "ots", services)
