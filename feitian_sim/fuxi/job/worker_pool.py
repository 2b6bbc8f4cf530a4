"""A job's worker pool: keeps each task supplied with workers, and each worker with instances.

Starting a worker is costly, so a worker runs many instances of its task (Zhang et al., "Fuxi", VLDB 2014, section 4).
After each event, :meth:`WorkerPool.reconcile` takes these steps for every task that has changed:

1. Give waiting instances to idle workers (:meth:`WorkerPool.assign_next`).
2. Stop the workers that can run none of the waiting instances, and surplus workers that have been idle for too long.
3. Compare the workers that the task needs with those that it has and has requested. Request or cancel the difference.

A gang, whose instances run all together or not at all, has its own rule in place of steps 1 and 2. The pool is pure: it
records its decisions in :class:`Effects`.
"""

from collections import Counter
from collections.abc import Sequence

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.effects import Attempt, Effects, Order, Want
from feitian_sim.fuxi.job.instance_table import NONE
from feitian_sim.fuxi.job.task_master import TaskMaster, Worker, compute_request_delta

#: Workers of one attempt of a JobMaster have numbers in a range of this size.
WORKERS_PER_ATTEMPT = 10_000_000
#: The reason with which an attempt ends when its gang has lost another worker.
GANG_STOPPED = "gang stopped"


class WorkerPool:
    """The workers of one JobMaster incarnation; decides which to start, stop and assign work to."""

    def __init__(self, tasks: Sequence[TaskMaster], config: JobConfig, attempt: int, delays: bool) -> None:
        self._tasks = tasks
        self._config = config
        self._attempt = attempt
        # Whether delay scheduling is on.
        self._delays = delays and config.locality
        self._last_number = attempt * WORKERS_PER_ATTEMPT
        self.effects = Effects()
        self.workers: dict[int, Worker] = {}
        self._on_machine: dict[int, dict[int, None]] = {}
        # Workers of predecessors that were adopted, and have been removed since.
        self._dismissed: set[int] = set()
        #: Machines on which nothing new is to run.
        self.disabled_machines: dict[int, None] = {}
        #: (machine, task) -> how many workers are to be given back there, each after its present instance.
        self.to_return: dict[tuple[int, int], int] = {}
        # Machine -> task -> how many workers the Tubo has killed for revocations that have not arrived here yet.
        self._enforced: dict[int, Counter[int]] = {}
        #: Tasks that have changed since the last call of :meth:`reconcile`.
        self.changed_tasks: dict[int, None] = {}
        #: While workers of an earlier attempt are being recovered, no instances are assigned.
        self.is_held = False
        #: Whether the job has ended.
        self.is_over = False

    def reconcile(self, now_ns: int) -> None:
        """Adjust the workers and resource requests of each changed task to match its needs."""
        if self.is_held or self.is_over or not self.changed_tasks:
            return
        changed_tasks = self.changed_tasks
        self.changed_tasks = {}
        for task_number in changed_tasks:
            self._reconcile_task(self._tasks[task_number], now_ns)
        self.changed_tasks.clear()

    def _reconcile_task(self, task: TaskMaster, now_ns: int) -> None:
        if task.plan.is_gang:
            self._reconcile_gang(task, now_ns)
            missing = task.count_needed_workers() - len(task.workers)
            delta = max(0, missing) - task.requested
        else:
            if task.idle:
                self._use_or_stop_idle(task, now_ns)
            missing = task.count_needed_workers() - len(task.workers)
            delta = compute_request_delta(missing, task.requested)
        avoid = task.update_avoided_machines()
        if delta or avoid is not None:
            self._change_request(task, delta, self._plan_preferences(task, delta), avoid)

    def _use_or_stop_idle(self, task: TaskMaster, now_ns: int) -> None:
        if task.ready and (len(task.waiting) or task.stragglers):
            for number in list(task.idle):
                self.assign_next(self.workers[number], now_ns)
        for number in task.reject_idle_workers():
            self.stop(self.workers[number])
        surplus = len(task.workers) - task.count_needed_workers()
        for number in list(task.idle)[: max(0, surplus)]:
            worker = self.workers[number]
            if now_ns - worker.given_ns >= self._config.worker_idle:
                self.stop(worker)

    def mark_changed(self, task_number: int) -> None:
        """Have the next :meth:`reconcile` check a task."""
        self.changed_tasks[task_number] = None

    # Assigning instances

    def assign_next(self, worker: Worker, now_ns: int) -> bool:
        """Give a free worker its next task instance and return True, or else idle or stop it and return False."""
        task = self._tasks[worker.task]
        if task.plan.is_gang:
            self._make_idle(worker, task)
            return False
        if self._must_release(worker, task):
            self.stop(worker)
            return False
        choice = None
        if not self.is_held and not self.is_over and worker.machine not in self.disabled_machines:
            choice = task.take_next_instance(worker.machine)
        if choice is None:
            self._make_idle(worker, task)
            return False
        instance, is_backup = choice
        self._assign(worker, task, instance, is_backup, now_ns)
        return True

    def _must_release(self, worker: Worker, task: TaskMaster) -> bool:
        """Return whether the FuxiMaster, delay scheduling or the task's dispatcher wants a free worker released."""
        if (worker.machine, worker.task) in self.to_return:
            return True
        if self._delays and self._is_misplaced(worker, task):
            return True
        return task.asks_dispatcher and worker.attempt > 0 and not task.dispatcher.keeps_worker(worker.machine)

    def _make_idle(self, worker: Worker, task: TaskMaster) -> None:
        task.idle[worker.number] = None
        self.mark_changed(task.number)

    def _assign(self, worker: Worker, task: TaskMaster, instance: int, is_backup: bool, now_ns: int) -> None:
        """Order a worker to run an instance, and to queue more behind it if the task's instances are short."""
        if self._delays:
            self._withdraw_preferences(task, instance, worker)
            worker.is_local = worker.machine in task.waiting.get_input_machines(instance)
            if worker.attempt == 0:
                task.accepts_remote = not worker.is_local
        attempt = task.start_attempt(worker, instance, backup=is_backup, now_ns=now_ns)
        orders = self.effects.dispatches
        orders.append(Order(worker.number, worker.machine, task.number, instance, attempt, is_backup))
        if not is_backup and len(task.waiting) > 1:
            for queued, queued_attempt in task.fill_batch(worker, now_ns).items():
                orders.append(Order(worker.number, worker.machine, task.number, queued, queued_attempt, backup=False))

    def can_assign_directly(self, task: TaskMaster) -> bool:
        """Return whether :meth:`assign_next` would give any worker of ``task`` its next instance, and do no more."""
        if task.asks_dispatcher or task.plan.is_gang or self._delays:
            return False
        return not (self.to_return or self.disabled_machines or self.is_held or self.is_over)

    # Requests to the FuxiMaster, with the machines that hold the input of waiting instances (F8)

    def _change_request(
        self, task: TaskMaster, delta: int, changes: dict[int, int], avoid: tuple[int, ...] | None
    ) -> None:
        for machine, change in changes.items():
            left = task.preferred.get(machine, 0) + change
            if left:
                task.preferred[machine] = left
            else:
                task.preferred.pop(machine, None)
        task.requested += delta
        self.effects.wants.append(Want(task.number, delta, changes, avoid))

    def _plan_preferences(self, task: TaskMaster, delta: int) -> dict[int, int]:
        """Return the changes to machine preferences that go with requesting ``delta`` more workers."""
        if delta > 0:
            return task.waiting.compute_preferences(delta, every_replica=self._delays)
        if self._delays and task.requested + delta > 0:
            # Instances that have started have already withdrawn their preferences.
            return {}
        surplus = sum(task.preferred.values()) - (task.requested + delta)
        changes: dict[int, int] = {}
        for machine, count in task.preferred.items():
            if surplus <= 0:
                break
            changes[machine] = -min(count, surplus)
            surplus -= count
        return changes

    # Delay scheduling: an instance waits a short time for a machine that holds its input

    def _is_misplaced(self, worker: Worker, task: TaskMaster) -> bool:
        """Return whether delay scheduling should release a worker: it has used up the input on its machine.

        The waiting instances then wait for machines that hold their input. Once that wait is over, a released machine
        would be granted again at once. So a worker stays if it was granted without local input, or if the task's newest
        worker was (the job's locality level in Zaharia et al., EuroSys 2010, algorithm 3).
        """
        can_wait = worker.is_local and not task.accepts_remote and not self.is_held and len(task.waiting) > 0
        return can_wait and not task.waiting.is_at(worker.machine)

    def _withdraw_preferences(self, task: TaskMaster, instance: int, worker: Worker) -> None:
        """Withdraw the machine preferences that were requested for an instance that is now starting."""
        # A grant has already reduced the preference for its machine.
        is_granted = worker.attempt == 0
        places = [
            place for place in task.waiting.get_input_machines(instance) if not (is_granted and place == worker.machine)
        ]
        changes = {place: -1 for place in places if task.preferred.get(place)}
        if changes:
            self._change_request(task, 0, changes, None)

    # Starting and stopping workers

    def start(self, task: TaskMaster, machine: int, count: int) -> None:
        """Start ``count`` new workers."""
        for _ in range(count):
            self._last_number += 1
            self.add(task.number, machine, self._last_number)
            self.effects.starts.setdefault((machine, task.number), []).append(self._last_number)

    def add(self, task: int, machine: int, number: int) -> Worker:
        """Add a worker of a task on a machine."""
        worker = Worker(number, task, machine)
        self.workers[number] = self._tasks[task].workers[number] = worker
        self._on_machine.setdefault(machine, {})[number] = None
        return worker

    def stop(self, worker: Worker) -> None:
        """Stop a worker and release its resources."""
        self.record_release(worker)
        self.remove(worker)
        if worker.instance != NONE:
            self.effects.stopped.append(((worker.task, worker.instance, worker.attempt), worker.machine, worker.given_ns))
        self._tasks[worker.task].remove_worker(worker)
        self.effects.stops.setdefault((worker.machine, worker.task), []).append(worker.number)
        self.mark_changed(worker.task)

    def stop_soon(self, worker: Worker) -> None:
        """Stop a worker if it is idle; else recall its unstarted instances, so that it stops after the current one."""
        if worker.instance == NONE:
            self.stop(worker)
        elif worker.ahead:
            self.effects.recalls.setdefault(worker.machine, []).append(worker.number)

    def remove(self, worker: Worker) -> None:
        """Remove a worker that has ended."""
        del self.workers[worker.number]
        if not self.is_own_worker(worker.number):
            self._dismissed.add(worker.number)
        neighbors = self._on_machine[worker.machine]
        del neighbors[worker.number]
        if not neighbors:
            del self._on_machine[worker.machine]
            self._enforced.pop(worker.machine, None)
            self.to_return = {key: count for key, count in self.to_return.items() if key[0] != worker.machine}

    def record_interruption(
        self, worker: Worker, reason: str, now_ns: int, *, is_backup: bool = False, failed: bool = False
    ) -> None:
        """Record, for the facts, that the attempt on a worker ends without a result."""
        self.effects.attempts.append(
            Attempt(
                task=worker.task,
                instance=worker.instance,
                attempt=worker.attempt,
                machine=worker.machine,
                started_ns=worker.given_ns,
                ok=False,
                backup=is_backup,
                reason=reason,
                ended_ns=now_ns,
                failed=failed,
            )
        )

    def end_job(self, ok: bool, reason: str) -> None:
        """End the job; later events have no effect."""
        if not self.is_over:
            self.is_over = True
            self.effects.ended = ok, reason

    def list_workers_on(self, machine: int) -> list[Worker]:
        """Return the workers on a machine."""
        return [self.workers[number] for number in self._on_machine.get(machine, ())]

    def list_machines(self) -> list[int]:
        """Return the machines with workers."""
        return list(self._on_machine)

    def is_own_worker(self, number: int) -> bool:
        """Return whether worker ``number`` was started by this JobMaster rather than by a predecessor."""
        return number >= self._attempt * WORKERS_PER_ATTEMPT

    def can_adopt(self, task: int, number: int) -> bool:
        """Return whether a predecessor started worker ``number``, and this JobMaster has never had it.

        A gang that lacked a worker has been stopped, so that worker cannot join it any more.
        """
        if self._tasks[task].plan.is_gang:
            return False
        return not (self.is_own_worker(number) or number in self.workers or number in self._dismissed)

    # Gangs

    def _reconcile_gang(self, gang: TaskMaster, now_ns: int) -> None:
        """Start a gang when all its workers are ready, and stop them all when it has ended or has lost one."""
        table = gang.table
        needed = gang.count_needed_workers()
        if table.running:
            if table.waiting:
                self.stop_gang(gang, now_ns)
        elif not needed or (len(gang.workers) < needed and not gang.requested):
            self.stop_gang(gang, now_ns)
        elif len(gang.idle) >= needed:
            workers = [self.workers[number] for number in gang.idle]
            if any(worker.machine in self.disabled_machines or gang.avoids(worker.machine) for worker in workers):
                self.stop_gang(gang, now_ns)
                return
            for worker in workers:
                if (choice := gang.take_next_instance(worker.machine)) is not None:
                    self._assign(worker, gang, *choice, now_ns)

    def stop_gang(self, gang: TaskMaster, now_ns: int, reason: str = GANG_STOPPED) -> None:
        """Stop all workers of a gang; their unfinished instances wait again."""
        for worker in list(gang.workers.values()):
            if worker.instance != NONE:
                self.record_interruption(worker, reason, now_ns)
                gang.back_off(worker.instance, now_ns)
            self.stop(worker)

    # Workers that the FuxiMaster wants back

    def reclaim(self, machine: int, task: int, count: int) -> None:
        """Schedule ``count`` more workers of ``task`` for release: idle ones now, busy ones when they finish."""
        self._change_returns(machine, task, count)
        for worker in self.list_workers_on(machine):
            if worker.task == task and (machine, task) in self.to_return:
                self.stop_soon(worker)

    def record_release(self, worker: Worker) -> None:
        """Count an exiting worker toward those that the FuxiMaster wants released on its machine."""
        self._change_returns(worker.machine, worker.task, -1)

    def _change_returns(self, machine: int, task: int, count: int) -> None:
        left = self.to_return.pop((machine, task), 0) + count
        if left > 0:
            self.to_return[machine, task] = left

    def record_enforced(self, worker: Worker) -> None:
        """Record that the Tubo has killed a worker because a revocation was not followed in time."""
        self._enforced.setdefault(worker.machine, Counter())[worker.task] += 1

    def deduct_enforced(self, machine: int, task: int, count: int) -> int:
        """Return how many of ``count`` revoked workers must still be stopped, beside those that the Tubo has killed."""
        enforced = self._enforced.get(machine, Counter())
        killed = min(count, enforced[task])
        enforced[task] -= killed
        return count - killed
