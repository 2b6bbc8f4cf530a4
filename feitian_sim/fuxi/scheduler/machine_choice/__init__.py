"""The built-in machine choice policies, one per file, and their registry.

A scenario loads a custom policy as ``file.py:Class``, a subclass of :class:`MachineChoice`.
"""

from collections.abc import Mapping

from feitian_sim.fuxi.scheduler.machine_choice.pack import PackChoice
from feitian_sim.fuxi.scheduler.machine_choice.policy import Cluster, MachineChoice, ask_policy
from feitian_sim.fuxi.scheduler.machine_choice.random import RandomChoice
from feitian_sim.fuxi.scheduler.machine_choice.round_robin import RoundRobinChoice
from feitian_sim.fuxi.scheduler.machine_choice.spread import SpreadChoice
from feitian_sim.fuxi.scheduler.machine_choice.two_choices import TwoChoicesChoice

__all__ = ["MACHINE_CHOICES", "Cluster", "MachineChoice", "ask_policy"]

MACHINE_CHOICES: Mapping[str, type[MachineChoice]] = frozendict(
    {
        "spread": SpreadChoice,
        "pack": PackChoice,
        "round-robin": RoundRobinChoice,
        "random": RandomChoice,
        "two-choices": TwoChoicesChoice,
    }
)
