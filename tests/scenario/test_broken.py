"""A corpus of broken scenarios: each gets exactly one problem, at the right line and column, with the right words.

A case changes one piece of a good scenario; ``▸`` in the new piece marks the position that the problem must have.
"""

import pickle
from pathlib import Path

import pytest

from feitian_sim.scenario import ScenarioProblems, load_text

GOOD = Path(__file__).with_name("good.yaml").read_text(encoding="utf-8")

# What is replaced, what by, and words of the message.
CASES = [
    # Keys.
    ("seed: 1", "▸sede: 1", "unknown key 'sede'; did you mean 'seed'?"),
    ("seed: 1", "▸racks: 4", "unknown key 'racks'; did you mean cluster.racks?"),
    ("  racks: 4", "  ▸rack: 4", "unknown key 'rack' in cluster; did you mean 'racks'?"),
    ("cores: 8", "▸core: 8", "unknown key 'core' in cluster.machine; did you mean 'cores'?"),
    ("oversubscription: 4", "▸over_subscription: 4", "did you mean 'oversubscription'?"),
    ("file_size: 1GiB, arrival", "▸filesize: 1GiB, arrival", "did you mean 'file_size'?"),
    ("    clients: 4", "    ▸client: 4\n    clients: 4", "unknown key 'client' in load[1]; did you mean 'clients'?"),
    ("target: {rack: r3}", "▸targets: {rack: r3}", "unknown key 'targets' in faults[0]; did you mean 'target'?"),
    ("{rack: r3}", "{rack: r3, ▸mod: all}", "unknown key 'mod' in faults[0].target; did you mean 'mode'?"),
    ("name: corpus\n", "", "'name' is missing"),
    ("  racks: 4\n", "", "'racks' is missing in cluster"),
    ("bytes: 1TB, ", "", "'bytes' is missing in pangu.dataset"),
    ("seed: 1", "seed: 1\n▸seed: 2", "'seed' is given twice: it first appears in line 2, column 1"),
    ("cores: 8", "cores: 8, ▸cores: 9", "'cores' is given twice: it first appears in line 8, column 13"),
    # Kinds.
    ("kind: rack-power-loss", "kind: ▸rack-powerloss", "no kind 'rack-powerloss'; did you mean 'rack-power-loss'?"),
    ("kind: tree", "kind: ▸tre", "no kind 'tre'; did you mean 'tree'? (allowed: fat-tree, tree)"),
    ("{kind: write, ", "{kind: ▸wirte, ", "no kind 'wirte'; did you mean 'write'?"),
    ("  - kind: read\n    name: serving", "  - ▸name: serving", "'kind' is missing (allowed: append"),
    ("{kind: poisson, rate: 2/s}", "▸poisson", "must be a mapping with a 'kind'"),
    ("file_size: 1GiB, arrival", "file_size: {kind: ▸lognorml}, arrival", "did you mean 'lognormal'?"),
    ("  - kind: read\n    name: serving\n    clients: 4", "  - ▸read", "must be a mapping with a 'kind'"),
    ("file_size: 1GiB, arrival", "file_size: ▸{between: [1GiB, 2GiB]}, arrival", "a range is {kind: uniform, low:"),
    # Units.
    ("duration: 1h", "duration: ▸3600", "a time needs a unit, such as 3600us, 3600ms, 3600s"),
    ("duration: 1h", "duration: ▸1:30", "'1:30' is not a time"),
    ("warmup: 1m", "warmup: ▸1MiB", "'MiB' is not a unit of time"),
    ("warmup: 1m", "warmup: ▸-1m", "a time cannot be negative"),
    ("at: 10m", "at: ▸600", "a time needs a unit, such as 600us, 600ms, 600s"),
    ("nic: 10Gbit/s", "nic: ▸10", "a bandwidth needs a unit"),
    ("nic: 10Gbit/s", "nic: ▸10gbit/s", "'gbit/s' is not a unit of bandwidth; did you mean 10Gbit/s?"),
    ("nic: 10Gbit/s", "nic: ▸10Gbyte/s", "'Gbyte/s' is not a unit of bandwidth; did you mean 10GB/s?"),
    ("bytes: 1TB", "bytes: ▸1", "a size needs a unit"),
    ("bytes: 1TB", "bytes: ▸1T", "'T' is not a unit of size; did you mean 1TB?"),
    ("bytes: 1TB", "bytes: ▸-1TB", "a size cannot be negative"),
    ("file_size: 1GiB, arrival", "file_size: ▸1024, arrival", "a size needs a unit"),
    ("rate: 2/s", "rate: ▸2", "a rate needs a unit, such as 2/s, 2/h or 2%/year"),
    ("rate: 4%/year", "rate: ▸4%", "'4%' is not a rate"),
    ("rate: 4%/year", "rate: ▸-4%/year", "a rate cannot be negative"),
    # Values.
    (
        "load:\n",
        "load:\n  - {kind: file-history, ratios: {write: 1}, file_size: ▸65MiB}\n",
        "a recorded file is at most a chunk",
    ),
    ("load:\n", "load:\n  - {kind: online, clients: 1, mix: {▸raed: 1}}\n", "did you mean 'read'?"),
    ("load:\n", "load:\n  - {kind: online, clients: 1, mix: ▸oltq}\n", "there is no mix 'oltq' (mixes: oltp, tpcc"),
    ("load:\n", "load:\n  - {kind: online, clients: 1, mix: oltp, block_size: ▸3000B}\n", "blocks must divide a chunk"),
    ("load:\n", "load:\n  - {kind: online, clients: 1, mix: oltp, block_size: ▸1B}\n", "must be at least 512"),
    ("load:\n", "load:\n  - {kind: block-history, block_size: ▸1B}\n", "must be at least 512"),
    ("load:\n", "load:\n  - ▸{kind: block-history, file_size: 10KiB}\n", "blocks of 4096 bytes do not divide a file"),
    ("name: corpus", "name: ▸east/west", "must not contain '/'"),
    ("name: corpus", "name: ▸2026", "must be text; found 2026 (write '2026' in quotes)"),
    ("seed: 1", "variants: {+2 racks: ▸{}}", "a name must start with a letter or a digit"),
    ("seed: 1", "seed: ▸-1", "must be at least 0; found -1"),
    ("seed: 1", "seed: ▸1.5", "must be a whole number; found 1.5"),
    ("seed: 1", "runs: ▸0", "must be at least 1; found 0"),
    ("duration: 1h\nwarmup: 1m", "duration: ▸0s", "must be greater than 0"),
    ("racks: 4", "racks: ▸four", "must be a whole number; found 'four'"),
    ("cores: 8", "cores: ▸true", "must be a number; found true"),
    ("cores: 8", "cores: ▸[8]", "must be a whole number; found a list"),
    ("oversubscription: 4", "oversubscription: ▸.inf", "must be a finite number"),
    ("disk: hdd-2tb", "disk: ▸hdd-2t", "there is no disk model 'hdd-2t'"),
    ("placement: pangu", "placement: ▸copyst", "no placement 'copyst'; did you mean 'copyset'?"),
    ("placement: pangu", "placement: ▸no", "there is no placement 'no'"),
    ("placement: pangu", "placement: {kind: ▸hdf}", "no placement 'hdf'; did you mean 'hdfs'?"),
    ("placement: pangu", "placement: {kind: copyset, ▸width: 4}", "the placement copyset has no option 'width'"),
    ("placement: pangu", "placement: {kind: copyset, scatter_width: ▸x}", "copyset: must be a whole number; found 'x'"),
    ("placement: pangu", "placement: ▸mine.py:Mine", "there is no file mine.py"),
    ("replicas: 3\n", "replicas: ▸0\n", "must be at least 1; found 0"),
    (
        "  - pangu.chunks_lost == 0\n  - pangu.chunk_repair_after_detection_s.p95 < 30m",
        "  ▸a: b",
        "must be a list; found a mapping",
    ),
    # Between parts.
    ("warmup: 1m", "warmup: ▸1h", "the warm-up of 1h leaves nothing of the duration, 1h"),
    ("warmup: 1m", "sample_every: ▸2h", "longer than the duration, 1h"),
    ("  racks: 4", "  sample_machines: [r0/*, ▸r9/*]\n  racks: 4", "no server is called 'r9/*' (r0/m0 to r3/m"),
    ("{rack: r3}", "{rack: ▸r9}", "there is no rack 'r9'"),
    ("role: pangu.chunkserver", "role: ▸pangu.chunkservr", "did you mean pangu.chunkserver?"),
    ("{rack: r3}", "▸{rack: '*'}", "add mode: one, all, fixed or percent"),
    ("{rack: r3}", "{machine: ▸r3/m0}", "target.machine does not go with rack-power-loss"),
    ("at: 10m, ", "", "exactly one of at, every, rate, distribution, when says when to inject the fault"),
    ("    clients: 4", "    clients: 4\n    arrival: {kind: constant, rate: 1/s}", "both are given"),
    ("name: serving", "name: ▸ingest", "another load is called 'ingest' already"),
    ("racks: 4", "racks: ▸4000000000", "4,000,000,000 machines in a cluster, but the limit is 200,000"),
    ("warmup: 1m", "sample_every: ▸1us", "but the limit is 1,000,000 samples"),
    ("replicas: 3\n", "replicas: 5\n  spread: ▸{rack: 1}\n", "no room for 5 replicas: 4 racks x 1 = 4"),
    ("_rack: 5", "_rack: 2\n  machines: [{name: a, racks: 3, machine: {disks: 0}}, {name: b}]", "has 2 with disks"),
    ("bytes: 1TB", "bytes: ▸100TB", "100TB in 3 replicas need 300TB, the disks hold "),
    ("pangu.chunks_lost == 0", "▸pangu.chunk_lost == 0", "did you mean 'pangu.chunks_lost'?"),
    ("pangu.chunks_lost == 0", "▸pangu.chunks_lost = 0", "is not an expectation"),
    ("pangu.chunks_lost == 0", "▸pangu.layout_max_ratio > 50%", "the scenario has no pangu.survey; `feitian explain"),
    (
        "pangu.chunk_repair_after_detection_s.p95 < 30m",
        "▸pangu.chunk_repair_after_detection_s < 30m",
        "pangu.chunk_repair_after_detection_s has many values",
    ),
    (
        "pangu.chunk_repair_after_detection_s.p95 < 30m",
        "▸pangu.chunk_repair_after_detection_s.p95 < 30",
        "a time needs a unit, such as 30us, 30ms, 30s",
    ),
    (
        "pangu.chunk_repair_after_detection_s.p95 < 30m",
        "▸pangu.chunk_repair_after_detection_s.p95 < 30MB",
        "'MB' is not a unit of time",
    ),
    ("pangu.replicas: [2, 3]", "▸pangu.replica: [2, 3]", "unknown key 'replica' in pangu; did you mean 'replicas'?"),
    ("pangu.replicas: [2, 3]", "pangu.replicas: [2, ▸0]", "must be at least 1; found 0"),
    ("pangu.replicas: [2, 3]", "▸name: [a, b]", "'name' is not a key that can be swept"),
    # A name or a mapping: only the form that was meant is reported.
    ("  racks: 4", "  variation: {slowdown: ▸0.5}\n  racks: 4", "must be at least 1.0"),
    ("  racks: 4", "  variation: ▸noisy\n  racks: 4", "or a mapping with preset, spread"),
    ("disk: hdd-2tb", "disk: {seek_percentiles: ▸{p50: 8ms}}", "must be a list"),
    ("placement: pangu", "scrub: ▸7d", "must be a mapping; found '7d' (keys: every)"),
    # Syntax.
    ("racks: 4\n", "racks: 4\n▸\tcores: 3\n", "not YAML"),
    ("{rack: r3}", "{rack: r3", "not YAML"),
    ("seed: 1", "▸--- \nseed: 1", "a second document starts here"),
    ("seed: 1", "seed: ▸*one", "no anchor (&name) of this name"),
    ("seed: 1", "seed: ▸!!python/name:os.system x", "the tag"),
]
WITHOUT_MARK = {
    "'name' is missing": (1, 1),
    "'racks' is missing in cluster": (5, 1),
    "'bytes' is missing in pangu.dataset": (13, 3),
    "exactly one of at, every, rate, distribution, when says when to inject the fault": (20, 5),
    "both are given": (16, 5),
    "not YAML": (21, 3),
    "has 2 with disks": (12, 13),
}


def broken(old: str, new: str, message: str) -> tuple[str, tuple[int, int]]:
    assert GOOD.count(old) == 1, f"{old!r} is not unique"
    text = GOOD.replace(old, new)
    if "▸" not in text:
        return text, WITHOUT_MARK[message]
    before = text[: text.index("▸")]
    return text.replace("▸", ""), (before.count("\n") + 1, len(before) - before.rfind("\n"))


def test_the_scenario_of_the_corpus_is_good() -> None:
    assert load_text(GOOD).scenario.name == "corpus"


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new", "phrase"), CASES, ids=[f"{new or old}"[:40] for old, new, _ in CASES])
def test_a_broken_scenario_gets_one_problem_at_its_place(old: str, new: str, phrase: str) -> None:
    text, place = broken(old, new, phrase)
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text, name="s.yaml")
    (problem,) = caught.value.problems
    assert phrase in problem.message
    assert (problem.position.line, problem.position.column) == place
    assert str(problem).startswith(f"s.yaml:{place[0]}:{place[1]}: ")


def test_a_missing_key_comes_with_a_line_to_copy() -> None:
    text = "".join(line for line in GOOD.splitlines(keepends=True) if not line.startswith("duration:"))
    with pytest.raises(ScenarioProblems, match=r"'duration' is missing: .* For example, duration: 2h"):
        load_text(text)


def test_a_size_without_a_unit_is_offered_the_units_in_which_disks_are_sold() -> None:
    with pytest.raises(ScenarioProblems, match="20GB or 20TB"):
        load_text(GOOD.replace("bytes: 1TB", "bytes: 20"))


def test_a_place_that_does_not_exist_is_found_beside_wrong_values_elsewhere() -> None:
    text = GOOD.replace("{rack: r3}", "{rack: r9}").replace("bytes: 1TB", "bytes: 1T")
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text)
    assert [problem.key for problem in caught.value.problems] == ["pangu.dataset.bytes", "faults[0].target.rack"]


def test_all_problems_of_a_file_are_shown_at_once_and_in_order() -> None:
    text = (
        GOOD.replace("seed: 1", "sede: 1")
        .replace("warmup: 1m", "warmup: 2h")
        .replace("{rack: r3}", "{rack: r9}")
        .replace("{kind: write,", "{kind: wirte,")
        .replace("nic: 10Gbit/s", "nic: 10Gbit/s, cpu: 3")
        .replace("pangu.chunks_lost", "pangu.chunk_lost")
        .replace("bytes: 1TB", "bytes: 100TB")
        .replace("clients: 4", "clients: 4\n    clients: 5")
    )
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text, name="s.yaml")
    assert [problem.key for problem in caught.value.problems] == [
        "sede",
        "warmup",
        "cluster.machine.cpu",
        "pangu.dataset.bytes",
        "load[0]",
        "load[1].clients",
        "faults[0].target.rack",
        "expect[0]",
    ]
    lines = [problem.position.line for problem in caught.value.problems]
    assert lines == sorted(lines)


@pytest.mark.parametrize(
    ("changes", "keys"),
    [
        # A part that cannot stand without its wrong key does not hide what is wrong in others.
        (
            {"racks: 4": "racks: x", "seed: 1": "fuxi: {masters: 0, schedule: {fairness: drff}}"},
            ["fuxi.masters", "fuxi.schedule.fairness", "cluster.racks"],
        ),
        # Nor does a wrong key hide the one beside it.
        (
            {"seed: 1": "fuxi: {schedule: {reclaim_every: 5, fairness: drff}}"},
            ["fuxi.schedule.reclaim_every", "fuxi.schedule.fairness"],
        ),
        # Which kinds of machines there are is not known while their racks do not add up.
        (
            {
                "  racks: 4": "  machines: [{name: a, racks: 1}, {name: b, racks: 1}]\n  racks: 4",
                "{rack: r3}": "{rack: r3}}\n  - {kind: machine-crash, at: 1m, target: {machine_kind: a, mode: one}",
                "pangu.chunks_lost == 0": "hardware.disk_use_ratio[a].mean < 1",
            },
            ["cluster.machines"],
        ),
        # Classes are simulated only where disks and NICs are shared by them.
        ({"  racks: 4": "  racks: 4\n  sharing: null", "clients: 4": "clients: 4\n    class: online"}, ["load[1].class"]),
    ],
)
def test_only_and_all_mistakes_are_reported(changes: dict[str, str], keys: list[str]) -> None:
    text = GOOD
    for old, new in changes.items():
        text = text.replace(old, new)
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text)
    assert [problem.key for problem in caught.value.problems] == keys


def test_problems_survive_the_return_from_a_worker_process() -> None:
    with pytest.raises(ScenarioProblems) as caught:
        load_text(GOOD.replace("seed: 1", "sede: 1"))
    assert str(pickle.loads(pickle.dumps(caught.value))) == str(caught.value)
