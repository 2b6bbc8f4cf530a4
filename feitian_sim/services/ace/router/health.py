"""Health of an instance as seen by one router, from consecutive checks and rejected requests. Pure."""

from feitian_sim.services.ace.config import HealthConfig


class Health:
    """Tracks the health of one instance. A new instance is healthy as soon as it has passed one check."""

    __slots__ = ("_config", "_in_a_row", "_is_new", "is_healthy")

    def __init__(self, config: HealthConfig) -> None:
        self._config = config
        self._is_new = True
        # Checks in a row that contradict the present state.
        self._in_a_row = 0
        self.is_healthy = False

    def record_check(self, ok: bool) -> bool:
        """Record the result of a health check; returns whether the state changed."""
        if ok == self.is_healthy:
            self._in_a_row = 0
            return False
        self._in_a_row += 1
        needed = self._config.fall if self.is_healthy else 1 if self._is_new else self._config.rise
        if self._in_a_row < needed:
            return False
        self._set_health(ok)
        return True

    def record_rejection(self) -> bool:
        """Record that the instance rejected a request; returns whether the state changed."""
        if not self._config.mark_down_on_error or not self.is_healthy:
            return False
        self._set_health(False)
        return True

    def _set_health(self, is_healthy: bool) -> None:
        self.is_healthy, self._is_new, self._in_a_row = is_healthy, False, 0
