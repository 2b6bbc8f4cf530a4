"""Places and surveys the dataset of a batched run, and keeps the result for later runs that start from the same.

Those are the runs of a scenario with ``pangu.share_layout``, and the runs with one number of a study's points that differ
only in what happens later, such as their faults. Keeping only saves time: a run gives the same result without it.
"""

from __future__ import annotations

import json
from copy import deepcopy
from dataclasses import dataclass, replace
from hashlib import sha256

from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import Fact, Simulation
from feitian_sim.pangu.batched.table.full_layout import FullLayout
from feitian_sim.pangu.batched.table.layout import Layout, laid_out, surveyed
from feitian_sim.pangu.config import PanguConfig
from feitian_sim.pangu.facts import BurstSurveyed
from feitian_sim.pangu.placement.policy import PlacementPolicy
from feitian_sim.pangu.rebalance import Rebalancer
from feitian_sim.pangu.survey.bundles import bundle_files, count_bundled
from feitian_sim.scenario.load import Loaded

#: The policies that take part in placing the dataset.
_POLICY_KEYS = ("pangu.placement", "pangu.rebalance", "pangu.redundancy")


@dataclass(frozen=True, slots=True)
class _Placed:
    """A layout that no run has changed, the row weight that was asked for, and the facts of its survey."""

    layout: Layout
    weight: int
    survey: tuple[Fact, ...]


#: By layout key and the machines that are up. At most one entry, since a layout can take gigabytes.
_kept: dict[tuple[str, tuple[bool, ...]], _Placed] = {}


def compute_layout_key(loaded: Loaded, run: int) -> str:
    """Return a hash of all that decides the layout and survey of a run; empty if these are never kept.

    Only a run with a survey or ``pangu.share_layout`` has memory for a second table. Placing may change the state of a
    user's class, which each run loads afresh.
    """
    scenario = loaded.scenario
    if scenario.pangu is None or not scenario.is_batched or not (scenario.pangu.survey or scenario.shares_layout):
        return ""
    if any(part.key in _POLICY_KEYS for part in loaded.policies):
        return ""
    sections = scenario.model_dump(mode="json", include={"seed", "cluster"})
    # By itself, because a nested ``exclude`` does not reach into a subsystem's section.
    sections["pangu"] = scenario.pangu.model_dump(mode="json", exclude={"request_budget", "max_pieces"})
    inputs = [sections, sorted(loaded.inputs.items()), 0 if scenario.shares_layout else run]
    return sha256(json.dumps(inputs).encode()).hexdigest()


def release_layout() -> None:
    """Free the layout that this process has kept, if any."""
    _kept.clear()


def place_dataset(
    loaded: Loaded, datacenter: DataCenter, policy: PlacementPolicy, rebalancer: Rebalancer, weight: int
) -> tuple[Layout, tuple[Fact, ...]]:
    """Return a layout with rows of ``weight`` for the run of ``datacenter``, and the facts of a survey of every chunk.

    Raises ScenarioError if the dataset cannot be placed.
    """
    scenario = loaded.scenario
    assert scenario.pangu is not None
    run = datacenter.sim.run_number
    layout_key = compute_layout_key(loaded, run) if loaded.reuses_layout or scenario.shares_layout else ""
    key = layout_key, tuple(machine.up for machine in datacenter.machines)
    placed = _kept.get(key)
    release_layout()
    if placed is None or placed.weight != weight:
        streams = Simulation(scenario.seed, 0 if scenario.shares_layout else run)
        placed = _place(streams, datacenter, policy, rebalancer, scenario.pangu, weight, earlier=placed)
    if layout_key and (loaded.reuses_layout or run + 1 < scenario.runs):
        _kept[key] = placed
        return placed.layout.copy(), placed.survey
    return placed.layout, placed.survey


def _scale_losses(survey: tuple[Fact, ...], chunks_per_bundle: float) -> tuple[Fact, ...]:
    return tuple(
        replace(fact, expected_chunks=fact.expected_chunks * chunks_per_bundle)
        if isinstance(fact, BurstSurveyed)
        else fact
        for fact in survey
    )


def _place(
    streams: Simulation,
    datacenter: DataCenter,
    policy: PlacementPolicy,
    rebalancer: Rebalancer,
    config: PanguConfig,
    weight: int,
    *,
    earlier: _Placed | None,
) -> _Placed:
    """Place and survey the dataset. ``earlier``: the result for another weight, which has the same survey."""
    if weight == 1 or config.survey is None:
        layout = laid_out(streams, datacenter, policy, config, weight)
        return _Placed(layout, weight, surveyed(streams, layout, datacenter.config, config, rebalancer))
    bundled = bundle_files(config, has_fixed_groups=policy.has_fixed_groups)
    if earlier is None or (earlier.weight == 1 and bundled is not config):
        own_streams = Simulation(streams.seed, streams.run_number)
        earlier = _place(own_streams, datacenter, deepcopy(policy), rebalancer, bundled, weight=1, earlier=None)
        earlier = replace(earlier, survey=_scale_losses(earlier.survey, count_bundled(config, bundled)))
    if bundled is not config:
        # Bundles are a sample too, so the rows count the losses of the run.
        return _Placed(laid_out(streams, datacenter, policy, config, weight), weight, earlier.survey)
    full = earlier.layout.full or FullLayout(disks=earlier.layout.disks, lengths=earlier.layout.lengths)
    layout = laid_out(streams, datacenter, policy, config, weight)
    return _Placed(replace(layout, full=full), weight, earlier.survey)
