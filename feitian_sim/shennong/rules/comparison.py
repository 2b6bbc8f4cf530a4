"""Common base of the rules ``baseline`` and ``peers``: they compare values, and ignore noise."""

from pydantic import Field, model_validator

from feitian_sim.shennong.rules.rule import Rule, infer_unit, parse_signed_quantity

#: Noise floor by the suffix of a metric's name, in its unit. Source: own assumption, by how much machines differ without
#: a fault: 0.1 ms, 1 %, 10 MB, 1 MB/s, a tenth of a core, a count of one.
_NOISE = {"_bytes_per_s": 1e6, "_bytes": 1e7, "_s": 1e-4, "_ratio": 0.01, "_cores": 0.1, "_count": 1.0}


class ComparisonRule(Rule):
    """Base class for rules that compare a value with a reference, subject to a noise floor."""

    noise: float | str | None = Field(
        default=None,
        description="Noise floor of the metric, in its unit. The divisor of a score, a median or a "
        "deviation, is taken to be at least this large. Default by the suffix of the metric's name: 100us, 1%, 10MB, "
        "1MB/s, 0.1 cores, 1 of what is counted. Source: own assumption.",
        examples=["1ms"],
    )
    signed: bool = Field(
        default=False,
        description="Whether the distance of a value that is too small is negative, so that only one side raises alarms "
        "(no unit); default false. Source: the detector of the Numenta Anomaly Benchmark checks both sides.",
    )

    @property
    def noise_level(self) -> float:
        """The noise floor, in the metric's unit. Raises ValueError if ``noise`` is given in another unit."""
        if self.noise is not None:
            return parse_signed_quantity(self.noise, infer_unit(self.metric), "noise")
        return next((noise for end, noise in _NOISE.items() if self.metric.endswith(end)), 0.0)

    @model_validator(mode="after")
    def _check_noise_not_negative(self) -> ComparisonRule:
        if self.noise_level < 0:
            raise ValueError(f"noise is a difference, which is not negative; found {self.noise}")
        return self
