"""The metrics of OSS, OTS and ODPS count the user's requests, all of them, and nothing else."""

from collections.abc import Sequence

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import AtLeast, Tables, measure
from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps import metrics as odps
from feitian_sim.services.oss import metrics as oss
from feitian_sim.services.ots import metrics as ots
from feitian_sim.services.ots.loads.metrics import YCSB_METRICS
from tests.support.paths import TEST_DATA

CASE = (TEST_DATA / "metrics" / "oss-preload-counted.yaml").read_text()
#: For each service: its fact, its latency metric, and an error that is its fault.
SERVICES = {
    "oss": ("oss.operation", "oss.latency_s", "InternalError"),
    "ots": ("ots.operation", "ots.latency_s", "OTSTimeout"),
    "odps": ("odps.statement", "odps.statement_s", "RequestTimeout"),
}
#: Start in seconds, end in seconds, and error.
Request = tuple[float, float, str]
each_service = pytest.mark.parametrize("service", SERVICES)


def metrics_of(
    service: str,
    ended: Sequence[Request],
    in_flight: Sequence[float] = (),
    dropped: Sequence[float] = (),
    load: str = "a",
) -> dict[str, float]:
    """The metrics of a run of 1,000 s with these requests."""
    kind = SERVICES[service][0]
    same = {"load": load, "op": "get", "name": "get", "size_bytes": 1}
    still = {"time_s": 1000.0, "ends_as": kind, "what": "get", "load": load, "count": 1}
    facts: dict[str, list[dict[str, object]]] = {
        kind: [{"start_s": start, "time_s": end, "error": error, **same} for start, end, error in ended],
        "run.unfinished": [{"start_s": start, **still} for start in in_flight],
        "workloads.dropped": [{"time_s": time, "load": load} for time in dropped],
    }
    columns = {
        name: {key: np.array([row[key] for row in rows]) for key in rows[0]} for name, rows in facts.items() if rows
    }
    tables = Tables(lambda name: columns.get(name, {}), duration_s=1000.0)
    return measure((*oss.METRICS, *ots.METRICS, *YCSB_METRICS, *odps.METRICS), tables)


def served(starts: range) -> list[Request]:
    return [(start, start + 1.0, "") for start in starts]


@pytest.mark.slow
@pytest.mark.parametrize(("objects", "seeks"), [(1000, 1), (1_000_000, 2)])
def test_preloaded_objects_are_not_counted(objects: int, seeks: int):
    """5/s for 55 of 60 s is 4.6/s, with a standard deviation of 0.3/s. A get costs a seek of 12.7 ms for its bytes, and
    another for its index block if the index does not fit into the caches, which have 60 MiB on all twelve workers."""
    settings = [f"load[0].objects={objects}", "ots.storage.cache=5MiB"]
    metrics = build(load_text(CASE, overrides=settings)).run().metrics
    assert metrics["oss.operations_per_s"] == pytest.approx(4.6, abs=0.6)
    assert metrics["oss.get_latency_s.mean"] == pytest.approx(seeks * 0.0127, abs=0.003)
    assert (
        metrics["oss.written_bytes_per_s"]
        == metrics["oss.operations_failed_count"]
        == metrics["ots.rows_failed_count"]
        == 0
    )
    assert metrics["oss.available_ratio"] == metrics["oss.stored_ratio"] == 1
    assert "oss.put_latency_s.count" not in metrics


@each_service
def test_a_healthy_load_is_available_and_idle_time_is_no_pause(service: str):
    """A request of 1 s every 100 s, and one that has just started at the end."""
    metrics = metrics_of(service, served(range(0, 1000, 100)), in_flight=[999.5])
    assert (metrics[f"{service}.available_ratio"], metrics[f"{service}.longest_pause_s"]) == (1, 1)


@each_service
def test_a_single_request_that_hangs_for_the_rest_of_the_run_is_an_outage(service: str):
    """One client is served for 600 s, then waits for 400 s. As a share of requests that would be 99.8 %."""
    metrics = metrics_of(service, served(range(600)), in_flight=[600])
    assert metrics[f"{service}.available_ratio"] == pytest.approx(0.6)
    assert metrics[f"{service}.longest_pause_s"] == 400
    assert isinstance(metrics[f"{service}.longest_pause_s"], AtLeast)
    assert metrics_of(service, [], in_flight=[0])[f"{service}.available_ratio"] == 0


@each_service
@pytest.mark.parametrize("how", ["failed", "dropped"])
def test_failing_fast_does_not_improve_latency(service: str, how: str):
    """Of 1,000 requests of 1 s, those from 400 s to 500 s get no answer. The next answer comes at 501 s."""
    _, latency, error = SERVICES[service]
    good, bad = served(range(400)) + served(range(500, 1000)), range(400, 500)
    if how == "failed":
        metrics = metrics_of(service, good + [(start, start + 0.001, error) for start in bad])
    else:
        metrics = metrics_of(service, good, dropped=bad)
    assert metrics[f"{service}.available_ratio"] == pytest.approx(0.9)
    assert metrics[f"{service}.longest_pause_s"] == 101
    assert metrics[f"{latency}.mean"] == pytest.approx(1)
    assert isinstance(metrics[f"{latency}.mean"], AtLeast)
    assert metrics[f"{latency}.open"] == 100


def test_requests_of_the_platform_are_not_counted():
    assert not any(name.startswith("oss.") for name in metrics_of("oss", served(range(9)), in_flight=[9], load=""))


def test_a_missing_object_is_an_answer():
    metrics = metrics_of("oss", [(0, 1, "NoSuchKey"), (1, 2, "NotModified"), (2, 3, "PreconditionFailed")])
    assert (metrics["oss.operations_failed_count"], metrics["oss.rejected_count"], metrics["oss.available_ratio"]) == (
        0,
        1,
        1,
    )


@pytest.mark.slow
def test_odps_counts_queries_that_still_wait_and_no_table_creation():
    """Of four clients one creates a table and is done. One query runs at a time and none ends, so two still wait."""
    metrics = (
        build(
            load_text("""\
name: waiting
duration: 15s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB, disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
odps: {projects: {default: {queries: 1}}, tables: [{name: t, rows: 1000, columns: 'id BIGINT'}]}
load:
  - {kind: odps-queries, name: ddl, clients: 1, limit: 1, queries: {make: CREATE TABLE u (id BIGINT)}}
  - {kind: odps-queries, start: 14800ms, clients: 3, queries: {count: SELECT count(*) FROM t}}
""")
        )
        .run()
        .metrics
    )
    assert metrics["odps.statements_per_hour"] == metrics["odps.statements_failed_count"] == 0
    assert (metrics["odps.statement_s.open"], metrics["odps.quota_wait_s.open"]) == (3, 2)
