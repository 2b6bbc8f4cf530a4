"""The Tubo's state machine: tracks what runs on one machine, and handles commands. Pure.

It updates the machine's :class:`~feitian_sim.fuxi.process_table.ProcessTable` with the resources that the FuxiMaster
grants or revokes and the workers that applications request. :mod:`.processes` then handles the life cycle of each
process. Commands from a superseded FuxiMaster or application master are rejected.
"""

from feitian_sim.fuxi.config import TuboConfig
from feitian_sim.fuxi.messages import Ack, Allow, Allowance, EndApp, EndMaster, Hello, StartMaster, Welcome
from feitian_sim.fuxi.process_table import WAITING, LocalApp, LocalMaster, LocalUnit, ProcessTable, WorkerProcess
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.tubo.effects import AllowanceApplied, Effect
from feitian_sim.fuxi.tubo.health import compute_health
from feitian_sim.fuxi.tubo.processes import Processes
from feitian_sim.fuxi.worker_messages import StartWorkers, StopWorkers


class Tubo(Processes):
    """The command handling of one Tubo incarnation. ``table`` is the process table found on the machine."""

    def __init__(self, machine: str, incarnation: int, capacity: Vector, table: ProcessTable, config: TuboConfig) -> None:
        super().__init__(machine, incarnation, table, config)
        self._machine = machine
        self._incarnation = incarnation
        self._capacity = capacity
        self._reported: tuple[str, ...] = ()

    # The FuxiMaster

    def build_hello(self, working_disks: int, disks: int) -> Hello:
        """Build the Hello message with the machine's full state, including changes not reported yet."""
        table = self.table
        self.updates.clear()
        self._reported = tuple(table.apps)
        running, masters = table.list_running(), table.list_masters()
        reported = dict.fromkeys([running_unit.app for running_unit in running] + [master.app for master in masters])
        return Hello(
            self._machine,
            self._incarnation,
            self._capacity,
            running,
            masters,
            self.compute_health(working_disks, disks),
            epoch=table.epoch,
            received=table.received,
            seq=self.updates.seq,
            boot=table.boot,
            others=tuple(name for name in self._reported if name not in reported),
        )

    def forget_launches(self) -> None:
        """Exclude the launches so far from the health score."""
        self._launches.forget()

    @property
    def launch_score(self) -> int:
        """The share of recent launches that succeeded, in percent."""
        return self._launches.score

    def compute_health(self, working_disks: int, disks: int) -> int:
        """The health score of the machine."""
        return compute_health(self._launches.score, working_disks, disks)

    def on_welcome(self, message: Welcome, now_ns: int) -> list[Effect]:
        """Handle the reply to a registration, ending the applications that the FuxiMaster does not know."""
        table = self.table
        if message.epoch < table.epoch:
            return []
        if message.epoch > table.epoch:
            table.epoch, table.received = message.epoch, 0
            self.updates.start(message.epoch)
            # Allowances of the FuxiMaster before that have not arrived will never come.
            for app in list(table.apps.values()):
                for unit in app.units.values():
                    while unit.waiting:
                        self._drop_unallowed(unit.waiting.popleft())
        # An allowance that was sent before this machine was lost may still be in flight.
        table.received = max(table.received, message.settled)
        known = dict.fromkeys(message.known)
        for name in self._reported:
            here = table.apps.get(name)
            if here is not None and name not in known:
                self._end(here, now_ns)
        return self._take()

    def allow(self, message: Allow, now_ns: int) -> tuple[Ack, list[Effect]]:
        """Apply grant changes. The reply sets ``resync`` if the FuxiMaster is unknown or a message is missing."""
        table = self.table
        if message.epoch < table.epoch or (message.epoch == table.epoch and message.seq <= table.received):
            return Ack(table.epoch), []
        if message.epoch > table.epoch or message.seq > table.received + 1:
            return Ack(table.epoch, resync=True), []
        table.received = message.seq
        for change in message.changes:
            self._apply_allowance(change, now_ns, message.grace_ns)
        return Ack(table.epoch), self._take()

    def _apply_allowance(self, change: Allowance, now_ns: int, grace_ns: int) -> None:
        app = self.table.ensure_app(change.app)
        unit = app.ensure_unit(change.unit, change.vector)
        unit.resize(change.vector)
        self._effects.append(AllowanceApplied(change.app, change.unit, change.delta))
        if change.delta > 0:
            unit.allowed += change.delta
            if app.ended:
                self._return_unused(unit, unit.unused)
                return
            if unit.forgone:
                given = min(unit.forgone, change.delta) if now_ns <= unit.forgone_until_ns else 0
                unit.forgone = unit.forgone - given if given else 0
                self._return_unused(unit, given)
            self._serve(unit, now_ns)
            return
        self._return_unused(unit, unit.revoke(-change.delta, now_ns + grace_ns))
        self.due.add_unit(unit)

    def start_master(self, message: StartMaster, now_ns: int) -> tuple[Ack | str, list[Effect]]:
        """Start an application master as soon as its resource grant has arrived."""
        if message.epoch < self.table.epoch:
            return Ack(self.table.epoch), []
        app = self.table.ensure_app(message.app)
        present = app.master
        if app.ended or (present is not None and present.number >= message.attempt):
            return Ack(self.table.epoch), []
        if present is not None:
            self._end_process(present, "replaced")
            return f"attempt {present.number} of {app.name} is being ended", self._take()
        unit = app.ensure_unit(0, message.vector)
        app.master = LocalMaster(app, unit, message, now_ns)
        unit.waiting.append(app.master)
        self._serve(unit, now_ns)
        return Ack(self.table.epoch), self._take()

    def end_master(self, message: EndMaster) -> tuple[Ack, list[Effect]]:
        """End an application master whose successor runs elsewhere; the workers stay."""
        app = self.table.apps.get(message.app)
        if message.epoch >= self.table.epoch and app is not None:
            master = app.master
            if master is not None and master.number <= message.attempt:
                self._end_process(master, "replaced")
        return Ack(self.table.epoch), self._take()

    def end_app(self, message: EndApp, now_ns: int) -> tuple[Ack, list[Effect]]:
        """Stop all processes of an ended application, and return its unused resource grants."""
        app = self.table.apps.get(message.app)
        if message.epoch >= self.table.epoch and app is not None:
            self._end(app, now_ns)
        return Ack(self.table.epoch), self._take()

    def _end(self, app: LocalApp, now_ns: int) -> None:
        app.ended = True
        app.gone.clear()
        if app.master is not None:
            self._end_process(app.master, "ended")
        for worker in list(app.workers.values()):
            self._end_process(worker, "ended")
        for unit in app.units.values():
            self._return_unused(unit, unit.unused)
        self.table.forget_if_done(app)

    # Applications' masters

    def start_workers(self, message: StartWorkers, now_ns: int) -> tuple[Ack | str, list[Effect]]:
        """Start workers once their resources are granted. A string reply is the reason for a rejection."""
        app = self.table.ensure_app(message.app)
        rejected = self._check_attempt(app, message.attempt)
        if rejected:
            return rejected, []
        app.address = message.address
        spec = message.spec
        unit = app.ensure_unit(spec.unit, spec.vector)
        for number in message.workers:
            if number not in app.workers and number not in app.past:
                worker = app.workers[number] = WorkerProcess(app, unit, number, spec, now_ns)
                unit.waiting.append(worker)
        for number, work in message.work:
            first = app.workers.get(number)
            if first is not None and first.state == WAITING and not first.queue:
                first.queue[work.piece] = work
        self._serve(unit, now_ns)
        return Ack(self.table.epoch), self._take()

    def stop_workers(self, message: StopWorkers, now_ns: int) -> tuple[Ack | str, list[Effect]]:
        """Stop workers, and return their unused resource grants to the FuxiMaster."""
        app = self.table.ensure_app(message.app)
        rejected = self._check_attempt(app, message.attempt)
        if rejected:
            return rejected, []
        for number in message.workers:
            worker = app.workers.get(number)
            if worker is None:
                # The start command may still be in flight; it is then ignored.
                app.past[number] = None
            elif worker.state == WAITING:
                self._end_process(worker, "stopped")
                self._forgo(worker.unit, 1, now_ns)
            else:
                self._end_process(worker, "stopped")
        for number, count in message.unused:
            unit = app.units.get(number)
            if unit is not None:
                given = min(count, unit.unused)
                self._return_unused(unit, given)
                self._forgo(unit, count - given, now_ns)
        return Ack(self.table.epoch), self._take()

    def _check_attempt(self, app: LocalApp, attempt: int) -> str:
        if app.ended:
            return f"{app.name} has ended"
        if attempt < app.attempt:
            return f"attempt {app.attempt} of {app.name} has spoken here"
        app.attempt = attempt
        return ""

    def _forgo(self, unit: LocalUnit, count: int, now_ns: int) -> None:
        """Mark ``count`` resource grants that have not arrived yet to be returned on arrival."""
        if count:
            unit.forgone += count
            unit.forgone_until_ns = now_ns + self._config.allocation_timeout
