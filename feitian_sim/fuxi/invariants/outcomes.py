"""Invariants of the end of an application: its outcome is true (FX21), and it leaves nothing behind (FX22)."""

import re
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING

from feitian_sim.checking.eventual_invariant import Core, Open
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.jobs import JOBS
from feitian_sim.fuxi.invariants.services import ProcessInvariant

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts
    from feitian_sim.fuxi.loads import facts as loads_facts

_MASTERS_ENDED = re.compile(r"its master ended (\d+) times")
#: A package that is named by a path may have been deleted since it was fetched.
_NO_PACKAGE = re.compile(r"needs package ([^/,][^,]*),")


class OutcomesAreTrue(Invariant):
    """FX21: a job has one outcome, which has a cause, and its user receives that outcome."""

    id = "FX21"
    name = "fuxi.true-job-outcomes"
    needs = JOBS
    claim = "a job ends once, for a reason that has occurred, and its user is notified; a rejected job never runs"
    remedy = "add a load of kind fuxi-jobs whose jobs end within the run"

    def __init__(self) -> None:
        super().__init__()
        #: By job whose user knows its outcome: its reason for failing, or empty if it has succeeded.
        self._outcomes: dict[str, str] = {}
        #: (job, reason) for each outcome that a JobMaster has reported or the user has requested.
        self._causes: dict[tuple[str, str], None] = {}
        self._masters: Counter[str] = Counter()
        self._ended: dict[str, facts.AppEnded] = {}
        self._stopped: dict[str, None] = {}
        self._rejected: dict[str, None] = {}
        self._packages: dict[str, None] = {}

    @on("fuxi.piece_stored")
    def _on_piece_stored(self, now_ns: int, fact: trace_facts.PieceStored) -> None:
        self._packages[fact.package] = None

    @on("fuxi.master_requested")
    def _on_master_requested(self, now_ns: int, fact: trace_facts.MasterRequested) -> None:
        self._masters[fact.app] += 1
        if fact.app in self._rejected:
            self.violate(now_ns, f"{fact.app} is started, but was reported to its user as rejected")

    @on("fuxi.job_stop_requested")
    def _on_job_stop_requested(self, now_ns: int, fact: loads_facts.JobStopRequested) -> None:
        self._causes[fact.job, "stopped"] = None

    @on("fuxi.job_ended")
    def _on_job_ended(self, now_ns: int, fact: job_facts.JobEnded) -> None:
        missing = _NO_PACKAGE.search(fact.reason)
        if missing and missing[1] in self._packages:
            self.violate(now_ns, f"{fact.job} failed for a package that exists: {fact.reason}")
        # The outcome is durable before a stop is acknowledged, so later reports cannot change it.
        if fact.job not in self._stopped:
            self._causes[fact.job, fact.reason] = None

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        if fact.app in self._ended:
            self.violate(now_ns, f"{fact.app} has ended for the second time")
        self._ended[fact.app] = fact
        if fact.app in self._outcomes:
            self._evaluate(now_ns, fact.app, fact.ok, fact.reason, "the FuxiMaster has recorded")

    @on("fuxi.job_answered")
    def _on_job_answered(self, now_ns: int, fact: loads_facts.JobAnswered) -> None:
        if fact.answer == "stop":
            self._stopped[fact.job] = None
        elif fact.answer == "rejected":
            self._rejected[fact.job] = None
            if self._masters[fact.job]:
                self.violate(now_ns, f"{fact.job} was started, but is reported to its user as rejected: {fact.reason}")
        else:
            self._evaluate(now_ns, fact.job, fact.answer == "finished", fact.reason, "the reply to its user says")
            if ended := self._ended.get(fact.job):
                self._evaluate(now_ns, fact.job, ended.ok, ended.reason, "the FuxiMaster has recorded")

    def _evaluate(self, now_ns: int, job: str, ok: bool, reason: str, source: str) -> None:
        self.evaluated += 1
        outcome = "" if ok else reason or "failed"
        text = f"{job}: {source} that it has {'succeeded' if ok else f'failed ({outcome})'}"
        before = self._outcomes.setdefault(job, outcome)
        if before != outcome:
            self.violate(now_ns, f"{text}, but its outcome was: {before or 'success'}")
        masters = _MASTERS_ENDED.match(outcome)
        # Any other reason is a JobMaster's own, such as a missing input.
        has_no_cause = outcome in ("", "stopped", "unknown", "failed") and (job, outcome) not in self._causes
        if has_no_cause or (masters and int(masters[1]) > self._masters[job]):
            self.violate(now_ns, f"{text}, which has not happened")


class EndedApplicationsLeave(ProcessInvariant):
    """FX22: an application that has ended, or whose stop was acknowledged, keeps no process and no resources."""

    id = "FX22"
    name = "fuxi.ended-applications-leave"
    needs = JOBS
    claim = "with a healthy core, the processes of an application that has ended are stopped, and its resources are freed"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._ended_ns: dict[str, int] = {}

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._ended_ns.setdefault(fact.app, now_ns)

    @on("fuxi.job_answered")
    def _on_job_answered(self, now_ns: int, fact: loads_facts.JobAnswered) -> None:
        self._ended_ns.setdefault(fact.job, now_ns)

    @on("fuxi.machine_booked")
    def _on_machine_booked(self, now_ns: int, fact: trace_facts.MachineBooked) -> None:
        core = self.core
        since_ns = max(self._ended_ns.get(fact.app, now_ns), core.healed_ns)
        if fact.at_master and now_ns - since_ns >= core.bound_ns and self._can_stop(fact.machine) and core.is_healthy:
            self.violate(now_ns, f"{fact.app} has ended, and still has {fact.at_master} units on {fact.machine}")

    def _can_stop(self, machine: str) -> bool:
        return machine in self.core.machines and self.core.can_lead("fuxi.master")

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield an unmet liveness obligation for each process of an ended application on a healthy machine."""
        self.evaluated += 1
        for name in self._running:
            machine, app, unit, worker = name
            if app in self._ended_ns and self._can_stop(machine):
                yield Open(name, f"{app} has ended, and its process {unit}#{worker} still runs on {machine}")
