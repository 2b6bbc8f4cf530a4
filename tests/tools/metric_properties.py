"""The rules of all metrics, checked on the short variants of all shipped scenarios.

``python -m tests.tools.metric_properties [-j N] [PREFIX...]`` prints the violations, grouped by metric.
``tests/contracts/test_scenarios.py`` runs the same check. The rules are in
:mod:`tests.support.metric_rules`.
"""

import argparse
import sys
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import patch

import feitian_sim
from feitian_sim.experiments.answer.loads import list_idle_load_totals, list_load_metrics
from feitian_sim.experiments.runs.single_run import measure_workloads
from feitian_sim.kernel import MissingDataError
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.scenario import RunResult, build, load
from feitian_sim.scenario.metrics import build_metric_table
from tests.support.metric_rules import Violation, caused_by, sampling_violations, violations
from tests.tools.campaign import start_pool
from tests.tools.digests import path_of, shipped, short_variant, unreached

#: Scenarios that cause failures in a way that cannot be derived from their settings: the metrics, and the reason.
EXPECTED_FAILURES = {
    "fuxi/own-program": (("fuxi.attempts_failed_count",), "its own program fails some attempts to show retries"),
}


@dataclass(frozen=True, slots=True)
class Checked:
    """The result for one variant: its digest, the kinds of facts that it did not reach, and its violations."""

    digest: str
    unreached: list[str]
    violations: list[Violation]


def check(name: str, output: Path, *, resamples: bool = True) -> Checked:
    """Run the short variant of a scenario with two values of ``sample_every``. Raises MissingDataError.

    One of the runs writes its results into ``output``, as a user's does. Without ``resamples``, it is the only run.

    A scenario with a ``check`` section runs once: it may order simultaneous events by draws, which samples take part in.
    So does a batched one with loads, whose request windows and histograms follow the samples and the warm-up.
    """
    settings = short_variant(name)
    scenario = load(path_of(name), settings, lint=False).scenario
    metrics, caused = build_metric_table(scenario.measured, scenario.known_load_kinds), caused_by(scenario)
    is_varied = scenario.check is None and not (scenario.is_batched and scenario.load)
    if is_varied:
        # The warm-up ends between two samples of either run.
        settings = [*settings, f"warmup={scenario.duration * 13 // 57}ns"]
    written = feitian_sim.run(path_of(name), overrides=settings, output=output)
    fact_kinds = [path.stem for path in Path(written.directory).glob("runs/base/*/facts/*.parquet")]
    found = violations(metrics, written.metrics, caused)
    if is_varied and resamples:
        # The duration is no multiple of this period, so the last interval is partial.
        period_ns = min(scenario.sampling_ns, scenario.duration) * 7 // 19
        resampled = [*settings, f"sample_every={period_ns}ns"]
        other = build(load(path_of(name), resampled)).run()
        found += sampling_violations(metrics, written.metrics, _list_values(other))
        if other.digest != written.digest and (
            not scenario.is_batched or _hash_single_copies(name, settings) != _hash_single_copies(name, resampled)
        ):
            found.append(Violation("digest", "digest", "depends on sample_every"))
        # Start-up is not an outage either.
        other.tables.warmup_s = 0.0
        names = [violation.name for violation in found]
        found += [violation for violation in violations(metrics, other.metrics, caused) if violation.name not in names]
    expected, _ = EXPECTED_FAILURES.get(name, ((), ""))
    found = [violation for violation in found if not (violation.metric in expected and "causes no" in violation.problem)]
    return Checked(written.digest, unreached(scenario, fact_kinds), found)


def _list_values(result: RunResult) -> dict[str, float]:
    """Return the values that a results folder would have: also those of the workloads, and the totals that are zero."""
    _, loads = measure_workloads(result.loaded.scenario, result)
    zeros = dict.fromkeys([*result.idle_totals, *list_idle_load_totals(loads)], 0.0)
    return result.metrics | list_load_metrics(loads) | zeros


def _hash_single_copies(name: str, settings: list[str]) -> str:
    """Return the digest of a batched run with a fact for each copy. Merged facts end at every sample."""

    def build_cell(*parts: Any, merges: bool) -> BatchedCell:
        return BatchedCell(*parts, merges=False)

    with patch("feitian_sim.scenario.platform.batched.BatchedCell", build_cell):
        return build(load(path_of(name), settings)).run().digest


def _violations_of(name: str) -> list[Violation] | None:
    try:
        with TemporaryDirectory() as output:
            return check(name, Path(output)).violations
    except MissingDataError:
        return None


def main(arguments: list[str] | None = None) -> int:
    """Check the selected variants and print their violations; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.metric_properties", description=__doc__.splitlines()[0])
    parser.add_argument("prefixes", nargs="*", metavar="PREFIX", help="only ids that start so: pangu/ services/ots")
    parser.add_argument("-j", "--jobs", type=int, default=2, help="number of processes")
    options = parser.parse_args(arguments)
    names = [name for name in shipped() if name.startswith(tuple(options.prefixes) or "")]
    if not names:
        parser.error(f"no scenario id starts with {' or '.join(options.prefixes)}: see `feitian list scenarios`")
    by_metric: dict[str, dict[str, Violation]] = {}
    with start_pool(options.jobs) as pool:
        for name, found in zip(names, pool.map(_violations_of, names), strict=True):
            if found is None:
                print(f"skipped {name}: its trace is absent (set FEITIAN_DATA)", flush=True)
            for violation in found or ():
                # The statistics of one metric fail together: the first stands for all.
                by_metric.setdefault(violation.metric, {}).setdefault(name, violation)
    for metric, by_variant in sorted(by_metric.items()):
        print(metric, *(f"  {name}: {violation}" for name, violation in by_variant.items()), sep="\n")
    print(f"{len(by_metric)} metrics break a rule in {len(names)} variants")
    return int(bool(by_metric))


if __name__ == "__main__":
    sys.exit(main())
