"""`verify` finds any change to a study, also with updated hashes, unless the documentation lists it."""

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pyarrow.parquet as pq
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.verify import COST_ENTRIES, EXECUTION_ENTRIES, verify
from feitian_sim.experiments.results.confinement import list_files
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.runs import task
from feitian_sim.experiments.runs.run_folder import list_run_folders
from tests.conftest import REPOSITORY
from tests.support.studies import run, study, sweep

pytestmark = pytest.mark.slow


AXES = {"cluster.machine.cores": ("1", "2")}
UNCOMPARED = EXECUTION_ENTRIES | COST_ENTRIES


def _update_hashes(folder: Path, **entries: Any) -> None:
    for finished in list_run_folders(folder):
        digest, record = (finished / "DONE").read_text().splitlines()
        updated = json.loads(record) | {"files": hash_files(finished, "DONE")}
        (finished / "DONE").write_text(f"{digest}\n{json.dumps(updated)}\n")
    manifest = json.loads((folder / "manifest.json").read_text())
    (folder / "manifest.json").write_text(json.dumps(manifest | {"files": hash_files(folder)} | entries))


def _alter_value(value: Any) -> Any:
    if isinstance(value, dict):
        return dict(list(value.items())[1:]) if value else {"x": "x"}
    if isinstance(value, list):
        return value[1:] if value else ["x"]
    return value + "x" if isinstance(value, str) else (value or 1) + 1


def _alter_entries(document: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    for key, value in document.items():
        yield key, document | {key: _alter_value(value)}
    yield "added", document | {"added": 1}
    if runs := document.get("runs_finished"):
        for key, altered in _alter_entries(runs[0]):
            yield f"runs_finished.{key}", document | {"runs_finished": [altered, *runs[1:]]}


def _alter_file(path: Path) -> None:
    if path.suffix == ".parquet":
        pq.write_table(pq.ParquetFile(path).read().slice(1), path)
    else:
        path.write_text(re.sub(r"\d", lambda digit: str(int(digit[0]) % 9 + 1), path.read_text(), count=1))


def _list_unnoticed_changes(original: Path, copy: Path, tried: set[tuple[str, ...]]) -> Iterator[str]:
    """Yield the changes that pass. Entries and kinds of files that are in ``tried`` are skipped; the others are added."""
    shutil.copytree(original, copy)

    def verify_and_restore() -> bool:
        code = invoke(["verify", str(copy), "-q"])
        assert code in (ExitCode.DONE, ExitCode.FAILED, ExitCode.REJECTED)
        shutil.copytree(original, copy, dirs_exist_ok=True)
        return code == ExitCode.DONE

    def is_new(*change: str) -> bool:
        was_tried = change in tried
        tried.add(change)
        return not was_tried

    _update_hashes(copy)
    assert verify_and_restore()
    for name in ("manifest.json", "plan.json"):
        for key, altered in _alter_entries(json.loads((original / name).read_text())):
            if key.removeprefix("runs_finished.") in UNCOMPARED or not is_new(name, key):
                continue
            (copy / name).write_text(json.dumps(altered))
            if name == "plan.json":
                _update_hashes(copy)
            if verify_and_restore():
                yield f"{name}: {key}"
    for name in list_files(original):
        if name == "manifest.json" or not is_new(re.sub(r"facts/.*|(?<=runs/)[^/]*/run=\d+", "", name)):
            continue
        for change in (_alter_file, Path.unlink):
            change(copy / name)
            _update_hashes(copy)
            if verify_and_restore():
                yield f"{name}: {change.__name__}"


@pytest.mark.release
def test_every_file_and_every_entry_is_compared(queue: Path, tmp_path: Path) -> None:
    tried: set[tuple[str, ...]] = set()
    for kind, options in (("run", {"events": "lines"}), ("sweep", {"axes": AXES})):
        original = study(kind, queue, overrides=("duration=1s",), output=tmp_path, **options).directory
        assert not list(_list_unnoticed_changes(original, tmp_path / f"copy-of-{kind}", tried))
        # These describe the points, of which a run has only one.
        tried -= {(name, key) for name in ("manifest.json", "plan.json") for key in ("axes", "points", "variants")}


def test_the_uncompared_entries_are_documented(queue: Path, tmp_path: Path) -> None:
    guide = (REPOSITORY / "docs/how-to/reproduce-results.md").read_text()
    assert [key for key in UNCOMPARED if f"`{key}`" not in guide] == []
    folder = run(queue, output=tmp_path).directory
    _update_hashes(folder, **{key: {} for key in UNCOMPARED})
    assert verify(folder).ok


@pytest.mark.parametrize("status", ["interrupted", "incomplete"])
def test_a_status_does_not_hide_a_flipped_verdict(status: str, queue: Path, tmp_path: Path) -> None:
    folder = run(queue, overrides=("expect=[workloads.request_response_s.mean < 1ns]",), output=tmp_path).directory
    summary = folder / "summary.json"
    summary.write_text(summary.read_text().replace('"ok": false', '"ok": true'))
    _update_hashes(folder, status=status)
    assert "summary.json" in verify(folder).changed_files


def test_swapped_labels_are_found(queue: Path, tmp_path: Path) -> None:
    folder = sweep(queue, axes=AXES, output=tmp_path).directory
    variants = json.loads((folder / "manifest.json").read_text())["variants"]
    _update_hashes(folder, variants=dict(zip(variants, reversed(variants.values()), strict=True)))
    assert verify(folder).changed_files == ("manifest.json",)


def test_a_run_cannot_be_hidden_as_failed(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run_task = task.run_task
    monkeypatch.setattr(task, "run_task", lambda current: "killed" if current.variant == "2" else run_task(current))
    folder = sweep(queue, axes=AXES, output=tmp_path).directory
    assert verify(folder).ok
    monkeypatch.undo()
    assert not verify(folder).ok


def test_a_reused_run_is_verified_with_its_event_trace(queue: Path, tmp_path: Path) -> None:
    run(queue, events="checkpoints", output=tmp_path)
    assert verify(run(queue, output=tmp_path).directory).ok
