"""The quick half of the table: bugs that a few seeds find, each by an invariant that was expected to."""

from __future__ import annotations

import pytest

from feitian_sim.scenario.invariants import known_ids
from tests.tools.mutants.first_try import format_first_try
from tests.tools.mutants.mutant import Hunted, Mutant, hunted, planted, shrunk
from tests.tools.mutants.oracles import format_finder, idle, unjustified
from tests.tools.mutants.replay import Replays, replays
from tests.tools.mutants.row import Alone, Row
from tests.tools.mutants.table import BLIND, EQUIVALENT, JUSTIFIED, MUTANTS, NOT_HERE, PUBLISHED

#: Found within so few seeds that CI can afford to look. Each invariant that finds some of them has two or more here, or
#: all that are found so fast. The others are hunted by ``make mutants``.
_QUICK = (
    "NW-03", "NW-13", "NW-15", "NW-17", "NW-18", "NW-19", "NW-27", "OWN-07", "OWN-08", "OWN-09",
    "OWN-11", "OWN-12", "OWN-13", "OWN-14", "OWN-15", "OWN-16", "OWN-17", "OWN-18", "OWN-19", "OWN-21",
    "OWN-24", "OWN-25", "PG-06", "OWN-31", "ZG-01", "OWN-43", "OWN-44", "OWN-45", "OWN-46",
    "KF-01", "KF-03", "OWN-60", "OWN-61", "OWN-62", "OWN-63", "OWN-64", "OWN-65", "OWN-66", "OWN-67", "OWN-68",
    "OWN-69", "OWN-70", "OWN-71", "OWN-72", "OWN-73", "OWN-74", "ZG-03", "PG-03", "OWN-30",
    "OWN-81", "OWN-83", "OWN-85", "OWN-86", "OWN-87", "OWN-89", "OWN-90", "OWN-91",
    "OWN-120", "OWN-121", "OWN-122", "OWN-123", "OWN-125", "OWN-126",
    "FX-01", "FX-02", "FX-10", "FX-14", "OWN-133", "OWN-135", "OWN-137", "OWN-138", "OWN-139",
    "OWN-140", "OWN-142", "OWN-150", "OWN-151",
    "RT-01",
    "EC-01", "EC-03", "EC-06", "EC-13", "FX-07", "OWN-28", "OWN-29", "OWN-35", "OWN-36", "OWN-47", "OWN-48", "OWN-80",
    "OWN-92", "OWN-94", "OWN-95", "OWN-96", "OWN-143", "OWN-205", "OWN-220", "OWN-224", "OWN-227", "OWN-228",
    "OWN-210", "OWN-212", "OWN-213", "OWN-214", "OWN-215", "OWN-216",
    "OWN-230", "OWN-239", "OWN-242", "OWN-243", "OWN-246", "OWN-248", "OWN-250", "OWN-252", "OWN-253",
    "OWN-260", "OWN-261", "OWN-262", "DY-01", "OWN-265", "OWN-266", "OWN-267", "OWN-268", "OWN-270",
    "OWN-271", "OWN-272", "OWN-273", "AC-02", "AC-05", "OD-02", "OD-03", "OD-06", "RD-03",
    "OWN-330", "OWN-331", "OWN-333", "OWN-335", "OWN-340", "OWN-349", "OWN-350", "OWN-352", "OWN-353",
    "OWN-305", "OWN-320", "OWN-321", "OWN-327",
    "OWN-280", "OWN-281", "OWN-282", "OWN-283", "OWN-402", "OWN-410", "NW-10", "OWN-360", "OWN-361", "OWN-362", "OWN-363",
    "OWN-329", "OWN-347", "OWN-450", "OWN-451", "OWN-452", "OWN-530", "OWN-531",
    "OWN-535", "OWN-536", "OWN-537", "OWN-538", "OWN-539",
    "PB-02", "PB-03", "PB-06", "PB-07", "PB-08", "PB-11", "PB-14", "PB-25", "PB-29", "PB-30",
    "CAP-01", "CAP-02", "CAP-03", "CAP-04", "EC-20", "OWN-572", "OWN-573", "RD-20",
    "FX-30", "FX-31", "FX-32", "FX-33", "NW-41", "NW-42", "NW-43", "NW-44", "OWN-207", "OWN-872", "OWN-873", "RD-21",
    "OD-07", "EC-30", "EC-31", "AC-30", "CAP-06", "OWN-930", "OWN-931", "OWN-932", "NW-45",
    "FX-40", "FX-41", "FX-42", "FX-43", "FX-44", "FX-45", "FX-46", "FX-47",
)  # fmt: skip
_SEEDS = 40
#: The first seed that found each bug, where it was not 0. It is tried first, and the others only if it finds nothing: an
#: entry that has gone out of date costs time and nothing else.
_FOUND_BY = {
    "NW-03": 5, "NW-13": 1, "NW-15": 5, "NW-17": 2, "NW-18": 5, "NW-19": 1, "NW-27": 5, "OWN-09": 3,
    "OWN-12": 34, "OWN-13": 3, "OWN-14": 33, "OWN-15": 3, "OWN-16": 3, "OWN-62": 6, "OWN-66": 3, "OWN-67": 2,
    "OWN-68": 2, "OWN-69": 3, "ZG-03": 2, "OWN-30": 1, "OWN-81": 8, "OWN-86": 3, "OWN-87": 16, "OWN-89": 2, "OWN-91": 2,
    "OWN-120": 1, "OWN-121": 1, "OWN-125": 1, "FX-01": 1, "FX-10": 7, "FX-14": 12, "OWN-138": 1, "OWN-142": 1,
    "EC-01": 27, "OWN-28": 1, "OWN-36": 1, "OWN-92": 1, "OWN-143": 32, "OWN-224": 8, "OWN-227": 4, "OWN-213": 16,
    "DY-01": 3, "OWN-265": 4, "OWN-268": 3, "OWN-270": 3, "OWN-271": 6, "OWN-272": 2, "OWN-273": 1, "AC-02": 2,
    "AC-05": 2, "OD-03": 6, "RD-03": 3, "OWN-353": 2, "OWN-305": 4, "OWN-320": 2, "OWN-321": 7, "OWN-280": 2,
    "OWN-281": 2, "OWN-283": 13, "OWN-410": 4, "NW-10": 1, "OWN-361": 23, "OWN-362": 7, "PB-02": 2, "PB-03": 2,
    "PB-06": 1, "PB-08": 1, "PB-29": 4, "CAP-01": 2, "CAP-02": 2, "OD-02": 1, "OWN-253": 2, "OWN-572": 5,
    "OWN-535": 2, "OWN-537": 1, "OWN-538": 5, "EC-20": 5, "NW-45": 8, "RD-20": 1, "FX-31": 1, "FX-33": 1, "FX-40": 1,
    "FX-44": 1, "FX-47": 1, "OWN-151": 4,
    "FX-42": 37, "FX-43": 1, "FX-02": 1, "OWN-135": 1, "OWN-140": 1, "PB-14": 1, "OWN-220": 8, "OWN-80": 1, "OWN-83": 1,
    "OWN-85": 1, "OWN-90": 1, "OWN-95": 15, "OWN-96": 2, "PB-11": 16, "OWN-207": 1, "PG-06": 4, "OWN-31": 1,
    "OWN-347": 1, "OWN-349": 1, "OWN-350": 1, "OWN-352": 1, "OWN-17": 1, "OWN-930": 25, "OWN-450": 1, "OWN-451": 1,
    "OWN-452": 1, "OWN-573": 1, "OWN-539": 5, "RT-01": 7,
}  # fmt: skip
#: Of each kind of oracle one, found in a second.
_REPLAYED = ("NW-03", "NW-13", "NW-18", "OWN-16", "OWN-18", "ZG-01")


def _found(mutant: Mutant) -> Hunted:
    """The hunt over the first seeds, beginning with the one that is known."""
    found = hunted(mutant, _FOUND_BY.get(mutant.id, 0), 1)
    return found if found.caught and found.finding.invariant in mutant.expected else hunted(mutant, 0, _SEEDS)


def test_ids_are_unique_and_accounted_for():
    ids = [mutant.id for mutant in MUTANTS]
    assert len(set(ids)) == len(ids)
    assert not set(NOT_HERE) & set(ids)
    assert set(EQUIVALENT) <= set(ids)
    assert set(_FOUND_BY) <= set(_QUICK)
    assert max(_FOUND_BY.values()) < _SEEDS
    assert sum(mutant_id.startswith("OWN-") for mutant_id in ids) >= 15


def test_each_published_bug_has_its_first_try():
    assert [mutant.id for mutant in PUBLISHED] == [f"PB-{number:02}" for number in range(1, 31)]
    assert all((mutant.first_result is None) == (mutant.origin == "targeted") for mutant in (*MUTANTS, *BLIND))
    assert "11 of 30 (37 %)" in format_first_try()
    assert [mutant.id for mutant in BLIND] == [f"BL-{number:02}" for number in range(1, 41)]
    for origin, found in (("blind-1", 10), ("blind-2", 13)):
        outcomes = [mutant.first_result.outcome for mutant in BLIND if mutant.origin == origin]
        assert (outcomes.count("found"), len(outcomes)) == (found, 20)


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [mutant for mutant in MUTANTS if mutant.id in _QUICK], ids=lambda mutant: mutant.id)
def test_a_planted_bug_is_found(mutant: Mutant, record_property):
    found = _found(mutant)
    # With --junitxml, this shows which entries of _FOUND_BY are out of date.
    record_property("seeds", found.seeds)
    assert found.hits, "the planted code never ran"
    assert found.caught, f"{mutant.what}: not found in {_SEEDS} seeds"
    assert found.finding.invariant in mutant.expected, found.finding.text


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [mutant for mutant in MUTANTS if mutant.id in _REPLAYED], ids=lambda mutant: mutant.id)
def test_what_is_shrunk_fails_again_and_again_by_the_command_and_not_without_the_bug(mutant: Mutant):
    small = shrunk(mutant, _found(mutant), budget=100)
    assert replays(mutant, small, here=3, elsewhere=1) == Replays(runs=4, same=4, clean=True)


@pytest.mark.slow
def test_a_finder_is_switched_off():
    mutant = next(mutant for mutant in MUTANTS if mutant.id == "OWN-16")
    seed = _FOUND_BY.get(mutant.id, 0)
    assert hunted(mutant, seed, 1).finding.invariant == "NW9L"
    assert not hunted(mutant, seed, 1, without=("NW9L",)).caught


def _row(name: str, by: dict[str, int], alone: dict[str, Alone] | None = None) -> Row:
    return Row(name, "?", 5, 5, by, (), (1,) * 5, 5, 1.0, alone=alone or {})


def test_an_invariant_that_is_first_to_find_nothing_must_say_why_it_is_there():
    rows = [
        _row("A", {"NW1": 5}, {"NW1": Alone("", 20)}),
        _row("B", {"NW1": 5}, {"NW1": Alone("NW8", 3)}),
        _row("C", {"NW5": 4, "NW1": 1}),
    ]
    assert list(format_finder(rows))[1:] == ["NW1          A*, B (else NW8 in 3)"]
    assert "NW5" in idle(rows)
    assert "NW1" not in idle(rows)
    assert unjustified(rows, dict.fromkeys(known_ids(), "why")) == ()
    assert "NW5" in unjustified(rows, {})


def test_only_what_there_is_is_justified():
    assert set(JUSTIFIED) <= set(known_ids())


def test_every_bug_still_fits_the_code_that_it_edits():
    misfits = {}
    for mutant in (*MUTANTS, *BLIND):
        try:
            with planted(mutant):
                pass
        except (AssertionError, AttributeError) as error:
            misfits[mutant.id] = str(error)
    assert misfits == {}
