"""Waits that the presets of Spark and ZooKeeper take from their products."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text

CLUSTER = "name: waits\ncluster: {racks: 3, machines_per_rack: 2, clients: {machines: 1}}\n"


def test_standalone_spark_waits_for_locality_only_once():
    schedule = load_text(f"extends: spark\nduration: 1m\n{CLUSTER}").scenario.fuxi.schedule
    assert schedule.machine_wait + schedule.rack_wait == 3 * SECOND


@pytest.mark.slow
def test_a_client_of_zookeeper_leaves_a_silent_server_after_two_thirds_of_its_session():
    settings = [
        "faults=[{kind: machine-crash, at: 5s, duration: 1h, target: {follower: nuwa.server}}]",
        "load=[{kind: nuwa, ratios: {put: 1}, clients: 9, think: 100ms}]",
    ]
    metrics = build(load_text(f"extends: zookeeper\nduration: 20s\n{CLUSTER}", overrides=settings)).run().metrics
    # The next ping is due within a third of the session, and may take another.
    assert 3.3 < metrics["nuwa.write_latency_s.max"] < 6.8
    assert metrics["nuwa.client_sessions_lost_count"] == 0
