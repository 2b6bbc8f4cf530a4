"""``Server``: the base class of a user's server."""

import sys
from typing import Any, NamedTuple

from simpy import Event

from feitian_sim.hardware import Disk
from feitian_sim.hardware.disk.disk import DiskRejected
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.plugin_errors import require_yield
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.facts import LeadershipAssigned, ProcessChanged
from feitian_sim.kuafu.messages import wire_bytes
from feitian_sim.workloads.servers.client import Client
from feitian_sim.workloads.servers.events import LocalOperation, read_duration_ns
from feitian_sim.workloads.servers.flushes import SharedFlushes
from feitian_sim.workloads.servers.mailbox import Mailbox
from feitian_sim.workloads.servers.messages import Directory, copy_value, read_size_bytes


class _LogEntry(NamedTuple):
    record: object
    size_bytes: int


class Server(Client):
    """Base class of your own server: define :meth:`start`, and mark handlers with ``@handles(MessageClass)``.

    A load starts it with ``context.start_server``. An object is one incarnation: a restart makes a new object, so only
    the synced records of the log are sure to survive a crash. A server also has all members of ``Client``.
    """

    #: Set this while the server leads its role. It serves only the fault targets ``leader`` and ``follower``.
    is_leader: bool = False
    #: Whether to drop a call whose timeout, counted from its reading by this server, ends before its handler starts.
    drop_expired: bool = False

    def __init__(self, endpoint: Endpoint, directory: Directory, name: str, mailbox: Mailbox, disk: Disk | None) -> None:
        super().__init__(endpoint, directory, name, mailbox)
        self.__endpoint = endpoint
        self.__sim = endpoint.sim
        self.__owner = endpoint.owner
        self.__log_name = name
        self.__disk = disk
        if disk is not None:
            journal = disk.journal(name)
            journal.truncate()
            self.__flushes = SharedFlushes(journal, endpoint.owner)
            if lost_count := journal.take_dropped_count():
                self.__sim.trace(ProcessChanged, self.address, f"{pluralize(lost_count, 'unsynced record')} lost")

    def __setattr__(self, name: str, value: object) -> None:
        if name in RESERVED_NAMES:
            raise PluginError(f"self.{name} clashes with a member of Server: choose another name")
        if name == "drop_expired":
            if not isinstance(value, bool):
                raise PluginError(f"{type(self).__name__}.drop_expired must be True or False, not {value!r}")
            self.__endpoint.drops_expired = value
        super().__setattr__(name, value)
        if name == "is_leader":
            self.__sim.trace(LeadershipAssigned, self.address)

    def start(self) -> Any:
        """Create the state, recover from the log, and start background processes. It is called at each start.

        It may be a generator that waits for the disk and the CPU. Messages wait until it returns.
        """

    def compute(self, duration: str) -> Event:
        """Yield this to keep one core of the machine busy for ``duration``, after waiting for a free core."""
        require_yield(sys._getframe(1), "compute")
        done = LocalOperation(self.__sim, "compute")
        self.machine.cpu.submit(read_duration_ns(duration, "compute"), self.__owner, done.succeed)
        return done

    def read_disk(self, size_bytes: int) -> Event:
        """Yield this to wait for a read of ``size_bytes`` at a random position of the disk. It returns no data."""
        require_yield(sys._getframe(1), "read_disk")
        done = LocalOperation(self.__sim, "read_disk")
        self.__require_disk().read(read_size_bytes(size_bytes, "size_bytes"), self.__owner, done.succeed)
        return done

    def append(self, record: object, size_bytes: int | None = None) -> Event:
        """Yield this to add a copy of ``record`` to the log. The record is durable only after a later :meth:`sync`.

        ``size_bytes`` is by default the record's ``wire_bytes``, or 256. If the disk rejects the write, the server
        crashes and is restarted.
        """
        require_yield(sys._getframe(1), "append")
        disk = self.__require_disk()
        size_bytes = read_size_bytes(wire_bytes(record) if size_bytes is None else size_bytes, "size_bytes")
        entry = _LogEntry(copy_value(record), size_bytes)
        done = LocalOperation(self.__sim, "append")
        try:
            disk.journal(self.__log_name).append(entry, size_bytes, self.__owner, done.succeed)
        except DiskRejected:
            disk.stop(self.__owner, "write")
        return done

    def sync(self) -> Event:
        """Yield this to make all records durable that were appended before. If that fails, the server crashes.

        Concurrent syncs share a flush of the disk.
        """
        require_yield(sys._getframe(1), "sync")
        self.__require_disk()
        done = LocalOperation(self.__sim, "sync")
        self.__flushes.sync(done.succeed)
        return done

    def read_log(self) -> Event:
        """Yield this to get a list with copies of the log's records, oldest first. It takes the time of the read."""
        require_yield(sys._getframe(1), "read_log")
        disk = self.__require_disk()
        entries: list[Any] = disk.journal(self.__log_name).list_records()
        records = [copy_value(entry.record) for entry in entries]
        done = LocalOperation(self.__sim, "read_log")
        if entries:
            disk.read(sum(entry.size_bytes for entry in entries), self.__owner, done.succeed, records)
        else:
            done.succeed(records)
        return done

    def __require_disk(self) -> Disk:
        if self.__disk is None:
            raise PluginError(f"the machine {self.machine.name} has no disk: set cluster.machine.disks")
        return self.__disk


#: The members that a user's class, its attributes and its settings must not replace.
RESERVED_NAMES = frozenset(name for name in dir(Server) if name[0] != "_") - {"start", "is_leader", "drop_expired"}
