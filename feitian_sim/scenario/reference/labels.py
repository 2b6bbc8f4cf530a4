"""Explains the labels of the screens and the terms of the field.

Fixed labels and terms are in ``terms.yaml``. The other labels are derived from what the systems declare.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cache
from itertools import chain
from pathlib import Path

from ruamel.yaml import YAML

from feitian_sim.hardware.resources import RESOURCE_TYPES
from feitian_sim.runtime.load_limits import LOAD_LIMITS, Wait
from feitian_sim.scenario.design_rows import ANY_UNIT, DESIGN_ROWS, LEVELS, name_unit
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import Explanation, explain
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: The workload or the kind in a label such as "workload latency (readers), p99".
_KIND = re.compile(r" \(.*?\)")
_SEPARATOR = re.compile(r"[:,] | (during) (?:the )?| (since the first fault or operation)", re.IGNORECASE)
#: What the table of designs adds to a label: a limit in parentheses, and the name of what fails.
_LIMIT = re.compile(r" \([^()]*\)$")
_NAMED_FAILURE = re.compile(rf"(?<=the failure of )(?:{'|'.join(LEVELS).replace('_', ' ')}) [^,]+$")
_UTILISATION = "a row of a table of utilisation"
#: What the utilisation of a resource is, by its kind of meter.
_METERS = {
    "work": "The share of the capacity of this resource that was in use.",
    "slots": "The share of these slots that requests held. A request keeps its slot while it waits for other resources.",
    "queue": "The share of the time in which requests waited for this resource.",
}


@dataclass(frozen=True, slots=True)
class Term:
    """An entry of the glossary."""

    name: str
    meaning: str
    #: Other names for it, and well-known relatives.
    synonyms: tuple[str, ...]
    #: Related keys and metrics.
    see: tuple[str, ...]


@cache
def read_glossary() -> Mapping[str, tuple[Term, ...]]:
    """Return the terms by the title of their section."""
    sections = YAML(typ="safe").load(Path(__file__).with_name("terms.yaml").read_text(encoding="utf-8"))
    return {
        title: tuple(
            Term(name, entry["meaning"], tuple(entry.get("synonyms", ())), tuple(entry.get("see", ())))
            for name, entry in entries.items()
        )
        for title, entries in sections.items()
    }


def explain_label(text: str) -> tuple[Explanation, ...]:
    """Return every meaning of a label, a term or a synonym; none if it is unknown. Case and a plural s are ignored."""
    if found := _index_labels().get(_normalize(text)):
        return tuple(found)
    if found := _index_labels().get(_normalize(_NAMED_FAILURE.sub(f"a {ANY_UNIT}", _LIMIT.sub("", text)))):
        return tuple(found)
    if found := _index_labels().get(_normalize(_KIND.sub("", text))):
        return tuple(found)
    # A composed label, such as "p99 during repair" or "Pangu: repair, total time", has the meanings of its parts.
    parts = [part for part in _SEPARATOR.split(text) if part]
    meanings = [_index_labels().get(_normalize(part), []) for part in parts]
    if len(parts) > 1 and meanings[0]:
        return tuple(dict.fromkeys(chain.from_iterable(meanings)))
    return ()


def _normalize(text: str) -> str:
    words = " ".join(text.casefold().replace("-", " ").split())
    # The s of a short word belongs to an abbreviation, such as ECS.
    return words.removesuffix("s") if len(words) > len("ECS") else words


@cache
def _index_labels() -> Mapping[str, list[Explanation]]:
    index: dict[str, list[Explanation]] = {}
    for name, explanation in (*_list_terms(), *_list_summary_rows(), *_list_design_rows(), *_list_resources()):
        meanings = index.setdefault(_normalize(name), [])
        if explanation not in meanings:
            meanings.append(explanation)
    # The rows that a scenario asks for have the labels of their metrics.
    declared = set(index)
    metrics = build_metric_table()
    for metric in metrics:
        for name in metric.list_value_names():
            label = metrics.label(name)
            if _normalize(label) not in declared:
                explanation = Explanation(
                    label, f"the label of the metric {name}", metric.unit, "", "", metric.definition
                )
                index.setdefault(_normalize(label), []).append(explanation)
    return index


def _list_terms() -> Iterator[tuple[str, Explanation]]:
    titles = {system.title.partition(" (")[0]: system.title for system in SUBSYSTEMS if system.title}
    for section, terms in read_glossary().items():
        for term in terms:
            lines = [term.meaning]
            if term.synonyms:
                lines.append(f"Synonyms and relatives: {', '.join(term.synonyms)}.")
            if term.see:
                lines.append(f"See also: {', '.join(term.see)}.")
            explanation = Explanation(term.name, f"a term of the glossary ({section})", "", "", "", "\n  ".join(lines))
            for name in (term.name, titles.get(term.name, term.name), *term.synonyms):
                yield name, explanation


def _list_summary_rows() -> Iterator[tuple[str, Explanation]]:
    for system in SUBSYSTEMS:
        for row in system.summary:
            kind = f"a row of the Summary, under {system.title}; the metric {row.metric}"
            yield row.label, replace(explain(row.metric), key=row.label, type=kind)


def _list_design_rows() -> Iterator[tuple[str, Explanation]]:
    for row in DESIGN_ROWS.values():
        kind = f"the row {row.name} of `feitian assess`"
        for label in dict.fromkeys(name_unit(row.label, level) for level in (ANY_UNIT, *LEVELS)):
            yield label, Explanation(label, kind, row.unit, "", "", row.definition)


def _list_resources() -> Iterator[tuple[str, Explanation]]:
    for resource in (*RESOURCE_TYPES, *(resource for system in SUBSYSTEMS for resource in system.resources)):
        label = resource.plural or resource.label
        meaning = f"{_METERS[resource.meter]}\n  See also: {resource.key}."
        yield label, Explanation(label, _UTILISATION, "", "", "", meaning)
    for limit in (*LOAD_LIMITS, *(limit for system in SUBSYSTEMS for limit in system.load_limits)):
        if isinstance(limit, Wait):
            meaning = f"A limit that held requests back, as a share {limit.phrase}.\n  See also: {', '.join(limit.keys)}."
            yield limit.label, Explanation(limit.label, _UTILISATION, "", "", "", meaning)
