"""Short text for the values of an axis, which are stored in the syntax of ``--set``."""

from collections.abc import Iterable, Mapping
from enum import Enum, auto
from functools import lru_cache
from typing import Any

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.merge import KIND, PRESET, REPLACE
from feitian_sim.scenario.plugins.session_classes import PREFIX
from feitian_sim.scenario.source.overrides import split

#: The sections that state what happens to a cluster, rather than how it is built.
EVENT_SECTIONS = ("faults", "operations")
_PLACES = ("zone", "rack", "machine", "disk")


class Detail(Enum):
    """How much of a value its text states."""

    #: An item that has a name is only named. A fault or an operation has only its kind and its place.
    BRIEF = auto()
    ALL_KEYS = auto()
    AS_WRITTEN = auto()


def is_event_key(key: str) -> bool:
    """Return whether a dotted key is within the faults or the operations."""
    return key.partition(".")[0].partition("[")[0] in EVENT_SECTIONS


def choose_detail(key: str, values: Iterable[str]) -> Detail:
    """Return the least detail that distinguishes the values of the axis ``key``."""
    distinct = set(values)
    for detail in (Detail.BRIEF, Detail.ALL_KEYS):
        if len({describe_value(key, value, detail) for value in distinct}) == len(distinct):
            return detail
    return Detail.AS_WRITTEN


@lru_cache(maxsize=4096)
def describe_value(key: str, value: str, detail: Detail = Detail.BRIEF) -> str:
    """Return the text of a value: ``copyset (scatter width 2)`` for ``{kind: copyset, scatter_width: 2}``."""
    written = value.replace(PREFIX, "")
    if detail is Detail.AS_WRITTEN or not value.startswith(("{", "[")):
        return written
    try:
        _, data = split(f"key={value}")
    except ScenarioError:
        return written
    if data == []:
        return f"no {key.rpartition('.')[2].replace('_', ' ')}"
    return _describe(data, is_brief=detail is Detail.BRIEF, is_event=is_event_key(key)).replace(PREFIX, "")


def _describe(data: Any, *, is_brief: bool, is_event: bool = False) -> str:
    if isinstance(data, list):
        return " + ".join(_describe(item, is_brief=is_brief, is_event=is_event) for item in data) or "none"
    if isinstance(data, bool):
        return "on" if data else "off"
    if not isinstance(data, dict):
        return "none" if data is None else str(data)
    if is_brief and data.get("name"):
        return str(data["name"])
    if is_brief and is_event and KIND in data:
        return _describe_event(data)
    head = next((key for key in (KIND, PRESET) if key in data), None)
    options = ", ".join(
        f"{str(key).replace('_', ' ')} {_describe(inner, is_brief=is_brief)}"
        for key, inner in data.items()
        if key not in (head, REPLACE)
    )
    if head is None:
        return options or "default"
    return f"{data[head]} ({options})" if options else str(data[head])


def _describe_event(event: Mapping[str, Any]) -> str:
    kind = str(event[KIND])
    words = kind if ":" in kind else kind.replace("-", " ")
    target = event.get("target")
    places = {key: target[key] for key in _PLACES if key in target} if isinstance(target, dict) else {}
    return f"{words} ({_describe(places, is_brief=True)})" if places else words
