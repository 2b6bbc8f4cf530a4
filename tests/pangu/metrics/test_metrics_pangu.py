"""Metrics of Pangu in runs in which nothing has ended: they are there, and say so."""

from typing import Any

import numpy as np

from feitian_sim.kernel.measures.metric import Tables, get_upper_bound, measure
from feitian_sim.pangu.metrics.core import METRICS


def _measured(**kinds: dict[str, list[Any]]) -> dict[str, float]:
    """The metrics of 100 s with these facts; ``pangu__repair`` stands for ``pangu.repair``."""
    tables = {kind.replace("__", "."): {name: np.array(rows) for name, rows in kinds[kind].items()} for kind in kinds}
    return measure(METRICS, Tables(lambda kind: tables.get(kind, {}), duration_s=100.0))


def _open(ends_as: str, what: str, start_s: float) -> dict[str, list[Any]]:
    return {"ends_as": [ends_as], "what": [what], "load": [""], "start_s": [start_s], "count": [1]}


def test_repairs_of_which_none_has_ended_have_a_rate_and_latencies():
    found = _measured(
        pangu__server_dead={"time_s": [20.0], "server": ["m0"], "replicas": [5]},
        run__unfinished=_open("pangu.repair", "", 20.0),
        pangu__operation={
            "time_s": [10.0, 50.0], "start_s": [9.0, 47.0], "op": ["read"] * 2, "ok": [True] * 2, "size_bytes": [1, 1],
            "load": ["l"] * 2, "error": [""] * 2,
        },
    )  # fmt: skip
    assert found["pangu.repair_bytes_per_s"] == 0
    assert (found["pangu.repair_read_latency_s.count"], found["pangu.repair_read_latency_s.max"]) == (1, 3)


def test_replicas_that_are_missing_without_a_detection_are_not_restored():
    """They were missing from 40 s to 60 s, and are missing again since 80 s."""
    found = _measured(pangu__at_risk={"since_s": [40.0, 60.0, 80.0], "groups": [7, 0, 2], "critical_groups": [0, 0, 0]})
    assert (found["pangu.time_at_risk_s"], get_upper_bound(found["pangu.time_at_risk_s"])) == (40, np.inf)
    assert (found["pangu.restore_after_detection_s"], get_upper_bound(found["pangu.restore_after_detection_s"])) == (
        0,
        np.inf,
    )
    whole = _measured(pangu__at_risk={"since_s": [40.0, 60.0], "groups": [7, 0], "critical_groups": [0, 0]})
    assert get_upper_bound(whole["pangu.time_at_risk_s"]) == 20
    assert "pangu.restore_after_detection_s" not in whole


def test_writes_of_which_none_has_ended_have_no_throughput():
    found = _measured(run__unfinished=_open("pangu.operation", "write", 20.0))
    assert found["pangu.write_bytes_per_s"] == 0
    assert "pangu.read_bytes_per_s" not in found


def test_the_span_of_writes_runs_until_the_end_of_the_run_while_one_is_open():
    ended = {"time_s": [30.0], "start_s": [20.0], "op": ["write"], "ok": [True], "size_bytes": [160], "load": ["l"]}
    ended["error"] = [""]
    facts = {"pangu__operation": ended, "run__load_complete": {"load": ["l"], "end_s": [30.0]}}
    assert _measured(**facts)["pangu.write_bytes_per_s"] == 16
    hangs = _open("pangu.operation", "write", 25.0) | {"load": ["l"]}
    assert _measured(**facts, run__unfinished=hangs)["pangu.write_bytes_per_s"] == 2
    # Also if its load would continue for ever.
    assert _measured(pangu__operation=ended)["pangu.write_bytes_per_s"] == 2
