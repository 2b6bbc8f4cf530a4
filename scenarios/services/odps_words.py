"""A MapReduce program for ``odps-queries.yaml``: which items each shop sells, as one text."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any


class Assortment:
    """Items of each shop."""

    def map(self, row: Mapping[str, Any]) -> Iterator[tuple[int, str]]:
        """The shop and the item of a sale."""
        if row["shop"] is not None:
            yield row["shop"], row["item"]

    def reduce(self, key: int, values: Sequence[str]) -> Iterator[tuple[int, str]]:
        """The shop and its items, each once."""
        yield key, " ".join(sorted(set(values)))
