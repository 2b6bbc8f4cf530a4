"""Latencies of online services: those that the shipped scenarios name, computed without the simulator, and simulated."""

from collections import deque
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt
import pytest

import feitian_sim
from feitian_sim.hardware.disk.models import DISKS
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.units import parse_value
from feitian_sim.scenario import Scenario, load

Floats = npt.NDArray[np.float64]
QUANTILES = {"p50": 0.5, "p99": 0.99, "p999": 0.999}
COUNT = 200_000


def published(scenario: Scenario, **given: Any) -> dict[str, float]:
    """The numbers of a scenario's ``validation:``, in seconds, by metric."""
    assert scenario.validation is not None
    quantities = [quantity for quantity in scenario.validation.quantities if not given or quantity.given == given]
    return {str(quantity.metric): parse_value(quantity.published, "s", quantity.quantity) for quantity in quantities}


def call_ns(scenario: Scenario) -> float:
    """A call with 4 KiB in one direction, from rack to rack, without jitter and without what the server does."""
    kuafu, cluster = scenario.kuafu, scenario.cluster
    latency, nic_ns = cluster.network.latency, 8 * 4096 * SECOND / cluster.machine.nic
    way_ns = 2 * kuafu.socket + kuafu.send_cpu + 2 * latency.nic + 2 * latency.rack + kuafu.cpu_per_message
    return 2 * (way_ns + nic_ns)


# Appends to logs


def appended_s(scenario: Scenario, needed: int) -> Floats:
    """Durations of appends of 4 KiB to a log on an idle cluster: until so many of three replicas have answered.

    The client's proxy has a thread for each message, but its NIC sends one after the other.
    """
    latency, disk = scenario.cluster.network.latency, DISKS["ssd-1tb"]
    commit_ns = disk.seek + 8 * 4096 * SECOND / disk.write_bandwidth + disk.sync_latency
    fixed_ns = call_ns(scenario) + commit_ns
    draws = np.random.default_rng(1)
    jitter_ns = draws.uniform(0, latency.jitter, (COUNT, 3)) + draws.uniform(0, latency.jitter, (COUNT, 3))
    nic_ns = 8 * 4096 * SECOND / scenario.cluster.machine.nic
    return np.sort(fixed_ns + jitter_ns + nic_ns * np.arange(3), axis=1)[:, needed - 1] / SECOND


@pytest.mark.slow
@pytest.mark.parametrize(("acknowledged_by", "needed"), [("all", 3), ("majority", 2)])
def test_an_append_takes_as_long_as_the_order_statistic_of_three_replicas(
    acknowledged_by: str, needed: int, scenarios: Path, tmp_path: Path
) -> None:
    path = scenarios / "pangu" / "log-latency.yaml"
    expected = appended_s(load(path).scenario, needed)
    overrides = {"duration": "45s", "sweep": "{}", "pangu.log_file.acknowledged_by": acknowledged_by}
    metrics = feitian_sim.run(path, overrides=overrides, output=tmp_path).metrics
    assert metrics["pangu.append_latency_s.mean"] == pytest.approx(np.mean(expected), rel=0.02)
    for name in ("p50", "p99"):
        assert metrics[f"pangu.append_latency_s.{name}"] == pytest.approx(
            np.quantile(expected, QUANTILES[name]), rel=0.05
        )


def test_the_scenario_names_the_order_statistic(scenarios: Path) -> None:
    scenario = load(scenarios / "pangu" / "log-latency.yaml").scenario
    expected = appended_s(scenario, 3)
    for metric, value in published(scenario).items():
        assert value == pytest.approx(np.quantile(expected, QUANTILES[metric.rpartition(".")[2]]), rel=0.01)


# Appends and reads beside a repair


def served_s(scenario: Scenario, *, classes: bool) -> dict[str, Floats]:
    """Durations of appends and of reads while each disk serves as many clones as it may, one event for each piece."""
    sharing, pangu, (pages, log) = scenario.cluster.sharing, scenario.pangu, scenario.load
    assert sharing is not None
    assert pangu is not None
    disk, living = DISKS["hdd-2tb"], scenario.cluster.server_count - 1
    byte_s, clones = 8 / disk.write_bandwidth, 2 * pangu.repair.per_server
    reads_per_s = pages.arrival.rate * pages.mix.read / living
    syncs_per_s = 3 * log.arrival.rate / living
    small_s = {
        "read": (disk.seek / SECOND, 8192 * byte_s),
        "sync": ((disk.seek + disk.sync_latency) / SECOND, 4096 * byte_s),
    }
    draws = np.random.default_rng(1)
    times = np.cumsum(draws.exponential(1 / (reads_per_s + syncs_per_s), COUNT)).tolist()
    is_read = (draws.uniform(size=COUNT) < reads_per_s / (reads_per_s + syncs_per_s)).tolist()
    coming = deque((at_s, "read" if read else "sync") for at_s, read in zip(times, is_read, strict=True))

    piece_s = sharing.disk_quantum * byte_s
    share = sharing.background / sharing.online
    now_s = owed_s = 0.0
    # Small requests: what they are, and when each was made that is served with it. With classes they go first.
    small, queue = deque[Any](), deque[Any]([None] * (0 if classes else clones))
    group: tuple[str, list[float]] | None = None
    took: dict[str, list[float]] = {"read": [], "sync": []}
    # A piece that follows a small request first waits for the head to return.
    turn_s = piece_s
    while coming:
        if classes:
            job = small.popleft() if small and owed_s < turn_s else None
        else:
            job = queue.popleft()
        if job is None:
            now_s, owed_s, turn_s = now_s + turn_s, max(0.0, owed_s - turn_s), piece_s
        else:
            group = None if job is group else group
            what, requested_s = job
            fixed_s, each_s = small_s[what]
            service_s = fixed_s + len(requested_s) * each_s
            now_s, owed_s, turn_s = now_s + service_s, owed_s + share * service_s, disk.seek / SECOND + piece_s
            took[what] += [now_s - at_s for at_s in requested_s]
        while coming and coming[0][0] <= now_s:
            at_s, what = coming.popleft()
            if what == "sync" and group is not None:
                # Group commit: it joins the sync that waits.
                group[1].append(at_s)
                continue
            (small if classes else queue).append(made := (what, [at_s]))
            group = made if what == "sync" else group
        if job is None and not classes:
            queue.append(None)
    syncs = np.array(took["sync"])
    slowest = np.max([draws.choice(syncs, COUNT) for _ in range(3)], axis=0)
    call_s = call_ns(scenario) / SECOND
    return {"append": slowest + call_s, "block_read": np.array(took["read"]) + call_s}


@pytest.mark.slow
@pytest.mark.parametrize("classes", [True, False])
def test_the_scenario_names_the_numbers_of_the_queueing_model(classes: bool, scenarios: Path) -> None:
    scenario = load(scenarios / "pangu" / "online-beside-repair.yaml").scenario
    expected = served_s(scenario, classes=classes)
    named = published(scenario, **{"cluster.sharing.classes": classes})
    assert len(named) == 6
    for metric, value in named.items():
        op, _, statistic = metric.removeprefix("pangu.repair_").partition("_latency_s.")
        assert value == pytest.approx(np.quantile(expected[op], QUANTILES[statistic]), rel=0.01)


@pytest.mark.release
@pytest.mark.parametrize("classes", [True, False])
def test_small_requests_beside_a_repair_wait_as_in_the_queueing_model(
    classes: bool, scenarios: Path, tmp_path: Path
) -> None:
    path = scenarios / "pangu" / "online-beside-repair.yaml"
    # The mean of the scenario's three runs: the median of one run was 1 to 5 % above the model, depending on the seed.
    overrides = {"sweep": "{}", "sample_every": "15s", "cluster.sharing.classes": classes}
    done = feitian_sim.run(path, overrides=overrides, output=tmp_path)
    assert done.ok
    for metric, value in published(load(path).scenario, **{"cluster.sharing.classes": classes}).items():
        # Of a thousand operations, the 99.9th percentile is that of one.
        tolerance = {"p50": 0.05, "p99": 0.15, "p999": 0.3}[metric.rpartition(".")[2]]
        assert done.metrics[metric] == pytest.approx(value, rel=tolerance)
