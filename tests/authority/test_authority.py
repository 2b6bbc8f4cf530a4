"""The authority as a service: it renews, changes keys and revokes, survives its processes, and everybody learns of it."""

from typing import Any

import pytest

from feitian_sim.authority.messages import NEEDS, Done, Renew, Renewed, Revoke, Rotate
from feitian_sim.authority.server import AUTHORITY_PORT, AUTHORITY_ROLE, NOT_SERVING
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.kernel import DAY, MINUTE, SECOND
from feitian_sim.kuafu import CallError, Need
from feitian_sim.nuwa.server import NUWA_ROLE
from feitian_sim.nuwa.wiring import NuwaCell
from tests.support.authority.cell import AUTHORITY, Cell


@pytest.fixture
def cell() -> Cell:
    return Cell()


def test_after_a_change_of_keys_the_old_signatures_stay_good_until_everybody_has_renewed(cell: Cell) -> None:
    user = cell.user("ann", 40_001)
    credential = cell.platform.identities.issue_for_user("ann")
    old = credential.capabilities[0]
    assert cell.echoes(user)
    assert cell.query(cell.operator, AUTHORITY, Rotate()) == Done(1)
    assert len(cell.received) == len(cell.platform.cell(AuthorityCell).agents)
    assert cell.echoes(user)
    cell.sim.run_until(8 * DAY)
    assert credential.capabilities[0].key_id != old.key_id
    assert cell.echoes(user)
    assert not cell.denied


def test_what_is_revoked_is_rejected_everywhere_once_the_revocation_arrives(cell: Cell) -> None:
    ann, bob = cell.user("ann", 40_001), cell.user("bob", 40_002)
    assert cell.echoes(ann)
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject="user:ann")) == Done(1)
    assert not cell.echoes(ann)
    assert cell.denied[-1].reason == "revoked"
    assert cell.echoes(bob)
    again = cell.query(ann, AUTHORITY, Renew())
    assert [capability.epoch for capability in again.capabilities] == [1]


def test_the_barred_get_nothing(cell: Cell) -> None:
    ann = cell.user("ann", 40_001)
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject="user:ann", bar=True)) == Done(1)
    end = cell.query(ann, AUTHORITY, Renew())
    assert isinstance(end, CallError)
    assert end.text == "user:ann is barred"


def test_only_operators_change_anything(cell: Cell) -> None:
    ann = cell.user("ann", 40_001)
    for change in (Rotate(), Revoke(subject="user:bob")):
        end = cell.query(ann, AUTHORITY, change)
        assert isinstance(end, CallError)
        assert (end.kind, end.text) == ("denied", "permission-missing")
    assert not cell.received


def test_nothing_but_renewal_is_open_to_everybody(cell: Cell) -> None:
    cell.echo.serve(Renew, lambda call: call.reply(Done(0)), Need("", "pangu://cell/echo"))
    cell.platform.kuafu.needs[Renew] = NEEDS[Renew]
    end = cell.query(cell.user("ann", 40_001), "tcp://r3/m2:41000", Renew())
    assert isinstance(end, CallError)
    assert end.kind == "denied"


def test_changes_survive_the_authority_s_processes_and_the_next_continues(cell: Cell) -> None:
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject="user:ann")) == Done(1)
    first = next(server for server in cell.platform.cell(AuthorityCell).servers if server.term is not None)
    daemon = next(
        daemon for daemon in cell.platform.daemons if daemon.role == AUTHORITY_ROLE and daemon.machine is first.machine
    )
    daemon.kill()
    cell.sim.run_until(cell.sim.now + MINUTE)
    serving = [server for server in cell.platform.cell(AuthorityCell).servers if server.term is not None]
    assert len(serving) == 1
    assert serving[0] is not first
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject="user:bob")) == Done(2)
    assert not cell.echoes(cell.user("ann", 40_001))


def test_a_machine_that_was_down_asks_when_it_is_back(cell: Cell) -> None:
    machine = cell.platform.datacenter.machine("r3/m2")
    machine.switch_off("test")
    cell.sim.run_until(cell.sim.now + SECOND)
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject="user:ann")) == Done(1)
    assert "r3/m2" not in [call.machine for call in cell.received]
    machine.switch_on()
    cell.sim.run_until(cell.sim.now + 10 * MINUTE)
    assert "r3/m2" in [call.machine for call in cell.received]


def test_processes_renew_before_their_capabilities_end() -> None:
    cell = Cell()
    cell.sim.run_until(25 * DAY)
    user = cell.user("new", 40_009)
    assert not cell.denied
    assert cell.query(cell.operator, AUTHORITY, Rotate()) == Done(1)
    assert cell.echoes(user)
    assert not cell.denied


def renew_at_a_standby(cell: Cell, credential: Any, *, has_expired: bool = True, is_nuwa_down: bool = True) -> Any:
    """The answer of an authority server that is not elected to a request for renewal."""
    standby = next(server for server in cell.platform.cell(AuthorityCell).servers if server.term is None)
    for daemon in cell.platform.daemons:
        if daemon.role == NUWA_ROLE and is_nuwa_down:
            daemon.kill()
    cell.sim.run_until(cell.sim.now + 20 * SECOND)
    assert standby.client.is_connected is not is_nuwa_down
    caller = cell.caller("r4/m2", credential, 40_020)
    return cell.query(caller, f"tcp://{standby.machine.name}:{AUTHORITY_PORT}", Renew(has_expired=has_expired))


def nuwa_server(cell: Cell) -> Any:
    """The credential of a Nuwa server, which an election needs."""
    return cell.platform.identities.issue_for_module(NUWA_ROLE, "r4/m2")


def assert_rejected(answer: Any) -> None:
    assert isinstance(answer, CallError)
    assert (answer.kind, answer.text) == ("remote", NOT_SERVING)


def test_an_unelected_server_renews_what_an_election_needs(cell: Cell) -> None:
    answer = renew_at_a_standby(cell, nuwa_server(cell))
    assert isinstance(answer, Renewed)
    assert [(capability.subject, capability.epoch) for capability in answer.capabilities] == [
        (nuwa_server(cell).subject, 0)
    ]


@pytest.mark.slow
@pytest.mark.parametrize("subject", ["user", "module", "operator"])
def test_an_unelected_server_rejects_other_subjects(cell: Cell, subject: str) -> None:
    identities = cell.platform.identities
    credentials = {
        "user": identities.issue_for_user("ann"),
        "module": identities.issue_for_module("test.echo", "r4/m2"),
        "operator": identities.issue_for_operator(),
    }
    assert_rejected(renew_at_a_standby(cell, credentials[subject]))


@pytest.mark.slow
@pytest.mark.parametrize("bar", [False, True])
def test_an_unelected_server_rejects_a_revoked_subject(cell: Cell, bar: bool) -> None:
    credential = nuwa_server(cell)
    assert cell.query(cell.operator, AUTHORITY, Revoke(subject=credential.subject, bar=bar)) == Done(1)
    assert_rejected(renew_at_a_standby(cell, credential))


@pytest.mark.slow
@pytest.mark.parametrize("condition", ["has_expired", "is_nuwa_down"])
def test_an_unelected_server_renews_nothing_while_an_election_is_possible(cell: Cell, condition: str) -> None:
    assert_rejected(renew_at_a_standby(cell, nuwa_server(cell), **{condition: False}))


def test_the_capabilities_of_an_ended_nuwa_session_are_not_renewed() -> None:
    cell = Cell()
    machine = cell.platform.datacenter.machine("r4/m2")
    clients = [cell.platform.cell(NuwaCell).client(cell.sim.owner(name), machine, name) for name in ("open", "closed")]
    for client in clients:
        client.open(lambda: None)
    cell.sim.run_until(SECOND)
    clients[1].close()
    cell.sim.run_until(25 * DAY)
    credentials = [cell.platform.kuafu.process_at(client.address).credential for client in clients]
    assert [credential.renewals > 0 for credential in credentials] == [True, False]
