"""Bugs that a comparison of replicas with each other, or a reader's checksum, would hide; and bugs of trimming."""

from feitian_sim.nuwa.server import NuwaServer
from feitian_sim.pangu.chunkserver.block_replicas import BlockReplicas
from feitian_sim.pangu.chunkserver.cloning import Cloning
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.replica_reads import ReplicaReads
from feitian_sim.pangu.chunkserver.replica_store import ReplicaStore
from feitian_sim.pangu.chunkserver.stripe_coding import StripeCoding
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Mutant

_m = Mutant
_CHUNKS, _BLOCKS, _CODING, _DAMAGE = (f"scenarios/check/{name}.yaml" for name in ("chunks", "blocks", "coding", "damage"))

_CLONES_UNCHECKED = edit(
    ReplicaReads._serve, "elif not stored.sound:", "elif not stored.sound and not request.into_disk:"
)
_SECTORS_IGNORED = edit(
    LocalReplicas.get_stored,
    "= replica.sound and served,",
    "= compute_checksum(replica.extents) == replica.crc and served,",
)
_BLOCKS_UNCHECKED = edit(BlockReplicas._read, "not self._are_sound(request.chunk, blocks)", "False")
_CLONE_REVERSED = edit(
    Cloning._on_synced, "pulled.extents, pulled.crc)", "pulled.extents[::-1], compute_checksum(pulled.extents[::-1]))"
)
_PADDED = edit(
    ReplicaStore.extend,
    "    own = self._own.get(chunk)\n",
    "    own = self._own.get(chunk)\n"
    "    if extents[-1].offset_bytes:\n"
    "        extents, checksums = (*extents, Extent('padding', 0, 0, 0)), ()\n",
)
_CODED_REVERSED = edit(
    StripeCoding._send, "stripe.lengths[piece]) for piece, extents", "stripe.lengths[piece])[::-1] for piece, extents"
)
_FLUSH_NOT_SYNCED = edit(
    BlockReplicas._serve_flush,
    "if found is not None:",
    "if found is not None and len(found.recent) == 1:\n        call.reply(BlocksTaken())\n    elif found is not None:",
)

_ENOUGH = "enough = context.count_missing(fresh) <= 0"
_ITSELF_COUNTED = edit(ReplicaTracker.on_chunk_report, _ENOUGH, "enough = context.count_missing(fresh) <= 1")
_DEAD_COUNTED = edit(
    ReplicaTracker.on_chunk_report,
    _ENOUGH,
    "silent = sum(np.isin(fresh, held) for one, held in self._absent_on.items() if one != server)\n"
    "    enough = context.count_missing(fresh) <= silent",
)
_CLONES_COUNTED = edit(
    ReplicaTracker.on_chunk_report,
    _ENOUGH,
    "enough = context.count_missing(fresh) <= [context.repair.slots.running.get(one) is not None for one in fresh.tolist()]",
)
_DAMAGED_COUNTED = edit(
    ReplicaTracker.on_chunk_report,
    _ENOUGH,
    "enough = context.count_missing(fresh) <= [len(self._damaged.get(one, ())) for one in fresh.tolist()]",
)
_ASIDE_REPORTED = edit(LocalReplicas.list_holdings, "if self._quarantined:", "if False:")
_ASIDE_SERVED = edit(LocalReplicas.get_stored, "served = chunk not in self._quarantined", "served = True")
_VALUE_CUT = edit(
    NuwaServer._take_write,
    "    command = Command(",
    "    if request.sequence % 3 == 0 and getattr(request.change, 'value', b''):\n"
    "        from dataclasses import replace\n"
    "        request = replace(request, change=replace(request.change, value=request.change.value[:-1]))\n"
    "    command = Command(",
)

MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-346", "the source of a clone leaves the checksum to the target", "generic", ("PG22",), _CLONES_UNCHECKED, _DAMAGE),
    _m("OWN-347", "bytes under a sector error are served if they match the checksum", "generic", ("PG22",), _SECTORS_IGNORED, _DAMAGE),
    _m("OWN-348", "a server leaves the checksums of blocks to the reader", "generic", ("PG22",), _BLOCKS_UNCHECKED, _BLOCKS, "disks"),
    _m("OWN-349", "a clone is stored in reverse order, under a new checksum", "generic", ("PG21",), _CLONE_REVERSED, _CHUNKS),
    _m("OWN-350", "all replicas add the same padding to the rest of a write", "generic", ("PG21",), _PADDED, _CHUNKS),
    _m("OWN-351", "pieces and parities agree on records in reverse order", "generic", ("PG21",), _CODED_REVERSED, _CODING),
    _m("OWN-352", "a flush of a single block is acknowledged without a sync", "generic", ("PG23",), _FLUSH_NOT_SYNCED, _BLOCKS),
    _m("OWN-353", "a returning replica counts itself among those that are left", "generic", ("PG10",), _ITSELF_COUNTED, _CHUNKS),
    _m("OWN-354", "trimming counts the replicas of dead servers", "generic", ("PG10",), _DEAD_COUNTED, _DAMAGE),
    _m("OWN-355", "trimming counts clones that are under way", "generic", ("PG10",), _CLONES_COUNTED, _CHUNKS),
    _m("OWN-357", "trimming counts replicas that were reported damaged", "generic", ("PG10",), _DAMAGED_COUNTED, _DAMAGE),
    _m("OWN-358", "a server that registers reports the replicas that it has set aside", "generic", ("PG22",), _ASIDE_REPORTED, _DAMAGE),
    _m("OWN-359", "a replica that was set aside is served when it reads right again", "generic", ("PG22",), _ASIDE_SERVED, _DAMAGE),
    _m("OWN-329", "all members of a log agree on a value that lacks its last byte", "generic", ("NW19",), _VALUE_CUT),
)  # fmt: skip
