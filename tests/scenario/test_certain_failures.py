"""What is certain to fail is reported before the run, and an invariant demands only what the scenario promises."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any, get_args

import pytest
from pydantic import AfterValidator, BaseModel
from pydantic.fields import FieldInfo

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.faults.fault import Fault
from feitian_sim.kernel import InvariantError, ScenarioError, Simulation
from feitian_sim.kernel.distributions import Bathtub, Distribution
from feitian_sim.pangu.placement.random import RandomPlacement
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import Scenario, build, load, load_text
from feitian_sim.scenario.lint.times import is_positive_duration
from feitian_sim.scenario.platform import wiring
from feitian_sim.scenario.source.schema_walk import list_branches, rebuild_annotation
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "robustness"
CLUSTER = "name: t\nduration: 3s\ncluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, disks: 1}}\n"
FUXI = "pangu: {}\nfuxi: {}\n"
OSS = f"{FUXI}ots: {{}}\noss: {{}}\n"
CRASH = "faults: [{kind: machine-crash, duration: 0s, target: {machine: r3/m1}, %s}]"
APPLICATION = "ace: {applications: [{name: app, pages: {home: {steps: []}}, %s}]}\n"


def problems(source: Path | str, *overrides: str) -> dict[str, str]:
    """The message for each key of a scenario that is rejected."""
    with pytest.raises(ScenarioProblems) as raised:
        load(source, overrides) if isinstance(source, Path) else load_text(CLUSTER + source)
    return {problem.key: problem.message for problem in raised.value.problems}


def run_warnings(text: str) -> tuple[str, ...]:
    return build(load_text(CLUSTER + text)).run().warnings


def test_a_part_must_fit_into_a_message():
    """With its header of 512 bytes, a part may have 67,108,864 - 512 = 67,108,352 bytes."""
    case = CASES / "oss-part-64mib.yaml"
    message = problems(case)["oss.client.part"]
    assert "kuafu.max_message_size" in message
    assert "67108352B" in message
    assert problems(case, "oss.client.part=67108353B")
    for fitting in ("oss.client.part=67108352B", "kuafu.max_message_size=128MiB", "load[0].size=1MiB"):
        assert load(case, [fitting]).warnings == ()


def test_a_worker_of_odps_needs_a_machine_with_a_gpu():
    """It needs 1 GPU, and machines have 0."""
    assert "needs 1 GPU" in problems(CASES / "odps-worker-gpu.yaml")["odps.worker.gpu"]


def test_failures_need_time_between_them():
    """0 s in service and 0 s of repair are a cycle of 0 s."""
    assert "stand still" in problems(CASES / "fault-every-zero.yaml")["faults[0].distribution"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "key", "cause"),
    [
        ("load: [{kind: rpc, outstanding: 1, request_size: 65MiB}]", "load[0].request_size", "kuafu.max_message_size"),
        ("nuwa: {}\nload: [{kind: nuwa, clients: 1, ratios: {put: 1}, value_size: 2MiB}]", "load[0].value_size", "limit"),
        ("pangu: {}\nload: [{kind: append, clients: 1, record_size: 65MiB}]", "load[0].record_size", "chunk_size"),
        ("pangu: {}\nload: [{kind: log-history, stop: 1s, record_size: 17MiB}]", "load[0].record_size", "16MiB"),
        (OSS + "load: [{kind: objects, clients: 1, objects: 1, size: 80GiB}]", "load[0].size", "10,000 parts"),
        (OSS + "load: [{kind: table-history, row_size: 3MiB}]", "load[0].row_size", "at most 2MiB"),
        (FUXI + "ots: {}\noss: {small: 17MiB}", "oss.small", "pangu.chunk_size"),
        (FUXI + "ots: {resources: {gpu: 1}}", "ots.resources.gpu", "GPU"),
        (FUXI + "ecs: {hosts: {resources: {virtual: {key: 1}}}}", "ecs.hosts.resources.virtual.key", "key"),
        (FUXI + "odps: {worker: {virtual: {key: 0}}}", "odps.worker.virtual.key", "no resource"),
        (FUXI + "odps: {worker: {cpu: 9}}", "odps.worker.cpu", "9 cores"),
        (FUXI + "ecs: {}\nrds: {databases: [{name: db, cores: 8}]}", "rds.databases[0].cores", "no host"),
        (FUXI + "ecs: {images: {linux: {size: 6TB}}, system_disk: 6TB}", "ecs.images.linux.size", "18TB"),
        ("pangu: {}\nfuxi: {schedule: {groups: [{name: g, users: [ann]}]}}\nots: {}", "ots", "admits user 'ots'"),
        ("pangu: {client: {call_deadline: 59us}}", "pangu.client.call_deadline", "at least 60us"),
        ("pangu: {client: {backoff: 1ns}}", "pangu.client.backoff", "stand still"),
        ("load: [{kind: rpc, arrival: {kind: poisson, rate: 2e9/s}}]", "load[0].arrival.rate", "stand still"),
        (CRASH % "rate: 1e12/s", "faults[0].rate", "stand still"),
        (CRASH % "distribution: {kind: uniform, low: 0s, high: 1ns}", "faults[0].distribution", "stand still"),
        (CRASH % "distribution: {kind: exponential, mean: 0s}", "faults[0].distribution", "stand still"),
        ("nuwa: {}\nload: [{kind: lock, clients: 1, hold: 1s, pause_every: 0s}]", "load[0].pause_every", "stand still"),
        ("pangu: {replicas: 1}\ncheck: {profile: none, budget: {servers_down: 0, disks_lost: 1}}",
         "check.budget.disks_lost", "survive 0"),
    ],
)  # fmt: skip
def test_what_is_certain_to_fail_is_rejected_with_its_key(text: str, key: str, cause: str):
    """By hand: 80 GiB are 10,240 parts of 8 MiB; a round trip is 2 x (2 x 5 us + 20 us); 8 disks hold 16 TB."""
    assert cause in problems(text)[key]


def test_sizes_that_are_sometimes_too_large_get_a_warning():
    """Half of the sizes between 0 and 128 MiB are above a chunk of 64 MiB."""
    text = "pangu: {}\nload: [{kind: append, clients: 1, record_size: {kind: uniform, low: 0B, high: 128MiB}}]"
    (warning,) = load_text(CLUSTER + text).warnings
    assert "50.0% of the draws" in warning.message


def test_instances_beyond_the_quota_get_a_warning():
    """Two instances of 2 cores need 4."""
    (warning,) = load_text(CLUSTER + FUXI + "ecs: {quota: {cores: 3}}\n" + APPLICATION % "instances: 2").warnings
    assert "a quota of 4, and ecs.quota.cores is 3" in warning.message


@pytest.mark.slow
def test_large_records_are_loaded_in_smaller_batches():
    """100 records of 100 kB are more than the 4 MiB of one write."""
    text = "ots: {tables: [{name: usertable}]}\nload: [{kind: ycsb, clients: 1, recordcount: 100, fieldlength: 10000, "
    loaded = load_text(CLUSTER.replace("3s", "20s") + FUXI + text + "limit: 3}]")
    assert build(loaded).run().tables.count("ots.operation", load="ycsb", error="") == 3


# Time


def _fields(annotation: Any, seen: set[type[BaseModel]]) -> Iterator[tuple[str, FieldInfo]]:
    for branch in list_branches(annotation):
        if branch.model is None:
            for item in get_args(branch.annotation):
                yield from _fields(item, seen)
        elif branch.model not in seen and not issubclass(branch.model, Distribution):
            seen.add(branch.model)
            for name, field in branch.model.model_fields.items():
                # The validator of faults requires ``every`` to be above ``jitter``.
                if not (issubclass(branch.model, Fault) and name == "every"):
                    yield name, field
                yield from _fields(rebuild_annotation(field), seen)


def _may_be_zero(field: FieldInfo) -> bool:
    """Whether the field is a duration, or a distribution of durations, that accepts 0s."""
    annotation = rebuild_annotation(field)
    if any(branch.model is Bathtub for branch in list_branches(annotation)):
        parts = (annotation, *get_args(annotation))
        return not any(isinstance(item, AfterValidator) for part in parts for item in get_args(part))
    return "format_duration" in repr(annotation) and not is_positive_duration(field)


#: Keys that accept 0s, by the reason why that cannot stop the clock. A new key belongs here only with such a reason;
#: otherwise give it ``gt=0``, or the type ``IntervalDistribution``.
ZERO_IS_SAFE = {
    "an instant, an offset or a bound": "age at clock_error jitter length margin normal_runtime offset ramp skew start "
    "stop until warm warmup window_start guard_inline time_limit for_ metric_window window batch lifo_after rise "
    "read_back backoff_max",
    "zero turns the cycle off": "backfill_every map_interval",
    "a cost of work that also sends a message": "accept_cpu apply_cpu block boot_cpu check_cpu commit_cpu "
    "compile convert cpu_per_message decision decision_cost dispatch_cost evaluate_cpu kill latency local message nic "
    "load_cpu offer process_start propose_cpu rack read read_cost read_cpu replay_cpu request_cpu scan seek send_cpu "
    "service sign_cpu socket statement_cpu sync_latency thread_start time times verify_cpu write write_cost write_cpu",
    "a wait that an event starts, and that does not start itself again": "after announce_after response_delay avoid "
    "canary_duration cool_down_in cool_down_out delay delay_jitter drain election_spread gap startup_timeout grace "
    "keepalive grace_period linger machine_wait rack_wait rate_delay reclaim_after reload location_cache_ttl "
    "give_up_after settle snapshot_every soak worker_idle election_delay",
    "part of a cycle that has a request or a positive interval": "abandon_duration backoff duration hold lifetime pause "
    "pause_for replace_after restart_after think checkpoint_cost restore_cost",
}


def test_every_time_that_may_be_zero_is_known_to_be_safe():
    seen: set[type[BaseModel]] = set()
    policies = [policy for subsystem in SUBSYSTEMS for choice in subsystem.choices for policy in choice.table.values()]
    found = {name for model in (Scenario, *policies) for name, field in _fields(model, seen) if _may_be_zero(field)}
    assert sorted(found) == sorted(" ".join(ZERO_IS_SAFE.values()).split())


def test_an_ordinary_run_whose_time_stands_still_ends_with_an_error(monkeypatch: pytest.MonkeyPatch):
    def spin(sim: Simulation) -> None:
        assert sim.event_count < 300_000, "the run was not stopped"
        sim.call_later(0, spin, sim)

    monkeypatch.setattr(wiring, "_EVENTS_PER_INSTANT", 200_000)
    platform = build(load_text(CLUSTER))
    platform.sim.call_later(1000, spin, platform.sim)
    with pytest.raises(ScenarioError, match=r"time stands still at 1us.*spin"):
        platform.run()


# Loads that complete nothing


def test_a_load_whose_requests_all_fail_is_named_with_its_error():
    """A service time of 1 s is above the deadline of 0.1 s; the other load is healthy."""
    rpc = "kind: rpc, arrival: {kind: constant, rate: 2/s}, stop: 2100ms"
    (warning,) = run_warnings(f"load: [{{{rpc}, name: late, service: 1s, deadline: 100ms}}, {{{rpc}}}]")
    assert warning == "workload late completed nothing: 4 requests failed; the commonest error (4 times): deadline"


def test_a_load_whose_requests_never_end_is_named():
    (warning,) = run_warnings("load: [{kind: rpc, arrival: {kind: constant, rate: 2/s}, service: 1m, deadline: 1h}]")
    assert warning.startswith("workload rpc completed nothing: its requests never ended (")


def test_a_write_that_makes_progress_is_not_called_hung():
    """Writing 1 TB takes more than 3 s."""
    assert not run_warnings("pangu: {}\nload: [{kind: write, clients: 1, file_size: 1TB}]")


def test_creating_its_file_does_not_count_as_the_work_of_a_load():
    """No record of 32 MiB is transferred in 1 ms."""
    text = "pangu: {client: {data_deadline: 1ms}}\nload: [{kind: append, clients: 1, record_size: 32MiB, limit: 1}]"
    (warning,) = run_warnings(text)
    assert warning.startswith("workload append completed nothing")


def test_an_error_is_a_result_to_a_history():
    """Its files were never created, so each read is answered with no-node."""
    ratios = "{linearizable_read: 3, get: 1, stat: 0.5, watch: 0.5}"
    assert run_warnings(f"nuwa: {{}}\nload: [{{kind: nuwa-history, operations: 2, ratios: {ratios}}}]") == ()


def test_a_load_whose_service_is_never_ready_is_named():
    """The workers of OTS take 1 h to start; the second load is not due within the run."""
    text = "pangu: {}\nfuxi: {tubo: {process_start: 1h}}\nots: {tables: [{name: usertable}]}\n"
    (warning,) = run_warnings(text + "load: [{kind: ycsb, clients: 1}, {kind: ycsb, clients: 1, start: 1m}]")
    assert warning.startswith("workload ycsb completed nothing: it never started, because OTS did not become ready")


# Invariants

PG4 = CASES / "random-placement-pg4.yaml"
POLICIES = next(
    choice.table for subsystem in SUBSYSTEMS for choice in subsystem.choices if choice.key == "pangu.placement"
)


def test_random_placement_does_not_promise_racks():
    """A chunk is in one rack with probability 3/11 x 2/10 = 5.5 %, so 1.7 of the 32 chunks are."""
    # A violated invariant raises.
    build(load(PG4)).run()


@pytest.mark.slow
@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize(("racks", "replicas"), [(1, 1), (1, 3), (2, 3), (3, 3)])
def test_no_policy_violates_an_invariant_without_faults(policy: str, racks: int, replicas: int):
    overrides = [f"pangu.placement={policy}", f"cluster.racks={racks}", f"pangu.replicas={replicas}", "duration=10ms"]
    try:
        platform = build(load(PG4, overrides))
    except ScenarioError:
        assert racks < 3
    else:
        platform.run()


def test_a_policy_that_breaks_its_own_rule_is_still_found(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(RandomPlacement, "satisfied", lambda _, view, servers: len({*view.rack[list(servers)]}) > 1)
    with pytest.raises(InvariantError, match="only in one rack"):
        build(load(PG4)).run()


@pytest.mark.slow
@pytest.mark.parametrize("replicas", [1, 2])
def test_a_check_leaves_a_replica_of_each_chunk_in_the_core(replicas: int):
    """With r replicas, at most r - 1 of the 12 servers may stay down."""
    generator = TrialGenerator(load(PG4, [f"pangu.replicas={replicas}", "check={_replace: true}", "duration=1m"]))
    in_core = [
        sum(name.startswith("r") for name in generator.draw_trial(seed, triggers=False).core) for seed in range(20)
    ]
    assert min(in_core) == 12 - (replicas - 1)
