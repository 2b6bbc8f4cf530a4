"""Errors in alarm rules, which are reported with their line before anything is simulated."""

from pathlib import Path

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load, load_text
from feitian_sim.shennong.rules import Rule, build_active_rules

TEXT = """\
name: watched
duration: 1m
cluster: {racks: 2, machines_per_rack: 3}
pangu: {masters: 1, replicas: 1}
shennong:
  inspect: 10s
  period: 30s
  rules:
    - {kind: threshold, name: slow-disk, metric: disk.latency_s, above: 20ms, FIRST}
    - {kind: absence, name: lost, metric: process.up, above: 30s, SECOND}
"""


def text(first: str = "for: 0s", second: str = "for: 0s") -> str:
    return TEXT.replace("FIRST", first).replace("SECOND", second)


def _rules(written: str) -> list[Rule]:
    return build_active_rules(load_text(written).scenario.shennong.rules, lambda key: pytest.fail(key))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("written", "message"),
    [
        (
            text().replace("disk.latency_s", "disk.latncy_s"),
            "9:50: no process reports the metric 'disk.latncy_s'; did you mean 'disk.l",
        ),
        (
            text().replace("disk.latency_s, above: 20ms", "pangoo.chunks, above: 2"),
            "9:50: no process reports the metric 'pangoo.chunks'",
        ),
        (
            text().replace("disk.latency_s, above: 20ms", "pangu.chunks_at_rsk_count, above: 2"),
            "no process reports the metric 'pangu.chunks_at_rsk_count'; did you mean 'pangu.chunks_at_risk_count'?",
        ),
        (
            text("period: 5s"),
            "9:87: a period of 5s is shorter than the time between samples, 10s (shennong.inspect): write 10s, or",
        ),
        (
            text().replace("disk.latency_s, above: 20ms", "disk.busy_ratio, above: 50"),
            "disk.busy_ratio is a share of 100% at most, and 50 is 5000%: write 50%",
        ),
        (text().replace("period: 30s", "period: 9s"), "7:11: a period of 9s is shorter than the time between samples"),
        (
            text("inhibits: [lost]", "inhibits: [slow-disk]"),
            "9:89: rules silence each other in a circle, slow-disk -> lost -> slow-disk: take one of them out",
        ),
        (text("inhibits: [slow-disk]"), "in a circle, slow-disk -> slow-disk"),
        (text("inhibits: [lots]"), "9:90: there is no rule 'lots' to silence; did you mean 'lost'?"),
        (text("where: r7/*"), "9:86: 'r7/*' matches no disk; machines are r0/m0 to r1/m2"),
        (text("for: 0s", "where: pangu.chunkservr"), "'pangu.chunkservr' matches no process"),
        (text("detects: [disk-slwo]"), "9:89: there is no kind of fault 'disk-slwo'; did you mean 'disk-slow'?"),
        (text("group: role"), "9:86: disk.latency_s is of each disk, which has no role: group by machine or rack"),
        (text().replace("name: lost", "name: slow-disk"), "10:29: another rule is called 'slow-disk', at scenario:9:31"),
        (text().replace("20ms", "0.02"), "above is in s: a time needs a unit, such as 0.02us, 0.02ms, 0.02s"),
        (
            text().replace("threshold", "own"),
            "shennong.rules[0].kind: 'own' does not fit: The class, a subclass of Rule, as file.py:Class.",
        ),
        (
            text().replace("threshold", "treshold"),
            "there is no kind 'treshold'; did you mean 'threshold'? (allowed: absence",
        ),
        (
            text().replace("kind: threshold,", "kind: ratio, over: process.cpu_cores,").replace("20ms", "2"),
            "process.cpu_cores is of each process, and disk.latency_s of each disk: name one of the same, or of machines",
        ),
    ],
)
def test_what_is_wrong(written: str, message: str) -> None:
    with pytest.raises(ScenarioProblems) as found:
        load_text(written)
    assert message in str(found.value)


@pytest.mark.parametrize(
    ("number", "name", "value"),
    [
        (0, "where", "r1/*"),
        (0, "where", "r1"),
        (0, "where", "r1/m2/d0"),
        (0, "detects", ("disk-slow",)),
        (0, "inhibits", ("lost",)),
        (1, "where", "pangu.master"),
        (1, "where", "pangu.*@r0/*"),
        (1, "group", "role"),
    ],
)
def test_patterns_match_machines_racks_roles_and_processes(number: int, name: str, value: str | tuple[str, ...]) -> None:
    written = f"{name}: {value if isinstance(value, str) else list(value)}"
    if name == "inhibits":
        written = f"group: rack, {written}"
    rules = _rules(text(written) if number == 0 else text(second=written))
    assert getattr(rules[number], name) == value


def test_servers_give_figures_of_their_own() -> None:
    (first, _) = _rules(text().replace("disk.latency_s, above: 20ms", "pangu.chunks_at_risk_count, above: 2"))
    assert (first.metric, first.above) == ("pangu.chunks_at_risk_count", 2)


def test_only_the_rules_of_the_chosen_set_are_in_force() -> None:
    """Those of no set always are; a set without rules is rejected."""
    written = (
        text("rule_set: fixed", "rule_set: relative")
        + "    - {kind: absence, name: any, metric: process.up, above: 1m}\n"
    )
    for chosen, names in (("", ["any"]), ("fixed", ["slow-disk", "any"]), ("relative", ["lost", "any"])):
        loaded = load_text(written + (f"  rule_set: {chosen}\n" if chosen else ""))
        config = loaded.scenario.shennong
        rules = build_active_rules(config.rules, lambda key: pytest.fail(key), config.rule_set)
        assert [rule.name for rule in rules] == names
    with pytest.raises(ScenarioProblems, match="no rule has rule_set: fixt; did you mean 'fixed'"):
        load_text(written + "  rule_set: fixt\n")


OWN = """
from feitian_sim.shennong.rules.rule import Rule

class Twice(Rule):
    factor: float = 2

    def evaluator(self):
        return self

    def scores(self, seen):
        return self.factor * seen.values[0]

class Other:
    def evaluator(self):
        return self
"""


def test_a_rule_of_the_users_own(tmp_path: Path) -> None:
    """It stands among the others, with its fields as options; each run has a new object."""
    (tmp_path / "own.py").write_text(OWN)
    file = tmp_path / "own.yaml"
    mine = (
        text()
        .replace("kind: absence", "kind: own.py:Twice, factor: 3")
        .replace("30s}", "2}")
        .replace("30s, for", "2, for")
    )
    file.write_text(mine)
    loaded = load(file)
    rules = build_active_rules(loaded.scenario.shennong.rules, build(loaded).context.policy)
    assert [(type(rule).__name__, rule.name, rule.limits()) for rule in rules] == [
        ("ThresholdRule", "slow-disk", (0.02, 0.02)),
        ("Twice", "lost", (2.0, 2.0)),
    ]
    assert rules[1].factor == 3
    for wrong, message in (
        ("Twcie", r"10:14: own.py has no class 'Twcie'; did you mean own.py:Twice\?"),
        ("Other", r"does not fit shennong.rules\[1\]: it has no limits; extend feitian_sim.shennong.rules.rule.Rule"),
        ("Twice, fcator: 2", "own.py:Twice has no field 'fcator'; did you mean 'factor'"),
    ):
        file.write_text(mine.replace("Twice, factor: 3", wrong))
        with pytest.raises(ScenarioProblems, match=message):
            load(file)


@pytest.mark.parametrize(("limit", "is_warned"), [("7s", True), ("10s", False)])
def test_a_silence_shorter_than_the_sampling_interval_gets_a_warning(limit: str, is_warned: bool) -> None:
    warnings = load_text(text().replace("above: 30s", f"above: {limit}")).warnings
    assert any("healthy machines can raise this alarm" in warning.message for warning in warnings) == is_warned


@pytest.mark.parametrize(
    ("section", "is_warned"),
    [
        ("shennong: {}", True),
        ("extends: prometheus", True),
        ("shennong: {rules: [{RULE, rule_set: a}]}", True),
        ("shennong: {rules: [{RULE, rule_set: a}], rule_set: a}", False),
        ("extends: prometheus\nshennong: {rules: [{RULE}]}", False),
        ("nuwa: {}", False),
    ],
)
def test_monitoring_without_a_rule_in_force_gets_a_warning(section: str, is_warned: bool) -> None:
    section = section.replace("RULE", "name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 2m")
    loaded = load_text(f"name: t\nduration: 1m\ncluster: {{racks: 3, machines_per_rack: 2}}\n{section}\n")
    assert any("no alarm can fire" in warning.message for warning in loaded.warnings) == is_warned
