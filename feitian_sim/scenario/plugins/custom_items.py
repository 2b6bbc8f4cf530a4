"""Finds the loads and faults that name a user's class, and replaces them by objects of those classes."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from inspect import isgeneratorfunction
from typing import Any

from feitian_sim.faults.custom import CustomFault, FaultReference
from feitian_sim.kernel.plugin_errors import place_of
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.custom_classes import Named, shorten_kind
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.roles import list_spares
from feitian_sim.workloads.custom import CustomLoad, LoadReference

#: By section: the base class, and the required methods. The last one is inherited, so the class must extend the base.
_CONTRACTS: dict[str, tuple[type, tuple[str, ...]]] = {
    "load": (CustomLoad, ("setup", "request", "count_clients")),
    "faults": (CustomFault, ("inject", "injection_targets")),
}


def find_item_classes(partial_scenario: PartialScenario) -> Iterator[Named]:
    """Yield the user's class of each load and fault that names one."""
    for section, (base, methods) in _CONTRACTS.items():
        for path, item in partial_scenario.list_items(section):
            if isinstance(item, LoadReference | FaultReference):
                yield Named(path, item.kind, _dump_keys(item), base, methods, (*path, "kind"))


def instantiate(items: Iterable[Any], parts: Sequence[OwnPart]) -> list[Any]:
    """Return the loads or faults with a new object in place of each reference to an imported class of ``parts``.

    Classes are matched by reference, not by position, because ``feitian check`` adds and removes items.
    """
    imported = {part.reference: part for part in parts if part.own.is_imported}
    return [
        replace(imported[item.kind], options=_dump_keys(item)).create()
        if isinstance(item, LoadReference | FaultReference) and item.kind in imported
        else item
        for item in items
    ]


def instantiate_for_lint(partial_scenario: PartialScenario, section: str) -> Iterator[tuple[Any, Any]]:
    """As :meth:`PartialScenario.list_items`, with objects of the user's classes. Those that did not load are left out."""
    for path, item in partial_scenario.list_items(section):
        (item,) = instantiate([item], [part for part in partial_scenario.policies if part.key == f"{section}[{path[1]}]"])
        if not isinstance(item, LoadReference | FaultReference):
            yield path, item


def check_generator_methods(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that ``request`` of each custom load, and ``run`` of each controller, can wait for simulated time."""
    for path, load in instantiate_for_lint(partial_scenario, "load"):
        if not isinstance(load, CustomLoad):
            continue
        method = "request" if load.needs_pacing else "run"
        if not isgeneratorfunction(getattr(load, method)):
            message = f"{load.kind}.{method} must be a generator: yield the events for which it waits"
            message += f', as in `yield self.sleep("1s")` ({place_of(load, method)})'
            yield partial_scenario.create_problem((*path, "kind"), message)


def check_spares(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the spares of controllers are machines of the cluster."""
    if partial_scenario.is_valid(("cluster",)) and (spares := list_spares(partial_scenario.scenario)):
        names = [name for name, _ in partial_scenario.scenario.cluster.inventory.list_servers()]
        for spare in spares:
            if spare not in names:
                message = f"spares: there is no machine {spare!r}{format_suggestion(spare, names)}"
                yield partial_scenario.create_problem(("load",), message)


def _dump_keys(item: LoadReference | FaultReference) -> dict[str, Any]:
    # The kind names random streams, which must not depend on the path to the file.
    common = item.model_dump(mode="json", by_alias=True, exclude_none=True)
    return {**common, **(item.model_extra or {}), "kind": shorten_kind(item.kind)}
