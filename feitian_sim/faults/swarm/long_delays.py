"""Random delays that outlast call timeouts and leases, so that a request takes effect after its caller has given up."""

from collections.abc import Sequence

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line
from feitian_sim.faults.swarm.trigger_sampler import Occurrence

#: Share of the seeds that have such delays.
_SHARE_OF_SEEDS = 0.4
#: The equally likely ranges of a delay. The first starts where the family ``delay`` ends. The second outlasts a call
#: timeout of a second, and the takeover that follows it.
_RANGES_US = ((300_000, 2_000_000), (1_300_000, 2_000_000))
#: The fault phase is cut into parts that are at least this long, if it can be, and each part has one delay.
_PART_US, _MAX_PARTS = 3_000_000, 4
#: Share of the delays that hit a process of the focus as it makes a call. Of several alike, that is the one that acts:
#: the holder of a lease, or a primary.
_AT_CALLERS = 0.8
#: Shares of the remaining delays that hit any process of the focus, and of the others that hit a client.
_IN_FOCUS, _AT_CLIENTS = 0.7, 0.3


def draw_long_delays(draw: FaultSampler, phase_ns: int, occurrences: Sequence[Occurrence]) -> list[Line]:
    """In some seeds, delay all messages of one machine by up to 2 s, in each part of the fault phase.

    The last delayed message arrives within its part. So two of these delays never add up, and none is still felt when the
    bound of the liveness invariants starts to run. In a phase below 3 s, the delays shrink in proportion.
    ``occurrences``: what a trigger can wait for; none if the faults must have fixed times.
    """
    if not draw.chance(_SHARE_OF_SEEDS):
        return []
    calls = [
        kind
        for kind in occurrences
        if kind.key == "message" and "emitter" in kind.processes and kind.is_hosted and not kind.follows_faults
    ]
    phase_us = phase_ns // 1000
    parts = min(max(1, phase_us // _PART_US), _MAX_PARTS)
    part_us = phase_us // parts
    return [_draw_long_delay(draw, part * part_us, part_us, calls) for part in range(parts)]


def _draw_long_delay(draw: FaultSampler, from_us: int, part_us: int, calls: Sequence[Occurrence]) -> Line:
    uniform, clients = draw.stream.uniform, draw.targets.clients
    shortest_us, longest_us = draw.choose(_RANGES_US)
    delay_us = int((shortest_us + uniform() * (longest_us - shortest_us)) * min(1.0, part_us / _PART_US))
    lasts_us = int(draw.draw_log_uniform(0.1, 0.7) * (part_us - delay_us))
    # The time within which it can start.
    room_us = part_us - delay_us - lasts_us
    line: Line = {"kind": "network-delay", "duration": f"{lasts_us}us", "delay": f"{delay_us}us", "named": True}
    if calls and draw.chance(_AT_CALLERS):
        timing = {"start": f"{from_us + int(0.8 * uniform() * room_us)}us", "until": f"{from_us + room_us}us"}
        return line | timing | {"when": draw.choose(calls).when, "target": {"party": "emitter"}}
    machine = draw.choose(clients) if clients and draw.chance(_AT_CLIENTS) else draw.draw_machine()
    target = draw.aim_at_focus(_IN_FOCUS) or {"machine": machine}
    return line | {"at": f"{from_us + int(uniform() * room_us)}us", "target": target}
