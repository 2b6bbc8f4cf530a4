"""Configuration of consensus: timeouts, batch sizes, snapshots."""

from typing import Annotated, Any

from pydantic import Field, TypeAdapter, ValidationError, model_validator

from feitian_sim.kernel import Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import IfDefault, OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts

#: The times that default to ``election_timeout``, divided by these numbers.
_DIVISORS = (("heartbeat", 4), ("election_spread", 2), ("lease", 1))


class PaxosConfig(StrictModel):
    """Timing and limits of one replicated log."""

    heartbeat: Annotated[Duration, Times(0.5)] = Field(
        default=mark_as_text("30ms"),
        gt=0,
        description="Between heartbeats of an idle leader, in time units; default a quarter of election_timeout, 30ms. "
        "Source: the loss of two in a row must depose no leader.",
    )
    election_timeout: Annotated[Duration, Acts.DELAY] = Field(
        default=mark_as_text("120ms"),
        gt=0,
        description="Shortest silence after which a member starts an election, in time units; default 120ms. Source: "
        "ZooKeeper, ATC 2010, sec. 5: less than 200 ms to elect a new leader; Ongaro and Ousterhout, ATC 2014, sec. 9.3.",
    )
    election_spread: Annotated[Duration, Times(0.25, 0.5, 2)] = Field(
        default=mark_as_text("60ms"),
        description="By how much that silence differs between members at most, redrawn for each election, in time "
        "units; default half of election_timeout, 60ms. Source: ATC 2014, sec. 9.3: 50 ms of randomness make split "
        "votes rare; etcd uses the whole timeout.",
    )
    election_delay: Annotated[Duration, IfDefault("5ms", "20ms"), Acts.DELAY] = Field(
        default=mark_as_text("0s"),
        description="Fixed wait before an election, after the leader has timed out, exited or resigned, in time units; "
        "default 0s. Source: Raft has none; ZooKeeper waits 200 ms for better votes (finalizeWait).",
    )
    self_elect: bool = Field(
        default=True,
        description="Whether a member starts an election when the leader is silent; false where another service "
        "chooses the leader; default true.",
    )
    pre_vote: bool = Field(
        default=True,
        description="Whether a member asks for support before it raises its ballot, and members ignore candidates while "
        "they hear from a leader. If false, any higher ballot deposes the leader, as in the original Raft and Paxos, so "
        "one member that cannot reach the leader causes repeated elections. Default true. Source: Ongaro's thesis, "
        "2014, sec. 4.2.3 and 9.6; etcd's default since 3.5.",
    )
    leader_needs_disk: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether a leader commits only what its own disk has synced, and steps down when a sync has taken "
        "election_timeout, like etcd (issues 7617 and 7970). Default false: any majority commits, with or without the "
        "leader. Source: Ongaro's thesis, 2014, sec. 10.2.1.",
    )
    lease: Annotated[Duration, Times(0.5, 0.75)] = Field(
        default=mark_as_text("120ms"),
        gt=0,
        description="How long after a message from its leader a member supports no other, in time units, by its own "
        "clock; default election_timeout, 120ms. Source: the longest lease that delays no election.",
    )
    clock_error: Duration = Field(
        default=mark_as_text("5ms"),
        description="By how much two clocks may differ over a lease, in time units; the leader's own lease is shorter by "
        "it; default 5ms. Source: NTP inside a data centre keeps within a few milliseconds (Mills, RFC 5905).",
    )
    retry: Annotated[Duration, Times(0.5)] = Field(
        default=mark_as_text("300ms"),
        gt=0,
        description="Unanswered messages are resent after this, with exponential backoff (doubling), in time units; "
        "default 300ms. Source: above what a window of batches takes to twelve members over a NIC of 1 Gbit/s; the "
        "connections below lose nothing unless they break.",
    )
    batch_commands: Annotated[int, OneOf(1, 2, 4), Acts.CAPACITY] = Field(
        default=256,
        ge=1,
        description="Maximum commands in one round (count); default 256. Source: enough for the outstanding requests of "
        "ZooKeeper's measurement (ATC 2010, sec. 5.1) over a few rounds.",
    )
    batch_bytes: Annotated[Size, Threshold("256B", "16KiB"), Acts.CAPACITY] = Field(
        default=mark_as_text("1MiB"),
        gt=0,
        description="Maximum bytes in one round, a single larger command aside, in size units; default 1MiB. Source: "
        "etcd's default of the same (max-size-per-msg).",
    )
    window: Annotated[int, OneOf(1, 2, 16), Acts.CAPACITY] = Field(
        default=4,
        ge=1,
        description="Rounds in flight at once (count); default 4. Source: a disk sync, a round trip and what arrives "
        "meanwhile overlap with two or three; Santos and Schiper, ICDCN 2012.",
    )
    announce_after: Annotated[Duration, OneOf("5ms", "30ms")] = Field(
        default=mark_as_text("0s"),
        description="How soon members learn that a command is chosen, if no later round informs them, in time units; "
        "default 0s. Source: ZooKeeper's COMMIT message (Junqueira et al., DSN 2011) is sent at once.",
    )
    catch_up_bytes: Annotated[Size, Threshold("1KiB", "16KiB")] = Field(
        default=mark_as_text("4MiB"),
        gt=0,
        description="Maximum bytes of log or snapshot in one message to a member that lags, in size units; default 4MiB.",
    )
    snapshot_every: Annotated[int, OneOf(4, 16, 64)] = Field(
        default=10_000,
        ge=1,
        description="Commands between snapshots (count); default 10000. Each has its own slot, also in a batch. The log "
        "is compacted only when a snapshot is durable, and the next one waits for that. Source: etcd's default of the "
        "same (snapshot-count, since 3.2: 100000; before: 10000).",
    )

    @property
    def drift_ppm(self) -> int:
        """The maximum clock drift, in parts per million, at which a leader's lease cannot outlast a follower's.

        The leader's lease, ``lease - clock_error`` on a slow clock, must end before ``lease`` has passed on a fast clock.
        """
        return 1_000_000 * self.clock_error // (2 * self.lease - self.clock_error)

    @model_validator(mode="before")
    @classmethod
    def _derive_times(cls, keys: Any) -> Any:
        """Let the times that are not given follow ``election_timeout``."""
        if not isinstance(keys, dict) or "election_timeout" not in keys:
            return keys
        duration: TypeAdapter[int] = TypeAdapter(Duration)
        try:
            timeout_ns = duration.validate_python(keys["election_timeout"])
        except ValidationError:
            # The field reports it.
            return keys
        derived = {name: f"{timeout_ns // divisor}ns" for name, divisor in _DIVISORS if timeout_ns >= divisor}
        return derived | keys

    @model_validator(mode="after")
    def _check_consistency(self) -> PaxosConfig:
        if self.lease > self.election_timeout:
            raise ValueError(
                "lease must not exceed election_timeout: members would start an election while they are bound to the "
                "leader that is gone"
            )
        if self.clock_error >= self.lease:
            raise ValueError("clock_error must be below lease: a leader would never hold one")
        if self.heartbeat * 2 > self.election_timeout:
            raise ValueError("heartbeat must be at most half of election_timeout: one lost message would depose a leader")
        return self
