"""Allocates the arrays of the request loop from the scenario, and enlarges them."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.disk.disk import CACHE_SYNC_NS
from feitian_sim.hardware.disk.timing import tabulate_shifts
from feitian_sim.hardware.network.topology import NIC
from feitian_sim.kuafu import KuafuConfig
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.loads.request_loads import BLOCK, count_stripe_chunks, find_step_bytes
from feitian_sim.pangu.batched.requests import state
from feitian_sim.pangu.chunkserver.replica_reads import INLINE_BYTES
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad
from feitian_sim.pangu.record import Rows
from feitian_sim.workloads.paced_config import MAX_IN_FLIGHT_BATCHED

#: Cached locations, and recent repairs, that are remembered. Beyond that, clients learn of repairs sooner.
CACHE_ROWS = 1 << 15
_FIRST_ROWS = 1 << 10
_ENDING_ROWS = 1 << 16
#: The links to one server: two NICs, two uplinks, two zone links, the core, and two of its disk.
_HOPS_PER_SERVER = 9
_CLASSES = {"online": state.ONLINE, "normal": state.NORMAL, "background": state.BACKGROUND}


def allocate_traffic(
    datacenter: DataCenter,
    cell: BatchedCell,
    config: PanguConfig,
    kuafu: KuafuConfig,
    loads: Sequence[ReadLoad | WriteLoad],
) -> state.Traffic:
    """Return the arrays of an idle cluster, whose speeds are not set yet."""
    network = datacenter.network
    copies = cell.scheduler.copies
    scheme = cell.table.scheme
    pairs = network.topology.pairs
    machines = (*datacenter.machines, *datacenter.client_machines)
    pipeline = scheme.width if scheme.data_count == 1 and any(isinstance(load, WriteLoad) for load in loads) else 1
    settings = _read_settings(datacenter, config, kuafu)
    settings.core_link = copies.settings.core_link
    settings.max_hops = pipeline * _HOPS_PER_SERVER
    if any(isinstance(load, ReadLoad) and load.traffic_class == "online" for load in loads):
        settings.inline_bytes = min(INLINE_BYTES, network.disk_piece_bytes)
    disks, models, positioning_ns, seek_factors = _allocate_disks(cell, config.commit_seeks)
    disks["seed"] = datacenter.sim.stream("hardware.disk").uniforms(len(disks)) * (1 << 31)
    # In a fat tree the clients have more uplinks than a rack.
    uplinks = [np.reshape(pairs[f"{rack.name}/uplink"], (-1, 2)) for rack in (*datacenter.racks, datacenter.client_rack)]
    widest = max(map(len, uplinks))
    zones = copies.zone_links.tolist()
    links = len(network.links.capacity)
    masters = [machine.index for machine in cell.masters]
    # Clients open a session in Nuwa when their load starts. Its disks are taken to be like the master's.
    log_disk = cell.disks[cell.table.first_disk[masters[0]]].config
    sync_ns = CACHE_SYNC_NS if log_disk.nonvolatile_cache else log_disk.compute_positioning_ns(1) + log_disk.sync_latency
    settings.lookup_synced_ns = min(load.start for load in loads) + sync_ns
    empty = np.zeros(0, dtype=np.int64)
    commit_ns = config.log.propose_cpu + config.log.accept_cpu
    message_ns = max(kuafu.cpu_per_message, kuafu.send_cpu)
    traffic = state.Traffic(
        settings=settings,
        progress=state.Progress.allocate(1, weight=1.0, first_due_disk=-1, first_stale_link=-1, starved_load=-1)[0],
        log=state.Log.allocate(
            1, leader=masters[0], window=config.log.window, commit_ns=commit_ns, is_in_nvram=config.log.nvram, first=-1
        )[0],
        members=state.Member.allocate(len(masters), machine=masters, disk=cell.table.first_disk[masters]),
        weights=np.array([network.weights[name] for name in _CLASSES]),
        loads=state.Load.join([_allocate_load(load, config) for load in loads]),
        supply=state.Arrival.allocate(BLOCK * len(loads) * any(load.arrival is None for load in loads)),
        machines=state.Machine.allocate(
            len(machines),
            nic_up=[pairs[f"{machine.name}/nic"][0] for machine in machines],
            nic_down=[pairs[f"{machine.name}/nic"][1] for machine in machines],
            rack=[machine.rack for machine in machines],
            zone=[machine.zone for machine in machines],
            cores=[machine.config.cores for machine in machines],
            slowdown=1.0,
            message_ns=[
                message_ns // kuafu.count_threads(machine.config.cores, machine.config.disk_count) for machine in machines
            ],
        ),
        silent=empty,
        disks=disks,
        is_hung=np.zeros(len(disks), dtype=np.bool_),
        last_ranks=np.zeros((len(disks), len(_CLASSES)), dtype=np.int64),
        models=models,
        positioning_ns=positioning_ns,
        seek_factors=seek_factors,
        shifts=np.array(tabulate_shifts()),
        links=state.Link.allocate(
            links,
            number=np.arange(links),
            is_nic=np.pad(np.array(network.links.classes) == NIC, (0, links - len(network.links.classes))),
            share=state.UNLIMITED,
            stream_seek_ns=[network.links.stream_seek_ns.get(link, 0) for link in range(links)],
            stream_slowdown=1.0,
            first_hop=-1,
            first_copy=-1,
            copies_until_ns=state.NEVER,
        ),
        may_have_bulk=np.ones(links, dtype=np.bool_),
        turns=state.Turns.allocate(links),
        rack_links=np.array([np.resize(rack, (widest, 2)) for rack in uplinks], dtype=np.int32),
        zone_links=copies.zone_links,
        zone_ns=np.array([[network.links.between_ns.get((up, down), 0) for _, down in zones] for up, _ in zones]),
        noticed_ns=np.zeros((len(datacenter.client_machines) * len(loads) + 1, len(datacenter.machines)), dtype=np.int64),
        is_connected=np.zeros(len(datacenter.client_machines) * len(datacenter.machines), dtype=np.bool_),
        stale_locations=empty,
        locations=state.Location.allocate(CACHE_ROWS, key=-1),
        rebuilt=copies.rebuilt,
        copy_transfers=state.CopyTransfer.allocate(1),
        requests=state.Request.allocate(0),
        legs=state.Leg.allocate(0),
        leg_disks=np.zeros((0, pipeline), dtype=np.int64),
        leg_ready_ns=np.zeros((0, pipeline), dtype=np.int64),
        hops=state.Hop.allocate(0),
        accesses=state.Access.allocate(0),
        free_requests=empty,
        free_legs=empty,
        free_accesses=empty,
        timers=state.Timer.allocate(len(disks)),
        timer_positions=np.full(len(disks), -1),
        endings=state.Ending.allocate(_ENDING_ROWS),
    )
    return enlarge_traffic(traffic)


def enlarge_traffic(old: state.Traffic) -> state.Traffic:
    """Return the state with twice the rows for requests, legs and accesses. ``old`` must not be used afterwards."""
    progress = old.progress
    rows = len(old.legs)
    added = max(rows, _FIRST_ROWS)
    numbers = rows + np.arange(added)
    progress.free_requests += added
    progress.free_legs += added
    progress.free_accesses += added
    return old._replace(
        requests=state.Request.join([old.requests, state.Request.allocate(added, number=numbers, load=-1)]),
        legs=state.Leg.join([old.legs, state.Leg.allocate(added, number=numbers)]),
        leg_disks=np.pad(old.leg_disks, ((0, added), (0, 0))),
        leg_ready_ns=np.pad(old.leg_ready_ns, ((0, added), (0, 0))),
        hops=state.Hop.join([old.hops, state.Hop.allocate(added * old.settings.max_hops)]),
        accesses=state.Access.join([old.accesses, state.Access.allocate(added)]),
        free_requests=np.r_[numbers[::-1], old.free_requests],
        free_legs=np.r_[numbers[::-1], old.free_legs],
        free_accesses=np.r_[numbers[::-1], old.free_accesses],
        timers=state.Timer.join([old.timers, state.Timer.allocate(added)]),
        timer_positions=np.insert(old.timer_positions, rows, np.full(added, -1)),
    )


def _read_settings(datacenter: DataCenter, config: PanguConfig, kuafu: KuafuConfig) -> state.Settings:
    network = datacenter.network
    client = config.client
    return state.Settings.allocate(
        1,
        disk_piece_bytes=network.disk_piece_bytes,
        link_piece_bytes=network.sharing.nic_quantum if network.sharing else 0,
        has_sharing=network.sharing is not None,
        has_classes=network.sharing is not None and network.sharing.classes,
        via_primary=client.via_primary,
        client_machines=len(datacenter.client_machines),
        nic_ns=network.latency.nic,
        switch_ns=network.latency.rack,
        proxies_ns=kuafu.send_cpu + kuafu.cpu_per_message + (2 * kuafu.socket if kuafu.proxies else 0),
        threads_ns=kuafu.send_cpu + kuafu.cpu_per_message,
        coding_rate=config.coding.core_rate / 8e9,
        stall_ns=datacenter.config.network.stall_timeout,
        call_deadline_ns=client.call_deadline,
        data_deadline_ns=client.data_deadline,
        deadline_ns=client.deadline,
        avoid_ns=client.avoid,
        first_backoff_ns=client.backoff,
        max_backoff_ns=client.backoff_max,
        cache_ttl_ns=client.location_cache_ttl,
        max_attempts=client.attempts or 0,
        attempt_timeout_ns=min(client.attempt_timeout or 0, client.data_deadline),
    )[0]


def _allocate_load(load: ReadLoad | WriteLoad, config: PanguConfig) -> Rows[state.Load]:
    is_write = isinstance(load, WriteLoad)
    return state.Load.allocate(
        1,
        is_write=is_write,
        is_striped=count_stripe_chunks(load, config) > 1,
        unit_bytes=0 if is_write else config.stripe_unit_bytes,
        is_closed=load.arrival is None,
        miss_ratio=1.0,
        traffic_class=_CLASSES[load.traffic_class],
        max_step_bytes=find_step_bytes(load, config),
        step_ns=config.request.write_cost if is_write else config.request.read_cost,
        max_in_flight=state.NEVER if load.arrival is None else load.max_in_flight or MAX_IN_FLIGHT_BATCHED,
    )


def _allocate_disks(cell: BatchedCell, commit_seeks: int) -> tuple[Rows[state.Disk], Rows[state.DiskModel], Ints, Floats]:
    configs = list({id(disk.config): disk.config for disk in cell.disks}.values())
    numbers = {id(config): number for number, config in enumerate(configs)}
    read, write, head = cell.scheduler.copies.disk_links.T
    disks = state.Disk.allocate(
        len(cell.disks),
        number=np.arange(len(cell.disks)),
        model=[numbers[id(disk.config)] for disk in cell.disks],
        read_link=np.where(head < 0, read, head),
        write_link=np.where(head < 0, write, head),
        slow_read_link=np.where(head < 0, -1, read),
        slow_write_link=np.where(head < 0, -1, write),
        first=-1,
    )
    models = state.DiskModel.allocate(
        len(configs),
        read_rate=[config.read_bandwidth / 8e9 for config in configs],
        write_rate=[config.write_bandwidth / 8e9 for config in configs],
        sync_ns=[config.sync_latency for config in configs],
        commit_ns=[commit_seeks * config.commit_seek_ns for config in configs],
        has_head=[config.half_duplex for config in configs],
        safe_cache_bytes=[config.cache * config.nonvolatile_cache for config in configs],
        reordering=[config.max_reordering for config in configs],
        max_depth=[config.max_depth for config in configs],
    )
    depths = range(1, max(config.max_depth for config in configs) + 1)
    positioning_ns = np.array([[config.compute_positioning_ns(depth) for depth in depths] for config in configs])
    return disks, models, positioning_ns, np.array([config.seek_factors for config in configs])
