"""Contract tests for client policies and admission policies.

Both run copies of the policy through a synthetic overload, and raise AssertionError naming the violated requirement.
"""

from copy import deepcopy
from typing import Any

from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kuafu import ClientPolicy, ClientPolicyConfig
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.runtime.admission import AdmissionPolicy, Waiting

_OPERATIONS = 300
#: An operation with more attempts than this in its two seconds is taken to retry in a tight loop.
_MAX_ATTEMPTS = 10_000
_NOT_DETERMINISTIC = "two copies decide differently on the same input: keep state in the object, and use no random module"


@hold_process_lock()
def check_client_policy(policy: ClientPolicy, config: ClientPolicyConfig | None = None) -> None:
    """Check a client policy through an outage and after it. ``config``: the client's keys; default ``deadline: 2s``.

    No operation, attempt or pause goes past the deadline, times are whole nanoseconds, retries end, attempts are allowed
    again after the outage, and the decisions depend only on the input and ``self.stream``.
    """
    config = config or ClientPolicyConfig.model_validate({"deadline": "2s"})
    assert _run_operations(deepcopy(policy), config) == _run_operations(deepcopy(policy), config), _NOT_DETERMINISTIC


def _run_operations(policy: ClientPolicy, config: ClientPolicyConfig) -> list[int]:
    """Run operations in turn, of which the middle third meets an outage. Return the time at which each ended."""
    policy.configure(config, Simulation(seed=1).stream("testing.client_policy"))
    ended, now_ns, has_recovered = [], 0, False
    for number in range(_OPERATIONS):
        now_ns += 10 * SECOND if number >= _OPERATIONS * 2 // 3 else 10 * MILLISECOND
        callers_ns = now_ns + (2 * SECOND if number % 2 else 300 * MILLISECOND)
        until_ns, attempts, pause_ns = policy.start(now_ns, callers_ns), 0, 0
        _check_time("start", until_ns, now_ns + 1, min(callers_ns, now_ns + (config.deadline or callers_ns)))
        while policy.allows(now_ns):
            attempts += 1
            assert attempts <= _MAX_ATTEMPTS, f"an operation made {attempts} attempts: pause, or return None to give up"
            timeout_ns = policy.timeout_ns(now_ns, until_ns)
            _check_time("timeout_ns", timeout_ns, 1, until_ns - now_ns)
            if number * 3 // _OPERATIONS != 1:
                policy.succeeded(now_ns)
                has_recovered = number > _OPERATIONS // 2
                break
            # The server is silent, or refuses at once.
            now_ns += 0 if number % 3 else timeout_ns
            policy.failed(now_ns)
            chosen_ns = policy.pause_ns(now_ns, until_ns, attempts, pause_ns, streak=None if number % 5 else attempts - 1)
            if chosen_ns is None:
                break
            _check_time("pause_ns", chosen_ns, 0, until_ns - now_ns - 1)
            now_ns, pause_ns = now_ns + chosen_ns, chosen_ns
        ended.append(now_ns)
    assert has_recovered, "no attempt was allowed in the 1,000 s after an outage: an open circuit must let probes through"
    return ended


def _check_time(method: str, value: object, lowest: int, highest: int) -> None:
    assert type(value) is int, f"{method} must return whole nanoseconds as an int; found {value!r}"
    assert lowest <= value <= highest, f"{method} returned {value}, but the deadline allows only {lowest} to {highest}"


@hold_process_lock()
def check_admission_policy(policy: AdmissionPolicy) -> None:
    """Check an admission policy on a queue that grows and then drains.

    Answers have the right types, a selected request exists, the queue is not changed, requests are served again after
    the overload, and the decisions depend only on the input.
    """
    assert _list_served_requests(deepcopy(policy)) == _list_served_requests(deepcopy(policy)), _NOT_DETERMINISTIC


def _list_served_requests(policy: AdmissionPolicy) -> list[int]:
    """Offer three requests for each that can be served, then only one. Return those served, in order."""
    waiting: list[Waiting[Any]] = []
    served: list[int] = []

    def call_policy(method: str, *arguments: Any) -> Any:
        before = _snapshot_queue(waiting)
        answer = getattr(policy, method)(*arguments)
        assert _snapshot_queue(waiting) == before, f"{method} changes the queue: it must only read its arguments"
        assert method == "select" or type(answer) is bool, f"{method} must return True or False; found {answer!r}"
        return answer

    for number in range(2 * _OPERATIONS):
        is_overloaded = number < _OPERATIONS
        now_ns = number * 10 * MILLISECOND + (0 if is_overloaded else (number - _OPERATIONS) * SECOND)
        request = Waiting(number, now_ns, now_ns + SECOND)
        if call_policy("admit", request, waiting, now_ns):
            waiting.append(request)
        for _ in range(number % 3 == 0 if is_overloaded else 2):
            if waiting:
                index = call_policy("select", waiting, now_ns)
                is_valid = index is None or (type(index) is int and 0 <= index < len(waiting))
                assert is_valid, f"select must return None or an index from 0 to {len(waiting) - 1}; found {index!r}"
                request = waiting.pop(index or 0)
                if call_policy("keep", request, now_ns):
                    served.append(request.item)
    assert max(served, default=0) >= _OPERATIONS, "no request was served in the 300 s after an overload"
    return served


def _snapshot_queue(waiting: list[Waiting[Any]]) -> list[tuple[int, int, int]]:
    return [(request.item, request.arrived_ns, request.deadline_ns) for request in waiting]
