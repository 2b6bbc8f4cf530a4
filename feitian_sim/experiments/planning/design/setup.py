"""Describes what the scenario states about a design: its hardware, data, placement, prices and repair throttle."""

from collections.abc import Sequence

from feitian_sim.experiments.answer.text import describe_cluster, describe_redundancy, name_placement
from feitian_sim.experiments.planning.model import Setup
from feitian_sim.experiments.settings import read_preset_assumptions
from feitian_sim.hardware import ClusterConfig
from feitian_sim.hardware.config import MachineConfig
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import DOLLARS, format_quantity, format_seconds, pluralize
from feitian_sim.kernel.units import convert_to_bytes_per_s
from feitian_sim.pangu.config.cell import HeartbeatConfig, PanguConfig
from feitian_sim.pangu.config.throttle import UNLIMITED, Throttle
from feitian_sim.pangu.marking_out import MIN_IN_LIMIT, count_automatic_outs
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.scenario import Loaded

#: The main setting of a placement policy is the first of these options that it has.
_MAIN_SETTINGS = {
    "scatter_width": "scatter width {}",
    "cell_size": "cells of {} servers",
    "machine_window": "window of {} machines",
    "sample": "least full of {} servers",
    "choices": "least full of {} servers",
    "preference": "preference {} for the emptier server",
}
#: The wait for the next scan for silent servers is stated if it can lengthen the wait for a repair by more than this.
_NEGLIGIBLE_SCAN_RATIO = 0.05


def describe_setup(loaded: Loaded) -> Setup:
    """Return the phrases for a scenario with a dataset."""
    cluster = loaded.scenario.cluster
    pangu = loaded.scenario.pangu
    assert pangu is not None
    assert pangu.dataset is not None
    return Setup(
        hardware=_describe_hardware(cluster),
        data=f"{format_quantity(pangu.dataset.bytes, 'B')}, {describe_redundancy(pangu)}",
        placement=_describe_placement(loaded, pangu),
        prices=_describe_prices(cluster),
        throttle=_describe_throttle(cluster, pangu, backfills=loaded.create_policy("pangu.placement").backfills),
        repair_wait=_describe_repair_wait(cluster, pangu),
        product=_describe_product(loaded.preset, cluster, pangu),
    )


def _describe_product(preset: str, cluster: ClusterConfig, pangu: PanguConfig) -> str:
    """Return sentences on the layout, the version and the logs of the preset's product, without the last full stop."""
    assumptions = read_preset_assumptions(preset)
    sentences = [assumptions.layout, assumptions.version]
    if cluster.usable_disk_size == "smallest":
        size = format_quantity(min((disk.capacity for disk in _list_disks(cluster)), default=0), "B")
        sentences.append(f"Each disk counts with the size of the smallest, {size} (cluster.usable_disk_size)")
    if any(disk.commit_seek_ns for disk in _list_disks(cluster)):
        sentences.append(assumptions.logs_on_hard_disks if pangu.commit_seeks else assumptions.logs_on_ssds)
    return ". ".join(filter(None, sentences))


def _describe_hardware(cluster: ClusterConfig) -> str:
    machines = [kind.bought for kind in cluster.kinds if kind.machine.disk_count]
    nics = _format_range([machine.nic for machine in machines], "bit/s")
    return f"{describe_cluster(cluster)}, {describe_disks(machines, cluster.disk_count)}, NICs of {nics}"


def describe_disks(machines: Sequence[MachineConfig], disk_count: int) -> str:
    """Return a number of disks with the range of their sizes in some machines, such as ``12 disks of 14 TB``."""
    sizes = _format_range([disk.capacity for machine in machines for disk in machine.disk_configs], "B")
    return f"{pluralize(disk_count, 'disk')} of {sizes}"


def _format_range(values: Sequence[float], unit: str) -> str:
    ends = (min(values, default=0), max(values, default=0))
    return " to ".join(dict.fromkeys(format_quantity(end, unit) for end in ends))


def _describe_placement(loaded: Loaded, pangu: PanguConfig) -> str:
    name = name_placement(pangu)
    if any(part.key == "pangu.placement" for part in loaded.policies):
        # The options of a user's class have no known meaning.
        return name
    policy = loaded.create_policy("pangu.placement")
    if isinstance(policy, HashedGroupsPlacement):
        if getattr(policy, "map", None) and not policy.groups:
            return f"{name} (imported map)"
        group_count = policy.count_groups(loaded.scenario.cluster.disk_count, pangu.scheme.width)
        return f"{name} ({pluralize(group_count, 'placement group')})"
    settings = (text.format(value) for key, text in _MAIN_SETTINGS.items() if (value := getattr(policy, key, None)))
    return next((f"{name} ({setting})" for setting in settings), name)


def _describe_prices(cluster: ClusterConfig) -> str:
    costs = cluster.costs
    machines = [kind.machine for kind in cluster.kinds if kind.count]
    prices = [f"{_format_range(list(map(costs.get_machine_usd, machines)), DOLLARS)} per machine"]
    groups = [group for machine in machines for group in machine.disk_groups if group.count]
    for medium, is_hard_disk in (("hard disks", True), ("SSDs", False)):
        if raw_tb_usd := [costs.get_raw_tb_usd(group) for group in groups if group.config.half_duplex == is_hard_disk]:
            prices.append(f"{_format_range(raw_tb_usd, DOLLARS)} per raw TB of {medium}")
    energy = format_quantity(costs.kwh_usd, DOLLARS)
    lifetime = f"{costs.life_years:g} year{'s' * (costs.life_years != 1)}"
    return (
        f"{join_words(prices)}, over {lifetime}; {energy} per kWh, times {costs.power_usage_effectiveness:g} for cooling"
    )


def _describe_throttle(cluster: ClusterConfig, pangu: PanguConfig, *, backfills: bool) -> str:
    """Return sentences on the slots, the rate and the pauses of repairs, without the last full stop."""
    repair = pangu.repair
    throttle = Throttle.for_cluster(repair, cluster, pangu.scheme.repair_read_count)
    slots = throttle.server_slots.tolist()
    limits_only_senders = repair.senders_only and not backfills and not pangu.scheme.is_code
    in_cluster = f" and {throttle.cluster_slots:,} in the cluster" if throttle.cluster_slots < UNLIMITED else ""
    sentences = [
        f"{_format_range(slots, '')} concurrent repair{'s' * (max(slots) > 1)} per "
        f"{'sending server' if limits_only_senders else 'server'}{in_cluster}, {_describe_rate(cluster, pangu, throttle)}"
    ]
    if repair.starts_per_server is not None and not backfills:
        period = format_seconds(pangu.heartbeat.every / SECOND)
        sentences.append(f"At most {pluralize(repair.starts_per_server, 'repair')} per server can start every {period}")
    if pangu.commit_seeks and any(disk.commit_seek_ns for disk in _list_disks(cluster)):
        seeks = pluralize(pangu.copy_commit_seeks, "seek")
        sentences.append(f"A hard disk also needs {seeks} to commit each {_format_object_size(pangu)}")
    if backfills and repair.map_interval and repair.dispatch_cost:
        sentences.append("After each repaired placement group, the groups that still wait cause further pauses")
    return ". ".join(sentences)


def _describe_rate(cluster: ClusterConfig, pangu: PanguConfig, throttle: Throttle) -> str:
    """Return the most that one repair can write, with its pauses. A limit that no disk or NIC reaches is not stated."""
    repair = pangu.repair
    rates_bytes_per_s = [convert_to_bytes_per_s(rate_bps) for rate_bps in set(throttle.rates_bps.tolist())]
    pauses = ""
    if repair.dispatch_cost:
        copy_bytes = max(1, pangu.typical_copy_bytes)
        pause_s = pangu.typical_dispatch_ns / SECOND
        if repair.periodic_dispatch:
            period_s = 2 * pause_s
            durations_s = [max(period_s, copy_bytes / rate) for rate in rates_bytes_per_s]
            pauses = f"repairs of {format_quantity(copy_bytes, 'B')} start only every {format_seconds(period_s)}"
        else:
            durations_s = [pause_s + copy_bytes / rate for rate in rates_bytes_per_s]
            pause = format_seconds(repair.dispatch_cost / SECOND)
            pauses = f"a repair pauses for {pause} after each {_format_object_size(pangu)}"
        # The sizes of the copies vary, so a third digit would mean nothing.
        rates_bytes_per_s = [float(f"{copy_bytes / duration_s:.2g}") for duration_s in durations_s]
    fastest_disk_bps = max((disk.write_bandwidth for disk in _list_disks(cluster)), default=0)
    fastest_nic_bps = max(kind.machine.nic for kind in cluster.kinds)
    if min(rates_bytes_per_s) >= convert_to_bytes_per_s(min(fastest_disk_bps, fastest_nic_bps)):
        return "each as fast as the disks and the network allow" + (f", but {pauses}" if pauses else "")
    return f"each at up to {_format_range(rates_bytes_per_s, 'B/s')}" + (f", given that {pauses}" if pauses else "")


def _list_disks(cluster: ClusterConfig) -> list[DiskConfig]:
    return [group.config for kind in cluster.kinds for group in kind.machine.disk_groups if group.count]


def _format_object_size(pangu: PanguConfig) -> str:
    """Return what a repair writes between two pauses or commits."""
    object_bytes = pangu.repair.compute_object_bytes(pangu.scheme.data_count)
    return format_quantity(min(object_bytes or pangu.chunk_size, pangu.typical_copy_bytes), "B")


def _describe_repair_wait(cluster: ClusterConfig, pangu: PanguConfig) -> str:
    """Return sentences on the time from a failure until its repair starts, without the last full stop."""
    repair = pangu.repair
    heartbeat = pangu.heartbeat
    delay_s = repair.delay / SECOND
    earliest_s = delay_s + heartbeat.timeout / SECOND
    latest_s = earliest_s + heartbeat.scan / SECOND
    if heartbeat.detector != HeartbeatConfig().detector:
        after_machine = f"at most {format_seconds(latest_s)}"
    elif latest_s > (1 + _NEGLIGIBLE_SCAN_RATIO) * earliest_s:
        after_machine = _format_range([earliest_s, latest_s], "s")
    else:
        after_machine = format_seconds(earliest_s)
    after_disk = f"{format_seconds(delay_s)} after" if delay_s else "as soon as"
    sentences = [f"A repair starts {after_disk} a disk fails, and {after_machine} after a machine fails"]
    if delay_s and not repair.delays_last_copy:
        sentences.append(f"For data with no redundancy left, a repair starts {format_seconds(delay_s)} earlier")
    if repair.lazy_below is not None:
        sentences.append(
            f"Data is repaired only once {pluralize(repair.lazy_below - 1, 'more failure')} would destroy it"
        )
    if repair.rack_needs_operator and len(cluster.rack_names) > max(1, len(cluster.unknown_racks)):
        sentences.append("An operator is assumed to start the repair of a whole rack after the same wait")
    most_disks = max(kind.machine.disk_count for kind in cluster.kinds if kind.count)
    if repair.rack_needs_operator and most_disks > count_automatic_outs(cluster.disk_count):
        sentences.append(
            f"An operator is assumed to start the rest of a machine's repair after the same wait, once {MIN_IN_LIMIT}"
        )
    return ". ".join(sentences)
