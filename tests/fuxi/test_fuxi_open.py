"""What had not ended when a run did counts in Fuxi's metrics: on tables made by hand, and in a cell that is stuck."""

import math
from functools import partial
from types import SimpleNamespace
from typing import Any, cast

import numpy as np
import pytest

from feitian_sim.fuxi.facts import AppEnded, AppSubmitted
from feitian_sim.fuxi.job.application import QueueSampling
from feitian_sim.fuxi.job.facts import JobStarted
from feitian_sim.fuxi.loads.metrics import FUXI_LOAD_METRICS as LOAD_METRICS
from feitian_sim.fuxi.metrics import METRICS
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.measures.metric import AtLeast, Tables, get_upper_bound, measure
from feitian_sim.scenario import build, load_text

Rows = tuple[str, list[tuple[Any, ...]]]
SUBMITTED: Rows = ("time_s app app_kind user", [(0.0, "l.a", "job", "u"), (50.0, "l.b", "job", "u")])
ENDED: Rows = ("time_s app ok reason ran_s", [(10.0, "l.a", True, "", 10.0)])
WAITED_FOR: Rows = ("time_s ends_as what load start_s count", [(100.0, "fuxi.app_ended", "l.b", "l", 50.0, 1)])
COMPLETE: Rows = ("time_s load", [(100.0, "l")])


def measured(**tables: Rows) -> dict[str, float]:
    """Metrics of a run of 100 s with these facts; ``app_ended`` stands for ``fuxi.app_ended``."""

    def columns(kind: str) -> dict[str, Any]:
        names, rows = tables.get(kind.partition(".")[2], ("", []))
        found = zip(names.split(), zip(*rows, strict=True), strict=True) if rows else ()
        return {name: np.array(values, dtype=object if isinstance(values[0], str) else None) for name, values in found}

    return measure((*METRICS, *LOAD_METRICS), Tables(columns, duration_s=100.0))


def test_a_job_that_never_ended_makes_completion_a_lower_bound() -> None:
    """Its load had started all its jobs, so this one was to end, and may take for ever."""
    found = measured(app_submitted=SUBMITTED, app_ended=ENDED, unfinished=WAITED_FOR, load_complete=COMPLETE)
    assert (found["fuxi.job_completion_s.max"], get_upper_bound(found["fuxi.job_completion_s.max"])) == (50, math.inf)
    assert (found["fuxi.job_completion_s.count"], found["fuxi.job_completion_s.open"]) == (1, 1)


def test_of_a_load_that_continues_some_jobs_are_always_open() -> None:
    """They are taken to end soon, once others have ended; where none ever has, nothing says so."""
    found = measured(app_submitted=SUBMITTED, app_ended=ENDED, unfinished=WAITED_FOR)
    assert get_upper_bound(found["fuxi.job_completion_s.max"]) == found["fuxi.job_completion_s.max"] == 50
    stuck = measured(app_submitted=(SUBMITTED[0], SUBMITTED[1][1:]), unfinished=WAITED_FOR)
    assert get_upper_bound(stuck["fuxi.job_completion_s.max"]) == math.inf
    assert get_upper_bound(stuck["fuxi.job_slowdown_ratio.mean"]) == math.inf


def test_a_job_that_no_fuxi_master_answers_is_open_since_it_was_requested() -> None:
    """There is no fuxi.app_submitted of it."""
    account = ("time_s started submitting rejected finished failed running lost", [(100.0, 1, 1, 0, 0, 0, 0, 0)])
    found = measured(unfinished=WAITED_FOR, load_account=account)
    assert found["fuxi.job_completion_s.max"] == 50
    assert (found["fuxi.jobs_submitted_count"], found["fuxi.jobs_unanswered_count"]) == (0, 1)
    assert found["fuxi.jobs_open_count"] == 1


def test_a_job_without_a_master_counts_in_how_long_masters_take_to_start() -> None:
    """One whose master another FuxiMaster found running has one."""
    started = ("time_s app machine attempt waited_s", [(2.0, "l.a", "m", 1, 2.0)])
    found = measured(app_submitted=SUBMITTED, app_started=started, app_ended=ENDED)
    assert found["fuxi.job_master_start_s.max"] == 50
    job_started = ("time_s job attempt instances", [(51.0, "l.b", 1, 1)])
    found = measured(app_submitted=SUBMITTED, app_started=started, app_ended=ENDED, job_started=job_started)
    assert found["fuxi.job_master_start_s.max"] == 2


def test_a_fuxi_master_without_a_successor_is_a_failover_that_lasts() -> None:
    """One that notices late that it has a successor is none."""
    ready = ("time_s machine epoch", [(0.0, "m1", 1), (30.0, "m2", 2)])
    late = ("time_s machine epoch", [(40.0, "m1", 1)])
    assert measured(master_ready=ready, master_stopped=late)["fuxi.failover_s.count"] == 0
    last = ("time_s machine epoch", [(20.0, "m1", 1), (60.0, "m2", 2)])
    found = measured(master_ready=ready, master_stopped=last)
    assert (found["fuxi.failover_s.max"], found["fuxi.failover_s.open"]) == (40, 1)
    assert get_upper_bound(found["fuxi.failover_s.max"]) == math.inf


def test_requests_that_a_fuxi_master_never_came_to_are_no_fast_decisions() -> None:
    """Two were decided in 10 ms, one was given up after 10 s, and one has waited for 30 s."""
    decisions = ("time_s count total_s longest_s expired expired_s", [(100.0, 2, 0.02, 10.0, 1, 10.0)])
    queued = ("time_s ends_as what load start_s count", [(100.0, "fuxi.decided", "Demand", "", 70.0, 1)])
    found = measured(decisions=decisions)
    assert found["fuxi.decision_s"] == pytest.approx(10.02 / 3)
    assert found["fuxi.decisions_expired_count"] == 1
    found = measured(decisions=decisions, unfinished=queued)
    assert found["fuxi.decision_s"] == pytest.approx(40.02 / 4)
    assert get_upper_bound(found["fuxi.decision_max_s"]) == math.inf
    assert found["fuxi.decision_max_s"] == 30


def test_a_group_that_is_short_at_the_end_may_wait_for_longer() -> None:
    quota = ("time_s group share_ratio guaranteed_ratio wanted_ratio", [(10.0, "x", 0.1, 0.5, 0.4)])
    below = ("time_s ends_as what load start_s count", [(100.0, "fuxi.quota_restored", "x", "", 10.0, 1)])
    wait_s = measured(quota=quota, unfinished=below)["fuxi.quota_wait_s"]
    assert isinstance(wait_s, AtLeast)
    assert wait_s == 90


def test_workers_that_never_come_up_raise_the_mean_start() -> None:
    """Those that have been starting for less than the others took do not."""
    others = "attempts instance_overhead_s instances failed backups scheduled deciding_s"
    others += " on_machine_bytes in_rack_bytes off_rack_bytes"
    names = f"time_s job workers worker_start_s starting starting_s {others}"
    rest = (0,) * len(others.split())
    assert measured(job_open=(names, [(100.0, "l.b", 3, 2.0, 1, 1.0, *rest)]))["fuxi.worker_start_s"] == 2
    found = measured(job_open=(names, [(100.0, "l.b", 3, 2.0, 1, 42.0, *rest)]))
    assert (found["fuxi.worker_start_s"], get_upper_bound(found["fuxi.worker_start_s"])) == (12, math.inf)


SERVICE: Rows = ("time_s app app_kind user", [(0.0, "kv", "service", "u")])
LOADED = "time_s app partition token low high"
UNLOADED = "time_s app partition token reason closed_s"


def test_keys_that_nobody_serves_at_the_end_are_counted_and_timed() -> None:
    """Of three partitions one is served, one was let go of at 40 s, and one was never loaded."""
    started = ("time_s app attempt partitions adopted", [(1.0, "kv", 1, 3, 0)])
    loaded = (LOADED, [(5.0, "kv", 1, 1, "", "10"), (5.0, "kv", 2, 2, "10", "20")])
    unloaded = (UNLOADED, [(40.0, "kv", 2, 2, "died", 0.0)])
    tables = {"service_started": started, "partition_loaded": loaded, "partition_unloaded": unloaded}
    found = measured(app_submitted=SERVICE, **tables)
    assert found["fuxi.partitions_unowned_count"] == 2
    assert (found["fuxi.partition_pause_s.max"], found["fuxi.partition_pause_s.open"]) == (99, 2)
    stopped = ("time_s app ok reason ran_s", [(50.0, "kv", False, "stopped", 50.0)])
    assert "fuxi.partitions_unowned_count" not in measured(app_submitted=SERVICE, app_ended=stopped, **tables)


def test_the_keys_of_a_paused_worker_are_served_by_none_from_the_end_of_its_lease() -> None:
    """The pause counts from the end of the lease: the paused worker reports it late, when another one has loaded them."""
    started = ("time_s app attempt partitions adopted", [(1.0, "kv", 1, 1, 0)])
    loaded = (LOADED, [(time_s, "kv", 1, token, "", "") for token, time_s in enumerate((5.0, 11.0, 70.0), 1)])
    unloaded = (UNLOADED, [(10.0, "kv", 1, 1, "moved", 0.0), (90.0, "kv", 1, 2, "lease", 22.0)])
    tables = {"service_started": started, "partition_loaded": loaded, "partition_unloaded": unloaded}
    found = measured(app_submitted=SERVICE, **tables)
    assert (found["fuxi.partition_pause_s.count"], found["fuxi.partition_pause_s.max"]) == (2, 2)


def test_the_halves_of_a_split_partition_are_its_keys() -> None:
    """One half was taken up again, the other was not; a service without a master has one partition at least."""
    started = ("time_s app attempt partitions adopted", [(1.0, "kv", 1, 1, 0)])
    loaded = (LOADED, [(5.0, "kv", 1, 1, "", ""), (30.0, "kv", 2, 2, "", "10")])
    unloaded = (UNLOADED, [(30.0, "kv", 1, 1, "split", 0.5)])
    tables = {"service_started": started, "partition_loaded": loaded, "partition_unloaded": unloaded}
    found = measured(app_submitted=SERVICE, **tables)
    assert (found["fuxi.partitions_unowned_count"], found["fuxi.partition_pause_s.max"]) == (1, 70)
    requested = (WAITED_FOR[0], [(100.0, "fuxi.app_submitted", "kv", "l", 50.0, 1)])
    for alone in (measured(app_submitted=SERVICE), measured(unfinished=requested)):
        unowned = alone["fuxi.partitions_unowned_count"]
        assert (unowned, get_upper_bound(unowned)) == (1, math.inf)


def test_requests_and_packages_that_never_came_count() -> None:
    rows = [(100.0, "fuxi.service_request", "read", "l", 80.0, 1), (100.0, "fuxi.package_fetched", "p", "", 10.0, 1)]
    found = measured(unfinished=(WAITED_FOR[0], rows))
    assert get_upper_bound(found["fuxi.request_latency_s.max"]) == math.inf
    assert found["fuxi.request_latency_s.max"] == 20
    assert found["fuxi.package_fetch_s.max"] == 90


def test_a_job_in_flight_reports_what_it_has_come_to() -> None:
    """One machine runs four instances of a minute at a time, and the run is over in the second minute."""
    loaded = load_text(
        """\
name: t
seed: 1
duration: 100s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 5, memory: 32GiB, disks: 1}}
nuwa: {servers: 1}
fuxi: {masters: 1, application_master: {cores: 1}}
load:
  - kind: fuxi-jobs
    name: l
    clients: 1
    limit: 1
    jobs: [{name: slow, tasks: {map: {instances: 9, time: 1m, resources: {cpu: 1, memory: 1GiB}}}}]
"""
    )
    ran = build(loaded).run()
    metrics = ran.metrics
    assert (metrics["fuxi.instances_count"], metrics["fuxi.attempts_count"]) == (9, 8)
    assert metrics["fuxi.instances_scheduled_count"] == 8
    assert get_upper_bound(metrics["fuxi.job_completion_s.mean"]) == math.inf
    assert metrics["fuxi.job_completion_s.mean"] == 100
    in_flight = ran.tables.columns("fuxi.instance_open")
    assert len(in_flight["instance"]) == 4
    assert in_flight["started_s"].min() > 60


def test_a_job_in_flight_counts_also_if_no_fuxi_master_saw_its_job_master_start() -> None:
    """The start fell into a failover of the FuxiMaster. A job that was stopped meanwhile is not in flight."""
    sim, reported = Simulation(seed=1), list[str]()
    jobs = ("a", "b")
    servers = {
        job: SimpleNamespace(core=object(), emit_open=partial(reported.append, job), emit_stopped=lambda: None)
        for job in jobs
    }
    QueueSampling(sim, cast(Any, servers))
    for job in jobs:
        sim.emit(AppSubmitted(job, "job", "u"))
        sim.emit(JobStarted(job, attempt=1, tasks=1, instances=1, committed=0, adopted=0))
    sim.emit(AppEnded("b", False, "stopped", 1))
    for probe in sim.final_probes:
        probe()
    assert reported == ["a"]
