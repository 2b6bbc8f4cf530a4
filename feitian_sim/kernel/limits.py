"""The limits on the size of users' input. Each is checked before the input is expanded or parsed whole."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from feitian_sim.kernel.errors import ScenarioError
from feitian_sim.kernel.number_format import format_number, format_quantity

_BLOCK_SIZE = 1 << 20


@dataclass(frozen=True, slots=True)
class Limit:
    """The largest amount of something that is accepted, and what to do about more."""

    #: The plural noun that is counted, such as ``rows``.
    unit: str
    #: Where it is counted, such as ``in a machine list``.
    scope: str
    maximum: int
    #: One or more sentences.
    remedy: str

    def check(self, amount: float, where: str) -> None:
        """Raise ScenarioError if ``amount`` exceeds the limit. ``where`` names the file, line or key."""
        if amount > self.maximum:
            raise ScenarioError(f"{where}: {self.describe_excess(amount)}")

    def describe_excess(self, amount: float) -> str:
        """Say that ``amount`` is too much, and what to do. The maximum plus one stands for a count that stopped there."""
        found, maximum = self.format_amount(amount), self.format_amount(self.maximum)
        if amount == self.maximum + 1 or found == maximum:
            return f"more than {maximum} {self.scope}, which is the limit. {self.remedy}"
        return f"{found} {self.scope}, but the limit is {maximum}. {self.remedy}"

    def format_amount(self, amount: float) -> str:
        """Return an amount with the unit: ``200,000 rows``, ``100 MB``."""
        # Python's integers can exceed every float.
        value = float(min(amount, 10**300))
        return format_quantity(value, "B") if self.unit == "bytes" else f"{format_number(value)} {self.unit}"

    def read_whole[Data: (str, bytes)](self, read: Callable[[int], Data], where: str) -> Data:
        """Return all that the ``read`` method of a stream gives. Raises ScenarioError as soon as that is too much."""
        return read(0).join(self._read_blocks(read, where))

    def check_stream(self, read: Callable[[int], bytes], where: str) -> None:
        """Like :meth:`read_whole`, but keep nothing in memory."""
        for _ in self._read_blocks(read, where):
            pass

    def _read_blocks[Data: (str, bytes)](self, read: Callable[[int], Data], where: str) -> Iterator[Data]:
        size = 0
        while block := read(min(_BLOCK_SIZE, self.maximum + 1 - size)):
            size += len(block)
            self.check(size, where)
            yield block


# Scenarios
SCENARIO_BYTES = Limit("bytes", "in a scenario or a job file", 1 << 20, "Put large inputs into a list or a trace.")
SCENARIO_VALUES = Limit(
    "values", "in a scenario, with aliases (*name) expanded", 100_000, "Put large inputs into a list or a trace."
)
SCENARIO_DEPTH = Limit("levels", "of nesting in a scenario", 60, "Look for a bracket that is not closed.")
ALIAS_DEPTH = Limit("levels", "of nesting through aliases (*name)", 2 * SCENARIO_DEPTH.maximum, "Write the values out.")

# Clusters
MACHINES = Limit("machines", "in a cluster", 200_000, "Simulate a part of the cluster.")
ADDED_MACHINES = Limit("machines", "added to a cluster", 100_000, "Plan for a shorter time, or with larger machines.")
DISKS = Limit("disks", "in a cluster", 2_000_000, "Simulate a part of the cluster.")
CORES = Limit("cores", "in a machine", 100_000, "Give the cores of one machine.")
#: Sums over the cluster must fit into 64 bits.
CLUSTER_BYTES = Limit("bytes", "of memory, or of disk space, in a cluster", 9 * 10**18, "Check the unit of the size.")
#: Chunks are numbered in 32 bits. The batched model numbers only its weighted rows, and counts the chunks in 64 bits.
CHUNKS = Limit(
    "chunks", "in the explicit model", 2_000_000_000, "Store less, raise pangu.chunk_size, or set pangu.model: batched."
)
BATCHED_CHUNKS = Limit("chunks", "in the batched model", 1000 * CHUNKS.maximum, "Store less, or raise pangu.chunk_size.")

# Studies
POINTS = Limit(
    "points",
    "in a study (combinations of axes, variants and conditions)",
    20_000,
    "Use fewer axes or values, or split the study.",
)
RUNS = Limit("runs", "of a point", 100_000, "Use fewer runs.")
STUDY_RUNS = Limit("runs", "in a study (points times runs)", 1_000_000, "Use fewer runs or points, or split the study.")

# Runs
#: Its arrays hold times as 64-bit nanoseconds, which overflow after 292 years.
BATCHED_YEARS = Limit("years", "in a run of the batched model", 250, "Use more runs of a shorter time.")
SAMPLES = Limit("samples", "in a run", 1_000_000, "Raise sample_every.")
CLIENTS = Limit("clients", "in a load", 1_000_000, "Use fewer clients, or an open load (arrival).")
#: At 0.1 ms each, these take more than ten days of CPU time.
REQUESTS = Limit(
    "requests",
    "simulated one by one in a run",
    10_000_000_000,
    "Shorten the duration, or lower or stop the load. For reads and writes, pangu.model: batched simulates a sample.",
)
#: Weighted requests are counted in 64 bits.
SAMPLED_REQUESTS = Limit(
    "requests", "sampled by the batched model in a run", 10**18, "Shorten the duration, or lower or stop the load."
)
DAY_POINTS = Limit("points", "of a daily curve in a run", 1_000_000, "Raise day.length, or use fewer factors.")
INJECTIONS = Limit(
    "injections",
    "of a recurring fault on one target in a run",
    10_000_000,
    "Shorten the duration, make the fault rarer, or end it with until.",
)
HORIZON_INJECTIONS = Limit(
    "injections",
    "of a periodic fault within the horizon of durability",
    100_000,
    "End the fault with until, or give it the rate that it has over years.",
)
#: With one more, the job's snapshot would not fit into a Nuwa file.
INSTANCES = Limit("instances", "in a task of a job", 4_000_000, "Give each instance more work.")
OBJECT_PARTS = Limit(
    "objects or parts", "preloaded by a load of OSS", 100_000_000, "Use fewer objects, or a larger oss.client.part."
)

# Files
LIST_ROWS = Limit("rows", "in a machine list", MACHINES.maximum, "List a part of the cluster.")
TABLE_BYTES = Limit(
    "bytes",
    "in a machine list, a curve, a recording or an unpacked workbook",
    100_000_000,
    "Remove the sheets, columns and rows that are not needed.",
)
SHEET_CELLS = Limit(
    "cells",
    "in a sheet of a workbook, up to its last value",
    10_000_000,
    "Remove stray values far below or to the right of the table.",
)
LINE_CHARACTERS = Limit(
    "characters", "in a line of a table or a trace", 1_000_000, "Check that the file is text, with one row on each line."
)
#: The report of a Ceph cluster with 10,000 disks has about 100 MB.
DUMP_BYTES = Limit(
    "bytes",
    "in a dump, after decompression",
    10**9,
    "Check that it is the output of the command that the importer names.",
)
DOCUMENT_CHARACTERS = Limit(
    "characters", "in a JSON trace or a CRUSH map", 250_000_000, "Use a part of the trace, or of the cluster."
)
SCRIPT_CHARACTERS = Limit(
    "characters",
    "in a SQL script or the configuration of a benchmark",
    10_000_000,
    "Check that the scenario names the right file.",
)

# Queries
ODPS_CSV_BYTES = Limit(
    "bytes",
    "in the CSV file of an ODPS table, after decompression",
    500_000_000,
    "Use Parquet, or give the table by rows and statistics.",
)
ODPS_PARQUET_ROWS = Limit(
    "rows", "in the Parquet file of an ODPS table", 100_000_000, "Give the table by rows and statistics."
)
QUERY_ROWS = Limit(
    "rows",
    "generated by one instance of a query on real rows",
    100_000_000,
    "Look for a missing join condition, or give the tables by rows and statistics.",
)
QUERY_REPEATS = Limit("repetitions", "in REPEAT, SPACE, LPAD or RPAD", 10_000_000, "Build a shorter text.")
#: Sizes and times that are derived from it must fit into 64 bits.
STAGE_BYTES = Limit("bytes", "estimated for the output of a stage", 10**17, "Look for a missing join condition.")
#: Each of its 1.5 million chunks is simulated.
RESULT_BYTES = Limit("bytes", "estimated for the result of a query", 10**14, "Look for a missing join condition.")
