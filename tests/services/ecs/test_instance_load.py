"""Users of instances who do not get what they ask for."""

from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ecs.loads.instances import InstanceUsers

TEXT = """\
name: refused
duration: 10s
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {ECS}
load: [{kind: ecs-instances, clients: 2, start: 5s, PROGRAM}]
"""


def test_a_program_that_is_not_there_is_rejected_before_the_run():
    with pytest.raises(ScenarioError, match=r"no program 'lod' \(allowed: idle, load"):
        build(load_text(TEXT.replace("ECS", "").replace("PROGRAM", "program: lod")))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("ecs", "metric"),
    [
        ("quota: {instances: 1}", "ecs.over_quota_count"),
        ("hosts: {count: 1, oversubscription: 1, resources: {cpu: 2, memory: 8GiB}}", "ecs.rejected_count"),
    ],
)
def test_a_client_that_is_rejected_is_counted_and_retries_once_a_second(ecs: str, metric: str):
    ran = build(load_text(TEXT.replace("ECS", ecs).replace("PROGRAM", "program: idle"))).run()
    assert (ran.metrics["ecs.instances_count"], ran.metrics[metric]) == (1, 5)


def test_a_resize_that_is_in_flight_when_the_run_ends_is_closed_without_another_request():
    requests = []

    def request(_: str, what: str) -> Any:
        requests.append(what)
        yield

    users = InstanceUsers.__new__(InstanceUsers)
    users._client = SimpleNamespace(change=request, resize=request)
    users._changing, users._names = {}, ("large",)
    steps = users._change("resize", "i-1", [], Simulation(seed=1).stream("test"))
    next(steps)
    next(steps)
    steps.close()
    assert requests == ["stop", "large"]
