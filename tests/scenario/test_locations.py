"""``clients_on`` and ``first_leader``, against latencies that were worked out by hand."""

import json
from collections import Counter
from typing import Any

import pytest

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kuafu import Kuafu
from feitian_sim.scenario import ScenarioProblems, build, load_text
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.roles import assign_roles
from tests.tools.accuracy.load_scenarios import TEMPLATES

#: Round trips: 20 ms between z0 and z1, 60 ms between z0 and z2, and 40 ms between z1 and z2.
ZONES = """\
name: zones
duration: 2s
cluster:
  racks: 6
  machines_per_rack: 2
  machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb}
  clients: {machines: 3}
  zones: {count: 3, latency: 10ms, pairs: [{between: [z0, z2], latency: 30ms}, {between: [z1, z2], latency: 20ms}]}
nuwa: {servers: 3, log: {nvram: true, election_timeout: 1s}}
"""
WRITES = "load=[{kind: nuwa, ratios: {put: 1}, clients: 2, think: 50ms, limit: 20, files: 1}]"


def load(*settings: str):
    return load_text(ZONES, overrides=settings)


def list_settings(sections: dict[str, Any]) -> list[str]:
    return [f"{name}={json.dumps(section)}" for name, section in sections.items()]


@pytest.mark.parametrize(
    ("leader", "clients_on", "to_leader_ms", "to_quorum_ms"),
    [
        ("{zone: z0}", "{zone: z0}", 0, 20),
        ("{zone: z0}", "{zone: z2}", 60, 20),
        ("{zone: z2}", "{zone: z2}", 0, 40),
        ("{zone: z2}", "{rack: r3}", 40, 40),
        ("{rack: r3}", "{machine: r0/m1}", 20, 20),
    ],
)
def test_a_write_takes_a_round_trip_to_the_leader_and_one_to_its_nearest_follower(
    leader: str, clients_on: str, to_leader_ms: int, to_quorum_ms: int
):
    metrics = build(load(WRITES, f"load[0].clients_on={clients_on}", f"nuwa.first_leader={leader}")).run().metrics
    assert 1000 * metrics["nuwa.write_latency_s.p50"] == pytest.approx(to_leader_ms + to_quorum_ms, abs=1.5)


@pytest.mark.parametrize("clients_on", ["servers", "{zone: z1}"])
def test_a_plain_read_stays_in_the_zone_of_its_client(clients_on: str):
    reads = f"load=[{{kind: nuwa, ratios: {{get: 1}}, clients: 12, limit: 36, files: 1, clients_on: {clients_on}}}]"
    assert build(load(reads)).run().metrics["nuwa.read_latency_s.max"] < 0.01


@pytest.mark.parametrize(
    ("settings", "servers"),
    [
        (["nuwa.first_leader={zone: z1}"], "r2/m1 r0/m1 r4/m1"),
        (["nuwa.first_leader={rack: r1}"], "r1/m1 r2/m1 r4/m1"),
        (["nuwa.first_leader={machine: r0/m0}", "nuwa.servers=4"], "r0/m0 r2/m1 r4/m1 r1/m1"),
        (["nuwa.first_leader={zone: z2}", "nuwa.servers=1"], "r4/m1"),
    ],
)
def test_the_first_leader_keeps_the_servers_spread(settings: list[str], servers: str):
    assert assign_roles(load(*settings).scenario)["nuwa.server"] == tuple(servers.split())


@pytest.mark.slow
def test_every_elected_service_starts_with_its_leader_where_stated():
    sections = TEMPLATES["web"].sections | TEMPLATES["odps-queries"].sections | {"shennong": {}, "dayu": {}}
    leaders = [f"{name}.first_leader={{machine: r5/m0}}" for name in (*sections, "nuwa", "zhongkui")]
    platform = build(load(*list_settings(sections), *leaders, "duration=15s"))
    platform.run()
    machines = {role: find_leader() for role, find_leader in platform.context.leaders.items()}
    assert len(machines) >= len(leaders)
    assert machines == dict.fromkeys(machines, "r5/m0")


@pytest.mark.slow
@pytest.mark.parametrize("rack", ["r1", "r5"])
def test_a_database_starts_with_its_primary_where_stated(rack: str):
    settings = list_settings(TEMPLATES["rds-bank"].sections)
    platform = build(load(*settings, "duration=60s", f"rds.databases[0].first_leader={{rack: {rack}}}"))
    platform.run()
    primary = platform.datacenter.machine(platform.context.leaders["rds.agent"]())
    (standby,) = platform.context.standbys["rds.agent"]()
    assert primary.name.startswith(rack)
    assert platform.datacenter.machine(standby).zone != primary.zone


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
def test_every_kind_of_load_places_its_clients_or_rejects_the_key(kind, monkeypatch: pytest.MonkeyPatch):
    template = TEMPLATES[kind.name]
    keys = {"kind": kind.name, "clients_on": {"zone": "z2"}, "start": "0s", **template.keys}
    keys |= {"lock": {"clients": 2}, "maintenance": {"think": "1s"}}.get(kind.name, {})
    if "arrival" in kind.config.model_fields:
        keys["arrival"] = {"kind": "poisson", "rate": "5/s"}
    settings = [
        "cluster.zones=3",
        "duration=6s" if "file" in keys else "duration=2s",
        *list_settings(template.sections | {"load": [keys]}),
    ]
    if kind.config.placed_by:
        with pytest.raises(ScenarioProblems, match="remove clients_on"):
            load(*settings)
        return
    endpoints: Counter[str] = Counter()
    open_endpoint = Kuafu.open_endpoint

    def count_endpoint(kuafu, owner, machine, port, credential):
        endpoints[machine.name] += 1
        return open_endpoint(kuafu, owner, machine, port, credential)

    monkeypatch.setattr(Kuafu, "open_endpoint", count_endpoint)
    build(load(*settings)).run()
    # Each machine has the same agents. Taking all machines in turn would give the second at least as many as the third.
    assert endpoints["clients/m2"] > endpoints["clients/m1"]


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["load[0].clients_on={zone: z3}"], "there is no zone 'z3'"),
        (["load[0].clients_on=z1"], "servers"),
        (["load[0].clients_on={zone: z2}", "cluster.clients.machines=2"], "raise cluster.clients.machines"),
        (["load[0].clients_on=servers", "pangu.model=batched"], "pangu.model: explicit"),
        (["nuwa.first_leader=z1"], "expected a location"),
        (["nuwa.first_leader={zone: z0, rack: r5}"], "no server that can lead"),
        (["nuwa.first_leader={rack: clients}"], "no server that can lead"),
        (["nuwa.first_leader={zone: z0}", "cluster.zones=null"], "has no zones"),
    ],
)
def test_an_impossible_location_is_an_error_that_says_what_to_do(settings: list[str], message: str):
    with pytest.raises(ScenarioProblems, match=message):
        load(WRITES, *settings)


@pytest.mark.slow
@pytest.mark.parametrize(("clients_on", "is_always_healed"), [("{rack: r0}", True), ("{zone: z0}", False)])
def test_a_check_heals_the_servers_on_which_clients_run(clients_on: str, is_always_healed: bool):
    generator = TrialGenerator(load(WRITES, f"load[0].clients_on={clients_on}", "duration=5m", "check={}"))
    assert all("r0/m1" in generator.draw_trial(seed, triggers=False).core for seed in range(15)) == is_always_healed
