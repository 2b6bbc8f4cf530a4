"""Metrics of replica moves (rebalancing, growth, drains) and of temporary copies of hot chunks."""

from dataclasses import dataclass
from functools import partial
from math import fsum

import numpy as np

from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Floats,
    Measured,
    Metric,
    Tables,
    count,
    largest,
    lasted,
    select_rows,
)

_MOVE = "pangu.move"
_BATCH = "pangu.move_batch"
_BALANCE = "pangu.balance"
_PLANNED = "pangu.balance_planned"
_HOT = "pangu.chunk_hot"
#: The facts by which placement groups get disks, apart from the return of a server.
_GAINS = ("pangu.joined", "hardware.disk_replaced")


def _move_total(amount: float, tables: Tables) -> float:
    """Return ``amount``, marked as a lower bound if a move, a drain or rebalancing is unfinished."""
    if isinstance(_balance_total(tables), AtLeast):
        return AtLeast(amount)
    return tables.mark_if_unfinished(tables.mark_if_unfinished(amount, _MOVE), "pangu.drained")


def _sum_moved_bytes(tables: Tables, **values: object) -> float:
    return sum(tables.total(kind, "size_bytes", **values) for kind in (_MOVE, _BATCH))


@dataclass(frozen=True, slots=True)
class MoveSummary:
    """The drains or the rebalancing of a run. Amounts are lower bounds if it is not ``is_finished``."""

    #: The disjoint periods, from an operation until its data has moved or the run has ended.
    periods_s: tuple[tuple[float, float], ...]
    is_finished: bool
    moves: int
    size_bytes: float
    #: The time in which some move was running.
    active_s: float

    @property
    def duration_s(self) -> float:
        """The total length of the periods, pauses included."""
        duration_s = fsum(end_s - start_s for start_s, end_s in self.periods_s)
        return duration_s if self.is_finished else AtLeast(duration_s)

    @property
    def bytes_per_s(self) -> float | None:
        """The bytes of the completed moves over the duration; None if there are none."""
        return self.size_bytes / self.duration_s if self.size_bytes and self.duration_s else None


def summarize_moves(reason: str, tables: Tables) -> MoveSummary | None:
    """Summarize the moves for ``reason``, drain or balance; None if none were needed."""
    moves = select_rows(tables.columns(_MOVE) or tables.columns(_BATCH), reason=reason)
    started_s, ended_s = (moves[name] if moves else np.zeros(0) for name in ("started_s", "time_s"))
    if reason == "balance":
        starts_s, ends_s = _find_balancing(tables, ended_s)
    else:
        ordered_s, drained_s = (tables.read_column("pangu.drained", name) for name in ("started_s", "time_s"))
        starts_s, ends_s = _add_unfinished(tables, ordered_s, drained_s, "pangu.drained")
    if not len(starts_s):
        return None
    active = _merge_periods(*_add_unfinished(tables, started_s, ended_s, _MOVE, reason), tables.duration_s)
    return MoveSummary(
        periods_s=_merge_periods(starts_s, ends_s, tables.duration_s),
        is_finished=bool(np.isfinite(ends_s).all()),
        moves=tables.count(_MOVE, reason=reason) + int(tables.total(_BATCH, "moves", reason=reason)),
        size_bytes=_sum_moved_bytes(tables, reason=reason),
        active_s=fsum(end_s - start_s for start_s, end_s in active),
    )


def _add_unfinished(tables: Tables, starts_s: Column, ends_s: Column, ends_as: str, *what: str) -> tuple[Floats, Floats]:
    """Add the unfinished work of a kind to the starts and ends. Its end is infinite."""
    still = tables.collect_durations(None, ends_as, *what)
    open_s = np.zeros(0) if still is None else still.open
    return np.append(starts_s, tables.duration_s - open_s), np.append(ends_s, np.full(len(open_s), np.inf))


def _merge_periods(starts_s: Floats, ends_s: Floats, until_s: float) -> tuple[tuple[float, float], ...]:
    """Return the union of periods, cut at ``until_s``, as disjoint periods in order."""
    order = np.argsort(starts_s, kind="stable")
    starts_s, ends_s = starts_s[order], np.minimum(np.maximum.accumulate(ends_s[order]), until_s)
    is_first = starts_s > np.append(-np.inf, ends_s[:-1])
    return tuple(zip(starts_s[is_first].tolist(), ends_s[np.roll(is_first, -1)].tolist(), strict=True))


def _find_returns_s(tables: Tables) -> Floats:
    """Return when servers came back that had been declared dead. The others have only registered with a new master."""
    dead, returned = (
        zip(tables.read_column(kind, "server").tolist(), tables.read_column(kind, "time_s").tolist(), strict=True)
        for kind in ("pangu.server_dead", "pangu.server_returned")
    )
    first_deaths_s = dict(reversed(list(dead)))
    return np.array([time_s for server, time_s in returned if first_deaths_s.get(server, np.inf) <= time_s])


def _find_balancing(tables: Tables, moved_s: Column) -> tuple[Floats, Floats]:
    """Return the start and end of each period in which the rebalancer had work. The last end may be infinite.

    A period starts with the first operation that took effect since the cluster was last found balanced, or else with its
    first plan. It ends with its last move, which ``moved_s`` gives. After a loss, CRUSH also moves a few intact
    pieces. These queue among the repairs, and are no such period in a run that has only lost disks so far.
    """
    times_s = tables.read_column(_PLANNED, "time_s")
    edges = np.flatnonzero(np.diff(np.r_[False, tables.read_column(_PLANNED, "state").astype(str) != "balanced", False]))
    requested_s = tables.read_column("operations.requested", "time_s")
    joined = tables.lookup("pangu.joined", "server", "time_s")
    machines, actions = (tables.read_column("operations.requested", name).tolist() for name in ("machine", "action"))
    joined_s = [joined.get(name, 0.0) if action == "add" else 0.0 for name, action in zip(machines, actions, strict=True)]
    effective_s, moved_s = np.maximum(requested_s, joined_s), np.sort(moved_s)
    remapped_s = tables.read_column("pangu.groups_remapped", "time_s")
    gained_s = np.concatenate(
        [requested_s, _find_returns_s(tables), *(tables.read_column(kind, "time_s") for kind in _GAINS)]
    )
    periods = []
    for first, after in edges.reshape(-1, 2).tolist():
        since_s = times_s[first - 1] if first else 0.0
        until_s = times_s[after] if after < len(times_s) else np.inf
        is_remapped = ((since_s <= remapped_s) & (remapped_s <= times_s[first])).any()
        if is_remapped and not (gained_s <= until_s).any():
            continue
        is_cause = (effective_s >= since_s) & (requested_s <= times_s[first])
        start_s, end_s = requested_s[is_cause].min(initial=times_s[first]), np.inf
        if after < len(times_s):
            end_s = moved_s[: np.searchsorted(moved_s, times_s[after], side="right")][-1:].max(initial=-1.0)
        if end_s > start_s:
            periods.append((start_s, end_s))
    starts_s, ends_s = np.array(periods, dtype=np.float64).reshape(-1, 2).T
    return starts_s, ends_s


def measure_paused_s(tables: Tables) -> float:
    """Return the seconds for which the rebalancer has waited for repair."""
    lasted_s = np.diff(tables.read_column(_PLANNED, "time_s"), append=tables.duration_s)
    return float(lasted_s[tables.read_column(_PLANNED, "state").astype(str) == "paused"].sum())


def find_blocked_drains(tables: Tables) -> dict[str, str]:
    """Return the reason for each server whose drain was blocked, and has neither ended nor been cancelled since."""
    blocked, drained = (_find_latest_times(tables, kind, "server") for kind in ("pangu.drain_blocked", "pangu.drained"))
    added = _find_latest_times(tables, "operations.requested", "machine", action="add")
    reasons = tables.lookup("pangu.drain_blocked", "server", "reason")
    return {
        server: reasons[server]
        for server, at_s in blocked.items()
        if at_s > max(drained.get(server, -1.0), added.get(server, -1.0))
    }


def measure_balancing_s(tables: Tables) -> Measured:
    """Return the seconds from the operations that unbalanced the cluster until it was balanced."""
    summary = summarize_moves("balance", tables)
    return None if summary is None else summary.duration_s


def _compute_move_rate(reason: str, tables: Tables) -> Measured:
    summary = summarize_moves(reason, tables)
    return None if summary is None else summary.bytes_per_s


def _balance_total(tables: Tables) -> float:
    size_bytes, states = _sum_moved_bytes(tables, reason="balance"), tables.read_column(_PLANNED, "state")
    return AtLeast(size_bytes) if len(states) and states[-1] != "balanced" else size_bytes


def count_joining_servers(tables: Tables) -> Measured:
    """Return the number of machines that were off when added and whose chunk server has not registered yet."""
    if not tables.count("operations.requested", action="add"):
        return None
    added = _find_latest_times(tables, "operations.requested", "machine", action="add")
    off = _find_latest_times(tables, "hardware.machine_switched_off", "machine")
    joined, returned = (_find_latest_times(tables, kind, "server") for kind in ("pangu.joined", "pangu.server_returned"))
    registered_s = {machine: max(joined.get(machine, -1.0), returned.get(machine, -1.0)) for machine in added}
    return float(sum(registered_s[machine] < off.get(machine, np.inf) <= at_s for machine, at_s in added.items()))


def count_unfinished_drains(tables: Tables) -> float:
    """Return the number of unfinished drains, including requested drains that no master has accepted yet."""
    waiting = tables.collect_durations(None, "pangu.drained", "ordered")
    return float(tables.count("pangu.drain_started") - tables.count("pangu.drained") + len(waiting or ()))


def _find_latest_times(tables: Tables, kind: str, machine: str, /, **values: object) -> dict[str, float]:
    """Return the time of the last fact of ``kind`` for each machine; ``machine`` is the column to group by."""
    found = select_rows(tables.columns(kind), **values)
    return dict(zip(found[machine].tolist(), found["time_s"].tolist(), strict=True)) if found else {}


def _find_final_spread(tables: Tables) -> float | None:
    maximum, minimum = (tables.find_last(_BALANCE, column) for column in ("maximum", "minimum"))
    return None if maximum is None or minimum is None else maximum - minimum


def _find_max_spread(tables: Tables) -> Measured:
    samples = tables.columns(_BALANCE)
    return float(np.max(samples["maximum"] - samples["minimum"])) if samples else None


def _count_hot_copies(kind: str, tables: Tables) -> Measured:
    # A controller can order copies of a chunk that was never reported as hot.
    return float(tables.count(kind)) if tables.count(_HOT) or tables.count("pangu.hot_copy_made") else None


def _count_hot_chunks(tables: Tables) -> Measured:
    found = tables.columns(_HOT)
    return float(len(np.unique(found["chunk"]))) if found else None


METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.moves_count",
        "",
        "Number of pangu.move facts: replicas moved from one server to another, for balance, to restore the spread rule, "
        "or from a server that is being drained. "
        "In the batched model, the sum of pangu.move_batch: moves. A lower bound while moves are open.",
        lambda tables: _move_total(tables.count(_MOVE) + tables.total(_BATCH, "moves"), tables),
        label="replicas moved",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.moved_bytes",
        "B",
        "Bytes of all replicas that were moved between servers (pangu.move, pangu.move_batch: sum of size_bytes). A "
        "lower bound while a move or a drain is unfinished.",
        lambda tables: _move_total(_sum_moved_bytes(tables), tables),
        label="data drained or rebalanced",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.balance_moved_bytes",
        "B",
        "Bytes of replicas moved for balance (pangu.move, pangu.move_batch with reason=balance: sum of size_bytes). "
        "A lower bound while rebalancing is unfinished.",
        _balance_total,
        label="data moved by rebalancing",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.misplaced_chunks_count",
        "",
        "Chunks and stripes that have more replicas or pieces in one failure domain than the spread rule allows, at the "
        "end of the run (pangu.misplaced: last chunks). Without a spread rule: the repaired ones that break the "
        "placement policy's own rule, and absent if there are none.",
        lambda tables: tables.find_last("pangu.misplaced", "chunks"),
        label="chunks misplaced at the end",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.misplaced_chunks_max_count",
        "",
        "The most chunks and stripes that broke the spread rule at one time (pangu.misplaced: largest chunks). Without "
        "a spread rule, only the end of the run is checked, as for pangu.misplaced_chunks_count.",
        largest("chunks", "pangu.misplaced"),
        label="most chunks misplaced",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.moves_failed_count",
        "",
        "Number of pangu.move_failed facts: moves that failed and left the replica in its old place.",
        count("pangu.move_failed"),
        label="failed replica moves",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.move_s",
        "s",
        "Time from the master's decision to the end of each move (pangu.move: time_s - started_s). A move that had not "
        "ended counts with the time until the end of the run. The batched model does not measure it.",
        lambda tables: None if tables.count("pangu.placed") else lasted(_MOVE, "started_s")(tables),
        label="replica move time",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "pangu.balancing_s",
        "s",
        "Time from the operation that unbalanced the cluster, or else from the rebalancer's first plan with work, until "
        "the end of its last move (pangu.balance_planned, pangu.move). Pauses count, and periods between which the "
        "cluster was balanced are added up. Placement groups that move in a run with only losses do not count. A "
        "lower bound if something is left to move at the end of the run.",
        measure_balancing_s,
        label="rebalancing time",
        category="duration",
        cumulative=True,
        better="lower",
        headline=True,
    ),
    *(
        Metric(
            f"pangu.{reason}_bytes_per_s",
            "B/s",
            f"Bytes of the completed moves with reason={reason} (pangu.move, pangu.move_batch), over {duration}.",
            partial(_compute_move_rate, reason),
            label=label,
            category="rate",
            better="higher",
        )
        for reason, label, duration in (
            ("balance", "rebalancing throughput", "pangu.balancing_s"),
            ("drain", "drain throughput", "the time in which some server was being drained"),
        )
    ),
    Metric(
        "pangu.disk_moved_bytes",
        "B",
        "Bytes of replicas that were moved between the disks of one server (pangu.disk_move: sum of size_bytes). A "
        "lower bound while such a move is open.",
        lambda tables: tables.mark_if_unfinished(tables.total("pangu.disk_move", "size_bytes"), "pangu.disk_move"),
        label="data moved between disks",
        category="total",
        better="lower",
    ),
    Metric(
        "pangu.disk_move_s",
        "s",
        "Time of each move between the disks of one server (pangu.disk_move: time_s - started_s). A move that had not "
        "ended counts with the time until the end of the run.",
        lasted("pangu.disk_move", "started_s"),
        label="disk-to-disk move time",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "pangu.servers_joined_count",
        "",
        "Number of pangu.joined facts: servers that registered after they had been added.",
        count("pangu.joined"),
        label="chunk servers joined",
        category="total",
    ),
    Metric(
        "pangu.servers_joining_count",
        "",
        "Servers whose addition was requested (operations.requested) and had not registered when the run ended: neither "
        "pangu.joined nor pangu.server_returned since their machine was off.",
        count_joining_servers,
        label="chunk servers still joining",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.drain_s",
        "s",
        "Time from when the master accepted the operator's command until the last replica has left, of each server "
        "that was "
        "drained or decommissioned (pangu.drained: time_s - started_s). A server that is not empty yet counts with the "
        "time until the end of the run; if no master has accepted the command, from the command on.",
        lasted("pangu.drained", "started_s"),
        label="chunk server drain time",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    Metric(
        "pangu.drained_count",
        "",
        "Number of pangu.drained facts: drains that ended.",
        count("pangu.drained"),
        label="chunk servers drained",
        category="total",
    ),
    Metric(
        "pangu.drains_unfinished_count",
        "",
        "Number of pangu.drain_started facts less pangu.drained facts: drains that were running, blocked or cancelled at "
        "the end of the run. Requested drains that no master had accepted count too (run.unfinished).",
        count_unfinished_drains,
        label="unfinished chunk server drains",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.drains_blocked_count",
        "",
        "Number of pangu.drain_blocked facts: times that a drain found no server for some replicas, with the reason.",
        count("pangu.drain_blocked"),
        label="blocked chunk server drains",
        category="total",
        better="lower",
    ),
    *(
        Metric(
            f"pangu.used_{name}_ratio",
            "ratio",
            f"{what} over the live chunk servers in service, in the last sample ({_BALANCE}: {column}). Disk use is "
            "the bytes taken on a server's disks over their capacity.",
            partial(Tables.find_last, kind=_BALANCE, column=column),
            label=label,
            category="share",
        )
        for name, column, what, label in (
            ("max", "maximum", "Highest disk use", "disk use, fullest server"),
            ("min", "minimum", "Lowest disk use", "disk use, emptiest server"),
            ("p50", "median", "Median disk use", "disk use, median server"),
            ("sd", "deviation", "Standard deviation of disk use", "disk use deviation"),
        )
    ),
    Metric(
        "pangu.used_max_disk_ratio",
        "ratio",
        "Bytes on the fullest working disk of the live chunk servers in service over its capacity, at the end of the run "
        "(pangu.fullest_disk).",
        partial(Tables.find_last, kind="pangu.fullest_disk", column="used"),
        label="fullest disk at the end",
        category="share",
        better="lower",
    ),
    Metric(
        "pangu.used_spread_ratio",
        "ratio",
        "pangu.used_max_ratio less pangu.used_min_ratio: the difference between the fullest and the emptiest server at "
        "the end of the run.",
        _find_final_spread,
        label="disk use spread",
        category="share",
        better="lower",
    ),
    Metric(
        "pangu.used_spread_max_ratio",
        "ratio",
        f"The largest difference between the fullest and the emptiest server in any sample ({_BALANCE}: maximum - "
        "minimum).",
        _find_max_spread,
        label="peak disk use spread",
        category="share",
        better="lower",
        sampled=True,
    ),
    Metric(
        "pangu.hot_chunks_count",
        "",
        "Chunks that were read so much that they got temporary copies (pangu.chunk_hot).",
        _count_hot_chunks,
        label="hot chunks",
        category="total",
    ),
    Metric(
        "pangu.hot_copies_made_count",
        "",
        "Temporary copies of hot chunks that were made (pangu.hot_copy_made).",
        partial(_count_hot_copies, "pangu.hot_copy_made"),
        label="hot chunk copies made",
        category="total",
    ),
    Metric(
        "pangu.hot_copies_dropped_count",
        "",
        "Temporary copies that were dropped because they were no longer read (pangu.hot_copy_dropped).",
        partial(_count_hot_copies, "pangu.hot_copy_dropped"),
        label="hot chunk copies dropped",
        category="total",
    ),
    Metric(
        "pangu.hot_copy_s",
        "s",
        "Time from the request for a temporary copy until it can be read (pangu.hot_copy_made). A copy that was not "
        "ready counts with the time until the end of the run.",
        lasted("pangu.hot_copy_made", "since_s"),
        label="hot chunk copy time",
        category="duration",
        better="lower",
        statistics=True,
    ),
)
