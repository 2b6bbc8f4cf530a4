"""The types with which a subsystem declares where its requests spend time, and the costs of hardware and RPC.

``docs/explanation/bottlenecks.md`` describes how a report shows these and the resources.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from feitian_sim.runtime.measured_run import MeasuredRun


class ServiceCost(NamedTuple):
    """Service time that one setting determines. Models add it to ``sim.costs_ns`` under the name ``meter``."""

    meter: str
    label: str
    #: Those that the scenario has no use for are left out.
    keys: tuple[str, ...]
    #: The type of resource that is busy meanwhile, if any.
    resource_type: str = ""
    #: Returns its seconds, if they are not just those of ``meter``.
    measure: Callable[[MeasuredRun], float] | None = None
    #: Whether every message pays it, including heartbeats and others for which no request waits.
    is_per_message: bool = False
    #: Returns the factor from ``meter`` to this cost in a scenario, if the meter is that of a proportional cost.
    scale: Callable[[Any], float] | None = None
    #: Given its seconds, returns the response time that they took, if a model measures that for parallel work.
    elapsed: Callable[[MeasuredRun, float], float] | None = None

    def read_s(self, run: MeasuredRun, resource: str = "") -> float:
        """Return the metered seconds at one of the busiest resources, or by default at all."""
        time_s = run.read_meter(self.meter, resource)
        return time_s * self.scale(run.scenario) if time_s and self.scale else time_s


class Wait(NamedTuple):
    """A wait or a rejection of requests. ``measure`` returns its share, from 0 to 1, of what ``phrase`` says."""

    label: str
    keys: tuple[str, ...]
    measure: Callable[[MeasuredRun], float]
    phrase: str = "of the response time"
    #: Whether requests compete for something, such as a lock or a quota. Otherwise it is a step that each one takes.
    is_contention: bool = True


class RelatedKeys(NamedTuple):
    """Settings without a meter that are shown with a resource, as a cache with misses is with the disks."""

    #: The types of resources and the meters of costs that they affect.
    affects: tuple[str, ...]
    keys: tuple[str, ...]
    applies: Callable[[MeasuredRun], bool]


def list_log_costs(subsystem: str, label: str, *, members_key: str) -> tuple[ServiceCost, ...]:
    """Return the CPU costs of the leader of a subsystem's replicated log. ``label`` names that CPU."""

    def scale_to_sends(scenario: Any) -> float:
        config = scenario.configured()[subsystem]
        return float((getattr(config, members_key) - 1) * config.log.send_cpu / config.log.propose_cpu)

    meter = f"{subsystem}.propose"
    return (
        ServiceCost(meter, f"{label} for proposals", (f"{subsystem}.log.propose_cpu",), "cpu"),
        ServiceCost(meter, f"{label} for replication", (f"{subsystem}.log.send_cpu",), "cpu", scale=scale_to_sends),
    )


def measure_costs_s(run: MeasuredRun, costs: Iterable[ServiceCost]) -> dict[ServiceCost, float]:
    """Return the seconds that requests have spent on each cost; nothing if the meters include recovery or moves."""
    if not run.request_s or run.scenario.faults or run.scenario.operations or run.values.get("pangu.moved_bytes"):
        return {}
    messages = run.read_meter("messages_count")
    serial_ratio = min(1.0, _MAX_SERIAL_MESSAGES * run.read_meter("load.started_count") / messages) if messages else 0.0
    times_s = {}
    for cost in costs:
        time_s = cost.measure(run) if cost.measure else cost.read_s(run)
        times_s[cost] = time_s * serial_ratio if cost.is_per_message else time_s
    return times_s


def _measure_jitter_s(run: MeasuredRun) -> float:
    if run.scenario.is_batched:
        return 0.0
    return float(run.read_meter("messages_count") * run.scenario.cluster.network.latency.jitter / 2 / 1e9)


def _measure_thinking(run: MeasuredRun) -> float:
    think_s = run.read_meter("load.think")
    if run.scenario.is_batched:
        for kind in ("read", "write"):
            loads = [load for load in run.scenario.load if getattr(load, "kind", "") == kind]
            think_ns = min((load.think.expected() if load.think else 0 for load in loads), default=0)
            think_s += think_ns / 1e9 * run.values.get(f"pangu.{kind}_latency_s.count", 0.0)
    return think_s / (think_s + run.request_s) if think_s else 0.0


def _measure_dropping(run: MeasuredRun) -> float:
    # During an outage, requests pile up to any limit.
    dropped = 0.0 if run.scenario.faults else run.read_meter("load.dropped_count")
    return dropped / (dropped + run.read_meter("load.started_count")) if dropped else 0.0


#: The messages for which a request waits in sequence, at most; more are parallel or background work. Assumption: a
#: replicated write through a service and its storage.
_MAX_SERIAL_MESSAGES = 16
_DISK = "cluster.machine.disk"
_LATENCY = "cluster.network.latency"

#: Those that belong to no subsystem. Subsystems declare theirs in ``Subsystem.load_limits``.
LOAD_LIMITS: tuple[ServiceCost | Wait, ...] = (
    ServiceCost(
        "disk.seek",
        "disk access time",
        (f"{_DISK}.seek",),
        "disk",
        measure=lambda run: run.read_meter("disk.seek") + run.read_meter("disk.parallel_seek"),
    ),
    ServiceCost("disk.read", "reading from disk", (f"{_DISK}.read_bandwidth",), "disk"),
    ServiceCost("disk.write", "writing to disk", (f"{_DISK}.write_bandwidth",), "disk"),
    ServiceCost("disk.sync", "syncing to disk", (f"{_DISK}.sync_latency",), "disk"),
    ServiceCost("nic", "transmission by servers' NICs", ("cluster.machine.nic",)),
    ServiceCost("client_nic", "transmission by clients' NICs", ("cluster.clients.nic",)),
    ServiceCost("latency.nic", "NIC latency", (f"{_LATENCY}.nic",), is_per_message=True),
    ServiceCost("latency.rack", "latency between racks", (f"{_LATENCY}.rack",), is_per_message=True),
    ServiceCost(
        "latency.jitter", "network jitter", (f"{_LATENCY}.jitter",), measure=_measure_jitter_s, is_per_message=True
    ),
    ServiceCost(
        "latency.zone",
        "latency between zones",
        ("cluster.zones.latency", "cluster.zones.pairs.latency"),
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.receive",
        "receiving messages",
        ("kuafu.cpu_per_message",),
        measure=lambda run: run.read_meter("messages_count") * run.scenario.kuafu.cpu_per_message / 1e9,
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.send",
        "sending messages",
        ("kuafu.send_cpu",),
        measure=lambda run: run.read_meter("messages_count") * run.scenario.kuafu.send_cpu / 1e9,
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.socket",
        "the socket to the RPC proxy",
        ("kuafu.socket",),
        measure=lambda run: (
            run.read_meter("messages_count") * 2 * run.scenario.kuafu.socket * run.scenario.kuafu.proxies / 1e9
        ),
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.guard",
        "checking capabilities",
        ("zhongkui.verify_cpu", "zhongkui.check_cpu"),
        "cpu",
        is_per_message=True,
    ),
    ServiceCost("rpc_server", "the servers' work", ("load.rpc.service",)),
    Wait("the limit of requests in flight", ("load.max_in_flight",), _measure_dropping, "of the arrivals dropped"),
    Wait("think time", ("load.think",), _measure_thinking, "of the clients' time", is_contention=False),
)
