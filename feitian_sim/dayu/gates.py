"""Health gates: before a rollout continues, the controller queries Shennong (monitoring) for alarms.

An alarm counts if it fired after the rollout started, and concerns an upgraded machine, a component of that machine, or
the role that was changed. Other problems in the cluster do not stop a rollout. A machine is upgraded once it has started
a new version: a download is no upgrade.

The absence of alarms is not enough: a gate opens only on evidence that the batch has run the version (:class:`Soak`). In
a cluster without Shennong, the gate checks only that the processes are serving.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Literal

from feitian_sim.dayu.messages import ProcessState
from feitian_sim.kernel import SECOND, Owner, record
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import OnError, OnReply, send_until_answered
from feitian_sim.shennong.alarms import Alarm
from feitian_sim.shennong.messages import AlarmsFiring, ListAlarms

_CALL_NS = 5 * SECOND
#: A process that stops serving this many times during a soak has failed. Source: own assumption; one or two may be
#: faults.
_MAX_INTERRUPTIONS = 3


def select_alarms(alarms: Iterable[Alarm], role: str, machines: Collection[str], since_ns: int) -> list[Alarm]:
    """Alarms on this role or these machines that fired since the rollout started."""
    return [alarm for alarm in alarms if alarm.fired_ns >= since_ns and _is_about(alarm.subject, role, machines)]


def _is_about(subject: str, role: str, machines: Collection[str]) -> bool:
    if subject == role:
        return True
    place = subject.rpartition("@")[2]
    return "/".join(place.split("/")[:2]) in machines


class Gate:
    """Queries Shennong (monitoring) for alarms during a rollout. ``finder`` is None without Shennong."""

    def __init__(self, finder: LeaderFinder | None, retry_ns: int) -> None:
        self._finder = finder
        self._retry_ns = retry_ns

    def query(
        self,
        owner: Owner,
        machines: tuple[str, ...],
        done: Callable[[AlarmsFiring], object],
        is_needed: Callable[[], bool],
    ) -> None:
        """Query Shennong for all firing alarms and for which ``machines`` are unmonitored; then call ``done(reply)``.

        The query is retried until Shennong answers. After a retry, all of ``machines`` count as unmonitored.
        """
        finder = self._finder
        if finder is None:
            done(AlarmsFiring(()))
            return
        attempts = 0

        def call(on_reply: OnReply, on_error: OnError) -> None:
            nonlocal attempts
            attempts += 1
            finder.call(ListAlarms(machines), _CALL_NS, on_reply, on_error)

        def on_alarms(reply: AlarmsFiring) -> None:
            done(reply if attempts == 1 else AlarmsFiring(reply.alarms, machines))

        send_until_answered(owner, call, self._retry_ns, on_alarms, is_needed=is_needed)


@record
class BatchHealth:
    """A batch's health according to the polls so far, with a reason unless it is ``healthy``.

    ``failed``: a process does not keep serving. ``lost``: no machine of the batch answers. ``pending``: poll again.
    """

    state: Literal["healthy", "failed", "lost", "pending"]
    reason: str = ""


class Soak:
    """Tracks the health of one batch during its soak period, which starts at ``now_ns``. Pure logic.

    The batch is healthy when each process that answers has served for ``soak_ns`` without interruption, and at least one
    was monitored for that long. ``timeout_ns`` is how long a machine may be unreachable or a process may fail to serve.
    """

    def __init__(self, machines: Iterable[str], soak_ns: int, timeout_ns: int, now_ns: int) -> None:
        self._soak_ns = soak_ns
        self._timeout_ns = timeout_ns
        #: The earliest end.
        self.end_ns = now_ns + soak_ns
        self._answered_ns = now_ns
        # By machine, since when its process has served, has been monitored, and has not served.
        self._serving_ns = dict.fromkeys(machines, now_ns)
        self._monitored_ns = dict(self._serving_ns)
        self._down_ns: dict[str, int] = {}
        self._interruptions: Counter[str] = Counter()

    def observe(self, now_ns: int, states: Mapping[str, ProcessState], unmonitored: Collection[str]) -> BatchHealth:
        """Record a poll and return the batch's health. ``states`` covers only the machines that answered."""
        before, self._serving_ns = self._serving_ns, {}
        for machine, state in states.items():
            if machine in before and (not state.serves or state.started_ns > before[machine]):
                self._interruptions[machine] += 1
            if state.serves:
                self._serving_ns[machine] = max(before.get(machine, now_ns), state.started_ns)
        self._down_ns = {name: self._down_ns.get(name, now_ns) for name, state in states.items() if not state.serves}
        self._monitored_ns = {
            name: max(self._monitored_ns.get(name, now_ns), since_ns)
            for name, since_ns in self._serving_ns.items()
            if name not in unmonitored
        }
        if states:
            self._answered_ns = now_ns
            return self._evaluate(now_ns)
        is_lost = now_ns >= max(self.end_ns, self._answered_ns + self._timeout_ns)
        return BatchHealth("lost" if is_lost else "pending", "no machine of the batch answers")

    def _evaluate(self, now_ns: int) -> BatchHealth:
        for machine, count in self._interruptions.items():
            if count >= _MAX_INTERRUPTIONS:
                return BatchHealth("failed", f"{machine}: it stopped serving {count} times")
        if self._down_ns:
            machine = min(self._down_ns, key=self._down_ns.__getitem__)
            has_failed = now_ns - self._down_ns[machine] >= self._timeout_ns
            return BatchHealth("failed" if has_failed else "pending", f"{machine}: it does not serve")
        if not self._monitored_ns:
            return BatchHealth("pending", "Shennong receives no samples from the batch")
        ready_ns = self.ready_ns
        assert ready_ns is not None, "all that answer serve, and one is monitored"
        return BatchHealth("healthy") if now_ns >= ready_ns else BatchHealth("pending", "the soak was interrupted")

    @property
    def ready_ns(self) -> int | None:
        """When the batch will be healthy if nothing changes; None if it will not."""
        if self._down_ns or not self._monitored_ns:
            return None
        return max(*self._serving_ns.values(), min(self._monitored_ns.values())) + self._soak_ns
