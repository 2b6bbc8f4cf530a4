"""How long a request waits for a machine with its data, and what that gives (Zaharia et al., EuroSys 2010)."""

import pytest

from feitian_sim.fuxi.job.pending_instances import PendingInstances
from feitian_sim.fuxi.messages import Preference, UnitDemand
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.kernel import Simulation

_SLOT = (1, 0, 0)


def _cell(machines, wait="0s", rack_wait="0s", size=1, per_rack=2):
    places = [Place(f"m{number}", f"r{number // per_rack}") for number in range(machines)]
    scheduler = Scheduler(places, Dimensions(), ScheduleConfig(machine_wait=wait, rack_wait=rack_wait))
    for machine in range(machines):
        scheduler.add_machine(machine, (size, 0, 0))
    return scheduler


def _requests(scheduler, app, count, *machines, now=0, priority=0):
    scheduler.add_app(app, "somebody")
    preferences = tuple(Preference("machine", f"m{machine}", 1) for machine in machines)
    moves = scheduler.change_requests(app, [UnitDemand(1, count, _SLOT, priority, preferences)], now)
    scheduler.check()
    return [move.machine for move in moves]


def test_a_request_waits_for_its_machine_then_for_its_rack_then_takes_any():
    scheduler = _cell(6, "3ns", "2ns")
    assert _requests(scheduler, "filler", 2, 0, 1) == [0, 1]
    assert _requests(scheduler, "patient", 1, 0) == []
    assert scheduler.next_wait_ns == 3
    # Others get what it does not accept.
    assert len(_requests(scheduler, "later", 3)) == 3
    assert scheduler.on_wait_expired(3) == []
    (grant,) = scheduler.on_wait_expired(scheduler.next_wait_ns)
    assert grant.app == "patient"
    assert scheduler.next_wait_ns > 5, "only the check for a starving request is left"
    scheduler = _cell(6, "3ns", "2ns")
    _requests(scheduler, "filler", 1, 0)
    _requests(scheduler, "patient", 1, 0)
    (grant,) = scheduler.on_wait_expired(3)
    assert grant.machine == 1


def test_a_preferred_machine_is_taken_at_once_and_starts_the_wait_again():
    scheduler = _cell(4, "10ns")
    _requests(scheduler, "filler", 4)
    _requests(scheduler, "patient", 2, 0, 1)
    (grant,) = scheduler.release("filler", 1, 0, 1, 9)
    assert grant.app == "patient"
    assert scheduler.release("filler", 1, 2, 1, 11) == []
    assert scheduler.on_wait_expired(18) == []
    (grant,) = scheduler.on_wait_expired(19)
    assert grant.machine == 2


def test_a_request_waits_only_while_it_has_preferences():
    scheduler = _cell(4, "10ns")
    assert len(_requests(scheduler, "any", 1)) == 1
    assert len(_requests(scheduler, "some", 2, 3)) == 2


@pytest.mark.slow
@pytest.mark.parametrize(("wait", "tolerance"), [(0, 0.05), (50, 0.04), (100, 0.03)])
def test_locality_grows_with_the_wait_as_published(wait, tolerance):
    """Sec. 4.1 of the paper: a job of N tasks, each with its data on one of M machines, lets D machines pass, and runs a
    share of 1/N sum(1 - (1 - K/M)^D) at its data. The formula lets each task wait again. The algorithm waits again only
    after success, and so stays a little below."""
    machines, tasks, trials = 50, 20, 30
    expected = sum(1 - (1 - left / machines) ** max(1, wait) for left in range(1, tasks + 1)) / tasks
    stream = Simulation(seed=1).stream("test")
    scheduler = _cell(machines, f"{wait}ns")
    now = local = 0
    _requests(scheduler, "filler", 10**6)
    holder = dict.fromkeys(range(machines), "filler")
    for trial in range(trials):
        places = [stream.integer(machines) for _ in range(tasks)]
        job = f"job-{trial}"
        _requests(scheduler, job, tasks, *places, now=now, priority=1)
        left = tasks
        while left:
            # What runs on one machine ends in each unit of time.
            now += 1
            machine = stream.integer(machines)
            (move,) = scheduler.on_wait_expired(now) + scheduler.release(holder[machine], 1, machine, 1, now)
            holder[machine] = move.app
            if move.app == job:
                left -= 1
                local += machine in places
                if machine not in places:
                    # The task that runs there has its data elsewhere, where nothing is wanted any more.
                    gone = Preference("machine", f"m{places[0]}", -1)
                    scheduler.change_requests(job, [UnitDemand(1, 0, preferences=(gone,))], now)
                places.remove(machine if machine in places else places[0])
    assert local / (tasks * trials) == pytest.approx(expected, abs=tolerance)


def test_a_job_prefers_every_machine_with_its_data_one_for_each_instance_first():
    """Two instances on machines 0, 1 and 1, 2; without waiting one machine for each is enough."""
    waiting = PendingInstances([(0, 1), (1, 2)], [0, 0, 1])
    waiting.add([0, 1])
    assert waiting.compute_preferences(2) == {0: 1, 1: 1}
    assert list(waiting.compute_preferences(2, every_replica=True).items()) == [(0, 1), (1, 2), (2, 1)]
