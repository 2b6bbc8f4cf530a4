"""A few fixed cases of ``make bottlenecks``."""

from dataclasses import replace
from random import Random

import pytest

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
        ("batched-committed-writes", "pangu.commit_seeks"),
        ("committed-repair", "pangu.commit_seeks"),
        ("batched-jobs", "cluster.machine.memory"),
        ("batched-jobs", "fuxi.resources.virtual.slots"),
        ("batched-jobs", "load[0].jobs[0].tasks.work.workers"),
        ("cached-reads", "pangu.page_cache"),
        ("shuffle", "fuxi.jobs.shuffle.fetches"),
        ("hosts", "cluster.machine.cores"),
        ("pages", "ace.applications[0].threads"),
    ],
)
def test_the_planted_key_is_shown(family: str, key: str) -> None:
    outcome = verdict.evaluate(plant_key(family, key))
    assert outcome.is_shown, outcome.text


def test_a_key_that_does_not_bind_is_not_shown() -> None:
    planted = plant_key("batched-jobs", "load[0].jobs[0].tasks.work.workers")
    assert not verdict.evaluate(replace(planted, knob=planted.knob._replace(key="cluster.machine.memory"))).is_shown
