"""Rollout plans against their specification, on random platforms and releases."""

from collections import Counter
from itertools import permutations
from random import Random

import pytest

from feitian_sim.dayu.config import PackageConfig, StrategyConfig
from feitian_sim.dayu.plan import PlanRejected, Role, plan_role_batches, plan_rollout

pytestmark = pytest.mark.slow

MODULES = ("nuwa", "pangu", "fuxi")
VERSIONS = ("1.0", "1.1", "1.2")


def meets_needs(packages: list[PackageConfig], running: dict[str, str]) -> bool:
    return all(
        running[module] >= version
        for package in packages
        if running[package.module] == package.version
        for module, version in package.needs.items()
    )


def is_safe(order, packages: list[PackageConfig], installed: dict[str, str], wanted: dict[str, str]) -> bool:
    """Whether every running release has what it needs after each step."""
    states = (installed | {module: wanted[module] for module in order[: step + 1]} for step in range(len(order)))
    return all(meets_needs(packages, state) for state in states)


def test_modules_change_in_a_safe_order_and_are_rejected_only_if_there_is_none():
    roles = [Role(f"{module}.server", ("r0/m0",), is_group=False) for module in MODULES]
    strategy = StrategyConfig()
    outcomes = Counter()
    for seed in range(2000):
        draw = Random(seed)
        layers = draw.sample(MODULES, len(MODULES))
        packages = [
            PackageConfig(
                module=module,
                version=version,
                needs={lower: draw.choice(VERSIONS) for lower in layers[:layer] if draw.random() < 0.5},
            )
            for layer, module in enumerate(layers)
            for version in VERSIONS
        ]
        installed = {module: draw.choice(VERSIONS) for module in MODULES}
        wanted = {module: draw.choice(VERSIONS) for module in draw.sample(MODULES, draw.randint(1, 3))}
        if not meets_needs(packages, installed):
            continue
        safe = [order for order in permutations(wanted) if is_safe(order, packages, installed, wanted)]
        try:
            batches = plan_rollout(wanted, installed, roles, packages, strategy)
        except PlanRejected:
            assert not safe, seed
        else:
            order = tuple(batch.role.removesuffix(".server") for batch in batches if batch.role.endswith(".server"))
            assert order in safe, seed
        outcomes[bool(safe)] += 1
    assert min(outcomes[True], outcomes[False]) > 100


def test_batches_cover_each_machine_once_within_the_limits_and_none_is_unnecessary():
    for seed in range(2000):
        draw = Random(seed)
        racks = draw.randint(1, 3)
        count = draw.choice((draw.randint(1, 30), 50, 100))
        machines = tuple(f"r{draw.randrange(racks)}/m{number}" for number in range(count))
        busy = set(draw.sample(machines, draw.randint(0, count)))
        percent = draw.randint(1, 100)
        strategy = StrategyConfig(batch=percent / 100, canary=draw.randint(0, 3))
        batches = list(plan_role_batches(Role("pangu.chunkserver", machines, is_group=False), "1.1", strategy, busy))

        assert sorted(machine for batch in batches for machine in batch.machines) == sorted(machines), seed
        if strategy.canary:
            canary = batches.pop(0)
            assert (canary.is_canary, canary.count) == (True, min(strategy.canary, count)), seed
            assert len(set(canary.machines) - busy) == min(canary.count, count - len(busy)), seed
        limit = max(1, count * percent // 100)
        partial_batches = Counter()
        for batch in batches:
            (rack,) = {machine.split("/")[0] for machine in batch.machines}
            assert batch.count == len(batch.machines) <= limit, seed
            partial_batches[rack] += batch.count < limit
        assert max(partial_batches.values(), default=0) <= 1, seed
