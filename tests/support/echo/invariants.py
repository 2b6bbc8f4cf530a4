"""What must always hold of Echo."""

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, on
from tests.support.echo.facts import Answered


class EchoesAreFaithful(Invariant):
    """ECHO1."""

    id = "ECHO1"
    name = "echo.faithful-replies"
    claim = "a client receives the text that it sent"
    needs = ("echo",)

    @on(Answered.kind)
    def answered(self, now_ns: int, fact: Answered) -> None:
        """The echo is what was said."""
        self.evaluated += 1
        if fact.echo != fact.said:
            self.violate(now_ns, f"{fact.said!r} came back as {fact.echo!r}")


def invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Echo."""
    return [EchoesAreFaithful()]
