"""The table of the families of planted bottlenecks."""

from collections.abc import Sequence
from random import Random

from tests.tools.bottlenecks import copy_families, load_families
from tests.tools.bottlenecks.planting import Planted, plant

_QUIET = (*copy_families.FAMILIES, *load_families.FAMILIES)
_BUSY = copy_families.BUSY_FAMILIES
FAMILIES = {family.name: family for family in (*_QUIET, *_BUSY)}


def draw_planted(seed: int, number: int, names: Sequence[str] = ()) -> Planted:
    """Return case ``number``. The families in ``names`` take turns; by default all, with a third beside heavy traffic."""
    turn, position = divmod(number, 3)
    if names:
        family = FAMILIES[names[number % len(names)]]
    elif position == 2:
        family = _BUSY[turn % len(_BUSY)]
    else:
        family = _QUIET[(2 * turn + position) % len(_QUIET)]
    return plant(family, Random(f"{seed}/{number}"))
