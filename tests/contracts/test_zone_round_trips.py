"""A request crosses zones only as often as its protocol needs, and a VM's disk stays in the zone of the VM."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load, load_text
from feitian_sim.services.ecs.wiring import EcsCell
from tests.support.paths import REPOSITORY, TEST_DATA

CASE = TEST_DATA / "models" / "commit-five-round-trips.yaml"
SALES = REPOSITORY / "scenarios" / "services" / "sales.csv"
ROUND_TRIP_S = 0.085
CLUSTER = """
name: zones
duration: 100s
cluster:
  racks: 6
  machines_per_rack: 2
  zones: {count: 3, latency: 42.5ms}
  machine: {disks: 2, disk: ssd-1tb}
  clients: {machines: 3}
fuxi: {}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "round_trips"),
    [
        ([], 1),
        (["cluster.zones.count=3", "pangu.placement=crush"], 1),
        (["pangu.placement=random"], 1),
        (["rds.databases[0].standby=false", "duration=22s"], 0),
        (["pangu.spread={zone: 2}"], 5),
    ],
)
def test_round_trips_of_a_commit(settings: list[str], round_trips: int):
    metrics = build(load(CASE, ["duration=30s", *settings])).run().metrics
    assert metrics["rds.commit_latency_s.p50"] / ROUND_TRIP_S == pytest.approx(round_trips, abs=0.2)
    if round_trips == 1:
        assert metrics["rds.transactions_per_s"] == pytest.approx(1 / ROUND_TRIP_S, rel=0.25)


@pytest.mark.parametrize(
    ("settings", "phrase"),
    [
        ([], ""),
        (["cluster.racks=2"], "in other zones"),
        (["cluster.racks=2", "pangu.spread={zone: 2}"], ""),
        (
            ["cluster.racks=2", "cluster.machines_per_rack=3", "faults=[{kind: zone-loss, at: 1s, target: {zone: z0}}]"],
            "on one rack",
        ),
    ],
)
def test_a_zone_that_is_too_small_gets_a_warning(settings: list[str], phrase: str):
    messages = [warning.message for warning in load(CASE, settings).warnings if "disks of VMs" in warning.message]
    assert [phrase in message for message in messages] == [True] * bool(phrase)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("faults", "target", "zone"),
    [
        ("", "", 0),
        ("", "r5/m0", 2),
        (
            "{kind: machine-crash, at: 40s, duration: 5s, target: {leader: pangu.master}}, "
            "{kind: machine-loss, at: 50s, target: {machine: r1/m1}}",
            None,
            0,
        ),
        ("{kind: zone-loss, at: 40s, duration: 35s, target: {zone: z0}}", None, 0),
    ],
    ids=["migration", "migration-to-another-zone", "failovers-and-repair", "zone-outage"],
)
def test_a_vm_and_its_disk_end_in_one_zone(faults: str, target: str | None, zone: int):
    body = f"""
pangu: {{chunk_size: 256MiB, heartbeat: {{timeout: 10s}}, repair: {{delay: 0s}}}}
ecs: {{placement: worst-fit, system_disk: 1GiB}}
load: [{{kind: ecs-instances, clients: 1, lifetime: 1h, program: load, disk_writes: 2, flavours: {{c-large: 1}}}}]
faults: [{faults}]
check: {{profile: none}}
"""
    platform = build(load_text(CLUSTER.replace("100s", "150s") + body))
    sim, ecs, machines = platform.sim, platform.cell(EcsCell), platform.datacenter.machines
    placed = []
    sim.facts.subscribe("ecs.instance_placed", lambda _, fact: placed.append(fact))

    def migrate():
        yield sim.timeout(25 * SECOND)
        client = ecs.client(platform.datacenter.client_machines[1], "tenant", name="test")
        if placed[0].host != "r1/m1":
            yield from client.migrate(placed[0].instance, "r1/m1")
        yield sim.timeout(30 * SECOND)
        if target is not None:
            yield from client.migrate(placed[0].instance, target)

    sim.process(migrate())
    assert platform.run().violation is None
    assert platform.datacenter.machine(placed[-1].host).zone == zone
    context = platform.cell(PanguCell).masters.core.context
    zones = {
        tuple(machines[server].zone for server in context.list_holders(chunk)) for chunk in context.state.chunks.blocks
    }
    assert zones == {(zone,) * 3}


@pytest.mark.release
def test_round_trips_of_the_other_services():
    """The counts are derived in docs/how-to/survive-a-zone-outage.md. That of ODPS is measured, not derived."""
    body = """
pangu: {dataset: {bytes: 3MiB, file_size: 1MiB}}
ots: {workers: 3, tables: [{name: rows, records: 300, partitions: 3}]}
oss: {servers: 3}
ecs: {}
odps: {tables: [{name: sales, file: SALES}]}
ace: {applications: [{name: shop, flavour: c-large, instances: 3, pages: {home: {steps: [{kind: compute, time: 1ms}]}}}]}
load:
  - {kind: web, application: shop, start: 50s, arrival: {kind: poisson, rate: 3/s}, processes: 3}
  - {kind: nuwa, ratios: {get: 1, put: 1}, sessions: 3, arrival: {kind: poisson, rate: 2/s}, start: 50s}
  - {kind: ycsb, table: rows, workload: a, arrival: {kind: poisson, rate: 2/s}, start: 50s}
  - {kind: objects, objects: 6, size: 64KiB, ratios: {get: 1, put: 1}, clients: 3, think: 1s, start: 50s}
  - {kind: odps-queries, start: 50s, clients: 1, queries: {items: 'SELECT item, count(*) AS n FROM sales GROUP BY item'}}
""".replace("SALES", str(SALES))
    far, near = (build(load_text(CLUSTER.replace("42.5ms", way) + body)).run().metrics for way in ("43ms", "0.5ms"))
    limits = {
        "ace.page_latency_s.p50": 0,
        "nuwa.read_latency_s.p50": 0,
        "nuwa.write_latency_s.p50": 2,
        "ots.read_latency_s.p50": 1,
        "ots.update_latency_s.p50": 2,
        "oss.get_latency_s.p50": 1,
        "oss.put_latency_s.p50": 5,
        "odps.statement_s.p50": 35,
    }
    round_trips = {name: (far[name] - near[name]) / ROUND_TRIP_S for name in limits}
    assert {name: count for name, count in round_trips.items() if not count < limits[name] + 0.2} == {}
