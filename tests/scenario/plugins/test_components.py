"""Components, controllers and the metrics of plug-ins, from a scenario to the results of a run."""

from pathlib import Path
from textwrap import dedent, indent

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from feitian_sim.scenario.plugins.components import list_components
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import REPOSITORY

COMPONENTS = list_components(SUBSYSTEMS)
EXAMPLES = REPOSITORY / "scenarios" / "plugins"
STORAGE = """
name: storage
duration: 1m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 24MiB, file_size: 2MiB}, chunk_size: 1MiB, heartbeat: {timeout: 10s}}
faults: [{kind: machine-loss, at: 1s, target: {machine: r5/m0}}]
"""
JOBS = """
name: jobs
duration: 2m
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 2}}
fuxi: {model: batched, application_master: {cores: 0}, jobs: {track_instances: true}, schedule: {adjust_every: 5s}}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: low, tasks: {work: {instances: 6, time: 40s, resources: {cpu: 1}}}}]}
  - {kind: fuxi-jobs, clients: 1, limit: 1, start: 10s, jobs: [{name: high, priority: 5, tasks: {work: {instances: 1, time: 5s}}}]}
"""  # noqa: E501
WEB = """
name: web
duration: 20s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
    - {name: news, pages: {article: {steps: [{kind: compute, time: 20ms}]}}, scale: {min: 2, max: 4, cpu: 50%}}
load: [{kind: web, application: news, visit: 1, arrival: {kind: poisson, rate: 2/s}}]
"""
ALARMS = "shennong={rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 20s}]}"
BALANCING = "pangu.rebalance={kind: threshold, interval: 5s}"


def _write(folder: Path, name: str, body: str) -> str:
    """Write a subclass of a component or a controller, and return the setting that uses it."""
    path = COMPONENTS[name].class_path if name in COMPONENTS else "feitian_sim.operations.controller.Controller"
    module, _, base = path.rpartition(".")
    imports = (
        "from feitian_sim.kernel import SECOND\nfrom feitian_sim.kernel.measures.plugin_metrics import record_metric"
    )
    text = f"{imports}\nfrom {module} import {base}\nclass Own({base}):\n{indent(dedent(body), '    ')}\n"
    (folder / f"{name}.py").write_text(text, encoding="utf-8")
    return f"components.{name}={name}.py:Own" if name in COMPONENTS else f"load=[{{kind: '{name}.py:Own'}}]"


def _load(folder: Path, text: str, *settings: str) -> Loaded:
    return load_text(text, folder, overrides=settings)


def _run(folder: Path, text: str, *settings: str) -> RunResult:
    return build(_load(folder, text, *settings), event_hash=True).run()


EMPTY = [
    (STORAGE, (ALARMS, BALANCING), "repair_planner rebalance_planner election_timer alarm_evaluator"),
    (STORAGE, ("pangu.placement=crush",), "repair_planner"),
    (JOBS, ("fuxi.model=explicit",), "matcher preemption dispatcher speculator"),
    (WEB, (), "autoscaler load_balancer page_handler"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("text", "settings", "names"), EMPTY, ids=[row[2] for row in EMPTY])
def test_an_empty_subclass_changes_nothing(tmp_path: Path, text: str, settings: tuple[str, ...], names: str) -> None:
    assert {name for row in EMPTY for name in row[2].split()} == set(COMPONENTS)
    plain = _run(tmp_path, text, *settings)
    replaced = _run(tmp_path, text, *settings, *(_write(tmp_path, name, "pass") for name in names.split()))
    # An unused component would add a warning.
    assert (replaced.digest, replaced.event_digest, replaced.warnings) == (
        plain.digest,
        plain.event_digest,
        plain.warnings,
    )


def test_a_repair_planner_sets_time_order_and_servers_also_after_a_failover(tmp_path: Path) -> None:
    body = """
        def setup(self): record_metric("planners")
        def count_slots(self): return int(self.now_s >= 40)
        def compute_rank(self, chunk): return 100 - chunk
        def choose_source(self, chunk, servers): return min(servers)
        def choose_target(self, chunk, servers): return max(servers)
    """
    text = STORAGE.replace("faults: [", "faults: [{kind: process-kill, at: 2s, target: {leader: pangu.master}}, ")
    result = _run(tmp_path, text, _write(tmp_path, "repair_planner", body), "duration=100s", "check={}")
    repairs = result.tables.columns("pangu.repair")
    assert result.metrics["plugin.planners.sum"] == 2
    assert repairs["started_s"].min() >= 40
    assert repairs["chunk"].tolist() == sorted(repairs["chunk"], reverse=True)
    # Two of five servers hold a chunk.
    assert set(repairs["target"]) <= {"r2/m0", "r3/m0", "r4/m0"}
    assert "r4/m0" not in set(repairs["source"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "settings", "name", "body", "metric", "expected"),
    [
        # Without preemption, the urgent job waits for the other's 40 s from 10 s on, and then runs for 5 s.
        (JOBS, (), "preemption", "def choose_victims(self, *_): return []", "fuxi.job_completion_s.mean", 40),
        (
            STORAGE,
            (ALARMS,),
            "alarm_evaluator",
            "def list_silenced(self, name): return {'r5'}",
            "shennong.alarms_count",
            0,
        ),
        (
            STORAGE,
            (ALARMS,),
            "alarm_evaluator",
            "def adjust_scores(self, n, s, scores): return scores + 99",
            "shennong.alarms_count",
            6,
        ),
        (
            WEB,
            (),
            "autoscaler",
            "def recommend(self, present, load): record_metric('n', present); return 3",
            "plugin.n.last",
            3,
        ),
    ],
    ids=["preemption", "silence", "scores", "autoscaler"],
)
def test_an_override_decides(
    tmp_path: Path, text: str, settings: tuple[str, ...], name: str, body: str, metric: str, expected: float
) -> None:
    result = _run(tmp_path, text, *settings, _write(tmp_path, name, body))
    assert result.metrics[metric] == pytest.approx(expected, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "name", "method"),
    [
        *((STORAGE, "repair_planner", method) for method in COMPONENTS["repair_planner"].base.overridable),
        (STORAGE, "election_timer", "choose_timeout_ns"),
        (
            STORAGE.replace("pangu: {", "pangu: {rebalance: {kind: threshold, interval: 5s}, "),
            "rebalance_planner",
            "choose_moves",
        ),
        (JOBS, "matcher", "choose"),
        (JOBS, "preemption", "choose_victims"),
        (JOBS, "dispatcher", "choose_instance"),
        (JOBS, "speculator", "choose"),
        (WEB, "load_balancer", "choose"),
    ],
    ids=lambda value: value.split()[0],
)
def test_a_wrong_result_names_its_method(tmp_path: Path, text: str, name: str, method: str) -> None:
    with pytest.raises(ScenarioError, match=rf"{name}.py:5: Own.{method} returned 0.5; expected"):
        _run(tmp_path, text, _write(tmp_path, name, f"def {method}(self, *_): return 0.5"))


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("components.repair_planer=default", "did you mean 'repair_planner'"),
        ("components.repair_planner=rafi", "names no class"),
        ("components.matcher=matcher.py:Own", "the scenario has no fuxi"),
        ("components.repair_planner=matcher.py:Own", "extend feitian_sim.pangu.master.repair.planner.RepairPlanner"),
        ("components.repair_planner={kind: 'repair_planner.py:Own', sise: 1}", "did you mean 'size'"),
        ("components.repair_planner={kind: 'repair_planner.py:Own', size: big}", "size: Input should be a valid integer"),
        ("pangu.model=batched", "the batched model cannot run repair_planner.py:Own"),
    ],
)
def test_mistakes_are_found_before_the_run(tmp_path: Path, setting: str, message: str) -> None:
    _write(tmp_path, "matcher", "pass")
    with pytest.raises(ScenarioError, match=message):
        _load(tmp_path, STORAGE, _write(tmp_path, "repair_planner", "size: int = 1"), setting)


@pytest.mark.slow
def test_a_page_handler_skips_steps(tmp_path: Path) -> None:
    body = """
        def runs_step(self, visit, number, left_ns): return False
        def record_page(self, visit, duration_ns): record_metric("page_s", duration_ns / SECOND)
    """
    assert _run(tmp_path, WEB, _write(tmp_path, "page_handler", body)).metrics["plugin.page_s.max"] == 0


@pytest.mark.slow
def test_an_idle_controller_changes_no_metric_and_no_warning(tmp_path: Path) -> None:
    _write(tmp_path, "controller", "def run(self): yield self.sleep('1s')")
    reads = "{kind: read, start: 50s, arrival: {kind: poisson, rate: 5/s}}"
    plain, controlled = (
        _run(tmp_path, STORAGE, f"load=[{reads}{more}]") for more in ("", ", {kind: 'controller.py:Own'}")
    )
    assert controlled.warnings == plain.warnings
    assert controlled.metrics["hardware.busiest_disk_ratio"] == pytest.approx(
        plain.metrics["hardware.busiest_disk_ratio"], rel=0.01
    )


@pytest.mark.slow
@pytest.mark.parametrize("member", [1, 2])
def test_a_controller_and_an_election_timer_move_the_leader(tmp_path: Path, member: int) -> None:
    timer = f"def choose_timeout_ns(self, uniform): return SECOND * (1 if self.member == {member} else 2)"
    body = """
        def run(self):
            yield self.sleep('1s')
            self.resign_leader()
            yield self.sleep("5s")
            record_metric("leader", list(self.nuwa_servers.values()).index(True))
    """
    settings = _write(tmp_path, "election_timer", timer), _write(tmp_path, "controller", body)
    assert _run(tmp_path, STORAGE, "faults=[]", *settings).metrics["plugin.leader.last"] == member


def test_a_misspelt_method_gets_a_warning(tmp_path: Path) -> None:
    loaded = _load(tmp_path, STORAGE, _write(tmp_path, "repair_planner", "def compute_delay(self, chunk): return 0"))
    assert any("did you mean compute_delay_ns" in warning.message for warning in loaded.warnings)


@pytest.mark.slow
def test_a_controller_replaces_a_machine_by_a_spare(tmp_path: Path) -> None:
    body = """
        def run(self):
            yield self.sleep("25s")
            record_metric("disks", len((yield self.read_metric("disk.used_ratio"))))
            self.add("r5/m0")
            self.drain("r4/m0")
            while True:
                record_metric("time_s", self.now_s)
                yield self.sleep("10s")
    """
    settings = _write(tmp_path, "controller", body), "load[0].spares=[r5/m0]", "load[0].stop=50s"
    metrics = _run(tmp_path, STORAGE, "faults=[]", "shennong={inspect: 5s, analysis: {period: 10s}}", *settings).metrics
    assert [metrics[name] for name in ("plugin.disks.last", "plugin.time_s.count", "pangu.drained_count")] == [5, 3, 1]
    with pytest.raises(ScenarioError, match="there is no machine 'r6/m0'"):
        _load(tmp_path, STORAGE, *settings, "load[0].spares=[r6/m0]")


def test_further_replicas_stay_unread_until_the_controller_lowers_their_number(tmp_path: Path) -> None:
    body = """
        def run(self):
            from feitian_sim.pangu.master.namespace import format_dataset_path
            self.on_fact("pangu.hot_copy_dropped", lambda fact: record_metric("dropped_s", self.now_s))
            self.set_replicas(format_dataset_path(0), 5)
            yield self.sleep("40s")
            self.set_replicas(format_dataset_path(0), 3)
    """
    metrics = _run(tmp_path, STORAGE, "faults=[]", "pangu.hot={idle: 9s}", _write(tmp_path, "controller", body)).metrics
    assert (metrics["plugin.dropped_s.count"], metrics["plugin.dropped_s.mean"]) == (4, pytest.approx(50, abs=4))


@pytest.mark.release
@pytest.mark.parametrize("model", ["batched", "explicit"])
def test_late_ends_one_instance_after_its_first_minute(model: str) -> None:
    metrics = build(load(EXAMPLES / "late.yaml", [f"fuxi.model={model}"])).run().metrics
    assert 60 + 50 < metrics["fuxi.job_completion_s.mean"] < 153
    assert 500 < metrics["plugin.longest_time_left_s.max"] < 700


@pytest.mark.slow
def test_tetris_is_near_a_plain_script_of_its_algorithm() -> None:
    metrics = build(load(EXAMPLES / "tetris.yaml")).run().metrics
    assert [metrics[f"fuxi.job_completion_s.{name}"] for name in ("max", "mean")] == pytest.approx([645, 414], rel=0.08)


@pytest.mark.slow
def test_rafi_shortens_the_time_with_two_pieces_missing() -> None:
    slow_repair = ["pangu.repair.disk_share=20%", "pangu.repair.rate=8.3MB/s", "pangu.repair.dispatch_cost=1.9s"]
    samples = (
        build(load(EXAMPLES / "rafi.yaml", slow_repair)).run().tables.select_after_warmup("pangu.redundancy", missing=2)
    )
    assert np.diff(samples["time_s"]) @ samples["chunks"][:-1] == pytest.approx(3300, rel=0.1)


@pytest.mark.parametrize("name", ["rafi", "tetris", "late", "slow_disk_controller"])
def test_an_example_is_short_and_uses_no_private_name(name: str) -> None:
    text = (EXAMPLES / f"{name}.py").read_text(encoding="utf-8")
    assert (len(text.splitlines()) <= 60, "._" in text) == (True, False)


IDLE = "\ndef run(self): yield self.sleep('1s')"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "body", "message"),
    [
        ("repair_planner", "def compute_delay_ns(self): return 0", r"write `def compute_delay_ns\(self, chunk\)`"),
        ("repair_planner", "def __init__(self): self.seen = []", "create state in setup"),
        ("repair_planner", "def __init__(self, **options): self.seen = []", "create state in setup"),
        ("repair_planner", "waiting: int = 1", "clashes"),
        ("repair_planner", "shared = {}", "clashes"),
        ("repair_planner", "_slots = 3", "clashes"),
        ("repair_planner", "def setup(self): self._waiting = []", "clashes"),
        ("repair_planner", "def create(self): pass", "clashes"),
        ("repair_planner", "def view(self): pass", "is a property"),
        ("repair_planner", "def setup(self): yield", "cannot yield"),
        ("controller", "limit: int = 1" + IDLE, "clashes with the key limit"),
        ("controller", "machines: int = 1" + IDLE, "clashes"),
        ("controller", "drain: bool = True" + IDLE, "clashes"),
        ("controller", "_owner: str = ''" + IDLE, "clashes"),
        ("controller", "def __init__(self): self._seen = []" + IDLE, "replaces the constructor"),
        ("controller", "def setup(self): pass" + IDLE, r"def setup\(self, context\)"),
        ("controller", "def again(self): self.run()" + IDLE, "yield from self.run"),
        ("controller", "async def run(self): pass", "is async"),
        ("controller", "def run(self): self.sleep('1s')", "must be a generator"),
    ],
)
@pytest.mark.filterwarnings("ignore:Field name")
def test_a_class_that_does_not_fit_is_rejected_at_its_line(tmp_path: Path, name: str, body: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message) as caught:
        _load(tmp_path, STORAGE, _write(tmp_path, name, body))
    assert f"{name}.py:5" in str(caught.value)


def test_an_unused_option_changes_nothing(tmp_path: Path) -> None:
    assert (
        _run(tmp_path, STORAGE, _write(tmp_path, "repair_planner", "limit: int = 1")).digest
        == _run(tmp_path, STORAGE).digest
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("yield 5", "5 was yielded, which is no event"),
        ("yield", "None was yielded"),
        ("yield self.run()", "yield from"),
        ("yield from self.sleep('1s')", "not iterable"),
        ("while True: self.sleep('1h')", r"write `yield self.sleep\("),
        ("self.sleep_ns(5)", "write `yield self.sleep_ns"),
        ("yield self.sleep(3600)", 'such as "30s" or "1h", not 3600'),
        ("yield self.sleep('3600')", "unit"),
        ("yield self.sleep_ns(0.5)", "whole nanoseconds"),
        ("self.spawn(self.run)", "spawn takes a generator"),
        ("self.on_fact('pangu.operation', lambda: 0)", "takes one argument"),
        ("raise type('Own', (Exception,), {'__init__': lambda self, *, code: None})(code=1)", "Own"),
    ],
)
def test_a_mistake_in_a_process_names_its_line(tmp_path: Path, statement: str, message: str) -> None:
    body = f"def run(self):\n    yield self.sleep('1ms')\n    {statement}"
    with pytest.raises(ScenarioError, match=rf"controller.py:7:1: .*{message}"):
        _run(tmp_path, STORAGE, _write(tmp_path, "controller", body))


def test_sleep_takes_text_and_sleep_ns_integers(tmp_path: Path) -> None:
    body = """
        def run(self):
            deadline = self.sleep("1.5s")
            yield deadline | self.sleep("1h")
            yield self.sleep_ns(2 * SECOND)
            record_metric("woken_s", self.now_s)
    """
    assert _run(tmp_path, STORAGE, _write(tmp_path, "controller", body)).metrics["plugin.woken_s.last"] == 3.5
