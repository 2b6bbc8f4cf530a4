"""The scenario as a typed, immutable model: every number of an experiment, with unit, default and meaning.

Each section (cluster, Pangu, load, faults) is declared by the package that acts on it. :class:`Scenario` has typed fields
for the built-in subsystems; :func:`build_scenario_model` adds fields for any other subsystem.
"""

import re
from functools import cache
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Literal

from pydantic import AfterValidator, BeforeValidator, Field, create_model, field_validator

from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.subsystem import ZHONGKUI
from feitian_sim.checking.config import CheckConfig
from feitian_sim.dayu.subsystem import DAYU
from feitian_sim.faults.config import FaultConfig
from feitian_sim.fuxi.subsystem import FUXI
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import SECOND, Duration, StrictModel, limits
from feitian_sim.kernel.names import explain_invalid_name
from feitian_sim.kernel.settings.deferred import Deferred, create_placeholder
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kuafu.config import KuafuConfig
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.operations.config import OperationConfig
from feitian_sim.pangu.config.cell import PanguConfig, SurveyConfig
from feitian_sim.pangu.risk.config import DurabilityConfig
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.runtime.coordination import NUWA
from feitian_sim.runtime.subsystem import LoadKind, Subsystem
from feitian_sim.scenario import design_rows
from feitian_sim.scenario.load_kinds import KINDS, LoadConfig, build_load_union, load_kinds
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.scenario.validation_config import ValidationConfig
from feitian_sim.services.ace.subsystem import ACE
from feitian_sim.services.ecs.subsystem import ECS
from feitian_sim.services.odps.subsystem import ODPS
from feitian_sim.services.oss.subsystem import OSS
from feitian_sim.services.ots.subsystem import OTS
from feitian_sim.services.rds.subsystem import RDS
from feitian_sim.shennong.subsystem import SHENNONG
from feitian_sim.workloads.custom import is_controller

if TYPE_CHECKING:
    from feitian_sim.dayu.config import DayuConfig
    from feitian_sim.fuxi.config import FuxiConfig
    from feitian_sim.services.ace.config import AceConfig
    from feitian_sim.services.ecs.config import EcsConfig
    from feitian_sim.services.odps.config import OdpsConfig
    from feitian_sim.services.oss.config import OssConfig
    from feitian_sim.services.ots.config import OtsConfig
    from feitian_sim.services.rds.config import RdsConfig
    from feitian_sim.shennong.config import ShennongConfig
else:
    # These models are imported only when a scenario has their section.
    DayuConfig = create_placeholder(lambda: DAYU.config)
    FuxiConfig = create_placeholder(lambda: FUXI.config)
    AceConfig = create_placeholder(lambda: ACE.config)
    EcsConfig = create_placeholder(lambda: ECS.config)
    OdpsConfig = create_placeholder(lambda: ODPS.config)
    OssConfig = create_placeholder(lambda: OSS.config)
    OtsConfig = create_placeholder(lambda: OTS.config)
    RdsConfig = create_placeholder(lambda: RDS.config)
    ShennongConfig = create_placeholder(lambda: SHENNONG.config)

_FRAGMENT_PATTERN = r"^\w(.*\S)?$"
#: File systems allow 255 bytes in a name, and results add hashes and suffixes to that of the scenario.
_MAX_NAME_BYTES = 180


def _check_scenario_name(name: str) -> str:
    if problem := explain_invalid_name(name):
        raise ValueError(problem)
    if (size_bytes := len(name.encode())) > _MAX_NAME_BYTES:
        raise ValueError(f"must have at most {_MAX_NAME_BYTES} bytes in UTF-8, to name a folder; found {size_bytes}")
    return name


def _check_fragment_name(name: object) -> object:
    """Explain the pattern of the name of a variant or a condition in words."""
    if isinstance(name, str) and not re.match(_FRAGMENT_PATTERN, name):
        raise ValueError(f"a name must start with a letter or a digit, and must not end with a space; found {name!r}")
    return name


_FragmentName = Annotated[str, Field(pattern=_FRAGMENT_PATTERN), BeforeValidator(_check_fragment_name)]


class ExpectedFailure(StrictModel):
    """Variants of a sweep that are meant to fail the expectations on one metric."""

    variant: Annotated[dict[str, Any], OneValue] = Field(
        min_length=1,
        description="A value for some axes of the sweep; the other axes may have any value.",
        examples=[{"dayu.strategy.canary_duration": "10s"}],
    )
    metric: str = Field(
        description="The metric, as it is written under expect.", examples=["dayu.bad_version_machines_count"]
    )


class Scenario(StrictModel):
    """A whole experiment: cluster, software, load, faults, and what is expected of it."""

    #: The table of subsystems by which the scenario is read.
    subsystems: ClassVar[tuple[Subsystem, ...]] = SUBSYSTEMS

    name: Annotated[str, AfterValidator(_check_scenario_name)] = Field(
        max_length=80,
        description="Names the results folder. It may be in any language, and have inner spaces.",
        examples=["rack-power-loss"],
    )
    question: str | None = Field(default=None, description="The question that it answers, in a sentence.")
    description: str | None = Field(default=None, description="What the reader should know.")
    seed: int = Field(default=42, ge=0, lt=2**63, description="Seed of all randomness; fixed, so that a run repeats.")
    runs: int = Field(
        default=1,
        ge=1,
        le=limits.RUNS.maximum,
        description="Replications; each draws from its own substream of the seed.",
    )
    duration: Duration = Field(gt=0, description="Simulated time.", examples=["2h"])
    warmup: Duration = Field(
        default="0s", validate_default=True, description="Time at the start that statistics leave out."
    )
    warmup_rule: Literal["given", "mser-5"] = Field(
        default="given",
        description="How the warm-up is found: as given, or by MSER-5 in each run from what loads complete, the given "
        "one at least.",
    )
    sample_every: Duration | None = Field(
        default=None,
        gt=0,
        description="Interval of sampled tables; by default 1/600 of the duration, at least 1s.",
        examples=["10s"],
    )
    cluster: ClusterConfig = Field(description="The data centre: racks, machines, network, power.")
    kuafu: KuafuConfig = Field(default_factory=KuafuConfig, description="Calls between machines.")
    zhongkui: ZhongkuiConfig = Field(default_factory=ZhongkuiConfig, description=ZHONGKUI.description)
    nuwa: Annotated[NuwaConfig | None, Deferred()] = Field(default=None, description=NUWA.description)
    pangu: Annotated[PanguConfig | None, Deferred()] = Field(default=None, description=PANGU.description)
    fuxi: Annotated[FuxiConfig | None, Deferred()] = Field(default=None, description=FUXI.description)
    ots: Annotated[OtsConfig | None, Deferred()] = Field(default=None, description=OTS.description)
    oss: Annotated[OssConfig | None, Deferred()] = Field(default=None, description=OSS.description)
    ecs: Annotated[EcsConfig | None, Deferred()] = Field(default=None, description=ECS.description)
    rds: Annotated[RdsConfig | None, Deferred()] = Field(default=None, description=RDS.description)
    odps: Annotated[OdpsConfig | None, Deferred()] = Field(default=None, description=ODPS.description)
    ace: Annotated[AceConfig | None, Deferred()] = Field(default=None, description=ACE.description)
    shennong: Annotated[ShennongConfig | None, Deferred()] = Field(default=None, description=SHENNONG.description)
    dayu: Annotated[DayuConfig | None, Deferred()] = Field(default=None, description=DAYU.description)
    components: dict[str, str | dict[str, Any]] = Field(
        default={},
        description="Decision classes that your own subclasses replace, by the names in `feitian list components`: "
        "file.py:Class, {kind: file.py:Class, OPTION: ...}, or default.",
        examples=[{"speculator": "default"}],
    )
    load: tuple[LoadConfig, ...] = Field(default=(), description="The workload of the platform.")
    faults: tuple[FaultConfig, ...] = Field(default=(), description="What goes wrong.")
    operations: tuple[OperationConfig, ...] = Field(
        default=(), description="What the operator does: machines are added, drained, decommissioned."
    )
    check: Annotated[CheckConfig | None, Deferred()] = Field(
        default=None,
        description="What must hold while it runs, and what `feitian check` draws. Default: nothing.",
    )
    durability: Annotated[DurabilityConfig | None, Deferred()] = Field(
        default=None, description="How `feitian durability` estimates losses; other commands do not read it."
    )
    expect: tuple[str, ...] = Field(
        default=(),
        description="What must hold, METRIC OP VALUE; decides the exit code.",
        examples=[["pangu.chunks_lost == 0", "pangu.read_latency_s.p99 < 200ms"]],
    )
    show: tuple[str, ...] = Field(
        default=(),
        description="Metrics that runs, sweeps and comparisons show in addition to each system's summary rows.",
        examples=[["pangu.time_at_risk_s", "pangu.read_latency_s.p99"]],
    )
    expected_failures: tuple[ExpectedFailure, ...] = Field(
        default=(), description="Variants of the sweep that are meant to fail; they do not change the exit code."
    )
    expected_warnings: tuple[Annotated[str, Field(min_length=1)], ...] = Field(
        default=(),
        description="Part of the text of each warning that the scenario is meant to give. These are still printed; in a "
        "shipped example any other warning is an error.",
        examples=[["the run ended after"]],
    )
    sweep: dict[str, tuple[Any, ...]] = Field(
        default={},
        description="Axes: dotted key to a list of values; all combinations are run.",
        examples=[{"pangu.placement": ["rack-spread", "random"]}],
    )
    variants: dict[_FragmentName, dict[str, Any]] = Field(
        default={},
        description="Choices to compare, by name. Each is a fragment of a scenario, with nested or dotted keys. They "
        "form the axis variant, and --set variant=NAME selects one.",
        examples=[{"as today": {}, "two copies": {"pangu": {"replicas": 2, "placement": "random"}}}],
    )
    conditions: dict[_FragmentName, dict[str, Any]] = Field(
        default={},
        description="Circumstances that you cannot choose, by name; fragments like variants. A comparison ranks the "
        "variants within each. They form the axis condition, and --set condition=NAME selects one.",
        examples=[{"as today": {}, "no faults": {"faults": []}}],
    )
    variant_names: dict[str, str] = Field(
        default={},
        description="Names in legends, by the label of a variant in the tables, or by one of its values. Default: the "
        "values; of file.py:Class only the class.",
        examples=[{"rack-spread": "One replica per rack"}],
    )
    baseline: bool = Field(default=False, description="Whether figures also show a fault-free baseline run.")
    validation: Annotated[ValidationConfig | None, Deferred()] = Field(
        default=None, description="Published numbers that the scenario reproduces."
    )
    calibrated: tuple[str, ...] = Field(
        default=(),
        description="Keys whose values were fitted to published results rather than measured.",
        examples=[["pangu.repair.dispatch_cost"]],
    )

    @field_validator("sweep")
    @classmethod
    def _check_axis_values(cls, axes: dict[str, tuple[Any, ...]]) -> dict[str, tuple[Any, ...]]:
        for key, values in axes.items():
            if not values:
                raise ValueError(f"the axis {key} has no values")
        return axes

    @property
    def coordination(self) -> NuwaConfig | None:
        """Nuwa's configuration: as given, or its defaults where a subsystem needs Nuwa."""
        users = (subsystem for subsystem in self.subsystems if "nuwa" in subsystem.needs and not subsystem.automatic)
        sections = (getattr(self, subsystem.name) for subsystem in users)
        is_needed = any(section is not None and not getattr(section, "has_no_messages", False) for section in sections)
        return NuwaConfig() if self.nuwa is None and is_needed else self.nuwa

    def collect_configs(self) -> dict[str, Any]:
        """The configuration of each subsystem that runs, in the order of the table."""
        sections = {subsystem.name: getattr(self, subsystem.name) for subsystem in self.subsystems} | {
            "nuwa": self.coordination
        }
        return {
            subsystem.name: sections[subsystem.name]
            for subsystem in self.subsystems
            if sections[subsystem.name] is not None
            and not (subsystem.automatic and any(sections[name] is None for name in subsystem.needs))
        }

    @property
    def measured(self) -> tuple[Subsystem, ...]:
        """The subsystems whose metrics apply to the scenario: those configured, and those that run automatically."""
        configured = self.collect_configs()
        return tuple(subsystem for subsystem in self.subsystems if subsystem.automatic or subsystem.name in configured)

    @property
    def used(self) -> tuple[Subsystem, ...]:
        """The measured subsystems, and those that declare a load of the scenario. Others need not be imported."""
        measured, kinds = self.measured, self.load_kinds
        return tuple(
            subsystem
            for subsystem in self.subsystems
            if subsystem in measured or any(kind.name in kinds for kind in subsystem.loads)
        )

    @property
    def shown_metrics(self) -> tuple[str, ...]:
        """The entries of ``show`` that a run measures: all but the rows of the table of designs."""
        return tuple(name for name in self.show if not name.startswith(design_rows.PREFIX))

    @property
    def is_batched(self) -> bool:
        """Whether the scenario uses the batched model of Pangu."""
        return self.pangu is not None and self.pangu.model == "batched"

    @property
    def has_axes(self) -> bool:
        """Whether the scenario itself says what to vary: in ``sweep``, ``variants`` or ``conditions``."""
        return bool(self.sweep or self.variants or self.conditions)

    @property
    def dataset_remedy(self) -> str:
        """What to add to a scenario without a dataset, for error messages."""
        if self.cluster.listed_used_bytes:
            return "add the line `pangu: {}`; the column fill of the machine list then gives the size of the dataset"
        return "add pangu.dataset, as in `pangu: {dataset: {bytes: 500TB}}`"

    @property
    def fill_limit(self) -> float:
        """The fill that no disk should exceed: ``pangu.survey.fill_limit``, or its default."""
        return ((self.pangu and self.pangu.survey) or SurveyConfig()).fill_limit

    @property
    def shares_layout(self) -> bool:
        """Whether all runs start from the dataset's layout in run 0."""
        return self.is_batched and self.pangu is not None and self.pangu.share_layout

    @property
    def known_load_kinds(self) -> tuple[LoadKind, ...]:
        """All kinds of load that the scenario may use."""
        return load_kinds(self.subsystems)

    @property
    def load_kinds(self) -> tuple[str, ...]:
        """The distinct kinds of the scenario's loads. A load of a user-defined class has no kind."""
        return tuple(dict.fromkeys(str(getattr(load, "kind", "")) for load in self.load))

    @property
    def request_loads(self) -> tuple[LoadConfig, ...]:
        """The entries of ``load`` that are not controllers."""
        return tuple(load for load in self.load if not is_controller(load))

    @property
    def has_renewals(self) -> bool:
        """Whether capabilities are due for renewal within the run."""
        return self.zhongkui.lifetime - self.zhongkui.renew_before < self.duration

    @property
    def sampling_ns(self) -> int:
        """The effective sampling interval: ``sample_every``, or else 1/600 of the duration and at least 1 s."""
        return self.sample_every or max(SECOND, self.duration // 600)


@cache
def build_scenario_model(subsystems: tuple[Subsystem, ...]) -> type[Scenario]:
    """Return the pydantic model for scenarios that use these subsystems and their workload kinds."""
    keys: dict[str, Any] = {
        subsystem.name: (subsystem.config | None, Field(default=None, description=subsystem.description))
        for subsystem in subsystems
        if subsystem.name not in Scenario.model_fields
    }
    kinds = load_kinds(subsystems)
    if kinds != KINDS:
        load: Any = build_load_union(kinds)
        keys["load"] = (tuple[load, ...], Scenario.model_fields["load"])
    if not keys and subsystems == SUBSYSTEMS:
        return Scenario
    model = create_model("Scenario", __base__=Scenario, __doc__=Scenario.__doc__, **keys)
    model.subsystems = subsystems
    return model


def build_platform_model() -> type[Scenario]:
    """Return the pydantic model for scenarios that use the built-in subsystems."""
    return build_scenario_model(SUBSYSTEMS)
