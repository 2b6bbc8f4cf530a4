"""Runs a case with more and more clients, and evaluates each run against those with fewer."""

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from feitian_sim.kernel import SECOND, LoadComplete
from feitian_sim.kuafu.call import Request
from feitian_sim.pangu.messages.master import ExtendLog
from feitian_sim.scenario.platform.requests import find_requests
from feitian_sim.scenario.platform.wiring import build
from tests.support.health import list_unhealthy
from tests.tools.bottlenecks.settings import Node, load_data
from tests.tools.concurrency.cases import LOAD, Case

#: Throughput has collapsed below this share of the best with fewer clients.
_COLLAPSE_RATIO = 0.5
#: A shorter pause is no stall.
_MIN_STALL_S = 1.0


@dataclass(frozen=True, kw_only=True)
class Measurement:
    """What the clients of one run saw."""

    clients: int
    succeeded: int
    failed: int
    unfinished: int
    successes_per_s: float
    #: The longest time without a success.
    pause_s: float
    #: The calls between any two processes that ended without a reply, and the chunks that a log left after a timeout.
    failed_calls: int
    #: The time for which a chunk had too few replicas.
    at_risk_s: float
    unhealthy: Sequence[str]

    def __str__(self) -> str:
        summary = (
            f"{self.clients} clients: {self.successes_per_s:.4g}/s, pause {self.pause_s:.2g} s, {self.succeeded} "
            f"succeeded, {self.failed} failed, {self.unfinished} unfinished, {self.failed_calls} failed calls"
        )
        return "; ".join([summary, *self.unhealthy])


@dataclass(frozen=True)
class Outcome:
    """The runs of a case up to the first that fails. ``cause`` is empty if none does."""

    cause: str
    runs: Sequence[Measurement]


def measure(scenario: Node, clients: int) -> Measurement:
    """Run a scenario until a second after its load is complete."""
    platform = build(load_data(scenario))
    sim = platform.sim
    sim.facts.subscribe(LoadComplete, lambda *_: sim.call_later(SECOND, sim.end, "the load is complete"))
    log_timeouts: list[ExtendLog] = []

    def note_log_timeout(request: Request) -> bool:
        # A log has its own timer, so its calls do not fail.
        if isinstance(request.message, ExtendLog) and request.message.exclude:
            log_timeouts.append(request.message)
        return False

    platform.kuafu.interceptors.append(note_log_timeout)
    result = platform.run(may_refine=False)
    requests = find_requests(result.facts, result.tables, LOAD, result.loaded.scenario.used)
    assert requests is not None, "the load made no request"
    weights = np.ones(len(requests.end_s)) if requests.weight is None else requests.weight
    is_success = ~requests.failed & ~requests.in_flight
    times_s = np.sort([requests.start_s.min(), *requests.end_s[is_success], requests.end_s.max()])
    succeeded = round(weights[is_success].sum())
    return Measurement(
        clients=clients,
        succeeded=succeeded,
        failed=round(weights[requests.failed].sum()),
        unfinished=round(weights[requests.in_flight].sum()),
        successes_per_s=succeeded / (times_s[-1] - times_s[0]),
        pause_s=np.diff(times_s).max(),
        failed_calls=sum(method.failed for method in platform.kuafu._methods.values()) + len(log_timeouts),
        at_risk_s=result.metrics.get("pangu.time_at_risk_s", 0),
        unhealthy=list_unhealthy(result),
    )


def find_cause(run: Measurement, with_fewer: Sequence[Measurement]) -> str:
    """Return what is wrong with a run, or an empty string."""
    if run.at_risk_s:
        return "a replica is lost"
    if run.unhealthy:
        return "a system ends unhealthy"
    if run.unfinished or not run.succeeded:
        return "the load stalls"
    if not with_fewer:
        return "requests fail without contention" if run.failed else ""
    min_per_s = _COLLAPSE_RATIO * max(other.successes_per_s for other in with_fewer)
    # Requests that share a resource fairly all end together, so a pause may last for a round of all clients.
    if run.pause_s > max(_MIN_STALL_S, run.clients / min_per_s):
        return "the load stalls"
    if run.successes_per_s < min_per_s and not run.failed_calls:
        return "throughput collapses without timeouts"
    return ""


def evaluate(case: Case, seed: int) -> Outcome:
    """Run a case with each of its numbers of clients."""
    runs: list[Measurement] = []
    for clients in case.client_counts:
        runs.append(measure(case.create_scenario(clients, seed), clients))
        if cause := find_cause(runs[-1], runs[:-1]):
            return Outcome(cause, runs)
    return Outcome("", runs)
