"""Probes that detect a process that is alive but does not answer (``fuxi.probe_timeout``).

An application master probes the worker runtimes of its machines, and a Tubo probes the application masters that it runs.
A probe tests the process and not its progress, so a task of any length survives.

Probes are due at multiples of a tenth of the timeout. As with heartbeats, a probe that would certainly be answered is
elided, and no timer runs while all probes are elided. The time at which a process is given up stays the same.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import Ack, Probe
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel import Owner, noop
from feitian_sim.kuafu import Endpoint, IncomingCall

#: Probes within one timeout. They are counted, so that a pause of the prober itself is not taken for silence.
_PROBES_PER_TIMEOUT = 10


class ProbeTarget(NamedTuple):
    """A process to probe. ``is_faulty`` is ground truth: it decides only whether a probe may be elided."""

    machine: Machine
    address: str
    is_faulty: bool


def answer_probe(call: IncomingCall) -> None:
    """Answer a :class:`Probe`."""
    call.reply(Ack(0))


class Prober:
    """Probes the processes that ``list_targets`` returns, until ``owner`` dies.

    ``give_up`` is called for a target that has left all probes unanswered for ``config.probe_timeout``.
    """

    def __init__(
        self,
        datacenter: DataCenter,
        owner: Owner,
        endpoint: Endpoint,
        config: FuxiConfig,
        list_targets: Callable[[], Iterable[ProbeTarget]],
        give_up: Callable[[ProbeTarget], object],
    ) -> None:
        self._datacenter = datacenter
        self._owner = owner
        self._endpoint = endpoint
        self._config = config
        self._list_targets = list_targets
        self._give_up = give_up
        self._interval_ns = max(1, config.probe_timeout // _PROBES_PER_TIMEOUT)
        # By address: the number of probes sent since the last answer.
        self._unanswered: dict[str, int] = {}
        self._is_scheduled = False
        datacenter.on_change(lambda _: self.schedule(), owner)

    def schedule(self) -> None:
        """Schedule the next round of probes. Call this whenever there may be a new target."""
        if not self._is_scheduled:
            self._is_scheduled = True
            self._owner.timer(self._interval_ns - self._datacenter.sim.now % self._interval_ns, self._probe_all)

    def _probe_all(self) -> None:
        self._is_scheduled = False
        unanswered = self._unanswered
        self._unanswered = {}
        deadline_ns = max(self._interval_ns, self._config.call)
        for target in list(self._list_targets()):
            count = unanswered.get(target.address, 0)
            if count >= _PROBES_PER_TIMEOUT:
                self._give_up(target)
                self.schedule()
            elif not self._may_elide(target):
                self._unanswered[target.address] = count + 1
                self._endpoint.call(target.address, Probe(), deadline_ns, partial(self._answered, target.address), noop)
                self.schedule()

    def _answered(self, address: str, _: Ack) -> None:
        self._unanswered.pop(address, None)

    def _may_elide(self, target: ProbeTarget) -> bool:
        if not self._config.heartbeat.elide or target.is_faulty:
            return False
        network = self._datacenter.network
        paths = ((self._endpoint.machine, target.machine), (target.machine, self._endpoint.machine))
        return all(network.reachable(*path) and not network.impaired(*path) for path in paths)
