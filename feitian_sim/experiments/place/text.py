"""The answer of a comparison of layouts, as sentences."""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from typing import TypeVar

from feitian_sim.experiments.answer.goals import MARGIN
from feitian_sim.experiments.place.place import Placed, cheapest, deciding_burst, distinct_levels, safest
from feitian_sim.kernel.number_format import counted, format_number, format_quantity
from feitian_sim.kernel.phrases import capitalize, join_words
from feitian_sim.pangu.survey.levels import Level
from feitian_sim.pangu.survey.survey import Survey
from feitian_sim.scenario.roles import MASTER_ROLE, NUWA_ROLE

Value = TypeVar("Value", bound=Hashable)
#: The levels at which a loss is tolerated, each with the number of its domains.
_Tolerance = tuple[tuple[str, int], ...]
_QUORUMS = {NUWA_ROLE: "Nuwa", MASTER_ROLE: "masters"}
_REBALANCED = "the capacities count the rebalancer, but the fills and risks of loss are those before it moves anything."
_STATED = "the capacities assume that each disk keeps the share of the data that the machine list states."


def describe_layouts(variants: Sequence[Placed]) -> list[str]:
    """Return what the variants survive and hold; for several, first the cheapest and the safest."""
    surveys = {variant.label: variant.survey for variant in variants}

    def qualify(clause: str, labels: Sequence[str]) -> str:
        return capitalize(clause) if len(labels) == len(surveys) else f"With {join_words(labels)}, {clause}"

    tolerances = _group_variants({label: _find_tolerances(survey) for label, survey in surveys.items()})
    survival = [qualify(_describe_survival(*tolerance), labels) for tolerance, labels in tolerances.items()]
    if len(surveys) == 1:
        sentences = [*survival, *_describe_capacity(variants[0].survey)]
    else:
        sentences = [*_describe_ranking(variants), *survival]
    if stated := [label for label, survey in surveys.items() if survey.follows_stated_fill]:
        sentences.append(qualify(_STATED, stated))
    if rebalanced := [label for label, survey in surveys.items() if survey.counts_rebalancer]:
        sentences.append(qualify(_REBALANCED, rebalanced))
    return sentences


def _group_variants(values: Mapping[str, Value]) -> dict[Value, list[str]]:
    """Return the labels of the variants that have each distinct value."""
    groups: dict[Value, list[str]] = {}
    for label, value in values.items():
        groups.setdefault(value, []).append(label)
    return groups


def format_reserve(survey: Survey) -> str:
    """Return the level that the reserve has room to rebuild, or an empty string."""
    name = (survey.reserve_level or "").replace("_", " ")
    return "machine" if name and name not in distinct_levels(survey.levels) else name


def format_limits(level: Level) -> str:
    """Return what stops with one failure too many. Where data is lost too, the other limits do not matter."""
    return "reads" if "reads" in level.limited_by else ", ".join(_QUORUMS.get(limit, limit) for limit in level.limited_by)


def format_servers(count: int, verb: str) -> str:
    """Return ``1 server fails`` or ``3 servers fail``."""
    return f"{counted(count, 'server')} {verb}{'s' * (count == 1)}"


def _find_tolerances(survey: Survey) -> tuple[_Tolerance, _Tolerance]:
    """Return the losses that the data survives, and those that the service does."""
    levels = distinct_levels(survey.levels).items()
    data = tuple((name, level.tolerated) for name, level in levels if level.tolerated)
    service = tuple((name, level.tolerated_available) for name, level in levels if level.tolerated_available)
    return data, service


def _describe_survival(data: _Tolerance, service: _Tolerance) -> str:
    def format_losses(tolerance: _Tolerance) -> str:
        return "any " + join_words([counted(count, name) for name, count in tolerance], "or")

    if not data:
        return "the loss of a single disk can lose data."
    if service == data:
        return f"data and service survive the loss of {format_losses(data)}."
    outcome = f"survives {format_losses(service)}" if service else "can stop with one disk"
    return f"data survives the loss of {format_losses(data)}. Service {outcome}."


def _describe_capacity(survey: Survey) -> list[str]:
    reserve = format_reserve(survey)
    if survey.reserve_level and survey.levels[survey.reserve_level].rebuild == "no legal place":
        reserve += " where its pieces have a legal place"
    usable = (
        f"Usable at the fill limit of {_percent(survey.fill_limit_ratio)}: {format_number(survey.usable_at_limit_tb)} TB"
    )
    if reserve:
        usable += f", or {format_number(survey.usable_with_reserve_tb)} TB with room to rebuild a {reserve}"
    sentences = [f"{usable}."]
    stuck = [
        f"some {name}s" if level.usable_tb else f"a {name}"
        for name, level in distinct_levels(survey.levels).items()
        if level.rebuild == "no legal place"
    ]
    if stuck:
        sentences.append(f"Cannot rebuild {' or '.join(stuck)}: the others have no legal place for the pieces.")
    sentences.append(
        f"The raw {format_number(survey.raw_tb)} TB are {_percent(survey.fill_ratio)} full. "
        f"Disk {survey.first_full_disk} fills first, and is {_percent(survey.first_full_disk_fill_ratio)} full."
    )
    return sentences


def _describe_ranking(variants: Sequence[Placed]) -> list[str]:
    """Return sentences that name the cheapest variant, the one that loses data least often, and its drawbacks."""
    surveys = {variant.label: variant.survey for variant in variants}
    failures = deciding_burst(variants)
    usd = {label: f"{format_number(survey.usd_per_usable_tb_year)} USD" for label, survey in surveys.items()}
    cost = _describe_lowest("Cost per usable TB and year, with full disks", cheapest(variants), usd)
    fills = [survey.fill_ratio for survey in surveys.values()]
    fill = " to ".join(dict.fromkeys((_percent(min(fills)), _percent(max(fills)))))
    if failures is None:
        return [
            cost,
            f"The disks are {fill} full. No burst size (pangu.survey.bursts) common to all variants loses data.",
        ]
    risks = {label: survey.burst_of(failures) for label, survey in surveys.items()}
    chances = {label: _percent(risk.any_loss_ratio) for label, risk in risks.items() if risk is not None}
    rarest = safest(variants, failures)
    quantity = f"Risk of data loss if {format_servers(failures, 'fail')}, at {fill} fill"
    sentences = [cost, _describe_lowest(quantity, rarest, chances)]
    if len(rarest) == len(surveys):
        return sentences
    sizes = {label: risk.chunks_per_incident for label, risk in risks.items() if risk and risk.any_loss_ratio}
    smallest = min(sizes, key=sizes.__getitem__)
    for label in rarest:
        clauses = []
        if smallest not in rarest and (1 - MARGIN) * sizes.get(label, 0) > sizes[smallest]:
            ours, theirs = (format_number(sizes[name]) for name in (label, smallest))
            clauses.append(f"a loss takes {ours} chunks, against {theirs} with {smallest}")
        if label not in cheapest(variants):
            clauses.append(f"a TB costs {usd[label]}")
        if clauses:
            sentences.append(f"But with {label}, {', and '.join(clauses)}.")
    return sentences


def _describe_lowest(quantity: str, best: list[str], values: dict[str, str]) -> str:
    """Return a sentence that names the winner in a quantity, or reports a tie among ``best``."""
    if len(best) == 1:
        return f"{quantity}: lowest for {best[0]} ({values[best[0]]})."
    span = " to ".join(dict.fromkeys((values[best[0]], values[best[-1]])))
    tied = "no clear difference" if len(best) == len(values) else f"lowest for {join_words(best)}, which tie"
    return f"{quantity}: {tied} ({span})."


def _percent(share: float) -> str:
    return format_quantity(share, "ratio")
