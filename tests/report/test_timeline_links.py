"""The timeline of a fault is read layer by layer; what has not ended is marked."""

from __future__ import annotations

import numpy as np

from feitian_sim.experiments.answer.timeline import Link, incident_window, spans_layers, timeline
from feitian_sim.kernel.metric import Column
from feitian_sim.runtime.load_requests import LoadRequests
from tests.support.load_requests import requests_at
from tests.support.report.incidents import started, tables


def _facts(**columns: list[object]) -> dict[str, Column]:
    return {name: np.array(values) for name, values in columns.items()}


def _primaries(**served_s: float) -> dict[str, dict[str, Column]]:
    """The first primary of each database at 2 s, and its successor at the given time."""
    count = len(served_s)
    times_s, epochs = [2.0] * count + list(served_s.values()), [1] * count + [2] * count
    terms = _facts(time_s=[*times_s], database=[*served_s] * 2, epoch=[*epochs])
    return {
        "rds_primary_located": terms | _facts(host=["r0/m0"] * 2 * count),
        "rds_primary_ready": terms | _facts(member=["db-1"] * count + ["db-2"] * count, is_lossy=[False] * 2 * count),
    }


def _requests(start_s: list[float], end_s: list[float], failed: list[bool]) -> dict[str, LoadRequests]:
    return {"web": requests_at(start_s, end_s, failed, run_s=100.0)}


def test_each_layer_has_its_span_since_the_first_fault() -> None:
    run = tables(
        faults_started=started("rack-power-loss", 10.0, target="r0"),
        faults_ended=started("rack-power-loss", 50.0, target="r0"),
        replog_leader_absent=_facts(time_s=[3.0, 12.0], start_s=[1.0, 10.0], group=["nuwa", "nuwa"]),
        rds_primary_stopped=_facts(time_s=[10.0], database=["orders"], epoch=[1]),
        **_primaries(orders=21.0),
        fuxi_partition_unloaded=_facts(time_s=[10.0, 15.0], partition=[1, 2], reason=["died", "lease"]),
        fuxi_partition_loaded=_facts(time_s=[30.0], partition=[1]),
        ace_page=_facts(
            time_s=[5.0, 6.0, 19.0, 40.0], start_s=[4.9, 5.9, 11.0, 39.9], error=["", "", "504", ""], tries=[1, 1, 2, 1]
        ),
    )
    found = timeline(
        run, _requests([4.9, 5.9, 11.0, 12.0, 39.9], [5.0, 6.0, 19.0, 15.0, 40.0], [False, False, True, False, False])
    )
    assert {(link.layer, link.what): (link.start_s, link.end_s) for link in found} == {
        ("hardware", "rack-power-loss"): (10.0, 50.0),
        ("nuwa", "no leader"): (10.0, 12.0),
        # One of the two partitions stays down until the end.
        ("ots", "partitions down"): (10.0, None),
        ("rds", "no primary"): (10.0, 21.0),
        ("ace", "retries"): (11.0, 19.0),
        ("users", "web: errors"): (11.0, 19.0),
        ("users", "web: blocked"): (12.0, 15.0),
    }
    assert spans_layers(found)
    assert incident_window(run, found) == (10.0, 100.0)


def test_without_a_fault_there_is_no_timeline() -> None:
    assert timeline(tables(), {}) == ()
    assert incident_window(tables(), ()) is None
    assert not spans_layers(())


def test_errors_after_a_quiet_time_are_a_wave_of_their_own() -> None:
    run = tables(faults_started=started("rack-power-loss", 10.0, target="r0"))
    links = timeline(run, _requests([4.9, 11.0, 20.0, 71.0], [5.0, 14.0, 30.0, 72.0], [False, True, True, True]))
    errors = [(link.start_s, link.end_s, link.event) for link in links if link.what == "web: errors"]
    assert errors == [(11.0, 30.0, "sees 2 requests fail"), (71.0, 72.0, "sees 1 request fail")]


def test_an_incident_ends_with_the_recovery_and_a_gray_failure_with_the_fault() -> None:
    failover = {
        "rds_primary_stopped": _facts(time_s=[10.0], database=["orders"], epoch=[1]),
        **_primaries(orders=21.0),
    }
    crash = tables(faults_started=started("machine-crash", 10.0), **failover)
    gray = tables(faults_started=started("disk-slow", 10.0), faults_ended=started("disk-slow", 60.0))
    twice = tables(faults_started=started("machine-crash", 10.0, 70.0), **failover)
    windows = [incident_window(run, timeline(run, {})) for run in (crash, gray, twice)]
    assert windows == [(10.0, 21.0), (10.0, 60.0), (10.0, 100.0)]


def _link(layer: str, **facts: dict[str, Column]) -> Link | None:
    """The last link of a layer after a fault from 10 s to 50 s."""
    run = tables(faults_started=started("machine-crash", 10.0), faults_ended=started("machine-crash", 50.0), **facts)
    return {link.layer: link for link in timeline(run, {})}.get(layer)


def test_a_fault_that_lasts_until_the_end_has_not_ended() -> None:
    (fault,) = timeline(tables(faults_started=started("machine-crash", 10.0)), {})
    assert fault.end_s is None


def test_re_replication_that_ends_because_the_servers_return_says_so() -> None:
    def cause(short: int) -> str:
        link = _link(
            "pangu",
            pangu_repair=_facts(time_s=[30.0], started_s=[20.0], chunks=[3]),
            pangu_redundancy=_facts(time_s=[20.0, 48.0, 52.0], missing=[1, 1, 1], chunks=[3 + short, short, 0]),
        )
        assert link is not None
        return link.event

    assert cause(0) == "copies 3 replicas"
    assert cause(7) == "copies 3 replicas, with 7 chunks still at risk when the fault ends"


def test_a_repair_from_before_the_fault_is_no_link() -> None:
    assert _link("pangu", pangu_repair=_facts(time_s=[11.0], started_s=[9.0], chunks=[1])) is None


def test_a_layer_is_back_when_all_that_it_had_lost_is_back_for_the_first_time() -> None:
    databases = _link(
        "rds",
        rds_primary_stopped=_facts(time_s=[10.0, 10.0], database=["orders", "bank"], epoch=[1, 1]),
        **_primaries(orders=20.0, bank=45.0),
    )
    # The partition is moved later, for balance.
    partitions = _link(
        "ots",
        fuxi_partition_unloaded=_facts(time_s=[10.0, 80.0], partition=[1, 1], reason=["died", "moved"]),
        fuxi_partition_loaded=_facts(time_s=[30.0, 81.0], partition=[1, 1]),
    )
    # The user of the second instance stops it.
    instances = _link(
        "ecs",
        ecs_instance_down=_facts(time_s=[10.0, 70.0], instance=["a", "b"], reason=["host-died", "stopped"]),
        ecs_instance_running=_facts(time_s=[35.0], instance=["a"], host=["r0/m0"]),
    )
    assert [link and link.end_s for link in (databases, partitions, instances)] == [45.0, 30.0, 35.0]


def test_separate_alarms_are_not_one_long_alarm() -> None:
    def alarms(*times_s: float) -> dict[str, Column]:
        count = len(times_s)
        return _facts(time_s=[*times_s], rule=["down"] * count, subject=["r0/m0"] * count, fired_s=[12.0, 80.0][:count])

    def link(*resolved_s: float) -> tuple[float | None, str]:
        facts = {"shennong_alarm_fired": alarms(12.0, 80.0), "shennong_alarm_resolved": alarms(*resolved_s)}
        links = timeline(tables(faults_started=started("machine-crash", 10.0, target="r0/m0"), **facts), {})
        return next((link.end_s, link.event) for link in links if link.what == "alarms")

    assert link(20.0, 90.0) == (90.0, "raises 2 alarms, in 2 separate periods that add up to 18 s")
    assert link(20.0) == (None, "raises 2 alarms, in 2 separate periods")
