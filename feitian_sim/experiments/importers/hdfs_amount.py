"""The amount of data that an HDFS cluster has once its repairs and decommissionings are complete."""

from collections.abc import Sequence
from dataclasses import dataclass

from feitian_sim.experiments.importers.hdfs_report import (
    LOW_REDUNDANCY,
    PENDING_DELETION,
    SAFE_MODE,
    UNDER_REPLICATED,
    Block,
    sum_counts,
)
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import describe_one_piece_each, format_decimal_size
from feitian_sim.experiments.importers.present import NEGLIGIBLE_RATIO
from feitian_sim.pangu.redundancy import Redundancy

#: The default of ``dfs.blocksize``.
_BLOCK_BYTES = 128 << 20
#: Nodes whose fills differ by at most this share count as equally full.
_LEVEL_RATIO = 0.02
_REMEDY = "Set pangu.dataset.bytes to the real amount, which `hdfs dfs -du -s /` lists first."


@dataclass(frozen=True, kw_only=True)
class Data:
    """The bytes of all replicas of the healed cluster, and what the screen says about them."""

    raw_bytes: float
    sentences: tuple[str, ...] = ()
    #: False for a bound or an estimate.
    is_known: bool = True


def _count_short_blocks(summaries: Sequence[Block]) -> int | None:
    """Return the blocks and block groups that lack a replica and can be healed; None if a summary does not say."""
    if not all(summary[UNDER_REPLICATED] for summary in summaries):
        return None
    count = sum(
        max(0, summary[short].read_integer(0) - summary[lost].read_integer(0))
        for summary in summaries
        for short, lost in ((UNDER_REPLICATED, "Missing blocks"), (LOW_REDUNDANCY, "Missing block groups"))
    )
    # A name node that is starting counts none until it leaves safe mode.
    return None if not count and any(summary[SAFE_MODE] for summary in summaries) else count


def count_data(
    result: Imported, summaries: Sequence[Block], nodes: Sequence[Block], block_bytes: int, scheme: Redundancy
) -> Data:
    """Return the data of the healed cluster. ``block_bytes`` is the mean size of a block, or 0 if it is unknown.

    A node that is being decommissioned keeps the blocks that have been copied, and a dead one may list them too. Only
    the summary's count of under-replicated blocks shows what is left, and it does not say how many replicas each lacks.
    """
    members = [node for node in nodes if node.state != "decommissioned"]
    reporting = [node for node in members if not node.is_dead and node.capacity_bytes]
    leaving = [node for node in reporting if node.state == "decommission in progress"]
    # HDFS does not replace the replicas of nodes in maintenance, but the scenario does not have these nodes.
    staying = [node for node in reporting if node.state != "decommission in progress"]
    staying_bytes = sum(node.used_bytes for node in staying)
    leaving_bytes = sum(node.used_bytes for node in leaving)
    mean_bytes = staying_bytes / len(staying)
    absent = [node for node in members if node.is_dead or not node.capacity_bytes]
    short_blocks = _count_short_blocks(summaries)
    if surplus_bytes := min(staying_bytes, block_bytes * (sum_counts(summaries, PENDING_DELETION) or 0)):
        result.read.append(f"Replicas of {format_decimal_size(surplus_bytes)} wait to be deleted, and do not count.")
    stored_bytes = staying_bytes - surplus_bytes
    if short_blocks == 0:
        # The replicas of a node that died long ago have been replaced.
        absent = [node for node in absent if not node.is_dead]
        if not (absent or leaving) and len(staying) >= scheme.width:
            return Data(raw_bytes=stored_bytes)
    # A node has at most one replica or shard of each block.
    fullest = max(reporting, key=lambda node: node.used_bytes)
    full_bytes = scheme.width * fullest.used_bytes
    if len(members) == scheme.width:
        if full_bytes <= (1 + NEGLIGIBLE_RATIO) * stored_bytes:
            return Data(raw_bytes=stored_bytes)
        return Data(
            raw_bytes=full_bytes, sentences=(describe_one_piece_each("datanode", fullest.name, full_bytes, scheme),)
        )
    counted_bytes = (short_blocks or 0) * block_bytes
    # The leaving nodes had no surplus replicas, so they hold at most all the data.
    min_bytes = max(stored_bytes + counted_bytes, full_bytes - scheme.width * surplus_bytes, leaving_bytes)
    if leaving and not absent:
        uncopied_bytes = leaving_bytes
        if short_blocks:
            # A block lacks at most one replica for each leaving node.
            lacking_bytes = min(scheme.width, len(leaving)) * short_blocks * (block_bytes or _BLOCK_BYTES)
            uncopied_bytes = min(leaving_bytes, lacking_bytes)
        # There are at least as many blocks as under-replicated ones.
        min_bytes = max(min_bytes, min(scheme.width * counted_bytes, stored_bytes + uncopied_bytes))
        bounds = min_bytes, stored_bytes + uncopied_bytes
        has_short_blocks = None if short_blocks is None else short_blocks > 0
        if data := _count_decommissioning(
            staying, leaving, stored_bytes, bounds, scheme, has_short_blocks=has_short_blocks
        ):
            return data
    if counted_bytes:
        result.assumed.append(
            f"Each of {short_blocks:,} under-replicated blocks lacks at least one replica of "
            f"{format_decimal_size(block_bytes)}."
        )
    # The estimate if nothing has been copied from the nodes that are absent or leaving.
    absent_bytes = sum(node.used_bytes or mean_bytes for node in absent)
    if short_blocks:
        short_bytes = short_blocks * max(1, scheme.width - scheme.data_count) * (block_bytes or _BLOCK_BYTES)
        absent_bytes = min(absent_bytes, short_bytes) if absent or leaving else short_bytes
    max_bytes = stored_bytes + leaving_bytes + absent_bytes
    if max(max_bytes, min_bytes) <= (1 + NEGLIGIBLE_RATIO) * stored_bytes:
        return Data(raw_bytes=min_bytes)
    if leaving and not counted_bytes:
        uncopied_bytes = min(leaving_bytes, short_blocks * _BLOCK_BYTES) if short_blocks else leaving_bytes
        raw_bytes = max(min_bytes, stored_bytes + uncopied_bytes)
        sentence = (
            f"The amount of data, {format_decimal_size(raw_bytes * scheme.data_share_ratio)}, is an "
            "estimate: the datanodes that are "
            f"being decommissioned count with {format_decimal_size(uncopied_bytes)} of their listed "
            f"{format_decimal_size(leaving_bytes)}, but the "
            "report does not say how many bytes have been copied. The amount is at least "
            f"{format_decimal_size(min_bytes * scheme.data_share_ratio)}."
        )
        return Data(raw_bytes=raw_bytes, sentences=(sentence, _REMEDY), is_known=False)
    if counted_bytes:
        cause = "it includes one more replica of each under-replicated block, and a block may lack several"
    else:
        cause = "the report does not give the bytes of the missing replicas"
    sentences = [
        f"The amount of data, {format_decimal_size(min_bytes * scheme.data_share_ratio)}, is a lower bound: {cause}."
    ]
    if max_bytes > (1 + NEGLIGIBLE_RATIO) * min_bytes:
        sentences.append(f"The amount may be up to about {format_decimal_size(max_bytes * scheme.data_share_ratio)}.")
    return Data(raw_bytes=min_bytes, sentences=(*sentences, _REMEDY), is_known=False)


def _count_decommissioning(
    staying: Sequence[Block],
    leaving: Sequence[Block],
    stored_bytes: float,
    bounds: tuple[float, float],
    scheme: Redundancy,
    *,
    has_short_blocks: bool | None,
) -> Data | None:
    """Return the data if the ``bounds`` of its raw bytes meet, or the nodes show what has been copied; otherwise None.

    ``has_short_blocks``: whether the report counts under-replicated blocks, or None if it does not say.
    """
    min_bytes, max_bytes = bounds
    if abs(max_bytes - min_bytes) <= NEGLIGIBLE_RATIO * min_bytes:
        return Data(raw_bytes=min_bytes)
    if (copies := _read_copies(staying, leaving)) is None:
        return None
    uncopied_bytes = sum(node.used_bytes for node in leaving) - copies.copied_bytes
    raw_bytes = stored_bytes + uncopied_bytes
    if not (1 - NEGLIGIBLE_RATIO) * min_bytes <= raw_bytes <= (1 + NEGLIGIBLE_RATIO) * max_bytes:
        return None
    # Without under-replicated blocks, the copying is complete or has not begun, and only the former shows in the fills.
    if has_short_blocks is False and (uncopied_bytes > NEGLIGIBLE_RATIO * raw_bytes or copies.has_old_and_new):
        return None
    raw_bytes = max(min_bytes, min(max_bytes, raw_bytes))
    if copies.is_certain:
        return Data(raw_bytes=raw_bytes)
    data, least, most = (format_decimal_size(raw * scheme.data_share_ratio) for raw in (raw_bytes, *bounds))
    sentence = (
        f"The amount of data is {data} if the emptier datanodes in service are new, and have only what has been copied "
        f"from those that are being decommissioned. Otherwise it is between {least} and {most}."
    )
    return Data(raw_bytes=raw_bytes, sentences=(sentence, _REMEDY), is_known=False)


@dataclass(frozen=True, kw_only=True)
class _Copies:
    """What the nodes in service have received from those that are leaving."""

    copied_bytes: float
    #: False if it includes the bytes of nodes that are only presumed to have been empty.
    is_certain: bool = True
    has_old_and_new: bool = False


def _read_copies(staying: Sequence[Block], leaving: Sequence[Block]) -> _Copies | None:
    """Return what the fills show of the copying; None if they are too uneven.

    The leaving nodes keep their blocks, so they show how full the old nodes were. An old node has received what it has
    beyond that, and an emptier, new one all that it has.
    """
    min_ratio = (1 - _LEVEL_RATIO) * min(map(_compute_fill, leaving))
    old = [node for node in staying if _compute_fill(node) >= min_ratio]
    new_bytes = sum(node.used_bytes for node in staying if _compute_fill(node) < min_ratio)
    leaving_bytes = sum(node.used_bytes for node in leaving)
    negligible_bytes = NEGLIGIBLE_RATIO * (leaving_bytes + sum(node.used_bytes for node in staying))
    if not old or (_is_level(leaving) and _is_level(old)):
        fill_ratio = leaving_bytes / sum(node.capacity_bytes for node in leaving)
        excess_bytes = max(0.0, sum(node.used_bytes - fill_ratio * node.capacity_bytes for node in old))
        return _Copies(
            copied_bytes=new_bytes + excess_bytes,
            is_certain=new_bytes <= negligible_bytes,
            has_old_and_new=0 < len(old) < len(staying),
        )
    # HDFS draws the target of a copy at random, so no node in service stays empty for long.
    emptiest_bytes = min((node.used_bytes for node in staying if not node.state), default=negligible_bytes)
    copied_bytes = len(staying) * emptiest_bytes
    return _Copies(copied_bytes=copied_bytes) if copied_bytes < negligible_bytes else None


def _compute_fill(node: Block) -> float:
    return node.used_bytes / node.capacity_bytes


def _is_level(nodes: Sequence[Block]) -> bool:
    fills = list(map(_compute_fill, nodes))
    return min(fills) >= (1 - _LEVEL_RATIO) * max(fills)
