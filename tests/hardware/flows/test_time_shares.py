"""The shares of time on random networks, against their definition and against a brute-force solver."""

import numpy as np
import pytest

from feitian_sim.hardware.flows.time_shares import Crossings, Flows
from tests.support.hardware.max_min import brute_force

LINKS = 8
FLOWS = 12


def draw_network(seed: int) -> tuple[Flows, np.ndarray]:
    random = np.random.default_rng(seed)
    lengths = random.integers(1, 5, FLOWS)
    flows = Flows(
        links=random.integers(LINKS, size=lengths.sum()),
        lengths=lengths,
        weights=random.choice([0.25, 1, 1, 3], FLOWS),
        max_bytes_per_s=random.choice([5, np.inf, np.inf], FLOWS),
        streams=np.zeros(FLOWS),
        part_bytes=random.choice([0.05, 1, 64], FLOWS),
    )
    return flows, random.choice([0.0, 50, 150, 1250], LINKS, p=[0.03, 0.2, 0.57, 0.2])


def test_without_seeks_the_rates_are_max_min_fair():
    for seed in range(40):
        flows, capacities = draw_network(seed)
        crossings = Crossings(flows, np.zeros(LINKS), np.zeros(LINKS, dtype=np.int64))
        paths = [path.tolist() for path in np.split(flows.links, np.cumsum(flows.lengths)[:-1])]
        expected = brute_force(paths, capacities.tolist(), flows.weights.tolist(), flows.max_bytes_per_s.tolist())
        assert crossings.solve(capacities[crossings.links]) == pytest.approx(expected, rel=0.01), seed


def test_no_link_is_overloaded_and_each_flow_has_its_cap_or_the_most_time_of_a_full_link():
    positioning_bytes = 2.0 * (np.arange(LINKS) % 2)
    for seed in range(200):
        flows, capacities = draw_network(seed)
        crossings = Crossings(flows, positioning_bytes, np.zeros(LINKS, dtype=np.int64))
        rates = crossings.solve(capacities[crossings.links])
        flow = crossings.flow
        work = rates[flow] + (rates / flows.part_bytes)[flow] * positioning_bytes[flows.links]
        loads = np.bincount(flows.links, work, LINKS)
        assert (loads <= capacities + 1e-6).all(), seed
        shares = work / flows.weights[flow]
        max_shares = np.zeros(LINKS)
        np.maximum.at(max_shares, flows.links, shares)
        is_bottleneck = (loads >= 0.99 * capacities)[flows.links] & (shares >= 0.99 * max_shares[flows.links])
        assert (np.isclose(rates, flows.max_bytes_per_s) | (np.bincount(flow, is_bottleneck) > 0)).all(), seed
