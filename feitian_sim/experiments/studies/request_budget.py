"""How many requests the run of an incident simulates. The default budget suits any run."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import PERCENTILES
from feitian_sim.pangu.batched.shortfalls import REFINEMENT
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.model import Scenario

_MIN_REQUESTS = 100_000
#: The requests of the rarer operation above the highest percentile. About a fifth of them fall into the repair.
_TAIL_REQUESTS = 100
#: Queues start empty. They fill within so many requests for each disk, or within so many seconds of an open load.
_REQUESTS_PER_DISK = 32
_FILLING_S = 2
#: A closed load must settle after each change.
_REQUESTS_PER_CLIENT = 1_000
#: Writes go in bursts to the servers that were emptiest at the last heartbeat, so the requests cover so many of these.
_HEARTBEATS = 12


def list_budget_settings(loaded: Loaded, values: Iterable[str]) -> list[str]:
    """Return the override for enough requests to measure the metric ``values``, such as ``pangu.read_latency_s.p99``.

    The budget never exceeds the default. There is no override without a load, or if the scenario states a budget.
    """
    assert loaded.scenario.pangu is not None
    budget = choose_request_budget(loaded, values)
    return [] if budget == loaded.scenario.pangu.request_budget else [f"pangu.request_budget={budget}"]


def choose_request_budget(loaded: Loaded, values: Iterable[str], *, may_refine: bool = False) -> int:
    """Return the budget of :func:`list_budget_settings`, or that of the scenario if there is no override.

    With ``may_refine``, it is that of a first attempt, which a refinement brings to at least that size.
    """
    scenario = loaded.scenario
    assert scenario.pangu is not None
    default = PanguConfig.model_fields["request_budget"].default
    loads = select_simulated_loads(scenario).values()
    budget = scenario.pangu.request_budget
    if not loads or (budget != default and not may_refine):
        return budget
    min_count = _MIN_REQUESTS if budget == default else budget
    rates = _sum_arrival_rates(scenario)
    total_rate = sum(rates.values())
    percentile = max((PERCENTILES.get(name.rpartition(".")[2], 0.0) for name in values), default=0.0)
    clients = sum(config.count_clients(scenario.cluster.server_count) or 1 for config in loads if config.arrival is None)
    needs = [
        min_count / REFINEMENT if may_refine else min_count,
        _TAIL_REQUESTS / (1 - percentile) / _find_rarest_share(rates),
        min(_REQUESTS_PER_DISK * scenario.cluster.disk_count, _FILLING_S * total_rate),
        _REQUESTS_PER_CLIENT * clients,
    ]
    placement = loaded.create_policy("pangu.placement")
    if rates["write"] and not (placement and placement.computes):
        needs.append(total_rate * _HEARTBEATS * scenario.pangu.heartbeat.every / SECOND)
    return int(min(math.ceil(max(needs)), budget))


def _sum_arrival_rates(scenario: Scenario) -> dict[str, float]:
    """Return the requests per second of the open loads, for ``read`` and for ``write``."""
    rates = dict.fromkeys(("read", "write"), 0.0)
    for client in select_simulated_loads(scenario).values():
        rates[client.kind] += client.arrival.rate if client.arrival else 0.0
    return rates


def _find_rarest_share(rates: Mapping[str, float]) -> float:
    """Return the smallest positive rate as a share of all; 1 if there is none."""
    return min((rate / sum(rates.values()) for rate in rates.values() if rate), default=1.0)
