"""Configuration of services: leases of workers, failures, checks for hot spots, and retries of clients."""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Interval, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery, WaitsWith
from feitian_sim.kuafu.client_policy import ClientPolicyConfig, Jitter, create_client_field


class ServiceClientConfig(ClientPolicyConfig):
    """The client policy of the clients of a partitioned service."""

    attempt_timeout: Annotated[Duration | None, Recovery.WAITS_IF_RAISED] = create_client_field(
        "attempt_timeout",
        "2s",
        "own assumption, far above a request's time and below fuxi.call: a worker that does not answer may have lost "
        "the key",
    )
    backoff: Duration = create_client_field(
        "backoff", "40ms", "own assumption, below the time in which a partition moves"
    )
    backoff_max: Duration = create_client_field(
        "backoff_max", "1s", "as fuxi.retry", note="Also the pause after a failed read of the partition table."
    )
    jitter: Jitter = create_client_field("jitter", "none", "own assumption")


_WITH_SERVICES = WaitsWith("fuxi-service", "ots", "ecs")


class ServiceConfig(StrictModel):
    """Settings of all services of the cell."""

    lease: Annotated[Duration, Acts.DELAY, _WITH_SERVICES] = Field(
        default=mark_as_text("15s"),
        gt=0,
        description="How long a worker may serve its partitions after it last renewed with its ServiceMaster, in "
        "time units; "
        "default 15s. Source: own assumption, near Chubby's 12 s (OSDI 2006 sec. 2.8) and above the failover of a "
        "ServiceMaster, so that this interrupts no service.",
    )
    renew_every: Annotated[Duration, Times(0.5), _WITH_SERVICES] = Field(
        default=mark_as_text("3s"),
        gt=0,
        description="Between a worker's renewals, which also report its load, in time units; default 3s. Source: as "
        "Fuxi's heartbeats.",
    )
    drift: float = Field(
        default=0.01,
        ge=0,
        lt=1,
        description="By how much the clocks of two machines may go at different rates (ratio); default 0.01. Source: own "
        "assumption, fifty times what is allowed to a quartz (200 ppm).",
    )
    margin: Duration = Field(
        default=mark_as_text("100ms"),
        description="Besides drift, how much longer the ServiceMaster waits for a lease to run out, in time units; "
        "default 100ms. Source: own assumption.",
    )
    session: Annotated[Duration, Acts.DELAY, _WITH_SERVICES] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Silence after which a ServiceMaster loses its lock in Nuwa and another may take over, in time "
        "units; default 6s. Source: as fuxi.session.",
    )
    startup_timeout: Annotated[Duration, Times(0.25, 0.5), _WITH_SERVICES] = Field(
        default=mark_as_text("10s"),
        description="Partitions are first given out when all workers are there, or after this, in time units; default "
        "10s. Source: own assumption, the start of a worker.",
    )
    adopt_timeout: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="A restarted ServiceMaster waits this long for machines to report their workers, in time units; "
        "default 10s. Source: as fuxi.jobs.adopt_timeout.",
    )
    attempts: int = Field(
        default=4,
        ge=1,
        description="Workers of a role that find no package and so fail the service, unless one of the role has come up "
        "before (count); default 4. A service also avoids a machine on which this many of its workers have crashed or "
        "failed to start. Source: as fuxi.jobs.attempts.",
    )
    check_every: Annotated[Duration, Interval(), Acts.DELAY, _WITH_SERVICES] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Interval between checks for hot spots, in time units; default 5s. Source: own assumption, a "
        "little above renew_every.",
    )
    settle: Annotated[Duration, Times(0.25, 0.5), _WITH_SERVICES] = Field(
        default=mark_as_text("15s"),
        description="A partition that was split or moved is left alone for this long, in time units; default 15s. "
        "Source: own assumption: some reports of its new load must have come.",
    )
    client: ServiceClientConfig = Field(
        default_factory=ServiceClientConfig,
        description="Client policy of fuxi-service loads; OTS has its own, ots.client.",
    )

    @model_validator(mode="after")
    def _check_lease(self) -> ServiceConfig:
        if self.lease < 2 * self.renew_every:
            raise ValueError("lease must be at least twice renew_every: one lost renewal would stop a worker")
        return self

    @property
    def wait_ns(self) -> int:
        """How long the ServiceMaster treats a worker's lease as valid after answering a renewal."""
        return self.lease + self.margin + int(self.lease * self.drift)
