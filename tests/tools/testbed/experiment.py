"""The description of an experiment, from which both the real configuration and the scenario follow.

``system`` is ``ceph`` or ``hdfs``, and ``load`` is ``none``, ``read`` or ``write``. ``event`` says what happens to
``event_server`` at 40 s:

- ``crash``: It goes silent.
- ``kill``: Its processes are killed, so it refuses connections.
- ``join``: Ceph only, and always the last server: it is added. The time counts from when its OSDs are up.
- ``drain``: ``ceph osd out``, or decommissioning in HDFS.
- ``return``: It is stopped, and started with its data ``second_step_s`` later.
- ``second-failure``: It is killed, and so is ``second_server`` ``second_step_s`` later.
"""

from dataclasses import dataclass, fields
from typing import Any, NamedTuple

from tests.tools.testbed.disks import describe_disk

#: The time of the event.
EVENT_S = 40
#: The file beside a scenario with Ceph's map of groups.
GROUP_MAP = "groups.csv"
#: The file beside a scenario with the requests of its open load.
OFFERED_LOAD = "offered.csv"
#: A large server has so many times the capacity, and the weight in CRUSH.
LARGE_WEIGHT = 2
#: The clients of a closed load. Each reads or writes one whole object after the other.
CLIENTS = 8
#: A closed write load deletes an object after this many later ones.
KEPT_WRITES = 32
#: ``mon_osd_down_out_interval``; and ``dfs.namenode.heartbeat.recheck-interval``, which makes a DataNode dead after 40 s.
CEPH_DOWN_OUT_S = 30
HDFS_RECHECK_S = 5
#: The default of ``osd_recovery_sleep_hdd``.
CEPH_RECOVERY_SLEEP_MS = 100
_CHOICES = {
    "system": ("ceph", "hdfs"),
    "disk": ("memory", "hdd"),
    "failure_domain": ("host", "rack"),
    "load": ("none", "read", "write"),
    "event": ("crash", "kill", "join", "drain", "return", "second-failure"),
}


class Step(NamedTuple):
    """A part of an event. ``action``: crash, kill, stop, restart, join or drain."""

    time_s: int
    action: str
    host: int


@dataclass(frozen=True, slots=True)
class Experiment:
    """Servers on shaped links, of which one meets the event at :data:`EVENT_S`. Raises ValueError."""

    system: str
    servers: int = 6
    #: So many of the last servers have :data:`LARGE_WEIGHT`.
    large_servers: int = 0
    #: Several racks share the servers equally, and each has an uplink. The clients are outside them.
    racks: int = 1
    uplink_mbit: int = 10
    #: Of Ceph's rule. HDFS always follows its default policy.
    failure_domain: str = "host"
    #: OSDs on each server.
    disks: int = 1
    #: ``memory``, or for Ceph also ``hdd``: BlueStore on the emulated hard disks of :mod:`.disks`.
    disk: str = "memory"
    #: Hard disks, and Ceph's pause after each copy, take so many times as long, so that CPU time does not count.
    slowdown: int = 1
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
    #: The Poisson arrivals of an open load; 0 for a closed load.
    rate_per_s: float = 0.0
    #: Ceph: the size of an open load's reads, at random offsets; 0 for whole objects.
    read_kib: int = 0
    event: str = "crash"
    #: The server that meets the event, counted from 0; None for the last.
    event_server: int | None = None
    #: The server that a second failure kills.
    second_server: int = 0
    #: The time from the event until the server returns, or until the second failure.
    second_step_s: int = 70
    #: The measurement ends here, or shortly after the repair.
    duration_s: int = 900

    def __post_init__(self) -> None:
        for field in fields(self):
            value = getattr(self, field.name)
            if field.name in _CHOICES and value not in _CHOICES[field.name]:
                raise ValueError(f"{field.name}: expected {', '.join(_CHOICES[field.name])}; found {value!r}")
            minimum = 0 if field.default == 0 else 1
            if field.type is int and not (isinstance(value, int) and value >= minimum):
                raise ValueError(f"{field.name}: expected a whole number of at least {minimum}; found {value!r}")
        if not isinstance(self.rate_per_s, int | float) or self.rate_per_s < 0:
            raise ValueError(f"rate_per_s: expected a number of at least 0; found {self.rate_per_s!r}")
        if self.rate_per_s and self.load == "none":
            raise ValueError("rate_per_s: needs `load: read` or `load: write`")
        kind, *numbers = self.redundancy.split("-")
        if (kind, len(numbers)) not in (("replicas", 1), ("rs", 2)) or not all(map(str.isdigit, numbers)):
            raise ValueError(f"redundancy: expected replicas-3 or rs-2-1, with any numbers; found {self.redundancy!r}")
        if self.servers <= self.width:
            raise ValueError(f"servers: {self.redundancy} needs {self.width} and a spare; found {self.servers}")
        if self.system == "hdfs" and (self.event == "join" or self.data_pieces > 1 or self.disks > 1):
            raise ValueError("HDFS 2 has no codes, moves nothing to a server that joins, and runs with one disk here")
        if self.system == "hdfs" and self.disk != "memory":
            raise ValueError(f"disk: expected memory, since only Ceph runs on emulated disks; found {self.disk!r}")
        if self.slowdown > 1 and self.disk != "hdd":
            raise ValueError("slowdown: needs `disk: hdd`")
        if self.read_kib and not (self.system == "ceph" and self.load == "read" and self.rate_per_s):
            raise ValueError("read_kib: needs `system: ceph`, `load: read` and a rate_per_s")
        if self.read_kib > self.object_kib:
            raise ValueError(f"read_kib: expected at most object_kib, {self.object_kib}; found {self.read_kib}")
        self._check_event_servers()
        self._check_layout()

    def _check_event_servers(self) -> None:
        last = self.servers - 1
        for name, host in (("event_server", self.event_host), ("second_server", self.second_server)):
            if not isinstance(host, int) or not 0 <= host <= last:
                raise ValueError(f"{name}: expected a server from 0 to {last}; found {host!r}")
        if self.event == "join" and self.event_host != last:
            raise ValueError(f"event_server: the server that joins is the last, {last}; found {self.event_host}")
        if self.event == "second-failure" and self.second_server == self.event_host:
            raise ValueError(f"second_server: expected another server than event_server; found {self.second_server}")

    def _check_layout(self) -> None:
        if self.system == "hdfs" and (self.large_servers or self.failure_domain != "host"):
            raise ValueError("large_servers and failure_domain are for Ceph: the placement of HDFS has neither")
        if self.servers % self.racks or self.servers < 2 * self.racks:
            raise ValueError(f"racks: expected equal racks of two or more servers; found {self.racks} for {self.servers}")
        if self.failure_domain == "rack" and self.racks < self.width:
            raise ValueError(f"racks: {self.redundancy} across racks needs {self.width}; found {self.racks}")
        if self.large_servers % self._machines_per_rack or self.large_servers >= self.servers:
            raise ValueError(f"large_servers: expected whole racks, and not all servers; found {self.large_servers}")
        if self.event == "second-failure" and min(self.width - self.data_pieces, self.servers - self.width) < 2:
            raise ValueError("event: second-failure needs a redundancy that survives two losses, and two spare servers")
        if self.list_steps()[-1].time_s >= self.duration_s:
            raise ValueError(f"duration_s: expected more than {self.list_steps()[-1].time_s}; found {self.duration_s}")

    @property
    def _machines_per_rack(self) -> int:
        """In the scenario. Kinds of machine fill whole racks, so a Ceph without racks gets one for each server."""
        return 1 if self.system == "ceph" and self.racks == 1 else self.servers // self.racks

    @property
    def preset(self) -> str:
        """The preset for the version that the testbed installs."""
        return "ceph-16" if self.system == "ceph" else self.system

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

    @property
    def request_kib(self) -> int:
        return self.read_kib or self.object_kib

    @property
    def event_host(self) -> int:
        return self.servers - 1 if self.event_server is None else self.event_server

    def find_rack(self, host: int) -> int:
        return host * self.racks // self.servers

    def find_weight(self, host: int) -> int:
        return LARGE_WEIGHT if host >= self.servers - self.large_servers else 1

    def name_machine(self, host: int) -> str:
        """Return the name of a host in the scenario."""
        rack, position = divmod(host, self._machines_per_rack)
        return f"r{rack}/m{position}"

    def list_steps(self) -> list[Step]:
        """Return the steps of the event, in order of time."""
        host = self.event_host
        later_s = EVENT_S + self.second_step_s
        if self.event == "return":
            return [Step(EVENT_S, "stop", host), Step(later_s, "restart", host)]
        if self.event == "second-failure":
            return [Step(EVENT_S, "kill", host), Step(later_s, "kill", self.second_server)]
        return [Step(EVENT_S, self.event, host)]

    def build_scenario(self, name: str, group_map: str | None = None) -> dict[str, Any]:
        """Return the scenario: the system's preset, and what its operator knows. ``group_map``: the name of a file."""
        pangu: dict[str, Any] = {
            "redundancy": self.redundancy,
            "dataset": {"bytes": f"{self.objects * self.object_kib}KiB", "file_size": f"{self.object_kib}KiB"},
            "repair": {"per_server": self.throttle * self.disks},
        }
        if self.system == "ceph":
            # No module of the manager runs, and so no balancer.
            pangu["placement"] = {"kind": "crush", "groups": self.groups, "balancer": False}
            if group_map:
                pangu["placement"] = {"kind": "crush", "map": group_map, "balancer": False}
            if self.failure_domain == "rack":
                pangu["spread"] = {"rack": 1}
            pangu["repair"]["delay"] = f"{CEPH_DOWN_OUT_S}s"
            if self.slowdown > 1:
                pangu["repair"]["dispatch_cost"] = f"{CEPH_RECOVERY_SLEEP_MS * self.slowdown}ms"
        else:
            pangu["heartbeat"] = {"timeout": f"{2 * HDFS_RECHECK_S + 30}s"}
        racks = self.servers // self._machines_per_rack
        scenario: dict[str, Any] = {
            "extends": self.preset,
            "name": name,
            "duration": f"{self.duration_s}s",
            "cluster": {
                "racks": racks,
                "machines_per_rack": self.servers // racks,
                "machine": {
                    "disks": self.disks,
                    "nic": f"{self.link_mbit}Mbit/s",
                    "disk": describe_disk(self.disk, self.slowdown),
                },
                "clients": {"machines": 1, "nic": "10Gbit/s"},
            },
            "pangu": pangu,
        }
        cluster = scenario["cluster"]
        if self.racks > 1:
            cluster["network"] = {"kind": "tree", "uplink": f"{self.uplink_mbit}Mbit/s"}
        if self.large_servers:
            amount, prefix, unit = cluster["machine"]["disk"]["capacity"].partition("G")
            cluster["machines"] = [
                {"name": "small", "racks": racks - self.large_servers // self._machines_per_rack},
                {"name": "large", "machine": {"disk": {"capacity": f"{LARGE_WEIGHT * int(amount)}{prefix}{unit}"}}},
            ]
        if self.load != "none":
            scenario["load"] = [self._build_load()]
        return scenario | self._build_event()

    def _build_load(self) -> dict[str, Any]:
        load: dict[str, Any] = {"kind": self.load}
        if self.rate_per_s:
            load["arrival"] = {"kind": "poisson", "rate": f"{self.rate_per_s}/s"}
        else:
            load["clients"] = CLIENTS
        if self.read_kib:
            load["read_size"] = f"{self.read_kib}KiB"
        if self.load == "write":
            load["file_size"] = f"{self.object_kib}KiB"
            if not self.rate_per_s:
                load["overwrite_after"] = KEPT_WRITES
        return load

    def _build_event(self) -> dict[str, Any]:
        entries: list[dict[str, Any]] = []
        for step in self.list_steps():
            target = {"machine": self.name_machine(step.host)}
            at = f"{step.time_s}s"
            match step.action:
                case "join":
                    entries.append({"kind": "machine-add", "at": at, "target": target})
                case "drain":
                    entries.append({"kind": "machine-drain", "at": at, "target": target})
                case "crash":
                    entries.append({"kind": "machine-crash", "at": at, "duration": "1d", "target": target})
                case "kill" | "stop":
                    entries.append({"kind": "process-kill", "at": at, "target": target | {"role": "pangu.chunkserver"}})
                case "restart":
                    entries[-1]["restart_after"] = f"{self.second_step_s}s"
        return {"operations" if self.event in ("join", "drain") else "faults": entries}
