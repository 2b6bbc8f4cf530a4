"""Pure logic that decides whether a release finishes, rolls back or stays in progress.

A release rolls back if its error rate exceeds that of the last good version by too much, or if it misses its progress
deadline. :mod:`.reconciler` executes the decision.
"""

from dataclasses import dataclass
from typing import Literal

#: A version's error rate is evaluated once it has answered this many requests.
MIN_REQUESTS = 20


@dataclass(slots=True)
class Answers:
    """Counts the requests that a version has answered, and how many of them were errors."""

    requests: int = 0
    errors: int = 0

    @property
    def errors_ratio(self) -> float:
        """The share of answered requests that were errors."""
        return self.errors / self.requests if self.requests else 0.0


def find_rollback_reason(new: Answers, old: Answers, maximum: float, min_requests: int = MIN_REQUESTS) -> str:
    """Return a reason if the new error rate exceeds the old by more than ``maximum``; otherwise "".

    The result is also "" until the new version has answered ``min_requests`` requests.
    """
    if new.requests < min_requests or new.errors_ratio <= old.errors_ratio + maximum:
        return ""
    return f"{new.errors} of its {new.requests} requests ended with an error"


@dataclass(frozen=True, slots=True)
class ReleaseDecision:
    """How a release ends, and why."""

    outcome: Literal["done", "rolled-back"]
    reason: str = ""


def decide_release(
    new: Answers,
    good: Answers,
    error_margin: float,
    *,
    is_complete: bool,
    is_late: bool,
    has_traffic: bool,
    can_roll_back: bool,
) -> ReleaseDecision | None:
    """Decide whether a release is done or must be rolled back. Return None while it is still undecided.

    ``new`` and ``good`` count the responses of the new and the last good version. ``is_complete`` means that all
    instances run the new version and are available. ``is_late`` means that the progress deadline has passed.
    ``can_roll_back`` is false if the released version is the last good one.
    """
    fault = find_rollback_reason(new, good, error_margin, 1 if is_late else MIN_REQUESTS)
    if not fault and is_complete:
        is_unproven = new.requests < MIN_REQUESTS and can_roll_back
        if is_unproven and has_traffic and not is_late:
            # The release stays open, so it can still be rolled back.
            return None
        return ReleaseDecision("done", f"only {new.requests} requests tested it" if is_unproven else "")
    if not fault and is_late:
        fault = "it does not get healthy"
    return ReleaseDecision("rolled-back", fault) if fault and can_roll_back else None
