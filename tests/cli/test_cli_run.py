"""`feitian run` as its users meet it: answer, messages, exit codes."""

import json
import os
import resource
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from tests.support.timing import HANG_TIMEOUT_S, wait_until

FEITIAN = [sys.executable, "-m", "feitian_sim"]


def _run(queue: Path, *arguments: str) -> ExitCode:
    return invoke(["run", str(queue), "-o", str(queue.parent / "out"), "--no-figures", *arguments])


def test_the_json_answer_is_one_document(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(queue, "--json", "--seed", "3") == ExitCode.DONE
    document = json.loads(capsys.readouterr().out)
    assert {"schema_version", "scenario", "seed", "digest", "metrics", "expectations", "directory"} <= set(document)
    assert (document["scenario"], document["seed"]) == ("queue", 3)
    assert {"name", "value", "unit", "interval"} <= set(document["metrics"][0])
    assert document["expectations"][0]["ok"] is True
    assert Path(document["directory"], "manifest.json").is_file()


def test_the_screen_ends_with_what_to_type_next(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(queue, "--runs", "2") == ExitCode.DONE
    lines = capsys.readouterr().out.rstrip().splitlines()
    assert any(line.startswith("Results") for line in lines[-5:])
    assert lines[-1].startswith("Explore   feitian explore")
    assert any(line.startswith("Workloads in run 0") for line in lines)


def test_a_failed_expectation_is_exit_code_1(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(queue, "--set", "expect=[hardware.machine_crashes_count > 0]") == ExitCode.FAILED
    assert "failed hardware.machine_crashes_count > 0" in " ".join(capsys.readouterr().out.split())


def test_what_had_not_ended_may_leave_an_expectation_open(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    expected = "expect=[workloads.request_response_s.max < 1m, workloads.request_response_s.max < 1s]"
    never_served = "load[0].service={kind: constant, value: 1h}"
    assert _run(queue, "--set", expected, "--set", never_served) == ExitCode.FAILED
    text = " ".join(capsys.readouterr().out.split())
    assert "0 of 2 passed" in text
    assert "undecided workloads.request_response_s.max < 1m" in text
    assert "failed workloads.request_response_s.max < 1s" in text


@pytest.mark.parametrize(
    ("arguments", "phrase"),
    [
        (["--set", "duration=20"], "--set"),
        (["--set", "cluster.rack=3"], "racks"),
        (["--runs", "0"], "--runs"),
        (["--seed", "x"], "--seed"),
        (["--nonsense"], "--nonsense"),
    ],
)
def test_wrong_usage_is_exit_code_2(
    queue: Path, arguments: list[str], phrase: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _run(queue, *arguments) == ExitCode.REJECTED
    shown = capsys.readouterr()
    assert phrase in shown.err
    assert shown.out == ""


def test_a_missing_file_is_exit_code_2(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["run", str(tmp_path / "absent.yaml")]) == ExitCode.REJECTED
    assert "absent.yaml" in capsys.readouterr().err


def test_a_results_folder_that_cannot_be_written_is_exit_code_2(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["run", str(queue), "-o", "/proc/results", "--no-figures"]) == ExitCode.REJECTED
    assert "cannot be written" in capsys.readouterr().err


@pytest.mark.slow
def test_a_full_disk_while_writing_is_exit_code_2_and_leaves_nothing(queue: Path) -> None:
    def no_room() -> None:
        # Files beyond this are rejected as on a full disk.
        resource.setrlimit(resource.RLIMIT_FSIZE, (2048, 2048))

    done = subprocess.run(
        [*FEITIAN, "run", str(queue), "-o", str(queue.parent / "out"), "--quiet"],
        capture_output=True,
        text=True,
        preexec_fn=no_room,
        # Python would leave truncated bytecode files in the checkout.
        env=os.environ | {"PYTHONDONTWRITEBYTECODE": "1"},
        check=False,
    )
    assert done.returncode == ExitCode.REJECTED, done.stderr
    assert "the disk is full" in done.stderr
    assert "Traceback" not in done.stderr
    assert list((queue.parent / "out").iterdir()) == []


@pytest.mark.release
@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 143), (signal.SIGINT, 130)])
def test_a_signal_in_the_middle_keeps_finished_runs_as_interrupted(queue: Path, number: int, code: int) -> None:
    out = queue.parent / "out"
    process = subprocess.Popen(
        [*FEITIAN, "run", str(queue), "--runs", "5000", "-o", str(out), "--quiet"],
        stderr=subprocess.PIPE,
        text=True,
    )
    wait_until(lambda: list(out.glob(".queue-*.partial/runs/base/run=*/DONE")))
    os.kill(process.pid, number)
    _, words = process.communicate(timeout=HANG_TIMEOUT_S)
    assert process.returncode == code
    assert "runs were finished and are kept in" in words
    assert "Traceback" not in words
    names = [path.name for path in out.iterdir()]
    assert len(names) == 1
    assert names[0].endswith(".interrupted")


@pytest.mark.slow
def test_a_second_run_into_the_same_folder_is_notified(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    out = queue.parent / "out"
    command = ["run", str(queue), "--runs", "5000", "-o", str(out), "--quiet"]
    first = subprocess.Popen([*FEITIAN, *command], stderr=subprocess.DEVNULL)
    wait_until(lambda: list(out.glob(".queue-*.partial")))
    try:
        assert invoke(command) == ExitCode.REJECTED
    finally:
        first.terminate()
        first.wait(HANG_TIMEOUT_S)
    assert "another run" in capsys.readouterr().err


def test_nothing_is_shown_of_progress_when_quiet(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    _run(queue, "--quiet")
    assert capsys.readouterr().err == ""


@pytest.mark.slow
def test_verify_and_show_and_lint(queue: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(queue) == ExitCode.DONE
    assert invoke(["verify", str(queue.parent / "out"), "--quiet"]) == ExitCode.DONE
    assert "verified" in capsys.readouterr().out
    assert invoke(["show", str(queue)]) == ExitCode.DONE
    shown = queue.parent / "shown.yaml"
    shown.write_text(capsys.readouterr().out, encoding="utf-8")
    assert invoke(["lint", str(queue), str(shown)]) == ExitCode.DONE
    shown.write_text("name: queue\nduration: 5\n", encoding="utf-8")
    capsys.readouterr()
    assert invoke(["lint", str(shown)]) == ExitCode.REJECTED
    assert "shown.yaml:2:" in capsys.readouterr().out


def test_answers_of_queries_are_printed_and_kept(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "sales.csv").write_text("item,amount\npen,2\ncup,5\npen,4\n")
    (tmp_path / "q.yaml").write_text(
        "name: q\nduration: 30s\ncluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, disks: 1}}\n"
        "pangu: {}\nfuxi: {}\nodps: {tables: [{name: sales, file: sales.csv}]}\n"
        "load: [{kind: odps-queries, name: a, clients: 1, limit: 1, queries: {items: 'SELECT item, sum(amount) AS amount "
        "FROM sales GROUP BY item ORDER BY item'}}]\n"
    )
    assert _run(tmp_path / "q.yaml") == ExitCode.DONE
    (kept,) = tmp_path.glob("out/**/answers/*.csv")
    assert kept.read_text().splitlines() == ["item,amount", "cup,5", "pen,6"]
    assert "\n  item   amount\n  cup    5\n  pen    6\n" in capsys.readouterr().out


@pytest.mark.slow
def test_an_error_of_a_statement_says_where_it_stands_in_its_file(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "q.sql").write_text("SHOW TABLES;\n\nSELECT item,\n  amuont FROM sales;\n")
    (tmp_path / "q.yaml").write_text(
        "name: q\nduration: 10s\ncluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, disks: 1}}\npangu: {}\n"
        "fuxi: {}\nodps: {tables: [{name: sales, rows: 10, columns: 'item STRING, amount BIGINT'}]}\n"
        "load: [{kind: odps-queries, clients: 1, limit: 2, file: q.sql}]\n"
    )
    _run(tmp_path / "q.yaml")
    text = " ".join(capsys.readouterr().out.split())
    assert "line 2, column 3: no column amuont" in text
    assert "line 1 of the statement is line 3 of q.sql" in text
