"""Whatever a user does with results folders, no file of theirs is lost, and every result equals a fresh run's."""

import shutil
import tempfile
from contextlib import suppress
from functools import cache
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule, run_state_machine_as_test

from feitian_sim.experiments.kinds import resume
from feitian_sim.experiments.results.confinement import write_files
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.results.store import StagedFolder
from feitian_sim.experiments.runs import task
from feitian_sim.experiments.studies import runner
from feitian_sim.experiments.studies.request import read_plan
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.trust import Trust, use_trust
from tests.support.studies import run

SCENARIO = """\
name: {name}
duration: 2s
runs: 2
cluster: {{racks: 1, machines_per_rack: 1, machine: {{cores: 1}}}}
load: [{{kind: "{name}.py:Wait", arrival: {{kind: poisson, rate: 5/s}}}}]
"""
PLUGIN = """\
from feitian_sim.workloads.custom import CustomLoad
{header}

class Wait(CustomLoad):
    def setup(self, context):
        self._sim = context.sim

    def request(self, number):
        yield self._sim.timeout(VALUE * 10**6)
"""
#: How the plug-in of each study obtains the value that the user edits.
HEADERS = {
    "constant": "VALUE = 7",
    "neighbour": "from beside import VALUE",
    "data": "from pathlib import Path\nVALUE = int(Path(__file__).with_name('value.txt').read_text())",
}
NAMES = st.sampled_from(list(HEADERS))
INDEXES = st.integers(0, 11)
USER_PATHS = st.sampled_from(
    ["notes.md", "summary.csv", "figures/a.svg", "runs/base/run=0000/a.ipynb", "runs/base/run=0001/facts/a.parquet"]
)


def _write_studies(folder: Path, value: int) -> None:
    for name, header in HEADERS.items():
        (folder / f"{name}.yaml").write_text(SCENARIO.format(name=name))
        (folder / f"{name}.py").write_text(PLUGIN.format(header=header))
    (folder / "beside.py").write_text(f"VALUE = {value}")
    (folder / "value.txt").write_text(str(value))


def _hash_results(folder: Path) -> dict[str, Any]:
    return {name: entry for name, entry in hash_files(folder).items() if "summary." in name or "/facts/" in name}


@cache
def _run_fresh(name: str, value: int) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as scratch:
        _write_studies(Path(scratch), value)
        return _hash_results(run(Path(scratch, f"{name}.yaml"), output=Path(scratch, "out")).directory)


class FolderHistory(RuleBasedStateMachine):
    def __init__(self) -> None:
        super().__init__()
        self.root = Path(tempfile.mkdtemp())
        self.output = self.root / "out"
        self.user_contents: set[bytes] = set()
        self.serial_numbers = count()
        self.value = 1
        _write_studies(self.root, self.value)

    def teardown(self) -> None:
        shutil.rmtree(self.root)

    def choose_folder(self, index: int) -> Path:
        folders = sorted(path.parent for path in self.output.glob("*/plan.json"))
        return folders[index % len(folders)]

    @initialize(name=NAMES)
    def start(self, name: str) -> None:
        self.run_study(name, fresh=False)

    @rule(name=NAMES, fresh=st.booleans())
    def run_study(self, name: str, fresh: bool) -> None:
        result = run(self.root / f"{name}.yaml", output=self.output, fresh=fresh)
        assert _hash_results(result.directory) == _run_fresh(name, self.value)

    @rule(index=INDEXES)
    def repeat(self, index: int) -> None:
        self.run_study(read_plan(self.choose_folder(index))["name"], fresh=False)

    @rule(name=NAMES, fresh=st.booleans(), at_run=st.sampled_from([1, 0]), is_killed=st.booleans())
    def interrupt(self, name: str, fresh: bool, at_run: int, is_killed: bool) -> None:
        run_task = task.run_task

        def run_or_stop(current: task.Task) -> task.Outcome:
            if current.run == at_run:
                raise KeyboardInterrupt
            return run_task(current)

        with pytest.MonkeyPatch.context() as patch, suppress(KeyboardInterrupt):
            patch.setattr(task, "run_task", run_or_stop)
            if is_killed:
                patch.setattr(runner._Runner, "keep", lambda *_: None)
            run(self.root / f"{name}.yaml", output=self.output, fresh=fresh)

    @rule()
    def edit(self) -> None:
        self.value = 3 - self.value
        _write_studies(self.root, self.value)

    @rule(source=INDEXES, neighbour=INDEXES, pattern=st.sampled_from(["{}.interrupted", ".{}.partial", "{}", "paper"]))
    def copy_folder(self, source: int, neighbour: int, pattern: str) -> None:
        original = self.choose_folder(source)
        target = self.output / pattern.format(StagedFolder.derive_final_name(self.choose_folder(neighbour)))
        if not target.exists() and (original / "manifest.json").exists():
            shutil.copytree(original, target)

    @rule(index=INDEXES, name=USER_PATHS)
    def add_file(self, index: int, name: str) -> None:
        folder = self.choose_folder(index)
        if (folder / name).exists():
            self.user_contents.discard((folder / name).read_bytes())
        content = f"file {next(self.serial_numbers)} of the user".encode()
        write_files(folder, {name: content})
        self.user_contents.add(content)

    @rule(index=INDEXES)
    def resume_study(self, index: int) -> None:
        folder = self.choose_folder(index)
        name = read_plan(folder)["name"]
        with use_trust(Trust.ALL):
            if name == "neighbour" and (folder / "beside.py").read_text() != f"VALUE = {self.value}":
                with pytest.raises(EnvironmentFailure, match="has changed since"):
                    resume(folder)
            else:
                assert _hash_results(resume(folder).directory) == _run_fresh(name, self.value)

    @invariant()
    def check_user_files(self) -> None:
        assert self.user_contents <= {path.read_bytes() for path in self.output.rglob("*") if path.is_file()}


@pytest.mark.release
def test_no_history_loses_a_file_or_gives_a_stale_result() -> None:
    assert _run_fresh("data", 1) != _run_fresh("data", 2)
    run_state_machine_as_test(FolderHistory, settings=settings(max_examples=3, stateful_step_count=25, derandomize=True))
