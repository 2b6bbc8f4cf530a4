"""What readers of log files may see, and what breaks the invariants of logs."""

from types import SimpleNamespace

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.pangu.invariants.logs import LogsAreWhole, SealedLogsStay
from feitian_sim.scenario import build, load_text

A1, A2, A3, B1 = "a~1#1+0:10=00", "a~1#2+0:20", "a~1#3+0:5", "b~1#1+0:7=01"


def reported(invariant, *facts, start_ns=0):
    """Tell facts in order, one every ten nanoseconds: appends as (offset, record), reads as texts."""
    for place, fact in enumerate(facts, start_ns):
        now_ns = place * 10
        if isinstance(fact, str):
            read = SimpleNamespace(
                client="c", path="/log", started_ns=now_ns - 1, content=fact, offset_bytes=0, end_bytes=-1
            )
            invariant.build_subscriptions()["pangu.records_read"](now_ns, read)
        else:
            offset, record = fact
            appended = SimpleNamespace(path="/log", writer="", offset_bytes=offset, content=record)
            invariant.build_subscriptions()["pangu.log_appended"](now_ns, appended)
    return invariant.evaluated


def watch_new_file(kind: str) -> LogsAreWhole:
    """Return the invariant after the file `/log` was created with this kind."""
    invariant = LogsAreWhole()
    invariant.build_subscriptions()["pangu.record_chosen"](0, _record(1, "create", kind))
    return invariant


def test_a_log_has_what_was_acknowledged_and_may_have_more():
    assert reported(watch_new_file("log"), (0, A1), f"{A1} {A2}", (30, A3), f"{A1} {A2} {A3} {B1}") == 4


@pytest.mark.parametrize(
    ("facts", "text"),
    [
        (((0, A1), (10, A2), A1), "nothing at 10"),
        (((0, A1), (10, A2), f"{A2} {A1}"), "after number 2"),
        (((0, A1), f"{A1} {A1}"), "after number 1"),
        (((0, A1), f"{B1} {A1}"), "at 0"),
        (((0, A1), (0, B1)), "acknowledged at 0"),
        (((0, A1), f"{A1} {B1} {A2}"), "after records of b~1"),
    ],
)
def test_what_is_missing_twice_or_out_of_order_is_seen(facts, text):
    with pytest.raises(InvariantViolated, match=text):
        reported(watch_new_file("log"), *facts)


def _record(index, op, other=""):
    return SimpleNamespace(index=index, op=op, path="/log", other=other)


def test_a_sealed_log_reads_the_same_and_gets_nothing():
    stays = SealedLogsStay()
    chosen = stays.build_subscriptions()["pangu.record_chosen"]
    chosen(0, _record(1, "add"))
    reported(stays, A1, f"{A1} {A2}")
    chosen(15, _record(2, "finish"))
    reported(stays, f"{A1} {A2}", f"{A1} {A2}", start_ns=20)
    with pytest.raises(InvariantViolated, match="sealed with 2"):
        reported(stays, A1, start_ns=30)
    # Another master emits the same record.
    chosen(500, _record(1, "add"))
    with pytest.raises(InvariantViolated, match="record 3"):
        chosen(500, _record(3, "writer", "b~1"))


def test_the_records_of_a_file_that_is_no_log_may_share_a_number():
    assert reported(watch_new_file(""), f"{A1} {A1}") == 0


@pytest.mark.slow
def test_a_snapshot_beside_logs_violates_no_invariant():
    text = """
    name: log-beside-snapshots
    seed: 18
    duration: 90s
    cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
    pangu: {}
    fuxi: {}
    ecs: {}
    load:
      - {kind: ecs-instances, program: history, clients: 2, lifetime: 50s, changes: {snapshot: 1}, change_every: 6s}
      - {kind: log-history, clients: 2, think: 5s, stop: 10s}
    check: {profile: none}
    """
    assert build(load_text(text)).run().violation is None
