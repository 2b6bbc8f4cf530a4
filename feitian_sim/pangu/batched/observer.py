"""Publishes the batched model's copies, samples and final state as the explicit model's facts."""

from collections.abc import Callable, Iterator

import numpy as np

from feitian_sim.hardware.disk.disk import READ_LINK, WRITE_LINK
from feitian_sim.hardware.facts import Traffic, Transferred
from feitian_sim.hardware.network.topology import NIC, RACK, ZONE
from feitian_sim.kernel import Fact, Simulation, Unfinished
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import BALANCE, DRAIN, NO_LINK, REPAIR, RESPREAD, UP, LogRow
from feitian_sim.pangu.batched.facts import Audit, Health, MovedInBatch
from feitian_sim.pangu.batched.table.state import DELETED, GONE
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts import core as facts
from feitian_sim.pangu.facts.core import (
    CorruptionRepaired,
    Redundancy,
    Repair,
    RepairQueue,
    ServerDead,
    Shortage,
    Survival,
)
from feitian_sim.pangu.facts.moves import Balance, FullestDisk, ReplicaMoved
from feitian_sim.pangu.observer.open_work import with_open_traffic
from feitian_sim.pangu.record import Rows
from feitian_sim.pangu.recovery.repair_limits import emit_limits

_REASONS = {DRAIN: "drain", BALANCE: "balance", RESPREAD: "misplaced"}


def publish_copies(sim: Simulation, log: Rows[LogRow]) -> None:
    """Emit a fact for each row of the scheduler's log when its last copy ends. A row may cover many servers."""
    names = ("lane", "group", "pieces_left", "queued_ns", "started_ns", "last_ns", "pieces", "written_bytes")
    columns = [log[name].tolist() for name in names]
    for lane, group, left, queued_ns, started_ns, last_ns, pieces, size_bytes in zip(*columns, strict=True):
        reported: Fact = (
            Repair(group, pieces, left, "*", "*", size_bytes, queued_ns, started_ns)
            if lane == REPAIR
            else MovedInBatch(_REASONS[lane], pieces, size_bytes, started_ns)
        )
        sim.call_at(last_ns, sim.emit, reported)


class Observer:
    """Emits periodic samples and final totals for a batched Pangu cluster with ``chunks`` data chunks."""

    def __init__(self, sim: Simulation, cell: BatchedCell, config: PanguConfig, chunks: int) -> None:
        self._config = config
        self._sim = sim
        self._cell = cell
        self._chunks = chunks
        #: Returns the bytes that clients have moved, by class of link.
        self.client_bytes: Callable[[], dict[str, int]] = dict
        sim.probes.append(self._sample)
        sim.final_probes += [self._account, self._emit_unfinished, cell.balancing.conclude]
        if cell.misplaced_repairs is not None:
            sim.final_probes.append(cell.misplaced_repairs.emit)

    def _sample(self) -> None:
        emit = self._sim.emit
        cell = self._cell
        by_missing = cell.table.count_by_missing().tolist()
        lost = cell.table.counts.lost_groups
        for missing, groups in enumerate(by_missing):
            emit(Redundancy(missing, groups))
        emit(
            Health(by_missing[0], sum(by_missing[1:]) - lost, lost, cell.ingest.groups - cell.table.counts.deleted_groups)
        )
        running = cell.scheduler.lanes[REPAIR].active
        emit(RepairQueue(cell.table.counts.open_groups - cell.scheduler.count_moving() - running, running))
        emit(Shortage(cell.known_missing, cell.missing_balance))
        moved = cell.scheduler.measure_moved()
        repairs = moved[REPAIR]
        written_bytes = int(moved["written_bytes"].sum())
        purposes = {
            facts.REPAIR: repairs.written_bytes,
            facts.REPAIR_READ: repairs.read_bytes,
            facts.MOVE: written_bytes - repairs.written_bytes,
        }
        for purpose, size_bytes in purposes.items():
            if size_bytes:
                emit(Transferred(purpose, size_bytes))
        # Links of the network count in both directions.
        carried = {
            READ_LINK: int(moved["read_bytes"].sum()),
            WRITE_LINK: written_bytes,
            NIC: 2 * int(moved["sent_bytes"].sum()),
            RACK: 2 * int(moved["cross_rack_bytes"].sum()),
        }
        if cell.scheduler.copies.zone_links[0, UP] != NO_LINK:
            carried[ZONE] = 2 * int(moved["cross_zone_bytes"].sum())
        of_clients = self.client_bytes()
        of_jobs = {} if cell.jobs is None else cell.jobs.count_bytes()
        for link_class, size_bytes in carried.items():
            emit(Traffic(link_class, size_bytes + of_clients.get(link_class, 0) + of_jobs.get(link_class, 0)))
        self._sample_balance()

    def _sample_balance(self) -> None:
        cell = self._cell
        view = self._cell.view
        members = view.alive & cell.scheduler.accepting & (view.capacity_bytes > 0)
        if members.any():
            used_bytes = cell.table.sum_by_server(cell.table.arrays.used_bytes)
            self._sim.emit(Balance.of(used_bytes[members], view.capacity_bytes[members]))

    def _account(self) -> None:
        cell = self._cell
        table = self._cell.table
        found = table.recount()
        by_gone = table.arrays.by_gone.tolist()
        kept = by_gone[0], sum(by_gone[1:]), table.counts.lost_groups
        miscounted = sum(
            abs(tracked - other) for tracked, other in zip(kept, (found.whole, found.degraded, found.lost), strict=True)
        )
        rebuilt_bytes = cell.scheduler.copies.progress.refilled_bytes
        replaced_bytes = cell.scheduler.lanes[REPAIR].written_bytes - rebuilt_bytes
        totals = table.counts.destroyed_bytes, rebuilt_bytes, replaced_bytes, found.size_bytes
        crossing_bytes = cell.scheduler.lanes[REPAIR].cross_rack_bytes
        self._sim.emit(Audit(*totals, miscounted, crossing_bytes, table.counts.unwritten_bytes))
        chunks = self._chunks + cell.ingest.chunks
        self._sim.emit(Survival(chunks, table.counts.lost_chunks, table.count_under_replicated_chunks()))
        emit_limits(self._sim, self._config, cell.scheduler.limit_durations_s())
        cell.set_disk_use(np.arange(len(cell.disks)))
        if (blocked := cell.scheduler.report_blocks(cell.spread_rule)) is not None:
            for fact in blocked.summarize(cell.disks):
                self._sim.emit(fact)
        is_member = (cell.view.alive & cell.scheduler.accepting).tolist()
        self._sim.emit(FullestDisk.of(disk for disk in cell.disks if is_member[disk.machine.index]))

    def _emit_unfinished(self) -> None:
        is_undetected = bool(self._cell.silent or self._cell.unreported) and self._cell.table.is_at_risk
        for entry in with_open_traffic(self._list_unfinished(), self._sim.now if is_undetected else None):
            self._sim.emit(entry)

    def _list_unfinished(self) -> Iterator[Unfinished]:
        cell = self._cell
        for since_ns, _ in cell.silent.values():
            yield Unfinished(ServerDead.kind, "", "", since_ns, 1)
        yield from cell.drains.list_unfinished()
        for since_ns, count in cell.scheduler.open_repairs():
            yield Unfinished(Repair.kind, "", "", since_ns, count)
        table = cell.table.arrays
        for copy in cell.scheduler.list_running():
            if copy.lane != REPAIR:
                yield Unfinished(ReplicaMoved.kind, _REASONS[copy.lane], "", copy.started_ns, copy.weight)
        for group, found_ns in cell.damage_found_ns.items():
            if table.states[group] != DELETED and (table.disk_states[table.disks[group]] == GONE).any():
                yield Unfinished(CorruptionRepaired.kind, "", "", found_ns, 1)
