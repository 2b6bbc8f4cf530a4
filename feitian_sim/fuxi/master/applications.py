"""The life cycle of an application in the FuxiMaster (Fuxi, VLDB 2014, sec. 2). Its states are in parentheses.

1. :meth:`Applications.submit` checks the submission and writes it to Nuwa (``keeping``). The client chooses the
   application's name, so submission is idempotent.
2. When the record is durable, the client is answered. The application master is requested from the scheduler like any
   other process, as the application's resource unit 0 (``waiting``).
3. When the scheduler grants that unit, the machine's Tubo is commanded to start the application master (``starting``).
4. The Tubo reports the application master, or the application master registers (``running``).
5. The application master reports the outcome, which is written to Nuwa (``ending``). Then the waiting clients are
   answered, and the Tubos stop the application's processes.

If an application master exits before step 5, another is started with a higher attempt number. Attempt numbers increase
even across FuxiMaster failovers, so a process that knows of a later attempt can reject an earlier one. The master of a
service is also replaced when it loses its lock in Nuwa (:mod:`.lock_watcher`).
"""

from feitian_sim.fuxi.appmaster.application import Kinds
from feitian_sim.fuxi.facts import AppEnded, AppMasterEnded, AppStarted, AppSubmitted, MasterPlaced
from feitian_sim.fuxi.job.plan import JobPlan, plan_rollback
from feitian_sim.fuxi.master.context import AppState, MachineState, MasterContext, UnitState
from feitian_sim.fuxi.master.effects import Keep, Reject, Reply, Send, WatchLock
from feitian_sim.fuxi.master.hard_records import AppRecord, EndRecord
from feitian_sim.fuxi.messages import (
    NOT_SERVING,
    Ack,
    Allow,
    EndApp,
    Ended,
    EndMaster,
    GetAppStatus,
    Granted,
    MasterProcess,
    Preference,
    Register,
    StartMaster,
    Status,
    Stop,
    Submit,
    Submitted,
    UnitDemand,
)
from feitian_sim.fuxi.ports import format_tubo_address
from feitian_sim.fuxi.scheduler.scheduler import AccessDenied
from feitian_sim.fuxi.trace_facts import MasterRequested
from feitian_sim.fuxi.worker_messages import UNRESPONSIVE
from feitian_sim.kuafu.address import TcpAddress

#: Attempts of epoch e start above (e - 1) times this, so that no FuxiMaster needs its predecessor's counter.
_ATTEMPTS = 1000
#: An application master avoids at most 1 in this many machines. Source: own assumption; YARN allows a fifth.
_AVOIDED_PART = 5


class Applications:
    """All applications of one FuxiMaster."""

    def __init__(self, context: MasterContext, kinds: Kinds, submitted: int) -> None:
        self._context = context
        self._kinds = kinds
        self._submitted = submitted
        #: Whether the state is rebuilt: before, it is not known which applications have no master.
        self.settled = False
        context.on_master_granted = self._on_master_granted

    # Step 1: the submission is checked and saved

    def submit(self, ticket: int, message: Submit, subject: str, now_ns: int) -> None:
        """Submit an application: persist its description, then run it."""
        context = self._context
        present = context.apps.get(message.app)
        if present is not None and present.state == "keeping":
            present.tickets.append(ticket)
        elif present is not None or message.app in context.outcomes:
            context.do(Reply(ticket, Submitted(message.app)))
        else:
            reason = self._check_submission(message, subject)
            if reason:
                context.do(Reject(ticket, reason))
                return
            self._submitted += 1
            record = AppRecord(
                number=self._submitted,
                app=message.app,
                kind=message.kind,
                user=message.user,
                group=self._group_of(message),
                description=message.description,
                size_bytes=message.wire_bytes,
                submitted_ns=now_ns,
            )
            app = context.apps[message.app] = AppState(record, "keeping", now_ns)
            app.tickets.append(ticket)
            context.do(Keep(record))

    def _check_submission(self, message: Submit, subject: str) -> str:
        """Why an application cannot be run; empty when it can."""
        if subject.startswith("user:") and subject != f"user:{message.user}":
            return f"{subject} cannot submit in the name of {message.user}"
        if not message.app or "/" in message.app:
            return f"{message.app!r} is no name for an application: it must have letters and no slash"
        kind = self._kinds.get(message.kind)
        if kind is None:
            return f"this cell cannot run a {message.kind}: there are {', '.join(self._kinds) or 'no kinds'}"
        try:
            self._context.scheduler.check_access(message.app, message.user, self._group_of(message))
        except AccessDenied as error:
            return str(error)
        return kind.explain_rejection(message.description, self._context.config)

    def _group_of(self, message: Submit) -> str:
        """The quota group that the message names, or the first that admits its user."""
        return self._context.scheduler.choose_group(message.user, message.group)

    def on_submission_not_saved(self, record: AppRecord, reason: str) -> None:
        """Reject a submission whose description could not be persisted."""
        app = self._context.apps.pop(record.app)
        for ticket in app.tickets:
            self._context.do(Reject(ticket, f"{record.app} cannot be kept: {reason}"))

    # Step 2: an application master is requested

    def on_submission_saved(self, record: AppRecord, now_ns: int) -> None:
        """Finish a submission once its description is durable: answer the client and request a master."""
        context = self._context
        app = context.apps[record.app]
        for ticket in app.tickets:
            context.do(Reply(ticket, Submitted(record.app)))
        app.tickets.clear()
        context.emit(AppSubmitted(record.app, record.kind, record.user))
        self.add(app)
        self.request_master(app, now_ns)

    def add(self, app: AppState) -> None:
        """Add the application to the scheduler; it may request resources from now on."""
        context, record = self._context, app.record
        context.scheduler.add_app(
            record.app,
            record.user,
            record.group,
            record.submitted_ns,
            is_service=record.kind != "job",
            number=record.number,
        )
        app.master = UnitState(*context.config.describe_master(record.description))
        context.scheduler.define(record.app, 0, app.master.vector, app.master.priority)
        if context.scheduler.needs_progress and isinstance(record.description, JobPlan):
            context.scheduler.report(record.app, record.description.build_progress())
        app.state = "waiting"

    def request_master(self, app: AppState, now_ns: int) -> None:
        """Mark the application as having no master, and request resources to start one."""
        context = self._context
        app.state = "waiting"
        app.machine, app.address, app.registered, app.ordered = -1, "", False, False
        app.since_ns = now_ns
        if self.settled:
            # The previous master's requests are void.
            app.requested = True
            demand = UnitDemand(0, 1, priority=app.master.priority, preferences=app.preferences, avoid=tuple(app.avoid))
            context.apply(context.scheduler.register(app.name, (demand,), now_ns), now_ns)

    # Step 3: the application master is started

    def _on_master_granted(self, app: AppState, machine: MachineState, _: int) -> None:
        context = self._context
        app.requested = False
        if app.state == "ending":
            # The unit is freed with all others once the end is durable.
            return
        app.state = "starting"
        app.machine = machine.index
        app.attempt = max(app.attempt, (context.epoch - 1) * _ATTEMPTS) + 1
        context.emit(MasterPlaced(app.name))
        context.emit(MasterRequested(app.name, app.attempt, machine.name, context.epoch))
        self.order_master(app)

    def order_master(self, app: AppState) -> None:
        """Send a Tubo the command to start the master; retried until it is answered."""
        context, record = self._context, app.record
        order = StartMaster(
            epoch=context.epoch,
            app=record.app,
            attempt=app.attempt,
            kind=record.kind,
            user=record.user,
            description=record.description,
            vector=app.master.vector,
            wire_bytes=record.size_bytes,
        )
        address = format_tubo_address(context.machines[app.machine].name)
        context.do(Send("start", address, order, app.machine, record.app))

    def on_start_answered(self, message: StartMaster, machine: int, received: bool) -> None:
        """Handle the Tubo's acknowledgement of the start command, or retry if there was none."""
        app = self._context.apps.get(message.app)
        if app is None or app.attempt != message.attempt or app.machine != machine or app.state == "ending":
            return
        if received:
            app.ordered = True
        elif app.state == "starting":
            self.order_master(app)

    # Step 4: the application master runs

    def on_master_reported(self, master: MasterProcess, machine: MachineState, now_ns: int) -> None:
        """Handle a Tubo's report that an application master is running or starting."""
        context = self._context
        app = context.apps.get(master.app)
        if app is None or app.state in ("keeping", "ending"):
            return
        if app.is_outdated(master.attempt) or (master.attempt == app.attempt and app.machine not in (-1, machine.index)):
            self.order_master_end(machine, EndMaster(context.epoch, master.app, master.attempt))
            return
        self._record_master(app, master.attempt, machine.index, now_ns)
        if master.address:
            self._mark_running(app, master.address, now_ns)
        elif app.state == "waiting":
            app.state = "starting"

    def note_registration(self, app: AppState, message: Register, now_ns: int) -> None:
        """Record the registration of an application master, which may be new to this FuxiMaster."""
        if message.attempt > app.attempt or app.address != message.address:
            machine = self._context.index.get(TcpAddress.parse(message.address).machine, -1)
            self._record_master(app, message.attempt, machine, now_ns)
        self._mark_running(app, message.address, now_ns)

    def _record_master(self, app: AppState, attempt: int, machine: int, now_ns: int) -> None:
        """Record ``attempt`` on ``machine`` as the application's master, and cancel any request for another.

        An earlier master on another machine is stopped. It can still be running if a partitioned FuxiMaster started its
        successor, and it would otherwise never release the application's lock.
        """
        context = self._context
        if app.requested:
            app.requested = False
            context.apply(context.scheduler.change_requests(app.name, (UnitDemand(0, -1),), now_ns), now_ns)
        if attempt > app.attempt and app.machine not in (-1, machine):
            self.order_master_end(context.machines[app.machine], EndMaster(context.epoch, app.name, app.attempt))
        app.attempt, app.machine, app.ordered = attempt, machine, True

    def _mark_running(self, app: AppState, address: str, now_ns: int) -> None:
        if app.state != "running" or app.address != address:
            context = self._context
            if app.state == "starting":
                place = context.machines[app.machine].name
                context.emit(AppStarted(app.name, place, app.attempt, now_ns - app.since_ns))
            if app.record.kind == "service":
                context.do(WatchLock(app.name, app.attempt, grace_ns=context.config.services.session))
            app.state, app.address = "running", address

    def is_running(self, name: str, attempt: int) -> bool:
        """Return whether ``attempt`` is the application's current master, and has started."""
        app = self._context.apps.get(name)
        return app is not None and app.attempt == attempt and app.state == "running"

    def check_attempt(self, ticket: int, name: str, attempt: int) -> AppState | None:
        """Return the application if it is running and ``attempt`` is current; otherwise reject the request."""
        context = self._context
        app = context.apps.get(name)
        if app is None or app.state in ("keeping", "ending"):
            context.do(Reject(ticket, f"{name} does not run"))
            return None
        if app.is_outdated(attempt):
            context.do(Reject(ticket, f"{name} has had attempt {app.attempt}"))
            return None
        return app

    # Step 5: the application ends

    def on_app_ended(self, ticket: int, message: Ended) -> None:
        """Handle an application master's report that its application has ended."""
        context = self._context
        app = context.apps.get(message.app)
        if app is None:
            # Its end was persisted, and the answer was lost.
            context.do(Reply(ticket, Ack(context.epoch)))
        elif message.attempt < app.attempt:
            context.do(Reject(ticket, f"{message.app} has had attempt {app.attempt}"))
        else:
            self.end(app, message.ok, message.reason, ticket)

    def stop(self, ticket: int, message: Stop, now_ns: int) -> None:
        """Handle a client's request to stop an application."""
        context = self._context
        app = context.apps.get(message.app)
        if app is None:
            context.do(Reply(ticket, Ack(context.epoch)))
        elif app.state == "keeping":
            # This decides nothing: the client tries again.
            context.do(Reject(ticket, NOT_SERVING))
        else:
            self.end(app, False, "stopped", ticket)

    def end(self, app: AppState, ok: bool, reason: str, ticket: int = 0) -> None:
        """Start ending an application by persisting its end record; ``ticket`` is answered once that is durable."""
        if ticket:
            app.tickets.append(ticket)
        if app.state != "ending":
            app.state = "ending"
            rollback = plan_rollback(app.record.description, ok=ok)
            self._context.do(Keep(EndRecord(app.record.number, app.name, ok, reason, rollback)))

    def on_end_saved(self, record: EndRecord, now_ns: int) -> None:
        """Finish an application once its end record is durable: answer waiting requests and stop its processes."""
        context = self._context
        app = context.apps.pop(record.app)
        context.changed_apps[record.app] = None
        context.outcomes[record.app] = (record.ok, record.reason)
        for ticket in app.tickets:
            context.do(Reply(ticket, Ack(context.epoch)))
        for ticket in app.watching:
            self.reply_status(ticket, GetAppStatus(record.app))
        context.emit(AppEnded(record.app, record.ok, record.reason, now_ns - app.record.submitted_ns))
        places = dict.fromkeys(machine for _, machine in context.scheduler.count_grants(record.app))
        if app.machine >= 0:
            places[app.machine] = None
        context.apply(context.scheduler.remove_app(record.app), now_ns)
        for index in places:
            machine = context.machines[index]
            if machine.standing == "up":
                self.order_end(machine, record.app)

    def order_end(self, machine: MachineState, app: str) -> None:
        """Send a Tubo the command to end all processes of an application; retried until it is answered."""
        context = self._context
        command = EndApp(context.epoch, app)
        machine.ends[app] = command
        context.do(Send("end-app", format_tubo_address(machine.name), command, machine.index, app))

    def end_late_grants(self, machine: MachineState, applied: Allow) -> None:
        """Repeat the end command for ended applications whose grants the Tubo has only now acknowledged.

        The first command may have overtaken them. The Tubo forgets an ended application, and would keep such a grant.
        """
        for app in dict.fromkeys(change.app for change in applied.changes if change.delta > 0):
            if app not in self._context.apps:
                self.order_end(machine, app)

    def on_end_answered(self, machine: MachineState, command: EndApp, received: bool) -> None:
        """Handle the Tubo's acknowledgement of the latest end command, or retry if there was none."""
        app = command.app
        if machine.ends.get(app) is command:
            if received:
                del machine.ends[app]
            else:
                self.order_end(machine, app)

    # Replacing an application master

    def on_master_ended(self, name: str, attempt: int, reason: str, now_ns: int) -> None:
        """Handle the exit of an application's latest master: start another, or fail a job after too many exits.

        The master of a service is always restarted: over its long life it meets any number of faults.
        """
        context = self._context
        app = context.apps.get(name)
        if app is None or attempt != app.attempt or app.state not in ("starting", "running"):
            return
        place = context.machines[app.machine].name
        context.emit(AppMasterEnded(name, place, attempt, reason))
        app.ended_attempt = attempt
        if app.record.kind == "service":
            app.preferences = self._prefer_elsewhere(context.machines[app.machine])
        app.failures += 1
        if reason in ("launch-failed", UNRESPONSIVE):
            app.avoid[place] = None
            # Drop the oldest entry, or a brief fault on all machines would block the application forever.
            machines = len(context.machines)
            if len(app.avoid) > max(1, machines // _AVOIDED_PART) or len(app.avoid) == machines:
                del app.avoid[next(iter(app.avoid))]
        if app.record.kind == "job" and app.failures >= context.config.application_master.attempts:
            self.end(app, False, f"its master ended {app.failures} times, the last time: {reason}", 0)
        else:
            self.request_master(app, now_ns)

    def on_lock_lost(self, name: str, attempt: int, now_ns: int) -> None:
        """Replace a ServiceMaster that has no file in its service's lock, and stop its process if it still exists."""
        context = self._context
        if self.is_running(name, attempt):
            self.order_master_end(context.machines[context.apps[name].machine], EndMaster(context.epoch, name, attempt))
            self.on_master_ended(name, attempt, "lock-lost", now_ns)

    def move_master(self, app: AppState, now_ns: int) -> None:
        """Stop an application's master on a machine that is being drained, and start another elsewhere."""
        context = self._context
        machine = context.machines[app.machine]
        context.emit(AppMasterEnded(app.name, machine.name, app.attempt, "drained"))
        self.order_master_end(machine, EndMaster(context.epoch, app.name, app.attempt))
        # Whatever the old one still sends is outdated from now on.
        app.attempt += 1
        self.request_master(app, now_ns)

    def order_master_end(self, machine: MachineState, order: EndMaster) -> None:
        """Command a Tubo to stop a superseded application master; retried until it is answered."""
        if machine.standing == "up":
            self._context.do(Send("end-master", format_tubo_address(machine.name), order, machine.index, order.app))

    def _prefer_elsewhere(self, suspect: MachineState) -> tuple[Preference, ...]:
        """Return preferences for the other racks, or for the other machines in a cluster of one rack.

        A ServiceMaster is replaced before its machine is declared lost, so the scheduler still offers that machine and
        its rack. A successor that is placed on a dead machine would wait for the heartbeat timeout.
        """
        machines = self._context.machines
        racks = dict.fromkeys(machine.rack for machine in machines if machine.rack != suspect.rack)
        if racks:
            return tuple(Preference("rack", rack, 1) for rack in racks)
        return tuple(Preference("machine", machine.name, 1) for machine in machines if machine is not suspect)

    # After a failover of the FuxiMaster

    def recover(self, record: AppRecord, now_ns: int) -> None:
        """Restore an application from its persisted record after a FuxiMaster failover."""
        app = self._context.apps[record.app] = AppState(record, "waiting", now_ns)
        self.add(app)

    def announce_term(self) -> None:
        """Announce this FuxiMaster to the application masters that were started under an earlier one.

        The new FuxiMaster may have the same address as its predecessor. An application master then sees no change in
        Nuwa, and if it is only waiting, it sends no message that would reveal the failover.
        """
        context = self._context
        for app in context.apps.values():
            if app.state == "running" and not app.registered and app.attempt <= (context.epoch - 1) * _ATTEMPTS:
                context.do(Send("grant", app.address, Granted(app.name, context.epoch, 0, ()), app=app.name))

    # Status queries

    def reply_status(self, ticket: int, message: GetAppStatus) -> None:
        """Reply with an application's status, or defer the reply until it ends if ``until_ended`` is set."""
        context = self._context
        app = context.apps.get(message.app)
        if app is not None and message.until_ended:
            app.watching[ticket] = None
        elif app is not None:
            running = app.state in ("running", "ending")
            context.do(Reply(ticket, Status(message.app, "running" if running else "waiting")))
        elif message.app in context.outcomes:
            ok, reason = context.outcomes[message.app]
            context.do(Reply(ticket, Status(message.app, "finished" if ok else "failed", reason)))
        else:
            context.do(Reply(ticket, Status(message.app, "unknown")))

    def answer_now(self, ticket: int, message: GetAppStatus) -> None:
        """Reply immediately, with the current status, to a request that was waiting for an application to end."""
        app = self._context.apps.get(message.app)
        if app is not None:
            app.watching.pop(ticket, None)
        self.reply_status(ticket, GetAppStatus(message.app))
