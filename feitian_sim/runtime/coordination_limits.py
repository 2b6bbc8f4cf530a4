"""What limits the requests to Nuwa, for the utilisation of a run."""

from feitian_sim.runtime.load_limits import Wait
from feitian_sim.runtime.measured_run import MeasuredRun


def _measure_lock_waits(run: MeasuredRun) -> float:
    # A client also waits for a free lock, while Nuwa records the request: only locks that are mostly held limit.
    held = run.tables.select_after_warmup("nuwa.lock_held")
    if not held or not len(held["lock"]):
        return 0.0
    held_s = float((held["time_s"] - held["start_s"]).sum())
    waited_s = float(held["waited_s"].sum())
    span_s = float(held["time_s"].max() - held["start_s"].min())
    return held_s / len(set(held["lock"])) / span_s if waited_s > held_s > 0 else 0.0


LOAD_LIMITS = (Wait("Nuwa locks", ("load.lock.locks", "load.lock.hold"), _measure_lock_waits, "of the time held"),)
