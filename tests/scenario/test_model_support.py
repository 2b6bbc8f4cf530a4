"""The batched models run controllers, and reject what they cannot run."""

from pathlib import Path
from textwrap import dedent, indent
from types import SimpleNamespace

import pytest

from feitian_sim.fuxi.ports import JOB_KINDS
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from feitian_sim.scenario.lint.batched_limits import describe_omissions, list_driven_loads
from feitian_sim.scenario.lint.model_support import list_unsupported
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.paths import REPOSITORY
from tests.tools.fuzz.values import kinds

OBJECTS = REPOSITORY / "tests/data/models/object-requests-cost.yaml"
CLUSTER = "name: models\nduration: 1m\ncluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}}\n"
PANGU = "pangu={model: batched, dataset: {bytes: 24MiB, file_size: 2MiB}, chunk_size: 1MiB}"
FUXI = "fuxi={model: batched}"


def _load_controller(folder: Path, body: str, *settings: str) -> Loaded:
    header = """
        from feitian_sim.kernel.measures.plugin_metrics import record_metric
        from feitian_sim.operations.controller import Controller
        class Own(Controller):
            def run(self):
                yield self.sleep("25s")
    """
    (folder / "own.py").write_text(dedent(header) + indent(dedent(body), 8 * " "), encoding="utf-8")
    return load_text(CLUSTER + "load: [{kind: 'own.py:Own'}]", folder, overrides=settings)


def test_lint_and_run_reject_objects_with_the_alternative() -> None:
    message = "cannot run objects: .* read and write"
    with pytest.raises(ScenarioError, match=rf"yaml:\d+:\d+: .*{message} .* set pangu.model: explicit"):
        load(OBJECTS, ["pangu.model=batched"])
    unlinted = load(OBJECTS, ["pangu.model=batched"], lint=False)
    with pytest.raises(ScenarioError, match=message):
        build(unlinted)


@pytest.mark.slow
@pytest.mark.parametrize("monitoring", [[], ["shennong={}"]])
@pytest.mark.parametrize("models", [["pangu={}", "fuxi={}"], [PANGU], [PANGU, "fuxi={}"], [FUXI], [PANGU, FUXI]])
def test_every_kind_is_run_or_rejected(models: list[str], monitoring: list[str]) -> None:
    base = load_text(CLUSTER, overrides=[*models, *monitoring]).scenario
    for section in ("load", "faults", "operations"):
        for kind in kinds(section):
            scenario = base.model_copy(update={section: (SimpleNamespace(kind=kind, when=None),)})
            if message := list_unsupported(scenario).get((section, 0)):
                assert PANGU in models or FUXI in models
                assert kind in message or section == "operations"
                assert message.endswith(".model: explicit")
            elif section == "load":
                assert list_driven_loads(scenario) or kind in ("read", "write"), kind
                assert FUXI not in models or kind in (*JOB_KINDS, "read", "write")
            elif scenario.is_batched:
                assert describe_omissions(scenario) == describe_omissions(base), kind


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("faults=[{kind: process-kill, at: 1s, target: {leader: pangu.master}}]", "no processes of pangu.master"),
        ("faults=[{kind: process-kill, at: 1s, target: {role: kuafu.proxy}}]", "no processes of kuafu.proxy"),
        ("faults=[{kind: machine-loss, at: 1s, target: {leader: nuwa.server}}]", "no processes of nuwa.server"),
        ("faults=[{kind: nothing}, {kind: disk-full, at: 1s, target: {disk: r1/m0/d0}}]", "cannot run disk-full"),
        ("nuwa.commands=[{kind: add, at: 1s, machine: r5/m0}]", "cannot run the commands of nuwa"),
    ],
)
def test_what_would_have_no_effect_is_rejected(setting: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        load_text(CLUSTER, overrides=[PANGU, "nuwa={}", setting])


def test_a_fault_finds_the_leading_master_after_a_failover() -> None:
    crashes = [
        f"{{kind: machine-crash, at: {at}, duration: 30s, target: {{leader: pangu.master}}}}" for at in ("1s", "40s")
    ]
    platform = build(load_text(CLUSTER, overrides=[PANGU, f"faults=[{', '.join(crashes)}]"]))
    platform.simulate()
    assert [master.up for master in platform.pangu.masters] == [True, False, True]


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_slow_disk_controller_removes_the_tail(model: str) -> None:
    """A read takes 13.1 ms: 12.7 ms to position, and 0.4 ms for 64 KiB. The slow disk takes 262 ms.

    It gets a twelfth of 20 reads a second, so it is 44 % busy. With a squared coefficient of variation of 0.1, the wait
    of M/G/1 is 112 ms, and the mean of all reads (11 * 13.3 + 374) / 12 = 43 ms. The disk's share of the 144 replicas
    varies by a quarter, and its queue shortens its seeks.
    """
    path = REPOSITORY / "scenarios/plugins/slow-disk-controller.yaml"
    settings = ["sweep={}", "variant_names={}", f"pangu.model={model}"]
    # Without a controller to wait for, the statistics can begin at once. With it, the latency varies little.
    watching = ["load[1].max_disks=0", "faults[0].at=1s", "warmup=5s", "duration=95s"]
    watched = build(load(path, [*settings, *watching])).run().metrics
    controlled = build(load(path, [*settings, "load[1].max_disks=1", "duration=2m"])).run().metrics
    assert watched["pangu.read_latency_s.mean"] == pytest.approx(0.043, rel=0.25)
    assert watched["pangu.read_latency_s.p99"] > 0.262
    assert controlled["pangu.read_latency_s.mean"] == pytest.approx(0.0133, rel=0.05)
    assert controlled["pangu.read_latency_s.p99"] < 2 * 0.0131
    assert (controlled["plugin.disks_out.last"], controlled["pangu.chunks_lost"]) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize(("budget", "is_too_small"), [(1000, True), (100_000, False)])
def test_disk_latency_is_current_between_samples(tmp_path: Path, budget: int, is_too_small: bool) -> None:
    """Each disk is 10 % busy with reads of 13.1 ms, which wait for 0.8 ms in M/G/1."""
    body = "for value in (yield self.read_metric('disk.latency_s')).values(): record_metric('latency_s', value)"
    settings = [
        f"pangu.request_budget={budget}",
        "sample_every=1m",
        "shennong={inspect: 2s, period: 2s, analysis: {period: 2s, metrics: [disk.latency_s]}}",
        "load[1]={kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 45/s}}",
    ]
    result = build(_load_controller(tmp_path, body, PANGU, *settings)).run(may_refine=False)
    assert result.metrics["plugin.latency_s.count"] == 6
    assert result.metrics["plugin.latency_s.mean"] == pytest.approx(0.014, rel=0.07)
    assert any("disk.latency_s" in warning for warning in result.warnings) == is_too_small


def test_a_controller_replaces_a_machine_by_a_spare(tmp_path: Path) -> None:
    body = """
        record_metric("disks", len((yield self.read_metric("disk.used_ratio"))))
        self.add("r5/m0")
        self.drain("r4/m0")
    """
    settings = "load[0].spares=[r5/m0]", "shennong={inspect: 5s, analysis: {period: 10s}}"
    platform = build(_load_controller(tmp_path, body, PANGU, *settings))
    assert platform.pangu.table.count_pieces_on(5) == 0
    result = platform.run()
    assert (result.metrics["plugin.disks.last"], result.metrics["pangu.drained_count"]) == (5, 1)
    assert platform.pangu.table.count_pieces_on(4) == 0 < platform.pangu.table.count_pieces_on(5)
    assert not result.left_out


@pytest.mark.slow
@pytest.mark.parametrize("models", [[PANGU], [FUXI], [PANGU, FUXI]])
def test_timers_work_and_a_fact_that_never_occurs_gets_a_warning(tmp_path: Path, models: list[str]) -> None:
    body = "record_metric('time_s', self.now_s)\nself.on_fact('faults.started', print)"
    result = build(_load_controller(tmp_path, body, *models)).run()
    assert result.metrics["plugin.time_s.last"] == 25
    assert any("follows faults.started" in warning for warning in result.warnings)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "name", "models"),
    [
        ("set_replicas('/a', 4)", "set_replicas", [PANGU]),
        ("resign_leader()", "resign_leader", [PANGU]),
        ("on_fact('pangu.operation', print)", "pangu.operation", [PANGU]),
        ("read_metric('machine.memory_used_ratio')", "machine.memory_used_ratio", [PANGU, "shennong={}"]),
        ("drain('r4/m0')", "drain", [PANGU, FUXI]),
        ("take_out('r4/m0/d0')", "take_out", [FUXI]),
    ],
)
def test_a_missing_command_is_rejected_by_name(tmp_path: Path, call: str, name: str, models: list[str]) -> None:
    with pytest.raises(ScenarioError, match=f"{name} is not available.*model: explicit"):
        build(_load_controller(tmp_path, f"self.{call}", *models)).run()


def test_an_estimate_of_durability_rejects_a_controller(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=r"cannot run own\.py:Own"):
        BatchedRuns(_load_controller(tmp_path, "", PANGU), is_assessed=True)
