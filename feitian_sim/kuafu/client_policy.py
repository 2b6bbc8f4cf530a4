"""The client policy that all clients share: deadline, attempts, backoff, retry budget and circuit breaker.

The policy is pure: it has no clock and sends nothing. Which errors may be retried, and how a repeated write is applied
only once, is up to each service. A client process builds one policy and uses it for all its operations::

    policy = config.build(stream)

    until_ns = policy.start(now, callers_until_ns)   # once for each operation
    if not policy.allows(now): ...                   # before each attempt: fail at once, the circuit is open
    timeout_ns = policy.timeout_ns(now, until_ns)    # of this attempt
    policy.succeeded(now)                            # the server answered, even if with "not found"
    policy.failed(now)                               # it timed out, or was unreachable or overloaded
    pause_ns = policy.pause_ns(now, until_ns, attempts, pause_ns)  # if it is safe to repeat; None: give up

All times are nanoseconds. An operation keeps only its deadline, its number of attempts and its last pause.
"""

from collections import deque
from typing import Annotated, Any, ClassVar, Literal, get_args

from pydantic import Field

from feitian_sim.kernel import Duration, Ratio, Simulation, Stream, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import GivingUp, OneOf, Times
from feitian_sim.kernel.settings.marks import Recovery
from feitian_sim.kernel.settings.types import WithOwnPolicy
from feitian_sim.kuafu.facts import RequestTimedOut

Jitter = Literal["none", "full", "equal", "decorrelated", "proportional"]

#: The deadline of an operation that has none.
NO_DEADLINE = 1 << 62
#: The time that an operation takes to fail at an open circuit, so that a closed loop of clients cannot stop the clock.
FAIL_FAST_NS = 1_000_000

# Meaning and unit, and bounds, of the keys whose defaults differ between services.
_KEYS: dict[str, tuple[str, dict[str, Any]]] = {
    "deadline": (
        "Longest time for a whole operation with all its attempts; the caller's deadline applies if it is earlier; in "
        "time units",
        {"gt": 0},
    ),
    "attempt_timeout": ("Longest wait for the answer to one attempt, within the deadline, in time units", {"gt": 0}),
    "attempts": ("Most attempts of one operation, including the first (count)", {"ge": 1}),
    "backoff": ("Backoff before the first retry, before jitter, in time units", {"gt": 0}),
    "backoff_multiplier": ("Growth of the backoff with each retry (factor)", {"ge": 1}),
    "backoff_max": ("Longest backoff, before jitter, in time units", {"gt": 0}),
    "jitter": (
        "How the pause is drawn from the backoff b: none (b), full (0 to b), equal (b/2 to b), proportional (b/2 to "
        "3b/2) or decorrelated (from the first backoff to three times the last pause, up to backoff_max)",
        {},
    ),
    "retry_budget": ("Retries that each operation earns for its client; without any left, an error is final (ratio)", {}),
}


def create_client_field(name: str, default: object, source: str, *, note: str = "") -> Any:
    """The field of a key of :class:`ClientPolicyConfig` with a service's own default, for use in a subclass.

    ``default`` is written as in a scenario; None means no limit. ``note``: a sentence on what is special in this service.
    For example: ``deadline: Duration = client_key("deadline", "60s", "the read timeout of the Python SDK")``.
    """
    meaning, bounds = _KEYS[name]
    shown = ": no limit" if default is None else f" {default}"
    return Field(
        default=default, description=f"{meaning}; default{shown}. {note and note + ' '}Source: {source}.", **bounds
    )


class CircuitBreakerConfig(StrictModel):
    """A circuit breaker: a client whose attempts mostly fail stops sending, and its operations fail at once."""

    failure_ratio: Ratio = Field(
        default=0.5,
        gt=0,
        description="The circuit opens when this share of the window has failed (ratio); default 50%. Source: "
        "errorThresholdPercentage of Hystrix.",
    )
    window: int = Field(
        default=20,
        ge=1,
        description="The latest attempts that are counted; the circuit stays closed until there are this many (count); "
        "default 20. Source: requestVolumeThreshold of Hystrix, in the count-based window of Resilience4j.",
    )
    open_for: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="An open circuit lets one attempt through at this interval, and closes if it succeeds; in time "
        "units; default 5s. Source: sleepWindowInMilliseconds of Hystrix.",
    )


class ClientPolicyConfig(WithOwnPolicy):
    """Deadline, retries and circuit breaker of a client. Subclasses set defaults with :func:`create_client_field`."""

    #: Whether the invariants allow for these clients giving up early, so that checks may draw such a policy.
    is_checked_giving_up: ClassVar[bool] = False

    deadline: Annotated[Duration | None, Recovery.INDEPENDENT] = create_client_field(
        "deadline", None, "gRPC, where the caller sets it"
    )
    attempt_timeout: Annotated[Duration | None, Recovery.WAITS] = create_client_field(
        "attempt_timeout", None, "gRPC proposal A6"
    )
    attempts: Annotated[int | None, GivingUp(8, 12)] = create_client_field(
        "attempts", None, "own assumption: the deadline ends the retries"
    )
    backoff: Annotated[Duration, Times(0.25, 0.5, 2)] = create_client_field("backoff", "100ms", "gRPC proposal A6")
    backoff_multiplier: float = create_client_field("backoff_multiplier", 2, "gRPC proposal A6")
    backoff_max: Annotated[Duration, Times(0.5)] = create_client_field("backoff_max", "1s", "gRPC proposal A6")
    jitter: Annotated[Jitter, OneOf(*get_args(Jitter))] = create_client_field(
        "jitter", "proportional", "Google's HTTP client; the others: Brooker, Exponential Backoff and Jitter, AWS 2015"
    )
    retry_budget: Annotated[Ratio | None, GivingUp("50%")] = create_client_field(
        "retry_budget", None, "Google's SRE book, ch. 21, which uses 10%"
    )
    retry_reserve: int = Field(
        default=10,
        ge=1,
        description="With a retry_budget: the retries that a client starts with and can save up (count); default 10. "
        "Source: maxTokens in the example of gRPC proposal A6.",
    )
    circuit_breaker: Annotated[CircuitBreakerConfig | None, GivingUp({"window": 6, "open_for": "200ms"})] = Field(
        default=None, description="A circuit breaker for each client, {} for the usual settings; default: none."
    )

    @staticmethod
    def get_policy_base() -> type[ClientPolicy]:
        """The class that a user's policy extends."""
        return ClientPolicy

    @property
    def gives_up_early(self) -> bool:
        """Whether an operation that could be retried may fail before its deadline."""
        return any(key is not None for key in (self.attempts, self.retry_budget, self.circuit_breaker, self.policy))

    def report_timeout(self, sim: Simulation, service: str, until_ns: int) -> None:
        """Tell the checker that a request to ``service`` with the deadline ``until_ns`` fails for lack of an answer."""
        longest_ns = 3 * self.backoff_max // 2 if self.jitter == "proportional" else self.backoff_max
        sim.trace(RequestTimedOut, service, until_ns, longest_ns, self.gives_up_early)

    def build(self, stream: Stream) -> ClientPolicy:
        """The policy of one client process, which draws its jitter from ``stream``."""
        policy: ClientPolicy = self.create_own_policy() or ClientPolicy()
        policy.configure(self, stream)
        return policy


class CircuitBreaker:
    """The state of a circuit breaker (Nygard, Release It!, 2007): closed, open, or half-open after a probe was sent."""

    __slots__ = ("_config", "_failures", "_is_probing", "_outcomes", "_probe_at_ns")

    def __init__(self, config: CircuitBreakerConfig) -> None:
        self._config = config
        # True for each failure among the latest attempts.
        self._outcomes: deque[bool] = deque()
        self._failures = 0
        # None while the circuit is closed.
        self._probe_at_ns: int | None = None
        self._is_probing = False

    def allows(self, now_ns: int) -> bool:
        """Whether an attempt may be sent. If the circuit is open, that attempt is the probe."""
        if self._probe_at_ns is None:
            return True
        if now_ns < self._probe_at_ns:
            return False
        # A probe whose outcome is never reported must not keep the circuit open for ever.
        self._probe_at_ns, self._is_probing = now_ns + self._config.open_for, True
        return True

    def record(self, now_ns: int, *, failed: bool) -> None:
        """Count the outcome of an attempt. An open circuit ignores outcomes until it has let a probe through."""
        config, outcomes = self._config, self._outcomes
        if self._probe_at_ns is None:
            outcomes.append(failed)
            self._failures += failed - (len(outcomes) > config.window and outcomes.popleft())
            if len(outcomes) == config.window and self._failures / config.window >= config.failure_ratio:
                outcomes.clear()
                self._failures, self._probe_at_ns = 0, now_ns + config.open_for
        elif self._is_probing:
            self._probe_at_ns, self._is_probing = now_ns + config.open_for if failed else None, False


class ClientPolicy:
    """The decisions of one client process. Budget and breaker are shared by all its operations.

    A user's own policy is a subclass that overrides any of the methods, and takes its options as fields of a dataclass
    or arguments of ``__init__``. :func:`feitian_sim.testing.check_client_policy` tests it.
    """

    def configure(self, config: ClientPolicyConfig, stream: Stream) -> None:
        """Called once, before any other method, with the client's keys and its only source of random numbers."""
        self.config = config
        self.stream = stream
        # Copied, since the attributes of a pydantic model are slower to read.
        self._deadline_ns = config.deadline
        self._timeout_ns = config.attempt_timeout or NO_DEADLINE
        self._earned = config.retry_budget
        self._balance = float(config.retry_reserve)
        self._breaker = None if config.circuit_breaker is None else CircuitBreaker(config.circuit_breaker)

    def start(self, now_ns: int, until_ns: int | None = None) -> int:
        """Start an operation, and return when it must end: at its own deadline, or the caller's ``until_ns`` if earlier.

        Without either, the result is ``NO_DEADLINE``.
        """
        if self._earned:
            self._balance = min(self._balance + self._earned, self.config.retry_reserve)
        own_ns = NO_DEADLINE if self._deadline_ns is None else now_ns + self._deadline_ns
        return own_ns if until_ns is None or own_ns < until_ns else until_ns

    def allows(self, now_ns: int) -> bool:
        """Whether an attempt may be sent now. If not, the operation fails at once, and no outcome is reported."""
        return self._breaker is None or self._breaker.allows(now_ns)

    def timeout_ns(self, now_ns: int, until_ns: int) -> int:
        """The timeout of an attempt that starts now: at most the time until the deadline, and at least 1 ns."""
        left_ns = until_ns - now_ns
        return self._timeout_ns if self._timeout_ns < left_ns else left_ns if left_ns > 0 else 1

    def succeeded(self, now_ns: int) -> None:
        """Report that a server answered an attempt; an error of the application, such as "not found", is an answer."""
        if self._breaker is not None:
            self._breaker.record(now_ns, failed=False)

    def failed(self, now_ns: int) -> None:
        """Report that an attempt timed out, or that its server was unreachable or overloaded."""
        if self._breaker is not None:
            self._breaker.record(now_ns, failed=True)

    def pause_ns(
        self, now_ns: int, until_ns: int, attempts: int, previous_ns: int = 0, *, streak: int | None = None
    ) -> int | None:
        """The pause before the next attempt, or None to give up: no attempt, time or budget is left.

        ``attempts``: those made so far, at least 1. ``previous_ns``: the operation's last pause, 0 if there was none.
        ``streak``: the attempts since the client last reset the backoff, if it does; 0 retries without a pause.
        """
        config = self.config
        if config.attempts is not None and attempts >= config.attempts:
            return None
        pause_ns = 0 if streak == 0 else self.backoff_ns(streak or attempts, previous_ns)
        if now_ns + pause_ns >= until_ns:
            return None
        if self._earned is not None:
            # Ten times 0.1 is slightly less than 1.
            if self._balance < 1 - 1e-9:
                return None
            self._balance -= 1
        return pause_ns

    def backoff_ns(self, attempts: int, previous_ns: int = 0) -> int:
        """Draw the pause after ``attempts`` failures in a row, whatever the limits. See :meth:`pause_ns`."""
        config = self.config
        if config.jitter == "decorrelated":
            spread_ns = 3 * max(previous_ns, config.backoff) - config.backoff
            return min(config.backoff + int(spread_ns * self.stream.uniform()), config.backoff_max)
        bound_ns = float(config.backoff)
        # Products, unlike powers, are the same on every processor, and cannot overflow here.
        while attempts > 1 and bound_ns < config.backoff_max and config.backoff_multiplier > 1:
            bound_ns, attempts = bound_ns * config.backoff_multiplier, attempts - 1
        bound_ns = min(bound_ns, config.backoff_max)
        if config.jitter == "none":
            return int(bound_ns)
        draw = self.stream.uniform()
        return int(bound_ns * {"full": draw, "equal": 0.5 + draw / 2, "proportional": 0.5 + draw}[config.jitter])
