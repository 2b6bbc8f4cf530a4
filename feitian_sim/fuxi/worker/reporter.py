"""Reports an application's ready workers and work results from one machine to the application master.

One report is in flight at a time; updates that arrive meanwhile are batched into the next. A report is retried until it
is answered. The answer may contain the workers' next work.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import Ack
from feitian_sim.fuxi.process_table import RUNNING, LocalApp, WorkerProcess
from feitian_sim.fuxi.worker_messages import Assign, Result, Results, WorkersReady
from feitian_sim.kuafu import CallError, Endpoint


class Reporter:
    """Sends worker reports to an application master. ``take`` dispatches the new work contained in a reply."""

    __slots__ = (
        "_config",
        "_endpoint",
        "_in_flight",
        "_is_stopped",
        "_ready",
        "_results",
        "_take",
        "_unstarted",
        "address",
        "app",
    )  # fmt: skip

    def __init__(
        self, endpoint: Endpoint, app: LocalApp, config: FuxiConfig, take: Callable[[LocalApp, Assign], object]
    ) -> None:
        self._endpoint = endpoint
        self.app = app
        self._config = config
        self._take = take
        #: The address that it reports to.
        self.address = app.address
        self._ready: list[WorkerProcess] = []
        self._results: list[Result] = []
        self._unstarted: list[tuple[int, Any]] = []
        # The report that is in flight or will be retried.
        self._in_flight: WorkersReady | Results | None = None
        self._is_stopped = False

    def stop(self) -> None:
        """Stop reporting: a new master has queried the full state."""
        self._is_stopped = True

    def report_ready(self, worker: WorkerProcess) -> None:
        """Report that a worker is ready and idle."""
        self._ready.append(worker)
        if self._in_flight is None:
            self._report()

    def report_results(self, results: Iterable[Result], unstarted: Iterable[tuple[int, Any]] = ()) -> None:
        """Report finished work. ``unstarted``: (worker, work item id) pairs that are handed back unstarted."""
        self._results += results
        self._unstarted += unstarted
        if self._in_flight is None:
            self._report()

    def _report(self) -> None:
        """Send the pending updates: results first, then the ready workers of one resource request."""
        name, machine = self.app.name, self._endpoint.machine.name
        if self._results or self._unstarted:
            results, self._results = tuple(self._results), []
            unstarted, self._unstarted = tuple(self._unstarted), []
            self._in_flight = Results(name, machine, results, unstarted)
            self._send()
            return
        ready = [worker for worker in self._ready if worker.state == RUNNING]
        if ready:
            unit = ready[0].unit
            self._ready = [worker for worker in ready if worker.unit is not unit]
            workers = tuple(worker.number for worker in ready if worker.unit is unit)
            self._in_flight = WorkersReady(name, machine, unit.number, workers)
            self._send()

    def _send(self) -> None:
        if self._is_stopped or self.app.ended:
            return

        self.address = self.app.address
        self._endpoint.call(self.address, self._in_flight, self._config.call, self._on_answer, self._on_error)

    def _on_error(self, _: CallError) -> None:
        self._endpoint.owner.call_later(self._config.retry, self._send_again)

    def _send_again(self) -> None:
        """Repeat the report, without the workers that have ended meanwhile: a new master would adopt them."""
        report, workers = self._in_flight, self.app.workers
        if type(report) is WorkersReady:
            left = tuple(number for number in report.workers if number in workers and workers[number].state == RUNNING)
            if not left:
                self._in_flight = None
                self._report()
                return
            self._in_flight = replace(report, workers=left)
        self._send()

    def _on_answer(self, answer: Assign | Ack) -> None:
        self._in_flight = None
        # A later master gives the workers work itself.
        if type(answer) is Assign and not self.app.ended and answer.attempt >= self.app.attempt:
            self._take(self.app, answer)
        if self._in_flight is None and (self._results or self._unstarted or self._ready):
            self._report()
