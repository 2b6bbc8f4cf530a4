"""Per-machine monitoring agent (S2), which sends metric samples and events to subscribers.

1. The agent registers with the master, and again after each failover. The reply lists all subscriptions, and the agent
   keeps one feed for each (:meth:`AgentServer.take`).
2. Once in each sampling interval (:mod:`.rounds`), it reads each subscribed metric from its machine's Inspector
   (:meth:`AgentServer.read`).
3. Each feed aggregates the readings of its period into one numbered message of samples (:mod:`.feeds`).
4. The agent sends that message straight to the subscriber, and does not wait for an answer: lost samples stay lost.

An event from a local process is different: the agent repeats it until each subscriber has answered.
"""

from collections.abc import Sequence
from fnmatch import fnmatchcase
from functools import partial

from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Owner
from feitian_sim.kuafu import IncomingCall
from feitian_sim.kuafu.messages import wire_bytes
from feitian_sim.runtime.heartbeats import Heartbeats
from feitian_sim.runtime.registration import ObservedLeader, WorkerRegistration
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.shennong.facts import Followed, SamplesSent
from feitian_sim.shennong.feeds import Feed
from feitian_sim.shennong.inspector import Inspector, Reader
from feitian_sim.shennong.messages import (
    MAY_NOTIFY,
    Ack,
    Beat,
    Event,
    Hello,
    Samples,
    Subscription,
    SubscriptionList,
    Taken,
)
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.places import selects
from feitian_sim.shennong.ports import AGENT_PORT, AGENT_ROLE
from feitian_sim.shennong.rounds import TURNS, Notes
from feitian_sim.shennong.series import Reporting

CALL_NS = 2 * SECOND
_LONGEST_PAUSE_NS = 60 * SECOND


class AgentServer:
    """Monitoring agent of one machine, across restarts. ``number``: its index among the monitored machines."""

    def __init__(
        self,
        parts: MonitoringContext,
        machine: Machine,
        number: int,
        leader: ObservedLeader,
    ) -> None:
        self.sim = parts.sim
        self.machine = machine
        self.number = number
        self._config = parts.config
        self._rounds = parts.rounds
        self._costs = parts.costs
        self._masters = parts.masters
        self._leader = leader
        #: Set before the first start.
        self.heartbeats: Heartbeats | None = None
        self.process = parts.process(machine, AGENT_ROLE, AGENT_PORT)
        self.process.on_start.append(self._start)
        self.process.serve(SubscriptionList, self._on_subscriptions, MAY_NOTIFY)
        self.process.serve(Event, self._on_event, MAY_NOTIFY)
        self.daemon = self.process.daemon
        #: Made when all processes of the machine are hosted there.
        self.inspector: Inspector
        # In which round of an interval it reads.
        self._turn = int(parts.sim.stream("shennong.agent", machine.name).uniform() * TURNS)

    def _start(self) -> None:
        self._epoch = self._version = 0
        self._feeds: dict[str, Feed] = {}
        # Messages sent, by subscription name. The count outlives a feed, since a subscriber drops numbers it has seen.
        self._sent: dict[str, int] = {}
        self._readers: dict[str, Reader] = {}
        self._rounds.join(self, self._turn)
        self.owner.on_death(partial(self._rounds.leave, self, self._turn))
        assert self.heartbeats is not None, "its heartbeats were not set"
        directory = self._masters.create_directory(self.machine)
        self.registration = WorkerRegistration(self.process, self, directory, self._leader, self.heartbeats, CALL_NS)
        self.registration.start()

    # Samples

    def read(self) -> tuple[Notes, int]:
        """Read each metric once. Return the messages of the feeds whose period ends, and the CPU time in nanoseconds."""
        now_ns = self.sim.now
        interval = self._rounds.interval
        reading = {metric: reader.read(now_ns) for metric, reader in self._readers.items()}
        notes = []
        for name, feed in self._feeds.items():
            values = feed.add_reading(reading, interval)
            if values:
                number = self._sent.get(name, 0) + 1
                self._sent[name] = number
                clock_ns = self.machine.clock.wall_ns
                samples = Samples(self.number, self.incarnation, name, number, clock_ns, values, now_ns)
                notes.append((feed.subscription.address, samples))
        return notes, self._config.read_cpu * sum(map(len, reading.values()))

    def send(self, notes: Notes, cpu_ns: int) -> None:
        """Spend ``cpu_ns`` on the machine's CPU, then send each message to its subscriber."""
        self.machine.cpu.submit(cpu_ns, self.owner, self._send, notes, cpu_ns)

    def _send(self, notes: Notes, cpu_ns: int) -> None:
        self._count(notes, cpu_ns)
        for address, samples in notes:
            self.process.endpoint.notify(address, samples)

    def charge(self, notes: Notes, cpu_ns: int) -> None:
        """Charge the machine for the reading and for messages that travel in a batch, in place of :meth:`send`."""
        account = self.machine.account
        assert account is not None, "machines that are watched keep accounts"
        account.charge_work(AGENT_ROLE, cpu_ns, self._count(notes, cpu_ns))

    def _count(self, notes: Notes, cpu_ns: int) -> list[int]:
        """Add the messages to the monitoring cost totals, and return the size of each in bytes."""
        self._costs.cpu_ns += cpu_ns
        sizes = [wire_bytes(samples) for _, samples in notes]
        for (_, samples), size_bytes in zip(notes, sizes, strict=True):
            self._costs.record_sent(len(samples.values), size_bytes)
        if self.sim.facts.wants(SamplesSent):
            for _, samples in notes:
                self.sim.emit(SamplesSent(self.machine.name, self.incarnation, samples.subscription, samples.number))
        return sizes

    # Subscriptions

    def take(self, update: SubscriptionList) -> bool:
        """Replace the agent's subscriptions with ``update``. Return False, changing nothing, if they are stale."""
        if (update.epoch, update.version) < (self._epoch, self._version):
            return False
        self._epoch, self._version = update.epoch, update.version
        wanted = {subscription.name: subscription for subscription in update.subscriptions}
        for name, feed in list(self._feeds.items()):
            if wanted.get(name) != feed.subscription:
                feed.is_followed = False
                del self._feeds[name]
        for name, subscription in wanted.items():
            if name not in self._feeds:
                self._feeds[name] = self._create_feed(subscription)
        metrics = dict.fromkeys(wanted.metric for feed in self._feeds.values() for wanted in feed.subscription.wanted)
        self._readers = {metric: self._readers.get(metric) or self.inspector.create_reader(metric) for metric in metrics}
        if self.sim.facts.wants(Followed):
            names = ",".join(feed.subscription.name for feed in self._feeds.values())
            self.sim.emit(Followed(self.machine.name, self.incarnation, update.epoch, update.version, names))
        return True

    def _on_subscriptions(self, call: IncomingCall) -> None:
        self.take(call.message)
        call.reply(Taken())

    def _create_feed(self, subscription: Subscription) -> Feed:
        places = []
        for wanted in subscription.wanted:
            names = self.inspector.list_subjects(wanted.metric)
            chosen = [place for place, name in enumerate(names) if selects(wanted.where, name)]
            places.append(None if len(chosen) == len(names) else chosen)
        return Feed(subscription, places, max(1, subscription.period_ns // self._config.inspect))

    @property
    def subscriptions(self) -> tuple[Subscription, ...]:
        """The subscriptions for which this agent currently sends samples and events."""
        return tuple(feed.subscription for feed in self._feeds.values())

    # Registration with the master

    def build_hello(self) -> Hello:
        """Return the registration message for the master."""
        return Hello(self.machine.name, self.incarnation)

    def accept_registration(self, reply: SubscriptionList) -> int:
        """Apply the subscriptions in the master's registration reply. Return its epoch, or 0 if it is stale."""
        return reply.epoch if self.take(reply) else 0

    def heartbeat(self) -> Beat:
        """Return the heartbeat message for the master."""
        return Beat(self.machine.name, self.incarnation)

    def accept_heartbeat_reply(self, reply: Ack) -> int:
        """The master's epoch, or 0 if the agent must re-register."""
        return reply.epoch

    @property
    def incarnation(self) -> int:
        """The number of times that the agent has started."""
        return self.daemon.incarnation

    @property
    def owner(self) -> Owner:
        """The agent's process."""
        return self.process.owner

    # Events

    def _on_event(self, call: IncomingCall) -> None:
        """Forward an event from a local process to the subscribers whose patterns match its name."""
        event: Event = call.message
        for feed in self._feeds.values():
            if any(fnmatchcase(event.name, pattern) for pattern in feed.subscription.events):
                self._forward(feed, event)
        call.reply(Taken())

    def _forward(self, feed: Feed, event: Event) -> None:
        notify = partial(self.process.endpoint.call, feed.subscription.address, event, CALL_NS)
        follows = partial(getattr, feed, "is_followed")
        send_until_answered(self.process.owner, notify, SECOND, is_needed=follows, longest_pause_ns=_LONGEST_PAUSE_NS)


def build_reporting(agents: Sequence[AgentServer]) -> Reporting:
    """Build the registry of the entities (machines, disks, processes) that these agents monitor."""
    places = [(agent.machine.name, agent.machine.rack_name) for agent in agents]
    kinds = [agent.machine.kind for agent in agents]
    return Reporting(places, lambda number, metric: agents[number].inspector.list_subjects(metric), kinds)
