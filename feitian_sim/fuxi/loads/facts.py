"""Facts from job load generators: how trace rows were used, and the result of every submitted job."""

from feitian_sim.kernel import Fact, fact


@fact("fuxi.trace_read")
class TraceRead(Fact):
    """A load has read its trace: ``rows`` = ``kept`` + ``dropped``; the other counts are of the kept rows."""

    load: str
    rows: int
    kept: int
    dropped: int
    jobs: int
    tasks: int
    instances: int
    edges: int


@fact("fuxi.trace_dropped")
class TraceDropped(Fact):
    """``rows`` rows of a trace were dropped for ``reason``."""

    load: str
    reason: str
    rows: int


@fact("fuxi.trace_noted")
class TraceNoted(Fact):
    """``rows`` rows of a trace were kept after a value was corrected or filled in."""

    load: str
    what: str
    rows: int


@fact("fuxi.job_stop_requested")
class JobStopRequested(Fact):
    """The user requests that a job be stopped, because its time limit has expired."""

    load: str
    job: str


@fact("fuxi.job_answered", canonical=False, detail=True)
class JobAnswered(Fact):
    """The FuxiMaster has answered a job's user: ``rejected``, ``stop`` (acknowledged), or the job's final state."""

    job: str
    answer: str
    reason: str


@fact("fuxi.job_rejected")
class JobRejected(Fact):
    """The FuxiMaster rejected a job; ``reason`` is the reason."""

    load: str
    app: str
    reason: str


@fact("fuxi.load_account")
class LoadAccount(Fact):
    """A load generator's job counts at the end of a run; ``started`` is the sum of the others except ``lost``.

    ``submitting``: submitted but not yet answered; ``rejected``: by the FuxiMaster; ``running``: accepted and not ended.
    ``lost``: accepted, but unknown to the active FuxiMaster.
    """

    load: str
    started: int
    submitting: int
    rejected: int
    finished: int
    failed: int
    running: int
    lost: int


@fact("fuxi.service_request", canonical=False)
class ServiceRequest(Fact):
    """A client request to a service has ended. ``place`` is the initial partition that its key belongs to."""

    load: str
    place: int
    write: bool
    start_ns: int
    tries: int
    ok: bool

    def find_served_load(self) -> str:
        """Return the load if the request has succeeded."""
        return self.load if self.ok else ""


@fact("fuxi.key_answered", canonical=False, detail=True)
class KeyAnswered(Fact):
    """A client of the default program has learned that a key has had ``count`` writes."""

    app: str
    key: str
    write: bool
    start_ns: int
    count: int


@fact("fuxi.service_places", canonical=False)
class ServicePlaces(Fact):
    """A load submits the service ``app``. ``lows``: the first key of each place, hexadecimal and separated by spaces."""

    load: str
    app: str
    lows: str


@fact("fuxi.service_account")
class ServiceAccount(Fact):
    """A service load's request counts at the end of a run: ``started`` = ``answered`` + ``failed`` + ``open``.

    ``open``: requests still in flight; ``retries``: repeated requests; ``reads``: reads of the partition table.
    """

    load: str
    started: int
    answered: int
    failed: int
    open: int
    retries: int
    reads: int
