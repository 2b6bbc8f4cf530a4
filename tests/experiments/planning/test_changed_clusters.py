"""A change of the hardware moves the same data, however the cluster is described."""

import json
import random
import re
import shutil
import subprocess
from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.repairs.switch import measure_switch
from feitian_sim.scenario import load

pytestmark = pytest.mark.slow

CASES = Path(__file__).parents[2] / "data" / "changes"
#: Name, rack and disks of 4 TB: 6 racks of 4 hosts, whose 96 disks have 4,096 groups by default.
HOSTS = [(f"h{number}", "ABCDEF"[number // 4], 4) for number in range(24)]
CHANGED_HOSTS = {
    "added host": [*HOSTS[:1], ("extra", "A", 4), *HOSTS[1:]],
    "added rack": [*((f"extra{number}", "AA", 4) for number in range(4)), *HOSTS],
    "retired host": [*HOSTS[:1], *HOSTS[2:]],
    "added disks": [(name, rack, disks + (rack == "A")) for name, rack, disks in HOSTS],
}
CHANGED_COUNTS = {
    "added host": [
        "cluster.machines_per_rack=5",
        "cluster.machines=[{name: a, racks: 1}, {name: b, racks: 5, per_rack: 4}]",
    ],
    "added rack": ["cluster.racks=7"],
    "retired host": ["cluster.machines=[{name: a, racks: 1, per_rack: 3}, {name: b}]"],
    "added disks": ["cluster.machines=[{name: a, racks: 1, machine: {disks: 5}}, {name: b}]"],
}
#: The share of the disks that are new or gone.
BOUNDS = {"added host": 1 / 25, "added rack": 1 / 7, "retired host": 1 / 24, "added disks": 4 / 100}
#: By :func:`_measure_with_crushtool`, with Ceph 16.2.15.
CRUSHTOOL = {"added host": 0.080, "added rack": 0.184, "retired host": 0.086, "added disks": 0.080}
#: 0.1 % and 80 % of the disks.
AMOUNTS = {"little": "128GB", "full": "102TB"}
COUNTS = ["cluster.racks=6", "cluster.machines_per_rack=4"]
BASE = """\
name: change
duration: 1h
cluster: {machine: {disks: 4, disk: hdd-4tb}}
pangu: {model: batched, spread: {rack: 1}, chunk_size: 4MiB, dataset: {bytes: 128GB}}
"""


@pytest.fixture
def base(tmp_path):
    (tmp_path / "base.yaml").write_text(BASE)
    return tmp_path / "base.yaml"


def _create(path, *settings):
    return Design(load(path, settings, lint=False))


def _measure(path, old, new, *settings):
    return measure_switch(_create(path, *old, *settings), _create(path, *new, *settings)).written_ratio


def _list(path, hosts, columns="name,rack,disks", seed=None):
    """Write a machine list with some of the columns of ``hosts``, and return the settings that use it."""
    hosts = list(hosts) if seed is None else random.Random(seed).sample(hosts, len(hosts))
    places = [("name", "rack", "disks", "fill").index(column) for column in columns.split(",")]
    file = path.with_name(f"list{len(list(path.parent.iterdir()))}.csv")
    file.write_text("\n".join([columns, *(",".join(str(host[place]) for place in places) for host in hosts)]) + "\n")
    return [f"cluster.machine_list.file={file.name}"]


def _import_tree(folder):
    nodes = [{"id": -1, "name": "default", "type": "root", "children": list(range(-7, -1))}]
    for rack, name in enumerate("ABCDEF"):
        nodes.append({"id": -2 - rack, "name": name, "type": "rack", "children": [-8 - 4 * rack - n for n in range(4)]})
    for host, (name, _, _) in enumerate(HOSTS):
        nodes.append({"id": -8 - host, "name": name, "type": "host", "children": list(range(4 * host, 4 * host + 4))})
    sizes = {"device_class": "hdd", "kb": 3906250000, "kb_used": 3125000000}
    nodes += [{"id": osd, "name": f"osd.{osd}", **sizes} for osd in range(96)]
    (folder / "tree.json").write_text(json.dumps({"nodes": nodes}))
    import_ceph([folder / "tree.json"], failure_domain="rack").write(folder / "ceph.yaml")
    return folder / "ceph.yaml"


def measure_descriptions(base, policy, change, amount):
    """Return the data to move for each description of the cluster."""
    data = f"pangu.dataset.bytes={AMOUNTS[amount]}"
    placement = f"pangu.placement={policy}"
    hosts = CHANGED_HOSTS[change]
    tree = _import_tree(base.parent)
    return {
        "counts": _measure(base, COUNTS, COUNTS + CHANGED_COUNTS[change], data, placement),
        "list": _measure(base, _list(base, HOSTS), _list(base, hosts), data, placement),
        "shuffled": _measure(base, _list(base, HOSTS, seed=1), _list(base, hosts, seed=2), data, placement),
        "tree": _measure(
            tree, [], _list(tree, hosts), data, "cluster.machine.disk=hdd-4tb", *[placement] * (policy != "crush")
        ),
    }


@pytest.mark.parametrize("change", CHANGED_HOSTS)
@pytest.mark.parametrize(
    ("policy", "amount"), [("crush", "little"), ("crush", "full"), ("rendezvous", "little"), ("pangu", "full")]
)
def test_all_descriptions_move_the_same_data(base, policy, amount, change):
    ratios = measure_descriptions(base, policy, change, amount)
    ratios["reference"] = (CRUSHTOOL if policy == "crush" else BOUNDS)[change]
    assert max(ratios.values()) - min(ratios.values()) < 0.03, ratios
    assert min(ratios.values()) > 0.75 * BOUNDS[change], ratios


def _measure_with_crushtool(folder, change):
    """Return the share of the replicas of 4,096 groups that are on another disk after crushtool has edited the map."""

    def run(*words):
        command = ["crushtool", *map(str, words)]
        return subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout

    def edit(*words):
        run("-i", "map", *words, "-o", "map")

    def list_groups():
        inputs = "--min-x", 0, "--max-x", 4095, "--pool-id", 1
        output = run("-i", "map", "--test", "--show-mappings", "--rule", 1, "--num-rep", 3, *inputs)
        return [set(row.split(",")) for row in re.findall(r"\[(.*)\]", output)]

    run("--build", "--num_osds", 96, "host", "straw2", 4, "rack", "straw2", 4, "root", "straw2", 0, "-o", "map")
    edit("--create-replicated-rule", "racks", "root", "rack")
    before = list_groups()
    places = {
        "added host": [("extra", "rack0")] * 4,
        "added rack": [(f"extra{disk // 4}", "rack6") for disk in range(16)],
        "added disks": [(f"host{host}", "rack0") for host in range(4)],
    }
    for osd, (host, rack) in enumerate(places.get(change, ()), start=96):
        edit("--add-item", osd, 1, f"osd.{osd}", "--loc", "host", host, "--loc", "rack", rack, "--loc", "root", "root")
    for osd in range(4, 8) if change == "retired host" else ():
        edit("--remove-item", f"osd.{osd}")
    return sum(len(new - old) for old, new in zip(before, list_groups(), strict=True)) / (3 * 4096)


@pytest.mark.skipif(not shutil.which("crushtool"), reason="needs Debian's ceph-base")
@pytest.mark.parametrize("change", CRUSHTOOL)
def test_the_stored_figures_are_those_of_crushtool(tmp_path, change):
    assert _measure_with_crushtool(tmp_path, change) == pytest.approx(CRUSHTOOL[change], abs=0.001)


@pytest.mark.parametrize(
    ("case", "options", "ratio"),
    [
        pytest.param(
            "added-hosts-move-no-data-at-real-sizes",
            {"vary": {"cluster.machines_per_rack": [3, 4]}},
            1 / 4,
            marks=pytest.mark.release,
        ),
        ("hosts-added-to-existing-racks-move-most-data-under-crush", {}, 0.21),
    ],
)
def test_reported_cases(tmp_path, case, options, ratio):
    results = feitian_sim.assess(CASES / f"{case}.yaml", quick=True, incidents=["disk"], output=tmp_path, **options)
    assert results.designs.columns[1].cells["design.switch_ratio"].value == pytest.approx(ratio, abs=0.02)


#: Every third host has twice the disks.
MIXED = [(name, rack, 2 + 2 * (number % 3 == 0)) for number, (name, rack, _) in enumerate(HOSTS)]


@pytest.mark.parametrize("policy", ["crush", "rendezvous", "pangu", "copyset"])
@pytest.mark.parametrize(
    ("hosts", "columns", "settings"),
    [
        (MIXED, "name,rack,disks", []),
        (MIXED, "rack,disks", []),
        ([(name, "", disks) for name, _, disks in MIXED], "name,rack,disks", []),
        ([(name, "", disks) for name, _, disks in MIXED], "rack,disks", []),
        (HOSTS, "name,disks", ["cluster.machines_per_rack=4"]),
    ],
    ids=["named", "nameless", "unknown racks", "nameless in unknown racks", "racks by order"],
)
def test_another_order_moves_nothing(base, policy, hosts, columns, settings):
    lists = (_list(base, hosts, columns, seed) for seed in (1, 2))
    assert _measure(base, *lists, f"pangu.placement={policy}", "pangu.dataset.bytes=8GB", *settings) == 0


def _list_named_groups(design):
    layout = design.runs.layout
    disks = layout.view.disk_list
    names = np.array(
        [f"{layout.view.names[server]}/d{index}" for server, index in zip(disks.server, disks.index, strict=True)]
    )
    return names[layout.policy.disk_groups(layout.view)]


@pytest.mark.parametrize("policy", ["{kind: crush, balancer: false}", "rendezvous"])
def test_a_list_has_the_same_groups_in_any_order(base, policy):
    one, other = (_create(base, *_list(base, MIXED, seed=seed), f"pangu.placement={policy}") for seed in (1, 2))
    assert (_list_named_groups(one) == _list_named_groups(other)).all()


@pytest.mark.parametrize("policy", ["crush", "rendezvous"])
def test_a_purchase_has_the_groups_that_its_machines_get_by_joining(base, policy):
    """A machine takes the free slot of each rack, in the middle of the order of machines."""
    settings = *_list(base, HOSTS), "cluster.machines_per_rack=5", f"pangu.placement={{kind: {policy}, balancer: false}}"
    today = _create(base, *settings)
    purchase = *settings, "cluster.added.machines=6"
    bought = _create(base, *purchase)
    joining = _create(base, *purchase, "operations=[{kind: machine-add, at: 1m, target: {machine: '*/m4', mode: all}}]")
    assert (_list_named_groups(joining) == _list_named_groups(today)).all()
    view = bought.runs.layout.view
    groups = joining.runs.layout.policy.disk_groups(view)
    assert (groups == bought.runs.layout.policy.disk_groups(view)).all()
    pairs = zip(_list_named_groups(today), _list_named_groups(bought), strict=True)
    moved = np.mean([len({*new} - {*old}) / 3 for old, new in pairs])
    assert measure_switch(today, bought).written_ratio == pytest.approx(moved)
    assert moved == pytest.approx(1 / 5, abs=0.02)


@pytest.mark.parametrize("policy", ["crush", "rendezvous", "pangu", "copyset", "cell"])
@pytest.mark.parametrize(
    ("old", "new", "ratio"),
    [
        # The third rack of the first zone takes the name of one in the second.
        (["cluster.zones=3"], ["cluster.zones=3", "cluster.racks=9"], 1 / 3),
        # The default number of groups would double.
        ([], ["cluster.machines_per_rack=8"], 1 / 2),
        ([], ["cluster.machine.disks=5"], 1 / 5),
        (["pangu.dataset.bytes=50TB"], ["cluster.machines_per_rack=5", "pangu.dataset.bytes=120TB"], 1 / 5),
    ],
)
def test_even_growth_moves_its_share(base, policy, old, new, ratio):
    moved = _measure(base, COUNTS + old, COUNTS + new, f"pangu.placement={policy}")
    # CRUSH also moves replicas among the old racks when racks are added.
    assert ratio - 0.02 < moved < ratio + (0.08 if policy == "crush" and old == ["cluster.zones=3"] else 0.03)


@pytest.mark.parametrize("policy", ["rendezvous", "pangu"])
@pytest.mark.parametrize("columns", ["name,disks", "disks"])
@pytest.mark.parametrize("change", ["added host", "retired host"])
def test_a_row_more_or_less_shifts_no_machine_to_another_rack(base, policy, columns, change):
    lists = (_list(base, hosts, columns) for hosts in (HOSTS, CHANGED_HOSTS[change]))
    moved = _measure(base, *lists, "cluster.machines_per_rack=4", f"pangu.placement={policy}")
    assert moved == pytest.approx(BOUNDS[change], abs=0.015)


@pytest.mark.parametrize(
    ("columns", "settings"), [("name,rack,disks", []), ("name,disks", ["cluster.machines_per_rack=4"])]
)
def test_an_equal_host_of_another_name_is_new(base, columns, settings):
    lists = (_list(base, hosts, columns) for hosts in (HOSTS, [("extra", "A", 4), *HOSTS[1:]]))
    assert _measure(base, *lists, *settings) == pytest.approx(1 / 24, abs=0.005)


def test_a_machine_bought_for_an_excluded_one_is_new(base):
    today = _list(base, HOSTS, "rack,disks")
    replaced = *today, "cluster.machine_list.exclude=[A/m3]", "cluster.added.machines=1"
    assert _measure(base, today, replaced) == pytest.approx(1 / 24, abs=0.005)


@pytest.mark.parametrize("policy", ["crush", "pangu"])
def test_a_host_that_is_listed_as_empty_gets_its_share(base, policy):
    filled = [(*host, "50%") for host in HOSTS]
    lists = (_list(base, hosts, "name,rack,disks,fill") for hosts in (filled, [("extra", "A", 4, "0%"), *filled]))
    moved = _measure(base, *lists, "pangu.dataset.bytes=64TB", f"pangu.placement={policy}")
    assert moved == pytest.approx((CRUSHTOOL if policy == "crush" else BOUNDS)["added host"], abs=0.02)


def test_hosts_keep_their_parts_of_a_rack(base):
    """Five replicas on unequal racks need the racks split into parts. Without the first host, the others would swap."""
    hosts = [(f"h{number}", "AAAAAABBBBBBC"[number], 4) for number in range(13)]
    settings = "pangu.placement={kind: crush, balancer: false}", "pangu.spread=null", "pangu.replicas=5"
    today = _create(base, *_list(base, hosts), *settings)
    cluster = today.runs.layout.policy.create_group_map().cluster
    assert any(step.type == "part" for step in cluster.pool.rule)
    edited = cluster.hash_all(np.arange(13) > 0)
    expected = np.mean([len({*new} - {*old}) / 5 for old, new in zip(cluster.start.table.disks, edited, strict=True)])
    assert measure_switch(today, _create(base, *_list(base, hosts[1:]), *settings)).written_ratio == pytest.approx(
        expected
    )
