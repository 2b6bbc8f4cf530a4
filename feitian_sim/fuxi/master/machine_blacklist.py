"""The FuxiMaster component that keeps the blacklist of disabled machines and reviews it periodically.

A machine is bad when several applications have recently blacklisted it, or when its Tubo's health score is low. The worst
bad machines are disabled, up to a fraction of the cluster; if more seem bad, the cause is probably elsewhere. A machine
disabled for its health is enabled when its health recovers. A machine disabled because of applications' reports is
enabled after a delay. A drained machine is also disabled, without counting toward that limit, until the operator returns
it to service.

The same durable record holds the tokens of the requests that a successor could not otherwise recognise as answered.
"""

from feitian_sim.fuxi.facts import MachineDisabled, MachineEnabled
from feitian_sim.fuxi.master.context import DRAINED, MachineState, MasterContext
from feitian_sim.fuxi.master.effects import Keep, Reply
from feitian_sim.fuxi.master.hard_records import DisabledRecord
from feitian_sim.fuxi.messages import Ack, BadMachine, ChangeMachines, MachinesChanged
from feitian_sim.fuxi.trace_facts import DisabledCounted
from feitian_sim.kernel.names import join_names
from feitian_sim.runtime.command_facts import CommandApplied

#: Requests whose tokens are persisted: about 40 kB in Nuwa.
_KEPT_TOKENS = 1000


class MachineBlacklist:
    """The blacklist of one FuxiMaster."""

    def __init__(self, context: MasterContext) -> None:
        self._context = context
        self._config = context.config.disable
        # Whether a new blacklist is being written; nothing else is decided meanwhile.
        self._writing = False
        # Machines that the operator drains, each with the time of the command, and commands that are not durable yet.
        self._drained: dict[int, int] = {}
        self._ordered: dict[int, MachinesChanged | Ack] = {}
        # The tokens of the latest commands, and those that are durable.
        self._tokens: tuple[str, ...] = ()
        self._kept_tokens: tuple[str, ...] = ()

    def change(self, ticket: int, message: ChangeMachines, now_ns: int) -> None:
        """Handle the operator's request to drain or return machines; reply once the change is durable."""
        is_retry = self.knows(message.token)
        rejected = []
        for name in message.machines:
            index = self._context.index.get(name)
            if index is None:
                rejected.append((name, "there is no such machine"))
            if index is None or is_retry:
                continue
            self._context.emit(CommandApplied(f"{name} in Fuxi", message.action, self._context.epoch))
            if message.action == "drain":
                self._drained.setdefault(index, now_ns)
            else:
                self._drained.pop(index, None)
        self.reply_durably(ticket, message.token, MachinesChanged(tuple(rejected)), now_ns)

    def knows(self, token: str) -> bool:
        """Return whether this FuxiMaster or an earlier one has recorded the token."""
        return token in self._tokens

    def reply_durably(self, ticket: int, token: str, answer: MachinesChanged | Ack, now_ns: int) -> None:
        """Record a request's token, and reply once the token and the blacklist are durable."""
        if token and not self.knows(token):
            self._tokens = (*self._tokens, token)[-_KEPT_TOKENS:]
        self._ordered[ticket] = answer
        self.check(now_ns)

    def on_bad_machine(self, ticket: int, message: BadMachine, now_ns: int) -> None:
        """Record an application's report that it has blacklisted a machine."""
        context = self._context
        index = context.index.get(message.machine)
        if index is not None:
            context.machines[index].marks[message.app] = now_ns
        context.do(Reply(ticket, Ack(context.epoch)))

    def recover(self, disabled: tuple[tuple[str, int, str], ...], tokens: tuple[str, ...], now_ns: int) -> None:
        """Apply the blacklist that a new FuxiMaster has read."""
        self._tokens = tokens
        self._kept_tokens = tokens
        for name, since_ns, reason in disabled:
            index = self._context.index.get(name)
            if index is not None:
                self._set(self._context.machines[index], since_ns, reason, now_ns)
                if reason == DRAINED:
                    self._drained[index] = since_ns
        self._emit()

    def _emit(self) -> None:
        context = self._context
        names = join_names(machine.name for machine in context.machines if machine.disabled and not machine.drained)
        context.emit(DisabledCounted(context.epoch, names, int(self._config.share * len(context.machines))))

    def check(self, now_ns: int) -> None:
        """Review the blacklist; a change takes effect once it is durable."""
        if self._writing:
            return
        wanted = self._choose_disabled(now_ns)
        now = {
            machine.index: (machine.disabled_ns, machine.reason) for machine in self._context.machines if machine.disabled
        }
        if wanted != now or self._tokens != self._kept_tokens:
            self._writing = True
            names = self._context.machines
            record = tuple((names[index].name, since_ns, reason) for index, (since_ns, reason) in wanted.items())
            self._context.do(Keep(DisabledRecord(record, self._tokens)))
            return
        ordered, self._ordered = self._ordered, {}
        for ticket, answer in ordered.items():
            self._context.do(Reply(ticket, answer))

    def _choose_disabled(self, now_ns: int) -> dict[int, tuple[int, str]]:
        """Return the machines that should be disabled, as index -> (time disabled, reason), sorted by index."""
        machines = [machine for machine in self._context.machines if machine.index not in self._drained]
        stay = {
            machine.index: (machine.disabled_ns, machine.reason)
            for machine in machines
            if machine.disabled and self._stays(machine, now_ns)
        }
        room = int(self._config.share * len(self._context.machines)) - len(stay)
        bad = []
        for machine in machines:
            reason = "" if machine.disabled else self._find_disable_reason(machine, now_ns)
            if reason:
                bad.append((machine.health, -len(machine.marks), machine.index, reason))
        for _, _, index, reason in sorted(bad)[: max(0, room)]:
            stay[index] = (now_ns, reason)
        drained = {index: (since_ns, DRAINED) for index, since_ns in self._drained.items()}
        return dict(sorted({**stay, **drained}.items()))

    def _find_disable_reason(self, machine: MachineState, now_ns: int) -> str:
        config = self._config
        machine.marks = {app: at_ns for app, at_ns in machine.marks.items() if now_ns - at_ns < config.window}
        if machine.health < config.health:
            return "health"
        return "marks" if len(machine.marks) >= config.blacklist_votes else ""

    def _stays(self, machine: MachineState, now_ns: int) -> bool:
        if machine.drained:
            return False
        if machine.reason == "health":
            return machine.health < self._config.health
        return now_ns - machine.disabled_ns < self._config.reenable_after

    def on_saved(self, record: DisabledRecord, now_ns: int) -> None:
        """Apply a new blacklist once it is durable."""
        self._writing = False
        self._kept_tokens = record.tokens
        context = self._context
        wanted = {context.index[name]: (since_ns, reason) for name, since_ns, reason in record.machines}
        for machine in context.machines:
            if machine.disabled and machine.index not in wanted:
                context.emit(MachineEnabled(machine.name, machine.reason))
                machine.disabled_ns, machine.reason = -1, ""
                machine.marks.clear()
                for app in context.apps.values():
                    if app.registered:
                        app.grants.queue_enabled(machine.name)
                        context.notify_app(app.name)
                context.apply(context.scheduler.open(machine.index), now_ns)
        for index, (since_ns, cause) in wanted.items():
            machine = context.machines[index]
            if (machine.disabled_ns, machine.reason) != (since_ns, cause):
                context.emit(MachineDisabled(machine.name, cause))
                self._set(machine, since_ns, cause, now_ns)
                for app in context.apps.values():
                    if app.registered:
                        app.grants.queue_disabled(machine.name)
                        context.notify_app(app.name)
        self._emit()
        if self._ordered:
            self.check(now_ns)

    def _set(self, machine: MachineState, since_ns: int, reason: str, now_ns: int) -> None:
        machine.disabled_ns, machine.reason = since_ns, reason
        self._context.apply(self._context.scheduler.close(machine.index), now_ns)
