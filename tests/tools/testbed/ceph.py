"""A real Ceph: one monitor and one manager on the hub, and OSDs that keep their objects in memory or in BlueStore.

Besides addresses, folders, logging and the fields of the experiment, these settings differ from the defaults. The
scenario states those that are marked with †.

- ``mon_osd_down_out_interval`` †: 30 s (default: 600 s). Shortens the wait.
- ``osd_min_pg_log_entries``, ``osd_max_pg_log_entries``, ``osd_pg_log_trim_min``: 5, 5, 1 (default: 250, 10,000, 100).
  A young pool is backfilled, as an old one would be. **Recovery from the log is not tested.**
- ``osd_objectstore``, ``memstore_device_bytes`` †: ``memstore``, 4 GB (default: ``bluestore``, 1 GiB). With ``disk:
  memory``, only links and limits matter.
- ``bluestore_debug_enforce_settings``: ``hdd`` (default: detected). The emulated disk is a file.
- ``bluestore_max_blob_size_hdd``: 4 MiB (default: 64 KiB). The kernel merges reads of a block device, but not of a
  file. With the default, a read of 4 MiB made 5.6 seeks.
- ``bluestore_default_buffered_read``: false (default: true). The small dataset would fit into the cache.
- ``osd_recovery_sleep_hdd`` †: 0.1 s times ``slowdown`` (default: 0.1 s). Keeps its ratio to the time of the disks.
  Other timers are not slowed.
- ``osd_crush_initial_weight`` †: 1 or 2 (default: the size in TiB). Gives unequal weights to equal devices.
- ``osd_fast_shutdown``: false (default: true). ``memstore`` saves its objects only in an orderly stop.
- ``mgr_module_path`` †, ``osd_pool_default_pg_autoscale_mode``: empty, off (default: all modules, on). No balancer or
  autoscaler changes the map.
- ``noscrub``, ``nodeep-scrub``: set (default: not set). No scrub competes with the repair.
- ``mgr_stats_period``, ``mgr_tick_period``: 1 s (default: 5 s, 2 s). Finer samples of the progress.
- ``auth_cluster_required``, ``auth_service_required``, ``auth_client_required``: none (default: ``cephx``). Needs no
  keys.
- ``ms_async_op_threads``, ``ms_bind_msgr1``: 1, false (default: 3, true). Fewer threads and sockets.
- ``client_mount_timeout``, ``rados_mon_op_timeout``: 60 s (default: 300 s, none). A failed setup ends.
"""

import collections
import importlib
import itertools
import json
import random
import re
import signal
import threading
import time
import uuid
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.tools.testbed.disks import HardDisks
from tests.tools.testbed.experiment import CEPH_DOWN_OUT_S, CEPH_RECOVERY_SLEEP_MS, CLIENTS, KEPT_WRITES, Experiment, Step
from tests.tools.testbed.lab import HUB, Lab, LabError, address_of, run
from tests.tools.testbed.system import OfferedRequest, Request

#: Entries of a group's log. With so few, a young pool is backfilled as an old one would be, and not replayed.
_LOG_ENTRIES = 5
_MAX_REQUESTS = 1_000_000
#: In the OSDs of a group, a piece without a place.
_NO_OSD = 2**31 - 1
_CONFIG = """[global]
fsid = {fsid}
mon_host = v2:{hub}:3300
ms_bind_msgr1 = false
ms_async_op_threads = 1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = {folder}
crash_dir = {folder}
admin_socket = {folder}/$name.asok
log_file = {folder}/$name.log
mon_cluster_log_file = {folder}/cluster.log
mon_data = {folder}/mon
mgr_data = {folder}
osd_data = {folder}/osd$id
# An empty folder: no telemetry, balancer or autoscaler.
mgr_module_path = {folder}/modules
mgr_stats_period = 1
mgr_tick_period = 1
osd_objectstore = {store}
bluestore_debug_enforce_settings = hdd
# The dataset would fit into the cache, which that of a real cluster does not.
bluestore_default_buffered_read = false
# BlueStore reads blobs of 64 KiB in any order. The kernel would merge them for a block device, but does not for a file.
bluestore_max_blob_size_hdd = 4194304
memstore_device_bytes = 4000000000
osd_pool_default_size = {width}
osd_pool_default_pg_autoscale_mode = off
mon_osd_down_out_interval = {down_out_s}
osd_max_backfills = {backfills}
osd_recovery_sleep_hdd = {recovery_sleep_s}
osd_min_pg_log_entries = {log_entries}
osd_max_pg_log_entries = {log_entries}
osd_pg_log_trim_min = 1
osd_fast_shutdown = false
"""


class Ceph:
    """See :class:`.system.System`. Raises LabError."""

    def __init__(self, lab: Lab, experiment: Experiment) -> None:
        self._lab = lab
        self._experiment = experiment
        self._config = lab.folder / "ceph.conf"
        self._disks = HardDisks(lab, experiment.slowdown)
        # Ceph stores zeros like any data, and an emulated disk needs no memory for them.
        self._data = bytes(experiment.object_bytes)
        self._requests: list[Request] = []
        self._numbers = itertools.count()
        self._written: collections.deque[str] = collections.deque()
        self._recovered_objects: collections.Counter[str] = collections.Counter()
        self._copied_pieces = 0
        self.version = " ".join(run("ceph-osd", "--version").split()[:3])
        self._start_monitor()
        for host in range(experiment.servers):
            self._create_osds(host)
        hosts = experiment.servers - (experiment.event == "join")
        for host in range(hosts):
            self._start_osds(host)
        self._await_osds(hosts)
        self._create_pool()
        self._disks.slow_down()
        # The OSDs of each group when it was last clean.
        self._holders = {group["pgid"]: group["up"] for group in self._list_groups()}
        # The names of the dataset, in the order of the groups in :meth:`dump_groups`.
        self._objects = sorted((f"o{number}" for number in range(experiment.objects)), key=self._find_group)
        # As in the scenario, each client is separate. Threads of one client would share one connection to each OSD.
        self._clients = [self._connect() for _ in range(0 if experiment.load == "none" else CLIENTS)]

    def _start_monitor(self) -> None:
        folder = self._lab.folder
        fsid = uuid.uuid4()
        (folder / "modules").mkdir()
        self._config.write_text(
            _CONFIG.format(
                fsid=fsid,
                hub=HUB,
                folder=folder,
                store="bluestore" if self._experiment.disk == "hdd" else "memstore",
                width=self._experiment.width,
                down_out_s=CEPH_DOWN_OUT_S,
                backfills=self._experiment.throttle,
                recovery_sleep_s=CEPH_RECOVERY_SLEEP_MS * self._experiment.slowdown / 1000,
                log_entries=_LOG_ENTRIES,
            )
        )
        monmap = str(folder / "monmap")
        run("monmaptool", "--create", "--fsid", str(fsid), "--addv", "a", f"[v2:{HUB}:3300]", monmap)
        run("ceph-mon", "-c", str(self._config), "--mkfs", "-i", "a", "--monmap", monmap)
        self._lab.start("mon", ["ceph-mon", "-c", str(self._config), "-f", "-i", "a"])
        self._cluster = self._connect()
        self._lab.start("mgr", ["ceph-mgr", "-c", str(self._config), "-f", "-i", "x"])
        for flag in ("noscrub", "nodeep-scrub"):
            self._query("osd set", key=flag)

    def _connect(self) -> Any:
        """Return a new client, which has connections of its own."""
        timeouts = {"client_mount_timeout": "60", "rados_mon_op_timeout": "60"}
        cluster = importlib.import_module("rados").Rados(conffile=str(self._config), conf=timeouts)
        cluster.connect()
        return cluster

    def _query(self, prefix: str, **options: object) -> Any:
        send = self._cluster.mgr_command if prefix.startswith("pg ") else self._cluster.mon_command
        code, output, error = send(json.dumps({"prefix": prefix, "format": "json", **options}), b"")
        if code:
            raise LabError(f"ceph {prefix}: {error}")
        return json.loads(output) if output.strip() else None

    def _list_osds(self, host: int) -> range:
        return range(host * self._experiment.disks, (host + 1) * self._experiment.disks)

    def _create_osds(self, host: int) -> None:
        """Create the OSDs of a host. They enter the CRUSH map when they first start."""
        experiment = self._experiment
        location = ["root=default"]
        if experiment.racks > 1:
            location.append(f"rack=rack{experiment.find_rack(host)}")
        # CRUSH hashes the ids of buckets, which would otherwise depend on the order in which the OSDs boot.
        self._query("osd crush add-bucket", name=f"host{host}", type="host", args=location)
        for osd in self._list_osds(host):
            key = str(uuid.uuid4())
            self._query("osd new", uuid=key, id=osd)
            (self._lab.folder / f"osd{osd}").mkdir()
            if self._experiment.disk == "hdd":
                (self._lab.folder / f"osd{osd}" / "block").symlink_to(self._disks.add(osd))
            run("ceph-osd", "-c", str(self._config), "-i", str(osd), "--mkfs", "--osd-uuid", key, "--no-mon-config")
            with self._config.open("a") as config:
                config.write(f"[osd.{osd}]\ncrush_location = {' '.join(location)} host=host{host}\n")
                config.write(f"osd_crush_initial_weight = {experiment.find_weight(host)}\n")
                config.write(f"public_addr = {address_of(host)}\ncluster_addr = {address_of(host)}\n")

    def _start_osds(self, host: int) -> None:
        for osd in self._list_osds(host):
            self._lab.start(f"osd{osd}", ["ceph-osd", "-c", str(self._config), "-f", "-i", str(osd)], host)

    def _await_osds(self, hosts: int) -> None:
        self._lab.wait_until(lambda: self._query("osd stat")["num_up_osds"] == hosts * self._experiment.disks)

    def _create_pool(self) -> None:
        experiment = self._experiment
        domain = experiment.failure_domain
        if experiment.data_pieces > 1:
            parities = experiment.width - experiment.data_pieces
            profile = [f"k={experiment.data_pieces}", f"m={parities}", f"crush-failure-domain={domain}"]
            self._query("osd erasure-code-profile set", name="code", profile=profile)
            options = {"pool_type": "erasure", "erasure_code_profile": "code"}
        else:
            self._query("osd crush rule create-replicated", name="replicas", root="default", type=domain)
            options = {"pool_type": "replicated", "rule": "replicas"}
        self._query("osd pool create", pool="data", pg_num=experiment.groups, pgp_num=experiment.groups, **options)
        self._lab.wait_until(self._is_clean)
        self._pool = self._cluster.open_ioctx("data")
        # Small writes first, until every log has been trimmed.
        for _ in range(4 * _LOG_ENTRIES * experiment.groups // experiment.objects):
            for number in range(experiment.objects):
                self._pool.write_full(f"o{number}", b"x")
        for number in range(experiment.objects):
            self._pool.write_full(f"o{number}", self._data)
        self._lab.wait_until(
            lambda: sum(group["stat_sum"]["num_objects"] for group in self._list_groups()) == experiment.objects
        )
        # A new OSD reports no peer as failed within its first heartbeats.
        time.sleep(5)

    def _is_clean(self) -> bool:
        states = self._query("status")["pgmap"]["pgs_by_state"]
        clean = sum(state["count"] for state in states if state["state_name"] == "active+clean")
        return bool(clean == self._experiment.groups)

    def _find_group(self, name: str) -> str:
        return str(self._query("osd map", pool="data", object=name)["pgid"])

    def _list_groups(self) -> list[dict[str, Any]]:
        return list(self._query("pg dump", dumpcontents=["pgs"])["pg_stats"])

    def dump_groups(self) -> list[str]:
        """Return the lines of a ``pangu.placement.map``: the groups now, and as ``crushtool`` maps them after each step.

        This changes nothing in the cluster.
        """
        experiment = self._experiment
        crush_map = self._lab.folder / "crushmap"
        crush_map.write_bytes(self._cluster.mon_command(json.dumps({"prefix": "osd getcrushmap"}), b"")[1])
        if self._map_groups(crush_map, []) != self._holders:
            raise LabError("crushtool does not reproduce the cluster's map of groups")
        objects = {group["pgid"]: group["stat_sum"]["num_objects"] for group in self._list_groups()}
        lines = ["group,disks,objects,out,in"]
        lines += [f"{name},{self._name_disks(osds)},{objects[name]},," for name, osds in sorted(self._holders.items())]
        out_hosts: list[int] = []
        for step in experiment.list_steps():
            if step.action == "restart":
                continue
            if step.action == "join":
                for osd in self._list_osds(step.host):
                    item = f"--add-item {osd} {experiment.find_weight(step.host)} osd.{osd} --loc host host{step.host}"
                    run("crushtool", "-i", str(crush_map), "-o", str(crush_map), *item.split())
                change = f",{experiment.name_machine(step.host)}"
            else:
                out_hosts.append(step.host)
                change = " ".join(map(experiment.name_machine, out_hosts)) + ","
            for name, osds in self._map_groups(crush_map, out_hosts).items():
                if osds != self._holders[name]:
                    lines.append(f"{name},{self._name_disks(osds)},,{change}")
        return lines

    def _map_groups(self, crush_map: Path, out_hosts: list[int]) -> dict[str, list[int]]:
        """Return the OSDs that CRUSH gives each group while these hosts are out."""
        (pool,) = self._query("osd dump")["pools"]
        options = f"--rule {pool['crush_rule']} --pool-id {pool['pool']} --num-rep {pool['size']}"
        options += f" --min-x 0 --max-x {pool['pg_num'] - 1}"
        options += "".join(f" --weight {osd} 0" for host in out_hosts for osd in self._list_osds(host))
        output = run("crushtool", "-i", str(crush_map), "--test", "--show-mappings", *options.split())
        mappings = re.findall(r"x (\d+) (\[.*\])", output)
        return {f"{pool['pool']}.{int(number):x}": json.loads(osds) for number, osds in mappings}

    def _name_disks(self, osds: list[int]) -> str:
        names = []
        for osd in osds + [_NO_OSD] * (self._experiment.width - len(osds)):
            host, disk = divmod(osd, self._experiment.disks)
            names.append("-" if osd == _NO_OSD else f"{self._experiment.name_machine(host)}/d{disk}")
        return " ".join(names)

    def start_clients(self, offered: Sequence[OfferedRequest]) -> None:
        pools = [client.open_ioctx("data") for client in self._clients]
        if self._experiment.rate_per_s:
            threading.Thread(target=self._run_open_load, args=(pools, offered), daemon=True).start()
            return
        for number, pool in enumerate(pools):
            threading.Thread(target=self._run_client, args=(pool, random.Random(number)), daemon=True).start()

    def _run_open_load(self, pools: list[Any], offered: Sequence[OfferedRequest]) -> None:
        started_s = time.monotonic()
        for pool, request in zip(itertools.cycle(pools), offered):
            time.sleep(max(0.0, started_s + request.start_s - time.monotonic()))
            arguments = pool, request.object_number, request.offset_bytes
            threading.Thread(target=self._send_request, args=arguments, daemon=True).start()

    def _run_client(self, pool: Any, rng: random.Random) -> None:
        for _ in range(_MAX_REQUESTS):
            self._send_request(pool, rng.randrange(self._experiment.objects), offset_bytes=0)
            if len(self._written) > KEPT_WRITES:
                pool.aio_remove(self._written.popleft())

    def _send_request(self, pool: Any, object_to_read: int, offset_bytes: int) -> None:
        start_s = time.monotonic()
        if self._experiment.load == "read":
            pool.read(self._objects[object_to_read], self._experiment.request_kib << 10, offset_bytes)
        else:
            name = f"w{next(self._numbers)}"
            pool.write_full(name, self._data)
            self._written.append(name)
        self._requests.append(Request(start_s, time.monotonic()))

    def list_requests(self) -> list[Request]:
        return list(self._requests)

    def apply(self, step: Step) -> None:
        osds = self._list_osds(step.host)
        match step.action:
            case "crash" | "kill":
                for osd in osds:
                    self._lab.kill(f"osd{osd}")
            case "stop":
                # Objects in memory survive only an orderly stop.
                for osd in osds:
                    self._lab.send_signal(f"osd{osd}", signal.SIGTERM)
            case "restart":
                for osd in osds:
                    self._lab.wait_for_exit(f"osd{osd}")
                self._start_osds(step.host)
            case "join":
                self._start_osds(step.host)
                self._await_osds(self._experiment.servers)
            case "drain":
                self._query("osd out", ids=[str(osd) for osd in osds])

    def poll_repair(self) -> tuple[int, bool]:
        groups = self._list_groups()
        for group in groups:
            name = group["pgid"]
            # A group's count can fall while it peers. It has an object once, however many OSDs have received it.
            objects = max(0, group["stat_sum"]["num_objects_recovered"] - self._recovered_objects[name])
            self._recovered_objects[name] += objects
            new_osds = self._count_new_osds(self._holders[name], group["up"])
            # While a group only lacks an OSD, it recovers nothing but the writes that the failure has interrupted.
            is_waiting = not new_osds and len(set(group["up"]) - {_NO_OSD}) < self._experiment.width
            if not is_waiting:
                self._copied_pieces += objects * max(1, new_osds)
            if group["state"] == "active+clean":
                self._holders[name] = group["up"]
        return self._copied_pieces, all(group["state"] == "active+clean" for group in groups)

    def _count_new_osds(self, before: list[int], after: list[int]) -> int:
        """Count the pieces whose OSD has changed. Those of a code cannot change their position either."""
        if self._experiment.data_pieces > 1:
            return sum(new not in (old, _NO_OSD) for old, new in zip(before, after, strict=True))
        return len(set(after) - set(before))
