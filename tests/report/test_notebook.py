"""The notebooks run as they are committed, and their outputs are committed."""

import re
from pathlib import Path
from typing import Any

import nbformat
import pytest

from tests.tools.notebook_outputs import PATHS, executed

#: Files in a simulated system have paths too, so only the usual top folders of a computer count.
ABSOLUTE_PATH = re.compile(r"(?<![\w.])/(?:tmp|home|root|usr|var|opt|Users)/[\w./-]+")


@pytest.mark.parametrize("path", PATHS, ids=lambda path: path.stem)
def test_outputs_are_committed(path: Path) -> None:
    cells = [cell for cell in nbformat.read(path, as_version=4).cells if cell.cell_type == "code"]
    assert all(cell.outputs for cell in cells)
    assert any("image/png" in output.get("data", {}) for cell in cells for output in cell.outputs)
    assert all(output.output_type != "error" for cell in cells for output in cell.outputs)
    assert list_noise(cells) == []


@pytest.mark.release
@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("path", PATHS, ids=lambda path: path.stem)
def test_the_notebook_runs_and_says_the_same(path: Path) -> None:
    pytest.importorskip("nbclient")
    notebook = executed(path)
    assert printed(notebook) == printed(nbformat.read(path, as_version=4))
    assert list_noise(notebook.cells) == []


def list_noise(cells: list[Any]) -> list[str]:
    """Return the warnings, notes and absolute paths in the outputs of the cells."""
    noise = []
    for output in (output for cell in cells for output in cell.get("outputs", ())):
        if output.get("name") == "stderr":
            noise.append(output.text)
        data = output.get("data", {})
        for text in (output.get("text", ""), data.get("text/plain", ""), data.get("text/html", "")):
            noise += ABSOLUTE_PATH.findall(text)
    return noise


def printed(notebook: Any) -> list[str]:
    """What was printed, the digest among it; tables and pictures depend on the versions of pandas and matplotlib."""
    outputs = [output for cell in notebook.cells for output in cell.get("outputs", ())]
    texts = [output.text for output in outputs if output.output_type == "stream" and output.name == "stdout"]
    return "".join(texts).splitlines()
