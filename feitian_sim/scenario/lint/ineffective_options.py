"""Warnings for options that are accepted but have no effect in the rest of the scenario (design rule 8).

:data:`RULES` lists the ineffective combinations; a system lists those within its own keys in its ``lint.py``. A key
gets a warning only if its value differs from the default. The keys that the batched model ignores are in
:mod:`.batched_limits`, because ``feitian durability`` uses that model for any scenario.
"""

from collections.abc import Iterator

from feitian_sim.faults.kinds.power import ClusterBrownout, RackPowerLoss
from feitian_sim.faults.kinds.rpc_failures import RpcFailure
from feitian_sim.hardware.config import ClientMachines
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.hardware.network.config import TreeNetwork
from feitian_sim.hardware.sharing import SharingConfig
from feitian_sim.hardware.variation import MAX_EXACT_EPISODES, VariationConfig
from feitian_sim.kernel.problem import Problem
from feitian_sim.kuafu import ClientPolicyConfig, KuafuConfig
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.block_trace_config import BlockTraceLoad
from feitian_sim.pangu.loads.config import AppendLoad, ClientLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix
from feitian_sim.pangu.scrub_load import MAX_SHARE, compute_scrub_share
from feitian_sim.replog.config import ReplogConfig
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys
from feitian_sim.runtime.packages.config import SpreadConfig
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.nuwa.lock_config import LockLoad
from feitian_sim.workloads.paced_config import PacedLoad, ShapedLoad
from feitian_sim.workloads.rpc.config import RpcLoad


def _list_operations(load: object) -> set[str] | None:
    """Return a workload's Pangu operations (read, write, log-append, block-read, block-write), if known."""
    weights: dict[str, float]
    match load:
        case ReadLoad():
            return {"read"}
        case WriteLoad() | AppendLoad():
            return {"write"}
        case BlockTraceLoad():
            return {"block-read", "block-write"}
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
    configured = scenario.collect_configs()
    subsystems = {subsystem.name for subsystem in scenario.subsystems if not subsystem.automatic}
    if scenario.is_batched or (subsystems & configured.keys()) - {"nuwa", "pangu"}:
        return False
    return all(found is not None and found.isdisjoint(operations) for found in map(_list_operations, scenario.load))


def _writes_without_primary(_: PanguConfig, scenario: Scenario) -> bool:
    direct = {"log-append", "block-write"}
    return scenario.ecs is not None or any(direct & (_list_operations(load) or set()) for load in scenario.load)


def _scrub_is_costly(pangu: PanguConfig, scenario: Scenario) -> bool:
    # Checks of invariants scrub within seconds, and do not measure performance.
    if pangu.scrub is None or pangu.dataset is None or not scenario.load or scenario.check is not None:
        return False
    disk_bytes = pangu.dataset.bytes * pangu.scheme.width / pangu.scheme.data_count / max(1, scenario.cluster.disk_count)
    disks = (group.config for kind in scenario.cluster.kinds for group in kind.machine.disk_groups if group.count)
    return any(compute_scrub_share(disk, disk_bytes, pangu.scrub.every) > MAX_SHARE for disk in disks)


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
    Rule(VariationConfig, "slowdown duration", lambda variation, _: not variation.interference,
         "while interference is 0"),
    Rule(VariationConfig, "duration",
         lambda config, scenario: config.interference and scenario.duration > MAX_EXACT_EPISODES * config.duration,
         f"after {MAX_EXACT_EPISODES} episodes, which then get longer: raise it, or shorten the run"),
    Rule(DiskConfig, "seek_percentiles reordering", lambda disk, _: disk.constant_time, "with constant_time: true"),
    Rule(TreeNetwork, "oversubscription", lambda network, _: network.uplink is not None,
         "when uplink is set: set only one of them"),
    Rule(ClientMachines, "machines", lambda clients, _: clients.per_server is not None,
         "when per_server is set: set only one of them"),
    Rule(KuafuConfig, "threads_per_disk", lambda kuafu, _: kuafu.threads is not None,
         "when threads is set: set only one of them"),
    Rule(KuafuConfig, "retry", lambda _, scenario: "rpc" not in scenario.load_kinds,
         "without a load of kind rpc: the clients of each subsystem have their own keys, such as pangu.client.backoff"),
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
    Rule(PanguConfig, "client.hedge client.tie client.replica_selection",
         lambda _, scenario: _never_does(scenario, "read", "block-read"),
         "because no load reads: only reads choose a replica, and are hedged or tied"),
    Rule(PanguConfig, "client.replica_selection", lambda pangu, _: pangu.client.via_primary,
         "with pangu.client.via_primary, under which the primary serves each read: set that to false"),
    Rule(PanguConfig, "hot", lambda _, scenario: _never_does(scenario, "read"),
         "because no load reads ordinary files: chunks of random access files (kind: online) get no hot copies"),
    Rule(PanguConfig, "log_file", lambda _, scenario: _never_does(scenario, "log-append"),
         "because no load appends to a log file: use a load of kind online with appends_to: log"),
    Rule(PanguConfig, "block_file", lambda _, scenario: _never_does(scenario, "block-read", "block-write"),
         "because no load uses a random access file: use a load of kind online"),
    Rule(PanguConfig, "request.write_cost", _writes_without_primary,
         "on appends to log files and writes to random access files: it is paid at the primary, and these have none"),
    Rule(PanguConfig, "repair heartbeat", lambda _, scenario: scenario.durability and scenario.durability.repair,
         "in `feitian durability` when durability.repair states the repair time: remove that to simulate repairs"),
    Rule(PanguConfig, "scrub", _scrub_is_costly,
         f"on the loads beyond {MAX_SHARE:.0%} of a disk's time, and this period needs more: raise pangu.scrub.every"),
    Rule(PanguConfig, "page_cache", lambda _, scenario: _never_does(scenario, "read", "block-read"),
         "because no load reads: every write is synced to disk"),
    # Loads
    Rule(PacedLoad, "max_in_flight", lambda load, _: load.arrival is None,
         "on a closed load: clients limits the operations in flight"),
    Rule(ShapedLoad, "crowds", lambda load, _: load.has_crowd_outside,
         "before the load's start or after its stop: at counts from the start of the run"),
    Rule(ClientLoad, "traffic_class", lambda _, scenario: _has_no_classes(scenario),
         "while cluster.sharing.classes is false: all weights are equal"),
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
    # Replicated logs
    Rule(ReplogConfig, "detects_exit", lambda log, _: not log.self_elect,
         "while self_elect is false: the leader is replaced when its session in Nuwa expires"),
    # Packages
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


def check_ineffective_options(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warning: a key differs from its default, but the rest of the scenario makes it ineffective."""
    return check_ineffective_keys(partial_scenario, RULES, partial_scenario.scenario)
