"""Contract tests for Fuxi's policies: fairness, machine choice, preemption.

``check_fairness_policy(MyPolicy())`` and the others raise AssertionError that says which rule was broken. Each first
checks the policy's answers and then lets a scheduler use it in a small cluster, where no request that fits may be left
waiting.
"""

import math
from collections.abc import Iterator
from typing import get_args

from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.resources import Dimensions, Vector
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.fairness import Among, FairnessPolicy, JobProgress, Party, TaskProgress
from feitian_sim.fuxi.scheduler.free_index import FreeIndex, list_machines_in_mask
from feitian_sim.fuxi.scheduler.machine_choice import MachineChoice
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.fuxi.scheduler.victim_choice import PreemptionPolicy, Victim
from feitian_sim.kernel import Simulation, Stream
from feitian_sim.process_lock import hold_process_lock

_CAPACITY = (8, 16, 0)
_SHAPES: tuple[Vector, ...] = ((1, 1, 0), (2, 1, 0), (1, 4, 0), (3, 3, 0))
_JOB = JobProgress((TaskProgress("map", (), _SHAPES[0], 10, 0, 3.0), TaskProgress("reduce", (0,), _SHAPES[1], 4, 2, 5.0)))


@hold_process_lock()
def check_fairness_policy(policy: FairnessPolicy) -> None:
    """Raises AssertionError when ``policy`` breaks the contract of :class:`FairnessPolicy`."""
    known = get_args(Among)
    assert policy.parties in known, f"{policy!r} compares {policy.parties!r}, which is none of {', '.join(known)}"
    for totals in ((100, 100, 10), (100, 0, 0), (0, 0, 0), (7, 10**15, 3)):
        minimum = [whole // 2 for whole in totals]
        for used in ([0, 0, 0], [10, 0, 0], [10, 20, 3], [200, 200, 20]):
            for job in (None, _JOB) if policy.parties in ("app", "task") else (None,):
                for task in (None, 0, 1) if job and policy.parties == "task" else (None,):
                    party = Party("a party", list(used), totals, minimum)
                    party.job, party.task = job, task
                    _check_key(policy, party)
    scheduler = _build_scheduler(fairness=policy)
    scheduler.hold(True)
    for number, shape in enumerate(_SHAPES):
        scheduler.add_app(f"app{number}", f"user{number % 2}", submitted_ns=number)
        scheduler.report(f"app{number}", _JOB)
        scheduler.change_requests(f"app{number}", [UnitDemand(1, 10, shape)], number)
    scheduler.hold(False)
    _check_nothing_fits(scheduler, f"{policy!r} in a cell with simultaneous requests")
    for machine in (3, 0, 2):
        app, unit, _, held, _ = scheduler.list_allocations(machine)[0]
        scheduler.release(app, unit, machine, held, 9)
        _check_nothing_fits(scheduler, f"{policy!r} after something was freed")


@hold_process_lock()
def check_machine_choice(policy: MachineChoice, *, seed: int = 1) -> None:
    """Raises AssertionError when ``policy`` breaks the contract of :class:`MachineChoice`."""
    for what, index in _build_indexes():
        for vector in _SHAPES:
            shape = index.shape(vector)
            for candidates in (index.with_room(shape), index.with_room(shape) & 0x5555, 1 << 11):
                candidates &= index.with_room(shape)
                if candidates:
                    _check_choice(policy, index, candidates, vector, seed, what)
    scheduler = _build_scheduler(machine_choice=policy)
    scheduler.close(2)
    for number, vector in enumerate(_SHAPES):
        scheduler.add_app(f"app{number}", "somebody", submitted_ns=number)
        scheduler.change_requests(f"app{number}", [UnitDemand(1, 30, vector)], number)
    assert not scheduler.list_allocations(2), f"{policy!r}: a closed machine got something"
    _check_nothing_fits(scheduler, f"{policy!r} in a cell with more demand than capacity")


@hold_process_lock()
def check_preemption_policy(policy: PreemptionPolicy) -> None:
    """Raises AssertionError when ``policy`` breaks the contract of :class:`PreemptionPolicy`."""
    victims = [
        Victim(
            app=f"app{number}",
            unit=1,
            priority=number % 2,
            vector=shape,
            count=1 + number,
            submitted_ns=10 * number,
            arrival=number,
            share=shape[0] / _CAPACITY[0],
        )
        for number, shape in enumerate(_SHAPES)
    ]
    ranks = [policy.rank(victim) for victim in victims]
    for victim, rank in zip(victims, ranks, strict=True):
        assert isinstance(rank, tuple), f"{policy!r}: the rank of {victim} is {rank!r}, not a tuple"
        assert not any(math.isnan(part) for part in rank), f"{policy!r}: the rank of {victim} has no order: {rank}"
        assert policy.rank(victim) == rank, f"{policy!r}: the same victim was ranked {rank}, then otherwise"
    assert len({len(rank) for rank in ranks}) == 1, f"{policy!r}: ranks of different lengths: {ranks}"
    scheduler = _build_scheduler(preemption=policy)
    for number in range(4):
        scheduler.add_app(f"app{number}", "somebody", submitted_ns=number)
        scheduler.change_requests(f"app{number}", [UnitDemand(1, 8, _SHAPES[number % 2], number % 3)], number)
    scheduler.add_app("urgent", "somebody", submitted_ns=9)
    scheduler.change_requests("urgent", [UnitDemand(1, 2, (3, 3, 0), 9)], 9)
    priority = {f"app{number}": number % 3 for number in range(4)}
    reported = [move for move in scheduler.wake(10) if move.count < 0]
    scheduler.check()
    assert reported, f"{policy!r}: nothing was preempted for a demand of higher priority"
    for move in reported:
        for app, _, _, held, _ in scheduler.list_allocations(move.machine):
            spared = app in priority and held > 0 and priority[app] < priority[move.app]
            assert not spared, f"{policy!r}: {app} was spared on machine {move.machine}, {move.app} was not"


def _check_key(policy: FairnessPolicy, party: Party) -> None:
    used = list(party.used)
    where = f"{policy!r}: the key of a party that uses {used} of {party.totals}"
    try:
        key = policy.key(party)
    except AttributeError as error:
        raise AssertionError(f"{where} raises {error!r}; party.job is None for a service, a user or a group") from error
    assert not math.isnan(key), f"{where} has no order: {key}"
    assert policy.key(party) == key, f"{where} was {key}, then otherwise"
    assert party.used == used, f"{where}: computing it changed the accounting"
    for dimension in range(len(used)):
        party.used = [amount + 5 * (place == dimension) for place, amount in enumerate(used)]
        then = policy.key(party)
        assert then >= key, f"{where} is {key}, and with {party.used} it falls to {then}"


def _check_choice(policy: MachineChoice, index: FreeIndex, candidates: int, vector: Vector, seed: int, what: str) -> None:
    shape = index.shape(vector)
    where = f"{policy!r} on {what}, a unit of {vector}, of the machines {list(list_machines_in_mask(candidates))}"
    for latest in (-1, 0, 7, len(index.bits) - 1):
        before = (list(index.levels), index.open)
        cluster = _Cluster(index, latest, seed)
        machine = policy.choose(cluster, candidates, shape)
        assert machine >= 0, f"{where}: chose {machine}"
        assert candidates >> machine & 1, f"{where}: chose {machine}, which is none of them"
        again = policy.choose(_Cluster(index, latest, seed), candidates, shape)
        assert again == machine, f"{where}: the same draws gave {machine}, then {again}"
        fit = shape.fit(index.free(machine))
        count = policy.at_once(cluster, machine, shape, fit)
        assert 1 <= count <= fit, f"{where}: puts {count} on machine {machine}, where {fit} have room"
        assert before == (index.levels, index.open), f"{where}: choosing changed the accounting"


class _Cluster:
    """Stub of the cluster view that a policy receives, with a reproducible random stream."""

    def __init__(self, index: FreeIndex, latest: int, seed: int) -> None:
        self._index = index
        self._latest = latest
        self._stream = Simulation(seed=seed).stream("testing.scheduling")

    @property
    def index(self) -> FreeIndex:
        return self._index

    @property
    def latest(self) -> int:
        return self._latest

    @property
    def stream(self) -> Stream:
        return self._stream


def _build_indexes() -> Iterator[tuple[str, FreeIndex]]:
    yield "empty machines", _index([_CAPACITY] * 12)
    yield "machines from full to empty", _index([(number * 8 // 11, 16, 0) for number in range(12)])
    yield "machines with one resource each", _index([(8, 1, 0) if number % 2 else (1, 16, 0) for number in range(12)])


def _index(free: list[Vector]) -> FreeIndex:
    index = FreeIndex(len(free), 3)
    for machine, amounts in enumerate(free):
        index.set_capacity(machine, _CAPACITY)
        index.show(machine, amounts)
    index.open = (1 << len(free)) - 1
    return index


def _build_scheduler(
    fairness: FairnessPolicy | None = None,
    machine_choice: MachineChoice | None = None,
    preemption: PreemptionPolicy | None = None,
) -> Scheduler:
    scheduler = Scheduler(
        [Place(f"m{number}", f"r{number % 2}") for number in range(4)],
        Dimensions(),
        ScheduleConfig(),
        stream=Simulation(seed=1).stream("testing.scheduling"),
        fairness=fairness,
        machine_choice=machine_choice,
        preemption=preemption,
    )
    for machine in range(4):
        scheduler.add_machine(machine, _CAPACITY)
    return scheduler


def _check_nothing_fits(scheduler: Scheduler, where: str) -> None:
    scheduler.check()
    for app, unit, _, _ in scheduler.list_waiting():
        shape = _SHAPES[int(app[3:])]
        for machine in range(4):
            free = scheduler.free(machine)
            fits = all(need <= there for need, there in zip(shape, free, strict=True))
            assert not fits or (machine == 2 and not scheduler.list_allocations(2)), (
                f"{where}: {app} waits for unit {unit} of {shape}, and machine {machine} has {free} free"
            )
