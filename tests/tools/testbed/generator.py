"""Draws pairs of experiments on storage, which differ in one choice of a planner.

That choice is one of these: failure domain, groups, redundancy, throttle or servers. Drawn
pairs of Ceph have the shape of production: objects of 4 MiB, open reads of 64 KiB or open writes, hard disks, and links
of 10 Gbit/s. They have ``slowdown: 5``, so that the CPU time of the servers does not count. Drawn pairs of HDFS have
their data in memory, and slow links.
"""

import math
import random
import statistics
from collections.abc import Sequence
from dataclasses import replace

from tests.tools.testbed.disks import BYTES_PER_S, SEEK_S
from tests.tools.testbed.experiment import Experiment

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
_REPAIR_S = 180
_DURATION_S = 720
#: Ceph has the shape of production: the objects of RBD, small reads, hard disks, and links that do not limit.
_PRODUCTION = Experiment(system="ceph", disk="hdd", slowdown=5, object_kib=4096, link_mbit=10_000, duration_s=_DURATION_S)
_READ_KIB = 64
#: Those of BlueStore for a replica's write, as :mod:`.seeks` counts them.
_WRITE_SEEKS = 3


def draw_pair(system: str, seed: int, number: int) -> tuple[Experiment, Experiment]:
    """Draw a pair. Choices, events and loads take turns in a drawn order."""

    def take_turn(options: Sequence[str]) -> str:
        return random.Random(f"{system} {seed} {options}").sample(options, len(options))[number % len(options)]

    rng = random.Random(f"{system} {seed} {number}")
    choice = take_turn(CHOICES[system])
    event = take_turn(EVENTS[system])
    first = _draw_ceph(rng, choice) if system == "ceph" else _draw_hdfs(rng, choice)
    # A server that returns has something to catch up with only after writes.
    first = _draw_load(rng, replace(first, event=event), "open write" if event == "return" else take_turn(_LOADS))
    second = _vary(rng, first, choice)
    if event != "join":
        # Large servers are the last, so a server can be large in only one of two clusters of different sizes.
        hosts = [host for host in range(first.servers) if first.find_weight(host) == second.find_weight(host)]
        event_server, second_server = rng.sample(hosts, 2)
        first = replace(first, event_server=event_server, second_server=second_server)
        second = replace(second, event_server=event_server, second_server=second_server)
    objects = math.ceil(statistics.geometric_mean(map(_estimate_objects, (first, second))))
    return replace(first, objects=objects), replace(second, objects=objects)


def _draw_ceph(rng: random.Random, choice: str) -> Experiment:
    has_racks = choice == "failure_domain"
    return replace(
        _PRODUCTION,
        servers=_draw_servers(rng, choice, has_racks=has_racks),
        large_servers=rng.choice([0, 0, 2]),
        racks=3 if has_racks else 1,
        uplink_mbit=_PRODUCTION.link_mbit,
        groups=32 if choice == "groups" else rng.choice([32, 64]),
        throttle=1 if choice == "throttle" else rng.choice([1, 1, 2]),
    )


def _draw_hdfs(rng: random.Random, choice: str) -> Experiment:
    has_racks = choice != "servers" and rng.random() < 0.4
    link_mbit = rng.choice([5, 8, 10])
    return Experiment(
        system="hdfs",
        servers=_draw_servers(rng, choice, has_racks=has_racks),
        racks=3 if has_racks else 1,
        uplink_mbit=round(link_mbit * rng.choice([0.6, 1.0])),
        object_kib=rng.choice([256, 384] if has_racks else [512, 768, 1024]),
        link_mbit=link_mbit,
        throttle=1 if choice == "throttle" else rng.choice([1, 2, 4]),
        duration_s=_DURATION_S,
    )


def _draw_servers(rng: random.Random, choice: str, *, has_racks: bool) -> int:
    if has_racks or choice == "redundancy":
        return 6
    return 5 if choice == "servers" else rng.choice([5, 6])


def _draw_load(rng: random.Random, experiment: Experiment, kind: str) -> Experiment:
    """Add one of :data:`_LOADS`. Disks get only open loads: backfill on a saturated disk is a known gap."""
    if kind == "none":
        return experiment
    load = rng.choice(["read", "write"]) if kind == "closed" else kind.removeprefix("open ")
    read_kib = 0
    if experiment.disk == "hdd":
        read_kib = _READ_KIB if load == "read" else 0
        seeks = 1 if load == "read" else _WRITE_SEEKS
        request_s = seeks * SEEK_S + 1024 * (read_kib or experiment.object_kib) / BYTES_PER_S
        server_per_s = 1 / (experiment.slowdown * request_s)
        utilization = rng.uniform(0.08, 0.2)
    elif kind == "closed":
        return replace(experiment, load=load)
    else:
        server_per_s = _compute_link_objects_per_s(experiment)
        utilization = rng.uniform(0.15, 0.3)
    capacity_per_s = server_per_s * (experiment.servers - 1) / (1 if load == "read" else experiment.width)
    return replace(experiment, load=load, rate_per_s=round(utilization * capacity_per_s, 2), read_kib=read_kib)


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
    if experiment.system == "hdfs":
        # The NameNode starts two copies for each live DataNode in 3 s, and a DataNode one for each stream.
        server_per_s = min(0.7 * _compute_link_objects_per_s(experiment), min(2, experiment.throttle) / 3)
    else:
        server_per_s = (2.0 if experiment.throttle == 1 else 3.0) / experiment.slowdown
    if experiment.load != "none":
        server_per_s *= 0.8 if experiment.rate_per_s else 0.6
    copies = _REPAIR_S * server_per_s * (2.5 if experiment.event == "join" else experiment.servers - 1)
    weight = sum(map(experiment.find_weight, {step.host for step in experiment.list_steps()}))
    total_weight = sum(map(experiment.find_weight, range(experiment.servers)))
    return copies * total_weight / (weight * experiment.width)
