"""Detects rollouts that were still blocked at a health gate when the run ended."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.kernel import SECOND, Stalled, silent_since_s
from feitian_sim.kernel.metric import Tables


def stalled(tables: Tables) -> Iterator[Stalled]:
    """Yield a stall if a rollout has been blocked at a health gate for a long time."""
    blocked = tables.columns("dayu.gate_blocked")
    if not blocked:
        return
    since_s = float(blocked["time_s"][-1])
    steps = ("dayu.batch_started", "dayu.gate_evaluated", "dayu.gate_waits", "dayu.rollout_ended")
    if since_s < silent_since_s(tables) and not any((tables.column(kind, "time_s") >= since_s).any() for kind in steps):
        yield Stalled("dayu", "rollout", 1, round(since_s * SECOND), f"its gate is closed: {blocked['reason'][-1]}")
