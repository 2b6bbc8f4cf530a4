"""The limit on the copies that a master starts in one interval (``pangu.repair.starts_per_server``)."""


class StartLimit:
    """Counts the starts in each interval of ``every_ns``. What an interval leaves unused is lost."""

    def __init__(self, every_ns: int) -> None:
        self._every_ns = every_ns
        self._interval = -1
        self._started = 0
        #: The end of the interval whose limit was reached at the last check; None if it was not reached.
        self.blocked_until_ns: int | None = None

    def allows(self, limit: int, now_ns: int) -> bool:
        """Return whether fewer than ``limit`` copies have started in the present interval."""
        if now_ns // self._every_ns != self._interval:
            self._interval = now_ns // self._every_ns
            self._started = 0
        self.blocked_until_ns = (self._interval + 1) * self._every_ns if self._started >= limit else None
        return self.blocked_until_ns is None

    def record_start(self) -> None:
        """Count a start that :meth:`allows` has just allowed."""
        self._started += 1
