"""Releases: rolling, without a lost request, taken back when a version is bad, and back again by hand."""

from collections import Counter

import pytest

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.services.ace.control.records import AppInstance, Application, decode_application, encode_application
from feitian_sim.services.ace.control.rolling import choose_next_step
from feitian_sim.services.ace.facts import InstanceClosed
from feitian_sim.services.ace.stalls import find_stalls
from tests.support.services.ace_harness import AceHarness


def released(version: dict, seconds: float = 90, releases: list | None = None, **rollout) -> AceHarness:
    """An application with four instances and 50 requests a second, of which another version is released at 15 s."""
    harness = AceHarness(
        instances=4,
        versions=[{"version": "1.0", "start": "1s"}, {"version": "1.1", "start": "2s", **version}],
        releases=releases or [{"at": "15s", "version": "1.1"}],
        rollout={"soak": "2s", "drain": "2s", "healthy_within": "20s", **rollout},
    )
    harness.run(10)
    harness.request_steadily(50, seconds)
    harness.run(seconds + 1)
    return harness


def versions_of(harness: AceHarness) -> Counter[str]:
    return Counter(instance.version for instance in harness.reconciler.record.staying)


@pytest.mark.slow
def test_a_good_version_replaces_the_other_without_a_lost_request():
    harness = released({})
    (ended,) = harness.facts("ace.release_ended")
    assert (ended["outcome"], ended["version"]) == ("done", "1.1")
    assert versions_of(harness) == {"1.1": 4}
    pages = harness.facts("ace.page")
    assert Counter(page["error"] for page in pages) == {"": 4500}
    assert sum(page["tries"] > 1 for page in pages) == 0, "no request came to an instance that had left"
    assert {page["version"] for page in pages} == {"1.0", "1.1"}


@pytest.mark.slow
def test_a_soak_that_outlasts_the_deadline_rolls_no_healthy_version_back():
    (ended,) = released({}, seconds=70, soak="25s", surge=4).facts("ace.release_ended")
    assert ended["outcome"] == "done"


@pytest.mark.slow
def test_as_many_instances_as_are_wanted_serve_all_the_time():
    harness = released({})
    there, fewest = 0, 99
    events = [(fact["time_s"], 1) for fact in harness.facts("ace.instance_serving")]
    events += [(fact["time_s"], -1) for fact in harness.facts("ace.instance_leaving")]
    for time_s, change in sorted(events):
        there += change
        fewest = min(fewest, there) if time_s > 10 else fewest
    assert fewest == 4
    assert len(harness.ecs.instances) == 4


@pytest.mark.slow
@pytest.mark.parametrize(
    ("version", "reason"),
    [({"healthy": False}, "does not get healthy"), ({"errors": 0.5}, "requests ended with an error")],
)
def test_a_bad_version_is_taken_back(version, reason):
    harness = released(version)
    (ended,) = harness.facts("ace.release_ended")
    assert ended["outcome"] == "rolled-back"
    assert reason in ended["reason"]
    assert versions_of(harness) == {"1.0": 4}
    errors = Counter(page["error"] for page in harness.facts("ace.page"))
    # Of one instance in five, half of the requests fail until the next report of a router.
    assert errors.total() - errors[""] < (1 if "healthy" in version else 100)


@pytest.mark.slow
def test_back_again_by_hand_also_in_the_middle_of_a_release():
    harness = released({}, releases=[{"at": "15s", "version": "1.1"}, {"at": "25s", "version": "1.0"}])
    assert [fact["outcome"] for fact in harness.facts("ace.release_ended")] == ["replaced", "done"]
    assert versions_of(harness) == {"1.0": 4}
    assert not [page for page in harness.facts("ace.page") if page["error"]]


@pytest.mark.slow
@pytest.mark.parametrize("drain_s", [0, 3, 5])
def test_errors_while_releasing_are_the_requests_between_the_end_of_an_instance_and_its_notification(drain_s):
    """Published: deis/controller #1254, 5 to 100 errors of 100 requests/s without a wait, none with ``sleep 5``; AWS load
    balancer controller #2106. Errors = rate x share of an instance x (delay of the notification - wait), for each
    instance."""
    updates_s, per_s, instances = 4, 100, 4
    harness = AceHarness(
        instances=instances,
        versions=[{"version": "1.0", "start": "1s"}, {"version": "1.1", "start": "1s"}],
        releases=[{"at": "12s", "version": "1.1"}],
        rollout={"soak": "1s", "drain": f"{drain_s}s"},
        routing={
            "reload": f"{updates_s}s",
            "attempts": 1,
            "balance": "round-robin",
            "health": {"mark_down_on_error": False, "every": "30s"},
        },
    )
    harness.run(11)
    harness.request_steadily(per_s, 40)
    harness.run(41)
    assert harness.facts("ace.release_ended")[0]["outcome"] == "done"
    errors = Counter(page["error"] for page in harness.facts("ace.page"))
    # While one instance leaves, the next of the new version is in the list already.
    expected = instances * per_s / (instances + 1) * max(0, updates_s - drain_s)
    assert set(errors) <= {"", "502"}
    assert errors["502"] == pytest.approx(expected, rel=0.03)


def test_the_next_control_server_continues_with_a_release_and_makes_no_instance_twice():
    harness = AceHarness(
        instances=3,
        versions=[{"version": "1.0", "start": "1s"}, {"version": "1.1", "start": "1s"}],
        releases=[{"at": "10s", "version": "1.1"}],
        rollout={"soak": "1s", "drain": "2s"},
    )
    for _ in range(3):
        harness.run(9.5)
        leader = next(control for control in harness.cell.controls if control.term is not None)
        leader.daemon.kill()
        leader.daemon.start()
    harness.run(60)
    assert versions_of(harness) == {"1.1": 3}
    assert sorted(harness.ecs.instances) == sorted(
        f"i-{instance.name}" for instance in harness.reconciler.record.instances
    )
    assert harness.ecs.made == 6
    assert not harness.get(harness.browser())[0]


def record(wanted: int, *instances: tuple[str, str], version: str = "2") -> Application:
    there = tuple([AppInstance(name, of, 0) for name, of in instances])
    return Application("app", version, "1", wanted, last=9, instances=there)


def test_the_steps_of_a_release():
    old = [("a", "1"), ("b", "1")]
    step = choose_next_step(record(2, *old), {"a", "b"}, {}, surge=1)
    assert (step.new_instances, step.leaving) == (1, ())
    assert choose_next_step(record(2, *old, ("c", "2")), {"a", "b"}, {}, surge=1) is None, (
        "the new one is not healthy yet"
    )
    step = choose_next_step(record(2, *old, ("c", "2")), {"a", "b", "c"}, {"a": 5, "b": 2}, surge=1)
    assert (step.new_instances, step.leaving) == (0, ("b",)), "the less busy one leaves"
    assert choose_next_step(record(2, ("c", "2"), ("d", "2")), {"c", "d"}, {}, surge=1) is None


def test_a_control_server_that_has_known_no_health_takes_nothing_away():
    assert choose_next_step(record(2, ("a", "1"), ("b", "1"), ("c", "2")), set(), {}, surge=1) is None


def test_records_are_read_as_they_were_written():
    one = record(2, ("a", "1"), ("b", "2")).with_instance("a", is_leaving=True, address="tcp://r0/m0:80")
    assert decode_application(encode_application(one)) == one


def test_an_application_without_a_healthy_instance_is_said_at_the_end():
    harness = AceHarness(versions=[{"version": "1.0", "start": "1s", "healthy": False}])
    for _ in range(20):
        harness.run(10)
        for probe in harness.sim.probes:
            probe()
    (found,) = find_stalls(Tables(harness.tables.view_columns, duration_s=200))
    assert (found.what, found.reason) == ("application (app)", "its instances do not pass their health checks")


def test_a_release_with_little_traffic_stays_open_until_its_errors_are_known():
    """One request in 4 s: both instances are replaced long before the 20 requests that evaluate a version."""
    harness = AceHarness(
        instances=2,
        versions=[{"version": "1.0", "start": "1s"}, {"version": "1.1", "start": "1s", "errors": 1}],
        releases=[{"at": "25s", "version": "1.1"}],
        rollout={"soak": "1s", "drain": "1s", "healthy_within": "40s"},
    )
    harness.run(10)
    harness.request_steadily(0.25, 120)
    harness.run(120)
    assert [fact["outcome"] for fact in harness.facts("ace.release_ended")] == ["rolled-back"]
    assert versions_of(harness) == {"1.0": 2}


def test_an_instance_is_drained_although_an_earlier_boot_ended_after_it_started():
    harness = AceHarness(instances=1, versions=[{"version": "1.0", "start": "1s"}])
    harness.run(10)
    ((name, earlier),) = harness.ecs.instances.items()
    harness.ecs._boot(name, earlier.boot + 1, earlier.settings)
    harness.run(2)
    earlier.owner.kill()
    closed: list[object] = []
    harness.sim.facts.subscribe(InstanceClosed.kind, lambda _, fact: closed.append(fact))
    harness.cell.program.prepare_stop(harness.ecs.instances[name], lambda: None)
    assert len(closed) == 1
