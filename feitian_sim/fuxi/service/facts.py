"""Facts about services, their partitions and the requests to them."""

from feitian_sim.kernel import Fact, fact


@fact("fuxi.service_started")
class ServiceStarted(Fact):
    """A ServiceMaster has acquired its service's lock and read the partition table.

    ``adopted``: running workers taken over from the previous ServiceMaster.
    """

    app: str
    attempt: int
    partitions: int
    adopted: int


@fact("fuxi.partition_loaded")
class PartitionLoaded(Fact):
    """A worker starts serving a partition.

    ``low``, ``high``: its keys, hexadecimal; an empty ``high`` is the end of all keys. ``took_ns``: time since the worker
    received the assignment.
    """

    app: str
    partition: int
    low: str
    high: str
    worker: int
    machine: str
    token: int
    took_ns: int


@fact("fuxi.partition_unloaded")
class PartitionUnloaded(Fact):
    """A worker has stopped serving a partition.

    Reasons: ``moved`` (on command), ``split``, ``merged``, ``lease`` (it has expired), ``fenced`` (another worker has
    taken over its log), ``failed`` (its files cannot be written), ``stopped``, ``died``, or one from its program.
    ``closed_ns``: for how long it had accepted no requests.
    """

    app: str
    partition: int
    worker: int
    machine: str
    token: int
    reason: str
    closed_ns: int


@fact("fuxi.workers_isolated", canonical=False)
class WorkersIsolated(Fact):
    """A machine's workers became, or ceased to be, isolated: paused, without a proxy, or cut off from most machines."""

    machine: str
    is_isolated: bool


@fact("fuxi.partition_moved")
class PartitionMoved(Fact):
    """The table assigns a partition to a worker: ``placed`` (it had no owner), ``moved`` (the owner released it), or
    ``expired`` (the owner's lease has run out)."""

    app: str
    partition: int
    source: int
    worker: int
    machine: str
    token: int
    reason: str


@fact("fuxi.partition_split")
class PartitionSplit(Fact):
    """A partition is split at ``middle`` into two. Keys are hexadecimal."""

    app: str
    partition: int
    low: str
    middle: str
    high: str
    first: int
    second: int


@fact("fuxi.partitions_merged")
class PartitionsMerged(Fact):
    """Two partitions, neighbours on one worker, are merged into one."""

    app: str
    first: int
    second: int
    merged: int


# Details


@fact("fuxi.table_written", canonical=False, detail=True)
class TableWritten(Fact):
    """A partition table has been written to Nuwa.

    ``rows``: comma-separated number:low-high:worker:token entries in key order; keys are hexadecimal.
    """

    app: str
    attempt: int
    number: int
    rows: str


@fact("fuxi.service_lease", canonical=False, detail=True)
class ServiceLease(Fact):
    """A worker holds a lease until ``until_ns``, the simulated time at which it expires on the local clock."""

    app: str
    worker: int
    machine: str
    until_ns: int


@fact("fuxi.request_served", canonical=False, detail=True)
class RequestServed(Fact):
    """A worker has answered a request to a partition. ``took_ns``: since the request arrived."""

    app: str
    partition: int
    worker: int
    token: int
    key: str
    write: bool
    took_ns: int


@fact("fuxi.key_written", canonical=False, detail=True)
class KeyWritten(Fact):
    """A partition that runs the default program has acknowledged the ``count``-th write to a key."""

    app: str
    partition: int
    token: int
    key: str
    count: int


@fact("fuxi.keys_read", canonical=False, detail=True)
class KeysRead(Fact):
    """A worker has loaded a partition that runs the default program.

    ``counts``: key:writes pairs, joined by commas.
    """

    app: str
    partition: int
    low: str
    high: str
    token: int
    counts: str


@fact("fuxi.service_wanted", canonical=False, detail=True)
class ServiceWanted(Fact):
    """A ServiceMaster has started and must keep ``instances`` workers of role number ``unit`` running.

    ``package``: the name or path of the package that these workers need; empty if they need none.
    """

    app: str
    unit: int
    instances: int
    has_partitions: bool
    package: str = ""


@fact("fuxi.partition_preloaded", canonical=False, detail=True)
class PartitionPreloaded(Fact):
    """The keys from ``low`` up to ``high`` start with their data in the files ``paths``, separated by spaces.

    Keys are hexadecimal; an empty ``high`` is the end of the key space.
    """

    app: str
    low: str
    high: str
    paths: str
