"""A task's instances, one row each in arrays: state, machine, worker and times.

An instance *waits*, *runs*, has *ended* (there is a result) and is *committed* (in the snapshot). It waits again when
all its attempts have failed, or when its output is lost while a consumer needs it.

The columns are arrays of the standard library, whose single entries are plain integers and quick to reach.
``np.asarray(column)`` is a view of all rows.
"""

from array import array

import numpy as np
import numpy.typing as npt

Ints = npt.NDArray[np.int64]

WAITING, RUNNING, ENDED, COMMITTED = 0, 1, 2, 3
#: No machine, no worker.
NONE = -1


class InstanceTable:
    """A table with one row per instance of a task, plus the number of instances in each state."""

    def __init__(self, instances: int, first_attempt: int) -> None:
        self.count = instances
        self.state = array("b", [WAITING]) * instances
        #: The machine on which the valid attempt runs, or on which its output is.
        self.machine = array("i", [NONE]) * instances
        #: The worker that runs it. Workers of backups are stored elsewhere, since there are few.
        self.worker = array("q", [NONE]) * instances
        #: Number of the latest attempt; once there is a valid result, of the attempt that produced it.
        self.attempt = array("i", [first_attempt]) * instances
        #: Number of the attempt that was started last; no number is used twice.
        self.started = array("i", [first_attempt]) * instances
        self.failures = array("h", [0]) * instances
        self.started_ns = array("q", [0]) * instances
        self.by_state = [instances, 0, 0, 0]
        #: Successful attempts: their number, and the sum of their times.
        self.finished = 0
        self.finished_ns = 0

    def move(self, instance: int, state: int) -> None:
        """Change the state of an instance."""
        self.by_state[self.state[instance]] -= 1
        self.by_state[state] += 1
        self.state[instance] = state

    @property
    def waiting(self) -> int:
        """The number of task instances that are waiting for a worker."""
        return self.by_state[WAITING]

    @property
    def running(self) -> int:
        """The number of task instances that are assigned to a worker."""
        return self.by_state[RUNNING]

    @property
    def done(self) -> int:
        """The number of instances with a result, committed or not."""
        return self.by_state[ENDED] + self.by_state[COMMITTED]

    @property
    def committed(self) -> int:
        """The number of task instances whose result is committed to the job's snapshot."""
        return self.by_state[COMMITTED]

    def has_result_of(self, instance: int, attempt: int) -> bool:
        """Return whether the accepted result of ``instance`` came from ``attempt``."""
        return self.state[instance] >= ENDED and self.attempt[instance] == attempt

    def find_outputs_on(self, machine: int) -> Ints:
        """Return the instances whose output is on a machine."""
        return np.flatnonzero((np.asarray(self.machine) == machine) & (np.asarray(self.state) >= ENDED))

    def find_in_state(self, state: int) -> Ints:
        """Return the instances in a state."""
        return np.flatnonzero(np.asarray(self.state) == state)

    def record_duration(self, duration_ns: int) -> None:
        """Record a successful attempt that took ``duration_ns``."""
        self.finished += 1
        self.finished_ns += duration_ns
