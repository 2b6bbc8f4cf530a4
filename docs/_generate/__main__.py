"""Write the generated pages and the schema of scenarios, and print the files that changed: ``make generate``."""

import argparse
import json
import sys
from pathlib import Path

from feitian_sim.scenario.reference.schema import build_scenario_schema

from . import MARK, code_tour, gallery, glossary, reference, validation

DOCS = Path(__file__).resolve().parents[1]
SCHEMA = DOCS.parent / "scenarios" / "feitian.schema.json"


def render_pages() -> dict[Path, str]:
    """Return the text of each generated page."""
    pages = {DOCS / "reference" / f"{name}.md": text for name, text in reference.pages().items()}
    pages[DOCS / "reference" / "gallery.md"] = gallery.page()
    pages[DOCS / "explanation" / "glossary.md"] = glossary.page()
    pages[DOCS / "validation.md"] = validation.page()
    pages[code_tour.PAGE] = code_tour.render_page()
    return {path: MARK + text for path, text in pages.items()}


def read_pages() -> dict[Path, str]:
    """Return the text of each page that was generated earlier."""
    paths = (*DOCS.glob("*.md"), *DOCS.glob("explanation/*.md"), *DOCS.glob("reference/**/*.md"))
    texts = {path: path.read_text(encoding="utf-8") for path in paths}
    return {path: text for path, text in texts.items() if text.startswith(MARK)}


def main() -> int:
    """Write or remove the outdated files; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m docs._generate", description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file is outdated")
    options = parser.parse_args()
    stored = read_pages()
    current = render_pages()
    if SCHEMA.exists():
        stored[SCHEMA] = SCHEMA.read_text(encoding="utf-8")
    current[SCHEMA] = json.dumps(build_scenario_schema(), indent=2, ensure_ascii=False) + "\n"
    outdated = sorted(path for path in stored | current if stored.get(path) != current.get(path))
    for path in outdated:
        print(path.relative_to(DOCS.parent))
    if options.check:
        return int(bool(outdated))
    for path in outdated:
        if path in current:
            path.parent.mkdir(exist_ok=True)
            path.write_text(current[path], encoding="utf-8")
        else:
            path.unlink()
    return 0


if __name__ == "__main__":
    sys.exit(main())
