"""A job's worker pool: assigns instances to workers, starts and stops workers, and requests more."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.effects import Attempt, Effects, Order, Want
from feitian_sim.fuxi.job.instance_table import NONE
from feitian_sim.fuxi.job.task_master import TaskMaster, Worker, change_request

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
        self._delays = delays and config.locality
        self._last = attempt * WORKERS_PER_ATTEMPT
        self.effects = Effects()
        self.workers: dict[int, Worker] = {}
        self._on_machine: dict[int, dict[int, None]] = {}
        #: Machines on which nothing new is to run.
        self.closed: dict[int, None] = {}
        #: (machine, task) -> how many workers are to be given back there, each after its present instance.
        self.to_return: dict[tuple[int, int], int] = {}
        # Machine -> task -> how many workers the Tubo has killed for revocations that have not arrived here yet.
        self._enforced: dict[int, Counter[int]] = {}
        #: Tasks that have changed since the last call of :meth:`settle`.
        self.touched: dict[int, None] = {}
        #: While workers of an earlier attempt are being recovered, no instances are assigned.
        self.is_held = False
        #: Whether the job has ended.
        self.is_over = False

    def end(self, ok: bool, reason: str) -> None:
        """End the job; later events have no effect."""
        if not self.is_over:
            self.is_over = True
            self.effects.ended = ok, reason

    def started_here(self, number: int) -> bool:
        """Return whether worker ``number`` was started by this JobMaster rather than by a predecessor."""
        return number >= self._attempt * WORKERS_PER_ATTEMPT

    def on(self, machine: int) -> list[Worker]:
        """The workers on a machine."""
        return [self.workers[number] for number in self._on_machine.get(machine, ())]

    def machines(self) -> list[int]:
        """The machines with workers."""
        return list(self._on_machine)

    def add(self, task: int, machine: int, number: int) -> Worker:
        """Add a worker of a task on a machine."""
        worker = Worker(number, task, machine)
        self.workers[number] = self._tasks[task].workers[number] = worker
        self._on_machine.setdefault(machine, {})[number] = None
        return worker

    def start(self, task: TaskMaster, machine: int, count: int) -> None:
        """Start ``count`` new workers."""
        for _ in range(count):
            self._last += 1
            self.add(task.number, machine, self._last)
            self.effects.starts.setdefault((machine, task.number), []).append(self._last)

    def feed(self, worker: Worker, now_ns: int) -> bool:
        """Give a free worker its next task instance and return True, or else idle or stop it and return False."""
        task = self._tasks[worker.task]
        if task.plan.is_gang:
            task.idle[worker.number] = self.touched[task.number] = None
            return False
        if (worker.machine, worker.task) in self.to_return or (self._delays and self._is_misplaced(worker, task)):
            self.stop(worker)
            return False
        if task.asks_dispatcher and worker.attempt and not task.dispatcher.keeps_worker(worker.machine):
            self.stop(worker)
            return False
        found = None
        if not self.is_held and not self.is_over and worker.machine not in self.closed:
            found = task.next_for(worker.machine)
        if found is None:
            task.idle[worker.number] = None
            self.touched[task.number] = None
            return False
        self._assign(worker, task, *found, now_ns)
        return True

    def feeds_plainly(self, task: TaskMaster) -> bool:
        """Return whether :meth:`feed` would give any worker of ``task`` its next waiting instance, and no more."""
        if task.asks_dispatcher:
            return False
        return not (self.to_return or self.closed or self._delays or self.is_held or self.is_over or task.plan.is_gang)

    def _assign(self, worker: Worker, task: TaskMaster, instance: int, backup: bool, now_ns: int) -> None:
        if self._delays:
            self._prefer_less(task, instance, worker)
            worker.is_local = worker.machine in task.waiting.places_of(instance)
            if worker.attempt == 0:
                task.accepts_remote = not worker.is_local
        attempt = task.start(worker, instance, backup=backup, now_ns=now_ns)
        order = self.effects.dispatches.append
        order(Order(worker.number, worker.machine, task.number, instance, attempt, backup))
        if not backup and len(task.waiting) > 1:
            for further, its_attempt in task.fill_batch(worker, now_ns).items():
                order(Order(worker.number, worker.machine, task.number, further, its_attempt, False))

    def _is_misplaced(self, worker: Worker, task: TaskMaster) -> bool:
        """Return whether delay scheduling should release a worker: it has used up the input on its machine.

        The waiting instances then wait for machines that hold their input. Once that wait is over, a released machine
        would be granted again at once. So a worker stays if it was granted without local input, or if the task's newest
        worker was (the job's locality level in Zaharia et al., EuroSys 2010, algorithm 3).
        """
        can_wait = worker.is_local and not task.accepts_remote and not self.is_held and len(task.waiting) > 0
        return can_wait and not task.waiting.is_at(worker.machine)

    def _prefer_less(self, task: TaskMaster, instance: int, worker: Worker) -> None:
        """Withdraw the machine preferences that were requested for an instance that is now starting."""
        # A grant has already reduced the preference for its machine.
        is_granted = worker.attempt == 0
        places = [place for place in task.waiting.places_of(instance) if not (is_granted and place == worker.machine)]
        less = {place: -1 for place in places if task.preferred.get(place)}
        if less:
            self._change_request(task, 0, less, None)

    def stop(self, worker: Worker) -> None:
        """Stop a worker and release its resources."""
        self.released(worker)
        self.forget(worker)
        if worker.instance != NONE:
            self.effects.stopped.append(((worker.task, worker.instance, worker.attempt), worker.machine, worker.given_ns))
        self._tasks[worker.task].drop(worker)
        self.effects.stops.setdefault((worker.machine, worker.task), []).append(worker.number)
        self.touched[worker.task] = None

    def reclaim(self, machine: int, task: int, count: int) -> None:
        """Schedule ``count`` more workers of ``task`` for release: idle ones now, busy ones when they finish."""
        self._expect(machine, task, count)
        for worker in self.on(machine):
            if worker.task == task and (machine, task) in self.to_return:
                self.end_soon(worker)

    def end_soon(self, worker: Worker) -> None:
        """Stop a worker if it is idle; else recall its unstarted instances, so that it stops after the current one."""
        if worker.instance == NONE:
            self.stop(worker)
        elif worker.ahead:
            self.effects.recalls.setdefault(worker.machine, []).append(worker.number)

    def released(self, worker: Worker) -> None:
        """Count an exiting worker toward those that the FuxiMaster wants released on its machine."""
        self._expect(worker.machine, worker.task, -1)

    def record_enforced(self, worker: Worker) -> None:
        """Record that the Tubo has killed a worker because a revocation was not followed in time."""
        self._enforced.setdefault(worker.machine, Counter())[worker.task] += 1

    def deduct_enforced(self, machine: int, task: int, count: int) -> int:
        """Return how many of ``count`` revoked workers must still be stopped, beside those that the Tubo has killed."""
        enforced = self._enforced.get(machine, Counter())
        killed = min(count, enforced[task])
        enforced[task] -= killed
        return count - killed

    def _expect(self, machine: int, task: int, count: int) -> None:
        left = self.to_return.pop((machine, task), 0) + count
        if left > 0:
            self.to_return[machine, task] = left

    def forget(self, worker: Worker) -> None:
        """Remove a worker that has ended."""
        del self.workers[worker.number]
        there = self._on_machine[worker.machine]
        del there[worker.number]
        if not there:
            del self._on_machine[worker.machine]
            self._enforced.pop(worker.machine, None)
            self.to_return = {key: count for key, count in self.to_return.items() if key[0] != worker.machine}

    def settle(self, now_ns: int) -> None:
        """Adjust the resource requests and workers of each changed task to match its needs."""
        if self.is_held or self.is_over or not self.touched:
            return
        touched, self.touched = self.touched, {}
        for number in touched:
            self._balance(self._tasks[number], now_ns)
        self.touched.clear()

    def _balance(self, task: TaskMaster, now_ns: int) -> None:
        if task.plan.is_gang:
            self._keep_together(task, now_ns)
            delta = max(0, task.needed() - len(task.workers)) - task.requested
        else:
            if task.idle:
                self._use_or_stop_idle(task, now_ns)
            delta = change_request(task.needed() - len(task.workers), task.requested)
        avoid = task.avoid_changed()
        if delta or avoid is not None:
            self._want(task, delta, avoid)

    def _keep_together(self, gang: TaskMaster, now_ns: int) -> None:
        """Start a gang when all its workers are ready, and stop them all when it has ended or has lost one."""
        table, needed = gang.table, gang.needed()
        if table.running:
            if table.waiting:
                self.stop_gang(gang, now_ns)
        elif not needed or (len(gang.workers) < needed and not gang.requested):
            self.stop_gang(gang, now_ns)
        elif len(gang.idle) >= needed:
            workers = [self.workers[number] for number in gang.idle]
            if any(worker.machine in self.closed or gang.avoids(worker.machine) for worker in workers):
                self.stop_gang(gang, now_ns)
                return
            for worker in workers:
                if (instance := gang.next_for(worker.machine)) is not None:
                    self._assign(worker, gang, *instance, now_ns)

    def stop_gang(self, gang: TaskMaster, now_ns: int, reason: str = GANG_STOPPED) -> None:
        """Stop all workers of a gang; their unfinished instances wait again."""
        for worker in list(gang.workers.values()):
            if worker.instance != NONE:
                what = (worker.instance, worker.attempt, worker.machine, worker.given_ns)
                self.effects.attempts.append(Attempt(gang.number, *what, False, False, reason, now_ns))
                gang.back_off(worker.instance, now_ns)
            self.stop(worker)

    def _use_or_stop_idle(self, task: TaskMaster, now_ns: int) -> None:
        if task.ready and (len(task.waiting) or task.late):
            for name in list(task.idle):
                self.feed(self.workers[name], now_ns)
        for name in task.unusable_workers():
            self.stop(self.workers[name])
        surplus = len(task.workers) - task.needed()
        for name in list(task.idle)[: max(0, surplus)]:
            worker = self.workers[name]
            if now_ns - worker.given_ns >= self._config.worker_idle:
                self.stop(worker)

    def _changed(self, task: TaskMaster, delta: int) -> dict[int, int]:
        """Return the changes to machine preferences that go with requesting ``delta`` more workers."""
        if delta > 0:
            return task.waiting.preferences(delta, every_replica=self._delays)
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

    def _want(self, task: TaskMaster, delta: int, avoid: tuple[int, ...] | None) -> None:
        self._change_request(task, delta, self._changed(task, delta), avoid)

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
