"""A report states what was in use, with the value and the origin of each limit."""

from unittest.mock import patch

import pytest

from feitian_sim.experiments.results.utilisation import KeyValue, write_utilisation
from feitian_sim.experiments.runs import utilisation
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.report.model import Priority, Table
from feitian_sim.report.sections.utilisation import _append_settings, describe_utilisation
from feitian_sim.scenario import build, load, load_text
from tests.support.paths import TEST_DATA
from tests.support.utilisation import (
    find_activity,
    find_most_utilised,
    format_utilisation,
    list_remarks,
    list_shown_keys,
    measure,
)

both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
#: One copy at a time: 1 s for the dispatch, and 4 s for 100 MB at 25 MB/s.
LOSS = """
name: loss
duration: 5m
sample_every: 100s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {disks: 1, disk: {read_bandwidth: 100MB/s, write_bandwidth: 100MB/s, seek: 1us}}
pangu:
  chunk_size: 100MB
  heartbeat: {timeout: 20s}
  dataset: {bytes: 3GB, file_size: 100MB}
  repair: {per_cluster: 1, rate: 25MB/s, dispatch_cost: 1s}
faults: [{kind: machine-loss, at: 5s, target: {machine: r4/m0}}]
"""
READS = "load=[{kind: read, read_size: 50MB, start: 10s, stop: 150s, arrival: {kind: constant, rate: 1/s}}]"


def run(*settings, preset=""):
    text = f"extends: {preset}{LOSS}" if preset else LOSS
    return build(load_text(text, overrides=["pangu.model=batched", *settings])).run()


def store(result, folder):
    folder.mkdir()
    write_utilisation(folder, measure(result))
    return folder


@both_models
def test_slots_and_the_rate_limit_follow_the_closed_form(model):
    result = run(f"pangu.model={model}")
    slots, *_, rate, _start = find_activity(result, "repair").usages
    # Nothing waits during the last copy.
    waiting_ratio = 1 - 1 / result.tables.total("pangu.repair", "chunks")
    assert (slots.name, slots.mean_ratio) == ("cluster_slots", pytest.approx(waiting_ratio, abs=0.02))
    assert (rate.name, rate.mean_ratio) == ("rate", pytest.approx(0.8, abs=0.03))
    assert "% of the time pangu.repair.per_cluster = 1\nDisks " in format_utilisation(result)
    assert format_utilisation(result).startswith("Utilisation during repair (")
    assert find_activity(result, "repair").bytes_per_s == pytest.approx(20e6, rel=0.03)
    assert find_most_utilised(result, "repair") == slots


def test_the_share_of_detection_says_if_the_repair_is_unfinished():
    # Detection takes 10 min, and the 18 copies 90 s.
    timeout = "pangu.heartbeat.timeout=10m"
    assert "Of the time degraded, 8" in format_utilisation(run(timeout, "duration=20m"))
    assert "Of the time degraded until the run ended, 9" in format_utilisation(run(timeout, "duration=11m"))


@pytest.mark.slow
def test_weighted_rows_use_the_rate_limit_as_their_copies_do():
    settings = "pangu.dataset.bytes=1500GB", "pangu.max_pieces=10000", "duration=1d", "sample_every=1d"
    result = run(*settings)
    assert result.tables.count("pangu.weighted")
    ratios = {usage.name: usage.mean_ratio for usage in find_activity(result, "repair").usages}
    assert (ratios["cluster_slots"], ratios["rate"]) == pytest.approx((1.0, 0.8), abs=0.02)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("settings", "client_bytes_per_s"), [((), 0), ((READS,), 50e6)])
def test_disks_count_all_traffic_during_the_repair_and_no_other_time(model, settings, client_bytes_per_s):
    result = run(f"pangu.model={model}", *settings)
    disks = select_rows(result.tables.columns("pangu.copy_usage"), resource_type="disk")
    # The fifth disk is lost.
    bytes_per_s = 2 * result.metrics["pangu.repair_bytes_per_s"] + client_bytes_per_s
    assert disks["mean_ratio"] == pytest.approx([bytes_per_s / (4 * 100e6)], rel=0.06)


@both_models
def test_a_delay_is_a_wait_and_does_not_dilute_the_utilisation(model):
    result = run(f"pangu.model={model}", "pangu.repair.delay=100s")
    assert "Repair waited 100 s for its delay to pass: pangu.repair.delay = 100s." in format_utilisation(result)
    assert find_activity(result, "repair").usages[0].mean_ratio > 0.9


@pytest.mark.slow
def test_values_that_the_user_never_stated_are_marked():
    assert "pangu.repair.rate = 44MB/s (default)" in format_utilisation(run("pangu.repair.rate=null"))
    assert "(preset ceph)" in format_utilisation(run(preset="ceph"))
    assert "pangu.repair.delay = 9m." in format_utilisation(run("pangu.repair.delay=9m", preset="ceph"))


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "shown"), [("1/s", []), ("9/s", ["Disks"])])
def test_only_busy_resources_of_the_workloads_are_shown_by_default(tmp_path, rate, shown):
    result = run(READS, "faults=[]", f"load[0].arrival.rate={rate}", "load[0].stop=30s")
    tables = [section for section in describe_utilisation(store(result, tmp_path / "run")) if isinstance(section, Table)]
    labels = {table.priority: [row.cells[0] for row in table.value_rows] for table in tables}
    assert labels[Priority.SHOWN] == shown
    assert {"Disks", "Server NICs"} <= {*labels[Priority.SHOWN], *labels[Priority.DETAIL]}


def test_the_keys_of_slots_are_not_listed_beside_a_full_link():
    result = run("cluster.machine.nic=100Mbit/s", "pangu.repair={per_cluster: null, per_server: 2}")
    usages = {usage.name: usage.max_ratio for usage in find_activity(result, "repair").usages}
    assert usages["nic"] > 0.9
    assert "pangu.repair.per_server" not in list_shown_keys(result, "repair")


@pytest.mark.slow
def test_slots_are_listed_beside_disks_that_clients_fill():
    result = run("load=[{kind: read, read_size: 50MB, clients: 20}]")
    usages = {usage.name: usage.max_ratio for usage in find_activity(result, "repair").usages}
    assert usages["disk"] > 0.9
    assert usages["cluster_slots"] > 0.8


@pytest.mark.slow
@both_models
def test_the_pieces_on_one_server_share_the_rate_limit_of_a_rebuild(model):
    result = run(
        f"pangu.model={model}",
        "cluster.racks=3",
        "cluster.machine.disks=5",
        "pangu.redundancy=rs-8-4",
        "pangu.chunk_size=10MB",
        "pangu.dataset={bytes: 800MB, file_size: 80MB}",
        "pangu.repair={rate: 5MB/s, dispatch_cost: 0s}",
        "faults=[{kind: disk-fail, at: 5s, target: {disk: r1/m0/d3}}]",
    )
    # Eight reads from three servers take at least three pieces from one of them: 6 s, not the 2 s of one piece.
    usages = {usage.name: usage.mean_ratio for usage in find_activity(result, "repair").usages}
    assert usages["rate"] > 0.85


def test_the_open_requests_of_a_client_are_named_with_their_key():
    text = """
    name: open-requests
    duration: 5s
    cluster: {racks: 5, machines_per_rack: 1, machine: {disk: ssd-1tb}}
    nuwa: {}
    load: [{kind: nuwa, ratios: {put: 1}, clients: 2, outstanding: 8, limit: 200}]
    """
    assert "in flight: load[0].clients = 2, outstanding = 8." in format_utilisation(build(load_text(text)).run())


@pytest.mark.slow
def test_copies_that_fail_are_not_blamed_on_a_dispatch_cost_of_zero():
    result = build(load(TEST_DATA / "statements" / "limit-blames-zero-dispatch-cost.yaml")).run()
    assert list_remarks(result, "repair") == ["retries"]
    assert "pangu.repair.dispatch_cost" not in list_shown_keys(result, "repair")


@pytest.mark.release
def test_slots_that_bind_beside_heavy_traffic_come_first():
    case = TEST_DATA / "statements" / "limit-omits-binding-slots.yaml"
    narrow, wide = (build(load(case, [f"pangu.repair.per_cluster={slots}"])).run() for slots in (10, 20))
    assert list_shown_keys(narrow, "repair")[0] == "pangu.repair.per_cluster"
    assert narrow.metrics["pangu.restore_after_detection_s"] > 1.5 * wide.metrics["pangu.restore_after_detection_s"]


def test_the_settings_of_each_variant_are_listed_once():
    slow = run()
    fast = run("pangu.repair.rate=50MB/s")
    with patch.object(utilisation, "list_settings", wraps=utilisation.list_settings) as list_settings:
        texts = [format_utilisation(result) for result in (slow, fast, slow, fast)]
    assert list_settings.call_count == 2
    assert ["50MB/s" in text for text in texts] == [False, True, False, True]


def test_a_later_drain_does_not_change_the_utilisation_of_a_repair():
    drain = "operations=[{kind: machine-decommission, at: 200s, target: {machine: r3/m0}}]"
    alone = run()
    with_drain = run(drain, "pangu.drain={per_cluster: 3, rate: 100MB/s}")
    assert with_drain.metrics["pangu.moved_bytes"] > 0
    expected, actual = (
        select_rows(result.tables.columns("pangu.copy_usage"), activity="repair") for result in (alone, with_drain)
    )
    assert actual["busiest_ratio"] == pytest.approx(expected["busiest_ratio"])


def _describe_key(key, *settings):
    loaded = load_text(LOSS, overrides=["faults=[]", *settings])
    return [(shown.key, shown.value, shown.origin) for shown in utilisation._Settings(loaded).find(key)]


def test_a_key_shows_the_values_of_the_listed_machines(tmp_path):
    path = tmp_path / "machines.csv"
    lines = [f"r{rack},20GB,{10 if rack else 25}Gbit/s" for rack in range(5)]
    path.write_text("\n".join(["rack,disk_capacity,nic", *lines]))
    for name, value, origin in (
        ("disk.capacity", "20GB", "machine list"),
        ("nic", "10Gbit/s to 25Gbit/s", "machine list"),
        ("disk.read_bandwidth", "100MB/s", ""),
    ):
        key = f"cluster.machine.{name}"
        assert _describe_key(key, f"cluster.machine_list={{file: {path}}}") == [(key, value, origin)]


def test_a_key_shows_only_the_disks_that_servers_have():
    kinds = (
        "cluster.machines=[{name: a, machine: {disks: [{count: 1, disk: {capacity: 30GB}}]}}, "
        "{name: b, racks: 0, machine: {disk: {capacity: 40GB}}}]"
    )
    assert _describe_key("cluster.machine.disk.capacity", kinds) == [
        ("cluster.machines[0].machine.disks[0].disk.capacity", "30GB", "")
    ]


def test_each_kind_of_machine_is_named_once_for_all_its_settings():
    settings = [KeyValue(f"{kind}.disk.{key}", "1", "default") for key in ("seek", "cache") for kind in ("new", "old")]
    assert _append_settings("busy", settings) == (
        "busy: new.disk.seek = 1, cache = 1 (all default), old.disk.seek = 1, cache = 1 (all default)"
    )
