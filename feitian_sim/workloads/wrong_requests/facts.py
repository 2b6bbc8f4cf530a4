"""Facts of the load of wrong requests, for checkers."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("wrong_requests.tried", canonical=False, detail=True)
class StepTried(Fact):
    """A tenant has begun a try of a step. ``before``: the error of the try before; empty for the first."""

    load: str
    step: str
    before: str


@fact("wrong_requests.decided", canonical=False, detail=True)
class StepDecided(Fact):
    """A step is not tried again."""

    load: str


@fact("wrong_requests.answered", canonical=False, detail=True)
class WrongRequestAnswered(Fact):
    """A wrong request has ended. ``code``: of its refusal; empty if it was carried out. ``expected``: the right codes,
    separated by spaces."""

    load: str
    request: str
    expected: str
    code: str
    text: str


@fact("wrong_requests.fixture_read", canonical=False, detail=True)
class FixtureRead(Fact):
    """A tenant has read its fixture after its wrong requests: what it had ``made``, and what it has ``found``."""

    load: str
    made: str
    found: str
