"""Small runs of the batched model with client requests."""

import json
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import RunResult, build

SEEK_S, MIB_S = 0.0127, (1 << 20) / 150e6
TWELVE = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 1, "disk": "hdd-constant"}}
ONE_DISK = {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 1, "disk": {"queue_gain": 1, "constant_time": True}}}
ONE_CHUNK = {"replicas": 1, "dataset": {"bytes": "64MiB"}}


def reads(rate: float, size: Any = "1MiB", arrival: str = "poisson", **more: Any) -> dict[str, Any]:
    return {"kind": "read", "read_size": size, "arrival": {"kind": arrival, "rate": f"{rate}/s"}, **more}


def loaded(load: list[Any], pangu: dict[str, Any] | None = None, **more: Any) -> Any:
    pangu = {"model": "batched", "dataset": {"bytes": "24GiB"}, **(pangu or {})}
    given = {"name": "t", "duration": "300s", "cluster": TWELVE, "pangu": pangu, "load": load, **more}
    return load_text(json.dumps(given), Path())


def run(load: list[Any], pangu: dict[str, Any] | None = None, **more: Any) -> RunResult:
    return build(loaded(load, pangu, **more)).run()


def count(ran: RunResult, above_s: float = -1, **values: Any) -> float:
    bins = ran.tables.select_after_warmup("pangu.operation_bin", **values)
    return float(bins["count"][bins["latency_s"] > above_s].sum())


def mean_s(ran: RunResult, **values: Any) -> float:
    bins = ran.tables.select_after_warmup("pangu.operation_bin", ok=True, **values)
    return float(np.average(bins["latency_s"], weights=bins["count"]))
