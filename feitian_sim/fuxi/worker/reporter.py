"""The reporter of one application's workers on a machine: it tells their master which are ready, and what has ended.

One report is under way at a time; what comes up meanwhile goes together in the next one. A report is sent again until it
is answered. The answer may contain the workers' next work.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import Heard
from feitian_sim.fuxi.process_table import RUNNING, AppHere, WorkerProcess
from feitian_sim.fuxi.worker_messages import Assign, Result, Results, WorkersReady
from feitian_sim.kuafu import CallError, Endpoint


class Reporter:
    """Reports to an application master. ``take``: gives workers the work that is in an answer."""

    __slots__ = (
        "_config", "_endpoint", "_is_busy", "_is_stopped", "_ready", "_results", "_take", "_unbegun", "address", "app",
    )  # fmt: skip

    def __init__(
        self, endpoint: Endpoint, app: AppHere, config: FuxiConfig, take: Callable[[AppHere, Assign], object]
    ) -> None:
        self._endpoint = endpoint
        self.app = app
        self._config = config
        self._take = take
        #: Where it reports to.
        self.address = app.address
        self._ready: list[WorkerProcess] = []
        self._results: list[Result] = []
        self._unbegun: list[tuple[int, Any]] = []
        # Whether a report is under way or will be sent again.
        self._is_busy = False
        self._is_stopped = False

    def stop(self) -> None:
        """Report nothing more: another master has asked for everything."""
        self._is_stopped = True

    def ready(self, worker: WorkerProcess) -> None:
        """A worker is ready and idle."""
        self._ready.append(worker)
        if not self._is_busy:
            self._report()

    def ended(self, results: Iterable[Result], unbegun: Iterable[tuple[int, Any]] = ()) -> None:
        """A worker's work has ended; ``unbegun``: (worker, piece) of what it hands back."""
        self._results += results
        self._unbegun += unbegun
        if not self._is_busy:
            self._report()

    def _report(self) -> None:
        """Report what the master has not been told: results first, then the ready workers of one unit."""
        name, machine = self.app.name, self._endpoint.machine.name
        if self._results or self._unbegun:
            results, self._results = tuple(self._results), []
            unbegun, self._unbegun = tuple(self._unbegun), []
            self._send(Results(name, machine, results, unbegun))
            return
        ready = [worker for worker in self._ready if worker.state == RUNNING]
        if ready:
            unit = ready[0].unit
            self._ready = [worker for worker in ready if worker.unit is not unit]
            workers = tuple(worker.number for worker in ready if worker.unit is unit)
            self._send(WorkersReady(name, machine, unit.number, workers))

    def _send(self, report: WorkersReady | Results) -> None:
        self._is_busy = True
        if self._is_stopped or self.app.ended:
            return

        def failed(_: CallError) -> None:
            self._endpoint.owner.call_later(self._config.retry, self._send, report)

        self.address = self.app.address
        self._endpoint.call(self.address, report, self._config.call, self._answered, failed)

    def _answered(self, answer: Assign | Heard) -> None:
        self._is_busy = False
        # A later master gives the workers work itself.
        if type(answer) is Assign and not self.app.ended and answer.attempt >= self.app.attempt:
            self._take(self.app, answer)
        if not self._is_busy and (self._results or self._unbegun or self._ready):
            self._report()
