"""Error messages for a scenario that is given as a dict."""

from typing import Any

import pytest

import feitian_sim


@pytest.mark.parametrize(
    ("wrong", "start"),
    [
        ({"duration": 90}, "<dict> duration: a time needs a unit"),
        ({"cluster": {"racks": True, "machines_per_rack": 2}}, "<dict> cluster.racks: must be a number"),
        ({"faults": [{"kind": "nonsense"}]}, "<dict> faults[0].kind: there is no kind 'nonsense'"),
        ({"nonsense": 1}, "<dict> nonsense: unknown key 'nonsense'"),
    ],
)
def test_the_key_is_not_repeated_after_the_position(wrong: dict[str, Any], start: str) -> None:
    scenario = {"name": "small", "duration": "1s", "cluster": {"racks": 2, "machines_per_rack": 2}}
    with pytest.raises(feitian_sim.ScenarioError) as caught:
        feitian_sim.run({**scenario, **wrong})
    assert str(caught.value).startswith(start)
