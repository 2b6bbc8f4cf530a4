"""The nesting of a text tree of Ceph."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.ceph_table import read_table

#: The depth and the name of each row. A host is beside racks, and the types of one root are in an unusual order.
_BUCKETS = """\
0 root default
1 rack a
2 host ada
3 osd.0
3 osd.1
1 rack b
2 host bob
3 osd.2
1 host eve
2 osd.3
"""
_UNUSUAL = """\
1 osd.4
0 root other
1 rack c
2 row inner
3 host fay
4 osd.5
2 osd.6
0 osd.7
"""


def write_tree(outline: str, *, has_sizes: bool, indent: str = "    ") -> tuple[str, dict[str, list[str]]]:
    """Return the table, and the names of the children of each bucket."""
    rows = [(int(line[0]), line[2:]) for line in outline.splitlines()]
    lines = ["ID   CLASS  WEIGHT    TYPE NAME                    STATUS  REWEIGHT  PRI-AFF"]
    if has_sizes:
        lines = ["ID   CLASS  WEIGHT    REWEIGHT  SIZE    %USE   VAR   PGS  STATUS  TYPE NAME"]
    children = {}
    for index, (depth, name) in enumerate(rows):
        end = next((later for later in range(index + 1, len(rows)) if rows[later][0] <= depth), len(rows))
        weight = 4 * sum(below.startswith("osd") for _, below in rows[index:end])
        if is_osd := name.startswith("osd"):
            start = f"{name[4:]:>4}    hdd  {weight:8.5f}  "
        else:
            start = f"{-100 - index}         {weight:8.5f}  "
            children[name.split()[1]] = [below.split()[-1] for level, below in rows[index:end] if level == depth + 1]
        if has_sizes:
            reweight, groups, status = ("1.00000", "64", "up") if is_osd else ("-", "-", "")
            lines.append(
                f"{start}{reweight:>8}  {weight:2} TiB  40.00  1.00  {groups:>3}  {status:>6}  {indent * depth}{name}"
            )
        else:
            lines.append(f"{start}{indent * depth + name:28}" + "     up   1.00000  1.00000" * is_osd)
    return "\n".join(lines), children


def read_children(text: str) -> dict[str, list[str]]:
    tree = read_table(text, Path("tree.txt"))
    assert tree is not None
    nodes = {node["id"]: node for node in tree["nodes"].value}
    return {
        node["name"]: [nodes[child]["name"] for child in node["children"]] for node in nodes.values() if "type" in node
    }


@pytest.mark.parametrize("has_sizes", [False, True])
@pytest.mark.parametrize("indent", ["    ", "  "])
@pytest.mark.parametrize("paste", [str, str.strip])
def test_rows_nest_by_their_indentation(has_sizes: bool, indent: str, paste: Callable[[str], str]) -> None:
    text, children = write_tree(_BUCKETS + _UNUSUAL, has_sizes=has_sizes, indent=indent)
    assert read_children("\n".join(map(paste, text.splitlines()))) == children


@pytest.mark.parametrize("has_sizes", [False, True])
def test_without_indentation_the_weights_show_a_host_beside_racks(has_sizes: bool) -> None:
    text, children = write_tree(_BUCKETS, has_sizes=has_sizes)
    assert read_children(re.sub(" +", " ", text)) == children


def test_a_host_beside_racks_is_imported_without_a_rack(tmp_path: Path) -> None:
    path = tmp_path / "tree.txt"
    path.write_text(write_tree(_BUCKETS, has_sizes=True)[0])
    machines = import_ceph([path]).machines
    assert {row["name"]: (row["rack"], row["disks"]) for row in machines} == {
        "ada": ("a", "2"),
        "bob": ("b", "1"),
        "eve": ("", "1"),
    }
