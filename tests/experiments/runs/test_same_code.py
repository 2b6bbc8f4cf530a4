"""Every process that is started runs the code that its parent runs, whatever lies in the current directory."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import feitian_sim

ROOT = Path(feitian_sim.__file__).parents[1]
#: A whole package of the same name, that works as the real one does and leaves a mark when it is imported.
DECOY = f"""\
from pathlib import Path
Path(__file__).with_name("imported").touch()
__path__ = [{str(ROOT / "feitian_sim")!r}]
exec(compile(Path(__path__[0], "__init__.py").read_text(), __path__[0], "exec"))
"""
#: As an installed `feitian` does: its own folder is the first in which Python looks, not the current one.
COMMAND = "import sys\nfrom feitian_sim.cli.main import main\nif __name__ == '__main__':\n    main()\n"
DOUBLE_RUN = """\
import sys
from tests.tools.determinism.double_run import double_run
from feitian_sim.scenario import load
if __name__ == "__main__":
    assert double_run(load(sys.argv[1])).equal
"""
DETERMINISM = """\
import sys
from tests.tools.determinism.table import Variation, observe
if __name__ == "__main__":
    assert observe(Variation("plain"), sys.argv[1])["digests"]
"""
AXIS = ["--set", "cluster.machine.cores=1,2", "--no-figures", "-q"]
CHECKED = "nuwa: {servers: 3}\ncheck: {budget: {servers_down: 1}}\n"


@pytest.fixture
def beside(tmp_path: Path) -> Path:
    """A current directory in which another ``feitian_sim`` lies."""
    folder = tmp_path / "beside"
    (folder / "feitian_sim").mkdir(parents=True)
    (folder / "feitian_sim" / "__init__.py").write_text(DECOY)
    return folder


def ran(folder: Path, code: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a program that lies elsewhere from within ``folder``."""
    program = folder.parent / "bin" / "program.py"
    program.parent.mkdir(exist_ok=True)
    program.write_text(code)
    environment = {**os.environ, "PYTHONPATH": str(ROOT)}
    environment.pop("PYTHONSAFEPATH", None)
    return subprocess.run(
        [sys.executable, str(program), *arguments],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )


def test_the_other_package_would_be_noticed(beside: Path) -> None:
    subprocess.run([sys.executable, "-m", "feitian_sim", "--version"], cwd=beside, check=True, capture_output=True)
    assert (beside / "feitian_sim" / "imported").exists()


@pytest.mark.release
@pytest.mark.parametrize(
    ("code", "arguments"),
    [
        (COMMAND, ["sweep", "{scenario}", *AXIS, "-j", "2"]),
        (COMMAND, ["sweep", "{scenario}", *AXIS, "--engine", "dask"]),
        (COMMAND, ["check", "{scenario}", "--seeds", "2", "-j", "2", "--double", "1", "--no-shrink", "-q"]),
        (DOUBLE_RUN, ["{scenario}"]),
        (DETERMINISM, ["{scenario}"]),
    ],
    ids=["sweep", "dask", "check", "double run", "determinism"],
)
def test_no_process_takes_the_package_of_the_current_directory(
    beside: Path, queue: Path, code: str, arguments: list[str]
) -> None:
    queue.write_text(queue.read_text() + CHECKED)
    done = ran(beside, code, *(argument.format(scenario=queue) for argument in arguments))
    assert done.returncode == 0, done.stdout + done.stderr
    assert not (beside / "feitian_sim" / "imported").exists()


@pytest.mark.release
@pytest.mark.parametrize("engine", ["local", "dask"])
def test_a_script_without_a_guard_runs_once(queue: Path, tmp_path: Path, engine: str):
    """``multiprocessing`` imports the program of the parent in each worker: a study would start again in each."""
    study = """\
import sys, feitian_sim
print("begun")
feitian_sim.compare(sys.argv[1], {"cluster.machine.cores": [1, 2]}, runs=2, jobs=2, engine=sys.argv[2])
"""
    done = ran(tmp_path, study, str(queue), engine)
    assert (done.returncode, done.stdout) == (0, "begun\n"), done.stderr
    assert "Traceback" not in done.stderr


@pytest.mark.release
def test_a_restarted_dask_worker_does_not_run_the_script(tmp_path: Path):
    script = """\
from distributed import Client
from feitian_sim.experiments.runs.executors import start_dask_cluster
print("begun", flush=True)
with start_dask_cluster(1) as cluster, Client(cluster) as client:
    client.restart()
    assert client.submit(abs, -1).result() == 1
"""
    done = ran(tmp_path, script)
    assert (done.returncode, done.stdout) == (0, "begun\n"), done.stderr
