"""GPUs as a resource: whole GPUs, shares of one, and models; against a list of GPUs, and a published packing."""

import csv
import gzip
import random
from itertools import combinations
from pathlib import Path

import pytest

from feitian_sim.fuxi.config import ResourcesConfig
from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.gpu_cards import GpuDevices
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.hardware import ClusterConfig, MachineConfig
from feitian_sim.kernel import Simulation

GPUS = Dimensions(gpus=("T4", "V100"))
FOUR_MODELS = {
    "racks": 4,
    "machines_per_rack": 1,
    "machine": {"gpus": 2},
    "machines": [{"name": model, "racks": 1, "machine": {"gpu": model}} for model in "ABCD"],
}


def _cell(gpus: list[tuple[int, str]], **config: object) -> Scheduler:
    places = [Place(f"m{number}", f"r{number % 3}") for number in range(len(gpus))]
    stream = Simulation(seed=1).stream("testing")
    scheduler = Scheduler(places, GPUS, ScheduleConfig.model_validate(config), stream=stream)
    for machine, (count, model) in enumerate(gpus):
        amounts = {"cpu": 64_000, "memory": 64, "gpu": 1000 * count, f"gpu.{model}": 1000 * count}
        scheduler.add_machine(machine, GPUS.build_vector(amounts))
    return scheduler


def _request(
    scheduler: Scheduler, app: str, gpu: int, count: int = 1, priority: int = 0, model: str = ""
) -> dict[int, int]:
    scheduler.add_app(app, "somebody")
    amounts = {"cpu": 1000, "memory": 1, "gpu": gpu} | ({f"gpu.{model}": gpu} if model else {})
    moves = scheduler.change_requests(app, [UnitDemand(1, count, GPUS.build_vector(amounts), priority)], 0)
    return {move.machine: move.count for move in moves if move.app == app}


def test_half_of_two_gpus_is_no_gpu() -> None:
    scheduler = _cell([(2, "T4")])
    assert _request(scheduler, "half", 600, count=2) == {0: 2}
    assert _request(scheduler, "whole", 1000) == {}
    assert _request(scheduler, "rest", 400, count=3) == {0: 2}
    # One of the two that end is followed by the third; the other's GPU is whole again when its half has ended.
    assert [(move.app, move.count) for move in scheduler.release("rest", 1, 0, 2, 1)] == [("rest", 1)]
    assert [(move.app, move.count) for move in scheduler.release("half", 1, 0, 1, 1)] == [("whole", 1)]


def test_a_model_is_given_only_where_it_is() -> None:
    scheduler = _cell([(4, "T4"), (2, "V100")])
    assert _request(scheduler, "v100", 1000, count=3, model="V100") == {1: 2}
    assert _request(scheduler, "any", 2000, count=3) == {0: 2}


@pytest.mark.parametrize("accepted", [models for count in range(1, 5) for models in combinations("ABCD", count)])
def test_of_several_models_any_will_do_and_no_other(accepted: tuple[str, ...]) -> None:
    """Every choice of four models, one machine of each: what is asked for more often than there is room fills these."""
    resources = ResourcesConfig().extend_with_gpu_models(ClusterConfig.model_validate(FOUR_MODELS))
    dimensions, machine = resources.dimensions, FOUR_MODELS["machine"]
    scheduler = Scheduler([Place(f"m{number}", "r") for number in range(4)], dimensions)
    for number, model in enumerate("ABCD"):
        scheduler.add_machine(number, resources.compute_capacity(MachineConfig.model_validate({**machine, "gpu": model})))
    scheduler.add_app("app", "somebody")
    requested = ResourceConfig(cpu=0.1, memory="1MB", gpu=0.5, gpu_model=(*accepted, "none-here"))
    moves = scheduler.change_requests(
        "app", [UnitDemand(1, 100, dimensions.build_vector(requested.compute_amounts()))], 0
    )
    assert {move.machine: move.count for move in moves} == {"ABCD".index(model): 4 for model in accepted}
    scheduler.check()


def test_a_gpu_is_taken_back_whole_for_a_unit_of_higher_priority() -> None:
    scheduler = _cell([(2, "T4")])
    _request(scheduler, "shares", 400, count=4)
    _request(scheduler, "urgent", 1000, priority=1)
    reported = [move for move in scheduler.wake(1) if move.count < 0]
    # Each GPU has two shares: both of one GPU must end.
    assert [(move.app, move.count) for move in reported] == [("shares", -2)]
    assert [(move.app, move.count) for move in scheduler.release("shares", 1, 0, 2, 2)] == [("urgent", 1)]
    scheduler.check()


def test_what_is_reclaimed_for_the_sake_of_fairness_makes_a_whole_gpu_free() -> None:
    """Each GPU has a half of each application, so that two halves of one application are no GPU."""
    scheduler = _cell([(4, "T4")], fairness="drf")
    for _ in range(4):
        _request(scheduler, "a", 500)
        _request(scheduler, "b", 500)
    _request(scheduler, "plain", 0, count=50)
    _request(scheduler, "poor", 1000)
    moves = scheduler.reclaim(1)
    assert {move.app for move in moves} == {"a", "b"}
    for move in moves:
        scheduler.release(move.app, move.unit, move.machine, -move.count, 1)
        scheduler.check()
    assert scheduler.count_grants("poor") == {(1, 0): 1}


def test_a_new_fuxi_master_packs_what_it_finds_onto_the_gpus() -> None:
    """A Tubo lists what runs on its machine before the machine counts with its GPUs."""
    scheduler = _cell([(2, "T4")])
    capacity = scheduler.get_total_capacity()
    scheduler.remove_machine(0)
    for app, gpu in (("a", 300), ("b", 300), ("c", 600), ("d", 600)):
        scheduler.adopt(app, 1, 0, 1, GPUS.build_vector({"cpu": 1000, "gpu": gpu}))
    scheduler.add_machine(0, capacity)
    # 100 thousandths of each GPU are free.
    assert scheduler.free(0)[GPUS.gpu] == 100
    scheduler.check()


def test_gpus_that_are_counted_twice_after_a_failover_leave_no_room_that_is_not_there() -> None:
    """Two whole GPUs are in use; found in this order, 600, 600 and 400, 400 do not pack as they did."""
    scheduler = _cell([(2, "T4")])
    for app, gpu in (("a", 600), ("b", 400), ("c", 400)):
        scheduler.adopt(app, 1, 0, 1, GPUS.build_vector({"cpu": 1000, "gpu": gpu}))
    scheduler.adopt("d", 1, 0, 1, GPUS.build_vector({"cpu": 1000, "gpu": 600}))
    assert scheduler.free(0)[GPUS.gpu] == 0
    scheduler.adopt("e", 1, 0, 1, GPUS.build_vector({"cpu": 1000, "gpu": 1000}))
    scheduler.release("a", 1, 0, 1, 1)
    scheduler.release("b", 1, 0, 1, 1)
    assert scheduler.free(0)[GPUS.gpu] <= 0
    assert _request(scheduler, "more", 300, count=9) == {}


@pytest.mark.parametrize("seed", range(8))
def test_no_unit_waits_beside_gpus_that_it_could_use(seed: int) -> None:
    """Random requests and ends, against the GPUs of each machine kept in a plain list."""
    chance = random.Random(seed)
    scheduler = _cell([(1, "T4"), (2, "T4"), (4, "V100")])
    needs: dict[str, int] = {}
    for number in range(60):
        if chance.random() < 0.6 or not needs:
            app = f"a{number}"
            needs[app] = chance.choice([200, 300, 500, 700, 1000, 2000])
            _request(scheduler, app, needs[app], count=chance.randint(1, 4))
        else:
            app = chance.choice(list(needs))
            for (unit, machine), held in scheduler.count_grants(app).items():
                scheduler.release(app, unit, machine, chance.randint(1, held), number)
        scheduler.check()
        for index, machine in enumerate(scheduler._accounting.machines):
            assert machine.gpu_devices is not None
            free = machine.gpu_devices.free
            assert min(free) >= 0
            assert sum(free) == machine.free[GPUS.gpu], "cards and sum differ"
            for app, _, _, _ in scheduler.list_waiting():
                need = needs[app]
                room = free.count(1000) >= need // 1000 if need >= 1000 else max(free) >= need
                assert not room, f"{app} waits for {need}, and machine {index} has {free}"


def test_the_number_that_fits_is_that_of_placing_one_after_the_other() -> None:
    chance = random.Random(5)
    for _ in range(200):
        gpus = GpuDevices(chance.randint(1, 8))
        for unit in range(chance.randint(0, 6)):
            amount = chance.choice([100, 250, 600, 1000])
            if gpus.fit(amount):
                gpus.take(unit, amount, 1)
        amount = chance.choice([100, 300, 500, 1000, 2000])
        fit = gpus.fit(amount)
        assert (fit > 0) == (amount <= gpus.available)
        placed = 0
        while gpus.fit(amount):
            gpus.take("more", amount, 1)
            placed += 1
        assert placed == fit
        assert min(gpus.free) >= 0


@pytest.mark.slow
@pytest.mark.data("alibaba_openb2023")
def test_random_placement_packs_the_openb_cluster_as_published(data_dir: Path) -> None:
    """Weng et al., Beware of Fragmentation, USENIX ATC 2023: 1,213 nodes with 6,212 GPUs, pods drawn until they ask for
    130 % of these; random placement allocates 87.1 to 88.0 % (ten seeds, results in the paper's repository)."""
    folder = data_dir / "alibaba_openb2023"
    with (folder / "openb_gpu_nodes.csv").open() as text:
        nodes = list(csv.DictReader(text))
    with gzip.open(folder / "openb_pods_all.csv.gz", "rt") as text:
        pods = list(csv.DictReader(text))
    dimensions = Dimensions(gpus=())
    places = [Place(node["sn"], "r") for node in nodes]
    stream = Simulation(seed=3).stream("testing")
    scheduler = Scheduler(places, dimensions, ScheduleConfig(machine_choice="random", preempts=False), stream=stream)
    for machine, node in enumerate(nodes):
        scheduler.add_machine(machine, (int(node["cpu_milli"]), int(node["memory_mib"]), 0, 1000 * int(node["gpu"])))
    total = scheduler.get_total_capacity()[3]
    assert total == 6_212_000
    chance, requested, allocated = random.Random(3), 0, 0
    while requested < 1.3 * total:
        pod = chance.choice(pods)
        gpu = int(pod["num_gpu"]) * int(pod["gpu_milli"])
        requested += gpu
        app = f"p{requested}-{allocated}-{chance.random()}"
        scheduler.add_app(app, "somebody")
        vector = (int(pod["cpu_milli"]), int(pod["memory_mib"]), 0, gpu)
        if scheduler.change_requests(app, [UnitDemand(1, 1, vector)], 0):
            allocated += gpu
        else:
            scheduler.remove_app(app)
    assert allocated == scheduler.sum_used()[3]
    assert allocated / total == pytest.approx(0.875, abs=0.01)
