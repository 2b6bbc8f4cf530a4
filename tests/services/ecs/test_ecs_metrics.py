"""Metrics of ECS from facts that are given, and the numbers that its processes give to monitoring."""

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import Tables, measure
from feitian_sim.services.ecs.metrics import METRICS, compute_outages
from feitian_sim.services.ecs.subsystem import ECS
from tests.support.services.ecs_harness import EcsHarness


def tables(**facts: list[tuple[object, ...]]) -> Tables:
    """Tables of a run of 100 s, from rows (time, instance, ...)."""
    names = {"instance_down": ("time_s", "instance", "reason")}

    def read(kind: str):
        found = facts.get(kind.removeprefix("ecs."), [])
        columns = names.get(kind.removeprefix("ecs."), ("time_s", "instance"))
        return {name: np.array(column) for name, column in zip(columns, zip(*found, strict=True), strict=False)}

    return Tables(read, duration_s=100.0)


def test_an_outage_lasts_until_the_program_runs_again():
    """Whatever happens in between. What users stop themselves is none, and what does not return counts until the end."""
    run = tables(
        instance_down=[
            (10.0, "a", "host-died"),
            (15.0, "a", "host-died"),
            (20.0, "b", "stopped"),
            (30.0, "a", "superseded"),
            (40.0, "c", "host-died"),
            (90.0, "d", "host-died"),
        ],
        instance_running=[(1.0, "a"), (18.0, "a"), (25.0, "b"), (33.0, "a")],
        instance_deleted=[(45.0, "c")],
    )
    started_s, back_s = compute_outages(run)
    assert started_s.tolist() == [10, 30, 40, 90]
    assert back_s.tolist() == [18, 33, 45, np.inf]
    values = measure([metric for metric in METRICS if metric.id in ("ecs.outage_s", "ecs.outages_count")], run)
    (row,) = (row for row in ECS.summary if row.label == "VM outages")
    assert values[row.metric] == 4
    assert values["ecs.outage_s.open"] == 1
    assert values["ecs.outage_s.max"] == pytest.approx(10)


def test_monitoring_sees_crowded_hosts_and_instances_without_one():
    harness = EcsHarness(
        cluster={"racks": 3, "machines_per_rack": 1},
        flavours={"half": {"cores": 12, "memory": "1GiB"}},
        hosts={"oversubscription": 2},
    )
    settings = {"cores": 9}
    names = harness.do(*[harness.user().run("half", program="load", settings=settings) for _ in range(6)])
    hosts, (master,) = harness.cell.hosts.values(), [master for master in harness.cell.masters if master.term is not None]
    # Two want 18 of the 12 cores of each host.
    assert [host.daemon.numbers["ecs.stolen_ratio"]() for host in hosts] == pytest.approx([1 / 3] * 3)
    waiting = master.process.daemon.numbers["ecs.instances_waiting_count"]
    assert waiting() == 0
    lost = next(host for host in harness.cell.hosts if host != master.process.machine.name)
    harness.crash(lost)
    harness.run(30)
    assert waiting() == 2
    assert len(names) == 6
