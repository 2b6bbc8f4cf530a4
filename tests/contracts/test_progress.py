"""Progress: with a large backlog or a slow link, every follower and every transfer advances at a fair part of the link's
rate, and does not send its bytes many times.

Each row starts one transfer. It is sized so that a single message or step outlasts the timeouts on its way.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

import pytest

from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import SECOND, noop
from feitian_sim.replog import ReplogConfig
from feitian_sim.scenario import build, load_text
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.ots.messages import Write, WriteRows
from feitian_sim.services.rds.backups import BackupStore
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.server import DatabaseProgram
from feitian_sim.services.rds.statements import Insert
from tests.support.pangu.cell_harness import CellHarness
from tests.support.replog.replog_harness import Harness as LogHarness
from tests.support.runtime.spread_harness import Harness as SpreadHarness
from tests.support.services.ecs_harness import EcsHarness
from tests.support.services.oss_harness import OssHarness, Servers
from tests.support.services.rds_harness import RdsHarness
from tests.support.services.table_harness import TableHarness

KIB = 1 << 10
MIB = 1 << 20
CLIENT = "r4/m1"
#: The least part of the link's rate, and the most traffic as a multiple of the necessary one.
MIN_SHARE = 0.5
MAX_TRAFFIC = 1.5


@dataclass
class Transfer:
    """A transfer that has just started, and must move ``size_bytes`` over a link with ``bytes_per_s``."""

    datacenter: DataCenter
    bytes_per_s: float
    size_bytes: int
    is_done: Callable[[], object]
    #: How often each of these bytes must travel between two machines.
    hops: float = 1


def throttle(datacenter: DataCenter, link: str, bytes_per_s: float) -> None:
    network = datacenter.network
    nominal = network.links.get_nominal_bytes_per_s(network.get_link_pair(link)[0])
    network.set_link(link, capacity_factor=min(1.0, bytes_per_s / nominal))


def start(
    harness: CellHarness, steps: list[Any], size_bytes: int, *, hops: float = 1, link: str = f"{CLIENT}/nic"
) -> Transfer:
    """Run a client's operations side by side over a link of 100 KiB/s."""
    throttle(harness.machines, link, 100 * KIB)
    processes = [harness.sim.process(step) for step in steps]
    return Transfer(
        harness.machines, 100 * KIB, size_bytes, lambda: all(process.processed for process in processes), hops
    )


def make_cell(dead_after: str = "15m") -> CellHarness:
    # One master, far from the client: a slow link would make a group simulate every heartbeat.
    return CellHarness(disk="ssd-1tb", masters=1, heartbeat={"timeout": dead_after})


def make_cell_apart_from_client() -> CellHarness:
    """A pipeline through a replica on the client's machine would cross the slow link twice."""
    harness = make_cell()
    harness.order(1, CLIENT, "drain")
    harness.run(2)
    return harness


def name_holders(harness: CellHarness, path: str) -> list[str]:
    return [harness.machine(server).name for server in harness.holders(harness.chunks(path)[-1])]


def find_outsider(harness: CellHarness, path: str) -> str:
    """Return a machine in a rack without a replica of the file."""
    racks = {name.split("/")[0] for name in name_holders(harness, path)}
    return next(f"r{rack}/m1" for rack in (4, 3, 2, 1) if f"r{rack}" not in racks)


def write_file(request_bytes: int | None = None) -> Transfer:
    harness = make_cell_apart_from_client()
    return start(
        harness, [harness.client(CLIENT).write_file("/f", 16 * MIB, request_bytes=request_bytes)], 16 * MIB, hops=3
    )


def append_to_file() -> Transfer:
    harness = make_cell_apart_from_client()
    client = harness.client(CLIENT)
    harness.do(client.create("/f"))
    return start(harness, [client.append("/f", 16 * MIB)], 16 * MIB, hops=3)


def read_file() -> Transfer:
    harness = make_cell()
    harness.do(harness.client().write_file("/f", 16 * MIB))
    reader = find_outsider(harness, "/f")
    return start(harness, [harness.client(reader).read_file("/f")], 16 * MIB, link=f"{reader}/nic")


def repair_chunk() -> Transfer:
    harness = make_cell(dead_after="30s")
    harness.do(harness.client(CLIENT).write_file("/f", 32 * MIB))
    harness.run(130)
    before = name_holders(harness, "/f")
    lost = before.pop()
    for name in before:
        throttle(harness.machines, f"{name}/nic", 100 * KIB)
    harness.machines.machine(lost).crash("a test")
    return Transfer(harness.machines, 100 * KIB, 32 * MIB, lambda: set(name_holders(harness, "/f")) - {lost, *before})


def append_to_log(sizes: list[int], link: str = f"{CLIENT}/nic") -> Transfer:
    harness = make_cell()
    (log,) = harness.do(harness.client(CLIENT).create_log("/f"))
    harness.do(log.append(1))
    copies = len(set(name_holders(harness, "/f")) - {CLIENT})
    return start(harness, [log.append(size_bytes) for size_bytes in sizes], copies * sum(sizes), link=link)


def write_blocks(count: int, size_bytes: int, link: str = f"{CLIENT}/nic") -> Transfer:
    harness = make_cell()
    (file,) = harness.do(harness.client(CLIENT).create_blocks("/f", 16 * MIB))
    harness.do(file.write(0, 4 * KIB))
    copies = len(set(name_holders(harness, "/f")) - {CLIENT})

    def write(offset: int) -> Any:
        yield from file.write(offset, size_bytes)
        yield from file.flush()

    return start(harness, [write(number * size_bytes) for number in range(count)], copies * count * size_bytes, link=link)


def read_blocks() -> Transfer:
    harness = make_cell()
    (file,) = harness.do(harness.client().create_blocks("/f", 4 * MIB))
    harness.do(file.write(0, 4 * MIB))
    harness.do(file.close())
    reader = find_outsider(harness, "/f")
    (file,) = harness.do(harness.client(reader).open_blocks("/f"))
    return start(harness, [file.read()], 4 * MIB, link=f"{reader}/nic")


def transfer_object(*, is_upload: bool) -> Transfer:
    harness = OssHarness(pangu={"masters": 1}, client={"request_deadline": "10s"})
    # The client's machine stores no chunks.
    harness.order(1, CLIENT, "drain")
    client = harness.objects(CLIENT)
    harness.do(client.create_bucket("bucket"))
    put = client.put("bucket", "key", client.create_content(20 * MIB))
    if is_upload:
        return start(harness, [put], 20 * MIB, hops=4)
    harness.do(put)
    return start(harness, [client.get("bucket", "key")], 20 * MIB, hops=2)


def write_rows() -> Transfer:
    harness = TableHarness(memtable="64MiB", pangu={"masters": 1})
    partition = harness.load(machine=CLIENT)
    throttle(harness.cell.machines, f"{CLIENT}/nic", MIB)
    writes = [Write("put", b"%d" % key, (("v", bytes(MIB)),)) for key in range(4)]
    answers = [partition.query(WriteRows(harness.new_id(), (write,)), write=True) for write in writes]
    # None of the log's three replicas is on the partition's machine.
    return Transfer(harness.cell.machines, MIB, 3 * 4 * MIB, lambda: all(answer and answer[0].ok for answer in answers))


def back_up_database() -> Transfer:
    oss = OssHarness(pangu={"masters": 1, "per_rack": 5}, client={"request_deadline": "2s"})

    def make_client(instance: Any) -> ObjectClient:
        return ObjectClient(instance.open_endpoint(3307), Servers(oss), oss.oss.client, name=instance.id)

    oss.order(1, "r0/m0", "drain")
    harness = RdsHarness(
        beside=oss,
        program=DatabaseProgram({}, BackupStore(make_client)),
        boot=False,
        standby=False,
        dataset={"kind": "records", "count": 4000, "record": "1kB"},
        backup={"every": "1h"},
    )
    throttle(oss.machines, "r0/m0/nic", 200 * KIB)
    harness.boot("db-1")
    harness.run(1)
    size_bytes = count_copied_bytes(harness.member("db-1").storage.end_page)
    return Transfer(oss.machines, 200 * KIB, size_bytes, lambda: harness.facts("rds.backed_up"), hops=4)


def count_copied_bytes(pages: int) -> int:
    """Pages are copied in runs of 256."""
    return -(-pages // 256) * 256 * PAGE_BYTES


def catch_up_with_log(*, by_snapshot: bool) -> Transfer:
    harness = LogHarness(3, disk="ssd-1tb", config=ReplogConfig(snapshot_every=8 if by_snapshot else 1000))
    state = harness.states[0]
    state.take_snapshot = lambda: (tuple(state.commands), MIB * len(state.commands))
    follower = harness.datacenter.machine("r2/m0")
    token = harness.datacenter.network.partition([[follower]])
    for command in range(10):
        harness.logs[0].propose(command, MIB, noop, noop)
    harness.run(2)
    harness.kuafu.break_connections(lambda *ends: follower in ends)
    harness.run(30)
    throttle(harness.datacenter, "r2/m0/nic", MIB)
    harness.datacenter.network.heal(token)
    return Transfer(harness.datacenter, MIB, 10 * MIB, lambda: len(harness.states[2].commands) == 10)


def replicate_from_slow_leader() -> Transfer:
    harness = LogHarness(3, disk="ssd-1tb")
    harness.run(1)
    throttle(harness.datacenter, "r0/m0/nic", 4 * MIB)
    for command in range(8):
        harness.logs[0].propose(command, MIB, noop, noop)
    return Transfer(harness.datacenter, 4 * MIB, 16 * MIB, lambda: len(harness.states[2].commands) == 8)


def follow_database(member: str, *, records: int, rows: int, bytes_per_s: float, by_pages: bool = False) -> Transfer:
    """A member restarts after it has missed ``records`` transactions of ``rows`` rows of 8 kB."""
    harness = RdsHarness(
        standby=member == "db-2",
        replicas=int(member != "db-2"),
        tables=[{"name": "t", "row": "8kB"}],
        storage={"keep_redo": "0B", "checkpoint_every": "1s"} if by_pages else {"log": "1GiB", "keep_redo": "1GiB"},
        replication={"standby_timeout": "2s"},
    )
    harness.crash(member)
    client = harness.client()
    for number in range(records):
        inserts = [Insert("t", (number * rows + row,), {"v": 0}) for row in range(rows)]
        harness.do(client.transaction(lambda transaction, inserts=inserts: transaction.do(*inserts)))
        harness.run(2 * by_pages)
    primary = harness.member("db-1")
    throttle(harness.datacenter, f"{harness.instances[member].machine.name}/nic", bytes_per_s)
    harness.boot(member)
    size_bytes = count_copied_bytes(primary.storage.end_page) if by_pages else records * rows * 8000
    return Transfer(
        harness.datacenter, bytes_per_s, size_bytes, lambda: harness.member(member).applied_lsn >= primary.committed_lsn
    )


def follow_database_on_pangu() -> Transfer:
    """A replica's disks are behind its slow link too."""
    cell = CellHarness(disk="ssd-1tb", masters=1, per_rack=3)
    cell.order(1, "r1/m0", "drain")
    cell.run(2)
    harness = RdsHarness(beside=cell, on_pangu=True, standby=False, replicas=1, tables=[{"name": "t", "row": "8kB"}])
    throttle(cell.machines, "r1/m0/nic", MIB)
    inserts = [Insert("t", (row,), {"v": 0}) for row in range(400)]
    harness.do(harness.client().transaction(lambda transaction: transaction.do(*inserts)))
    lsn = harness.member("db-1").committed_lsn
    # The record comes in once, and then goes out three times.
    return Transfer(cell.machines, MIB, 4 * 400 * 8000, lambda: harness.member("db-replica-1").applied_lsn >= lsn)


def fetch_package() -> Transfer:
    harness = SpreadHarness(3, size_bytes=64 * MIB)
    throttle(harness.datacenter, "r0/m2/nic", 100 * KIB)
    harness.start()
    return Transfer(harness.datacenter, 100 * KIB, 64 * MIB, lambda: len(harness.arrived) == 3, hops=3)


def migrate_instance() -> Transfer:
    harness = EcsHarness(flavours={"small": {"cores": 1, "memory": "256MiB"}})
    (name,) = harness.do(harness.user().run("small"))
    datacenter = harness.platform.datacenter
    throttle(datacenter, f"{harness.host_of(name)}/nic", 4 * MIB)
    harness.sim.process(harness.user().migrate(name))
    return Transfer(
        datacenter, 4 * MIB, 256 * MIB, lambda: any(not row["error"] for row in harness.facts("ecs.migrated"))
    )


SHUFFLE = """\
name: slow-shuffle
duration: 1h
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 8, disks: 1, disk: ssd-1tb, nic: 8Mbit/s}}
fuxi: {masters: 1}
nuwa: {servers: 1}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: job
        tasks:
          map: {instances: 4, time: 5s, resources: {cpu: 5, memory: 1GiB}, output: {bytes: 60MB}}
          reduce: {instances: 1, after: map, time: 1s, resources: {cpu: 5, memory: 1GiB}}
"""


def shuffle() -> Transfer:
    platform = build(load_text(SHUFFLE))
    ended: list[Any] = []
    platform.sim.facts.subscribe("fuxi.app_ended", lambda _, fact: ended.append(fact))
    return Transfer(platform.datacenter, 10**6, 180 * 10**6, lambda: ended)


TRANSFERS: dict[str, Callable[[], Transfer]] = {
    "pangu-write": write_file,
    "pangu-write-in-requests": partial(write_file, MIB),
    "pangu-append": append_to_file,
    "pangu-read": read_file,
    "pangu-repair": repair_chunk,
    "log-small-records": partial(append_to_log, [64 * KIB] * 20),
    "log-large-record-overtaken": partial(append_to_log, [4 * MIB, KIB]),
    "log-backlog-above-the-window": partial(append_to_log, [200 * KIB] * 40),
    "log-slow-uplink": partial(append_to_log, [MIB] * 2, "r4/uplink"),
    "blocks-small-writes": partial(write_blocks, 16, 128 * KIB),
    "blocks-large-write": partial(write_blocks, 1, 2 * MIB),
    "blocks-slow-uplink": partial(write_blocks, 2, MIB, "r4/uplink"),
    "blocks-read": read_blocks,
    "oss-put": partial(transfer_object, is_upload=True),
    "oss-get": partial(transfer_object, is_upload=False),
    "replog-entries": partial(catch_up_with_log, by_snapshot=False),
    "replog-snapshot": partial(catch_up_with_log, by_snapshot=True),
    "replog-slow-leader": replicate_from_slow_leader,
    "rds-replica-backlog": partial(follow_database, "db-replica-1", records=121, rows=75, bytes_per_s=20 * MIB),
    "rds-standby-slow-link": partial(follow_database, "db-2", records=13, rows=25, bytes_per_s=100 * KIB),
    "rds-record-above-the-inbox": partial(follow_database, "db-2", records=1, rows=2200, bytes_per_s=2 * MIB),
    "rds-page-copy": partial(follow_database, "db-replica-1", records=3, rows=25, bytes_per_s=200 * KIB, by_pages=True),
    "rds-replica-on-pangu": follow_database_on_pangu,
    "rds-backup": back_up_database,
    "ots-write": write_rows,
    "package": fetch_package,
    "migration": migrate_instance,
    "shuffle": shuffle,
}


@pytest.mark.slow
@pytest.mark.parametrize("name", TRANSFERS)
def test_a_transfer_advances_at_a_fair_part_of_the_rate_and_sends_its_bytes_once(name: str) -> None:
    transfer = TRANSFERS[name]()
    network = transfer.datacenter.network
    sim = network.sim
    start_ns = sim.now
    before_bytes = network.sum_traffic_bytes()["nic"]
    ideal_ns = int(transfer.size_bytes / transfer.bytes_per_s * SECOND)
    while not transfer.is_done():
        assert sim.now - start_ns < ideal_ns / MIN_SHARE, "too slow"
        sim.run_until(sim.now + ideal_ns // 20)
    assert sim.now - start_ns > 0.8 * ideal_ns, "the data has not crossed the slow link"
    # Copies may still be in transit.
    sim.run_until(sim.now + ideal_ns)
    # Each byte is counted at two NICs.
    sent_bytes = (network.sum_traffic_bytes()["nic"] - before_bytes) / 2
    assert sent_bytes / (transfer.hops * transfer.size_bytes) < MAX_TRAFFIC


@pytest.mark.parametrize("kind", ["log", "blocks"])
def test_a_writer_still_leaves_one_replica_whose_own_link_is_slow(kind: str) -> None:
    harness = make_cell()
    client = harness.client(CLIENT)
    (file,) = harness.do(client.create_log("/f") if kind == "log" else client.create_blocks("/f", MIB))
    write = file.append if kind == "log" else partial(file.write, 0)
    harness.do(write(4 * KIB))
    victim = max(set(name_holders(harness, "/f")) - {CLIENT})
    throttle(harness.machines, f"{victim}/nic", 100 * KIB)
    harness.do(write(MIB), within_s=3)


@pytest.mark.slow
@pytest.mark.parametrize("is_upload", [True, False])
def test_a_transfer_that_is_reset_after_its_deadline_is_retried_at_the_full_rate(is_upload: bool) -> None:
    harness = OssHarness(pangu={"masters": 1}, client={"request_deadline": "10s"})
    harness.order(1, CLIENT, "drain")
    client = harness.objects(CLIENT)
    harness.do(client.create_bucket("bucket"))
    steps = client.put("bucket", "key", client.create_content(4000 * KIB))
    if not is_upload:
        harness.do(steps)
        steps = client.get("bucket", "key")
    transfer = start(harness, [steps], 4000 * KIB)
    reset_s = harness.sim.now / SECOND + 20
    harness.run(until_s=reset_s)
    endpoint = client._caller._endpoint
    for end in list(endpoint.proxy.ends.values()):
        endpoint._kuafu.abort(end.connection, "reset")
    # The second attempt takes 40 s if it has the link to itself.
    harness.run(until_s=reset_s + 38)
    assert not transfer.is_done()
    harness.run(until_s=reset_s + 43)
    assert transfer.is_done()
