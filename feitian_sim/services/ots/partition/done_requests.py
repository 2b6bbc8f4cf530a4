"""Request deduplication: a partition remembers executed requests, so that a retry is not executed twice.

Outcomes are kept as long as a client may retry. They are stored per request and key, because partitions split and merge
and another partition may have executed the rest of a request. Outcomes are logged with their writes. When the log is
rolled, the earlier outcomes are written to a file (Lee and others, "Implementing linearizability at large scale and low
latency", SOSP 2015).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import takewhile

import msgpack

from feitian_sim.kernel import record

#: Outcomes by request and key: an error code, empty if the write was done.
Outcomes = dict[tuple[str, bytes], str]
#: Outcomes in one record of a file.
_PER_RECORD = 10_000
_OUTCOME_BYTES = 4


@record
class DoneFile:
    """File of write outcomes for deduplication, and its expiry time."""

    name: str
    until_ns: int


class DoneRequests:
    """Executed requests of a partition, with their outcomes. ``remember_ns``: the deduplication window."""

    def __init__(self, remember_ns: int) -> None:
        self._remember_ns = remember_ns
        self._in_flight: Outcomes = {}
        self._present: Outcomes = {}
        # Outcomes from before the last log roll, each with its expiry time, in order of expiry.
        self._earlier: dict[tuple[str, bytes], tuple[str, int]] = {}

    def find_outcome(self, request: str, key: bytes) -> str | None:
        """Return a write's error code (empty on success), or None if the partition has no record of the write.

        Writes that are not durable yet are included.
        """
        place = (request, key)
        error_code = self._in_flight.get(place)
        if error_code is None:
            error_code = self._present.get(place)
        if error_code is None and place in self._earlier:
            error_code = self._earlier[place][0]
        return error_code

    def start(self, request: str, key: bytes, error: str) -> None:
        """Record a write whose log append is in flight."""
        self._in_flight[request, key] = error

    def end(self, request: str, key: bytes) -> None:
        """Record that a write's log append has completed."""
        place = (request, key)
        self._present[place] = self._in_flight.pop(place)

    def cut(self, now_ns: int) -> tuple[int, Outcomes]:
        """On a log roll, return the expiry time and the write outcomes recorded since the previous roll."""
        last = (now_ns + self._remember_ns, self._present)
        self._keep(*last)
        self._present = {}
        over = list(takewhile(lambda place: self._earlier[place][1] <= now_ns, self._earlier))
        for place in over:
            del self._earlier[place]
        return last

    def restore(self, outcomes: Outcomes, until_ns: int | None = None) -> None:
        """Restore outcomes that were found when the partition was loaded.

        If ``until_ns`` is given, the outcomes come from one of the partition's own files, which expires at that time.
        Otherwise they are written to a file after the next :meth:`cut`.
        """
        if until_ns is None:
            self._present.update(outcomes)
        else:
            self._keep(until_ns, outcomes)

    def _keep(self, until_ns: int, outcomes: Outcomes) -> None:
        self._earlier.update({place: (error, until_ns) for place, error in outcomes.items()})


def encode_outcomes(outcomes: Mapping[tuple[str, bytes], str]) -> Sequence[tuple[int, bytes]]:
    """Encode outcomes as file records, each a (size, value) pair."""
    flat = [(request, key, error) for (request, key), error in outcomes.items()]
    parts = [flat[first : first + _PER_RECORD] for first in range(0, len(flat), _PER_RECORD)]
    return [
        (sum([_OUTCOME_BYTES + len(request) + len(key) for request, key, _ in part]), msgpack.packb(part))
        for part in parts
    ]


def decode_outcomes(values: Iterable[bytes]) -> Outcomes:
    """Decode outcomes from file records."""
    return {(request, key): error for value in values for request, key, error in msgpack.unpackb(value)}
