"""Programs that run on data: whatever fails, the job's result is that of one machine (F9)."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from zlib import crc32

import pytest

from feitian_sim.fuxi.job.data_program import Content, DataOutput
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.job.program import InstanceView
from feitian_sim.kernel import GIB, MIB, MILLISECOND, SECOND, SimulatedError
from tests.support.fuxi.job_harness import JobHarness

pytestmark = pytest.mark.slow


ONE = (1000, 2 * GIB, 0)
TEXT = [f"word{number * number % 97}" for number in range(4000)]


@dataclass(frozen=True)
class Words:
    """Words with their counts; a word takes a kibibyte, so that transfers take time."""

    counts: tuple[tuple[str, int], ...]

    @property
    def size_bytes(self) -> int:
        return 1024 * len(self.counts)

    def select_part(self, pattern: str, number: int, parts: int) -> Words:
        if pattern == "shuffle":
            return Words(tuple(count for count in self.counts if crc32(count[0].encode()) % parts == number))
        size = len(self.counts)
        return Words(self.counts[size * number // parts : size * (number + 1) // parts])


class Count:
    """Counts the words of its part of the text, or what the tasks before have counted."""

    def compute_ns(self, _: InstanceView) -> int:
        return SECOND

    def output_bytes(self, _: InstanceView) -> int:
        return MIB

    def run(
        self, instance: InstanceView, files: Sequence[tuple[Any, Words]], taken: Mapping[Any, Sequence[Words]]
    ) -> DataOutput:
        counts: Counter[str] = Counter()
        for split, words in files:
            size = words.size_bytes
            first, end = (
                len(words.counts) * at // size for at in (split.offset_bytes, split.offset_bytes + split.length_bytes)
            )
            for word, count in words.counts[first:end]:
                counts[word] += count
        for parts in taken.values():
            for part in parts:
                for word, count in part.counts:
                    counts[word] += count
        assert instance.instances > instance.number >= 0
        return DataOutput(2 * SECOND + 10 * MILLISECOND * len(counts), Words(tuple(sorted(counts.items()))))


class Keep:
    """Commits the files by keeping their names."""

    def __init__(self, reason: str = "") -> None:
        self.reason = reason
        self.files: list[str] = []
        self.calls = 0

    def commit(self, host: Any, files: Sequence[str]) -> Any:
        self.calls += 1
        yield host.sim.timeout(5 * SECOND)
        self.files = list(files)
        return self.reason


def _harness(**options: Any) -> JobHarness:
    harness = JobHarness(pangu={}, **options)
    text = Words(tuple((word, 1) for word in TEXT))
    harness.jobs.cell.files["/text"] = text

    def write() -> Any:
        assert harness.pangu is not None
        yield from harness.pangu.client(harness.datacenter.machines[0], "writer").write_file("/text", text.size_bytes)

    harness.sim.process(write())
    return harness


def _plan(keep: Keep, program: Any = None) -> JobPlan:
    program = program or Count()
    return JobPlan(
        "job",
        (
            TaskPlan("map", 0, ONE, files=("/text",), split_bytes=100 * 1024, program=program),
            TaskPlan("reduce", 7, ONE, (EdgePlan(0),), program=program),
            TaskPlan("merge", 3, ONE, (EdgePlan(1, pattern="one-to-one"),), output_path="/out", program=program),
        ),
        committer=keep,
    )


def _counted(harness: JobHarness, keep: Keep) -> Counter[str]:
    found: Counter[str] = Counter()
    for path in keep.files:
        content: Content = harness.jobs.cell.files[path]
        assert isinstance(content, Words)
        for word, count in content.counts:
            assert word not in found, "a word is counted in one instance only"
            found[word] = count
    return found


def test_f7_a_job_on_data_counts_every_word_once() -> None:
    harness, keep = _harness(), Keep()
    harness.submit(_plan(keep), at_s=10)
    harness.run("job")
    assert harness.ends["job"].state == "finished", harness.ends["job"]
    assert len(keep.files) == 3
    assert _counted(harness, keep) == Counter(TEXT)
    # Instances compute as long as the program says of the words that they have got, not of an estimate.
    (reduce,) = [row for row in harness.table("fuxi.task_phases") if row["task"] == "reduce"]
    assert reduce["work_s"] == pytest.approx(7 * 2 + 0.01 * len(set(TEXT)))


@pytest.mark.parametrize("seed", range(3))
def test_f9_what_fails_does_not_change_the_result(seed: int) -> None:
    """Machines with outputs go down, workers become slow and get backup instances, and the JobMaster dies."""
    harness, keep = _harness(seed=seed, jobs={"backup": {"check_every": "1s"}}), Keep()
    harness.submit(_plan(keep), at_s=10)
    machines = harness.datacenter.machines
    draws = harness.sim.stream("test", "faults")
    for number in range(5):
        machine = machines[3 + draws.integer(15)]
        at_ns = int((13 + 4 * number + draws.uniform()) * SECOND)
        if number % 2:
            harness.sim.call_at(at_ns, setattr, machine, "slow_factor", 20.0)
        else:
            harness.sim.call_at(at_ns, lambda machine=machine: machine.crash("test"))
            harness.sim.call_at(at_ns + 60 * SECOND, machine.restart)
    harness.sim.call_at((17 + 2 * seed) * SECOND, lambda: "job" in harness.jobs.servers and harness.kill_master("job"))
    harness.run("job")
    assert harness.ends["job"].state == "finished", harness.ends["job"]
    assert _counted(harness, keep) == Counter(TEXT)
    attempts = [row["ok"] for row in harness.table("fuxi.instance_ended")]
    assert len(attempts) > 40 + 10, "nothing ran twice"


def test_a_job_whose_files_cannot_count_has_failed() -> None:
    harness, keep = _harness(), Keep("the table has been dropped")
    harness.submit(_plan(keep), at_s=10)
    harness.run("job")
    assert (harness.ends["job"].state, harness.ends["job"].reason) == ("failed", "the table has been dropped")


def test_a_program_that_fails_on_its_data_fails_the_job_with_its_reason() -> None:
    class Fail(Count):
        def run(self, instance: Any, files: Any, taken: Any) -> DataOutput:
            raise SimulatedError("division by zero in word17")

    harness = _harness()
    harness.submit(_plan(Keep(), Fail()), at_s=10)
    harness.run("job")
    assert harness.ends["job"].state == "failed"
    assert "division by zero in word17" in harness.ends["job"].reason
