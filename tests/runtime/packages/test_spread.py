"""A package spreads from one machine to all others: how fast, beside what is possible, and whoever dies."""

import pytest

from tests.support.runtime.spread_harness import PACKAGE, Harness


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [10, 100, pytest.param(300, marks=pytest.mark.slow)])
def test_the_spread_is_close_to_the_best_possible(nodes: int) -> None:
    """At most 20 % above the bound, which nothing can undercut."""
    harness = Harness(nodes)
    assert 1.0 <= harness.spread_s() / harness.bound_s <= 1.2


@pytest.mark.slow
def test_machines_of_a_rack_hand_it_to_each_other_where_the_uplink_is_narrow() -> None:
    narrow = {"nodes": 59, "per_rack": 20, "oversubscription": 5.0}
    careless, careful = Harness(**narrow, spares_uplinks=False), Harness(**narrow)
    assert careful.spread_s() < 0.7 * careless.spread_s()


@pytest.mark.parametrize("nodes", [5, 20])
def test_a_source_alone_takes_longer_with_each_machine(nodes: int) -> None:
    harness = Harness(nodes, peers=False)
    assert harness.spread_s() == pytest.approx(nodes * harness.sending_s, rel=0.01)


@pytest.mark.slow
def test_all_get_it_when_the_source_dies_after_it_has_sent_each_piece() -> None:
    harness = Harness(30)
    harness.start()
    harness.run(1.1 * harness.sending_s)
    assert not harness.arrived
    harness.source.machine.crash("a test")
    harness.run(10)
    assert len(harness.arrived) == 30


def test_what_only_the_source_has_is_waited_for() -> None:
    harness = Harness(5)
    harness.start()
    harness.run(0.5 * harness.sending_s)
    harness.source.daemon.kill()
    harness.run(20)
    assert not harness.arrived
    harness.source.daemon.start()
    harness.run(10)
    assert len(harness.arrived) == 5


def test_a_process_that_starts_again_fetches_only_what_is_missing() -> None:
    harness = Harness(10)
    harness.start()
    harness.run(0.8 * harness.sending_s)
    node = harness.nodes[3]
    assert not node.cache.is_here(PACKAGE)
    node.process.daemon.kill()
    node.process.daemon.start()
    harness.run(10)
    assert node.cache.is_here(PACKAGE)
    assert node.answers == [""]
    (fetched,) = [item for item in harness.arrived if item.machine == node.process.machine.name]
    assert fetched.peers_bytes < 0.7 * harness.size_bytes


def test_a_package_that_the_source_does_not_have_is_missing() -> None:
    harness = Harness(1)
    harness.start()
    answers: list[str] = []
    harness.nodes[0].cache.fetch("another", answers.append)
    harness.run(9)
    assert not answers
    harness.run(5)
    assert answers == ["no-package"]


def test_a_source_that_lost_its_disk_has_nothing() -> None:
    harness = Harness(1)
    (disk,) = harness.source.machine.disks
    disk.fail("a test")
    disk.replace()
    harness.start()
    harness.run(15)
    assert harness.nodes[0].answers == ["no-package"]
