"""Scenario configuration for Nuwa: servers, sessions, limits and request costs."""

from itertools import accumulate
from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.replog import ReplogConfig


class MemberCommand(StrictModel):
    """An operator's command to add, remove or replace a Nuwa server while the service is running."""

    kind: Literal["add", "remove", "replace"] = Field(
        description="Whether a server joins, leaves, or leaves after another has joined."
    )
    at: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        description="When it is issued, in time units; no default. It waits for earlier commands."
    )
    machine: str = Field(min_length=1, description="The machine whose server joins (add), or leaves: r3/m0.")
    by: str = Field(default="", description="replace: the machine whose server joins; default none.")

    @model_validator(mode="after")
    def _check_successor(self) -> MemberCommand:
        if self.kind == "replace" and not self.by:
            raise ValueError("replace needs the machine of the new server: add by: r3/m0")
        if self.kind != "replace" and self.by:
            raise ValueError(f"by goes with kind: replace, not with {self.kind}")
        return self

    @property
    def leaving(self) -> str:
        """The machine whose server leaves; empty for none."""
        return "" if self.kind == "add" else self.machine

    @property
    def joining(self) -> str:
        """The machine whose server joins; empty for none."""
        return self.machine if self.kind == "add" else self.by


class NuwaLogConfig(ReplogConfig):
    """Configuration of the servers' replicated log."""

    nvram: bool | None = Field(  # type: ignore[assignment]
        default=None,
        description="Whether records go to a fast device of their own, so that a sync takes 0.1 ms and no time of the "
        "machine's last disk. They are still lost with that disk. Default: only if that is a hard disk, and Pangu or "
        "Fuxi runs too. Source: ZooKeeper and etcd keep the log off the disks of data.",
    )


class NuwaConfig(StrictModel):
    """The coordination service."""

    servers: int = Field(
        default=5,
        ge=1,
        le=15,
        description="Servers, of which a majority must run (count); default 5, or as many as there are machines. "
        "Source: the platform's design; Chubby, OSDI 2006, sec. 2.1.",
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="Session timeout of a client, unless the client requested another, in time units; "
        "default 10s. Source: Chubby's lease of 12s (OSDI 2006, sec. 2.8), within ZooKeeper's usual 4 to 40s.",
    )
    extends_sessions: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether a new leader adds log.election_timeout to the restarted timeout of each session, until its "
        "next heartbeat; default true. Source: Chubby (OSDI 2006, sec. 2.9) and etcd extend their leases after an "
        "election; ZooKeeper only restarts the timeouts.",
    )
    elide: bool = Field(
        default=True,
        description="Whether pings that cannot be missed take no events (equal times of expiry); default true. "
        "Source: design rule 5.",
    )
    value_limit: Annotated[Size, Times(1.5)] = Field(
        default=mark_as_text("1MiB"),
        gt=0,
        description="Maximum size of a file, in size units; default 1MiB. Source: the platform's design.",
    )
    request_deadline: Annotated[Duration, Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("2s"),
        gt=0,
        description="Timeout after which a client tries another server, in time units; default 2s. Source: "
        "several elections of a leader; a third of ZooKeeper's usual session.",
    )
    retry: Annotated[Duration, Times(0.5, 2)] = Field(
        default=mark_as_text("100ms"),
        gt=0,
        description="Backoff before a client retries a request that found no leader, in time units; default 100ms. "
        "Source: half of the time that an election takes.",
    )
    backoff_max: Annotated[Duration, Times(0.5)] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="Maximum of that backoff, which doubles each time, in time units; default 1s. Source: gRPC's retry "
        "design (proposal A6).",
    )
    read_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("10us"),
        description="CPU time of a server for each read, beside its messages, in time units; default 10us. Source: "
        "the order of ZooKeeper's, ATC 2010, sec. 5.1: some 30,000 reads a second and server, messages included.",
    )
    write_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("10us"),
        description="CPU time of a server for each write that it takes from a client, beside messages and the log, "
        "in time units; default 10us. Source: as read_cpu.",
    )
    apply_cpu: Annotated[Duration, Cost(), Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="CPU time for each write on the one thread that applies them, in time units; default 0s, for a tree "
        "in memory. Source: to be fitted to a store with a database, as in the preset etcd.",
    )
    log: NuwaLogConfig = Field(default_factory=NuwaLogConfig, description="The servers' replicated log.")
    commands: tuple[MemberCommand, ...] = Field(
        default=(), description="Changes of the servers during the run; default none."
    )
    replace_lost_every: Annotated[Duration | None, Recovery.WAITS] = Field(
        default=None,
        gt=0,
        description="Interval at which an operator checks for servers that have lost their disks, and replaces each by "
        "one on a spare machine, in time units. Default: never.",
    )

    @property
    def changes_members(self) -> bool:
        """Whether server membership can change during the run."""
        return bool(self.commands) or self.replace_lost_every is not None

    def count_min_servers(self, servers: int) -> int:
        """The minimum number of servers at any time under the configured changes, starting with ``servers``."""
        commands = sorted(self.commands, key=lambda order: order.at)
        return min(accumulate((bool(order.joining) - bool(order.leaving) for order in commands), initial=servers))
