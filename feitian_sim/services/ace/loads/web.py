"""Web load: user visits, each a few pages with think time between them.

In an open load every arrival is a page, so pages follow the stated curve however slow the application is. An arrival
continues the visit whose think time ended first, or starts a visit if all users are thinking or waiting. In a closed load
each client makes one visit after the other. A user who gets an error continues with the next page.
"""

from bisect import bisect_right
from heapq import heappop, heappush
from itertools import accumulate, count
from typing import NamedTuple

from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Stream, portable_math
from feitian_sim.services.ace.client import Visitor
from feitian_sim.services.ace.loads.config import WebLoad
from feitian_sim.services.ace.wiring import AceCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.popularity import Chooser
from feitian_sim.workloads.readiness import watch_start

_USER = "web"

#: The mean of an open load's default think time. Source: see ``WebLoad.think``.
_MEAN_THINK_NS = 10 * SECOND


class _Visit(NamedTuple):
    """A visit between two pages. Visits sort by ``due_ns``, the end of the user's think time."""

    due_ns: int
    number: int
    visitor: Visitor


class WebVisitors:
    """A running web load: simulates the users' browsers and their visits."""

    def __init__(self, config: WebLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._visit_numbers = count(1)
        # Heaps of the visits that have a further page: one for each client, or one for all arrivals.
        self._paused_visits: dict[str, list[_Visit]] = {}

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim: Simulation = context.sim
        self._cell = cell = context.cell(AceCell)
        application = cell.get_application(config.application)
        there = {name for version in application.versions for name in application.merge_pages(version.version)}
        wrong = next((page for page in config.pages if page not in there), None)
        if wrong is not None:
            raise ScenarioError(f"load {self.name}: {config.application} has no page {wrong}")
        weights = config.pages or dict.fromkeys(application.pages, 1.0)
        self._pages, self._ends = tuple(weights), tuple(accumulate(weights.values()))
        self._chooser = Chooser(config.popularity)
        self._context = context
        self._browsers = [
            cell.create_browser(
                endpoint, config.application, config.timeout, name=f"{self.name}-{number}", load=self.name
            )
            for number, endpoint in enumerate(context.endpoints(self.name, config.processes, _USER))
        ]
        self._driver = LoadDriver.of(context, self.name, self._request_page, config)
        self._driver.on_arrival = lambda: ("page", "")
        self._sim.final_probes.append(self._driver.emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, f"application {self.config.application}", self._driver.start)
        self._sim.call_at(self.config.start, self._cell.call_when_ready, self.config.application, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    @property
    def finished(self) -> bool:
        """See :class:`~.context.Finite`."""
        return self._driver.finished

    def _request_page(self, client: int, ended: Ended) -> None:
        config = self.config
        entity = "arrivals" if config.arrival is not None else f"client-{client}"
        # Every page makes the same draws, so a slow application cannot change later choices.
        draws = self._context.stream(self.name, entity, "visit")
        user = draws.integer(config.users)
        page = self._pages[bisect_right(self._ends, draws.uniform() * self._ends[-1], hi=len(self._ends) - 1)]
        item = self._chooser.position(draws.uniform(), config.items)
        is_last_page = config.visit == 1 or draws.uniform() < 1 / config.visit
        # The driver makes a client think.
        think_ns = 0 if is_last_page or config.arrival is None else self._draw_think_ns(draws)

        paused = self._paused_visits.setdefault(entity, [])
        if paused and paused[0].due_ns <= self._sim.now:
            visit = heappop(paused)
        else:
            visit = _Visit(self._sim.now, next(self._visit_numbers), Visitor(user))

        def finish_page(error: str, cookie: str) -> None:
            if not is_last_page:
                heappush(paused, _Visit(self._sim.now + think_ns, visit.number, Visitor(visit.visitor.user, cookie)))
            ended(not error)

        self._browsers[visit.number % len(self._browsers)].get(page, item, visit.visitor, finish_page)

    def _draw_think_ns(self, draws: Stream) -> int:
        if self.config.think is not None:
            return self.config.think.sample(draws)
        return int(-portable_math.log(1.0 - draws.uniform()) * _MEAN_THINK_NS)
