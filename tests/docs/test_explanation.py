"""Citations between docs/explanation and the code resolve: paths, definitions, design rules and requirement ids."""

import ast
import re
from pathlib import Path

import pytest

from tests.support.paths import REPOSITORY

PACKAGE = REPOSITORY / "feitian_sim"
EXPLANATION = REPOSITORY / "docs" / "explanation"
PAGES = sorted(EXPLANATION.rglob("*.md"))
#: A folder or file in backticks, optionally with a definition in it: ``pangu/master/master.py:Master.handle``.
CITATION = re.compile(r"`([\w/.-]+(?:/|\.(?:py|yaml|toml|txt)))(?::([\w.]+))?`")


def defines(path: Path, dotted_name: str) -> bool:
    """Whether the file defines this class, function or method."""
    body = ast.parse(path.read_text(encoding="utf-8")).body
    for name in dotted_name.split("."):
        found = [node for node in body if isinstance(node, ast.ClassDef | ast.FunctionDef) and node.name == name]
        if not found:
            return False
        body = found[0].body
    return True


def resolves(path: str, name: str) -> bool:
    candidates = (PACKAGE / path, REPOSITORY / path)
    return any(each.exists() and (not name or defines(each, name)) for each in candidates)


@pytest.fixture(scope="module")
def source() -> str:
    files = [*sorted(PACKAGE.rglob("*.py")), REPOSITORY / "pyproject.toml"]
    return "\n".join(path.read_text(encoding="utf-8") for path in files)


@pytest.mark.slow
@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_cited_code_exists(page: Path) -> None:
    cited = CITATION.findall(page.read_text(encoding="utf-8"))
    assert cited or page.stem in ("index", "glossary")
    assert [(path, name) for path, name in cited if not resolves(path, name)] == []


def test_the_layout_lists_every_package() -> None:
    text = (EXPLANATION / "architecture.md").read_text(encoding="utf-8")
    packages = [path.parent.name for path in sorted(PACKAGE.glob("*/__init__.py"))]
    assert [name for name in packages if f"`{name}/`" not in text] == []


@pytest.mark.slow
def test_cited_design_rules_exist(source: str) -> None:
    rules = re.findall(r"^### (\d+)\. ", (EXPLANATION / "architecture.md").read_text(encoding="utf-8"), re.MULTILINE)
    cited = set(re.findall(r"[Dd]esign rule (\d+)", source))
    assert cited
    assert cited <= set(rules)
    assert re.findall(r"\bDESIGN\b.*|design, rule.*", source) == [], 'cite "design rule N" of architecture.md'


@pytest.mark.slow
def test_cited_requirements_are_listed(source: str) -> None:
    pages = "\n".join(page.read_text(encoding="utf-8") for page in PAGES)
    listed = set(re.findall(r"^\| ([A-Z]\d+) \|", pages, re.MULTILINE))
    # Citations are in parentheses: (P11), (K1, K5), (F6 to F10), (F9; a paper).
    cited = set(re.findall(r"(?:\(|\d, |\d to )([NKZPFSD]\d\d?)(?=[),;]| to )", source))
    assert {"P11", "K5", "F10"} <= cited
    assert cited - listed == set()
