"""How a new monitor continues the pending alarms of an earlier one.

Source: ``RestoreForState`` of Prometheus' rule groups, with the defaults of its two flags.
"""

from feitian_sim.kernel import SECOND, record

#: An alarm that was last seen longer ago starts again. Source: --rules.alert.for-outage-tolerance.
_OUTAGE_TOLERANCE_NS = 3600 * SECOND
#: A restored alarm waits at least this long, and one with a shorter ``for`` starts again.
#: Source: --rules.alert.for-grace-period.
GRACE_PERIOD_NS = 600 * SECOND
#: Alarms are restored from this evaluation of their rule on, counted from 1, since the first may lack samples.
RESTORING_EVALUATION = 2


@record
class PendingAlarm:
    """An alarm that had been pending since ``since_ns`` at its last evaluation, at ``evaluated_ns``."""

    rule: str
    subject: str
    since_ns: int
    evaluated_ns: int


def compute_restored_since_ns(alarm: PendingAlarm, for_ns: int, now_ns: int) -> int:
    """Return from when the alarm counts as pending if it is restored now. The outage does not count."""
    if now_ns - alarm.evaluated_ns > _OUTAGE_TOLERANCE_NS:
        return now_ns
    remaining_ns = for_ns - (alarm.evaluated_ns - alarm.since_ns)
    return now_ns + max(remaining_ns, GRACE_PERIOD_NS) - for_ns
