"""The types with which a subsystem declares where its requests spend time, and the costs of hardware and RPC.

``docs/explanation/bottlenecks.md`` describes how the limit of a load is chosen from these and from the resources.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from feitian_sim.hardware.facts import Metered
from feitian_sim.kernel.metric import Tables
from feitian_sim.kernel.remedy import Remedy


@dataclass(frozen=True)
class MeteredRun:
    """A :class:`~feitian_sim.scenario.Scenario`, and the metric values and the facts of its run."""

    scenario: Any
    values: Mapping[str, float]
    tables: Tables

    @cached_property
    def _totals(self) -> dict[tuple[str, str], float]:
        facts = self.tables.columns(Metered.kind)
        if not facts:
            return {}
        return dict(zip(zip(facts["meter"], facts["resource"], strict=True), facts["total"].tolist(), strict=True))

    def read_meter(self, meter: str, resource: str = "") -> float:
        """Return a total of :class:`~feitian_sim.hardware.facts.Metered`, or 0 if there is none."""
        return self._totals.get((meter, resource), 0.0)

    def sum_durations_s(self, metric: str) -> float:
        """Return the sum of the sample of a metric of durations."""
        return self.values.get(f"{metric}.mean", 0.0) * self.values.get(f"{metric}.count", 0.0)

    @cached_property
    def request_s(self) -> float:
        """The time for which the loads' requests were in flight, summed over them; 0 if it is unknown."""
        if self.scenario.is_batched:
            return self.sum_durations_s("pangu.read_latency_s") + self.sum_durations_s("pangu.write_latency_s")
        return self.read_meter("load.in_flight")

    @cached_property
    def clients(self) -> float:
        """The mean number of requests in flight and of clients that think; 0 if it is unknown."""
        if not self.request_s or not self.read_meter("measured"):
            return 0.0
        return self.request_s / (1 - _measure_thinking(self)) / self.read_meter("measured")

    def misses_cache(self, metric: str) -> bool:
        """Whether the cache whose hit ratio is ``metric`` has misses, and the disks mostly read."""
        writes_s = self.read_meter("disk.write") + self.read_meter("disk.sync")
        return self.values.get(metric, 1.0) < 1 and self.read_meter("disk.read") > writes_s

    def divide_by_requests(self, time_s: float) -> float:
        """Return ``time_s`` as a share of :attr:`request_s`, at most 1."""
        return min(1.0, time_s / self.request_s) if self.request_s else 0.0


class ServiceCost(NamedTuple):
    """Service time that one setting determines. Models add it to ``sim.costs_ns`` under the name ``meter``."""

    meter: str
    label: str
    #: Those that the scenario has no use for are left out.
    remedies: tuple[Remedy, ...]
    #: The type of resource that is busy meanwhile, if any.
    resource_type: str = ""
    #: Returns its seconds, if they are not just those of ``meter``.
    measure: Callable[[MeteredRun], float] | None = None
    #: Whether every message pays it, including heartbeats and others for which no request waits.
    is_per_message: bool = False
    #: Returns the factor from ``meter`` to this cost in a scenario, if the meter is that of a proportional cost.
    scale: Callable[[Any], float] | None = None

    def read_s(self, run: MeteredRun, resource: str = "") -> float:
        """Return the metered seconds at one of the busiest resources, or by default at all."""
        time_s = run.read_meter(self.meter, resource)
        return time_s * self.scale(run.scenario) if time_s and self.scale else time_s


class Wait(NamedTuple):
    """A wait or a rejection of requests. ``measure`` returns its share, from 0 to 1, of what ``phrase`` says."""

    label: str
    remedies: tuple[Remedy, ...]
    measure: Callable[[MeteredRun], float]
    phrase: str = "of the response time"
    #: Whether requests compete for something, such as a lock or a quota. Otherwise it is a step that each one takes.
    is_contention: bool = True


class Relief(NamedTuple):
    """Further remedies for a limit whose cause has no meter, as a small cache is the cause of a busy disk."""

    #: The types of resources and the meters of costs that they relieve.
    relieves: tuple[str, ...]
    remedies: tuple[Remedy, ...]
    applies: Callable[[MeteredRun], bool]
    #: Whether they add parallel work, which gains nothing at a full resource.
    needs_reserve: bool = False


def raising(*keys: str) -> tuple[Remedy, ...]:
    """Return the remedies that raise these keys."""
    return tuple(Remedy("raise", key) for key in keys)


def lowering(*keys: str) -> tuple[Remedy, ...]:
    """Return the remedies that lower these keys."""
    return tuple(Remedy("lower", key) for key in keys)


def list_log_costs(subsystem: str, label: str, *, members_key: str) -> tuple[ServiceCost, ...]:
    """Return the CPU costs of the leader of a subsystem's replicated log. ``label`` names that CPU."""

    def scale_to_sends(scenario: Any) -> float:
        config = scenario.configured()[subsystem]
        return float((getattr(config, members_key) - 1) * config.log.send_cpu / config.log.propose_cpu)

    meter = f"{subsystem}.propose"
    return (
        ServiceCost(meter, f"{label} for proposals", lowering(f"{subsystem}.log.propose_cpu"), "cpu"),
        ServiceCost(
            meter, f"{label} for replication", lowering(f"{subsystem}.log.send_cpu"), "cpu", scale=scale_to_sends
        ),
    )


def _measure_jitter_s(run: MeteredRun) -> float:
    if run.scenario.is_batched:
        return 0.0
    return float(run.read_meter("messages_count") * run.scenario.cluster.network.latency.jitter / 2 / 1e9)


def _measure_thinking(run: MeteredRun) -> float:
    think_s = run.read_meter("load.think")
    if run.scenario.is_batched:
        for kind in ("read", "write"):
            loads = [load for load in run.scenario.load if getattr(load, "kind", "") == kind]
            think_ns = min((load.think.expected() if load.think else 0 for load in loads), default=0)
            think_s += think_ns / 1e9 * run.values.get(f"pangu.{kind}_latency_s.count", 0.0)
    return think_s / (think_s + run.request_s) if think_s else 0.0


def _measure_dropping(run: MeteredRun) -> float:
    # During an outage, requests pile up to any limit.
    dropped = 0.0 if run.scenario.faults else run.read_meter("load.dropped_count")
    return dropped / (dropped + run.read_meter("load.started_count")) if dropped else 0.0


_DISK = "cluster.machine.disk"
_LATENCY = "cluster.network.latency"

#: Those that belong to no subsystem. Subsystems declare theirs in ``Subsystem.load_limits``.
LOAD_LIMITS: tuple[ServiceCost | Wait, ...] = (
    ServiceCost(
        "disk.seek",
        "disk access time",
        lowering(f"{_DISK}.seek"),
        "disk",
        measure=lambda run: run.read_meter("disk.seek") + run.read_meter("disk.parallel_seek"),
    ),
    ServiceCost("disk.read", "reading from disk", raising(f"{_DISK}.read_bandwidth"), "disk"),
    ServiceCost("disk.write", "writing to disk", raising(f"{_DISK}.write_bandwidth"), "disk"),
    ServiceCost("disk.sync", "syncing to disk", lowering(f"{_DISK}.sync_latency"), "disk"),
    ServiceCost("nic", "transmission by NICs", raising("cluster.machine.nic")),
    ServiceCost("client_nic", "transmission by client NICs", raising("cluster.clients.nic")),
    ServiceCost("latency.nic", "NIC latency", lowering(f"{_LATENCY}.nic"), is_per_message=True),
    ServiceCost("latency.rack", "latency between racks", lowering(f"{_LATENCY}.rack"), is_per_message=True),
    ServiceCost(
        "latency.jitter", "network jitter", lowering(f"{_LATENCY}.jitter"), measure=_measure_jitter_s, is_per_message=True
    ),
    ServiceCost(
        "latency.zone",
        "latency between zones",
        lowering("cluster.zones.latency", "cluster.zones.pairs.latency"),
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.receive",
        "receiving messages",
        lowering("kuafu.cpu_per_message"),
        measure=lambda run: run.read_meter("messages_count") * run.scenario.kuafu.cpu_per_message / 1e9,
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.send",
        "sending messages",
        lowering("kuafu.send_cpu"),
        measure=lambda run: run.read_meter("messages_count") * run.scenario.kuafu.send_cpu / 1e9,
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.socket",
        "the socket to the RPC proxy",
        lowering("kuafu.socket"),
        measure=lambda run: (
            run.read_meter("messages_count") * 2 * run.scenario.kuafu.socket * run.scenario.kuafu.proxies / 1e9
        ),
        is_per_message=True,
    ),
    ServiceCost(
        "rpc.guard",
        "checking capabilities",
        lowering("zhongkui.verify_cpu", "zhongkui.check_cpu"),
        "cpu",
        is_per_message=True,
    ),
    ServiceCost("rpc_server", "the servers' work", lowering("load.rpc.service")),
    Wait("the limit of requests in flight", raising("load.max_in_flight"), _measure_dropping, "of the arrivals dropped"),
    Wait("think time", lowering("load.think"), _measure_thinking, "of the clients' time", is_contention=False),
)
