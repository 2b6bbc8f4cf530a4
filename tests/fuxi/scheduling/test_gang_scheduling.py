"""Gangs and reservations in the pure scheduler, together with locality, GPUs, quotas, preemption and failures."""

from collections import Counter

import pytest

from feitian_sim.fuxi.messages import Gang, Preference, UnitDemand
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.kernel import SECOND
from tests.support.fuxi.random_gangs import RandomGangs

CORE = (1, 1, 0, 0)


class Cell:
    """Machines of 10 cores and 4 GPUs. Each step takes a second, and runs the cycle that is due."""

    def __init__(self, machines: int, up: bool = True, **config):
        places = [Place(f"m{number}", "r") for number in range(machines)]
        self.scheduler = Scheduler(places, Dimensions(gpus=()), ScheduleConfig(machine_choice="pack", **config))
        self.now_ns = 0
        for machine in range(machines) if up else ():
            self.scheduler.add_machine(machine, (10, 100, 0, 4000))

    def step(self, moves) -> Counter[str]:
        """Return the grants of each job, less the revocations."""
        self.now_ns += SECOND
        counts: Counter[str] = Counter()
        for move in [*moves, *self.scheduler.on_wait_expired(self.now_ns)]:
            counts[move.app] += move.count
        self.scheduler.check()
        return counts

    def want(self, app, count, gang=None, vector=CORE, priority=0, group="default", unit=1, preferences=()):
        self.scheduler.add_app(app, "user", group, self.now_ns)
        demand = UnitDemand(unit, count, vector, priority, preferences, None, gang)
        return self.step(self.scheduler.change_requests(app, [demand], self.now_ns))

    def free(self, app, machine, count, unit=1):
        return self.step(self.scheduler.release(app, unit, machine, count, self.now_ns))

    def adjust(self):
        return self.step(self.scheduler.wake(self.now_ns))


def test_a_gang_does_not_wait_for_locality():
    preferences = (Preference("machine", "m0", 12),)
    assert Cell(2, machine_wait="5s").want("g", 12, Gang(), preferences=preferences) == {"g": 12}


def test_a_gang_whose_gpu_shares_can_never_fit_reserves_nothing():
    """Five shares of 60 % are less than 4 GPUs, but each needs one of its own."""
    cell = Cell(1)
    assert not cell.want("g", 5, Gang(), (1, 1, 0, 600))
    assert cell.want("other", 10) == {"other": 10}


def test_a_reservation_keeps_whole_gpus():
    """The gang needs three GPUs, so both that are free and one more are kept. The rest has room for 4 shares of 10 %."""
    cell, share = Cell(1), (1, 1, 0, 600)
    cell.want("first", 2, vector=share)
    cell.want("g", 3, Gang(), share)
    assert cell.want("later", 5, vector=(1, 1, 0, 100)) == {"later": 4}


def test_a_gang_that_its_quota_would_still_hold_back_preempts_nothing():
    """Of the maximum of 10, an equal job has 4, so 8 do not fit."""
    cell = Cell(2, groups=[{"name": "default", "maximum": 0.5}])
    cell.want("equal", 4, priority=5)
    cell.want("low", 2)
    cell.want("g", 8, Gang(), priority=5)
    assert not cell.adjust()


def test_a_gang_loses_all_its_claims_with_one_machine():
    cell = Cell(3)
    cell.scheduler.close(2)
    cell.want("low", 20)
    cell.want("g", 20, Gang(), priority=5)
    assert cell.adjust() == {"low": -20}
    cell.free("low", 0, 10)
    cell.step(cell.scheduler.remove_machine(1))
    assert cell.step(cell.scheduler.open(2)) == {"g": 20}


def test_a_claim_for_which_a_smaller_cluster_has_no_quota_does_not_block_its_group():
    cell = Cell(2, groups=[{"name": "default", "maximum": 0.4}])
    cell.want("low", 20)
    (machine,) = [machine for machine in range(2) if cell.scheduler.list_allocations(machine)]
    cell.want("large", 1, vector=(8, 1, 0, 0), priority=5)
    assert cell.adjust() == {"low": -8}
    cell.step(cell.scheduler.remove_machine(1 - machine))
    assert cell.free("low", machine, 8) == {"low": 4}


def test_victims_do_not_take_back_the_quota_that_a_gang_has_claimed():
    cell = Cell(3, groups=[{"name": "default", "maximum": 0.34}])
    cell.want("low", 20)
    cell.want("g", 10, Gang(), priority=5)
    assert cell.adjust() == {"low": -10}
    (machine,) = [machine for machine in range(3) if cell.scheduler.list_allocations(machine)]
    assert not cell.free("low", machine, 5)
    assert cell.free("low", machine, 5) == {"g": 10}


@pytest.mark.parametrize("backfill", ["easy", "none"])
def test_a_reservation_does_not_block_the_master_whose_workers_it_waits_for(backfill):
    """The gang is first, since its group has a minimum. It needs the workers of a job whose master has died."""
    cell = Cell(1, backfill=backfill, preempts=False, groups=[{"name": "x", "minimum": 1}, {"name": "y"}])
    cell.want("job", 1, priority=100, group="y", unit=0)
    cell.want("job", 5, group="y")
    cell.want("g", 10, Gang(), group="x")
    cell.free("job", 0, 1, unit=0)
    assert cell.step(cell.scheduler.register("job", [UnitDemand(0, 1, priority=100)], cell.now_ns)) == {"job": 1}


@pytest.mark.parametrize("backfill", ["easy", "none"])
def test_a_later_request_does_not_preempt_the_gang_that_the_first_waits_for(backfill):
    cell = Cell(2, backfill=backfill)
    cell.want("equal", 10, Gang(50 * SECOND), priority=5)
    cell.want("low", 10, Gang(50 * SECOND))
    cell.want("first", 20, Gang(), priority=5)
    cell.want("later", 10, priority=5)
    assert not cell.adjust()


def test_backfilling_uses_the_shadow_time_after_workers_have_ended():
    """With the 4 workers gone, the head can start at 50 s, not at 200 s. A gang of 100 s would delay it."""
    cell = Cell(1)
    cell.want("short", 3, Gang(50 * SECOND))
    cell.want("long", 3, Gang(200 * SECOND))
    cell.want("workers", 4)
    cell.want("head", 6, Gang())
    cell.want("elastic", 1, vector=(5, 1, 0, 0))
    cell.free("workers", 0, 4)
    assert not cell.want("later", 2, Gang(100 * SECOND))
    assert cell.want("brief", 2, Gang(10 * SECOND)) == {"brief": 2}


def test_a_new_master_learns_the_start_of_a_gang_that_registers_before_its_machine():
    """It started at 100 s and ends at 150 s, so at 111 s a gang of 20 s can be backfilled."""
    cell = Cell(1, up=False)
    cell.now_ns = 108 * SECOND
    cell.scheduler.hold(True)
    cell.want("running", 0, Gang(50 * SECOND, 100 * SECOND))
    cell.scheduler.adopt("running", 1, 0, 6, CORE)
    cell.scheduler.add_machine(0, (10, 100, 0, 4000))
    cell.step(cell.scheduler.hold(False))
    cell.want("head", 10, Gang())
    assert cell.want("brief", 4, Gang(20 * SECOND)) == {"brief": 4}


def test_a_job_whose_master_is_on_a_silent_machine_counts_against_the_share():
    cell = Cell(1)
    cell.scheduler.add_app("running", "user")
    cell.scheduler.define("running", 0, CORE)
    cell.want("running", 2)
    assert not cell.want("new", 1, unit=0)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(15), pytest.param(range(15, 45), marks=pytest.mark.slow)], ids=["few", "many"])
def test_random_histories_keep_the_rules_and_every_job_that_fits_ends(seeds):
    for seed in seeds:
        RandomGangs(seed).run()
