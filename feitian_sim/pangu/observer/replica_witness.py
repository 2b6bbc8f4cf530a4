"""Publishes the contents of the disks, so that checkers can compare them with the acknowledged writes.

The witness reads the disks when a chunk is sealed, a replica is copied, a drop is commanded, a random access file is
flushed, and at the end. It recomputes the checksums instead of trusting the servers. Without a checker it does nothing.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names, split_names
from feitian_sim.pangu.chunkserver.local_replicas import Ints, LocalReplicas
from feitian_sim.pangu.chunkserver.replica_store import Replica
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.facts.trace import (
    BlocksFlushed,
    BlocksHeld,
    ChunkClosed,
    DropRequested,
    DropSurveyed,
    RecordChosen,
    ReplicaHeld,
    ReplicasVanished,
    format_block_values,
    format_content,
)
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.observer.masters import Masters


class ReplicaWitness:
    """Publishes the replica contents of one Pangu cluster for checkers.

    It subscribes after the checkers, so that they see an event before the disk survey that the event triggers.
    """

    def __init__(self, sim: Simulation, local_replicas: dict[int, LocalReplicas], masters: Masters) -> None:
        self._sim = sim
        self._local_replicas = local_replicas
        self._masters = masters
        self._committed = 0
        facts = sim.facts
        if facts.wants(ReplicaHeld):
            facts.subscribe(ChunkClosed, self._on_chunk_closed)
            for replicas in local_replicas.values():
                replicas.on_copy = partial(self._on_replica_copied, replicas)
        if facts.wants(ReplicasVanished):
            for replicas in local_replicas.values():
                replicas.on_loss = partial(self._on_replicas_vanished, replicas)
        if facts.wants(DropSurveyed):
            facts.subscribe(DropRequested, self._survey)
        if facts.wants(BlocksHeld):
            facts.subscribe(BlocksFlushed, lambda _time_ns, fact: self._emit_blocks(fact.path))
            facts.subscribe(RecordChosen, self._note_committed)

    def emit_all(self) -> None:
        """Publish the contents of every replica at the end of the run."""
        core, facts = self._masters.core, self._sim.facts
        for server, replicas in self._local_replicas.items() if facts.wants(ReplicaHeld) else ():
            for chunk in replicas.store.list_holdings()[0].tolist():
                is_known = core is not None and core.context.state.chunks.knows(chunk)
                is_listed = core is not None and is_known and server in core.context.locations.list_servers(chunk)
                self._emit(replicas, chunk, "ended", is_listed)
        if core is not None and facts.wants(BlocksHeld):
            for _, files in core.context.state.namespace.list_directories():
                for path, _ in files:
                    self._emit_blocks(path)

    def _on_chunk_closed(self, _time_ns: int, fact: ChunkClosed) -> None:
        for replicas, _ in self._find_replicas(fact.chunk):
            self._emit(replicas, fact.chunk, "sealed")

    def _on_replica_copied(self, replicas: LocalReplicas, chunk: int) -> None:
        self._emit(replicas, chunk, "copied")

    def _on_replicas_vanished(self, replicas: LocalReplicas, chunks: Ints) -> None:
        self._sim.emit(ReplicasVanished(replicas.machine.name, " ".join(map(str, chunks.tolist()))))

    def _survey(self, _time_ns: int, order: DropRequested) -> None:
        found: dict[str, list[str]] = {"good": [], "damaged": [], "stale": []}
        for replicas, replica in self._find_replicas(order.chunk):
            self._emit(replicas, order.chunk, "dropped")
            is_left_out = replica.blocks is not None and replicas.machine.name not in split_names(order.named)
            is_stale = is_left_out or replica.version < order.version or replica.length_bytes < order.length_bytes
            state = "stale" if is_stale else "good" if _is_sound(replicas, order.chunk, replica) else "damaged"
            found[state].append(replicas.machine.name)
        self._sim.emit(DropSurveyed(**{state: join_names(servers) for state, servers in found.items()}))

    def _find_replicas(self, chunk: int) -> Iterator[tuple[LocalReplicas, Replica]]:
        for replicas in self._local_replicas.values():
            replica = replicas.store.get(chunk)
            if replica is not None:
                yield replicas, replica

    def _emit(self, replicas: LocalReplicas, chunk: int, reason: str, is_listed: bool = False) -> None:
        replica = replicas.store.get(chunk)
        assert replica is not None, f"there is no replica of chunk {chunk} here"
        has_blocks = replica.blocks is not None
        reported = (replica.version, replica.length_bytes, _is_sound(replicas, chunk, replica), is_listed, has_blocks)
        self._sim.emit(
            ReplicaHeld(
                replicas.machine.name, chunk, reason, *reported, "" if has_blocks else format_content(replica.extents)
            )
        )

    def _note_committed(self, _time_ns: int, fact: RecordChosen) -> None:
        self._committed = max(self._committed, fact.index)

    def _emit_blocks(self, path: str) -> None:
        core = self._masters.core
        # A paused master can outlive its successor, and then names replicas that have been left out since.
        if core is not None and core.context.state.records_applied >= self._committed:
            # The file may have been deleted since.
            with suppress(NamespaceError):
                self._emit_file(core.context.state, path)

    def _emit_file(self, state: MasterState, path: str) -> None:
        table, first = state.chunks, 0
        for chunk in state.namespace.list_chunks(path):
            if chunk not in table.blocks:
                return
            count = int(table.lengths[chunk]) // table.blocks[chunk].block_bytes
            for server in table.blocks[chunk].servers:
                replicas = self._local_replicas[server]
                replica = replicas.store.get(chunk)
                if replica is None or replica.blocks is None or replica.version < table.versions[chunk]:
                    continue
                if _is_sound(replicas, chunk, replica):
                    values = (
                        b"" if block is None else block.extent.value for block in map(replica.blocks.get, range(count))
                    )
                    self._sim.emit(BlocksHeld(replicas.machine.name, path, first, format_block_values(values)))
            first += count


def _is_sound(replicas: LocalReplicas, chunk: int, replica: Replica) -> bool:
    blocks = () if replica.blocks is None else replica.blocks.items()
    matches = compute_checksum(replica.extents) == replica.crc and all(
        compute_checksum((block.extent,)) == block.crc for _, block in blocks
    )
    return matches and replica.readable and not replicas.is_quarantined(chunk)
