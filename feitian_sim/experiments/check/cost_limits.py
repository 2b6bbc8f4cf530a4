"""Derives ``check.limits`` from a run without faults: what a seed may hold and spend before it counts as waste.

The run simulates every heartbeat, because faults can turn their elision off.
"""

from collections.abc import Mapping
from dataclasses import replace

from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.faults.message_injector import FaultyMessages
from feitian_sim.kernel import InvariantError
from feitian_sim.runtime.status_facts import CostStatus
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.plugins.loader import report_user_errors

#: A limit is a factor times the peak without faults, plus an allowance for each machine. Source: measured on the shipped
#: checks. The allowance covers retries to machines that stay faulty, and work that the faults have postponed.
_GAUGE = 1.25, 0.5
_MARGINS = {"events": (4, 2000), "timers": (1.5, 2), "messages_per_s": (2, 20)}


def measure_limits(generator: TrialGenerator, trial: Trial) -> dict[str, int]:
    """Run ``trial`` without its faults, and return the limits by gauge; none if that run violates an invariant."""
    loaded = generator.build_scenario(replace(trial, faults=(), invariants=(), limits={}))
    check = generator.check if loaded.scenario.check is None else loaded.scenario.check
    scenario = loaded.scenario.model_copy(update={"check": check.model_copy(update={"end_early": None})})
    platform, peaks = Platform(replace(loaded, scenario=scenario), 0, tables=False), dict[str, int]()

    def record(_: int, fact: CostStatus) -> None:
        peaks[fact.gauge] = max(fact.value, peaks.get(fact.gauge, 0))

    platform.sim.facts.subscribe(CostStatus, record)
    platform.datacenter.network.install_injector(FaultyMessages(platform.sim))
    platform.datacenter.announce_change()
    try:
        with report_user_errors(tuple(part.own for part in loaded.policies)):
            platform.simulate()
    except InvariantError:
        return {}
    peaks["events"] = platform.sim.event_count
    machines = len(platform.datacenter.machines) + len(platform.datacenter.client_machines)
    platform.dissolve()
    margins = {gauge: _MARGINS.get(gauge, _GAUGE) for gauge in peaks}
    return {gauge: round(factor * peaks[gauge] + each * machines) for gauge, (factor, each) in margins.items()}


def measure_scenario_limits(generator: TrialGenerator) -> Mapping[str, int]:
    """Return the limits of the scenario as written, with all its loads."""
    trial = generator.draw_trial(generator.loaded.scenario.seed, triggers=False)
    return measure_limits(generator, replace(trial, loads=generator.loads, knobs=()))
