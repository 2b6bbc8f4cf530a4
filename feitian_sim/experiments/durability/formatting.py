"""Formats the results of a durability study for the terminal and the HTML report."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from itertools import zip_longest
from typing import Any

from feitian_sim.experiments.durability.figures import YEAR_S
from feitian_sim.experiments.results.statistics import lowest
from feitian_sim.pangu.durability.verdict import NAMES

Part = Mapping[str, Any]
#: The methods by their names in a document.
METHODS: Mapping[str, str] = {str(method): name for method, name in NAMES.items()}
_NINES, _USD, _FILL = "durability.nines", "durability.usd_per_tb_year", "durability.fill_ratio"
_UNITS = {
    "bytes": ((1e15, "PB"), (1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB"), (1.0, "B")),
    "s": ((YEAR_S, "years"), (86400.0, "d"), (3600.0, "h"), (60.0, "min"), (1.0, "s")),
}
#: Of a lower bound of losses: the end of each interval that is certain, and its sign.
_BOUNDS = {
    "durability.nines": (1, "<"),
    "durability.mttdl_s": (1, "<"),
    "durability.any_loss_ratio": (0, ">"),
    "durability.lost_bytes": (0, ">"),
}


def format_cell(metric: Part, figures: Part, left_out: str = "") -> str:
    """Format a metric with its interval and unit, such as ``1.2 (1.1 to 1.3) GB``; a dash if it is missing."""
    cell = figures.get(metric["name"])
    if cell is None:
        return "-"
    value, ends = cell["value"], cell["interval"]
    is_bound = bool(left_out) and cell["method"] in ("counting", "biasing")
    if is_bound and (metric["name"] not in _BOUNDS or not value):
        return "?"
    if value is None:
        return "no loss"
    factor, unit = _unit(metric, value)
    is_nines = metric["name"] == "durability.nines"
    shown, low, high = (
        "?" if number is None else f"{number:.2f}" if is_nines else _short(number / factor) for number in (value, *ends)
    )
    if is_bound:
        end, sign = _BOUNDS[metric["name"]]
        return f"{sign} {(low, high)[end]}{unit}"
    return f"{shown}{unit}" if low == high else f"{shown} ({low} to {high}){unit}"


def _unit(metric: Part, value: float) -> tuple[float, str]:
    if metric["unit"] == "ratio":
        return 0.01, " %"
    units = _UNITS.get(metric["unit"])
    if units is None:
        return 1.0, ""
    factor, name = next((scale for scale in units if value >= scale[0]), units[-1])
    return factor, f" {name}"


def _short(value: float) -> str:
    """Format a number with three significant digits, or with two in scientific notation."""
    if value and not 0.001 <= value < 100_000:
        digits, power = f"{value:.1e}".split("e")
        return f"{digits}e{int(power)}"
    return f"{float(f'{value:.3g}'):,g}"


def table_rows(document: Part) -> list[tuple[str, ...]]:
    """Return the results table: a row per metric, method and effective sample size; a column per variant."""
    variants = document["variants"]
    rows = [
        (metric["label"], *(format_cell(metric, variant["figures"], variant["left_out"]) for variant in variants))
        for metric in document["metrics"]
        if any(metric["name"] in variant["figures"] for variant in variants) or metric is document["metrics"][0]
    ]
    of_losses = sum(metric["label"] in (row[0] for row in rows) for metric in document["metrics"][:5])
    rows[of_losses:of_losses] = [
        ("  method", *(METHODS.get(variant["method"], "rejected") for variant in variants)),
        (
            "  effective samples",
            *(
                format_samples(variant["methods"][variant["method"]]) if variant["method"] else "-"
                for variant in variants
            ),
        ),
        ("  agrees with", *(_witnesses(variant) for variant in variants)),
    ]
    return rows + _bottleneck_rows(variants)


def _bottleneck_rows(variants: Sequence[Part]) -> list[tuple[str, ...]]:
    """Return table rows with each variant's repair bottleneck, its share of the time and its scenario key.

    The list is empty if no variant has a bottleneck.
    """
    found = [variant.get("bottleneck") for variant in variants]
    if not any(found):
        return []
    other_keys = [[key for _, key in cell.get("alternatives", ())] if cell else [] for cell in found]
    return [
        ("repair limited by", *(f"{cell['resource']}, {100 * cell['share']:.0f} %" if cell else "-" for cell in found)),
        ("  set by", *(cell["key"] if cell else "-" for cell in found)),
        *(("  or", *keys) for keys in zip_longest(*other_keys, fillvalue="-")),
    ]


def format_samples(method: Part) -> str:
    """Format the effective sample size of an estimation method for the results table."""
    samples = method["effective_samples"]
    return f"{samples:,.0f}" if samples is not None else "-" if method["rejection_reason"] else "all counted"


def _witnesses(variant: Part) -> str:
    others = [
        METHODS[name] + (" (a bound)" if finding["left_out"] else "")
        for name, finding in variant["methods"].items()
        if name != variant["method"] and not finding["rejection_reason"]
    ]
    return ", ".join(others) if others and variant["method"] else "-"


def remarks(document: Part) -> list[str]:
    """Remarks beside the table: variants that failed, and the :func:`caveats`."""
    return [*(f"failed: {failure['label']}: {failure['reason']}" for failure in document["failed"]), *caveats(document)]


def caveats(document: Part) -> list[str]:
    """The warnings of a durability study: rejected results, bounds and notes."""
    reported: dict[str, list[str]] = {}
    for variant in document["variants"]:
        own = [f"note: {note}" for note in variant["notes"]]
        if variant["left_out"]:
            own.append(f"only a bound: {METHODS[variant['method']]} leaves out {variant['left_out']}")
        if variant["method"] is None:
            reasons: dict[str, list[str]] = {}
            for name, found in variant["methods"].items():
                reasons.setdefault(found["rejection_reason"], []).append(METHODS[name])
            rejected = [f"{', '.join(names)}: {reason}" for reason, names in reasons.items() if reason]
            own.append(f"rejected: {'; '.join(rejected)}. Remedy: {variant['remedy']}")
        for remark in own:
            reported.setdefault(remark, []).append(variant["label"])
    everywhere = len(document["variants"])
    return [
        remark if len(labels) == everywhere else f"{'; '.join(labels)}: {remark}" for remark, labels in reported.items()
    ]


def answer_lines(document: Part) -> list[str]:
    """Summarize in sentences which variants reach the target, which is most durable, which is cheapest, and disk usage.

    A variant is named as the only winner if its confidence interval excludes a tie. Results that are rejected or are only
    bounds never win.
    """
    variants = document["variants"]
    metrics = {metric["name"]: metric for metric in document["metrics"]}
    by_label = {variant["label"]: variant for variant in variants}

    def cell(name: str, label: str) -> str:
        return format_cell(metrics[name], by_label[label]["figures"], by_label[label]["left_out"])

    def nines(label: str) -> str:
        text = cell(_NINES, label)
        return {"no loss": "no loss is possible", "?": "unknown"}.get(text, f"{text} nines")

    lines = [format_target(document)]
    if len(variants) == 1:
        (label,) = by_label
        durability = nines(label) if variants[0]["method"] else "no method gives an answer"
        lines.append(f"Durability: {durability}, at {cell(_USD, label)} USD per usable TB and year")
    else:
        certain = [variant for variant in variants if variant["method"] and not variant["left_out"]]
        if certain:
            best = _best(certain, _NINES, higher=True)
            scope = "" if len(certain) == len(variants) else " of the variants with a full answer"
            lines.append(f"Most durable{scope}: {_winners(best, nines(best[0]))}")
        else:
            lines.append("The variants cannot be ranked by durability: each result is rejected or only a bound")
        best = _best(variants, _USD, higher=False)
        lines.append(f"Cheapest with full disks: {_winners(best, f'{cell(_USD, best[0])} USD per usable TB and year')}")
    fills = [variant["figures"][_FILL]["value"] for variant in variants if _FILL in variant["figures"]]
    if fills:
        span = " to ".join(dict.fromkeys(_short(100 * fill) for fill in (min(fills), max(fills))))
        lines.append(
            f"Losses and repair times are for disks that are {span} % full, and for the stated causes of failure only"
        )
    return [f"{line}." for line in lines if line]


def _best(variants: Sequence[Part], name: str, *, higher: bool) -> list[str]:
    intervals = {}
    for variant in variants:
        cell = variant["figures"][name]
        value, low, high = (math.inf if end is None else end for end in (cell["value"], *cell["interval"]))
        intervals[variant["label"]] = (-value, -high, -low) if higher else (value, low, high)
    return lowest(intervals)


def _winners(labels: Sequence[str], value: str) -> str:
    tied = f"; tied with {'; '.join(labels[1:])}" if len(labels) > 1 else ""
    return f"{labels[0]}, {value}{tied}"


def format_target(document: Part) -> str:
    """Describe which variants reach the durability target, cheapest first; empty without a target."""
    target = document["target"]
    if target is None:
        return ""
    usd = {
        variant["label"]: variant["figures"]["durability.usd_per_tb_year"]["value"] for variant in document["variants"]
    }
    reached = "; ".join(f"{label} ({usd[label]:.2f} USD)" for label in target["reached_by"])
    text = f"{target['nines']:g} nines are reached by" + (f", cheapest first: {reached}" if reached else " no variant")
    uncertain = [variant["label"] for variant in document["variants"] if variant["reaches_target"] == "uncertain"]
    return text + (f". Uncertain: {'; '.join(uncertain)}" if uncertain else "")
