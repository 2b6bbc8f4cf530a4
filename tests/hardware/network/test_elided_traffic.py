"""Elided heartbeats count as traffic between zones, as much as real ones."""

import pytest

from feitian_sim.scenario import build, load_text

CLUSTER = "name: idle\nduration: 15s\ncluster: {racks: 3, machines_per_rack: 2, zones: 3}\n"
NUWA = ["nuwa.elide=false", "nuwa.log.elide=false"]
SESSIONS = "load: [{kind: nuwa, ratios: {get: 1}, clients: 30, files: 1, limit: 30, session: 1s}]"
WRITES = "load: [{kind: nuwa, ratios: {put: 1}, files: 1, sessions: 1, arrival: {kind: poisson, rate: 30/s}}]"
CRASH = "faults: [{kind: machine-crash, at: 5s, duration: 4s, target: {leader: nuwa.server}}]"
SLOW_LOG = "nuwa: {log: {election_timeout: 20s}}"


def measure_bytes(sections, settings=()):
    return build(load_text(CLUSTER + sections, overrides=settings)).run().metrics["hardware.cross_zone_bytes"]


def test_an_idle_group_sends_a_heartbeat_and_an_answer_to_each_other_zone():
    idle = "nuwa: {servers: 3, log: {heartbeat: 100ms, election_timeout: 1s}}"
    # In 16 s, each of two followers has 160 rounds, and each of two remote servers of Zhongkui pings Nuwa 8 times.
    expected_bytes = 2 * 160 * (96 + 96) + 2 * 8 * (256 + 192)
    assert measure_bytes(idle, ["duration=31s"]) - measure_bytes(idle) == expected_bytes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sections", "explicit"),
    [
        (f"{SLOW_LOG}\n{SESSIONS}", NUWA),
        (f"nuwa: {{}}\n{WRITES}", NUWA),
        (f"nuwa: {{}}\n{CRASH}", NUWA),
        (f"{SLOW_LOG}\npangu: {{masters: 1, heartbeat: {{every: 200ms}}}}", ["pangu.heartbeat.elide=false"]),
        (f"{SLOW_LOG}\nfuxi: {{heartbeat: {{every: 200ms}}}}", ["fuxi.heartbeat.elide=false"]),
        ("nuwa: {}\npangu: {}", [*NUWA, "pangu.heartbeat.elide=false", "pangu.log.elide=false"]),
    ],
    ids=["sessions", "writes", "failover", "chunk-servers", "tubos", "defaults"],
)
def test_elision_does_not_change_the_traffic_between_zones(sections, explicit):
    assert measure_bytes(sections) == pytest.approx(measure_bytes(sections, explicit), rel=0.1)
