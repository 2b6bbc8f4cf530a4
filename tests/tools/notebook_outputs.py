"""Execute notebooks, and refresh their committed outputs: ``python -m tests.tools.notebook_outputs``.

No wall-clock time is recorded, so that outputs change when the simulation does and not from day to day.
"""

import re
import tempfile
from pathlib import Path
from typing import Any

from tests.support.paths import REPOSITORY
from tests.support.timing import HANG_TIMEOUT_S

FOLDER = REPOSITORY / "notebooks"
PATHS = sorted(FOLDER.glob("*.ipynb"))
#: The note about executed code names a temporary folder.
_CODE_NOTE = re.compile(r"(?m)^note: executing the scenario's code in .*\n")
#: The last line of displayed results names their folder.
_TEMPORARY_FOLDER = re.compile(rf", in {re.escape(tempfile.gettempdir())}/[\w./-]+")


def executed(path: Path) -> Any:
    """The notebook as it comes out when all of its cells run in order."""
    import nbformat
    from nbclient import NotebookClient
    from traitlets.config import Config

    notebook = nbformat.read(path, as_version=4)  # type: ignore[no-untyped-call]
    with tempfile.TemporaryDirectory() as sockets_folder:
        NotebookClient(
            notebook,
            # By default, a kernel has 60 s to start, and output that is 4 s late is dropped without an error.
            timeout=HANG_TIMEOUT_S,
            startup_timeout=HANG_TIMEOUT_S,
            iopub_timeout=HANG_TIMEOUT_S,
            raise_on_iopub_timeout=True,
            # With TCP, another process can take a port after the client has chosen it and before the kernel binds it.
            config=Config({"KernelManager": {"transport": "ipc", "ip": f"{sockets_folder}/kernel"}}),
            # Otherwise the speed of the machine decides where printed text is cut into outputs.
            coalesce_streams=True,
            record_timing=False,
            resources={"metadata": {"path": str(path.parent)}},
        ).execute()
    for cell in notebook.cells:
        if "outputs" in cell:
            for output in cell.outputs:
                if output.get("name") == "stderr":
                    output.text = _CODE_NOTE.sub("", output.text)
                for kind in {"text/plain", "text/html"} & output.get("data", {}).keys():
                    output.data[kind] = _TEMPORARY_FOLDER.sub("", output.data[kind])
            cell.outputs = [output for output in cell.outputs if output.get("text") != ""]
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
