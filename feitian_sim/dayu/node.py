"""The node daemon of a machine: installs releases, and restarts the processes that run them.

A command names a role and its version, and is idempotent: a repeated one joins the install in progress, or is answered as
done. The daemon fetches the package while the old process still serves. Then it stops the process, converts its data,
marks the new version as installed, and starts it. The command is answered when the process serves, or has failed to.

The installed version is recorded on disk. If the machine or the daemon dies before that, the old version starts again.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial

from feitian_sim.dayu.config import PackageConfig
from feitian_sim.dayu.facts import Installed, ProcessStopped
from feitian_sim.dayu.messages import BE_DAYU, GetProcessState, Install, InstallEnded, ProcessState
from feitian_sim.dayu.plan import PACKAGE
from feitian_sim.dayu.ports import NODE_PORT, NODE_ROLE
from feitian_sim.hardware import Daemon, Machine
from feitian_sim.hardware.release import Release
from feitian_sim.kernel import MILLISECOND, SECOND, Steps
from feitian_sim.kuafu import Endpoint, Identities, IncomingCall, Kuafu
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.runtime.fencing import Fence
from feitian_sim.runtime.packages.cache import PackageCache
from feitian_sim.runtime.packages.source import PackageSource
from feitian_sim.runtime.server_process import ServerProcess

#: How often a starting process is polled for readiness.
_CHECK_NS = 250 * MILLISECOND


@dataclass(frozen=True, slots=True)
class NodeContext:
    """Context shared by all node daemons. ``packages`` is keyed by module and version."""

    kuafu: Kuafu
    identities: Identities
    packages: Callable[[], Mapping[tuple[str, str], PackageConfig]]
    #: The initial version of all modules.
    first_version: str
    cache_of: Callable[[Machine], PackageCache]
    #: Where a process gets packages that no other machine has.
    source_of: Callable[[Endpoint], PackageSource | None]
    #: Whether a machine's process of a role leads its group.
    leads: Callable[[str, str], bool]


@dataclass(slots=True)
class _Work:
    """An install in progress, with the RPCs that wait for it to finish."""

    version: str
    since_ns: int
    calls: list[IncomingCall] = field(default_factory=list)


class NodeDaemon:
    """The node daemon of one machine, across all its restarts."""

    def __init__(self, parts: NodeContext, machine: Machine) -> None:
        self._parts = parts
        self._machine = machine
        self._sim = machine.sim
        self.process = ServerProcess(parts.kuafu, parts.identities, machine, NODE_ROLE, NODE_PORT)
        self._cache = parts.cache_of(machine)
        self._works: dict[str, _Work] = {}
        self._fence = Fence()
        # On disk: the previous release of each process that it has stopped and not yet restarted.
        self._stopped: dict[str, Release | None] = {}
        self.process.on_start.append(self._start)
        self.process.serve(Install, self._install, BE_DAYU)
        self.process.serve(GetProcessState, self._report_process, BE_DAYU)

    def _start(self) -> None:
        self._works.clear()
        self._cache.serve(self.process.endpoint, self._parts.source_of(self.process.endpoint))
        for role in tuple(self._stopped):
            daemon = self._get_daemon(role)
            daemon.release = self._stopped.pop(role)
            daemon.start()

    def _get_daemon(self, role: str) -> Daemon:
        return next(daemon for daemon in self._machine.daemons if daemon.role == role)

    def _report_process(self, call: IncomingCall) -> None:
        requested: GetProcessState = call.message
        if not self._fence.admits(requested.epoch):
            call.fail(_OLD)
            return
        if requested.role.endswith(PACKAGE):
            call.reply(ProcessState(serves=True, leads=False))
            return
        role, daemon = requested.role, self._get_daemon(requested.role)
        is_running = daemon.alive and role not in self._works
        serves = is_running and daemon.serves()
        call.reply(ProcessState(serves, self._parts.leads(role, self._machine.name), daemon.since_ns, is_running))

    def _install(self, call: IncomingCall) -> None:
        order: Install = call.message
        if not self._fence.admits(order.epoch):
            call.fail(_OLD)
            return
        work = self._works.get(order.role)
        if work is not None and work.version == order.version:
            work.calls.append(call)
            return
        if work is not None:
            # The older command finishes first: a process is never between two versions.
            call.fail(f"{order.role} is getting {work.version}")
            return
        if order.role.endswith(PACKAGE):
            self._works[order.role] = work = _Work(order.version, self._sim.now, [call])
            self._cache.fetch(
                self._get_package(order.role, order.version).file_name,
                partial(self._on_package_fetched, order.role, work),
            )
            return
        daemon = self._get_daemon(order.role)
        if not order.version:
            daemon.kill()
            daemon.release = None
            call.reply(InstallEnded())
            return
        if self._runs(daemon, order.version) and daemon.serves():
            call.reply(InstallEnded())
            return
        self._works[order.role] = work = _Work(order.version, self._sim.now, [call])
        self.process.owner.process(self._execute(order.role, daemon, work))

    def _get_package(self, role: str, version: str) -> PackageConfig:
        return self._parts.packages()[role.partition(".")[0], version]

    def _on_package_fetched(self, role: str, work: _Work, reason: str) -> None:
        """Answer the commands of a package-only install. If the fetch failed, the machine counts as offline."""
        del self._works[role]
        for call in work.calls:
            if reason:
                call.fail(f"the package did not arrive: {reason}")
            else:
                call.reply(InstallEnded())

    def _runs(self, daemon: Daemon, version: str) -> bool:
        """Whether a process runs this version, and will again after a restart."""
        installed = daemon.release
        runs = daemon.alive and installed is not None and installed.version == daemon.running.version
        return runs and (daemon.running.version or self._parts.first_version) == version

    def _execute(self, role: str, daemon: Daemon, work: _Work) -> Steps:
        package, down_ns = self._get_package(role, work.version), self._sim.now
        if not self._runs(daemon, work.version):
            reason = yield from self._fetch(package)
            if reason:
                self._on_install_ended(role, work, self._sim.now, f"the package did not arrive: {reason}")
                return
            down_ns = self._sim.now
            self._sim.trace(ProcessStopped, self._machine.name, role, work.version, self._fence.epoch, work.since_ns)
            if daemon is self.process.daemon:
                self._replace_itself(daemon, package)
                return
            yield from self._replace(role, daemon, package)
        until_ns = self._sim.now + package.healthy_within
        while not (daemon.alive and daemon.serves()):
            if self._sim.now >= until_ns:
                self._on_install_ended(role, work, down_ns, "it does not serve")
                return
            yield self._sim.timeout(_CHECK_NS)
        self._on_install_ended(role, work, down_ns, "")

    def _fetch(self, package: PackageConfig) -> Steps:
        """Fetch a package; returns the error, or an empty string. Initial packages are preinstalled."""
        if package.version == self._parts.first_version and not self._machine.is_bare:
            return ""
        fetched = CallEvent(self._sim)
        self._cache.fetch(package.file_name, fetched.arrived)
        return (yield fetched)

    def _replace(self, role: str, daemon: Daemon, package: PackageConfig) -> Steps:
        """Restart a process in another version; its release is unset meanwhile, so nothing else can start it."""
        self._stopped[role], daemon.release = daemon.release, None
        daemon.kill()
        if package.convert:
            converted = CallEvent(self._sim)
            self._machine.cpu.submit(package.convert, self.process.owner, converted.arrived, None)
            yield converted
        if self._machine.disks:
            written = CallEvent(self._sim)
            self._machine.disks[0].write(_NOTE_BYTES, self.process.owner, written.arrived, None)
            yield written
        del self._stopped[role]
        daemon.release = package.release_of(daemon.role)
        daemon.start()

    def _replace_itself(self, daemon: Daemon, package: PackageConfig) -> None:
        """Restart the node daemon itself in the new version; the controller's retry gets the reply."""
        self._sim.emit(Installed(self._machine.name, daemon.role, package.version, self._sim.now, 0.0, ""))
        daemon.release = package.release_of(daemon.role)
        self._sim.call_later(0, partial(_restart, daemon))

    def _on_install_ended(self, role: str, work: _Work, stopped_ns: int, error: str) -> None:
        del self._works[role]
        down_s = (self._sim.now - stopped_ns) / SECOND
        self._sim.emit(Installed(self._machine.name, role, work.version, work.since_ns, down_s, error))
        for call in work.calls:
            call.reply(InstallEnded(error))


_NOTE_BYTES = 4096
_OLD = "there is a newer controller"


def _restart(daemon: Daemon) -> None:
    daemon.kill()
    daemon.start()
