"""Requests of the writers of log files: create, take over, a new chunk, seal.

The writer alone decides about its appends; it calls the master when a chunk ends. A chunk ends when it is full, or when a
replica does not answer. Then the writer reports the acknowledged length, and the master seals the chunk at that length.

The master may also seal a chunk itself, to repair or move it, and so may a client that recovers the log. The writer
learns of that when the replicas reject it, and requests a new chunk. If it still owns the log, the answer gives it the
end of the file, and so how much of its unacknowledged data was kept.
"""

from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Reply
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.pangu.master.log_records import FileSealed, WriterSet
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.messages.master import CreateLog, Done, ExtendLog, RecoverLog, SealLog


class LogRequests:
    """Requests about log files; each raises :class:`NamespaceError` when it is rejected."""

    def __init__(self, context: MasterContext, files: FileRequests, chunks: ChunkRequests) -> None:
        self._context = context
        self._files = files
        self._chunks = chunks

    def create(self, ticket: int, request: CreateLog) -> list[Effect]:
        """Create a log file owned by one writer; a retry has no further effect."""
        made = self._files.create_once(request.path, request.client, "log")
        if not made:
            return [Reply(ticket, Done())]
        return made + self._context.log(WriterSet(request.path, request.client), Reply(ticket, Done()))

    def recover(self, ticket: int, request: RecoverLog, now_ns: int) -> list[Effect]:
        """Transfer a log to a new writer; a retry has no further effect.

        The log's last chunk is sealed first, which fences the previous writer.
        """
        if self._context.state.retries.knows(request.client):
            return [Reply(ticket, Done())]
        self._check(request.path)
        closing = self._chunks.close(ticket, request, now_ns)
        if closing is not None:
            return closing
        return self._context.log(WriterSet(request.path, request.client, request.client), Reply(ticket, Done()))

    def extend(self, ticket: int, request: ExtendLog, now_ns: int) -> list[Effect]:
        """Seal the log's current chunk and add a new chunk."""
        self._check(request.path, request.client)
        waits, effects = self._leave(ticket, request, now_ns)
        return effects if waits else effects + self._chunks.place(ticket, request, now_ns)

    def seal(self, ticket: int, request: SealLog, now_ns: int) -> list[Effect]:
        """Seal a log permanently; a retry has no further effect."""
        token = f"{request.client}~sealed"
        if self._context.state.retries.knows(token):
            return [Reply(ticket, Done())]
        self._check(request.path, request.client)
        waits, effects = self._leave(ticket, request, now_ns)
        return effects if waits else effects + self._context.log(FileSealed(request.path, token), Reply(ticket, Done()))

    def _leave(self, ticket: int, request: ExtendLog | SealLog, now_ns: int) -> tuple[bool, list[Effect]]:
        """Seal the log's last chunk if needed; return whether the request must wait for that, and the effects.

        The request waits if the unsealed chunk is not ``request.finished`` (the reply that allocated it was lost), or if
        the chunk is already being sealed for another reason.
        """
        chunk = self._chunks.open_chunk(request.path)
        if chunk is None:
            return False, []
        if chunk == request.finished and not self._chunks.is_in_round(chunk):
            return False, self._chunks.finish_log_chunk(request, now_ns)
        return True, self._chunks.close(ticket, request, now_ns) or []

    def _check(self, path: str, client: str = "") -> None:
        """Raise :class:`NamespaceError` unless ``path`` is an unsealed log, owned by ``client`` if given."""
        tree = self._context.state.namespace
        tree.list_chunks(path)
        if tree.get_kind(path) != "log":
            raise NamespaceError(f"{path} is no log file", "kind")
        if tree.is_sealed(path):
            raise NamespaceError(f"{path} is sealed", "sealed")
        if client and tree.get_writer(path) != client:
            raise NamespaceError(f"{path} was taken over by {tree.get_writer(path)}", "fenced")
