"""Figure ``recovery`` of a study: the states of the systems, Pangu's repair and the workloads' throughput, by variant."""

from dataclasses import replace

from feitian_sim.experiments.answer.withheld import COPY_TIMES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.experiments.studies.request import read_plan_entry
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.report.data.curves import trace_repair
from feitian_sim.report.data.run_data import read_timeline
from feitian_sim.report.data.variants import Variants
from feitian_sim.report.figures.drawing.builder import Drawing, Layout, Omitted
from feitian_sim.report.figures.drawing.spans import STRIP_PANEL, add_strips, list_strips, measure_strips_in
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.time_plot import Span
from feitian_sim.report.figures.run.repair import is_pangu_called
from feitian_sim.report.figures.study import overlays

#: The height of a panel of lines, and the height that the time axis takes from the panels, in inches.
_PANEL_IN = 1.15
_AXIS_IN = 0.3


@overlays.with_few_variants
def draw(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """Draw the states of each variant's run 0, degraded chunks, repair traffic and each workload's throughput.

    As for a run, Pangu's panels are here only if the scenario is about Pangu.
    """
    shortfalls = [shortfall for point in variants.shown for shortfall in variants.read_shortfalls(point)]
    shows_pangu = _is_about_pangu(variants) and find_shortfall(shortfalls, *REPAIR_TIMES, *COPY_TIMES) is None
    panels = _collect_repair(variants) if shows_pangu else {}
    if not panels and not variants.timeline.triggers:
        return Omitted("there was no fault, operation, rollout or surge")
    throughputs = {}
    if not find_shortfall(shortfalls, *THROUGHPUTS) and not any(shortfall.load for shortfall in shortfalls):
        throughputs = overlays.collect_throughput(variants)
        taken = (STRIP_PANEL, *panels)
        panels |= {f"throughput of {load}" if load in taken else load: curves for load, curves in throughputs.items()}
    strips = _collect_strips(variants)
    if not strips and not panels:
        return Omitted("no system changed its state, and no throughput is reported")
    names = layout.select([STRIP_PANEL, *panels] if strips else list(panels))
    builder = layout.create_builder(len(names), _PANEL_IN + _AXIS_IN / len(names))
    overlays.prepare_overlay(builder, variants)
    with paper_style():
        if strips and STRIP_PANEL in names:
            panel = add_strips(builder, overlays.scale_time(variants), strips)
            builder.heighten(panel, measure_strips_in(strips) - _PANEL_IN)
            if len(names) == 1 and any(strip.style for strip in strips):
                # No panel of lines names the colours of the variants.
                for point in variants.shown:
                    builder.mark_series(variants.format_values(point), variants.get_style(point))
        overlays.draw_step_panels(builder, variants, {name: panels[name] for name in names if name in panels})
    caption = "How the systems reacted in each variant" + (", and what the workloads got." if throughputs else ".")
    caption += variants.describe_runs()
    return overlays.finish_over_time(builder, variants, "recovery", "Recovery of each variant", caption)


def _is_about_pangu(variants: Variants) -> bool:
    """Whether a workload calls Pangu, or a variant gives it a dataset."""
    runs = (run for point in variants.shown for run in variants.open_runs(point))
    return bool(read_plan_entry(variants.folder, "has_dataset")) or any(map(is_pangu_called, runs))


def _collect_repair(variants: Variants) -> dict[str, overlays.StepCurves]:
    """Return the panels of degraded chunks and of repair traffic, unless they are zero in all variants."""
    degraded = {
        point: curves
        for point in variants.shown
        if (curves := [run.missing["chunks"] for run in variants.read_runs(point) if run.missing])
    }
    if not any(series.largest for runs in degraded.values() for series in runs):
        return {}
    panels: dict[str, overlays.StepCurves] = {"chunks": ("chunks degraded", "", degraded)}
    repairs = {point: list(map(trace_repair, variants.open_runs(point))) for point in degraded}
    if any(series.largest for runs in repairs.values() for series in runs):
        panels["repair"] = ("repair traffic", "B/s", repairs)
    return panels


def _collect_strips(variants: Variants) -> list[Span]:
    """Return the states of run 0, with a row for each state and variant. A state that is equal in all has one row."""
    by_state: dict[str, dict[Point, list[Span]]] = {}
    shown = variants.shown
    for point in shown:
        run = next(variants.open_runs(point))
        for strip in list_strips(read_timeline(run), run.duration_s):
            by_state.setdefault(strip.label, {}).setdefault(point, []).append(strip)
    strips = []
    for state, by_point in by_state.items():
        first = next(iter(by_point.values()))
        if all(by_point.get(point) == first for point in shown):
            strips += first
            continue
        for point, own in by_point.items():
            label = f"{state} ({variants.format_values(point)})"
            strips += [replace(strip, label=label, state=state, style=variants.get_style(point)) for strip in own]
    return strips
