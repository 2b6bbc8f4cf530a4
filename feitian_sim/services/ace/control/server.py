"""The ACE control server process, across its restarts. Once elected, it reads the records and serves."""

from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass
from typing import Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.runtime.command_facts import CommandApplied
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.control.fleet import Fleet, Instances
from feitian_sim.services.ace.control.reconciler import Reconciler
from feitian_sim.services.ace.control.records import Application, decode_application
from feitian_sim.services.ace.errors import NOT_FOUND
from feitian_sim.services.ace.permissions import ENGINE, RELEASE
from feitian_sim.services.ace.ports import CONTROL_PORT, CONTROL_ROLE

#: The records, one file for each application.
RECORDS = "/ace/applications/"


@dataclass(frozen=True, slots=True)
class ControlContext:
    """Context that all control servers share."""

    kuafu: Kuafu
    identities: Identities
    election: LeaderElection
    applications: Sequence[ApplicationConfig]
    report_ns: int
    image: str
    #: Makes a client of ECS for a process.
    ecs: Callable[[ServerProcess], Instances]
    #: Calls its callback as soon as ECS can create instances.
    when_ready: Callable[[Callable[[], object]], object]


class Term:
    """State of the control server during one leadership term."""

    def __init__(self, epoch: int, owner: Owner) -> None:
        self.epoch = epoch
        #: Owns all work of the term, which ends with it.
        self.owner = owner
        self.reconcilers: dict[str, Reconciler] = {}


class ControlServer(ElectedServer[Term]):
    """A process of the control server."""

    def __init__(self, sim: Simulation, machine: Machine, parts: ControlContext) -> None:
        process = ServerProcess(parts.kuafu, parts.identities, machine, CONTROL_ROLE, CONTROL_PORT)
        super().__init__(process, parts.election, "not the elected control server of ACE")
        self._sim = sim
        self._parts = parts
        self._elected_term: Term | None = None
        self.serve(m.Started, _on_instance_started, ENGINE)
        self.serve(m.Report, _on_report, ENGINE)
        self.serve(m.ReleaseVersion, _release, RELEASE)

    def on_elected(self) -> None:
        """Start a leadership term: load the application records from Nuwa, then serve requests."""
        epoch = self.epoch
        term = Term(epoch, self.process.owner.create_part(f"term {epoch}"))
        self._elected_term = term
        self._parts.when_ready(lambda: term.owner.process(self._start(term)))

    def _start(self, term: Term) -> Generator[Any, Any]:
        parts, client = self._parts, self.client
        ecs = parts.ecs(self.process)
        for config in parts.applications:
            file = VersionedFile(client, f"{RECORDS}{config.name}")
            found: Any = self._sim.event()
            file.read(found.succeed)
            answer: Answer = yield found
            if answer.error not in ("", "no-node"):
                self.step_down()
                return
            first = config.versions[0].version
            record = (
                decode_application(answer.value)
                if answer.ok
                else Application(config.name, first, first, config.instances)
            )
            reconciler = Reconciler(
                sim=self._sim,
                owner=term.owner,
                config=config,
                record=record,
                file=file,
                report_ns=parts.report_ns,
                has_lease=self.has_lease,
                lost=self.step_down,
            )
            fleet = Fleet(
                sim=self._sim,
                owner=term.owner,
                ecs=ecs,
                nuwa=client,
                config=config,
                image=parts.image,
                epoch=term.epoch,
                made=reconciler.on_instance_created,
                gone=reconciler.on_instance_deleted,
            )
            term.reconcilers[config.name] = reconciler
            reconciler.start(fleet)
        self.term = term
        self.announce()

    def on_deposed(self) -> None:
        """End the term's in-flight work, even if the server had not started to serve."""
        if self._elected_term is not None:
            self._elected_term.owner.kill()


def _on_instance_started(term: Term, call: IncomingCall) -> None:
    message: m.Started = call.message
    term.reconcilers[message.application].on_instance_started(message, lambda: call.reply(m.Done()))


def _on_report(term: Term, call: IncomingCall) -> None:
    report: m.Report = call.message
    for pool in report.pools:
        term.reconcilers[pool.application].on_report(report.router, pool)
    call.reply(m.Done())


def _release(term: Term, call: IncomingCall) -> None:
    message: m.ReleaseVersion = call.message
    reconciler = term.reconcilers.get(message.application)
    if reconciler is None or not reconciler.has_version(message.version):
        call.reply(m.Answer(NOT_FOUND))
    else:
        if message.token not in reconciler.record.tokens:
            call.server.sim.trace(CommandApplied, f"ace application {message.application}", message.version, term.epoch)
        reconciler.release(message.version, lambda: call.reply(m.Done()), message.token)
