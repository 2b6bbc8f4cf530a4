"""Metrics of the storage of OTS's partitions."""

from collections.abc import Callable, Iterator
from functools import partial

from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, compute_ratio, count, lasted, total
from feitian_sim.runtime.limitations import diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.warm_cache import declare_sample_limit, measure_hit_ratio, warn_of_rising_hits
from feitian_sim.services.ots.config import OtsConfig

_FLUSH, _COMPACTION, _USE = "ots.flush", "ots.compaction", "ots.partition_use"


def _measure_write_amplification(tables: Tables) -> Measured:
    flushed = tables.sum_after_warmup(_FLUSH, "size_bytes")
    return compute_ratio(flushed + tables.sum_after_warmup(_COMPACTION, "written_bytes"), flushed)


def _sum_at_end(column: str) -> Callable[[Tables], Measured]:
    def measure(tables: Tables) -> Measured:
        uses = tables.columns(_USE)
        return float(uses[column][uses["is_end"].astype(bool)].sum()) if uses else None

    return measure


METRICS: tuple[Metric, ...] = (
    Metric(
        "ots.flushes_count",
        "",
        "Minor compactions: memtables that were written to sorted files (number of ots.flush).",
        count(_FLUSH),
        label="OTS memtable flushes",
        category="total",
    ),
    Metric(
        "ots.compacted_bytes",
        "B",
        "What major compactions have written (ots.compaction: sum of written_bytes).",
        total(_COMPACTION, "written_bytes"),
        label="OTS compaction output",
        category="total",
    ),
    Metric(
        "ots.write_amplification_ratio",
        "",
        "Bytes that compactions wrote after the warm-up for each byte from a memtable (ots.flush, ots.compaction).",
        _measure_write_amplification,
        label="OTS write amplification",
        category="level",
        better="lower",
    ),
    Metric(
        "ots.stall_s",
        "s",
        "How long writes to a partition had to wait for compactions, each time after the warm-up (ots.stall).",
        lasted("ots.stall", settled=True),
        label="OTS write stall",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "ots.cache_hits_ratio",
        "ratio",
        "Share of the blocks needed after the warm-up that were in the cache of their partition (ots.cache_use).",
        partial(measure_hit_ratio, "ots.cache_use"),
        label="OTS block cache hit rate",
        category="share",
        better="higher",
    ),
    Metric(
        "ots.rows_bytes",
        "B",
        "Bytes of the rows in all partitions at the end, with those that newer ones hide (ots.partition_use).",
        _sum_at_end("rows_bytes"),
        label="OTS row data",
        category="level",
    ),
    Metric(
        "ots.files_bytes",
        "B",
        "Bytes of all sorted files at the end, each counted once (ots.partition_use).",
        _sum_at_end("files_bytes"),
        label="OTS sorted file size",
        category="level",
    ),
)


def _count_cached_blocks(run: MeasuredRun) -> int:
    ots = run.get_config(OtsConfig)
    return int(ots.storage.cache // ots.storage.block * max(map(ots.count_partitions, ots.tables), default=1))


LIMITATIONS = (declare_sample_limit("ots", _count_cached_blocks),)


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield cold caches and limitations."""
    yield from warn_of_rising_hits("ots.cache_use", "OTS's block caches", run.tables)
    yield from diagnose_limitations(run, LIMITATIONS)
