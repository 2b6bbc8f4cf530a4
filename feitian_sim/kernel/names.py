"""The names of scenarios, zones, racks and machines: which are allowed, and how texts hold them. Pure."""

import re
import unicodedata
from collections.abc import Iterable
from functools import lru_cache

#: Characters with a meaning around names: in paths (``r0/m1``), patterns (``r[01]/*``), lists (``r0, r1 | "Rack 2"``),
#: processes (``pangu.master@r0/m1``), addresses (``tcp://r0/m1:80``) and messages (``r0/m1>r0/m2``).
RESERVED_CHARACTERS = '/\\*?[],|"@:>'
#: Control and format characters, halves of surrogate pairs, and the separators of lines and paragraphs.
_INVISIBLE_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp"})
#: Format characters that are part of the spelling in Persian and in Indic scripts.
_JOINERS = "\N{ZERO WIDTH NON-JOINER}\N{ZERO WIDTH JOINER}"
_NEEDS_QUOTES = re.compile(r'[\s"]')
_LIST_ENTRY = re.compile(r'"((?:[^"]|"")+)"|(\S+)')
#: The part of a name before or after the slash.
NAME_PART_PATTERN = f"[^{re.escape(RESERVED_CHARACTERS)}]+"
#: The start of a word that does not continue a path.
_WORD_START = re.compile(r"(?:(?<![\w/.#-])|(?<=//))(?=\w)")
_WORD_END = re.compile(r"(?![\w-]|\.\w)")


def explain_invalid_name(name: str) -> str:
    """Return why ``name`` is not allowed, as a clause such as ``must not contain '/'; found 'a/b'``; empty if it is."""
    for character in name:
        is_invisible = unicodedata.category(character) in _INVISIBLE_CATEGORIES and character not in _JOINERS
        if is_invisible or character in RESERVED_CHARACTERS:
            return f"must not contain {character!r}; found {name!r}"
    if not name[:1].isalnum():
        return f"must start with a letter or a digit; found {name!r}"
    if name[-1].isspace():
        return f"must not end with a space; found {name!r}"
    return ""


def fold_name(name: str) -> str:
    """Return a key that is equal for names that differ only in letter case, spacing or Unicode normalisation."""
    folded = unicodedata.normalize("NFKC", unicodedata.normalize("NFKC", name).casefold())
    return "".join(folded.split())


def join_names(names: Iterable[str]) -> str:
    """Return names as one text, separated by spaces. A name with a space is quoted as in CSV: ``r0/m1 "Rack 1/m0"``."""
    listed = list(names)
    if _NEEDS_QUOTES.search("".join(listed)):
        listed = ['"' + name.replace('"', '""') + '"' if _NEEDS_QUOTES.search(name) else name for name in listed]
    return " ".join(listed)


def split_names(text: str) -> list[str]:
    """Return the names in a text that :func:`join_names` made."""
    if '"' not in text:
        return text.split()
    return [plain or quoted.replace('""', '"') for quoted, plain in _LIST_ENTRY.findall(text)]


def strip_incarnation(process: str) -> str:
    """Return the name of a process without the number of its start: ``role@r0/m1`` for ``role@r0/m1#2``."""
    return re.sub(r"#\d+$", "", process)


@lru_cache(maxsize=4)
def _list_lengths(names: frozenset[str]) -> list[int]:
    return sorted(set(map(len, names)), reverse=True)


def find_names(text: str, known: frozenset[str]) -> list[str]:
    """Return the ``known`` zones, racks and machines that any text mentions, in order, each once.

    They may stand alone, or in a process (``role@r0/m1``), a part (``r0/m1/d0``) or an address (``tcp://r0/m1:80``). Of
    names that overlap, the first and longest counts.
    """
    found: dict[str, None] = {}
    lengths, position = _list_lengths(known), 0
    for word in _WORD_START.finditer(text):
        if (start := word.start()) >= position:
            prefixes = (text[start : start + length] for length in lengths if _WORD_END.match(text, start + length))
            if name := next((prefix for prefix in prefixes if prefix in known), ""):
                found[name] = None
                position = start + len(name)
    return list(found)
