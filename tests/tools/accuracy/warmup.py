"""The oracle "metrics of the steady state exclude the warm-up".

Every rate, share, duration and ratio is held to it unless :data:`_WHOLE_RUN` lists it, so a new metric is checked by
default. The metrics are computed again from the run's facts; a run without a warm-up is given one.

- A metric must consult the end of the warm-up.
- It must not change when the requests that ended during the warm-up are made slower, larger and more numerous.
- Utilisations are integrated during the run. The busiest disk cannot be busy if no disk moves a byte after the warm-up.
"""

import math
import re
from collections.abc import Iterator, Mapping
from unittest.mock import patch

import numpy as np

from feitian_sim.kernel.measures.metric import Column, Metric, Tables
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import RunResult

_WHOLE_RUN = re.compile(
    # Incidents and planned changes count whenever they happen.
    r"\w+\.(failover|goodput_recovery).*|dayu\.(?!package).*|ace\.(release|start)_s|rds\.(backup|restore)_s"
    r"|ecs\.migration.*|fuxi\.(machine_drain|makespan|partition_pause)_s|nuwa\.(server_replacement|session_expiry)_s"
    r"|pangu\.(balancing|\w*detection|critical_group|\w*move|drain|hot_copy|master_recovery|time_at_risk)_s"
    r"|pangu\.(repair_(bytes_per_s|limit_.*|amplification_ratio)|(balance|drain)_bytes_per_s|risk_limit_.*)"
    r"|pangu\.repair_\w+_latency_s"
    # The state at the start or at the end, and its extremes.
    r"|hardware\.disk_use.*|ecs\.packing_.*|oss\.stored_ratio"
    r"|pangu\.(\w+_loss|coded|data_share|\w*fill|growth_moved|layout_\w+|usable|used_\w+)_ratio"
    # About the simulator.
    r"|pangu\.simulated_time_ratio"
)


def check_warmup(loaded: Loaded, result: RunResult) -> Iterator[tuple[str, str]]:
    """Yield (cause without numbers, detail) for each metric of the steady state that includes the warm-up."""
    run = result.tables
    warmup_s = run.warmup_s or run.duration_s / 3
    tables = Tables(run.columns, duration_s=run.duration_s, warmup_s=warmup_s)
    distorted = Tables(lambda kind: _distort(run.columns(kind), warmup_s), duration_s=run.duration_s, warmup_s=warmup_s)
    for metric in filter(_is_steady, loaded.metrics):
        values, consults_warmup = _measure(metric, tables)
        if not any(value for name, value in values.items() if not name.endswith((".count", ".open"))):
            continue
        cause = f"{metric.id} includes the warm-up"
        if not consults_warmup:
            # Work that is unfinished at the end of the run counts under any warm-up.
            if values.get(f"{metric.id}.count") != 0 and not _needs_only_the_end(metric, run, values):
                yield cause, "it is computed without regard to when the warm-up ends"
            continue
        for name, value in metric.measure_values(distorted).items():
            if not math.isclose(value, values.get(name, math.nan), rel_tol=1e-6, abs_tol=1e-9):
                yield cause, f"{name} goes from {values.get(name)} to {value} with other requests before {warmup_s:g} s"
                break
    busy = run.lookup("hardware.busiest", "resource_type", "busy_ratio").get("disk", 0.0)
    if busy > 0.05 and not any(
        run.measure_growth("hardware.traffic", "bytes", link_class=f"disk-{way}") for way in ("read", "write")
    ):
        yield "hardware.busiest_disk_ratio includes the warm-up", f"it is {busy:.2f}, but no disk moved a byte after it"


def _is_steady(metric: Metric) -> bool:
    is_intensive = metric.category in ("rate", "share", "duration") or metric.id.endswith("_ratio")
    return is_intensive and not _WHOLE_RUN.fullmatch(metric.id) and not metric.id.startswith("hardware.busiest_")


def _measure(metric: Metric, tables: Tables) -> tuple[dict[str, float], bool]:
    """Return a metric's values, and whether it read ``warmup_s`` other than to pass it on to new tables."""
    accesses = []

    def read(instance: Tables) -> float:
        accesses.append(1)
        return float(vars(instance)["warmup_s"])

    def write(instance: Tables, warmup_s: float) -> None:
        accesses.append(-1 if warmup_s else 0)
        vars(instance)["warmup_s"] = warmup_s

    with patch.object(Tables, "warmup_s", property(read, write), create=True):
        return metric.measure_values(tables), sum(accesses) > 0


def _needs_only_the_end(metric: Metric, run: Tables, values: Mapping[str, float]) -> bool:
    """Whether the metric has the same values from the reports of unfinished work alone."""
    kinds = ("run.unfinished", "run.load_complete", "fuxi.job_open", "fuxi.quota")
    unfinished = Tables(lambda kind: run.columns(kind) if kind in kinds else {}, duration_s=run.duration_s)
    return metric.measure_values(unfinished) == values


def _select_early(columns: Mapping[str, Column], warmup_s: float) -> Column:
    """Return a mask of the rows that ended in the warm-up. A histogram can be recorded before its requests end."""
    is_early: Column = (columns["time_s"] < warmup_s) & (columns.get("until_s", columns["time_s"]) <= warmup_s)
    return is_early


def _distort(columns: Mapping[str, Column], warmup_s: float) -> Mapping[str, Column]:
    """Return a table of requests or histograms in which those of the warm-up are doubled in number, size and latency."""
    if not ({"start_s", "from_s"} & set(columns) and {"load", "owner", "client"} & set(columns)):
        return columns
    is_early = _select_early(columns, warmup_s)
    table = {name: np.repeat(column, 1 + is_early * ("start_s" in columns)) for name, column in columns.items()}
    is_early = _select_early(table, warmup_s)
    for name in {"size_bytes", "latency_s", "count"} & set(table):
        table[name][is_early] *= 2
    if "start_s" in table:
        table["start_s"][is_early] = np.maximum(2 * table["start_s"] - table["time_s"], 0)[is_early]
    return table
