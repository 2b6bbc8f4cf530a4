"""A new version of RDS: each host's members start again with it, the primary last."""

import pytest

from feitian_sim.dayu.facts import Installed
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.rds.facts import MemberRecovered, PrimaryReady, PrimaryStopped
from feitian_sim.services.rds.primary import Primary
from feitian_sim.services.rds.wiring import RdsCell

TEXT = """\
name: rds-upgrade
duration: 45s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: bank, dataset: {kind: bank}}]}
load: [{kind: rds-bank, database: bank, clients: 2, operations: 100000, think: 100ms}]
dayu:
  releases: [{module: rds, version: '1.1', size: 1MiB}]
  strategy: {canary: 1, canary_duration: 1s, soak: 1s}
  commands: [{kind: upgrade, at: 15s, versions: {rds: '1.1'}}]
"""


@pytest.mark.slow
def test_a_standby_is_upgraded_before_its_primary_which_hands_over_in_no_time():
    platform = build(load_text(TEXT))
    installed, stopped, ready = [], [], []
    facts = platform.sim.facts
    facts.subscribe(Installed, lambda now_ns, fact: installed.append(fact) if fact.role == "rds.agent" else None)
    facts.subscribe(PrimaryStopped, lambda now_ns, fact: stopped.append((now_ns, len(installed))))
    facts.subscribe(PrimaryReady, lambda now_ns, fact: ready.append(now_ns))
    ran = platform.run()
    assert len(installed) == 6
    ((stopped_ns, before),) = stopped
    assert before == 5, "the host of the primary is the last"
    assert ready[1] - stopped_ns < 50_000_000
    assert ran.metrics["rds.lost_transactions_count"] == 0
    assert ran.metrics["rds.longest_commit_pause_s"] < 2


def test_a_primary_that_has_handed_over_stays_stopped_until_its_agent_restarts():
    operator = "load: [{kind: maintenance, role: rds.agent, start: 15s, stop: 30s, think: 1s, duration: 2s}]\n"
    platform = build(load_text(TEXT.partition("load:")[0] + operator))
    stopped, recovered = [], []
    platform.sim.facts.subscribe(PrimaryStopped, lambda now_ns, fact: stopped.append((fact.member, now_ns)))
    platform.sim.facts.subscribe(MemberRecovered, lambda now_ns, fact: recovered.append((fact.member, fact.start_ns)))
    platform.run()
    assert stopped
    for member, stopped_ns in stopped:
        started_ns = next(start_ns for name, start_ns in recovered if name == member and start_ns >= stopped_ns)
        assert 2 * SECOND <= started_ns - stopped_ns < 3 * SECOND


def test_a_primary_that_is_deposed_while_it_hands_over_stops_too(monkeypatch: pytest.MonkeyPatch):
    platform = build(load_text(TEXT.partition("load:")[0].replace("45s", "16s")))
    sim, done = platform.sim, []
    monkeypatch.setattr(Primary, "leave", lambda _: iter([sim.event()]))

    def pause() -> None:
        member = platform.context.cell(RdsCell).program.find_primary("bank")
        assert member is not None
        member.pause(lambda: done.append(sim.now))
        sim.call_later(SECOND // 2, member.lease.resign)

    sim.call_at(15 * SECOND, pause)
    platform.run()
    assert done == [15 * SECOND + SECOND // 2]
