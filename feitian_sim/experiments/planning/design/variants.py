"""Loads the designs of ``feitian assess`` from any scenario with a dataset."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from feitian_sim.experiments.planning.design.observed import index_written_loads, reload, warn_of_schedules
from feitian_sim.experiments.studies.axis_checks import Assignment, list_assignments
from feitian_sim.experiments.studies.incidents import explain_missing_unit
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.study import Axes, Point, Study, expand_axes, is_condition_axis, resolve_axes
from feitian_sim.experiments.studies.variant_warnings import warn_of_shared_rule
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.problem import Position
from feitian_sim.pangu.config.cell import DatasetConfig
from feitian_sim.pangu.lint.rules import DATASET_TOO_LARGE
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.runtime.lint import format_key_path
from feitian_sim.scenario import Loaded, ScenarioProblems, load
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.lint.plugin_limits import find_unbatched
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.source.fragments import CONDITION, VARIANT, WITHOUT_AXES
from feitian_sim.scenario.source.overrides import format_replacement, locate_override

#: The keys that have no effect on a design, or whose values are assumptions of the whole table.
_SHARED_KEYS = (
    "faults",
    "operations",
    "duration",
    "warmup",
    "warmup_rule",
    "sample_every",
    "pangu.model",
    "pangu.survey",
)
#: The one key within these that each design has for itself.
_FILL_LIMIT = ("pangu", "survey", "fill_limit")


def load_designs(
    request: StudyRequest, *, allows_unbatched: bool, baseline: str | None = None, is_purchase: bool = False
) -> Study:
    """Return the study of the variants, as Pangu's batched model runs them. One that lint rejects is ``rejected``.

    With ``allows_unbatched``, a variant with a plug-in that the batched model cannot run keeps its own model, and lacks
    the rows that need the plug-in. With ``is_purchase``, none is rejected, since more machines may make it valid.
    ``baseline`` is the label of today's design. Raises ScenarioError for other mistakes, and if no variant is left.
    """
    written = load(request.scenario, request.overrides, data=request.data, subsystems=request.subsystems, lint=False)
    axes = _list_axes(written, request.axes)
    _check_not_shared(written.scenario, axes)
    study = request.model_copy(update={"axes": axes}).load_study(
        own_sweep="optional" if axes else "ignored", lint=False, lints_base=False
    )
    study = _fix_growing_data(study, find_today(study, baseline) or study.points[0])
    variants = {}
    reasons = {}
    for point, variant in study.variants.items():
        settings = _list_design_settings(variant, study.unvaried, allows_unbatched=allows_unbatched)
        try:
            # Beside other designs, one that is too small for the data still has a capacity and a cost.
            derived = (reload if len(study.variants) == 1 and not is_purchase else reload_design)(variant, *settings)
            variants[point] = _locate_warnings(derived, request.overrides)
        except PluginError:
            raise
        except ScenarioProblems as error:
            # A misspelled name or option is a mistake to correct, not a property of the policy.
            is_misspelled = any(variant.create_policy(key) is None for key in ("pangu.placement", "pangu.rebalance"))
            if is_misspelled or not (axes or is_purchase):
                raise
            if is_purchase:
                variants[point] = reload(variant, *settings, lint=False)
            else:
                reasons[point] = error.problems[0].message
    warnings = [warning for variant in study.variants.values() for warning in _warn_of_changes(variant)]
    study = _reject(replace(study, variants=variants), reasons)
    return study.with_warnings(*warnings, *warn_of_shared_rule(study))


def find_today(study: Study, baseline: str | None) -> Point | None:
    """Return the design with this label or name; None for None. Raises ScenarioError if there is none."""
    if baseline is None:
        return None
    for point in (*study.points, *study.rejected):
        if baseline in (point.label, point.name):
            return point
    if len(study.points) + len(study.rejected) == 1:
        raise ScenarioError("the baseline has no effect on one design: leave it out, or give variants with --vary")
    labels = "; ".join(point.label for point in study.points)
    raise ScenarioError(f"there is no variant {baseline!r}: the baseline must be one of {labels}")


def list_points(study: Study, today: Point | None) -> list[Point]:
    """Return all points, also the rejected ones, with today's first."""
    points = [*study.points, *study.rejected] if study.is_listed else expand_axes(study.axes)
    return sorted(points, key=lambda point: point != today)


def reload_design(loaded: Loaded, *settings: str) -> Loaded:
    """As :func:`.observed.reload`, but data that does not fit on the disks is no problem."""
    try:
        return reload(loaded, *settings)
    except ScenarioProblems as error:
        if not all(DATASET_TOO_LARGE in problem.message for problem in error.problems):
            raise
        return reload(loaded, *settings, lint=False)


def _fix_growing_data(study: Study, today: Point) -> Study:
    """Give today's bytes to each variant whose data grows, and would otherwise follow its disks or its redundancy."""
    current = _get_dataset(study.variants[today])
    variants = dict(study.variants)
    for point, variant in variants.items():
        dataset = _get_dataset(variant)
        if dataset.growth is None or "bytes" in variant.data["pangu"]["dataset"]:
            continue
        # A variant may ask what holds if today's cluster is fuller.
        fill_ratio = dataset.fill / current.fill if dataset.fill and current.fill else 1
        if (data_bytes := round(current.bytes * fill_ratio)) != dataset.bytes:
            settings = [f"pangu.dataset.bytes={data_bytes}B"]
            if dataset.fill is None:
                # The listed fills are those of today's redundancy.
                settings.append("cluster.added.rebalanced=true")
            variants[point] = reload(variant, *settings, lint=False)
    return replace(study, variants=variants)


def _get_dataset(variant: Loaded) -> DatasetConfig:
    scenario = variant.scenario
    if scenario.pangu is None or scenario.pangu.dataset is None:
        raise ScenarioError(f"{variant.path}: the standard incidents need stored data: {scenario.dataset_remedy}")
    return scenario.pangu.dataset


def reject_missing_units(study: Study, losses: Sequence[str]) -> Study:
    """Reject the variants that do not have what one of the ``losses`` hits. Raises ScenarioError if none has it."""
    reasons: dict[Point, str] = {}
    for loss in losses:
        own = {point: explain_missing_unit(variant.scenario.cluster, loss) for point, variant in study.variants.items()}
        if all(own.values()):
            raise ScenarioError(f"{study.base.path}: the incident {loss}: {own[study.points[0]]}")
        reasons |= {point: reason for point, reason in own.items() if reason}
    return _reject(study, reasons)


def _reject(study: Study, reasons: dict[Point, str]) -> Study:
    rejected = {**study.rejected, **reasons}
    variants = {point: variant for point, variant in study.variants.items() if point not in rejected}
    if not variants:
        lines = [f"{point.label}: {reason}" for point, reason in rejected.items()]
        raise ScenarioError("\n  ".join([f"{study.base.path}: no design can be assessed:", *lines]))
    return replace(study, variants=variants, rejected=rejected)


def _list_axes(written: Loaded, given: Axes) -> Axes:
    """Return the axes without those of the scenario's own sweep that vary no design."""
    if CONDITION in given:
        raise ScenarioError("a table of designs is for one condition: select it with --set condition=NAME")
    if key := next(filter(is_condition_axis, given), None):
        raise ScenarioError(f"all designs meet the same faults, and no operations: leave out the axis {key}")
    if not (given or written.scenario.sweep or written.scenario.variants):
        return {}
    axes = resolve_axes(written, given, adds_conditions=False)
    if given:
        return axes
    return {
        key: values for key, values in axes.items() if key == VARIANT or not _find_shared(written.scenario, key, values)
    }


def _check_not_shared(scenario: Scenario, axes: Axes) -> None:
    """Raise ScenarioError if an axis sets a key that cannot differ between designs."""
    for key, values in axes.items():
        if assignment := _find_shared(scenario, key, values):
            raise ScenarioError(
                f"{assignment.origin} sets {format_key_path(assignment.path)}, which is the same for all designs "
                "of a table: leave out the key, or use `feitian compare`"
            )


def _find_shared(scenario: Scenario, key: str, values: Sequence[str]) -> Assignment | None:
    shared = [tuple(name.split(".")) for name in (*_SHARED_KEYS, *list_other_systems(scenario))]
    assignments = [each for each in list_assignments(scenario, key, values) if not each.is_within(_FILL_LIMIT)]
    return next((assignment for assignment in assignments if any(map(assignment.is_within, shared))), None)


def list_other_systems(scenario: Scenario) -> list[str]:
    """Return the configured systems that an assessment does not run."""
    return [
        subsystem.name
        for subsystem in scenario.subsystems
        if subsystem.name != "pangu" and not subsystem.automatic and getattr(scenario, subsystem.name) is not None
    ]


def _list_design_settings(variant: Loaded, written: Scenario, *, allows_unbatched: bool) -> list[str]:
    """Return the overrides that leave a variant only Pangu, its reads and writes, and the recurring faults."""
    scenario = variant.scenario
    settings = [
        *WITHOUT_AXES,
        *(f"{section}=null" for section in ("check", "validation", *list_other_systems(scenario))),
        *("expect=[]", "show=[]", "operations=[]"),
        *_keep_group_count(variant, written),
    ]
    if not (allows_unbatched and any(find_unbatched(scenario, variant.policies))):
        settings.append("pangu.model=batched")
    written_faults = zip(variant.data.get("faults") or (), scenario.faults, strict=True)
    recurring = [written for written, fault in written_faults if fault.trigger not in ("at", "message")]
    if len(recurring) < len(scenario.faults):
        settings.append(format_replacement("faults", recurring))
    written_loads = index_written_loads(variant)
    loads = [written_loads[name] | {"name": name} for name in select_simulated_loads(scenario)]
    if len(loads) < len(written_loads):
        settings.append(format_replacement("load", loads))
    return settings


def _keep_group_count(variant: Loaded, written: Scenario) -> list[str]:
    """Return the override under which a variant has the placement groups that the ``written`` number of replicas gives.

    A pool keeps its groups when its size changes. A code needs a new pool, which gets the default number.
    """
    before = written.pangu
    after = variant.scenario.pangu
    if before is None or after is None or before.scheme.is_code or after.scheme.is_code:
        return []
    is_imported = after.listed_groups is not None or after.imported_pools is not None
    policy = variant.create_policy("pangu.placement")
    if before.scheme.width == after.scheme.width or is_imported or not isinstance(policy, HashedGroupsPlacement):
        return []
    return [f"pangu.placement.groups={policy.count_groups(variant.scenario.cluster.disk_count, before.scheme.width)}"]


def _locate_warnings(variant: Loaded, given: Sequence[str]) -> Loaded:
    """Attribute to the file the warnings about overrides that the user has not ``given``."""
    derived = set(map(locate_override, variant.overrides)) - set(map(locate_override, given))
    warnings = tuple(
        replace(warning, position=Position(str(variant.path))) if warning.position in derived else warning
        for warning in variant.warnings
    )
    return replace(variant, warnings=warnings)


def _warn_of_changes(variant: Loaded) -> Iterator[Diagnostic]:
    simulated = select_simulated_loads(variant.scenario)
    loads = [f"the load {name}" for name in index_written_loads(variant) if name not in simulated]
    if omitted := [*list_other_systems(variant.scenario), *loads]:
        message = f"the standard incidents run only Pangu, with its reads and writes; left out: {', '.join(omitted)}"
        yield create_warning("incident-left-out", message)
    yield from warn_of_schedules(variant)
