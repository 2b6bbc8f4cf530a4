"""Checks of the section ``pangu`` and its loads, and the size limits of records for the services that write them."""

import math
from collections.abc import Iterator
from dataclasses import replace

import numpy as np

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import Distribution
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.pangu.config.cell import CodingConfig, PanguConfig, RepairConfig
from feitian_sim.pangu.lint.fill import check_survey_fill, fill_is_reproduced
from feitian_sim.pangu.lint.imported import check_unsimulated_settings
from feitian_sim.pangu.lint.spread import (
    can_lose,
    check_default_rule_bypass,
    check_domain_loss,
    check_own_methods_called,
    check_power_domain_spread,
    check_rule_feasible,
    check_spare_racks,
    check_unknown_racks,
)
from feitian_sim.pangu.loads.block_history_config import BlockHistoryLoad
from feitian_sim.pangu.loads.block_trace_config import BlockTraceLoad
from feitian_sim.pangu.loads.cache_demand import estimate_demand
from feitian_sim.pangu.loads.config import AppendLoad, FileHistoryLoad, LogHistoryLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix
from feitian_sim.pangu.reads.cache_model import SteadyCaches
from feitian_sim.pangu.rebalance import Rebalancer
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule, format_key_path, format_names
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys, walk_models
from feitian_sim.runtime.size_lint import SizeLimit, create_message_limit
from feitian_sim.workloads.popularity_config import ZipfPopularity

#: Quantiles of the file sizes from which the number of chunks is estimated.
_QUANTILES = 4096
#: A page cache is advised if this share of the data, or half of the memory if that is less, gives this hit rate.
_CACHED_SHARE, _ADVISED_HIT_RATIO = 0.05, 0.2

DATASET_TOO_LARGE = "the dataset is larger than the cluster"


def has_size_limits(scenario: LintContext, *sections: str) -> bool:
    """Whether size limits can be checked: the config sections are valid and Pangu's model is not ``batched``."""
    pangu = scenario.find_config(PanguConfig)
    is_batched = pangu is not None and pangu.model == "batched"
    return not is_batched and scenario.is_valid(*((name,) for name in ("kuafu", "pangu", *sections)))


def build_file_record_limit(scenario: LintContext, path: KeyPath, what: str, size: int | Distribution) -> SizeLimit:
    """Return the size limit of a record in an ordinary file: one chunk."""
    pangu = scenario.find_config(PanguConfig)
    assert pangu is not None
    chunk_bytes = pangu.chunk_size
    reason = f"it must fit into one chunk, and pangu.chunk_size is {format_rounded_size(chunk_bytes)}"
    return SizeLimit(path, what, size, chunk_bytes, reason)


def log_record_limit(scenario: LintContext, path: KeyPath, what: str, size: int | Distribution) -> SizeLimit:
    """Return the size limit of a log record: a quarter of a chunk or one message, whichever is smaller."""
    chunk = build_file_record_limit(scenario, path, what, size)
    reason = f"a log record may fill a quarter of a chunk, and pangu.chunk_size is {format_rounded_size(chunk.max_bytes)}"
    quarter = replace(chunk, max_bytes=chunk.max_bytes // 4, reason=reason)
    return min(
        quarter, create_message_limit(scenario, path, what, size, SMALL_MESSAGE_BYTES), key=lambda limit: limit.max_bytes
    )


def check_added_kind(scenario: LintContext) -> Iterator[Problem]:
    """Check that ``pangu.survey.kind_added`` names an existing kind of machine that has disks."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    requested = pangu.survey.kind_added if pangu is not None and pangu.survey is not None else None
    if requested is None or not scenario.is_valid(("pangu", "survey"), ("cluster",)):
        return
    kinds = [kind.name for kind in cluster.kinds if kind.name and kind.machine.disk_count]
    if requested not in kinds:
        known = f"those with disks are {format_names(kinds)}" if kinds else "cluster.machines has none with disks"
        yield scenario.create_problem(
            ("pangu", "survey", "kind_added"), f"there is no kind of machine {requested!r}: {known}"
        )


def check_dataset_fits(scenario: LintContext) -> Iterator[Problem]:
    """Check that the preloaded dataset with all its replicas fits on the disks."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if (
        pangu is None
        or pangu.dataset is None
        or not scenario.is_valid(("pangu", "dataset"), ("pangu", "replicas"), ("cluster",))
    ):
        return
    scheme = pangu.scheme
    needed_bytes, capacity_bytes = pangu.dataset.bytes * scheme.width // scheme.data_count, cluster.capacity_bytes
    kept_as = f"stripes of {scheme.name}" if scheme.is_code else pluralize(scheme.width, "replica")
    if needed_bytes > capacity_bytes:
        yield scenario.create_problem(
            ("pangu", "dataset", "bytes"),
            f"{DATASET_TOO_LARGE}: {format_rounded_size(pangu.dataset.bytes)} in "
            f"{kept_as} need {format_rounded_size(needed_bytes)}, the disks hold "
            f"{format_rounded_size(capacity_bytes)}. Add machines; "
            "with a smaller dataset, `feitian assess` shows how much a cluster holds (design.capacity_bytes)",
        )


def find_server_memory(cluster: ClusterConfig) -> tuple[int, int]:
    """Return the number of machines with disks, and the bytes of memory that each of them has at least."""
    kinds = [kind for kind in cluster.kinds if kind.machine.disk_count]
    return sum(kind.count for kind in kinds), min((kind.machine.memory for kind in kinds), default=0)


def check_page_cache_fits(scenario: LintContext) -> Iterator[Problem]:
    """Check that the page cache is no larger than a server's memory."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is not None and pangu.page_cache and scenario.is_valid(("pangu", "page_cache"), ("cluster",)):
        _, memory_bytes = find_server_memory(scenario.cluster)
        if pangu.page_cache > memory_bytes:
            message = f"this is the cache of one server, which has {format_rounded_size(memory_bytes)} of memory"
            yield scenario.create_problem(
                ("pangu", "page_cache"), f"{message}: lower it, or raise cluster.machine.memory"
            )


def check_page_cache_for_skew(scenario: LintContext) -> Iterator[Problem]:
    """Warn if there is no page cache although reads are skewed."""
    pangu, (servers, memory_bytes) = scenario.find_config(PanguConfig), find_server_memory(scenario.cluster)
    if pangu is None or pangu.dataset is None or not servers:
        return
    stored_bytes = pangu.dataset.bytes * (1 if pangu.code else pangu.replicas) // servers
    for path, load in scenario.list_items("load") if pangu.page_cache is None else ():
        if isinstance(load, ReadLoad | MixLoad) and isinstance(load.popularity, ZipfPopularity):
            files = min(100_000, math.ceil(pangu.dataset.bytes / max(1.0, pangu.dataset.file_size.compute_mean())))
            size_bytes = min(memory_bytes // 2, int(_CACHED_SHARE * stored_bytes))
            sizes = np.full(files, pangu.dataset.bytes // files)
            caches = SteadyCaches(pangu, servers * size_bytes, sizes, [estimate_demand(load, sizes)])
            if caches.hit_ratio >= _ADVISED_HIT_RATIO:
                yield scenario.create_problem(
                    (*path, "popularity"),
                    f"every read goes to a disk, but {format_rounded_size(size_bytes)} of page cache on each server "
                    f"would serve about {caches.hit_ratio:.0%} of these: set pangu.page_cache to your servers' cache, or "
                    "to 0B",
                )


def check_recorded_file_size(scenario: LintContext) -> Iterator[Problem]:
    """Check that the files of a file-history load fit in one chunk, since only such reads are atomic."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or not scenario.is_valid(("pangu",)):
        return
    for path, load in scenario.list_items("load"):
        if isinstance(load, FileHistoryLoad) and load.ratios.write and load.file_size > pangu.chunk_size:
            message = (
                f"a recorded file is at most a chunk, which is {format_rounded_size(pangu.chunk_size)} (pangu.chunk_size)"
            )
            yield scenario.create_problem((*path, "file_size"), message)


def check_block_size(scenario: LintContext) -> Iterator[Problem]:
    """Check that the block size divides the chunk size, so that no block spans two chunks."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or not scenario.is_valid(("pangu",)):
        return
    for path, load in scenario.list_items("load"):
        if isinstance(load, OnlineLoad | BlockHistoryLoad | BlockTraceLoad) and pangu.chunk_size % load.block_size:
            message = f"blocks must divide a chunk, which has {pangu.chunk_size} bytes (pangu.chunk_size): write 4KiB"
            yield scenario.create_problem((*path, "block_size"), message)


def _moves_nothing(rebalancer: Rebalancer, scenario: LintContext) -> bool:
    """Return whether the rebalancer's limits apply to no moves, not even those of a policy that computes locations."""
    policy = scenario.create_policy("pangu.placement")
    is_remapped = policy is not None and policy.computes and not policy.backfills and scenario.list_absent()
    return not rebalancer.active and not is_remapped


def check_backfill_options(scenario: LintContext) -> Iterator[Problem]:
    """Warn about options that do not apply to placement groups, which have fixed sources and targets."""
    pangu = scenario.find_config(PanguConfig)
    policy = None if pangu is None else scenario.create_policy("pangu.placement")
    if pangu is None or policy is None or not policy.backfills:
        return
    for section, keys in (
        ("repair", ("source", "target", "starts_per_server", "senders_only")),
        ("drain", ("rate", "bandwidth", "per_server", "per_cluster")),
    ):
        config = getattr(pangu, section)
        for key in keys:
            if getattr(config, key) != getattr(type(config)(), key):
                yield scenario.create_problem(
                    ("pangu", section, key),
                    "this has almost no effect, since this placement copies each group from its primary to a fixed disk: "
                    "set pangu.repair.per_server, per_cluster or rate, which also limit joins and drains",
                )


def move_slots_can_be_filled(scenario: LintContext) -> Iterator[Problem]:
    """Warn if a server's limit on concurrent repairs or drain moves exceeds its chunk count, which wastes bandwidth."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or pangu.dataset is None:
        return
    held = estimate_chunk_count(pangu) * pangu.scheme.width / pangu.scheme.data_count / scenario.cluster.server_count
    for key, limits in (("repair", pangu.repair), ("drain", pangu.drain)):
        if limits.bandwidth and (limits.per_server or 0) > max(held, 2):
            yield scenario.create_problem(
                ("pangu", key, "per_server"),
                f"each copy gets 1/{limits.per_server} of pangu.{key}.bandwidth, and a server holds only about "
                f"{held:.0f} chunks, so part of the bandwidth stays unused: lower pangu.{key}.per_server",
            )


def estimate_chunk_count(config: PanguConfig) -> int:
    """The expected number of chunks of data in the dataset."""
    if config.dataset is None:
        return 0
    sizes = np.maximum(config.dataset.file_size.quantiles((np.arange(_QUANTILES) + 0.5) / _QUANTILES), 1.0)
    sizes = np.minimum(sizes, config.dataset.bytes)
    chunks = np.ceil(sizes / (config.chunk_size * config.stripe_chunks)) * config.stripe_chunks
    return math.ceil(config.dataset.bytes * float(chunks.sum() / sizes.sum()))


def check_replicas_override(scenario: LintContext) -> Iterator[Problem]:
    """Warn if ``pangu.redundancy: replicas-N`` overrides a different value of ``pangu.replicas``."""
    pangu, path = scenario.find_config(PanguConfig), ("pangu", "replicas")
    if pangu is None or path not in scenario.source.values:
        return
    # The model keeps only the effective value, so the written one comes from the source.
    if scenario.source.data["pangu"]["replicas"] not in (pangu.replicas, PanguConfig.model_fields["replicas"].default):
        message = f"pangu.replicas has no effect when pangu.redundancy is {pangu.redundancy}: set only one of them"
        yield scenario.create_problem(path, message)


def _reads_a_single_file(load: ReadLoad, scenario: LintContext) -> bool:
    pangu = scenario.find_config(PanguConfig)
    dataset = pangu.dataset if pangu is not None and load.over == "dataset" else None
    return dataset is not None and dataset.file_size.quantile(0.001) >= dataset.bytes


def _commits_without_seeks(pangu: PanguConfig, scenario: LintContext) -> bool:
    disks = (disk for kind in scenario.cluster.kinds for disk in kind.machine.disk_configs)
    return pangu.commit_seeks > 0 and not any(disk.commit_seek_ns for disk in disks)


def _codes_nothing_later(pangu: PanguConfig, scenario: LintContext) -> bool:
    return pangu.codes_on_write and all(isinstance(load, ReadLoad | WriteLoad) for _, load in scenario.list_items("load"))


def check_min_pieces_applies(scenario: LintContext) -> Iterator[Problem]:
    """Warn if a load's logs or random access files continue with another number of replicas than ``min_pieces``."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or pangu.min_replicas == pangu.replicas:
        return
    for path, load in scenario.list_items("load"):
        has_logs, has_blocks = isinstance(load, LogHistoryLoad), isinstance(load, BlockHistoryLoad | BlockTraceLoad)
        if isinstance(load, OnlineLoad):
            mix = load.mix
            has_logs = load.appends_to == "log" and (not isinstance(mix, OnlineMix) or mix.append > 0)
            has_blocks = not isinstance(mix, OnlineMix) or mix.write > 0
        if (has_logs or has_blocks) and not can_lose(scenario, "machine"):
            return
        if has_logs:
            message = f"a log is replicated, and needs servers for all {pluralize(pangu.replicas, 'replica')}"
            yield scenario.create_problem(path, f"{message}: pangu.min_pieces does not apply to it")
        if has_blocks and pangu.code is None and pangu.min_block_replicas != pangu.min_replicas:
            message = f"block writes continue with {pangu.min_block_replicas} of {pluralize(pangu.replicas, 'replica')}"
            yield scenario.create_problem(path, f"{message}: pangu.min_pieces does not apply to them")


def uses_blocks(load: object) -> bool:
    """Return whether a load reads or writes random access files."""
    if isinstance(load, OnlineLoad):
        return not isinstance(load.mix, OnlineMix) or load.mix.read + load.mix.write > 0
    return isinstance(load, BlockTraceLoad | BlockHistoryLoad)


def check_code_applies(scenario: LintContext) -> Iterator[Problem]:
    """Warn of loads on random access files under an erasure code."""
    for path, load in scenario.list_items("load"):
        if uses_blocks(load):
            yield from warn_of_uncoded_blocks(scenario, f"the block reads and writes of {format_key_path(path)}")


def warn_of_uncoded_blocks(scenario: LintContext, subject: str) -> Iterator[Problem]:
    """Warn that an erasure code, if there is one, does not apply to ``subject``, which is in random access files."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is not None and pangu.code is not None and pangu.model != "batched":
        yield scenario.create_problem(
            ("pangu", "redundancy"),
            f"the erasure code {pangu.code.name} is not used for {subject}: random access files are always replicated "
            "(pangu.replicas), so their latency and space are not those of the code",
        )


def check_detector_heartbeats(scenario: LintContext) -> Iterator[Problem]:
    """Reject elided heartbeats if the failure detector needs each of them."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or pangu.model == "batched" or not pangu.heartbeat.elide:
        return
    detector = scenario.create_policy("pangu.heartbeat.detector")
    if detector is not None and detector.observes_heartbeats:
        yield scenario.create_problem(
            ("pangu", "heartbeat", "detector"),
            f"{type(detector).__name__}.heartbeat needs every heartbeat as a message: "
            "state pangu.heartbeat.elide: false, so that all variants share it",
        )


def check_ineffective_options(scenario: LintContext) -> Iterator[Problem]:
    """Warning: a key differs from its default, but the rest of Pangu's settings makes it ineffective."""
    pangu = scenario.find_config(PanguConfig)
    rebalancer = scenario.create_policy("pangu.rebalance") if pangu is not None else None
    return check_ineffective_keys(scenario, OPTION_RULES, scenario, walk_models(rebalancer, ("pangu", "rebalance")))


_NEEDS_CODE = "without an erasure code: set pangu.redundancy, for example to rs-6-3"

# fmt: off
OPTION_RULES: tuple[Rule[LintContext], ...] = (
    Rule(PanguConfig, "client.hedge client.tie", lambda pangu, _: pangu.replicas == 1 and pangu.code is None,
         "with one replica: there is no second one to read from"),
    Rule(PanguConfig, "spread.machine", lambda pangu, _: pangu.code is None,
         "with replicas, which never share a machine here: a system that lets them loses data with one machine, and has "
         "another capacity than the one shown"),
    Rule(PanguConfig, " ".join(f"coding.{name}" for name in CodingConfig.model_fields if name != "stripe_unit"),
         lambda pangu, _: pangu.code is None, _NEEDS_CODE),
    # An import states the stripe unit of its pool, which a variant with replicas inherits.
    Rule(PanguConfig, "coding.stripe_unit",
         lambda pangu, _: pangu.code is None and not (isinstance(pangu.placement, dict) and pangu.placement.get("map")),
         _NEEDS_CODE),
    Rule(PanguConfig, "coding.delay coding.per_cluster coding.rate", _codes_nothing_later,
         "with pangu.coding.on_write: only appends and logs are coded later"),
    Rule(PanguConfig, "coding.stripe_unit", lambda pangu, _: pangu.code is not None and not pangu.coding.on_write,
         "without pangu.coding.on_write: whole chunks are coded"),
    Rule(WriteLoad, "write_size",
         lambda _, scenario: (pangu := scenario.find_config(PanguConfig)) and pangu.codes_on_write,
         "with pangu.coding.on_write: each request is a stripe, whose size pangu.chunk_size limits"),
    Rule(RepairConfig, "disk_share", lambda repair, _: repair.per_cluster is not None,
         "when per_cluster is set: set only one of them"),
    Rule(RepairConfig, "periodic_dispatch", lambda repair, _: not repair.dispatch_cost,
         "without dispatch_cost: state half of the period"),
    Rule(RepairConfig, "map_interval", lambda repair, _: not repair.dispatch_cost,
         "without dispatch_cost: state the cost of a turn"),
    Rule(RepairConfig, "dispatch_spread", lambda repair, _: repair.periodic_dispatch,
         "with periodic_dispatch: remove one of them"),
    Rule(PanguConfig, "repair.object_size", lambda pangu, _: not (pangu.repair.dispatch_cost or pangu.commit_seeks),
         "without dispatch_cost: state the cost of an object"),
    Rule(PanguConfig, "commit_seeks", _commits_without_seeks, "on solid-state disks, or with a nonvolatile_cache"),
    Rule(PanguConfig, "survey", lambda pangu, _: pangu.dataset is None, "without pangu.dataset: add one"),
    Rule(PanguConfig, "share_layout request_budget max_pieces", lambda pangu, _: pangu.model != "batched",
         "in the explicit model: set pangu.model: batched"),
    Rule(Rebalancer, "interval rate bandwidth per_server per_cluster", _moves_nothing,
         "with a rebalancer that moves no replicas: use kind: threshold, two-choices or greedy"),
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
)
# fmt: on

ERRORS: tuple[LintRule, ...] = (
    check_rule_feasible,
    check_detector_heartbeats,
    check_default_rule_bypass,
    check_added_kind,
    check_dataset_fits,
    check_page_cache_fits,
    check_recorded_file_size,
    check_block_size,
)
WARNINGS: tuple[LintRule, ...] = (
    check_unsimulated_settings,
    check_unknown_racks,
    check_spare_racks,
    check_own_methods_called,
    check_domain_loss,
    check_power_domain_spread,
    fill_is_reproduced,
    check_survey_fill,
    check_backfill_options,
    check_ineffective_options,
    check_replicas_override,
    check_min_pieces_applies,
    check_code_applies,
    move_slots_can_be_filled,
    check_page_cache_for_skew,
)
