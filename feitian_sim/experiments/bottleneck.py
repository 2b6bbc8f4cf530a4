"""Names what repair waited for from mean metrics, for ``durability``."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from operator import itemgetter

from feitian_sim.kernel.measures.intervals import merge_intervals
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.pangu.metrics import bottleneck as pangu
from feitian_sim.pangu.metrics.recovery import find_risk_periods_s
from feitian_sim.pangu.recovery.repair_limits import DELAY, DISK_SPACE, LIMITS, NO_TARGET, SERVERS, WAITS, Limit
from feitian_sim.replog.metrics import list_leaderless

#: A Paxos group that is leaderless for longer has no majority. Assumption: an election takes well under a second.
MAX_ELECTION_S = 10.0
#: The Paxos groups without which nothing is detected or repaired.
_REPAIR_GROUPS = ("nuwa", "pangu.masters")


@dataclass(frozen=True, slots=True)
class Bottleneck:
    """A limiting resource, and the scenario key that configures it.

    ``share`` is in [0, 1]. It is the fraction of the time in which the limit was binding.
    """

    resource: str
    share: float
    key: str
    #: Further keys that configure it.
    other_keys: tuple[str, ...] = ()


def _name_limits(*shares: tuple[Limit, float]) -> Bottleneck:
    """Return the bottleneck that consists of these limits, with the smallest of their shares of the time."""
    limits = [limit for limit, _ in shares]
    keys = [key for limit in limits for key in (limit.key, *limit.other_keys)]
    return Bottleneck(
        resource=" and ".join(limit.label for limit in limits),
        share=min(share for _, share in shares),
        key=limits[0].key,
        other_keys=tuple(keys[1:]),
    )


def repair_bottleneck(values: Mapping[str, float]) -> Bottleneck | None:
    """Return the longest wait of repair; None if copies ran for longer, or if no scenario key sets that wait."""
    shares = [(LIMITS[wait], values.get(pangu.format_metric_id(LIMITS[wait]), 0.0)) for wait in WAITS]
    running_ratio = 1 - sum(share for _, share in shares)
    limit, share = max(shares, key=itemgetter(1))
    return _name_limits((limit, share)) if share > running_ratio and limit.key else None


def measure_degraded_without_majority_s(tables: Tables) -> float:
    """Return the seconds in which data was degraded while Nuwa or Pangu's masters had no majority."""
    outages = merge_intervals(
        (start_s, min(end_s, tables.duration_s))
        for group in _REPAIR_GROUPS
        for start_s, end_s in list_leaderless(tables, group)
        if min(end_s, tables.duration_s) - start_s > MAX_ELECTION_S
    )
    starts_s, ends_s = find_risk_periods_s(tables).T
    return float(sum((ends_s.clip(*outage) - starts_s.clip(*outage)).sum() for outage in outages))


def find_detection_bottleneck(values: Mapping[str, float], *, without_majority_s: float) -> Bottleneck | None:
    """Return what kept repair from working, if that was over half of the time with reduced redundancy.

    Nothing is detected or repaired without a master. Its absence is no bottleneck if repair would have waited anyway.
    ``without_majority_s`` is the result of :func:`measure_degraded_without_majority_s`.
    """
    if not (at_risk_s := values.get("pangu.time_at_risk_s", 0.0)):
        return None
    shares = [(limit, values.get(pangu.format_metric_id(limit), 0.0)) for limit in pangu.RISK_LIMITS]
    undetected = sum(share for _, share in shares)
    waiting = sum(
        values.get(pangu.format_metric_id(LIMITS[number]), 0.0) for number in (NO_TARGET, SERVERS, DISK_SPACE, DELAY)
    )
    leaderless = min(1.0, without_majority_s / at_risk_s)
    delays_detection = undetected > 0.5 and leaderless > undetected / 2
    halts_repair = leaderless > 0.5 and waiting < 0.5
    if delays_detection or halts_repair:
        return Bottleneck("lost majority of Nuwa or the masters", leaderless, "nuwa.servers", ("pangu.masters",))
    return _name_undetected(dict(shares)) if undetected > 0.5 else None


def _name_undetected(shares: Mapping[Limit, float]) -> Bottleneck:
    """Name scrubbing, or else detection. As in the timeline, that is the timeout and the wait for the next scan."""
    detection = shares[pangu.TIMEOUT] + shares[pangu.SCAN]
    if shares[pangu.SCRUB] > detection:
        return _name_limits((pangu.SCRUB, shares[pangu.SCRUB]))
    parts = [(limit, shares[limit]) for limit in (pangu.TIMEOUT, pangu.SCAN) if shares[limit] >= detection / 4]
    parts.sort(key=itemgetter(1), reverse=True)
    return replace(_name_limits(*parts), resource="detection", share=detection)
