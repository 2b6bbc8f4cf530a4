"""The yearly and the outage rows against closed forms, and the cases that got a wrong risk."""

import json
import math
from dataclasses import replace
from itertools import cycle, product
from pathlib import Path
from textwrap import dedent
from unittest.mock import Mock

import numpy as np
import pytest
from scipy.stats import binom

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Assumptions, Missing
from feitian_sim.experiments.planning.risk import risks
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import YEAR_S
from feitian_sim.experiments.planning.risk.risks import (
    OUTAGE_LOSS_RATIO,
    estimate_outage_risk,
    estimate_yearly_risks,
    select_yearly_faults,
)
from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.redundancy import Replication, parse_redundancy
from feitian_sim.pangu.risk.bursts import estimate_outage
from feitian_sim.pangu.risk.layout import pack_masks
from feitian_sim.pangu.risk.waits import measure_waits
from feitian_sim.scenario import load_text
from tests.support.design_tables import create_risk
from tests.support.piece_layouts import create_layout

ALL = "target: {role: pangu.chunkserver, mode: all}"
CELL = """\
name: cell
duration: 1year
cluster: {racks: 9, machines_per_rack: 4, machine: {disks: 2}}
pangu: {model: batched, dataset: {bytes: 3TB}}
"""
DISKS = f"{{kind: disk-fail, rate: 2%/year, replace_after: 2d, {ALL}}}"
OUTAGE = 'kind: rack-power-loss, duration: 1h, machine_loss_probability: 1%, target: {rack: "*", mode: all}'
ASSUMPTIONS = Assumptions(reserved_level="rack", faults=(), has_stated_faults=False, outage_loss_ratio=OUTAGE_LOSS_RATIO)


def create_design(*settings: str) -> Design:
    return Design(load_text(CELL, overrides=settings))


def test_only_recurring_faults_count_and_the_defaults_stand_in():
    def describe(*faults: str) -> tuple[tuple[str, ...], bool]:
        yearly = select_yearly_faults(create_design(f"faults=[{', '.join(faults)}]").loaded)
        return yearly.describe(), not yearly.device_defaults

    once = f"{{at: 5m, {OUTAGE}}}"
    defaults, has_stated = describe(once)
    assert not has_stated
    assert defaults == (
        "machine-loss 1 % a year per machine (replaced after 1 d)",
        "disk-fail 2 % a year per disk (replaced after 1 d)",
    )
    assert describe(f"{{kind: disk-fail, rate: 1/h, until: 1h, {ALL}}}") == (defaults, False)
    assert describe(once, DISKS) == (("disk-fail 2 % a year per disk (replaced after 2 d)",), True)
    restarts = f"{{kind: machine-crash, rate: 3/year, duration: 8m, {ALL}}}"
    assert describe(restarts) == (("machine-crash 3 a year per machine", *defaults), False)
    some = "{kind: disk-fail, rate: 4%/year, target: {rack: [r0, r1], mode: all}}"
    assert describe(some) == (("disk-fail 4 % a year per disk with rack r0 or r1 (replaced after 7 d)",), True)


@pytest.mark.parametrize("name", ["replicas-2", "rs-4-2", "lrc-4-2-1"])
def test_an_outage_has_the_chance_of_all_sets_of_lost_machines(name: str):
    """Some stripes have several pieces on one machine."""
    scheme = parse_redundancy(name)
    machines = np.random.default_rng(1).integers(0, 9, (12, scheme.width))
    exact = math.fsum(
        math.prod(0.05 if lost else 0.95 for lost in is_lost)
        for is_lost in product((False, True), repeat=9)
        if scheme.mask_fatal(pack_masks(np.array(is_lost)[machines])).any()
    )
    table = create_layout(scheme, machines, 9)
    assert estimate_outage(table, 0.05, 0.02, Stream(1))[0].value == pytest.approx(exact, rel=0.07)


@pytest.mark.slow
@pytest.mark.parametrize("copysets", [0, 50], ids=["random", "aged-copysets"])
def test_a_sample_of_the_rows_gives_the_outage_of_all(copysets: int):
    """The sample has 2 % of the scattered sets."""
    machines = np.random.default_rng(1).integers(0, 50, (200_000, 3)) * 3 + np.arange(3)
    if copysets:
        machines[20_000:] = machines[np.arange(180_000) % copysets]
    whole, sample = (
        estimate_outage(create_layout(Replication(3), machines[::step], 150, step), 0.01, 0.1, Stream(1))[0]
        for step in (1, 50)
    )
    assert sample.value == pytest.approx(whole.value, rel=0.3)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "machine_count"), [("replicas-3", 1000), ("rs-6-3", 400), ("rs-10-4", 200)])
def test_random_placement_of_much_data_loses_some_in_every_large_outage(name: str, machine_count: int):
    """Each row stands for so many that every set of machines holds data: only the number of lost machines counts."""
    scheme = parse_redundancy(name)
    machines = np.random.default_rng(1).integers(0, machine_count, (60_000, scheme.width))
    table = create_layout(scheme, machines[mask_all_distinct(machines)], machine_count, 10**6)
    exact = binom.sf(scheme.fewest_fatal - 1, machine_count, 0.01)
    assert estimate_outage(table, 0.01, 0.1, Stream(1))[0].value == pytest.approx(exact, rel=0.15)


@pytest.mark.slow
def test_an_outage_loses_data_if_any_three_machines_hold_a_chunk():
    """The chance is that of losing at least three of the 12 machines."""
    cluster = "cluster={racks: 12, machines_per_rack: 1, machine: {disks: 1}}"
    design = create_design(cluster, "pangu.placement=random", "pangu.dataset.bytes=200GB")
    assert estimate_outage_risk(design, ASSUMPTIONS).chance.value == pytest.approx(binom.sf(2, 12, 0.01), rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["pangu", "copyset"])
def test_three_replicas_on_equal_machines_match_closed_forms(placement: str):
    """Machines fail at the rate r, and are rebuilt within T, evenly over time after the detection.

    Under ``pangu``, a second failure at the age a leaves the pair's chunks on one copy for the time t that their repair
    takes, and a third within t loses data if the three share a chunk. A copyset has no one to speed that up, so t is a
    large part of T. Each of S sets can fail in 6 orders: 6 S r^3 * (time in which a set waits) * t.
    """
    rate = "faults=[{kind: machine-loss, rate: 10%/year, replace_after: 1d, " + ALL + "}]"
    design = create_design(f"pangu.placement={placement}", "pangu.dataset.bytes=20TB", rate)
    layout = design.runs.layout
    sets = np.unique(np.sort(layout.build_server_table(), axis=1), axis=0)

    def measure_last_waits_s(lost: list[int]) -> np.ndarray:
        """Return, for each set with these machines, when the last of its chunks gets a replica back."""
        names = [layout.view.names[server] for server in lost]
        loss = f"faults=[{{kind: machine-loss, at: 0s, target: {{machine: {json.dumps(names)}, mode: all}}}}]"
        faults = load_text(CELL, overrides=[loss, "pangu.dataset.bytes=20TB"]).scenario.faults
        rows, missing, times_ns = design.runs.simulate(0, faults, keep_repairs=True).repairs
        own = missing == len(lost)
        numbers = np.unique(np.sort(layout.build_server_table()[rows[own]], axis=1), axis=0, return_inverse=True)[
            1
        ].ravel()
        return np.array([times_ns[own][numbers == number].max() for number in range(numbers.max() + 1)]) / 1e9

    first_s, second_s = (measure_last_waits_s(sets[0, :count].tolist()).mean() for count in (1, 2))
    # The third failure must also precede the end of the first repair.
    shorter_s = min(first_s, second_s)
    window = (first_s * shorter_s - shorter_s**2 / 2) / YEAR_S**2
    assert 0.5 < estimate_yearly_risks(design).total.chance.value / (6 * len(sets) * 0.1**3 * window) < 2
    # pangu uses all triples on three racks: 84 x 64 of the 7,140. Copysets hardly ever fail together.
    three_or_more = 1 - sum(math.comb(36, count) * 0.01**count * 0.99 ** (36 - count) for count in range(3))
    outage = estimate_outage_risk(design, ASSUMPTIONS)
    exact = three_or_more * 84 * 64 / 7140 if placement == "pangu" else 24 * 0.01**3
    assert outage.chance.value == pytest.approx(exact, rel=0.1)
    assert outage.chance.value * outage.size_bytes.value == pytest.approx(20e12 * 0.01**3, rel=0.05)


@pytest.mark.release
def test_copyset_risk_does_not_depend_on_one_simulated_year():
    """One outage a year, and 24 copysets: 24 x 0.01^3. The simulated years of these two seeds differ widely."""
    faults = f"faults=[{DISKS}, {{rate: 1/year, correlated: true, {OUTAGE}}}]"
    for seed in (4, 5):
        design = create_design("pangu.placement=copyset", faults, f"seed={seed}")
        assert estimate_yearly_risks(design).total.chance.value == pytest.approx(24e-6, rel=0.25)


@pytest.mark.slow
def test_a_design_that_one_disk_destroys_loses_data_at_the_rate_of_failures():
    design = create_design("pangu.redundancy=replicas-1", "cluster.racks=1", "pangu.dataset.bytes=800GB")
    yearly = estimate_yearly_risks(design).total
    assert yearly.chance.value == pytest.approx(-math.expm1(-8 * 0.02 - 4 * 0.01), rel=0.2)
    assert yearly.size_bytes.value == pytest.approx((0.16 * 100e9 + 0.04 * 200e9) / 0.2, rel=0.2)
    assert estimate_outage_risk(design, ASSUMPTIONS).chance.value == pytest.approx(1 - 0.99**4, rel=0.03)


@pytest.mark.slow
def test_failures_faster_than_repairs_have_no_yearly_row():
    design = create_design("pangu.dataset.bytes=100GB", f"faults=[{{kind: machine-loss, every: 10m, {ALL}}}]")
    assert isinstance(estimate_yearly_risks(design).total, Missing)


BUSY = (
    "cluster={racks: 1, machines_per_rack: 8, machine: {disks: 1, disk: {capacity: 8TB}}}",
    "pangu.repair={bandwidth: 8kbit/s, per_server: 1}",
    f"faults=[{{kind: disk-fail, rate: 3/year, replace_after: 1h, {ALL}}}]",
    "pangu.dataset.bytes=12GB",
)


@pytest.mark.slow
def test_where_repairs_overlap_the_yearly_row_is_that_of_simulated_years():
    """Of 150 other years, 72 lose data."""
    risk = estimate_yearly_risks(create_design(*BUSY)).total
    assert not risk.left_out
    assert risk.chance.value == pytest.approx(72 / 150, rel=0.3)


@pytest.mark.slow
def test_with_weighted_rows_it_is_a_lower_bound_that_meets_no_requirement(tmp_path: Path):
    scenario = tmp_path / "cell.yaml"
    scenario.write_text(f"{CELL}expect: [design.yearly_loss_ratio < 0.999999]\n")
    settings = [f"--set={setting}" for setting in (*BUSY, "pangu.max_pieces=290")]
    assert invoke(["assess", str(scenario), *settings, "-o", str(tmp_path), "--no-figures", "-q"]) == ExitCode.FAILED
    (column,) = json.loads(next(tmp_path.glob("*/assessment.json")).read_text())["columns"]
    cell = column["cells"]["design.yearly_loss_ratio"]
    assert cell["is_lower_bound"]
    assert 0 < cell["value"] < 0.999
    assert "repairs delay each other" in cell["reason"]


def test_the_bound_without_lost_racks_is_at_most_that_with_them(monkeypatch: pytest.MonkeyPatch):
    total, without_racks = (replace(create_risk(chance), left_out="overlap") for chance in (1e-5, 2e-5))
    monkeypatch.setattr(risks, "_estimate_risk", lambda _: without_racks)
    assert risks._estimate_without_racks(Mock(), total).chance.value == 1e-5


def run_command(folder: Path, capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[str, Path]:
    (folder / "cell.yaml").write_text(CELL, encoding="utf-8")
    output = folder / arguments[0]
    call = [arguments[0], str(folder / "cell.yaml"), *arguments[1:], "-o", str(output), "--no-figures", "-q", "-j", "1"]
    assert invoke(call) == ExitCode.DONE
    return capsys.readouterr().out, next(path for path in output.iterdir() if path.is_dir())


@pytest.mark.release
def test_durability_shows_a_hundredfold_difference_and_names_no_winner(tmp_path: Path, capsys):
    faults = f"faults=[{DISKS}, {{at: 100d, {OUTAGE}}}]"
    options = "--set", faults, "--set", "durability.precision=0.1", "--vary", "pangu.placement=pangu,copyset"
    screen, folder = run_command(tmp_path, capsys, "durability", *options, "--runs", "1")
    pangu, copyset = (
        column["cells"] for column in json.loads((folder / "durability.json").read_text())["designs"]["columns"]
    )
    for name, ratio in (("design.outage_loss_ratio", 180), ("design.outage_loss_bytes", 1 / 180)):
        assert pangu[name]["value"] / copyset[name]["value"] == pytest.approx(ratio, rel=0.15)
    assert not any(words in screen for words in ("do not differ", "most durable", "cheapest"))


@pytest.mark.release
def test_durability_has_the_rows_of_compare_and_prints_no_unreadable_time(tmp_path: Path, capsys):
    """Under hdfs, a dark rack and any other machine hold all replicas of some chunks."""
    restarts = f"{{kind: machine-crash, rate: 3/year, duration: 8m, {ALL}}}"
    dark = '{kind: rack-power-loss, rate: 10%/year, duration: 3h, target: {rack: "*", mode: all}}'
    pangu = "pangu={placement: hdfs, dataset: {bytes: 100GB}, repair: {delay: 4h, delays_last_copy: true}}"
    options = "--set", pangu, "--set", f"faults=[{DISKS}, {restarts}, {dark}]", "--set", "durability.precision=0.1"
    screen, folder = run_command(tmp_path, capsys, "durability", *options, "--runs", "1")
    (column,) = json.loads((folder / "durability.json").read_text())["designs"]["columns"]
    assert column["cells"]["design.tolerated_available_racks_count"]["value"] <= 1
    assert column["cells"]["design.tolerated_racks_count"]["value"] == 1
    assert "unreadable" not in screen
    assert " 0 s" not in screen
    _, folder = run_command(tmp_path, capsys, "assess", *options, "--incidents", "disk")
    (compared,) = json.loads((folder / "assessment.json").read_text())["columns"]
    assert column["cells"] == {name: compared["cells"][name] for name in column["cells"]}


@pytest.mark.slow
@pytest.mark.parametrize(("replicas", "rate", "method"), [(2, "2%", "biasing"), (1, "300%", "plain")])
def test_chance_times_size_is_the_expected_loss(tmp_path: Path, capsys, replicas: int, rate: str, method: str):
    settings = (
        f"faults=[{DISKS.replace('2%', rate)}]",
        f"pangu={{replicas: {replicas}, dataset: {{bytes: 10GB}}}}",
        f"durability={{precision: 0.05, method: {method}}}",
    )
    options = [word for setting in settings for word in ("--set", setting)]
    _, folder = run_command(tmp_path, capsys, "durability", *options, "--runs", "3")
    document = json.loads((folder / "durability.json").read_text())
    (variant,) = document["variants"]
    cells = document["designs"]["columns"][0]["cells"]
    assert variant["method"] == method
    product_bytes = cells["design.yearly_loss_ratio"]["value"] * cells["design.yearly_loss_bytes"]["value"]
    # Simulated years give both. Biasing samples the row to a standard error of 10 %.
    tolerance = 1e-5 if method == "plain" else 0.25
    assert product_bytes == pytest.approx(variant["figures"]["durability.lost_bytes"]["value"], rel=tolerance)


@pytest.mark.slow
def test_a_backfill_to_a_full_disk_waits_for_the_replacement_and_not_for_ever() -> None:
    text = f"""
    name: tight
    duration: 1year
    cluster: {{racks: 6, machines_per_rack: 1, machine: {{disks: 2, disk: {{capacity: 10GB}}}}}}
    pangu: {{model: batched, placement: {{kind: crush, groups: 32, balancer: false}}, dataset: {{fill: 58%}}}}
    faults: [{{kind: machine-loss, rate: 1%/year, replace_after: 1d, {ALL}}}]
    """
    waits_s = LossEstimator(load_text(dedent(text))).waits.quantiles_s
    assert 86_400 < waits_s.max() < 2 * 86_400


@pytest.mark.slow
def test_probes_that_agree_do_not_hide_a_wait_for_the_replacement() -> None:
    """Every sixth repair takes 601 s instead of 1 s, so the mean is 101 s."""
    estimator = LossEstimator(create_design(f"faults=[{DISKS}]", "pangu.dataset.bytes=10GB").loaded)
    waits_s = cycle([1.0] * 5 + [601.0])

    def probe(_disks, _source, group, level, _stream):
        return np.array([group]), np.array([level]), np.array([next(waits_s)])

    waits = measure_waits(estimator.layout, estimator.faults.sources, probe, math.inf, Stream(1), has_fixed_targets=True)
    assert waits.quantiles_s[0, 0].mean() == pytest.approx(101, rel=0.05)
