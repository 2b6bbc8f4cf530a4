"""A few fixed cases of ``make bottlenecks``."""

from __future__ import annotations

from random import Random

import pytest

from feitian_sim.experiments.bottleneck import Bottleneck
from tests.tools.bottlenecks import verdict
from tests.tools.bottlenecks.families import FAMILIES
from tests.tools.bottlenecks.planting import Planted, narrow_knob

pytestmark = pytest.mark.slow


def plant_key(name: str, key: str) -> Planted:
    family = FAMILIES[name]
    knob = next(knob for knob in family.knobs if knob.key == key)
    planted = narrow_knob(family, {"name": name} | family.draw(Random(1)), knob)
    assert planted is not None
    return planted


@pytest.mark.parametrize(
    ("family", "key"),
    [
        ("calls", "kuafu.window"),
        ("nuwa-writes", "cluster.machine.disk.sync_latency"),
        ("batched-writes", "cluster.machine.disk.seek"),
        ("batched-jobs", "cluster.machine.memory"),
        ("batched-jobs", "fuxi.resources.virtual.slots"),
        ("batched-jobs", "load[0].jobs[0].tasks.work.workers"),
        ("cached-reads", "pangu.page_cache"),
        ("shuffle", "fuxi.jobs.shuffle.fetches"),
        ("hosts", "cluster.machine.cores"),
        ("pages", "ace.applications[0].pages.home.steps[0].time"),
    ],
)
def test_the_planted_key_is_named_and_following_it_helps(family: str, key: str) -> None:
    outcome = verdict.evaluate(plant_key(family, key))
    assert outcome.is_named, outcome.text
    assert not outcome.is_worse
    assert (outcome.gains[key] or 0) > 1.3


def test_advice_in_the_wrong_direction_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    key = "fuxi.tubo.process_start"
    monkeypatch.setattr(verdict, "find_limit", lambda *_: Bottleneck("start", 1, key, direction="raise"))
    outcome = verdict.evaluate(plant_key("batched-jobs", key))
    assert not outcome.is_named
    assert outcome.is_worse


def test_advice_that_gains_nothing_is_listed() -> None:
    outcome = verdict.Outcome("", is_named=True, gains={"good": 1.5, "useless": 1.01, "harmful": 0.5, "unset": None})
    assert outcome.useless_keys == ["useless"]
