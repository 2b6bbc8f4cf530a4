"""What happens in Echo, as facts: metrics, tables and invariants are computed from them."""

from feitian_sim.kernel import Fact, fact


@fact("echo.answered")
class Answered(Fact):
    """A client received an echo."""

    said: str
    echo: str
