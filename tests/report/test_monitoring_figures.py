"""Figures of monitoring, from made-up alarms and faults: what they show is what the facts and the summary say."""

import csv
import io
import json
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.results.statistics import estimate_over_runs
from feitian_sim.experiments.results.summary import dump_estimate, index_units
from feitian_sim.kernel.measures.metric import measure, measure_kinds
from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.style import COLUMN_IN, PAGE_IN
from feitian_sim.report.figures.run import FIGURES
from feitian_sim.shennong.metrics import METRICS

DURATION_S = 6 * 3600.0
#: Kind, the kind of part that it affects, how many occur, how often one is noticed, and by which rule.
KINDS = (
    ("disk-slow", "/d1", 14, 0.7, "slow-disk"),
    ("machine-crash", "", 5, 1.0, "silent-machine"),
    ("machine-slow", "", 8, 0.6, "slow-answers"),
    ("memory-leak", "", 6, 0.5, "memory"),
    ("network-loss", "/nic", 9, 0.4, "resent-messages"),
    ("process-slow", "", 7, 0.3, "slow-answers"),
)
FALSE = {"slow-disk": 6, "slow-answers": 9, "memory": 1}


def write_monitored(folder: Path) -> Path:
    """A results folder of one run of six hours on 40 machines."""
    draws = np.random.default_rng(5)
    faults: list[tuple[float, float, str, str]] = []
    alarms: list[tuple[float, float, str, str]] = []

    def machine() -> str:
        return f"r{draws.integers(0, 4)}/m{draws.integers(0, 10)}"

    for kind, part, count, share, rule in KINDS:
        for start_s in draws.uniform(0, DURATION_S - 1800, count).tolist():
            end_s, target = start_s + float(draws.uniform(300, 1500)), machine() + part
            faults.append((start_s, end_s, kind, target))
            if draws.uniform() < share:
                alarms.append((start_s + float(draws.uniform(20, 280)), end_s + 60, rule, target))
    for rule, count in FALSE.items():
        for start_s in draws.uniform(0, DURATION_S - 600, count).tolist():
            alarms.append((start_s, start_s + float(draws.uniform(60, 500)), rule, machine()))
    faults.sort()
    alarms.sort()
    facts = folder / "runs" / "base" / "run=0000" / "facts"
    means: dict[str, list[str]] = {}
    for kind, _, _, _, rule in KINDS:
        means.setdefault(rule, []).append(kind)

    def write(kind: str, /, **columns: list[float] | list[str]) -> None:
        write_columns(
            facts / f"{kind}.parquet",
            {
                name: np.array(column, dtype=object if isinstance(column[0], str) else None)
                for name, column in columns.items()
            },
        )

    for kind, at in (("faults.started", 0), ("faults.ended", 1)):
        some = sorted(faults, key=lambda fault: fault[at])
        write(
            kind, time_s=[f[at] for f in some], fault=[f[2] for f in some], kind=[f[2] for f in some],
            target=[f[3] for f in some],
        )  # fmt: skip
    write(
        "shennong.watched",
        time_s=[0.0] * len(means),
        rule=list(means),
        metric=["process.up"] * len(means),
        period_s=[15.0] * len(means),
        detects=[",".join(mean) for mean in means.values()],
    )
    write(
        "shennong.alarm_fired",
        time_s=[a[0] for a in alarms],
        since_s=[a[0] for a in alarms],
        rule=[a[2] for a in alarms],
        subject=[a[3] for a in alarms],
    )
    write(
        "shennong.alarm_resolved", time_s=[a[1] for a in alarms], rule=[a[2] for a in alarms],
        subject=[a[3] for a in alarms], fired_s=[a[0] for a in alarms],
    )  # fmt: skip
    write(
        "shennong.cost", time_s=[DURATION_S], machines=[40], messages=[9000], sent_bytes=[10**9], cpu_s=[1e3],
        arrived=[9000], lag_s=[10.0],
    )  # fmt: skip
    (facts.parent / "DONE").touch()
    (folder / "manifest.json").write_text(json.dumps({"name": "monitored", "status": "finished"}), encoding="utf-8")
    (folder / "scenario.resolved.yaml").write_text("{name: monitored, duration: 6h}", encoding="utf-8")
    (folder / "summary.json").write_text("{}", encoding="utf-8")
    tables = RunData(folder).runs[0]
    found = estimate_over_runs([measure(METRICS, tables) | measure_kinds(METRICS, tables)], index_units(METRICS))
    (folder / "summary.json").write_text(
        json.dumps({"metrics": [dump_estimate(metric) for metric in found]}), encoding="utf-8"
    )
    return folder


@pytest.fixture(scope="module")
def evidence(tmp_path_factory: pytest.TempPathFactory) -> RunData:
    """The results of a monitored run."""
    return RunData(write_monitored(tmp_path_factory.mktemp("monitored")))


def drawn(data: RunData, name: str, width_in: float = COLUMN_IN) -> Drawing:
    found = FIGURES[name](data, width_in, True)
    assert isinstance(found, Drawing), found
    return found


def rows(drawing: Drawing, panel: str) -> list[dict[str, str]]:
    return [row for row in csv.DictReader(io.StringIO(drawing.format_csv())) if row["panel"] == panel]


@pytest.mark.slow
def test_every_alarm_and_every_fault_has_its_bar(evidence: RunData) -> None:
    drawing = drawn(evidence, "alarms")
    values = {row.metric: row.value for row in evidence.quantities}
    bars = rows(drawing, "alarms")
    assert len(bars) == values["shennong.alarms_count"]
    true = sum(row["series"] == "true alarm" for row in bars)
    assert true / len(bars) == pytest.approx(values["shennong.precision_ratio"])
    faults = rows(drawing, "faults")
    assert len(faults) == sum(count for _, _, count, _, _ in KINDS)
    noticed = sum(row["series"] == "detected fault" for row in faults)
    assert noticed / len(faults) == pytest.approx(values["shennong.recall_ratio"])


@pytest.mark.slow
def test_detection_has_a_row_for_each_kind_of_fault(evidence: RunData) -> None:
    shown = {row["series"]: float(row["x"]) for row in rows(drawn(evidence, "detection", PAGE_IN), "faults detected")}
    assert list(shown) == ["all faults", *(kind for kind, *_ in KINDS)]
    values = {row.metric: row.value for row in evidence.quantities}
    assert shown["disk-slow"] == values["shennong.recall_ratio[disk-slow]"]


@pytest.mark.rendered
@pytest.mark.slow
def test_nothing_of_the_figures_is_cut_off(evidence: RunData) -> None:
    for name, width_in in (("alarms", COLUMN_IN), ("detection", PAGE_IN)):
        drawing = drawn(evidence, name, width_in)
        drawing.render_image("png")
        box, (width, height) = drawing.get_tightbbox(), drawing.get_size_inches()
        assert min(box.x0, box.y0) >= -0.01, name
        assert max(box.x1 - width, box.y1 - height) <= 0.01, name


def test_without_monitoring_there_is_no_figure(one_run: Path) -> None:
    for name in ("alarms", "detection"):
        found = FIGURES[name](RunData(one_run), COLUMN_IN, True)
        assert isinstance(found, Omitted)
        assert "there is no shennong.watched" in found.reason
