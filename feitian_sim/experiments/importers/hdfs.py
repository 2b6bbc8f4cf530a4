"""Imports ``hdfs dfsadmin -report`` as a storage cluster."""

from collections.abc import Mapping, Sequence
from copy import copy
from dataclasses import replace
from pathlib import Path

from feitian_sim.experiments.importers.hdfs_amount import Data, count_data
from feitian_sim.experiments.importers.hdfs_report import (
    DEFAULT_RACK,
    LOW_REDUNDANCY,
    SAFE_MODE,
    UNDER_REPLICATED,
    Block,
    list_unread,
    read_blocks,
    sum_counts,
)
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import (
    MAX_FILL,
    Host,
    Shortage,
    Usage,
    build_storage_scenario,
    describe_assumed_rule,
    describe_shared_replicas,
    format_decimal_size,
    format_first_names,
)
from feitian_sim.experiments.importers.present import NEGLIGIBLE_RATIO, PresentState, describe_count, describe_fill
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_size
from feitian_sim.pangu.redundancy import Redundancy, Replication

#: The default of ``dfs.replication``.
_REPLICAS = 3
_DOMAINS = ("host", "rack", "zone")
#: What the screen says of the nodes in a state.
_STATE_PHRASES = {
    "decommission in progress": "being decommissioned",
    "decommissioned": "decommissioned",
    "entering maintenance": "entering maintenance",
    "in maintenance": "in maintenance",
}
#: For a line of the summary, what it counts and what the screen says of that.
_UNHEALTHY_BLOCKS = {
    "Missing blocks": ("block", "missing, and so UNREADABLE"),
    UNDER_REPLICATED: ("block", "under-replicated"),
    "Missing block groups": ("erasure-coded block group", "missing, and so UNREADABLE"),
    LOW_REDUNDANCY: ("erasure-coded block group", "degraded"),
    "Blocks with corrupt replicas": ("block", "listed with a corrupt replica"),
    "Block groups with corrupt internal blocks": ("erasure-coded block group", "listed with a corrupt shard"),
}


def import_hdfs(
    paths: Sequence[Path],
    disks: int | None = None,
    *,
    redundancy: Redundancy | None = None,
    failure_domain: str | None = None,
) -> Imported:
    """Import the datanodes that are in service, each with ``disks`` disks. Raises ScenarioError.

    ``failure_domain`` is the host, rack or zone that has at most one piece; by default, HDFS's own placement applies.
    """
    if failure_domain not in (None, *_DOMAINS):
        raise ScenarioError(f"--failure-domain: expected one of {', '.join(_DOMAINS)}; found {failure_domain!r}")
    scheme = redundancy or Replication(_REPLICAS)
    result = Imported(
        "An HDFS cluster, imported by `feitian import hdfs`. This simulates Pangu on its hardware with its layout, not "
        "HDFS's own protocols."
    )
    # A node that is being decommissioned is listed twice.
    nodes: dict[str, Block] = {}
    summaries = []
    for path in paths:
        summary, *blocks = read_blocks(path)
        summaries.append(summary)
        result.read.append(
            "The summary gives a configured capacity of "
            f"{format_decimal_size(summary.read_size_bytes('Configured Capacity'))}."
        )
        for block in blocks:
            nodes.setdefault(block.values["Name"].split(" (")[0], block)
    states: dict[str, list[Block]] = {}
    for node in nodes.values():
        states.setdefault(node.state, []).append(node)
    live = states.pop("", [])
    if not live:
        raise ScenarioError(f"{paths[0]}: Live datanodes: none has the Decommission Status Normal and a capacity")
    restored = _restore_domains(result, live, states, scheme, failure_domain or "host")
    kept = set(restored)
    left_out = {state: [node for node in group if node not in kept] for state, group in states.items()}
    left_out = {state: group for state, group in left_out.items() if group}
    kept_count = len(live) + len(restored)
    result.coverage = f"The import covers all disks of {kept_count:,} of the {len(nodes):,} datanodes in the dump."
    if left_out:
        result.coverage += (
            f" Left out: {format_first_names(f'{len(group):,} ({state})' for state, group in left_out.items())}."
        )
    for state, group in left_out.items():
        total = format_decimal_size(sum(node.capacity_bytes for node in group))
        result.ignored.append(
            f"Datanodes in the state '{state}', with {total}: {format_first_names(node.name for node in group)}."
        )
    if other := sum(node.capacity_bytes - node.available_bytes for node in live):
        result.read.append(
            f"Non DFS Used and reserved space, {format_decimal_size(other)}: the disks are smaller by that."
        )
    _account_for_other_rules(result, summaries, live, scheme)
    # Since Hadoop 3.1. The nodes in service may all be new and empty.
    counted = [node for node in nodes.values() if not node.is_dead and node["Num of Blocks"].read_integer(0)]
    replicas = sum(node["Num of Blocks"].read_integer() for node in counted)
    usage = Usage(-(-sum(node.used_bytes for node in counted) // replicas) if replicas else 0)
    largest = max(live, key=lambda node: node.available_bytes)
    racked = any(node["Rack"].read_string(DEFAULT_RACK) != DEFAULT_RACK for node in live)

    def create_host(node: Block, used_bytes: int) -> Host:
        # A dead node may be listed without a capacity.
        sized = node if node.capacity_bytes else largest
        count = disks or min(12, max(1, round(sized.capacity_bytes / 4e12)))
        available_bytes = sized.capacity_bytes if sized.state else sized.available_bytes
        zone, rack = node.place
        return Host(node.name, zone, rack if racked else "", count, available_bytes, used_bytes)

    hosts = [create_host(node, node.used_bytes) for node in live]
    data = count_data(result, summaries, list(nodes.values()), usage.object_bytes, scheme)
    hosts = _heal(result, hosts, [create_host(node, 0) for node in restored], data.raw_bytes, scheme)
    if redundancy is None and all(not node.state for node in nodes.values()):
        capacity_bytes = sum(host.capacity for host in hosts)
        result.shared_replicas = describe_shared_replicas(
            [host.used for host in hosts], capacity_bytes, scheme, "--redundancy"
        )
    fitting_bytes = sum(min(host.used, MAX_FILL * host.capacity) for host in hosts)
    if fitting_bytes < (1 - NEGLIGIBLE_RATIO) * data.raw_bytes:
        sentence = (
            f"The data does not fit with full redundancy. The scenario has only {fitting_bytes / data.raw_bytes:.0%} of "
            f"the {format_decimal_size(data.raw_bytes * scheme.data_share_ratio)}"
            + (", so its pangu.dataset.bytes is a lower bound." if data.is_known else ".")
        )
        data = replace(data, sentences=(*data.sentences, sentence), is_known=False)
    result.present = _describe_state(summaries, list(nodes.values()), data, needs_restoring=bool(restored))
    if disks is None:
        result.assumed.append(
            "A datanode has one hard disk for each 4 TB, from 1 to 12. State their number with --disks."
        )
    has_racks = len({(host.zone, host.rack) for host in hosts}) > 1
    spread, where = _choose_spread(scheme, failure_domain, has_racks=has_racks)
    rule = f"{scheme.name} {where}"
    result.opening += describe_assumed_rule(rule, has_redundancy=bool(redundancy), has_domain=bool(failure_domain))
    (result.read if redundancy and failure_domain else result.assumed).append(f"All data has one rule: {rule}.")
    placement = "hdfs" if has_racks else "rack-spread"
    build_storage_scenario(result, "hdfs", hosts, scheme, placement, spread, usage=usage)
    pangu = result.scenario["pangu"]
    if "bytes" not in pangu["dataset"]:
        pangu["dataset"]["bytes"] = format_size(round(fitting_bytes * scheme.data_count / scheme.width))
        design = {"kind": placement, "redundancy": pangu["redundancy"], "spread": copy(pangu.get("spread"))}
        pangu["dataset"]["filled_by"] = design
        result.comments["pangu.dataset"] = (
            "The bytes stored, each counted once. Only the design filled_by starts at the column fill."
        )
    if not data.is_known:
        result.comments["pangu.dataset"] += " " + " ".join(data.sentences)
    result.note_unread("Lines of the summary", list_unread(summaries))
    result.note_unread("Lines of the datanodes", list_unread(list(nodes.values())))
    return result


def _account_for_other_rules(
    result: Imported, summaries: Sequence[Block], live: Sequence[Block], scheme: Redundancy
) -> None:
    """Name the signs that some data has another redundancy or placement than the scenario, and their consequences."""
    result.assumed.append("The report has no storage types or policies, so all disks form one tier.")
    if any(node["Upgrade domain"].read_string("") for node in live):
        result.warnings.append(
            "The datanodes have upgrade domains, which the scenario lacks. If your placement policy spreads over them, "
            "the chances that several failures destroy data are not yours."
        )
    if not scheme.is_code and any(sum_counts(summaries, key) for key in (LOW_REDUNDANCY, "Missing block groups")):
        result.warnings.append(
            f"Some data is erasure-coded, but the scenario has only {scheme.name}. The amount, the repairs and the risk "
            "of that data are not yours. If it is most of the data, state its code with --redundancy."
        )
    if scheme.width > 1 and sum_counts(summaries, "Missing blocks (with replication factor 1)"):
        result.warnings.append(
            f"Some files have one replica, so any lost disk can DESTROY DATA. The scenario has only {scheme.name}, and "
            "does not show that."
        )


def _choose_spread(scheme: Redundancy, failure_domain: str | None, *, has_racks: bool) -> tuple[dict[str, int], str]:
    """Return the limits of ``pangu.spread``, which are empty for the policy's own, and a phrase for them."""
    if failure_domain in ("rack", "zone"):
        return {failure_domain: 1}, f"on distinct {failure_domain}s"
    if failure_domain == "host" or not has_racks or scheme.width == 1:
        return {"machine": 1}, "on distinct hosts"
    if scheme.is_code:
        return {}, "on as many racks as possible"
    return {"rack": scheme.width - 1} if scheme.width <= _REPLICAS else {}, "on at least two racks"


def _restore_domains(
    result: Imported, live: Sequence[Block], others: Mapping[str, Sequence[Block]], scheme: Redundancy, kind: str
) -> list[Block]:
    """If the ``live`` nodes are in too few failure domains, return the nodes of the other domains, and open with that.

    ``others`` has the nodes out of service, by state. Raises ScenarioError if even all domains are too few.
    """
    if kind != "host" and not any(node.find_domain(kind) not in ("", DEFAULT_RACK) for node in live):
        raise ScenarioError(f"--failure-domain: the lines Rack of the report name no {kind}s: leave the option out")
    in_names = {node.find_domain(kind) for node in live}
    if len(in_names) >= scheme.width:
        return []
    restored = [node for group in others.values() for node in group if node.find_domain(kind) not in in_names]
    shortage = Shortage(
        scheme=scheme,
        kind=kind,
        needed_count=scheme.width,
        in_count=len(in_names),
        out_names=tuple(sorted({node.find_domain(kind) for node in restored})),
    )
    shortage.check_restorable(
        "state the real redundancy with --redundancy"
        if kind == "host"
        else f"leave out --failure-domain, so that pieces may share a {kind}, or state another --redundancy"
    )
    # HDFS puts a piece into a rack that has one already, rather than leave it missing.
    result.opening += (shortage.describe(lacks_copies=len(live) < scheme.width),)
    if unsized := [node.name for node in restored if not node.capacity_bytes]:
        result.assumed.append(
            f"Restored datanodes without a capacity are as large as the largest: {format_first_names(unsized)}."
        )
    return restored


def _describe_state(
    summaries: Sequence[Block], nodes: Sequence[Block], data: Data, *, needs_restoring: bool
) -> PresentState:
    """Return the nodes that are dead or out of service, and the blocks that are missing or under-replicated.

    With ``needs_restoring``, the scenario has nodes that are now out of service.
    """
    names: dict[str, list[str]] = {}
    for node in nodes:
        names.setdefault("dead" if node.is_dead else node.state, []).append(node.name)
    dead_names = names.get("dead", [])
    dead = describe_count(len(dead_names), "datanode", "dead") + (
        f" ({format_first_names(dead_names)})" if dead_names else ""
    )
    details = [
        f"{describe_count(len(names[state]), 'datanode', phrase)}: {format_first_names(names[state])}."
        for state, phrase in _STATE_PHRASES.items()
        if state in names
    ]
    is_healed = set(names) <= {"", "decommissioned"}
    for key, (noun, phrase) in _UNHEALTHY_BLOCKS.items():
        count = sum_counts(summaries, key)
        if count:
            details.append(f"{describe_count(count, noun, phrase)}.")
            is_healed = False
    if sum_counts(summaries, UNDER_REPLICATED) is None:
        details.append("The report does not say how many blocks are under-replicated.")
    elif not any(sum_counts(summaries, key) for key in _UNHEALTHY_BLOCKS):
        details.append("No block is missing or under-replicated.")
        # The replicas of a node that died long ago have been replaced.
        is_healed = set(names) <= {"", "decommissioned", "dead"}
    if any(summary[SAFE_MODE] for summary in summaries):
        details.append("The name node is in safe mode, and repairs nothing. In the scenario it has left safe mode.")
        is_healed = False
    if live := [node for node in nodes if not node.state]:
        fill_ratio = sum(node.used_bytes for node in live) / sum(node.available_bytes for node in live)
        details.append(f"The datanodes in service are {describe_fill(fill_ratio)} on average.")
    return PresentState(
        subject="the cluster",
        headline=f"Present state of the HDFS cluster of {pluralize(len(nodes), 'datanode')}: {dead}.",
        details=(*details, *data.sentences),
        is_healed=is_healed and not (needs_restoring or data.sentences),
        has_real_amount=data.is_known,
    )


def _heal(
    result: Imported, live: Sequence[Host], restored: Sequence[Host], raw_bytes: float, scheme: Redundancy
) -> list[Host]:
    """Return all hosts with ``raw_bytes`` in total, as far as that fits, and account for the bytes that they receive.

    The ``restored`` hosts, or else the ``live`` ones, receive them by their free space.
    """
    used_bytes = sum(host.used for host in live)
    missing_bytes = raw_bytes - used_bytes
    if missing_bytes <= 0:
        return [*(replace(host, used=host.used * (raw_bytes / max(1, used_bytes))) for host in live), *restored]
    result.read.append(
        f"Replicas of {format_decimal_size(missing_bytes)} are missing or on nodes that are left out. They count as used."
    )
    hosts = [*live, *restored]
    if len(hosts) == scheme.width:
        piece_bytes = min(raw_bytes / scheme.width, MAX_FILL * min(host.capacity for host in hosts))
        return [replace(host, used=piece_bytes) for host in hosts]
    receivers = restored or live
    free = [max(0.0, MAX_FILL * host.capacity - host.used) for host in receivers]
    share = min(1.0, missing_bytes / sum(free)) if any(free) else 0.0
    filled = [replace(host, used=host.used + share * room) for host, room in zip(receivers, free, strict=True)]
    return [*live, *filled] if restored else filled
