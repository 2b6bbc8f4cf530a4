"""Every scenario key has a reader (design rule 8), by a record of the (model, field) pairs that runs read."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from pydantic import BaseModel

import feitian_sim
from feitian_sim.kernel.distributions import Distribution
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.runtime.option_lint import walk_models
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.key_reads import record_reads
from feitian_sim.scenario.lint.batched_limits import IGNORED_KEYS, LOAD_KEYS
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.workloads.operation_mix import OperationMix
from tests.support.declared_keys import Key, declaring_model, list_declared_keys
from tests.tools.digests import path_of, short_variant

PACKAGE = Path(feitian_sim.__file__).parent

#: The short variants that are recorded: they read the most keys for their cost, about half a minute together.
RECORDED = (
    "check/attacks", "check/backups", "check/calls", "check/coding", "check/everything", "check/fuxi", "check/locks",
    "check/monitoring", "check/operations", "check/services", "fuxi/quota-and-preemption", "fuxi/wordcount",
    "nuwa/leader-failover", "overload/cures", "services/ecs-live-migration", "shennong/diagnosis",
)  # fmt: skip
#: Settings that make some of them shorter still, or reach further keys.
_OPEN_NUWA_LOAD = "load=[{kind: nuwa, ratios: {get: 2, put: 2, create: 1}, arrival: {kind: poisson, rate: 50/s}}]"
SHORTER = {"nuwa/leader-failover": ("duration=4s", "sample_every=2s", "faults[0].at=1s", _OPEN_NUWA_LOAD)}
#: The keys that those runs do not read although they use the model. Add one only with a test of its effect.
NOT_REACHED = {
    # Read by commands, or when a scenario is loaded.
    "checking.config:BudgetConfig": "disk_loss_probability servers_down",
    "checking.config:CheckConfig": "converge extend_converge faults_until focus keep_faults knobs profile randomize "
    "seeds load_probability",
    "hardware.config:ClusterConfig": "added costs machine_list",
    "hardware.config:MachineConfig": "gpu price_usd",
    "hardware.disk.models:DiskGroup": "raw_tb_usd",
    "pangu.config.cell:DatasetConfig": "fill filled_by growth",
    "replog.config:ReplogConfig": "quorums",
    "scenario.model:Scenario": "baseline calibrated description durability expect expected_failures expected_warnings "
    "conditions variant_names variants "
    "name question runs show sweep validation",
    "services.ots.loads.config:YcsbLoad": "workload",
    "services.rds.config:RdsConfig": "defaults",
    "workloads.paced_config:Load": "name",
    # Read only with other settings, loads or faults.
    "faults.fault:Target": "disk link value",
    "fuxi.config:FuxiConfig": "drain",
    "fuxi.config:MasterProcessConfig": "attempts",
    "fuxi.config.jobs:ShuffleConfig": "attempts read_ahead window",
    "fuxi.config.services:ServiceConfig": "attempts",
    "fuxi.job.description:SortConfig": "moves part",
    "fuxi.job.description:TaskConfig": "checkpoint_cost restore_cost",
    "fuxi.scheduler.config:ScheduleConfig": "reclaim_every",
    "hardware.disk.models:DiskConfig": "reordering seek_percentiles",
    "pangu.config.cell:CodingConfig": "repair_plan stripe_unit",
    "pangu.config.cell:PanguConfig": "max_pieces request_budget share_layout",
    "pangu.config.cell:RepairConfig": "map_interval rack_needs_operator retry_after",
    "pangu.loads.config:FileHistoryLoad": "file_size",
    "pangu.loads.online_config:OnlineMix": "write_size",
    "runtime.admission:AdmissionConfig": "lifo_after",
    "services.ace.config:HealthConfig": "mark_down_on_error",
    "services.ace.config:RoutingConfig": "attempts backoff queue_timeout",
    "services.common.requests:MasterClientConfig": "backoff_multiplier",
    "services.ecs.config:HostsConfig": "evacuation_timeout",
    "services.odps.config:TableConfig": "rows statistics",
    "services.odps.loads.config:OdpsQueriesLoad": "only",
    "services.oss.config:OssClientConfig": "backoff_max parallel",
    "services.oss.config:OssConfig": "min_part_size",
    "services.oss.config:SpaceConfig": "abort_uploads_after rewrite_threshold",
    "services.ots.storage_config:StorageConfig": "file merge_rate stall_files",
    "shennong.rules.comparison:ComparisonRule": "signed",
    "workloads.history_config:HistoryLoad": "until_answered",
    "kuafu.config:KuafuConfig": "quantum",
    "workloads.nuwa.config:NuwaLoad": "outstanding",
    "workloads.rpc.config:Discovery": "grace_period",
    "workloads.rpc.config:RpcLoad": "fanout",
}
#: Fields that no code reads by their literal name, with the reason.
READ_INDIRECTLY = {
    "expected_warnings": "`make examples` reads it (tests/tools/examples.py)",
}


def _label(model: type[BaseModel]) -> str:
    return f"{model.__module__.removeprefix('feitian_sim.')}:{model.__name__}"


def _names_read() -> set[str]:
    """Every attribute name and every one-word string in the package."""
    text = "\n".join(file.read_text(encoding="utf-8") for file in PACKAGE.rglob("*.py"))
    # Dotted keys in descriptions and messages are not reads.
    code = re.sub(r'"""[\s\S]*?"""|#.*|(f?)"[^"\n]*"', lambda match: match[0] if match[1] else "", text)
    return {*re.findall(r"\.(\w+)", code), *re.findall(r'"(\w+)"', text)}


@pytest.mark.slow
def test_every_key_of_a_scenario_is_read():
    """Models that no recorded run uses, such as most kinds of faults, and the exceptions are checked by name only."""
    read: set[Key] = set()
    for name in RECORDED:
        loaded = load(path_of(name), [*short_variant(name), *SHORTER.get(name, ())])
        with record_reads() as reads:
            build(loaded).run()
        read |= {(declaring_model(type(model), field), field) for (_, field), model in reads.items()}
    declared = list_declared_keys()
    # The weights of a mix are read by serialising it.
    used = {model for model, _ in read & declared if not issubclass(model, OperationMix)}
    assert {subsystem.config for subsystem in SUBSYSTEMS} <= used
    listed = {(label, field) for label, fields in NOT_REACHED.items() for field in fields.split()}
    unread = {(_label(model), field) for model, field in declared - read if model in used}
    assert sorted(unread - listed) == [], "no recorded run reads these keys"
    assert sorted(listed - {(_label(model), field) for model, field in declared}) == [], "these keys no longer exist"
    assert {field for _, field in declared} - _names_read() == READ_INDIRECTLY.keys()


# The batched model

_BATCHED = """\
name: batched
duration: 3m
cluster: {racks: 6, machines_per_rack: 2, sharing: {}}
pangu: {model: batched, dataset: {bytes: 4GB}, heartbeat: {timeout: 30s}, scrub: {every: 1m}, survey: {bursts: [3]}}
faults:
  - {kind: machine-loss, at: 10s, target: {machine: r5/m1}}
  - {kind: disk-bitrot, at: 10s, target: {machine: r3/m1, mode: one}}
operations: [{kind: machine-decommission, at: 10s, target: {machine: r4/m1}}]
"""
_BATCHED_LOADS = """\
load:
  - {kind: read, arrival: {kind: poisson, rate: 1/s}}
  - {kind: write, file_size: 4MiB, arrival: {kind: poisson, rate: 0.1/s}}
"""
#: The sections whose keys the batched model reads or reports. It reports all keys of Nuwa, and other subsystems whole.
_SECTIONS = ("cluster", "pangu", "kuafu", "zhongkui")
#: Read in every run when the hardware is built and the roles are placed, even if the batched model does not use them.
_READ_BY_SETUP = (
    "cluster.network.latency", "cluster.network.rate_delay", "cluster.network.stall_timeout", "cluster.sharing",
    "cluster.sample_machines", "kuafu.proxies", "zhongkui.servers", "zhongkui.first_leader",
    # Every platform builds Kuafu and its security, which only Shennong uses beside the batched model.
    "kuafu.inbox", "kuafu.bulk_above", "kuafu.max_message_size", "kuafu.idle", "kuafu.guard_inline", "kuafu.keepalive",
    "zhongkui.lifetime", "zhongkui.renew_before", "zhongkui.check_cpu",
)  # fmt: skip
#: Read when a scenario is loaded, by other subsystems or diagnostics, or only with an erasure code or placement groups.
_READ_ELSEWHERE = (
    "cluster.added", "cluster.machine_list", "cluster.machine.memory", "cluster.machine.gpus", "cluster.machine.gpu",
    "pangu.dataset.fill", "pangu.dataset.filled_by", "pangu.coding.stripe_unit",
    "pangu.repair.map_interval", "pangu.repair.rack_needs_operator",
    # By the assessment of a design.
    "cluster.costs", "cluster.machine.price_usd", "pangu.survey.fill_limit", "pangu.dataset.growth",
)  # fmt: skip


def _leaves(model: BaseModel, prefix: str) -> Iterator[tuple[str, BaseModel, str]]:
    """Yield the dotted key, the model and the field of each key below ``model`` that is no section."""
    for name, field in type(model).model_fields.items():
        value, key = getattr(model, name), f"{prefix}.{field.alias or name}"
        if isinstance(value, BaseModel) and not isinstance(value, Distribution):
            yield from _leaves(value, key)
        elif name != "kind":
            yield key, model, name


def _batched_reads(text: str) -> dict[str, bool]:
    """Run a scenario, and return for each key of ``_SECTIONS`` whether it was read."""
    loaded = load_text(text)
    with set_compile_mode("never"), record_reads() as reads:
        build(loaded).run()
    # The cluster derives the kinds of its machines from copies of its sections.
    own = {id(model) for _, model in walk_models(loaded.scenario)}
    in_copies = {(type(model), field) for (number, field), model in reads.items() if number not in own}
    leaves = (leaf for section in _SECTIONS for leaf in _leaves(getattr(loaded.scenario, section), section))
    return {key: (id(model), field) in reads or (type(model), field) in in_copies for key, model, field in leaves}


def _is_below(key: str, keys: tuple[str, ...]) -> bool:
    return f"{key}.".startswith(tuple(f"{above}." for above in keys))


@pytest.mark.slow
def test_the_batched_model_reports_exactly_the_keys_that_it_does_not_read():
    idle, loaded = _batched_reads(_BATCHED), _batched_reads(_BATCHED + _BATCHED_LOADS)
    ignored = [key for key in idle if _is_below(key, IGNORED_KEYS) and not _is_below(key, _READ_BY_SETUP)]
    wrong = {
        "read, but reported as ignored": [key for key in ignored if idle[key]],
        "read by loads, but not in LOAD_KEYS": [key for key in ignored if loaded[key] and not _is_below(key, LOAD_KEYS)],
        "in LOAD_KEYS, but not read": [
            above for above in LOAD_KEYS if not any(loaded[key] for key in loaded if _is_below(key, (above,)))
        ],
        "neither read nor reported": [
            key for key in loaded if not loaded[key] and not _is_below(key, (*IGNORED_KEYS, *_READ_ELSEWHERE))
        ],
    }
    assert not any(wrong.values()), "\n".join(f"{problem}: {keys}" for problem, keys in wrong.items())
