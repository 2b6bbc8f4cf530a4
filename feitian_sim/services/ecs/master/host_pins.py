"""Keeps a machine a host while instances are pinned to it, by pinning its workers in Fuxi."""

import math
from collections import Counter
from collections.abc import Iterable, Mapping

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.fuxi.service.pins import Pins
from feitian_sim.services.ecs.records import Instance

PINS_PATH = "/ecs/pinned-hosts"


def count_pins(instances: Iterable[Instance], worker: Mapping[str, int], oversubscription: float) -> Pins:
    """Return how many workers each machine needs for its pinned instances. ``worker``: the resources of one."""
    millicores: Counter[str] = Counter()
    memory_bytes: Counter[str] = Counter()
    for instance in instances:
        if instance.pinned_to:
            millicores[instance.pinned_to] += instance.cores * MILLICORES
            memory_bytes[instance.pinned_to] += instance.memory_bytes
    sold_millicores = worker["cpu"] * oversubscription
    return {
        machine: math.ceil(max(millicores[machine] / sold_millicores, memory_bytes[machine] / worker["memory"]))
        for machine in millicores
    }
