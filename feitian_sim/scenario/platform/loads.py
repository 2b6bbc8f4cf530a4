"""Sets up the loads of a scenario."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.subsystem import LoadKind, resolve_reference
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.load_kinds import KINDS, find_load_kind
from feitian_sim.workloads.context import LoadContext, RunningLoad
from feitian_sim.workloads.custom import CustomLoad, CustomRequests
lazy from feitian_sim.operations.controller import Controller, RunningController


def set_up(
    cells: CellContext,
    loads: Sequence[Any],
    data_dirs: Sequence[Path] = (),
    base_dir: Path | None = None,
    duration_ns: int | None = None,
    kinds: Sequence[LoadKind] = KINDS,
    only: Collection[str] | None = None,
    unsupported: Mapping[str, str] | None = None,
) -> list[RunningLoad]:
    """Set up and return all workloads. The caller must ``start()`` each, and ``check()`` it after the run.

    ``duration_ns`` is the end of the run: a trace that starts later is rejected. Raises ScenarioError for bad input
    files. An object of no known workload kind is run unchanged as a user-defined workload, if it has ``setup``, ``start``
    and ``check``. ``only``: the names of the loads to set up; by default all. ``unsupported``: see :class:`LoadContext`.
    """
    context = LoadContext(cells, base_dir, data_dirs, duration_ns, unsupported or {})
    named = [(name, load) for name, load in zip(load_names(loads), loads, strict=True) if only is None or name in only]
    running = [_create_running_load(load, name, kinds) for name, load in named]
    for load, (_, config) in zip(running, named, strict=True):
        load.setup(context.place_clients(getattr(config, "clients_on", None)))
    return running


def judge_histories(loads: Sequence[RunningLoad]) -> Iterator[Diagnostic]:
    """Have the models of users' loads judge their operations, and yield warnings. Raises InvariantViolated."""
    for load in loads:
        if isinstance(load, CustomRequests):
            load.judge_history()
            if load.count_judged_operations() == 0:
                yield create_warning(
                    "nothing-judged",
                    f"the model of {load.name} had nothing to judge: no `with self.operation(...)` has succeeded",
                    subject=load.name,
                )


def count_judged_operations(loads: Sequence[RunningLoad]) -> dict[str, int]:
    """Return how many successful operations the model of each user's load has to explain, by the name of the load."""
    counts = {load.name: load.count_judged_operations() for load in loads if isinstance(load, CustomRequests)}
    return {name: count for name, count in counts.items() if count is not None}


def warn_of_missing_facts(loads: Sequence[RunningLoad]) -> Iterator[Diagnostic]:
    """After a batched run, yield a warning for each kind of fact that a controller has followed in vain."""
    for load in loads:
        for kind in getattr(load, "missing_facts", ()):
            yield create_warning(
                "facts-missing",
                f"a controller follows {kind}, but the run had no such fact. The batched models emit fewer kinds of "
                "facts: check a small copy of the scenario with the explicit models",
                subject=kind,
            )


def _create_running_load(load: Any, name: str, kinds: Sequence[LoadKind]) -> RunningLoad:
    if isinstance(load, CustomLoad):
        return RunningController(load, name) if isinstance(load, Controller) else CustomRequests(load, name)
    kind = find_load_kind(load, kinds)
    if kind is not None:
        made: RunningLoad = resolve_reference(kind.run)(load, name)
        return made
    missing = [method for method in ("setup", "start", "check") if not callable(getattr(load, method, None))]
    if missing:
        raise ScenarioError(
            f"load {name!r} ({type(load).__name__}) lacks {', '.join(missing)}: a load of your own is a class with "
            "setup(context), start() and check()"
        )
    own: RunningLoad = load
    return own
