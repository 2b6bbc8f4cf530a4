"""Facts of the load of invalid requests, for checkers."""

from feitian_sim.kernel import Fact, fact


@fact("invalid_requests.tried", canonical=False, detail=True)
class StepTried(Fact):
    """A test tenant has started or retried a step. ``before``: the previous attempt's error, if any.

    ``database``: the database of RDS that serves the step, if any. ``reads_replica``: whether its read replica does.
    """

    load: str
    step: str
    before: str
    database: str
    reads_replica: bool


@fact("invalid_requests.decided", canonical=False, detail=True)
class StepDecided(Fact):
    """A test tenant's step has succeeded or failed conclusively, and is not retried."""

    load: str


@fact("invalid_requests.answered", canonical=False, detail=True)
class InvalidRequestAnswered(Fact):
    """An invalid request has ended.

    ``code``: its error code; empty if it was executed. ``expected``: the correct codes, separated by spaces.
    """

    load: str
    request: str
    expected: str
    code: str
    text: str


@fact("invalid_requests.fixture_read", canonical=False, detail=True)
class FixtureRead(Fact):
    """A test tenant has reread its resources after its invalid requests. ``made``: expected; ``found``: actual."""

    load: str
    made: str
    found: str
