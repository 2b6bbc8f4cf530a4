"""Facts of ``instance-packing`` loads."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("ecs.packing")
class HostsPacked(Fact):
    """Requests for so much of a cluster have come, and how full its hosts are now.

    ``asked_percent``: of the GPUs, or of the virtual processors where there are no GPUs. ``is_end``: whether it is the
    last of the load. ``most_used_hosts``: most hosts with instances at a time. Stranded is what is free and of no use
    for the next request, as an expected value.
    """

    load: str
    asked_percent: int
    is_end: bool
    placed: int
    refused: int
    hosts: int
    used_hosts: int
    most_used_hosts: int
    millicores: int
    sold_millicores: int
    memory_bytes: int
    sold_memory_bytes: int
    gpu_thousandths: int
    sold_gpu_thousandths: int
    stranded_millicores: int
    stranded_gpu_thousandths: int
