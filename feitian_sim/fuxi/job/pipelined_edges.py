"""Deadlock avoidance on pipelined edges: waiting consumers must not starve their producers of machines.

Streaming consumers occupy workers while they wait for output. If producers must run again while their consumers occupy
all machines, the job deadlocks. So when a producer's request for workers times out, as many consumer workers as it needs
are stopped, the youngest first. No more consumers start until the producer has its workers.
"""

from collections.abc import Sequence

from feitian_sim.fuxi.job.instance_table import NONE
from feitian_sim.fuxi.job.task_master import TaskMaster, Worker


class PipelinedEdges:
    """Detects producer tasks that are starved of workers by their own streaming consumers, in one job."""

    def __init__(self, tasks: Sequence[TaskMaster], timeout_ns: int) -> None:
        self._tasks = tasks
        self._timeout_ns = timeout_ns
        # For each producer the tasks that stream from it.
        self._consumers: dict[int, list[int]] = {}
        for task in tasks:
            for edge in task.plan.edges:
                if edge.stream:
                    self._consumers.setdefault(edge.source, []).append(task.number)
                    tasks[edge.source].is_streamed = True
        # Since when each producer has been waiting for workers, and the producers whose consumers must not start.
        self._since: dict[int, int] = {}
        self.starving: dict[int, None] = {}

    def _is_short(self, number: int) -> bool:
        task = self._tasks[number]
        return task.ready and task.requested > 0 and any(self._tasks[other].workers for other in self._consumers[number])

    @property
    def must_be_watched(self) -> bool:
        """Whether :meth:`check` must run periodically because a producer is short of workers."""
        return bool(self._consumers) and (bool(self.starving) or any(map(self._is_short, self._consumers)))

    def check(self, now_ns: int) -> list[Worker]:
        """Return the consumer workers to stop so that starved producers can get workers."""
        victims: list[Worker] = []
        for number, consumers in self._consumers.items():
            if not self._is_short(number):
                self._since.pop(number, None)
                if not self._tasks[number].requested:
                    self.starving.pop(number, None)
                continue
            since_ns = self._since.setdefault(number, now_ns)
            if now_ns - since_ns < self._timeout_ns:
                continue
            self._since[number] = now_ns
            self.starving[number] = None
            candidates = [worker for other in consumers for worker in self._tasks[other].workers.values()]
            candidates.sort(key=lambda worker: (worker.instance != NONE, -worker.given_ns, -worker.number))
            victims += candidates[: self._tasks[number].requested]
        return victims
