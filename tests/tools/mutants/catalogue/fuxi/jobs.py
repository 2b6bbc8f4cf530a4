"""Bugs in Fuxi's books, failovers, snapshots and Tubos, of kinds that YARN, Kubernetes, Spark and HBase have had."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.appmaster.resource_client import _Unit
from feitian_sim.fuxi.job.blacklist import Blacklist
from feitian_sim.fuxi.job.commit_tracker import CommitTracker
from feitian_sim.fuxi.job.instance_table import ENDED
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.job_server import JobServer
from feitian_sim.fuxi.job.output_commit import plan_commit
from feitian_sim.fuxi.job.shuffle import _Pull
from feitian_sim.fuxi.job.snapshot_file import SnapshotFile
from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.hard_state import StateRecovery
from feitian_sim.fuxi.master.machines import Machines
from feitian_sim.fuxi.master.output_cleaner import OutputCleaner
from feitian_sim.fuxi.process_table import RUNNING, STARTING, LocalUnit, Process, WorkerProcess
from feitian_sim.fuxi.scheduler.allocations import Accounting
from feitian_sim.fuxi.scheduler.granting import Granting
from feitian_sim.fuxi.scheduler.preemption import Preemption
from feitian_sim.fuxi.scheduler.preemption_round import PreemptionRound
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from feitian_sim.fuxi.scheduler.victim_search import VictimSearch
from feitian_sim.fuxi.tubo.deadlines import Deadlines
from feitian_sim.fuxi.tubo.effects import Start
from feitian_sim.fuxi.tubo.exit_notifier import ExitNotifier
from feitian_sim.fuxi.tubo.server import TuboServer
from feitian_sim.fuxi.tubo.tubo import Tubo
from feitian_sim.fuxi.worker.runtime import RunningWorker
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_FUXI = "scenarios/check/fuxi.yaml"
_QUOTA = "scenarios/check/quota.yaml"
_PREEMPTION = "scenarios/check/preemption.yaml"
_DISABLED = "scenarios/check/disabled.yaml"


def _nothing(*_: Any) -> None:
    """Nothing."""


# The FuxiMaster


def _empty_until_notified(patch: Patch, hit: Hit) -> None:
    take_in = Machines._take_in

    def taken(self: Machines, machine: Any, message: Any, now_ns: int) -> None:
        if message.running:
            hit()
        take_in(self, machine, replace(message, running=()), now_ns)

    patch.setattr(Machines, "_take_in", taken)


def _workers_go_with_their_master(patch: Patch, hit: Hit) -> None:
    ended = Applications.on_master_ended

    def reported(self: Applications, name: str, attempt: int, reason: str, now_ns: int) -> None:
        context = self._context
        for machine in dict.fromkeys(place for _, place, _ in context.list_holdings(name)):
            if machine.standing == "up":
                hit()
                self.order_end(machine, name)
        ended(self, name, attempt, reason, now_ns)

    patch.setattr(Applications, "on_master_ended", reported)


def _no_maximum(patch: Patch, hit: Hit) -> None:
    room = Group.count_room

    def any_number(self: Group, shape: Any) -> int | None:
        if room(self, shape) is not None:
            hit()
        return None

    patch.setattr(Group, "count_room", any_number)


def _unused_in_silence(patch: Patch, hit: Hit) -> None:
    def forgotten(self: Tubo, unit: LocalUnit, count: int) -> None:
        if count > 0:
            hit()
            unit.allowed -= count
            if not unit.unused:
                unit.unused_ns = -1

    patch.setattr(Tubo, "_return_unused", forgotten)


def _disabled_and_open(patch: Patch, hit: Hit) -> None:
    def closed(self: Scheduler, machine: int) -> list[Any]:
        hit()
        return []

    patch.setattr(Scheduler, "close", closed)


def _offered_to_nobody(patch: Patch, hit: Hit) -> None:
    def freed(self: Granting, machine: Any) -> None:
        hit()
        self._accounting.show(machine)

    patch.setattr(Granting, "mark_changed", freed)


def _wishes_not_said_again(patch: Patch, hit: Hit) -> None:
    total = _Unit.take_total

    def none(self: _Unit, unit: int) -> Any:
        known = total(self, unit)
        if known.wanted:
            hit()
        return replace(known, wanted=0, preferences=())

    patch.setattr(_Unit, "take_total", none)


def _freed_below_nothing(patch: Patch, hit: Hit) -> None:
    updates, gone = Machines.on_updates, Accounting.free_exited

    def reported(self: Machines, ticket: int, message: Any, now_ns: int) -> None:
        machine = self._context.machines[self._context.index[message.machine]]
        if message.freed and machine.received == message.seq and message.epoch == self._context.epoch:
            # Its answer got lost: it is taken for new once more.
            machine.received -= 1
        updates(self, ticket, message, now_ns)

    def counted(self: Accounting, unit: Any, machine: Any, count: int) -> int:
        went = gone(self, unit, machine, count)
        if went < count:
            hit()
            self.take(unit, machine, went - count)
        return count

    patch.setattr(Machines, "on_updates", reported)
    patch.setattr(Accounting, "free_exited", counted)


def _oldest_goes_first(patch: Patch, hit: Hit) -> None:
    in_order = Preemption._order_victims

    def by_age(self: Preemption, unit: Any, machine: Any, reason: Any) -> list[Any]:
        victims = in_order(self, unit, machine, reason)
        if len({victim.priority for victim in victims}) > 1:
            hit()
        place = {other: arrival for arrival, other in enumerate(machine.units)}
        return sorted(victims, key=place.__getitem__)

    patch.setattr(Preemption, "_order_victims", by_age)
    # Priorities are not looked at here either.
    edit(VictimSearch.choose, " if other.priority <= priority", "")(patch, lambda: None)
    edit(VictimSearch.compute_cost, "other.priority for", "0 for")(patch, lambda: None)
    patch.setattr(PreemptionRound, "_exchange_victims", lambda self: False)


# Tubos


def _free_when_evicted(patch: Patch, hit: Hit) -> None:
    end, release = Tubo._end_process, Tubo._release

    def ended(self: Tubo, process: Process, reason: str) -> None:
        goes = process.state in (STARTING, RUNNING)
        end(self, process, reason)
        if goes:
            hit()
            self.updates.queue_freed(process.unit, 1, "stopped")
            process.ready_ns = -1

    def released(self: Tubo, process: Process, reason: str) -> None:
        if process.ready_ns != -1:
            release(self, process, reason)
            return
        with Patch.context() as silent:
            silent.setattr(self.updates, "queue_freed", _nothing)
            release(self, process, reason)

    patch.setattr(Tubo, "_end_process", ended)
    patch.setattr(Tubo, "_release", released)


def _strangers_are_killed(patch: Patch, hit: Hit) -> None:
    adopt = TuboServer._adopt

    def adopted(self: TuboServer) -> None:
        for process in self.table.list_processes():
            if isinstance(process, WorkerProcess) and process.state == RUNNING:
                hit()
                self.core._end_process(process, "ended")
        self._run(self.core._take())
        adopt(self)

    patch.setattr(TuboServer, "_adopt", adopted)


def _started_without_leave(patch: Patch, hit: Hit) -> None:
    serve = Tubo._serve

    def served(self: Tubo, unit: LocalUnit, now_ns: int) -> None:
        serve(self, unit, now_ns)
        while unit.waiting and unit.number:
            hit()
            process = unit.waiting.popleft()
            unit.add_held(1)
            process.state = STARTING
            process.allowed_ns = now_ns
            self._effects.append(Start(process))

    patch.setattr(Tubo, "_serve", served)


def _memory_unseen(patch: Patch, hit: Hit) -> None:
    found = Deadlines.take_detected

    def none(self: Deadlines, now_ns: int) -> list[WorkerProcess]:
        for _ in found(self, now_ns):
            hit()
        return []

    patch.setattr(Deadlines, "take_detected", none)


# Jobs


def _never_opened_again(patch: Patch, hit: Hit) -> None:
    again = SnapshotFile._retry

    def tried(self: SnapshotFile, answer: Any, step: Callable[[], object]) -> None:
        if answer.error == "session-expired":
            hit()
        else:
            again(self, answer, step)

    patch.setattr(SnapshotFile, "_retry", tried)


def _committed_before_written(patch: Patch, hit: Hit) -> None:
    write = SnapshotFile.write

    def written(self: SnapshotFile, snapshot: Any, then: Callable[[], object]) -> None:
        hit()
        # All at once, as if the file could wait.
        self._owner.call_later(300_000_000, write, self, snapshot, _nothing)
        then()

    patch.setattr(SnapshotFile, "write", written)


def _started_on_results(patch: Patch, hit: Hit) -> None:
    is_ready = JobMaster._is_input_ready

    def opened(self: JobMaster, task: Any, edge: Any) -> bool:
        table = self.tasks[edge.source].table
        if not is_ready(self, task, edge) and table.done == table.count:
            hit()
            return True
        return is_ready(self, task, edge)

    patch.setattr(JobMaster, "_is_input_ready", opened)


def _run_again_when_ordered_twice(patch: Patch, hit: Hit) -> None:
    accept_result = JobMaster._accept_result

    def ended(self: JobMaster, task: Any, machine: int, result: Any, worker: Any, now_ns: int) -> None:
        _, instance, _ = result.piece
        if task.table.state[instance] >= ENDED and worker is None:
            hit()
            task.requeue(instance)
            return
        accept_result(self, task, machine, result, worker, now_ns)

    patch.setattr(JobMaster, "_accept_result", ended)


def _both_attempts_count(patch: Patch, hit: Hit) -> None:
    accept_result = JobMaster._accept_result

    def ended(self: JobMaster, task: Any, machine: int, result: Any, worker: Any, now_ns: int) -> None:
        _, instance, attempt = result.piece
        table = task.table
        if table.state[instance] < ENDED:
            with Patch.context() as racing:
                # Nobody who lost the race is stopped.
                racing.setattr(task, "list_workers_running", lambda instance: [])
                accept_result(self, task, machine, result, worker, now_ns)
        elif worker is None or table.attempt[instance] == attempt:
            accept_result(self, task, machine, result, worker, now_ns)
        else:
            hit()
            task.detach(worker)
            table.move(instance, ENDED)
            table.machine[instance], table.attempt[instance] = machine, attempt
            self.commits.add_result(result.piece, machine, result.worker)

    patch.setattr(JobMaster, "_accept_result", ended)


def _pulled_for_ever(patch: Patch, hit: Hit) -> None:
    def again(self: _Pull, index: int) -> None:
        hit()
        self._request(self._datacenter.machines[index], dict(self._offer.sum_by_machine())[index])

    patch.setattr(_Pull, "_on_stalled", again)


def _bad_machines_fed(patch: Patch, hit: Hit) -> None:
    for name in ("avoids", "may_run"):
        original = getattr(Blacklist, name)

        def trusted(self: Blacklist, *args: Any, evaluated: Any = original, answer: bool = name == "may_run") -> bool:
            if evaluated(self, *args) != answer:
                hit()
            return answer

        patch.setattr(Blacklist, name, trusted)


def _half_of_the_work(patch: Patch, hit: Hit) -> None:
    compute = RunningWorker.compute

    def hasty(self: RunningWorker, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        hit()
        compute(self, duration_ns // 2, then, *args)

    patch.setattr(RunningWorker, "compute", hasty)


def _kept_by_who_borrows(patch: Patch, hit: Hit) -> None:
    rights = Preemption._list_rights

    def by_priority_alone(self: Preemption, unit: Any) -> Any:
        for reason in rights(self, unit):
            if reason == "quota":
                hit()
            else:
                yield reason

    patch.setattr(Preemption, "_list_rights", by_priority_alone)


def _preemption_is_a_failure(patch: Patch, hit: Hit) -> None:
    remove = JobMaster._remove_worker

    def counted(self: JobMaster, worker: Any, reason: str, now_ns: int, *, failed: bool = False) -> None:
        if reason in ("taken back", "revoked"):
            hit()
            failed = True
        remove(self, worker, reason, now_ns, failed=failed)

    patch.setattr(JobMaster, "_remove_worker", counted)


def _fetch_failure_is_ignored(patch: Patch, hit: Hit) -> None:
    answer = JobServer._on_list_outputs

    def ignored(self: JobServer, call: Any) -> None:
        with Patch.context() as meanwhile:
            meanwhile.setattr(JobMaster, "on_output_lost", lambda *_: hit())
            answer(self, call)

    patch.setattr(JobServer, "_on_list_outputs", ignored)


def _end_is_reported_once(patch: Patch, hit: Hit) -> None:
    def once(self: ExitNotifier, app: Any, message: Any, _: Any) -> None:
        if app.address:
            self._endpoint.call(app.address, message, self._call_ns, lambda _: None, lambda _: hit())

    patch.setattr(ExitNotifier, "_call", once)


def _silent_machine_is_never_lost(patch: Patch, hit: Hit) -> None:
    def check(self: Machines, now_ns: int) -> None:
        for index in self._detector.pop_timed_out(now_ns):
            machine = self._context.machines[index]
            if index in self.unregistered:
                hit()
                del self.unregistered[index]
            elif machine.standing != "lost":
                self.lose(machine, now_ns)

    patch.setattr(Machines, "check", check)


MUTANTS: tuple[Mutant, ...] = (
    _m("FX-01", "a new FuxiMaster counts a machine as empty although its Tubo says what runs there",
       "Kubernetes #45220", ("FX1", "FX9", "FX8"), _empty_until_notified, _FUXI),
    _m("FX-02", "what a process holds is free as soon as it is preempted", "Kubernetes #76772",
       ("FX1", "FX9"), _free_when_evicted, _FUXI),
    _m("FX-04", "what is freed twice is subtracted twice, below nothing", "YARN-10760", ("FX9", "FX1"),
       _freed_below_nothing, _FUXI),
    _m("FX-06", "an instance that is reported twice to have ended is run once more", "YARN-7214", ("FX6", "FX5"),
       _run_again_when_ordered_twice, _FUXI, "network"),
    _m("FX-07", "an instance and its backup are both committed", "SPARK-4879", ("FX5", "FX6"), _both_attempts_count,
       _FUXI),
    _m("FX-09", "a JobMaster whose session is over waits for ever to commit", "palantir/spark #94", ("FX11",),
       _never_opened_again, _FUXI),
    _m("FX-10", "instances count as committed before the snapshot is written", "generic", ("FX6", "FX4", "FX5"),
       _committed_before_written, _FUXI),
    _m("FX-14", "a Tubo that is started anew kills the workers that it finds", "generic", ("FX8",),
       _strangers_are_killed, _FUXI),
    _m("OWN-130", "what cannot be pulled is tried for ever", "found here, unplanted", ("FX11",), _pulled_for_ever, _FUXI),
    _m("OWN-133", "a task begins on results that are not committed", "generic", ("FX4",), _started_on_results, _FUXI),
    _m("OWN-134", "a Tubo starts workers beyond what it was allowed", "generic", ("FX1", "FX9"),
       _started_without_leave, _FUXI),
    _m("OWN-135", "a quota group may borrow without a limit", "generic", ("FX2",), _no_maximum, _PREEMPTION),
    _m("OWN-137", "a disabled machine is given work", "generic", ("FX10",), _disabled_and_open, _DISABLED),
    _m("OWN-138", "a job gives instances to machines on its blacklist", "generic", ("FX10j",), _bad_machines_fed, _DISABLED),
    _m("OWN-139", "a Tubo does not see who uses too much memory", "generic", ("FX12",), _memory_unseen, _FUXI),
    _m("OWN-140", "what is freed is offered to nobody who waits", "generic", ("FX11a", "FX9", "FX11"),
       _offered_to_nobody, _FUXI),
    _m("OWN-141", "the workers of an application end with its master", "generic", ("FX8",),
       _workers_go_with_their_master, _FUXI),
    _m("OWN-142", "an application does not tell a new FuxiMaster what it waits for", "generic", ("FX11",),
       _wishes_not_said_again, _FUXI),
    _m("OWN-150", "an instance computes half of what was drawn for it", "generic", ("FX13",), _half_of_the_work, _FUXI),
    _m("OWN-151", "what a quota group has borrowed it does not give back", "generic", ("FX2g",), _kept_by_who_borrows, _QUOTA),
    _m("OWN-143", "of those who must go the oldest goes first, whatever its priority", "generic", ("FX3",),
       _oldest_goes_first, _PREEMPTION),
    _m("OWN-152", "a Tubo keeps to itself what an application does not use of its allowance", "generic", ("FX9",),
       _unused_in_silence, _FUXI),
    _m("FX-30", "a job that its user has stopped is recorded as successful", "generic", ("FX21",),
       edit(Applications.stop, 'False, "stopped"', 'True, ""'), _FUXI),
    _m("FX-31", "a new FuxiMaster forgets the outcomes of ended jobs", "generic", ("FX21",),
       edit(StateRecovery._read_ended, "self._ended.append((name, ok, reason))", "pass"), _FUXI),
    _m("FX-60", "the first attempt's file is committed, whichever has won", "generic", ("FX29",),
       edit(plan_commit, "instance, attempt))", "instance, 1))"), "scenarios/check/outputs.yaml"),
    _m("FX-61", "the files of losing attempts stay in Pangu", "own", ("FX30",),
       edit(OutputCleaner.add, "self._request_sweep()", "pass"), "scenarios/check/outputs.yaml"),
    _m("FX-32", "the workers of a stopped job run on", "generic", ("FX22",),
       edit(Tubo._end, 'self._end_process(worker, "ended")', "pass"), _FUXI),
    Mutant(
        "PB-14",
        "an instance that is preempted counts as failed",
        "SPARK-8167",
        ("FX20",),
        _preemption_is_a_failure,
        "scenarios/check/preemption.yaml",
        origin="published",
        first_result=FirstResult("missed", 96, "preemption"),
    ),
    Mutant(
        "PB-15",
        "output that cannot be fetched still counts as there",
        "SPARK-20230",
        ("FX11",),
        _fetch_failure_is_ignored,
        _FUXI,
        origin="published",
        first_result=FirstResult("found", 1, "fuxi"),
    ),
    Mutant(
        "PB-16",
        "the end of a worker is lost when its master does not answer",
        "AMBARI-25589",
        ("FX11",),
        _end_is_reported_once,
        "scenarios/check/stops.yaml",
        "races",
        origin="published",
        first_result=FirstResult("missed", 62, "fuxi"),
    ),
    Mutant(
        "PB-17",
        "a machine that never reports to a new FuxiMaster is never lost",
        "YARN-11730",
        ("FX11",),
        _silent_machine_is_never_lost,
        _FUXI,
        origin="published",
        first_result=FirstResult("found", 20, "fuxi"),
    ),
    Mutant(
        "BL-07",
        "a JobMaster that recovers a job whose instances are all committed never ends it",
        "MAPREDUCE-4819 and MAPREDUCE-5476: the master dies between finishing a job and reporting it (from memory)",
        expected=(),
        plant=edit(JobMaster.finish_recovery, "self._end_if_done()", "pass"),
        scenario="scenarios/check/fuxi.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 69, "fuxi", "FX11"),
    ),
    Mutant(
        id="BL-27",
        what="a submission that is repeated after its job has ended runs the job again",
        provenance="YARN-1410 (submissions that are retried across a failover); FLINK-21928, from memory, for jobs that "
        "have ended",
        expected=(),
        plant=edit(
            Applications.submit,
            "elif present is not None or message.app in context.outcomes:",
            "elif present is not None:",
        ),
        scenario="scenarios/check/fuxi.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 1, "fuxi", "FX21"),
    ),
    Mutant(
        id="BL-28",
        what="a JobMaster that recovers a job forgets which attempt wrote each committed output file",
        provenance="MAPREDUCE-3711 and MAPREDUCE-4992, from memory: the attempts of completed tasks are recovered "
        "wrongly after a restart of the master",
        expected=(),
        plant=edit(
            CommitTracker.restore,
            "if record.attempts is not None:",
            "if record.attempts is not None and task.leaves_local:",
        ),
        scenario="scenarios/check/fuxi.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 260, "fuxi"),
    ),
)  # fmt: skip
