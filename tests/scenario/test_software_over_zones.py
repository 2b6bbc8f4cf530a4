"""Servers, replicas of services and reads of a cluster with zones, and the faults that a check draws there."""

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.hardware.server_placement import spread_over_racks
from feitian_sim.kernel import GIB, Simulation
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.packages.config import SpreadConfig
from feitian_sim.runtime.packages.messages import SeekPiece
from feitian_sim.runtime.packages.tracker import Tracker
from feitian_sim.scenario import Loaded, build, load, load_text
from feitian_sim.scenario.roles import assign_roles
from feitian_sim.services.ecs.placement import Capacity, HostTable, Need, PlacementGroup, Placer, resolve_policy
from tests.support.paths import REPOSITORY

_CHECK = REPOSITORY / "scenarios" / "check" / "zones.yaml"


def _loaded(body: str, zones: int = 3, duration: str = "10s") -> Loaded:
    """Six racks of two machines. With three zones, z0 has r0 and r1, z1 has r2 and r3, and z2 has r4 and r5."""
    cluster = f"racks: 6, machines_per_rack: 2, zones: {zones}, machine: {{disk: ssd-1tb}}, clients: {{machines: 3}}"
    return load_text(f"name: zones\nduration: {duration}\ncluster: {{{cluster}}}\n{body}")


def _zone(machine: str) -> int:
    return int(machine[1]) // 2


def test_servers_take_the_zones_in_turn_and_then_their_racks():
    racks = [["a0", "a1"], ["b0"], ["c0"], ["d0", "d1", "d2"], [], ["e0"]]
    assert spread_over_racks(racks, 7, zones=[0, 0, 0, 1, 2, 2]) == ("a0", "d0", "e0", "b0", "d1", "c0", "d2")


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 3), st.integers(0, 4)), max_size=8), st.integers(1, 9), st.integers(0, 7))
def test_no_zone_has_two_servers_more_than_another_with_room(racks: list[tuple[int, int]], count: int, place: int):
    machines = [[(zone, rack, number) for number in range(size)] for rack, (zone, size) in enumerate(racks)]
    chosen = spread_over_racks(machines, count, place, [zone for zone, _ in racks])
    sizes, taken = Counter(zone for rack in machines for zone, _, _ in rack), Counter(zone for zone, _, _ in chosen)
    assert len(set(chosen)) == min(count, sizes.total())
    assert all(taken[zone] >= max(taken.values()) - 1 for zone in sizes if taken[zone] < sizes[zone])


def test_lint_and_the_run_place_servers_alike():
    loaded = _loaded("nuwa: {servers: 5}\npangu: {}")
    context = build(loaded).context
    for role, zones in (("nuwa.server", [0, 1, 2, 0, 1]), ("pangu.master", [0, 1, 2])):
        machines = context.machines(role)[: len(zones)]
        assert [machine.zone for machine in machines] == zones
        assert tuple(machine.name for machine in machines) == assign_roles(loaded.scenario)[role][: len(zones)]


@pytest.mark.parametrize(
    ("zones", "servers", "phrase"),
    [(2, 5, "3 of its 5 servers in zone z0"), (3, 4, "2 of its 4"), (3, 1, "1 of its 1"), (3, 5, ""), (1, 3, "")],
)
def test_a_quorum_that_needs_one_zone_gets_a_warning(zones: int, servers: int, phrase: str):
    fault = "{kind: zone-loss, at: 1s, target: {zone: z0}}"
    warnings = [
        warning.message
        for warning in _loaded(f"nuwa: {{servers: {servers}}}\nfaults: [{fault}]", zones).warnings
        if "majority" in warning.message
    ]
    assert [phrase in message for message in warnings] == [True] * bool(phrase)


def test_a_lost_server_of_nuwa_is_replaced_in_its_own_zone():
    fault = "{kind: machine-loss, at: 1s, target: {machine: r4/m1}}"
    platform = build(_loaded(f"nuwa: {{servers: 3, replace_lost_every: 2s}}\nfaults: [{fault}]", duration="5s"))
    platform.run()
    assert [server.machine.name for server in platform.cell(NuwaCell).servers] == ["r0/m1", "r2/m1", "r4/m1", "r5/m0"]


def test_clients_of_nuwa_connect_in_their_own_zone():
    platform = build(_loaded("nuwa: {servers: 5}"))
    cell = platform.cell(NuwaCell)
    for machine in (*platform.datacenter.machines, *platform.datacenter.client_machines):
        client = cell.client(platform.sim.owner(machine.name), machine, "test")
        assert cell.servers[client.server].machine.zone == machine.zone


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "load: [{kind: read, read_size: 4MiB, clients: 3, think: 200ms}]",
        "fuxi: {}\nots: {workers: 3}\noss: {servers: 3}\n"
        "load: [{kind: objects, objects: 3, size: 4MiB, ratios: {get: 1}, clients: 3, think: 200ms}]",
    ],
    ids=["files", "objects"],
)
def test_the_bytes_of_reads_stay_in_their_zone(body: str):
    """Chosen freely, two thirds of them would cross zones."""
    pangu = "pangu: {spread: {zone: 1}, dataset: {bytes: 1GiB, file_size: 64MiB}}\n"
    platform = build(_loaded(pangu + body, duration="30s"))
    platform.run()
    traffic = platform.datacenter.network.sum_traffic_bytes()
    assert traffic["disk-read"] > 5e8
    assert traffic["zone"] < 0.1 * traffic["disk-read"]


def _placer(zones: list[int]) -> Placer:
    hosts = HostTable()
    for number, zone in enumerate(zones):
        hosts.add(f"m{number}", f"r{number}", Capacity(8000, 32 * GIB), zone=zone)
    return Placer(hosts, resolve_policy("first-fit"), Simulation(seed=1).stream("placement"))


def test_read_replicas_do_not_push_a_standby_into_the_zone_of_its_primary():
    placer = _placer([0, 0, 1, 1, 2, 2])
    groups = [PlacementGroup(f"db#{part}", 1, spread=True) for part in ("writers", "replicas", "replicas", "writers")]
    assert [placer.place(Need(1000, GIB), group).host for group in groups] == [0, 2, 4, 3]


def test_an_instance_that_migrates_stays_away_from_the_zone_of_its_peer():
    placer, group = _placer([0, 0, 1, 1]), PlacementGroup("db", spread=True)
    assert [placer.place(Need(1000, GIB), group, leaving=source).host for source in (None, None, 2)] == [0, 2, 3]


@pytest.mark.slow
def test_workers_and_instances_of_services_are_in_all_zones():
    body = """
pangu: {dataset: {bytes: 3MiB, file_size: 1MiB}}
fuxi: {}
ots: {workers: 3, tables: [{name: rows, records: 30, partitions: 3}]}
ecs: {placement: first-fit}
rds: {databases: [{name: bank, cores: 1, memory: 1GiB, replicas: 2, dataset: {kind: bank}}]}
"""
    facts = build(_loaded(body, duration="30s")).run().facts
    assert {_zone(machine) for machine in facts.view_columns("fuxi.partition_moved")["machine"]} == {0, 1, 2}
    assert {_zone(host) for host in facts.view_columns("ecs.instance_placed")["host"]} == {0, 1, 2}


def test_a_package_comes_from_a_peer_in_the_own_zone():
    tracker = Tracker(1, SpreadConfig(), 10**9, zones={"far": 0, "near": 1, "here": 1})
    for ticket, machine in enumerate(("far/m0", "near/m0")):
        tracker.seek(ticket, SeekPiece("p", machine, 1, 1, 1), 0)
    ((_, answer),) = tracker.seek(2, SeekPiece("p", "here/m0", 1, 1, 0), 0)
    assert answer.source == "near/m0"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "stays_out"),
    [([], True), (["pangu.spread.zone=3"], False), (["fuxi.masters=2", "nuwa.servers=4"], False)],
)
def test_a_zone_stays_out_only_within_the_budget(overrides: list[str], stays_out: bool):
    generator = TrialGenerator(load(_CHECK, [*overrides, "check.randomize=false"]))
    drawn = {
        (line["kind"], "duration" not in line, line["target"]["zone"])
        for seed in range(60)
        for line in generator.draw_trial(seed, triggers=False).faults
        if line["kind"].startswith("zone-")
    }
    assert len({(kind, zone) for kind, is_permanent, zone in drawn if not is_permanent}) == 6
    assert any(is_permanent and zone == "z0" for _, is_permanent, zone in drawn) == stays_out


@pytest.mark.slow
def test_a_write_enters_each_other_zone_once():
    """In the order of the replicas, two thirds of the writes would leave the client's zone first: 2.67 crossings."""
    body = "pangu: {spread: {zone: 1}}\nload: [{kind: write, file_size: 64MiB, clients: 3, think: 2s}]"
    platform = build(_loaded(body, duration="30s"))
    platform.run()
    traffic = platform.datacenter.network.sum_traffic_bytes()
    # A crossing uses the links of two zones.
    assert traffic["zone"] / 2 == pytest.approx(2 * traffic["disk-write"] / 3, rel=0.03)
