"""Finds the crowds of a finished run, and the trigger from which the recovery of goodput is measured."""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.workloads.custom import is_controller
from feitian_sim.workloads.facts import Crowd, Trigger
from feitian_sim.workloads.paced_config import PacedLoad, ShapedLoad


def list_crowds(loads: Sequence[Any], duration_ns: int) -> Iterator[Crowd]:
    """Yield a fact for each crowd that met its load before the end of the run."""
    for name, load in zip(load_names(loads), loads, strict=True):
        for crowd in load.crowds if isinstance(load, ShapedLoad) else ():
            start_ns = max(crowd.at, load.start)
            end_ns = crowd.end_ns if load.stop is None else min(crowd.end_ns, load.stop)
            if start_ns < min(end_ns, duration_ns):
                yield Crowd(name, crowd.factor, start_ns, end_ns)


def trigger_facts(loads: Sequence[Any], tables: Tables) -> list[Trigger]:
    """Return a fact for each load; none if the run had no fault and no surge, or ended before the last surge did."""
    duration_ns = round(tables.duration_s * SECOND)
    faults_s = (tables.read_column(kind, "time_s") for kind in ("faults.started", "faults.ended"))
    times_ns = [round(time_s * SECOND) for times_s in faults_s for time_s in (*times_s[:1], *times_s[-1:])]
    named = {name: load for name, load in zip(load_names(loads), loads, strict=True) if not is_controller(load)}
    loads = list(named.values())
    for load in loads:
        for from_ns, until_ns in _list_surges(load):
            times_ns += (from_ns, until_ns) if 0 < from_ns < duration_ns else ()
        stop_ns = getattr(load, "stop", None)
        # A short extra load: it starts while another runs, and stops before it.
        if stop_ns is not None and stop_ns < duration_ns and any(_surrounds(other, load) for other in loads):
            times_ns += (load.start, stop_ns)
    if not times_ns or max(times_ns) >= duration_ns:
        return []
    from_ns, warmup_ns = min(times_ns), round(tables.warmup_s * SECOND)
    return [
        Trigger(name, _is_closed(load), warmup_ns if warmup_ns < from_ns else 0, from_ns, max(times_ns))
        for name, load in named.items()
    ]


def _list_surges(load: object) -> Iterator[tuple[int, int]]:
    """Yield the start and end of each crowd, and of each stage that raises the rate if a later one lowers it."""
    if not isinstance(load, ShapedLoad):
        return
    yield from ((crowd.at, crowd.end_ns) for crowd in load.crowds)
    rose_ns = None
    for (previous, factor), stage in zip(
        pairwise([1.0, *(stage.factor for stage in load.stages)]), load.stages, strict=True
    ):
        if factor > previous and rose_ns is None and stage.at > load.start:
            rose_ns = stage.at
        elif factor < previous and rose_ns is not None:
            yield rose_ns, stage.at + stage.rise


def _surrounds(load: Any, extra: Any) -> bool:
    stop_ns = getattr(load, "stop", None)
    return getattr(load, "start", 0) < getattr(extra, "start", 0) and (stop_ns is None or stop_ns > extra.stop)


def _is_closed(load: object) -> bool:
    clients = load.count_clients(1) if isinstance(load, PacedLoad) else getattr(load, "clients", None)
    return clients is not None and getattr(load, "arrival", None) is None
