"""What the screen of a cell's run shows, and what its clients saw. The requests are those of ``results.requests``."""

from collections.abc import Collection, Iterable

import pandas as pd

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import measure_loads
from feitian_sim.experiments.answer.summary_rows import select_summary
from feitian_sim.experiments.runs.stored_requests import RequestOutcome, describe_requests
from feitian_sim.kernel.measures.incident import Effect
from feitian_sim.kernel.measures.intervals import Interval, merge_intervals
from feitian_sim.runtime.workload_metrics import list_values
from tests.support.request_rules import recompute_row
from tests.tools.failovers.cell_runs import CellRun
from tests.tools.failovers.cells import FAULT_AT_S, Cell, Process, list_cells

#: A request hangs once it has taken this much longer than the slowest one of its load before the fault. One attempt
#: that times out after 2 s is no hang: each client pays it once, to learn that a server has been replaced.
_HANG_MARGIN_S = 2.5
#: The row of the summary with the outage of a system whose outages are not those of a leader.
_OUTAGE_ROWS = {"ots": "fuxi.partition_pause_s.max", "rds": "rds.outage_s.max"}


def list_hit_processes(cell: Cell) -> tuple[Process, ...]:
    """Return the processes that cannot serve during the fault. For a proxy, they are all those of its machine."""
    if not cell.hits_machine:
        return cell.processes
    machine = cell.processes[0].machine
    (crash,) = (other for other in list_cells() if other.fault == "crash" and other.processes[0].machine == machine)
    return crash.processes


def list_hit_systems(cell: Cell) -> list[str]:
    """Return the systems of which the fault hits a leader, a primary, a standby or the worker of a partition."""
    systems = set()
    for process in list_hit_processes(cell):
        if process.name.startswith("fuxi.worker of ots"):
            systems.add("ots")
        elif process.is_leader or process.role == "rds.standby":
            systems.add(process.role.partition(".")[0])
    return sorted(systems)


def tabulate_requests(run: CellRun, load: str) -> pd.DataFrame:
    """Return the rows of ``results.requests`` of one load. A cell's run is not stored, so it has no ``results``."""
    requests = describe_requests(load, run.requests[load], is_withheld=False)
    columns = {name: getattr(requests, name) for name in ("start_s", "end_s", "latency_s", "weight")}
    return pd.DataFrame(columns | {"outcome": [RequestOutcome(outcome).name.lower() for outcome in requests.outcome]})


def list_hangs(run: CellRun, loads: Iterable[str]) -> list[Interval]:
    """Return the time after the fault in which a request of these loads is overdue, or is on its way to a failure."""
    hangs: list[Interval] = []
    for load in loads:
        requests = tabulate_requests(run, load).fillna({"end_s": run.result.tables.duration_s})
        earlier = requests[requests["end_s"] < FAULT_AT_S]
        # The first request also waits for the start of its service.
        usual_s = max(earlier["latency_s"].iloc[1:], default=max(earlier["latency_s"], default=0.0))
        has_failed = requests["outcome"].isin(["failed", "dropped"])
        hanging = requests[has_failed | (requests["latency_s"] > usual_s + _HANG_MARGIN_S)]
        due_s = hanging["start_s"] + usual_s * ~has_failed[hanging.index]
        hangs += zip(due_s.clip(lower=FAULT_AT_S), hanging["end_s"], strict=True)
    return merge_intervals((start_s, end_s) for start_s, end_s in hangs if start_s < end_s)


def list_outages(run: CellRun, systems: Collection[str]) -> list[Interval]:
    """Return the time in which the timeline shows one of these systems without a leader, or in an outage."""
    return merge_intervals(
        (period.start_s, run.result.tables.duration_s if period.end_s is None else period.end_s)
        for period in run.periods
        if period.system in systems and period.effect in (Effect.LEADERLESS, Effect.OUTAGE) and period.state != "VM down"
    )


def measure_overlap_s(first: Iterable[Interval], second: Collection[Interval]) -> float:
    """Return the seconds that two unions of intervals have in common."""
    return sum(
        max(0.0, min(end_s, other_end_s) - max(start_s, other_start_s))
        for start_s, end_s in first
        for other_start_s, other_end_s in second
    )


def find_shown_outage_s(run: CellRun, systems: Iterable[str]) -> float:
    """Return the longest outage that the summary shows for any of these systems; 0 if it shows none."""
    names = {_OUTAGE_ROWS.get(system, f"{system}.leaderless_s.max") for system in systems}
    rows = select_summary([(run.result.loaded, run.result.metrics)])
    return max((run.result.metrics[row.name] for row in rows if row.name in names), default=0.0)


def measure_table_of_workloads(run: CellRun) -> dict[str, dict[str, float]]:
    """Return the cells of the table of workloads by load, under the names of :func:`recompute_table_row`."""
    tables = run.result.tables
    loads = measure_loads(run.result.loaded.scenario, tables, build_timeline(tables), run.requests.get, ())
    return {
        load.name: {
            name.removeprefix("workloads.").replace(f"[{load.name}]", ""): value
            for name, value in list_values(load.name, load.total).items()
        }
        for load in loads
    }


def recompute_table_row(run: CellRun, load: str) -> dict[str, float]:
    """Return the cells of one load, calculated from its requests alone."""
    tables = run.result.tables
    return recompute_row(
        tabulate_requests(run, load),
        from_s=tables.warmup_s,
        duration_s=tables.duration_s,
        is_complete=tables.count("run.load_complete", load=load) > 0,
    )
