"""Random delays that outlast call timeouts and leases, so that a request takes effect after its caller has given up."""

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line

#: Share of the seeds that have such delays.
_SHARE_OF_SEEDS = 0.3
#: The range of a delay, which is uniform. It starts where that of the family ``delay`` ends.
_SHORTEST_US, _LONGEST_US = 300_000, 2_000_000
#: The fault phase is cut into parts that are at least this long, if it can be, and each part has one delay.
_PART_US, _MAX_PARTS = 3_000_000, 4
#: Shares of the delays that hit a process of the focus, and of the others that hit a client.
_IN_FOCUS, _AT_CLIENTS = 0.7, 0.3


def draw_long_delays(draw: FaultSampler, phase_ns: int) -> list[Line]:
    """In some seeds, delay all messages of one machine by up to 2 s, in each part of the fault phase.

    The last delayed message arrives within its part. So two of these delays never add up, and none is still felt when the
    bound of the liveness invariants starts to run. In a phase below 3 s, the delays shrink in proportion.
    """
    if not draw.chance(_SHARE_OF_SEEDS):
        return []
    phase_us = phase_ns // 1000
    parts = min(max(1, phase_us // _PART_US), _MAX_PARTS)
    part_us = phase_us // parts
    return [_draw_long_delay(draw, part * part_us, part_us) for part in range(parts)]


def _draw_long_delay(draw: FaultSampler, from_us: int, part_us: int) -> Line:
    uniform, clients = draw.stream.uniform, draw.targets.clients
    delay_us = int((_SHORTEST_US + uniform() * (_LONGEST_US - _SHORTEST_US)) * min(1.0, part_us / _PART_US))
    sending_us = part_us - delay_us
    lasts_us = int(draw.draw_log_uniform(0.1, 0.9) * sending_us)
    machine = draw.choose(clients) if clients and draw.chance(_AT_CLIENTS) else draw.draw_machine()
    return {
        "kind": "network-delay",
        "at": f"{from_us + int(uniform() * (sending_us - lasts_us))}us",
        "duration": f"{lasts_us}us",
        "delay": f"{delay_us}us",
        "named": True,
        "target": draw.aim_at_focus(_IN_FOCUS) or {"machine": machine},
    }
