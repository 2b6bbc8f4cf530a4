"""Which sentences and figures would show a withheld metric. They are computed from facts, not from the metrics."""

from collections.abc import Sequence

from feitian_sim.kernel.measures.shortfall import Shortfall, find_shortfall

#: One value for each thing that can be withheld. That of moves is by their reason.
MOVE_TIMES = {"drain": "pangu.drain_s.max", "balance": "pangu.balancing_s"}
REPAIR_TIMES = ("pangu.time_at_risk_s",)
COPY_TIMES = (*REPAIR_TIMES, *MOVE_TIMES.values())
THROUGHPUTS = ("pangu.read_bytes_per_s", "pangu.write_bytes_per_s")
LATENCIES = ("pangu.read_latency_s.p99", "pangu.write_latency_s.p99")


def is_tail_withheld(shortfalls: Sequence[Shortfall], op: str) -> bool:
    """Whether the p99 of the loads with the operation ``op`` is withheld."""
    return find_shortfall(shortfalls, f"pangu.{op}_latency_s.p99") is not None
