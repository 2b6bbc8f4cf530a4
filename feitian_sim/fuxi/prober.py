"""Probes that detect a process that is alive but does not answer (``fuxi.probe_timeout``).

An application master probes the worker runtimes of its machines, and a Tubo probes the application masters that it runs.
A probe tests the process and not its progress, so a task of any length survives.

Probes are due at multiples of a tenth of the timeout. As with heartbeats, a probe that would certainly be answered is
elided, and no timer runs while all probes are elided. The time at which a process is given up stays the same.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import Ack, Probe
from feitian_sim.fuxi.trace_facts import ProbesTimedOut
from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import Owner, noop
from feitian_sim.kuafu import Endpoint, IncomingCall

#: Probes within one timeout. They are counted, so that a pause of the prober itself is not taken for silence.
_PROBES_PER_TIMEOUT = 10


class ProbeTarget(NamedTuple):
    """A process to probe: the master of ``app``, or the runtime of its workers on a machine."""

    app: str
    machine: str
    address: str
    is_master: bool


@dataclass(slots=True)
class _Silence:
    """The probes that a process has not answered: when the first was sent, and their call numbers."""

    since_ns: int
    probes: list[int] = field(default_factory=list)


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
        self._sim = datacenter.sim
        self._owner = owner
        self._endpoint = endpoint
        self._config = config
        self._list_targets = list_targets
        self._give_up = give_up
        self._interval_ns = max(1, config.probe_timeout // _PROBES_PER_TIMEOUT)
        # By address.
        self._silences: dict[str, _Silence] = {}
        self._is_scheduled = False
        datacenter.on_change(lambda _: self.schedule(), owner)

    def schedule(self) -> None:
        """Schedule the next round of probes. Call this whenever there may be a new target."""
        if not self._is_scheduled:
            self._is_scheduled = True
            self._owner.start_timer(self._interval_ns - self._sim.now % self._interval_ns, self._probe_all)

    def _probe_all(self) -> None:
        self._is_scheduled = False
        silences = self._silences
        self._silences = {}
        for target in list(self._list_targets()):
            silence = silences.get(target.address) or _Silence(since_ns=self._sim.now)
            if self._is_overdue(silence):
                self._time_out(target, silence)
                self.schedule()
            elif not (self._config.heartbeat.elide and self._endpoint.is_exchange_certain(target.address)):
                self._probe(target.address, silence)
                self.schedule()

    def _is_overdue(self, silence: _Silence) -> bool:
        has_waited = self._sim.now - silence.since_ns >= self._config.probe_timeout
        return has_waited and len(silence.probes) >= _PROBES_PER_TIMEOUT

    def _probe(self, address: str, silence: _Silence) -> None:
        self._silences[address] = silence
        deadline_ns = max(self._interval_ns, self._config.call)
        call = self._endpoint.call(address, Probe(), deadline_ns, partial(self._on_answer, address), noop)
        silence.probes.append(call.number)

    def _on_answer(self, address: str, _: Ack) -> None:
        self._silences.pop(address, None)

    def _time_out(self, target: ProbeTarget, silence: _Silence) -> None:
        probes = ",".join(map(str, silence.probes))
        self._sim.trace(
            ProbesTimedOut,
            target.app,
            target.machine,
            target.address,
            target.is_master,
            probes,
            self._config.probe_timeout,
        )
        self._give_up(target)
