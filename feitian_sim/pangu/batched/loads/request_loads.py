"""Draws the requests of ``read`` and ``write`` loads in blocks, from the same random streams as the explicit model.

Request n of a load takes the n-th draw of each stream, so all variants of a scenario meet the same sequence of requests.
"""

from collections.abc import Callable
from typing import Any

import numpy as np

from feitian_sim.kernel import SECOND, Simulation, SizeDistribution, Stream, portable_math
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.loads.expiry import Expiry
from feitian_sim.pangu.batched.requests import state
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import first_chunks
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad
from feitian_sim.pangu.reads.cache_model import SteadyCaches
from feitian_sim.pangu.record import Rows
from feitian_sim.workloads.paced_config import PoissonArrival
from feitian_sim.workloads.popularity import Chooser
from feitian_sim.workloads.rate_curve import RateCurve

#: Arrivals that are drawn in one step; few enough for the CPU cache.
BLOCK = 1 << 13
_QUANTILES = (np.arange(1024) + 0.5) / 1024


class Files:
    """Files that can be read: their sizes in bytes, and the number of each one's first chunk in the group table.

    There are ``real_count`` real files, by default one for each entry. Real file n has the size and the chunks of entry n
    modulo their number.
    """

    def __init__(self, real_count: int = 0) -> None:
        self._real_count = real_count
        self.sizes = self.first_chunks = np.zeros(0, dtype=np.int64)

    @property
    def count(self) -> int:
        """The number of real files."""
        return self._real_count or len(self.sizes)

    @property
    def mean_bytes(self) -> float:
        """The mean size of the files, of which there must be one."""
        return int(self.sizes.sum()) / len(self.sizes)

    def add(self, sizes: Ints, first_chunks: Ints) -> None:
        """Append files."""
        self.sizes = np.concatenate([self.sizes, sizes])
        self.first_chunks = np.concatenate([self.first_chunks, first_chunks])

    def drop_oldest(self, count: int) -> None:
        """Remove the first files."""
        self.sizes = self.sizes[count:]
        self.first_chunks = self.first_chunks[count:]


def count_stripe_chunks(load: ReadLoad | WriteLoad, pangu: PanguConfig) -> int:
    """Return the number of chunks over which a load's files are striped. This model codes all new files on write."""
    return pangu.stripe_chunks if isinstance(load, ReadLoad) and load.over == "dataset" else pangu.scheme.data_count


def find_step_bytes(load: ReadLoad | WriteLoad, pangu: PanguConfig) -> int:
    """Return the most bytes of a file that one step of a load's requests transfers."""
    full_bytes = pangu.chunk_size * count_stripe_chunks(load, pangu)
    if isinstance(load, ReadLoad) or pangu.codes_on_write:
        return full_bytes
    return min(full_bytes, load.write_size or full_bytes)


def locate(offsets: Ints, sizes: Ints, chunk_size_bytes: int, stripe_chunks: int) -> tuple[Ints, Ints]:
    """Return the chunk of each offset in a file of ``sizes`` bytes, and the offset in it; see :func:`...dataset.cut`."""
    stripe_bytes = chunk_size_bytes * stripe_chunks
    stripes, within = np.divmod(offsets, stripe_bytes)
    if stripe_chunks == 1:
        return stripes, within
    short, longer = np.divmod(np.minimum(sizes - stripes * stripe_bytes, stripe_bytes), stripe_chunks)
    chunks = np.where(within < longer * (short + 1), within // (short + 1), (within - longer) // np.maximum(short, 1))
    return stripes * stripe_chunks + chunks, within - chunks * short - np.minimum(chunks, longer)


class RequestSource:
    """The requests of one load. ``clients``: the indices of the client machines.

    ``store(sizes, is_simulated)`` places written files and returns the first chunk of each, negative where it cannot.
    """

    def __init__(
        self,
        sim: Simulation,
        name: str,
        config: ReadLoad | WriteLoad,
        files: Files | None,
        clients: range,
        pangu: PanguConfig,
        store: Callable[[Ints, bool], Ints],
        caches: SteadyCaches | None,
    ) -> None:
        self.name = name
        self.config = config
        #: Requests per second in the present segment.
        self.rate: float = config.arrival.rate if config.arrival else 0.0
        #: The files that it reads; or those that it has written, if another load reads them.
        self.files = files
        #: None if it deletes no files.
        self.expiry = Expiry(config) if isinstance(config, WriteLoad) and config.deletes else None
        #: No request arrives from this time on.
        self.stop_ns = config.stop or (1 << 62)
        #: Requests that may still arrive.
        self.left = config.limit or (1 << 62)
        #: Arrivals that found no file to read.
        self.without_file = 0
        #: Arrivals in windows, and between them.
        self.simulated = self.skipped = 0
        self._sim = sim
        self._clients = clients
        # The clients that have a cache of locations each.
        self._client_count = len(clients)
        self._cut = pangu.chunk_size, count_stripe_chunks(config, pangu)
        self._store = store
        self._caches = caches
        self._chooser = Chooser(config.popularity) if isinstance(config, ReadLoad) else None
        self._skipped = 0.0

    def _get_stream(self, purpose: str) -> Stream:
        return self._sim.stream(f"load.{self.name}", "arrivals", purpose)

    def estimate_requests(self, from_ns: int, until_ns: int) -> float:
        """Return the mean number of arrivals between two times, whatever the load's start, stop and limit."""
        return self.rate * max(0, until_ns - from_ns) / SECOND

    def estimate_miss_ratio(self, clock_ns: int, real_ns: int, ttl_ns: int) -> float:
        """Return the miss rate of a client's cache of locations after ``real_ns``, over that after only ``clock_ns``.

        For a file that it reads at rate r, that is exp(-r t) at first, and 1 / (1 + r ttl) in the steady state (Jung,
        Berger and Balakrishnan, INFOCOM 2003). All files are taken to be equally popular.
        """
        if self.files is None or not len(self.files.sizes) or clock_ns >= ttl_ns:
            return 1.0
        rate = self.rate / SECOND / self._client_count / self.files.count
        cold, warmer = (portable_math.exp(-min(rate * time_ns, 50.0)) for time_ns in (clock_ns, real_ns))
        return min(1.0, (warmer if real_ns < ttl_ns else 1.0 / (1.0 + rate * ttl_ns)) / cold)

    def _draw(self, number: int, real_ns: Ints) -> Rows[state.Arrival]:
        """Return requests of load ``number`` without their start times and clients; none if there is no file to read."""
        count = len(real_ns)
        config = self.config
        rows = state.Arrival.allocate(count, load=number, draw=self._get_stream("replica").uniforms(count) * (1 << 31))
        if isinstance(config, WriteLoad):
            rows["size_bytes"] = sizes = np.maximum(
                config.file_size.draw_samples(self._get_stream("write size"), count), 1
            )
            rows["chunk"] = self.write(sizes, real_ns, is_simulated=True)
            rows["file"] = -1
            return rows
        assert self.files is not None
        assert self._chooser is not None
        uniforms = self._get_stream("read file").uniforms(count)
        wanted = None
        shares = None
        if config.read_size is not None:
            wanted = np.maximum(config.read_size.draw_samples(self._get_stream("read size"), count), 1)
            shares = self._get_stream("read offset").uniforms(count)
        if not len(self.files.sizes):
            return rows[:0]
        files = self._chooser.compute_positions(uniforms, self.files.count)
        entries = files % len(self.files.sizes)
        whole = self.files.sizes[entries]
        if self._caches is not None and config.over == "dataset":
            rows["age_bytes"] = self._caches.draw_ages_bytes(files, self._get_stream("cache age").uniforms(count))
        elif self._caches is not None:
            rows["age_bytes"] = (len(self.files.sizes) - files) * self.files.mean_bytes * self._caches.per_written_byte
        rows["size_bytes"] = sizes = whole if wanted is None else np.minimum(wanted, whole)
        rows["file"] = np.where(sizes < whole, files, -1)
        offsets = np.zeros(count, dtype=np.int64) if shares is None else (shares * (whole - sizes)).astype(np.int64)
        chunks, rows["offset_bytes"] = locate(offsets, whole, *self._cut)
        rows["chunk"] = self.files.first_chunks[entries] + chunks
        return rows

    def write(self, sizes: Ints, real_ns: Ints, *, is_simulated: bool) -> Ints:
        """Store files of ``sizes`` bytes that are written at these times, and return what ``store`` does."""
        chunks = self._store(sizes, is_simulated)
        is_stored = chunks >= 0
        if self.files is not None:
            self.files.add(sizes[is_stored], chunks[is_stored])
        if self.expiry is not None:
            ends = chunks + np.diff(first_chunks(sizes, *self._cut))
            files = np.column_stack([real_ns, chunks, ends])[is_stored]
            self.expiry.add(files)
        return chunks

    def _store_skipped(self, from_ns: int, gap_ns: int, max_count: int) -> int:
        """Store the files that the mean number of requests write in a time between windows. Return that number."""
        self._skipped += self.rate * gap_ns / SECOND
        count = max(0, min(int(self._skipped), max_count))
        self._skipped = self._skipped - count
        self.skipped = self.skipped + count
        if isinstance(self.config, WriteLoad):
            stored = count if self.expiry is None else self.expiry.count_survivors(count, gap_ns)
            for first in range(count - stored, count, 16 * BLOCK):
                shares = (np.arange(first, min(count, first + 16 * BLOCK)) + 0.5) / count
                sizes = np.maximum(self.config.file_size.draw_samples(self._get_stream("skipped size"), len(shares)), 1)
                if self.write(sizes, from_ns + (shares * gap_ns).astype(np.int64), is_simulated=False)[-1] < 0:
                    break
        return count


class OpenLoad(RequestSource):
    """The arrivals of an open load. With a ``curve``, the rate in each segment of the run is the curve's mean there."""

    def __init__(self, *source: Any, curve: RateCurve | None) -> None:
        super().__init__(*source)
        self.curve = curve
        self._base_rate = self.rate
        # Arrival times that have been drawn and not used, counted from the start of the load at its base rate.
        self._times_ns = np.zeros(0, dtype=np.int64)
        self._drawn = self._last_ns = self._elapsed_ns = 0

    def enter(self, from_ns: int, until_ns: int) -> None:
        """Set the rate for a segment of the run."""
        if self.curve is not None:
            self.rate = self.estimate_requests(from_ns, until_ns) * SECOND / (until_ns - from_ns)

    def estimate_requests(self, from_ns: int, until_ns: int) -> float:
        """Return the mean number of arrivals between two times, whatever the load's start, stop and limit."""
        span_ns = until_ns - from_ns if self.curve is None else self.curve.compute_area_ns(from_ns, until_ns)
        return self._base_rate * max(0, span_ns) / SECOND

    def compute_arrival_ns(self, count: int) -> int:
        """Return the time by which ``count`` arrivals are expected, or one after any run."""
        start_ns = self.config.start
        span_ns = count / self._base_rate * SECOND
        return (
            start_ns + int(span_ns) if self.curve is None else self.curve.find_time_for_area(start_ns, span_ns) or 1 << 62
        )

    def find_next_arrival_ns(self) -> int:
        """Return the time from the end of the last window to the next arrival; 0 if it is not known."""
        if self.curve is not None or not len(self._times_ns):
            return 0
        return int(self._times_ns[0]) - self._elapsed_ns

    def _draw_times(self, span_ns: int) -> Ints:
        if self.curve is None:
            return self._draw_base_times(span_ns)
        base_ns = round(span_ns * self.rate / self._base_rate)
        return np.minimum((self._draw_base_times(base_ns) * (span_ns / max(1, base_ns))).astype(np.int64), span_ns - 1)

    def _draw_base_times(self, span_ns: int) -> Ints:
        mean_ns = SECOND / self._base_rate
        until_ns = self._elapsed_ns + span_ns
        while self._last_ns < until_ns:
            if isinstance(self.config.arrival, PoissonArrival):
                gaps = -portable_math.logs(1.0 - self._get_stream("arrival").uniforms(BLOCK)) * mean_ns
                more = self._last_ns + np.cumsum(np.minimum(gaps, 2.0**61).astype(np.int64))
            else:
                more = np.minimum((self._drawn + np.arange(1, BLOCK + 1)) * mean_ns, 2.0**62).astype(np.int64)
            # At very low rates, later times would overflow.
            more = more[: int(np.argmax(np.append(more >= 1 << 62, True))) + 1]
            self._times_ns = np.concatenate([self._times_ns, more])
            self._drawn = self._drawn + len(more)
            self._last_ns = int(more[-1])
        count = int(np.searchsorted(self._times_ns, until_ns))
        times_ns = self._times_ns[:count] - self._elapsed_ns
        self._times_ns = self._times_ns[count:]
        self._elapsed_ns = until_ns
        return times_ns[: self.left]

    def draw_arrivals(self, number: int, clock_ns: int, real_ns: int, span_ns: int) -> Rows[state.Arrival]:
        """Return the arrivals of the next ``span_ns`` as rows for ``loop.advance``, as load ``number``."""
        times_ns = self._draw_times(span_ns)
        count = len(times_ns)
        rows = self._draw(number, real_ns + times_ns) if count else state.Arrival.allocate(0)
        if len(rows):
            rows["start_ns"] = clock_ns + times_ns
            rows["client"] = self._clients.start + (self.simulated + np.arange(count)) % len(self._clients)
        self.without_file += count - len(rows)
        self.simulated = self.simulated + count
        self.left = self.left - count
        return rows

    def skip(self, from_ns: int, gap_ns: int) -> None:
        """Account for the mean number of arrivals in a time between windows, and store the files that they write."""
        self.left -= self._store_skipped(from_ns, gap_ns, self.left)


def _count_crossed_borders(range_bytes: Floats, file_bytes: Floats, chunk_bytes: int) -> Floats:
    """Return the mean number of borders between chunks that a range crosses, at a uniformly drawn offset in its file."""
    borders = np.ceil(file_bytes / chunk_bytes) - 1
    last_offsets = np.maximum(file_bytes - range_bytes, 1.0)

    def integrate_chunk_number(offsets: Floats) -> Floats:
        numbers = np.floor(offsets / chunk_bytes)
        integrals: Floats = numbers * (offsets - (numbers + 1) * chunk_bytes / 2)
        return integrals

    # The mean number of the chunk in which the range ends, minus that of the chunk in which it starts.
    ends = integrate_chunk_number(range_bytes + last_offsets) - integrate_chunk_number(range_bytes)
    crossed: Floats = np.clip((ends - integrate_chunk_number(last_offsets)) / last_offsets, 0.0, borders)
    return crossed


def estimate_disk_work(
    config: ReadLoad | WriteLoad, file_size: SizeDistribution | None, pangu: PanguConfig, quantum: int
) -> tuple[float, float, float]:
    """Return the mean disk work of a request: accesses that need positioning, small ones of these, and bytes.

    ``file_size``: that of the files that it reads.
    """
    file_size = config.file_size if isinstance(config, WriteLoad) else file_size
    sizes = files = np.ones(len(_QUANTILES)) if file_size is None else np.maximum(file_size.quantiles(_QUANTILES), 1.0)
    if isinstance(config, ReadLoad) and config.read_size is not None:
        # A stride that pairs each part of one distribution with all parts of the other.
        sizes = np.clip(config.read_size.quantiles(_QUANTILES[np.arange(len(files)) * 633 % len(files)]), 1.0, files)
    k = count_stripe_chunks(config, pangu)
    step_bytes = find_step_bytes(config, pangu)
    parts = k * np.ceil(sizes / step_bytes)
    if isinstance(config, ReadLoad) and k > 1:
        # A range at a random offset crosses so many borders of chunks.
        chunks = k * np.ceil(files / step_bytes)
        parts = np.minimum(chunks, 1 + sizes / files * chunks)
        if pangu.stripe_unit_bytes:
            # Or of units, but the units of one piece are read together.
            units = np.minimum(1 + sizes / pangu.stripe_unit_bytes, k * (1 + sizes / step_bytes))
            parts = np.clip(units, parts, chunks)
    small_parts = parts * (sizes / parts <= quantum)
    if isinstance(config, ReadLoad) and config.read_size is not None and k == 1:
        borders = _count_crossed_borders(sizes, files, step_bytes)
        parts = np.maximum(parts, 1 + borders)
        # A border cuts a range at a uniformly distributed place, so the part on either side of it may be small.
        cut_parts = np.minimum(parts, 2 * borders * quantum / sizes) * (sizes < files)
        small_parts = np.where(np.minimum(sizes, step_bytes) <= quantum, parts, cut_parts)
    count, small, size_bytes = (
        portable_math.sum_sequentially(values.tolist()) / len(sizes) for values in (parts, small_parts, sizes)
    )
    if isinstance(config, ReadLoad):
        return count, small, size_bytes
    # Each disk also syncs.
    overhead = pangu.scheme.width / k
    return 2 * count * overhead, (small + count) * overhead, size_bytes * overhead
