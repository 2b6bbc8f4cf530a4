"""Facts about client requests in the batched model, which records histograms instead of single requests."""

from feitian_sim.kernel import Fact, fact


@fact("pangu.operation_bin")
class OperationBin(Fact):
    """One non-empty bin of the latency histogram of a load, operation and outcome.

    Its requests ended from ``from_ns`` to ``until_ns``, and started ``latency_ns`` earlier: the mean of the bin, which is
    at most 2 % wide. No segment of the run starts within either range. Emitted at least at each sample and before each
    fault takes effect. ``op``, ``ok`` and ``error`` are as in ``pangu.operation``. ``degraded``: the read had to decode.
    ``simulated`` requests were simulated; scaled by the time that their window represents, they stand for ``count``
    requests of ``size_bytes`` bytes in all. Every sampling interval has a window of its own.
    """

    load: str
    op: str
    ok: bool
    error: str
    degraded: bool
    latency_ns: int
    simulated: int
    count: int
    size_bytes: int
    from_ns: int
    until_ns: int


@fact("pangu.request_window")
class RequestWindow(Fact):
    """The span from ``from_ns`` until now was simulated request by request; ``requests`` requests arrived in it."""

    from_ns: int
    requests: int
