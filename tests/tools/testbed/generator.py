"""Draws pairs of experiments on storage, which differ in one choice of a planner."""

from __future__ import annotations

import math
import random
import statistics
from collections.abc import Sequence
from dataclasses import replace

from tests.tools.testbed.experiment import LARGE_WEIGHT, Experiment

#: The fields in which a pair may differ.
CHOICES = {
    "ceph": ("failure_domain", "groups", "redundancy", "throttle", "servers"),
    "hdfs": ("redundancy", "throttle", "servers"),
}
#: The return of a DataNode just ends the repair, at a time that is an input. So it is not drawn.
EVENTS = {
    "ceph": ("crash", "kill", "join", "drain", "return", "second-failure"),
    "hdfs": ("crash", "kill", "drain", "second-failure"),
}
_LOADS = ("none", "open read", "open write", "closed")
#: The intended geometric mean of the repair times of a pair.
_REPAIR_S = 120
_DURATION_S = 720
#: With hard disks, links do not limit.
_FAST_LINK_MBIT = 1000
#: About how many small objects an emulated hard disk writes in a second. It reads three times as many.
_DISK_WRITES_PER_S = 20


def draw_pair(system: str, seed: int, number: int) -> tuple[Experiment, Experiment]:
    """Draw a pair. Choices, events and loads take turns in a drawn order. Every second pair of Ceph has hard disks."""

    def take_turn(options: Sequence[str]) -> str:
        return random.Random(f"{system} {seed} {options}").sample(options, len(options))[number % len(options)]

    rng = random.Random(f"{system} {seed} {number}")
    choice = take_turn(CHOICES[system])
    event = take_turn(EVENTS[system])
    first = _draw_cluster(rng, system, choice, has_hard_disks=system == "ceph" and number % 2 == 1)
    # A server that returns has something to catch up with only after writes.
    first = _draw_load(rng, replace(first, event=event), "open write" if event == "return" else take_turn(_LOADS))
    second = _vary(rng, first, choice)
    objects = math.ceil(statistics.geometric_mean(map(_estimate_objects, (first, second))))
    return replace(first, objects=objects), replace(second, objects=objects)


def _draw_cluster(rng: random.Random, system: str, choice: str, *, has_hard_disks: bool) -> Experiment:
    has_racks = choice == "failure_domain" or (choice != "servers" and not has_hard_disks and rng.random() < 0.4)
    link_mbit = _FAST_LINK_MBIT if has_hard_disks else rng.choice([5, 8, 10])
    return Experiment(
        system=system,
        servers=6 if has_racks or choice == "redundancy" else 5 if choice == "servers" else rng.choice([5, 6]),
        large_servers=rng.choice([0, 0, 2]) if system == "ceph" else 0,
        racks=3 if has_racks else 1,
        uplink_mbit=round(link_mbit * rng.choice([0.6, 1.0])),
        disk="hdd" if has_hard_disks else "memory",
        groups=32 if choice == "groups" else rng.choice([32, 64]),
        object_kib=rng.choice([128, 256, 384] if has_hard_disks else [256, 384] if has_racks else [512, 768, 1024]),
        link_mbit=link_mbit,
        throttle=1 if choice == "throttle" else rng.choice([1, 1, 2] if system == "ceph" else [1, 2, 4]),
        duration_s=_DURATION_S,
    )


def _draw_load(rng: random.Random, experiment: Experiment, kind: str) -> Experiment:
    """Add one of :data:`_LOADS`. Disks get only open loads: backfill on a saturated disk is a known gap."""
    if kind == "none":
        return experiment
    load = rng.choice(["read", "write"]) if kind == "closed" else kind.removeprefix("open ")
    if experiment.disk == "hdd":
        server_per_s: float = _DISK_WRITES_PER_S
        utilization = rng.uniform(0.06, 0.12)
    elif kind == "closed":
        return replace(experiment, load=load)
    else:
        server_per_s = _compute_link_objects_per_s(experiment)
        utilization = rng.uniform(0.15, 0.3)
    capacity_per_s = server_per_s * (experiment.servers - 1) / (1 if load == "read" else experiment.width)
    return replace(experiment, load=load, rate_per_s=round(utilization * capacity_per_s, 2))


def _vary(rng: random.Random, experiment: Experiment, choice: str) -> Experiment:
    match choice:
        case "failure_domain":
            return replace(experiment, failure_domain="rack")
        case "groups":
            return replace(experiment, groups=4 * experiment.groups)
        case "throttle":
            return replace(experiment, throttle=rng.choice([3, 4]))
        case "servers":
            return replace(experiment, servers=experiment.servers + rng.choice([2, 3]))
    if experiment.system == "ceph":
        return replace(experiment, redundancy="rs-2-2")
    return replace(experiment, redundancy="replicas-4" if experiment.event == "second-failure" else "replicas-2")


def _compute_link_objects_per_s(experiment: Experiment) -> float:
    """Return the objects that a server's link, or its share of the uplink, carries in a second."""
    mbit: float = experiment.link_mbit
    if experiment.racks > 1:
        mbit = min(mbit, experiment.uplink_mbit * experiment.racks / experiment.servers)
    return mbit * 125_000 / experiment.object_bytes


def _estimate_objects(experiment: Experiment) -> float:
    """Return the objects with which the repair takes about :data:`_REPAIR_S`. No prediction rests on this estimate."""
    server_per_s = _compute_link_objects_per_s(experiment)
    if experiment.system == "hdfs":
        # The NameNode starts two copies for each live DataNode in 3 s, and a DataNode one for each stream.
        server_per_s = min(0.7 * server_per_s, min(2, experiment.throttle) / 3)
    elif experiment.disk == "hdd":
        server_per_s = 2.0 if experiment.throttle == 1 else 3.0
    else:
        server_per_s *= 0.35 if experiment.throttle == 1 else 0.5
    if experiment.load != "none":
        server_per_s *= 0.8 if experiment.rate_per_s else 0.6
    copies = _REPAIR_S * server_per_s * (2.5 if experiment.event == "join" else experiment.servers - 1)
    weight = (LARGE_WEIGHT if experiment.large_servers else 1) + (experiment.event == "second-failure")
    total_weight = experiment.servers + (LARGE_WEIGHT - 1) * experiment.large_servers
    return copies * total_weight / (weight * experiment.width)
