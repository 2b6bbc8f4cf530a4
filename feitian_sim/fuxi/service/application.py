"""Services as a kind of application: creates the ServiceMaster in a process that a Tubo has started."""

from collections.abc import Sequence
from typing import Any

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.resources import Vector, fits
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.facts import ServiceWanted
from feitian_sim.fuxi.service.service_server import ServiceServer
from feitian_sim.fuxi.service.shared import ServiceCell
from feitian_sim.kernel import ScenarioError


class ServiceApplication:
    """The application kind ``service``: validates service descriptions and starts ServiceMasters."""

    def __init__(self, cell: ServiceCell, machines: Sequence[Vector]) -> None:
        self.cell = cell
        self._machines = tuple(dict.fromkeys(machines))
        #: The latest master of each service.
        self.servers: dict[str, ServiceServer] = {}

    def start(self, host: ApplicationHost) -> None:
        """Start a ServiceMaster in its new process."""
        service: ServiceDescription = host.start.description
        server = self.servers[host.start.app] = ServiceServer(
            host, self.cell, service, _build_role_vectors(service, host.config)
        )
        for unit, role in enumerate(service.roles.values(), 1):
            has_partitions = service.partitions is not None
            host.sim.trace(ServiceWanted, host.start.app, unit, role.instances, has_partitions, role.package)
        server.start()

    def explain_rejection(self, description: Any, config: FuxiConfig) -> str:
        """Return why a service cannot run in this cluster; empty if it can."""
        if not isinstance(description, ServiceDescription):
            return f"a service is a ServiceDescription, not a {type(description).__name__}"
        try:
            vectors = _build_role_vectors(description, config)
            for number, role in enumerate(description.roles.values()):
                if role.program and number == description.serving_role:
                    self.cell.get_partition_program(role.program)
                elif role.program:
                    self.cell.get_worker_program(role.program)
            if description.partitions is not None:
                self.cell.resolve_hotspot_policy(description.partitions.hot.kind)
                if not self.cell.has_files:
                    return "partitions keep their data in Pangu, which this cell does not have"
        except ScenarioError as error:
            return str(error)
        for name, vector in zip(description.roles, vectors, strict=True):
            if not any(fits(vector, machine) for machine in self._machines):
                return f"role {name}: no machine has what a worker needs"
        return ""


def _build_role_vectors(service: ServiceDescription, config: FuxiConfig) -> tuple[Vector, ...]:
    """Return each role's per-worker resources. Raises ScenarioError for an unknown resource."""
    dimensions = config.resources.dimensions
    vectors = []
    for name, role in service.roles.items():
        try:
            vectors.append(dimensions.build_vector(role.resources.compute_amounts()))
        except KeyError as error:
            known_names = ", ".join(dimensions.names)
            raise ScenarioError(f"role {name}: the cell has no resource {error.args[0]}; it has {known_names}") from None
    return tuple(vectors)
