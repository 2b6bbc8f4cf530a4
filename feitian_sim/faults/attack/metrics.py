"""Metrics of the ``attack`` load."""

from feitian_sim.kernel.measures.metric import Metric, count

_ATTEMPT = "zhongkui.attempt"

ATTACK_METRICS: tuple[Metric, ...] = (
    Metric(
        "zhongkui.attempts_count",
        "",
        "Unauthorised requests of compromised machines that were answered (zhongkui.attempt).",
        count(_ATTEMPT, if_any=_ATTEMPT),
        label="attack requests",
        category="total",
        headline=True,
    ),
    Metric(
        "zhongkui.unauthorised_count",
        "",
        "Unauthorised requests that a server executed (zhongkui.attempt: rejected is empty).",
        count(_ATTEMPT, if_any=_ATTEMPT, rejected=""),
        label="successful attack requests",
        category="failure",
        better="lower",
        headline=True,
    ),
)
