"""The faults of a check aim at its systems, and last about as long as the scenario's timeouts."""

from dataclasses import replace

import pytest

from feitian_sim.experiments.check.aim import focus, focus_roles, list_timeouts_ns
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.faults.swarm.fault_sampler import Aim, FaultSampler, FaultTargets
from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.kernel.random_streams import derive_stream_key
from feitian_sim.scenario import build, load, load_text

_S = 1_000_000_000


def _sampler(targets: FaultTargets, until_ns: int, timed_share: float = 1.0) -> FaultSampler:
    main, aiming = (Stream(derive_stream_key(0, 0, "test", purpose, "")) for purpose in ("main", "aim"))
    return FaultSampler(main, targets, until_ns, aiming=aiming, timed_share=timed_share)


def test_the_focus_is_what_serves_the_loads_of_the_fault_phase():
    """Neither the attack nor the load that starts after the faults counts, unless the check says so."""
    text = (
        "name: x\nduration: 20s\ncluster: {racks: 3, machines_per_rack: 2}\npangu: {}\ncheck: {faults_until: 3s}\n"
        "load: [{kind: file-history}, {kind: nuwa-history, start: 3s}, {kind: key-rotation, every: 1s}]"
    )
    assert focus_roles(load_text(text).scenario) == {"pangu": ("pangu.master", "pangu.chunkserver")}
    assert focus(load_text(text, overrides=["check.focus=[kuafu, nuwa]"]).scenario) == ("kuafu", "nuwa")
    with pytest.raises(ScenarioError, match=r"check\.focus: no system 'pango' runs.*pangu"):
        focus(load_text(text, overrides=["check.focus=[pango]"]).scenario)


def test_half_of_the_process_faults_hit_the_processes_that_run_the_databases():
    draw = _sampler(TrialGenerator(load("scenarios/check/databases.yaml")).targets, 16 * _S)
    drawn = [draw.process() for _ in range(1000)]
    aimed = [
        {"leader": "rds.agent"},
        {"role": "ecs.host", "leader": "rds.agent"},
        {"role": "ecs.host", "follower": "rds.agent"},
        {"role": "ecs.host", "busy": True, "mode": "one"},
    ]
    assert all(target in drawn for target in aimed)
    assert 450 < sum(target in aimed for target in drawn) < 550


@pytest.mark.slow
def test_timeouts_are_found_at_any_depth_and_intervals_are_not():
    """The file states lock_wait, idle, standby_timeout, session, attempt_timeout and deadline. Its heartbeat is none."""
    rds = load("scenarios/check/databases.yaml").scenario.rds
    assert sorted(time_ns / _S for time_ns in list_timeouts_ns(rds)) == [0.4, 0.8, 1, 1, 2, 8]


def test_an_outage_lasts_about_as_long_as_a_timeout_and_ends_within_the_phase():
    draw = _sampler(FaultTargets(("r0/m0",), {}, (), False, aim=Aim(timeouts_ns=((4 * _S,),))), 8 * _S)
    spans_s = [[int(value[:-2]) / 1e6 for value in draw.draw_outage_timing(100).values()] for _ in range(400)]
    assert all(at >= 0 and lasts >= 2 and at + lasts <= 8 for at, lasts in spans_s)
    # 0.8 to 1.25 times the timeout: half of the draws, and 28 % of the other half. Half of these end before it.
    assert 100 < sum(3.2 <= lasts < 4 for _, lasts in spans_s) < 160
    assert 100 < sum(4 <= lasts < 5 for _, lasts in spans_s) < 160


@pytest.mark.slow
@pytest.mark.parametrize("role", ["fuxi.worker", "fuxi.jobmaster"])
def test_a_busy_target_is_a_machine_where_the_role_has_work(role: str):
    """OTS has one master and three workers on eight machines."""
    faults = f"[{{kind: process-slow, factor: 2, at: 3s, target: {{role: {role}, busy: true, mode: all}}}}]"
    loaded = load("scenarios/check/tables.yaml", [f"faults={faults}", "load=[]"])
    platform = build(replace(loaded, scenario=loaded.scenario.model_copy(update={"duration": 4 * _S})))
    hit, masters = [], []
    platform.sim.facts.subscribe("faults.started", lambda _, fact: hit.append(fact.target.partition("@")[2]))
    platform.sim.facts.subscribe("fuxi.app_started", lambda _, fact: masters.append(fact.machine))
    platform.simulate()
    assert hit == (masters if role == "fuxi.jobmaster" else platform.context.applications[role]()["ots"])
    assert 0 < len(hit) <= 3


def test_busy_needs_a_role():
    with pytest.raises(ScenarioError, match=r"target\.busy needs target\.role"):
        load_text(
            "name: x\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 1}\n"
            "faults: [{kind: machine-crash, at: 1ms, target: {machine: r0/m0, busy: true}}]"
        )
