"""The part of the oracle "figures against facts" that compares curves with single events.

It imports nothing of the package. :func:`check_stored_figures` reads a run's Parquet tables and the CSV files of its
figures, so it can also check the results of another version:
``python -m tests.tools.accuracy.figure_events RUN_FOLDER FIGURES_FOLDER``.

- No curve reacts before a fault: a bin ends at the fault, and each bin has the value that its own events give.
- Rates integrate to the requests that ended, and to the bytes of the requests and of the repairs.
- The missing replicas are those that the master lost, from the crash of their machine until their repair.
- Each dot is a request, at its start or at the fault that it met. Thinning keeps the slowest and the failed ones.
- A bar of the Gantt chart is an attempt, and ends no later than its machine.
"""

import json
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import pairwise
from pathlib import Path

import numpy as np
import numpy.typing as npt
import pandas as pd

#: The cause without numbers, and the detail.
Finding = tuple[str, str]
Floats = npt.NDArray[np.float64]

#: The figures that :func:`check_stored_figures` reads.
FIGURE_NAMES = ("recovery", "throughput", "latency", "goodput", "redundancy", "repair", "job-gantt")
PANGU = "pangu.operation"
#: The facts that end the requests of workloads.
_REQUEST_KINDS = (
    PANGU,
    "nuwa.operation",
    "fuxi.service_request",
    "ots.operation",
    "oss.operation",
    "rds.transaction",
    "ace.page",
)
#: The labels of the rates of failures, and of the rates of all answers.
_FAILURE_LABELS = ("failed", "with an error")
_ANSWER_LABELS = ("answered", "goodput", "run")
#: All requests of an outcome are drawn up to this number.
_MAX_UNTHINNED = 3000
#: A thinned figure must show the slowest request of each outcome in each of so many parts of the run.
_MOMENTS = 100
#: A copy counts as a replica when it is on the disk, and the master records its repair at most this much later.
_REPAIR_COMMIT_S = 0.1
_EPSILON_S = 1e-6


@dataclass(frozen=True, kw_only=True)
class RunFacts:
    """The facts of a run."""

    #: Returns the table of a kind of fact, without rows or columns if the run has none.
    read: Callable[[str], pd.DataFrame]
    duration_s: float
    #: The ascending times at which faults or other triggers start.
    onsets_s: Sequence[float]


@dataclass(frozen=True, kw_only=True)
class Curve:
    """Steps, each of which lasts until the next ``x``, or dots."""

    x: Floats
    y: Floats
    #: A mask of the steps that are marked as bounds.
    is_bound: npt.NDArray[np.bool_] | None = None

    def integrate(self) -> Floats:
        """Return the area under the steps up to each ``x``."""
        return np.append(0.0, np.cumsum(self.y[:-1] * np.diff(self.x)))

    def evaluate(self, times_s: Floats) -> Floats:
        """Return the value of the steps at each time; 0 before the first."""
        values: Floats = np.append(0.0, self.y)[np.searchsorted(self.x, times_s, side="right")]
        return values


def open_facts(run_folder: Path) -> RunFacts:
    """Return the facts of a stored run whose only triggers are faults."""

    @cache
    def read(kind: str) -> pd.DataFrame:
        path = run_folder / "facts" / f"{kind}.parquet"
        return pd.read_parquet(path) if path.is_file() else pd.DataFrame()

    duration_s = json.loads((run_folder / "summary.json").read_bytes())["duration_s"]
    onsets_s = sorted({time_s for time_s in read("faults.started").get("time_s", ()) if time_s < duration_s})
    return RunFacts(read=read, duration_s=duration_s, onsets_s=onsets_s)


def read_figures(folder: Path) -> dict[str, pd.DataFrame]:
    """Return the CSV files of a folder of figures, by the figure's name."""
    paths = {name: folder / f"{name}.csv" for name in FIGURE_NAMES}
    return {name: pd.read_csv(path) for name, path in paths.items() if path.is_file()}


def check_stored_figures(facts: RunFacts, figures: Mapping[str, pd.DataFrame]) -> Iterator[Finding]:
    """Yield each disagreement between the rows of the figures of a single run without a baseline, and its facts."""
    for name, rows in figures.items():
        if name != "job-gantt":
            yield from _check_cuts(facts, name, rows)
    for kind in _REQUEST_KINDS:
        yield from _check_workloads(facts, figures, kind)
    yield from _check_missing_replicas(facts, figures)
    yield from _check_repair_traffic(facts, figures)
    yield from _check_gantt(facts, figures)


def _select_curves(figures: Mapping[str, pd.DataFrame], figure: str, panel: str) -> dict[str, Curve]:
    """Return the series of a panel by their labels."""
    if figure not in figures:
        return {}
    rows = figures[figure][figures[figure]["panel"] == panel]
    return {
        str(label): Curve(
            x=own["x"].to_numpy(),
            y=own["y"].to_numpy(),
            is_bound=own["x"].isin(rows["x"][rows["series"] == f"bound of {label}"]).to_numpy(),
        )
        for label, own in rows.groupby("series")
        if not str(label).startswith("bound of ")
    }


def _check_cuts(facts: RunFacts, figure: str, rows: pd.DataFrame) -> Iterator[Finding]:
    """Report the bins that show something on both sides of a fault."""
    is_binned = rows["y_unit"].isin(("1/s", "B/s")) | rows["series"].isin(("p50", "p99", "replicas to restore"))
    for (panel, label), own in rows[is_binned].groupby(["panel", "series"]):
        curve = Curve(x=own["x"].to_numpy(), y=own["y"].to_numpy())
        for onset_s in facts.onsets_s:
            if np.abs(curve.x - onset_s).min() > _EPSILON_S and curve.evaluate(np.array([onset_s]))[0] > 0:
                start_s = curve.x[curve.x < onset_s].max()
                yield f"a bin of the {figure} figure spans a fault", f"{panel} {label}: {start_s:g} s for {onset_s:g} s"


# Requests


def read_requests(facts: RunFacts, kind: str) -> pd.DataFrame:
    """Return rows of ``count`` requests that took ``latency_s`` and ended between ``from_s`` and ``time_s``."""
    requests = facts.read(kind)
    if requests.empty:
        return facts.read(f"{kind}_bin")
    if kind == PANGU and (requests["load"] != "").any():
        requests = requests[requests["load"] != ""]
    # The sessions of a workload of Nuwa have its name and a number.
    loads = requests["owner"].str.extract(r"^([\w-]+)-\d+$")[0].fillna("") if "owner" in requests else ""
    return requests.assign(
        count=1,
        from_s=requests["time_s"],
        latency_s=requests["time_s"] - requests["start_s"],
        ok=requests["ok"] if "ok" in requests else requests["error"] == "",
        op=requests.get("op", ""),
        load=requests.get("load", loads),
    )


def accept_regular_answers(facts: RunFacts, requests: pd.DataFrame, load: str) -> pd.DataFrame:
    """Return the requests of a workload, with the errors that it expects as successes."""
    own = requests[requests["load"] == load]
    answers = facts.read("workloads.regular_answer")
    if answers.empty or "error" not in own:
        return own
    return own.assign(ok=own["ok"] | own["error"].isin(answers["error"][answers["load"] == load]))


def _list_open_starts_s(facts: RunFacts, load: str) -> Floats:
    unfinished = facts.read("run.unfinished")
    if unfinished.empty:
        return np.zeros(0)
    # A client that pauses has no request.
    own = unfinished[(unfinished["load"] == load) & (unfinished["what"] != "")]
    return np.repeat(own["start_s"].to_numpy(), own["count"])


def _list_drops_s(facts: RunFacts, load: str) -> Floats:
    dropped = facts.read("workloads.dropped")
    return np.zeros(0) if dropped.empty else dropped["time_s"][dropped["load"] == load].to_numpy()


def _attribute(start_s: Floats, end_s: Floats | float, onsets_s: Sequence[float]) -> Floats:
    """Return the time of each request: its start, or the last trigger that it met."""
    for onset_s in onsets_s:
        start_s = np.where((start_s < onset_s) & (onset_s <= end_s), onset_s, start_s)
    return start_s


def _check_workloads(facts: RunFacts, figures: Mapping[str, pd.DataFrame], kind: str) -> Iterator[Finding]:
    requests = read_requests(facts, kind)
    if requests.empty:
        return
    requests = requests[requests["load"] != ""]
    for panel in figures["goodput"]["panel"].unique() if "goodput" in figures else ():
        if panel.lower() == kind.partition(".")[0]:
            yield from check_request_rates("goodput", requests, _select_curves(figures, "goodput", panel))
    loads = requests["load"].unique()
    for load in loads:
        own = accept_regular_answers(facts, requests, load)
        for figure in ("recovery", "throughput"):
            yield from _check_throughput(facts, figures, figure, own)
        latencies = _select_curves(figures, "latency", load)
        recovery = _select_curves(figures, "recovery", f"latency of {load}")
        for curves in (latencies, recovery):
            percentiles = {label: curve for label, curve in curves.items() if label in ("p50", "p99")}
            yield from check_percentiles(facts, own, None, percentiles)
        # Histograms have no dots, and the recovery figure has the latency of at most two workloads.
        if "simulated" not in own and (recovery or len(loads) == 1):
            yield from _check_dots(facts, own, recovery)


def _check_throughput(
    facts: RunFacts, figures: Mapping[str, pd.DataFrame], figure: str, own: pd.DataFrame
) -> Iterator[Finding]:
    load = own["load"].iloc[0]
    curves = _select_curves(figures, figure, load)
    if "run" not in curves:
        yield f"the {figure} figure lacks a workload", load
    elif (figures[figure]["y_unit"][figures[figure]["panel"] == load] == "B/s").all():
        yield from _check_byte_rate(facts, figure, own, curves["run"])
    else:
        drops_s = _list_drops_s(facts, load)
        dropped = pd.DataFrame({"from_s": drops_s, "time_s": drops_s, "count": 1, "ok": False})
        arrivals = pd.concat([own, dropped]) if len(drops_s) else own
        if figure == "recovery" and not arrivals["ok"].all() and "failed" not in curves:
            yield "the recovery figure lacks the rate of failures", load
        yield from check_request_rates(figure, arrivals, curves)


def check_request_rates(figure: str, requests: pd.DataFrame, curves: Mapping[str, Curve]) -> Iterator[Finding]:
    """Check that the rates of answers and of failures count the requests that ended, in each bin and in total."""
    for label, curve in curves.items():
        if label not in (*_ANSWER_LABELS, *_FAILURE_LABELS):
            continue
        own = requests[requests["ok"] != (label in _FAILURE_LABELS)]
        from_s, until_s, count = (own[name].to_numpy() for name in ("from_s", "time_s", "count"))
        for (start_s, end_s), rate in zip(pairwise(curve.x), curve.y, strict=False):
            least = count[(from_s >= start_s) & (until_s < end_s)].sum()
            most = count[(until_s >= start_s) & (from_s <= end_s)].sum()
            if not least - 0.5 <= rate * (end_s - start_s) <= most + 0.5:
                detail = f"{label} from {start_s:g} s to {end_s:g} s: {rate:.4g}/s, but {least} requests ended"
                yield f"a rate in the {figure} figure differs from the requests that ended", detail
                break
        if abs((total := curve.integrate()[-1]) - count.sum()) > 0.5:
            yield f"a rate in the {figure} figure has a wrong integral", f"{label}: {total:.6g} for {count.sum()}"


def _check_byte_rate(facts: RunFacts, figure: str, own: pd.DataFrame, curve: Curve) -> Iterator[Finding]:
    """Check the bytes up to each edge: all of the requests that had succeeded, and none of those that had not started."""
    load = own["load"].iloc[0]
    totals = curve.integrate()
    open_starts_s = _list_open_starts_s(facts, load)
    max_size_bytes = (own["size_bytes"] / own["count"]).max()
    for edge_s, total in zip(curve.x, totals, strict=True):
        least = own["size_bytes"][own["ok"] & (own["time_s"] < edge_s)].sum()
        most = own["size_bytes"][own["from_s"] - own["latency_s"] <= edge_s].sum()
        most += np.count_nonzero(open_starts_s <= edge_s) * max_size_bytes
        if not least - 1 <= total <= most + 1:
            detail = f"{load} until {edge_s:g} s: {total:.6g} B, not {least:.6g} to {most:.6g} B"
            yield f"a byte rate in the {figure} figure differs from the requests", detail
            break
    # Brief requests count with their answers, and long ones as they progress.
    succeeded_bytes = own["size_bytes"][own["ok"]].sum()
    moved_bytes = succeeded_bytes
    if not (progress := facts.read("pangu.progress")).empty:
        last = progress[(progress["load"] == load) & (progress["time_s"] == facts.duration_s)]
        moved_bytes += last["in_flight_bytes"].sum() + last["abandoned_bytes"].sum()
    if not np.isclose(totals[-1], [succeeded_bytes, moved_bytes], rtol=1e-6).any():
        detail = f"{load}: {totals[-1]:.6g} B for {succeeded_bytes:.6g} or {moved_bytes:.6g} B"
        yield f"a byte rate in the {figure} figure has a wrong integral", detail


def check_percentiles(
    facts: RunFacts, own: pd.DataFrame, failures: Sequence[str] | None, curves: Mapping[str, Curve]
) -> Iterator[Finding]:
    """Check one workload's percentiles by rank. ``failures``: the errors that are certainly failures; None for all."""
    load = own["load"].iloc[0]
    has_drops = not (facts.read("workloads.dropped").empty and facts.read("workloads.dropped_batch").empty)
    open_starts_s = _list_open_starts_s(facts, load)
    open_s = _attribute(open_starts_s, np.inf, facts.onsets_s)
    failed = (~own["ok"] if failures is None else own["error"].isin(failures) & ~own["ok"]).to_numpy()
    from_s, until_s, latency_s, count, ok = (
        own[name].to_numpy() for name in ("from_s", "time_s", "latency_s", "count", "ok")
    )
    if "simulated" in own:
        from_s, until_s = (_attribute(end_s - latency_s, end_s, facts.onsets_s) for end_s in (from_s, until_s))
    else:
        from_s = until_s = _attribute(own["start_s"].to_numpy(), until_s, facts.onsets_s)
    for label, curve in curves.items():
        share = int(label[1:]) / 100
        assert curve.is_bound is not None
        for (start_s, end_s), shown_s, is_bound in zip(pairwise(curve.x), curve.y, curve.is_bound, strict=False):
            overlaps = ((until_s > start_s) | (from_s >= start_s)) & (from_s < end_s)
            inside = overlaps & (from_s >= start_s) & (until_s <= end_s)
            lost = count[inside & failed].sum()
            ages_s = facts.duration_s - open_starts_s[(open_s >= start_s) & (open_s < end_s)]
            waiting = len(ages_s)
            if np.isfinite(shown_s) and lost > waiting and not count[overlaps & ~failed].any():
                yield "the latency figure has a value where nothing succeeded", f"{load} {label} from {start_s:g} s"
                return
            if np.isnan(shown_s):
                is_wrong = "simulated" not in own and count[inside & ok & (until_s < end_s)].any()
            else:
                slowest_s = np.max(latency_s[inside & ok], initial=0.0)
                slower = (ok | failed) & (np.where(failed, np.maximum(latency_s, slowest_s), latency_s) > 1.001 * shown_s)
                faster = ok & (latency_s < 0.999 * shown_s)
                total = count[overlaps].sum() + waiting
                is_wrong = count[inside & slower].sum() > (1 - share) * total + 2
                # A bound also counts the requests that still wait.
                is_wrong |= not (has_drops or is_bound) and count[inside & faster].sum() > share * total + 2
                # Not even a bound exceeds the slowest request of its own bin.
                is_wrong |= shown_s > 1.001 * np.max(np.append(latency_s[overlaps], ages_s), initial=0.0)
            if is_wrong:
                problem = "leaves out failed requests" if lost else "shows a wrong percentile"
                detail = f"{load} {label} from {start_s:g} s is {shown_s:.4g} s; {lost} of {count[inside].sum()} failed"
                yield f"the latency figure {problem}", detail
                return


def _count_points(x: Floats, y: Floats) -> Counter[tuple[int, int]]:
    """Return how often each pair of times occurs, in nanoseconds."""
    return Counter(zip(*(np.rint(times_s * 1e9).astype(np.int64).tolist() for times_s in (x, y)), strict=True))


def _check_dots(facts: RunFacts, own: pd.DataFrame, curves: Mapping[str, Curve]) -> Iterator[Finding]:
    load = own["load"].iloc[0]
    ok = own["ok"].to_numpy()
    starts_s = own["start_s"].to_numpy()
    ends_s = own["time_s"].to_numpy()
    open_starts_s = _list_open_starts_s(facts, load)
    drops_s = _list_drops_s(facts, load)
    outcomes = {
        "succeeded": (starts_s[ok], ends_s[ok]),
        "failed": (starts_s[~ok], ends_s[~ok]),
        "dropped": (drops_s, drops_s),
        "unanswered": (open_starts_s, np.full(len(open_starts_s), facts.duration_s)),
    }
    for outcome, (start_s, end_s) in outcomes.items():
        expected = Curve(x=_attribute(start_s, end_s, facts.onsets_s), y=end_s - start_s)
        drawn = curves.get(outcome, Curve(x=np.zeros(0), y=np.zeros(0)))
        detail = f"{load}: {len(drawn.x)} dots for {len(start_s)} requests ({outcome})"
        if _count_points(drawn.x, drawn.y) - _count_points(expected.x, expected.y):
            yield "a dot is no request", detail
        elif len(drawn.x) < len(start_s) <= _MAX_UNTHINNED:
            yield "requests have no dots", detail
        elif _find_slowest_s(drawn, facts.duration_s) != _find_slowest_s(expected, facts.duration_s):
            yield "thinning has lost the slowest request of a moment", detail


def _find_slowest_s(dots: Curve, duration_s: float) -> dict[int, float]:
    """Return the largest latency in each moment that has a dot."""
    moments = np.minimum(dots.x * (_MOMENTS / duration_s), _MOMENTS - 1).astype(np.int64)
    return {int(moment): round(dots.y[moments == moment].max(), 9) for moment in np.unique(moments)}


# Chunks


def _sum_until(times_s: Floats, amounts: Floats, at_s: Floats) -> Floats:
    """Return the total of the amounts up to and including each of ``at_s``."""
    order = np.argsort(times_s)
    return Curve(x=times_s[order], y=np.cumsum(amounts[order], dtype=np.float64)).evaluate(at_s)


def _read_column(facts: RunFacts, kind: str, column: str) -> Floats:
    return np.asarray(facts.read(kind).get(column, ()), dtype=np.float64)


def _check_missing_replicas(facts: RunFacts, figures: Mapping[str, pd.DataFrame]) -> Iterator[Finding]:
    """Compare the curves with the samples, the losses and the repairs. They are drawn from none of the latter two."""
    samples = facts.read("pangu.redundancy")
    for figure in ("recovery", "redundancy") if not samples.empty else ():
        levels = {int(label.split()[0]): curve for label, curve in _select_curves(figures, figure, "redundancy").items()}
        if not levels and figure == "recovery":
            continue
        for missing, own in samples[samples["missing"] > 0].groupby("missing"):
            curve = levels.get(int(str(missing)), Curve(x=np.zeros(0), y=np.zeros(0)))
            # A sample may precede a change of the same instant.
            sides = [curve.evaluate(own["time_s"].to_numpy() + shift_s) for shift_s in (-_EPSILON_S, 0.0)]
            if not np.any(np.array(sides) == own["chunks"].to_numpy(), axis=0).all():
                yield f"the degraded chunks of the {figure} figure differ from the samples", f"{missing} missing"
        for missing, curve in levels.items():
            if curve.y[curve.x < min(facts.onsets_s, default=np.inf)].any():
                yield f"the {figure} figure has degraded chunks before the fault", f"{missing} missing"
        yield from _check_losses(facts, figure, levels)


def _check_losses(facts: RunFacts, figure: str, levels: Mapping[int, Curve]) -> Iterator[Finding]:
    """Check the missing replicas of a run in which only machines crashed, and the master declared them all dead."""
    crashes = facts.read("hardware.machine_crashed")
    dead = facts.read("pangu.server_dead")
    if dead.empty or crashes.empty or sorted(dead["server"]) != sorted(crashes["machine"]):
        return
    losses = facts.read("pangu.replicas_lost")
    lost_s = losses["server"].map(crashes.set_index("machine")["time_s"]).to_numpy()
    repaired_s = _read_column(facts, "pangu.repair", "time_s")
    repaired = _read_column(facts, "pangu.repair", "chunks")
    # An open chunk counts only once it is sealed, which is at the latest when the master learns of its loss.
    has_open_chunks = (losses["cause"] != "silent").any()
    counted_s = losses["time_s"].to_numpy() if has_open_chunks else lost_s
    times_s = np.concatenate([lost_s, counted_s, *(curve.x for curve in levels.values())])
    # The curve of the batched model does not follow each repair.
    if facts.read("pangu.placed").empty:
        times_s = np.append(times_s, repaired_s)
    restart_s = _read_column(facts, "hardware.machine_restarted", "time_s").min(initial=np.inf)
    times_s = np.unique(times_s[times_s < restart_s])
    lost = losses["replicas"].to_numpy()
    most = _sum_until(lost_s, lost, times_s) - _sum_until(repaired_s, repaired, times_s)
    least = _sum_until(counted_s, lost, times_s) - _sum_until(repaired_s, repaired, times_s + _REPAIR_COMMIT_S)
    shown = sum((missing * curve.evaluate(times_s) for missing, curve in levels.items()), np.zeros(len(times_s)))
    for index in np.flatnonzero((shown < least) | (shown > most))[:1]:
        detail = f"at {times_s[index]:g} s: {shown[index]:g} replicas, not {least[index]:g} to {most[index]:g}"
        yield f"the degraded chunks of the {figure} figure differ from the losses and repairs", detail


def _check_repair_traffic(facts: RunFacts, figures: Mapping[str, pd.DataFrame]) -> Iterator[Finding]:
    repairs = facts.read("pangu.repair")
    if repairs.empty:
        return
    curves = _select_curves(figures, "recovery", "repair") or _select_curves(figures, "repair", "repair")
    if not curves:
        yield "no figure has the repair traffic", f"{len(repairs)} repairs"
        return
    curve = curves["repair"]
    sizes = repairs["size_bytes"].to_numpy()
    # Copies that failed or had not ended have no fact with their size, so the run must have repaired a whole chunk.
    other_copies = len(facts.read("pangu.repair_failed")) + facts.read("pangu.repair_queue")["running"].iloc[-1]
    other_bytes = other_copies * (repairs["size_bytes"] / repairs["chunks"]).max()
    first_loss_s = _read_column(facts, "pangu.replicas_lost", "time_s").min()
    least = _sum_until(repairs["time_s"].to_numpy(), sizes, curve.x)
    most = _sum_until(repairs["started_s"].to_numpy(), sizes, curve.x - _EPSILON_S)
    most += other_bytes * (curve.x > first_loss_s)
    totals = curve.integrate()
    for index in np.flatnonzero((totals < 0.999 * least) | (totals > 1.001 * most))[:1]:
        detail = f"until {curve.x[index]:g} s: {totals[index]:.6g} B, not {least[index]:.6g} to {most[index]:.6g} B"
        yield "the repair traffic differs from the repairs", detail
    for index in np.flatnonzero((curve.y > 0) & (curve.x < first_loss_s - _EPSILON_S))[:1]:
        yield "the repair traffic starts before the loss is known", f"{curve.x[index]:g} s for {first_loss_s:g} s"


# Jobs


def _read_attempts(facts: RunFacts) -> pd.DataFrame:
    """Return a row for each attempt. It ends when its JobMaster says so, or when its machine crashes before that."""
    ended = facts.read("fuxi.instance_ended")
    abandoned = facts.read("fuxi.instance_abandoned")
    parts = [ended[~ended["is_repeat"]], facts.read("fuxi.instance_open")]
    if not abandoned.empty:
        parts.append(abandoned.assign(time_s=abandoned["ended_s"]))
    attempts = pd.concat([part for part in parts if not part.empty], ignore_index=True)
    attempts = attempts.loc[attempts.index.repeat(attempts["count"].astype(int))].reset_index()
    restarts = facts.read("hardware.machine_restarted")
    for crash in facts.read("hardware.machine_crashed").to_dict("records"):
        back_s = np.inf
        if not restarts.empty:
            is_next = (restarts["machine"] == crash["machine"]) & (restarts["time_s"] >= crash["time_s"])
            back_s = min(restarts["time_s"][is_next], default=np.inf)
        # An attempt that was sent to a dead machine never ran.
        last_s = attempts["started_s"].clip(lower=crash["time_s"])
        is_hit = (attempts["machine"] == crash["machine"]) & (attempts["started_s"] < back_s)
        attempts["time_s"] = attempts["time_s"].mask(is_hit & (attempts["time_s"] > last_s), last_s)
    return attempts


def _check_gantt(facts: RunFacts, figures: Mapping[str, pd.DataFrame]) -> Iterator[Finding]:
    if facts.read("fuxi.instance_ended").empty:
        return
    if "job-gantt" not in figures:
        yield "a run with jobs has no Gantt chart", ""
        return
    bars = figures["job-gantt"].query("panel == 'machines'").dropna(subset="high")
    drawn = _count_points(bars["low"].to_numpy(), bars["high"].to_numpy())
    # The chart shows one of the jobs.
    jobs = [
        _count_points(own["started_s"].to_numpy(), own["time_s"].to_numpy())
        for _, own in _read_attempts(facts).groupby("job")
    ]
    expected = max(jobs, key=lambda attempts: (attempts & drawn).total())
    if wrong := (drawn - expected) or (expected - drawn):
        start_ns, end_ns = min(wrong)
        detail = f"{wrong.total()} of {drawn.total()}, such as that from {start_ns / 1e9:g} s to {end_ns / 1e9:g} s"
        yield "the bars of the Gantt chart differ from the lives of the attempts", detail


def main(run_folder: str, figures_folder: str) -> int:
    """Print the findings of a stored run, and return 1 if there are any."""
    findings = list(check_stored_figures(open_facts(Path(run_folder)), read_figures(Path(figures_folder))))
    for cause, detail in findings:
        print(f"{cause}: {detail}")
    return int(bool(findings))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
