"""Loads of databases: TPC-C at its published ceiling, mixes of BenchBase, and a bank whose total is constant."""

from pathlib import Path
from typing import Any

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.services.rds.loads.bank import BankClients
from feitian_sim.services.rds.loads.config import RdsBankLoad, RdsOltpLoad
from feitian_sim.services.rds.loads.mixes import read_mix
from feitian_sim.services.rds.loads.oltp import OltpClients
from feitian_sim.services.rds.statements import Insert
from feitian_sim.workloads.context import LoadContext
from tests.support.services.rds_harness import RdsHarness

XML = """<parameters><works><work><time>60</time><rate>100</rate>
  <weights bench="tpcc">45,55</weights><weights bench="chbenchmark">3</weights></work></works>
  <transactiontypes bench="tpcc"><transactiontype><name>NewOrder</name></transactiontype>
  <transactiontype><name>Payment</name></transactiontype></transactiontypes>
  <transactiontypes bench="chbenchmark"><transactiontype><name>Q1</name></transactiontype></transactiontypes>
</parameters>"""


def oltp(harness: RdsHarness, **config: Any) -> OltpClients:
    """The load, started."""
    load = OltpClients(
        RdsOltpLoad.model_validate({"kind": "rds-oltp", "database": "db", "start": "3s", **config}), "oltp"
    )
    load.setup(LoadContext(harness.cell.context, data_dirs=[Path("/nowhere")]))
    load.start()
    return load


@pytest.mark.release
def test_tpcc_gives_12_86_new_orders_a_minute_and_warehouse():
    """Ten terminals a warehouse that key in and think. Published: zedware.github.io; exact with no time for service."""
    harness = RdsHarness(dataset={"kind": "tpcc", "warehouses": 4}, standby=False)
    load = oltp(harness, clients=40, ramp="20s")
    harness.run(60)
    before = sum(fact["op"] == "new_order" for fact in harness.facts("rds.transaction"))
    harness.run(900)
    done = [fact for fact in harness.facts("rds.transaction") if not fact["error"]]
    orders = sum(fact["op"] == "new_order" for fact in done) - before
    assert orders / 15 / 4 == pytest.approx(12.86, rel=0.05)
    assert not load.check()
    # What the transactions leave is consistent (clause 3.3.2): a district's next order follows its last one.
    client = harness.client()
    for district in ((1, 1), (4, 10)):
        (row,) = harness.do(client.transaction(lambda t, d=district: t.select("district", d)))
        last = (*district, row["next_order"] - 1)
        (rows,) = harness.do(client.transaction(lambda t, last=last: t.select_range("orders", last, (*last[:2], 10**9))))
        assert [key for key, _ in rows] == [last]


def test_the_mix_of_a_benchbase_configuration_is_kept_and_the_rest_is_reported():
    weights, account = read_mix("x.xml", XML)
    assert weights == {"NewOrder": 45.0, "Payment": 55.0}
    assert (account.rows, account.kept, account.dropped) == (3, 2, {"analytical query": 1})
    with pytest.raises(ScenarioError, match="no configuration of BenchBase"):
        read_mix("x.xml", "<parameters/>")


@pytest.mark.data("benchbase")
@pytest.mark.parametrize("name", ["tpcc", "chbenchmark", "ycsb", "tatp", "smallbank", "twitter", "sibench"])
def test_the_published_configurations_of_benchbase_can_be_read(name, data_dir):
    path = data_dir / f"bench_configs/benchbase_mysql_{name}.xml"
    _, account = read_mix(path.name, path.read_text())
    assert account.balanced()
    assert account.kept == account.rows - (22 if name == "chbenchmark" else 0)


@pytest.mark.slow
def test_other_mixes_run_on_plain_records(tmp_path):
    (tmp_path / "mix.xml").write_text(
        "<parameters><works><work><weights>1,1,1,1,1</weights></work></works><transactiontypes>"
        + "".join(
            f"<name>{name}</name>" for name in ("ScanRecord", "SendPayment", "GetTweet", "DeleteRecord", "InsertRecord")
        )
        + "</transactiontypes></parameters>"
    )
    harness = RdsHarness(dataset={"kind": "records", "count": 1000})
    config = RdsOltpLoad.model_validate(
        {
            "kind": "rds-oltp",
            "database": "db",
            "start": "3s",
            "file": "mix.xml",
            "arrival": {"kind": "poisson", "rate": "50/s"},
        }
    )
    load = OltpClients(config, "oltp")
    load.setup(LoadContext(harness.cell.context, base_dir=tmp_path))
    load.start()
    harness.run(10)
    done = harness.facts("rds.transaction")
    assert 400 < len(done) < 600
    assert {fact["op"] for fact in done} == {"ScanRecord", "SendPayment", "GetTweet", "DeleteRecord", "InsertRecord"}
    assert not any(fact["error"] for fact in done)


def test_a_load_without_its_dataset_is_rejected():
    harness = RdsHarness()
    with pytest.raises(ScenarioError, match="needs the dataset"):
        oltp(harness, clients=1)
    with pytest.raises(ScenarioError, match=r"rds\.databases has no other"):
        oltp(harness, clients=1, database="other")


def test_what_the_clients_of_a_bank_read_has_always_the_same_sum():
    harness = RdsHarness(dataset={"kind": "bank"}, replicas=1, replication={"session": "3s"})
    config = {"kind": "rds-bank", "database": "db", "start": "3s", "operations": 150, "think": "50ms"}
    config |= {"read": 1, "transfer": 1, "read_replica": 1}
    load = BankClients(RdsBankLoad.model_validate(config), "bank")
    load.setup(LoadContext(harness.cell.context))
    reads: list[str] = []
    harness.sim.facts.subscribe("history.returned", lambda _, fact: reads.append(fact.result))
    load.start()
    harness.run(3)
    harness.crash("db-1")
    harness.run(60)
    assert load.finished
    sums = [
        sum(int(part.partition(":")[2]) for part in result.split() if ":" in part) for result in reads if ":" in result
    ]
    assert len(sums) > 400
    assert set(sums) == {100}


def test_inserted_rows_cross_the_clients_nic():
    harness = RdsHarness(tables=[{"name": "wide", "row": "4kB"}], standby=False)
    harness.run(5)
    client, center = harness.client(), harness.cell.context.datacenter
    harness.do(client.transaction(lambda t: t.do(*(Insert("wide", (key,), {}) for key in range(40)))))
    machine = client._endpoint.machine
    sent_ns, _, _ = center.network.messenger.get_busy_ns(machine)
    assert sent_ns / 1e9 * machine.config.nic / 8 > 40 * 4000
