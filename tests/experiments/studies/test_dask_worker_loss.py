"""A sweep on a Dask cluster that loses a busy worker gives the digests of an undisturbed local run."""

import json
import os
import signal
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.confinement import list_folders_with
from tests.conftest import QUEUE

if TYPE_CHECKING:
    from distributed import Client

_OPTIONS = ["--set=cluster.machine.cores=1,2,4", "--runs=2"]


@pytest.fixture
def client() -> Iterator[Client]:
    from distributed import Client, LocalCluster

    cluster = LocalCluster(n_workers=2, threads_per_worker=1, dashboard_address=None, silence_logs=50)
    with cluster, Client(cluster, set_as_default=False) as connected:
        yield connected


def _kill_one_busy_worker(client: Client, output: Path, marker: Path) -> None:
    """Make the first worker that starts a task after some run has finished create ``marker`` and kill itself."""
    from distributed import WorkerPlugin

    class Killer(WorkerPlugin):
        def transition(self, key: object, start: str, finish: str, **_: object) -> None:
            if finish == "executing" and list_folders_with(output, "DONE"):
                with suppress(FileExistsError):
                    marker.touch(exist_ok=False)
                    os.kill(os.getpid(), signal.SIGKILL)

    client.register_plugin(Killer())


def _digests(output: Path) -> dict[str, str]:
    """The digest of the only study in ``output``, and of each of its runs."""
    (study,) = output.iterdir()
    runs = {str(file.relative_to(study)): file.read_text(encoding="utf-8").split()[0] for file in study.rglob("DONE")}
    assert len(runs) >= 6
    return runs | {"study": json.loads((study / "manifest.json").read_text(encoding="utf-8"))["digest"]}


@pytest.mark.release
def test_a_killed_worker_changes_no_digest(client: Client, tmp_path: Path):
    scenario = tmp_path / "study.yaml"
    local = tmp_path / "local"
    remote = tmp_path / "dask"
    marker = tmp_path / "killed"
    scenario.write_text(QUEUE.replace("duration: 20s", "duration: 2m"), encoding="utf-8")
    arguments = ["sweep", str(scenario), *_OPTIONS, "--no-figures", "--quiet"]
    assert invoke([*arguments, "-j", "1", "-o", str(local)]) == ExitCode.DONE
    _kill_one_busy_worker(client, remote, marker)
    code = invoke([*arguments, "--engine", "dask", "--scheduler", client.scheduler.address, "-o", str(remote)])
    assert (code, marker.exists()) == (ExitCode.DONE, True)
    assert _digests(remote) == _digests(local)
