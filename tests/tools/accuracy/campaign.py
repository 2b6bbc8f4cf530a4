"""Applies the oracles of accuracy to random scenarios, and writes each finding as a scenario: ``make accuracy``.

The exit code is 1 if there are findings.
"""

import argparse
import signal
import traceback
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count, islice
from pathlib import Path
from time import process_time
from typing import Any

from ruamel.yaml.error import YAMLError

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load
from feitian_sim.scenario.load import Loaded
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.metric_rules import caused_by, violations
from tests.tools.accuracy import agreement, bounds, health, metamorphic, properties, samples
from tests.tools.accuracy.data_jobs import check_job_times
from tests.tools.accuracy.differential import (
    BATCHED_FUXI,
    BATCHED_PLATFORM,
    SHORTCUTS,
    check_shortcut,
    is_only_scheduling,
    models_of,
    runs_batched,
)
from tests.tools.accuracy.disturbance import check_disturbance
from tests.tools.accuracy.figures import check_figures
from tests.tools.accuracy.load_curve import check_load_curve
from tests.tools.accuracy.saturated_repair import check_saturated_repair
from tests.tools.accuracy.scenarios import Node, draw
from tests.tools.accuracy.sql_work import check_sql_work
from tests.tools.accuracy.summary import check_summary
from tests.tools.accuracy.trial import Finding, Trial
from tests.tools.accuracy.warmup import check_warmup
from tests.tools.campaign import CRASH, Record, create_parser, run_campaign, sum_cpu_minutes
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict
from tests.tools.fuzz.shrinking import shrink

#: A scenario that takes longer is a finding: either it is drawn too large, or the simulator is too slow.
_MAX_CPU_S = 400


class _OutOfTime(BaseException):
    """Ends a scenario; no handler of the simulator catches it."""


def _check_metrics(loaded: Loaded, result: RunResult) -> Iterator[Finding]:
    scenario = loaded.scenario
    for violation in violations(
        build_metric_table(scenario.measured, scenario.known_load_kinds), result.metrics, caused_by(scenario)
    ):
        yield f"{violation.metric} breaks a rule", str(violation)


def _check_each_model(check: Callable[..., Iterator[Finding]], trial: Trial) -> Iterator[Finding]:
    models = [*models_of(trial.scenario)]
    if is_only_scheduling(trial):
        models.append(BATCHED_FUXI)
    if runs_batched(trial):
        models.append(BATCHED_PLATFORM)
    for model in models:
        run = trial.run(model)
        yield from ((cause, " ".join((*model, detail))) for cause, detail in check(run.loaded, run.result))


ORACLES: dict[str, Callable[[Trial], Iterator[Finding]]] = {
    **{shortcut.name.replace(" ", "-"): partial(check_shortcut, shortcut) for shortcut in SHORTCUTS},
    "saturated-repair": check_saturated_repair,
    "job-times": check_job_times,
    "sample-sizes": samples.check_sample_sizes,
    "subclass": properties.check_subclass,
    "slowdown": properties.check_slowdown,
    "single-links": properties.check_single_links,
    "capacity": bounds.check_capacities,
    "littles-law": bounds.check_littles_law,
    "load-curve": check_load_curve,
    "progress": bounds.check_progress,
    "sql-work": check_sql_work,
    "doubling": metamorphic.check_doubling,
    "limit": metamorphic.check_limit,
    "lengthening": metamorphic.check_lengthening,
    "mixes": metamorphic.check_mixes,
    "cost": metamorphic.check_cost,
    "healthy-start": health.check_healthy_start,
    "recovery": health.check_recovery,
    "disturbance": check_disturbance,
    "figures": partial(_check_each_model, check_figures),
    "summary": partial(_check_each_model, check_summary),
    "warmup": partial(_check_each_model, check_warmup),
    "metrics": partial(_check_each_model, _check_metrics),
}


def evaluate(trial: Trial, oracles: Collection[str] = tuple(ORACLES)) -> dict[str, str]:
    """Return the details of the findings of ``oracles`` by cause, which starts with the oracle. A crash is a finding."""
    findings: dict[str, str] = {}
    for oracle in oracles:
        try:
            for cause, detail in ORACLES[oracle](trial):
                findings.setdefault(f"{oracle}: {cause}", detail)
        except Exception as error:
            return findings | {f"{oracle}: {type(error).__name__}": traceback.format_exc(-3, chain=False)}
    return findings


@contextmanager
def _cpu_limit(seconds: float) -> Iterator[None]:
    def stop(*_: object) -> None:
        raise _OutOfTime

    previous = signal.signal(signal.SIGPROF, stop)
    signal.setitimer(signal.ITIMER_PROF, seconds, 1)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGPROF, previous)


def _reproduce(cause: str, max_cpu_s: float, case: Case) -> Verdict:
    try:
        # A deleted key takes its default, which can be much larger.
        with _cpu_limit(max_cpu_s):
            findings = evaluate(Trial(case.scenario), [cause.partition(":")[0]])
    except ScenarioError, _OutOfTime:
        return Verdict("rejected")
    return Verdict("finding", cause, findings[cause]) if cause in findings else Verdict("accepted")


def _draw_selected(options: argparse.Namespace, number: int) -> Node:
    """Return scenario ``number`` among those of the selected families."""
    if not options.family:
        return draw(options.seed, number)
    scenarios = (draw(options.seed, position) for position in count())
    return next(islice((scenario for scenario in scenarios if scenario["name"] in options.family), number, None))


def _record(options: argparse.Namespace, number: int, findings: dict[str, str]) -> Record:
    """Return the log's entry for a scenario, and write the scenario if it has findings."""
    scenario, cause = _draw_selected(options, number), next(iter(findings), "")
    file = options.output / f"{'-'.join(['seed', str(options.seed), *options.family, str(number)])}.yaml"
    if findings:
        details = "\n".join(f"{cause}: {detail}" for cause, detail in findings.items())
        write_finding(file, Case(scenario), Verdict("finding", cause, details))
    return {"family": scenario["name"], "cause": cause, "findings": findings, "file": str(file), "comparisons": {}}


def _record_crash(options: argparse.Namespace, number: int, detail: str) -> Record:
    return _record(options, number, {CRASH: detail})


def _is_crash(detail: str) -> bool:
    return detail.startswith("Traceback")


def _run_scenario(options: argparse.Namespace, number: int) -> Record:
    start_s, scenario = process_time(), _draw_selected(options, number)
    try:
        with _cpu_limit(_MAX_CPU_S):
            trial = Trial(scenario)
            findings = evaluate(trial, options.oracle)
            is_sampled = "sample-sizes" in options.oracle and not any(map(_is_crash, findings.values()))
            sampling = samples.find_sampling_outcome(trial) if is_sampled else ""
    except ScenarioError as error:
        return _record(options, number, {"the scenario is rejected": str(error)})
    except _OutOfTime:
        return _record(options, number, {"the scenario is too slow": f"over {_MAX_CPU_S} CPU s"})
    cpu_s = process_time() - start_s
    record: dict[str, Any] = _record(options, number, findings) | {"comparisons": trial.comparisons, "sampling": sampling}
    if (cause := record["cause"]) and options.shrink_seconds:
        verdict, reproduce = Verdict("finding", cause, findings[cause]), partial(_reproduce, cause, cpu_s)
        shrunk = shrink(Case(scenario), verdict, options.shrink_seconds, reproduce)
        write_finding(Path(record["file"]).with_suffix(".shrunk.yaml"), *shrunk)
    return record


def _report(records: list[Record], *, verbose: bool) -> None:
    for record in records:
        if record["findings"] or verbose:
            _print_findings(f"{record['file']} ({record['family']})", record["findings"])
        if verbose:
            for shortcut, comparison in agreement.comparisons_of([record]):
                print(f"    {shortcut}, {comparison.status}: {comparison}")
    statuses = Counter(comparison.status for _, comparison in agreement.comparisons_of(records))
    print(f"{statuses.total()} comparisons:", ", ".join(f"{count} {status}" for status, count in statuses.most_common()))
    withheld = sorted(record["number"] for record in records if record.get("sampling") == "withheld")
    refined = sum(record.get("sampling") == "refined" for record in records)
    numbers = f" (numbers {', '.join(map(str, withheld))})" if withheld else ""
    print(
        f"with default sample sizes, {len(withheld)} of {len(records)} withhold a metric{numbers}; {refined} more refine"
    )
    failed = sum(bool(record["findings"]) for record in records)
    print(f"{failed} of {len(records)} scenarios have findings; {sum_cpu_minutes(records):.1f} CPU minutes")


def _print_findings(title: str, findings: dict[str, str]) -> None:
    lines = [f"{cause}: {detail}" for cause, detail in findings.items()]
    print(title, *(lines or ["no findings"]), sep="\n  ", flush=True)


def _replay(parser: argparse.ArgumentParser, options: argparse.Namespace) -> int:
    has_findings = False
    for path in options.replay:
        files = sorted(path.glob("*.yaml")) if path.is_dir() else [path]
        if not files:
            parser.exit(2, f"the folder {path} has no file *.yaml; name a scenario, or a folder of scenarios\n")
        for file in files:
            try:
                # With the keys of the scenarios that it extends.
                trial = Trial(load(file).data)
            except (OSError, YAMLError, ScenarioError) as error:
                parser.exit(2, f"{error}\n")
            findings = evaluate(trial, options.oracle)
            has_findings |= bool(findings)
            _print_findings(f"{file} ({', '.join(options.oracle)})" if options.verbose else str(file), findings)
            for shortcut, comparisons in trial.comparisons.items() if options.verbose else ():
                print(*(f"    {shortcut}, {comparison.status}: {comparison}" for comparison in comparisons), sep="\n")
    return int(has_findings)


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign, or apply the oracles to given files; returns the exit code."""
    parser = create_parser("accuracy", __doc__, default_count=150)
    add, families = parser.add_argument, sorted({draw(0, number)["name"] for number in range(40)})
    add("--oracle", nargs="+", choices=ORACLES, default=list(ORACLES), metavar="NAME", help="only: %(choices)s")
    add("--family", nargs="+", choices=families, default=[], metavar="NAME", help="only: %(choices)s")
    add("--shrink-seconds", type=float, default=30, help="CPU seconds to shrink each finding; default 30")
    add("--replay", type=Path, nargs="+", metavar="PATH", help="apply the oracles to scenario files or folders")
    add("--document", action="store_true", help="write this campaign's table of agreement into the documentation")
    options = parser.parse_args(arguments)
    if options.replay:
        return _replay(parser, options)
    selection = [*options.family, *(options.oracle if options.oracle != list(ORACLES) else ())]
    records = run_campaign(
        options, partial(_run_scenario, options), selection=selection, record_crash=partial(_record_crash, options)
    )
    _report(records, verbose=options.verbose)
    if options.document:
        agreement.write_table(records, options.seed)
    return int(any(record["findings"] for record in records))
