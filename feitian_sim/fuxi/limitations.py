"""The limitations of Fuxi's models that a run can detect (:mod:`feitian_sim.runtime.limitations`)."""

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.runtime.limitations import BUSY, Limitation, weigh_delay
from feitian_sim.runtime.measured_run import MeasuredRun

_COMPLETION = "fuxi.job_completion_s.* fuxi.makespan_s"
#: Round trips that a small job makes one after the other, as an order of magnitude.
_ROUND_TRIPS = 50


def _uses_known_run_times(run: MeasuredRun) -> bool:
    fairness = run.create_policy("fuxi.schedule.fairness")
    return fairness is not None and fairness.uses_run_times


def _weigh_zones(run: MeasuredRun, job_s: float) -> float:
    return weigh_delay(_ROUND_TRIPS * run.zone_round_trip_s, job_s) + run.get_utilization("zone_link")


def _estimate_master_share(run: MeasuredRun) -> float:
    fuxi, loads = run.get_config(FuxiConfig), [load for load in run.scenario.load if load.kind == "fuxi-jobs"]
    if all(getattr(choice.job, "is_rigid", False) for load in loads for choice in load.jobs):
        return 0.0
    # Little's law, over the time from the first submission to the last end.
    job_s = run.get_value("fuxi.job_completion_s.mean") * run.get_value("fuxi.jobs_submitted_count")
    jobs = job_s / (run.get_value("fuxi.makespan_s") or run.duration_s)
    millicores = sum(kind.count * fuxi.resources.compute_capacity(kind.machine)[0] for kind in run.scenario.cluster.kinds)
    limit = max(fuxi.master_unit[0], fuxi.schedule.master_share * millicores)
    return float(min(jobs * fuxi.master_unit[0], limit) / max(1, millicores))


LIMITATIONS = (
    Limitation(
        "zone-placement",
        f"{_COMPLETION} odps.statement_s.*",
        "real jobs may be faster: the scheduler does not try to keep a job in one zone",
        lambda run: len(run.scenario.cluster.zone_names) > 1 and run.get_value("hardware.cross_zone_bytes") > 0,
        factor=_weigh_zones,
    ),
    Limitation(
        "job-masters",
        f"{_COMPLETION} fuxi.job_wait_s.* fuxi.quota_wait_s* fuxi.attempts_preempted_count",
        "each job has a master process, and these take many of the cores. For a scheduler without them, such as "
        "Slurm, see fuxi.application_master",
        lambda run: run.get_value("fuxi.jobs_submitted_count") > 0,
        factor=lambda run, _: 1 / max(0.1, 1 - _estimate_master_share(run)),
    ),
    Limitation(
        "retry-delay",
        _COMPLETION,
        "failed work is retried at once. If your scheduler waits first, set fuxi.jobs.backoff",
        lambda run: (
            run.get_value("fuxi.attempts_failed_count") > run.get_value("fuxi.attempts_count") / 4
            and not run.get_config(FuxiConfig).jobs.backoff
        ),
        factor=10,
    ),
    Limitation(
        "interference",
        _COMPLETION,
        "real jobs would have more slow workers: busy workers do not slow each other unless you set cluster.variation",
        lambda run: (
            run.scenario.cluster.variation is None
            and run.get_value("fuxi.backups_count") > 0
            and run.get_value("fuxi.cpu_used_ratio") > BUSY
        ),
        factor=1.5,
    ),
    Limitation(
        "grant-order",
        "fuxi.job_completion_s.max fuxi.job_wait_s.max",
        "the slowest job varies widely between runs when jobs queue and machines fail: use more runs",
        lambda run: (
            run.scenario.runs == 1
            and run.get_value("fuxi.job_wait_s.max") > BUSY * run.get_value("fuxi.job_completion_s.p50")
            and run.get_value("hardware.machine_crashes_count") > 0
        ),
        factor=1.5,
    ),
    Limitation(
        "known-run-times",
        f"{_COMPLETION} fuxi.job_*slowdown_ratio.* fuxi.job_wait_s.*",
        "a real scheduler would gain less from this policy: here it knows how long tasks take",
        _uses_known_run_times,
        factor=1.5,
    ),
    Limitation(
        "colocation",
        "fuxi.request_latency_s.* ots.*latency_s.* oss.*latency_s.* rds.*_latency_s.* ace.page_latency_s.* "
        "pangu.*_latency_s.*",
        "real latency would be higher: jobs keep the cores busy, but do not delay requests here",
        lambda run: run.get_value("fuxi.jobs_submitted_count") > 0 and run.get_value("fuxi.cpu_used_ratio") > BUSY,
    ),
)
