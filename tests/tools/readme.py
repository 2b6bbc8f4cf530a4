"""Generates the outputs, the pictures and the evidence of the README: ``make reference ARGS=readme``."""

import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import dedent

from feitian_sim.experiments.runs.same_code import build_child_environment
from feitian_sim.experiments.validation.agreement import Agreement
from tests.support.doc_examples import blocks, commands
from tests.support.paths import REPOSITORY
from tests.support.report.browser import chromium, show, tab
from tests.tools.testbed.pairs import Pair

README = REPOSITORY / "README.md"
#: The pages that have the headline figures on accuracy.
EVIDENCE_PAGES = (README, REPOSITORY / "docs" / "explanation" / "accuracy.md")
_PICTURES = REPOSITORY / "results" / "reference"
_TOUR = REPOSITORY / "scenarios" / "tour.yaml"
#: The paragraphs of a run's screen that the README shows, by their first lines.
_VERDICT_HEADINGS = ("Expectations", "Operations that conflict")
#: The rows of the table of designs that the README shows.
_PURCHASE_ROWS = (
    "Racks that can fail without data loss",
    "Annual probability of data loss",
    "Time degraded after the worst rack failure",
    "Capacity with room to rebuild a rack",
    "Machines to buy",
    "Price of the purchase",
)
_REPORT_SIZE_PX = {"width": 1400, "height": 1010}
_CONSOLE_SIZE_PX = {"width": 1440, "height": 720}
#: The console is shown during the tour's repair.
_CONSOLE_VIEW = "t=64"


def refresh_outputs() -> None:
    """Run the README's examples in order, and replace their outputs and pictures. This needs Chromium.

    A block of text shows an excerpt of the output of the command before it. The showcase has the tour's pictures.
    """
    text = README.read_text(encoding="utf-8")
    with TemporaryDirectory() as name:
        folder = Path(name)
        for block, following in pairwise(blocks(README)):
            if block.file:
                (folder / block.file).write_text(block.text, encoding="utf-8")
            elif block.language == "python":
                _run_python(["-c", block.text], folder)
            elif following.language == "text":
                (command,) = commands(block)
                screen = _run_python(["-m", "feitian_sim", *command.arguments], folder, command.exit_code)
                excerpt = excerpt_purchase(screen) if command.arguments[0] == "assess" else _excerpt_verdict(screen)
                text = text.replace(f"```text\n{following.text}```", f"```text\n{excerpt}```")
        shutil.copy(folder / "paper" / "recovery.svg", _PICTURES)
        _run_python(["-m", "feitian_sim", "run", str(_TOUR)], folder)
        (tour,) = folder.glob("results/tour-????????")
        _take_screenshots(tour)
    README.write_text(text, encoding="utf-8")


def _run_python(arguments: Sequence[str], folder: Path, exit_code: int = 0) -> str:
    command = [sys.executable, *arguments]
    ended = subprocess.run(
        command, cwd=folder, env=build_child_environment(), stdout=subprocess.PIPE, text=True, check=False
    )
    if ended.returncode != exit_code:
        raise RuntimeError(f"exit code {ended.returncode}, not {exit_code}, from {shlex.join(command)}")
    return ended.stdout


def _excerpt_verdict(screen: str) -> str:
    paragraphs = {paragraph.partition("\n")[0]: paragraph for paragraph in screen.split("\n\n")}
    return "\n\n".join(paragraphs[heading] for heading in _VERDICT_HEADINGS) + "\n"


def excerpt_purchase(screen: str, labels: Sequence[str] = _PURCHASE_ROWS) -> str:
    """Return the rows with these labels, and then the decision up to the purchase, from the screen of ``--buy-for``."""
    (header,) = re.findall(r"(?m)^Rows that differ\n(.*\n)", screen)
    (decision,) = re.findall(r"(?ms)^Today's cluster .*?^Buy .*?\.\n", screen)
    # A long label continues on lines that are indented further.
    rows = {
        " ".join(line.strip().partition("  ")[0] for line in row.splitlines()): row
        for row in re.findall(r"(?m)^ {4}\S.*\n(?: {6}\S.*\n)*", screen)
    }
    return dedent(header + "".join(rows[label] for label in labels)) + "\n" + decision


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
    for page in EVIDENCE_PAGES:
        text = page.read_text(encoding="utf-8")
        text = re.sub(r"(?m)^- \*\*Repair times.*\n(- .*\n)*", format_evidence(pairs, published), text)
        page.write_text(text, encoding="utf-8")
