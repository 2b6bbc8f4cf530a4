"""Common representation of VM, container and pod requests, for all trace formats. Pure data."""

from feitian_sim.kernel import SECOND, record


@record
class InstanceRequest:
    """A request for an instance (a virtual machine, container or pod), with its arrival time on the trace's clock."""

    arrive_ns: int
    #: From arrival to the end; None: it was still there when the trace ended.
    lifetime_ns: int | None
    name: str
    millicores: int
    memory_bytes: int
    #: Thousandths of GPUs: below 1000 a share of one GPU, otherwise whole GPUs; and the allowed models (empty: any).
    gpu_thousandths: int = 0
    gpu_models: tuple[str, ...] = ()
    #: Instances of one application, and how many of them may share a host; 0: any number.
    group: str = ""
    at_most_per_host: int = 0
    #: Instances that one tenant requested together.
    batch: str = ""
    #: Times since arrival, each with the thousandths of cores in use from then on; empty where the trace has none.
    demand: tuple[tuple[int, int], ...] = ()

    @property
    def rows(self) -> int:
        """The number of trace rows that this request came from; always 1."""
        return 1

    def compute_core_seconds(self, end_ns: int) -> float:
        """Return its cores times its lifetime. If the trace does not show its end, it lives until ``end_ns``."""
        lifetime_ns = end_ns - self.arrive_ns if self.lifetime_ns is None else self.lifetime_ns
        return self.millicores * max(0, lifetime_ns) / (1000 * SECOND)
