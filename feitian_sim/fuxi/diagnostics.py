"""What the reader of a run must know about Fuxi, in either model."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.fuxi.limitations import LIMITATIONS
from feitian_sim.fuxi.metrics import list_warnings
from feitian_sim.fuxi.service.metrics import find_degraded
from feitian_sim.fuxi.stalls import stalled
from feitian_sim.kernel.diagnostic import Diagnostic
from feitian_sim.runtime.health import diagnose_stalls
from feitian_sim.runtime.limitations import diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield degraded services, stalled work, what the run has left out, and limitations."""
    yield from find_degraded(run.tables)
    yield from diagnose_stalls(run, stalled(run.tables))
    yield from list_warnings(run.tables)
    yield from diagnose_limitations(run, LIMITATIONS)
