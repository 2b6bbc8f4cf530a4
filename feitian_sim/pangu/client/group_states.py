"""What a reader learns of placement groups from the master, if ``pangu.min_pieces`` is stated.

It waits while a chunk's group is inactive (:mod:`feitian_sim.pangu.recovery.inactive_groups`). After a call has failed,
it asks which servers are dead, as a client of Ceph gets the monitors' map, so that it does not wait for one after
another.
"""

from collections.abc import Collection, Generator, Iterable, Sequence
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import PanguRejected, RetryState
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.messages.master import ChunkPlace, Locate, Located
from feitian_sim.pangu.messages.stripes import NONE
from feitian_sim.pangu.reads.suspects import SuspectList


class GroupStates:
    """The view of one client. Without ``pangu.min_pieces`` it never calls the master."""

    def __init__(self, sim: Simulation, config: PanguConfig, master: MasterCalls, suspects: SuspectList) -> None:
        active_pieces = config.active_pieces
        self._sim = sim
        self._master = master
        self._suspects = suspects
        self._active_pieces = active_pieces
        self._active_replicas = config.min_replicas
        # Otherwise the master knows no more than the client when a call fails.
        self._is_master_first = bool(active_pieces) and config.heartbeat.timeout <= config.client.data_deadline
        # A reader through primaries does not meet the other servers, so it must poll the master.
        self._poll_every_ns = config.heartbeat.timeout if active_pieces and config.client.via_primary else None
        # By open file: the time of the last poll, and the chunks that were blocked then.
        self._polled_ns: dict[str, int] = {}
        self._blocked_chunks: dict[str, set[int]] = {}

    def await_readable(self, place: ChunkPlace, retry: RetryState) -> Steps:
        """Wait while the group of a chunk is inactive, for an open file whose locations never expire."""
        path = retry.path
        now_ns = self._sim.now
        if self._poll_every_ns is not None and now_ns >= self._polled_ns.setdefault(path, now_ns) + self._poll_every_ns:
            self._polled_ns[path] = now_ns
            with suppress(PanguRejected):
                self._record_blocked(path, (yield from self._locate([place], retry)))
        if place.chunk in self._blocked_chunks.get(path, ()) or self.list_doubtful([place]):
            self._record_blocked(path, (yield from self.await_active([place], retry)))

    def _record_blocked(self, path: str, located: Located) -> None:
        self._blocked_chunks[path] = {place.chunk for place in located.places if self._is_blocked(place, ())}

    def list_doubtful(self, places: Iterable[ChunkPlace]) -> list[ChunkPlace]:
        """Return the chunks that are below the minimum without the servers that this client suspects."""
        if not self._active_pieces:
            return []
        suspects = self._suspects.list_suspects(self._sim.now)
        return [place for place in places if self._is_blocked(place, suspects)]

    def await_active(self, places: Sequence[ChunkPlace], retry: RetryState) -> Generator[Any, Any, Located]:
        """Wait until the master lists the minimum for each of these chunks of the operation's file; return its reply."""
        chunks = {place.chunk for place in places}
        while True:
            since_ns = retry.now_ns
            located = yield from self._locate(places, retry)
            if not any(place.chunk in chunks and self._is_blocked(place, ()) for place in located.places):
                return located
            yield from retry.wait(since_ns, "its placement group has fewer live pieces than pangu.min_pieces")

    def learn_dead(self, place: ChunkPlace, retry: RetryState) -> Generator[Any, Any, bool]:
        """After a call has failed, suspect the servers of a chunk or its stripe that the master no longer lists.

        Returns whether the master was asked.
        """
        if self._is_master_first:
            # The chunk can still be read if its file has another name by now.
            with suppress(PanguRejected):
                yield from self._locate([place], retry)
        return self._is_master_first

    def _locate(self, places: Sequence[ChunkPlace], retry: RetryState) -> Generator[Any, Any, Located]:
        located: Located = yield from self._master.query(Locate(retry.path), retry)
        known = {place.chunk: place for place in places}
        for place in located.places:
            if place.chunk in known:
                gone = [server for server in _list_servers(known[place.chunk]) if server not in _list_servers(place)]
                self._suspects.suspect(gone, self._sim.now)
        return located

    def _is_blocked(self, place: ChunkPlace, suspects: Collection[int]) -> bool:
        if (stripe := place.stripe) is not None:
            return len(stripe.chunks) - (stripe.missing | stripe.on(suspects)).bit_count() < self._active_pieces
        is_empty = place.is_sealed and not place.length_bytes
        return not is_empty and sum(server not in suspects for server in place.servers) < self._active_replicas


def _list_servers(place: ChunkPlace) -> Sequence[int]:
    return place.servers if place.stripe is None else [server for server in place.stripe.servers if server != NONE]
