"""The answer of a sensitivity study, as sentences."""

import math
from collections.abc import Sequence

from feitian_sim.experiments.sensitivity.effects import MIN_CHANGE, MIN_SIZE, UNBOUNDED_SIZE
from feitian_sim.experiments.sensitivity.findings import Change, Effect, Findings, Upset, Variant
from feitian_sim.experiments.settings import DEFAULT, STATED
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.measures.phrases import capitalize, join_words
from feitian_sim.kernel.number_format import format_quantity, pluralize

_THRESHOLD = format_quantity(MIN_CHANGE, "ratio")
_MAX_UPSETS = 3


def describe_findings(findings: Findings) -> list[str]:
    """Return whether the ranking survives, if there are variants, and what the metric of each rests on."""
    lines = _describe_ranking(findings) if len(findings.variants) > 1 else []
    lines += [_describe_variant(findings, variant) for variant in findings.variants]
    return lines


def _format_value(value: float, unit: str, *, at_least: bool) -> str:
    return format_quantity(AtLeast(value) if at_least else value, unit)


def _describe_variant(findings: Findings, variant: Variant) -> str:
    value = _format_value(variant.value, findings.unit, at_least=variant.at_least)
    low, high = (format_quantity(end, findings.unit) for end in (variant.low, variant.high))
    spread = f" ({low} to {high} in {findings.baseline_runs} runs)" if low != high else ""
    subject = (
        f"With {findings.get_name(variant.label)}, {findings.label}" if variant.label else capitalize(findings.label)
    )
    text = f"{subject} is {value}{spread}."
    established = [effect for effect in variant.effects if effect.strongest[1].is_established]
    if not established:
        if any(effect.matters for effect in variant.effects) or findings.unresolved:
            return f"{text} No effect of one setting is established: raise --runs and --max-runs, or lengthen duration."
        return f"{text} No setting that was tried moves it by {_THRESHOLD} or more."
    text += f" The largest effect found is that of {_describe_effect(established[0], findings.unit)}."
    unstated = next((effect for effect in established if effect.origin != STATED), None)
    if unstated is established[0]:
        origin = "a default" if unstated.origin == DEFAULT else f"from the {unstated.origin}"
        text += f" You did not state it: this {unstated.source} value is {origin}."
    elif unstated is not None:
        effect = _describe_effect(unstated, findings.unit)
        text += f" Of the values that you did not state, the most important is the {unstated.source} {effect}."
    return text + _describe_gain(findings, established)


def _describe_gain(findings: Findings, established: Sequence[Effect]) -> str:
    """Name the change that improves the metric most, unless it is the largest effect too."""
    gains = []
    for effect in established:
        for side, change in effect.changes.items():
            if not change.is_established or change.at_least or change.relative is None:
                continue
            if findings.better == ("higher" if change.relative > 0 else "lower"):
                gains.append((change, effect, side))
    if not gains:
        return ""
    change, effect, side = max(gains, key=lambda gain: gain[0].size)
    if change is established[0].strongest[1]:
        return ""
    return f" The largest gain is from {effect.key} ({effect.value}): {format_change(change, findings.unit)} if {side}."


def _describe_effect(effect: Effect, unit: str) -> str:
    side, change = effect.strongest
    return f"{effect.key} ({effect.value}): {format_change(change, unit)} if {side}"


def format_change(change: Change, unit: str) -> str:
    """Format a change as a percentage; that of a share or of zero as both values."""
    if change.value is None:
        return change.status
    if change.relative is None or unit == "ratio":
        text = (
            f"{format_quantity(change.baseline, unit)} to {_format_value(change.value, unit, at_least=change.at_least)}"
        )
    else:
        percent = round(100 * change.relative)
        text = ("> " if change.at_least else "") + (f"{percent:+,} %" if percent else "0 %")
    return text if change.is_beyond_chance or change.size < MIN_SIZE else f"[{text}]"


def _describe_ranking(findings: Findings) -> list[str]:
    if not findings.order:
        return [f"There is no ranking to test: no two variants differ by {_THRESHOLD} or more beyond chance."]
    order = findings.order
    labels = [variant.label for variant in findings.variants]
    # A pair that follows from two others is left out.
    direct = [
        (low, high) for low, high in order if not any((low, mid) in order and (mid, high) in order for mid in labels)
    ]
    better = f" ({findings.better} is better)" if findings.better else ""
    pairs = join_words([f"with {findings.get_name(low)} than with {findings.get_name(high)}" for low, high in direct])
    ranking = f"{capitalize(findings.label)} is lower {pairs}{better}. This ranking"
    upsets = sorted(findings.upsets, key=lambda upset: upset.outcome)
    if not upsets:
        if not any(variant.effects for variant in findings.variants) and not findings.without_effect:
            return [f"{ranking} was not tested: raise --max-runs."]
        caveat = f", but {len(findings.unresolved)} that may matter were not tried alone" if findings.unresolved else ""
        return [f"{ranking} survives every change of one setting that was tried{caveat}."]
    verdict = "may not survive" if upsets[0].outcome == "unknown" else "does not survive"
    return [
        f"{ranking} {verdict} {pluralize(len(upsets), 'change')}.",
        *(describe_upset(findings, upset) for upset in upsets[:_MAX_UPSETS]),
        *([f"--all lists all {len(upsets)} changes."] if len(upsets) > _MAX_UPSETS else []),
    ]


def describe_upset(findings: Findings, upset: Upset) -> str:
    """Return a sentence on what a change does to the order of two variants."""
    outcomes = {"reversed": "change places", "tied": f"are within {_THRESHOLD}", "unknown": "cannot be ranked"}
    pair = f"{findings.get_name(upset.lower)} and {findings.get_name(upset.higher)}"
    return f"With {upset.key} {upset.change}, {pair} {outcomes[upset.outcome]}."


def list_other_settings(findings: Findings) -> dict[str, list[str]]:
    """Return the keys without a measured effect, under headings that say what is known of them."""
    effects = [effect for variant in findings.variants for effect in variant.effects]
    shown = {effect.key for effect in effects if effect.matters}
    tried = findings.without_effect | {
        effect.key: [side for side, change in effect.changes.items() if change.runs]
        for effect in effects
        if effect.key not in shown
    }
    size = findings.unresolved_size
    joint = (
        "remove the value or change it greatly"
        if size >= UNBOUNDED_SIZE
        else f"move the metric by up to a factor of {math.exp(size):.3g}"
    )
    lists = {
        f"Tried only in groups, which {joint} (raise --max-runs)": findings.unresolved,
        f"Effect under {_THRESHOLD} if halved or doubled": [key for key, sides in tried.items() if len(sides) > 1],
        f"Effect under {_THRESHOLD}, tried in one direction": [key for key, sides in tried.items() if len(sides) <= 1],
        **{f"Not tried: {reason}": keys for reason, keys in findings.not_screened.items()},
    }
    return {heading: keys for heading, keys in lists.items() if keys}
