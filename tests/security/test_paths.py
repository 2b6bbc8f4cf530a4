"""Hostile results folders, given to every command that takes one: nothing outside changes, and no command crashes."""

import json
import os
import shutil
from collections.abc import Callable, Iterator
from functools import partial
from html.parser import HTMLParser
from itertools import cycle
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.cli.untrusted_input import report_damaged_results
from feitian_sim.experiments.check.failure_scenario import keep
from feitian_sim.experiments.check.run_trial import Finding
from feitian_sim.experiments.check.shrink import Shrunk
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.experiments.runs import single_run
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.scenario import load
from tests.support.paths import TEST_DATA

ROLLOUT = str(TEST_DATA / "robustness" / "rollout-removes-folder.yaml")
QUEUE = """\
name: queue
duration: 2s
cluster: {racks: 1, machines_per_rack: 2, machine: {cores: 1}}
load: [{kind: requests, name: work, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 50ms}}]
expect: [hardware.machine_crashes_count == 0]
"""
CELL = """\
name: cell
duration: 1h
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: hdd-2tb}}
pangu: {placement: crush, chunk_size: 1GiB, dataset: {bytes: 4GiB, file_size: 1GiB}}
faults: [{kind: machine-loss, rate: 10%/year, replace_after: 3d, target: {role: pangu.chunkserver, mode: all}}]
durability: {precision: 0.5, cycles: 200}
"""
QUIET = ["-o", "out", "--no-figures", "-q"]
AXIS = "cluster.machine.cores=1,2"
#: The command that writes each kind of folder.
WRITERS = {
    "run": ["run", "queue.yaml", "--event-lines", *QUIET],
    "sweep": ["sweep", "queue.yaml", "--set", AXIS, *QUIET],
    "interrupted": ["sweep", "queue.yaml", "--set", AXIS, *QUIET],
    "comparison": ["compare", "queue.yaml", "--vary", AXIS, "--runs", "1", *QUIET],
    "durability": ["durability", "cell.yaml", "--method", "counting", "--runs", "1", *QUIET],
    "rollout": ["dayu", "apply", ROLLOUT, "--step", *QUIET],
}
SECRET = "the secret of the victim"
KINDS = ["run", *(pytest.param(kind, marks=pytest.mark.slow) for kind in list(WRITERS)[1:])]


def readers(folder: Path) -> list[list[str]]:
    """Every command that takes a results folder. Those that rewrite it are last."""
    at = str(folder)
    return [
        ["status", at], ["dayu", "status", at], ["verify", at, "-q"], ["diff", at, at, "-q"], ["why", at],
        ["compare", at, at], ["explore", at, "--no-open"], ["export", "wfformat", at],
        ["export", "perfetto", at, "--calls", "0"], ["report", at, "--format", "svg"], ["report", at],
        ["resume", at, "--no-figures", "-q"],
    ]  # fmt: skip


class Site:
    """A working directory with the scenarios, the folder ``victim``, and a results folder in ``out``."""

    def __init__(self, root: Path) -> None:
        self.root, self.out, self.victim = root, root / "out", root / "victim"
        (root / "queue.yaml").write_text(QUEUE)
        (root / "cell.yaml").write_text(CELL)
        self.victim.mkdir()
        self.secret = self.victim / "secret"
        self.secret.write_text(SECRET)
        # The victim looks like a result, so that a command which reaches it does not stop there.
        (self.victim / "manifest.json").write_text("{}")

    def write(self, kind: str) -> Path:
        """Write a real folder of this kind, and keep a copy for :meth:`restore`."""
        assert invoke(WRITERS[kind]) == ExitCode.DONE
        (folder,) = self.out.iterdir()
        if kind == "interrupted":
            shutil.rmtree(max(folder.glob("runs/*")))
            edit(folder / "manifest.json", status="interrupted")
            folder = folder.rename(f"{folder}.interrupted")
        shutil.copytree(self.out, self.root / "original")
        return folder

    def restore(self) -> None:
        shutil.rmtree(self.out)
        shutil.copytree(self.root / "original", self.out)

    def outside(self) -> dict[str, bytes | None]:
        """The content of everything but ``out`` and its copy."""
        tops = [path for path in self.root.iterdir() if path.name not in ("out", "original")]
        paths = [path for top in tops for path in (top, *top.rglob("*"))]
        return {str(path): path.read_bytes() if path.is_file() else None for path in paths}

    def check(self, commands: list[list[str]], attack: object, *, rejected: bool = False) -> None:
        before = self.outside()
        for command in commands:
            code = invoke(command)
            assert code == ExitCode.REJECTED if rejected else code != ExitCode.INTERNAL, (attack, command)
            assert self.outside() == before, (attack, command)


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    monkeypatch.chdir(tmp_path)
    return Site(tmp_path)


def edit(path: Path, **changes: Any) -> None:
    path.write_text(json.dumps(json.loads(path.read_text()) | changes))


def plant(path: Path, create: Callable[[Path], object]) -> None:
    shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)
    path.parent.mkdir(parents=True, exist_ok=True)
    create(path)


def leaves(value: Any, change: Callable[[Any], Any]) -> Any:
    """A JSON document with every scalar changed."""
    if isinstance(value, dict):
        return {key: leaves(inner, change) for key, inner in value.items()}
    return [leaves(inner, change) for inner in value] if isinstance(value, list) else change(value)


@pytest.mark.slow
def test_rollout_removes_folder(site: Site, capsys: pytest.CaptureFixture[str]):
    """``"results": "../../victim"`` is rejected with exit code 2, and the folder remains; so is any other path."""
    folder = site.write("rollout")
    commands = [[*WRITERS["rollout"], "--answer", "go"], ["dayu", "rollback", ROLLOUT, *QUIET]]
    for name in ("../../victim", str(site.victim), "..", ".", "", "a/b"):
        edit(folder / "rollout.json", results=name)
        site.check([*commands, ["dayu", "status", str(folder)]], name, rejected=True)
        assert "rollout.json: results: " in capsys.readouterr().err
    site.restore()
    last = json.loads((folder / "rollout.json").read_text())["rollouts"][-1]
    for change in ({"scenario": {}}, {"rollouts": []}, {"rollouts": [last | {"started_s": 1e308}]}):
        site.restore()
        edit(folder / "rollout.json", **change)
        site.check(commands, change, rejected=True)


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_links_and_fifos_in_a_folder_are_rejected(site: Site, kind: str):
    folder = site.write(kind)
    inner = next(folder.rglob("manifest.json")).parent
    links: list[tuple[Path, Path | None]] = [
        (inner / "scenario.resolved.yaml", site.secret),
        (inner / ".report.html.partial", site.secret),
        (inner / "figures", site.victim),
        (inner / "runs", site.victim),
        (inner / "console.html", site.victim / "dangling"),
        (inner / "summary.json", None),
        (inner / "runs/base/run=0000/facts/fifo.parquet", None),
    ]
    for path, target in links:
        site.restore()
        plant(path, os.mkfifo if target is None else lambda path, target=target: path.symlink_to(target))
        writer = [] if kind == "interrupted" else [WRITERS[kind]]
        site.check([*readers(folder), *writer], path, rejected=True)


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_links_beside_a_folder_are_rejected(site: Site, kind: str):
    folder = site.write(kind)
    name = folder.name.removesuffix(".interrupted")
    commands = [WRITERS[kind], *([["resume", str(folder), "--no-figures"]] if (folder / "plan.json").exists() else [])]
    lock = f"{name}/.lock" if kind == "rollout" else f".{name}.lock"
    siblings = [] if kind == "rollout" else [f".{name}.partial", f".{name}.replaced"]
    attacks: list[tuple[str, Callable[[Path], object]]] = [
        *((sibling, lambda path: path.symlink_to(site.victim)) for sibling in siblings),
        (lock, lambda path: path.symlink_to(site.secret)),
        (lock, lambda path: path.symlink_to(site.victim / "dangling")),
        (lock, lambda path: path.hardlink_to(site.secret)),
        (lock, os.mkfifo),
    ]
    for entry, create in attacks:
        site.restore()
        plant(site.out / entry, create)
        site.check(commands, entry, rejected=True)
    shutil.rmtree(site.out)
    plant(site.out / name, lambda path: path.symlink_to(site.victim))
    site.check([WRITERS[kind], ["report", "out"]], "the folder itself", rejected=True)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["run", "comparison", "durability"])
def test_hard_links_are_replaced(site: Site, kind: str):
    folder = site.write(kind)
    invoke(["report", str(folder)])
    names = ["report.html", ".report.html.partial", "console.html", "trace.pftrace", "summary.csv", "comparison.csv"]
    for path in [*(folder / name for name in names), *folder.glob("figures/*")]:
        plant(path, lambda path: path.hardlink_to(site.secret))
    site.check(readers(folder), "hard links")


@pytest.mark.slow
def test_paths_in_files_are_rejected(site: Site):
    folder = site.write("comparison")
    at = str(folder)
    for name in ("../../victim/secret", str(site.secret)):
        edit(folder / "manifest.json", files={name: {"sha256": ""}})
        site.check([["verify", at, "-q"]], name, rejected=True)
    for key in ("../../../victim/a", f"{site.victim}/a"):
        site.restore()
        edit(folder / "manifest.json", axes={key: ["1"]})
        edit(folder / "plan.json", axes={key: ["1"]}, points=[{"axes": {key: "1"}, "run_hash": ""}] * 2)
        commands = [["verify", at, "-q"], ["why", at], ["explore", at], ["report", at], ["resume", at]]
        site.check(commands, key, rejected=True)


def damages(folder: Path) -> Iterator[tuple[list[Path], Callable[[Path], object]]]:
    """Files of a folder, and a function that damages one: syntax, the type of the document, the types of its values."""

    def retyped(value: object) -> Callable[[Path], object]:
        return lambda path: path.write_text(json.dumps(leaves(json.loads(path.read_text()), lambda _: value)))

    for path, value in zip(sorted(folder.glob("*.json")), cycle(["text", None, [-1]])):
        yield [path], lambda path: path.write_text("[1]")
        yield [path], retyped(value)
    yield sorted(folder.glob("*.json")), lambda path: path.write_bytes(b"{\xff")
    yield sorted(folder.rglob("*.yaml")), lambda path: path.write_text("name: [1]\nduration: {}")
    yield sorted(folder.rglob("*.parquet")), lambda path: path.write_bytes(path.read_bytes()[:50])
    yield sorted(folder.glob("runs/**/summary.json")), retyped("text")


@pytest.mark.slow
# The folder of a comparison has every file of a sweep.
@pytest.mark.parametrize("kind", [kind for kind in WRITERS if kind != "sweep"])
def test_damaged_files_are_not_internal_errors(site: Site, kind: str):
    folder = site.write(kind)
    for paths, damage in list(damages(folder)):
        site.restore()
        for path in paths:
            damage(path)
        # The same code draws with and without --format.
        site.check([command for command in readers(folder) if "--format" not in command] if paths else [], paths[:1])


def test_a_bug_in_a_repeated_simulation_is_still_a_bug():
    with pytest.raises(AttributeError), report_damaged_results([Path("folder")]):
        single_run.run_once(None, 0, None)  # type: ignore[arg-type]


@pytest.mark.slow
def test_text_from_a_folder_is_neither_script_nor_terminal_command(site: Site, capsys: pytest.CaptureFixture[str]):
    payload = '"></script></text>--><img src=x onerror=alert(1)>\x1b]52;c;AAAA\x07\x9b'
    folder = site.write("run")
    edit(
        folder / "manifest.json",
        name=payload,
        command=payload,
        diagnostics=[{"code": payload, "severity": "warning", "message": payload}],
        versions={payload: payload},
    )
    summary = json.loads((folder / "summary.json").read_text())
    edit(folder / "summary.json", expectations=[row | {"text": payload} for row in summary["expectations"]])
    site.check(readers(folder), payload)
    printed = "".join(capsys.readouterr())
    assert "\\u001b]52" in printed
    assert not {"\x1b", "\x07", "\x9b"} & set(printed)

    class Page(HTMLParser):
        def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
            assert "onerror" not in dict(attrs)

    for name in ("report.html", "console.html"):
        text = (folder / name).read_text()
        assert "alert(1)" in text
        Page().feed(text)


def test_names_in_a_scenario_stay_in_the_output_folder(site: Site):
    escape = "../../../../victim/x"
    for command in (["run", *QUIET], ["sweep", "--set", AXIS, *QUIET], ["check", "-n", "1", "-o", "out"]):
        site.check([[*command, "queue.yaml", "--set", f"name={escape}"]], command, rejected=True)
    site.check([["sweep", "queue.yaml", "--set", f"question={escape},..", *QUIET]], "axis values")
    assert len(list(site.out.glob("*/runs/question=*/run=0000/DONE"))) == 2
    site.check([["run", "queue.yaml", "--set", f"load[0].name={escape}", *QUIET]], "load name")


@pytest.mark.slow
def test_the_folder_of_a_check_is_confined(site: Site):
    """A check writes one scenario for each failure. The failure is made up, which saves the search."""
    generator, finding = (
        TrialGenerator(load(site.root / "queue.yaml", ["check={}", "duration=10s"]), "none"),
        Finding(0, "G6"),
    )
    write = partial(keep, generator, Shrunk(generator.draw_trial(0), finding), finding, site.out)
    path = write().path
    plant(path, lambda path: path.hardlink_to(site.secret))
    write()
    for create in (lambda path: path.symlink_to(site.secret), os.mkfifo):
        plant(path, create)
        with pytest.raises(EnvironmentFailure, match="regular files and folders only"):
            write()
        site.check([*readers(site.out), ["check", "out", "-o", "out"]], "check", rejected=True)
    assert site.secret.read_text() == SECRET


@pytest.mark.slow
def test_the_user_may_choose_links_as_roots(site: Site):
    (site.root / "disk").mkdir()
    site.out.symlink_to(site.root / "disk")
    assert invoke(WRITERS["sweep"]) == ExitCode.DONE
    (site.root / "latest").symlink_to(next(site.out.iterdir()))
    for command in (["verify", "out", "-q"], ["verify", "latest", "-q"], ["resume", "latest", "--no-figures", "-q"]):
        assert invoke(command) == ExitCode.DONE
    assert (site.root / "latest" / "manifest.json").is_file()
