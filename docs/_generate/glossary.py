"""The glossary, from the terms that ``feitian explain`` knows."""

from pathlib import Path

from feitian_sim.scenario.reference.labels import Term, read_glossary

_SYSTEM_PAGES = Path(__file__).parents[1] / "explanation" / "systems"
_INTRODUCTION = """# Glossary

`feitian explain WORD` prints these entries, and also finds them by their synonyms. It defines each row of the Summary
by the row's [metric](../reference/metrics.md). The relatives of a system are guides to what it does. They do not imply
the same interface or performance.
"""


def page() -> str:
    """Return the page as Markdown."""
    lines = [_INTRODUCTION]
    for title, terms in read_glossary().items():
        lines += [f"## {title}", "", "| Term | Meaning | Synonyms and relatives |", "|---|---|---|"]
        lines += [*map(_format_row, terms), ""]
    return "\n".join(lines)


def _format_row(term: Term) -> str:
    file_name = f"{term.name.lower()}.md"
    name = f"[{term.name}](systems/{file_name})" if (_SYSTEM_PAGES / file_name).is_file() else term.name
    see = f" See {', '.join(f'`{related}`' for related in term.see)}." if term.see else ""
    return f"| {name} | {term.meaning}{see} | {', '.join(term.synonyms)} |"
