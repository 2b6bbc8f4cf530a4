"""Facts about faults: their injections and ends, their effects on single messages, and failure trace rows."""

from feitian_sim.kernel import Fact, fact


@fact("faults.started", is_root=True)
class FaultStarted(Fact):
    """A fault was injected on ``target``. Instantaneous faults, such as bit rot, end immediately."""

    fault: str
    fault_kind: str
    target: str


@fact("faults.ended")
class FaultEnded(Fact):
    """A fault on ``target`` ended. The target stays down if another fault on it is still active."""

    fault: str
    fault_kind: str
    target: str


@fact("faults.role_targeted", canonical=False)
class RoleTargeted(Fact):
    """The scenario chooses the targets of a fault by ``role``; emitted at each injection.

    ``position`` is ``leader``, ``follower``, or empty for any process of the role.
    """

    fault: str
    role: str
    position: str


@fact("faults.absorbed")
class FaultAbsorbed(Fact):
    """A fault was injected on ``target`` without effect, for ``reason``."""

    fault: str
    fault_kind: str
    target: str
    reason: str


@fact("faults.missed", canonical=False)
class FaultMissed(Fact):
    """At the end of a run, a fault that was injected had hit no ``target``, for ``reason``."""

    fault: str
    target: str
    reason: str


@fact("faults.severity_drawn")
class SeverityDrawn(Fact):
    """A randomised fault option was sampled for the next injection on ``target``.

    ``value``: a factor, a share, or a number of bytes or nanoseconds.
    """

    fault: str
    target: str
    option: str
    value: float


@fact("faults.deviation", canonical=False, detail=True)
class Deviation(Fact):
    """A fault affected one message: the ``number``-th from ``source`` to ``target``, counted from 0.

    ``effect`` is lose, delay, reorder, duplicate or corrupt. ``delay_ns`` is how much later the message, or its copy,
    arrives. A ``network-message`` fault with these values affects the same message in the same way.
    """

    fault: str
    source: str
    target: str
    number: int
    effect: str
    delay_ns: int


@fact("faults.trace_read")
class TraceRead(Fact):
    """A failure trace was read: ``kept`` rows are injected in this run, ``dropped`` are not, for ``reason``."""

    fault: str
    file: str
    rows: int
    kept: int
    dropped: int
    reason: str


@fact("faults.trace_dropped")
class TraceDropped(Fact):
    """``rows`` rows of a failure trace were dropped for one reason."""

    fault: str
    reason: str
    rows: int


# A fact's own kind is "faults.started", so the attribute for the injected fault's kind has another name; its column in
# the tables is called what readers of a table expect.
for _declared in (FaultStarted, FaultEnded, FaultAbsorbed):
    _declared.field_names = tuple("kind" if name == "fault_kind" else name for name in _declared.field_names)
