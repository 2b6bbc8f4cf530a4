"""Closed forms for the capacity, the repair and the durability of a purchase. They take microseconds, and are rough.

They only choose what to simulate, and :mod:`.screening` corrects them by the results. They know the limits of
``pangu.repair``, the disks, the NICs, the uplinks, and independent losses of disks and machines; nothing else.
:meth:`Formulas.find_obstacle` states the domain of each. A figure outside it orders the search, and is never shown.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.losses.figures import YEAR_S
from feitian_sim.experiments.planning import purchase
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.faults.fault import Target
from feitian_sim.hardware.added_machines import kind_to_add
from feitian_sim.hardware.config import MachineConfig
from feitian_sim.hardware.network.config import TreeNetwork
from feitian_sim.hardware.sharing import DISK_PIECE_BYTES
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.units import bytes_per_s
from feitian_sim.pangu.config import RepairConfig
from feitian_sim.pangu.lint import chunk_count
from feitian_sim.pangu.loads.batched.request_loads import disk_work
from feitian_sim.pangu.map_changes import estimate_group_wait_s
from feitian_sim.pangu.throttle import Throttle
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import simulated_loads

NINES = "durability.nines"
YEARLY_LOSS = "design.yearly_loss_ratio"
#: Stands for every latency of requests. Its formula gives only a trend, so it has no domain.
LATENCY = "latency"
#: Utilisation is capped here, so that an overloaded cluster has a finite, very long latency.
_MAX_BUSY = 0.99
#: Beyond this utilisation by clients, the speed of a repair depends on the weights of ``cluster.sharing``.
_MAX_KNOWN_BUSY = 0.5
#: Mean disks and NICs stand for all while the fastest, for its capacity, is at most this many times the slowest.
_MAX_DIFFERENCE = 2.0
_LOSSES = ("machine-loss", "disk-fail", "disk-wiped")


@dataclass(frozen=True, slots=True)
class Size:
    """The storage servers after a purchase. Rates are in bytes per second; those of a disk are means."""

    #: The number of disks of each server: int64[servers].
    disks: np.ndarray[tuple[int], np.dtype[np.int64]]
    raw_bytes: float
    largest_bytes: float
    nic_rate: float
    disk_rate: float
    seek_s: float
    commit_seek_s: float


class Repair(NamedTuple):
    """The bytes that are restored in a second, the time of one copy, and the share of the disks' time that it takes.

    ``group_s``: the time in which one placement group is copied; 0 if the policy does not backfill.
    """

    rate: float
    copy_s: float
    busy_ratio: float
    group_s: float = 0.0


def _estimate_backfills(config: RepairConfig, disks: npt.NDArray[np.int64], groups: float) -> float:
    """Return the mean number of backfills that run while so many ``groups`` are repaired on servers with these ``disks``.

    The busiest of n disks gets about ``sqrt(2 m ln n)`` groups more than the mean m (Raab and Steger, Balls into bins,
    1998), and its first group may wait for another disk.
    """
    count = max(1, int(disks.sum()))
    mean = groups / count
    slots = config.per_server * len(disks) / count if config.per_server else 1
    rounds = (mean + math.sqrt(2 * mean * math.log(count))) / slots + 1
    return groups / min(rounds, max(1.0, groups))


class Formulas:
    """The closed forms for one policy, whose scenario of today is ``today``."""

    def __init__(self, today: Loaded) -> None:
        scenario = today.scenario
        self._plan = purchase.plan_of(today)
        assert scenario.pangu is not None
        assert scenario.pangu.dataset is not None
        self._scenario = scenario
        self._pangu = scenario.pangu
        self._scheme = scenario.pangu.scheme
        self._data_bytes = purchase.data_bytes(today, 0)
        self._piece_bytes = scenario.pangu.dataset.bytes / chunk_count(scenario.pangu)
        self._sources = self._scheme.repair_read_count
        self._new = kind_to_add(scenario.cluster, self._plan.buy.kind).machine
        self._per_unit = purchase.price(today, 1).machines
        self._kinds = [(kind.machine, kind.count) for kind in scenario.cluster.kinds if kind.machine.disk_count]
        files = scenario.pangu.dataset.file_size
        #: Of each open load, the disk accesses and the bytes in a second.
        self._demands = [
            (load.arrival.rate * work[0], load.arrival.rate * work[2])
            for load in simulated_loads(scenario).values()
            if load.arrival and (work := disk_work(load, files, scenario.pangu, DISK_PIECE_BYTES))
        ]
        self._has_plugins = bool(today.policies)
        self._has_closed_load = len(self._demands) < len(scenario.load)
        placement = today.create_policy("pangu.placement")
        if placement is not None and self._pangu.listed_groups is not None:
            placement = placement.with_listed_groups(self._pangu.listed_groups)
        #: The most servers from which a lost one is rebuilt; None for all.
        self._peers = placement.max_repair_peers(self._scheme.width) if placement is not None else None
        #: The most servers on which it is rebuilt; None for all.
        self._targets = placement.max_repair_targets(self._scheme.width) if placement is not None else None
        self._backfilling = placement if placement is not None and placement.backfills else None

    def _list_kinds(self, units: int) -> list[tuple[MachineConfig, int]]:
        return [*self._kinds, (self._new, units * self._per_unit)] if units else self._kinds

    def size(self, units: int) -> Size:
        """Return the servers after a purchase."""
        kinds = self._list_kinds(units)
        disks = [(group.config, group.count * count) for machine, count in kinds for group in machine.disk_groups]
        total = sum(count for _, count in disks)
        return Size(
            np.repeat([machine.disk_count for machine, _ in kinds], [count for _, count in kinds]),
            sum(machine.capacity_bytes * count for machine, count in kinds),
            max(machine.capacity_bytes for machine, _ in kinds),
            sum(bytes_per_s(machine.nic) * count for machine, count in kinds),
            math.fsum(bytes_per_s(disk.read_bandwidth) * count for disk, count in disks) / total,
            math.fsum(disk.seek / SECOND * count for disk, count in disks) / total,
            math.fsum(disk.commit_seek_ns / SECOND * count for disk, count in disks) / total,
        )

    def resolve_throttle(self, units: int, config: RepairConfig) -> Throttle:
        """Return the slots and rates of the servers after a purchase."""
        return Throttle.for_kinds(config, self._list_kinds(units), 1 if self._backfilling else self._sources)

    def data_bytes(self, years: float) -> float:
        """Return the user data after ``years``."""
        return self._data_bytes * math.pow(1 + self._plan.growth.data, years)

    def usable_bytes(self, units: int, *, reserve: bool = True) -> float:
        """Return the user data that fits if all disks fill evenly; with ``reserve``, after the loss of a machine."""
        size = self.size(units)
        raw_bytes = size.raw_bytes - size.largest_bytes * reserve
        return raw_bytes * self._scenario.fill_limit * self._scheme.data_share_ratio

    def has_spare(self, units: int) -> bool:
        """Whether a lost machine leaves enough others for all pieces of a chunk or stripe."""
        spread = self._pangu.spread
        return len(self.size(units).disks) > self._scheme.width / ((spread and spread.machine) or 1)

    def repair(self, units: int, years: float, config: RepairConfig | None = None) -> Repair:
        """Return the speed at which a lost machine is rebuilt: the least that the slots, disks and links allow.

        ``config`` replaces the limits of repair.
        """
        size = self.size(units)
        config = config or self._pangu.repair
        throttle = self.resolve_throttle(units, config)
        sources = self._sources
        live = size.disks[1:]
        piece = self._piece_bytes
        free = 1 - self._client_busy(size, years)
        servers = max(1, min(len(live), self._peers or len(live)))
        share = servers / len(size.disks)
        disk_s = size.seek_s + piece / size.disk_rate
        # A piece of a code is written after its sources are read.
        read_rate = min(bytes_per_s(throttle.mean_rate_bps), size.nic_rate / len(size.disks) / sources)
        transfer_s = max(size.seek_s + piece / read_rate, disk_s) + disk_s * (sources > 1)
        objects = config.count_objects(round(piece), self._scheme.data_count)
        commit_s = objects * self._pangu.copy_commit_seeks * size.commit_seek_s
        copy_s = objects * config.dispatch_cost / SECOND + transfer_s + commit_s
        if config.periodic_dispatch and sources == 1:
            copy_s = max(copy_s, 2 * objects * config.dispatch_cost / SECOND)
        slots = min(config.count_cluster_slots(live), servers * throttle.mean_slots / sources)
        group_s = 0.0
        if self._backfilling and (groups := self._backfilling.count_groups(int(size.disks.sum()), self._scheme.width)):
            # The primary sends a rebuilt piece on.
            copy_s += (sources > 1) * piece / bytes_per_s(throttle.mean_rate_bps)
            pieces = self.data_bytes(years) / (groups * self._scheme.data_count * piece)
            lost_groups = groups * self._scheme.width * size.largest_bytes / size.raw_bytes
            slots = min(config.count_cluster_slots(live), _estimate_backfills(config, live, lost_groups))
            # Empty groups need no backfill.
            filled_ratio = min(1.0, pieces)
            wait_s = estimate_group_wait_s(
                config,
                # The queue of a primary shrinks evenly.
                waiting_groups=max(0.0, filled_ratio * lost_groups - slots) / max(1, int(live.sum())) / 2,
                running_groups=slots,
                objects=objects * max(1.0, pieces),
                group_s=copy_s * max(1.0, pieces),
            )
            copy_s += wait_s / max(1.0, pieces)
            group_s = copy_s * pieces
        accesses = sources + (not self._peers)
        disks_rate = share * int(size.disks.sum()) * piece / (disk_s + commit_s / accesses) / accesses
        network_rate = min(self._list_link_rates(size).values())
        rate = min(slots * piece / copy_s, disks_rate * free, share * network_rate / sources)
        if self._targets is not None:
            target_share = min(len(live), self._targets) / len(size.disks)
            write_rate = target_share * int(size.disks.sum()) * piece / (disk_s + commit_s)
            disks_rate = min(disks_rate, write_rate)
            rate = min(rate, write_rate * free, target_share * size.nic_rate / sources)
            if not config.senders_only or sources > 1:
                rate = min(rate, self._targets * throttle.mean_slots * piece / copy_s)
        if config.starts_per_server is not None and not group_s:
            rate = min(rate, config.starts_per_server * len(live) * piece * SECOND / self._pangu.heartbeat.every)
        return Repair(rate, copy_s, rate / disks_rate, group_s)

    def bound_copy_times_s(
        self, units: int, *, read_bytes: float, written_bytes: float, is_recoded: bool
    ) -> dict[str, float]:
        """Return the time that each throttle and resource needs to copy data of today's machines to all, by its name.

        Each is a lower bound. Data that ``is_recoded`` crosses the network twice: to its coder, and to its disks.
        """
        size = self.size(units)
        today = self.size(0)
        config = self._pangu.repair
        throttle = Throttle.for_kinds(config, self._list_kinds(units))
        servers = len(size.disks)
        copies = written_bytes / self._piece_bytes
        disk_s = size.seek_s + self._piece_bytes / size.disk_rate
        dispatch_s = config.compute_dispatch_ns(round(self._piece_bytes), self._scheme.data_count) / SECOND
        copy_s = dispatch_s + max(self._piece_bytes / bytes_per_s(throttle.mean_rate_bps), disk_s)
        free = 1 - self._client_busy(size, 0)
        # A coder can keep one piece of what it writes, and have one of what it reads.
        sent_bytes = (read_bytes + written_bytes) * (1 - 1 / servers) if is_recoded else written_bytes
        slowest_nic = min(bytes_per_s(machine.nic) / machine.capacity_bytes for machine, _ in self._list_kinds(units))
        times_s = {
            "pangu.repair.per_cluster": copies * copy_s / config.count_cluster_slots(size.disks),
            "pangu.repair.per_server": copies * copy_s / (servers * throttle.mean_slots),
            "the disks": (copies * disk_s + read_bytes / size.disk_rate) / int(size.disks.sum()) / free,
            "today's disks": read_bytes / today.disk_rate / int(today.disks.sum()),
            "today's NICs": read_bytes / today.nic_rate,
            **{name: sent_bytes / rate for name, rate in self._list_link_rates(size).items()},
            "the slowest NICs": written_bytes / size.raw_bytes / slowest_nic,
        }
        if config.starts_per_server is not None and not self._backfilling:
            starts_per_s = config.starts_per_server * servers * SECOND / self._pangu.heartbeat.every
            times_s["pangu.repair.starts_per_server"] = copies / starts_per_s
        return times_s

    def _list_link_rates(self, size: Size) -> dict[str, float]:
        """Return the bytes in a second between random servers that each kind of link allows."""
        cluster = self._scenario.cluster
        network = cluster.network
        rates = {"the NICs": size.nic_rate}
        if not isinstance(network, TreeNetwork) or cluster.racks == 1:
            return rates
        servers = len(size.disks)
        racks = cluster.racks * servers / cluster.server_count
        crossing = (servers - servers / racks) / max(1, servers - 1) or 1
        uplinks = racks * bytes_per_s(network.uplink) if network.uplink else size.nic_rate / network.oversubscription
        rates["the rack uplinks"] = uplinks / crossing
        if network.core:
            rates["the core"] = bytes_per_s(network.core) / crossing
        if cluster.zones and cluster.zones.bandwidth and (zones := len(cluster.zone_names)) > 1:
            rates["the links between zones"] = zones * bytes_per_s(cluster.zones.bandwidth) / (1 - 1 / zones)
        return rates

    def estimate_disk_load(self, size: Size, years: float) -> float:
        """Return the share of the disks' time that open loads take, without caches and the gain from deeper queues."""
        work_s = math.fsum(accesses * size.seek_s + rate / size.disk_rate for accesses, rate in self._demands)
        return work_s / int(size.disks.sum()) * math.pow(1 + self._plan.growth.load_ratio, years)

    def _client_busy(self, size: Size, years: float) -> float:
        of_links = math.fsum(rate for _, rate in self._demands) / min(self._list_link_rates(size).values())
        busy = max(self.estimate_disk_load(size, 0), of_links)
        return min(_MAX_BUSY, busy * math.pow(1 + self._plan.growth.load_ratio, years))

    def find_obstacle(self, metric: str, units: int, years: float) -> str:
        """Return why a purchase is outside the domain of a metric's formula; "" if it is inside.

        Inside, ``make plans`` finds the time at risk within a factor of 2, and the nines within 1.
        """
        if self._has_plugins:
            return "a policy is the user's own"
        if metric == AT_RISK:
            return "the incident is stated" if self._plan.incident else self._find_repair_obstacle(units, years)
        if metric not in (NINES, "durability.lost_bytes"):
            return "it has no closed form"
        for fault in self._scenario.faults:
            selectors = fault.target.model_dump(exclude_defaults=True) if isinstance(fault.target, Target) else {}
            is_uniform = selectors in ({"mode": "all"}, {"mode": "all", "role": "pangu.chunkserver"})
            if fault.at is None and not (fault.kind in _LOSSES and fault.rate and is_uniform):
                return "some failures are not independent losses of any disk or machine at a constant rate"
        # With few disks it matters whether a policy draws disks, as CRUSH and the formula do, or machines.
        if self._compute_shared_loss(units) and (self._backfilling or self.size(units).disks.min() >= self._scheme.width):
            return ""
        if self._shares_machines(units):
            return "a machine holds several pieces of a stripe"
        stated = self._scenario.durability and self._scenario.durability.repair
        return "" if stated and self.has_spare(units) else self._find_repair_obstacle(units, years)

    def _shares_machines(self, units: int) -> bool:
        spread = self._pangu.spread
        is_allowed = spread.machine > 1 if spread else len(self.size(units).disks) < self._scheme.width
        return self._scheme.is_code and is_allowed

    def _find_repair_obstacle(self, units: int, years: float) -> str:
        size = self.size(units)
        cluster = self._scenario.cluster
        machines = [machine for machine, _ in self._list_kinds(units)]
        disks = [group.config for machine in machines for group in machine.disk_groups if group.count]
        speeds = (
            [disk.read_bandwidth / disk.capacity for disk in disks],
            [machine.nic / machine.capacity_bytes for machine in machines],
            [machine.capacity_bytes for machine in machines],
        )
        racks = max(cluster.racks, math.ceil(len(size.disks) / cluster.machines_per_rack))
        spread = self._pangu.spread
        per_rack = 1 if spread is None else spread.rack or spread.power_domain or math.inf
        obstacles = {
            "a machine holds several pieces of a stripe": self._shares_machines(units),
            "a lost machine has no other place": not self.has_spare(units),
            "repair stays within a zone or a rack": len(cluster.zone_names) > 1 or racks * per_rack <= self._scheme.width,
            "the machines differ widely": any(max(values) > _MAX_DIFFERENCE * min(values) for values in speeds),
            "repair is lazy, or prefers a rack": self._pangu.repair.lazy_below or self._pangu.repair.target != "policy",
            "clients compete with repair": self._has_closed_load or self._client_busy(size, years) > _MAX_KNOWN_BUSY,
        }
        return next((text for text, applies in obstacles.items() if applies), "")

    def _compute_shared_loss(self, units: int) -> float:
        """Return the share of the data that single machines destroy in a year, if the failure domain is the disk.

        The pieces of a stripe on one machine are then hypergeometric. The result is 0 under any other rule.
        """
        scheme = self._scheme
        spread = self._pangu.spread
        if spread is None or not scheme.is_code or spread.zone or spread.power_domain or spread.rack:
            return 0.0
        raw_bytes = self.size(units).raw_bytes
        lost_ratio = 0.0
        for machine, count in self._list_kinds(units):
            own = machine.disk_count
            total = max(scheme.width, round(own * raw_bytes / machine.capacity_bytes))
            for drawn in range(scheme.fewest_fatal, scheme.width + 1):
                ways = math.comb(own, drawn) * math.comb(total - own, scheme.width - drawn)
                held = min(drawn, spread.machine)
                share = scheme.count_destroying_sets(held) / math.comb(scheme.width, held)
                lost_ratio += count * share * ways / math.comb(total, scheme.width)
        rates = (fault.rate or 0 for fault in self._scenario.faults if fault.kind == "machine-loss")
        return lost_ratio * YEAR_S * math.fsum(rates)

    def predict(self, units: int, years: float) -> dict[str, float]:
        """Return the decimal logarithm of each figure that has a closed form, by metric; the nines as they are.

        :data:`YEARLY_LOSS` and :data:`LATENCY` are right only up to a factor, which a simulation must give.
        """
        size = self.size(units)
        repair = self.repair(units, years)
        data_bytes = self.data_bytes(years)
        fill = data_bytes / self._scheme.data_share_ratio / size.raw_bytes
        waits_s = (self._pangu.heartbeat.timeout + self._pangu.repair.delay) / SECOND
        busy = min(_MAX_BUSY, self._client_busy(size, years) + repair.busy_ratio / 2)
        figures = {AT_RISK: waits_s + fill * size.largest_bytes / repair.rate, LATENCY: 1 / (1 - busy)}
        logs = {name: math.log10(value) for name, value in figures.items()}
        lost = self._lost_ratio(size, repair, fill, has_spare=self.has_spare(units)) + self._compute_shared_loss(units)
        if not lost:
            return logs
        nines = -math.log10(lost)
        lost_bytes = math.log10(lost * data_bytes)
        return logs | {NINES: nines, "durability.lost_bytes": lost_bytes, YEARLY_LOSS: lost_bytes}

    def _lost_ratio(self, size: Size, repair: Repair, fill: float, *, has_spare: bool) -> float:
        """Return the share of the data that is lost in a year: each further piece fails while the last one waits.

        The stripes with the fewest pieces left are repaired first, and wait half of the time for all of them on average
        (Venkatesan and Iliadis, QEST 2012).
        """
        scheme = self._scheme
        config = self._pangu.repair
        servers = len(size.disks)
        disks = int(size.disks.sum())
        failures = [
            (fault.kind == "machine-loss", float(rate), fault)
            for fault in self._scenario.faults
            if fault.kind in _LOSSES
            and (rate := SECOND / fault.distribution.expected() if fault.distribution else fault.rate)
        ]
        fatal = scheme.fewest_fatal
        stated = self._scenario.durability and self._scenario.durability.repair
        chance = YEAR_S * (scheme.width - fatal + 1) * math.fsum(rate for _, rate, _ in failures)
        for level in range(1, fatal):
            exposure = 0.0
            for is_machine, rate, fault in failures:
                members = servers if is_machine else disks
                shared = math.prod((scheme.width - done) / max(1, members - done) for done in range(1, level))
                queued_bytes = fill * size.raw_bytes / members * (min(1, shared) if config.order == "priority" else level)
                wait_s = repair.copy_s + max(queued_bytes / repair.rate, repair.group_s) / 2
                wait_s += (level < fatal - 1 or config.delays_last_copy) * config.delay / SECOND
                wait_s += is_machine * self._pangu.heartbeat.timeout / SECOND
                if stated:
                    wait_s = stated.time.expected() / SECOND
                if is_machine and not (has_spare or (stated and stated.assume_spares)):
                    replace_after = getattr(fault, "replace_after", None)
                    wait_s += replace_after.expected() / SECOND if replace_after else YEAR_S / 2
                exposure += rate * wait_s
            chance *= (scheme.width - level + 1) * exposure
        fatal_share = scheme.fatal_sets(fatal) / math.comb(scheme.width, fatal)
        return min(1.0, chance * fatal_share * scheme.mean_chunks_lost(fatal) / scheme.data_count)
