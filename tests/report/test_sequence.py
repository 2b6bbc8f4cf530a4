"""``feitian export sequence``, and the bug report of a failed check, whose commands lead to such a diagram."""

import json
import re
import shlex
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import pytest
from ruamel.yaml import YAML

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.message_text import format_message

pytestmark = pytest.mark.slow

_ARROW = re.compile(r"^  (p\d+)(->>|-->>|-\)|--x|-x)(p\d+): [+\d,.]+ ms: (.*)$", re.MULTILINE)
_PLUGIN = """
from dataclasses import dataclass

from feitian_sim import Server, handles
from feitian_sim.workloads.custom import CustomLoad


@dataclass
class Count:
    number: int


@dataclass
class Gossip:
    text: str


class Counter(Server):
    def start(self):
        self.count = 0
        self.is_leader = False

    @handles(Count)
    def increment(self, message):
        self.count += 1
        self.is_leader = self.count > 1
        self.notify(self.peer, Gossip("a;#<b>"))
        return Count(self.count)

    @handles(Gossip)
    def listen(self, message):
        assert not self.is_deaf, "cannot hear"


class Clients(CustomLoad):
    deaf: bool = False
    checks: bool = False

    def setup(self, context):
        machine = context.datacenter.machines[0]
        peer = context.start_server(Counter, machine, "plugin.peer", is_deaf=self.deaf)
        self._server = context.start_server(Counter, machine, "plugin.counter", peer=peer)
        self._client = context.create_client(self.name)
        self._highest = 0

    def request(self, number):
        expected = self._highest
        reply = yield self._client.call(self._server, Count(number), timeout="20ms")
        assert not self.checks or reply.number > expected, f"the count fell to {reply.number}"
        self._highest = max(self._highest, reply.number)
"""
_SCENARIO = """
name: counter
duration: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1}, clients: {machines: 1}}
load: [{kind: "counter.py:Clients", name: count, clients: 1, think: 100ms}]
"""


@pytest.fixture
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(_PLUGIN)
    Path("counter.yaml").write_text(_SCENARIO)
    return Path("counter.yaml")


def locate_assertion(text: str) -> str:
    return f"counter.py:{next(number for number, line in enumerate(_PLUGIN.splitlines(), 1) if text in line)}"


def test_a_diagram_keeps_within_the_characters_that_mermaid_draws(scenario: Path, monkeypatch: pytest.MonkeyPatch):
    # Each of these characters is escaped as eight.
    fields = "".join(f"    {name}: str = '{'🙂' * 18}'\n" for name in "abcd")
    Path("counter.py").write_text(_PLUGIN.replace("    number: int\n", f"    number: int\n{fields}"))
    scenario.write_text(_SCENARIO.replace("100ms", "16ms"))
    results = feitian_sim.run(scenario, figures=False)
    diagram = feitian_sim.export_sequence(results, trust=True)
    assert 30_000 < len(diagram.text) < 50_000
    assert len(_ARROW.findall(diagram.text)) == 3 * len(results.requests)
    assert "Messages are cut to" in diagram.omissions[-1]
    monkeypatch.setattr("feitian_sim.report.formats.sequence._MAX_CHARACTERS", 2000)
    with pytest.raises(feitian_sim.ScenarioError, match="Mermaid draws at most 2,000"):
        feitian_sim.export_sequence(results, trust=True)


def test_a_diagram_has_each_message_of_a_users_servers(scenario: Path):
    results = feitian_sim.run(scenario, figures=False)
    diagram = feitian_sim.export_sequence(results, trust=True)
    requests = len(results.requests)
    arrows = Counter((sender, arrow, receiver) for sender, arrow, receiver, _ in _ARROW.findall(diagram.text))
    # The client, the counter, and its peer on the same machine.
    assert arrows == {("p0", "->>", "p1"): requests, ("p1", "-->>", "p0"): requests, ("p1", "-)", "p2"): requests}
    assert "p1 as plugin.counter<br/>r0/m0" in diagram.text
    assert "p2 as plugin.peer<br/>r0/m0" in diagram.text
    assert "Count(number=3)" in diagram.text
    assert "Gossip(text='a#59;#35;#60;b#62;')" in diagram.text
    assert len(re.findall(r"Note over p1: .*leader", diagram.text)) == 1
    assert diagram._repr_markdown_().startswith(f"```mermaid\n{diagram.text}\n```")
    servers = feitian_sim.export_sequence(results, roles="plugin", trust=True)
    assert servers.message_count == requests
    assert f"client ({2 * requests})" in servers.omissions[0]
    with pytest.raises(feitian_sim.ScenarioError, match=r"plugin\.countr.*plugin\.counter"):
        feitian_sim.export_sequence(results, roles="plugin.countr", trust=True)


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ({"kind": "machine-crash", "duration": "9s", "target": {"machine": "r0/m0"}}, "p0-xp1"),
        ({"kind": "network-partition", "duration": "9s", "groups": [["r0"], ["clients/m0"]]}, "p0-xp1"),
        ({"kind": "process-kill", "restart_after": "9s", "target": {"role": "plugin.peer"}}, "p1-xp2"),
        ({"kind": "process-pause", "duration": "300ms", "target": {"role": "plugin.counter"}}, "arrives at +300.0 ms"),
        ({"kind": "process-pause", "duration": "300ms", "target": {"role": "plugin.counter"}}, "too late"),
    ],
)
def test_a_message_that_is_lost_or_late_is_marked(scenario: Path, fault: dict[str, object], expected: str):
    results = feitian_sim.run(scenario, overrides={"faults": [{"at": "450ms", **fault}]}, figures=False)
    text = feitian_sim.export_sequence(results, start="0s", trust=True).text
    before, _, after = text.partition("+450.0 ms: ")
    assert "-x" not in before
    assert expected in feitian_sim.export_sequence(results, trust=True).text
    assert ("-x" in after) == ("-x" in expected)


def test_a_late_call_from_before_the_window_is_drawn(scenario: Path):
    pause = {"kind": "process-pause", "at": "450ms", "duration": "300ms", "target": {"role": "plugin.counter"}}
    results = feitian_sim.run(scenario, overrides={"faults": [pause]}, figures=False)
    assert re.search(
        r": -\d+\.\d ms: .*arrives at \+10\.0 ms", feitian_sim.export_sequence(results, start="740ms", trust=True).text
    )


def test_a_call_that_the_server_drops_is_marked(scenario: Path):
    shedding = "    drop_expired = True\n\n    def start(self):\n        yield self.compute('100ms')\n"
    scenario.with_name("counter.py").write_text(_PLUGIN.replace("    def start(self):\n", shedding))
    results = feitian_sim.run(scenario, figures=False)
    assert "is dropped after its deadline" in feitian_sim.export_sequence(results, start="0s", trust=True).text


def test_an_election_has_as_many_messages_as_kuafu_counted(tmp_path: Path):
    scenario = {
        "name": "election",
        "duration": "2s",
        "cluster": {"racks": 3, "machines_per_rack": 1},
        "nuwa": {"servers": 3},
        "faults": [{"kind": "machine-crash", "at": "1s", "duration": "9s", "target": {"leader": "nuwa.server"}}],
    }
    results = feitian_sim.run(scenario, output=tmp_path, figures=False)
    diagram = feitian_sim.export_sequence(results, start="0s", end="2s")
    arrows = _ARROW.findall(diagram.text)
    drawn = Counter(re.split(r"\W", label)[0] for _, arrow, _, label in arrows if not arrow.startswith("--"))
    counted: Counter[str] = Counter()
    for row in results.table("kuafu.method").itertuples():
        counted[row.method.rpartition(".")[2]] += row.calls + row.one_way
    assert drawn == counted
    assert sorted(arrow for _, arrow, _, label in arrows if label.startswith("Prepare")) == ["-)", "-x"]
    assert diagram.text.index("crashes") < diagram.text.index("Promise") < diagram.text.rindex("becomes the leader")
    assert "nuwa.log.elide" in diagram.omissions[-1]


def test_the_advice_for_too_many_messages_works(scenario: Path, capsys: pytest.CaptureFixture[str]):
    directory = feitian_sim.run(scenario, overrides={"load[0].think": "5ms"}, figures=False).directory
    command = ["export", "sequence", str(directory), "--trust", "-q"]
    assert invoke(command) == ExitCode.REJECTED
    advice = re.search(r"--from \w+ --to \w+", capsys.readouterr().err)
    assert advice is not None
    assert invoke([*command, *advice[0].split()]) == ExitCode.DONE
    assert 190 < len(_ARROW.findall(capsys.readouterr().out)) <= 200


def test_an_assertion_in_a_handler_ends_a_run_like_an_invariant(scenario: Path, capsys: pytest.CaptureFixture[str]):
    assert invoke(["run", str(scenario), "--set", "load[0].deaf=true", "--no-figures"]) == ExitCode.FAILED
    screen = " ".join(capsys.readouterr().out.split())
    assert locate_assertion("cannot hear") in screen
    assert "cannot hear" in screen


@pytest.mark.release
@pytest.mark.parametrize("think", ["100ms", "2ms"])
def test_the_commands_of_a_failed_check_work(scenario: Path, think: str, capsys: pytest.CaptureFixture[str]):
    settings = ["load[0].checks=true", f"load[0].think={think}", "duration=3s", "check={faults_until: 1s, converge: 1s}"]
    command = ["check", str(scenario), "--profile", "crash-heavy", "-n", "3", "-j", "1", "--double", "0", "-q"]
    command += [word for setting in settings for word in ("--set", setting)]
    assert invoke(command) == ExitCode.FAILED
    report = "seed " + capsys.readouterr().out.split("\nseed ")[1]
    assert locate_assertion("the count fell") in report
    assert "mend" not in report
    assert "workloads.request" not in report
    written = re.search(r"    faults:\n(      - .*\n)+", report)
    assert written is not None
    replay, export = (shlex.split(line)[1:] for line in report.splitlines() if line.startswith("    feitian "))
    yaml = YAML(typ="safe")
    assert yaml.load(written[0])["faults"] == yaml.load(Path(replay[1]))["faults"]
    assert invoke(replay) == ExitCode.FAILED
    capsys.readouterr()
    assert invoke(export) == ExitCode.DONE
    diagram = capsys.readouterr().out
    assert [label for _, arrow, _, label in _ARROW.findall(diagram) if arrow == "-->>"][-1] == "Count(number=1)"
    assert locate_assertion("the count fell") in diagram.splitlines()[-1]
    if think == "100ms":
        assert invoke([*command, "--all"]) == ExitCode.FAILED
        assert "workloads.request" in capsys.readouterr().out


def test_an_assertion_that_needs_no_fault_is_a_finding(scenario: Path, capsys: pytest.CaptureFixture[str]):
    settings = ["--set", "load[0].deaf=true", "--set", "duration=3s", "--set", "check={faults_until: 1s, converge: 1s}"]
    assert invoke(["check", str(scenario), *settings, "-q"]) == ExitCode.FAILED
    report = capsys.readouterr().err
    assert locate_assertion("cannot hear") in report
    replay, export = (shlex.split(line)[1:] for line in report.splitlines() if line.startswith("    feitian "))
    assert invoke(replay) == ExitCode.FAILED
    assert invoke(export) == ExitCode.DONE
    assert "Gossip" in capsys.readouterr().out


def test_a_reply_that_dies_with_its_machine_is_lost(scenario: Path):
    fault = {"kind": "machine-crash", "duration": "9s", "target": {"party": "emitter"}, "when": {"reply": "plugin.Count"}}
    results = feitian_sim.run(scenario, overrides={"faults": [fault]}, figures=False)
    text = feitian_sim.export_sequence(results, start="0s", trust=True).text
    assert "p1--xp0" in text


_ELECTION = """
from dataclasses import dataclass

from feitian_sim import Server, handles
from feitian_sim.operations.controller import Controller


@dataclass
class Claim:
    candidate: str


class Node(Server):
    def start(self):
        self.process(self.campaign())

    def campaign(self):
        yield self.append("synced")
        yield self.sync()
        for _ in range(3):
            yield self.append("unsynced")
        yield self.timeout(self.wait)
        yield self.call(self.peer, Claim(self.address))
        self.is_leader = True
        first = self.shared.setdefault("leader", self.address)
        assert first == self.address, f"{first} leads"

    @handles(Claim)
    def accept(self, claim):
        return None


class Election(Controller):
    def setup(self, context):
        first, second, _ = context.datacenter.machines
        context.start_server(Node, first, "plugin.node", wait="100ms", peer=context.server_address(second, "plugin.node"))
        context.start_server(Node, second, "plugin.node", wait="800ms", peer=context.server_address(first, "plugin.node"))

    def run(self):
        yield self.sleep("1s")
"""


def _draw_election(scenario: Path, *faults: dict[str, object]) -> str:
    Path("election.py").write_text(_ELECTION)
    overrides = {"load": [{"kind": "election.py:Election"}], "faults": list(faults)}
    settings = [word for key, value in overrides.items() for word in ("--set", f"{key}={json.dumps(value)}")]
    assert invoke(["run", str(scenario), *settings, "--no-figures", "-o", "out"]) == ExitCode.FAILED
    return feitian_sim.export_sequence("out", start="0s", trust=True).text


def test_each_new_leader_has_a_note_even_if_no_message_follows(scenario: Path):
    text = _draw_election(scenario)
    assert re.findall(r"Note over (p\d): \+(\d)\d\d\.\d ms: .*the leader", text) == [("p0", "1"), ("p1", "8")]
    assert "Claim(candidate='r1/m0')" in text
    assert "r0/m0" in text.splitlines()[-1]
    assert "tcp" not in text


@pytest.mark.parametrize(
    ("fault", "lost"),
    [({"kind": "machine-crash", "duration": "50ms"}, ["3"]), ({"kind": "process-kill", "restart_after": "50ms"}, [])],
)
def test_a_restart_notes_the_unsynced_records_that_were_lost(scenario: Path, fault: dict[str, object], lost: list[str]):
    text = _draw_election(scenario, {**fault, "at": "50ms", "target": {"role": "plugin.node", "machine": "r0/m0"}})
    assert re.findall(r"Note over p0: .*restarts<br/>(\d+) unsynced", text) == lost


def test_only_plain_and_short_values_are_shown():
    @dataclass
    class Append:
        term: int
        voters: set[str]
        entries: list[int]
        handle: object

    message = Append(3, {"b", "a"}, list(range(1000)), object())
    assert format_message(message) == "Append(term=3, voters={'a', 'b'}, entries=[0, 1, 2, 3, 4, …], handle=…)"
