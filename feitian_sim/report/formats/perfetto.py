"""Export of a run as a Perfetto trace (https://perfetto.dev/docs/reference/synthetic-track-event), for ui.perfetto.dev.

Each machine appears as a Perfetto process, with tracks for its simulated processes, its facts and its counters. An RPC
appears as one slice at the caller and one at the server, joined by a flow arrow. Three more track groups show the faults,
each workload's requests, and cluster-wide curves and facts. Times are simulated nanoseconds.

Slices of one track must nest. So overlapping slices go to several tracks of the same name, which Perfetto shows as one.
Anything unfinished at the end of the run has no end in the trace either.
"""

import heapq
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from math import inf, isfinite
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple

import numpy as np
lazy from perfetto.protos.perfetto.trace import perfetto_trace_pb2

from feitian_sim.experiments.answer.triggers import list_fault_windows
from feitian_sim.experiments.replay.call_recording import CallRecording, Stay
from feitian_sim.experiments.results.confinement import join_child, open_output_file
from feitian_sim.kernel import SECOND, EnvironmentFailure, Unfinished
from feitian_sim.kernel.measures.incident import Period, Trigger
from feitian_sim.kernel.names import strip_incarnation
from feitian_sim.report.data.curves import build_curves
from feitian_sim.report.data.run_data import read_timeline
from feitian_sim.report.data.stored_run import StoredRun, is_routine

#: The groups that are not machines, in display order.
_FAULTS, _LOADS, _CLUSTER = _GROUPS = ("faults", "loads", "cluster")
#: Fields that say on which machine a fact happened, in order of preference.
_PLACE_FIELDS = ("machine", "server", "host", "disk", "target")
#: Number of packets written to the file at a time.
_PACKETS_AT_ONCE = 20_000


@dataclass(frozen=True, slots=True)
class Exported:
    """Summary of an exported trace. ``slices`` counts slices by category; fact slices have no duration."""

    path: Path
    machines: int
    slices: Mapping[str, int]
    flows: int
    counter_values: int


class _Slice(NamedTuple):
    start_ns: int
    #: None: it had not ended.
    end_ns: int | None
    group: str
    track: str
    category: str
    name: str
    arguments: Mapping[str, Any]
    #: The number of a flow that starts here; negative for a flow that ends here.
    flow: int = 0


def check_installed() -> None:
    """Raise EnvironmentFailure if Perfetto's package is missing."""
    try:
        import perfetto.protos.perfetto.trace.perfetto_trace_pb2  # noqa: F401
    except ImportError:
        raise EnvironmentFailure("this export needs Perfetto's package: pip install 'feitian-sim[perfetto]'") from None


def write_trace(
    run: StoredRun, recording: CallRecording, output: Path | None = None, from_s: float = 0.0, to_s: float = inf
) -> Exported:
    """Write a Perfetto trace of a run from ``from_s`` to ``to_s``, by default into its results folder.

    Raises EnvironmentFailure.
    """
    check_installed()
    path = output or join_child(run.results.directory, f"trace{f'-{run.number}' if run.number else ''}.pftrace")
    sources = (
        _list_fault_slices(run),
        _list_state_slices(run),
        _list_request_slices(run, from_s, to_s),
        _list_fact_slices(run, from_s, to_s),
        _list_lifetime_slices(recording),
        _list_call_slices(recording),
    )
    from_ns, to_ns = from_s * SECOND, to_s * SECOND
    slices = [
        slice_
        for source in sources
        for slice_ in source
        if slice_.flow or (slice_.start_ns <= to_ns and (slice_.end_ns is None or slice_.end_ns >= from_ns))
    ]
    # Stable: at one instant a call is made before it arrives.
    slices.sort(key=lambda slice_: slice_.start_ns)
    values = 0
    with open_output_file(path) as file:
        writer = _Writer(file)
        for group in (*_GROUPS, *run.machines):
            writer.group(group)
        for slice_ in slices:
            writer.slice(slice_)
        for group, name, times_s, numbers in _list_counters(run):
            is_kept = (times_s >= from_s) & (times_s <= to_s) & np.isfinite(numbers)
            for time_s, number in zip(times_s[is_kept].tolist(), numbers[is_kept].tolist(), strict=True):
                writer.write_counter(group, name, _convert_to_ns(time_s), number)
            values += int(is_kept.sum())
        writer.flush()
    flows = sum(slice_.flow < 0 for slice_ in slices)
    return Exported(path, len(run.machines), dict(Counter(slice_.category for slice_ in slices)), flows, values)


def _convert_to_ns(time_s: float) -> int:
    return round(time_s * SECOND)


def _list_fault_slices(run: StoredRun) -> Iterator[_Slice]:
    for fault in list_fault_windows(run.tables, run.duration_s):
        end_ns = None if fault.is_permanent else _convert_to_ns(fault.end_s)
        yield _Slice(
            _convert_to_ns(fault.start_s), end_ns, _FAULTS, fault.kind, "fault", f"{fault.kind} {fault.target}", {}
        )


def _list_state_slices(run: StoredRun) -> Iterator[_Slice]:
    """Yield the triggers, and the periods of each system on a track for each state."""
    timeline = read_timeline(run.tables)
    spans: list[tuple[str, str, Trigger | Period]] = [
        *(("triggers", trigger.text, trigger) for trigger in timeline.triggers),
        *((f"{period.system}: {period.state}", period.state, period) for period in timeline.periods),
    ]
    for track, name, span in spans:
        yield _Slice(
            _convert_to_ns(span.start_s),
            None if span.end_s is None else _convert_to_ns(span.end_s),
            _CLUSTER,
            track,
            "state",
            name,
            {},
        )


def _read_fields(run: StoredRun, kind: str, rows: Any) -> Iterator[dict[str, Any]]:
    """Yield the fields of the given rows of a fact table, each with its id for ``feitian why``."""
    columns = run.facts[kind]
    for row, *values in zip(rows.tolist(), *(column[rows].tolist() for column in columns.values()), strict=True):
        yield {"fact": f"{kind}:{row}", **dict(zip(columns, values, strict=True))}


def _list_request_slices(run: StoredRun, from_s: float, to_s: float) -> Iterator[_Slice]:
    for load, kind, rows in run.requests:
        start_s, end_s = run.get_columns(kind, "start_s", "time_s")
        for fields in _read_fields(run, kind, rows[(end_s[rows] >= from_s) & (start_s[rows] <= to_s)]):
            start_ns, end_ns = _convert_to_ns(fields.pop("start_s")), _convert_to_ns(fields.pop("time_s"))
            yield _Slice(start_ns, end_ns, _LOADS, load, "request", fields.get("op", kind), fields)
    for load, what, kind, start_s, count in run.list_rows(Unfinished.kind, "load", "what", "ends_as", "start_s", "count"):
        if load:
            yield _Slice(_convert_to_ns(start_s), None, _LOADS, load, "request", what or kind, {"count": count})


def _list_fact_slices(run: StoredRun, from_s: float, to_s: float) -> Iterator[_Slice]:
    names = list(run.machines)
    for kind, columns in run.facts.items():
        if is_routine(run, kind):
            continue
        place_field = next((name for name in _PLACE_FIELDS if name in columns), None)
        for fields in _read_fields(
            run, kind, np.flatnonzero((columns["time_s"] >= from_s) & (columns["time_s"] <= to_s))
        ):
            places = run.list_named_machines(str(fields[place_field])) if place_field else []
            group, track = (names[places[0]], "facts") if len(places) == 1 else (_CLUSTER, kind.partition(".")[0])
            time_ns = _convert_to_ns(fields.pop("time_s"))
            yield _Slice(time_ns, time_ns, group, track, "fact", kind, fields)


def _list_lifetime_slices(recording: CallRecording) -> Iterator[_Slice]:
    for (machine, role, incarnation), (version, lifetime) in recording.lives.items():
        name = f"{role} {version}".rstrip()
        yield _Slice(lifetime.start_ns, lifetime.end_ns, machine, role, "process", name, {"incarnation": incarnation})


def _list_call_slices(recording: CallRecording) -> Iterator[_Slice]:
    def create_slice(stay: Stay, category: str, method: str, arguments: dict[str, Any], flow: int) -> _Slice:
        # The incarnations of a process share a track.
        process = strip_incarnation(stay.process).partition("@")[0]
        arguments["error"] = stay.error
        return _Slice(
            start_ns=stay.start_ns,
            end_ns=stay.end_ns,
            group=stay.machine,
            track=f"{process} calls",
            category=category,
            name=method,
            arguments=arguments,
            flow=flow,
        )

    for number, call in recording.calls.items():
        yield create_slice(call.caller, "call", call.method, {"to": call.address}, number if call.server else 0)
        if call.server is not None:
            yield create_slice(call.server, "serve", call.method, {"from": call.caller.machine}, -number)


def _list_counters(run: StoredRun) -> Iterator[tuple[str, str, Any, Any]]:
    """Yield the track group, name, times and values of each Perfetto counter."""
    for curves in build_curves(run):
        unit = f" ({curves.unit})" if curves.unit else ""
        for label, values in curves.values.items():
            yield _CLUSTER, f"{curves.title}: {label}{unit}", curves.times_s, values
    for kind, place in (("hardware.machine_use", "machine"), ("pangu.short_chunks", "server")):
        columns = run.facts.get(kind, {})
        rows_of: dict[str, list[int]] = {}
        for row, (machine,) in enumerate(run.list_rows(kind, place)):
            rows_of.setdefault(machine, []).append(row)
        for machine, rows in rows_of.items():
            for name in (name for name in columns if name not in ("time_s", place) and not name.endswith("_seconds")):
                values = columns[name][rows].astype(np.float64)
                changes = np.diff(values, prepend=-1) != 0
                if values.any():
                    label = "under-replicated chunks" if name == "chunks" else name
                    yield machine, label, columns["time_s"][rows][changes], values[changes]


class _Writer:
    """Writes Perfetto tracks and their events to a file as protobuf packets."""

    def __init__(self, file: BinaryIO) -> None:
        self._messages = perfetto_trace_pb2
        self._types = perfetto_trace_pb2.TrackEvent
        self._file = file
        self._trace = perfetto_trace_pb2.Trace()
        self._tracks = 0
        self._groups: dict[str, int] = {}
        self._counters: dict[tuple[str, str], int] = {}
        # By group and name, a heap of tracks by the end of their last slice.
        self._lanes: dict[tuple[str, str], list[tuple[float, int]]] = {}

    def group(self, name: str) -> int:
        """Return the id of the top-level track ``name``, such as a machine's, creating the track if needed."""
        if name not in self._groups:
            track = self._track()
            self._groups[name] = track.uuid
            track.process.pid, track.process.process_name = len(self._groups), name
        return self._groups[name]

    def slice(self, slice_: _Slice) -> None:
        """Write a slice. Slices must be passed in order of start time."""
        lanes = self._lanes.setdefault((slice_.group, slice_.track), [])
        is_instant = slice_.end_ns == slice_.start_ns
        if lanes and lanes[0][0] < slice_.start_ns:
            uuid = heapq.heappop(lanes)[1]
        else:
            uuid = self._add_child_track(slice_.group, slice_.track).uuid
        # Facts of one instant share a track.
        heapq.heappush(lanes, (inf if slice_.end_ns is None else slice_.end_ns - (slice_.category == "fact"), uuid))
        event = self._add_event(
            slice_.start_ns, uuid, self._types.TYPE_INSTANT if is_instant else self._types.TYPE_SLICE_BEGIN
        )
        event.name = slice_.name
        event.categories.append(slice_.category)
        if slice_.flow:
            (event.flow_ids if slice_.flow > 0 else event.terminating_flow_ids).append(abs(slice_.flow))
        for name, value in slice_.arguments.items():
            if value != "":
                event.debug_annotations.add(name=name, **_encode_annotation(value))
        if slice_.end_ns is not None and not is_instant:
            self._add_event(slice_.end_ns, uuid, self._types.TYPE_SLICE_END)

    def write_counter(self, group: str, name: str, time_ns: int, value: float) -> None:
        """Write a value of a counter."""
        if (group, name) not in self._counters:
            track = self._add_child_track(group, name)
            track.counter.SetInParent()
            self._counters[group, name] = track.uuid
        self._add_event(time_ns, self._counters[group, name], self._types.TYPE_COUNTER).double_counter_value = value

    def flush(self) -> None:
        """Write the buffered packets. A trace is a sequence of packets, so traces can be concatenated."""
        self._file.write(self._trace.SerializeToString())
        self._trace = self._messages.Trace()

    def _add_packet(self, **fields: int) -> Any:
        if len(self._trace.packet) >= _PACKETS_AT_ONCE:
            self.flush()
        return self._trace.packet.add(trusted_packet_sequence_id=1, **fields)

    def _track(self) -> Any:
        self._tracks += 1
        track = self._add_packet().track_descriptor
        track.uuid = self._tracks
        return track

    def _add_child_track(self, group: str, name: str) -> Any:
        parent = self.group(group)
        track = self._track()
        track.parent_uuid, track.name = parent, name
        return track

    def _add_event(self, time_ns: int, uuid: int, sort: int) -> Any:
        event = self._add_packet(timestamp=time_ns).track_event
        event.track_uuid, event.type = uuid, sort
        return event


def _encode_annotation(value: Any) -> dict[str, Any]:
    if isinstance(value, bool):
        return {"bool_value": value}
    if isinstance(value, int):
        return {"int_value": value}
    return {"double_value": value} if isinstance(value, float) and isfinite(value) else {"string_value": str(value)}
