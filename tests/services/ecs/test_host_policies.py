"""Host policies: each keeps its contract, and chooses what its definition says, host by host."""

import numpy as np
import pytest

from feitian_sim.kernel import GIB, ScenarioError, Simulation
from feitian_sim.services.ecs.placement import POLICIES, Capacity, HostPolicy, HostTable, Need, Placer, resolve_policy
from feitian_sim.testing import check_host_policy


@pytest.mark.slow
@pytest.mark.parametrize("kind", list(POLICIES))
def test_host_policies_keep_their_contract(kind):
    check_host_policy(POLICIES[kind]())


class Outside(HostPolicy):
    def choose(self, hosts, need, allowed, uniform):
        return 0


class Greedy(HostPolicy):
    def choose(self, hosts, need, allowed, uniform):
        hosts.free[0] -= 1
        return int(allowed.argmax()) if allowed.any() else -1


class Picky(HostPolicy):
    def choose(self, hosts, need, allowed, uniform):
        return -1


@pytest.mark.parametrize(
    ("policy", "phrase"),
    [(Outside(), "chose 0, which is none of them"), (Greedy(), "changed"), (Picky(), "chose none of them")],
)
def test_a_policy_that_breaks_the_contract_is_found(policy, phrase):
    with pytest.raises(AssertionError, match=phrase):
        check_host_policy(policy)


def test_a_host_that_is_not_allowed_is_rejected_with_the_place_of_the_code():
    hosts = _hosts(3)
    hosts.remove(0)
    placer = Placer(hosts, Outside(), Simulation(seed=1).stream("x"))
    with pytest.raises(ScenarioError, match=r"test_host_policies.py:\d+: Outside chose host 0"):
        placer.place(Need(1, 1))


def test_an_unknown_policy_is_named_with_the_nearest():
    with pytest.raises(ValueError, match="did you mean 'best-fit'"):
        resolve_policy("bestfit")


def _hosts(count, gpus=2):
    hosts = HostTable()
    for number in range(count):
        hosts.add(f"m{number}", f"r{number // 4}", Capacity(16000, 64 * GIB * (1 + number % 2), gpus, "A"))
    return hosts


def _scores(kind, hosts, need, host):
    """The score of one host by the definition of the policy, in plain arithmetic; the lowest wins."""
    share = [int(hosts.free[row, host]) / int(hosts.capacity[row].max()) for row in range(3)]
    requested = [need.millicores, need.memory_bytes, need.gpu_thousandths]
    if kind == "first-fit":
        return host
    if kind == "dot-product":
        weights = [amount / int(hosts.capacity[row].max()) for row, amount in enumerate(requested)]
        return -int(100 * (1 - sum(a * b for a, b in zip(share, weights, strict=True)) / 3))
    return sum(share) if kind == "best-fit" else -sum(share)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["first-fit", "best-fit", "worst-fit", "dot-product"])
def test_the_vectorised_choice_is_that_of_a_loop_over_hosts(kind):
    draws = Simulation(seed=3).stream("needs")
    hosts = _hosts(40)
    placer = Placer(hosts, resolve_policy(kind), draws.child("placer"))
    for _ in range(400):
        need = Need(500 * (1 + draws.integer(8)), GIB * (1 + draws.integer(16)), 250 * draws.integer(5))
        with_room = [
            host
            for host in range(len(hosts))
            if hosts.free[0, host] >= need.millicores
            and hosts.free[1, host] >= need.memory_bytes
            and (not need.gpu_thousandths or max(hosts.gpu_devices[:, host]) >= need.gpu_thousandths)
        ]
        scores = [_scores(kind, hosts, need, host) for host in with_room]
        placed = placer.place(need)
        if placed is None:
            assert not with_room
            continue
        best = min(scores)
        mine = scores[with_room.index(placed.host)]
        # Sums of shares may differ in the last bit with their order.
        assert mine == pytest.approx(best, abs=1e-12)


def test_random_fit_gives_each_host_its_share():
    hosts = _hosts(10)
    policy, allowed = resolve_policy("random"), np.ones(10, dtype=np.bool_)
    found = [policy.choose(hosts, Need(1, 1), allowed, (n + 0.5) / 1000) for n in range(1000)]
    assert np.bincount(found).tolist() == [100] * 10


def test_a_share_of_a_gpu_goes_to_the_fullest_gpu_that_has_room():
    hosts = _hosts(1)
    hosts.take(0, Need(1, 1, 600), gpu=1)
    assert hosts.take(0, Need(1, 1, 400)).gpu_devices == (1,)
    assert hosts.take(0, Need(1, 1, 400)).gpu_devices == (0,)


def _fragmentation(hosts, host, cpu, memory, gpus, expected):
    """Expected free GPUs that the next instance cannot use, GPU by GPU as the paper defines it."""
    lost = 0
    for need, count in expected.items():
        wanted = max(1, need.gpu_thousandths // 1000)
        each = min(1000, need.gpu_thousandths)
        usable = [left for left in gpus if left >= each]
        fits = need.gpu_thousandths and cpu >= need.millicores and memory >= need.memory_bytes and len(usable) >= wanted
        lost += count * (sum(gpus) - (sum(usable) if fits else 0))
    return lost / sum(expected.values()) / 1000


def test_fragmentation_gradient_descent_is_that_of_a_loop_over_hosts_gpus_and_requests():
    expected = {Need(4000, GIB, 500): 5, Need(1000, GIB, 1000): 3, Need(8000, 2 * GIB, 2000): 1, Need(2000, GIB): 2}
    hosts = _hosts(12, gpus=4)
    hosts.expect(expected)
    policy = resolve_policy({"kind": "fragmentation", "coverage": 1})
    draws = Simulation(seed=5).stream("needs")
    kinds = [*expected, Need(3000, 4 * GIB, 300)]
    for _ in range(120):
        need = draws.choice(kinds)
        allowed = hosts.can_fit(need)
        points = {}
        for host in np.flatnonzero(allowed).tolist():
            cpu, memory = int(hosts.free[0, host]), int(hosts.free[1, host])
            gpus = hosts.gpu_devices[:, host].tolist()
            before = _fragmentation(hosts, host, cpu, memory, gpus, expected)
            cases = []
            for gpu in range(4):
                then = list(gpus)
                if need.gpu_thousandths >= 1000:
                    whole = [place for place, left in enumerate(gpus) if left == 1000]
                    for place in whole[: need.gpu_thousandths // 1000]:
                        then[place] = 0
                elif gpus[gpu] < need.gpu_thousandths:
                    continue
                else:
                    then[gpu] -= need.gpu_thousandths
                after = _fragmentation(hosts, host, cpu - need.millicores, memory - need.memory_bytes, then, expected)
                cases.append(after - before)
            points[host] = int(100 / (1 + np.exp(min(cases))))
        chosen = policy.choose(hosts, need, allowed, 0.5)
        if not points:
            assert chosen == -1
            continue
        assert chosen == min(host for host, found in points.items() if found == max(points.values()))
        hosts.take(chosen, need, policy.gpu(hosts, chosen, need, 0.5) if 0 < need.gpu_thousandths < 1000 else None)
