"""The built wheel is complete, and works in an empty folder without the checkout."""

import os
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from pathlib import Path

import pytest
from ruamel.yaml import YAML

from tests.tools.digests import SCENARIOS, shipped

_CHECKOUT = SCENARIOS.parent


def _build(hook: str, source: Path, output: Path) -> Path:
    """Call a hook of the build backend (PEP 517, PEP 660) as an installer does, and return the built file."""
    code = f"import sys, hatchling.build; print(hatchling.build.{hook}(sys.argv[1]))"
    done = subprocess.run([sys.executable, "-c", code, str(output)], cwd=source, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return output / done.stdout.split()[-1]


def _files(folder: Path) -> set[str]:
    paths = (path.relative_to(folder) for path in folder.rglob("*") if path.is_file())
    return {path.as_posix() for path in paths if "__pycache__" not in path.parts}


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The unpacked wheel. It is built from the source distribution, so that both are tested."""
    work = tmp_path_factory.mktemp("wheel")
    with tarfile.open(_build("build_sdist", _CHECKOUT, work)) as sdist:
        sdist.extractall(work / "source")
    (source,) = (work / "source").iterdir()
    with zipfile.ZipFile(_build("build_wheel", source, work)) as wheel:
        wheel.extractall(work / "site")
    return work / "site"


@pytest.mark.release
def test_the_wheel_has_the_package_and_the_scenarios_and_nothing_else(installed: Path):
    expected = _files(_CHECKOUT / "feitian_sim") | {f"_scenarios/{name}" for name in _files(SCENARIOS)}
    assert _files(installed / "feitian_sim") == expected
    assert [path.name for path in installed.iterdir() if path.suffix != ".dist-info"] == ["feitian_sim"]


@pytest.mark.release
def test_the_wheel_works_in_an_empty_folder(installed: Path, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory):
    # In a copy, the commands may leave bytecode for each other.
    installed = shutil.copytree(installed, tmp_path_factory.mktemp("copy") / "site")

    def feitian(*arguments: str) -> str:
        environment = os.environ | {"PYTHONPATH": str(installed), "PYTHONDONTWRITEBYTECODE": "", "COLUMNS": "200"}
        command = [sys.executable, "-m", "feitian_sim", *arguments]
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout

    # A folder of the user's own must not hide the shipped scenarios.
    (tmp_path / "scenarios").mkdir()
    # This file proves that the commands read the wheel and not the checkout.
    marker = installed / "feitian_sim" / "_scenarios" / "only-in-the-wheel.yaml"
    marker.write_text("question: Is this the wheel?\n")
    try:
        listed = {line.split()[0] for line in feitian("list", "scenarios").splitlines() if line.strip()}
    finally:
        marker.unlink()
    assert listed >= {marker.stem, *shipped()}
    feitian("init", "--example", "check/shuffles")
    feitian("lint", "shuffles.yaml")
    assert "mm1" in feitian("validate", "mm1")


@pytest.mark.slow
def test_an_editable_install_copies_nothing(tmp_path: Path):
    with zipfile.ZipFile(_build("build_editable", _CHECKOUT, tmp_path)) as wheel:
        (name,) = (name for name in wheel.namelist() if ".dist-info/" not in name)
        assert wheel.read(name).decode().split() == [str(_CHECKOUT)]


def test_the_citation_names_this_version():
    citation = YAML(typ="safe").load(_CHECKOUT / "CITATION.cff")
    project = tomllib.loads((_CHECKOUT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert (citation["version"], citation["license"]) == (project["version"], project["license"])
