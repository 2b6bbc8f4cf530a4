"""Runs a CRUSH rule on a tree of straw2 buckets, with the tunables of Ceph since Jewel.

A *node* is a device (its number, from 0) or a bucket (the complement ``~n`` of its number). Hashes take the ids of the
map, not these numbers. The logarithm is computed, where Ceph interpolates a table, so near-ties may be decided
differently: at least 99 % of the groups have the disks that ``crushtool`` gives.

Sources: Weil et al., SC 2006, algorithm 1; "CRUSH Maps" in the Ceph documentation; Jenkins's hash of 1996.
"""

from functools import cache
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.jit.compiled import compiled, inlined, mix_word, unsigned, vectorized
from feitian_sim.kernel.portable_math import logs

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]
Disks = npt.NDArray[np.int32]

#: The type of a device, and the reweight of one that accepts every group.
DEVICE_TYPE = 0
FULL_REWEIGHT = 1 << 16
#: The operations of a rule.
TAKE, CHOOSE_FIRSTN, CHOOSE_INDEP, EMIT = range(4)
#: The columns of a step. For ``TAKE``, the argument is a node, and otherwise the number of items to choose.
#: ``LEAF_TRIES`` is 0 for a step that does not continue from each item to a device.
OPERATION, ARGUMENT, TYPE, TRIES, LEAF_TRIES = range(5)
#: The hashes that are computed at once.
LANES = 8

_NO_NODE = 1 << 40
_HALF_WORD = 0xFFFF
_SEED = 1315423911
_FIRST_SALT = 231232
_SECOND_SALT = 1232
#: Microseconds to hash one item when interpreted.
_HASH_US = 12


class Tree(NamedTuple):
    """Buckets and their items of positive weight. A bucket comes after all buckets that it contains."""

    #: By bucket: its type, and its first item. The latter has one more element, for the end.
    types: Ints
    starts: Ints
    #: By item: its id as an unsigned word, its node, and the reciprocal of its weight. ``LANES`` more ids follow.
    item_ids: npt.NDArray[np.uint32]
    item_nodes: Ints
    inverse_weights: Floats
    device_ids: Ints


class _Workspace(NamedTuple):
    logarithms: Floats
    hashes: npt.NDArray[np.uint32]
    #: By device, from 0 (out) to ``FULL_REWEIGHT``.
    reweights: Ints
    #: By step and bucket: the items that the step can choose below it. No further attempt succeeds once it has them all.
    candidate_counts: Ints
    #: By bucket: the devices below it that are in.
    device_counts: Ints
    #: The input of a step, the items that it has chosen, and their devices.
    working: Ints
    items: Ints
    leaves: Ints


def map_inputs(tree: Tree, steps: Ints, reweights: Ints, inputs: Ints, width: int) -> Disks:
    """Return the devices of each of the 32-bit ``inputs``: int32[inputs, width], with -1 where the rule finds none.

    ``steps``: int64[steps, 5], with the columns ``OPERATION`` to ``LEAF_TRIES``. ``reweights``: of each device.
    """
    workspace = _Workspace(
        logarithms=_tabulate_logarithms(),
        hashes=np.zeros(int(np.diff(tree.starts).max(initial=0)) + LANES, dtype=np.uint32),
        reweights=np.ascontiguousarray(reweights, dtype=np.int64),
        candidate_counts=np.zeros((len(steps), len(tree.types)), dtype=np.int64),
        device_counts=np.zeros(len(tree.types), dtype=np.int64),
        working=np.zeros(width, dtype=np.int64),
        items=np.zeros(width, dtype=np.int64),
        leaves=np.zeros(width, dtype=np.int64),
    )
    devices = np.full((len(inputs), width), -1, dtype=np.int32)
    _run_rule(tree, steps, workspace, np.ascontiguousarray(inputs, dtype=np.int64), devices)
    return devices


@cache
def _tabulate_logarithms() -> Floats:
    return logs(np.arange(1, _HALF_WORD + 2, dtype=np.float64) / (_HALF_WORD + 1))


@inlined
def _mix_round(a: Any, b: Any, c: Any, first: int, second: int, third: int) -> tuple[Any, Any, Any]:
    a = mix_word(a, b, c, 0, first)
    b = mix_word(b, c, a, second, 0)
    c = mix_word(c, a, b, 0, third)
    return a, b, c


@inlined
def _mix(a: Any, b: Any, c: Any) -> tuple[Any, Any, Any]:
    a, b, c = _mix_round(a, b, c, 13, 8, 13)
    a, b, c = _mix_round(a, b, c, 12, 16, 5)
    return _mix_round(a, b, c, 3, 10, 15)


def hash_pair(a: Any, b: Any) -> Any:
    """Return the 32-bit hash of two unsigned words. Takes integers or int64 arrays."""
    a, b, state = _mix(a, b, _SEED ^ a ^ b)
    _, _, state = _mix(_FIRST_SALT, a, state)
    return _mix(b, _SECOND_SALT, state)[2]


@inlined
def _hash_triple(a: int, b: int, c: int) -> Any:
    a, b, state = _mix(a, b, _SEED ^ a ^ b ^ c)
    c, first_salt, state = _mix(c, _FIRST_SALT, state)
    second_salt, _, state = _mix(_SECOND_SALT, a, state)
    _, _, state = _mix(b, first_salt, state)
    return _mix(second_salt, c, state)[2]


def _draw_item(tree: Tree, workspace: _Workspace, bucket: int, x: int, attempt: int) -> int:
    """Return the node with the longest straw in a bucket, or ``_NO_NODE`` if that is empty."""
    first = tree.starts[bucket]
    count = tree.starts[bucket + 1] - first
    if count < 2:
        return int(tree.item_nodes[first]) if count else _NO_NODE
    hashes = workspace.hashes
    item_ids = tree.item_ids
    # In a loop of their own, the hashes are vectorized. Those beyond the bucket spare it a scalar remainder.
    for item in range((count + LANES - 1) // LANES * LANES if count > LANES // 2 else count):
        hashes[unsigned(item)] = _hash_triple(x, item_ids[unsigned(first + item)], attempt) & _HALF_WORD
    winner = 0
    longest = -np.inf
    for item in range(count):
        straw = workspace.logarithms[hashes[unsigned(item)]] * tree.inverse_weights[unsigned(first + item)]
        if straw > longest:
            winner = item
            longest = straw
    return int(tree.item_nodes[first + winner])


def _descend(tree: Tree, workspace: _Workspace, bucket: int, wanted_type: int, x: int, attempt: int) -> int:
    """Return a node of ``wanted_type`` below a bucket, or ``_NO_NODE`` if the descent meets none."""
    while True:
        node = _draw_item(tree, workspace, bucket, x, attempt)
        if node >= 0:
            return node if wanted_type == DEVICE_TYPE else _NO_NODE
        if tree.types[~node] == wanted_type:
            return node
        bucket = ~node


def _is_accepted(tree: Tree, workspace: _Workspace, device: int, x: int) -> bool:
    reweight = workspace.reweights[device]
    return bool(reweight >= FULL_REWEIGHT or hash_pair(x, tree.device_ids[device]) & _HALF_WORD < reweight)


def _find_leaf(tree: Tree, workspace: _Workspace, node: int, x: int, tries: int, attempt: int, stride: int) -> int:
    """Return what a step emits for a chosen node, or ``_NO_NODE`` if it is rejected.

    That is a bucket itself if there are no ``tries``, and otherwise a device that accepts ``x``.
    """
    if node >= 0:
        return node if _is_accepted(tree, workspace, node, x) else _NO_NODE
    for number in range(tries):
        device = _descend(tree, workspace, ~node, DEVICE_TYPE, x, attempt + stride * number)
        if device != _NO_NODE and _is_accepted(tree, workspace, device, x):
            return device
    return _NO_NODE if tries else node


def _is_chosen(items: Ints, first: int, end: int, node: int) -> bool:
    for position in range(first, end):  # noqa: SIM110 (a compiled loop has no generators)
        if items[position] == node:
            return True
    return False


def _choose_firstn(tree: Tree, steps: Ints, workspace: _Workspace, step: int, bucket: int, x: int, first: int) -> int:
    """Choose one item after the other, from the position ``first`` on and without gaps. Return the next position."""
    limit = min(len(workspace.items), first + workspace.candidate_counts[step, bucket])
    end = first
    for position in range(steps[step, ARGUMENT]):
        if end == limit:
            break
        for attempt in range(position, position + steps[step, TRIES]):
            node = _descend(tree, workspace, bucket, steps[step, TYPE], x, attempt)
            if node == _NO_NODE or _is_chosen(workspace.items, first, end, node):
                continue
            leaf = _find_leaf(tree, workspace, node, x, steps[step, LEAF_TRIES], attempt, 1)
            if leaf != _NO_NODE:
                workspace.items[end] = node
                workspace.leaves[end] = leaf
                end += 1
                break
    return end


def _choose_indep(tree: Tree, steps: Ints, workspace: _Workspace, step: int, bucket: int, x: int, first: int) -> int:
    """Give each open position one attempt in each round, and keep the gaps. Return the next position."""
    count = steps[step, ARGUMENT]
    end = min(len(workspace.items), first + count)
    for place in range(first, end):
        workspace.items[place] = _NO_NODE
        workspace.leaves[place] = _NO_NODE
    open_count = min(end - first, workspace.candidate_counts[step, bucket])
    for round_number in range(steps[step, TRIES]):
        if not open_count:
            break
        for position in range(end - first):
            if workspace.items[first + position] != _NO_NODE:
                continue
            attempt = position + count * round_number
            node = _descend(tree, workspace, bucket, steps[step, TYPE], x, attempt)
            if node == _NO_NODE or _is_chosen(workspace.items, first, end, node):
                continue
            leaf = _find_leaf(tree, workspace, node, x, steps[step, LEAF_TRIES], attempt + position, count)
            if leaf != _NO_NODE:
                workspace.items[first + position] = node
                workspace.leaves[first + position] = leaf
                open_count -= 1
    return int(end)


def _count_candidates(tree: Tree, steps: Ints, workspace: _Workspace) -> None:
    for bucket in range(len(tree.types)):
        for item in range(tree.starts[bucket], tree.starts[bucket + 1]):
            node = tree.item_nodes[item]
            device_count = min(1, workspace.reweights[node]) if node >= 0 else workspace.device_counts[~node]
            workspace.device_counts[bucket] += device_count
            for step in range(len(steps)):
                if steps[step, TYPE] == DEVICE_TYPE:
                    workspace.candidate_counts[step, bucket] += device_count
                elif node < 0 and tree.types[~node] != steps[step, TYPE]:
                    workspace.candidate_counts[step, bucket] += workspace.candidate_counts[step, ~node]
                elif node < 0 and (device_count or not steps[step, LEAF_TRIES]):
                    workspace.candidate_counts[step, bucket] += 1


def _estimate_cost_us(tree: Tree, _steps: Ints, workspace: _Workspace, _inputs: Ints, devices: Disks) -> float:
    """A descent hashes about two of the widest buckets, and a wide group needs several attempts for each piece."""
    attempts: float = devices.size * (1 + devices.shape[1] / 8)
    return _HASH_US * 2 * (len(workspace.hashes) - LANES) * attempts + 3 * len(tree.item_nodes)


@compiled(_estimate_cost_us)
@vectorized
def _run_rule(tree: Tree, steps: Ints, workspace: _Workspace, inputs: Ints, devices: Disks) -> None:
    _count_candidates(tree, steps, workspace)
    working = workspace.working
    for row in range(len(inputs)):
        emitted_count = 0
        working_count = 0
        for step in range(len(steps)):
            operation = steps[step, OPERATION]
            if operation == TAKE:
                working[0] = steps[step, ARGUMENT]
                working_count = 1
            elif operation == EMIT:
                for position in range(min(working_count, len(working) - emitted_count)):
                    devices[row, emitted_count] = working[position] if 0 <= working[position] < _NO_NODE else -1
                    emitted_count += 1
                working_count = 0
            else:
                end = 0
                for position in range(working_count):
                    if working[position] >= 0:
                        continue
                    if operation == CHOOSE_FIRSTN:
                        end = _choose_firstn(tree, steps, workspace, step, ~working[position], inputs[row], end)
                    else:
                        end = _choose_indep(tree, steps, workspace, step, ~working[position], inputs[row], end)
                for position in range(end):
                    working[position] = workspace.leaves[position]
                working_count = end
