"""The part at fault is named first, also when alarms are missing or false."""

from collections.abc import Iterable
from itertools import combinations

import numpy as np

from feitian_sim.shennong.alarms import Alarm
from feitian_sim.shennong.diagnosis import HIT_RATIO_MIN, Dependencies, diagnose

MACHINES = tuple(f"r{rack}/m{number}" for rack in range(4) for number in range(5))
DISKS = tuple(f"{machine}/d{disk}" for machine in MACHINES for disk in range(4))
SERVERS = tuple(f"pangu.chunkserver@{machine}" for machine in MACHINES)
MASTERS = tuple(f"pangu.master@r{rack}/m0" for rack in range(3))
PARTS = (*MACHINES, *DISKS, *SERVERS, *MASTERS)
LEADER = MASTERS[0]
KNOWN = Dependencies(PARTS, {"r0": "p0", "r1": "p0", "r2": "p1", "r3": "p1"}, {LEADER: ("pangu.chunkserver",)})


def firing(subjects: Iterable[str]) -> list[Alarm]:
    return [Alarm("any", subject, "firing", 0, 1, 1.0) for subject in subjects]


def named(subjects: Iterable[str]) -> list[str]:
    return [suspect.part for suspect in diagnose(firing(subjects), KNOWN)]


def on(place: str, *parts: Iterable[str]) -> list[str]:
    """The parts that are on a machine or in a rack."""
    return [member for some in parts for member in some if f"{member.rpartition('@')[2]}/".startswith(f"{place}/")]


def test_a_part_alone_is_named_itself() -> None:
    for part in ("r1/m2/d3", "pangu.master@r1/m0", "r1/m2", "r1", "pangu.chunkserver"):
        assert named([part]) == [part]


def test_a_disk_is_named_before_the_process_that_it_slows_down() -> None:
    (suspect,) = diagnose(firing(["pangu.chunkserver@r1/m2", "r1/m2/d3"]), KNOWN)
    assert (suspect.part, suspect.kind, suspect.score) == ("r1/m2/d3", "disk", 1.0)


def test_a_machine_is_named_for_all_that_is_on_it() -> None:
    assert named(on("r1/m0", MACHINES, SERVERS, MASTERS)) == ["r1/m0"]
    assert named(on("r1/m0", DISKS)) == ["r1/m0"]


def test_a_rack_is_named_when_its_switch_or_its_power_takes_all_machines() -> None:
    (suspect,) = diagnose(firing(on("r1", MACHINES, SERVERS, MASTERS)), KNOWN)
    assert (suspect.part, suspect.kind) == ("r1", "rack")
    assert suspect.reason == "11 of 11 parts with alarms are behind the rack's switch and power: 5 of 5 (machine)."


def test_the_power_of_two_racks_is_named_and_that_of_all_is_not_the_leader() -> None:
    assert named([*on("r2", MACHINES), *on("r3", MACHINES)]) == ["p1"]
    assert named((*MACHINES, *SERVERS, *MASTERS)) == ["core/switch"]


def test_a_lost_leader_is_named_for_the_servers_that_need_it() -> None:
    (suspect,) = diagnose(firing([LEADER, *SERVERS]), KNOWN)
    assert (suspect.part, suspect.kind) == (LEADER, "process")
    # Also when it hangs, and only the others complain.
    assert named(SERVERS) == [LEADER]


def test_two_faults_are_named_with_the_larger_one_first() -> None:
    assert named(["r3/m1/d0", *on("r1", MACHINES)]) == ["r1", "r3/m1/d0"]


def test_two_masters_of_one_rack_are_two_faults() -> None:
    known = Dependencies((*PARTS, "nuwa.server@r1/m1"))
    suspects = diagnose(firing(["pangu.master@r1/m0", "nuwa.server@r1/m1"]), known)
    assert [suspect.part for suspect in suspects] == ["nuwa.server@r1/m1", "pangu.master@r1/m0"]


def test_missing_and_false_alarms_do_not_hide_a_rack() -> None:
    silent = on("r1", MACHINES, SERVERS)
    assert named([*silent[1:5], *silent[6:], "r3/m1/d0"])[0] == "r1"


def test_only_alarms_that_are_firing_count() -> None:
    over = Alarm("any", "r1/m1", "resolved", 0, 1, 1.0)
    assert diagnose([over, Alarm("any", "r1/m2", "pending", 0, 0, 1.0)], KNOWN) == []


def test_a_part_that_nobody_knows_is_named_itself() -> None:
    assert named(["r9/m1"]) == ["r9/m1"]


def suffering(part: str) -> list[str]:
    """All that has alarms when a rack, a machine, a disk or the leader fails."""
    if part == LEADER:
        return [LEADER, *SERVERS]
    if part in DISKS:
        return [part, f"pangu.chunkserver@{part.rpartition('/')[0]}"]
    return on(part, MACHINES, SERVERS, MASTERS)


def test_as_few_parts_are_named_as_by_trying_all_sets() -> None:
    """Drawn faults of one to three parts: what is named explains all alarms, with no more parts than any set needs."""
    possible = [*(f"r{rack}" for rack in range(4)), *MACHINES[::3], *DISKS[::17], LEADER]
    reach = {part: frozenset(suffering(part)) for part in possible}
    draws = np.random.default_rng(3)
    exact = 0
    for _ in range(60):
        failed = [possible[number] for number in draws.permutation(len(possible))[: draws.integers(1, 4)].tolist()]
        alarms = frozenset().union(*(reach[part] for part in failed))
        fitting = [part for part in possible if len(reach[part] & alarms) >= HIT_RATIO_MIN * len(reach[part])]
        fewest = next(
            size
            for size in range(1, 4)
            if any(
                frozenset().union(*(reach[member] for member in some)) >= alarms for some in combinations(fitting, size)
            )
        )
        found = named(sorted(alarms))
        assert len(found) <= fewest
        exact += set(found) == set(failed)
    # In the others one fault hides another, or two racks share their power.
    assert exact >= 40
