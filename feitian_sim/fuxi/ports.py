"""Constants: Fuxi's ports, its role names for fault targets, and its directories in Nuwa."""

from functools import cache

MASTER_PORT = 7100
TUBO_PORT = 7210
WORKER_PORT = 7220
#: First port of application masters; on each machine they are counted up.
FIRST_APPLICATION_PORT = 3_000_000
#: First port of the clients that submit applications.
FIRST_CLIENT_PORT = 4_000_000

MASTER_ROLE = "fuxi.master"
TUBO_ROLE = "fuxi.tubo"
WORKER_ROLE = "fuxi.worker"
APPLICATION_ROLE = "fuxi.jobmaster"

#: In Nuwa: snapshots of jobs. JobMasters write them (:mod:`feitian_sim.fuxi.job.snapshot_file`), the FuxiMaster deletes
#: them.
SNAPSHOTS = "/fuxi/jobs/"
#: In Nuwa: the outcomes of ended applications.
ENDED = "/fuxi/ended/"


def format_tubo_address(machine: str) -> str:
    """The address of a machine's Tubo."""
    return f"tcp://{machine}:{TUBO_PORT}"


@cache
def format_workers_address(machine: str) -> str:
    """The address of a machine's worker runtime."""
    return f"tcp://{machine}:{WORKER_PORT}"


#: The kinds of load that submit jobs.
JOB_KINDS = ("fuxi-jobs", "fuxi-trace")
#: What the timeline calls the attempts that :func:`~feitian_sim.fuxi.job.attempts.mark_reruns` marks.
RERUNS_STATE = "task reruns"
