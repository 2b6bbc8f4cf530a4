"""The oracle of physical bounds: capacities, Little's law, and the minimum speed of background copies.

In every interval, the bytes that cross a disk, NIC, uplink or zone link fit its capacity. Little's law holds. Without
clients, repairs, drains and rebalancing run at half or more of some limit. No job ends before its bytes can have
crossed the disks and links.

The facts of the batched model name no endpoints, so the oracle checks its disks and NICs only together. Each batched
run checks the single ones from its own counters.
"""

from collections import Counter
from collections.abc import Iterator, Mapping

import numpy as np

from feitian_sim.kernel.measures.metric import AtLeast, select_rows
from feitian_sim.kernel.units import parse_duration
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.pangu.recovery.backfill import count_disk_slots
from feitian_sim.pangu.recovery.map_changes import EMPTY_TURNS
from tests.tools.accuracy.differential import models_of
from tests.tools.accuracy.meter import rack_uplink_bps
from tests.tools.accuracy.sections import balancer_of, loads_of, pangu_of
from tests.tools.accuracy.trial import Finding, Run, Trial

#: The excess over a capacity that is no finding: a share, and the time of one piece that straddles an interval's end.
_SLACK, _SLACK_S = 0.03, 0.01
#: By kind of load: the latency metrics that cover each of its requests once.
LATENCIES = {
    "read": ("pangu.read_latency_s",),
    "write": ("pangu.write_latency_s",),
    "ycsb": ("ots.latency_s",),
    "objects": ("oss.latency_s",),
    "nuwa": ("nuwa.read_latency_s", "nuwa.write_latency_s"),
    "web": ("ace.page_latency_s",),
    "rds-oltp": ("rds.transaction_latency_s",),
}
#: By kind of copy: the metrics of its duration and of its bytes.
COPIES = {
    "repair": ("pangu.restore_after_detection_s", "pangu.repaired_bytes"),
    "drain": ("pangu.drain_s.max", "pangu.moved_bytes"),
    "balance": ("pangu.balancing_s", "pangu.balance_moved_bytes"),
}


def check_capacities(trial: Trial) -> Iterator[Finding]:
    """Yield the types of resources that carried more than their capacity in some span of sampling intervals."""
    for run in map(trial.run, models_of(trial.scenario)):
        edges_s, used_s = (run.meter.edges_s, run.meter.used_s) if run.meter else _use_of_cuts(run)
        for (resource_type, name), by_span in used_s.items():
            if overload := find_overload(edges_s, by_span):
                yield f"{resource_type} exceeds its capacity", f"{name} {overload}"


def find_overload(edges_s: list[float], used_s: Mapping[tuple[int, int], float]) -> str:
    """Describe the span whose work exceeds its length most, or return the empty string if there is none.

    ``used_s``: seconds of work by the first and the last interval in which it can have been done.
    """
    edges = np.array(edges_s)
    work_s = np.zeros((len(edges) - 1,) * 2)
    for span, seconds in used_s.items():
        work_s[span] += seconds
    work_s = work_s[::-1].cumsum(axis=0)[::-1].cumsum(axis=1)
    lengths_s = edges[1:] - edges[:-1, np.newaxis]
    excess_s = np.triu(work_s - (1 + _SLACK) * lengths_s - _SLACK_S)
    first, last = np.unravel_index(excess_s.argmax(), excess_s.shape)
    if excess_s[first, last] <= 0:
        return ""
    return f"did {work_s[first, last]:.3f} s of work from {edges[first]:.3f} s to {edges[last + 1]:.3f} s"


def _use_of_cuts(run: Run) -> tuple[list[float], dict[tuple[str, str], Counter[tuple[int, int]]]]:
    """As a meter, for the batched model. Its facts name no endpoints, so all links that a byte may cross are pooled."""
    tables, cluster, machines = run.result.tables, run.loaded.scenario.cluster, run.datacenter.machines
    edges_s = np.linspace(0, tables.duration_s, 41)
    pools_bps: dict[str, float] = {
        "disk": sum(max(disk.config.read_bandwidth, disk.config.write_bandwidth) for m in machines for disk in m.disks),
        "NIC": sum(machine.config.nic for machine in machines),
    }
    of_clients = pools_bps | {"client NIC": cluster.client_nic_bps * cluster.client_config.machines}
    if cluster.network.kind == "tree":
        of_clients["uplink"] = sum(rack_uplink_bps(cluster, rack) for rack in range(cluster.racks))
    transfers = [(kind, tables.columns(kind), pools_bps) for kind in ("pangu.repair", "pangu.move_batch")]
    if run.metrics.get("pangu.simulated_time_ratio", 1) > 0.999:
        bins = tables.columns("pangu.operation_bin")
        transfers += [(op, select_rows(bins, op=op, ok=True), of_clients) for op in ("read", "write")]
    used_s: dict[tuple[str, str], Counter[tuple[int, int]]] = {}
    for name, facts, pools in transfers:
        if facts:
            starts_s = facts["started_s"] if "started_s" in facts else facts["from_s"] - facts["latency_s"]
            first = np.searchsorted(edges_s[1:-1], starts_s, side="right")
            spans = list(zip(first, np.maximum(first, np.searchsorted(edges_s[1:-1], facts["time_s"])), strict=True))
            for resource_type, bps in pools.items():
                pool = used_s[resource_type, f"the pool for {name}"] = Counter()
                for span, size_bytes in zip(spans, facts["size_bytes"], strict=True):
                    pool[span] += 8 * size_bytes / bps
    return edges_s.tolist(), used_s


def check_littles_law(trial: Trial) -> Iterator[Finding]:
    """The clients of a closed load are its throughput times its cycle time. A stable open load completes what arrives."""
    scenario = trial.scenario
    if len(scenario.load) != 1 or scenario.faults or loads_of(scenario)[0].kind not in LATENCIES:
        return
    load, written = loads_of(scenario)[0], trial.data["load"][0]
    if (
        written.keys() & {"stages", "crowds", "day", "stop", "limit", "ramp", "outstanding"}
        or load.start >= scenario.warmup
    ):
        return
    span_s = (scenario.duration - scenario.warmup) / 1e9
    for run in map(trial.run, models_of(scenario)):
        counts = {name: run.metrics.get(f"{name}.count", 0) for name in LATENCIES[load.kind]}
        count = sum(counts.values())
        if load.arrival is not None:
            expected = load.arrival.rate * span_s
            if not run.is_overloaded and abs(count - expected) > 4 * expected**0.5:
                yield "requests are not conserved", f"{count:.0f} requests, where {expected:.0f} arrive"
        elif load.clients and isinstance(think := written.get("think", "0s"), str):
            waited_s = sum(count * run.metrics.get(f"{name}.mean", 0) for name, count in counts.items())
            clients = (waited_s + count * parse_duration(think) / 1e9) / span_s
            # Each client has a request across either end of the span.
            if not count or abs(clients / load.clients - 1) > 0.05 + 2 * load.clients / count:
                yield (
                    "Little's law does not hold",
                    f"throughput x cycle time is {clients:.2f}, not {load.clients} clients",
                )


def check_progress(trial: Trial) -> Iterator[Finding]:
    """Without clients, repair, drains and rebalancing run at half or more of some limit, while they have a target.

    The limits are computed from the settings and from the endpoints of the explicit model's copies.
    """
    scenario = trial.scenario
    runs = list(map(trial.run, models_of(scenario)))
    if (
        scenario.pangu is None
        or scenario.load
        or runs[0].meter is None
        or len(scenario.faults + scenario.operations) != 1
    ):
        return
    # Until a replacement arrives there may be no target.
    idle_s = sum(parse_duration(fault.get("replace_after", "0s")) for fault in trial.data.get("faults", ())) / 1e9
    for kind, (duration, size) in COPIES.items():
        limits_s, copy_s, size_bytes = _limits_s(runs[0], kind)
        limit = max(limits_s, key=limits_s.__getitem__)
        for run in runs:
            took_s = run.metrics.get(duration, 0)
            if isinstance(took_s, AtLeast) and not _has_target(run, kind):
                continue
            needed_s = limits_s[limit] * run.metrics.get(size, 0) / max(1, size_bytes)
            if (size_bytes or run is runs[0]) and took_s > 2 * (needed_s + copy_s) + idle_s + _pause_s(run, kind):
                detail = f"it takes {took_s:.0f} s; the tightest limit, {limit}, explains {needed_s:.0f} s"
                yield f"{kind} is slower than any limit in the {pangu_of(run.loaded.scenario).model} model", detail


def _has_target(run: Run, kind: str) -> bool:
    if kind == "drain":
        return not run.metrics.get("pangu.drains_blocked_count")
    pangu, machines = pangu_of(run.loaded.scenario), run.datacenter.machines
    # Half empty, so that no reserve or rounding can be the reason for a wait.
    servers = sum(m.up and any(disk.works and disk.free_bytes > disk.used_bytes for disk in m.disks) for m in machines)
    return kind == "balance" or (servers >= pangu.scheme.width and not run.metrics.get("pangu.chunks_lost"))


def _pause_s(run: Run, kind: str) -> float:
    """Return the time that the settings allow between two passes."""
    pangu = pangu_of(run.loaded.scenario)
    if kind == "balance":
        return balancer_of(run.loaded.scenario).interval / 1e9
    return (pangu.repair.delay + pangu.heartbeat.every) / 1e9


def _limits_s(run: Run, kind: str) -> tuple[dict[str, float], float, float]:
    """Return the time that each limit needs for the run's copies, the time of one copy, and their bytes."""
    pangu, tables, machines = pangu_of(run.loaded.scenario), run.result.tables, run.datacenter.machines
    copies = (
        tables.columns("pangu.repair") if kind == "repair" else select_rows(tables.columns("pangu.move"), reason=kind)
    )
    if not copies or not len(copies["target"]):
        return {"none": 0.0}, 0.0, 0.0
    disks, disk = np.array([len(machine.disks) for machine in machines]), machines[0].disks[0].config
    count, size_bytes, reads = len(copies["target"]), float(copies["size_bytes"].mean()), 1.0
    by_server = Counter(copies["target"].tolist())
    policy = run.loaded.create_policy("pangu.placement")
    limits = pangu.limits_by_section["repair" if policy.backfills else kind.replace("balance", "rebalance")]
    throttle = Throttle.for_cluster(limits, run.loaded.scenario.cluster)
    live = disks[[machine.up for machine in machines]]
    per_server = throttle.mean_slots
    per_cluster = limits.count_cluster_slots(live)
    if kind == "repair":
        reads = max(1.0, tables.total("pangu.piece_rebuilt", "reads") / count)
    if pangu.repair.senders_only and reads == 1 and kind != "balance" and not policy.backfills:
        by_server.clear()
    sources = copies["source" if kind == "repair" else "read_from"].tolist()
    by_server |= Counter(sources if reads == 1 or policy.backfills else {"mean source": count * reads / len(live)})
    rate_bps = min(throttle.mean_rate_bps, machines[0].config.nic / reads, disk.write_bandwidth)
    # A piece of a code is written after its sources have been read.
    dispatch_ns = pangu.repair.compute_dispatch_ns(round(size_bytes), pangu.scheme.data_count)
    copy_s = dispatch_ns / 1e9 + 8 * size_bytes * (1 / rate_bps + (reads > 1) / disk.write_bandwidth)
    # The primary of a placement group sends the rebuilt piece on.
    copy_s += 8 * size_bytes / rate_bps * (reads > 1 and policy.backfills)
    assert run.meter is not None
    limits_s = {" ".join(resource): sum(used_s.values()) for resource, used_s in run.meter.used_s.items()}
    limits_s["cluster slots"] = count * copy_s / per_cluster
    limits_s["server slots"] = max(by_server.values()) * copy_s / per_server
    if pangu.repair.starts_per_server and kind != "balance":
        starts = pangu.repair.starts_per_server * sum(machine.up for machine in machines)
        limits_s["starts"] = count / starts * pangu.heartbeat.every / 1e9
    if policy.backfills:
        limits_s["disk slots"] = _count_rounds(run, count, disks) * copy_s
        for name in ("cluster slots", "server slots", "disk slots"):
            limits_s[name] += _estimate_empty_turns_s(run, count, disks, limits_s[name] / copy_s)
    return limits_s, copy_s, count * size_bytes


def _count_rounds(run: Run, copies: int, disks: np.ndarray) -> float:
    """Return the copies that the busiest disk makes in turn, if whole placement groups go to random disks."""
    scenario, pangu = run.loaded.scenario, pangu_of(run.loaded.scenario)
    slots = count_disk_slots(pangu.repair, disks)
    if any(fault.unit == "disk" and getattr(fault, "replace_after", None) for fault in scenario.faults):
        # All groups return to the new disk.
        return copies / slots
    each = _count_copies_per_group(run, disks)
    mean = copies / each / disks.sum()
    return float(each * ((mean + (2 * mean * np.log(disks.sum())) ** 0.5) / slots + 1))


def _count_copies_per_group(run: Run, disks: np.ndarray) -> float:
    pangu = pangu_of(run.loaded.scenario)
    groups = run.loaded.create_policy("pangu.placement").count_groups(int(disks.sum()), pangu.scheme.width)
    return float(max(1.0, pangu.scheme.count_groups(estimate_chunk_count(pangu)) / groups))


def _estimate_empty_turns_s(run: Run, copies: int, disks: np.ndarray, rounds: float) -> float:
    """Return the time that a slot which makes ``rounds`` of all ``copies`` loses to ``pangu.repair.map_interval``."""
    repair = pangu_of(run.loaded.scenario).repair
    if not repair.map_interval:
        return 0.0
    each = _count_copies_per_group(run, disks)
    groups = copies / each
    # Each group causes up to two maps, and each map a turn for half of a primary's groups on average.
    turns = EMPTY_TURNS * rounds / each + groups * groups / int(disks.sum())
    return turns * repair.dispatch_cost / 1e9
