"""Flows of the oracle: finish times, CPU time, and the incremental solver against a full solve for each event."""

import csv
import gzip
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from time import process_time
from typing import Any

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.flows import rates
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.scenario.load import list_data_dirs
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts, ratio

FOLDER = "flow-oracle"
CLUSTER = {
    "racks": 25,
    "machines_per_rack": 40,
    "machine": {"disks": 1, "nic": "10Gbit/s"},
    # The oracle's flows have no latency.
    "network": {"kind": "tree", "uplink": "100Gbit/s", "latency": {"nic": "0s", "rack": "0s"}},
}


def lines() -> Iterator[Line]:
    """Nothing where the oracle is absent."""
    folder = next((path / FOLDER for path in list_data_dirs(()) if (path / FOLDER).is_dir()), None)
    if folder is None:
        yield Line("flows: the oracle is absent", 0, "", "set FEITIAN_DATA")
        return
    # On a shared server, heavy5k takes about 650.
    for name, rounds, aim, peer in (("light", 5, 40, "SimGrid"), ("heavy5k", 3, 750, "")):
        each, finished = cost(folder, name, rounds)
        yield Line(
            f"oracle {name}: a flow",
            each,
            "x",
            TIMEOUT + "; SimGrid in C++ takes 20" * bool(peer),
            at_most=aim,
            peer=peer,
        )
        worst_s = largest_difference(folder, name, finished)
        yield Line(f"oracle {name}: largest difference", worst_s, "s", "SimGrid, DSLab, brute force", at_most=1e-6)
    for name, rounds in (("light", 3), ("heavy5k", 1)):
        times = ratio(partial(_replay_s, folder, name, whole=True), partial(_replay_s, folder, name), rounds)
        yield Line(f"oracle {name}: incremental", times, "x", "a full solve for each event")
    each, _ = cost(folder, "heavy", 1)
    yield Line("oracle heavy, a flow of 20,000 in 1 s", each, "x", f"{TIMEOUT}; SimGrid did not finish", at_most=3430)


def cost(folder: Path, name: str, rounds: int) -> tuple[float, dict[str, float]]:
    """Stock SimPy timeouts for each flow, and when each flow finished."""
    finished: dict[str, float] = {}

    def each_s() -> float:
        nonlocal finished
        spent_s, finished = replay(folder, name)
        return spent_s / len(finished)

    return in_timeouts(each_s, rounds), finished


def _replay_s(folder: Path, name: str, *, whole: bool = False) -> float:
    return replay(folder, name, whole=whole)[0]


@set_compile_mode("always")
def load_solver() -> None:
    """Switch this process to the compiled solver, by running one flow."""
    sim = Simulation(seed=1)
    center = DataCenter(sim, ClusterConfig.model_validate(CLUSTER))
    source, target = center.machines[:2]
    center.network.transfer(source, target, 1 << 30, owner=sim.owner("flow"), on_done=id, on_fail=lambda *_: None)
    sim.run()


def replay(folder: Path, name: str, *, maximum: int | None = None, whole: bool = False) -> tuple[float, dict[str, float]]:
    """Seconds of CPU time, and when each flow finished."""
    load_solver()
    sim = Simulation(seed=1)
    center = DataCenter(sim, ClusterConfig.model_validate(CLUSTER))
    finished: dict[str, float] = {}
    owner = sim.owner("flows")

    def start(row: dict[str, str]) -> None:
        source, target = center.machines[int(row["src"])], center.machines[int(row["dst"])]
        center.network.transfer(
            source,
            target,
            int(row["bytes"]),
            owner=owner,
            on_done=lambda _: finished.__setitem__(row["id"], sim.now / 1e9),
            on_fail=lambda *_: None,
        )

    for row in table(folder / f"flows_{name}.csv.gz")[:maximum]:
        sim.call_at(round(float(row["start_s"]) * 1e9), start, row)
    update = rates.update
    if whole:
        rates.update = _always_whole(update)
    try:
        started = process_time()
        sim.run()
        return process_time() - started, finished
    finally:
        rates.update = update


def _always_whole(update: Any) -> Any:
    def solve_all(net: Any, order: Any, started: Any, ended: Any, _: bool, relist: bool, now_ns: int) -> Any:
        return update(net, order, started, ended, True, relist, now_ns)

    return solve_all


def largest_difference(folder: Path, name: str, finished: dict[str, float]) -> float:
    """Of a finish time, to the published one; infinite when one is missing."""
    published = {row["id"]: float(row["finish_s"]) for row in table(folder / f"finish_{name}.csv.gz")}
    if published.keys() != finished.keys():
        return float("inf")
    return max(abs(finished[flow] - when_s) for flow, when_s in published.items())


def table(path: Path) -> list[dict[str, str]]:
    """The rows of a gzipped CSV file."""
    with gzip.open(path, "rt", encoding="utf-8") as text:
        return list(csv.DictReader(text))
