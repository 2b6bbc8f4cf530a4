"""Fact tables of requests in the batched model."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables

_NAMES = ("from_s", "time_s", "latency_s", "count", "ok", "degraded")
#: 1,000 reads a second of 10 bytes. A fault at 40 s makes them slow until 80 s, and 400 of them fail.
BINS = [
    (0.0, 40.0, 0.01, 39_000, True, False),
    (0.0, 40.0, 0.02, 1_000, True, False),
    (40.0, 80.0, 0.03, 30_000, True, False),
    (40.0, 80.0, 0.5, 9_600, True, True),
    (40.0, 80.0, 2.0, 400, False, False),
    (80.0, 100.0, 0.01, 20_000, True, False),
]


def request_bins(found):
    columns = {name: np.array(values) for name, values in zip(_NAMES, zip(*found, strict=True), strict=True)}
    texts = {"load": "web", "op": "read"}
    columns |= {name: np.full(len(found), text, dtype=object) for name, text in texts.items()}
    columns["until_s"] = columns["time_s"]
    columns["simulated"] = columns["count"] // 4
    return columns | {"error": np.where(columns["ok"], "", "timeout").astype(object), "size_bytes": 10 * columns["count"]}


def request_tables(bins=BINS, warmup_s=0.0, **kinds):
    tables = {kind.replace("__", "."): {name: np.array(rows) for name, rows in kinds[kind].items()} for kind in kinds}
    tables["pangu.operation_bin"] = request_bins(bins)
    return Tables(lambda kind: tables.get(kind, {}), duration_s=100.0, warmup_s=warmup_s)
