"""Records the CPU time of the tests in ``tests/durations.csv``, and assigns their tiers from it: ``make durations``.

A test function may take :data:`FAST_FUNCTION_S` of the fast tier. Its cases beyond that belong to the slow tier, unless
it has the mark ``fast``. One without a record stays in the fast tier. CI runs both tiers. A test with the mark
``release`` runs only in the release check. As a program, this prints where the time goes.
"""

from __future__ import annotations

import csv
import resource
from collections import defaultdict
from collections.abc import Generator, Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.paths import TESTS
from tests.tools.benchmarks.line import timeout_s

DURATIONS_FILE = TESTS / "durations.csv"
#: All times are CPU seconds of a reference machine, on which a stock SimPy timeout takes this long.
_REFERENCE_TIMEOUT_S = 1.4e-6
FAST_FUNCTION_S = 0.15
#: The recorded time that each tier may take. CI runs the first two: to add a costly test, shrink another.
BUDGETS_S = {"fast": 120, "slow": 2480, "release": 600}
#: Cheaper functions are not recorded. They are the majority, and take about 30 s together.
_MIN_RECORDED_S = 0.05


class Function(NamedTuple):
    """The cases of a test function that have the same ``mark`` in their source: fast, slow, release or none."""

    test: str
    mark: str


class Duration(NamedTuple):
    """The number of a function's cases, and their total time with fixtures and child processes."""

    cases: int
    cpu_s: float


#: Where an item keeps its :class:`Function`. Unlike its marks, that does not depend on the recording.
FUNCTION = pytest.StashKey[Function]()


def read_cpu_s() -> float:
    """Return the CPU time of this process and of its finished children."""
    usages = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


def read_durations(file: Path = DURATIONS_FILE) -> dict[Function, Duration]:
    """Return the recorded durations."""
    with file.open(encoding="utf-8", newline="") as stream:
        return {
            Function(row["test"], row["mark"]): Duration(int(row["cases"]), float(row["cpu_s"]))
            for row in csv.DictReader(stream)
        }


def update_durations(measured: Mapping[Function, Duration], file: Path = DURATIONS_FILE) -> None:
    """Replace the records of the ``measured`` functions, and drop those of functions that no longer exist."""
    tests = {function.test for function in measured}
    # Cases of the release tier are usually left out of a recording, and keep their record.
    kept = {
        function: duration
        for function, duration in read_durations(file).items()
        if function.test not in tests or function.mark == "release"
    }
    rows = [
        (f"{duration.cpu_s:.2f}", duration.cases, function.mark, function.test)
        for function, duration in sorted({**kept, **measured}.items())
        if duration.cpu_s >= _MIN_RECORDED_S and _exists(function.test)
    ]
    with file.open("w", encoding="utf-8", newline="") as stream:
        csv.writer(stream, lineterminator="\n").writerows([("cpu_s", "cases", "mark", "test"), *rows])


def _exists(test: str) -> bool:
    path, name, *_ = test.split("::")
    return (TESTS / path).is_file() and name in (TESTS / path).read_text(encoding="utf-8")


def count_fast_cases(function: Function, duration: Duration) -> int:
    """Return how many cases of a function the fast tier has room for; that can be more than it has."""
    if function.mark:
        return duration.cases if function.mark == "fast" else 0
    return int(duration.cases * FAST_FUNCTION_S / duration.cpu_s)


def assign_tiers(items: Iterable[pytest.Item], durations: Mapping[Function, Duration]) -> None:
    """Mark the cases as slow for which the fast tier has no room. The first cases of a function stay."""
    cases = defaultdict(list)
    for item in items:
        mark = next((name for name in ("release", "slow", "fast") if item.get_closest_marker(name)), "")
        item.stash[FUNCTION] = Function(item.nodeid.partition("[")[0].removeprefix("tests/"), mark)
        cases[item.stash[FUNCTION]].append(item)
    for function, duration in durations.items():
        if not function.mark:
            for item in cases[function][count_fast_cases(function, duration) :]:
                item.add_marker(pytest.mark.slow)


def get_tier(item: pytest.Item) -> str:
    """Return fast, slow or release, for an item that :func:`assign_tiers` has seen."""
    return next((tier for tier in ("release", "slow") if item.get_closest_marker(tier)), "fast")


def sum_tiers_s(durations: Mapping[Function, Duration], prefix: str = "") -> dict[str, float]:
    """Return the time of each tier, for the tests whose ids start with ``prefix``."""
    totals_s = dict.fromkeys(BUDGETS_S, 0.0)
    for function, duration in durations.items():
        if function.test.startswith(prefix):
            fast_ratio = min(1.0, count_fast_cases(function, duration) / duration.cases)
            totals_s["fast"] += fast_ratio * duration.cpu_s
            totals_s["release" if function.mark == "release" else "slow"] += (1 - fast_ratio) * duration.cpu_s
    return totals_s


class Recorder:
    """The plug-in behind ``pytest --record-durations``. Workers pass their times on in the reports of the tests."""

    def __init__(self) -> None:
        self._speed = _REFERENCE_TIMEOUT_S / timeout_s(rounds=10)
        self._start_s = 0.0
        self._times_s: defaultdict[Function, list[float]] = defaultdict(list)
        # The time of a test that was skipped or has failed says nothing about its cost.
        self._incomplete: set[str] = set()

    def pytest_runtest_logstart(self) -> None:
        self._start_s = read_cpu_s()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        function = item.stash[FUNCTION]
        vars(report).update(function=tuple(function), cpu_s=self._speed * (read_cpu_s() - self._start_s))
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self._incomplete.add(report.nodeid)
        elif report.when == "teardown" and report.nodeid not in self._incomplete:
            self._times_s[Function(*report.function)].append(report.cpu_s)

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if not hasattr(session.config, "workerinput"):
            update_durations({function: Duration(len(times), sum(times)) for function, times in self._times_s.items()})


def format_table(durations: Mapping[Function, Duration]) -> Sequence[str]:
    """Return the lines of a table with the time of each package in each tier."""
    packages = sorted({function.test.partition("/")[0] for function in durations})
    rows = {package: sum_tiers_s(durations, package) for package in packages}
    rows["total"] = sum_tiers_s(durations)
    rows["budget"] = dict(BUDGETS_S)
    lines = [f"{name:<14}" + "".join(f"{times_s[tier]:>8.0f}" for tier in BUDGETS_S) for name, times_s in rows.items()]
    return [f"{'CPU seconds':<14}" + "".join(f"{tier:>8}" for tier in BUDGETS_S), *lines]


if __name__ == "__main__":
    print(*format_table(read_durations()), sep="\n")
