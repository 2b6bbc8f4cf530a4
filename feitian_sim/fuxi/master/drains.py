"""The FuxiMaster component that drains machines: it moves work off them at the operator's request.

A drained machine is disabled (:mod:`.machine_blacklist`) until the operator returns it to service. So it gets no new
work, services move their partitions away, and jobs start no more task instances there. Application masters are replaced
at once by new ones elsewhere. After the ``drain`` timeout, jobs' remaining workers there are revoked; their task
instances run again elsewhere, which does not count as a failure. A service keeps its workers until its partitions have
moved.

The output of finished task instances stays on the machine's disks. If the machine is switched off while a job still needs
that output, the JobMaster reruns those instances, as if the machine had failed.
"""

from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.context import MachineState, MasterContext
from feitian_sim.fuxi.master.effects import Reply
from feitian_sim.fuxi.messages import AwaitDrain, DrainStatus

#: Maximum number of applications named in a reply.
_NAMED = 3


class Drains:
    """Tracks the machines that one FuxiMaster is draining."""

    def __init__(self, context: MasterContext, applications: Applications) -> None:
        self._context = context
        self._applications = applications
        #: Drained machines on which there may be work, each with the requests that wait for its end.
        self._open: dict[int, list[int]] = {}
        #: The next time at which units of jobs are to be taken back; None: at no time that is known now.
        self.next_over_ns: int | None = None

    def sync(self, now_ns: int) -> None:
        """Start and end drains to match the current list of disabled machines."""
        before, self._open = self._open, {}
        for machine in self._context.machines:
            if machine.drained:
                self._open[machine.index] = before.pop(machine.index, [])
        for index, tickets in before.items():
            self._answer(tickets, index)
        self.check(now_ns)

    def check(self, now_ns: int) -> None:
        """Advance all drains."""
        for index in list(self._open):
            self.check_one(self._context.machines[index], now_ns)
        times = [self._compute_drain_end_ns(self._context.machines[index]) for index in self._open]
        self.next_over_ns = min([over_ns for over_ns in times if over_ns > now_ns], default=None)

    def check_one(self, machine: MachineState, now_ns: int) -> None:
        """Advance the drain of a machine, if there is one, after its work has changed or time has passed."""
        if machine.index not in self._open or not self._applications.settled:
            return
        context = self._context
        for name, unit, _, held, _ in context.scheduler.list_allocations(machine.index):
            app = context.apps.get(name)
            if app is None or not held:
                continue
            if not unit:
                if app.machine == machine.index and app.state in ("starting", "running"):
                    self._applications.move_master(app, now_ns)
            elif app.record.kind == "job" and now_ns >= self._compute_drain_end_ns(machine):
                context.apply(context.scheduler.take_back(name, unit, machine.index), now_ns)
        if not self._describe_remaining_work(machine):
            self._answer(self._open.pop(machine.index), machine.index)

    def _compute_drain_end_ns(self, machine: MachineState) -> int:
        return machine.disabled_ns + self._context.config.drain

    # The operator

    def wait(self, ticket: int, message: AwaitDrain) -> None:
        """Reply to the operator's request once the machine has no work left."""
        index = self._context.index.get(message.machine, -1)
        if index in self._open:
            self._open[index].append(ticket)
        else:
            self.answer_now(ticket, message)

    def answer_now(self, ticket: int, message: AwaitDrain) -> None:
        """Reply with the drain's current status, because the operator's call is about to time out."""
        index = self._context.index.get(message.machine, -1)
        tickets = self._open.get(index, [])
        if ticket in tickets:
            tickets.remove(ticket)
        self._answer([ticket], index)

    def _answer(self, tickets: list[int], index: int) -> None:
        machine = self._context.machines[index] if index >= 0 else None
        is_drained = machine is not None and machine.drained
        waits_for = self._describe_remaining_work(machine) if machine is not None and is_drained else ""
        for ticket in tickets:
            self._context.do(Reply(ticket, DrainStatus(waits_for, is_drained)))

    def _describe_remaining_work(self, machine: MachineState) -> str:
        """A description of the work that the machine still holds; empty when it holds none."""
        context = self._context
        if machine.standing == "unknown":
            return "its Tubo has not reported"
        there = dict.fromkeys(name for name, *_ in context.scheduler.list_allocations(machine.index))
        named = [f"{context.apps[name].record.kind if name in context.apps else 'ended'} {name}" for name in there]
        more = f" and {len(named) - _NAMED} more" if len(named) > _NAMED else ""
        return ", ".join(named[:_NAMED]) + more
