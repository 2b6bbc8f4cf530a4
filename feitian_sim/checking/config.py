"""The ``check`` section of a scenario: invariants to check, faults to survive, and recovery deadlines."""

from collections.abc import Collection, Iterable
from typing import Any, Literal

from pydantic import Field, NonNegativeInt, model_validator

from feitian_sim.kernel import Duration, StrictModel, mark_as_text

Gauge = Literal["events", "timers", "messages_per_s", "sessions", "watches", "grants", "workers"]


class BudgetConfig(StrictModel):
    """The faults that the platform must survive: it stays safe, and works again afterwards.

    Beyond this budget, acknowledged data may be unavailable (``may stall``), and with more lost disks it may be lost.
    Such a loss must be reported, never silent.
    """

    servers_down: int | None = Field(
        default=None,
        ge=0,
        description="Members of one replicated log that are down or cut off at one time (count); default 2, or fewer "
        "where a log has too few members to survive that.",
    )
    disks_lost: int = Field(
        default=0,
        ge=0,
        description="Machines whose disks are lost with all on them, over the whole run, beside servers_down (count); "
        "default 0.",
    )
    disk_loss_probability: float = Field(
        default=0.0,
        ge=0,
        le=1,
        description="Share of seeds in which one or more of servers_down lose their disks instead of being down; "
        "default 0.",
    )
    replicas: int = Field(
        default=3,
        ge=1,
        description="Copies that each chunk has again in the end (count); default 3, or pangu.replicas if that is less.",
    )

    def compute_max_down(self, members: int) -> int:
        """Return how many of a replicated log's ``members`` may be down at the same time."""
        return min(2, (members - 1) // 2) if self.servers_down is None else self.servers_down

    def limit_to_tolerated(self, tolerated: Collection[int], sizes: Iterable[int]) -> BudgetConfig:
        """Lower the default of ``servers_down`` to what user-defined quorums tolerate; ``sizes``: of all logs."""
        if not tolerated or self.servers_down is not None:
            return self
        return self.model_copy(update={"servers_down": min(*tolerated, *map(self.compute_max_down, sizes))})


class LivenessConfig(StrictModel):
    """The liveness phase of a check: a set of machines (the core) is healed; all others stay as they are."""

    after: Duration = Field(gt=0, description="When the core is healed.")
    core: tuple[str, ...] = Field(min_length=1, description="The machines of the core.")
    elide: bool = Field(
        default=False,
        description="Whether heartbeats that cannot be missed are elided from then on, although the run has had "
        "faults of single messages; default false.",
    )
    margin: Duration | None = Field(
        default=None,
        gt=0,
        description="With elide: they are also elided before, except during a fault of messages and for this long before "
        "and after it; default none. Source: `feitian check` writes three election timeouts.",
    )


class EndEarlyConfig(StrictModel):
    """Conditions for ending a run early after faults are healed, once all invariants have been evaluated."""

    quiet: Duration = Field(
        gt=0,
        description="How long there must have been no election since the core was healed. Source: choose three election "
        "timeouts of the scenario.",
    )
    check_every: Duration = Field(
        default=mark_as_text("50ms"), gt=0, description="Interval at which this is tested; default 50ms."
    )
    full_run_share: float = Field(
        default=0.25,
        ge=0,
        le=1,
        description="Share of seeds that run to their end nevertheless, to find late violations; default 0.25.",
    )


class CheckConfig(StrictModel):
    """How `feitian check` tests the scenario, and the invariants that hold in every run of it."""

    invariants: tuple[str, ...] | None = Field(
        default=None, description="Ids of the invariants to check: [NW1, NW6]. Default: all that apply."
    )
    seeds: int = Field(
        default=100, ge=1, description="Seeds that `feitian check` runs without --seeds (count); default 100."
    )
    profile: str = Field(
        default="swarm",
        description="swarm, crash-heavy, network, disks, gray, clocks, operator, leader-conflicts, amnesia, races or "
        "none; default swarm.",
    )
    focus: tuple[str, ...] | None = Field(
        default=None,
        description="The systems that the check is about: [rds]. Half of the process faults go to their roles. Default: "
        "the systems that serve the loads that start before faults_until.",
    )
    faults_until: Duration = Field(
        default=mark_as_text("3s"),
        gt=0,
        description="Faults are drawn up to this time, then the core is healed; default 3s.",
    )
    converge: Duration = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Everything must work again within this time after the core is healed; default 5s. Source: chosen "
        "longer than the sum of the scenario's longest timeouts: session, reconnection, election. See also "
        "extend_converge.",
    )
    extend_converge: bool = Field(
        default=True,
        description="Whether `feitian check` extends converge to three times the longest timeout that a recovery waits "
        "for; a run that is too short for that is checked for safety only. Default: true, unless converge is given.",
    )
    budget: BudgetConfig = Field(default_factory=BudgetConfig, description="The faults that must be survived.")
    keep_faults: bool = Field(
        default=False,
        description="Whether every seed has the scenario's own faults beside the drawn ones; they should end by "
        "faults_until. Default: no.",
    )
    knobs: dict[str, tuple[Any, ...]] | None = Field(
        default={},
        description="Dotted keys with values of which each seed draws one: {nuwa.log.window: [1, 4]}. null removes those "
        "of an extended scenario.",
    )
    randomize: bool = Field(
        default=True,
        description="Whether seeds also change options within the ranges that these declare for checks; default true. "
        "false checks only the settings as written, and those of knobs.",
    )
    load_probability: dict[str, float] = Field(
        default={},
        description="Loads by name that only this share of seeds has: {locks: 0.4}. Default: all.",
    )
    ties: bool | None = Field(
        default=None,
        description="Whether events of one instant run in random order; default: yes under `feitian check`, no under "
        "`feitian run`.",
    )
    liveness: LivenessConfig | None = Field(
        default=None, description="The second phase; written by `feitian check`. Default: no second phase."
    )
    limits: dict[Gauge, NonNegativeInt] = Field(
        default={},
        description="The number of events of a run (G9), and what it may hold and send in the second phase (RG5): "
        "{events: 500000, watches: 40}. Default: `feitian check` derives each from a run without faults.",
    )
    end_early: EndEarlyConfig | None = Field(
        default=None,
        description="End a run early, once all invariants of the second phase have been evaluated. Default: never.",
    )

    @model_validator(mode="before")
    @classmethod
    def _keep_given_converge(cls, data: Any) -> Any:
        return {"extend_converge": False, **data} if isinstance(data, dict) and "converge" in data else data

    @model_validator(mode="after")
    def _check_knobs(self) -> CheckConfig:
        for key, values in (self.knobs or {}).items():
            if not values:
                raise ValueError(f"the knob {key} has no values")
        return self
