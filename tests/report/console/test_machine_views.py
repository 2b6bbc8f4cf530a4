"""Views of machines and curves, against the scenario's faults and against other tables of the run."""

from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.report.data.curves import build_curves
from feitian_sim.report.data.machine_views import (
    SAMPLE_OPTION,
    STATES,
    Changes,
    build_views,
    extract_changes,
    trace_states,
)
from feitian_sim.report.data.stored_run import StoredRun


def history(run: StoredRun, changes: Changes, machine: str) -> list[tuple[float, int]]:
    own = changes.places == run.machines[machine]
    return list(zip(changes.times_s[own].tolist(), changes.values[own].tolist(), strict=True))


def at(changes: Changes, time_s: float) -> dict[int, int]:
    past = changes.times_s <= time_s
    return dict(zip(changes.places[past].tolist(), changes.values[past].tolist(), strict=True))


def test_states_follow_the_faults_and_the_worst_is_shown(small: Path):
    run = StoredRun(small)

    def story(machine: str) -> list[tuple[int, str]]:
        return [(round(time_s), STATES[code].label) for time_s, code in history(run, trace_states(run), machine)]

    (back_s,) = run.get_columns("hardware.machine_restarted", "time_s")[0]
    assert story("r3/m1") == [(0, "up"), (12, "down"), (round(back_s), "under a fault"), (80, "up"), (97, "cut off")]
    assert story("r2/m0") == [(0, "up"), (70, "cut off"), (75, "up")]
    assert story("r1/m2") == [(0, "up"), (85, "disk failed")]
    assert story("r1/m1") == [(0, "up")]


def test_short_chunks_of_machines_add_up_to_those_of_the_cell(small: Path):
    run = StoredRun(small)
    (changes,) = next(view for view in build_views(run) if view.id == "missing").choices.values()
    short = feitian_sim.load(small).table("pangu.redundancy").query("missing == 1").set_index("time_s").chunks
    # Until it is repaired, each such chunk lies on the machine that is down and on two others.
    assert at(changes, 15)[run.machines["r3/m1"]] == short[15] > 0
    assert sum(at(changes, 15).values()) == 3 * short[15]
    assert sum(at(changes, 10).values()) == sum(at(changes, 55).values()) == short[55] == 0


def test_a_stripe_that_lacks_a_piece_is_shown_on_all_its_machines(coded: Path):
    run = StoredRun(coded)
    (changes,) = next(view for view in build_views(run) if view.id == "missing").choices.values()
    short = feitian_sim.load(coded).table("pangu.redundancy").query("missing > 0")
    left = ((9 - short.missing) * short.chunks).groupby(short.time_s).sum()
    assert left[15] > left[60]
    assert [sum(at(changes, time_s).values()) for time_s in left.index] == left.tolist()


@pytest.mark.slow
def test_the_repair_traffic_of_a_code_has_what_was_read(coded: Path):
    curves = {curve.title: curve for curve in build_curves(StoredRun(coded))}
    assert "Stripes and chunks degraded" in curves
    rates = curves["Repair traffic"].values
    # A piece is written after its six sources have been read, and some are still being read at the end.
    widths_s = np.diff(curves["Repair traffic"].times_s, append=StoredRun(coded).duration_s)
    read_bytes = np.cumsum(rates["read for repairs"] * widths_s)
    written_bytes = np.cumsum(rates["repairs"] * widths_s)
    assert (read_bytes >= 6 * written_bytes - 1).all()
    assert written_bytes[-1] >= 0.999 * StoredRun(coded).tables.total("pangu.repair", "size_bytes") > 0


def test_requests_to_a_cpu_have_curves(queue: Path, tmp_path: Path):
    results = feitian_sim.run(queue, output=tmp_path)
    run = StoredRun(results.directory)
    served = next(curve for curve in build_curves(run) if curve.title == "Requests served")
    count = len(run.facts["hardware.request"]["time_s"])
    assert list(served.values) == ["requests"]
    assert np.nan_to_num(served.values["requests"]) @ np.diff(served.times_s, append=run.duration_s) == pytest.approx(
        count
    )


@pytest.mark.slow
def test_samples_leave_the_digest_and_a_run_without_them_names_the_option(small: Path, tmp_path: Path):
    plain = feitian_sim.run(small.parent / "small.yaml", overrides=["cluster.sample_machines=null"], output=tmp_path)
    assert plain.digest == feitian_sim.load(small).digest
    views = {view.id: view for view in build_views(StoredRun(plain.directory))}
    assert list(views) == ["state", "disk"]
    assert views["disk"].note.endswith(SAMPLE_OPTION)
    sampled = next(view for view in build_views(StoredRun(small)) if view.id == "disk")
    assert at(sampled.choices[""], 0) == at(views["disk"].choices[""], 0)


def test_curves_count_every_request_and_those_that_had_not_ended(small: Path):
    curves = {curve.title: curve for curve in build_curves(StoredRun(small))}
    results = feitian_sim.load(small)
    served = curves["Requests served"]
    widths_s = np.diff(served.times_s, append=100)
    assert np.nan_to_num(served.values["users"]) @ widths_s == pytest.approx(results.table("pangu.operation").ok.sum())
    waiting = results.table("run.unfinished").query("load == 'users' and ends_as == 'pangu.operation'")
    assert curves["Requests in flight"].values["users"][-1] >= len(waiting) > 0
    assert np.nanmax(curves["Max latency"].values["users"]) >= 100 - waiting.start_s.min() - 1e-9
    assert {label: y.max() for label, y in curves["Machines in trouble"].values.items()} == {
        "down": 1, "cut off": 3, "disk failed": 1, "under a fault": 1,
    }  # fmt: skip


def test_changes_say_what_the_samples_say():
    draw = np.random.default_rng(1).integers
    places, times_s, values = draw(0, 5, 400), np.sort(draw(0, 50, 400)), draw(0, 3, 400)
    changes = extract_changes(places, times_s, values)
    assert len(changes.places) < 200
    assert all(at(changes, time_s) == at(Changes(places, times_s, values), time_s) for time_s in range(50))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "machines"),
    [
        ("r1/m2/d1", ["r1/m2"]),
        ("pangu.master@r0/m1#2", ["r0/m1"]),
        ("tcp://r3/m0:10260", ["r3/m0"]),
        ("r2/switch", ["r2/m0", "r2/m1", "r2/m2"]),
        ("r0/m0,r1/m1", ["r0/m0", "r1/m1"]),
        ("/r1/m1", []),
        ("pangu.chunkserver", []),
    ],
)
def test_a_text_names_machines(small: Path, text: str, machines: list[str]):
    run = StoredRun(small)
    assert run.list_named_machines(text) == [run.machines[name] for name in machines]
