"""Clusters of several kinds of machines: from the scenario, and from lists."""

from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.machine_list import install_listed, read_machines
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.kernel.units import GIB, TB


def cluster(**keys: Any) -> ClusterConfig:
    return ClusterConfig.model_validate({"racks": 4, "machines_per_rack": 5, **keys})


OLD = {"cores": 24, "memory": "96GiB", "disks": 12, "disk": "hdd-4tb", "nic": "10Gbit/s"}
NEW = {"cores": 64, "memory": "256GiB", "disks": 12, "disk": "hdd-12tb", "nic": "25Gbit/s"}


def test_kinds_stand_in_their_own_racks_or_share_them() -> None:
    kinds = [
        {"name": "gpu", "racks": 1, "per_rack": 2, "machine": {"gpus": 8, "gpu": "V100"}},
        {"name": "hot", "per_rack": 1, "machine": {"disks": 4, "disk": "ssd-1tb"}},
        {"name": "store"},
    ]
    config = cluster(machine=OLD, machines=kinds)
    assert [(kind.name, kind.count) for kind in config.kinds] == [("gpu", 2), ("hot", 3), ("store", 12)]
    names = [(name, kind.name) for name, kind in config.inventory.list_servers()]
    assert names[:4] == [("r0/m0", "gpu"), ("r0/m1", "gpu"), ("r1/m0", "hot"), ("r1/m1", "store")]
    assert config.server_count == len(names) == 17
    assert config.capacity_bytes == (2 + 12) * 48 * TB + 3 * 4 * TB
    assert config.kinds[2].machine == config.machine


def test_a_kind_that_says_one_key_of_its_power_has_the_others_of_the_common_machine() -> None:
    kinds = [{"name": "managed", "machine": {"power": {"off_watts": 5}}}]
    (kind,) = cluster(machine={"power": {"watts": [86, 117]}}, machines=kinds).kinds
    assert (kind.machine.power.watts, kind.machine.power.off_watts) == ((86, 117), 5)


def test_machines_are_built_of_their_own_parts() -> None:
    kinds = [{"name": "old", "racks": 2, "machine": OLD}, {"name": "new", "racks": 2, "machine": NEW}]
    datacenter = DataCenter(Simulation(seed=1), cluster(machines=kinds, network={"kind": "tree", "oversubscription": 2}))
    old, new = datacenter.machine("r1/m4"), datacenter.machine("r2/m0")
    assert (old.kind, old.cpu.cores, old.disks[0].capacity_bytes) == ("old", 24, 4 * TB)
    assert (new.kind, new.cpu.cores, new.disks[0].capacity_bytes) == ("new", 64, 12 * TB)
    links = datacenter.network.links
    speeds = {name: links.get_nominal_bytes_per_s(links.names.index(f"{name}/up")) * 8 / 1e9
              for name in ("r1/m4/nic", "r2/m0/nic", "r1/uplink", "r2/uplink")}  # fmt: skip
    assert speeds == {"r1/m4/nic": 10, "r2/m0/nic": 25, "r1/uplink": 25, "r2/uplink": 62.5}


def test_one_machine_has_several_kinds_of_disks() -> None:
    disks = [{"count": 2, "disk": "ssd-1tb"}, {"count": 3, "disk": "hdd-12tb"}]
    datacenter = DataCenter(Simulation(seed=1), cluster(machine={"disks": disks}))
    assert [disk.capacity_bytes // TB for disk in datacenter.machines[-1].disks] == [1, 1, 12, 12, 12]


def test_a_mixed_cluster_dumps_to_the_same() -> None:
    kinds = [
        {"name": "old", "racks": 1},
        {"name": "new", "machine": {"gpus": 0, "disks": [{"count": 1, "disk": "ssd-1tb"}]}},
    ]
    config = cluster(machine={**OLD, "gpus": 2}, machines=kinds)
    assert ClusterConfig.model_validate(config.model_dump(mode="json", exclude_none=True)) == config


@pytest.mark.parametrize(
    ("kinds", "phrase"),
    [
        ([{"name": "a", "racks": 3}], "3 of 4 racks, 1 are left"),
        ([{"name": "a", "racks": 5}], "5 of 4 racks, that is 1 too many"),
        ([{"name": "a"}, {"name": "b"}], "a and b share racks: say per_rack, or racks"),
        ([{"name": "a", "per_rack": 3}], "per_rack of a is 3 together, and machines_per_rack is 5"),
        ([{"name": "a", "per_rack": 5}, {"name": "b"}], "per_rack of a, b is 5 together"),
        ([{"name": "a", "racks": 1, "per_rack": 6}, {"name": "b"}], "a rack has room for 5 machines"),
        ([{"name": "a", "racks": 2}, {"name": "a", "racks": 2}], "two kinds are called 'a'"),
    ],
)
def test_kinds_that_do_not_fill_the_racks_are_rejected_with_the_remedy(kinds: list[dict[str, Any]], phrase: str) -> None:
    with pytest.raises(ValidationError, match=phrase):
        cluster(machines=kinds)


OPENB = "sn,cpu_milli,memory_mib,gpu,model\nn0,32000,262144,0,\nn1,96000,393216,8,V100M32\nn2,32000,262144,0,\n"


def test_a_published_node_list_fills_the_racks_as_it_is(tmp_path: Path) -> None:
    (tmp_path / "nodes.csv").write_text(OPENB)
    config = cluster(racks=2, machines_per_rack=2, machine={"disks": 1}, machine_list={"file": "nodes.csv"})
    install_listed(config, tmp_path, ())
    assert [(kind.name, kind.count) for kind in config.kinds] == [("32c-256GiB", 2), ("96c-384GiB-8xV100M32", 1)]
    assert [name for name, _ in config.inventory.list_servers()] == ["r0/m0", "r0/m1", "r1/m0"]
    assert config.inventory.labels == ("n0", "n1", "n2")
    assert [machine.config.memory // GIB for machine in DataCenter(Simulation(seed=1), config).machines] == [
        256,
        384,
        256,
    ]


def test_a_list_that_does_not_fit_the_racks_says_how_many_it_needs(tmp_path: Path) -> None:
    (tmp_path / "nodes.csv").write_text(OPENB)
    config = cluster(racks=2, machines_per_rack=3, machine_list={"file": "nodes.csv"})
    with pytest.raises(ScenarioError, match=r"3 machines of .* fill 1 rack of 3, and there are 2: write racks: 1"):
        install_listed(config, tmp_path, ())


@pytest.mark.parametrize(
    ("text", "phrase"),
    [
        ("coers,kind\n1,a\n", r"nodes.csv:1: there is no column 'coers'; did you mean 'cores'"),
        ("cores,kind\n8,a\nx,a\n", r"nodes.csv:3: column cores: must be a whole number; found 'x'$"),
        (
            "cores,nic\nx,10\n8,1Gbit/s\ny,\n",
            r"(?s)csv:2: column cores.*csv:2: column nic: a band.*csv:4: column cores",
        ),
        ("cores,gpus\n8,2\n8,two\n", r"nodes.csv:3: column gpus: must be a whole number; found 'two'"),
        ("cores,gpu\n8,V100\n", r"nodes.csv:2: .*a model of GPU, V100, and no number of them: add gpus"),
        ("cores,kind\n8,a\n9,a\n", r"nodes.csv:3: this machine is not like the others of the kind 'a'"),
        ("cores,kind\n8\n", r"nodes.csv:2: 1 cell found, 2 needed"),
        ("cores\n", r"there is no machine in it"),
        (OPENB.replace("n1,96000", "n1,many"), r"nodes.csv:3: column cpu_milli: must be a whole number; found 'many'"),
    ],
)
def test_a_wrong_row_is_rejected_at_its_line(tmp_path: Path, text: str, phrase: str) -> None:
    (tmp_path / "nodes.csv").write_text(text)
    with pytest.raises(ScenarioError, match=phrase):
        read_machines(tmp_path / "nodes.csv", cluster().machine)
