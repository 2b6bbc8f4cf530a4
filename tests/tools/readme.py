"""Generates the outputs, the pictures and the evidence of the README: ``make reference ARGS=readme``."""

import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from itertools import pairwise, takewhile
from pathlib import Path
from tempfile import TemporaryDirectory

from feitian_sim.experiments.runs.same_code import build_child_environment
from feitian_sim.experiments.validation.agreement import Agreement
from tests.support.doc_examples import Block, blocks, commands
from tests.support.paths import REPOSITORY
from tests.support.report.browser import chromium, show, tab
from tests.tools.testbed.pairs import Pair

README = REPOSITORY / "README.md"
_PICTURES = REPOSITORY / "results" / "reference"
_TOUR = REPOSITORY / "scenarios" / "tour.yaml"
#: The README shows the start of each screen, up to the first paragraph that starts with one of these.
_FIRST_OMITTED = ("Phases of", "Report ")
#: The table of designs is printed wider than on any terminal, so that no label wraps.
_TABLE_WIDTH = 180
_WIDE_PROGRAM = f"""
from feitian_sim.cli.main import main
from feitian_sim.report.formats import terminal

terminal.WIDTH = {_TABLE_WIDTH}
main()
"""
_REPORT_SIZE_PX = {"width": 1400, "height": 1010}
_CONSOLE_SIZE_PX = {"width": 1440, "height": 720}
#: The console is shown during the tour's repair.
_CONSOLE_VIEW = "t=64"


def refresh_outputs() -> None:
    """Run the README's examples in order, and replace their outputs and pictures. This needs Chromium.

    A block of text or a Mermaid diagram shows the output of the command before it. The output of ``make run`` is that
    of the tour.
    """
    text = README.read_text(encoding="utf-8")
    with TemporaryDirectory() as name:
        folder = Path(name)
        for block, following in pairwise(blocks(README)):
            if block.file:
                (folder / block.file).write_text(block.text, encoding="utf-8")
            elif block.language == "python":
                _run_python(["-c", block.text], folder)
            elif following.language in ("text", "mermaid"):
                screen = _capture_screen(_find_arguments(block, folder), folder)
                fence = f"```{following.language}\n"
                text = text.replace(f"{fence}{following.text}```", f"{fence}{screen}```")
        shutil.copy(folder / "paper" / "recovery.svg", _PICTURES)
        (tour,) = folder.glob("results/tour-????????")
        _take_screenshots(tour)
    README.write_text(text, encoding="utf-8")


def _find_arguments(block: Block, folder: Path) -> list[str]:
    """Return the arguments of the block's command, with patterns expanded in ``folder`` as a shell does."""
    if block.text.startswith("make run"):
        return ["run", str(_TOUR)]
    (command,) = commands(block)
    arguments: list[str] = []
    for word in command.arguments:
        arguments += map(str, sorted(folder.glob(word))) if "*" in word else [word]
    return arguments


def _run_python(arguments: Sequence[str], folder: Path) -> str:
    return subprocess.check_output([sys.executable, *arguments], cwd=folder, env=build_child_environment(), text=True)


def _capture_screen(arguments: Sequence[str], folder: Path) -> str:
    program = ["-c", _WIDE_PROGRAM] if arguments[0] == "assess" else ["-m", "feitian_sim"]
    paragraphs = _run_python([*program, *arguments], folder).strip("\n").split("\n\n")
    shown = takewhile(lambda paragraph: not paragraph.startswith(_FIRST_OMITTED), paragraphs)
    return "\n\n".join(shown) + "\n"


def _take_screenshots(results: Path) -> None:
    with chromium() as browser, tab(browser) as page:
        page.set_viewport_size(_REPORT_SIZE_PX)
        page.goto((results / "report.html").as_uri())
        page.wait_for_selector("canvas")
        page.screenshot(path=_PICTURES / "tour-report.png")
        page.set_viewport_size(_CONSOLE_SIZE_PX)
        show(page, results / "console.html", _CONSOLE_VIEW)
        page.screenshot(path=_PICTURES / "tour-console.png")


def format_evidence(pairs: Sequence[Pair], published: Agreement) -> str:
    """Return the list of how well the batched model predicted ``pairs``, and all models the published measurements."""
    compared = [pair.compare("batched") for pair in pairs]
    close_times = sum(time.is_within_factor for pair in compared for time in pair)
    close_ratios = sum(pair.holds for pair in compared)
    wrong_orders = sum(pair.has_wrong_order for pair in compared)
    return (
        f"- **Repair times:** in {close_times} of {2 * len(pairs)} testbed experiments, the batched model was within "
        "a factor of 1.5 of the measured time.\n"
        f"- **Comparisons:** for {close_ratios} of {len(pairs)} pairs of designs, the predicted ratio of their repair "
        f"times was within 25 % of the measured ratio. For {wrong_orders} of the pairs, the simulator named the wrong "
        "design as the faster one.\n"
        f"- **Published measurements:** of {published.predictions} predictions, {published.within['25 %']} were within "
        f"25 % of the measured value, and {published.within['a factor of 2']} were within a factor of 2.\n"
    )


def refresh_evidence(pairs: Sequence[Pair], published: Agreement) -> None:
    """Replace the list of :func:`format_evidence`."""
    text = README.read_text(encoding="utf-8")
    text = re.sub(r"(?m)^- \*\*Repair times.*\n(- .*\n)*", format_evidence(pairs, published), text)
    README.write_text(text, encoding="utf-8")
