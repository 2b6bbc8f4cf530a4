"""Users' servers keep the habits of SimPy: computed durations, processes of any origin, and concurrent syncs."""

import pytest

from feitian_sim.scenario import build, load
from tests.support.own_servers import FIRST, assert_reported, run_ring, write_ring


@pytest.mark.parametrize(
    "wait",
    [
        "yield self.timeout(duration)",
        "yield self.env.timeout(duration)",
        "yield self.compute(duration)",
        "yield self.gather([self.call(self.successor, Ping(), timeout=duration)])",
    ],
)
def test_a_computed_duration_is_rounded_to_nanoseconds(tmp_path, wait):
    server = f"""
        def ping(self, ping):
            yield self.event()

        def run(self):
            for duration in f"{{0.29803663238906214}}ms", f"{{0.00001}}s", f"{{1 / 3}}us":
                before_ns = self.env.now
                {wait}
                self.note(self.env.now - before_ns)
    """
    assert [waited_ns for _, waited_ns in run_ring(tmp_path, server)] == [298_037, 10_000, 333]


def test_a_load_sleeps_for_a_computed_duration(tmp_path):
    client = 'yield self.sleep(f"{1e-05 / 3}s"); self.shared["notes"] = [self.now_s]'
    assert run_ring(tmp_path, "pass", client=client) == [3333e-9]


STARTS = ["self.process({})", "self.env.process({})", "simpy.Process(self.env, {})"]
TICKING = """
    def start(self):
        if self.first and not self.now_s:
            {}

    def tick(self):
        for _ in range(3):
            yield self.timeout("100ms")
            self.note("tick")
"""


@pytest.mark.parametrize("start", STARTS)
@pytest.mark.parametrize(
    ("fault", "times_s"),
    [("kind: process-kill, restart_after: 10ms", [0.1]), ("kind: process-pause, duration: 350ms", [0.1, 0.5, 0.6])],
)
def test_a_process_ends_and_pauses_with_its_server(tmp_path, start, fault, times_s):
    notes = run_ring(tmp_path, TICKING.format(start.format("self.tick()")), f"{{{fault}, at: 150ms, {FIRST}}}")
    assert [time_s for time_s, _ in notes] == times_s


@pytest.mark.parametrize("start", STARTS)
def test_a_process_returns_its_value_and_can_be_interrupted(tmp_path, start):
    server = f"""
        def run(self):
            self.child = {start.format("self.wait()")}
            yield self.timeout("100ms")
            self.child.interrupt("wake up")
            self.note((yield self.child))

        def wait(self):
            try:
                yield self.event()
            except simpy.Interrupt as interrupt:
                return interrupt.cause, self.env.active_process is self.child
    """
    assert run_ring(tmp_path, server) == [(0.1, ("wake up", True))]


@pytest.mark.parametrize("start", STARTS)
def test_a_server_that_has_just_crashed_starts_no_process(tmp_path, start):
    server = f"""
        def run(self):
            yield self.timeout("600ms")
            rejected = self.append("record")
            {start.format("self.haunt()")}
            yield rejected

        def haunt(self):
            self.note("ran")
            yield self.timeout("0s")
    """
    assert run_ring(tmp_path, server, "{kind: disk-readonly, at: 100ms, target: {machine: r0/m0}}") == []


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("yield simpy.Timeout(self.env, 5)", 'self.timeout("50ms")'),
        ("yield simpy.Timeout(self.env, 0.5)", 'self.timeout("50ms")'),
        ("yield simpy.Timeout(self.env, 0)", 'self.timeout("50ms")'),
        ("self.env.schedule(self.event(), delay=5)", 'self.timeout("50ms")'),
        ("yield self.timeout(f'{-0.001}s')", "cannot be negative"),
        ("yield self.timeout(f'{float(\"inf\")}s')", "is not a time"),
    ],
)
def test_a_wrong_duration_is_reported_with_its_line(tmp_path, statement, message):
    assert_reported(tmp_path, f"def ping(self, ping):\n    {statement}  # here\n    yield self.timeout('1ms')", message)


STORE = """
    def run(self):
        for number in range({clients}):
            self.process(self.write(number))
            yield self.timeout("100us")

    def write(self, number):
        while True:
            record = (number, self.now_s)
            yield self.append(record)
            yield self.sync()
            self.note(record)
"""
HARD_DISK = "cluster.machine.disk=hdd-2tb"


def test_concurrent_syncs_share_a_flush(tmp_path):
    """Each writer misses the running flush and takes the next, so 32 of them get 16 times the rate."""

    def count_writes(clients: int) -> int:
        return len(run_ring(tmp_path, STORE.format(clients=clients), overrides=[HARD_DISK]))

    alone = count_writes(1)
    assert 30 < alone < 250
    assert count_writes(32) / alone == pytest.approx(16, rel=0.15)


def test_syncs_without_a_record_between_them_need_one_flush(tmp_path):
    server = """
        def run(self):
            for count in 1, 5:
                yield self.append("record")
                before_ns = self.env.now
                yield self.all_of([self.sync() for _ in range(count)])
                self.note(self.env.now - before_ns)
    """
    (_, one_ns), (_, five_ns) = run_ring(tmp_path, server)
    assert five_ns < 1.5 * one_ns


@pytest.mark.parametrize("crash_ms", [100, 104, 109, 113])
def test_a_shared_flush_acknowledges_only_what_survives_a_crash(tmp_path, crash_ms):
    recovery = """
    def start(self):
        if self.first and self.now_s:
            self.shared["recovered"] = yield self.read_log()
        else:
            super().start()
    """
    crash = f"{{kind: machine-crash, at: {crash_ms}ms, duration: 100ms, {FIRST}}}"
    platform = build(load(write_ring(tmp_path, STORE.format(clients=32) + recovery, crash), [HARD_DISK]))
    platform.run()
    shared = platform.sim.plugins.shared
    assert len(shared["notes"]) > 32
    assert [record for _, record in shared["notes"]] == shared["recovered"]
