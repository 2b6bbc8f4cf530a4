"""Chooses among variants by the user's expectations and objective. Nothing else recommends a variant."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.measures.metric import AtLeast, Direction
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import format_alternatives, format_quantity


@dataclass(frozen=True, slots=True, kw_only=True)
class Objective:
    """The quantity that the user wants as low or as high as possible."""

    label: str
    unit: str
    better: Direction
    #: Whether chance plays no part in it, as in a price.
    is_exact: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Candidate:
    """A variant. ``misses`` has a phrase from :func:`format_miss` for each expectation that it does not meet."""

    name: str
    misses: Sequence[str] = ()
    #: Its value of the objective, in base units; None if it has none. It may be an ``AtLeast``.
    value: float | None = None


@dataclass(frozen=True, slots=True)
class Choice:
    """The names of the chosen candidates, several if they tie, and the sentences that give the reason."""

    chosen: tuple[str, ...] = ()
    sentences: tuple[str, ...] = ()


def choose(
    candidates: Sequence[Candidate],
    *,
    has_expectations: bool,
    objective: Objective | None = None,
    is_tie: Callable[[str, str], bool] = lambda _best, _other: False,
) -> Choice:
    """Return the best candidate that meets the expectations, and what each other one misses.

    Without an objective, a candidate is chosen only if it alone meets them. ``is_tie`` returns, for two names, whether
    chance can explain their difference in the objective. The result is empty without expectations and objective.
    """
    passing = [candidate for candidate in candidates if not candidate.misses]
    misses = describe_misses(candidates)
    if not candidates or not (has_expectations or objective):
        return Choice()
    if not passing:
        return Choice(sentences=("No variant meets the expectations.", *misses))
    if len(candidates) == 1:
        return Choice(sentences=(f"{passing[0].name} meets the expectations.",) if has_expectations else ())
    if len(passing) == 1:
        return Choice((passing[0].name,), (f"Choose {passing[0].name}: only it meets the expectations.", *misses))
    if objective is None:
        who = f"{join_words([candidate.name for candidate in passing])} meet" if misses else "Every variant meets"
        return Choice(sentences=(f"{who} the expectations.", *misses))
    best = _optimise(passing, objective, is_tie, " of those that meet the expectations" if has_expectations else "")
    return Choice(best.chosen, (*best.sentences, *misses))


def describe_misses(candidates: Sequence[Candidate]) -> list[str]:
    """Return a line for each candidate that misses expectations, with a sentence for each of them."""
    return [
        f"{candidate.name} misses {'. It also misses '.join(candidate.misses)}."
        for candidate in candidates
        if candidate.misses
    ]


def find_runner_up(candidates: Sequence[Candidate], choice: Choice, objective: Objective) -> tuple[str, str] | None:
    """Return the name and the formatted value of the best candidate that meets the expectations and was not chosen."""
    values = {
        candidate.name: candidate.value
        for candidate in candidates
        if candidate.value is not None and not math.isnan(candidate.value) and not candidate.misses
    }
    others = [name for name in values if name not in choice.chosen]
    if not choice.chosen or not others:
        return None
    name = (min if objective.better == "lower" else max)(others, key=values.__getitem__)
    _, value = format_alternatives([values[choice.chosen[0]], values[name]], objective.unit)
    return name, value


def _optimise(
    candidates: Sequence[Candidate], objective: Objective, is_tie: Callable[[str, str], bool], scope: str
) -> Choice:
    values = {
        candidate.name: candidate.value
        for candidate in candidates
        if candidate.value is not None and not math.isnan(candidate.value)
    }
    is_lower = objective.better == "lower"
    if not values:
        return Choice(sentences=(f"No choice: no variant{scope} has a value for {objective.label}.",))
    best = (min if is_lower else max)(values, key=values.__getitem__)
    # The true value behind a lower bound may be any larger one.
    uncertain = [best] if is_lower else [name for name in values if name != best]
    if bounded := [name for name in uncertain if isinstance(values[name], AtLeast)]:
        return Choice(sentences=(f"No choice: with {join_words(bounded)}, {objective.label} has only a lower bound.",))
    tied = [name for name in values if name != best and (values[name] == values[best] or is_tie(best, name))]
    tied = [name for name in tied if not isinstance(values[name], AtLeast)]
    value = format_quantity(values[best], objective.unit)
    superlative = "lowest" if is_lower else "highest"
    reason = f"{best if tied else 'it'} has the {superlative} {objective.label} ({value}){scope}"
    sentences = [f"Choose {join_words([best, *tied], 'or')}: {reason}."]
    if tied:
        sentences.append(
            f"{'It is the same with' if objective.is_exact else 'The runs do not separate it from'} {join_words(tied)}."
        )
    if unranked := [candidate.name for candidate in candidates if candidate.name not in values]:
        sentences.append(f"There is no value to compare for {join_words(unranked)}.")
    return Choice((best, *tied), tuple(sentences))


def format_miss(verdict: Verdict, where: str = "") -> str:
    """Return an expectation that does not hold, as it is written, and then ``where`` and the value that was found."""
    found = "no value" if verdict.found is None else format_quantity(verdict.found, verdict.unit)
    if not verdict.runs_failed:
        found += ", and the runs do not decide it"
    elif verdict.runs > 1:
        found += f", and fails in {verdict.runs_failed} of {verdict.runs} runs"
    return f"{verdict.text.strip()}{where}: it has {found}"
