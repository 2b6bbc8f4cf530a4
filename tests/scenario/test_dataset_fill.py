"""A dataset that is stated as a share of the raw capacity."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.scenario import Loaded, ScenarioProblems, load

pytestmark = pytest.mark.filterwarnings("ignore::feitian_sim.ScenarioWarning")

_SCENARIO = """
name: filled
duration: 2s
cluster: {racks: 8, machines_per_rack: 3, machine: {disks: 2, disk: {capacity: 10GB}}}
pangu: {dataset: {fill: 70%}}
"""
_BYTES = 112 * 10**9
_ADD = "operations=[{kind: machine-add, at: 1s, target: {rack: r7}}]"


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "filled.yaml"
    path.write_text(_SCENARIO)
    return path


def _bytes(loaded: Loaded) -> int:
    assert loaded.scenario.pangu is not None
    assert loaded.scenario.pangu.dataset is not None
    return loaded.scenario.pangu.dataset.bytes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("explicit", [_ADD]),
        ("batched", [_ADD]),
        ("batched", ["pangu.dataset.file_size=9MiB", "pangu.allocation_unit=4MiB"]),
        ("explicit", ["pangu.dataset.file_size=70MiB", "pangu.redundancy=rs-4-2", "pangu.allocation_unit=4MiB"]),
    ],
)
def test_the_measured_fill_is_the_stated_one(file: Path, model: str, settings: list[str]) -> None:
    table = feitian_sim.sweep(file, [{"pangu.model": model}], overrides=[*settings, "pangu.survey={bursts: [1]}"])
    # The fill is measured at the end, when the eighth rack has joined.
    expected = 0.7 * 7 / 8 if _ADD in settings else 0.7
    assert table.set_index("metric").value["pangu.fill_ratio"] == pytest.approx(expected, abs=0.002)


@pytest.mark.slow
def test_repair_time_falls_as_one_over_the_size_at_equal_fill(file: Path) -> None:
    file.write_text("""
name: size-sweep
duration: 30m
cluster: {racks: 5, machines_per_rack: 4}
pangu: {model: batched, dataset: {fill: 1%}, repair: {per_server: 1, per_cluster: 1000000, dispatch_cost: 0s}}
faults: [{kind: machine-loss, at: 1m, target: {machine: r4/m3}}]
sweep: {cluster.racks: [5, 10, 20]}
""")
    values = feitian_sim.sweep(file).set_index("metric").value
    assert list(values["pangu.repaired_bytes"]) == pytest.approx([240e9] * 3, rel=0.03)
    server_s = list(values["pangu.restore_after_detection_s"] * [19, 39, 79])
    assert server_s == pytest.approx([server_s[1]] * 3, rel=0.15)


def test_a_resolved_scenario_keeps_the_fill(file: Path) -> None:
    loaded = load(file)
    file.write_text(loaded.format_resolved_yaml())
    assert load(file).config_hash == loaded.config_hash
    assert _bytes(load(file, ["cluster.racks=16"])) == 2 * _BYTES


def test_the_later_of_bytes_and_fill_replaces_the_other(file: Path) -> None:
    assert _bytes(load(file, ["pangu.dataset.bytes=1GB"])) == 10**9
    Path("sized.yaml").write_text("extends: filled.yaml\npangu: {dataset: {bytes: 1GB}}")
    assert _bytes(load("sized.yaml")) == 10**9
    assert _bytes(load("sized.yaml", ["pangu.dataset.fill=70%"])) == _BYTES
    Path("again.yaml").write_text("extends: sized.yaml\npangu: {dataset: {fill: 70%}}")
    assert _bytes(load("again.yaml")) == _BYTES


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["pangu.dataset={bytes: 1GB, fill: 1%}"], "keep one of them"),
        (["pangu.dataset.fill=0%"], "than 0"),
        (
            [
                "cluster.machines=[{name: a, racks: 4}, {name: b, racks: 4, machine: {disks: 4}}]",
                "operations=[{kind: machine-add, at: 1s, target: {machine: 'r*/m2', mode: one}}]",
            ],
            "draws at random",
        ),
    ],
)
def test_a_mistake_gets_one_error(file: Path, settings: list[str], message: str) -> None:
    with pytest.raises(ScenarioProblems, match=message) as raised:
        load(file, settings)
    assert len(raised.value.problems) == 1


@pytest.mark.parametrize(("study", "options"), [("assess", {"quick": True}), ("compare", {})])
@pytest.mark.slow
def test_a_study_of_redundancies_names_the_amounts_of_data(file: Path, study: str, options: dict[str, bool]) -> None:
    with pytest.warns(feitian_sim.ScenarioWarning, match="different amounts of data.*112 ?GB.*224 ?GB"):
        getattr(feitian_sim, study)(file, vary={"pangu.redundancy": ["replicas-3", "rs-4-2"]}, **options)


@pytest.mark.slow
def test_linked_points_are_drawn_as_one_line(file: Path) -> None:
    points = [{"cluster.racks": racks, "pangu.dataset.bytes": f"{racks}GB"} for racks in (4, 6, 8)]
    table = feitian_sim.sweep(file, points, overrides=["pangu.survey={bursts: [1]}", "show=[pangu.copysets_count]"])
    (axes,) = feitian_sim.Results(table.attrs["directory"]).plot("sweep").axes
    assert list(axes.lines[0].get_xdata()) == [4, 6, 8]
    (top,) = axes.child_axes
    assert top.get_xlabel() == "servers"
    assert top.get_xticks()[-1] == load(file, ["cluster.racks=8"]).scenario.cluster.server_count
