"""Decides when an application tries the machines again on which its workers have failed.

A blacklisted machine may recover, and may be the only one that has room. So the machines are tried again once the
application has waited for workers in vain. The wait doubles from ``fuxi.retry`` up to ``fuxi.heartbeat.timeout``, as in
Kubernetes' CrashLoopBackOff. After a hung worker it is ``fuxi.probe_timeout``, because another try may cost that much.
"""

from collections.abc import Callable

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.kernel import Owner, Simulation, Timer


class BlacklistBackoff:
    """Calls ``clear`` when an application master has been blocked by its blacklist for the current delay."""

    def __init__(self, sim: Simulation, owner: Owner, config: FuxiConfig, clear: Callable[[], object]) -> None:
        self._sim = sim
        self._owner = owner
        self._config = config
        self._clear = clear
        self._timer: Timer | None = None
        self._delay_ns = config.retry
        self._cleared_ns = 0
        self._has_timeout = False

    def record_timeout(self) -> None:
        """Record that workers were given up after the probe timeout."""
        self._has_timeout = True

    def update(self, *, is_blocked: bool) -> None:
        """Start the wait when the application becomes blocked, and cancel it when the application gets workers."""
        if is_blocked and self._timer is None:
            if self._sim.now - self._cleared_ns > 2 * self._config.heartbeat.timeout:
                self._delay_ns = self._config.retry
            delay_ns = self._config.probe_timeout if self._has_timeout else self._delay_ns
            self._timer = self._owner.start_timer(delay_ns, self._expire)
        elif not is_blocked and self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _expire(self) -> None:
        self._timer = None
        self._has_timeout = False
        self._delay_ns = min(2 * self._delay_ns, self._config.heartbeat.timeout)
        self._cleared_ns = self._sim.now
        self._clear()
