"""Closed forms for the capacity, the repair and the durability of a purchase. They take microseconds, and are rough.

They only choose what to simulate, and :mod:`.screening` corrects them by the results. They know the limits of
``pangu.repair``, the disks, the NICs, the rack uplinks, and independent losses of disks and machines; nothing else.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.planning import purchase
from feitian_sim.hardware.added_machines import kind_to_add
from feitian_sim.hardware.config import MachineConfig
from feitian_sim.hardware.network.config import TreeNetwork
from feitian_sim.hardware.sharing import DISK_PIECE_BYTES
from feitian_sim.kernel import SECOND, YEAR
from feitian_sim.kernel.units import bytes_per_s
from feitian_sim.pangu.config import RepairConfig
from feitian_sim.pangu.lint import chunk_count
from feitian_sim.pangu.loads.batched.request_loads import disk_work
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import simulated_loads

NINES = "durability.nines"
AT_RISK = "pangu.time_at_risk_s"
#: Stands for every latency of requests.
LATENCY = "latency"
YEAR_S = YEAR / SECOND
#: Utilisation is capped here, so that an overloaded cluster has a finite, very long latency.
_MAX_BUSY = 0.99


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
        self._sources = len(self._scheme.reads(0, 1) or (0,))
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
        placement = today.create_policy("pangu.placement")
        #: The most servers from which a lost one is rebuilt; None for all.
        self._peers = placement.max_repair_peers(self._scheme.width) if placement is not None else None
        self._backfilling = placement if placement is not None and placement.backfills else None

    def size(self, units: int) -> Size:
        """Return the servers after a purchase."""
        kinds: list[tuple[MachineConfig, int]] = [*self._kinds, *[(self._new, units * self._per_unit)] * bool(units)]
        disks = [(group.config, group.count * count) for machine, count in kinds for group in machine.disk_groups]
        total = sum(count for _, count in disks)
        return Size(
            np.repeat([machine.disk_count for machine, _ in kinds], [count for _, count in kinds]),
            sum(machine.capacity_bytes * count for machine, count in kinds),
            max(machine.capacity_bytes for machine, _ in kinds),
            sum(bytes_per_s(machine.nic) * count for machine, count in kinds),
            math.fsum(bytes_per_s(disk.read_bandwidth) * count for disk, count in disks) / total,
            math.fsum(disk.seek / SECOND * count for disk, count in disks) / total,
        )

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

    def repair(self, units: int, years: float, config: RepairConfig | None = None, sources: int = 0) -> Repair:
        """Return the speed at which a lost machine is rebuilt: the least that the slots, disks and links allow.

        ``config`` replaces the limits of repair, and ``sources`` the pieces that one copy reads.
        """
        size = self.size(units)
        config = config or self._pangu.repair
        sources = sources or self._sources
        live = size.disks[1:]
        piece = self._piece_bytes
        free = 1 - self._client_busy(size, years)
        servers = max(1, min(len(live), self._peers or len(live)))
        share = servers / len(size.disks)
        disk_s = size.seek_s + piece / size.disk_rate
        # A piece of a code is written after its sources are read.
        transfer_s = max(size.seek_s + sources * piece / bytes_per_s(config.rate), disk_s) + disk_s * (sources > 1)
        copy_s = config.compute_dispatch_ns(round(piece), self._scheme.data_count) / SECOND + transfer_s
        slots = min(config.cluster_slots(live), servers * config.server_slots(size.disks) / sources)
        group_s = 0.0
        if self._backfilling and (groups := self._backfilling.count_groups(int(size.disks.sum()), self._scheme.width)):
            # The primary sends a rebuilt piece on.
            copy_s += (sources > 1) * piece / bytes_per_s(config.rate)
            group_s = copy_s * self.data_bytes(years) / (groups * self._scheme.data_count * piece)
            lost_groups = groups * self._scheme.width * size.largest_bytes / size.raw_bytes
            slots = min(config.cluster_slots(live), _estimate_backfills(config, live, lost_groups))
        disks_rate = share * int(size.disks.sum()) * piece / disk_s / (sources + (not self._peers))
        rate = min(slots * piece / copy_s, disks_rate * free, share * self._network_rate(size) / sources)
        if config.starts_per_server is not None and not group_s:
            rate = min(rate, config.starts_per_server * len(live) * piece * SECOND / self._pangu.heartbeat.every)
        return Repair(rate, copy_s, rate / disks_rate, group_s)

    def _network_rate(self, size: Size) -> float:
        network = self._scenario.cluster.network
        cluster = self._scenario.cluster
        if not isinstance(network, TreeNetwork) or cluster.racks == 1:
            return size.nic_rate
        racks = cluster.racks * len(size.disks) / cluster.server_count
        uplinks = racks * bytes_per_s(network.uplink) if network.uplink else size.nic_rate / network.oversubscription
        return min(size.nic_rate, uplinks, bytes_per_s(network.core) if network.core else math.inf)

    def _client_busy(self, size: Size, years: float) -> float:
        work_s = math.fsum(accesses * size.seek_s + rate / size.disk_rate for accesses, rate in self._demands)
        return min(_MAX_BUSY, work_s * math.pow(1 + self._plan.growth.load_ratio, years) / int(size.disks.sum()))

    def predict(self, units: int, years: float) -> dict[str, float]:
        """Return the decimal logarithm of each figure that has a closed form, by metric; the nines as they are.

        The incidents and :data:`LATENCY` are right only up to a factor, which a simulation must give.
        """
        size = self.size(units)
        repair = self.repair(units, years)
        data_bytes = self.data_bytes(years)
        fill = data_bytes / self._scheme.data_share_ratio / size.raw_bytes
        waits_s = (self._pangu.heartbeat.timeout + self._pangu.repair.delay) / SECOND
        busy = min(_MAX_BUSY, self._client_busy(size, years) + repair.busy_ratio / 2)
        figures = {AT_RISK: waits_s + fill * size.largest_bytes / repair.rate, LATENCY: 1 / (1 - busy)}
        logs = {name: math.log10(value) for name, value in figures.items()}
        if not (lost := self._lost_ratio(size, repair, fill, has_spare=self.has_spare(units))):
            return logs
        nines = -math.log10(lost)
        lost_bytes = math.log10(lost * data_bytes)
        of_incidents = {"durability.any_loss_ratio": lost_bytes, "durability.mttdl_s": -lost_bytes}
        return logs | of_incidents | {NINES: nines, "durability.lost_bytes": lost_bytes}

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
            if fault.kind in ("machine-loss", "disk-fail", "disk-wiped")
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
