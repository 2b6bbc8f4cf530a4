"""Readers of block I/O traces, in which each row is a read or a write of a device."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from itertools import groupby
from pathlib import Path

from feitian_sim.kernel import SECOND, record
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.rows import parse_integer, parse_seconds, read_table_rows, read_text_rows

_SECTOR_BYTES = 512
#: A larger request is taken for a wrong column: Linux splits requests at a few MiB.
_MAX_REQUEST_BYTES = 1 << 30
#: READ and WRITE with 6, 10, 12 and 16 bytes. Source: SCSI Block Commands (SBC-3).
_SCSI_OPS = dict.fromkeys(("8", "28", "a8", "88"), "read") | dict.fromkeys(("a", "2a", "aa", "8a"), "write")


@record
class BlockRequest:
    """A read or a write of the device ``name``, with its arrival time on the trace's clock."""

    arrive_ns: int
    name: str
    op: str
    offset_bytes: int
    size_bytes: int

    @property
    def rows(self) -> int:
        """The number of trace rows that this request came from; always 1."""
        return 1

    def cover(self, unit_bytes: int) -> range:
        """Return the numbers of the blocks or chunks of ``unit_bytes`` that the request touches."""
        return range(self.offset_bytes // unit_bytes, -(-(self.offset_bytes + self.size_bytes) // unit_bytes))


@dataclass(frozen=True, slots=True)
class BlockFormat:
    """A format of block traces: how a file splits into rows, how a row is parsed, and a description."""

    split: Callable[[Path, TraceAccount], Iterator[tuple[int, list[str]]]]
    parse: Callable[[list[str]], BlockRequest]
    what_it_is: str
    #: For a coarse clock, its tick. The requests of one tick are spread evenly over it, because they were no burst.
    tick_ns: int = 0

    def read(self, path: Path, account: TraceAccount, origin_ns: int = 0) -> Iterator[BlockRequest]:
        """Yield the requests of a file, timed from ``origin_ns``. Raises ScenarioError for bad rows."""
        for time_ns, group in groupby(self._parse_rows(path, account), lambda request: request.arrive_ns):
            requests = list(group)
            for number, request in enumerate(requests):
                yield replace(request, arrive_ns=time_ns - origin_ns + self.tick_ns * number // len(requests))

    def _parse_rows(self, path: Path, account: TraceAccount) -> Iterator[BlockRequest]:
        for line, cells in self.split(path, account):
            try:
                request = self.parse(cells)
                if request.size_bytes > _MAX_REQUEST_BYTES:
                    raise BadRowError(f"the request has {request.size_bytes} bytes: at most 1GiB is possible")
            except BadRowError as error:
                account.record_bad_row(path, line, str(error))
                continue
            account.rows += 1
            if request.op not in ("read", "write"):
                account.drop(f"command {request.op} neither reads nor writes", work=0)
            elif not request.size_bytes:
                account.drop("has no bytes", work=0)
            else:
                yield request


def _parse_op(text: str, what: str, read: str, write: str) -> str:
    op = {read.lower(): "read", write.lower(): "write"}.get(text.strip().lower())
    if op is None:
        raise BadRowError(f"{what} is {text!r}: {read} or {write} is needed")
    return op


def _parse_msr(cells: list[str]) -> BlockRequest:
    time, host, disk, op, offset, size, _ = cells
    # A Windows file time counts ticks of 100 ns.
    time_ns, device = parse_integer(time, "Timestamp", 0) * 100, f"{host.strip()}_{parse_integer(disk, 'DiskNumber', 0)}"
    op = _parse_op(op, "Type", "Read", "Write")
    return BlockRequest(time_ns, device, op, parse_integer(offset, "Offset", 0), parse_integer(size, "Size", 0))


def _parse_mqsim(cells: list[str]) -> BlockRequest:
    time, device, sector, sectors, op = cells
    extent = (
        parse_integer(sector, "the sector", 0) * _SECTOR_BYTES,
        parse_integer(sectors, "the number of sectors", 0) * _SECTOR_BYTES,
    )
    return BlockRequest(parse_integer(time, "the time", 0), device, _parse_op(op, "the type", "1", "0"), *extent)


def _parse_cloudphysics(cells: list[str]) -> BlockRequest:
    _, time, op, size, sector = cells
    try:
        code = f"{int(op, 16):x}"
    except ValueError:
        raise BadRowError(f"op is {op!r}: a SCSI command in hexadecimal is needed, such as 28 or 2a") from None
    extent = parse_integer(sector, "lbn", 0) * _SECTOR_BYTES, parse_integer(size, "size", 0)
    return BlockRequest(parse_seconds(time, "time"), "0", _SCSI_OPS.get(code, code), *extent)


_MSR_COLUMNS = ("Timestamp", "Hostname", "DiskNumber", "Type", "Offset", "Size", "ResponseTime")
BLOCK_FORMATS: Mapping[str, BlockFormat] = frozendict(
    {
        "msr": BlockFormat(
            partial(read_table_rows, columns=_MSR_COLUMNS, texts=("Hostname", "Type"), unread=("ResponseTime",)),
            _parse_msr,
            "a trace of MSR Cambridge (Narayanan et al., FAST 2008), published at iotta.snia.org",
        ),
        "mqsim": BlockFormat(
            partial(read_text_rows, fields=5, comment="#"),
            _parse_mqsim,
            "a disk trace of MQSim, published at github.com/CMU-SAFARI/MQSim",
        ),
        "cloudphysics": BlockFormat(
            partial(
                read_table_rows, columns=("version", "time", "op", "size", "lbn"), texts=("op",), unread=("version",)
            ),
            _parse_cloudphysics,
            "a virtual disk of CloudPhysics as CSV, published at github.com/1a1a11a/libCacheSim",
            SECOND,
        ),
    }
)
