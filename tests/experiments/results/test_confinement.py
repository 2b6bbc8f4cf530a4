"""Path confinement, and the guards that keep all writes and all DuckDB connections behind their one function."""

import ast
import os
import re
from collections.abc import Iterator
from pathlib import Path

import duckdb
import pytest

import feitian_sim
from feitian_sim.experiments.results.confinement import (
    check_tree,
    join_child,
    join_inside,
    open_output_file,
    remove,
    write_file,
)
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.services.odps.invariants import _open_engine
from feitian_sim.services.odps.sql.engine import _ensure_connection

PACKAGE = Path(feitian_sim.__file__).parent
#: Functions and methods that create, modify or delete a file. ``open``, ``replace`` and modules are handled separately.
WRITERS = {
    "write_text", "write_bytes", "mkdir", "touch", "unlink", "rmdir", "rename", "symlink_to", "hardlink_to", "chmod",
    "copy_into", "move_into", "savefig", "savez", "savetxt", "tofile", "to_csv", "to_parquet", "to_json", "to_pickle",
    "write_table", "write_parquet", "write_columns", "ParquetWriter", "FileHandler", "FileIO", "ZipFile", "extractall",
}  # fmt: skip
OS_WRITERS = {"remove", "removedirs", "renames", "replace", "makedirs", "link", "symlink", "truncate", "mkfifo"}
SHUTIL_READERS = {"which", "disk_usage", "get_terminal_size"}
#: The calls that the guard flags and that are safe, with the reason.
ALLOWED = {
    ("cli/untrusted_input.py", "open(os.devnull, 'wb')"): "the null device",
    ("experiments/results/event_files.py", "pq.write_table(table, file,"): "into a file from binary_file",
    ("experiments/runs/run_folder.py", "facts.write_parquet(join_inside("): "into a folder that was just created",
    ("report/figures/drawing/builder.py", "Figure.savefig(self.host or self,"): "an override of the method",
    ("report/figures/drawing/style.py", "figure.savefig(stream,"): "into memory",
}


def writes(source: str) -> Iterator[str]:
    """The calls and imports in ``source`` that can create, modify or delete a file."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.ImportFrom) and node.module in ("os", "shutil"):
            yield ast.unparse(node)
        if not isinstance(node, ast.Call):
            continue
        owner, _, name = ast.unparse(node.func).rpartition(".")
        arguments = [*node.args, *(keyword.value for keyword in node.keywords if keyword.arg == "mode")]
        if name == "open" and owner == "os":
            is_write = bool(re.search("O_WRONLY|O_RDWR|O_CREAT|O_TRUNC", ast.unparse(node)))
        elif name == "open" and owner != "webbrowser":
            modes = arguments[0 if owner else 1 :][:1]
            is_write = any(ast.unparse(mode) not in ("'r'", "'rb'") for mode in modes)
        elif owner == "shutil":
            is_write = name not in SHUTIL_READERS
        else:
            # Path.replace takes one argument, str.replace at least two.
            is_move = name == "replace" and bool(owner) and len(node.args) == 1 and not node.keywords
            is_write = name in WRITERS or is_move or (owner == "os" and name in OS_WRITERS)
        if is_write:
            yield ast.unparse(node)


@pytest.mark.slow
def test_only_the_confinement_module_writes_or_deletes():
    found = [
        (path.relative_to(PACKAGE).as_posix(), call)
        for layer in ("experiments", "report", "cli")
        for path in sorted((PACKAGE / layer).rglob("*.py"))
        if path != PACKAGE / "experiments" / "results" / "confinement.py"
        for call in writes(path.read_text(encoding="utf-8"))
    ]
    direct = [(file, call) for file, call in found if not any(file == at and call.startswith(ok) for at, ok in ALLOWED)]
    assert not direct, "use write_file, text_file, make_folder, move or remove of experiments.confinement"


@pytest.mark.parametrize(
    "call",
    ["p.write_text('')", "p.open('w')", "open(p, 'ab')", "p.open(mode=m)", "p.replace(q)", "os.replace(p, q)",
     "shutil.rmtree(p)", "from shutil import rmtree", "os.open(p, os.O_RDWR)", "frame.to_csv(p)"],
)  # fmt: skip
def test_the_guard_finds(call: str):
    assert list(writes(call))


@pytest.mark.parametrize("name", ["", ".", "..", "../x", "a/../../x", "a/..", "/etc/passwd", "a//b", "a\0", "\ud800"])
def test_names_that_are_not_inside_are_rejected(tmp_path: Path, name: str):
    with pytest.raises(EnvironmentFailure):
        join_inside(tmp_path, name)


def test_links_and_special_files_are_rejected_below_the_root_only(tmp_path: Path):
    (tmp_path / "real/a").mkdir(parents=True)
    root = tmp_path / "root"
    root.symlink_to(tmp_path / "real")
    assert join_inside(check_tree(root), "a", "b/c") == root / "a/b/c"
    (root / "a/up").symlink_to(tmp_path)
    (root / "a/dangling").symlink_to(tmp_path / "new")
    os.mkfifo(root / "a/fifo")
    for name in ("a/up", "a/up/real", "a/dangling", "a/fifo"):
        for operation in (join_inside, remove, lambda root, name: write_file(root, name, "")):
            with pytest.raises(EnvironmentFailure, match=r"symbolic link|FIFO"):
                operation(root, name)
    with pytest.raises(EnvironmentFailure, match="a/dangling is a symbolic link"):
        check_tree(root)
    with pytest.raises(EnvironmentFailure, match="not a plain name"):
        join_child(root, "a/b")


@pytest.mark.parametrize("name", ["page", ".page.partial"])
def test_a_write_does_not_pass_through_a_hard_link(tmp_path: Path, name: str):
    victim = write_file(tmp_path, "victim", "old")
    (tmp_path / name).hardlink_to(victim)
    assert (write_file(tmp_path, "page", "new").read_text(), victim.read_text()) == ("new", "old")


def test_the_user_may_name_a_link_or_a_device_as_output(tmp_path: Path):
    (tmp_path / "link").symlink_to(tmp_path / "real")
    for path in (tmp_path / "link", Path(os.devnull)):
        with open_output_file(path) as file:
            file.write(b"x")
    assert (tmp_path / "real").read_bytes() == b"x"
    assert Path(os.devnull).is_char_device()


def test_one_function_opens_duckdb_connections():
    pattern = re.compile(r"duckdb\.(connect|sql|execute|query)\(|from duckdb import")
    files = [path.name for path in PACKAGE.rglob("*.py") if pattern.search(path.read_text(encoding="utf-8"))]
    assert files == ["sql_connection.py"]


@pytest.mark.parametrize("connect", [_open_engine, _ensure_connection], ids=["checker", "model"])
def test_sql_cannot_reach_files(tmp_path: Path, connect):
    secret, new = write_file(tmp_path, "secret.csv", "a\n1\n"), tmp_path / "new.csv"
    for statement in (
        f"SELECT * FROM read_csv('{secret}')",
        f"SELECT * FROM read_text('{secret}')",
        f"COPY (SELECT 1) TO '{new}'",
        f"ATTACH '{new}'",
        "INSTALL httpfs",
        "SET enable_external_access = true",
        "SET threads = 2",
    ):
        with pytest.raises(duckdb.Error, match=r"disabled|locked"):
            connect().execute(statement)
    assert not new.exists()
