"""History load of dashboards: users query Shennong for metrics over time and for the firing alarms.

A ``metric`` query records the time of the newest sample that has a value, in nanoseconds, or an empty result if
there is none. An ``alarms`` query records the number of firing alarms.
"""

from math import isnan

from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.shennong.loads.config import DashboardHistoryLoad
from feitian_sim.shennong.messages import AlarmsFiring, ListAlarms, MetricOverTime, QueryMetric
from feitian_sim.shennong.wiring import ShennongCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.history_recorder import Ended, HistoryRecorder, PlannedOperation


class DashboardHistory:
    """Runs dashboard clients that query Shennong and record their operations as a history."""

    service = "shennong"

    def __init__(self, config: DashboardHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        cell = context.cell(ShennongCell)
        self._metrics = cell.config.analysis.metrics
        # A finder ends all calls of its endpoint to a leader that has moved, so each has an endpoint of its own.
        self._analyses, self._monitors = (
            [
                LeaderFinder(endpoint, directory_on(endpoint.machine))
                for endpoint in context.endpoints(f"{self.name}.{service}", self.config.clients, self.name)
            ]
            for service, directory_on in (("figures", cell.analysis_on), ("alarms", cell.monitor_on))
        )
        self._recorder = HistoryRecorder(context, self.name, self.config, self.config.ratios, self)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._recorder.start()

    def check(self) -> list[str]:
        """Return no errors: the invariants check for unfinished operations. See :class:`RunningLoad`."""
        return []

    @property
    def finished(self) -> bool:
        """See :class:`Finite`."""
        return self._recorder.finished

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """Return the metric to query, in round-robin order. See :class:`HistoryClient`."""
        return self._metrics[number % len(self._metrics)] if op == "metric" and self._metrics else ""

    def do(self, client: int, wish: PlannedOperation, ended: Ended) -> None:
        """See :class:`HistoryClient`."""
        finder, requested = (
            (self._analyses[client], QueryMetric(wish.argument))
            if wish.op == "metric"
            else (self._monitors[client], ListAlarms())
        )
        finder.call(
            requested,
            self.config.deadline,
            lambda reply: ended("ok", _format_result(reply)),
            lambda error: ended("fail", error.kind),
        )


def _format_result(reply: MetricOverTime | AlarmsFiring) -> str:
    if isinstance(reply, AlarmsFiring):
        return str(len(reply.alarms))
    times_ns = [time_ns for time_ns, value in zip(reply.times_ns, reply.values, strict=True) if not isnan(value)]
    return str(times_ns[-1]) if times_ns else ""
