"""What is measured of Nuwa's clients: a service that answers no more is seen, though nothing signals its end."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import AtLeast, Tables, get_upper_bound, measure
from feitian_sim.nuwa.metrics import METRICS
from feitian_sim.scenario import build, load
from tests.support.nuwa.nuwa_harness import Harness

Table = Mapping[str, list[Any]]


@pytest.mark.slow
def test_writes_that_end_with_the_majority_pause_until_the_end() -> None:
    loaded = load(Path(__file__).with_name("majority-lost.yaml"))
    ran = build(loaded).run()
    (outcome,) = [expectation.check(ran.metrics) for expectation in loaded.expectations]
    assert not outcome.held
    assert outcome.found == pytest.approx(60, abs=1)
    # The log has no leader either, the authority has lost its office, and nobody can declare its session over.
    assert ran.metrics["nuwa.leaderless_s.max"] == pytest.approx(60, abs=1)
    assert ran.metrics["zhongkui.leaderless_s.open"] == 1
    assert ran.metrics["nuwa.session_expiry_s.open"] >= 4
    assert ran.metrics["faults.active_at_end_count"] == 2


@pytest.mark.parametrize("elide", [True, False])
def test_the_silence_of_a_session_spans_a_failover(elide: bool) -> None:
    harness = Harness(elide=elide, log={"election_timeout": "5s"})
    client = harness.client("r3/m2")
    harness.run(10)
    killed_s = harness.sim.now / 1e9
    harness.owners[client.name].kill()
    harness.cell.daemons[harness.leader()].machine.crash("test")
    harness.run(20)
    expired = harness.tables.view_columns("nuwa.session_expired")
    (silent_s,) = expired["time_s"] - expired["last_heartbeat_s"]
    # The client pinged every second. The new leader has counted only the session's 3 s.
    assert 0 <= silent_s - (expired["time_s"][0] - killed_s) <= 1
    assert silent_s > 3.75 + 3


def operations(*rows: tuple[str, float, float, str]) -> Table:
    """Operations of the load ``w``: what, from when, until when, and the error."""
    ops, starts, ends, errors = zip(*rows, strict=True)
    return {"time_s": [*ends], "owner": ["w-0"] * len(rows), "op": [*ops], "start_s": [*starts], "error": [*errors]}


def measured(ended: Table | None, open_since_s: tuple[float, ...] = (), *, complete: bool = False) -> dict[str, float]:
    """The metrics of 100 s in which a load wrote; ``open_since_s``: writes that nobody has answered."""
    tables: dict[str, Table] = {"nuwa.account": {"time_s": [100.0], "load": ["w"]}}
    if ended is not None:
        tables["nuwa.operation"] = ended
    if complete:
        tables["run.load_complete"] = {"time_s": [100.0], "load": ["w"]}
    if open_since_s:
        count = len(open_since_s)
        texts = {"ends_as": ["nuwa.operation"] * count, "what": ["put"] * count, "load": ["w"] * count}
        tables["run.unfinished"] = {"time_s": [100.0] * count, **texts, "start_s": [*open_since_s], "count": [1] * count}
    columns = {kind: {name: np.array(values) for name, values in table.items()} for kind, table in tables.items()}
    return measure(METRICS, Tables(lambda kind: columns.get(kind, {}), duration_s=100.0))


def test_a_load_of_which_nothing_was_ever_answered_is_not_silent() -> None:
    values = measured(None, (10.0, 20.0))
    assert values["nuwa.write_latency_s.max"] == 90
    assert (values["nuwa.write_latency_s.count"], values["nuwa.write_latency_s.open"]) == (0, 2)
    assert values["nuwa.writes_per_s"] == 0
    assert (values["nuwa.write_pause_s"], get_upper_bound(values["nuwa.write_pause_s"])) == (90, np.inf)
    assert "nuwa.read_pause_s" not in values


def test_a_pause_lasts_from_the_first_request_and_to_the_end() -> None:
    steady = [("put", float(at), at + 0.5, "") for at in range(0, 100, 2)]
    # The first success comes late.
    assert measured(operations(("put", 0.0, 7.0, ""), *steady[4:]))["nuwa.write_pause_s"] == 7
    # Between calls no client waits.
    assert measured(operations(*steady))["nuwa.write_pause_s"] == 0.5
    # Nothing succeeds from 12 s on: requests fail, or nobody answers them.
    for failing in (
        measured(operations(*steady[:6], *[("put", float(at), at + 1.0, "no-leader") for at in range(12, 99)])),
        measured(operations(*steady[:6]), (12.0,)),
    ):
        assert isinstance(failing["nuwa.write_pause_s"], AtLeast)
        assert (failing["nuwa.write_pause_s"], get_upper_bound(failing["nuwa.write_pause_s"])) == (88, np.inf)


def test_a_load_that_is_done_does_not_pause() -> None:
    few = operations(("put", 0.0, 1.0, ""), ("put", 2.0, 3.0, ""), ("put", 4.0, 10.0, "no-leader"))
    assert measured(few, complete=True)["nuwa.write_pause_s"] == 6
    assert measured(few)["nuwa.write_pause_s"] == 96


def test_the_last_write_of_a_load_may_still_make_the_longest_pause() -> None:
    pause_s = measured(operations(("put", 0.0, 1.0, ""), ("put", 2.0, 60.0, "")), (61.0,), complete=True)[
        "nuwa.write_pause_s"
    ]
    assert (pause_s, get_upper_bound(pause_s)) == (58, np.inf)
