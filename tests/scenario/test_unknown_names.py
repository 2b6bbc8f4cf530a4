"""An unknown name is one error, with its line and with the nearest name that exists."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.load import load_text

BASE = "name: unknown\nquestion: Why?\nduration: 1m\ncluster: {racks: 3, machines_per_rack: 3}\npangu: {}\n"


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("fuxi: {tubo: {patience: 1s}}", "allocation_timeout"),
        ("load: [{kind: invalid-request, service: pangu}]", "did you mean 'invalid-requests'"),
        ("load: [{kind: nuwa-history, script: [{client: 0, at: 1s, op: fresh, key: f0}]}]", "linearizable_read"),
        ("expect: [pangu.chunks_unavailable_max == 0]", "did you mean 'pangu.chunks_unavailable_max_count'"),
        ("check: {profile: duels}", "leader-conflicts"),
        ("expect: [durability.nines >= 1]", "feitian durability FILE --target"),
    ],
)
def test_an_unknown_name_gets_one_error_with_a_hint(line, hint):
    with pytest.raises(ScenarioProblems) as found:
        load_text(BASE + line)
    (problem,) = found.value.problems
    assert ":6:" in str(problem)
    assert hint in problem.message


def test_a_kind_that_is_written_as_a_key_is_explained():
    with pytest.raises(ScenarioProblems, match="write `kind: tree`, and its keys beside that"):
        load_text(BASE, overrides=["cluster.network.tree.uplink=1Gbit/s"])
