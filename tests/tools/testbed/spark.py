"""A real standalone Spark: the master and the driver on the hub, and a worker on each host.

The phase of the master's check of its workers is not controlled, so a measurement can differ by up to
``worker_timeout_s``.
"""

import os
import random
import time
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, ClassVar

from tests.tools.testbed.hdfs import JDK_VARIABLE
from tests.tools.testbed.lab import HUB, Lab, address_of, open_lab
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment

#: The variable that names the folder of Spark, which has ``jars``.
HOME_VARIABLE = "FEITIAN_SPARK"
_MASTER = f"spark://{HUB}:7077"
#: Many virtual machines share few cores. The executors inherit these options.
_JAVA_OPTIONS = "-Xverify:none -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData"
_SETUP_LIMIT_S = 400
#: ``spark.shuffle.io.retryWait``.
_RETRY_WAIT_S = 5
#: The start of the simulated job.
_START_S = 30
#: Spark rejects a network timeout below ``spark.network.timeoutInterval``.
_MINIMUMS = {"workers": 3, "network_timeout_s": 60}


@dataclass(frozen=True)
class SparkExperiment(ServiceExperiment):
    """A job of maps, a shuffle and reduces runs twice. The second time, the last worker crashes silently."""

    system: ClassVar[str] = "spark"
    programs: ClassVar[dict[str, str]] = {}

    workers: int = 3
    #: Of each worker.
    cores: int = 2
    #: Of each of the two stages. A task sleeps for ``task_s``.
    tasks: int = 12
    task_s: int = 10
    map_output_kb: int = 4800
    link_mbit: int = 10
    #: From the start of the job.
    crash_at_s: int = 30
    #: ``spark.worker.timeout`` and ``spark.network.timeout``.
    worker_timeout_s: int = 60
    network_timeout_s: int = 120

    def __post_init__(self) -> None:
        for name, value in asdict(self).items():
            minimum = _MINIMUMS.get(name, 1)
            if type(value) is not int or value < minimum:
                raise ValueError(f"{name}: expected a whole number of at least {minimum}; found {value!r}")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> SparkExperiment:
        """The crash alternates between the first wave of reduces and the last wave of maps."""
        workers = rng.choice((3, 4))
        cores = rng.choice((1, 2, 3))
        waves = rng.choice((2, 3))
        task_s = rng.randint(7, 12)
        return cls(
            workers=workers,
            cores=cores,
            tasks=workers * cores * waves,
            task_s=task_s,
            map_output_kb=rng.randrange(2000, 8001, 500),
            link_mbit=rng.choice((10, 20, 40)),
            crash_at_s=round((waves - number % 2 + rng.uniform(0.4, 0.9)) * task_s),
            worker_timeout_s=rng.choice((20, 40, 60)),
            network_timeout_s=rng.choice((60, 75, 90)),
        )

    @classmethod
    def list_missing(cls) -> list[str]:
        missing = []
        if not Path(os.environ.get(JDK_VARIABLE, ""), "bin", "javac").is_file():
            missing.append(f"a JDK 8 in the folder ${JDK_VARIABLE}")
        if _find_core_jar() is None:
            missing.append(f"Spark 3.5 in the folder ${HOME_VARIABLE}")
        return missing

    @property
    def duration_s(self) -> int:
        """An upper bound on the time of a job: all work on one worker, and all timeouts."""
        compute_s = 2 * self.tasks * self.task_s / self.cores
        transfer_s = self.tasks * self.map_output_kb * 8 / (1000 * self.link_mbit)
        return round(compute_s + transfer_s) + 2 * self.worker_timeout_s + 5 * self.network_timeout_s

    def build_scenario(self, name: str) -> dict[str, Any]:
        """The hubs stand for the lab's hub: they offer no core to tasks, and only they have the memory of the driver."""
        memory_disk = {"capacity": "2TB", "read_bandwidth": "2GB/s", "write_bandwidth": "2GB/s", "seek": "20us"}
        worker = {"cores": self.cores + 1, "memory": "64GiB", "nic": f"{self.link_mbit}Mbit/s"}
        timeout = f"{self.worker_timeout_s}s"
        tasks = {
            "map": self._describe_stage() | {"output": {"bytes": f"{self.map_output_kb}kB"}},
            "reduce": self._describe_stage() | {"after": "map"},
        }
        job = {"name": "shuffle", "tasks": tasks}
        return {
            "extends": "spark",
            "name": name,
            "question": f"How long does a Spark job take on {self.workers} workers, and how long if one crashes?",
            "duration": f"{_START_S + self.duration_s}s",
            "cluster": {
                "racks": self.workers,
                "machines_per_rack": 4,
                "machine": {"disks": 1, "disk": memory_disk | {"sync_latency": "0s", "half_duplex": False}},
                "machines": [
                    {"name": "hub", "per_rack": 3, "machine": {"cores": 1, "memory": "128GiB"}},
                    {"name": "worker", "machine": worker},
                ],
                "network": {"kind": "tree", "stall_timeout": f"{2 * self.network_timeout_s + _RETRY_WAIT_S}s"},
            },
            "fuxi": {
                "resources": {"reserved_cores": 1},
                "application_master": {"memory": "100GiB"},
                "heartbeat": {"every": f"{self.worker_timeout_s / 4:g}s", "timeout": timeout, "scan": timeout},
            },
            "load": [{"kind": "fuxi-jobs", "start": f"{_START_S}s", "clients": 1, "limit": 1, "jobs": [job]}],
        }

    def _describe_stage(self) -> dict[str, Any]:
        return {"instances": self.tasks, "time": f"{self.task_s}s", "resources": {"cpu": 1}}

    def list_observables(self) -> list[Observable]:
        metric = "fuxi.job_completion_s.max"
        target = {"machine": f"r{self.workers - 1}/m3"}
        crash = {"kind": "machine-loss", "at": f"{_START_S + self.crash_at_s}s", "target": target}
        return [
            Observable("healthy", "time of a healthy job", metric),
            Observable("crash", "time of a job with a crashed worker", metric, {"faults": [crash]}),
        ]

    def measure(self) -> Measurement:
        with open_lab(self.workers, 2 * self.duration_s + _SETUP_LIMIT_S) as lab:
            self._start_servers(lab)
            (lab.folder / "warm-up").touch()
            _wait_for_job(lab, "warm-up")
            for host in range(self.workers):
                lab.shape(host, self.link_mbit)
            (lab.folder / "healthy").touch()
            healthy_s = _wait_for_job(lab, "healthy")
            (lab.folder / "crash").touch()
            time.sleep(self.crash_at_s)
            lab.unplug(self.workers - 1)
            lab.kill(f"worker{self.workers - 1}")
            crash_s = _wait_for_job(lab, "crash")
        jar = _find_core_jar()
        assert jar is not None, "Spark has run"
        return Measurement(f"Spark {jar.stem.rpartition('-')[2]}", {"healthy": [healthy_s], "crash": [crash_s]})

    def _start_servers(self, lab: Lab) -> None:
        """Start the master, the workers and the driver, and wait for the executors."""
        timeout = f"-Dspark.worker.timeout={self.worker_timeout_s}"
        source = Path(__file__).with_name("SparkJob.java")
        _start_java(lab, "javac", ["-proc:none", "-d", ".", str(source)], program="javac")
        _start_java(lab, "master", [timeout, "org.apache.spark.deploy.master.Master"])
        lab.wait_until(lambda: "ALIVE" in lab.read_log("master"))
        for host in range(self.workers):
            options = ["--cores", str(self.cores), "--memory", "1g", "--work-dir", f"{lab.folder}/worker{host}", _MASTER]
            _start_java(lab, f"worker{host}", [timeout, "org.apache.spark.deploy.worker.Worker", *options], host=host)
        lab.wait_for_exit("javac")
        settings = {
            "master": _MASTER,
            "app.name": "shuffle",
            "ui.enabled": "false",
            "executor.extraClassPath": lab.folder,
            "network.timeout": f"{self.network_timeout_s}s",
            # The maps write zeros.
            "shuffle.compress": "false",
            # With so few workers, each has enough of the input to be preferred.
            "shuffle.reduceLocality.enabled": "false",
        }
        properties = [f"-Dspark.{name}={value}" for name, value in settings.items()]
        numbers = (self.tasks, self.task_s * 1000, self.map_output_kb * 1000)
        _start_java(lab, "driver", [*properties, "SparkJob", *map(str, numbers)])
        # The driver has a block manager too.
        lab.wait_until(lambda: lab.read_log("driver").count("Registering block manager") > self.workers)


def _find_core_jar() -> Path | None:
    return next(Path(os.environ.get(HOME_VARIABLE, ""), "jars").glob("spark-core_2.12-*.jar"), None)


def _start_java(lab: Lab, name: str, arguments: list[str], *, host: int | None = None, program: str = "java") -> None:
    home = os.environ[HOME_VARIABLE]
    address = HUB if host is None else address_of(host)
    variables = [
        f"SPARK_HOME={home}",
        "SPARK_SCALA_VERSION=2.12",
        f"SPARK_LOCAL_IP={address}",
        f"SPARK_LOCAL_HOSTNAME={address}",
        f"JAVA_TOOL_OPTIONS={_JAVA_OPTIONS} -Xmx600m -Djava.io.tmpdir={lab.folder}",
    ]
    binary = Path(os.environ[JDK_VARIABLE], "bin", program)
    lab.start(name, ["env", *variables, str(binary), "-cp", f"{lab.folder}:{home}/jars/*", *arguments], host)


def _wait_for_job(lab: Lab, name: str) -> float:
    """Return the time of a job in seconds, once it has ended."""
    marker = f"FINISHED {name} "
    lab.wait_until(lambda: marker in lab.read_log("driver"))
    return float(lab.read_log("driver").partition(marker)[2].split()[0])
