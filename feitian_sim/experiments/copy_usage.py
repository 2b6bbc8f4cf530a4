"""What was in use during Pangu's repair, drains and rebalancing, and what these waited for."""

import math
from collections.abc import Iterator

from feitian_sim.experiments.bottleneck import find_detection_bottleneck, measure_degraded_without_majority_s
from feitian_sim.experiments.results.usage import AT_THE_LIMIT, BUSY, FULL, Activity, Remark, Usage, select_used
from feitian_sim.hardware.network.links import THROTTLE
from feitian_sim.hardware.resources import RESOURCE_TYPES
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.number_format import format_quantity, format_seconds
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.facts.core import BelowMinimum, Repair, RepairLimited
from feitian_sim.pangu.facts.moves import CommitTime, CopyUsage, ReplicaMoved, SlotsHeld, SourceRead
from feitian_sim.pangu.load_limits import COMMIT_KEYS
from feitian_sim.pangu.metrics.bottleneck import format_metric_id, has_too_few_servers
from feitian_sim.pangu.metrics.moves import MoveSummary, find_blocked_drains, measure_paused_s, summarize_moves
from feitian_sim.pangu.metrics.recovery import find_risk_periods_s
from feitian_sim.pangu.placement.policy import DISKS_FULL
from feitian_sim.pangu.recovery import repair_limits as limits
from feitian_sim.runtime.limitations import LINKS
from feitian_sim.runtime.load_limits import MIN_COST_RATIO
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.scenario.plugins.components import DEFAULT

#: By activity: the sections of ``pangu`` from which it takes its limits, in order.
_SECTIONS = {
    "repair": ("repair",),
    "drain": ("drain", "repair"),
    "balance": ("rebalance", "rebalance_defaults", "repair"),
}
_CAPACITY = "cluster.machine.disk.capacity"
#: What copies can wait for while none runs, and the keys.
_WAITS = {
    limits.DELAY: ("for its delay to pass", ("pangu.repair.delay",)),
    limits.NO_TARGET: ("for a legal target, because the placement rule allowed no server", ()),
    limits.SERVERS: ("for a legal target, because too few servers were left", ()),
    limits.DISK_SPACE: ("for a target with free space", (_CAPACITY,)),
    limits.RETRIES: ("for copies that failed and were retried", ("pangu.repair.retry_after",)),
    limits.OTHER: ("for a readable source or the end of a write", ()),
}
#: The waits for a target, which count towards the time of the repair's rate.
_BLOCKS = {limits.LIMITS[limit].name for limit in (limits.NO_TARGET, limits.SERVERS, limits.DISK_SPACE)}
#: A wait is mentioned from this share of an activity's time.
_MIN_WAIT_RATIO = 0.2
#: The limits and costs of the copies themselves are listed with their settings from this share.
_MIN_LIMIT_RATIO = 0.3
#: By activity: what one copy is called.
_NOUNS = {"repair": "repair", "drain": "move", "balance": "move"}
_REPAIR_RATE = "pangu.repair_bytes_per_s"
_CLIENT_RATES = tuple(f"pangu.{kind}_bytes_per_s" for kind in ("read", "write", "service_read", "service_write"))


def measure_repair(run: MeasuredRun) -> Activity:
    """Return the repair of a run with Pangu. It is empty if nothing was at risk."""
    rate = run.values.get(_REPAIR_RATE)
    remarks = tuple(_list_repair_waits(run))
    if not rate:
        return Activity(name="repair", label="repair", remarks=remarks)
    is_blocked = any(remark.name in _BLOCKS for remark in remarks)
    return Activity(
        name="repair",
        label="repair",
        bytes_per_s=rate,
        summary="The rate includes the time in which repair was blocked." if is_blocked else "",
        metrics=(_REPAIR_RATE,),
        usages=_select_usages(
            "repair",
            run,
            copies=run.tables.total(Repair.kind, "chunks"),
            size_bytes=run.tables.total(Repair.kind, "size_bytes"),
        ),
        remarks=remarks,
    )


def measure_moves(reason: str, run: MeasuredRun) -> Activity | None:
    """Return the moves for ``reason``, drain or balance; None if none were needed."""
    tables = run.tables
    if (moves := summarize_moves(reason, tables)) is None:
        return None
    label = "the drain" if reason == "drain" else "rebalancing"
    moved = "no data"
    if moves.bytes_per_s is not None:
        moved = format_quantity(moves.size_bytes, "B")
    verb = "took" if moves.is_finished else "was unfinished after"
    summary = f"{label.capitalize()} {verb} {format_seconds(float(moves.duration_s))} and moved {moved}."
    if reason == "balance" and tables.count("pangu.balance"):
        low, high = (format_quantity(tables.find_last("pangu.balance", end), "ratio") for end in ("minimum", "maximum"))
        fill = high if low == high else f"{low.removesuffix(' %')} to {high}"
        summary += f" Servers ended {fill} full."
    return Activity(
        name=reason,
        label=label.removeprefix("the "),
        bytes_per_s=moves.bytes_per_s,
        summary=summary,
        metrics=("pangu.drain_s.max" if reason == "drain" else "pangu.balancing_s", f"pangu.{reason}_bytes_per_s"),
        usages=_select_usages(reason, run, copies=moves.moves, size_bytes=moves.size_bytes),
        remarks=tuple(_list_drain_waits(moves, run) if reason == "drain" else _list_balance_waits(moves, tables)),
    )


def list_blocked_requests(run: MeasuredRun) -> Iterator[Remark]:
    """Yield the reasons for which Pangu could not serve requests at any speed."""
    tables = run.tables
    if len(blocked_s := tables.read_column(BelowMinimum.kind, "since_s")):
        since = format_seconds(float(blocked_s.min()))
        text = f"Requests were blocked by too few live replicas or shards, first at {since}"
        yield Remark("min_pieces", text, ("pangu.min_pieces",))
    if len(full_s := tables.read_column("pangu.cluster_full", "time_s")):
        keys = ("pangu.full_at.writes", _CAPACITY) if run.get_config(PanguConfig).full_at.writes < 1 else (_CAPACITY,)
        yield Remark("disk_space", f"The disks were full after {format_seconds(full_s[0])}", keys)


def _select_usages(activity: str, run: MeasuredRun, *, copies: float, size_bytes: float) -> tuple[Usage, ...]:
    facts = select_rows(run.tables.columns(CopyUsage.kind), activity=activity)
    if not facts:
        return ()
    means = dict(zip(facts["resource_type"].tolist(), facts["mean_ratio"].tolist(), strict=True))
    busiest = dict(zip(facts["resource_type"].tolist(), facts["busiest_ratio"].tolist(), strict=True))
    if run.scenario.cluster.unknown_racks and math.isclose(busiest.get("uplink", 0.0), busiest.get("nic", 0.0)):
        # Unless the scenario makes it slower, the uplink of an unknown rack only repeats the NIC of its machine.
        means.pop("uplink", None)
    commit_ratio = run.tables.lookup(CommitTime.kind, "activity", "mean_ratio").get(activity, 0.0)
    cost_keys = {"disk": COMMIT_KEYS} if commit_ratio > MIN_COST_RATIO * means.get("disk", 0.0) else {}
    hardware = [
        Usage(
            name=resource.name,
            label=resource.title,
            mean_ratio=means[resource.name],
            busiest_ratio=busiest[resource.name],
            keys=tuple(dict.fromkeys((*resource.list_keys(run.scenario), *cost_keys.get(resource.name, ())))),
        )
        for resource in RESOURCE_TYPES
        if resource.name in means
    ]
    # Placement groups move under the limits of repair.
    sections = _SECTIONS["repair" if _is_backfill(run.tables) else activity]
    config = run.get_config(PanguConfig)
    cluster_keys = _find_keys(config, sections, "per_cluster") or ("pangu.repair.disk_share",)
    server_keys = _find_keys(config, sections, "per_server") or (f"pangu.{sections[0]}.per_server",)
    has_own_planner = activity == "repair" and run.scenario.components.get("repair_planner", DEFAULT) != DEFAULT
    # Copies that wait for full hardware also keep all slots taken. But if clients fill it, more copies get more of it.
    is_hardware_full = any(usage.max_ratio >= FULL for usage in hardware if usage.name in ("disk", *LINKS))
    client_bytes_per_s = math.fsum(run.values.get(name, 0.0) for name in _CLIENT_RATES)
    is_full_of_copies = is_hardware_full and run.values.get(f"pangu.{activity}_bytes_per_s", 0.0) >= client_bytes_per_s
    costs = list(_list_copy_costs(activity, run, sections, copies=copies, size_bytes=size_bytes)) if copies else []
    # Only finished copies tell what holds a slot. Without any, the candidates are shown with the slots.
    holding_keys: tuple[str, ...] = ()
    if not costs:
        holding_keys = _find_rate_keys(config, sections)
        holding_keys += ("pangu.repair.dispatch_cost",) if config.repair.dispatch_cost else ()
    noun = _NOUNS[activity]
    slots = []
    if activity == "balance" and THROTTLE in means:
        bandwidth = Usage(
            name=THROTTLE,
            label="Bandwidth limit per server",
            mean_ratio=means[THROTTLE],
            busiest_ratio=busiest[THROTTLE],
            keys=_find_keys(config, sections, "bandwidth"),
        )
        hardware.append(bandwidth)
        # More moves would only divide it further.
        is_full_of_copies |= bandwidth.max_ratio >= FULL
    for name, label, keys in (
        ("cluster_slots", f"Concurrent {noun}s in the cluster", cluster_keys + holding_keys),
        ("server_slots", f"Concurrent {noun}s per server", server_keys + holding_keys),
        ("starts", f"{noun.capitalize()}s started per heartbeat", ("pangu.repair.starts_per_server",)),
    ):
        # The user's class may ignore the keys.
        set_by = ("components.repair_planner",) if has_own_planner else keys
        is_limit = name == "starts" or not is_full_of_copies
        slots.append(
            Usage(
                name=name,
                label=label,
                mean_ratio=means.get(name, 0.0),
                phrase=AT_THE_LIMIT,
                keys=set_by if is_limit else (),
                is_limit=is_limit,
            )
        )
    return select_used(
        [
            *(usage.drop_keys_below(_MIN_LIMIT_RATIO) for usage in slots),
            *(usage.drop_keys_below(BUSY) for usage in hardware),
            *(usage.drop_keys_below(_MIN_LIMIT_RATIO) for usage in costs),
        ]
    )


def _list_copy_costs(
    activity: str, run: MeasuredRun, sections: tuple[str, ...], *, copies: float, size_bytes: float
) -> Iterator[Usage]:
    """Yield how much of its rate limit the mean finished copy used, and the shares of its time for fixed costs."""
    config = run.get_config(PanguConfig)
    if not (held_s := _measure_held_s(activity, run.tables)):
        return
    noun = _NOUNS[activity]
    copy_bytes = round(size_bytes / copies)
    reads = config.scheme.repair_read_count if activity == "repair" else 1
    stated = config.limits_by_section[sections[0]]
    is_shared = sections[0] == "rebalance" and stated.bandwidth is not None
    rate_bps = stated.rate if is_shared else Throttle.for_cluster(stated, run.scenario.cluster, reads).mean_rate_bps
    limited_bytes = copy_bytes
    if reads > 1 and (rebuilds := run.tables.total(SourceRead.kind, "rebuilds")):
        limited_bytes = round(run.tables.total(SourceRead.kind, "size_bytes") / rebuilds)
    if rate_bps:
        yield Usage(
            name="rate",
            label=f"Rate limit per {noun}",
            mean_ratio=min(1.0, 8 * limited_bytes / rate_bps / held_s),
            keys=_find_keys(config, sections, "rate") if is_shared else _find_rate_keys(config, sections),
        )
    dispatch_ns = config.repair.compute_dispatch_ns(copy_bytes, config.scheme.data_count)
    decode_ns = config.coding.compute_cpu_ns(reads * copy_bytes) if reads > 1 else 0
    commit_ns = run.tables.lookup(CommitTime.kind, "activity", "copies_s").get(activity, 0.0) * SECOND / copies
    for name, label, cost_ns, keys in (
        ("dispatch", f"Start-up cost per {noun}", dispatch_ns, ("pangu.repair.dispatch_cost",)),
        ("decoding", "Erasure decoding", decode_ns, ("pangu.coding.core_rate",)),
        ("commits", "Disk seeks for log commits", commit_ns, COMMIT_KEYS),
    ):
        ratio = min(1.0, cost_ns / SECOND / held_s)
        phrase = f"{{share}} of the time of each {noun}"
        yield Usage(name=name, label=label, mean_ratio=ratio, phrase=phrase, keys=keys, is_limit=False)


def _measure_held_s(activity: str, tables: Tables) -> float:
    """Return the mean time for which a finished copy has held its slots."""
    if batched := tables.lookup(SlotsHeld.kind, "activity", "mean_s"):
        return float(batched.get(activity, 0.0))
    copies = (
        tables.columns(Repair.kind)
        if activity == "repair"
        else select_rows(tables.columns(ReplicaMoved.kind), reason=activity)
    )
    return float((copies["time_s"] - copies["started_s"]).mean()) if copies else 0.0


def _find_keys(config: PanguConfig, sections: tuple[str, ...], *names: str) -> tuple[str, ...]:
    """Return the keys with these names in the first section that sets any of them."""
    for section in sections:
        options = getattr(config, section)
        values = {} if options is None or isinstance(options, str) else dict(options)
        if keys := tuple(f"pangu.{section}.{name}" for name in names if values.get(name)):
            return keys
    return ()


def _find_rate_keys(config: PanguConfig, sections: tuple[str, ...]) -> tuple[str, ...]:
    return _find_keys(config, sections, "rate", "bandwidth") or (f"pangu.{sections[0]}.rate",)


def _is_backfill(tables: Tables) -> bool:
    return tables.count("pangu.groups_remapped") > 0


def _describe_wait(subject: str, limit: int, waited_s: float, run: MeasuredRun) -> Remark:
    reason, keys = _WAITS[limit]
    if limit == limits.DISK_SPACE and run.get_config(PanguConfig).full_at.copies < 1:
        keys = ("pangu.full_at.copies", *keys)
    return Remark(limits.LIMITS[limit].name, f"{subject} waited {format_seconds(waited_s)} {reason}", keys)


def _list_repair_waits(run: MeasuredRun) -> Iterator[Remark]:
    if found := find_detection_bottleneck(run.values, without_majority_s=measure_degraded_without_majority_s(run.tables)):
        is_unfinished = math.inf in find_risk_periods_s(run.tables)
        period = "the time degraded until the run ended" if is_unfinished else "the time degraded"
        text = f"Of {period}, {100 * found.share:.0f} % was due to {found.resource}"
        yield Remark("detection", text, (found.key, *found.other_keys))
    durations_s = run.tables.lookup(RepairLimited.kind, "limit", "duration_s")
    total_s = sum(durations_s.values())
    for limit in _WAITS:
        ratio = run.values.get(format_metric_id(limits.LIMITS[limit]), 0.0)
        if ratio >= _MIN_WAIT_RATIO:
            yield _describe_wait("Repair", limit, ratio * total_s, run)


def _list_drain_waits(moves: MoveSummary, run: MeasuredRun) -> Iterator[Remark]:
    tables = run.tables
    if not (blocked := tables.columns("pangu.drain_blocked")):
        return
    limit = limits.SERVERS if has_too_few_servers(tables) else limits.NO_TARGET
    if blocked["reason"][-1].startswith(DISKS_FULL):
        limit = limits.DISK_SPACE
    idle_s = float(moves.duration_s) - moves.active_s
    if find_blocked_drains(tables):
        yield _describe_wait("The drain", limit, tables.duration_s - blocked["time_s"][0], run)
    elif idle_s > _MIN_WAIT_RATIO * moves.duration_s:
        yield _describe_wait("The drain", limit, idle_s, run)


def _list_balance_waits(moves: MoveSummary, tables: Tables) -> Iterator[Remark]:
    idle_s = float(moves.duration_s) - moves.active_s
    paused_s = min(idle_s, measure_paused_s(tables))
    if paused_s > _MIN_WAIT_RATIO * moves.duration_s:
        yield Remark("repair", f"Rebalancing waited {format_seconds(paused_s)} for repair to end")
    if idle_s - paused_s > _MIN_WAIT_RATIO * moves.duration_s and not _is_backfill(tables):
        text = f"Rebalancing waited {format_seconds(idle_s - paused_s)} for its next plan"
        yield Remark("interval", text, ("pangu.rebalance.interval",))
