"""Shennong's part of the scenario: its servers, sampling periods and alarm rules."""

from typing import Annotated, Literal

from pydantic import Field, model_validator

from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Interval, OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.units import format_duration
from feitian_sim.shennong.rules import RuleConfig


class AnalysisConfig(StrictModel):
    """Settings of the analysis service: metric retention, and the delay before a diagnosis."""

    metrics: tuple[str, ...] = Field(
        default=(
            "machine.cpu_busy_ratio",
            "machine.memory_used_ratio",
            "machine.sent_bytes_per_s",
            "disk.busy_ratio",
            "disk.used_ratio",
        ),
        description="Metrics of which it keeps totals, percentiles and the maximum over time; default: CPU, "
        "memory, network, disks. Source: the first page of Ganglia and of Prometheus' node exporter.",
    )
    period: Annotated[Duration, Times(0.5), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="How often it samples them, in time units; default 1m. Source: scrape_interval of Prometheus.",
    )
    keep: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("6h"),
        gt=0,
        description="How long it keeps them, in time units; default 6h. Source: own assumption: about 100 MB at 5,000 "
        "machines.",
    )
    settle: Annotated[Duration, Times(0.5, 2), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("30s"),
        description="It names the part at fault when no alarm has changed for this long, in time units; default 30s. "
        "Source: group_wait of Prometheus' Alertmanager.",
    )


class ShennongConfig(StrictModel):
    """The monitoring system."""

    servers: int = Field(
        default=3,
        ge=1,
        le=9,
        description="Processes each of the master, the monitor and the analysis service, one of which serves; default 3. "
        "Source: as many as Pangu's masters, so that two may be down.",
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout after which another process of a service is elected, in time units; default 6s. "
        "Source: as for Pangu's masters.",
    )
    inspect: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("15s"),
        gt=0,
        description="How often the Inspector of a machine reads its metrics, in time units; default 15s. Source: the "
        "interval of the drives' samples in Perseus (FAST 2023).",
    )
    period: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("15s"),
        gt=0,
        description="How often agents send samples, and rules are evaluated, unless a rule says otherwise, in time "
        "units; default 15s. Source: as `inspect`.",
    )
    aggregate_at: Annotated[Literal["agent", "monitor"], OneOf("agent", "monitor")] = Field(
        default="agent",
        description="Where the samples of a rule's period become one value (no unit). An agent then sends once in a "
        "period. The monitor gets every sample at once, as Prometheus does, and so knows when a silence began. "
        "Default agent. Source: the platform's design.",
    )
    batched: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether samples of many machines are one event of the simulation where nothing can delay or lose "
        "them; default true. Source: alarms are the same either way, and thousands of machines take much less time.",
    )
    read_cpu: Annotated[Duration, Times(4, 16), Acts.COST] = Field(
        default=mark_as_text("2us"),
        description="CPU time to read one metric of a process or device, in time units; default 2us. Source: about "
        "20us for one file of /proc, which holds some ten of them.",
    )
    evaluate_cpu: Annotated[Duration, Times(10, 100), Acts.COST] = Field(
        default=mark_as_text("100ns"),
        description="CPU time of the monitor to evaluate one subject by one rule, in time units; default 100ns. "
        "Source: a look-up and a few comparisons.",
    )
    rules: tuple[RuleConfig, ...] = Field(default=(), description="What raises alarms.")
    rule_set: str | None = Field(
        default=None,
        description="The set of rules that is in force beside those of no set, so that sets can be compared (no unit); "
        "default none. Source: set by the experiment.",
    )
    analysis: AnalysisConfig = Field(
        default_factory=AnalysisConfig, description="Totals of the cluster, and the diagnosis of alarms."
    )

    @model_validator(mode="after")
    def _check_period_multiples(self) -> ShennongConfig:
        periods = {"period": self.period, "analysis.period": self.analysis.period}
        periods |= {f"rules[{place}].period": rule.period or self.period for place, rule in enumerate(self.rules)}
        for name, period_ns in periods.items():
            # A period shorter than the interval is rejected elsewhere, with its line number.
            if period_ns > self.inspect and period_ns % self.inspect:
                interval = format_duration(self.inspect)
                raise ValueError(f"{name} must be a multiple of inspect, {interval}: there are no samples in between")
        return self
