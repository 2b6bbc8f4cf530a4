"""Rollouts with manual approval: ``feitian dayu apply``, ``status``, ``rollback`` and ``serve``.

A run ends at the first gate for which the scenario has no answer. The rollout folder stores the original scenario, the
answers so far, and the operator's later commands. With one more answer the run is replayed from the start and continues
to the next gate. So a rollout can be left and resumed, and its last run has the same digest as a run given all answers in
advance.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any, Literal, Self

from pydantic import BaseModel, ConfigDict, NonNegativeInt, StringConstraints, ValidationError, model_validator

from feitian_sim.dayu.config import Answer, DayuConfig
from feitian_sim.dayu.plan import Batch
from feitian_sim.experiments.results.confinement import check_tree, join_child, write_file
from feitian_sim.experiments.results.lock import FolderLock
from feitian_sim.experiments.results.ownership import discard_results
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.rollout_history import (
    OpenGate,
    RolloutHistory,
    count_evaluated_gates,
    list_rollouts,
    open_gate,
)
from feitian_sim.experiments.results.store import probe, wrap_os_errors
from feitian_sim.experiments.runs.progress import Listener
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Execution, Render, StudyResult
from feitian_sim.experiments.studies.run import Experiment, Run, raise_violation
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.kernel import SECOND, EnvironmentFailure, ScenarioError
from feitian_sim.kernel.shell import format_command
from feitian_sim.kernel.units import format_duration, format_duration_past
from feitian_sim.runtime.lint import format_key_path
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.resolved import dump_data
from feitian_sim.scenario.rollouts import plan_rollouts

_STATE_FILE = "rollout.json"
#: A setting that :func:`_with_command` writes. The folder may be foreign, and any other key could name code or files.
_Override = Annotated[str, StringConstraints(pattern=r"^(dayu\.commands\[[0-9]+\]|duration|sample_every)=")]


class RolloutState(BaseModel):
    """The saved state of an operator-driven rollout, stored in the rollout folder."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    schema_version: Literal[1] = 1
    #: The scenario as it was given, and its hash.
    scenario: dict[str, Any]
    config_hash: str
    #: Whether each gate needs manual approval.
    manual_approval: bool
    #: The answers at gates.
    answers: tuple[Answer, ...] = ()
    #: The answers while no gate was open, each with the number of answers at gates before it.
    answers_between_gates: tuple[tuple[NonNegativeInt, Answer], ...] = ()
    #: The operator's commands after the end of the run, as settings of the scenario.
    overrides: tuple[_Override, ...] = ()
    rollouts: tuple[RolloutHistory, ...] = ()
    gate: OpenGate | None = None
    #: The folder of its results in this one, and the digest.
    results: str = ""
    digest: str = ""

    @model_validator(mode="after")
    def _check_consistent(self) -> Self:
        if not isinstance(self.scenario.get("name"), str):
            raise ValueError("its scenario has no name")
        DayuConfig.model_validate(self.scenario.get("dayu"))
        if self.gate is not None and not self.rollouts:
            raise ValueError("it has an open gate, but no rollout")
        return self

    @property
    def all_answers(self) -> list[Answer]:
        """Every answer of the operator, in order."""
        answers = list(self.answers)
        for place, answer in reversed(self.answers_between_gates):
            answers.insert(place, answer)
        return answers

    @property
    def is_steered(self) -> bool:
        """Whether a fresh run would lose state: operator answers, operator commands or a pending approval."""
        return bool(self.answers or self.overrides or self.gate)

    @property
    def last_accepted(self) -> RolloutHistory | None:
        """The last rollout that Dayu did not reject."""
        return next((rollout for rollout in reversed(self.rollouts) if rollout.outcome != "rejected"), None)

    @property
    def is_paused(self) -> bool:
        """Whether the run ended while a rollout was paused."""
        return any(rollout.outcome == "paused" for rollout in self.rollouts)


@dataclass(frozen=True, slots=True)
class Source:
    """The inputs and output of a rollout: scenario file, overrides, trace folder and results folder."""

    file: Path
    overrides: tuple[str, ...] = ()
    data: tuple[Path, ...] = ()
    output: Path = Path("results")

    def load(self, more: Sequence[str] = (), runs: int | None = None) -> Loaded:
        """Read the scenario. Raises ScenarioError if it is wrong, or has nothing to roll out."""
        loaded = load(self.file, (*self.overrides, *more), runs=runs, data=self.data)
        config = loaded.scenario.dayu
        if config is None or not (config.commands or config.bare):
            raise ScenarioError(f"{self.file}: there is nothing to roll out: add dayu.commands")
        return loaded

    def format_command(self, subcommand: str, *options: object) -> str:
        """Return the shell command of ``feitian dayu`` that continues this rollout."""
        given: list[object] = ["-o", self.output] if self.output != Path("results") else []
        given += [word for setting in self.overrides for word in ("--set", setting)]
        given += [word for folder in self.data for word in ("--data", folder)]
        return format_command("feitian", "dayu", subcommand, self.file, *given, *options)


@dataclass(frozen=True, slots=True)
class RolloutResult:
    """A rollout's current state. ``experiment`` is the run that just finished, or None if nothing ran."""

    folder: Path
    kept: RolloutState
    experiment: StudyResult[Experiment] | None = None
    #: Answers for which there was no gate.
    unused: int = 0

    @property
    def results_folder(self) -> Path:
        """The results of the last run, which has every answer."""
        return join_child(self.folder, self.kept.results)

    def describe_results(self) -> str:
        """Return the results folder, and a remark if the rollout waits, so that they are not final."""
        remark = " (up to the open gate)" if self.kept.gate else " (while paused)" if self.kept.is_paused else ""
        return f"{self.results_folder}{remark}"


def load_rollout(source: Source) -> RolloutResult:
    """Load a rollout's saved state without simulating. ``source.file`` is a scenario or a rollout folder."""
    if source.file.is_dir():
        return RolloutResult(source.file, _read(check_tree(source.file)))
    loaded = source.load()
    folder = _locate_folder(source, loaded)
    kept = _read(folder)
    _check_same(folder, kept, loaded)
    return RolloutResult(folder, kept)


def apply(
    source: Source,
    answers: Sequence[Answer],
    render: Render | None,
    listener: Listener | None,
    *,
    request: bool,
    seen: str | None = None,
) -> RolloutResult:
    """Run the scenario with its rollouts; with ``request``, stop at the first approval gate without an answer.

    ``answers`` are appended to the answers saved in the folder. Nothing is simulated if a gate is waiting and there is no
    new answer. ``seen`` is the digest of the run that the operator was shown; the answers are rejected if the rollout has
    advanced since.
    """
    loaded = source.load()
    folder = _locate_folder(source, loaded)
    with _lock_folder(folder):
        kept = _read(folder) if (folder / _STATE_FILE).exists() else None
        if seen is not None and (kept is None or kept.digest != seen):
            raise EnvironmentFailure(
                f"{folder} has changed since you saw it, and your answer was not used: check its status again"
            )
        if kept is None or not (kept.is_steered or (kept.is_paused and answers)):
            kept = _create_state(loaded, request)
        elif kept.gate is None and answers:
            _check_same(folder, kept, loaded)
            kept, answers = _with_command(source, kept, answers[0]), answers[1:]
        else:
            _check_same(folder, kept, loaded)
            if kept.gate is not None and not request:
                raise EnvironmentFailure(f"a gate is open: continue with --step, or remove {folder} to start over")
            if kept.gate is not None and not answers:
                return RolloutResult(folder, kept)
        return _run(source, folder, _with_answers(kept, answers), render, listener)


def resume_or_start(source: Source, render: Render | None, listener: Listener | None) -> RolloutResult:
    """Return the saved state of a rollout in progress, or start a new rollout and run it to its first gate."""
    folder = _locate_folder(source, source.load())
    if (folder / _STATE_FILE).exists() and ((kept := _read(folder)).is_steered or kept.is_paused):
        return load_rollout(source)
    return apply(source, (), render, listener, request=True)


def list_answers(kept: RolloutState) -> dict[Answer, str]:
    """Return the operator's current choices, each mapped to why it is blocked, or to "" if it is allowed."""
    last = kept.last_accepted
    if last is None:
        return {}
    back = _explain_no_rollback(kept, last)
    if kept.gate is not None:
        return {"go": "", "pause": "", "rollback": back, "stop": ""}
    if last.outcome == "paused":
        return {"go": "", "rollback": back, "stop": ""}
    is_reversible = last.outcome == "in progress" or (last.outcome == "done" and bool(last.versions))
    return {"rollback": back} if is_reversible and kept.is_steered else {}


def list_last_planned_batches(source: Source, kept: RolloutState) -> tuple[Batch, ...]:
    """Return the planned batches of the last rollout, or an empty tuple if there was no rollout."""
    scenario = source.load(kept.overrides).scenario
    assert scenario.dayu is not None, "the scenario has rollouts"
    if not kept.rollouts:
        return ()
    last = kept.rollouts[-1]
    before = [
        rollout for rollout in plan_rollouts(scenario, scenario.dayu).rollouts if rollout.at_ns <= last.started_s * SECOND
    ]
    alike = [rollout for rollout in before if not last.versions or dict(rollout.versions) == last.versions]
    return alike[-1].batches if alike else ()


def roll_back(source: Source, render: Render | None, listener: Listener | None) -> RolloutResult:
    """Roll back at the pending approval gate; if there is none, extend the run with a rollback command."""
    folder, kept = (found := load_rollout(source)).folder, found.kept
    if source.file.is_dir():
        raise EnvironmentFailure(f"{source.file} is a folder: name the scenario's file, which is run again")
    with _lock_folder(folder):
        if kept.gate is not None:
            kept = _with_answers(kept, ["rollback"])
        else:
            kept = _with_command(source, kept, "rollback")
        return _run(source, folder, kept, render, listener)


def _locate_folder(source: Source, loaded: Loaded) -> Path:
    return check_tree(join_child(source.output, f"{loaded.scenario.name}.rollout"))


def _create_state(loaded: Loaded, request: bool) -> RolloutState:
    """The initial state of a new rollout."""
    config = loaded.scenario.dayu
    assert config is not None, "there is something to roll out"
    needs_approval = request or config.manual_approval
    return RolloutState(
        scenario=dump_data(loaded.scenario),
        config_hash=loaded.config_hash,
        manual_approval=needs_approval,
        answers=config.answers if needs_approval else (),
    )


def _run(
    source: Source, folder: Path, kept: RolloutState, render: Render | None, listener: Listener | None
) -> RolloutResult:
    """Replay the run with all the operator's answers and commands, and save the resulting rollout state."""
    settings = [*kept.overrides]
    if kept.manual_approval:
        settings += ["dayu.manual_approval=true", f"dayu.answers=[{', '.join(kept.answers)}]"]
    runs = 1 if kept.manual_approval else None
    overrides = (*source.overrides, *settings)
    request = StudyRequest(params=Run(), scenario=source.file, overrides=overrides, runs=runs, data=source.data)

    def draw(results: Path) -> list[Path]:
        is_open = open_gate(Results(results).tables()) is not None
        return [] if render is None or is_open else render(results)

    done = raise_violation(
        run_study(request, Execution(folder, render=None if render is None else draw, listener=listener))
    )
    tables = Results(done.directory).tables()
    used = count_evaluated_gates(tables) if kept.manual_approval else 0
    now = kept.model_copy(
        update={
            "answers": kept.answers[:used],
            "rollouts": list_rollouts(tables),
            "gate": open_gate(tables),
            "results": done.directory.name,
            "digest": done.digest,
        }
    )
    _write(folder, now)
    if kept.gate is not None and kept.results != now.results:
        # The results up to the gate that was open are in the new ones.
        discard_results(folder, kept.results)
    return RolloutResult(folder, now, done, len(kept.answers) - len(now.answers))


# The operator's answers and commands


def _with_answers(kept: RolloutState, answers: Sequence[Answer]) -> RolloutState:
    """Append operator answers. Raises EnvironmentFailure for a rollback of an irreversible release."""
    if kept.gate is not None and "rollback" in answers[:1] and (reason := _explain_no_rollback(kept, kept.rollouts[-1])):
        raise EnvironmentFailure(f"{reason}: answer go, pause or stop")
    return kept.model_copy(update={"answers": (*kept.answers, *answers)})


def _explain_no_rollback(kept: RolloutState, rollout: RolloutHistory) -> str:
    """Why a rollout cannot be rolled back; empty if it can."""
    releases = DayuConfig.model_validate(kept.scenario["dayu"]).releases
    lasting = (
        release
        for release in releases
        if not release.can_roll_back and rollout.versions.get(release.module) == release.version
    )
    return next((f"{release.module} {release.version} cannot be rolled back" for release in lasting), "")


def _with_command(source: Source, kept: RolloutState, answer: Answer) -> RolloutState:
    """Schedule an operator command at the run's end, and extend the run by its expected duration."""
    last = kept.last_accepted
    loaded = source.load(kept.overrides)
    scenario = loaded.scenario
    config = scenario.dayu
    assert config is not None, "the scenario has rollouts"
    command = f"at: {format_duration(scenario.duration)}"
    if last is not None and (last.outcome == "paused" or (last.outcome == "in progress" and answer != "go")):
        command = f"kind: {'resume' if answer == 'go' else answer}, {command}"
    elif last is not None and last.outcome == "done" and last.versions and answer == "rollback":
        before = dict.fromkeys(last.versions, config.version)
        for rollout in kept.rollouts[: kept.rollouts.index(last)]:
            if rollout.outcome == "done":
                before |= {module: version for module, version in rollout.versions.items() if module in before}
        versions = ", ".join(f"{module}: '{version}'" for module, version in before.items())
        command = f"kind: upgrade, {command}, versions: {{{versions}}}"
    else:
        state = "there was no rollout" if last is None else f"the last rollout is {last.outcome}"
        raise EnvironmentFailure(
            f"no gate is open, and {state}: there is nothing to answer with {answer}; "
            f"remove {_locate_folder(source, loaded)} to start over"
        )
    longest_ns = max([rollout.min_ns for rollout in plan_rollouts(scenario, config).rollouts])
    took_ns = round(((last.ended_s or scenario.duration / SECOND) - last.started_s) * SECOND)
    overrides = (
        f"dayu.commands[{len(config.commands)}]={{{command}}}",
        f"duration={format_duration_past(scenario.duration + max(longest_ns, took_ns) * 3 // 2)}",
        # As before, so that the run is the same up to here.
        f"sample_every={format_duration(scenario.sampling_ns)}",
    )
    between = (*kept.answers_between_gates, (len(kept.answers), answer))
    return kept.model_copy(update={"overrides": (*kept.overrides, *overrides), "answers_between_gates": between})


# The folder


@contextmanager
def _lock_folder(folder: Path) -> Iterator[None]:
    with wrap_os_errors(folder):
        probe(folder)
        lock = FolderLock(folder / ".lock")
        lock.acquire(folder)
    try:
        yield
    finally:
        lock.release()


def _read(folder: Path) -> RolloutState:
    path = join_child(folder, _STATE_FILE)
    try:
        kept = RolloutState.model_validate_json(path.read_bytes())
        join_child(folder, kept.results)
        return kept
    except EnvironmentFailure as error:
        raise EnvironmentFailure(f"{path}: results: {error}") from None
    except FileNotFoundError:
        raise EnvironmentFailure(f"{folder} has no rollout: start one with feitian dayu apply FILE") from None
    except (OSError, ValidationError) as error:
        reason = f"{error.errors()[0]['msg']}" if isinstance(error, ValidationError) else str(error)
        raise EnvironmentFailure(f"{path} is damaged: {reason}; remove {folder} to start over") from None


def _write(folder: Path, kept: RolloutState) -> None:
    with wrap_os_errors(folder):
        write_file(folder, _STATE_FILE, kept.model_dump_json(indent=2) + "\n")


def _check_same(folder: Path, kept: RolloutState, loaded: Loaded) -> None:
    """Raise EnvironmentFailure if the rollout folder belongs to a different scenario."""
    if kept.config_hash == loaded.config_hash:
        return
    now = dump_data(loaded.scenario)
    found = list(_list_differences(kept.scenario, now, ()))[:3] or ["a file that it names has changed"]
    raise EnvironmentFailure(
        f"{folder} is of another scenario than {loaded.path}: {'; '.join(found)}. Give that scenario again, remove the "
        "folder to start over, or choose another with -o DIR"
    )


def _list_differences(then: Any, now: Any, path: tuple[str | int, ...]) -> Iterator[str]:
    if isinstance(then, dict) and isinstance(now, dict):
        for key in dict.fromkeys((*then, *now)):
            yield from _list_differences(then.get(key), now.get(key), (*path, key))
    elif then != now:
        yield f"{format_key_path(path)} was {_format_value(then)} and is {_format_value(now)}"


def _format_value(value: Any) -> str:
    text = "absent" if value is None else str(value)
    return text if len(text) <= 60 else f"{text[:60]}..."
