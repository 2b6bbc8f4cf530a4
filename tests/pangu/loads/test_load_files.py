"""Loads of Pangu clients, against a cell that takes a fixed time for each operation."""

from collections.abc import Generator
from typing import Any

import pytest
from pydantic import TypeAdapter

from feitian_sim.hardware import ClusterConfig, DataCenter, Machine, TrafficClass
from feitian_sim.kernel import SECOND, Fact, FactTables, ScenarioError, SimulatedError, Simulation, fact
from feitian_sim.pangu.loads.file_operations import FileLoad
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario.load_kinds import LoadConfig
from tests.support.started_loads import started

LOAD: TypeAdapter[Any] = TypeAdapter(LoadConfig)
CLUSTER = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "clients": {"machines": 3}})


@fact("pangu.operation")
class Operation(Fact):
    """The fields of the real fact that a load looks at."""

    load: str
    ok: bool


class FakeClient:
    """Takes ``cell.took_ns`` for each operation, notes it and reports it."""

    def __init__(self, cell: FakeCell, machine: str, name: str, load: str) -> None:
        self.cell, self.machine, self.name, self.load = cell, machine, name, load

    def _take(self, *what: object) -> Generator[Any, Any]:
        self.cell.done.append((self.cell.sim.now / SECOND, self.name, *what))
        if self.cell.took_ns:
            yield self.cell.sim.timeout(self.cell.took_ns)
        if self.cell.reports:
            self.cell.sim.emit(Operation(self.load, not self.cell.rejects))
        if self.cell.rejects:
            raise SimulatedError("refused")

    def create(self, path: str) -> Any:
        return self._take("create", path)

    def write_file(self, path: str, size_bytes: int, request_bytes: int | None = None) -> Any:
        return self._take("write", path, size_bytes)

    def read_file(self, path: str, offset: int = 0, length: int | None = None) -> Any:
        return self._take("read", path, offset, length)

    def append(self, path: str, size_bytes: int) -> Any:
        return self._take("append", path, size_bytes)

    def snapshot(self, path: str, new_path: str) -> Any:
        return self._take("snapshot", path, new_path)

    def rename(self, path: str, new_path: str) -> Any:
        return self._take("rename", path, new_path)

    def delete(self, path: str) -> Any:
        return self._take("delete", path)

    def truncate(self, path: str, left_bytes: int) -> Any:
        return self._take("truncate", path, left_bytes)

    def stat(self, path: str) -> Generator[Any, Any, int]:
        yield self.cell.sim.timeout(1)
        return 1000


class FakeCell:
    """A cell with a dataset of ``files`` files of 1000 bytes."""

    page_caches = None

    def __init__(self, sim: Simulation, took_ns: int = SECOND, files: int = 4) -> None:
        self.sim, self.took_ns, self.files = sim, took_ns, files
        self.rejects = False
        self.reports = True
        self.done: list[tuple[Any, ...]] = []
        self.clients: dict[str, str] = {}
        self.classes: dict[str, TrafficClass] = {}

    def client(self, machine: Machine, name: str, load: str = "", traffic_class: TrafficClass = "normal") -> FakeClient:
        self.clients[name] = machine.name
        self.classes[name] = traffic_class
        return FakeClient(self, machine.name, name, load)

    def master_machines(self) -> list[Any]:
        return []

    def dataset_paths(self) -> int:
        return self.files

    def dataset_path(self, number: int) -> str:
        return f"/data/{number}"

    def dataset_size_bytes(self, number: int) -> int:
        return 1000

    def operations(self, op: str) -> list[tuple[Any, ...]]:
        return [done for done in self.done if done[2] == op]


class Harness:
    """A cell under loads."""

    def __init__(self, *loads: dict[str, Any], seed: int = 1, **cell: Any) -> None:
        self.sim = Simulation(seed=seed)
        self.tables = FactTables(self.sim.facts)
        self.cell = FakeCell(self.sim, **cell)
        configs = [LOAD.validate_python(load) for load in loads]
        self.loads: list[Any] = list(started(DataCenter(self.sim, CLUSTER), configs, {PanguCell: self.cell}))

    def run(self, until_s: int = 10) -> Harness:
        self.sim.run_until(until_s * SECOND)
        assert [load.check() for load in self.loads] == [[]] * len(self.loads)
        return self


WRITE = {"kind": "write", "name": "w", "file_size": "1000B"}
ARRIVAL = {"arrival": {"kind": "constant", "rate": "2/s"}}


def test_a_closed_load_has_one_operation_per_client_in_flight() -> None:
    harness = Harness({**WRITE, "clients": 4}).run()
    assert [done[0] for done in harness.cell.done[:8]] == [0, 0, 0, 0, 1, 1, 1, 1]
    assert len(harness.cell.operations("write")) == 40
    assert [harness.cell.clients[f"w-{number}"] for number in range(4)] == [
        "clients/m0",
        "clients/m1",
        "clients/m2",
        "clients/m0",
    ]


def test_clients_start_evenly_over_the_ramp() -> None:
    """The first at the start, each of four a quarter of it after the one before; then nothing is different."""
    harness = Harness({**WRITE, "clients": 4, "start": "1s", "ramp": "2s"}, took_ns=100 * SECOND).run()
    assert [done[0] for done in harness.cell.done] == [1, 1.5, 2, 2.5]


def test_clients_transfer_in_the_class_of_their_load() -> None:
    harness = Harness({**WRITE, "clients": 1, "class": "online"}, {**WRITE, "name": "v", "clients": 1}).run()
    assert harness.cell.classes == {"w-0": "online", "v-0": "normal"}


def test_clients_think() -> None:
    harness = Harness({**WRITE, "clients": 1, "think": "3s"}).run()
    assert [done[0] for done in harness.cell.done] == [0, 4, 8]


def test_an_open_load_does_not_wait() -> None:
    harness = Harness({**WRITE, **ARRIVAL}, took_ns=100 * SECOND).run()
    assert [done[0] for done in harness.cell.done[:3]] == [0.5, 1, 1.5]
    assert len(harness.cell.done) == 19


def test_arrivals_beyond_max_in_flight_are_dropped_and_counted() -> None:
    harness = Harness({**WRITE, **ARRIVAL, "max_in_flight": 3}, took_ns=100 * SECOND).run()
    assert len(harness.cell.done) == 3
    assert harness.loads[0].driver.dropped == 16
    assert harness.tables.view_columns("workloads.dropped")["arrival"].tolist() == list(range(3, 19))


def test_a_slow_system_moves_no_draw() -> None:
    sizes = {
        "kind": "write",
        "name": "w",
        "file_size": {"kind": "uniform", "low": "1B", "high": "1MB"},
        "max_in_flight": 2,
    }
    open_load = {**sizes, "arrival": {"kind": "poisson", "rate": "5/s"}}
    fast, slow = Harness(open_load, took_ns=1).run(), Harness(open_load, took_ns=2 * SECOND).run()
    by_arrival = {done[3]: done for done in fast.cell.done}
    assert slow.loads[0].driver.dropped > 0
    assert all((by_arrival[done[3]][0], by_arrival[done[3]][4]) == (done[0], done[4]) for done in slow.cell.done)


def test_start_stop_and_limit_bound_the_load() -> None:
    harness = Harness({**WRITE, "clients": 2, "start": "2s", "stop": "5s"}).run()
    assert {done[0] for done in harness.cell.done} == {2, 3, 4}
    assert len(Harness({**WRITE, "clients": 3, "limit": 7}).run().cell.done) == 7
    assert len(Harness({**WRITE, **ARRIVAL, "limit": 7}).run().cell.done) == 7


def test_failures_are_counted_and_do_not_stop_the_clock() -> None:
    harness = Harness({**WRITE, "clients": 1}, took_ns=0)
    harness.cell.rejects = True
    harness.run()
    load: FileLoad = harness.loads[0]
    assert (load.driver.failed, load.driver.succeeded, load.driver.in_flight) == (10, 0, 0)


def test_a_success_that_no_fact_reports_is_found() -> None:
    harness = Harness({**WRITE, "clients": 1})
    harness.cell.reports = False
    harness.sim.run_until(5 * SECOND)
    assert "only 0 pangu.operation facts say so" in harness.loads[0].check()[0]


def test_reads_choose_from_the_dataset() -> None:
    harness = Harness({"kind": "read", "clients": 2, "read_size": "100B"}).run()
    paths = {done[3] for done in harness.cell.done}
    assert paths == {f"/data/{number}" for number in range(4)}
    assert all(0 <= done[4] <= 900 and done[5] == 100 for done in harness.cell.done)


def test_reads_over_another_load_wait_for_its_first_file() -> None:
    harness = Harness({**WRITE, "clients": 1, "limit": 2}, {"kind": "read", "clients": 1, "over": "w"}).run()
    reads = harness.cell.operations("read")
    assert reads[0][0] == 1
    assert {done[3] for done in reads} == {"/w/c0-0", "/w/c0-1"}


def test_appends_go_to_files_that_the_load_makes_first() -> None:
    harness = Harness({"kind": "append", "name": "log", "clients": 3, "record_size": "10B", "files": 2}).run(20)
    assert [done[3] for done in harness.cell.operations("create")] == ["/log/log-0", "/log/log-1"]
    appends = harness.cell.operations("append")
    assert {done[3] for done in appends} == {"/log/log-0", "/log/log-1"}
    assert appends[0][0] >= 1


def test_the_files_of_appends_are_made_in_the_end_although_the_master_is_away() -> None:
    harness = Harness({"kind": "append", "name": "log", "clients": 1, "record_size": "10B"}, took_ns=0)
    harness.cell.rejects = True
    harness.sim.run_until(5 * SECOND)
    harness.cell.rejects, harness.cell.took_ns = False, SECOND
    harness.run(20)
    assert harness.cell.operations("append")


def test_a_mix_reads_what_it_wrote() -> None:
    mix = {"kind": "mix", "name": "m", "ratios": {"read": 1, "write": 1}, "file_size": "1kB", "over": "own"}
    harness = Harness({**mix, "clients": 2}, took_ns=SECOND // 100).run()
    written = {done[3] for done in harness.cell.operations("write")}
    assert {done[3] for done in harness.cell.operations("read")} <= written
    assert harness.cell.operations("read")


def test_a_mix_changes_only_files_that_are_there() -> None:
    ratios = {"append": 2, "snapshot": 2, "truncate": 1, "rename": 2, "delete": 2}
    mix = {"kind": "mix", "name": "m", "ratios": ratios, "record_size": "1kB", "files": 2}
    harness = Harness({**mix, "clients": 3}, took_ns=SECOND // 100).run()
    there: dict[str, None] = {}
    for _, _, op, path, *rest in harness.cell.done:
        if op in ("rename", "delete"):
            del there[path]
        if op in ("rename", "snapshot"):
            there[rest[0]] = None
        if op in ("append", "snapshot", "truncate"):
            assert path in ("/m/log-0", "/m/log-1")
    cuts = [done[4] for done in harness.cell.operations("truncate")]
    assert min(cuts) < 200 < 800 < max(cuts) <= 1000
    assert harness.cell.operations("delete")


def test_a_load_of_files_needs_a_cell(sim: Simulation) -> None:
    with pytest.raises(ScenarioError, match="there is no PanguCell"):
        started(DataCenter(sim, CLUSTER), [LOAD.validate_python({**WRITE, "clients": 1})])


def test_a_load_of_the_user_s_own_runs_as_it_is(sim: Simulation) -> None:
    class Own:
        def setup(self, context: Any) -> None:
            self.sim = context.sim

        def start(self) -> None:
            self.sim.call_later(SECOND, setattr, self, "ran", True)

        def check(self) -> list[str]:
            return [] if self.ran else ["did not run"]

    (load,) = started(DataCenter(sim, CLUSTER), [Own()])
    sim.run_until(2 * SECOND)
    assert load.check() == []
    with pytest.raises(ScenarioError, match="lacks setup, start, check"):
        started(DataCenter(sim, CLUSTER), [object()])
