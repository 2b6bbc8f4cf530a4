"""``explain KEY``: documents a scenario key or metric, using the text in the pydantic models."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, Literal, get_args, get_origin

from annotated_types import Ge, Gt, Le, Lt
from pydantic import BaseModel, WithJsonSchema
from pydantic.fields import FieldInfo
from pydantic_core import PydanticUndefined

from feitian_sim.faults.severity import DRAWN
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Metric, without_kind
from feitian_sim.kernel.settings.value_errors import describe
from feitian_sim.runtime.lint import find_nearest, format_key_path, format_names
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.model import build_platform_model
from feitian_sim.scenario.source.overrides import parse_key_path
from feitian_sim.scenario.source.schema_walk import (
    Branch,
    index_fields,
    list_branches,
    list_inner_annotations,
    rebuild_annotation,
)

#: Stands for a name that the user chooses, such as that of a task.
NAME = "NAME"
_PLAIN = {int: "a whole number", float: "a number", str: "text", bool: "true or false"}
_BOUNDS = ((Gt, "gt", ">"), (Ge, "ge", ">="), (Lt, "lt", "<"), (Le, "le", "<="))


@dataclass(frozen=True, slots=True)
class Explanation:
    """The explanation of one key or metric; ``inside`` lists the names below it."""

    key: str
    type: str
    unit: str
    default: str
    allowed: str
    description: str
    inside: tuple[tuple[str, str], ...] = ()

    def __str__(self) -> str:
        lines = [self.key]
        for name in ("type", "unit", "default", "allowed"):
            if value := getattr(self, name):
                lines.append(f"  {name + ':':<9}{value}")
        lines += ["", f"  {self.description}"] if self.description else []
        width = max((len(name) for name, _ in self.inside), default=0)
        lines += [""] if self.inside else []
        lines += [f"    {name:<{width}}  {text}".rstrip() for name, text in self.inside]
        return "\n".join(lines)


def explain(key: str) -> Explanation:
    """Explain a dotted key (``pangu.placement``, ``faults.disk-fail.rate``) or a metric. Raises ScenarioError."""
    metrics, name, metric, statistic = build_metric_table(), without_kind(key), None, None
    # For any other name, split would first search for a similar metric, which is slow.
    if metrics.find(name) or metrics.find(name.rpartition(".")[0]):
        with suppress(ValueError):
            metric, statistic = metrics.split(key)
    if metric is None:
        return _explain_key(key)
    which = f"{statistic} of " if statistic else ""
    inside = tuple((name, "") for name in metric.list_value_names()) if metric.statistics and not statistic else ()
    kind = "metric with many values" if metric.statistics else "metric"
    return Explanation(key, kind, _format_unit(metric, key), "", "", f"{which}{metric.definition}", inside)


def _format_unit(metric: Metric, name: str) -> str:
    is_ratio = without_kind(metric.id).endswith("_ratio") and not name.endswith((".count", ".open"))
    return "none (a ratio: 0.25 is 25%)" if is_ratio else metric.get_value_unit(name) or "count"


def list_scenario_keys(prefix: str = "") -> list[str]:
    """The keys under ``prefix``, for completion."""
    return [name for name, _ in _explain_key(prefix).inside] if prefix else list(index_fields(build_platform_model()))


def list_described_keys() -> Iterator[tuple[str, str]]:
    """Yield each scenario key and kind with its description. One that occurs in many places has its shortest path."""
    pending = [("", [Branch(None, build_platform_model())])]
    models: set[type[BaseModel]] = set()
    described: set[tuple[str, str]] = set()
    for key, found in pending:
        items = _unwrap_lists(found)
        for branch in items:
            if branch.model is None:
                pending += [
                    (f"{key}.NAME", list(list_branches(value))) for value in list_inner_annotations(branch, "NAME")
                ]
            elif branch.model not in models:
                models.add(branch.model)
                parent = f"{key}.{branch.tag}" if branch.tag and len(items) > 1 else key
                if parent != key:
                    yield parent, _format_docstring(branch.model)
                for name, field in index_fields(branch.model).items():
                    path, text = f"{parent}.{name}".lstrip("."), format_text(field.description)
                    pending.append((path, list(list_branches(rebuild_annotation(field)))))
                    if text and (name, text) not in described:
                        described.add((name, text))
                        yield path, text


def _explain_key(key: str) -> Explanation:
    path = parse_key_path(key.replace("[]", ""))
    if path is None:
        raise ScenarioError(f"{key!r} is not a key: write, for example, pangu.repair.rate or faults.disk-fail")
    found, field = [Branch(None, build_platform_model())], None
    # Defaults that the enclosing mapping sets for its keys, where they differ from the keys' own defaults.
    given: dict[str, Any] = {}
    own, chosen = "", False
    for depth, part in enumerate(path):
        if isinstance(part, int):
            continue
        # A kind hides the keys of the same name in other kinds: ``load.read`` is the load, not the weight of reads.
        items = [branch for branch in _unwrap_lists(found) if branch.tag == part] or _unwrap_lists(found)
        named_values = _list_named_values(items)
        value_keys = [name for branch in named_values if branch.model for name in index_fields(branch.model)]
        if part in value_keys and not any(following in value_keys for following in path[depth + 1 : depth + 2]):
            # The name is left out, as in ``statistics.low``.
            items = named_values
        steps = [(step, at) for branch in items for step, at in _follow_name(branch, part, chosen)]
        if not steps and depth + 1 < len(path) and _is_name_of_item(found, part):
            continue
        if not steps:
            raise ScenarioError(_describe_unknown_key(format_key_path(path[:depth]), str(part), found))
        # A kind in a list has no default: the list has.
        is_kind = all(at is None and step.tag == part for step, at in steps)
        chosen = is_kind
        field = None if is_kind else next((at for _, at in steps if at is not None), field)
        found = [step for step, _ in steps]
        here = given.get(str(part))
        own = "" if here is None or isinstance(here, dict) else describe(here).strip("'").replace(".0/", "/")
        given = here if isinstance(here, dict) else _set_by_default(field)
    explanation = _build_explanation(key, found, field)
    return replace(explanation, default=own) if own else explanation


def _set_by_default(field: FieldInfo | None) -> dict[str, Any]:
    """Return the nested values that a field's default object sets differently from its model's defaults."""
    value = None if field is None else field.get_default(call_default_factory=True, validated_data={})
    if not isinstance(value, BaseModel):
        return {}
    return value.model_dump(mode="json", by_alias=True, exclude_defaults=True)


def explain_model(name: str, model: type[BaseModel], kind: str) -> Explanation:
    """Explain a pluggable policy from its pydantic model: what it does, and its options."""
    inside = [(option, text) for option, text in _list_names_below([Branch(None, model)]) if option != "kind"]
    return Explanation(name, kind, "", "", "", _format_docstring(model), tuple(inside))


def explain_options(model: type[BaseModel]) -> list[Explanation]:
    """Explain each option of a pluggable policy in full."""
    fields = index_fields(model).items()
    return [
        _build_explanation(name, list(list_branches(rebuild_annotation(field))), field)
        for name, field in fields
        if name != "kind"
    ]


def _describe_unknown_key(parent: str, part: str, found: list[Branch]) -> str:
    names = [name for name, _ in _list_names_below(found)]
    before = f"{parent}." if parent else ""
    # ``load.file_size`` is a key too, of whatever kind of load.
    below = [name for branch in _unwrap_lists(found) if branch.model for name in index_fields(branch.model)]
    metrics = [name.removeprefix(before) for name in build_metric_table().list_ids() if name.startswith(before)]
    near = find_nearest(part, [*names, *below, *metrics])
    hint = f"; did you mean {before + near!r}?" if near else ""
    what = f"{part!r} in {parent}" if parent else f"key or metric {part!r}"
    return f"there is no {what}{hint} (allowed: {format_names(sorted(names))})"


def _unwrap_lists(found: Iterable[Branch]) -> list[Branch]:
    """Replace lists by their items, so that ``faults.rate`` needs no index."""
    result: list[Branch] = []
    for branch in found:
        item = (
            list_inner_annotations(branch, 0)
            if branch.model is None and get_origin(branch.annotation) in (tuple, list)
            else []
        )
        result += _unwrap_lists(part for annotation in item for part in list_branches(annotation)) if item else [branch]
    return result


def _list_named_values(mappings: Iterable[Branch]) -> list[Branch]:
    """Return the types of the values of those ``mappings`` whose keys are names that the user chooses."""
    return [
        step
        for branch in mappings
        if not branch.model
        for value in list_inner_annotations(branch, NAME)
        for step in list_branches(value)
    ]


def _is_name_of_item(found: list[Branch], part: str) -> bool:
    """Return whether ``part`` could be the name of a list item, like ``etl`` in ``load.etl.clients``."""
    names = [name for name, _ in _list_names_below(found)]
    return "name" in names and find_nearest(part, names) is None


def _follow_name(branch: Branch, part: str, chosen: bool) -> list[tuple[Branch, FieldInfo | None]]:
    # Once a kind is chosen, its name again is one of its keys.
    if branch.tag == part and not chosen:
        return [(branch, None)]
    if branch.model is not None:
        fields = index_fields(branch.model)
        field = fields.get(part)
        if field is None and (wrapped := getattr(branch.model, "short_for", None)):
            # The wrapped value may be written directly.
            return [
                step
                for kind in list_branches(rebuild_annotation(fields[wrapped]))
                for step in _follow_name(kind, part, chosen)
            ]
        return [(step, field) for step in list_branches(rebuild_annotation(field))] if field is not None else []
    return [(step, None) for annotation in list_inner_annotations(branch, part) for step in list_branches(annotation)]


def _build_explanation(key: str, found: list[Branch], field: FieldInfo | None) -> Explanation:
    values = [branch for branch in found if branch.annotation is not type(None)]
    models = [branch.model for branch in values if branch.model]
    description = format_text(field.description) if field else ""
    if not description or (len(models) == 1 and _format_docstring(models[0]) and key.endswith(str(values[0].tag))):
        description = _format_docstring(models[0]) if models else description
    default = "" if field is None or field.is_required() else _format_default(field)
    kinds = dict.fromkeys(kind for branch in values for kind in _describe_types(branch))
    inside = _list_names_below(values) or tuple(
        (f"{NAME}.{name}", text) for name, text in _list_names_below(_list_named_values(values))
    )
    return Explanation(key, " or ".join(kinds), "", default, _format_allowed(values, field), description, inside)


def _format_default(field: FieldInfo) -> str:
    value: Any = field.get_default(call_default_factory=True, validated_data={})
    # A default that is not validated is a placeholder for a value that comes from a data file.
    if value is PydanticUndefined or field.validate_default is False:
        return ""
    if value is None:
        return "none"
    if isinstance(value, BaseModel):
        return "see below"
    if isinstance(value, (tuple, list, dict)):
        return "empty" if not value else describe(value)
    return str(value).lower() if isinstance(value, bool) else str(value)


def _describe_types(branch: Branch) -> list[str]:
    """Describe the allowed types of a key. A constant may be written as a mapping or as a bare value."""
    value = index_fields(branch.model).get("value") if branch.model and branch.tag == "constant" else None
    drawn = ["{between: [low, high]}, drawn for each injection"] if DRAWN in branch.metadata else []
    return [
        *(_describe_type(step) for step in (list_branches(rebuild_annotation(value)) if value else ())),
        _describe_type(branch),
        *drawn,
    ]


def _describe_type(branch: Branch) -> str:
    for item in branch.metadata:
        if isinstance(item, WithJsonSchema) and item.json_schema:
            return str(item.json_schema.get("description", "text"))
    if branch.model is not None:
        return "a mapping"
    origin = get_origin(branch.annotation)
    if origin in (tuple, list):
        return "a list"
    if isinstance(origin, type) and issubclass(origin, Mapping):
        return "a mapping"
    return "one of these" if origin is Literal else _PLAIN.get(branch.annotation, "anything")


def _format_allowed(values: list[Branch], field: FieldInfo | None) -> str:
    names = [
        str(value)
        for branch in values
        if get_origin(branch.annotation) is Literal
        for value in get_args(branch.annotation)
    ]
    bounds = [
        f"{sign} {getattr(item, name)}"
        for item in (field.metadata if field else [])
        for kind, name, sign in _BOUNDS
        if isinstance(item, kind)
    ]
    return format_names(list(dict.fromkeys([*names, *bounds])))


def _list_names_below(found: Iterable[Branch]) -> tuple[tuple[str, str], ...]:
    """The names below a key: the kinds of a tagged union, or the keys of a mapping."""
    items = {(branch.tag, branch.model): branch for branch in _unwrap_lists(found) if branch.model is not None}
    if len(items) > 1 and all(tag for tag, _ in items) and any("kind" in model.model_fields for _, model in items):
        named = [(tag or "", _format_docstring(model)) for tag, model in items]
    else:
        every = [
            (name, format_text(field.description)) for _, model in items for name, field in index_fields(model).items()
        ]
        # For a member of a tagged union, ``kind`` adds no information.
        named = [(name, text) for name, text in every if text or name != "kind"]
    # If several kinds have the same key, the first is shown.
    return tuple((name, _extract_first_sentence(text)) for name, text in dict(reversed(named)).items())[::-1]


def format_text(text: str | None) -> str:
    """A docstring or a description as one line of plain text."""
    return " ".join((text or "").replace("``", "").split())


def _format_docstring(model: type[BaseModel]) -> str:
    # A generic model that was given its type has no docstring of its own.
    origin = model.__pydantic_generic_metadata__["origin"] or model
    return format_text(origin.__doc__)


def _extract_first_sentence(text: str | None) -> str:
    return " ".join((text or "").split()).split(". ")[0].rstrip(".")
