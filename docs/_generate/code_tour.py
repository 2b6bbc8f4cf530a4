"""The page "Read the code": its template, with excerpts from the source and the diagrams of real runs.

The template is Markdown with three kinds of directive:

- ``::: paxos/acceptor.py:Acceptor.promise`` shows a function of the package. If the lines ``from: TEXT`` and ``to: TEXT``
  follow, it shows only the signature, and the lines from the first that contains one text to the next with the other.
- ``::: diagram`` runs the scenario and the commands in the two blocks above it, and shows what the last command prints.
- ``::: transcripts`` lists the transcripts of Paxos.
"""

import ast
import glob
import io
import re
import shlex
import textwrap
from contextlib import chdir, redirect_stderr, redirect_stdout
from pathlib import Path
from tempfile import TemporaryDirectory

TEMPLATE = Path(__file__).with_name("read-the-code.md.in")
PAGE = Path(__file__).resolve().parents[1] / "explanation" / "read-the-code.md"
_REPOSITORY = PAGE.parents[2]
_TRANSCRIPTS = "tests/support/paxos/stories"
_MAX_EXCERPT_LINES = 20
_MAX_ARROWS = 30

_EXCERPT = re.compile(
    r"^::: (?P<path>\S+\.py):(?P<name>\S+)(?:\n +from: (?P<first>.+)\n +to: (?P<last>.+))?$", re.MULTILINE
)
_RUN = re.compile(r"```yaml\n(?P<scenario># (?P<file>\S+)\n[^`]+)```\n\n```sh\n(?P<commands>[^`]+)```\n\n::: diagram")
_ARROW = re.compile(r"^ +p\d+-", re.MULTILINE)


def render_page() -> str:
    """Return the page. Raises ValueError if a function or a line is gone, or an excerpt or a diagram is too long."""
    text = _RUN.sub(_render_run, TEMPLATE.read_text(encoding="utf-8"))
    text = text.replace("::: transcripts", _render_transcripts())
    return _EXCERPT.sub(_render_excerpt, text)


def render_excerpts(template: str) -> list[str]:
    """Return the excerpts that a template names, from the present source. Raises ValueError as ``render_page`` does."""
    return [_render_excerpt(directive) for directive in _EXCERPT.finditer(template)]


def _render_excerpt(directive: re.Match[str]) -> str:
    citation = f"{directive['path']}:{directive['name']}"
    where = f"{TEMPLATE.name}: {citation}"
    path = _REPOSITORY / "feitian_sim" / directive["path"]
    source = path.read_text(encoding="utf-8") if path.is_file() else ""
    function = _find_function(source, directive["name"])
    if function is None:
        raise ValueError(f"{where}: no such function; name the one that has replaced it")
    lines = source.splitlines()[function.lineno - 1 : function.end_lineno]
    if directive["first"]:
        body_start = function.body[0].lineno - function.lineno
        first = _find_line(lines, directive["first"], start=body_start, where=where)
        last = _find_line(lines, directive["last"], start=first, where=where)
        last = _find_statement_end(function, function.lineno + last) - function.lineno
        indent = " " * function.body[0].col_offset
        part = textwrap.indent(textwrap.dedent("\n".join(lines[first : last + 1])), indent).splitlines()
        ending = [f"{indent}..."] if lines[last + 1 :] else []
        lines = [*lines[:body_start], f"{indent}...", *part, *ending]
    if len(lines) > _MAX_EXCERPT_LINES:
        raise ValueError(f"{where}: {len(lines)} lines; choose at most {_MAX_EXCERPT_LINES} with `from:` and `to:`")
    code = textwrap.dedent("\n".join(lines))
    return f"[`{citation}`](../../feitian_sim/{directive['path']})\n\n```python\n{code}\n```"


def _find_function(source: str, dotted_name: str) -> ast.FunctionDef | None:
    *classes, name = dotted_name.split(".")
    body = ast.parse(source).body
    for class_name in classes:
        body = next((node.body for node in body if isinstance(node, ast.ClassDef) and node.name == class_name), [])
    return next((node for node in body if isinstance(node, ast.FunctionDef) and node.name == name), None)


def _find_line(lines: list[str], text: str, *, start: int, where: str) -> int:
    for number in range(start, len(lines)):
        if text in lines[number]:
            return number
    raise ValueError(f"{where}: no line contains {text!r}; quote a line of the function as it is now")


def _find_statement_end(function: ast.FunctionDef, line_number: int) -> int:
    """Return the last line of the call or assignment that starts on a line, or else that line."""
    statements = (node for node in ast.walk(function) if isinstance(node, ast.Assign | ast.Expr))
    return next((node.end_lineno or line_number for node in statements if node.lineno == line_number), line_number)


def _render_run(run: re.Match[str]) -> str:
    with TemporaryDirectory() as folder, chdir(folder):
        Path(run["file"]).write_text(run["scenario"], encoding="utf-8")
        outputs = [_run_command(command) for command in run["commands"].splitlines()]
    diagram = outputs[-1].strip()
    arrow_count = len(_ARROW.findall(diagram))
    if arrow_count > _MAX_ARROWS:
        raise ValueError(f"{TEMPLATE.name}: {run['file']}: {arrow_count} arrows; narrow the diagram to {_MAX_ARROWS}")
    return run[0].replace("::: diagram", f"```mermaid\n{diagram}\n```")


def _run_command(command: str) -> str:
    """Run a ``feitian`` command in the current folder, and return its standard output."""
    from feitian_sim.cli.main import invoke

    arguments = [name for word in shlex.split(command)[1:] for name in (glob.glob(word) if "*" in word else [word])]
    with redirect_stdout(io.StringIO()) as output, redirect_stderr(io.StringIO()) as errors:
        exit_code = invoke(arguments)
    if exit_code != 0:
        raise ValueError(f"{TEMPLATE.name}: `{command}` failed:\n{output.getvalue()}{errors.getvalue()}")
    return output.getvalue()


def _render_transcripts() -> str:
    """Return a link to each transcript, with the comment in its first line."""
    items = []
    for path in sorted((_REPOSITORY / _TRANSCRIPTS).glob("*.txt")):
        title = path.stem.replace("_", " ").capitalize()
        summary = path.read_text(encoding="utf-8").splitlines()[0].removeprefix("# ")
        items.append(f"- [{title}](../../{_TRANSCRIPTS}/{path.name}). {summary}")
    return "\n".join(items)
