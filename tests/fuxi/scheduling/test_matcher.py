"""A user's matcher under random requests with quotas, priorities, gangs and preferred places."""

import random

import pytest

from feitian_sim.fuxi.messages import Gang, Preference, UnitDemand
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.machine_choice import MACHINE_CHOICES
from feitian_sim.fuxi.scheduler.matching import Matcher, Offer, Request
from feitian_sim.fuxi.scheduler.scheduler import Move, Place, Scheduler
from feitian_sim.kernel import SECOND, Simulation

pytestmark = pytest.mark.slow


#: With 261, the holder of a reservation is served outside it.
SEEDS = (*range(30), 261)
GROUPS = [{"name": "a", "minimum": 0.3, "maximum": 0.6}, {"name": "b", "minimum": 0.4}]


class Agreeing(Matcher):
    def choose(self, offer: Offer, requests: list[Request]) -> Request | None:
        return super().choose(offer, requests)


class Contrary(Matcher):
    def choose(self, offer: Offer, requests: list[Request]) -> Request | None:
        return requests[-1]


class Declining(Matcher):
    def choose(self, offer: Offer, requests: list[Request]) -> Request | None:
        return None if self.random.uniform() < 0.3 else requests[-1]


def _draw_demand(draw: random.Random) -> UnitDemand:
    preferences = [Preference("machine", f"m{machine}", draw.randint(1, 3)) for machine in draw.sample(range(6), 2)]
    preferences.append(Preference("rack", f"r{draw.randrange(2)}", draw.randint(1, 4)))
    return UnitDemand(
        unit=1,
        wanted=draw.randint(1, 9),
        vector=(draw.randint(1, 3), draw.randint(1, 5), 0),
        priority=draw.choice([0, 0, 1]),
        preferences=tuple(draw.sample(preferences, draw.randint(0, 3))),
        gang=Gang(5 * SECOND) if draw.random() < 0.05 else None,
    )


def _schedule(seed: int, matcher: type[Matcher]) -> list[Move]:
    """Return the decisions for a random sequence of events, and check the scheduler's invariants after each."""
    draw = random.Random(seed)
    config = ScheduleConfig(
        groups=draw.choice([[], GROUPS]),
        fairness=draw.choice(["fifo", "drf"]),
        backfill=draw.choice(["easy", "greedy", "none"]),
        machine_choice=draw.choice(list(MACHINE_CHOICES)),
        machine_wait=draw.choice(["0s", "2s"]),
    )
    sim = Simulation(seed=seed)
    sim.plugins.replacements[Matcher] = matcher
    moves: list[Move] = []
    with sim.activate():
        scheduler = Scheduler([Place(f"m{number}", f"r{number // 3}") for number in range(6)], Dimensions(), config)
        for machine in range(6):
            scheduler.add_machine(machine, (8, 16, 0))
        for step in range(20):
            now_ns = step * SECOND
            moves += scheduler.hold(draw.random() < 0.2)
            scheduler.add_app(f"j{step}", "user", draw.choice(list(scheduler.groups)), now_ns)
            moves += scheduler.change_requests(f"j{step}", [_draw_demand(draw)], now_ns)
            app = f"j{draw.randint(0, step)}"
            for (unit, machine), count in scheduler.count_grants(app).items():
                moves += scheduler.release(app, unit, machine, count, now_ns)
            moves += scheduler.on_wait_expired(now_ns)
            scheduler.check()
    return moves


def test_a_matcher_that_agrees_changes_no_decision() -> None:
    for seed in SEEDS:
        assert _schedule(seed, Agreeing) == _schedule(seed, Matcher), seed


def test_other_choices_keep_the_accounts_right() -> None:
    for matcher in (Contrary, Declining):
        changed = [seed for seed in SEEDS if _schedule(seed, matcher) != _schedule(seed, Matcher)]
        assert changed
