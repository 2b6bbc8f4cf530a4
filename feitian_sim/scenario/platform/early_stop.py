"""Early stop: ends a checked run when the platform has visibly recovered from its faults.

After recovery only heartbeats and pings are left, which make up a fifth of a run's events. So a check may end its
liveness phase once there is evidence of recovery: every operation was answered, dead sessions have expired, notifications
have arrived, the leader is stable (:meth:`Invariant.settled`), and the workloads that start before the convergence
deadline are done. A platform that does not recover is evaluated at that deadline. One that recovers and breaks again is
caught by the seeds that always run to their end, and by workloads that start after the deadline.
"""

from collections.abc import Sequence

from feitian_sim.checking.checker import Checker
from feitian_sim.checking.config import EndEarlyConfig
from feitian_sim.kernel import Simulation
from feitian_sim.scenario.model import Scenario
from feitian_sim.workloads.context import Finite, RunningLoad


class EarlyStop:
    """Decides when a run may end early, by polling whether it has recovered and its workloads have ended."""

    def __init__(self, checker: Checker, loads: Sequence[RunningLoad], config: EndEarlyConfig, healed_ns: int) -> None:
        self._checker = checker
        self._loads = [load for load in loads if isinstance(load, Finite)]
        self._first_ns = healed_ns + config.quiet
        self._every_ns = config.check_every

    def compute_next_check_ns(self, now_ns: int) -> int:
        """The time of the next poll."""
        checks = max(0, (now_ns - self._first_ns) // self._every_ns + 1)
        return self._first_ns + checks * self._every_ns

    def may_stop(self, now_ns: int) -> bool:
        """Whether the run may end now."""
        return all(load.finished for load in self._loads) and self._checker.settled(now_ns)


def create_early_stop(
    sim: Simulation, scenario: Scenario, checker: Checker, loads: Sequence[RunningLoad]
) -> EarlyStop | None:
    """Return the early-stop condition for this run, or None if the run must continue to its end.

    A randomly drawn share of seeds always runs to the end.
    """
    check = scenario.check
    if check is None or check.liveness is None or check.end_early is None:
        return None
    if sim.stream("check", "", "end").uniform() < check.end_early.full_run_share:
        return None
    bound_ns = check.liveness.after + check.converge
    started = [load for load, line in zip(loads, scenario.load, strict=True) if _start_ns(line) < bound_ns]
    return EarlyStop(checker, started, check.end_early, check.liveness.after)


def _start_ns(line: object) -> int:
    return getattr(line, "start", 0)
