"""Configuration of ``attack``, a compromised machine."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Duration, mark_as_text
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.paced_config import Arrival, ShapedLoad

#: All kinds of attempts.
Attempt = Literal[
    "no-capability",
    "forged",
    "altered",
    "expired",
    "stolen",
    "impersonated",
    "widened",
    "self-signed-root",
    "other-cell",
    "out-of-scope",
    "revoked",
]
ATTEMPTS: tuple[Attempt, ...] = Attempt.__args__  # type: ignore[attr-defined]


class AttackLoad(ShapedLoad):
    """A compromised machine calls Nuwa, Pangu and the capability authority without valid authorisation."""

    placed_by = "its key machine"

    kind: Literal["attack"]
    machine: str | None = Field(default=None, description="The compromised machine: r0/m0. Default: the first server.")
    arrival: Arrival = Field(description="Rate of the attempts: {kind: poisson, rate: 10/s}.")
    attempts: tuple[Attempt, ...] = Field(
        default=ATTEMPTS, min_length=1, description="Kinds of attempts, made in turn; default: all."
    )
    borderline: Arrival | None = Field(
        default=None,
        description="Rate of series of calls at the limits of real capabilities, from the start of the load on: just "
        "before and after they start, expire or are revoked, with one permission too few, on a path next to theirs. "
        "Default: none.",
    )
    deadline: Duration = Field(
        default=mark_as_text("2s"), gt=0, description="Deadline of each call, in time units; default 2s. Source: chosen."
    )
    settle: Duration = Field(
        default=mark_as_text("10s"),
        description="Time from the revocation of one of the attacker's capabilities to the first attempt, but at "
        "least twice the tolerance between clocks, in time units; default 10s. Source: longer than the "
        "machines need to learn of it.",
    )
    stop: Duration | None = Field(default=None, description="No attempt starts after this time. Default: the end.")

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return scope.list_machine_problems(self.machine)
