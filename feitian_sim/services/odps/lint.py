"""Checks of the section ``odps``: quota groups of projects, and the projects, tables and SQL of loads."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import LintContext, LintRule, suggestion
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad


def projects_have_groups(scenario: LintContext) -> Iterator[Problem]:
    """Each project runs its queries in a quota group that Fuxi has."""
    odps, fuxi = scenario.config(OdpsConfig), scenario.config(FuxiConfig)
    if odps is None or fuxi is None or not scenario.is_valid(("odps",), ("fuxi",)):
        return
    groups = [group.name for group in fuxi.schedule.groups]
    for name, project in odps.projects.items():
        if project.group and project.group not in groups:
            message = f"there is no quota group {project.group!r}{suggestion(project.group, groups)}"
            yield scenario.problem(("odps", "projects", name, "group"), message)


def statements_compile(scenario: LintContext) -> Iterator[Problem]:
    """Warning: a statement of a load does not compile. The run continues, and only that statement fails."""
    if any(isinstance(load, OdpsQueriesLoad) for _, load in scenario.items("load")):
        # Importing the SQL compiler takes about half a second, which other scenarios should not pay.
        from feitian_sim.services.odps.sql_lint import lint_statements

        yield from lint_statements(scenario)


def loads_have_projects(scenario: LintContext) -> Iterator[Problem]:
    """Check that each query load's project exists, and has actual table rows if the load wants results."""
    odps = scenario.config(OdpsConfig)
    if odps is None or not scenario.is_valid(("odps",)):
        return
    for path, load in scenario.items("load"):
        if not isinstance(load, OdpsQueriesLoad):
            continue
        if load.project not in odps.projects:
            message = f"there is no project {load.project!r}{suggestion(load.project, odps.projects)}"
            yield scenario.problem((*path, "project"), message)
            continue
        without = [table.name for table in odps.tables if table.project == load.project and table.file is None]
        if load.answers and without:
            message = (
                f"of {', '.join(without)} only statistics are known, so queries have no answer: give the table a file, "
                "or leave answers out"
            )
            yield scenario.problem((*path, "answers"), message)


ERRORS: tuple[LintRule, ...] = (projects_have_groups, loads_have_projects)
WARNINGS: tuple[LintRule, ...] = (statements_compile,)
