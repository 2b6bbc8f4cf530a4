"""Commands use all cores that memory allows, and their results do not depend on the number of processes."""

import json
import os
import select
from contextlib import closing
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.runs.executors import InProcessEngine, LocalEngine, map_in_workers
from feitian_sim.experiments.runs.progress import ACTIVITY
from feitian_sim.experiments.runs.task import DocumentTask, ScenarioSpec
from feitian_sim.experiments.studies.runner import _Runner
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.memory_limits import MemoryLimit
from feitian_sim.scenario import load
from tests.support.timing import HANG_TIMEOUT_S

pytestmark = pytest.mark.slow


#: Three racks can rebuild a rack with two replicas, but only a machine with three, whose capacity is then marked.
DESIGNS = """\
name: designs
duration: 30m
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: {capacity: 4GB}}}
pangu: {model: batched, dataset: {bytes: 2GB}}
"""


@pytest.fixture(autouse=True)
def _four_cores(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, large_machine: None) -> None:
    monkeypatch.setenv("PYTHON_CPU_COUNT", "4")
    monkeypatch.chdir(tmp_path)
    Path("designs.yaml").write_text(DESIGNS)


@pytest.fixture
def batches(monkeypatch: pytest.MonkeyPatch) -> list[tuple[int, int]]:
    """The processes and the tasks of each batch for local workers. The tasks are executed in this process."""
    found = []

    def outcomes(engine: LocalEngine, tasks: Any) -> Any:
        found.append((engine.jobs, len(tasks)))
        return InProcessEngine().run_tasks(tasks)

    monkeypatch.setattr(LocalEngine, "run_tasks", outcomes)
    return found


@pytest.mark.parametrize(
    ("options", "memory_gib", "expected"),
    [
        ("--runs 2", 64, [(4, 2)]),
        ("--set baseline=true", 64, [(4, 2)]),
        ("--runs 2 -j 3", 64, [(3, 2)]),
        ("--runs 2 -j 1", 64, []),
        ("", 64, []),
        ("--runs 2", 1, [(2, 2)]),
        ("--runs 2", 0.6, []),
    ],
)
def test_the_number_of_processes(options, memory_gib, expected, queue, batches, limit_memory, capsys) -> None:
    limit_memory(MemoryLimit(int(memory_gib * 2**30), "this machine"))
    assert invoke(["run", str(queue), "--no-figures", "--json", *options.split()]) is ExitCode.DONE
    assert batches == expected
    assert "memory" not in capsys.readouterr().err


def test_python_uses_one_process(queue: Path, batches: list[tuple[int, int]]) -> None:
    feitian_sim.run(queue, runs=2)
    assert batches == []


def test_all_designs_start_at_once(batches: list[tuple[int, int]]) -> None:
    command = "assess designs.yaml --quick --no-figures --set pangu.replicas=2 --vary pangu.repair.rate=10MB/s,50MB/s"
    assert invoke(command.split()) is ExitCode.DONE
    assert batches == [(4, 2)]


def _read_document(command: str, capsys: pytest.CaptureFixture[str]) -> tuple[dict[str, Any], list[str]]:
    """Return the JSON document of a command without its folder, and the warnings that it prints."""
    invoke([*command.split(), "--json", "--quiet"])
    printed = capsys.readouterr()
    warnings = [line for line in printed.err.splitlines() if line.startswith("warning")]
    return json.loads(printed.out) | {"directory": ""}, warnings


def test_a_table_and_its_warnings_do_not_depend_on_the_processes(capsys: pytest.CaptureFixture[str]) -> None:
    command = "assess designs.yaml --quick --no-figures --vary pangu.replicas=3,2,7,8"
    document, warnings = _read_document(f"{command} -j 1 -o one", capsys)
    assert _read_document(f"{command} -o all", capsys) == (document, warnings)
    assert len(warnings) > 1
    # The first design is assessed at the level that only the second can rebuild.
    assert document["assumptions"]["reserved_level"] == "rack"
    assert document["columns"][0]["assessments"][0]["room"]["failure"] is not None


def test_validations_do_not_depend_on_the_processes(queue: Path, capsys: pytest.CaptureFixture[str], monkeypatch) -> None:
    quantity = {
        "quantity": "waiting time",
        "metric": "workloads.request_wait_s.mean",
        "published": "400ms",
        "tolerance": {"relative": "50%"},
        "class": "analytic",
        "source": "0.8 / (10/s - 8/s)",
    }
    section = json.dumps({"source": "M/M/1", "quantities": [quantity]})
    for name in "abc":
        Path(f"{name}.yaml").write_text(
            f"{queue.read_text().replace('name: queue', f'name: {name}')}validation: {section}\n"
        )
    alone = _read_document("validate a.yaml b.yaml c.yaml -j 1", capsys)
    assert [row["name"] for row in alone[0]["rows"]] == ["a", "b", "c"]
    # Only workers can then simulate.
    monkeypatch.delattr("feitian_sim.experiments.validation.validate.run_once")
    assert _read_document("validate a.yaml b.yaml c.yaml", capsys) == alone


def test_the_status_shows_what_a_worker_is_doing(queue: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shown = []
    describe = _Runner._describe_progress
    monkeypatch.setattr(_Runner, "_describe_progress", lambda runner: shown.append(ACTIVITY.part) or describe(runner))
    assert invoke(["run", str(queue), "--runs", "2", "--no-figures"]) is ExitCode.DONE
    assert "simulating" in shown[-1]
    assert not ACTIVITY.part


def test_the_error_of_a_worker_is_raised_after_the_earlier_results() -> None:
    results = map_in_workers(int, ["1", "2", "three", "4"], jobs=2)
    assert [next(results), next(results)] == [1, 2]
    with pytest.raises(ValueError, match="three"):
        next(results)


@pytest.mark.slow
def test_fail_fast_does_not_wait_for_the_earlier_results() -> None:
    with pytest.raises(ValueError, match="non-negative"):
        next(map_in_workers(partial(select.select, [], [], []), [HANG_TIMEOUT_S, -1], jobs=2, fail_fast=True))


@pytest.mark.slow
def test_a_killed_worker_ends_a_map_over_endless_items() -> None:
    with pytest.raises(EnvironmentFailure, match="a worker process was killed"):
        next(map_in_workers(os._exit, count(1), jobs=2))


def test_a_bug_in_a_task_is_raised_as_without_workers(queue: Path, tmp_path: Path) -> None:
    # `divmod` takes two arguments, and is given three.
    task = DocumentTask(ScenarioSpec.of(load(queue)), tmp_path / "task", "bug", "bug.json", compute=divmod)
    for engine in (InProcessEngine(), LocalEngine(2)):
        with closing(engine), pytest.raises(TypeError, match="divmod"):
            list(engine.run_tasks({0: task}))
