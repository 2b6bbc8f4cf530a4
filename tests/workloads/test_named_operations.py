"""Named operations of users' loads, and the verdict of a model on them."""

from pathlib import Path
from textwrap import dedent, indent

import pytest

import feitian_sim
from feitian_sim.checking import conflicts
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.experiments.check.failure_scenario import keep
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.seed_search import check_without_faults, search_seeds, suggest_remedies
from feitian_sim.experiments.check.shrink import Shrinker
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import InvariantError, ScenarioError
from feitian_sim.report.build import build_report
from feitian_sim.scenario import build, load
from tests.support.paths import REPOSITORY

ABD = REPOSITORY / "scenarios/plugins/abd.yaml"

_CODE = """
from dataclasses import dataclass

from feitian_sim import CallFailed, CustomLoad, Register, Server, handles

@dataclass
class Put:
    key: object
    value: object

@dataclass
class Get:
    key: object

class Store(Server):
    def start(self):
        self.values = {{}}

    @handles(Put)
    def put(self, put):
        yield self.timeout("10ms")
        self.values[repr(put.key)] = put.value

    @handles(Get)
    def get(self, get):
        return Put(get.key, self.values.get(repr(get.key)))

class Counter:
    initial = 0

    def step(self, total, name, amount=0):
        return total + amount, total if name == "read" else None

class Registers(CustomLoad):
    {members}

    def setup(self, context):
        self._server = context.start_server(Store, context.datacenter.machines[0], "plugin.store")
        self._client = context.create_client(self.name, 1)

    def read(self, number, key=0):
        with self.operation(number, "read", key) as operation:
            operation.result = (yield self._client.call(self._server, Get(key))).value

    def request(self, number):
        client, server, key, value = self._client, self._server, 0, number
{request}
"""
_WRITE_AND_READ = """
    with self.operation(number, "write", key, value):
        yield client.call(server, Put(key, value))
    with self.operation(number, "read", key) as operation:
        operation.result = (yield client.call(server, Get(key))).value
"""
#: A write that takes effect 9 ms after its client has given up.
_LATE = 'yield client.call(server, Put(key, value), timeout="1ms")'
_EVERY_100_MS = "arrival: {kind: constant, rate: 10/s}, limit: 5"


def _write_scenario(folder: Path, request: str, members="model = Register", pacing=_EVERY_100_MS) -> Path:
    (folder / "own.py").write_text(_CODE.format(members=members, request=indent(dedent(request), " " * 8)))
    path = folder / "own.yaml"
    path.write_text(
        "name: own\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 2}\n"
        f"load: [{{kind: 'own.py:Registers', name: kv, {pacing}}}]\n"
    )
    return path


def _list_outcomes(path: Path) -> list[str]:
    columns = build(load(path)).run().tables.columns("workloads.operation")
    return [f"{name} {outcome}" for name, outcome in zip(columns["op"], columns["outcome"], strict=True)]


@pytest.mark.parametrize("pacing", ["arrival: {kind: poisson, rate: 100/s}, limit: 30", "clients: 4, limit: 30"])
@pytest.mark.parametrize("values", ["", "key, value = None, None", "key, value = [number % 2], {'items': [number]}"])
def test_a_correct_store_passes_in_open_and_closed_loads_with_any_values(tmp_path, pacing, values):
    outcomes = _list_outcomes(_write_scenario(tmp_path, f"    {values}{_WRITE_AND_READ}", pacing=pacing))
    assert sorted(outcomes) == ["read ok"] * 30 + ["write ok"] * 30


@pytest.mark.parametrize(
    ("inside", "outside", "outcome"),
    [
        (_LATE, "pass", "unknown"),
        (f'try: {_LATE}\n        except CallFailed: return "no answer"', "pass", "unknown"),
        (_LATE, "operation.fail()", "fail"),
        (f"try: {_LATE}\n        except CallFailed: operation.fail(); raise", "pass", "fail"),
        (f"try: {_LATE}\n        except CallFailed: pass", "pass", "ok"),
    ],
)
def test_a_late_write_is_legal_only_with_an_unknown_outcome(tmp_path, inside, outside, outcome):
    """The first read is before the write's effect, and the second is after it."""
    request = f"""
yield from self.read(number)
try:
    with self.operation(number, "write", key, value) as operation:
        {inside}
except CallFailed:
    {outside}
yield from self.read(number)
"""
    path = _write_scenario(tmp_path, request)
    if outcome == "unknown":
        assert set(_list_outcomes(path)) == {"read ok", "write unknown"}
        return
    expected = "-> None of client 0" if outcome == "ok" else "-> 0 of client 1; no write that can have taken effect"
    with pytest.raises(InvariantViolated, match=expected):
        _list_outcomes(path)


def test_operations_of_one_client_may_overlap_and_one_that_never_ends_may_take_effect(tmp_path):
    request = """
        reads = [client.process(self.read(number)) for _ in range(2)]
        with self.operation(number, "write", key, value):
            yield client.call(server, Put(key, value))
            yield client.all_of([*reads, client.event()])
    """
    assert _list_outcomes(_write_scenario(tmp_path, request)) == ["read ok"] * 10 + ["write open"] * 5


def test_a_value_is_recorded_as_it_was_and_a_cas_succeeds_unless_it_says_otherwise(tmp_path):
    request = """
        value = [1]
        with self.operation(number, "write", number, value):
            yield self.sleep("1ms")
        value.append(2)
        with self.operation(number, "cas", number, ([1], 2)):
            pass
        with self.operation(number, "cas", number, 1, 3) as operation:
            operation.result = False
    """
    assert _list_outcomes(_write_scenario(tmp_path, request)) == ["write ok", "cas ok", "cas ok"] * 5


@pytest.mark.parametrize("members", ["", "model: str = 'a key of the scenario'"])
def test_without_a_model_any_name_is_measured_and_nothing_is_judged(tmp_path, members):
    request = 'with self.operation(number, "scan") as operation:\n    operation.result = yield self.sleep("5ms")'
    assert _list_outcomes(_write_scenario(tmp_path, request, members)) == ["scan ok"] * 5


@pytest.mark.parametrize(
    ("request_text", "message"),
    [
        ('self.operation(number, "read", key)', "records nothing by itself"),
        ('with self.operation(number, "append", key, 1): pass', "Register has no operation 'append'"),
        ('with self.operation(number, "write", key): pass', '"write", key, value'),
        ('with self.operation("read", key): pass', "0 cannot name an operation"),
        ('with self.operation(number, "read", key): pass', "the read has ended without a result"),
        ('with self.operation(number, "cas", key, 1, 2) as op: op.result = "ok"', "the result of the cas is 'ok'"),
        ('with self.operation(number, "read", key) as op: op.result = client.call(server, Get(0))', "result = yield"),
        ('with self.operation(number, "write", key, 1) as op: pass\nyield self.sleep("1ms")\nop.fail()', "outside the"),
    ],
)
def test_a_mistake_is_reported_with_its_line(tmp_path, request_text, message):
    path = _write_scenario(tmp_path, f'{request_text}\nyield self.sleep("1ms")')
    with pytest.raises(ScenarioError, match=rf"own\.py:\d+.*{message}"):
        feitian_sim.run(path, output=tmp_path, figures=False)


_CHECKED = ["duration=9s", "check={}"]


def test_a_history_that_is_too_hard_fails_as_undecided(tmp_path, monkeypatch):
    monkeypatch.setattr(conflicts, "USER_BUDGET_STEPS", 1000)
    request = """
        with self.operation(number, "add", key, 2**number):
            yield self.sleep("10ms")
        with self.operation(number, "read", key) as operation:
            operation.result = -1
    """
    path = _write_scenario(tmp_path, request, "model = Counter", "clients: 20, limit: 20")
    with pytest.raises(InvariantViolated, match=r"decidability \(kv\).*40 operations on key 0.*Up to 20 are concurrent"):
        _list_outcomes(path)


def test_a_model_without_operations_does_not_pass_silently(tmp_path):
    path = _write_scenario(tmp_path, 'yield self.sleep("1ms")')
    assert "the model of kv had nothing to judge" in str(build(load(path)).run().diagnostics)
    generator = TrialGenerator(load(path, _CHECKED), "none")
    assert "self.operation" in suggest_remedies(generator, search_seeds(generator, 0, 1))["linearizability (kv)"][1]


@pytest.mark.slow
def test_names_label_metrics_tables_and_figures(tmp_path):
    request = """
        with self.operation(number, "write", key, value) as operation:
            yield self.sleep("30ms")
            if number < 2:
                operation.fail()
        with self.operation(number, "scan"):
            yield self.sleep("5ms")
    """
    results = feitian_sim.run(_write_scenario(tmp_path, request, ""), output=tmp_path, figures=False)
    values = dict(zip(results.summary["metric"], results.summary["value"], strict=True))
    assert values["workloads.operation_latency_s[scan].p99"] == pytest.approx(0.005)
    assert values["workloads.operations_failed_count[write]"] == 2
    assert values["workloads.operations_succeeded_count"] == 8
    assert values["workloads.requests_count[kv]"] == 5
    (table,) = (section for section in build_report(results.directory).sections if section.title == "Operations")
    assert [list(row.cells[:3]) for row in table.rows] == [["kv: scan", "5", "0"], ["kv: write", "5", "2 (40 %)"]]
    assert set(results.plot("latency-cdf").data()["panel"]) == {"kv", "kv: scan", "kv: write"}


@pytest.mark.slow
def test_a_violation_is_shrunk_replayed_stored_and_drawn(tmp_path):
    """The third request loses its write, at 0.2 s or 0.3 s."""
    request = _WRITE_AND_READ.replace("Put(key, value)", "Put(key, min(value, 1))")
    generator = TrialGenerator(load(_write_scenario(tmp_path, request), _CHECKED), "none")
    assert check_without_faults(generator).label == "linearizability (kv)"
    trial = generator.draw_trial(0)
    finding = evaluate_trial(generator, trial)
    saved = keep(generator, Shrinker(generator, trial, finding).run(), finding, tmp_path / "check")
    assert saved.replays
    assert load(saved.path).scenario.duration < 0.32e9
    assert "read() -> 1  <- impossible" in saved.format_report()
    with pytest.raises(InvariantError) as raised:
        feitian_sim.run(saved.path, output=tmp_path, figures=False)
    stored = feitian_sim.load(raised.value.directory)
    assert "read() -> 1  <- impossible" in build_report(stored.directory).sections[2].text
    labels = list(dict.fromkeys(stored.plot.conflict().data()["series"]))
    assert labels == ["client 1: write(1)", "client 2: write(2)", "client 2: read() -> 1"]


@pytest.mark.release
def test_abd_passes_and_needs_its_write_back():
    planted = search_seeds(TrialGenerator(load(ABD, ["load[0].writes_back=false"])), 0, 40, max_failures=1)
    assert [finding.label for finding in planted.failed] == ["linearizability (kv)"]
    assert not search_seeds(TrialGenerator(load(ABD)), 0, 40).failed


def test_the_guide_shows_the_shipped_example():
    guide = (REPOSITORY / "docs/how-to/check-a-history.md").read_text(encoding="utf-8")
    path = ABD.with_suffix(".py").relative_to(REPOSITORY).as_posix()
    assert f"\nListing: [`{path}`](../../{path})\n" in guide
