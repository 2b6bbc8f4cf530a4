"""Errors of Pangu's client, and the driver that applies the client policy to one operation."""

from collections.abc import Callable
from typing import Any, Self

from feitian_sim.kernel import SimulatedError, Simulation, Steps
from feitian_sim.kuafu import CallError, ClientPolicy
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.kuafu.client_policy import FAIL_FAST_NS
from feitian_sim.kuafu.method_stats import ServiceCounters
from feitian_sim.pangu.client.progress import OperationProgress
from feitian_sim.pangu.facts.core import SERVICES, ClientPaused

_OPEN = "the circuit breaker is open"
#: One for each replica of a chunk. More failures in a row are not those of single replicas.
_IMMEDIATE_REOPENINGS = 3


class PanguError(SimulatedError):
    """An operation on the file system failed for good."""


class PanguRejected(PanguError):
    """The master rejected the operation with a reason and an error code; nothing has changed."""

    def __init__(self, reason: str, code: str) -> None:
        # SimPy re-creates a failed process's exception from its arguments.
        super().__init__(reason, code)
        self.reason = reason
        self.code = code

    def __str__(self) -> str:
        return self.reason


class RetryState:
    """Retry state of one operation, which runs inside a ``with`` block.

    An interruption lasts from a failed attempt until the next progress or the end of the block; ``on_pause`` receives its
    length. ``retries`` counts backoffs. ``load``: the workload charged with an interruption that is still ongoing when
    the run ends. ``until_ns``: the caller's deadline. ``path``: the file that it operates on, if any.
    """

    # The state until the first failure. Class attributes, so that an operation that succeeds sets none of them.
    retries = _failures = _streak = _pause_ns = _reopenings = 0
    # When the operation was interrupted, and the handle of that in ``sim.unfinished``; negative while it is not.
    _stalled_since_ns = _stall = -1

    def __init__(
        self,
        sim: Simulation,
        policy: ClientPolicy,
        counters: ServiceCounters,
        on_pause: Callable[[int], object],
        load: str = "",
        until_ns: int | None = None,
        path: str = "",
    ) -> None:
        self._sim = sim
        self._policy = policy
        self._counters = counters
        self._until_ns = policy.start(sim.now, until_ns)
        self._on_pause = on_pause
        # Cached: an operation cut off by the end of the run exits after the simulation is gone.
        self._unfinished = sim.unfinished
        self._load = load
        self.path = path
        self.progress = OperationProgress()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if error is None or isinstance(error, PanguError):
            self.record_progress()
            if error is None or isinstance(error, PanguRejected):
                self._policy.succeeded(self._sim.now)
        else:
            # The client's process is dead, or the run is over.
            self._end()

    @property
    def now_ns(self) -> int:
        """The current simulated time."""
        return self._sim.now

    @property
    def is_stalled(self) -> bool:
        """Whether an attempt has failed since the last progress."""
        return self._stalled_since_ns >= 0

    def fail_fast(self) -> Steps:
        """Fail an operation that the policy does not allow. This takes time, so that a loop cannot stop the clock."""
        yield self._sim.timeout(self.compute_timeout_ns(FAIL_FAST_NS))
        raise PanguError(_OPEN)

    def _check_circuit(self) -> None:
        if not self._policy.allows(self._sim.now):
            raise PanguError(_OPEN)

    def compute_timeout_ns(self, max_ns: int) -> int:
        """Timeout of one call: ``max_ns``, or less if the policy or the deadline says so."""
        return min(max_ns, self._policy.timeout_ns(self._sim.now, self._until_ns))

    def limit_wait(self, answer: CallEvent, max_ns: int) -> CallEvent:
        """Fail ``answer`` after :meth:`compute_timeout_ns` if that is below ``max_ns``, even while data still streams."""
        if (left_ns := self.compute_timeout_ns(max_ns)) < max_ns:
            self._sim.call_later(left_ns, answer.failed, CallError("deadline", "the client"))
        return answer

    def record_failure(self, since_ns: int) -> None:
        """Record that the attempt started at ``since_ns`` failed; the operation counts as stalled from then."""
        if self._stalled_since_ns < 0:
            self._stalled_since_ns = since_ns
            self._stall = self._unfinished.start(since_ns, ClientPaused.kind, "", self._load, self.path)

    def wait(self, since_ns: int | None, reason: str, sooner: Any = None) -> Steps:
        """Back off before the next attempt, or until the event ``sooner`` fires.

        ``since_ns``: start of the failed attempt; None if the wait is not an interruption. Raises :class:`PanguError` if
        there is no time for another attempt.
        """
        self._streak += 1
        if since_ns is None:
            self._pause_ns = self._policy.backoff_ns(self._streak, self._pause_ns)
            if self._sim.now + self._pause_ns >= self._until_ns:
                raise self._report_timeout(reason)
        else:
            self.record_failure(since_ns)
            self._pause_ns = self._plan_retry_pause_ns(reason, self._streak)
        self.retries += 1
        pause = self._sim.timeout(self._pause_ns)
        yield pause if sooner is None else pause | sooner
        if since_ns is not None:
            self._check_circuit()

    def fail_over(self, since_ns: int, reason: str) -> None:
        """Count an immediate attempt at other servers, after the one that started at ``since_ns`` has failed.

        Raises :class:`PanguError` if the policy allows none.
        """
        self.record_failure(since_ns)
        self._plan_retry_pause_ns(reason, 0)
        self._check_circuit()

    def reopen(self, since_ns: int, reason: str) -> Steps:
        """Count an attempt with other replicas: at once the first few times without progress, then after a backoff."""
        self._reopenings += 1
        if self._reopenings > _IMMEDIATE_REOPENINGS:
            yield from self.wait(since_ns, reason)
        else:
            self.fail_over(since_ns, reason)

    def _plan_retry_pause_ns(self, reason: str, streak: int) -> int:
        self._failures += 1
        self._policy.failed(self._sim.now)
        pause_ns = self._policy.pause_ns(self._sim.now, self._until_ns, self._failures, self._pause_ns, streak=streak)
        if pause_ns is None:
            raise self._report_timeout(reason)
        self._counters.count_retry(self._sim, is_of_workload=self._load not in ("", SERVICES))
        return pause_ns

    def _report_timeout(self, reason: str) -> PanguError:
        self._policy.config.report_timeout(self._sim, "pangu", self._until_ns)
        return PanguError(reason)

    def reset_backoff(self) -> None:
        """Reset the backoff after a preparatory step, such as locating a chunk; this is not yet progress."""
        if self._streak:
            self._streak = self._pause_ns = 0

    def record_progress(self) -> None:
        """Record progress (data read or made durable, or the operation ended), and report any stall that ends."""
        self.reset_backoff()
        if self._stalled_since_ns >= 0:
            self._reopenings = 0
            self._on_pause(self._sim.now - self._stalled_since_ns)
            self._end()

    def _end(self) -> None:
        if self._stalled_since_ns >= 0:
            self._stalled_since_ns = -1
            self._unfinished.end(self._stall)
