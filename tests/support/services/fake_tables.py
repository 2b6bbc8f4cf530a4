"""A stand-in for the service below the client of OTS: partitions that keep their rows in a dict."""

from bisect import bisect_right, insort
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.service.messages import Answered
from feitian_sim.kernel import MILLISECOND, Simulation
from feitian_sim.kuafu import CallError
from feitian_sim.services.ots.catalogue import CATALOGUE
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.config import OtsClientConfig
from feitian_sim.services.ots.messages import (
    CONDITION_FAILED,
    ELSEWHERE,
    FENCED,
    ReadRows,
    RowsRead,
    RowsScanned,
    RowsWritten,
    ScanRows,
    Write,
    WriteRows,
)
from feitian_sim.services.ots.rows import Cell


class FakePartitions:
    """Answers requests after a millisecond, in the order in which they were asked. ``bounds``: where partitions start
    beside the first.

    ``seen``: the bounds that clients know; ``bounds`` may have more of them by now. ``silent``: nothing is answered.
    ``is_catalogue_away``: requests to the catalogue are not answered. ``silent_prefixes``: nor are those for keys with
    these prefixes.
    """

    def __init__(self, sim: Simulation, bounds: Sequence[bytes] = ()) -> None:
        self._sim = sim
        self.owner = sim.owner("partitions")
        self.bounds = sorted(bounds)
        self.seen = list(self.bounds)
        self.rows: dict[bytes, dict[str, Cell]] = {}
        self.requested: list[Any] = []
        # By request and key: the writes that were done, or rejected for good.
        self._done: dict[tuple[str, bytes], str] = {}
        self.rejected = ""
        self.silent = False
        self.is_catalogue_away = False
        self.silent_prefixes: list[bytes] = []

    @property
    def date_ns(self) -> int:
        return self._sim.now

    def name_attempt(self, key: bytes) -> str:
        return key.hex()

    def partition_of(self, key: bytes) -> int:
        """The place of the key's partition among those that clients know."""
        return bisect_right(self.seen, key)

    def split(self, key: bytes) -> None:
        """A partition starts at this key from now on. Clients do not know it."""
        insort(self.bounds, key)

    def query(
        self,
        key: bytes,
        done: Callable[[Answered | None, int], object],
        *,
        write: bool = False,
        body: Any = None,
        size_bytes: int = 256,
        until_ns: int = 0,
    ) -> None:
        """As a client of the service."""
        assert write == isinstance(body, WriteRows), "only what is asked for as a write may write"
        assert size_bytes > len(key)
        self.requested.append(body)
        is_silent = self.silent or key.startswith(tuple(self.silent_prefixes))
        if is_silent or (self.is_catalogue_away and key.startswith(CATALOGUE.prefix)):
            self._sim.call_at(until_ns, done, None, 1)
        elif self.rejected:
            self._sim.call_later(MILLISECOND, done, Answered(False, CallError("denied", "worker", self.rejected)), 1)
        else:
            self._sim.call_later(MILLISECOND, self._answer, key, body, done)

    def _answer(self, key: bytes, body: Any, done: Callable[[Answered | None, int], object]) -> None:
        place = bisect_right(self.bounds, key)
        match body:
            case ReadRows():
                here = [bisect_right(self.bounds, key) == place for key in body.keys]
                rows = tuple(self._read(key, body.columns) for key in body.keys)
                elsewhere = tuple(position for position, is_here in enumerate(here) if not is_here)
                done(Answered(True, RowsRead(rows, elsewhere)), 1)
            case WriteRows():
                done(Answered(True, self._write_once(body, place)), 1)
            case ScanRows():
                done(Answered(True, self._scan(body, place)), 1)

    def _read(self, key: bytes, columns: Sequence[str]) -> dict[str, Cell] | None:
        row = self.rows.get(key)
        return row and {name: cell for name, cell in row.items() if not columns or name in columns}

    def _write_once(self, body: WriteRows, place: int) -> RowsWritten:
        own = [write.key for write in body.writes if bisect_right(self.bounds, write.key) == place]
        if any((fence, key) in self._done and (body.id, key) not in self._done for fence in body.fences for key in own):
            return RowsWritten((FENCED,) * len(body.writes))
        errors = {key: self._done[body.id, key] for key in own if (body.id, key) in self._done}
        new = tuple(write for write in body.writes if write.key not in errors)
        for write, error in zip(new, self._write(replace(body, writes=new), place), strict=True):
            errors[write.key] = error
            if write.key in own and (body.final or not error):
                self._done[body.id, write.key] = error
        return RowsWritten(tuple(errors[write.key] for write in body.writes), len(new) < len(body.writes))

    def _write(self, body: WriteRows, place: int) -> list[str]:
        errors = [self._error(write, place) for write in body.writes]
        if body.together and any(errors):
            return [error or CONDITION_FAILED for error in errors]
        for write, error in zip(body.writes, errors, strict=True):
            if not error and write.kind == "delete":
                self.rows.pop(write.key, None)
            elif not error:
                old = self.rows.get(write.key, {}) if write.kind == "update" else {}
                kept = {name: cell for name, cell in old.items() if name not in write.drop}
                self.rows[write.key] = {**kept, **dict(write.cells)}
        return errors

    def _error(self, write: Write, place: int) -> str:
        if bisect_right(self.bounds, write.key) != place:
            return ELSEWHERE
        return "" if write.condition is None or write.condition.holds(self.rows.get(write.key)) else CONDITION_FAILED

    def _scan(self, body: ScanRows, place: int) -> RowsScanned:
        end = min([body.high, *self.bounds[place : place + 1]])
        keys = [key for key in sorted(self.rows) if body.low <= key < end]
        rows = tuple((key, self._read(key, body.columns) or {}) for key in keys[: body.limit])
        after = keys[body.limit] if len(keys) > body.limit else end
        return RowsScanned(rows, after if after < body.high else b"")


def table_client(sim: Simulation, partitions: FakePartitions, name: str = "client", **config: Any) -> TableClient:
    """A client of the instance ``shop``."""
    return TableClient(sim, partitions, "shop", name, OtsClientConfig.model_validate(config))
