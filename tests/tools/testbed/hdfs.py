"""A real HDFS: the NameNode and the clients on the hub, and a DataNode on each host.

Besides addresses, folders, logging and the fields of the experiment, these settings differ from the defaults. The
scenario states those that are marked with †.

- ``dfs.namenode.heartbeat.recheck-interval`` †: 5 s (default: 300 s). A DataNode is dead after 40 s, not 630 s.
- ``dfs.namenode.replication.max-streams-hard-limit``: twice ``throttle`` (default: 4). Keeps the default ratio of the
  two limits.
- ``dfs.namenode.replication.pending.timeout-sec``: 30 s (default: 300 s). Shortened with the timer above. A copy from
  or to a DataNode that has just failed is repeated only after one to two such timeouts. **The model does not have this
  wait.**
- ``dfs.blocksize``: the object, at least 1 MiB (default: 128 MiB). A DataNode reserves a whole block. Small blocks may
  fit into socket buffers, which frees a stream early.
- ``dfs.namenode.replication.considerLoad``: false while the dataset is written (default: true). That takes a few
  heartbeats, so a DataNode that is busy at one would get too few blocks.
- ``dfs.hosts.exclude``: a file (default: none). For drains.
- ``net.topology.node.switch.mapping.impl``, ``net.topology.table.file.name`` †: a table (default: a script). For racks.
- ``dfs.webhdfs.enabled``, ``dfs.namenode.datanode.registration.ip-hostname-check``: false (default: true). There are no
  web pages and no DNS.
- Java: 200 MB of heap, serial collector, only the fast compiler, no verifier. Many servers share few cores.
"""

import os
import re
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from tests.tools.testbed.experiment import CLIENTS, HDFS_RECHECK_S, KEPT_WRITES, OFFERED_LOAD, Experiment, Step
from tests.tools.testbed.lab import HUB, Lab, address_of
from tests.tools.testbed.system import OfferedRequest, Request, write_offered_load

#: The variables that name a JDK 8 and the folder with the jars of Hadoop.
JDK_VARIABLE = "FEITIAN_JDK"
JARS_VARIABLE = "FEITIAN_HDFS_JARS"
#: A failed copy is requested again after one to two times this. It is shortened as the time until a DataNode is dead is.
_PENDING_TIMEOUT_S = 30
_SERVER_PACKAGE = "org.apache.hadoop.hdfs.server"
#: Many virtual machines share few cores.
_JAVA_OPTIONS = ("-Xmx200m", "-Xverify:none", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
_LOGGING = """log4j.rootLogger=WARN,console
log4j.logger.org.apache.hadoop.hdfs.StateChange=INFO
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.layout=org.apache.log4j.SimpleLayout
"""


class Hdfs:
    """See :class:`.system.System`. Raises LabError."""

    def __init__(self, lab: Lab, experiment: Experiment) -> None:
        self._lab = lab
        self._experiment = experiment
        self._binaries = Path(os.environ[JDK_VARIABLE], "bin")
        jars = Path(os.environ[JARS_VARIABLE])
        self._class_path = f"{lab.folder}:{jars}/*"
        self.version = f"HDFS {next(jars.glob('hadoop-hdfs-*.jar')).stem.removeprefix('hadoop-hdfs-')}"
        # The hosts that are down or being drained.
        self._absent: set[int] = set()
        # For each block of such a host, all hosts that have had it.
        self._affected: dict[str, set[int]] = {}
        self._copied_replicas = 0
        self._configure(considers_load=False)
        source = Path(__file__).with_name("HdfsClient.java")
        lab.start("javac", [str(self._binaries / "javac"), "-proc:none", "-cp", self._class_path, "-d", ".", str(source)])
        self._start_java("format", "name", f"{_SERVER_PACKAGE}.namenode.NameNode", "-format")
        lab.wait_for_exit("format")
        self._start_java("namenode", "name", f"{_SERVER_PACKAGE}.namenode.NameNode")
        for host in range(experiment.servers):
            self._start_datanode(host)
        lab.wait_until(lambda: lab.read_log("namenode").count("registerDatanode") >= experiment.servers)
        lab.wait_for_exit("javac")
        numbers = (experiment.objects, experiment.object_bytes, CLIENTS, KEPT_WRITES, experiment.duration_s)
        pacing = OFFERED_LOAD if experiment.rate_per_s else "closed"
        self._start_java("client", "client", "HdfsClient", experiment.load, *map(str, numbers), pacing)
        lab.wait_until(lambda: "LOADED" in lab.read_log("client"))
        self._restart_namenode()
        self._dataset = set(self._locate_blocks())

    def _start_datanode(self, host: int) -> None:
        self._start_java(f"datanode{host}", address_of(host), f"{_SERVER_PACKAGE}.datanode.DataNode", host=host)

    def _restart_namenode(self) -> None:
        """Make the NameNode forget the copies that it has requested while the dataset was written.

        It requests one if a DataNode reports a new block late. That copy can fail, and then counts as pending until a
        timeout, before which its block is not repaired.
        """
        self._lab.kill("namenode")
        self._configure(considers_load=True)
        self._start_java("restarted", "name", f"{_SERVER_PACKAGE}.namenode.NameNode")
        self._lab.wait_until(lambda: "Leaving safe mode" in self._lab.read_log("restarted"))

    def _configure(self, *, considers_load: bool) -> None:
        """Write the configuration. ``considers_load``: whether placement avoids busy DataNodes, as it does by default.

        The dataset is written within a few heartbeats, so a DataNode that is busy at one would miss much of its share.
        """
        folder = self._lab.folder
        experiment = self._experiment
        settings = {
            "fs.defaultFS": f"hdfs://{HUB}:8020",
            "hadoop.tmp.dir": f"{folder}/${{node}}",
            "dfs.datanode.hostname": "${node}",
            "dfs.webhdfs.enabled": "false",
            "dfs.namenode.datanode.registration.ip-hostname-check": "false",
            "dfs.replication": experiment.width,
            # A DataNode reserves the space of a whole block.
            "dfs.blocksize": max(experiment.object_bytes, 1 << 20),
            "dfs.namenode.heartbeat.recheck-interval": HDFS_RECHECK_S * 1000,
            "dfs.namenode.replication.max-streams": experiment.throttle,
            "dfs.namenode.replication.max-streams-hard-limit": 2 * experiment.throttle,
            "dfs.namenode.replication.pending.timeout-sec": _PENDING_TIMEOUT_S,
            "dfs.namenode.replication.considerLoad": str(considers_load).lower(),
            "dfs.hosts.exclude": folder / "excluded",
        }
        (folder / "excluded").touch()
        if experiment.racks > 1:
            settings["net.topology.node.switch.mapping.impl"] = "org.apache.hadoop.net.TableMapping"
            settings["net.topology.table.file.name"] = folder / "racks"
            lines = [f"{address_of(host)} /rack{experiment.find_rack(host)}\n" for host in range(experiment.servers)]
            (folder / "racks").write_text("".join(lines))
        properties = "".join(
            f"<property><name>{name}</name><value>{value}</value></property>" for name, value in settings.items()
        )
        for name in ("core-site.xml", "hdfs-site.xml"):
            (folder / name).write_text(f"<configuration>{properties}</configuration>")
        (folder / "log4j.properties").write_text(_LOGGING)
        # The jars have no web pages.
        for name in ("hdfs", "datanode", "static"):
            (folder / "webapps" / name).mkdir(parents=True, exist_ok=True)

    def _start_java(self, name: str, node: str, *arguments: str, host: int | None = None) -> None:
        properties = (f"-Djava.io.tmpdir={self._lab.folder}", f"-Dnode={node}")
        java = str(self._binaries / "java")
        self._lab.start(name, [java, *_JAVA_OPTIONS, *properties, "-cp", self._class_path, *arguments], host)

    def _list_blocks(self, host: int) -> set[str]:
        """Return the complete blocks in a DataNode's folder."""
        folder = next((self._lab.folder / address_of(host)).glob("dfs/data/current/BP*/current/finalized"))
        return {name for _, _, names in os.walk(folder) for name in names if re.fullmatch(r"blk_\d+", name)}

    def start_clients(self, offered: Sequence[OfferedRequest]) -> None:
        write_offered_load(self._lab.folder / OFFERED_LOAD, offered)
        (self._lab.folder / "start").touch()

    def list_requests(self) -> list[Request]:
        times_ns = re.findall(r"FINISHED (\d+) (\d+)\n", self._lab.read_log("client"))
        return [Request(int(start_ns) / 1e9, int(end_ns) / 1e9) for start_ns, end_ns in times_ns]

    def _locate_blocks(self) -> dict[str, set[int]]:
        holders = defaultdict(set)
        for host in range(self._experiment.servers):
            for block in self._list_blocks(host):
                holders[block].add(host)
        return holders

    def apply(self, step: Step) -> None:
        if step.action == "restart":
            self._start_datanode(step.host)
            self._absent.remove(step.host)
            return
        if step.action == "drain":
            (self._lab.folder / "excluded").write_text(address_of(step.host))
            (self._lab.folder / "refresh").touch()
        else:
            self._lab.kill(f"datanode{step.host}")
        self._absent.add(step.host)
        for block, hosts in self._locate_blocks().items():
            # A closed load may delete a file before it is repaired. A block with fewer replicas is still being written.
            is_kept = block in self._dataset or (self._experiment.rate_per_s and len(hosts) >= self._experiment.width)
            if step.host in hosts and is_kept:
                self._affected.setdefault(block, hosts)

    def poll_repair(self) -> tuple[int, bool]:
        holders = self._locate_blocks()
        for block, known in self._affected.items():
            self._copied_replicas += len(holders[block] - known)
            known.update(holders[block])
        is_complete = all(len(holders[block] - self._absent) >= self._experiment.width for block in self._affected)
        return self._copied_replicas, is_complete
