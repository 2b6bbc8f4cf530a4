"""The scheduling logic of a JobMaster. Pure: it receives events and times, and fills :class:`Effects`.

After each event it decides which worker runs which instance, how many workers each task wants, and which workers stop. An
instance goes waiting -> running -> ended -> committed (:mod:`.instance_table`). Only committed results are relied upon:
consumers then start, workers forget the result, and a task and the job can end.
"""

from __future__ import annotations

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
from feitian_sim.fuxi.job.plan import JobPlan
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
        first = (attempt - 1) * ATTEMPTS_PER_MASTER
        self.tasks = [
            TaskMaster(number, task, size, config, self._blacklist, racks, first, plan.name)
            for number, (task, size) in enumerate(zip(plan.tasks, sizes, strict=True))
        ]
        self._references = OutputReferences(self.tasks)
        self.commits = CommitTracker(self.tasks, attempt, self._references)
        self.pool = WorkerPool(self.tasks, config, attempt, delays)
        self.streams = PipelinedEdges(self.tasks, config.stream_timeout)
        self._holdings: dict[tuple[int, int], int] = {}
        # By task: lost machines with outputs that no consumer needs at present.
        self._unneeded_losses: dict[int, dict[int, None]] = {}
        self._check_ns: int | None = None
        #: Running instances adopted from an earlier JobMaster.
        self.adopted = 0
        self.failed_attempts = 0

    @property
    def effects(self) -> Effects:
        """The decisions that have not been executed yet."""
        return self.pool.effects

    def take_effects(self) -> Effects:
        """Return the pending decisions and clear them."""
        effects, self.pool.effects = self.pool.effects, Effects()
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

    def progress(self) -> JobProgress:
        """The job's remaining work, for the fairness policy."""
        tables = [task.table for task in self.tasks]
        sizes = zip(tables, self._means_ns, strict=True)
        return self.plan.progress([(table.count, table.count - table.done, mean_ns) for table, mean_ns in sizes])

    @cached_property
    def _means_ns(self) -> list[float]:
        return [int(task.sizes.compute_ns.sum()) / task.table.count for task in self.tasks]

    # Startup

    def start(self, now_ns: int) -> None:
        """Start a job that has not run before."""
        for task in self.tasks:
            task.fill()
        self._open(now_ns)
        self.pool.settle(now_ns)

    def restore(self, snapshot: Snapshot | None, holdings: Mapping[tuple[int, int], int]) -> None:
        """Restore state after a restart, from the snapshot and the granted worker counts per (task, machine)."""
        self._holdings = dict(holdings)
        self.pool.is_held = True
        if snapshot is not None:
            self.commits.restore(snapshot)

    def adopt(self, machine: int, states: Iterable[WorkerState], kept: Iterable[Result], now_ns: int) -> None:
        """Adopt the previous JobMaster's workers on ``machine``, and their results that are not in the snapshot."""
        for state in states:
            self._adopt(machine, state, now_ns)
        self.results(machine, kept, now_ns)

    def _adopt(self, machine: int, state: WorkerState, now_ns: int) -> None:
        if state.worker in self.pool.workers:
            return
        worker = self.pool.add(state.unit - 1, machine, state.worker)
        worker.ready, worker.given_ns = True, now_ns
        task = self.tasks[worker.task]
        if state.piece is None:
            task.idle[worker.number] = None
            return
        _, instance, attempt = state.piece
        worker.instance, worker.attempt, worker.given_ns = instance, attempt, state.started_ns
        table = task.table
        if table.state[instance] == WAITING:
            task.stop_waiting(instance)
            table.move(instance, RUNNING)
            table.worker[instance], table.machine[instance] = worker.number, machine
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
            task.fill()
            self.pool.touched[task.number] = None
        self._open(now_ns)
        for (number, machine), count in self._holdings.items():
            there = sum(1 for worker in self.pool.on(machine) if worker.task == number)
            self.pool.start(self.tasks[number], machine, count - there)
        self._holdings.clear()
        # All instances may be done already, if the earlier attempt died before it could report that.
        self._end_if_done()
        self.pool.settle(now_ns)

    # From the FuxiMaster

    def granted(self, number: int, machine: int, count: int, now_ns: int) -> None:
        """Handle a grant of ``count`` workers to task ``number``: start those needed, and return the surplus."""
        task = self.tasks[number]
        task.granted(machine, count)
        room = 0 if self.is_over else max(0, task.needed() - len(task.workers))
        used = min(count, room)
        self.pool.start(task, machine, used)
        if count > used:
            key = machine, number
            self.effects.unused[key] = self.effects.unused.get(key, 0) + count - used
        self.pool.touched[number] = None
        self.pool.settle(now_ns)

    def taken_back(self, number: int, machine: int, count: int, now_ns: int) -> None:
        """Stop ``count`` revoked workers of task ``number``: idle ones first, then the most recently assigned."""
        count = self.pool.deduct_enforced(machine, number, count)
        there = [worker for worker in self.pool.on(machine) if worker.task == number]
        there.sort(key=lambda worker: (worker.instance != NONE, worker.ready, -worker.given_ns, -worker.number))
        rank = self.tasks[number].dispatcher.rank_for_eviction
        idle = sum(worker.instance == NONE for worker in there)
        there[idle:] = sorted(there[idle:], key=lambda worker: rank(worker.instance, (now_ns - worker.given_ns) / SECOND))
        for worker in there[:count]:
            self.effects.revoked.setdefault(machine, []).append(worker.number)
            self._remove(worker, "taken back", now_ns)
        if there and self.tasks[number].plan.is_gang:
            self.pool.stop_gang(self.tasks[number], now_ns, "taken back")
        self.pool.touched[number] = None
        self.pool.settle(now_ns)

    def reclaim_requested(self, number: int, machine: int, count: int, now_ns: int) -> None:
        """Release ``count`` workers of task ``number`` as they finish, so other jobs can get their fair share."""
        self.pool.reclaim(machine, number, count)
        self.pool.settle(now_ns)

    def lost(self, machine: int, now_ns: int) -> None:
        """Handle a lost machine: remove its workers, and rerun instances whose output there is still needed."""
        for worker in self.pool.on(machine):
            self._remove(worker, "machine lost", now_ns)
        for key in [key for key in self._holdings if key[1] == machine]:
            del self._holdings[key]
        for task in self.tasks:
            if task.leaves_local:
                self._unneeded_losses.setdefault(task.number, {})[machine] = None
            self.pool.touched[task.number] = None
        self._requeue_needed_losses(now_ns)
        self.pool.settle(now_ns)

    def output_lost(self, number: int, machine: int, now_ns: int) -> None:
        """Requeue the instances of task ``number`` whose output on ``machine`` was lost, and their lost inputs."""
        self._requeue_outputs(number, machine)
        self._requeue_needed_losses(now_ns)

    def _requeue_needed_losses(self, now_ns: int) -> None:
        """Requeue the lost outputs that are needed. Consumers come first: one that runs again needs its inputs again."""
        for number in sorted(self._unneeded_losses, reverse=True):
            if self._references.is_needed(number):
                for machine in self._unneeded_losses.pop(number):
                    self._requeue_outputs(number, machine)
        self._open(now_ns)

    def _requeue_outputs(self, number: int, machine: int) -> None:
        task = self.tasks[number]
        for instance in task.table.on(machine).tolist():
            if task.table.state[instance] == COMMITTED:
                self.effects.lost.append((number, instance, task.table.attempt[instance]))
            task.again(instance)
            self.commits.lost()
        self.pool.touched[number] = None

    def disabled(self, machine: int, now_ns: int) -> None:
        """Handle a disabled machine: assign nothing new there, and stop its workers once they are idle."""
        self.pool.closed[machine] = None
        for worker in self.pool.on(machine):
            self.pool.end_soon(worker)
        self.pool.settle(now_ns)

    def enabled(self, machine: int, now_ns: int) -> None:
        """Allow a previously disabled machine to be used again."""
        self.pool.closed.pop(machine, None)
        for task in self.tasks:
            self.pool.touched[task.number] = None
        self.pool.settle(now_ns)

    # From workers and Tubos

    def workers_ready(self, machine: int, number: int, workers: Iterable[int], now_ns: int) -> None:
        """Mark workers of task ``number`` as ready, and assign instances to them."""
        for name in workers:
            worker = self.pool.workers.get(name)
            if worker is None:
                if self.pool.started_here(name):
                    # It was stopped meanwhile.
                    continue
                worker = self.pool.add(number, machine, name)
            if not worker.ready:
                worker.ready, worker.given_ns = True, now_ns
                self.pool.feed(worker, now_ns)
        self.pool.settle(now_ns)

    def record_progress(self, states: Iterable[WorkerState], now_ns: int) -> None:
        """Record the workers' answers to a poll."""
        for state in states:
            worker = self.pool.workers.get(state.worker)
            if worker is not None and state.piece == (worker.task, worker.instance, worker.attempt):
                worker.progress = state.progress
                worker.reported_ns = now_ns

    def workers_gone(self, machine: int, workers: Iterable[int], reason: str, now_ns: int) -> None:
        """Handle workers that exited unexpectedly or failed to start."""
        for name in workers:
            worker = self.pool.workers.get(name)
            if worker is None:
                continue
            if reason != "revoked":
                key = machine, worker.task
                self.effects.gone[key] = self.effects.gone.get(key, 0) + 1
                self.pool.released(worker)
            elif not self.tasks[worker.task].plan.is_gang:
                self.pool.record_enforced(worker)
            self._worker_failed(worker, reason)
            self._remove(worker, reason, now_ns, failed=reason in ("crashed", "memory"))
        self.pool.settle(now_ns)

    def give_up_workers(self, machine: int, now_ns: int) -> None:
        """Stop the workers of a machine that leaves probes unanswered, and fail their attempts."""
        for worker in self.pool.on(machine):
            self.effects.stops.setdefault((machine, worker.task), []).append(worker.number)
            self.pool.released(worker)
            self._worker_failed(worker, UNRESPONSIVE)
            self._remove(worker, UNRESPONSIVE, now_ns, failed=True)
        self.pool.settle(now_ns)

    def handed_back(self, unstarted: Iterable[tuple[int, Piece]], now_ns: int) -> None:
        """Requeue task instances that workers received in a batch and returned without starting them.

        Call :meth:`results` for the same report next.
        """
        for name, (number, instance, attempt) in unstarted:
            worker = self.pool.workers.get(name)
            if worker is None or not worker.has(instance, attempt):
                continue
            if instance in worker.ahead:
                self.tasks[number].hand_back(worker, instance)
            else:
                self.tasks[number].leave(worker)
                self.pool.feed(worker, now_ns)
            self.pool.touched[number] = None

    def results(self, machine: int, results: Iterable[Result], now_ns: int) -> None:
        """Process the results of finished attempts on ``machine``, and give the freed workers new instances."""
        pool = self.pool
        for result in results:
            number, instance, attempt = result.piece
            task = self.tasks[number]
            worker = pool.workers.get(result.worker)
            # The JobMaster's time is used, except within a batch, whose results it receives all at once.
            ended_ns = result.ended_ns if worker is not None and worker.ahead else now_ns
            if worker is not None and worker.instance == instance and worker.attempt == attempt:
                backup, held_ns = task.backups.get(instance) == worker.number, ended_ns - worker.given_ns
                if result.ok and task.table.state[instance] < ENDED:
                    task.table.finish(held_ns)
            elif task.table.has_result_of(instance, attempt):
                # Reported again, since an answer was lost. The result is kept until it is committed.
                if task.table.state[instance] == COMMITTED:
                    pool.effects.forget.setdefault(machine, []).append(result.piece)
                continue
            else:
                # No worker of this JobMaster runs that attempt.
                worker, backup, held_ns = None, False, -1
            if result.ok:
                self._ended_well(task, machine, result, worker, now_ns)
            else:
                self._ended_badly(task, machine, result, worker, now_ns)
            pool.effects.attempts.append(
                Attempt(
                    task=number,
                    instance=instance,
                    attempt=attempt,
                    machine=machine,
                    started_ns=result.started_ns,
                    ok=result.ok,
                    backup=backup,
                    reason=result.reason,
                    ended_ns=ended_ns,
                    held_ns=held_ns,
                    output=result.output,
                    failed=not result.ok and result.reason != INPUT_LOST,
                )
            )
            if worker is not None and worker.number in pool.workers:
                if worker.ahead:
                    task.next_of_batch(worker, ended_ns)
                    continue
                worker.given_ns = now_ns
                if pool.feed(worker, now_ns) and not task.requested:
                    # As many workers as before, and none is requested: nothing to adjust.
                    continue
            pool.touched[number] = None
        pool.settle(now_ns)

    def advance(self, worker: Worker, now_ns: int) -> bool:
        """Accept a worker's instance as done and give it the next one, as :meth:`results` would without batches.

        This is the common case of the batched model. The caller records both attempts, which are in no effects. Returns
        False, and changes nothing, if there is more to decide.
        """
        task = self.tasks[worker.task]
        if task.backups or task.late or not self.pool.feeds_plainly(task):
            return False
        following = task.next_for(worker.machine)
        if following is None:
            return False
        task.table.finish(now_ns - worker.given_ns)
        self._mark_ended(task, (task.number, worker.instance, worker.attempt), worker.machine, worker.number)
        worker.given_ns = now_ns
        task.start(worker, following[0], backup=False, now_ns=now_ns)
        if task.requested:
            self.pool.touched[task.number] = None
            self.pool.settle(now_ns)
        return True

    def _mark_ended(self, task: TaskMaster, piece: Piece, machine: int, worker: int) -> None:
        _, instance, attempt = piece
        table = task.table
        table.move(instance, ENDED)
        table.worker[instance] = NONE
        table.machine[instance] = machine
        table.attempt[instance] = attempt
        self.commits.ended(piece, machine, worker)
        task.speculator.record_result(instance, machine)

    def _ended_well(self, task: TaskMaster, machine: int, result: Result, worker: Worker | None, now_ns: int) -> None:
        _, instance, _ = result.piece
        table = task.table
        if table.state[instance] >= ENDED:
            # The other attempt was faster.
            if worker is not None:
                task.leave(worker)
            self.effects.forget.setdefault(machine, []).append(result.piece)
            return
        if worker is not None:
            worker.instance = NONE
        others: Sequence[Worker] = ()
        backup = task.backups.get(instance)
        if worker is None or backup is not None:
            others = [other for other in task.others_at(instance) if other is not worker]
            task.backups.pop(instance, None)
        if table.state[instance] == WAITING:
            task.stop_waiting(instance)
        if task.late:
            task.late.pop(instance, None)
        self._mark_ended(task, result.piece, machine, result.worker)
        for other in others:
            if instance in other.ahead:
                task.take_ahead(other, instance)
                continue
            # The other attempts have lost the race, and are stopped.
            other.instance = NONE
            was_backup = other.number == backup
            gone = (other.attempt, other.machine, other.given_ns, False, was_backup, "raced", now_ns)
            self.effects.attempts.append(Attempt(task.number, instance, *gone))
            self.pool.stop(other)

    def _ended_badly(self, task: TaskMaster, machine: int, result: Result, worker: Worker | None, now_ns: int) -> None:
        self.effects.forget.setdefault(machine, []).append(result.piece)
        if worker is None:
            return
        instance = worker.instance
        task.leave(worker)
        if result.reason != INPUT_LOST:
            task.back_off(instance, now_ns)
            self._instance_failed(task, instance, machine, result.reason)

    # Failures (F9). An instance that failed runs again on another machine, until it has failed often enough to fail its
    # job. Workers that crash, hang or do not start count against their machine. Workers that find no package or
    # exceed their memory count against the job alone.

    def _instance_failed(self, task: TaskMaster, instance: int, machine: int, reason: str) -> None:
        """Record a failed attempt; blacklist the machine or fail the job if the failure limits are reached."""
        self.failed_attempts += 1
        task.table.failures[instance] += 1
        if reason != "memory" and self._blacklist.instance_failed(task.number, instance, machine):
            self._avoid(task.number, machine, "instances fail")
        times = task.table.failures[instance]
        if times >= self._config.attempts and task.table.state[instance] < ENDED:
            self.pool.end(False, f"instance {instance} of task {task.plan.name} failed {times} times: {reason}")

    def _worker_failed(self, worker: Worker, reason: str) -> None:
        """Record the unexpected end of a worker; blacklist the machine or fail the job if a limit is reached."""
        task = self.tasks[worker.task]
        if reason == "no-package":
            task.without_package += 1
            times = task.without_package
            if times >= self._config.attempts:
                needs = f"task {task.plan.name} needs package {task.plan.package}"
                self.pool.end(False, f"{needs}, which {times} workers did not find in Pangu")
        elif reason in MACHINE_FAILURES:
            is_blacklisted = self._blacklist.worker_failed(
                task=task.number,
                worker=worker.number,
                instance=None if worker.instance == NONE else worker.instance,
                machine=worker.machine,
                has_hung=reason == UNRESPONSIVE,
            )
            if is_blacklisted:
                self._avoid(task.number, worker.machine, _BLACKLIST_REASONS[reason])

    def clear_blacklist(self, now_ns: int) -> None:
        """Request workers also on the machines on which workers have failed, since these may have recovered."""
        self.effects.cleared += tuple(self._blacklist.clear_suspects())
        for task in self.tasks:
            self.pool.touched[task.number] = None
        self.pool.settle(now_ns)

    def _avoid(self, number: int, machine: int, reason: str) -> None:
        self.pool.touched[number] = None
        if self._blacklist.job_must_know(machine):
            self.pool.effects.bad.append((machine, reason))
            for task in self.tasks:
                self.pool.touched[task.number] = None

    # Time and the snapshot

    def wake(self, now_ns: int) -> None:
        """End retry delays, and check for stragglers, workers that are idle too long and producers without workers."""
        self._check_ns = None
        for worker in self.streams.check(now_ns):
            self.pool.stop(worker)
        self._open(now_ns)
        for task in self.tasks:
            if task.end_retry_delays(now_ns):
                self.pool.touched[task.number] = None
            if task.may_have_stragglers and task.find_stragglers(now_ns):
                self.pool.touched[task.number] = None
            if task.needs_reports:
                self.effects.polls += tuple(worker.machine for worker in task.workers.values() if worker.instance != NONE)
            if task.is_partial_gang:
                # The rest was lost in a failover. Waiting for it while holding workers could deadlock two gangs.
                self.pool.stop_gang(task, now_ns)
            if task.idle:
                self.pool.touched[task.number] = None
        self.pool.settle(now_ns)

    def next_check_ns(self, now_ns: int) -> int | None:
        """The time at which to call :meth:`wake`; None while no decision depends on the time."""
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

    def saved(self, now_ns: int) -> None:
        """Commit the results in the snapshot that just became durable, and advance the job."""
        effects = self.effects
        for piece, machine, worker in self.commits.saved():
            effects.committed.append(piece)
            if worker in self.pool.workers:
                # The worker may forget its result.
                effects.forget.setdefault(machine, []).append(piece)
            self.pool.touched[piece[0]] = None
        for number in list(self.pool.touched):
            task = self.tasks[number]
            if task.is_done and not task.was_ended:
                task.was_ended = True
                self.effects.tasks_ended.append(number)
        self._open(now_ns)
        self._end_if_done()
        self.pool.settle(now_ns)

    def _end_if_done(self) -> None:
        if all(task.is_done for task in self.tasks) and not self.commits.dirty:
            self.pool.end(True, "")

    # Helpers

    def _open(self, now_ns: int) -> None:
        """Update which tasks may start."""
        for task in self.tasks:
            ready = all(self._is_open(task, number) for number in range(len(task.plan.edges)))
            if ready != task.ready:
                task.ready = ready
                self.pool.touched[task.number] = None
                if ready and not task.was_started:
                    task.was_started = True
                    self.effects.tasks_started.append(task.number)

    def _is_open(self, task: TaskMaster, number: int) -> bool:
        edge = task.plan.edges[number]
        source = self.tasks[edge.source]
        if not edge.stream:
            return source.is_done
        enough = self._config.stream_after * source.table.count
        if source.number in self.streams.starving:
            return False
        return source.ready and (task.was_started or source.table.committed >= min(enough, source.table.count))

    def _remove(self, worker: Worker, reason: str, now_ns: int, *, failed: bool = False) -> None:
        """Remove a worker that has exited, and end the attempt that it was running."""
        task = self.tasks[worker.task]
        backup = task.backups.get(worker.instance) == worker.number
        given_ns = worker.given_ns
        self.pool.forget(worker)
        had = task.drop(worker)
        if had is not None:
            instance, attempt = had
            self.effects.attempts.append(
                Attempt(
                    task.number, instance, attempt, worker.machine, given_ns, False, backup, reason, now_ns, failed=failed
                )
            )
            task.back_off(instance, now_ns)
            if failed:
                self._instance_failed(task, instance, worker.machine, reason)
        self.pool.touched[task.number] = None
