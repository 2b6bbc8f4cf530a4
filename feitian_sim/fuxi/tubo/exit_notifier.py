"""Reports worker exits from a Tubo to application masters, in batches that are retried until acknowledged."""

from typing import Any

from feitian_sim.fuxi.process_table import LocalApp
from feitian_sim.fuxi.trace_facts import ExitUnreported
from feitian_sim.fuxi.worker_messages import WorkersGone
from feitian_sim.kuafu import CallError, Endpoint

#: (unit, worker or -1, reason, unused), as the process table keeps it.
_End = tuple[int, int, str, int]


class ExitNotifier:
    """The exit notifier of one incarnation of a Tubo."""

    def __init__(self, endpoint: Endpoint, machine: str, call_ns: int, retry_ns: int) -> None:
        self._endpoint = endpoint
        self._machine = machine
        self._call_ns = call_ns
        self._retry_ns = retry_ns
        # The ends in each report that is not answered yet.
        self._in_flight: dict[int, tuple[LocalApp, list[_End]]] = {}
        self._reports = 0
        endpoint.owner.on_death(self._keep_unanswered)

    def _keep_unanswered(self) -> None:
        """Put unacknowledged exits back into the process table, so that the next Tubo reports them again."""
        for app, ends in self._in_flight.values():
            app.gone += ends

    def notify(self, app: LocalApp) -> None:
        """Report all unreported worker exits to the application master, at its latest address."""
        if app.ended or not app.gone:
            return
        gone, app.gone = app.gone, []
        grouped: dict[tuple[int, str, bool], list[_End]] = {}
        for end in gone:
            grouped.setdefault((end[0], end[2], bool(end[3])), []).append(end)
        for (unit, cause, _), ends in grouped.items():
            workers = tuple(number for _, number, _, unused in ends if not unused)
            unused = sum(grouped_end[3] for grouped_end in ends)
            reason: Any = cause
            self._call(app, WorkersGone(app.name, self._machine, unit, workers, reason, unused), ends)

    def _call(self, app: LocalApp, message: WorkersGone, ends: list[_End]) -> None:
        self._reports = number = self._reports + 1

        def on_reply(_: object) -> None:
            del self._in_flight[number]

        def on_error(_: CallError) -> None:
            del self._in_flight[number]
            app.gone += ends
            self._endpoint.sim.trace(ExitUnreported, self._machine, app.name, "application")
            self._endpoint.owner.call_later(self._retry_ns, self.notify, app)

        if app.address:
            self._in_flight[number] = app, ends
            self._endpoint.call(app.address, message, self._call_ns, on_reply, on_error)
