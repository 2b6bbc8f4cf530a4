"""What a run reports about its health at the end."""

from feitian_sim.kernel.measures.diagnostic import Severity
from feitian_sim.scenario.platform.wiring import RunResult

#: These describe the course of a run, or its clients.
_NOT_OF_THE_END = ("data-was-unreadable", "load-not-recovered")


def list_unhealthy(result: RunResult) -> list[str]:
    """Return the messages about all that is not healthy at the end, including stopped servers that are tolerated."""
    return [
        diagnostic.message
        for diagnostic in result.diagnostics
        if diagnostic in result.health
        or (diagnostic.severity is Severity.DEGRADED and diagnostic.code not in _NOT_OF_THE_END)
    ]
