"""The usage of a cell is updated from what has changed, and equals a count over all machines and applications."""

import pytest

from feitian_sim.fuxi.messages import MachineUpdates
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.scenario import build, load_text

SCENARIO = """
name: usage
duration: 60s
sample_every: 20ms
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 4}}
fuxi: {offer: 100ms, decision: 50ms, concurrent_decisions: 1, heartbeat: {every: 1s, timeout: 5s}}
load:
  - kind: fuxi-jobs
    clients: 5
    jobs: [{kind: wordcount, maps: 12, reduces: 3, time: 1s}]
faults:
  - {kind: machine-crash, at: 8s, target: {machine: r3/m1}, duration: 10s}
  - {kind: process-kill, at: 12s, target: {role: fuxi.tubo, machine: r2/m1}, restart_after: 1s}
  - {kind: process-pause, at: 16s, target: {role: fuxi.jobmaster, mode: all}, duration: 2s}
  - {kind: process-kill, at: 25s, target: {leader: fuxi.master}}
"""


def recount(cell: FuxiCell) -> tuple[int | None, int, int, int]:
    """Thousandths of cores that are wanted (None without a FuxiMaster), planned, obtained and used."""
    units = [unit for host in cell.machines for app in host.table.apps.values() for unit in app.units.values()]
    held = sum(unit.vector[0] * unit.held for unit in units)
    ending = sum(unit.vector[0] * unit.ending for unit in units if unit.number)
    term = cell.active_master.term
    if term is None or not term.core.settled:
        allowed = sum(unit.vector[0] * (unit.allowed + unit.returning) for unit in units)
        return None, allowed, max(held, allowed) - ending, held - ending
    context, scheduler = term.core.context, term.core.context.scheduler
    planned = known = granted = scheduler.sum_used()[0]
    for app in context.apps.values():
        known -= sum(app.units[unit].vector[0] * count for unit, count in app.grants.count_pending().items())
    queued = [call.message for call, _ in term._calls.values() if isinstance(call.message, MachineUpdates)]
    for host, machine in zip(cell.machines, context.machines, strict=True):
        updates = host.tubo.updates
        if updates is None or machine.standing != "up":
            continue
        freed = [(*part, False) for part in updates.list_unreported()]
        if updates.in_flight is not None and updates.in_flight.seq > machine.received:
            freed += [(part.app, part.unit, part.count, updates.in_flight in queued) for part in updates.in_flight.freed]
        for name, unit, count, is_queued in freed:
            amount = count * (scheduler.get_unit_vector(machine.index, name, unit) or (0,))[0]
            known -= amount
            planned -= amount * is_queued
    wanted = granted + sum(unit.vector[0] * unit.wanted for unit in scheduler.inspect().list_waiting())
    return wanted, planned, max(held, known) - ending, held - ending


@pytest.mark.release
def test_the_incremental_usage_equals_a_recount_under_faults():
    platform = build(load_text(SCENARIO))
    cell = platform.cell(FuxiCell)
    seen = []

    def compare() -> None:
        wanted, *others = recount(cell)
        _, kept_wanted, *kept = cell._sampling._levels[0]
        assert kept == others, f"at {platform.sim.now} ns"
        assert wanted in (None, kept_wanted)
        seen.append((wanted, *others))

    # Before the cell's own sample, which would hide a missed update.
    platform.sim.probes.insert(0, compare)
    platform.run()
    assert any(wanted is None for wanted, *_ in seen)
    assert any(wanted and wanted > planned > obtained for wanted, planned, obtained, _ in seen)
