"""The host table, placement groups and the placer."""

import pytest

from feitian_sim.kernel import GIB, Simulation
from feitian_sim.services.ecs.placement import Capacity, HostTable, Need, PlacementGroup, Placer, resolve_policy

_SMALL = Need(1000, GIB)


def _hosts(count=8, per_rack=4, oversubscription=1.0, cores=8):
    hosts = HostTable(oversubscription)
    for number in range(count):
        hosts.add(f"m{number}", f"r{number // per_rack}", Capacity(1000 * cores, 32 * GIB, 2, "A"))
    return hosts


def _placer(hosts, policy="best-fit"):
    return Placer(hosts, resolve_policy(policy), Simulation(seed=1).stream("placement"))


def _place(placer, count, need=_SMALL, group=None):
    return [placer.place(need, group) for _ in range(count)]


@pytest.mark.parametrize(("oversubscription", "borne"), [(1, 8), (1.5, 12), (4, 32)])
def test_cpus_are_oversubscribed_and_memory_is_not(oversubscription, borne):
    placer = _placer(_hosts(1, oversubscription=oversubscription))
    assert sum(placed is not None for placed in _place(placer, 100)) == borne
    placer = _placer(_hosts(1, oversubscription=100))
    assert sum(placed is not None for placed in _place(placer, 100)) == 32


def test_whole_gpus_are_not_made_of_shares():
    hosts = _hosts(1)
    for gpu in (0, 1):
        hosts.take(0, Need(1, 1, 100), gpu)
    assert not hosts.can_fit(Need(1, 1, 1000)).any()
    assert hosts.can_fit(Need(1, 1, 900)).any()


def test_an_instance_gets_only_the_models_that_it_accepts():
    hosts = _hosts(1)
    other = hosts.add("other", "r9", Capacity(8000, GIB, 8, "B"))
    assert hosts.can_fit(Need(1, 1, 1000, ("B", "C"))).tolist() == [False, True]
    assert hosts.can_fit(Need(1, 1, 1000, ("C",))).tolist() == [False, False]
    assert hosts.index("other") == other


def test_a_removed_host_keeps_its_instances_and_gets_no_more_until_it_is_restored():
    hosts = _hosts(1)
    placer = _placer(hosts)
    placed = placer.place(_SMALL)
    hosts.remove(0)
    assert placer.place(_SMALL) is None
    placer.free(placed)
    hosts.restore(0)
    assert (hosts.free == hosts.capacity).all()
    assert placer.place(_SMALL) is not None


def test_a_host_is_added_once():
    hosts = _hosts(1)
    with pytest.raises(ValueError, match="m0 already"):
        hosts.add("m0", "r0", Capacity(1, 1))


def test_anti_affinity_limits_a_group_on_each_host():
    placer = _placer(_hosts(3))
    placed = _place(placer, 7, group=PlacementGroup("web", at_most_per_host=2))
    assert sorted(placement.host for placement in placed if placement) == [0, 0, 1, 1, 2, 2]
    assert placed[-1] is None
    assert placer.place(_SMALL, PlacementGroup("other", at_most_per_host=2)) is not None
    placer.free(placed[0])
    assert placer.place(_SMALL, PlacementGroup("web", at_most_per_host=2)).host == placed[0].host


def test_anti_affinity_limits_a_group_in_each_rack():
    placed = _place(_placer(_hosts(8)), 5, group=PlacementGroup("web", at_most_per_rack=2))
    assert sorted(placement.host // 4 for placement in placed if placement) == [0, 0, 1, 1]


def test_a_spread_group_is_as_even_over_racks_as_room_allows():
    hosts = _hosts(12)
    group = PlacementGroup("db", spread=True)
    placer = _placer(hosts)
    assert sorted(placement.host // 4 for placement in _place(placer, 7, group=group)) == [0, 0, 0, 1, 1, 2, 2]
    for host in range(4, 8):
        hosts.remove(host)
    # Without room in a rack the others take more: nothing is rejected.
    assert [placement.host // 4 for placement in _place(placer, 3, group=group)].count(2) == 2


def test_an_instance_moves_away_from_its_host():
    placer = _placer(_hosts(2))
    placed = placer.place(_SMALL)
    assert placer.place(_SMALL, except_on=(placed.host,)).host == 1 - placed.host


def test_a_placer_that_is_built_again_knows_what_was_placed():
    group = PlacementGroup("web", at_most_per_host=1)
    first, second = _placer(_hosts(3)), _placer(_hosts(3))
    kept = [first.place(need, group) for need in (Need(1, 1, 300), Need(1, 1, 1000))]
    for placed in kept:
        second.restore(placed)
    assert (first.hosts.free == second.hosts.free).all()
    assert (first.hosts.gpu_devices == second.hosts.gpu_devices).all()
    assert second.place(_SMALL, group).host == 2
    assert second.place(_SMALL, group) is None


def test_equal_instances_fill_every_host_whatever_the_policy():
    # Closed form: n hosts of c cores bear n * floor(c / s) instances of s cores.
    for policy in ("best-fit", "worst-fit", "random", "dot-product", "fragmentation"):
        placed = _place(_placer(_hosts(10, cores=8), policy), 60, need=Need(3000, GIB))
        assert sum(placement is not None for placement in placed) == 10 * (8 // 3)
