"""Routers: health checks, balance, affinity, retries with a budget, queues and time limits."""

from collections import Counter

import pytest

from feitian_sim.services.ace.client import Visitor
from feitian_sim.services.ace.config import HealthConfig
from feitian_sim.services.ace.router.health import Health
from tests.support.services.ace_harness import AceHarness

#: A router that learns nothing of its instances.
BLIND = {"mark_down_on_error": False, "every": "1h"}
FAST = {"start": "1s", "version": "1.0"}


def make_harness(**application) -> AceHarness:
    made = AceHarness(**{"versions": [FAST], **application})
    made.run(5)
    return made


def served_by(make_harness: AceHarness) -> Counter[str]:
    """Requests that each instance has answered, as routers count them."""
    found: Counter[str] = Counter()
    for router in make_harness.cell.routers:
        for target in router.pools["app"].report().targets:
            found[target.address] += target.requests
    return found


def test_health_rises_and_falls_after_checks_in_a_row():
    health = Health(HealthConfig(rise=2, fall=3))
    assert not health.is_healthy
    assert health.record_check(True), "of a new instance one check is enough"
    assert [health.record_check(ok) for ok in (False, False, True, False, False)] == [False] * 5
    assert health.record_check(False)
    assert [health.record_check(True), health.record_check(True)] == [False, True]


def test_an_instance_that_rejects_gets_nothing_until_it_has_passed_its_checks():
    health = Health(HealthConfig(rise=2))
    health.record_check(True)
    assert health.record_rejection()
    assert [health.record_check(True), health.record_check(True)] == [False, True]
    assert not Health(HealthConfig(mark_down_on_error=False)).record_rejection()


@pytest.mark.parametrize("balance", ["least-outstanding", "round-robin"])
def test_requests_are_balanced(balance):
    harness = make_harness(instances=4, routing={"balance": balance}, ace={"report": "1h"})
    harness.request_steadily(100, 4)
    harness.run(5)
    assert not [page for page in harness.facts("ace.page") if page["error"]]
    counts = served_by(harness).values()
    assert len(counts) == 4
    assert max(counts) - min(counts) <= 6, "each of three routers has its own turns"


def test_a_visitor_with_affinity_stays_with_an_instance_until_it_is_gone():
    harness = make_harness(instances=3, routing={"affinity": True})
    browser, visitor, seen = harness.browser(), Visitor(1), []
    for _ in range(12):
        error, cookie = harness.get(browser, visitor=visitor)
        assert not error
        visitor = Visitor(1, cookie)
        seen.append(cookie)
    assert len(set(seen)) == 1
    died = next(instance for instance in harness.ecs.instances.values() if instance.machine.name in seen[0])
    died.owner.kill()
    error, cookie = harness.get(browser, visitor=visitor)
    assert not error
    assert cookie != seen[0]


def test_a_page_is_requested_again_when_its_instance_dies_but_not_one_that_writes():
    harness = make_harness(instances=2, pages={
        "read": {"steps": [{"kind": "compute", "time": "2s"}]},
        "write": {"steps": [{"kind": "compute", "time": "2s"}], "side_effects": True},
    })  # fmt: skip
    browser = harness.browser()
    ended: dict[str, str] = {}
    for page in ("read", "write") * 4:
        browser.get(page, 0, Visitor(0), lambda error, _, page=page: ended.setdefault(page + error, error))
    harness.run(1)
    next(iter(harness.ecs.instances.values())).owner.kill()
    harness.run(10)
    assert sorted(ended) == ["read", "write", "write502"]


def test_retries_have_a_budget():
    """Two of three instances reject each request. Only so many are sent again as a fifth of all, and ten."""
    harness = make_harness(instances=3, routing={"retry_budget": "20%", "health": BLIND}, ace={"routers": 1})
    for instance in list(harness.ecs.instances.values())[:2]:
        instance.owner.kill()
    harness.request_steadily(50, 10)
    harness.run(12)
    pages = harness.facts("ace.page")
    retries = sum(page["tries"] - 1 for page in pages)
    assert 100 <= retries <= 0.2 * 500 + 10
    assert Counter(page["error"] for page in pages)["502"] > 100


def test_requests_wait_for_a_free_thread_and_no_longer_than_they_may():
    slow = {"home": {"steps": [{"kind": "compute", "time": "1s"}]}}
    harness = make_harness(
        instances=1,
        threads=1,
        pages=slow,
        routing={"admission": {"max_queue": 4}, "queue_timeout": "2500ms"},
        ace={"routers": 1},
    )
    browser = harness.browser()
    for _ in range(7):
        browser.get("home", 0, Visitor(0), lambda error, cookie: None)
    harness.run(10)
    ended = [(page["error"], round(page["time_s"] - page["start_s"], 1)) for page in harness.facts("ace.page")]
    # One is served at once, four wait, and there is no room for two. After 2.5 s two still wait.
    assert ended == [("503", 0.0)] * 2 + [("", 1.0), ("", 2.0), ("503", 2.5), ("503", 2.5), ("", 3.0)]


def test_an_instance_that_does_not_answer_in_time_is_a_gateway_timeout():
    slow = {"home": {"steps": [{"kind": "compute", "time": "1m"}]}}
    harness = make_harness(pages=slow, routing={"attempt_timeout": "2s", "attempts": 2})
    assert harness.get(harness.browser())[0] == "504"
    assert harness.facts("ace.page")[0]["tries"] == 2


def test_a_page_or_an_application_that_is_not_there():
    harness = make_harness()
    assert harness.get(harness.browser(), "nowhere")[0] == "404"


def test_an_instance_that_boots_elsewhere_is_found_again():
    harness = make_harness(instances=1)
    harness.ecs.reboot("i-app-1")
    harness.run(5)
    assert harness.get(harness.browser())[0] == ""
    assert len(harness.facts("ace.instance_serving")) == 1


SLOW = {"home": {"steps": [{"kind": "compute", "time": "1s"}]}}


def burst(harness: AceHarness, count: int, visitor: Visitor | None = None) -> list[tuple[int, str, float]]:
    """Request pages at once. Returns the number, error and seconds of each, in the order in which they end."""
    browser, start_ns, ended = harness.browser(), harness.sim.now, []
    for number in range(count):
        done = lambda error, _, n=number: ended.append((n, error, round((harness.sim.now - start_ns) / 1e9, 1)))  # noqa: E731
        browser.get("home", 0, visitor or Visitor(0), done)
    harness.run(10)
    return ended


def test_the_deadline_covers_the_queue_and_the_attempt():
    harness = make_harness(instances=1, threads=1, pages=SLOW, routing={"deadline": "1500ms"}, ace={"routers": 1})
    assert sorted(burst(harness, 3)) == [(0, "", 1.0), (1, "504", 1.5), (2, "504", 1.5)]
    assert burst(make_harness(instances=0, routing={"deadline": "1500ms"}), 1) == [(0, "503", 1.5)]


def test_requests_that_wait_for_their_own_instance_follow_the_admission_order():
    routing = {"affinity": True, "admission": {"order": "lifo"}}
    harness = make_harness(instances=2, threads=1, pages=SLOW, routing=routing, ace={"routers": 1})
    _, cookie = harness.get(harness.browser())
    assert burst(harness, 3, Visitor(0, cookie)) == [(0, "", 1.0), (2, "", 2.0), (1, "", 3.0)]


def test_a_page_that_an_instance_rejects_is_retried_after_the_backoff_even_if_it_writes():
    """Each of two routers sends one request to the only thread."""
    pages = {"home": {**SLOW["home"], "side_effects": True}}
    for backoff, second in (("1500ms", ("", 2.5)), ("500ms", ("503", 0.5))):
        routing = {"backoff": backoff, "backoff_max": "2s", "jitter": "none"}
        harness = make_harness(
            instances=1, threads=1, pages=pages, admission={"max_queue": 0}, routing=routing, ace={"routers": 2}
        )
        assert sorted(page[1:] for page in burst(harness, 2)) == [("", 1.0), second]


def test_an_open_circuit_rejects_at_once():
    routing = {"attempt_timeout": "500ms", "attempts": 1, "circuit_breaker": {"window": 2, "open_for": "1m"}}
    harness = make_harness(pages=SLOW, routing=routing, ace={"routers": 1})
    assert burst(harness, 2) == [(0, "504", 0.5), (1, "504", 0.5)]
    assert burst(harness, 1) == [(0, "503", 0.0)]
