"""The limitations of Pangu's models that a run can detect (:mod:`feitian_sim.runtime.limitations`)."""

from feitian_sim.kernel import MIB, SECOND
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.lint.rules import find_server_memory
from feitian_sim.pangu.risk.low_fill import LOW_FILL
from feitian_sim.runtime.limitations import BUSY, LINKS, SATURATED, Limitation, weigh_delay
from feitian_sim.runtime.measured_run import MeasuredRun

_REPAIR = "pangu.time_at_risk_s pangu.restore_after_detection_s pangu.chunk_repair_after_detection_s.*"
_THROUGHPUT = "pangu.read_bytes_per_s pangu.write_bytes_per_s"
_FAILED = "pangu.operations_failed_count pangu.longest_pause_s"
_ONLINE = ("append", "block_read", "block_write")
#: What RPC and the network add to a small request by default.
_REMOTE_S = 0.00013
#: The fill of a cluster in production, as an order of magnitude.
_USUAL_FILL = 0.6
#: A hard disk transfers this much in about the time of two accesses.
_SMALL_PIECE_BYTES = 4 * MIB
_MAX_INCIDENT_S = 7 * 86_400


def _estimate_bytes(run: MeasuredRun, op: str) -> float:
    """Return the bytes that the loads read or wrote. The disks' total bounds it where they stopped early."""
    steady_bytes = run.get_value(f"pangu.{op}_bytes_per_s") * run.duration_s
    disk_bytes = run.values.get(f"hardware.disk_{op}_bytes", steady_bytes)
    return min(steady_bytes, disk_bytes / float(1 - run.scenario.warmup / run.scenario.duration))


def _rereads_what_fits_memory(run: MeasuredRun) -> bool:
    pangu, (servers, memory_bytes) = run.get_config(PanguConfig), find_server_memory(run.scenario.cluster)
    data_bytes = (pangu.dataset.bytes if pangu.dataset else 0) + _estimate_bytes(run, "write")
    read_bytes = _estimate_bytes(run, "read")
    is_network_bound = run.get_utilization(*LINKS) > SATURATED
    return (
        pangu.page_cache is None and not is_network_bound and 0 < data_bytes < min(read_bytes, servers * memory_bytes / 2)
    )


def _writes_small_files_to_busy_disks(run: MeasuredRun) -> bool:
    if run.get_config(PanguConfig).commit_seeks:
        return False
    sizes = (load.file_size for load in run.scenario.load if load.kind in ("write", "mix") and load.file_size)
    has_small_pieces = any(
        size.compute_mean() / run.get_config(PanguConfig).stripe_chunks < _SMALL_PIECE_BYTES for size in sizes
    )
    return has_small_pieces and not run.has_only_ssds and run.get_utilization("disk") > BUSY


def _stops_above_the_minimum(run: MeasuredRun) -> bool:
    pangu = run.get_config(PanguConfig)
    servers = run.scenario.cluster.server_count - run.get_value("hardware.machine_crashes_count")
    if pangu.min_replicas == pangu.replicas or servers >= pangu.replicas:
        return False
    # A load creates its files at its start, and until then it completes nothing.
    has_online_load = any(load.kind in ("online", "block-trace") for load in run.scenario.load)
    waits_for_files = has_online_load and not any(run.get_value(f"pangu.{op}_latency_s.count") for op in _ONLINE)
    stops_blocks = "pangu.block_write_latency_s.mean" in run.values and servers < pangu.min_block_replicas
    return (
        waits_for_files or (stops_blocks and servers >= pangu.min_replicas) or "pangu.append_latency_s.mean" in run.values
    )


def _gains_from_the_journal(run: MeasuredRun) -> bool:
    pangu, writes = run.get_config(PanguConfig), run.get_value("pangu.block_write_latency_s.count")
    if pangu.block_file.write_through or not writes:
        return False
    operations = sum(run.get_value(f"pangu.{op}_latency_s.count") for op in ("read", "write", "block_flush", *_ONLINE))
    max_accesses_per_s = sum(
        kind.count * group.count * SECOND / max(1, group.config.compute_positioning_ns(group.config.max_depth))
        for kind in run.scenario.cluster.kinds
        for group in kind.machine.disk_groups
    )
    accesses_per_s = run.get_value("pangu.goodput_per_s") * writes / operations * pangu.replicas
    return not run.has_only_ssds or accesses_per_s > max_accesses_per_s


def _codes_writes_later(run: MeasuredRun) -> bool:
    pangu = run.get_config(PanguConfig)
    if pangu.code is None or run.scenario.is_batched:
        return False
    return not pangu.codes_on_write or "pangu.write_latency_s.mean" not in run.values


def _rebuilds_several_pieces(run: MeasuredRun) -> bool:
    pangu, stripes = run.get_config(PanguConfig), run.get_value("pangu.groups_degraded_max_count")
    if pangu.code is None or pangu.scheme.fewest_fatal < 3 or not run.get_value("pangu.replicas_repaired_count"):
        return False
    lazy_below = pangu.repair.lazy_below
    if lazy_below is not None and lazy_below < pangu.scheme.fewest_fatal:
        # A stripe that lacks one piece is not repaired.
        return True
    # Over a long run, pieces that are lost one after the other also outnumber the stripes that are degraded at once.
    is_one_incident = run.duration_s <= _MAX_INCIDENT_S
    has_more_pieces = is_one_incident and run.get_value("pangu.replicas_repaired_count") > 1.1 * stripes
    return has_more_pieces or run.get_value("pangu.groups_critical_max_count") > stripes / 4


LIMITATIONS = (
    Limitation(
        "low-fill",
        _REPAIR,
        "the disks are mostly empty, and fuller ones take longer to repair: see pangu.dataset",
        lambda run: (
            run.get_value("pangu.replicas_repaired_count") > 0 and 0 < run.get_value("pangu.fill_ratio") < LOW_FILL
        ),
        factor=lambda run, _: _USUAL_FILL / run.get_value("pangu.fill_ratio"),
    ),
    Limitation(
        "page-cache",
        "pangu.read_latency_s.* pangu.read_bytes_per_s pangu.goodput_per_s hardware.disk_read_bytes",
        "real reads would be faster: the data fits in memory, but is read from disk unless you set pangu.page_cache",
        _rereads_what_fits_memory,
        factor=lambda run, _: 2 if run.has_only_ssds else 10,
    ),
    Limitation(
        "direct-path",
        _THROUGHPUT,
        "throughput would be lower in a product with a gateway, or whose client sends each replica",
        # A client already sends each replica of a log or a random access file.
        lambda run: (
            run.get_utilization("nic", "client_nic") > SATURATED
            and not run.get_config(PanguConfig).client.via_primary
            and any(load.kind in ("read", "write", "mix") for load in run.scenario.load)
        ),
    ),
    Limitation(
        "coded-later",
        "pangu.write_latency_s.* pangu.write_bytes_per_s pangu.append_latency_s.*",
        "these writes are stored as replicas and erasure-coded later: see pangu.coding.on_write",
        _codes_writes_later,
    ),
    Limitation(
        "file-metadata",
        "pangu.write_latency_s.* pangu.write_bytes_per_s pangu.goodput_per_s",
        "real writes of small files would be slower: updating their metadata costs no disk time here",
        _writes_small_files_to_busy_disks,
        factor=6,
    ),
    Limitation(
        "no-spare-server",
        f"pangu.append_latency_s.* pangu.block_write_latency_s.* {_FAILED}",
        "appends and block writes stop here for lack of servers, where a real system may continue with fewer replicas",
        _stops_above_the_minimum,
        factor=100,
    ),
    Limitation(
        "journaled-writes",
        "pangu.block_write_latency_s.* pangu.goodput_per_s",
        "real block writes may be slower: here many share one disk access, unless you set pangu.block_file.write_through",
        _gains_from_the_journal,
        factor=10,
    ),
    Limitation(
        "remote-reads",
        "pangu.read_latency_s.* pangu.block_read_latency_s.* pangu.block_write_latency_s.* pangu.append_latency_s.*",
        "a local SSD would answer faster: much of this latency is spent in the network and in RPC",
        lambda run: run.has_only_ssds,
        factor=lambda _, latency_s: weigh_delay(_REMOTE_S, latency_s),
    ),
    Limitation(
        "batched-master",
        "pangu.*_latency_s.max",
        "the slowest request may really take longer: the machine of a master went down, and the batched model does not "
        "wait for an election",
        lambda run: (
            run.scenario.is_batched
            and run.get_value("pangu.requests_simulated_count") > 0
            and run.tables.count("hardware.machine_crashed", machine=tuple(run.list_machines("pangu.master"))) > 0
        ),
    ),
    Limitation(
        "piecewise-repair",
        f"{_REPAIR} pangu.repair_read_bytes pangu.repair_amplification_ratio",
        "real repair may be cheaper: here a stripe that lacks several shards is read once for each",
        _rebuilds_several_pieces,
        factor=1.5,
    ),
)
