"""The configuration database: what a rollout leaves, what a rollback takes back, and snapshots."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.dayu.database import (
    Command,
    ControlRollout,
    Database,
    PassGate,
    PlaceRole,
    RecordInstalled,
    RecordOffline,
    StartBatch,
    StartRollout,
)
from feitian_sim.dayu.plan import Batch, Role

MACHINES = ("r0/m0", "r0/m1", "r1/m0")
ROLES = (Role("nuwa.server", MACHINES, is_group=True), Role("pangu.chunkserver", MACHINES, is_group=False))
VERSIONS = (("nuwa", "1.1"), ("pangu", "1.1"))
BATCHES = (
    Batch("nuwa.server", "1.1", MACHINES[:1], 1, 0, is_canary=True),
    Batch("nuwa.server", "1.1", MACHINES[1:], 2, 0),
    Batch("pangu.chunkserver", "1.1", MACHINES, 3, 0),
)
START = StartRollout("order 0", "upgrade", VERSIONS, BATCHES, 7)


def _database(*commands: Command) -> Database:
    database = Database(ROLES, "1.0")
    for index, command in enumerate(commands):
        assert database.apply(index + 1, command) == ""
    return database


def _ran(place: int, *, but: str = "") -> list[Command]:
    """The commands of a batch that all its machines execute."""
    batch = BATCHES[place]
    done = [RecordInstalled(machine, batch.role, "1.1", "") for machine in batch.machines if machine != but]
    return [StartBatch(1, place, batch.machines), *done]


def test_a_rollout_that_is_done_leaves_its_versions():
    steps = [command for place in range(3) for command in (*_ran(place), PassGate(1, place, requested=False))]
    database = _database(START, *steps)
    assert database.rollout is None
    assert (database.get_version("nuwa"), database.get_version("pangu"), database.machines_affected) == ("1.1", "1.1", 3)
    assert not database.waiting


def test_a_machine_that_hands_a_server_over_still_gets_its_other_versions():
    steps = [command for place in range(2) for command in (*_ran(place), PassGate(1, place, requested=False))]
    database = _database(START, *steps, StartBatch(1, 2, MACHINES), PlaceRole("nuwa.server", "r0/m1", "r1/m1"))
    assert database.list_missing("r0/m1") == ("pangu.chunkserver",)
    assert database.list_missing("r1/m1") == ("nuwa.server",)


def test_one_rollout_at_a_time_and_each_order_once():
    database = _database(START)
    rejection = database.apply(2, StartRollout("order 1", "upgrade", VERSIONS, BATCHES, 8))
    assert rejection == "rollout 1 is in progress: wait for its end, or stop it"
    assert database.apply(3, START) == ""
    assert database.rollouts == 1
    # The answer to an order stays the same when the order comes again.
    database.apply(4, ControlRollout(1, "stop", "enough"))
    assert database.apply(5, StartRollout("order 1", "upgrade", VERSIONS, BATCHES, 8)) == rejection


def test_a_rollback_takes_back_the_last_batch_first_and_none_that_was_not_ordered():
    database = _database(
        START, *_ran(0), PassGate(1, 0, requested=False), *_ran(1, but="r1/m0"), ControlRollout(1, "rollback", "bad")
    )
    rollout = database.rollout
    assert rollout is not None
    back = [(batch.role, batch.version, batch.machines) for batch in rollout.batches[rollout.place :]]
    assert back == [("nuwa.server", "1.0", MACHINES[1:]), ("nuwa.server", "1.0", MACHINES[:1])]


def test_a_machine_whose_order_is_taken_back_must_say_so():
    """It may have executed the order meanwhile, though nobody has learned of it."""
    database = _database(
        START, StartBatch(1, 0, MACHINES[:1]), ControlRollout(1, "rollback", "bad"), StartBatch(1, 1, MACHINES[:1])
    )
    assert database.get_desired("r0/m0", "nuwa.server") == database.get_installed("r0/m0", "nuwa.server") == "1.0"
    assert database.list_missing("r0/m0") == ("nuwa.server",)
    assert not database.is_batch_done()
    assert database.apply(9, RecordInstalled("r0/m0", "nuwa.server", "1.1", "")) == "another version is wanted by now"
    assert database.apply(10, RecordInstalled("r0/m0", "nuwa.server", "1.0", "")) == ""
    assert database.is_batch_done()


def test_a_gate_that_waited_before_the_rollback_opens_nothing_behind_it():
    database = _database(START, *_ran(0), ControlRollout(1, "rollback", "bad"), StartBatch(1, 1, MACHINES[:1]))
    assert database.apply(9, PassGate(1, 0, requested=False)) == "the rollout is elsewhere"
    assert not database.is_batch_done()


def test_who_is_away_is_not_waited_for_and_gets_its_version_later():
    database = _database(START, StartBatch(1, 0, MACHINES[:1]), RecordOffline("r0/m0", 3))
    assert database.is_batch_done()
    assert database.waiting == ("r0/m0",)


_machines = st.sampled_from(MACHINES)
_roles = st.sampled_from([role.name for role in ROLES])
_places = st.integers(0, 4)
_rollouts = st.integers(1, 2)
_actions = st.sampled_from(["pause", "resume", "rollback", "stop"])
_errors = st.sampled_from(["", "", "it is broken"])
_commands = st.one_of(
    st.builds(StartRollout, st.sampled_from("abc"), st.just("upgrade"), st.just(VERSIONS), st.just(BATCHES), st.just(7)),
    st.builds(StartBatch, _rollouts, _places, st.lists(_machines, unique=True).map(tuple)),
    st.builds(
        RecordInstalled, _machines, _roles, st.sampled_from(["1.0", "1.1"]), st.sampled_from(["", "", "it is broken"])
    ),
    st.builds(RecordOffline, _machines, st.sampled_from([-1, 5])),
    st.builds(PassGate, _rollouts, _places, st.booleans()),
    st.builds(ControlRollout, _rollouts, _actions, st.just("reason"), st.integers(-1, 4)),
)


@pytest.mark.slow
@given(st.lists(_commands, max_size=25), st.lists(_commands, max_size=25))
def test_a_database_restored_from_its_image_continues_alike(before: list[Command], after: list[Command]):
    first, second = Database(ROLES, "1.0"), Database(ROLES, "1.0")
    for index, command in enumerate([START, *before]):
        first.apply(index, command)
    image, _ = first.take_snapshot()
    expected = [first.apply(100 + index, command) for index, command in enumerate(after)]
    # The image is as it was, whatever has happened to the first since.
    second.restore(image)
    assert [second.apply(100 + index, command) for index, command in enumerate(after)] == expected
    assert vars(second) == vars(first)
