"""Metrics of Pangu, computed from its facts."""

from bisect import bisect_left, insort
from collections.abc import Callable, Mapping
from functools import partial

import numpy as np

from feitian_sim.kernel.measures.columns import peek, select
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Durations,
    Measured,
    Metric,
    Tables,
    count,
    largest,
    measure_failovers,
    select_rows,
)
from feitian_sim.kernel.measures.request_bins import BIN_SUFFIX, get_weights, request_count, with_bins
from feitian_sim.kernel.measures.request_latency import (
    FAILURES_COUNT,
    compute_per_active_s,
    compute_per_period_s,
    find_load_periods,
    find_loads,
    request_latencies,
    sum_within,
)
from feitian_sim.kernel.measures.shortfall import mark_shortened
from feitian_sim.pangu.facts.core import SERVICES
from feitian_sim.pangu.metrics.periods import LEADERSHIP, RepairRequests
from feitian_sim.pangu.metrics.recovery import (
    measure_critical_group_s,
    measure_restore_s,
    measure_time_at_risk_s,
    repair_bytes_per_s,
)
from feitian_sim.replog.metrics import create_elections_metric
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.runtime.warm_cache import measure_hit_ratio

_OPERATION = "pangu.operation"
_BIN = _OPERATION + BIN_SUFFIX
_PROGRESS = "pangu.progress"
_PAUSED = "pangu.client_paused"
_UNFINISHED = "run.unfinished"
_REPAIR = "pangu.repair"
_AT_RISK = "pangu.at_risk"
#: Operations for which users of online services wait: appends to logs, and those of random access files.
_ONLINE = ("append", "block-read", "block-write", "block-flush")
_REPAIR_HEADLINES: dict[str, tuple[str, ...]] = {
    "read": ("p99",),
    "write": ("p99",),
    "append": ("p50", "p99", "p999"),
    "block-read": ("p50", "p99", "p999"),
}


# Operations of clients


def _restrict_to_clients(
    compute: Callable[[Tables], Measured], *, services: bool = False
) -> Callable[[Tables], Measured]:
    """Restrict metric ``compute`` to workload operations or, with ``services``, to setup and service ones."""

    def measure(tables: Tables) -> Measured:
        def read(kind: str) -> Mapping[str, Column]:
            columns = tables.columns(kind)
            if not columns or kind not in (_OPERATION, _BIN, _PROGRESS, _PAUSED, _UNFINISHED):
                return columns
            if kind == _UNFINISHED:
                is_other_work = ~np.isin(columns["ends_as"].astype(str), (_OPERATION, _PAUSED))
                keep = is_other_work | ((columns["load"] == SERVICES) == services)
            else:
                keep = (peek(columns, "load") == "") == services
            if keep.all():
                return columns
            return select(columns, keep) if keep.any() else {}

        return compute(Tables(read, duration_s=tables.duration_s, warmup_s=tables.warmup_s))

    return measure


def measure_latency_s(op: str, tables: Tables) -> Durations | None:
    """Return the latencies in seconds of the operations of type ``op``, failed and unfinished ones included."""
    return request_latencies(tables, _OPERATION, op, ended=with_bins(tables).select_after_warmup(_OPERATION), op=op)


def collect_latencies(done: Mapping[str, Column], tables: Tables, ends_as: str, *what: str) -> Durations | None:
    """Return the latencies of the weighted rows ``done``, and of operations that have not finished."""
    ended = done["time_s"] - done["start_s"] if done and len(done["time_s"]) else None
    durations = tables.collect_durations(ended, ends_as, *what)
    if durations is None or ended is None:
        return durations
    return mark_shortened(durations.repeat(get_weights(done)), tables, done["time_s"])


def measure_bytes_per_s(ops: tuple[str, ...], tables: Tables) -> float | None:
    """Return the throughput of ``ops`` while the loads that have them were active; None if none started."""
    if not _were_started(ops, tables):
        return None
    done = with_bins(tables).select_after_warmup(_OPERATION, op=ops, ok=True)
    moved_bytes = float(np.sum(done.get("size_bytes", 0)))
    moved_bytes += _sum_in_flight_bytes(ops, tables, tables.duration_s) - _sum_in_flight_bytes(
        ops, tables, tables.warmup_s
    )
    return compute_per_active_s(tables, _OPERATION, max(0.0, moved_bytes), loads=find_loads(tables, _OPERATION, ops))


def measure_service_bytes_per_s(ops: tuple[str, ...], tables: Tables) -> float | None:
    """Return the throughput of the services' ``ops`` while a load of any system was active; None if none started."""
    if not _were_started(ops, tables):
        return None
    periods, done = find_load_periods(tables), tables.select_after_warmup(_OPERATION, op=ops, ok=True)
    moved_bytes = sum_within(periods, done["size_bytes"], done["start_s"], done["time_s"]) if done else 0.0
    if periods[0][0] == tables.warmup_s:
        moved_bytes -= _sum_in_flight_bytes(ops, tables, tables.warmup_s)
    if periods[-1][1] == tables.duration_s:
        moved_bytes += _sum_in_flight_bytes(ops, tables, tables.duration_s)
    return compute_per_period_s(periods, max(0.0, moved_bytes))


def _sum_in_flight_bytes(ops: tuple[str, ...], tables: Tables, time_s: float) -> float:
    """Return the bytes that unfinished ``ops`` had moved at ``time_s``: the end of the warm-up or of the run."""
    samples = select_rows(tables.columns(_PROGRESS), op=ops)
    return float(np.sum(samples["in_flight_bytes"][np.abs(samples["time_s"] - time_s) < 1e-6])) if samples else 0.0


def _were_started(ops: tuple[str, ...], tables: Tables) -> bool:
    ended = request_count(with_bins(tables).select_after_warmup(_OPERATION, op=ops))
    return ended > 0 or tables.collect_durations(None, _OPERATION, *ops) is not None


def count_failed_operations(tables: Tables) -> Measured:
    """Return the number of operations that failed after the warm-up."""
    return float(request_count(with_bins(tables).select_after_warmup(_OPERATION, ok=False)))


def count_open_operations(tables: Tables) -> float | None:
    """Return the number of operations still in flight at the end of the run."""
    unfinished = tables.collect_durations(None, _OPERATION)
    return (
        None if unfinished is None and not tables.count(_OPERATION) + tables.count(_BIN) else float(len(unfinished or ()))
    )


def measure_longest_pause_s(tables: Tables) -> Measured:
    """The longest time for which one client's operation made no progress."""
    pauses = tables.collect_durations(tables.select_after_warmup(_PAUSED).get("pause_s"), _PAUSED)
    if pauses is not None and len(pauses):
        return pauses.compute_max()
    # Histograms of latency do not show whether an operation stalled.
    return None if count_open_operations(tables) is None or tables.count(_BIN) else 0.0


def repair_latency_s(op: str, tables: Tables) -> Measured:
    """Return the latencies in seconds of the ``op`` operations that belong to a repair, as in the table of segments."""
    repairs = RepairRequests(tables)
    if not len(repairs.periods_s):
        return None
    return request_latencies(repairs.tables, _OPERATION, op, is_included=repairs.is_included, op=op)


# Losses and repairs


def repair_total(amount: float, tables: Tables) -> float:
    """Return ``amount``, marked as a lower bound if repairs are unfinished or a failure is still undetected."""
    return tables.mark_if_unfinished(amount, "hardware.traffic", "repair")


def _has_repairs(tables: Tables) -> bool:
    return tables.count(_REPAIR) > 0 or isinstance(repair_total(0.0, tables), AtLeast)


def _count_dead_servers(tables: Tables) -> float:
    """Count each server once for each registration after which it was declared dead."""
    registered_s: dict[str, list[float]] = {}
    for kind in ("pangu.server_returned", "pangu.joined"):
        for server, time_s in zip(tables.read_column(kind, "server"), tables.read_column(kind, "time_s"), strict=True):
            insort(registered_s.setdefault(server, []), time_s)
    verdicts = zip(
        tables.read_column("pangu.server_dead", "server"), tables.read_column("pangu.server_dead", "time_s"), strict=True
    )
    return float(len({(server, bisect_left(registered_s.get(server, []), time_s)) for server, time_s in verdicts}))


def measure_detection_s(tables: Tables) -> Measured:
    """Seconds from each crash of a server's machine until the first master declares the server dead."""
    # At the same instant, a restart sorts first and a death last.
    kinds = {
        "hardware.machine_restarted": "machine",
        "hardware.machine_crashed": "machine",
        "pangu.server_dead": "server",
    }
    events = sorted(
        (time_s, step, row, name)
        for step, (kind, column) in enumerate(kinds.items())
        for row, (time_s, name) in enumerate(
            zip(tables.read_column(kind, "time_s"), tables.read_column(kind, column), strict=True)
        )
    )
    down_since_s: dict[str, float] = {}
    waits: list[float] = []
    for time_s, step, _, name in events:
        if step == 0:
            down_since_s.pop(name, None)
        elif step == 1:
            down_since_s[name] = time_s
        elif name in down_since_s:
            waits.append(float(time_s - down_since_s.pop(name)))
    return tables.collect_durations(np.array(waits) if waits else None, "pangu.server_dead")


def measure_recovery_s(tables: Tables) -> Measured:
    """Return, per repaired chunk, the seconds from entering the repair queue until its copy was restored."""
    repairs = tables.columns(_REPAIR)
    durations = tables.collect_durations(repairs["time_s"] - repairs["queued_s"] if repairs else None, _REPAIR)
    return durations.repeat(repairs["chunks"]) if repairs and durations is not None else durations


def count_missing_replicas(tables: Tables) -> Measured:
    """Return the number of replicas missing at the end of the run."""
    columns = tables.columns("pangu.redundancy")
    if not columns:
        return None
    last = columns["time_s"] == columns["time_s"][-1]
    return float(np.sum(columns["missing"][last] * columns["chunks"][last]))


def count_unrepaired_corruptions(tables: Tables) -> float:
    """Return the number of detected corrupt replicas whose chunk is still under-replicated at the end."""
    return float(len(tables.collect_durations(None, "pangu.corruption_repaired") or ()))


def count_lost_chunks(tables: Tables) -> Measured:
    """Return the number of chunks that have no good replica at the end of the run.

    If the final survey of the disks is missing, count the chunks that the master declared lost.
    """
    surveyed = tables.find_last("pangu.survival", "lost")
    return float(len(np.unique(tables.read_column("pangu.chunk_lost", "chunk")))) if surveyed is None else surveyed


def count_unaccounted_replicas(tables: Tables) -> Measured:
    """Return the largest gap between the master's running total of missing replicas and a full recount."""
    gaps = tables.read_column("pangu.shortage", "expected") - tables.read_column("pangu.shortage", "replicas")
    return float(np.max(np.abs(gaps))) if len(gaps) else None


def count_acknowledged_lost(tables: Tables) -> Measured:
    """Return the number of files that have lost acknowledged data or metadata, as of the last sample."""
    names, contents = (tables.find_last("pangu.acknowledged_files", column) for column in ("lost_metadata", "lost_bytes"))
    return None if names is None or contents is None else names + contents


def _format_op(op: str) -> str:
    return op.replace("-", "_")


METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.time_at_risk_s",
        "s",
        "Time in which at least one sealed chunk was missing a replica, or a stripe a piece: from the fault, detection "
        "included, to full redundancy, summed over all incidents (pangu.at_risk). It is exact, by ground truth: a "
        "replica is missing while it is destroyed or corrupt, or its chunk server is down, paused or cut off from the "
        "masters. A lower bound if redundancy is not full at the end of the run, as after a loss of data.",
        measure_time_at_risk_s,
        label="time degraded",
        category="duration",
        cumulative=True,
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.chunks_lost",
        "",
        "Chunks without a good replica on any disk that has not failed, of machines up or down, at the end of the run "
        "(pangu.survival; without it, the chunks in pangu.chunk_lost). The master's own view is in "
        "pangu.chunk_unavailable and pangu.chunk_lost. A coded chunk is lost only if its stripe cannot decode it, "
        "or with pangu.coding.stripe_unit any other of its chunks; "
        "parities and empty chunks do not count, and an open chunk counts if it has lost acknowledged bytes.",
        count_lost_chunks,
        label="chunks lost",
        category="loss",
        better="lower",
        headline=True,
    ),
    *(
        Metric(
            f"pangu.{_format_op(op)}_latency_s",
            "s",
            f"Time from a client's call to its end, retries and waits included, of each {op} of a load that "
            f"ended after the warm-up (pangu.operation with op={op}: time_s - start_s). An operation that had not "
            "ended (run.unfinished) counts with the time until the end of the run. In the batched model, each "
            "pangu.operation_bin counts as the operations that it stands for. " + FAILURES_COUNT,
            _restrict_to_clients(partial(measure_latency_s, op)),
            label=f"Pangu {op.replace('-', ' ')} latency",
            category="duration",
            better="lower",
            headline=False if op == "block-flush" else ("p99",),
            statistics=True,
            tail=op in _ONLINE,
        )
        for op in ("read", "write", *_ONLINE)
    ),
    Metric(
        "pangu.write_bytes_per_s",
        "B/s",
        "Bytes that the loads' writes and appends moved after the warm-up, over the time in which a load that writes "
        "was active: from its first request to the end of its last if it has reached its stop or limit, and else to the "
        "end of the run. Operations that span the end of the warm-up or of the run count in part "
        "(pangu.progress), failed ones not at all. Those of the platform's services are in "
        "pangu.service_write_bytes_per_s.",
        _restrict_to_clients(partial(measure_bytes_per_s, ("write", "append"))),
        label="Pangu write throughput",
        category="rate",
        better="higher",
        headline=True,
    ),
    Metric(
        "pangu.read_bytes_per_s",
        "B/s",
        "As pangu.write_bytes_per_s, of the loads' reads. Those of the platform's services are in "
        "pangu.service_read_bytes_per_s.",
        _restrict_to_clients(partial(measure_bytes_per_s, ("read",))),
        label="Pangu read throughput",
        category="rate",
        better="higher",
        headline=True,
    ),
    *(
        Metric(
            f"pangu.repair_{_format_op(op)}_latency_s",
            "s",
            f"pangu.{_format_op(op)}_latency_s of the operations that started during a repair: from each detection of a "
            "loss, plus pangu.repair.delay, to the end of its last copy (pangu.repair) or of the run. An operation that "
            "was open when a fault or another trigger began counts as if it had started then. If one began during the "
            "warm-up, the operations of the warm-up count too, as in the table of segments.",
            _restrict_to_clients(partial(repair_latency_s, op)),
            label=f"{op.replace('-', ' ')} latency under repair",
            category="duration",
            better="lower",
            headline=_REPAIR_HEADLINES.get(op, False),
            statistics=True,
            tail=op in _ONLINE,
        )
        for op in ("read", "write", *_ONLINE)
    ),
    *(
        Metric(
            f"pangu.service_{name}_bytes_per_s",
            "B/s",
            f"Bytes of the operations ({', '.join(ops)}) that belong to no load of Pangu, over the time after the "
            "warm-up in which any load was active: the traffic of jobs, tables, objects and virtual disks. "
            "Repairs and moves do not count.",
            _restrict_to_clients(partial(measure_service_bytes_per_s, ops), services=True),
            label=f"Pangu {name}s by services",
            category="rate",
        )
        for name, ops in (("read", ("read", "block-read")), ("write", ("write", "append", "block-write")))
    ),
    Metric(
        "pangu.operations_failed_count",
        "",
        "Operations of the loads that failed after the warm-up (pangu.operation with ok=false): the client gave up at "
        "its deadline, or the request was rejected for good. Operations of set-up and of services do not count.",
        _restrict_to_clients(count_failed_operations),
        label="failed Pangu operations",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.operations_open_count",
        "",
        "Operations of the loads that had started and not ended when the run did (run.unfinished).",
        _restrict_to_clients(count_open_operations),
        label="Pangu operations in flight",
        category="level",
    ),
    Metric(
        "pangu.longest_pause_s",
        "s",
        "The longest time for which an operation of a load made no progress: the largest pangu.client_paused.pause_s, "
        "from the first failed attempt until data was read or is durable, the operation ended or the run ended. "
        "Pauses that end within the warm-up are left out. The batched model does not measure it.",
        _restrict_to_clients(measure_longest_pause_s),
        label="longest time without progress of a Pangu operation",
        category="failure",
        cumulative=False,
        better="lower",
    ),
    Metric(
        "pangu.detection_s",
        "s",
        "Time from hardware.machine_crashed to the next pangu.server_dead of the same machine, unless it has restarted "
        "before. A machine that is down at the end of the run and not yet declared dead counts with the time until then.",
        measure_detection_s,
        label="chunk server failure detection",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "pangu.chunk_repair_after_detection_s",
        "s",
        "Per restored copy, time from the chunk's entry into the master's repair queue (after detection) to the end of "
        "the repair (pangu.repair: time_s - queued_s; a batch counts once per chunk in it). The clock of a chunk that "
        "lacks several copies runs until the last is restored. A chunk that is still missing "
        "copies counts with the time until the end of the run, also if no copy is on a live server, unless it is lost "
        "(pangu.chunk_lost).",
        measure_recovery_s,
        label="chunk repair after detection",
        category="duration",
        better="lower",
        headline=("p95",),
        statistics=True,
    ),
    Metric(
        "pangu.restore_after_detection_s",
        "s",
        "The part of pangu.time_at_risk_s from the detection of a loss (server declared dead, replicas reported lost or "
        "corrupt) to the end of its last repair, summed over all incidents. If replicas are still missing at the end of "
        "the run, the time until then is a lower bound.",
        measure_restore_s,
        label="repair after detection",
        category="duration",
        cumulative=True,
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.groups_degraded_max_count",
        "",
        "The largest number of groups (stripes, and replicated chunks) that were missing a piece or a replica at one "
        "instant (pangu.at_risk).",
        lambda tables: float(np.max(tables.read_column(_AT_RISK, "groups"), initial=0)),
        label="peak degraded groups",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.groups_critical_max_count",
        "",
        "The largest number of degraded groups that one more loss could destroy, or that could not be read in full, at "
        "one instant (pangu.at_risk). For replicas, these are the chunks with at most one copy left.",
        lambda tables: float(np.max(tables.read_column(_AT_RISK, "critical_groups"), initial=0)),
        label="peak groups without redundancy",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.critical_group_s",
        "s",
        "The time with one copy left, summed over all chunks; for a code, the time in which one more loss could destroy "
        "a stripe (pangu.at_risk: the integral of critical_groups). A lower bound if some are left at the end.",
        measure_critical_group_s,
        label="chunk time without redundancy",
        category="duration",
        cumulative=True,
        better="lower",
    ),
    Metric(
        "pangu.under_replicated_chunks_count",
        "",
        "Chunks that are missing one or more replicas, as pangu.time_at_risk_s defines it, at the end of the run "
        "(pangu.survival). Under a code, all chunks of data in the stripes that are missing a piece.",
        partial(Tables.find_last, kind="pangu.survival", column="under_replicated"),
        label="chunks degraded",
        category="failure",
        measured_with=("pangu.survival",),
        better="lower",
    ),
    Metric(
        "pangu.replicas_missing_count",
        "",
        "Replicas, or pieces of stripes, that the chunks of pangu.under_replicated_chunks_count are missing (the last "
        "pangu.redundancy: sum of missing times chunks).",
        count_missing_replicas,
        label="missing replicas",
        category="failure",
        measured_with=("pangu.redundancy",),
        better="lower",
    ),
    Metric(
        "pangu.repair_bytes_per_s",
        "B/s",
        "Bytes copied by repairs, unfinished ones included, over pangu.restore_after_detection_s without the wait for "
        "pangu.repair.delay. If nothing that is still missing can be repaired, that time ends with the last repair.",
        repair_bytes_per_s,
        label="repair throughput",
        category="rate",
        better="higher",
    ),
    Metric(
        "pangu.repaired_bytes",
        "B",
        "Bytes copied by repairs (pangu.repair: sum of size_bytes); under a code more are read "
        "(pangu.repair_read_bytes). A lower bound while repair is unfinished.",
        lambda tables: repair_total(tables.total(_REPAIR, "size_bytes"), tables) if _has_repairs(tables) else None,
        label="data written by repair",
        category="total",
    ),
    Metric(
        "pangu.replicas_repaired_count",
        "",
        "Replicas, or pieces of stripes, restored by repairs (pangu.repair: sum of chunks). A lower bound while repair "
        "is unfinished.",
        lambda tables: repair_total(tables.total(_REPAIR, "chunks"), tables),
        label="replicas repaired",
        category="total",
    ),
    Metric(
        "pangu.chunks_unavailable_max_count",
        "",
        "The largest number of chunks that had no undamaged replica on a running, reachable chunk server at one instant, "
        "whether the master knew it or not (pangu.unserved). The chunks that the master knew of are in "
        "pangu.chunk_unavailable. A coded chunk counts only while it cannot be decoded either. The chunks and "
        "stripes with fewer than a stated pangu.min_pieces such replicas or pieces count too.",
        lambda tables: largest("chunks", "pangu.unserved")(tables) or 0.0,
        label="peak unavailable chunks",
        category="failure",
        better="lower",
    ),
    Metric(
        "pangu.replicas_affected_count",
        "",
        "Replicas that the master found missing: on servers declared dead, on failed disks, or damaged "
        "(pangu.replicas_lost: sum of replicas). It leaves out servers that never reported to a new master.",
        lambda tables: tables.total("pangu.replicas_lost", "replicas"),
        label="replicas found missing",
        category="total",
    ),
    Metric(
        "pangu.replicas_unaccounted_count",
        "",
        "Replicas that the master found missing, less those that were restored, came back with a server, were no longer "
        "needed (their chunk was deleted or coded) or are still missing in its table of locations; the largest gap in "
        "any pangu.shortage. A new master starts from what it finds missing. 0 when every replica is accounted for.",
        count_unaccounted_replicas,
        label="replicas unaccounted for",
        category="balance",
    ),
    Metric(
        "pangu.servers_dead_count",
        "",
        "Number of pangu.server_dead facts, without those by which a new master repeats the verdict of an earlier one.",
        _count_dead_servers,
        label="chunk servers declared dead",
        category="failure",
        better="lower",
    ),
    Metric(
        "pangu.servers_returned_count",
        "",
        "Number of pangu.server_returned facts: servers that registered again, after a restart, after silence, or with a "
        "new master.",
        count("pangu.server_returned"),
        label="chunk servers re-registered",
        category="total",
    ),
    Metric(
        "pangu.cache_hits_ratio",
        "ratio",
        "Share of the clients' reads of chunks after the warm-up that a page cache served (pangu.page_cache_use).",
        partial(measure_hit_ratio, "pangu.page_cache_use"),
        label="page cache hit rate",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "pangu.corruptions_found_count",
        "",
        "Number of pangu.corruption_found facts: replicas that failed their checksum when read, copied or scrubbed.",
        count("pangu.corruption_found"),
        label="corrupt replicas found",
        category="total",
    ),
    Metric(
        "pangu.corruptions_repaired_count",
        "",
        "pangu.corruptions_found_count less pangu.corruptions_unrepaired_count: corrupt replicas whose chunk is back at "
        "full redundancy at the end of the run, or was deleted.",
        lambda tables: tables.count("pangu.corruption_found") - count_unrepaired_corruptions(tables),
        label="corrupt replicas repaired",
        category="total",
    ),
    Metric(
        "pangu.corruptions_unrepaired_count",
        "",
        "Corrupt replicas that were found (pangu.corruption_found) and whose chunk is not back at full redundancy at the "
        "end of the run, counted on the disks (run.unfinished).",
        count_unrepaired_corruptions,
        label="corrupt replicas not repaired",
        category="failure",
        better="lower",
    ),
    Metric(
        "pangu.wrong_bytes_count",
        "",
        "Number of pangu.wrong_bytes facts: reads whose bytes passed every checksum and were not those acknowledged.",
        count("pangu.wrong_bytes"),
        label="reads with wrong data",
        category="loss",
        better="lower",
    ),
    Metric(
        "pangu.acknowledged_lost_count",
        "",
        "Files with acknowledged writes or appends whose name or chunks are not in the master's durable log, plus files "
        "with an acknowledged extent that no working disk holds undamaged, at the end of the run (counted on the disks "
        "themselves: the last pangu.acknowledged_files, lost_metadata + lost_bytes).",
        count_acknowledged_lost,
        label="files with lost writes",
        category="loss",
        measured_with=("pangu.acknowledged_files",),
        better="lower",
    ),
    Metric(
        "pangu.failover_s",
        "s",
        "Time from the end of an active master (pangu.master_stopped) until the next one serves (pangu.master_ready), or "
        "until the end of the run.",
        partial(measure_failovers, "pangu.master_stopped", "pangu.master_ready", service="pangu.master"),
        label="Pangu master failover",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    Metric(
        "pangu.master_recovery_s",
        "s",
        "Time that each elected master needed to recover its state from the log (pangu.master_ready). One that still "
        "recovers at the end of the run counts with the time since its election. A restarted master loads its image "
        "before the election; pangu.failover_s includes that.",
        lambda tables: tables.collect_durations(
            tables.columns("pangu.master_ready").get("recovery_s"), "pangu.master_ready"
        ),
        label="Pangu master log replay",
        category="duration",
        better="lower",
        statistics=True,
    ),
    *create_overload_metrics("pangu", "Pangu", "pangu.operation"),
    LEADERSHIP.create_metric(),
    create_elections_metric(system="pangu", title="Pangu", group=LEADERSHIP.group),
)
