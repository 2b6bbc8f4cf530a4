"""Markdown from the plain text of descriptions."""

import re


def escaped(text: str) -> str:
    """One line of Markdown that shows ``text`` as it is, except that backticks still mark code."""
    parts = re.split(r"(`[^`]+`)", " ".join(text.replace("``", "`").split()))
    return "".join(part if odd % 2 else re.sub(r"([\\*_<>\[\]|#&$~])", r"\\\1", part) for odd, part in enumerate(parts))


def definition(name: str, text: str, facts: dict[str, str]) -> str:
    """An item of a list: the name, its description, and a line with the facts that are not empty."""
    paragraphs = [paragraph for paragraph in (escaped(text), labelled(facts)) if paragraph]
    return "\\\n  ".join([f"- **`{name}`**", *paragraphs])


def labelled(facts: dict[str, str]) -> str:
    """The facts that are not empty, on one line."""
    return " · ".join(f"*{label}:* {escaped(value)}" for label, value in facts.items() if value)


def joined(*paragraphs: str) -> str:
    """A page of the paragraphs that are not empty."""
    return "\n\n".join(filter(None, paragraphs)) + "\n"
