"""Contract tests for loads and faults. Each runs a short scenario that names the user's classes."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from feitian_sim.faults.custom import CustomFault
from feitian_sim.faults.fault_context import FaultContext
from feitian_sim.faults.timing import draw_duration_ns
from feitian_sim.kernel import SECOND, Simulation, Stream
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.scenario import build, load
from feitian_sim.scenario.plugins.custom_items import instantiate


@hold_process_lock()
def check_load(scenario: str | Path, overrides: Iterable[str] = ()) -> None:
    """Check the custom loads of a scenario file. ``overrides`` are ``key=value``, as for ``--set``.

    Each load completes a request successfully, and two runs with one seed have the same events.
    """
    tables = _run_twice(scenario, tuple(overrides))
    assert tables.count("workloads.custom_load"), "the scenario has no load whose kind is file.py:Class"
    for name in tables.read_column("workloads.custom_load", "load"):
        assert tables.count("workloads.request", load=name, ok=True), f"no request of the load {name} succeeded"


@hold_process_lock()
def check_fault(scenario: str | Path, overrides: Iterable[str] = ()) -> None:
    """Check the custom faults of a scenario file. ``overrides`` are ``key=value``, as for ``--set``.

    Each fault is injected, and two runs with one seed have the same events. After two overlapping injections have ended,
    machines and disks have their former state and speed, links have no impairment, and this remains so.
    """
    overrides = tuple(overrides)
    tables, loaded = _run_twice(scenario, overrides), load(scenario, overrides)
    faults = [fault for fault in instantiate(loaded.scenario.faults, loaded.policies) if isinstance(fault, CustomFault)]
    assert faults, "the scenario has no fault whose kind is file.py:Class"
    for fault in faults:
        targets = tables.lookup("faults.started", "kind", "target")
        assert fault.kind in targets, f"{fault.kind} was never injected: check its trigger and its target"
        platform = build(replace(loaded, scenario=loaded.scenario.model_copy(update={"faults": (), "load": ()})))
        sim, target = platform.sim, targets[fault.kind]
        context = FaultContext(sim, platform.datacenter, platform.daemons, platform.context.leaders, kuafu=platform.kuafu)

        def create_stream(entity: str, purpose: str, sim: Simulation = sim) -> Stream:
            return sim.stream("testing.fault", entity, purpose)

        before, held_ns = _measure_state(context), draw_duration_ns(fault.lasting, target, create_stream) or SECOND
        undos = [fault.inject(context, target, create_stream) for _ in range(2)]
        assert all(undo is None or callable(undo) for undo in undos), "inject must return a function, or None"
        sim.run_until(held_ns)
        for undo in filter(None, undos):
            undo()
        sim.run_until(2 * held_ns)
        changed = [name for name, state in _measure_state(context).items() if state != before[name]]
        assert None in undos or not changed, f"{fault.kind} has ended, but {changed[0]} is not as it was before"


def _measure_state(context: FaultContext) -> dict[str, object]:
    machines = (*context.datacenter.machines, *context.datacenter.client_machines)
    return {
        **{machine.name: (machine.up, machine.slow_factor) for machine in machines},
        **{disk.name: (disk.is_serving, disk.slow_factor) for machine in machines for disk in machine.disks},
        **{link: tuple(context.link_effects.list_values(link)) for link in context.places().links},
    }


def _run_twice(scenario: str | Path, overrides: tuple[str, ...]) -> Tables:
    # One import for both runs, as in a study, so that state in the module shows.
    loaded = load(scenario, overrides)
    first, second = (build(loaded, event_hash=True).run() for _ in range(2))
    assert (first.digest, first.event_digest) == (second.digest, second.event_digest), (
        "two runs with one seed differ: keep no state in the module or the class, and draw only from the given streams"
    )
    return first.tables
