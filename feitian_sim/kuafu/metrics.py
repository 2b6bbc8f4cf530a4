"""Metrics of Kuafu's calls and connections, computed from their facts."""

from feitian_sim.kernel.measures.metric import Metric, Tables, compute_ratio, largest

_METHOD = "kuafu.method"
_CONNECTIONS = ("kuafu.connections", "kuafu.connections_counted")


def measure_latency_s(tables: Tables) -> float | None:
    """Mean seconds from call to reply, after the warm-up."""
    total_s, calls = (tables.measure_growth("kuafu.answered", column) or 0.0 for column in ("latency_s", "calls"))
    return compute_ratio(total_s, calls)


METRICS: tuple[Metric, ...] = (
    Metric(
        "kuafu.calls_count",
        "",
        "Calls made by all processes, the platform's own included, over the whole run (kuafu.method). Those of rpc loads "
        "are in kuafu.rpc_per_s.",
        lambda tables: tables.total(_METHOD, "calls"),
        label="RPCs of all processes",
        category="total",
    ),
    Metric(
        "kuafu.calls_failed_count",
        "",
        "Calls that ended without a reply: deadline, refused, reset, denied, too large, or a handler error "
        "(kuafu.method).",
        lambda tables: tables.total(_METHOD, "failed"),
        label="failed RPCs of all processes",
        category="failure",
        better="lower",
    ),
    Metric(
        "kuafu.calls_open_count",
        "",
        "Calls that had neither a reply nor an error at the end of the run (run.unfinished).",
        lambda tables: float(len(tables.collect_durations(None, _METHOD) or ())),
        label="RPCs in flight at the end",
        category="level",
    ),
    Metric(
        "kuafu.call_latency_s",
        "s",
        "Mean time from call to reply, over the calls of all processes that were answered after the warm-up, long "
        "polls included (kuafu.answered); the others are in kuafu.calls_failed_count and kuafu.calls_open_count. What "
        "users wait for is in kuafu.rpc_latency_s.",
        measure_latency_s,
        label="RPC latency of all processes",
        category="duration",
    ),
    Metric(
        "kuafu.sent_bytes",
        "B",
        "Bytes of all requests and notes that left their senders (kuafu.method).",
        lambda tables: tables.total(_METHOD, "sent_bytes"),
        label="RPC data sent by all processes",
        category="total",
    ),
    Metric(
        "kuafu.connections_max_count",
        "",
        "Peak number of connections between machines open at one sample (kuafu.connections), or that the calls of a "
        "counted load need (kuafu.connections_counted).",
        largest("total", *_CONNECTIONS),
        label="peak open connections",
        category="level",
        better="lower",
        sampled=True,
    ),
    Metric(
        "kuafu.machine_connections_max_count",
        "",
        "Peak number of connections that one machine had open at one sample, or needs for a counted load.",
        largest("maximum", *_CONNECTIONS),
        label="peak connections of one machine",
        category="level",
        better="lower",
        sampled=True,
    ),
)
