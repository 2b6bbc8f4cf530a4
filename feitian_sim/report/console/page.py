"""Builds the console page: the JSON document with all its data, and the HTML file that embeds it."""

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass, replace
from importlib.resources import files
from math import inf
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.experiments.answer.answer import MAX_SEGMENTS, Answer
from feitian_sim.experiments.answer.triggers import Window, list_fault_windows, name_role_fault
from feitian_sim.experiments.results.confinement import join_child, open_output_file, write_file
from feitian_sim.experiments.results.original_pages import set_aside_pages
from feitian_sim.experiments.results.ownership import CONSOLE_FILE
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.store import StagedFolder, wrap_os_errors
from feitian_sim.kernel.measures.request_bins import list_binned_kinds
from feitian_sim.kernel.measures.tables import count_rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.kernel.shell import format_command
from feitian_sim.report.console.annotations import annotate_run
from feitian_sim.report.console.fact_tables import downsample_facts, pack_facts, select_rows_between
from feitian_sim.report.console.leaders import trace_leaders
from feitian_sim.report.console.packing import TICKS_PER_S, Packer
from feitian_sim.report.data.curves import Curves, build_curves
from feitian_sim.report.data.machine_views import STATES, View, build_views
from feitian_sim.report.data.run_data import RunData, read_timeline
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun
from feitian_sim.report.formats.charts import read_chart_library, read_chart_style

#: Maximum number of facts in a page, and maximum size of their block. Within both, it opens in a few seconds.
MAX_FACTS = 1_500_000
MAX_BLOCK_BYTES = 18_000_000
#: A run with more facts gets a console only from ``feitian explore``, because writing it takes seconds.
MAX_FACTS_BY_DEFAULT = 250_000
_SCRIPTS = ("words", "columns", "facts", "address", "racks", "timebar", "plots", "list", "story", "gate", "main")


@dataclass(frozen=True, slots=True)
class Written:
    """The path of a generated console page, and the notices to show to the user."""

    path: Path
    notices: tuple[str, ...]


def write_page(run: StoredRun, output: Path | None = None, from_s: float = 0.0, to_s: float = inf) -> Written:
    """Write the console page of a run, by default into its results folder.

    The page lists the facts from ``from_s`` to ``to_s``. Raises ScenarioError for times outside the run, and
    EnvironmentFailure for a file that cannot be written.
    """
    run.check_span(from_s, to_s)
    found = build_document(run, from_s, to_s)
    path = output or join_child(run.results.directory, f"console-{run.number}.html" if run.number else CONSOLE_FILE)
    if path.absolute().parent == run.results.directory.absolute():
        with wrap_os_errors(path.parent):
            set_aside_pages(run.results.directory)
    with open_output_file(path) as file:
        file.write(render_html(found).encode())
    return Written(path, tuple(found["notices"]))


def write_default_page(folder: Path) -> list[Path]:
    """Write the console of run 0 into the results folder of a run, and return its path.

    Return no path if the study was interrupted, has no finished run, or run 0 has too many facts. Raises
    EnvironmentFailure or OSError.
    """
    results = Results(folder)
    if results.interrupted or not results.run_folders:
        return []
    if sum(map(count_rows, results.run_folders[0].glob("facts/*.parquet"))) > MAX_FACTS_BY_DEFAULT:
        return []
    return [write_file(folder, CONSOLE_FILE, render_html(build_document(StoredRun(folder))))]


def render_html(found: dict[str, Any] | None) -> str:
    """Return the HTML with styles, scripts and data inlined. If ``found`` is None, the page fetches its data."""
    static = files(__package__) / "static"
    theme = files("feitian_sim.report.formats") / "templates" / "theme.css"

    def concatenate_files(*names: str) -> str:
        return "\n".join(static.joinpath(name).read_text(encoding="utf-8") for name in names)

    parts = {
        "style": theme.read_text(encoding="utf-8") + read_chart_style() + concatenate_files("console.css"),
        "library": read_chart_library(),
        "script": concatenate_files(*(f"{name}.js" for name in _SCRIPTS)),
        # Escape "<", so that no text of a run can close the enclosing element.
        "document": json.dumps(found, separators=(",", ":"), allow_nan=False).replace("<", "\\u003c"),
    }
    return concatenate_files("console.html").format_map(parts)


def build_document(
    run: StoredRun, from_s: float = 0.0, to_s: float = inf, more_views: Sequence[View] = ()
) -> dict[str, Any]:
    """Everything that the page shows of a run, as JSON data."""
    views = [*build_views(run), *more_views]
    data = RunData(run.results.directory)
    answer = _read_answer(run, data)
    listed = annotate_run(run, answer)
    wanted = select_rows_between(listed, from_s, to_s)
    wanted_count = sum(map(len, wanted.values()))
    count = min(wanted_count, MAX_FACTS)
    while True:
        packer = Packer()
        kept = downsample_facts(listed, wanted, count)
        packed = {"views": [_pack_view(view, packer) for view in views], "facts": pack_facts(listed, kept, packer)}
        block = packer.block()
        if len(block) <= MAX_BLOCK_BYTES or count <= MAX_FACTS // 100:
            break
        count = int(0.9 * count * MAX_BLOCK_BYTES / len(block))
    notices = []
    if run.results.interrupted:
        notices.append("The experiment was interrupted. This run of it is complete.")
    if (runs := len(run.results.digests)) > 1:
        command = f"feitian explore . --run {(run.number + 1) % runs}"
        notices.append(f"This is run {run.number} of {runs:,}. For another, in the results folder: {command}")
    if list_binned_kinds(run.facts):
        notices.append(
            "The batched model records latency histograms, not single requests. The plots of requests show means over "
            "sampling intervals, and no request can be listed or traced."
        )
    if from_s > 0 or to_s < run.duration_s:
        span = f"{format_seconds(from_s)} to {format_seconds(min(to_s, run.duration_s))}"
        notices.append(f"The list and the stories have the events from {span}.")
    cut = [kind for kind in wanted if len(kept[kind]) < len(wanted[kind])]
    if cut:
        notices.append(
            f"The list and the stories have {sum(map(len, kept.values())):,} of {wanted_count:,} events: of "
            f"{', '.join(cut)} only a part, failures and slow requests first. Racks and plots are made of all. For all "
            "events of a shorter time, add --from and --to to feitian explore."
        )
    return _build_overview(run, data, answer.timeline.cuts_s) | packed | {"notices": notices, "block": block}


def _describe_fault(fault: Window) -> list[object]:
    """Return the kind, the target, the start and the end of a fault, and its name if it was aimed at a role."""
    names = [name_role_fault(fault.kind, fault.role)] if fault.role else []
    return [fault.kind, fault.target, _round_to_tick(fault.start_s), _round_to_tick(fault.end_s), *names]


def _read_answer(run: StoredRun, data: RunData) -> Answer:
    """Return findings with the timeline of this run. Those of the folder are about its first run."""
    # Building a timeline imports every system, so the stored one is preferred.
    if run.number == 0 and data.answer.timeline.segments:
        return data.answer
    return replace(data.answer, timeline=read_timeline(run.tables), decisions=(), duration_s=run.duration_s)


def _build_overview(run: StoredRun, data: RunData, cuts_s: Sequence[float]) -> dict[str, Any]:
    faults = list_fault_windows(run.tables, run.duration_s)
    is_alone = len(run.results.digests) == 1
    folder = run.results.directory
    if folder.suffix == ".partial":
        # A study writes its pages before its folder gets the final name.
        folder = folder.with_name(StagedFolder.derive_final_name(folder))
    why_command = ["feitian", "why", Path(_from_here(folder)), *(["--run", str(run.number)] if run.number else [])]
    return {
        "name": data.name,
        "question": data.question,
        "seed": data.seed,
        "run": "" if is_alone else " ".join([*run.finished_run.variant, f"run {run.finished_run.number}"]),
        "digest": run.finished_run.digest,
        "expectations": _list_expectations(run),
        "why": format_command(*why_command),
        "duration": _round_to_tick(run.duration_s),
        "machines": list(run.machines),
        "zones": list(run.zones.items()),
        "servers": len(run.servers),
        "roles": {role: [run.machines[name] for name in names] for role, names in run.roles.items()},
        "leaders": [
            {"name": name, "changes": [[_round_to_tick(time_s), machine] for time_s, machine in changes]}
            for name, changes in trace_leaders(run).items()
        ],
        "faults": [_describe_fault(fault) for fault in faults],
        "cuts": [_round_to_tick(time_s) for time_s in cuts_s[1:]] if len(cuts_s) <= MAX_SEGMENTS else [],
        "alarms": _list_alarms(run),
        "plots": [_plot(curves) for curves in build_curves(run)],
    }


def _list_expectations(run: StoredRun) -> list[dict[str, Any]]:
    """Return the results of the expectations for this run's variant. Each covers all runs of the variant."""
    summary = run.results.document
    for point in summary.get("points", ()):
        if {f"{key}={value}" for key, value in point["axes"].items()} == set(run.finished_run.variant):
            summary = point
    return [
        {"text": expectation["text"], "held": expectation["ok"], "runs": expectation["runs"]}
        for expectation in summary.get("expectations", ())
    ]


def _round_to_tick(time_s: float) -> float:
    """Round a time to the resolution of the packed columns."""
    return round(time_s * TICKS_PER_S) / TICKS_PER_S


def _from_here(path: Path) -> str:
    relative = os.path.relpath(path)
    return str(path.absolute()) if relative.startswith("..") else relative


def _list_alarms(run: StoredRun) -> list[list[Any]]:
    """Return the rule, subject, start and end of each alarm. The end is None if the alarm is still firing."""
    try:
        resolved = run.list_rows("shennong.alarm_resolved", "time_s", "rule", "subject", "fired_s")
        fired = run.list_rows("shennong.alarm_fired", "time_s", "rule", "subject", "fired_s")
    except NotRecorded:
        return []
    ends = {row[1:]: _round_to_tick(row[0]) for row in resolved}
    return [[row[1], row[2], _round_to_tick(row[0]), ends.get(row[1:])] for row in fired]


def _pack_view(view: View, packer: Packer) -> dict[str, Any]:
    choices = []
    for label, changes in view.choices.items():
        # Samples share their times.
        times_s, which = np.unique(changes.times_s, return_inverse=True)
        choices.append(
            {
                "label": label,
                "maximum": int(changes.values.max(initial=0)),
                "places": packer.pack_integers(changes.places),
                "instants": packer.pack_seconds(times_s),
                "which": packer.pack_integers(which),
                "values": packer.pack_integers(changes.values),
            }
        )
    texts = {name: getattr(view, name) for name in ("id", "title", "about", "unit", "note")}
    return texts | {"categories": [category._asdict() for category in view.categories], "choices": choices}


def _plot(curves: Curves) -> dict[str, Any]:
    def round_values(values: Any) -> list[float | None]:
        is_shown = np.isfinite(values) & ((values > 0) | (not curves.is_log))
        return [float(f"{value:.7g}") if shown else None for value, shown in zip(values, is_shown, strict=True)]

    tones = {state.label: state.tone for state in STATES}
    return {
        "title": curves.title,
        "unit": curves.unit,
        "isLog": curves.is_log,
        "times": np.round(curves.times_s, 6).tolist(),
        "series": [
            {"label": label, "tone": tones.get(label), "values": round_values(values)}
            for label, values in curves.values.items()
        ],
    }
