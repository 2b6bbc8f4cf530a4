"""Random faults for one seed of a check, by swarm testing: most fault families are off, the others frequent.

Following Groce et al. ("Swarm testing", ISSTA 2012), each seed enables a random subset of the fault families, so that one
kind of fault does not always hide another. A profile gives each family's probability. All faults are generated before the
run, as scenario entries, so that a failing seed can be shrunk entry by entry.

These faults all end with the first phase of the check. Afterwards a set of machines (the *core*) that includes a majority
of every leader-election group stays healthy; the other machines may stay broken permanently.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from feitian_sim.faults.cluster_names import parse_rack
from feitian_sim.faults.swarm.fault_sampler import FaultSampler, FaultTargets, Line
from feitian_sim.faults.swarm.leader_conflicts import (
    crash_when_requested,
    draw_bridge,
    draw_leader_churn,
    draw_member_link,
    draw_restart_loop,
    isolate_leader,
)
from feitian_sim.faults.swarm.rare_races import CHUNK_SERVERS, TUBOS, draw_long_outage, kill_unwatched
from feitian_sim.kernel import Stream
from feitian_sim.kernel.random_streams import derive_stream_key

_MS = 1_000_000
_US = 1_000


def _draw_kill(draw: FaultSampler) -> Line:
    when = draw.draw_outage_timing(1500)
    return {"kind": "process-kill", "at": when["at"], "restart_after": when["duration"], "target": draw.process()}


def _draw_pause(draw: FaultSampler) -> Line:
    return {"kind": "process-pause", **draw.draw_outage_timing(1000, 20), "target": draw.process()}


def _draw_crash_at(draw: FaultSampler) -> Line:
    when = draw.draw_outage_timing(400, 1)
    return {
        "kind": "process-crash-at",
        "at": when["at"],
        # The fault waits for a sync only as long as the process can be back before the phase ends.
        "duration": draw.compute_time_left(when),
        "restart_after": when["duration"],
        "point": draw.choose(("before-sync", "after-sync")),
        "machine": draw.chance(0.7),
        "count": 1 + draw.stream.integer(4),
        "target": draw.process(),
    }


def _draw_crash(draw: FaultSampler) -> Line:
    return {"kind": "machine-crash", **draw.draw_outage_timing(1500), "target": draw.draw_host_target()}


def _draw_slow_machine(draw: FaultSampler) -> Line:
    factor = round(draw.draw_log_uniform(2, 40), 1)
    return {"kind": "machine-slow", **draw.draw_timing(2000), "factor": factor, "target": draw.draw_host_target()}


def _draw_slow_disk(draw: FaultSampler) -> Line:
    return {
        "kind": "disk-slow",
        **draw.draw_timing(2000),
        "factor": round(draw.draw_log_uniform(2, 60), 1),
        "target": draw.draw_disk_target(),
    }


def _draw_torn_write(draw: FaultSampler) -> Line:
    return {"kind": "disk-torn", **draw.draw_timing(2000, 100), "target": draw.draw_disk_target()}


def _draw_io_failure(draw: FaultSampler) -> Line:
    kind = draw.choose(("disk-fsync-fail", "disk-io-error", "disk-hang", "disk-readonly"))
    when = draw.draw_outage_timing(800, 10)
    if kind == "disk-fsync-fail":
        return {"kind": kind, "at": when["at"], "target": draw.draw_disk_target()}
    if kind == "disk-io-error":
        return {
            "kind": kind,
            **when,
            "share": round(draw.draw_log_uniform(0.02, 0.5), 3),
            "target": draw.draw_disk_target(),
        }
    return {"kind": kind, **when, "target": draw.draw_disk_target()}


def _draw_partition(draw: FaultSampler) -> Line:
    line: Line = {"kind": "network-partition", **draw.draw_outage_timing(2000, 150, hasty=False)}
    line["direction"] = draw.choose(("both", "both", "in", "out"))
    groups, timing = draw.targets.groups, dict(line)
    if groups and draw.chance(0.6):
        # Only between the members of one group: their clients reach them all.
        role = draw.choose(groups)
        line["among"] = role
        if draw.chance(0.6):
            # The present leader, alone or with a minority.
            line |= {"split": draw.choose(("one", "majority")), "target": {"leader": role}}
        else:
            line |= {"split": draw.choose(("one", "majority")), "target": {"role": role}}
    elif draw.chance(0.5):
        line["split"] = draw.choose(("one", "majority"))
    else:
        line["groups"] = [[draw.draw_machine()]]
    return timing | {"split": "one", "target": target} if (target := draw.aim_at_focus()) else line


def _draw_message_loss(draw: FaultSampler) -> Line:
    loss = round(draw.draw_log_uniform(0.01, 0.6), 3)
    return {
        "kind": "network-loss",
        **draw.draw_timing(2000, 50),
        "loss": loss,
        "named": True,
        "target": draw.draw_nic_target(),
    }


def _draw_delay(draw: FaultSampler) -> Line:
    delay = f"{int(draw.draw_log_uniform(0.2, 300) * 1000)}us"
    return {
        "kind": "network-delay",
        **draw.draw_timing(2000, 50),
        "delay": delay,
        "named": True,
        "target": draw.draw_host_target(),
    }


def _draw_jitter(draw: FaultSampler) -> Line:
    maximum = f"{int(draw.draw_log_uniform(1, 200) * 1000)}us"
    line: Line = {
        "kind": "network-delay",
        **draw.draw_timing(2000, 100),
        "delay": "10us",
        "delay_jitter": maximum,
        "target": draw.draw_nic_target(),
    }
    if draw.chance(0.5):
        line["share"] = round(draw.draw_log_uniform(0.05, 1.0), 3)
    return line


def _draw_duplication(draw: FaultSampler) -> Line:
    after = f"{int(draw.draw_log_uniform(0.1, 300) * 1000)}us"
    share = round(draw.draw_log_uniform(0.02, 0.5), 3)
    return {
        "kind": "network-duplicate",
        **draw.draw_timing(2000, 100),
        "share": share,
        "after": after,
        "target": draw.draw_nic_target(),
    }


def _draw_reordering(draw: FaultSampler) -> Line:
    gap = f"{int(draw.draw_log_uniform(0.5, 200) * 1000)}us"
    share = round(draw.draw_log_uniform(0.02, 0.5), 3)
    return {
        "kind": "network-reorder",
        **draw.draw_timing(2000, 100),
        "share": share,
        "gap": gap,
        "target": draw.draw_nic_target(),
    }


def _draw_corruption(draw: FaultSampler) -> Line:
    share = round(draw.draw_log_uniform(0.01, 0.3), 3)
    return {"kind": "network-corrupt", **draw.draw_timing(2000, 50), "share": share, "target": draw.draw_nic_target()}


def _draw_clog(draw: FaultSampler) -> Line:
    if draw.targets.groups and draw.chance(0.3):
        target = {"role": draw.choose(draw.targets.groups), "mode": "all"}
        return {"kind": "network-swizzle", **draw.draw_timing(1000, 50), "target": target}
    return {"kind": "network-clog", **draw.draw_outage_timing(800, 20), "target": draw.draw_nic_target()}


def _draw_flap(draw: FaultSampler) -> Line:
    period = f"{int(draw.draw_log_uniform(5, 300) * 1000)}us"
    return {"kind": "network-flap", **draw.draw_timing(1500, 100), "period": period, "target": draw.draw_host_target()}


def _draw_reset(draw: FaultSampler) -> Line:
    kind = draw.choose(("network-reset", "network-half-open"))
    return {"kind": kind, "at": draw.draw_timing(10)["at"], "target": {"machine": draw.draw_machine()}}


def _draw_link_loss(draw: FaultSampler) -> Line:
    return {"kind": "link-loss", **draw.draw_outage_timing(1000), "target": draw.draw_host_target()}


def _draw_clock_fault(draw: FaultSampler) -> Line:
    clients, groups, target = draw.targets.clients, draw.targets.groups, {}
    if groups and draw.chance(0.5):
        # Mostly the leader holds leases.
        target["leader"] = draw.choose(groups)
    else:
        target["machine"] = draw.choose(clients) if clients and draw.chance(0.3) else draw.draw_machine()
    when = draw.draw_timing(2000, 50, hasty=False)
    if draw.targets.drift_ppm and draw.chance(0.5):
        # The reading that measures durations may drift only within the bound that leases allow for.
        ppm = max(1, int(draw.draw_log_uniform(0.05, 1.0) * draw.targets.drift_ppm))
        return {"kind": "clock-drift", **when, "ppm": ppm if draw.chance(0.5) else -ppm, "target": target}
    by, kind = f"{int(draw.draw_log_uniform(1, 5000) * 1000)}us", draw.choose(("skew", "step", "strobe", "freeze"))
    if kind == "skew" or (kind == "step" and draw.targets.needs_wall_clocks):
        return {
            "kind": "clock-skew",
            **when,
            "offset": by,
            "direction": draw.choose(("ahead", "behind")),
            "target": target,
        }
    if kind == "step":
        direction = draw.choose(("forwards", "backwards"))
        return {"kind": "clock-step", "at": when["at"], "by": by, "direction": direction, "target": target}
    if kind == "strobe":
        interval = f"{int(draw.draw_log_uniform(1, 200) * 1000)}us"
        return {"kind": "clock-strobe", **when, "by": by, "interval": interval, "target": target}
    then = "jumps" if draw.targets.needs_wall_clocks else draw.choose(("jumps", "resumes"))
    return {"kind": "clock-freeze", **when, "which": "wall", "then": then, "target": target}


def _draw_slow_process(draw: FaultSampler) -> Line:
    factor = round(draw.draw_log_uniform(2, 40), 1)
    return {"kind": "process-slow", **draw.draw_timing(2000), "factor": factor, "target": draw.process()}


def _draw_restart_storm(draw: FaultSampler) -> Line:
    interval = f"{int(draw.draw_log_uniform(20, 600) * 1000)}us"
    return {
        "kind": "process-restart-storm",
        **draw.draw_timing(1500, 100),
        "interval": interval,
        "target": draw.process(),
    }


def _draw_pdu_failure(draw: FaultSampler) -> Line:
    rack = parse_rack(draw.draw_machine())
    share = draw.choose((0.3, 0.5, 0.7))
    return {"kind": "rack-pdu", **draw.draw_timing(1500), "share": share, "target": {"rack": rack}}


def _draw_brownout(draw: FaultSampler) -> Line:
    line: Line = {
        "kind": "cluster-brownout",
        **draw.draw_timing(1500, 50),
        "factor": round(draw.draw_log_uniform(1.2, 8), 1),
    }
    power_loss_duration = f"{int(draw.draw_log_uniform(10, 800) * 1000)}us"
    return {
        **line,
        "power_loss_probability": draw.choose((0.0, 0.1, 0.3, 0.6)),
        "power_loss_duration": power_loss_duration,
    }


def _draw_rolling_restart(draw: FaultSampler) -> Line:
    role = draw.choose(draw.targets.groups if draw.targets.groups and draw.chance(0.7) else draw.targets.restartable)
    down, pause = (f"{int(draw.draw_log_uniform(5, longest) * 1000)}us" for longest in (400, 300))
    line: Line = {
        "kind": "operator-rolling-restart",
        **draw.draw_timing(3000, 300, hasty=False),
        "down": down,
        "pause": pause,
    }
    if draw.chance(0.4):
        pause_for = f"{int(draw.draw_log_uniform(50, 800) * 1000)}us"
        line |= {"pause_after": 1 + draw.stream.integer(2), "pause_for": pause_for, "rollback": draw.chance(0.6)}
    return {**line, "target": {"role": role, "mode": "all"}}


def _draw_latent_damage(draw: FaultSampler) -> Line:
    kind = draw.choose(("disk-bitrot", "disk-sector-error"))
    target = _choose_chunk_disk(draw)
    return {"kind": kind, "at": draw.draw_timing(10)["at"], "target": target}


def _choose_chunk_disk(draw: FaultSampler) -> Line:
    return {"machine": draw.choose(draw.targets.roles[CHUNK_SERVERS]), "mode": "one"}


def _draw_bad_write(draw: FaultSampler) -> Line:
    line: Line = {"kind": "disk-misdirect"} if draw.chance(0.6) else {"kind": "disk-lost-write", "of": "chunk"}
    return {**line, "at": draw.draw_timing(10)["at"], "target": _choose_chunk_disk(draw)}


def _draw_stale_read(draw: FaultSampler) -> Line:
    return {"kind": "disk-stale-read", **draw.draw_timing(2000, 100), "target": _choose_chunk_disk(draw)}


def _draw_full_disk(draw: FaultSampler) -> Line:
    target = (
        _choose_chunk_disk(draw) if CHUNK_SERVERS in draw.targets.roles and draw.chance(0.6) else draw.draw_disk_target()
    )
    return {
        "kind": "disk-full",
        **draw.draw_timing(2000, 50),
        "free": draw.choose(("0B", "0B", "64KiB", "2MiB")),
        "target": target,
    }


def _draw_low_bandwidth(draw: FaultSampler) -> Line:
    factor = round(draw.draw_log_uniform(0.0001, 0.3), 5)
    return {"kind": "network-bandwidth", **draw.draw_timing(2000, 50), "factor": factor, "target": draw.draw_nic_target()}


def _draw_message_fault(draw: FaultSampler) -> Line:
    machine = draw.draw_machine()
    # Mostly between two members of a group, which exchange the most messages.
    fellows = [
        name for role in draw.targets.groups if machine in draw.targets.roles[role] for name in draw.targets.roles[role]
    ]
    others = fellows if len(set(fellows)) > 1 and draw.chance(0.6) else (*draw.targets.servers, *draw.targets.clients)
    other = draw.choose([name for name in others if name != machine])
    source, target = (machine, other) if draw.chance(0.5) else (other, machine)
    line: Line = {"kind": "network-message", "source": source, "target": target, "number": draw.draw_message_number()}
    line |= {"effect": draw.choose(("lose", "delay", "duplicate", "corrupt")), "until": draw.until}
    if line["effect"] in ("delay", "duplicate"):
        line["delay"] = f"{int(draw.draw_log_uniform(1, 300) * 1000)}us"
    return line


def _draw_switch_loss(draw: FaultSampler) -> Line:
    return {
        "kind": "switch-loss",
        **draw.draw_outage_timing(1500, 20),
        "target": {"switch": draw.choose(draw.targets.switches)},
    }


def _draw_rack_power_loss(draw: FaultSampler) -> Line:
    return {
        "kind": "rack-power-loss",
        **draw.draw_outage_timing(1500),
        "target": {"rack": parse_rack(draw.draw_machine())},
    }


def _create_zone_family(kind: str) -> Callable[[FaultSampler], Line]:
    # Up to 8 s, so that some outages outlast the timeouts after which data is repaired and VMs are replaced.
    return lambda draw: {
        "kind": kind,
        **draw.draw_timing(8000, 200),
        "target": {"zone": draw.choose(tuple(draw.targets.zones))},
    }


def _draw_launch_failure(draw: FaultSampler) -> Line:
    target: Line = {"role": TUBOS, "mode": "percent", "value": draw.choose((1, 25, 50, 100))}
    return {"kind": "process-launch-fail", **draw.draw_timing(2000, 100), "target": target}


def _draw_memory_leak(draw: FaultSampler) -> Line:
    when = draw.draw_timing(2000, 50)
    # So fast that the memory is full up to four times while it lasts, or only half.
    bytes_per_s = (
        draw.targets.memory_bytes * draw.draw_log_uniform(0.5, 4) * 1e6 / int(when["duration"].removesuffix("us"))
    )
    return {"kind": "memory-leak", **when, "leak_rate": f"{int(bytes_per_s / 1e6) + 1}MB/s", "target": draw.process()}


def _draw_runaway(draw: FaultSampler) -> Line:
    return {
        "kind": "process-runaway",
        **draw.draw_timing(2000, 50),
        "cores": draw.choose((1, 4, 256)),
        "target": draw.process(),
    }


#: Each family with the function that draws one injection. The names are also those of random streams.
FAMILIES: Mapping[str, Callable[[FaultSampler], Line | list[Line]]] = frozendict(
    {
        "kill": _draw_kill,
        "crash": _draw_crash,
        "pause": _draw_pause,
        "crash-at": _draw_crash_at,
        "slow-machine": _draw_slow_machine,
        "slow-disk": _draw_slow_disk,
        "torn": _draw_torn_write,
        "io": _draw_io_failure,
        "partition": _draw_partition,
        "loss": _draw_message_loss,
        "delay": _draw_delay,
        "link": _draw_link_loss,
        "jitter": _draw_jitter,
        "copies": _draw_duplication,
        "overtaking": _draw_reordering,
        "flips": _draw_corruption,
        "clog": _draw_clog,
        "flap": _draw_flap,
        "reset": _draw_reset,
        "clock": _draw_clock_fault,
        "slow-process": _draw_slow_process,
        "storm": _draw_restart_storm,
        "strip": _draw_pdu_failure,
        "brownout": _draw_brownout,
        "rolling": _draw_rolling_restart,
        "rot": _draw_latent_damage,
        "lost-or-misdirected-write": _draw_bad_write,
        "stale": _draw_stale_read,
        "full": _draw_full_disk,
        "narrow": _draw_low_bandwidth,
        "one-message": _draw_message_fault,
        "switch": _draw_switch_loss,
        "dark-rack": _draw_rack_power_loss,
        "no-launch": _draw_launch_failure,
        "leak": _draw_memory_leak,
        "runaway": _draw_runaway,
        "long-outage": draw_long_outage,
        "unwatched": kill_unwatched,
        "leader-churn": draw_leader_churn,
        "crash-when-asked": crash_when_requested,
        "isolate-leader": isolate_leader,
        "bridge": draw_bridge,
        "restart-loop": draw_restart_loop,
        "zone-loss": _create_zone_family("zone-loss"),
        "zone-partition": _create_zone_family("zone-partition"),
        "member-link": draw_member_link,
    }
)
#: Stream names of renamed families. They keep their former names, because recorded seeds depend on them.
_STREAMS = frozendict(
    {
        "leader-churn": "chairs",
        "isolate-leader": "alone",
        "restart-loop": "forgetful",
        "lost-or-misdirected-write": "astray",
        "long-outage": "absence",
    }
)
#: Families that aim at groups that elect leaders. The swarm leaves them out: it hits such groups often by chance.
_AIMED = ("leader-churn", "crash-when-asked", "isolate-leader", "bridge", "restart-loop")
#: Families that need disks.
_ON_DISKS = ("slow-disk", "torn", "io", "rot", "lost-or-misdirected-write", "stale", "full")
#: Families that need several zones. They are on more often: they are why a check has zones.
_ON_ZONES = ("zone-loss", "zone-partition")
#: Share of the seeds in which a whole zone stays out in the second phase, if the budget allows it.
_ZONE_STAYS_OUT = 0.3
#: Families that need a role.
_ON_ROLE = frozendict(
    dict.fromkeys(("rot", "lost-or-misdirected-write", "stale", "long-outage"), CHUNK_SERVERS)
    | dict.fromkeys(("no-launch", "unwatched"), TUBOS)
)
#: Families that are on less often: their effects are close to those of other families.
_RARE = (
    "lost-or-misdirected-write", "stale", "full", "narrow", "one-message", "switch", "dark-rack", "no-launch", "leak",
    "runaway", "member-link",
)  # fmt: skip
_PROCESSES = ("kill", "crash", "pause", "crash-at", "torn")
_NETWORK = (
    "partition", "loss", "delay", "link", "jitter", "copies", "overtaking", "flips", "clog", "flap", "reset",
)  # fmt: skip
_GRAY = ("pause", "slow-machine", "slow-disk", "delay", "jitter", "clog", "clock", "slow-process", "brownout")
_DISKS = ("slow-disk", "torn", "io", "crash", "crash-at", "rot")


#: Share of a swarm's seeds that are crash-heavy: the hardest bugs need several crashes in a row.
_CRASHING = 0.3
#: Each seed draws the share of its outages that last about as long as a timeout. Short ones leave room for more load.
_TIMED_SHARES = (0.0, 0.3, 0.6, 1.0)
#: Injections drawn per family to find all its kinds: the rarest, one in eight, is missed once in 10^11 times.
_SAMPLES = 200
#: Faults that lose the data of a member's disks and leave its machine running.
_DISK_LOSSES = ("disk-wiped", "disk-lost-write", "disk-fail")


@dataclass(frozen=True, slots=True)
class Profile:
    """The probability that each fault family is enabled, and the maximum injections per enabled family."""

    on: Mapping[str, float]
    injections: int
    #: Name of its random streams, if not its own: recorded seeds depend on it.
    stream: str = ""


PROFILES: Mapping[str, Profile] = frozendict(
    {
        "swarm": Profile(
            {family: 0.1 if family in _RARE else 0.22 for family in FAMILIES if family not in _AIMED}
            | dict.fromkeys(_ON_ZONES, 0.5),
            3,
        ),
        "crash-heavy": Profile(dict.fromkeys(_PROCESSES, 0.95) | {"dark-rack": 0.05, "leak": 0.05, "zone-loss": 0.5}, 8),
        "network": Profile(
            dict.fromkeys(_NETWORK, 0.4)
            | dict.fromkeys(("narrow", "one-message", "switch", "zone-partition", "member-link"), 0.15),
            4,
        ),
        "disks": Profile(
            dict.fromkeys(_DISKS, 0.7) | dict.fromkeys(("lost-or-misdirected-write", "stale", "full"), 0.3), 4
        ),
        "gray": Profile(dict.fromkeys(_GRAY, 0.7) | dict.fromkeys(("narrow", "no-launch", "leak", "runaway"), 0.25), 4),
        "clocks": Profile({"clock": 1.0, "partition": 0.6, "kill": 0.3, "pause": 0.3, "delay": 0.3}, 4),
        "operator": Profile({"kill": 1.0, "rolling": 0.9, "storm": 0.3}, 6),
        "leader-conflicts": Profile(
            {"leader-churn": 1.0, "crash-when-asked": 0.7, "slow-disk": 0.3, "pause": 0.3, "reset": 0.5, "kill": 0.5}
            | {"member-link": 0.2},
            4,
            stream="duels",
        ),
        "races": Profile({"long-outage": 1.0, "unwatched": 1.0, "kill": 0.5, "overtaking": 0.5, "pause": 0.3}, 4),
        "amnesia": Profile({"isolate-leader": 1.0, "bridge": 1.0, "restart-loop": 1.0}, 3),
        "none": Profile({}, 0),
    }
)


def _select_targets(family: str, targets: FaultTargets) -> FaultTargets:
    """Return the targets of a fault family. The families that aim at groups treat each role of users' servers as one."""
    return replace(targets, groups=(*targets.groups, *targets.plugin_roles)) if family in _AIMED else targets


def _can_inject(family: str, targets: FaultTargets) -> bool:
    """Return whether the cluster has the disks, roles or other targets that this fault family needs."""
    if family in _ON_DISKS and not targets.has_disks:
        return False
    if family in ("strip", "switch", "dark-rack") and not targets.has_known_racks:
        return False
    if family in _ON_ROLE:
        return _ON_ROLE[family] in targets.roles
    if family == "one-message":
        return len(targets.servers) + len(targets.clients) > 1
    if family in _ON_ZONES:
        return bool(targets.zones)
    if family == "switch":
        return bool(targets.switches)
    return family not in (*_AIMED, "member-link") or bool(_select_targets(family, targets).groups)


def can_draw_faults(profile: str, targets: FaultTargets) -> bool:
    """Return whether any fault family of the profile has a target."""
    return any(_can_inject(family, targets) for family in PROFILES[profile].on)


def _draw_injection(family: str, draw: FaultSampler) -> list[Line]:
    drawn = FAMILIES[family](draw)
    return drawn if isinstance(drawn, list) else [drawn]


def list_fault_kinds(profile: str, targets: FaultTargets, until_ns: int) -> set[str]:
    """Return the fault kinds that :func:`draw_faults` can generate, found by sampling each fault family."""
    families = {*PROFILES[profile].on, *(PROFILES["crash-heavy"].on if profile == "swarm" else ())}
    return {
        line["kind"]
        for family in FAMILIES
        if family in families and _can_inject(family, targets)
        for key in [derive_stream_key(0, 0, "kinds", _STREAMS.get(family, family), "")]
        for draw in [FaultSampler(Stream(key), _select_targets(family, targets), until_ns)] * _SAMPLES
        for line in _draw_injection(family, draw)
    }


def list_budget_fault_kinds(targets: FaultTargets, down_of: Callable[[int], int], disks_lost: int) -> set[str]:
    """Return the fault kinds that :func:`draw_losses` and :func:`draw_core` can generate."""
    kinds: set[str] = set()
    if disks_lost and targets.has_disks:
        kinds |= {"machine-loss", *_DISK_LOSSES} if targets.groups else {"machine-loss", "disk-fail"}
    if any(_compute_max_down(len(targets.roles[role]), down_of) for role in targets.groups):
        kinds |= {"machine-crash", "network-partition", "network-flap"}
    if _list_dispensable_zones(targets, down_of):
        kinds |= set(_ON_ZONES)
    return kinds


def draw_faults(profile: str, targets: FaultTargets, stream: Callable[[str], Stream], until_ns: int) -> list[Line]:
    """Generate random faults for a check's first phase; ``stream(purpose)`` returns a seeded random stream."""
    chosen = PROFILES[profile]
    lines: list[Line] = []
    pacing = stream("mood")
    haste = (1.0, 1.0, 0.3, 0.1)[pacing.integer(4)]
    if profile == "swarm" and pacing.uniform() < _CRASHING:
        chosen = PROFILES["crash-heavy"]
    timed_share = stream("aim").choice(_TIMED_SHARES)
    for family in FAMILIES:
        likely = chosen.on.get(family, 0.0)
        if not likely or not _can_inject(family, targets):
            continue
        draw = FaultSampler(
            stream=stream(_STREAMS.get(family, family)),
            targets=_select_targets(family, targets),
            until_ns=until_ns,
            haste=haste,
            aiming=stream(f"aim {family}"),
            timed_share=timed_share,
        )
        if not draw.chance(likely):
            continue
        for _ in range(1 + draw.stream.integer(chosen.injections)):
            lines += _draw_injection(family, draw)
    return lines


def _draw_permanent_fault(stream: Stream, machine: str, after_ns: int, timeout_ns: int, failover_ns: int) -> Line:
    """Generate a random permanent fault that leaves the machine down, cut off, or only briefly reachable."""
    at = f"{after_ns // _US}us"
    draw, target = stream.uniform(), {"machine": machine}
    if draw < 0.3:
        return {"kind": "machine-crash", "at": at, "target": target}
    if draw < 0.6:
        direction = ("both", "in", "out")[stream.integer(3)]
        return {"kind": "network-partition", "at": at, "groups": [[machine]], "direction": direction}
    # Down for longer than any election timeout: after a shorter outage it would still be the leader.
    period_ns = max(int((0.25 + 0.2 * stream.uniform()) * timeout_ns), 2 * failover_ns)
    period = f"{period_ns // _MS}ms"
    # It starts earlier, so that this machine does not lead when the core is healed.
    at = f"{after_ns // 2 // _US}us"
    return {"kind": "network-flap", "at": at, "period": period, "down": 0.8, "target": target}


def draw_losses(targets: FaultTargets, stream: Stream, until_ns: int, disks_lost: int) -> list[Line]:
    """Generate disk data-loss faults on at most ``disks_lost`` machines; the platform must survive them.

    A lost machine is replaced by an empty one within the fault phase. A failed disk is replaced in that phase or never.
    """
    draw = FaultSampler(stream, targets, until_ns)
    members = {member for role in targets.groups for member in targets.roles[role]}
    lines: list[Line] = []
    for machine in dict.fromkeys(draw.draw_machine() for _ in range(disks_lost) if draw.chance(0.9)):
        kind, when = (
            draw.choose(("machine-loss", *(_DISK_LOSSES if machine in members else ("disk-fail",)))),
            draw.draw_timing(1500),
        )
        line: Line = {"kind": kind, "at": when["at"], "target": {"machine": machine, "mode": "all"}}
        if kind == "machine-loss" or (kind == "disk-fail" and draw.chance(0.5)):
            line["replace_after"] = when["duration"]
        lines.append(line | {"of": "journal"} if kind == "disk-lost-write" else line)
        if kind in ("disk-wiped", "disk-lost-write") and draw.chance(0.7):
            # Such a loss shows only after a restart.
            lines.append({"kind": "machine-crash", **when, "target": {"machine": machine}})
    return lines


def _compute_max_down(members: int, down_of: Callable[[int], int]) -> int:
    return min(down_of(members), (members - 1) // 2)


def _list_dispensable_zones(targets: FaultTargets, down_of: Callable[[int], int]) -> list[str]:
    """The zones that may stay out: no group has more members there than may be down, and enough racks remain."""
    groups = [targets.roles[role] for role in targets.groups]
    return [
        zone
        for zone, inside in targets.zones.items()
        if targets.survives_a_zone
        and all(
            sum(member in inside for member in members) <= _compute_max_down(len(members), down_of) for members in groups
        )
        and len({parse_rack(server) for server in targets.servers if server not in inside}) >= targets.racks_needed
    ]


def draw_core(
    targets: FaultTargets,
    stream: Stream,
    after_ns: int,
    down_of: Callable[[int], int],
    clients: Sequence[str],
    timeout_ns: int,
    max_outside: int | None = None,
    failover_ns: int = 0,
) -> tuple[list[Line], tuple[str, ...]]:
    """Generate permanent faults that start at ``after_ns``; return them and the machines that stay healthy.

    ``down_of(members)`` is how many members of a leader-election group of that size may fail, and ``max_outside`` limits
    the total over all groups. The healthy machines (the *core*) must recover within ``timeout_ns``; every timeout in the
    scenario is well below it. Sometimes a whole zone fails instead, if that is within these limits. Servers that run
    clients stay in the core, because the liveness invariants apply to every client. A flapping machine is down for
    longer than ``failover_ns``, the silence after which a leader is replaced.
    """
    zones = [
        zone for zone in _list_dispensable_zones(targets, down_of) if targets.client_hosts.isdisjoint(targets.zones[zone])
    ]
    if zones and stream.uniform() < _ZONE_STAYS_OUT:
        zone, kind = stream.choice(zones), stream.choice(_ON_ZONES)
        # Clients stay with the other zones, which must serve them: the liveness invariants apply to every client.
        out = [name for name in targets.zones[zone] if name not in clients]
        healthy = tuple(name for name in (*targets.servers, *clients) if name not in out)
        at = f"{after_ns // _US}us"
        if kind == "zone-partition":
            return [{"kind": "network-partition", "at": at, "groups": [out]}], healthy
        return [{"kind": kind, "at": at, "target": {"zone": zone}}], healthy
    outside: dict[str, None] = {}
    for role in targets.groups:
        members = targets.roles[role]
        maximum = _compute_max_down(len(members), down_of) - sum(member in outside for member in members)
        count = stream.integer(max(0, maximum) + 1)
        for place in stream.permutation(len(members)).tolist()[:count]:
            left = {
                server.partition("/")[0]
                for server in targets.servers
                if server not in outside and server != members[place]
            }
            if (
                len(left) >= targets.racks_needed
                and len(outside) != max_outside
                and members[place] not in targets.client_hosts
            ):
                outside[members[place]] = None
    lines: list[Line] = []
    for machine in outside:
        lines.append(_draw_permanent_fault(stream, machine, after_ns, timeout_ns, failover_ns))
    core = tuple(name for name in (*targets.servers, *clients) if name not in outside)
    return lines, core
