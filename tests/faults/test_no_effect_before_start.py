"""A fault changes nothing before it starts: a seeded property over all kinds, targets and triggers."""

from functools import cache
from random import Random
from types import SimpleNamespace

import pytest

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.roles import find_fault_places
from tests.tools.accuracy.drawn_faults import KINDS, draw_fault

START_S = 2.123457
#: With a loss and a delay of whole links, which a later fault of single messages must not take over.
SCENARIO = """\
name: before
duration: 4s
cluster: {racks: 4, machines_per_rack: 2, zones: 2, machine: {disks: 2, disk: ssd-1tb}, clients: {machines: 1}}
nuwa: {servers: 3}
pangu: {heartbeat: {every: 200ms}, dataset: {bytes: 100MB}}
fuxi: {}
shennong: {}
load:
  - {kind: nuwa, ratios: {put: 1}, clients: 1, think: 100ms}
  - {kind: read, read_size: 4KiB, clients: 2, think: 30ms}
faults:
  - {kind: network-loss, name: loss, at: 1s, duration: 300ms, loss: 10%%, target: {rack: r1}}
  - {kind: network-delay, name: delay, at: 1400ms, duration: 300ms, delay: 1ms, target: {rack: r2}}
%s"""


@cache
def list_facts_before_start(fault: str) -> list[tuple]:
    platform, facts = build(load_text(SCENARIO % fault)), []

    def add(time_ns, fact):
        if fact.canonical:
            facts.append((time_ns, fact.kind, type(fact).values(fact)))

    platform.sim.facts.subscribe("*", add)
    platform.sim.run_until(round(START_S * SECOND) - 1)
    return facts


# A message's number is no time, and counts the heartbeats that other runs elide.
@pytest.mark.slow
@pytest.mark.parametrize("kind", sorted(KINDS.keys() - {"network-message"}))
def test_a_fault_changes_nothing_before_its_start(kind):
    random, trial = Random(kind), SimpleNamespace(scenario=load_text(SCENARIO % "").scenario)
    where = find_fault_places(trial.scenario)
    for _ in range(50):
        fault = draw_fault(random, kind, trial, where, START_S)
        try:
            facts = list_facts_before_start(f"  - {fault}\n")
        except ScenarioError:
            continue
        assert len(facts) > 100
        assert facts == list_facts_before_start(""), fault
        return
    pytest.fail(f"no drawn {kind} is valid")
