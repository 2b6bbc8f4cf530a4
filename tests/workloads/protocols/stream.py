"""Numbered calls, notes and replies in both directions. They are right on TCP: none overtakes another."""

from dataclasses import dataclass
from itertools import count

from feitian_sim import CallFailed, Server, handles
from feitian_sim.operations.controller import Controller


@dataclass
class Numbered:
    """A message of the server that started at ``started_s``. Each failed call of the sender ends a ``session``."""

    started_s: float
    session: int
    number: int


@dataclass
class Call(Numbered):
    """A message that gets a reply, and then a note."""


class Peer(Server):
    """One end of the stream."""

    def start(self):
        """Start a new stream."""
        self.started_s = self.now_s
        self.numbers = count()
        self.session = 0
        self.last = {}
        self.process(self.send())

    def create(self, message_class):
        """Return the next message."""
        return message_class(self.started_s, self.session, next(self.numbers))

    def send(self):
        """Send calls without waiting for their replies."""
        while True:
            yield self.timeout(f"{self.random.uniform() * 60}ms")
            self.process(self.ask())

    def ask(self):
        """Make one call. After a failure, the next may use another connection."""
        try:
            self.receive((yield self.call(self.peer, self.create(Call), timeout="1m")))
        except CallFailed:
            self.session += 1

    @handles(Call)
    def answer(self, call):
        """Reply, and send a note right after that."""
        self.receive(call)
        self.process(self.follow_up())
        return self.create(Numbered)

    def follow_up(self):
        """Send a note."""
        yield self.notify(self.peer, self.create(Numbered))

    @handles(Numbered)
    def receive(self, message):
        """Assert the order."""
        stream = (message.started_s, message.session)
        last = self.last.get(stream, -1)
        assert message.number > last, f"{message} arrives after number {last}"
        self.last[stream] = message.number
        self.shared["received_s"] = self.now_s


class Stream(Controller):
    """Two peers."""

    def setup(self, context):
        """Start the peers."""
        ends = context.datacenter.machines[:2]
        for machine, other in ends, ends[::-1]:
            context.start_server(Peer, machine, "plugin.peer", peer=context.server_address(other, "plugin.peer"))

    def run(self):
        """Assert that the stream flows again after the faults."""
        yield self.sleep("8500ms")
        assert self.now_s - self.shared["received_s"] < 1, "no message has arrived in the last second"
