"""Imports ``hdfs dfsadmin -report`` of Hadoop 1 to 3. Source of the format: ``DatanodeInfo.getDatanodeReport``."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import dataclass, field, replace
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_text
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import (
    MAX_FILL,
    Host,
    Shortage,
    Usage,
    build_storage_scenario,
    describe_assumed_rule,
    describe_one_piece_each,
    describe_shared_replicas,
    format_decimal_size,
    format_first_names,
)
from feitian_sim.experiments.importers.present import NEGLIGIBLE_RATIO, PresentState, describe_count, describe_fill
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_size
from feitian_sim.pangu.redundancy import Redundancy, Replication

_SECTION = re.compile(r"([A-Za-z ]{1,30}) datanodes(?: \((\d{1,9})\))?:", re.IGNORECASE)
_TOTALS = re.compile(r"Datanodes available: \d+ \((\d{1,9}) total")
_STATES = ("Normal", "Decommissioned", "Decommission in progress", "In maintenance", "Entering maintenance")
_DEFAULT_RACK = "/default-rack"
#: The defaults of ``dfs.replication`` and ``dfs.blocksize``.
_REPLICAS = 3
_BLOCK_BYTES = 128 << 20
_DOMAINS = ("host", "rack", "zone")
_UNDER_REPLICATED = "Under replicated blocks"
_LOW_REDUNDANCY = "Low redundancy block groups"
_REMEDY = "Set pangu.dataset.bytes to the real amount, which `hdfs dfs -du -s /` lists first."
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
    _UNDER_REPLICATED: ("block", "under-replicated"),
    "Missing block groups": ("erasure-coded block group", "missing, and so UNREADABLE"),
    _LOW_REDUNDANCY: ("erasure-coded block group", "degraded"),
}


@dataclass(eq=False)
class _Block:
    """The lines about one datanode, or the summary above them."""

    file: Path
    label: str
    section: str = ""
    values: dict[str, str] = field(default_factory=dict)

    def __getitem__(self, key: str) -> Field:
        return Field(self.values.get(key), self.file, f"{self.label}: {key}")

    def read_size_bytes(self, key: str) -> int:
        match = re.fullmatch(r"(\d{1,19})(?: ?\(.*\))?", self[key].read_string() if self[key] else "")
        return int(match[1]) if match else self[key].raise_expected("a number of bytes")

    @property
    def name(self) -> str:
        address = self.values["Name"].split(" (")[0]
        return self.values.get("Hostname") or address.rpartition(":")[0] or address

    @property
    def place(self) -> tuple[str, str]:
        """The zone, which is empty if the path of the rack has one part, and the rack."""
        zone, _, rack = self["Rack"].read_string(_DEFAULT_RACK).strip("/").partition("/")
        return (zone, rack.replace("/", "-")) if rack else ("", zone)

    def find_domain(self, kind: str) -> str:
        """Return a name for its host, rack or zone that no other has."""
        if kind == "host":
            return f"{self.name} ({self.values['Name'].split(' (')[0]})"
        return self["Rack"].read_string(_DEFAULT_RACK) if kind == "rack" else self.place[0]

    @property
    def available_bytes(self) -> int:
        """The space that HDFS uses or could use."""
        capacity_bytes = self.read_size_bytes("Configured Capacity")
        if self["DFS Remaining"]:
            return max(1, min(capacity_bytes, self.read_size_bytes("DFS Used") + self.read_size_bytes("DFS Remaining")))
        return max(1, capacity_bytes - (self.read_size_bytes("Non DFS Used") if self["Non DFS Used"] else 0))

    @property
    def state(self) -> str:
        state = self["Decommission Status"]
        if state.value not in _STATES:
            state.raise_expected(f"one of {', '.join(_STATES)}")
        if state.value != "Normal":
            return state.read_string().lower()
        return "dead" if self.section == "dead" or not self.read_size_bytes("Configured Capacity") else ""

    @property
    def is_dead(self) -> bool:
        """Whether it has died, and HDFS replaces its replicas. A node can die while it is leaving."""
        return self.state == "dead" or (self.section == "dead" and self.state not in ("decommissioned", "in maintenance"))


@dataclass(frozen=True, kw_only=True)
class _Data:
    """The bytes of all replicas of the healed cluster, and what the screen says about them."""

    raw_bytes: float
    sentences: tuple[str, ...] = ()
    #: False for a bound or an estimate.
    is_known: bool = True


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
    nodes: dict[str, _Block] = {}
    summaries = []
    for path in paths:
        summary, *blocks = _read_blocks(path)
        summaries.append(summary)
        result.read.append(
            "The summary gives a configured capacity of "
            f"{format_decimal_size(summary.read_size_bytes('Configured Capacity'))}."
        )
        for block in blocks:
            nodes.setdefault(block.values["Name"].split(" (")[0], block)
    states: dict[str, list[_Block]] = {}
    for node in nodes.values():
        states.setdefault(node.state, []).append(node)
    live = states.pop("", [])
    if not live:
        raise ScenarioError(f"{paths[0]}: Live datanodes: none has the Decommission Status Normal and a capacity")
    restored = _restore_domains(result, live, states, scheme, failure_domain or "host")
    left_out = {state: [node for node in group if node not in restored] for state, group in states.items()}
    left_out = {state: group for state, group in left_out.items() if group}
    kept_count = len(live) + len(restored)
    result.coverage = f"The import covers all disks of {kept_count:,} of the {len(nodes):,} datanodes in the dump."
    if left_out:
        result.coverage += (
            f" Left out: {format_first_names(f'{len(group):,} ({state})' for state, group in left_out.items())}."
        )
    for state, group in left_out.items():
        total = format_decimal_size(sum(node.read_size_bytes("Configured Capacity") for node in group))
        result.ignored.append(
            f"Datanodes in the state '{state}', with {total}: {format_first_names(node.name for node in group)}."
        )
    if other := sum(node.read_size_bytes("Configured Capacity") - node.available_bytes for node in live):
        result.read.append(
            f"Non DFS Used and reserved space, {format_decimal_size(other)}: the disks are smaller by that."
        )
    result.ignored.append("The redundancy of single files, storage types, upgrade domains and caches.")
    # Since Hadoop 3.1.
    replicas = sum(node["Num of Blocks"].read_integer(0) for node in live)
    usage = Usage(
        -(-sum(node.read_size_bytes("DFS Used") for node in live if node["Num of Blocks"]) // replicas) if replicas else 0
    )
    racked = any(node["Rack"].read_string(_DEFAULT_RACK) != _DEFAULT_RACK for node in live)

    def create_host(node: _Block, used_bytes: int) -> Host:
        # A dead node may be listed without a capacity.
        sized = (
            node if node.read_size_bytes("Configured Capacity") else max(live, key=lambda other: other.available_bytes)
        )
        count = disks or min(12, max(1, round(sized.read_size_bytes("Configured Capacity") / 4e12)))
        available_bytes = sized.read_size_bytes("Configured Capacity") if sized.state else sized.available_bytes
        zone, rack = node.place
        return Host(node.name, zone, rack if racked else "", count, available_bytes, used_bytes)

    hosts = [create_host(node, node.read_size_bytes("DFS Used")) for node in live]
    data = _count_data(result, summaries, list(nodes.values()), usage.object_bytes, scheme)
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
            f"the {format_decimal_size(data.raw_bytes * scheme.data_share_ratio)}, so its "
            "pangu.dataset.bytes is a lower bound."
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
    return result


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
    result: Imported, live: Sequence[_Block], others: Mapping[str, Sequence[_Block]], scheme: Redundancy, kind: str
) -> list[_Block]:
    """If the ``live`` nodes are in too few failure domains, return the nodes of the other domains, and open with that.

    ``others`` has the nodes out of service, by state. Raises ScenarioError if even all domains are too few.
    """
    if kind != "host" and not any(node.find_domain(kind) not in ("", _DEFAULT_RACK) for node in live):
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
    if unsized := [node.name for node in restored if not node.read_size_bytes("Configured Capacity")]:
        result.assumed.append(
            f"Restored datanodes without a capacity are as large as the largest: {format_first_names(unsized)}."
        )
    return restored


def _describe_state(
    summaries: Sequence[_Block], nodes: Sequence[_Block], data: _Data, *, needs_restoring: bool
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
        count = _sum_counts(summaries, key)
        if count:
            details.append(f"{describe_count(count, noun, phrase)}.")
            is_healed = False
    if _sum_counts(summaries, _UNDER_REPLICATED) is None:
        details.append("The report does not say how many blocks are under-replicated.")
    elif not any(_sum_counts(summaries, key) for key in _UNHEALTHY_BLOCKS):
        details.append("No block is missing or under-replicated.")
        # The replicas of a node that died long ago have been replaced.
        is_healed = set(names) <= {"", "decommissioned", "dead"}
    if live := [node for node in nodes if not node.state]:
        fill_ratio = sum(node.read_size_bytes("DFS Used") for node in live) / sum(node.available_bytes for node in live)
        details.append(f"The datanodes in service are {describe_fill(fill_ratio)} on average.")
    return PresentState(
        subject="the cluster",
        headline=f"Present state of the HDFS cluster of {pluralize(len(nodes), 'datanode')}: {dead}.",
        details=(*details, *data.sentences),
        is_healed=is_healed and not (needs_restoring or data.sentences),
        has_real_amount=data.is_known,
    )


def _sum_counts(summaries: Sequence[_Block], key: str) -> int | None:
    """Return the total of a line of the summaries; None if one lacks the line, or it is damaged."""
    with suppress(ScenarioError):
        return sum(summary[key].read_integer() for summary in summaries)
    return None


def _count_short_blocks(summaries: Sequence[_Block]) -> int | None:
    """Return the blocks and block groups that lack a replica and can be healed; None if a summary does not say."""
    if not all(summary[_UNDER_REPLICATED] for summary in summaries):
        return None
    return sum(
        max(0, summary[short].read_integer(0) - summary[lost].read_integer(0))
        for summary in summaries
        for short, lost in ((_UNDER_REPLICATED, "Missing blocks"), (_LOW_REDUNDANCY, "Missing block groups"))
    )


def _count_data(
    result: Imported, summaries: Sequence[_Block], nodes: Sequence[_Block], block_bytes: int, scheme: Redundancy
) -> _Data:
    """Return the data of the healed cluster. ``block_bytes`` is the mean size of a block, or 0 if it is unknown.

    A node that is being decommissioned keeps the blocks that have been copied, and a dead one may list them too. Only
    the summary's count of under-replicated blocks shows what is left, and it does not say how many replicas each lacks.
    """
    members = [node for node in nodes if node.state != "decommissioned"]
    reporting = [node for node in members if not node.is_dead and node.read_size_bytes("Configured Capacity")]
    leaving = [node for node in reporting if node.state == "decommission in progress"]
    # HDFS does not replace the replicas of nodes in maintenance, but the scenario does not have these nodes.
    staying = [node for node in reporting if node not in leaving]
    staying_bytes = sum(node.read_size_bytes("DFS Used") for node in staying)
    leaving_bytes = sum(node.read_size_bytes("DFS Used") for node in leaving)
    mean_bytes = staying_bytes / len(staying)
    absent = [node for node in members if node not in reporting]
    short_blocks = _count_short_blocks(summaries)
    if surplus_bytes := min(staying_bytes, block_bytes * (_sum_counts(summaries, "Pending deletion blocks") or 0)):
        result.read.append(f"Replicas of {format_decimal_size(surplus_bytes)} wait to be deleted, and do not count.")
    stored_bytes = staying_bytes - surplus_bytes
    if short_blocks == 0:
        # The replicas of a node that died long ago have been replaced.
        absent = [node for node in absent if not node.is_dead]
        if not (absent or leaving) and len(staying) >= scheme.width:
            return _Data(raw_bytes=stored_bytes)
    # A node has at most one replica or shard of each block.
    fullest = max(reporting, key=lambda node: node.read_size_bytes("DFS Used"))
    full_bytes = scheme.width * fullest.read_size_bytes("DFS Used")
    if len(members) == scheme.width:
        if full_bytes <= (1 + NEGLIGIBLE_RATIO) * stored_bytes:
            return _Data(raw_bytes=stored_bytes)
        return _Data(
            raw_bytes=full_bytes, sentences=(describe_one_piece_each("datanode", fullest.name, full_bytes, scheme),)
        )
    counted_bytes = (short_blocks or 0) * block_bytes
    if counted_bytes:
        result.assumed.append(
            f"Each of {short_blocks:,} under-replicated blocks lacks one replica of {format_decimal_size(block_bytes)}."
        )
    min_bytes = max(stored_bytes + counted_bytes, full_bytes - scheme.width * surplus_bytes)
    # The estimate if nothing has been copied from the nodes that are absent or leaving.
    absent_bytes = sum(node.read_size_bytes("DFS Used") or mean_bytes for node in absent)
    if short_blocks:
        short_bytes = short_blocks * max(1, scheme.width - scheme.data_count) * (block_bytes or _BLOCK_BYTES)
        absent_bytes = min(absent_bytes, short_bytes) if absent or leaving else short_bytes
    max_bytes = stored_bytes + leaving_bytes + absent_bytes
    if max(max_bytes, min_bytes) <= (1 + NEGLIGIBLE_RATIO) * stored_bytes:
        return _Data(raw_bytes=min_bytes)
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
        return _Data(raw_bytes=raw_bytes, sentences=(sentence, _REMEDY), is_known=False)
    if counted_bytes:
        cause = "it includes one more replica of each under-replicated block, and a block may lack several"
    else:
        cause = "the report does not give the bytes of the missing replicas"
    sentences = [
        f"The amount of data, {format_decimal_size(min_bytes * scheme.data_share_ratio)}, is a lower bound: {cause}."
    ]
    if max_bytes > (1 + NEGLIGIBLE_RATIO) * min_bytes:
        sentences.append(f"The amount may be up to about {format_decimal_size(max_bytes * scheme.data_share_ratio)}.")
    return _Data(raw_bytes=min_bytes, sentences=(*sentences, _REMEDY), is_known=False)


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


def _read_blocks(path: Path) -> list[_Block]:
    """Return the summary and the datanodes, after checking that all which are announced are there and complete."""
    blocks = [_Block(path, "the summary of `hdfs dfsadmin -report`")]
    announced: dict[str, int] = {}
    section, total = "", None
    for number, line in enumerate(map(str.strip, read_text(path).splitlines()), 1):
        key, colon, value = (part.strip() for part in line.partition(":"))
        if heading := _SECTION.fullmatch(line):
            section = heading[1].lower()
            announced |= {section: int(heading[2])} if heading[2] else {}
        elif totals := _TOTALS.match(line):
            total = int(totals[1])
        elif colon:
            if key == "Name":
                blocks.append(_Block(path, f"the datanode in line {number}", section))
            blocks[-1].values.setdefault(key, value)
    blocks[0].read_size_bytes("Configured Capacity")
    if total is None and not section:
        raise ScenarioError(f"{path}: Live datanodes: the section is missing; run the report as the HDFS superuser")
    for block in blocks[1:]:
        if not block["Last contact"]:
            block["Last contact"].raise_expected("this line in a complete report")
    counts = [(f"{name} datanodes", n, sum(block.section == name for block in blocks)) for name, n in announced.items()]
    for name, expected, found in [*counts, ("datanodes available", total or 0, len(blocks) - 1)]:
        if found < expected:
            raise ScenarioError(
                f"{path}: {name.capitalize()}: expected {expected}; found {found}: the report is truncated"
            )
    return blocks
