"""The table of the families of planted bottlenecks."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from tests.tools.bottlenecks import copy_families, load_families
from tests.tools.bottlenecks.planting import Planted, plant

FAMILIES = {family.name: family for family in (*load_families.FAMILIES, *copy_families.FAMILIES)}


def draw_planted(seed: int, number: int, names: Sequence[str] = ()) -> Planted:
    """Return case ``number`` of a campaign. The families in ``names``, by default all, take turns."""
    names = names or list(FAMILIES)
    return plant(FAMILIES[names[number % len(names)]], Random(f"{seed}/{number}"))
