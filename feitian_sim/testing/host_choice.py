"""Contract test for host policies, which choose the host for a VM.

``check_host_policy(MyPolicy())`` raises AssertionError that says which rule was broken. A policy must choose an allowed
host if one exists, return the same answer for the same arguments, and leave its arguments unchanged.
"""

import numpy as np

from feitian_sim.kernel import GIB, Simulation
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.services.ecs.placement import Capacity, HostPolicy, HostTable, Need, Placer

_NEEDS = (
    Need(1000, GIB),
    Need(4000, 2 * GIB),
    Need(500, 16 * GIB),
    Need(1000, GIB, gpu_thousandths=300),
    Need(2000, 4 * GIB, gpu_thousandths=700, gpu_models=("A",)),
    Need(4000, 8 * GIB, gpu_thousandths=2000),
)
_DRAWS = (0.0, 0.3, 0.999999)


@hold_process_lock()
def check_host_policy(policy: HostPolicy) -> None:
    """Raises AssertionError when ``policy`` breaks the contract of :class:`HostPolicy`."""
    for filled in range(0, 60, 6):
        hosts = _build_hosts(filled)
        for need in _NEEDS:
            fitting = hosts.can_fit(need)
            only_last = np.zeros(len(hosts), dtype=np.bool_)
            only_last[np.flatnonzero(fitting)[-1:]] = True
            for allowed in (fitting, only_last, np.zeros(len(hosts), dtype=np.bool_)):
                for uniform in _DRAWS:
                    _check_choice(policy, hosts, need, allowed, uniform)
    _check_in_placer(policy)


def _check_choice(
    policy: HostPolicy, hosts: HostTable, need: Need, allowed: np.typing.NDArray[np.bool_], uniform: float
) -> None:
    where = f"{policy!r}, {need}, allowed hosts {np.flatnonzero(allowed).tolist()}"
    free, gpus, mask = hosts.free.copy(), hosts.gpu_devices.copy(), allowed.copy()
    host = policy.choose(hosts, need, allowed, uniform)
    if not allowed.any():
        assert host == -1, f"{where}: chose {host}, and none is allowed"
    else:
        assert host >= 0, f"{where}: chose none of them"
        assert host < len(allowed), f"{where}: chose {host}, which is none of them"
        assert allowed[host], f"{where}: chose {host}, which is none of them"
        if 0 < need.gpu_thousandths < 1000:
            gpu = policy.gpu(hosts, host, need, uniform)
            assert 0 <= gpu < len(gpus), f"{where}: chose GPU {gpu}, which host {host} does not have"
            assert gpus[gpu, host] >= need.gpu_thousandths, f"{where}: chose GPU {gpu}, which has no room"
    assert np.array_equal(mask, allowed), f"{where}: choosing changed the allowed hosts"
    same = np.array_equal(free, hosts.free) and np.array_equal(gpus, hosts.gpu_devices)
    assert same, f"{where}: choosing changed the host table"
    again = policy.choose(hosts, need, allowed, uniform)
    assert again == host, f"{where}: the same arguments gave {host}, then {again}"


def _check_in_placer(policy: HostPolicy) -> None:
    hosts = _build_hosts(0)
    whole = hosts.free.copy()
    placer = Placer(hosts, policy, Simulation(seed=1).stream("testing.host_choice"))
    placed = []
    for number in range(120):
        need = _NEEDS[number % len(_NEEDS)]
        has_room = bool(hosts.can_fit(need).any())
        found = placer.place(need)
        assert (found is not None) == has_room, f"{policy!r}: rejected {need}, for which a host has room"
        if found is not None:
            placed.append(found)
        assert (hosts.free >= 0).all(), f"{policy!r}: a host is overcommitted"
        assert (hosts.gpu_devices >= 0).all(), f"{policy!r}: a GPU is overcommitted"
    for found in placed:
        placer.free(found)
    assert np.array_equal(hosts.free, whole), f"{policy!r}: not all allocated resources were freed"


def _build_hosts(filled: int) -> HostTable:
    """Build a table of eight hosts of different sizes, with up to ``filled`` VMs placed on them."""
    hosts = HostTable()
    for number in range(8):
        gpus, model = ((0, ""), (2, "A"), (4, "B"), (4, "A"))[number % 4]
        hosts.add(f"m{number}", f"r{number // 4}", Capacity(8000 + 4000 * (number % 3), 32 * GIB, gpus, model))
    hosts.expect({need: number + 1 for number, need in enumerate(_NEEDS)})
    for number in range(filled):
        need = _NEEDS[number % len(_NEEDS)]
        candidates = np.flatnonzero(hosts.can_fit(need))
        if len(candidates):
            hosts.take(int(candidates[number % len(candidates)]), need)
    return hosts
