"""The passes over all flows: numpy's form gives what the loop gives."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

import numpy as np
import pytest

from feitian_sim.hardware.flow_arrays import FINISH_NS, NEVER, NONE
from feitian_sim.hardware.flow_passes import LOOPS, clear_links, close_up
from feitian_sim.hardware.flow_slots import Slots


@pytest.mark.parametrize(("plain", "loop"), LOOPS)
def test_both_forms_of_a_pass_give_the_same(plain: Any, loop: Any) -> None:
    draws, slots = np.random.default_rng(1), Slots()
    order = draws.permutation([slots.take((0, 1), 1e9, 1.0, 1e6, 0) for _ in range(100)])
    net = slots.net(np.ones(5))
    net.flow_ints[FINISH_NS, order] = draws.choice([7, 9, NEVER], len(order))
    net.link_ints[:], net.most[:] = 3, 2.0
    if plain is close_up:
        order[::7] = NONE
    given = (net,) if plain is clear_links else (net, order)
    others = deepcopy(given)
    assert plain(*given) == loop(*others)
    np.testing.assert_equal(given, others)
