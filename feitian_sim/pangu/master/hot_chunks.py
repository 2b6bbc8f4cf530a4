"""Hot chunks: chooses servers for temporary copies of chunks that many clients read. Performs no I/O.

Each time a server reports a chunk as hot, the master adds one copy. So the copies double in every reporting window until
no server has too many readers, or the limit is reached. Only sealed chunks are copied, because their bytes do not change.
A temporary copy is not a replica: it appears in no chunk report and no log, does not count for durability, and is
invisible to repair and balancing. Clients get its location along with those of the replicas, as long as it is being read.
A new master does not know about earlier temporary copies.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from feitian_sim.pangu.facts.core import ChunkHot, HotCopyMade
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply, Send
from feitian_sim.pangu.master.legal_targets import find_best_targets
from feitian_sim.pangu.messages.master import Cloned, CopyHot, Done, Failed, HeatReport, SetReplicas

#: The timeout of a copy, as a multiple of the time that its bytes take at the configured rate.
_TIMEOUT = 10


@dataclass(slots=True)
class _Copies:
    """Temporary copies of one version of a chunk."""

    version: int
    #: By server: until when its copy is advertised to clients.
    until_ns: dict[int, int]
    #: By server whose copy is being made: since when.
    coming: dict[int, int]


class HotChunks:
    """Tracks the temporary copies of heavily read chunks that one master has requested."""

    def __init__(self, context: MasterContext) -> None:
        self._context = context
        self._copies: dict[int, _Copies] = {}
        # Copies on each server, those being made included.
        self._on: dict[int, int] = {}

    def handle_report(self, ticket: int, report: HeatReport, now_ns: int) -> list[Effect]:
        """Handle a server's report of how often a chunk was read there."""
        done = Reply(ticket, Done())
        config, table = self._context.config.hot, self._context.state.chunks
        chunk = report.chunk
        if config is None or not table.knows(chunk) or not table.sealed[chunk]:
            return [done]
        here = self._refresh_copies(chunk, now_ns)
        if report.server in here.until_ns:
            here.until_ns[report.server] = now_ns + config.idle
        if not report.hot or len(here.until_ns) + len(here.coming) >= config.copies:
            return [done]
        return [done, *self._add_copy(chunk, here, now_ns, report)]

    def set_replicas(self, ticket: int, request: SetReplicas, now_ns: int) -> list[Effect]:
        """Renew the wanted temporary copies of a file, stop advertising the others, and order those that are missing."""
        context = self._context
        if not context.state.namespace.is_file(request.path):
            return [Reply(ticket, Failed("there is no such file"))]
        effects: list[Effect] = [Reply(ticket, Done())]
        wanted = request.count - context.replicas
        table = context.state.chunks
        for chunk in context.state.namespace.list_chunks(request.path):
            if not table.sealed[chunk]:
                continue
            here = self._refresh_copies(chunk, now_ns)
            for server in list(here.until_ns)[wanted:]:
                del here.until_ns[server]
                self._on_copy_gone(server)
            missing = wanted - len(here.until_ns) - len(here.coming)
            for server in (*here.until_ns, *(context.locations.list_servers(chunk) if missing > 0 else ())):
                renewal = CopyHot(
                    chunk, here.version, int(table.lengths[chunk]), server, context.incarnation, is_renewal=True
                )
                effects.append(Send(server, renewal, context.config.client.call_deadline))
            for _ in range(missing):
                effects += self._add_copy(chunk, here, now_ns)
        return effects

    def _add_copy(self, chunk: int, here: _Copies, now_ns: int, report: HeatReport | None = None) -> list[Effect]:
        config = self._context.config.hot
        assert config is not None, "only a cell with pangu.hot gets reports and requests"
        holders = self._context.locations.list_servers(chunk)
        living = [server for server in holders if self._context.view.alive[server]]
        length_bytes = int(self._context.state.chunks.lengths[chunk])
        target = self._choose_target(chunk, (*holders, *here.until_ns, *here.coming), length_bytes)
        if target is None or not living:
            return []
        # Sources take turns, so that copying does not create a hot spot of its own.
        sources = [*living, *(server for server in here.until_ns if self._context.view.alive[server])]
        source = sources[(len(here.until_ns) + len(here.coming)) % len(sources)]
        here.coming[target] = now_ns
        self._on[target] = self._on.get(target, 0) + 1
        deadline_ns = self._context.config.client.data_deadline
        deadline_ns += _TIMEOUT * length_bytes * 8 * 1_000_000_000 // config.rate
        order = CopyHot(chunk, here.version, length_bytes, source, self._context.incarnation)
        if report is None:
            return [Send(target, order, deadline_ns)]
        names = self._context.view.names
        reported = ChunkHot(chunk, names[report.server], report.reads, names[target], len(living) + len(here.until_ns))
        return [Emit(reported), Send(target, order, deadline_ns)]

    def on_reply(self, server: int, order: CopyHot, reply: object, now_ns: int) -> list[Effect]:
        """Handle the result of a copy; ``reply`` is :class:`Cloned` on success."""
        config, here = self._context.config.hot, self._copies.get(order.chunk)
        if order.is_renewal:
            if config is not None and here is not None and server in here.until_ns:
                here.until_ns[server] = now_ns + (config.idle if isinstance(reply, Cloned) else 0)
            return []
        since_ns = here.coming.pop(server, None) if here is not None and here.version == order.version else None
        if config is None or here is None or since_ns is None:
            return []
        if not isinstance(reply, Cloned) or reply.version != order.version:
            self._on_copy_gone(server)
            return []
        here.until_ns[server] = now_ns + config.idle
        names = self._context.view.names
        return [Emit(HotCopyMade(order.chunk, names[order.source], names[server], order.length_bytes, since_ns))]

    def list_servers(self, chunk: int, now_ns: int) -> tuple[int, ...]:
        """Servers with a temporary copy of the chunk's present version."""
        if chunk not in self._copies:
            return ()
        copies = self._refresh_copies(chunk, now_ns)
        alive, holders = self._context.view.alive, self._context.locations.list_servers(chunk)
        return tuple(server for server in copies.until_ns if alive[server] and server not in holders)

    def list_open_since(self) -> Iterator[int]:
        """Start time of each copy in progress."""
        for here in self._copies.values():
            yield from here.coming.values()

    def _refresh_copies(self, chunk: int, now_ns: int) -> _Copies:
        """Return the temporary copies of the chunk's current version, discarding outdated and idle copies."""
        version = int(self._context.state.chunks.versions[chunk])
        here = self._copies.get(chunk)
        if here is None or here.version != version:
            for server in (*here.until_ns, *here.coming) if here is not None else ():
                self._on_copy_gone(server)
            here = self._copies[chunk] = _Copies(version, {}, {})
        for server in [server for server, until_ns in here.until_ns.items() if until_ns <= now_ns]:
            del here.until_ns[server]
            self._on_copy_gone(server)
        return here

    def _on_copy_gone(self, server: int) -> None:
        self._on[server] -= 1

    def _choose_target(self, chunk: int, taken: tuple[int, ...], length_bytes: int) -> int | None:
        """Choose the server for another temporary copy, or return None if no server can take it.

        Racks with few copies are preferred, since clients read nearby, and then servers with few copies. Under a spread
        rule the copy goes to a legal server or, since it is one more than the rule was made for, to the most even place.
        """
        view = self._context.view
        racks: dict[int, int] = {}
        for server in taken:
            racks[int(view.rack[server])] = racks.get(int(view.rack[server]), 0) + 1
        used = view.used_ratio()
        free = np.flatnonzero(view.find_copy_targets(taken, length_bytes)).tolist()
        if (rule := self._context.get_policy(chunk).rule) is not None:
            group = self._context.list_holders(chunk)
            group += tuple(server for server in taken if server not in self._context.locations.list_servers(chunk))
            free = find_best_targets(rule, view, group, length_bytes, taken).nonzero()[0].tolist()
        return min(
            free,
            key=lambda candidate: (
                racks.get(int(view.rack[candidate]), 0),
                self._on.get(candidate, 0),
                float(used[candidate]),
                candidate,
            ),
            default=None,
        )
