"""Runs a case through the command's entry point, in this process, and evaluates the oracles."""

import gc
import io
import json
import re
import signal
import tempfile
import traceback
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from pathlib import Path
from time import process_time
from types import FrameType
from typing import Any
from unittest.mock import patch

from feitian_sim.cli import error_handler
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.runs import task
from feitian_sim.kernel import InvariantError, ScenarioError, Simulation
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.pangu.risk.cycles import _Sampler
from feitian_sim.scenario import build, load
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.wiring import Platform, RunResult
from tests.support.metric_rules import caused_by, violations
from tests.tools.fuzz.cases import DATA, Case

#: A run ends after this many events and is evaluated as far as it came.
EVENT_CAP = 15_000
#: This many events at one instant are a hang. It is the limit of invariant G8.
STALL_EVENTS = 200_000
#: Code that takes this many CPU seconds without completing a slice of events or cycles, or advancing the clock of
#: batched copies, is reported as stuck.
STUCK_CPU_S = 6
#: A case that still advances after this many CPU seconds is abandoned without a finding.
CASE_CPU_S = 8
_SLICE_EVENTS = 500
_TICK_S = 0.5


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of a case. ``status``: accepted, rejected, abandoned or finding; ``cause`` groups findings."""

    status: str
    cause: str = ""
    detail: str = ""
    #: Whether a run was ended at the event cap.
    capped: bool = False


class _Finding(BaseException):
    """Ends a command at once; no handler of the command catches it. Its arguments are the cause and the detail."""


class _AbandonedError(BaseException):
    """Ends a command that advances, but too slowly to be evaluated."""


def evaluate(case: Case) -> Verdict:
    """Run the case and apply all oracles. Must be called in the main thread."""
    monitor, output = _Monitor(), io.StringIO()
    with tempfile.TemporaryDirectory() as folder, redirect_stdout(output), redirect_stderr(output):
        file, results = Path(folder, "fuzz.yaml"), Path(folder, "results")
        file.write_text(json.dumps(case.scenario, indent=1), encoding="utf-8")
        more = ("-o", str(results), "-q")
        try:
            with monitor.installed():
                code = invoke([case.command, str(file), *case.arguments, "--data", str(DATA), *more])
                if code == ExitCode.DONE and case.command == "run":
                    monitor.replay(next(results.glob("*/scenario.resolved.yaml")))
        except _AbandonedError:
            return Verdict("abandoned")
        except _Finding as finding:
            if finding.args[0].startswith(("no progress in pangu/", "MemoryError")) and _has_many_chunks(file):
                return Verdict("abandoned")
            return Verdict("finding", finding.args[0], finding.args[1].replace(f"{folder}/", ""))
    text = output.getvalue().replace(f"{folder}/", "")
    if code == ExitCode.DONE:
        return Verdict("accepted", capped=monitor.capped)
    # Exit code 4 is a clear rejection of some variants. Only `compare` also uses it for runs that crash.
    is_partly_rejected = code == ExitCode.SOME_FAILED and (case.command != "compare" or monitor.has_rejected_run)
    if code == ExitCode.REJECTED or is_partly_rejected:
        return Verdict("rejected", detail=text[:400])
    return Verdict("finding", f"exit code {int(code)} of {case.command}", text[-1500:])


def _has_many_chunks(file: Path) -> bool:
    """Placing or checking such a dataset is finite work, but takes longer than the fuzzer waits for an event."""
    try:
        pangu = load(file, data=[DATA]).scenario.pangu
    except MemoryError, ScenarioError:
        # A scenario that cannot be loaded had to be rejected, so the finding stands.
        return False
    return pangu is not None and estimate_chunk_count(pangu) > 200_000


class _Monitor:
    """Observes one command through wrappers around the event loop, the run and the error handlers."""

    def __init__(self) -> None:
        self.capped = self.has_rejected_run = False
        self._digests: list[str] = []
        self._progress_s = process_time()
        self._deadline_s = self._progress_s + CASE_CPU_S
        self._collecting_since_s: float | None = None
        #: The scheduler of batched copies that is running, and its clock at the last check.
        self._scheduler: Scheduler | None = None
        self._copy_clock_ns = 0

    @contextmanager
    def installed(self) -> Iterator[None]:
        process, run, explained = Simulation._run_events, Platform.run, error_handler.explain_error
        run_once = task.run_once  # type: ignore[attr-defined]
        sample = _Sampler.run
        run_copies = Scheduler._run

        def capped_process(sim: Simulation, count: int) -> None:
            if count >= 0:
                return process(sim, count)
            at_instant = 0
            while True:
                events, now = sim.event_count, sim.now
                self._progress_s = process_time()
                if events > EVENT_CAP and not sim.ended_because:
                    self.capped = True
                    sim.end("the fuzzer's event cap was reached")
                process(sim, _SLICE_EVENTS)
                if sim.event_count - events < _SLICE_EVENTS:
                    return None
                if sim.now > now and process_time() > self._deadline_s:
                    raise _AbandonedError
                at_instant = at_instant + _SLICE_EVENTS if sim.now == now else 0
                if at_instant >= STALL_EVENTS:
                    raise _Finding(f"time stands still in {_next_callback(sim)}", f"{at_instant} events at {now} ns")

        def capped_sample(sampler: _Sampler, count: int) -> Any:
            # Failure biasing has no events; it advances in batches of cycles.
            self._progress_s = process_time()
            if self._progress_s > self._deadline_s:
                raise _AbandonedError
            return sample(sampler, count)

        def watched_run_copies(scheduler: Scheduler) -> None:
            self._scheduler = scheduler
            try:
                run_copies(scheduler)
            finally:
                # A finished run dissolves its scheduler.
                self._scheduler = None

        def checked_run(platform: Platform, **options: Any) -> RunResult:
            result = run(platform, **options)
            self._digests.append(result.digest)
            scenario = platform._loaded.scenario
            # Overload and absurd settings may cause failures, but never losses.
            found = violations(
                build_metric_table(scenario.measured, scenario.known_load_kinds),
                result.metrics,
                (*caused_by(scenario), "failure"),
            )
            if found:
                raise _Finding(f"metric {found[0].metric}", "\n".join(map(str, found)))
            return result

        def checked_run_once(*arguments: Any, **options: Any) -> Any:
            try:
                return run_once(*arguments, **options)
            except ScenarioError:
                self.has_rejected_run = True
                raise
            except Exception as error:
                raise _finding(error) from None

        def checked_explained(error: Exception) -> ExitCode:
            if isinstance(error, MemoryError) or (code := explained(error)) != ExitCode.REJECTED:
                raise _finding(error)
            return code

        with ExitStack() as stack:
            stack.enter_context(patch.object(Simulation, "_run_events", capped_process))
            stack.enter_context(patch.object(_Sampler, "run", capped_sample))
            stack.enter_context(patch.object(Scheduler, "_run", watched_run_copies))
            stack.enter_context(patch.object(Platform, "run", checked_run))
            stack.enter_context(patch.object(task, "run_once", checked_run_once))
            stack.enter_context(patch.object(error_handler, "explain_error", checked_explained))
            gc.callbacks.append(self._exclude_collection)
            stack.callback(gc.callbacks.remove, self._exclude_collection)
            stack.callback(signal.signal, signal.SIGPROF, signal.signal(signal.SIGPROF, self._check_progress))
            stack.callback(signal.setitimer, signal.ITIMER_PROF, 0)
            signal.setitimer(signal.ITIMER_PROF, _TICK_S, _TICK_S)
            yield

    def replay(self, resolved: Path) -> None:
        """The stored scenario must load and give the digest of the first run."""
        try:
            digest = build(load(resolved, data=[DATA])).run().digest
        except ScenarioError as error:
            key = re.sub(r"\d+", "N", str(error).splitlines()[0].partition(": ")[2])[:60]
            raise _Finding(f"the resolved file is rejected: {key}", str(error)) from None
        except Exception as error:
            raise _finding(error) from None
        if digest != self._digests[0]:
            raise _Finding("the resolved file gives another digest", f"{digest} instead of {self._digests[0]}")

    def _exclude_collection(self, phase: str, _: object) -> None:
        """Stop the clock during garbage collection, whose time depends on what ran earlier in this process."""
        if phase == "start":
            self._collecting_since_s = process_time()
        elif self._collecting_since_s is not None:
            spent_s = process_time() - self._collecting_since_s
            self._progress_s += spent_s
            self._deadline_s += spent_s
            self._collecting_since_s = None

    def _check_progress(self, _: int, frame: FrameType | None) -> None:
        if self._collecting_since_s is not None:
            return
        frames = traceback.StackSummary.extract(traceback.walk_stack(frame), lookup_lines=False)[::-1]
        # Importing, compiling and drawing take long whatever the scenario is.
        if any(re.search(r"importlib\._boot|/numba/|/matplotlib/", entry.filename) for entry in frames):
            self._progress_s = process_time()
            self._deadline_s += _TICK_S
        elif self._scheduler is not None and self._scheduler.clock_ns != self._copy_clock_ns:
            # One event can make all copies of a repair, which is slow until their loop is compiled.
            self._copy_clock_ns = self._scheduler.clock_ns
            self._progress_s = process_time()
        elif process_time() - self._progress_s > STUCK_CPU_S:
            ours = [entry for entry in frames if "/feitian_sim/" in entry.filename]
            # The innermost frame varies between samples; the innermost outside the kernel and the hardware seldom does.
            outer = [entry for entry in ours if not re.search("/(kernel|hardware)/", entry.filename)]
            module = _place(outer[-1]).partition(":")[0] if outer else "the fuzzer"
            raise _Finding(f"no progress in {module}", "".join(traceback.format_list(ours[-12:])))


def _finding(error: Exception) -> _Finding:
    if isinstance(error, InvariantError):
        name = re.search(r"\b[A-Z]{1,2}\d+[A-Za-z]?\b", str(error))
        return _Finding(f"invariant {name[0] if name else re.sub(r'[0-9]+', 'N', str(error))[:50]}", str(error))
    frames = traceback.extract_tb((error.__cause__ or error).__traceback__ or error.__traceback__)
    ours = [entry for entry in frames if "/feitian_sim/" in entry.filename] or frames
    detail = "".join(traceback.format_list(ours[-5:])) + f"{type(error).__name__}: {error}"
    return _Finding(f"{type(error).__name__} in {_place(ours[-1])}", detail)


def _place(entry: traceback.FrameSummary) -> str:
    return f"{entry.filename.rpartition('/feitian_sim/')[2]}:{entry.name}"


def _next_callback(sim: Simulation) -> str:
    """The module whose event is next, which identifies a loop."""
    if not sim._events.ready:
        return "an unknown module"
    callback = sim._events.ready[-1][1]
    return str(getattr(getattr(callback, "callback", callback), "__module__", "")).removeprefix("feitian_sim.")
