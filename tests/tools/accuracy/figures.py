"""The oracle "figures against facts": what a run shows must agree with its raw facts, interval by interval.

- A plotted byte rate is at most what the disks' counters saw. Where nothing else uses the disks, it is not less either.
- A plotted request rate counts the requests that ended in its window.
- A latency percentile counts a failed request as no faster than any other.
- A percentile curve has no hole while requests wait.
- The summary does not report a normal rate for an outage in which nothing was answered.
- The figures that compare variants have a line for each load, and pass through the run's metrics.

Only :mod:`.plotted` calls the code under test. The expected values are computed here, from raw columns, and in
:mod:`.figure_events`, which has the comparisons with single events and also applies them to stored runs.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache, partial
from itertools import pairwise

import numpy as np
import pandas as pd

from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.experiments.answer.withheld import COPY_TIMES
from feitian_sim.kernel.measures.metric import Floats, Tables
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.report.data.series import Series
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import RunResult
from feitian_sim.services.oss import errors as oss_errors
from feitian_sim.services.rds import errors as rds_errors
from tests.tools.accuracy.figure_events import (
    PANGU,
    Curve,
    Finding,
    RunFacts,
    accept_regular_answers,
    check_percentiles,
    check_request_rates,
    read_requests,
)
from tests.tools.accuracy.plotted import collect_answer, collect_curves, collect_lines, collect_overlays
from tests.tools.accuracy.sections import loads_of

Lines = dict[tuple[str, str], Series]
#: By figure and panel, a line and its unit of y.
Overlays = dict[str, dict[str, tuple[Series, str]]]

_TOLERANCE = 0.15
#: A disk counts a request of up to this size at one instant, while its bytes take time to reach the client.
_PIECE_BYTES = 1280 << 10
#: A rate has at most about this many bins.
_FINEST_BINS = 120
_EPSILON_S = 1e-6
#: The facts that end requests, each with the errors that are certainly failures (None: all of them).
_REQUESTS = (
    (PANGU, None),
    ("fuxi.service_request", None),
    ("ots.operation", None),
    ("oss.operation", (oss_errors.INTERNAL_ERROR, oss_errors.REQUEST_TIMEOUT, oss_errors.SERVICE_UNAVAILABLE)),
    ("rds.transaction", rds_errors.RETRIABLE),
    ("ace.page", None),
)
_LATENCY_METRICS = {
    "ots.operation": "ots.latency_s",
    "oss.operation": "oss.latency_s",
    "ace.page": "ace.page_latency_s",
    "rds.transaction": "rds.transaction_latency_s",
    "fuxi.service_request": "fuxi.request_latency_s",
    "workloads.request": "workloads.request_response_s",
}


@dataclass(frozen=True)
class _Counter:
    """A running total, known only at ``times_s``."""

    times_s: Floats
    totals: Floats

    @classmethod
    def integrate(cls, edges_s: Floats, rates: Sequence[Floats]) -> _Counter:
        amounts = np.sum([rate[: len(edges_s) - 1] for rate in rates], axis=0) * np.diff(edges_s)
        return cls(edges_s, np.append(0.0, np.cumsum(amounts)))

    @classmethod
    def read(cls, tables: Tables, link_class: str) -> _Counter:
        samples = _read_frame(tables, "hardware.traffic")
        if samples.empty:
            return cls(np.array([0.0, tables.duration_s]), np.zeros(2))
        totals = samples["bytes"].where(samples["link_class"] == link_class, 0).groupby(samples["time_s"]).max()
        return cls(np.append(0.0, totals.index), np.append(0.0, totals))

    def bound(self, from_s: float, until_s: float) -> tuple[float, float]:
        """Return the least and the most that the total can have grown in an interval."""
        ends_s = np.array([from_s, until_s])
        before = self.totals[np.maximum(np.searchsorted(self.times_s, ends_s + _EPSILON_S) - 1, 0)]
        after = self.totals[np.minimum(np.searchsorted(self.times_s, ends_s - _EPSILON_S), len(self.totals) - 1)]
        return max(0.0, before[1] - after[0]), after[1] - before[0]


def check_figures(loaded: Loaded, result: RunResult) -> Iterator[Finding]:
    """Yield (cause without numbers, detail) for each curve or summary line of a run that contradicts its facts."""
    tables, lines_of = result.tables, cache(partial(collect_lines, result))
    for (_, link_class), series in lines_of("traffic").items():
        shown, counted = _Counter.integrate(series.x, [series.y]), _Counter.read(tables, link_class)
        yield from _compare("the traffic figure exceeds the counters", shown, [counted])
        yield from _compare("the traffic figure misses counted bytes", counted, [shown])
    overlays = collect_overlays(result)
    if loaded.scenario.pangu is not None:
        yield from _check_throughput(loaded, tables, overlays["throughput"])
        yield from _check_copies(loaded, result, lines_of("recovery"))
    facts = _open_facts(tables)
    for kind, failures in _REQUESTS:
        if not (requests := read_requests(facts, kind)).empty:
            requests = requests[requests["load"] != ""]
            for load in requests["load"].unique():
                if not tables.count("workloads.request", load=load):
                    own = accept_regular_answers(facts, requests, load)
                    yield from check_percentiles(facts, own, failures, _select_panel(lines_of("latency"), load))
            goodput = _select_panel(lines_of("goodput"), kind.partition(".")[0])
            yield from check_request_rates("goodput", requests, goodput)
    yield from _check_summary(loaded, result)
    yield from _check_load_overlays(result, overlays)
    yield from _check_cluster_overlays(result, overlays)


def _read_frame(tables: Tables, kind: str) -> pd.DataFrame:
    return pd.DataFrame(dict(tables.columns(kind)))


def _open_facts(tables: Tables) -> RunFacts:
    onsets_s = [trigger.start_s for trigger in list_triggers(tables)]
    return RunFacts(read=partial(_read_frame, tables), duration_s=tables.duration_s, onsets_s=onsets_s)


def _select_panel(lines: Lines, panel: str) -> dict[str, Curve]:
    """Return the lines of a panel by their labels. The case of the panel's name does not matter."""
    return {
        label: Curve(x=series.x, y=series.y, is_bound=series.is_bound)
        for (name, label), series in lines.items()
        if name.lower() == panel.lower()
    }


def _compare(
    cause: str, part: _Counter, wholes: Sequence[_Counter], requests: pd.DataFrame | None = None, until_s: float = np.inf
) -> Iterator[Finding]:
    """Report the worst interval before ``until_s`` in which ``part`` certainly grew more than each of ``wholes``."""
    excesses = []
    for start_s, end_s in sorted({*pairwise(part.times_s), *pairwise(wholes[0].times_s)}):
        least, most = part.bound(start_s, end_s)[0], max(whole.bound(start_s, end_s)[1] for whole in wholes)
        excess = least - (1 + _TOLERANCE) * most - 2 * _PIECE_BYTES
        if excess > 0 and start_s < end_s <= until_s:
            excesses.append((excess - _count_edge_bytes(requests, start_s, end_s), start_s, end_s, least, most))
    if excesses and max(excesses)[0] > 0:
        _, start_s, end_s, least, most = max(excesses)
        yield cause, f"from {start_s:g} s to {end_s:g} s: {least / 1e6:.4g} MB against {most / 1e6:.4g} MB"


def _count_edge_bytes(requests: pd.DataFrame | None, start_s: float, end_s: float) -> float:
    """Return the bytes that disk and client may count on different sides of an interval's edges.

    That is one piece of each request that crosses an edge and ends soon after it. Where only windows were
    simulated, a request stands for many and counts whole. So does a request that is briefer than the finest bin,
    because the figure counts it with its answer.
    """
    if requests is None or requests.empty:
        return 0.0
    from_s, until_s, latency_s, sizes = (
        requests[name].to_numpy() for name in ("from_s", "time_s", "latency_s", "size_bytes")
    )
    if "simulated" in requests and (requests["simulated"] == requests["count"]).all():
        sizes = np.minimum(sizes, _PIECE_BYTES * requests["count"].to_numpy())
    total = 0.0
    for edge_s in (start_s, end_s):
        if "simulated" in requests:
            crosses = (until_s > edge_s) & (from_s - latency_s < edge_s)
            share = np.minimum(1.0, 3 * latency_s / np.maximum(until_s - from_s, _EPSILON_S))
            total += np.sum((sizes * share)[crosses]) + 2 * np.max(
                (sizes / requests["simulated"])[crosses].to_numpy(), initial=0
            )
        else:
            crosses = (until_s >= edge_s) & (until_s - latency_s < edge_s) & (until_s < edge_s + end_s - start_s)
            is_brief = latency_s < until_s.max() / _FINEST_BINS
            total += np.sum(np.where(is_brief, sizes, np.minimum(sizes, _PIECE_BYTES))[crosses])
    return total


def _check_throughput(loaded: Loaded, tables: Tables, panels: dict[str, tuple[Series, str]]) -> Iterator[Finding]:
    requests, nic = read_requests(_open_facts(tables), PANGU), _Counter.read(tables, "nic")
    # Behind a slow network, bytes arrive long after the disk has read them. NICs count both directions.
    delivered = _Counter(nic.times_s, nic.totals / 2)
    # The operations of each load, of which one may not have ended.
    ops: dict[str, set[str]] = {}
    for frame in (requests, _read_frame(tables, "pangu.progress")):
        for load, op in () if frame.empty else frame[["load", "op"]].drop_duplicates().itertuples(index=False):
            ops.setdefault(load, set()).add(op)
    moved = {load: series for load, (series, unit) in panels.items() if unit == "B/s"}
    totals = {}
    for op in sorted({"/".join(sorted(ops[load])) for load in moved}):
        loads = [load for load in moved if "/".join(sorted(ops[load])) == op]
        shown = totals[op] = _Counter.integrate(moved[loads[0]].x, [moved[load].y for load in loads])
        own = requests if requests.empty else requests[requests["load"].isin(loads)]
        # Blocks may be served from memory or as zeros.
        if op in ("read", "write", "append"):
            disks = _Counter.read(tables, "disk-read" if op == "read" else "disk-write")
            yield from _compare(f"the throughput figure shows {op}s that no disk served", shown, [disks, delivered], own)
        if not own.empty and (done := own["size_bytes"][own["ok"]].sum()) > 1.01 * shown.totals[-1] + 1:
            yield "the throughput figure misses finished operations", f"{op}: {shown.totals[-1]:.4g} B of {done:.4g} B"
    scenario, reads = loaded.scenario, totals.get("read")
    if reads is not None and _has_plain_disks(loaded) and {load.kind for load in loads_of(scenario)} <= {"read", "write"}:
        # Copies, retries and reads whose client has given up use the disks too.
        ends_s = [*tables.read_column("faults.started", "time_s"), *tables.read_column("run.unfinished", "start_s")]
        ends_s += [*tables.read_column("pangu.move", "started_s"), *tables.read_column("pangu.move_batch", "started_s")]
        if not requests.empty:
            is_late = requests["latency_s"] > np.clip(5 * requests["size_bytes"] / requests["count"] / _PIECE_BYTES, 1, 5)
            ends_s += list((requests["from_s"] - requests["latency_s"])[~requests["ok"] | is_late])
        shown, disks = reads, _Counter.read(tables, "disk-read")
        cause = "the throughput figure misses reads that the disks served"
        yield from _compare(cause, disks, [shown], requests, min(ends_s, default=np.inf))


def _has_plain_disks(loaded: Loaded) -> bool:
    """Whether only requests, repairs and moves between servers use the disks, and each byte is read once."""
    scenario, pangu = loaded.scenario, loaded.scenario.pangu
    assert pangu is not None
    codes_writes = pangu.redundancy and any(load.kind != "read" for load in loads_of(scenario))
    return not (
        scenario.fuxi
        or scenario.dayu
        or pangu.scrub
        or pangu.hot
        or pangu.client.hedge
        or pangu.client.tie
        or codes_writes
    )


def _check_copies(loaded: Loaded, result: RunResult, lines: Lines) -> Iterator[Finding]:
    tables = result.tables
    written = _Counter.read(tables, "disk-write")
    if series := lines.get(("repair", "repair")):
        shown = _Counter.integrate(series.x, [series.y])
        yield from _compare("the repair figure shows bytes that no disk wrote", shown, [written])
    copied = sum(
        np.sum(tables.read_column(kind, "size_bytes")) for kind in ("pangu.repair", "pangu.move", "pangu.move_batch")
    )
    if not copied or find_shortfall(result.shortfalls, *COPY_TIMES):
        return
    if (curves := collect_curves(result).get("Repair traffic")) is None:
        yield "the console does not show repairs or moves", f"{copied:.4g} B were copied"
        return
    rates = [curves.values[label] for label in ("repairs", "moves") if label in curves.values]
    shown = _Counter.integrate(np.append(curves.times_s, tables.duration_s), rates)
    yield from _compare("the console shows copies that no disk wrote", shown, [written])
    has_writes = any(load.kind != "read" for load in loads_of(loaded.scenario)) or tables.count("pangu.disk_move")
    if _has_plain_disks(loaded) and not has_writes:
        yield from _compare("the console misses copies that the disks wrote", written, [shown])


def _check_summary(loaded: Loaded, result: RunResult) -> Iterator[Finding]:
    tables = result.tables
    starts_s, ends_s = (tables.read_column(kind, "time_s") for kind in ("faults.started", "faults.ended"))
    if len(set(starts_s)) != 1 or len(set(ends_s)) != 1 or len(starts_s) != len(ends_s) or loaded.scenario.operations:
        return
    start_s, end_s = starts_s[0], ends_s[0]
    facts = _open_facts(tables)
    frames = [requests for kind, _ in _REQUESTS if not (requests := read_requests(facts, kind)).empty]
    answer = collect_answer(loaded, result)
    for load in answer.loads:
        before = load.segments[0] if load.segments and answer.timeline.segments[0].end_s <= start_s else None
        if before is None or (usual := before.rate_per_s * (end_s - start_s)) < 50:
            continue
        lowest_per_s = min((stats.rate_per_s for stats in load.segments[1:] if stats), default=0.0)
        for requests in frames:
            own = requests[requests["load"] == load.name]
            answered = own["count"][own["ok"] & (own["time_s"] > start_s) & (own["from_s"] < end_s)].sum()
            if not own.empty and answered < 0.1 * usual and lowest_per_s > 0.5 * before.rate_per_s:
                rates = f"{before.rate_per_s:.3g} -> {lowest_per_s:.3g}/s"
                yield (
                    "the summary's rate hides an outage",
                    f"{load.name}: {rates}, but {answered} were answered during it",
                )


def _check_percentiles(figure: str, series: Series, metric: str, result: RunResult) -> Iterator[Finding]:
    shares = 1 - series.y if figure == "latency-tail" else series.y
    for percent in (50, 95, 99):
        if (expected_s := result.metrics.get(f"{metric}.p{percent}")) is None:
            continue
        for shown_s in series.x[np.isclose(shares, percent / 100)]:
            if not np.isclose(shown_s, expected_s, rtol=0.02):
                yield f"the {figure} overlay differs from its metric", f"{metric}.p{percent}: {shown_s} for {expected_s}"


def _check_load_overlays(result: RunResult, overlays: Overlays) -> Iterator[Finding]:
    tables = result.tables
    facts = _open_facts(tables)
    for kind, failures in (*_REQUESTS, ("workloads.request", None)):
        requests = read_requests(facts, kind)
        loads = [] if requests.empty else [load for load in requests["load"].unique() if load]
        for load in loads:
            own = accept_regular_answers(facts, requests, load)
            if load not in overlays["throughput"]:
                # A service may leave out the requests that only set up a load.
                if len(own) > 20:
                    yield "the throughput overlay lacks a load", load
                continue
            series, unit = overlays["throughput"][load]
            if unit == "1/s" and (own["ok"].all() or failures is None) and kind != "oss.operation":
                yield from check_request_rates("overlaid throughput", own, {"answered": Curve(x=series.x, y=series.y)})
            yield from _check_latency_overlays(tables, overlays, own)
        # A metric covers all loads of a service, or one operation of Pangu.
        if len(loads) == 1 and (kind != PANGU or requests["op"].nunique() == 1):
            metric = f"pangu.{requests['op'].iloc[0]}_latency_s" if kind == PANGU else _LATENCY_METRICS.get(kind)
            for figure in ("latency-cdf", "latency-tail"):
                if metric and loads[0] in overlays[figure] and len(overlays[figure]) == 1:
                    yield from _check_percentiles(figure, overlays[figure][loads[0]][0], metric, result)


def _check_latency_overlays(tables: Tables, overlays: Overlays, own: pd.DataFrame) -> Iterator[Finding]:
    """Check one load's percentiles by rank. Requests whose place is not certain may be on either side."""
    load, own = own["load"].iloc[0], own[own["time_s"] >= tables.warmup_s]
    served = own[own["ok"] & (own["from_s"] >= tables.warmup_s)]
    if (count := served["count"].sum()) < 100:
        return
    total = own["count"].sum() + tables.count("workloads.dropped", load=load)
    total += sum(tables.total(kind, "count", load=load) for kind in ("run.unfinished", "workloads.dropped_batch"))
    cdf, tail = (overlays[figure][load][0] for figure in ("latency-cdf", "latency-tail"))
    median, p99 = (overlays["latency-throughput"][f"{load} p{percent}"][0] for percent in (50, 99))
    for figure, shown_s, shares in (
        ("latency-cdf", cdf.x, cdf.y),
        ("latency-tail", tail.x, 1 - tail.y),
        ("latency-throughput", np.array([median.y[0], p99.y[0]]), np.array([0.5, 0.99])),
    ):
        faster = (served["latency_s"].to_numpy() < 0.999 * shown_s[:, None]) @ served["count"].to_numpy()
        slower = (served["latency_s"].to_numpy() > 1.001 * shown_s[:, None]) @ served["count"].to_numpy()
        slack = 2 + 0.002 * (1 - shares) * total + (total - count)
        if (is_wrong := (faster > shares * total + slack) | (slower > (1 - shares) * total + slack)).any():
            yield f"the {figure} overlay shows a wrong percentile", f"{load} at {shares[is_wrong][0]:g}"
    span_s = served["from_s"].max() - served["time_s"].min()
    if not 0.95 * count / (tables.duration_s - tables.warmup_s) <= p99.x[0] <= 1.05 * total / max(span_s, _EPSILON_S):
        yield "the latency-throughput overlay shows a wrong throughput", f"{load}: {p99.x[0]:.4g}/s for {count} answers"


def _check_cluster_overlays(result: RunResult, overlays: Overlays) -> Iterator[Finding]:
    tables = result.tables
    # A single job has no distribution.
    for figure, metric, min_count in (
        ("completion", "fuxi.job_completion_s", 2),
        ("recovery-curves", "pangu.chunk_repair_after_detection_s", 1),
    ):
        if result.metrics.get(f"{metric}.count", 0) >= min_count and not overlays[figure]:
            yield f"the {figure} overlay is missing", metric
        for series, _ in overlays[figure].values():
            yield from _check_percentiles(figure, series, metric, result)
    if not (samples := _read_frame(tables, "pangu.redundancy")).empty:
        missing = samples["chunks"].where(samples["missing"] > 0, 0).groupby(samples["time_s"]).sum()
        series, _ = overlays["recovery"].get("chunks", (Series(np.zeros(1), np.zeros(1)), ""))
        shown = series.y[np.searchsorted(series.x, missing.index, side="right") - 1]
        is_stale = shown[-1] > missing.iloc[len(missing) * 9 // 10 - 1 :].max()
        # The curve also has the losses between two samples, whose peak the series of groups at risk records.
        peak = max(missing.max(), tables.read_column("pangu.at_risk", "groups").max(initial=0))
        restored_s = tables.read_column("pangu.at_risk", "since_s")[tables.read_column("pangu.at_risk", "groups") == 0]
        # A sample may precede a restoration of the same instant, and then has the value from before it.
        is_restored = missing.index.isin(restored_s)
        just_before = series.y[np.maximum(np.searchsorted(series.x, missing.index, side="left") - 1, 0)]
        shown_at_sample = np.where(is_restored, np.maximum(shown, just_before), shown)
        if (shown_at_sample < missing).any() or series.y.max() > peak or is_stale:
            yield "the recovery overlay differs from the samples", f"peaks of {series.y.max():g} and {peak:g}"
    if used := result.metrics.get("fuxi.cpu_used_ratio"):
        usage, (series, _) = _read_frame(tables, "fuxi.usage"), overlays["utilization"]["cpu"]
        least, most = _Counter.integrate(series.x, [series.y]).bound(tables.warmup_s, tables.duration_s)
        is_fixed = usage["capacity"][usage["resource"] == "cpu"].nunique() == 1
        if is_fixed and not 0.99 * least <= used * (tables.duration_s - tables.warmup_s) <= 1.01 * most:
            yield (
                "the utilization overlay differs from its metric",
                f"{least:.4g} to {most:.4g} s at a mean of {used:.4g}",
            )
