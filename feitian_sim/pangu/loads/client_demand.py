"""How many client machines the loads of Pangu need, so that those which a scenario does not state limit nothing.

The demand of a load is an upper bound: the least of what it can ask for and what the servers can serve.
"""

import math
from collections.abc import Iterable

from feitian_sim.hardware import ClusterConfig
from feitian_sim.hardware.location import CLIENT_RACK, select_client_machines
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu.config import KuafuConfig
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.config import AppendLoad, ClientLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix

#: The most that client machines are busy. An M/M/1 queue then waits no longer than it is served.
_MAX_BUSY_RATIO = 0.5


def count_client_machines(loads: Iterable[object], cluster: ClusterConfig, pangu: PanguConfig, kuafu: KuafuConfig) -> int:
    """Return the client machines whose NICs and threads these loads keep at most half busy; 0 without Pangu's loads."""
    needed = 0.0
    max_clients = 0.0
    for load in loads:
        if isinstance(load, ClientLoad | OnlineLoad) and (spacing := _measure_spacing(load, cluster)):
            needed += spacing * _estimate_busy_machines(load, cluster, pangu, kuafu) / _MAX_BUSY_RATIO
            processes = load.processes if isinstance(load, OnlineLoad) else math.inf
            max_clients = max(max_clients, spacing * min(processes, load.count_clients(cluster.server_count) or math.inf))
    # Each load starts at the first machine, and a client uses only one.
    return math.ceil(min(needed, max_clients, cluster.server_count / _MAX_BUSY_RATIO))


def _measure_spacing(load: ClientLoad | OnlineLoad, cluster: ClusterConfig) -> float:
    """Return how many client machines there are for each one that a load may use; 0 if it uses none."""
    if load.clients_on is None:
        return 1
    names = select_client_machines(load.clients_on, cluster, absent=())
    usable = sum(name.startswith(f"{CLIENT_RACK}/") for name in names)
    return cluster.client_config.machines / usable if usable else 0


def _estimate_bytes(load: ClientLoad | OnlineLoad, pangu: PanguConfig) -> tuple[float, float, float]:
    """Return the mean bytes of an operation: its own, those on its client's NIC, and those on the disks."""
    read_bytes = file_bytes = record_bytes = 0.0
    stored_bytes = pangu.dataset.file_size.compute_mean() if pangu.dataset else pangu.chunk_size
    # Clients send each replica of a log or a random access file.
    records_sent = pangu.replicas if isinstance(load, OnlineLoad) else 1
    match load:
        case ReadLoad():
            read_bytes = min(stored_bytes, load.read_size.compute_mean()) if load.read_size else stored_bytes
        case WriteLoad():
            file_bytes = load.file_size.compute_mean()
        case AppendLoad():
            record_bytes = load.record_size.compute_mean()
        case MixLoad(ratios=ratios):
            total = ratios.read + ratios.write + ratios.append
            read_bytes = ratios.read / total * (load.read_size.compute_mean() if load.read_size else stored_bytes)
            file_bytes = ratios.write / total * (load.file_size.compute_mean() if load.file_size else 0)
            record_bytes = ratios.append / total * (load.record_size.compute_mean() if load.record_size else 0)
        case OnlineLoad(mix=OnlineMix() as mix):
            total = mix.read + mix.write + mix.append
            read_bytes = mix.read * mix.read_size.compute_mean() / total
            record_bytes = (
                mix.write * mix.write_size.compute_mean() + mix.append * mix.append_size.compute_mean()
            ) / total
        case OnlineLoad():
            read_bytes = load.block_size
    overhead = 1 / pangu.scheme.data_share_ratio if pangu.codes_on_write else pangu.replicas
    return (
        max(1.0, read_bytes + file_bytes + record_bytes),
        max(1.0, read_bytes + file_bytes * (overhead if pangu.codes_on_write else 1) + record_bytes * records_sent),
        max(1.0, read_bytes + file_bytes * overhead + record_bytes * pangu.replicas),
    )


def _estimate_busy_machines(
    load: ClientLoad | OnlineLoad, cluster: ClusterConfig, pangu: PanguConfig, kuafu: KuafuConfig
) -> float:
    """Return the most client machines that a load can keep fully busy."""
    size_bytes, nic_bytes, disk_bytes = _estimate_bytes(load, pangu)
    # An operation brings its client a reply, or one from each replica.
    replies = nic_bytes / size_bytes if isinstance(load, OnlineLoad) else 1
    message_s = max(1, kuafu.cpu_per_message) / SECOND
    threads = kuafu.count_threads(cluster.machine.cores, cluster.machine.disk_count)
    client_s = max(8 * nic_bytes / cluster.client_nic_bps, replies * message_s / threads)
    # Caches serve reads, and take the writes of an online load.
    needs_disks = not pangu.page_cache and not isinstance(load, OnlineLoad)
    served_per_s = 0.0
    fastest_s = math.inf if needs_disks else 0.0
    for kind in cluster.kinds:
        machine = kind.machine
        disks_per_s = 0.0
        for group in machine.disk_groups:
            disk = group.config
            access_s = disk.compute_positioning_ns(disk.max_depth) / SECOND
            disks_per_s += group.count / max(access_s, 8 * disk_bytes / disk.head_bandwidth)
            # A client has one chunk or stripe in transit.
            fastest_s = min(fastest_s, access_s + 8 * size_bytes / pangu.stripe_chunks / disk.head_bandwidth)
        messages_per_s = kuafu.count_threads(machine.cores, machine.disk_count) / message_s
        machine_per_s = min(machine.nic / 8 / nic_bytes, messages_per_s / replies)
        served_per_s += kind.count * (min(machine_per_s, disks_per_s) if needs_disks else machine_per_s)
    if load.arrival is not None:
        factor = max([1.0, *(stage.factor for stage in load.stages)]) * (max(load.day.factors) if load.day else 1)
        asked_per_s = load.arrival.rate * (factor + math.fsum(crowd.factor - 1 for crowd in load.crowds))
    else:
        think_s = load.think.compute_mean() / SECOND if load.think else 0.0
        asked_per_s = (load.count_clients(cluster.server_count) or 0) / (
            think_s + max(fastest_s, client_s, 2 * message_s)
        )
    return min(asked_per_s, served_per_s) * client_s
