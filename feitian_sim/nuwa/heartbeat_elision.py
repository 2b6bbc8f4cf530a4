"""Heartbeat elision: skips simulating the pings of idle clients (design rule 5).

A healthy client pings its server three times per session timeout, and the server informs the leader. While client, server
and leader, their proxies and the paths between them have no fault, no ping can be missed, and each would change only the
leader's record of the client's last heartbeat. These pings are not simulated, and the leader treats the session as alive.
As soon as anything changes, the time of the last elided ping is recorded, and pings are sent again until one is answered.

The model ignores the load of the pings, except as traffic between zones, and their latency, so expiry times may differ by
a fraction of a millisecond.
"""

from itertools import count
from typing import TYPE_CHECKING

from feitian_sim.hardware import Machine
from feitian_sim.hardware.network.elided_traffic import ElidedTraffic
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.nuwa.results import Answer
from feitian_sim.paxos import Quorums

if TYPE_CHECKING:
    from feitian_sim.nuwa.client import NuwaClient
    from feitian_sim.nuwa.server import NuwaServer

#: A ping and its answer, between a client and its server, and again between that server and the leader.
_EXCHANGE_BYTES = SMALL_MESSAGE_BYTES + Answer(0).wire_bytes


class HeartbeatElision:
    """Skips simulating the pings of healthy clients, for all clients of one Nuwa cluster."""

    def __init__(
        self, sim: Simulation, servers: list[NuwaServer], quorums: Quorums, traffic: ElidedTraffic, *, elide: bool
    ) -> None:
        self._sim = sim
        self._traffic = traffic
        self._servers = servers
        self._quorums = quorums
        self._elide = elide
        # Clients whose pings are elided, with the leader that treats them as alive and the time of the first elided
        # ping.
        self._elided: dict[NuwaClient, tuple[NuwaServer, int]] = {}
        # The same clients by the index of their machine.
        self._elided_on: dict[int, dict[NuwaClient, None]] = {}
        # The same clients by their session, each with its number in the order of elision.
        self._of_session: dict[int, tuple[int, NuwaClient]] = {}
        self._elisions = count()
        # Sessions whose clients may have missed a notice: the others were found up to date, and were sent none since.
        self._doubted: dict[int, None] = {}
        #: Sessions without a client, and since when: the leader has yet to declare them expired.
        self.abandoned: dict[int, int] = {}

    def on_ping_answered(self, client: NuwaClient) -> None:
        """Stop simulating a client's pings after a successful one, if no later ping can be missed."""
        if not self._elide or client in self._elided:
            return
        leader = self._find_followed_leader()
        if leader is None or not self._can_elide(client, leader):
            return
        assert leader.expiry is not None
        self._elided[client] = (leader, self._sim.now + client.ping_ns)
        self._elided_on.setdefault(client.machine.index, {})[client] = None
        self._of_session[client.session] = next(self._elisions), client
        server = self._servers[client.server].machine
        exchanges = (client.machine, server, _EXCHANGE_BYTES), (server, leader.machine, _EXCHANGE_BYTES)
        self._traffic.start(client, exchanges, every_ns=client.ping_ns, first_ns=self._sim.now + client.ping_ns)
        self.doubt(client.session)
        leader.expiry.record_contact(client.session, self._sim.now)
        leader.heartbeats_ns[client.session] = self._sim.now
        leader.expiry.mark_alive(client.session, True)
        leader.arm_expiry()
        client.stop_pinging()

    def compute_last_elided_ns(self, client: NuwaClient) -> int | None:
        """Time of the last elided (not simulated) ping; None if pings are being sent or none was due yet."""
        entry = self._elided.get(client)
        if entry is None or self._sim.now < entry[1]:
            return None
        return self._sim.now - (self._sim.now - entry[1]) % client.ping_ns

    def is_elided(self, client: NuwaClient) -> bool:
        """Whether the client's pings are currently elided (not simulated)."""
        return client in self._elided

    def review(self, machine: Machine | None = None) -> None:
        """Resume real pings for the clients whose pings could be missed after a state change.

        ``machine``: the only machine that changed. Unless it hosts a server, only its own clients are checked.
        """
        leader = self._find_followed_leader()
        if machine is None or any(server.machine is machine for server in self._servers):
            concerned = list(self._elided.items())
        else:
            concerned = [(client, self._elided[client]) for client in self._elided_on.get(machine.index, ())]
        for client, (before, _) in concerned:
            if leader is not before or not self._can_elide(client, leader):
                self.end(client)

    def doubt(self, session: int) -> None:
        """Flag a session for :meth:`resume` to check, after a watch notification or a change of server."""
        if session in self._of_session:
            self._doubted[session] = None

    def resume(self) -> None:
        """Resume the pings of clients that missed a notification, since only a ping reply reveals the loss."""
        doubted, self._doubted = self._doubted, {}
        for _, client in sorted(self._of_session[session] for session in doubted):
            attached = self._servers[client.server].attached.get(client.session)
            if attached is None or attached.events != client.notices_received:
                self.end(client)

    def end(self, client: NuwaClient) -> None:
        """Resume simulating a client's pings."""
        entry = self._elided.get(client)
        if entry is None:
            return
        self._sim.note_condition_start(f"session {client.session}", f"nothing comes from {client.name}")
        last_ns = self.compute_last_elided_ns(client)
        del self._elided[client], self._of_session[client.session]
        self._traffic.stop(client)
        self._doubted.pop(client.session, None)
        del self._elided_on[client.machine.index][client]
        leader = entry[0]
        if last_ns is not None and last_ns > leader.heartbeats_ns.get(client.session, last_ns):
            leader.heartbeats_ns[client.session] = last_ns
        if leader.expiry is not None:
            if last_ns is not None:
                leader.expiry.record_contact(client.session, last_ns)
            leader.expiry.mark_alive(client.session, False)
            leader.arm_expiry()
        client.resume_pings(last_ns, entry[1])

    def on_client_gone(self, client: NuwaClient) -> None:
        """Stop ping elision for a client that died or ended its session, and mark the session as abandoned."""
        self.end(client)
        if client.session:
            self._sim.note_condition_start(f"session {client.session}", f"{client.name} is gone")
            self.abandoned.setdefault(client.session, self._sim.now)

    def _find_followed_leader(self) -> NuwaServer | None:
        leader = next((server for server in self._servers if server.leads and server.expiry is not None), None)
        return leader if leader is not None and self._is_followed(leader) else None

    def _can_elide(self, client: NuwaClient, leader: NuwaServer) -> bool:
        server = self._servers[client.server]
        return (
            client.is_connected
            and leader.leads
            and not client.is_paused
            and client.machine.clock.is_true
            and leader.machine.clock.is_true
            and server.is_exchange_certain(client.address)
            and server.is_exchange_certain(leader.address)
            and client.session in server.attached
            and client.servers == server.servers
        )

    def _is_followed(self, leader: NuwaServer) -> bool:
        """Return whether a quorum can reach the leader, which cannot confirm any session otherwise."""
        members = [self._servers[number] for number, _ in leader.servers]
        near = (member.number for member in members if member is leader or member.is_exchange_certain(leader.address))
        return self._quorums.can_commit(near, tuple([member.number for member in members]))
