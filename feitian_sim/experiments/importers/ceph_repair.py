"""Derives the amount of data from a Ceph tree, which lists used bytes, but not the copies that a repair still lacks.

The rule puts at most one piece of a group into a failure domain. So the data with its redundancy is at least the listed
bytes, and at least the width of the scheme times the bytes of the fullest domain. If there are only as many domains as
pieces, a domain that has lost nothing gives the amount itself.

Ceph deletes a group from its former OSD once the group has moved. So an OSD that is being drained lists what it still
has, and only the groups that are moving at that moment are listed twice.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np
from scipy.optimize import brentq

from feitian_sim.experiments.importers.ceph_layout import GROUPS_PER_DISK, UNKNOWN_SIZE, Disk
from feitian_sim.experiments.importers.crush_rule import Location
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import (
    describe_one_piece_each,
    describe_shared_replicas,
    format_decimal_size,
    format_first_names,
)
from feitian_sim.experiments.importers.present import NEGLIGIBLE_RATIO, DataAmount
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.pangu.crush.algorithm import Floats
from feitian_sim.pangu.redundancy import Redundancy

#: What an OSD without data may list as used. Source: BlueStore reserves 1 GiB (``bluestore_bluefs_min``).
_EMPTY_DISK_BYTES = 2 << 30
#: The largest error of an amount of data that is not called a lower bound.
_MAX_ERROR_RATIO = 0.03
#: The standard deviations by which hashing is taken to scatter the groups of a failure domain.
_MAX_SCATTER = 3.0


@dataclass(frozen=True, kw_only=True)
class _Domain:
    """The OSDs of one failure domain."""

    name: str
    #: Those of the scenario.
    kept: list[Disk]
    #: Those that are up and list data, but are out or have no weight.
    draining: list[Disk]
    #: Those that may have held data, but list no current bytes. The scenario may have restored them.
    unlisted: list[Disk]

    @property
    def kept_bytes(self) -> float:
        return sum(disk.used or 0.0 for disk in self.kept)

    @property
    def listed_bytes(self) -> float:
        return self.kept_bytes + sum(disk.used or 0.0 for disk in self.draining)

    @property
    def unlisted_weight(self) -> float:
        """The weight that the unlisted OSDs had while they were in."""
        return sum(disk.weight * (disk.reweight or 1.0) for disk in self.unlisted)

    @property
    def listed_weight(self) -> float:
        return sum(disk.weight * disk.reweight for disk in self.kept if disk.used or not disk.is_restored)

    @property
    def loses_disks(self) -> bool:
        """Whether the scenario lacks OSDs whose data the others receive."""
        return bool(self.draining or self.unlisted) and not any(disk.is_restored for disk in self.kept)


def heal_tree(
    *,
    listed: Mapping[int, Disk],
    covered: Mapping[int, Location],
    kept: Mapping[int, Disk],
    domain_type: str,
    scheme: Redundancy,
    is_domain_stated: bool,
    result: Imported,
) -> DataAmount:
    """Give the ``kept`` OSDs the bytes and groups that they have yet to receive, and say what is known of the total.

    ``listed`` has the OSDs as the dump lists them, and ``covered`` the locations of all that the rule reaches.
    """
    domains = _list_domains(listed, covered, kept, domain_type)
    listed_bytes = sum(domain.listed_bytes for domain in domains)
    if not listed_bytes:
        return DataAmount()
    unlisted = [disk for domain in domains for disk in domain.unlisted]
    fullest = max(domains, key=lambda domain: domain.listed_bytes)
    negligible_bytes = NEGLIGIBLE_RATIO * listed_bytes + _EMPTY_DISK_BYTES * len(kept)
    raw_bytes = scheme.width * fullest.listed_bytes
    is_short = raw_bytes > listed_bytes + negligible_bytes
    # Only the fills point to a repair, and another rule than the assumed one would explain them too.
    is_rule_in_doubt = is_short and not (is_domain_stated or unlisted)
    if not is_short or is_rule_in_doubt:
        raw_bytes = listed_bytes
    sentences = []
    causes = (
        [f"the dump lists no current bytes for {format_first_names(disk.name for disk in unlisted)}"] if unlisted else []
    )
    refilling = []
    likely_bytes = 0.0
    if is_rule_in_doubt:
        causes = [f"if the assumed rule is right, the other hosts lack copies that {fullest.name:.60} has"]
        capacity_bytes = sum(disk.capacity for disk in kept.values())
        host_bytes = [domain.listed_bytes for domain in domains]
        result.shared_replicas = describe_shared_replicas(host_bytes, capacity_bytes, scheme, "--failure-domain")
    elif len(domains) > scheme.width:
        refilling = _find_refilling(domains, scheme.width, negligible_bytes)
        if refilling:
            names = format_first_names(domain.name for domain in refilling)
            causes.append(f"the fill of {names} is too low for the weight, as after an addition or a loss of disks")
        elif is_short and not unlisted:
            causes.append(f"the other {domain_type}s lack copies that {fullest.name:.60} has")
        unlisted_ratio, error_ratio = _estimate_unlisted(domains, scheme.width)
        likely_bytes = listed_bytes / (1 - unlisted_ratio)
        # Ceph rebuilds nothing while an OSD is in, so all of its share is missing.
        are_in = all(disk.unused == UNKNOWN_SIZE for disk in unlisted)
        if unlisted and are_in and not refilling and error_ratio <= _MAX_ERROR_RATIO:
            raw_bytes = max(raw_bytes, likely_bytes)
            causes = []
            result.assumed.append(
                f"{format_first_names(disk.name for disk in unlisted)} will be out. Their copies, by their weight, add "
                f"{raw_bytes / listed_bytes - 1:.1%} to the others."
            )
        elif not causes:
            result.assumed.append(
                "No repair is in progress. If one is, the amount of data is a lower bound: a tree omits missing copies."
            )
    elif _has_complete_domain(domains, fullest):
        causes = []
        if is_short:
            refilling = [
                domain for domain in domains if domain.kept_bytes < (1 - NEGLIGIBLE_RATIO) * fullest.listed_bytes
            ]
            sentences.append(describe_one_piece_each(domain_type, fullest.name, raw_bytes, scheme))
            sentences.append(_describe_shortfalls(refilling, fullest.listed_bytes))
    if draining := [disk for domain in domains for disk in domain.draining]:
        drained_bytes = sum(disk.used or 0.0 for disk in draining)
        names = format_first_names(disk.name for disk in draining)
        sentences.append(
            f"The data includes the {format_decimal_size(drained_bytes)} that are still to be drained from {names}."
        )
    for disk in (disk for domain in refilling if not domain.loses_disks for disk in domain.kept):
        disk.is_refilling = True
    _distribute(domains, raw_bytes, scheme.width, result)
    if causes:
        bound = describe_lower_bound(raw_bytes, scheme, causes, likely_bytes)
        return replace(bound, sentences=(*sentences, *bound.sentences))
    return DataAmount(sentences=tuple(sentences), lacks_copies=is_short)


def describe_lower_bound(
    raw_bytes: float, scheme: Redundancy, causes: Sequence[str], likely_bytes: float = 0.0
) -> DataAmount:
    """Return the amount of data of a dump that omits bytes, for the ``causes``, each of which is a clause.

    ``likely_bytes``: the estimate if no copy has been rebuilt, or 0. All bytes include the redundancy.
    """
    sentences = [
        f"The amount of data, {format_decimal_size(raw_bytes * scheme.data_share_ratio)}, is a lower bound: "
        f"{'; '.join(causes)}. Only "
        "placement groups that are moving at this moment can make it too high, because they are listed twice."
    ]
    if likely_bytes > (1 + NEGLIGIBLE_RATIO) * raw_bytes:
        likely = format_decimal_size(likely_bytes * scheme.data_share_ratio)
        sentences.append(f"If no copy has been rebuilt yet, the amount is about {likely}.")
    sentences.append("State the real amount, which `ceph df` lists as STORED, with --data.")
    return DataAmount(sentences=tuple(sentences), is_lower_bound=True)


def _list_domains(
    listed: Mapping[int, Disk], covered: Mapping[int, Location], kept: Mapping[int, Disk], domain_type: str
) -> list[_Domain]:
    """Return the failure domains that hold data, may have held it, or will."""
    domains: dict[str, _Domain] = {}
    for number, location in sorted(covered.items()):
        disk = listed[number]
        name = location.get(domain_type, disk.name)
        domain = domains.setdefault(name, _Domain(name=name, kept=[], draining=[], unlisted=[]))
        if number in kept:
            domain.kept.append(kept[number])
        if disk.is_unlisted:
            domain.unlisted.append(disk)
        elif number not in kept and (disk.used or 0) > _EMPTY_DISK_BYTES:
            domain.draining.append(disk)
    return [domain for domain in domains.values() if domain.kept or domain.draining or domain.unlisted]


def _has_complete_domain(domains: Sequence[_Domain], fullest: _Domain) -> bool:
    """Return whether a domain that lists all of its OSDs is about as full as the fullest."""
    min_bytes = (1 - _MAX_ERROR_RATIO) * fullest.listed_bytes
    return any(not domain.unlisted and domain.listed_bytes >= min_bytes for domain in domains)


def _describe_shortfalls(domains: Sequence[_Domain], piece_bytes: float) -> str:
    shortfalls = [
        f"{format_quantity(round(1 - domain.kept_bytes / piece_bytes, 2), 'ratio')} of the data to {domain.name:.40}"
        for domain in domains
    ]
    return f"Under this rule, a repair is unfinished. It has yet to copy {format_first_names(shortfalls)}."


def _compute_group_shares(weights: Floats, width: int) -> Floats:
    """Return the share of the groups that has a piece in each domain, as float[2, domains]: with and without balancer.

    The balancer follows the weights as far as the rule allows. Hashing draws domains without replacement, which gives
    large ones less. Source of that approximation: Rosén, Annals of Mathematical Statistics 43, 1972.
    """
    if np.count_nonzero(weights) <= width:
        return np.tile(np.sign(weights), (2, 1))

    def solve(share: Callable[[Floats], Floats]) -> Floats:
        max_scale = 50 / weights[weights > 0].min()
        return share(brentq(lambda scale: share(scale * weights).sum() - width, 0, max_scale, disp=False) * weights)

    return np.array([solve(lambda draws: np.minimum(1.0, draws)), solve(lambda draws: -np.expm1(-draws))])


def _compute_listed_shares(domains: Sequence[_Domain], width: int) -> Floats:
    """Return the share of the groups that the listing OSDs of each domain had before the others failed.

    The result is float[2, domains], as that of :func:`_compute_group_shares`.
    """
    listed_weights = np.array([domain.listed_weight for domain in domains])
    weights = listed_weights + [domain.unlisted_weight for domain in domains]
    shares: Floats = _compute_group_shares(weights, width) * listed_weights / np.maximum(weights, 1e-9)
    return shares


def _count_groups(domains: Sequence[_Domain], width: int) -> float:
    disks = [disk for domain in domains for disk in domain.kept]
    return (sum(disk.groups for disk in disks) or GROUPS_PER_DISK * len(disks)) / width


def _estimate_unlisted(domains: Sequence[_Domain], width: int) -> tuple[float, float]:
    """Return the share of all copies that the unlisted OSDs held, and the relative error that this gives the data."""
    balanced, hashed = np.maximum(1e-9, _compute_listed_shares(domains, width).sum(axis=1) / width).tolist()
    listed_ratio = min(1.0, (balanced + hashed) / 2)
    group_count = _count_groups(domains, width)
    deviation = math.sqrt((1 - listed_ratio) * listed_ratio / (width * group_count))
    # A balancer narrows the scatter of the unlisted OSDs as it does that of the others.
    loads = np.array([(disk.used or 0.0) / (disk.weight * disk.reweight) for domain in domains for disk in domain.kept])
    hashed_scatter = loads.mean() * math.sqrt(len(loads) / (width * group_count))
    if loads.std() < hashed_scatter:
        deviation *= float(loads.std() / hashed_scatter)
    return 1 - listed_ratio, (abs(balanced - hashed) / 2 + _MAX_SCATTER * deviation) / listed_ratio


def _find_refilling(domains: Sequence[_Domain], width: int, negligible_bytes: float) -> list[_Domain]:
    """Return the domains that hold less than their weights and the scatter of hashing explain."""
    shares = _compute_listed_shares(domains, width)
    kept_bytes = np.array([domain.kept_bytes for domain in domains])
    piece_bytes = kept_bytes.sum() / max(1e-9, shares.sum(axis=1).max())
    min_shares = shares.min(axis=0)
    scatter_bytes = _MAX_SCATTER * piece_bytes * np.sqrt(min_shares * (1 - min_shares) / _count_groups(domains, width))
    is_refilling = min_shares * piece_bytes - kept_bytes > np.maximum(scatter_bytes, negligible_bytes)
    return [domain for domain, is_low in zip(domains, is_refilling.tolist(), strict=True) if is_low]


def _distribute(domains: Sequence[_Domain], raw_bytes: float, width: int, result: Imported) -> None:
    """Set what each OSD of the scenario receives, such that they hold ``raw_bytes`` together, and account for it."""
    in_service = [domain for domain in domains if domain.kept]
    disks = [disk for domain in in_service for disk in domain.kept]
    kept_bytes = sum(domain.kept_bytes for domain in in_service)
    if raw_bytes <= kept_bytes:
        return
    if len(in_service) == width:
        for domain in in_service:
            _fill(domain.kept, raw_bytes / width, is_by_weight=domain.loses_disks)
    else:
        is_restored = any(disk.is_restored for disk in disks)
        _fill(disks, raw_bytes, is_by_weight=not is_restored and any(domain.loses_disks for domain in domains))
    groups_per_byte = sum(disk.groups for disk in disks) / max(1.0, kept_bytes)
    for disk in disks:
        disk.groups += round(groups_per_byte * disk.incoming)
    result.assumed.append(
        f"The {format_decimal_size(raw_bytes - kept_bytes)} that are still to be copied are added to the "
        "listed fills of the OSDs."
    )


def _fill(disks: Sequence[Disk], total_bytes: float, *, is_by_weight: bool) -> None:
    """Set what the ``disks`` receive to hold ``total_bytes``: by their weights, or else by what each lacks of its share.

    The copies of an OSD that leaves go to all others. An OSD that was replaced gets its own back.
    """
    used = np.array([disk.used or 0.0 for disk in disks])
    weights = np.array([disk.weight * disk.reweight for disk in disks])
    shares = weights if is_by_weight else np.maximum(0.0, total_bytes * weights / weights.sum() - used)
    missing_bytes = max(0.0, total_bytes - float(used.sum()))
    for disk, share in zip(disks, (shares / max(1e-9, shares.sum())).tolist(), strict=True):
        disk.incoming = missing_bytes * share
