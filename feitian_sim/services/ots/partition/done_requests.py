"""Request deduplication: a partition remembers executed requests, so that a retry is not executed twice.

Outcomes are kept as long as a client may retry. They are stored per request and key, because partitions split and merge
and another partition may have executed the rest of a request. Outcomes are logged with their writes. When the log is
rolled, the earlier outcomes are written to a file (Lee and others, "Implementing linearizability at large scale and low
latency", SOSP 2015).

An attempt can be delayed for longer than any window. So each request has a date, and a partition keeps the newest date
whose outcome it has forgotten. It rejects an unknown request that is not newer. A wrong clock can thus cause a rejection,
but no second execution.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import takewhile

import msgpack

from feitian_sim.hardware.clock import MachineClock
from feitian_sim.kernel import record

#: Outcomes by request and key: an error code, empty if the write was done.
Outcomes = dict[tuple[str, bytes], str]
#: Before the date of every request.
NO_DATE = -(1 << 62)
#: Outcomes in one record of a file.
_PER_RECORD = 10_000
_OUTCOME_BYTES = 4


@record
class DoneFile:
    """File of write outcomes for deduplication, and the newest date of their requests."""

    name: str
    date_ns: int


class DoneRequests:
    """Executed requests of a partition, with their outcomes. ``remember_ns``: the deduplication window."""

    def __init__(self, remember_ns: int, clock: MachineClock) -> None:
        self._remember_ns = remember_ns
        self._clock = clock
        self._in_flight: Outcomes = {}
        self._present: Outcomes = {}
        # Outcomes from before the last log roll, each with the date of its file, in the order of the files.
        self._earlier: dict[tuple[str, bytes], tuple[str, int]] = {}
        # The newest date among the outcomes since the last log roll.
        self._newest_ns = NO_DATE
        #: The newest date that was forgotten. A request that is not newer may have been executed without a record.
        self.forgotten_ns = NO_DATE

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

    def end(self, request: str, key: bytes, date_ns: int) -> None:
        """Record that a write's log append has completed."""
        place = (request, key)
        self._present[place] = self._in_flight.pop(place)
        self._newest_ns = max(self._newest_ns, date_ns)

    def cut(self) -> tuple[int, Outcomes]:
        """On a log roll, return the write outcomes recorded since the previous roll, after their newest date."""
        last = (self._newest_ns, self._present)
        self._keep(*last)
        self._newest_ns, self._present = NO_DATE, {}
        over = list(takewhile(lambda place: self.forget_if_old(self._earlier[place][1]), self._earlier))
        for place in over:
            del self._earlier[place]
        return last

    def forget_if_old(self, date_ns: int) -> bool:
        """Return whether outcomes of this date have left the window; if so, they count as forgotten from now on."""
        is_old = date_ns + self._remember_ns <= self._clock.wall_ns
        if is_old:
            self.forget(date_ns)
        return is_old

    def forget(self, date_ns: int) -> None:
        """Record that outcomes up to this date may be missing."""
        self.forgotten_ns = max(self.forgotten_ns, date_ns)

    def restore(self, outcomes: Outcomes, date_ns: int, *, is_in_file: bool = False) -> None:
        """Restore outcomes that were found when the partition was loaded. ``date_ns``: their newest date.

        Unless they are in one of the partition's own files, they are written to a file after the next :meth:`cut`.
        """
        if is_in_file:
            self._keep(date_ns, outcomes)
        else:
            self._present.update(outcomes)
            self._newest_ns = max(self._newest_ns, date_ns)

    def _keep(self, date_ns: int, outcomes: Outcomes) -> None:
        self._earlier.update({place: (error, date_ns) for place, error in outcomes.items()})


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
