"""Reads the plain text of ``ceph osd df tree`` or ``ceph osd tree`` into the form that ``-f json`` gives.

The columns differ between releases, and pasting often loses their alignment, so rows are read by words. Sizes are rounded
to two or three digits there; the weight and the percentage of use have more.
"""

import re
from functools import lru_cache
from pathlib import Path
from typing import Any

from feitian_sim.experiments.importers.ceph_outline import OutlineRow, find_parents
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize

_HEADER = re.compile(r"\s*ID\s+(?:CLASS\s+)?WEIGHT\s")
_NUMBER = r"\d{1,15}(?:\.\d{1,15})?"
#: A row, before and after the column PGS, which old releases lack.
_ROW_START = (
    rf"\s*(?P<id>-?\d{{1,9}})\s+(?:(?P<device_class>[^\d\s]\S*)\s+)?(?P<weight>{_NUMBER})\s+(?P<reweight>-|{_NUMBER})\s+"
    rf"(?P<size>{_NUMBER}) ?(?P<unit>[kKMGTPE]?)i?B?\s"
    rf"(?:\s*(?P<used_text>(?P<used>{_NUMBER}) ?(?P<used_unit>[kKMGTPE]?)i?B?)(?=\s))?"
    rf".*\s(?P<percent>{_NUMBER}|-?nan)\s+(?:{_NUMBER}|-?nan)\s+"
)
_ROW_END = r"\s*(?:(?P<status>up|down|destroyed)\s+)?(?:(?P<osd>osd)\.\d+|(?P<type>[a-zA-Z]\S*) (?P<name>\S+))\s*"
#: A row of ``ceph osd tree``, which has no sizes. It ends with the primary affinity.
_PLAIN_ROW = (
    rf"\s*(?P<id>-?\d{{1,9}})\s+(?:(?P<device_class>[^\d\s]\S*)\s+)?(?P<weight>{_NUMBER})\s+"
    rf"(?:(?P<osd>osd)\.\d+\s+(?P<status>up|down|destroyed|DNE)\s+(?P<reweight>{_NUMBER})"
    rf"(?:\s+(?P<affinity>{_NUMBER}))?"
    r"|(?P<type>(?!osd\.)[a-zA-Z]\S*)\s+(?P<name>\S+))\s*"
)
#: A line that starts with an id, and does not end as a prompt does. Any other text, such as a prompt, ends the table.
_BROKEN_ROW = re.compile(r"-|-?\d+(?:\s.*[^#$%>])?")
#: How ``ceph status``, ``ceph health`` and ``ceph osd dump``, which may be pasted with a table, list the cluster's flags.
_FLAGS = re.compile(r"^[ \t]*flags ([a-z_,-]+)[ \t\r]*$|(?<!\S)([a-z_,-]+) flag\(s\) set", re.MULTILINE)
#: The columns that no row is read from.
_UNREAD_COLUMNS = ("DATA", "OMAP", "META", "AVAIL", "VAR")
_KIB_PER_TIB = 1 << 30
_REMEDY = "paste the whole output of `ceph osd df tree` or `ceph osd tree`, or use `-f json`"


def read_table(text: str, path: Path) -> Field | None:
    """Return the tree in ``text`` with its ``nodes``, and any ``flags`` beside it; None if there is no such table.

    Raises ScenarioError with the line if the table is damaged or truncated.
    """
    lines = list(enumerate(text.splitlines(), 1))
    first = next((number for number, line in lines if _HEADER.match(line)), None)
    if first is None:
        return None
    columns = set(lines[first - 1][1].split())
    if {"SIZE", "%USE", "NAME"} <= columns:
        pattern = re.compile(_ROW_START + (r"(?P<pgs>\d{1,9}|-)" if "PGS" in columns else "(?P<pgs>)") + _ROW_END)
    elif {"NAME", "REWEIGHT"} <= columns and "SIZE" not in columns:
        pattern = re.compile(_PLAIN_ROW)
    else:
        raise ScenarioError(f"{path}:{first}: expected the columns SIZE, %USE and TYPE NAME: {_REMEDY}")
    rows, has_total = [], False
    for number, line in lines[first:]:
        if (has_total := line.split()[:1] == ["TOTAL"]) or line.startswith("```"):
            break
        if row := pattern.fullmatch(line[:1000]):
            rows.append((number, row))
        elif line.strip():
            next_line = next((later for _, later in lines[number:] if later.strip()), "")
            if _BROKEN_ROW.fullmatch(line[:1000].strip()) or pattern.fullmatch(next_line[:1000]):
                raise ScenarioError(f"{path}:{number}: this row is cut off or damaged: {_REMEDY}")
            break
    _check_rows(rows, path)
    nodes = _link([row for _, row in rows])
    weights = {node["id"]: node["crush_weight"] for node in nodes}
    for (number, _), node in reversed(list(zip(rows, nodes, strict=True))):
        listed = sum(weights[child] for child in node.get("children", ()))
        # A complete table may be filtered by class.
        if "children" in node and not has_total and listed < node["crush_weight"] - 1e-3 * len(node["children"]) - 0.01:
            raise ScenarioError(
                f"{path}:{number}: {node['type']} {node['name']:.60} has a weight of {node['crush_weight']:g}, and its "
                f"rows only {listed:g}, so the table is truncated: {_REMEDY}"
            )
    if "SIZE" in columns:
        _check_sizes(rows, nodes, path)
    around = "\n".join(line[:1000] for _, line in (*lines[:first], *lines[rows[-1][0] if rows else first :]))
    flags = ",".join(listed or warned for listed, warned in _FLAGS.findall(around))
    unread = {f"column {name}": True for name in _UNREAD_COLUMNS if name in columns}
    return Field({"nodes": nodes, "flags": flags} | unread, path)


def _check_rows(rows: list[tuple[int, re.Match[str]]], path: Path) -> None:
    """Raise ScenarioError for a value that is out of range, or an id that is listed twice below one root."""
    lines: dict[int, int] = {}
    for number, row in rows:
        if row["type"] == "root":
            lines.clear()
        for column, key, limit in (("%USE", "percent", 100), ("REWEIGHT", "reweight", 1)):
            text = row[key] if key in row.re.groupindex else None
            if text not in (None, "-") and float(row[key]) > limit:
                raise ScenarioError(f"{path}:{number}: expected at most {limit} in the column {column}; found {text}")
        if (earlier := lines.setdefault(int(row["id"]), number)) != number:
            raise ScenarioError(f"{path}:{number}: the ID {row['id']} is also in line {earlier}: {_REMEDY}")


def _check_sizes(rows: list[tuple[int, re.Match[str]]], nodes: list[dict[str, Any]], path: Path) -> None:
    """Raise ScenarioError for an OSD that uses more than its size, or a bucket that is larger than its rows.

    Unlike its weight, the size of a bucket follows a filter.
    """
    max_kib = {}
    for (number, row), node in zip(rows, nodes, strict=True):
        size_kib, step_kib = _read_size(row)
        max_kib[node["id"]] = size_kib + step_kib
        if row["used"] and not row["type"]:
            used_kib, used_step_kib = _convert_to_kib(row["used"], row["used_unit"])
            if used_kib - used_step_kib > max_kib[node["id"]]:
                raise ScenarioError(
                    f"{path}:{number}: expected at most the SIZE of {node['name']} as its used space; found "
                    f"{row['used_text'].strip()}"
                )
    for (number, row), node in reversed(list(zip(rows, nodes, strict=True))):
        size_kib, step_kib = _read_size(row)
        if "children" in node and size_kib - step_kib > sum(max_kib[child] for child in node["children"]):
            raise ScenarioError(
                f"{path}:{number}: the SIZE of {node['type']} {node['name']:.60} is more than that of its "
                f"{pluralize(len(node['children']), 'row')}, so rows are missing: {_REMEDY}"
            )


def _read_size(row: re.Match[str]) -> tuple[float, float]:
    """Return the column SIZE and the value of its last digit, in KiB."""
    return _convert_to_kib(row["size"], row["unit"])


@lru_cache(maxsize=4096)
def _convert_to_kib(digits: str, unit: str) -> tuple[float, float]:
    """Return a size and the value of its last digit, in KiB. ``unit`` is a letter such as ``G``, or empty for bytes."""
    unit_kib = 1024.0 ** "KMGTPE".find(unit.upper() or "B")
    return float(digits) * unit_kib, unit_kib * 0.1 ** len(digits.partition(".")[2])


def _link(rows: list[re.Match[str]]) -> list[dict[str, Any]]:
    """Return a node for each row, with the ids of its children."""
    nodes: list[dict[str, Any]] = []
    for row, parent in zip(rows, find_parents([_outline(row) for row in rows]), strict=True):
        node: dict[str, Any] = {"id": int(row["id"]), "crush_weight": float(row["weight"])}
        nodes.append(
            node | ({"type": row["type"], "name": row["name"], "children": []} if row["type"] else _describe_osd(row))
        )
        if parent is not None:
            nodes[parent]["children"].append(node["id"])
    return nodes


def _outline(row: re.Match[str]) -> OutlineRow:
    before = row.string[: row.start("type" if row["type"] else "osd")]
    return OutlineRow(
        kind=row["type"] or "",
        weight=float(row["weight"]),
        gap=len(before[len(before.rstrip()) :].expandtabs()),
        column=len(before.expandtabs()),
    )


def _describe_osd(row: re.Match[str]) -> dict[str, Any]:
    node: dict[str, Any] = {
        "name": f"osd.{row['id']}",
        "device_class": row["device_class"],
        "reweight": row["reweight"].replace("-", "1"),
        "status": row["status"],
    }
    if "size" not in row.re.groupindex:
        return node | {"primary_affinity": row["affinity"]}
    size_kib, step_kib = _read_size(row)
    weight_kib = float(row["weight"]) * _KIB_PER_TIB
    # By default the weight is the size in TiB.
    if size_kib and abs(weight_kib - size_kib) <= 0.5 * step_kib:
        size_kib = weight_kib
    return node | {
        "kb": size_kib,
        "kb_used": 0 if "nan" in row["percent"] else size_kib * float(row["percent"]) / 100,
        "pgs": (row["pgs"] or "0").replace("-", "0"),
    }
