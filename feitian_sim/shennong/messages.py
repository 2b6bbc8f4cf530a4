"""Messages of Shennong: registrations and subscriptions, samples and events."""

from dataclasses import field

from feitian_sim.kernel import record
from feitian_sim.kuafu import Need
from feitian_sim.shennong.alarms import Alarm

_CELL = "shennong://cell"
#: What the master, agents and subscribers serve to the platform's modules.
MAY_NOTIFY = Need("call", f"{_CELL}/.modules")
#: Permission to query the analysis service.
MAY_QUERY = Need("read", f"{_CELL}/figures")

_HEADER_BYTES = 64
#: Size of a sample on the wire: a value without its name, which follows from the subscription.
_SAMPLE_BYTES = 8
_TEXT_BYTES = 32


@record
class Wanted:
    """One metric of a subscription. The glob ``where`` selects monitored entities by name, machine, rack or role.

    ``aggregate`` says how a period's samples are combined: ``mean``, ``max``, ``min``, ``sum`` or ``last``.
    """

    metric: str
    where: str = "*"
    aggregate: str = "mean"


@record
class Subscription:
    """A named subscription: metrics that are sent each period, and events that are sent at once.

    ``events``: names of events, with * and ?. ``address``: the process that receives them. ``epoch``: the term
    of that process as the leader of its service, 0 for the leader at time 0. It is a fencing token for the master; agents
    ignore it, so it is not compared.
    """

    name: str
    address: str
    period_ns: int
    wanted: tuple[Wanted, ...]
    events: tuple[str, ...] = ()
    epoch: int = field(default=0, compare=False)


@record
class Subscribe:
    """Subscriber to master: store this subscription, replacing any with the same name and no later epoch."""

    subscription: Subscription

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _TEXT_BYTES * (len(self.subscription.wanted) + len(self.subscription.events) + 2)


@record
class Kept:
    """Master to subscriber: the subscription is stored, and the agents are notified."""

    version: int


@record
class Hello:
    """Agent to master: register, after the agent has started or the master has changed."""

    machine: str
    incarnation: int


@record
class Beat:
    """Agent to master: heartbeat."""

    machine: str
    incarnation: int


@record
class Ack:
    """Master to agent: the epoch of the master, or 0 if it does not know the agent."""

    epoch: int


@record
class SubscriptionList:
    """Master to agent: the full list of subscriptions. The highest (``epoch``, ``version``) wins."""

    epoch: int
    version: int
    subscriptions: tuple[Subscription, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        texts = sum(len(subscription.wanted) + len(subscription.events) + 2 for subscription in self.subscriptions)
        return _HEADER_BYTES + _TEXT_BYTES * texts


@record
class Samples:
    """Agent to subscriber: the samples of one period, in the order of the subscription's metrics.

    ``clock_ns``: the machine's wall clock. ``number``: sequence number per agent incarnation and subscription.
    ``taken_ns``: the true simulated time of sampling, used only to measure delivery lag.
    """

    machine: int
    incarnation: int
    subscription: str
    number: int
    clock_ns: int
    values: tuple[float, ...]
    taken_ns: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _SAMPLE_BYTES * len(self.values)


@record
class Event:
    """Process to the agent of its machine, and agent to subscriber: something happened to ``subject``.

    ``source`` and ``number`` identify the event, so that duplicates are dropped.
    """

    name: str
    subject: str
    text: str
    source: str
    number: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + len(self.name) + len(self.subject) + len(self.text)


@record
class Taken:
    """Acknowledgement of a subscription list (:class:`SubscriptionList`) or of an event."""


@record
class QueryMetric:
    """User to analysis service: query a metric over time.

    ``statistic`` is total, mean, largest, p50, p99 or another percentile. ``top`` is how many of the machines, disks or
    processes with the highest means to list in the reply.
    """

    metric: str
    statistic: str = "mean"
    since_ns: int = 0
    until_ns: int = 1 << 62
    top: int = 0


@record
class MetricOverTime:
    """Analysis service to user: a metric's time series, and the top monitored entities with their means."""

    times_ns: tuple[int, ...]
    values: tuple[float, ...]
    top: tuple[tuple[str, float], ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + 2 * _SAMPLE_BYTES * len(self.times_ns) + _TEXT_BYTES * len(self.top)


@record
class ListAlarms:
    """Request to the monitor: list the firing alarms, and which of ``machines`` have no recent samples."""

    machines: tuple[str, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _TEXT_BYTES * len(self.machines)


@record
class AlarmsFiring:
    """Monitor's reply: the firing alarms. ``unmonitored`` lists the requested machines without recent samples."""

    alarms: tuple[Alarm, ...]
    unmonitored: tuple[str, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return _HEADER_BYTES + _TEXT_BYTES * (4 * len(self.alarms) + len(self.unmonitored))
