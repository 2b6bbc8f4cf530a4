"""Integrates a cell's use of resources over time, and watches its quota groups; for both models."""

from collections.abc import Sequence

from feitian_sim.fuxi.facts import AppSubmitted, MastersLimited, QuotaRestored, QuotaSampled, UsageSampled
from feitian_sim.fuxi.resources import GPU, PHYSICAL, Vector, format_other_gpu_resource
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import SECOND, Simulation

#: A group is below its quota when more than this share of the cell is missing. Less may be one unit that does not fit.
_QUOTA_SLACK = 0.02
#: Fragmentation wastes less than half of a resource. With less demand, requests wait for certain machines.
_MIN_DEMAND_RATIO = 0.5
#: Of one resource: capacity, wanted, planned, obtained, used.
Level = tuple[int, int, int, int, int]


class UsageMeter:
    """The integrals of a cell's levels, one for each of :attr:`places`. ``names``: the names of all resources."""

    def __init__(self, sim: Simulation, names: Sequence[str]) -> None:
        self._sim = sim
        self._names = names
        #: The positions of the resources, without ``gpu-other-than``, which are never scarce.
        self.places = [place for place, name in enumerate(names) if not name.startswith(format_other_gpu_resource(""))]
        # From time 0 until ``_since_ns``, in units times nanoseconds.
        self._integrals = [[0] * 5 for _ in self.places]
        self._since_ns = sim.now
        # Groups that are below their quota: since when, and the number of that unfinished wait.
        self._below_quota: dict[str, tuple[int, int]] = {}
        # The type and name of each resource, and of the one for which requests wait now.
        self._resources = [_name_resource(name) for name in names]
        self._scarce: tuple[str, str] | None = None
        #: The applications that are services. Their requests are reservations: neither use nor a wait of a workload.
        self.services: dict[str, None] = {}
        sim.facts.subscribe(AppSubmitted, self._note_application)

    def _note_application(self, _time_ns: int, submitted: AppSubmitted) -> None:
        if submitted.app_kind == "service":
            self.services[submitted.app] = None

    def integrate(self, levels: Sequence[Level]) -> None:
        """Add ``levels`` for the time since the last call."""
        elapsed_ns = self._sim.now - self._since_ns
        if elapsed_ns:
            self._since_ns = self._sim.now
            for sums, (capacity, wanted, planned, obtained, used) in zip(self._integrals, levels, strict=True):
                sums[0] += capacity * elapsed_ns
                if wanted or used:
                    sums[1] += wanted * elapsed_ns
                    sums[2] += planned * elapsed_ns
                    sums[3] += obtained * elapsed_ns
                    sums[4] += used * elapsed_ns

    def check_quotas(self, scheduler: Scheduler) -> None:
        """Note the quota groups that have fallen below their minimum or have regained it, and what is scarce."""
        scarce = self._find_scarce(scheduler)
        if scarce != self._scarce:
            for resource, level in ((self._scarce, 0), (scarce, 1)):
                if resource is not None:
                    open_meter(self._sim, *resource).set(level)
            open_meter(self._sim, "fuxi.waiting", "").set(int(scarce is not None))
            self._scarce = scarce
        for name, group in scheduler.groups.items():
            if name in self._below_quota or (any(group.wanted) and group.config.minimum):
                self._check_quota(group, scheduler.get_total_capacity())

    def _find_scarce(self, scheduler: Scheduler) -> tuple[str, str] | None:
        """Return the type and name of the resource or quota that waiting requests exceed the most."""
        if not self._has_waiting_jobs(scheduler):
            return ("fuxi_masters", "fuxi_masters") if scheduler.count_unadmitted() else None
        capacity = scheduler.get_total_capacity()
        scarce = None
        highest = _MIN_DEMAND_RATIO
        for place in self.places:
            demand = 0
            is_wanted = False
            for group in scheduler.groups.values():
                own = group.used[place] + group.wanted[place]
                maximum = capacity[place] if group.maximum is None else group.maximum[place]
                # A quota is a share of the resource. One above a half has less to gain than the resource itself.
                if group.wanted[place] and own > maximum and 0 < 2 * maximum <= capacity[place]:
                    own = maximum
                    # The quota limits unless the cluster is too small even for what the quotas allow.
                    if highest <= 1:
                        scarce = "fuxi_quota", group.name
                        highest = 1
                demand += own
                is_wanted |= group.wanted[place] > 0
            if is_wanted and demand > highest * capacity[place] > 0:
                scarce = self._resources[place]
                highest = demand / capacity[place]
        return scarce

    def _has_waiting_jobs(self, scheduler: Scheduler) -> bool:
        if not scheduler.has_waiting or not self.services:
            return scheduler.has_waiting
        return any(app not in self.services for app, *_ in scheduler.list_waiting())

    def _check_quota(self, group: Group, capacity: Vector) -> None:
        share, wanted = _compute_dominant_shares(group, capacity)
        is_below = min(group.config.minimum, wanted) - share > _QUOTA_SLACK
        sim, name = self._sim, group.name
        if is_below and name not in self._below_quota:
            self._below_quota[name] = sim.now, sim.unfinished.start(sim.now, QuotaRestored.kind, name)
        elif not is_below and name in self._below_quota:
            since_ns, number = self._below_quota.pop(name)
            sim.unfinished.end(number)
            if sim.now > since_ns:
                sim.emit(QuotaRestored(name, since_ns))

    def sample(self, levels: Sequence[Level], scheduler: Scheduler | None) -> None:
        """Emit the present ``levels`` with their integrals, and the quota groups of the active ``scheduler``."""
        sim = self._sim
        if sim.facts.wants(UsageSampled):
            self.integrate(levels)
            for place, level, integrals in zip(self.places, levels, self._integrals, strict=True):
                sim.emit(UsageSampled(self._names[place], *level, *[total / SECOND for total in integrals]))
        if scheduler is not None and sim.facts.wants(QuotaSampled):
            for name, group in scheduler.groups.items():
                share, wanted = _compute_dominant_shares(group, scheduler.get_total_capacity())
                sim.emit(QuotaSampled(name, share, group.config.minimum, wanted))
            if scheduler.count_unadmitted() and not scheduler.has_waiting:
                sim.emit(MastersLimited(scheduler.count_unadmitted()))


def _name_resource(dimension: str) -> tuple[str, str]:
    if dimension in (*PHYSICAL, GPU):
        return f"fuxi_{dimension}", f"fuxi_{dimension}"
    return "fuxi_gpu" if dimension.startswith(f"{GPU}.") else "fuxi_virtual", dimension


def _compute_dominant_shares(group: Group, capacity: Vector) -> tuple[float, float]:
    """Return a quota group's dominant resource share now, and if all its pending requests were granted."""
    share = wanted = 0.0
    for used, more, whole in zip(group.used, group.wanted, capacity, strict=True):
        if whole:
            share, wanted = max(share, used / whole), max(wanted, (used + more) / whole)
    return share, wanted
