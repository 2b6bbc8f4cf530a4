"""Links and writes of the batched model: against queueing theory, physical bounds and the explicit model."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.pangu.batched.requests import loop, state
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

pytestmark = pytest.mark.slow

SLOW_NICS = {"machine": {"disks": 4, "disk": "ssd-1tb", "nic": "1Gbit/s"}}
TIGHT_UPLINKS = {"machine": {"disks": 4, "disk": "ssd-1tb"}, "network": {"kind": "tree", "uplink": "500Mbit/s"}}


def make_load(kind: str, size: str, rate: float, **more: Any) -> dict[str, Any]:
    arrival, key = {"kind": "poisson", "rate": f"{rate}/s"}, "read_size" if kind == "read" else "file_size"
    return {"kind": kind, "name": f"{kind}-{size}", key: size, "arrival": arrival, **more}


def build_platform(load: list[Any], cluster: dict[str, Any], duration: str, pangu: Any = (), **more: Any) -> Any:
    pangu = {"model": "batched", "dataset": {"bytes": "32GiB", "file_size": "256MiB"}, **dict(pangu)}
    cluster = {"racks": 8, "machines_per_rack": 1, **cluster}
    scenario = {"name": "flows", "duration": duration, "cluster": cluster, "pangu": pangu, "load": load, **more}
    return build(load_text(json.dumps(scenario), Path()))


def measure_latencies_s(platform: Any, load: str) -> list[float]:
    latencies_s: list[float] = []

    def note(fact: Any, latency_ns: int, count: int) -> None:
        assert fact.ok
        latencies_s.extend([latency_ns / 1e9] * count * (fact.load == load))

    platform.sim.facts.subscribe("pangu.operation", lambda now_ns, fact: note(fact, now_ns - fact.start_ns, 1))
    platform.sim.facts.subscribe("pangu.operation_bin", lambda _, fact: note(fact, fact.latency_ns, fact.count))
    platform.run()
    return latencies_s


PAUSE = {
    "kind": "process-pause",
    "at": "8s",
    "duration": "4s",
    "target": {"role": "pangu.chunkserver", "machine": "r7/m0"},
}
#: Loads, of which the first is measured; the cluster; the duration; faults; the number of seeds.
CASES: dict[str, tuple[Any, ...]] = {
    "small-behind-large": (
        [make_load("read", "64KiB", 60), make_load("read", "64MiB", 7)],
        {**SLOW_NICS, "clients": {"machines": 32}},
        "42s",
        [],
        2,
    ),
    "large-writes": (
        [make_load("write", "64MiB", 8)],
        {"machine": {"disks": 4}, "clients": {"machines": 8}},
        "62s",
        [],
        2,
    ),
    "large-beside-online": (
        [make_load("read", "8MiB", 20), make_load("read", "200KiB", 600, **{"class": "online"})],
        SLOW_NICS,
        "10s",
        [],
        2,
    ),
    "small-writes": ([make_load("write", "64KiB", 50)], {"machine": {"disks": 12}}, "12s", [], 1),
    "writes-during-a-pause": ([make_load("write", "1MiB", 10)], {"machine": {"disks": 4}}, "25s", [PAUSE], 1),
}
QUICK_CASES = ("small-writes", "writes-during-a-pause")


@pytest.mark.parametrize(
    "case", [case if case in QUICK_CASES else pytest.param(case, marks=pytest.mark.release) for case in CASES]
)
def test_latency_agrees_with_the_explicit_model(case):
    load, cluster, duration, faults, seeds = CASES[case]
    explicit, batched = pooled = [list[float](), list[float]()]
    for model, latencies_s in zip(("explicit", "batched"), pooled, strict=True):
        for seed in range(1, seeds + 1):
            platform = build_platform(
                load, cluster, duration, {"model": model}, faults=faults, seed=seed, sample_every="2s"
            )
            latencies_s += measure_latencies_s(platform, load[0]["name"])
    assert np.median(batched) == pytest.approx(np.median(explicit), rel=0.15)
    assert np.percentile(batched, 99) == pytest.approx(np.percentile(explicit, 99), rel=0.3)


def test_a_link_is_a_processor_sharing_queue():
    """A transfer takes its own time over 1 - utilisation on average, whatever the sizes of the others (Kleinrock)."""
    load = [make_load("read", "256KiB", 1), make_load("read", "8MiB", 0.5)]
    cluster, busy = {**SLOW_NICS, "clients": {"machines": 1, "nic": "10MB/s"}, "sharing": None}, 4.25 * 2**20 / 10e6
    latencies_s = measure_latencies_s(build_platform(load, cluster, "4h"), "read-256KiB")
    assert np.mean(latencies_s) == pytest.approx(2**18 / 10e6 / (1 - busy), rel=0.06)


@pytest.mark.parametrize("rate", [15, 150], ids=["busy", "overloaded"])
def test_rates_are_max_min_fair_and_bytes_fit_the_links_in_every_interval(rate, monkeypatch):
    """Rates are max-min fair if each flow has a full link on which none is faster (Bertsekas and Gallager, 6.5.2)."""
    advance, checked = loop.advance, []

    def advance_and_check(table: Any, traffic: Any, arrivals: Any, until_ns: int) -> int:
        if (admitted := advance(table, traffic, arrivals, until_ns)) >= 0:
            return admitted
        owners, capacity = traffic.timers["owner"][: traffic.progress.timers], traffic.links["capacity"]
        flows = [leg for leg in traffic.legs[owners[owners >= 0]] if leg.state == state.FLOWING]
        paths = [traffic.hops["link"][leg.number * traffic.settings.max_hops :][: leg.hop_count] for leg in flows]
        used, fastest = np.zeros((2, len(capacity)))
        for leg, path in zip(flows, paths, strict=True):
            np.add.at(used, path, leg.rate)
            np.maximum.at(fastest, path, leg.rate / leg.weight)
        assert (used <= capacity * 1.0001).all()
        assert (traffic.links["carried_bytes"] <= capacity * 1.0001e9).all()
        for leg, path in zip(flows, paths, strict=True):
            assert ((used[path] > 0.979 * capacity[path]) & (leg.rate / leg.weight > 0.999 * fastest[path])).any()
        checked.extend(paths)
        return admitted

    monkeypatch.setattr(loop, "advance", advance_and_check)
    load = [make_load("read", "16MiB", rate), make_load("write", "32MiB", 1, **{"class": "background"})]
    build_platform(load, TIGHT_UPLINKS, "20s", sample_every="1s").run()
    assert len(checked) > 100


def test_writes_wait_while_too_few_servers_are_available():
    crash = {"kind": "machine-crash", "at": "5s", "duration": "5s", "target": {"machine": "r2/m0"}}
    platform = build_platform([make_load("write", "1MiB", 2)], {"racks": 3, **SLOW_NICS}, "60s", faults=[crash])
    assert 3 < max(measure_latencies_s(platform, "write-1MiB")) < 30


def test_windows_do_not_prolong_the_cold_start_of_the_location_caches():
    """512 of 100,000 reads ask the master, which is too few to show in p90."""
    load = [make_load("read", "4KiB", 2000)]
    latencies_s = measure_latencies_s(build_platform(load, SLOW_NICS, "50s", {"request_budget": 1000}), "read-4KiB")
    assert np.percentile(latencies_s, 90) < 1.2 * min(latencies_s)


SSDS = {"machine": {"disks": 2, "disk": "ssd-1tb"}}


def test_a_write_that_waits_for_its_syncs_has_moved_its_bytes():
    cluster = {"machine": {"disks": 2, "disk": {"sync_latency": "300ms"}}}
    load = [make_load("write", "1MiB", 1, limit=1) | {"arrival": {"kind": "constant", "rate": "1/s"}}]
    platform, moved = build_platform(load, cluster, "5s", {"log": {"nvram": False}}, sample_every="100ms"), []
    platform.sim.facts.subscribe("pangu.progress", lambda _, fact: moved.append(fact.in_flight_bytes))
    platform.run()
    # The syncs of the replicas and that of the seal take three samples each.
    assert moved.count(1 << 20) >= 6
