"""``feitian place``: compares the data layouts of placement policies without a simulation."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table, quantity

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.place import Placed
    from feitian_sim.pangu.survey.bursts import BurstRisk
    from feitian_sim.pangu.survey.measures import Movement, Spread
    from feitian_sim.pangu.survey.survey import Survey


@click.command("place", short_help="Compare the layouts of placement policies, without simulating.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--set", "settings", multiple=True, metavar="KEY=A,B,...",
              help="Policies to compare: pangu.placement=random,copyset; or set one key. Repeatable.")  # fmt: skip
@click.option("--vary", "varied", multiple=True, metavar="KEY=A,B,...", help="The same as --set with several values.")
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
def place_command(
    file: Path, settings: tuple[str, ...], varied: tuple[str, ...], seed: int | None, data: Path | None, as_json: bool
) -> ExitCode:
    """Place the dataset of FILE with each placement policy (from its sweep or the options) and compare the layouts.

    The output names the cheapest and the safest policy. The table shows usable capacity and cost with full disks, and the
    data moved when the cluster grows. For the actual dataset size, it shows balance, copysets, and expected losses when
    servers or racks fail. Nothing is simulated; `feitian explain pangu.burst_loss_ratio` explains a number. The exit code
    is 4 when some policies could not place the dataset.
    """
    from feitian_sim.experiments.studies.place import ineffective_axes, placed
    from feitian_sim.experiments.studies.study import axes_of
    from feitian_sim.kernel import ScenarioError
    from feitian_sim.scenario import load
    from feitian_sim.scenario.source.overrides import split_axes

    overrides, axes = split_axes((*settings, *varied))
    folders = (data,) if data else ()
    if not axes:
        try:
            axes = axes_of(load(file, overrides, seed, None, folders), {})
        except ScenarioError as error:
            if "nothing to vary" not in str(error):
                raise
    found, failed = placed(file, overrides, axes, seed, folders)
    for warning in ineffective_axes(axes):
        click.echo(f"warning: {warning}", err=True)
    for failure in failed:
        click.echo(f"failed: {failure.label}: {failure.reason}", err=True)
    if as_json:
        policies = [_document(variant) for variant in found]
        failures = [{"policy": failure.label, "reason": failure.reason} for failure in failed]
        print_json({"schema_version": 1, "scenario": str(file), "policies": policies, "failed": failures})
    else:
        _print(found)
    return ExitCode.SOME_FAILED if failed else ExitCode.DONE


def _print(found: list[Placed]) -> None:
    from feitian_sim.experiments.studies.place import cheapest, deciding_burst, safest

    by_label = {variant.label: variant.survey for variant in found}
    failures = deciding_burst(found)
    usd = {label: f"{survey.usd_per_usable_tb_year:.2f} USD" for label, survey in by_label.items()}
    click.echo(_answer("Cost per usable TB and year, with full disks", cheapest(found), usd))
    fill = " to ".join(dict.fromkeys(_percent(pick(s.fill_ratio for s in by_label.values())) for pick in (min, max)))
    if failures is None:
        click.echo(f"The disks are {fill} full. No burst size (pangu.survey.bursts) common to all variants loses data.")
    else:
        risks = {label: survey.burst_of(failures) for label, survey in by_label.items()}
        chances = {label: _percent(risk.any_loss_ratio) for label, risk in risks.items() if risk is not None}
        click.echo(_answer(f"P(any loss) when {failures} servers fail, at {fill} fill", safest(found, failures), chances))
    click.echo()
    columns = ("", *by_label)
    print_table(columns, _rows(list(by_label.values()), failures), right=tuple(range(1, len(columns))))
    labels: dict[str, list[str]] = {}
    for variant in found:
        for warning in variant.warnings:
            labels.setdefault(warning, []).append(variant.label)
    for warning, affected in labels.items():
        click.echo(f"warning: {warning}" if len(affected) == len(found) else f"warning: {'; '.join(affected)}: {warning}")


def _answer(question: str, best: list[str], values: dict[str, str]) -> str:
    """Return a sentence that answers ``question`` with the winner, or reports a tie among ``best``."""
    if len(values) == 1:
        return f"{question}: {values[best[0]]}."
    if len(best) == 1:
        return f"{question}: lowest for {best[0]} ({values[best[0]]})."
    span = " to ".join(dict.fromkeys((values[best[0]], values[best[-1]])))
    tied = "no clear difference" if len(best) == len(values) else f"lowest for {', '.join(best)}, which tie"
    return f"{question}: {tied} ({span})."


def _rows(surveys: list[Survey], failures: int | None) -> list[tuple[str, ...]]:
    first = surveys[0]

    def row(name: str, cell: Callable[[Survey], str] = lambda _: "") -> tuple[str, ...]:
        return (name, *map(cell, surveys))

    def burst_row(name: str, size: int, cell: Callable[[BurstRisk], str]) -> tuple[str, ...]:
        return row(name, lambda survey: "-" if (risk := survey.burst_of(size)) is None else cell(risk))

    rows = [
        row("with full disks (estimated)"),
        row("  cost per usable TB and year, USD", _cost),
        row("  usable TB", lambda survey: quantity(_short(survey.usable_tb))),
        row("  usable share of raw capacity", lambda survey: _percent(survey.usable_ratio)),
        row("  fill when a server is full", lambda survey: _percent(survey.max_fill_ratio)),
        row("at the fill of the dataset", lambda survey: _percent(survey.fill_ratio)),
        row("  chunks", lambda survey: quantity(survey.chunks)),
    ]
    sizes = {risk.failures for risk in first.bursts[:4]} | ({failures} if failures else set())
    for size in sorted(sizes):
        rows.append(burst_row(f"  P(any loss), {size} {'server fails' if size == 1 else 'servers fail'}", size, _chance))
        if size == failures:
            rows += [
                burst_row("    expected chunks lost", size, lambda risk: quantity(_short(risk.expected_chunks))),
                burst_row("    chunks lost, if any", size, lambda risk: quantity(_short(risk.chunks_per_incident))),
            ]
    return [
        *rows,
        row("  P(any loss), one rack", lambda survey: _percent(survey.rack_lost.any_loss_ratio)),
        row("  P(any loss), two racks", lambda survey: _percent(survey.two_racks_lost.any_loss_ratio)),
        row("  copysets", lambda survey: quantity(survey.copysets)),
        row("  scatter width, mean (min to max)", lambda survey: _width(survey.scatter_width)),
        row("  fill of servers, min p10 p50 p90 max", lambda survey: _spread(survey.servers, deciles=True)),
        row("    standard deviation", lambda survey: _percent(survey.servers.sd)),
        row("  fill of racks, min p50 max", lambda survey: _spread(survey.racks)),
        row("  fill of power domains, min p50 max", lambda survey: _spread(survey.power_domains)),
        row("at any fill"),
        row("  chunks or stripes on distinct racks", lambda survey: quantity(survey.rack_apart_ratio, "ratio")),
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


def _document(variant: Placed) -> dict[str, Any]:
    from dataclasses import asdict

    return {"policy": variant.label, **asdict(variant.survey), "warnings": list(variant.warnings)}
