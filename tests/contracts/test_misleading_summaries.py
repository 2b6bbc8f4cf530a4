"""A fault or a check that tests nothing gets a warning, and what a load does by design is not blamed on a fault."""

from pathlib import Path

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.checked import prepare
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel.measures.request_latency import read_load_names
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.overload_metrics import measure_recovery
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.scenario.platform.wiring import RunResult

_BASE = "name: t\nduration: 2s\ncluster: {racks: 4, machines_per_rack: 1}\nnuwa: {servers: 3}\n"
_NUWA = "{kind: nuwa-history, clients: 2, operations: 15}"
_RDS = (
    "name: t\nduration: 16s\ncluster: {racks: 4, machines_per_rack: 2}\npangu: {}\nfuxi: {}\necs: {}\ncheck: {}\n"
    "rds: {databases: [{name: db, replicas: 1, tables: [{name: items}]}]}\n"
    "load: [{kind: rds-rows, database: db, table: items, clients: 1, operations: 3}]\n"
)


def _run(*settings: str, text: str = _BASE) -> RunResult:
    return build(load_text(text, overrides=settings)).run()


def _failing(keys: str, role: str = "nuwa.server") -> str:
    return f"faults=[{{kind: rpc-failure, at: 1s, duration: 500ms, target: {{role: {role}, mode: all}}, {keys}}}]"


def _requests(result: RunResult, load: str, kind: str) -> LoadRequests:
    found = collect_load_requests(result.tables, load, [kind], result.loaded.scenario.measured)
    assert found is not None
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "count"),
    [
        # The two clients call at most two of the three servers.
        ("message: nuwa.Write", 0),
        ("message: nuwa.Write, caller: nuwa.server", 1),
        ("message: paxos.Accept", 1),
        ("message: pangu.AppendLog", 1),
    ],
)
def test_an_rpc_failure_that_hits_no_call_gets_one_warning(keys: str, count: int):
    result = _run(f"load=[{_NUWA}]", _failing(keys))
    assert sum("it hit no call" in warning for warning in result.warnings) == count


@pytest.mark.parametrize(
    ("kind", "keys", "fact", "systems"),
    [
        ("nuwa-history", "", "nuwa.operation", ()),
        ("file-history", "", "pangu.operation", ("pangu={}",)),
        ("log-history", "stop: 1s, keep: 300ms, think: 50ms", "pangu.operation", ("pangu={}",)),
        ("block-history", "files: 1, stop: 1s", "pangu.operation", ("pangu={}",)),
    ],
)
def test_without_faults_no_request_of_a_history_fails(kind: str, keys: str, fact: str, systems: tuple[str, ...]):
    result = _run(*systems, f"load=[{{kind: {kind}, {keys}}}]")
    ended = result.tables.columns(fact)
    assert (ended["error"][read_load_names(ended) == kind] != "").any()
    assert not _requests(result, kind, fact).failed.any()


def test_a_history_still_counts_the_requests_that_a_fault_made_fail():
    lost = "faults=[{kind: process-kill, at: 500ms, target: {role: nuwa.server, mode: all}}]"
    result = _run("duration=15s", "load=[{kind: nuwa-history, clients: 2, session: 2s}]", lost)
    requests = _requests(result, "nuwa-history", "nuwa.operation")
    assert requests.failed.any()
    assert requests.end_s[requests.failed].min() > 0.5


@pytest.mark.parametrize(
    ("load", "fact", "fault"),
    [
        (
            "log-history, think: 100ms, stop: 3s",
            "pangu.operation",
            _failing("message: pangu.AppendLog", "pangu.chunkserver"),
        ),
        ("nuwa-history, operations: 30", "nuwa.operation", _failing("message: nuwa.Write, effects: [stall]")),
    ],
)
def test_the_end_of_a_load_is_no_outage(load: str, fact: str, fault: str):
    result = _run("duration=15s", "pangu={}", f"load=[{{name: x, kind: {load}}}]", fault)
    recovery = measure_recovery(_requests(result, "x", fact))
    assert recovery is not None
    assert recovery.has_recovered


@pytest.mark.slow
@pytest.mark.parametrize(
    ("loads", "warned"),
    [
        ("{kind: nuwa-history, operations: 2}", False),
        ("{kind: nuwa-history, operations: 2}, {name: after, kind: nuwa-history, operations: 2, start: 4s}", False),
        ("{kind: nuwa-history, operations: 2, start: 4s}", True),
        ("{kind: nuwa-history, operations: 1, think: 4s}", True),
    ],
)
def test_a_check_warns_of_a_load_that_completes_nothing_under_faults(loads: str, warned: bool):
    generator = TrialGenerator(load_text(_BASE, overrides=("duration=10s", "check={}", f"load=[{loads}]")))
    prepare([generator], None)
    # The first answer comes just after 4 s. The default 3 s of faults after it end before 8 s, and converge is 5 s.
    advice = "Set check.faults_until to 8s or more, and duration to over 13s"
    assert [warning.endswith(advice) for warning in generator.warnings] == [True] * warned


@pytest.mark.slow
def test_check_says_that_its_faults_end_before_the_database_starts(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    (file := tmp_path / "rds.yaml").write_text(_RDS, encoding="utf-8")
    invoke(["check", str(file), "--seeds", "1", "--profile", "clocks", "--double", "0", "--no-shrink", "-j", "1"])
    assert "warning: the faults do NOT test load rds-rows" in capsys.readouterr().err


@pytest.mark.slow
def test_run_warns_of_a_load_that_had_no_time_for_a_request():
    assert any("rds-rows completed nothing" in warning for warning in _run("duration=8.5s", text=_RDS).warnings)
