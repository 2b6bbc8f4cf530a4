"""Blacklists machines on which a service's workers keep failing, and fails a service that cannot find its package.

Once any worker of a role has run, starts of that role are retried forever, since others depend on the service. A
restarted ServiceMaster cannot know which roles have run, so any sign that the service has run counts for all roles.
"""

from collections import Counter
from collections.abc import Mapping

from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.service.description import RoleConfig
from feitian_sim.fuxi.service.worker_pool import WorkerPool
from feitian_sim.fuxi.worker_messages import MACHINE_FAILURES, UNRESPONSIVE


class Failures:
    """Counts the worker failures that one ServiceMaster incarnation has seen."""

    def __init__(self, roles: Mapping[str, RoleConfig], pool: WorkerPool, config: ServiceConfig) -> None:
        self._roles = tuple(roles.items())
        self._pool = pool
        self._config = config
        #: For each role of which no worker has run: the number of workers that did not find their package.
        self._without_package = dict.fromkeys(range(len(self._roles)), 0)
        self._by_machine: Counter[str] = Counter()

    def on_worker_started(self, role: int) -> None:
        """Record that a worker of ``role`` is running, so a missing package no longer fails the service."""
        self._without_package.pop(role, None)

    def note_earlier_run(self) -> None:
        """Record that the service already ran under an earlier ServiceMaster."""
        self._without_package.clear()

    def count_against_machine(self, machine: str, reason: str) -> None:
        """Count a worker's end, and blacklist its machine after too many failures or after one hung worker."""
        if reason not in MACHINE_FAILURES:
            return
        self._by_machine[machine] += 1
        blacklist = self._pool.blacklist or ()
        if machine not in blacklist and (reason == UNRESPONSIVE or self._by_machine[machine] >= self._config.attempts):
            self._pool.set_blacklist((*blacklist, machine))

    def on_worker_failed(self, role: int, reason: str) -> None:
        """Count a worker's ``no-package`` failure, and end the service if a role that never ran has too many."""
        if reason != "no-package" or role not in self._without_package:
            return
        self._without_package[role] += 1
        failures = self._without_package[role]
        if failures >= self._config.attempts:
            name, config = self._roles[role]
            self._pool.end(f"role {name} needs package {config.package}, which {failures} workers did not find in Pangu")
