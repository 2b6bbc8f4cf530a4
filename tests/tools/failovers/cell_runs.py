"""Runs one cell, and reads from the run what the checks need."""

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.faults.message_injector import FaultyMessages
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.incident import Effect, Period
from feitian_sim.kernel.measures.metric import Column
from feitian_sim.kernel.units import parse_duration
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.scenario import RunResult, build
from feitian_sim.scenario.platform.requests import find_requests
from feitian_sim.scenario.platform.wiring import Platform
from tests.tools.failovers.cells import FAULT_AT_S, Cell, load_scenario, read_scenario
from tests.tools.failovers.oracle import Node, read_column

#: A request is disrupted if it fails or takes longer than this. Without a fault, the slowest take under 5 s.
STALL_S = 10
#: A temporary fault outlasts the default timeouts of sessions and heartbeats, of up to 30 s, and the failover.
FAULT_LASTS_S = 50
FAULT_ENDS_S = FAULT_AT_S + FAULT_LASTS_S
#: The length of a run with a temporary fault.
DURATION_S = 120
#: The facts about the time without a leader, and their fields that name the service or group.
_VACANCIES = {"nuwa.service_leaderless": "service", "replog.leader_absent": "group"}


@dataclass(frozen=True)
class CellRun:
    """A finished run of a cell."""

    scenario: Node
    result: RunResult
    #: By the name of the load.
    requests: dict[str, LoadRequests]

    def list_disrupted(self, after_s: float = 0) -> list[str]:
        """Return the loads with a disrupted request that has ended after this time, or not at all."""
        return [
            load
            for load, requests in self.requests.items()
            if (is_disrupted(requests) & (requests.end_s > after_s)).any()
        ]

    def list_vacancies_s(self) -> list[tuple[str, float, float]]:
        """Return the service or Paxos group, the start and the end of each time without a working leader."""
        tables = self.result.tables
        vacancies: list[tuple[str, float, float]] = []
        for kind, name_field in _VACANCIES.items():
            vacancies += zip(
                *(read_column(tables, kind, name) for name in (name_field, "start_s", "time_s")), strict=True
            )
        unfinished = (read_column(tables, "run.unfinished", name) for name in ("ends_as", "what", "start_s"))
        for kind, name, start_s in zip(*unfinished, strict=True):
            if kind in _VACANCIES:
                vacancies.append((name, start_s, tables.duration_s))
        return vacancies

    @cached_property
    def periods(self) -> tuple[Period, ...]:
        """The periods that the systems report, such as outages."""
        return build_timeline(self.result.tables).periods

    def measure_reactions_s(self) -> dict[str, float]:
        """Return the total time without each leader, and when each system first detected a failure."""
        reactions_s: dict[str, float] = defaultdict(float)
        for name, start_s, end_s in self.list_vacancies_s():
            reactions_s[f"the time without a leader of {name}"] += end_s - start_s
        for period in self.periods:
            if period.effect is Effect.DETECTION:
                reactions_s.setdefault(f"the first time of '{period.system}: {period.state}'", period.start_s)
        return reactions_s

    def measure_outages_s(self) -> dict[str, float]:
        """Return the total time that each system reports to have been without a master, or in each kind of outage."""
        outages_s: dict[str, float] = defaultdict(float)
        for period in self.periods:
            if period.effect in (Effect.LEADERLESS, Effect.OUTAGE):
                end_s = self.result.tables.duration_s if period.end_s is None else period.end_s
                outages_s[f"the time in '{period.system}: {period.state}'"] += end_s - period.start_s
        return outages_s


def is_disrupted(requests: LoadRequests) -> Column:
    """Return for each request whether it has failed or stalled."""
    disrupted: Column = requests.failed | (requests.end_s - requests.start_s > STALL_S)
    return disrupted


def _suspend_elision(platform: Platform) -> None:
    """Simulate every heartbeat around the fault, as faults of single messages do. Some elisions have no key."""
    network = platform.datacenter.network
    injector = FaultyMessages(platform.sim)
    network.install_injector(injector, -1)

    def suspend() -> None:
        network.install_injector(injector, (FAULT_ENDS_S + STALL_S) * SECOND)
        platform.datacenter.announce_change()

    platform.sim.call_at((FAULT_AT_S - 1) * SECOND, suspend)


def _run(scenario: Node, *, elide: bool = True) -> CellRun:
    platform = build(load_scenario(scenario))
    if not elide:
        _suspend_elision(platform)
    result = platform.run()
    requests = {}
    for name in (load["name"] for load in scenario["load"]):
        found = find_requests(result.facts, result.tables, name, result.loaded.scenario.used)
        assert found is not None, f"the load {name} has recorded no requests"
        requests[name] = found
    return CellRun(scenario, result, requests)


def run_temporary(cell: Cell, *, elide: bool = True) -> CellRun:
    """Run a cell with a fault that ends."""
    scenario = read_scenario() | {"duration": f"{DURATION_S}s", "faults": [cell.create_fault(FAULT_LASTS_S)]}
    return _run(scenario, elide=elide)


def _shorten(load: Node) -> Node:
    """Return the load with an end at about the time at which a temporary fault ends."""
    if "operations" in load:
        return load | {"operations": FAULT_ENDS_S * SECOND // parse_duration(load["think"])}
    return load | {"stop": f"{FAULT_ENDS_S}s"}


def run_permanent(cell: Cell, duration_s: int, continuing: Collection[str]) -> CellRun:
    """Run a cell with a fault that never ends. To save time, only the loads ``continuing`` run for the whole duration."""
    scenario: dict[str, Any] = read_scenario() | {"duration": f"{duration_s}s", "faults": [cell.create_fault(None)]}
    scenario["load"] = [load if load["name"] in continuing else _shorten(load) for load in scenario["load"]]
    return _run(scenario)
