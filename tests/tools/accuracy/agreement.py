"""Generates the documentation's table of agreement from the log of a campaign."""

import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

import numpy as np

from tests.support.paths import REPOSITORY
from tests.tools.accuracy.differential import SHORTCUTS
from tests.tools.accuracy.trial import Comparison
from tests.tools.campaign import Record

PAGE = REPOSITORY / "docs/explanation/accuracy.md"


def comparisons_of(records: list[Record]) -> Iterator[tuple[str, Comparison]]:
    """Yield the comparisons in a log, each with the name of its shortcut."""
    for record in records:
        for shortcut, comparisons in record["comparisons"].items():
            yield from ((shortcut, Comparison(*comparison)) for comparison in comparisons)


def format_table(records: list[Record]) -> str:
    """Return a Markdown table of the differences by shortcut and quantity. Those by design have their own rows."""
    groups = defaultdict(list)
    for name, comparison in comparisons_of(records):
        if comparison.status != "overloaded":
            groups[name, comparison.status.partition("by design: ")[2], comparison.quantity].append(comparison)
    lines = ["| Shortcut | Quantity | Tolerance | Compared | Median | Range | Unconfirmed | Findings |", "|---" * 8 + "|"]
    for shortcut in SHORTCUTS:
        for feature in ("", *(difference.name for difference in shortcut.by_design)):
            title = f"{shortcut.name}: {feature}" if feature else f"{shortcut.name} against {shortcut.reference}"
            for quantity, tolerance in shortcut.tolerances.items():
                if comparisons := groups[shortcut.name, feature, quantity]:
                    differences = [100 * comparison.difference for comparison in comparisons]
                    low, median, high = np.percentile(differences, (0, 50, 100), method="nearest")
                    unit = "points" if quantity in ("fill", "outcome") else "%"
                    statuses = [comparison.status for comparison in comparisons]
                    lines.append(
                        f"| {title} | {quantity} | {'warns' if feature else f'{100 * tolerance:.0f} {unit}'} "
                        f"| {len(comparisons)} | {median:+z.0f} | {low:+z.0f} to {high:+z.0f} {unit} "
                        f"| {statuses.count('noisy')} | {statuses.count('differs')} |"
                    )
                    title = ""
    return "\n".join(lines)


def write_table(records: list[Record], seed: int, page: Path = PAGE) -> None:
    """Replace the generated part of ``page``."""
    text = f"\nFrom `make accuracy ARGS='--seed {seed} -n {len(records)} --document'`:\n\n{format_table(records)}\n\n"
    pattern = r"(?<=<!-- generated -->\n).*(?=<!-- end of generated -->)"
    page.write_text(re.sub(pattern, text, page.read_text(encoding="utf-8"), flags=re.DOTALL), encoding="utf-8")
