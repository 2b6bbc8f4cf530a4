"""Cross-validation of the methods: which results are reliable, and which one is the answer.

A result is rejected if its effective sample is below 100, or if it differs by more than three standard errors from an
applicable closed form, from the other rare-event method, or from the plain simulation.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from feitian_sim.pangu.risk.config import Method
from feitian_sim.pangu.risk.estimates import Estimate, Losses

FEWEST_EFFECTIVE = 100
MAX_ERRORS = 3.0
NAMES: Mapping[Method, str] = {"plain": "plain simulation", "counting": "counting", "biasing": "failure biasing"}


@dataclass(frozen=True, slots=True)
class Finding:
    """The data-loss estimate of one method over the horizon.

    ``refused`` is the reason it was rejected; ``left_out`` names what it ignores, which makes it a lower bound.
    """

    method: Method
    losses: Losses | None
    refused: str = ""
    left_out: str = ""


def cross_check(
    findings: Mapping[Method, Finding], closed_form: Estimate | None, doubt: float = 0.0
) -> dict[Method, Finding]:
    """Cross-check the findings and return them with their rejection reasons filled in.

    ``closed_form``: the analytic number of groups lost in the horizon, if a formula applies. ``doubt``: the relative
    error caused by the repair times, which widens the intervals of both rare-event methods. Both use the same repair
    times, so it is left out when they are compared with each other.
    """
    verdicts = {}
    for method, finding in findings.items():
        rejected = finding.refused or _explain_rejection(finding, findings, closed_form, doubt)
        losses = finding.losses if finding.losses is None or method == "plain" else finding.losses.widen(doubt)
        verdicts[method] = replace(finding, losses=losses, refused=rejected)
    return verdicts


def _explain_rejection(
    finding: Finding, findings: Mapping[Method, Finding], closed_form: Estimate | None, doubt: float
) -> str:
    losses = finding.losses
    assert losses is not None, finding
    if losses.effective < FEWEST_EFFECTIVE:
        return f"its effective sample size is {losses.effective:.0f}, and {FEWEST_EFFECTIVE} are needed"
    # Each reference: its name, the quantity compared, our amount, its amount, and whether that is only a lower bound.
    witnesses = [] if closed_form is None else [("the Markov chain", "lost groups", losses.groups, closed_form, False)]
    for other in findings.values():
        if finding.method == "plain" or other is finding or other.losses is None:
            # The simulation is the model itself: the other methods are checked against it, not the reverse.
            continue
        name, is_bound = NAMES[other.method], bool(other.left_out)
        own = losses.widen(doubt) if other.method == "plain" else losses
        if other.method == "plain" or other.losses.effective >= FEWEST_EFFECTIVE:
            witnesses.append((name, "incidents", own.incidents, other.losses.incidents, is_bound))
        if other.losses.effective >= FEWEST_EFFECTIVE:
            witnesses.append((name, "lost bytes", own.size_bytes, other.losses.size_bytes, is_bound))
        elif other.method == "plain" and other.losses.size_bytes.value:
            # A few incidents may not include the large ones, so their bytes refute only a smaller estimate.
            witnesses.append((name, "lost bytes", own.size_bytes, other.losses.size_bytes, True))
    for name, what, ours, theirs, is_bound in witnesses:
        below = 0.0 if finding.left_out else theirs.count_errors_above(ours)
        above = 0.0 if is_bound else ours.count_errors_above(theirs)
        if max(below, above) > MAX_ERRORS:
            return (
                f"it lies {max(below, above):.1f} standard errors {'below' if below else 'above'} {name} "
                f"({ours.value:.3g} against {theirs.value:.3g} {what} within the horizon)"
            )
    return ""


def choose_best(findings: Mapping[Method, Finding]) -> Finding | None:
    """Return the best accepted data-loss estimate, or None if all were rejected.

    Complete estimates rank above lower bounds, then plain simulation ranks first, then the more precise estimate.
    """

    def rank(finding: Finding) -> tuple[bool, bool, float]:
        assert finding.losses is not None, finding
        error = finding.losses.incidents.error_ratio + finding.losses.size_bytes.error_ratio
        # Of two lower bounds the higher one says more.
        return (
            bool(finding.left_out),
            finding.method != "plain",
            -finding.losses.size_bytes.value if finding.left_out else error,
        )

    believed = [candidate for candidate in findings.values() if not candidate.refused]
    return min(believed, key=rank) if believed else None
