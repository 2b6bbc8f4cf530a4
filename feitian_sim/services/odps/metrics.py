"""Metrics of ODPS: statement latency, failures, and waits for project quotas."""

from functools import partial

import numpy as np

from feitian_sim.kernel.measures.incident import Period
from feitian_sim.kernel.measures.metric import AtLeast, Durations, Measured, Metric, Tables
from feitian_sim.kernel.measures.request_latency import compute_per_active_s
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.load_requests import LoadRequests, measure_requests
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.services.odps.errors import FAILED, TIMEOUT, UNAVAILABLE

_STATEMENT, _STARTED, _PROJECTS = "odps.statement", "odps.query_started", "odps.projects"


def is_failure(code: str) -> bool:
    """Whether a request that ends with this error code has failed through the fault of ODPS."""
    return code in (FAILED, TIMEOUT, UNAVAILABLE)


def load_requests(tables: Tables) -> LoadRequests | None:
    """The statements of loads, without those that only create a table."""
    columns = (tables.read_column("odps.setup_statement", name).tolist() for name in ("load", "name"))
    setup = dict.fromkeys(zip(*columns, strict=True))
    statements = LoadRequests.of(
        tables,
        _STATEMENT,
        is_failure,
        min_overdue_s=30.0,
        op_column="name",
        is_setup=lambda load, name: (load, name) in setup,
    )
    return None if statements is None else statements.mark_rejections()


_measured = partial(measure_requests, load_requests)


def _measure_latency(statements: LoadRequests) -> Durations | None:
    return statements.measure_latency(statements.mask_successes() | ~statements.answered)


def _count_failures(tables: Tables) -> Measured:
    found, statements = tables.select_after_warmup(_STATEMENT), load_requests(tables)
    if not found and statements is None:
        return None
    dropped = 0 if statements is None else np.count_nonzero(statements.op == "")
    return float(dropped + (np.count_nonzero(found["error"] != "") if found else 0))


def _measure_waits(tables: Tables) -> Measured:
    return tables.collect_durations(tables.select_after_warmup(_STARTED).get("waited_s"), _STARTED)


def _read(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_STARTED)
    if not found:
        return None
    read_bytes = float(found["input_bytes"].sum())
    return AtLeast(read_bytes) if tables.count("run.unfinished", ends_as=_STARTED) else read_bytes


def _sum_stored_bytes(tables: Tables) -> Measured:
    found = tables.columns(_PROJECTS)
    if not found:
        return None
    # The last sample of each project: two samples can have the same time.
    return float(sum(tables.lookup(_PROJECTS, "project", "size_bytes").values()))


LEADERSHIP = Leadership(system="odps", title="ODPS", noun="master", services=("odps",))

METRICS: tuple[Metric, ...] = (
    Metric(
        "odps.available_ratio",
        "ratio",
        "Share of the time after the warm-up for which the most recent statement of a load did not fail by the "
        "platform's fault, was not dropped, and did not hang until the end of the run: for over 30 s and ten times its "
        "median time, or for 5 minutes if it never ended before (odps.statement). "
        "A slow success counts as available, however long it took. Source: as oss.available_ratio.",
        _measured(LoadRequests.measure_availability),
        label="ODPS availability, ignoring slow successes",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "odps.statement_s",
        "s",
        "Time from sending a statement until its client has read the whole answer, after the warm-up (odps.statement); "
        "without invalid statements and those that only create a table. One that had not ended counts with the time "
        "until "
        "the end of the run. One that failed by the platform's fault or was dropped counts as open, and as at least as "
        "slow as the slowest that succeeded.",
        _measured(_measure_latency),
        label="ODPS query time",
        category="duration",
        better="lower",
        headline=("p95",),
        statistics=True,
        tail=True,
    ),
    Metric(
        "odps.statements_per_hour",
        "1/h",
        "Statements of loads that were answered without an error, over the loads' active time after the warm-up "
        "(odps.statement); without those that only create a table.",
        _measured(
            lambda statements: (
                3600
                * compute_per_active_s(
                    statements.tables, _STATEMENT, float(np.sum(statements.mask_successes())), load_requests
                )
            )
        ),
        label="ODPS statement rate",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "odps.longest_pause_s",
        "s",
        "Longest time after the warm-up from sending a statement until the next answer to a statement of the same kind "
        "in its load (odps.statement). Start-up, until the first answer or fault, is left out.",
        _measured(LoadRequests.measure_longest_pause_s),
        label="longest time without a success in ODPS",
        category="duration",
        better="lower",
    ),
    Metric(
        "odps.statements_failed_count",
        "",
        "Statements after the warm-up that were dropped or ended with an error, invalid ones included (odps.statement, "
        "workloads.dropped).",
        _count_failures,
        label="ODPS failed statements",
        category="failure",
        better="lower",
    ),
    Metric(
        "odps.quota_wait_s",
        "s",
        "Time that queries have waited for others of their project before their jobs started, after the warm-up "
        "(odps.query_started). One that still waits counts with the time until the end of the run. The wait for "
        "resources of Fuxi comes after it.",
        _measure_waits,
        label="ODPS quota wait",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "odps.read_bytes",
        "B",
        "Bytes of tables that the queries started after the warm-up had to read (odps.query_started); a lower bound if "
        "queries still wait for their project's quota.",
        _read,
        label="ODPS query input",
        category="total",
    ),
    Metric(
        "odps.stored_bytes",
        "B",
        "Bytes in the tables of all projects at the end (odps.projects).",
        _sum_stored_bytes,
        label="ODPS table size",
        category="level",
    ),
    *create_overload_metrics("odps", "ODPS", _STATEMENT, load_requests),
    LEADERSHIP.create_metric(),
)


def list_periods(tables: Tables) -> list[Period]:
    """Return the periods without a master."""
    return LEADERSHIP.list_periods(tables)
