"""Writes a minimized failing trial as a scenario file that reproduces the same invariant violation."""

import io
import json
import os
import sys
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ruamel.yaml import YAML

from feitian_sim.checking.invariant import ASSERTION, LINEARIZABILITY, InvariantViolated
from feitian_sim.experiments.check.run_trial import BOOKS, UNHANDLED, Finding, evaluate_trial
from feitian_sim.experiments.check.shrink import Shrunk
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.experiments.replay.message_recording import MAX_MESSAGES
from feitian_sim.experiments.results.confinement import join_child, make_folder, write_file
from feitian_sim.kernel import MICROSECOND, MILLISECOND, EnvironmentFailure, FactBus, InvariantError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.shell import format_command
from feitian_sim.kernel.units import format_duration
from feitian_sim.kuafu.facts import MessageSent, ResultSent
from feitian_sim.scenario import Loaded, load, load_text
from feitian_sim.scenario.load import list_data_dirs
from feitian_sim.scenario.platform.wiring import Platform

#: Number of facts that are shown before a violation.
_CONTEXT = 25
#: Number of messages that the diagram of a failure shows before a fault, or else before the violation.
_MESSAGES_BEFORE_FAULT = 24
_LAST_MESSAGES = 40


@dataclass(frozen=True, slots=True)
class SavedFailure:
    """A failing seed that was shrunk and written to a file."""

    finding: Finding
    shrunk: Shrunk
    path: Path
    #: Whether the file, read and run again, violates the same invariant.
    replays: bool
    facts: tuple[str, ...]
    #: The command that replays the failure, and the one that then shows its last messages; empty if there are none.
    replay_command: str
    diagram_command: str

    def format_report(self, *, everything: bool = False) -> str:
        """Return the bug report: the violation, the faults and the commands. ``everything`` adds the last events."""
        return "\n".join(self._list_report_lines(everything))

    def _list_report_lines(self, everything: bool) -> Iterator[str]:
        shrunk = self.shrunk
        yield f"seed {self.finding.seed} violates {self.finding.label}: {self.finding.claim}"
        yield f"  at {shrunk.finding.time_ns / 1e9:.6f} s: {shrunk.finding.text}"
        operations = f" and {pluralize(shrunk.operations, 'operation')}" if shrunk.operations else ""
        yield f"\n  Shrunk in {pluralize(shrunk.runs, 'run')} to {pluralize(shrunk.faults, 'fault')}{operations}:"
        yield "    faults:" if shrunk.faults else "    faults: []"
        for fault in shrunk.trial.faults:
            yield f"      - {_format_inline(fault)}"
        if shrunk.trial.seed != self.finding.seed:
            yield f"    seed: {shrunk.trial.seed}  # fails with fewer faults than seed {self.finding.seed}"
        if everything:
            yield "\n  The last events:"
            yield from (f"    {line}" for line in self.facts)
        yield "\n  Replay the failure:" if self.replays else "\n  Replay the scenario (but this run does NOT fail so):"
        yield f"    {self.replay_command}"
        if self.finding.invariant == LINEARIZABILITY:
            yield "  Its report.html and figures/conflict.svg show the operations above."
        if self.diagram_command:
            yield "  Then show its last messages as a sequence diagram:"
            yield f"    {self.diagram_command}"

    def replay(self) -> str:
        """Run the file with the present code. Return the id of the invariant that it violates; empty if all hold."""
        return find_violated_invariant(load(self.path))


def keep(generator: TrialGenerator, shrunk: Shrunk, first: Finding, folder: Path) -> SavedFailure:
    """Save a minimized failure as a scenario file and replay it. Raises EnvironmentFailure if unwritable."""
    trial, finding = shrunk.replayable, shrunk.finding
    # The result must not be too long for the name of a scenario.
    name = f"{generator.loaded.scenario.name[:50]}-{finding.invariant.lower()}-seed-{first.seed}"
    claim = f"Does {finding.invariant} hold: {finding.claim}?"
    if finding.invariant == ASSERTION:
        claim = f"Does the assertion in {finding.name} hold?"
    text = format_relocated_scenario(generator.dump_scenario(trial, name, claim), generator.loaded, folder)
    # The same seed gives another failure under another profile or with another content of the scenario.
    path = join_child(folder, f"{name}-{generator.profile}-{generator.loaded.config_hash}.yaml")
    try:
        write_file(make_folder(folder), path.name, text)
    except OSError as error:
        raise EnvironmentFailure(f"{path} cannot be written: {error.strerror}") from None
    loaded = load_text(text, folder, str(path), data=generator.loaded.data_dirs)
    last_messages = _LastMessages()
    replays = (
        find_violated_invariant(loaded) == find_violated_invariant(loaded, last_messages.subscribe) == finding.invariant
    )
    given_dirs = [directory for directory in generator.loaded.data_dirs if directory not in list_data_dirs(())]
    data = [word for directory in given_dirs for word in ("--data", directory)]
    is_history = finding.invariant == LINEARIZABILITY
    # A history is judged at the end of the run, which shrinking has moved to right after the violation.
    end_ns = loaded.scenario.duration if is_history else finding.time_ns
    diagram: list[str | Path] = []
    # A run that ends with an unhandled error leaves no results.
    if replays and finding.invariant != UNHANDLED and (window := last_messages.choose_window(end_ns)):
        diagram = ["feitian", "export", "sequence", folder / loaded.result_name]
        diagram += ["--from", format_duration(window[0]), "--to", format_duration(window[1])]
        diagram += ["--trust"] if loaded.inputs else []
    return SavedFailure(
        finding=first,
        shrunk=shrunk,
        path=path,
        replays=replays,
        facts=list_facts_before_violation(generator, trial),
        replay_command=format_command(
            "feitian", "run", path, *data, *([] if is_history else ["--no-figures"]), "-o", folder
        ),
        diagram_command=format_command(*diagram),
    )


class _LastMessages:
    """Records when the last messages of a run were sent, and when its faults started."""

    def __init__(self) -> None:
        self._sent_ns: deque[int] = deque(maxlen=MAX_MESSAGES + 1)
        self._faults_ns: list[int] = []

    def subscribe(self, facts: FactBus) -> None:
        for kind in (MessageSent, ResultSent):
            facts.subscribe(kind, lambda time_ns, _: self._sent_ns.append(time_ns))
        facts.subscribe("faults.started", self._note_fault)

    def _note_fault(self, time_ns: int, _: object) -> None:
        self._faults_ns.append(time_ns)

    def choose_window(self, end_ns: int) -> tuple[int, int] | None:
        """Return a window up to ``end_ns`` whose messages fit into a diagram, with as many faults as possible."""
        times_ns = list(self._sent_ns)
        counts = (sum(time_ns >= fault_ns for time_ns in times_ns) for fault_ns in self._faults_ns)
        count = next((after + _MESSAGES_BEFORE_FAULT for after in counts if after < MAX_MESSAGES), _LAST_MESSAGES)
        to_ns = (end_ns // MICROSECOND + 1) * MICROSECOND
        for time_ns in times_ns[-count:]:
            # Round times are easier to read and to edit, but they may include too many messages.
            for unit_ns in (MILLISECOND, MICROSECOND):
                from_ns = min(time_ns, end_ns - 1) // unit_ns * unit_ns
                if sum(sent_ns >= from_ns for sent_ns in times_ns) <= MAX_MESSAGES:
                    return max(0, from_ns), to_ns
        return None


def _format_inline(value: object) -> str:
    """Return a value as one line of YAML."""
    writer = YAML(typ="safe", pure=True)
    writer.default_flow_style = True
    writer.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    writer.width = sys.maxsize
    out = io.StringIO()
    writer.dump(json.loads(json.dumps(value)), out)
    return out.getvalue().strip()


def format_relocated_scenario(document: dict[str, Any], origin: Loaded, folder: Path) -> str:
    """Render a scenario derived from ``origin`` as YAML text for a file in ``folder``.

    Paths of the tables, traces and classes next to the original file are rewritten relative to ``folder``.
    """
    relative_paths = {
        name: Path(os.path.relpath((origin.base_dir / name).resolve(), folder.resolve())).as_posix()
        for name in origin.inputs
        if (origin.base_dir / name).is_file()
    }

    def relocate_paths(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: relocate_paths(item) for key, item in value.items()}
        if isinstance(value, list):
            return [relocate_paths(item) for item in value]
        if isinstance(value, str):
            # A class of the user is ``file.py:Class``.
            name, colon, rest = value.partition(":")
            return relative_paths.get(name, name) + colon + rest
        return value

    return format_scenario(relocate_paths(document))


def format_scenario(document: dict[str, Any]) -> str:
    """A scenario as the text of a YAML file."""
    writer = YAML(typ="safe", pure=True)
    writer.default_flow_style = None
    writer.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    writer.width = 140
    out = io.StringIO()
    writer.dump(document, out)
    return out.getvalue()


def find_violated_invariant(loaded: Loaded, subscribe: Callable[[FactBus], None] | None = None) -> str:
    """The invariant that a scenario violates when it is run; empty when all hold."""
    try:
        Platform(loaded, 0, tables=False, subscribe=subscribe).simulate()
    except InvariantViolated as error:
        return error.violation.invariant
    except InvariantError:
        return BOOKS
    except Exception:
        return UNHANDLED
    return ""


def list_facts_before_violation(generator: TrialGenerator, trial: Trial) -> tuple[str, ...]:
    """The last facts before the violation; the run is repeated, because facts are not kept during the search."""
    lines: list[str] = []
    every_ns = generator.loaded.scenario.sampling_ns

    def note(now_ns: int, fact: Any) -> None:
        if not now_ns % every_ns:
            # Samples would hide what has happened.
            return
        text = ", ".join(
            f"{name} {getattr(fact, field)}" for name, field in zip(fact.field_names, fact.__slots__, strict=True)
        )
        lines.append(f"{now_ns / 1e9:12.6f} s  {fact.kind}: {text}")
        if len(lines) > 4 * _CONTEXT:
            del lines[: -2 * _CONTEXT]

    evaluate_trial(generator, trial, lambda sim: sim.facts.subscribe("*", note))
    return tuple(lines[-_CONTEXT:])
