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
    describe_assumed_rule,
    size,
    some,
    storage_scenario,
)
from feitian_sim.experiments.importers.present import PresentState, describe_count, describe_fill
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import counted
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
    "Low redundancy block groups": ("erasure-coded block group", "degraded"),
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

    def bytes(self, key: str) -> int:
        found = re.fullmatch(r"(\d{1,19})(?: ?\(.*\))?", self[key].text() if self[key] else "")
        return int(found[1]) if found else self[key].expected("a number of bytes")

    @property
    def name(self) -> str:
        address = self.values["Name"].split(" (")[0]
        return self.values.get("Hostname") or address.rpartition(":")[0] or address

    @property
    def place(self) -> tuple[str, str]:
        """The zone, which is empty if the path of the rack has one part, and the rack."""
        zone, _, rack = self["Rack"].text(_DEFAULT_RACK).strip("/").partition("/")
        return (zone, rack.replace("/", "-")) if rack else ("", zone)

    def find_domain(self, kind: str) -> str:
        """Return a name for its host, rack or zone that no other has."""
        if kind == "host":
            return f"{self.name} ({self.values['Name'].split(' (')[0]})"
        return self["Rack"].text(_DEFAULT_RACK) if kind == "rack" else self.place[0]

    @property
    def available_bytes(self) -> int:
        """The space that HDFS uses or could use."""
        capacity_bytes = self.bytes("Configured Capacity")
        if self["DFS Remaining"]:
            return max(1, min(capacity_bytes, self.bytes("DFS Used") + self.bytes("DFS Remaining")))
        return max(1, capacity_bytes - (self.bytes("Non DFS Used") if self["Non DFS Used"] else 0))

    @property
    def state(self) -> str:
        state = self["Decommission Status"]
        if state.value not in _STATES:
            state.expected(f"one of {', '.join(_STATES)}")
        if state.value != "Normal":
            return state.text().lower()
        return "dead" if self.section == "dead" or not self.bytes("Configured Capacity") else ""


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
        summary, *blocks = _blocks(path)
        summaries.append(summary)
        result.read.append(f"The summary gives a configured capacity of {size(summary.bytes('Configured Capacity'))}.")
        for block in blocks:
            nodes.setdefault(block.values["Name"].split(" (")[0], block)
    states: dict[str, list[_Block]] = {}
    for node in nodes.values():
        states.setdefault(node.state, []).append(node)
    live = states.pop("", [])
    if not live:
        raise ScenarioError(f"{paths[0]}: Live datanodes: none has the Decommission Status Normal and a capacity")
    restored = _restore_domains(result, live, states, scheme, failure_domain or "host")
    result.present = _describe_state(summaries, list(nodes.values()), needs_restoring=bool(restored))
    left_out = {state: [node for node in group if node not in restored] for state, group in states.items()}
    left_out = {state: group for state, group in left_out.items() if group}
    kept_count = len(live) + len(restored)
    result.coverage = f"The import covers all disks of {kept_count:,} of the {len(nodes):,} datanodes in the dump."
    if left_out:
        result.coverage += f" Left out: {some(f'{len(group):,} ({state})' for state, group in left_out.items())}."
    for state, group in left_out.items():
        total = size(sum(node.bytes("Configured Capacity") for node in group))
        result.ignored.append(f"Datanodes in the state '{state}', with {total}: {some(node.name for node in group)}.")
    if other := sum(node.bytes("Configured Capacity") - node.available_bytes for node in live):
        result.read.append(f"Non DFS Used and reserved space, {size(other)}: the disks are smaller by that.")
    result.ignored.append("The redundancy of single files, storage types, upgrade domains and caches.")
    # Since Hadoop 3.1.
    replicas = sum(node["Num of Blocks"].whole(0) for node in live)
    usage = Usage(
        -(-sum(node.bytes("DFS Used") for node in live if node["Num of Blocks"]) // replicas) if replicas else 0
    )
    racked = any(node["Rack"].text(_DEFAULT_RACK) != _DEFAULT_RACK for node in live)

    def create_host(node: _Block, used_bytes: int) -> Host:
        # A dead node may be listed without a capacity.
        sized = node if node.bytes("Configured Capacity") else max(live, key=lambda other: other.available_bytes)
        count = disks or min(12, max(1, round(sized.bytes("Configured Capacity") / 4e12)))
        available_bytes = sized.bytes("Configured Capacity") if sized.state else sized.available_bytes
        zone, rack = node.place
        return Host(node.name, zone, rack if racked else "", count, available_bytes, used_bytes)

    hosts = [create_host(node, node.bytes("DFS Used")) for node in live]
    if len(live) < scheme.width:
        # Each node has one piece of all data.
        missing_bytes = round(sum(host.used for host in hosts) * (scheme.width / len(live) - 1))
    else:
        missing_bytes = _estimate_missing_bytes(result, summaries, live, states, usage.object_bytes, scheme)
    if restored:
        hosts += _heal(result, [create_host(node, 0) for node in restored], missing_bytes)
    else:
        hosts = _heal(result, hosts, missing_bytes)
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
    storage_scenario(result, "hdfs", hosts, scheme, placement, spread, usage=usage)
    pangu = result.scenario["pangu"]
    if "bytes" not in pangu["dataset"]:
        raw_bytes = sum(min(host.used, MAX_FILL * host.capacity) for host in hosts)
        pangu["dataset"]["bytes"] = format_size(round(raw_bytes * scheme.data_count / scheme.width))
        design = {"kind": placement, "redundancy": pangu["redundancy"], "spread": copy(pangu.get("spread"))}
        pangu["dataset"]["filled_by"] = design
        result.comments["pangu.dataset"] = (
            "The bytes stored, each counted once. Only the design filled_by starts at the column fill."
        )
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
    if unsized := [node.name for node in restored if not node.bytes("Configured Capacity")]:
        result.assumed.append(f"Restored datanodes without a capacity are as large as the largest: {some(unsized)}.")
    return restored


def _describe_state(summaries: Sequence[_Block], nodes: Sequence[_Block], *, needs_restoring: bool) -> PresentState:
    """Return the nodes that are dead or out of service, and the blocks that are missing or under-replicated.

    With ``needs_restoring``, the scenario has nodes that are now out of service.
    """
    names: dict[str, list[str]] = {}
    for node in nodes:
        # A node can die while it is leaving.
        is_dead = node.section == "dead" and node.state not in ("decommissioned", "in maintenance")
        names.setdefault("dead" if is_dead else node.state, []).append(node.name)
    dead_names = names.get("dead", [])
    dead = describe_count(len(dead_names), "datanode", "dead") + (f" ({some(dead_names)})" if dead_names else "")
    details = [
        f"{describe_count(len(names[state]), 'datanode', phrase)}: {some(names[state])}."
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
        fill_ratio = sum(node.bytes("DFS Used") for node in live) / sum(node.available_bytes for node in live)
        details.append(f"The datanodes in service are {describe_fill(fill_ratio)} on average.")
    return PresentState(
        subject="the cluster",
        headline=f"Present state of the HDFS cluster of {counted(len(nodes), 'datanode')}: {dead}.",
        details=tuple(details),
        is_healed=is_healed and not needs_restoring,
    )


def _sum_counts(summaries: Sequence[_Block], key: str) -> int | None:
    """Return the total of a line of the summaries; None if one lacks the line, or it is damaged."""
    with suppress(ScenarioError):
        return sum(summary[key].whole() for summary in summaries)
    return None


def _estimate_missing_bytes(
    result: Imported,
    summaries: Sequence[_Block],
    live: Sequence[_Block],
    others: Mapping[str, Sequence[_Block]],
    block_bytes: int,
    scheme: Redundancy,
) -> int:
    """Return the bytes that the ``live`` nodes must still receive, and account for them.

    ``others`` has the other nodes by state. ``block_bytes`` is the mean size of a block, or 0 if it is unknown. The
    summary counts the blocks that dead and decommissioning nodes leave short, so their bytes are only a bound.
    """
    used_bytes = sum(node.bytes("DFS Used") for node in live)
    leaving = [node for state in ("dead", "decommission in progress") for node in others.get(state, ())]
    if all(summary[_UNDER_REPLICATED] for summary in summaries):
        # A block without any replica cannot be healed.
        blocks = sum(
            max(0, summary[_UNDER_REPLICATED].whole() - summary["Missing blocks"].whole(0)) for summary in summaries
        )
        missing_bytes = blocks * block_bytes
        if blocks and not block_bytes:
            # A dead node may be listed as empty.
            bound_bytes = sum(node.bytes("DFS Used") or used_bytes // len(live) for node in leaving)
            missing_bytes = min(blocks * _BLOCK_BYTES, bound_bytes or used_bytes // max(1, scheme.width - 1))
        if blocks:
            result.assumed.append(
                f"Each of {blocks:,} under-replicated blocks lacks one replica of {size(missing_bytes / blocks)}."
            )
    else:
        missing_bytes = sum(node.bytes("DFS Used") for node in leaving)
    # HDFS does not replace the replicas of nodes in maintenance, but the scenario does not have these nodes.
    paused = [node for state in ("in maintenance", "entering maintenance") for node in others.get(state, ())]
    return missing_bytes + sum(node.bytes("DFS Used") for node in paused)


def _heal(result: Imported, hosts: Sequence[Host], missing_bytes: int) -> list[Host]:
    """Return the hosts with the missing bytes, of which each gets a share by its free space, and account for them."""
    free = [max(0.0, MAX_FILL * host.capacity - host.used) for host in hosts]
    free_bytes = sum(free)
    if missing_bytes:
        result.read.append(
            f"Replicas of {size(missing_bytes)} are missing or on nodes that are left out. They count as used."
        )
    if missing_bytes > free_bytes:
        result.assumed.append(
            f"The cluster cannot heal: {size(missing_bytes - free_bytes)} find no room, and are left out."
        )
    share = min(1.0, missing_bytes / free_bytes) if free_bytes else 0.0
    return [replace(host, used=host.used + share * room) for host, room in zip(hosts, free, strict=True)]


def _blocks(path: Path) -> list[_Block]:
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
    blocks[0].bytes("Configured Capacity")
    if total is None and not section:
        raise ScenarioError(f"{path}: Live datanodes: the section is missing; run the report as the HDFS superuser")
    for block in blocks[1:]:
        if not block["Last contact"]:
            block["Last contact"].expected("this line in a complete report")
    counts = [(f"{name} datanodes", n, sum(block.section == name for block in blocks)) for name, n in announced.items()]
    for name, expected, found in [*counts, ("datanodes available", total or 0, len(blocks) - 1)]:
        if found < expected:
            raise ScenarioError(
                f"{path}: {name.capitalize()}: expected {expected}; found {found}: the report is truncated"
            )
    return blocks
