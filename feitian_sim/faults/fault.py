"""The base classes for faults, each of which has a trigger, a target and an effect.

The trigger is ``at``, ``every``, ``rate``, ``distribution``, ``trace`` or ``when``.
"""

from abc import abstractmethod
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Literal

from pydantic import BeforeValidator, Field, model_validator

from feitian_sim.faults.severity import Between
from feitian_sim.faults.targets import select
from feitian_sim.faults.traces.formats import TraceConfig
from feitian_sim.kernel import (
    Duration,
    DurationDistribution,
    Frequency,
    IntervalDistribution,
    Stream,
    StrictModel,
    mark_as_text,
)
from feitian_sim.kernel.fault_traits import FaultTraits
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import Names

if TYPE_CHECKING:
    from feitian_sim.faults.cluster_names import Places
    from feitian_sim.faults.fault_context import FaultContext, Undo
    from feitian_sim.faults.timing import Streams

#: The kind of part that a fault targets.
Unit = Literal["machine", "disk", "rack", "zone", "switch", "link", "role", "groups"]

_TRIGGERS = ("at", "every", "rate", "distribution", "trace", "when")
_HARDLY_SURVIVED = 1 - 1e-9


def _read_amount(value: Any) -> Any:
    if isinstance(value, str) and value.endswith("%"):
        return value[:-1]
    return value


class When(StrictModel, OneValue):
    """A trigger that waits for a fact or a message. What occurs while its fault is pending or active is not counted."""

    fact: str | None = Field(default=None, description="Wait for a fact of this kind: rds.standby_left.")
    message: str | None = Field(
        default=None,
        description="Wait for a request or one-way message of this class to arrive: pangu.Heartbeat. Elided heartbeats "
        "do not count.",
    )
    reply: str | None = Field(default=None, description="Wait for a server to answer a request of this class.")
    caller: str | None = Field(
        default=None,
        description="With message or reply: only if a process of this role sent the request. Default: anyone.",
    )
    nth: int = Field(
        default=1, ge=1, description="At which occurrence after the fault's start it fires (count); default 1."
    )
    every: int | None = Field(
        default=None, ge=1, description="It fires again after this many more occurrences (count). Default: only once."
    )
    times: int | None = Field(
        default=None, ge=1, description="With every: how often it fires at most (count). Default: no limit."
    )
    delay: Duration = Field(
        default=mark_as_text("0s"),
        description="Time from the occurrence to the injection. Default 0s: as soon as the current step is over.",
    )

    @model_validator(mode="after")
    def _check_occurrence(self) -> When:
        if sum(name is not None for name in (self.fact, self.message, self.reply)) != 1:
            raise ValueError("exactly one of fact, message, reply says what to wait for: {fact: rds.standby_left}")
        if self.caller is not None and self.fact is not None:
            raise ValueError("caller goes with message or reply, not with fact")
        if self.times is not None and self.every is None:
            raise ValueError("times limits the repeats that every specifies: add every: 1, or leave times out")
        return self

    @property
    def key(self) -> str:
        """What it waits for: ``fact``, ``message`` or ``reply``."""
        return "fact" if self.fact is not None else "message" if self.message is not None else "reply"

    @property
    def name(self) -> str:
        """The kind of fact or the class of message that it waits for."""
        return str(getattr(self, self.key))

    def fires_at(self, occurrence: int) -> bool:
        """Whether it fires at this occurrence, counted from 1."""
        if self.every is None or occurrence < self.nth:
            return occurrence == self.nth
        repeats, rest = divmod(occurrence - self.nth, self.every)
        return not rest and (self.times is None or repeats < self.times)


class Target(StrictModel, OneValue):
    """Selects parts of the cluster: all given conditions must hold, and ``mode`` picks among the matches."""

    role: str | None = Field(
        default=None, description="Those that run this role: pangu.master, pangu.chunkserver, rds.primary."
    )
    leader: str | None = Field(default=None, description="The leader of this role when the fault is injected.")
    follower: str | None = Field(
        default=None,
        description="A running follower or standby of this role when the fault is injected: one of them, unless mode "
        "says otherwise. For rds.agent: a database's standby, or its read replicas if it has no standby.",
    )
    database: str | None = Field(
        default=None,
        description="With the role rds.primary, rds.standby or rds.replica: only members of this database. Default: of "
        "any database.",
    )
    application: str | None = Field(
        default=None,
        description="Machines that run a worker of this Fuxi service or job when the fault is injected: ots (the "
        "value of ots.instance), or the name of your own. With role: fuxi.jobmaster, the machine of its master. For "
        "an application of ACE, the hosts of its instances, whose role is ecs.host.",
    )
    party: Literal["emitter", "peer"] | None = Field(
        default=None,
        description="With the trigger when. emitter: the server process that emitted the fact or sent the message or "
        "reply, or its machine. peer: the one that receives it, or another machine that the fact names.",
    )
    busy: bool = Field(
        default=False,
        description="With role: only machines where its process has work when the fault is injected, such as the VMs of "
        "ecs.host, or the processes of fuxi.worker and fuxi.jobmaster. Default false.",
    )
    zone: Names | None = Field(default=None, description="In these zones: z0, or as cluster.machine_list names them.")
    rack: Names | None = Field(default=None, description="In these racks: r3, or [r3, r4].")
    power_domain: Names | None = Field(default=None, description="In these power domains: p0.")
    machine: Names | None = Field(
        default=None, description="These machines: r3/m12, r3/*, or a name from cluster.machine_list."
    )
    machine_kind: Names | None = Field(
        default=None, description="Machines of these kinds, as cluster.machines names them."
    )
    disk: Names | None = Field(
        default=None, description="These disks: r3/m12/d0, */d0, or a name from cluster.machine_list, such as osd.3."
    )
    switch: Names | None = Field(default=None, description="These switches: r3/switch.")
    link: Names | None = Field(default=None, description="These links: r3/m12/nic, r3/uplink, z0/uplink.")
    mode: Literal["one", "all", "fixed", "percent"] | None = Field(
        default=None, description="How many of several matches are hit; required when there are several."
    )
    value: Annotated[float, BeforeValidator(_read_amount)] | None = Field(
        default=None, description="How many (mode: fixed) or which share in percent, 0 to 100 (mode: percent)."
    )

    @property
    def named_role(self) -> str | None:
        """The role that ``role``, ``leader`` or ``follower`` names."""
        return self.role or self.leader or self.follower

    @property
    def is_dynamic(self) -> bool:
        """Whether its matches change with elections and placements."""
        return bool(self.leader or self.follower or self.application or self.busy)

    @model_validator(mode="before")
    @classmethod
    def _apply_default_mode(cls, data: Any) -> Any:
        if isinstance(data, dict) and (data.get("follower") or data.get("party")) and data.get("mode") is None:
            return {**data, "mode": "one"}
        return data

    @model_validator(mode="after")
    def _check_value_fits_mode(self) -> Target:
        if self.mode in ("fixed", "percent") and self.value is None:
            raise ValueError(f"mode: {self.mode} needs a value: {'3' if self.mode == 'fixed' else '5%'}")
        if self.mode not in ("fixed", "percent") and self.value is not None:
            raise ValueError("value goes with mode: fixed or mode: percent only")
        if self.mode == "fixed" and self.value is not None and (self.value < 1 or self.value != int(self.value)):
            raise ValueError(f"mode: fixed needs a whole number of at least 1, not {self.value}")
        if self.mode == "percent" and self.value is not None and not 0 < self.value <= 100:
            raise ValueError(f"mode: percent needs a share above 0% and up to 100%, not {self.value}")
        return self


class Fault(StrictModel):
    """Base class for faults, with a trigger (the fields here), a target and an effect (``inject``).

    To add a kind, subclass this with ``kind``, ``unit``, ``traits`` and ``inject``, and list it in
    :data:`.config.FaultConfig`.
    """

    #: The kind of part that an injection hits; ``inject`` is given the name of one.
    unit: ClassVar[Unit]
    #: What the rest of the platform knows about this kind. A class that overrides ``inject`` does not inherit it.
    traits: ClassVar[FaultTraits] = FaultTraits()
    #: Whether it acts on replies as they are sent. Without a delay, ``when`` injects it within the step that fires it.
    intercepts_replies: ClassVar[bool] = False
    #: Whether an injection can be done before its duration is over, or without one. It then calls ``context.finish``.
    finishes: ClassVar[bool] = False

    name: str | None = Field(
        default=None, description="Identity in facts and draws; default f<position>-<kind>.", min_length=1
    )
    at: Duration | None = Field(default=None, description="Trigger: inject once, at this time.")
    every: Duration | None = Field(default=None, description="Trigger: inject periodically, at this interval.")
    rate: Frequency | None = Field(
        default=None,
        description="Trigger: failures of each target per time in service, exponential: 4%/year, 2/day.",
    )
    distribution: IntervalDistribution | None = Field(
        default=None, description="Trigger: the time in service of each target between failures."
    )
    when: When | None = Field(default=None, description="Trigger: inject after a fact or a message.")
    correlated: bool = Field(
        default=False,
        description="rate, distribution: they count bursts, and each burst hits at once the targets that the mode "
        "redraws. Default false: each target fails by itself.",
    )
    age: Duration = Field(
        default=mark_as_text("0s"),
        description="distribution: how long each target has been in service without a failure when the fault starts; "
        "its successors are new. Default 0s.",
    )
    start: Duration = Field(
        default=mark_as_text("0s"), description="every, rate, distribution, when: not before. Default 0s."
    )
    until: Duration | None = Field(
        default=None, description="every, rate, distribution, when: no injection after this time. Default: the end."
    )
    jitter: Duration = Field(
        default=mark_as_text("0s"),
        description="at, every: each injection is delayed by a uniform draw up to this. Default 0s.",
    )

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: Any) -> None:
        """Discard inherited traits that describe another ``inject`` than that of this class."""
        super().__pydantic_init_subclass__(**kwargs)
        nearest = next(base for base in cls.__mro__ if "traits" in vars(base) or "inject" in vars(base))
        if "traits" not in vars(nearest):
            cls.traits = FaultTraits()

    @model_validator(mode="after")
    def _check_trigger(self) -> Fault:
        allowed = [name for name in _TRIGGERS if name in type(self).model_fields]
        given = [name for name in allowed if getattr(self, name) is not None]
        if len(given) != 1:
            found = "none is given" if not given else " and ".join(given) + " are given"
            raise ValueError(f"exactly one of {', '.join(allowed)} says when to inject the fault; {found}")
        trigger = given[0]
        if self.jitter and trigger not in ("at", "every"):
            raise ValueError(f"jitter goes with at or every, not with {trigger}")
        if trigger in ("at", "trace") and (self.start or self.until is not None):
            raise ValueError(f"start and until go with every, rate, distribution or when, not with {trigger}")
        if self.when is None and getattr(getattr(self, "target", None), "party", None):
            raise ValueError(f"target.party is a party to what the trigger when waits for: it does not go with {trigger}")
        if self.correlated and trigger not in ("rate", "distribution"):
            raise ValueError(f"correlated goes with rate or distribution, not with {trigger}")
        if self.age and self.distribution is None:
            raise ValueError(f"age goes with distribution, not with {trigger}")
        if self.age and self.distribution is not None and self.distribution.share_below(self.age) > _HARDLY_SURVIVED:
            raise ValueError("no part survives to this age under this distribution: give a lower age")
        if self.every is not None and self.every <= self.jitter:
            raise ValueError("every must be longer than jitter, or injections would overtake each other")
        if self.rate is not None and self.rate <= 0:
            raise ValueError("rate must be above 0; leave the fault out instead")
        return self

    def can_stop(self, role: str) -> bool:
        """Return whether the processes of ``role`` on a target can stop serving."""
        target = getattr(self, "target", None)
        only_role = target.named_role if self.unit == "role" and target else getattr(self, "among", None)
        return (self.traits.loses_replicas or self.traits.isolates) and only_role in (None, role)

    @property
    def trigger(self) -> str:
        """The name of the configured trigger field, such as ``at`` or ``rate``."""
        return next(name for name in _TRIGGERS if getattr(self, name, None) is not None)

    @property
    def lasting(self) -> DurationDistribution | None:
        """The duration of an injection; None for a permanent or an instantaneous fault."""
        duration: DurationDistribution | None = getattr(self, "duration", None)
        return duration

    @property
    def ends(self) -> bool:
        """Whether an injection can have a duration. If not, the downtime column of a failure trace is ignored."""
        return hasattr(self, "duration")

    @property
    def affects_messages(self) -> bool:
        """Whether the fault targets individual messages, so that every message must be simulated from its start on."""
        return False

    @property
    def names_messages(self) -> bool:
        """Whether the fault needs the numbers of messages, so that every message of the run must be simulated."""
        return False

    def with_peers(self, names: tuple[str, ...], context: FaultContext) -> tuple[str, ...]:
        """Return the candidates ``names``, followed by any others that an injection at this moment may involve."""
        return names

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Select the targets of one injection from the candidates ``names``; each is handled independently."""
        return select(getattr(self, "target", None), names, stream)

    def problems(self, where: Places) -> list[str]:
        """Return configuration errors for this cluster, each with a suggested fix; ``target`` is checked elsewhere."""
        return []

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return why an injection on ``target`` would have no effect now, or "" (the default) if it would have one."""
        return ""

    def severity(self, target: str, streams: Streams) -> dict[str, float]:
        """Draw the randomised options for one injection on ``target``; return them by name (:mod:`.severity`)."""
        drawn = ((name, getattr(self, name)) for name in type(self).model_fields)
        return {
            name: value.interpolate(streams(target, f"severity {name}").uniform())
            for name, value in drawn
            if isinstance(value, Between)
        }

    @abstractmethod
    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo | None:
        """Inject the fault on ``target``. Returns the function that ends it, or None if it has ended already."""


class Traced(Fault):
    """A fault whose injections can also come from a failure trace."""

    trace: TraceConfig | None = Field(default=None, description="Trigger: inject when and where a trace says.")
    target: Target | None = Field(default=None, description="What is hit; not with trace, which names its targets.")

    @model_validator(mode="after")
    def _trace_or_target(self) -> Traced:
        if self.trace is None and self.target is None:
            raise ValueError("target is missing: say what is hit, for example {rack: r3}")
        if self.trace is not None and self.target is not None:
            raise ValueError("a trace names its own targets: leave target out")
        return self


#: The description of a target of links.
LINKS = "Which links: link, machine (its NIC) or rack (its uplink)."
#: The description of a duration.
FOREVER = "How long; a time or a distribution. Default: it never ends."
