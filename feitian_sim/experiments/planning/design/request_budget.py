"""How many requests the run of an incident simulates. The default budget suits any run."""

import math
from collections.abc import Iterable, Mapping

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import PERCENTILES
from feitian_sim.pangu.batched.shortfalls import REFINEMENT
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.model import Scenario

_MIN_REQUESTS = 25_000
#: The requests of the rarer operation above the highest percentile. About a fifth of them fall into the repair.
_TAIL_REQUESTS = 100
#: Queues start empty. They fill within so many requests for each disk, or within so many seconds of an open load.
_REQUESTS_PER_DISK = 32
_FILLING_S = 2
#: A closed load must settle after each change.
_REQUESTS_PER_CLIENT = 1_000
#: Writes go in bursts to the servers that were emptiest at the last heartbeat, so the requests cover so many of these.
_HEARTBEATS = 12


def choose_request_budget(loaded: Loaded, values: Iterable[str]) -> int:
    """Return enough requests for a first attempt at the metric ``values``, such as ``pangu.read_latency_s.p99``.

    They never exceed the scenario's budget. If it states one, a refinement reaches at least that.
    """
    scenario = loaded.scenario
    assert scenario.pangu is not None
    default = PanguConfig.model_fields["request_budget"].default
    loads = select_simulated_loads(scenario).values()
    budget = scenario.pangu.request_budget
    if not loads:
        return budget
    rates = _sum_arrival_rates(scenario)
    total_rate = sum(rates.values())
    percentile = max((PERCENTILES.get(name.rpartition(".")[2], 0.0) for name in values), default=0.0)
    clients = sum(config.count_clients(scenario.cluster.server_count) or 1 for config in loads if config.arrival is None)
    needs = [
        _MIN_REQUESTS if budget == default else budget / REFINEMENT,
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
