"""Samples of how full a cell is look only at machines that have changed: the same counts as when all are looked at."""

from __future__ import annotations

from pathlib import Path

import pytest

from feitian_sim.fuxi.observer.sampling import Sampling
from feitian_sim.scenario import load
from feitian_sim.scenario.wiring import build


@pytest.mark.slow
def test_machines_that_are_left_out_of_a_sample_have_not_changed(scenarios: Path):
    platform = build(load(scenarios / "fuxi" / "machine-loss.yaml"))
    (sampling,) = (one for probe in platform.sim.probes if isinstance(one := getattr(probe, "__self__", None), Sampling))
    seen = []

    def compare() -> None:
        units = [unit for host in sampling._hosts for app in host.table.apps.values() for unit in app.units.values()]
        used = sum(unit.vector[0] * unit.held for unit in units)
        assert sampling._resources(sampling._counts.held)[0] == used
        ending = sum(unit.vector[0] * unit.ending for unit in units if unit.number)
        assert sampling._resources(sampling._counts.ending)[0] == ending
        assert sampling._allowed()[0] == sum(unit.vector[0] * (unit.allowed + unit.returning) for unit in units)
        term = sampling._active_master.term
        counts = []
        some = dict(sampling._changed)
        for looked_at in (dict.fromkeys(range(len(sampling._hosts))), some):
            sampling._changed.clear()
            sampling._changed.update(looked_at)
            counts.append(term and sampling._granted(term))
        assert counts[0] == counts[1]
        seen.append((len(some), used))

    platform.sim.probes.append(compare)
    platform.run()
    assert any(used and looked_at < len(sampling._hosts) / 2 for looked_at, used in seen)
