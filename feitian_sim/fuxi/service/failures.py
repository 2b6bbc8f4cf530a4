"""Ends a service whose workers do not find their package, if the service has never run.

Once a worker of a role has run, its start is retried for ever, since others depend on the service. A later attempt of
the ServiceMaster cannot know which roles have run: any sign that the service ever ran counts for all of them.
"""

from __future__ import annotations

from collections.abc import Mapping

from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.service.description import RoleConfig
from feitian_sim.fuxi.service.worker_pool import WorkerPool


class Failures:
    """The failures that one attempt of a ServiceMaster has seen."""

    def __init__(self, roles: Mapping[str, RoleConfig], pool: WorkerPool, config: ServiceConfig) -> None:
        self._roles = tuple(roles.items())
        self._pool = pool
        self._config = config
        #: For each role of which no worker has run: the number of workers that did not find their package.
        self._without_package = dict.fromkeys(range(len(self._roles)), 0)

    def came_up(self, role: int) -> None:
        """A worker of a role runs."""
        self._without_package.pop(role, None)

    def ran_before(self) -> None:
        """The service ran under an earlier attempt of the ServiceMaster."""
        self._without_package.clear()

    def of_worker(self, role: int, reason: str) -> None:
        """A worker has ended or did not start."""
        if reason != "no-package" or role not in self._without_package:
            return
        self._without_package[role] += 1
        times = self._without_package[role]
        if times >= self._config.attempts:
            name, config = self._roles[role]
            self._pool.end(f"role {name} needs package {config.package}, which {times} workers did not find in Pangu")
