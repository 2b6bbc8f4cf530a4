"""Export of the messages of a run as a Mermaid sequence diagram (https://mermaid.js.org/syntax/sequenceDiagram.html).

Results store no messages, so the run is repeated. Each process is a participant, and the arrows are in the order in which
the messages were sent. Notes show faults, stops, restarts, new leaders, calls without a reply, and a violation.
"""

import re
import textwrap
import unicodedata
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from math import inf
from pathlib import Path
from typing import NamedTuple

from feitian_sim.experiments.answer.triggers import list_fault_windows, list_triggers
from feitian_sim.experiments.replay.message_recording import (
    CLIENT_ROLE,
    LATE_NS,
    MAX_MESSAGES,
    Message,
    MessageRecording,
    Process,
)
from feitian_sim.experiments.replay.repetition import Repetition, repeat_run
from feitian_sim.experiments.runs.progress import Listener
from feitian_sim.kernel import MILLISECOND, SECOND, ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_duration
from feitian_sim.report.data.series import compute_natural_key
from feitian_sim.report.data.stored_run import StoredRun

#: Characters that Mermaid or Markdown may take for syntax. A colon is harmless before a space or a digit.
_SPECIAL = re.compile(r"[^\w ,.:()\[\]=/+'…-]|:(?![ \d])")
_ARROWS = {"call": "->>", "reply": "-->>", "one-way": "-)"}
_LOST_ARROWS = {"call": "-x", "reply": "--x", "one-way": "-x"}
#: Characters in a line of a note.
_NOTE_WIDTH = 48
#: Mermaid's default ``maxTextSize``, in UTF-16 code units. It draws no longer text, and a diagram cannot raise it.
_MAX_CHARACTERS = 50_000
#: The widths to which the texts of messages are cut, one after the other, until the diagram is short enough.
_TEXT_WIDTHS = (None, 100, 70, 50, 35, 24)


@dataclass(frozen=True, slots=True, kw_only=True)
class Selection:
    """The time window and the processes of a diagram. The default window is the second after the first fault."""

    from_s: float | None = None
    to_s: float | None = None
    #: Roles such as ``nuwa.server``, or their first parts such as ``nuwa``; empty for all.
    roles: Sequence[str] = ()
    #: Machines or racks; empty for all.
    machines: Sequence[str] = ()

    def includes(self, process: Process) -> bool:
        """Return whether a process has one of the roles and runs on one of the machines."""
        has_role = not self.roles or any(_is_within(process.role, role, ".") for role in self.roles)
        return has_role and (not self.machines or any(_is_within(process.machine, name, "/") for name in self.machines))


@dataclass(frozen=True, slots=True)
class Diagram:
    """A sequence diagram in Mermaid's language."""

    text: str
    message_count: int
    #: Sentences on the messages that it does not show.
    omissions: tuple[str, ...]


class _Note(NamedTuple):
    time_ns: int
    #: Orders the lines of one instant.
    position: float
    #: Empty for all participants.
    processes: Sequence[Process]
    text: str


def draw_sequence(directory: Path, run: int, selection: Selection, listener: Listener | None = None) -> Diagram:
    """Repeat a run, and return the diagram of the messages whose sender and receiver are both selected.

    Raises ScenarioError for an unknown role or machine, if there is no such message or more than ``MAX_MESSAGES``, and
    if the text is too long for Mermaid. Raises EnvironmentFailure if the run cannot be repeated.
    """
    stored = StoredRun(directory, run)
    recording = MessageRecording(*_choose_window(stored, selection))
    repetition = repeat_run(stored.results, stored.finished_run, recording.subscribe, listener)
    _check_names(selection, recording)
    addresses = {address for pair in recording.counts for address in pair}
    chosen = {address for address in addresses if selection.includes(recording.get_process(address))}
    messages = [message for message in recording.messages if {message.sender, message.receiver} <= chosen]
    omissions = tuple(_list_omissions(recording, chosen, repetition))
    if not messages:
        advice = "Choose another time with --from and --to, or more processes with --role and --machine."
        problem = f"the chosen processes exchange no message {_name(recording)}."
        raise ScenarioError("\n".join([problem, *omissions, advice]))
    if len(messages) > MAX_MESSAGES:
        raise ScenarioError(_advise_narrowing(recording, chosen, messages[MAX_MESSAGES].sent_ns))
    processes = {recording.get_process(address) for message in messages for address in (message.sender, message.receiver)}
    participants = sorted(processes, key=_order_process)
    notes = [*_list_triggers(stored, recording, participants), *_list_changes(recording, participants)]
    end_ns = _to_ns(stored.duration_s)
    if repetition.violation and recording.covers(end_ns):
        notes.append(_Note(end_ns, inf, (), f"FAILED: {repetition.violation.splitlines()[0]}"))
    for width in _TEXT_WIDTHS:
        cuts = [f"Messages are cut to {width} characters, to keep within Mermaid's limit."] if width else []
        lines = [
            "sequenceDiagram",
            f"title {_escape(f'Messages {_name(recording)}')}",
            *(f"%% {omission}" for omission in (*omissions, *cuts)),
            *_format_participants(participants),
            *_format_steps(recording, participants, messages, notes, width),
        ]
        text = "\n  ".join(lines)
        # A code block adds a line end.
        if (length := len(text.encode("utf-16-le")) // 2 + 1) <= _MAX_CHARACTERS:
            return Diagram(text, len(messages), (*omissions, *cuts))
    raise ScenarioError(
        f"the diagram {_name(recording)} has {length:,} characters, and Mermaid draws at most {_MAX_CHARACTERS:,}. "
        "Choose a shorter time with --from and --to, or fewer processes with --role and --machine."
    )


# Selecting


def _is_within(name: str, whole: str, separator: str) -> bool:
    return name == whole or name.startswith(whole + separator)


def _to_ns(time_s: float) -> int:
    return round(time_s * SECOND)


def _format_seconds(time_ns: int) -> str:
    return f"{time_ns / SECOND:.6f}".rstrip("0").rstrip(".") + " s"


def _name(recording: MessageRecording) -> str:
    return f"from {_format_seconds(recording.from_ns)} to {_format_seconds(recording.to_ns)}"


def _choose_window(stored: StoredRun, selection: Selection) -> tuple[int, int]:
    """Return the first and the last nanosecond of the window. It lasts one second unless both are given."""
    from_s = selection.from_s
    if from_s is None:
        first_fault_s = min(
            (window.start_s for window in list_fault_windows(stored.tables, stored.duration_s)), default=0.0
        )
        is_before_end = first_fault_s < min(stored.duration_s, inf if selection.to_s is None else selection.to_s)
        from_s = first_fault_s if is_before_end else max(0.0, min(selection.to_s or inf, stored.duration_s) - 1)
    to_s = from_s + 1 if selection.to_s is None else selection.to_s
    stored.check_span(from_s, to_s)
    return _to_ns(from_s), _to_ns(min(to_s, stored.duration_s))


def _check_names(selection: Selection, recording: MessageRecording) -> None:
    roles = sorted({process.role for process in recording.processes.values()})
    for role in selection.roles:
        if not any(_is_within(known, role, ".") for known in roles):
            raise ScenarioError(f"no process with messages has the role {role!r}; the roles are: {', '.join(roles)}")
    machines = sorted({process.machine for process in recording.processes.values()}, key=compute_natural_key)
    for machine in selection.machines:
        if not any(_is_within(known, machine, "/") for known in machines):
            examples = ", ".join(machines[:8])
            raise ScenarioError(
                f"no process with messages runs on {machine!r}; name a rack, or a machine such as {examples}"
            )


def _format_counts(counts: Counter[str]) -> str:
    listed = [f"{name} ({count:,})" for name, count in counts.most_common(8)]
    return ", ".join(listed) + (", and others" if len(counts) > len(listed) else "")


def _advise_narrowing(recording: MessageRecording, chosen: set[str], first_excess_ns: int) -> str:
    total = 0
    by_role: Counter[str] = Counter()
    by_machine: Counter[str] = Counter()
    for (sender, receiver), count in recording.counts.items():
        if {sender, receiver} <= chosen:
            total += count
            by_role[recording.get_process(sender).role] += count
            by_machine[recording.get_process(sender).machine] += count
    lines = [
        f"there are {total:,} messages {_name(recording)}; a diagram shows at most {MAX_MESSAGES}. Narrow the choice:",
        f"  --role ROLE     messages sent by each role: {_format_counts(by_role)}",
        f"  --machine NAME  messages sent by each machine: {_format_counts(by_machine)}",
    ]
    last_ns = (first_excess_ns - 1) // 1000 * 1000
    if last_ns > recording.from_ns:
        lines.append(f"  --from {format_duration(recording.from_ns)} --to {format_duration(last_ns)}  is short enough")
    return "\n".join(lines)


def _list_omissions(recording: MessageRecording, chosen: set[str], repetition: Repetition) -> Iterator[str]:
    others: Counter[str] = Counter()
    for pair, count in recording.counts.items():
        if len(outside := set(pair) - chosen) == 1 and pair[0] != pair[1]:
            others[recording.get_process(outside.pop()).role] += count
    if others:
        yield f"Not shown: {pluralize(others.total(), 'message')} to or from other processes: {_format_counts(others)}."
    if repetition.eliding_keys:
        yield (
            "Heartbeats that are certain to arrive are not simulated, and so not shown. To see them, run the scenario "
            f"with these keys set to false: {', '.join(repetition.eliding_keys)}."
        )
    for subsystem in repetition.batched:
        yield f"The batched model of {subsystem} has no messages. To see them, set {subsystem}.model to explicit."


# Notes


def _list_triggers(stored: StoredRun, recording: MessageRecording, participants: Sequence[Process]) -> Iterator[_Note]:
    """Yield the starts and ends of faults and operations, and the earlier faults that still affect a participant."""
    windows = list_fault_windows(stored.tables, stored.duration_s)
    for trigger in list_triggers(stored.tables):
        start_ns = _to_ns(trigger.start_s)
        end_ns = None if trigger.end_s is None else _to_ns(trigger.end_s)
        if start_ns > recording.to_ns or (end_ns is not None and end_ns < recording.from_ns):
            continue
        key = (trigger.kind, trigger.start_s)
        targets = [window.target for window in windows if (window.kind, window.start_s) == key]
        places = stored.list_named_machines(",".join(targets))
        affected = [process for process in participants if stored.machines.get(process.machine) in places]
        if recording.covers(start_ns):
            yield _Note(start_ns, recording.fault_positions.get(start_ns, 0) - 0.5, affected, trigger.text)
        elif affected or not places:
            yield _Note(start_ns, -1, affected, f"{trigger.text} (still in effect)")
        if end_ns is not None and end_ns > start_ns and recording.covers(end_ns):
            yield _Note(
                end_ns,
                recording.fault_positions.get(end_ns, 0) - 0.5,
                affected,
                f"end of the {trigger.kind.replace('-', ' ')}",
            )


def _list_changes(recording: MessageRecording, participants: Sequence[Process]) -> Iterator[_Note]:
    seen = set()
    for change in recording.changes:
        process = recording.get_process(change.address)
        # Each port of a process reports its stop and its restart.
        key = (change.time_ns, process, change.text)
        peer = recording.get_process(change.peer) if change.peer else process
        if (change.peer or key not in seen) and process in participants and peer in participants:
            seen.add(key)
            yield _Note(change.time_ns, change.position, [process], change.text)


# Mermaid


def _escape(text: str) -> str:
    return _SPECIAL.sub(lambda match: f"#{ord(match[0])};" if unicodedata.category(match[0]) != "Cc" else " ", text)


def _order_process(process: Process) -> tuple[object, ...]:
    return (
        process.role != CLIENT_ROLE,
        process.role,
        compute_natural_key(process.machine),
        compute_natural_key(process.name),
    )


def _format_participants(participants: Sequence[Process]) -> Iterator[str]:
    """Label each process with its role and machine, and with its name if it is a client or those are ambiguous."""
    counts = Counter((process.role, process.machine) for process in participants)
    for number, process in enumerate(participants):
        needs_name = process.role == CLIENT_ROLE or counts[process.role, process.machine] > 1
        title = f"{process.role} {process.name}" if needs_name else process.role
        yield f"participant p{number} as {_escape(title)}<br/>{_escape(process.machine)}"


def _format_steps(
    recording: MessageRecording,
    participants: Sequence[Process],
    messages: Sequence[Message],
    notes: Sequence[_Note],
    text_width: int | None,
) -> Iterator[str]:
    numbers = {process: number for number, process in enumerate(participants)}
    steps: list[Message | _Note] = [*messages, *notes]
    steps.sort(key=lambda step: (step.sent_ns if isinstance(step, Message) else step.time_ns, step.position))
    # Consecutive notes of one instant on the same processes share a box.
    for box, group in groupby(steps, lambda step: (step.time_ns, step.processes) if isinstance(step, _Note) else None):
        texts = []
        for step in group:
            if isinstance(step, _Note):
                texts.append(recording.replace_addresses(step.text))
                continue
            sender = numbers[recording.get_process(step.sender)]
            receiver = numbers[recording.get_process(step.receiver)]
            arrow = _LOST_ARROWS[step.kind] if step.is_lost else _ARROWS[step.kind]
            label = _format_label(step, recording, text_width)
            yield f"p{sender}{arrow}p{receiver}: {_escape(label)}"
        if box is not None:
            time_ns, processes = box
            covered = sorted(numbers[process] for process in processes or participants)
            span = f"p{covered[0]},p{covered[-1]}" if covered[1:] else f"p{covered[0]}"
            when = _format_offset(time_ns, recording.from_ns) if recording.covers(time_ns) else _format_seconds(time_ns)
            texts[0] = f"{when}: {texts[0]}"
            lines = [line for text in texts for line in textwrap.wrap(text, _NOTE_WIDTH, max_lines=8, placeholder=" …")]
            yield f"Note over {span}: {'<br/>'.join(map(_escape, lines))}"


def _format_offset(time_ns: int, from_ns: int) -> str:
    return f"{(time_ns - from_ns) / MILLISECOND:+,.1f} ms"


def _format_label(message: Message, recording: MessageRecording, text_width: int | None) -> str:
    text, from_ns = recording.replace_addresses(message.text), recording.from_ns
    if text_width and len(text) > text_width:
        text = text[: text_width - 1] + "…"
    parts = [f"{_format_offset(message.sent_ns, from_ns)}: {text}"]
    arrivals_ns = message.arrivals_ns
    if len(arrivals_ns) > 1 or (arrivals_ns and arrivals_ns[0] - message.sent_ns >= LATE_NS):
        parts.append("arrives at " + " and ".join(_format_offset(time_ns, from_ns) for time_ns in arrivals_ns))
    if message.is_lost:
        parts.append("lost")
    if message.is_ignored:
        parts.append("too late")
    if message.is_in_transit:
        parts.append("in transit when the run ends")
    return ", ".join(parts)
