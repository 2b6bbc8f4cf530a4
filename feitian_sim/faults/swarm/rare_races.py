"""Random faults that exercise rarely used code paths. One injection may consist of several faults."""

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, Line

CHUNK_SERVERS = "pangu.chunkserver"
TUBOS = "fuxi.tubo"
#: Roles of the processes that a Tubo watches.
_WATCHED = ("fuxi.worker", "fuxi.jobmaster")


def draw_long_outage(draw: FaultSampler) -> list[Line]:
    """Stop a chunk server for most of the fault phase, so that it returns with already re-replicated chunks."""
    machine, when = draw.choose(draw.targets.roles[CHUNK_SERVERS]), draw.draw_long_timing()
    process = {"role": CHUNK_SERVERS, "machine": machine}
    kill = _kill(when["at"], when["duration"], process)
    return [draw.choose((kill, {"kind": "process-pause", **when, "target": process}))]


def kill_unwatched(draw: FaultSampler) -> list[Line]:
    """Kill processes unobserved, while their machines' Tubo agents are down or their machine is cut off.

    Commands to start and to stop workers are retried until a Tubo is back, and then arrive in any order.
    """
    tubos, share = draw.targets.roles[TUBOS], draw.choose((0.3, 0.6, 1.0))
    machines = [tubo for tubo in tubos if draw.chance(share)] or [draw.choose(tubos)]
    machine, when = (
        draw.choose(machines),
        draw.draw_timing(5 * draw.targets.timeout_ms, 3 * draw.targets.timeout_ms, hasty=False),
    )
    at_us, lasts_us = (int(when[key].removesuffix("us")) for key in ("at", "duration"))
    is_cut_off = draw.chance(0.3)
    dying = {
        "role": draw.choose(_WATCHED),
        "machine": [machine] if is_cut_off else machines,
        "mode": "percent",
        "value": 50,
    }
    death = _kill(f"{at_us + lasts_us // 20}us", f"{lasts_us // 4}us", dying)
    if is_cut_off:
        return [{"kind": "link-loss", **when, "target": {"machine": machine}}, death]
    return [_kill(when["at"], when["duration"], {"role": TUBOS, "machine": machines, "mode": "all"}), death]


def _kill(at: str, restart_after: str, target: Line) -> Line:
    return {"kind": "process-kill", "at": at, "restart_after": restart_after, "target": target}
