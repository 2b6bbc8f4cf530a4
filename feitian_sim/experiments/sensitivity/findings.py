"""What a screening has found: the content of ``sensitivity.json``."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Literal

from pydantic import BaseModel

from feitian_sim.experiments.results.statistics import mean
from feitian_sim.experiments.sensitivity.effects import MIN_SIZE, is_beyond_chance, is_lower, measure_size, pair_up
from feitian_sim.experiments.sensitivity.screening import DOUBLED, HALVED, Probe, Screening
from feitian_sim.experiments.settings import Setting, format_setting
from feitian_sim.kernel.measures.metric import Direction, get_upper_bound

SIDES = {HALVED: "halved", DOUBLED: "doubled"}


class Change(BaseModel):
    """The metric with one setting halved or doubled."""

    status: Literal["measured", "no value", "invalid", "not run"]
    #: The means over the same ``runs`` runs, with and without the change.
    value: float | None = None
    baseline: float | None = None
    runs: int = 0
    #: See :func:`.effects.measure_size`.
    size: float = 0.0
    #: Whether ``value`` is a lower bound.
    at_least: bool = False
    is_beyond_chance: bool = False

    @property
    def relative(self) -> float | None:
        """The change as a share of the baseline; None if that is zero or missing."""
        return self.value / self.baseline - 1 if self.value is not None and self.baseline else None

    @property
    def is_established(self) -> bool:
        """Whether the change is beyond chance, and large enough to matter."""
        return self.is_beyond_chance and self.size >= MIN_SIZE


class Effect(BaseModel):
    """A setting that was changed alone; see :class:`.settings.Setting`."""

    key: str
    value: str
    origin: str
    source: str
    halved: Change
    doubled: Change

    @property
    def changes(self) -> dict[str, Change]:
        """Both changes by name."""
        return {"halved": self.halved, "doubled": self.doubled}

    @property
    def strongest(self) -> tuple[str, Change]:
        """The larger change with its name; an established one goes first."""
        # Rounding errors must not decide between the two changes of a proportional effect.
        return max(reversed(self.changes.items()), key=lambda named: (named[1].is_established, round(named[1].size, 9)))

    @property
    def matters(self) -> bool:
        """Whether a change is large enough to show, or leaves the metric without a value."""
        return any(change.size >= MIN_SIZE or change.status == "no value" for change in self.changes.values())


class Variant(BaseModel):
    """The mean of the unchanged runs of a variant, their range, and its effects: the established ones first, by size."""

    label: str
    value: float
    at_least: bool
    low: float
    high: float
    effects: list[Effect]


class Upset(BaseModel):
    """A change under which the variant ``lower`` is no longer clearly below ``higher``."""

    key: str
    change: str
    lower: str
    higher: str
    outcome: Literal["reversed", "tied", "unknown"]


class Trial(BaseModel):
    """The runs of a variant with some changes, or with none."""

    label: str
    #: What turns the scenario of the study into the one of these runs, in the syntax of ``--set``.
    overrides: list[str]
    #: The metric in each run, and whether it is a lower bound.
    values: list[float | None]
    at_least: list[bool]


class Findings(BaseModel):
    """The result of a study. Each setting that the runs used is in an effect, or in one of the three lists."""

    schema_version: int
    scenario: str
    metric: str
    label: str
    unit: str
    better: Direction | None
    #: The keys that the user asked for.
    chosen_keys: list[str]
    #: Runs of each variant: unchanged, and in all.
    baseline_runs: int
    runs: int
    variants: list[Variant]
    #: The pairs (lower, higher) of variants that differ beyond chance.
    order: list[tuple[str, str]]
    upsets: list[Upset]
    #: Keys whose group had no effect, with the changes that were tried.
    without_effect: dict[str, list[str]]
    #: Keys whose group had an effect, but was not split within the budget.
    unresolved: list[str]
    #: The largest size of the effect of such a group.
    unresolved_size: float
    #: Keys that were never changed, by reason.
    not_screened: dict[str, list[str]]
    #: What sentences call a variant, if not by its label.
    names: dict[str, str] = {}
    trials: list[Trial] = []

    def get_name(self, label: str) -> str:
        """Return what sentences call a variant."""
        return self.names.get(label, label)

    @property
    def has_lower_bound(self) -> bool:
        """Whether the metric is only a lower bound in a variant, or after a change that matters."""
        effects = [effect for variant in self.variants for effect in variant.effects if effect.matters]
        changes = [change for effect in effects for change in effect.changes.values()]
        return any(change.at_least for change in changes) or any(variant.at_least for variant in self.variants)


def describe_variant(
    screening: Screening, position: int, label: str, settings: Mapping[str, Setting], invalid: set[Probe]
) -> Variant:
    """Return the findings for the variant at ``position``. ``invalid`` has the probes that give no valid scenario."""
    baseline = screening.baseline[position]

    def describe_change(key: str, factor: float) -> Change:
        probe = ((key, factor),)
        if probe in invalid or not settings[key].can_scale(factor):
            return Change(status="invalid")
        if probe not in screening.samples:
            return Change(status="not run")
        changed = screening.samples[probe][position]
        if (size := measure_size(changed, baseline, is_share=screening.is_share)) is None:
            return Change(status="no value")
        new, old = pair_up(changed, baseline)
        return Change(
            status="measured",
            value=float(mean(new)),
            baseline=float(mean(old)),
            runs=len(new),
            size=size,
            at_least=_is_lower_bound(new),
            is_beyond_chance=is_beyond_chance(changed, baseline),
        )

    effects = [
        Effect(
            key=key,
            value=format_setting(settings[key].value),
            origin=settings[key].origin,
            source=settings[key].source,
            halved=describe_change(key, HALVED),
            doubled=describe_change(key, DOUBLED),
        )
        for key in screening.examined
        if key in settings
    ]
    effects.sort(key=lambda effect: (not effect.strongest[1].is_established, -effect.strongest[1].size))
    values = [value for value in baseline if value is not None]
    return Variant(
        label=label,
        value=float(mean(values)),
        at_least=_is_lower_bound(values),
        low=float(min(values)),
        high=float(max(values)),
        effects=effects,
    )


def describe_trial(label: str, overrides: Sequence[str], values: Sequence[float | None]) -> Trial:
    """Return the record of the runs of one scenario."""
    return Trial(
        label=label,
        overrides=list(overrides),
        values=[None if value is None else float(value) for value in values],
        at_least=[value is not None and _is_lower_bound([value]) for value in values],
    )


def _is_lower_bound(values: Sequence[float]) -> bool:
    return any(get_upper_bound(value) > value for value in values)


def find_upsets(screening: Screening, labels: Sequence[str]) -> Iterator[Upset]:
    """Yield the changes of single settings that the ranking does not survive."""
    for probe, samples in screening.samples.items():
        for lower, higher in screening.list_upsets(probe) if len(probe) == 1 else ():
            outcome: Literal["reversed", "tied", "unknown"] = "tied"
            former_lower, former_higher = pair_up(samples[lower], samples[higher])
            if len(former_lower) < 2 or _is_lower_bound(former_higher):
                outcome = "unknown"
            elif is_lower(former_higher, former_lower, is_share=screening.is_share):
                outcome = "reversed" if is_beyond_chance(former_higher, former_lower) else "unknown"
            ((key, factor),) = probe
            yield Upset(key=key, change=SIDES[factor], lower=labels[lower], higher=labels[higher], outcome=outcome)


def list_unresolved(screening: Screening) -> list[str]:
    """Return the keys of the groups that have an effect and were not split, the largest effect first."""
    groups = sorted(screening.pending, key=lambda group: -group.size)
    return list(dict.fromkeys(key for group in groups for key, _ in group.probe if key not in screening.examined))


def find_without_effect(screening: Screening) -> dict[str, list[str]]:
    """Return the keys that were only changed in groups without an effect, with the changes that were tried."""
    others = {*screening.examined, *list_unresolved(screening)}
    quiet = (probe for probe in screening.samples if screening.measure_probe(probe) < MIN_SIZE)
    tried: dict[str, list[str]] = {}
    for key, factor in dict.fromkeys(change for probe in quiet for change in probe):
        if key not in others:
            tried.setdefault(key, []).append(SIDES[factor])
    return tried
