"""Sampling rounds: when the agents read their metrics, and how their samples are batched.

Machines are spread over :data:`TURNS` rounds in the first half of each interval, so that messages do not all arrive at
once. If nothing can delay or lose them, a round's messages to one subscriber travel as one *batch*: a single simulation
event, regardless of the number of machines. The samples, their order and the machines' resource counters are the same as
with individual messages.

Batching loses some accuracy: batched messages neither queue at NICs nor delay other messages (half a microsecond each at
10 Gbit/s); the whole batch arrives when its last message would; and it bypasses Kuafu's counters and permission guard. An
agent sends its messages individually if it is paused, all its cores are busy, or its network path is impaired.
"""

from collections.abc import Sequence
from typing import Protocol

from feitian_sim.hardware import Machine
from feitian_sim.hardware.network.network import Network
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Kuafu
from feitian_sim.shennong.messages import Samples

#: Rounds in each interval. Source: own choice: of 5,000 machines, some 300 read at one time.
TURNS = 16

#: Sample messages that are due, each with the address of its subscriber.
Notes = Sequence[tuple[str, Samples]]


class Reporter(Protocol):
    """Interface through which the sampling scheduler drives a monitoring agent."""

    machine: Machine

    @property
    def owner(self) -> Owner:
        """The agent's process."""
        ...

    def read(self) -> tuple[Notes, int]:
        """Read all metrics; returns the messages that are due, and the CPU time that reading takes."""
        ...

    def send(self, notes: Notes, cpu_ns: int) -> None:
        """Spend ``cpu_ns`` of CPU time on reading the metrics, then send the messages individually."""
        ...

    def charge(self, notes: Notes, cpu_ns: int) -> None:
        """Charge the machine for the CPU time of reading metrics and for messages delivered in a batch."""
        ...


class Receiver(Protocol):
    """Interface through which a subscriber receives batches of samples."""

    machine: Machine

    def listens(self) -> bool:
        """Return whether the subscriber's process is running and can handle messages immediately."""
        ...

    def take_batch(self, notes: Sequence[Samples]) -> None:
        """Receive the sample messages of many machines."""
        ...


class Rounds:
    """Schedules the agents' metric sampling in staggered slots. ``batched``: deliver a slot's samples together."""

    def __init__(self, sim: Simulation, kuafu: Kuafu, network: Network, inspect_ns: int, *, batched: bool) -> None:
        self._sim = sim
        self._kuafu = kuafu
        self._network = network
        self._inspect_ns = inspect_ns
        self._batched = batched
        #: The subscribers of the cell by address.
        self.receivers: dict[str, Receiver] = {}
        self._turns: list[dict[Reporter, None]] = [{} for _ in range(TURNS)]
        # Paused agents that read as soon as they resume: once, however long the pause is.
        self._late: dict[Reporter, None] = {}
        # In a network without faults, the message delay from each rack to each address.
        self._ways_ns: dict[tuple[int, str], int] = {}
        # Whether the next instant of a round is planned.
        self._is_planned = [False] * TURNS

    @property
    def interval(self) -> int:
        """The index of the current sampling interval, counted from time 0."""
        return self._sim.now // self._inspect_ns

    def join(self, agent: Reporter, turn: int) -> None:
        """Add an agent to time slot ``turn`` of each sampling interval."""
        if not self._is_planned[turn]:
            self._plan(turn)
        self._turns[turn][agent] = None

    def leave(self, agent: Reporter, turn: int) -> None:
        """Remove an agent from time slot ``turn`` of each sampling interval."""
        self._turns[turn].pop(agent, None)
        self._late.pop(agent, None)

    def _plan(self, turn: int) -> None:
        phase_ns = self._inspect_ns * (turn + 1) // (2 * TURNS + 2)
        now_ns = self._sim.now
        next_ns = phase_ns + ((now_ns - phase_ns) // self._inspect_ns + 1) * self._inspect_ns
        self._is_planned[turn] = True
        self._sim.call_at(next_ns, self._read, turn)

    def _read(self, turn: int) -> None:
        agents = list(self._turns[turn])
        self._is_planned[turn] = False
        if not agents:
            return
        self._plan(turn)
        batches: dict[str, list[Samples]] = {}
        lag_ns = 0
        self._ways_ns.clear()
        open_to = {
            address: receiver for address, receiver in self.receivers.items() if self._batched and receiver.listens()
        }
        for agent in agents:
            if agent.owner.paused:
                if agent not in self._late:
                    self._late[agent] = None
                    agent.owner.run(self._read_late, agent)
                continue
            notes, cpu_ns = agent.read()
            way_ns = self._compute_longest_delay_ns(agent.machine, notes, open_to)
            if way_ns < 0:
                agent.send(notes, cpu_ns)
                continue
            agent.charge(notes, cpu_ns)
            lag_ns = max(lag_ns, cpu_ns + way_ns)
            for address, samples in notes:
                batches.setdefault(address, []).append(samples)
        for address, batch in batches.items():
            self._sim.call_later(lag_ns, open_to[address].take_batch, batch)

    def _read_late(self, agent: Reporter) -> None:
        """Take and send the reading that an agent missed while it was paused."""
        del self._late[agent]
        agent.send(*agent.read())

    def _compute_longest_delay_ns(self, machine: Machine, notes: Notes, open_to: dict[str, Receiver]) -> int:
        """Return the longest network delay of the messages, or -1 if they might be queued or lost."""
        if not self._batched or machine.cpu.busy >= machine.cpu.cores:
            return -1
        longest_ns = 0
        is_fault_free = self._network.is_fault_free and not self._network.affects_messages
        for address, _ in notes:
            way_ns = self._ways_ns.get((machine.rack, address), 0) if is_fault_free else 0
            if not way_ns:
                receiver = open_to.get(address)
                way_ns = self._kuafu.clean_path_ns(machine, receiver.machine) if receiver is not None else 0
                if not way_ns:
                    return -1
                self._ways_ns[machine.rack, address] = way_ns
            longest_ns = max(longest_ns, way_ns)
        return longest_ns
