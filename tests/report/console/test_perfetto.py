"""`feitian export perfetto`: Perfetto's trace processor reads the export, and counts what the tables of the run count."""

import json
import sys
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from tests.support.report.browser import TraceProcessor

pytest.importorskip("perfetto")

MACHINE_OF = "JOIN process_track t ON t.id = {}.track_id JOIN process p USING (upid)"


def exported(folder: Path, capsys: pytest.CaptureFixture[str], *options: str) -> dict[str, Any]:
    assert invoke(["export", "perfetto", str(folder), "--json", "-q", *options]) == ExitCode.DONE
    shown = capsys.readouterr()
    return json.loads(shown.out) | {"warnings": shown.err}


@pytest.mark.slow
def test_the_trace_cpu_counts_the_same(copy: Path, browser: Any, capsys: pytest.CaptureFixture[str]):
    reported, run = exported(copy, capsys), feitian_sim.load(copy)
    query = TraceProcessor(browser, Path(reported["path"])).query
    assert query("SELECT name FROM stats WHERE value > 0 AND severity != 'info'") == []
    slices = dict(query("SELECT category, count(*) AS n FROM slice GROUP BY category"))
    assert slices == reported["slices"]
    assert query("SELECT count(*) AS n FROM counter") == [(reported["counter_values"],)]
    assert query("SELECT count(*) AS n FROM slice WHERE depth > 0 AND category != 'fact'") == [(0,)]
    assert query("SELECT count(*) AS n FROM process WHERE name LIKE '%/%'") == [(13,)]

    # Kuafu's own counters know nothing of the trace.
    methods = run.table("kuafu.method").query("calls > 0").set_index("method")
    calls = "FROM slice WHERE category = 'call'"
    assert dict(query(f"SELECT name, count(*) AS n {calls} GROUP BY name")) == methods.calls.to_dict()
    ((answered, took_ns),) = query(
        f"SELECT count(*) AS n, sum(dur) AS took {calls} AND dur >= 0 AND extract_arg(arg_set_id, 'debug.error') IS NULL"
    )
    assert answered == methods.answered.sum() > 400
    assert took_ns / 1e9 == pytest.approx(methods.latency_s.sum(), abs=1e-6)

    # A flow leads from each call that arrived to the machine that was called.
    flows = query(
        "SELECT a.category AS here, b.category AS there, a.name = b.name AND b.ts >= a.ts AND "
        "extract_arg(a.arg_set_id, 'debug.to') LIKE 'tcp://' || p.name || ':%' AS fits, count(*) AS n "
        f"FROM flow JOIN slice a ON a.id = slice_out JOIN slice b ON b.id = slice_in {MACHINE_OF.format('b')} "
        "GROUP BY 1, 2, 3"
    )
    assert flows == [("call", "serve", 1, reported["flows"])]
    assert answered <= reported["flows"] < slices["call"]

    assert slices["request"] == len(run.table("pangu.operation")) + (run.table("run.unfinished").load == "users").sum()
    lives = (
        f"SELECT ts, dur FROM slice s {MACHINE_OF.format('s')} WHERE s.name = 'pangu.chunkserver' AND p.name = 'r3/m1'"
    )
    (first, second) = query(f"{lives} ORDER BY ts")
    assert (first, second[1]) == ((0, 12_000_000_000), -1)
    assert query("SELECT dur FROM slice WHERE category = 'fault' AND name LIKE 'switch-loss%' ORDER BY ts") == [
        (5_000_000_000,),
        (-1,),
    ]


@pytest.mark.slow
def test_calls_that_are_left_out_are_counted(copy: Path, capsys: pytest.CaptureFixture[str]):
    reported = exported(copy, capsys, "--from", "10s", "--to", "40s", "--calls", "50")
    assert reported["slices"]["call"] == 50
    assert f"the {reported['calls_left_out']} calls from 1" in reported["warnings"]
    operations = feitian_sim.load(copy).table("pangu.operation")
    assert reported["slices"]["request"] == len(operations.query("time_s >= 10 and start_s <= 40"))
    assert reported["slices"]["fault"] == 2


@pytest.mark.slow
def test_a_run_that_cannot_be_repeated_is_exported_only_without_calls(copy: Path, capsys: pytest.CaptureFixture[str]):
    scenario = copy / "scenario.resolved.yaml"
    scenario.write_text(scenario.read_text(encoding="utf-8").replace("r3/m1", "r3/m2"), encoding="utf-8")
    assert invoke(["export", "perfetto", str(copy), "-q"]) == ExitCode.REJECTED
    assert "cannot be repeated" in capsys.readouterr().err
    assert not list(copy.glob("*.pftrace*"))
    assert set(exported(copy, capsys, "--calls", "0")["slices"]) == {"fault", "state", "request", "fact"}


def test_without_the_package_the_extra_is_named(
    small: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setitem(sys.modules, "perfetto.protos.perfetto.trace.perfetto_trace_pb2", None)
    assert invoke(["export", "perfetto", str(small)]) == ExitCode.REJECTED
    assert "pip install 'feitian-sim[perfetto]'" in capsys.readouterr().err
