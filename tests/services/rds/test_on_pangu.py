"""A database on disks of Pangu: its instance dies, and boots on another host with the same disks."""

from typing import Any

from tests.support.pangu.cell_harness import CellHarness
from tests.support.services.rds_harness import RdsHarness


def test_what_has_committed_is_on_the_disks_when_the_instance_boots_elsewhere():
    pangu = CellHarness(disk="ssd-1tb", writer_lease="10s", heartbeat={"every": "1s", "timeout": "5s", "scan": "1s"})
    harness = RdsHarness(
        beside=pangu, on_pangu=True, standby=False, disk="1GiB", dataset={"kind": "bank"}, storage={"buffer": "1MiB"}
    )
    client = harness.client()

    def work(account: int) -> Any:
        for _ in range(20):
            yield from client.transaction(lambda t: t.update("accounts", (account,), add={"balance": 1}))

    harness.do(*(work(account) for account in range(8)))
    harness.crash("db-1")
    harness.run(12)
    harness.instances["db-1"].machine = harness.datacenter.machine("r3/m0")
    harness.boot("db-1")
    (rows,) = harness.do(client.transaction(lambda t: t.select_range("accounts")))
    assert sum(row["balance"] for _, row in rows) == 100 + 160
