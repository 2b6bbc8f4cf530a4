"""Sphinx configuration: ``make docs``.

The source folder is the repository, not docs/. So relative links to the README, notebooks, scenarios and figures mean
the same built and unbuilt, and no file is copied. The README is the start page.
"""

import html
import re
import shutil
from importlib.metadata import version as installed_version
from typing import Any

from docutils import nodes
from pygments.lexers.special import TextLexer
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxDirective

from docs._generate import code_tour

project = "Feitian simulator"
release = installed_version("feitian-sim")
extensions = ["myst_nb"]

root_doc = "README"
include_patterns = ["*.md", "docs/*.md", "docs/**/*.md", "notebooks/*.ipynb", "results/reference/README.md"]
# Folders that are not searched at all; the hidden ones include virtual environments.
exclude_patterns = [".*", "**/.*", "docs/_build", "feitian_sim", "tests", "results/[!r]*"]

# The notebooks are committed with their outputs, and the release tier of the tests executes them.
nb_execution_mode = "off"
myst_heading_anchors = 4
smartquotes = False
highlight_language = "text"

# Diagrams are plain fences, which GitHub draws too.
myst_fence_as_directive = ["mermaid"]

html_theme = "furo"
html_title = project
html_show_copyright = False
html_copy_source = False
html_static_path = ["_static"]
html_css_files = ["site.css"]

#: Mermaid draws each element that starts like this, once the page has loaded.
_DIAGRAM_TAG = '<pre class="mermaid">'

#: A remote address that a browser loads with the page: in a tag, a style sheet or an import. Links do not match.
_REMOTE_RESOURCE = re.compile(
    r"""(?: <\w+\s[^<>]*\bsrc= | <link\s[^<>]*\bhref= | \burl\( | \bimport[\s(] | \bimport\s[^;<>\n]*\sfrom\s(?=["']) )
    ["']? (?P<address> (?:https?:)?//[^"'\s)>]+ )""",
    re.VERBOSE,
)

#: What the site appends to a page: directives that would be noise in the unbuilt file.
_NAVIGATION = {
    "README": """
```{toctree}
:hidden:
:glob:

Overview </docs/index>
/docs/tutorials/index
/docs/how-to/index
/docs/explanation/index
/docs/validation
/docs/reference/index
/docs/upgrade
/results/reference/README
/docs/development/index
/*
```
""",
    "docs/reference/keys": """
```{toctree}
:hidden:
:glob:

keys/*
```
""",
    "docs/tutorials/index": """
## Notebooks

Each answers one question from Python. To run one, open it from the folder `notebooks/` of a checkout.

```{toctree}
:glob:
:titlesonly:

/notebooks/*
```
""",
}


class _Diagram(SphinxDirective):
    """A ``mermaid`` fence. sphinxcontrib-mermaid would import an ES module, which a ``file://`` page cannot load."""

    has_content = True

    def run(self) -> list[nodes.Node]:
        text = html.escape("\n".join(self.content))
        return [nodes.raw("", f"{_DIAGRAM_TAG}{text}</pre>", format="html")]


def _include_listings(_: Sphinx, __: str, source: list[str]) -> None:
    """Replace each line ``Listing: [name](path)`` by the contents of that file."""
    listing = r"(?m)^Listing: \[.*\]\((.*\.(\w+))\)$"
    source[0] = re.sub(listing, r"```{literalinclude} \1\n:language: \2\n```", source[0])


def _check_excerpts(_: Sphinx, name: str, source: list[str]) -> None:
    """Fail if "Read the code" quotes code that is gone or has changed."""
    if name == "docs/explanation/read-the-code":
        for excerpt in code_tour.render_excerpts(code_tour.TEMPLATE.read_text(encoding="utf-8")):
            if excerpt not in source[0]:
                raise ValueError(f"{name}: an excerpt is outdated; run `make generate`:\n{excerpt}")


def _add_navigation(_: Sphinx, name: str, source: list[str]) -> None:
    source[0] += _NAVIGATION.get(name, "")


def _unlink_folders(app: Sphinx, page: nodes.document) -> None:
    """Show a link to an existing folder of the repository as text: the site has no page for it."""
    here = app.env.doc2path(app.env.docname).parent
    for link in list(page.findall(addnodes.pending_xref)):
        if link["reftype"] == "myst" and link["refdomain"] is None and (here / link["reftarget"]).is_dir():
            link.replace_self(link.children)


def _add_mermaid(app: Sphinx, _name: str, _template: str, context: dict[str, Any], _page: nodes.document | None) -> None:
    """Load Mermaid, which has 2.7 MB, only on the pages that have a diagram."""
    if _DIAGRAM_TAG in context.get("body", ""):
        app.add_js_file("mermaid/mermaid.min.js", loading_method="defer")


def _check_offline(app: Sphinx, error: Exception | None) -> None:
    """Fail if a page or a style sheet loads anything from the network, as a formula does with MathJax."""
    if error is not None:
        return
    for path in sorted([*app.outdir.rglob("*.html"), *app.outdir.rglob("*.css")]):
        if remote := _REMOTE_RESOURCE.search(path.read_text(encoding="utf-8")):
            raise ValueError(
                f"{path} loads {remote['address']}; the site must work offline, so use a file in docs/_static/"
            )


def _write_start_page(app: Sphinx, error: Exception | None) -> None:
    if error is None and app.builder.name == "html":
        shutil.copyfile(app.outdir / "README.html", app.outdir / "index.html")


def setup(app: Sphinx) -> None:
    """Connect the steps above to the build."""
    app.add_lexer("csv", TextLexer)
    app.add_directive("mermaid", _Diagram)
    app.connect("source-read", _include_listings)
    app.connect("source-read", _check_excerpts)
    app.connect("source-read", _add_navigation)
    app.connect("doctree-read", _unlink_folders)
    app.connect("html-page-context", _add_mermaid)
    app.connect("build-finished", _check_offline)
    app.connect("build-finished", _write_start_page)
