"""A fault reaches the processes that its target names, or the run warns."""

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow

CLUSTER = """
name: case
duration: 50s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {servers: 3}
"""
JOB = """
fuxi: {}
load: [{kind: fuxi-jobs, name: one, clients: 1, limit: 1, jobs: [{name: job, tasks: {a: {instances: 1, time: 20s}}}]}]
"""
TABLE = """
pangu: {dataset: {bytes: 1MiB, file_size: 1MiB}}
fuxi: {}
ots: {workers: 1, tables: [{name: usertable, records: 100}]}
load: [{kind: ycsb, workload: c, arrival: {kind: constant, rate: 5/s}}]
"""
SHOP = """
pangu: {}
fuxi: {}
ecs: {}
ace: {applications: [{name: shop, instances: 1, pages: {home: {steps: [{kind: compute, time: 100ms}]}}}]}
load: [{kind: web, application: shop, arrival: {kind: poisson, rate: 1/s}}]
"""
KILL_LEADER = "kind: process-kill, at: 40s, target: {leader: fuxi.master}"


def _run(sections: str, fault: str = ""):
    return build(load_text(f"{CLUSTER}{sections}faults: [{fault}]")).run()


def test_a_paused_worker_does_not_compute():
    fault = "{kind: process-pause, at: 10s, duration: 3s, target: {role: fuxi.worker, busy: true, mode: one}}"
    normal_s, paused_s = (_run(JOB, faults).metrics["fuxi.job_completion_s.max"] for faults in ("", fault))
    assert paused_s - normal_s == pytest.approx(3, abs=0.05)


def test_a_job_ends_only_when_its_paused_master_resumes():
    target = "{role: fuxi.jobmaster, application: one.job-0, mode: one}"
    result = _run(JOB, f"{{kind: process-pause, at: 20s, duration: 8s, target: {target}}}")
    # Without the pause it ends before 25 s. The report of the worker may have to be sent again.
    assert 28 <= result.metrics["fuxi.job_completion_s.max"] < 30


def test_a_paused_worker_serves_no_table():
    fault = "{kind: process-pause, at: 30s, duration: 2s, target: {role: fuxi.worker, application: ots, mode: one}}"
    assert _run(TABLE, fault).metrics["ots.read_latency_s.max"] == pytest.approx(2, abs=0.2)


def test_a_slow_host_slows_the_pages_of_its_instances():
    fault = "{kind: process-slow, at: 40s, factor: 5, target: {role: ecs.host, application: shop, mode: one}}"
    pages = _run(SHOP, fault).tables.columns("ace.page")
    assert (pages["time_s"] - pages["start_s"])[pages["start_s"] > 40].min() == pytest.approx(0.5, abs=0.02)


@pytest.mark.parametrize(("target", "parts"), [("{follower: nuwa.server}", 1), ("{follower: nuwa.server, mode: all}", 2)])
def test_each_selected_part_of_a_dynamic_target_fails_at_the_rate(target, parts):
    """A cycle is 100 ms in service and 100 ms of the fault."""
    result = _run("", f"{{kind: process-slow, factor: 2, rate: 10/s, duration: 100ms, target: {target}}}")
    assert result.tables.count("faults.started") == pytest.approx(parts * 250, rel=0.1)


def test_failures_at_a_rate_follow_the_leader():
    tables = _run("", "{kind: process-kill, rate: 0.3/s, restart_after: 4s, target: {leader: nuwa.server}}").tables
    assert len(set(tables.read_column("faults.started", "target"))) > 1
    assert tables.count("replog.leader_elected") >= tables.count("faults.started") > 3


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        ("kind: process-kill, at: 40s, target: {role: fuxi.worker, mode: all}", "no process of that role ran there"),
        (f"{KILL_LEADER}}}, {{{KILL_LEADER}", "it has no leader now"),
        ("kind: process-crash-at, at: 1s, point: after-sync, target: {role: kuafu.proxy, mode: one}", "disk sync"),
        ("kind: disk-wiped, at: 1s, target: {disk: r3/m0/d1}", "add a machine-crash"),
        ("kind: disk-fsync-fail, at: 40s, target: {disk: r3/m0/d1}", "nothing was synced"),
        ("kind: disk-torn, at: 1s, target: {disk: r3/m0/d1}", "no crash found unsynced records"),
        ("kind: process-launch-fail, at: 40s, target: {machine: r3/m0}", "no process was launched"),
        ("kind: process-reply-loss, at: 40s, duration: 1us, target: {leader: fuxi.master}", "sent no reply"),
        ("kind: network-message, source: r0/m0, target: r1/m0, number: 99999, effect: lose", "number 99999"),
    ],
)
def test_a_fault_that_hits_nothing_warns(fault, reason):
    assert any("had no effect" in warning and reason in warning for warning in _run(JOB, f"{{{fault}}}").warnings)


@pytest.mark.parametrize(
    "faults",
    [
        "{kind: process-launch-fail, at: 0s, duration: 5s, target: {role: fuxi.tubo, mode: all}}",
        "{kind: process-reply-loss, at: 0s, duration: 1s, target: {role: nuwa.server, mode: all}}",
        "{kind: disk-torn, at: 0s, target: {disk: 'r*', mode: all}}, "
        "{kind: process-crash-at, at: 0s, point: before-sync, machine: true, target: {role: nuwa.server, mode: one}}",
    ],
)
def test_a_fault_that_meets_its_event_does_not_warn(faults):
    assert not [warning for warning in _run(JOB, faults).warnings if "had no effect" in warning]


def test_a_fault_on_workers_that_start_later_does_not_warn():
    assert not _run(JOB, "{kind: process-slow, factor: 1.5, at: 0s, target: {role: fuxi.worker, mode: all}}").warnings


def test_the_other_conditions_apply_to_named_links():
    result = _run("", "{kind: link-loss, at: 49s, target: {link: '*/nic', leader: nuwa.server, mode: all}}")
    assert result.tables.read_column("faults.started", "target").tolist() == ["r0/m0/nic"]


def test_a_role_without_elections_has_no_leader():
    with pytest.raises(ScenarioError, match="elects no leader: say role"):
        _run(JOB, "{kind: process-kill, at: 10s, target: {leader: fuxi.jobmaster}}")
