"""Runs of small Fuxi scenarios in memory, in either model."""

import json
from pathlib import Path
from typing import Any

from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import RunResult, build

MODELS = ("explicit", "batched")
NO_OVERHEADS = ("fuxi.application_master.start=0s", "fuxi.tubo.process_start=0s", "fuxi.tubo.kill=0s")


def task(instances: int, time: object, cpu: float = 1, **keys: Any) -> dict[str, Any]:
    return {"instances": instances, "time": time, "resources": {"cpu": cpu, "memory": "100MB"}, **keys}


def job(name: str, at: str, tasks: dict[str, Any], count: int = 1, **keys: Any) -> dict[str, Any]:
    """A load that submits ``count`` jobs at once; the first is called ``NAME.j-0``."""
    pace = {"start": at, "clients": count, "limit": count}
    return {"kind": "fuxi-jobs", "name": name, **pace, "jobs": [{"name": "j", "tasks": tasks, **keys}]}


def write(folder: Path, loads: list[Any], machines: tuple[int, int] = (1, 4), cores: int = 8, **keys: Any) -> Path:
    """Write a scenario with (racks, machines per rack) ``machines``."""
    cluster = {"racks": machines[0], "machines_per_rack": machines[1], "machine": {"cores": cores, "memory": "1TiB"}}
    scenario = {"name": "jobs", "duration": "20m", "sample_every": "1m", "cluster": cluster, "fuxi": {"masters": 1}}
    path = folder / "jobs.yaml"
    path.write_text(json.dumps(scenario | {"load": loads} | keys), encoding="utf-8")
    return path


def simulate(path: Path, model: str, *settings: str) -> RunResult:
    return build(load(path, (f"fuxi.model={model}", *settings))).run()


def completions_s(result: RunResult) -> dict[str, float]:
    """The completion time of each job that has ended."""
    return result.tables.lookup("fuxi.app_ended", "app", "ran_s")


def starts_s(result: RunResult) -> dict[str, float]:
    """The time at which each job's first instance started."""
    return result.tables.lookup("fuxi.job_launched", "job", "time_s")
