"""The description of an experiment, from which both the real configuration and the scenario follow."""

from __future__ import annotations

import math
import random
from dataclasses import dataclass, fields, replace
from typing import Any

from tests.tools.testbed.disks import SCENARIO_DISKS

#: The time of the crash, the kill or the join.
EVENT_S = 40
#: The clients of a load. Each reads or writes one whole object after the other.
CLIENTS = 8
#: A write load deletes an object after this many later ones.
KEPT_WRITES = 32
#: ``mon_osd_down_out_interval``; and ``dfs.namenode.heartbeat.recheck-interval``, which makes a DataNode dead after 40 s.
CEPH_DOWN_OUT_S = 30
HDFS_RECHECK_S = 5
_CHOICES = {
    "system": ("ceph", "hdfs"),
    "load": ("none", "read", "write"),
    "event": ("crash", "kill", "join"),
    "disk": tuple(SCENARIO_DISKS),
}
#: The shortest repair that is drawn, with a margin above two minutes.
_REPAIR_S = 150


@dataclass(frozen=True, slots=True)
class Experiment:
    """Servers on shaped links, of which the last crashes, is killed or joins at :data:`EVENT_S`. Raises ValueError."""

    system: str
    servers: int = 6
    #: OSDs on each server.
    disks: int = 1
    #: ``memory``, or for Ceph also ``hdd``: BlueStore on the emulated hard disks of :mod:`.disks`.
    disk: str = "memory"
    #: Placement groups of Ceph.
    groups: int = 64
    #: ``replicas-N``, or for Ceph also ``rs-K-M``.
    redundancy: str = "replicas-3"
    objects: int = 600
    object_kib: int = 1024
    link_mbit: int = 10
    #: ``osd_max_backfills``, or ``dfs.namenode.replication.max-streams``.
    throttle: int = 1
    load: str = "none"
    event: str = "crash"
    #: The measurement ends here, or shortly after the repair.
    duration_s: int = 900

    def __post_init__(self) -> None:
        for field in fields(self):
            value = getattr(self, field.name)
            if field.name in _CHOICES and value not in _CHOICES[field.name]:
                raise ValueError(f"{field.name}: expected {', '.join(_CHOICES[field.name])}; found {value!r}")
            if field.type == "int" and not (isinstance(value, int) and value > 0):
                raise ValueError(f"{field.name}: expected a whole number above 0; found {value!r}")
        kind, *numbers = self.redundancy.split("-")
        if (kind, len(numbers)) not in (("replicas", 1), ("rs", 2)) or not all(map(str.isdigit, numbers)):
            raise ValueError(f"redundancy: expected replicas-3 or rs-2-1, with any numbers; found {self.redundancy!r}")
        if self.servers <= self.width:
            raise ValueError(f"servers: {self.redundancy} needs {self.width} and a spare; found {self.servers}")
        if self.system == "hdfs" and (self.event == "join" or self.data_pieces > 1 or self.disks > 1):
            raise ValueError("HDFS 2 has no codes, moves nothing to a server that joins, and runs with one disk here")
        if self.system == "hdfs" and self.disk != "memory":
            raise ValueError(f"disk: expected memory, since only Ceph runs on emulated disks; found {self.disk!r}")

    @property
    def width(self) -> int:
        """The replicas or pieces of an object."""
        return sum(map(int, self.redundancy.split("-")[1:]))

    @property
    def data_pieces(self) -> int:
        """The pieces that hold an object; 1 with replicas."""
        return int(self.redundancy.split("-")[1]) if self.redundancy.startswith("rs") else 1

    @property
    def object_bytes(self) -> int:
        return self.object_kib << 10

    def build_scenario(self, name: str) -> dict[str, Any]:
        """Return the scenario: the system's preset, and what its operator knows."""
        pangu: dict[str, Any] = {
            "redundancy": self.redundancy,
            "dataset": {"bytes": f"{self.objects * self.object_kib}KiB", "file_size": f"{self.object_kib}KiB"},
            "repair": {"per_server": self.throttle * self.disks},
        }
        if self.system == "ceph":
            # No module of the manager runs, and so no balancer.
            pangu["placement"] = {"kind": "crush", "groups": self.groups, "balancer": False}
            pangu["repair"]["delay"] = f"{CEPH_DOWN_OUT_S}s"
        else:
            pangu["heartbeat"] = {"timeout": f"{2 * HDFS_RECHECK_S + 30}s"}
        racks = self.servers if self.system == "ceph" else 1
        scenario: dict[str, Any] = {
            "extends": self.system,
            "name": name,
            "duration": f"{self.duration_s}s",
            "cluster": {
                "racks": racks,
                "machines_per_rack": self.servers // racks,
                "machine": {
                    "disks": self.disks,
                    "nic": f"{self.link_mbit}Mbit/s",
                    "disk": dict(SCENARIO_DISKS[self.disk]),
                },
                "clients": {"machines": 1, "nic": "10Gbit/s"},
            },
            "pangu": pangu,
        }
        if self.load == "read":
            scenario["load"] = [{"kind": "read", "clients": CLIENTS}]
        elif self.load == "write":
            size = f"{self.object_kib}KiB"
            scenario["load"] = [{"kind": "write", "clients": CLIENTS, "file_size": size, "overwrite_after": KEPT_WRITES}]
        target = {"machine": f"r{racks - 1}/m{self.servers // racks - 1}"}
        at = f"{EVENT_S}s"
        if self.event == "join":
            scenario["operations"] = [{"kind": "machine-add", "at": at, "target": target}]
        elif self.event == "kill":
            scenario["faults"] = [{"kind": "process-kill", "at": at, "target": target | {"role": "pangu.chunkserver"}}]
        else:
            scenario["faults"] = [{"kind": "machine-crash", "at": at, "duration": "1d", "target": target}]
        return scenario


def draw(system: str, seed: int, number: int) -> Experiment:
    """Draw an experiment. Loads and events take turns, and every fourth pool of Ceph is erasure-coded."""
    rng = random.Random(f"{system} {seed} {number}")
    load = _CHOICES["load"][(number + seed) % 3]
    if system == "hdfs":
        experiment = Experiment(
            system=system,
            servers=rng.randint(5, 7),
            object_kib=rng.choice([128, 256, 512, 1024]),
            link_mbit=rng.choice([5, 8, 12]),
            throttle=rng.choice([1, 2, 4, 10]),
            load=load,
            event=("crash", "kill")[number % 2],
        )
        # The NameNode starts two copies for each live DataNode in 3 s, and a DataNode one for each stream.
        max_objects_per_s = (experiment.servers - 1) * min(2, experiment.throttle) / 3
        link_share = 0.8
    else:
        is_coded = number % 4 == 3
        experiment = Experiment(
            system=system,
            servers=rng.randint(6 if is_coded else 5, 7),
            disks=rng.choice([1, 1, 2]),
            groups=rng.choice([32, 64, 128]),
            redundancy=rng.choice(["rs-2-2", "rs-3-2"] if is_coded else ["replicas-3", "replicas-3", "replicas-2"]),
            object_kib=rng.choice([192, 384, 768, 1536]),
            link_mbit=rng.choice([5, 8, 12]),
            throttle=rng.choice([1, 1, 2, 4]),
            load=load,
            event=_CHOICES["event"][(number + number // 3) % 3],
        )
        max_objects_per_s = math.inf
        link_share = 0.35 if experiment.throttle * experiment.disks == 1 else 0.55
    # Only the size of the dataset rests on this estimate of the repair.
    links = 1 if experiment.event == "join" else link_share * (experiment.servers - 1)
    objects_per_s = min(max_objects_per_s, links * experiment.link_mbit * 125_000 / experiment.object_bytes)
    lost_objects = _REPAIR_S * objects_per_s
    return replace(experiment, objects=math.ceil(lost_objects * experiment.servers / experiment.width))
