"""A real Slurm: the same parallel jobs under strict FCFS, the default backfill cycle and a short one.

The default cycle is 30 s. With so few jobs, a single decision to backfill moves the mean, and the phase of the real
cycle is not controlled.
"""

import math
import os
import random
import socket
import statistics
import time
from dataclasses import asdict, dataclass
from typing import Any, ClassVar, NamedTuple

from tests.tools.testbed.lab import HUB, Lab, open_lab, run
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment

_SETUP_LIMIT_S = 180
#: The time that cancelled jobs get to report their end.
_CANCEL_WAIT_S = 3
_FIRST_PORT = 7000
_PORTS_PER_CLUSTER = 100
#: The shares of the cluster that a job may request.
_JOB_SHARES = (1 / 16, 1 / 16, 1 / 8, 1 / 8, 1 / 4, 1 / 4, 3 / 8, 1 / 2, 3 / 4, 1)
_MIN_RUN_S = 5


class Job(NamedTuple):
    cores: int
    run_s: int
    #: Slurm's time limits are whole minutes.
    limit_minutes: int


@dataclass(frozen=True)
class SlurmExperiment(ServiceExperiment):
    """Jobs that sleep, submitted at a fixed interval to three equal clusters at once."""

    system: ClassVar[str] = "slurm"
    programs: ClassVar[dict[str, str]] = {
        "slurmctld": "slurmctld",
        "slurmd": "slurmd",
        "sbatch": "slurm-client",
        "munged": "munge",
    }
    #: The scenario draws nothing.
    runs: ClassVar[int] = 1

    nodes: int = 4
    #: Of each node.
    cores: int = 4
    jobs: int = 24
    submit_every_s: int = 4
    max_run_s: int = 50
    #: Selects the sizes, run times and limits of the jobs.
    job_seed: int = 1
    #: ``bf_interval`` and ``bf_resolution`` of the third cluster.
    short_cycle_s: int = 1

    def __post_init__(self) -> None:
        for name, value in asdict(self).items():
            minimum = _MIN_RUN_S if name == "max_run_s" else 1
            if type(value) is not int or value < minimum:
                raise ValueError(f"{name}: expected a whole number of at least {minimum}; found {value!r}")
        if self.nodes >= _PORTS_PER_CLUSTER:
            raise ValueError(f"nodes: expected fewer than {_PORTS_PER_CLUSTER}; found {self.nodes}")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> SlurmExperiment:
        jobs = rng.randint(20, 30)
        return cls(
            nodes=rng.randint(3, 8),
            cores=rng.choice((2, 4, 8)),
            jobs=jobs,
            submit_every_s=rng.randint(2, 6),
            # About six minutes for all jobs.
            max_run_s=1300 // jobs,
            job_seed=rng.randint(1, 9999),
            short_cycle_s=rng.choice((1, 2, 5)),
        )

    def list_jobs(self) -> list[Job]:
        """Return the jobs in the order of submission. Users request 1.2 to 4 times the run time."""
        rng = random.Random(self.job_seed)
        jobs = []
        for _ in range(self.jobs):
            cores = math.ceil(rng.choice(_JOB_SHARES) * self.nodes * self.cores)
            run_s = rng.randint(_MIN_RUN_S, self.max_run_s)
            jobs.append(Job(cores, run_s, limit_minutes=math.ceil(run_s * rng.uniform(1.2, 4) / 60)))
        return jobs

    @property
    def duration_s(self) -> int:
        """An upper bound on the time of all jobs."""
        return self.jobs * (self.submit_every_s + self.max_run_s)

    def build_scenario(self, name: str) -> dict[str, Any]:
        jobs = []
        for job in self.list_jobs():
            task = {
                "instances": job.cores,
                "gang": True,
                "time": f"{job.run_s}s",
                "requested_time": f"{job.limit_minutes}m",
                "resources": {"cpu": 1},
            }
            jobs.append({"name": "job", "tasks": {"sleep": task}})
        arrival = {"kind": "constant", "rate": f"{3600 / self.submit_every_s:g}/h"}
        return {
            "extends": "slurm",
            "name": name,
            "question": f"How long do {self.jobs} parallel jobs wait for {self.nodes * self.cores} cores under Slurm?",
            "duration": f"{self.duration_s}s",
            "cluster": {"racks": 1, "machines_per_rack": self.nodes, "machine": {"cores": self.cores}},
            "fuxi": {"model": "batched"},
            "load": [{"kind": "fuxi-jobs", "arrival": arrival, "limit": self.jobs, "order": "round-robin", "jobs": jobs}],
        }

    def list_observables(self) -> list[Observable]:
        metric = "fuxi.job_wait_s.mean"
        short_cycle = {"fuxi.schedule.backfill_every": f"{self.short_cycle_s}s"}
        return [
            Observable("fcfs", "mean wait under FCFS", metric, {"fuxi.schedule.backfill": "none"}),
            Observable("backfill", "mean wait under default backfill", metric),
            Observable("short-cycle", "mean wait with a short cycle", metric, short_cycle),
        ]

    def measure(self) -> Measurement:
        schedulers = {
            "fcfs": "SchedulerType=sched/builtin",
            "backfill": "SchedulerType=sched/backfill",
            "short-cycle": f"SchedulerParameters=bf_interval={self.short_cycle_s},bf_resolution={self.short_cycle_s}",
        }
        with open_lab(0, self.duration_s + _SETUP_LIMIT_S) as lab:
            _start_munge(lab)
            clusters = [
                _Cluster(lab, self, name=name, scheduler=scheduler, port=_FIRST_PORT + number * _PORTS_PER_CLUSTER)
                for number, (name, scheduler) in enumerate(schedulers.items())
            ]
            lab.wait_until(lambda: all(cluster.is_idle() for cluster in clusters))
            try:
                self._submit_jobs(clusters)
                lab.wait_until(lambda: all(len(cluster.list_waits_s()) == self.jobs for cluster in clusters))
            finally:
                # Jobs are not in the process groups that the lab stops.
                for cluster in clusters:
                    cluster.call("scancel", "--partition=all")
                time.sleep(_CANCEL_WAIT_S)
            version = clusters[0].call("sinfo", "--version").split()[-1]
            samples = {cluster.name: [statistics.fmean(cluster.list_waits_s())] for cluster in clusters}
        return Measurement(f"Slurm {version}", samples)

    def _submit_jobs(self, clusters: list[_Cluster]) -> None:
        started_s = time.monotonic()
        for number, job in enumerate(self.list_jobs()):
            time.sleep(max(0.0, started_s + number * self.submit_every_s - time.monotonic()))
            for cluster in clusters:
                cluster.submit(job)


def _start_munge(lab: Lab) -> None:
    """Start Slurm's authentication service, with a key for this experiment."""
    lab.folder.chmod(0o755)
    key = lab.folder / "munge.key"
    key.touch(mode=0o600)
    key.write_bytes(os.urandom(128))
    files = [f"--{kind}-file={lab.folder}/munge.{kind}" for kind in ("key", "pid", "seed")]
    lab.start("munged", ["munged", "--foreground", "--force", f"--socket={lab.folder}/munge", *files])
    lab.wait_until((lab.folder / "munge").exists)


class _Cluster:
    """A controller on ``port`` and its nodes on the next ports, all on the hub. ``scheduler``: a line of slurm.conf."""

    def __init__(self, lab: Lab, experiment: SlurmExperiment, *, name: str, scheduler: str, port: int) -> None:
        self.name = name
        self._nodes = experiment.nodes
        self._folder = lab.folder / name
        self._folder.mkdir()
        self._starts = self._folder / "starts"
        self._starts.touch()
        # Jobs inherit this. With sbatch's --export, each would first spend seconds in a login shell.
        self._environment = ("env", "-i", f"PATH={os.environ['PATH']}", f"SLURM_CONF={self._folder}/slurm.conf")
        host = socket.gethostname()
        lines = [
            f"ClusterName={name}",
            f"SlurmctldHost={host}({HUB})",
            f"SlurmctldPort={port}",
            "SlurmUser=root",
            f"AuthInfo=socket={lab.folder}/munge",
            f"StateSaveLocation={self._folder}/state",
            f"SlurmdSpoolDir={self._folder}/spool-%n",
            f"SlurmctldPidFile={self._folder}/controller.pid",
            f"SlurmdPidFile={self._folder}/%n.pid",
            "ProctrackType=proctrack/pgid",
            "TaskPlugin=task/none",
            "MpiDefault=none",
            "MailProg=/bin/true",
            "SlurmdParameters=config_overrides",
            "SelectType=select/cons_tres",
            "SelectTypeParameters=CR_CPU",
            scheduler,
            f"NodeName=DEFAULT CPUs={experiment.cores}",
            *(
                f"NodeName=n{node} NodeHostname={host} NodeAddr={HUB} Port={port + 1 + node}"
                for node in range(self._nodes)
            ),
            "PartitionName=all Nodes=ALL Default=YES State=UP",
        ]
        (self._folder / "slurm.conf").write_text("\n".join(lines) + "\n")
        # No cgroup is used, but the plugin for version 2 would need systemd.
        (self._folder / "cgroup.conf").write_text("CgroupPlugin=cgroup/v1\n")
        lab.start(name, [*self._environment, "slurmctld", "-D"])
        lab.wait_until(lambda: "Running as primary controller" in lab.read_log(name))
        for node in range(self._nodes):
            lab.start(f"{name}-{node}", [*self._environment, "slurmd", "-D", "-N", f"n{node}"])

    def call(self, *command: str, script: str | None = None) -> str:
        return run(*self._environment, *command, script=script)

    def is_idle(self) -> bool:
        return self.call("sinfo", "--noheader", "--format=%t %D").split() == ["idle", str(self._nodes)]

    def submit(self, job: Job) -> None:
        self.call(
            "sbatch",
            f"--ntasks={job.cores}",
            f"--time={job.limit_minutes}",
            "--output=/dev/null",
            f"--chdir={self._folder}",
            script=f"#!/bin/sh\necho {time.time()} $(date +%s.%N) >> {self._starts}\nexec sleep {job.run_s}\n",
        )

    def list_waits_s(self) -> list[float]:
        """Return the wait of each job that has started."""
        rows = map(str.split, self._starts.read_text().splitlines())
        return [float(started_s) - float(submitted_s) for submitted_s, started_s in rows]
