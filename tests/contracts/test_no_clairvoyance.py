"""No clairvoyance (design rule 3): the other machines cannot distinguish a crashed machine from an isolated one.

Each case runs twice. In one run a machine crashes, in the other it is cut off from all others and keeps running. The
other machines must send the same requests at the same times in both.
"""

import json
from pathlib import Path
from typing import NamedTuple

import pytest

from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.fuxi.runs import completions_s
from tests.support.paths import REPOSITORY

EVERYTHING = REPOSITORY / "scenarios" / "check" / "everything.yaml"
OPERATIONS = REPOSITORY / "scenarios" / "check" / "operations.yaml"
SHUFFLE = Path(__file__).with_name("shuffle-on-slow-links.yaml")
#: The scenario, its settings, the machine that fails, and when.
CASES = {
    "masters": (EVERYTHING, ("duration=10s",), "r0/m0", "6037ms"),
    "workers": (EVERYTHING, ("duration=10s",), "r3/m1", "6037ms"),
    "rollout": (OPERATIONS, ("duration=9s",), "r1/m0", "1037ms"),
    "shuffle": (SHUFFLE, (), "r2/m3", "60s"),
    "bundled shuffle": (SHUFFLE, ("fuxi.jobs.shuffle.bundle_above=0",), "r2/m3", "55s"),
}


class Sent(NamedTuple):
    time_ns: int
    machine: str
    peer: str
    kind: type
    size_bytes: int


def record_requests(path: Path, settings: tuple[str, ...], fault: dict[str, object], victim: str) -> list[Sent]:
    """Run a scenario with one fault, and return the requests of all machines but ``victim``."""
    requests = []
    send = Endpoint._send

    def record(endpoint, target, address, number, message, size_bytes, now_ns, *rest):
        if endpoint.machine.name != victim:
            requests.append(Sent(now_ns, endpoint.machine.name, target.machine.name, type(message), size_bytes))
        return send(endpoint, target, address, number, message, size_bytes, now_ns, *rest)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Endpoint, "_send", record)
        build(load(path, (*settings, "check=null", "sample_every=9s", f"faults={json.dumps([fault])}"))).simulate()
    return requests


def run_pair(path: Path, settings: tuple[str, ...], victim: str, at: str) -> tuple[list[Sent], list[Sent]]:
    crash = {"kind": "machine-crash", "at": at, "duration": "1h", "target": {"machine": victim}}
    isolation = {"kind": "network-partition", "at": at, "duration": "1h", "groups": [[victim]]}
    return record_requests(path, settings, crash, victim), record_requests(path, settings, isolation, victim)


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_the_others_cannot_distinguish_a_crash_from_isolation(name: str):
    after_crash, after_isolation = run_pair(*CASES[name])
    assert after_crash
    for crashed, isolated in zip(after_crash, after_isolation, strict=True):
        assert crashed == isolated


@pytest.mark.slow
def test_the_cases_include_every_system():
    scenarios = [load(path).scenario for path in (EVERYTHING, OPERATIONS)]
    for subsystem in SUBSYSTEMS:
        assert any(getattr(scenario, subsystem.name) is not None for scenario in scenarios), subsystem.name


@pytest.mark.slow
def test_a_fetcher_retries_until_its_attempts_are_used_up_or_the_master_knows_of_the_loss():
    def measure_job_s(attempts: int) -> float:
        settings = (
            "faults=[{kind: machine-crash, at: 60s, duration: 1h, target: {machine: r2/m3}}]",
            "cluster.network.stall_timeout=5s",
            f"fuxi.jobs.shuffle.attempts={attempts}",
        )
        (job_s,) = completions_s(build(load(SHUFFLE, settings)).run()).values()
        return job_s

    # The master declares the machine dead after 60 s, which is 12 attempts.
    assert measure_job_s(1) < measure_job_s(100) == measure_job_s(1000)
