"""Names in any language, with spaces and punctuation, work everywhere and reach every output unchanged."""

import csv
import html
import random
import re
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlencode

import pytest
from rich.cells import cell_len

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.names import explain_invalid_name
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.formats.sequence import Selection, draw_sequence
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Report, Row, Table, Text
from feitian_sim.scenario import load_text
from feitian_sim.shennong.places import place_of
from tests.support.paths import REPOSITORY
from tests.support.report.browser import chromium, show, tab

WORDS = ("Rack", "机架一", "Zürich", "node-08.hz", "стойка", "O'Hare", "R&D", "a<b", "x=1", "5%20", "a;b", "n#1", "u$s$d")
READS = {"kind": "read", "read_size": "64KiB", "arrival": {"kind": "poisson", "rate": "5/s"}}


def draw_names(draws, count):
    names = {}
    while len(names) < count:
        names[draws.choice((" ", " ", "-", " (")).join(draws.sample(WORDS, 2))] = None
    assert not any(map(explain_invalid_name, names))
    return list(names)


@pytest.fixture(autouse=True)
def _work_in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_machines(rows, columns=("rack", "name")):
    with Path("machines.csv").open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([columns, *rows])
    return "machines.csv"


def print_command(capsys, *words):
    assert invoke([*map(str, words)]) == ExitCode.DONE
    return " ".join(capsys.readouterr().out.split())


@dataclass
class Cluster:
    """Four racks of two machines in two zones. The machine ``crashed`` fails at 2 s, and the rack ``dark`` at 6 s."""

    scenario: dict
    machines: list[str]
    zones: dict[str, list[str]]
    crashed: str
    dark: str


def draw_cluster(seed):
    scenario, workload, *names = draw_names(random.Random(seed), 15)
    zones, racks = names[:2], names[2:5]
    # The name of one rack is a part of another's.
    racks.append(f"Row {racks[2]}")
    rows = [(zones[index // 4], racks[index // 2], name) for index, name in enumerate(names[5:])]
    machines = [f"{rack}/{name}" for _, rack, name in rows]
    keys = {
        "name": scenario,
        "duration": "12s",
        "cluster": {
            "machine_list": {"file": write_machines(rows, ("zone", "rack", "name"))},
            "machine": {"disks": 2, "disk": "ssd-1tb"},
            "clients": {"machines": 1},
            "zones": {},
        },
        "pangu": {"dataset": {"bytes": "512MiB"}},
        "load": [{**READS, "name": workload}],
        "faults": [
            {"kind": "machine-crash", "at": "2s", "duration": "2s", "target": {"machine": rows[7][2]}},
            {"kind": "rack-power-loss", "at": "6s", "duration": "2s", "target": {"rack": racks[2]}},
        ],
    }
    return Cluster(keys, machines, {zones[0]: racks[:2], zones[1]: racks[2:]}, machines[7], racks[2])


@pytest.mark.parametrize(
    "name",
    ["杭州集群", "Zürich West", pytest.param("cluster.hz", marks=pytest.mark.slow)],
    ids=["chinese", "space", "dot"],
)
def test_a_scenario_a_workload_and_a_machine_keep_their_names(name):
    file = write_machines([("A", name), ("B", "h1"), ("C", "h2"), ("D", "h3")])
    cluster = {"machine_list": {"file": file}, "machine": {"disks": 2, "disk": "ssd-1tb"}}
    keys = {"duration": "1s", "cluster": cluster, "pangu": {"dataset": {"bytes": "256MiB"}}}
    results = feitian_sim.run({**keys, "name": name, "load": [{**READS, "name": name}]})
    assert str(results).startswith(name)
    assert {*results.requests.workload} == {name}
    assert f"A/{name}" in {*results.table("hardware.machine_installed").machine}


@pytest.mark.parametrize(("name", "problem"), [("../up", "must not contain '/'"), ("机" * 61, "at most 180 bytes")])
def test_a_scenario_needs_a_name_that_a_folder_can_have(name, problem):
    with pytest.raises(ScenarioError, match=problem):
        load_text(f"{{name: {name}, duration: 1s, cluster: {{racks: 1, machines_per_rack: 1}}}}")


def test_wide_characters_are_wrapped_and_aligned_by_their_width():
    label = "杭州一号机房的第一排机架" * 3
    table = Table(columns=["", "n"], rows=[Row([label, "1"]), Row(["r0", "2"])], numeric=[1], has_whole_labels=True)
    lines = format_screen(Report(title="", sections=[table, Text(sentences=["机架一 " * 20])]), width=40).splitlines()
    assert max(map(cell_len, lines)) <= 40
    assert label in re.sub(r"[\s1]", "", "".join(lines))
    assert len({cell_len(line) for line in lines if line.endswith(("1", "2"))}) == 1


def test_the_monitor_places_a_subject_by_any_name():
    assert place_of("pangu.chunkserver@Rack #1/机器 (2)") == place_of("Rack #1/机器 (2)/d0") == "Rack #1/机器 (2)"
    assert place_of("Rack #1/switch") == "Rack #1"


@pytest.mark.release
@pytest.mark.rendered
@pytest.mark.filterwarnings("ignore:Glyph")
@pytest.mark.parametrize("seed", range(2))
def test_awkward_names_reach_every_output_unchanged(seed, tmp_path, capsys):
    cluster = draw_cluster(seed)
    results = feitian_sim.run(cluster.scenario, output=tmp_path, baseline=False)
    folder, title, workload = results.directory, cluster.scenario["name"], cluster.scenario["load"][0]["name"]
    assert folder.name.startswith(title)

    screen = print_command(capsys, "report", folder) + " ".join(str(results).split())
    assert all(name in screen for name in (title, workload, cluster.crashed, cluster.dark))

    rows = [row for path in folder.glob("*.csv") for row in csv.reader(path.read_text("utf-8").splitlines())]
    assert any(workload in row for row in rows)
    assert any(cluster.crashed in cell for row in rows for cell in row)

    page = (folder / "report.html").read_text("utf-8")
    shown = html.unescape(re.sub(r"<[^>]*>", "", re.sub(r"<(script|svg)\b.*?</\1>", "", page, flags=re.DOTALL)))
    assert all(name in shown for name in (title, workload, cluster.crashed, cluster.dark))

    figures = "".join(path.read_text("utf-8") for path in folder.glob("figures/*.svg"))
    # Matplotlib draws letters as paths, and writes each text in a comment, with its dollar signs escaped.
    labels = html.unescape(" ".join(re.findall(r"<!-- (.*?) -->", figures))).replace("\\$", "$")
    assert [name for name in (workload, cluster.crashed, cluster.dark) if name not in labels] == []

    diagram = draw_sequence(folder, 0, Selection(from_s=1, to_s=5, roles=["pangu", "client"])).text
    decoded = re.sub(r"#(\d+);", lambda code: chr(int(code[1])), diagram)
    participants = {*re.findall(r"participant p\d+ as pangu.chunkserver<br/>(.*)", decoded)}
    assert participants
    assert participants <= {*cluster.machines}
    assert "tcp" not in diagram

    assert cluster.crashed in print_command(capsys, "why", folder, "--fact", "hardware.machine_crashed:0")

    stored = StoredRun(folder)
    assert stored.zones == cluster.zones
    assert stored.roles["pangu.chunkserver"] == cluster.machines
    assert {list(stored.machines)[index] for index in stored.list_named_machines(cluster.dark)} == {
        *cluster.machines[4:6]
    }


@pytest.mark.release
def test_the_console_tells_the_story_of_a_machine_with_any_name(tmp_path):
    cluster = draw_cluster(2)
    folder = feitian_sim.run(cluster.scenario, output=tmp_path, baseline=False).directory
    assert invoke(["explore", str(folder), "--no-open"]) == ExitCode.DONE
    with chromium() as browser, tab(browser, offline=True) as page:
        show(page, folder / "console.html", "t=12&kind=hardware.machine_crashed")
        page.locator("#rows [data-story^=machine]").first.click()
        page.wait_for_selector("#story h2")
        assert page.inner_text("#story h2") == f"Machine {cluster.crashed}"
        assert "hardware.machine_crashed" in page.inner_text("#story")
        # Of these racks, only the first lost power, and only the second has the machine that crashed.
        for rack, counts in ((cluster.dark, (1, 0)), (f"Row {cluster.dark}", (0, 1))):
            for kind, count in zip(("rack-power-loss", "machine-crash"), counts, strict=True):
                view = {"kind": "faults.started", "machine": rack, "text": f"kind={kind}"}
                show(page, folder / "console.html", urlencode(view))
                assert page.inner_text("#count").startswith(f"{count} of ")
        show(page, folder / "console.html", urlencode({"kind": "faults.started", "text": f'target="{cluster.crashed}"'}))
        assert page.inner_text("#count").startswith("1 of ")


@pytest.mark.slow
def test_a_trigger_finds_the_machine_that_a_fact_names():
    cluster = draw_cluster(3)
    fault = {"kind": "machine-slow", "factor": 2, "when": {"fact": "hardware.machine_restarted"}}
    cluster.scenario["faults"][1] = fault | {"target": {"party": "emitter"}}
    started = feitian_sim.run(cluster.scenario, baseline=False).table("faults.started")
    assert [*started.target] == [cluster.crashed] * 2


@pytest.mark.release
def test_an_assessment_loses_a_rack_with_any_name():
    cluster = draw_cluster(4)
    keys = {key: cluster.scenario[key] for key in ("name", "duration", "cluster", "pangu")}
    assessed = feitian_sim.assess(keys, incidents=[f"rack={cluster.dark}"])
    assert cluster.dark in " ".join(str(assessed).split())


@pytest.mark.parametrize(
    "scenario", [pytest.param("fuxi", marks=pytest.mark.slow), pytest.param("everything", marks=pytest.mark.release)]
)
def test_invariants_read_any_name(scenario, tmp_path):
    # These scenarios name racks, but no machines.
    names = draw_names(random.Random(5), 8)
    file = write_machines([(f"r{index // 2}", f"Host {name}") for index, name in enumerate(names)])
    options = ["--set", f"cluster.machine_list.file={tmp_path / file}", "--seeds", "1", "--double", "0", "--no-shrink"]
    assert invoke(["check", str(REPOSITORY / f"scenarios/check/{scenario}.yaml"), *options, "-o", str(tmp_path)]) == 0
