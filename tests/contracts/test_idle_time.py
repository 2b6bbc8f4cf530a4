"""For every kind of load: the time after its planned end changes no rate and no utilisation."""

from pathlib import Path

import pytest

from feitian_sim.scenario import build
from feitian_sim.scenario.load_kinds import KINDS
from tests.contracts.test_sensitivity import MATRIX, load_row
from tests.tools.accuracy.metamorphic import find_diluted

#: Their instances keep running, or they take no time.
ENDLESS = ("ecs-instances", "ecs-trace", "maintenance", "instance-packing")
QUICK = ("read", "flows", "requests", "rpc", "lock")
BATCHED = [
    pytest.param(kind, ["pangu.model=batched", end], id=f"batched-{kind}")
    for kind, end in (("read", "load[0].limit=5"), ("write", "load[0].stop=1500ms"))
]
EXPLICIT = [
    pytest.param(kind.name, [], id=kind.name, marks=[pytest.mark.slow] * (kind.name not in QUICK))
    for kind in KINDS
    if kind.name not in ENDLESS
]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "settings"), [*EXPLICIT, *BATCHED])
def test_a_longer_run_has_the_same_rates_and_bottleneck(kind: str, settings: list[str], tmp_path: Path):
    row = MATRIX[kind]
    (load,) = load_row(row, [], tmp_path).scenario.load
    if not settings and getattr(load, "stop", 0) is None and not getattr(load, "limit", None):
        settings = [f"load[0].stop={row.end - 1}s"]
    runs = (build(load_row(row, [*settings, f"duration={row.end + more}s"], tmp_path)).run() for more in (2, 6))
    assert dict(find_diluted(*runs)) == {}


@pytest.mark.parametrize("mix", ["{append: 1}", "{write: 1}", "{append: 1, read: 1}"])
def test_the_set_up_of_a_load_does_not_dilute_its_rate(mix: str, tmp_path: Path):
    """One client that thinks for 100 ms between requests follows the interactive response time law."""
    result = build(
        load_row(
            MATRIX["online"],
            ["load[0].mix={_replace: true}", f"load[0].mix={mix}", "load[0].file_size=64KiB", "duration=8s"],
            tmp_path,
        )
    ).run()
    operations = result.tables.select_after_warmup("pangu.operation", load="online")
    latency_s = (operations["time_s"] - operations["start_s"]).mean()
    assert result.metrics["pangu.goodput_per_s"] == pytest.approx(1 / (0.1 + latency_s), rel=0.05)
