"""How the work of a run lies over simulated time, and what is made of it for the time left."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from feitian_sim.experiments.estimate import estimate as estimates
from feitian_sim.experiments.estimate.estimate import estimate
from feitian_sim.experiments.estimate.extrapolation import Account, measured_costs
from feitian_sim.experiments.estimate.pieces import Piece, pieces_of
from feitian_sim.experiments.estimate.pilot import Pilot, pilot_run
from feitian_sim.experiments.runs import progress
from feitian_sim.experiments.runs.progress import Progress, ProgressReporter
from feitian_sim.scenario import Loaded, load_text

HEAD = """
name: profile
duration: 100s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2}}
"""
LOADS = """
pangu: {dataset: {bytes: 10GiB}}
load:
  - {kind: read, arrival: {kind: constant, rate: 1000/s}, stop: 50s}
"""


def work_profile(loaded: Loaded) -> Callable[[float], float]:
    """The share of a run's work that lies before an instant."""
    pieces = pieces_of(loaded)
    return lambda time_s: sum(piece.done(time_s) for piece in pieces) / sum(piece.cost_s for piece in pieces)


def pilot_of(spent: Callable[[float], float], reached_s: float, *, is_whole: bool = False) -> Pilot:
    """A pilot run that has cost ``spent(time_s)`` at each instant."""
    return Pilot(1.0, tuple((reached_s * n / 100, spent(reached_s * n / 100)) for n in range(101)), is_whole, 100, 200)


SAMPLES = Piece("samples", 0.0, 100.0, 100, 0.01)


def test_work_ends_with_the_loads():
    done = work_profile(load_text(HEAD + LOADS))
    assert done(0.0) == 0.0
    assert done(25.0) == pytest.approx(0.5, abs=0.02)
    assert done(50.0) > 0.98
    assert done(100.0) == pytest.approx(1.0)


def test_work_grows_while_clients_begin():
    """With a ramp of half the run, a third of all operations is done in it."""
    load = "pangu: {dataset: {bytes: 10GiB}}\nload:\n  - {kind: read, clients: 8, read_size: 64MiB, ramp: 50s}\n"
    done = work_profile(load_text(HEAD + load))
    assert done(25.0) == pytest.approx(1 / 12, abs=0.03)
    assert done(50.0) == pytest.approx(1 / 3, abs=0.03)
    assert done(100.0) == pytest.approx(1.0)


def test_jobs_that_fill_the_cluster_wait_for_each_other():
    """8 machines of 24 cores do 8 * 24 * 100 s / 10 s instances, however many clients there are."""
    tasks = "{m: {instances: 100, time: 10s, resources: {cpu: 1, memory: 1GB}}}"
    load = f"load:\n  - {{kind: fuxi-jobs, clients: 500, jobs: [{{name: a, tasks: {tasks}}}]}}\n"
    text = HEAD.replace("disks: 2", "cores: 24, disks: 2") + "fuxi: {}\n" + load
    assert estimate(load_text(text), pilot_s=0).operations == pytest.approx(8 * 24 * 100 / 10, rel=0.01)


def test_closed_clients_take_the_time_that_their_card_needs():
    slow, fast = (
        estimate(
            load_text(
                HEAD
                + """
pangu: {dataset: {bytes: 10GiB}}
load:
  - {kind: read, clients: 1, read_size: 64MiB}
""",
                overrides=[f"cluster.clients={{machines: 1, nic: {nic}}}"],
            ),
            pilot_s=0,
        ).operations
        for nic in ("10Mbit/s", "1Gbit/s")
    )
    # 53.7 s and at least half a second for 64 MiB.
    assert slow == 2
    assert 100 < fast < 200


def test_the_rest_of_a_run_costs_what_its_beginning_has_cost(monkeypatch: pytest.MonkeyPatch):
    """A quarter of the reads took 3 s, a second of it once only. The repairs begin later, at the known cost."""
    pilot = pilot_of(lambda time_s: 0.08 * time_s + (time_s > 20), 25.0)
    monkeypatch.setattr(estimates, "pilot_run", lambda *_, **__: pilot)
    monkeypatch.setattr(estimates, "_slowness", lambda: 2.0)
    load = "load:\n  - {kind: read, arrival: {kind: constant, rate: 1000/s}}\n"
    fault = "faults:\n  - {kind: machine-loss, at: 40s, target: {machine: r0/m0}}\n"
    text = HEAD + "pangu: {dataset: {bytes: 5GiB}, heartbeat: {timeout: 10s}}\nsample_every: 50s\n" + load + fault
    found = dict(estimate(load_text(text)).parts)
    assert found["building"] == 1.0
    assert found["load read"] + found["samples"] == pytest.approx(9.0, rel=0.01)
    (repairs,) = [piece for piece in pieces_of(load_text(text)) if piece.name.startswith("repairs")]
    # An eighth of 80 chunks in three replicas.
    assert (repairs.begin_s, repairs.count) == (50.0, pytest.approx(30, rel=0.1))
    assert found["repairs after machine-loss"] == 2.0 * repairs.cost_s


@pytest.mark.parametrize("known_s", [0.5, 50.0, 50_000.0])
def test_a_wrong_count_of_operations_does_not_matter(known_s: float):
    costs = measured_costs([SAMPLES, Piece("load", 0.0, 100.0, 1, known_s)], pilot_of(lambda t: t / 2, 10.0), 1.0)
    assert costs[1] == pytest.approx(50.0, rel=0.03)


def test_a_run_that_ends_early_costs_what_was_measured():
    pieces = [SAMPLES, Piece("load", 0.0, 100.0, 1, 500.0), Piece("late", 60.0, 100.0, 1, 500.0)]
    assert measured_costs(pieces, pilot_of(lambda t: t / 2, 4.0, is_whole=True), 1.0) == pytest.approx(
        [0, 2, 0], abs=0.01
    )


def test_the_start_of_a_job_is_not_taken_for_its_pace():
    """Starting costs ten times the known pace. A fifth of the time that the job needs to settle says little."""
    pilot = pilot_of(lambda t: 10 * t, 2.0)
    steady, starting = (
        measured_costs([SAMPLES, Piece("job", 0.0, 100.0, 1, 100.0, settle_s=settle_s)], pilot, 1.0)[1] or 0.0
        for settle_s in (0.0, 10.0)
    )
    assert steady == pytest.approx(1000, rel=0.01)
    assert 120 < starting < 200


def test_work_that_should_have_ended_goes_on():
    pieces = [SAMPLES, Piece("job", 0.0, 5.0, 1, 1.0)]
    assert 15 < (measured_costs(pieces, pilot_of(lambda t: t / 2, 20.0), 1.0)[1] or 0.0) < 25
    account = Account(pieces, 1.0)
    for second in range(1, 21):
        account.enter(second, 0.5)
    assert account.left_s() > 2
    account.enter(21, 0.0001)
    assert account.left_s() < 0.1


def test_a_load_that_begins_late_is_measured_without_the_others(monkeypatch: pytest.MonkeyPatch):
    def pilot(loaded: Loaded, _limit_s: float, **_: bool) -> Pilot:
        if [load.name for load in loaded.scenario.load] == ["late"]:
            return pilot_of(lambda time_s: 7 * max(0.0, time_s - 60), 61.0)
        return pilot_of(lambda time_s: time_s, 8.0)

    monkeypatch.setattr(estimates, "pilot_run", pilot)
    loads = LOADS + "  - {kind: read, name: late, start: 60s, clients: 3}\n"
    found = dict(estimate(load_text(HEAD + loads)).parts)
    assert (found["load read"], found["load late"]) == pytest.approx((50, 280), rel=0.03)


def test_a_pilot_run_looks_more_often_where_much_happens():
    """A 2,000th of this run would take minutes."""
    load = "load: [{kind: requests, arrival: {kind: poisson, rate: 100/s}, service: 1ms}]\n"
    pilot = pilot_run(load_text(HEAD.replace("100s", "1year") + load), 0.2)
    assert not pilot.is_whole
    assert pilot.looks[-1][0] < 365 * 86_400 / 2000


def test_clients_with_a_limit_end_early():
    load = "pangu: {dataset: {bytes: 10GiB}}\nload:\n  - {kind: read, clients: 1, read_size: 64MiB%s}\n"
    whole = pieces_of(load_text(HEAD + load % ""))[1]
    limited = pieces_of(load_text(HEAD + load % f", limit: {round(whole.count / 4)}"))[1]
    assert (whole.end_s, limited.end_s) == pytest.approx((100, 25), rel=0.03)


def test_each_machine_fetches_each_piece_of_an_upgrade():
    dayu = """dayu:
  spread: {piece: 10MB}
  releases: [{module: kuafu, version: '1.1', size: 50MB}]
  orders: [{kind: upgrade, at: 20s, versions: {kuafu: '1.1'}}]
"""
    _, packages, restarts = pieces_of(load_text(HEAD + dayu))
    assert (packages.begin_s, packages.count) == (20, 8 * 5)
    assert (restarts.begin_s, restarts.count) == (packages.end_s, 8)


def test_each_row_of_a_failure_trace_costs_the_replicas_of_one_disk(tmp_path: Path):
    """Ten rows are assumed: of 16 disks with 80 chunks in three replicas."""
    (tmp_path / "t.csv").write_text("when,rack,box,slot\n1,a,1,1\n")
    trace = "{file: t.csv, columns: {time: when, rack: rack, machine: box, disk: slot}, time_format: seconds}"
    text = f"{HEAD}pangu: {{dataset: {{bytes: 5GiB}}}}\nfaults: [{{kind: disk-fail, trace: {trace}}}]\n"
    assert estimate(load_text(text, tmp_path), pilot_s=0).repairs == pytest.approx(10 * 240 / 16, rel=0.1)


@pytest.mark.parametrize(("runs", "later_s"), [(1, 0), (3, 2 * 160)])
def test_the_time_left_follows_the_work_and_not_the_building(monkeypatch: pytest.MonkeyPatch, runs: int, later_s: int):
    """A minute to build, then 100 s, of which the first half of the run takes 80: 16 s are left after 60 % of it.

    The process has half a core.
    """
    now = [0.0]
    monkeypatch.setattr(progress, "monotonic", lambda: now[0])
    monkeypatch.setattr(progress, "process_time", lambda: now[0] / 2)
    told: list[Progress] = []
    pieces = [SAMPLES, Piece("all the time", 0.0, 100.0, 1, 16.0), Piece("first half", 0.0, 50.0, 1, 24.0)]
    reporter = ProgressReporter(told.append, runs, 100.0, pieces)
    now[0] = 60.0
    for second in range(61):
        reporter.tell(0, float(second), second)
        now[0] += 1.6 if second < 50 else 0.4
    assert told[-1].elapsed_s == pytest.approx(60 + 50 * 1.6 + 10 * 0.4)
    assert told[-1].remaining_s == pytest.approx(40 * 0.4 + later_s, rel=0.01)


def test_instances_of_a_trace_are_counted(tmp_path: Path):
    """Of three, one comes after the end. For packing, others are drawn until enough was asked for."""
    head = "name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time"
    rows = [f"pod-{start},1000,1024,0,0,,LS,Succeeded,{start},{start + 50},{start}" for start in (0, 60, 200)]
    (tmp_path / "pods.csv").write_text("\n".join([head, *rows, ""]))
    trace = "format: alibaba-gpu, file: pods.csv"
    text = HEAD + "pangu: {}\nfuxi: {}\necs: {}\nload:\n  - {kind: "
    replayed = load_text(f"{text}ecs-trace, {trace}}}\n", tmp_path)
    packed = load_text(f"{text}instance-packing, ask: 200%, {trace}}}\n", tmp_path)
    assert estimate(replayed, pilot_s=0).operations == 2
    assert estimate(packed, pilot_s=0).operations == 6
