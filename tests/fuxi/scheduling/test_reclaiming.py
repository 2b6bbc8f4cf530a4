"""Fairness against parties that hold everything already: published allocations, closed forms, and what is spared."""

from collections import Counter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler


def _cell(sizes, **config):
    places = [Place(f"m{number}", "r") for number in range(len(sizes))]
    scheduler = Scheduler(places, Dimensions(), ScheduleConfig(**{"fairness": "drf"} | config))
    for machine, size in enumerate(sizes):
        scheduler.add_machine(machine, size)
    return scheduler


def _wants(scheduler, app, count, vector=(1, 1, 0), priority=0, group="default"):
    scheduler.add_app(app, "somebody", group)
    return scheduler.change_requests(app, [UnitDemand(1, count, vector, priority)], 0)


def _reclaimed(scheduler):
    """Looks until nothing is asked back any more; each application gives back at once, and wants it again."""
    requested = Counter()
    while moves := scheduler.reclaim(0):
        scheduler.check()
        for move in moves:
            if move.count < 0:
                assert move.reason == "fairness"
                requested[move.app] -= move.count
                scheduler.release(move.app, move.unit, move.machine, -move.count, 0)
                scheduler.change_requests(move.app, [UnitDemand(move.unit, -move.count)], 0)
                scheduler.check()
    return requested


def _held(scheduler, *apps):
    return [sum(scheduler.count_grants(app).values()) for app in apps]


@pytest.mark.parametrize(
    ("whole", "demands", "units"),
    [
        ((9, 18, 0), {"A": (1, 4, 0), "B": (3, 1, 0)}, [3, 2]),
        ((100, 10_000, 0), {"A": (2, 300, 0), "B": (6, 100, 0)}, [20, 10]),
    ],
)
@pytest.mark.parametrize("first", ["A", "B"])
def test_the_published_allocations_hold_whichever_application_came_first(whole, demands, units, first):
    """Ghodsi et al., NSDI 2011, fig. 3 and sec. 6.1.2; the other finds the cell full."""
    scheduler = _cell([whole])
    for app in sorted(demands, key=lambda app: app != first):
        _wants(scheduler, app, 1000, demands[app])
    assert _held(scheduler, *demands) != units
    _reclaimed(scheduler)
    assert _held(scheduler, *demands) == units


@settings(max_examples=60, deadline=None, derandomize=True)
@given(st.lists(st.integers(1, 12), min_size=1, max_size=3), st.lists(st.integers(1, 20), min_size=1, max_size=5))
def test_one_resource_finds_its_level_whoever_came_first(sizes, demands):
    scheduler = _cell([(size, 0, 0) for size in sizes])
    for number, demand in enumerate(demands):
        _wants(scheduler, f"a{number}", demand, (1, 0, 0))
    _reclaimed(scheduler)
    held = _held(scheduler, *(f"a{number}" for number in range(len(demands))))
    assert sum(held) == min(sum(sizes), sum(demands))
    # Max-min fair: whoever has less than another by more than one has all that it wants.
    assert all(mine == demand or mine >= max(held) - 1 for mine, demand in zip(held, demands, strict=True))


def test_no_more_is_reclaimed_than_leads_to_the_shares():
    scheduler = _cell([(20, 20, 0)] * 3)
    _wants(scheduler, "rich", 100)
    for app in ("b", "c"):
        _wants(scheduler, app, 100)
    assert _reclaimed(scheduler) == {"rich": 40}
    assert _held(scheduler, "rich", "b", "c") == [20, 20, 20]


def test_the_richest_gives_first():
    scheduler = _cell([(60, 60, 0), (40, 40, 0)])
    _wants(scheduler, "less", 40)
    _wants(scheduler, "more", 60)
    _wants(scheduler, "new", 20)
    assert _reclaimed(scheduler) == {"more": 20}


def test_what_is_reclaimed_stays_until_it_is_given_and_then_goes_to_the_poor():
    scheduler = _cell([(10, 10, 0)])
    _wants(scheduler, "rich", 30)
    _wants(scheduler, "poor", 30, (2, 2, 0))
    (request,) = scheduler.reclaim(0)
    assert (request.app, request.count) == ("rich", -4)
    assert _held(scheduler, "rich") == [10]
    assert scheduler.reclaim(0) == []
    assert scheduler.release("rich", 1, 0, 1, 0) == []
    (grant,) = scheduler.release("rich", 1, 0, 1, 0)
    assert (grant.app, grant.count) == ("poor", 1)
    scheduler.check()


def test_a_master_that_registers_again_is_requested_again():
    scheduler = _cell([(10, 10, 0)])
    _wants(scheduler, "rich", 10)
    _wants(scheduler, "poor", 10)
    (request,) = scheduler.reclaim(0)
    scheduler.register("rich", [UnitDemand(1, 0, (1, 1, 0))], 0)
    scheduler.check()
    assert scheduler.reclaim(0) == [request]


def test_higher_priorities_and_guaranteed_minimums_are_spared():
    scheduler = _cell([(10, 10, 0)])
    _wants(scheduler, "urgent", 10, priority=1)
    _wants(scheduler, "poor", 10)
    assert scheduler.reclaim(0) == []
    groups = ({"name": "owner", "minimum": "80%"}, {"name": "guest"})
    scheduler = _cell([(10, 10, 0)], groups=groups)
    _wants(scheduler, "rich", 10, group="owner")
    _wants(scheduler, "poor", 10, group="guest")
    assert _reclaimed(scheduler) == {"rich": 2}


@pytest.mark.parametrize("config", [{"fairness": "fifo"}, {"reclaims": False}])
def test_without_a_right_nothing_is_reclaimed(config):
    scheduler = _cell([(10, 10, 0)], **config)
    _wants(scheduler, "rich", 10)
    _wants(scheduler, "poor", 10)
    assert not scheduler.reclaims
    assert scheduler.reclaim(0) == []


def test_priority_takes_at_once_what_fairness_had_requested():
    scheduler = _cell([(10, 10, 0)])
    _wants(scheduler, "rich", 10)
    _wants(scheduler, "poor", 10)
    assert [(move.app, move.count) for move in scheduler.reclaim(0)] == [("rich", -5)]
    _wants(scheduler, "urgent", 8, priority=1)
    moves = [(move.app, move.count, move.reason) for move in scheduler.wake(0)]
    assert moves == [("rich", 5, "fairness"), ("rich", -8, "preempted")]
    scheduler.check()
    assert [(move.app, move.count) for move in scheduler.release("rich", 1, 0, 8, 0)] == [("urgent", 8)]
