"""The examples in README.md, CONTRIBUTING.md and docs/ work as printed. Select one page with ``-k NAME``.

The code blocks of a page run in order in one empty folder, without the repository:

- A block whose first line is a comment with a file name (``# mine.yaml``, ``# mine.py``, ``# nodes.csv``,
  ``-- query.sql``) is written to that file. YAML files are linted.
- Any other ``yaml`` block is a fragment. Its top-level keys are laid over ``MINIMAL``, and the result is linted.
- Any other ``python`` block is executed, with one namespace per page.
- In ``sh`` blocks, ``feitian`` lines are executed. They must exit with 0, or as a trailing ``# exit code N`` says. A line
  is only parsed if its comment contains ``minutes``, ``interactive`` or ``your dump``, or if it starts with
  ``.venv/bin/``, which needs a checkout.
- Other ``text`` blocks are output, and are not checked.

The slow tier does all of this except what simulates, and the release tier simulates.
"""

import ast
import builtins
import glob
import shlex
import sys
import webbrowser
from contextlib import redirect_stdout
from importlib import import_module
from pathlib import Path
from types import ModuleType

import click
import pytest
from ruamel.yaml import YAML

from docs._generate import MARK
from feitian_sim.cli.main import invoke
from tests.support.doc_examples import Block, Command, blocks, commands, parse
from tests.support.paths import REPOSITORY

MINIMAL = {"name": "fragment", "duration": "1h", "cluster": {"racks": 5, "machines_per_rack": 4}}


def pages() -> list[Path]:
    """The pages that are written by hand."""
    found = [REPOSITORY / "README.md", REPOSITORY / "CONTRIBUTING.md", *sorted((REPOSITORY / "docs").rglob("*.md"))]
    return [
        page
        for page in found
        if "_build" not in page.relative_to(REPOSITORY).parts and not page.read_text(encoding="utf-8").startswith(MARK)
    ]


def execute(command: Command, where: str) -> None:
    arguments = [
        match for word in command.arguments for match in (sorted(glob.glob(word)) if "*" in word else []) or [word]
    ]
    if command.stdout:
        with open(command.stdout, "w", encoding="utf-8") as file, redirect_stdout(file):
            code = invoke(arguments)
    else:
        code = invoke(arguments)
    assert code == command.exit_code, f"{where}: exit code {int(code)} from feitian {shlex.join(arguments)}"


def check_imports(block: Block) -> None:
    """A Python file, which the page may never execute, imports what it uses, and what it imports exists."""
    nodes = list(ast.walk(ast.parse(block.text, block.where)))
    known = {(node.asname or node.name).split(".")[0] for node in nodes if isinstance(node, ast.alias)}
    known |= {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    known |= {node.name for node in nodes if isinstance(node, ast.FunctionDef | ast.ClassDef | ast.ExceptHandler)}
    known |= {node.arg for node in nodes if isinstance(node, ast.arg)} | {"__file__", *dir(builtins)}
    unknown = {node.id for node in nodes if isinstance(node, ast.Name)} - known
    assert not unknown, f"{block.where}: not defined: {sorted(unknown)}"
    for node in nodes:
        module = (node.module or "") if isinstance(node, ast.ImportFrom) else ""
        if module.startswith("feitian_sim"):
            for alias in node.names:
                if not hasattr(import_module(module), alias.name):
                    import_module(f"{module}.{alias.name}")


def follow(page: Path, *, simulate: bool) -> None:
    """Do in the current folder what a reader of the page does."""
    namespace = sys.modules["__main__"].__dict__
    unlinted: dict[str, str] = {}

    def lint() -> None:
        # Not at once: a page may show a scenario first, and then the files that it names.
        for name, where in unlinted.items():
            execute(Command(["lint", "--trust", name], None, 0, False), where)
        unlinted.clear()

    for block in blocks(page):
        assert block.language not in ("yml", "py", "bash", "shell", "console"), f"{block.where}: use yaml, python or sh"
        assert block.language == "{toctree}" or "{" not in block.language, f"{block.where}: only Sphinx can show this"
        if block.file:
            path = Path(block.file)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(block.text.partition("\n")[2] if block.language == "csv" else block.text, encoding="utf-8")
            if block.language == "yaml":
                unlinted[block.file] = block.where
            elif block.language == "python":
                check_imports(block)
        elif block.language == "yaml":
            path = Path(f"fragment-at-line-{block.line}.yaml")
            fragment = YAML().load(block.text)
            assert isinstance(fragment, dict), f"{block.where}: a fragment starts with top-level keys of a scenario"
            YAML().dump({**MINIMAL, **fragment}, path)
            unlinted[path.name] = block.where
        elif block.language == "python":
            code = compile("\n" * block.line + block.text, str(page), "exec", dont_inherit=True)
            if simulate:
                exec(code, namespace)
        for command in commands(block):
            try:
                parse(command.arguments)
            except click.UsageError as error:
                raise AssertionError(f"{block.where}: feitian {shlex.join(command.arguments)}: {error}") from None
            if command.parse_only:
                for word in command.arguments:
                    assert not word.startswith("scenarios/") or list(REPOSITORY.glob(word)), f"{block.where}: no {word}"
            elif command.is_cheap:
                execute(command, block.where)
            elif simulate:
                lint()
                execute(command, block.where)
    lint()


def simulates(page: Path) -> bool:
    """Whether the slow tier does more with the page than the fast tier."""
    return any(
        (block.language == "python" and not block.file)
        or any(not command.parse_only and not command.is_cheap for command in commands(block))
        for block in blocks(page)
    )


def page_id(page: Path) -> str:
    return page.relative_to(REPOSITORY).as_posix()


@pytest.fixture
def _empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A new Python session in an empty folder, without a browser."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setitem(sys.modules, "__main__", ModuleType("__main__"))
    monkeypatch.setenv("MPLBACKEND", "agg")
    monkeypatch.setattr(webbrowser, "open", lambda *_, **__: True)
    monkeypatch.setattr(click, "launch", lambda *_, **__: 0)


@pytest.mark.slow
@pytest.mark.usefixtures("_empty_folder")
@pytest.mark.parametrize("page", pages(), ids=page_id)
def test_examples_parse_and_lint(page: Path) -> None:
    follow(page, simulate=False)


@pytest.mark.release
@pytest.mark.usefixtures("_empty_folder")
@pytest.mark.parametrize("page", [page for page in pages() if simulates(page)], ids=page_id)
def test_examples_run(page: Path) -> None:
    follow(page, simulate=True)


@pytest.mark.usefixtures("_empty_folder")
@pytest.mark.parametrize(
    ("language", "good", "bad"),
    [
        ("yaml", "pangu: {replicas: 2}", "pangu: {replica: 2}"),
        ("yaml", "# a.yaml\nname: a\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 2}", "# a.yaml\nname: a"),
        ("sh", "feitian dayu plan a.yaml  # minutes", "feitian dayu plan a.yaml --fast  # minutes"),
        ("sh", "feitian run missing.yaml  # exit code 2", "feitian run missing.yaml"),
        ("sh", "feitian init a.yaml && feitian lint a*.yaml", "feitian lint b*.yaml"),
        ("sh", ".venv/bin/feitian run scenarios/quickstart.yaml", ".venv/bin/feitian run scenarios/missing.yaml"),
        ("python", "x = 1\n```\n```python\nassert x == 1", "assert x == 2"),
        ("python", "# a.py\nfrom feitian_sim import run", "# a.py\nfrom feitian_sim import walk"),
        ("python", "# a.py\nimport math\nmath.pi", "# a.py\nmath.pi"),
    ],
)
def test_a_wrong_example_fails(language: str, good: str, bad: str) -> None:
    page = Path("page.md")
    page.write_text(f"```{language}\n{good}\n```\n", encoding="utf-8")
    follow(page, simulate=True)
    page.write_text(f"```{language}\n{bad}\n```\n", encoding="utf-8")
    with pytest.raises((AssertionError, ImportError)):
        follow(page, simulate=True)
