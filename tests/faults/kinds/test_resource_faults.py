"""Processes that take more and more memory, or cores without end."""

from typing import Any

import pytest
from pydantic import ValidationError

from feitian_sim.hardware import Daemon
from feitian_sim.kernel import MILLISECOND, Owner
from tests.support.faults.process_harness import FAULT, ROLE, Harness, one


def leak(speed: str = "1GiB/s", **more: Any) -> dict[str, Any]:
    return {"kind": "memory-leak", "at": "10s", "leak_rate": speed, "target": one(), **more}


def runaway(**more: Any) -> dict[str, Any]:
    return {"kind": "process-runaway", "at": "1s", "target": one(), **more}


def test_a_leak_kills_its_process_again_and_again() -> None:
    """96 GiB last for a little less than 96 s at 1 GiB/s."""
    harness = Harness(leak()).until(250)
    lives = [time for time, name in harness.born if name == harness.first.name]
    assert lives == [0, pytest.approx(106, abs=0.2), pytest.approx(202, abs=0.4)]
    assert harness.column("hardware.out_of_memory", "role") == [ROLE, ROLE]
    assert harness.neighbour.incarnation == 1


def test_a_leak_that_ends_leaves_nothing() -> None:
    harness = Harness(leak(duration="90s")).until(50)
    before = harness.neighbour.memory_bytes
    assert harness.first.memory_bytes == before + (40 << 30)
    assert harness.until(500).first.memory_bytes == before
    assert harness.first.incarnation == 1


class Working:
    """Each process computes for 10 ms ten times a second, and notes how long each took, in milliseconds."""

    def __init__(self) -> None:
        self.took_ms: dict[str, list[float]] = {}

    def __call__(self, daemon: Daemon, owner: Owner) -> None:
        sim, cpu = daemon.machine.sim, daemon.machine.cpu

        def work() -> None:
            cpu.submit(10 * MILLISECOND, owner, done, sim.now)
            owner.start_timer(100 * MILLISECOND, work)

        def done(since_ns: int) -> None:
            self.took_ms.setdefault(daemon.name, []).append((sim.now - since_ns) / MILLISECOND)

        work()


def test_a_runaway_process_leaves_one_of_two_cores_to_all_others() -> None:
    """The harness's machines have two cores, and two processes on the first."""
    working = Working()
    harness = Harness(runaway(cores=5, duration="2s"), boot=working).until(0.99)
    assert harness.first.machine.cpu.busy == 0
    harness.until(2.99)
    assert harness.first.machine.cpu.busy == 1
    harness.until(3.99)
    assert harness.first.machine.cpu.busy == 0
    mine, others = working.took_ms[harness.first.name], working.took_ms[harness.neighbour.name]
    assert mine == [10] * 40
    assert others == [10] * 10 + [20] * 20 + [10] * 10


def test_it_runs_away_in_its_next_life_too() -> None:
    kill = {"kind": "process-kill", "at": "2s", "restart_after": "1s", "target": one()}
    harness = Harness(runaway(), runaway(duration="3s"), kill).until(2.5)
    cpu = harness.first.machine.cpu
    assert cpu.busy == 0
    assert harness.until(3.5).first.machine.cpu.busy == 1
    assert harness.until(10).first.machine.cpu.busy == 1
    assert cpu.count_jobs(harness.first.owner) == (0, 0)


def test_a_leak_needs_a_process_and_a_speed() -> None:
    with pytest.raises(ValidationError, match=r"needs target\.role or target\.leader"):
        FAULT.validate_python({**leak(), "target": {"machine": "r0/m0"}})
    with pytest.raises(ValidationError, match="50MB"):
        FAULT.validate_python(leak("50"))
    with pytest.raises(ValidationError, match="greater than 0"):
        FAULT.validate_python(leak("0MB/s"))


def test_both_are_reported_when_they_start_and_end() -> None:
    harness = Harness(leak(duration="5s"), runaway(duration="5s")).until(30)
    assert harness.column("faults.started", "fault") == ["f1-process-runaway", "f0-memory-leak"]
    assert harness.column("faults.ended", "time_s") == [6, 15]
