"""Heartbeat elision: skip the events for the heartbeats of an idle, healthy Paxos group (design rule 5).

A heartbeat that is certain to arrive has only two effects: it renews the leader's lease, and it restarts the followers'
election timers. Heartbeats are elided while every running member is reachable over fault-free paths, follows the leader,
and has caught up. As soon as anything changes (a member or its proxy dies, a path fails or degrades), each member is
given the time of its last elided heartbeat, and real heartbeats resume. Members that are down or completely unreachable
would receive nothing in either case. They do not prevent elision until another member receives a message from them. But
the heartbeats to such a member would keep the leader's proxy trying to connect, with growing pauses, and a member that
returns during a pause hears of its leader later. So that attempt is recreated when the member's machine is back.

Elision ignores the load that heartbeats cause, except as traffic between zones, and their latency of some ten
microseconds, so failure detection times may differ by that much. Elided heartbeats also keep their phase, where a write
would postpone the next real one. Real heartbeats to a machine that is down would end their connection every few seconds,
and with it all other calls between the two machines. With elision, each of those calls waits for the whole of
``kuafu.keepalive``.
"""

from typing import TYPE_CHECKING

from feitian_sim.hardware import Network
from feitian_sim.kuafu import Endpoint
from feitian_sim.paxos.messages import HEADER_BYTES

if TYPE_CHECKING:
    from feitian_sim.replog.group import Group
    from feitian_sim.replog.replicated_log import ReplicatedLog


class HeartbeatElision:
    """Tracks whether a leader's heartbeats are elided. Every member has one; only the leader's is active."""

    __slots__ = ("_endpoint", "_group", "_heartbeat_ns", "_listeners", "_network", "_separated_ns", "_since_ns")

    def __init__(self, group: Group, network: Network, endpoint: Endpoint, heartbeat_ns: int) -> None:
        self._endpoint = endpoint
        self._group = group
        self._network = network
        self._heartbeat_ns = heartbeat_ns
        self._listeners: tuple[ReplicatedLog, ...] = ()
        # Time of the first elided heartbeat.
        self._since_ns = 0
        # By member: since when the leader's heartbeats to it are lost.
        self._separated_ns: dict[int, int] = {}

    @property
    def is_active(self) -> bool:
        """Whether heartbeats are elided."""
        return bool(self._listeners)

    @property
    def numbers(self) -> tuple[int, ...]:
        """The numbers of the members that would receive the elided heartbeats."""
        return tuple(listener.me for listener in self._listeners)

    def reaches(self, member: ReplicatedLog | None) -> bool:
        """Whether a member would receive the elided heartbeats."""
        return member in self._listeners

    def start(self, leader: ReplicatedLog) -> bool:
        """Start eliding heartbeats if they are certain to arrive. Return whether elision started."""
        if self._network.affects_messages and len(leader.replica.members) > 1:
            return False
        if not leader.replica.is_idle(()):
            # Something is in progress at the leader itself.
            return False
        listeners = self._list_listeners(leader)
        if listeners is None:
            return False
        numbers = tuple(listener.me for listener in listeners)
        if not leader.replica.is_idle(numbers) or not self._group.quorums.can_commit(numbers, leader.replica.members):
            return False
        if any(not listener.follows(leader) for listener in listeners if listener is not leader):
            return False
        self._listeners = listeners
        self._group.eliding += 1
        due_ns = leader.replica.next_wake_ns
        assert due_ns is not None, "a leader that sends no heartbeats"
        self._since_ns = due_ns
        exchanges = ((leader.machine, listener.machine, 2 * HEADER_BYTES) for listener in listeners)
        self._network.elided_traffic.start(self, exchanges, every_ns=self._heartbeat_ns, first_ns=due_ns)
        return True

    def on_batch_sent(self) -> None:
        """Count no heartbeat for one period, since the leader's batch takes its place."""
        self._network.elided_traffic.postpone(self)

    def is_still_valid(self, leader: ReplicatedLog) -> bool:
        """Whether elision may continue after a change in the data centre."""
        return self._list_listeners(leader) == self._listeners and all(
            listener is leader or listener.follows(leader) for listener in self._listeners
        )

    def start_term(self, leader: ReplicatedLog) -> None:
        """Note which members a new leader cannot reach."""
        self._separated_ns = {}
        self.review_paths(leader)

    def review_paths(self, leader: ReplicatedLog) -> None:
        """Note which members the leader cannot reach, and account for the elided heartbeats to those that are back."""
        for number in leader.replica.members:
            address = self._group.addresses[number]
            if self._endpoint.is_separated_from(address):
                self._separated_ns.setdefault(number, self._endpoint.now_ns)
            elif (since_ns := self._separated_ns.pop(number, None)) is not None and self.is_active:
                self._endpoint.assume_lost_heartbeats(address, since_ns=since_ns, every_ns=self._heartbeat_ns)

    def _list_listeners(self, leader: ReplicatedLog) -> tuple[ReplicatedLog, ...] | None:
        """Return the running members that receive every heartbeat, or None if any may miss or delay one."""
        listeners: list[ReplicatedLog] = []
        if leader.is_paused:
            return None
        for number in leader.replica.members:
            member = self._group.running.get(number)
            if member is None or not member.machine.up:
                continue
            if not member.machine.clock.is_true:
                # If a clock is wrong, the time at which its member would have received a heartbeat is unknown.
                return None
            if member is leader:
                listeners.append(member)
                continue
            here, there = leader.machine, member.machine
            reachable = self._network.reachable(here, there), self._network.reachable(there, here)
            if member.is_paused:
                return None
            if self._endpoint.is_exchange_certain(self._group.addresses[number]):
                listeners.append(member)
            elif any(reachable):
                return None
        return tuple(listeners)

    def compute_last_elided_ns(self, now_ns: int) -> int:
        """Time of the last elided heartbeat; negative if none was due yet."""
        if now_ns < self._since_ns:
            return -1
        return now_ns - (now_ns - self._since_ns) % self._heartbeat_ns

    def end(self) -> tuple[ReplicatedLog, ...]:
        """Stop eliding. Returns the members that would have received the heartbeats."""
        listeners, self._listeners = self._listeners, ()
        if listeners:
            self._group.eliding -= 1
            self._network.elided_traffic.stop(self)
        return listeners
