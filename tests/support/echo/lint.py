"""The rules of ``feitian lint`` for the section ``echo``."""

from collections.abc import Iterator

from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import LintContext, LintRule
from tests.support.echo.config import EchoConfig


def servers_have_machines(scenario: LintContext) -> Iterator[Problem]:
    """Each server has a machine of its own."""
    echo, machines = scenario.find_config(EchoConfig), scenario.cluster.server_count
    if echo is not None and scenario.is_valid(("echo",), ("cluster",)) and echo.servers > machines:
        yield scenario.create_problem(
            ("echo", "servers"), f"{echo.servers} servers need as many machines; there are {machines}"
        )


ERRORS: tuple[LintRule, ...] = (servers_have_machines,)
