"""The sentences that open the report of a run: how its moves, rollouts, alarms and repairs turned out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.withheld import MOVE_TIMES
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.rollout_history import RolloutHistory, rollouts_of
from feitian_sim.experiments.results.utilisation import read_utilisation
from feitian_sim.kernel.measures.incident import Effect
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import counted, format_number, format_quantity, format_seconds
from feitian_sim.report.model import Text

_AT_RISK = "pangu.time_at_risk_s"
_LOST = "pangu.chunks_lost"
_MISPLACED = "pangu.misplaced_chunks_count"
_MAX_ROLLOUTS = 2
_NOTHING = Text(sentences=[])


def state_outcomes(answer: Answer, results: Results, scope: str) -> Text:
    """Return the sentences, and the names of the values in them. ``scope`` is `` in run 0`` or empty."""
    texts = []
    if results.run_folders:
        for activity in read_utilisation(results.run_folders[0]).activities:
            if activity.name in MOVE_TIMES and activity.summary:
                # With several runs, the values over all of them are still to be shown.
                sentence = f"In run 0, {activity.summary[0].lower()}{activity.summary[1:]}" if scope else activity.summary
                texts.append(Text(sentences=[sentence], metrics=[] if scope else activity.metrics))
        rollouts = [rollout for rollout in rollouts_of(results.tables(0)) if rollout.versions]
        # The alarms of a rollout are only its gates.
        texts.append(Text(sentences=state_rollouts(rollouts, scope) or state_alarms(results.metrics)))
    texts.append(_state_redundancy(answer, results.metrics, results.runs))
    return Text(
        sentences=[sentence for text in texts for sentence in text.sentences],
        metrics=[name for text in texts for name in text.metrics],
    )


def describe_outcome(rollout: RolloutHistory) -> str:
    """Return how a rollout ended, as it follows "was"."""
    if rollout.paused_s is not None:
        outcome = f"paused at {format_seconds(rollout.paused_s)}"
    elif rollout.ended_s is None:
        outcome = "in progress at the end of the run"
    else:
        outcome = f"{rollout.outcome.replace('-', ' ')} after {format_seconds(rollout.ended_s - rollout.started_s)}"
    return f"{outcome}, because of {rollout.reason}" if rollout.reason else outcome


def state_rollouts(rollouts: Sequence[RolloutHistory], scope: str) -> list[str]:
    """Return a sentence on each of a few rollouts, or one that counts them by outcome."""
    if len(rollouts) > _MAX_ROLLOUTS:
        outcomes = Counter(rollout.outcome.replace("-", " ") for rollout in rollouts)
        counts = [f"{count:,} {'was' if count == 1 else 'were'} {outcome}" for outcome, count in outcomes.items()]
        return [f"Of {len(rollouts):,} rollouts{scope}, {join_words(counts)}."]
    sentences = []
    for rollout in rollouts:
        what = counted(len(rollout.versions), "module") if len(rollout.versions) > 1 else rollout.what
        sentences.append(f"The rollout of {what}{scope} was {describe_outcome(rollout)}.")
    return sentences


def state_alarms(values: Mapping[str, float]) -> list[str]:
    """Return a sentence on what the alarm rules noticed and how often they erred; none without rules."""
    fired = values.get("shennong.alarms_count")
    recall = values.get("shennong.recall_ratio")
    if fired is None:
        return []
    if not fired and not recall:
        return ["No alarm fired." if recall is None else "No alarm noticed a fault."]
    if recall is None:
        sentence = f"{format_number(fired)} alarm{'' if fired == 1 else 's'} fired"
    else:
        detect_s = values.get("shennong.detect_s.mean") if recall else None
        delay = "" if detect_s is None else f" after {format_seconds(detect_s)} on average"
        sentence = f"Alarms noticed {format_quantity(recall, 'ratio')} of the faults{delay}"
    if (false_rate := values.get("shennong.false_alarms_per_machine_day")) is not None:
        sentence += f", with {format_number(false_rate)} false per machine-day" if false_rate else ", and none was false"
    return [f"{sentence}."]


def _state_redundancy(answer: Answer, values: Mapping[str, float], run_count: int) -> Text:
    """Say how a storage failure ended. If it ended badly, a diagnostic says so instead."""
    effects = {period.effect for period in answer.timeline.periods}
    risks = [period for period in answer.timeline.periods if period.effect is Effect.AT_RISK]
    at_risk_s = values.get(_AT_RISK)
    if Effect.REPAIR not in effects and any(load.count for load in answer.loads):
        return _NOTHING
    if not risks or risks[-1].end_s is None or not at_risk_s or isinstance(at_risk_s, AtLeast) or answer.has_loss:
        return _NOTHING
    time = format_seconds(at_risk_s)
    if run_count > 1:
        # The table of results has the interval.
        return Text(sentences=[f"No data was lost, and replicas were missing for {time} on average."], metrics=[_LOST])
    if misplaced := values.get(_MISPLACED):
        sentences = [
            f"No data was lost, and replicas were missing for {time}.",
            f"The placement rule is still broken for {counted(round(misplaced), 'chunk')} at the end.",
        ]
        return Text(sentences=sentences, metrics=[_LOST, _AT_RISK, _MISPLACED])
    is_restored = len(risks) == 1 and Effect.MISPLACED not in effects
    outcome = "redundancy was back after" if is_restored else "replicas were missing for"
    return Text(sentences=[f"No data was lost, and {outcome} {time}."], metrics=[_LOST, _AT_RISK])
