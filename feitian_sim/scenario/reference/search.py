"""Searches the names and descriptions that ``explain`` knows."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.invariants import list_invariants
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import format_text, list_described_keys
from feitian_sim.scenario.reference.glossary import CHOICES, ROLES, collect_fact_kinds
from feitian_sim.scenario.subsystems import GAUGES
from feitian_sim.shennong.metric_catalogue import METRICS

#: The length of an excerpt in characters, and the most that precedes the word found.
_EXCERPT, _LEAD = 90, 40


@dataclass(frozen=True, slots=True)
class Entry:
    """A name that ``explain`` accepts, what kind of thing it is, and its description."""

    name: str
    kind: str
    meaning: str


def list_entries() -> Iterator[Entry]:
    """Yield every role, metric, key, policy, table of facts, gauge and invariant."""
    yield from (Entry(name, "role", text) for name, text in ROLES.items())
    yield from (
        Entry(metric.id, "metric", format_text(f"{metric.label}: {metric.definition}")) for metric in build_metric_table()
    )
    yield from (Entry(row.name, "metric", format_text(f"{row.label}: {row.definition}")) for row in DESIGN_ROWS.values())
    yield from (Entry(key, "key", text) for key, text in list_described_keys())
    for table in CHOICES.values():
        yield from (Entry(name, "policy", format_text(policy.__doc__)) for name, policy in table.items())
    yield from (Entry(name, "facts", format_text(what.__doc__)) for name, what in collect_fact_kinds().items())
    yield from (Entry(name, "gauge", gauge.definition) for gauges in (METRICS, GAUGES) for name, gauge in gauges.items())
    yield from (Entry(item.name, "invariant", item.claim) for item in list_invariants())


def search(query: str, among: Iterable[Entry]) -> list[Entry]:
    """Return the entries that have all words of ``query``, best first, each with an excerpt as its meaning.

    Case is ignored, and a word also matches longer words that start with it. Matches in the name rank first, those in
    short names before those in long ones. Matches in the description rank by how early they occur. Scenarios come last.
    """
    words = [re.compile(rf"(?<![^\W_]){word}", re.IGNORECASE) for word in re.findall(r"[^\W_]+", query)]
    ranked = []
    for entry in among:
        if words and all(word.search(f"{entry.name} {entry.meaning}") for word in words):
            in_name = sum(bool(word.search(entry.name)) for word in words)
            start = min((found.start() for word in words if (found := word.search(entry.meaning))), default=0)
            rank = (entry.kind == "scenario", -in_name, len(re.split(r"[._/-]", entry.name)) if in_name else start)
            ranked.append((rank, Entry(entry.name, entry.kind, _shorten(entry.meaning, 0 if in_name else start))))
    return [entry for _, entry in sorted(ranked, key=lambda pair: pair[0])]


def _shorten(text: str, around: int) -> str:
    if around > _LEAD and len(text) > _EXCERPT:
        text = "..." + text[text.rfind(" ", 0, around - _LEAD // 2) + 1 :]
    return text if len(text) <= _EXCERPT else text[:_EXCERPT].rpartition(" ")[0] + "..."
