"""Parts of generated sentences that stay short for runs of any size."""

from collections.abc import Iterable, Sequence


def format_list(items: Iterable[str], max_items: int = 3) -> str:
    """Join the first ``max_items`` items and count the others: ``a, b, c and 17 more``."""
    texts = list(items)
    shown = ", ".join(texts[:max_items])
    if len(texts) <= max_items:
        return shown
    return f"{shown} and {len(texts) - max_items:,} more"


def join_words(words: Sequence[str], conjunction: str = "and") -> str:
    """Return ``a, b and c``."""
    return f"{', '.join(words[:-1])} {conjunction} {words[-1]}" if len(words) > 1 else words[0]


def capitalize(text: str) -> str:
    """Return a text as the start of a sentence. A name such as vCPUs keeps its case."""
    return text if text[1:2].isupper() else text[:1].upper() + text[1:]
