"""The risk observer: the exact instants at which chunks lose and regain redundancy, by ground truth.

A replica counts while it is intact and its chunk server runs, is not paused and can reach the masters.

The observer schedules no event, so it cannot change a run. It is notified before each change. On the first notification
at a new simulated time, it evaluates the state left by the previous changes, and the facts carry the time of those
changes as ``since_ns``. The results therefore do not depend on the sampling period.
"""

from collections.abc import Callable, Sequence

from feitian_sim.hardware import Daemon, DataCenter, Machine
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts.core import AtRisk, BelowMinimum, MasterReady, MasterStopped, RedundancyChanged, Unserved
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.observer.intact_count import IntactCount
from feitian_sim.pangu.observer.shortfall import Minimum
from feitian_sim.pangu.reachability import Reachability


class RiskObserver:
    """Emits :class:`AtRisk`, :class:`RedundancyChanged` and :class:`Unserved` for one cluster.

    ``stores`` and ``daemons``: the replicas and the process of each chunk server, by machine index. ``state()``: the
    current metadata.
    """

    def __init__(
        self,
        datacenter: DataCenter,
        stores: dict[int, LocalReplicas],
        daemons: Sequence[Daemon],
        masters: Sequence[Machine],
        state: Callable[[], MasterState],
        replicas: int,
        minimum: Minimum,
    ) -> None:
        self._sim = sim = datacenter.sim
        self._stores = stores
        self._daemons = daemons
        self._state = state
        self._reachability = Reachability(datacenter, masters)
        # Copies of the live state, which has already changed when its notification arrives.
        self._responsive = [True] * len(stores)
        self._serving = [False] * len(stores)
        #: The replicas that count. All tables and metrics take the missing ones from here.
        self.count = IntactCount(stores, replicas, lambda store: self._serving[store.machine.index], minimum)
        # The instant of the changes that were not evaluated yet.
        self._changed_ns: int | None = 0
        self._unserved = 0
        self._was_blocked = False
        self._counts = (0, 0)
        # By the number of missing replicas, from 1: the chunks at the last evaluation, unless there were none.
        self._degraded_by_level: dict[int, int] = {}
        #: Whether any chunk was missing a replica at the last evaluation.
        self.at_risk = False
        self._is_wanted = any(map(sim.facts.wants, (AtRisk, RedundancyChanged, Unserved)))
        datacenter.on_change(self._note_machine)
        if self._is_wanted:
            for kind in (MasterReady, MasterStopped):
                sim.facts.subscribe(kind, lambda _time_ns, _fact: self.evaluate_before_change())

    def load(self) -> None:
        """Initialize the replica counts from the preloaded dataset."""
        self.count.load(self._state())

    def evaluate_before_change(self) -> None:
        """Evaluate the changes made at an earlier time, if any. Call before each change of the metadata."""
        if self._changed_ns != self._sim.now:
            self.evaluate()
            self._changed_ns = self._sim.now

    def note(self, server: int) -> None:
        """Mark ``server`` as changed. Call before its replicas change, and when its process starts or stops."""
        self.evaluate_before_change()
        self._serving[server] = self._stores[server].served and self._responsive[server]
        self.count.note(server)

    def is_serving(self, server: int) -> bool:
        """Return whether ``server`` is running, not paused, and able to reach the masters."""
        return self._serving[server]

    def _note_machine(self, changed: Machine | None) -> None:
        if changed is None:
            self._reachability.choose_master()
        for server in self._stores if changed is None else (changed.index,):
            if server in self._stores:
                responsive = not self._daemons[server].paused and self._reachability.reaches(self._stores[server].machine)
                if responsive != self._responsive[server]:
                    self._responsive[server] = responsive
                    self.note(server)

    def evaluate(self) -> None:
        """Emit what has changed since the last evaluation. Call it at the end of the run."""
        since_ns, self._changed_ns = self._changed_ns, None
        if since_ns is None or not self._is_wanted:
            return
        shortfall = self.count.refresh_shortfall(self._state())
        by_level = shortfall.by_level
        degraded = sum(by_level[1:])
        self.at_risk = degraded > 0
        if (degraded, shortfall.critical) != self._counts:
            self._counts = degraded, shortfall.critical
            self._sim.emit(AtRisk(since_ns, *self._counts))
        degraded_by_level = {missing: chunks for missing, chunks in enumerate(by_level) if missing and chunks}
        if degraded_by_level != self._degraded_by_level:
            self._degraded_by_level = degraded_by_level
            self._sim.emit(RedundancyChanged(since_ns, 0, by_level[0]))
            for missing, chunks in degraded_by_level.items():
                self._sim.emit(RedundancyChanged(since_ns, missing, chunks))
        if shortfall.unreadable != self._unserved:
            self._unserved = shortfall.unreadable
            self._sim.emit(Unserved(since_ns, self._unserved))
        if self._unserved and not self._was_blocked and shortfall.has_blocked:
            self._was_blocked = True
            self._sim.emit(BelowMinimum(since_ns))
