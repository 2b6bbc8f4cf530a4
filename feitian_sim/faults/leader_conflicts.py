"""Random faults that produce two leaders (split brain): each hits a group around its elections.

They are drawn only in scenarios with groups that elect a leader.
"""

from __future__ import annotations

from feitian_sim.faults.fault_sampler import FaultSampler, Line


def chairs(draw: FaultSampler) -> Line:
    """Leader churn: cut off, clog or pause each leader in turn for longer than the election timeout.

    This produces two members that both believe they are the leader, each with writes that the other lacks.
    """
    role = draw.of(draw.targets.groups)
    line: Line = {"kind": draw.of(("network-partition", "network-partition", "network-clog", "process-pause"))}
    line |= draw.again()
    if line["kind"] != "network-partition":
        return {**line, "target": {"leader": role}}
    if draw.chance(0.3):
        # One member still reaches all others, and must choose between them.
        return {**line, "split": "bridge", "target": {"role": role, "mode": "all"}}
    line |= {
        "direction": draw.of(("both", "both", "in", "out")),
        "among": role,
        "split": draw.of(("one", "one", "majority")),
    }
    return {**line, "target": {"leader": role}}


def crash_when_requested(draw: FaultSampler) -> Line:
    """Crash a member at its first write after a random time, which is often its promise to a new leader."""
    role = draw.of(draw.targets.groups)
    when = draw.when(200, 1)
    return {
        "kind": "process-crash-at",
        "at": when["at"],
        "duration": draw.left(when),
        "restart_after": when["duration"],
        "point": draw.of(("before-sync", "after-sync")),
        "machine": draw.chance(0.8),
        "target": {"role": role, "machine": draw.of(draw.targets.roles[role])},
    }


def bridge(draw: FaultSampler) -> Line:
    """Split a group into two halves bridged by one member; only that member can prevent a second leader."""
    return {
        "kind": "network-partition",
        **draw.when(1500, 500, hasty=False),
        "split": "bridge",
        "target": {"role": draw.of(draw.targets.groups), "mode": "all"},
    }


def alone(draw: FaultSampler) -> Line:
    """Cut the leader off from the other members for about the time of a lease, but not from its clients."""
    role = draw.of(draw.targets.groups)
    return {
        "kind": "network-partition",
        **draw.when(3 * draw.targets.timeout_ms, draw.targets.timeout_ms / 2, hasty=False),
        "among": role,
        "split": "one",
        "target": {"leader": role},
    }


def forgetful(draw: FaultSampler) -> Line:
    """Restart loop: kill a member repeatedly and restart it at once; it must not act on state that it has lost."""
    role = draw.of(draw.targets.groups)
    every_ms = draw.between(0.1, 0.5) * draw.targets.timeout_ms
    down_ms = draw.between(0.2, 0.3 * every_ms)
    return {
        "kind": "process-kill",
        **draw.every(every_ms),
        "restart_after": f"{int(down_ms * 1000)}us",
        "target": {"role": role, "machine": draw.of(draw.targets.roles[role])},
    }
