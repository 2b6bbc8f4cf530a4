"""Metrics for comparing replication and erasure codes; measured when ``pangu.redundancy`` is set."""

from collections.abc import Callable, Mapping
from dataclasses import replace

from feitian_sim.kernel.measures.metric import Column, Measured, Metric, Tables, compute_ratio, lasted
from feitian_sim.kernel.measures.request_bins import request_count, with_bins
from feitian_sim.pangu.metrics.core import collect_latencies, repair_total

_REPAIR, _REBUILT, _DEGRADED = "pangu.repair", "pangu.piece_rebuilt", "pangu.degraded_read"
_CODED = "pangu.stripe_coded"
_SPACE = "pangu.space"
_BIN = "pangu.operation_bin"


def repair_read_bytes(tables: Tables) -> float:
    """Return the total bytes read by successful repairs."""
    cloned = tables.total(_REPAIR, "size_bytes") - tables.total(_REBUILT, "size_bytes")
    return repair_total(cloned + tables.total(_REBUILT, "read_bytes"), tables)


def _create_space_ratio_measure(part: str, whole: str) -> Callable[[Tables], Measured]:
    return lambda tables: compute_ratio(tables.find_last(_SPACE, part) or 0.0, tables.find_last(_SPACE, whole) or 0.0)


def _select_degraded_reads(tables: Tables) -> Mapping[str, Column]:
    """Return the degraded reads after the warm-up as weighted rows; the batched model marks them in its histograms."""
    if not tables.count(_BIN):
        return tables.select_after_warmup(_DEGRADED)
    return with_bins(tables).select_after_warmup("pangu.operation", degraded=True, ok=True)


def _restrict_to_codes(metric: Metric) -> Metric:
    # Of these metrics, the batched model measures only the degraded reads.
    kinds = (_SPACE, _BIN) if metric.id.startswith(_DEGRADED) else (_SPACE,)
    return replace(
        metric,
        definition=f"{metric.definition} Measured where pangu.redundancy is set.",
        compute=lambda tables: metric.compute(tables) if any(map(tables.count, kinds)) else None,
        needs=("pangu.redundancy",),
        measured_with=kinds,
    )


_METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.data_share_ratio",
        "ratio",
        "Bytes of the sealed chunks of all files over the bytes stored for them at the end (pangu.space): replicas, "
        "parities, and deleted chunks that a stripe still needs. What is missing counts as stored.",
        _create_space_ratio_measure("data_bytes", "stored_bytes"),
        label="storage efficiency",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "pangu.coded_ratio",
        "ratio",
        "Share of the bytes of the sealed chunks of all files that is in stripes at the end (pangu.space).",
        _create_space_ratio_measure("coded_bytes", "data_bytes"),
        label="erasure-coded share of data",
        category="share",
    ),
    Metric(
        "pangu.repair_read_bytes",
        "B",
        "Bytes read by the repairs that succeeded: a replica for a clone (pangu.repair), and all pieces that were "
        "decoded for a piece (pangu.piece_rebuilt: read_bytes). A lower bound while repair is unfinished.",
        repair_read_bytes,
        label="data read by repair",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.repair_amplification_ratio",
        "",
        "pangu.repair_read_bytes over pangu.repaired_bytes: 1 for replicas, k for a Reed-Solomon code.",
        lambda tables: compute_ratio(repair_read_bytes(tables), tables.total(_REPAIR, "size_bytes")),
        label="repair read amplification",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.degraded_reads_count",
        "",
        "Reads of a part of a chunk that a client has decoded from other pieces (pangu.degraded_read). In the batched "
        "model, the reads that had to decode (pangu.operation_bin with degraded=true). After the warm-up.",
        lambda tables: float(request_count(_select_degraded_reads(tables))),
        label="degraded reads",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.degraded_read_latency_s",
        "s",
        "Time of each pangu.degraded_read after the warm-up, from the client's first attempt to read the chunk, "
        "timeouts included. One that is "
        "being decoded at the end of the run counts with the time until then. Reads that could not be decoded are in "
        "pangu.operations_failed_count or pangu.operations_open_count.",
        lambda tables: collect_latencies(_select_degraded_reads(tables), tables, _DEGRADED),
        label="degraded read latency",
        category="duration",
        better="lower",
        headline=("mean",),
        statistics=True,
    ),
    Metric(
        "pangu.stripes_coded_count",
        "",
        "Stripes made of replicated chunks during the run (pangu.stripe_coded). A lower bound while chunks wait.",
        lambda tables: tables.mark_if_unfinished(tables.count(_CODED), _CODED),
        label="stripes encoded",
        category="total",
    ),
    Metric(
        "pangu.coding_traffic_bytes",
        "B",
        "Bytes read and written to make these stripes (pangu.stripe_coded: data_bytes + written_bytes). A lower bound "
        "while chunks wait.",
        lambda tables: tables.mark_if_unfinished(
            tables.total(_CODED, "data_bytes") + tables.total(_CODED, "written_bytes"), _CODED
        ),
        label="erasure coding traffic",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.coding_lag_s",
        "s",
        "Time from the sealing of the last chunk of a stripe until it is coded (pangu.stripe_coded); a new master counts "
        "from when all servers have reported. Chunks that would fill a stripe and wait at the end of the run count with "
        "the time until then. Stripes coded during the warm-up do not count.",
        lasted(_CODED, "sealed_s", settled=True),
        label="erasure coding lag",
        category="duration",
        better="lower",
        statistics=True,
    ),
)
METRICS: tuple[Metric, ...] = tuple(map(_restrict_to_codes, _METRICS))
