"""Import rules that are allowlists. The other rules are contracts of import-linter, in ``pyproject.toml``."""

import re

import grimp
import networkx as nx
import pytest

#: Modules outside ``services/`` that may import a tenant service, beside ``testing/``.
SERVICE_TABLES = {"scenario.subsystems", "scenario.model"}
#: This list may only shrink.
SERVICE_EXCEPTIONS = {
    "report.figures.run.ecs_hosts",
}


@pytest.fixture(scope="module")
def imports() -> list[tuple[str, str]]:
    """Each import within the package as (importer, imported), those for type checking included."""
    graph = grimp.build_graph("feitian_sim", cache_dir=None)
    return [
        (importer.removeprefix("feitian_sim."), imported.removeprefix("feitian_sim."))
        for importer in sorted(graph.modules)
        for imported in sorted(graph.find_modules_directly_imported_by(importer))
    ]


@pytest.mark.slow
def test_only_the_tables_import_a_tenant_service(imports: list[tuple[str, str]]) -> None:
    importers = {
        importer
        for importer, imported in imports
        if imported.startswith("services.") and not importer.startswith(("services.", "testing."))
    }
    assert importers - SERVICE_TABLES == SERVICE_EXCEPTIONS


@pytest.mark.slow
def test_experiments_has_no_cycle_of_imports(imports: list[tuple[str, str]]) -> None:
    edges = [(importer, imported) for importer, imported in imports if importer.startswith("experiments")]
    assert edges
    groups = nx.strongly_connected_components(nx.DiGraph(edges))
    assert [sorted(modules) for modules in groups if len(modules) > 1] == []


def test_invariants_share_no_code_with_what_they_check(imports: list[tuple[str, str]]) -> None:
    allowed = re.compile(r"^(kernel|checking)\b|facts$|\.facts\.|\binvariants\b")
    assert not [
        (importer, imported)
        for importer, imported in imports
        if "invariants" in importer.split(".") and not importer.startswith("scenario.") and not allowed.search(imported)
    ]
