"""Execute notebooks, and refresh their committed outputs: ``python -m tests.tools.notebook_outputs``.

No wall-clock time is recorded, so that outputs change when the simulation does and not from day to day.
"""

from __future__ import annotations

import re
import tempfile
from pathlib import Path
from typing import Any

from tests.support.paths import REPOSITORY
from tests.support.timing import HANG_TIMEOUT_S

FOLDER = REPOSITORY / "notebooks"
PATHS = sorted(FOLDER.glob("*.ipynb"))
#: Python prints a warning between the cell's temporary file and its line of code.
_WARNING = re.compile(r"(?m)^\S+\.py:\d+: (\w+Warning: .*\n)  .*\n")
#: The last line of displayed results names their folder.
_TEMPORARY_FOLDER = re.compile(rf", in {re.escape(tempfile.gettempdir())}/[\w./-]+")


def executed(path: Path) -> Any:
    """The notebook as it comes out when all of its cells run in order."""
    import nbformat
    from nbclient import NotebookClient

    notebook = nbformat.read(path, as_version=4)  # type: ignore[no-untyped-call]
    surroundings = {"metadata": {"path": str(path.parent)}}
    NotebookClient(notebook, timeout=HANG_TIMEOUT_S, record_timing=False, resources=surroundings).execute()
    for cell in notebook.cells:
        if "outputs" in cell:
            # The note about executed code names a temporary folder.
            cell.outputs = [output for output in cell.outputs if not output.get("text", "").startswith("note: executing")]
            for output in cell.outputs:
                if output.get("name") == "stderr":
                    output.text = _WARNING.sub(r"\1", output.text)
                for kind in {"text/plain", "text/html"} & output.get("data", {}).keys():
                    output.data[kind] = _TEMPORARY_FOLDER.sub("", output.data[kind])
    return notebook


def refresh(path: Path) -> None:
    """Write the outputs of this version of the simulator into the notebook."""
    import nbformat

    notebook = executed(path)
    notebook.metadata.pop("language_info", None)
    nbformat.write(notebook, path)  # type: ignore[no-untyped-call]


if __name__ == "__main__":
    for each in PATHS:
        refresh(each)
