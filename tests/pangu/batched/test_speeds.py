"""The pools of links are updated incrementally, and must equal the sums over all their members."""

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.scenario import build, load_text

WEIGHTED = """
name: weighted
duration: 1m
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 2}}
pangu: {model: batched, max_pieces: 120, chunk_size: 8MiB, dataset: {bytes: 5GiB, file_size: 8MiB}}
"""


def test_pools_equal_the_sums_of_their_members_after_random_changes() -> None:
    platform = build(load_text(WEIGHTED))
    cell = platform.pangu
    assert isinstance(cell, BatchedCell)
    speeds = cell.scheduler.speeds
    links = cell.scheduler.copies.links
    hardware = platform.datacenter.network.links
    machines = [machine.name for machine in platform.datacenter.machines]
    assert len(links) > speeds.count
    rng = np.random.default_rng(0)
    for change in rng.choice(["capacity", "server", "clients", "jobs"], 100):
        link = int(rng.integers(speeds.count))
        if change == "capacity":
            hardware.capacity[link] = rng.choice([0.0, 1e7, 1e8])
            speeds.note_change(link)
            speeds.update_capacities(0)
        elif change == "server":
            cell.view.alive[rng.integers(len(machines))] ^= True
        elif change == "clients":
            speeds.set_available(rng.random(speeds.count))
        else:
            speeds.set_left_by_jobs(np.array([link]), rng.random(1))
        previous = links["capacity"].copy()
        assert speeds.update_pools() == (links["capacity"] != previous).any()

        live_prefixes = tuple(f"{machines[server]}/" for server in np.flatnonzero(cell.view.alive))
        is_live = np.array([name.startswith(live_prefixes) for name in hardware.names])
        for number in range(speeds.count, len(links)):
            pool = links[number]
            members = np.flatnonzero(is_live & (links["pool"][: speeds.count] == number))
            capacities = hardware.capacity[members] / SECOND
            assert pool.capacity == pytest.approx(capacities.sum())
            assert pool.members == max(1, np.count_nonzero(capacities))
            assert pool.capacity * pool.available_ratio == pytest.approx(capacities @ links["available_ratio"][members])
