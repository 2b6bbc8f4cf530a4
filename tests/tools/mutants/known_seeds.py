"""Hunts that start with the seed that has found a bug before."""

from __future__ import annotations

import json
from collections.abc import Collection
from pathlib import Path

from tests.tools.mutants.mutant import Hunted, Mutant, hunted

#: The first seed that found each bug, where it was not 0. It is tried first, and the others only if it finds nothing: an
#: entry that has gone out of date costs time and nothing else.
KNOWN_SEEDS = {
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
    "OWN-452": 1, "OWN-573": 1, "OWN-539": 5, "RT-01": 7, "FX-60": 2, "OD-07": 1, "OD-01": 10,
}  # fmt: skip
#: By check, profile and seed: the settings with which that seed found its bugs. They keep a known trial the same when
#: the checks draw further options. A seed without an entry has the settings that it draws.
_KNOWN_SETTINGS = json.loads(Path(__file__).with_name("known_settings.json").read_text(encoding="utf-8"))


def run_known_trial(mutant: Mutant, without: Collection[str] = ()) -> Hunted:
    """Run the trial that has found the bug before; ``without``: invariants that are switched off."""
    seed = KNOWN_SEEDS.get(mutant.id, 0)
    known = _KNOWN_SETTINGS.get(f"{mutant.scenario} {mutant.profile} {seed}")
    return hunted(mutant, seed, 1, without, settings=None if known is None else tuple(known.items()))


def hunt_from_known_seed(mutant: Mutant, max_seeds: int) -> Hunted:
    """Try the bug's known trial, and the first ``max_seeds`` if no expected invariant finds it there."""
    hunt = run_known_trial(mutant)
    if hunt.caught and hunt.finding.invariant in mutant.expected:
        return hunt
    return hunted(mutant, 0, max_seeds)
