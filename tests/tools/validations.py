"""Run the shipped validations in parallel and resumably: ``make validate``.

``python -m tests.tools.validations [NAME...]``. Results that are as expected are kept in ``results/validations/``,
where a repeated command and ``make reference`` find them. ``feitian validate NAME`` prints one validation in full.
Without names, every validation runs that is not listed in ``on_request.py``.
"""

import argparse
import sys
from concurrent.futures import as_completed
from functools import partial
from pathlib import Path
from time import process_time

from feitian_sim.experiments.validation.validate import FAILED, LEFT_OUT, VERDICTS, Validated, validate
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load
from tests.support.stored_results import stored
from tests.tools.campaign import start_pool
from tests.tools.digests import SCENARIOS
from tests.tools.on_request import ON_REQUEST, format_cost, format_skipped

PATHS = sorted(SCENARIOS.glob("validation/*.yaml"))
#: The names of the validations that every release runs.
REGULAR = [path.stem for path in PATHS if f"validation/{path.stem}" not in ON_REQUEST]
_OUTPUT = SCENARIOS.parent / "results" / "validations"


def rows_of(path: Path, output: Path = _OUTPUT) -> list[Validated]:
    """The rows of one validation: those in ``output`` if the code and the inputs are the same, or else new ones."""
    return stored(
        output / f"{path.stem}.pickle",
        (load(path).config_hash, path.read_text(encoding="utf-8")),
        partial(validate, path, quick=False, data=(), listener=None),
        lambda rows: not any(row.verdict in (FAILED, LEFT_OUT) for row in rows),
    )


def _timed_rows(path: Path, output: Path) -> tuple[list[Validated], float]:
    start_s = process_time()
    return rows_of(path, output), process_time() - start_s


def _counts(rows: list[Validated]) -> str:
    verdicts = [row.verdict for row in rows]
    return ", ".join(f"{verdicts.count(verdict)} {verdict}" for verdict in VERDICTS if verdict in verdicts)


def main(arguments: list[str] | None = None) -> int:
    """Run the selected validations and print each outcome as it arrives; returns the exit code."""
    known = {path.stem: path for path in PATHS}
    parser = argparse.ArgumentParser(prog="python -m tests.tools.validations", description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these: mm1 gfs-recovery")
    parser.add_argument("-j", "--jobs", type=int, default=2, help="number of processes")
    parser.add_argument("-o", "--output", type=Path, default=_OUTPUT, help="folder for the results")
    options = parser.parse_args(arguments)
    if unknown := [name for name in options.names if name not in known]:
        parser.error(f"unknown validation {unknown[0]!r}: choose from {', '.join(known)}")
    if not options.names:
        options.names = REGULAR
        for name in known:
            if name not in REGULAR:
                print(format_skipped(f"validation/{name}"))
    all_rows: list[Validated] = []
    is_any_rejected = False
    with start_pool(options.jobs) as pool:
        names = {pool.submit(_timed_rows, known[name], options.output): name for name in options.names}
        try:
            for future in as_completed(names):
                try:
                    rows, cpu_s = future.result()
                except ScenarioError as error:
                    is_any_rejected = True
                    print(f"{names[future]}: FAILED: {error}", flush=True)
                    continue
                all_rows += rows
                details = [f"left out: {reason}" for reason in dict.fromkeys(row.left_out for row in rows) if reason]
                details += [
                    f"FAILED: {row.quantity}: published {row.published:g}, simulated {row.simulated} {row.unit}"
                    for row in rows
                    if row.verdict == FAILED
                ]
                cost = format_cost(f"validation/{names[future]}", cpu_s)
                print(f"{names[future]}: {_counts(rows)}  ({cost})", *details, sep="\n    ", flush=True)
        finally:
            pool.shutdown(cancel_futures=True)
    print(f"{len(names)} validations: {_counts(all_rows)}")
    return int(is_any_rejected or any(row.verdict == FAILED for row in all_rows))


if __name__ == "__main__":
    sys.exit(main())
