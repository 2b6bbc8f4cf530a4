"""The types of resources that can limit a load, and the meters of those that software provides."""

from collections.abc import Callable, Iterable, Iterator
from typing import Any, Literal, NamedTuple

from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kernel.measures.phrases import capitalize


class ResourceType(NamedTuple):
    """A type of resource: its name in facts and metric ids, its label, and the scenario key that sets its capacity."""

    name: str
    label: str
    key: str
    #: What its meter shows. ``work``: the used share of its capacity. ``slots``: the same, but a request keeps its slot
    #: while it waits for other resources. ``queue``: the share of the time in which requests wait for it.
    meter: Literal["work", "slots", "queue"] = "work"
    #: Yields the keys that set its capacity in a scenario, if there is more to say than ``key``.
    find_keys: Callable[[Any], Iterable[str]] | None = None
    #: The label of all resources of this type, if it differs.
    plural: str = ""

    def list_keys(self, scenario: Any) -> tuple[str, ...]:
        """Return the keys that set its capacity in a scenario."""
        return tuple(self.find_keys(scenario)) if self.find_keys else (self.key,)

    @property
    def title(self) -> str:
        """The label of all resources of this type at the start of a row."""
        return capitalize(self.plural or self.label)


def open_meter(
    sim: Simulation, resource_type: str, name: str, capacity: int = 1, owner: Owner | None = None
) -> TimeIntegral:
    """Return the meter of a resource, whose level is the used part of ``capacity``. It falls to 0 when ``owner`` dies."""
    if (resource_type, name) not in sim.meters:
        sim.meters[resource_type, name] = capacity, TimeIntegral(sim)
    meter: TimeIntegral = sim.meters[resource_type, name][1]
    if owner is not None:
        owner.on_death(lambda: meter.set(0))
        start_lifetime(sim, resource_type, name, owner)
    return meter


def start_lifetime(sim: Simulation, resource_type: str, name: str, owner: Owner) -> None:
    """Note that a resource exists from now until ``owner`` dies. Its utilisation covers only such times."""
    lifetime = sim.lifetimes.setdefault((resource_type, name), TimeIntegral(sim))
    lifetime.set(1)
    owner.on_death(lambda: lifetime.set(0))


def _list_disk_keys(_scenario: Any) -> list[str]:
    return [f"cluster.machine.disk.{name}" for name in ("read_bandwidth", "write_bandwidth", "seek")]


def _list_uplink_keys(scenario: Any) -> Iterator[str]:
    network = scenario.cluster.network
    if network.kind == "fat-tree":
        yield "cluster.network.link"
    elif network.uplink is None:
        yield "cluster.network.oversubscription"
    else:
        yield "cluster.network.uplink"


def _list_proxy_keys(scenario: Any) -> Iterator[str]:
    machine = scenario.cluster.machine
    threads = scenario.kuafu.count_threads(machine.cores, machine.disk_count)
    if threads == machine.cores:
        yield "cluster.machine.cores"
    yield "kuafu.threads" if scenario.kuafu.threads_per_disk is None else "kuafu.threads_per_disk"
    yield "kuafu.cpu_per_message"


#: A request holds these until it is answered, so they fill up behind any other limit.
FLOW_CONTROL = (
    ResourceType("inbox", "RPC inbox", "kuafu.inbox", meter="queue"),
    ResourceType("window", "RPC window", "kuafu.window", meter="queue"),
)
#: The resources that belong to no subsystem. Subsystems declare theirs in ``Subsystem.resources``.
RESOURCE_TYPES = (
    ResourceType("disk", "disk", "cluster.machine.disk", find_keys=_list_disk_keys, plural="disks"),
    ResourceType("nic", "NIC", "cluster.machine.nic", plural="server NICs"),
    ResourceType("uplink", "uplink", "cluster.network.uplink", find_keys=_list_uplink_keys, plural="rack uplinks"),
    ResourceType("core", "network core", "cluster.network.core"),
    ResourceType("zone_link", "zone link", "cluster.zones.bandwidth", plural="links between zones"),
    ResourceType("fabric", "fat-tree link", "cluster.network.link", plural="fat-tree links"),
    ResourceType("client_nic", "client NIC", "cluster.clients.nic", plural="client NICs"),
    ResourceType("client_uplink", "client uplink", "cluster.clients.uplink", plural="client uplink"),
    ResourceType("cpu", "CPU", "cluster.machine.cores", plural="CPUs"),
    ResourceType("proxy", "RPC proxy", "kuafu.cpu_per_message", find_keys=_list_proxy_keys, plural="RPC threads"),
    ResourceType("rpc_server", "server thread", "load.rpc.service", plural="RPC server threads"),
    ResourceType("sender", "RPC sender", "kuafu.send_cpu", meter="queue", plural="RPC send queues"),
    *FLOW_CONTROL,
)
