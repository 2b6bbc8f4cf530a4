"""When a cluster is full, and the smallest purchase, against values by hand and against plain tables."""

import json
import math
import re
import shlex
import warnings

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.commands.assess import Assess
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.hardware.prices import price_new_hardware
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import MONTHS, format_quantity
from feitian_sim.pangu.config.growth import parse_growth
from feitian_sim.report.build import build_report
from feitian_sim.report.model import Priority, Table, Text
from feitian_sim.report.sections.single_runs import TITLE
from feitian_sim.scenario import load

USABLE = "design.usable_bytes"
UNTIL_FULL = "design.time_until_full_s"
MACHINES = "design.purchase_machines_count"
PRICE = "design.purchase_usd"
MONTH_S = 365.25 * 86400 / 12
TB = 10**12
#: A machine has 8 TB, and costs 1,000 + 8 x 25 USD.
CLUSTER = {
    "racks": 5,
    "machines_per_rack": 2,
    "machine": {"disks": 2, "disk": {"capacity": "4TB"}},
    "costs": {"machine_usd": 1000, "raw_tb_usd": 25},
}
MACHINE_USD = 1200


def write(folder, cluster=None, dataset=None, pangu=None, **more):
    dataset = {"bytes": "12TB", "growth": "1TB/month"} if dataset is None else dataset
    pangu = {"model": "batched", "dataset": dataset, "survey": {"fill_limit": "80%"}} | (pangu or {})
    scenario = {"name": "plan", "duration": "1h", "cluster": CLUSTER | (cluster or {}), "pangu": pangu} | more
    path = folder / "plan.yaml"
    path.write_text(json.dumps(scenario))
    return path


def assess(path, **options):
    with warnings.catch_warnings(action="ignore"):
        return feitian_sim.assess(path, output=path.parent, **{"quick": True} | options)


def count_by_rack(path, *settings):
    cluster = load(path, settings, lint=False).scenario.cluster
    return [len(rack) for rack in cluster.inventory.list_kinds_by_rack()]


@pytest.mark.parametrize(
    ("text", "grown_tb", "months_to_double"),
    [
        ("4%/month", 100 * 1.04**24, math.log(2) / math.log(1.04)),
        ("50 % / year", 225, 12 * math.log(2) / math.log(1.5)),
        ("150%/year", 625, 12 * math.log(2) / math.log(2.5)),
        ("20TB/month", 580, 5),
        ("0%/year", 100, math.inf),
    ],
)
def test_growth_by_hand(text, grown_tb, months_to_double):
    growth = parse_growth(text)
    assert growth.grow(100 * TB, 24 * MONTH_S) == pytest.approx(grown_tb * TB)
    assert growth.find_time_s(100 * TB, 200 * TB) == pytest.approx(months_to_double * MONTH_S)
    assert growth.find_time_s(100 * TB, 99 * TB) == 0


@pytest.mark.parametrize(
    ("value", "message"),
    [
        ("4%", "per day, week, month or year"),
        ("4%/m", "per day, week, month or year"),
        (0.04, "4%/month"),
        ("4/month", "neither a percentage nor a size"),
        ("-4%/month", "cannot be negative"),
        ("20Tb/month", "did you mean 20TB"),
    ],
)
def test_an_unclear_growth_is_refused(tmp_path, value, message):
    with pytest.raises(ScenarioError, match=message):
        load(write(tmp_path, dataset={"bytes": "1TB", "growth": value}))


def test_times_to_plan_with_are_in_months():
    texts = [format_quantity(months * MONTH_S, MONTHS) for months in (0, 1, 7.24, 36, 100, math.inf)]
    assert texts == ["now", "1 month", "7.2 months", "36 months", "8.3 years", "never"]


def test_machines_go_to_the_racks_with_the_least_capacity(tmp_path):
    (tmp_path / "list.csv").write_text("name,rack,disks\na,A,8\nb,B,2\nc,B,2\nd,C,2\n")
    path = write(tmp_path, {"machine_list": {"file": "list.csv"}, "racks": 3})
    # A has 8 disks, B has 4 and C has 2. Machines of 2 disks bring all three to 8.
    assert count_by_rack(path, "cluster.added={machines: 5, into: existing-racks}") == [1, 4, 4]
    assert count_by_rack(path, "cluster.added={machines: 5}") == [2, 2, 2, 2, 1]
    assert count_by_rack(path, "cluster.added={machines: 7, racks: 1, into: existing-racks}") == [1, 4, 4, 4]


@pytest.mark.slow
def test_a_fat_tree_has_ports_for_the_added_machines(tmp_path):
    path = write(tmp_path, {"network": {"kind": "fat-tree", "k": 4}, "added": {"machines": 1, "into": "existing-racks"}})
    with pytest.raises(ScenarioError, match="write k: 6"):
        feitian_sim.run(path, output=tmp_path)


def test_unknown_racks_stay_unknown_and_cannot_be_bought(tmp_path):
    (tmp_path / "list.csv").write_text("name,rack\na,\nb,\nc,\nd,\n")
    cluster = {"machine_list": {"file": "list.csv"}, "machine": CLUSTER["machine"]}
    path = tmp_path / "plan.yaml"
    pangu = {"model": "batched", "dataset": {"bytes": "1TB", "growth": "4%/month"}}
    path.write_text(json.dumps({"name": "plan", "duration": "1h", "cluster": cluster, "pangu": pangu}))
    grown = load(path, ["cluster.added={machines: 2, into: existing-racks}"]).scenario.cluster
    assert len(grown.unknown_racks) == grown.server_count == 6
    with pytest.raises(ScenarioError, match=r"--buy racks needs the size of a rack.*--buy machines"):
        assess(path, buy_for="1year", buy="racks")


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (["cluster.added.machines=3"], (3, 0, 3 * MACHINE_USD)),
        (["cluster.racks=6"], (2, 0, 2 * MACHINE_USD)),
        (["cluster.racks=2", "cluster.machines_per_rack=5"], (0, 0, 0)),
        (["cluster.machine.disks=3"], (0, 10, 10 * 100)),
        (["cluster.machine.disk.capacity=8TB"], (0, 20, 20 * 200)),
    ],
)
def test_the_price_of_a_change_by_hand(tmp_path, settings, expected):
    path = write(tmp_path)
    today, other = (load(path, each, lint=False).scenario.cluster for each in ([], settings))
    assert price_new_hardware(today, other) == expected


@pytest.mark.parametrize(
    ("dataset", "options", "message"),
    [
        ({"bytes": "12TB"}, {"buy_for": "2years"}, "needs the growth of the data"),
        ({"bytes": "12TB"}, {"objective": UNTIL_FULL}, "needs pangu.dataset.growth"),
        (None, {"buy_for": "24m"}, "m means minutes"),
        (None, {"buy_for": 2}, "needs a unit"),
        (None, {"buy": "racks"}, "say for how long"),
        (None, {"buy_for": "2years", "buy": "disks"}, "'machines' or 'racks'"),
        (None, {"objective": PRICE}, "without --buy-for"),
        ({"bytes": "12TB", "growth": "4%/month"}, {"buy_for": "9999years"}, "added to a cluster, but the limit is"),
    ],
)
def test_an_unclear_question_is_refused(tmp_path, dataset, options, message):
    with pytest.raises(ScenarioError, match=message):
        assess(write(tmp_path, dataset=dataset), **options)


@pytest.fixture(scope="module")
def two_codes(tmp_path_factory):
    """Half-full disks hold 13.3 TB, which grow to 25.3 TB. Room is left for a machine."""
    variants = {"three": {}, "coded": {"pangu": {"redundancy": "rs-3-2"}}}
    path = write(
        tmp_path_factory.mktemp("codes"),
        dataset={"fill": "50%", "growth": "1TB/month"},
        pangu={"spread": {"machine": 1}},
        variants=variants,
        expect=["design.purchase_usd < 4000"],
    )
    return assess(path, buy_for="1year", incidents="machine")


@pytest.mark.slow
def test_the_purchase_of_two_codes_by_hand(two_codes):
    table = two_codes.table
    assert list(table) == ["no purchase", "three", "coded"]
    # A machine holds 8 x 0.8 / 3 = 2.13 TB, and one is kept free: 25.3 TB need 11.9 + 1 machines.
    # The code needs (40 + 22.2) TB of raw space during the conversion, which is 9.7 + 1 machines.
    assert list(table.loc[MACHINES])[1:] == [3, 1]
    assert list(table.loc[PRICE])[1:] == [3 * MACHINE_USD, MACHINE_USD]
    # Nine machines hold 19.2 TB, and then twelve 25.6 TB, or ten 38.4 TB under the code.
    assert list(table.loc[UNTIL_FULL] / MONTH_S) == pytest.approx([5.87, 12.27, 25.07], rel=0.03)
    assert two_codes.recommended == ["coded"]


@pytest.mark.slow
def test_the_report_opens_with_the_decision_and_has_no_ids(two_codes):
    report = build_report(two_codes.directory)
    decision, rows, *others = report.select(Priority.SHOWN)
    assert isinstance(decision, Text)
    assert isinstance(rows, Table)
    assert not others
    assert decision.sentences[1] == "Buy 1 machine with 2 disks of 4 TB, for $1,200, and use coded."
    assert decision.sentences[2].endswith("The largest rack then has 3 machines.")
    assert "for today's data in both codes" in decision.sentences[3]
    assert PRICE in rows.metrics
    assert "design.tolerated_disks_count" not in rows.metrics
    assert not re.search(r"design\.\w", " ".join([*decision.sentences, rows.legend]))
    assert [str(tile.value) for tile in report.tiles][1:3] == ["1", "$1,200"]
    (single_runs,) = (section for section in report.sections if section.title == TITLE)
    links = [two_codes.directory / cell.link for cell in single_runs.rows[0].cells[1:]]
    assert [json.loads(link.read_text())["purchase"] is None for link in links] == [True, False, False]
    data = two_codes.plot("capacity").data()
    assert set(data.y[data.series == "capacity with coded"]) == {two_codes.table.loc[USABLE, "coded"]}


@pytest.mark.slow
def test_a_plain_table_has_the_time_until_full_of_todays_data(tmp_path):
    path = write(tmp_path, dataset={"fill": "45%", "growth": "1TB/month"})
    table = assess(path, vary={"cluster.racks": [5, 6]}).table
    # 12 TB of data. Four of five racks hold 17.07 TB, and five of six 21.33 TB.
    assert list(table.loc[UNTIL_FULL] / MONTH_S) == pytest.approx([5.07, 9.33], rel=0.03)


def test_listed_fills_give_todays_data_to_another_code(tmp_path):
    (tmp_path / "list.csv").write_text("rack,fill\n" + "".join(f"r{n // 2},{40 + n}%\n" for n in range(10)))
    path = write(tmp_path, {"machine_list": {"file": "list.csv"}}, dataset={"growth": "4%/month"})
    request = StudyRequest(scenario=path, params=Assess(), axes={"pangu.redundancy": ("replicas-3", "rs-3-2")})
    study = Assess().prepare(request)
    # 44.5 % of 80 TB, in three replicas.
    assert [variant.scenario.pangu.dataset.bytes / TB for variant in study.variants.values()] == pytest.approx(
        [11.867] * 2, rel=1e-3
    )
    assert not [warning for warning in study.diagnostics if "column" in warning.message]


@pytest.mark.slow
def test_no_number_of_machines_makes_up_for_a_rack(tmp_path, capsys):
    path = write(tmp_path, pangu={"redundancy": "rs-3-2", "spread": {"rack": 1}})
    options = [str(path), "--quick", "--no-figures", "-j", "1", "-o", str(tmp_path), "--buy-for", "1year"]
    assert invoke(["assess", *options]) == ExitCode.FAILED
    screen = " ".join(capsys.readouterr().out.split())
    assert "room for a machine only" in screen
    assert re.search(r"No number of machines in the existing 5 racks.*--buy racks.*--incidents machine", screen)


@pytest.mark.release
def test_a_design_that_today_cannot_hold_is_searched(tmp_path):
    path = write(tmp_path, pangu={"redundancy": "rs-4-2", "spread": {"rack": 1}})
    results = assess(path, buy_for="1year", buy="racks", runs=2)
    today, bought = results.designs.columns
    assert today.rejection_reason
    # Six racks take a stripe, and a seventh the data of a lost one.
    assert (bought.purchase.rack_count, bought.cells[MACHINES].value, len(bought.assessments)) == (2, 4, 2)


@pytest.mark.release
def test_a_purchase_adds_to_the_designs_own_and_may_be_nothing(tmp_path):
    variants = {"today": {}, "rack": {"cluster": {"added": {"racks": 1}}}}
    results = assess(write(tmp_path, variants=variants), buy_for="4months")
    assert list(results.table.loc[MACHINES])[1:] == [0, 2]
    assert results.recommended == ["today"]


CASE = {
    "extends": "ceph",
    "cluster": {"racks": 6, "machines_per_rack": 5, "machine": {"disks": 12, "disk": {"capacity": "14TB"}}},
    "pangu": {"redundancy": "rs-4-2", "spread": {"rack": 1}},
    "dataset": {"bytes": "1500TB", "growth": "4%/month"},
}


@pytest.mark.release
def test_a_capacity_with_room_for_a_machine_only_is_no_purchase(tmp_path):
    """Today's 2.05 PB exceed the 1.9 PB of half a year, but six racks cannot rebuild a rack of rs-4-2."""
    results = assess(write(tmp_path, **CASE), buy_for="6months")
    today, bought = results.designs.columns
    assert today.cells[UNTIL_FULL].qualifier == "room for a machine only"
    assert re.search("--buy racks.*--incidents machine", bought.rejection_reason)
    assert not results.recommended


LIST = "name,rack,disks,fill\n" + "".join(f"h{n},{'AAABBCCDDDE'[n]},{2 + 2 * (n % 2)},{40 + n}%\n" for n in range(11))
DENSE = {"machines": [{"name": "dense", "racks": 0, "machine": {"disks": 6}}], "added": {"kind": "dense"}}
#: The scenario, the options, and the machines by hand.
CLUSTERS = {
    # 36 TB take 135 TB of raw space at the limit, which is 17 machines beside a largest rack of five.
    "counted": ({}, {}, 12),
    # 135 TB are 8.4 racks of 16 TB, and one more is kept free.
    "racks": ({}, {"buy": "racks"}, 10),
    "listed": ({"cluster": {"machine_list": {"file": "list.csv"}, "machines_per_rack": 3}}, {}, None),
    "dense-hdfs": ({"cluster": DENSE, "pangu": {"placement": "hdfs"}}, {"incidents": "machine"}, None),
    "case-racks": (CASE, {"buy": "racks"}, None),
    "case-machines": (CASE, {"incidents": "machine"}, None),
}


@pytest.mark.release
@pytest.mark.parametrize("name", CLUSTERS)
def test_the_purchase_is_enough_and_one_fewer_is_not(tmp_path, name):
    scenario, options, by_hand = CLUSTERS[name]
    (tmp_path / "list.csv").write_text(LIST)
    path = write(tmp_path, **scenario)
    results = assess(path, buy_for="2years", **options)
    purchase = results.designs.columns[1].purchase
    sections = build_report(results.directory).sections
    (row,) = next(section for section in sections if section.title.startswith("The options")).rows
    settings = shlex.split(row.cells[1])[1::2]
    key, count = settings[1].split("=")
    incidents = options.get("incidents", "all")
    fewer, bought = (
        assess(path, overrides=[*settings, f"{key}={int(count) - less}"], incidents=incidents)
        .designs.columns[0]
        .cells[USABLE]
        for less in (1, 0)
    )
    assert bought.is_comparable
    assert bought.value >= purchase.needed_bytes
    assert not fewer.is_comparable or fewer.value < purchase.needed_bytes
    assert by_hand in (None, purchase.machine_count)
