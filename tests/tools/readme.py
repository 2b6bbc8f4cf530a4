"""Generates the outputs, the figure and the evidence of the README: ``make reference ARGS=readme``."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory

from feitian_sim.experiments.runs.same_code import environment
from feitian_sim.experiments.validation.agreement import Agreement
from tests.support.doc_examples import blocks, commands
from tests.support.paths import REPOSITORY
from tests.tools.durations import read_cpu_s
from tests.tools.testbed.pairs import Pair

README = REPOSITORY / "README.md"
_FIGURE = REPOSITORY / "results" / "reference" / "recovery.svg"
#: How those paragraphs of a screen start for which the README has no room.
_OMITTED_PARAGRAPHS = ("Utilisation during the workloads", "Requests were", "Note ", "Report ")


def refresh_outputs() -> None:
    """Run each command that is followed by its output, and replace that output. Print the CPU time of each."""
    text = README.read_text(encoding="utf-8")
    with TemporaryDirectory() as folder:
        for block, following in pairwise(blocks(README)):
            if block.file:
                Path(folder, block.file).write_text(block.text, encoding="utf-8")
            elif following.language == "text":
                (command,) = commands(block)
                text = text.replace(following.text, _capture_screen(command.arguments, folder))
        (figure,) = Path(folder).glob("results/rack-loss-????????/figures/recovery.svg")
        shutil.copy(figure, _FIGURE)
    README.write_text(text, encoding="utf-8")


def _capture_screen(arguments: Sequence[str], folder: str) -> str:
    start_s = read_cpu_s()
    command = [sys.executable, "-m", "feitian_sim", *arguments]
    screen = subprocess.check_output(command, cwd=folder, env=environment() | {"COLUMNS": "100"}, text=True)
    print(f"README: feitian {arguments[0]} took {read_cpu_s() - start_s:.0f} CPU seconds")
    paragraphs = [
        paragraph for paragraph in screen.strip("\n").split("\n\n") if not paragraph.startswith(_OMITTED_PARAGRAPHS)
    ]
    return "\n\n".join(paragraphs) + "\n"


def format_evidence(pairs: Sequence[Pair], published: Agreement) -> str:
    """Return the list of how well the batched model predicted ``pairs``, and all models the published measurements."""
    compared = [pair.compare("batched") for pair in pairs]
    close_times = sum(time.is_within_factor for pair in compared for time in pair)
    close_ratios = sum(pair.holds for pair in compared)
    wrong_orders = sum(pair.has_wrong_order for pair in compared)
    return (
        f"- **Repair times** of the batched model were within a factor of 1.5 in {close_times} of {2 * len(pairs)} "
        "experiments.\n"
        f"- **Comparisons** of two designs were within 25 % of the real ratio in {close_ratios} of {len(pairs)} pairs. "
        f"The order was wrong in {wrong_orders}.\n"
        f"- **Published measurements** on real hardware agree less well: of {published.predictions} predictions, "
        f"{published.within['25 %']} were within 25 %, and {published.within['a factor of 2']} within a factor of 2.\n"
    )


def refresh_evidence(pairs: Sequence[Pair], published: Agreement) -> None:
    """Replace the list of :func:`format_evidence`."""
    text = README.read_text(encoding="utf-8")
    text = re.sub(r"(?m)^- \*\*Repair times.*\n(- .*\n)*", format_evidence(pairs, published), text)
    README.write_text(text, encoding="utf-8")
