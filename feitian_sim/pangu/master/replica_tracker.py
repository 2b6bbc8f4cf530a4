"""The master's replica tracker: which servers hold which replicas, and which chunks need repair.

The master learns of a loss in four ways: a server reports a failed disk, a server falls silent, a replica is found
damaged, or a chunk report lacks a replica (GFS, SOSP 2003, secs. 4.3, 4.5 and 5.2). Each is handled in the same steps:

1. Remove the replicas from the locations.
2. Queue the chunks that still have a replica for repair (:mod:`.repair`).
3. Report the other chunks as unavailable (a silent server may bring a replica back) or lost (no server can).
4. When a clone is stored, or a server returns, add the replica to the locations.

An erasure-coded fragment has one copy. If that is missing, the fragment is rebuilt from the rest of its stripe; it is
unavailable or lost only if too few fragments remain.
"""

from collections.abc import Iterable
from dataclasses import replace

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.facts.core import (
    ChunkAvailable,
    ChunkLost,
    ChunkUnavailable,
    CorruptionFound,
    CorruptionRepaired,
    MissingReplicasFound,
    ReplicasLost,
    ServerDead,
    ServerReturned,
)
from feitian_sim.pangu.facts.moves import ServerJoined
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply
from feitian_sim.pangu.master.legal_targets import compute_excess, without
from feitian_sim.pangu.messages.master import BadReplica, Done, Holdings, HoldingsRead, ReplicasGone
from feitian_sim.pangu.messages.stripes import NONE

Ints = npt.NDArray[np.int64]


class ReplicaTracker:
    """Tracks which servers hold which replicas, and which replicas are missing."""

    def __init__(self, context: MasterContext) -> None:
        self._context = context
        self._absent_on: dict[int, Ints] = {}
        # Chunks without a known replica, lost ones included: since when.
        self._unavailable: dict[int, int] = {}
        self._lost: dict[int, None] = {}
        # Servers whose replica of a chunk was damaged, until the chunk is whole again.
        self._damaged: dict[int, list[int]] = {}

    # From a lost replica to a restored one

    def on_replicas_gone(self, ticket: int, message: ReplicasGone, now_ns: int) -> list[Effect]:
        """Handle a server's report that it has permanently lost replicas."""
        self._context.doubt(message.server)
        chunks = np.unique(message.chunks)
        known = chunks[chunks < self._context.state.chunks.count]
        return [*self._remove_replicas(message.server, known, message.cause, now_ns), Reply(ticket, Done())]

    def _remove_replicas(self, server: int, chunks: Ints, cause: str, now_ns: int) -> list[Effect]:
        """Remove the replicas of ``chunks`` that the master lists on ``server``, and queue their repair."""
        context = self._context
        here = chunks[context.locations.are_on(chunks, server)]
        if not len(here):
            return []
        context.locations.remove_many(here, server)
        return [*self._record_loss(context.view.names[server], cause, here), *self._queue_repairs(here, now_ns)]

    def _record_loss(self, server: str, cause: str, chunks: Ints) -> list[Effect]:
        """Account for replicas lost on ``server``, and emit :class:`ReplicasLost` for the sealed chunks.

        Unsealed chunks do not count yet, because a writer may abandon them.
        """
        context = self._context
        context.missing_balance += int(
            (context.state.chunks.are_complete(chunks) & (context.count_missing(chunks) > 0)).sum()
        )
        count = int(context.state.chunks.sealed[chunks].sum())
        return [Emit(ReplicasLost(server, cause, count))] if count else []

    def _queue_repairs(self, chunks: Ints, now_ns: int) -> list[Effect]:
        """Queue the chunks that have a live replica for repair, and report the others as unavailable or lost."""
        replicated = self._select_replicated(chunks)
        live = self._context.locations.count_live(self._context.state.chunks.count)[replicated]
        self._context.repair.add(replicated[live > 0].tolist(), now_ns)
        return self._report_without_replica(replicated[live == 0], now_ns) + self._evaluate_stripes(chunks, now_ns)

    def on_replica_restored(self, chunk: int, server: int, now_ns: int) -> list[Effect]:
        """Record a completed clone on ``server`` as a valid replica of the chunk."""
        context = self._context
        copies = context.locations.count_copies(chunk)
        context.locations.add(chunk, server)
        if copies < min(context.locations.count_copies(chunk), context.count_wanted(chunk)):
            context.missing_balance -= context.state.chunks.is_complete(chunk)
        context.locations.touch(chunk, now_ns)
        effects = self._report_available([chunk])
        if context.stripes is not None:
            effects += self._evaluate_stripes(np.array([chunk], dtype=np.int64), now_ns)
        if context.locations.count_copies(chunk) >= context.count_wanted(chunk):
            for bad in self._damaged.pop(chunk, ()):
                effects.append(Emit(CorruptionRepaired(context.view.names[bad], chunk)))
        return effects

    # Other ways to lose a replica

    def on_server_dead(self, server: int, now_ns: int) -> list[Effect]:
        """Declare an unresponsive server dead, and queue its chunks for repair."""
        context = self._context
        context.set_alive(server, is_alive=False)
        context.registered.pop(server, None)
        context.doubt(server)
        for groups in () if context.state.roster.is_out(server) else context.inactive_groups.values():
            groups.note_dead(server, now_ns)
        chunks = context.locations.list_chunks_on(server)
        context.locations.remove_many(chunks, server)
        context.locations.set_absent(chunks, 1)
        self._absent_on[server] = chunks
        name = context.view.names[server]
        dead = Emit(ServerDead(name, len(chunks)))
        return [dead, *self._record_loss(name, "silent", chunks), *self._queue_repairs(chunks, now_ns)]

    def on_bad_replica(self, ticket: int, message: BadReplica, now_ns: int) -> list[Effect]:
        """Handle a report of a damaged replica: schedule a replacement, and drop it unless it is the last one.

        The report is uncertain if only a reader made it, or if the chunk has just changed (a repair may have replaced the
        replica). The replica is then kept until there are enough others. An uncertain report about an erasure-coded
        fragment is ignored: readers can decode the fragment, and its server detects real damage itself.
        """
        context, chunks = self._context, np.array([message.chunk], dtype=np.int64)
        is_quiet = context.locations.are_untouched_since(chunks, now_ns - context.config.client.call_deadline).all()
        is_certain = bool(is_quiet) and message.by == context.view.names[message.server]
        if not is_certain and context.state.chunks.is_coded(message.chunk):
            return [Reply(ticket, Done())]
        effects = self.on_damage_found(message.chunk, message.server, message.by, now_ns, is_certain=is_certain)
        return [*effects, Reply(ticket, Done())]

    def on_damage_found(self, chunk: int, server: int, by: str, now_ns: int, *, is_certain: bool = True) -> list[Effect]:
        """Handle a damaged replica as :meth:`on_bad_replica` does, but without replying to a request."""
        context = self._context
        name = context.view.names[server]
        context.doubt(server)
        if not context.state.chunks.knows(chunk) or not context.locations.remove(chunk, server):
            if by == name:
                # The server still holds it: the drop command has not arrived.
                context.orphans.add(server, (chunk,), now_ns)
            return []
        hit = np.array([chunk], dtype=np.int64)
        effects: list[Effect] = [Emit(CorruptionFound(name, chunk, by)), *self._record_loss(name, "damage", hit)]
        self._damaged.setdefault(chunk, []).append(server)
        if not is_certain:
            context.orphans.add(server, (chunk,), now_ns)
        elif context.locations.count_copies(chunk) or self._can_be_rebuilt(chunk):
            effects.append(context.drop(server, (chunk,)))
        return effects + self._queue_repairs(hit, now_ns)

    def on_chunk_sealed(self, chunk: int, now_ns: int) -> list[Effect]:
        """Count the missing replicas of a newly sealed chunk, and queue the chunk for repair if needed."""
        context = self._context
        if not context.state.chunks.knows(chunk):
            return []
        context.locations.touch(chunk, now_ns)
        missing = context.count_wanted(chunk) - context.locations.count_copies(chunk)
        if missing <= 0:
            return []
        context.missing_balance += missing
        lost = Emit(ReplicasLost("-", "missing when the chunk was sealed", missing))
        return [lost, *self._queue_repairs(np.array([chunk], dtype=np.int64), now_ns)]

    def on_replica_left_out(self, server: int, chunk: int, now_ns: int) -> list[Effect]:
        """Treat a replica as lost because the writer of a random access file has excluded it from further writes."""
        return self._remove_replicas(server, np.array([chunk], dtype=np.int64), "left out by its writer", now_ns)

    def take_stock(self, now_ns: int) -> list[Effect]:
        """Find the missing replicas, once every server has registered with a new master or been declared dead."""
        table = self._context.state.chunks
        live = self._context.locations.count_live(table.count)
        short = np.flatnonzero(table.present & (self._context.count_missing() > 0))
        self._context.missing_balance = self._context.sum_missing_replicas(short)
        unknown = short[live[short] == 0]
        # No server has reported a replica. A dead server may hold one, so these chunks count as unavailable, not as
        # lost.
        self._context.locations.set_absent(unknown, 1)
        effects = self._queue_repairs(short, now_ns)
        if sealed := int(table.sealed[short].sum()):
            effects.append(Emit(MissingReplicasFound(sealed)))
        if table.stripes is not None:
            # The last master may have left replicas of their chunks, which count in place of pieces on dead servers.
            firsts = [table.stripes.list_members(stripe)[0] for stripe in table.stripes.coded_later]
            effects += self._evaluate_stripes(np.array(firsts, dtype=np.int64), now_ns)
        return effects

    # Unavailable and lost chunks

    def _report_without_replica(self, chunks: Ints, now_ns: int) -> list[Effect]:
        """Report chunks without a known replica as unavailable or lost."""
        effects: list[Effect] = []
        absent = self._context.locations.count_absent(self._context.state.chunks.count)
        for chunk in chunks.tolist():
            if self._context.state.chunks.knows(chunk):
                effects += self._report_unavailable(chunk, bool(absent[chunk] <= 0), now_ns)
        return effects

    def _report_unavailable(self, chunk: int, is_lost: bool, now_ns: int) -> list[Effect]:
        effects: list[Effect] = []
        if chunk not in self._unavailable:
            self._unavailable[chunk] = now_ns
            effects.append(Emit(ChunkUnavailable(chunk)))
        if is_lost and chunk not in self._lost:
            self._lost[chunk] = None
            # The master does not know whether an open chunk has any acknowledged bytes.
            table = self._context.state.chunks
            if table.sealed[chunk] and not table.is_empty(chunk):
                effects.append(Emit(ChunkLost(chunk)))
        return effects

    def _report_available(self, chunks: Iterable[int]) -> list[Effect]:
        effects: list[Effect] = []
        for chunk in chunks:
            if chunk in self._unavailable:
                del self._unavailable[chunk]
                self._lost.pop(chunk, None)
                effects.append(Emit(ChunkAvailable(chunk)))
        return effects

    def list_unavailable(self) -> Iterable[tuple[int, int]]:
        """Return (chunk, time it became unavailable) for each chunk without a known replica, including lost ones."""
        return self._unavailable.items()

    def is_lost(self, chunk: int) -> bool:
        """Whether no server can have a replica of the chunk any more."""
        return chunk in self._lost

    def can_do_without(self, server: int) -> bool:
        """Whether every chunk that an unresponsive server was known to hold is fully replicated elsewhere."""
        absent = self._absent_on.get(server)
        if absent is None:
            return True
        table = self._context.state.chunks
        whole = self._context.count_missing(absent) <= 0
        return bool((whole | ~table.present[absent]).all())

    # Stripes

    def _evaluate_stripes(self, chunks: Ints, now_ns: int) -> list[Effect]:
        """Re-evaluate these chunks' stripes: queue missing fragments for repair, and report unreadable chunks."""
        context, table = self._context, self._context.state.chunks
        if context.stripes is None or not context.settled:
            return []
        stripes, effects = context.stripes.table, []
        for stripe in stripes.list_stripes(chunks[table.coded[chunks] & table.present[chunks]].tolist()):
            missing, members = context.stripes.find_missing(stripe), stripes.list_members(stripe)
            context.repair.add([chunk for piece, chunk in enumerate(members) if missing >> piece & 1], now_ns)
            unreadable = stripes.list_unreadable(stripe, missing)
            if self._unavailable:
                effects += self._report_available(chunk for chunk in members if chunk not in unreadable)
            if unreadable:
                absent = context.locations.count_absent(table.count)
                lost = stripes.list_unreadable(stripe, missing & stripes.find_missing(stripe, absent))
                effects += [
                    effect for chunk in unreadable for effect in self._report_unavailable(chunk, chunk in lost, now_ns)
                ]
            elif not missing and context.stripe_policy.rule is None:
                effects += self._separate_pieces(members, now_ns)
        return effects

    def _separate_pieces(self, members: tuple[int, ...], now_ns: int) -> list[Effect]:
        """If a complete stripe has two fragments on one server, schedule one of them to be rebuilt elsewhere.

        The old copy is kept until the fragment is rebuilt.
        """
        seen: dict[int, None] = {}
        for chunk in members:
            for server in self._context.locations.list_servers(chunk) if chunk != NONE else ():
                if server in seen:
                    self._context.orphans.add(server, (chunk,), now_ns)
                    return self._remove_replicas(
                        server, np.array([chunk], dtype=np.int64), "beside another piece", now_ns
                    )
                seen[server] = None
        return []

    def _can_be_rebuilt(self, chunk: int) -> bool:
        stripes = self._context.stripes
        return stripes is not None and self._context.state.chunks.is_coded(chunk) and stripes.count_losses_left(chunk) > 0

    def _select_replicated(self, chunks: Ints) -> Ints:
        return chunks if self._context.stripes is None else chunks[~self._context.state.chunks.coded[chunks]]

    # Chunk reports

    def on_chunk_report(self, ticket: int, report: Holdings, now_ns: int) -> list[Effect]:
        """Handle a server's chunk report, which lists all replicas at registration and only changes later."""
        context, server = self._context, report.server
        view = context.view
        if context.state.roster.is_out(server):
            # No file needs the replicas of a server that was retired or not added yet.
            answer = HoldingsRead(report.chunks, report.versions, context.incarnation, report.changes, now_ns)
            return [Reply(ticket, answer)]
        if not report.first and server not in context.registered:
            return [Reply(ticket, HoldingsRead(report.chunks[:0], report.versions[:0], 0))]
        context.registered[server] = None
        report = self._omit_incoming(report)
        if report.first:
            context.doubt(server)
            context.orphans.forget(server)
        context.set_alive(server, is_alive=True)
        view.capacity_bytes[server] = report.capacity_bytes
        view.used_bytes[server] = report.used_bytes
        context.view.stops_writes[server] = report.stops_all_writes
        context.note_disks(server, report.working_disks, report.failed_disks)
        context.detector.record_contact(server, now_ns)
        good = self._find_valid(report)
        stale = report.chunks[~good]
        known = good & context.locations.are_on(np.where(good, report.chunks, 0), server)
        # Replicas that are counted, and are not as they should be. The report may be older than the last change of a
        # chunk, and the replica of an open chunk may still be to come. Those are to be reported again.
        doubtful = self._select_counted(stale if report.first else np.concatenate([stale, report.gone]), server)
        made_ns = self._date_report(report, now_ns)
        quiet = context.locations.are_untouched_since(doubtful, made_ns)
        certain = quiet & (context.state.chunks.sealed[doubtful] | np.isin(doubtful, stale))
        # A replica whose version is just being agreed on is not counted yet, and is reported again, too.
        opening = np.array([context.is_opening(chunk) for chunk in stale.tolist()], dtype=np.bool_)
        # So is one that seems too short or too old for a chunk that has just changed: the report may be older.
        opening |= self._may_have_caught_up(stale, made_ns)
        changing, read = doubtful[~certain], report.changes if certain.all() and not opening.any() else 0
        stale = stale[~opening & ~np.isin(stale, changing)]
        if report.first:
            missing = self._find_unreported(report.chunks[known], server)
            missing = missing[~np.isin(missing, changing)]
        else:
            missing = doubtful[certain]
            if known.all() and not len(missing):
                answer = HoldingsRead(report.chunks[:0], report.versions[:0], context.incarnation, read, now_ns)
                return [Reply(ticket, answer)]
        fresh = report.chunks[good & ~known]
        enough = context.count_missing(fresh) <= 0
        surplus, wanted = fresh[enough], fresh[~enough]
        absent = self._absent_on.pop(server, None)
        if absent is not None:
            context.locations.set_absent(absent, -1)
        stand_ins = self._take_back(surplus, server) if report.first else {}
        surplus = surplus[~np.isin(surplus, list(stand_ins))]
        effects: list[Effect] = []
        if server in context.joining:
            del context.joining[server]
            effects.append(Emit(ServerJoined(view.names[server], report.capacity_bytes)))
        elif report.first:
            kept = int(good.sum()) - len(surplus)
            effects.append(Emit(ServerReturned(view.names[server], kept, len(stale), len(surplus))))
        effects += self._add_replicas(server, wanted, now_ns)
        effects += self._remove_replicas(server, missing, "not on its disks any more", now_ns)
        if absent is not None:
            still = absent[context.locations.count_live(context.state.chunks.count)[absent] == 0]
            effects += self._report_without_replica(self._select_replicated(still), now_ns) + self._evaluate_stripes(
                still, now_ns
            )
        if report.first and context.settled:
            context.repair.groups.note_returned(server, stale.tolist(), now_ns)
        exchanged = self._exchange(surplus, server)
        exchanged |= stand_ins
        effects += [context.drop(other, (chunk,)) for chunk, other in exchanged.items()]
        not_needed = np.array([chunk for chunk in surplus.tolist() if chunk not in exchanged], dtype=np.int64)
        drop = np.concatenate([stale, not_needed])
        if len(drop) and (is_cloned := np.isin(drop, self._list_unconfirmed(server))).any():
            # This answer may arrive after the clone is stored, and would drop it.
            context.orphans.add(server, drop[is_cloned].tolist(), now_ns)
            drop = drop[~is_cloned]
        is_dropped = np.isin(report.chunks, drop)
        answer = HoldingsRead(report.chunks[is_dropped], report.versions[is_dropped], context.incarnation, read, now_ns)
        return [*effects, Reply(ticket, answer)]

    def _list_unconfirmed(self, server: int) -> list[int]:
        """Return the chunks that are being copied to a server, and its orphans, which include unanswered copies."""
        return [*self._context.repair.slots.list_incoming(server), *self._context.orphans.list_on(server)]

    def _date_report(self, report: Holdings, now_ns: int) -> int:
        """Return the time from which a report may be missing changes: a call deadline ago, or its date if earlier."""
        recent_ns = now_ns - self._context.config.client.call_deadline
        return recent_ns if report.made_ns is None else min(recent_ns, report.made_ns)

    def _may_have_caught_up(self, stale: Ints, made_ns: int) -> npt.NDArray[np.bool_]:
        """Return a mask of the replicas that were reported too short or too old, but may be good since the report.

        Their chunk has changed since ``made_ns``, so the report may be older than the change.
        """
        context = self._context
        has_changed = ~context.locations.are_untouched_since(stale, made_ns)
        has_changed[has_changed] = [context.state.chunks.knows(chunk) for chunk in stale[has_changed].tolist()]
        return has_changed

    def _omit_incoming(self, report: Holdings) -> Holdings:
        """Return the chunk report without the copies that the master has requested but not yet seen confirmed.

        The server will report these copies again. Such a copy would be mistaken for a surplus replica, yet may be the
        only copy of an erasure-coded fragment a moment later.
        """
        context = self._context
        coming = [
            chunk
            for chunk in context.coming_to(report.server)
            if report.server not in context.locations.list_servers(chunk)
        ]
        # The pieces that clients write need no second report: each is counted or dropped when its stripe is closed.
        unconfirmed = [*coming, *context.written_to(report.server)]
        if not unconfirmed:
            return report
        if np.isin(report.gone, unconfirmed).any():
            context.doubt(report.server)
        rest = ~np.isin(report.chunks, unconfirmed)
        chunks, versions, lengths = report.chunks[rest], report.versions[rest], report.lengths[rest]
        return replace(report, chunks=chunks, versions=versions, lengths=lengths, changes=0 if coming else report.changes)

    def knows(self, report: Holdings) -> bool:
        """Return whether a periodic report contains only valid replicas that the master already knows about."""
        context = self._context
        if len(report.gone) or report.server not in context.registered or context.state.roster.is_out(report.server):
            return False
        return bool(self._find_valid(report).all() and context.locations.are_on(report.chunks, report.server).all())

    def _find_valid(self, report: Holdings) -> npt.NDArray[np.bool_]:
        """Return a mask of the reported replicas that are valid: not of an older version, and long enough.

        A replica with a newer version is valid too: that version was never logged, so no lease was granted under it
        (:mod:`.chunk_requests`).
        """
        table = self._context.state.chunks
        known = report.chunks < table.count
        rows = np.where(known, report.chunks, 0)
        if not table.count:
            return np.zeros(len(report.chunks), dtype=np.bool_)
        right = table.present[rows] & (table.versions[rows] <= report.versions)
        long_enough = ~table.sealed[rows] | (report.lengths >= table.lengths[rows])
        result: npt.NDArray[np.bool_] = known & right & long_enough
        if table.blocks:
            # A server may have taken the version without being in the logged replica set.
            for row in np.flatnonzero(result & np.isin(rows, list(table.blocks))).tolist():
                result[row] = table.counts_on(int(rows[row]), report.server)
        return result

    def _select_counted(self, chunks: Ints, server: int) -> Ints:
        """Return the subset of ``chunks`` for which the master lists a good replica on ``server``."""
        known = chunks[chunks < self._context.state.chunks.count]
        return known[self._context.locations.are_on(known, server)]

    def _find_unreported(self, known: Ints, server: int) -> Ints:
        """Return the chunks that the master lists on ``server`` but that are not among the reported ``known``.

        A replica whose creation command is still in flight does not count as missing.
        """
        locations, making = self._context.locations, self._context.making
        if len(known) == locations.count_on(server):
            return np.zeros(0, dtype=np.int64)
        held = locations.list_chunks_on(server)
        missing = held[~np.isin(held, known, assume_unique=True)]
        to_come = [chunk for chunk, waiting in making.items() if server in waiting]
        return missing[~np.isin(missing, to_come)] if to_come else missing

    def _add_replicas(self, server: int, chunks: Ints, now_ns: int) -> list[Effect]:
        context = self._context
        context.locations.add_many(chunks, server)
        context.missing_balance -= int(context.state.chunks.are_complete(chunks).sum())
        if context.settled:
            # Until then the other replicas may just not be reported yet. ``take_stock`` queues what is missing.
            is_short = context.count_missing(chunks) > 0
            context.repair.add(chunks[is_short].tolist(), now_ns)
            context.repair.queue.cancel_delays(chunks[~is_short].tolist())
        return self._report_available(chunks.tolist() if self._unavailable else ()) + self._evaluate_stripes(
            chunks, now_ns
        )

    def _take_back(self, surplus: Ints, server: int) -> dict[int, int]:
        """Swap in the surplus replicas whose placement groups return to ``server``; the result is as below."""
        context = self._context
        stand_ins = {}
        for chunk in surplus.tolist() if context.view.accepting[server] else ():
            if (holder := context.repair.groups.find_stand_in(chunk, server, is_settled=context.settled)) is not None:
                context.locations.remove(chunk, holder)
                context.locations.add(chunk, server)
                stand_ins[chunk] = holder
        return stand_ins

    def _exchange(self, surplus: Ints, server: int) -> dict[int, int]:
        """Swap in surplus replicas on ``server`` where that improves placement; return the replicas to drop.

        The result maps each chunk to the server whose replica is dropped instead. This is needed because a master that
        restarts during a move may first get reports from a source and a target in the same rack.
        """
        context, view = self._context, self._context.view
        exchanged: dict[int, int] = {}
        for chunk in surplus[context.state.chunks.coded[surplus]].tolist():
            other = context.locations.list_servers(chunk)[0]
            if view.accepting[server] and self._is_better_place(chunk, server, other):
                context.locations.remove(chunk, other)
                context.locations.add(chunk, server)
                exchanged[chunk] = other
        replicated = self._select_replicated(surplus)
        if context.policy.rule is None:
            replicated = context.locations.find_crowded(surplus, (view.rack, view.power_domain))
        for chunk in replicated.tolist() if view.accepting[server] else ():
            worse = self._find_worse_holder(chunk, server)
            if worse is not None:
                context.locations.remove(chunk, worse)
                context.locations.add(chunk, server)
                exchanged[chunk] = worse
        return exchanged

    def _find_worse_holder(self, chunk: int, server: int) -> int | None:
        """Return the holder of a misplaced chunk whose replica the one on ``server`` should replace, if there is one."""
        policy, view, holders = (
            self._context.get_policy(chunk),
            self._context.view,
            self._context.locations.list_servers(chunk),
        )
        if policy.satisfied(view, holders):
            return None
        swapped = {holder: (*without(holders, holder), server) for holder in holders}
        if (rule := policy.rule) is None:
            return next((holder for holder in holders if policy.satisfied(view, swapped[holder])), None)
        worst = min(holders, key=lambda holder: compute_excess(rule, view, swapped[holder]))
        return worst if compute_excess(rule, view, swapped[worst]) < compute_excess(rule, view, holders) else None

    def _is_better_place(self, chunk: int, server: int, holder: int) -> bool:
        """Return whether the copy of an erasure-coded fragment on ``server`` should replace the one on ``holder``.

        A new master may first learn of a replica that the previous master had no time to drop. Until all servers have
        reported, it prefers the server named in the log. After that, it prefers the copy that does not share a server or
        rack with the other fragments or, under a spread rule, the one that gives the more even spread.
        """
        context, rack = self._context, self._context.view.rack
        assert context.stripes is not None, f"chunk {chunk} is coded in a cell without a code"
        if not context.settled:
            return server == context.stripes.table.get_home_server(chunk)
        others = list(context.list_holders(chunk))
        others.remove(holder)
        if (rule := context.stripe_policy.rule) is not None:
            return compute_excess(rule, context.view, (*others, server)) < compute_excess(
                rule, context.view, (*others, holder)
            )
        shares = [(candidate in others, bool(rack[candidate] in rack[others])) for candidate in (server, holder)]
        return shares[0] < shares[1]
