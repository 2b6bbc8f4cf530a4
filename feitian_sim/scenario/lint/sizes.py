"""Checks of sizes against hard limits: of a message, a chunk, a log record, a file of Nuwa, a row, an upload.

:func:`_limits` lists each size of a scenario with its limit. A size that always exceeds its limit is an error; a
distribution that sometimes does is a warning. Replies are not limited by ``kuafu.largest``, so pages and reads are not
listed. Pangu splits writes of files and of blocks itself.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
from feitian_sim.kernel import Distribution
from feitian_sim.kernel.units import format_size, rounded_size
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.pangu.loads.config import AppendLoad, LogHistoryLoad, MixLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix
from feitian_sim.runtime.lint import KeyPath, Problem
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import Draft
from feitian_sim.services.oss.loads.config import ObjectHistoryLoad, ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.oss.messages import MOST_PARTS, PutObject
from feitian_sim.services.ots.keys import table_prefix
from feitian_sim.services.ots.loads.config import TableHistoryLoad, YcsbLoad
from feitian_sim.services.ots.records import record_bytes
from feitian_sim.services.ots.schema import MOST_BYTES_WRITTEN, MOST_CELL_BYTES
from feitian_sim.services.rds.config import RecordsDataset
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.rpc.config import RpcLoad

#: A distribution gets a warning if at least this share of its draws is too large. Source: own assumption.
_WARNING_SHARE = 0.001
#: The quantile that stands for the smallest draw.
_SMALLEST_DRAW = 1e-9
#: The headers of requests, as their ``wire_bytes`` count them.
_OSS_HEADER_BYTES = PutObject("", "", (), None).wire_bytes
_NUWA_HEADER_BYTES = 160


@dataclass(frozen=True, slots=True)
class _Limit:
    """A size at ``path`` that must not be above ``max_bytes``. ``size`` is None where a data file has the sizes."""

    path: KeyPath
    what: str
    size: int | Distribution | None
    max_bytes: int
    #: What sets the limit, with its key.
    reason: str

    def is_exceeded_at(self, quantile: float) -> bool:
        size = self.size.quantile(quantile) if isinstance(self.size, Distribution) else self.size
        return size is not None and int(size) > self.max_bytes

    def __str__(self) -> str:
        return f"at most {format_size(max(0, self.max_bytes))} is possible, because {self.reason}"


def sizes_are_within_limits(draft: Draft) -> Iterator[Problem]:
    """No size is certain to be rejected. Of several limits of one key, the lowest is reported."""
    exceeded = [limit for limit in _limits(draft) if limit.is_exceeded_at(_SMALLEST_DRAW)]
    for path in dict.fromkeys(limit.path for limit in exceeded):
        lowest = min((limit for limit in exceeded if limit.path == path), key=lambda limit: limit.max_bytes)
        yield draft.problem(path, f"{lowest.what} is too large: {lowest}")


def drawn_sizes_are_within_limits(draft: Draft) -> Iterator[Problem]:
    """Warning: some of the sizes that are drawn, or read from a data file, will be rejected."""
    for limit in _limits(draft):
        if limit.size is None:
            yield draft.problem(limit.path, f"{limit.what} may be too large: {limit}")
        elif isinstance(limit.size, Distribution) and limit.is_exceeded_at(1 - _WARNING_SHARE):
            share = 1 - limit.size.share_below(limit.max_bytes)
            yield draft.problem(limit.path, f"{limit.what} is too large in {share:.1%} of the draws: {limit}")


def _limits(draft: Draft) -> Iterator[_Limit]:
    scenario = draft.scenario
    if not draft.sound(*((name,) for name in ("kuafu", "nuwa", "pangu", "ots", "oss", "rds"))) or scenario.is_batched:
        return
    yield _message(scenario, ("kuafu", "largest"), "even a request without data", SMALL_MESSAGE_BYTES)
    if scenario.oss is not None:
        if scenario.pangu is not None:
            yield _log_record(scenario, ("oss", "small"), "a small object", scenario.oss.small)
            yield _file_record(scenario, ("oss", "block"), "a block", scenario.oss.block)
        if scenario.rds is not None and any(database.backup for database in scenario.rds.databases):
            yield from _upload(scenario, (), "a backup", None)
    for number, database in enumerate(scenario.rds.databases if scenario.rds is not None else ()):
        if isinstance(database.dataset, RecordsDataset):
            path, size = ("rds", "databases", number, "dataset", "record"), database.dataset.record
            reason = f"a transaction may fill a quarter of storage.log, {rounded_size(database.storage.log)}"
            yield _Limit(path, "a record", size, database.storage.log // 4, reason)
    for where, load in draft.items("load"):
        yield from _of_load(scenario, where, load)


def _of_load(scenario: Scenario, path: KeyPath, load: Any) -> Iterator[_Limit]:
    if isinstance(load, RpcLoad):
        yield _message(scenario, (*path, "request_size"), "a request", load.request_size)
        if load.large is not None:
            yield _message(scenario, (*path, "large", "size"), "a large request", load.large.size)
    elif isinstance(load, NuwaLoad) and scenario.coordination is not None and load.ratios.put + load.ratios.create:
        key, max_bytes = (*path, "value_size"), scenario.coordination.value_limit
        yield _Limit(key, "a value", load.value_size, max_bytes, f"nuwa.value_limit is {rounded_size(max_bytes)}")
        yield _message(scenario, key, "a value", load.value_size, _NUWA_HEADER_BYTES)
    elif scenario.pangu is not None:
        yield from _of_file_load(scenario, path, load)
        yield from _of_table_load(scenario, path, load)
        yield from _of_object_load(scenario, path, load) if scenario.oss is not None else ()


def _of_file_load(scenario: Scenario, path: KeyPath, load: Any) -> Iterator[_Limit]:
    if isinstance(load, WriteLoad | MixLoad) and load.file_size is not None:
        capacity_bytes = scenario.cluster.capacity_bytes
        reason = f"all disks of the cluster hold {rounded_size(capacity_bytes)}"
        if capacity_bytes and (isinstance(load, WriteLoad) or load.ratios.write):
            yield _Limit((*path, "file_size"), "a file", load.file_size, capacity_bytes, reason)
    if isinstance(load, AppendLoad | MixLoad) and load.record_size is not None:
        if isinstance(load, AppendLoad) or load.ratios.append:
            yield _file_record(scenario, (*path, "record_size"), "a record", load.record_size)
    elif isinstance(load, LogHistoryLoad):
        yield _log_record(scenario, (*path, "record_size"), "a record", load.record_size)
    elif isinstance(load, OnlineLoad) and isinstance(load.mix, OnlineMix) and load.mix.append:
        record = _log_record if load.appends_to == "log" else _file_record
        yield record(scenario, (*path, "mix", "append_size"), "an append", load.mix.append_size)
    elif isinstance(load, FuxiServiceLoad):
        key = (*path, "request_size")
        yield _message(scenario, key, "a request", load.request_size)
        if load.writes:
            yield _log_record(scenario, key, "a write", load.request_size)


def _of_table_load(scenario: Scenario, path: KeyPath, load: Any) -> Iterator[_Limit]:
    if isinstance(load, YcsbLoad) and load.file is None and scenario.ots is not None:
        if any(table.name == load.table and table.records for table in scenario.ots.tables):
            # The records exist, and the load may only read them.
            return
        assert load.fieldcount is not None, "without a property file the preset sets it"
        assert load.fieldlength is not None, "without a property file the preset sets it"
        key, cell_bytes = (*path, "fieldlength"), load.fieldlength
        row_bytes = record_bytes(table_prefix(load.table), load.fieldcount, cell_bytes)
    elif isinstance(load, TableHistoryLoad):
        key, cell_bytes, row_bytes = (*path, "row_size"), load.row_size, load.row_size
    else:
        return
    row = f"a row of {rounded_size(row_bytes)}"
    yield _Limit(key, "a column", cell_bytes, MOST_CELL_BYTES, "that is the limit of a column in OTS")
    yield _Limit(key, row, row_bytes, MOST_BYTES_WRITTEN, "that is the limit of a write in OTS")
    yield _log_record(scenario, key, row, row_bytes)


def _of_object_load(scenario: Scenario, path: KeyPath, load: Any) -> Iterator[_Limit]:
    assert scenario.oss is not None
    if isinstance(load, ObjectsLoad | ObjectTraceLoad) and load.file is not None:
        yield from _upload(scenario, path, f"an object of {load.file}", None)
    elif isinstance(load, ObjectsLoad) and load.ratios.put:
        yield from _upload(scenario, (*path, "size"), "an object", load.size)
    elif isinstance(load, ObjectHistoryLoad):
        yield from _upload(scenario, (*path, "object_size"), "an object", load.object_size)
        if load.ratios.upload:
            yield _message(scenario, (*path, "part_size"), "a part", load.part_size, _OSS_HEADER_BYTES)


def _upload(scenario: Scenario, path: KeyPath, what: str, size: int | Distribution | None) -> Iterator[_Limit]:
    """The limits of objects, which a client sends in parts of ``oss.client.part``."""
    assert scenario.oss is not None
    part_bytes = scenario.oss.client.part
    message = _message(scenario, ("oss", "client", "part"), f"a part of {what}", size, _OSS_HEADER_BYTES)
    if part_bytes > message.max_bytes:
        yield message
    elif size is not None:
        reason = f"an upload has up to {MOST_PARTS:,} parts, and oss.client.part is {rounded_size(part_bytes)}"
        yield _Limit(path, what, size, MOST_PARTS * part_bytes, reason)


def _message(
    scenario: Scenario, path: KeyPath, what: str, size: int | Distribution | None, header_bytes: int = 0
) -> _Limit:
    largest = scenario.kuafu.largest
    header = f" and a header of {header_bytes}B" if header_bytes else ""
    reason = f"it{header} must fit into one message, and kuafu.largest is {rounded_size(largest)}"
    return _Limit(path, what, size, largest - header_bytes, reason)


def _file_record(scenario: Scenario, path: KeyPath, what: str, size: int | Distribution) -> _Limit:
    assert scenario.pangu is not None
    chunk_bytes = scenario.pangu.chunk_size
    reason = f"it must fit into one chunk, and pangu.chunk_size is {rounded_size(chunk_bytes)}"
    return _Limit(path, what, size, chunk_bytes, reason)


def _log_record(scenario: Scenario, path: KeyPath, what: str, size: int | Distribution) -> _Limit:
    """A record of a log file has up to a quarter of a chunk, and travels in one message."""
    chunk = _file_record(scenario, path, what, size)
    reason = f"a log record may fill a quarter of a chunk, and pangu.chunk_size is {rounded_size(chunk.max_bytes)}"
    quarter = replace(chunk, max_bytes=chunk.max_bytes // 4, reason=reason)
    return min(quarter, _message(scenario, path, what, size, SMALL_MESSAGE_BYTES), key=lambda limit: limit.max_bytes)
