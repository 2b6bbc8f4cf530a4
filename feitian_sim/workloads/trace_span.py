"""Builds the error message for a trace that has no arrivals during the run."""

from collections.abc import Sequence

from feitian_sim.kernel.units import format_duration, format_duration_past

AFTER_THE_END = "after the end of the run"


def describe_trace_outside_run(
    times_ns: Sequence[int], starts_ns: int, start_ns: int, duration_ns: int, key: str, scale: float = 1.0
) -> str:
    """Return a message with the trace's time span and the settings that would bring it into the run.

    ``times_ns``: the sorted arrival times, in trace time. ``start_ns``: when the load starts, in simulated time.
    ``starts_ns``: the corresponding trace time, which the scenario sets with ``key``. ``scale``: simulated time per unit
    of trace time.
    """
    later = [time_ns for time_ns in times_ns if time_ns >= starts_ns]
    remedies = []
    if start_ns < duration_ns:
        remedies.append(f"{key}: {format_duration((later or times_ns)[0])}")
    if later:
        remedies.append(f"duration: {format_duration_past(start_ns + round((later[0] - starts_ns) * scale))}")
    first, last, starts = (format_duration(time_ns) for time_ns in (times_ns[0], times_ns[-1], starts_ns))
    return (
        f"the trace goes from {first} to {last}; the load starts at {format_duration(start_ns)} of a run of "
        f"{format_duration(duration_ns)}, with {starts} of the trace. Write {', or '.join(remedies)}"
    )
