"""The Python API: its inputs, its agreement with the commands, policies of a session, and what notebooks import."""

import ast
import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any
from unittest.mock import patch

import numpy as np
import pandas as pd
import pytest
from pydantic import Field

import feitian_sim
from feitian_sim import ScenarioError
from feitian_sim.cli.main import invoke
from feitian_sim.pangu.placement import PlacementPolicy, free_servers
from feitian_sim.runtime.subsystem import Choice
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.testing.paxos import Accepted, ReplicaContext, Send
from tests.support.paths import REPOSITORY

CELL: dict[str, Any] = {
    "name": "cell",
    "duration": "60s",
    "cluster": {"racks": 5, "machines_per_rack": 2},
    "pangu": {"dataset": {"bytes": "1GB"}, "heartbeat": {"timeout": "20s"}},
    "faults": [{"kind": "machine-loss", "at": "10s", "target": {"rack": "r4", "mode": "all"}}],
}
TIMEOUT = "pangu.heartbeat.timeout"


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def from_one_end(end: int) -> type[PlacementPolicy]:
    """Classes with the same name and source text, which fill the first or the last servers."""

    class Packed(PlacementPolicy):
        def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
            return int(free_servers(view, chosen, exclude, size_bytes)[end])

    return Packed


def test_importing_the_package_imports_no_library() -> None:
    code = "import sys, feitian_sim; print([m for m in ('numpy', 'pandas', 'pydantic') if m in sys.modules])"
    assert subprocess.run([sys.executable, "-c", code], cwd=REPOSITORY, capture_output=True, text=True).stdout == "[]\n"
    assert all(getattr(feitian_sim, name).__name__ == name for name in feitian_sim.__all__)


@pytest.mark.slow
def test_a_dict_of_numpy_values_is_the_same_scenario_as_the_file() -> None:
    Path("cell.yaml").write_text(json.dumps(CELL))
    given = {
        "extends": Path("cell.yaml"),
        "duration": np.timedelta64(1, "m"),
        "cluster": {"racks": np.float32(5), "machines_per_rack": np.array(2)},
        "faults": np.array(CELL["faults"]),
    }
    results = feitian_sim.run(given, seed=np.int64(3), overrides=pd.Series({"pangu.replicas": 3.0}))
    assert invoke(["run", "cell.yaml", "--seed", "3", "--no-figures", "-o", "other"]) == 0
    assert [folder.name for folder in Path("other").glob("cell-*")] == [results.directory.name]
    assert "are lost with their data" in repr(results)
    assert "machine-loss" in feitian_sim.why(results, fact="pangu.server_dead:0").answer.splitlines()[0]
    with pytest.raises(ScenarioError, match=r"name exactly one.*for example: \w+='"):
        feitian_sim.why(results)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"cluster": {"racks": np.float64(4.5), "machines_per_rack": 2}}, r"cluster\.racks: .*whole number.*4\.5"),
        (
            {"faults": [{**CELL["faults"][0], "at": np.int8(3)}]},
            r"faults\[0\]\.at: a time needs a unit, such as 3us, 3ms, 3s",
        ),
        ({"pangu": {"replicaz": 2}}, r"pangu\.replicaz: unknown key"),
        ({"load": [{"kind": {1, 2}}]}, r"load\[0\]\.kind: .*a set has no order"),
        ({"seed": np.nan}, "seed: the value is missing"),
        ({"pangu": {"placement": lambda: 0}}, r"pangu\.placement: a value of type function"),
        ({"pangu": {"placement": "<python>.py:Path"}}, "Path was passed from a Python session and is not stored"),
    ],
)
def test_mistakes_in_a_dict_name_their_key(change: dict[str, Any], message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        feitian_sim.run(CELL | change)


@pytest.mark.release
def test_a_sweep_keeps_order_and_duplicates_and_reports_failed_points() -> None:
    points = pd.DataFrame({TIMEOUT: [35, 20.1234567891234, 20, 35, 25], "pangu.replicas": [3, 2, 2.5, 3, np.nan]})
    with pytest.warns(RuntimeWarning, match=r"1 of 5 points failed.*point 2: .*pangu\.replicas"):
        table = feitian_sim.sweep(CELL, points.set_axis(list("edcba")), units={TIMEOUT: "s"})
    assert table["point"].is_monotonic_increasing
    assert table[table["error"] != ""]["point"].tolist() == [2]
    detection = table[table["metric"] == "pangu.detection_s.max"]
    assert detection["point"].tolist() == [0, 1, 3, 4]
    # A server is declared dead one timeout after its last heartbeat.
    assert detection["value"].tolist() == pytest.approx(detection[TIMEOUT].tolist(), abs=4.9)
    assert len(list(Path(table.attrs["directory"]).rglob("DONE"))) == 3
    for command in ("verify", "resume"):
        assert invoke([command, table.attrs["directory"]]) == 0
    assert "machine-loss" in feitian_sim.why(table.attrs["directory"], fact="pangu.server_dead:0", run=2).root


@pytest.mark.slow
def test_workers_run_a_dict_and_a_grid_is_in_order() -> None:
    grid = {"pangu.replicas": np.arange(2, 4), "cluster.racks": range(5, 7)}
    table = feitian_sim.sweep(CELL, grid, jobs=2)
    assert table[list(grid)].drop_duplicates().to_numpy().tolist() == [[2, 5], [2, 6], [3, 5], [3, 6]]
    own = feitian_sim.sweep(CELL | {"sweep": grid})
    pd.testing.assert_frame_equal(table, own)


@pytest.mark.slow
def test_a_redefined_class_has_its_own_results() -> None:
    first, last = (feitian_sim.run(CELL, overrides={"pangu.placement": from_one_end(end)}) for end in (0, -1))
    assert first.directory != last.directory
    # Only the last servers are in the rack that is lost.
    assert ["pangu.repair" in results.kinds for results in (first, last)] == [False, True]
    assert not list(Path().rglob("*.py"))
    with pytest.raises(ScenarioError, match="--trust"):
        feitian_sim.why(last, fact="pangu.repair:0")
    with pytest.raises(ScenarioError, match="is not stored"):
        feitian_sim.why(last.directory, fact="pangu.repair:0", trust=True)
    assert "machine-loss" in feitian_sim.why(last, fact="pangu.server_dead:0", trust=True).root


@pytest.mark.slow
def test_objects_are_copied_and_errors_name_their_line() -> None:
    class Counting(PlacementPolicy):
        limit: int = 10**9
        calls: list[int] = Field(default_factory=list)

        def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
            self.calls.append(size_bytes)
            if len(self.calls) > self.limit:
                raise KeyError("spent")
            return int(free_servers(view, chosen, exclude, size_bytes)[0])

    policy = Counting()
    policies = [policy, Counting(limit=0), {"kind": Counting, "limit": np.float64(0)}]
    with pytest.warns(RuntimeWarning, match=r"2 of 3 points failed.*test_python_api\.py:\d+.*spent"):
        table = feitian_sim.sweep(CELL, {"pangu.placement": policies})
    assert table["pangu.placement"].unique().tolist()[:2] == ["Counting", "Counting_2"]
    assert not policy.calls
    with pytest.raises(ScenarioError, match="Counting exists only in this process, but jobs=2"):
        feitian_sim.sweep(CELL, {"pangu.placement": policies}, jobs=2)


@pytest.mark.slow
def test_assess_answers_as_the_command_does(capsys: pytest.CaptureFixture[str]) -> None:
    Path("cell.yaml").write_text(json.dumps(CELL))
    found = feitian_sim.assess(CELL, {"pangu.placement": pd.Series(["random", "rack-spread"])}, quick=True, survey=True)
    assert invoke(["assess", "cell.yaml", "--quick", "--vary", "pangu.placement=random,rack-spread"]) == 0
    assert " ".join(capsys.readouterr().out.split()).startswith(" ".join(found.answer.split()))
    assert found.layouts.loc["rack-spread", "rack_apart_ratio"] == 1
    assert {design for design, bursts in found.layouts["bursts"].items() if bursts} == {"random", "rack-spread"}


@pytest.mark.slow
def test_results_display_their_answer_first_and_escape_text() -> None:
    compared = feitian_sim.compare(CELL, {"pangu.placement": [from_one_end(0), from_one_end(-1)]}, runs=2)
    assert list(compared.values("pangu.chunks_lost")) == ["Packed", "Packed_2"]
    faults = [{"kind": "disk-fail", "rate": "30%/year", "target": {"role": "pangu.chunkserver", "mode": "all"}}]
    durable = feitian_sim.durability(CELL | {"duration": "30d", "faults": faults}, {"pangu.replicas": [2.0]}, runs=2)
    for results in (compared, durable):
        again = feitian_sim.load(results.directory)
        assert type(again) is type(results)
        assert all(paragraph in repr(again) for paragraph in results.answer.split("\n\n"))
        assert "<table" in again._repr_html_()


@pytest.mark.release
def test_check_finds_a_planted_bug_in_a_dict() -> None:
    scenario, original = {"extends": REPOSITORY / "scenarios/check/three.yaml"}, ReplicaContext.send_durable

    def send_early(self: ReplicaContext, to: int, message: Any) -> None:
        if isinstance(message, Accepted):
            self.out.append(Send(to, message, 0))
        else:
            original(self, to, message)

    passed = feitian_sim.check(scenario, seeds=2, double=0, jobs=1)
    assert passed.ok
    assert repr(passed).startswith("Passed")
    with patch.object(ReplicaContext, "send_durable", send_early):
        found = feitian_sim.check(scenario, seeds=12, seed=20, profile="amnesia", double=0, shrink=False)
        assert "FAILED" in found._repr_html_()
        (saved,) = feitian_sim.check(
            scenario, seeds=1, seed=found.failures["seed"][0], profile="amnesia", double=0
        ).shrunk
        assert saved.replay() == found.failures["invariant"][0]
    assert saved.replay() == ""


def private_names(code: str) -> list[str]:
    """The names that ``code`` takes from feitian_sim and that no documented module exports."""
    imported = re.findall(r"^\s*from (feitian_sim[\w.]*) import (\([^)]*\)|.*)", code, re.MULTILINE)
    found = re.findall(r"^\s*import (feitian_sim\.[\w.]+)", code, re.MULTILINE)
    used = [(module, name) for module, names in imported for name in re.findall(r"\w+", names)]
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "feitian_sim":
            used.append(("feitian_sim", node.attr))
    for module, name in used:
        is_documented = re.fullmatch(
            r"feitian_sim(\.pangu\.placement|\.fuxi\.scheduler\.fairness|\.testing(\.\w+)?)?", module
        )
        if not is_documented or name not in getattr(__import__(module, fromlist=[name]), "__all__", [name]):
            found.append(f"{module}.{name}")
    return found


@pytest.mark.parametrize("path", sorted(REPOSITORY.glob("notebooks/*.ipynb")), ids=lambda path: path.stem)
def test_notebooks_import_nothing_private(path: Path) -> None:
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    assert not private_names("\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"))


def test_private_names_are_found() -> None:
    code = "from feitian_sim.scenario import load\nimport feitian_sim.report\nfeitian_sim.kernel.SECOND\nfeitian_sim.run"
    assert private_names(code) == ["feitian_sim.report", "feitian_sim.scenario.load", "feitian_sim.kernel"]


@pytest.mark.slow
@pytest.mark.parametrize("choice", [choice for system in SUBSYSTEMS for choice in system.choices], ids=lambda c: c.key)
def test_every_key_for_a_policy_takes_a_class(choice: Choice) -> None:
    class Empty:
        pass

    value = [{"kind": Empty, "name": "mine", "metric": "cpu"}] if choice.key.endswith("rules") else Empty
    with pytest.raises(ScenarioError, match=rf"Empty \(.*\) does not fit {re.escape(choice.key)}"):
        feitian_sim.run(CELL, overrides={choice.key: value})


@pytest.mark.slow
def test_a_task_program_may_be_an_object() -> None:
    class Slow:
        def __init__(self, seconds: int) -> None:
            self.seconds = seconds

        def compute_ns(self, instance: Any) -> int:
            return self.seconds * 10**9

        def output_bytes(self, instance: Any) -> int:
            return 0

    def job_s(seconds: int) -> float:
        job = {"name": "job", "tasks": {"map": {"instances": 1, "program": Slow(seconds)}}}
        load = {"kind": "fuxi-jobs", "clients": 1, "limit": 1, "jobs": [job]}
        return feitian_sim.run(CELL | {"faults": [], "fuxi": {}, "load": [load]}).metrics["fuxi.job_completion_s.max"]

    assert job_s(25) - job_s(5) == pytest.approx(20, abs=1)
