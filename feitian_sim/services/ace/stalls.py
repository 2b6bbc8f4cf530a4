"""Applications that had no healthy instance at the end of a run, and why."""

from collections.abc import Iterator

from feitian_sim.kernel import SECOND, Stalled, compute_stall_cutoff_s
from feitian_sim.kernel.measures.metric import Tables, select_rows


def find_stalls(tables: Tables) -> Iterator[Stalled]:
    """Yield the applications that have had no healthy instance for a long time."""
    requested, before_s = tables.columns("ace.instance_requested"), compute_stall_cutoff_s(tables)
    for name in dict.fromkeys(requested["application"].tolist()) if requested else ():
        sampled = select_rows(tables.columns("ace.sampled"), application=name)
        if not sampled or not len(sampled["time_s"]):
            continue
        serving = sampled["time_s"][sampled["healthy"] > 0].tolist()
        last_s = serving[-1] if serving else float(select_rows(requested, application=name)["time_s"][0])
        present = sampled["time_s"] == sampled["time_s"][-1]
        is_wanted = bool((sampled["starting"][present] + sampled["unhealthy"][present]).any())
        if is_wanted and last_s < before_s:
            rejected = select_rows(tables.columns("ace.instance_rejected"), application=name)
            has_served = tables.count("ace.instance_serving", application=name)
            reason = "its instances do not pass their health checks" if has_served else "no instance of it has started"
            if rejected and len(rejected["text"]) and not has_served:
                reason = str(rejected["text"][-1])
            yield Stalled("ace", f"application ({name})", 1, round(last_s * SECOND), reason)
