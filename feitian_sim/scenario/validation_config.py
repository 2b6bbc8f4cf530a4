"""The ``validation:`` section: published numbers, or closed forms, that a scenario must reproduce.

Each entry names a simulated value and a reference number in the same unit. ``source`` says whether that number comes from
the literature, a closed form or an exact solver. Its ``class`` says what agreement with that number shows.
"""

import re
import statistics
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, model_validator

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import Ratio, StrictModel
from feitian_sim.kernel.units import parse_value
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.recordings import UNITS, read_recording, read_samples

ValidationClass = Literal["recorded", "prediction", "bound", "calibrated", "program", "analytic"]
#: The meaning of each class, from the strongest evidence about real systems to the weakest.
CLASSES: Mapping[ValidationClass, str] = frozendict(
    {
        "recorded": "a recording of a real system whose whole configuration is known, simulated with its preset",
        "prediction": "a measurement of a real system that no input was fitted to or derived from",
        "bound": "a measurement of a real system that limits the simulated value on one side only",
        "calibrated": "a number that an input was fitted to, solved from or copied from",
        "program": "the output of another simulator or tool",
        "analytic": "a closed form, an exact solution or the result of a mathematical model",
    }
)
_CLASS_CHOICES = "; ".join(f"{name}: {meaning}" for name, meaning in CLASSES.items())


class Tolerance(StrictModel, OneValue):
    """The allowed difference between the simulated and published values. Exactly one field must be set."""

    relative: Ratio | None = Field(default=None, description="Share of the published value.", examples=["10%"])
    absolute: str | None = Field(
        default=None,
        coerce_numbers_to_str=True,
        description="Largest distance, with the unit of the metric.",
        examples=["1us", "0.5"],
    )
    confidence: Ratio | None = Field(
        default=None,
        description="The published value lies in the interval of the mean over runs at this level; needs runs > 1.",
        examples=["95%"],
    )
    bound: Literal["lower"] | None = Field(
        default=None,
        description="lower: what is simulated bounds what was measured from below, so it may be anything up to it.",
    )
    standard_errors: float | None = Field(
        default=None,
        gt=0,
        description="Of an estimate of durability: this many of its standard errors, and half a unit of the last "
        "digit that is published.",
        examples=[3],
    )

    @model_validator(mode="after")
    def _check_exactly_one(self) -> Tolerance:
        if sum(getattr(self, name) is not None for name in type(self).model_fields) != 1:
            raise ValueError(
                "write one of {relative: 10%}, {absolute: 1us}, {confidence: 95%} and {bound: lower}, or for an "
                "estimate {standard_errors: 3}"
            )
        return self


def _read_tolerance(value: object) -> object:
    """A bare ``10%`` is the relative tolerance."""
    return {"relative": value} if isinstance(value, (str, float, int)) else value


class TableOracle(StrictModel):
    """Compares a fact column with a published file row by row, and reports the largest difference."""

    fact: str = Field(min_length=1, description="Kind of fact whose table is compared.", examples=["hardware.flow"])
    key: str = Field(default="id", description="Column that pairs the rows, in both.")
    column: str = Field(min_length=1, description="Column that is compared, in both.", examples=["finish_s"])
    file: str = Field(
        min_length=1,
        description="CSV file (.csv or .csv.gz), looked for where external traces are.",
        examples=["flow-oracle/finish_light.csv.gz"],
    )


class Recording(StrictModel):
    """A quantity of the recording of a real system."""

    file: str = Field(
        min_length=1,
        description="CSV file beside the scenario, as `make testbed` writes it. It gives the published value.",
        examples=["testbed-hdfs-12-0.csv"],
    )
    quantity: str = Field(
        description="With a metric: the name of the samples whose mean is compared with it. Otherwise one that is "
        "computed in the same way from a timeline of storage and from each run: repair-start, the time from the fault or "
        "join to the first copy; repair-rate, from there to the last copy; repair-time, from 1 % to 99 % of the bytes; "
        "repair-tail, the time after that; or clients-before or clients-during, the "
        "throughput of clients before the event or during the copies.",
        examples=["repair-rate"],
    )


class RecordedSeries(StrictModel):
    """Counts the alarms of one rule on a recorded series, sample by sample, without simulating the platform."""

    rule: str = Field(description="Name of the rule, which is one of shennong.rules.", examples=["gaussian"])
    file: str = Field(
        min_length=1,
        description="CSV file with the columns timestamp and value, looked for where external traces are.",
        examples=["metrics_nab/ec2_cpu_utilization_825cc2.csv"],
    )
    labels: str = Field(
        min_length=1,
        description="JSON file with the first and the last instant of each fault, under the name of the series.",
        examples=["metrics_nab/windows.json"],
    )
    count: Literal["true-alarms", "false-alarms", "missed", "quiet"] = Field(
        description="Samples that are counted: with an alarm in a fault or outside, without one in a fault or outside."
    )
    learn: Ratio = Field(
        default=0.15,
        description="Share of the series at its start that is not counted (ratio); default 0.15. Source: the "
        "probationary period of the Numenta Anomaly Benchmark.",
    )


#: Durability measures, grouped by the methods that compute them, each with its unit.
OF_LOSSES = {
    "mttdl": "s",
    "any-loss": "",
    "any-loss-in-a-year": "",
    "lost-groups": "",
    "lost-share": "",
    "lost-share-in-a-year": "",
    "groups-per-incident": "",
}
OF_RUNS = {"repair-time": "s", "repaired-bytes": "B", "cross-rack-share": ""}
OF_LAYOUT = dict.fromkeys(
    (
        "copysets", "colliding-pairs", "scatter-width", "racks-apart-share", "one-rack-share", "two-racks-any-loss",
        "two-racks-share", "pieces-mean", "pieces-sd", "pieces-relative-sd", "pieces-max-over-mean",
        "pieces-max-minus-mean",
    ),
    "",
)  # fmt: skip
_FIGURES = {"plain": OF_LOSSES | OF_RUNS, "counting": OF_LOSSES, "biasing": OF_LOSSES, "layout": OF_LAYOUT}


class DurabilityEstimate(StrictModel):
    """A durability measure over the horizon of the scenario, and the method that computes it."""

    metric: str = Field(
        description=f"Of losses: {', '.join(OF_LOSSES)}. Of simulated runs: {', '.join(OF_RUNS)}. Of the layout: "
        f"{', '.join(OF_LAYOUT)}. A share is of all groups; pieces are counted by server.",
        examples=["mttdl"],
    )
    method: Literal["plain", "counting", "biasing", "layout"] = Field(
        description="Plain simulation, counting, failure biasing, or a count of the layout alone."
    )

    @model_validator(mode="after")
    def _check_method_gives_metric(self) -> DurabilityEstimate:
        if self.metric not in _FIGURES[self.method]:
            raise ValueError(
                f"{self.method} gives no metric {self.metric!r}: it gives {', '.join(_FIGURES[self.method])}"
            )
        return self

    @property
    def unit(self) -> str:
        """The unit of the measure."""
        return _FIGURES[self.method][self.metric]


class NotExpressed(StrictModel):
    """A published number that the simulator cannot model, and the reason."""

    quantity: str = Field(min_length=1, description="What was measured, in words.")
    published: float = Field(description="The published value, in the unit that quantity names.")
    reason: str = Field(min_length=1, description="Why the model has nothing to put beside it.")


class KnownGap(StrictModel):
    """An accepted difference between a simulated value and the published one."""

    simulated: str = Field(
        coerce_numbers_to_str=True,
        description="The simulated value at which the gap was accepted, written like the published one.",
        examples=["31.5m"],
    )
    reason: str = Field(min_length=1, description="The cause: what of the published system is not modelled.")


def _check_known_gap(value: object) -> object:
    """Reject a known gap that gives only a reason and no simulated value."""
    if isinstance(value, str):
        raise ValueError(
            "a known gap records the value at which it was accepted: write {simulated: VALUE, reason: TEXT}; "
            "`feitian validate` shows the value"
        )
    return value


class Published(StrictModel):
    """One published number that the scenario reproduces."""

    quantity: str = Field(
        min_length=1, description="What was measured, in words.", examples=["time to restore all chunks"]
    )
    metric: str | None = Field(
        default=None,
        description="The metric that corresponds to it, with a statistic where it has many values.",
        examples=["pangu.restore_after_detection_s"],
    )
    table: TableOracle | None = Field(default=None, description="A column compared with a file, instead of a metric.")
    series: RecordedSeries | None = Field(
        default=None, description="Alarms on a recorded series, counted, instead of a metric."
    )
    estimate: DurabilityEstimate | None = Field(
        default=None, description="A figure of durability and its method, instead of a metric."
    )
    recording: Recording | None = Field(
        default=None, description="A quantity of a recording, instead of a published value."
    )
    published: str = Field(
        default="0",
        coerce_numbers_to_str=True,
        description="The published value with the unit of the metric; 0 for a table's largest difference.",
        examples=["23.2m", "440MB/s", "0"],
    )
    given: Annotated[dict[str, Any], OneValue] = Field(
        default_factory=dict,
        description="Overrides of the scenario for this number: {load[0].clients: 16}.",
        examples=[{"load[0].clients": 16}],
    )
    more_than: Annotated[dict[str, Any], OneValue] | None = Field(
        default=None,
        description="The number is how much higher the metric is than with these overrides, run by run; {}: "
        "than in the scenario as it is. Then published is a difference in the unit of the metric, or a share: 15.7%.",
        examples=[{"faults": []}],
    )
    tolerance: Annotated[Tolerance, BeforeValidator(_read_tolerance)] = Field(
        default=Tolerance(confidence="95%"),
        description="10%, {relative: 10%}, {absolute: 1us}, {bound: lower}, or {confidence: 95%}, which is the default; "
        "of an estimate the default is {standard_errors: 3}.",
        examples=["10%"],
    )
    source: str = Field(min_length=1, description="Where it is published: paper, section, table; or the formula.")
    class_: ValidationClass = Field(
        alias="class",
        description=f"What the published value is; required. {_CLASS_CHOICES}. Calibrated takes precedence.",
        examples=["analytic"],
    )
    known_gap: Annotated[KnownGap, BeforeValidator(_check_known_gap)] | None = Field(
        default=None,
        description="The simulated value is known to lie outside the tolerance. The row fails if the value is missing, "
        "if it moves further from the published one by more than the tolerance, or if the gap has closed.",
    )

    @model_validator(mode="before")
    @classmethod
    def _default_estimate_tolerance(cls, data: Any) -> Any:
        if isinstance(data, dict) and data.get("estimate") is not None:
            return {"tolerance": {"standard_errors": 3}, **data}
        return data

    @model_validator(mode="after")
    def _check_key_combination(self) -> Published:
        if (
            sum(choice is not None for choice in (self.metric or self.recording, self.table, self.series, self.estimate))
            != 1
        ):
            raise ValueError(
                "give one of metric (one value), table (a column held against a file) and series (alarms on it), "
                "or estimate (a figure of durability), or recording (a quantity of a recorded experiment)"
            )
        if (self.class_ == "recorded") != (self.recording is not None):
            raise ValueError("class: recorded and the key recording go together")
        if self.recording is not None and self.metric is None and self.recording.quantity not in UNITS:
            raise ValueError(f"recording.quantity: without a metric, expected one of {', '.join(UNITS)}")
        if self.recording is not None and self.published != "0":
            raise ValueError("the recording gives the published value: remove the key published")
        if self.tolerance.standard_errors is not None and self.estimate is None:
            raise ValueError("standard_errors goes with an estimate; for a metric write {confidence: 95%}")
        if self.more_than is not None and self.metric is None:
            raise ValueError("more_than compares values of a metric; a table or a series is compared with a file")
        return self

    @model_validator(mode="after")
    def _check_tolerance_fits_class(self) -> Published:
        if self.class_ == "prediction" and (self.tolerance.bound or (self.tolerance.relative or 0) >= 1):
            raise ValueError(
                "a one-sided comparison is not a prediction: write class: bound and tolerance: {bound: lower}"
            )
        if self.class_ == "bound" and not self.tolerance.bound:
            raise ValueError("class: bound needs tolerance: {bound: lower}")
        return self

    @property
    def is_share(self) -> bool:
        """Whether the published number is a percentage increase over the ``more_than`` reference run."""
        return self.more_than is not None and self.published.rstrip().endswith("%")


class ValidationConfig(StrictModel):
    """A validation: published numbers to compare with the simulated ones."""

    source: str = Field(default="", description="The experiment that is reproduced: authors, title, year, section.")
    quantities: tuple[Published, ...] = Field(min_length=1, description="The published numbers.")
    not_expressed: tuple[NotExpressed, ...] = Field(
        default=(), description="Numbers of the same sources that cannot be expressed, each with the reason."
    )
    quick: bool = Field(default=True, description="Whether `validate --quick` includes it: under 10 s of wall time.")


_NUMBER_AND_UNIT = re.compile(r"([0-9]+(?:\.[0-9]*)?(?:e[+-]?[0-9]+)?)([A-Za-z]*)")


def read_reference_value(path: Path, published: Published) -> float:
    """The published number in the unit of the metric. Raises ScenarioError when it cannot be read."""
    if published.recording is None:
        return parse_published(path, published, published.published)
    file = path.parent / published.recording.file
    if published.metric is not None:
        return statistics.fmean(read_samples(file, published.recording.quantity))
    measured = read_recording(file).measure(published.recording.quantity)
    if measured is None:
        raise ScenarioError(f"{file}: {published.recording.quantity} needs a recording with such copies or clients")
    return measured


def parse_published(path: Path, published: Published, text: str) -> float:
    """Parse ``text`` as a value in the unit of a published quantity. Raises ScenarioError if it is invalid."""
    try:
        if published.estimate is not None and (found := _NUMBER_AND_UNIT.fullmatch(text)):
            # A time to data loss needs a power of ten, and is too long for the clock.
            return float(found[1]) * parse_value(f"1{found[2]}", resolve_unit(published), published.quantity)
        # Zero needs no unit.
        return 0.0 if text == "0" else parse_value(text, resolve_unit(published), published.quantity)
    except ValueError as error:
        raise ScenarioError(f"{path}: validation: {error}") from None


def resolve_unit(published: Published) -> str:
    """The unit in which the quantity is compared."""
    if published.is_share:
        return "ratio"
    if published.estimate is not None:
        return published.estimate.unit
    if published.recording is not None and published.metric is None:
        return UNITS[published.recording.quantity]
    if published.metric is None:
        return "s" if published.table is not None and published.table.column.endswith("_s") else ""
    metric, _ = build_metric_table().split(published.metric)
    return metric.get_value_unit(published.metric)
