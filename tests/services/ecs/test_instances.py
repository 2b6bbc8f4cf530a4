"""Instances: made, started, stopped, restarted, resized and deleted; started elsewhere when their host dies."""

from itertools import count

import pytest

from feitian_sim.authority.credentials import Credential
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Need
from feitian_sim.kuafu.messages import Text
from feitian_sim.services.ecs.placement import PlacementGroup
from tests.support.services.ecs_harness import GIB, EcsHarness


@pytest.fixture(scope="module")
def harness() -> EcsHarness:
    """A platform that all tests share; each has instances of its own."""
    return EcsHarness()


def test_an_instance_of_a_flavour_runs_on_a_host_that_fuxi_has_granted(harness):
    (name,) = harness.do(harness.user().run("r-large"))
    guest = harness.guest(name)
    assert (guest.record.cores, guest.record.memory_bytes) == (2, 16 * GIB)
    assert guest.is_up
    assert harness.cell.hosts[guest.machine.name].held == (12_000, 48 * GIB)


def test_it_boots_from_its_image(harness):
    before = len(harness.facts("pangu.operation"))
    (name,) = harness.do(harness.user().run("t-small"))
    reads = [fact for fact in harness.facts("pangu.operation")[before:] if fact["path"] == "/ecs/images/linux"]
    assert [read["size_bytes"] for read in reads] == [1 << 20]
    assert harness.guest(name).record.image == "linux"


def test_stop_start_reboot_and_delete(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    harness.do(user.change(name, "reboot"))
    assert harness.guest(name).boot == 2
    harness.do(user.change(name, "stop"))
    assert harness.do(user.describe(name))[0][1] == "stopped"
    assert not any(name in host.guests for host in harness.cell.hosts.values())
    harness.do(user.change(name, "start"))
    assert harness.guest(name).boot == 3
    harness.do(user.change(name, "delete"))
    assert harness.do(user.describe(name))[0] == (None, "gone")


def test_a_stopped_instance_is_resized(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    assert harness.do(user.resize(name, "g-large")) == ["IncorrectInstanceStatus"]
    harness.do(user.change(name, "stop"))
    harness.do(user.resize(name, "g-large"))
    harness.do(user.change(name, "start"))
    assert harness.guest(name).cores.count == 2


def test_a_repeated_request_makes_one_instance(harness):
    user = harness.user()
    before = len(harness.facts("ecs.instance_placed"))
    steps = user.run("t-small", waits=False)
    (name,) = harness.do(steps)
    # The same token, as if the answer had been lost.
    user._tokens -= 1
    assert harness.do(user.run("t-small", waits=False)) == [name]
    assert len(harness.facts("ecs.instance_placed")) == before + 1


def test_instances_of_a_group_are_on_different_hosts_and_racks(harness):
    user = harness.user()
    apart = PlacementGroup("apart", at_most_per_rack=1)
    names = harness.do(*(user.run("t-small", group=apart) for _ in range(4)))
    assert len({harness.host_of(name).partition("/")[0] for name in names}) == 4
    assert harness.do(user.run("t-small", group=apart)) == ["OperationDenied.NoStock"]


def test_when_a_host_dies_its_instances_start_elsewhere_with_their_disks():
    harness = EcsHarness()
    user = harness.user()
    (name,) = harness.do(user.run("g-large", disks=[(GIB, "")]))
    disk = harness.guest(name).get_disk("vdb")
    harness.do(disk.write(0, 8192, (b"one", b"two")), disk.flush())
    host = harness.host_of(name)
    harness.crash(host)
    harness.run(60)
    assert harness.host_of(name) != host
    assert harness.do(harness.guest(name).get_disk("vdb").read(0, 8192)) == [(b"one", b"two")]
    (recovered,) = harness.facts("ecs.instance_recovered")
    assert recovered["instance"] == name


def test_the_next_master_continues_with_all_instances():
    harness = EcsHarness()
    user = harness.user()
    names = harness.do(*(user.run("t-small") for _ in range(3)))
    hosts = [harness.host_of(name) for name in names]
    next(master for master in harness.cell.masters if master.term is not None).daemon.kill()
    harness.run(20)
    assert harness.do(user.describe(names[0]))[0][1] == "running"
    harness.do(user.change(names[0], "delete"))
    assert [harness.host_of(name) for name in names[1:]] == hosts[1:], "nothing has been restarted"


def test_a_security_group_decides_who_reaches_a_port(harness):
    """The port asks for its group's permission besides that of the message; one capability has to grant both."""
    (name,) = harness.do(harness.user().run("t-small", security_group="database"))
    port = harness.guest(name).open_endpoint(3306)
    port.serve(Text, lambda call: call.reply(call.message), Need("read", "pangu://cell/shop"))

    ports = count(50_000)

    def answer_to(subject: str, *resources: str) -> str:
        issuer, machine = harness.platform.identities, harness.platform.datacenter.client_machines[0]
        held = issuer.issue(subject, ("pangu://cell/shop", *resources), ("read",))
        credential = Credential(subject, held.grant.expires_ns, lambda: (issuer.derive_key_pair(subject), (held,)))
        caller = harness.platform.kuafu.open_endpoint(harness.sim.owner(subject), machine, next(ports), credential)
        received = []
        caller.call(port.address, Text("hello"), SECOND, received.append, received.append)
        harness.run(1)
        return getattr(received[0], "kind", "answered")

    assert answer_to("user:in-the-group", "ecs://cell/groups/database/3306") == "answered"
    assert answer_to("user:in-another", "ecs://cell/groups/web/3306") == "denied"
    assert answer_to("user:other-port", "ecs://cell/groups/database/22") == "denied"
    assert answer_to("user:none") == "denied"


# Errors, with the codes of the real service


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({"flavour": "huge"}, "InvalidInstanceType.NotFound"),
        ({"flavour": "t-small", "image": "plan9"}, "InvalidImageId.NotFound"),
        ({"flavour": "t-small", "program": "doom"}, "InvalidParameter"),
        ({"flavour": "t-small", "disks": [(1000, "")]}, "InvalidDiskSize.TooSmall"),
        ({"flavour": "t-small", "snapshot": "s-none"}, "InvalidSnapshotId.NotFound"),
    ],
)
def test_what_cannot_be_made_is_rejected(harness, options, code):
    assert harness.do(harness.user().run(**options)) == [code]


def test_a_flavour_that_no_host_can_bear_and_a_quota():
    flavours = {"small": {"cores": 1, "memory": "1GiB"}, "giant": {"cores": 64, "memory": "1GiB"}}
    harness = EcsHarness(flavours=flavours, quota={"instances": 2})
    user = harness.user()
    assert harness.do(user.run("giant")) == ["OperationDenied.NoStock"]
    harness.do(user.run("small"), user.run("small"))
    assert harness.do(user.run("small")) == ["QuotaExceed.ElasticQuota"]
    assert harness.do(harness.user("bob").run("small")) == ["i-bob-2-1"]
    assert [fact["code"] for fact in harness.facts("ecs.rejected")] == [
        "OperationDenied.NoStock",
        "QuotaExceed.ElasticQuota",
    ]


def test_another_users_instance_is_not_found_and_a_foreign_capability_forbidden(harness):
    (name,) = harness.do(harness.user().run("t-small"))
    assert harness.do(harness.user("bob").change(name, "stop")) == ["InvalidInstanceId.NotFound"]
    machine = harness.platform.datacenter.client_machines[0]
    narrow = harness.platform.identities.issue_for_operator()
    stranger = harness.cell.client(machine, "ann", name="stranger", credential=narrow)
    assert harness.do(stranger.change(name, "stop")) == ["Forbidden.RAM"]
