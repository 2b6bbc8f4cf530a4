"""Errors in the section ``ecs`` and in loads of instances, which are reported with their line before anything runs."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: instances
duration: 1m
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB}}
pangu: {}
fuxi: {}
ecs: {ECS}
load: [{kind: ecs-instances, clients: 1, LOAD}]
"""


@pytest.mark.parametrize(
    ("ecs", "load", "message"),
    [
        ("", "flavours: {g-larg: 1}", "7:53: there is no flavour 'g-larg'; did you mean 'g-large'?"),
        ("", "image: linus", "7:49: there is no image 'linus'; did you mean 'linux'?"),
        (
            "",
            "flavours: {g-large: 1, g-2xlarge: 1}",
            "7:65: no host can fit g-2xlarge, with 8 vCPUs and 32GiB: a host has 6 and 48GiB",
        ),
        (
            "hosts: {resources: {cpu: 4, memory: 4GiB}}",
            "flavours: {g-large: 1}",
            "7:53: no host can fit g-large, with 2 vCPUs and 8GiB: a host has 4 and 4GiB",
        ),
        ("hosts: {count: 9}", "", "6:22: each host is a machine, and the cluster has 8: request 8 at most"),
        (
            "hosts: {resources: {cpu: 9, memory: 8GiB}}",
            "",
            "6:26: no machine offers a host 9 cores and 8GiB; the largest has 8",
        ),
        (
            "images: {linux: {size: 30GiB}}",
            "",
            "6:30: the image linux has 30GiB, and the disks from which instances boot 20GiB",
        ),
    ],
)
def test_what_is_wrong(ecs: str, load: str, message: str):
    with pytest.raises(ScenarioProblems) as found:
        load_text(TEXT.replace("ECS", ecs).replace("LOAD", load))
    assert message in str(found.value)
    assert len(found.value.problems) == 1


def test_cpus_may_be_sold_more_than_once():
    text = TEXT.replace("LOAD", "flavours: {g-2xlarge: 1}")
    with pytest.raises(ScenarioProblems, match="no host can fit g-2xlarge"):
        load_text(text.replace("ECS", "hosts: {count: 8}"))
    ecs = load_text(text.replace("ECS", "hosts: {count: 8, oversubscription: 2}")).scenario.ecs
    assert ecs is not None
    assert ecs.hosts.oversubscription == 2
