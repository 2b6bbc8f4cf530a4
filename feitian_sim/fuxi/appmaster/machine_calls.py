"""An application master's calls to Tubos and worker runtimes, retried until answered or the machine is lost."""

from collections.abc import Callable, Sequence
from typing import Any

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.ports import format_tubo_address, format_workers_address
from feitian_sim.fuxi.worker_messages import ListWorkers, StartWorkers, StopWorkers, WorkerList, WorkerSpec
from feitian_sim.kuafu import CallError


class MachineCalls:
    """Sends and retries the calls from one application master process to the machines."""

    def __init__(self, host: ApplicationHost) -> None:
        self._host = host
        self._app = host.start.app
        self._attempt = host.start.attempt
        # How often each machine was lost.
        self._lost: dict[str, int] = {}

    def on_machine_lost(self, machine: str) -> None:
        """Stop retrying calls to a machine that is lost, and ignore their answers."""
        self._lost[machine] = self._lost.get(machine, 0) + 1

    def start(self, machine: str, spec: WorkerSpec, workers: Sequence[int]) -> None:
        """Request the Tubo on ``machine`` to start ``workers``."""
        address = self._host.endpoint.address
        self._call(
            machine, format_tubo_address(machine), StartWorkers(self._app, self._attempt, address, spec, tuple(workers))
        )

    def stop(self, machine: str, workers: Sequence[int]) -> None:
        """Request the Tubo on ``machine`` to stop ``workers``."""
        self._call(machine, format_tubo_address(machine), StopWorkers(self._app, self._attempt, tuple(workers)))

    def query(self, machine: str, received: Callable[[WorkerList], object]) -> None:
        """Query the worker runtime for the workers that run on a machine."""
        message = ListWorkers(self._app, self._attempt, self._host.endpoint.address)
        self._call(machine, format_workers_address(machine), message, received)

    def _call(self, machine: str, address: str, message: object, received: Callable[[Any], object] | None = None) -> None:
        losses = self._lost.get(machine, 0)

        def retry() -> None:
            if self._lost.get(machine, 0) == losses:
                self._call(machine, address, message, received)

        def on_reply(reply: object) -> None:
            # The FuxiMaster has taken back all that a lost machine reports.
            if received is not None and self._lost.get(machine, 0) == losses:
                received(reply)

        def on_error(_: CallError) -> None:
            self._host.owner.call_later(self._host.config.retry, retry)

        self._host.endpoint.call(address, message, self._host.config.call, on_reply, on_error)
