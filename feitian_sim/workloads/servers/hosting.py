"""Runs a user's ``Server`` on a ``ServerProcess``: an object for each incarnation, a process for each message."""

import re
from annotationlib import Format
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial
from inspect import getmembers_static, isgenerator, signature

from simpy import Event

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Steps
from feitian_sim.kernel.components import PLUGIN
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import build_result_error, build_yield_error, find_code
from feitian_sim.kuafu import IncomingCall, Need
from feitian_sim.kuafu.call import CallFailed
from feitian_sim.kuafu.facts import LeadershipExposed
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.workloads.servers.events import LocalOperation
from feitian_sim.workloads.servers.mailbox import Mailbox
from feitian_sim.workloads.servers.messages import Directory, Service, copy_message, copy_value, is_message, list_handled
from feitian_sim.workloads.servers.server import RESERVED_NAMES, Server

#: Every user and module has this permission in a scenario with a custom load.
_ANY_CALLER = Need("read", f"{PLUGIN}://cell/servers")
_ROLE = re.compile(rf"{PLUGIN}\.[a-z][a-z0-9_-]*")


def validate_place(role: object, machine: object) -> None:
    """Raise PluginError unless ``role`` and ``machine`` can name a user's server."""
    if not isinstance(role, str) or not _ROLE.fullmatch(role):
        raise PluginError(f'a role is "{PLUGIN}." and a lower-case name, such as "{PLUGIN}.node", not {role!r}')
    if not isinstance(machine, Machine):
        raise PluginError(f"a server needs a machine, such as context.datacenter.machines[0], not {machine!r}")


class HostedServer:
    """A user's server through all its restarts."""

    # Of the current or last incarnation; set from the first start on.
    _server: Server
    _mailbox: Mailbox
    _has_started: bool

    def __init__(
        self,
        process: ServerProcess,
        server_class: type[Server],
        settings: Mapping[str, object],
        directory: Directory,
    ) -> None:
        self.process = process
        self._server_class = server_class
        self._directory = directory
        self._handlers = _find_handlers(server_class)
        self._settings = {name: _freeze(value) for name, value in settings.items()}
        for name in settings:
            if (hasattr(Server, name) and name != "drop_expired") or callable(getattr(server_class, name, None)):
                raise PluginError(f"the setting {name} clashes with a member of the server: choose another name")
        directory.services[process.address] = Service(server_class.__name__, self._handlers)
        for message_class in self._handlers:
            process.serve(message_class, self._receive_call, _ANY_CALLER)
        process.on_start.append(self._boot)

    @property
    def is_leader(self) -> bool:
        """Whether the server runs, and says that it leads."""
        if not self.process.alive or not self._has_started:
            return False
        is_leader = self._server.is_leader
        return bool(is_leader() if callable(is_leader) else is_leader)

    def _boot(self) -> None:
        process = self.process
        disk = next(iter(process.machine.disks), None)
        # The return of a handler is the sending of its reply, which no later message may overtake.
        process.endpoint.may_delay_replies = False
        self._has_started = False
        self._mailbox = Mailbox(process.machine.sim, process.owner, is_open=False)
        self._server = self._server_class(process.endpoint, self._directory, process.daemon.name, self._mailbox, disk)
        vars(self._server).update(self._settings)
        # Only an assignment reaches the endpoint, and the value may be that of the class or of a setting.
        self._server.drop_expired = self._server.drop_expired
        for message_class in self._handlers:
            process.endpoint.subscribe(message_class, self._receive_one_way, _ANY_CALLER)
        process.machine.sim.trace(LeadershipExposed, process.address, lambda: self.is_leader)
        process.owner.process(self._start())

    def _start(self) -> Steps:
        steps = self._server.start()
        if isgenerator(steps):
            yield from _restrict_to_local_operations(steps)
        self._has_started = True
        self._mailbox.open()

    def _receive_call(self, call: IncomingCall) -> None:
        self._mailbox.put(partial(self.process.owner.process, self._handle(call.message, call)))

    def _receive_one_way(self, sender: str, message: object) -> None:
        # The duplicates of a datagram are one object, which a handler may change.
        self._mailbox.put(partial(self.process.owner.process, self._handle(copy_value(message), None)))

    def _handle(self, message: object, call: IncomingCall | None) -> Steps:
        server = self._server
        if call is not None:
            if server.drop_expired and call.has_expired:
                call.expire()
                return
            # In a ring, a handler waits for requests of its own class, which a full inbox would hold back for ever.
            call.server.release_inbox(call)
        name = self._handlers[type(message)]
        try:
            reply = getattr(server, name)(message)
            if isgenerator(reply):
                reply = yield from reply
        except CallFailed as failure:
            if call is not None:
                call.fail(str(failure))
            return
        if reply is not None and not is_message(reply):
            raise build_result_error(server, name, reply, "an object of a class with @dataclass, or None")
        if call is not None:
            call.reply(None if reply is None else copy_message(reply))


def _restrict_to_local_operations(steps: Steps) -> Steps:
    """Run the generator of ``Server.start``. Any other wait may never end, and the server would never serve."""
    result = None
    try:
        while True:
            event = steps.send(result)
            if not isinstance(event, Event):
                raise build_yield_error(steps, event)
            if not isinstance(event, LocalOperation):
                message = (
                    "start may wait only for the disk and the CPU, because messages wait until it returns: "
                    "move this into another generator, and start that with self.process(...)"
                )
                steps.throw(PluginError(message))
            result = yield event
    except StopIteration:
        return


def _find_handlers(server_class: type[Server]) -> dict[type, str]:
    """Return the name of the handler of each message class. Raises PluginError for a mistake in the server's class."""
    if not isinstance(server_class, type) or not issubclass(server_class, Server):
        raise PluginError(f"start_server takes a subclass of feitian_sim.Server, not {server_class!r}")
    handlers: dict[type, str] = {}
    for name, member in getmembers_static(server_class):
        code = find_code(member)
        subject = f"{server_class.__name__}.{name}" + (f" ({code.co_filename}:{code.co_firstlineno})" if code else "")
        if name == "__init__" and member is not Server.__init__:
            raise PluginError(f"{subject} replaces the constructor: create state in start(self)")
        if name in RESERVED_NAMES and member is not getattr(Server, name):
            raise PluginError(f"{subject} clashes with a member of Server: choose another name")
        # An override handles the messages of the method that it replaces.
        marked = (list_handled(vars(base).get(name)) for base in server_class.__mro__)
        for message_class in next(filter(None, marked), ()):
            if message_class in handlers:
                raise PluginError(f"{subject} handles {message_class.__name__}, as {handlers[message_class]} does")
            try:
                signature(member, annotation_format=Format.STRING).bind("self", "message")
            except TypeError:
                raise PluginError(f"{subject} must take one message: write `def {name}(self, message)`") from None
            handlers[message_class] = name
    return handlers


def _freeze(value: object) -> object:
    """Return a setting with read-only containers, so that no state survives a crash in them."""
    if isinstance(value, list) or type(value) is tuple:
        return tuple(map(_freeze, value))
    if isinstance(value, set):
        return frozenset(value)
    if isinstance(value, dict):
        return frozendict({key: _freeze(item) for key, item in value.items()})
    return value


@dataclass
class HostedServers:
    """All users' servers of one run."""

    directory: Directory = field(default_factory=Directory)
    by_role: dict[str, list[HostedServer]] = field(default_factory=dict)

    def add(
        self, cells: CellContext, server_class: type[Server], machine: Machine, role: str, settings: Mapping[str, object]
    ) -> None:
        """Make a server a target of faults, and start it at time 0. Its role must have a port in the directory."""
        if cells.sim.event_count:
            raise PluginError("start_server can only be called in the setup of a load")
        servers = self.by_role.setdefault(role, [])
        if any(server.process.machine is machine for server in servers):
            raise PluginError(f"{machine.name} has a server with the role {role} already: give the second another role")
        process = ServerProcess(
            kuafu=cells.kuafu,
            identities=cells.identities,
            machine=machine,
            role=role,
            port=self.directory.ports[role],
            disk=next(iter(machine.disks), None),
        )
        servers.append(HostedServer(process, server_class, settings, self.directory))
        cells.plugin_messages.update(dict.fromkeys(self.directory.services[process.address].handlers))
        cells.daemons.append(process.daemon)
        cells.at_start.append(process.daemon.start)
        cells.leaders[role] = lambda: next((server.process.machine.name for server in servers if server.is_leader), None)
