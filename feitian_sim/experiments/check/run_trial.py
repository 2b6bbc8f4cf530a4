"""Runs one trial with all invariants on and reports the first violation; an unhandled error is a violation, too."""

import gc
import traceback
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from time import process_time
from typing import Any

from feitian_sim.checking.invariant import LINEARIZABILITY, InvariantViolated
from feitian_sim.experiments.check.cost_limits import measure_limits
from feitian_sim.experiments.check.coverage import Behaviours, Item, Tally
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import InvariantError, ScenarioError
from feitian_sim.scenario.platform.loads import count_judged_operations
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.plugins.loader import blame_user_code

#: The invariant that an error in the platform's code violates.
UNHANDLED = "G5"
#: Trials between two full garbage collections, which find hardly anything among old objects.
_CHECK_ALL_EVERY = 200
#: The invariant that inconsistent totals violate.
BOOKS = "G6"
#: The invariants of ``check.limits``.
_WASTE = ("G9", "RG5")


@dataclass(frozen=True, slots=True)
class Finding:
    """Result of one seed; ``invariant`` is empty when every invariant held."""

    seed: int
    invariant: str = ""
    name: str = ""
    claim: str = ""
    text: str = ""
    time_ns: int = 0
    digest: str = ""
    evaluated: dict[str, int] = field(default_factory=dict)
    excused: dict[str, int] = field(default_factory=dict)
    probes: dict[str, int] = field(default_factory=dict)
    events: int = 0
    cpu_s: float = 0.0
    #: How often each fault, message, error code and invariant was exercised; empty unless requested.
    exercised: dict[Item, int] = field(default_factory=dict)
    #: When each behaviour first occurred, in ns (see :class:`.coverage.Behaviours`); empty unless requested.
    behaviours: dict[tuple[str, ...], int] = field(default_factory=dict)
    #: The limits of cost, if the finding is that one was exceeded.
    limits: Mapping[str, int] | None = None

    @property
    def failed(self) -> bool:
        """Whether an invariant was violated."""
        return bool(self.invariant)

    @property
    def label(self) -> str:
        """The id of the violated invariant, with its name if it has one."""
        return f"{self.invariant} ({self.name})" if self.name else self.invariant


def evaluate_trial(
    generator: TrialGenerator, trial: Trial, recorder: Any = None, *, coverage: bool = False, behaviours: bool = False
) -> Finding:
    """Run a trial. ``recorder(sim)`` may subscribe to more facts.

    ``coverage``: count what the trial exercises. ``behaviours``: collect its behaviours.

    The trial is held to ``generator.limits``, if they are measured. Its own settings can cost more than the scenario's,
    so an excess is a finding only if it also exceeds the limits from the trial's own run without faults.
    """
    run = partial(_run_and_collect, generator, recorder=recorder, coverage=coverage, behaviours=behaviours)
    if generator.limits is None or trial.limits is not None:
        return run(trial)
    written = dict[str, int](generator.check.limits.items())
    limits = {**generator.limits, **written}
    if (finding := run(replace(trial, limits=limits))).invariant not in _WASTE:
        return finding
    own = measure_limits(generator, trial)
    raised = {gauge: max(limit, own.get(gauge, 0)) for gauge, limit in limits.items()} | written
    if raised != limits:
        finding = run(replace(trial, limits=raised))
    return replace(finding, limits=raised) if finding.invariant in _WASTE else finding


def _run_and_collect(generator: TrialGenerator, trial: Trial, recorder: Any, coverage: bool, behaviours: bool) -> Finding:
    # A run is too short for garbage collection to be worth it. It is collected right after, while it is in the cache.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        return _simulate_and_judge(generator, trial, recorder, coverage, Behaviours() if behaviours else None)
    finally:
        generator.evaluated += 1
        gc.collect(2 if not generator.evaluated % _CHECK_ALL_EVERY else 0)
        if was_collecting:
            gc.enable()


def _simulate_and_judge(
    generator: TrialGenerator, trial: Trial, recorder: Any, coverage: bool, seen: Behaviours | None
) -> Finding:
    started_s = process_time()
    platform: Platform | None = None
    wrong: dict[str, Any] = {}
    own = tuple(part.own for part in generator.loaded.policies)
    tally = Tally(generator.loaded.scenario, generator.fault_kinds) if coverage else None
    try:
        platform = Platform(
            generator.build_scenario(trial), 0, tables=False, subscribe=tally.subscribe if tally else None
        )
        if seen is not None:
            platform.sim.facts.observe(seen.create_subscriber)
        if recorder is not None:
            recorder(platform.sim)
        platform.simulate()
    except InvariantViolated as error:
        wrong = asdict(error.violation)
    except ScenarioError as error:
        raise blame_user_code(error, own) or error from None
    except InvariantError as error:
        wrong = {"invariant": BOOKS, "claim": "the books balance", "text": str(error)}
    except Exception as error:
        wrong = {
            "invariant": UNHANDLED,
            "claim": "no error is left unhandled",
            "text": str(blame_user_code(error, own) or _place_of(error)),
        }
    if platform is None:
        return Finding(trial.seed, **wrong, cpu_s=process_time() - started_s)
    sim, checker = platform.sim, platform.checker
    assert checker is not None
    if wrong and not wrong.get("time_ns"):
        wrong["time_ns"] = sim.now
    judged = {f"{LINEARIZABILITY} ({load})": count for load, count in count_judged_operations(platform.loads).items()}
    finding = Finding(
        trial.seed,
        **wrong,
        digest=sim.facts.digest(),
        evaluated=checker.count_evaluations(generator.fault_kinds) | judged,
        excused=checker.excused,
        probes=dict(checker.probed),
        events=sim.event_count,
        cpu_s=process_time() - started_s,
        exercised=tally.with_invariants(checker.applicable) if tally else {},
        behaviours=seen.with_probes(checker.probed) if seen else {},
    )
    if recorder is None:
        platform.dissolve()
    return finding


def _place_of(error: BaseException) -> str:
    """Format an error with the file and line in this package where it was raised."""
    # The error of a SimPy process is raised again, as a copy, by the event loop.
    while type(error.__cause__) is type(error) and error.__cause__ is not None:
        error = error.__cause__
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if "feitian_sim" in frame.filename]
    where = frames[-1] if frames else traceback.extract_tb(error.__traceback__)[-1]
    file = where.filename[where.filename.rfind("feitian_sim") :]
    return f"{type(error).__name__}: {error} at {file}:{where.lineno} in {where.name}"
