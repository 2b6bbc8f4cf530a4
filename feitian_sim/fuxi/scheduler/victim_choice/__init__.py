"""The built-in preemption policies, one per file, and their registry.

A scenario loads a custom policy as ``file.py:Class``, a subclass of :class:`PreemptionPolicy`.
"""

from collections.abc import Mapping

from feitian_sim.fuxi.scheduler.victim_choice.largest import LargestFirst
from feitian_sim.fuxi.scheduler.victim_choice.latest import LatestFirst
from feitian_sim.fuxi.scheduler.victim_choice.policy import PreemptionPolicy, Victim
from feitian_sim.fuxi.scheduler.victim_choice.smallest import SmallestFirst

__all__ = ["PREEMPTION", "PreemptionPolicy", "Victim"]

PREEMPTION: Mapping[str, type[PreemptionPolicy]] = frozendict(
    {"latest": LatestFirst, "largest": LargestFirst, "smallest": SmallestFirst}
)
