"""Configuration of the scheduler: quota groups, fairness, machine choice and preemption."""

from collections.abc import Mapping
from typing import Annotated, Any, Literal, Self

from pydantic import Field, model_validator

from feitian_sim.fuxi.scheduler.fairness import FAIRNESS, FairnessPolicy
from feitian_sim.fuxi.scheduler.machine_choice import MACHINE_CHOICES, MachineChoice
from feitian_sim.fuxi.scheduler.quota import QuotaGroupConfig
from feitian_sim.fuxi.scheduler.victim_choice import PREEMPTION, PreemptionPolicy
from feitian_sim.kernel import Duration, Ratio, StrictModel, build_policy, mark_as_text
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.settings.knobs import IfDefault, Interval, OneOf
from feitian_sim.kernel.settings.marks import Acts, Recovery


class ScheduleConfig(StrictModel):
    """The FuxiMaster's scheduling: how it allocates the machines."""

    groups: tuple[QuotaGroupConfig, ...] = Field(
        default=(),
        description="Quota groups; default: one, which every user may use and which owns the cluster. Source: Fuxi, "
        "VLDB 2014, sec. 3.4.",
    )
    fairness: str | dict[str, Any] = Field(
        default="fifo",
        description="Order of waiting units of equal priority: an id, {kind: id, ...options}, or "
        "file.py:Class; default fifo. Source: Fuxi, VLDB 2014, sec. 3.3: by waiting time.",
    )
    backfill: Literal["easy", "none", "greedy"] = Field(
        default="easy",
        description="What may start before the first waiting request, if that does not fit. easy: what does not delay "
        "it, since it gets a reservation; none: nothing, which with fifo is strict FCFS; greedy: whatever fits, without "
        "reservations, so large requests can starve; default easy. Source: Lifka, JSSPP 1995; Slurm and YARN reserve.",
    )
    backfill_every: Annotated[Duration, Acts.DELAY] = Field(
        default=mark_as_text("0s"),
        description="Requests overtake the first waiting one only at multiples of this time; those whose turn it is "
        "start at once; in time units; default 0s, after every event. Source: Fuxi, VLDB 2014, sec. 3.1, schedules "
        "incrementally; Slurm's bf_interval is 30 s.",
    )
    reserve_after: Annotated[Duration, Interval(), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="The first waiting request gets a reservation after this long without a grant; a gang gets one at "
        "once; in time units; default 5s. Source: own assumption, below the time of an instance.",
    )
    master_share: Annotated[Ratio, OneOf(0.02, 1.0), Acts.CAPACITY] = Field(
        default=0.1,
        gt=0,
        description="Share of each resource that the masters of jobs may take; further jobs wait without a master; "
        "default 10%. Source: YARN, yarn.scheduler.capacity.maximum-am-resource-percent.",
    )
    machine_choice: Annotated[str | dict[str, Any], IfDefault("pack", "round-robin", "random", "two-choices")] = Field(
        default="spread",
        description="Which of the machines with room gets a unit: an id, {kind: id, ...options}, or file.py:Class; "
        "default spread. Source: the paper leaves it open; Fuxi's aim of balanced load, sec. 3.1.",
    )
    machine_wait: Annotated[Duration, OneOf("20ms", "100ms")] = Field(
        default=mark_as_text("0s"),
        description="How long a request waits for a machine that it prefers, with its data, before it takes another one "
        "of the same rack; in time units; default 0s. Source: Fuxi grants what is free, VLDB 2014, sec. 3.3; delay "
        "scheduling waits, Zaharia et al., EuroSys 2010 (Spark for 3s).",
    )
    rack_wait: Annotated[Duration, OneOf("20ms", "100ms")] = Field(
        default=mark_as_text("0s"),
        description="How long it then waits for the rack, before it takes any machine; in time units; default 0s. "
        "Source: as machine_wait.",
    )
    preemption: str | dict[str, Any] = Field(
        default="latest",
        description="Order in which units of equal priority are preempted: an id, {kind: id, ...options}, or "
        "file.py:Class; default latest. Source: the paper leaves it open; the newest loses the least work.",
    )
    preempts: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether units are taken back for those of higher priority or for a group's minimum. A "
        "master that restarts always may take one, since its workers hold their resources until it runs; default "
        "true. Source: Fuxi, VLDB 2014, sec. 3.4.",
    )
    reclaims: bool = Field(
        default=True,
        description="Whether applications above their fair share give workers back, each between two instances, to those "
        "below; false: fairness only orders those that wait; default true; without effect under fifo. Source: "
        "DRF, NSDI 2011, sec. 4: freed resources go to the smallest share.",
    )
    reclaim_every: Annotated[Duration, Interval(), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Time between two checks for applications above their fair share; in time units; default "
        "5s. Source: own assumption, below the time of an instance; YARN's fair scheduler checks every 0.5 s.",
    )
    adjust_every: Annotated[Duration, Interval(), Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="Between adjustments of quota and preemption; default 1m. Source: Fuxi, VLDB 2014, sec. 3.5: e.g., "
        "once a minute.",
    )

    @model_validator(mode="after")
    def _check_quota_groups(self) -> Self:
        names = [group.name for group in self.groups]
        twice = [name for place, name in enumerate(names) if name in names[:place]]
        if twice:
            raise ValueError(f"there are two quota groups {twice[0]!r}")
        together = sum_sequentially(group.minimum for group in self.groups)
        if together > 1 + 1e-9:
            raise ValueError(
                f"the minimums of the quota groups add up to {together:.0%} of the cluster; at most 100% can be kept"
            )
        return self


def build_fairness_policy(value: str | Mapping[str, Any] | FairnessPolicy) -> FairnessPolicy:
    """Build a fairness policy from an id, ``{kind: id, ...options}`` or a policy object. Raises ValueError."""
    return build_policy(value, FAIRNESS, "fairness policy")


def build_machine_choice(value: str | Mapping[str, Any] | MachineChoice) -> MachineChoice:
    """Build a machine choice policy from an id, ``{kind: id, ...options}`` or an object. Raises ValueError."""
    return build_policy(value, MACHINE_CHOICES, "machine choice")


def build_preemption_policy(value: str | Mapping[str, Any] | PreemptionPolicy) -> PreemptionPolicy:
    """Build a preemption policy from an id, ``{kind: id, ...options}`` or a policy object. Raises ValueError."""
    return build_policy(value, PREEMPTION, "preemption policy")
