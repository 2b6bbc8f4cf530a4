"""Reads the code blocks and commands of a documentation page."""

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import click
from markdown_it import MarkdownIt

from feitian_sim.cli.main import feitian

#: Commands that simulate nothing and read no results; the fast tier executes them too.
CHEAP = ("init", "explain", "list")
FILE_NAME = re.compile(r"(?:#|--) ([\w./-]+\.(?:yaml|py|csv|sql|json|txt))")


@dataclass(frozen=True)
class Block:
    """A fenced code block; ``line`` is the line of its opening fence."""

    page: Path
    line: int
    language: str
    text: str

    @property
    def where(self) -> str:
        return f"{self.page}:{self.line}"

    @property
    def file(self) -> str | None:
        """The file name in the first line, if there is one."""
        named = FILE_NAME.fullmatch(self.text.partition("\n")[0].strip())
        return named[1] if named and self.language in ("yaml", "python", "csv", "sql", "text") else None


@dataclass(frozen=True)
class Command:
    """One call of ``feitian``; ``stdout`` is the target of a ``>``."""

    arguments: list[str]
    stdout: str | None
    exit_code: int
    parse_only: bool

    @property
    def is_cheap(self) -> bool:
        return self.arguments[0] in CHEAP or self.arguments[:2] in (["import", "ceph"], ["import", "hdfs"])


def blocks(page: Path) -> list[Block]:
    tokens = MarkdownIt().parse(page.read_text(encoding="utf-8"))
    return [
        Block(page, token.map[0] + 1, token.info.strip(), token.content)
        for token in tokens
        if token.type == "fence" and token.map
    ]


def commands(block: Block) -> Iterator[Command]:
    """The calls of ``feitian`` in a block. Those in blocks without a language are only parsed."""
    if block.language not in ("sh", ""):
        return
    for line in block.text.replace("\\\n", " ").splitlines():
        comment = line.partition(" #")[2]
        code = re.search(r"exit code (\d+)", comment)
        for call in line.split("&&"):
            if not re.match(r"\s*(\.venv/bin/)?feitian ", call):
                continue
            program, *words = shlex.split(call, comments=True)
            words = words[: words.index("|")] if "|" in words else words
            end = words.index(">") if ">" in words else len(words)
            is_excused = bool(re.search("minutes|interactive|your dump", comment))
            parse_only = not block.language or program != "feitian" or is_excused
            yield Command(words[:end], words[-1] if words[end:] else None, int(code[1]) if code else 0, parse_only)


def parse(arguments: list[str]) -> None:
    """Raise click.UsageError unless the arguments are a valid call."""
    if {"--help", "-h", "--version"} & set(arguments):
        return
    command: click.Command | None = feitian
    context = click.Context(feitian)
    rest = [argument for argument in arguments if argument != "--debug"]
    while isinstance(command, click.Group):
        name, command, rest = command.resolve_command(context, rest)
        assert command is not None
        context = click.Context(command, context, name)
    # Only the syntax: the files that a command names may not exist yet.
    values, extra, _ = command.make_parser(context).parse_args(rest)
    if extra:
        raise click.UsageError(f"unexpected arguments: {extra}")
    for parameter in command.params:
        given = values.get(parameter.name or "")
        if isinstance(parameter.type, click.Choice) and isinstance(given, str):
            parameter.type.convert(given, parameter, context)
