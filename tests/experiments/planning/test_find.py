"""``feitian plan --find`` against queueing theory."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

import feitian_sim
from feitian_sim.cli.resume import resume_command
from feitian_sim.experiments.planning.find import parse_range
from feitian_sim.experiments.runs.executors import InProcessEngine
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.units import parse_size
from tests.support.studies import find

CORES = "cluster.machine.cores"
QUEUE = """
name: queue
duration: {duration}
cluster: {{racks: 1, machines_per_rack: 1, machine: {{cores: 4, disks: 1}}}}
load:
  - kind: requests
    name: requests
    arrival: {{kind: poisson, rate: 320/s}}
    service: {{kind: exponential, mean: 10ms}}
expect:
  - workloads.request_wait_s.mean < {limit}
"""


def queue(folder: Path, limit: str = "3.5ms", duration: str = "1s") -> Path:
    (folder / "queue.yaml").write_text(QUEUE.format(limit=limit, duration=duration))
    return folder / "queue.yaml"


def erlang_wait_s(servers: int, rate_per_s: float) -> float:
    """Mean wait of M/M/c with a service time of 10 ms (Kleinrock, Queueing Systems, vol. 1, section 3.5)."""
    load = rate_per_s / 100
    if load >= servers:
        return math.inf
    queued = load**servers / math.factorial(servers) / (1 - load / servers)
    return queued / (queued + sum(load**k / math.factorial(k) for k in range(servers))) / (100 * servers - rate_per_s)


@pytest.mark.slow
def test_the_fewest_servers_are_those_of_erlang_c(tmp_path: Path) -> None:
    # 7.46 ms with 4 servers, 1.60 ms with 5.
    expected = next(servers for servers in range(1, 17) if erlang_wait_s(servers, 320) < 0.0035)
    found = feitian_sim.find(queue(tmp_path, duration="10s"), CORES, 1, 16, output=tmp_path)
    assert found.value == str(expected) == "5"
    assert found.table.set_index("candidate").loc[["4", "5"], "runs"].tolist() == [10, 10]
    assert f"The smallest {CORES} from 1 to 16 that meets the requirements is 5.\nAt 4, " in repr(found)


@pytest.mark.slow
def test_the_highest_rate_is_that_of_erlang_c(tmp_path: Path) -> None:
    # 2.13 ms at 250/s, 5.09 ms at 300/s.
    assert erlang_wait_s(4, 250) < 0.0035 < erlang_wait_s(4, 300)
    path = queue(tmp_path, duration="10s")
    assert feitian_sim.find(path, "load[0].arrival.rate", "50/s", "350/s", step="50/s", output=tmp_path).value == "250/s"


@pytest.mark.fast
def test_without_an_answer_the_nearest_candidate_is_named(tmp_path: Path) -> None:
    found = feitian_sim.find(queue(tmp_path), CORES, 1, 2, runs=2, output=tmp_path)
    assert found.value is None
    assert 'The nearest is 2, where "workloads.request_wait_s.mean < 3.5ms" is missed' in found.answer


def test_an_invalid_end_is_missed_unless_it_hides_the_answer(tmp_path: Path) -> None:
    found = feitian_sim.find(queue(tmp_path, "1h"), CORES, 0, 8, step=8, runs=1, output=tmp_path)
    assert found.value == "8"
    assert [diagnostic.subject for diagnostic in found.diagnostics if diagnostic.code == "invalid-candidate"] == ["0"]
    with pytest.raises(ScenarioError, match="the range ends at 0, which cannot be run"):
        feitian_sim.find(queue(tmp_path), CORES, 0, 2, runs=1, output=tmp_path)


class Interrupting(InProcessEngine):
    left = 5

    def outcomes(self, tasks: Mapping[int, Any]) -> Iterator[tuple[int, Any]]:
        for outcome in super().outcomes(tasks):
            yield outcome
            self.left -= 1
            if not self.left:
                raise KeyboardInterrupt


@pytest.mark.slow
def test_a_resumed_search_keeps_its_runs_and_gives_the_same_answer(tmp_path: Path) -> None:
    path, text = queue(tmp_path), f"{CORES}=2..9"
    whole = find(path, range=text, runs=2, output=tmp_path / "whole").directory
    with pytest.raises(KeyboardInterrupt):
        find(path, range=text, runs=2, output=tmp_path, engine=Interrupting())
    stopped, final = tmp_path / f"{whole.name}.interrupted", tmp_path / whole.name
    kept = {file.relative_to(stopped): file.stat().st_mtime_ns for file in stopped.rglob("DONE")}
    path.unlink()
    result = CliRunner().invoke(resume_command, [str(stopped), "--no-figures", "-q"], catch_exceptions=False)
    assert result.stdout.startswith(f"The smallest {CORES}")
    assert (final / "find.json").read_text() == (whole / "find.json").read_text()
    assert [(final / name).stat().st_mtime_ns == time for name, time in kept.items()] == [True] * 5


@pytest.mark.parametrize(
    ("text", "values"),
    [
        ("k=500ms..2s", ("500ms", "510ms", "2000ms")),
        ("k=1Gbit/s..40Gbit/s", ("1Gbit/s", "1.1Gbit/s", "40Gbit/s")),
        ("k=8%/year..1%/year", ("1%/year", "1.1%/year", "8%/year")),
        ("k=0..50%", ("0%", "1%", "50%")),
        ("k=0.5..0.9", ("0.5", "0.51", "0.9")),
        ("k=1GiB..4GiB", ("1GiB", "1.0625GiB", "4GiB")),
        ("k=2..9:3", ("2", "5", "9")),
    ],
)
def test_a_range_has_round_steps_in_its_own_unit(text: str, values: tuple[str, ...]) -> None:
    found = parse_range(text)
    assert (found.text(0), found.text(1), found.text(found.last)) == values


def test_every_size_of_a_range_is_whole_bytes() -> None:
    found = parse_range("k=4KiB..1MiB")
    assert {parse_size(found.text(index)) % 1 for index in range(found.last + 1)} == {0}


@pytest.mark.parametrize("text", ["k", "k=1", "k=1s..2GB", "k=1..2s", "k=a..b", "k=3..3", "k=1..9:0"])
def test_a_bad_range_is_an_error(text: str) -> None:
    with pytest.raises(ScenarioError, match="--find k"):
        parse_range(text)
