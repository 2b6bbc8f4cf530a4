"""An empty subclass of a built-in policy behaves like its parent: no decision depends on a policy's name."""

from pathlib import Path

import pytest

from feitian_sim.pangu.placement import POLICIES
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.spread import constrain_policy
from feitian_sim.pangu.rebalance import REBALANCERS, create_rebalancer
from feitian_sim.paxos.quorums import Majority, Quorums
from feitian_sim.scenario import Loaded, ScenarioProblems, build, load_text
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.trust import Trust, use_trust

SCENARIO = """
name: subclass
duration: 40s
sample_every: 20s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 2GB}}}
pangu:
  model: batched
  max_pieces: 100
  dataset: {bytes: 4GB, file_size: 64MiB}
faults: [{kind: disk-fail, at: 1s, target: {disk: r1/m1/d0}}]
"""
MACHINES = "rack,fill\n" + "".join(f"r{rack},{fill}%\n" for rack in range(4) for fill in (25, 50))
FILLS = "cluster={_replace: true, machine_list: {file: machines.csv}, machine: {disks: 2, disk: {capacity: 2GB}}}"
GROWTH = "operations=[{kind: machine-add, at: 1s, target: {machine: r3/m1}}]"
#: Each setting of a key reaches other decisions about its policy.
SETTINGS = {
    "pangu.placement": {
        "weighted-rows": [GROWTH, "cluster.machine.disk.capacity=20GB"],
        "zones": ["cluster.zones=2"],
        "few-racks": ["cluster.racks=2", "cluster.machines_per_rack=4"],
        "stated-fill": [FILLS, "pangu.dataset.filled_by=crush"],
        "code-and-fill": [FILLS, "pangu.redundancy=rs-2-1", "pangu.spread={rack: 1}"],
    },
    "pangu.rebalance": {"growth": [GROWTH, "pangu.placement=crush"]},
    "fuxi.schedule.fairness": {
        "reclaiming": ["pangu=null", "faults=[]", "fuxi={model: batched, schedule: {reclaim_every: 7s}}"]
    },
}
TABLES = {choice.key: choice.table for subsystem in SUBSYSTEMS for choice in subsystem.choices if choice.key in SETTINGS}
#: These differ in their groups, their rules and their use of the fill. The other placements have only the first setting.
DISTINCT_PLACEMENTS = ("pangu", "hdfs", "copyset", "crush")
CASES = [
    (key, kind, setting)
    for key, table in TABLES.items()
    for kind in table
    for setting in list(SETTINGS[key])[: None if kind in DISTINCT_PLACEMENTS else 1]
]


def write_subclass(folder: Path, parent: type, body: str = "pass") -> str:
    """Write a subclass and the machine list, and return the reference to the class."""
    (folder / "machines.csv").write_text(MACHINES)
    (folder / "own.py").write_text(
        f"from {parent.__module__} import {parent.__name__}\n\nclass Own({parent.__name__}):\n    {body}\n"
    )
    return "own.py:Own"


def load_with(folder: Path, *settings: str) -> Loaded:
    return load_text(SCENARIO, folder, overrides=settings)


def observe(folder: Path, *settings: str) -> tuple[list[str], str | None]:
    """Return the warnings and the digest of a run, or the errors if the policy rejects the spread rule."""
    try:
        loaded = load_with(folder, *settings)
    except ScenarioProblems as error:
        if "cannot keep the spread rule" not in str(error):
            raise
        return sorted(problem.message for problem in error.problems), None
    return sorted(warning.message for warning in loaded.warnings), build(loaded).run().digest


@pytest.mark.slow
@pytest.mark.parametrize(("key", "kind", "setting"), CASES)
def test_an_empty_subclass_has_the_warnings_and_the_digest_of_its_parent(tmp_path, key, kind, setting):
    reference = write_subclass(tmp_path, TABLES[key][kind])
    settings = SETTINGS[key][setting]
    assert observe(tmp_path, *settings, f"{key}={reference}") == observe(tmp_path, *settings, f"{key}={kind}")


@pytest.mark.parametrize("kind", ["random", "copyset", "crush"])
@pytest.mark.parametrize("rebalancer", REBALANCERS)
def test_wrappers_have_the_groups_of_their_policy(kind, rebalancer):
    wrapped = create_rebalancer(rebalancer).placement(constrain_policy(POLICIES[kind](), SpreadRule(rack=1)))
    assert wrapped.has_fixed_groups is (kind != "random")


def test_lint_neither_executes_an_untrusted_policy_nor_guesses_its_attributes(tmp_path):
    reference = write_subclass(tmp_path, POLICIES["rack-spread"], "raise SystemExit")
    with use_trust(Trust.READ):
        loaded = load_with(tmp_path, FILLS, f"pangu.placement={reference}")
    assert loaded.create_policy("pangu.placement") is None
    assert not [warning for warning in loaded.warnings if warning.key == "pangu.placement"]


def test_an_empty_subclass_of_majority_is_a_majority():
    class Own(Majority):
        pass

    assert Quorums(Own()).is_majority


def test_an_own_choice_of_servers_does_not_silently_drop_the_listed_fill(tmp_path):
    body = "def place(self, *arguments, **keywords): return super().place(*arguments, **keywords)"
    placement = f"pangu.placement={write_subclass(tmp_path, POLICIES['crush'], body)}"
    with pytest.raises(ScenarioProblems, match=r"state pangu\.dataset\.filled_by: null"):
        load_with(tmp_path, FILLS, "pangu.dataset.filled_by=crush", placement)
