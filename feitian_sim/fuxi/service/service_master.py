"""The decisions of a ServiceMaster: its workers, the owners of partitions, splits and moves.

Pure; times are by its machine's clock.

A partition changes its owner in this order. First the old owner has lost it: it reports that, or its Tubo reports that
the process has ended, or its lease and the margin have expired. Then the assignment gets the new owner and a new token,
then the durable table, and then the new owner is notified. To move a partition, the master only omits it from the list of
what its owner is to hold.

A worker on a lost machine may be healthy, as when only its Tubo has died. The master *dismisses* it with a last, empty
list, and reassigns its partitions as soon as it confirms that it holds none.
"""

from collections.abc import Iterable, Mapping
from itertools import pairwise

from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.failures import Failures
from feitian_sim.fuxi.service.hotspot import HotspotPolicy, Merge, Move, PartitionView, Split, WorkerView
from feitian_sim.fuxi.service.messages import Holds, Renew, Renewed
from feitian_sim.fuxi.service.partition_assignment import PartitionAssignment
from feitian_sim.fuxi.service.pins import Pins
from feitian_sim.fuxi.service.table import NO_WORKER, Partition, Table
from feitian_sim.fuxi.service.worker_pool import Effects, HoldCommand, Moved, WasMerged, WasSplit, Worker, WorkerPool
from feitian_sim.fuxi.worker_messages import UNRESPONSIVE, WorkerState
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.kernel.portable_math import sum_sequentially

_NEVER = 1 << 62
#: With a larger table no partition is split: the table is one file of Nuwa (N3: at most 1 MB).
_MAX_TABLE_BYTES = 900_000
#: The number of the Hold that dismisses a worker. It is above that of any other Hold of the same attempt.
_DISMISSAL = 1 << 62


class ServiceMaster:
    """The state machine of one ServiceMaster incarnation; ``table`` is None if there are no partitions."""

    def __init__(
        self,
        description: ServiceDescription,
        table: Table | None,
        attempt: int,
        config: ServiceConfig,
        policy: HotspotPolicy,
        now_ns: int,
    ) -> None:
        self._config = config
        self._policy = policy
        self._roles = tuple(description.roles.values())
        self._serving = description.serving_role if table is not None else -1
        self._limits = description.partitions.build_hot_limits() if description.partitions is not None else None
        self.pool = WorkerPool([role.instances for role in self._roles], attempt)
        self.failures = Failures(description.roles, self.pool, config)
        if table is not None and table.token:
            self.failures.note_earlier_run()
        self.assignment = PartitionAssignment(table or Table(attempt, 0, 0, 0, ()), attempt)
        #: Former workers that still are owners in the table, and the time until which they may serve.
        self.departed: dict[int, int] = {}
        # Former workers that were sent a dismissal. They ignore this master's other Holds, so they never return.
        self._dismissed: dict[int, None] = {}
        # Machines that were queried for the workers of an earlier attempt, and have not been lost since.
        self._queried: dict[str, None] = {}
        # Former workers that were never ready. The request to start them may still reach their machine.
        self._unstarted: set[int] = set()
        self._holdings: dict[tuple[int, str], int] = {}
        #: Whether workers of an earlier attempt are still being recovered; no partitions are assigned meanwhile.
        self.is_held = False
        self._gathered = False
        self._gather_ns = now_ns + config.startup_timeout
        self._check_ns = now_ns + config.check_every
        #: By partition: requests per second, bytes, the end of its cooldown, and the time until which it is not split
        #: because its owner found no split key.
        self.rates: dict[int, float] = {}
        self._sizes: dict[int, int] = {}
        self._settling: dict[int, int] = {}
        self._whole: dict[int, int] = {}
        # Whether the policy had nothing to do at the last check, and nothing has changed since.
        self._is_stable = False

    @property
    def is_over(self) -> bool:
        """Whether the service has ended."""
        return self.pool.is_over

    @property
    def is_blocked_by_blacklist(self) -> bool:
        """Whether the service waits for a worker while it avoids machines."""
        return bool(self.pool.blacklist) and self.pool.is_waiting

    def take_effects(self) -> Effects:
        """Return the accumulated decisions and reset them."""
        effects, self.pool.effects = self.pool.effects, Effects()
        return effects

    # Startup

    def start(self, now_ns: int) -> None:
        """Start as the service's first master, with no earlier state to recover."""
        self._settle(now_ns)

    def restore(self, holdings: Mapping[tuple[int, str], int], now_ns: int) -> None:
        """Start recovery after a master restart. ``holdings``: the granted worker slots per (role, machine).

        Every owner in the table may keep serving for one lease period. Only this master renews leases now, so all
        existing leases started before it acquired the lock.
        """
        self._holdings = dict(holdings)
        self._queried = dict.fromkeys(machine for _, machine in holdings)
        self.is_held = True
        for worker in self.assignment.list_owners():
            self.departed[worker] = now_ns + self._config.wait_ns

    def adopt(self, machine: str, states: Iterable[WorkerState], now_ns: int) -> None:
        """Take over the workers that a machine reports as started by an earlier master."""
        for state in states:
            is_known = state.worker in self.pool.workers or state.worker in self._dismissed
            if is_known or not 0 < state.unit <= len(self._roles):
                continue
            self.failures.note_earlier_run()
            worker = self.pool.add(state.unit - 1, machine, state.worker)
            # The earlier master may have renewed its lease at the last moment.
            worker.until_ns = self.departed.pop(state.worker, now_ns + self._config.wait_ns)
            worker.ready = True
            if state.piece is None:
                self.pool.effects.assigns.append((machine, worker.number, worker.role))
            elif worker.role == self._serving:
                # It must learn the new master's address.
                worker.serves = worker.dirty = True
        self._settle(now_ns)

    def finish_recovery(self, now_ns: int) -> None:
        """End recovery once all machines have reported or are given up; start workers on unused grants."""
        self.is_held = False
        for (role, machine), count in self._holdings.items():
            self.pool.start(role, machine, max(0, count - len(self.pool.on(machine, role))))
        self._holdings.clear()
        self._gathered = True
        self._settle(now_ns)

    def pin(self, role: int, pins: Pins, now_ns: int) -> None:
        """Replace the pins of a role; see :mod:`.pins`."""
        self.pool.pins[role] = pins
        self._settle(now_ns)

    # From the FuxiMaster

    def on_units_granted(self, role: int, machine: str, count: int, now_ns: int) -> None:
        """Handle a grant of resources for ``count`` workers of a role on a machine."""
        self.pool.on_granted(role, machine, count)
        self._settle(now_ns)

    def on_units_revoked(self, role: int, machine: str, count: int, now_ns: int) -> None:
        """Handle ``count`` revoked grants by draining and stopping the workers with the fewest partitions."""
        count = self.pool.deduct_enforced(machine, role, count)
        for worker in self._choose_least_busy(role, machine, count):
            worker.draining = worker.revoked = True
        self._settle(now_ns)

    def on_reclaim_requested(self, role: int, machine: str, count: int, now_ns: int) -> None:
        """Drain workers as :meth:`on_units_revoked` does, but without a deadline. A started drain is never cancelled."""
        for worker in self._choose_least_busy(role, machine, max(0, count)):
            worker.draining = True
        self._settle(now_ns)

    def _choose_least_busy(self, role: int, machine: str, count: int) -> list[Worker]:
        counts = self.assignment.count_by_worker()
        there = sorted(self.pool.on(machine, role), key=lambda worker: (counts.get(worker.number, 0), -worker.number))
        return there[:count]

    def on_machine_lost(self, machine: str, now_ns: int) -> None:
        """Remove the workers of a lost machine. They may serve until they confirm their dismissal or their leases end."""
        self._queried.pop(machine, None)
        for worker in [candidate for candidate in self.pool.workers.values() if candidate.machine == machine]:
            if not worker.ready:
                self._unstarted.add(worker.number)
            self._depart(worker, worker.until_ns)
        for key in [key for key in self._holdings if key[1] == machine]:
            del self._holdings[key]
        self._settle(now_ns)

    def on_machine_disabled(self, machine: str, now_ns: int) -> None:
        """Drain the workers of a machine that the FuxiMaster has disabled."""
        for worker in self.pool.workers.values():
            if worker.machine == machine:
                worker.draining = True
        self._settle(now_ns)

    # From Tubos and workers

    def on_workers_ready(self, machine: str, role: int, workers: Iterable[int], now_ns: int) -> None:
        """Mark idle workers as ready, and instruct them to start serving."""
        for number in workers:
            worker = self.pool.workers.get(number)
            has_left = number in self.departed or number in self._dismissed
            if worker is None and not self.pool.started_here(number) and not has_left:
                worker = self.pool.add(role, machine, number)
            if number in self._unstarted:
                worker = self._take_back_late_worker(role, machine, number)
            if worker is not None:
                worker.ready = True
                self.failures.on_worker_started(worker.role)
                self.pool.effects.assigns.append((machine, number, worker.role))
        self._settle(now_ns)

    def _take_back_late_worker(self, role: int, machine: str, number: int) -> Worker | None:
        """Let a worker that has started after the loss of its machine replace a successor that still waits there.

        The late worker has taken the successor's resources, so the successor cannot start. It has never had a lease or
        a partition. Returns None if no successor waits.
        """
        self._unstarted.remove(number)
        successor = next((worker for worker in self.pool.on(machine, role) if not worker.ready), None)
        if successor is None:
            return None
        del self.pool.workers[successor.number]
        self._unstarted.add(successor.number)
        self.departed.pop(number, None)
        return self.pool.add(role, machine, number)

    def on_workers_gone(self, machine: str, workers: Iterable[int], reason: str, now_ns: int) -> None:
        """Remove workers that are known to have ended or failed to start, and free their partitions at once."""
        for number in workers:
            worker = self.pool.workers.get(number)
            if worker is not None:
                if reason != "revoked":
                    key = machine, worker.role
                    self.pool.effects.gone[key] = self.pool.effects.gone.get(key, 0) + 1
                elif not worker.revoked:
                    self.pool.record_enforced(worker)
                self.failures.on_worker_failed(worker.role, reason)
                self.failures.count_against_machine(machine, reason)
                self._depart(worker, 0)
            elif number in self.departed:
                self.departed[number] = 0
        self._settle(now_ns)

    def give_up_workers(self, machine: str, now_ns: int) -> None:
        """Replace the workers of a machine that leaves probes unanswered. Their leases must still expire.

        A pinned worker stays, because its replacement could run nowhere else.
        """
        for worker in list(self.pool.workers.values()):
            if worker.machine == machine and machine not in self.pool.pins.get(worker.role, {}):
                self.failures.count_against_machine(machine, UNRESPONSIVE)
                self.pool.stop(worker)
                self.departed[worker.number] = worker.until_ns
        self._settle(now_ns)

    def clear_blacklist(self, now_ns: int) -> None:
        """Request workers also on the machines on which workers have failed, since these may have recovered."""
        self.pool.set_blacklist(())
        self._settle(now_ns)

    def _depart(self, worker: Worker, until_ns: int) -> None:
        del self.pool.workers[worker.number]
        self.departed[worker.number] = until_ns

    def _dismiss_departed(self) -> None:
        """Dismiss the former workers that still own partitions, except those that may yet be adopted."""
        for number in self.departed:
            rows = self.assignment.list_partitions(number)
            if rows and number not in self._dismissed and rows[0].machine not in self._queried:
                self._dismissed[number] = None
                self._send_dismissal(number)

    def _send_dismissal(self, number: int) -> None:
        if rows := self.assignment.list_partitions(number):
            self.pool.effects.holds.append(HoldCommand(number, rows[0].machine, _DISMISSAL, ()))

    def _check_dismissal(self, number: int, holds: Holds, now_ns: int) -> None:
        """Free the partitions of a former worker at once if its report confirms its dismissal.

        No partition gets two owners. The report shows that the worker has accepted the empty list, and that nothing is
        loading, served or unloading there. The worker rejects every other Hold of this or an earlier attempt, however
        late it arrives, so a late renewal gives it a lease on nothing. A later attempt sends it only what the durable
        table says, and this master cannot change that table once the later attempt has claimed it.
        """
        is_confirmed = (holds.attempt, holds.number) == (self.assignment.attempt, _DISMISSAL) and not holds.has
        if is_confirmed and number in self.departed:
            self.departed[number] = 0
            self._settle(now_ns)

    def renew(self, message: Renew, now_ns: int) -> Renewed | None:
        """Renew a worker's lease and handle its report. Returns None for an unknown worker during recovery."""
        worker = self.pool.workers.get(message.worker)
        if worker is None:
            if self.is_held:
                return None
            # The worker was given up and has returned. Another worker has its unit by now.
            self._check_dismissal(message.worker, message.holds, now_ns)
            if message.worker in self._dismissed and message.holds.number != _DISMISSAL:
                self._send_dismissal(message.worker)
            self.pool.effects.revoked.setdefault(message.machine, []).append(message.worker)
            return Renewed(self.assignment.attempt, 0, 0)
        worker.ready = True
        worker.until_ns = max(worker.until_ns, now_ns + self._config.wait_ns)
        if not worker.serves:
            self._is_stable = False
            worker.serves = worker.dirty = True
        if worker.is_behind:
            worker.dirty = True
        self._record_loads(message)
        self.on_partitions_reported(worker.number, message.holds, now_ns)
        return Renewed(self.assignment.attempt, worker.sent, self._config.lease)

    def _record_loads(self, message: Renew) -> None:
        """Note the request rates and sizes of the worker's partitions; those without a report have not changed."""
        self._is_stable = self._is_stable and not message.loads
        for load in message.loads:
            self.rates[load.partition] = load.requests * SECOND / message.span_ns
            self._sizes[load.partition] = load.size_bytes

    def on_partitions_reported(self, number: int, holds: Holds, now_ns: int) -> None:
        """Process a worker's partition report, and reassign the partitions that it has released."""
        worker = self.pool.workers.get(number)
        if worker is None:
            self._check_dismissal(number, holds, now_ns)
            return
        if holds is not worker.holds or worker.dirty or self.assignment.leaving:
            self._compare(worker, holds, now_ns)
        self._settle(now_ns)

    def _compare(self, worker: Worker, holds: Holds, now_ns: int) -> None:
        """Reconcile the partitions that a worker reports with the partitions assigned to it."""
        assignment, has = self.assignment, dict(holds.has)
        worker.holds = holds
        mine = {number: assignment.rows[number] for number in (*has, *dict(holds.lost)) if number in assignment.rows}
        for partition, token in holds.lost:
            if partition in mine and mine[partition].token == token:
                self._hand_over(partition, now_ns, "lost")
        for partition, row in mine.items():
            if row.parents and has.get(partition) == row.token and partition not in holds.loading:
                assignment.clear_parents(partition)
        if worker.dirty or holds.number != worker.sent or holds.attempt != assignment.attempt:
            return
        for partition in [
            leaving_number
            for leaving_number in assignment.leaving
            if assignment.rows[leaving_number].worker == worker.number
        ]:
            # Its parents, if it was just made of them, are still being unloaded.
            if not any(related_number in has for related_number in (partition, *assignment.rows[partition].parents)):
                self._hand_over(partition, now_ns, "moved")
        # If its lease had expired meanwhile, it has not loaded its assigned partitions. It cannot do so before it renews
        # the lease, so the Hold is resent then.
        worker.is_behind = any(has.get(row.partition) != row.token for row in assignment.list_rows_to_hold(worker.number))

    def hold_again(self, number: int, sent: int, now_ns: int) -> None:
        """Resend the partition assignment to a worker that did not answer."""
        worker = self.pool.workers.get(number)
        if worker is not None and worker.sent == sent:
            worker.dirty = True
            self._settle(now_ns)
        elif sent == _DISMISSAL:
            self._send_dismissal(number)

    # Partitions

    def _list_candidates(self, now_ns: int) -> list[Worker]:
        return [
            worker
            for worker in self.pool.workers.values()
            if worker.serves and not worker.draining and worker.until_ns > now_ns
        ]

    def _hand_over(self, partition: int, now_ns: int, reason: str) -> None:
        """Assign a released partition to its move target, or mark it as unowned if no target is available."""
        row = self.assignment.rows[partition]
        target = self.pool.workers.get(self.assignment.leaving.get(partition, NO_WORKER))
        if target is not None and target in self._list_candidates(now_ns):
            self._assign(row, target, now_ns, reason)
        else:
            self.assignment.release(partition)

    def _assign(self, row: Partition, worker: Worker, now_ns: int, reason: str) -> None:
        given = self.assignment.give(row.number, worker.number, worker.machine)
        self._settling[row.number] = now_ns + self._config.settle
        self.pool.effects.moved.append(Moved(row.number, row.worker, worker.number, worker.machine, given.token, reason))

    def _place(self, now_ns: int) -> None:
        """Assign partitions without an owner to the workers with the lowest rate of requests, then with the fewest
        partitions."""
        if self._gathered and not self.assignment.free:
            return
        candidates = self._list_candidates(now_ns)
        if not self._gathered:
            wanted = self._roles[self._serving].instances
            self._gathered = len(candidates) >= wanted or now_ns >= self._gather_ns
        if not self._gathered or not candidates:
            return
        counts, load = self.assignment.count_by_worker(), self._load_of_workers()
        for number in list(self.assignment.free):
            worker = min(
                candidates,
                key=lambda candidate: (
                    load.get(candidate.number, 0.0),
                    counts.get(candidate.number, 0),
                    candidate.number,
                ),
            )
            counts[worker.number] = counts.get(worker.number, 0) + 1
            load[worker.number] = load.get(worker.number, 0.0) + self.rates.get(number, 0.0)
            self._assign(self.assignment.rows[number], worker, now_ns, "placed")

    def _load_of_workers(self) -> dict[int, float]:
        """Requests per second to the partitions of each worker."""
        load: dict[int, float] = {}
        for row in self.assignment.rows.values():
            load[row.worker] = load.get(row.worker, 0.0) + self.rates.get(row.number, 0.0)
        return load

    def _leave(self, partition: int, target: Worker) -> None:
        """Have the current owner release a partition so that it can move to ``target``."""
        row = self.assignment.rows[partition]
        self.assignment.leaving[partition] = target.number
        self.pool.workers[row.worker].dirty = True

    def _drain(self, now_ns: int) -> None:
        """Move partitions off the draining workers, and stop each of these workers once it has none left."""
        for worker in [pool_worker for pool_worker in self.pool.workers.values() if pool_worker.draining]:
            rows = self.assignment.list_partitions(worker.number)
            if not rows and not any(row.worker == worker.number for row in self.assignment.durable.values()):
                self.pool.stop(worker)
                continue
            candidates = self._list_candidates(now_ns)
            counts = self.assignment.count_by_worker()
            for row in rows:
                if candidates and self.assignment.is_settled(row.number):
                    target = min(candidates, key=lambda candidate: (counts.get(candidate.number, 0), candidate.number))
                    counts[target.number] = counts.get(target.number, 0) + 1
                    self._leave(row.number, target)

    # Time

    def wake(self, now_ns: int) -> None:
        """Handle leases that have run out, and check for hot spots when it is time."""
        if now_ns >= self._check_ns:
            self._check_ns = now_ns + self._config.check_every
            if not self.is_held and not self._is_stable and self._limits is not None:
                self._relieve(now_ns)
        self._settle(now_ns)

    def compute_next_check_ns(self) -> int:
        """The latest time for the next call of :meth:`wake`."""
        owners = set(self.assignment.list_owners())
        live = [worker.until_ns for worker in self.pool.workers.values() if worker.number in owners and worker.until_ns]
        gone = [until_ns for number, until_ns in self.departed.items() if number in owners]
        # Nothing is placed during recovery; the check is rescheduled when recovery ends.
        gather = [] if self._gathered or self.is_held or self._serving < 0 else [self._gather_ns]
        check = [self._check_ns] if self._serving >= 0 else []
        return min((*live, *gone, *gather, *check), default=_NEVER)

    def _expire(self, now_ns: int) -> None:
        """Free the partitions of silent owners whose leases have certainly run out."""
        over = [number for number, until_ns in self.departed.items() if until_ns <= now_ns]
        silent = [
            pool_worker
            for pool_worker in self.pool.workers.values()
            if pool_worker.until_ns <= now_ns and (pool_worker.until_ns or pool_worker.serves)
        ]
        for number in (*over, *[silent_worker.number for silent_worker in silent]):
            for row in self.assignment.list_partitions(number):
                self._hand_over(row.number, now_ns, "expired")
        for number in over:
            del self.departed[number]
        for worker in silent:
            # When it returns, it is notified that it has no partitions.
            worker.serves, worker.until_ns = False, 0

    def _relieve(self, now_ns: int) -> None:
        assert self._limits is not None, "there are partitions"
        for until in (self._settling, self._whole):
            for number in [number for number, until_ns in until.items() if until_ns <= now_ns]:
                del until[number]
        candidates = {candidate.number: candidate for candidate in self._list_candidates(now_ns)}
        load = dict.fromkeys(candidates, 0.0)
        counts = self.assignment.count_by_worker()
        partitions = []
        rows = sorted([row for row in self.assignment.rows.values() if row.worker in candidates], key=lambda row: row.low)
        behind = {row.number: other for row, other in pairwise(rows) if row.high == other.low}
        for row in rows:
            rate = self.rates.get(row.number, 0.0)
            load[row.worker] += rate
            if self._is_quiet(row.number):
                other = behind.get(row.number)
                following = other.number if other is not None and not row.parents and not other.parents else 0
                can_split = not row.parents and row.number not in self._whole
                size_bytes = self._sizes.get(row.number, 0)
                partitions.append(PartitionView(row.number, row.worker, rate, size_bytes, can_split, following))
        workers = [WorkerView(number, load[number], counts.get(number, 0)) for number in candidates]
        steps = self._policy.relieve(partitions, workers, self._limits)
        self._is_stable = not (steps or self._settling or self._whole)
        for step in steps:
            match step:
                case Merge():
                    self._merge(step.first, step.second, now_ns)
                case Split():
                    if self._is_quiet(step.partition) and not self.assignment.rows[step.partition].parents:
                        self.pool.effects.middles.append(self.assignment.rows[step.partition])
                case Move():
                    moves = self._is_quiet(step.partition) and step.worker in candidates
                    if moves and self.assignment.rows[step.partition].worker != step.worker:
                        self._leave(step.partition, candidates[step.worker])
                case _:
                    raise build_result_error(self._policy, "relieve", steps, "a list of Split, Merge and Move")

    def _is_quiet(self, partition: int) -> bool:
        """Whether a partition may be changed: its cooldown is over and its row in the durable table is current."""
        return partition not in self._settling and self.assignment.is_settled(partition)

    def split(self, row: Partition, middle: bytes, now_ns: int) -> None:
        """Split a partition at the key that its owner returned; an empty key means it cannot be split."""
        if not middle or self.assignment.size_bytes > _MAX_TABLE_BYTES:
            self._whole[row.number] = now_ns + self._config.settle
        elif row == self.assignment.rows.get(row.number) and self._is_quiet(row.number):
            first, second = self.assignment.split(row.number, middle)
            self._divide_load((row.number,), (first.number, second.number), now_ns)
            self.pool.effects.splits.append(WasSplit(row, middle, first.number, second.number))
            self._settle(now_ns)

    def _merge(self, first: int, second: int, now_ns: int) -> None:
        if not self._is_quiet(first) or not self._is_quiet(second):
            return
        low, high = self.assignment.rows[first], self.assignment.rows[second]
        if low.high == high.low and low.worker == high.worker and not low.parents and not high.parents:
            merged = self.assignment.merge(first, second).number
            self._divide_load((first, second), (merged,), now_ns)
            self.pool.effects.merges.append(WasMerged(first, second, merged))

    def _divide_load(self, parents: tuple[int, ...], children: tuple[int, ...], now_ns: int) -> None:
        """Divide the parents' request rates and sizes evenly among the children, and start the children's cooldown."""
        rate = sum_sequentially([self.rates.pop(parent, 0.0) for parent in parents])
        size_bytes = sum([self._sizes.pop(parent, 0) for parent in parents])
        for child in children:
            self.rates[child], self._sizes[child] = rate / len(children), size_bytes // len(children)
            self._settling[child] = now_ns + self._config.settle

    # The table

    def on_table_saved(self, now_ns: int) -> None:
        """The table is durable: notify the workers whose rows have changed."""
        self._is_stable = False
        changed, unneeded = self.assignment.on_table_saved()
        self.pool.effects.unneeded += unneeded
        for number in changed:
            worker = self.pool.workers.get(number)
            if worker is not None:
                worker.dirty = True
        self._settle(now_ns)

    def _settle(self, now_ns: int) -> None:
        """Make all decisions that follow from the present state."""
        self._expire(now_ns)
        if not self.is_held:
            self.pool.want()
            self._dismiss_departed()
            self._place(now_ns)
            self._drain(now_ns)
        for worker in self.pool.workers.values():
            if worker.dirty and worker.serves:
                worker.dirty = worker.is_behind = False
                worker.sent += 1
                rows = self.assignment.list_rows_to_hold(worker.number)
                self.pool.effects.holds.append(HoldCommand(worker.number, worker.machine, worker.sent, rows))
