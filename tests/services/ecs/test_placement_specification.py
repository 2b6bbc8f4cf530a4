"""VM placement against its specification, while VMs of random groups come, go and migrate.

``test_host_policies.py`` tests which of the allowed hosts each policy prefers.
"""

from collections import Counter
from random import Random
from typing import NamedTuple

import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.services.ecs.placement import POLICIES, Capacity, HostTable, Need, Placed, PlacementGroup, Placer


class Host(NamedTuple):
    number: int
    rack: int
    zone: int
    capacity: Capacity


def list_allowed(
    hosts: list[Host], others: list[Placed], need: Need, group: PlacementGroup, closed: set[int]
) -> list[int]:
    """Return the hosts that a VM may get, counting all ``others`` from scratch."""
    peers = [hosts[vm.host] for vm in others if vm.group == group.name]
    crowding = {}
    for host in hosts:
        needs = [need, *(vm.taken.need for vm in others if vm.host == host.number)]
        in_rack = sum(peer.rack == host.rack for peer in peers)
        in_zone = sum(peer.zone == host.zone for peer in peers)
        if (
            host.number not in closed
            and sum(need.millicores for need in needs) <= host.capacity.millicores
            and sum(need.memory_bytes for need in needs) <= host.capacity.memory_bytes
            and not 0 < group.at_most_per_host <= peers.count(host)
            and not 0 < group.at_most_per_rack <= in_rack
        ):
            crowding[host.number] = (in_zone, in_rack) if group.spread else ()
    return [number for number in crowding if crowding[number] == min(crowding.values())]


@pytest.mark.slow
def test_a_vm_gets_an_allowed_host_whenever_there_is_one():
    outcomes = Counter()
    for seed in range(150):
        draw = Random(seed)
        table = HostTable()
        hosts = []
        for number in range(draw.randint(2, 9)):
            rack = draw.randrange(4)
            host = Host(number, rack, zone=rack // 2, capacity=Capacity(1000 * draw.randint(2, 8), draw.randint(2, 8)))
            table.add(f"m{number}", f"r{rack}", host.capacity, zone=host.zone)
            hosts.append(host)
        placer = Placer(table, draw.choice(list(POLICIES.values()))(), Simulation(seed).stream("placement"))
        groups = {name: PlacementGroup(name, draw.randrange(3), draw.randrange(3), draw.random() < 0.5) for name in "ab"}
        vms: list[Placed] = []
        for _ in range(25):
            draw.shuffle(vms)
            if vms and draw.random() < 0.2:
                placer.free(vms.pop())
            moving = vms.pop() if vms and draw.random() < 0.4 else None
            need = moving.taken.need if moving else Need(1000 * draw.randint(1, 3), draw.randint(1, 3))
            group = groups[moving.group if moving else draw.choice("ab")]
            excluded = [host.number for host in hosts if draw.random() < 0.15]
            closed = {*excluded, moving.host} if moving else set(excluded)
            allowed = list_allowed(hosts, vms, need, group, closed)
            placed = placer.place(need, group, except_on=excluded, leaving=moving.host if moving else None)
            assert placed.host in allowed if placed else not allowed, seed
            if placed and moving:
                placer.free(moving)
            if vm := placed or moving:
                vms.append(vm)
            outcomes[placed is None, moving is None] += 1
    assert len(outcomes) == 4
    assert min(outcomes.values()) > 100
