"""The diagnostics of a run that belong to no subsystem: those of its sample, and of the recovery of its loads."""

from collections.abc import Iterator

from feitian_sim.kernel import FactTables
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, create_degraded, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.measures.shortfall import SAMPLE_REFINED, Refined, format_remedy, read_shortfalls
from feitian_sim.kernel.number_format import format_number
from feitian_sim.runtime.overload_metrics import measure_recovery, trigger_times_s
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.platform.requests import find_requests, is_load_withheld
from feitian_sim.workloads.custom import is_controller

LOAD_NOT_RECOVERED = "load-not-recovered"


def diagnose_sample(tables: Tables) -> Iterator[Diagnostic]:
    """Yield each refinement of a run's sample, and each shortfall that remained."""
    columns = (tables.read_column(Refined.kind, name).tolist() for name in Refined.field_names)
    for key, value, reason in zip(*columns, strict=True):
        yield create_warning(
            SAMPLE_REFINED,
            f"the run was simulated again with {key}: {value}, because {reason}; "
            "with that value in the scenario, it is simulated only once",
            subject=key,
        )
    for shortfall in read_shortfalls(tables):
        withheld = shortfall.metrics.split()
        if shortfall.load:
            withheld.insert(0, f"the statistics of the workload {shortfall.load}")
        yield Diagnostic(
            code="shortfall",
            severity=Severity.WITHHELD,
            message=f"{shortfall.reason}: {format_remedy(shortfall)}. Withheld: {format_list(withheld, max_items=2)}",
            subject=shortfall.load or shortfall.metrics,
            metrics=tuple(shortfall.metrics.split()),
        )


def diagnose_recovery(scenario: Scenario, facts: FactTables, tables: Tables) -> Iterator[Diagnostic]:
    """Yield the loads whose rate of successful requests never recovered from the run's faults and surges."""
    if not (cuts_s := trigger_times_s(tables)):
        return
    shortfalls = read_shortfalls(tables)
    for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
        if is_controller(load) or is_load_withheld(shortfalls, name, getattr(load, "kind", "")):
            continue
        requests = find_requests(facts, tables, name, scenario.used, cuts_s)
        recovery = None if requests is None else measure_recovery(requests)
        if recovery is not None and not recovery.has_recovered:
            message = (
                f"workload {name} did not recover before the run ended: {format_number(recovery.late_per_s)} requests a "
                f"second succeed at the end, compared with {format_number(recovery.before_per_s)} before the incident"
            )
            yield create_degraded(LOAD_NOT_RECOVERED, message, subject=name)
