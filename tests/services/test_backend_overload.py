"""Client policy and admission control of OSS, ECS, RDS and ODPS: error codes, deadlines, and writes applied once."""

import json
from typing import Any

import pytest

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.rds.config import RdsClientConfig
from tests.support.paths import REPOSITORY
from tests.support.services.instance_harness import InstanceHarness
from tests.support.services.odps_harness import OdpsHarness
from tests.support.services.oss_harness import OssHarness, code_of
from tests.support.services.rds_harness import RdsHarness

MIB = 1 << 20
MS = SECOND // 1000
#: Of several requests that arrive together, one is served.
ONE = {"threads": 1, "max_queue": 0}


def timed(sim: Any, steps: Any) -> Any:
    """The result or error code of an operation, and how long it took."""
    start_ns = sim.now
    return (yield from code_of(steps)), sim.now - start_ns


def oss(**config: Any) -> OssHarness:
    harness = OssHarness(servers=1, **config)
    harness.do(harness.objects().create_bucket("photos"))
    return harness


@pytest.mark.parametrize(
    ("client", "rejected", "retries"),
    [
        ({"attempts": 1}, 3, 0),
        # The reserve pays for one retry; four operations earn less than another.
        ({"retry_budget": "10%", "retry_reserve": 1}, 2, 1),
        # Without jitter the rejected ones come back together: 3 + 2 + 1 retries.
        ({"jitter": "none"}, 0, 6),
    ],
)
def test_oss_rejects_what_finds_no_thread_and_the_policy_limits_the_retries(client, rejected, retries):
    harness = oss(admission=ONE, client=client)
    objects = harness.objects()
    codes = harness.do(*(code_of(objects.head_object("photos", "missing")) for _ in range(4)))
    assert sorted(codes) == ["NoSuchKey"] * (4 - rejected) + ["ServiceUnavailable"] * rejected
    assert harness.kuafu.get_counters("oss").retries == retries


def test_the_deadline_of_oss_bounds_all_parts_of_an_object_together():
    """Each of the 25 parts takes 14 ms for its digest alone, one after the other."""
    harness = oss(client={"deadline": "200ms", "parallel": 1})
    steps = harness.objects().put("photos", "a", create_content("a", 200 * MIB))
    assert harness.do(timed(harness.sim, steps)) == [("RequestTimeout", 200 * MS)]


def test_a_put_that_timed_out_is_uncertain_although_its_retry_was_rejected():
    harness = oss(admission=ONE, digest_rate="1MB/s", client={"attempt_timeout": "50ms", "attempts": 2, "backoff": "1us"})
    assert harness.do(code_of(harness.objects().put("photos", "a", create_content("a", 100_000)))) == ["RequestTimeout"]


def test_an_open_circuit_of_oss_sends_nothing_and_lets_time_pass():
    harness = oss(admission=ONE, client={"attempts": 1, "circuit_breaker": {"window": 2}})
    objects = harness.objects()
    harness.do(*(code_of(objects.head_object("photos", "missing")) for _ in range(4)))
    assert harness.do(timed(harness.sim, objects.head_object("photos", "missing"))) == [("ServiceUnavailable", MS)]


def database_client(harness: RdsHarness, **policy: Any) -> Any:
    harness.cell.config = harness.cell.config.model_copy(update={"client": RdsClientConfig.model_validate(policy)})
    return harness.client()


def add_one(t: Any) -> Any:
    yield from t.update("t", (1,), add={"v": 1})


def database(**config: Any) -> RdsHarness:
    harness = RdsHarness(**config)
    harness.do(harness.client().transaction(lambda t: t.insert("t", (1,), {"v": 0})))
    return harness


def value(harness: RdsHarness) -> int:
    return harness.do(harness.client().transaction(lambda t: t.select("t", (1,))), within_s=1)[0]["v"]


@pytest.mark.parametrize(("attempts", "committed"), [(1, 1), (None, 8)])
def test_rds_rejects_new_transactions_and_lets_open_ones_commit(attempts, committed):
    harness = database(admission=ONE, transactions={"statement_cpu": "5ms"})
    client = database_client(harness, attempts=attempts)
    codes = harness.do(*(client.transaction(add_one) for _ in range(8)), within_s=10)
    assert codes.count("1040") == 8 - committed
    assert value(harness) == committed


def test_a_transaction_ends_at_its_callers_deadline_and_frees_its_locks():
    harness = database(transactions={"statement_cpu": "40ms"})

    def thrice(t: Any) -> Any:
        for _ in range(3):
            yield from add_one(t)

    steps = harness.client().transaction(thrice, until_ns=harness.sim.now + 100 * MS)
    assert harness.do(timed(harness.sim, steps)) == [("2013", 100 * MS)]
    assert value(harness) == 0


def test_a_commit_that_outlasts_the_attempt_timeout_is_applied_once():
    harness = database(times={"flush_ns": 50 * MS})
    assert harness.do(database_client(harness, attempt_timeout="20ms", attempts=1).transaction(add_one)) == [None]
    assert value(harness) == 1


@pytest.mark.slow
def test_ecs_throttles_and_its_deadline_includes_the_wait_for_a_boot():
    harness = InstanceHarness("ecs.admission={threads: 1, max_queue: 0}", "ecs.client={attempts: 1, deadline: 45ms}")
    ends = harness.do(*(timed(harness.sim, harness.client.run("small", image="tiny")) for _ in range(3)))
    assert sorted(code for code, _ in ends) == ["RequestTimeout", "Throttling", "Throttling"]
    assert max(took_ns for _, took_ns in ends) == 45 * MS


@pytest.mark.parametrize(
    ("config", "codes"),
    [
        ({"admission": ONE, "client": {"attempts": 1}}, ["", "ServiceUnavailable"]),
        ({"admission": ONE}, ["", ""]),
        ({"compile": "2s", "client": {"deadline": "1s"}}, ["RequestTimeout"] * 2),
    ],
)
def test_odps_rejects_statements_and_gives_up_at_its_deadline(config, codes):
    harness = OdpsHarness(**config)
    answers = [harness.start(f"CREATE TABLE {name} (n BIGINT)") for name in "ab"]
    harness.until(lambda: all(answers))
    assert sorted(getattr(answer, "code", "") for (answer,) in answers) == codes


@pytest.mark.slow
def test_the_file_of_a_trial_has_the_policies_that_were_drawn_inside_a_list(tmp_path):
    generator = TrialGenerator(load(REPOSITORY / "scenarios" / "check" / "pages.yaml"))
    trials = [generator.draw_trial(seed, triggers=False) for seed in range(6)]
    drawn = [generator.build_scenario(trial).scenario for trial in trials]
    assert len({scenario.ace.applications[0].routing.model_dump_json() for scenario in drawn}) > 1
    for trial, scenario in zip(trials, drawn, strict=True):
        (tmp_path / "trial.yaml").write_text(json.dumps(generator.dump_scenario(trial, "trial", "Is it the same?")))
        written = load(tmp_path / "trial.yaml").scenario
        assert (written.ace, written.ecs) == (scenario.ace, scenario.ecs)
