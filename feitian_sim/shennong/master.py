"""The master of Shennong (S3): one elected process that tracks all agents and subscriptions.

Subscriptions are stored in one Nuwa file before the subscriber gets its reply, so the next master finds each subscription
exactly once. A new master starts serving after it has read the file. The agents then register with it, and receive all
subscriptions in the reply.
"""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import IncomingCall
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.shennong.facts import MasterServing, MasterStopped, Registered, Subscribed
from feitian_sim.shennong.messages import (
    MAY_NOTIFY,
    Ack,
    Beat,
    Hello,
    Kept,
    Subscribe,
    Subscription,
    SubscriptionList,
    Wanted,
)
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.ports import MASTER_PORT, MASTER_ROLE, format_agent_address
from feitian_sim.zhongkui.encoding import decode, encode

SERVICE = "shennong"
ELECTION = "/shennong/masters/"
PATH = "/shennong/subscriptions"
_CALL_NS = 2 * SECOND
_LONGEST_PAUSE_NS = 60 * SECOND


def to_bytes(subscriptions: dict[str, Subscription]) -> bytes:
    """Serialize subscriptions for their file in Nuwa. The default epoch, 0, is omitted."""
    return encode(
        tuple(
            (
                subscription.name,
                subscription.address,
                subscription.period_ns,
                tuple(map(_to_row, subscription.wanted)),
                subscription.events,
                *((subscription.epoch,) if subscription.epoch else ()),
            )
            for subscription in subscriptions.values()
        )
    )


def _to_row(wanted: Wanted) -> tuple[str, str, str]:
    return wanted.metric, wanted.where, wanted.aggregate


def from_bytes(content: bytes) -> dict[str, Subscription]:
    """Deserialize the subscriptions file into subscriptions by name."""
    return {
        name: Subscription(name, address, period_ns, tuple(Wanted(*columns) for columns in wanted), events, *epoch)
        for name, address, period_ns, wanted, events, *epoch in decode(content)
    }


def build_subscribed_fact(subscription: Subscription) -> Subscribed:
    """Build the fact that reports a stored subscription."""
    return Subscribed(
        subscription.name,
        subscription.address,
        ",".join(wanted.metric for wanted in subscription.wanted),
        subscription.period_ns,
    )


class MasterTerm:
    """State of the elected master. ``version`` counts the changes of subscriptions in its term."""

    def __init__(self, epoch: int, subscriptions: dict[str, Subscription]) -> None:
        self.epoch = epoch
        self.version = 1
        self.subscriptions = subscriptions
        #: The incarnation of each machine's agent that has registered.
        self.agents: dict[str, int] = {}
        #: Requests whose subscriptions are not in the file yet.
        self.waiting: list[IncomingCall] = []
        self.is_writing = False

    def list_subscriptions(self) -> SubscriptionList:
        """Return the message that gives an agent all current subscriptions."""
        return SubscriptionList(self.epoch, self.version, tuple(self.subscriptions.values()))


class MasterServer(ElectedServer[MasterTerm]):
    """One replica of the master, across process restarts."""

    def __init__(self, parts: MonitoringContext, machine: Machine) -> None:
        process = parts.process(machine, MASTER_ROLE, MASTER_PORT)
        super().__init__(process, parts.masters, "not the elected master of Shennong")
        #: Called when a term has started or ended.
        self.on_turn: Callable[[], object] = lambda: None
        self._sim = parts.sim
        self.serve(Hello, self._on_hello, MAY_NOTIFY)
        self.serve(Beat, self._on_heartbeat, MAY_NOTIFY)
        self.serve(Subscribe, self._subscribe, MAY_NOTIFY)

    def on_elected(self) -> None:
        """Read the subscriptions, then serve."""
        self._file = VersionedFile(self.client, PATH, version=0)
        if self._sim.now:
            self.read_state(self._file, self._start)
        else:
            # The cell fills in the state from before time 0.
            self.term = MasterTerm(self.epoch, {})

    def _start(self, content: bytes) -> None:
        subscriptions = from_bytes(content)
        self.term = MasterTerm(self.epoch, subscriptions)
        self._sim.emit(MasterServing(self.machine.name, self.epoch, len(subscriptions)))
        self.on_turn()
        self.announce()

    def on_term_ended(self, term: MasterTerm) -> None:
        """Report that this master has stopped serving."""
        self._sim.emit(MasterStopped(self.machine.name, term.epoch))
        self.on_turn()

    # Agents

    def _on_hello(self, term: MasterTerm, call: IncomingCall) -> None:
        hello: Hello = call.message
        term.agents[hello.machine] = max(hello.incarnation, term.agents.get(hello.machine, 0))
        self._sim.emit(Registered(hello.machine, term.epoch))
        call.reply(term.list_subscriptions())

    def _on_heartbeat(self, term: MasterTerm, call: IncomingCall) -> None:
        beat: Beat = call.message
        call.reply(Ack(term.epoch if term.agents.get(beat.machine) == beat.incarnation else 0))

    # Subscriptions

    def _subscribe(self, term: MasterTerm, call: IncomingCall) -> None:
        term.waiting.append(call)
        if not term.is_writing:
            self._write(term)

    def _write(self, term: MasterTerm) -> None:
        """Write all pending subscriptions to Nuwa; requests that arrive meanwhile wait for the next write."""
        waiting, term.waiting = term.waiting, []
        after = dict(term.subscriptions)
        requested: list[IncomingCall] = []
        for call in waiting:
            subscription: Subscription = call.message.subscription
            if subscription.epoch < after.get(subscription.name, subscription).epoch:
                # An earlier attempt may have been stored, and replaced since.
                call.fail_uncertain("a later leader of this service has subscribed")
            else:
                after[subscription.name] = subscription
                requested.append(call)
        if not requested:
            return
        term.is_writing = True

        def on_written(answer: Answer) -> None:
            if self.term is not term:
                return
            if not answer.ok:
                # Another master may have written. Whoever is elected next reads the file again.
                self.step_down()
                return
            term.is_writing = False
            self.keep(term, after, [call.message.subscription for call in requested])
            for call in requested:
                call.reply(Kept(term.version))
            if term.waiting:
                self._write(term)

        self._file.write(to_bytes(after), on_written)

    def keep(self, term: MasterTerm, after: dict[str, Subscription], changed: list[Subscription]) -> None:
        """Apply subscriptions that were just persisted in Nuwa, and notify all agents."""
        term.subscriptions = after
        term.version += 1
        for subscription in changed:
            self._sim.emit(build_subscribed_fact(subscription))
        subscription_list = term.list_subscriptions()
        for machine in term.agents:
            send_until_answered(
                self.process.owner,
                partial(self.process.endpoint.call, format_agent_address(machine), subscription_list, _CALL_NS),
                SECOND,
                is_needed=lambda: self.term is term and term.version == subscription_list.version,
                longest_pause_ns=_LONGEST_PAUSE_NS,
            )
