"""The kinds of load that a scenario can name: those declared by subsystems, plus a few general kinds.

The general kinds are declared here because they span several subsystems, or because they target Nuwa, Kuafu or the
hardware, whose packages are in a lower layer than ``workloads/``.
"""

from collections.abc import Iterable
from functools import cache, partial
from typing import TYPE_CHECKING, Annotated, Any, Literal, Union

from pydantic import create_model

from feitian_sim.faults.attack.config import AttackLoad
from feitian_sim.faults.attack.metrics import ATTACK_METRICS
from feitian_sim.kernel.measures.metric import Metric
from feitian_sim.kernel.settings.deferred import Deferred, create_placeholder
from feitian_sim.operations import maintenance_config
from feitian_sim.runtime.subsystem import LoadKind, Subsystem
from feitian_sim.runtime.workload_metrics import WORKLOAD_METRICS
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.workloads.custom import LoadReference
from feitian_sim.workloads.hardware.config import FlowsLoad, RequestsLoad
from feitian_sim.workloads.hardware.metrics import REQUEST_METRICS
from feitian_sim.workloads.invalid_requests import config as invalid_requests_config
from feitian_sim.workloads.metrics import METRICS
from feitian_sim.workloads.nuwa.config import NuwaHistoryLoad, NuwaLoad
from feitian_sim.workloads.nuwa.lock_config import LockLoad
from feitian_sim.workloads.nuwa.metrics import LOCK_METRICS, NUWA_METRICS
from feitian_sim.workloads.paced_config import Load
from feitian_sim.workloads.rpc.config import RpcLoad
from feitian_sim.workloads.rpc.metrics import RPC_METRICS
lazy from feitian_sim.faults.attack.load import Attack
lazy from feitian_sim.operations.maintenance import Maintenance
lazy from feitian_sim.workloads.hardware.flows import FlowReplay
lazy from feitian_sim.workloads.hardware.request_queue import RequestQueue
lazy from feitian_sim.workloads.invalid_requests.load import InvalidRequests
lazy from feitian_sim.workloads.nuwa.clients import NuwaClients
lazy from feitian_sim.workloads.nuwa.history import NuwaHistory
lazy from feitian_sim.workloads.nuwa.locks import LockClients
lazy from feitian_sim.workloads.rpc.calls import RpcProcesses

#: Kinds that no subsystem can declare; :func:`load_kinds` adds two whose choices depend on the subsystems.
_GENERAL = (
    LoadKind(FlowsLoad, lambda: FlowReplay),
    LoadKind(RequestsLoad, lambda: RequestQueue, metrics=REQUEST_METRICS),
    LoadKind(NuwaLoad, lambda: NuwaClients, needs=("nuwa",), metrics=NUWA_METRICS),
    LoadKind(NuwaHistoryLoad, lambda: NuwaHistory, needs=("nuwa",)),
    LoadKind(LockLoad, lambda: LockClients, needs=("nuwa",), metrics=LOCK_METRICS),
    LoadKind(RpcLoad, lambda: RpcProcesses, metrics=RPC_METRICS),
    LoadKind(AttackLoad, lambda: Attack, needs=("nuwa",), metrics=ATTACK_METRICS, disruptive=True),
)


@cache
def _with_choices(model: type[Load], key: str, choices: tuple[str, ...]) -> type[Load]:
    """A subclass of the model that accepts only these values for a key."""
    if not choices:
        return model
    fields: dict[str, Any] = {key: (Literal[choices], model.model_fields[key])}
    return create_model(model.__name__, __base__=model, __doc__=model.__doc__, __module__=__name__, **fields)


@cache
def load_kinds(subsystems: tuple[Subsystem, ...] = SUBSYSTEMS) -> tuple[LoadKind, ...]:
    """Every kind of load, in the order in which messages and ``explain`` list them."""
    services = tuple(subsystem.name for subsystem in subsystems if subsystem.invalid_requests is not None)
    roles = tuple(role for subsystem in subsystems for role in subsystem.drainable)
    invalid_requests = _with_choices(invalid_requests_config.InvalidRequestsLoad, "service", services)
    maintenance = _with_choices(maintenance_config.MaintenanceLoad, "role", roles)
    return (
        *(kind for subsystem in subsystems for kind in subsystem.loads),
        *_GENERAL,
        LoadKind(invalid_requests, lambda: InvalidRequests, disruptive=True),
        LoadKind(maintenance, lambda: Maintenance, disruptive=True),
    )


def load_metrics(kinds: Iterable[LoadKind]) -> tuple[Metric, ...]:
    """The metrics of these kinds, from the lowest layer up. A metric that several kinds share is listed once."""
    by_layer = sorted(kinds, key=lambda kind: kind not in _GENERAL)
    return (*METRICS, *WORKLOAD_METRICS, *{id(metric): metric for kind in by_layer for metric in kind.metrics}.values())


def find_load_kind(load: object, kinds: Iterable[LoadKind]) -> LoadKind | None:
    """Return the kind of a configured workload, or None if the workload is a user-defined class."""
    name = getattr(load, "kind", None)
    return next((kind for kind in kinds if kind.name == name), None)


def build_load_union(kinds: Iterable[LoadKind]) -> Any:
    """Return the union type of these workload kinds' configurations, discriminated by ``kind``."""
    models = tuple(create_placeholder(partial(getattr, kind, "config"), kind.name) for kind in kinds)
    return Annotated[Union[models], Deferred(custom=LoadReference)]  # noqa: UP007


#: The kinds of load of the built-in subsystems.
KINDS = load_kinds(SUBSYSTEMS)
# Pickle looks the generated models up by name in this module.
InvalidRequestsLoad, MaintenanceLoad = (kind.config for kind in KINDS[-2:])

if TYPE_CHECKING:
    LoadConfig = Load
else:
    #: Any load of a scenario.
    LoadConfig = build_load_union(KINDS)
