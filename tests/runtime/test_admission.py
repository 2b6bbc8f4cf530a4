"""Admission control: the queue against the published rules, and the servers that use it under overload."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pydantic import ValidationError

from feitian_sim.kernel import Simulation
from feitian_sim.runtime.admission import Admission, AdmissionConfig, AdmissionPolicy, AdmissionQueue

MS = 1_000_000
FAR = 10**15


def queue_of(policy: AdmissionPolicy | None = None, **keys: Any) -> tuple[AdmissionQueue[Any], list[tuple[Any, str]]]:
    dropped: list[tuple[Any, str]] = []
    return AdmissionQueue(AdmissionConfig(**keys), lambda item, why: dropped.append((item, why)), policy), dropped


def test_a_full_queue_rejects_the_arrival_unless_an_expired_request_makes_room():
    queue, dropped = queue_of(max_queue=2)
    for item, now_ns, deadline_ns in (("a", 0, 10), ("b", 1, FAR), ("c", 9, FAR), ("d", 10, FAR)):
        queue.push(item, now_ns, deadline_ns)
    assert (list(queue), dropped) == (["b", "d"], [("c", "full"), ("a", "expired")])


@pytest.mark.parametrize(("mode", "served"), [("never", "late"), ("passed", "tight"), ("predicted", "roomy")])
def test_each_mode_drops_more_of_the_requests_near_their_deadline(mode, served):
    queue, _ = queue_of(drop_expired=mode)
    # After one sample the bound of RFC 6298 is three times the sample: 30 ms. The margins are 13.5 and 15 ms.
    queue.observe(10 * MS)
    for item, deadline_ms in (("late", 100), ("tight", 135), ("roomy", 150), ("last", 900)):
        queue.push(item, 0, deadline_ms * MS)
    assert queue.pop(100 * MS) == served


def test_a_prediction_neither_idles_a_thread_nor_applies_to_another_kind():
    queue, dropped = queue_of(drop_expired="predicted")
    queue.observe(FAR, "scan")
    for kind in ("get", "scan"):
        queue.push(kind, 0, MS, kind)
    assert (queue.pop(0), queue.pop(0), dropped) == ("get", "scan", [])


# Maurer, "Fail at Scale", 2015: if the queue has not been empty in the last N = 100 ms, a new request may wait for
# M = 5 ms, and otherwise for N.


@pytest.mark.parametrize(("waited_ms", "served"), [(100, "a"), (101, None)])
def test_codel_lets_a_burst_wait_for_the_interval(waited_ms, served):
    queue, _ = queue_of(codel={})
    queue.push("a", 7000 * MS, FAR)
    assert queue.pop((7000 + waited_ms) * MS) == served


@pytest.mark.parametrize(("arrival_ms", "waited_ms", "served"), [(100, 6, "c"), (101, 5, "c"), (101, 6, None)])
def test_codel_limits_the_wait_in_a_standing_queue_to_the_target(arrival_ms, waited_ms, served):
    queue, dropped = queue_of(codel={})
    queue.push("a", 0, FAR)
    queue.push("b", 50 * MS, FAR)
    assert queue.pop(60 * MS) == "a"
    queue.push("c", arrival_ms * MS, FAR)
    assert queue.pop(arrival_ms * MS) == "b"
    assert queue.pop((arrival_ms + waited_ms) * MS) == served
    assert dropped == ([] if served else [("c", "codel")])
    # The queue has been empty, so the long limit applies again.
    queue.push("d", 110 * MS, FAR)
    assert queue.pop(200 * MS) == "d"


def test_codel_with_a_target_above_its_interval_is_an_error():
    with pytest.raises(ValidationError, match="target is longer than interval"):
        AdmissionConfig.model_validate({"codel": {"target": "1s"}})


@pytest.mark.parametrize(("order", "served"), [("fifo", "abcde"), ("lifo", "cbaed"), ("adaptive-lifo", "acbde")])
def test_adaptive_lifo_is_fifo_except_while_the_queue_stands(order, served):
    queue, _ = queue_of(order=order)
    for item in "abc":
        queue.push(item, 0, FAR)
    found = [queue.pop(time_ms * MS) for time_ms in (100, 101, 102)]
    for item in "de":
        queue.push(item, 103 * MS, FAR)
    assert [*found, queue.pop(104 * MS), queue.pop(105 * MS)] == list(served)


class EarliestDeadline(AdmissionPolicy):
    def admit(self, request, waiting, now_ns):
        return request.item != "barred"

    def select(self, waiting, now_ns):
        return min(range(len(waiting)), key=lambda index: waiting[index].deadline_ns)

    def keep(self, request, now_ns):
        return request.item != "unwanted"


def test_a_users_policy_admits_selects_and_rejects():
    queue, dropped = queue_of(EarliestDeadline())
    for item, deadline_ns in (("a", 9), ("barred", 1), ("b", 5), ("unwanted", 2), ("c", 7)):
        queue.push(item, 0, deadline_ns)
    assert [queue.pop(0) for _ in range(4)] == ["b", "c", "a", None]
    assert dropped == [("barred", "policy"), ("unwanted", "policy")]


@settings(max_examples=60)
@given(
    st.fixed_dictionaries(
        {
            "max_queue": st.none() | st.integers(0, 3),
            "drop_expired": st.sampled_from(["never", "passed", "predicted"]),
            "order": st.sampled_from(["fifo", "lifo", "adaptive-lifo"]),
            "codel": st.sampled_from([None, {}]),
        }
    ),
    st.lists(st.tuples(st.integers(0, 60), st.integers(0, 200), st.booleans()), max_size=30),
)
def test_every_request_leaves_exactly_once(keys, steps):
    queue, dropped = queue_of(**keys)
    queue.observe(10 * MS)
    now_ns, served = 0, []
    for number, (gap_ms, left_ms, pops) in enumerate(steps):
        now_ns += gap_ms * MS
        queue.push(number, now_ns, now_ns + left_ms * MS)
        assert keys["max_queue"] is None or len(queue) <= keys["max_queue"]
        if pops and (item := queue.pop(now_ns)) is not None:
            served.append(item)
    served += queue.remove(lambda item: item % 2 == 0)
    assert sorted([*served, *queue, *(item for item, _ in dropped)]) == list(range(len(steps)))


def goodput(spread: float, **keys: Any) -> float:
    """Timely answers as a share of capacity, at twice the load that two threads can serve."""
    sim, deadline_ns, good = Simulation(1), 200 * MS, []
    draw = sim.stream("test").uniform

    def ended(arrived_ns: int, started_ns: int) -> None:
        # The reply takes 1 ms. The first 2 s are the warm-up.
        good.append(sim.now > 2000 * MS and sim.now + MS < arrived_ns + deadline_ns)
        threads.finish(started_ns)

    def start(arrived_ns: int) -> None:
        sim.call_later(int(10 * MS * (1 + spread * (2 * draw() - 1))), ended, arrived_ns, sim.now)

    def arrive() -> None:
        threads.submit(sim.now, sim.now + deadline_ns)
        sim.call_later(int(5 * MS * draw()), arrive)

    threads = Admission(sim, AdmissionConfig(**keys), 2, start, lambda *_: None)
    arrive()
    sim.run(until=7000 * MS)
    return sum(good) / 1000


@pytest.mark.parametrize("spread", [0, 1])
def test_dropping_only_expired_requests_does_not_save_a_fifo_queue(spread):
    assert goodput(spread, drop_expired="never") == 0
    assert goodput(spread, drop_expired="passed") < 0.1


@pytest.mark.parametrize("spread", [0, 1])
@pytest.mark.parametrize(
    "keys", [{"drop_expired": "predicted"}, {"max_queue": 10}, {"order": "adaptive-lifo"}, {"codel": {}}], ids=str
)
def test_each_remedy_keeps_goodput_near_capacity(keys, spread):
    assert goodput(spread, **keys) > 0.9
