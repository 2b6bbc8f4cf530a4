"""Every input has its effect, or gets a message."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from matplotlib.figure import Figure

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import feitian, invoke
from feitian_sim.cli.output import print_table
from feitian_sim.experiments.studies.axis_checks import check_overlaps
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.scenario import load_text

BASE = """
name: ignored
duration: 20m
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 1GB}}}
pangu: {model: batched, dataset: {fill: 50%}}
"""
CASE = (
    BASE
    + """
variants:
  a: {pangu.repair.rate: 5MB/s}
  b: {pangu.repair.rate: 50MB/s}
conditions:
  slow: {pangu.repair.rate: 1MB/s, faults: [{kind: machine-loss, at: 1m, target: {machine: r1/m0}}]}
  normal: {faults: [{kind: machine-loss, at: 1m, target: {machine: r1/m0}}]}
"""
)
#: The options with a value of which a command takes only one. Any other must be repeatable.
SINGLE = {
    "--baseline", "--bin", "--budget", "--calls", "--chunk", "--device-class", "--disks", "--double", "--engine",
    "--example", "--fact", "--from", "--horizon", "--job", "--jobs", "--max-runs", "--method", "--metric", "--objective",
    "--of", "--output", "--pool", "--port", "--precision", "--preset", "--profile", "--request", "--run", "--runs",
    "--data", "--scheduler", "--seed", "--seeds", "--target", "--template", "--to", "--width", "--redundancy",
    "--failure-domain", "--buy", "--buy-for",
}  # fmt: skip
DOLLARS = "disks at $200, 50% full, $9k in all"


@pytest.fixture
def case(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.chdir(tmp_path)
    Path("case.yaml").write_text(CASE, encoding="utf-8")
    return "case.yaml"


def read_errors(capsys: pytest.CaptureFixture[str]) -> str:
    return " ".join(capsys.readouterr().err.split())


@pytest.mark.slow
@pytest.mark.parametrize("command", ["compare", "sweep", "estimate", "assess --set condition=slow"])
def test_a_condition_that_sets_the_varied_key_is_an_error(command, case, capsys):
    assert invoke([*command.split(), case]) == ExitCode.REJECTED
    assert "the condition 'slow' sets pangu.repair.rate, and the variant 'a' sets" in read_errors(capsys)


@pytest.mark.parametrize(
    ("condition", "key", "value"),
    [
        ("pangu.repair: {rate: 1MB/s}", "pangu.repair.rate", "5MB/s"),
        ("pangu.repair: {_replace: true}", "pangu.repair.rate", "5MB/s"),
        ("pangu.spread: {machine: 1}", "pangu.spread.rack", "1"),
        ("pangu.spread.rack: 1", "pangu.spread", "{rack: 2}"),
        ("pangu.dataset.bytes: 1GB", "pangu.dataset.fill", "10%"),
        ("faults: []", "faults[0].at", "1s"),
    ],
)
def test_parents_and_children_overlap_but_siblings_do_not(condition, key, value):
    scenario = load_text(
        BASE + f"conditions: {{c: {{{condition}}}, sibling: {{pangu: {{repair: {{delay: 1s}}}}}}}}"
    ).scenario
    check_overlaps(scenario, {key: [value], "condition": ["sibling"]})
    with pytest.raises(ScenarioError, match="the condition 'c' sets"):
        check_overlaps(scenario, {key: [value], "condition": ["c"]})


@pytest.mark.slow
@pytest.mark.parametrize("command", ["assess --vary pangu.replicas=2,3", "assess --quick", "durability"])
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("expect: [design.read_p99_repair_s <= 0.5]", "a time needs a unit"),
        ("expect: [pangu.chunks_lots == 0]", "pangu.chunks_lost"),
        ("show: [design.usable_byte]", "design.usable_bytes"),
    ],
)
def test_a_study_that_derives_its_scenarios_locates_a_wrong_metric(command, line, message, case, capsys):
    Path(case).write_text(BASE + line, encoding="utf-8")
    assert invoke([*command.split(), case]) == ExitCode.REJECTED
    errors = read_errors(capsys)
    assert "case.yaml:6:" in errors
    assert message in errors


def test_incidents_must_not_replace_the_varied_key(case, capsys):
    assert invoke(["assess", case, "--incidents=disk", "--vary=duration=1h,2h"]) == ExitCode.REJECTED
    assert "sets duration, which is the same for all designs" in read_errors(capsys)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--vary condition=slow,normal", "select it with --set condition=NAME"),
        ("--vary warmup=1s,2s", "the same for all designs"),
        ("--quick --objective design.yearly_loss_ratio", "design.yearly_loss_ratio is not measured with --quick"),
        ("--quick --metric pangu.repaired_bytes", "pangu.repaired_bytes is not measured with --quick"),
    ],
)
def test_an_option_that_an_assessment_cannot_follow_is_an_error(case, capsys, options, message):
    assert invoke(["assess", case, *options.split()]) == ExitCode.REJECTED
    assert message in read_errors(capsys)


@pytest.mark.parametrize("option", ["--objective", "--metric"])
def test_compare_names_assess_for_a_row_of_a_design(case, capsys, option):
    assert invoke(["compare", case, option, "design.usable_bytes"]) == ExitCode.REJECTED
    assert "use `feitian assess" in capsys.readouterr().err.splitlines()[-1]


@pytest.mark.slow
def test_run_says_that_it_runs_no_variant_and_no_condition(case, capsys):
    assert invoke(["run", case, "--no-figures", "-q"]) == ExitCode.DONE
    errors = read_errors(capsys)
    assert "`feitian run` runs none of the conditions (slow; normal)" in errors
    assert "`feitian run` runs none of the variants (a; b)" in errors


def list_options(command: click.Command) -> Iterator[click.Option]:
    yield from (param for param in command.params if isinstance(param, click.Option) and not param.is_flag)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from list_options(command.get_command(context, name))


def test_every_option_is_repeatable_or_known_to_take_one_value():
    assert {max(option.opts, key=len) for option in list_options(feitian) if not option.multiple} == SINGLE


def test_repeated_lists_add_up(case, monkeypatch):
    from feitian_sim.cli.study import request_of

    requests = []
    monkeypatch.setattr("feitian_sim.cli.assess.start", lambda *given: requests.append(request_of(*given)))
    repeated = "--incidents disk --incidents rack,growth --data x --data y --vary a=1 --vary a=2,3 --set b=1,2 --set b=3"
    invoke(["assess", case, *repeated.split(), "--vary", "c=1", "--set", "d=1"])
    (request,) = requests
    assert request.params.incidents == ("disk", "rack", "growth")
    assert request.data == (Path("x"), Path("y"))
    assert request.axes == {"a": ("1", "2", "3"), "b": ("1", "2", "3"), "c": ("1",)}
    assert request.overrides == ("d=1",)


@pytest.mark.parametrize(("other", "count"), [("{pangu: {replicas: 3}}", 1), ("{}", 0)])
def test_a_setting_that_every_variant_replaces_is_reported(other, count):
    from feitian_sim.experiments.studies.axis_checks import warn_of_replaced_overrides
    from feitian_sim.scenario import load_text

    text = "name: s\nduration: 1m\ncluster: {racks: 4, machines_per_rack: 1}\npangu: {}\n"
    text += f"variants: {{a: {{pangu.replicas: 2}}, b: {other}}}"
    scenario = load_text(text).scenario
    assert len(list(warn_of_replaced_overrides(scenario, ["pangu.replicas=4"], {"variant": ("a", "b")}))) == count


@pytest.mark.slow
@pytest.mark.parametrize("has_host", [False, True])
def test_labels_are_no_formulas_but_powers_of_ten_are(has_host):
    from feitian_sim.report.figures.drawing.builder import FigureBuilder
    from feitian_sim.report.figures.drawing.style import paper_style
    from feitian_sim.report.figures.drawing.units import Scale

    axes = [Figure().add_subplot()] if has_host else None
    with paper_style():
        builder = FigureBuilder([2.0], axes=axes)
        panel = builder.add_panel("a", Scale(1.0, ""), Scale(1.0, ""), DOLLARS)
        panel.axes.plot([1, 2], [1, 1e6])
        panel.axes.set_xticks([1, 2], [DOLLARS, "b"])
        panel.axes.set_yscale("log")
    drawing = builder.finish("a", "a", "a")
    assert drawing.render_image("svg")
    powers = panel.axes.get_yticklabels()
    assert powers
    assert all(label.get_parse_math() and "10^" in label.get_text() for label in powers)
    for label in (panel.axes.yaxis.label, panel.axes.get_xticklabels()[0]):
        assert label._preprocess_math(label.get_text()) == (DOLLARS, False)


def test_a_table_shows_markup_as_it_is_written(capsys):
    print_table(["[/a]", ":smile:"], [["[bold]b", "c\\"]])
    assert re.sub("[─ \n]+", " ", capsys.readouterr().out).split() == ["[/a]", ":smile:", "[bold]b", "c\\"]


@pytest.fixture
def newer_results(tmp_path: Path) -> Path:
    folder = tmp_path / "newer"
    folder.mkdir()
    for name in ("manifest.json", "plan.json"):
        (folder / name).write_text(json.dumps({"schema_version": 99, "kind": "run"}), encoding="utf-8")
    return folder


@pytest.mark.parametrize(
    "command",
    [
        "report",
        "explore",
        "why",
        "verify",
        "resume",
        "status",
        "diff DIR",
        "compare DIR",
        "export perfetto",
        "export sequence",
        "export wfformat",
    ],
)
def test_a_command_rejects_results_of_a_newer_format(command, newer_results, capsys):
    arguments = [str(newer_results) if word == "DIR" else word for word in (*command.split(), "DIR")]
    assert invoke(arguments) == ExitCode.REJECTED
    assert "has results of format 99, from a newer version" in read_errors(capsys)


@pytest.mark.parametrize("function", ["load", "resume", "why", "Results"])
def test_python_rejects_results_of_a_newer_format(function, newer_results):
    with pytest.raises(EnvironmentFailure, match="from a newer version"):
        getattr(feitian_sim, function)(newer_results)


@pytest.mark.parametrize("setting", ["expect: [pangu.chunks_lost == 0]", "show: [pangu.chunks_lost]"])
def test_a_variant_cannot_set_what_a_study_reads_once(setting: str):
    scenario = load_text(f"{BASE}variants: {{a: {{}}, b: {{{setting}}}}}").scenario
    with pytest.raises(ScenarioError, match=r"the variant 'b' sets .* holds for all variants"):
        check_overlaps(scenario, {"variant": ("a", "b")})
