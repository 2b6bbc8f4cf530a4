"""Configuration of ``invalid-requests``."""

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.kernel import DurationDistribution, mark_as_text
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.paced_config import Load


class InvalidRequestsLoad(Load):
    """A tenant sends requests that a service must reject, and checks that they have had no effect."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu", "nuwa")

    kind: Literal["invalid-requests"]
    #: A subsystem that declares ``invalid_requests``; ``scenario/load_kinds.py`` fills in the choices.
    service: str = Field(
        description="The service under test. A service of databases uses the first table of the first database that "
        "has tables; a service of applications, the first application without releases."
    )
    requests: int | None = Field(
        default=None,
        ge=1,
        description="Requests that are drawn from the service's table, each once (count); default all.",
    )
    think: DurationDistribution = Field(
        default=mark_as_text("500ms"), description="Pause before each request; default 500ms. Source: chosen."
    )

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return scope.list_subsystem_problems(self.service)
