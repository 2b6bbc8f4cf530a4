"""Bulk transfers as fluid flows: each runs at its max-min fair rate until all its bytes are delivered.

A flow crosses links (NICs, uplinks, disks). It takes its share of them from the instant at which its first byte arrives:
after the propagation latency of its path. SimGrid's flows do the same (Velho et al., "On the validity of flow-level TCP
network models for grid and cloud simulations", ACM TOMACS 2013). Adding the latency at the end instead would cost one
more event for each flow, and failures while the last byte is in flight would need a rule of their own. A flow from or to
a disk also waits until that disk has reached its data (:mod:`feitian_sim.hardware.disk.queue`).

Whenever flows start or end, or links change, all rates are solved once for that instant. With ``network.rate_delay`` they
are solved once for all flows that start or end within this time. Until then no flow starts moving, and the others keep
their rates, so that no link carries more than it can. A flow whose rate changed gets its remaining bytes updated and a
new finish time. A flow that cannot progress (one of its links is down, an end is unreachable) stalls and fails after
``stall_timeout``.

The seeks of a hard disk to the parts of a transfer are a flow too, of the bytes that the head could transfer meanwhile.
Seeks between streams lower the head's capacity, but do not make these seeks longer. So the solver gets their bytes
divided by the same factor.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any, Protocol, get_args

from feitian_sim.hardware.flows import rates
from feitian_sim.hardware.flows.arrays import NEVER
from feitian_sim.hardware.flows.slots import Slots
from feitian_sim.hardware.network.config import FatTreeNetwork, TreeNetwork
from feitian_sim.hardware.network.links import Links
from feitian_sim.hardware.network.topology import CORE, NIC, RACK, ZONE
from feitian_sim.hardware.sharing import SharedLink, SharedNetworkLink, SharingConfig, StallBudget, TrafficClass
from feitian_sim.hardware.turns import FULL, rescale_time
from feitian_sim.kernel import LATE, Owner, Simulation, Timer
from feitian_sim.kernel.portable_math import sum_sequentially

#: What bulk transfers have done on links: the bytes carried, and the energy that these took, in femtojoules.
Carried = tuple[int, int]
_Sums = defaultdict[str, list[int]]


class Flow:
    """A bulk transfer. ``number`` is its sequence number among all flows of the simulation."""

    __slots__ = (
        "_engine",
        "_on_done",
        "_on_fail",
        "arrival_ns",
        "disks_ready_ns",
        "final_bytes",
        "holds",
        "is_seeking",
        "limit_bytes_per_s",
        "machines",
        "number",
        "on_end",
        "owner",
        "path",
        "place",
        "ready_ns",
        "served",
        "shared",
        "size_bytes",
        "size_factor",
        "slot",
        "stall",
        "start_ns",
        "streams",
        "traffic_class",
    )

    def __init__(
        self,
        engine: FlowEngine,
        number: int,
        path: tuple[int, ...],
        machines: tuple[Any, ...],
        size_bytes: int,
        owner: Owner | None,
        on_done: Callable[[Flow], object],
        on_fail: Callable[[Flow, str], object],
    ) -> None:
        self._engine = engine
        self.number = number
        #: Links between the machines in order, then links of disks.
        self.path = path
        #: The machines that the flow connects, from the source to the last target.
        self.machines = machines
        self.size_bytes = size_bytes
        self.owner = owner
        self._on_done = engine.sim.wrap_continuation(on_done)
        self._on_fail = on_fail
        self.start_ns = engine.sim.now
        self.slot = -1
        #: The bytes that it had carried when it ended or failed.
        self.final_bytes = 0
        self.traffic_class: TrafficClass = "normal"
        #: Where its read starts, if it can continue the previous request of the disk.
        self.place: tuple[int, int] | None = None
        #: How much it counts as a stream on its disks (:func:`feitian_sim.hardware.disk.timing.weigh_stream`).
        self.streams = 0.0
        #: Whether it stands for seeks. Its path is then the head of one disk.
        self.is_seeking = False
        #: Its bytes for each of those that the solver has for it.
        self.size_factor = 1.0
        #: The number of disks that it still waits for, and the earliest time of its first byte.
        self.holds = self.ready_ns = 0
        #: That time is the latest of these: when its path lets it start, and when each disk does, by the disk's link.
        self.arrival_ns = 0
        self.disks_ready_ns: dict[int, int] = {}
        #: The disks that queue it, each with its link, and its rate limit apart from them.
        self.served: Sequence[tuple[Any, int]] = ()
        self.limit_bytes_per_s = 0.0
        #: The links on its path where small requests may meet it.
        self.shared: list[SharedLink] = []
        self.stall: Timer | None = None
        #: An observer, called when the flow has ended for any reason. It must not schedule anything.
        self.on_end: Callable[[], object] | None = None

    def build_cause_label(self) -> tuple[str, ...]:
        """Return the label that identifies this transfer in a causal chain."""
        return ("transfer", *(machine.name for machine in self.machines))

    @property
    def active(self) -> bool:
        """Whether it has neither ended nor failed."""
        return self.slot >= 0

    @property
    def rate_bytes_per_s(self) -> float:
        """The flow's current rate in bytes per second; 0 if it is not active."""
        return self._engine.get_rate(self.slot) if self.active else 0.0

    @property
    def cap_bytes_per_s(self) -> float:
        """Its rate limit, while it is active; may be infinite."""
        return self._engine.cap_of(self.slot)

    @property
    def carried_bytes(self) -> int:
        """The bytes that it has carried until now; reading changes nothing."""
        return self._engine.compute_carried_bytes(self) if self.active else self.final_bytes

    def cancel(self) -> None:
        """End the flow without calling back. Does no harm when it has ended.

        A dead owner's flow ends only by :meth:`on_owner_died`: while the owner's generators are closed nothing can be
        scheduled.
        """
        if self.active and (self.owner is None or self.owner.alive):
            self._engine.drop(self)
            self._notify_observer()

    def on_owner_died(self) -> None:
        """End the flow because its owner died."""
        if self.active:
            self._engine.drop(self)
            self._notify_observer()

    def _notify_observer(self) -> None:
        on_end = self.on_end
        self.on_end = None
        if on_end is not None:
            on_end()

    def notify_done(self) -> None:
        """Notify the process that started the flow that all bytes are delivered."""
        self._notify_observer()
        if self.owner is None or self.owner.deferred is None:
            self._on_done(self)
        else:
            self.owner.run(self._on_done, self)

    def notify_failed(self, reason: str) -> None:
        """Notify the process that started the flow that the flow has failed."""
        self._notify_observer()
        if self.owner is None or self.owner.deferred is None:
            self._on_fail(self, reason)
        else:
            self.owner.run(self._on_fail, self, reason)


class Accounting(Protocol):
    """Observer of flows, which is notified of the start and end of each."""

    def on_flow_started(self, flow: Flow) -> None:
        """A flow has started."""
        ...

    def on_flow_ended(self, flow: Flow) -> None:
        """A flow is about to end."""
        ...


class FlowEngine:
    """Runs all bulk transfers of one network, keeping their state in arrays that the rate solver reads."""

    def __init__(
        self, sim: Simulation, links: Links, config: TreeNetwork | FatTreeNetwork, sharing: SharingConfig | None
    ) -> None:
        self.sim = sim
        self._links = links
        self._sharing = sharing
        #: Weight of a transfer by its class.
        self.weights = {name: sharing.compute_weight(name) if sharing else 1.0 for name in get_args(TrafficClass)}
        #: Links on which small requests may meet bulk transfers, each from its first flow on.
        self.shared: dict[int, SharedLink] = {}
        #: Those of them that are not disks.
        self.shared_network: dict[int, SharedNetworkLink] = {}
        # By slot, for the flows that small requests have stalled.
        self._stall_budgets: dict[int, StallBudget] = {}
        #: Number of solves so far: the rates are the same until the next.
        self.solves = 0
        self._stall_ns = config.stall_timeout
        self._delay_ns = config.rate_delay
        self._flows: dict[int, Flow] = {}
        self._next_number = 0
        self._timer: Timer | None = None
        # Whether a solve at the end of this instant is scheduled, and the one after ``rate_delay``.
        self._solving = False
        self._later: Timer | None = None
        self._stalled: dict[int, Flow] = {}
        # Bytes that flows have carried until they ended, and their energy, by class of link.
        self._carried: _Sums = defaultdict(lambda: [0, 0])
        # The bytes that are not yet in these sums, by link.
        self._sent: defaultdict[int, int] = defaultdict(int)
        #: Notified of the start and end of every flow, where accounts are kept.
        self.accounting: Accounting | None = None
        #: The same for background flows only.
        self.background: Accounting | None = None
        #: By link: the time that the bytes of ended flows have taken of it, at its capacity when they ended.
        self.busy_s: defaultdict[int, float] = defaultdict(float)
        #: Called for every flow that has delivered all its bytes, where invariants need that.
        self.on_delivered: Callable[[Flow], object] | None = None
        self._slots = Slots()
        # Slots of flows whose first byte has arrived, in that order, each with its number in it.
        self._moving: dict[int, int] = {}
        self._turns = 0
        # Slots of flows that started and ended since the last solve.
        self._started: dict[int, None] = {}
        self._ended: list[int] = []
        # Flows whose first byte is in flight, by its time of arrival.
        self._coming: dict[int, list[Flow]] = {}
        # The streams on the heads of hard disks, and the heads that the next solve must adapt to them.
        self._streams: defaultdict[int, float] = defaultdict(float)
        self._changed_heads: dict[int, None] = {}
        # By head: the moving flows that stand for seeks.
        self._seeking: defaultdict[int, dict[Flow, None]] = defaultdict(dict)
        self._whole = False
        # With ``rate_delay``: the slots of all flows that may finish until this time, unless rates are solved before.
        self._soon: list[int] = []
        self._soon_ns = -1

    def start(
        self,
        path: tuple[int, ...],
        machines: tuple[Any, ...],
        size_bytes: int,
        cap_bytes_per_s: float,
        weight: float,
        owner: Owner | None,
        on_done: Callable[[Flow], object],
        on_fail: Callable[[Flow, str], object],
        *,
        blocked: bool,
        traffic_class: TrafficClass = "normal",
        holds: int = 0,
        streams: float = 0.0,
        is_seeking: bool = False,
    ) -> Flow:
        """Start a flow; its rate is computed when its first byte arrives, after all other events at that time.

        ``weight``: its share relative to other flows of its traffic class. ``holds``: the number of :meth:`release` calls
        that it waits for.
        """
        flow = Flow(self, self._next_number, path, machines, size_bytes, owner, on_done, on_fail)
        self._next_number += 1
        sim, links = self.sim, self._links
        # Suppressed while a dying process is closed, which sends nothing any more.
        if sim.is_suppressed or (owner is not None and not owner.alive):
            return flow
        weight *= self.weights[traffic_class]
        flow.slot = self._slots.take(path, float(size_bytes), weight, cap_bytes_per_s, sim.now)
        self._flows[flow.slot] = flow
        flow.traffic_class, flow.streams = traffic_class, streams
        flow.is_seeking = is_seeking
        if self.accounting is not None:
            self.accounting.on_flow_started(flow)
        if traffic_class == "background" and self.background is not None:
            self.background.on_flow_started(flow)
        if blocked:
            self._slots.limit(flow.slot, 0.0)
        if owner is not None:
            owner.on_death(flow.on_owner_died)
        way_ns = links.compute_propagation_ns(path)
        if links.delay_ns:
            way_ns += links.sum_fault_delays_ns(path)
        if holds:
            flow.holds = holds
            flow.ready_ns = flow.arrival_ns = sim.now + way_ns
        elif way_ns:
            self._await(flow, sim.now + way_ns)
        else:
            self._enqueue_flow(flow)
            self._on_flows_changed()
        return flow

    def release(self, flow: Flow, link: int, delay_ns: int) -> None:
        """Record that the disk of ``link`` is ready for a flow in ``delay_ns``; the flow starts once all are ready."""
        flow.holds -= 1
        ready_ns = flow.disks_ready_ns[link] = self.sim.now + delay_ns
        flow.ready_ns = max(flow.ready_ns, ready_ns)
        if not flow.holds and flow.active:
            self._await(flow, flow.ready_ns)

    def rescale_disk(self, links: Collection[int], ratio: float, find_cap: Callable[[Flow], float]) -> None:
        """Let the rest of the positioning and of the turns on a disk's ``links`` take ``ratio`` times as long.

        ``find_cap`` returns the new rate limit of a flow that the disk serves.
        """
        now_ns = self.sim.now
        requests = self._links.last_requests
        for link in links:
            if link in requests:
                start_ns, end_ns, weight = requests[link]
                requests[link] = rescale_time(start_ns, now_ns, ratio), rescale_time(end_ns, now_ns, ratio), weight
            if link in self.shared:
                self.shared[link].rescale(now_ns, ratio)
                for slot in self._stall_budgets.keys() & self.shared[link].flows:
                    self._stall_budgets[slot] = StallBudget(now_ns)
        for slot, flow in self._flows.items():
            for _, link in flow.served:
                if link in links:
                    self._slots.set_own_cap(slot, find_cap(flow))
                    self._rescale_positioning(flow, link, ratio)
        self.solve_all_soon()

    def _rescale_positioning(self, flow: Flow, link: int, ratio: float) -> None:
        now_ns = self.sim.now
        if flow.disks_ready_ns.get(link, 0) <= now_ns:
            return
        flow.disks_ready_ns[link] = rescale_time(flow.disks_ready_ns[link], now_ns, ratio)
        before_ns = flow.ready_ns
        flow.ready_ns = max(flow.arrival_ns, *flow.disks_ready_ns.values())
        if not flow.holds and flow.ready_ns != before_ns:
            self._coming[before_ns].remove(flow)
            self._await(flow, flow.ready_ns)

    def extend(self, flow: Flow, links: tuple[int, ...]) -> None:
        """Add links to the path of a flow that has not started to move."""
        flow.path += links
        self._slots.reroute(flow.slot, flow.path)
        self.solve_all_soon()

    def count_bytes(self, link_class: str, size_bytes: int) -> None:
        """Count bytes that a class of links has carried outside any flow."""
        self._carried[link_class][0] += size_bytes

    @property
    def count(self) -> int:
        """The number of flows started so far, which is also the next flow's number."""
        return self._next_number

    def recheck(self, blocked: Callable[[tuple[Any, ...]], bool], path_now: Callable[[Flow], tuple[int, ...]]) -> None:
        """Update each flow's path and blocked state after a change in connectivity."""
        for slot, flow in self._flows.items():
            self._slots.limit(slot, 0.0 if blocked(flow.machines) else self._slots.own_cap[slot])
            path = path_now(flow)
            if path != flow.path:
                flow.path = path
                self._slots.reroute(slot, path)
                if slot in self._moving:
                    self._register_again(flow)
        self.solve_all_soon()

    def share(self, link: int) -> None:
        """Register the moving flows on a link that they share with messages from now on."""
        for slot in self._moving:
            if link in self._flows[slot].path:
                self._register_again(self._flows[slot])

    def _register_again(self, flow: Flow) -> None:
        while flow.shared:
            flow.shared.pop().leave(flow.slot, self.sum_progress((flow.slot,)))
        self._register(flow)
        for link in flow.path:
            if link in self.shared_network:
                self.shared_network[link].restart(self.sim.now)

    def solve_all_soon(self) -> None:
        """After a link change, schedule a recomputation of all flow rates at the end of the current timestamp."""
        self._whole = self._slots.must_relist = True
        self.solve_soon()

    def solve_soon(self) -> None:
        """Schedule a rate computation at the end of the current timestamp, unless one is already scheduled."""
        if not self._solving and (self._flows or self._ended) and not self.sim.is_suppressed:
            self._solving = True
            self.sim.call_with_priority(LATE, 0, self._solve)

    def drop(self, flow: Flow) -> None:
        """Remove a flow that was cancelled or has failed."""
        self._remove(flow, self.compute_carried_bytes(flow))

    def _remove(self, flow: Flow, sent: int) -> None:
        self._count(self._sent, self.busy_s, flow, sent)
        if flow.traffic_class == "background" and self.background is not None:
            self.background.on_flow_ended(flow)
        if self.accounting is not None:
            self.accounting.on_flow_ended(flow)
        slot, flow.slot = flow.slot, -1
        flow.final_bytes = sent
        del self._flows[slot]
        for shared in flow.shared:
            shared.leave(slot, sent)
        self._stall_budgets.pop(slot, None)
        if flow.owner is not None:
            flow.owner.forget_death(flow.on_owner_died)
        if self._moving.pop(slot, None) is None:
            # None of its bytes had arrived, so it took nothing from other flows.
            self._slots.release(slot)
            return
        self._slots.stop(slot)
        if flow.streams:
            self._add_streams(flow, -flow.streams)
        elif flow.is_seeking:
            del self._seeking[flow.path[0]][flow]
        if slot in self._started:
            del self._started[slot]
            self._slots.release(slot)
        else:
            # The solver must see which rate is freed before another flow may have its slot.
            self._ended.append(slot)
        if flow.stall is not None:
            self._clear_stall(flow, slot)
        self._on_flows_changed()

    def _on_flows_changed(self) -> None:
        """Schedule a rate computation, now or after ``rate_delay``, because flows have started or ended."""
        if not self._delay_ns:
            self.solve_soon()
        elif self._later is None and not self.sim.is_suppressed:
            self._later = self.sim.start_timer(self._delay_ns, self._solve)

    def sum_carried(self) -> dict[str, Carried]:
        """Bytes carried so far by each class of link, and their energy; reading changes nothing."""
        self._add_by_class(self._carried, self._sent)
        self._sent.clear()
        carried: _Sums = defaultdict(lambda: [0, 0], {name: list(sums) for name, sums in self._carried.items()})
        self._add_by_class(carried, self._count_in_flight(defaultdict(float)))
        return {name: (sent, used) for name, (sent, used) in carried.items()}

    def measure_busy_s(self) -> defaultdict[int, float]:
        """A copy of :attr:`busy_s` that includes the flows in flight."""
        busy_s = self.busy_s.copy()
        self._count_in_flight(busy_s)
        return busy_s

    def _count_in_flight(self, busy_s: defaultdict[int, float]) -> dict[int, int]:
        """Add the time that active flows have taken of each link to ``busy_s``; return their bytes by link."""
        by_link: defaultdict[int, int] = defaultdict(int)
        for flow in self._flows.values():
            self._count(by_link, busy_s, flow, self.compute_carried_bytes(flow))
        return by_link

    def _count(self, by_link: defaultdict[int, int], busy_s: defaultdict[int, float], flow: Flow, sent: int) -> None:
        capacities = self._links.capacities
        for link in flow.path:
            by_link[link] += sent
            if capacity := capacities[link] * flow.size_factor or self._links.get_nominal_bytes_per_s(link):
                busy_s[link] += sent / capacity

    def _add_by_class(self, carried: _Sums, by_link: dict[int, int]) -> None:
        classes, energy = self._links.classes, self._links.byte_femtojoules
        for link, sent in by_link.items():
            sums = carried[classes[link]]
            sums[0] += sent
            sums[1] += sent * energy[link]

    def cap_of(self, slot: int) -> float:
        """Rate limit of the flow in a slot, bytes per second."""
        return self._slots.own_cap[slot]

    def link_rates(self) -> dict[int, float]:
        """The present rates of all flows on each link, added up in the order of the flows."""
        rates: dict[int, float] = {}
        for slot, flow in self._flows.items():
            rate = self.get_rate(slot)
            for link in flow.path:
                rates[link] = rates.get(link, 0.0) + rate
        return rates

    def get_rate(self, slot: int) -> float:
        """Present rate of the flow in a slot, bytes per second."""
        return self._slots.get_rate(slot)

    def load_of(self, link: int, slots: Iterable[int]) -> tuple[float, float]:
        """Return the total rate of the flows in ``slots`` and the capacity of ``link``, in bytes per second."""
        return sum_sequentially(map(self._slots.rates.__getitem__, slots)), self._links.capacities[link]

    def sum_seek_rates(self, link: int) -> float:
        """Return the total rate of the flows that stand for seeks on ``link``, in bytes per second."""
        return sum_sequentially([self.get_rate(flow.slot) for flow in self._seeking.get(link, ())])

    def estimate_last_finish_ns(self, link: int, slots: Collection[int]) -> int:
        """Estimate when the last flow on a link ends, assuming that remaining flows reuse the freed bandwidth.

        Rates are recomputed first if flows have started or ended at the current simulated time.
        """
        if (self._ended or self._started) and not self._delay_ns:
            self._solve()
        finish_ns, now_ns = self._slots.finish_ns, self.sim.now
        last_ns = int(max(map(finish_ns.__getitem__, slots)))
        rate, capacity = self.load_of(link, slots)
        if len(slots) == 1 or last_ns == NEVER or rate < FULL * capacity:
            return last_ns
        return now_ns + int(sum_sequentially(self.get_rate(slot) * (finish_ns[slot] - now_ns) for slot in slots) / rate)

    def stall_budget(self, slot: int) -> StallBudget:
        """Return the bound on the stalls of the moving flow in ``slot``."""
        budget = self._stall_budgets.get(slot)
        if budget is None:
            flow = self._flows[slot]
            budget = self._stall_budgets[slot] = StallBudget(max(flow.start_ns, flow.ready_ns))
        return budget

    def set_back(self, slot: int, duration_ns: int) -> None:
        """Pause the flow in ``slot`` for ``duration_ns``; this may cause one extra rate computation."""
        self._slots.set_back(slot, duration_ns)

    def sum_progress(self, slots: Iterable[int]) -> float:
        """Return the bytes that the flows in ``slots`` have carried, less all that :meth:`set_back` has taken."""
        flows, remaining, now_ns = self._flows, self._slots.compute_remaining_bytes, self.sim.now
        return sum_sequentially([flows[slot].size_bytes - remaining(slot, now_ns) for slot in slots])

    def compute_carried_bytes(self, flow: Flow) -> int:
        """Bytes that an active flow has carried until now; reading changes nothing."""
        left_bytes = round(self._slots.compute_remaining_bytes(flow.slot, self.sim.now) * flow.size_factor)
        return flow.size_bytes - max(0, min(flow.size_bytes, left_bytes))

    def _await(self, flow: Flow, through_ns: int) -> None:
        """Schedule a flow to start moving at ``through_ns``, in the same event that computes the rates."""
        coming = self._coming.get(through_ns)
        if coming is None:
            coming = self._coming[through_ns] = []
            self.sim.call_with_priority(LATE, through_ns - self.sim.now, self._let_in)
        coming.append(flow)

    def _let_in(self) -> None:
        for flow in self._coming.pop(self.sim.now):
            if flow.slot >= 0:
                self._enqueue_flow(flow)
        if self._started and self._delay_ns:
            self._on_flows_changed()
        elif self._started and not self._solving:
            self._solve()

    def _enqueue_flow(self, flow: Flow) -> None:
        """Hand a flow to the next solve, and register it on the links that it shares with small requests."""
        slot = flow.slot
        self._moving[slot] = self._turns
        self._turns += 1
        self._started[slot] = None
        self._register(flow)
        if flow.streams:
            self._add_streams(flow, flow.streams)
        elif flow.is_seeking:
            self._seeking[flow.path[0]][flow] = None
            self._scale_seeks(flow)

    def _scale_seeks(self, flow: Flow) -> None:
        """Make up for the present slowdown between streams on the head that seeks for ``flow``."""
        slowdown = self._links.get_stream_slowdown(flow.path[0])
        if slowdown != flow.size_factor:
            self._slots.scale_remaining(flow.slot, flow.size_factor / slowdown, self.sim.now)
            flow.size_factor = slowdown

    def _add_streams(self, flow: Flow, streams: float) -> None:
        for link in filter(self._links.stream_seek_ns.__contains__, flow.path):
            before = self._streams[link]
            self._streams[link] = before + streams
            if before > 1.0 or before + streams > 1.0:
                self._changed_heads[link] = None

    def _register(self, flow: Flow) -> None:
        if self._sharing is None:
            return
        pieces, now_ns = self._links.piece_bytes, self.sim.now
        for link in flow.path:
            if pieces[link]:
                shared = self.shared.get(link)
                if shared is None and self._links.classes[link] in (NIC, RACK, CORE, ZONE):
                    shared = SharedNetworkLink(self, link, pieces[link], self._sharing)
                    self.shared[link] = self.shared_network[link] = shared
                elif shared is None:
                    shared = self.shared[link] = SharedLink(self, link, pieces[link], self._sharing)
                shared.enter(flow.slot, flow.traffic_class, flow.size_bytes, now_ns)
                flow.shared.append(shared)

    def _solve(self) -> None:
        self._solving = False
        self.solves += 1
        if self._timer is not None:
            self._timer.cancel()
        if self._later is not None:
            self._later.cancel()
        self._timer = self._later = None
        self._soon_ns = -1
        while self._changed_heads:
            link, _ = self._changed_heads.popitem()
            self._links.set_streams(link, self._streams[link])
            for flow in self._seeking.get(link, ()):
                self._scale_seeks(flow)
        slots = self._slots
        still, _ = rates.update(
            slots.prepare_net(self._links.capacity, self._links.max_capacity),
            self._moving,
            self._started,
            self._ended,
            self._whole,
            slots.must_relist,
            self.sim.now,
        )
        self._whole = slots.must_relist = False
        for slot in self._ended:
            slots.release(slot)
        self._ended.clear()
        if self._links.last_requests:
            self._charge_requests()
        self._started.clear()
        if still or self._stalled:
            self._watch_stalls()
        earliest_ns = slots.find_next_finish_ns(self._moving)
        if earliest_ns != NEVER:
            self._timer = self.sim.start_timer(earliest_ns - self.sim.now, self._end_due)

    def _charge_requests(self) -> None:
        """Make the flows that have just started share their disks with the small requests in service.

        On a hard disk, only seeks need this: transfers have passed its queue.
        """
        requests = self._links.last_requests
        heads = self._links.heads
        for slot in self._started:
            flow = self._flows[slot]
            for link in flow.path:
                if link in requests and link in self.shared and (flow.is_seeking or link not in heads):
                    start_ns, end_ns, weight = requests.pop(link)
                    self.shared[link].charge_rest(max(start_ns, self.sim.now), end_ns, weight)

    def _end_due(self) -> None:
        self._timer = None
        due = self._list_due_with_delay() if self._delay_ns else self._slots.list_due(self._moving, self.sim.now)
        for flow in [self._flows[slot] for slot in due]:
            if flow.slot >= 0:
                self._slots.finish_exactly(flow.slot)
                self._remove(flow, flow.size_bytes)
                if self.on_delivered is not None:
                    self.on_delivered(flow)
                flow.notify_done()
        if not self._delay_ns:
            self.solve_soon()
        elif self._timer is None:
            # Others may end before the next solve.
            next_ns = self._find_next_finish_ns()
            if next_ns != NEVER:
                self._timer = self.sim.start_timer(next_ns - self.sim.now, self._end_due)

    def _list_due_with_delay(self) -> list[int]:
        """Return the slots of the flows that have finished by now, in start order.

        With ``rate_delay``, many flows end between two rate computations; only the first of them triggers a scan of all
        flows.
        """
        slots, now_ns = self._slots, self.sim.now
        if now_ns > self._soon_ns:
            self._soon_ns = now_ns + self._delay_ns
            self._soon = slots.list_due(self._moving, self._soon_ns)
        finish_ns = slots.finish_ns
        return [slot for slot in self._soon if finish_ns[slot] <= now_ns and slot in self._flows]

    def _find_next_finish_ns(self) -> int:
        """Return the earliest finish time of any flow; it cannot move earlier until rates are recomputed."""
        self._soon = [slot for slot in self._soon if slot in self._flows]
        next_ns: int = min(map(self._slots.finish_ns.__getitem__, self._soon), default=NEVER)
        return next_ns if next_ns <= self._soon_ns else self._slots.find_next_finish_ns(self._moving)

    def _watch_stalls(self) -> None:
        for slot, flow in list(self._stalled.items()):
            if self._slots.get_rate(slot) > 0.0:
                self._clear_stall(flow, slot)
        for slot in self._slots.list_stalled(self._moving):
            flow = self._flows[slot]
            if flow.stall is None:
                flow.stall = self.sim.start_timer(self._stall_ns, self._give_up, flow)
                self._stalled[slot] = flow

    def _clear_stall(self, flow: Flow, slot: int) -> None:
        if flow.stall is not None:
            flow.stall.cancel()
            flow.stall = None
            self._stalled.pop(slot, None)

    def _give_up(self, flow: Flow) -> None:
        self.drop(flow)
        down = [machine for machine in flow.machines if not machine.up]
        cut = [self._links.names[link] for link in flow.path if not self._links.is_up(link)]
        if down:
            self.sim.blame(f"{down[0].name} is down")
        elif cut:
            self.sim.blame(f"{cut[0]} is cut")
        flow.notify_failed("stalled")
