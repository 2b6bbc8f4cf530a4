"""The Inspector's figures against closed forms, published formulas and sums over everything that happened."""

import math
from typing import Any

import pytest

from feitian_sim.hardware import ClusterConfig, Daemon, DataCenter, Machine
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kernel.units import MB
from feitian_sim.kuafu import IncomingCall, Kuafu, Need
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.ecs.host.shared_cores import SharedCores, VirtualCores
from feitian_sim.shennong.inspector import Inspector, Reader
from feitian_sim.shennong.metric_catalogue import METRICS
from tests.support.fake_guard import Name, PlainGuard

NEED = Need("call", "test://echo")
DISK = {
    "constant_time": True,
    "read_bandwidth": "100MB/s",
    "write_bandwidth": "100MB/s",
    "seek": "8ms",
    "queue_gain": 1,
    "cache": "1MB",
    "sync_latency": "2ms",
}


def measured(sim: Simulation, cores: int = 4, **cluster: Any) -> DataCenter:
    """Two racks of two machines with two disks each."""
    machine = {"cores": cores, "disks": 2, "disk": DISK, "memory": "10GB"}
    config = {"racks": 2, "machines_per_rack": 2, "machine": machine, **cluster}
    return DataCenter(sim, ClusterConfig.model_validate(config), measured=True)


def daemon(machine: Machine, role: str) -> Daemon:
    """A process that does nothing by itself."""
    made = Daemon(machine, f"{role}@{machine.name}", role, lambda _: None)
    made.start()
    return made


def readers(machine: Machine, *metrics: str) -> list[Reader]:
    inspector = Inspector(machine)
    return [inspector.create_reader(metric) for metric in metrics]


def read(sim: Simulation, *of: Reader) -> list[list[float]]:
    return [reader.read(sim.now) for reader in of]


def test_every_figure_of_the_table_is_read_for_each_of_its_subjects(sim: Simulation) -> None:
    machine = measured(sim).machine("r0/m1")
    daemon(machine, "a.server")
    daemon(machine, "b.server")
    inspector = Inspector(machine)
    subjects = {metric: inspector.list_subjects(metric) for metric in METRICS}
    assert subjects["machine.cpu_wait_s"] == ("r0/m1",)
    assert subjects["disk.busy_ratio"] == ("r0/m1/d0", "r0/m1/d1")
    assert subjects["process.up"] == ("a.server@r0/m1", "b.server@r0/m1")
    for metric_name, names in subjects.items():
        assert len(inspector.create_reader(metric_name).read(0)) == len(names), metric_name


@pytest.mark.slow
@pytest.mark.parametrize(("cores", "load"), [(1, 0.6), (3, 0.8)])
def test_poisson_jobs_wait_as_erlang_says(sim: Simulation, cores: int, load: float) -> None:
    """M/M/c: the probability of waiting is Erlang's C, the mean wait C / (c mu - lambda)."""
    machine = measured(sim, cores).machine("r0/m0")
    process = daemon(machine, "server")
    draws, mean_ns = sim.stream("test.jobs"), MILLISECOND
    busy, wait, cpu = readers(machine, "machine.cpu_busy_ratio", "machine.cpu_wait_s", "process.cpu_cores")

    def arrive() -> None:
        machine.cpu.submit(int(-math.log(1 - draws.uniform()) * mean_ns), process.owner, lambda: None)
        sim.call_later(int(-math.log(1 - draws.uniform()) * mean_ns / cores / load), arrive)

    arrive()
    sim.run_until(60 * SECOND)
    offered = cores * load
    last = offered**cores / math.factorial(cores) / (1 - load)
    waits = last / (sum(offered**k / math.factorial(k) for k in range(cores)) + last)
    assert busy.read(sim.now) == pytest.approx([load], rel=0.02)
    assert cpu.read(sim.now) == pytest.approx([offered], rel=0.02)
    assert wait.read(sim.now) == pytest.approx([waits * 1e-3 / (cores - offered)], rel=0.08)


def test_processes_add_up_to_the_machine_and_to_its_energy(sim: Simulation) -> None:
    """A machine that draws 1 W more for each busy core uses as many joules as core seconds."""
    center = measured(sim, machines_per_rack=1, racks=1, machine={"cores": 4, "disks": 0, "power": {"watts": [0, 4]}})
    machine = center.machine("r0/m0")
    one, other = daemon(machine, "one"), daemon(machine, "other")
    owners = [one.owner, one.owner.create_part("one's part"), other.owner, sim.owner("no process of the machine")]
    draws = sim.stream("test.jobs")
    for number in range(400):
        at_ns, takes_ns = int(draws.uniform() * 9 * SECOND), int(draws.uniform() * 200 * MILLISECOND)
        sim.call_at(at_ns, machine.cpu.submit, takes_ns, owners[number % 4], lambda: None)
    sim.call_at(3 * SECOND, other.kill)
    sim.call_at(6 * SECOND, machine.crash, "test")
    sim.call_at(7 * SECOND, machine.restart)
    busy, cores = readers(machine, "machine.cpu_busy_ratio", "process.cpu_cores")
    total = 0.0
    for second in range(1, 11):
        sim.run_until(second * SECOND)
        (ratio,), of_processes = busy.read(sim.now), cores.read(sim.now)
        total += 4 * ratio
        assert sum(of_processes) <= 4 * ratio + 1e-9
        if second > 3:
            assert of_processes[1] == 0
    joules = center.energy.sum_joules(center.network.sum_carried())["machines"]
    assert total == pytest.approx(joules, rel=1e-9)
    assert machine.account is not None
    of_roles = {role: account.cpu.total for role, account in machine.account.processes.items()}
    assert sum(of_roles.values()) == pytest.approx(joules * SECOND * 1000, rel=1e-9)
    assert list(of_roles) == ["one", "other", ""]
    assert of_roles["one"] > 1.5 * of_roles[""] > 0


def test_a_job_counts_while_it_runs(sim: Simulation) -> None:
    machine = measured(sim).machine("r0/m0")
    process = daemon(machine, "server")
    (cores,) = readers(machine, "process.cpu_cores")
    machine.cpu.submit(10 * SECOND, process.owner, lambda: None)
    sim.run_until(4 * SECOND)
    assert cores.read(sim.now) == [1]
    sim.run_until(14 * SECOND)
    assert cores.read(sim.now) == [0.6]


def test_a_disk_is_busy_for_its_requests_and_its_transfers(sim: Simulation) -> None:
    """8 ms to position and 100 MB/s; a request waits for those before it."""
    center = measured(sim, sharing=None)
    disk, target = center.disk("r0/m0/d0"), center.disk("r1/m0/d1")
    process = daemon(disk.machine, "server")
    metrics = ("disk.busy_ratio", "disk.latency_s", "disk.bytes_per_s", "process.disk_bytes_per_s")
    of_disk = readers(disk.machine, *metrics)
    for _ in range(4):
        disk.read(MB, process.owner, lambda: None)
    sim.run_until(SECOND)
    busy, latency, bulk, moved = read(sim, *of_disk)
    assert busy == pytest.approx([4 * 0.018, 0])
    assert latency[0] == pytest.approx((1 + 2 + 3 + 4) / 4 * 0.018)
    assert math.isnan(latency[1])
    assert bulk == [0, 0]
    assert moved == [4 * MB]
    far = readers(target.machine, "disk.busy_ratio", "machine.received_bytes_per_s")
    center.network.transfer(
        disk.machine, target.machine, 100 * MB, disks_read=disk.read_links, disks_write=target.write_links,
        cap_bps=8 * 50 * MB, owner=process.owner, on_done=lambda _: None, on_fail=lambda *_: None,
    )  # fmt: skip
    sim.run_until(2 * SECOND)
    assert read(sim, *of_disk)[0] == pytest.approx([0.5, 0], rel=0.01)
    assert read(sim, *far) == [pytest.approx([0, 0.5], rel=0.01), pytest.approx([50 * MB], rel=0.01)]
    sim.run_until(4 * SECOND)
    assert read(sim, *of_disk)[2] == pytest.approx([25 * MB, 0], rel=0.01)
    assert disk.account is not None
    assert disk.account.bulk_bytes == 100 * MB


def test_what_a_client_writes_is_booked_to_the_process_that_keeps_it(sim: Simulation) -> None:
    center = measured(sim)
    target = center.disk("r0/m0/d0")
    keeper = daemon(target.machine, "keeper")
    daemon(target.machine, "other")
    target.machine.storage_role = keeper.role
    (moved,) = readers(target.machine, "process.disk_bytes_per_s")
    client = center.client_machines[0]
    center.network.transfer(
        client, target.machine, 10 * MB, disks_write=target.write_links, owner=sim.owner("client"),
        on_done=lambda _: None, on_fail=lambda *_: None,
    )  # fmt: skip
    sim.run_until(SECOND)
    assert moved.read(sim.now) == [10 * MB, 0]


def test_errors_and_a_failed_disk(sim: Simulation) -> None:
    disk = measured(sim).disk("r0/m0/d0")
    process = daemon(disk.machine, "server")
    errors, used, restarts = readers(disk.machine, "disk.errors_count", "disk.used_ratio", "process.restarts_count")
    disk.trouble.failing_syncs = 1
    disk.sync(process.owner, lambda: None)
    disk.allocate(disk.capacity_bytes // 4)
    sim.run_until(SECOND)
    assert read(sim, errors, used, restarts) == [[1, 0], [0.25, 0], [1]]
    assert errors.read(sim.now) == [0, 0]
    disk.fail("test")
    for _ in range(2):
        assert read(sim, errors, used) == [[1, 0], [1, 0]]


class Echo:
    """A request, and its answer."""

    wire_bytes = 1000


def test_answers_failures_and_bytes_of_a_process(sim: Simulation) -> None:
    center = measured(sim)
    guard = PlainGuard()
    kuafu = Kuafu(sim, center, guard)
    server = ServerProcess(kuafu, guard, center.machine("r0/m0"), "test.server", 7000)

    def answer_later(call: IncomingCall) -> None:
        after_ms = 30 if len(ended) % 2 else 10
        server.call_later(after_ms * MILLISECOND, call.reply, Echo())

    ended: list[object] = []
    server.serve(Echo, answer_later, NEED)
    server.daemon.start()
    caller = ServerProcess(kuafu, guard, center.machine("r1/m0"), "test.caller", 7000)
    caller.daemon.start()

    def call(to: str) -> None:
        caller.endpoint.call(to, Echo(), SECOND, ended.append, ended.append)

    at_server = readers(server.machine, "process.answer_s", "process.sent_bytes_per_s", "machine.sent_bytes_per_s")
    (errors,) = readers(server.machine, "process.failed_answers_ratio")
    at_caller = readers(caller.machine, "process.failed_calls_ratio", "process.answer_s", "machine.resent_ratio")
    place = Inspector(server.machine).list_subjects("process.up").index("test.server@r0/m0")
    here = Inspector(caller.machine).list_subjects("process.up").index("test.caller@r1/m0")
    for number in range(10):
        sim.call_at(number * 100 * MILLISECOND, call, server.address)
    sim.run_until(SECOND)
    answer, sent, nic = read(sim, *at_server)
    assert answer[place] == pytest.approx(0.02)
    assert sent[place] == 10_000
    assert errors.read(sim.now)[place] == 0
    # And half of a handshake.
    assert nic == [pytest.approx(10_000, abs=100)]
    failed, none, resent = read(sim, *at_caller)
    assert failed[here] == 0
    assert math.isnan(none[here])
    assert resent == [0]
    call(server.address)
    call("tcp://r0/m0:7999")
    sim.run_until(2 * SECOND)
    assert read(sim, *at_caller)[0][here] == 0.5
    # What nobody serves is an error of the server.
    caller.endpoint.call(server.address, object(), SECOND, ended.append, ended.append)
    sim.run_until(3 * SECOND)
    assert errors.read(sim.now)[place] == 0.5


def test_messages_on_a_lossy_link_are_sent_again(sim: Simulation) -> None:
    """Each way of a call loses a message with probability p: of all that are sent, a share p is sent again."""
    center = measured(sim)
    guard = PlainGuard()
    kuafu = Kuafu(sim, center, guard)
    server = kuafu.open_endpoint(sim.owner("server"), center.machine("r0/m0"), 7000, Name("server"))
    server.serve(Echo, lambda call: call.reply(Echo()), NEED)
    caller = kuafu.open_endpoint(sim.owner("caller"), center.machine("r1/m0"), 7000, Name("caller"))
    center.network.set_link("r0/m0/nic", loss=0.2)
    for number in range(3000):
        sim.call_at(number * 10 * MILLISECOND, caller.call, server.address, Echo(), 60 * SECOND, id, id)
    resent = [*readers(server.machine, "machine.resent_ratio"), *readers(caller.machine, "machine.resent_ratio")]
    sim.run_until(60 * SECOND)
    for reader in resent:
        assert reader.read(sim.now) == pytest.approx([0.2], abs=0.025)


def test_numbers_that_a_process_gives(sim: Simulation) -> None:
    machine = measured(sim).machine("r0/m0")
    daemon(machine, "silent")
    process = daemon(machine, "server")
    queue = [1, 2, 3]
    process.export("server.queue_count", lambda: len(queue))
    inspector = Inspector(machine)
    assert inspector.list_subjects("server.queue_count") == ("server@r0/m0",)
    assert inspector.list_subjects("server.other_count") == ()
    reader = inspector.create_reader("server.queue_count")
    assert reader.read(0) == [3]
    process.kill()
    assert math.isnan(reader.read(0)[0])


def test_the_clock_is_the_machine_s_own(sim: Simulation) -> None:
    machine = measured(sim).machine("r0/m0")
    (clock,) = readers(machine, "machine.clock_offset_s")
    machine.clock.step_wall(-2 * SECOND)
    sim.run_until(5 * SECOND)
    assert clock.read(sim.now) == [3]


def test_nothing_is_counted_where_nothing_reads(sim: Simulation) -> None:
    center = DataCenter(sim, ClusterConfig(racks=1, machines_per_rack=1))
    assert center.machines[0].account is None
    with pytest.raises(AssertionError, match="keeps no account"):
        Inspector(center.machines[0])


def test_cpu_utilization_includes_vms_and_never_exceeds_the_cores(sim: Simulation) -> None:
    machine = measured(sim).machine("r0/m1")
    (busy,) = readers(machine, "machine.cpu_busy_ratio")
    host, vcpus = SharedCores(machine), VirtualCores(sim, sim.owner("vm"), 3)
    host.open(3000)
    host.join(vcpus)
    vcpus.keep_busy(3000)
    sim.run_until(SECOND)
    assert busy.read(sim.now) == [0.75]
    for _ in range(4):
        machine.cpu.submit(SECOND, sim.owner("runaway"), lambda: None)
    sim.run_until(2 * SECOND)
    assert busy.read(sim.now) == [1.0]
