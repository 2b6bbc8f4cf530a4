"""The trust boundary of SECURITY.md: which commands execute a scenario's code, and which files a replay may read."""

import ast
import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
import pandas as pd
import pytest

import feitian_sim
from feitian_sim.cli import dayu, main
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import feitian, invoke
from feitian_sim.experiments.runs.task import run_task
from feitian_sim.experiments.studies.study import SOURCE, build_study
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.scenario import build, load
from feitian_sim.trust import Trust, use_trust
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.opendc import read_opendc
from tests.support.dayu.tiny_rollout import tiny_rollout
from tests.support.paths import REPOSITORY, TEST_DATA

CASE = TEST_DATA / "robustness" / "lint-runs-code.yaml"
SECURITY = REPOSITORY / "SECURITY.md"
PLACED = """\
name: placed
duration: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1}}
pangu: {placement: 'mine.py:Mine', dataset: {bytes: 64MiB, file_size: 64MiB}}
faults: [{kind: machine-slow, at: 100ms, duration: 100ms, factor: 2, target: {machine: r0/m0}}]
"""
MINE = """\
from pathlib import Path
from feitian_sim.pangu.placement.rack_spread import RackSpreadPlacement

Path({marker!r}).touch()

class Mine(RackSpreadPlacement):
    pass
"""
TRACED = "name: traced\nduration: 1s\ncluster: {racks: 2, machines_per_rack: 2}\nload: [{kind: flows, file: flows.csv}]\n"
FLOWS = "id,start_s,src,dst,bytes\n0,0,0,1,1000000\n"

# Every command is in exactly one of these tables. A word in braces is a folder of the fixture `hostile`.
SIMULATES = {
    *("run", "estimate", "compare", "sweep", "sensitivity", "assess", "durability", "check", "validate"),
    *("dayu apply", "dayu rollback", "dayu serve"),
}
READS_SCENARIO = {"lint", "show", "dayu plan", "dayu status"}
REPLAYS = {
    "verify": "{run} -q",
    "why": "{run} --fact faults.started:0 -q",
    "diff": "{run} {other} -q",
    "resume": "{compare} -q --no-figures",
    "export perfetto": "{run} -q",
    "export sequence": "{run} -q",
}
READS_RESULTS = {
    "status": "{compare}",
    "report": "{run}",
    "explore": "{run} --no-open",
    "export wfformat": "{run}",
}
NO_INPUT = {"list", "explain", "schema", "init", "doctor", "completion"}
READS_DUMPS = {f"import {kind}" for kind in ("ceph", "hdfs", "kubernetes", "fio")}


def commands(group: click.Group = feitian, prefix: str = "") -> Iterator[tuple[str, click.Command]]:
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        assert command is not None
        if isinstance(command, click.Group):
            yield from commands(command, f"{prefix}{name} ")
        else:
            yield prefix + name, command


def with_code(folder: Path) -> tuple[Path, Path]:
    """A scenario that names code, and the file that the code creates when it is executed."""
    (folder / "mine.py").write_text(MINE.format(marker=str(folder / "marker")))
    (folder / "placed.yaml").write_text(PLACED)
    return folder / "placed.yaml", folder / "marker"


def edit_json(path: Path, **changes: Any) -> None:
    path.write_text(json.dumps(json.loads(path.read_text()) | changes))


@pytest.fixture(scope="module")
def originals(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Results of a scenario with code. In the comparison, only a value of the axis names it."""
    root = tmp_path_factory.mktemp("trust")
    scenario, _ = with_code(root)
    for name, arguments in {
        "run": ["run", "--events"],
        "other": ["run", "--events", "--set=faults[0].at=200ms"],
        "compare": ["compare", "--set=pangu.placement=random", "--vary=pangu.placement=random,mine.py:Mine", "--runs=2"],
    }.items():
        assert invoke([*arguments, str(scenario), "-o", str(root / name), "-q", "--no-figures"]) == ExitCode.DONE
    return root


@pytest.fixture
def hostile(originals: Path, tmp_path: Path) -> dict[str, Path]:
    """Fresh copies of the results folders, and the marker file, which does not exist."""
    (originals / "marker").unlink(missing_ok=True)
    folders = {name: next((originals / name).glob("placed-*")) for name in ("run", "other", "compare")}
    copies = {name: Path(shutil.copytree(folder, tmp_path / name / folder.name)) for name, folder in folders.items()}
    return copies | {"marker": originals / "marker"}


def call(name: str, arguments: str, folders: dict[str, Path]) -> ExitCode:
    return invoke([*name.split(), *(word.format(**folders) for word in arguments.split())])


def test_lint_runs_code(capsys: pytest.CaptureFixture[str]):
    """The file prints a line when it is executed, and has no class: 0 lines and exit code 0; with --trust 1 and 2."""
    for command in ("lint", "show"):
        assert invoke([command, str(CASE)]) == ExitCode.DONE
        shown = "".join(capsys.readouterr())
        assert "foreign code has run" not in shown
        assert f"{CASE}:6:20: note: lint_runs_code.py:Mine was not checked" in shown
        assert invoke([command, "--trust", str(CASE)]) == ExitCode.REJECTED
        assert capsys.readouterr().out.count("foreign code has run") == 1


def test_every_command_is_classified():
    """A new command has to be added to one of the tables above, and to SECURITY.md."""
    found = dict(commands())
    assert sorted(found) == sorted([*SIMULATES, *READS_SCENARIO, *REPLAYS, *READS_RESULTS, *NO_INPUT, *READS_DUMPS])
    levels = main.TRUST | {f"dayu {name}": level for name, level in dayu.TRUST.items()}
    assert levels == dict.fromkeys(SIMULATES, Trust.NAMED) | dict.fromkeys(READS_SCENARIO, Trust.READ)
    with_option = {name for name, command in found.items() if any(param.name == "trust" for param in command.params)}
    assert with_option == {"lint", "show", *REPLAYS}


def documented_commands() -> dict[str, tuple[str, str]]:
    """What the table in SECURITY.md says about code and about files, for each command. The last row is the default."""
    rows = [
        line.strip("| ").split(" | ") for line in SECURITY.read_text(encoding="utf-8").splitlines() if line[:2] == "| "
    ]
    documented = {name: (rows[-1][1], rows[-1][2]) for name, _ in commands()}
    for names, code, files in rows[1:]:
        # A comparison of folders reads no scenario: see `test_reading_results_executes_nothing`.
        for name in re.findall(r"`([a-z ]+)(?: FILE)?`", names):
            matches = [command for command in documented if f"{command} ".startswith(f"{name} ")]
            assert matches, f"SECURITY.md lists `{name}`, which is no command"
            documented |= dict.fromkeys(matches, (code, files))
    return documented


def test_the_table_in_security_md_agrees_with_the_code():
    levels = main.TRUST | {f"dayu {name}": level for name, level in dayu.TRUST.items()}
    documented = documented_commands()
    for name, command in commands():
        (code, files), level = documented[name], levels.get(name, Trust.NONE)
        assert code.startswith("Executed") == (level >= Trust.NAMED), name
        assert code.startswith("Only parsed") == (level == Trust.READ), name
        assert files.startswith("Read from anywhere") == (level >= Trust.READ), name
        assert ("`--trust`" in code) == any(param.name == "trust" for param in command.params), name


def test_security_md_names_every_function_of_the_api():
    (item,) = re.findall(r"- In Python, .*?\n-", SECURITY.read_text(encoding="utf-8"), re.DOTALL)
    functions = {name for name in feitian_sim.__all__ if name.islower() and name[0] != "_"} - {"paper_style", "handles"}
    assert functions <= set(re.findall(r"`(?:feitian_sim\.)?(\w+)`", item))


@pytest.mark.slow
def test_only_known_modules_can_execute_code():
    """Of these, only scenario/plugins/loader.py is given anything from a scenario."""
    dangerous = {"exec", "eval", "__import__", "import_module", "entry_points", "exec_module", "runpy", "pickle"}
    dangerous |= {"read_pickle", "allow_pickle", "marshal"}
    package = Path(feitian_sim.__file__).parent
    mentioned = re.compile(rf"\b({'|'.join(dangerous)})\b")
    found = set()
    for file in package.rglob("*.py"):
        text = file.read_text(encoding="utf-8")
        for node in ast.walk(ast.parse(text)) if mentioned.search(text) else ():
            if dangerous & {getattr(node, field, None) for field in ("id", "attr", "name", "module", "arg")}:
                found.add(file.relative_to(package).as_posix())
    assert found <= {
        "__init__.py",  # Imports the modules of the Python API, from a fixed list.
        *(
            "scenario/plugins/loader.py",
            "scenario/reference/glossary.py",
            "cli/main.py",
            "runtime/subsystem.py",
            "kernel/record.py",
        ),
        *("kernel/facts.py", "checking/determinism_guard.py"),
        "scenario/plugins/transfer.py",  # Copies the state of plug-ins that already run, in memory.
    }


@pytest.mark.slow
@pytest.mark.parametrize("name", REPLAYS)
def test_a_replay_executes_code_only_with_trust(name: str, hostile: dict[str, Path], capsys: pytest.CaptureFixture[str]):
    if name == "export perfetto":
        pytest.importorskip("perfetto")
    assert call(name, REPLAYS[name], hostile) == ExitCode.REJECTED
    assert "mine.py:Mine is Python code, which this command would execute: pass --trust" in capsys.readouterr().err
    assert not hostile["marker"].exists()
    assert call(name, f"{REPLAYS[name]} --trust", hostile) == (ExitCode.FAILED if name == "diff" else ExitCode.DONE)
    assert "executing the scenario's code in" in capsys.readouterr().err
    assert hostile["marker"].exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "arguments"),
    [*READS_RESULTS.items(), ("compare", "{run} {other}"), ("dayu status", "{run}"), ("dayu rollback", "{run}")],
)
def test_reading_results_executes_nothing(name: str, arguments: str, hostile: dict[str, Path]):
    assert call(name, arguments, hostile) in (ExitCode.DONE, ExitCode.REJECTED)
    assert feitian_sim.load(hostile["run"]).digest
    assert not hostile["marker"].exists()


@pytest.mark.slow
def test_code_on_an_axis_of_the_manifest_is_listed(hostile: dict[str, Path], capsys: pytest.CaptureFixture[str]):
    edit_json(
        hostile["compare"] / "manifest.json",
        axes={"pangu.placement": ["mine.py:Mine", "/else/where.py:Other"]},
        resolved_overrides=[],
    )
    assert call("verify", "{compare}", hostile) == ExitCode.REJECTED
    assert capsys.readouterr().err.count("is Python code") == 2
    assert not hostile["marker"].exists()


@pytest.mark.slow
def test_the_orders_of_a_rollout_folder_cannot_name_code(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    _, marker = with_code(tmp_path)
    arguments = ["dayu", "apply", str(tiny_rollout(tmp_path)), "-o", str(tmp_path), "-q", "--no-figures", "--step"]
    assert invoke(arguments) == ExitCode.DONE
    edit_json(tmp_path / "tiny.rollout" / "rollout.json", overrides=["pangu={placement: 'mine.py:Mine'}"])
    assert invoke([*arguments, "--answer", "go"]) == ExitCode.REJECTED
    assert "rollout.json is damaged" in capsys.readouterr().err
    assert not marker.exists()


def test_lint_checks_everything_else(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    scenario, marker = with_code(tmp_path)
    (tmp_path / "child.yaml").write_text("extends: placed.yaml\nseed: x\nsweep: {pangu.placement: ['b.py:B']}\n")
    assert invoke(["lint", str(tmp_path / "child.yaml"), "--json"]) == ExitCode.REJECTED
    rows = json.loads(capsys.readouterr().out)["problems"]
    assert [(row["level"], row["line"]) for row in rows] == [("error", 2), ("note", 3), ("note", 4)]
    with use_trust(Trust.READ):
        parsed = load(scenario)
    with pytest.raises(ScenarioError, match="was not imported"):
        build(parsed)
    assert not marker.exists()
    assert parsed.config_hash == load(scenario).config_hash


@pytest.mark.slow
def test_code_is_announced_once_and_before_it_runs(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    scenario, _ = with_code(tmp_path)
    (tmp_path / "beside.py").write_text("import sys\nsys.stderr.write('running\\n')\n")
    (tmp_path / "mine.py").write_text((tmp_path / "mine.py").read_text() + "import beside\n")
    notes = [f"note: executing the scenario's code in {tmp_path / name}" for name in ("mine.py", "beside.py")]
    arguments = ["sweep", str(scenario), "--set=pangu.replicas=2,3", "-o", str(tmp_path), "-q", "--no-figures"]
    for run in (lambda: invoke(arguments), lambda: feitian_sim.run(scenario, output=tmp_path)):
        run()
        lines = capsys.readouterr().err.splitlines()
        assert lines[:3] == [*notes, "running"]
        assert [line for line in lines if "executing" in line] == notes


def test_a_worker_has_the_trust_level_of_its_parent(tmp_path: Path):
    scenario, marker = with_code(tmp_path)
    study = build_study("sweep", scenario, (), {"pangu.replicas": ("2",)}, None, None, ())
    marker.unlink()
    with use_trust(Trust.NONE):
        task = study.create_tasks(tmp_path)[0]
    assert "pass --trust" in str(run_task(task))
    assert not marker.exists()


@pytest.fixture
def traced(tmp_path: Path) -> Path:
    """A scenario with an input file beside it."""
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "flows.csv").write_text(FLOWS)
    (tmp_path / "own" / "traced.yaml").write_text(TRACED)
    return tmp_path / "own" / "traced.yaml"


@pytest.mark.slow
@pytest.mark.parametrize("name", ["flows.csv", "../own/flows.csv"])
def test_ordinary_results_replay_anywhere_without_trust(name: str, traced: Path, tmp_path: Path):
    traced.write_text(TRACED.replace("flows.csv", name))
    run = feitian_sim.run(traced, output=tmp_path).directory
    study = feitian_sim.compare(traced, {"cluster.machine.cores": [1, 2]}, runs=2, output=tmp_path).directory
    shutil.rmtree(traced.parent)
    next(study.rglob("DONE")).unlink()
    assert invoke(["resume", str(study), "-q", "--no-figures"]) == ExitCode.DONE
    assert invoke(["verify", str(run), str(study), "-q"]) == ExitCode.DONE


@pytest.mark.slow
@pytest.mark.parametrize("way", ["base_dir", "data_dirs", "absolute", "parent", "link", "linked folder", "extends"])
def test_a_file_outside_is_read_only_with_trust(
    way: str, traced: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    run = feitian_sim.run(traced, output=tmp_path).directory
    resolved, outside = run / "scenario.resolved.yaml", traced.with_name("flows.csv")
    shutil.rmtree(run / "inputs")
    edit_json(run / "manifest.json", base_dir=str(run), files={})
    if way in ("base_dir", "data_dirs"):
        edit_json(run / "manifest.json", **{way: str(traced.parent) if way == "base_dir" else [str(traced.parent)]})
    elif way == "link":
        (run / "flows.csv").symlink_to(outside)
    elif way == "linked folder":
        (run / "inputs").symlink_to(traced.parent)
    elif way == "extends":
        shutil.copy(outside, run)
        resolved.write_text(f"extends: {traced}\n")
    else:
        name = str(outside) if way == "absolute" else "../own/flows.csv"
        resolved.write_text(resolved.read_text().replace("flows.csv", name))
    assert invoke(["verify", str(run), "-q"]) == ExitCode.REJECTED
    if "link" not in way:
        assert f"{'traced.yaml' if way == 'extends' else 'flows.csv'} is outside the results" in capsys.readouterr().err
        # The run is repeated, and only the edits above are reported.
        assert invoke(["verify", str(run), "-q", "--trust", "--json"]) == ExitCode.FAILED
        verification = json.loads(capsys.readouterr().out)
        assert verification["runs"][0]["same"]
        assert set(verification["changed_files"]) <= {"manifest.json", resolved.name}


def test_a_plan_cannot_point_at_a_scenario_outside(traced: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    study = feitian_sim.compare(traced, {"cluster.machine.cores": [1, 2]}, runs=2, output=tmp_path).directory
    (study / SOURCE).unlink()
    assert invoke(["resume", str(study), "-q", "--no-figures"]) == ExitCode.REJECTED
    assert f"{traced} is outside the folder: pass --trust" in capsys.readouterr().err
    assert invoke(["resume", str(study), "-q", "--no-figures", "--trust"]) == ExitCode.DONE


def test_the_second_file_of_an_opendc_trace_is_an_input(traced: Path, tmp_path: Path):
    """The reader derives its name. It is copied with the first, and a link in its place is not followed."""
    tasks, fragments = traced.with_name("tasks.parquet"), traced.with_name("fragments.parquet")
    columns = ("id", "submission_time", "duration", "cpu_count", "cpu_capacity", "mem_capacity", "cpu_usage")
    for file in (tasks, tmp_path / "outside.parquet"):
        pd.DataFrame({column: [1] for column in columns}).to_parquet(file)
    fragments.symlink_to(tmp_path / "outside.parquet")
    traced.write_text(
        TRACED.replace("kind: flows, file: flows.csv", "kind: instance-packing, format: opendc, file: tasks.parquet")
    )
    assert set(load(traced).portable_inputs) == {tasks.name, fragments.name}
    with use_trust(Trust.NONE), pytest.raises(ScenarioError, match=r"fragments\.parquet is outside"):
        next(read_opendc(tasks, TraceAccount()))


def test_a_data_folder_needs_no_trust(traced: Path, tmp_path: Path):
    flows = traced.with_name("flows.csv")
    with use_trust(Trust.NONE):
        for name in ("flows.csv", str(flows)):
            assert find_data_file(name, tmp_path / "results", [traced.parent]) == flows
