"""Interface of alarm rules: a rule scores each *subject* (a monitored machine, disk or process), and the scores raise and
resolve alarms.

Rule kinds differ only in the score: the value itself, the time without a sample, the distance from the peers. All share
these options: a limit, how long it must be exceeded, hysteresis, grouping and inhibition
(:mod:`feitian_sim.shennong.alarms`). Rules do no I/O, and score all subjects at once, as arrays.
"""

from abc import abstractmethod
from dataclasses import dataclass
from typing import Annotated, Literal, Protocol

import numpy as np
import numpy.typing as npt
from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, Ratio, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.units import parse_value

Floats = npt.NDArray[np.float64]
Ints = npt.NDArray[np.int64]


@dataclass(frozen=True, slots=True)
class Subjects:
    """The monitored entities (machines, disks or processes) of one metric, as parallel columns.

    An entity keeps its row. New entities are appended.
    """

    #: ``r3/m12``, ``r3/m12/d0`` or ``pangu.chunkserver@r3/m12``.
    names: tuple[str, ...]
    #: The machine, the rack and the role of each; the role is empty where the subject is no process.
    machines: tuple[str, ...]
    racks: tuple[str, ...]
    roles: tuple[str, ...]
    #: The kind of each machine; empty where all are of one kind.
    kinds: tuple[str, ...] = ()

    def __len__(self) -> int:
        return len(self.names)


@dataclass(frozen=True, slots=True)
class Seen:
    """Input to one rule evaluation: the samples of each monitored entity that the rule's ``where`` selects.

    ``subjects`` is the same object as long as the set of entities does not change.
    """

    now_ns: int
    subjects: Subjects
    #: For each of the rule's metrics, the samples since the last evaluation; NaN where none has arrived.
    values: tuple[Floats, ...]
    #: When the last sample of each subject arrived; 0 where there was none yet.
    last_seen_ns: Ints


class RuleEvaluator(Protocol):
    """Evaluator of a rule, with its state from earlier samples."""

    def scores(self, seen: Seen) -> Floats:
        """Return the score of each monitored entity; NaN where it is undefined."""
        ...


class RuleOptions(StrictModel):
    """Options that alarm rules of all kinds have."""

    name: str = Field(
        pattern=r"^[a-z0-9]+(-[a-z0-9]+)*$",
        max_length=60,
        description="Name of the rule, in kebab-case; must be unique.",
        examples=["slow-disk"],
    )
    metric: str = Field(
        description="The metric that it watches: one of the machine, of its disks or of its processes, or a gauge that "
        "processes export. `feitian list gauges` shows them.",
        examples=["disk.latency_s"],
    )
    above: float | str | None = Field(
        default=None,
        description="Limit of the score: the condition holds while the score is above it; in the unit of the score, "
        "default none. Give either above or below. Source: set by the experiment.",
        examples=["20ms", "80%"],
    )
    below: float | str | None = Field(
        default=None,
        description="Limit of the score: the condition holds while the score is below it; in the unit of the score, "
        "default none. Source: set by the experiment.",
    )
    clear: float | str | None = Field(
        default=None,
        description="Hysteresis: an alarm that fires ends when the score is back at this value; in the unit of the "
        "score, default the limit. Source: set by the experiment.",
    )
    for_: Annotated[Duration, Acts.DELAY] = Field(
        alias="for",
        default=mark_as_text("0s"),
        ge=0,
        description="Time for which the condition must have held before the alarm fires, in time units; default 0s. "
        "Source: as `for` of Prometheus' alerting rules.",
    )
    stale_after: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="Time after which a subject without a score is no longer in the condition, in time units; default "
        "5m. Source: Prometheus, whose series are stale after 5 minutes (query.lookback-delta).",
    )
    where: str = Field(
        default="*",
        min_length=1,
        description="Pattern of the subjects, with * and ?: their names, machines, racks or roles; default all. Source: "
        "set by the experiment.",
        examples=["r3/*", "pangu.chunkserver"],
    )
    aggregate: Literal["mean", "max", "min", "sum", "last"] = Field(
        default="mean",
        description="How the samples of one period, and the periods of a window, become one value (no unit); default "
        "mean. Source: set by the experiment.",
    )
    period: Annotated[Duration | None, Acts.DELAY, Recovery.WAITS] = Field(
        default=None,
        gt=0,
        description="Time between evaluations, in time units; default shennong.period. To look further back without "
        "delaying the alarm, set window. Source: set by the experiment.",
    )
    group: Literal["machine", "rack", "role"] | None = Field(
        default=None,
        description="One alarm for all subjects of a machine, a rack or a role (no unit); default one for each subject. "
        "Source: as group_by of Prometheus' Alertmanager.",
    )
    share: Ratio = Field(
        default=0.5,
        gt=0,
        description="Share of a group's members that must be in the condition (ratio); default 0.5. Source: own "
        "assumption, a majority.",
    )
    inhibits: tuple[str, ...] = Field(
        default=(),
        description="Rules whose alarms for the same part, or for one within it, do not fire while this one fires; "
        "default none. Source: as inhibit_rules of Prometheus' Alertmanager.",
        examples=[["slow-disk"]],
    )
    rule_set: str | None = Field(
        default=None,
        min_length=1,
        description="Set to which the rule belongs (no unit): it is in force only where shennong.rule_set names the "
        "same; default none: it is always in force. Source: set by the experiment.",
        examples=["fixed-limits"],
    )
    detects: tuple[str, ...] = Field(
        default=(),
        description="Kinds of faults that the rule is meant to detect. Its alarms are true only for these, and for "
        "faults that include them, as rack-power-loss includes machine-crash. Default none: any fault makes an alarm "
        "true. Source: set by the experiment.",
        examples=[["disk-slow"]],
    )

    @property
    def metrics(self) -> tuple[str, ...]:
        """The metrics that the rule needs. All measure the same entities, or those entities' machines."""
        return (self.metric,)

    @property
    def window_ns(self) -> int:
        """The length of the rule's sliding window; 0 if it has none."""
        return 0


class Rule(RuleOptions):
    """Base class of alarm rules. A subclass's fields become the rule's options.

    Test a custom rule with ``feitian_sim.testing.check_alarm_rule``.
    """

    @abstractmethod
    def evaluator(self) -> RuleEvaluator:
        """A new evaluator with empty state."""

    @property
    def unit(self) -> str:
        """Unit of the score, and so of the limits: ``s``, ``B``, ``B/s``, ``per_s``, ``ratio``, or none."""
        return ""

    def limits(self) -> tuple[float, float]:
        """The limit at which the condition starts to hold, and the one at which a firing alarm resolves.

        Raises ValueError for a limit without the unit of the score.
        """
        given = self.above if self.above is not None else self.below
        assert given is not None, f"{self.name} has no limit"
        limit = parse_signed_quantity(given, self.unit, "above" if self.above is not None else "below")
        return limit, limit if self.clear is None else parse_signed_quantity(self.clear, self.unit, "clear")

    @model_validator(mode="after")
    def _check_limits(self) -> Rule:
        if (self.above is None) == (self.below is None):
            raise ValueError("give either above or below: the limit of the score beyond which the condition holds")
        limit, clear = self.limits()
        if (clear > limit) if self.above is not None else (clear < limit):
            side, key = ("below", "above") if self.above is not None else ("above", "below")
            raise ValueError(f"clear must not lie {key} the limit: an alarm ends when its score is {side} it again")
        return self


def infer_unit(metric: str) -> str:
    """The unit of a metric, from the suffix of its name."""
    ends = {"_bytes_per_s": "B/s", "_per_s": "per_s", "_bytes": "B", "_s": "s", "_ratio": "ratio"}
    return next((unit for end, unit in ends.items() if metric.endswith(end)), "")


def parse_signed_quantity(given: float | str, unit: str, key: str) -> float:
    """Parse a quantity from a scenario into ``unit``. Raises ValueError, naming ``key``, if it is invalid."""
    text = str(given).strip().removesuffix(".0")
    # Times and sizes have no sign, but a clock can be behind.
    sign, text = (-1.0, text[1:]) if text.startswith("-") else (1.0, text)
    return sign * parse_value(text, unit, key)


def pad_rows[Item: (np.float64, np.int64, np.bool_)](
    column: npt.NDArray[Item], count: int, fill: float
) -> npt.NDArray[Item]:
    """Extend an array with one row per monitored entity to ``count`` rows, padding with ``fill``."""
    if len(column) == count:
        return column
    assert len(column) < count, f"{len(column)} subjects have become {count}: a subject keeps its row"
    return np.concatenate([column, np.full(count - len(column), fill, dtype=column.dtype)])
