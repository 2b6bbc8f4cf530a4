"""Requests that cannot be granted: each ends with the fitting error, is counted, and ends nothing else.

Every test ends with :func:`_continues`: the cell serves others, nothing has been changed, no server has died.
"""

from typing import Any

import pytest

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import Create, Delete, Put
from tests.support.nuwa.nuwa_harness import SECOND, Harness

MEGABYTE = 1024 * 1024


def _harness(**nuwa: Any) -> tuple[Harness, NuwaClient]:
    """A cell with /d/ and /d/f, and a client on a server that does not lead."""
    harness = Harness(**nuwa)
    client = harness.client("r0/m2", "bad", first=2)
    assert harness.do(client.create, "/d/", b"").ok
    assert harness.do(client.create, "/d/f", b"old").ok
    return harness, client


def _errors(harness: Harness, owner: str = "bad") -> list[str]:
    """The errors that were counted of a client's operations."""
    columns = harness.tables.view_columns("nuwa.operation")
    return [error for name, error in zip(columns["owner"], columns["error"], strict=True) if name == owner and error]


def _continues(harness: Harness) -> None:
    other = harness.client("r3/m2", "other")
    assert harness.do(other.read, "get", "/d/f", fresh=True).value == b"old"
    assert harness.do(other.read, "names", "/", fresh=True).value == ("d/", "service/")
    assert harness.do(other.create, "/good", b"").ok
    assert all(server.alive for server in harness.cell.servers)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("operation", "arguments", "error"),
    [
        ("create", ("d/g", b""), "bad-path"),
        ("put", ("d/f", b"new"), "bad-path"),
        ("delete", ("d/f",), "bad-path"),
        ("create", ("/d/g/", b"value"), "is-directory"),
        ("put", ("/d/f/", b"new"), "no-node"),
        ("put", ("/d/", b"new"), "is-directory"),
        ("delete", ("/d/f/",), "no-node"),
        ("delete", ("/d/",), "not-empty"),
        ("delete", ("/",), "bad-path"),
        ("create", ("/d/g", bytes(MEGABYTE + 1)), "too-large"),
        ("put", ("/d/f", bytes(MEGABYTE + 1)), "too-large"),
        ("create", ("/no/g", b""), "no-parent"),
        ("create", ("/d/f/g", b""), "no-parent"),
        ("create", ("/d/f", b"new"), "exists"),
        ("create", ("/", b""), "bad-path"),
        ("put", ("/d/no", b"new"), "no-node"),
    ],
)
def test_a_bad_write_is_rejected_with_its_error_and_counted(operation: str, arguments: tuple, error: str) -> None:
    harness, client = _harness()
    answer = harness.do(getattr(client, operation), *arguments)
    assert answer.error == error
    assert answer.text
    assert _errors(harness) == [error]
    # The session is as good as before.
    assert harness.do(client.read, "get", "/d/f").value == b"old"
    _continues(harness)


@pytest.mark.slow
@pytest.mark.parametrize("fresh", [False, True])
@pytest.mark.parametrize(
    ("kind", "path", "error"),
    [
        ("get", "d/f", "bad-path"),
        ("stat", "", "bad-path"),
        ("names", "d/", "bad-path"),
        ("values", "/d//", "bad-path"),
        ("get", "/d/f/", "no-node"),
        ("get", "/d/", "is-directory"),
        ("names", "/d/f", "bad-request"),
        ("values", "/d/f", "bad-request"),
        ("names", "/no/", "no-node"),
    ],
)
def test_a_bad_read_is_rejected_with_its_error_and_counted(kind: str, path: str, error: str, fresh: bool) -> None:
    harness, client = _harness()
    assert harness.do(client.read, kind, path, fresh=fresh).error == error
    assert _errors(harness) == [error]
    _continues(harness)


def test_a_version_that_is_another_one_is_rejected() -> None:
    harness, client = _harness()
    assert harness.do(client.put, "/d/f", b"new", version=7).error == "bad-version"
    assert harness.do(client.delete, "/d/f", version=7).error == "bad-version"
    assert _errors(harness) == ["bad-version"] * 2
    _continues(harness)


@pytest.mark.parametrize(("path", "kept"), [("/d/no", 1), ("no", 0), ("/d/", 0)])
def test_a_watch_on_what_does_not_exist_is_kept_and_one_with_a_bad_read_is_not(path: str, kept: int) -> None:
    harness, client = _harness()
    fired: list[str] = []
    answer = harness.do(client.read, "get", path, watch=lambda notice: fired.append(notice.path))
    assert answer.error == {"/d/no": "no-node", "no": "bad-path", "/d/": "is-directory"}[path]
    assert len(client.watches) == kept
    _continues(harness)
    assert harness.do(client.create, "/d/no", b"").ok
    harness.run(1)
    assert fired == ["/d/no"] * kept
    assert list(harness.tables.view_columns("nuwa.watch_fired").get("path", ())) == ["/d/no"] * kept


@pytest.mark.parametrize("operation", ["put", "read"])
def test_who_comes_with_a_session_that_has_expired_is_notified(operation: str) -> None:
    harness, _ = _harness()
    gone = harness.client("r1/m2", "gone")
    harness.owners["gone"].kill()
    harness.run(5)
    (expired,) = harness.tables.view_columns("nuwa.session_expired")["session"]
    assert expired == gone.session
    # Somebody has kept the number, and uses it at a server that does not know him.
    owner = harness.sim.owner("late")
    late = harness.cell.client(owner, harness.datacenter.machine("r1/m2"), "late", first=3)
    over: list[int] = []
    late.on_session_end.append(lambda: over.append(harness.sim.now))
    late.start(gone.session, 0)
    started_ns = harness.sim.now
    if operation == "put":
        assert harness.do(late.put, "/d/f", b"new").error == "session-expired"
    else:
        # A server answers the reads of those who are connected to it: else a watch would be set nowhere.
        assert harness.do(late.read, "get", "/d/f", watch=lambda notice: None).error == "session-expired"
        harness.run(2)
    assert len(over) == 1
    assert over[0] - started_ns < 2 * SECOND
    assert harness.do(late.put, "/d/f", b"new").error == "session-expired"
    assert set(_errors(harness, "late")) == {"session-expired"}
    lost = harness.tables.view_columns("nuwa.session_lost")
    assert ("late", "expired") in set(zip(lost["owner"], lost["reason"], strict=True))
    _continues(harness)


def test_every_operation_ends_when_the_session_does_also_the_reads_in_flight() -> None:
    harness, client = _harness(session="1s")
    alone = harness.datacenter.machine("r0/m2")
    others = [machine for machine in harness.datacenter.machines if machine is not alone]
    harness.datacenter.network.partition([[alone], others])
    ended: list[str] = []
    for _ in range(8):
        client.read("get", "/d/f", lambda answer: ended.append(answer.error))
        client.put("/d/f", b"new", lambda answer: ended.append(answer.error))
        harness.run(0.2)
    harness.run(10)
    assert client.is_over
    assert ended == ["session-expired"] * 16
    _continues(harness)


def test_a_client_that_the_guard_does_not_let_through_is_notified() -> None:
    harness, client = _harness()
    harness.guard.rejected["nuwa/bad"] = "no right to anything"
    answer = harness.do(client.put, "/d/f", b"new")
    assert answer.error == "denied"
    assert _errors(harness) == ["denied"]
    _continues(harness)


def test_an_all_or_nothing_change_of_which_one_part_is_bad_changes_nothing() -> None:
    harness, client = _harness()
    for bad, error in ((Create("x"), "bad-path"), (Delete("/d/"), "not-empty"), (Put("/no", b""), "no-node")):
        assert harness.do(client.multi, (Put("/d/f", b"new"), Create("/d/g"), bad)).error == error
    assert _errors(harness) == ["bad-path", "not-empty", "no-node"]
    assert harness.do(client.multi, ()).value == ()
    _continues(harness)


@pytest.mark.parametrize("operation", ["create", "put", "delete"])
def test_a_session_is_of_no_use_to_another_subject(operation: str) -> None:
    harness, client = _harness()
    thief = harness.client("r3/m2", "thief")
    thief.session = client.session
    arguments = ("/d/g", b"") if operation == "create" else ("/d/f", b"new") if operation == "put" else ("/d/f",)
    assert harness.do(getattr(thief, operation), *arguments).error == "denied"
    assert harness.do(client.read, "get", "/d/f", fresh=True).value == b"old"
    _continues(harness)


def test_a_write_that_is_denied_after_its_session_has_ended_ends_once() -> None:
    harness, client = _harness()
    harness.guard.rejected[client.subject] = "revoked"
    ended: list[Any] = []
    client.put("/d/f", b"new", ended.append)
    client.close()
    harness.run(1)
    assert [answer.error for answer in ended] == ["session-expired"]
    _continues(harness)
