"""What the reader of a run must know about Pangu, in either model."""

from collections.abc import Iterator

import numpy as np

from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_degraded
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_seconds, pluralize
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.limitations import LIMITATIONS
from feitian_sim.pangu.marking_out import warn_of_assumed_operator
from feitian_sim.pangu.metrics.moves import find_blocked_drains
from feitian_sim.runtime.health import LOSS_WEIGHT, UNREADABLE_WEIGHT, diagnose_loss
from feitian_sim.runtime.limitations import diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.warm_cache import warn_of_rising_hits


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield lost, unreadable and unrepaired data, blocked drains, an assumed operator, cold caches and limitations."""
    tables = run.tables
    yield from _diagnose_chunks(run)
    yield from diagnose_loss(run, "pangu.acknowledged_lost_count", "Pangu", "acknowledged file")
    for server, reason in find_blocked_drains(tables).items():
        yield create_degraded("drain-blocked", f"at the end, the drain of {server} is blocked: {reason}", subject=server)
    yield from warn_of_assumed_operator(run)
    if not len(tables.read_column("pangu.operation_bin", "count")):
        yield from warn_of_rising_hits("pangu.page_cache_use", "the chunk servers' page caches", tables)
    yield from diagnose_limitations(run, LIMITATIONS)


def _diagnose_chunks(run: MeasuredRun) -> Iterator[Diagnostic]:
    tables = run.tables
    total = pluralize(int(tables.find_last("pangu.survival", "chunks") or 0), "chunk")
    lost = int(tables.find_last("pangu.survival", "lost") or 0)
    if lost:
        yield create_degraded(
            "data-lost", f"data was lost for good: {lost:,} of {total}", subject="pangu.chunks_lost", weight=LOSS_WEIGHT
        )
    yield from _diagnose_unreadable(tables, lost)
    unrepaired = int(tables.find_last("pangu.survival", "under_replicated") or 0) - lost
    if unrepaired > 0:
        message = f"the run ended with {pluralize(unrepaired, 'chunk')} below full redundancy"
        if blocked := tables.lookup("pangu.backfill_blocked", "reason", "groups"):
            for reason, groups in blocked.items():
                message += f". The repair of {pluralize(int(groups), 'placement group')} is blocked: {reason}"
        elif tables.count("pangu.repair_limited", limit="disk_space"):
            message += ", and repair found the disks full"
        yield create_degraded("redundancy-not-restored", _describe_full_disk(run) + message)


def _describe_full_disk(run: MeasuredRun) -> str:
    """Return the start of a message if repair has stopped at the limit for copies: a disk, its fill and the key."""
    tables = run.tables
    config = run.get_config(PanguConfig)
    fills = tables.lookup("pangu.backfill_blocked", "full_disk", "used")
    if not fills and tables.count("pangu.repair_limited", limit="disk_space"):
        fills = tables.lookup("pangu.fullest_disk", "disk", "used")
    if not (disk := max(fills, default="")) or config.full_at.copies == 1:
        return ""
    limit = f"{100 * config.full_at.copies:g} %"
    name = run.scenario.cluster.describe_disk(disk)
    return f"repair stopped with {name} {100 * fills[disk]:.0f} % full (pangu.full_at.copies is {limit}), so "


def _diagnose_unreadable(tables: Tables, lost: int) -> Iterator[Diagnostic]:
    """Yield the data that cannot be read at the end, and that could not for a time, beyond the ``lost`` chunks."""
    chunks = tables.read_column("pangu.unserved", "chunks")
    if not len(chunks):
        return
    at_end = int(chunks[-1])
    if at_end > lost:
        message = f"at the end, {pluralize(at_end - lost, 'chunk')} of data cannot be read. That data is still on disk"
        yield create_degraded("data-unreadable", message, weight=UNREADABLE_WEIGHT)
    lasted_s = np.diff(tables.read_column("pangu.unserved", "since_s"), append=tables.duration_s)
    # What stays unreadable from some time on is reported above, or as lost.
    temporary = (chunks - np.minimum.accumulate(chunks[::-1])[::-1]) * (lasted_s > 0)
    if temporary.any():
        duration = format_seconds(float(lasted_s[temporary > 0].sum()))
        message = f"for {duration}, up to {pluralize(int(temporary.max()), 'chunk')} of data could not be read"
        yield create_degraded("data-was-unreadable", message, weight=UNREADABLE_WEIGHT)
