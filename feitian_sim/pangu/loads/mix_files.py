"""Importers of mixes: the proportions and sizes of appends, reads and writes in published traces and configurations.

=========== ==================================================== ===================================================
file        what it is                                           what is kept
=========== ==================================================== ===================================================
.trace      block trace of MQSim: time, device, sector, sectors, reads and writes with their sizes
            0 for a write
.csv        block trace of CloudPhysics: the columns op and size reads and writes (SCSI 28 and 2a) with their sizes
.f          workload of Filebench                                reads, writes and appends, by how often each runs
.xml        workload of COSBench                                 reads and writes of its main stage
=========== ==================================================== ===================================================

Of BenchBase's configurations nothing can be kept: they have transactions without sizes. Times, places, flushes, and
which operation follows which are dropped everywhere. Sizes of reads and writes are rounded up to whole blocks of 4 KiB.
In a trace, sizes that less than 1 % of the reads, or of the writes, have are left out. The account has every row of a
trace, and every operation of a configuration: kept, or dropped for a reason.
"""

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.pangu.loads.online_config import OnlineMix
from feitian_sim.workloads.traces.account import BYTES, BadRowError, TraceAccount
from feitian_sim.workloads.traces.cosbench import find_writer, read_cosbench
from feitian_sim.workloads.traces.rows import parse_integer, read_table_rows, read_text_rows

_BLOCK_BYTES = 4096
_SECTOR_BYTES = 512
_RAREST = 0.01
_UNITS = {"": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30}

#: How often each operation occurs with each size in bytes.
Sizes = dict[str, Counter[int]]


def read_mix(path: Path) -> tuple[OnlineMix, TraceAccount]:
    """Read an operation mix from a file; return it with a tally of the rows kept and dropped.

    Raises ScenarioError if the file contains no reads, writes or appends.
    """
    account = TraceAccount(remedy="correct the file")
    name = path.name.removesuffix(".gz")
    readers = {".trace": _read_sector_rows, ".csv": _read_scsi_rows}
    suffix = Path(name).suffix
    if suffix in readers:
        sizes = _count_trace_sizes(readers[suffix](path, account), account)
    elif suffix == ".f":
        sizes = _count_filebench_sizes(read_text(path, limits.SCRIPT_CHARACTERS), account)
    elif suffix == ".xml":
        sizes = _count_cosbench_sizes(path, account)
    else:
        raise ScenarioError(f"{path}: not a known form of a mix: .trace, .csv, .f or .xml is needed")
    if not any(sizes.values()):
        raise ScenarioError(f"{path}: there are no reads, writes or appends with a size in it")
    return OnlineMix.model_validate(_mix(sizes)), account


def _mix(sizes: Sizes) -> dict[str, Any]:
    """Return the operation mix in scenario syntax, with proportions rounded to three significant digits."""
    total = sum(counts.total() for counts in sizes.values())
    mix: dict[str, Any] = {op: _round_share(counts.total() / total) for op, counts in sizes.items() if counts}
    for op, counts in sizes.items():
        if len(counts) == 1:
            mix[f"{op}_size"] = _format_size(*counts)
        elif counts:
            shares = [_round_share(counts[size] / counts.total()) for size in sorted(counts)]
            mix[f"{op}_size"] = {
                "kind": "empirical",
                "values": [_format_size(size) for size in sorted(counts)],
                "weights": shares,
            }
    return mix


def _round_share(share: float) -> float:
    return float(f"{share:.3g}")


def _format_size(size_bytes: int) -> str:
    return f"{size_bytes // 1024}KiB" if size_bytes % 1024 == 0 else f"{size_bytes}B"


def _round_to_blocks(size_bytes: float) -> int:
    return max(1, -int(-size_bytes // _BLOCK_BYTES)) * _BLOCK_BYTES


# Block traces


def _read_sector_rows(path: Path, account: TraceAccount) -> Iterator[tuple[str, int]]:
    for line, (_, _, _, sectors, is_read) in read_text_rows(path, account, 5, "#"):
        try:
            yield (
                ("read" if parse_integer(is_read, "the last field", 0) else "write"),
                parse_integer(sectors, "sectors", 1) * _SECTOR_BYTES,
            )
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))


def _read_scsi_rows(path: Path, account: TraceAccount) -> Iterator[tuple[str, int]]:
    for line, (op, size) in read_table_rows(path, account, ("op", "size"), texts=("op",)):
        try:
            yield {"28": "read", "2a": "write"}.get(op, op), parse_integer(size, "size", 0)
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))


def _count_trace_sizes(rows: Iterator[tuple[str, int]], account: TraceAccount) -> Sizes:
    sizes: Sizes = {"read": Counter(), "write": Counter()}
    account.measure = BYTES
    for op, size_bytes in rows:
        account.rows += 1
        if op in sizes:
            sizes[op][_round_to_blocks(size_bytes)] += 1
        else:
            account.drop(f"command {op} neither reads nor writes", work=0)
    for op, counts in sizes.items():
        minimum = _RAREST * counts.total()
        for size, count in list(counts.items()):
            if count < minimum:
                account.drop(f"a size that less than 1 % of the {op}s have", counts.pop(size), work=size * count)
            else:
                account.keep(count, work=size * count)
    return sizes


# Filebench

_COMMENT = re.compile(r"#.*")
#: A statement is a line, and the next one where it ends with a comma.
_STATEMENT = re.compile(r"^[ \t]*(set|define|thread|flowop)\b((?:[^\n]*,[ \t]*\n)*[^\n]*)", re.MULTILINE)
_ATTRIBUTE = re.compile(r"([\w$]+)=(cvar\([^)]*\)|[^,\s]+)")
_FILEBENCH_OPS = {
    "read": "read",
    "readwholefile": "read",
    "write": "write",
    "aiowrite": "write",
    "writewholefile": "write",
    "appendfile": "append",
    "appendfilerand": "append",
}


class _Thread:
    """A Filebench thread: the rate of its loop, and its operations."""

    def __init__(self, instances: float) -> None:
        self.rate = instances
        self.ops: list[tuple[str, dict[str, str]]] = []
        #: The file set of each open file.
        self.files: dict[str, str] = {}


def _count_filebench_sizes(text: str, account: TraceAccount) -> Sizes:
    """Count the operations of a Filebench workload by type and size.

    All threads are assumed to loop at the same rate, except that a thread waiting on a semaphore loops as often as the
    semaphore allows.
    """
    filesets, threads = _parse_filebench_threads(_COMMENT.sub("", text))
    waits = {
        op["name"]: (thread, float(op["value"])) for thread in threads for kind, op in thread.ops if kind == "semblock"
    }
    for thread, _ in waits.values():
        thread.rate = 0.0
    for thread in threads:
        for kind, op in thread.ops:
            if kind == "sempost" and op["target"] in waits:
                waiting, value = waits[op["target"]]
                waiting.rate += thread.rate * float(op["value"]) / value
    sizes: Sizes = {"append": Counter(), "read": Counter(), "write": Counter()}
    for thread in threads:
        for kind, op in thread.ops:
            account.rows += 1
            if kind not in _FILEBENCH_OPS:
                account.drop(f"{kind} moves no data of files")
                continue
            account.kept += 1
            fileset = op.get("filesetname") or op.get("filename") or thread.files.get(op.get("fd", "1"), "")
            doing, size_bytes = _FILEBENCH_OPS[kind], _parse_size(op.get("iosize", "0"))
            if kind.endswith("wholefile"):
                size_bytes = _parse_size(filesets[fileset]["size"])
            elif kind == "appendfilerand":
                account.note("an append of any size up to a limit: half of it")
                size_bytes /= 2
            if doing == "write" and "log" in fileset:
                account.note("a write to a log file: an append")
                doing = "append"
            size = max(1, int(size_bytes)) if doing == "append" else _round_to_blocks(size_bytes)
            # Counters have whole numbers: a millionth of a loop is precise enough.
            sizes[doing][size] += round(1e6 * thread.rate * float(op.get("iters", "1")))
    return sizes


def _parse_filebench_threads(text: str) -> tuple[dict[str, dict[str, str]], list[_Thread]]:
    known: dict[str, str] = {}
    filesets: dict[str, dict[str, str]] = {}
    threads: list[_Thread] = []
    processes = 1.0
    for keyword, rest in _STATEMENT.findall(text):
        found = {key: known.get(value, value) for key, value in _ATTRIBUTE.findall(rest)}
        if keyword == "set":
            known.update(found)
        elif keyword == "thread":
            threads.append(_Thread(processes * float(found.get("instances", "1"))))
        elif keyword == "flowop":
            if not threads:
                raise ScenarioError(f"flowop{rest} is outside a thread: move the operations of define flowop into one")
            kind, thread = rest.split()[0], threads[-1]
            if kind in ("openfile", "createfile"):
                thread.files[found.get("fd", "1")] = found.get("filesetname") or found.get("filename", "")
            thread.ops.append((kind, {"value": "1", **found}))
        elif rest.split()[0] in ("fileset", "file"):
            filesets[found["name"]] = found
        else:
            processes = float(found.get("instances", "1"))
    return filesets, threads


def _parse_size(text: str) -> float:
    """Parse a Filebench size such as ``16k`` into bytes.

    For a distribution such as ``cvar(type=cvar-gamma,parameters=mean:16384;gamma:1.5)``, return its mean.
    """
    mean = re.search(r"mean:(\d+)", text)
    if mean:
        return float(mean[1])
    size = re.fullmatch(r"(\d+)([kmg]?)", text)
    if size is None:
        raise ScenarioError(f"{text!r} is not a size: write 16k, 1m or a distribution with its mean")
    return float(size[1]) * _UNITS[size[2]]


# COSBench


def _count_cosbench_sizes(path: Path, account: TraceAccount) -> Sizes:
    """Count the reads and writes of a COSBench workload by their mean size. Reads have that of the prepared objects."""
    sizes: Sizes = {"read": Counter(), "write": Counter()}
    prepared, operations = read_cosbench(path, sizes, account)
    for operation in operations:
        writer = operation if operation.type == "write" else find_writer(operation, [*prepared, *operations])
        sizes[operation.type][_round_to_blocks(sum(writer.parse_sizes()) / 2)] += operation.weight
    return sizes
