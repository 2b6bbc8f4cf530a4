"""Real etcd and ZooKeeper servers in a lab, and the few requests that an experiment sends to them."""

import base64
import contextlib
import http.client
import json
import socket
import struct
from pathlib import Path
from typing import Any, Protocol

from tests.tools.testbed.lab import HUB, Lab, address_of

#: A write is given up after this time, so that a request to the old leader does not hide the end of an outage.
WRITE_TIMEOUT_S = 0.1
ZOOKEEPER_JAR = Path("/usr/share/java/zookeeper.jar")
_QUERY_TIMEOUT_S = 2.0
_ETCD_PORT = 2379
_ZOOKEEPER_PORT = 2181
_SESSION_KEY = "/held"


class Quorum(Protocol):
    """The servers of a coordination service, one on each host. A request that fails raises OSError."""

    def build_command(self, host: int) -> list[str]:
        """Write the files of a server, and return the command that starts or restarts it."""

    def read_version(self) -> str:
        """Return the product and its version."""

    def is_leader(self, host: int) -> bool:
        """Return whether a server leads."""

    def write(self, host: int) -> None:
        """Commit a write through a server."""

    def abandon_session(self, host: int) -> None:
        """Open a session with an ephemeral key, and never renew it."""

    def is_session_expired(self, host: int) -> bool:
        """Return whether that key is gone."""


class Etcd:
    """etcd, through the JSON gateway of its API v3. A lease is its session."""

    def __init__(self, *, servers: int, heartbeat_ms: int, election_timeout_ms: int, session_s: int) -> None:
        self._servers = servers
        self._heartbeat_ms = heartbeat_ms
        self._election_timeout_ms = election_timeout_ms
        self._session_s = session_s

    def build_command(self, host: int) -> list[str]:
        peers = [f"http://{address_of(peer)}:2380" for peer in range(self._servers)]
        client_url = f"http://{address_of(host)}:{_ETCD_PORT}"
        return [
            "etcd",
            f"--name=m{host}",
            "--pre-vote",
            f"--heartbeat-interval={self._heartbeat_ms}",
            f"--election-timeout={self._election_timeout_ms}",
            "--initial-cluster=" + ",".join(f"m{peer}={url}" for peer, url in enumerate(peers)),
            f"--listen-peer-urls={peers[host]}",
            f"--initial-advertise-peer-urls={peers[host]}",
            f"--listen-client-urls={client_url}",
            f"--advertise-client-urls={client_url}",
        ]

    @staticmethod
    def _call(host: int, path: str, timeout_s: float = _QUERY_TIMEOUT_S, **body: object) -> Any:
        connection = http.client.HTTPConnection(address_of(host), _ETCD_PORT, timeout=timeout_s)
        try:
            with contextlib.closing(connection):
                connection.request("POST", f"/v3/{path}", json.dumps(body))
                reply = json.load(connection.getresponse())
        except (http.client.HTTPException, ValueError) as error:
            raise OSError(error) from error
        if "header" not in reply:
            raise OSError(reply)
        return reply

    def read_version(self) -> str:
        return f"etcd {self._call(0, 'maintenance/status')['version']}"

    def is_leader(self, host: int) -> bool:
        status = self._call(host, "maintenance/status")
        return bool(status.get("leader") == status["header"]["member_id"])

    def write(self, host: int) -> None:
        self._call(host, "kv/put", WRITE_TIMEOUT_S, key=_encode_base64("/probe"))

    def abandon_session(self, host: int) -> None:
        lease = self._call(host, "lease/grant", TTL=self._session_s)["ID"]
        self._call(host, "kv/put", key=_encode_base64(_SESSION_KEY), lease=lease)

    def is_session_expired(self, host: int) -> bool:
        return "kvs" not in self._call(host, "kv/range", key=_encode_base64(_SESSION_KEY), serializable=True)


class ZooKeeper:
    """ZooKeeper, through its wire protocol and its four-letter commands."""

    def __init__(self, lab: Lab, *, servers: int, tick_ms: int, sync_limit: int, session_s: int) -> None:
        self._lab = lab
        self._servers = servers
        self._tick_ms = tick_ms
        self._sync_limit = sync_limit
        self._session_s = session_s

    def build_command(self, host: int) -> list[str]:
        folder = self._lab.folder / f"m{host}"
        folder.mkdir(exist_ok=True)
        (folder / "myid").write_text(str(host + 1))
        settings = [
            f"tickTime={self._tick_ms}",
            "initLimit=10",
            f"syncLimit={self._sync_limit}",
            f"dataDir={folder}",
            f"clientPort={_ZOOKEEPER_PORT}",
            "maxClientCnxns=0",
            "admin.enableServer=false",
            "4lw.commands.whitelist=srvr,dump",
            *(f"server.{peer + 1}={address_of(peer)}:2888:3888" for peer in range(self._servers)),
        ]
        (folder / "zoo.cfg").write_text("\n".join(settings))
        # The lab has no name server.
        names = [f"127.0.0.1 localhost {socket.gethostname()}", f"{HUB} hub"]
        names += [f"{address_of(peer)} m{peer}" for peer in range(self._servers)]
        (folder / "hosts").write_text("\n".join(names))
        return [
            "java",
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            f"-Djdk.net.hosts.file={folder / 'hosts'}",
            "-Dzookeeper.jmx.log4j.disable=true",
            "-cp",
            str(ZOOKEEPER_JAR),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            str(folder / "zoo.cfg"),
        ]

    @staticmethod
    def _query(host: int, command: bytes) -> str:
        with socket.create_connection((address_of(host), _ZOOKEEPER_PORT), _QUERY_TIMEOUT_S) as connection:
            connection.sendall(command)
            with connection.makefile() as reply:
                text = reply.read()
        if not text or "not currently serving" in text:
            raise OSError(text)
        return text

    def _open_session(self, host: int, timeout_s: float, *requests: bytes) -> None:
        # Protocol version, last zxid, timeout, session id, and a password of 16 zero bytes.
        connect = struct.pack(">iqiq", 0, 0, self._session_s * 1000, 0) + _prefix_length(bytes(16))
        address = (address_of(host), _ZOOKEEPER_PORT)
        with socket.create_connection(address, timeout_s) as connection, connection.makefile("rb") as replies:
            for request in (connect, *requests):
                connection.sendall(_prefix_length(request))
                if not replies.read(int.from_bytes(replies.read(4), "big")):
                    raise OSError("the server has closed the connection")

    def read_version(self) -> str:
        return "ZooKeeper " + self._query(0, b"srvr").removeprefix("Zookeeper version: ").partition("-")[0]

    def is_leader(self, host: int) -> bool:
        return "Mode: leader" in self._query(host, b"srvr")

    def write(self, host: int) -> None:
        # Opening a session is a write through the quorum.
        self._open_session(host, WRITE_TIMEOUT_S)

    def abandon_session(self, host: int) -> None:
        create_header = struct.pack(">ii", 1, 1)
        node = _prefix_length(_SESSION_KEY.encode()) + _prefix_length(b"")
        open_acl = struct.pack(">ii", 1, 31) + _prefix_length(b"world") + _prefix_length(b"anyone")
        ephemeral_flag = struct.pack(">i", 1)
        self._open_session(host, _QUERY_TIMEOUT_S, create_header + node + open_acl + ephemeral_flag)

    def is_session_expired(self, host: int) -> bool:
        return _SESSION_KEY not in self._query(host, b"dump")


def _encode_base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _prefix_length(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data
