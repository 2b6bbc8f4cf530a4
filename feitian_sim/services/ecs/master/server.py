"""The ECS master server on one machine, across all its restarts.

The elected master takes over the record log, reads it, and then serves requests.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from feitian_sim.fuxi.service.pins import encode_pins
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation, Steps, Stream, noop
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.nuwa.pubsub import Publisher
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.admission import make_admission
from feitian_sim.runtime.drain_commands import StaleDrainFilter
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.pending_calls import PendingCalls
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.common.answer_log import StoredAnswer
from feitian_sim.services.common.record_log import Change, RecordLog
from feitian_sim.services.ecs import messages as m
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.ecs.errors import THROTTLING
from feitian_sim.services.ecs.facts import InstanceRecorded
from feitian_sim.services.ecs.master.controller import Controller, Programs
from feitian_sim.services.ecs.master.disk_requests import DiskRequests
from feitian_sim.services.ecs.master.host_pins import PINS_PATH, count_pins
from feitian_sim.services.ecs.master.host_registry import HostRegistry
from feitian_sim.services.ecs.master.late_requests import LateRequestFilter
from feitian_sim.services.ecs.master.requests import InstanceRequests
from feitian_sim.services.ecs.permissions import BE_HOST, NEEDS, OPERATE
from feitian_sim.services.ecs.placement import HostPolicy
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_PORT, MASTER_ROLE
from feitian_sim.services.ecs.records import KINDS, Instance

SERVICE = "ecs"
ELECTION = "/ecs/masters/"
#: Folder of the record log in Pangu.
FOLDER = "/ecs/master/"
_TERM_ENDED = "not the elected master of ECS any more"


@dataclass(frozen=True, slots=True)
class MasterContext:
    """Context that all masters share."""

    kuafu: Kuafu
    identities: Identities
    election: LeaderElection
    config: EcsConfig
    policy: HostPolicy
    #: The machines with servers, by name.
    machines: Mapping[str, Machine]
    #: What Fuxi reserves for one host.
    host_resources: Mapping[str, int]
    #: The zones in which disks are zonal.
    disk_zones: tuple[int, ...]
    programs: Programs
    pangu: Callable[[ServerProcess, str], PanguClient]
    stream: Callable[[str], Stream]
    #: Called when a term has started or ended.
    on_term_change: Callable[[], object]
    #: Called after each change of the hosts or of what is free on them.
    on_hosts_change: Callable[[], object]


@dataclass(frozen=True, slots=True, eq=False)
class Term:
    """The state of one leadership term of the master: its epoch, controller and request handler."""

    epoch: int
    controller: Controller
    requests: InstanceRequests
    #: Serves a user's request through admission control.
    admit: Callable[[IncomingCall], object]
    #: The calls of users and operators that are being served.
    pending_calls: PendingCalls
    late_requests: LateRequestFilter


class EcsMaster(ElectedServer[Term]):
    """One ECS master process, which serves requests while it is the elected leader."""

    def __init__(self, sim: Simulation, machine: Machine, parts: MasterContext) -> None:
        process = ServerProcess(parts.kuafu, parts.identities, machine, MASTER_ROLE, MASTER_PORT)
        super().__init__(process, parts.election, "not the elected master of ECS")
        self._sim = sim
        self._parts = parts
        process.daemon.export("ecs.instances_waiting_count", self._count_waiting_instances)
        for message_class, need in NEEDS.items():
            self.serve(message_class, _serve, need)
        self.serve(m.VacateHost, partial(_vacate, StaleDrainFilter(HOST_ROLE)), OPERATE)
        self.serve(m.HelloHost, _on_hello, BE_HOST)
        self.serve(m.BeatHost, self._beat, BE_HOST)
        self.serve(m.InstanceBooted, lambda term, call: term.controller.on_instance_booted(call), BE_HOST)
        self.serve(m.InstanceEnded, lambda term, call: term.controller.on_instance_ended(call), BE_HOST)
        self.serve(m.SwitchHost, lambda term, call: term.controller.switch(call), BE_HOST)

    def _count_waiting_instances(self) -> float:
        return math.nan if self.term is None else self.term.controller.waiting

    def on_elected(self) -> None:
        """Start a leadership term: load the records from the log, then serve requests."""
        self.process.owner.process(self._start(self.epoch))

    def _start(self, epoch: int) -> Steps:
        parts, process, sim = self._parts, self.process, self._sim
        pangu = parts.pangu(process, f"ecs.master.{epoch}")
        log = RecordLog(self, pangu, FOLDER, epoch, (*KINDS, StoredAnswer), self._emit_recorded)
        if not (yield from log.open_as_leader()):
            return
        stream = parts.stream(f"term {epoch}")
        registry = HostRegistry(
            parts.config.hosts, parts.policy, stream, parts.machines, sim.now, epoch, parts.disk_zones
        )
        registry.on_change = parts.on_hosts_change
        controller = Controller(process, epoch, log, registry, parts.config, parts.programs)
        controller.on_pins_change = partial(self._publish_pins, Publisher(self.client, PINS_PATH), controller)
        disks = DiskRequests(sim, process, controller, pangu)
        requests = InstanceRequests(sim, controller, disks, parts.config, parts.programs.list_names)

        def serve(call: IncomingCall) -> None:
            if self.term is not term:
                call.fail(_TERM_ENDED)
            else:
                _execute(term, call)

        admit = make_admission(process.endpoint, parts.config.admission, _throttle, "ecs_master")(serve)
        self.term = term = Term(epoch, controller, requests, admit, PendingCalls(), LateRequestFilter())
        controller.start()
        self.announce()
        parts.on_term_change()

    def _publish_pins(self, publisher: Publisher, controller: Controller) -> None:
        """Publish the machines that must stay hosts. If the session ends first, the next master does so."""
        pins = count_pins(
            controller.instances.values(), self._parts.host_resources, self._parts.config.hosts.oversubscription
        )
        publisher.publish(encode_pins(pins), noop)

    def _emit_recorded(self, records: Sequence[Change]) -> None:
        """Emit an ``InstanceRecorded`` fact for each durable VM record, for the invariant checkers."""
        if self._sim.facts.wants(InstanceRecorded):
            for change in records:
                if isinstance(change, Instance):
                    self._sim.emit(InstanceRecorded(change.id, change.boot, change.host))

    def on_term_ended(self, term: Term) -> None:
        """Stop sending commands to hosts and fail the pending calls, because this leadership term has ended."""
        term.controller.end()
        term.pending_calls.fail_all(_TERM_ENDED)
        self._parts.on_term_change()

    def _beat(self, term: Term, call: IncomingCall) -> None:
        beat: m.BeatHost = call.message
        host = term.controller.registry.hosts.get(beat.machine)
        if host is None or host.session != beat.session or not host.is_alive:
            call.reply(m.HeartbeatAck(0, beat.sent_ns))
        else:
            term.controller.registry.record_contact(beat.machine, self._sim.now)
            call.reply(m.HeartbeatAck(term.epoch, beat.sent_ns))


def _serve(term: Term, call: IncomingCall) -> None:
    if m.is_long(call.message):
        _execute(term, call)
    else:
        term.admit(call)


def _execute(term: Term, call: IncomingCall) -> None:
    if term.late_requests.admit(call):
        term.pending_calls.add(call)
        term.requests.serve(call)


def _throttle(call: IncomingCall) -> None:
    call.reply(m.Rejected(THROTTLING, "the master is overloaded"))


def _on_hello(term: Term, call: IncomingCall) -> None:
    if term.controller.registry.is_outdated(call.message):
        call.fail("the host has registered again since")
        return
    host = term.controller.registry.register(call.message, term.controller.now_ns)
    superseded = term.controller.find_superseded(call.message)
    # Reply before the first command of this session.
    call.reply(m.Welcome(term.epoch, host.session, call.message.sent_ns, superseded))
    term.controller.compare(host, call.message)


def _vacate(drain_filter: StaleDrainFilter, term: Term, call: IncomingCall) -> None:
    order: m.VacateHost = call.message

    def reply() -> None:
        if not call.answered:
            call.reply(m.Done())

    if drain_filter.admit(call, order.host, term.epoch):
        term.pending_calls.add(call)
        term.controller.vacate(order.host, order.returns_to_service, reply)
