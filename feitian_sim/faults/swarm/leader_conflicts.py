"""Random faults that try to produce two leaders (split brain) by disrupting elections.

They are used only in scenarios with leader-election groups.
"""

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line


def draw_leader_churn(draw: FaultSampler) -> Line:
    """Cut off, clog or pause each successive leader for longer than the election timeout.

    This produces two members that both believe they are the leader, each with writes that the other does not have.
    """
    role = draw.choose(draw.targets.groups)
    line: Line = {"kind": draw.choose(("network-partition", "network-partition", "network-clog", "process-pause"))}
    line |= draw.draw_periodic_timing()
    if line["kind"] != "network-partition":
        return {**line, "target": {"leader": role}}
    if draw.chance(0.3):
        # One member still reaches all others, and must choose between them.
        return {**line, "split": "bridge", "target": {"role": role, "mode": "all"}}
    line |= {
        "direction": draw.choose(("both", "both", "in", "out")),
        "among": role,
        "split": draw.choose(("one", "one", "majority")),
    }
    return {**line, "target": {"leader": role}}


def crash_when_requested(draw: FaultSampler) -> Line:
    """Crash a group member at its first disk sync after a random time, often its promise to a new leader."""
    role = draw.choose(draw.targets.groups)
    when = draw.draw_timing(200, 1)
    return {
        "kind": "process-crash-at",
        "at": when["at"],
        "duration": draw.compute_time_left(when),
        "restart_after": when["duration"],
        "point": draw.choose(("before-sync", "after-sync")),
        "machine": draw.chance(0.8),
        "target": {"role": role, "machine": draw.choose(draw.targets.roles[role])},
    }


def draw_bridge(draw: FaultSampler) -> Line:
    """Split an election group into two halves joined by one member, which alone can prevent a second leader."""
    return {
        "kind": "network-partition",
        **draw.draw_timing(1500, 500, hasty=False),
        "split": "bridge",
        "target": {"role": draw.choose(draw.targets.groups), "mode": "all"},
    }


def draw_member_link(draw: FaultSampler) -> Line:
    """Cut one link inside an election group, mostly between the leader and a follower."""
    role = draw.choose(draw.targets.groups)
    return {
        "kind": "network-partition",
        **draw.draw_outage_timing(2000, 150, hasty=False),
        "split": "link",
        "direction": draw.choose(("both", "both", "in", "out")),
        "target": {"leader" if draw.chance(0.8) else "role": role},
    }


def isolate_leader(draw: FaultSampler) -> Line:
    """Cut the leader off from its peers, but not from its clients, for about one lease duration."""
    role = draw.choose(draw.targets.groups)
    return {
        "kind": "network-partition",
        **draw.draw_timing(3 * draw.targets.timeout_ms, draw.targets.timeout_ms / 2, hasty=False),
        "among": role,
        "split": "one",
        "target": {"leader": role},
    }


def draw_restart_loop(draw: FaultSampler) -> Line:
    """Kill and quickly restart an election group member many times, to test that it tolerates losing state."""
    role = draw.choose(draw.targets.groups)
    every_ms = draw.draw_log_uniform(0.1, 0.5) * draw.targets.timeout_ms
    down_ms = draw.draw_log_uniform(0.2, 0.3 * every_ms)
    return {
        "kind": "process-kill",
        **draw.draw_repeat_timing(every_ms),
        "restart_after": f"{int(down_ms * 1000)}us",
        "target": {"role": role, "machine": draw.choose(draw.targets.roles[role])},
    }
