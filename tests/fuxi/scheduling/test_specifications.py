"""Preemption, reclaiming, quota shares and reservations against their specifications, on random states."""

import random
from itertools import combinations

import pytest

from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.resources import fits
from feitian_sim.fuxi.scheduler import preemption
from feitian_sim.fuxi.scheduler.reservation import plan_by_draining, plan_by_estimates
from tests.support.fuxi.random_states import CAPACITY, RandomState, build_scheduler
from tests.support.fuxi.vectors import how_many, minus

pytestmark = pytest.mark.slow

_SEEDS = range(250)
_GROUPS = [{"name": "default", "minimum": 0.375}, {"name": "x", "minimum": 0.5}, {"name": "y", "minimum": 0.125}]
_SETTINGS = {
    "priority": {},
    "maximum": {"groups": [{"name": "default", "maximum": 0.625}]},
    "quota": {"groups": _GROUPS, "running": "xxxy"},
}


def _list_choices(state, pieces):
    """Yield every set of victims that share a machine."""
    for machine in state.machines:
        there = [piece for piece in pieces if machine in piece.machines]
        for size in range(1, len(there) + 1):
            yield from combinations(there, size)


def _borrowed(state, group, victims):
    """What the group has above its minimum without the victims, in the resource where that is most."""
    return max(minus(state.sum_use(group, victims), state.scheduler.groups[group].minimum)[:2])


def _falls_below(state, victims):
    return any(_borrowed(state, victim.job.group, victims) < 0 for victim in victims)


def _without(victims, spared):
    return [victim for victim in victims if victim is not spared]


def _takes_only_from_borrowers(state, victims):
    """Whether each group still borrows before its last victim goes."""
    groups = {victim.job.group for victim in victims}
    return all(any(_borrowed(state, group, _without(victims, last)) > 0 for last in victims) for group in groups)


@pytest.mark.parametrize("setting", list(_SETTINGS))
def test_no_victim_is_unnecessary_and_the_request_then_starts(setting):
    evaluated = 0
    for seed in _SEEDS:
        state = RandomState(seed, **_SETTINGS[setting])
        job = state.add_job("default", priority=2)
        count = state.draw.randint(1, 5)
        moves = state.request(job, count) + state.scheduler.wake(0)
        victims = state.list_victims(moves)
        served = count - sum(request.unclaimed for request in state.scheduler.inspect().list_waiting())
        assert state.count_slots(job, victims) >= served, seed
        assert job.gang is None or served in (0, count), seed
        for victim in victims:
            assert state.count_slots(job, _without(victims, victim)) < served, seed
        if setting == "quota":
            assert _takes_only_from_borrowers(state, victims), seed
        else:
            assert all(victim.job.priority < job.priority for victim in victims), seed
        if setting == "priority":
            possible = state.count_slots(job, [piece for piece in state.pieces if piece.job.priority < job.priority])
            assert served == (0 if job.gang and possible < count else min(possible, count)), seed
        assert state.end_victims(moves)[job.name] >= served, seed
        evaluated += bool(victims)
    assert evaluated > len(_SEEDS) / 4


@pytest.mark.parametrize("setting", ["priority", "quota"])
def test_no_other_choice_keeps_the_guarantees_or_takes_lower_priorities(setting, monkeypatch):
    # As in a large cluster, whose machines are not all evaluated at once.
    monkeypatch.setattr(preemption, "_AT_A_TIME", 1)
    evaluated = 0
    for seed in _SEEDS:
        state = RandomState(seed, **_SETTINGS[setting])
        job = state.add_job("default", priority=3)
        if state.request(job, 1) or not fits(job.vector, state.scheduler.groups["default"].minimum):
            continue
        victims = state.list_victims(state.scheduler.wake(0))
        choices = [choice for choice in _list_choices(state, state.pieces) if state.count_slots(job, choice)]
        if setting == "quota":
            choices = [choice for choice in choices if _takes_only_from_borrowers(state, choice)]
            harmless = [choice for choice in choices if not _falls_below(state, choice)]
            assert not (harmless and _falls_below(state, victims)), seed
            choices = harmless or choices
        assert bool(victims) == bool(choices), seed
        if victims:
            evaluated += 1
            lowest = min(max(piece.job.priority for piece in choice) for choice in choices)
            assert max(victim.job.priority for victim in victims) == lowest, seed
    assert evaluated > len(_SEEDS) / 4


def test_several_requests_all_get_what_was_claimed_for_them():
    """The invariants FX3 and FX28 check the victims."""
    groups = [{"name": "x", "minimum": 0.25, "maximum": 0.75}, {"name": "y", "minimum": 0.625}]
    evaluated = 0
    # In the last state, processes that were spared must replace a victim of higher priority.
    for seed in (*_SEEDS, 2182):
        state = RandomState(seed, running="xxy", groups=groups)
        state.scheduler.hold(True)
        for group in "xyxy":
            state.request(state.add_job(group, state.draw.randint(1, 3)), state.draw.randint(1, 3))
        state.scheduler.hold(False)
        moves = state.scheduler.wake(0)
        claims = {request.app: request.wanted - request.unclaimed for request in state.scheduler.inspect().list_waiting()}
        granted = state.end_victims(moves)
        assert all(granted[app] >= count for app, count in claims.items()), seed
        evaluated += sum(map(bool, claims.values())) > 1
    assert evaluated > len(_SEEDS) / 4


def test_a_gang_is_not_preempted_where_one_smaller_victim_suffices():
    """Among single processes the policy decides, and may prefer several to one."""
    evaluated = 0
    for seed in _SEEDS:
        state = RandomState(seed, gang_ratio=0.7)
        job = state.add_job("default", priority=3)
        victims = state.list_victims(state.request(job, 1) + state.scheduler.wake(0))
        for gang in (victim for victim in victims if len(victim.machines) > 1):
            evaluated += 1
            for piece in state.pieces:
                singles = [other for other in state.pieces if other.machines in [(at,) for at in piece.machines]]
                if len(singles) >= len(gang.machines):
                    continue
                is_cheaper = piece.job.priority <= gang.job.priority and len(piece.machines) < len(gang.machines)
                assert not (is_cheaper and state.count_slots(job, [piece])), seed
    assert evaluated > len(_SEEDS) / 10


@pytest.mark.parametrize("groups", [[{"name": "x"}], [{"name": "x", "minimum": 0.75}]], ids=["plain", "guarantee"])
def test_fairness_reclaims_nothing_unnecessary_and_nothing_guaranteed(groups):
    evaluated = 0
    for seed in _SEEDS:
        state = RandomState(seed, running="x", gang_ratio=0, fairness="drf", groups=[*groups, {"name": "default"}])
        job = state.add_job("default", priority=2, gang_ratio=0)
        victims = state.list_victims(state.request(job, 1) + state.scheduler.reclaim(0))
        assert not _falls_below(state, victims), seed
        for victim in victims:
            evaluated += 1
            assert state.count_slots(job, victims), seed
            assert not state.count_slots(job, _without(victims, victim)), seed
    assert evaluated > len(_SEEDS) / 20


def test_each_group_gets_its_minimum_and_borrows_up_to_its_maximum():
    """The cluster has 100 cores, so a percent is one process."""
    for seed in range(150):
        draw = random.Random(seed)
        cuts = [0, *sorted(draw.sample(range(101), 3))]
        minimums = {name: cuts[place + 1] - cuts[place] for place, name in enumerate("xyz")}
        maximums = {name: draw.randint(minimum, 100) for name, minimum in minimums.items()}
        demands = {name: draw.randint(1, 100) for name in minimums}
        groups = [{"name": name, "minimum": f"{minimums[name]}%", "maximum": f"{maximums[name]}%"} for name in demands]
        scheduler = build_scheduler(4, (25_000, 0, 0), groups=groups)
        for name, demand in demands.items():
            scheduler.add_app(name, "user", name)
            scheduler.change_requests(name, [UnitDemand(1, demand, (1000, 0, 0), draw.randrange(3))], 0)
        guaranteed = {name: min(demands[name], minimums[name]) for name in demands}
        owed = sum(max(0, guaranteed[name] - sum(scheduler.count_grants(name).values())) for name in demands)
        moves = scheduler.wake(0)
        assert -sum(move.count for move in moves) == owed, seed
        for move in moves:
            scheduler.release(move.app, 1, move.machine, -move.count, 0)
        held = {name: sum(scheduler.count_grants(name).values()) for name in demands}
        assert all(guaranteed[name] <= held[name] <= maximums[name] for name in demands), seed
        assert sum(held.values()) == min(100, sum(min(demands[name], maximums[name]) for name in demands)), seed


def test_a_reservation_is_for_the_earliest_start_and_withholds_just_enough():
    evaluated = 0
    for seed in _SEEDS:
        state = RandomState(seed, gang_ratio=0.8)
        job = state.add_job("default", priority=0, gang_ratio=1)
        count = state.draw.randint(1, 6)
        if state.request(job, count):
            continue
        *units, gang = state.scheduler.inspect().list_units()
        accounting = state.scheduler._accounting

        drained = plan_by_draining(accounting, gang, count, ())
        assert (drained is not None) == (state.count_slots(job, state.pieces) >= count), seed
        if drained is not None:
            assert all(fits(amounts, CAPACITY) for amounts in drained.withheld.values()), seed
            assert sum(how_many(job.vector, amounts) for amounts in drained.withheld.values()) == count, seed

        ends_ns = {piece: piece.job.gang.estimate_ns for piece in state.pieces if piece.job.gang}
        ended = {at_ns: [piece for piece in ends_ns if ends_ns[piece] <= at_ns] for at_ns in ends_ns.values()}
        start_ns = min((at_ns for at_ns in ended if state.count_slots(job, ended[at_ns]) >= count), default=None)
        planned = plan_by_estimates(accounting, gang, [unit for unit in units if unit.is_gang and unit.held], (), 0)
        assert (planned and planned.shadow_ns) == start_ns, seed
        if planned is None:
            continue
        withheld = [planned.withheld.get(machine, (0, 0, 0)) for machine in accounting.machines]
        assert all(map(fits, withheld, state.free, strict=True)), seed
        assert state.count_slots(job, ended[start_ns], withheld) >= count, seed
        for machine in state.machines:
            for step in (step for step in [(1, 0, 0), (0, 1, 0)] if fits(step, withheld[machine])):
                evaluated += 1
                less = list(withheld)
                less[machine] = minus(less[machine], step)
                assert state.count_slots(job, ended[start_ns], less) < count, seed
    assert evaluated > len(_SEEDS) / 10
