"""Double run: runs one scenario and seed twice in this process and once in another, and compares the runs.

Neither comparison alone is enough. State left behind in a module shows only in a second run in the same process. The
iteration order of a set of texts differs only between processes with different hash seeds. Addresses, clocks and global
random numbers differ in both. Each run keeps its whole event trace, and these traces are compared, because a
nondeterministic difference may never happen again. After a difference within one process the other process is not
started.
"""

import json
import os
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass, replace
from importlib import import_module
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from feitian_sim.experiments.replay.divergence import (
    Divergence,
    FactDivergence,
    find_divergence_window,
    find_fact_divergence,
    format_divergence,
    format_fact,
    locate_divergence,
)
from feitian_sim.experiments.results.confinement import write_file, write_files
from feitian_sim.experiments.results.event_files import StoredEvents
from feitian_sim.experiments.results.stored_scenario import read_plugin_files
from feitian_sim.experiments.runs.same_code import build_child_environment
from feitian_sim.kernel import EventRecorder, FeitianError
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import Platform, build

SAME_PROCESS = "twice in one process"
_PROBE = "tests.tools.determinism.double_run_probe"

#: A function that prepares a platform before it runs.
Prepare = Callable[[Platform], object]


@dataclass(frozen=True, slots=True)
class DoubleRun:
    """Result. ``where`` says which of the two comparisons failed; empty when all runs are equal."""

    where: str
    #: Digests of the canonical facts, and of the events, of each run.
    digests: tuple[str, ...]
    event_digests: tuple[str, ...]
    divergence: Divergence | None = None
    fact: FactDivergence | None = None

    @property
    def equal(self) -> bool:
        """Whether all runs were equal, event by event."""
        return not self.where

    def words(self) -> list[str]:
        """The result as a few lines of text."""
        if self.equal:
            return [f"the same in {len(self.digests)} runs: {self.digests[0]}"]
        lines = [f"not deterministic: {self.where}, the same scenario and seed gave another run"]
        if self.divergence is not None:
            lines += format_divergence(self.divergence, ("the first run", "the other"))
        if self.fact is not None:
            lines.append(f"first fact in the first run  {format_fact(self.fact.first)}")
            lines.append(f"first fact in the other      {format_fact(self.fact.second)}")
        return lines


def double_run(loaded: Loaded, run: int = 0, *, seed: int | None = None, prepare: str = "") -> DoubleRun:
    """Run number ``run`` of a scenario three times, in two processes, and compare digests and events.

    ``seed`` replaces the scenario's. ``prepare`` is ``module:function``, called with the platform in each process
    before it runs. Raises what the run raises; DoubleRunError when the other process fails.
    """
    if seed is not None:
        loaded = replace(loaded, scenario=loaded.scenario.model_copy(update={"seed": seed}))
    # The recorder keeps its simulation alive, so that the second run cannot get the same memory addresses.
    first, digest = recorded(loaded, run, prepare)
    second, again = recorded(loaded, run, prepare)
    digests: tuple[str, ...] = (digest, again)
    events: tuple[str, ...] = (first.digest, second.digest)
    if digest != again or first.digest != second.digest:
        return _parted(SAME_PROCESS, digests, events, first, second)
    with TemporaryDirectory(prefix="feitian-double-run-") as folder:
        hash_seed = "1" if os.environ.get("PYTHONHASHSEED") != "1" else "2"
        reported = _elsewhere(loaded, run, prepare, Path(folder), hash_seed, first.digest)
        digests, events = (*digests, reported["digest"]), (*events, reported["event_digest"])
        if reported["digest"] == digest and reported["event_digest"] == first.digest:
            return DoubleRun("", digests, events)
        where = f"in another process with PYTHONHASHSEED={hash_seed}"
        return _parted(where, digests, events, first, StoredEvents(Path(folder)))


def recorded(loaded: Loaded, run: int, prepare: str = "") -> tuple[EventRecorder, str]:
    """Run with its whole event trace, and its digest."""
    recorder = EventRecorder(end=None)
    platform = build(loaded, run, recorder=recorder)
    if prepare:
        _named(prepare)(platform)
    digest = platform.run().digest
    recorder.finish()
    return recorder, digest


def _named(prepare: str) -> Prepare:
    module, _, name = prepare.partition(":")
    function: Prepare = getattr(import_module(module), name)
    return function


def _elsewhere(loaded: Loaded, run: int, prepare: str, folder: Path, hash_seed: str, expected: str) -> dict[str, Any]:
    """Repeat a run in another process, which writes its event trace into ``folder`` if its digest is unexpected."""
    scenario = write_file(folder, "scenario.resolved.yaml", loaded.format_resolved_yaml())
    write_files(folder, read_plugin_files(loaded.policies))
    data = [str(path.absolute()) for path in (loaded.base_dir, *loaded.data_dirs)]
    task = {
        "scenario": str(scenario), "run": run, "seed": loaded.scenario.seed, "data": data,
        "prepare": prepare, "folder": str(folder), "expected": expected,
    }  # fmt: skip
    done = subprocess.run(
        [sys.executable, "-m", _PROBE],
        input=json.dumps(task),
        env={**build_child_environment(), "PYTHONHASHSEED": hash_seed},
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        last = (done.stderr.strip().splitlines() or ["no message"])[-1]
        raise DoubleRunError(f"the run in another process failed, unlike the run in this one: {last}")
    reported: dict[str, Any] = json.loads(done.stdout.splitlines()[-1])
    return reported


class DoubleRunError(FeitianError):
    """The other process ended without a result."""


def _parted(
    where: str,
    digests: tuple[str, ...],
    events: tuple[str, ...],
    first: EventRecorder,
    second: EventRecorder | StoredEvents,
) -> DoubleRun:
    window = find_divergence_window(first.checkpoints, second.checkpoints)
    divergence = None
    if window is not None:
        start = max(0, window.first - 1)
        theirs = (
            second.read_lines(start, window.end) if isinstance(second, StoredEvents) else _part(second, start, window.end)
        )
        divergence = locate_divergence(window, (_part(first, start, window.end), theirs), (first.facts, second.facts))
    return DoubleRun(where, digests, events, divergence, find_fact_divergence(first.facts, second.facts))


def _part(recorder: EventRecorder, first: int, end: int) -> Any:
    return islice(recorder.list_lines(), first, end)
