"""A real Ceph: one monitor and one manager on the hub, and OSDs that keep their objects in memory or in BlueStore."""

from __future__ import annotations

import collections
import importlib
import itertools
import json
import random
import threading
import time
import uuid
from typing import Any

from tests.tools.testbed.disks import HardDisks
from tests.tools.testbed.experiment import CEPH_DOWN_OUT_S, CLIENTS, KEPT_WRITES, Experiment
from tests.tools.testbed.lab import HUB, Lab, LabError, address_of, run

#: Entries of a group's log. With so few, a young pool is backfilled as an old one would be, and not replayed.
_LOG_ENTRIES = 5
_MAX_REQUESTS = 1_000_000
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
osd_min_pg_log_entries = {log_entries}
osd_max_pg_log_entries = {log_entries}
osd_pg_log_trim_min = 1
"""


class Ceph:
    """See :class:`.measure.System`. Raises LabError."""

    def __init__(self, lab: Lab, experiment: Experiment) -> None:
        self._lab = lab
        self._experiment = experiment
        self._config = lab.folder / "ceph.conf"
        self._disks = HardDisks(lab)
        # Ceph stores zeros like any data, and an emulated disk needs no memory for them.
        self._data = bytes(experiment.object_bytes)
        self._finished: list[int] = []
        self._recovered = 0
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
        self._before = self._list_groups()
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
        for osd in self._list_osds(host):
            key = str(uuid.uuid4())
            self._query("osd new", uuid=key, id=osd)
            (self._lab.folder / f"osd{osd}").mkdir()
            if self._experiment.disk == "hdd":
                (self._lab.folder / f"osd{osd}" / "block").symlink_to(self._disks.add(osd))
            run("ceph-osd", "-c", str(self._config), "-i", str(osd), "--mkfs", "--osd-uuid", key, "--no-mon-config")
            with self._config.open("a") as config:
                config.write(f"[osd.{osd}]\ncrush_location = root=default host=host{host}\n")
                config.write(f"public_addr = {address_of(host)}\ncluster_addr = {address_of(host)}\n")

    def _start_osds(self, host: int) -> None:
        for osd in self._list_osds(host):
            self._lab.start(f"osd{osd}", ["ceph-osd", "-c", str(self._config), "-f", "-i", str(osd)], host)

    def _await_osds(self, hosts: int) -> None:
        self._lab.wait_until(lambda: self._query("osd stat")["num_up_osds"] == hosts * self._experiment.disks)

    def _create_pool(self) -> None:
        experiment = self._experiment
        options = {}
        if experiment.data_pieces > 1:
            parities = experiment.width - experiment.data_pieces
            profile = [f"k={experiment.data_pieces}", f"m={parities}", "crush-failure-domain=host"]
            self._query("osd erasure-code-profile set", name="code", profile=profile)
            options = {"pool_type": "erasure", "erasure_code_profile": "code"}
        self._query("osd pool create", pool="data", pg_num=experiment.groups, pgp_num=experiment.groups, **options)
        self._lab.wait_until(self._is_clean)
        self._pool = self._cluster.open_ioctx("data")
        # Small writes first, until every log has been trimmed.
        for _ in range(4 * _LOG_ENTRIES * experiment.groups // experiment.objects):
            for number in range(experiment.objects):
                self._pool.write_full(f"o{number}", b"x")
        for number in range(experiment.objects):
            self._pool.write_full(f"o{number}", self._data)
        self._lab.wait_until(lambda: sum(group[0] for group in self._list_groups().values()) == experiment.objects)
        # A new OSD reports no peer as failed within its first heartbeats.
        time.sleep(5)

    def _is_clean(self) -> bool:
        states = self._query("status")["pgmap"]["pgs_by_state"]
        clean = sum(state["count"] for state in states if state["state_name"] == "active+clean")
        return bool(clean == self._experiment.groups)

    def _list_groups(self) -> dict[str, tuple[int, list[int]]]:
        """Return the objects and the OSDs of each placement group."""
        groups = self._query("pg dump", dumpcontents=["pgs"])["pg_stats"]
        return {group["pgid"]: (group["stat_sum"]["num_objects"], group["up"]) for group in groups}

    def start_clients(self) -> None:
        numbers = itertools.count()
        written: collections.deque[str] = collections.deque()

        def request(pool: Any, rng: random.Random) -> None:
            while (number := next(numbers)) < _MAX_REQUESTS:
                if self._experiment.load == "read":
                    pool.read(f"o{rng.randrange(self._experiment.objects)}", len(self._data))
                else:
                    pool.write_full(f"w{number}", self._data)
                    written.append(f"w{number}")
                    if len(written) > KEPT_WRITES:
                        pool.aio_remove(written.popleft())
                self._finished.append(number)

        for number, client in enumerate(self._clients):
            arguments = client.open_ioctx("data"), random.Random(number)
            threading.Thread(target=request, args=arguments, daemon=True).start()

    def count_requests(self) -> int:
        return len(self._finished)

    def kill_last_server(self) -> None:
        for osd in self._list_osds(self._experiment.servers - 1):
            self._lab.kill(f"osd{osd}")

    def add_last_server(self) -> None:
        self._start_osds(self._experiment.servers - 1)
        self._await_osds(self._experiment.servers)

    def poll_repair(self) -> tuple[int, bool]:
        groups = self._query("pg dump", dumpcontents=["pgs"])["pg_stats"]
        # A group's count can fall while it peers.
        self._recovered = max(self._recovered, sum(group["stat_sum"]["num_objects_recovered"] for group in groups))
        return self._recovered, self._is_clean()

    def count_restored_pieces(self) -> int:
        """Count the pieces whose OSD has changed. Those of a code cannot change their position either."""
        if not self._is_clean():
            raise LabError(f"the repair is not complete after {self._experiment.duration_s} s: raise duration_s")
        pieces = 0
        for name, (objects, osds) in self._list_groups().items():
            before = self._before[name][1]
            if self._experiment.data_pieces > 1:
                pieces += objects * sum(old != new for old, new in zip(before, osds, strict=True))
            else:
                pieces += objects * len(set(osds) - set(before))
        return pieces
