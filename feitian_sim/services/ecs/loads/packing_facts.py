"""Facts of ``instance-packing`` loads."""

from feitian_sim.kernel import Fact, fact


@fact("ecs.packing")
class HostsPacked(Fact):
    """Utilisation of the hosts after a given share of the cluster has been requested.

    ``requested_percent``: the share of the GPUs requested, or of the vCPUs if there are no GPUs. ``is_end``: whether this
    is the load's last fact. ``peak_used_hosts``: peak number of hosts with instances. Stranded capacity is the expected
    free capacity that the next request cannot use.
    """

    load: str
    requested_percent: int
    is_end: bool
    placed: int
    rejected: int
    hosts: int
    used_hosts: int
    peak_used_hosts: int
    millicores: int
    sold_millicores: int
    memory_bytes: int
    sold_memory_bytes: int
    gpu_thousandths: int
    sold_gpu_thousandths: int
    stranded_millicores: int
    stranded_gpu_thousandths: int
