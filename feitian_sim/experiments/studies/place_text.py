"""The answer, the table and the warnings of a comparison of layouts, as text."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from feitian_sim.experiments.studies.place import Placed, cheapest, deciding_burst, safest
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.pangu.survey.bursts import BurstRisk
from feitian_sim.pangu.survey.measures import Movement, Spread
from feitian_sim.pangu.survey.survey import Survey


def answer_lines(found: Sequence[Placed]) -> list[str]:
    """Return two sentences that name the cheapest and the safest variant."""
    by_label = {variant.label: variant.survey for variant in found}
    failures = deciding_burst(found)
    usd = {label: f"{survey.usd_per_usable_tb_year:.2f} USD" for label, survey in by_label.items()}
    cost = _answer("Cost per usable TB and year, with full disks", cheapest(found), usd)
    fill = " to ".join(dict.fromkeys(_percent(pick(s.fill_ratio for s in by_label.values())) for pick in (min, max)))
    if failures is None:
        return [
            cost,
            f"The disks are {fill} full. No burst size (pangu.survey.bursts) common to all variants loses data.",
        ]
    risks = {label: survey.burst_of(failures) for label, survey in by_label.items()}
    chances = {label: _percent(risk.any_loss_ratio) for label, risk in risks.items() if risk is not None}
    return [cost, _answer(f"P(any loss) when {failures} servers fail, at {fill} fill", safest(found, failures), chances)]


def warning_lines(found: Sequence[Placed]) -> list[str]:
    """Return each warning once, with the variants that it applies to unless it applies to all."""
    labels: dict[str, list[str]] = {}
    for variant in found:
        for warning in variant.warnings:
            labels.setdefault(warning, []).append(variant.label)
    return [
        text if len(affected) == len(found) else f"{'; '.join(affected)}: {text}" for text, affected in labels.items()
    ]


def _answer(question: str, best: list[str], values: dict[str, str]) -> str:
    """Return a sentence that answers ``question`` with the winner, or reports a tie among ``best``."""
    if len(values) == 1:
        return f"{question}: {values[best[0]]}."
    if len(best) == 1:
        return f"{question}: lowest for {best[0]} ({values[best[0]]})."
    span = " to ".join(dict.fromkeys((values[best[0]], values[best[-1]])))
    tied = "no clear difference" if len(best) == len(values) else f"lowest for {', '.join(best)}, which tie"
    return f"{question}: {tied} ({span})."


def table_rows(found: Sequence[Placed]) -> list[tuple[str, ...]]:
    """Return the table of layouts as text: a row per measure, with its name and a cell per variant."""
    surveys, failures = list({variant.label: variant.survey for variant in found}.values()), deciding_burst(found)
    first = surveys[0]

    def row(name: str, cell: Callable[[Survey], str] = lambda _: "") -> tuple[str, ...]:
        return (name, *map(cell, surveys))

    def burst_row(name: str, size: int, cell: Callable[[BurstRisk], str]) -> tuple[str, ...]:
        return row(name, lambda survey: "-" if (risk := survey.burst_of(size)) is None else cell(risk))

    rows = [
        row("with full disks (estimated)"),
        row("  cost per usable TB and year, USD", _cost),
        row("  usable TB", lambda survey: format_quantity(_short(survey.usable_tb), "")),
        row("  usable share of raw capacity", lambda survey: _percent(survey.usable_ratio)),
        row("  fill when a server is full", lambda survey: _percent(survey.max_fill_ratio)),
        row("at the fill of the dataset", lambda survey: _percent(survey.fill_ratio)),
        row("  chunks", lambda survey: format_quantity(survey.chunks, "")),
    ]
    sizes = {risk.failures for risk in first.bursts[:4]} | ({failures} if failures else set())
    for size in sorted(sizes):
        rows.append(burst_row(f"  P(any loss), {size} {'server fails' if size == 1 else 'servers fail'}", size, _chance))
        if size == failures:
            rows += [
                burst_row(
                    "    expected chunks lost", size, lambda risk: format_quantity(_short(risk.expected_chunks), "")
                ),
                burst_row(
                    "    chunks lost, if any", size, lambda risk: format_quantity(_short(risk.chunks_per_incident), "")
                ),
            ]
    return [
        *rows,
        row("  P(any loss), one rack", lambda survey: _percent(survey.rack_lost.any_loss_ratio)),
        row("  P(any loss), two racks", lambda survey: _percent(survey.two_racks_lost.any_loss_ratio)),
        row("  copysets", lambda survey: format_quantity(survey.copysets, "")),
        row("  scatter width, mean (min to max)", lambda survey: _width(survey.scatter_width)),
        row("  fill of servers, min p10 p50 p90 max", lambda survey: _spread(survey.servers, deciles=True)),
        row("    standard deviation", lambda survey: _percent(survey.servers.sd)),
        row("  fill of racks, min p50 max", lambda survey: _spread(survey.racks)),
        row("  fill of power domains, min p50 max", lambda survey: _spread(survey.power_domains)),
        row("at any fill"),
        row("  chunks or stripes on distinct racks", lambda survey: format_quantity(survey.rack_apart_ratio, "ratio")),
        row(f"  moved if {first.grown.servers} servers join (optimum)", lambda survey: _moved(survey.grown)),
        row(f"  moved if {-first.shrunk.servers} servers leave (optimum)", lambda survey: _moved(survey.shrunk)),
        row("  spare racks, power domains", lambda survey: f"{survey.spare_racks}, {survey.spare_power_domains}"),
    ]


def _cost(survey: Survey) -> str:
    usd = survey.usd_per_usable_tb_year
    return f"{usd:.2f} ± {usd * survey.capacity_margin_ratio:.2f}"


def _moved(movement: Movement) -> str:
    return f"{_percent(movement.moved_ratio)} ({_percent(movement.optimum_ratio)})"


def _spread(spread: Spread, *, deciles: bool = False) -> str:
    middle = (spread.p10, spread.p50, spread.p90) if deciles else (spread.p50,)
    return " ".join(f"{100 * share:.3g}" for share in (spread.minimum, *middle, spread.maximum)) + " %"


def _width(width: tuple[float, int, int]) -> str:
    return f"{width[0]:,.4g} ({width[1]} to {width[2]})"


def _chance(risk: BurstRisk) -> str:
    if risk.counted:
        return _percent(risk.any_loss_ratio)
    return f"{_percent(risk.any_loss_ratio)} ({_percent(risk.low)} to {_percent(risk.high)})"


def _percent(share: float) -> str:
    return f"{100 * share:.3g} %"


def _short(value: float) -> float:
    return float(f"{value:.4g}")
