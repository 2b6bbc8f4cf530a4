"""The report of ``feitian plan --find``: the value that was found, and every candidate that was tried."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.planning.find import Find
from feitian_sim.experiments.planning.requirements import Result
from feitian_sim.experiments.results.reader import Results
from feitian_sim.report.intervals import format_estimate
from feitian_sim.report.kinds.sweep import draw_figures, read_finished
from feitian_sim.report.model import Priority, Report, Row, Table, Text

#: ``find.json``, or an object in it.
_Part = Mapping[str, Any]


def build_report(folder: Path) -> Report:
    """Return the report of a search. Raises EnvironmentFailure if it is unfinished or damaged."""
    document = read_finished(folder, Find.document_file)
    results = Results(folder)
    table = _tabulate_candidates(document)
    return Report(
        title=f"{results.name}: search",
        question=results.document.get("question") or "",
        sections=[
            Text(sentences=list(_describe_answer(document)), priority=Priority.ANSWER, metrics=table.metrics),
            table,
            Text(sentences=list(_explain_results(document)), priority=Priority.OPTIONAL),
        ],
        draw=partial(draw_figures, Find.name, folder),
    )


def _describe_answer(document: _Part) -> Iterator[str]:
    key = document["key"]
    span = " to ".join(document["range"])
    candidates = {candidate["value"]: candidate for candidate in document["candidates"]}
    deciding = candidates[document["neighbour"] or document["nearest"]]
    reason = _explain_miss(deciding, document["binding"])
    if document["value"] is None:
        yield f"No value of {key} from {span} was found to meet the requirements."
        yield f"The nearest is {deciding['value']}, where {reason}."
    else:
        yield f"The {document['goal']} {key} from {span} that meets the requirements is {document['value']}."
        if document["neighbour"]:
            yield f"At {deciding['value']}, {reason}."
        else:
            yield "That is the end of the range, so values beyond it may meet them too."
    for requirement in document["non_monotonic"]:
        yield f'"{requirement}" does not change steadily with {key}, so the range was scanned.'


def _explain_miss(candidate: _Part, requirement: str) -> str:
    if candidate["error"]:
        return "the scenario cannot be run"
    check = next(check for check in candidate["requirements"] if check["text"] == requirement)
    if check["value"] is None:
        return f'"{requirement}" could not be measured'
    verb = "may be missed" if check["result"] == Result.UNCERTAIN else "is missed"
    text = f'"{requirement}" {verb} with {format_estimate(check["value"], check["interval"], check["unit"])}'
    return f"{text}, because {check['note']}" if check.get("note") else text


def _tabulate_candidates(document: _Part) -> Table:
    candidates = document["candidates"]
    nearest = next(candidate for candidate in candidates if candidate["value"] == document["nearest"])
    requirements = nearest["requirements"]
    rows = []
    for candidate in candidates:
        cells = [candidate["value"], str(candidate["runs"])]
        for index, check in enumerate(candidate["requirements"]):
            if check["value"] is None:
                cells.append("-")
                continue
            # The values near the answer matter most, so they choose the unit.
            scaled_to = [nearest["requirements"][index]["value"]]
            if not any(scaled_to):
                scaled_to = [other["requirements"][index]["value"] for other in candidates]
            text = format_estimate(check["value"], check["interval"], check["unit"], scaled_to=scaled_to)
            is_marked = len(requirements) > 1 and check["result"] != Result.MET
            cells.append(f"{check['result']}: {text}" if is_marked else text)
        cells.append("cannot be run" if candidate["error"] else candidate["result"])
        rows.append(Row(cells, [check["metric"] for check in requirements]))
    legend = []
    if any(check["interval"] for candidate in candidates for check in candidate["requirements"]):
        legend.append("Values are means, with their 95 % confidence intervals.")
    if any(candidate["result"] == Result.UNCERTAIN for candidate in candidates):
        legend.append("A requirement is met only if the whole interval and every run meet it.")
    return Table(
        columns=[document["key"], "runs", *(check["text"] for check in requirements), "result"],
        rows=rows,
        numeric=range(1, len(requirements) + 2),
        legend=" ".join(legend),
    )


def _explain_results(document: _Part) -> Iterator[str]:
    """Yield the reason for each result that is worse than its interval suggests."""
    for candidate in document["candidates"]:
        for check in candidate["requirements"]:
            if check.get("note"):
                yield f'At {candidate["value"]}, "{check["text"]}" is {check["result"]}, because {check["note"]}.'
