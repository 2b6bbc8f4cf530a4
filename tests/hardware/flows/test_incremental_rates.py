"""Rates solved for the region of an event alone against a solve of everything, event after event."""

import numpy as np
import pytest

from feitian_sim.hardware.flows import incremental_rates, rates
from feitian_sim.hardware.flows.arrays import HEAD, TAIL
from feitian_sim.hardware.flows.slots import Slots
from feitian_sim.kernel.jit.compiled import set_compile_mode
from tests.support.hardware.max_min import brute_force

RACKS, MACHINES = 6, 8
NICS = RACKS * MACHINES
LINKS = 2 * NICS + 2 * RACKS


class Book:
    """Flows between the machines of a tree, in slots, in the order in which they started."""

    def __init__(self, capacity: np.ndarray, compiled: bool = False) -> None:
        self.solve = set_compile_mode("always" if compiled else "never")(rates.update)
        self.slots = Slots()
        self.capacity = capacity
        self.order: list[int] = []

    def start(self, path: tuple[int, ...], weight: float, cap: float) -> int:
        slot = self.slots.take(path, 1e12, weight, cap, 0)
        self.order.append(slot)
        return slot

    def update(self, started: list[int], ended: list[int], *, whole: bool) -> None:
        self.order = [slot for slot in self.order if slot not in ended]
        self.solve(self.slots.prepare_net(self.capacity), self.order, started, ended, whole, self.slots.must_relist, 0)
        self.slots.must_relist = False
        for slot in ended:
            self.slots.release(slot)


def path(draws: np.random.Generator) -> tuple[int, ...]:
    source, target = draws.choice(NICS, 2, replace=False).tolist()
    racks = (source // MACHINES, target // MACHINES)
    between = () if racks[0] == racks[1] else (2 * NICS + racks[0], 2 * NICS + RACKS + racks[1])
    return (source, *between, NICS + target)


@pytest.mark.slow
@pytest.mark.parametrize("crowd", [25, 60, 200])
@pytest.mark.parametrize("alike", [True, False])
def test_the_region_of_an_event_gives_the_rates_of_a_whole_solve(crowd: int, alike: bool):
    draws = np.random.default_rng(crowd)
    capacity = np.concatenate([np.full(2 * NICS, 1.25e9), np.full(2 * RACKS, 3e9)])
    if not alike:
        capacity *= draws.choice([1.0, 0.5, 0.1], LINKS)
    book = Book(capacity, compiled=crowd > 25)
    flows: dict[int, tuple[tuple[int, ...], float, float]] = {}
    for event in range(160):
        started, ended = [], []
        for slot in list(flows):
            if draws.random() < 0.5 / crowd:
                ended.append(slot)
                del flows[slot]
        while len(flows) < crowd and draws.random() < 0.7:
            weight = 1.0 if alike else float(draws.choice([1.0, 2.0, 0.5]))
            cap = float("inf") if alike else float(draws.choice([np.inf, 2e8, 1e9]))
            what = (path(draws), weight, cap)
            started.append(book.start(*what))
            flows[started[-1]] = what
        book.update(started, ended, whole=False)
        fresh = Book(capacity, compiled=crowd > 25)
        again = [fresh.start(*flows[slot]) for slot in book.order]
        fresh.update(again, [], whole=True)
        ours = [book.slots.get_rate(slot) for slot in book.order]
        assert ours == pytest.approx([fresh.slots.get_rate(slot) for slot in again], rel=1e-7)
        # Exact fractions take seconds for many flows.
        if event == 79 or (event == 159 and crowd < 100):
            # Which knows nothing of regions, nor of links that cannot bind anybody.
            paths, weights, caps = zip(*(flows[slot] for slot in book.order), strict=True)
            exact = brute_force([list(path) for path in paths], capacity.tolist(), list(weights), list(caps))
            assert ours == pytest.approx(exact, rel=1e-7)


def test_longer_paths_and_more_flows_than_there_was_room_for():
    book = Book(np.full(64, 1e9))
    started = [book.start(tuple(range(1 + number % 40)), 1.0, float("inf")) for number in range(300)]
    book.update(started, [], whole=False)
    assert book.slots.get_rate(started[0]) == pytest.approx(1e9 / 300)
    book.update([], started[:299], whole=False)
    assert book.slots.get_rate(started[299]) == 1e9


@pytest.mark.slow
def test_the_compiled_form_gives_the_same_bits():
    draws = np.random.default_rng(3)
    capacity = draws.choice([1.25e9, 3e9, 1e8 / 3], LINKS)
    plain, compiled = Book(capacity), Book(capacity, compiled=True)
    for event in range(600):
        ended = [slot for slot in plain.order if draws.random() < 0.02]
        started = []
        for _ in range(draws.integers(0, 3 if event < 500 else 1)):
            what = (path(draws), float(draws.choice([1.0, 3.0])), float(draws.choice([np.inf, 2e8 / 7])))
            started.append(plain.start(*what))
            assert compiled.start(*what) == started[-1]
        plain.update(started, ended, whole=False)
        compiled.update(started, ended, whole=False)
        for ours, theirs in zip(plain.slots.prepare_net(capacity), compiled.slots.prepare_net(capacity), strict=True):
            assert ours.tobytes() == theirs.tobytes()


def test_flows_that_are_alone_get_the_bits_of_a_whole_solve(monkeypatch: pytest.MonkeyPatch):
    alone: list[int] = []
    run_alone = incremental_rates._run_alone
    monkeypatch.setattr(incremental_rates, "_run_alone", lambda net, flow: (alone.append(flow), run_alone(net, flow)))
    draws = np.random.default_rng(5)
    capacity = draws.choice([1.25e9, 3e9, 1e8 / 3, 0.0], LINKS, p=[0.4, 0.3, 0.28, 0.02])
    quick, whole = Book(capacity), Book(capacity)
    for _ in range(600):
        ended = [slot for slot in quick.order if draws.random() < 0.2]
        started = []
        for _ in range(draws.integers(0, 3)):
            what = (path(draws), float(draws.choice([1.0, 3.0, 0.7])), float(draws.choice([np.inf, 2e8 / 7, 1e8 / 3])))
            started.append(quick.start(*what))
            whole.start(*what)
        quick.update(started, ended, whole=False)
        whole.update(started, ended, whole=True)
        assert [quick.slots.get_rate(slot) for slot in quick.order] == [
            whole.slots.get_rate(slot) for slot in whole.order
        ]
    assert 100 < len(alone) < 550


def test_each_link_lists_its_flows_oldest_first_also_after_compactions(monkeypatch: pytest.MonkeyPatch):
    compactions: list[None] = []
    compact = incremental_rates._compact
    monkeypatch.setattr(incremental_rates, "_compact", lambda net: compactions.append(compact(net)))
    draws = np.random.default_rng(7)
    book = Book(np.full(6, 1e9))
    paths: dict[int, tuple[int, ...]] = {}
    for event in range(500):
        # The slots grow in between. A path may cross a link twice.
        ended = [slot for slot in book.order if draws.random() < (0.3 if event < 450 else 0.02)]
        new = [tuple(draws.integers(0, 6, draws.integers(0, 9)).tolist()) for _ in range(draws.integers(0, 7))]
        started = [book.start(links, 1.0, 1e6) for links in new]
        paths.update(zip(started, new, strict=True))
        book.update(started, ended, whole=False)
        net = book.slots.prepare_net(book.capacity)
        for link in range(6):
            listed = net.lists[net.link_ints[HEAD, link] : net.link_ints[TAIL, link]].tolist()
            assert listed == [slot for slot in book.order for _ in range(paths[slot].count(link))]
    assert len(compactions) > 2
    assert len(book.order) > 64
