"""Every relative link, image and anchor in the Markdown files and notebooks resolves in a plain checkout."""

import json
import posixpath
import re
import subprocess
from collections import Counter
from collections.abc import Collection, Iterator
from pathlib import Path, PurePosixPath
from urllib.parse import unquote, urlsplit

import pytest
from markdown_it import MarkdownIt
from markdown_it.token import Token

from tests.support.paths import REPOSITORY

_MARKDOWN = MarkdownIt().enable("table")
_HTML_LINK = re.compile(r"""\b(?:href|src)=["']([^"']*)""")


def parse_page(path: Path) -> list[Token]:
    """Parse a Markdown file, or the Markdown cells of a notebook."""
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".ipynb":
        cells = json.loads(text)["cells"]
        text = "\n\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "markdown")
    return _MARKDOWN.parse(text)


def list_links(tokens: list[Token]) -> Iterator[str]:
    for token in tokens:
        if token.type == "link_open":
            yield str(token.attrs["href"])
        elif token.type == "image":
            yield str(token.attrs["src"])
        elif token.type in ("html_block", "html_inline"):
            yield from _HTML_LINK.findall(token.content)
        yield from list_links(token.children or [])


def list_anchors(tokens: list[Token]) -> Iterator[str]:
    """Yield the anchors that GitHub and MyST give to the headings."""
    counts: Counter[str] = Counter()
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            parts = tokens[index + 1].children or []
            title = "".join(part.content for part in parts if part.type in ("text", "code_inline"))
            anchor = re.sub(r"[^\w-]", "", title.lower().replace(" ", "-"))
            yield f"{anchor}-{counts[anchor]}" if counts[anchor] else anchor
            counts[anchor] += 1


def find_broken_links(root: Path, tracked: Collection[str]) -> Iterator[tuple[str, str]]:
    """Yield the page and the link, for each link that leads to no tracked file, folder or heading."""
    targets = {*tracked, *(str(folder) for name in tracked for folder in PurePosixPath(name).parents)}
    pages = {name: parse_page(root / name) for name in tracked if name.endswith((".md", ".ipynb"))}
    anchors = {name: set(list_anchors(tokens)) for name, tokens in pages.items()}
    for name, tokens in pages.items():
        for link in list_links(tokens):
            url = urlsplit(link)
            if url.scheme or url.netloc:
                continue
            target = posixpath.normpath(PurePosixPath(name).parent / unquote(url.path)) if url.path else name
            if target not in targets or (url.fragment and unquote(url.fragment) not in anchors.get(target, ())):
                yield name, link


@pytest.mark.skipif(not (REPOSITORY / ".git").exists(), reason="needs a git checkout")
def test_every_relative_link_leads_to_a_tracked_file() -> None:
    listing = subprocess.check_output(["git", "ls-files", "-z"], cwd=REPOSITORY, encoding="utf-8")
    tracked = [name for name in listing.split("\0") if (REPOSITORY / name).is_file()]
    assert "README.md" in tracked
    assert list(find_broken_links(REPOSITORY, tracked)) == []


def test_each_kind_of_broken_link_is_found(tmp_path: Path) -> None:
    good = "# `a.b_c` d\n# E\n# E\n[x](#ab_c-d) [x](a.md#e-1) [x](code/) [x](https://example.org) `[x](quoted.md)`\n"
    bad = '[x](untracked.md) [x](#f) ![x](g.svg) <img src="h.png"> [x](/a.md) [x][i]\n\n[i]: ../a.md\n'
    (tmp_path / "a.md").write_text(good + bad, encoding="utf-8")
    (tmp_path / "untracked.md").touch()
    notebook = {"cells": [{"cell_type": "markdown", "source": ["[x](a.md#e-2)"]}]}
    (tmp_path / "b.ipynb").write_text(json.dumps(notebook), encoding="utf-8")
    broken = [link for _, link in find_broken_links(tmp_path, ["a.md", "b.ipynb", "code/c.py"])]
    assert broken == ["untracked.md", "#f", "g.svg", "h.png", "/a.md", "../a.md", "a.md#e-2"]
