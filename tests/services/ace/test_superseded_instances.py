"""Two boots of one instance: the superseded boot of a host that is cut off runs beside the next."""

import pytest

from feitian_sim.services.ace.ports import format_pool_service
from tests.support.services.ace_harness import AceHarness, ComputingInstance

_VERSIONS = [{"version": "1.0", "start": "1s"}]


def boot_beside(harness: AceHarness, boot: int, machine: str) -> ComputingInstance:
    """Start another boot of the only instance."""
    (first,) = harness.ecs.instances.values()
    instance = ComputingInstance(harness, first.id, boot, harness.datacenter.machine(machine), first.settings)
    harness.cell.program.start(instance)
    harness.run(2)
    return instance


@pytest.mark.slow
def test_a_superseded_boot_that_registers_late_is_ignored():
    harness = AceHarness(instances=1, versions=_VERSIONS)
    harness.run(5)
    boot_beside(harness, 3, "r4/m2")
    superseded = boot_beside(harness, 2, "r3/m2")
    superseded.owner.kill()
    harness.run(2)
    (address,) = harness.nuwa.list_addresses(format_pool_service("app"))
    assert "r4/m2" in address
    assert harness.get(harness.browser())[0] == ""


@pytest.mark.slow
def test_the_end_of_a_superseded_boot_leaves_the_threads_of_its_successor_metered():
    harness = AceHarness(instances=1, versions=_VERSIONS)
    harness.run(5)
    (first,) = harness.ecs.instances.values()
    boot_beside(harness, 2, "r4/m2")
    first.owner.kill()
    lifetimes = [lifetime for (kind, _), lifetime in harness.sim.lifetimes.items() if kind == "application"]
    before_ns = sum(lifetime.total for lifetime in lifetimes)
    harness.run(1)
    assert sum(lifetime.total for lifetime in lifetimes) - before_ns == 1_000_000_000


@pytest.mark.slow
def test_the_last_address_is_listed_if_it_arrives_while_an_earlier_one_is_being_published():
    harness = AceHarness(instances=1, versions=_VERSIONS)
    harness.run(5)
    fleet = harness.reconciler.fleet
    fleet.enlist("app-1", "tcp://r3/m2:1")
    while harness.nuwa.list_addresses(format_pool_service("app")):
        harness.run(0.00001)
    fleet.enlist("app-1", "tcp://r4/m2:1")
    harness.run(1)
    assert list(harness.nuwa.list_addresses(format_pool_service("app"))) == ["tcp://r4/m2:1"]
