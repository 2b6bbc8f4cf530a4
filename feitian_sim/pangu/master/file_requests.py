"""Requests of clients about files: create, delete, rename, truncate, snapshot, list, locate, file leases.

A snapshot shares the chunks of the file (GFS, section 3.4). Nothing is copied, then or later: a sealed chunk is never
written to again, so the next append to either file starts a chunk of its own.
"""

from dataclasses import replace

from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.deleted_files import DELETED_DIRECTORY, choose_hidden_path, find_latest, find_oldest
from feitian_sim.pangu.master.effects import Effect, Reply
from feitian_sim.pangu.master.file_leases import FileLeases
from feitian_sim.pangu.master.hot_chunks import HotChunks
from feitian_sim.pangu.master.log_records import (
    Deleted,
    DirectoryMade,
    FileCreated,
    Renamed,
    RequestSkipped,
    SnapshotMade,
    Truncated,
    WriterSet,
)
from feitian_sim.pangu.master.namespace import FileKind, NamespaceError, check_directory, split
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.messages.master import (
    ChunkPlace,
    CloseFile,
    CreateFile,
    DeleteFile,
    DirectoryListed,
    Done,
    ListDirectory,
    Locate,
    Located,
    MakeDirectory,
    OpenFile,
    RenameFile,
    SnapshotFile,
    TruncateFile,
    UndeleteFile,
)


class FileRequests:
    """Requests about the namespace; each raises :class:`NamespaceError` when the namespace rejects it."""

    def __init__(self, context: MasterContext, hot: HotChunks, chunks: ChunkRequests, now_ns: int) -> None:
        self._context = context
        self._hot = hot
        self._chunks = chunks
        self._leases = FileLeases(context.config.writer_lease, now_ns)

    def create(self, ticket: int, request: CreateFile) -> list[Effect]:
        """Create a file."""
        return [*self.create_once(request.path, request.token), Reply(ticket, Done())]

    def create_once(self, path: str, token: str, kind: FileKind = "") -> list[Effect]:
        """Create a file, unless the request with this token was already applied.

        A retry does not re-create the file even if it has been deleted since the first attempt.
        """
        tree = self._context.state.namespace
        split(path)
        if self.is_done(token):
            return []
        if token and tree.get_token(path) == token:
            return []
        self._check_free(path)
        return self._context.log(FileCreated(path, token, kind))

    def make_directory(self, ticket: int, request: MakeDirectory) -> list[Effect]:
        """Create a directory; a no-op if it exists or the request is a retry."""
        check_directory(request.path)
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        self._check_free(request.path)
        return self._context.log(DirectoryMade(request.path, request.token), Reply(ticket, Done()))

    def delete(self, ticket: int, request: DeleteFile, now_ns: int) -> list[Effect]:
        """Delete a file or an empty directory; a retry has no further effect.

        The chunks of a file may be retained for a while before they are reclaimed (GFS, sec. 4.4).
        """
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        tree = self._context.state.namespace
        if request.path.endswith("/"):
            if request.path == "/" or tree.list_names(request.path):
                raise NamespaceError(f"{request.path} is not empty", "not-empty")
        else:
            tree.list_chunks(request.path)
            if self._context.config.reclaim_after and not request.path.startswith(DELETED_DIRECTORY):
                return self._move(ticket, request, choose_hidden_path(tree, request.path, now_ns), now_ns)
        return self._context.log(Deleted(request.path, request.token), Reply(ticket, Done()))

    def undelete(self, ticket: int, request: UndeleteFile) -> list[Effect]:
        """Restore the most recently deleted file at a path; a retry has no further effect."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        hidden = find_latest(self._context.state.namespace, request.path)
        if hidden is None:
            raise NamespaceError(f"there is no deleted file {request.path}", "no-node")
        self._check_free(request.path)
        return self._context.log(Renamed(hidden, request.path, request.token), Reply(ticket, Done()))

    @property
    def next_due_ns(self) -> int | None:
        """The next time at which a deleted file's chunks are reclaimed; None if there is no deleted file."""
        found = find_oldest(self._context.state.namespace)
        return None if found is None else found[1] + self._context.config.reclaim_after

    def reclaim(self, now_ns: int) -> list[Effect]:
        """Remove the deleted files whose retention time has expired."""
        effects: list[Effect] = []
        while (found := find_oldest(self._context.state.namespace)) is not None:
            if found[1] + self._context.config.reclaim_after > now_ns:
                break
            effects += self._context.log(Deleted(found[0]))
        return effects

    def rename(self, ticket: int, request: RenameFile, now_ns: int) -> list[Effect]:
        """Rename a file to an unused path; a retry has no further effect."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        self._context.state.namespace.list_chunks(request.path)
        self._check_free(request.new_path)
        return self._move(ticket, request, request.new_path, now_ns)

    def _move(self, ticket: int, request: RenameFile | DeleteFile, new_path: str, now_ns: int) -> list[Effect]:
        closing = self._chunks.close(ticket, request, now_ns)
        if closing is not None:
            return closing
        return self._context.log(Renamed(request.path, new_path, request.token), Reply(ticket, Done()))

    def snapshot(self, ticket: int, request: SnapshotFile, now_ns: int) -> list[Effect]:
        """Create a snapshot of a file at a new path; a retry has no further effect."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        self._context.state.namespace.list_chunks(request.path)
        if self._context.state.namespace.get_kind(request.path) == "random access":
            raise NamespaceError(
                f"{request.path} is a random access file: what is written next would change a snapshot", "kind"
            )
        self._check_free(request.new_path)
        closing = self._chunks.close(ticket, request, now_ns)
        if closing is not None:
            return closing
        return self._context.log(SnapshotMade(request.path, request.new_path, request.token), Reply(ticket, Done()))

    def truncate(self, ticket: int, request: TruncateFile, now_ns: int) -> list[Effect]:
        """Truncate a file; a retry has no further effect."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        self.check_writer(request.path, request.client, now_ns)
        closing = self._chunks.close(ticket, request, now_ns)
        if closing is not None:
            return closing
        state = self._context.state
        size_bytes = sum(state.namespace.list_lengths(request.path, state.chunks.lengths))
        if not 0 <= request.left_bytes <= size_bytes:
            raise NamespaceError(
                f"{request.path} has {size_bytes} bytes and cannot be cut to {request.left_bytes}", "beyond-end"
            )
        return self._context.log(Truncated(request.path, request.left_bytes, request.token), Reply(ticket, Done()))

    # One writer at a time

    def open(self, ticket: int, request: OpenFile, now_ns: int) -> list[Effect]:
        """Make a client the exclusive writer of a file; a retry has no further effect."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        self._context.state.namespace.list_chunks(request.path)
        self._check_ordinary(request.path)
        writer = self._context.state.namespace.get_writer(request.path)
        if writer != request.client:
            self._check_lease(request.path, writer, request.client, now_ns)
            closing = self._chunks.close(ticket, request, now_ns)
            if closing is not None:
                return closing
        return [*self.give(request.path, request.client, request.token, now_ns), Reply(ticket, Done())]

    def give(self, path: str, holder: str, token: str, now_ns: int, *, takes_over: bool = False) -> list[Effect]:
        """Make a client the exclusive writer of a file whose chunks are all sealed.

        Raises :class:`NamespaceError` if another client holds the lease, unless ``takes_over`` is set.
        """
        if not takes_over:
            self._check_lease(path, self._context.state.namespace.get_writer(path), holder, now_ns)
        self._leases.record_contact(parse_client_name(holder), now_ns)
        return self._context.log(WriterSet(path, holder, token))

    def _check_lease(self, path: str, writer: str, holder: str, now_ns: int) -> None:
        if (
            writer
            and parse_client_name(writer) != parse_client_name(holder)
            and not self._leases.has_expired(parse_client_name(writer), now_ns)
        ):
            raise NamespaceError(f"{path} is written by {parse_client_name(writer)}", "busy")

    def close(self, ticket: int, request: CloseFile, now_ns: int) -> list[Effect]:
        """Release a client's file lease; a no-op if the client does not hold it or the request is a retry."""
        if self.is_done(request.token):
            return [Reply(ticket, Done())]
        if self._context.state.namespace.get_writer(request.path) != request.client:
            return self._context.log(RequestSkipped(request.token), Reply(ticket, Done()))
        closing = self._chunks.close(ticket, request, now_ns)
        if closing is not None:
            return closing
        return self._context.log(WriterSet(request.path, "", request.token), Reply(ticket, Done()))

    def check_writer(self, path: str, client: str, now_ns: int) -> None:
        """Raise :class:`NamespaceError` if the file has another exclusive writer or is not an ordinary file."""
        self._check_ordinary(path)
        writer = self._context.state.namespace.get_writer(path)
        if not writer:
            return
        if writer != client:
            raise NamespaceError(f"{path} is written by {writer}", "busy")
        self._leases.record_contact(client, now_ns)

    def check_holder(self, path: str, holder: str, now_ns: int) -> None:
        """Renew a client's file lease. Raises :class:`NamespaceError` if the client does not hold it."""
        self._context.state.namespace.list_chunks(path)
        writer = self._context.state.namespace.get_writer(path)
        if writer != holder:
            raise NamespaceError(f"{holder} has {path} no longer: it is open for {writer or 'no client'}", "fenced")
        self._leases.record_contact(parse_client_name(holder), now_ns)

    def _check_ordinary(self, path: str) -> None:
        tree = self._context.state.namespace
        if tree.is_sealed(path):
            raise NamespaceError(f"{path} is sealed", "sealed")
        if tree.get_kind(path):
            raise NamespaceError(f"{path} is a {tree.get_kind(path)} file: only its own writer adds to it", "kind")

    # The tree

    def _check_free(self, path: str) -> None:
        """Raises :class:`NamespaceError` unless a client can make this file or directory."""
        if f"{path}/".startswith(DELETED_DIRECTORY):
            raise NamespaceError(f"{DELETED_DIRECTORY} is for deleted files alone")
        tree = self._context.state.namespace
        if path.endswith("/"):
            tree.check_directory_free(path)
        else:
            tree.check_free(path)

    def is_done(self, token: str) -> bool:
        """Return whether the request with this idempotency token has already been applied."""
        return bool(token) and self._context.state.retries.knows(token)

    def list_directory(self, ticket: int, request: ListDirectory) -> list[Effect]:
        """Names in a directory; deleted files are not shown."""
        names = self._context.state.namespace.list_names(request.path)
        if request.path == "/":
            names = tuple([name for name in names if f"/{name}" != DELETED_DIRECTORY])
        return [Reply(ticket, DirectoryListed(names))]

    def locate(self, ticket: int, request: Locate, now_ns: int) -> list[Effect]:
        """Reply with the locations of a file's chunks, including temporary copies of hot chunks."""
        chunks = self._context.state.namespace.list_chunks(request.path)
        table = self._context.state.chunks
        lengths = self._context.state.namespace.list_lengths(request.path, table.lengths)
        wanted = slice(request.first, request.first + request.count)
        requested = chunks[wanted]
        versions, sealed = table.versions[requested].tolist(), table.sealed[requested].tolist()
        columns = requested, versions, lengths[wanted], self._context.list_replicas_of(requested), sealed
        places = tuple(
            [
                ChunkPlace(chunk, version, length_bytes, servers + self._hot.list_servers(chunk, now_ns), bool(is_sealed))
                for chunk, version, length_bytes, servers, is_sealed in zip(*columns, strict=True)
            ]
        )
        if self._context.stripes is not None:
            places = self._attach_stripes(places, self._context.stripes)
        has_blocks = self._context.state.namespace.get_kind(request.path) == "random access"
        return [Reply(ticket, Located(sum(lengths), len(chunks), places, has_blocks))]

    def _attach_stripes(self, places: tuple[ChunkPlace, ...], stripes: StripeLocations) -> tuple[ChunkPlace, ...]:
        is_coded = self._context.state.chunks.is_coded
        numbers = {place.chunk: stripes.table.place_of(place.chunk)[0] for place in places if is_coded(place.chunk)}
        located = {number: stripes.place(number) for number in dict.fromkeys(numbers.values())}
        if self._context.config.client.via_primary:
            for number, stripe in located.items():
                located[number] = replace(stripe, primary_piece=self._context.repair.groups.find_primary_piece(number))
        return tuple(
            [
                replace(place, stripe=located[numbers[place.chunk]]) if place.chunk in numbers else place
                for place in places
            ]
        )


def parse_client_name(holder: str) -> str:
    """Return the client name in ``holder``, without the optional ``~<handle number>`` suffix."""
    return holder.partition("~")[0]
