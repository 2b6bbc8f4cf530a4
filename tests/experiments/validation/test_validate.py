"""Validation: simulated beside published."""

import json
from pathlib import Path

import pytest
from ruamel.yaml import YAML

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.shipped_scenarios import list_validation_files
from feitian_sim.experiments.validation.agreement import count_agreement
from feitian_sim.experiments.validation.validate import Validated, validate
from feitian_sim.kernel import ScenarioError

SECTION = """
validation:
  source: a test
  quick: {quick}
  quantities:
    - {{quantity: crashes, class: analytic, metric: hardware.machine_crashes_count, published: "{published}",
       tolerance: {tolerance}, source: none is injected}}
"""


def _validated(queue: Path, published: str, tolerance: str, quick: str = "true") -> list[Validated]:
    with queue.open("a", encoding="utf-8") as file:
        file.write(SECTION.format(published=published, tolerance=tolerance, quick=quick))
    return validate(queue, quick=True, data=(), listener=None)


def test_a_value_within_its_tolerance_holds(queue: Path) -> None:
    (row,) = _validated(queue, "0", "{absolute: 0.5}")
    assert (row.name, row.published, row.simulated, row.tolerance, row.ok) == ("queue", 0.0, 0.0, 0.5, True)
    assert set(row.dump()) == {
        "name", "quantity", "published", "simulated", "unit", "tolerance", "class", "verdict", "source", "ok",
    }  # fmt: skip


def test_a_value_outside_fails(queue: Path) -> None:
    (row,) = _validated(queue, "1", "50%")
    assert (row.tolerance, row.ok) == (0.5, False)


@pytest.mark.parametrize(("published", "ok"), [("1", True), ("0", True), ("-1", False)])
def test_a_lower_bound_may_be_anything_up_to_what_was_measured(published: str, ok: bool, queue: Path) -> None:
    (row,) = _validated(queue, published, "{bound: lower}")
    assert (row.tolerance, row.ok) == (None, ok)
    assert row.dump()["bound"] == "lower"


def test_what_had_not_ended_agrees_with_nothing_published(queue: Path) -> None:
    """A request of an hour in a run of some seconds: as long as the run, and nobody knows how long."""
    text = queue.read_text().replace("mean: 100ms", "mean: 1h")
    assert "mean: 1h" in text
    quantity = (
        "{quantity: r, class: analytic, metric: workloads.request_response_s.max, published: 10s, "
        "tolerance: {absolute: 1h}, source: s}"
    )
    queue.write_text(f"{text}\nvalidation: {{quick: true, quantities: [{quantity}]}}\n")
    (row,) = validate(queue, quick=True, data=(), listener=None)
    assert (row.ok, row.dump()["at_least"]) == (False, True)


def _with_gap(queue: Path, published: str, gap: str, metric: str = "hardware.machine_crashes_count") -> Validated:
    section = SECTION.format(published=published, tolerance="{absolute: 0.5}", quick="true")
    section = section.replace("source: none", f"known_gap: {gap}, source: none")
    with queue.open("a", encoding="utf-8") as file:
        file.write(section.replace("hardware.machine_crashes_count", metric))
    (row,) = validate(queue, quick=True, data=(), listener=None)
    return row


@pytest.mark.parametrize(
    ("published", "accepted", "verdict"),
    [("3", "0", "gap"), ("3", "-5", "gap"), ("3", "0.4", "gap"), ("3", "0.6", "FAILED"), ("0", "2", "FAILED")],
    ids=["unchanged", "narrower", "wider-within-tolerance", "wider", "closed"],
)
def test_a_known_gap_may_neither_widen_nor_close(published: str, accepted: str, verdict: str, queue: Path) -> None:
    """The simulated value is 0, and the tolerance is 0.5."""
    row = _with_gap(queue, published, f"{{simulated: {accepted}, reason: not modelled}}")
    assert row.verdict == verdict
    assert (row.dump()["known_gap"], row.dump()["accepted"]) == ("not modelled", float(accepted))


def test_a_known_gap_fails_when_its_metric_is_missing(queue: Path) -> None:
    row = _with_gap(queue, "3", "{simulated: 0, reason: not modelled}", metric="fuxi.reruns_count")
    assert (row.simulated, row.verdict) == (None, "FAILED")


def test_a_known_gap_without_a_value_is_rejected(queue: Path) -> None:
    with pytest.raises(ScenarioError, match="simulated: VALUE"):
        _with_gap(queue, "3", "not modelled")


def test_an_interval_needs_runs(queue: Path) -> None:
    (row,) = _validated(queue, "0", "{confidence: 95%}")
    assert (row.tolerance, row.ok) == (None, False)


def test_a_published_number_that_cannot_be_read_is_rejected(queue: Path) -> None:
    with pytest.raises(ScenarioError, match="crashes is a plain number"):
        _validated(queue, "3m", "10%")


def test_what_is_not_quick_is_left_out_of_quick(queue: Path) -> None:
    assert _validated(queue, "0", "10%", quick="false") == []


def test_a_scenario_without_the_section_is_rejected(queue: Path) -> None:
    with pytest.raises(ScenarioError, match="validation"):
        validate(queue, quick=False, data=(), listener=None)


def test_a_column_is_held_against_a_file(queue: Path) -> None:
    flows = queue.with_name("flows.csv")
    # One flow of 1.25 GB over a NIC of 10 Gbit/s takes 1 s, after the 10 us to a neighbour.
    flows.write_text("id,start_s,src,dst,bytes\n0,0.5,0,1,1250000000\n")
    queue.with_name("finish.csv").write_text("id,finish_s\n0,1.50001\n")
    queue.write_text(
        "name: one-flow\nduration: 10s\ncluster: {racks: 1, machines_per_rack: 2, machine: {nic: 10Gbit/s}}\n"
        "load: [{kind: flows, file: flows.csv}]\n"
        "validation:\n  quantities:\n"
        "    - {quantity: finish, class: analytic, table: {fact: hardware.flow, column: finish_s, file: finish.csv},\n"
        "       tolerance: {absolute: 1us}, source: by hand}\n"
    )
    (row,) = validate(queue, quick=False, data=(), listener=None)
    assert row.ok
    assert (row.unit, row.tolerance) == ("s", 1e-6)


def test_an_unknown_validation_names_the_nearest(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["validate", "gfs-recovry"]) == ExitCode.REJECTED
    assert "there is no" in capsys.readouterr().err


def test_a_quantity_may_be_of_another_variant_of_the_scenario(queue: Path) -> None:
    with queue.open("a", encoding="utf-8") as file:
        file.write(VARIANTS)
    slow, fast = validate(queue, quick=True, data=(), listener=None)
    assert slow.simulated is not None
    assert slow.simulated > 5e-3
    assert fast.simulated == pytest.approx(1e-3, rel=0.5)


VARIANTS = """
validation:
  source: a test
  quantities:
    - {quantity: response, class: analytic, metric: workloads.request_response_s.mean, published: 10ms,
       tolerance: 50%, source: none}
    - quantity: response of a machine ten times as fast
      class: analytic
      metric: workloads.request_response_s.mean
      given: {"load[0].service": {kind: exponential, mean: 1ms}}
      published: 1ms
      tolerance: 50%
      source: none
"""


def test_a_quantity_may_be_a_difference_between_two_variants(queue: Path) -> None:
    with queue.open("a", encoding="utf-8") as file:
        file.write(DIFFERENCES)
    slow, fast, more, share = validate(queue, quick=True, data=(), listener=None)
    assert slow.simulated is not None
    assert fast.simulated is not None
    assert more.simulated == pytest.approx(slow.simulated - fast.simulated)
    assert share.simulated == pytest.approx(slow.simulated / fast.simulated - 1)
    assert (more.unit, more.tolerance) == ("s", 5e-3)
    assert (share.unit, share.published, share.tolerance) == ("ratio", 9.0, pytest.approx(4.5))


FAST = """{"load[0].service": {kind: exponential, mean: 1ms}}"""
MEAN = "metric: workloads.request_response_s.mean, source: none"
DIFFERENCES = f"""
validation:
  source: a test
  quantities:
    - {{quantity: slow, class: analytic, {MEAN}, published: 10ms, tolerance: 50%}}
    - {{quantity: fast, class: analytic, {MEAN}, given: {FAST}, published: 1ms, tolerance: 50%}}
    - {{quantity: more, class: analytic, {MEAN}, more_than: {FAST}, published: 9ms, tolerance: {{absolute: 5ms}}}}
    - {{quantity: share, class: analytic, {MEAN}, more_than: {FAST}, published: 900%, tolerance: 50%}}
"""


# A published trace that is not here


FLOWS = """\
name: {name}
duration: 10s
cluster: {{racks: 1, machines_per_rack: 2, machine: {{nic: 10Gbit/s}}}}
load: [{{kind: flows, file: {flows}}}]
validation:
  quantities:
    - {{quantity: crashes, class: analytic, metric: hardware.machine_crashes_count, published: "{published}",
       tolerance: {{absolute: 0.5}}, source: none is injected}}
"""


@pytest.fixture
def shelf(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Two validations, of which the first has its trace and the second has not."""
    folder = tmp_path / "scenarios" / "validation"
    folder.mkdir(parents=True)
    (folder / "flows.csv").write_text("id,start_s,src,dst,bytes\n0,0.5,0,1,1250000000\n")
    (folder / "there.yaml").write_text(FLOWS.format(name="there", flows="flows.csv", published=0))
    (folder / "missing.yaml").write_text(FLOWS.format(name="missing", flows="published/flows.csv", published=0))
    monkeypatch.setattr("feitian_sim.experiments.shipped_scenarios.locate_folder", lambda: folder.parent)
    monkeypatch.chdir(tmp_path)
    return folder


def test_a_missing_trace_leaves_out_its_own_validation_and_no_other(
    shelf: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert invoke(["validate", "-q", "--json"]) == ExitCode.DONE
    missing, there = json.loads(capsys.readouterr().out)["rows"]
    assert (there["name"], there["ok"], "left_out" in there) == ("there", True, False)
    assert (missing["name"], missing["ok"], missing["simulated"], missing["published"]) == ("missing", False, None, 0)
    assert "published/flows.csv was not found" in missing["left_out"]
    assert invoke(["validate", "-q"]) == ExitCode.DONE
    reported = capsys.readouterr().out
    assert "left out: missing: data file published/flows.csv was not found" in reported
    assert "2 quantities, 0 not as expected, 1 left out" in reported


def test_what_was_named_or_all_there_is_cannot_be_left_out_with_success(shelf: Path) -> None:
    assert invoke(["validate", "-q", "missing"]) == ExitCode.REJECTED
    assert invoke(["validate", "-q", "missing", "there"]) == ExitCode.REJECTED
    (shelf / "there.yaml").unlink()
    assert invoke(["validate", "-q"]) == ExitCode.REJECTED


def test_a_value_outside_counts_for_more_than_a_missing_trace(shelf: Path) -> None:
    (shelf / "there.yaml").write_text(FLOWS.format(name="there", flows="flows.csv", published=1))
    assert invoke(["validate", "-q"]) == ExitCode.FAILED


def test_a_missing_solution_is_said_before_the_simulation(queue: Path) -> None:
    with queue.open("a", encoding="utf-8") as file:
        file.write(
            "validation:\n  quantities:\n"
            "    - {quantity: finish, class: analytic, table: {fact: hardware.flow, column: finish_s,\n"
            "       file: finish.csv}, tolerance: {absolute: 1us}, source: by hand}\n"
        )
    reported: list[object] = []
    (row,) = validate(queue, quick=False, data=(), listener=reported.append)
    assert "finish.csv was not found" in str(row.left_out)
    assert not reported


# Classes and files


def _with_rows(queue: Path, *rows: str) -> str:
    """Add rows about the number of crashes, which is 0, and return the path of the scenario."""
    common = "quantity: q, metric: hardware.machine_crashes_count, tolerance: {absolute: 0.5}, source: s"
    with queue.open("a", encoding="utf-8") as file:
        file.write("validation:\n  quantities:\n" + "".join(f"    - {{{common}, {row}}}\n" for row in rows))
        file.write("  not_expressed: [{quantity: other, published: 1, reason: not modelled}]\n")
    return str(queue)


def test_rows_of_a_file_are_counted_by_class_and_verdict(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = _with_rows(
        queue,
        "class: prediction, published: 0",
        "class: prediction, published: 3, known_gap: {simulated: 0, reason: r}",
        "class: calibrated, published: 3",
        *["class: analytic, published: 0"] * 2,
    )
    assert invoke(["validate", "-q", "--json", path]) == ExitCode.FAILED
    none = {"ok": 0, "gap": 0, "FAILED": 0, "left out": 0}
    assert json.loads(capsys.readouterr().out)["counts"] == {
        "recorded": none,
        "prediction": {**none, "ok": 1, "gap": 1},
        "calibrated": {**none, "FAILED": 1},
        "bound": none,
        "program": none,
        "analytic": {**none, "ok": 2},
    }
    invoke(["validate", "-q", path])
    printed = " ".join(capsys.readouterr().out.split())
    for line in ("prediction 2 1 1 0 0", "calibrated 1 0 0 1 0", "program 0 0 0 0 0", "analytic 2 2 0 0 0"):
        assert line in printed
    assert "Two-sided predictions: 2, with 1 (50 %) within 25 %" in printed


def test_predictions_are_counted_by_their_distance_on_either_side() -> None:
    agreement = count_agreement([(0, 1), *((100, value) for value in (75, 125, 67, 150, 50, 66, 200, 49, 201, None))])
    assert (agreement.predictions, list(agreement.within.values())) == (11, [2, 4, 7])


@pytest.mark.parametrize("row", ["published: 0", "class: measured", "calibrated: true", "class: [analytic, program]"])
def test_a_row_needs_exactly_one_class(row: str, queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["validate", "-q", _with_rows(queue, row)]) == ExitCode.REJECTED
    message = capsys.readouterr().err
    assert "validation.quantities[0]" in message
    assert "class" in message


def test_names_and_files_can_be_mixed(shelf: Path) -> None:
    Path("there.yaml").touch()
    found = list_validation_files(("there", "validation/there", "there.yaml"))
    assert [path.resolve() for path in found] == [shelf / "there.yaml"] * 2 + [Path("there.yaml").resolve()]
    with pytest.raises(ScenarioError, match=r"there is no file missing\.yaml"):
        list_validation_files(("missing.yaml",))


def test_a_count_of_the_layout_rejects_weighted_rows(tmp_path: Path) -> None:
    """A table of 100 rows has at most 100 copysets, however many chunks it stands for."""
    path = tmp_path / "layout.yaml"
    path.write_text(
        """
name: layout
duration: 2h
cluster: {racks: 5, machines_per_rack: 2}
pangu: {model: batched, placement: random, chunk_size: 1MiB, max_pieces: 300, dataset: {bytes: 2000MiB}}
faults: [{kind: machine-loss, at: 1h, target: {role: pangu.chunkserver, mode: one}}]
validation:
  source: a test
  quantities:
    - {quantity: copysets, class: analytic, estimate: {metric: copysets, method: layout}, published: "120",
       source: "C(10, 3)"}
""",
        encoding="utf-8",
    )
    with pytest.raises(ScenarioError, match=r"stands for 20: set pangu\.max_pieces to 6000"):
        validate(path, quick=False, data=(), listener=None)
    path.write_text(path.read_text(encoding="utf-8").replace("max_pieces: 300", "max_pieces: 6000"), encoding="utf-8")
    assert [row.simulated for row in validate(path, quick=False, data=(), listener=None)] == [120]


def test_a_variant_can_unset_a_key(queue: Path) -> None:
    with queue.open("a", encoding="utf-8") as file:
        file.write(VARIANTS.replace('{"load[0].service"', '{cluster.zones: null, "load[0].service"'))
    assert [row.ok for row in validate(queue, quick=True, data=(), listener=None)][1]


@pytest.mark.release
@pytest.mark.xfail(strict=False, raises=AssertionError, reason="0.0417, not 0.00723: see docs/explanation/limitations.md")
def test_a_burst_among_5000_servers_destroys_an_lrc_under_copysets_as_rarely_as_theory_says(tmp_path: Path) -> None:
    """One row of the validation ``bursts-large``, which takes minutes as a whole."""
    (shipped,) = (path for path in list_validation_files() if path.stem == "bursts-large")
    keys = YAML(typ="safe").load(shipped)
    name = "LRC 12 2 2 MR copyset P10perm P any loss (N=5000, F=50)"
    keys["validation"]["quantities"] = [row for row in keys["validation"]["quantities"] if row["quantity"] == name]
    path = tmp_path / shipped.name
    YAML(typ="safe").dump(keys, path)
    (row,) = (row for row in validate(path, quick=False, data=(), listener=None) if row.quantity == name)
    assert row.ok, row.simulated
