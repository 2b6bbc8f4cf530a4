"""Facts about requests and operators' commands, by which a checker sees how often and in which order they take effect.

``target`` names what the commands act on, such as one machine in one subsystem. Only commands with the same target are
ordered.
"""

from feitian_sim.kernel import Fact, fact


@fact("runtime.command_issued", canonical=False, detail=True)
class CommandIssued(Fact):
    """An operator has issued a command. Retries are not reported."""

    target: str
    command: str


@fact("runtime.command_applied", canonical=False, detail=True)
class CommandApplied(Fact):
    """A server has applied a command, perhaps again. ``epoch``: its term as leader, or 0 if there is no election."""

    target: str
    command: str
    epoch: int


@fact("runtime.request_decided", canonical=False, detail=True)
class RequestDecided(Fact):
    """A master has durably executed or rejected a request, or a client has reported it as rejected.

    An answer from the retry cache is not reported.
    """

    service: str
    token: str
    is_rejected: bool
