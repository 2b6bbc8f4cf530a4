"""How close the predictions are to the measurements, whatever tolerance each row states."""

from collections.abc import Iterable
from dataclasses import dataclass

#: The ranges of simulated / measured that are reported.
BANDS = (("25 %", 0.75, 1.25), ("a factor of 1.5", 1 / 1.5, 1.5), ("a factor of 2", 0.5, 2.0))


@dataclass(frozen=True, slots=True)
class Agreement:
    """The number of two-sided predictions, and how many of them lie within each band."""

    predictions: int
    within: dict[str, int]

    def __str__(self) -> str:
        if not self.predictions:
            return "No two-sided prediction was run."
        shares = (
            f"{count} ({100 * count / self.predictions:.0f} %) within {band}" for band, count in self.within.items()
        )
        return f"Two-sided predictions: {self.predictions}, with {', '.join(shares)}."


def count_agreement(predictions: Iterable[tuple[float, float | None]]) -> Agreement:
    """Count (measured, simulated) pairs by band. A missing value misses, and only zero agrees with a measured zero."""
    pairs = list(predictions)
    ratios = [value / measured if measured else float(value == 0) for measured, value in pairs if value is not None]
    return Agreement(len(pairs), {band: sum(low <= ratio <= high for ratio in ratios) for band, low, high in BANDS})
