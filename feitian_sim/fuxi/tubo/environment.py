"""The dependencies that all Tubos in a cluster share."""

from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.fuxi.appmaster.application import Kinds
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.resources import Vector
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kuafu import Identities, Kuafu
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.registration import ObservedLeader


@dataclass(frozen=True, slots=True)
class TuboContext:
    """The dependencies that all Tubos in a cluster share."""

    datacenter: DataCenter
    kuafu: Kuafu
    identities: Identities
    config: FuxiConfig
    kinds: Kinds
    capacity_of: Callable[[Machine], Vector]
    directory: Callable[[Machine], LeaderDirectory]
    nuwa: Callable[..., NuwaClient]
    #: Makes a client of Pangu that is part of a process: ``pangu(owner, machine, name, traffic_class)``.
    pangu: Callable[..., PanguClient] | None
    leader: ObservedLeader
