"""Lint checks of the ``ace`` section: backends, versions and pages that are referenced must exist."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule, format_suggestion
from feitian_sim.services.ace.config import AceConfig, ApplicationConfig
from feitian_sim.services.ace.loads.config import WebLoad
from feitian_sim.services.ace.pages import GetObjectStep, ReadRowStep, TransactionStep, WriteRowStep
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.rds.config import RdsConfig, RecordsDataset, resolve_origin


def check_applications(scenario: LintContext) -> Iterator[Problem]:
    """Each application's flavour, released versions and page backends exist."""
    ace, ecs = scenario.find_config(AceConfig), scenario.find_config(EcsConfig)
    if ace is None or not scenario.is_valid(("ace",)):
        return
    for number, application in enumerate(ace.applications):
        path: KeyPath = ("ace", "applications", number)
        flavours = ecs.flavours if ecs is not None else {}
        if flavours and scenario.is_valid(("ecs",)) and application.flavour not in flavours:
            message = f"there is no flavour {application.flavour!r}{format_suggestion(application.flavour, flavours)}"
            yield scenario.create_problem(
                (*path, "flavour") if (*path, "flavour") in scenario.source.values else path, message
            )
        yield from _check_releases(scenario, path, application)
        for name, page in application.pages.items():
            yield from _check_steps(scenario, (*path, "pages", name, "steps"), page.steps)
        for place, version in enumerate(application.versions):
            for name, page in version.pages.items():
                yield from _check_steps(scenario, (*path, "versions", place, "pages", name, "steps"), page.steps)


def _check_releases(scenario: LintContext, path: KeyPath, application: ApplicationConfig) -> Iterator[Problem]:
    versions = [version.version for version in application.versions]
    for place, order in enumerate(application.releases):
        if order.version not in versions:
            message = f"{application.name} has no version {order.version}: add it to versions ({', '.join(versions)})"
            yield scenario.create_problem((*path, "releases", place, "version"), message)


def check_release_times(scenario: LintContext) -> Iterator[Problem]:
    """Warning: a release scheduled after the end of the run never starts."""
    ace = scenario.find_config(AceConfig)
    if ace is None or not scenario.is_valid(("ace",), ("duration",)):
        return
    for number, application in enumerate(ace.applications):
        for place, order in enumerate(application.releases):
            if order.at >= scenario.duration:
                path = ("ace", "applications", number, "releases", place, "at")
                yield scenario.create_problem(
                    path, f"the simulation is over by then: it lasts {format_duration(scenario.duration)}"
                )


def check_releases_get_requests(scenario: LintContext) -> Iterator[Problem]:
    """Warn if a faulty version is released with no web load, so ``rollout.errors`` cannot roll it back."""
    ace = scenario.find_config(AceConfig)
    if ace is None or not scenario.is_valid(("ace",), ("load",)):
        return
    loaded = {load.application for _, load in scenario.list_items("load") if isinstance(load, WebLoad)}
    for number, application in enumerate(ace.applications):
        released = {order.version for order in application.releases}
        for place, version in enumerate(application.versions):
            if version.errors and version.version in released and application.name not in loaded:
                message = (
                    f"no load sends requests to {application.name}, so rollout.errors cannot roll this version back: "
                    "add a load of kind web"
                )
                yield scenario.create_problem(("ace", "applications", number, "versions", place, "errors"), message)


def _check_steps(scenario: LintContext, path: KeyPath, steps: tuple[Any, ...]) -> Iterator[Problem]:
    """Check that the backends used by a page's steps exist and have a suitable key or dataset."""
    ots, oss, rds = scenario.find_config(OtsConfig), scenario.find_config(OssConfig), scenario.find_config(RdsConfig)
    for place, step in enumerate(steps):
        at = (*path, place)
        if isinstance(step, ReadRowStep | WriteRowStep) and scenario.is_valid(("ots",)):
            tables = {table.name: table for table in ots.tables} if ots is not None else {}
            if step.table not in tables:
                hint = format_suggestion(step.table, tables) if tables else ": add the section ots with its tables"
                yield scenario.create_problem((*at, "table"), f"there is no table {step.table!r}{hint}")
            elif list(tables[step.table].key.values()) != ["string"]:
                yield scenario.create_problem(
                    (*at, "table"), f"the key of {step.table} must be one column of type string"
                )
        elif isinstance(step, GetObjectStep) and oss is None and scenario.is_valid(("oss",)):
            yield scenario.create_problem((*at, "bucket"), "objects are in OSS: add the sections ots: {} and oss: {}")
        elif isinstance(step, TransactionStep) and scenario.is_valid(("rds",)):
            databases = {database.name: database for database in rds.databases} if rds is not None else {}
            found = databases.get(step.database)
            if found is None:
                hint = (
                    format_suggestion(step.database, databases)
                    if databases
                    else ": add the section rds with its databases"
                )
                yield scenario.create_problem((*at, "database"), f"there is no database {step.database!r}{hint}")
            elif not isinstance(resolve_origin(found, databases.values()).dataset, RecordsDataset):
                message = f"{step.database} needs the dataset {{kind: records}}, whose records pages use"
                yield scenario.create_problem((*at, "database"), message)


def check_load_applications(scenario: LintContext) -> Iterator[Problem]:
    """Each web load names an existing application and pages of that application."""
    ace = scenario.find_config(AceConfig)
    if ace is None or not scenario.is_valid(("ace",)):
        return
    applications = {candidate.name: candidate for candidate in ace.applications}
    for path, load in scenario.list_items("load"):
        if not isinstance(load, WebLoad):
            continue
        application = applications.get(load.application)
        if application is None:
            message = f"there is no application {load.application!r}{format_suggestion(load.application, applications)}"
            yield scenario.create_problem((*path, "application"), message)
            continue
        pages = {name for version in application.versions for name in application.merge_pages(version.version)}
        for page in load.pages:
            if page not in pages:
                message = f"{load.application} has no page {page!r}{format_suggestion(page, sorted(pages))}"
                yield scenario.create_problem((*path, "pages", page), message)


ERRORS: tuple[LintRule, ...] = (check_applications, check_load_applications)
WARNINGS: tuple[LintRule, ...] = (check_release_times, check_releases_get_requests)
