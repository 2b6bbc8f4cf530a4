"""Says which part of the requests and chunks the batched model simulated one by one, and what its runs share."""

from collections.abc import Iterable, Mapping

from feitian_sim.kernel.measures.metric import Tables, without_kind
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.runtime.limitations import select_names

#: Requests were sampled if this value is below 1.
SIMULATED_SHARE = "pangu.simulated_time_ratio"
_REQUESTS = "pangu.requests_simulated_count"
_WEIGHT = "pangu.row_weight_count"
#: The values that the batched model extrapolates from its sample of the requests.
_REQUEST_COUNTS = (
    "pangu.*_latency_s.count pangu.*_latency_s.open pangu.operations_failed_count pangu.operations_open_count "
    "pangu.degraded_reads_count workloads.dropped_count "
    "workloads.requests_count workloads.failed_count workloads.unanswered_count"
)


def is_request_count(name: str) -> bool:
    """Return whether the value of this name is an estimate if requests were sampled."""
    return bool(select_names([without_kind(name)], _REQUEST_COUNTS))


def list_sampled_loads(run: Tables, values: Mapping[str, float]) -> tuple[str, ...]:
    """Return the names of the workloads of which the batched model simulated only a sample of the requests."""
    if values.get(SIMULATED_SHARE, 1.0) >= 1:
        return ()
    return tuple(dict.fromkeys(run.read_column("pangu.operation_bin", "load").tolist()))


def describe_model(*, is_batched: bool) -> str:
    """Return the name of the model, for the header of a report."""
    return "batched model (no messages or Paxos)" if is_batched else "explicit model (every message)"


def describe_sampling(variants: Iterable[Mapping[str, float | None]]) -> list[str]:
    """Return a sentence on batched requests and one on weighted rows, if any variant's mean metrics show them."""
    variants = list(variants)
    weights = [weight for values in variants if (weight := values.get(_WEIGHT))]
    each = " to ".join(dict.fromkeys(f"{edge(weights):,.0f}" for edge in (min, max) if weights))
    weighted = f"Each simulated chunk or stripe stands for {each} of the same size (pangu.max_pieces)."
    return _describe_requests(variants) + [weighted] * bool(weights)


def _describe_requests(variants: Iterable[Mapping[str, float | None]]) -> list[str]:
    found = [
        (part, values.get(_REQUESTS) or 0.0) for values in variants if (part := values.get(SIMULATED_SHARE)) is not None
    ]
    if not found:
        return []
    shares, counts = zip(*found, strict=True)
    share = " to ".join(dict.fromkeys(format_quantity(edge(shares), "ratio") for edge in (min, max)))
    count = " to ".join(dict.fromkeys(f"{edge(counts):,.0f}" for edge in (min, max)))
    rest = "; these windows stand for the rest, weighted by time" if min(shares) < 1 else ""
    return [f"Requests were simulated one by one for {share} of the time ({count} in a run){rest}."]


def describe_shared_layout(who: str = "The runs") -> str:
    """Say what ``pangu.share_layout`` means for the intervals over the runs that ``who`` names."""
    return f"{who} share one layout and survey (pangu.share_layout): intervals leave out the randomness of placement."
