"""Each system's page says what the system resembles, and shows its processes and a figure from an example."""

import re

import pytest

from tests.support.doc_examples import blocks
from tests.support.paths import REPOSITORY

EXPLANATION = REPOSITORY / "docs" / "explanation"
PAGES = [page for page in sorted((EXPLANATION / "systems").glob("*.md")) if page.stem != "hardware"]


@pytest.mark.parametrize("name", [page.name for page in PAGES])
def test_a_system_page_has_a_resemblance_a_diagram_and_a_figure(name: str) -> None:
    page = EXPLANATION / "systems" / name
    text = page.read_text(encoding="utf-8")

    glossary = (EXPLANATION / "glossary.md").read_text(encoding="utf-8")
    (relatives,) = re.findall(rf"^\| \[\w+\]\(systems/{name}\) \|.*\| (.*) \|$", glossary, re.MULTILINE)
    first_sentence = text.split("\n\n")[1].partition(". ")[0]
    resembled = first_sentence.partition(" resembles ")[2]
    assert any(relative in resembled for relative in relatives.split(", "))

    assert "mermaid" in [block.language for block in blocks(page)]

    # The gallery is generated, so its commands are the ones that run the example.
    (example,) = re.findall(r"^!\[.+\]\(\.\./\.\./\.\./results/reference/(.+)/figures/.+\.svg\)$", text, re.MULTILINE)
    gallery = (REPOSITORY / "docs" / "reference" / "gallery.md").read_text(encoding="utf-8")
    (commands,) = re.findall(rf"^(feitian init --example {example})\n(.*)$", gallery, re.MULTILINE)
    assert [command for command in commands if f"`{command}`" not in text] == []
