"""An instance of OTS on the whole platform: partitions served by Fuxi, kept in Pangu, guarded by Zhongkui."""

from collections.abc import Generator
from typing import Any

import pytest

from feitian_sim.authority.credentials import Credential
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.records import build_initial_cell, record_name
from feitian_sim.services.ots.row_requests import RowWrite
from feitian_sim.services.ots.wiring import OtsCell

SHOP = """\
name: tables
duration: 30s
sample_every: 1s
cluster:
  {racks: 3, machines_per_rack: 2, machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb}, clients: {machines: 2}}
pangu: {dataset: {bytes: 64MiB, file_size: 8MiB}}
fuxi: {}
ots: {instance: shop, workers: 3, tables: [{name: usertable, records: 3000, partitions: 5}]}
"""


@pytest.fixture(scope="module")
def shop() -> Platform:
    """An instance with a table of YCSB's records."""
    return build(load_text(SHOP))


def client(platform: Platform, credential: Any, port: int = 123) -> TableClient:
    """A client with this credential, on a machine of its own."""
    machine = platform.datacenter.client_machines[1]
    endpoint = platform.kuafu.open_endpoint(platform.sim.owner(f"client-{port}"), machine, port, credential)
    return platform.cell(OtsCell).client(endpoint)


def do(platform: Platform, steps: Generator[Any, Any, Any]) -> Any:
    """The result of an operation."""
    process = platform.sim.process(steps)
    while not process.processed:
        platform.sim.run_until(platform.sim.now + SECOND // 10)
    return process.value


@pytest.mark.slow
def test_rows_are_written_read_and_scanned_over_partitions(shop: Platform) -> None:
    """Those of a table that is created, and those that were there at the start."""
    tables = client(shop, shop.identities.issue_for_user("ann"))
    do(shop, tables.create_table("orders", {"customer": "string", "number": "integer"}))
    writes = [RowWrite("put", (letter, number), {"n": number}) for letter in "abc" for number in (2, -1)]
    assert do(shop, tables.write_batch("orders", writes)) == [""] * 6
    rows = do(shop, tables.scan("orders", ("b",), ()))
    assert rows == [(("b", -1), {"n": -1}), (("b", 2), {"n": 2}), (("c", -1), {"n": -1}), (("c", 2), {"n": 2})]
    assert do(shop, tables.list_tables()) == ["orders", "usertable"]
    records = do(shop, tables.scan("usertable", (), ()))
    assert [key for (key,), _ in records] == sorted(record_name(number) for number in range(3000))
    assert records[7][1]["field9"] == build_initial_cell(str(records[7][0][0]), 100)


@pytest.mark.slow
def test_a_client_may_do_what_its_capability_says(shop: Platform) -> None:
    """The worker rejects everything else: writes with a right to read, and other tables."""
    issuer = shop.identities
    do(shop, client(shop, issuer.issue_for_user("ann"), 1).create_table("secrets", {"id": "string"}))
    subject = "user:bob"
    capability = issuer.issue(subject, ["ots://cell/shop/usertable"], ["read"])
    bob = client(
        shop,
        Credential(subject, capability.grant.expires_ns, lambda: (issuer.derive_key_pair(subject), (capability,))),
        2,
    )
    row = do(shop, bob.get("usertable", (record_name(0),)))
    assert row is not None
    for steps in (
        bob.put("usertable", ("x",), {"n": 1}),
        bob.get("secrets", ("x",)),
        bob.delete_table("usertable"),
        bob.list_tables(),
    ):
        with pytest.raises(OtsError) as caught:
            do(shop, steps)
        assert caught.value.code == "OTSNoPermissionAccess"
