"""Finds the bottlenecks of repair, of moves and of the client load, from one run's metrics or their means."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from feitian_sim.experiments.load_limit import find_load_limit
from feitian_sim.kernel.metric import Tables, rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.remedy import Direction, Remedy, format_remedies
from feitian_sim.pangu.metrics import bottleneck as pangu
from feitian_sim.pangu.metrics.moves import find_blocked_drains, measure_paused_s, summarize_moves
from feitian_sim.pangu.move_facts import MoveLimited
from feitian_sim.pangu.placement.policy import DISKS_FULL
from feitian_sim.pangu.repair_limits import DISK_SPACE, LIMITS, NO_TARGET
from feitian_sim.runtime.load_limits import MeteredRun
from feitian_sim.scenario.model import Scenario

#: A Paxos group that is leaderless for longer has no majority. Assumption: an election takes well under a second.
MAX_ELECTION_S = 10.0
#: By the reason of moves: the section with their limits.
_MOVES = {"drain": "pangu.drain", "balance": "pangu.rebalance"}
#: The cluster's slots count as exhausted if this share is taken on average, which allows for the last moves.
_SLOTS_FULL = 0.8


@dataclass(frozen=True, slots=True)
class Bottleneck:
    """A limiting resource, and the scenario key that configures it.

    ``share`` is in [0, 1]. For repair, it is the fraction of the time in which the limit was binding; for the load, it is
    the utilisation.
    """

    resource: str
    share: float
    key: str
    #: What the share is, as it follows a percentage.
    measure: str = "of the time"
    #: How to change ``key``; None if it is not a quantity.
    direction: Direction | None = None
    #: Other settings that relieve the same resource.
    alternatives: tuple[Remedy, ...] = ()

    @property
    def remedies(self) -> tuple[Remedy, ...]:
        """The changes that relieve the bottleneck, the most direct one first."""
        return (Remedy(self.direction, self.key), *self.alternatives) if self.direction else ()

    @property
    def advice(self) -> str:
        """The remedies as a phrase, or else the key."""
        return format_remedies(self.remedies) or self.key

    @property
    def text(self) -> str:
        """A description such as ``NIC r0/m1, 92 % busy (raise cluster.machine.nic)``."""
        percent = f"{100 * self.share:.0f}" if self.share >= 0.005 else "< 1"
        return f"{self.resource}, {percent} % {self.measure}" + (f" ({self.advice})" if self.key else "")


def repair_bottleneck(values: Mapping[str, float]) -> Bottleneck | None:
    """Return the limit that throttled repair for the longest time, or None if no repair was throttled."""
    limit = max(LIMITS, key=lambda limit: values.get(pangu.metric_id(limit), 0.0))
    share = values.get(pangu.metric_id(limit), 0.0)
    return Bottleneck(limit.label, share, limit.key) if share > 0 and limit.key else None


def move_bottleneck(reason: str, tables: Tables) -> Bottleneck | None:
    """Return the limit of the moves for ``reason`` (drain or balance), or None if there were none.

    A server's slots share its bandwidth limit, so more of them help only where the dispatch cost exceeds the transfer.
    """
    section, summary = _MOVES[reason], summarize_moves(reason, tables)
    if summary is None or not summary.duration_s:
        return None
    span_s = float(summary.duration_s)
    idle = max(0.0, 1 - summary.active_s / span_s)
    blocked = tables.columns("pangu.drain_blocked") if reason == "drain" else {}
    if blocked and ((is_stuck := bool(find_blocked_drains(tables))) or idle > 0.5):
        limit = LIMITS[DISK_SPACE if blocked["reason"][-1].startswith(DISKS_FULL) else NO_TARGET]
        share = min(1.0, (tables.duration_s - blocked["time_s"][0]) / span_s) if is_stuck else idle
        return Bottleneck(limit.label, share, limit.key)
    if reason == "balance" and idle > 0.5:
        if (paused := min(idle, measure_paused_s(tables) / span_s)) > idle / 2:
            return Bottleneck("waiting for repair", paused, "pangu.repair")
        return Bottleneck("pauses between plans", idle, f"{section}.interval")
    total_s = tables.total(MoveLimited.kind, "duration_s", reason=reason)
    if not total_s:
        return None
    facts = rows(tables.columns(MoveLimited.kind), reason=reason)
    name, share = facts["limit"][facts["duration_s"].argmax()], float(facts["duration_s"].max()) / total_s
    taken = total_s / (summary.active_s or span_s) / facts["cluster_slots"][0]
    if name in ("dispatch", "rate") and tables.count("pangu.groups_remapped"):
        # Placement groups move under the limits of repair.
        limit = next(limit for limit in LIMITS if limit.name == name)
        return Bottleneck(limit.label, share, limit.key)
    if name in ("dispatch", "rate") and taken >= _SLOTS_FULL:
        return Bottleneck("cluster slots", min(1.0, taken), f"{section}.per_cluster")
    if name == "dispatch":
        return Bottleneck("server slots", share, f"{section}.per_server")
    limit = next(limit for limit in LIMITS if limit.name == name)
    return Bottleneck(limit.label, share, f"{section}.bandwidth" if name == "rate" else limit.key)


def detection_bottleneck(values: Mapping[str, float]) -> Bottleneck | None:
    """Return failure detection as the bottleneck if it is over half of the time with reduced redundancy.

    Nothing is detected without a master, so the bottleneck is a lost majority if that explains most of the wait.
    """
    at_risk_s, detection_s = values.get("pangu.time_at_risk_s", 0.0), values.get("pangu.detection_s.max", 0.0)
    if not at_risk_s or detection_s <= at_risk_s / 2:
        return None
    leaderless_s = min(detection_s, values.get("replog.leaderless_s.max", 0.0))
    if leaderless_s > max(MAX_ELECTION_S, detection_s / 2):
        return Bottleneck("lost majority", min(1.0, leaderless_s / at_risk_s), "nuwa.servers, pangu.masters")
    return Bottleneck("detection", min(1.0, detection_s / at_risk_s), "pangu.heartbeat.timeout")


@dataclass(frozen=True, slots=True)
class LoadBottleneck(Bottleneck):
    """The limit of the loads. If nothing ``is_saturated``, it is their largest cost or else the busiest resource."""

    is_saturated: bool = True
    #: Remedies that raise the throughput of closed loads, but do not shorten a request.
    more_clients: tuple[Remedy, ...] = ()

    @property
    def text(self) -> str:
        """See :attr:`Bottleneck.text`."""
        text = super(LoadBottleneck, self).text
        if not self.is_saturated:
            # An average says nothing about a short incident.
            text = f"nothing is saturated on average; {text}"
        if self.more_clients:
            text += f"; for more throughput, {format_remedies(self.more_clients)}"
        return text


def load_bottleneck(
    values: Mapping[str, float], tables: Tables | None = None, scenario: Scenario | None = None
) -> LoadBottleneck | None:
    """Return the limit of the loads, or None if nothing was measured.

    Without ``tables`` and ``scenario`` the result is a type of resource with its general key.
    """
    run = None if tables is None or scenario is None else MeteredRun(scenario, values, tables)
    limit = find_load_limit(values, run)
    if limit is None:
        return None
    direction, key = limit.remedies[0] if limit.remedies else (None, limit.key)
    return LoadBottleneck(
        resource=limit.resource,
        share=limit.share,
        key=key,
        measure=limit.measure,
        direction=direction,
        alternatives=limit.remedies[1:],
        is_saturated=limit.is_saturated,
        more_clients=limit.more_clients,
    )


def find_bottlenecks(
    values: Mapping[str, float],
    tables: Tables,
    *,
    has_load: bool,
    moves: Iterable[str] = _MOVES,
    scenario: Scenario | None = None,
) -> dict[str, Bottleneck]:
    """Return a run's bottlenecks by subject; see :func:`describe_bottlenecks`."""
    limits = {"time at risk": detection_bottleneck(values), "repair": repair_bottleneck(values)}
    limits |= {reason: move_bottleneck(reason, tables) for reason in moves}
    if has_load:
        limits["load"] = load_bottleneck(values, tables, scenario)
    return {subject: limit for subject, limit in limits.items() if limit is not None}


def describe_bottlenecks(
    values: Mapping[str, float],
    tables: Tables,
    *,
    has_load: bool,
    moves: Iterable[str] = _MOVES,
    scenario: Scenario | None = None,
) -> tuple[tuple[str, str], ...]:
    """Return a run's bottlenecks as (subject, description) pairs.

    The subject is ``time at risk``, ``repair``, ``drain``, ``balance`` or ``load``. ``moves``: the reasons of the moves
    to describe.
    """
    limits = find_bottlenecks(values, tables, has_load=False, moves=moves)
    found = [(subject, limit.text) for subject, limit in limits.items()]
    if has_load and len(full_s := tables.column("pangu.cluster_full", "time_s")):
        found.append(
            ("load", f"disk space, full after {format_seconds(full_s[0])} (raise cluster.machine.disk.capacity)")
        )
    elif has_load and (load := load_bottleneck(values, tables, scenario)):
        found.append(("load", load.text))
    return tuple(found)


def compare_bottlenecks(values: Mapping[str, Mapping[str, float]]) -> list[str]:
    """Describe each variant's bottlenecks in sentences; ``values`` holds the mean metrics by variant."""
    sentences = []
    subjects = ("Time at risk", detection_bottleneck), ("Repair", repair_bottleneck), ("The load", load_bottleneck)
    for subject, find in subjects:
        groups: dict[tuple[str, str, str], dict[str, float]] = {}
        for variant, means in values.items():
            found = find(means)
            if found is not None and (not isinstance(found, LoadBottleneck) or found.is_saturated):
                groups.setdefault((found.resource, found.measure, found.advice), {})[variant] = found.share
        clauses = []
        for (resource, measure, key), shares in groups.items():
            percents = " to ".join(dict.fromkeys(f"{100 * edge(shares.values()):.0f}" for edge in (min, max)))
            where = "all variants" if len(shares) == len(values) else ", ".join(shares)
            clauses.append(f"{resource} ({percents} % {measure}; {key}) in {where}")
        sentences += [f"{subject} is limited by {'; by '.join(clauses)}."] if clauses else []
    return sentences
