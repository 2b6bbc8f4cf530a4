"""Finds the loads that the faults of a check cannot test, because they complete nothing until the faults are over."""

from collections.abc import Iterator
from math import ceil

from feitian_sim.checking.config import CheckConfig
from feitian_sim.kernel import SECOND, Fact, Simulation
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.workloads.facts import Returned


class Exposure:
    """Records when each load first completes a request in a run without faults."""

    def __init__(self) -> None:
        # None: the load was still waiting for its service or for its first answer when the run ended.
        self._first_ns: dict[str, int | None] = {}

    def subscribe(self, sim: Simulation) -> None:
        """Listen to the facts of a run."""
        sim.facts.subscribe("*", self._note)
        sim.facts.subscribe(Returned, self._note)

    def _note(self, now_ns: int, fact: Fact) -> None:
        if load := fact.find_waiting_load():
            self._first_ns.setdefault(load, None)
        elif (load := fact.find_served_load()) and self._first_ns.get(load) is None:
            self._first_ns[load] = now_ns

    def list_warnings(self, scenario: Scenario, check: CheckConfig) -> Iterator[str]:
        """Yield a warning for each such load. One that starts after the faults tests recovery, unless all loads do."""
        loads = dict(zip(load_names(scenario.load), scenario.load, strict=True))
        early = [name for name, load in loads.items() if getattr(load, "start", 0) < check.faults_until]
        jobs = [kind.name for kind in load_kinds(scenario.used) if kind.runs_jobs]
        phase_s, converge_s = check.faults_until / SECOND, check.converge / SECOND
        for name in early or loads:
            first_ns = self._first_ns.get(name, 0)
            if getattr(loads[name], "kind", "") in jobs and name in early:
                continue
            what = f"the faults do NOT test load {name}: it completed nothing before check.faults_until ({phase_s:g}s)"
            if first_ns is None:
                yield f"{what}, nor in the rest of a run without faults. Raise duration and check.faults_until"
            elif first_ns >= check.faults_until:
                until_s = ceil((first_ns + check.faults_until) / SECOND)
                yield (
                    f"{what}; without faults, its first request ends at {format_seconds(first_ns / SECOND)}. Set "
                    f"check.faults_until to {until_s}s or more, and duration to over {until_s + converge_s:g}s"
                )
