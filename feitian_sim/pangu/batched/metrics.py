"""Metrics of the batched Pangu model. Runs of the explicit (message-level) model do not have them."""

from dataclasses import replace

import numpy as np

from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.kernel.measures.metric import AtLeast, Metric, Tables, count, largest, total
from feitian_sim.pangu.metrics.core import repair_total

_PLACED = "pangu.placed"
_AUDIT = "pangu.audit"
_LOST = "pangu.data_lost"
_BIN = "pangu.operation_bin"
_WINDOW = "pangu.request_window"


def count_unaccounted_groups(tables: Tables) -> float | None:
    """Count chunks or stripes unaccounted for in the worst health sample, plus the final audit's miscount."""
    groups = tables.find_last(_PLACED, "groups")
    health = tables.columns("pangu.health")
    if groups is None or not health:
        return None
    gap = np.abs(health["healthy"] + health["degraded"] + health["lost"] - health["written"] - groups).max()
    return float(gap) + tables.total(_AUDIT, "miscounted")


def count_unaccounted_bytes(tables: Tables) -> float | None:
    """Return the destroyed bytes that are counted neither as rebuilt nor as still missing at the end."""
    audit = tables.columns(_AUDIT)
    if not audit:
        return None
    # As integers: a float does not hold every byte of ten petabytes.
    missing_bytes = int(audit["destroyed_bytes"][-1]) + int(audit["unwritten_bytes"][-1])
    return float(missing_bytes - int(audit["rebuilt_bytes"][-1]) - int(audit["gone_bytes"][-1]))


def measure_unavailable_s(tables: Tables) -> float | None:
    """Total seconds during which some chunk or stripe was unreadable but not lost."""
    if not tables.count(_PLACED):
        return None
    changes = tables.columns("pangu.unavailable")
    if not changes:
        return 0.0
    total_s = float(np.sum(np.diff(changes["time_s"], append=tables.duration_s)[changes["groups"] > 0]))
    return AtLeast(total_s) if changes["groups"][-1] else total_s


def compute_simulated_ratio(tables: Tables) -> float | None:
    """Return the share of the time with requests that was simulated request by request; None without requests."""
    if not tables.count(_WINDOW):
        return None
    if tables.total(_BIN, "count") == tables.total(_BIN, "simulated"):
        # Nothing was scaled. A span in which no request arrived has no window, but was not skipped either.
        return 1.0
    from_s, until_s = (
        np.append(tables.read_column(_WINDOW, end), tables.read_column(_BIN, end)) for end in ("from_s", "time_s")
    )
    simulated_s = float(np.sum(tables.read_column(_WINDOW, "time_s") - tables.read_column(_WINDOW, "from_s")))
    return min(1.0, simulated_s / float(until_s.max() - from_s.min()))


def _define_audit_metric(column: str, label: str, text: str, *, of_repair: bool = False) -> Metric:
    def compute(tables: Tables) -> float | None:
        amount = tables.find_last(_AUDIT, column)
        return repair_total(amount, tables) if of_repair and amount is not None else amount

    definition = f"{text} ({_AUDIT})."
    return Metric(f"pangu.{column}", "B", definition, compute, label=label, category="total", measured_with=(_AUDIT,))


METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.files_count",
        "",
        f"Files of the dataset ({_PLACED}).",
        largest("files", _PLACED),
        label="files in the dataset",
        category="level",
    ),
    Metric(
        "pangu.chunks_count",
        "",
        f"Chunks of data in the dataset ({_PLACED}).",
        largest("chunks", _PLACED),
        label="chunks in the dataset",
        category="level",
    ),
    Metric(
        "pangu.row_weight_count",
        "",
        "Real chunks or stripes for which each row of the dataset's table stands (pangu.weighted). Missing if every one "
        "is simulated; see pangu.max_pieces.",
        lambda tables: tables.find_last("pangu.weighted", "groups"),
        label="chunks or stripes in a row",
        category="level",
    ),
    Metric(
        "pangu.simulated_time_ratio",
        "ratio",
        f"Time in which the requests of loads were simulated one by one ({_WINDOW}), over the time from the first "
        "request to the last. For the rest, the nearest window stands in, so percentiles are weighted by time.",
        compute_simulated_ratio,
        label="time simulated request by request",
        category="share",
    ),
    Metric(
        "pangu.requests_simulated_count",
        "",
        f"Requests of loads that were simulated one by one ({_WINDOW}: sum of requests). The count of a latency "
        "metric is the number of requests that they stand for.",
        total(_WINDOW, "requests"),
        label="requests simulated",
        category="total",
        measured_with=(_PLACED,),
    ),
    Metric(
        "pangu.groups_unaccounted_count",
        "",
        "Groups (chunks, or stripes of a code) by which healthy + degraded + lost differs from all groups, in the worst "
        f"sample of pangu.health; plus those by which a count over the whole table differs at the end ({_AUDIT}). 0 when "
        "every group is accounted for.",
        count_unaccounted_groups,
        label="groups unaccounted for",
        category="balance",
    ),
    _define_audit_metric(
        "destroyed_bytes",
        "redundancy destroyed",
        "Bytes of the pieces on disks and machines that failed for good, and of damaged pieces",
    ),
    _define_audit_metric(
        "rebuilt_bytes",
        "destroyed pieces rebuilt",
        "The part of pangu.repaired_bytes that took the place of destroyed pieces, or completed degraded writes",
        of_repair=True,
    ),
    _define_audit_metric(
        "replaced_bytes",
        "offline pieces replaced",
        "The part of pangu.repaired_bytes that took the place of pieces that still existed, on servers that were "
        "declared dead: the cost of not waiting for them",
        of_repair=True,
    ),
    replace(
        _define_audit_metric(
            "cross_rack_bytes",
            "cross-rack repair traffic",
            "Bytes that repairs read from other racks, each counted once and without the traffic of clients",
            of_repair=True,
        ),
        id="pangu.repair_cross_rack_bytes",
        unknown_with=(RACK_UNKNOWN,),
        better="lower",
    ),
    Metric(
        "pangu.unaccounted_bytes",
        "B",
        "pangu.destroyed_bytes less pangu.rebuilt_bytes and less the pieces that are gone at the end, which are counted "
        f"over the whole table ({_AUDIT}), corrected for degraded writes and deleted files. 0 when every byte is "
        "accounted for.",
        count_unaccounted_bytes,
        label="destroyed data unaccounted for",
        category="balance",
    ),
    Metric(
        "pangu.losses_count",
        "",
        f"Instants at which data was lost for good ({_LOST}).",
        count(_LOST, if_any=_PLACED),
        label="data loss events",
        category="loss",
        measured_with=(_PLACED,),
        better="lower",
    ),
    Metric(
        "pangu.data_lost_bytes",
        "B",
        f"Bytes of the chunks of data that were lost for good ({_LOST}: sum of size_bytes).",
        lambda tables: tables.total(_LOST, "size_bytes") if tables.count(_PLACED) else None,
        label="data lost",
        category="loss",
        measured_with=(_PLACED,),
        better="lower",
    ),
    Metric(
        "pangu.unavailable_s",
        "s",
        "Time in which at least one group could not be read although it was not lost (pangu.unavailable); "
        "that includes groups below pangu.min_pieces. A lower bound if one still cannot at the end.",
        measure_unavailable_s,
        label="time with unavailable chunks",
        category="failure",
        measured_with=(_PLACED,),
        better="lower",
    ),
)
