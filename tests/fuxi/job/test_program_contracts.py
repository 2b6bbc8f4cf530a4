"""The contract suites of users' programs accept what keeps its contract and name what does not."""

import sys
from typing import Any

import pytest

from feitian_sim.fuxi.service.hotspot import HOTSPOT, Move, Split
from feitian_sim.fuxi.service.plain_program import PlainProgram
from feitian_sim.testing import check_hotspot_policy, check_job_program, check_role_program, check_task_program
from tests.support.paths import REPOSITORY

SHIPPED = REPOSITORY / "scenarios" / "fuxi"


def test_the_shipped_programs_keep_their_contracts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(SHIPPED))
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    import own_program  # type: ignore[import-not-found]

    check_task_program(own_program.Scan())
    check_task_program(own_program.SkewedJoin(skew=0.5))
    check_job_program(own_program.Join())


@pytest.mark.parametrize("kind", list(HOTSPOT))
def test_the_shipped_hotspot_policies_keep_their_contract(kind: str) -> None:
    check_hotspot_policy(HOTSPOT[kind]())


class Good:
    def compute_ns(self, instance: Any) -> Any:
        return 1

    def output_bytes(self, instance: Any) -> Any:
        return instance.input_bytes


class Fraction(Good):
    def compute_ns(self, instance: Any) -> Any:
        return 0.5


class Negative(Good):
    def output_bytes(self, instance: Any) -> Any:
        return -1


class Counting(Good):
    def __init__(self) -> None:
        self.requested = 0

    def compute_ns(self, instance: Any) -> Any:
        self.requested += 1
        return self.requested


class Greedy(Good):
    def read_bytes(self, instance: Any) -> Any:
        return instance.input_bytes


class Unclear(Good):
    def failure(self, instance: Any, attempt: int) -> Any:
        return attempt == 1


@pytest.mark.parametrize(
    ("program", "phrase"),
    [
        (object(), "does not implement compute_ns"),
        (Fraction(), r"test_program_contracts\.py:\d+: Fraction\.compute_ns gives 0\.5"),
        (Negative(), "gives -1"),
        (Counting(), "when it is called again"),
        (Greedy(), "of files that have"),
        (Unclear(), "a text is wanted"),
    ],
)
def test_a_broken_task_program_is_found(program: Any, phrase: str) -> None:
    check_task_program(Good())
    with pytest.raises(AssertionError, match=phrase):
        check_task_program(program)


class Drawn:
    """Draws as many as it likes: they are the job's own."""

    def describe(self, job: Any) -> Any:
        return {"tasks": {"map": {"instances": 1 + int(job.draws.uniform() * 10), "time": "1s"}}}


class Other(Drawn):
    last = 0

    def describe(self, job: Any) -> Any:
        self.last += 1
        return {"tasks": {"map": {"instances": self.last}}}


class Wordy(Drawn):
    def describe(self, job: Any) -> Any:
        return {"tasks": {"map": {"instances": 1, "tiem": "1s"}}}


@pytest.mark.parametrize(
    ("program", "phrase"), [(Other(), "in two ways"), (Wordy(), "tiem"), (object(), "does not implement describe")]
)
def test_a_broken_job_program_is_found(program: Any, phrase: str) -> None:
    check_job_program(Drawn())
    with pytest.raises(AssertionError, match=phrase):
        check_job_program(program)


class Costly(PlainProgram):
    def compute_ns(self, request: Any, draws: Any) -> Any:
        return 1000 + request.wire_bytes


class Unsteady(Costly):
    last = 0

    def compute_ns(self, request: Any, draws: Any) -> Any:
        self.last += 1
        return self.last


def test_a_broken_role_program_is_found() -> None:
    check_role_program(Costly())
    with pytest.raises(AssertionError, match="called again"):
        check_role_program(Unsteady())


class Twice:
    def relieve(self, partitions: Any, workers: Any, limits: Any) -> Any:
        return [Split(partition.number) for partition in partitions[:1]] * 2


class Nowhere:
    def relieve(self, partitions: Any, workers: Any, limits: Any) -> Any:
        return [Move(partition.number, 99) for partition in partitions[:1]]


class Endless:
    def relieve(self, partitions: Any, workers: Any, limits: Any) -> Any:
        return [Split(partition.number) for partition in partitions if partition.can_split]


@pytest.mark.parametrize(
    ("policy", "phrase"), [(Twice(), "touched twice"), (Nowhere(), "no worker 99"), (Endless(), "more than 12")]
)
def test_a_broken_hotspot_policy_is_found(policy: Any, phrase: str) -> None:
    with pytest.raises(AssertionError, match=phrase):
        check_hotspot_policy(policy)
