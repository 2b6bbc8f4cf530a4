"""Max-min fair sharing against a brute-force solver, on a thousand random networks."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.hardware.flows import rates
from feitian_sim.hardware.flows.arrays import IS_MEMBER, LOCAL, NONE
from feitian_sim.hardware.flows.slots import Slots
from tests.support.hardware.max_min import brute_force


def solved(paths: list[list[int]], capacity: list[float], weight: list[float], cap: list[float]) -> list[float]:
    slots = Slots()
    order = [
        slots.take(tuple(path), 1.0, share, maximum, 0) for path, share, maximum in zip(paths, weight, cap, strict=True)
    ]
    net = slots.prepare_net(np.array(capacity))
    rates.update(net, order, order, [], True, False, 0)
    assert (net.link_ints[LOCAL] == NONE).all()
    assert not net.flow_ints[IS_MEMBER].any()
    return [slots.get_rate(slot) for slot in order]


def random_network(stream: np.random.Generator) -> tuple[list[list[int]], list[float], list[float], list[float]]:
    links, flows = int(stream.integers(1, 9)), int(stream.integers(1, 11))
    capacity = [float(value) for value in stream.choice([1.0, 2.0, 3.0, 10.0, 0.1, 7.5e9], links)]
    paths = [stream.integers(0, links, stream.integers(1, 5)).tolist() for _ in range(flows)]
    weight = [float(value) for value in stream.choice([1.0, 1.0, 2.0, 0.5], flows)]
    cap = [float(value) for value in stream.choice([np.inf, np.inf, 0.05, 1.0], flows)]
    return paths, capacity, weight, cap


@pytest.mark.slow
def test_a_thousand_random_networks_agree_with_brute_force():
    stream = np.random.default_rng(1)
    for _ in range(1000):
        network = random_network(stream)
        assert solved(*network) == pytest.approx(brute_force(*network), rel=1e-9, abs=0)


def test_a_link_that_is_crossed_twice_counts_twice():
    assert solved([[0, 0], [0]], [3.0], [1.0, 1.0], [np.inf, np.inf]) == [1.0, 1.0]


def test_a_flow_without_bound_is_unbounded():
    assert solved([[]], [], [1.0], [5.0]) == [5.0]


def test_a_dead_link_stops_only_its_flows():
    assert solved([[0, 1], [0]], [4.0, 0.0], [1.0, 1.0], [np.inf, np.inf]) == [0.0, 4.0]


@settings(max_examples=60, deadline=None)
@given(st.integers(0, 2**32 - 1))
def test_no_link_carries_more_than_it_can_and_no_flow_could_be_faster(seed: int):
    paths, capacity, weight, cap = random_network(np.random.default_rng(seed))
    rates = solved(paths, capacity, weight, cap)
    load = [
        sum(rate * path.count(link) for rate, path in zip(rates, paths, strict=True)) for link in range(len(capacity))
    ]
    for carried, room in zip(load, capacity, strict=True):
        assert carried <= room * (1 + 1e-12)
    for flow, path in enumerate(paths):
        full = [link for link in path if load[link] >= capacity[link] * (1 - 1e-12)]
        # Bound by its cap, or by a full link on which nobody gets more for its weight.
        assert rates[flow] >= cap[flow] or any(
            rates[flow] / weight[flow] >= (1 - 1e-9) * max(rates[f] / weight[f] for f, p in enumerate(paths) if link in p)
            for link in full
        )
