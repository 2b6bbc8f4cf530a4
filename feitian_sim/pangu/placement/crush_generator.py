"""Generates the CRUSH map and rule that an operator would write for a cluster and a spread rule.

The tree has zones, racks and hosts, and power domains if the rule limits them. A disk's weight is its capacity. A limit
of one piece becomes one step, such as ``chooseleaf firstn 0 type rack``. A higher limit becomes a step of its own: with
``{rack: 2}``, six pieces go to three racks, and to two hosts in each.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

import numpy as np

from feitian_sim.pangu.crush.algorithm import Ints, Mask
from feitian_sim.pangu.crush.crush_map import DEVICE, Bucket, CrushMap, Operation, Step
from feitian_sim.pangu.crush.upmaps import Constraints
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.rule import LEVELS, SpreadRule, get_domains

ROOT_ID = -1
#: The type of a bucket that holds a part of a failure domain (:func:`split_domains`).
PART = "part"
#: Tries within the chosen host for a piece of a stripe. Source: Ceph, the rule that it creates for an erasure code.
_CODE_LEAF_TRIES = 5
_TYPES = (*LEVELS, PART)


class Choice(NamedTuple):
    """A step that chooses ``number`` domains of ``level`` within each domain of the step before."""

    level: str
    number: int


def find_choices(rule: SpreadRule, view: ClusterView, servers: Mask, width: int) -> list[Choice] | None:
    """Return steps that keep ``rule`` and leave no gap, whichever domains of ``servers`` they draw; None if none do.

    Each domain gets as many pieces as its limit allows, or else the largest number that works. The inner steps of a rule
    that the user has not stated must leave a domain to spare, since CRUSH repairs only within what it has chosen.
    """
    disks = np.flatnonzero(servers[view.disk_list.server])
    limits = {**rule.limits, DEVICE: 1}
    labels = {level: label[disks] for level, label in label_disks(view, list(limits)).items()}
    for choices in _list_choices(list(limits.items()), width, is_first=True):
        parents = np.zeros(len(disks), dtype=np.int64)
        has_room = True
        for depth, choice in enumerate(choices):
            firsts = np.unique(labels[choice.level], return_index=True)[1]
            child_counts = np.unique(parents[firsts], return_counts=True)[1]
            has_room &= bool(len(disks) and child_counts.min() >= choice.number + (rule.even and depth > 0))
            parents = labels[choice.level]
        if has_room:
            return choices
    return None


def _list_choices(limits: list[tuple[str, int]], pieces: int, *, is_first: bool) -> Iterator[list[Choice]]:
    """Yield the steps that place so many ``pieces`` within the ``limits``, the most pieces in a domain first."""
    (level, limit), *inner = limits
    if inner and limit >= pieces and limit > 1:
        yield from _list_choices(inner, pieces, is_first=is_first)
    for quota in range(min(limit, max(1, pieces - 1)), 0, -1):
        # Only the last positions of a whole group can be left undrawn.
        if is_first or pieces % quota == 0:
            choice = Choice(level, -(-pieces // quota))
            for rest in _list_choices(inner, quota, is_first=False) if quota > 1 else [[]]:
                yield [choice, *rest]


def create_rule(choices: list[Choice], *, is_code: bool, tries: int, root: int = ROOT_ID) -> tuple[Step, ...]:
    """Return the rule that makes these ``choices`` below ``root``, with so many ``tries`` for each."""
    outer: Operation = "choose_indep" if is_code else "choose_firstn"
    last: Operation = "chooseleaf_indep" if is_code else "chooseleaf_firstn"
    return (
        Step("set_chooseleaf_tries", _CODE_LEAF_TRIES if is_code else 1),
        Step("set_choose_tries", tries),
        Step("take", root),
        *(Step(outer, choice.number, choice.level) for choice in choices[:-1]),
        Step(outer if choices[-1].level == DEVICE else last, choices[-1].number, choices[-1].level),
        Step("emit"),
    )


def label_disks(view: ClusterView, levels: list[str]) -> dict[str, Ints]:
    """Return the domain of each disk at each of the ``levels``, among which may be that of the disks themselves."""
    server = view.disk_list.server
    return {
        level: np.arange(len(server)) if level == DEVICE else get_domains(view, level)[server].astype(np.int64)
        for level in levels
    }


def split_domains(rule: SpreadRule, view: ClusterView, order: Ints) -> Ints:
    """Return a part for each disk, such that one piece in each of any parts keeps ``rule``.

    A domain with a limit of n is split into n parts, which its contents join in turn, in the ``order`` of the disks. So
    one step can keep limits for which the domains are too unequal or too small to have steps of their own.
    """
    parts = list(range(len(order)))
    for level, labels in reversed(label_disks(view, list(rule.limits)).items()):
        counts: Counter[int] = Counter()
        merged: dict[int, int] = {}
        for part, domain in zip(parts, labels[order].tolist(), strict=True):
            if part not in merged:
                merged[part] = domain * rule.limits[level] + counts[domain] % rule.limits[level]
                counts[domain] += 1
        parts = [merged[part] for part in parts]
    by_disk = np.zeros(len(view.disk_list.server), dtype=np.int64)
    by_disk[order] = parts
    return by_disk


def extend_parts(rule: SpreadRule, view: ClusterView, order: Ints, known: Ints) -> Ints:
    """Return parts as :func:`split_domains` does, in which each disk keeps its ``known`` part if ``rule`` allows it.

    Any other disk (-1) starts a part or, if one of its domains has enough, joins the smallest part of that domain. If
    that leaves fewer parts than the domains can have, they are split again.
    """
    labels = {level: label.tolist() for level, label in label_disks(view, list(rule.limits)).items()}
    parts_in: defaultdict[tuple[str, int], set[int]] = defaultdict(set)
    sizes: Counter[int] = Counter()
    parts = known.copy()
    for disk in order.tolist():
        domains = [(level, label[disk]) for level, label in labels.items()]
        full = [parts_in[domain] for domain in domains if len(parts_in[domain]) >= rule.limits[domain[0]]]
        if full and parts[disk] not in full[-1]:
            parts[disk] = min(sorted(full[-1]), key=sizes.__getitem__)
        elif parts[disk] < 0:
            parts[disk] = parts.max() + 1
        part = int(parts[disk])
        sizes[part] += 1
        for domain in domains:
            parts_in[domain].add(part)
    fresh = split_domains(rule, view, order)
    return parts if len(sizes) >= len(np.unique(fresh)) else fresh


def list_constraints(rule: SpreadRule, view: ClusterView) -> Constraints:
    """Return the limits of ``rule`` as constraints for upmaps."""
    labels = np.stack(list(label_disks(view, list(rule.limits)).values()))
    limits = np.repeat(list(rule.limits.values()), labels.shape[1]).reshape(labels.shape)
    return Constraints(domains=labels, limits=limits, scopes=np.zeros(labels.shape[1], dtype=np.int64))


def create_map(labels: Mapping[str, Ints], weights: Ints, order: Ints) -> CrushMap:
    """Return the tree with a level for each of the ``labels`` of the disks, the outermost first.

    Disks and buckets get their ids in the ``order`` of all disks, so appending disks to it changes no id.
    """
    contents: dict[int, dict[int, int]] = {ROOT_ID: {}}
    buckets = {ROOT_ID: Bucket("root", contents[ROOT_ID])}
    ids: dict[tuple[int, int], int] = {}
    counts: Counter[str] = Counter()
    paths = zip(*(by_disk[order].tolist() for by_disk in labels.values()), strict=True)
    for device_id, (path, weight) in enumerate(zip(paths, weights[order].tolist(), strict=True)):
        parent = ROOT_ID
        for level, label in zip(labels, path, strict=True):
            if (parent, label) not in ids:
                bucket_id = ROOT_ID - 1 - counts[level] * len(_TYPES) - _TYPES.index(level)
                counts[level] += 1
                ids[parent, label] = bucket_id
                contents[bucket_id] = {}
                buckets[bucket_id] = Bucket(level, contents[bucket_id])
            child = ids[parent, label]
            contents[parent][child] = contents[parent].get(child, 0) + weight
            parent = child
        contents[parent][device_id] = weight
    return CrushMap(buckets=buckets, device_ids=tuple(np.argsort(order).tolist()))
