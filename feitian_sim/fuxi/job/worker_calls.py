"""A JobMaster's calls to Tubos and worker runtimes, including the assignment of instances to workers.

The other calls are common to all application masters. A worker that reports receives its next instance in the reply.
Other workers receive theirs in a separate call.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.appmaster.machine_calls import MachineCalls
from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.effects import Order, Piece
from feitian_sim.fuxi.job.task_master import Worker
from feitian_sim.fuxi.ports import format_workers_address
from feitian_sim.fuxi.worker.work import Work
from feitian_sim.fuxi.worker_messages import Assign, Forget, ListWorkers, Recall, WorkerList
from feitian_sim.kernel import noop
from feitian_sim.kuafu import CallError, IncomingCall

#: Send a separate Forget message once a machine has this many results to forget.
_FORGET_AT_ONCE = 64
#: Timeout of a batch, as a multiple of its expected duration.
_BATCH_ENDS = 2


class Report(NamedTuple):
    """A call in which workers of a machine report. Its answer contains their next instances."""

    call: IncomingCall
    machine: str
    workers: Sequence[int]


class WorkerCalls(MachineCalls):
    """Sends the calls from one JobMaster process to its workers and their machines."""

    def __init__(self, host: ApplicationHost, config: JobConfig) -> None:
        super().__init__(host)
        self._decision_ns = config.decision_cost
        self._batch_ns = _BATCH_ENDS * config.batch
        #: The job's present workers, by number.
        self.workers: Mapping[int, Worker] = {}
        # Results that machines may forget, for which no message has been sent yet.
        self._forgotten: dict[str, list[Piece]] = {}
        #: Instances scheduled, and the time spent on deciding about them.
        self.scheduled = self.deciding_ns = 0
        # Number of decisions being computed, and the start of the current busy period.
        self._deciding = self._since_ns = 0

    def forget(self, machine: str, pieces: Sequence[Piece]) -> None:
        """Queue a notice that ``machine`` may discard these results.

        The notice is sent with the machine's next instance, since keeping a result longer does no harm.
        """
        waiting = self._forgotten.setdefault(machine, [])
        waiting += pieces
        if len(waiting) >= _FORGET_AT_ONCE:
            message = Forget(self._app, self._attempt, self._take_forgettable(machine))
            self._host.endpoint.call(format_workers_address(machine), message, self._host.config.call, noop, noop)

    def recall(self, machine: str, workers: Sequence[int]) -> None:
        """Instruct ``workers`` to return the task instances that they have queued but not started."""
        self._call(machine, format_workers_address(machine), Recall(self._app, self._attempt, tuple(workers)))

    def poll(self, machine: str, received: Callable[[WorkerList], object]) -> None:
        """Ask a machine's workers for their progress. There is no retry: the next poll follows."""
        message = ListWorkers(self._app, self._attempt, self._host.endpoint.address)
        self._host.endpoint.call(format_workers_address(machine), message, self._host.config.call, received, noop)

    def on_machine_lost(self, machine: str) -> None:
        """Stop retrying calls to a machine that is lost."""
        super().on_machine_lost(machine)
        self._forgotten.pop(machine, None)

    def _take_forgettable(self, machine: str) -> tuple[Piece, ...]:
        """Dequeue the results that ``machine`` may discard, for inclusion in the next message to it."""
        return tuple(self._forgotten.pop(machine, ()))

    def assign(self, dispatches: Sequence[Order], report: Report | None) -> None:
        """Send the assignments in ``dispatches`` to workers, after simulating the JobMaster's decision time.

        ``report`` is the worker report that triggered the decisions, if any; its workers get their assignments in the
        reply.
        """
        if not self._deciding:
            self._since_ns = self._host.sim.now
        self._deciding += 1
        if self._decision_ns:
            computing_ns = self._decision_ns * len(dispatches)
            self._host.machine.cpu.submit(computing_ns, self._host.owner, self._send_assignments, dispatches, report)
        else:
            self._send_assignments(dispatches, report)

    def _send_assignments(self, dispatches: Sequence[Order], report: Report | None) -> None:
        self.scheduled += len(dispatches)
        self._deciding -= 1
        if not self._deciding:
            self.deciding_ns += self._host.sim.now - self._since_ns
        answered: Sequence[int] = ()
        if report is not None:
            answered = report.workers
            self.answer(report)
        others: dict[int, dict[int, None]] = {}
        for order in dispatches:
            if order.worker not in answered:
                others.setdefault(order.machine, {})[order.worker] = None
        for machine, workers in others.items():
            self._call_workers(self._host.datacenter.machines[machine].name, list(workers))

    def answer(self, report: Report) -> None:
        """Reply to a worker report with the task instances currently assigned to those workers.

        Workers report again if a reply is lost, so the reply may repeat earlier assignments. The notice to discard
        results is not repeated; the workers then keep those results until they exit, which does no harm.
        """
        report.call.reply(self._build_assignment(report.machine, report.workers))

    def _build_assignment(self, machine: str, workers: Sequence[int]) -> Assign:
        work: list[tuple[int, Work]] = []
        batch_ns = 0
        for number in workers:
            worker = self.workers.get(number)
            if worker is not None:
                own = [(number, item) for item in worker.works if worker.has(item.piece[1], item.piece[2])]
                work += own
                if len(own) > 1:
                    batch_ns = self._batch_ns
        forget = self._take_forgettable(machine)
        return Assign(self._app, self._attempt, self._host.endpoint.address, tuple(work), forget, batch_ns)

    def _call_workers(self, machine: str, workers: Sequence[int]) -> None:
        """Send assignments to workers that are not waiting for a reply, retrying on failure."""
        message = self._build_assignment(machine, workers)
        if not message.work:
            self.forget(machine, message.forget)
            return

        def on_error(_: CallError) -> None:
            self.forget(machine, message.forget)
            self._host.owner.call_later(self._host.config.retry, self._call_workers, machine, workers)

        self._host.endpoint.call(format_workers_address(machine), message, self._host.config.call, noop, on_error)
