"""Connections: one to each machine with proxies and one to each process without, opened, shared, closed, made again."""

from feitian_sim.kernel import MINUTE, SECOND
from tests.support.kuafu.harness import NEED, Echo, Harness


def connections(harness: Harness) -> int:
    return len(harness.kuafu.open_connections)


def meet(harness: Harness) -> None:
    """Two callers on each of two machines call two servers on each of two others."""
    servers = [harness.echo(machine, port).address for machine in ("r0/m0", "r0/m1") for port in (7000, 7001)]
    callers = [harness.process(machine, port) for machine in ("r1/m0", "r1/m1") for port in (9000, 9001)]
    for caller in callers:
        for server in servers:
            harness.call(caller, server, Echo(1))
    harness.run(1)
    assert len(harness.ends) == 16


def test_k4_the_processes_of_two_machines_share_one_connection() -> None:
    harness = Harness()
    meet(harness)
    assert connections(harness) == 4


def test_k4_without_proxies_each_pair_of_processes_has_its_own() -> None:
    harness = Harness(proxies=False)
    meet(harness)
    assert connections(harness) == 16
    assert not harness.kuafu.daemons


def test_k4_processes_survive_their_proxy_and_are_reached_again_through_the_next() -> None:
    harness = Harness()
    server = harness.echo("r0/m0", after_ns=2 * SECOND)
    caller = harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1))
    proxy = next(daemon for daemon in harness.kuafu.daemons if daemon.machine.name == "r0/m0")
    harness.sim.call_later(SECOND, proxy.kill)
    harness.run(1.5)
    assert harness.results == ["reset"]
    assert server.alive
    harness.call(caller, server.address, Echo(2))
    harness.run(1)
    assert harness.results == ["reset", "refused"]
    proxy.start()
    harness.call(caller, server.address, Echo(3))
    harness.run(5)
    assert harness.results == ["reset", "refused", Echo(3)]


def test_a_connection_that_nobody_uses_is_closed_and_made_again_when_somebody_does() -> None:
    harness = Harness(idle="5m")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1))
    harness.run(1)
    assert connections(harness) == 1
    harness.run(6 * 60)
    assert connections(harness) == 0
    harness.call(caller, server.address, Echo(2))
    harness.run(1)
    assert harness.results == [Echo(1), Echo(2)]
    assert connections(harness) == 1


def test_a_session_is_resumed_after_an_idle_time_but_not_after_a_proxy_has_died() -> None:
    harness = Harness(idle="5m")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)

    def proofs_after(number: int) -> int:
        harness.call(caller, server.address, Echo(number))
        harness.run(6 * 60)
        assert harness.results[-1] == Echo(number)
        return len({nonce for _, nonce in harness.guard.logins})

    assert [proofs_after(1), proofs_after(2), proofs_after(3)] == [1, 1, 1]
    # Another process answers the same challenge with its own key.
    other = harness.process("r1/m0", 9001)
    harness.call(other, server.address, Echo(4))
    harness.run(1)
    assert len(harness.guard.logins) == 2
    proxy = next(daemon for daemon in harness.kuafu.daemons if daemon.machine.name == "r0/m0")
    proxy.kill()
    proxy.start()
    harness.run(1)
    assert proofs_after(5) == 2


def test_a_connection_in_use_is_not_idle() -> None:
    harness = Harness(idle="5m")
    server, caller = harness.echo("r0/m0", after_ns=20 * MINUTE), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1), deadline_ns=60 * MINUTE)
    harness.run(10 * 60)
    assert connections(harness) == 1
    harness.run(11 * 60)
    assert harness.results == [Echo(1)]


def test_what_is_lost_on_the_way_is_sent_again() -> None:
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    network = harness.datacenter.network
    network.set_link("r0/m0/nic", loss=0.15)
    for number in range(40):
        harness.call(caller, server.address, Echo(number))
    harness.run(60)
    assert sorted(harness.results, key=lambda end: end.number) == [Echo(number) for number in range(40)]


def test_one_way_cut_ends_calls_like_a_cut_cable() -> None:
    harness = Harness(keepalive="6s")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1))
    harness.run(1)
    # The server receives everything, and nothing arrives from the server.
    machines = [*harness.datacenter.machines, *harness.datacenter.client_machines]
    cut = [harness.datacenter.machine("r0/m0")]
    harness.datacenter.network.partition([cut, [machine for machine in machines if machine not in cut]], one_way=True)
    harness.call(caller, server.address, Echo(2))
    harness.run(30)
    assert harness.results == [Echo(1), "reset"]


def test_in_direct_mode_a_process_that_dies_resets_its_own_connections_only() -> None:
    harness = Harness(proxies=False)
    servers = [harness.echo("r0/m0", 7000, after_ns=5 * SECOND), harness.echo("r0/m0", 7001, after_ns=5 * SECOND)]
    caller = harness.process("r1/m0", 9000)
    for number, server in enumerate(servers):
        harness.call(caller, server.address, Echo(number))
    harness.sim.call_later(SECOND, harness.owners["r0/m0:7000"].kill)
    harness.run(10)
    assert harness.results == ["reset", Echo(1)]
    harness.call(caller, servers[0].address, Echo(3))
    harness.run(5)
    assert harness.results[-1] == "refused"
    again = harness.process("r0/m0", 7000, "again")
    again.serve(Echo, lambda call: call.reply(call.message), NEED)
    harness.call(caller, again.address, Echo(4))
    harness.run(5)
    assert harness.results[-1] == Echo(4)


def test_the_open_connections_are_those_of_all_proxies() -> None:
    """While machines call, are idle, forget their connections and restart their proxies."""
    harness = Harness(idle="3s")
    kuafu, stream = harness.kuafu, harness.sim.stream("test")
    machines = ("r0/m0", "r0/m1", "r1/m0", "r1/m1")
    servers = [harness.echo(machine, 7000).address for machine in machines]
    callers = [harness.process(machine, 9000) for machine in machines]
    seen = []
    for _ in range(120):
        caller = stream.choice(callers)
        match stream.integer(8):
            case 0:
                kuafu.forget_connections(caller.machine, lambda _: True)
            case 1:
                proxy = stream.choice(kuafu.daemons)
                proxy.kill()
                proxy.start()
            case _:
                harness.call(caller, stream.choice(servers), Echo(1))
        harness.run(2 * stream.uniform())
        present = [end for proxy in kuafu.proxies for end in proxy.ends.values() if end is end.connection.ends[0]]
        there = [end.connection for end in present if end.connection.open and not end.is_idle]
        maximum = max(
            (sum(end.machine is caller.machine for each in there for end in each.ends) for caller in callers), default=0
        )
        assert (len(kuafu.open_connections), kuafu.open_connections.maximum) == (len(there), maximum)
        seen.append(len(there))
    assert min(seen) == 0
    assert max(seen) > 3


def test_processes_that_know_each_other_need_no_handshake_and_heartbeats_keep_their_connection() -> None:
    harness = Harness(idle="5m")
    server, worker = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    worker.preload_connection(server.address)
    worker.elide_heartbeats(server.address, 1)
    assert connections(harness) == 1
    harness.run(30 * 60)
    assert connections(harness) == 1
    harness.call(worker, server.address, Echo(1))
    harness.run(1)
    assert harness.results == [Echo(1)]
    assert not harness.guard.logins
    worker.elide_heartbeats(server.address, -1)
    harness.run(4 * 60)
    assert connections(harness) == 1
    harness.run(2 * 60)
    assert connections(harness) == 0


def test_a_connection_keeps_no_queue_after_its_handshake() -> None:
    harness = Harness()
    meet(harness)
    ends = [end for proxy in harness.kuafu.proxies for end in proxy.ends.values()]
    accounts = [account for end in ends for account in end.request_credits.values()]
    assert len(accounts) == 8
    assert all(account.waiting is None for account in accounts)


def test_a_restarted_machine_does_not_wait_for_its_peer_to_repeat_a_lost_syn() -> None:
    harness = Harness()
    server = harness.echo("r0/m0")
    machine = harness.datacenter.machine("r1/m0")
    machine.crash("test")
    # The server's machine sends a SYN after 0, 0.2, 0.6, 1.4, 3.0 and 6.2 s.
    server.notify("tcp://r1/m0:9000", Echo(0))
    harness.run(3.5)
    machine.restart()
    harness.call(harness.process("r1/m0", 9000), server.address, Echo(1))
    harness.run(0.01)
    assert harness.results == [Echo(1)]
    harness.run(10)
    assert connections(harness) == 1
