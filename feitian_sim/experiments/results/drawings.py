"""Keeps existing figures and reports when results are rewritten with an unchanged summary."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import copy, remove
from feitian_sim.experiments.results.store import StagedFolder

_DRAWN = ("figures", "report.html")


def keep_drawings(folder: StagedFolder, summary: dict[str, Any]) -> None:
    """Keep existing figures and the HTML report if they were made from an identical summary; otherwise remove them.

    Call this before writing the summary: a resumed sweep has its earlier summary in the same folder.
    """
    for before in (folder.path, folder.final):
        if _summary_of(before) == json.loads(json.dumps(summary)):
            for name in _DRAWN:
                if not (folder.path / name).exists():
                    copy(before, folder.path, name)
            return
    for name in _DRAWN:
        remove(folder.path, name)


def _summary_of(folder: Path) -> Any:
    try:
        return json.loads((folder / "summary.json").read_text(encoding="utf-8"))
    except (OSError, ValueError, RecursionError):
        return None
