"""Warnings for options that are accepted but have no effect in the rest of the scenario (design rule 8).

:data:`RULES` lists the ineffective combinations; each tenant service lists its own in its ``lint.py``. A key gets a
warning only if its value differs from the default. The keys that the batched model ignores are in :mod:`.batched_limits`,
because ``feitian durability`` uses that model for any scenario.
"""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.faults.power import ClusterBrownout, RackPowerLoss
from feitian_sim.faults.rpc_failures import RpcFailure
from feitian_sim.hardware.config import ClientMachines
from feitian_sim.hardware.network_config import TreeNetwork
from feitian_sim.hardware.sharing import SharingConfig
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import ClientPolicyConfig, KuafuConfig
from feitian_sim.pangu.config import PanguConfig, RepairConfig
from feitian_sim.pangu.loads.config import AppendLoad, ClientLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix
from feitian_sim.pangu.rebalance import REBALANCERS, Rebalancer, rebalancer_from
from feitian_sim.runtime.lint import Problem
from feitian_sim.runtime.option_lint import Rule, ineffective_keys, models_in
from feitian_sim.runtime.packages.config import SpreadConfig
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.nuwa.lock_config import LockLoad
from feitian_sim.workloads.paced_config import PacedLoad
from feitian_sim.workloads.rpc.config import RpcLoad

#: Share of the disks' read bandwidth above which the cost of scrubbing matters. A full 2 TB disk that is scrubbed in the
#: default 14 days spends about 1 %.
_SCRUB_SHARE = 0.05

# Models that only scenarios with Fuxi import.
_BLACKLIST = "feitian_sim.fuxi.config.jobs:BlacklistConfig"
_OUTPUT = "feitian_sim.fuxi.job.description:OutputConfig"
_TASK = "feitian_sim.fuxi.job.description:TaskConfig"
_FUXI_JOBS = "feitian_sim.fuxi.loads.config:FuxiJobsLoad"
_FUXI_TRACE = "feitian_sim.fuxi.loads.config:FuxiTraceLoad"
_FUXI_SERVICE = "feitian_sim.fuxi.loads.service_config:FuxiServiceLoad"
_SCHEDULE = "feitian_sim.fuxi.scheduler.config:ScheduleConfig"
_HOTSPOT = "feitian_sim.fuxi.service.description:HotspotConfig"


def _operations(load: object) -> set[str] | None:
    """Return a workload's Pangu operations (read, write, log-append, block-read, block-write), if known."""
    weights: dict[str, float]
    match load:
        case ReadLoad():
            return {"read"}
        case WriteLoad() | AppendLoad():
            return {"write"}
        case MixLoad(ratios=ratios):
            weights = {"read": ratios.read, "write": ratios.write + ratios.append}
        case OnlineLoad(mix=OnlineMix() as mix):
            append = "log-append" if load.appends_to == "log" else "write"
            weights = {append: mix.append, "block-read": mix.read, "block-write": mix.write + mix.flush}
        case _:
            kind = next((kind for kind in KINDS if kind.name == getattr(load, "kind", None)), None)
            return set() if kind is not None and kind.needs == ("nuwa",) else None
    return {operation for operation, weight in weights.items() if weight}


def _never_does(scenario: Scenario, *operations: str) -> bool:
    """Return whether it is certain that no client performs any of ``operations``.

    The result is False if another subsystem is configured, since that subsystem may perform any operation.
    """
    configured = scenario.configured()
    subsystems = {subsystem.name for subsystem in scenario.subsystems if not subsystem.automatic}
    if scenario.is_batched or (subsystems & configured.keys()) - {"nuwa", "pangu"}:
        return False
    return all(found is not None and found.isdisjoint(operations) for found in map(_operations, scenario.load))


def _writes_without_primary(_: PanguConfig, scenario: Scenario) -> bool:
    direct = {"log-append", "block-write"}
    return scenario.ecs is not None or any(direct & (_operations(load) or set()) for load in scenario.load)


def _scrub_is_costly(pangu: PanguConfig, scenario: Scenario) -> bool:
    # Checks of invariants scrub within seconds, and do not measure performance.
    if pangu.scrub is None or pangu.dataset is None or not scenario.load or scenario.check is not None:
        return False
    stored_bits = 8 * pangu.dataset.bytes * pangu.scheme.width / pangu.scheme.data_count
    bandwidth_bps = sum(
        kind.count * group.count * group.config.read_bandwidth
        for kind in scenario.cluster.kinds
        for group in kind.machine.disk_groups
    )
    return stored_bits * SECOND / pangu.scrub.every > _SCRUB_SHARE * bandwidth_bps


def _reads_a_single_file(load: ReadLoad, scenario: Scenario) -> bool:
    dataset = scenario.pangu.dataset if scenario.pangu is not None and load.over == "dataset" else None
    return dataset is not None and dataset.file_size.quantile(0.001) >= dataset.bytes


def _duration_of(trace_format: str) -> str:
    from feitian_sim.workloads.traces import FORMATS

    return FORMATS[trace_format].duration_of


def _has_no_classes(scenario: Scenario) -> bool:
    return scenario.cluster.sharing is not None and not scenario.cluster.sharing.classes


def _pause_outlasts_deadline(client: ClientPolicyConfig) -> bool:
    shortest = {"full": 0.0, "equal": 0.5, "proportional": 0.5}.get(client.jitter, 1.0)
    return client.deadline is not None and shortest * min(client.backoff, client.backoff_max) >= client.deadline


# fmt: off
RULES: tuple[Rule[Scenario], ...] = (
    # Hardware and RPC
    Rule(SharingConfig, "online normal background", lambda sharing, _: not sharing.classes,
         "while cluster.sharing.classes is false: all weights are equal"),
    Rule(TreeNetwork, "oversubscription", lambda network, _: network.uplink is not None,
         "when uplink is set: set only one of them"),
    Rule(ClientMachines, "machines", lambda clients, _: clients.per_server is not None,
         "when per_server is set: set only one of them"),
    Rule(KuafuConfig, "retry", lambda _, scenario: "rpc" not in scenario.load_kinds,
         "without a load of kind rpc: the clients of each subsystem have their own keys, such as pangu.client.backoff"),
    Rule("feitian_sim.fuxi.config.services:ServiceConfig", "client",
         lambda _, scenario: "fuxi-service" not in scenario.load_kinds,
         "without a load of kind fuxi-service: the clients of tables are configured in ots.client"),
    Rule(ClientPolicyConfig, "retry_reserve", lambda client, _: client.retry_budget is None, "without a retry_budget"),
    Rule(ClientPolicyConfig, "backoff_multiplier", lambda client, _: client.jitter == "decorrelated",
         "with jitter: decorrelated, whose bound is three times the last pause"),
    Rule(ClientPolicyConfig, "attempt_timeout",
         lambda client, _: client.deadline is not None and (client.attempt_timeout or 0) > client.deadline,
         "beyond the deadline, which ends the attempt first: lower it, or raise deadline"),
    Rule(ClientPolicyConfig, "backoff", lambda client, _: client.backoff > client.backoff_max,
         "beyond backoff_max, which limits every pause: lower it, or raise backoff_max"),
    Rule(ClientPolicyConfig, "backoff backoff_multiplier backoff_max", lambda client, _: _pause_outlasts_deadline(client),
         "except to prevent retries, since the first pause outlasts the deadline: lower backoff, or raise deadline"),
    Rule(ClientPolicyConfig, "retry_budget", lambda client, _: client.attempts == 1 and client.retry_budget is not None,
         "with attempts: 1, which allows no retry"),
    # Pangu
    Rule(PanguConfig, "client.hedge client.tie", lambda _, scenario: _never_does(scenario, "read", "block-read"),
         "because no load reads: only reads are hedged or tied"),
    Rule(PanguConfig, "client.hedge client.tie", lambda pangu, _: pangu.replicas == 1 and pangu.code is None,
         "with one replica: there is no second one to read from"),
    Rule(PanguConfig, "hot", lambda _, scenario: _never_does(scenario, "read"),
         "because no load reads ordinary files: chunks of random access files (kind: online) get no hot copies"),
    Rule(PanguConfig, "log_file", lambda _, scenario: _never_does(scenario, "log-append"),
         "because no load appends to a log file: use a load of kind online with appends_to: log"),
    Rule(PanguConfig, "block_file", lambda _, scenario: _never_does(scenario, "block-read", "block-write"),
         "because no load uses a random access file: use a load of kind online"),
    Rule(PanguConfig, "request.write_cost", _writes_without_primary,
         "on appends to log files and writes to random access files: it is paid at the primary, and these have none"),
    Rule(PanguConfig, "coding", lambda pangu, _: pangu.code is None,
         "without an erasure code: set pangu.redundancy, for example to rs-6-3"),
    Rule(RepairConfig, "per_cluster_share", lambda repair, _: repair.per_cluster is not None,
         "when per_cluster is set: set only one of them"),
    Rule(PanguConfig, "repair heartbeat", lambda _, scenario: scenario.durability and scenario.durability.repair,
         "in `feitian durability` when durability.repair states the repair time: remove that to simulate repairs"),
    Rule(PanguConfig, "survey", lambda pangu, _: pangu.dataset is None, "without pangu.dataset: add one"),
    Rule(PanguConfig, "share_layout request_budget", lambda pangu, _: pangu.model != "batched",
         "in the explicit model: set pangu.model: batched"),
    Rule(PanguConfig, "scrub", _scrub_is_costly,
         f"on the loads: its reads would take over {_SCRUB_SHARE:.0%} of the disks' bandwidth, but are not simulated; "
         "add a read load of class background to see their cost"),
    Rule(Rebalancer, "interval bandwidth per_server per_cluster", lambda rebalancer, _: not rebalancer.active,
         "with a rebalancer that moves no replicas: use kind: threshold, two-choices or greedy"),
    # Loads
    Rule(PacedLoad, "max_in_flight", lambda load, _: load.arrival is None,
         "on a closed load: clients limits the operations in flight"),
    Rule(ClientLoad, "traffic_class", lambda _, scenario: _has_no_classes(scenario),
         "while cluster.sharing.classes is false: all weights are equal"),
    Rule(ReadLoad, "popularity", _reads_a_single_file,
         "because the dataset is a single file: lower pangu.dataset.file_size"),
    Rule(AppendLoad, "popularity", lambda load, _: load.files == 1, "with one file: raise files"),
    Rule(MixLoad, "read_size over", lambda load, _: not load.ratios.read, "while ratios.read is 0"),
    Rule(MixLoad, "file_size", lambda load, _: not load.ratios.write, "while ratios.write is 0"),
    Rule(MixLoad, "record_size files", lambda load, _: not load.ratios.append, "while ratios.append is 0"),
    Rule(MixLoad, "popularity",
         lambda load, _: not load.ratios.read + load.ratios.rename + load.ratios.delete
         and (load.files == 1 or not load.ratios.append),
         "because no operation of the mix chooses among several files"),
    Rule(OnlineMix, "append_size", lambda mix, _: not mix.append, "while append is 0"),
    Rule(OnlineMix, "read_size", lambda mix, _: not mix.read, "while read is 0"),
    Rule(OnlineMix, "write_size", lambda mix, _: not mix.write, "while write is 0"),
    Rule(OnlineLoad, "appends_to", lambda load, _: isinstance(load.mix, OnlineMix) and not load.mix.append,
         "because the mix has no appends"),
    Rule(OnlineLoad, "file_size block_size",
         lambda load, _: isinstance(load.mix, OnlineMix) and not load.mix.read + load.mix.write + load.mix.flush,
         "because the mix has only appends: it describes the random access files"),
    Rule(NuwaLoad, "outstanding", lambda load, _: load.arrival is not None, "on an open load: use max_in_flight"),
    Rule(NuwaLoad, "sessions", lambda load, _: load.arrival is None, "on a closed load: each client has one session"),
    Rule(LockLoad, "pause_every pause_for", lambda load, _: load.pause_every is None or load.pause_for is None,
         "by itself: set both pause_every and pause_for"),
    Rule(RpcLoad, "think", lambda load, _: load.arrival is not None, "on an open load: use outstanding, not arrival"),
    Rule(RpcLoad, "fanout", lambda load, _: load.discovery is not None,
         "with discovery: callers balance over all servers"),
    # The shrinker of `feitian check` adds a script to a load and keeps its other keys.
    Rule(HistoryLoad, "operations until_answered think",
         lambda load, scenario: load.script is not None and scenario.check is None,
         "with a script, which gives the operations and their times"),
    Rule(_FUXI_JOBS, "jobs.*.weight", lambda load, _: load.order == "round-robin",
         "with order: round-robin; use random"),
    Rule(_FUXI_TRACE, "rate", lambda load, _: _duration_of(load.format) != "bytes",
         "on this format, which has durations: use duration_scale"),
    Rule(_FUXI_TRACE, "default_duration", lambda load, _: _duration_of(load.format) == "bytes",
         "on this format, which has no durations: use rate"),
    Rule(_FUXI_TRACE, "instances_per_worker", lambda load, _: _duration_of(load.format) != "task",
         "on this format, which does not have the durations of whole tasks"),
    Rule(_FUXI_SERVICE, "popularity", lambda load, _: load.service.partitions.count == 1,
         "with one initial partition, because it ranks partitions and not keys: raise service.partitions.count"),
    # Fuxi
    Rule(_SCHEDULE, "preemption", lambda schedule, _: not schedule.preempts, "while preempts is false"),
    Rule(_SCHEDULE, "reclaim_every", lambda schedule, _: not schedule.reclaims or schedule.fairness == "fifo",
         "while reclaims is false or fairness is fifo: no workers are reclaimed"),
    Rule(_BLACKLIST, "task_after job_after max_share", lambda blacklist, _: not blacklist.enabled,
         "while enabled is false"),
    Rule(_TASK, "time", lambda task, _: task.times, "when times is set: set only one of them"),
    Rule(_TASK, "time times rate output.bytes output.ratio", lambda task, _: task.program is not None,
         "when program is set, which gives the times and the output"),
    Rule(_TASK, "normal_runtime", lambda task, _: task.backup is False, "while backup is false"),
    Rule(_OUTPUT, "path", lambda output, _: output.to != "pangu", "on local output: set to: pangu"),
    Rule(_HOTSPOT, "split_above move_above imbalance merge_below", lambda hot, _: hot.kind == "leave-alone",
         "with kind: leave-alone"),
    Rule(SpreadConfig, "uploads seeds", lambda spread, _: not spread.peers,
         "while peers is false: each machine reads the whole package from the source"),
    # Faults
    Rule(RackPowerLoss, "replace_after", lambda fault, _: not fault.machine_loss_probability,
         "while machine_loss_probability is 0: every machine comes back with the power"),
    Rule(ClusterBrownout, "power_loss_duration", lambda fault, _: not fault.power_loss_probability,
         "while power_loss_probability is 0: no machine loses power"),
    Rule(RpcFailure, "delay", lambda fault, _: "stall" not in fault.effects, "without stall among the effects"),
)
# fmt: on


def options_have_an_effect(draft: PartialScenario) -> Iterator[Problem]:
    """Warning: a key differs from its default, but the rest of the scenario makes it ineffective."""
    pangu = draft.scenario.pangu
    rebalancer = builtin_rebalancer(pangu) if pangu is not None else None
    return ineffective_keys(draft, RULES, draft.scenario, models_in(rebalancer, ("pangu", "rebalance")))


def replicas_are_not_overridden(draft: PartialScenario) -> Iterator[Problem]:
    """Warn if ``pangu.redundancy: replicas-N`` overrides a different value of ``pangu.replicas``."""
    pangu, path = draft.scenario.pangu, ("pangu", "replicas")
    if pangu is None or path not in draft.source.values:
        return
    # The model keeps only the effective value, so the written one comes from the source.
    if draft.source.part(path).data not in (pangu.replicas, PanguConfig.model_fields["replicas"].default):
        message = f"pangu.replicas has no effect when pangu.redundancy is {pangu.redundancy}: set only one of them"
        yield draft.problem(path, message)


def builtin_rebalancer(pangu: PanguConfig) -> Rebalancer | None:
    """The rebalancer with its options; None if it is a user's own class."""
    kind = pangu.rebalance if isinstance(pangu.rebalance, str) else pangu.rebalance.get("kind")
    return rebalancer_from(pangu.rebalance) if kind in REBALANCERS else None
