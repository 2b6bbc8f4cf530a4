"""Runs a long operation without and with a failover of its master, and compares what it has reached.

A master is killed or paused at a random time between the start and the end of the operation. Both runs must end equally
healthy, and with the same goal reached; the duration may change. The operations, their masters and their goals are:

- Repair, drain, rebalancing, backfill, coding (Pangu, in both models): The stored, missing and misplaced shards, the
  drained servers, the erasure-coded share and the state of balancing. Under ``crush``, the shards on each disk.
- Rollout (Dayu): Its outcome, and the upgraded processes.
- Job (Fuxi, the job's own, Pangu, Nuwa): Its outcome, and the number of output files.
- Live migration, evacuation of a host (ECS, Dayu, Fuxi, Pangu): The instances have moved without a reboot, and the host
  stays closed.
- Release of an application (ACE, ECS): Its outcome, and the number of instances.
- Query that overwrites a table (ODPS, Fuxi, Pangu): Its outcome, and the number of files.

``feitian check`` covers the failovers of OTS, OSS and RDS.
"""

import json
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Any, NamedTuple

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform, RunResult

Node = dict[str, Any]
#: What an operation has reached, by name. It must not depend on timing or on random choices of the master.
Goal = dict[str, object]

#: The pause outlasts the default session. The crash ends before its chunk server is declared dead.
_PROCESS_FAULTS: tuple[Node, ...] = (
    {"kind": "process-kill", "restart_after": "1s"},
    {"kind": "process-kill", "restart_after": "25s"},
    {"kind": "process-pause", "duration": "25s"},
)
_MACHINE_FAULT: Node = {"kind": "machine-crash", "duration": "5s"}


@dataclass(frozen=True)
class Operation:
    """A scenario with a long operation, and the role of the master that fails over."""

    scenario: Node
    role: str
    #: The operation lasts from the first to the last fact of these kinds, and starts no earlier than ``start_s``.
    progress: tuple[str, ...]
    read_goal: Callable[[Platform, RunResult], Goal]
    start_s: float = 0


class Outcome(NamedTuple):
    """The scenario that was run last, and what is wrong with it. ``cause`` is empty if nothing is."""

    scenario: Node
    cause: str
    detail: str


def read_column(tables: Tables, kind: str, name: str) -> list[Any]:
    """Return a field of all facts of a kind."""
    return list(tables.columns(kind)[name].tolist()) if tables.count(kind) else []


def _run(operation: Operation, scenario: Node) -> tuple[RunResult, Goal]:
    platform = build(load_text(json.dumps(scenario)))
    result = platform.run()
    health = sorted(diagnostic.code for diagnostic in result.health)
    return result, operation.read_goal(platform, result) | {"health": health}


def _list_progress_s(operation: Operation, tables: Tables) -> list[float]:
    times_s = []
    for kind in operation.progress:
        for name in ("start_s", "started_s", "time_s"):
            if name in tables.columns(kind):
                times_s += read_column(tables, kind, name)
    return [time_s for time_s in times_s if time_s >= operation.start_s]


def evaluate(operation: Operation, random: Random) -> Outcome:
    """Fail the master over at a random time of the operation. A case that tests nothing is a finding too."""
    reference, expected = _run(operation, operation.scenario)
    times_s = _list_progress_s(operation, reference.tables)
    if not times_s:
        return Outcome(operation.scenario, "the operation does not start", str(expected))
    if max(times_s) > reference.tables.duration_s / 2:
        return Outcome(operation.scenario, "the operation does not end in the first half of its run", str(expected))
    at_s = random.uniform(min(times_s), max(times_s))
    # The batched model has no process of the master.
    fault = _MACHINE_FAULT if reference.loaded.scenario.is_batched else random.choice(_PROCESS_FAULTS)
    # The master of a job is not elected: Fuxi starts another.
    target = {"role": operation.role, "mode": "all"} if operation.role == "fuxi.jobmaster" else {"leader": operation.role}
    fault = fault | {"name": "failover", "at": f"{at_s:.6f}s", "target": target}
    scenario = operation.scenario | {"faults": [*operation.scenario.get("faults", ()), fault]}
    result, reached = _run(operation, scenario)
    where = f"{fault['kind']} of {operation.role} at {at_s:.3f} s, within {min(times_s):.1f} to {max(times_s):.1f} s"
    if "failover" not in read_column(result.tables, "faults.started", "fault"):
        return Outcome(scenario, "the fault hits no master", where)
    if different := [name for name in expected if reached[name] != expected[name]]:
        details = [f"{name}: {reached[name]} against {expected[name]}" for name in different]
        return Outcome(scenario, f"the failover changes {different[0]}", "; ".join([where, *details]))
    return Outcome(scenario, "", f"{where}: {reached}")
