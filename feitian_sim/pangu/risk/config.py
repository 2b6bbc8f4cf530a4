"""The ``durability:`` section: horizon, sample sizes, and a repair time that is stated instead of simulated."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Duration, DurationDistribution, StrictModel

Method = Literal["plain", "counting", "biasing"]


class StatedRepair(StrictModel):
    """A fixed repair-time model, as in Markov models and calculators: a device's data is restored all at once."""

    time: DurationDistribution = Field(
        description="From a failure to the end of a repair that has a target: a time or a distribution; no default.",
        examples=["6.5d", {"kind": "exponential", "mean": "1h"}],
    )
    order: Literal["parallel", "serial"] = Field(
        default="parallel",
        description="Whether the missing pieces of a group are repaired at the same time, or one after the other; "
        "default parallel. Source: the usual Markov model of a group of replicas.",
    )
    assume_spares: bool = Field(
        default=False,
        description="Whether every repair finds a target, as Markov models and calculators assume, so that replace_after "
        "has no effect; default false: without a spare server a repair waits for the replacement. Source: the "
        "simulation does so.",
    )


class DurabilityConfig(StrictModel):
    """How `feitian durability` estimates losses."""

    horizon: Duration | None = Field(
        default=None,
        gt=0,
        description="Time over which failures are followed; annual values are means over it; default: the duration "
        "of the scenario, one year at least. Source: durability is stated for a year.",
        examples=["10year"],
    )
    method: Literal["auto"] | Method = Field(
        default="auto",
        description="Method of the answer: plain (simulation), counting or biasing (balanced failure biasing); default "
        "auto: plain simulation if it saw enough losses, otherwise the more precise of the others.",
    )
    cycles: int = Field(
        default=100_000,
        ge=10,
        le=100_000_000,
        description="Cycles of failure biasing, at most (count); default 100000. Source: own measurement: enough for an "
        "effective sample of thousands under rs-8-4.",
    )
    precision: float = Field(
        default=0.02,
        gt=0,
        lt=1,
        description="Sampling ends when the standard error is this share of the value (ratio); default 0.02. Source: "
        "far below the uncertainty of any failure rate.",
    )
    repair: StatedRepair | None = Field(
        default=None,
        description="A stated repair time, with which nothing is simulated; default: repairs are simulated, with the "
        "policy, order and limits of pangu.repair.",
    )
