"""Messages and references say what is so: counts, nested keys, presets and hints."""

import re
from pathlib import Path

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text
from feitian_sim.scenario.reference.glossary import list_meanings
from tests.support.paths import REPOSITORY

BASE = "name: a\nduration: 9s\ncluster: {racks: 4, machines_per_rack: 1}\npangu: {dataset: {bytes: 1GB}}\n"


def test_no_message_puts_a_fixed_plural_of_hardware_after_a_count():
    """Use ``counted``. Violations of invariants and contracts are for developers."""
    plural = re.compile(r"\{[^{}'\n]+\} (?:\"\s+f?\")?(?:rack|server|machine|zone|disk|host)s\b")
    package = REPOSITORY / "feitian_sim"
    files = [
        path for path in package.rglob("*.py") if not re.search("invariants|testing", str(path.relative_to(package)))
    ]
    assert [(path.name, text) for path in files for text in plural.findall(path.read_text(encoding="utf-8"))] == []


@pytest.mark.slow
def test_nothing_moves_off_a_server_that_every_chunk_needs(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    path = tmp_path / "a.yaml"
    path.write_text(BASE, encoding="utf-8")
    assert invoke(["assess", str(path), "--quick", "--vary=pangu.replicas=3,4", "--all", "-o", str(tmp_path)]) == 0
    screen = " ".join(capsys.readouterr().out.split())
    assert re.search(r"1 server leaves, % [\d.]+ no legal place", screen), screen
    assert not re.search(r"\b1 (servers|racks)", screen)


@pytest.mark.parametrize(
    ("key", "text"),
    [
        ("load.fuxi-jobs.jobs.job.tasks", "NAME.instances"),
        ("load.fuxi-jobs.jobs.tasks.sort.time", "Compute time"),
        ("odps.tables.statistics", "NAME.distinct"),
        ("odps.tables.statistics.low", "\n  Lowest value"),
        ("load.online.mix", "write_size"),
        ("pangu.placement.scatter_width", "pangu.placement.copyset.scatter_width"),
        ("ceph", "as in extends: ceph"),
    ],
)
def test_nested_keys_and_presets_are_explained(key: str, text: str):
    assert text in "".join(map(str, list_meanings(key)))


def test_presets_are_listed(capsys: pytest.CaptureFixture[str]):
    assert invoke(["list", "presets"]) == 0
    assert {"ceph", "nvme-8tb", "shared", "tpcc"} <= set(capsys.readouterr().out.split())


@pytest.mark.parametrize(
    ("setting", "text"),
    [
        ("faults=[{kind: process-kill, at: 1s, duration: 1s, target: {leader: pangu.master}}]", "mean 'restart_after'"),
        ("faults=[{kind: disk-fail, at: 1s, duration: 1s, target: {disk: r0/m0/d0}}]", "mean 'replace_after'"),
        ("faults=[{kind: machine-crash, at: 1s, restart_after: 1s, target: {machine: r0/m0}}]", "mean 'duration'"),
        ("faults=[{kind: disk-wiped, at: 1s, duration: 1s, target: {disk: r0/m0/d0}}]", "has no duration"),
        (
            "odps.tables=[{name: t, columns: 'd DATE', rows: 9, statistics: {d: {low: '2017-02-30', high: 2018-01-01}}}]",
            "must be a number or a date that exists",
        ),
    ],
)
def test_one_mistake_gets_one_error_with_the_right_hint(setting: str, text: str):
    with pytest.raises(ScenarioProblems) as raised:
        load_text(BASE, overrides=["fuxi={}", setting])
    (problem,) = raised.value.problems
    assert text in problem.message
