"""Configuration of load shapes: a daily curve, stages with ramps, and spikes.

All are multiples of ``arrival.rate``, so that a change of the rate scales the whole shape.
"""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, StrictModel, mark_as_text
from feitian_sim.kernel.settings.types import FileOrKeys

_FACTORS = "0.6 0.5 0.4 0.4 0.4 0.5 0.6 0.8 1 1.1 1.2 1.2 1.2 1.2 1.2 1.2 1.2 1.2 1.3 1.4 1.6 1.6 1.3 0.9"


class DayConfig(FileOrKeys):
    """Diurnal pattern: how the rate of a load changes from hour to hour, repeated every day."""

    file_gives = "the shape"
    file_replaces = ("factors",)

    length: Duration = Field(
        default=mark_as_text("24h"),
        gt=0,
        description="Length of a day, in time units; default 24h. A shorter one is a day that passes faster. Source: it "
        "has 24 hours.",
    )
    factors: tuple[Annotated[float, Field(ge=0)], ...] = Field(
        default=tuple(map(float, _FACTORS.split())),
        min_length=1,
        description="Factors of the rate, spread evenly over the day, between which it changes steadily (ratio). They "
        "are scaled so that their mean is 1. Default: 24, lowest at night, four times as high in the evening. "
        "Source: own assumption.",
    )
    file: str | None = Field(
        default=None,
        description="CSV with the columns timestamp and value at equal intervals, as those of NAB, in place of factors. "
        "Searched beside the scenario, in --data DIR or $FEITIAN_DATA. Default: none.",
    )

    @model_validator(mode="after")
    def _check_factors(self) -> DayConfig:
        if not sum(self.factors):
            raise ValueError("one of the factors must be above 0")
        return self


class CrowdConfig(StrictModel):
    """A spike, or flash crowd: for a while, ``factor`` - 1 times ``arrival.rate`` is added to the load."""

    at: Duration = Field(description="Start time, measured from the start of the run.")
    factor: float = Field(gt=1, description="Peak rate as a multiple of arrival.rate, normal traffic included (ratio).")
    rise: Duration = Field(
        default=mark_as_text("30s"),
        description="Ramp-up time to the peak, and ramp-down time, 0s for a step; default 30s. Source: own assumption.",
    )
    duration: Duration = Field(
        default=mark_as_text("5m"), description="Time at the peak, in time units; default 5m. Source: own assumption."
    )

    @property
    def end_ns(self) -> int:
        """The time at which the rate is back to normal."""
        return self.at + 2 * self.rise + self.duration


class StageConfig(StrictModel):
    """A change of the rate, as a step or a ramp, that lasts until the next stage."""

    at: Duration = Field(description="Start time, measured from the start of the run.")
    factor: float = Field(ge=0, description="New rate as a multiple of arrival.rate (ratio); 0 pauses the load.")
    rise: Duration = Field(
        default=mark_as_text("0s"),
        description="Time of the linear ramp, up or down, from the previous rate; default 0s, a step. Source: none.",
    )
