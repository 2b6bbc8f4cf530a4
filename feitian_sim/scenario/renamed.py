"""Former names of keys, values and metrics. Using one is an error that gives the new name."""

from collections.abc import Collection, Mapping
from types import MappingProxyType

from feitian_sim.kernel.measures.metric import without_kind
from feitian_sim.runtime.lint import format_suggestion

#: Old key, under the current path of its section as ``feitian explain`` takes it -> new key.
KEYS: Mapping[str, str] = MappingProxyType(
    {
        "twin": "baseline",
        "ace.applications.pages.NAME.sends": "side_effects",
        "ace.applications.routing.health.refusals": "mark_down_on_error",
        "ace.applications.routing.queue": "admission",
        "ace.applications.routing.retries": "attempts",
        "ace.applications.routing.timeout": "attempt_timeout",
        "ace.applications.scale.at_once": "immediate",
        "ace.applications.versions.slower": "slowdown",
        "check.budget.lost_instead": "disk_loss_probability",
        "check.end_early.look_every": "check_every",
        "check.end_early.whole": "full_run_share",
        "check.sometimes": "load_probability",
        "cluster.sharing.card_piece": "nic_quantum",
        "cluster.sharing.disk_piece": "disk_quantum",
        "dayu.ask": "manual_approval",
        "dayu.care": "strategy",
        "dayu.orders": "commands",
        "dayu.patience": "node_timeout",
        "dayu.releases.answer_delay": "response_delay",
        "dayu.releases.understands": "compatible_with",
        "dayu.releases.way_back": "can_roll_back",
        "dayu.spread.at_once": "parallel_downloads",
        "dayu.spread.forget": "tracker_ttl",
        "dayu.strategy.at_once": "max_unavailable",
        "dayu.strategy.canary_for": "canary_duration",
        "ecs.hosts.vacate_within": "evacuation_timeout",
        "ecs.migration.most_sent": "max_transfer_ratio",
        "faults.cluster-brownout.dark": "power_loss_probability",
        "faults.cluster-brownout.dark_for": "power_loss_duration",
        "faults.machine-crash.together": "correlated",
        "faults.memory-leak.leaks": "leak_rate",
        "faults.rack-power-loss.not_returning": "machine_loss_probability",
        "fuxi.decisions_at_once": "concurrent_decisions",
        "fuxi.disable.back_after": "reenable_after",
        "fuxi.disable.marks": "blacklist_votes",
        "fuxi.jobs.adopt_within": "adopt_timeout",
        "fuxi.jobs.blacklist.most": "max_share",
        "fuxi.jobs.shuffle.tries": "attempts",
        "fuxi.jobs.stream_patience": "stream_timeout",
        "fuxi.services.adopt_within": "adopt_timeout",
        "fuxi.services.client.call": "attempt_timeout",
        "fuxi.services.gather": "startup_timeout",
        "fuxi.services.look_every": "check_every",
        "fuxi.tubo.patience": "allocation_timeout",
        "kuafu.largest": "max_message_size",
        "kuafu.retry.first": "backoff",
        "kuafu.retry.growth": "backoff_multiplier",
        "kuafu.retry.longest": "backoff_max",
        "load.block-history.away": "abandon_duration",
        "load.block-history.leave": "abandon_probability",
        "load.block-history.turns": "max_opens",
        "load.dashboard-history.ratios.figure": "metric",
        "load.fuxi-service.service.partitions.most": "max",
        "load.fuxi-trace.shortest": "default_duration",
        "load.instance-packing.ask": "demand",
        "load.maintenance.lasts": "duration",
        "load.nuwa-history.ratios.fresh": "linearizable_read",
        "load.nuwa.ratios.fresh": "linearizable_read",
        "load.object-history.ratios.contested": "complete_vs_abort",
        "load.object-history.ratios.raced": "complete_vs_part",
        "load.rds-bank.most": "max_amount",
        "load.rpc.discovery.leave_after": "grace_period",
        "load.rpc.repeatable": "idempotent",
        "load.table-history.ratios.twice": "duplicate_write",
        "load.web.crowds.lasts": "duration",
        "load.web.patience": "timeout",
        "nuwa.longest_retry": "backoff_max",
        "nuwa.orders": "commands",
        "odps.deadline": "client",
        "odps.most_instances": "max_instances",
        "oss.remember_buckets": "bucket_cache_ttl",
        "oss.smallest_part": "min_part_size",
        "oss.space.living_below": "rewrite_threshold",
        "ots.client.timeout": "deadline",
        "ots.most": "max_partitions",
        "ots.storage.remember": "dedup_window",
        "pangu.client.operation_deadline": "deadline",
        "pangu.client.remember_locations": "location_cache_ttl",
        "pangu.election.give_up": "resign_after",
        "rds.client.call": "attempt_timeout",
        "rds.databases.replication.silent_after": "standby_timeout",
        "rds.databases.when_standby_silent": "on_standby_timeout",
        "shennong.analysis.figures": "metrics",
        "shennong.judge_cpu": "evaluate_cpu",
        "shennong.rules.accrual.least_deviation": "min_std_deviation",
        "shennong.rules.threshold.figure": "metric",
        "shennong.rules.threshold.forget": "stale_after",
        "shennong.rules.threshold.held": "for",
        "shennong.rules.threshold.means": "detects",
        "shennong.rules.threshold.silences": "inhibits",
        "validation.quantities.calibrated": "class",
        "validation.quantities.estimate.figure": "metric",
    }
)
#: Key that no longer exists -> what to do instead.
REMOVED: Mapping[str, str] = MappingProxyType(
    {
        "cluster.costs.moved_tb_usd": "delete it; design.switch_ratio gives the data that a change of design moves",
        "durability.real_chunk_size": "give pangu.chunk_size, the file sizes and pangu.repair.dispatch_cost their real "
        "values, since pangu.max_pieces now keeps large datasets cheap",
        "pangu.repair.per_cluster_share": "state disk_share, which is this share over the disks of a server",
        "pangu.repair.spread": "delete it, since pangu.placement now chooses the target of every repair",
        "plan": "list the purchases under variants, and run `feitian assess FILE --objective design.usd_per_year`",
    }
)
#: Old option of a built-in policy, after the id of the policy -> new option.
POLICY_OPTIONS: Mapping[str, str] = MappingProxyType({"crush.tries": "attempts"})
#: Old value, after the current path of its key -> new value.
VALUES: Mapping[str, str] = MappingProxyType(
    {
        "check.profile.duels": "leader-conflicts",
        "faults.clock-freeze.then.goes-on": "resumes",
        "load.wrong-requests": "invalid-requests",
        "load.fuxi-jobs.order.in-turn": "round-robin",
        "load.odps-queries.order.in-turn": "round-robin",
        "pangu.repair.order.first-come": "fifo",
        "rds.databases.on_standby_timeout.go-on-alone": "async",
    }
)
#: Old metric id -> new id.
METRICS: Mapping[str, str] = MappingProxyType(
    {
        "fuxi.instance_read_ratio": "fuxi.task_read_ratio",
        "fuxi.instance_compute_ratio": "fuxi.task_compute_ratio",
        "fuxi.instance_write_ratio": "fuxi.task_write_ratio",
        "ace.errors_count": "ace.requests_failed_count",
        "dayu.away_s": "dayu.node_offline_s",
        "dayu.machines_hit_count": "dayu.bad_version_machines_count",
        "dayu.refused_count": "dayu.rejected_count",
        "dayu.spread_over_best_ratio": "dayu.spread_over_optimal_ratio",
        "durability.any_loss_ratio": "design.yearly_loss_ratio",
        "durability.incident_bytes": "design.yearly_loss_bytes",
        "durability.recovery_s": "durability.repair_after_detection_s",
        "durability.repair_bytes": "durability.repair_read_bytes",
        "durability.usd_per_tb_year": "design.usd_per_tb_year",
        "ecs.packing_refused_count": "ecs.packing_rejected_count",
        "ecs.refused_cores_ratio": "ecs.rejected_cores_ratio",
        "ecs.refused_count": "ecs.rejected_count",
        "ecs.sold_cores_ratio": "ecs.allocated_cores_ratio",
        "ecs.sold_memory_ratio": "ecs.allocated_memory_ratio",
        "faults.absorbed_count": "faults.no_effect_count",
        "faults.lasting_count": "faults.active_at_end_count",
        "faults.trace_absorbed_count": "faults.trace_no_effect_count",
        "fuxi.concurrent_owners_max": "fuxi.concurrent_owners_max_count",
        "fuxi.decision_longest_s": "fuxi.decision_max_s",
        "fuxi.jobs_begun_count": "fuxi.jobs_offered_count",
        "fuxi.jobs_refused_count": "fuxi.jobs_rejected_count",
        "fuxi.owners_at_once_count": "fuxi.concurrent_owners_max_count",
        "hardware.cross_rack_bytes": "hardware.uplink_bytes",
        "nuwa.failed_count": "nuwa.operations_failed_count",
        "odps.failed_statements": "odps.statements_failed_count",
        "oss.errors_count": "oss.operations_failed_count",
        "ots.errors_count": "ots.rows_failed_count",
        "pangu.chunks_repaired": "pangu.replicas_repaired_count",
        "pangu.chunks_short_count": "pangu.under_replicated_chunks_count",
        "pangu.chunks_unavailable_max": "pangu.chunks_unavailable_max_count",
        "pangu.groups_critical_max": "pangu.groups_critical_max_count",
        "pangu.groups_degraded_max": "pangu.groups_degraded_max_count",
        "pangu.read_span_bytes_per_s": "pangu.read_bytes_per_s",
        "pangu.recovery_s": "pangu.chunk_repair_after_detection_s",
        "pangu.restored_s": "pangu.restore_after_detection_s",
        "pangu.tolerated_machines_count": "design.tolerated_machines_count",
        "pangu.tolerated_racks_count": "design.tolerated_racks_count",
        "pangu.usable_with_reserve_bytes": "design.usable_bytes",
        "pangu.usd_per_tb_year": "design.usd_per_tb_year",
        "pangu.write_span_bytes_per_s": "pangu.write_bytes_per_s",
        "plan.usable_bytes": "design.usable_bytes",
        "rds.alone_ratio": "rds.unreplicated_commits_ratio",
        "replog.elections_count": "nuwa.elections_count",
        "replog.leaderless_s": "nuwa.leaderless_s",
        "shennong.lag_s": "shennong.delivery_delay_s",
        "shennong.named_ratio": "shennong.root_cause_top1_ratio",
    }
)
_READ_UTILISATION = "read the table of utilisation in the report of a run, or the facts pangu.copy_usage"
_USE_OWN_LEADERLESS = "use the metric of the system, such as pangu.leaderless_s or fuxi.leaderless_s"
#: Metric that no longer exists -> what to do instead.
REMOVED_METRICS: Mapping[str, str] = MappingProxyType(
    {
        "design.aged_outage_loss_ratio": "use design.outage_loss_ratio, which is for the layout as placed",
        "durability.mttdl_s": "use design.yearly_loss_ratio, which is a year over it",
        "durability.unavailable_s": "use design.tolerated_available_machines_count and its like for other levels",
        "durability.usable_ratio": "use design.usable_bytes, which is at the fill limit and leaves room to rebuild",
        "nuwa.office_vacant_s": _USE_OWN_LEADERLESS,
        "nuwa.service_leaderless_s": _USE_OWN_LEADERLESS,
        "pangu.kwh_per_tb_year": "divide hardware.energy_kwh, scaled to a year, by design.capacity_bytes",
        "pangu.max_fill_ratio": "use design.usable_bytes, or pangu.layout_max_disk_ratio for the fullest disk",
        "pangu.moved_usd": "price pangu.repaired_bytes and pangu.moved_bytes; design.usd_per_tb_year leaves out traffic",
        "pangu.repair_limit_clients_ratio": _READ_UTILISATION,
        "pangu.repair_limit_cluster_slots_ratio": _READ_UTILISATION,
        "pangu.repair_limit_core_ratio": _READ_UTILISATION,
        "pangu.repair_limit_decoding_ratio": _READ_UTILISATION,
        "pangu.repair_limit_disk_reads_ratio": _READ_UTILISATION,
        "pangu.repair_limit_disk_seeks_ratio": _READ_UTILISATION,
        "pangu.repair_limit_disk_writes_ratio": _READ_UTILISATION,
        "pangu.repair_limit_disks_ratio": _READ_UTILISATION,
        "pangu.repair_limit_dispatch_ratio": _READ_UTILISATION,
        "pangu.repair_limit_fabric_ratio": _READ_UTILISATION,
        "pangu.repair_limit_nics_ratio": _READ_UTILISATION,
        "pangu.repair_limit_rate_ratio": _READ_UTILISATION,
        "pangu.repair_limit_server_slots_ratio": _READ_UTILISATION,
        "pangu.repair_limit_uplinks_ratio": _READ_UTILISATION,
        "pangu.repair_limit_zone_links_ratio": _READ_UTILISATION,
        "pangu.usable_at_limit_bytes": "use design.capacity_bytes",
        "pangu.usable_ratio": "use design.usable_bytes, which is at the fill limit and leaves room to rebuild",
        "pangu.zone_loss_ratio": "use design.tolerated_zones_count",
        "plan.time_to_fill_limit_s": "require design.usable_bytes to be at least the data after its growth",
    }
)


def find_new_name(name: str, allowed: Collection[str], parent: str = "") -> str | None:
    """Return the new name of the renamed key or value ``name``, if that is in ``allowed``; else None.

    ``parent``, the path of its section, decides between sections that have renamed the same key differently.
    """
    ending = f"{parent.rpartition('.')[2]}.{name}"
    pairs = sorted((*KEYS.items(), *VALUES.items()), key=lambda pair: not pair[0].endswith(ending))
    return next((new for old, new in pairs if old.rpartition(".")[2] == name and new in allowed), None)


def find_new_operation_name(load_kind: str, op: str) -> str | None:
    """Return the new name of a renamed operation of this kind of load, which is also the key of its weight; else None."""
    return KEYS.get(f"load.{load_kind}.ratios.{op}")


def rename_or_suggestion(name: str, allowed: Collection[str], parent: str = "") -> str:
    """Return the hint for an unknown key or value: its new name if renamed, else the closest allowed name."""
    if remedy := REMOVED.get(f"{parent}.{name}" if parent else name):
        return f"; it was removed: {remedy}"
    new = find_new_name(name, allowed, parent)
    return f"; it was renamed to {new!r}" if new else format_suggestion(name, allowed)


def describe_renamed_metric(name: str) -> str | None:
    """The error message for an old metric id, with or without a kind or statistic; None for any other name."""
    old = ".".join(without_kind(name).split(".")[:2])
    if old in REMOVED_METRICS:
        return f"the metric {old!r} was removed: {REMOVED_METRICS[old]}"
    return f"the metric {old!r} was renamed to {METRICS[old]!r}" if old in METRICS else None
