"""An axis may reach into a list that only the variants, or an earlier axis, define."""

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load

PLUGIN = """\
from feitian_sim.workloads.custom import CustomLoad

class Fast(CustomLoad):
    def setup(self, context):
        pass

    def request(self, number):
        yield self.sleep("10ms")

class Slow(Fast):
    def request(self, number):
        yield self.sleep("30ms")
"""
BASE = "name: two\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 1}\n"
FAST, SLOW = (f'[{{kind: "own.py:{kind}", name: requests, clients: 1}}]' for kind in ("Fast", "Slow"))
LOADS = f"variants:\n  fast: {{load: {FAST}}}\n  slow: {{load: {SLOW}}}\n"
CLIENTS = '"load[0].clients": [1, 2]'
FAULTS = """\
variants:
  crash: {faults: [{kind: machine-crash, at: 1ms, target: {machine: r0/m0}}]}
  loss: {faults: [{kind: machine-loss, at: 1ms, target: {machine: r0/m0}}]}
"""


def _write(folder, text):
    (folder / "own.py").write_text(PLUGIN)
    (folder / "two.yaml").write_text(BASE + text)
    return folder / "two.yaml"


@pytest.mark.slow
@pytest.mark.parametrize("text", [f"{LOADS}sweep: {{{CLIENTS}}}", f"sweep: {{load: [{FAST}, {SLOW}], {CLIENTS}}}"])
def test_a_sweep_varies_the_clients_of_each_load(tmp_path, text):
    """In 1 s, one or two clients finish 33 or 66 requests of 30 ms, and 100 or 200 of 10 ms."""
    feitian_sim.sweep(_write(tmp_path, text), jobs=1, output=tmp_path / "out", figures=False)
    requests = feitian_sim.load(tmp_path / "out").requests
    counts = requests[requests.outcome == "succeeded"].groupby("variant", observed=True).size()
    assert sorted(counts) == pytest.approx([33, 66, 100, 200], abs=2)


@pytest.mark.parametrize(
    "text",
    [
        FAULTS + 'sweep: {"faults[0].at": [100ms, 200ms]}',
        LOADS + f"check: {{faults_until: 100ms, converge: 100ms, knobs: {{{CLIENTS}}}}}",
    ],
)
def test_other_axes_reach_into_the_variants_also_in_the_resolved_scenario(tmp_path, text):
    loaded = load(_write(tmp_path, text))
    (tmp_path / "resolved.yaml").write_text(loaded.format_resolved_yaml())
    assert load(tmp_path / "resolved.yaml").scenario.variants == loaded.scenario.variants


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (f"{LOADS}  idle: {{}}\nsweep: {{{CLIENTS}}}", r"two.yaml:8:\d+: variant 'idle': load\[0\]: 'kind' is missing"),
        (FAULTS + 'sweep: {"faults[0].att": [1s]}', r"two.yaml:7:\d+: variant 'crash': unknown key 'att'"),
        (FAULTS + 'sweep: {"faults[0].at": [1ms, 5]}', r"two.yaml:7:\d+: a time needs a unit"),
    ],
)
def test_a_problem_names_its_variant_unless_all_have_it(tmp_path, text, message):
    with pytest.raises(ScenarioError, match=message):
        load(_write(tmp_path, text))
