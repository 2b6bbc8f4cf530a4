"""The JobMaster: runs the tasks of one job in the order of their graph.

The algorithm (Zhang et al., "Fuxi", VLDB 2014, section 4):

1. A task is *ready* when all its inputs are (:meth:`JobMaster._is_input_ready`). A ready task requests workers.
2. When the FuxiMaster grants resources, start workers on them (:meth:`JobMaster.on_units_granted`).
3. When a worker is up, assign an instance to it (:meth:`JobMaster.on_workers_ready`).
4. When a worker reports a result, accept it or retry the instance, and assign the next (:meth:`JobMaster.on_results`).
5. When a snapshot is durable, commit the results in it (:meth:`JobMaster.on_snapshot_saved`). That can make more tasks
   ready (step 1). The job ends when all instances are committed.

An instance thus goes waiting -> running -> ended -> committed (:mod:`.instance_table`). Consumers rely only on committed
results, because a restarted JobMaster may not know the others.

The class is pure: it has no clock and sends nothing. It receives each event with the time, and records its decisions in
:class:`Effects`, which a driver executes (:mod:`.job_server`). A handler marks the tasks that it has changed, and ends
with :meth:`.WorkerPool.reconcile`, which adjusts the workers and requests of those tasks.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.blacklist import Blacklist
from feitian_sim.fuxi.job.commit_tracker import CommitTracker, OutputReferences
from feitian_sim.fuxi.job.effects import Attempt, Effects, Piece
from feitian_sim.fuxi.job.facts import ATTEMPTS_PER_MASTER
from feitian_sim.fuxi.job.instance_sizes import TaskSizes
from feitian_sim.fuxi.job.instance_table import COMMITTED, ENDED, NONE, RUNNING, WAITING
from feitian_sim.fuxi.job.pipelined_edges import PipelinedEdges
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan
from feitian_sim.fuxi.job.snapshot import Snapshot
from feitian_sim.fuxi.job.task_master import TaskMaster, Worker
from feitian_sim.fuxi.job.worker_pool import WorkerPool
from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.worker_messages import MACHINE_FAILURES, UNRESPONSIVE, Result, WorkerState
from feitian_sim.kernel import SECOND

#: The reason of a failure that is not its machine's fault: the input is lost.
INPUT_LOST = "input-lost"
#: The reason with which a machine is reported to the FuxiMaster, by the end of the worker that blacklisted it.
_BLACKLIST_REASONS = {
    "crashed": "workers crash",
    "launch-failed": "workers do not come up",
    UNRESPONSIVE: "workers do not answer",
}


class JobMaster:
    """The pure scheduling state machine of one JobMaster incarnation.

    ``racks``: the rack of each machine. ``delays``: whether task instances wait for machines that hold their input.
    """

    def __init__(
        self,
        plan: JobPlan,
        sizes: Sequence[TaskSizes],
        config: JobConfig,
        racks: Sequence[int],
        attempt: int = 1,
        delays: bool = False,
    ) -> None:
        self.plan = plan
        self.attempt = attempt
        self._config = config
        self._blacklist = Blacklist(config.blacklist, len(racks))
        first_attempt = (attempt - 1) * ATTEMPTS_PER_MASTER
        self.tasks = [
            TaskMaster(number, task, size, config, self._blacklist, racks, first_attempt, plan.name)
            for number, (task, size) in enumerate(zip(plan.tasks, sizes, strict=True))
        ]
        self._references = OutputReferences(self.tasks)
        self.commits = CommitTracker(self.tasks, attempt, self._references)
        self.pool = WorkerPool(self.tasks, config, attempt, delays)
        self.streams = PipelinedEdges(self.tasks, config.stream_timeout)
        # During recovery: the workers granted to the previous JobMaster, by task and machine.
        self._holdings: dict[tuple[int, int], int] = {}
        # By task: lost machines with outputs that no consumer needs at present.
        self._unneeded_losses: dict[int, dict[int, None]] = {}
        self._check_ns: int | None = None
        #: Running instances adopted from an earlier JobMaster.
        self.adopted = 0
        self.failed_attempts = 0

    # Step 1: a task waits for its inputs

    def start(self, now_ns: int) -> None:
        """Start a job that has not run before: request workers for the tasks that depend on no other."""
        for task in self.tasks:
            task.enqueue_waiting()
        self._update_ready_tasks()
        self.pool.reconcile(now_ns)

    def _update_ready_tasks(self) -> None:
        """A task is ready when all its inputs are. It stops being ready when an input is lost."""
        for task in self.tasks:
            is_ready = all(self._is_input_ready(task, edge) for edge in task.plan.edges)
            if is_ready != task.ready:
                task.ready = is_ready
                self.pool.mark_changed(task.number)
                if is_ready and not task.was_started:
                    task.was_started = True
                    self.effects.tasks_started.append(task.number)

    def _is_input_ready(self, consumer: TaskMaster, edge: EdgePlan) -> bool:
        """Return whether the producer on ``edge`` has got far enough for ``consumer`` to run.

        On a barrier edge, all instances of the producer must be committed. On a stream edge, the share ``stream_after``
        is enough, unless consumers keep the producer from getting workers (:mod:`.pipelined_edges`).
        """
        producer = self.tasks[edge.source]
        if not edge.stream:
            return producer.is_done
        if not producer.ready or producer.number in self.streams.starving:
            return False
        required = min(self._config.stream_after * producer.table.count, producer.table.count)
        return consumer.was_started or producer.table.committed >= required

    # Steps 2 and 3: resources become workers, and workers get instances

    def on_units_granted(self, task_number: int, machine: int, count: int, now_ns: int) -> None:
        """Handle a grant of ``count`` workers to a task: start those that it needs, and return the surplus."""
        task = self.tasks[task_number]
        task.subtract_grant(machine, count)
        missing = 0 if self.is_over else max(0, task.count_needed_workers() - len(task.workers))
        used = min(count, missing)
        self.pool.start(task, machine, used)
        if count > used:
            key = machine, task_number
            self.effects.unused[key] = self.effects.unused.get(key, 0) + count - used
        self.pool.mark_changed(task_number)
        self.pool.reconcile(now_ns)

    def on_workers_ready(self, machine: int, task_number: int, workers: Iterable[int], now_ns: int) -> None:
        """Mark workers of a task as ready, and assign instances to them."""
        for worker_number in workers:
            worker = self.pool.workers.get(worker_number)
            if worker is None:
                if self.pool.is_own_worker(worker_number):
                    # It was stopped meanwhile.
                    continue
                worker = self.pool.add(task_number, machine, worker_number)
            if not worker.ready:
                worker.ready = True
                worker.given_ns = now_ns
                self.pool.assign_next(worker, now_ns)
        self.pool.reconcile(now_ns)

    # Step 4: results

    def on_results(self, machine: int, results: Iterable[Result], now_ns: int) -> None:
        """Process the results of finished attempts on ``machine``, and give the freed workers new instances."""
        for result in results:
            self._process_result(machine, result, now_ns)
        self.pool.reconcile(now_ns)

    def _process_result(self, machine: int, result: Result, now_ns: int) -> None:
        """Accept the result of one attempt or retry its instance, and give the worker its next instance.

        A worker may have been given a *batch*: several instances, which it runs one after another without asking again.
        ``worker.ahead`` holds the instances of the batch that follow the current one.
        """
        task_number, instance, attempt = result.piece
        task = self.tasks[task_number]
        worker = self.pool.workers.get(result.worker)
        # An attempt ends when its result arrives. But the results of a batch arrive together, so within a batch the
        # worker's own time is used.
        is_within_batch = worker is not None and bool(worker.ahead)
        ended_ns = result.ended_ns if is_within_batch else now_ns
        if worker is not None and worker.instance == instance and worker.attempt == attempt:
            is_backup = task.backups.get(instance) == worker.number
            held_ns = ended_ns - worker.given_ns
            if result.ok and task.table.state[instance] < ENDED:
                task.table.record_duration(held_ns)
        elif task.table.has_result_of(instance, attempt):
            # Reported again, since an answer was lost. The result is kept until it is committed.
            if task.table.state[instance] == COMMITTED:
                self._let_worker_forget(machine, result.piece)
            return
        else:
            # No worker of this JobMaster runs that attempt.
            worker = None
            is_backup = False
            held_ns = -1

        if result.ok:
            self._accept_result(task, machine, result, worker, now_ns)
        else:
            self._retry_instance(task, machine, result, worker, now_ns)
        self.effects.attempts.append(
            Attempt(
                task=task_number,
                instance=instance,
                attempt=attempt,
                machine=machine,
                started_ns=result.started_ns,
                ok=result.ok,
                backup=is_backup,
                reason=result.reason,
                ended_ns=ended_ns,
                held_ns=held_ns,
                output=result.output,
                failed=not result.ok and result.reason != INPUT_LOST,
            )
        )

        if worker is not None and worker.number in self.pool.workers:
            if worker.ahead:
                task.advance_batch(worker, ended_ns)
                return
            worker.given_ns = now_ns
            if self.pool.assign_next(worker, now_ns) and not task.requested:
                # As many workers as before, and none is requested: nothing to adjust.
                return
        self.pool.mark_changed(task_number)

    def _accept_result(self, task: TaskMaster, machine: int, result: Result, worker: Worker | None, now_ns: int) -> None:
        """The first successful attempt of an instance wins: keep its result, and stop the other attempts."""
        _, instance, _ = result.piece
        table = task.table
        if table.state[instance] >= ENDED:
            # Another attempt was faster.
            if worker is not None:
                task.detach(worker)
            self._let_worker_forget(machine, result.piece)
            return
        if worker is not None:
            worker.instance = NONE
        losers: Sequence[Worker] = ()
        backup_worker = task.backups.get(instance)
        if worker is None or backup_worker is not None:
            losers = [other for other in task.list_workers_running(instance) if other is not worker]
            task.backups.pop(instance, None)
        if table.state[instance] == WAITING:
            task.stop_waiting(instance)
        if task.stragglers:
            task.stragglers.pop(instance, None)
        self._mark_ended(task, result.piece, machine, result.worker)
        for loser in losers:
            if instance in loser.ahead:
                task.remove_from_batch(loser, instance)
            else:
                self.pool.record_interruption(loser, "raced", now_ns, is_backup=loser.number == backup_worker)
                loser.instance = NONE
                self.pool.stop(loser)

    def _mark_ended(self, task: TaskMaster, piece: Piece, machine: int, worker: int) -> None:
        """Record where an instance's result is, and queue the result for the next snapshot."""
        _, instance, attempt = piece
        table = task.table
        table.move(instance, ENDED)
        table.worker[instance] = NONE
        table.machine[instance] = machine
        table.attempt[instance] = attempt
        self.commits.add_result(piece, machine, worker)
        task.speculator.record_result(instance, machine)

    def _let_worker_forget(self, machine: int, piece: Piece) -> None:
        """A worker keeps each result for a restarted JobMaster, until the result is committed or of no use."""
        self.effects.forget.setdefault(machine, []).append(piece)

    # Step 5: commits

    def on_snapshot_saved(self, now_ns: int) -> None:
        """Commit the results in the snapshot that just became durable, and advance the job."""
        for piece, machine, worker_number in self.commits.commit_saved():
            self.effects.committed.append(piece)
            if worker_number in self.pool.workers:
                self._let_worker_forget(machine, piece)
            self.pool.mark_changed(piece[0])
        for task_number in self.pool.changed_tasks:
            task = self.tasks[task_number]
            if task.is_done and not task.was_ended:
                task.was_ended = True
                self.effects.tasks_ended.append(task_number)
        self._update_ready_tasks()
        self._end_if_done()
        self.pool.reconcile(now_ns)

    def _end_if_done(self) -> None:
        if all(task.is_done for task in self.tasks) and not self.commits.dirty:
            self.pool.end_job(True, "")

    # Failures (F9). An instance that failed runs again on another machine, until it has failed often enough to fail its
    # job. Workers that crash, hang or do not start count against their machine. Workers that find no package or
    # exceed their memory count against the job alone.

    def _retry_instance(self, task: TaskMaster, machine: int, result: Result, worker: Worker | None, now_ns: int) -> None:
        """Requeue the instance of a failed attempt. Lost input does not count as its failure."""
        self._let_worker_forget(machine, result.piece)
        if worker is None:
            return
        instance = worker.instance
        task.detach(worker)
        if result.reason != INPUT_LOST:
            task.back_off(instance, now_ns)
            self._count_instance_failure(task, instance, machine, result.reason)

    def _count_instance_failure(self, task: TaskMaster, instance: int, machine: int, reason: str) -> None:
        """Record a failed attempt; blacklist the machine or fail the job if the failure limits are reached."""
        self.failed_attempts += 1
        task.table.failures[instance] += 1
        if reason != "memory" and self._blacklist.record_instance_failure(task.number, instance, machine):
            self._avoid(task.number, machine, "instances fail")
        failures = task.table.failures[instance]
        if failures >= self._config.attempts and task.table.state[instance] < ENDED:
            self.pool.end_job(False, f"instance {instance} of task {task.plan.name} failed {failures} times: {reason}")

    def on_workers_gone(self, machine: int, workers: Iterable[int], reason: str, now_ns: int) -> None:
        """Handle workers that exited unexpectedly or failed to start."""
        for worker_number in workers:
            worker = self.pool.workers.get(worker_number)
            if worker is None:
                continue
            if reason != "revoked":
                key = machine, worker.task
                self.effects.gone[key] = self.effects.gone.get(key, 0) + 1
                self.pool.record_release(worker)
            elif not self.tasks[worker.task].plan.is_gang:
                self.pool.record_enforced(worker)
            self._count_worker_failure(worker, reason)
            self._remove_worker(worker, reason, now_ns, failed=reason in ("crashed", "memory"))
        self.pool.reconcile(now_ns)

    def give_up_workers(self, machine: int, now_ns: int) -> None:
        """Stop the workers of a machine that leaves probes unanswered, and fail their attempts."""
        for worker in self.pool.list_workers_on(machine):
            self.effects.stops.setdefault((machine, worker.task), []).append(worker.number)
            self.pool.record_release(worker)
            self._count_worker_failure(worker, UNRESPONSIVE)
            self._remove_worker(worker, UNRESPONSIVE, now_ns, failed=True)
        self.pool.reconcile(now_ns)

    def _remove_worker(self, worker: Worker, reason: str, now_ns: int, *, failed: bool = False) -> None:
        """Remove a worker that has exited, and end the attempt that it was running."""
        task = self.tasks[worker.task]
        instance = worker.instance
        if instance != NONE:
            is_backup = task.backups.get(instance) == worker.number
            self.pool.record_interruption(worker, reason, now_ns, is_backup=is_backup, failed=failed)
        self.pool.remove(worker)
        task.remove_worker(worker)
        if instance != NONE:
            task.back_off(instance, now_ns)
            if failed:
                self._count_instance_failure(task, instance, worker.machine, reason)
        self.pool.mark_changed(task.number)

    def _count_worker_failure(self, worker: Worker, reason: str) -> None:
        """Record the unexpected end of a worker; blacklist the machine or fail the job if a limit is reached."""
        task = self.tasks[worker.task]
        if reason == "no-package":
            task.without_package += 1
            failures = task.without_package
            if failures >= self._config.attempts:
                needs = f"task {task.plan.name} needs package {task.plan.package}"
                self.pool.end_job(False, f"{needs}, which {failures} workers did not find in Pangu")
        elif reason in MACHINE_FAILURES:
            is_blacklisted = self._blacklist.record_worker_failure(
                task=task.number,
                worker=worker.number,
                instance=None if worker.instance == NONE else worker.instance,
                machine=worker.machine,
                has_hung=reason == UNRESPONSIVE,
            )
            if is_blacklisted:
                self._avoid(task.number, worker.machine, _BLACKLIST_REASONS[reason])

    def _avoid(self, task_number: int, machine: int, reason: str) -> None:
        """Act on a machine that a task has blacklisted. If enough tasks have, the job reports it to the FuxiMaster."""
        self.pool.mark_changed(task_number)
        if self._blacklist.escalate_to_job(machine):
            self.effects.bad.append((machine, reason))
            for task in self.tasks:
                self.pool.mark_changed(task.number)

    def clear_blacklist(self, now_ns: int) -> None:
        """Request workers also on the machines on which workers have failed, since these may have recovered."""
        self.effects.cleared += tuple(self._blacklist.clear_suspects())
        for task in self.tasks:
            self.pool.mark_changed(task.number)
        self.pool.reconcile(now_ns)

    # Lost machines and outputs. An instance runs again if its output was on a lost disk and a consumer still needs it
    # (Dean and Ghemawat, "MapReduce", OSDI 2004, section 3.3).

    def on_machine_lost(self, machine: int, now_ns: int) -> None:
        """Handle a lost machine: remove its workers, and rerun instances whose output there is still needed."""
        for worker in self.pool.list_workers_on(machine):
            self._remove_worker(worker, "machine lost", now_ns)
        for key in [key for key in self._holdings if key[1] == machine]:
            del self._holdings[key]
        for task in self.tasks:
            if task.leaves_local:
                self._unneeded_losses.setdefault(task.number, {})[machine] = None
            self.pool.mark_changed(task.number)
        self._requeue_needed_losses()
        self.pool.reconcile(now_ns)

    def on_output_lost(self, task_number: int, machine: int, now_ns: int) -> None:
        """Requeue the instances of a task whose output on ``machine`` was lost, and their lost inputs."""
        self._requeue_outputs(task_number, machine)
        self._requeue_needed_losses()

    def _requeue_needed_losses(self) -> None:
        """Requeue the lost outputs that are needed. Consumers come first: one that runs again needs its inputs again."""
        for task_number in sorted(self._unneeded_losses, reverse=True):
            if self._references.is_needed(task_number):
                for machine in self._unneeded_losses.pop(task_number):
                    self._requeue_outputs(task_number, machine)
        self._update_ready_tasks()

    def _requeue_outputs(self, task_number: int, machine: int) -> None:
        task = self.tasks[task_number]
        for instance in task.table.find_outputs_on(machine).tolist():
            if task.table.state[instance] == COMMITTED:
                self.effects.lost.append((task_number, instance, task.table.attempt[instance]))
            task.requeue(instance)
            self.commits.record_loss()
        self.pool.mark_changed(task_number)

    # Preemption and disabled machines

    def on_units_revoked(self, task_number: int, machine: int, count: int, now_ns: int) -> None:
        """Stop ``count`` revoked workers of a task: idle ones first, then the most recently assigned."""
        task = self.tasks[task_number]
        count = self.pool.deduct_enforced(machine, task_number, count)
        victims = [worker for worker in self.pool.list_workers_on(machine) if worker.task == task_number]
        victims.sort(key=lambda worker: (worker.instance != NONE, worker.ready, -worker.given_ns, -worker.number))
        idle_count = sum(worker.instance == NONE for worker in victims)
        victims[idle_count:] = sorted(
            victims[idle_count:],
            key=lambda worker: task.dispatcher.rank_for_eviction(worker.instance, (now_ns - worker.given_ns) / SECOND),
        )
        for worker in victims[:count]:
            self.effects.revoked.setdefault(machine, []).append(worker.number)
            self._remove_worker(worker, "taken back", now_ns)
        if victims and task.plan.is_gang:
            self.pool.stop_gang(task, now_ns, "taken back")
        self.pool.mark_changed(task_number)
        self.pool.reconcile(now_ns)

    def on_reclaim_requested(self, task_number: int, machine: int, count: int, now_ns: int) -> None:
        """Release ``count`` workers of a task as they finish, so other jobs can get their fair share."""
        self.pool.reclaim(machine, task_number, count)
        self.pool.reconcile(now_ns)

    def on_instances_returned(self, unstarted: Iterable[tuple[int, Piece]], now_ns: int) -> None:
        """Requeue task instances that workers received in a batch and returned without starting them.

        Call :meth:`on_results` for the same report next.
        """
        for worker_number, (task_number, instance, attempt) in unstarted:
            worker = self.pool.workers.get(worker_number)
            if worker is None or not worker.has(instance, attempt):
                continue
            if instance in worker.ahead:
                self.tasks[task_number].hand_back(worker, instance)
            else:
                self.tasks[task_number].detach(worker)
                self.pool.assign_next(worker, now_ns)
            self.pool.mark_changed(task_number)

    def on_machine_disabled(self, machine: int, now_ns: int) -> None:
        """Handle a disabled machine: assign nothing new there, and stop its workers once they are idle."""
        self.pool.disabled_machines[machine] = None
        for worker in self.pool.list_workers_on(machine):
            self.pool.stop_soon(worker)
        self.pool.reconcile(now_ns)

    def on_machine_enabled(self, machine: int, now_ns: int) -> None:
        """Allow a previously disabled machine to be used again."""
        self.pool.disabled_machines.pop(machine, None)
        for task in self.tasks:
            self.pool.mark_changed(task.number)
        self.pool.reconcile(now_ns)

    # Decisions that depend on the time: retry delays, stragglers and idle workers

    def wake(self, now_ns: int) -> None:
        """End retry delays, and check for stragglers, workers that are idle too long and producers without workers."""
        self._check_ns = None
        for worker in self.streams.check(now_ns):
            self.pool.stop(worker)
        self._update_ready_tasks()
        for task in self.tasks:
            if task.end_retry_delays(now_ns):
                self.pool.mark_changed(task.number)
            if task.may_have_stragglers and task.find_stragglers(now_ns):
                self.pool.mark_changed(task.number)
            if task.needs_reports:
                self.effects.polls += tuple(worker.machine for worker in task.workers.values() if worker.instance != NONE)
            if task.is_partial_gang:
                # The rest was lost in a failover. Waiting for it while holding workers could deadlock two gangs.
                self.pool.stop_gang(task, now_ns)
            if task.idle:
                self.pool.mark_changed(task.number)
        self.pool.reconcile(now_ns)

    def record_progress(self, states: Iterable[WorkerState], now_ns: int) -> None:
        """Record the workers' answers to a poll."""
        for state in states:
            worker = self.pool.workers.get(state.worker)
            if worker is not None and state.piece == (worker.task, worker.instance, worker.attempt):
                worker.progress = state.progress
                worker.reported_ns = now_ns

    def plan_next_check(self, now_ns: int) -> int | None:
        """Return the time at which to call :meth:`wake`; None while no decision depends on the time."""
        if self._check_ns is None and not self.is_over and not self.pool.is_held:
            if self._must_check():
                self._check_ns = now_ns + self._config.backup.check_every
            if self._config.worker_idle and any(task.idle for task in self.tasks):
                idle_ns = now_ns + self._config.worker_idle
                self._check_ns = idle_ns if self._check_ns is None else min(self._check_ns, idle_ns)
        if self._config.backoff and not self.is_over:
            times_ns = [self._check_ns, *(task.retry_delays.next_end_ns for task in self.tasks)]
            return min((time_ns for time_ns in times_ns if time_ns is not None), default=None)
        return self._check_ns

    def _must_check(self) -> bool:
        for task in self.tasks:
            if task.may_have_stragglers or task.is_partial_gang:
                return True
        return self.streams.must_be_watched

    # Recovery (F10). A restarted JobMaster restores the snapshot, adopts the workers that still run, and resumes.

    def restore(self, snapshot: Snapshot | None, holdings: Mapping[tuple[int, int], int]) -> None:
        """Restore state after a restart, from the snapshot and the granted worker counts per (task, machine)."""
        self._holdings = dict(holdings)
        self.pool.is_held = True
        if snapshot is not None:
            self.commits.restore(snapshot)

    def adopt(self, machine: int, states: Iterable[WorkerState], kept: Iterable[Result], now_ns: int) -> None:
        """Adopt the previous JobMaster's workers on ``machine``, and their results that are not in the snapshot."""
        for state in states:
            self._adopt_worker(machine, state, now_ns)
        self.on_results(machine, kept, now_ns)

    def adopt_late(self, machine: int, states: Sequence[WorkerState], kept: Iterable[Result], now_ns: int) -> None:
        """Adopt workers that turn up after recovery, and cancel the requests for workers in their place."""
        numbers = {state.worker for state in states}
        for state in states:
            self._adopt_worker(machine, state, now_ns)
            self.pool.mark_changed(state.unit - 1)
        self.on_results(machine, [result for result in kept if result.worker in numbers], now_ns)
        if machine in self.pool.disabled_machines:
            self.on_machine_disabled(machine, now_ns)

    def _adopt_worker(self, machine: int, state: WorkerState, now_ns: int) -> None:
        """Adopt a worker with the attempt that it runs. Stop the worker if that attempt is not needed."""
        if state.worker in self.pool.workers:
            return
        worker = self.pool.add(state.unit - 1, machine, state.worker)
        worker.ready = True
        worker.given_ns = now_ns
        task = self.tasks[worker.task]
        if state.piece is None:
            task.idle[worker.number] = None
            return
        _, instance, attempt = state.piece
        worker.instance = instance
        worker.attempt = attempt
        worker.given_ns = state.started_ns
        table = task.table
        if table.state[instance] == WAITING:
            task.stop_waiting(instance)
            table.move(instance, RUNNING)
            table.worker[instance] = worker.number
            table.machine[instance] = machine
            table.started_ns[instance] = state.started_ns
            self.adopted += 1
        elif table.state[instance] == RUNNING and instance not in task.backups:
            task.backups[instance] = worker.number
            self.adopted += 1
        else:
            worker.instance = NONE
            self.pool.stop(worker)

    def finish_recovery(self, now_ns: int) -> None:
        """Resume the job after all machines have reported or timed out, and start workers for unused grants."""
        self.pool.is_held = False
        for task in self.tasks:
            task.enqueue_waiting()
            self.pool.mark_changed(task.number)
        self._update_ready_tasks()
        for (task_number, machine), count in self._holdings.items():
            adopted = sum(1 for worker in self.pool.list_workers_on(machine) if worker.task == task_number)
            self.pool.start(self.tasks[task_number], machine, count - adopted)
        self._holdings.clear()
        # All instances may be done already, if the earlier attempt died before it could report that.
        self._end_if_done()
        self.pool.reconcile(now_ns)

    # For the drivers: :mod:`.job_server` and the batched model

    @property
    def effects(self) -> Effects:
        """The decisions that have not been executed yet."""
        return self.pool.effects

    def take_effects(self) -> Effects:
        """Return the pending decisions and clear them."""
        effects = self.pool.effects
        self.pool.effects = Effects()
        return effects

    @property
    def is_over(self) -> bool:
        """Whether the job has ended."""
        return self.pool.is_over

    @property
    def is_held(self) -> bool:
        """Whether scheduling is paused while the previous JobMaster's workers are being recovered."""
        return self.pool.is_held

    @property
    def is_blocked_by_blacklist(self) -> bool:
        """Whether a task waits for its first worker, while the job may avoid machines on which workers have failed."""
        return bool(self._blacklist.suspects) and any(task.requested and not task.workers for task in self.tasks)

    def describe_progress(self) -> JobProgress:
        """Return the job's remaining work, for the fairness policy."""
        tables = [task.table for task in self.tasks]
        sizes = zip(tables, self._means_ns, strict=True)
        return self.plan.build_progress([(table.count, table.count - table.done, mean_ns) for table, mean_ns in sizes])

    @cached_property
    def _means_ns(self) -> list[float]:
        return [int(task.sizes.compute_ns.sum()) / task.table.count for task in self.tasks]

    def advance(self, worker: Worker, now_ns: int) -> bool:
        """Accept a worker's instance as done and give it the next one, as :meth:`on_results` does without batches.

        This is the common case of the batched model. The caller records both attempts, which are in no effects. Returns
        False, and changes nothing, if there is more to decide.
        """
        task = self.tasks[worker.task]
        if task.backups or task.stragglers or not self.pool.can_assign_directly(task):
            return False
        following = task.take_next_instance(worker.machine)
        if following is None:
            return False
        task.table.record_duration(now_ns - worker.given_ns)
        self._mark_ended(task, (task.number, worker.instance, worker.attempt), worker.machine, worker.number)
        worker.given_ns = now_ns
        task.start_attempt(worker, following[0], backup=False, now_ns=now_ns)
        if task.requested:
            self.pool.mark_changed(task.number)
            self.pool.reconcile(now_ns)
        return True
