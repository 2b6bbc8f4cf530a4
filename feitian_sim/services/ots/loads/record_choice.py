"""Selects the record for each YCSB operation, as a pure function of uniform random numbers.

*zipfian*: a rank is drawn by Zipf's law among ten billion items, using the closed form of Gray and others ("Quickly
generating billion-record synthetic databases", SIGMOD 1994), and hashed to a record, so popular records are scattered
over the table. *latest*: the newest record has rank 1, the previous record rank 2. Both use the exponent 0.99.
*sequential*: not random, see :class:`Ranges`.

Source: ScrambledZipfianGenerator, SkewedLatestGenerator and CoreWorkload of YCSB 0.17.
"""

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.services.ots.loads.config import Distribution
from feitian_sim.services.ots.records import compute_fnv_hash
from feitian_sim.workloads.popularity import Chooser
from feitian_sim.workloads.popularity_config import ZipfPopularity

_EXPONENT = 0.99
_ITEMS = 10_000_000_000
#: The sum of 1 / n^0.99 over all items.
_SUM = 26.46902820178302
_ALPHA = 1 / (1 - _EXPONENT)
#: Upper bound on the relative error of a floating-point power.
_ERROR = 1e-12
#: Ranges of a sequential load for each client process.
_RANGES = 10


def compute_zipf_rank(uniform: float) -> int:
    """Return the zero-based rank at quantile ``uniform`` of the Zipf distribution."""
    scaled = uniform * _SUM
    if scaled < 1:
        return 0
    if scaled < _TWO:
        return 1
    base = _ETA * uniform - _ETA + 1
    # The last bits of Python's built-in power differ between machines, but rarely affect the rank.
    rank = _ITEMS * base**_ALPHA
    minimum, maximum = int(rank * (1 - _ERROR)), int(rank * (1 + _ERROR))
    return minimum if minimum == maximum else int(_ITEMS * portable_math.power(base, _ALPHA))


_TWO = 1 + portable_math.power(0.5, _EXPONENT)
_ETA = (1 - portable_math.power(2 / _ITEMS, 1 - _EXPONENT)) / (1 - _TWO / _SUM)


class RecordChooser:
    """Chooses the records of one load. ``expected``: how many records the load will insert, as far as is known."""

    def __init__(self, distribution: Distribution, records: int, expected: int) -> None:
        self._distribution = distribution
        self._records = records
        # With insertions, the range includes twice the expected number of new records, each eligible once inserted.
        self._span = records + 2 * expected
        self._latest = Chooser(ZipfPopularity(kind="zipf", exponent=_EXPONENT))

    def choose(self, draws: Stream, count: int) -> int:
        """Pick one of the first ``count`` records at random and return its number."""
        if self._distribution == "latest":
            return count - 1 - self._latest.position(draws.uniform(), count)
        if self._distribution == "uniform":
            return int(draws.uniform() * self._records)
        while True:
            chosen = compute_fnv_hash(compute_zipf_rank(draws.uniform())) % self._span
            if chosen < count:
                return chosen


class Ranges:
    """Hands out records in key order: each client process works through a range, then takes the next unused one.

    There are ten ranges per process. They wrap around after the last one.

    Source: the sequential benchmarks of Bigtable (Chang and others, OSDI 2006, sec. 7).
    """

    def __init__(self, records: int, processes: int) -> None:
        self._records = records
        self._count = min(records, _RANGES * processes)
        self._given = 0
        # By process: the position of its next record, and the end of its range.
        self._at = [(0, 0)] * processes

    def take(self, process: int) -> int:
        """Return the key-order position of a client process's next record, and advance its cursor."""
        place, end = self._at[process]
        if place >= end:
            number = self._given % self._count
            self._given += 1
            place, end = (self._records * bound // self._count for bound in (number, number + 1))
        self._at[process] = place + 1, end
        return place

    def skip(self, process: int, count: int) -> None:
        """Advance a client process's cursor past ``count`` records that its scan has covered."""
        place, end = self._at[process]
        self._at[process] = place + count, end
