"""Rollouts that an operator steers: each answer repeats the run, which then continues to the next gate."""

from pathlib import Path

import pytest

from feitian_sim.dayu.config import Answer
from feitian_sim.experiments.replay import verify
from feitian_sim.experiments.rollouts.rollout import RolloutResult, Source, apply, load_rollout, roll_back
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from tests.support.dayu.tiny_rollout import TEXT, tiny_rollout


@pytest.fixture
def source(tmp_path: Path) -> Source:
    """An upgrade with two gates: behind the canary, and behind the other two machines."""
    return Source(tiny_rollout(tmp_path), output=tmp_path / "results")


def step(source: Source, *answers: Answer) -> RolloutResult:
    """Give answers, and run to the next gate."""
    return apply(source, answers, None, None, request=True)


def outcomes(found: RolloutResult) -> list[str]:
    """How each rollout stands or has ended."""
    return [rollout.outcome for rollout in found.kept.rollouts]


@pytest.mark.slow
def test_a_rollout_step_by_step_is_the_automatic_one(source: Source):
    automatic = apply(source, (), None, None, request=False)
    assert outcomes(automatic) == ["done"]
    first = step(source)
    assert first.kept.gate is not None
    assert first.kept.gate.batch.is_canary
    second = step(source, "go")
    assert second.kept.gate is not None
    assert len(second.kept.gate.batch.machines) == 2
    # Left and taken up again: nothing is simulated before an answer.
    assert step(source).experiment is None
    last = step(source, "go")
    assert last.kept.gate is None
    assert last.kept.answers == ("go", "go")
    assert last.kept.digest == automatic.kept.digest


@pytest.mark.slow
def test_a_run_ends_at_a_gate_without_an_answer_and_can_be_verified(source: Source):
    found = step(source)
    assert found.experiment is not None
    assert found.kept.gate is not None
    assert found.kept.gate.at_s < 50
    assert "a gate waits for the operator" in found.experiment.warnings[0]
    assert verify.verify(found.folder / found.kept.results).ok


@pytest.mark.slow
def test_results_up_to_a_gate_give_way_to_those_beyond_it(source: Source):
    before = step(source)
    after = step(source, "go")
    assert not (before.folder / before.kept.results).exists()
    assert (after.folder / after.kept.results).exists()


@pytest.mark.slow
def test_answers_end_a_rollout(source: Source):
    step(source)
    stopped = step(source, "stop", "go")
    assert outcomes(stopped) == ["stopped"]
    assert stopped.unused == 1


@pytest.mark.slow
def test_a_pause_lasts_until_the_end_of_the_run_and_then_the_rollout_can_continue(source: Source):
    step(source)
    assert outcomes(step(source, "pause")) == ["paused"]
    assert outcomes(step(source, "go", "go")) == ["done"]


@pytest.mark.slow
def test_a_scenario_may_have_the_first_answers(source: Source):
    source.file.write_text(
        TEXT.replace("  strategy:", "  manual_approval: true\n  answers: [go]\n  strategy:"), encoding="utf-8"
    )
    found = apply(source, (), None, None, request=False)
    assert found.kept.answers == ("go",)
    assert found.kept.gate is not None
    assert outcomes(step(source, "go")) == ["done"]


@pytest.mark.slow
def test_a_rollback_answers_the_open_gate(source: Source):
    step(source)
    found = roll_back(source, None, None)
    assert outcomes(found) == ["rolled-back"]
    assert [batch.version for batch in found.kept.rollouts[0].batches if batch.role == "kuafu.proxy"] == ["1.1", "1.0"]
    with pytest.raises(EnvironmentFailure, match=r"rolled-back: .*; remove .*tiny\.rollout to start over"):
        roll_back(source, None, None)


@pytest.mark.slow
def test_a_rollback_after_the_end_is_a_new_order(source: Source):
    apply(source, (), None, None, request=False)
    found = roll_back(source, None, None)
    assert outcomes(found) == ["done", "done"]
    assert found.kept.rollouts[1].versions == {"kuafu": "1.0"}
    assert found.kept.rollouts[1].started_s > 60


@pytest.mark.slow
def test_a_version_without_a_rollback_is_not_rolled_back(source: Source):
    text = TEXT.replace("'1.1'}]", "'1.1', can_roll_back: false}]", 1).replace(
        "strategy: {", "strategy: {on_alarm: stop, "
    )
    source.file.write_text(text, encoding="utf-8")
    step(source)
    with pytest.raises(EnvironmentFailure, match=r"kuafu 1\.1 cannot be rolled back: answer go, pause or stop"):
        roll_back(source, None, None)


@pytest.mark.slow
def test_the_status_simulates_nothing(source: Source, monkeypatch: pytest.MonkeyPatch):
    found = step(source)
    monkeypatch.setattr("feitian_sim.experiments.rollouts.rollout.run_study", None)
    assert load_rollout(source).kept == found.kept
    assert load_rollout(Source(found.folder)).kept == found.kept


@pytest.mark.slow
def test_a_folder_of_another_scenario_is_rejected(source: Source):
    step(source)
    source.file.write_text(TEXT.replace("1m", "50s").replace("100%", "50%"), encoding="utf-8")
    for command in (step, load_rollout):
        with pytest.raises(EnvironmentFailure, match="duration was 1m and is 50s; dayu"):
            command(source)


@pytest.mark.slow
def test_an_automatic_rollout_can_be_changed_and_run_again(source: Source):
    """Its folder has nothing that the operator has said."""
    apply(source, (), None, None, request=False)
    source.file.write_text(TEXT.replace("1m", "50s"), encoding="utf-8")
    assert outcomes(apply(source, (), None, None, request=False)) == ["done"]


@pytest.mark.parametrize("text", ["", "{}", '{"answers": ["perhaps"]}'])
def test_a_damaged_folder_is_rejected(source: Source, text: str):
    folder = source.output / "tiny.rollout"
    folder.mkdir(parents=True)
    (folder / "rollout.json").write_text(text, encoding="utf-8")
    with pytest.raises(EnvironmentFailure, match=r"rollout.json is damaged: .*remove .* to start over"):
        load_rollout(source)


def test_without_orders_there_is_nothing_to_roll_out(source: Source):
    source.file.write_text(TEXT.partition("  releases")[0].replace("dayu:", "dayu: {}"), encoding="utf-8")
    with pytest.raises(ScenarioError, match="there is nothing to roll out"):
        step(source)
