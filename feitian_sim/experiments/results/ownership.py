"""Distinguishes the files that a study wrote into its folder from those that a user added or edited."""

import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import join_inside, list_files, list_folders_with, remove_files
from feitian_sim.experiments.results.manifest import MANIFEST, PLAN, describe_file, hash_file

#: The console of run 0.
CONSOLE_FILE = "console.html"
_MALFORMED = (OSError, ValueError, LookupError, TypeError, AttributeError)
#: Files that the simulator writes without recording a hash, or again afterwards, and its temporary files.
_UNHASHED = re.compile(
    rf"{MANIFEST}|{PLAN}|(report|console)\.html|runs/(.*/)?\.run=[^/]*/.*"
    r"|(.*/)?\.[^/]*\.(json|csv|yaml|html|svg|png)\.partial"
)
_RUN_RESULT = re.compile(r"runs/(.*/)?(DONE|summary\.json|event[\w-]*\.parquet|facts/[^/]*\.parquet|answers/[^/]*\.csv)")
_PAGE_OR_FIGURE = re.compile(r"figures/.*|report\.html|console(-\d+)?\.html")
_EXPORT = re.compile(r"trace(-\d+)?\.pftrace|[^/]*\.wfformat\.json")


def is_run_result(name: str) -> bool:
    """Whether a reader takes a file with this relative path for a result of a run, whoever wrote it."""
    return _RUN_RESULT.fullmatch(name) is not None


def is_page_or_figure(name: str) -> bool:
    """Whether ``feitian report`` or ``feitian explore`` may write a file with this relative path."""
    return _PAGE_OR_FIGURE.fullmatch(name) is not None


def is_presentation(name: str) -> bool:
    """Whether a file with this relative path is a figure, a page or an export, which is derived from the results."""
    return is_page_or_figure(name) or _EXPORT.fullmatch(name) is not None


def read_cost(path: Path) -> dict[str, Any]:
    """Return the cost and the file hashes of the finished task in the folder ``path``; empty if they cannot be read."""
    try:
        return dict(json.loads((path / "DONE").read_text(encoding="utf-8").splitlines()[1]))
    except OSError, ValueError, TypeError, IndexError:
        return {}


def read_recorded_hashes(folder: Path) -> dict[str, str]:
    """Return the SHA-256 of each file that a study wrote, by relative path.

    They are in the manifest. A study that was killed has none, and only the files of its finished tasks are known.
    """
    with suppress(*_MALFORMED):
        return {name: entry["sha256"] for name, entry in json.loads((folder / MANIFEST).read_bytes())["files"].items()}
    return {name: entry["sha256"] for name, entry in read_task_files(folder).items()}


def read_task_files(folder: Path) -> dict[str, dict[str, Any]]:
    """Return the ``bytes`` and ``sha256`` of each file as a finished task of a study wrote it, by relative path."""
    files: dict[str, dict[str, Any]] = {}
    for task in list_folders_with(folder / "runs", "DONE"):
        prefix = task.relative_to(folder).as_posix()
        with suppress(*_MALFORMED):
            files |= {
                f"{prefix}/{name}": {"bytes": entry["bytes"], "sha256": entry["sha256"]}
                for name, entry in read_cost(task)["files"].items()
            }
            files[f"{prefix}/DONE"] = describe_file(task / "DONE")
    return files


def list_own_files(folder: Path) -> list[str]:
    """Return the relative paths of the files that the study in ``folder`` wrote, and that are unchanged since."""
    hashes = read_recorded_hashes(folder)
    return [
        name
        for name in list_files(folder)
        if _UNHASHED.fullmatch(name) or (name in hashes and hashes[name] == hash_file(join_inside(folder, name)))
    ]


def list_user_files(folder: Path) -> list[str]:
    """Return the relative paths of all other files in ``folder``. They must never be deleted or replaced."""
    return sorted(set(list_files(folder)) - set(list_own_files(folder)))


def discard_results(root: Path, name: str) -> None:
    """Delete the results folder ``root/name``, except for the files that a user added or edited."""
    remove_files(root, [f"{name}/{file}" for file in list_own_files(join_inside(root, name))])
