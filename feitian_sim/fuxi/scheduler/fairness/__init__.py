"""Fairness policies, one per file, and the registry of the built-in policies.

A custom policy is a subclass of :class:`FairnessPolicy`, named in the scenario as ``file.py:Class``.
"""

from collections.abc import Mapping

from feitian_sim.fuxi.progress import JobProgress, TaskProgress
from feitian_sim.fuxi.scheduler.fairness.asset import AssetFairness
from feitian_sim.fuxi.scheduler.fairness.critical_path import CriticalPathFairness
from feitian_sim.fuxi.scheduler.fairness.drf import DrfFairness
from feitian_sim.fuxi.scheduler.fairness.fifo import FifoFairness
from feitian_sim.fuxi.scheduler.fairness.max_min import MaxMinFairness
from feitian_sim.fuxi.scheduler.fairness.policy import Among, FairnessPolicy, Party
from feitian_sim.fuxi.scheduler.fairness.quota_share import QuotaShareFairness
from feitian_sim.fuxi.scheduler.fairness.shortest_work import ShortestWorkFairness

__all__ = ["FAIRNESS", "Among", "FairnessPolicy", "JobProgress", "Party", "TaskProgress"]

FAIRNESS: Mapping[str, type[FairnessPolicy]] = frozendict(
    {
        "fifo": FifoFairness,
        "drf": DrfFairness,
        "max-min": MaxMinFairness,
        "asset": AssetFairness,
        "quota-share": QuotaShareFairness,
        "shortest-work": ShortestWorkFairness,
        "critical-path": CriticalPathFairness,
    }
)
