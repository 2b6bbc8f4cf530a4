"""Collects the damage in a Ceph dump. Damage to what the chosen pool needs refuses the import; the rest is a warning."""

from collections.abc import Container, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from feitian_sim.kernel import ScenarioError

_MAX_WARNINGS = 5


@dataclass
class Damage:
    """The errors that were found before it was known whether they matter."""

    #: By the id of a bucket or OSD, the first error that concerns it.
    errors: dict[int, ScenarioError] = field(default_factory=dict)
    #: What is wrong with parts that no pool needs.
    warnings: list[str] = field(default_factory=list)

    @contextmanager
    def defer(self, *item_ids: int) -> Iterator[None]:
        """Keep a ScenarioError of the block for these buckets or OSDs."""
        try:
            yield
        except ScenarioError as error:
            for item_id in item_ids:
                self.errors.setdefault(item_id, error)

    @contextmanager
    def tolerate(self, consequence: str) -> Iterator[None]:
        """Turn a ScenarioError of the block into a warning that ends with the sentence ``consequence``."""
        try:
            yield
        except ScenarioError as error:
            self.warnings.append(f"{error}. {consequence}")

    def require(self, item_ids: Container[int]) -> None:
        """Raise the first error that concerns one of these buckets or OSDs."""
        for item_id, error in self.errors.items():
            if item_id in item_ids:
                raise error

    def list_warnings(self) -> list[str]:
        """Return the first few warnings, each once, and count the others."""
        unneeded = [f"{error}. The chosen pool does not need this." for error in self.errors.values()]
        warnings = list(dict.fromkeys([*self.warnings, *unneeded]))
        if len(warnings) > _MAX_WARNINGS:
            return [*warnings[:_MAX_WARNINGS], f"Further damaged fields: {len(warnings) - _MAX_WARNINGS:,}."]
        return warnings
