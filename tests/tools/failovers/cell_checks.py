"""The checks of a cell. Each takes finished runs and yields what is wrong; :func:`evaluate_cell` makes the runs."""

from collections.abc import Collection, Iterator
from typing import NamedTuple

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import KuafuConfig
from tests.support.paths import REPOSITORY
from tests.tools.failovers.cell_runs import FAULT_ENDS_S, STALL_S, CellRun, is_disrupted, run_permanent, run_temporary
from tests.tools.failovers.cell_screens import (
    find_shown_outage_s,
    list_hangs,
    list_hit_processes,
    list_hit_systems,
    list_outages,
    measure_overlap_s,
    measure_table_of_workloads,
    recompute_table_row,
)
from tests.tools.failovers.cells import Cell
from tests.tools.failovers.oracle import Node

PAGE = REPOSITORY / "docs/explanation/control-planes.md"
#: The load that measures each workload of the documentation.
LOADS = {
    "Web pages that only compute": "pages",
    "Database commits": "commits",
    "Reads from replicas": "balances",
    "Table requests": "rows",
    "Object requests": "objects",
    "File reads": "files",
    "New jobs": "jobs",
    "New queries": "queries",
    "New VMs": "instances",
}
#: A load has recovered if no request is disrupted in this last part of a run. It has two arrivals of the rarest load.
_RECOVERED_S = 25
#: The lengths of runs with a permanent fault. The longer one is made only if needed. It outlasts the longest default
#: timeout, the 15 minutes after which a chunk server is dead, and then the cached locations and the calls of clients.
_PERMANENT_DURATIONS_S = (180, 1140)
#: Elision may shift an election or a detection by the random part of a timeout, or by a period of heartbeats and scans.
_REACTION_TOLERANCE_S = 2
#: An outage may include a call to a crashed machine. That call fails after ``kuafu.keepalive``, or earlier if lost
#: heartbeats end its connection (see :mod:`feitian_sim.replog.heartbeat_elision`).
_OUTAGE_TOLERANCE_S = KuafuConfig().keepalive / SECOND
#: These loads use chunk servers or workers on every machine, so they also wait for those when a whole machine is away.
_SPREAD_LOADS = ("files", "objects", "jobs", "queries")
_TABLE_WORKER = "fuxi.worker of ots"


class Finding(NamedTuple):
    """What is wrong with a run of ``scenario``."""

    scenario: Node
    cause: str
    detail: str


def read_documented_table(first_heading: str) -> list[dict[str, str]]:
    """Return the rows of the table of ``control-planes.md`` that starts with this heading."""
    text = PAGE.read_text(encoding="utf-8")
    (table,) = (block for block in text.split("\n\n") if block.startswith(f"| {first_heading} |"))
    header, _, *body = [[cell.strip(" `*") for cell in line.strip("|").split("|")] for line in table.splitlines()]
    return [dict(zip(header, row, strict=True)) for row in body]


def list_documented_loads(cell: Cell) -> list[str]:
    """Return the loads that the documentation says do not recover from the permanent fault of this cell."""
    roles = {process.role for process in cell.processes}
    return [
        LOADS[workload]
        for row in read_documented_table("Process")
        if row["Process"] in roles and cell.fault in row["Permanent fault"].split(", ")
        for workload in row["Workloads that stay disrupted"].split("; ")
    ]


def _describe(run: CellRun, load: str) -> str:
    requests = run.requests[load]
    disrupted = is_disrupted(requests)
    span = f"from {requests.start_s[disrupted].min():.1f} s to {requests.end_s[disrupted].max():.1f} s"
    return f"{disrupted.sum()} requests of {load} stall or fail {span}"


def _list_unrecovered(run: CellRun) -> list[str]:
    return run.list_disrupted(after_s=run.result.tables.duration_s - _RECOVERED_S)


def check_hit(run: CellRun) -> Iterator[Finding]:
    """A cell whose fault hits nothing tests nothing."""
    tables = run.result.tables
    if not tables.count("faults.started") or tables.count("faults.missed"):
        yield Finding(run.scenario, "the fault hits nothing", "")


def check_failovers(run: CellRun) -> Iterator[Finding]:
    """No leader waits for the end of a fault of one machine."""
    for name, start_s, end_s in run.list_vacancies_s():
        if start_s < FAULT_ENDS_S - STALL_S < end_s:
            yield Finding(run.scenario, "a leader is not replaced", f"{name} from {start_s:.1f} s to {end_s:.1f} s")


def check_healing(run: CellRun) -> Iterator[Finding]:
    """After a temporary fault, all loads recover and all systems are healthy."""
    for load in _list_unrecovered(run):
        yield Finding(run.scenario, "requests do not recover after the fault", _describe(run, load))
    for diagnostic in run.result.health:
        yield Finding(run.scenario, "a system does not heal after the fault", diagnostic.message)


def check_tables_continue(cell: Cell, run: CellRun) -> Iterator[Finding]:
    """Table requests do not stall while all table workers and their proxies run, whatever happens to their managers."""
    carriers = (_TABLE_WORKER, f"kuafu.proxy beside {_TABLE_WORKER}")
    if "rows" in run.list_disrupted() and not any(process.name.startswith(carriers) for process in cell.processes):
        yield Finding(run.scenario, "healthy table workers stop serving", _describe(run, "rows"))


def check_outage_is_shown(cell: Cell, run: CellRun) -> Iterator[Finding]:
    """The outages of the systems that a fault hits cover at least half of the time in which requests hang."""
    systems = list_hit_systems(cell)
    if not systems:
        return
    hangs = list_hangs(run, _list_dependent_loads(cell, systems))
    hang_s = sum(end_s - start_s for start_s, end_s in hangs)
    outages = list_outages(run, systems)
    covered_s = measure_overlap_s(hangs, outages)
    names = " or ".join(systems)
    if covered_s < hang_s / 2:
        detail = f"requests hang for {hang_s:.1f} s, and outages of {names} cover {covered_s:.1f} s of that"
        yield Finding(run.scenario, "the timeline misses an outage", detail)
    longest_s = max((end_s - start_s for start_s, end_s in outages), default=0.0)
    shown_s = find_shown_outage_s(run, systems)
    if shown_s < longest_s / 2:
        detail = f"the longest outage of {names} is {longest_s:.1f} s in the timeline, but {shown_s:.1f} s in the summary"
        yield Finding(run.scenario, "the summary misses an outage", detail)


def _list_dependent_loads(cell: Cell, systems: Collection[str]) -> list[str]:
    """Return the loads that wait for a table worker, a database server or a leader that the fault hits, and no other."""
    loads = [load for system, load in (("ots", "rows"), ("rds", "commits")) if system in systems]
    leaders = {process.role for process in list_hit_processes(cell) if process.is_leader}
    for row in read_documented_table("Role that is away"):
        if row["Role that is away"] in leaders:
            loads += [LOADS[workload] for workload, effect in row.items() if effect == "stop"]
    return [load for load in loads if not (cell.hits_machine and load in _SPREAD_LOADS)]


def check_table_of_workloads(run: CellRun) -> Iterator[Finding]:
    """The table of workloads follows from ``results.requests`` by the documented rules."""
    for load, shown in measure_table_of_workloads(run).items():
        expected = recompute_table_row(run, load)
        if shown != pytest.approx(expected):
            yield Finding(
                run.scenario, "the table of workloads differs from the requests", f"{load}: {shown}, {expected}"
            )


def check_elision(elided: CellRun, explicit: CellRun) -> Iterator[Finding]:
    """The systems react as early, and are away as long, with elided heartbeats as with explicit ones."""
    for measure_s, tolerance_s in (
        (CellRun.measure_reactions_s, _REACTION_TOLERANCE_S),
        (CellRun.measure_outages_s, _OUTAGE_TOLERANCE_S),
    ):
        found_s = measure_s(elided)
        expected_s = measure_s(explicit)
        for name in sorted({*found_s, *expected_s}):
            if abs(found_s.get(name, 0) - expected_s.get(name, 0)) > tolerance_s:
                detail = f"{name} is {found_s.get(name, 0):.1f} s, but {expected_s.get(name, 0):.1f} s without elision"
                yield Finding(elided.scenario, "elision changes the reaction", detail)


def check_permanent(run: CellRun, documented: Collection[str]) -> Iterator[Finding]:
    """Under a permanent fault, the early requests end, and all loads recover except for the ``documented`` ones."""
    for load in _list_unrecovered(run):
        requests = run.requests[load]
        if (requests.in_flight & (requests.start_s < FAULT_ENDS_S)).any():
            yield Finding(run.scenario, "a request never ends", _describe(run, load))
        elif load not in documented:
            yield Finding(run.scenario, "requests do not recover from a permanent fault", _describe(run, load))


def evaluate_cell(cell: Cell) -> list[Finding]:
    """Run a cell, and again without elision or with a permanent fault where that is needed. Return the findings."""
    run = run_temporary(cell)
    findings = [*check_hit(run), *check_failovers(run), *check_healing(run), *check_tables_continue(cell, run)]
    findings += [*check_outage_is_shown(cell, run), *check_table_of_workloads(run)]
    if cell.tests_elision:
        findings += check_elision(run, run_temporary(cell, elide=False))
    disrupted = run.list_disrupted(after_s=FAULT_ENDS_S - STALL_S)
    if disrupted:
        for duration_s in _PERMANENT_DURATIONS_S:
            run = run_permanent(cell, duration_s, continuing=disrupted)
            unexplained = list(check_permanent(run, list_documented_loads(cell)))
            if not unexplained:
                break
        findings += unexplained
    return findings
