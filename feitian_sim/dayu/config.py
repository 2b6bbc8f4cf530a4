"""Dayu's scenario configuration: its servers, the releases, and the rollout strategy."""

from collections.abc import Iterable
from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, Ratio, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.replog import ReplogConfig
from feitian_sim.runtime.packages.config import OneSourceSpreadConfig, UnpackConfig
from feitian_sim.runtime.releases import ReleaseConfig, Version

#: What an operator may answer at a gate.
Answer = Literal["go", "pause", "rollback", "stop"]


class PackageConfig(ReleaseConfig):
    """A module's release package: its dependencies, installation settings and runtime behaviour."""

    needs: dict[str, Version] = Field(
        default={},
        description="Other modules that it needs, each with the oldest version that will do; default none.",
        examples=[{"nuwa": "1.1"}],
    )
    convert: Annotated[Duration, Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="CPU time to convert its data while a process is stopped, in time units; default 0s.",
    )
    healthy_within: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("2m"),
        gt=0,
        description="A process that does not serve this long after its start counts as failed, in time units; "
        "default 2m. Source: own assumption, more than a recovery takes.",
    )
    can_roll_back: bool = Field(
        default=True, description="Whether it can be rolled back to the previous version; default true."
    )

    @property
    def file_name(self) -> str:
        """The package's file name, ``<module>-<version>``."""
        return f"{self.module}-{self.version}"


class StrategyConfig(StrictModel):
    """The rollout strategy: canary, batch size, soak times, and the reaction to alarms."""

    canary: Annotated[int, OneOf(1, 2)] = Field(
        default=1,
        ge=0,
        description="Machines of each role that get a new version first; default 1. Others replace those that are "
        "unreachable or out of service. Source: own assumption, the minimum that shows anything.",
    )
    canary_duration: Annotated[Duration, Times(0.5, 2), Acts.PAUSE, Recovery.WAITS] = Field(
        default=mark_as_text("5m"),
        description="How long they must serve with it, monitored and without interruption, before the gate opens, in "
        "time units; default 5m. Source: own assumption.",
    )
    batch: Annotated[Ratio, Times(1.5, 2), Acts.THROTTLE] = Field(
        default=0.1,
        gt=0,
        description="The largest share of a role that is restarted at once, rounded down, at least one machine; default "
        "10%. A batch never goes beyond one rack, however large the share. Source: own assumption, below the 25% of "
        "Kubernetes' maxUnavailable, since machines hold data.",
    )
    soak: Annotated[Duration, Times(0.5, 2), Acts.PAUSE, Recovery.WAITS] = Field(
        default=mark_as_text("30s"),
        description="How long a batch runs before its gate, in time units; default 30s. Source: two periods of Shennong.",
    )
    max_unavailable: dict[str, Annotated[int, Field(ge=1)]] = Field(
        default={},
        description="By role: how many of its servers may be unavailable (count), including those that are already "
        "down; restarts wait for that. It replaces `batch`, and a batch never goes beyond one rack. Default: only "
        "restarts are limited, by `batch`, or to one in a group that elects a leader. Source: maxUnavailable of "
        "Kubernetes.",
        examples=[{"pangu.chunkserver": 20}],
    )
    allow_outage: bool = Field(
        default=False,
        description="Whether a group may lose its majority while it is restarted, as one with a single server must; "
        "default false.",
    )
    on_alarm: Literal["rollback", "pause", "stop"] = Field(
        default="rollback",
        description="What happens when a gate finds an alarm, or a process that does not start or keep serving, or no "
        "machine to be the canary: the rollout rolls back, pauses for the operator, or ends "
        "where it is; default rollback.",
    )


class UpgradeCommand(StrictModel):
    """Operator command: upgrade or downgrade some modules to the given versions."""

    kind: Literal["upgrade"]
    at: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        description="When the operator issues the command, in time units; no default."
    )
    versions: Annotated[dict[str, Version], OneValue] = Field(
        min_length=1, description="The modules, each with its new version.", examples=[{"pangu": "1.1"}]
    )


class ControlCommand(StrictModel):
    """Operator command: pause, resume, roll back or stop the rollout in progress."""

    kind: Literal["pause", "resume", "rollback", "stop"]
    at: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        description="When the operator issues the command, in time units; no default."
    )


DayuCommand = Annotated[UpgradeCommand | ControlCommand, Field(discriminator="kind")]


class DayuConfig(StrictModel):
    """Settings of the deployment system: its servers, releases, rollout strategy and operator commands."""

    servers: int = Field(
        default=3,
        ge=1,
        le=9,
        description="Servers of the configuration database, one of which is the controller; default 3. Source: as many "
        "as Pangu's masters, so that one may be down.",
    )
    first_leader: FirstLeader = None
    version: Version = Field(default="1.0", description="The initial version of all modules (no unit); default 1.0.")
    releases: tuple[PackageConfig, ...] = Field(default=(), description="Releases other than the initial one.")
    strategy: StrategyConfig = Field(default_factory=StrategyConfig, description="The rollout strategy.")
    commands: tuple[DayuCommand, ...] = Field(default=(), description="The operator's commands, with their times.")
    spread: OneSourceSpreadConfig = Field(
        default_factory=OneSourceSpreadConfig, description="How packages spread from machine to machine."
    )
    unpack: UnpackConfig = Field(default_factory=UnpackConfig, description="How packages are unpacked.")
    bare: bool = Field(
        default=False,
        description="Whether the machines start without software, so that Dayu deploys the platform; default false.",
    )
    node_timeout: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="Timeout after which a silent machine is skipped; it gets its versions when it returns, in "
        "time units; default 1m. Source: own assumption, more than a restart of a process takes.",
    )
    retry: Annotated[Duration, Times(0.5, 2), Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Pause before retrying a machine or a service that did not answer, in time units; default 5s.",
    )
    manual_approval: bool = Field(
        default=False,
        description="Whether each gate needs manual approval; default false. The run ends at the first gate without "
        "an answer.",
    )
    answers: tuple[Answer, ...] = Field(
        default=(), description="The operator's answers at the gates, in their order; `feitian dayu` keeps them."
    )
    log: ReplogConfig = Field(default_factory=ReplogConfig, description="The replicated log of the database.")

    def list_packages(self, modules: Iterable[str]) -> tuple[PackageConfig, ...]:
        """Return the initial release of each of ``modules``, followed by all other configured releases."""
        given = {(release.module, release.version): release for release in self.releases}
        first = {(module, self.version): PackageConfig(module=module, version=self.version) for module in modules}
        return tuple((first | given).values())

    @model_validator(mode="after")
    def _check_unique_releases(self) -> DayuConfig:
        seen = set()
        for place, release in enumerate(self.releases):
            if (release.module, release.version) in seen:
                raise ValueError(f"releases[{place}]: {release.module} {release.version} is there twice")
            seen.add((release.module, release.version))
        return self
