"""``requests`` load: open-loop arrivals at one machine's CPU cores, which form a queue with c servers.

With Poisson arrivals and exponential service this is M/M/c, whose mean waiting time is known in closed form (Erlang C); a
validation scenario compares the two.
"""

from feitian_sim.hardware.facts import MachineCrashed
from feitian_sim.kernel import Unfinished
from feitian_sim.workloads.arrival import Arrivals
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RequestEnded
from feitian_sim.workloads.hardware.config import RequestsLoad
from feitian_sim.workloads.hardware.facts import RequestServed


class RequestQueue:
    """Submits one stream of CPU requests, and emits a ``hardware.request`` fact for each served request."""

    def __init__(self, config: RequestsLoad, name: str) -> None:
        self.config = config
        self.name = name
        self.arrived = 0
        self.served = 0
        # Arrival times of the requests that have not been served, by number.
        self._open: dict[int, int] = {}
        self._last_lost = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim = context.sim
        self._machine = context.datacenter.machine(self.config.machine or context.datacenter.machines[0].name)
        self._completion = Completion(context, self.name, self._is_over, lambda: not self._open)
        self._sim.final_probes.append(self._emit_open)
        self._sim.facts.subscribe(MachineCrashed, self._on_crash)
        self._owner = context.sim.owner(f"load.{self.name}")
        self._service = context.stream(self.name, "arrivals", "service")
        self._arrivals = Arrivals(
            self.config.arrival,
            self.config.start,
            context.stream(self.name, "arrivals", "arrival"),
            context.curve(self.config),
        )

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._schedule()

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        if self.served <= self.arrived:
            return []
        return [f"load {self.name}: {self.served} requests served, but only {self.arrived} arrived"]

    @property
    def _limit_reached(self) -> bool:
        return self.config.limit is not None and self._arrivals.number >= self.config.limit

    def _is_over(self) -> bool:
        return self._limit_reached or (self.config.stop is not None and self._sim.now >= self.config.stop)

    def _schedule(self) -> None:
        if self._limit_reached:
            return
        time_ns = self._arrivals.advance_to_next_ns(self.config.stop)
        if time_ns is not None:
            self._sim.call_at(time_ns, self._on_arrival)

    def _on_arrival(self) -> None:
        self.arrived += 1
        self._open[self.arrived] = self._sim.now
        service_ns = self.config.service.sample(self._service)
        started_ns = [0]

        def start() -> int:
            started_ns[0] = self._sim.now
            return service_ns

        self._machine.cpu.submit(start, self._owner, self._on_served, self.arrived, started_ns)
        if not self._machine.up:
            self._emit_lost()
        self._schedule()

    def _on_crash(self, _time_ns: int, crash: MachineCrashed) -> None:
        if crash.machine == self._machine.name:
            self._emit_lost()

    def _emit_lost(self) -> None:
        """Report the open requests as failed, each once. For the metrics of waiting they stay unfinished."""
        for number in range(self._last_lost + 1, self.arrived + 1):
            if number in self._open:
                self._sim.emit(RequestEnded(self.name, self._open[number], ok=False, error="the machine is down"))
        self._last_lost = self.arrived

    def _on_served(self, number: int, started_ns: list[int]) -> None:
        self.served += 1
        arrived_ns = self._open.pop(number)
        waited_ns, service_ns = started_ns[0] - arrived_ns, self._sim.now - started_ns[0]
        self._sim.emit(RequestServed(self._machine.name, arrived_ns, waited_ns, service_ns))
        self._sim.emit(RequestEnded(self.name, arrived_ns, ok=True))
        self._completion.check()

    def _emit_open(self) -> None:
        """Report the unfinished requests at the end of the run: lost in a crash, running on a CPU, or queued."""
        on_core, waiting = self._machine.cpu.count_jobs(self._owner)
        lost = len(self._open) - on_core - waiting
        for place, arrived_ns in enumerate(self._open.values()):
            what = "service" if lost <= place < lost + on_core else "wait"
            self._sim.emit(Unfinished(RequestServed.kind, what, "" if place < lost else self.name, arrived_ns, 1))
