"""The built site works offline. These tests build a few small pages with the real ``docs/conf.py``."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.paths import REPOSITORY
from tests.support.report.browser import TIMEOUT_MS, chromium, tab

pytestmark = pytest.mark.slow

_PAGES = {
    "README.md": "# Start\n\nA [link](https://example.org) to a zebra.\n",
    "diagram.md": "# Diagram\n\n```mermaid\nsequenceDiagram\n  client->>server: a < b & c\n```\n",
}


def build_site(folder: Path, pages: dict[str, str]) -> subprocess.CompletedProcess[str]:
    """Build the pages into ``folder/site``. The navigation names pages that are missing here, which only warns."""
    pytest.importorskip("myst_nb")
    for name, text in pages.items():
        path = folder / "source" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    command = [
        sys.executable,
        "-m",
        "sphinx",
        "--quiet",
        "--conf-dir",
        "docs",
        str(folder / "source"),
        str(folder / "site"),
    ]
    return subprocess.run(command, cwd=REPOSITORY, capture_output=True, encoding="utf-8", check=False)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("site")
    build = build_site(folder, _PAGES)
    assert build.returncode == 0, build.stderr
    return folder / "site"


def test_a_page_opened_as_a_file_draws_its_diagram_without_the_network(site: Path) -> None:
    requests: list[str] = []
    with chromium() as browser, tab(browser) as page:
        page.on("request", lambda request: requests.append(request.url))
        page.goto((site / "diagram.html").as_uri())
        assert [url for url in requests if not url.startswith("file:")] == []
        message = page.wait_for_selector("pre.mermaid > svg .messageText", timeout=TIMEOUT_MS)
        assert message.text_content() == "a < b & c"


def test_a_page_without_a_diagram_does_not_load_mermaid(site: Path) -> None:
    assert "mermaid" not in (site / "index.html").read_text(encoding="utf-8")


def test_the_site_has_its_own_search_index(site: Path) -> None:
    assert "zebra" in (site / "searchindex.js").read_text(encoding="utf-8")


def test_a_page_that_needs_the_network_fails_the_build(tmp_path: Path) -> None:
    build = build_site(tmp_path, {"README.md": "# Start\n\n{math}`x^2`\n"})
    assert build.returncode != 0
    assert "README.html loads https://" in build.stderr
