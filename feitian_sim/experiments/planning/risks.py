"""Today's risks: whether a cluster survives the loss of a disk, a machine, a rack or a zone, and can rebuild it."""

from __future__ import annotations

from pathlib import Path

from feitian_sim.experiments.planning import purchase
from feitian_sim.experiments.planning.alternatives import format_spread, tighten_spread
from feitian_sim.experiments.planning.document import Risk, Risks
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.scenario import Loaded, load

#: Chunks or stripes of the sample layout. One in 7,000 with too many pieces in a domain is seen with a chance of 95 %.
_SAMPLE_GROUPS = 20_000


def assess_risks(today: Loaded) -> Risks:
    """Return the risks of a cluster as it is, from a sample layout. Raises ScenarioError if it has no dataset."""
    room = purchase.capacity(today, units=0, years=0, sample_groups=_SAMPLE_GROUPS)
    fill_limit = today.scenario.fill_limit
    levels = []
    for name, level in reversed(room.levels.items()):
        risk = Risk(
            level=name,
            lost_ratio=min(1.0, level.one_lost.expected_chunks / room.sample_chunks),
            stops=purchase.list_stopped(level),
            rebuild=level.rebuild,
            rebuilt_fill_ratio=level.rebuilt_fill_ratio,
        )
        levels.append(risk)
    assert today.scenario.pangu is not None
    spread = tighten_spread(today, today.scenario.pangu.scheme)
    is_remedy = any(risk.lost_ratio and risk.level in spread for risk in levels)
    return Risks(
        levels=tuple(levels),
        fill_limit=fill_limit,
        safer_spread=spread if is_remedy else {},
        reason="" if levels else room.reason,
    )


def describe_risks(risks: Risks) -> list[str]:
    """Return sentences on what the loss of one domain of each level does today."""
    if not risks.levels:
        return [f"Today's risks are unknown, since the data cannot be placed: {risks.reason}"]
    sentences = [f"Today, a lost {risk.level} {_describe_risk(risk, risks.fill_limit)}." for risk in risks.levels]
    if risks.safer_spread:
        levels = " or ".join(risk.level for risk in risks.levels if risk.lost_ratio and risk.level in risks.safer_spread)
        sentences.append(
            f"With pangu.spread: {format_spread(risks.safer_spread)}, a lost {levels} would destroy no data."
        )
    return sentences


def _describe_risk(risk: Risk, fill_limit: float) -> str:
    if risk.rebuild == "data is lost":
        return f"DESTROYS DATA: {format_quantity(risk.lost_ratio, 'ratio')} of it, on average"
    effect = f"destroys no data, but stops {' and '.join(risk.stops)}" if risk.stops else "destroys no data"
    if risk.rebuilt_fill_ratio is None:
        return f"{effect}. The placement rule leaves nowhere to rebuild it until it is replaced"
    if risk.rebuild == "no legal place":
        return f"{effect}. For some, the placement rule leaves nowhere to rebuild until they are replaced"
    fill = f"{100 * risk.rebuilt_fill_ratio:.0f} %"
    if risk.rebuild == "no room":
        return f"{effect}. There is NO ROOM to rebuild it"
    if risk.rebuild == "breaks the rule":
        return f"{effect}. There is NO ROOM to rebuild it within the placement rule"
    above = f", above the limit of {100 * fill_limit:.0f} %" if risk.rebuild != "yes" else ""
    return f"{effect}. Rebuilding it fills a disk up to {fill}{above}"


def describe_file_risks(path: Path) -> list[str]:
    """Return sentences on the risks of the scenario in a file, or why they are unknown."""
    try:
        return describe_risks(assess_risks(load(path, lint=False)))
    except ScenarioError as error:
        return [f"Today's risks are unknown: {error}"]
