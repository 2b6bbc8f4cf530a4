"""Samples of several figures, put beside each other for the rules that compare them."""

import re
from collections.abc import Sequence
from pathlib import Path

import feitian_sim
from feitian_sim.kernel import SECOND
from feitian_sim.scenario.subsystems import GAUGES
from feitian_sim.shennong.messages import Samples, Subscription, Wanted
from feitian_sim.shennong.series import Reporting, SeriesTable


def subjects_on(machine: int, metric: str) -> Sequence[str]:
    """Machine 0 has one disk, machine 1 has two."""
    return [f"r0/m{machine}/d{disk}" for disk in range(machine + 1)] if metric.startswith("disk") else [f"r0/m{machine}"]


def test_a_second_figure_is_that_of_the_subject_or_of_its_machine() -> None:
    """Also where the second is wanted of more subjects than the first."""
    one_disk = Wanted("disk.latency_s", "*/d0")
    wanted = (one_disk, Wanted("disk.bytes_per_s", "*"), Wanted("machine.cpu_busy_ratio", "*"))
    reporting = Reporting([("r0/m0", "r0"), ("r0/m1", "r0")], subjects_on, ["old", "new"])
    table = SeriesTable(Subscription("one", "tcp://r0/m0:1", SECOND, wanted), reporting)
    for machine, values in enumerate([(1.0, 10.0, 0.1), (2.0, 20.0, 21.0, 0.2)]):
        assert table.take(Samples(machine, 1, "one", 1, 0, values, 0), SECOND, 0)
    seen = table.collect(wanted, SECOND)
    assert (seen.subjects.names, seen.subjects.kinds) == (("r0/m0/d0", "r0/m1/d0"), ("old", "new"))
    assert [column.tolist() for column in seen.values] == [[1, 2], [10, 20], [0.1, 0.2]]


def test_nothing_is_expected_of_what_is_out_of_service() -> None:
    wanted = Wanted("machine.cpu_busy_ratio", "*")
    reporting = Reporting([("r0/m0", "r0"), ("r0/m1", "r0")], subjects_on)
    table = SeriesTable(Subscription("one", "tcp://r0/m0:1", SECOND, (wanted,)), reporting)
    table.excuse(reporting.list_positions([]), 5 * SECOND)
    assert table.collect((wanted,), 9 * SECOND).last_seen_ns.tolist() == [0, 0]
    table.excuse(reporting.list_positions(["r0/m1"]), 5 * SECOND)
    assert table.collect((wanted,), 9 * SECOND).last_seen_ns.tolist() == [0, 5 * SECOND]


def test_the_numbers_that_servers_give_are_known() -> None:
    """The table has what the platform's code gives, and nothing else."""
    sources = Path(feitian_sim.__file__).parent.rglob("*.py")
    given = {
        name for file in sources for name in re.findall(r'daemon\.export\("([^"]+)"', file.read_text(encoding="utf-8"))
    }
    assert given == set(GAUGES)
