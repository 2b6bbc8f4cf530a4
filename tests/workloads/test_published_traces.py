"""Traces mean what their publishers mean, and a run says which share of their work it has left out."""

from pathlib import Path

import pyarrow
import pytest
from pyarrow import parquet

import feitian_sim
from feitian_sim.kernel import GIB, SECOND, ScenarioError, Simulation
from feitian_sim.pangu.loads.mix_files import read_mix
from feitian_sim.services.oss.loads.object_requests import read_cosbench_mix
from feitian_sim.workloads.traces import Selection, TraceReading, read_jobs, read_requests
from feitian_sim.workloads.traces.account import Loss
from feitian_sim.workloads.traces.dag_names import read_name

JOBS = "duration: 20m\ncluster: {racks: 3, machines_per_rack: 2, machine: {cores: 32}}\nfuxi: {model: batched}\n"
pytestmark = pytest.mark.filterwarnings("ignore::feitian_sim.ScenarioWarning")


def format_swf(*rows: tuple[int, int, int, int, int]) -> str:
    """Each row has a job's number, submit time, run time, processors and status."""
    return "".join(
        f"{n} {at} 0 {run} {cpus} -1 -1 -1 -1 -1 {status} 1 1 -1 1 -1 -1 -1\n" for n, at, run, cpus, status in rows
    )


def read(folder: Path, kind: str, text: str, selection: Selection | None = None) -> TraceReading:
    (folder / "trace").write_text(text)
    return read_jobs(kind, [folder / "trace"], selection or Selection())


def run(folder: Path, scenario: str, load: str, text: str) -> feitian_sim.Results:
    (folder / "trace.csv").write_text(text)
    (folder / "s.yaml").write_text(f"name: s\n{scenario}load: [{{name: replay, file: trace.csv, {load}}}]\n")
    return feitian_sim.run(folder / "s.yaml", output=folder / "out")


def list_drops(results: feitian_sim.Results) -> list[tuple[str, str]]:
    return [(each.severity, each.message) for each in results.diagnostics if each.code == "trace-work-dropped"]


def test_a_cancelled_job_that_ran_holds_its_processors(tmp_path: Path) -> None:
    rows = format_swf((1, 0, 100, 8, 1), (2, 10, 300, 16, 5), (3, 20, -1, -1, 5), (4, 30, 0, 64, 5))
    results = run(tmp_path, JOBS, "kind: fuxi-trace, format: swf", rows)
    assert results.metrics["fuxi.cpu_used_ratio"] * 6 * 32 * 1200 == pytest.approx(8 * 100 + 16 * 300, rel=0.01)
    assert (results.metrics["fuxi.trace_dropped_count"], results.metrics["workloads.trace_dropped_work_ratio"]) == (2, 0)
    assert not results.warnings


WHOLE, OTHER = (1, 0, 100, 8, 1), (2, 5, 10, 1, 1)


@pytest.mark.parametrize(
    ("rows", "jobs"),
    [
        ([WHOLE, (1, 0, 60, 8, 2), (1, -1, 40, 8, 3), OTHER], 2),
        ([(1, 0, 60, 8, 2), (1, -1, 40, 8, 4), WHOLE, OTHER], 2),
        ([WHOLE, OTHER, (1, 0, 60, 8, 2), (1, -1, 40, 8, 3)], 2),
        ([(1, 0, 60, 8, 2), (1, -1, 80, 4, 3), OTHER], 2),
        ([(1, 0, 60, 8, 2), OTHER, (1, -1, 40, 8, 3)], 3),
        ([(1, 0, 60, 8, 2), (1, -1, 40, 8, 3), OTHER, WHOLE], 2),
    ],
)
def test_the_parts_of_a_job_count_once(tmp_path: Path, rows: list[tuple[int, int, int, int, int]], jobs: int) -> None:
    reading = read(tmp_path, "swf", format_swf(*rows))
    assert len({job.name for job in reading.jobs}) == jobs
    assert sum(job.instances * job.tasks[0].duration_ns for job in reading.jobs) == 810 * SECOND
    assert (reading.account.rows, sum(loss.work for loss in reading.account.losses.values())) == (len(rows), 0)


def test_a_job_of_parts_needs_a_submit_time(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=r"trace:2: field 2 \(submit time\) is -1 in the first part"):
        read(tmp_path, "swf", format_swf(WHOLE, (2, -1, 40, 8, 3)))


def test_the_work_beyond_a_limit_is_counted(tmp_path: Path) -> None:
    account = read(tmp_path, "swf", format_swf(*((n, n, 10, n, 1) for n in range(1, 6))), Selection(limit=2)).account
    assert (account.kept_work, account.losses) == (30, {"beyond the limit of jobs": Loss("selection", 3, 0, 120)})


def test_what_comes_after_the_run_is_a_note(tmp_path: Path) -> None:
    results = run(tmp_path, JOBS, "kind: fuxi-trace, format: swf", format_swf((1, 0, 100, 6, 1), (2, 9000, 100, 4, 1)))
    message = "workload replay leaves out 40 % of the core time in its file: after the end of the run (1 row, 40 %)"
    assert list_drops(results) == [("note", message)]
    assert results.metrics["workloads.trace_dropped_work_ratio"] == 0.4


def test_a_job_that_cannot_run_is_also_weighed_against_the_replayed_part(tmp_path: Path) -> None:
    rows = format_swf((1, 0, 20, 10, 1), (2, 1, 1, 200, 1), (3, 9000, 3960, 10, 1))
    ((severity, message),) = list_drops(run(tmp_path, JOBS, "kind: fuxi-trace, format: swf", rows))
    assert severity == "warning"
    assert message.endswith("than the cluster has (1 row, 0.5 %). Of what arrives in the run, 50 % cannot run")


def test_unusable_rows_get_a_warning_with_their_work(tmp_path: Path) -> None:
    rows = "M1,1,j_1,1,Terminated,100,200,100,0.3\nM1,2,j_2,1,Failed,100,400,50,0.3\nM1,2,j_3,1,Running,100,0,50,0.3\n"
    message = (
        "workload replay leaves out at least 75 % of the core time in its file: status Failed (1 row, 75 %); "
        "status Running (1 row, share unknown)"
    )
    assert list_drops(run(tmp_path, JOBS, "kind: fuxi-trace, format: alibaba-2018", rows)) == [("warning", message)]


@pytest.mark.parametrize(
    ("sections", "load", "rows"),
    [
        ("", "kind: block-trace, format: msr", "0,h,0,Read,0,4096,1\n9000000000,h,0,Read,0,12288,1\n"),
        ("fuxi: {}\nots: {workers: 2}\noss: {}\n", "kind: object-trace", "0,GET,a,200,100\n900,GET,b,200,300\n"),
    ],
)
def test_the_work_of_requests_is_their_bytes(tmp_path: Path, sections: str, load: str, rows: str) -> None:
    results = run(tmp_path, "duration: 8s\ncluster: {racks: 4, machines_per_rack: 2}\npangu: {}\n" + sections, load, rows)
    message = "workload replay leaves out 75 % of the bytes in its file: after the end of the run (1 row, 75 %)"
    assert list_drops(results) == [("note", message)]


def test_an_instance_without_an_end_lives_until_the_last_arrival(tmp_path: Path) -> None:
    (tmp_path / "vms.csv").write_text("a,0,1,2,4,0,0,1\nb,300,2,4,4,100,100,0\n")
    account = read_requests("azure-vm", tmp_path / "vms.csv", Selection(start_ns=SECOND)).account
    assert (account.kept_work, account.losses["before the window"].work) == (400, 600)


def test_tasks_with_a_stage_in_their_names_wait_for_each_other(tmp_path: Path) -> None:
    names = ("M7_Stg3", "R9_7_Stg4", "J10_7_9_Stg4")
    rows = "".join(f"{name},2,j_1,1,Terminated,100,200,100.0,0.39\n" for name in names)
    results = run(tmp_path, JOBS, "kind: fuxi-trace, format: alibaba-2018", rows)
    assert 300 <= results.metrics["fuxi.job_completion_s.mean"] <= 310


@pytest.mark.parametrize("stage", ["_S", "_Stg", "_Stg12"])
def test_a_name_that_is_cut_in_its_stage_has_all_its_parents(stage: str) -> None:
    name = "J" * (9 - len(stage)) + "99" + "".join(f"_{parent}" for parent in range(10, 23)) + stage
    assert len(name) == 50
    assert read_name(name).parents == tuple(range(10, 23))


def test_swim_may_have_paths_and_empty_columns(tmp_path: Path) -> None:
    reading = read(tmp_path, "swim", "job0\t1\t1\t200\t0\t10\tinputPath1\t\t\njob1\t3\t2\t900\t50\t3\tinputPath2\t\t\n")
    assert [job.tasks[0].input_path for job in reading.jobs] == ["inputPath1", "inputPath2"]
    assert (reading.account.measure, reading.account.kept_work) == ("bytes", 200 + 10 + 900 + 50 + 3)


@pytest.mark.parametrize("memory", [8 << 10, 8 << 20])
def test_opendc_has_memory_in_mib_or_kib(tmp_path: Path, memory: int) -> None:
    task = {"id": 1, "submission_time": 0, "duration": 9, "cpu_count": 2, "cpu_capacity": 1.0, "mem_capacity": memory}
    parquet.write_table(pyarrow.Table.from_pylist([task]), tmp_path / "tasks.parquet")
    parquet.write_table(pyarrow.table({"id": [1], "duration": [9], "cpu_usage": [1.0]}), tmp_path / "fragments.parquet")
    assert read_requests("opendc", tmp_path / "tasks.parquet").requests[0].memory_bytes == 8 * GIB


def test_a_composite_operation_of_filebench_is_refused(tmp_path: Path) -> None:
    (tmp_path / "w.f").write_text("define flowop name=both\n{\n  flowop read name=r,iosize=4k\n}\n")
    with pytest.raises(ScenarioError, match="flowop read name=r,iosize=4k is outside a thread"):
        read_mix(tmp_path / "w.f")


COSBENCH = """<workload><workflow>
<workstage name="prepare">
  <work config="containers=r(1,1);objects=r(1,2);sizes=c(4)KB" type="prepare" workers="1"/>
  <work type="prepare" workers="1"><operation type="prepare" config="containers=c(1);objects=c(5);sizes=c(1)MB"/></work>
</workstage>
<workstage name="main">
  <work workers="9" config="containers=c(1)"><operation type="read" config="objects=u(1,2)"/></work>
  <work workers="1">
    <operation ratio="100" type="write" division="none" config="containers=c(1);objects=s(7,9);sizes=c(8)MB"/>
  </work>
</workstage>
<workstage><work workers="10"><operation type="read" config="containers=c(1);objects=c(5)"/></work></workstage>
</workflow></workload>"""


def test_cosbench_weighs_works_by_their_workers_and_each_has_its_sizes(tmp_path: Path) -> None:
    path, stream = tmp_path / "w.xml", Simulation(seed=1).stream("test")
    path.write_text(COSBENCH)
    source = read_cosbench_mix(path)
    name, sizes = source.draw_initial_objects(1, stream)
    assert {int(name(position)): size for position, size in enumerate(sizes)} == {1: 4000, 2: 4000, 5: 10**6}
    puts = [request.size_bytes for _ in range(2000) if (request := source.draw(stream)).op == "put"]
    assert set(puts) == {8 * 10**6}
    assert len(puts) == pytest.approx(200, abs=3 * (2000 * 0.1 * 0.9) ** 0.5)
    mix, account = read_mix(path)
    assert (mix.read, mix.write) == (0.9, 0.1)
    assert (account.kept_work, account.losses) == (1000, {"in a later stage": Loss("file", 1, 0, 1000)})
