"""Random faults for ``feitian check`` that follow facts and messages instead of the clock.

Many bugs need a fault between two steps of a protocol, a window that a random time hardly ever hits. So each fault here
waits for something that a server does, and is injected right after it (Lu et al., "CrashTuner", SOSP 2019; Gunawi et al.,
"FATE and DESTINI", NSDI 2011). Like all faults of the first phase they lose no disk, and are over when that phase ends.
"""

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import accumulate
from math import sqrt

from feitian_sim.faults.swarm.fault_sampler import FaultSampler, FaultTargets, Line
from feitian_sim.kernel import Stream

#: The kinds of faults that are drawn here.
TRIGGERED_KINDS = ("machine-crash", "network-partition", "process-kill", "process-pause", "process-reply-loss")
#: The profiles that draw them. The others stand for particular kinds of faults.
TRIGGERED_PROFILES = ("swarm", "crash-heavy", "races", "leader-conflicts")
#: Share of the seeds without triggers, and the most triggers of a seed.
_WITHOUT, _MAX_TRIGGERS = 0.25, 8
#: Shares of the triggers that wait for the systems under check, and for anything in their processes.
_IN_FOCUS, _HOSTED = 0.55, 0.25
#: The longest fault, as a share of the first phase.
_LONGEST = 0.45
#: The same for a seed that has only chains of faults.
_LONGEST_IN_CHAINS = 0.2
#: Crashes between two calls in one seed, each in its own part of the first phase.
_CRASH_POINTS = 6
#: The effects of one ``rpc-failure``.
_EFFECTS = (("refuse",), ("refuse",), ("drop",), ("interrupt",), ("refuse", "interrupt"), ("stall",), ("stall",))
#: Share of the seeds with faults in the windows in which leadership is confirmed.
_IN_WINDOWS = 0.25
#: What opens such a window, with the party that is about to act as the leader. Every system elects through these.
_WINDOWS = frozendict(
    {
        # A candidate has its promises; a new leader of a log starts to serve.
        ("message", "paxos.Promise"): "peer",
        ("fact", "replog.leader_elected"): "emitter",
        # A round that renews the lease or confirms reads has left, or is answered; a read has passed the check.
        ("message", "paxos.Heartbeat"): "emitter",
        ("message", "paxos.HeartbeatSeen"): "peer",
        ("fact", "replog.read_allowed"): "emitter",
        # A master, a database primary or a lock holder is about to learn that it is first, or has won and not acted.
        ("reply", "nuwa.Read"): "peer",
        ("fact", "nuwa.elected"): "emitter",
        # The renewal of its session, which is its lease, is on the way back.
        ("reply", "nuwa.Ping"): "peer",
        ("reply", "nuwa.Attach"): "peer",
    }
)
#: The kinds of faults in these windows: the process stands still, or its messages do.
WINDOW_KINDS = ("process-pause", "network-clog")
#: Share of the seeds in which the members of one election group reconnect to Nuwa again and again.
_RECONNECTING = 0.1


@dataclass(frozen=True, slots=True)
class Occurrence:
    """A kind of fact or message that a trigger can wait for."""

    #: The key of ``when`` (fact, message or reply) and its value.
    key: str
    name: str
    #: How often it occurs in the first phase of a run; 0 if it is only declared.
    count: int = 0
    #: Whether it belongs to a system under check.
    in_focus: bool = False
    #: The values of ``target.party`` that are server processes, the usual victim first.
    processes: tuple[str, ...] = ("emitter",)
    #: Whether it names other machines.
    has_peer: bool = False
    #: The role of the server at which it occurs; empty if unknown.
    role: str = ""
    #: Whether it was seen only in a run with faults.
    follows_faults: bool = False
    #: Whether it occurs in a process of a system under check, as do the calls of that system to others.
    is_hosted: bool = False
    #: The role of the process that sends the request; empty for a fact or a client.
    caller: str = ""

    @property
    def when(self) -> Line:
        """The keys of the trigger ``when`` that wait for it."""
        return {self.key: self.name} | ({"caller": self.caller} if self.caller else {})


@dataclass(frozen=True, slots=True)
class TriggerKinds:
    """What triggers are drawn from: the occurrences, the cluster, and the end of the first phase in nanoseconds."""

    occurrences: tuple[Occurrence, ...]
    targets: FaultTargets
    until_ns: int
    #: The replies to all kinds of calls, also to those between processes that no trigger can hit.
    calls: tuple[Occurrence, ...] = ()


def draw_triggers(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """Draw the triggered faults of one seed."""
    if not kinds.occurrences or stream.uniform() < _WITHOUT:
        return []
    return [draw_trigger(stream, kinds) for _ in range(1 + stream.integer(_MAX_TRIGGERS))]


def draw_chains(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """Draw all transient faults of a seed that hits only the systems under check, and lets them recover in between.

    Many faults at once keep a service down, so that its clients do nothing that could go wrong. Here single outages start
    its recovery protocols, triggers interrupt these and its normal work, and lost replies make its clients repeat
    requests. ``kinds.targets.aim`` must have targets.
    """
    draw = FaultSampler(stream, kinds.targets, kinds.until_ns)
    own = [kind for kind in kinds.occurrences if kind.in_focus or kind.is_hosted]
    lines = []
    if draw.chance(0.75):
        lines += _draw_outages(draw, kinds.until_ns // 1000)
        # These cost nothing unless the outages lead to them, so there are many.
        recovery = [kind for kind in own if kind.follows_faults or not kind.count]
        lines += _draw_chain_triggers(
            stream, kinds, [kind for kind in recovery if kind.in_focus] or recovery, _MAX_TRIGGERS
        )
    lines += _draw_chain_triggers(stream, kinds, own, 1 + stream.integer(3 if lines else _MAX_TRIGGERS))
    replies = [kind for kind in own if kind.key == "reply" and kind.in_focus and "emitter" in kind.processes]
    if draw.chance(0.5):
        for place in stream.permutation(len(replies)).tolist()[:_MAX_TRIGGERS]:
            every = max(2 + stream.integer(3), replies[place].count // 16)
            when = {**replies[place].when, "nth": 1 + stream.integer(every), "every": every}
            timing = {"when": when, "start": "0us", "until": draw.until, "duration": "0us"}
            lines.append({"kind": "process-reply-loss", "target": {"party": "emitter"}, **timing})
    return lines


def draw_step_failures(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """Draw all transient faults of a seed in which single steps of the systems under check fail, and the rest works.

    Some kinds of the calls that they make or serve fail for a while, or they crash between two of their calls to other
    systems, or both. Without such calls, the seed gets the faults of :func:`draw_chains`.
    """
    draw = FaultSampler(stream, kinds.targets, kinds.until_ns)
    # A call that no role takes part in is served by a load.
    calls = [kind for kind in kinds.calls if kind.in_focus or kind.is_hosted or not kind.processes]
    outgoing = [kind for kind in calls if kind.is_hosted and kind.processes[0] == "peer" and not kind.follows_faults]
    if not calls:
        return draw_chains(stream, kinds)
    style = stream.uniform()
    lines = _crash_points(draw, kinds, outgoing) if outgoing and style < 0.5 else []
    if not lines and draw.chance(0.4):
        # Recovery makes calls of its own.
        lines += _draw_outages(draw, kinds.until_ns // 1000)
    else:
        calls = [kind for kind in calls if lines or not kind.follows_faults] or calls
    if not outgoing or style > 0.35:
        # Mostly a call to another system, whose failure the systems under check must handle themselves.
        for _ in range(2 + stream.integer(4)):
            lines.append(
                _draw_call_failure(draw, kinds.until_ns // 1000, outgoing if outgoing and draw.chance(0.6) else calls)
            )
    return lines


def draw_failing_calls(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """In one seed of five, let one kind of call fail, of any system."""
    draw = FaultSampler(stream, kinds.targets, kinds.until_ns)
    return [_draw_call_failure(draw, kinds.until_ns // 1000, kinds.calls)] if kinds.calls and draw.chance(0.2) else []


def draw_leadership_stalls(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """In some seeds, pause a leader or delay its messages just as its leadership is confirmed.

    The stall mostly outlasts a timeout, so that the leader acts on a confirmation that is out of date (Kleppmann, "How to
    do distributed locking", 2016; etcd issue 15247).
    """
    draw, phase_us = FaultSampler(stream, kinds.targets, kinds.until_ns), kinds.until_ns // 1000
    windows = [kind for kind in kinds.occurrences if kind.count and _WINDOWS.get((kind.key, kind.name)) in kind.processes]
    if not windows or not draw.chance(_IN_WINDOWS):
        return []
    lines: list[Line] = []
    for _ in range(1 + stream.integer(3)):
        window = _choose_by_weight(draw, windows, [4 if kind.in_focus or kind.is_hosted else 1 for kind in windows])
        lasts_us = max(1, int(_draw_noticed_outage_us(draw, _LONGEST * phase_us) * draw.choose((1, 1, 1, 0.5))))
        until_us = phase_us - lasts_us
        # What is rare is awaited from the start; what is frequent, from any time.
        is_rare = window.count < 10 or window.follows_faults
        start_us = 0 if is_rare else int(0.8 * stream.uniform() * until_us)
        if window.follows_faults and kinds.targets.groups and draw.chance(0.7):
            # Elections and explicit renewals need a failure.
            role = window.role if window.role in kinds.targets.groups else draw.choose(kinds.targets.groups)
            start_us = int(0.3 * stream.uniform() * until_us)
            down = f"{int(_draw_noticed_outage_us(draw, _LONGEST * phase_us)) + 1}us"
            lines.append({"kind": "process-pause", "at": f"{start_us}us", "duration": down, "target": {"leader": role}})
        lines.append(
            {
                "kind": draw.choose((*WINDOW_KINDS, "process-pause")),
                "target": {"party": _WINDOWS[window.key, window.name]},
                "when": {**window.when, "nth": 1 + stream.integer(min(window.count, 4))},
                "start": f"{start_us}us",
                "until": f"{until_us}us",
                "duration": f"{lasts_us}us",
            }
        )
    return lines


def draw_reconnections(stream: Stream, kinds: TriggerKinds) -> list[Line]:
    """In some seeds, restart a standby, and lose many replies to the reads by which it rejoins its election.

    Each loss makes it reconnect, which shows work that a reconnection adds and never removes.
    """
    draw, groups = FaultSampler(stream, kinds.targets, kinds.until_ns), kinds.targets.groups
    reads = [kind for kind in kinds.calls if kind.name == "nuwa.Read" and kind.caller in groups]
    if not reads or not draw.chance(_RECONNECTING):
        return []
    read, phase_us = draw.choose(reads), kinds.until_ns // 1000
    at, down = (f"{int(draw.draw_log_uniform(0.01, 0.2) * phase_us) + 1}us" for _ in range(2))
    loss = {"when": {**read.when, "every": draw.choose((2, 2, 3))}, "start": at, "until": draw.until, "duration": "0us"}
    return [
        {"kind": "process-kill", "at": at, "restart_after": down, "target": {"follower": read.caller}},
        {"kind": "process-reply-loss", "target": {"party": "emitter"}, **loss},
    ]


def _draw_call_failure(draw: FaultSampler, phase_us: int, among: Sequence[Occurrence]) -> Line:
    """Let one kind of call fail, often for so long that its callers stop retrying."""
    kind, effects = _choose_by_weight(draw, among, [kind.count.bit_length() for kind in among]), draw.choose(_EFFECTS)
    lasts_us = int(
        _draw_noticed_outage_us(draw, 0.7 * phase_us) if draw.chance(0.4) else draw.draw_log_uniform(0.3, 0.7) * phase_us
    )
    # The loads get some work done first, so that there is something to lose.
    at_us = int((0.3 + 0.7 * draw.stream.uniform()) * (phase_us - lasts_us))
    line: Line = {"kind": "rpc-failure", "at": f"{at_us}us", "duration": f"{lasts_us}us", "message": kind.name}
    line |= {"effects": list(effects), "share": draw.choose((1.0, 1.0, 0.5, 0.2))}
    if "stall" in effects:
        line["delay"] = f"{int(_draw_noticed_outage_us(draw, lasts_us) * draw.draw_log_uniform(0.02, 1)) + 1}us"
    if kind.caller:
        line["caller"] = kind.caller
    return line | {"target": {"machine": list(draw.targets.servers), "mode": "all"}}


def _crash_points(draw: FaultSampler, kinds: TriggerKinds, outgoing: Sequence[Occurrence]) -> list[Line]:
    """Kill callers as their calls take effect, and sometimes inject again during the recovery.

    An update of several steps that is left half done is the state that recovery code most often gets wrong (Pillai et
    al., "All File Systems Are Not Created Equal", OSDI 2014). A frequent call is a step of many different updates.
    """
    part_us = kinds.until_ns // 1000 // (_CRASH_POINTS + 1)
    lines: list[Line] = []
    for part in range(1, _CRASH_POINTS + 1):
        kind = _choose_by_weight(draw, outgoing, [sqrt(kind.count) for kind in outgoing])
        when = {**kind.when, "nth": 1 + draw.stream.integer(1 + kind.count // (4 * _CRASH_POINTS))}
        if draw.chance(0.3):
            when["delay"] = f"{int(draw.draw_log_uniform(50, 3000))}us"
        down_us = int(draw.draw_log_uniform(0.002, 0.3) * part_us) + 1
        timing = {"start": f"{part * part_us}us", "until": f"{(part + 1) * part_us - down_us}us"}
        lines.append(
            {"kind": "process-kill", "target": {"party": "peer"}, "when": when, **timing, "restart_after": f"{down_us}us"}
        )
    recovery = [kind for kind in kinds.occurrences if kind.follows_faults and (kind.in_focus or kind.is_hosted)]
    return lines + _draw_chain_triggers(draw.stream, kinds, recovery, draw.stream.integer(3))


def _draw_chain_triggers(stream: Stream, kinds: TriggerKinds, among: Sequence[Occurrence], count: int) -> list[Line]:
    narrowed = replace(kinds, occurrences=tuple(among))
    return [draw_trigger(stream, narrowed, _LONGEST_IN_CHAINS) for _ in range(count if among else 0)]


def _draw_outages(draw: FaultSampler, phase_us: int) -> list[Line]:
    """Take out one process under check after the other, each for long enough that its peers notice."""
    lines: list[Line] = []
    at_us = int(draw.draw_log_uniform(0.1, 0.25) * phase_us)
    while at_us + (lasts_us := int(_draw_noticed_outage_us(draw, _LONGEST_IN_CHAINS * phase_us))) < phase_us:
        kind = draw.choose(("process-kill", "process-pause") * 2 + ("machine-crash", "network-partition"))
        line: Line = {
            "kind": kind,
            "at": f"{at_us}us",
            "target": draw.aim_at_focus(1.0),
            _get_duration_key(kind): f"{lasts_us}us",
        }
        lines.append(line | {"split": "one"} if kind == "network-partition" else line)
        at_us += lasts_us + 1 + int(draw.draw_log_uniform(0.04, 0.16) * phase_us)
    return lines


def _draw_noticed_outage_us(draw: FaultSampler, longest_us: float) -> float:
    """Pick the length of an outage that outlasts one of the scenario's timeouts, mostly of a system under check."""
    pools = ([time_ns / 1000 for time_ns in pool if time_ns / 1000 < longest_us] for pool in draw.targets.aim.timeouts_ns)
    timeouts_us = draw.choose([pool for pool in pools if pool] or [[draw.targets.timeout_ms * 1000]])
    return float(min(draw.choose(timeouts_us) * draw.draw_log_uniform(1, 3), longest_us))


def _get_duration_key(kind: str) -> str:
    return "restart_after" if kind == "process-kill" else "duration"


def draw_trigger(stream: Stream, kinds: TriggerKinds, longest: float = _LONGEST) -> Line:
    """Draw one fault that waits for one of ``kinds.occurrences``, which must not be empty. It ends by ``until_ns``.

    With its repeats it lasts at most the share ``longest`` of the first phase.
    """
    draw = FaultSampler(stream, kinds.targets, kinds.until_ns)
    awaited = _choose_occurrence(draw, kinds.occurrences)
    phase_us, timeout_us = kinds.until_ns // 1000, kinds.targets.timeout_ms * 1000
    longest_us = max(1.0, longest * phase_us)
    line = _draw_action(draw, awaited)
    is_reply_loss = line["kind"] == "process-reply-loss"
    # At once; or before what the step has sent is on the wire; or within the next round trips and syncs; or while a
    # timeout runs.
    delay = draw.choose(((), (1, 2), (1, 2), (1, 100), (20, 1000), (300, 10_000), (timeout_us / 10, 2 * timeout_us)))
    delay_us = int(min(draw.draw_log_uniform(*delay), phase_us / 10)) if delay and not is_reply_loss else 0
    if is_reply_loss:
        lasts_us = 0.0 if awaited.key == "reply" and draw.chance(0.6) else draw.draw_log_uniform(1000, timeout_us)
    elif draw.chance(0.3 if line["kind"] in ("process-kill", "machine-crash") else 0.15):
        # Back before anyone takes over.
        lasts_us = draw.draw_log_uniform(1000, timeout_us)
    elif draw.chance(0.6):
        lasts_us = _draw_noticed_outage_us(draw, longest_us)
    else:
        lasts_us = draw.draw_log_uniform(min(max(timeout_us, longest_us / 10), longest_us), longest_us)
    lasts_us = int(min(lasts_us, longest_us))
    until_us = phase_us - lasts_us
    # What is rare is awaited from the start, unless that may be only the start-up. What is frequent, from any time.
    from_start = draw.chance(0.8 if awaited.follows_faults or not awaited.count else 0.5 if awaited.count < 10 else 0.1)
    start_us = 0 if from_start else int(stream.uniform() * (0.3 if awaited.count < 10 else 0.8) * until_us)
    when: Line = {**awaited.when, "nth": int(draw.draw_log_uniform(1, 1.5 + min(awaited.count, 16) / 2))}
    if from_start and awaited.count:
        when["nth"] = 1 + stream.integer(awaited.count if not awaited.follows_faults else when["nth"])
    if delay_us:
        when["delay"] = f"{delay_us}us"
    # Repeats leave most of the phase free, so that the clients still make progress.
    times = min(2 + stream.integer(20 if is_reply_loss else 5), int(longest_us / max(lasts_us, 1)))
    if times > 1 and draw.chance(0.6):
        when |= {"every": int(draw.draw_log_uniform(1, 1.5 + awaited.count / times)), "times": times}
    lasting = _get_duration_key(line["kind"])
    return line | {"when": when, "start": f"{start_us}us", "until": f"{until_us}us", lasting: f"{lasts_us}us"}


def _choose_occurrence(draw: FaultSampler, occurrences: Sequence[Occurrence]) -> Occurrence:
    """Pick what to wait for: mostly of the systems under check, and with a weight of 1 / log(count)."""
    circle = draw.stream.uniform()
    focus = [kind for kind in occurrences if (kind.in_focus if circle < _IN_FOCUS else kind.is_hosted)]
    among = focus if focus and circle < _IN_FOCUS + _HOSTED else occurrences
    # A message and its reply share one weight. A kind that was never seen may not occur at all.
    weights = [
        (1.0 if kind.key == "fact" else 0.5) / (kind.count + 1).bit_length() if kind.count else 0.25 for kind in among
    ]
    return _choose_by_weight(draw, among, weights)


def _choose_by_weight(draw: FaultSampler, among: Sequence[Occurrence], weights: Sequence[float]) -> Occurrence:
    bounds = list(accumulate(weights))
    return among[min(bisect_right(bounds, draw.stream.uniform() * bounds[-1]), len(among) - 1)]


def _draw_action(draw: FaultSampler, awaited: Occurrence) -> Line:
    """Pick the kind of fault and its victim: mostly the server concerned, else a peer, or a leader or follower."""
    serving = "peer" if awaited.key == "message" else "emitter"
    if serving in awaited.processes and draw.chance(0.4 if awaited.key == "reply" else 0.1):
        return {"kind": "process-reply-loss", "target": {"party": serving}}
    kind = draw.choose(("process-kill",) * 3 + ("machine-crash", "process-pause", "network-partition") * 2)
    groups, victim = draw.targets.groups, draw.stream.uniform()
    target: Line = {"party": awaited.processes[0]}
    if victim < 0.2 and groups:
        system = awaited.name.partition(".")[0]
        near = [role for role in groups if role == awaited.role or role.partition(".")[0] == system]
        role = draw.choose(near if near and draw.chance(0.7) else groups)
        has_followers = len(draw.targets.roles[role]) > 1
        target = {"follower" if has_followers and kind != "network-partition" and draw.chance(0.3) else "leader": role}
    elif victim < 0.4 and len(awaited.processes) > 1:
        target = {"party": draw.choose(awaited.processes)}
    elif victim < 0.4 and awaited.has_peer:
        # A fact names machines, not their processes.
        target, kind = {"party": "peer"}, draw.choose(("machine-crash", "network-partition"))
    elif victim > 0.85 and draw.targets.crowds and kind in ("process-kill", "process-pause"):
        # The process that asked for the step is often not the one that took it.
        target = {"role": draw.choose(draw.targets.crowds), "mode": "percent", "value": draw.choose((50, 100))}
    if kind == "network-partition":
        return {"kind": kind, "split": "one", "direction": draw.choose(("both", "both", "in", "out")), "target": target}
    return {"kind": kind, "target": target}
