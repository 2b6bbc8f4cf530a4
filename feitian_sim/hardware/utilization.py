"""Utilisation: the used share of the capacity of each resource, and the busiest one of each type.

Busy time is integrated as the work is done. The measured time starts at the end of the warm-up or when the first
load has finished its set-up, whichever is later.
It leaves out the *pauses*, in which every load is complete or has yet to start. A resource counts only while it
exists: hardware while it is in service, and a pool of threads or vCPUs while its process or VM lives.
"""

import math
from array import array
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from feitian_sim.hardware.absences import Absences
from feitian_sim.hardware.facts import Busiest, Metered
from feitian_sim.hardware.network.links import THROTTLE
from feitian_sim.hardware.network.topology import CORE, NIC, RACK, ZONE
from feitian_sim.kernel import SECOND, LoadComplete
from feitian_sim.kernel.measures.metric import Floats
from feitian_sim.kernel.measures.unfinished import LoadPeriod

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter
    from feitian_sim.hardware.disk.disk import Disk


#: The channel of totals that are no resource's busy time: costs and counts.
_TOTAL = -1
#: The channel of the time in which a device was out of service. It has no type of resource.
_ABSENT = -2
#: The channel of the time in which a resource of software existed.
_LIFETIME = -3
#: A smaller share of the measured time is an error of rounding.
_ROUNDING = 1e-9
_LINK_TYPES = {NIC: "nic", RACK: "uplink", CORE: "core", ZONE: "zone_link"}
_OF_CLIENTS = "client_"
#: In the name of the link for the disks of a rack, which the bundles of a shuffle use as one.
_RACK_DISKS = "/shuffle/"

_BusySeconds = dict[tuple[str, str, int], float]


class _Summary(NamedTuple):
    """The busiest resource of a type, its utilisation, and the mean utilisation of the type."""

    resource: str
    busy_ratio: float
    mean_ratio: float


class Utilization:
    """Finds the busiest resources of a data centre.

    A model without messages gives the busy seconds of links by ``by_link()``, of RPC threads by ``by_proxy(machine)``,
    and by ``spare_s()`` the part of each disk's busy seconds that used no capacity (:attr:`.DiskQueue.spare_ns`).
    """

    def __init__(
        self,
        datacenter: DataCenter,
        by_link: Callable[[], defaultdict[int, float]] | None = None,
        by_proxy: Callable[[int], float] | None = None,
        spare_s: Callable[[], Mapping[str, float]] = dict,
    ) -> None:
        #: Whether the busy seconds are estimated from a sample of the requests.
        self.is_sampled = False
        self._spare_s = spare_s
        self._has_messages = by_link is None
        self._by_proxy = by_proxy
        self._by_link = by_link or datacenter.network.link_busy_now_s
        self._datacenter = datacenter
        self._absences = Absences(datacenter, lambda: datacenter.sim.now)
        # The measured time and the busy seconds at the start of the measurement.
        self._since_ns = 0
        self._before_s: _BusySeconds = {}
        # By time, the measured time and the busy seconds of the channels known then, in the order of ``_channels``.
        self._marks: dict[int, tuple[int, array[float]]] = {}
        self._channels: dict[tuple[str, str, int], None] = {}
        # The start of each load that is not complete, and the periods of those that are.
        self._starts_ns: dict[str, int] = {}
        self._periods: list[LoadPeriod] = []
        # The loads that report the end of their set-up, and have not done so yet.
        self._preparing: set[str] = set()
        # When each of the others has ended its set-up.
        self._ready_ns: dict[str, int] = {}
        # During a pause, the reading at its start; and the time and busy seconds of the pauses that have ended.
        self._paused: tuple[int, _BusySeconds] | None = None
        self._idle_ns = 0
        self._idle_s: _BusySeconds = {}

    def follow(self, starts_ns: Mapping[str, int], preparing: Collection[str] = ()) -> None:
        """Pause while none of these loads is active.

        The caller must :meth:`resume` at each of their starts, and call :meth:`end_setup` for those in ``preparing``.
        """
        self._preparing = set(preparing)
        self._starts_ns = dict(starts_ns)
        if self._datacenter.sim.facts.wants(Busiest):
            self._datacenter.sim.facts.subscribe(LoadComplete, self._note_complete)

    def end_setup(self, load: str) -> None:
        """Restart the measurement if ``load`` is the first to issue requests, and does so later than its ``start``."""
        sim = self._datacenter.sim
        due = {name for name, start_ns in self._starts_ns.items() if start_ns < sim.now}
        if due and due <= self._preparing and not self._periods and sim.facts.wants(Busiest):
            self.reset()
        if load in self._preparing:
            self._preparing.remove(load)
            self._ready_ns[load] = sim.now

    def _note_complete(self, _time_ns: int, complete: LoadComplete) -> None:
        if complete.load not in self._starts_ns:
            return
        self._periods.append(LoadPeriod(complete.load, self._starts_ns.pop(complete.load), complete.end_ns))
        end_ns = max(period.until_ns for period in self._periods)
        is_idle = all(start_ns > end_ns for start_ns in self._starts_ns.values())
        # If the loads leave no time to measure, the rest of the run is measured.
        if is_idle and (self._starts_ns or end_ns - self._idle_ns > self._since_ns):
            self._paused = self._read(end_ns)

    def resume(self) -> None:
        """End the pause, if there is one."""
        if self._paused is not None:
            (measured_ns, busy_s), now_ns = self._paused, self._datacenter.sim.now
            self._idle_s = {
                channel: total_s - busy_s.get(channel, 0.0) for channel, total_s in self._measure_busy_s(now_ns).items()
            }
            self._idle_ns, self._paused = now_ns - measured_ns, None

    def _read(self, time_ns: int) -> tuple[int, _BusySeconds]:
        """Return the time and the busy seconds up to ``time_ns``, both without pauses."""
        if self._paused is not None:
            return self._paused
        busy_s = self._measure_busy_s(time_ns)
        for channel, idle_s in self._idle_s.items():
            busy_s[channel] -= idle_s
        return time_ns - self._idle_ns, busy_s

    def mark(self) -> None:
        """Remember the busy times, because the warm-up may turn out to end now."""
        now_ns = self._datacenter.sim.now
        measured_ns, busy_s = self._read(now_ns)
        self._channels.update(dict.fromkeys(busy_s))
        self._marks[now_ns] = measured_ns, array("d", [busy_s.get(channel, 0.0) for channel in self._channels])

    def emit_since(self, warmup_ns: int) -> None:
        """Emit the busiest resources again, measured from the :meth:`mark` nearest to ``warmup_ns``."""
        since_ns, busy_s = self._marks[min(self._marks, key=lambda time_ns: abs(time_ns - warmup_ns))]
        if since_ns >= self._since_ns:
            self._since_ns = since_ns
            self._before_s = dict(zip(self._channels, busy_s, strict=False))
        self.emit(with_idle=True)

    def reset(self) -> None:
        """Restart the measurement at the end of the warm-up. If all loads are complete, it covers the rest of the run."""
        if not self._starts_ns:
            self.resume()
        self._since_ns, self._before_s = self._read(self._datacenter.sim.now)

    def emit_periods(self) -> None:
        """Emit the period of each load, at the end of the run."""
        sim = self._datacenter.sim
        for period in (*self._periods, *(LoadPeriod(*start, sim.now) for start in self._starts_ns.items())):
            from_ns = max(period.from_ns, self._ready_ns.get(period.load, 0))
            sim.emit(LoadPeriod(period.load, from_ns, period.until_ns))

    def emit(self, *, with_idle: bool = False) -> None:
        """Emit the busiest resource of each type that has worked after the warm-up or, ``with_idle``, ever."""
        sim = self._datacenter.sim
        if not sim.facts.wants(Busiest):
            return
        measured_ns, totals_s = self._read(sim.now)
        if measured_ns <= self._since_ns:
            return
        measured_s = (measured_ns - self._since_ns) / SECOND
        growth_s = {key: total_s - self._before_s.get(key, 0.0) for key, total_s in totals_s.items()}
        # By type and name: the busy share of the measured time, and the channel that has it.
        ratios: defaultdict[str, dict[str, float]] = defaultdict(dict)
        channels: dict[tuple[str, str], int] = {}
        absent_ratios: defaultdict[str, dict[str, float]] = defaultdict(dict)
        worked: dict[str, None] = {}
        for key, time_s in growth_s.items():
            resource_type, name, channel = key
            ratio = max(0.0, time_s) / measured_s
            if channel == _ABSENT:
                absent_ratios[resource_type][name] = ratio
            elif channel == _LIFETIME:
                absent_ratios[resource_type][name] = 1 - ratio
            elif channel != _TOTAL:
                if ratio > ratios[resource_type].get(name, -1.0):
                    ratios[resource_type][name] = ratio
                    channels[resource_type, name] = channel
                if ratio or (with_idle and totals_s[key]):
                    worked[resource_type] = None
        found = {}
        for resource_type in worked:
            absent = absent_ratios.get(resource_type) or absent_ratios[""]
            found[resource_type] = _summarize(
                self._datacenter, resource_type, ratios[resource_type], absent, is_sampled=self.is_sampled
            )
        for uplink, nic in (("uplink", "nic"), ("client_uplink", "client_nic")):
            if uplink not in found or nic not in found:
                continue
            # An uplink that is as fast as its NICs together can seem busier than all of them only by rounding.
            if channels[uplink, found[uplink].resource] not in self._datacenter.network.links.contended:
                found[uplink] = found[uplink]._replace(busy_ratio=min(found[uplink].busy_ratio, found[nic].busy_ratio))
        if "uplink" in found and "nic" in found and found["uplink"].resource in self._datacenter.config.unknown_racks:
            excess_ratio = found["uplink"].busy_ratio - found["nic"].busy_ratio
            if excess_ratio <= _ROUNDING:
                # Unless the scenario makes it slower, the uplink of an unknown rack only repeats the NIC of its machine.
                del found["uplink"]
        for resource_type, (name, highest, mean_ratio) in found.items():
            # Messages are counted when they are queued, so their excess is served after the measurement. A model without
            # messages counts served work: its excess is rounding, or else an error that must show.
            is_capped = self._has_messages or math.isclose(highest, 1.0, rel_tol=1e-6)
            busy_ratio = min(1.0, highest) if is_capped else highest
            sim.emit(Busiest(resource_type, name, busy_ratio, min(busy_ratio, mean_ratio)))
        sim.emit(Metered("measured", measured_s))
        self._emit_totals(growth_s)

    def _emit_totals(self, growth_s: _BusySeconds) -> None:
        """Emit the growth of each meter, summed over its resources."""
        sums: defaultdict[str, float] = defaultdict(float)
        for (meter, _, channel), growth in growth_s.items():
            if channel not in (_ABSENT, _LIFETIME):
                sums[meter] += growth
        for meter, total in sums.items():
            self._datacenter.sim.emit(Metered(meter, max(0.0, total)))

    def _read_meters(self) -> Iterator[tuple[tuple[str, str, int], float]]:
        """Yield the totals that the software has metered. A meter without the name of a resource is not one."""
        sim = self._datacenter.sim
        for (resource_type, name), (capacity, meter) in sim.meters.items():
            yield (resource_type, name, 0 if name else _TOTAL), meter.total / capacity / SECOND
        for (resource_type, name), lifetime in sim.lifetimes.items():
            yield (resource_type, name, _LIFETIME), lifetime.total / SECOND
        for (cost, name), cost_ns in sim.costs_ns.items():
            yield (cost, name, _TOTAL), cost_ns / SECOND
        for name, count in sim.counts.items():
            yield (name, "", _TOTAL), count

    def _measure_busy_s(self, time_ns: int) -> _BusySeconds:
        """Return the busy seconds so far by (resource type, name, channel).

        A channel is, for example, one direction of a link. For a pool of cores or threads the value is the mean per
        server.
        """
        datacenter = self._datacenter
        network = datacenter.network
        by_link = self._by_link()
        busy_seconds: defaultdict[tuple[str, str, int], float] = defaultdict(float)
        spare_s = self._spare_s()
        for key, total in self._read_meters():
            busy_seconds[key] += total
        for name, absent_ns in self._absences.measure_ns(time_ns).items():
            busy_seconds["", name, _ABSENT] = absent_ns / SECOND
        for machine in (*datacenter.machines, *datacenter.client_machines):
            sent_ns, received_ns, thread_ns = network.messenger.get_busy_ns(machine)
            if sent_ns or received_ns:
                up, down = network.topology.pairs[f"{machine.name}/nic"]
                by_link[up] += sent_ns / SECOND
                by_link[down] += received_ns / SECOND
                busy_seconds["proxy", machine.name, 0] = thread_ns / SECOND
            elif self._by_proxy is not None:
                busy_seconds["proxy", machine.name, 0] = self._by_proxy(machine.index)
            if machine.cpu.power is not None:
                busy_seconds["cpu", machine.name, 0] = machine.cpu.power.busy_ns / SECOND
            for disk in machine.disks:
                bulk_s = max(by_link.get(link, 0.0) for link in (*disk.read_links, *disk.write_links))
                if bulk_s or disk.queue_busy_ns or disk.scrub_share:
                    # The time of other work includes the scrubbing that continues meanwhile.
                    work_s = bulk_s + (disk.queue_busy_ns - disk.queue.spare_ns) / SECOND - spare_s.get(disk.name, 0.0)
                    if self._has_messages and work_s:
                        _add_disk_costs(busy_seconds, disk, by_link)
                    busy_seconds["disk", disk.name, 0] = work_s + disk.scrub_share * (time_ns / SECOND - work_s)
        for link, busy_s in by_link.items():
            link_type, name = _identify_link(datacenter, link)
            if link_type:
                busy_seconds[link_type, name, link] = busy_s
            if link_type == "disk":
                busy_seconds["disk.read", name, _TOTAL] = busy_s
        return busy_seconds


def measure_link_busy_s(datacenter: DataCenter) -> Floats:
    """Return the seconds that flows, messages and disk accesses have taken of each link so far: float64[links]."""
    network = datacenter.network
    busy_s = np.zeros(len(network.links.names))
    by_link = network.link_busy_now_s()
    busy_s[list(by_link)] = list(by_link.values())
    for machine in (*datacenter.machines, *datacenter.client_machines):
        sent_ns, received_ns, _ = network.messenger.get_busy_ns(machine)
        up, down = network.topology.pairs[f"{machine.name}/nic"]
        busy_s[up] += sent_ns / SECOND
        busy_s[down] += received_ns / SECOND
        for disk in machine.disks:
            if queued_ns := disk.queue_busy_ns - disk.queue.spare_ns:
                busy_s[[*disk.read_links, *disk.write_links]] += queued_ns / SECOND
    return busy_s


def summarize_links(
    datacenter: DataCenter, ratios: Floats, absent_ratios: Mapping[str, float]
) -> Iterator[tuple[str, float, float]]:
    """Yield each used type of the servers' disks, links and throttles with its mean and its highest utilisation.

    ``ratios``: that of each link. A device counts with its busier direction.
    ``absent_ratios``: by device, the share of the same time in which it was out of service.
    """
    by_type: defaultdict[str, dict[str, float]] = defaultdict(dict)
    disks = {
        link: disk.name
        for machine in datacenter.machines
        for disk in machine.disks
        for link in (*disk.read_links, *disk.write_links)
    }
    for link in np.flatnonzero(ratios).tolist():
        if link in disks:
            link_type, name = "disk", disks[link]
        elif datacenter.network.links.classes[link] == THROTTLE:
            link_type, name = THROTTLE, datacenter.network.links.names[link]
        else:
            link_type, name = _identify_link(datacenter, link)
        if link_type and not link_type.startswith(_OF_CLIENTS):
            by_type[link_type][name] = max(ratios.item(link), by_type[link_type].get(name, 0.0))
    for link_type, by_name in by_type.items():
        summary = _summarize(datacenter, link_type, by_name, absent_ratios)
        yield link_type, min(summary.busy_ratio, summary.mean_ratio), summary.busy_ratio


def _identify_link(datacenter: DataCenter, link: int) -> tuple[str, str]:
    """Return the type and the name of the resource of a link. The type is empty for the link of a single disk."""
    network = datacenter.network
    link_type = _LINK_TYPES.get(network.links.classes[link])
    name = network.links.names[link]
    if link_type is None:
        return "disk" if _RACK_DISKS in name else "", name
    if name.startswith(f"{datacenter.client_rack.name}/"):
        link_type = _OF_CLIENTS + link_type
    elif link_type != "nic" and network.topology.has_choice:
        link_type = "fabric"
    return link_type, name.removesuffix("/up").removesuffix("/down").removesuffix("/nic").removesuffix("/uplink")


def _summarize(
    datacenter: DataCenter,
    resource_type: str,
    ratios: Mapping[str, float],
    absent_ratios: Mapping[str, float],
    *,
    is_sampled: bool = False,
) -> _Summary:
    """Return the utilisation of a type of resource over the time in which each resource existed.

    Both mappings have shares of the whole measured time, by name. ``ratios`` may omit idle hardware.
    A sample has too few requests for a device that existed only briefly: the noisiest such device would be the busiest.
    So if the work ``is_sampled``, the time in which a device was absent counts with the mean of its type.
    """
    names = _list_devices(datacenter, resource_type) or list(ratios)
    single = [ratio for name, ratio in ratios.items() if _RACK_DISKS not in name]
    of_racks = [ratio for name, ratio in ratios.items() if _RACK_DISKS in name]
    count = max(len(single), len(names))
    mean_ratio = math.fsum(single) / count + math.fsum(of_racks) / len(datacenter.racks)
    absent_ratio = math.fsum(absent_ratios.get(name, 0.0) for name in names) / count
    mean_while_present = _exclude_absence(mean_ratio, absent_ratio)
    if is_sampled:
        by_name = {name: ratio + absent_ratios.get(name, 0.0) * mean_while_present for name, ratio in ratios.items()}
    else:
        by_name = {name: _exclude_absence(ratio, absent_ratios.get(name, 0.0)) for name, ratio in ratios.items()}
    busiest = max(by_name, key=by_name.__getitem__)
    return _Summary(busiest, by_name[busiest], mean_while_present)


def _exclude_absence(busy_ratio: float, absent_ratio: float) -> float:
    """Convert a busy share of the measured time into one of the time in which the resource existed."""
    present_ratio = 1 - absent_ratio
    if busy_ratio > 1 or present_ratio <= _ROUNDING:
        return busy_ratio
    # Work is counted when it is queued, so a resource that has gone may not have served all of it.
    return min(1.0, busy_ratio / present_ratio)


def _list_devices(datacenter: DataCenter, resource_type: str) -> list[str]:
    """Return the names of all devices of a type, if idle ones have no meter."""
    if resource_type == "disk":
        return [disk.name for machine in datacenter.machines for disk in machine.disks]
    if resource_type in ("nic", "cpu", THROTTLE):
        return [machine.name for machine in datacenter.machines]
    if resource_type == "uplink":
        return [rack.name for rack in datacenter.racks]
    if resource_type == "client_nic":
        return [machine.name for machine in datacenter.client_machines]
    return []


def _add_disk_costs(totals_s: _BusySeconds, disk: Disk, by_link: Mapping[int, float]) -> None:
    """Add what the time of a disk was spent on to ``totals_s``, which defaults to 0."""
    queue = disk.queue
    read_s = by_link.get(disk.read_link, 0.0)
    write_s = by_link.get(disk.write_link, 0.0)
    commit_ns = queue.commit_ns + disk.bulk_commit_ns
    if commit_ns:
        totals_s["disk.commit", disk.name, _TOTAL] = commit_ns / SECOND
    totals_s["disk.read", disk.name, _TOTAL] = read_s + queue.read_ns / SECOND
    totals_s["disk.write", disk.name, _TOTAL] = write_s + queue.write_ns / SECOND
    totals_s["disk.sync", disk.name, _TOTAL] = queue.sync_ns / SECOND
