"""Allocates the arrays of the copy loop from the hardware and the settings."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.hardware import DataCenter, Disk
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.arrays import Ints, Numbers
from feitian_sim.pangu.batched.copies.sampling import RANDOM_MODULUS
from feitian_sim.pangu.batched.copies.state import (
    BALANCE,
    DRAIN,
    LANES,
    MAX_FREED,
    NO_LINK,
    REPAIR,
    RESPREAD,
    SOURCE_BITS,
    UP,
    ClientLoad,
    Copies,
    Copy,
    CopyProgress,
    CopySettings,
    Lane,
    Leg,
    Link,
    LogRow,
    Outage,
    RackSlots,
    TargetRule,
    TargetSearch,
    TargetServer,
)
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.master.legal_targets import prefers_rack_source
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.room import compute_headroom
from feitian_sim.pangu.record import Rows
from feitian_sim.pangu.recovery import repair_limits
from feitian_sim.pangu.recovery.backfill import BackfillPlan
from feitian_sim.pangu.recovery.map_changes import create_map_changes

#: Copies in a batch: many, since choosing targets has a cost for each server; few enough for the CPU cache.
BATCH = 1 << 14
_LOG_ROWS = 1 << 12
_FIRST_TICKETS = 1 << 10
#: From a source: two links of its disk, its NIC, its uplink and its zone link. To the target: also the core.
_LEGS_PER_SOURCE = 5
_LEGS_OF_TARGET = 6
#: From the primary of a backfill to the target: two NICs, uplinks and zone links, and the core.
_LEGS_OF_FORWARDING = 7
#: The throttles of the source and of the target.
_LEGS_OF_THROTTLES = 2


def allocate_copies(
    datacenter: DataCenter,
    config: PanguConfig,
    throttles: Sequence[Throttle],
    table: GroupTable,
    view: ClusterView,
    *,
    policy: PlacementPolicy,
    has_log: bool,
    merges_log: bool,
) -> Copies:
    """Return the arrays of a cluster without planned or running copies. ``throttles``: one for each lane."""
    machines = datacenter.machines
    topology = datacenter.network.topology
    disks = [disk for machine in machines for disk in machine.disks]
    capacity_bytes = np.array([disk.capacity_bytes for disk in disks], dtype=np.int64)
    repair = config.repair
    server_slots = np.array([throttle.server_slots for throttle in throttles])
    # Every copy takes a slot of its target, or of its source if only senders are limited.
    max_running = int(server_slots.sum())
    balance = throttles[BALANCE]
    if policy.backfills:
        max_running += int(server_slots[REPAIR].sum())
    else:
        max_running -= max(0, int(balance.server_slots.sum()) - balance.cluster_slots)
    has_gatherers = policy.backfills and table.scheme.is_code
    max_legs = _LEGS_PER_SOURCE * table.scheme.data_count + _LEGS_OF_TARGET + _LEGS_OF_FORWARDING * has_gatherers
    throttle_links = np.full(len(machines), NO_LINK, dtype=np.int32)
    if balance.shared_bps:
        throttle_links[:] = [datacenter.network.open_throttle(machine, balance.shared_bps) for machine in machines]
        max_legs += _LEGS_OF_THROTTLES
    no_plan = BackfillPlan.create_empty()
    max_checks = repair_limits.count_max_checks(view.count)
    max_planned = BATCH + max_checks
    settings = CopySettings.allocate(
        1,
        object_ns=repair.dispatch_cost,
        object_bytes=repair.compute_object_bytes(table.scheme.data_count),
        dispatch_spread=repair.dispatch_spread,
        dispatch_key=datacenter.sim.stream("pangu.placement", "", "dispatch").integer(1 << 31),
        is_dispatch_periodic=repair.periodic_dispatch,
        lead_ns=0 if repair.periodic_dispatch else int(config.typical_dispatch_ns * (1 - repair.dispatch_spread)),
        stall_timeout_ns=datacenter.config.network.stall_timeout,
        start_interval_ns=config.heartbeat.every,
        max_checks=max_checks,
        draws_sources=repair.source == "random",
        prefers_rack_source=prefers_rack_source(repair, policy),
        coding_bps=config.coding.core_rate if config.code else 0,
        core_link=topology.pairs.get("core", [NO_LINK])[0],
        quantum_bytes=datacenter.network.sharing.nic_quantum if datacenter.network.sharing else 0,
        disk_quantum_bytes=datacenter.network.disk_piece_bytes,
        is_in_order=datacenter.network.sharing is not None and not datacenter.network.sharing.classes,
        max_legs=max_legs,
        shares_servers=table.shares_servers,
        has_gatherers=has_gatherers,
        merges_log=merges_log,
    )[0]
    cluster_slots = [throttle.cluster_slots for throttle in throttles]
    lanes = Lane.allocate(
        len(LANES),
        max_active=cluster_slots,
        total_slots=cluster_slots,
        asked_place=-1,
        rows_wait_for=repair_limits.NONE,
    )
    lanes["senders_only"][REPAIR] = repair.senders_only and table.scheme.data_count == 1
    lanes["senders_only"][[DRAIN, RESPREAD]] = repair.senders_only
    is_scattered = len(table.arrays.weights) > 0 and not policy.has_fixed_groups
    lanes["is_scattered"][REPAIR] = is_scattered
    # The rebalancer names its servers, and the piece of a code can only come from the server that it leaves.
    lanes["is_scattered"][[DRAIN, RESPREAD]] = is_scattered and not table.scheme.is_code and table.scheme.width > 1
    uplinks = np.array([topology.pairs[f"{rack.name}/uplink"] for rack in datacenter.racks], dtype=np.int32)
    disk_links = np.array([_list_links(disk) for disk in disks], dtype=np.int32).reshape(-1, 3)
    nic_links = np.array([topology.pairs[f"{machine.name}/nic"] for machine in machines], dtype=np.int32)
    links = _allocate_links(datacenter, disks)
    if is_scattered:
        links = _add_pools(links, (disk_links, view.rack[table.arrays.server_of[:-1]]), (nic_links, view.rack))
    random_state = 1 + datacenter.sim.stream("pangu.placement", "", "targets").integer(RANDOM_MODULUS - 1)
    limit_count = len(repair_limits.LIMITS)
    return Copies(
        settings=settings,
        progress=CopyProgress.allocate(1, ticket_count=1, random_state=random_state, waits_for=repair_limits.NONE)[0],
        lanes=lanes,
        aborted=Lane.allocate(len(LANES)),
        limit_ns=np.zeros(limit_count),
        waited_ns=np.zeros((len(LANES), limit_count), dtype=np.int64),
        planned_groups=np.empty((len(LANES), max_planned), dtype=np.int64),
        planned_pieces=np.empty((len(LANES), max_planned), dtype=np.int64),
        planned_targets=np.empty((len(LANES), max_planned), dtype=np.int64),
        planned_waits=np.zeros((len(LANES), max_planned), dtype=np.int64),
        freed_targets=np.zeros((len(LANES), MAX_FREED), dtype=np.int64),
        freed_source_of=np.zeros((len(LANES), SOURCE_BITS), dtype=np.int64),
        target_rule=TargetRule.allocate(1, prefers_same_rack=repair.target == "same-rack")[0],
        search=TargetSearch.allocate(1)[0],
        holders=np.zeros(table.scheme.width + 1, dtype=np.int64),
        candidates=np.zeros(view.count, dtype=np.int64),
        steps=no_plan.steps,
        backfills=no_plan.backfills,
        slot_queues=no_plan.queues,
        map_changes=create_map_changes(repair),
        running=Copy.allocate(max_running),
        source_disks=np.empty((max_running, table.scheme.width), dtype=np.int32),
        legs=Leg.allocate(max_running * settings.max_legs),
        heap_ns=np.zeros(max_running, dtype=np.int64),
        heap_rows=np.arange(max_running, dtype=np.int32),
        returned=np.empty(max_running + len(LANES) * max_planned, dtype=np.int32),
        log=LogRow.allocate(_LOG_ROWS if has_log else 0),
        ticket_ns=np.zeros(_FIRST_TICKETS, dtype=np.int64),
        rack=view.rack,
        zone=view.zone,
        power_domain=view.power_domain,
        servers=TargetServer.allocate(view.count),
        first_disk=table.first_disk,
        is_full=np.zeros(view.count, dtype=np.bool_),
        outages=Outage.allocate(view.count),
        server_slots=server_slots,
        rates_bps=np.array([throttle.rates_bps for throttle in throttles]),
        outgoing=np.zeros((len(LANES), view.count), dtype=np.int32),
        incoming=np.zeros((len(LANES), view.count), dtype=np.int32),
        rack_starts=np.r_[0, np.cumsum(np.bincount(view.rack))],
        rack_slots=RackSlots.allocate(len(LANES) * len(uplinks)),
        room_bytes=capacity_bytes,
        headroom_bytes=compute_headroom(capacity_bytes, config.full_at.copies),
        reserved_bytes=np.zeros(len(disks), dtype=np.int64),
        seek_ns=np.array([disk.config.seek for disk in disks], dtype=np.int64),
        commit_seeks=np.array(
            [config.copy_commit_seeks if disk.config.commit_seek_ns else 0 for disk in disks], dtype=np.int64
        ),
        disk_links=disk_links,
        nic_links=nic_links,
        rack_links=uplinks.reshape(len(uplinks), -1, 2),
        zone_links=np.array(topology.zone_links or [(NO_LINK, NO_LINK)], dtype=np.int32),
        throttle_links=throttle_links,
        links=links,
        clients=ClientLoad.allocate(0),
        rebuilt=np.zeros((0, 3), dtype=np.int64),
    )


def _list_links(disk: Disk) -> tuple[int, int, int]:
    """Return a disk's read, write and shared head links; ``NO_LINK`` for one that can never be the bottleneck."""
    config = disk.config
    if not config.half_duplex:
        return disk.read_link, disk.write_link, NO_LINK
    read_link = disk.read_link if config.read_bandwidth < config.write_bandwidth else NO_LINK
    write_link = disk.write_link if config.write_bandwidth < config.read_bandwidth else NO_LINK
    return read_link, write_link, disk.read_links[-1]


def _allocate_links(datacenter: DataCenter, disks: Sequence[Disk]) -> Rows[Link]:
    hardware = datacenter.network.links
    count = len(hardware.names)
    links = Link.allocate(
        count, capacity=hardware.capacity[:count] / SECOND, available_ratio=1.0, members=1, pool=np.arange(count)
    )
    heads = [disk.read_links[-1] for disk in disks]
    models = {id(disk.config): disk.config for disk in disks}
    positioning_bytes = {key: model.compute_positioning_bytes(1) for key, model in models.items()}
    seek_spreads = {key: model.seek_spread for key, model in models.items()}
    links["positioning_bytes"][heads] = [positioning_bytes[id(disk.config)] for disk in disks]
    links["positioning_spread"][heads] = [seek_spreads[id(disk.config)] for disk in disks]
    links["stream_seek_ns"][list(hardware.stream_seek_ns)] = list(hardware.stream_seek_ns.values())
    return links


def _add_pools(links: Rows[Link], *devices: tuple[Numbers, Numbers]) -> Rows[Link]:
    """Return ``links`` with a pool for the links of each rack that have the same role and the same positioning.

    ``devices``: for disks and for NICs, the links of each, [devices, roles], and the rack of each.
    """
    for device_links, racks in devices:
        for role in device_links.T:
            members = role[role != NO_LINK]
            _, kinds = np.unique(links["positioning_bytes"][members], return_inverse=True)
            keys: Ints = kinds * len(racks) + racks[role != NO_LINK]
            _, firsts, pools = np.unique(keys, return_index=True, return_inverse=True)
            links["pool"][members] = len(links) + pools
            links = Link.join([links, links[members[firsts]]])
    return links


def is_network_ample(copies: Copies, sources: int) -> bool:
    """Whether NICs, uplinks and zone links can carry all copy slots at full rate, and the network core is unlimited.

    ``sources``: the most pieces that a repair reads.
    """
    if copies.settings.core_link != NO_LINK or copies.settings.has_gatherers or copies.lanes["senders_only"].any():
        return False
    capacity = copies.links["capacity"] * SECOND
    rates = copies.rates_bps / 8 * (copies.lanes["max_active"] > 0)[:, np.newaxis]
    rates[REPAIR] *= sources
    by_server = (copies.server_slots * rates).sum(axis=0)
    by_rack = np.bincount(copies.rack, weights=by_server, minlength=len(copies.rack_links))
    fits = [by_server <= capacity[copies.nic_links[:, UP]], by_rack <= capacity[copies.rack_links[:, 0, UP]]]
    if copies.zone_links[0, UP] != NO_LINK:
        by_zone = np.bincount(copies.zone, weights=by_server, minlength=len(copies.zone_links))
        fits.append(by_zone <= capacity[copies.zone_links[:, UP]])
    return bool(np.concatenate(fits).all())
