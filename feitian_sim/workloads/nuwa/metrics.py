"""Metrics of the loads on Nuwa's files and locks."""

from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, count, lasted, total

_HELD = "nuwa.lock_held"
_TOUCHED = "nuwa.resource_touched"


def _measure_waits(tables: Tables) -> Measured:
    return tables.collect_durations(tables.select_after_warmup("nuwa.lock_acquired").get("waited_s"), _HELD, "wait")


NUWA_METRICS: tuple[Metric, ...] = (
    Metric(
        "nuwa.acknowledged_lost_count",
        "",
        "Files created or versions written, each acknowledged to a client of a nuwa load, that the servers do not have "
        "at the end of the run (nuwa.account: lost).",
        total("nuwa.account", "lost"),
        label="lost acknowledged Nuwa writes",
        category="loss",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.operations_failed_count",
        "",
        "Operations of nuwa loads that ended with an error (nuwa.account: failed).",
        total("nuwa.account", "failed"),
        label="failed Nuwa operations",
        category="failure",
        better="lower",
        headline=True,
    ),
)

LOCK_METRICS: tuple[Metric, ...] = (
    Metric(
        "nuwa.lock_wait_s",
        "s",
        "Time from a client's request for a lock until it holds it, the time to open a session included "
        "(nuwa.lock_acquired). A client that still waits at the end of the run counts with the time until then.",
        _measure_waits,
        label="Nuwa lock wait",
        category="duration",
        better="lower",
        headline=("p99",),
        statistics=True,
    ),
    Metric(
        "nuwa.lock_held_s",
        "s",
        "Time for which each lock was held, until it was released or its session was no longer certain (nuwa.lock_held). "
        "A lock that is held at the end of the run counts with the time until then.",
        lasted(_HELD, "start_s", "hold", settled=True),
        label="Nuwa lock hold time",
        category="duration",
        statistics=True,
    ),
    Metric(
        "nuwa.locks_lost_count",
        "",
        "Locks that their holder gave up because its session was no longer certain (nuwa.lock_held with outcome=lost).",
        count(_HELD, if_any=_HELD, outcome="lost"),
        label="lost Nuwa locks",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "nuwa.fenced_count",
        "",
        "Requests that guarded resources rejected because a newer holder of the lock had used them "
        "(nuwa.resource_touched).",
        count(_TOUCHED, if_any=_TOUCHED, accepted=False),
        label="fenced requests of lock holders",
        category="failure",
    ),
)
