"""The cheapest planted bugs are found by the expected invariants, and all still fit the code."""

import pytest

from feitian_sim.scenario.invariants import list_invariant_ids
from tests.tools.mutants.first_try import format_first_try
from tests.tools.mutants.known_seeds import KNOWN_SEEDS, hunt_from_known_seed, run_known_trial
from tests.tools.mutants.mutant import Mutant, planted, shrunk
from tests.tools.mutants.oracles import format_finder, idle, unjustified
from tests.tools.mutants.replay import Replays, replays
from tests.tools.mutants.row import MAXIMUM, Alone, Row
from tests.tools.mutants.table import BLIND, EQUIVALENT, JUSTIFIED, MUTANTS, NOT_HERE, PUBLISHED

#: The cheapest bugs of each system, by their recorded CPU times. ``make mutants`` hunts all.
_CHEAPEST = {
    "ace": ("AC-05",),
    "dayu": ("OWN-261",),
    "ecs": ("EC-13",),
    "fuxi": ("FX-30", "FX-33"),
    "kuafu": ("KF-03", "OWN-60"),
    "nuwa": ("NW-43", "OWN-19"),
    "odps": ("OD-07",),
    "oss": ("PB-25",),
    "ots": ("OWN-239",),
    "pangu": ("OWN-216", "OWN-31", "OWN-329"),
    "paxos": ("OWN-25", "NW-13", "NW-25"),
    "platform": ("OWN-451",),
    "rds": ("RD-21",),
    "shennong": ("OWN-252",),
    "zhongkui": ("OWN-340", "OWN-73"),
}
_QUICK = [mutant_id for ids in _CHEAPEST.values() for mutant_id in ids]
_SEEDS = 40
_REPLAYED = ("NW-13",)


def test_ids_are_unique_and_accounted_for():
    ids = [mutant.id for mutant in MUTANTS]
    assert len(set(ids)) == len(ids)
    assert not set(NOT_HERE) & set(ids)
    assert set(EQUIVALENT) <= set(ids)
    assert {*KNOWN_SEEDS, *_QUICK} <= set(ids)
    assert max(KNOWN_SEEDS.get(mutant_id, 0) for mutant_id in _QUICK) < _SEEDS
    assert max(KNOWN_SEEDS.values()) < MAXIMUM
    assert sum(mutant_id.startswith("OWN-") for mutant_id in ids) >= 15


def test_each_published_bug_has_its_first_try():
    assert [mutant.id for mutant in PUBLISHED] == [f"PB-{number:02}" for number in range(1, 31)]
    assert all((mutant.first_result is None) == (mutant.origin == "targeted") for mutant in (*MUTANTS, *BLIND))
    assert "11 of 30 (37 %)" in format_first_try()
    assert [mutant.id for mutant in BLIND] == [f"BL-{number:02}" for number in range(1, 41)]
    for origin, found in (("blind-1", 10), ("blind-2", 13)):
        outcomes = [mutant.first_result.outcome for mutant in BLIND if mutant.origin == origin]
        assert (outcomes.count("found"), len(outcomes)) == (found, 20)


@pytest.mark.release
@pytest.mark.parametrize("mutant", [mutant for mutant in MUTANTS if mutant.id in _QUICK], ids=lambda mutant: mutant.id)
def test_a_planted_bug_is_found(mutant: Mutant, record_property):
    found = hunt_from_known_seed(mutant, _SEEDS)
    # With --junitxml, this shows which entries of KNOWN_SEEDS are out of date.
    record_property("seeds", found.seeds)
    assert found.hits, "the planted code never ran"
    assert found.caught, f"{mutant.what}: not found in {_SEEDS} seeds"
    assert found.finding.invariant in mutant.expected, found.finding.text


@pytest.mark.release
@pytest.mark.parametrize("mutant", [mutant for mutant in MUTANTS if mutant.id in _REPLAYED], ids=lambda mutant: mutant.id)
def test_what_is_shrunk_fails_again_and_again_by_the_command_and_not_without_the_bug(mutant: Mutant):
    small = shrunk(mutant, hunt_from_known_seed(mutant, _SEEDS), budget=100)
    assert replays(mutant, small, here=3, elsewhere=1) == Replays(runs=4, same=4, clean=True)


@pytest.mark.slow
def test_a_finder_is_switched_off():
    mutant = next(mutant for mutant in MUTANTS if mutant.id == "OWN-16")
    assert run_known_trial(mutant).finding.invariant == "NW9L"
    assert not run_known_trial(mutant, without=("NW9L",)).caught


@pytest.mark.slow
def test_a_repair_queue_cannot_excuse_its_own_delay():
    mutant = next(mutant for mutant in MUTANTS if mutant.id == "OWN-97")
    found = hunt_from_known_seed(mutant, 1)
    assert found.hits
    assert found.caught
    assert found.finding.invariant == "PG12"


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
    assert unjustified(rows, dict.fromkeys(list_invariant_ids(), "why")) == ()
    assert "NW5" in unjustified(rows, {})


def test_only_what_there_is_is_justified():
    assert set(JUSTIFIED) <= set(list_invariant_ids())


def test_every_bug_still_fits_the_code_that_it_edits():
    misfits = {}
    for mutant in (*MUTANTS, *BLIND):
        try:
            with planted(mutant):
                pass
        except (AssertionError, AttributeError) as error:
            misfits[mutant.id] = str(error)
    assert misfits == {}
