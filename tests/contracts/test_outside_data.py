"""The repository stands alone: outside data has no default folder, and the manifest says where to get it."""

import gzip
import hashlib
import re
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.shipped_scenarios import find_shipped_scenario
from feitian_sim.faults.traces.formats import FORMATS
from feitian_sim.kernel.settings.datasets import Dataset, datasets, describe_data_source
from feitian_sim.pangu.loads.online_config import MIXES
from feitian_sim.scenario.load import list_data_dirs
from tests.support.paths import REPOSITORY
from tests.tools.datasets import data_problems
from tests.tools.digests import path_of, shipped

#: The folder beside the checkout in which CI finds the data, as text or joined from parts.
CI_FOLDER = re.compile(rb"""\.\./share[d]\b|share[d](/|["']\s*[/,]\s*["'])data\b""")


@pytest.fixture(autouse=True)
def no_data(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("FEITIAN_DATA", raising=False)


def test_there_is_no_default_data_folder():
    assert list_data_dirs(()) == ()


@pytest.mark.slow
def test_only_ci_names_its_data_folder():
    folders = (".ci", "docs", "feitian_sim", "notebooks", "results/reference", "scenarios", "tests")
    paths = [*REPOSITORY.iterdir(), *(path for folder in folders for path in (REPOSITORY / folder).rglob("*"))]
    files = [path for path in paths if path.is_file() and not {"__pycache__", "_build"} & set(path.parts)]
    assert [file for file in files if CI_FOLDER.search(file.read_bytes())] == [REPOSITORY / ".ci" / "run"]


@pytest.mark.slow
def test_the_manifest_has_every_file_that_examples_and_formats_name():
    files = [file for name in shipped() for file in find_shipped_scenario(name).outside_data]
    files += [known.file for known in (*FORMATS.values(), *MIXES.values())]
    assert [file for file in files if not describe_data_source(file)] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code", "name"),
    [
        (["run", str(path_of("fuxi/alibaba-hour"))], ExitCode.REJECTED, "alibaba2018_hour"),
        (["run", str(path_of("pangu/disk-year"))], ExitCode.REJECTED, "hpc_disk_failures"),
        (["init", "--example", "services/ecs-arrivals"], ExitCode.DONE, "azure_vm_v1"),
        (["validate", "openb-packing"], ExitCode.REJECTED, "alibaba_openb2023"),
    ],
)
def test_a_command_says_where_to_get_missing_data(arguments, code, name, tmp_path: Path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert invoke(arguments) == code
    shown, dataset = "".join("".join(capsys.readouterr()).split()), datasets()[name]
    for text in (dataset.source, dataset.licence, dataset.preparation, "FEITIAN_DATA"):
        assert "".join(text.split()) in shown


def test_the_data_check_finds_missing_and_changed_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    checksums = dict.fromkeys(("same.gz", "changed", "missing"), hashlib.sha256(b"rows").hexdigest())
    manifest = {"set": Dataset("", "", "", "", checksums), "extra": Dataset("", "", "", "", checksums, optional=True)}
    monkeypatch.setattr("tests.tools.datasets.datasets", lambda: manifest)
    monkeypatch.setenv("FEITIAN_DATA", str(tmp_path))
    (tmp_path / "same.gz").write_bytes(gzip.compress(b"rows"))
    (tmp_path / "changed").write_bytes(b"other rows")
    assert [problem.split(": ")[1] for problem in data_problems()] == [
        "changed has another checksum",
        "missing is missing",
    ]
