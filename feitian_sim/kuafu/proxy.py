"""The proxy of a machine: the daemon through which the machine's processes call, and which owns its connections.

Without proxies (``kuafu.proxies: false``) each process has a :class:`Proxy` object, and so connections, of its own.

If a proxy crashes, all its connections close. The operating system informs the peers, and calls in progress on either
side end with a reset. The machine's processes survive, and their ports are served again when the proxy is back.

A paused proxy holds the messages in both directions, also those between processes of its machine, until it resumes. Its
operating system keeps the connections open and accepts new ones. Bulk flows that have started continue.
"""

from bisect import bisect_right
from collections.abc import Callable
from typing import TYPE_CHECKING

from feitian_sim.hardware import Machine
from feitian_sim.hardware.network.messages import SLOW_THREAD_NS
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Owner
from feitian_sim.kuafu.connection import Connection, ConnectionEnd
from feitian_sim.kuafu.datagrams import DatagramEnd
from feitian_sim.kuafu.messages import RESET_BYTES

if TYPE_CHECKING:
    from feitian_sim.kuafu.call import Envelope
    from feitian_sim.kuafu.endpoint import Endpoint
    from feitian_sim.kuafu.rpc import Kuafu


def _is_handshake_over(end: ConnectionEnd) -> bool:
    """Whether ``end`` needs no further SYN. The peer's own SYN may have opened the connection."""
    return end.ready or end.connection.broken or end.connection.forgotten_by is end


class Proxy:
    """The proxy process of one machine. The object persists across restarts."""

    __slots__ = (
        "_daemon_owner",
        "_datagram_ends",
        "_kuafu",
        "_sessions",
        "_unsent",
        "alive",
        "endpoints",
        "ends",
        "free_ns",
        "heartbeats",
        "index",
        "machine",
        "name",
        "owner",
        "queued_until_ns",
        "send_ns",
        "send_queue",
        "take_ns",
        "threads",
    )

    def __init__(self, kuafu: Kuafu, machine: Machine, index: int, name: str) -> None:
        self._kuafu = kuafu
        self.machine = machine
        #: Its number among the proxies, and the name of its machine or process.
        self.index = index
        self.name = name
        self.alive = False
        #: Its latest incarnation.
        self.owner: Owner | None = None
        # The same, but None without proxies: then the endpoint holds the messages of its paused process.
        self._daemon_owner: Owner | None = None
        # Sends the messages that its processes have handed to it during a pause, in their order.
        self._unsent: list[Callable[[], object]] = []
        #: Time that one message takes in the sending and in the receiving thread.
        self.send_ns = int(kuafu.config.send_cpu * machine.slow_factor)
        self.take_ns = int(kuafu.config.cpu_per_message * machine.slow_factor)
        machine.cpu.on_pace(self._on_speed_changed)
        self.threads = kuafu.config.count_threads(machine.cpu.cores, machine.config.disk_count)
        kuafu.messenger.set_threads(machine, self.threads)
        #: Meters the time in which a message waits to be sent, up to ``queued_until_ns``.
        self.send_queue = open_meter(kuafu.sim, "sender", machine.name)
        self.queued_until_ns = 0
        #: Time at which its last message leaves the sending threads.
        self.free_ns = 0
        #: The open ports that it serves, by address.
        self.endpoints: dict[str, Endpoint] = {}
        #: Its ends of connections, by the index of the proxy at the other end.
        self.ends: dict[int, ConnectionEnd] = {}
        self._datagram_ends: dict[int, ConnectionEnd] = {}
        #: Number of processes with elided heartbeats to a peer, by its index: that connection never becomes idle.
        self.heartbeats: dict[int, int] = {}
        # Number of sessions so far, by peer: each has its own challenge.
        self._sessions: dict[int, int] = {}

    @property
    def is_paused(self) -> bool:
        """Whether it is the proxy of a machine, and is paused."""
        return self._daemon_owner is not None and self._daemon_owner.deferred is not None

    @property
    def is_relaying(self) -> bool:
        """Whether it passes messages on: it is neither dead nor paused."""
        return self.alive and not self.is_paused

    def _on_speed_changed(self) -> None:
        factor = self.machine.cpu.compute_slowdown(self.owner)
        kuafu, before_ns = self._kuafu, self.take_ns
        self.send_ns = int(kuafu.config.send_cpu * factor)
        self.take_ns = int(kuafu.config.cpu_per_message * factor)
        if before_ns > max(self.take_ns, SLOW_THREAD_NS):
            queues: list[Proxy | ConnectionEnd] = [self, *self.ends.values(), *self._datagram_ends.values()]
            last_ns = max(queue.free_ns for queue in queues)
            gain_ns = int(max(0, last_ns - kuafu.sim.now) * (1.0 - self.take_ns / before_ns))
            for queue in queues:
                queue.free_ns -= gain_ns
            kuafu.messenger.speed_up_threads(self.machine, self.take_ns, gain_ns)

    def boot(self, owner: Owner) -> None:
        """Start or restart the proxy as the process ``owner``."""
        self.alive = True
        self.owner = owner
        self._on_speed_changed()
        self.free_ns = 0
        owner.on_death(self._on_death)

    def boot_daemon(self, owner: Owner) -> None:
        """Start or restart the proxy of a machine, and announce both its restart and its death."""
        is_restart = self.owner is not None
        self._daemon_owner = owner
        self._unsent.clear()
        self.boot(owner)
        owner.on_resume(self._send_unsent)
        owner.on_death(self._announce)
        if is_restart:
            # The other processes of a machine that boots start first.
            owner.call_later(0, self._announce)

    def _announce(self) -> None:
        if self.machine.up:
            self.machine.announce()

    def send_after_pause(self, send: Callable[[], object]) -> None:
        """Call ``send()`` when this proxy resumes, before it delivers anything that could cause a later message."""
        self._unsent.append(self._kuafu.sim.mark_queued(send))

    def _send_unsent(self, _start_ns: int, _end_ns: int) -> None:
        unsent = self._unsent
        self._unsent = []
        for send in unsent:
            send()

    def deliver_after_pause(self, deliver: Callable[[Envelope], object], envelope: Envelope) -> None:
        """Call ``deliver(envelope)`` when this proxy resumes."""
        assert self._daemon_owner is not None, "only the proxy of a machine can be paused"
        self._daemon_owner.run(deliver, envelope)

    def end_to(self, peer: Proxy) -> ConnectionEnd:
        """Return the local end of the connection to ``peer``, reconnecting if it is missing, broken or idle."""
        end = self.ends.get(peer.index)
        if end is not None and not end.connection.broken:
            if not end.is_idle:
                return end
            known_to_both = end.connection.plain
            self._kuafu.close(end.connection, "idle")
            if known_to_both:
                return self._open(peer, end)
        return self._open(peer)

    def ensure_datagram_end(self, peer: Proxy) -> ConnectionEnd:
        """Return the way of the datagrams to ``peer``."""
        end = self._datagram_ends.get(peer.index)
        if end is None:
            end = self._datagram_ends[peer.index] = Connection(self._kuafu, self, peer, DatagramEnd).ends[0]
        return end

    def preload_end(self, peer: Proxy) -> ConnectionEnd:
        """Return the local end of the connection to ``peer``, set up as already open at time 0."""
        end = self.ends.get(peer.index)
        if end is None:
            end = self._connect(peer)
            if peer is not self:
                self._kuafu.on_connected(end.connection)
                end.ready = end.other.ready = True
        return end

    def _open(self, peer: Proxy, idle: ConnectionEnd | None = None) -> ConnectionEnd:
        """Open a connection to ``peer``, resuming the session of the timed-out connection ``idle`` if given."""
        end = self._connect(peer, idle)
        if peer is not self:
            self._send_syn(end, 0)
        return end

    def _connect(self, peer: Proxy, idle: ConnectionEnd | None = None) -> ConnectionEnd:
        nonce = b"" if idle is None else idle.connection.nonce
        connection = Connection(self._kuafu, self, peer, self._kuafu.end_class, nonce)
        if idle is not None:
            connection.ends[0].proofs, connection.ends[1].proofs = idle.proofs, idle.other.proofs
        end, far = connection.ends
        self.ends[peer.index] = end
        if peer is self:
            # The connection to its own processes needs no handshake.
            end.other = end
            end.ready = True
            return end
        if self._kuafu.one_sided.is_separated(end):
            self._kuafu.one_sided.add(end)
            return end
        # If both proxies open at the same time, they share one connection (TCP simultaneous open).
        before = peer.ends.get(self.index)
        if before is not None:
            self._kuafu.on_state_lost(before)
        peer.ends[self.index] = far
        return end

    def generate_nonce(self, peer: Proxy) -> bytes:
        """Return a unique 16-byte authentication challenge for a new session with ``peer``."""
        number = self._sessions[peer.index] = self._sessions.get(peer.index, 0) + 1
        return self._kuafu.sim.derive_random_bytes("kuafu.nonce", f"{self.name}>{peer.name}", str(number))

    def assume_lost_heartbeats(self, peer: Proxy, *, span_ns: int, every_ns: int) -> None:
        """Start the attempt to connect that would be in flight if heartbeats to ``peer`` had been lost for ``span_ns``.

        The first lost heartbeat ends the old connection when its retransmissions are used up. The next one then starts a
        handshake, which fails after the same time, and so on.
        """
        config = self._kuafu.config
        # When each SYN of an attempt is sent.
        syns_ns = [0]
        while (pause_ns := config.retransmit << (len(syns_ns) - 1)) <= config.keepalive:
            syns_ns.append(syns_ns[-1] + pause_ns)
        attempts, elapsed_ns = divmod(span_ns, (syns_ns[-1] // every_ns + 1) * every_ns)
        tries = bisect_right(syns_ns, elapsed_ns)
        if attempts and tries < len(syns_ns) and self.alive and peer.index not in self.ends:
            end = self._connect(peer)
            end.other.needs_own_syn = True
            self._kuafu.wire.call_later(syns_ns[tries] - elapsed_ns, self._send_syn, end, tries)

    def join_handshake(self, end: ConnectionEnd) -> None:
        """Send a SYN over a connection that the peer is trying to open (TCP simultaneous open).

        This proxy cannot know of the peer's attempt, so it does not wait for that to be repeated.
        """
        end.needs_own_syn = False
        self._send_syn(end, 0)

    def _send_syn(self, end: ConnectionEnd, tries: int) -> None:
        """Send the first half of the handshake (SYN), retransmitting until it arrives."""
        if _is_handshake_over(end):
            return
        if tries and self.machine.account is not None:
            self.machine.account.resent += 1
        kuafu = self._kuafu
        peer = end.far
        way_ns = kuafu.clean_path_ns(self.machine, end.peer)
        if way_ns and peer.alive:
            # On a path without faults neither half can be lost: one event represents both.
            kuafu.wire.call_later(2 * way_ns, self._open_both_ends, end, tries)
        else:
            kuafu.carry(self.machine, end.peer, RESET_BYTES, 0, 0, 0, peer.receive_syn, (end, tries), self._on_syn_lost)

    def _open_both_ends(self, end: ConnectionEnd, tries: int) -> None:
        """Complete a handshake over a path without faults, unless something has changed meanwhile."""
        if end.connection.broken or end.ready:
            return
        peer = end.far
        if not peer.alive or not self._kuafu.is_path_healthy(self.machine, end.peer):
            self._send_syn(end, tries)
            return
        self._kuafu.on_connected(end.connection)
        for side in (end.other, end):
            side.ready = True
            side.send_waiting()

    def _on_syn_lost(self, end: ConnectionEnd, tries: int) -> None:
        if end.ready:
            return
        pause_ns = self._kuafu.config.retransmit << tries
        if pause_ns > self._kuafu.config.keepalive:
            self._kuafu.give_up(end)
        else:
            self._kuafu.wire.call_later(pause_ns, self._send_syn, end, tries + 1)

    def receive_syn(self, end: ConnectionEnd, tries: int) -> None:
        """Handle a SYN from another proxy: acknowledge it, or reject it if this proxy is down."""
        kuafu = self._kuafu
        if end.connection.broken:
            return
        if not self.alive:
            opener = end.near
            rejected, again = opener.receive_rejection, opener._on_syn_lost
            kuafu.carry(self.machine, end.machine, RESET_BYTES, 0, 0, 0, rejected, (end, tries), again)
            return
        opener = end.near
        kuafu.carry(
            self.machine, end.machine, RESET_BYTES, 0, 0, 0, opener.receive_syn_ack, (end, tries), opener._on_syn_lost
        )
        if not end.other.ready:
            kuafu.on_connected(end.connection)
            end.other.ready = True
            end.other.send_waiting()

    def receive_syn_ack(self, end: ConnectionEnd, _: int) -> None:
        """Handle a SYN-ACK: mark the connection as ready and send the queued messages."""
        if not end.connection.broken and not end.ready:
            end.ready = True
            end.send_waiting()

    def receive_rejection(self, end: ConnectionEnd, _: int) -> None:
        """Abort a connection attempt that was refused because the remote proxy is down."""
        if not end.connection.broken:
            self._kuafu.abort(end.connection, "refused")

    def _on_death(self) -> None:
        self.alive = False
        for end in list(self.ends.values()):
            self._kuafu.cut(end)
        self.ends.clear()
        self._datagram_ends.clear()
