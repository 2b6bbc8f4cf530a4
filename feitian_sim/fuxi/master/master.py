"""The FuxiMaster's pure state machine: all decisions about applications, machines and resources, with no IO.

:meth:`Master.handle` passes each request to the component that decides it. One job causes these requests (Fuxi,
VLDB 2014, sec. 2 and 3):

1. ``Submit``: the job is saved in Nuwa, and a Tubo is commanded to start its application master (:mod:`.applications`).
2. ``Register`` and ``Demand``: the application master requests resources for its workers (:mod:`.resource_requests`).
   The scheduler grants what is free. Each grant is sent to the machine's Tubo and to the application master.
3. ``MachineUpdates``: a Tubo reports that workers have exited, and the scheduler grants their resources to waiting
   requests (:mod:`.machines`).
4. ``Ended``: the outcome is saved in Nuwa, and the Tubos stop the job's remaining processes.

The inputs are requests, replies to the FuxiMaster's own messages, completed writes and the current time. The outputs are
effects (:mod:`.effects`), which :mod:`.leader_term` executes.

After a failover, the new FuxiMaster starts with the hard (durable) state and grants nothing. It rebuilds its state from
the Tubos that send Hello and the application masters that register, while workers keep running. When all have reported,
or the rebuild times out, it starts the missing application masters and grants again.
"""

from collections.abc import Sequence
from typing import Any

from feitian_sim.fuxi.appmaster.application import Kinds
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.context import MasterContext
from feitian_sim.fuxi.master.drains import Drains
from feitian_sim.fuxi.master.effects import Effect, Reject, Send
from feitian_sim.fuxi.master.hard_records import AppRecord, DisabledRecord, EndRecord, HardRecord, Recovered
from feitian_sim.fuxi.master.machine_blacklist import MachineBlacklist
from feitian_sim.fuxi.master.machines import Machines
from feitian_sim.fuxi.master.resource_requests import ResourceRequests
from feitian_sim.fuxi.messages import (
    NOT_SERVING,
    Ack,
    AwaitDrain,
    BadMachine,
    Beat,
    ChangeMachines,
    Demand,
    Ended,
    GetAppStatus,
    Hello,
    MachineUpdates,
    Register,
    Stop,
    Submit,
)
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.runtime.failure_detector import FailureDetector


class Master:
    """The FuxiMaster's decision logic for one leadership term.

    ``recovered`` is the hard state read at takeover. ``epoch`` increases with every term.
    """

    def __init__(
        self,
        config: FuxiConfig,
        places: Sequence[Place],
        capacities: Sequence[Vector],
        scheduler: Scheduler,
        kinds: Kinds,
        recovered: Recovered,
        epoch: int,
        now_ns: int,
    ) -> None:
        beat = config.heartbeat
        self.context = MasterContext(config, places, capacities, scheduler, epoch)
        self.applications = Applications(self.context, kinds, recovered.numbers)
        self.requests = ResourceRequests(self.context, self.applications)
        detector = FailureDetector(len(places), beat.timeout, beat.scan, now_ns)
        self.machines = Machines(self.context, self.applications, detector, now_ns)
        self.blacklist = MachineBlacklist(self.context)
        self.drains = Drains(self.context, self.applications)
        self._rebuilt_by_ns = now_ns + config.rebuild
        #: Whether its state is rebuilt as far as it will be: only then does it grant.
        self.settled = False
        #: Number of Tubos that had sent Hello by then.
        self.received_at_settling = 0
        self.context.apply(scheduler.hold(True), now_ns)
        self.context.outcomes = {app: (ok, reason) for app, ok, reason in recovered.ended}
        for record in recovered.apps:
            self.applications.recover(record, now_ns)
        self.blacklist.recover(recovered.disabled, recovered.tokens, now_ns)

    # Requests

    def handle(self, ticket: int, message: Any, subject: str, now_ns: int) -> list[Effect]:
        """Handle a request and return the effects. The reply is among them, or is returned by a later call."""
        match message:
            case MachineUpdates():
                self.machines.on_updates(ticket, message, now_ns)
                self.drains.check_one(self.context.machines[self.context.index[message.machine]], now_ns)
            case Demand():
                self.requests.on_demand(ticket, message, now_ns)
            case Beat():
                self.machines.on_heartbeat(ticket, message, now_ns)
            case Register() if (
                not message.epoch and message.attempt > 1 and not self.settled and self.machines.unregistered
            ):
                # Only this answer lists the workers of earlier attempts, so it must be complete. The caller retries.
                self.context.do(Reject(ticket, "not all machines have reported yet"))
            case Register():
                self.requests.on_register(ticket, message, now_ns)
            case Hello():
                self.machines.on_hello(ticket, message, now_ns)
                self.drains.check_one(self.context.machines[self.context.index[message.machine]], now_ns)
            case Submit():
                self.applications.submit(ticket, message, subject, now_ns)
            case GetAppStatus():
                self.applications.reply_status(ticket, message)
            case Ended():
                self.applications.on_app_ended(ticket, message)
            case Stop():
                self._stop(ticket, message, now_ns)
            case BadMachine():
                self.blacklist.on_bad_machine(ticket, message, now_ns)
            case AwaitDrain() if self.settled:
                self.drains.wait(ticket, message)
            case ChangeMachines() if self.settled:
                self.blacklist.change(ticket, message, now_ns)
            case AwaitDrain() | ChangeMachines():
                self.context.do(Reject(ticket, NOT_SERVING))
            case _:
                self.context.do(
                    Reject(ticket, f"the FuxiMaster does not handle messages of type {type(message).__name__}")
                )
        if not self.settled:
            self._check_whether_rebuilt(now_ns)
        return self.context.take()

    def _stop(self, ticket: int, message: Stop, now_ns: int) -> None:
        """Stop an application. If there is none, no later attempt may stop one that has been submitted since."""
        context = self.context
        was_submitted = message.app in context.apps or message.app in context.outcomes
        if was_submitted and not self.blacklist.knows(message.token):
            self.applications.stop(ticket, message, now_ns)
        elif self.settled:
            self.blacklist.reply_durably(ticket, message.token, Ack(context.epoch), now_ns)
        else:
            context.do(Reject(ticket, NOT_SERVING))

    def answer_now(self, ticket: int, message: GetAppStatus | AwaitDrain) -> list[Effect]:
        """Reply now to a request that waits for an application or drain to end, before its call times out."""
        if isinstance(message, AwaitDrain):
            self.drains.answer_now(ticket, message)
        else:
            self.applications.answer_now(ticket, message)
        return self.context.take()

    # Results of writes and watches in Nuwa

    def on_record_saved(self, record: HardRecord, now_ns: int) -> list[Effect]:
        """Handle a record that has become durable in Nuwa, and return the resulting effects."""
        match record:
            case AppRecord():
                self.applications.on_submission_saved(record, now_ns)
            case EndRecord():
                self.applications.on_end_saved(record, now_ns)
            case DisabledRecord():
                self.blacklist.on_saved(record, now_ns)
                self.drains.sync(now_ns)
        return self.context.take()

    def on_record_rejected(self, record: HardRecord, reason: str) -> list[Effect]:
        """Reject a submission whose record can never be written to Nuwa."""
        assert isinstance(record, AppRecord), f"{record} was rejected: {reason}"
        self.applications.on_submission_not_saved(record, reason)
        return self.context.take()

    def on_lock_lost(self, app: str, attempt: int, now_ns: int) -> list[Effect]:
        """Replace a ServiceMaster that neither holds its service's lock nor waits for it."""
        self.applications.on_lock_lost(app, attempt, now_ns)
        if not self.settled:
            self._check_whether_rebuilt(now_ns)
        return self.context.take()

    # Outgoing messages and their replies

    def take_messages(self) -> list[Effect]:
        """Return the messages that can be sent now; call once, after all events with the current timestamp."""
        return self.context.take_messages()

    def on_reply(self, sent: Send, reply: Ack | None, now_ns: int) -> list[Effect]:
        """Handle the reply to a message that the FuxiMaster sent; ``reply`` is None if none arrived."""
        received = reply is not None
        if sent.stream == "grant":
            self._on_grant_answered(sent, reply)
            return self.context.take()
        machine = self.context.machines[sent.machine]
        match sent.stream:
            case "allow":
                if reply is not None:
                    # A Tubo that must resync with Hello has applied nothing.
                    if not reply.resync and machine.allow.acknowledge(sent.message):
                        self.applications.end_late_grants(machine, sent.message)
                        self.context.notify_machine(sent.machine)
                elif machine.allow.in_flight is sent.message and machine.standing == "up":
                    self.context.do(sent)
            case "start":
                self.applications.on_start_answered(sent.message, sent.machine, received)
            case "end-master":
                if not received:
                    self.applications.order_master_end(machine, sent.message)
            case "end-app":
                self.applications.on_end_answered(machine, sent.message, received)
        return self.context.take()

    def _on_grant_answered(self, sent: Send, reply: Ack | None) -> None:
        app = self.context.apps.get(sent.app)
        granted: Any = sent.message
        if app is None or app.grants.in_flight is not granted:
            return
        if reply is None:
            # The application may have a new master by now, elsewhere.
            if app.registered:
                self.context.do(Send("grant", app.address, sent.message, app=sent.app))
        elif not reply.resync and app.grants.acknowledge(granted):
            self.context.notify_app(sent.app)

    # Timers

    def wake(self, now_ns: int) -> list[Effect]:
        """Check for machines with missed heartbeats, and end the post-failover state rebuild if it timed out."""
        self.machines.check(now_ns)
        self.drains.check(now_ns)
        if not self.settled:
            self._check_whether_rebuilt(now_ns)
        return self.context.take()

    def compute_next_wake_ns(self, now_ns: int) -> int | None:
        """The time of the next periodic work; None: not known yet."""
        check_ns = self.machines.compute_next_check_ns(now_ns)
        if self.settled:
            return check_ns
        return self._rebuilt_by_ns if check_ns is None else min(check_ns, self._rebuilt_by_ns)

    def adjust(self, now_ns: int) -> list[Effect]:
        """Run the periodic adjustment: reclaim borrowed quota, enforce priorities, and disable bad machines."""
        if self.settled:
            self.applications.announce_term()
            self.context.apply(self.context.scheduler.wake(now_ns), now_ns)
            self.blacklist.check(now_ns)
        return self.context.take()

    def on_wait_expired(self, now_ns: int) -> list[Effect]:
        """Handle timeouts: relax the locality of waiting requests, and evict jobs from draining machines."""
        self.context.apply(self.context.scheduler.on_wait_expired(now_ns), now_ns)
        self.drains.check(now_ns)
        return self.context.take()

    @property
    def next_wait_ns(self) -> int | None:
        """The next locality-delay or drain timeout, when :meth:`on_wait_expired` is due; None if there is none."""
        wait_ns, over_ns = self.context.scheduler.next_wait_ns, self.drains.next_over_ns
        return over_ns if wait_ns is None else wait_ns if over_ns is None else min(wait_ns, over_ns)

    def reclaim(self, now_ns: int) -> list[Effect]:
        """Run the periodic fairness check: request resources back from applications above their fair share."""
        if self.settled:
            self.context.apply(self.context.scheduler.reclaim(now_ns), now_ns)
        return self.context.take()

    @property
    def reclaims(self) -> bool:
        """Whether the driver should call :meth:`reclaim` periodically."""
        return self.context.scheduler.reclaims

    # Rebuilding the state at the start of a term

    def adopt(self, incarnations: dict[int, tuple[int, int]], now_ns: int) -> list[Effect]:
        """Count all machines as registered, as at the start of a simulation."""
        self.machines.adopt_all(incarnations, now_ns)
        self._settle(now_ns)
        return self.context.take()

    def _check_whether_rebuilt(self, now_ns: int) -> None:
        waiting = self.machines.unregistered or any(
            app.state in ("starting", "running") and not app.registered and app.address
            for app in self.context.apps.values()
        )
        if not waiting or now_ns >= self._rebuilt_by_ns:
            self._settle(now_ns)

    def _settle(self, now_ns: int) -> None:
        self.settled = self.applications.settled = True
        context = self.context
        self.received_at_settling = len(context.machines) - len(self.machines.unregistered)
        for app in list(context.apps.values()):
            if app.state == "waiting":
                self.applications.request_master(app, now_ns)
        self.applications.announce_term()
        context.apply(context.scheduler.hold(False), now_ns)
        self.drains.sync(now_ns)
