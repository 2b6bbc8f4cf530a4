"""`list`, `explain`, `schema`, `estimate` and `doctor` answer from the models themselves."""

import json
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from tests.support.timing import FakeClock


def _document(arguments: list[str], capsys: pytest.CaptureFixture[str]) -> dict[str, object]:
    assert invoke([*arguments, "--json"]) == ExitCode.DONE
    document = json.loads(capsys.readouterr().out)
    assert document["schema_version"] == 1
    return dict(document)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "name"),
    [
        ("faults", "rack-power-loss"),
        ("policies", "copyset"),
        ("workloads", "flows"),
        ("roles", "fuxi.tubo"),
        ("scenarios", "pangu/master-failover"),
        ("metrics", "pangu.chunks_lost"),
    ],
)
def test_a_list_has_what_is_there(kind: str, name: str, capsys: pytest.CaptureFixture[str]) -> None:
    rows = _document(["list", kind], capsys)[kind]
    assert isinstance(rows, list)
    assert name in [row["name"] for row in rows]
    assert all(row["meaning"] for row in rows)
    assert invoke(["list", kind]) == ExitCode.DONE
    assert name in capsys.readouterr().out


@pytest.mark.parametrize("name", ["nuwa.Write", "pangu.Heartbeat", "oss.ListParts"])
def test_a_message_is_explained(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    found = _document(["explain", name], capsys)
    assert f"when: {{message: {name}}}" in str(found)
    assert found["description"]
    assert found["inside"]


@pytest.mark.parametrize(
    "key", ["pangu.placement", "pangu.chunks_lost", "pangu.chunk_repair_after_detection_s.p95", "disk-fail", "duration"]
)
def test_a_key_a_metric_and_an_id_are_explained(key: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert _document(["explain", key], capsys)["description"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["policies", "roles", "scenarios"])
def test_what_is_listed_is_explained(kind: str, capsys: pytest.CaptureFixture[str]) -> None:
    rows = _document(["list", kind], capsys)[kind]
    assert isinstance(rows, list)
    # All scenarios are explained by the same code.
    for row in rows[:: 20 if kind == "scenarios" else 1]:
        assert _document(["explain", row["name"]], capsys)["key"] == row["name"].rpartition(": ")[2]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("word", "best"), [("Tubo", "fuxi.tubo"), ("throughput", "_per_s"), ("rack power", "rack-power")]
)
def test_a_word_that_is_no_key_is_searched_for(word: str, best: str, capsys: pytest.CaptureFixture[str]) -> None:
    matches = _document(["explain", word], capsys)["matches"]
    assert isinstance(matches, list)
    assert best in matches[0]["name"]
    for match in matches[:12]:
        meanings = _document(["explain", match["name"]], capsys)
        assert "matches" not in meanings


@pytest.mark.slow
def test_a_search_prints_few_matches_and_fails_without_any(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["explain", "latency"]) == ExitCode.DONE
    shown = capsys.readouterr().out
    assert " more: " in shown
    assert len(shown.splitlines()) < 45
    assert invoke(["explain", "copysett"]) == ExitCode.REJECTED
    assert "did you mean 'copyset'" in capsys.readouterr().err


def test_an_unknown_key_names_the_nearest(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["explain", "pangu.placment"]) == ExitCode.REJECTED
    assert "placement" in capsys.readouterr().err


@pytest.mark.slow
def test_the_schema_is_json_schema(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["schema"]) == ExitCode.DONE
    assert json.loads(capsys.readouterr().out)["$schema"].startswith("http://json-schema.org/")


@pytest.mark.slow
def test_an_estimate_says_that_it_is_rough(
    queue: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("feitian_sim.experiments.estimate.pilot.process_time", FakeClock())
    found = _document(["estimate", str(queue)], capsys)
    assert (found["machines"], found["pilot_ratio"]) == (4, 1.0)
    assert invoke(["estimate", str(queue)]) == ExitCode.DONE
    shown = capsys.readouterr().out
    assert "CPU time" in shown
    assert "rough estimate" in shown


def test_the_doctor_checks_everything(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    found = _document(["doctor", "-o", str(tmp_path / "results")], capsys)
    checks = found["checks"]
    assert isinstance(checks, list)
    names = [check["name"] for check in checks]
    assert {"Python", "numpy", "results folder", "free disk", "numba cache", "published traces", "fonts"} <= set(names)


def test_the_doctor_rejects_an_unwritable_folder(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["doctor", "-o", "/proc/results"]) == ExitCode.REJECTED


@pytest.mark.slow
def test_the_list_of_metrics_has_the_rows_of_the_table_of_designs(capsys: pytest.CaptureFixture[str]) -> None:
    units = {row["name"]: row["unit"] for row in _document(["list", "metrics"], capsys)["metrics"]}
    assert units["design.usable_bytes"] == "B"
    assert units["design.read_p99_repair_s"] == "s"


@pytest.mark.slow
@pytest.mark.parametrize("query", ["design. p99", "design.*", "design."])
def test_a_prefix_or_several_words_are_searched_for_despite_a_dot(query: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert "design.read_p99_repair_s" in [match["name"] for match in _document(["explain", query], capsys)["matches"]]
