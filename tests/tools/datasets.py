"""Compare the files in ``$FEITIAN_DATA`` with the manifest of outside data: ``make data-check``.

``python -m tests.tools.datasets [NAME...]``. Without names, all data sets but the optional ones are checked. The exit
code is 1 if a file is missing or differs.
"""

import argparse
import gzip
import hashlib
import sys
from collections.abc import Sequence

from feitian_sim.kernel.settings.datasets import datasets
from tests.support.outside_data import HOW_TO, paths_of


def data_problems(names: Sequence[str] = ()) -> list[str]:
    """One line for each missing or different file of the named data sets, or of all that are not optional."""
    problems = []
    for name in names or [name for name, dataset in datasets().items() if not dataset.optional]:
        for pattern, expected in datasets()[name].sha256.items():
            paths, checksum = paths_of(pattern), hashlib.sha256()
            for path in paths:
                checksum.update(gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes())
            if checksum.hexdigest() != expected:
                problems.append(f"{name}: {pattern} {'has another checksum' if paths else f'is missing: {HOW_TO}'}")
    return problems


def main(arguments: list[str] | None = None) -> int:
    """Print the problems; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.datasets", description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"some of: {', '.join(datasets())}")
    names = parser.parse_args(arguments).names
    if unknown := [name for name in names if name not in datasets()]:
        parser.error(f"unknown data set {unknown[0]!r}: choose from {', '.join(datasets())}")
    problems = data_problems(names)
    print(*problems, f"{len(problems)} files are missing or differ", sep="\n")
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())
