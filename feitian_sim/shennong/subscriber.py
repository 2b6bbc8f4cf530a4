"""Subscribers: elected services that receive samples and events from the agents.

Subscriptions are named, so a new leader takes over its predecessor's by resubscribing with its own address. The
master rejects requests of earlier epochs, so a deposed leader cannot take them back.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Protocol

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import IncomingCall
from feitian_sim.kuafu.messages import wire_bytes
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.shennong.facts import SamplesCounted, SamplesDropped
from feitian_sim.shennong.messages import MAY_NOTIFY, Event, Samples, Subscribe, Subscription, Taken
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.series import Reporting, SeriesTable

_CALL_NS = 5 * SECOND


class SubscriberTerm(Protocol):
    """State of a subscribing service's replica while it is the elected leader."""

    #: Its samples, by the name of the subscription.
    tables: dict[str, SeriesTable]

    def on_event(self, event: Event) -> None:
        """Handle an event. Duplicates have already been dropped."""
        ...


class Subscriber[Term: SubscriberTerm](ElectedServer[Term]):
    """One replica of a service that subscribes to monitoring data. ``election`` elects the service's leader."""

    def __init__(
        self, parts: MonitoringContext, process: ServerProcess, election: LeaderElection, reporting: Reporting
    ) -> None:
        super().__init__(process, election, "not the elected process of this service")
        self.sim = parts.sim
        self.reporting = reporting
        self.costs = parts.costs
        self._masters = parts.masters
        # Samples arrive in the first half of an interval, and are read this long before its end.
        self._ahead_ns = parts.config.inspect // 4
        # Events already received, by source and number, for deduplication.
        self._events: dict[tuple[str, int], None] = {}
        process.on_start.insert(0, self._receive)
        self.serve(Event, self._on_event, MAY_NOTIFY)

    def _receive(self) -> None:
        self._events.clear()
        self.process.endpoint.subscribe(Samples, self._on_samples, MAY_NOTIFY)

    def create_tables(self, subscriptions: Sequence[Subscription]) -> dict[str, SeriesTable]:
        """Return an empty sample table for each subscription, by name."""
        return {subscription.name: SeriesTable(subscription, self.reporting) for subscription in subscriptions}

    def subscribe(self, term: Term, start: Callable[[SeriesTable], object]) -> None:
        """Send a new leader's subscriptions to the master; as each is stored, call ``start`` with its table."""
        finder = LeaderFinder(self.process.endpoint, self._masters.create_directory(self.machine))
        for table in term.tables.values():
            send_until_answered(
                self.process.owner,
                partial(finder.call, Subscribe(replace(table.subscription, epoch=self.epoch)), _CALL_NS),
                SECOND,
                partial(_on_subscribed, start, table),
                is_needed=lambda: self.term is term,
            )

    def compute_sample_wait_ns(self, period_ns: int) -> int:
        """Return the time until the samples of the current period are complete and can be read."""
        return period_ns - (self.sim.now + self._ahead_ns) % period_ns

    def listens(self) -> bool:
        """See :class:`~feitian_sim.shennong.rounds.Receiver`."""
        reads_all = self.process.daemon.running.understands is None
        return self.term is not None and not self.process.is_paused and reads_all

    def take_batch(self, notes: Sequence[Samples]) -> None:
        """See :class:`~feitian_sim.shennong.rounds.Receiver`."""
        self.process.owner.run(self._take_batch, notes)

    def _take_batch(self, notes: Sequence[Samples]) -> None:
        account = self.machine.account
        assert account is not None, "machines that are watched keep accounts"
        account.received_bytes += sum(map(wire_bytes, notes))
        for samples in notes:
            self._on_samples("", samples)

    def _on_samples(self, _: str, samples: Samples) -> None:
        table = self.term.tables.get(samples.subscription) if self.term is not None else None
        if table is None:
            return
        machine, name, address = self.reporting.machines[samples.machine][0], samples.subscription, self.process.address
        if table.take(samples, self.sim.now, self.machine.clock.wall_ns):
            self.costs.record_arrival(samples)
            self.sim.trace(SamplesCounted, machine, samples.incarnation, name, samples.number, address, samples.taken_ns)
        else:
            self.sim.trace(SamplesDropped, machine, name, address, samples.taken_ns)

    def _on_event(self, term: Term, call: IncomingCall) -> None:
        event: Event = call.message
        if (event.source, event.number) not in self._events:
            self._events[event.source, event.number] = None
            term.on_event(event)
        call.reply(Taken())


def _on_subscribed(start: Callable[[SeriesTable], object], table: SeriesTable, _: object) -> None:
    start(table)
