"""The client policy against hand calculations, its contract test, and users' classes in a scenario."""

import json
from dataclasses import dataclass
from itertools import count

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND, Stream
from feitian_sim.kuafu import NO_DEADLINE, ClientPolicy, ClientPolicyConfig
from feitian_sim.runtime.admission import AdmissionPolicy
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.testing import check_admission_policy, check_client_policy


def policy(**keys) -> ClientPolicy:
    return ClientPolicyConfig(**keys).build(Stream(1))


def test_the_earlier_deadline_bounds_attempts_and_pauses():
    client = policy(deadline="1s", attempt_timeout="300ms", jitter="none")
    assert [client.start(5, until) for until in (None, 7, 2 * SECOND)] == [SECOND + 5, 7, SECOND + 5]
    assert [client.timeout_ns(now, SECOND) for now in (0, SECOND - 9, SECOND)] == [300 * MILLISECOND, 9, 1]
    assert [client.pause_ns(now * MILLISECOND, SECOND, 1) for now in (899, 900)] == [100 * MILLISECOND, None]


@pytest.mark.parametrize(
    ("jitter", "low", "high"),
    [("none", 400, 400), ("full", 0, 400), ("equal", 200, 400), ("proportional", 200, 600), ("decorrelated", 100, 750)],
)
def test_the_third_pause_has_the_published_range(jitter, low, high):
    client = policy(jitter=jitter)
    pauses = [client.backoff_ns(3, 250 * MILLISECOND) / MILLISECOND for _ in range(1000)]
    assert (min(pauses), sum(pauses) / 1000, max(pauses)) == pytest.approx((low, (low + high) / 2, high), abs=15)
    assert client.backoff_ns(10**6, 10 * SECOND) <= (1.5 if jitter == "proportional" else 1) * SECOND


@pytest.mark.parametrize(("keys", "retries"), [({}, 2000), ({"retry_budget": "10%"}, 109), ({"retry_budget": 0}, 10)])
def test_a_budget_limits_retries_to_its_share_and_the_reserve(keys, retries):
    """The first operation finds the reserve full, so 999 earn a tenth each."""
    client, made = policy(attempts=3, **keys), 0
    for _ in range(1000):
        until_ns = client.start(0)
        made += next(attempts for attempts in count(1) if client.pause_ns(0, until_ns, attempts) is None) - 1
    assert made == retries


def test_a_circuit_opens_on_its_window_and_only_a_probe_closes_it():
    client = policy(circuit_breaker={"window": 4, "open_for": "1s"})
    for report in (client.failed, *[client.succeeded] * 3, client.failed):
        report(0)
        assert client.allows(0)
    client.failed(0)
    client.succeeded(1)
    assert [client.allows(now) for now in (SECOND - 1, SECOND, SECOND)] == [False, True, False]
    client.failed(SECOND + 5)
    assert [client.allows(now) for now in (2 * SECOND, 2 * SECOND + 5)] == [False, True]
    client.succeeded(2 * SECOND + 6)
    client.failed(2 * SECOND + 6)
    assert client.allows(2 * SECOND + 6)


@dataclass
class Constant(ClientPolicy):
    pause: int = MILLISECOND

    def backoff_ns(self, attempts, previous_ns=0):
        return self.pause


def test_correct_policies_pass_their_contracts():
    check_client_policy(Constant(50 * MILLISECOND))
    check_client_policy(ClientPolicy(), ClientPolicyConfig(circuit_breaker={}, retry_budget=0.1, jitter="decorrelated"))
    check_admission_policy(AdmissionPolicy())


SHARED = count()


@pytest.mark.parametrize(
    ("base", "method", "body", "message"),
    [
        (ClientPolicy, "start", lambda *_: NO_DEADLINE, "start returned"),
        (ClientPolicy, "timeout_ns", lambda *_: SECOND, "timeout_ns returned"),
        (ClientPolicy, "pause_ns", lambda *_, streak: SECOND, "pause_ns returned"),
        (ClientPolicy, "backoff_ns", lambda *_: 1e8, "as an int"),
        (ClientPolicy, "backoff_ns", lambda *_: 0, "made 10001 attempts"),
        (ClientPolicy, "backoff_ns", lambda *_: 10**8 + next(SHARED), "decide differently"),
        (ClientPolicy, "allows", lambda _, now_ns: now_ns < 2 * SECOND, "let probes through"),
        (AdmissionPolicy, "admit", lambda *_: None, "True or False"),
        (AdmissionPolicy, "select", lambda _, waiting, now_ns: len(waiting), "an index from"),
        (AdmissionPolicy, "select", lambda _, waiting, now_ns: waiting.reverse(), "changes the queue"),
        (AdmissionPolicy, "keep", lambda _, request, now_ns: now_ns < SECOND, "after an overload"),
    ],
)
def test_a_contract_names_the_broken_rule(base, method, body, message):
    check = check_client_policy if base is ClientPolicy else check_admission_policy
    with pytest.raises(AssertionError, match=message):
        check(type("Broken", (base,), {method: body})())


OWN = """
from dataclasses import dataclass
from feitian_sim.kuafu import ClientPolicy
from feitian_sim.runtime.admission import AdmissionPolicy

class NoQueue(AdmissionPolicy):
    def admit(self, request, waiting, now_ns):
        return False

@dataclass
class Quota(ClientPolicy):
    calls: int

    def allows(self, now_ns):
        self.calls -= 1
        return self.calls >= 0
"""


def calls(folder, retry, **load):
    """Ten calls, one each second, to a server."""
    (folder / "own.py").write_text(OWN)
    load |= {"callers": {"machines": ["r0/m0"]}, "servers": {"machines": ["r0/m1"]}, "stop": "10.2s"}
    given = {
        "name": "t",
        "duration": "20s",
        "cluster": {"racks": 1, "machines_per_rack": 2},
        "kuafu": {"retry": retry},
        "load": [{"kind": "rpc", "arrival": {"kind": "constant", "rate": "1/s"}, "start": "0.1s", **load}],
    }
    return load_text(json.dumps(given), folder)


def test_each_run_gets_a_new_object_of_the_users_class(tmp_path):
    loaded = calls(tmp_path, {"policy": {"kind": "own.py:Quota", "calls": 3}})
    for _ in range(2):
        assert list(build(loaded).run().tables.select_after_warmup("kuafu.call")["error"]).count("") == 3


def test_a_users_admission_policy_is_found_inside_a_list_of_loads(tmp_path):
    """Without a queue, a server that needs 1.5 s takes every other call."""
    loaded = calls(tmp_path, {"attempts": 1}, service="1500ms", admission={"policy": "own.py:NoQueue"})
    assert [error == "" for error in build(loaded).run().tables.select_after_warmup("kuafu.call")["error"]][:6] == [
        False,
        True,
    ] * 3


@pytest.mark.parametrize(
    ("value", "message"), [("quota", "as file.py:Class"), ({"kind": "own.py:Quota", "call": 3}, "no field 'call'")]
)
def test_a_wrong_policy_is_rejected_when_the_scenario_is_read(tmp_path, value, message):
    with pytest.raises(ScenarioProblems, match=message):
        calls(tmp_path, {"policy": value})


@pytest.mark.parametrize(("idempotent", "error"), [(False, ""), (True, "deadline")])
def test_an_attempt_that_times_out_runs_again_only_if_it_is_idempotent(tmp_path, idempotent, error):
    """The second attempt of a call of 300 ms gets the first one's answer, or else queues behind it and times out too."""
    retry = {"attempt_timeout": "200ms", "attempts": 2, "backoff": "1ms"}
    ran = build(calls(tmp_path, retry, service="300ms", idempotent=idempotent)).run()
    assert set(ran.tables.select_after_warmup("kuafu.call")["error"]) == {error}
