"""Forecasts how much longer a process would interpret a loop, so that :mod:`.compiled` can weigh that against compiling.

The forecast extrapolates the loop's CPU time so far. Executors say how many tasks follow, and a run says how far it is.
Without either, the loop is expected to take as long again, which costs at most twice the best choice (the ski rental
problem; Karlin, Manasse, Rudolph and Sleator, "Competitive snoopy caching", Algorithmica 1988).
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

#: The work of a steady loop is extrapolated to at most this multiple, since a load may end before its run does.
_MAX_STEADY_MULTIPLE = 10.0


@dataclass
class _Position:
    """Where the process is in its work. A batch is the tasks that an executor gets at once."""

    batch: int = 0
    task: int = 0
    tasks_of_batch: int = 1
    later_tasks: int = 0
    get_done_ratio: Callable[[], float] | None = None


_position = _Position()


def start_task(later_tasks: int) -> None:
    """Note that a task starts, after which ``later_tasks`` of its batch remain. Unless fewer do, the batch is new."""
    if later_tasks >= _position.later_tasks:
        _position.batch += 1
        _position.tasks_of_batch = 0
    _position.task += 1
    _position.tasks_of_batch += 1
    _position.later_tasks = later_tasks


@contextmanager
def track_run(get_done_ratio: Callable[[], float]) -> Iterator[None]:
    """Within the block, ``get_done_ratio`` returns the share of the present run that is simulated."""
    previous = _position.get_done_ratio
    _position.get_done_ratio = get_done_ratio
    try:
        yield
    finally:
        _position.get_done_ratio = previous


class WorkForecast:
    """The CPU seconds for which one loop has been interpreted, and will be."""

    def __init__(self, is_steady: bool) -> None:
        self.spent_s = 0.0
        self._max_multiple = _MAX_STEADY_MULTIPLE if is_steady else 1.0
        self._batch = -1
        self._task = -1
        self._before_batch_s = 0.0
        self._before_task_s = 0.0
        # The share of the run that was done at the loop's first call in this task.
        self._first_ratio = 0.0

    def predict_remaining_s(self, call_s: float) -> float:
        """Return the time of a call that is estimated at ``call_s``, and of all later ones."""
        done_ratio = _position.get_done_ratio() if _position.get_done_ratio else None
        if self._batch != _position.batch:
            self._batch = _position.batch
            self._before_batch_s = self.spent_s
        if self._task != _position.task:
            self._task = _position.task
            self._before_task_s = self.spent_s
            self._first_ratio = done_ratio or 0.0
        multiple = 1.0
        if done_ratio is not None and done_ratio > self._first_ratio:
            multiple = min(self._max_multiple, (1.0 - done_ratio) / (done_ratio - self._first_ratio))
        rest_of_task_s = multiple * (self.spent_s - self._before_task_s)
        mean_task_s = (self.spent_s + call_s - self._before_batch_s) / _position.tasks_of_batch
        # A search does not know how many batches follow.
        later_batches_s = self._before_batch_s
        return call_s + rest_of_task_s + _position.later_tasks * mean_task_s + later_batches_s
