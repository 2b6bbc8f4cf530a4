"""Bugs in Pangu's random access files, of kinds that replicated block stores have had."""

from dataclasses import replace
from typing import Any

from feitian_sim.pangu.chunkserver.block_replicas import BlockReplicas, _OpenReplica
from feitian_sim.pangu.client.block_chunk import BlockChunk
from feitian_sim.pangu.content.blocks import Block, BlockTable
from feitian_sim.pangu.master.block_requests import BlockRequests
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.messages.blocks import BlocksTaken, FlushBlocks, OpenChunk
from tests.tools.mutants.mutant import Hit, Mutant, Patch

_m = Mutant
_BLOCKS = "scenarios/check/blocks.yaml"
_served = BlockReplicas._find_or_reject
_find_open = BlockReplicas._find_open
_failures = BlockChunk._find_failures


def any_version(patch: Patch, hit: Hit) -> None:
    """Replicas serve clients of an older version."""

    def find_any(self: BlockReplicas, chunk: int, version: int, reply: Any) -> Any:
        replica = self._open.get(chunk)
        if replica is not None and replica.version != version:
            hit()
            return replica
        return _find_open(self, chunk, version, reply)

    patch.setattr(BlockReplicas, "_find_open", find_any)


def _serves_after_a_restart(patch: Patch, hit: Hit) -> None:
    def find_or_open(self: BlockReplicas, chunk: int, version: int, reply: Any) -> Any:
        replica = self._replicas.store.get(chunk)
        if chunk not in self._open and replica is not None and replica.version == version:
            hit()
            disk = self._replicas.machine.disks[replica.disk]
            self._settle(disk)
            self._open[chunk] = _OpenReplica(replica.version, disk, replica.length_bytes, replica.blocks)  # type: ignore[arg-type]
        return _find_open(self, chunk, version, reply)

    patch.setattr(BlockReplicas, "_find_open", find_or_open)


def _last_to_come_wins(patch: Patch, hit: Hit) -> None:
    def put(self: BlockTable, place: int, block: Block) -> None:
        old = self._blocks.get(place)
        if old is not None and old.number > block.number:
            hit()
        self._blocks[place] = block

    patch.setattr(BlockTable, "put", put)


def _flushed_before_the_sync(patch: Patch, hit: Hit) -> None:
    def serve_flush(self: BlockReplicas, call: Any) -> None:
        if self._find_or_reject(call) is not None:
            hit()
            call.reply(BlocksTaken())

    patch.setattr(BlockReplicas, "_serve_flush", serve_flush)


def _nothing_is_sent_again(patch: Patch, hit: Hit) -> None:
    change = BlockChunk._change

    def changed(self: BlockChunk, failed: Any, retry: Any) -> Any:
        kept, self._unflushed = self._unflushed, {}
        if kept:
            hit()
        yield from change(self, failed, retry)
        self._unflushed = kept | self._unflushed

    patch.setattr(BlockChunk, "_change", changed)


def _not_compared(patch: Patch, hit: Hit) -> None:
    equalise = BlockChunk._equalise

    def trusting(self: BlockChunk, opened: OpenChunk, reported: Any) -> Any:
        if len({reply.numbers for reply in reported.values()}) > 1:
            hit()
        # Whatever the first replica has is taken for the newest.
        yield from equalise(self, opened, dict(list(reported.items())[:1]))

    patch.setattr(BlockChunk, "_equalise", trusting)


def _two_of_three(patch: Patch, hit: Hit) -> None:
    def failures(self: BlockChunk, replies: Any, expected: type) -> Any:
        taken = sum(isinstance(reply, expected) for reply in replies.values())
        if expected is BlocksTaken and len(replies) // 2 < taken < len(replies):
            hit()
            return None
        return _failures(self, replies, expected)

    patch.setattr(BlockChunk, "_find_failures", failures)


def _read_before_it_is_whole(patch: Patch, hit: Hit) -> None:
    reported = BlockRequests._describe_chunk

    def early(self: BlockRequests, chunk: int) -> Any:
        opened = reported(self, chunk)
        if isinstance(opened, OpenChunk) and opened.joining:
            hit()
            return replace(opened, servers=opened.joining + opened.servers, joining=())
        return opened

    def served(self: BlockReplicas, call: Any) -> Any:
        found = _served(self, call)
        if found is not None and found.is_joining and not isinstance(call.message, FlushBlocks):
            return replace(found, is_joining=False)
        return found

    patch.setattr(BlockRequests, "_describe_chunk", early)
    patch.setattr(BlockReplicas, "_find_or_reject", served)


def _anybody_continues(patch: Patch, hit: Hit) -> None:
    check_holder = FileRequests.check_holder

    def checked(self: FileRequests, path: str, holder: str, now_ns: int) -> None:
        try:
            check_holder(self, path, holder, now_ns)
        except NamespaceError as error:
            if error.code != "fenced":
                raise
            hit()

    patch.setattr(FileRequests, "check_holder", checked)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-220", "a replica serves clients of an older version", "GFS, sec. 3.1", ("PG14", "PG23"), any_version, _BLOCKS),
    _m("OWN-221", "a replica that has restarted serves at once", "RFC 1813, sec. 3.3.21", ("PG14", "PG23"),
       _serves_after_a_restart, _BLOCKS, "crash-heavy"),
    _m("OWN-222", "a block that is copied replaces a newer one", "generic", ("PG14", "PG23"), _last_to_come_wins, _BLOCKS),
    _m("OWN-223", "a flush is acknowledged before the sync", "generic", ("PG14", "PG23"), _flushed_before_the_sync, _BLOCKS,
       "crash-heavy"),
    _m("OWN-224", "a client forgets what a replica has forgotten", "RFC 1813, sec. 3.3.21", ("PG14", "PG23"),
       _nothing_is_sent_again, _BLOCKS, "crash-heavy"),
    _m("OWN-225", "a client that takes a file over asks one replica for all", "generic", ("PG14", "PG23"), _not_compared,
       _BLOCKS),
    _m("OWN-226", "a write is acknowledged by two replicas of three, and the third goes on", "generic", ("PG14", "PG23"),
       _two_of_three, _BLOCKS),
    _m("OWN-227", "a new replica is read before it is whole", "generic", ("PG14", "PG23"), _read_before_it_is_whole, _BLOCKS,
       "crash-heavy"),
    _m("OWN-228", "a client that has lost a file learns the new versions of its chunks", "generic", ("PG14", "PG23"),
       _anybody_continues, _BLOCKS),
)  # fmt: skip
