"""What the runner guarantees, for every entry of the table of kinds and with non-default parameters."""

import json
import re
import shutil
import signal
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from importlib.util import find_spec
from pathlib import Path
from typing import Any, NamedTuple

import pytest

import feitian_sim
from feitian_sim.api.functions import RESULT_TYPES
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.kinds import KINDS, import_kind
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.results.ownership import is_presentation, list_user_files
from feitian_sim.experiments.runs import executors, run_folder
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.studies import reuse, runner
from feitian_sim.experiments.studies.basis import Basis, group_diagnostics
from feitian_sim.experiments.studies.request import read_plan
from feitian_sim.experiments.studies.retired import RETIRED_KINDS
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_degraded, dump_diagnostics
from feitian_sim.report.build import attach_diagnostics, build_report
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.formats.notebook import format_cell
from feitian_sim.report.formats.terminal import format_screen, format_summary
from feitian_sim.report.model import Priority

QUEUE = """\
name: queue
duration: 20s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
load: [{kind: requests, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 100ms}}]
faults: [{kind: machine-slow, at: 1h, duration: 1s, factor: 2, target: {machine: r0/m0}}]
expect: [workloads.request_response_s.mean < 180ms]
"""
CELL = """\
name: cell
duration: 1h
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: hdd-2tb}}
pangu: {chunk_size: 1GiB, dataset: {bytes: 8GiB, file_size: 1GiB}}
faults: [{kind: machine-loss, rate: 50%/year, replace_after: 3d, target: {role: pangu.chunkserver, mode: all}}]
durability: {method: counting, precision: 0.2, cycles: 200}
"""
USABLE = "design.usable_bytes"
CORES, MEAN = "cluster.machine.cores", "workloads.request_response_s.mean"


@dataclass(frozen=True)
class Case:
    """One study, as a command and as a call. ``fact`` is a kind of fact that its runs have; "" if they store none."""

    scenario: str
    command: str
    call: Callable[..., Any]
    fact: str


CASES = {
    "run": Case(
        QUEUE, "run --runs 3 --baseline --events",
        lambda path, **more: feitian_sim.run(path, runs=3, baseline=True, **more), "hardware.request",
    ),
    "sweep": Case(
        QUEUE, f"sweep --set {CORES}=1,2 --runs 2",
        lambda path, **more: feitian_sim.load(
            feitian_sim.sweep(path, {CORES: [1, 2]}, runs=2, **more).attrs["directory"]
        ),
        "hardware.request",
    ),
    "compare": Case(
        QUEUE,
        f"compare --vary {CORES}=1,2 --runs 2 --baseline 2 --objective {MEAN} --precision 1% --of {MEAN} --max-runs 4",
        lambda path, **more: feitian_sim.compare(
            path, {CORES: [1, 2]}, runs=2, baseline="2", objective=MEAN, precision=0.01, of=MEAN, max_runs=4, **more
        ),
        "hardware.request",
    ),
    "assess": Case(
        CELL.replace("bytes: 8GiB", "bytes: 8GiB, growth: 1%/month") + f"show: [{USABLE}]\nfuxi: {{}}\n",
        f"assess --vary pangu.replicas=1,2 --incidents disk --quick --all --baseline 2 --objective {USABLE} "
        "--buy-for 1month --buy racks",
        lambda path, **more: feitian_sim.assess(
            path, {"pangu.replicas": [1, 2]}, incidents="disk", quick=True, survey=True, baseline="2", objective=USABLE,
            buy_for="1month", buy="racks", **more,
        ),
        "",
    ),
    "sensitivity": Case(
        QUEUE, f"sensitivity --metric {MEAN} --key {CORES} --runs 2 --max-runs 4",
        lambda path, **more: feitian_sim.sensitivity(path, metric=MEAN, keys=CORES, runs=2, max_runs=4, **more),
        "hardware.request",
    ),
    "durability": Case(
        CELL, "durability --vary pangu.replicas=2,3 --runs 2 --target 1",
        lambda path, **more: feitian_sim.durability(path, {"pangu.replicas": [2, 3]}, runs=2, target=1, **more),
        "faults.started",
    ),
}  # fmt: skip
FAST = ("run", "sweep", "compare")
EVERY_KIND = [kind if kind in FAST else pytest.param(kind, marks=pytest.mark.slow) for kind in KINDS]


class Killed(BaseException):
    """Stands for SIGKILL, together with a runner that cannot clean up."""


class Site:
    """The scenario of one case, and the commands on it."""

    def __init__(self, kind: str, root: Path, capsys: pytest.CaptureFixture[str]) -> None:
        self.case, self.root, self._capsys = CASES[kind], root, capsys
        # Warnings name the file, so it has the same path in all tests of a process.
        self.path = root.parent / f"{kind}-scenario.yaml"
        self.path.write_text(self.case.scenario)
        self.stderr = ""

    def arguments(self, output: str) -> list[str]:
        return [*self.case.command.split(), str(self.path), "--seed", "5", "-o", str(self.root / output)]

    def invoke(self, arguments: list[str], *more: str) -> dict[str, Any]:
        """Return the JSON document of a command, with its exit code."""
        code = invoke([*arguments, "--json", "-q", "--no-figures", *more])
        stdout, self.stderr = self._capsys.readouterr()
        assert stdout, self.stderr
        return json.loads(stdout) | {"exit_code": code}

    def kill(self, output: str) -> Path:
        """Kill the command after its first task, and return the folder that is left."""
        with pytest.MonkeyPatch.context() as patch, pytest.raises(Killed):  # noqa: PT012
            for engine in (executors.InProcessEngine, executors.LocalEngine):
                patch.setattr(engine, "run_tasks", _dying(engine.run_tasks))
            patch.setattr(runner._Runner, "keep", lambda *_: None)
            invoke([*self.arguments(output), "-q", "--no-figures"])
        self._capsys.readouterr()
        (left,) = (self.root / output).glob(".*.partial")
        return left


class Finished(NamedTuple):
    """The output of an uninterrupted command. Tests must not change its folder."""

    document: dict[str, Any]
    stderr: str


_FINISHED: dict[str, Finished] = {}


@pytest.fixture
def finished(kind: str, tmp_path_factory: pytest.TempPathFactory, capsys: pytest.CaptureFixture[str]) -> Finished:
    """The command of each kind runs once for all tests."""
    if kind not in _FINISHED:
        site = Site(kind, tmp_path_factory.mktemp(kind), capsys)
        _FINISHED[kind] = Finished(site.invoke(site.arguments("whole")), site.stderr)
    return _FINISHED[kind]


def _dying(outcomes: Callable[..., Iterator[Any]]) -> Callable[..., Iterator[Any]]:
    def first_only(engine: Any, tasks: Mapping[int, Any]) -> Iterator[Any]:
        yield from outcomes(engine, {0: tasks[0]})
        raise Killed

    return first_only


def _results(document: Mapping[str, Any]) -> dict[str, Any]:
    """What must not depend on how a study was executed: its document, and the hashes of its tables."""
    folder = Path(document["directory"])
    hashes = hash_files(folder).items()
    tables = {name: about for name, about in hashes if name.endswith((".json", ".csv")) and not is_presentation(name)}
    return {**document, "directory": folder.name, "tables": tables | {"plan.json": None}}


def _done_times(folder: Path) -> dict[Path, int]:
    return {run.relative_to(folder): (run / "DONE").stat().st_mtime_ns for run in list_run_folders(folder)}


def test_every_layer_knows_every_kind() -> None:
    assert KINDS.keys() == CASES.keys() == RESULT_TYPES.keys() - RETIRED_KINDS.keys()


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_killed_and_resumed_equals_uninterrupted(
    kind: str, finished: Finished, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    site, whole = Site(kind, tmp_path, capsys), finished.document
    assert whole["diagnostics"]
    params = read_plan(Path(whole["directory"]))["params"]
    assert all(params[name] != field.default for name, field in import_kind(kind).model_fields.items())
    first = site.kill("repeated")
    second = Path(shutil.copytree(first, tmp_path / "resumed" / first.name))
    kept = _done_times(first)
    assert len(kept) == 1
    repeated = site.invoke(site.arguments("repeated"))
    assert "were finished before, and are reused" in site.stderr
    site.path.unlink()
    for document in (repeated, site.invoke(["resume", str(second)])):
        assert _results(document) == _results(whole)
        assert kept.items() <= _done_times(Path(document["directory"])).items()
        assert len(list(Path(document["directory"]).parent.iterdir())) == 1


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_a_signal_while_a_result_is_written_keeps_it(
    kind: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    move = run_folder.move

    def interrupt_and_move(root: Path, name: str, new_name: str) -> None:
        signal.raise_signal(signal.SIGINT)
        move(root, name, new_name)

    monkeypatch.setattr(run_folder, "move", interrupt_and_move)
    assert invoke([*Site(kind, tmp_path, capsys).arguments("out"), "-j", "1"]) == ExitCode.INTERRUPTED
    (kept,) = tmp_path.glob("out/*.interrupted")
    assert [run_folder.is_intact(run) for run in list_run_folders(kept)] == [True]


@pytest.mark.release
@pytest.mark.parametrize("engine", ["local", "dask"])
def test_workers_resume_to_the_same_result(engine: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    site = Site("compare", tmp_path, capsys)
    whole = site.invoke(site.arguments("whole"))
    results = feitian_sim.resume(site.kill("killed"), jobs=2, engine=engine)
    assert (results.digest, results.warnings) == (whole["digest"], whole["warnings"])
    assert _results(whole | {"directory": results.directory}) == _results(whole)


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_the_api_equals_the_command_and_gives_facts_and_a_report(
    kind: str, finished: Finished, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    site = Site(kind, tmp_path, capsys)
    document = finished.document
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        results = site.case.call(site.path, seed=5, output=tmp_path / "api", figures=True)
    printed = [line.removeprefix("warning: ") for line in finished.stderr.splitlines() if line.startswith("warning: ")]
    assert printed == document["warnings"] == results.warnings == [str(warning.message) for warning in caught]
    assert all(warning.filename == __file__ for warning in caught)
    screen = " ".join(repr(results).split())
    assert [text for text in printed if text not in screen] == []
    assert _results(document | {"directory": results.directory}) == _results(document)
    assert type(feitian_sim.load(results.directory)) is type(results)
    if site.case.fact:
        facts = results.facts(site.case.fact)
        keys = ["run"] if kind == "run" else ["variant", "run"]
        assert list(facts.columns[: len(keys)]) == keys
        stored = [path for path in results.directory.rglob(f"{site.case.fact}.parquet") if "baseline" not in path.parts]
        assert facts.groupby(keys).ngroups == len(stored) > 1
    assert results.diagnostics[0].message[-30:].partition("'")[0] in (results.directory / "report.html").read_text()


def _forgeries(folder: Path) -> Iterator[tuple[Path, bytes]]:
    """For each result that a reader sees, the file with one digit or one row changed."""
    run = list_run_folders(folder)[-1]
    for path in (*folder.glob("*.json"), *folder.glob("*.csv"), *run.glob("*.json")):
        if path.name not in ("plan.json", "manifest.json"):
            text = path.read_bytes()
            digit = list(re.finditer(rb"(?<![\d.])[0-8](?=\d*\.\d)", text))[-1]
            yield path, text[: digit.start()] + b"9" + text[digit.end() :]
    if tables := sorted(run.glob("**/facts/*.parquet")):
        yield tables[0], tables[-1].read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_verify_recomputes_every_result(
    kind: str, finished: Finished, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    Site(kind, tmp_path, capsys).path.unlink()
    original = Path(finished.document["directory"])
    folder = Path(shutil.copytree(original, tmp_path / original.name))
    assert invoke(["verify", str(folder), "-q"]) == ExitCode.DONE
    assert not list_user_files(folder)
    forged = dict(_forgeries(folder))
    for path, content in forged.items():
        path.write_bytes(content)
    manifest = json.loads((folder / "manifest.json").read_text())
    (folder / "manifest.json").write_text(json.dumps(manifest | {"files": hash_files(folder), "diagnostics": []}))
    assert {folder / name for name in verify(folder).changed_files} == {*forged, folder / "manifest.json"}


@pytest.mark.slow
# The tasks of these are simulated runs and documents.
@pytest.mark.parametrize("kind", ["run", "assess"])
def test_other_code_keeps_the_earlier_results_beside_the_new_ones(
    kind: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    site = Site(kind, tmp_path, capsys)
    killed = _done_times(site.kill("out"))
    monkeypatch.setattr(reuse, "compute_source_hash", lambda: "other code")
    folder = Path(site.invoke(site.arguments("out"))["directory"])
    assert "reused" not in site.stderr
    assert f"kept in {folder}.earlier-1" in site.stderr
    assert _done_times(Path(f"{folder}.earlier-1")) == killed
    assert not killed.items() & _done_times(folder).items()


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_a_diagnostic_of_the_last_task_reaches_every_renderer(
    kind: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    planted = create_degraded("planted", "PLANTED")

    def plant_and_group(basis: Sequence[Basis], outcomes: Mapping[Path, Any]) -> list[Diagnostic]:
        last = [task for variant in basis for task in variant.tasks][-1]
        outcome = outcomes[last]
        if isinstance(outcome, dict):
            outcome = outcome | {"diagnostics": outcome["diagnostics"] + dump_diagnostics([planted])}
        else:
            outcome = replace(outcome, diagnostics=(*outcome.diagnostics, planted))
        return group_diagnostics(basis, {**outcomes, last: outcome})

    monkeypatch.setattr(runner, "group_diagnostics", plant_and_group)
    site = Site(kind, tmp_path, capsys)
    document = site.invoke(site.arguments("out"), "-j", "1")
    (message,) = (each["message"] for each in document["diagnostics"] if each["code"] == planted.code)
    assert message.endswith(": PLANTED"), "it must say which of the tasks has it"
    report = build_report(Path(document["directory"]))
    no_figures = Gallery((), {})
    for text in (format_screen(report), format_page(report, no_figures), format_cell(report, "")):
        assert "PLANTED" in text


def _scramble(text: str) -> str:
    """Return a text that shares no word with the original, and sorts in the opposite order."""
    return text and f"@{''.join(f'{255 - byte:03}' for byte in text.encode())}@"


def _unscramble(text: str) -> str:
    def decode(match: re.Match[str]) -> str:
        return _unscramble(bytes(255 - int(digits) for digits in re.findall("...", match[1])).decode())

    return re.sub(r"@(\d+)@", decode, text)


#: The entry of each kind's document that holds its recommendation or its verdicts, if it has one.
DECISIONS = {
    "run": "expectations",
    "sweep": "expectations",
    "compare": "recommended",
    "assess": "chosen",
    "sensitivity": "without_effect",
    "durability": "target",
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", EVERY_KIND)
def test_no_decision_depends_on_a_message_or_a_label(
    kind: str, finished: Finished, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    site = Site(kind, tmp_path, capsys)

    def read_decisions(document: Mapping[str, Any]) -> tuple[Any, ...]:
        report = build_report(Path(document["directory"]))
        leading, trailing = attach_diagnostics(report, report.select(Priority.SHOWN))
        shown = [(each.code, each.severity, each.metrics) for each in (*leading, *trailing)]
        decision = json.dumps(document[DECISIONS[kind]]) if kind in DECISIONS else format_summary(report)
        return document["exit_code"], _unscramble(decision), shown

    expected = read_decisions(finished.document)
    create = Diagnostic.__init__
    monkeypatch.setattr(
        Diagnostic, "__init__", lambda self, message, **fields: create(self, message=_scramble(message), **fields)
    )
    for owner, name in ((Point, "label"), (Point, "name")):
        read = vars(owner)[name].fget
        monkeypatch.setattr(owner, name, property(lambda self, read=read: _scramble(read(self))))
    # The user names a baseline by its label.
    options = ["--baseline", _scramble("2")] if kind in ("compare", "assess") else []
    assert read_decisions(site.invoke(site.arguments("scrambled"), "-j", "1", *options)) == expected


def test_the_modules_for_workers_exist() -> None:
    """The fork server would silently skip a module that has been renamed."""
    modules = [module for name in KINDS for module in import_kind(name).worker_modules]
    assert modules
    assert all(map(find_spec, modules))
