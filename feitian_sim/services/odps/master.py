"""The ODPS master server on one machine, across all its restarts.

The elected master takes over the record log, reads it, resumes the unfinished queries, and serves requests.
"""

import math
from collections.abc import Callable, Generator
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.fuxi.client import FuxiClient
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.admission import make_admission
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.pending_calls import PendingCalls
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.common.answer_log import StoredAnswer
from feitian_sim.services.common.record_log import RecordLog
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.errors import UNAVAILABLE
from feitian_sim.services.odps.permissions import NEEDS
from feitian_sim.services.odps.ports import MASTER_PORT, MASTER_ROLE
from feitian_sim.services.odps.queries import FOLDER, Queries, QueryContext
from feitian_sim.services.odps.records import KINDS
from feitian_sim.services.odps.statements import Statements
from feitian_sim.services.odps.warehouse import Warehouse

SERVICE = "odps"
ELECTION = "/odps/masters/"


@dataclass(frozen=True, slots=True)
class MasterContext:
    """Context that all masters share."""

    kuafu: Kuafu
    identities: Identities
    election: LeaderElection
    queries: QueryContext
    #: Clients of Pangu and of Fuxi that die with the process.
    pangu: Callable[[ServerProcess, str], PanguClient]
    fuxi: Callable[[ServerProcess], FuxiClient]


@dataclass(frozen=True, slots=True)
class Term:
    """The state of one leadership term of the master."""

    epoch: int
    warehouse: Warehouse
    queries: Queries
    statements: Statements
    #: Runs a statement through admission control.
    admit: Callable[[IncomingCall], object]


Handler = Callable[[Term, IncomingCall], object]


class OdpsMaster(ElectedServer[Term]):
    """One ODPS master process, which serves requests while it is the elected leader."""

    def __init__(self, sim: Simulation, machine: Machine, parts: MasterContext) -> None:
        process = ServerProcess(parts.kuafu, parts.identities, machine, MASTER_ROLE, MASTER_PORT)
        super().__init__(process, parts.election, "not the elected master of ODPS")
        self._sim = sim
        self._parts = parts
        process.daemon.export("odps.queries_waiting_count", self._count_waiting_queries)
        self._pending_calls = PendingCalls()
        handlers: dict[type, Handler] = {
            m.RunStatement: lambda term, call: term.admit(call),
            m.PollQuery: lambda term, call: term.queries.query(call),
            m.CommitQuery: lambda term, call: term.queries.commit(call),
            m.UploadTable: lambda term, call: term.statements.serve(call),
        }
        for message_class, handler in handlers.items():
            self.serve(message_class, partial(self._take, handler), NEEDS[message_class])

    def _take(self, handler: Handler, term: Term, call: IncomingCall) -> None:
        self._pending_calls.add(call)
        handler(term, call)

    def on_term_ended(self, term: Term) -> None:
        """Close the log and fail the pending calls at the end of a term."""
        term.warehouse.log.close()
        self._pending_calls.fail_all("not the elected master of ODPS any more")

    def _count_waiting_queries(self) -> float:
        return math.nan if self.term is None else self.term.queries.waiting

    def _run(self, term: Term, call: IncomingCall) -> None:
        """Compile a statement, which takes CPU time, then execute it."""

        def on_compiled() -> None:
            if self.term is term:
                term.statements.serve(call)

        # A call that was queued when its term ended has been answered.
        if not call.answered:
            self.machine.cpu.submit(self._parts.queries.config.compile, self.process.owner, on_compiled)

    def on_elected(self) -> None:
        """Start a leadership term: load the records from the log, then serve requests."""
        self.process.owner.process(self._start(self.epoch))

    def _start(self, epoch: int) -> Generator[Any, Any]:
        parts, process, sim = self._parts, self.process, self._sim
        pangu = parts.pangu(process, f"odps.master.{epoch}")
        log = RecordLog(self, pangu, f"{FOLDER}/master/", epoch, (*KINDS, StoredAnswer))
        if not (yield from log.open_as_leader()):
            return
        config, contents = parts.queries.config, parts.queries.contents
        warehouse = Warehouse(sim, process.owner, log, pangu, config, contents)
        queries = Queries(sim, warehouse, parts.fuxi(process), parts.queries)
        admit = make_admission(process.endpoint, config.admission, _reject, "odps_master")(
            lambda call: self._run(term, call)
        )
        self.term = term = Term(epoch, warehouse, queries, Statements(sim, warehouse, queries, parts.queries), admit)
        self.announce()


def _reject(call: IncomingCall) -> None:
    call.reply(m.Rejected(UNAVAILABLE, "the master is overloaded"))
