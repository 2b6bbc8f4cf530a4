"""Reads ``hdfs dfsadmin -report`` of Hadoop 1 to 3. Source of the format: ``DatanodeInfo.getDatanodeReport``."""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_text
from feitian_sim.kernel import ScenarioError

_SECTION = re.compile(r"([A-Za-z ]{1,30}) datanodes(?: \((\d{1,9})\))?:", re.IGNORECASE)
_TOTALS = re.compile(r"Datanodes available: \d+ \((\d{1,9}) total")
_STATES = ("Normal", "Decommissioned", "Decommission in progress", "In maintenance", "Entering maintenance")
DEFAULT_RACK = "/default-rack"
UNDER_REPLICATED = "Under replicated blocks"
LOW_REDUNDANCY = "Low redundancy block groups"
PENDING_DELETION = "Pending deletion blocks"
#: The summary has this key, with any value, if the name node is in safe mode.
SAFE_MODE = "Safe mode is ON"
#: Other lines with a colon are messages of the client.
_KEY = re.compile(r"[A-Z][A-Za-z0-9 %()]*")


@dataclass(eq=False)
class Block:
    """The lines about one datanode, or the summary above them."""

    file: Path
    label: str
    section: str = ""
    values: dict[str, str] = field(default_factory=dict)
    read_keys: set[str] = field(default_factory=lambda: {"Name", "Hostname"})

    def __getitem__(self, key: str) -> Field:
        """Return the value of a line."""
        self.read_keys.add(key)
        return Field(self.values.get(key), self.file, f"{self.label}: {key}")

    def read_size_bytes(self, key: str) -> int:
        """Return the bytes that a line gives. Raises ScenarioError."""
        match = re.fullmatch(r"(\d{1,19})(?: ?\(.*\))?", self[key].read_string(""))
        return int(match[1]) if match else self[key].raise_expected("a number of bytes")

    @cached_property
    def capacity_bytes(self) -> int:
        """The configured capacity."""
        return self.read_size_bytes("Configured Capacity")

    @cached_property
    def used_bytes(self) -> int:
        """The bytes of HDFS's replicas."""
        return self.read_size_bytes("DFS Used")

    @property
    def name(self) -> str:
        """The host's name, or else its address."""
        address = self.values["Name"].split(" (")[0]
        return self.values.get("Hostname") or address.rpartition(":")[0] or address

    @property
    def place(self) -> tuple[str, str]:
        """The zone, which is empty if the path of the rack has one part, and the rack."""
        zone, _, rack = self["Rack"].read_string(DEFAULT_RACK).strip("/").partition("/")
        return (zone, rack.replace("/", "-")) if rack else ("", zone)

    def find_domain(self, kind: str) -> str:
        """Return a name for its host, rack or zone that no other has."""
        if kind == "host":
            return f"{self.name} ({self.values['Name'].split(' (')[0]})"
        return self["Rack"].read_string(DEFAULT_RACK) if kind == "rack" else self.place[0]

    @cached_property
    def available_bytes(self) -> int:
        """The space that HDFS uses or could use."""
        capacity_bytes = self.capacity_bytes
        if self["DFS Remaining"]:
            return max(1, min(capacity_bytes, self.used_bytes + self.read_size_bytes("DFS Remaining")))
        return max(1, capacity_bytes - (self.read_size_bytes("Non DFS Used") if self["Non DFS Used"] else 0))

    @cached_property
    def state(self) -> str:
        """Why the node is out of service, such as ``dead``; empty if it is in service."""
        state = self["Decommission Status"]
        if state.value not in _STATES:
            state.raise_expected(f"one of {', '.join(_STATES)}")
        if state.value != "Normal":
            return state.read_string().lower()
        return "dead" if self.section == "dead" or not self.capacity_bytes else ""

    @property
    def is_dead(self) -> bool:
        """Whether it has died, and HDFS replaces its replicas. A node can die while it is leaving."""
        return self.state == "dead" or (self.section == "dead" and self.state not in ("decommissioned", "in maintenance"))


def sum_counts(summaries: Sequence[Block], key: str) -> int | None:
    """Return the total of a line of the summaries; None if one lacks the line, or it is damaged."""
    with suppress(ScenarioError):
        return sum(summary[key].read_integer() for summary in summaries)
    return None


def list_unread(blocks: Sequence[Block]) -> list[str]:
    """Return the keys that were asked for in none of these blocks, and have a value other than zero in one."""
    read_keys = set[str]().union(*(block.read_keys for block in blocks))
    return [
        key
        for block in blocks
        for key, value in block.values.items()
        if key not in read_keys and _KEY.fullmatch(key) and value.partition(" ")[0] not in ("", "0")
    ]


def read_blocks(path: Path) -> list[Block]:
    """Return the summary and the datanodes, after checking that all which are announced are there and complete."""
    blocks = [Block(path, "the summary of `hdfs dfsadmin -report`")]
    announced: dict[str, int] = {}
    section, total = "", None
    for number, line in enumerate(map(str.strip, read_text(path).splitlines()), 1):
        key, colon, value = (part.strip() for part in line.partition(":"))
        if heading := _SECTION.fullmatch(line):
            section = heading[1].lower()
            announced |= {section: int(heading[2])} if heading[2] else {}
        elif totals := _TOTALS.match(line):
            total = int(totals[1])
        elif line.startswith(SAFE_MODE):
            blocks[0].values[SAFE_MODE] = "ON"
        elif colon:
            if key == "Name":
                blocks.append(Block(path, f"the datanode in line {number}", section))
            values = blocks[-1].values
            # Hadoop 3 has this line for replicated blocks, and again for coded ones.
            if key == PENDING_DELETION and re.fullmatch(r"\d{1,18} \d{1,18}", f"{values.get(key)} {value}"):
                values[key] = str(int(values[key]) + int(value))
            values.setdefault(key, value)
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
