"""Refresh the showcase in ``results/reference/`` for a release: ``make reference``.

``python -m tests.tools.reference [--quick] [PART...]``; a part is the id of a showcase result, ``validation``, ``readme``
or ``notebooks``. ``validation/NAME`` replaces only the rows of that validation; the figure and the README's counts follow
the table. What ``make examples`` and ``make validate`` have computed with the same code and inputs is reused. A result
that fails as an example is not copied. The showcase is not a regression test: that is ``tests/digests.txt``.
"""

import argparse
import csv
import shutil
import subprocess
import sys
from collections.abc import Collection
from functools import partial
from importlib.metadata import version
from pathlib import Path

from feitian_sim.experiments.validation.agreement import count_agreement
from feitian_sim.experiments.validation.validate import FAILED, LEFT_OUT, Validated, list_skipped_rows
from feitian_sim.report.figures.drawing.style import render_image
from feitian_sim.report.render import report
from feitian_sim.scenario import load
from tests.tools import (
    evidence,
    examples,
    notebook_outputs,
    readme,
    testbed_figure,
    validation_figure,
    validations,
)
from tests.tools.campaign import start_pool
from tests.tools.digests import SCENARIOS, path_of

REFERENCE = SCENARIOS.parent / "results" / "reference"
VALIDATION_TABLE = REFERENCE / "validation.csv"
#: The results that the README and the documentation show, and the figure of each.
SHOWCASE = {
    "tour": "recovery",
    "quickstart": "recovery",
    "pangu/placement": "sweep",
    "pangu/coding": "sweep",
    "pangu/rack-power-loss": "recovery",
    "pangu/scale-out": "scaling",
    "pangu/online-beside-repair": "latency",
    "nuwa/leader-failover": "recovery",
    "kuafu/proxy-vs-direct": "sweep",
    "zhongkui/attack": "attempts",
    "fuxi/wordcount": "job-gantt",
    "shennong/false-alarms": "pareto",
    "services/ecs-host-failure": "instances",
    "services/oss-rack-loss": "recovery",
    "services/ots-worker-loss": "service",
    "services/odps-sizes": "job-gantt",
    "services/ace-shop": "pages",
    "services/rds-failover": "recovery",
    "dayu/bad-version": "sweep",
    "platform/rack-loss-end-to-end": "recovery",
    "platform/placement-under-jobs": "recovery",
}
_COLUMNS = (
    "scenario", "quantity", "class", "published", "simulated", "tolerance", "bound", "accepted", "unit", "verdict",
    "source", "reason", "version",
)  # fmt: skip


def _version() -> str:
    """The package version and the commit, with ``-dirty`` if the package or the scenarios have uncommitted changes."""
    git = partial(subprocess.run, cwd=SCENARIOS.parent, capture_output=True, text=True, check=True)
    commit = git(["git", "rev-parse", "--short=8", "HEAD"]).stdout.strip()
    is_dirty = git(["git", "status", "--porcelain", "feitian_sim", "scenarios"]).stdout
    return f"{version('feitian-sim')}+{commit}{'-dirty' if is_dirty else ''}"


def _refresh_result(name: str) -> list[str]:
    """Replace one showcase result; returns the problems that prevented it."""
    path, folder, target = path_of(name), examples.OUTPUT / name, REFERENCE / name
    outcome = examples.outcome_of(path, folder)
    if outcome.status != "passed":
        return outcome.reasons
    directory = folder / outcome.results
    report(directory)
    (target / "figures").mkdir(parents=True, exist_ok=True)
    for file in ("summary.csv", "scenario.resolved.yaml", f"figures/{SHOWCASE[name]}.svg"):
        shutil.copy(directory / file, target / file)
    (target / "VERSION").write_text(f"{_version()}\n", encoding="utf-8")
    return []


def _validation_rows(quick: bool, path: Path) -> list[Validated]:
    loaded = load(path)
    assert loaded.scenario.validation is not None, path
    is_skipped = quick and not loaded.scenario.validation.quick
    return list_skipped_rows(loaded, "not quick") if is_skipped else validations.rows_of(path)


def read_table(table: Path) -> list[dict[str, str]]:
    """Return the rows of a validation table."""
    with table.open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def replace_rows(table: Path, rows: list[Validated], stamp: str, *, kept: Collection[str]) -> None:
    """Write the rows of some validations to ``table``, in place of their earlier rows. Of the others, ``kept`` stay."""
    others = set(kept) - {row.name for row in rows}
    lines = [tuple(line.values()) for line in read_table(table) if line["scenario"] in others] if others else []
    for row in rows:
        *numbers, accepted = (
            "" if value is None else f"{value:.6g}"
            for value in (row.published, row.simulated, row.tolerance, row.accepted)
        )
        result = (*numbers, row.bound or "", accepted, row.unit, row.verdict)
        reason = row.known_gap or row.not_expressed or ""
        lines.append((row.name, row.quantity, row.class_ or "", *result, row.source, reason, stamp))
    with table.open("w", encoding="utf-8", newline="") as file:
        # In the order of the scenario files.
        csv.writer(file, lineterminator="\n").writerows([_COLUMNS, *sorted(lines, key=lambda line: f"{line[0]}.yaml")])


def read_predictions() -> list[tuple[str, float, float | None]]:
    """The validation, measured value and simulated value of each prediction in the table that was run."""
    return [
        (row["scenario"], float(row["published"]), float(row["simulated"]) if row["simulated"] else None)
        for row in read_table(VALIDATION_TABLE)
        if row["class"] == "prediction" and row["verdict"] != LEFT_OUT
    ]


def _refresh_agreement() -> None:
    """Redraw the figures, and rewrite the evidence on its page and in the README, from the table."""
    observations = list(evidence.list_observations(read_table(VALIDATION_TABLE)))
    pairs = evidence.read_published_pairs()
    evidence.publish(evidence.summarize([*observations, *evidence.list_pair_observations(pairs)]), pairs)
    (REFERENCE / "testbed.svg").write_bytes(render_image(testbed_figure.draw(observations), "svg"))
    predictions = read_predictions()
    VALIDATION_TABLE.with_suffix(".svg").write_bytes(render_image(validation_figure.draw(predictions), "svg"))
    readme.refresh_evidence(pairs, count_agreement(row[1:] for row in predictions))


def main(arguments: list[str] | None = None) -> int:
    """Refresh the selected parts, or all; returns the exit code."""
    known = [*SHOWCASE, "validation", "readme", "notebooks"]
    parser = argparse.ArgumentParser(prog="python -m tests.tools.reference", description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"some of: {', '.join(known)}, validation/NAME")
    parser.add_argument("--quick", action="store_true", help="list the validations that are not quick as left out")
    parser.add_argument("-j", "--jobs", type=int, default=2, help="number of processes")
    options = parser.parse_args(arguments)
    parts = options.parts or known
    singles = {f"validation/{path.stem}": path for path in validations.PATHS}
    if unknown := [part for part in parts if part not in (*known, *singles)]:
        parser.error(f"unknown part {unknown[0]!r}: choose from {', '.join((*known, *singles))}")
    has_failed = False
    with start_pool(options.jobs) as pool:
        names = [name for name in SHOWCASE if name in parts]
        for name, problems in zip(names, pool.map(_refresh_result, names), strict=True):
            print(f"{'FAILED' if problems else 'refreshed':<10} {name}", *problems, sep="\n           ", flush=True)
            has_failed |= bool(problems)
        regular = [f"validation/{name}" for name in validations.REGULAR] if "validation" in parts else []
        if paths := [path for part, path in singles.items() if part in (*parts, *regular)]:
            tables = pool.map(partial(_validation_rows, options.quick), paths)
            rows = [row for table in tables for row in table]
            replace_rows(VALIDATION_TABLE, rows, _version(), kept={path.stem for path in validations.PATHS})
            _refresh_agreement()
            failed = [f"{row.name}: {row.quantity}: simulated {row.simulated}" for row in rows if row.verdict == FAILED]
            print(f"{'FAILED' if failed else 'refreshed':<10} validation", *failed, sep="\n           ", flush=True)
            has_failed |= bool(failed)
    # The gallery and the validation page show these results.
    subprocess.run([sys.executable, "-m", "docs._generate"], cwd=SCENARIOS.parent, check=True)
    if "readme" in parts:
        readme.refresh_outputs()
    if "notebooks" in parts:
        for notebook in notebook_outputs.PATHS:
            notebook_outputs.refresh(notebook)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
