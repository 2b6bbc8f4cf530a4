"""Alarms are compared with the faults that happened, as the definitions of the metrics say."""

import math
from collections.abc import Sequence

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import AtLeast, Tables, measure, measure_kinds
from feitian_sim.scenario import build, load_text
from feitian_sim.shennong.metrics import METRICS
from feitian_sim.shennong.truth import GRACE_S

HOUR = 3600.0
#: Rule, and the kinds of faults that it means.
RULES = (("slow-disk", "disk-slow"), ("gone", "process-kill,machine-crash,rack-power-loss"), ("busy", ""))
COST = "time_s machines arrived sent_bytes cpu_s lag_s"


def facts(kind: str, columns: str, rows: Sequence[tuple[object, ...]]) -> dict[str, dict[str, np.ndarray]]:
    names = columns.split()
    return {kind: {name: np.array([row[number] for row in rows]) for number, name in enumerate(names)}} if rows else {}


def run(
    faults: Sequence[tuple[str, str, float, float | None]],
    alarms: Sequence[tuple[str, str, float]],
    duration_s: float = HOUR,
    warmup_s: float = 0.0,
    rules: Sequence[tuple[str, str]] = RULES,
    machines: int = 10,
    more: dict[str, dict[str, np.ndarray]] | None = None,
) -> Tables:
    """The tables of a run with faults (kind, target, start, end) and alarms (rule, subject, time)."""
    happened = {
        **facts("faults.started", "time_s fault kind target", [(f[2], f[0], f[0], f[1]) for f in faults]),
        **facts(
            "faults.ended", "time_s fault kind target", [(f[3], f[0], f[0], f[1]) for f in faults if f[3] is not None]
        ),
        **facts(
            "shennong.watched",
            "time_s metric period_s rule detects",
            [(0.0, "process.up", 15.0, *rule) for rule in rules],
        ),
        **facts("shennong.alarm_fired", "time_s since_s rule subject", [(a[2], a[2], a[0], a[1]) for a in alarms]),
        **facts("shennong.cost", COST, [(duration_s, machines, 50, 400_000, 36.0, 0.1)]),
        **(more or {}),
    }
    return Tables(lambda kind: happened.get(kind, {}), duration_s=duration_s, warmup_s=warmup_s)


def of(tables: Tables) -> dict[str, float]:
    return measure(METRICS, tables) | measure_kinds(METRICS, tables)


SLOW = ("disk-slow", "r1/m1/d0", 600.0, 1200.0)


@pytest.mark.parametrize(
    ("fault", "subject", "belongs"),
    [
        ("r1/m1/d0", "r1/m1/d0", True),
        ("r1/m1/d0", "r1/m1/d1", False),
        ("r1/m1/d0", "pangu.chunkserver@r1/m1", True),
        ("r1/m1/d0", "r1/m1", True),
        ("r1/m1/d0", "r1", True),
        ("r1/m1/d0", "pangu.chunkserver", True),
        ("r1/m1/d0", "r1/m10", False),
        ("r1/m1/nic", "r1/m1", True),
        ("pangu.master@r1/m1", "r1/m1/d0", True),
        ("r1/switch", "r1/m7", True),
        ("r1", "r1/m7/d3", True),
        ("r1", "r10/m7", False),
        ("core/switch", "r3/m7", True),
        ("r1/m1,r2 | r3", "r2/m4", True),
        ("r1/m1,r2 | r3", "r1/m2", False),
    ],
)
def test_an_alarm_belongs_to_a_fault_of_the_same_machine_or_rack(fault: str, subject: str, belongs: bool) -> None:
    found = of(run([("disk-slow", fault, 600.0, 1200.0)], [("slow-disk", subject, 700.0)]))
    assert found["shennong.recall_ratio"] == found["shennong.precision_ratio"] == float(belongs)


@pytest.mark.parametrize(
    ("fired_s", "belongs"), [(599.0, False), (600.0, True), (1200.0 + GRACE_S, True), (1201.0 + GRACE_S, False)]
)
def test_an_alarm_belongs_to_a_fault_until_the_grace_is_over(fired_s: float, belongs: bool) -> None:
    assert of(run([SLOW], [("slow-disk", "r1/m1/d0", fired_s)]))["shennong.recall_ratio"] == float(belongs)


def test_for_one_kind_of_faults_only_the_rules_count_that_mean_it() -> None:
    found = of(run([SLOW, ("process-kill", "pangu.master@r2/m1", 600.0, 600.0)], [("gone", "r1/m1", 700.0)]))
    assert found["shennong.recall_ratio"] == 0.0
    assert found["shennong.recall_ratio[disk-slow]"] == 0.0
    assert found["shennong.recall_ratio[process-kill]"] == 0.0
    assert found["shennong.precision_ratio[process-kill]"] == 0.0
    assert "shennong.precision_ratio[disk-slow]" not in found


def test_the_time_to_detect_is_that_to_the_first_alarm_and_a_missed_fault_has_none() -> None:
    missed = ("disk-slow", "r2/m2/d0", 100.0, 400.0)
    found = of(run([missed, SLOW], [("slow-disk", "r1/m1/d0", 660.0), ("slow-disk", "r1/m1/d0", 900.0)]))
    assert found["shennong.detect_s.count"] == found["shennong.missed_count"] == 1
    assert found["shennong.detect_s.open"] == 0
    assert found["shennong.detect_s.max"] == found["shennong.detect_s[disk-slow].p50"] == 60
    assert not isinstance(found["shennong.detect_s.max"], AtLeast)


def test_an_alarm_notices_the_fault_that_lasts_and_not_one_before() -> None:
    short = ("disk-slow", "r1/m1/d0", 600.0, 610.0)
    again = ("disk-slow", "r1/m1/d0", 850.0, 1000.0)
    found = of(run([short, again], [("slow-disk", "r1/m1/d0", 890.0)]))
    assert found["shennong.recall_ratio"] == 0.5
    assert found["shennong.detect_s.p50"] == 40
    # The alarm is still there when a third one starts.
    found = of(run([again, ("disk-slow", "r1/m1/d0", 1001.0, 1100.0)], [("slow-disk", "r1/m1/d0", 890.0)]))
    assert (found["shennong.recall_ratio"], found["shennong.detect_s.p50"]) == (1.0, 20.0)


def test_faults_of_clients_do_not_count() -> None:
    assert "shennong.recall_ratio" not in of(run([("machine-crash", "clients/m0", 600.0, 700.0)], []))


def test_recall_is_a_lower_bound_while_a_fault_can_still_be_noticed() -> None:
    found = of(run([SLOW, ("disk-slow", "r2/m2/d0", 3000.0, None)], [("slow-disk", "r1/m1/d0", 660.0)]))
    recall = found["shennong.recall_ratio"]
    assert isinstance(recall, AtLeast)
    assert (float(recall), recall.maximum) == (0.5, 1.0)
    assert not isinstance(of(run([SLOW], []))["shennong.recall_ratio"], AtLeast)


def test_false_alarms_are_counted_per_machine_and_day() -> None:
    alarms = [("slow-disk", "r5/m1/d0", 60.0), ("slow-disk", "r5/m1/d0", 90.0), ("busy", "r1/m1", 700.0)]
    found = of(run([SLOW], alarms, machines=10))
    assert found["shennong.false_alarms_per_machine_day"] == pytest.approx(2 * 24 / 10)
    assert found["shennong.false_alarms_per_machine_day[disk-slow]"] == pytest.approx(2 * 24 / 10)
    assert found["shennong.precision_ratio"] == pytest.approx(1 / 3)


def test_faults_and_alarms_of_the_warmup_do_not_count() -> None:
    late = ("disk-slow", "r2/m2/d0", 2000.0, 2100.0)
    found = of(run([SLOW, late], [("slow-disk", "r1/m1/d0", 610.0), ("slow-disk", "r1/m1/d0", 1100.0)], warmup_s=1000.0))
    assert (found["shennong.recall_ratio"], found["shennong.alarms_count"]) == (0.0, 1.0)
    # A fault of the warm-up that lasts still explains an alarm after it.
    assert found["shennong.precision_ratio"] == 1.0


def test_a_second_injection_of_the_same_fault_has_an_end_of_its_own() -> None:
    again = ("disk-slow", "r1/m1/d0", 2000.0, 2100.0)
    found = of(run([SLOW, again], [("slow-disk", "r1/m1/d0", 2010.0)]))
    assert found["shennong.recall_ratio"] == 0.5


def test_an_alarm_for_a_planned_restart_is_false() -> None:
    restart = ("operator-rolling-restart", "pangu.chunkserver", 600.0, None)
    found = of(run([restart], [("gone", "pangu.chunkserver@r1/m1", 700.0)]))
    assert found["shennong.precision_ratio"] == 0.0
    assert not any(name.startswith("shennong.recall_ratio") for name in found)


def test_without_monitoring_nothing_is_measured() -> None:
    happened = facts("faults.started", "time_s fault kind target", [(1.0, "f0", "disk-slow", "r1/m1/d0")])
    assert of(Tables(lambda kind: happened.get(kind, {}), duration_s=HOUR)) == {}


def test_costs_are_per_second_and_machine() -> None:
    found = of(run([], [], machines=10))
    assert found["shennong.cpu_per_machine_cores"] == pytest.approx(36 / 3600 / 10)
    assert found["shennong.sent_bytes_per_s"] == pytest.approx(400_000 / 3600)
    assert found["shennong.delivery_delay_s"] == pytest.approx(0.002)


@pytest.mark.slow
def test_pairs_are_those_of_a_comparison_of_all_with_all() -> None:
    """Against the definition itself, written as plainly as possible, on drawn faults and alarms."""
    draws = np.random.default_rng(7)

    def part() -> str:
        rack, machine, disk = draws.integers(0, 3, 3).tolist()
        return [f"r{rack}", f"r{rack}/m{machine}", f"r{rack}/m{machine}/d{disk}", f"x.y@r{rack}/m{machine}", "core"][
            int(draws.integers(0, 5))
        ]

    def related(one: str, other: str) -> bool:
        first, second = ([] if name == "core" else name.rpartition("@")[2].split("/") for name in (one, other))
        shorter = min(len(first), len(second), 2)
        same = first[:shorter] == second[:shorter]
        return same and not (len(first) == len(second) == 3 and first[2] != second[2])

    for _ in range(30):
        faults = [("disk-slow", part(), float(draws.integers(0, 3000)), None) for _ in range(6)]
        alarms = sorted(
            (("slow-disk", part(), float(draws.integers(0, 3600))) for _ in range(6)), key=lambda alarm: alarm[2]
        )
        found = of(run(faults, alarms))
        # No fault ends, and no alarm either: a true one also notices what starts later in its own place.
        is_true = {a: any(related(a[1], f[1]) and a[2] >= f[2] for f in faults) for a in alarms}
        noticed = sum(
            any(related(a[1], f[1]) and is_true[a] and (a[2] >= f[2] or "/" in a[1] or a[1] == f[1]) for a in alarms)
            for f in faults
        )
        # True alarms count once for each fault; each stands for the last that started before it.
        faults.sort(key=lambda fault: fault[2])
        true = {
            max(n for n, f in enumerate(faults) if related(a[1], f[1]) and a[2] >= f[2]) for a in alarms if is_true[a]
        }
        false = sum(not is_true[a] for a in alarms)
        assert found["shennong.precision_ratio"] == pytest.approx(len(true) / (len(true) + false))
        assert float(found["shennong.recall_ratio"]) == pytest.approx(noticed / 6)
        assert math.isfinite(found["shennong.detect_s.p50"])


CRASH_RULE = (("silent", "machine-crash"),)
CRASH = ("machine-crash", "r1/m1", 600.0, 640.0)
PAUSE = ("process-pause", "shennong.agent@r1/m1", 700.0, 705.0)


@pytest.mark.parametrize(
    ("kind", "target", "is_true"),
    [
        ("machine-loss", "r1/m1", True),
        ("rack-power-loss", "r1", True),
        ("zone-loss", "r1", True),
        ("switch-loss", "r1/switch", False),
        ("process-kill", "shennong.agent@r1/m1", False),
        ("cluster-brownout", "r1/m1", False),
    ],
)
def test_a_crash_alarm_is_true_only_for_faults_that_crash_machines(kind: str, target: str, is_true: bool) -> None:
    values = of(run([(kind, target, 600.0, 700.0)], [("silent", "r1/m1", 620.0)], rules=CRASH_RULE))
    assert values["shennong.precision_ratio"] == float(is_true)
    for metric in ("shennong.recall_ratio", f"shennong.recall_ratio[{kind}]", f"shennong.precision_ratio[{kind}]"):
        assert values.get(metric) == (1.0 if is_true else None)


def test_a_brownout_that_cuts_the_power_is_a_crash() -> None:
    down = facts("hardware.machine_crashed", "time_s machine cause", [(600.0, "r1/m1", "cluster-brownout")])
    faults = [("cluster-brownout", machine, 600.0, 700.0) for machine in ("r1/m1", "r1/m2")]
    values = of(run(faults, [("silent", "r1/m1", 620.0), ("silent", "r1/m2", 620.0)], rules=CRASH_RULE, more=down))
    assert (values["shennong.precision_ratio"], values["shennong.recall_ratio"]) == (0.5, 1.0)


def test_the_grace_ends_with_another_fault_or_a_recovery() -> None:
    values = of(run([CRASH, PAUSE], [("silent", "r1/m1", 703.0)], rules=CRASH_RULE))
    assert (values["shennong.precision_ratio"], values["shennong.missed_count"]) == (0.0, 1.0)
    recovery = facts("shennong.alarm_resolved", "time_s rule subject", [(645.0, "silent", "r1/m1")])
    alarms = [("silent", "r1/m1", 610.0), ("silent", "r1/m1", 703.0)]
    assert of(run([CRASH], alarms, rules=CRASH_RULE, more=recovery))["shennong.precision_ratio"] == 0.5


def test_one_kind_does_not_get_the_alarm_or_the_diagnosis_of_another() -> None:
    named = facts("shennong.diagnosed", "time_s part rank", [(704.0, "r1/m1", 1)])
    rules = (("silent", "machine-crash,process-pause"),)
    values = of(run([CRASH, PAUSE], [("silent", "r1/m1", 703.0)], rules=rules, more=named))
    for metric in ("shennong.recall_ratio", "shennong.root_cause_top1_ratio"):
        assert [values[metric + kind] for kind in ("", "[machine-crash]", "[process-pause]")] == [0.5, 0.0, 1.0]


@pytest.mark.parametrize(("end_s", "is_open"), [(HOUR - 16, False), (HOUR - 14, True), (None, True)])
def test_a_fault_is_open_until_the_evaluation_after_its_end(end_s: float | None, is_open: bool) -> None:
    faults = [("machine-crash", "r1/m1", 3000.0, end_s), ("disk-slow", "r2/m1/d0", 3000.0, None)]
    values = of(run(faults, [], rules=CRASH_RULE))
    assert isinstance(values["shennong.recall_ratio"], AtLeast) == is_open
    assert values["shennong.missed_count"] == (not is_open)
    assert "shennong.recall_ratio[disk-slow]" not in values


def test_a_rule_without_detects_counts_for_every_kind() -> None:
    faults = [("rack-power-loss", "r3", 30.0, 120.0), SLOW]
    values = of(run(faults, [("silent", "r3/m0", 75.0)], rules=(("silent", ""),)))
    kinds = ("", "[rack-power-loss]", "[disk-slow]")
    assert [values[f"shennong.recall_ratio{kind}"] for kind in kinds] == [0.5, 1.0, 0.0]
    assert [values[f"shennong.missed_count{kind}"] for kind in kinds] == [1, 0, 1]
    assert values["shennong.detect_s[rack-power-loss].max"] == values["shennong.detect_s.max"] == 45
    assert values["shennong.precision_ratio[rack-power-loss]"] == 1


SILENT_RACK = """
name: recall-is-both-all-and-none
duration: 3m
cluster: {racks: 4, machines_per_rack: 2}
shennong: {rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 30s}]}
faults:
  - {kind: rack-power-loss, at: 30s, duration: 90s, target: {rack: r3}}
"""


def test_the_only_fault_has_the_same_recall_in_total_and_in_its_kind() -> None:
    values = of(build(load_text(SILENT_RACK)).run().tables)
    for kind in ("", "[rack-power-loss]"):
        assert (values[f"shennong.recall_ratio{kind}"], values[f"shennong.missed_count{kind}"]) == (1, 0)


CRASHES_AND_PAUSES = """
name: crashes-and-pauses
duration: 3m
cluster: {racks: 5, machines_per_rack: 2}
shennong:
  inspect: 1s
  period: 1s
  rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 2s, detects: [machine-crash]}]
faults:
  - {kind: machine-crash, every: 1m, until: 150s, duration: 10s, target: {machine: r4/m1}}
  - {kind: process-pause, every: 20s, until: 170s, duration: 6s, target: {role: shennong.agent, rack: r3, mode: one}}
"""

SHORT_OUTAGES = """
name: short-outages
duration: 40m
cluster: {racks: 3, machines_per_rack: 2}
pangu: {}
shennong:
  inspect: 60s
  period: 1m
  rules: [{name: down, kind: threshold, metric: process.up, below: 1, aggregate: min, detects: [process-kill]}]
faults:
  - {kind: process-kill, every: 195s, until: 37m, restart_after: 15s, target: {role: pangu.chunkserver, machine: r1/m1}}
"""


@pytest.mark.slow
def test_a_crash_alarm_on_a_live_machine_is_false() -> None:
    """Two crashes, and eight pauses that each silence a live machine for longer than the limit."""
    values = build(load_text(CRASHES_AND_PAUSES)).run().metrics
    assert values["shennong.alarms_count"] == 10
    assert values["shennong.precision_ratio"] == pytest.approx(2 / 10)
    assert values["shennong.false_alarms_per_machine_day"] == pytest.approx(8 * 480 / 10)
    assert values["shennong.recall_ratio"] == 1


@pytest.mark.slow
def test_outages_between_two_samples_are_missed() -> None:
    """Eleven outages of 15 s each move on by a quarter of a minute, so a sample sees every fourth."""
    values = build(load_text(SHORT_OUTAGES)).run().metrics
    assert values["shennong.missed_count"] in (8, 9)
    assert values["shennong.detect_s.count"] + values["shennong.missed_count"] == 11
    assert values["shennong.detect_s.max"] <= 15 + 60
    assert not isinstance(values["shennong.detect_s.max"], AtLeast)


def test_counts_are_those_of_a_walk_through_every_second() -> None:
    """Faults of mixed kinds on a grid of times and machines, with alarms of several rules at drawn seconds."""
    draws = np.random.default_rng(11)
    rules = (("silent", "machine-crash"), ("stuck", "process-pause,disk-hang"))
    meant = {"silent": {"machine-crash", "machine-loss"}, "stuck": {"process-pause", "disk-hang"}}
    kinds = ["machine-crash", "machine-loss", "process-pause", "disk-hang", "clock-skew"]
    faults = [
        (str(draws.choice(kinds)), f"r{rack}/m1", start_s, start_s + 200.0)
        for start_s in (0.0, 1000.0, 2000.0)
        for rack in range(12)
    ]
    alarms = []
    true = set()
    false_count = 0
    for second in range(3000):
        if draws.uniform() < 0.05:
            rule = str(draws.choice(list(meant)))
            machine = f"r{draws.integers(0, 12)}/m1"
            alarms.append((rule, machine, float(second)))
            causes = {
                (kind, start_s, target)
                for kind, target, start_s, end_s in faults
                if target == machine and kind in meant[rule] and start_s <= second <= end_s + GRACE_S
            }
            true |= causes
            false_count += not causes
    values = of(run(faults, alarms, rules=rules))
    claimed_count = sum(kind != "clock-skew" for kind, *_ in faults)
    assert 0 < len(true) < claimed_count < len(faults)
    assert values["shennong.precision_ratio"] == pytest.approx(len(true) / (len(true) + false_count))
    assert values["shennong.false_alarms_per_machine_day"] == pytest.approx(false_count * 24 / 10)
    assert values["shennong.recall_ratio"] == pytest.approx(len(true) / claimed_count)
    assert values["shennong.missed_count"] == claimed_count - len(true)
    assert "shennong.missed_count[clock-skew]" not in values
    for kind in kinds[:-1]:
        missed_count = sum(fault[0] == kind for fault in faults) - sum(cause[0] == kind for cause in true)
        assert values[f"shennong.missed_count[{kind}]"] == missed_count
