"""Autoscaler: pure logic that computes how many VM instances an application needs for its load.

Each load report yields a recommendation: the total load divided by the target load of one instance (target tracking), or
the current count if that is within the tolerance. Scale-in goes only down to the highest recommendation of the last
``cool_down_in`` (the downscale stabilization window). The initial count is also a recommendation, so there is no scale-in
before a full window has passed.

Source: horizontal pod autoscaler of Kubernetes, "Algorithm details". Scale-out differs: Kubernetes limits the size of
each step; here steps have any size and are ``cool_down_out`` apart.
"""

import math
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass
from operator import attrgetter

from feitian_sim.kernel.components import Component, require_integer
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.services.ace.config import ScaleConfig
from feitian_sim.services.ace.messages import TargetReport

#: Rounding errors of a sum of loads.
_ROUNDING = 1e-9


@dataclass(frozen=True, slots=True)
class Load:
    """Load of an application: serving instances, busy CPU (in whole instances), request rate, requests in flight."""

    serving: int
    busy: float
    requests_per_s: float
    in_flight: float


def sum_utilization(reports: Iterable[TargetReport]) -> float:
    """Sum the CPU utilisation of the instances, from the latest measurement of each by any router.

    The highest of the routers' values would be biased. An instance counts even if it fails its health checks, as an
    overloaded one does; a router has no measurement of one that does not answer its scrapes.
    """
    in_order = sorted(reports, key=attrgetter("measured_ns"))
    return sum_sequentially({report.address: report.busy_ratio for report in in_order}.values())


class Autoscaler(Component):
    """Decides how many instances an application has. Each application with ``scale`` has one, in ACE's controller.

    Gaps under ``silence_ns`` between load reports count as normal.
    """

    overridable = ("recommend", "wanted")

    def __init__(self, config: ScaleConfig, silence_ns: int = 0) -> None:
        self._config = config
        self._silence_ns = silence_ns
        # When the number was last raised, and when the last report came.
        self._raised_ns = self._reported_ns = -(1 << 62)
        # Time and value of the recommendations in the window that no later one reaches; the highest is first.
        self._recommendations: deque[tuple[int, int]] = deque()

    def decide(self, now_ns: int, present: int, load: Load) -> int:
        """Return the result of :meth:`wanted`, within the application's maximum. Raises ScenarioError."""
        return min(require_integer(self, "wanted", self.wanted(now_ns, present, load)), max(present, self._config.max))

    def wanted(self, now_ns: int, present: int, load: Load) -> int:
        """Return the number of instances to have, at each load report: the recommendation after the cool-downs."""
        config = self._config
        needed = require_integer(self, "recommend", self.recommend(present, load))
        stabilized = self._stabilize(now_ns, present, needed)
        if needed > present and now_ns - self._raised_ns >= config.cool_down_out:
            self._raised_ns = now_ns
            return needed
        return min(present, stabilized)

    def _stabilize(self, now_ns: int, present: int, needed: int) -> int:
        """Record a recommended instance count, and return the highest one in the stabilization window."""
        window, window_ns = self._recommendations, self._config.cool_down_in
        while window and now_ns - window[0][0] >= window_ns:
            window.popleft()
        if not window and window_ns and now_ns - self._reported_ns >= max(window_ns, self._silence_ns):
            # The first report, or the first after an outage.
            window.append((now_ns, present))
        self._reported_ns = now_ns
        while window and window[-1][1] <= needed:
            window.pop()
        window.append((now_ns, needed))
        return window[0][1]

    def recommend(self, present: int, load: Load) -> int:
        """Return the number of instances that the load needs, given their current number."""
        config = self._config
        if config.in_flight is not None:
            exact = load.in_flight / config.in_flight
        elif not load.serving and not load.busy:
            return present
        elif config.cpu is not None:
            exact = load.busy / config.cpu
        else:
            assert config.requests is not None, "one of the three is given"
            exact = load.requests_per_s / config.requests
        if present and abs(exact / present - 1) <= config.tolerance:
            exact = present
        return min(config.max, max(config.min, math.ceil(exact - _ROUNDING)))
