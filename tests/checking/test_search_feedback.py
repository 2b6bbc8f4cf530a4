"""Feedback: mutated trials stay within the fault budget, do not depend on the workers, and shrink and replay."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest

from feitian_sim.experiments.check import checked
from feitian_sim.experiments.check.failure_scenario import scenario_text
from feitian_sim.experiments.check.feedback import GENERATION, Mutator
from feitian_sim.experiments.check.seed_search import Hunt, hunt
from feitian_sim.experiments.check.shrink import Shrinker
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import Stream
from feitian_sim.kernel.units import parse_duration
from feitian_sim.scenario import load, load_text
from tests.mutants.mutant import generator_of, planted
from tests.mutants.table import MUTANTS

_CHECKS = Path(__file__).resolve().parents[2] / "scenarios" / "check"
_DAMAGE = (
    "machine-loss", "disk-fail", "disk-wiped", "disk-lost-write", "disk-bitrot", "disk-sector-error", "disk-misdirect",
    "clock-step",
)  # fmt: skip


def _lasting(trial: Trial, until_ns: int) -> list[object]:
    """The faults that leave damage, or are still there after the fault phase."""

    def end_ns(fault) -> int:
        return sum(parse_duration(fault.get(key, "0s")) for key in ("at", "duration", "restart_after"))

    return [
        fault
        for fault in trial.faults
        if fault["kind"] in _DAMAGE or end_ns(fault) > until_ns or not {"duration", "restart_after", "until"} & set(fault)
    ]


@pytest.mark.slow
def test_descendants_keep_the_losses_the_permanent_faults_and_the_core():
    generator = TrialGenerator(load(_CHECKS / "chunks.yaml", ["check.budget.disk_loss_probability=1"]))
    until_ns = generator.check.faults_until
    # Just before the end of the phase, where a moved fault would overrun it.
    aims = {("pair", "nuwa.session_lost", ""): until_ns - 1}
    for seed in range(4):
        trial = ancestor = generator.trial(seed)
        for number in range(20 * seed, 20 * seed + 20):
            trial = Mutator(generator, Stream(number), trial, aims).mutated(number, generator.trial(seed + 1))
            assert _lasting(trial, until_ns) == _lasting(ancestor, until_ns)
            assert (trial.core, trial.lost_instead) == (ancestor.core, ancestor.lost_instead)
        assert trial.faults != ancestor.faults
        load_text(scenario_text(generator.document(trial, "descendant", "?")))


@pytest.mark.slow
def test_the_search_is_the_same_with_any_number_of_jobs():
    generator, seeds = TrialGenerator(load(_CHECKS / "nuwa.yaml")), 2 * GENERATION + 4
    alone, together = (hunt(generator, 0, seeds, jobs, feedback=True, coverage=jobs > 1) for jobs in (1, 2))
    assert (alone.digests, alone.growth) == (together.digests, together.growth)
    plain = hunt(generator, GENERATION, 2).digests
    assert [alone.digests[seed] == plain[seed] for seed in plain] == [True, False]


@pytest.mark.slow
def test_a_mutated_trial_shrinks_and_replays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    mutant = next(one for one in MUTANTS if one.id == "NW-13")
    generator = generator_of(mutant)
    monkeypatch.setattr(checked, "Shrinker", partial(Shrinker, budget=25))
    with planted(mutant):
        failure = next(one for one in hunt(generator, 0, 4 * GENERATION, feedback=True).failed if one.mutated)
        (saved,) = checked.conclude(generator, Hunt(failed=[failure]), 0, tmp_path).kept
    assert saved.replays
    assert saved.shrunk.trial.seed == failure.mutated.seed
    assert saved.shrunk.faults < len(failure.mutated.faults)
    assert saved.replay() == ""
