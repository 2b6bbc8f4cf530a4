"""Configuration of ACE: the section ``ace:`` of a scenario."""

from collections.abc import Iterator, Mapping
from typing import Annotated, Literal

from pydantic import Field, field_validator, model_validator

from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, DurationDistribution, Frequency, Ratio, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kuafu.client_policy import ClientPolicyConfig, create_client_field
from feitian_sim.runtime.admission import REORDERING, SHEDDING, AdmissionConfig
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.runtime.releases import Version
from feitian_sim.services.ace.pages import PageConfig
from feitian_sim.services.ecs.config import FlavourConfig

_NAME = r"^[a-z][a-z0-9-]{0,30}[a-z0-9]$"


class HealthConfig(StrictModel):
    """Settings for the health checks that routers run on an application's VM instances."""

    every: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Time between two checks of an instance by a router, in time units; default 5s. Source: the real "
        "service's load balancer checks every 2s, AWS's every 30s.",
    )
    timeout: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("2s"),
        gt=0,
        description="A check fails without an answer within this time, in time units; default 2s. A check waits for a "
        "thread of the instance, as a page does. Source: as every.",
    )
    rise: Annotated[int, OneOf(1, 3)] = Field(
        default=2,
        ge=1,
        description="Checks in a row that an instance must pass to get requests again (count); default 2. Of a new one "
        "the first is enough. Source: rise of HAProxy.",
    )
    fall: Annotated[int, OneOf(1, 2), Acts.DELAY] = Field(
        default=3,
        ge=1,
        description="Checks in a row that must fail until it gets none (count); default 3. Source: fall of HAProxy.",
    )
    mark_down_on_error: bool = Field(
        default=True,
        description="Whether an instance that rejects a request gets none until it has passed its checks again; default "
        "true. Source: on-error mark-down of HAProxy; AWS's load balancers do not.",
    )


class RouterAdmissionConfig(AdmissionConfig):
    """Admission policy for the requests that wait in a router until an instance has a free thread."""

    max_queue: int | None = Field(
        default=1000,
        ge=0,
        description="Requests that may wait in each router (count); default 1000. Source: own assumption.",
    )
    drop_expired: Literal["passed", "predicted"] = Field(
        default="passed",
        description="A router answers every request by its deadline (passed), and can also reject those that recent "
        "response times predict to miss it (predicted); default passed. Source: Site Reliability Engineering, ch. 22.",
    )


class RoutingConfig(ClientPolicyConfig):
    """Routing of requests to the instances of an application, and the client policy of each router towards them."""

    is_checked_giving_up = True

    balance: Annotated[Literal["least-outstanding", "round-robin"], OneOf("least-outstanding", "round-robin")] = Field(
        default="least-outstanding",
        description="Which instance gets a request: the one with the fewest in flight, or each in turn; default "
        "least-outstanding. Source: leastconn and roundrobin of HAProxy.",
    )
    affinity: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether all requests of a user's visit go to the same instance, as long as it is healthy; default "
        "false.",
    )
    attempt_timeout: Annotated[Duration, Recovery.WAITS_IF_RAISED] = create_client_field(
        "attempt_timeout",
        "10s",
        "own assumption; proxy_read_timeout of nginx is 60s",
        note="It is also the deadline of the page's OTS, OSS and RDS steps. The error is 504.",
    )
    attempts: Annotated[int, Times(2)] = create_client_field(
        "attempts",
        2,
        "own assumption",
        note="A retry goes to another instance; a page that writes is retried only if it has certainly not started.",
    )
    backoff: Annotated[Duration, OneOf("20ms")] = Field(
        default=mark_as_text("0s"),
        description="Backoff before the first retry, before jitter, in time units; default 0s: every retry is immediate. "
        "Source: proxy_next_upstream of nginx.",
    )
    retry_budget: Annotated[Ratio | None, OneOf(None)] = create_client_field(
        "retry_budget", "20%", "the share in Finagle's RetryBudget"
    )
    admission: Annotated[
        RouterAdmissionConfig,
        OneOf(
            {"max_queue": 4, "drop_expired": "predicted"},
            {"order": "adaptive-lifo", "codel": {"target": "50ms", "interval": "500ms"}},
        ),
    ] = Field(
        default_factory=RouterAdmissionConfig,
        description="Admission policy of the queue in each router; rejected requests get the error 503.",
    )
    queue_timeout: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Longest wait in that queue, in time units; default 5s. Then the user gets the error 503. Source: "
        "timeout queue of HAProxy, which is that of a connection, 5s.",
    )
    reload: Annotated[Duration, Times(0.5)] = Field(
        default=mark_as_text("1s"),
        description="Time from the update that an instance joins or leaves until a router acts on it, in time "
        "units; default 1s. Source: own assumption: a reload of its configuration.",
    )
    health: HealthConfig = Field(default_factory=HealthConfig, description="Health checks.")


class ScaleConfig(StrictModel):
    """Autoscaling settings, which adapt an application's number of instances to its load."""

    min: int = Field(default=2, ge=0, description="Minimum instances (count); default 2. Source: one may fail.")
    max: Annotated[int, Acts.CAPACITY] = Field(
        default=10, ge=1, description="Maximum instances (count); default 10. Source: chosen."
    )
    cpu: Ratio | None = Field(
        default=None, gt=0, description="Target CPU utilisation of the instances (ratio): 60%. Default: not used."
    )
    requests: Frequency | None = Field(
        default=None, gt=0, description="Target request rate of each instance: 50/s. Default: not used."
    )
    in_flight: float | None = Field(
        default=None,
        gt=0,
        description="Target number of requests in flight for each instance, queued requests included "
        "(count): 4. Default: not used.",
    )
    tolerance: Ratio = Field(
        default=0.1,
        description="No scaling while the load is within this share of the target (ratio); default 10%. Source: "
        "horizontal pod autoscaler of Kubernetes.",
    )
    cool_down_out: Annotated[Duration, Times(0.5, 2), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("1m"),
        description="Time after instances were added until more are, in time units; default 1m. Source: own assumption, "
        "above the start of an instance.",
    )
    cool_down_in: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5m"),
        description="Instances are removed only down to the highest number that the load needed within this time, in "
        "time units; default 5m. Source: the downscale stabilization window of Kubernetes.",
    )
    metric_window: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("15s"),
        description="Shortest time over which cpu, requests and (unless immediate) in_flight are averaged, in time "
        "units; default 15s. CPU times are scraped once in this time, but no more often than health is checked. Source: "
        "--metric-resolution in the manifest of Kubernetes' metrics-server.",
    )
    immediate: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether routers report each request that starts or ends, so that the number follows at once; "
        "default false: at each of their reports.",
    )

    @model_validator(mode="after")
    def _check_target_and_bounds(self) -> ScaleConfig:
        if sum(target is not None for target in (self.cpu, self.requests, self.in_flight)) != 1:
            raise ValueError("exactly one of cpu, requests and in_flight is needed: what each instance is to carry")
        if self.min > self.max:
            raise ValueError("min must not be above max")
        if not self.min and self.in_flight is None:
            raise ValueError("min: 0 needs in_flight: without an instance there is no other load to see")
        return self


class RolloutConfig(StrictModel):
    """Settings for a rolling release, in which instances of a new version replace the old instances."""

    surge: Annotated[int, OneOf(1, 2), Acts.THROTTLE] = Field(
        default=1,
        ge=1,
        description="Instances beyond the desired number while a version is released (count); default 1. This many are "
        "replaced at once. Source: maxSurge of Kubernetes, 25%.",
    )
    soak: Annotated[Duration, Times(0.5, 2), Acts.PAUSE, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10s"),
        description="Time for which a new instance must have been healthy before it replaces another one, in time units; "
        "default 10s. Source: minReadySeconds of Kubernetes, which is 0.",
    )
    drain: Annotated[Duration, Times(2), Acts.PAUSE, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10s"),
        description="Time from the update that an instance leaves until it is stopped, in time units; default 10s. If it "
        "is shorter than reload, routers send requests to an instance that is gone. Source: deregistration delay of AWS, "
        "300s.",
    )
    healthy_within: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="A version of which no further instance gets healthy for this long, not counting soak, is rolled "
        "back, and an instance that is unhealthy for this long is replaced; in time units; default 5m. Source: "
        "progressDeadlineSeconds of Kubernetes, 10m, which only reports the failure.",
    )
    errors: Ratio = Field(
        default=0.05,
        description="A version is rolled back if its error rate is this much higher than that of the one "
        "before (ratio); default 5%. If the application has traffic, a release ends only after the version has answered "
        "20 requests, or after healthy_within. Source: own assumption.",
    )


class VersionConfig(StrictModel):
    """One version of an application, with the settings in which it differs from the application's."""

    version: Version = Field(description="Its number: numbers with dots, in quotes ('1.10').")
    start: Annotated[DurationDistribution, Acts.COST] = Field(
        default="5s",
        validate_default=True,
        description="Time from the boot of an instance until it serves, in time units, or a distribution; default 5s. "
        "Source: own assumption: a framework in Java or Python loads its classes.",
    )
    healthy: bool = Field(default=True, description="Whether it ever passes a health check; default true.")
    errors: Ratio = Field(
        default=0.0, description="Share of its requests that it answers with the error 500 (ratio); default 0."
    )
    slowdown: Annotated[float, Acts.COST] = Field(
        default=1.0, gt=0, description="Factor by which its steps compute longer (ratio); default 1."
    )
    pages: Mapping[str, PageConfig] = Field(
        default={}, description="Pages that are new or different in it; default none."
    )


class ReleaseCommand(StrictModel):
    """The developer's command to release a version. It may also name an earlier version."""

    at: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        description="When it is given, as a time since the start of the run."
    )
    version: Version = Field(description="The version.")


class ApplicationConfig(StrictModel):
    """Web application."""

    name: str = Field(pattern=_NAME, description="Name of the application: 2 to 32 lowercase letters, digits and -.")
    pages: Mapping[str, PageConfig] = Field(
        min_length=1, description="Its pages by name: {home: {steps: [{kind: compute, time: 5ms}]}}."
    )
    flavour: str = Field(
        default="c-large", description="Flavour of its instances, one of ecs.flavours; default c-large: 2 cores, 4 GiB."
    )
    threads: Annotated[int, Times(0.5, 2), Acts.CAPACITY] = Field(
        default=32,
        ge=1,
        description="Requests that an instance executes at a time, and that a router sends it (count); default 32. "
        "Source: own assumption: 16 for each core.",
    )
    admission: Annotated[AdmissionConfig, OneOf(*SHEDDING, *REORDERING)] = Field(
        default_factory=AdmissionConfig,
        description="Admission policy for the requests that wait for an instance's threads; it rejects with the error "
        "503, which a router may retry.",
    )
    instances: Annotated[int, Acts.CAPACITY] = Field(
        default=2, ge=0, description="Instances at the start, and later where there is no scale (count); default 2."
    )
    scale: ScaleConfig | None = Field(default=None, description="Scaling by load; default: none.")
    versions: tuple[VersionConfig, ...] = Field(
        default=(VersionConfig(version="1.0"),),
        min_length=1,
        description="Its versions; it starts with the first; default one, 1.0.",
    )
    releases: tuple[ReleaseCommand, ...] = Field(
        default=(), description="When other versions are released, or the one before again; default never."
    )
    rollout: RolloutConfig = Field(default_factory=RolloutConfig, description="How versions are released.")
    routing: RoutingConfig = Field(default_factory=RoutingConfig, description="How requests get to its instances.")

    @model_validator(mode="after")
    def _check_versions_and_scale(self) -> ApplicationConfig:
        versions = [entry.version for entry in self.versions]
        duplicate = next((version for version in versions if versions.count(version) > 1), None)
        if duplicate is not None:
            raise ValueError(f"version {duplicate} is there twice")
        if self.scale is not None and not self.scale.min <= self.instances <= self.scale.max:
            raise ValueError("instances must lie between scale.min and scale.max")
        return self

    def get_version(self, version: str) -> VersionConfig:
        """Return the configuration of the given version."""
        return next(entry for entry in self.versions if entry.version == version)

    def merge_pages(self, version: str) -> dict[str, PageConfig]:
        """Return the application's pages with the given version's additions and overrides applied."""
        return {**self.pages, **self.get_version(version).pages}

    @property
    def writing(self) -> dict[str, None]:
        """The names of the pages that write data in any version of the application."""
        pages = [page for entry in self.versions for page in self.merge_pages(entry.version).items()]
        return dict.fromkeys(name for name, page in pages if page.writes)


class AceConfig(StrictModel):
    """Application engine."""

    servers: int = Field(
        default=3,
        ge=1,
        le=9,
        description="Control servers, one of which leads (count); default 3. Source: as many as Pangu's masters.",
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="After this much silence another control server is elected, and a router is no longer found, in time "
        "units; default 6s. Source: as for Pangu's masters.",
    )
    routers: Annotated[int, Acts.CAPACITY] = Field(
        default=3,
        ge=1,
        le=100,
        description="Routers, spread over zones and racks (count); default 3. Source: two may fail.",
    )
    report: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="How often a router reports load and health to the control server, in time units; default 10s. What "
        "changes in the health of an instance it reports at once. Source: own assumption; the autoscaler of Kubernetes "
        "looks every 15s.",
    )
    applications: tuple[ApplicationConfig, ...] = Field(default=(), description="The applications; default none.")

    @field_validator("applications")
    @classmethod
    def _check_unique_names(cls, applications: tuple[ApplicationConfig, ...]) -> tuple[ApplicationConfig, ...]:
        names = [application.name for application in applications]
        duplicate = next((name for name in names if names.count(name) > 1), None)
        if duplicate is not None:
            raise ValueError(f"two applications are called {duplicate}")
        return applications

    def list_initial_instances(self, flavours: Mapping[str, FlavourConfig]) -> Iterator[tuple[KeyPath, str, int]]:
        """See :class:`feitian_sim.services.ecs.lint.RunsInstances`."""
        for number, application in enumerate(self.applications):
            if application.flavour in flavours:
                yield ("applications", number, "flavour"), application.flavour, application.instances
