"""Facts of ``instance-packing`` loads."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("ecs.packing")
class HostsPacked(Fact):
    """Utilisation of the hosts after a given share of the cluster has been requested.

    ``requested_percent``: of the GPUs, or of the vCPUs where there are no GPUs. ``is_end``: whether it is the last fact
    of the load. ``most_used_hosts``: peak number of hosts with instances. Stranded is the expected free capacity that the
    next request cannot use.
    """

    load: str
    requested_percent: int
    is_end: bool
    placed: int
    rejected: int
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
