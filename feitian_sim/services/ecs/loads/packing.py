"""``instance-packing`` load: bin packing of a trace's instance requests onto hosts, one by one.

No service takes part and no simulated time passes: only the placement decisions of the ECS master are made.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from heapq import heappop, heappush

from feitian_sim.fuxi.job.program import format_program_key
from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware.config import MachineConfig
from feitian_sim.hardware.machine_list import read_machines
from feitian_sim.kernel import LoadComplete, ScenarioError, Stream
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from feitian_sim.services.ecs.loads.packing_facts import HostsPacked
from feitian_sim.services.ecs.placement import (
    Capacity,
    HostTable,
    Need,
    Placed,
    PlacementGroup,
    Placer,
    estimate_stranded,
    resolve_policy,
)
from feitian_sim.services.ecs.placement.hosts import CPU, GPU, MEMORY
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.trace_work import emit_work
from feitian_sim.workloads.traces import InstanceRequest, read_requests


class InstancePacking:
    """A running packing load.

    It emits the hosts' utilisation each time another tenth of the cluster's capacity has been requested.
    """

    def __init__(self, config: PackingLoad, name: str) -> None:
        self.config = config
        self.name = name
        self.placed = 0
        self.rejected = 0
        # Instances on each host; hosts with instances, and the peak of that number.
        self._instances: list[int] = []
        self._used = self._peak_used = 0
        # Heap of departures: time, sequence number, and allocation.
        self._leaving: list[tuple[int, int, Placed]] = []

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim = context.sim
        path = context.data_file(config.file)
        reading = read_requests(config.format, path, keep_going=config.on_bad_row == "drop")
        self._requests, self._account = reading.requests, reading.account
        own = context.programs.get(format_program_key(config.policy))
        self._hosts = HostTable(config.oversubscription, context.stream(self.name, "placer", "ties"))
        if config.hosts is None:
            hosts = [(machine.name, machine.rack_name, machine.config) for machine in context.datacenter.machines]
        else:
            listed = read_machines(context.data_file(config.hosts), context.datacenter.config.machine).rows
            hosts = [(host.label or f"host-{number}", "", host.machine) for number, host in enumerate(listed)]
        # Names may follow the position in the list. Hosts of one capacity are interchangeable, so that is the identity.
        counts: Counter[str] = Counter()
        for name, rack, machine_config in hosts:
            capacity = _build_capacity(machine_config)
            kind = f"{capacity.millicores}/{capacity.memory_bytes}/{capacity.gpus}/{capacity.gpu_model}"
            counts[kind] += 1
            self._hosts.add(name, rack, capacity, identity=f"{kind}#{counts[kind]}")
        self._instances = [0] * len(self._hosts)
        self._placer = Placer(
            self._hosts,
            own if own is not None else resolve_policy(config.policy),
            context.stream(self.name, "placer", "choice"),
        )
        self._draws = context.stream(self.name, "requests", "draw")

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        emit_work(self._sim, self.name, self._account)
        self._sim.call_at(self.config.start, self._run)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        there = sum(self._instances)
        return [] if there <= self.placed else [f"load {self.name}: {there} instances are there, of {self.placed}"]

    def _run(self) -> None:
        config, hosts = self.config, self._hosts
        needs = Counter(map(build_need, self._requests))
        # Requests without GPUs would never add up to a share of the hosts' GPUs.
        row = GPU if hosts.capacity[GPU].any() and any(need.gpu_thousandths for need in needs) else CPU
        if config.demand is not None and row == CPU and not any(need.millicores for need in needs):
            raise ScenarioError(f"load {self.name}: no request of {config.file} needs a vCPU, so demand is never reached")
        whole = max(1, int(hosts.capacity[row].sum()))
        self._placer.expect(needs)
        requests = iter(self._requests)
        if config.demand is not None:
            requests = _repeat_forever(self._requests, self._draws, is_shuffled=config.order == "shuffled")
        requested = tenths = 0
        for request in requests:
            need = build_need(request)
            self._place(request, need)
            requested += need.gpu_thousandths if row == GPU else need.millicores
            if 10 * requested >= (tenths + 1) * whole:
                tenths = 10 * requested // whole
                self._emit(10 * tenths)
            if config.demand is not None and requested >= config.demand * whole:
                break
        self._emit(100 * requested // whole, is_end=True)
        self._sim.emit(LoadComplete(self.name, self._sim.now))

    def _place(self, request: InstanceRequest, need: Need) -> None:
        """Release the VMs that ended before this request arrives, then place the requested VM on a host."""
        leaving = self._leaving
        while leaving and leaving[0][0] <= request.arrive_ns:
            placed = heappop(leaving)[2]
            self._placer.free(placed)
            self._instances[placed.host] -= 1
            self._used -= not self._instances[placed.host]
        group = PlacementGroup(request.group, request.at_most_per_host) if request.at_most_per_host else None
        found = self._placer.place(need, group)
        if found is None:
            self.rejected += 1
            return
        self.placed += 1
        self._used += not self._instances[found.host]
        self._instances[found.host] += 1
        self._peak_used = max(self._peak_used, self._used)
        if self.config.demand is None and request.lifetime_ns is not None:
            heappush(leaving, (request.arrive_ns + request.lifetime_ns, self.placed, found))

    def _emit(self, requested_percent: int, *, is_end: bool = False) -> None:
        hosts = self._hosts
        capacity = hosts.capacity.sum(axis=1).tolist()
        sold = (hosts.capacity - hosts.free).sum(axis=1).tolist()
        self._sim.emit(
            HostsPacked(
                self.name, requested_percent, is_end, self.placed, self.rejected, len(hosts), self._used, self._peak_used,
                capacity[CPU], sold[CPU], capacity[MEMORY], sold[MEMORY], capacity[GPU], sold[GPU],
                *estimate_stranded(hosts),
            )
        )  # fmt: skip


def _build_capacity(machine: MachineConfig) -> Capacity:
    return Capacity(machine.cores * MILLICORES, machine.memory, machine.gpus or 0, machine.gpu or "")


def build_need(request: InstanceRequest) -> Need:
    """The resources that the requested instance needs on its host."""
    return Need(request.millicores, request.memory_bytes, request.gpu_thousandths, request.gpu_models)


def _repeat_forever(
    requests: Sequence[InstanceRequest], draws: Stream, *, is_shuffled: bool
) -> Iterator[InstanceRequest]:
    """Yield each request once, then keep sampling the same requests at random forever."""
    if is_shuffled:
        yield from (requests[place] for place in draws.child("order").permutation(len(requests)).tolist())
    else:
        yield from requests
    while True:
        yield draws.choice(requests)
