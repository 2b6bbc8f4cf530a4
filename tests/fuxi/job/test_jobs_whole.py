"""Jobs in the whole simulation: messages, processes, Nuwa, Pangu, faults (F6 to F10)."""

import gc
from collections import Counter
from textwrap import dedent
from typing import Any
from weakref import ref

import pytest

from feitian_sim.fuxi.job.job_file import parse_job
from feitian_sim.fuxi.job.job_master import INPUT_LOST
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.job.program import InstanceView
from feitian_sim.fuxi.job.worker_calls import Report, WorkerCalls
from feitian_sim.fuxi.worker_messages import Results, WorkersReady
from feitian_sim.kernel import GIB, MIB, MILLISECOND, SECOND
from feitian_sim.scenario import build, load_text
from tests.support.fuxi.job_harness import JobHarness
from tests.support.heap import hide_existing_objects

ONE = (1000, 2 * GIB, 0)


def _plan(maps: int = 40, reduces: int = 10, *, out: int = 20 * MIB, stream: bool = False) -> JobPlan:
    times = tuple((2 + i % 5) * SECOND for i in range(maps))
    late = [i * MILLISECOND for i in range(reduces)]
    return JobPlan(
        "job",
        (
            TaskPlan("map", maps, ONE, time_ns=times, output_bytes=out),
            TaskPlan("reduce", reduces, ONE, (EdgePlan(0, stream),), time_ns=tuple(3 * SECOND + 50 * i for i in late)),
        ),
    )


def _job(harness: JobHarness) -> dict[str, object]:
    (ended,) = harness.table("fuxi.job_ended")
    return ended


@pytest.mark.slow
def test_f6_a_job_runs_through_the_whole_cell() -> None:
    """Submitted, started by a Tubo, its instances run and commit, its end is known to the client."""
    harness = JobHarness()
    harness.submit(_plan())
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    ended = _job(harness)
    assert ended["ok"]
    assert ended["attempts"] == ended["instances"] == 50
    assert [row["task"] for row in harness.table("fuxi.task_ended")] == ["map", "reduce"]
    assert len([row for row in harness.table("fuxi.instance_ended") if row["ok"]]) == 50
    harness.sim.run_until(harness.sim.now + 60 * SECOND)
    assert all(machine.used_bytes == 0 for machine in harness.datacenter.machines)


def test_f6_an_instance_costs_one_message_each_way() -> None:
    """The answer to the report of a worker contains its next instance."""
    harness = JobHarness(jobs={"batch": "0s"})
    harness.submit(JobPlan("job", (TaskPlan("map", 200, ONE, workers=10, time_ns=SECOND),)))
    harness.run("job")
    harness.kuafu._emit_totals()
    calls = {row["method"]: row["calls"] for row in harness.table("kuafu.method")}
    # Workers of one machine may report together.
    assert 100 < calls["fuxi.Results"] <= 200
    assert "fuxi.Assign" not in calls


def test_f6_short_instances_go_in_batches() -> None:
    """Each runs once, and they cost few messages; what is reported of them is when they ended, not when that was
    reported.
    """
    harness = JobHarness()
    harness.submit(JobPlan("job", (TaskPlan("map", 400, ONE, workers=10, time_ns=SECOND),)))
    harness.run("job")
    harness.kuafu._emit_totals()
    calls = {row["method"]: row["calls"] for row in harness.table("kuafu.method")}
    assert calls["fuxi.Results"] < 400 / 3
    assert _job(harness)["attempts"] == 400
    rows = harness.table("fuxi.instance_ended")
    assert len(rows) == 400
    assert all(row["time_s"] - row["started_s"] == pytest.approx(1.0, abs=0.01) for row in rows)


@pytest.mark.slow
def test_f9_a_worker_that_becomes_slow_hands_back_what_it_has_not_started() -> None:
    """Of its batch only the instance that it runs is held up; the others run elsewhere."""
    harness = JobHarness(jobs={"batch": "10s", "backup": {"enabled": False}})
    harness.submit(JobPlan("job", (TaskPlan("map", 1000, ONE, workers=10, time_ns=SECOND),)))
    harness.run_until(lambda: len(harness.table("fuxi.instance_ended")) > 100)
    core = harness.core("job")
    assert core is not None
    slow = next(worker for worker in core.pool.workers.values() if worker.ahead)
    behind = list(slow.ahead)
    assert len(behind) > 5
    harness.datacenter.machines[slow.machine].slow_factor = 1000.0
    harness.sim.run_until(harness.sim.now + 60 * SECOND)
    ended = {row["instance"] for row in harness.table("fuxi.instance_ended")}
    assert len([instance for instance in behind if instance not in ended]) <= 1


def test_f9_a_worker_whose_answer_is_lost_gets_its_instance_when_it_reports_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """No instance runs twice, and no result counts twice. The first answer to each kind of report is lost everywhere."""
    lost: dict[tuple[str, type], None] = {}
    answer = WorkerCalls.answer

    def lose(self: WorkerCalls, report: Report) -> None:
        kind = report.machine, type(report.call.message)
        if kind not in lost:
            lost[kind] = None
            report.call.fail("the answer is lost")
        else:
            answer(self, report)

    monkeypatch.setattr(WorkerCalls, "answer", lose)
    harness = JobHarness()
    harness.submit(_plan())
    harness.run("job")
    assert {kind for _, kind in lost} == {WorkersReady, Results}
    assert _job(harness)["attempts"] == 50
    assert [row["ok"] for row in harness.table("fuxi.instance_ended")] == [True] * 50


@pytest.mark.slow
@hide_existing_objects()
def test_a_job_that_has_ended_leaves_nothing_in_memory() -> None:
    harness = JobHarness(racks=3, per_rack=2)
    harness.submit(_plan())
    harness.run_until(lambda: harness.core("job") is not None)
    masters = [ref(harness.jobs.servers["job"])]
    harness.kill_master("job")
    harness.run_until(lambda: harness.jobs.servers["job"] is not masters[0]() and harness.core("job") is not None)
    masters.append(ref(harness.jobs.servers["job"]))
    harness.run("job")
    harness.sim.run_until(harness.sim.now + 60 * SECOND)
    gc.collect()
    assert [master() for master in masters] == [None, None]


@pytest.mark.slow
@pytest.mark.parametrize("crash", [False, True])
def test_a_job_uses_its_cores_part_of_the_power_of_loaded_machines(crash: bool) -> None:
    """Machines of 8 cores draw 222 W when all are busy, and 58.4 W when none is."""
    harness = JobHarness(racks=3, per_rack=2)
    harness.submit(_plan())
    if crash:
        harness.sim.call_at(5 * SECOND, lambda: harness.datacenter.machines[3].crash("test"))
    harness.run("job")
    harness.sim.run_until(harness.sim.now + 60 * SECOND)
    harness.datacenter.energy.emit_work()
    (used,) = harness.table("hardware.work_energy")
    work_s = float(str(_job(harness)["work_s"]))
    if crash:
        # Five instances were in flight on the machine, of 6 s at most, and it had done some before.
        assert work_s < used["joules"] / (222 / 8) < work_s + 30
    else:
        assert used["joules"] == pytest.approx(work_s * 222 / 8)
    idle = [machine.cpu.power.microwatts for machine in harness.datacenter.machines if machine.cpu.power is not None]
    assert idle == [0 if crash and number == 3 else 58_400_000 for number in range(6)]


def test_the_energy_of_a_job_includes_instances_that_still_run() -> None:
    """A core that is busy for ten seconds more adds an eighth of 222 W for so long."""
    harness = JobHarness(racks=3, per_rack=2)
    harness.submit(JobPlan("job", (TaskPlan("map", 1, ONE, time_ns=(1000 * SECOND,)),)))
    for until_s in (60, 70):
        harness.sim.run_until(until_s * SECOND)
        harness.datacenter.energy.emit_work()
    first, second = (float(str(used["joules"])) for used in harness.table("hardware.work_energy"))
    assert 0 < first < 60 * 222 / 8
    assert second - first == pytest.approx(10 * 222 / 8)


@pytest.mark.parametrize(("maps", "reduces"), [(1, 1), (40, 10)])
def test_f6_a_master_says_how_long_it_decided(maps: int, reduces: int) -> None:
    """Each instance at the cost of a decision while cores are free; decisions that are made side by side count once."""
    harness = JobHarness()
    harness.submit(_plan(maps, reduces))
    harness.run("job")
    (decided,) = harness.table("fuxi.job_decisions")
    instances = maps + reduces
    assert decided["instances"] == instances
    if instances == 2:
        assert decided["deciding_s"] == pytest.approx(instances * 25e-6)
    else:
        assert 25e-6 < decided["deciding_s"] < instances * 25e-6


@pytest.mark.slow
def test_f8_input_is_read_where_it_lies_and_output_goes_to_pangu() -> None:
    """Splits of a file of Pangu; most instances run on a machine that has theirs; the output's files are there."""
    harness = JobHarness(pangu={"dataset": {"bytes": "4GiB", "file_size": "1GiB"}})
    assert harness.pangu is not None
    folder = harness.pangu.dataset_path(0).rpartition("/")[0]
    harness.submit(
        parse_job(
            {
                "kind": "mapreduce",
                "name": "sort",
                "map": {
                    "input": {"files": f"{folder}/*"},
                    "rate": "100MB/s",
                    "output": {"ratio": 1},
                    "resources": {"cpu": 1},
                },
                "reduce": {"instances": 8, "output": {"ratio": 1, "to": "pangu"}, "resources": {"cpu": 1}},
            }
        )
    )
    harness.run("sort")
    ended = _job(harness)
    assert ended["ok"], ended
    assert ended["instances"] == 64 + 8
    read_bytes = [int(str(ended[f"{place}_bytes"])) for place in ("on_machine", "in_rack", "off_rack")]
    assert read_bytes[0] / sum(read_bytes) >= 40 / 64
    phases = {str(row["task"]): row for row in harness.table("fuxi.task_phases")}
    assert [phases[task]["instances"] for task in ("map", "reduce")] == [64, 8]
    # 4 GiB at 100 MB/s; the reduces only move bytes.
    assert phases["map"]["work_s"] == pytest.approx(42.9, rel=0.01)
    assert phases["reduce"]["compute_s"] == 0
    assert phases["reduce"]["shuffle_s"] > 0  # type: ignore[operator]
    assert phases["reduce"]["write_s"] > 0  # type: ignore[operator]
    listed: list[tuple[str, ...]] = []

    def check() -> object:
        client = harness.pangu.client(harness.datacenter.machines[3], "looker")  # type: ignore[union-attr]
        listed.append((yield from client.list("/fuxi/sort/reduce/")))

    harness.sim.process(check())  # type: ignore[arg-type]
    harness.sim.run_until(harness.sim.now + 5 * SECOND)
    assert len(listed[0]) == 8


def test_an_input_whose_directory_is_not_there_fails_the_job_with_its_name() -> None:
    """The message names the directory."""
    harness = JobHarness(pangu={"dataset": {"bytes": "1GiB", "file_size": "1GiB"}})
    harness.submit(parse_job({"name": "job", "tasks": {"map": {"input": {"files": "/none/x*"}}}}))
    harness.run("job")
    assert harness.ends["job"].state == "failed"
    assert harness.ends["job"].reason == "there is no directory /none/"


def test_f6_threads_start_at_once_and_processes_do_not() -> None:
    """Thread mode: a worker is a thread of a process that is there."""
    starts = {}
    for threads in (True, False):
        harness = JobHarness()
        harness.submit(JobPlan("job", (TaskPlan("map", 20, ONE, time_ns=SECOND, threads=threads),)))
        harness.run("job")
        starts[threads] = float(str(_job(harness)["worker_start_s"]))
    assert starts[True] < 0.01
    assert 0.4 < starts[False] < 1.0


class Fibonacci:
    """A program of a user's own: an instance takes as long as the two before it together."""

    def compute_ns(self, instance: InstanceView) -> int:
        """In seconds 1, 1, 2, 3, 5."""
        before, now = 0, 1
        for _ in range(instance.number):
            before, now = now, before + now
        return now * SECOND

    def output_bytes(self, instance: InstanceView) -> int:
        """One MiB for each second."""
        return MIB * self.compute_ns(instance) // SECOND


def test_f7_a_users_own_program_says_what_instances_compute_and_leave() -> None:
    """As ``file.py:Class`` in the description, loaded by who wires the cell."""
    harness = JobHarness(programs={"fib.py:Fibonacci": Fibonacci()})
    job = {"map": {"instances": 5, "program": "fib.py:Fibonacci"}, "end": {"instances": 1, "after": "map"}}
    harness.submit(parse_job({"name": "job", "tasks": job}))
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    assert _job(harness)["critical_s"] == 5.0
    assert _job(harness)["work_s"] == 12.0
    assert "is not loaded" in harness.jobs.explain_rejection(
        parse_job({"name": "other", "tasks": {"map": {"instances": 1, "program": "x.py:X"}}}), harness.config
    )


def test_f9_attempts_that_fail_are_run_again() -> None:
    """A fifth of the attempts fails; all instances commit, and the failures are counted."""
    harness = JobHarness(jobs={"attempts": 20, "blacklist": {"enabled": False}})
    harness.submit(JobPlan("job", (TaskPlan("map", 100, ONE, time_ns=SECOND, failure_ratio=0.2),)))
    harness.run("job")
    ended = _job(harness)
    assert ended["ok"]
    assert 10 <= int(str(ended["failed"])) <= 45
    assert ended["attempts"] == 100 + int(str(ended["failed"]))


def test_a_job_whose_snapshot_would_not_fit_is_rejected_at_once() -> None:
    """A million instances whose outputs must be found again; without outputs they would do."""
    harness = JobHarness()
    outputs = JobPlan("large", (TaskPlan("map", 1_000_000, ONE), TaskPlan("end", 1, ONE, (EdgePlan(0),))))
    assert "a snapshot of its 1,000,001 instances may take 4,125,0" in harness.jobs.explain_rejection(
        outputs, harness.config
    )
    assert not harness.jobs.explain_rejection(JobPlan("large", (TaskPlan("map", 1_000_000, ONE),)), harness.config)
    assert "no machine has" in harness.jobs.explain_rejection(
        JobPlan("wide", (TaskPlan("map", 1, (10**9, 1, 0)),)), harness.config
    )


@pytest.mark.slow
def test_f9_a_slow_machine_is_overtaken_by_backup_instances() -> None:
    """With backups the job ends earlier than without; each instance commits once."""
    took = {}
    for enabled in (True, False):
        harness = JobHarness(jobs={"backup": {"enabled": enabled, "check_every": "1s"}})
        # When its workers are up: a machine that is slow before that hardly gets any work.
        harness.sim.call_at(4 * SECOND, setattr, harness.datacenter.machines[6], "slow_factor", 12.0)
        harness.submit(JobPlan("job", (TaskPlan("map", 150, ONE, time_ns=5 * SECOND),)))
        harness.run("job")
        ended = _job(harness)
        assert ended["ok"]
        assert bool(ended["backups"]) is enabled
        took[enabled] = float(str(ended["ran_s"]))
    assert took[False] > 40
    assert took[True] < 20


@pytest.mark.slow
def test_f7_along_a_stream_reduces_start_before_maps_end_and_end_after_them() -> None:
    """They pull what is there, round by round."""
    harness = JobHarness()
    harness.submit(_plan(200, 10, stream=True))
    harness.run("job")
    assert _job(harness)["ok"]
    rows = harness.table("fuxi.instance_ended")
    maps = [row for row in rows if row["task"] == "map"]
    reduces = [row for row in rows if row["task"] == "reduce"]
    assert min(row["started_s"] for row in reduces) < max(row["time_s"] for row in maps)
    assert min(row["time_s"] for row in reduces) > max(row["time_s"] for row in maps)


@pytest.mark.slow
@pytest.mark.parametrize("m", [0, 40, 49])
def test_f10_a_restarted_jobmaster_runs_exactly_the_unfinished_again(m: int) -> None:
    """Its process is killed when m of n are committed: the rest runs on, or once more where nothing runs."""
    harness = JobHarness(jobs={"snapshot_every": "1ms"})
    harness.submit(_plan())

    def committed() -> int:
        core = harness.core("job")
        return sum(task.table.committed for task in core.tasks) if core is not None else -1

    harness.run_until(lambda: committed() >= m, step_ns=MILLISECOND)
    before = committed()
    first = harness.core("job")
    assert first is not None
    killed_s = harness.sim.now / SECOND
    harness.kill_master("job")
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    started = harness.table("fuxi.job_started")
    assert [row["attempt"] for row in started] == [1, 2]
    ended = _job(harness)
    # What was on its way into the snapshot may have got there; nothing that was in it is forgotten.
    assert before <= started[1]["committed"] <= before + 20
    ok = [(row["task"], row["instance"]) for row in harness.table("fuxi.instance_ended") if row["ok"]]
    assert len(set(ok)) == 50
    # What ran or was kept is gone on with; everything else that was not committed, and nothing more, is started again.
    assert ended["attempts"] == 50 - started[1]["committed"] - started[1]["adopted"] - _kept(
        harness, killed_s, started[1]
    )


def _kept(harness: JobHarness, killed_s: float, started: dict[str, Any]) -> int:
    """Results that workers had kept, and gave to the second life as it came up."""
    rows = harness.table("fuxi.instance_ended")
    return sum(1 for row in rows if row["ok"] and killed_s < row["time_s"] <= started["time_s"])


def test_a_run_that_ends_while_a_job_master_restarts_counts_what_the_last_one_knew() -> None:
    """The new process does not know the job's state yet."""
    harness = JobHarness()
    harness.submit(_plan())
    harness.run_until(lambda: bool(harness.table("fuxi.instance_ended")))
    before = harness.core("job")
    assert before is not None
    started = sum(task.attempts_started for task in before.tasks)
    harness.kill_master("job")
    harness.run_until(lambda: harness.core("job") is None)
    for probe in harness.sim.final_probes:
        probe()
    (still,) = harness.table("fuxi.job_open")
    assert (still["attempt"], still["instances"], still["attempts"]) == (1, 50, started)


def test_what_a_fuxi_master_has_reclaimed_is_void_with_the_next_one() -> None:
    """It asks again; the job must not give back both."""
    harness = JobHarness()
    harness.submit(JobPlan("job", (TaskPlan("map", 4, ONE, time_ns=200 * SECOND),)))
    harness.run_until(lambda: harness.core("job") is not None)
    core, link, serving = harness.core("job"), harness.jobs.servers["job"].link, harness.fuxi.active_master.serving
    assert core is not None
    assert serving is not None
    harness.run_until(lambda: core.tasks[0].attempts_started == 4)
    core.on_reclaim_requested(0, core.pool.list_machines()[0], 1, harness.sim.now)
    assert core.pool.to_return
    epoch = link.epoch
    serving.daemon.kill()
    harness.run_until(lambda: link.epoch > epoch and link.registered)
    assert not core.pool.to_return
    assert len(core.pool.workers) == 4


@pytest.mark.slow
def test_f9_a_machine_with_output_that_dies_costs_its_instances_and_no_more() -> None:
    """Its maps run again, the job ends well."""
    harness = JobHarness()
    harness.submit(_plan(80, 40))
    harness.run_until(lambda: bool(harness.table("fuxi.task_ended")))
    (started,) = harness.table("fuxi.app_started")
    rows = harness.table("fuxi.instance_ended")
    row = next(row for row in rows if row["ok"] and row["machine"] != started["machine"])
    harness.datacenter.machine(str(row["machine"])).crash("test")
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    assert _job(harness)["attempts"] > 120  # type: ignore[operator]


def _lose_outputs_at_the_barrier(harness: JobHarness, plan: JobPlan) -> int:
    """Run a job in which a machine with outputs dies as the last map ends; returns the number of outputs lost."""
    harness.submit(plan)
    harness.run_until(
        lambda: harness.core("job") is not None and harness.core("job").tasks[0].is_done, step_ns=MILLISECOND
    )
    outputs = Counter(row["machine"] for row in harness.table("fuxi.instance_ended"))
    busy = {row["machine"] for row in (*harness.table("fuxi.master_ready"), *harness.table("fuxi.app_started"))}
    # Not a machine of Nuwa, which has the first of each rack, nor the client's, which is the last.
    victim = min(name for name in outputs if name not in busy and not name.endswith("/m0"))
    harness.datacenter.machine(victim).crash("test")
    harness.run("job")
    assert _job(harness)["ok"]
    return outputs[victim]


@pytest.mark.slow
def test_consumers_keep_their_input_while_lost_outputs_are_recomputed() -> None:
    """Only the maps whose output was lost run again, and every part crosses the network once."""
    harness = JobHarness(jobs={"shuffle": {"page_cache": False}})
    lost = _lose_outputs_at_the_barrier(harness, _plan())
    attempts = harness.table("fuxi.instance_ended")
    assert sum(row["task"] == "map" and row["ok"] for row in attempts) == 40 + lost
    assert not [row for row in attempts if row["reason"] == INPUT_LOST]
    assert harness.datacenter.network.sum_traffic_bytes()["disk-read"] == pytest.approx(40 * 20 * MIB, rel=0.01)


@pytest.mark.slow
def test_consumers_that_hold_every_worker_release_some_for_the_producers() -> None:
    harness = JobHarness(machine={"cores": 3}, per_rack=2)
    _lose_outputs_at_the_barrier(harness, _plan(reduces=40))
    assert [row for row in harness.table("fuxi.instance_ended") if row["reason"] == INPUT_LOST]


def test_batches_leave_work_for_workers_that_are_granted_later() -> None:
    """The second job starts on two free cores of 16. All 184 core seconds fit into 12 rounds, and some start-up."""
    text = """
    name: late-workers
    duration: 1m
    cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 4}}
    fuxi: {application_master: {cores: 0, memory: 0B}}
    load:
      - kind: fuxi-jobs
        order: round-robin
        arrival: {kind: constant, rate: 1/s}
        limit: 2
        jobs:
          - {kind: dag, name: a, tasks: {t: {instances: 14, time: 6s, resources: &unit {cpu: 1, memory: 1GB}}}}
          - {kind: dag, name: b, tasks: {t: {instances: 100, time: 1s, resources: *unit}}}
    """
    assert 12 < build(load_text(dedent(text))).run().metrics["fuxi.makespan_s"] < 15
