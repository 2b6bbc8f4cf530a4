"""The audit of options (design rule 8): an accepted option has an effect, or gets a warning that names its key."""

import json
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.fuxi import lint as fuxi_lint
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.lint import rules as pangu_lint
from feitian_sim.scenario import Loaded, load, load_text
from feitian_sim.scenario.lint.batched_limits import describe_omissions
from feitian_sim.scenario.lint.ineffective_options import RULES as GENERAL_RULES
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.source.in_memory import InMemory
from feitian_sim.services.ecs import lint as ecs_lint
from feitian_sim.services.ots import lint as ots_lint
from feitian_sim.services.rds import lint as rds_lint
from feitian_sim.workloads.traces import FORMATS, INSTANCE_FORMATS

RULES = (
    *GENERAL_RULES,
    *(rule for lint in (pangu_lint, fuxi_lint, ots_lint, ecs_lint, rds_lint) for rule in lint.OPTION_RULES),
)
BASE = """
name: options
duration: 1m
cluster: {racks: 10, machines_per_rack: 2}
pangu: {dataset: {bytes: 10GB}}
"""
READ = "load=[{kind: read, clients: 1}]"
OPEN = "arrival: {kind: poisson, rate: 1/s}"
MIX = "kind: mix, clients: 1"
ONLINE = "kind: online, clients: 1"
JOB = "{name: j, tasks: {t: {instances: 1}}}"
SERVICE = "{name: s, roles: {r: {instances: 1}}, partitions: {}}"
PROGRAM = """
from feitian_sim.pangu.reads.replica_selection import ReplicaSelector

class First(ReplicaSelector):
    def order(self, replicas, now_ns, stream): return replicas

class Program:
    def compute_ns(self, instance): return 1
    def output_bytes(self, instance): return 0
"""
TABLE = "ots={tables: [{name: usertable}]}"


def _task(keys: str) -> tuple[str, ...]:
    job = f"{{name: j, tasks: {{t: {{instances: 1, {keys}}}}}}}"
    return "fuxi={}", f"load=[{{kind: fuxi-jobs, clients: 1, jobs: [{{job: {job}}}]}}]"


def _trace(duration_of: str, keys: str) -> tuple[str, ...]:
    name = next(name for name, trace_format in FORMATS.items() if trace_format.duration_of == duration_of)
    return "fuxi={}", f"load=[{{kind: fuxi-trace, format: {name}, file: trace.csv, {keys}}}]"


def _database(keys: str) -> tuple[str, ...]:
    return "fuxi={}", "ecs={}", f"rds={{databases: [{{name: db, dataset: {{kind: tpcc}}, {keys}}}]}}"


#: One example for each rule: the key that gets the warning, and the settings that cause it.
EXAMPLES: tuple[tuple[str, ...], ...] = (
    ("cluster.sharing.background", "cluster.sharing={classes: false, background: 2}"),
    ("cluster.variation.slowdown", "cluster.variation={slowdown: 3}"),
    ("cluster.variation.duration", "cluster.variation={interference: 10%, duration: 1ms}"),
    ("cluster.machine.disk.reordering", "cluster.machine.disk={constant_time: true, reordering: 0.5}"),
    ("cluster.network.oversubscription", "cluster.network={kind: tree, uplink: 1Gbit/s, oversubscription: 4}"),
    ("cluster.clients.machines", "cluster.clients={machines: 3, per_server: 1}"),
    ("kuafu.threads_per_disk", "kuafu={threads: 2, threads_per_disk: 3}", READ),
    ("kuafu.retry.attempts", "kuafu.retry.attempts=9", READ),
    ("pangu.client.retry_reserve", "pangu.client.retry_reserve=3", READ),
    ("pangu.client.backoff_multiplier", "pangu.client={backoff_multiplier: 3, jitter: decorrelated}", READ),
    ("pangu.client.attempt_timeout", "pangu.client={deadline: 100ms, attempt_timeout: 5s}", READ),
    ("pangu.client.backoff", "pangu.client={backoff: 5s, backoff_max: 1s}", READ),
    ("oss.client.backoff", "fuxi={}", "ots={}", "oss={client: {deadline: 100ms, backoff: 900ms, jitter: none}}"),
    ("pangu.client.retry_budget", "pangu.client={attempts: 1, retry_budget: 10%}", READ),
    ("pangu.client.hedge", "pangu.client.hedge=95%", "load=[{kind: write, clients: 1, file_size: 1MB}]"),
    ("pangu.client.replica_selection", "pangu.client={via_primary: true, replica_selection: 'program.py:First'}", READ),
    ("pangu.hot", "pangu.hot={}", f"load=[{{{ONLINE}, mix: {{read: 1}}}}]"),
    ("pangu.log_file.acknowledged_by", "pangu.log_file.acknowledged_by=majority",
     "load=[{kind: append, clients: 1, record_size: 4KiB}]"),
    ("pangu.block_file.slow_after", "pangu.block_file.slow_after=5s", READ),
    ("pangu.request.write_cost", "pangu.request.write_cost=1ms", f"load=[{{{ONLINE}, mix: oltp}}]"),
    ("pangu.repair.rate", "pangu.repair.rate=1MB/s", "durability={repair: {time: 1h}}"),
    # 30 GB in 1 s are 83 % of 240 disks of 150 MB/s.
    ("pangu.scrub", "pangu.scrub={every: 1s}", READ),
    ("pangu.page_cache", "pangu.page_cache=1MiB", "load=[{kind: write, clients: 1, file_size: 1MiB}]"),
    ("load[0].max_in_flight", "load=[{kind: read, clients: 1, max_in_flight: 5}]"),
    ("load[0].crowds", f"load=[{{kind: read, {OPEN}, stop: 10s, crowds: [{{at: 30s, factor: 2, duration: 5s}}]}}]"),
    ("load[0].class", "cluster.sharing.classes=false", "load=[{kind: read, clients: 1, class: background}]"),
    ("load[0].outstanding", f"load=[{{kind: nuwa, ratios: {{get: 1}}, {OPEN}, outstanding: 4}}]"),
    ("load[0].sessions", "load=[{kind: nuwa, ratios: {get: 1}, clients: 1, sessions: 4}]"),
    ("load[0].pause_every", "load=[{kind: lock, clients: 2, hold: 1s, pause_every: 5s}]"),
    ("load[0].think", f"load=[{{kind: rpc, {OPEN}, think: 1s}}]"),
    ("load[0].fanout", "load=[{kind: rpc, outstanding: 1, discovery: {}, fanout: 3}]"),
    ("load[0].think", "load=[{kind: nuwa-history, ratios: {get: 1}, script: [], think: 1s}]"),
    ("pangu.log.detects_exit", "pangu.log.detects_exit=true"),
    ("fuxi.spread.seeds", "fuxi={spread: {peers: false, seeds: 9}}"),
    ("faults[0].replace_after", "faults=[{kind: rack-power-loss, at: 1s, target: {rack: r1}, replace_after: 1d}]"),
    ("faults[0].power_loss_duration", "faults=[{kind: cluster-brownout, at: 1s, power_loss_duration: 5s}]"),
    ("faults[0].delay", "faults=[{kind: rpc-failure, at: 1s, message: nuwa.Write, delay: 2s, target: {machine: r1/m0}}]"),
    ("pangu.client.tie", "pangu.client.tie=true", "pangu.replicas=1", READ),
    ("pangu.spread.machine", "pangu.spread={machine: 2}"),
    ("pangu.coding.delay", "pangu.coding.delay=1s"),
    ("pangu.coding.stripe_unit", "pangu.coding.stripe_unit=4KiB"),
    ("pangu.coding.rate", "pangu.coding={on_write: true, rate: 1MB/s}", "pangu.redundancy=rs-6-3"),
    ("pangu.coding.stripe_unit", "pangu.coding.stripe_unit=4KiB", "pangu.redundancy=rs-6-3"),
    (
        "load[0].write_size",
        "load=[{kind: write, clients: 1, file_size: 1MB, write_size: 1kB}]",
        "pangu={_replace: true, redundancy: rs-6-3, coding: {on_write: true}}",
    ),
    ("pangu.repair.disk_share", "pangu.repair={per_cluster: 5, disk_share: 10%}"),
    ("pangu.repair.periodic_dispatch", "pangu.repair.periodic_dispatch=true"),
    ("pangu.repair.map_interval", "pangu.repair.map_interval=1s"),
    ("pangu.repair.dispatch_spread", "pangu.repair={dispatch_cost: 1s, periodic_dispatch: true, dispatch_spread: 0.1}"),
    ("pangu.repair.object_size", "pangu.repair.object_size=4MiB"),
    ("pangu.commit_seeks", "pangu.commit_seeks=2", "cluster.machine.disk=ssd-1tb"),
    ("pangu.survey", "pangu={_replace: true, survey: {}}"),
    ("pangu.share_layout", "pangu.share_layout=true"),
    ("pangu.rebalance.bandwidth", "pangu.rebalance={kind: lazy, bandwidth: 1MB/s}"),
    ("load[0].popularity", "pangu.dataset.bytes=1GB", "load=[{kind: read, clients: 1, popularity: zipf}]"),
    ("load[0].popularity", "load=[{kind: append, clients: 1, record_size: 1kB, popularity: zipf}]"),
    ("load[0].read_size", f"load=[{{{MIX}, ratios: {{write: 1}}, file_size: 1MB, read_size: 1kB}}]"),
    ("load[0].file_size", f"load=[{{{MIX}, ratios: {{read: 1}}, file_size: 1MB}}]"),
    ("load[0].files", f"load=[{{{MIX}, ratios: {{read: 1}}, files: 5}}]"),
    ("load[0].popularity", f"load=[{{{MIX}, ratios: {{write: 1}}, file_size: 1MB, popularity: zipf}}]"),
    ("load[0].mix.append_size", f"load=[{{{ONLINE}, mix: {{read: 1, append_size: 1MB}}}}]"),
    ("load[0].mix.read_size", f"load=[{{{ONLINE}, mix: {{write: 1, read_size: 1MB}}}}]"),
    ("load[0].mix.write_size", f"load=[{{{ONLINE}, mix: {{read: 1, write_size: 1MB}}}}]"),
    ("load[0].appends_to", f"load=[{{{ONLINE}, mix: tpcc, appends_to: file}}]"),
    ("load[0].file_size", f"load=[{{{ONLINE}, mix: {{append: 1}}, file_size: 1GiB}}]"),
    ("fuxi.services.client.backoff", "fuxi={services: {client: {backoff: 5ms}}}"),
    ("load[0].jobs[0].weight", "fuxi={}",
     f"load=[{{kind: fuxi-jobs, clients: 1, order: round-robin, jobs: [{{weight: 2, job: {JOB}}}]}}]"),
    ("load[0].rate", *_trace("task", "rate: 1MB/s")),
    ("load[0].default_duration", *_trace("bytes", "default_duration: 2s")),
    ("load[0].instances_per_worker", *_trace("bytes", "instances_per_worker: 2")),
    ("load[0].popularity", "fuxi={}", f"load=[{{kind: fuxi-service, clients: 1, popularity: zipf, service: {SERVICE}}}]"),
    ("fuxi.jobs.shuffle.read_ahead", "fuxi={jobs: {shuffle: {page_cache: false, read_ahead: 1MiB}}}"),
    ("fuxi.schedule.preemption", "fuxi={schedule: {preempts: false, preemption: largest}}"),
    ("fuxi.schedule.reclaim_every", "fuxi={schedule: {reclaim_every: 1s}}"),
    ("fuxi.schedule.reserve_after", "fuxi={schedule: {backfill: greedy, reserve_after: 1s}}"),
    ("fuxi.schedule.backfill_every", "fuxi={schedule: {backfill: none, backfill_every: 1s}}"),
    ("fuxi.grace", "fuxi={model: batched, grace: 1s}", "pangu=null", "load=[]"),
    ("fuxi.schedule.machine_wait", "pangu=null", "fuxi={model: batched, schedule: {machine_wait: 7s}}"),
    ("fuxi.schedule.rack_wait", "fuxi={jobs: {locality: false}, schedule: {rack_wait: 7s}}"),
    ("fuxi.jobs.blacklist.task_after", "fuxi={jobs: {blacklist: {enabled: false, task_after: 1}}}"),
    ("load[0].jobs[0].job.tasks.t.time", *_task("time: 1s, times: [2s]")),
    ("load[0].jobs[0].job.tasks.t.rate", *_task("program: 'program.py:Program', rate: 1MB/s")),
    ("load[0].jobs[0].job.tasks.t.output.ratio", *_task("output: {ratio: 1}")),
    ("load[0].jobs[0].job.tasks.t.normal_runtime", *_task("backup: false, normal_runtime: 1s")),
    ("load[0].jobs[0].job.tasks.t.checkpoint_cost", *_task("checkpoint_cost: 1s")),
    ("load[0].jobs[0].job.tasks.t.checkpoint_every", *_task("time: 10s, checkpoint_every: 10s")),
    ("fuxi.jobs.backoff_max", "fuxi={jobs: {backoff_max: 1m}}"),
    ("fuxi.jobs.batch", "fuxi={jobs: {track_instances: true, batch: 1m}}"),
    ("load[0].jobs[0].job.tasks.t.output.path", *_task("output: {path: /out}")),
    ("ots.hot.split_above", "fuxi={}", "ots={hot: {kind: leave-alone, split_above: 7/s}}"),
    ("load[0].maxscanlength", "fuxi={}", TABLE, "load=[{kind: ycsb, clients: 1, workload: a, maxscanlength: 5}]"),
    ("load[0].workload", "fuxi={}", TABLE, "load=[{kind: ycsb, clients: 1, workload: c, readproportion: 0.5, "
     "updateproportion: 0.5}]"),
    ("load[0].disk_writes", "fuxi={}", "ecs={}",
     "load=[{kind: ecs-instances, clients: 1, program: idle, disk_writes: 5}]"),
    ("load[0].change_every", "fuxi={}", "ecs={}", "load=[{kind: ecs-instances, clients: 1, change_every: 5s}]"),
    ("ecs.placement", "fuxi={}", "ecs={placement: worst-fit}",
     f"load=[{{kind: instance-packing, format: {next(iter(INSTANCE_FORMATS))}, file: trace.csv}}]"),
    ("load[0].terminal_waits", *_database("replicas: 0"),
     f"load=[{{kind: rds-oltp, database: db, {OPEN}, terminal_waits: false}}]"),
    ("rds.databases[0].cores", *_database("flavour: g-large, cores: 16")),
    ("rds.databases[0].on_standby_timeout", *_database("standby: false, on_standby_timeout: wait")),
)  # fmt: skip


def _loaded(*settings: str) -> Loaded:
    return load_text(BASE, overrides=settings)


def _ineffective(loaded: Loaded) -> list[str]:
    return sorted(warning.message for warning in loaded.warnings if " has no effect " in warning.message)


# Combinations within a scenario


@pytest.mark.slow
@pytest.mark.parametrize(("rule", "example"), list(zip(RULES, EXAMPLES, strict=True)), ids=[row[0] for row in EXAMPLES])
def test_each_rule_warns_and_names_the_key(rule, example, tmp_path):
    key, *settings = example
    (tmp_path / "program.py").write_text(PROGRAM, encoding="utf-8")
    loaded = load_text(BASE, tmp_path, overrides=settings)
    assert _ineffective(loaded) == [f"{key} has no effect {rule.reason}"]
    resolved = InMemory(json.dumps(loaded.dump_resolved_data()), tmp_path)
    assert _ineffective(load(resolved)) == _ineffective(loaded)


@pytest.mark.parametrize(
    "settings",
    [
        ("pangu.client.hedge=95%", "pangu.hot={}", "pangu.scrub={}", READ),
        ("pangu.client.hedge=95%", "pangu.log_file.acknowledged_by=majority", f"load=[{{{ONLINE}, mix: oltp}}]"),
        ("pangu.client.hedge=95%", "pangu.log_file.acknowledged_by=majority", "fuxi={}", TABLE),
        ("fuxi={}", "ots={client: {deadline: 1ms}}"),
        ("pangu.client={deadline: 1s, attempt_timeout: 1s, backoff: 3s, jitter: full}", READ),
        ("pangu.coding.delay=1s", "pangu.redundancy=rs-6-3"),
        ("pangu.coding.delay=300s", "load=[{kind: read, clients: 1, ramp: 0s}]"),
        ("pangu.rebalance={kind: threshold, bandwidth: 1MB/s}",),
        ("pangu.replicas=3", "pangu.redundancy=replicas-2"),
    ],
)
def test_effective_options_and_spelled_out_defaults_get_no_warning(settings):
    assert _ineffective(_loaded(*settings)) == []


def test_a_key_of_a_bare_job_is_named_as_it_is_written():
    load = "{kind: fuxi-jobs, clients: 1, jobs: [{name: j, tasks: {t: {instances: 1, rate: 1MB/s}}}]}"
    (warning,) = _ineffective(_loaded("fuxi={}", f"load=[{load}]"))
    assert warning.startswith("load[0].jobs[0].tasks.t.rate has no effect on a task that reads nothing")


def test_replicas_that_the_redundancy_overrides_get_a_warning():
    (warning,) = _ineffective(_loaded("pangu.replicas=2", "pangu.redundancy=replicas-3"))
    assert warning.startswith("pangu.replicas has no effect")


@pytest.mark.parametrize(("per_server", "count"), [(3, 0), (500, 1)])
def test_more_slots_for_moves_than_chunks_get_a_warning(per_server: int, count: int):
    loaded = _loaded(
        "pangu.dataset={bytes: 4GiB}", "pangu.drain.bandwidth=100MB/s", f"pangu.drain.per_server={per_server}"
    )
    assert sum("lower pangu.drain.per_server" in warning.message for warning in loaded.warnings) == count


def test_setting_one_key_of_the_masters_log_keeps_the_other_defaults():
    log = PanguConfig.model_validate({"log": {"window": 3}}).log
    assert log == PanguConfig().log.model_copy(update={"window": 3})


# Options with an effect that no other test shows

#: A machine is lost while clients saturate the network NICs, so that repairs compete with them.
REPAIR = (
    "duration=20s", "pangu.heartbeat={every: 1s, timeout: 3s}", "cluster.machine.nic=1Gbit/s",
    "faults=[{kind: machine-loss, at: 1s, target: {machine: r9/m1}}]", "load=[{kind: read, clients: 16}]",
)  # fmt: skip
CODING = (
    "duration=20s", "pangu={_replace: true, redundancy: rs-6-3, coding: {delay: 1s}}",
    "load=[{kind: write, clients: 2, file_size: 384MiB, limit: 2}]",
)  # fmt: skip
LONG_JOB = ("duration=20s", *_task("time: 1m"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "options"),
    [
        (REPAIR, ("pangu.repair.weight=8", "cluster.sharing.background=8", "load[0].popularity=zipf")),
        (CODING, ("pangu.coding.rate=10MB/s", "pangu.coding.per_cluster=1")),
        (LONG_JOB, ("load[0].time_limit=5s",)),
    ],
)
def test_an_option_without_a_warning_changes_the_run(settings, options):
    baseline = build(_loaded(*settings)).run().digest
    for option in options:
        loaded = _loaded(*settings, option)
        assert _ineffective(loaded) == [], option
        assert build(loaded).run().digest != baseline, option


# The batched model


def test_the_batched_model_names_the_changed_keys_that_it_ignores():
    loaded = _loaded(
        "pangu.client.hedge=95%", "pangu.report_every=1m", "pangu.repair.rate=1MB/s", "pangu.lease=60s",
        "cluster.sharing.online=4", "pangu.rebalance={kind: none, disks: {}}", "nuwa={servers: 7}",
    )  # fmt: skip
    keys = "pangu.report_every, pangu.client.hedge, cluster.sharing.online, nuwa.servers, pangu.rebalance.disks"
    assert list(map(str, describe_omissions(loaded.scenario))) == [f"the batched model leaves out these keys: {keys}"]
    assert describe_omissions(load_text(loaded.format_resolved_yaml()).scenario) == describe_omissions(loaded.scenario)
    assert describe_omissions(_loaded().scenario) == ()


# Commands


@pytest.fixture
def file(tmp_path: Path) -> str:
    path = tmp_path / "options.yaml"
    path.write_text(BASE, encoding="utf-8")
    return str(path)


@pytest.mark.slow
def test_compare_prints_each_warning_of_its_runs_once_for_a_variant(file, tmp_path, capsys):
    settings = ["--set=pangu.model=batched", "--set=baseline=true", "--vary=pangu.lease=60s,30s", "--runs=2"]
    assert invoke(["compare", file, *settings, "-q", "--no-figures", "-o", str(tmp_path / "out")]) == ExitCode.DONE
    printed = capsys.readouterr()
    (baseline_warning,) = printed.err.splitlines()
    assert baseline_warning.startswith("warning: baseline has no effect")
    (lease,) = (line for line in printed.out.splitlines() if "leaves out these keys: pangu.lease" in line)
    assert "lease=30s" in lease


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "is_warned"), [("cluster={machine: {cores: 8}}", True), ("cluster.machine.cores=8", False)]
)
def test_a_sweep_warns_of_an_axis_that_a_larger_setting_fixes(queue, tmp_path, capsys, setting, is_warned):
    settings = ["--set=sweep={cluster.machine.cores: [4, 16]}", f"--set={setting}", "--runs=1"]
    assert invoke(["sweep", str(queue), *settings, "-q", "--no-figures", "-o", str(tmp_path / "out")]) == ExitCode.DONE
    assert ("the sweep does not vary cluster.machine.cores" in capsys.readouterr().err) == is_warned


@pytest.mark.slow
def test_run_warns_of_a_sweep_and_compare_repeats_the_warnings_of_results(queue, tmp_path, capsys):
    folders = []
    for seed in (1, 2):
        settings = ["--set=kuafu.retry.attempts=9", "--set=sweep={duration: [1h, 2h]}", f"--seed={seed}"]
        invoke(["run", str(queue), *settings, "--json", "-q", "--no-figures", "-o", str(tmp_path / "out")])
        printed = capsys.readouterr()
        assert "sweep has no effect in `feitian run`: use `feitian sweep` to vary duration" in printed.err
        folders.append(json.loads(printed.out)["directory"])
    assert invoke(["compare", *folders, "--all"]) == ExitCode.DONE
    assert " ".join(capsys.readouterr().out.split()).count("kuafu.retry.attempts has no effect") == 2


@pytest.mark.release
def test_assess_warns_of_an_axis_that_cannot_change_a_layout(file, capsys, tmp_path):
    assert (
        invoke(
            [
                "assess",
                "--quick",
                file,
                "-o",
                str(tmp_path),
                "--vary=pangu.lease=30s,60s",
                "--set=pangu.max_pieces=20000",
            ]
        )
        == 0
    )
    assert "pangu.lease has no effect in `feitian assess`" in "".join(capsys.readouterr())


def test_validate_prints_the_warnings_of_its_variants(queue, monkeypatch, capsys):
    quantity = {"quantity": "q", "metric": "workloads.dropped_count", "published": "1", "tolerance": "5%", "source": "-"}
    validation = {
        "source": "none",
        "quantities": [{**quantity, "class": "analytic", "given": {"kuafu.retry.attempts": "9"}}],
    }
    queue.write_text(f"{queue.read_text()}validation: {json.dumps(validation)}\n", encoding="utf-8")
    monkeypatch.setattr("feitian_sim.cli.validate.list_validation_files", lambda _: [queue])
    invoke(["validate", "-q"])
    assert "kuafu.retry.attempts has no effect" in capsys.readouterr().err


@pytest.mark.slow
def test_check_prints_the_warnings_of_its_scenario(scenarios, tmp_path, capsys):
    arguments = ["--set=kuafu.retry.attempts=9", "--seeds=1", "--double=0", "-q", "-o", str(tmp_path)]
    invoke(["check", str(scenarios / "check" / "nuwa.yaml"), *arguments])
    assert "kuafu.retry.attempts has no effect" in capsys.readouterr().err
