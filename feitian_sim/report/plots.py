"""Python interface to the figures of a run, for notebooks: ``run.plot.recovery()``."""

from __future__ import annotations

from pathlib import Path

from feitian_sim.kernel import ScenarioError
from feitian_sim.report.figure_builder import Drawing, Omitted
from feitian_sim.report.figures import FIGURES
from feitian_sim.report.run_data import RunData
from feitian_sim.report.style import COLUMN_IN, PAGE_IN


class Plots:
    """One method per figure; each returns a matplotlib Figure, which a notebook shows and ``savefig`` writes."""

    def __init__(self, folder: str | Path) -> None:
        self._data = RunData(folder)

    def draw(self, name: str, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """The figure with that name; raises ScenarioError with the reason when the run has no data for it."""
        if name not in FIGURES:
            raise ScenarioError(f"there is no figure {name!r} (figures: {', '.join(FIGURES)})")
        drawn = FIGURES[name](self._data, width_in, baseline)
        if isinstance(drawn, Omitted):
            raise ScenarioError(f"no figure {name!r}: {drawn.reason}")
        return drawn

    def recovery(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Redundancy, repair and clients' throughput on one time axis."""
        return self.draw("recovery", width_in, baseline)

    def throughput(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Clients' throughput by operation."""
        return self.draw("throughput", width_in, baseline)

    def latency(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Latency percentiles over time."""
        return self.draw("latency", width_in, baseline)

    def redundancy(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Chunks by missing replicas over time."""
        return self.draw("redundancy", width_in, baseline)

    def repair(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Repair throughput and queue over time."""
        return self.draw("repair", width_in, baseline)

    def traffic(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Traffic by class of link over time."""
        return self.draw("traffic", width_in, baseline)

    def power(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Power of machines, disks and switches over time."""
        return self.draw("power", width_in, baseline)

    def disk_use(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Disk utilisation of each machine at the start and end of the run."""
        return self.draw("disk-use", width_in, baseline)

    def machine_use(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Utilisation of CPU cores, memory, GPUs, disk space and NIC over time, by kind of machine."""
        return self.draw("machine-use", width_in, baseline)

    def flows(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Distribution of flow completion times."""
        return self.draw("flows", width_in, baseline)

    def resources(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Resources requested, granted and used over time."""
        return self.draw("resources", width_in, baseline)

    def job_queue(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Numbers of waiting and running jobs and task instances over time."""
        return self.draw("job-queue", width_in, baseline)

    def completion(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Distributions of job completion time and slowdown."""
        return self.draw("completion", width_in, baseline)

    def job_gantt(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Gantt chart of the job with the most failed and backup attempts."""
        return self.draw("job-gantt", width_in, baseline)

    def job_dag(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """The tasks of the largest job with the critical path."""
        return self.draw("job-dag", width_in, baseline)

    def quota(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Shares of quota groups over time."""
        return self.draw("quota", width_in, baseline)

    def decisions(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Latency and rate of the FuxiMaster's decisions."""
        return self.draw("decisions", width_in, baseline)

    def service(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Requests to services, their latency, and the partitions over time."""
        return self.draw("service", width_in, baseline)

    def tables(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """OTS operation rates, latency and partition counts over time."""
        return self.draw("tables", width_in, baseline)

    def objects(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """OSS operation rates, latency and stored bytes over time."""
        return self.draw("objects", width_in, baseline)

    def instances(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """ECS host use, capacity sold, VM outages and rejected VM requests over time."""
        return self.draw("instances", width_in, baseline)

    def migrations(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Pre-copy rounds, duration and downtime of live migrations."""
        return self.draw("migrations", width_in, baseline)

    def databases(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Transaction rate, commit latency and read-replica lag of databases, over time."""
        return self.draw("databases", width_in, baseline)

    def pages(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Page rate, page latency and serving instances of web applications, over time."""
        return self.draw("pages", width_in, baseline)

    def layers(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """What the first fault did in each layer of the platform, from the hardware up to users."""
        return self.draw("layers", width_in, baseline)

    def queries(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """How long statements of ODPS take, and the queries that run and wait, over time."""
        return self.draw("queries", width_in, baseline)

    def waiting(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Tail distribution of the time that requests wait for a CPU core."""
        return self.draw("waiting", width_in, baseline)

    def coordination(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Rate and latency of Nuwa's clients over time."""
        return self.draw("coordination", width_in, baseline)

    def rollout(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Versions by module over time, and the impact on users."""
        return self.draw("rollout", width_in, baseline)

    def alarms(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Alarms by rule over time, and the faults that happened."""
        return self.draw("alarms", width_in, baseline)

    def detection(self, width_in: float = PAGE_IN, baseline: bool = True) -> Drawing:
        """Recall, precision, time to detect and false alarms for each kind of fault."""
        return self.draw("detection", width_in, baseline)

    def attempts(self, width_in: float = COLUMN_IN, baseline: bool = True) -> Drawing:
        """Attack attempts of a compromised machine, by rejection reason."""
        return self.draw("attempts", width_in, baseline)
