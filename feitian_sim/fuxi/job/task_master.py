"""The TaskMaster: decides which instance of one task runs on which worker.

The algorithm (Zhang et al., "Fuxi", VLDB 2014, section 4):

1. A ready task needs a worker for each unfinished instance, up to its limit (:meth:`TaskMaster.count_needed_workers`).
2. A free worker gets a waiting instance: one whose input is on its machine, else in its rack, else the oldest. Machines
   on which an instance has failed are skipped (:meth:`TaskMaster.take_next_instance`).
3. If no instance waits, the worker gets a backup of a straggler (:meth:`TaskMaster.find_stragglers`).
4. If an attempt ends without a result, its instance waits again, unless another attempt of it still runs
   (:meth:`TaskMaster.detach`).

The class is pure. The JobMaster has one TaskMaster for each task, and decides when the task is ready.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

import numpy as np

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.job.backup_instance import may_have_stragglers
from feitian_sim.fuxi.job.blacklist import Blacklist
from feitian_sim.fuxi.job.instance_sizes import TaskSizes
from feitian_sim.fuxi.job.instance_table import NONE, RUNNING, WAITING, InstanceTable
from feitian_sim.fuxi.job.pending_instances import PendingInstances
from feitian_sim.fuxi.job.plan import TaskPlan
from feitian_sim.fuxi.job.retry_delays import RetryDelays
from feitian_sim.fuxi.job.task_components import Dispatcher, RunningInstance, Speculator
from feitian_sim.fuxi.worker.work import Work
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.plugin_errors import build_result_error

#: Maximum instances in one message.
_LARGEST_BATCH = 100
#: Hysteresis: a request is reduced only by at least 1/_SLACK of its size, or if nothing is needed any more.
_SLACK = 8
#: Stands for all instances of a gang, which share one retry delay.
_WHOLE_GANG = -1


class TaskMaster:
    """Schedules the instances of one task of a job."""

    def __init__(
        self,
        number: int,
        plan: TaskPlan,
        sizes: TaskSizes,
        config: JobConfig,
        blacklist: Blacklist,
        racks: Sequence[int],
        first_attempt: int,
        job: str,
    ) -> None:
        self.number = number
        self.plan = plan
        self.sizes = sizes
        self._config = config
        self._blacklist = blacklist
        self.table = InstanceTable(sizes.instances, first_attempt)
        places = tuple(
            tuple(dict.fromkeys(machine for split in splits for machine in split.machines)) for splits in sizes.splits
        )
        self.waiting = PendingInstances(places if any(places) else (), racks, uses_locality=config.locality)
        self.retry_delays = RetryDelays(config)
        #: All workers by number, and the idle ones among them.
        self.workers: dict[int, Worker] = {}
        self.idle: dict[int, None] = {}
        #: Units requested and not granted, and the machines that are preferred for them.
        self.requested = 0
        self.preferred: dict[int, int] = {}
        #: Whether its newest worker has no local input, which shows that the locality wait is over.
        self.accepts_remote = False
        #: Whether its inputs are ready, so that its instances may start.
        self.ready = False
        self.was_started = False
        self.was_ended = False
        self._backup = not plan.is_gang and (config.backup.enabled if plan.backup is None else plan.backup)
        #: Stragglers that need a backup, and the workers of those that have one.
        self.stragglers: dict[int, None] = {}
        self.backups: dict[int, int] = {}
        # Machines on which some waiting instance may not run, although the task may.
        self._rejected: dict[int, None] = {}
        self._avoid_sent: tuple[int, ...] = ()
        #: Workers that did not find the task's package.
        self.without_package = 0
        self.backups_started = 0
        self.attempts_started = 0
        #: Running instances that wait in the batch of a worker.
        self.ahead = 0
        #: Whether other tasks read its output while it runs.
        self.is_streamed = False
        self.speculator = Speculator.create(job, plan, sizes, self.table, self.waiting, config.backup)
        #: Whether its workers must report their progress.
        self.needs_reports = self._backup and config.track_instances
        self.dispatcher = Dispatcher.create(job, plan, sizes, self.table, self.waiting, config.backup)
        #: Whether the dispatcher must see every assignment.
        self.asks_dispatcher = config.track_instances

    # Steps 1 and 2: how many workers the task needs, and which instance a free worker gets

    def count_needed_workers(self) -> int:
        """Return the number of workers that the task can use now."""
        by_state = self.table.by_state
        running = by_state[RUNNING] + len(self.backups) - self.ahead
        delayed = len(self.retry_delays.until_ns)
        if not self.ready or (delayed and self.plan.is_gang):
            return running
        return count_workers(self.plan, running + by_state[WAITING] - delayed + len(self.stragglers))

    def take_next_instance(self, machine: int) -> tuple[int, bool] | None:
        """Dequeue the next instance for a worker on ``machine``; return it and whether it is a backup, or None."""
        if not self.ready or self._blacklist.avoids(self.number, machine):
            return None
        may_run = self._ask_dispatcher(machine) if self.asks_dispatcher else self._make_filter(machine)
        taken = self.waiting.take(machine, may_run)
        if taken is not None:
            return taken, False
        for instance in self._list_stragglers_for(machine):
            if self._may_run_backup(instance, machine):
                del self.stragglers[instance]
                return instance, True
        return None

    def start_attempt(self, worker: Worker, instance: int, *, backup: bool, now_ns: int) -> int:
        """Give an instance to a worker; returns the number of the attempt."""
        if backup:
            attempt = self._allocate_attempt(instance)
            self.backups[instance] = worker.number
            self.backups_started += 1
        else:
            attempt = self._mark_running(worker, instance, now_ns)
        self.attempts_started += 1
        worker.instance = instance
        worker.attempt = attempt
        worker.given_ns = now_ns
        worker.works = []
        self.idle.pop(worker.number, None)
        return attempt

    def _mark_running(self, worker: Worker, instance: int, started_ns: int) -> int:
        table = self.table
        table.move(instance, RUNNING)
        table.worker[instance] = worker.number
        table.machine[instance] = worker.machine
        table.started_ns[instance] = started_ns
        return self._allocate_attempt(instance)

    def _allocate_attempt(self, instance: int) -> int:
        table = self.table
        attempt = table.started[instance] + 1
        table.started[instance] = table.attempt[instance] = attempt
        return attempt

    def _make_filter(self, machine: int) -> Callable[[int], bool] | None:
        """Return a predicate for whether an instance may run on ``machine``, or None if all instances may."""
        if self.plan.is_gang or not self._blacklist.concerns_instances(self.number, machine):
            return None
        return lambda instance: self._blacklist.may_run(self.number, instance, machine)

    def _ask_dispatcher(self, machine: int) -> Callable[[int], bool] | None:
        """As :meth:`_make_filter`, but only for the instance that the dispatcher chooses, if it does."""
        may_run = self._make_filter(machine)
        if not Dispatcher.is_overridden("choose_instance"):
            return may_run
        instances = [instance for instance in self.waiting if may_run is None or may_run(instance)]
        choice = self.dispatcher.choose_instance(machine, list(instances)) if instances else None
        if choice is not None and choice not in instances:
            raise build_result_error(self.dispatcher, "choose_instance", choice, "one of the instances, or None")
        return may_run if choice is None else lambda instance: instance == choice

    def enqueue_waiting(self) -> None:
        """Enqueue all instances that have no result, no worker and no retry delay."""
        waiting = self.table.find_in_state(WAITING)
        self.waiting.add(waiting[np.asarray(self.table.worker)[waiting] == NONE].tolist())
        for instance in self.retry_delays.until_ns:
            self.waiting.discard(instance)

    def stop_waiting(self, instance: int) -> None:
        """Dequeue an instance for which a running attempt or a result has turned up."""
        self.waiting.discard(instance)
        self.retry_delays.cancel(instance)

    # Step 3: stragglers and their backups

    def find_stragglers(self, now_ns: int) -> bool:
        """Note the stragglers that need a backup instance. Returns whether there are new ones."""
        found = False
        if self._backup:
            for instance in self._ask_speculator(now_ns):
                if instance not in self.backups and instance not in self.stragglers:
                    self.stragglers[instance] = None
                    found = True
        return found

    @property
    def may_have_stragglers(self) -> bool:
        """Whether backups are enabled and enough of the task's instances have finished to detect stragglers."""
        if self.needs_reports:
            return self.ready and self.table.running > 0
        return self._backup and self.ready and may_have_stragglers(self.table, self._config.backup)

    def _ask_speculator(self, now_ns: int) -> Iterable[int]:
        """Return the running instances that the speculator wants to back up."""
        if not Speculator.is_overridden("choose"):
            # The built-in speculator reads the instance table and ignores the list, so the list is not built.
            return self.speculator.choose([], now_ns)
        running = {
            worker.instance: RunningInstance(
                instance=worker.instance,
                machine=worker.machine,
                progress=worker.progress if worker.reported_ns > worker.given_ns else 0.0,
                elapsed_s=max(0, worker.reported_ns - worker.given_ns) / SECOND,
                has_backup=worker.instance in self.backups or worker.instance in self.stragglers,
            )
            for worker in self.workers.values()
            if worker.instance != NONE and self.table.worker[worker.instance] == worker.number
        }
        choice = self.speculator.choose(list(running.values()), now_ns)
        instances = list(choice) if isinstance(choice, Iterable) else [NONE]
        if not all(instance in running for instance in instances):
            raise build_result_error(self.speculator, "choose", choice, "a list of the numbers of running instances")
        return map(int, instances)

    def _list_stragglers_for(self, machine: int) -> Iterable[int]:
        return self.stragglers if self.stragglers and self.speculator.may_host(machine) else ()

    def _may_run_backup(self, instance: int, machine: int) -> bool:
        """Return whether a backup may run on ``machine``: not beside the original attempt, nor against the blacklist."""
        return self.table.machine[instance] != machine and self._blacklist.may_run(self.number, instance, machine)

    def list_workers_running(self, instance: int) -> list[Worker]:
        """Return the workers that run the instance."""
        numbers = (self.table.worker[instance], self.backups.get(instance, NONE))
        return [self.workers[number] for number in numbers if number in self.workers]

    # Step 4: attempts that end without a result

    def detach(self, worker: Worker) -> None:
        """Detach a worker from its current instance, and requeue the instance unless it runs elsewhere or has ended."""
        instance = worker.instance
        worker.instance = NONE
        self._release_instance(worker, instance)

    def _release_instance(self, worker: Worker, instance: int) -> None:
        table = self.table
        if self.backups.get(instance) == worker.number:
            # Only the backup ends.
            del self.backups[instance]
            return
        if table.worker[instance] != worker.number:
            return
        table.worker[instance] = NONE
        if table.state[instance] != RUNNING:
            return
        backup = self.workers.get(self.backups.pop(instance, NONE))
        if backup is None:
            self.requeue(instance)
        else:
            # The backup takes the place of the original attempt.
            table.worker[instance] = backup.number
            table.machine[instance] = backup.machine
            table.started_ns[instance] = backup.given_ns

    def requeue(self, instance: int) -> None:
        """Requeue an instance to run again."""
        self.stragglers.pop(instance, None)
        self.table.move(instance, WAITING)
        self.table.machine[instance] = NONE
        self.waiting.put_back(instance)

    def remove_worker(self, worker: Worker) -> None:
        """Remove a worker that has exited, and requeue the instances that it was running or had in its batch."""
        del self.workers[worker.number]
        self.idle.pop(worker.number, None)
        if worker.instance != NONE:
            self.detach(worker)
        for instance in list(worker.ahead):
            self.hand_back(worker, instance)

    def back_off(self, instance: int, now_ns: int) -> None:
        """Start the retry delay of an instance whose attempt was interrupted, unless another attempt still runs."""
        if not self._config.backoff:
            return
        if self.plan.is_gang:
            self.retry_delays.start(_WHOLE_GANG, now_ns)
        elif self.table.state[instance] == WAITING:
            self.waiting.discard(instance)
            self.retry_delays.start(instance, now_ns)

    def end_retry_delays(self, now_ns: int) -> bool:
        """Requeue the instances whose retry delay is over, and return whether there are any."""
        instances = list(self.retry_delays.expire(now_ns))
        if not self.plan.is_gang:
            for instance in instances:
                self.waiting.put_back(instance)
        return bool(instances)

    # Batches: a worker gets several short instances at once, so that they cost few messages. Factoring decides how many:
    # together the workers get half of what waits, and then half of the rest, so that all end at nearly the same time.

    def fill_batch(self, worker: Worker, now_ns: int) -> dict[int, int]:
        """Queue more task instances behind the one just assigned to ``worker``; return {instance: attempt}."""
        table = self.table
        waiting = self.waiting
        if table.finished < len(self.workers) or waiting.has_places or self.is_streamed or self.plan.is_gang:
            return {}
        if self.asks_dispatcher:
            return {}
        mean_ns = table.finished_ns // table.finished
        # Workers that are granted later find no work in the batches of others. So while some may come, a batch is at
        # most what a worker has finished so far.
        shared = min(len(waiting), 2 * table.finished) if self.requested else len(waiting)
        maximum = min(shared // (2 * len(self.workers)), self._config.batch // max(1, mean_ns), _LARGEST_BATCH)
        for instance in waiting.take_oldest(maximum - 1, self._make_filter(worker.machine)):
            # An instance is not a straggler until it actually starts.
            now_ns += mean_ns
            worker.ahead[instance] = self._mark_running(worker, instance, now_ns)
        self.ahead += len(worker.ahead)
        return worker.ahead

    def advance_batch(self, worker: Worker, started_ns: int) -> None:
        """Advance ``worker`` to the next instance in its batch, which started at ``started_ns``."""
        worker.instance = instance = next(iter(worker.ahead))
        worker.attempt = worker.ahead.pop(instance)
        worker.given_ns = self.table.started_ns[instance] = started_ns
        self.ahead -= 1
        self.attempts_started += 1

    def hand_back(self, worker: Worker, instance: int) -> None:
        """Take an unstarted instance out of a worker's batch, and requeue it unless it runs elsewhere."""
        self.remove_from_batch(worker, instance)
        self._release_instance(worker, instance)

    def remove_from_batch(self, worker: Worker, instance: int) -> None:
        """Remove a queued instance from a worker's batch."""
        del worker.ahead[instance]
        self.ahead -= 1

    # The request for workers, and the machines that it avoids

    def subtract_grant(self, machine: int, count: int) -> None:
        """Subtract ``count`` granted workers from the pending request and from the preference for ``machine``."""
        # A cancelled request can cross its grant; the resource client corrects that in the same way.
        self.requested = max(0, self.requested - count)
        left = self.preferred.get(machine, 0) - count
        if left > 0:
            self.preferred[machine] = left
        else:
            self.preferred.pop(machine, None)

    def avoids(self, machine: int) -> bool:
        """Whether ``machine`` is on the blacklist of the task or its job."""
        return self._blacklist.avoids(self.number, machine)

    def reject_idle_workers(self) -> list[int]:
        """Return the idle workers to stop because no waiting instance may run on them, and avoid their machines."""
        if not self.ready or not self.idle or not (len(self.waiting) or self.stragglers):
            return []
        for number in self.idle:
            self._rejected[self.workers[number].machine] = None
        return list(self.idle)

    def update_avoided_machines(self) -> tuple[int, ...] | None:
        """Return the machines to avoid, or None if they have not changed since the last call."""
        if not self._rejected and not self._avoid_sent and self._blacklist.is_empty:
            return None
        # An instance that waits now may be able to run on a machine that was rejected before.
        for machine in [candidate for candidate in self._rejected if self._is_of_use(candidate)]:
            del self._rejected[machine]
        avoid = tuple(sorted({**dict.fromkeys(self._blacklist.list_avoided(self.number)), **self._rejected}))
        if avoid == self._avoid_sent:
            return None
        self._avoid_sent = avoid
        return avoid

    def _is_of_use(self, machine: int) -> bool:
        """Return whether a waiting instance or a backup may run on ``machine``; also true if there is neither."""
        if not len(self.waiting) and not self.stragglers:
            return True
        stragglers = self._list_stragglers_for(machine)
        if any(self._blacklist.may_run(self.number, instance, machine) for instance in self.waiting):
            return True
        return any(self._may_run_backup(instance, machine) for instance in stragglers)

    # The state of the task

    @property
    def is_done(self) -> bool:
        """Whether every instance is committed."""
        return self.table.committed == self.table.count

    @property
    def leaves_local(self) -> bool:
        """Whether its output is on the local disks of its machines."""
        return not self.plan.output_path and bool(self.sizes.output_bytes.any())

    @property
    def is_partial_gang(self) -> bool:
        """Whether it is a gang that has been granted only some of its workers."""
        return self.plan.is_gang and self.requested > 0 and bool(self.workers)


@dataclass(slots=True, eq=False)
class Worker:
    """The JobMaster's record of one worker and its assigned task instances."""

    number: int
    task: int
    machine: int
    ready: bool = False
    #: The instance that it runs; :data:`NONE` while it is idle.
    instance: int = NONE
    attempt: int = 0
    #: Whether its last instance had input on its machine. Kept only with delay scheduling.
    is_local: bool = False
    #: Since when it has run that instance, or has been idle.
    given_ns: int = 0
    #: The attempts of the instances that it runs after that one, as a batch, by instance.
    ahead: dict[int, int] = field(default_factory=dict)
    #: The work that this attempt of the JobMaster gave it last: one piece, or a batch.
    works: list[Work] = field(default_factory=list)
    #: Its last progress report, and when that came. A report before ``given_ns`` is about an earlier instance.
    progress: float = 0.0
    reported_ns: int = 0

    def has(self, instance: int, attempt: int) -> bool:
        """Return whether this worker is running ``attempt`` of ``instance``, or has it queued in its batch."""
        return (self.instance == instance and self.attempt == attempt) or self.ahead.get(instance) == attempt


def count_workers(plan: TaskPlan, unfinished: int) -> int:
    """Return how many workers a task can use for ``unfinished`` instances."""
    return plan.workers if 0 < plan.workers < unfinished else unfinished


def compute_request_delta(missing: int, requested: int) -> int:
    """Return by how much a task changes its request for ``requested`` workers when it has ``missing`` too few."""
    delta = max(0, missing) - requested
    return 0 if -requested < delta * _SLACK < 0 else delta
