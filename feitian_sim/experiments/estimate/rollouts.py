"""Rollouts: the work of the upgrades that a scenario orders of Dayu, for estimates and time left."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil, log2
from typing import Any

from feitian_sim.kernel import SECOND

# Processor seconds as in :mod:`.estimate_pieces`: of a piece that a machine fetches, and of a module that it installs.
_PER_PIECE_S = 0.7e-3
_PER_INSTALLED_S = 10e-3
#: Simulated seconds in which bare machines get their software.
_DEPLOYING_S = 45.0


def foreseen_rollouts(scenario: Any) -> Iterator[tuple[str, float, float, float, float, float, float]]:
    """The deployment, and the packages and restarts of each upgrade, as the fields of :class:`.estimate_pieces.Piece`.

    An upgrade is taken to last until it is stopped or the run ends, with an equal time for each of its modules.
    """
    dayu = scenario.configured().get("dayu")
    if dayu is None:
        return
    machines, duration_s = scenario.cluster.server_count, scenario.duration / SECOND
    if dayu.bare:
        installed = machines * len(scenario.configured())
        yield "deployment", 0.0, min(_DEPLOYING_S, duration_s), installed, installed * _PER_INSTALLED_S, 0.0, 0.0
    piece_s = dayu.spread.piece * 8 / min(kind.machine.nic for kind in scenario.cluster.kinds)
    # The shortest broadcast: the machines that have a piece double in each round.
    doubling_s = log2(machines) * piece_s
    for order in dayu.orders:
        if order.kind != "upgrade" or order.at >= scenario.duration:
            continue
        stops = [one.at / SECOND for one in dayu.orders if one.kind == "stop" and one.at > order.at]
        sizes = [one.size for one in dayu.releases if order.versions.get(one.module) == one.version]
        each_s = (min([duration_s, *stops]) - order.at / SECOND) / max(1, len(sizes))
        for number, size_bytes in enumerate(sizes):
            begin_s, pieces = order.at / SECOND + number * each_s, ceil(size_bytes / dayu.spread.piece)
            spread_s, fetched = min(duration_s, begin_s + doubling_s + pieces * piece_s), machines * pieces
            yield "packages of rollouts", begin_s, spread_s, fetched, fetched * _PER_PIECE_S, doubling_s, doubling_s
            if begin_s + each_s > spread_s:
                yield "restarts of rollouts", spread_s, begin_s + each_s, machines, machines * _PER_INSTALLED_S, 0.0, 0.0
