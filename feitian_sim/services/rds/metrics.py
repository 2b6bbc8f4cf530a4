"""Metrics of databases: throughput, latency, pauses, the phases of failover, replica lag, and lost commits."""

import math
from collections.abc import Callable, Iterator, Mapping
from functools import partial

import numpy as np

from feitian_sim.kernel.measures.columns import is_among, select
from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.measures.intervals import Interval, measure_lengths, measure_longest_pause
from feitian_sim.kernel.measures.metric import (
    Column,
    Durations,
    Floats,
    Measured,
    Metric,
    Tables,
    count,
    lasted,
    select_rows,
)
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, compute_per_active_s, request_latencies
from feitian_sim.runtime.health import diagnose_loss, diagnose_stalls
from feitian_sim.runtime.limitations import diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.runtime.warm_cache import declare_sample_limit, measure_hit_ratio, warn_of_rising_hits
from feitian_sim.services.rds.config import RdsConfig
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.errors import RETRIABLE, UNKNOWN_OUTCOME
from feitian_sim.services.rds.facts import REPLICA_READ
from feitian_sim.services.rds.outages import find_times_s, list_failover_times, list_outages
from feitian_sim.services.rds.stalls import find_stalls

_TRANSACTION, _COMMIT = "rds.transaction", "rds.commit_answered"
_READY = "rds.primary_ready"
#: A replica that is this far behind at the end of a run has more than the usual records in flight, in seconds.
#: Source: own choice.
_BEHIND_S = 1.0
#: Other errors, such as a duplicate key, are answers of a database that works.
_FAILURES = (*RETRIABLE, UNKNOWN_OUTCOME)


def is_failure(code: str) -> bool:
    """Whether a request that ends with this error code has failed through the fault of RDS."""
    return code in _FAILURES


def _measure_throughput(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_TRANSACTION, error="")
    return compute_per_active_s(tables, _TRANSACTION, len(found["time_s"])) if found else None


def _measure_new_orders_per_minute(tables: Tables) -> Measured:
    new_orders = tables.select_after_warmup(_TRANSACTION, op="new_order", error="")
    if not new_orders or not len(new_orders["time_s"]):
        return None
    return 60 * compute_per_active_s(tables, _TRANSACTION, len(new_orders["time_s"]), loads=new_orders["load"])


def _commit_latency(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_COMMIT)
    return found["time_s"] - found["written_s"] if found else None


def _measure_unreplicated_ratio(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_COMMIT)
    return float(np.mean(found["is_unreplicated"])) if found and len(found["is_unreplicated"]) else None


def _count_unreplicated(tables: Tables) -> Measured:
    return float(np.count_nonzero(tables.select_after_warmup(_COMMIT).get("is_unreplicated", ())))


def _group_by_database(columns: Mapping[str, Column]) -> Iterator[tuple[str, Mapping[str, Column]]]:
    for name in dict.fromkeys(columns["database"].tolist()) if columns else ():
        yield name, select_rows(columns, database=name)


def _count_failures(tables: Tables) -> Measured:
    found = tables.select_after_warmup(_TRANSACTION)
    return float(np.count_nonzero(found["error"] != "")) if found else None


def _drop_replica_reads(columns: Mapping[str, Column]) -> Mapping[str, Column]:
    return select(columns, columns["op"] != REPLICA_READ) if "op" in columns else columns


def _measure_longest_pause(tables: Tables) -> Measured:
    # A read from a replica neither waits for the primary nor shows that it serves.
    unfinished = _drop_replica_reads(select_rows(tables.columns("run.unfinished"), ends_as=_TRANSACTION))
    databases = list(_group_by_database(_drop_replica_reads(tables.columns(_TRANSACTION))))
    pauses = []
    for name, transactions in databases:
        in_flight = (
            unfinished if len(databases) == 1 else select_rows(unfinished, load=tuple(np.unique(transactions["load"])))
        )
        open_s = in_flight.get("start_s", np.zeros(0))
        served_s = find_times_s(tables, _COMMIT, name)
        if not len(served_s):
            # Transactions that only read have no commit record.
            served_s = transactions["time_s"][transactions["error"] == ""]
        start_s = np.concatenate([transactions["start_s"], open_s])
        end_s = np.concatenate([transactions["time_s"], np.full(len(open_s), math.inf)])
        has_failed = is_among(transactions["error"], _FAILURES)
        pauses.append(measure_longest_pause(served_s, start_s, end_s, np.pad(has_failed, (0, len(open_s))), tables))
    return max((pause for pause in pauses if pause is not None), default=None)


def _build_failover_measure(first: int, last: int) -> Callable[[Tables], Measured]:
    """Return a metric function for the time between two of the three :func:`list_failover_times` events."""

    def measure(tables: Tables) -> Measured:
        found = list(list_failover_times(tables))
        parts = [(times_s[first], times_s[last]) for times_s in found if math.isfinite(times_s[first])]
        return measure_lengths(parts, tables) if found else None

    return measure


def _trace_commits(tables: Tables) -> Iterator[tuple[Floats, Floats]]:
    """Yield for each read replica the times of the commits, and when it applied them (infinity if it has not)."""
    for name, replicas in _group_by_database(tables.columns("rds.replica_applied")):
        commits = tables.select_after_warmup(_COMMIT, database=name)
        for member in dict.fromkeys(replicas["member"].tolist()) if commits else ():
            applied = select_rows(replicas, member=member)
            # A replica cannot be read before it has started.
            counts = commits["time_s"] >= applied["time_s"][0]
            # A failover that loses commits reuses their LSNs, so records are ordered by their epochs first.
            records = np.concatenate([np.column_stack((facts["epoch"], facts["lsn"])) for facts in (applied, commits)])
            ranks = np.unique(records, axis=0, return_inverse=True)[1].ravel()
            applied_ranks, commit_ranks = np.split(ranks, [len(applied["lsn"])])
            first = np.searchsorted(np.maximum.accumulate(applied_ranks), commit_ranks[counts])
            yield commits["time_s"][counts], np.append(applied["time_s"], math.inf)[first]


def _measure_lag(tables: Tables) -> Measured:
    ended: list[Floats] = []
    behind, in_flight = [np.zeros(0)], [np.zeros(0)]
    for committed_s, applied_s in _trace_commits(tables):
        is_applied = np.isfinite(applied_s)
        ended.append(np.maximum(applied_s - committed_s, 0.0)[is_applied])
        waiting_s = tables.duration_s - committed_s[~is_applied]
        (behind if np.any(waiting_s > _BEHIND_S) else in_flight).append(waiting_s)
    return Durations(np.concatenate(ended), np.concatenate(behind), np.concatenate(in_flight)) if ended else None


def _measure_catch_ups(tables: Tables) -> Measured:
    periods: list[Interval] = []
    for committed_s, applied_s in _trace_commits(tables):
        lags_s = np.minimum(applied_s, tables.duration_s) - committed_s
        edges = np.flatnonzero(np.diff(lags_s > _BEHIND_S, prepend=False, append=False))
        for first, end in edges.reshape(-1, 2).tolist():
            peak_s = float(applied_s[first + np.argmax(lags_s[first:end])])
            if math.isfinite(peak_s):
                periods.append((peak_s, float(applied_s[end - 1])))
    return measure_lengths(periods, tables) if periods else None


def _count_failed_restores(tables: Tables) -> Measured:
    failed = tables.count("rds.restore_failed")
    return float(failed) if failed or tables.count("rds.backed_up") else None


def _count_lost_commits(tables: Tables) -> Measured:
    """Count the acknowledged commits that were missing from a later primary's log when it took over."""
    commits = tables.columns(_COMMIT)
    if not commits:
        return None
    lost = 0
    for name, found in _group_by_database(commits):
        ready = select_rows(tables.columns(_READY), database=name)
        for epoch, lsn in zip(ready["epoch"].tolist(), ready["lsn"].tolist(), strict=True):
            is_lost = (found["epoch"] < epoch) & (found["lsn"] > lsn)
            lost += int(np.count_nonzero(is_lost))
            found = select(found, ~is_lost)
    return float(lost)


METRICS: tuple[Metric, ...] = (
    Metric(
        "rds.outage_s",
        "s",
        "Each time that a database could not commit because its primary, or the standby that its commits wait for, was "
        "dead, paused, without a proxy or cut off, whether or not the primary kept its lease (rds.primary_located, "
        "rds.standby_located, rds.member_stopped, rds.replication_path_changed, ecs.guest_paused, "
        "ecs.host_reachability). It ends when that member or "
        "its successor serves, when the primary continues without the standby, or with the run. A stalled disk shows "
        "only in rds.longest_commit_pause_s.",
        lambda tables: measure_lengths(list_outages(tables), tables),
        statistics=True,
        label="RDS database outage",
        category="failure",
        better="lower",
        headline=("max",),
    ),
    Metric(
        "rds.failover_s",
        "s",
        "Time from the loss of each primary until the next one serves (rds.primary_ready). A primary is lost when it "
        "stops (rds.primary_stopped), or from the fault that paused it or its host, stopped its proxy or cut it off "
        "(ecs.guest_paused, ecs.host_reachability). A primary that continues in the same term has no failover: see "
        "rds.outage_s. The next primary may be the same member, if it returns before another one is promoted.",
        _build_failover_measure(0, 2),
        statistics=True,
        label="RDS failover time",
        category="duration",
        better="lower",
        headline=("max",),
    ),
    Metric(
        "rds.lost_transactions_count",
        "",
        "Commits that were answered and are missing from a later primary (rds.commit_answered, rds.primary_ready).",
        _count_lost_commits,
        label="committed transactions lost",
        category="loss",
        better="lower",
        headline=True,
    ),
    Metric(
        "rds.longest_commit_pause_s",
        "s",
        "Longest time without a commit while clients of a database waited for a transaction, after the warm-up "
        "(rds.commit_answered, rds.transaction). Reads from replicas do not count. If nothing had committed since, "
        "it is a lower bound.",
        _measure_longest_pause,
        label="longest time without a commit in RDS",
        category="duration",
        better="lower",
        headline=True,
    ),
    Metric(
        "rds.transactions_failed_count",
        "",
        "Transactions and reads from replicas that ended with an error after the warm-up, after all retries "
        "(rds.transaction). Those that the client rolled back on purpose do not count.",
        _count_failures,
        label="failed RDS transactions",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "rds.transactions_per_s",
        "1/s",
        "Transactions of clients that have committed, and reads that replicas have answered, over the loads' active time "
        "after the warm-up (rds.transaction).",
        _measure_throughput,
        label="RDS transaction rate",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "rds.commit_latency_s",
        "s",
        "Time that a primary takes for each commit after the warm-up: until its record is durable wherever it must be "
        "(rds.commit_answered).",
        _commit_latency,
        statistics=True,
        tail=True,
        label="RDS commit latency",
        category="duration",
        better="lower",
        headline=("p99",),
    ),
    Metric(
        "rds.new_orders_per_minute",
        "1/min",
        "Committed new orders of TPC-C in a minute, after the warm-up (rds.transaction with op=new_order): its tpmC.",
        _measure_new_orders_per_minute,
        label="TPC-C new orders",
        category="rate",
        better="higher",
    ),
    Metric(
        "rds.transaction_latency_s",
        "s",
        "Time from the start to the end of each transaction that has committed after the warm-up, all its tries "
        "included (rds.transaction). A read from a replica is a transaction. One that had not ended counts with the time "
        "until the end of the run. " + FAILURES_COUNT,
        lambda tables: request_latencies(tables, _TRANSACTION, is_failure=is_failure),
        statistics=True,
        tail=True,
        label="RDS transaction latency",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.retries_count",
        "",
        "Transaction attempts that failed and were retried, after a deadlock, a timeout or a failover (rds.try_failed).",
        count("rds.try_failed", if_any=_TRANSACTION),
        label="RDS transaction retries",
        category="total",
        better="lower",
    ),
    Metric(
        "rds.deadlocks_count",
        "",
        "Transactions that were rolled back as the victims of deadlocks (rds.deadlock).",
        count("rds.deadlock", if_any=_TRANSACTION),
        label="RDS deadlocks",
        category="total",
        better="lower",
    ),
    Metric(
        "rds.unreplicated_commits_count",
        "",
        "Commits after the warm-up that were acknowledged without a copy on a standby, also in a database that has no "
        "standby (rds.commit_answered with is_unreplicated).",
        _count_unreplicated,
        label="RDS commits without a second copy",
        category="total",
        better="lower",
    ),
    Metric(
        "rds.unreplicated_commits_ratio",
        "ratio",
        "Share of the commits after the warm-up that were acknowledged without replication to a standby "
        "(rds.commit_answered with is_unreplicated).",
        _measure_unreplicated_ratio,
        label="share of RDS commits without a second copy",
        category="share",
        better="lower",
    ),
    Metric(
        "rds.failover_lease_s",
        "s",
        "Part of rds.failover_s until the next primary has the lease (rds.primary_elected).",
        _build_failover_measure(0, 1),
        statistics=True,
        label="RDS failover until election",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.failover_promotion_s",
        "s",
        "Part of rds.failover_s in which the new primary applies what it has (from rds.primary_elected).",
        _build_failover_measure(1, 2),
        statistics=True,
        label="RDS promotion after election",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.replica_lag_s",
        "s",
        "Time from each commit after the warm-up until each read replica had applied it (rds.commit_answered, "
        "rds.replica_applied). A commit that a replica had not applied counts with the time until the end of the run. "
        "Without commits there is no lag.",
        _measure_lag,
        statistics=True,
        label="RDS replica lag",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.replica_catch_up_s",
        "s",
        "For each time that a read replica fell over a second behind after the warm-up: the time from its largest "
        "rds.replica_lag_s, as at the end of a pause, until the lag is below a second again. One in progress counts "
        "until the end of the run.",
        _measure_catch_ups,
        statistics=True,
        label="RDS replica catch-up time",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.backup_s",
        "s",
        "Time of each full backup to OSS (rds.backed_up). One in progress counts until the end of the run.",
        lasted("rds.backed_up"),
        statistics=True,
        label="RDS backup time",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.restore_s",
        "s",
        "Time that each new database needs to get the state of another one at an instant (rds.restored). One in progress "
        "counts until the end of the run.",
        lasted("rds.restored"),
        statistics=True,
        label="RDS restore time",
        category="duration",
        better="lower",
    ),
    Metric(
        "rds.restores_failed_count",
        "",
        "New databases that did not start, since the state to restore is not in the backups (rds.restore_failed).",
        _count_failed_restores,
        label="failed RDS restores",
        category="failure",
        better="lower",
    ),
    *create_overload_metrics("rds", "RDS", _TRANSACTION),
    Metric(
        "rds.cache_hits_ratio",
        "ratio",
        "Share of the pages needed after the warm-up, index pages included, that were in the buffer pool of their member "
        "(rds.cache_use).",
        partial(measure_hit_ratio, "rds.cache_use"),
        label="RDS buffer pool hit rate",
        category="share",
        better="higher",
    ),
)


def _count_cached_pages(run: MeasuredRun) -> int:
    return int(
        max((database.storage.buffer for database in run.get_config(RdsConfig).databases), default=0) // PAGE_BYTES
    )


LIMITATIONS = (declare_sample_limit("rds", _count_cached_pages),)


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield lost transactions, databases that never started, cold caches and limitations."""
    yield from diagnose_loss(run, "rds.lost_transactions_count", "RDS", "committed transaction")
    yield from diagnose_stalls(run, find_stalls(run.tables))
    yield from warn_of_rising_hits("rds.cache_use", "RDS's buffer pools", run.tables)
    yield from diagnose_limitations(run, LIMITATIONS)
