"""Extrapolation: the cost of each piece of a run, from what the beginning of the run has cost.

The *pace* is the measured time over the known costs of the same work. It corrects both a wrong cost and a wrong count.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from feitian_sim.experiments.estimate.pieces import Piece
from feitian_sim.experiments.estimate.pilot import OF_LATE, Pilot

#: A piece that began in this last share of the pilot run has not been measured.
_TOO_LATE_RATIO = 0.2
#: Work that is still under way takes at least this share of its time so far, whenever it should have ended.
_OVERDUE_RATIO = 0.7
#: In the pace of one piece, the expected pace counts as if it had been measured on this share of the piece.
_EXPECTED_RATIO = 0.05
#: A run that takes so many times longer than its samples is still busy.
_BUSY_FACTOR = 3.0
#: The time left of work that should have ended, as a share of the time so far.
_BUSY_RATIO = 0.25


class Account:
    """The time that a run has spent on each of its pieces, the first of which is that of the samples.

    Time is shared among the pieces that are under way, in proportion to their known costs. Samples take no more than
    is expected of them, once another piece has begun. Time after the foreseen end of all others belongs to those that
    have begun: they last longer than was foreseen. ``slowness`` is the pace that is expected without a measurement.
    """

    def __init__(self, pieces: Sequence[Piece], slowness: float) -> None:
        self._pieces = pieces
        self._slowness = slowness
        self._done = [0.0] * len(pieces)
        self._is_overdue = False
        #: Seconds of each piece.
        self.spent = [0.0] * len(pieces)

    def enter(self, time_s: float, took_s: float) -> None:
        """The run has come to this simulated time, in ``took_s`` since the last entry."""
        done = [piece.done(time_s) for piece in self._pieces]
        known = [after - before for before, after in zip(self._done, done, strict=True)]
        self._done = done
        own_s = min(took_s, known[0] * self._slowness) if any(done[1:]) else took_s
        self.spent[0] += own_s
        self._is_overdue = not any(known[1:]) and took_s > _BUSY_FACTOR * own_s
        weights = known[1:] if any(known[1:]) else done[1:]
        whole = sum(weights) or 1.0
        for place, weight in enumerate(weights, 1):
            self.spent[place] += (took_s - own_s) * weight / whole

    def left_s(self) -> float:
        """Seconds for the rest of the run: each piece at its own pace so far, or all at the common pace if that is less.

        Either errs upwards, by work that is done only once and by time that is entered for the wrong piece.
        """
        own_s = known_s = 0.0
        for piece, spent_s, done_s in zip(self._pieces, self.spent, self._done, strict=True):
            if done_s < piece.cost_s:
                expected_s = _EXPECTED_RATIO * piece.cost_s
                own_s += (piece.cost_s - done_s) * (spent_s + expected_s * self._slowness) / (done_s + expected_s)
                known_s += piece.cost_s - done_s
        left_s = min(own_s, known_s * sum(self.spent) / sum(self._done)) if any(self._done) else own_s
        return max(left_s, _BUSY_RATIO * sum(self.spent)) if self._is_overdue and known_s else left_s


def measured_costs(pieces: Sequence[Piece], pilot: Pilot, slowness: float) -> list[float | None]:
    """The processor seconds of each piece in the whole run; None for a piece that the pilot run has not reached.

    The first piece is that of the samples. ``slowness`` is the pace that is expected without a measurement.
    """
    reached_s, spent_s = pilot.looks[-1]
    account = Account(pieces, slowness)
    for sooner, later in pairwise(pilot.looks):
        account.enter(later[0], later[1] - sooner[1])
    spent = account.spent
    if pilot.is_whole:
        return list(spent)
    late = [look for look, following in pairwise(pilot.looks) if following[1] > (1 - OF_LATE) * spent_s]
    steps = sorted(pairwise([*late, pilot.looks[-1]]), key=lambda step: step[1][1] - step[0][1])
    # The longest is left out: the plans for all that a fault has lost are made once.
    steps = steps[:-1] or steps
    took_s = sum(later[1] - sooner[1] for sooner, later in steps)
    known = [sum(piece.done(later[0]) - piece.done(sooner[0]) for sooner, later in steps) for piece in pieces]
    if any(known[1:]):
        pace = max(took_s - known[0] * slowness, took_s / 2) / sum(known[1:])
    else:
        pace = took_s / max(known[0], 1e-9)
    seen_s = next(time_s for time_s, look_s in pilot.looks if look_s >= (1 - _TOO_LATE_RATIO) * spent_s)
    begun = [place for place, piece in enumerate(pieces) if place and piece.begin_s < seen_s and piece.cost_s]
    # Without other pieces, the samples stand for all that the platform does by itself.
    paces = [slowness if begun else pace, *(_trusted(pace, piece, reached_s, slowness) for piece in pieces[1:])]
    rest = [(piece.cost_s - piece.done(reached_s)) * each for piece, each in zip(pieces, paces, strict=True)]
    if begun:
        to_the_end_s = took_s / sum(later[0] - sooner[0] for sooner, later in steps) * (pieces[0].end_s - reached_s)
        missing_s = min(_OVERDUE_RATIO * spent_s, to_the_end_s) - sum(rest[place] for place in begun)
        rest[max(begun, key=spent.__getitem__)] += max(0.0, missing_s)
    return [
        None if place and piece.begin_s >= seen_s else spent[place] + rest[place] for place, piece in enumerate(pieces)
    ]


def _trusted(pace: float, piece: Piece, reached_s: float, slowness: float) -> float:
    """The pace of the rest of a piece: the measured one, and nearer to the expected one while it has not settled."""
    ran_s = max(reached_s - piece.begin_s, 1e-9)
    return float(slowness * (pace / slowness) ** (ran_s / (ran_s + piece.settle_s)))
