"""Metrics of the ``requests`` load."""

from feitian_sim.kernel.measures.metric import Measured, Metric, Tables

_REQUEST = "hardware.request"


def _measure_wait_times(tables: Tables) -> Measured:
    return tables.collect_durations(tables.select_after_warmup(_REQUEST).get("waited_s"), _REQUEST, "wait")


def _measure_response_times(tables: Tables) -> Measured:
    requests = tables.select_after_warmup(_REQUEST)
    return tables.collect_durations(requests["waited_s"] + requests["service_s"] if requests else None, _REQUEST)


REQUEST_METRICS: tuple[Metric, ...] = (
    Metric(
        "workloads.request_wait_s",
        "s",
        "Time that each request of a requests load waited for a core (waited_s of hardware.request), after the warm-up. "
        "A request that still waits at the end of the run counts with the time since it arrived; so does one that was "
        "lost when its machine crashed, since it will never be served. Requests on a core at the end are left out.",
        _measure_wait_times,
        label="request queueing time",
        category="duration",
        better="lower",
        headline=("mean",),
        statistics=True,
    ),
    Metric(
        "workloads.request_response_s",
        "s",
        "Time from arrival to departure of each request of a requests load (hardware.request: waited_s + service_s), "
        "after the warm-up. A request that had not left at the end of the run counts with the time since it arrived.",
        _measure_response_times,
        label="request response time",
        category="duration",
        better="lower",
        headline=("mean",),
        statistics=True,
    ),
)
