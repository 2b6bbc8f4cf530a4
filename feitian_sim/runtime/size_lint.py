"""Lint for sizes with hard limits. A size that always exceeds its limit is an error; one that may is a warning."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from feitian_sim.kernel import Distribution
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size, format_size
from feitian_sim.runtime.lint import KeyPath, LintContext

#: A distribution gets a warning if at least this share of its draws is too large. Source: own assumption.
_WARNING_SHARE = 0.001
#: The quantile that is used as the smallest draw.
_SMALLEST_DRAW = 1e-9


@dataclass(frozen=True, slots=True)
class SizeLimit:
    """A size at ``path`` that must not be above ``max_bytes``. ``size`` is None where a data file has the sizes."""

    path: KeyPath
    what: str
    size: int | Distribution | None
    max_bytes: int
    #: What sets the limit, with its key.
    reason: str

    def is_exceeded_at(self, quantile: float) -> bool:
        """Whether this quantile of the size is above the limit."""
        size = self.size.quantile(quantile) if isinstance(self.size, Distribution) else self.size
        return size is not None and int(size) > self.max_bytes

    def __str__(self) -> str:
        return f"at most {format_size(max(0, self.max_bytes))} is possible, because {self.reason}"


def list_size_errors(scenario: LintContext, limits: Iterable[SizeLimit]) -> Iterator[Problem]:
    """Yield an error for each size that always exceeds a limit, reporting the lowest limit of each key."""
    exceeded = [limit for limit in limits if limit.is_exceeded_at(_SMALLEST_DRAW)]
    for path in dict.fromkeys(limit.path for limit in exceeded):
        lowest = min((limit for limit in exceeded if limit.path == path), key=lambda limit: limit.max_bytes)
        yield scenario.create_problem(path, f"{lowest.what} is too large: {lowest}")


def list_size_warnings(scenario: LintContext, limits: Iterable[SizeLimit]) -> Iterator[Problem]:
    """Yield a warning for each size that may exceed its limit because it is random or from a data file."""
    for limit in limits:
        if limit.size is None:
            yield scenario.create_problem(limit.path, f"{limit.what} may be too large: {limit}")
        elif isinstance(limit.size, Distribution) and limit.is_exceeded_at(1 - _WARNING_SHARE):
            share = 1 - limit.size.share_below(limit.max_bytes)
            yield scenario.create_problem(limit.path, f"{limit.what} is too large in {share:.1%} of the draws: {limit}")


def create_message_limit(
    scenario: LintContext, path: KeyPath, what: str, size: int | Distribution | None, header_bytes: int = 0
) -> SizeLimit:
    """Return the size limit for data that must fit into one message."""
    largest = scenario.kuafu.max_message_size
    header = f" and a header of {header_bytes}B" if header_bytes else ""
    reason = f"it{header} must fit into one message, and kuafu.max_message_size is {format_rounded_size(largest)}"
    return SizeLimit(path, what, size, largest - header_bytes, reason)
