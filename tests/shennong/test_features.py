"""S1 to S5 in a small cell that runs: what Shennong is for, seen from outside."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import Platform, build
from feitian_sim.shennong.messages import MetricOverTime, QueryMetric
from feitian_sim.shennong.ports import ANALYSIS_PORT
from feitian_sim.shennong.wiring import ShennongCell

TEXT = """
name: features
duration: DURATION
cluster: {racks: 3, machines_per_rack: 6, machine: {disks: 2}, clients: {machines: 1}}
nuwa: {}
shennong:
  inspect: 1s
  period: 1s
  analysis: {period: 2s, settle: 2s}
  rules:
    - {name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 3s, inhibits: [down]}
    - {name: down, kind: threshold, metric: process.up, below: 0.5, for: 2s, where: zhongkui.agent}
faults: FAULTS
"""
#: The facts that the tests look at.
KINDS = ("alarm_fired", "alarm_resolved", "diagnosed", "master_serving", "registered", "followed", "samples_sent")


def _platform(faults: str, duration: str = "20s") -> tuple[Platform, list[tuple[float, Any]]]:
    """A platform that is ready to run, and the facts of Shennong that it will emit, with their seconds."""
    platform = build(load_text(TEXT.replace("FAULTS", faults).replace("DURATION", duration)))
    reported: list[tuple[float, Any]] = []
    for kind in KINDS:
        platform.sim.facts.subscribe(f"shennong.{kind}", lambda now, fact: reported.append((now / SECOND, fact)))
    return platform, reported


def _of(reported: list[tuple[float, Any]], kind: str) -> list[tuple[float, Any]]:
    return [(time_s, fact) for time_s, fact in reported if fact.kind == f"shennong.{kind}"]


def test_s1_the_inspector_reads_the_figures_of_a_machine_and_of_each_process() -> None:
    platform, _ = _platform("[]", "10s")
    platform.run()
    agent = platform.cell(ShennongCell).agents[0]
    processes = agent.inspector.list_subjects("process.cpu_cores")
    assert {"kuafu.proxy@r0/m0", "shennong.agent@r0/m0", "zhongkui.agent@r0/m0"} <= set(processes)
    used = agent.inspector.create_reader("process.cpu_cores"), agent.inspector.create_reader("machine.cpu_busy_ratio")
    platform.sim.run_until(12 * SECOND)
    cores, busy = (reader.read(platform.sim.now) for reader in used)
    assert sum(cores) > 0
    assert sum(cores) == pytest.approx(busy[0] * agent.machine.cpu.cores)


def test_s2_an_agent_registers_and_sends_what_was_requested_and_nothing_else() -> None:
    platform, reported = _platform(
        "[{kind: process-kill, at: 5s, restart_after: 2s, target: {role: shennong.agent, machine: r1/m0}}]"
    )
    platform.run()
    back = [time_s for time_s, fact in _of(reported, "registered") if fact.machine == "r1/m0"]
    assert len(back) == 1
    assert 7 < back[0] < 8
    sent = [fact for _, fact in _of(reported, "samples_sent") if fact.machine == "r2/m5"]
    # One note a second for the rules, and one in two seconds for the analysis.
    assert {
        name: sum(fact.subscriber == name for fact in sent) for name in dict.fromkeys(fact.subscriber for fact in sent)
    } == {
        "shennong.monitor/1s": pytest.approx(20, abs=1),
        "shennong.analysis": pytest.approx(10, abs=1),
    }


@pytest.mark.slow
def test_s3_another_master_has_every_subscription_once() -> None:
    platform, reported = _platform(
        "[{kind: machine-crash, at: 5s, duration: 1m, target: {leader: shennong.master}}]", "30s"
    )
    platform.run()
    [(_, serving)] = _of(reported, "master_serving")
    assert serving.subscriptions == 2
    followed = {fact.machine: fact.subscriptions for _, fact in _of(reported, "followed") if fact.epoch == serving.epoch}
    # All but the one that is lost.
    assert len(followed) == 17
    assert set(followed.values()) == {"shennong.monitor/1s,shennong.analysis"}


@pytest.mark.slow
def test_s4_an_alarm_is_pending_then_fires_and_ends_also_when_the_monitor_is_another() -> None:
    faults = """
  - {kind: process-kill, at: 4s, restart_after: 20s, target: {role: zhongkui.agent, machine: r1/m0}}
  - {kind: machine-crash, at: 10s, duration: 1m, target: {leader: shennong.monitor}}
"""
    platform, reported = _platform(faults, "40s")
    platform.run()
    fired = [(time_s, fact) for time_s, fact in _of(reported, "alarm_fired") if fact.rule == "down"]
    ended = [(time_s, fact) for time_s, fact in _of(reported, "alarm_resolved") if fact.rule == "down"]
    assert [fact.subject for _, fact in fired] == ["zhongkui.agent@r1/m0"] == [fact.subject for _, fact in ended]
    # Checked each second, and held for two.
    assert fired[0][0] == pytest.approx(6.8, abs=0.2)
    assert fired[0][1].fired_ns - fired[0][1].since_ns == 2 * SECOND
    assert 24 < ended[0][0] < 26


def _request(platform: Platform, requested: QueryMetric) -> Callable[[], Any]:
    machine = platform.datacenter.client_machines[0]
    endpoint = platform.kuafu.open_endpoint(
        platform.sim.owner("user"), machine, 9000, platform.identities.issue_for_user("ann")
    )
    leader = next(analysis for analysis in platform.cell(ShennongCell).analyses if analysis.term is not None)
    answers: list[Any] = []
    address = f"tcp://{leader.machine.name}:{ANALYSIS_PORT}"
    endpoint.call(address, requested, SECOND, answers.append, answers.append)
    return lambda: answers[0]


def test_s5_the_analysis_answers_with_totals_over_time_and_names_the_part_at_fault() -> None:
    platform, reported = _platform("[{kind: rack-power-loss, at: 8s, duration: 1m, target: {rack: r2}}]", "30s")
    platform.run()
    named = [fact for _, fact in _of(reported, "diagnosed") if fact.rank == 1]
    assert named[-1].part == "r2"
    answer = _request(platform, QueryMetric("disk.used_ratio", "largest", until_ns=7 * SECOND, top=3))
    platform.sim.run_until(platform.sim.now + SECOND)
    found = answer()
    assert isinstance(found, MetricOverTime)
    assert len(found.times_ns) == 3 == len(found.top)
