"""Checks of the section ``odps``: quota groups of projects, and the projects, tables and SQL of loads."""

from collections.abc import Iterator

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import LintContext, LintRule, format_suggestion
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
lazy from feitian_sim.services.odps.sql_lint import lint_statements


def check_project_groups(scenario: LintContext) -> Iterator[Problem]:
    """Each project runs its queries in a quota group that Fuxi has."""
    odps, fuxi = scenario.find_config(OdpsConfig), scenario.find_config(FuxiConfig)
    if odps is None or fuxi is None or not scenario.is_valid(("odps",), ("fuxi",)):
        return
    groups = [group.name for group in fuxi.schedule.groups]
    for name, project in odps.projects.items():
        if project.group and project.group not in groups:
            message = f"there is no quota group {project.group!r}{format_suggestion(project.group, groups)}"
            yield scenario.create_problem(("odps", "projects", name, "group"), message)


def check_statements_compile(scenario: LintContext) -> Iterator[Problem]:
    """Warning: a statement of a load does not compile. The run continues, and only that statement fails."""
    if any(isinstance(load, OdpsQueriesLoad) for _, load in scenario.list_items("load")):
        yield from lint_statements(scenario)


def check_load_projects(scenario: LintContext) -> Iterator[Problem]:
    """Check that each query load's project exists, and has actual table rows if the load wants results."""
    odps = scenario.find_config(OdpsConfig)
    if odps is None or not scenario.is_valid(("odps",)):
        return
    for path, load in scenario.list_items("load"):
        if not isinstance(load, OdpsQueriesLoad):
            continue
        if load.project not in odps.projects:
            message = f"there is no project {load.project!r}{format_suggestion(load.project, odps.projects)}"
            yield scenario.create_problem((*path, "project"), message)
            continue
        tables_without_file = [
            table.name for table in odps.tables if table.project == load.project and table.file is None
        ]
        if load.answers and tables_without_file:
            message = (
                f"of {', '.join(tables_without_file)} only statistics are known, so queries have no answer: "
                "give the table a file, or leave answers out"
            )
            yield scenario.create_problem((*path, "answers"), message)


ERRORS: tuple[LintRule, ...] = (check_project_groups, check_load_projects)
WARNINGS: tuple[LintRule, ...] = (check_statements_compile,)
