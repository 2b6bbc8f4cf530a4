"""Figure ``machine-use``: utilisation of CPU cores, memory, GPUs, disks and NIC, by kind of machine."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.metric import Column, Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, compute_median_over_runs, hold_latest
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import CYCLE, paper_style
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import PERCENT

#: Panels: the sample columns that are summed, and the machine's capacity column that they are divided by.
_PARTS: Mapping[str, tuple[tuple[str, ...], str, float]] = frozendict(
    {
        "cores": (("cores",), "cores", 1.0),
        "memory": (("memory_bytes",), "memory_bytes", 1.0),
        "GPUs": (("gpus",), "gpus", 1.0),
        "disk space": (("disk_bytes",), "disk_bytes", 1.0),
        # A NIC is full duplex.
        "NIC": (("nic_sent_bytes_per_s", "nic_received_bytes_per_s"), "nic_bytes_per_s", 2.0),
    }
)
#: Maximum number of kinds with their own line; the remaining, rarest kinds share one more line.
_MAX_KINDS = 6
_OTHERS = "others"


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a panel for each resource, with a line for the overall utilisation of each kind of machine."""
    runs = [run for run in data.runs if run.columns("hardware.machine_use")]
    if not runs:
        return Omitted("the use of machines was not sampled: cluster.sample_machines names none")
    kinds = _label_machine_kinds(runs[0])
    shares = {part: [_trace_utilisation(run, kinds, *columns) for run in runs] for part, columns in _PARTS.items()}
    shown = {part: found for part, found in shares.items() if any(of_run for of_run in found)}
    times_s = np.unique(np.concatenate([run.columns("hardware.machine_use")["time_s"] for run in runs]))
    names = list(dict.fromkeys(kinds.values()))
    builder = FigureBuilder([1.25] * len(shown), width_in)
    with paper_style():
        for part, found in shown.items():
            panel = builder.add_panel(part.replace(" ", "-"), choose_time_scale(data), PERCENT, f"utilisation of {part}")
            largest = 0.0
            for place, name in enumerate(names):
                sampled = [of_run[name] for of_run in found if name in of_run]
                if sampled:
                    series = compute_median_over_runs(
                        times_s, [hold_latest(times, values, times_s) for times, values in sampled]
                    )
                    largest = max(largest, series.largest)
                    panel.draw_line(name or "machines", series, CYCLE[place])
            panel.axes.set_ylim(0, 100 * max(0.02, 1.08 * largest))
    draw_timeline(builder, data)
    return builder.finish("machine-use", "Utilisation by kind of machine", _format_caption(data))


def _label_machine_kinds(run: Tables) -> dict[str, str]:
    """Map each sampled machine to its kind's legend label, commonest kind first; rare kinds become "others"."""
    kinds = run.lookup("hardware.machine_installed", "machine", "machine_kind")
    sampled = dict.fromkeys(run.columns("hardware.machine_use")["machine"].astype(str).tolist())
    kind_by_machine = {machine: kinds[machine] for machine in sampled}
    counts = {kind: list(kind_by_machine.values()).count(kind) for kind in dict.fromkeys(kind_by_machine.values())}
    order = sorted(counts, key=lambda kind: -counts[kind])
    shown = order if len(order) <= _MAX_KINDS + 1 else order[:_MAX_KINDS]
    named = {machine: kind if kind in shown else _OTHERS for machine, kind in kind_by_machine.items()}
    return dict(sorted(named.items(), key=lambda item: (*shown, _OTHERS).index(item[1])))


def _trace_utilisation(
    run: Tables, kinds: Mapping[str, str], used: tuple[str, ...], whole: str, times: float
) -> dict[str, tuple[Floats, Floats]]:
    """Return the sample times and overall utilisation of a resource, for each machine kind that has it."""
    samples, capacities = run.columns("hardware.machine_use"), run.lookup("hardware.machine_installed", "machine", whole)
    totals = {
        kind: times * sum(capacities[machine] for machine, machine_kind in kinds.items() if machine_kind == kind)
        for kind in kinds.values()
    }
    sample_kinds = np.array([kinds[machine] for machine in samples["machine"].astype(str).tolist()])
    amounts: Column = np.sum([samples[column] for column in used], axis=0)
    times_s, where = np.unique(samples["time_s"], return_inverse=True)
    return {
        kind: (
            times_s,
            np.bincount(where[sample_kinds == kind], weights=amounts[sample_kinds == kind], minlength=len(times_s))
            / total,
        )
        for kind, total in totals.items()
        if total > 0
    }


def _format_caption(data: RunData) -> str:
    return "Utilisation of all sampled machines of each kind." + format_runs(data)
