"""Random faults that try to produce two leaders (split brain) by disrupting elections.

They are used only in scenarios with leader-election groups.
"""

from __future__ import annotations

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line


def draw_leader_churn(draw: FaultSampler) -> Line:
    """Cut off, clog or pause each successive leader for longer than the election timeout.

    This produces two members that both believe they are the leader, each with writes that the other does not have.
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
    """Crash a group member at its first disk sync after a random time, often its promise to a new leader."""
    role = draw.of(draw.targets.groups)
    when = draw.when(200, 1)
    return {
        "kind": "process-crash-at",
        "at": when["at"],
        "duration": draw.compute_time_left(when),
        "restart_after": when["duration"],
        "point": draw.of(("before-sync", "after-sync")),
        "machine": draw.chance(0.8),
        "target": {"role": role, "machine": draw.of(draw.targets.roles[role])},
    }


def draw_bridge(draw: FaultSampler) -> Line:
    """Split an election group into two halves joined by one member, which alone can prevent a second leader."""
    return {
        "kind": "network-partition",
        **draw.when(1500, 500, hasty=False),
        "split": "bridge",
        "target": {"role": draw.of(draw.targets.groups), "mode": "all"},
    }


def draw_member_link(draw: FaultSampler) -> Line:
    """Cut one link inside an election group, mostly between the leader and a follower."""
    role = draw.of(draw.targets.groups)
    return {
        "kind": "network-partition",
        **draw.outage(2000, 150, hasty=False),
        "split": "link",
        "direction": draw.of(("both", "both", "in", "out")),
        "target": {"leader" if draw.chance(0.8) else "role": role},
    }


def isolate_leader(draw: FaultSampler) -> Line:
    """Cut the leader off from its peers, but not from its clients, for about one lease duration."""
    role = draw.of(draw.targets.groups)
    return {
        "kind": "network-partition",
        **draw.when(3 * draw.targets.timeout_ms, draw.targets.timeout_ms / 2, hasty=False),
        "among": role,
        "split": "one",
        "target": {"leader": role},
    }


def draw_restart_loop(draw: FaultSampler) -> Line:
    """Kill and quickly restart an election group member many times, to test that it tolerates losing state."""
    role = draw.of(draw.targets.groups)
    every_ms = draw.between(0.1, 0.5) * draw.targets.timeout_ms
    down_ms = draw.between(0.2, 0.3 * every_ms)
    return {
        "kind": "process-kill",
        **draw.every(every_ms),
        "restart_after": f"{int(down_ms * 1000)}us",
        "target": {"role": role, "machine": draw.of(draw.targets.roles[role])},
    }
