"""Hunts that start with the seed that has found a bug before."""

import json
from collections.abc import Collection
from pathlib import Path

from tests.tools.mutants.mutant import Hunted, Mutant, hunted

#: The first seed that found each bug, where it was not 0. It is tried first, and the others only if it finds nothing: an
#: entry that has gone out of date costs time and nothing else.
KNOWN_SEEDS = {
    "NW-03": 5, "NW-13": 1, "NW-15": 15, "NW-17": 2, "NW-18": 5, "NW-19": 1, "NW-27": 5, "OWN-09": 3, "OWN-12": 34,
    "OWN-13": 3, "OWN-14": 33, "OWN-15": 3, "OWN-16": 41, "OWN-66": 3, "OWN-67": 3, "OWN-68": 2,
    "OWN-69": 3, "ZG-03": 2, "OWN-30": 1, "OWN-81": 8, "OWN-86": 3, "OWN-87": 32, "OWN-89": 1, "OWN-91": 2,
    "OWN-120": 1, "OWN-121": 1, "OWN-125": 1, "FX-01": 1, "FX-10": 7, "FX-14": 12, "OWN-138": 1, "OWN-142": 1,
    "EC-40": 15, "OWN-28": 1, "OWN-36": 1, "OWN-92": 1, "OWN-143": 32, "OWN-224": 8, "OWN-227": 4, "OWN-213": 16,
    "DY-01": 3, "OWN-265": 4, "OWN-268": 3, "OWN-270": 3, "OWN-271": 6, "OWN-272": 2, "OWN-273": 1, "AC-02": 2,
    "AC-05": 2, "OD-03": 6, "RD-03": 7, "OWN-353": 2, "OWN-305": 4, "OWN-320": 2, "OWN-321": 7, "OWN-280": 2,
    "OWN-281": 2, "OWN-283": 13, "OWN-410": 4, "NW-10": 1, "OWN-361": 4, "OWN-362": 4, "PB-02": 2, "PB-03": 2,
    "PB-06": 1, "PB-08": 1, "PB-29": 4, "CAP-01": 2, "CAP-02": 2, "OD-02": 1, "OWN-253": 2, "OWN-572": 5, "OWN-535": 2,
    "OWN-537": 1, "OWN-538": 5, "EC-20": 2, "NW-45": 8, "RD-20": 1, "RD-22": 1, "FX-31": 1, "FX-33": 1, "FX-40": 1, "FX-44": 1,
    "FX-47": 19, "OWN-151": 4, "FX-42": 1, "FX-43": 1, "FX-02": 1, "OWN-135": 1, "OWN-140": 1, "PB-14": 1, "OWN-220": 1,
    "OWN-80": 1, "OWN-83": 1, "OWN-85": 1, "OWN-90": 1, "OWN-95": 5, "OWN-96": 2, "PB-11": 16, "OWN-207": 1, "PG-06": 4,
    "OWN-31": 1, "OWN-347": 1, "OWN-349": 1, "OWN-350": 1, "OWN-352": 1, "OWN-17": 1, "OWN-930": 1, "OWN-450": 1,
    "OWN-451": 1, "OWN-452": 1, "OWN-573": 2, "OWN-539": 5, "RT-01": 7, "FX-60": 2, "OD-07": 1, "OD-01": 8,
    "OWN-337": 2, "OWN-338": 1, "PB-20": 3, "PB-23": 6, "FX-45": 1, "FX-04": 7, "OWN-130": 18, "OWN-134": 5, "OWN-141": 8,
    "OWN-152": 1, "PB-16": 3, "OWN-163": 3, "OWN-41": 7, "OWN-27": 4, "OWN-10": 1, "OWN-20": 5, "OWN-22": 1,
    "OWN-222": 2, "OWN-226": 2, "PG-10": 1, "PG-12": 1, "OWN-93": 6, "OWN-203": 3, "OWN-33": 6, "OWN-217": 3,
    "OWN-348": 1, "OWN-219": 7, "OWN-355": 5, "NW-01": 7, "OWN-04": 4, "OWN-05": 3, "OWN-300": 1, "OWN-364": 5,
    "OWN-307": 1, "OWN-309": 1, "OWN-310": 2, "OWN-311": 5, "OWN-312": 4, "OWN-315": 2, "OWN-314": 6, "OWN-316": 5,
    "OWN-319": 2, "OWN-325": 1, "OWN-326": 2, "OWN-412": 3, "OWN-411": 3, "CAP-05": 5, "RD-01": 2, "RD-04": 3,
    "RD-09": 3, "PB-27": 2, "EC-07": 3, "EC-11": 4, "EC-12": 4, "AC-01": 2, "AC-03": 5, "AC-07": 1, "OD-04": 1,
    "OD-05": 1, "OWN-231": 1, "OWN-240": 6, "OWN-401": 1, "OWN-404": 1, "OWN-405": 2, "OWN-406": 1, "OWN-407": 1,
    "OWN-251": 1, "OWN-247": 6, "OWN-221": 8, "PB-10": 9, "NW-04": 11, "OWN-37": 11, "OWN-304": 9, "OWN-323": 11,
    "OWN-02": 13, "OWN-38": 14, "PB-05": 14, "CL-02": 14, "PB-01": 15, "OWN-01": 29, "NW-11": 19, "OWN-03": 19,
    "OWN-357": 12, "EC-08": 9, "OWN-204": 14, "OWN-354": 15, "OWN-359": 17, "OWN-225": 19, "RD-10": 13, "AC-04": 9,
    "OWN-161": 16, "PB-22": 18, "OWN-233": 13, "PG-01": 32, "OWN-164": 32, "NW-25": 13, "OWN-82": 109, "OWN-571": 96,
    "PB-15": 9, "RD-23": 1, "RD-24": 2,
    "OWN-264": 60, "NW-40": 222, "CL-01": 65, "OWN-570": 74, "PB-17": 79, "OWN-23": 12, "NW-21": 6, "PB-04": 60, "NW-08": 38,
    "NW-06": 77, "OWN-303": 13,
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
